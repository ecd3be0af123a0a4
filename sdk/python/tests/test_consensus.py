"""The offline consensus rule, against the vectors that also hold the node."""

import json
from pathlib import Path

import pytest

from precinto.annotations import from_coco, from_json, standing
from precinto.annotations.__main__ import main
from precinto.annotations._consensus import objects_of
from precinto.annotations.reading import read_json

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/consensus.json").read_text())
CASES = {it["name"]: it for it in VECTORS["cases"]}


def record(name):
    return json.dumps(CASES[name]["record"] | {"images": VECTORS["images"]})


@pytest.mark.parametrize("name", CASES)
def test_the_consensus_is_that_of_the_node(name, caplog):
    text, case = record(name), CASES[name]
    stated = case["record"].get("consensus")
    objects = objects_of(read_json(text), from_json(text))
    assert [it.id for found in objects for it in found.holding(stated) or []] == case["holds"]
    undecided = [[it.id for it in found.members] for found in objects if found.holding(stated) is None]
    assert undecided == case["open"]

    is_unreviewed = objects[0].annotators == 1 and stated is None
    included = [it for ids in case["open"] for it in ids] if is_unreviewed else []
    assert [it.id for it in standing(text).annotations] == sorted(case["holds"] + included)
    assert not undecided or ("are included" if is_unreviewed else "left out") in caplog.text


def test_an_export_names_the_object_of_a_minority_and_leaves_it_out(tmp_path, capsys):
    source, target = tmp_path / "scan.json", tmp_path / "out.json"
    source.write_text(record("one of three annotators drew an object"))
    assert main(["to-coco", str(source), str(target)]) == 0
    assert [it.label for it in from_coco(target.read_text()).annotations] == ["pallet"]
    assert "left out 4 (gun): most of 3 annotators saw nothing" in capsys.readouterr().err
