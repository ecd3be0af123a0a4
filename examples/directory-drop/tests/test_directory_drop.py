"""Files go in at one administration and come out at its partner."""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import sys
import time
import warnings
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import directory_drop
import pytest
from directory_drop import Inbox, Outbox

from network import PROGRAM, ROOT, Network, eventually
from precinto.feed import Reset, Synced

ADAPTER = Path(__file__).resolve().parents[1] / "directory_drop.py"
RICE = ROOT / "schemas/records/control-result/examples/good/rice-as-declared.json"
SHARE = ["--party", "uy-dna", "--party", "br-rfb", "--share", "control-result", "--from", "2026-01-01"]
TABLE = (
    "reference;kind;controlled;direction;transport_mode;hs_edition;selection/reason;controls/0;result;"
    "author/method;lines/0/hs;lines/0/origin;lines/0/description\n"
    "TABLE-1;control;2026-01-20T09:00:00Z;import;1;2022;officer;40;A1;goods;080430;EC;piña\n"
    "TABLE-1;control;2026-01-20T09:00:00Z;import;1;2022;officer;40;A1;goods;080450;EC;mango\n"
).encode("windows-1252")


def run_pass(network: Network, node: int, folder: Path, *options: str, status: int = 0) -> str:
    """Runs one pass, checks its exit code, and returns its standard error."""
    arguments = ["--node", network.url(node), "--token-file", str(network.token_file(node)), "--once"]
    command: list[str | Path] = [
        sys.executable,
        ADAPTER,
        folder,
        "--precinto",
        PROGRAM,
        *arguments,
        *options,
    ]
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert ended.returncode == status, ended.stderr
    return ended.stderr


def inbox_of(network: Network, folder: Path, *options: str, mapping: Path | None = None) -> Inbox:
    (folder / "in").mkdir(exist_ok=True)
    options = options or (f"--token-file={network.token_file(1)}",)
    return Inbox(folder, [str(PROGRAM), "--json", f"--url={network.url(1)}", *options], mapping)


def drop(folder: Path, name: str, content: bytes | dict[str, str]) -> None:
    """Writes a file, or a control result with these fields, later than all other files."""
    time.sleep(0.02)
    (folder / "in").mkdir(exist_ok=True)
    if isinstance(content, dict):
        content = json.dumps({**json.loads(RICE.read_text()), **content}).encode()
    (folder / "in" / name).write_bytes(content)


def names(folder: Path) -> list[str]:
    return sorted(it.name for it in folder.glob("*"))


def on_record(network: Network, reference: str) -> list[dict[str, Any]]:
    with network.client(1) as client:
        return [dict(it.document or {}) for it in client.control_results.find(reference=reference)]


def test_files_go_in_and_come_out_at_the_partners(network: Network, tmp_path: Path) -> None:
    as_supervisor = ["--account", "supervisor", "agreement"]
    terms = [*SHARE, "--purpose", "joint-operation", "--keep", "30"]
    proposed = network.run("--at", "uy-dna", *as_supervisor, "propose", "drop", *terms)
    assert proposed.returncode == 0, proposed.stderr
    assert network.run("--at", "br-rfb", *as_supervisor, "sign", "drop").returncode == 0

    ours = tmp_path / "ours"
    theirs = tmp_path / "theirs"
    (ours / "in").mkdir(parents=True)
    rice: dict[str, Any] = {**json.loads(RICE.read_text()), "reference": "DROP-1"}
    (ours / "in/good.json").write_text(json.dumps(rice))
    bad = {**rice, "reference": "DROP-2", "result": "Z9"}
    (ours / "in/bad.jsonl").write_text(json.dumps(rice) + "\n" + json.dumps(bad))
    (ours / "in/unfinished.part").write_text("{")
    assert "bad.jsonl: refused" in run_pass(network, 1, ours, status=1)
    assert [it.name for it in (ours / "filed").iterdir()] == ["good.json"]
    problems = (ours / "refused/bad.jsonl.problems.txt").read_text()
    assert problems.startswith("line 2: /result ")
    assert (ours / "in/unfinished.part").exists()

    def arrived() -> list[Path]:
        assert run_pass(network, 2, theirs) == ""
        return list((theirs / "out").iterdir())

    (file,) = eventually("the file at the partner's", arrived)
    shared = json.loads(file.read_text())
    assert (shared["member"], shared["document"]) == ("uy-dna", rice)
    # The record is read only once, however many passes run.
    written = file.stat().st_mtime_ns
    for _ in range(3):
        assert arrived() == [file]
    assert file.stat().st_mtime_ns == written

    assert (shared["agreements"], shared["purposes"]) == (["drop"], ["joint-operation"])
    assert datetime.fromisoformat(shared["keep_until"]) > datetime.now(UTC) + timedelta(days=29)

    # A file of an earlier release gains the terms. The added field shows that nothing is read again.
    marked = {**shared, "document": {**rice, "marked": True}}
    added = ("agreements", "purposes", "keep_until", "digest")
    file.write_text(json.dumps({name: it for name, it in marked.items() if name not in added}))
    (theirs / "out/uy-dna-gone.json").write_text(json.dumps(shared))
    assert arrived() == [file]
    assert json.loads(file.read_text()) == marked

    narrower = [*SHARE, "--purpose", "operator-training", "--withhold", "/author", "--replaces", "drop"]
    assert network.run("--at", "uy-dna", *as_supervisor, "propose", "less", *narrower).returncode == 0
    assert network.run("--at", "br-rfb", *as_supervisor, "sign", "less").returncode == 0
    eventually(
        "fewer fields", lambda: arrived() and "author" not in json.loads(file.read_text())["document"]
    )
    assert json.loads(file.read_text())["purposes"] == ["operator-training"]

    (ours / "in/1.json").write_text(json.dumps({**rice, "office": "OTHER"}))
    time.sleep(0.02)
    (ours / "in/2.json").write_text(json.dumps(rice))
    run_pass(network, 1, ours, status=1)
    assert "[earlier-version]" in (ours / "refused/2.json.problems.txt").read_text()

    withdrawn = network.run(
        "--at",
        "uy-dna",
        "--account",
        "supervisor",
        "record",
        "withdraw",
        "control-result",
        shared["record"],
        "--reason",
        "rights",
    )
    assert withdrawn.returncode == 0, withdrawn.stderr
    eventually("its removal", lambda: not arrived())


