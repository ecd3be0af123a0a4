"""Tables of control results without a node: their columns, and the files they are written to."""

from __future__ import annotations

import copy
import csv
import itertools
import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import openpyxl
import pandas as pd
import pytest

from conveyance_data import OF_A_RESULT
from precinto import ControlResult, Finding, WithdrawalReason
from precinto.frames import control_results_frame
from precinto.records import Category, Purpose, Sharing, TableError, read_export, read_table, write_export
from precinto.records.staging import staged
from precinto.records.tables import harmless, restored
from test_record_tables import GOOD, SCHEMAS, kinds, result
from test_records import COCAINE, RICE

SEIZURE = replace(result("cocaine-in-reefer", Finding.DISCREPANCY), categories=(Category.NARCOTICS,))

FIRST_COLUMNS = (
    "member id version transaction commitment recorded withdrawn partial finding category_valuation"
    " category_classification category_origin category_quantity category_revenue category_licence"
    " category_excise category_narcotics category_weapons category_strategic category_ipr category_cites"
    " category_waste category_culture category_cash category_safety category_transport category_other"
    " irregularities container mrn ucr parcel reference kind controlled entered office place direction"
    " transport_mode departure destination hs_edition selection rule model score result recovered"
    " recovered_currency method confidence"
)
FIRST_LINE_COLUMNS = "line hs national_code description origin quantity unit net_mass value currency"
CHECKED = (
    "hs national_code description origin quantity net_mass value preference procedure duty_rate tax_rate"
    " documents operators"
)


def with_fields(**fields: object) -> ControlResult:
    return replace(SEIZURE, document={**COCAINE, **fields})


def filled(it: ControlResult) -> list[dict[Any, Any]]:
    """The non-empty cells of each row of a result, with its lines."""
    rows = control_results_frame([it], lines=True).to_dict("records")
    return [{name: cell for name, cell in row.items() if not pd.isna(cell)} for row in rows]


def test_new_columns_follow_the_published_ones() -> None:
    checked = [f"{it}_{part}" for part in ("verdict", "found") for it in CHECKED.split()]
    of_lines = [*FIRST_LINE_COLUMNS.split(), *checked, "line_irregularities"]
    for lines, first in ((False, FIRST_COLUMNS.split()), (True, FIRST_COLUMNS.split() + of_lines)):
        assert list(control_results_frame([], lines=lines).columns)[: len(first)] == first


def test_every_field_but_private_notes_reaches_the_table() -> None:
    """Changes each field of the schema in turn, and expects another table."""
    schema = json.loads((SCHEMAS / "control-result/3.json").read_text())
    line = schema["$defs"]["declared_line"]["properties"]["checked"]["properties"]
    places = {it for it, _ in kinds(schema, schema)}
    places |= {f"lines/0/checked/{it}/{part}" for it in line for part in ("verdict", "found")}
    other = {
        "kind": "dismissal",
        "controlled": "2020-01-01T00:00:00Z",
        "entered": "2020-01-01T00:00:00Z",
        "direction": "export",
        "seals": "broken",
        "confidence": "low",
        "severity": "minor",
        "verdict": "wrong",
        "line": 7,
    }
    before = filled(with_fields(**OF_A_RESULT))
    unused = set()
    for place in places:
        document = {**copy.deepcopy(COCAINE | OF_A_RESULT), "photos": [{}]}
        *parents, last = (int(it) if it.isdecimal() else it for it in place.split("/"))
        at: Any = document
        for name in parents:
            at = at[name] if isinstance(name, int) else at.setdefault(name, {})
        at[last] = other.get(str(last), "changed")
        if filled(replace(SEIZURE, document=document)) == before:
            unused.add(place)
    private = {"author/remarks", "irregularities/0/note"}
    assert unused == private | {it for it in places if it.startswith(("photos/", "prompted_by/"))}


