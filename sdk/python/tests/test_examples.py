"""The examples as their users run them."""

from __future__ import annotations

import json
import os
import runpy
import subprocess
import sys
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import pytest

from conveyance_data import OF_A_RESULT
from mail import free_port, running_receiver, running_relay
from network import NODES, ROOT, Network, eventually
from precinto import AeoType, Certification, Change, Client, MraTerms, PrecintoError, Role
from precinto.feed import FindingItem
from training_data import command

EXAMPLES = Path(__file__).resolve().parents[1] / "examples"
SOURCES = EXAMPLES.parent / "src"
BRAZIL = NODES["br-rfb"]


def start(network: Network, name: str, *arguments: str) -> subprocess.Popen[str]:
    line = [sys.executable, str(EXAMPLES / name), "--node", network.url(BRAZIL)]
    line += ["--token-file", str(network.token_file(BRAZIL, "auditor")), *arguments]
    environment = {**os.environ, "PYTHONPATH": str(SOURCES)}
    return subprocess.Popen(
        line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment
    )


def run(network: Network, name: str, *arguments: str) -> tuple[int, str]:
    with start(network, name, *arguments) as process:
        output, _ = process.communicate(timeout=180)
        return process.returncode, output


def certify(client: Client, number: int) -> int:
    done = client.aeo.certify(
        Certification(
            scheme="aeo",
            identifier=f"EXAMPLE{number}",
            number=f"EX-{number}",
            types=["AEOS"],
            roles=["importer"],
            valid_from=date(2020, 1, 1),
            consent=True,
        )
    )
    assert done.height is not None
    return done.height


def suspension(number: int) -> Change:
    return Change(scheme="aeo", identifier=f"EXAMPLE{number}", number=f"EX-{number}", reason="examination")


def test_benefit_check(network: Network) -> None:
    terms = MraTerms(
        id="uy-br",
        parties=("br-rfb", "uy-dna"),
        types=(AeoType.AEOS,),
        roles=(Role.IMPORTER,),
        needs_consent=False,
        valid_from=datetime.now(UTC).date(),
    )
    question = ("uy-br", "uy-dna", "aeo", "EXAMPLE1", "importer", "AEOS")
    with network.client(1) as uruguay, network.client(1, "supervisor") as chief:
        certify(uruguay, 1)
        proposed = chief.aeo.propose_mra(terms)
        with network.client(BRAZIL, "supervisor") as brazil:
            eventually("it is known", lambda: brazil.status().height >= (proposed.height or 0))
            brazil.aeo.accept_mra("uy-br")
            status, output = run(network, "benefit_check.py", *question)
            assert (status, output.split(":")[0]) == (0, "eligible")
            suspended = uruguay.aeo.suspend(suspension(1))
            eventually("it is known", lambda: brazil.status().height >= (suspended.height or 0))
    status, output = run(network, "benefit_check.py", *question)
    assert status == 1
    assert output.startswith("not eligible:")
    assert "suspended" in output
    status, output = run(network, "benefit_check.py", "uy-br", "uy-dna", "rut", "1", "importer", "AEOS")
    assert status == 2
    assert "uy-rut" in output


def test_follow_suspensions(network: Network, tmp_path: Path) -> None:
    cursor = tmp_path / "cursor"
    with network.client(1) as uruguay:
        for number in (2, 3):
            certify(uruguay, number)
        seen = []
        for number in (2, 3):
            uruguay.aeo.suspend(suspension(number))
            with start(network, "follow_suspensions.py", "--cursor-file", str(cursor)) as process:
                assert process.stdout is not None
                while f"EX-{number}" not in (line := process.stdout.readline()):
                    assert line, "it ended"
                    seen.append(line)
                seen.append(line)
                eventually("it is kept", cursor.exists)
                process.kill()
        # The event appears twice if the process was killed before it saved its cursor, but is never lost.
        assert sum("EX-2" in line for line in seen) in (1, 2)
        assert "(examination)" in seen[-1]


def test_aeo_frame(network: Network) -> None:
    with network.client(1) as uruguay:
        height = certify(uruguay, 4)
        with network.client(BRAZIL) as brazil:
            eventually("it is known", lambda: brazil.status().height >= height)
    status, output = run(network, "aeo_frame.py")
    assert status == 0, output
    assert "uy-dna" in output
    assert "0 in force expire within 90 days" in output


def test_findings_frame(network: Network) -> None:
    good = EXAMPLES.parents[2] / "schemas/records/control-result/examples/good"
    documents = [json.loads(it.read_text()) for it in sorted(good.iterdir())]
    with network.client(BRAZIL) as brazil:
        brazil.control_results.file(documents)
    status, output = run(network, "findings_frame.py")
    assert status == 0, output
    assert output.splitlines()[-1] == "1 other results have no finding about the goods"


