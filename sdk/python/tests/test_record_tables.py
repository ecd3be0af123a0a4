"""Tests the conversion of table rows to records, and of control results to data frames."""

from __future__ import annotations

import csv
import json
import math
from collections.abc import Iterator
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from typing import Any

import httpx
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from precinto import BatchMode, Client, ControlResult, Finding, Outcome, PrecintoError, WithdrawalReason
from precinto.frames import control_results_frame
from precinto.records import TableError, read_table
from precinto.records.importing import run_import
from precinto.records.options import TYPES, parse
from precinto.records.preview import upload
from precinto.records.tables import _BOOLEANS, _DECIMALS, _INTEGERS
from test_records import cells_of

SCHEMAS = Path(__file__).parents[3] / "schemas/records"
GOOD = SCHEMAS / "control-result/examples/good"
EXAMPLES = sorted(it for name in TYPES for it in SCHEMAS.glob(f"{name}/examples/good/*.json"))


def kinds(schema: dict[str, Any], form: dict[str, Any], place: str = "") -> Iterator[tuple[str, str]]:
    """Lists the column name and the JSON type of each field of a schema."""
    if "$ref" in form:
        form = {**schema["$defs"][form["$ref"].rpartition("/")[2]], **form}
    for name, part in form.get("properties", {}).items():
        yield from kinds(schema, part, f"{place}/{name}")
    if "items" in form:
        yield from kinds(schema, form["items"], f"{place}/0")
    if "properties" not in form and "items" not in form:
        is_decimal = "(\\.[0-9]{1,9})?" in form.get("pattern", "")
        yield place[1:], "decimal" if is_decimal else form.get("type", "string")


@pytest.mark.parametrize("record_type", TYPES)
def test_what_is_no_text_is_that_of_the_schema(record_type: str) -> None:
    schema = json.loads(max((SCHEMAS / record_type).glob("*.json")).read_text())
    fields = dict(kinds(schema, schema))
    other = {"integer": _INTEGERS, "boolean": _BOOLEANS, "decimal": _DECIMALS}
    for kind, columns in other.items():
        assert {it for it in fields if columns.fullmatch(it)} == {it for it in fields if fields[it] == kind}
    assert set(fields.values()) <= {"string", *other}


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda it: it.stem)
def test_every_record_can_be_a_row(example: Path, tmp_path: Path) -> None:
    document = json.loads(example.read_text())
    cells = cells_of(document)
    table = tmp_path / "t.csv"
    with table.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([cells, cells.values()])
    assert [it.document for it in read_table(table)] == [document]


def test_rows_become_documents(tmp_path: Path) -> None:
    table = tmp_path / "t.csv"
    table.write_text(
        "\ufeffreference ;lines/0/hs;identifiers/0/value;identifiers/2/value;lines/0/line;lines/1/line;;\n"
        'A;0803;;"7;8";1;;;\n\nB;;;;;x\n;;;;;\n  \n',
        encoding="utf-8",
    )
    first, second = read_table(table)
    assert first.document == {
        "reference": "A",
        "lines": [{"hs": "0803", "line": 1}],
        "identifiers": [{"value": "7;8"}],
    }
    assert (second.number, second.document) == (4, {"reference": "B", "lines": [{"line": "x"}]})
    # A JSON pointer in the node's error maps to a column, even if the field is absent.
    assert first.column("/identifiers/0/value") == "identifiers/2/value"
    assert second.column("/lines/0/line") == "lines/1/line"
    assert second.column("/lines/0/hs") == "lines/1/hs"
    assert second.column("/selection/reason") == "selection/reason"


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (b"a,b,a\n", "'a' appears twice"),
        (b"lines/0/hs,lines\n", "is nested in column 'lines'"),
        (b"a,/b\n", "expected the name of a field"),
        (b"a" + b"/a" * 5000 + b"\n", "expected the name of a field"),
        (b"a,b\n1\n", "row 2 has 1 cells, not 2"),
        (b"a,b,\n1,2,3\n", "row 2 has 3 cells, not 2"),
        (b"", "names of columns"),
        (b"a\n\xe9\n", "UTF-8"),
        (
            b"reference;lines/0/net_mass\nA;0.125\nB;24.000\n",
            "row 3, lines/0/net_mass: 24.000 is ambiguous",
        ),
        (b"reference\trecovered/amount\nA\t1.250\n", "write 1250 or 1.2500"),
        (b"reference,result\nA,A5\nB,A1\nA,A1\n", "rows 2 and 4 have the same reference 'A'"),
        (b"number,file/sha256\n1,ab\n1,cd\n2,cd\n", "rows 3 and 4 have the same file/sha256"),
        (b'a\n"x\n', "not a valid CSV file"),
    ],
)
def test_what_is_no_table_of_records_is_refused(tmp_path: Path, text: bytes, said: str) -> None:
    (tmp_path / "t.csv").write_bytes(text)
    with pytest.raises(TableError, match=said):
        list(read_table(tmp_path / "t.csv"))


