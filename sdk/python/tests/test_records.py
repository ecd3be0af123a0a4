"""Control results and reference data at a real node."""

from __future__ import annotations

import csv
import json
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import date, timedelta
from pathlib import Path
from typing import Any

import cbor2
import httpx
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from network import ROOT, Network, eventually
from precinto import BatchMode, Finding, Outcome, PrecintoError
from precinto.records import Change
from precinto.records.__main__ import main
from precinto.verify import Trust, verify

EXAMPLES = ROOT / "schemas/records"


def example(name: str, **changes: object) -> dict[str, Any]:
    """Returns a valid example record with these changes."""
    return {**json.loads((EXAMPLES / f"{name}.json").read_text()), **changes}


COCAINE = example("control-result/examples/good/cocaine-in-reefer")
RICE = example("control-result/examples/good/rice-as-declared")
DISMISSED = example("control-result/examples/good/dismissed-suspicion")
MAPPING = """
days = "day-first"
zone = "America/Montevideo"

[fields]
reference = "Acta"
controlled = "Día"
kind = { value = "control" }
direction = { value = "import" }
transport_mode = { value = "1" }
hs_edition = { value = "2022" }
result = { value = "A2" }
"selection/reason" = { value = "random" }
"controls/0" = { value = "10" }
"author/method" = { value = "documents" }
"lines/0/line" = "Ítem"
"lines/0/hs" = { column = "NCM", take = 6 }
"lines/0/net_mass" = "Peso"
"""


def test_the_life_of_a_record(network: Network) -> None:
    with network.client(1) as client, network.client(1, "supervisor") as chief:
        results = client.control_results
        bad = {**RICE, "result": "Z9", "lines": [{"line": 1, "hs": "1006.30"}]}
        checked = results.file([COCAINE, bad], mode=BatchMode.CHECK)
        assert [it.outcome for it in checked] == [Outcome.GOOD, Outcome.REFUSED]
        assert {"/result", "/lines/0/hs"} <= {it.pointer for it in checked[1].faults}
        strict = results.file([COCAINE, bad])
        assert strict[0].error is not None
        assert strict[0].error.code == "not-submitted"
        rivals = results.file([RICE, {**COCAINE, "reference": RICE["reference"]}], mode=BatchMode.SKIP_BAD)
        assert [it.faults[0].code for it in rivals] == ["contradiction"] * 2
        assert list(results.find()) == []

        filed = results.file([COCAINE, bad, DISMISSED], mode=BatchMode.SKIP_BAD)
        assert [it.outcome for it in filed] == ["filed", "refused", "filed"]
        assert [it.outcome for it in results.file([COCAINE])] == ["unchanged"]
        own = filed[0].id
        assert own is not None
        corrected = {**COCAINE, "seals": "broken"}
        assert [(it.id, it.version) for it in results.file([corrected])] == [(own, 2)]
        first = results.show(own, version=1)
        assert (first.document, first.version) == (COCAINE, 1)
        assert first.delay is not None
        assert first.delay.entry == timedelta(minutes=22, seconds=10)
        one, two = results.history(own)
        assert (one.changes, one.author["method"]) == (None, "laboratory")
        assert two.changes == (Change(pointer="/seals", before="intact", after="broken"),)

        (found,) = results.find(
            identifier=("container", "CSQU 305438-3"),
            hs="0803",
            finding="discrepancy",
            irregularity="drugs",
            category="narcotics",
            text="evaporator fan",
            since=date(2026, 3, 14),
            until=date(2026, 3, 14),
        )
        assert found == results.show(own)
        assert (found.document, found.finding, found.month) == (corrected, Finding.DISCREPANCY, "2026-03")
        assert list(results.find(reference=COCAINE["reference"], until=date(2026, 3, 13))) == []

        # Wait for the members' signatures, because the next proof could otherwise show an older state.
        client.prove(found.transaction)
        trust = Trust.from_genesis((network.directory / "genesis.cbor").read_bytes())
        proof = verify(results.prove(own, "/result", "/lines/0/hs"), trust)
        assert proof.disclosed is not None
        assert proof.disclosed.disclosure.fields == {"/result": "B1", "/lines/0/hs": "080390"}
        assert proof.disclosed.version.commitment == found.commitment

        with pytest.raises(PrecintoError, match="role-required"):
            results.withdraw(own, "mistake")
        chief.control_results.withdraw(own, "overturned")
        assert results.show(own).withdrawn == "overturned"
        with pytest.raises(PrecintoError, match="unknown-record"):
            results.show("00" * 16)

        images = example("reference-data/examples/good/drugs-in-bananas")
        (filing,) = client.reference_data.file([images])
        assert filing.faults == ()
        (kept,) = client.reference_data.find(hs="2939")
        assert (kept.modality, kept.document) == ("x-ray", images)


