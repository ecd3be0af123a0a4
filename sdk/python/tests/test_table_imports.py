"""Imports that are interrupted, and tables with their proofs, at a real node."""

from __future__ import annotations

import csv
import json
import os
import subprocess
import sys
from dataclasses import replace
from datetime import date
from decimal import Decimal
from pathlib import Path

import openpyxl
import pytest

from network import ROOT, Network, eventually
from precinto import Certification, Change, Decision
from precinto.records import read_export, write_export
from precinto.records.__main__ import main
from precinto.records.progress import shown
from precinto.records.provenance import _is_signed
from precinto.records.types import Outcome
from precinto.records.whole import records_frame
from test_record_tables import GOOD
from test_records import COCAINE, RICE, cells_of

ROWS = 2_000


def write_table(table: Path, rows: int) -> None:
    cells = {**cells_of(RICE), "reference": ""}
    with table.open("w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, cells)
        writer.writeheader()
        writer.writerows({**cells, "reference": f"I-{number}"} for number in range(rows))


def test_an_import_that_is_killed_is_started_again(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    table = tmp_path / "results.csv"
    write_table(table, ROWS - 1)
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1))]
    command = [sys.executable, "-m", "precinto.records", "import", "control-result", str(table), *node]
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
    with network.client(1) as client:

        def on_record() -> int:
            return sum(1 for _ in client.control_results.find(outline=True))

        first = subprocess.Popen(command, env=environment)
        eventually("some rows are on record", on_record)
        first.kill()
        first.wait()
        # Add rows, so that some remain to be filed even if the first import was killed too late.
        write_table(table, ROWS)
        assert main(command[3:]) == 0
        outcome = capsys.readouterr().out
        filed, unchanged = (int(it.split()[0]) for it in outcome.split(": ")[1].split(", ")[:2])
        assert (filed + unchanged, filed > 0, unchanged > 0) == (ROWS, True, True), outcome
        assert on_record() == ROWS
        # Each row was filed once, so no record has a second version.
        assert {it.version for it in client.control_results.find(outline=True)} == {1}


def test_a_table_is_compared_with_the_ledger_offline(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1))]
    genesis = ["--genesis", str(network.directory / "genesis.cbor")]
    table = tmp_path / "rice.csv"
    assert main(["export", str(table), "--hs", "1006", "--proofs", *node]) == 0
    assert len(list((tmp_path / "rice.proofs").glob("*.precinto"))) == ROWS // 1_000
    capsys.readouterr()
    assert main(["verify", str(table), *genesis]) == 0
    said = capsys.readouterr()
    assert (said.err, said.out.startswith(f"{table}: {ROWS} rows, 0 mismatches")) == ("", True)

    # Alter the label of one row, and give another row an unknown record id.
    lines = table.read_text().splitlines()
    lines[1] = lines[1].replace("conforming", "discrepancy")
    replaced = lines[2].split(",")[1]
    lines[2] = lines[2].replace(replaced, "0" * 32)
    table.write_text("\n".join(lines))
    assert main(["verify", str(table), *genesis]) == 1
    problems = capsys.readouterr().err.splitlines()
    assert problems == [
        "row 2: finding is discrepancy, but the ledger has conforming",
        "row 3: no proof covers this version of the record",
        f"result {replaced} of uy-dna: the table has no row for this result",
    ]
    (tmp_path / "rice.proofs/0001.precinto").write_bytes(b"\0")
    assert main(["verify", str(table), *genesis]) == 1


def test_proofs_are_never_older_than_their_table(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1))]
    table = tmp_path / "rice.csv"
    export = ["export", str(table), "--hs", "1006", "--proofs", *node]
    # Two of three voters can commit, but a proof needs the signatures of more than two of four members.
    network.kill(3, 4)
    with network.client(1) as client:
        assert client.control_results.file([{**RICE, "reference": "late"}])[0].outcome is Outcome.FILED
    with monkeypatch.context() as impatient:
        impatient.setattr("precinto.records.provenance.SIGNED_WITHIN", 0.0)
        assert main(export) == 1
    assert "[not-attested]" in capsys.readouterr().err
    assert not table.exists()

    def is_signed(*args):
        """The members come back only once the export has been refused a proof."""
        signed = _is_signed(*args)
        if 3 not in network.processes:
            network.start(3, 4)
        return signed

    monkeypatch.setattr("precinto.records.provenance._is_signed", is_signed)
    assert main(export) == 0
    assert main(["verify", str(table), "--genesis", str(network.directory / "genesis.cbor")]) == 0