def test_parquet_keeps_what_was_written(tmp_path: Path) -> None:
    table = tmp_path / "t.parquet"
    columns = {
        "lines/0/line": [1.0, None],
        "lines/0/net_mass": [Decimal("1250.50"), None],
        "recovered/amount": [0.1, math.nan],
        "controlled": [datetime(2026, 3, 14, 9, 30, tzinfo=UTC), None],
        "issued": [date(2026, 3, 14), None],
        "hs": [80390, None],
        "reference": ["A", "B"],
    }
    pq.write_table(pa.table(columns), table)
    first, second = read_table(table)
    assert first.document == {
        "lines": [{"line": 1, "net_mass": "1250.50"}],
        "recovered": {"amount": "0.1"},
        "controlled": "2026-03-14T09:30:00+00:00",
        "issued": "2026-03-14",
        "hs": 80390,
        "reference": "A",
    }
    assert second.document == {"reference": "B"}
    pq.write_table(pa.table({"controls": [["10"]]}), table)
    with pytest.raises(TableError, match="controls/0"):
        list(read_table(table))
    table.write_text("reference\n")
    with pytest.raises(TableError, match="not a valid Parquet file"):
        list(read_table(table))


def test_a_point_is_the_decimal_sign_between_commas(tmp_path: Path) -> None:
    (tmp_path / "t.csv").write_text("reference,lines/0/net_mass\nA,24.000\n")
    (row,) = read_table(tmp_path / "t.csv")
    assert row.document["lines"] == [{"net_mass": "24.000"}]


def test_parquet_numbers_are_plain_decimals(tmp_path: Path) -> None:
    table = tmp_path / "t.parquet"
    columns = {
        "lines/0/net_mass": [24000, None],
        "selection/score": pa.array([0.1, math.nan], pa.float32()),
        "recovered/amount": [0.00001, 1e16],
        "goods/weight": [None, Decimal("1250.50")],
        "issued": [date(2026, 3, 14), None],
    }
    pq.write_table(pa.table(columns), table)
    first, second = (it.document for it in read_table(table))
    assert (first["lines"], first["selection"]) == ([{"net_mass": "24000"}], {"score": "0.1"})
    assert (first["recovered"], second["recovered"]) == ({"amount": "0.00001"}, {"amount": f"{10**16}"})
    assert upload(table).decode().splitlines() == [
        "",
        '{"lines/0/net_mass":24000,"selection/score":0.1,"recovered/amount":0.00001,"goods/weight":null,'
        '"issued":"2026-03-14"}',
        '{"recovered/amount":10000000000000000,"goods/weight":1250.50}',
    ]


def test_the_noise_of_parquet_floats_is_dropped(tmp_path: Path) -> None:
    table = tmp_path / "t.parquet"
    pq.write_table(pa.table({"goods/weight": [3.3000000000000003, 1234567.123456789, 1 / 3]}), table)
    weights = [it.document["goods"]["weight"] for it in read_table(table)]
    assert weights == ["3.3", "1234567.123456789", "0.333333333333333"]
    assert b":3.3}" in upload(table)


def result(name: str, finding: Finding, withdrawn: WithdrawalReason | None = None) -> ControlResult:
    return ControlResult(
        member="uy-dna",
        id=name,
        version=2,
        transaction="ab",
        recorded=datetime(2026, 3, 15, tzinfo=UTC),
        withdrawn=withdrawn,
        commitment="cd",
        schema="ef",
        tags=(),
        endorsed_by=(),
        document=json.loads((GOOD / f"{name}.json").read_text()),
        month="2026-03",
        finding=finding,
        chapter=8,
        categories=(),
    )


def test_what_nobody_looked_at_is_missing_and_not_negative() -> None:

    results = [
        result("rice-as-declared", Finding.CONFORMING),
        result("dismissed-suspicion", Finding.NOT_VERIFIED),
        result("cocaine-in-reefer", Finding.DISCREPANCY, WithdrawalReason.OVERTURNED),
        result("cocaine-in-reefer", Finding.DISCREPANCY),
    ]
    frame = control_results_frame(results)
    assert frame["finding"].isna().tolist() == [False, True, True, False]
    assert "not-verified" not in frame["finding"].cat.categories
    assert frame["category_narcotics"].isna().tolist() == [False, True, True, False]
    last = frame.iloc[3]
    assert (last["id"], last["version"], last["transaction"], last["commitment"]) == (
        "cocaine-in-reefer",
        2,
        "ab",
        "cd",
    )
    assert (last["container"], last["score"]) == ("CSQU 305438-3", "0.87")
    assert last["controlled"].isoformat() == "2026-03-14T08:30:00+00:00"

    (line,) = control_results_frame(results[3:], lines=True).to_dict("records")
    assert (line["hs"], line["net_mass"], line["hs_verdict"]) == ("080390", "19440.5", "right")
    assert line["origin_verdict"] != line["origin_verdict"]
    assert control_results_frame([]).dtypes.equals(frame.dtypes)