def test_columns_of_one_list_match_by_position() -> None:
    undervalued = {"type": "undervaluation", "severity": "minor", "line": 1, "goods": "a|b\\"}
    (row,) = filled(
        with_fields(
            operators=[
                {"role": "importer", "scheme": "tin", "value": "UYIMP0001"},
                {"role": "carrier", "scheme": "duns", "value": "150483782"},
                {"role": "carrier", "scheme": "tin", "value": "007"},
            ],
            route={"via": ["PA", "NA", "PA"]},
            irregularities=[undervalued, *COCAINE["irregularities"]],
        )
    )
    expected = {
        "importer": "UYIMP0001",
        "importer_scheme": "tin",
        "carrier": "150483782|007",
        "carrier_scheme": "duns|tin",
        "via": "PA,NA,PA",
        "chapter": "08",
        "controls": "30,42,45",
        "measures": "seized,prosecuted",
        "severity": "serious",
        "line_severity": "minor",
        "irregularity_type": "undervaluation|drugs",
        "irregularity_line": "1|",
        "irregularity_goods": "a\\|b\\\\|Bricks behind the evaporator fan",
        "irregularity_quantity": "|62.4",
        "irregularity_unit": "|KGM",
        "drug": "|cocaine",
        "concealment": "|reefer-unit",
        "suspicion_type": "drugs",
        "suspicion_verdict": "right",
    }
    assert {name: row.get(name) for name in expected} == expected
    assert not {"exporter", "suspicion_line", "line_suspicions"} & set(row)


@pytest.mark.parametrize("lines", [None, [], [None], [{"hs": None}]])
def test_a_result_without_lines_keeps_a_row(lines: object) -> None:
    (row,) = filled(with_fields(lines=lines))
    assert (row["drug"], row["finding"]) == ("cocaine", "discrepancy")
    assert not {"line", "hs", "line_irregularities"} & set(row)


def test_withheld_list_entries_are_empty_cells() -> None:
    lists = dict.fromkeys(("operators", "identifiers", "irregularities", "controls"), (None,))
    (row,) = filled(with_fields(**lists, route={"via": [None]}, selection={"suspicions": [None]}))
    assert not {"exporter", "container", "irregularities", "severity", "controls", "via"} & set(row)


def test_a_withdrawn_result_has_no_labels() -> None:
    withdrawn = replace(with_fields(lines=COCAINE["lines"] * 2), withdrawn=WithdrawalReason.MISTAKE)
    (row,) = filled(withdrawn)
    assert set(row) == {*FIRST_COLUMNS.split()[:8], "reference", "chapter", "usable"}
    assert not row["usable"]


@pytest.mark.parametrize(
    ("written", "utc", "day"),
    [
        ("2026-01-01T00:00:00+09:00", "2025-12-31T15:00:00+00:00", "2026-01-01"),
        ("2025-12-31T22:00:00-03:00", "2026-01-01T01:00:00+00:00", "2025-12-31"),
        ("2026-01-01t23:59:59z", "2026-01-01T23:59:59+00:00", "2026-01-01"),
    ],
)
def test_the_local_day_is_kept(written: str, utc: str, day: str) -> None:
    (row,) = filled(with_fields(controlled=written))
    assert (row["controlled"].isoformat(), row["controlled_local"]) == (utc, written)
    assert row["controlled_day"] == pd.Timestamp(day)


def texts(alphabet: str, longest: int) -> Iterator[str]:
    for length in range(1, longest + 1):
        yield from map("".join, itertools.product(alphabet, repeat=length))


def test_no_part_of_a_cell_is_a_formula(tmp_path: Path) -> None:
    samples = ["Bananas;=40+2;green", "+cmd|' /C calc'!A0", "a;@SUM(A1)", "a;\uff1d1", "a;\xa0=1", "-2\n"]
    samples += texts("=-,;\t\r\n\"' a", 4)
    table = tmp_path / "t.csv"
    write_export(pd.DataFrame({"member": "m", "description": samples, "unit": "u"}), table)
    for separator in ",;\t":
        with table.open(encoding="utf-8", newline="") as file:
            cells = [it for row in csv.reader(file, delimiter=separator) for it in row]
        assert [it for it in cells if it.lstrip().startswith(tuple("=+-@\uff1d"))] == []
    assert read_export(table)["description"].tolist() == samples
    assert [it.document["description"] for it in read_table(table)] == samples


def test_other_cells_are_not_escaped() -> None:
    for it in ("-2.50", "+3", "a=b", "a - b", "O'Neill", "'quoted'", "a, b; c", ""):
        assert harmless(it) == restored(it) == it
    assert (harmless(7), harmless(None), harmless("-2+3")) == (7, None, "'-2+3")


