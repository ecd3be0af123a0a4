"""Plates, vessels, seals, transport documents and named firms in exports and scan lists, without a node."""

from __future__ import annotations

import hashlib
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import openpyxl
import pandas as pd
import pytest

from conveyance_data import OF_A_RESULT, OF_A_SCAN
from precinto._conveyances import EARLIER_RESULT_SCHEMAS
from precinto.frames import control_results_frame
from precinto.library.intake.collection import Item, Result
from precinto.library.intake.comparing import Stored, compare
from precinto.library.intake.listing import read_list
from precinto.records import pulls, read_export, write_export
from test_correcting import OWN, stated
from test_export_files import SEIZURE, filled, with_fields
from test_record_tables import SCHEMAS

CELLS = {
    "plate": "sba-1234|QTR 77Z9",
    "plate_country": "UY|",
    "vessel_imo": "IMO 9074729",
    "vessel_name": "MSC Gülsün",
    "seal_number": "00ML/4417|0012345678",
    "transport_document": "176-12345675|26UY 4471Z",
    "transport_document_kind": "air-waybill|road-manifest",
    "transport_document_issuer": "|Transportes Zorzal",
    "named_operator": "Acme S.A.",
    "named_operator_role": "seller",
    "named_operator_country": "NA",
}
TRUCK, TRAILER = OF_A_SCAN["vehicles"]
WAYBILL, MANIFEST = OF_A_SCAN["transport_documents"]


def test_the_columns_follow_those_of_release_0_6() -> None:
    for lines, last in ((False, "author"), (True, "line_suspicions")):
        assert list(control_results_frame([], lines=lines))[-len(CELLS) - 1 :] == [last, *CELLS]
    (row,) = filled(with_fields(**OF_A_RESULT))
    assert {it: row[it] for it in CELLS} == CELLS


def test_a_partial_copy_keeps_the_positions_of_its_entries() -> None:
    lists = {"vehicles": [{"country": "UY"}, None, TRAILER], "seal_numbers": [None], "vessels": [None]}
    (row,) = filled(replace(with_fields(**lists), partial=True))
    assert {it: row[it] for it in CELLS if it in row} == {"plate": "||QTR 77Z9", "plate_country": "UY||"}
    assert row["partial"]


@pytest.mark.parametrize("name", ["t.csv", "t.parquet", "t.xlsx"])
def test_the_values_stay_text(tmp_path: Path, name: str) -> None:
    vessels = [{"imo": "9074729", "name": "=1+1"}]
    frame = control_results_frame([with_fields(seal_numbers=["0012"], vessels=vessels)])
    write_export(frame, tmp_path / name)
    pd.testing.assert_frame_equal(read_export(tmp_path / name), frame)
    if name == "t.csv":
        assert ",9074729,'=1+1,0012," in (tmp_path / name).read_text()
    if name == "t.xlsx":
        cells = openpyxl.load_workbook(tmp_path / name).active[2][-9:-6]
        assert [(it.value, it.data_type) for it in cells] == [
            ("9074729", "s"),
            ("=1+1", "s"),
            ("0012", "s"),
        ]


def test_a_pull_repeats_only_the_results_that_release_0_6_exported_in_part() -> None:
    *earlier, newer = (
        hashlib.sha256((SCHEMAS / f"control-result/{it}.json").read_bytes()).hexdigest() for it in (1, 2, 3)
    )
    assert set(earlier) == EARLIER_RESULT_SCHEMAS
    released = hashlib.sha256(b'[2, "cd", false, null, null]').hexdigest()[:16]
    assert pulls._fingerprint(replace(SEIZURE, schema=earlier[1]), None) == released
    assert pulls._fingerprint(replace(SEIZURE, schema=newer), None) != released


def listed(tmp_path: Path, *rows: str) -> Item:
    item = Item(path=Path("a.png"), name="a.png")
    (tmp_path / "list.csv").write_text("\n".join(rows))
    read_list(tmp_path / "list.csv", Mock(find=lambda *_: item, having=lambda _: [item]))
    return item


def test_the_cells_of_a_row_belong_together(tmp_path: Path) -> None:
    heading = "file,Plate,Plate country,Seal Number,transport_document_kind,vessel-name"
    rows = ("a.png,sba-1234,,007,other,", "a.png,sba-1234,UY,007,,", "a.png,QTR 77Z9,,,,", "a.png,,BR")
    assert listed(tmp_path, heading, *rows).conveyances == {
        "vehicles": [TRUCK, TRAILER],
        "seal_numbers": ["007"],
    }
    item = listed(tmp_path, "file,vessel_imo", "a.png,9074729.0")
    assert (item.result, "saved as a number" in item.details[0]) == (Result.INVALID, True)


def corrected(input_lists: dict[str, Any], *versions: dict[str, Any]) -> Item:
    """Applies an input to a scan whose versions, oldest first, have these lists."""
    item, args = stated([], OWN)
    *earlier, newest = (item.document | it for it in versions)
    item.document = item.document | input_lists
    past = Mock(earlier=lambda: earlier)
    compare(item, Stored(newest, len(versions), Result.PRESENT, past=past), args, correct=True)
    return item


@pytest.mark.parametrize(
    "input_lists",
    [
        {},
        {"vehicles": [TRAILER, {"plate": TRUCK["plate"]}]},
        {"vessels": [{"name": "MSC Gülsün"}]},
        {"transport_documents": [WAYBILL]},
    ],
)
def test_an_input_with_fewer_details_changes_nothing(input_lists: dict[str, Any]) -> None:
    item = corrected(input_lists, OF_A_SCAN)
    assert (item.result, item.correction, item.details) == (Result.PRESENT, None, [])


def test_a_correction_replaces_only_what_the_input_states() -> None:
    other = {"kind": "air-waybill", "number": "020-12345675"}
    changes = {"transport_documents": [other], "vehicles": [{"plate": TRUCK["plate"]}, {"plate": "B 2"}]}
    correction = corrected(changes, OF_A_SCAN).correction
    assert {it: correction[it] for it in OF_A_SCAN} == OF_A_SCAN | {
        "transport_documents": [MANIFEST, other],
        "vehicles": [TRUCK, {"plate": "B 2"}],
    }
    correction = corrected({"vessels": [{"name": "Ana"}]}, {"vessels": [{"imo": "9074729"}]}).correction
    assert correction["vessels"] == [{"imo": "9074729"}, {"name": "Ana"}]
    assert corrected({"vehicles": [TRUCK]}, {}, {}).correction["vehicles"] == [TRUCK]


@pytest.mark.parametrize("edited", [{"vehicles": [TRUCK, TRAILER]}, {}], ids=["added", "removed"])
def test_an_input_never_undoes_a_correction(edited: dict[str, Any]) -> None:
    filed = {"vehicles": [TRUCK]}
    item = corrected(filed, filed, edited)
    assert (item.result, item.correction) == (Result.PRESENT, None)
    assert "keeps the vehicles" in item.details[0]
    item = corrected({"vehicles": [{"plate": "B 2"}]}, filed, edited)
    assert (item.result, item.correction) == (Result.DIFFERS, None)