def test_documents_go_in_requests_that_a_node_reads() -> None:
    sizes = []

    def answer(request: httpx.Request) -> httpx.Response:
        records = json.loads(request.content)["records"]
        sizes.append((len(records), len(request.content) < 4 << 20))
        return httpx.Response(200, json={"results": [{"outcome": "good"} for _ in records]})

    large = {"x": "ñ" * 500_000}
    small = {"x": "\ud800"}
    with Client("http://node", "t", http=httpx.MockTransport(answer)) as client:
        filed = client.control_results.file([*[large] * 4, *[small] * 600], mode=BatchMode.CHECK)
    assert {it.outcome for it in filed} == {Outcome.GOOD}
    # The requests are concurrent, so their order varies.
    assert sorted(sizes) == [(3, True), (101, True), (250, True), (250, True)]


def test_an_answer_that_is_no_record_is_an_error() -> None:
    answers = httpx.MockTransport(lambda _: httpx.Response(200, json={"id": "1"}))
    with (
        Client("http://node", "t", http=answers) as client,
        pytest.raises(PrecintoError, match="not a valid record"),
    ):
        client.control_results.show("1")


def test_the_partners_without_a_rate_come_only_from_a_complete_summary() -> None:
    left_out = {"indexing": False, "left_out": [{"member": "uy-dna", "count": 3}]}
    counting = {"indexing": True, "left_out": []}
    summaries = iter([counting, left_out, counting, {"indexing": False}])
    node = httpx.MockTransport(lambda _: httpx.Response(200, json=next(summaries)))
    with Client("http://node", "t", http=node) as client:
        assert client.control_results.left_out_of_rates() == {"uy-dna": 3}
        with pytest.raises(PrecintoError, match="still counting"):
            client.control_results.left_out_of_rates(wait=0)
        with pytest.raises(PrecintoError, match="the node is older"):
            client.control_results.left_out_of_rates()


def test_the_command_names_its_flags_where_the_node_names_options(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    errors = [
        {
            "line": 2,
            "field": "at",
            "value": "460",
            "reason": "is old",
            "hint": "state the format",
            "remedy": {"option": "date_format", "values": ["excel", "%d %m"], "all": False},
            "code": "serial-date",
        },
        {
            "line": 2,
            "field": "result",
            "value": "Z9",
            "reason": "Z9 is odd",
            "hint": "",
            "code": "unknown-code",
        },
    ]
    rows = [{"lines": [2], "errors": errors}, {"lines": [3], "errors": [{**errors[1], "line": 3}]}]
    preview = {
        "format": "CSV",
        "heading_line": 1,
        "fields": [],
        "unread": [],
        "rows": rows,
        "total_rows": 1,
    }
    table = tmp_path / "t.csv"
    table.write_text("at\n460\n")
    command = ["import", "control-result", str(table), "--node", "-", "--token-file", "-"]
    node = httpx.MockTransport(lambda _: httpx.Response(200, json=preview))
    with Client("http://node", "t", http=node) as client:
        assert run_import(client, parse(command)) == 1
    assert capsys.readouterr().err.splitlines() == [
        'row 2, at: "460" is old; state the format: '
        "--date-format excel or --date-format '%d %m' [serial-date]",
        "row 2, result: Z9 is odd [unknown-code] [2 rows in all]",
    ]


def test_a_node_without_the_import_route_gets_locally_read_documents(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def answer(request: httpx.Request) -> httpx.Response:
        if request.url.path.startswith("/v1/imports/"):
            assert json.loads(request.content) == {"file": ""}
            return httpx.Response(404, json={"code": "unknown-path", "detail": "", "hint": ""})
        assert "complete" not in request.url.params
        form = json.loads(request.content)
        outcome = "good" if form["mode"] == "check" else "filed"
        return httpx.Response(200, json={"results": [{"outcome": outcome} for _ in form["records"]]})

    table = tmp_path / "t.csv"
    table.write_text("reference\n" + "".join(f"{number:0200}\n" for number in range(100)))
    command = ["import", "control-result", str(table), "--node", "-", "--token-file", "-"]
    with Client("http://node", "t", http=httpx.MockTransport(answer)) as client:
        assert run_import(client, parse(command)) == 0
        with pytest.raises(TableError, match="release does not read tables"):
            run_import(client, parse([*command, "--zone", "UTC"]))
    shown, problems = capsys.readouterr()
    assert shown == f"{table}: 100 filed, 0 unchanged, 0 refused\n"
    assert "reading it locally" in problems