def test_an_import_undoes_a_correction_only_on_request(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    table = tmp_path / "results.csv"
    write_table(table, 2)
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1))]
    command = ["import", "control-result", str(table), *node]
    assert main(command) == 0
    with network.client(1) as client:
        results = client.control_results
        corrected = {**RICE, "reference": "I-0", "office": "OTHER"}
        (stale,) = results.file([corrected], follows=[0])
        assert stale.error is not None
        assert stale.error.code == "not-newest"
        assert results.file([corrected], follows=[1])[0].outcome is Outcome.FILED
        assert main([*command, "--dry-run"]) == 1
        assert "/office: 'OTHER' -> " in capsys.readouterr().out
        assert main(command) == 1
        assert "row 2: the document repeats version 1" in capsys.readouterr().err
        assert [it.version for it in results.find(reference="I-0")] == [2]
        assert main([*command, "--restore"]) == 0
        assert [it.version for it in results.find(reference="I-0")] == [3]


def run(network: Network, *arguments: object) -> str:
    done = network.run(*map(str, arguments))
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def saved_again(workbook: Path) -> Path:
    """Returns a copy of a workbook that another program has written."""
    copy = workbook.with_stem(f"{workbook.stem}-saved")
    openpyxl.load_workbook(workbook).save(copy)
    return copy


def test_an_export_protects_only_what_a_spreadsheet_would_decode():
    texts = ["truck_xray_01.png", "_x000D", "a_x000d_x000A_ b_x"]
    cells = records_frame({"reference": it} for it in texts)["reference"]
    assert list(cells) == [*texts[:2], '"a\\u005fx000d\\u005fx000A_ b_x"']


def awkward_results() -> list[dict]:
    texts = ["=1+1", "'=a", "'t Hooft", " padded ", "a\r\nb\n=c", "a\nb", '"a"', "NULL", "#N/A", "_x000D_"]
    amounts = ["24.000", "1250.50", "123456789012345678.123456789", "0", "1.250"] * 2
    lines = [
        {"line": 20 - at, "hs": "08", "origin": "NA", "description": text, "net_mass": mass, "checked": {}}
        for at, (text, mass) in enumerate(zip(texts, amounts, strict=True))
    ]
    lineless = {"type": "other", "severity": "minor", "quantity": {"amount": "3.299999952", "unit": "KGM"}}
    irregularities = [lineless, *COCAINE["irregularities"], lineless]
    documents = [
        *(json.loads(it.read_text()) for it in sorted(GOOD.iterdir())),
        {**COCAINE, "lines": COCAINE["lines"] + lines, "irregularities": irregularities, "office": "007"},
        {
            **RICE,
            "irregularities": [],
            "route": {},
            "office": "7",
            "controlled": "2026-01-01T00:00:00+00:00",
        },
    ]
    references = ("0077", "77", "1E5", "-1", "TOTAL", "NULL")
    return [{**it, "reference": name} for it, name in zip(documents, references, strict=True)]