def test_a_retention_period_ends_without_the_node(tmp_path: Path) -> None:
    for name, until in (("ended", "2020-01-01T00:00:00.000+00:00"), ("unlimited", None)):
        content = {"commitment": "", "partial": False, "keep_until": until, "document": {}}
        (tmp_path / f"{name}.json").write_text(json.dumps(content))
    Outbox(tmp_path).remove_expired()
    assert [it.name for it in tmp_path.iterdir()] == ["unlimited.json"]


def test_a_long_load_delays_neither_filings_nor_the_next_pass(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "out").mkdir()
    (tmp_path / "out/damaged.json").write_text("{")
    clock = Mock()
    filings = []
    clock.monotonic.return_value = 0
    clock.sleep.side_effect = InterruptedError
    monkeypatch.setattr(directory_drop, "time", clock)
    inbox = Mock(process_files=lambda: filings.append(clock.monotonic()))
    pages: list[list[object]] = [[Mock(spec=Reset)], [], [Mock(spec=Synced)]]

    def feed(after: str | None, **_: object) -> Iterator[Mock]:
        for at in range(int(after or 0), len(pages)):
            clock.monotonic.return_value += 60
            assert clock.monotonic() <= 180, "the listing started again"
            yield Mock(items=pages[at], next=str(at + 1), more=at + 1 < len(pages))

    with pytest.raises(InterruptedError):
        directory_drop.run(Mock(feed=feed), inbox, Outbox(tmp_path / "out"), once=False)
    assert filings == [0, 60, 120]
    assert list((tmp_path / "out").iterdir()) == []
    clock.sleep.assert_called_once_with(5)


def test_a_backlog_is_filed_in_the_order_of_arrival(network: Network, tmp_path: Path) -> None:
    (tmp_path / "in").mkdir()
    rice = json.loads(RICE.read_text())
    del rice["entered"]
    for name, reference in [
        ("results-9.jsonl", "ORDER-1"),
        ("RESULTS-10.JSONL", "ORDER-1"),
        ("first.json", "ORDER-2"),
        ("backdated.json", "ORDER-2"),
        ("notes.txt", "ORDER-3"),
    ]:
        document = {**rice, "reference": reference, "office": name.split(".")[0].upper()}
        (tmp_path / "in" / name).write_text(json.dumps(document), encoding="utf-8-sig")
        time.sleep(0.02)
    os.utime(tmp_path / "in/backdated.json", (0, 0))
    assert "notes.txt: not read" in run_pass(network, 1, tmp_path, status=1)

    def offices(reference: str) -> list[tuple[int, str]]:
        found = network.run("--json", "record", "find", "control-result", "--reference", reference)
        return [(it["version"], it["record"]["office"]) for it in json.loads(found.stdout)["records"]]

    assert offices("ORDER-1") == [(2, "RESULTS-10")]
    assert offices("ORDER-2") == []
    for name in ("first", "backdated"):
        assert "[unknown-order]" in (tmp_path / f"refused/{name}.json.problems.txt").read_text()


