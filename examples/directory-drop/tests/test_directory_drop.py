"""Files go in at one administration and come out at its partner."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import directory_drop
import pytest
from directory_drop import Outbox

from network import ROOT, Network, eventually
from precinto.feed import Reset, Synced

PROGRAM = Path(__file__).resolve().parents[1] / "directory_drop.py"
RICE = ROOT / "schemas/records/control-result/examples/good/rice-as-declared.json"
SHARE = ["--party", "uy-dna", "--party", "br-rfb", "--share", "control-result", "--from", "2026-01-01"]


def look(network: Network, node: int, folder: Path, notice: str = "") -> None:
    arguments = ["--node", network.url(node), "--token-file", str(network.token_file(node)), "--once"]
    command: list[str | Path] = [sys.executable, PROGRAM, folder, *arguments]
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert (ended.returncode, ended.stderr) == (0, notice)


def test_files_go_in_and_come_out_at_the_partners(network: Network, tmp_path: Path) -> None:
    as_supervisor = ["--account", "supervisor", "agreement"]
    terms = [*SHARE, "--purpose", "joint-operation", "--keep", "30"]
    proposed = network.run("--at", "uy-dna", *as_supervisor, "propose", "drop", *terms)
    assert proposed.returncode == 0, proposed.stderr
    assert network.run("--at", "br-rfb", *as_supervisor, "sign", "drop").returncode == 0

    ours, theirs = tmp_path / "ours", tmp_path / "theirs"
    (ours / "in").mkdir(parents=True)
    rice: dict[str, Any] = {**json.loads(RICE.read_text()), "reference": "DROP-1"}
    (ours / "in/good.json").write_text(json.dumps(rice))
    bad = {**rice, "reference": "DROP-2", "result": "Z9"}
    (ours / "in/bad.jsonl").write_text(json.dumps(rice) + "\n" + json.dumps(bad))
    (ours / "in/unfinished.part").write_text("{")
    look(network, 1, ours)
    assert [it.name for it in (ours / "filed").iterdir()] == ["good.json"]
    problems = (ours / "refused/bad.jsonl.problems.txt").read_text()
    assert problems.startswith("line 2, /result: ")
    assert (ours / "in/unfinished.part").exists()

    def arrived() -> list[Path]:
        look(network, 2, theirs)
        return list((theirs / "out").iterdir())

    (file,) = eventually("the file at the partner's", arrived)
    shared = json.loads(file.read_text())
    assert (shared["member"], shared["document"]) == ("uy-dna", rice)
    # However often one looks, it is read once.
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
    look(network, 1, ours)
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
    clock, filings = Mock(), []
    clock.monotonic.return_value = 0
    clock.sleep.side_effect = InterruptedError
    monkeypatch.setattr(directory_drop, "time", clock)
    monkeypatch.setattr(directory_drop, "take_in", lambda *_: filings.append(clock.monotonic()))
    pages: list[list[object]] = [[Mock(spec=Reset)], [], [Mock(spec=Synced)]]

    def feed(after: str | None, **_: object) -> Iterator[Mock]:
        for at in range(int(after or 0), len(pages)):
            clock.monotonic.return_value += 60
            assert clock.monotonic() <= 180, "the listing started again"
            yield Mock(items=pages[at], next=str(at + 1), more=at + 1 < len(pages))

    with pytest.raises(InterruptedError):
        directory_drop.run(Mock(feed=feed), tmp_path, once=False)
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
    notice = f"{tmp_path / 'in/notes.txt'}: not read, because it is not a .csv, .json or .jsonl file\n"
    look(network, 1, tmp_path, notice)

    def offices(reference: str) -> list[tuple[int, str]]:
        found = network.run("--json", "record", "find", "control-result", "--reference", reference)
        return [(it["version"], it["record"]["office"]) for it in json.loads(found.stdout)["records"]]

    assert offices("ORDER-1") == [(2, "RESULTS-10")]
    assert offices("ORDER-2") == []
    for name in ("first", "backdated"):
        assert "[unknown-order]" in (tmp_path / f"refused/{name}.json.problems.txt").read_text()