def test_a_table_is_filed_whole_or_not_at_all(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(2), "--token-file", str(network.token_file(2))]
    table = tmp_path / "results.csv"

    def write(codes: list[str]) -> None:
        with table.open("w", encoding="utf-8-sig", newline="") as file:
            writer = csv.writer(file, delimiter=";")
            cells = {**cells_of(RICE), "lines/0/hs": "", "reference": ""}
            writer.writerow(cells)
            for number, code in enumerate(codes):
                cells |= {"lines/0/hs": code, "reference": f"R-{number}"}
                writer.writerow(cells.values())

    def run(*arguments: str) -> tuple[int, str, str]:
        status = main([*arguments, *node])
        return status, *capsys.readouterr()

    write(["100630"] * 300 + ["10063"])
    status, shown, problems = run("import", "control-result", str(table))
    assert (status, shown) == (1, f"{table}: 301 rows, 1 invalid; nothing was filed\n")
    assert problems.startswith('row 302, lines/0/hs: "10063" has 5 digits')
    write(["100630"] * 301)
    assert run("import", "control-result", str(table))[:2] == (
        0,
        f"{table}: 301 filed, 0 unchanged, 0 refused\n",
    )
    assert run("import", "control-result", str(table))[:2] == (
        0,
        f"{table}: 0 filed, 301 unchanged, 0 refused\n",
    )

    status, _, problems = run("export", str(tmp_path / "nowhere/all.csv"))
    assert (status, "nowhere" in problems) == (1, True)
    exported = tmp_path / "all.csv"
    assert run("export", str(exported), "--hs", "1006", "--lines") == (0, f"{exported}: 301 rows\n", "")
    with exported.open(newline="") as file:
        rows = list(csv.DictReader(file))
    assert {it["reference"] for it in rows} == {f"R-{number}" for number in range(301)}
    assert {(it["finding"], it["hs"]) for it in rows} == {("conforming", "100630")}


def test_a_national_table_is_read_through_a_mapping(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(4), "--token-file", str(network.token_file(4))]
    table = tmp_path / "actas.txt"
    mapping = tmp_path / "actas.toml"
    rows = "Acta;Día;Ítem;NCM;Peso;Nota\nN-1;14/03/2026 09:30;1;1006.30.21;24.000;x\n"
    table.write_text(rows + "N-1;14/03/2026 09:30;2;6403.99.90;1.250,50;y\n", encoding="cp1252")
    mapping.write_text(MAPPING, encoding="utf-8")

    def run(*options: str) -> tuple[int, str, str]:
        return main(["import", "control-result", str(table), *options, *node]), *capsys.readouterr()

    status, shown, problems = run()
    assert (status, shown, problems.count("[bad-columns]")) == (1, "", 1)
    options = ["--mapping", str(mapping), "--ignore-column", "Nota"]
    status, _, problems = run(*options, "--decimal", "point")
    assert (status, 'row 3, Peso: "1.250,50"' in problems) == (1, True)
    status, shown, notices = run(*options, "--dry-run")
    assert "is read with a decimal comma" in notices
    assert "Peso: 24.000 is read as 24,000 kg; the largest is 24,000 kg" in notices
    assert "stated_units = true" in notices
    assert (status, '"controlled": "2026-03-14T09:30:00-03:00"' in shown) == (0, True)
    assert shown.endswith("2 rows, 0 invalid; nothing was filed\n")
    assert run(*options)[:2] == (0, f"{table}: 1 filed, 0 unchanged, 0 refused\n")
    # The node fills in `entered` to the second.
    time.sleep(1.1)
    assert run(*options)[:2] == (0, f"{table}: 0 filed, 1 unchanged, 0 refused\n")
    with network.client(4) as client:
        (found,) = client.control_results.find(reference="N-1")
    lines = [(it["hs"], it["net_mass"]) for it in found.document["lines"]]
    assert lines == [("100630", "24000"), ("640399", "1250.50")]


