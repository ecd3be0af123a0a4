"""Annotations in records on reference data, under their schema."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest

from precinto.annotations import (
    Adjudicator,
    Annotation,
    AnnotationError,
    AnnotationSet,
    Box,
    Image,
    Point,
    Polygon,
    adjudicate,
    annotate,
    from_json,
    standing,
    to_coco,
)
from precinto.annotations.__main__ import main

SCHEMA = Path(__file__).parents[3] / "schemas/records/reference-data/1.json"
DIGESTS = {"front.png": "aa" * 32, "top.png": "bb" * 32, "other.png": "cc" * 32}
FRONT, TOP, OTHER = (Image(it, 100, 100) for it in DIGESTS)
SIDES = {"width": 100, "height": 100, "bytes": 9, "bit_depth": 16, "format": "png"}
RECORD: dict[str, Any] = {
    "reference": "X-1",
    "nature": "staged",
    "captured": "2026-05-04T14:10:00-03:00",
    "entered": "2026-05-04T14:10:00-03:00",
    "images": [{"sha256": DIGESTS[it], **SIDES} for it in ("front.png", "top.png")],
    "device": {"maker": "Example", "model": "1"},
    "goods": {},
    "taxonomy": {"table": "threats", "version": "2026"},
    "anonymization": {"images": "none-there", "metadata": "removed", "by": "00" * 16},
    "licence": {"use": "customs"},
    "author": "00" * 16,
}
ANA = "a1" * 16
LUIS = "b2" * 16


def box(*sides: int) -> Box:
    return Box(*map(Decimal, sides))


def drawn(author: str, images: tuple[Image, ...], *shapes: tuple[int, Box | Polygon]) -> AnnotationSet:
    annotations = (Annotation(str(n), it, "gun", shape, author) for n, (it, shape) in enumerate(shapes, 1))
    return AnnotationSet(images, tuple(annotations))


TRIANGLE = Polygon(
    (Point(Decimal(50), Decimal("50.5")), Point(Decimal(60), Decimal(50)), Point(Decimal(50), Decimal(60)))
)
ANAS = drawn(ANA, (OTHER, TOP, FRONT), (0, box(1, 1, 1, 1)), (2, box(10, 10, 20, 20)), (1, TRIANGLE))
LUISES = drawn(LUIS, (FRONT, TOP), (0, box(10, 10, 20, 10)))


def test_annotators_work_becomes_part_of_a_record() -> None:
    annotated = annotate(json.dumps(RECORD), [ANAS, LUISES], DIGESTS)
    record = json.loads(annotated)
    jsonschema_rs.validator_for(json.loads(SCHEMA.read_text()), validate_formats=True).validate(record)
    assert [(it["id"], it["image"], it["author"]) for it in record["annotations"]] == [
        ("1", 0, ANA),
        ("2", 1, ANA),
        ("3", 0, LUIS),
    ]
    # The overlap is 0.5 for the first object, and 0 for the second.
    assert record["agreement"] == {"measure": "mean-iou", "value": "0.25", "annotators": 2}
    assert record["consensus"] == ["1"]
    # When the record is read back, the images are named by their digests, and each author has a set.
    read = from_json(annotated)
    assert [it.name for it in read.images] == [f"{DIGESTS[it]}.png" for it in ("front.png", "top.png")]
    assert annotate(annotated, read.by_author(), {}) == annotated
    alone = json.loads(annotate(annotated, [LUISES], DIGESTS))
    assert "consensus" not in alone
    assert len(alone["annotations"]) == 1


def test_what_a_record_cannot_have_is_told() -> None:
    scaled = AnnotationSet((replace(FRONT, width=50), TOP), LUISES.annotations)
    unknown = drawn("ana", (FRONT,), (0, box(1, 1, 1, 1)))
    spaced = replace(unknown.annotations[0], label="razor blade", author=None)
    sets = [scaled, unknown, replace(unknown, annotations=(spaced,)), drawn(ANA, (OTHER,))]
    record = {name: it for name, it in RECORD.items() if name != "taxonomy"}
    with pytest.raises(AnnotationError) as error:
        annotate(json.dumps(record), sets, DIGESTS)
    assert [it.partition(": ")[0] for it in error.value.problems] == [
        "taxonomy",
        "front.png",
        "author ana",
        "label razor blade",
        "author (none)",
        "none of the annotated images is in the record",
    ]


def test_who_reworks_the_export_of_another_is_a_second_annotator(tmp_path: Path) -> None:
    with pytest.raises(AnnotationError, match="would count as 2 annotators"):
        annotate(json.dumps(RECORD), [ANAS, ANAS], DIGESTS)
    exported = tmp_path / "ana.coco.json"
    reworked = tmp_path / "luis.json"
    exported.write_text(to_coco(ANAS))
    main(["from-coco", str(exported), str(reworked), "--author", LUIS])
    assert {it.author for it in from_json(reworked.read_text()).annotations} == {LUIS}


JUDGE = Adjudicator(pseudonym="c3" * 16, role="supervisor", decided=datetime(2026, 5, 5, tzinfo=UTC))


def test_an_adjudicator_decides_what_annotators_contest() -> None:
    other = replace(LUISES.annotations[0], label="toy", shape=box(10, 10, 20, 18))
    luises = replace(
        LUISES, annotations=(other, replace(other, id="2", image=1, label="gun", shape=TRIANGLE))
    )
    annotated = annotate(json.dumps(RECORD), [ANAS, luises], DIGESTS)
    with pytest.raises(AnnotationError, match=r"1 \(gun\), 3 \(toy\)"):
        adjudicate(annotated, JUDGE, [])
    record = json.loads(adjudicate(annotated, JUDGE, ["3"]))
    jsonschema_rs.validator_for(json.loads(SCHEMA.read_text()), validate_formats=True).validate(record)
    reviews = {it["id"]: it["review"] for it in record["annotations"]}
    assert reviews == {"1": "rejected", "2": "accepted", "3": "accepted", "4": "accepted"}
    assert sorted(record["consensus"]) == ["2", "3"]
    assert record["adjudication"] == {
        "by": JUDGE.pseudonym,
        "role": "supervisor",
        "decided": "2026-05-05T00:00:00+00:00",
        "contested": ["1", "3"],
    }
    # Each object appears once. A contested object is omitted until it is adjudicated.
    assert [it.id for it in standing(json.dumps(record)).annotations] == ["2", "3"]
    assert [it.id for it in standing(annotated).annotations] == ["2"]
    nothing = json.loads(adjudicate(annotated, JUDGE, [], ["1"]))
    assert nothing["consensus"] == ["2"]
    assert "adjudication" not in json.loads(annotate(json.dumps(record), [ANAS], DIGESTS))


@pytest.mark.parametrize("authors", [(ANA, LUIS), (LUIS, ANA)])
def test_of_two_equal_shapes_the_first_filed_holds_whatever_the_pseudonyms(
    authors: tuple[str, str],
) -> None:
    first = drawn(authors[0], (FRONT, TOP), (0, box(10, 10, 20, 20)), (1, TRIANGLE))
    second = drawn(authors[1], (FRONT, TOP), (1, TRIANGLE))
    annotated = annotate(json.dumps(RECORD), [first, second], DIGESTS)
    assert json.loads(adjudicate(annotated, JUDGE, [], ["1"]))["consensus"] == ["2"]
    assert [it.id for it in standing(annotated).annotations] == ["2"]


def test_nobody_decides_about_his_own_or_what_is_not_contested() -> None:
    # Luis had the images, too, and drew nothing there: that is a disagreement.
    annotated = annotate(json.dumps(RECORD), [ANAS, replace(LUISES, annotations=())], DIGESTS)
    with pytest.raises(AnnotationError) as error:
        adjudicate(annotated, replace(JUDGE, pseudonym=ANA), ["1", "7"], ["2"])
    assert [it.partition(":")[0] for it in error.value.problems] == ["7", "1", "2"]
    luises = replace(ANAS, annotations=tuple(replace(it, author=LUIS) for it in ANAS.annotations))
    agreed = annotate(json.dumps(RECORD), [ANAS, luises], DIGESTS)
    with pytest.raises(AnnotationError, match="nothing to decide"):
        adjudicate(agreed, JUDGE, [])