def operator(role: str, name: str) -> dict[str, str]:
    return {"role": role, "scheme": "aeo", "value": name}


def declaration(reference: str, *operators: dict[str, str], **fields: object) -> dict[str, object]:
    return {
        "reference": reference,
        "accepted": datetime.now(UTC).isoformat(timespec="seconds"),
        **{"direction": "import", "transport_mode": "1", "hs_edition": "2022"},
        "operators": list(operators),
        "lines": [{"line": 1, "hs": "080390"}],
        **fields,
    }


def seizure(reference: str, container: str, *operators: dict[str, str]) -> dict[str, object]:
    """Returns yesterday's seizure of cocaine that was bound for Brazil."""
    example = ROOT / "schemas/records/control-result/examples/good/cocaine-in-reefer.json"
    yesterday = (datetime.now(UTC) - timedelta(days=1)).isoformat(timespec="seconds")
    return json.loads(example.read_text()) | {
        **{"reference": reference, "controlled": yesterday, "entered": yesterday},
        "identifiers": [{"scheme": "container", "value": container}],
        "operators": list(operators),
        "route": {"departure": "EC", "destination": "BR"},
        "selection": {"reason": "officer"},
    }


@pytest.fixture(scope="module")
def seizure_id(network: Network) -> str:
    """The id of a Uruguayan seizure that Brazil's node has received."""
    terms = ["--party", "uy-dna", "--party", "br-rfb", "--share", "control-result", "--from", "2025-01-01"]
    command(
        network,
        "agreement",
        "propose",
        "drugs",
        *terms,
        "--purpose",
        "joint-operation",
        account="supervisor",
    )
    with network.client(1) as uruguay, network.client(BRAZIL) as brazil:
        height = uruguay.status().height
        eventually("it is known", lambda: brazil.status().height >= height)
        command(network, "agreement", "sign", "drugs", account="supervisor", at="br-rfb")
        document = seizure("S-1", "CSQU3054383", operator("seller", "FRUIT1"), operator("carrier", "LINE1"))
        (filing,) = uruguay.control_results.file([document])
        assert filing.id, filing
        asked = [declaration("D", operator("exporter", "FRUIT1"))]
        eventually("the flag", lambda: next(brazil.analytics.screen(asked)).screening.flagged)
    return filing.id


def test_every_call_shows_a_seizure_and_a_lookout(network: Network, seizure_id: str) -> None:
    mistyped = [{"scheme": "container", "value": "CSQU3054384"}]
    asked = [
        declaration("FIRM", operator("exporter", "FRUIT1")),
        declaration("BOX", operator("exporter", "OTHER1"), identifiers=mistyped),
        declaration("SHIP", operator("carrier", "LINE1")),
        declaration("BAD", operator("importer", "WANTED1"), direction="up"),
    ]
    with network.client(BRAZIL) as brazil:
        analytics = brazil.analytics
        tomorrow = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
        assert analytics.set_lookout("aeo", "WANTED1", "First", until=tomorrow).until == tomorrow
        lookout = analytics.set_lookout("aeo", "WANTED1", "Tip 7", until=tomorrow.date())
        assert (analytics.lookouts(), lookout.until.date()) == ((lookout,), tomorrow.date())

        firm, box, ship, bad = results = list(analytics.screen(asked, random_share=1, batch_size=3))
        assert [it.screening.flagged for it in results] == [True, True, False, True]
        assert {(it.score, it.random) for it in results} == {(None, True)}
        (found,) = firm.screening.findings
        assert (found.member, found.id, found.categories) == ("uy-dna", seizure_id, ("narcotics",))
        assert found.roles == ({"declared": "exporter", "found": "seller"},)
        assert [it.role for it in firm.screening.operators] == ["exporter"]
        assert box.screening.findings[0].matched == ("container", "subheading")
        assert ([it.pointer for it in box.invalid_values], box.faults) == (["/identifiers/0/value"], ())
        assert [it.id for it in ship.screening.related] == [seizure_id]
        assert (bad.reference, [it.pointer for it in bad.faults]) == ("BAD", ["/direction"])
        assert [(it.reason, it.matched) for it in bad.screening.lookouts] == [("Tip 7", ("importer",))]
        with pytest.raises(PrecintoError, match="no-active-model"):
            analytics.score(asked[0], screening="required")

        checked = list(brazil.register.check_declarations(asked, findings=True))
        for one, other in zip(checked, results, strict=True):
            assert (one.reference, one.invalid_values) == (other.reference, other.invalid_values)
            for part in ("flagged", "findings", "related", "lookouts"):
                assert getattr(one.screening, part) == getattr(other.screening, part)
        assert next(brazil.register.check_declarations(asked)).screening is None

        firms = brazil.register.check(["FRUIT1", "WANTED1"], scheme="aeo", findings=True)
        assert [(it.findings, it.finding_roles, it.lookouts) for it in firms.rows] == [
            (1, ("seller",), ()),
            (0, (), (lookout,)),
        ]
        assert firms.frame()["lookouts"][1] == "Tip 7"
        (row,) = brazil.register.check(["CSQU3054384"], findings=True).rows
        assert (row.findings, row.container) == (1, "CSQU3054383")

        def feed(**options) -> list[dict[str, object]]:
            items = (it for page in brazil.feed(types=["finding"], **options) for it in page.items)
            return [it.finding for it in items if isinstance(it, FindingItem)]

        assert feed() == []
        assert [(it["concerns"], it["news"]) for it in feed(concerns=["all"])] == [(["route"], True)]

        notices = ("aeo", "changes", "--json")
        assert seizure_id in command(network, *notices, account="supervisor", at="br-rfb")
        brazil.register.dismiss(handled=[found])
        assert seizure_id not in command(network, *notices, account="supervisor", at="br-rfb")

        analytics.end_lookout(lookout.id)
        assert [it.screening.flagged for it in analytics.screen(asked)] == [True, True, False, False]
        with pytest.raises(PrecintoError, match="invalid-field"):
            analytics.end_lookout(lookout.id)


