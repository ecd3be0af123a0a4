"""Tests the converter with sample rows, and with the real data set if it is available."""

from __future__ import annotations

import csv
import json
import os
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest
from korean_declarations import COLUMNS, CONVERTERS, REMARKS

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = Path(__file__).resolve().parents[1] / "korean_declarations.py"
DATA = Path(os.environ.get("PRECINTO_DATA", ROOT / "data"))
"""Open data that is too large for the repository."""

ROW = {
    "Declaration ID": "12345678",
    "Date": "2020-02-29",
    "Office ID": "40",
    "Process Type": "B",
    "Import Type": "11",
    "Import Use": "21",
    "Payment Type": "43",
    "Mode of Transport": "40",
    "Importer ID": "AB12CD3",
    "Declarant ID": "EF45GH6",
    "Seller ID": "",
    "Courier ID": "IJ78KL",
    "HS6 Code": "071080",
    "Country of Departure": "CN",
    "Country of Origin": "ZZ",
    "Tax Rate": "6.5",
    "Tax Type": "FCN1",
    "Country of Origin Indicator": "Y",
    "Net Mass": "0.0",
    "Item Price": "241.58000000000004",
    "Fraud": "1",
    "Critical Fraud": "2",
}


SCHEMAS = {"declarations": "declaration", "control-results": "records/control-result"}


def validator(what: str) -> Any:
    schema = json.loads((ROOT / f"schemas/{SCHEMAS[what]}/1.json").read_text())
    return jsonschema_rs.validator_for(schema, validate_formats=True)


def codes_of(record: dict[str, Any]) -> set[tuple[str, str]]:
    """The codes in a record, each with its list."""
    return {
        ("transport-modes", record["transport_mode"]),
        *(("selection-reasons", it) for it in record.get("selection", {}).values()),
        *(("control-results", record[it]) for it in ["result"] if it in record),
        *(("control-types", it) for it in record.get("controls", [])),
        *(("irregularity-types", it["type"]) for it in record.get("irregularities", [])),
        *(("hs-chapters", it["hs"][:2]) for it in record["lines"]),
    }


def is_known(name: str, code: str) -> bool:
    known = json.loads((ROOT / f"schemas/codes/{name}.json").read_text())["codes"]
    return code in {it["code"] for it in known}


