"""Exact decimal columns for amounts, without a node."""

from __future__ import annotations

import json
import re
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
import pytest

from precinto.frames import control_results_frame
from precinto.records import TableError, read_export, write_export
from precinto.records._decimals import with_decimals
from precinto.records.options import TYPES
from precinto.records.preview import upload
from precinto.records.whole import records_frame
from test_export_files import with_fields
from test_record_tables import SCHEMAS, kinds
from test_records import COCAINE

AMOUNT = pa.decimal128(27, 9)
LARGEST = "999999999999999999.999999999"


def lines(*amounts: str) -> list[dict]:
    return [{"line": n, "value": {"amount": it, "currency": "USD"}} for n, it in enumerate(amounts, 1)]


def frame_of(*amounts: str, decimals: bool = True) -> pd.DataFrame:
    irregularities = [{"type": "other"}, *COCAINE["irregularities"]]
    result = with_fields(lines=lines(*amounts), irregularities=irregularities)
    return control_results_frame([result], lines=True, decimals=decimals)


def test_the_type_is_the_smallest_that_holds_the_amounts_of_all_schemas() -> None:
    texts = (it.read_text() for name in TYPES for it in (SCHEMAS / name).glob("*.json"))
    patterns = {it for text in texts for it in re.findall(r'"pattern": ("[^"]*\\\\\.\[0-9\][^"]*")', text)}
    amounts = [re.compile(json.loads(it)) for it in patterns]
    longest = [
        max(n for n in range(1, 40) for it in amounts if it.fullmatch(start + "1" * n))
        for start in ("", "0.")
    ]
    column_type = frame_of("1")["value"].dtype.pyarrow_dtype
    assert longest == [column_type.precision - column_type.scale, column_type.scale]


def test_the_decimal_columns_are_those_with_a_decimal_field_of_the_schema() -> None:
    schema = json.loads(max((SCHEMAS / "control-result").glob("*.json")).read_text())
    document: dict = {"lines": [{}], "irregularities": [{}]}
    for place in (name for name, kind in kinds(schema, schema) if kind == "decimal"):
        *parents, last = place.split("/")
        at = document
        for name in parents:
            at = at[0] if name == "0" else at.setdefault(name, {})
        at[last] = "0.125"
    text = control_results_frame([with_fields(**document)], lines=True)
    exact = control_results_frame([with_fields(**document)], lines=True, decimals=True)
    changed = {it for it in text if text[it].dtype != exact[it].dtype}
    assert changed == {it for it in text if str(text[it][0]) == "0.125"}


def test_amounts_compare_and_add_as_numbers_across_files(tmp_path: Path) -> None:
    frame = frame_of("9.5", "100.25")
    write_export(control_results_frame([], lines=True, decimals=True), tmp_path / "1.parquet")
    write_export(frame, tmp_path / "2.parquet")
    assert pq.read_schema(tmp_path / "1.parquet").field("value").type == AMOUNT
    expected = (Decimal("100.25"), Decimal("109.75"))
    table = pq.read_table(tmp_path)
    assert (pc.max(table["value"]).as_py(), pc.sum(table["value"]).as_py()) == expected
    assert table["irregularity_quantity"][0].as_py() == [None, Decimal("62.4")]
    for it in (frame, pd.read_parquet(tmp_path)):
        assert (it["value"].max(), it["value"].sum()) == expected
    assert frame_of("9.5", "100.25", decimals=False)["value"].max() == "9.5"


@pytest.mark.parametrize("name", ["t.parquet", "t.csv", "t.xlsx"])
def test_no_format_rounds_an_amount(tmp_path: Path, name: str) -> None:
    amounts = (LARGEST, "0.000000001", "0", "100")
    frame = frame_of(*amounts)
    write_export(frame, tmp_path / name)
    pd.testing.assert_frame_equal(read_export(tmp_path / name, decimals=True), frame)
    pd.testing.assert_frame_equal(read_export(tmp_path / name), frame_of(*amounts, decimals=False))


@pytest.mark.parametrize("amount", ["1" * 19, "0.0000000001", "NaN", "1,5"])
def test_an_amount_that_does_not_fit_is_refused(amount: str) -> None:
    with pytest.raises(TableError, match=f"row 3, value: '{amount}' does not fit"):
        frame_of("1", amount)


def test_whole_records_keep_their_final_zeros(tmp_path: Path) -> None:
    text = records_frame([{**COCAINE, "route": {}, "lines": lines("1250.50", "24.000", "100", LARGEST)}])
    exact = with_decimals(text)
    for suffix in ("parquet", "csv"):
        write_export(text, tmp_path / f"text.{suffix}")
        write_export(exact, tmp_path / f"exact.{suffix}")
        assert upload(tmp_path / f"exact.{suffix}") == upload(tmp_path / f"text.{suffix}")
    column = "lines/0/value/amount"
    assert pq.read_schema(tmp_path / "exact.parquet").field(column).type == AMOUNT

    exact.loc[1, column] = Decimal("7.125")
    exact.loc[2, column] = None
    write_export(exact, tmp_path / "edited.parquet")
    edited = read_export(tmp_path / "edited.parquet")
    assert edited[column].dropna().tolist() == ["7.125", "100", LARGEST]
    assert edited["precinto_export"].equals(text["precinto_export"])
