"""Tests the offline consensus rule against the same vectors as the node."""

import json
from pathlib import Path

import pytest

from precinto.annotations import from_coco, from_json, standing
from precinto.annotations.__main__ import main
from precinto.annotations._consensus import objects_of
from precinto.annotations._proposals import split
from precinto.annotations.reading import read_json

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/consensus.json").read_text())
CASES = {it["name"]: it for it in VECTORS["cases"]}


def record(name):
    return json.dumps(CASES[name]["record"] | {"images": VECTORS["images"]})


@pytest.mark.parametrize("name", CASES)
def test_the_consensus_is_that_of_the_node(name, caplog):
    answered, _ = split(json.loads(record(name)))
    text = json.dumps(answered)
    case = CASES[name]
    stated = answered.get("consensus")
    objects = objects_of(read_json(text), from_json(text))
    assert [it.id for found in objects for it in found.consensus_annotations(stated) or []] == case["holds"]
    undecided = [
        [it.id for it in found.members] for found in objects if found.consensus_annotations(stated) is None
    ]
    assert undecided == case["open"]

    is_unreviewed = stated is None and all(it.annotators == 1 for it in objects)
    unsettled = {found.members[0].image for found in objects if found.consensus_annotations(stated) is None}
    if is_unreviewed:
        exported = case["holds"] + [it for ids in case["open"] for it in ids]
    else:
        drawn = from_json(text).annotations
        exported = [it.id for it in drawn if it.id in case["holds"] and it.image not in unsettled]
    assert sorted(it.id for it in standing(text).annotations) == sorted(exported)
    assert not undecided or ("are included" if is_unreviewed else "left out") in caplog.text


def test_an_export_names_the_object_of_a_minority_and_leaves_it_out(tmp_path, capsys):
    source = tmp_path / "scan.json"
    target = tmp_path / "out.json"
    source.write_text(record("one of three annotators drew an object"))
    assert main(["to-coco", str(source), str(target)]) == 0
    assert [it.label for it in from_coco(target.read_text()).annotations] == ["pallet"]
    assert "left out 4 (gun): most of 3 annotators saw nothing" in capsys.readouterr().err


def answers(count):
    return [{"author": f"{n}" * 32, "review": "proposed"} for n in range(count)]


def test_a_listed_minority_keeps_its_image_out_of_an_export(caplog):
    document = json.loads(record("one of three annotators drew an object")) | {"answers": answers(3)}
    assert standing(json.dumps(document)).images == ()
    assert "no consensus on 4 (gun)" in caplog.text


@pytest.mark.parametrize(
    ("fields", "is_background"),
    [
        ({"answers": answers(2), "goods": {}}, True),
        ({"answers": answers(1), "goods": {}}, True),
        ({"answers": answers(2), "goods": {"irregularities": ["drugs"]}}, False),
        ({"goods": {"irregularities": []}}, False),
    ],
)
def test_an_export_has_an_empty_image_only_if_somebody_examined_it(fields, is_background, caplog):
    exported = standing(json.dumps({"images": VECTORS["images"], **fields}))
    assert bool(exported.images) == is_background
    assert ("left out the image" in caplog.text) != is_background
    assert ("no second person" in caplog.text) == (len(fields.get("answers", ())) == 1)