@pytest.mark.parametrize("name", ["t.csv", "t.parquet", "t.xlsx"])
@pytest.mark.parametrize("lines", [False, True])
def test_a_table_is_read_back_with_its_types(tmp_path: Path, name: str, lines: bool) -> None:
    value = {"amount": "123456789012345678.12", "currency": "USD"}
    line = {"line": 1, "hs": "030617", "origin": "NA", "value": value, "description": "null"}
    until = datetime(2027, 1, 2, 3, 4, 5, 678000, tzinfo=UTC)
    sharing = Sharing(agreements=("a", "b"), purposes=(Purpose.OPERATOR_TRAINING,), keep_until=until)
    results = [
        replace(with_fields(office="007", route={"departure": "NA"}, lines=[line]), sharing=sharing),
        replace(SEIZURE, document=None, withdrawn=WithdrawalReason.RIGHTS),
        replace(SEIZURE, document={**RICE, "lines": []}, finding=Finding.NOT_VERIFIED),
        *(result(it.stem, Finding.MINOR) for it in GOOD.iterdir()),
    ]
    for some in ([], results[1:2], results):
        frame = control_results_frame(some, lines=lines)
        write_export(frame, tmp_path / name)
        back = read_export(tmp_path / name)
        pd.testing.assert_frame_equal(back, frame)
    assert [back[it][0] for it in ("office", "departure", "keep_until")] == ["007", "NA", until]
    if lines:
        assert [back[it][0] for it in ("hs", "origin", "value")] == ["030617", "NA", value["amount"]]


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("id,version\na,\n", "row 2, version: the cell is empty"),
        ("id,line\na,1\nb,1.5\n", "row 3, line: "),
        ("finding\nfine\n", "'fine' is not one of conforming, minor, discrepancy"),
        ("partial\nyes\n", "'yes' is not one of true, false"),
        ("controlled\n2026-01-01 10:00\n", "expected a time with its zone"),
        ("controlled_day\n01/02/2026\n", "row 2, controlled_day: "),
        ("id,hs\na\n", "row 2 has 1 cells, not 2"),
    ],
)
def test_a_cell_of_the_wrong_type_is_refused(tmp_path: Path, text: str, said: str) -> None:
    (tmp_path / "t.csv").write_text(text)
    with pytest.raises(TableError, match=said):
        read_export(tmp_path / "t.csv")


def test_a_file_is_replaced_whole_and_keeps_its_permissions(tmp_path: Path) -> None:
    table = tmp_path / "t.csv"
    table.write_text("before")
    table.chmod(0o600)
    with pytest.raises(KeyboardInterrupt), staged(table) as temporary:
        temporary.write_text("half")
        raise KeyboardInterrupt
    assert (list(tmp_path.iterdir()), table.read_text()) == ([table], "before")
    write_export(pd.DataFrame({"a": ["after"]}), table)
    assert (table.read_text(), table.stat().st_mode & 0o777) == ("a\nafter\n", 0o600)
    with pytest.raises(FileNotFoundError, match=r"nowhere/t\.csv"):
        write_export(pd.DataFrame(), tmp_path / "nowhere/t.csv")
    with pytest.raises(TableError, match=r"ends with \.xlsx, \.csv or \.parquet"):
        write_export(pd.DataFrame(), tmp_path / "t.ods")


def test_a_workbook_has_codes_as_text_and_amounts_as_numbers(tmp_path: Path) -> None:
    table = tmp_path / "t.xlsx"
    samples = [
        "=1+1",
        "{=A1}",
        "'=1",
        "#REF!",
        " a\r\nb ",
        "_x000D_",
        "<r><t>x</t></r>",
        "http://a.example",
    ]
    frame = pd.DataFrame({"description": samples, "hs": "0803", "net_mass": "24.000", "value": "1.5"})
    frame.loc[1, "value"] = "1234567890123456"
    write_export(frame, table)
    assert read_export(table).to_dict() == frame.to_dict()
    book = openpyxl.load_workbook(table)
    assert {"".join(it.data_type for it in row) for row in book.active.iter_rows(2)} == {"ssns"}
    assert [it.number_format for it in book.active[2]] == ["@", "@", "0.000", "@"]

    book.active["C2"] = 24.0004
    book.save(table)
    assert read_export(table)["net_mass"][0] == "24.0004"
    book.active["C2"] = "=20+4"
    book.save(table)
    with pytest.raises(TableError, match="C2 has a formula"):
        read_export(table)
    assert list(tmp_path.iterdir()) == [table]


def test_a_workbook_is_never_truncated(tmp_path: Path) -> None:
    for cells, said in ((range(1 << 20), "holds 1048575"), (["\U0001f34c" * 16_384], "row 2, a: a cell")):
        with pytest.raises(TableError, match=said):
            write_export(pd.DataFrame({"a": cells}), tmp_path / "t.xlsx")
    assert list(tmp_path.iterdir()) == []
