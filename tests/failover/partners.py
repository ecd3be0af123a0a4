"""The partners' authorizations, agreements and control results, which both of the member's nodes need."""

import json
from datetime import UTC, datetime, timedelta

from network import MEMBER, Network, Node, until

FIRM = "150000011"
"""The DUNS number of the holder of UY-1."""

AUTHORIZATIONS = f"""scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish,name,city,country
duns,{FIRM},UY-1,AEOS,exporter,2020-01-01,,yes,yes,Lanas del Este S.A.,Salto,UY
duns,150000022,UY-2,AEOS,exporter,2020-01-01,,yes,yes,Cueros del Norte S.A.,Salto,UY
"""


def cnpj(root: int, branch: int) -> str:
    """Returns the Brazilian tax number of a company's branch."""
    digits = f"{root:08}{branch:04}"
    for _ in range(2):
        total = sum(int(it) * (2 + at % 8) for at, it in enumerate(reversed(digits)))
        digits += str(0 if total % 11 < 2 else 11 - total % 11)
    return digits


class Partners:
    """Uruguay, whose agreement is in force, and Peru, whose agreement has ended."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.uruguay = network.nodes[2]
        self.peru = network.nodes[3]
        self.findings = 0
        self.own_result = ""
        self.reads = 0
        """The number of Uruguay's reads of `own_result`."""

    def conclude(self, partner: Node, command: str, acceptance: str, terms: str) -> None:
        """Concludes an agreement or an arrangement whose id is that of the partner."""
        network = self.network
        parties = f"--party {partner.member} --party {MEMBER} --from 2026-01-01"
        network.do(f"{command} propose {partner.member} {parties} {terms}", partner, "supervisor")
        network.catch_up(network.pair[0])
        network.do(f"{command} {acceptance} {partner.member}", network.pair[0], "supervisor")
        network.catch_up(partner)

    def set_up(self) -> None:
        network = self.network
        terms = "--share control-result --purpose mutual-recognition --keep 1000"
        self.conclude(self.uruguay, "aeo mra", "accept", "--types AEOS --roles exporter")
        self.conclude(self.uruguay, "agreement", "sign", f"--share aeo {terms}")
        self.conclude(self.peru, "agreement", "sign", terms)
        (network.directory / "list.csv").write_text(AUTHORIZATIONS)
        network.do("aeo import list.csv", self.uruguay, "officer")
        self.file_seizure(self.peru, "150000033")
        self.add_finding()
        self.own_result = self.file_seizure(network.pair[0], "150000044")
        network.do(f"agreement leave {self.peru.member}", network.pair[0], "supervisor")

    def certify_branches(self, firm: int) -> list[dict[str, str]]:
        """Certifies two branches, of which the ledger gets only the tags. Returns their identifiers."""
        officer = self.network.initial_account(self.uruguay, "officer")
        terms = {"types": ["AEOS"], "roles": ["exporter"], "valid_from": "2020-01-01", "consent": True}
        identifiers = []
        for branch in (2, 3):
            identifier = {"scheme": "br-cnpj", "identifier": cnpj(40_000_000 + firm, branch)}
            form = {**identifier, **terms, "number": f"BRANCH-{firm}-{branch}", "publish": False}
            officer.call("/v1/aeo/authorizations?wait=committed", form)
            identifiers.append(identifier)
        return identifiers

    def read_own_result(self) -> None:
        """Reads the member's result once more at Uruguay's node, which reports the read."""
        officer = self.network.initial_account(self.uruguay, "officer")
        path = f"/v1/records/control-result/{self.own_result}?member={MEMBER}"
        until("the partner's read", lambda: officer.send(path)[1].get("record"))
        self.reads += 1

    def add_finding(self) -> str:
        """Files one more seizure that names the holder of UY-1, and returns its id."""
        self.findings += 1
        return self.file_seizure(self.uruguay, FIRM)

    def file_seizure(self, owner: Node, exporter: str) -> str:
        """Files a serious finding, waits until both nodes have it, and returns its id."""
        time = (datetime.now(UTC) - timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
        drugs = {"drug": {"type": "cocaine", "form": "powder"}, "quantity": {"amount": "4", "unit": "KGM"}}
        result = {
            "reference": f"SZ-{self.findings}",
            "kind": "control",
            "controlled": time,
            "entered": time,
            "direction": "import",
            "transport_mode": "3",
            "hs_edition": "2022",
            "operators": [{"role": "exporter", "scheme": "duns", "value": exporter}],
            "selection": {"reason": "officer"},
            "controls": ["40"],
            "result": "B1",
            "author": {"pseudonym": "c" * 32, "method": "goods"},
            "lines": [{"line": 1, "hs": "090300"}],
            "irregularities": [{"type": "drugs", "severity": "serious", **drugs}],
        }
        path = "/v1/records/control-result"
        officer = self.network.initial_account(owner, "officer")
        (filed,) = officer.call(f"{path}?wait=committed", {"records": [result]})["results"]
        assert filed["outcome"] == "filed", json.dumps(filed)
        path += f"/{filed['id']}?member={owner.member}"
        apis = [self.network.api(it.api) for it in self.network.pair]
        until(f"the delivery of {path}", lambda: all(it.send(path)[1].get("record") for it in apis))
        return str(filed["id"])