def test_files_wait_in_their_order_until_they_are_committed(network: Network, tmp_path: Path) -> None:
    inbox = inbox_of(network, tmp_path)
    drop(tmp_path, "seizure.jsonl", {"reference": "SZ-1"})
    drop(tmp_path, "later.jsonl", {"reference": "SZ-2"})
    with network.frozen(2, 3):
        # `precinto` retries a pending filing for two minutes, so a script simulates that case below.
        with network.client(1) as client, warnings.catch_warnings(action="ignore"):
            eventually("the outage", lambda: client.status().cut_off)
        assert "files are waiting" in run_pass(network, 1, tmp_path, status=3)
        assert names(tmp_path / "in") == ["later.jsonl", "seizure.jsonl"]
        table = tmp_path / "table.csv"
        table.write_bytes(TABLE.replace(b"TABLE-1", b"SZ-3"))
        with pytest.raises(directory_drop.PostponedError):
            inbox.call(table)
    eventually("the filing", inbox.process_files)
    assert names(tmp_path / "filed") == ["later.jsonl", "seizure.jsonl"]
    assert len(on_record(network, "SZ-1") + on_record(network, "SZ-2")) == 2


def test_no_file_is_replaced(network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    inbox = inbox_of(network, tmp_path)
    for reference, result in [("MO-1", "Z9"), ("TU-1", "Z8"), ("WE-1", "A1"), ("TH-1", "A1")]:
        drop(tmp_path, "--results.jsonl", {"reference": reference, "result": result})
        assert inbox.process_files()
        assert ("refused" in capsys.readouterr().err) == (result != "A1")
    kept = [json.loads(it.read_text())["reference"] for it in tmp_path.glob("*/*.jsonl")]
    assert sorted(kept) == ["MO-1", "TH-1", "TU-1", "WE-1"]
    assert names(tmp_path / "filed") == ["--results.2.jsonl", "--results.jsonl"]
    assert len(names(tmp_path / "refused")) == 4


def test_tables_are_read_by_the_import(network: Network, tmp_path: Path) -> None:
    mapping = tmp_path / "mapping.toml"
    mapping.write_text('[fields]\nreference = "Acta"\n')
    table = TABLE.replace(b"reference", b"Acta")
    drop(tmp_path, "good.csv", table)
    drop(tmp_path, "bad.csv", table.replace(b"TABLE-1", b"TABLE-2").replace(b"EC", b"??"))
    for name in ("first.csv", "backdated.csv"):
        drop(tmp_path, name, table.replace(b"TABLE-1", b"TABLE-3").replace(b"mango", name.encode()))
    os.utime(tmp_path / "in/backdated.csv", (0, 0))
    for name in ("empty.json", "empty.csv", "x" * 250 + ".xlsx"):
        drop(tmp_path, name, b"PK\3\4" if "xlsx" in name else b"")
    assert inbox_of(network, tmp_path, mapping=mapping).process_files()
    assert (names(tmp_path / "in"), names(tmp_path / "filed")) == ([], ["good.csv"])
    (record,) = on_record(network, "TABLE-1")
    assert [it["description"] for it in record["lines"]] == ["piña", "mango"]
    assert (tmp_path / "refused/bad.csv.problems.txt").read_text().startswith("line 2: lines/0/origin")
    assert "[unknown-order]" in (tmp_path / "refused/first.csv.problems.txt").read_text()


def test_a_bad_setup_refuses_no_file(network: Network, tmp_path: Path) -> None:
    drop(tmp_path, "results.csv", TABLE)
    (tmp_path / "token").write_text("wrong")
    for token in ("token", "missing"):
        assert not inbox_of(network, tmp_path, f"--token-file={tmp_path / token}").process_files()
    assert not inbox_of(network, tmp_path, mapping=tmp_path / "token").process_files()
    with (tmp_path / ".lock").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "another adapter" in run_pass(network, 1, tmp_path, status=3)
    assert names(tmp_path / "in") == ["results.csv"]


@pytest.mark.parametrize(
    ("script", "directory"),
    [
        ("""echo '{"proposed": 1}'""", "proposed"),
        ("""echo '{"pending": 1, "proposed": 0}'; exit 3""", "in"),
        ("""printf '{"propo'; kill -9 $$""", "in"),
        ("""sleep 0.02; touch "$4"; echo '{"proposed": 0}'""", "in"),
    ],
    ids=["awaiting approval", "pending", "killed", "replaced meanwhile"],
)
def test_an_uncommitted_file_is_not_done(tmp_path: Path, script: str, directory: str) -> None:
    drop(tmp_path, "result.json", b"{}")
    inbox = Inbox(tmp_path, ["sh", "-c", script, "precinto"], None)
    assert directory_drop.run(Mock(), inbox, Mock(), once=True) == 3
    assert names(tmp_path / directory) == ["result.json"]