@pytest.mark.usefixtures("seizure_id")
def test_every_call_knows_plates_and_vessels(network: Network) -> None:
    asked = [
        declaration("TRUCK", vehicles=[{"plate": "SBA 1234"}]),
        declaration("SHIP", vessels=[{"imo": "9074729"}]),
        declaration("WANTED", vehicles=[{"plate": "abc1d23", "country": "BR"}], vessels=[{"name": "ANA"}]),
    ]
    asked = [{name: value for name, value in it.items() if value} for it in asked]
    with network.client(BRAZIL, "supervisor") as brazil:
        analytics = brazil.analytics
        document = seizure("S-3", "TGHU8798321", operator("seller", "FRUIT3")) | OF_A_RESULT
        with network.client(BRAZIL) as officer:
            (filing,) = officer.control_results.file([document])
        assert [(it.code, "uy-dna" in it.hint) for it in filing.warnings] == [("schema-not-accepted", True)]
        plate = analytics.set_lookout("plate", "ABC-1D23", "Tip 8", country="BR")
        vessel = analytics.set_lookout("vessel", "Ana", "Tip 9")
        assert (plate.identifier, plate.country, vessel.country) == ("ABC1D23", "BR", None)
        eventually("the flag", lambda: next(analytics.screen(asked)).screening.flagged)

        truck, ship, wanted = (it.screening for it in analytics.screen(asked))
        assert [(it.id, it.matched) for it in truck.findings] == [(filing.id, ("plate", "subheading"))]
        assert (ship.flagged, [it.matched for it in ship.related]) == (False, [("subheading", "vessel")])
        assert {it.matched for it in wanted.lookouts} == {("plate",), ("vessel",)}
        for identifier in (("vessel", "msc gulsun"), ("seal", "00ml4417"), ("name", "ACME SA")):
            assert [it.id for it in brazil.control_results.find(identifier=identifier)] == [filing.id]

        checked = brazil.register.check(["plate SBA 1234", "abc 1d23"], findings=True)
        assert [(it.findings, it.lookouts) for it in checked.rows] == [(1, ()), (0, (plate,))]
        cells = checked.frame()[["conveyance_kind", "conveyance"]].to_numpy().tolist()
        assert cells == [["plate", "SBA1234"], ["plate", "ABC1D23"]]
        for it in (plate, vessel):
            analytics.end_lookout(it.id)
        brazil.control_results.withdraw(filing.id, "mistake")


