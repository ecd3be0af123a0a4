#!/usr/bin/env python3
"""Checks what a partner on release 0.6.0 gets of a truck's seizure, before and after the partner's upgrade.

    annex.py OLD_BINARY NEW_BINARY

The exit code is 0 only if all steps succeed.
"""

import argparse
import json
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from check import PATIENCE_S, Network, differences, until, upgrade_channel

OWNER = "uy-dna"
PARTNER = "br-rfb"
NODES = {OWNER: "1", PARTNER: "2"}
PLAN = {"api": {"1": 8671, "2": 8672}, "ports": [7671, 7672, 8671, 8672], "audits": []}
TERMS = f"--party {OWNER} --party {PARTNER} --share control-result --purpose joint-operation --from 2026-01-01"
PROPOSE = f"--at {OWNER} --account supervisor agreement propose"
SIGN = f"--at {PARTNER} --account supervisor agreement sign"
SUCCESSOR = f"{PROPOSE} trucks {TERMS} --replaces seizures --schema control-result/3"
FOUR_EYES = f"{PROPOSE} four-eyes {TERMS} --schema control-result/3 --two-persons"
CONTROLLED = (datetime.now(UTC) - timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
CONSIGNMENT = {"direction": "import", "transport_mode": "3", "hs_edition": "2022"}
CONSIGNMENT |= {"lines": [{"line": 1, "hs": "080390"}]}
SEIZURE = CONSIGNMENT | {
    "kind": "control",
    "controlled": CONTROLLED,
    "entered": CONTROLLED,
    "selection": {"reason": "random"},
    "controls": ["40"],
    "result": "B1",
    "irregularities": [{"type": "other", "severity": "serious"}],
    "author": {"pseudonym": "5f" * 16, "method": "goods"},
}
FIRST_CONTAINER = {"identifiers": [{"scheme": "container", "value": "CSQU3054383"}]}
TRUCK_CONTAINER = {"identifiers": [{"scheme": "container", "value": "MSKU9070323"}]}
EARLIER = SEIZURE | {"reference": "EARLIER"}
PLAIN = SEIZURE | FIRST_CONTAINER | {"reference": "PLAIN"}
TRUCK_WITHOUT_PLATE = SEIZURE | TRUCK_CONTAINER | {"reference": "TRUCK"}
TRUCK = TRUCK_WITHOUT_PLATE | {"vehicles": [{"plate": "SBA 1234", "country": "UY"}]}
DECLARED_PLATE = {"vehicles": [{"plate": "sba-1234"}]}


def require(step: str, expected: Any, found: Any) -> None:
    """Fails unless `found` has everything that `expected` has."""
    if faults := list(differences(expected, found)):
        raise RuntimeError(f"{step}: {faults}")


class Scenario:
    """Two members with one node each. The owner's node is the only voter."""

    def __init__(self, network: Network, old: Path, new: Path) -> None:
        self.network = network
        self.old = old
        self.new = new
        self.ids: dict[str, str] = {}
        self.upgraded: set[str] = set()

    @contextmanager
    def using(self, binary: Path) -> Iterator[None]:
        """Runs the enclosed commands with another binary."""
        before = self.network.binary
        self.network.binary = binary
        try:
            yield
        finally:
            self.network.binary = before

    def request(self, member: str, path: str, form: Any = None, account: str = "supervisor") -> tuple[int, Any]:
        """Sends a GET request, or a POST request with a body. Returns the status and response."""
        node = NODES[member]
        token = (self.network.folder / f"network/nodes/{node}/tokens/{account}").read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        method, body = ("GET", None) if form is None else ("POST", json.dumps(form))
        with closing(HTTPConnection("127.0.0.1", self.network.plan["api"][node], timeout=PATIENCE_S)) as link:
            link.request(method, f"/v1/{path}", body, headers)
            response = link.getresponse()
            return response.status, json.load(response)

    def call(self, member: str, path: str, form: Any = None, account: str = "supervisor") -> Any:
        """Sends a request that must succeed."""
        status, response = self.request(member, path, form, account)
        if status != HTTPStatus.OK:
            raise RuntimeError(f"{path}: {status} {response}")
        return response

    def refused(self, cli: str, code: str) -> None:
        """Runs a command that must fail with the code."""
        require(cli, {"exit": 1, "answer": {"error": {"code": code}}}, self.network.ask({"cli": cli}))

    def upgrade(self, member: str) -> None:
        """Restarts a member's node with the new binary."""
        self.network.stop(NODES[member])
        with self.using(self.new):
            self.network.start(NODES[member])
        self.upgraded.add(member)
        for node in NODES.values():
            self.network.wait(node)

    def file(self, document: dict[str, Any], warnings: list[str]) -> None:
        """Files a result at the owner. The check and the filing must both have exactly these warnings."""
        path = "records/control-result?wait=committed"
        [checked] = self.call(OWNER, path, {"records": [document], "mode": "check"}, "officer")["results"]
        [filed] = self.call(OWNER, path, {"records": [document]}, "officer")["results"]
        for response in (checked["comparison"], filed):
            found = response.get("warnings", [])
            require(f"the warnings of {document['reference']}", [{"code": it} for it in warnings], found)
            if not all(PARTNER in it["hint"] for it in found):
                raise RuntimeError(f"the warning does not name the partner: {found}")
        self.ids[document["reference"]] = filed["id"]

    def copy(self, reference: str, member: str = PARTNER) -> Any:
        """Returns a result of the owner as a member's node shows it."""
        self.agreement(member, "seizures")  # This read waits for the newest block.
        return self.call(member, f"records/control-result/{self.ids[reference]}?member={OWNER}")

    def await_copy(self, document: dict[str, Any], withheld: list[str]) -> None:
        """Waits until the partner's copy is this document, and lists these fields as withheld."""

        def faults() -> list[str]:
            copy = self.copy(document["reference"])
            is_listed = set(withheld) <= set(copy.get("withheld", []))
            return [] if copy.get("record") == document and is_listed else [json.dumps(copy)]

        if found := until(faults):
            raise RuntimeError(f"the partner's copy of {document['reference']}: {found}")

    def await_screening(self, fields: dict[str, Any], findings: dict[str, str], incomplete: list[str]) -> None:
        """Waits until the partner's screening of a declaration lists these results, each with its match."""
        declaration = CONSIGNMENT | fields | {"reference": "D-1", "accepted": CONTROLLED}
        # The same subheading is no match of its own, but would be listed beside one.
        declaration["lines"] = [{"line": 1, "hs": "610910"}]
        listed = [{"id": self.ids[reference], "matched": [it]} for reference, it in findings.items()]
        screening: dict[str, Any] = {"findings": listed}
        if PARTNER in self.upgraded:  # Release 0.6.0 only lists the findings.
            screening |= {"flagged": bool(findings), "related": []}
        expected = {"findings_incomplete": incomplete, "declarations": [screening]}

        def faults() -> list[str]:
            form = {"declarations": [declaration]}
            _, response = self.request(PARTNER, "aeo/eligibility?findings=true", form, "analyst")
            return list(differences(expected, {"findings_incomplete": []} | response))

        if found := until(faults):
            raise RuntimeError(f"the screening of {fields}: {found}")

    def agreement(self, member: str, name: str) -> Any:
        """Returns an agreement in the newest state."""
        return self.call(member, f"agreements/{name}?consistency=linearizable")

    def steps(self) -> Iterator[str]:
        """Runs the scenario, and yields the description of each step that has succeeded."""
        network = self.network
        network.do(f"{PROPOSE} seizures {TERMS}")
        self.agreement(PARTNER, "seizures")
        network.do(f"{SIGN} seizures")
        self.file(EARLIER, [])
        self.await_copy(EARLIER, [])
        yield "two nodes of 0.6.0 share a result"

        self.upgrade(OWNER)
        with self.using(self.new):
            self.refused(SUCCESSOR, "contract-outdated")
            yield "the old contract refuses an annex"
            upgrade_channel(network, "main")
        yield "the owner's node and the contracts are upgraded"

        self.file(PLAIN, [])
        self.await_copy(PLAIN, [])
        require("the schema", self.copy("EARLIER")["public"]["schema"], self.copy("PLAIN")["public"]["schema"])
        self.await_screening(FIRST_CONTAINER, {"PLAIN": "container"}, [])
        yield "a result without new fields has the old schema, and reaches the partner on 0.6.0"

        self.file(TRUCK, ["schema-not-accepted"])
        require("the owner's document", TRUCK, self.copy("TRUCK", OWNER)["record"])
        self.check_partner_lacks_truck()
        yield "filing a truck's seizure warns; the partner gets nothing, and reports incomplete findings"

        with self.using(self.new):
            network.do(SUCCESSOR)
            network.do(FOUR_EYES)
        for name in ("trucks", "four-eyes"):
            self.check_old_node_cannot_sign(name)
        self.check_partner_lacks_truck()
        yield "a node of 0.6.0 can neither sign nor initial an annex"

        self.upgrade(PARTNER)
        self.await_copy(TRUCK_WITHOUT_PLATE, ["/vehicles"])
        self.await_screening(TRUCK_CONTAINER, {"TRUCK": "container"}, [])
        self.await_screening(DECLARED_PLATE, {}, [])
        yield "after its upgrade, the partner gets the result without the plate"

        for name in ("trucks", "four-eyes"):
            self.refused(f"{SIGN} {name}", "annex-not-quoted")
        yield "the CLI of 0.6.0 cannot sign an annex at an upgraded node"

        with self.using(self.new):
            before = self.agreement(PARTNER, "four-eyes")["parties"]
            network.do(f"{SIGN} four-eyes")
            if self.agreement(PARTNER, "four-eyes")["parties"] == before:
                raise RuntimeError(f"the upgraded node has not initialled the agreement: {before}")
            network.do(f"{SIGN} trucks")
        self.await_copy(TRUCK, [])
        self.await_screening(DECLARED_PLATE, {"TRUCK": "plate"}, [])
        yield "the partner signs the successor, gets the plate, and flags a declaration with it"

        self.check_old_binary_refuses_vault()
        self.await_copy(TRUCK, [])
        yield "0.6.0 refuses the upgraded vault, which the new binary then opens again"

    def check_partner_lacks_truck(self) -> None:
        """Checks the partner's copy after the owner has learnt that the partner refused the delivery."""
        self.network.await_answer(f"--at {OWNER} exchange status", {"partners": [{"total": {"refused": 1}}]})
        if "record" in (copy := self.copy("TRUCK")):
            raise RuntimeError(f"the partner on 0.6.0 has the document: {copy}")
        self.await_screening(TRUCK_CONTAINER, {}, [OWNER])

    def check_old_node_cannot_sign(self, name: str) -> None:
        """Tries both CLIs and the API at the partner's node, and checks that the agreement is unchanged."""
        before = self.agreement(OWNER, name)
        self.agreement(PARTNER, name)
        for binary in (self.old, self.new):
            with self.using(binary):
                self.refused(f"{SIGN} {name}", "annex-not-quoted")
        # The contract rejects the old node's call. That node cannot quote the annex.
        for quote, code in (("", "annex-not-quoted"), (f"&annex={before['annex']}", "invalid-parameter")):
            _, response = self.request(PARTNER, f"agreements/{name}/sign?wait=committed{quote}", {})
            require(f"signing {name}{quote} at 0.6.0", {"code": code}, response)
        if (after := self.agreement(OWNER, name))["parties"] != before["parties"]:
            raise RuntimeError(f"the parties of {name} have changed: {after}")

    def check_old_binary_refuses_vault(self) -> None:
        """Starts each upgraded node with the old binary, and then with the new one."""
        network = self.network
        for node in NODES.values():
            network.stop(node)
            command = [str(self.old), "node", "run", f"network/nodes/{node}"]
            options = {"cwd": network.folder, "env": network.env, "timeout": PATIENCE_S}
            done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
            if not done.returncode or "this release supports up to format 4" not in done.stderr:
                raise RuntimeError(f"node {node} on 0.6.0: exit code {done.returncode}: {done.stderr}")
            with self.using(self.new):
                network.start(node)
            network.wait(node)


def found_network(network: Network) -> None:
    """Creates the network with the binary's own contracts and its template for development."""
    command = [str(network.binary), "network", "template", "dev"]
    template = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    parts = ['name = "annex"']
    for member, node in NODES.items():
        role = "voter" if member == OWNER else "learner"
        parts.append(f'[[members]]\nid = "{member}"\nname = "{member}"\ncountry = "{member[:2].upper()}"')
        parts.append(f'[[nodes]]\nid = {node}\nmember = "{member}"\nrole = "{role}"')
        parts.append(f'p2p = "127.0.0.1:767{node}"\napi = "127.0.0.1:867{node}"')
    parts.append(template[template.index("[contracts.governance]") :])
    (network.folder / "network.toml").write_text("\n".join(parts))
    network.do("network init --config network.toml")
    network.share_modules()


def main() -> int:
    """Runs the scenario on a new network, and prints each step."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("old", "new"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the nodes on SIGTERM too.
    with tempfile.TemporaryDirectory(prefix="compat-") as folder:
        network = Network(Path(folder), given.old, PLAN)
        if not (version := network.do("--version")).startswith("precinto 0.6.0"):
            parser.error(f"OLD_BINARY must be release 0.6.0, but is {version.strip()}")
        found_network(network)
        with network.running():
            for step in Scenario(network, given.old, given.new).steps():
                print(step, flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