def convert(what: str, *arguments: Path | str) -> tuple[int, list[dict[str, Any]], list[str]]:
    command = [sys.executable, str(PROGRAM), what, *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, [json.loads(it) for it in done.stdout.splitlines()], done.stderr.splitlines()


def written(folder: Path, *rows: dict[str, str]) -> Path:
    file = folder / "rows.csv"
    with file.open("w", newline="") as output:
        writer = csv.DictWriter(output, COLUMNS)
        writer.writeheader()
        writer.writerows(rows)
    return file


def test_a_row_becomes_a_declaration_and_a_control_result(tmp_path: Path) -> None:
    file = written(tmp_path, ROW)
    status, (declaration,), errors = convert("declarations", file)
    assert (status, errors) == (0, [])
    validator("declarations").validate(declaration)
    assert (declaration["procedure"], declaration["payment"]) == ("B-11-21", "43")
    tariff = {"origin_mark": "Y", "preference": "FCN1", "duty_rate": "6.5"}

    status, (record,), errors = convert("control-results", file)
    assert (status, errors) == (0, [])
    validator("control-results").validate(record)
    assert declaration["lines"] == [{**record["lines"][0], **tariff}]
    same = ["identifiers", "operators", "office", "direction", "transport_mode", "route", "hs_edition"]
    assert [declaration[it] for it in same] == [record[it] for it in same]
    assert all(is_known(*it) for it in codes_of(record))
    assert record["controlled"] == "2020-02-29T00:00:00+09:00"
    assert (record["transport_mode"], record["hs_edition"], record["result"]) == ("4", "2017", "B1")
    assert [(it["type"], it["severity"]) for it in record["irregularities"]] == [("other", "serious")]
    assert [it["role"] for it in record["operators"]] == ["importer", "declarant", "courier"]
    # Neither an origin nor a mass: the source does not know them.
    value = {"amount": "241.58", "currency": "KRW"}
    assert record["lines"] == [{"line": 1, "hs": "071080", "value": value}]
    assert record["author"]["remarks"] == REMARKS


def test_bad_rows_are_named_and_left_out(tmp_path: Path) -> None:
    bad = {
        "Date": "2021-02-29",
        "Fraud": "0",
        "Mode of Transport": "4",
        "HS6 Code": "71080",
        "Country of Departure": "China",
        "Net Mass": "-1",
        "Importer ID": "a b",
    }
    file = written(tmp_path, *({**ROW, column: value} for column, value in bad.items()), ROW)
    status, records, errors = convert("control-results", file)
    assert (status, len(records)) == (1, 1)
    named = zip(errors, enumerate(bad, 2), strict=True)
    assert all(error.startswith(f"{file}, line {line}: {column}") for error, (line, column) in named)
    file = written(tmp_path, {**ROW, "Tax Rate": "free"}, {**ROW, "Payment Type": ""}, ROW)
    status, declarations, errors = convert("declarations", file)
    assert (status, len(declarations), [it.split(": ")[1] for it in errors]) == (
        1,
        1,
        ["Tax Rate", "Payment Type"],
    )


def test_other_files_are_refused(tmp_path: Path) -> None:
    file = tmp_path / "other.csv"
    for content in (b"", b"a,b\n1,2\n", b"\xff\xfe\x00"):
        file.write_bytes(content)
        status, records, errors = convert("declarations", file)
        assert (status, records, len(errors)) == (1, [], 1)
    assert convert("declarations", tmp_path / "none.csv")[0] == 1


@pytest.mark.parametrize("what", CONVERTERS)
def test_parts_hold_whole_offices_and_together_all_rows(tmp_path: Path, what: str) -> None:
    offices = ["13"] * 2 + ["10"] * 3 + ["40"] * 5 + ["20"] * 3 + ["30"]
    rows = [{**ROW, "Declaration ID": f"{n:08}", "Office ID": it} for n, it in enumerate(offices)]
    # The groups are computed over all files together.
    files = [written(tmp_path, *rows[::2]).rename(tmp_path / "even.csv"), written(tmp_path, *rows[1::2])]
    _, whole, _ = convert(what, *files)
    assert len(whole) == len(rows)
    for number, group in enumerate([{"40"}, {"10", "13"}, {"20", "30"}], 1):
        expected = [it for it in whole if it["office"] in group]
        assert convert(what, *files, "--part", f"{number}/3") == (0, expected, [])
    assert convert(what, *files, "--part", "1/1") == (0, whole, [])


def test_a_bad_row_is_reported_by_exactly_one_part(tmp_path: Path) -> None:
    file = written(tmp_path, ROW, ROW, {**ROW, "Office ID": "20"})
    file.write_text(file.read_text() + "12345678\n")
    parts = [convert("declarations", file, "--part", it) for it in ("1/2", "2/2")]
    assert [(status, len(good), len(bad)) for status, good, bad in parts] == [(0, 2, 0), (1, 1, 1)]


def test_impossible_parts_are_refused(tmp_path: Path) -> None:
    file = written(tmp_path, ROW)
    for part in ("0/4", "5/4", "1/0", "2", "a/b", "1/2/3"):
        status, records, errors = convert("declarations", file, "--part", part)
        assert (status, records) == (2, [])
        assert "is not K/N" in errors[-1]
    status, records, errors = convert("declarations", file, "--part", "1/2")
    assert (status, records) == (2, [])
    assert "cannot split 1 offices into 2 groups" in errors[-1]
    other = tmp_path / "other.csv"
    other.write_text("a,b\n1,2\n")
    for unusable in (other, tmp_path / "none.csv"):
        status, records, (error,) = convert("declarations", file, unusable, "--part", "1/1")
        assert (status, records) == (1, [])
        assert error.startswith(f"{unusable}: ")


@pytest.mark.parametrize("what", CONVERTERS)
def test_the_whole_data_set_is_valid(what: str) -> None:
    files = [DATA / f"df_syn_{part}_eng.csv" for part in ("train", "valid")]
    if not all(it.exists() for it in files):
        pytest.skip(f"the data set is not in {DATA}: set PRECINTO_DATA to its folder")
    status, records, errors = convert(what, *files)
    assert (status, errors, len(records)) == (0, [], 45519)
    if what == "control-results":
        assert Counter(it["result"] for it in records) == {"A1": 35701, "A5": 9346, "B1": 472}
    schema = validator(what)
    assert [it["reference"] for it in records if not schema.is_valid(it)] == []
    codes = {code for it in records for code in codes_of(it)}
    assert [it for it in codes if not is_known(*it)] == []
