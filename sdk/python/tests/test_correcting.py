"""Tests how `file --correct` treats the meanings of labels, and the report of a dry run, without a node."""

from __future__ import annotations

import io
import json
from argparse import ArgumentParser, Namespace
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from unittest.mock import Mock

import pytest

from precinto.annotations import Annotation, Box
from precinto.library._meanings import HeldTable, remedy
from precinto.library.intake import documents
from precinto.library.intake.collection import Collection, Item, Result
from precinto.library.intake.comparing import Stored, compare
from precinto.library.intake.options import add_options
from precinto.library.intake.summary import Summary
from precinto.library.labels import LabelTable
from precinto.library.types import ScanLabels, ScanTable

FACTS = ["--nature", "staged", "--licence", "customs", "--maker", "Example", "--model", "7"]
FACTS += ["--personal-data-in-images", "none-there", "--personal-data-in-metadata", "removed"]
FACTS += ["--captured", "2026-03-01T10:00:00Z", "--node", "unused", "--token-file", "unused"]


def table_of(owner: str, version: str, **meanings: str) -> LabelTable:
    name = "labels" if owner == "pe" else f"{owner}/labels"
    held = HeldTable(
        table=name, version=version, owner=owner, sha256="", descriptions=meanings, meanings=meanings
    )
    classes = {it: n for n, it in enumerate(meanings)}
    return LabelTable(owner=owner, name="labels", version=Mock(label=version), classes=classes, held=held)


OWN = table_of("pe", "1", T1="Throwing star", T2="Knife", T3="Gun")
NEWER = table_of("pe", "2", T1="Shuriken", T2="Knife", T3="Gun")
COMMON = table_of("common", "1", T1="Knife", T2="Throwing star", T3="Gun")
SOURCE = ScanTable(owner="pe", name="labels", table="labels", version="1", sha256="", held=True)


def collected(*items: Item) -> Collection:
    collection = Collection.__new__(Collection)
    collection.root = Path("in")
    collection.items = list(items)
    return collection


def stated(labels: list[str], table: LabelTable, *options: str) -> tuple[Item, Namespace]:
    parser = ArgumentParser()
    add_options(parser)
    args = parser.parse_args(["in", *FACTS, *options])
    drawn = [Annotation("", 0, it, Box(*map(Decimal, (n, 0, 5, 5)))) for n, it in enumerate(labels)]
    item = Item(path=Path("a.png"), name="a.png", file={"sha256": "ab" * 32}, annotations=drawn)
    documents.translate_labels(collected(item), table, args)
    documents.write_documents(collected(item), table, args, "a1" * 16)
    return item, args


def on_record(labels: list[str], *options: str) -> Stored:
    assert OWN.held
    past = Mock()
    past.labels.return_value = ScanLabels(
        table=SOURCE, meanings=OWN.held.meanings, descriptions=OWN.held.descriptions
    )
    return Stored(stated(labels, OWN, *options)[0].document, 1, Result.PRESENT, past=past)


def moved(stored: Stored, labels: list[str], *options: str) -> Item:
    item, args = stated(labels, COMMON, *options)
    compare(item, stored, args, correct=True, table=COMMON)
    return item


def codes(item: Item) -> list[str]:
    assert item.correction, item.details
    return [it["label"] for it in item.correction["annotations"]]


@pytest.mark.parametrize("before", [(), ("--reviewed",)])
@pytest.mark.parametrize("now", [(), ("--reviewed",)])
def test_a_code_changes_its_meaning_only_with_redefine(
    before: tuple[str, ...], now: tuple[str, ...]
) -> None:
    stored = on_record(["T1", "T3"], *before)
    item = moved(stored, ["T1", "T3"], *now)
    assert (item.result, item.correction) == (Result.DIFFERS, None)
    for part in (
        'T1 is "Throwing star" in pe/labels 1, and "Knife" in common/labels 1',
        "--rename T1=OTHER",
        "--redefine T1",
    ):
        assert part in item.details[0]
    assert codes(moved(stored, ["T1", "T3"], *now, "--redefine", "T1")) == ["T1", "T3"]


def test_each_code_needs_its_own_statement() -> None:
    both = ["T1", "T2"]
    stored = on_record(both)
    assert moved(stored, both).details[0].count("--redefine") == 2
    assert "--redefine T2" in moved(stored, both, "--redefine", "T1").details[0]
    assert "--redefine T2" in moved(stored, both, "--rename", "T1=T2").details[0]
    assert codes(moved(stored, both, "--redefine", "T1", "--redefine", "T2")) == both
    assert codes(moved(stored, both, "--rename", "T1=T2", "--rename", "T2=T1")) == ["T2", "T1"]


def test_a_code_that_is_renamed_or_means_the_same_moves() -> None:
    assert codes(moved(on_record(["T3"]), ["T3"])) == ["T3"]
    assert codes(moved(on_record(["T1"]), ["T1"], "--rename", "T1=T2")) == ["T2"]


def test_the_advice_names_the_label_of_the_input() -> None:
    item = moved(on_record(["T1"]), ["a star"], "--rename", "a star=T1")
    assert "--rename 'a star=OTHER'" in item.details[0]


def test_redefine_leaves_the_labels_of_other_people() -> None:
    stored = on_record(["T1"])
    stored.document["annotations"][0]["review"] = "accepted"
    item = moved(stored, ["T1"], "--redefine", "T1")
    assert (item.result, "does not replace" in item.details[0]) == (Result.DIFFERS, True)


def test_new_labels_do_not_bring_in_another_meaning_with_the_newest_version() -> None:
    item, args = stated(["T1", "T3"], NEWER)
    compare(item, on_record(["T1"]), args, correct=True, default=NEWER)
    assert (item.result, '"Shuriken" in pe/labels 2' in item.details[0]) == (Result.DIFFERS, True)
    item, args = stated(["T1", "T3"], NEWER, "--redefine", "T1")
    compare(item, on_record(["T1"]), args, correct=True, default=NEWER)
    assert item.correction
    assert item.correction["taxonomy"] == {"table": "labels", "version": "2"}


def test_a_dry_run_tells_corrections_from_new_scans() -> None:
    summary = Summary(collected(moved(on_record(["T3"]), ["T3"]), stated(["T3"], OWN)[0]), dry_run=True)
    counted = [it.partition(":")[0].strip() for it in summary.lines()]
    assert counted[1:3] == ["1  would be corrected", "1  new"]
    assert (summary.to_json()["outcomes"], summary.to_json()["would_correct"]) == ({"new": 2}, 1)
    report = io.StringIO()
    summary.write_report(report)
    assert [json.loads(it).get("would_correct") for it in report.getvalue().splitlines()] == [True, None]


@pytest.mark.parametrize("table", [None, SOURCE, replace(SOURCE, held=False)])
def test_a_build_advises_a_move_only_for_the_same_objects(table: ScanTable | None) -> None:
    assert "if that has the same objects" in remedy(table)