def test_exported_results_import_as_unchanged(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = ["--node", network.url(2), "--token-file", str(network.token_file(2))]
    with network.client(2) as client:
        filed = client.control_results.file(awkward_results())
        assert {it.outcome for it in filed} == {Outcome.FILED}, filed
    record = ("--at", "br-rfb", "record")
    for suffix in ("csv", "xlsx"):
        run(network, *record, "find", "control-result", "--export", "--output", tmp_path / f"cli.{suffix}")
    for suffix in ("csv", "xlsx", "parquet"):
        assert main(["export", str(tmp_path / f"python.{suffix}"), "--records", *node]) == 0
    assert main(["export", str(tmp_path / "decimals.parquet"), "--records", "--decimals", *node]) == 0
    assert (tmp_path / "cli.csv").read_text() == (tmp_path / "python.csv").read_text()
    for table in [*tmp_path.iterdir(), *(saved_again(tmp_path / f"{it}.xlsx") for it in ("cli", "python"))]:
        assert main(["import", "control-result", str(table), *node]) == 0, table
        assert "0 filed, 6 unchanged" in capsys.readouterr().out, table
    assert "6 unchanged" in run(network, *record, "import", "control-result", tmp_path / "cli.xlsx")

    analysis = str(tmp_path / "analysis.xlsx")
    assert main(["export", analysis, "--lines", "--proofs", *node]) == 0
    assert main(["verify", analysis, "--genesis", str(network.directory / "genesis.cbor")]) == 0
    assert main(["import", "control-result", analysis, *node]) == 1
    assert "export --records" in capsys.readouterr().err

    exact = str(tmp_path / "analysis.parquet")
    verify = ["verify", exact, "--genesis", str(network.directory / "genesis.cbor")]
    assert main(["export", exact, "--lines", "--proofs", "--decimals", *node]) == 0
    assert main(verify) == 0
    assert main(["import", "control-result", exact, *node]) == 1
    assert "export --records" in capsys.readouterr().err
    frame = read_export(exact, decimals=True)
    frame.loc[frame["net_mass"] == Decimal("1250.5"), "net_mass"] = Decimal("1250.500000001")
    frame["irregularity_quantity"] = frame["drug_purity"]
    write_export(frame, exact)
    assert main(verify) == 1
    errors = capsys.readouterr().err
    assert "net_mass is 1250.500000001, but the proofs have 1250.50" in errors
    assert "but the proofs have 3.299999952|62.4|3.299999952" in errors


def test_exported_authorizations_import_as_unchanged(network: Network, tmp_path: Path) -> None:
    granted = Certification(
        scheme="duns",
        identifier="000000017",
        number="0077",
        types=["AEOC", "AEOS"],
        roles=["importer", "exporter"],
        valid_from=date(2020, 1, 1),
        consent=True,
        publish=True,
    )
    with network.client(1) as client, network.client(1, "supervisor") as supervisor:
        for changes in (
            {},
            {"number": "77", "scheme": "uy-rut", "identifier": "214033020011"},
            {"number": "1E5", "identifier": "000000018", "publish": False},
            {"number": "3-4", "identifier": "000000019", "valid_until": date(2021, 1, 1)},
        ):
            assert client.aeo.certify(replace(granted, **changes)).status == "committed"
        client.aeo.declare_alias(("duns", "000000020"), ("duns", "000000017"), "common", publish=True)
        change = Change(scheme="duns", identifier="000000017", number="0077", reason="infringement")
        client.aeo.suspend(change)
        proposed = client.aeo.revoke(replace(change, identifier="000000018", number="1E5"))
        supervisor.aeo.approve(Decision(number="1E5", proposal=proposed.id))
    for name in ("list.csv", "list.xlsx"):
        run(network, "aeo", "export", "--all", "--output", tmp_path / name)
    rows = csv.DictReader((tmp_path / "list.csv").read_text().splitlines())
    assert {it["status"] for it in rows} == {"valid", "suspended", "revoked", "expired"}
    for table in [*tmp_path.iterdir(), saved_again(tmp_path / "list.xlsx")]:
        assert "0 new, 0 to amend, 4 unchanged" in run(network, "aeo", "import", table)


def test_rows_on_one_line_are_named_by_position(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    table = tmp_path / "results.json"
    rows = [{**RICE, "reference": "J-1", "place": "NULL"}, {**RICE, "reference": "J-2", "result": "Z9"}]
    table.write_text(json.dumps(rows))
    options = ["--dry-run", "--empty=NULL", "--hidden-rows=skip", "--struck-rows=skip", "--equal-rows=read"]
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1))]
    assert main(["import", "control-result", str(table), *options, *node]) == 1
    said = capsys.readouterr()
    assert "row 1 (line 1): {" in said.out
    assert "row 2 (line 1), result: " in said.err


def test_progress_is_for_terminals(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert list(shown("Filing", [1, 2], 2)) == [1, 2]
    assert capsys.readouterr().err == ""
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    assert list(shown("Filing", [1, 2], 2)) == [1, 2]
    assert "Filing 1/2 (" in capsys.readouterr().err
