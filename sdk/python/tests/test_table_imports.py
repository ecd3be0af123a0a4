"""Imports that are interrupted, and tables with their proofs, at a real node."""

from __future__ import annotations

import csv
import os
import subprocess
import sys
from pathlib import Path

import pytest

from network import ROOT, Network, eventually
from precinto.records.__main__ import main
from precinto.records.progress import shown
from precinto.records.provenance import _is_signed
from precinto.records.types import Outcome
from test_records import RICE, cells_of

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
        # Something is left to file even if it was killed too late.
        write_table(table, ROWS)
        assert main(command[3:]) == 0
        outcome = capsys.readouterr().out
        filed, unchanged = (int(it.split()[0]) for it in outcome.split(": ")[1].split(", ")[:2])
        assert (filed + unchanged, filed > 0, unchanged > 0) == (ROWS, True, True), outcome
        assert on_record() == ROWS
        # Each once: nothing became a second version.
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

    # Somebody improves a label, and a row is of no record.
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
    # Two voters of three commit, but two members of four prove nothing.
    network.kill(3, 4)
    with network.client(1) as client:
        eventually("one of the two leads", lambda: client.status().leader in (1, 2))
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
        results, corrected = client.control_results, {**RICE, "reference": "I-0", "office": "OTHER"}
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


def test_progress_is_for_terminals(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert list(shown("Filing", [1, 2], 2)) == [1, 2]
    assert capsys.readouterr().err == ""
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    assert list(shown("Filing", [1, 2], 2)) == [1, 2]
    assert "Filing 1/2 (" in capsys.readouterr().err