@pytest.mark.usefixtures("seizure_id")
def test_a_risk_system_files_the_result_of_its_guide(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    main = runpy.run_path(str(EXAMPLES / "risk_system.py"))["main"]
    options = ["--node", network.url(BRAZIL), "--token-file", str(network.token_file(BRAZIL))]
    options += ["--database", str(tmp_path / "risk.sqlite"), "--random-share", "1"]

    def system(document: object, *arguments: str) -> tuple[int, str, str]:
        (tmp_path / "input").write_text(json.dumps(document))
        return main([*options, *arguments, str(tmp_path / "input")]), *capsys.readouterr()

    guide = (ROOT / "docs/guides/connect-risk-system.md").read_text()
    clean = json.loads(guide.partition("```json")[2].partition("```")[0])
    for outcome in ("filed", "unchanged"):
        assert system(declaration("D1", operator("exporter", "OTHER3")), "select")[0] == 0
        status, _, errors = system(clean | {"result": "Z9"}, "file", "D1")
        assert (status, errors.startswith("error: the result is not filed:\n  /result: ")) == (1, True)
        status, shown, errors = system(clean, "file", "D1")
        assert (status, json.loads(shown)["outcome"]) == (0, outcome)
        # The agreement with Uruguay names no schema that has plates.
        assert outcome == "unchanged" or errors.startswith("warning: ")


def test_a_risk_system_and_a_duty_officer(
    network: Network, seizure_id: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Follows docs/guides/connect-risk-system.md. The example runs in this process, which costs less."""
    main = runpy.run_path(str(EXAMPLES / "risk_system.py"))["main"]
    options = ["--node", network.url(BRAZIL), "--token-file", str(network.token_file(BRAZIL))]
    options += ["--database", str(tmp_path / "risk.sqlite"), "--random-share", "0"]

    def system(*arguments: str) -> dict[str, dict[str, object]]:
        assert main([*options, *arguments]) == 0, capsys.readouterr().err
        return {it["reference"]: it for it in map(json.loads, capsys.readouterr().out.splitlines())}

    def reasons(*arguments: str) -> dict[str, str | None]:
        return {
            key: it["selection"] and it["selection"]["reason"] for key, it in system(*arguments).items()
        }

    def saved(*documents: object) -> str:
        (tmp_path / "input").write_text("\n".join(map(json.dumps, documents)))
        return str(tmp_path / "input")

    def add_webhook() -> dict[str, str]:
        arguments = [
            f"http://127.0.0.1:{port}/",
            "--feed",
            "--topic",
            "finding",
            "--concern",
            "all",
            "--json",
        ]
        return json.loads(command(network, "webhook", "add", *arguments, account="admin", at="br-rfb"))

    def remove(webhook: dict[str, str]) -> None:
        command(network, "webhook", "remove", webhook["id"], account="admin", at="br-rfb")

    port = free_port()
    exporter = operator("exporter", "FRUIT1")
    stranger = operator("exporter", "OTHER2")
    with running_relay() as relay:
        webhook = add_webhook()
        with running_receiver(port, webhook["secret"], relay, tmp_path) as output:
            eventually("the whole list", lambda: "synced" in output.read_text())
        remove(webhook)
        (message,) = relay.messages
        assert message["Subject"] == "Serious finding by uy-dna: narcotics"
        assert f"/controls/uy-dna/{seizure_id}" in message.get_content()

        assert system("follow", "--once") == {}
        asked = [declaration("D1", exporter), declaration("D2", exporter), declaration("D3", stranger)]
        asked.append(declaration("D4", stranger, direction="up"))
        selected = {"D1": "intelligence", "D2": "intelligence", "D3": None, "D4": "risk-rule"}
        assert reasons("select", saved(*asked)) == selected
        assert reasons("--random-share", "1", "select", saved(declaration("D5", exporter))) == {
            "D5": "random"
        }

        # Brazil's own seizure names the partner's as its source, and flags a further firm.
        own = system("file", "D1", saved(seizure("S-2", "MSKU9070323", stranger)))["D1"]["id"]
        assert main([*options, "file", "D1", saved({})]) == 1
        with network.client(BRAZIL, "supervisor") as brazil, network.client(1, "supervisor") as uruguay:
            document = brazil.control_results.show(own).document
            assert document["selection"] == {"reason": "intelligence", "rule": "screening-flag"}
            assert document["prompted_by"] == {"member": "uy-dna", "id": seizure_id}
            assert system("select", saved(declaration("D6", stranger)))["D6"]["findings"] == [
                f"br-rfb/{own}"
            ]
            assert reasons("follow", "--once") == {}

            # A new webhook begins with a reset, and repeats the finding to a restarted receiver.
            webhook = add_webhook()
            with running_receiver(port, webhook["secret"], relay, tmp_path) as output:
                eventually("the whole list", lambda: "synced" in output.read_text())
                assert (seizure_id in output.read_text(), len(relay.messages)) == (True, 1)
                uruguay.control_results.withdraw(seizure_id, "mistake")
                eventually("the retraction's message", lambda: relay.messages[1:])
            remove(webhook)
            assert [it["Subject"] for it in relay.messages[1:]] == ["Retracted finding by uy-dna"]
            assert reasons("follow", "--once") == {"D2": None, "D5": None}
            brazil.control_results.withdraw(own, "mistake")
            assert reasons("follow", "--once") == {"D6": None}
