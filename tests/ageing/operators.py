"""The operators of a network on one loopback address. They follow the manual, and use only the command
line.
"""

import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

GENESIS = "--genesis network/genesis.cbor"
PATIENCE_S = 900


class Operators:
    """Each member runs one voter. All files are in `directory`."""

    def __init__(self, binary: Path, directory: Path, address: str) -> None:
        self.binary = binary
        self.directory = directory
        self.address = address
        self.nodes: dict[str, int] = {}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.last_node = self.changes = 0
        self.signer_set = 1

    def run(self, command: str, at: str | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a command at a member's node; the default is the node that has run longest."""
        member = at or next(iter(self.processes), None)
        target = ["--at", str(self.nodes[member])] if member else []
        words = [str(self.binary), "--json", *target, *command.split()]
        return subprocess.run(words, cwd=self.directory, capture_output=True, text=True, timeout=4 * PATIENCE_S)

    def do(self, command: str, at: str | None = None) -> Any:
        """Runs a command that must succeed, and returns its JSON."""
        done = self.run(command, at)
        assert done.returncode == 0, f"{command}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
        return json.loads(done.stdout)

    def until(self, command: str, holds: Callable[[Any], Any], at: str | None = None) -> Any:
        """Repeats a command until its JSON satisfies `holds`."""
        deadline = time.monotonic() + PATIENCE_S
        while (done := self.run(command, at)).returncode or not holds(json.loads(done.stdout)):
            ended = [member for member, process in self.processes.items() if process.poll() is not None]
            assert time.monotonic() < deadline and not ended, f"{command}, {ended}: {done.stdout}{done.stderr}"
            time.sleep(0.5)
        return json.loads(done.stdout)

    def home(self, member: str) -> str:
        return f"network/nodes/{self.nodes[member]}"

    def key(self, member: str, kind: str) -> str:
        return f"network/members/{member}/{kind}.key"

    def start(self, member: str) -> None:
        # With a short Raft log, every new or returning node needs a snapshot, as it would after years.
        environment = {**os.environ, "PRECINTO_KEEP_ENTRIES": "8"}
        with (self.directory / f"node-{self.nodes[member]}.log").open("ab") as log:
            words = [str(self.binary), "node", "run", self.home(member)]
            self.processes[member] = subprocess.Popen(
                words, cwd=self.directory, env=environment, stdout=log, stderr=log
            )

    def stop(self, member: str) -> None:
        process = self.processes.pop(member)
        process.terminate()
        process.wait(PATIENCE_S)

    @contextmanager
    def offline(self, member: str) -> Iterator[None]:
        self.stop(member)
        yield
        self.start(member)
        self.settle()

    def settle(self) -> None:
        """Waits until all running nodes are connected, vote and hold the whole history."""
        running = {self.nodes[member] for member in self.processes}

        def is_settled(status: Any) -> bool:
            ready = {it["id"] for it in status["nodes"]["nodes"] if it["connected"] and it["votes"]}
            whole = {int(node) for node, first in status["history_from"].items() if first == 0}
            return running <= ready & whole and "seal" not in status["node"]

        for member in self.processes:
            self.until("status", is_settled, member)

    def changed(self, what: str, signers: bool = True) -> None:
        """Counts a change, and checks that a new write is provable from the genesis with the expected
        signers.
        """
        self.changes += 1
        self.signer_set += signers
        self.until(
            "block list --limit 1",
            lambda it: any(block["signer_set_version"] == self.signer_set for block in it["blocks"]),
        )
        self.settle()
        operator = f"CHANGE{self.changes}"
        self.certify(operator)
        self.until(f"aeo show aeo {operator} --proof new.precinto", bool)
        proven = self.do(f"verify new.precinto {GENESIS} --operator aeo {operator} --check")
        assert proven["signer_set"] == self.signer_set, proven
        print(f"{self.changes:2}. {what}; signer set {self.signer_set}", flush=True)

    def certify(self, operator: str) -> str:
        terms = "--types AEOS --roles importer --from 2026-01-01"
        return str(self.do(f"aeo certify aeo {operator} N-{operator} {terms}")["id"])

    def addresses(self) -> tuple[int, str, str]:
        """Returns a new node's number, peer address and API address."""
        self.last_node += 1
        return self.last_node, f"{self.address}:{7700 + self.last_node}", f"{self.address}:{8700 + self.last_node}"

    def found(self, members: list[str]) -> None:
        text = 'name = "aged"\n'
        for member in members:
            self.nodes[member], p2p, api = self.addresses()
            text += f'[[members]]\nid = "{member}"\nname = "Customs {member}"\ncountry = "{member.upper()}"\n'
            text += f'[[nodes]]\nid = {self.last_node}\nmember = "{member}"\nrole = "voter"\n'
            text += f'p2p = "{p2p}"\napi = "{api}"\n'
        text += "[contracts.governance]\n[contracts.aeo]\n[parameters]\n"
        text += "attest-members = 2\ncall-fuel = 20000000\nmax-expiry-ms = 600000\n"
        (self.directory / "network.toml").write_text(text)
        self.do("network init --config network.toml")
        for member in members:
            self.start(member)
        self.settle()

    def enact(self, changes: str) -> None:
        proposal = self.do(f"--account admin proposal new --reason ageing {changes}")
        for member in proposal["electorate"][: proposal["needed"]]:
            self.do(f"proposal vote {proposal['id']} yes --admin-key {self.key(member, 'admin')}")
        self.until(f"proposal show {proposal['id']}", lambda it: it["status"] == "enacted")

    def admit(self, member: str) -> None:
        self.nodes[member], p2p, api = self.addresses()
        applicant = f"--member {member} --name Customs --country {member.upper()}"
        node = f"--node {self.last_node} --role voter --address {p2p} --api {api}"
        self.do(f"network request {GENESIS} {applicant} {node} --to {member}.request")
        self.enact(f"--add {member}.request")
        self.do(f"network welcome {member}.request --to {member}.welcome")
        self.do(f"network join {member}.welcome")
        self.start(member)
        self.changed(f"admitted {member}")

    def remove(self, member: str) -> None:
        self.stop(member)
        self.enact(f"--remove-member {member}")
        shutil.rmtree(self.directory / self.home(member))
        del self.nodes[member]
        self.changed(f"removed {member}")

    def lose(self, member: str) -> str:
        """Destroys a member's node, restores a successor from a backup without ledger, and returns its
        request.
        """
        node, p2p, api = self.addresses()
        self.stop(member)
        self.do(f"node backup {self.home(member)} --to {node}.backup")
        shutil.rmtree(self.directory / self.home(member))
        self.nodes[member] = node
        self.do(f"node restore {node}.backup --to {self.home(member)} --node {node} --p2p {p2p} --api {api}")
        return f"{self.home(member)}/replace-node.cbor"

    def replace(self, member: str) -> tuple[float, float]:
        """Replaces a node. Returns the seconds until the new node had the state, and then the whole
        history.
        """
        admin = f"--admin-key {self.key(member, 'admin')}"
        self.do(f"node replace --request {self.lose(member)} {admin}")
        height = self.do("status")["node"]["height"]
        started = time.monotonic()
        self.start(member)
        self.until("status", lambda it: it["node"]["height"] >= height, member)
        current = time.monotonic()
        self.until("status", lambda it: it["history_from"].get(str(self.last_node)) == 0, member)
        whole = time.monotonic()
        self.until(f"node promote {self.last_node} {admin}", bool)
        self.changed(f"replaced the node of {member}")
        return current - started, whole - current

    def rotate(self, member: str, kind: str) -> None:
        """Replaces a member's `root` or `admin` key."""
        command = "rotate" if kind == "root" else "enrol-admin --revoke-others"
        file = f"{self.changes}.call"
        keys = f"--root-key {self.key(member, 'root')} --new-key new.key"
        self.do(f"root {command} {GENESIS} --member {member} {keys} --to {file}")
        self.do(f"--account admin root submit {file}")
        (self.directory / "new.key").replace(self.directory / self.key(member, kind))
        self.changed(f"rotated the {kind} key of {member}", signers=kind == "root")

    def sign(self, file: str, options: str = "") -> None:
        for member in self.nodes:
            self.do(f"root sign {file} --root-key {self.key(member, 'root')} {options}")

    def lose_root_key(self, member: str) -> None:
        (self.directory / self.key(member, "root")).unlink()
        self.do(f"root replace-key --new-key {self.key(member, 'root')} --to {member}.root", member)
        self.sign(f"{member}.root")
        self.do(f"--account admin root submit {member}.root", member)
        self.changed(f"replaced the lost root key of {member}")

    def lose_all_nodes(self) -> None:
        first = next(iter(self.processes))
        self.do(f"node backup {self.home(first)} --ledger --to ledger.backup")
        successors = " ".join(f"--successor {self.lose(member)}" for member in list(self.nodes))
        self.do("node archive ledger.backup --to archive")
        self.do(f"root recover archive --voter {self.nodes[first]} {successors} --to recovery.root")
        self.sign("recovery.root", "--against archive")
        for member in self.nodes:
            self.do(f"root apply recovery.root {self.home(member)} --archive archive")
            self.start(member)
        self.changed("recovered from an archive")