def test_parquet_numbers_and_loose_spellings_are_read(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(4), "--token-file", str(network.token_file(4))]
    parquet = tmp_path / "t.parquet"
    text = tmp_path / "t.csv"
    cells = {**cells_of(RICE), "reference": "P-1", "lines/0/net_mass": "24000"}
    typed = {**cells, "lines/0/net_mass": 24000, "transport_mode": int(cells["transport_mode"])}
    pq.write_table(pa.Table.from_pylist([typed, {**typed, "reference": "P-2", "result": "Z9"}]), parquet)
    assert main(["import", "control-result", str(parquet), "--skip-bad", *node]) == 1
    shown, problems = capsys.readouterr()
    assert shown == f"{parquet}: 1 filed, 0 unchanged, 1 refused\n"
    assert problems.startswith("row 3, result: ")

    with text.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([map(str.title, cells), (f" {it}" for it in cells.values())])
    assert main(["import", "control-result", str(text), *node]) == 0
    assert capsys.readouterr().out == f"{text}: 0 filed, 1 unchanged, 0 refused\n"


def test_a_table_beyond_the_limit_of_the_node_is_read_locally(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("precinto.records.preview.MAX_FILE_BYTES", 10)
    table = tmp_path / "t.csv"
    node = ["--node", network.url(4), "--token-file", str(network.token_file(4))]
    command = ["import", "control-result", str(table), *node]
    cells = {**cells_of(RICE), "reference": "L-1"}
    with table.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([cells, cells.values()])
    assert main([*command, "--decimal", "comma"]) == 1
    assert "need `precinto record import`" in capsys.readouterr().err
    assert main(command) == 0
    shown, problems = capsys.readouterr()
    assert (shown, "reading it locally" in problems) == (
        f"{table}: 1 filed, 0 unchanged, 0 refused\n",
        True,
    )


def test_documents_and_what_tables_are_are_rows_too(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(3), "--token-file", str(network.token_file(3))]
    file = tmp_path / "register.csv"

    def run(record_type: str, *rows: dict[str, str]) -> tuple[int, str, list[str]]:
        with file.open("w", encoding="utf-8", newline="") as table:
            writer = csv.DictWriter(table, rows[0])
            writer.writeheader()
            writer.writerows(rows)
        status = main(["import", record_type, str(file), *node])
        shown, problems = capsys.readouterr()
        errors = [it for it in problems.splitlines() if " is read as " not in it]
        return status, shown.removeprefix(f"{file}: ").strip(), errors

    first = cells_of(example("document/examples/good/certificate-of-origin"))
    second = {**first, "number": "CO-2026-5513", "file/sha256": "ab" * 32}
    bad = {**second, "issued": "10/02/2026", "file/bytes": "some"}
    status, shown, problems = run("document", first, bad)
    assert (status, shown) == (1, "2 rows, 1 invalid; nothing was filed")
    places = sorted(it.split(":")[0] for it in problems)
    assert places == ["row 3, file/bytes", "row 3, issued"]
    assert run("document", first, second) == (0, "2 filed, 0 unchanged, 0 refused", [])
    assert run("document", first, second) == (0, "0 filed, 2 unchanged, 0 refused", [])
    with network.client(3) as client:
        (found,) = client.documents.records.find(reference="CO-2026-5513")
        assert found.document is not None
        assert found.document["items"][0]["number"] == 1

    table = cells_of(example("reference-table/examples/good/hs-2022"))
    assert run("reference-table", table)[:2] == (0, "1 filed, 0 unchanged, 0 refused")
    operator = cells_of(example("aeo/examples/good/exporter"))
    assert run("aeo", operator)[:2] == (0, "1 filed, 0 unchanged, 0 refused")


def cells_of(value: object, place: str = "") -> dict[str, str]:
    """A document's values by the names of their columns."""
    if isinstance(value, dict | list):
        named = value.items() if isinstance(value, dict) else enumerate(value)
        return {at: it for name, part in named for at, it in cells_of(part, f"{place}/{name}").items()}
    return {place[1:]: str(value)}


def plain_client(network: Network, account: str) -> httpx.Client:
    """Returns a client of node 1 that sends no idempotency key, and repeats nothing."""
    headers = {"authorization": f"Bearer {network.token_file(1, account).read_text().strip()}"}
    return httpx.Client(base_url=network.url(1), headers=headers, timeout=60, trust_env=False)


def test_a_change_that_is_repeated_while_pending_gets_the_first_transaction(network: Network) -> None:
    def repeat(http: httpx.Client, path: str, body: object) -> dict[str, Any] | None:
        """Sends four equal requests while no majority can commit. Returns None if the node refuses them."""
        with ThreadPoolExecutor(4) as pool, network.frozen(2, 3):
            sent = [pool.submit(http.post, path, json=body) for _ in range(4)]
            time.sleep(0.3)  # The requests wait for the commit, and should overlap.
        bodies = [it.result().json() for it in sent]
        results = [it.get("results", [it])[0] for it in bodies]
        # On a slow machine, the node notices the outage first.
        filed = [it for it in results if it.get("outcome") == "filed"]
        if not filed:
            return None
        assert {(it["transaction"]["id"], it["transaction"]["status"]) for it in filed} == {
            (filed[0]["transaction"]["id"], "committed")
        }
        assert all(it.get("version", filed[0]["version"]) == filed[0]["version"] for it in results)
        return filed[0]

    path = "/v1/records/control-result"
    record = {**RICE, "reference": "REPEATED"}
    with plain_client(network, "officer") as officer, plain_client(network, "supervisor") as chief:
        filed = eventually("a filing", lambda: repeat(officer, path, {"records": [record]}))
        correction = {"records": [{**record, "result": "A2"}]}
        corrected = eventually("a correction", lambda: repeat(officer, path, correction))
        withdraw = f"{path}/{filed['id']}/withdraw"
        withdrawn = eventually("a withdrawal", lambda: repeat(chief, withdraw, {"reason": "mistake"}))
    assert [it["version"] for it in (filed, corrected, withdrawn)] == [1, 2, 3]


def test_a_late_repetition_with_a_key_undoes_nothing(network: Network) -> None:
    def post(http: httpx.Client, path: str, body: object, key: str) -> Any:
        query = {"wait": "committed", "timeout_ms": 30_000}
        headers = {"idempotency-key": key}
        return http.post(f"/v1/{path}", params=query, json=body, headers=headers).raise_for_status().json()

    with plain_client(network, "officer") as officer, plain_client(network, "supervisor") as chief:
        grant = {
            "scheme": "duns",
            "identifier": "310000001",
            "number": "UY-LATE",
            "valid_from": "2026-01-01",
        }
        post(officer, "aeo/authorizations", {**grant, "types": ["AEOC"], "roles": ["exporter"]}, "grant")
        change = {"number": "UY-LATE", "class": "examination"}
        ids = [
            post(officer, f"aeo/authorizations/{action}", change, key)["id"]
            for action, key in zip(["suspend", "reinstate"] * 2, "abcb", strict=True)
        ]
        assert ids[3] == ids[1]
        shown = officer.get("/v1/aeo/numbers/uy-dna/UY-LATE").json()
        assert shown["authorization"]["standing"] == "suspended"

        filing = ("records/control-result", {"records": [{**RICE, "reference": "LATE"}]}, "filing")
        (filed,) = post(officer, *filing)["results"]
        withdrawal = (f"records/control-result/{filed['id']}/withdraw", {"reason": "mistake"}, "filing")
        first, again = (post(chief, *withdrawal)["transaction"]["id"] for _ in range(2))
        (late,) = post(officer, *filing)["results"]
        assert (again, late["transaction"]["id"]) == (first, filed["transaction"]["id"])


def test_generated_clients_file_correct_check_and_prove(network: Network, tmp_path: Path) -> None:
    def run(*command: str | Path) -> list[str]:
        done = subprocess.run(
            command, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=600
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.splitlines()

    shutil.copytree(Path(__file__).with_name("generated"), tmp_path, dirs_exist_ok=True)
    (tmp_path / "record.json").write_text(json.dumps(RICE))
    (tmp_path / "record.mts").write_text(f"export const record = {json.dumps(RICE)};")
    (tmp_path / "node_modules").symlink_to(ROOT / "explorer/node_modules")
    document = ROOT / "schemas/openapi.json"
    settings = ROOT / "schemas/openapi-python-client.yml"
    node = (network.url(1), network.token_file(1).read_text().strip())

    generate = ["generate", "--path", document, "--config", settings, "--meta", "none", "--fail-on-warning"]
    run(sys.executable, "-m", "openapi_python_client", *generate, "--output-path", "client")
    assert run(sys.executable, "python_client.py", *node) == ["filed 1", "filed 2", "2 versions", "valid"]
    assert cbor2.loads((tmp_path / "python.cose").read_bytes()).tag == 18, "COSE_Sign1"

    run(
        "node_modules/.bin/openapi-typescript",
        document,
        "--default-non-nullable=false",
        "-o",
        "schema.d.mts",
    )
    options = "--strict --skipLibCheck --module nodenext --target es2022 --lib es2022 --types node"
    run("node_modules/.bin/tsc", *options.split(), "typescript_client.mts")
    assert run("node", "typescript_client.mjs", *node) == ["filed 1", "filed 2", "valid"]

    trust = Trust.from_genesis((network.directory / "genesis.cbor").read_bytes())
    for name in ("python", "typescript"):
        proof = verify((tmp_path / f"{name}.precinto").read_bytes(), trust)
        assert proof.question is not None
        assert proof.answer is not None
        assert proof.answer.yes
