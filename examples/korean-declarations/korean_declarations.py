"""Converts the open Korean customs data set to declarations and control results, as JSON Lines.

Each CSV row is one inspected item of a declaration. The row becomes a declaration, which a model scores,
and a control result, from which a model learns. Both have the same identifier. Fields that the source lacks
are omitted. If the schema requires such a field, it gets a placeholder, and the control result's remarks
say so. An invalid row is reported, and the other rows are still converted.
"""

from __future__ import annotations

import argparse
import csv
import json
import re
import sys
from collections import Counter
from collections.abc import Callable, Container, Iterator, Mapping
from datetime import date
from decimal import Decimal
from pathlib import Path
from typing import Any

REMARKS = (
    "Synthetic: computed (CTGAN) from declarations that Korea Customs Service inspected in 2020 and 2021;"
    " no real consignment. The source does not tell when and how the goods were controlled, why they were"
    " selected, what kind of irregularity was found, what was recovered, and of which HS edition its codes"
    " are (2017 was in force). It has inspected goods only. The result can be looked up from HS code,"
    " countries and mass, which no real data allows: do not judge a model by these records."
)
"""The limits of the data. Every control result includes them, because records are shared one by one."""

UNKNOWN_OFFICER = "0" * 32
"""A placeholder for the officer's pseudonym, because the source names no officer."""
NO_COUNTRY = "ZZ"
TRANSPORT = {"10": "1", "20": "2", "30": "3", "40": "4", "50": "5", "90": "9"}
"""Maps the Korean codes for the mode of transport to those of UN/ECE Recommendation 19."""
RESULTS = {("0", "0"): ("A1", None), ("1", "1"): ("A5", "major"), ("1", "2"): ("B1", "serious")}
"""Result and severity, by `Fraud` and `Critical Fraud` (which "may threaten the public safety")."""
OPERATORS = {
    "Importer ID": "importer",
    "Declarant ID": "declarant",
    "Seller ID": "seller",
    "Courier ID": "courier",
}

COLUMNS = (
    "Declaration ID",
    "Date",
    "Office ID",
    "Process Type",
    "Import Type",
    "Import Use",
    "Payment Type",
    "Mode of Transport",
    *OPERATORS,
    "HS6 Code",
    "Country of Departure",
    "Country of Origin",
    "Tax Rate",
    "Tax Type",
    "Country of Origin Indicator",
    "Net Mass",
    "Item Price",
    "Fraud",
    "Critical Fraud",
)
"""All columns of the data set."""


class RowError(Exception):
    """A row that is not a valid declaration of this data set."""


def declaration(row: Mapping[str, str]) -> dict[str, Any]:
    """The declaration of a row (`schemas/declaration`); `RowError` names the column that is wrong."""
    procedure = [
        _matching(row, "Process Type", "[A-Z]"),
        _matching(row, "Import Type", r"\d{1,3}"),
        _matching(row, "Import Use", r"\d\d"),
    ]
    line = {
        **_line(row),
        "origin_mark": _matching(row, "Country of Origin Indicator", "[A-Z]"),
        "preference": _matching(row, "Tax Type", "[A-Z0-9]{1,10}"),
        "duty_rate": _matching(row, "Tax Rate", r"\d{1,4}(\.\d{1,9})?"),
    }
    return {
        "reference": _matching(row, "Declaration ID", r"\d{8}"),
        "accepted": _midnight(row),
        "procedure": "-".join(procedure),
        "payment": _matching(row, "Payment Type", r"\d{1,2}"),
        **_consignment(row),
        "lines": [line],
    }


def control_result(row: Mapping[str, str]) -> dict[str, Any]:
    """The control result of a row; `RowError` names the column that is wrong."""
    midnight = _midnight(row)
    label = row["Fraud"], row["Critical Fraud"]
    if label not in RESULTS:
        raise RowError(f"Fraud, Critical Fraud: {label[0]!r}, {label[1]!r} is not a valid combination")
    result, severity = RESULTS[label]
    record = {
        "reference": _matching(row, "Declaration ID", r"\d{8}"),
        "kind": "control",
        "controlled": midnight,
        "entered": midnight,
        **_consignment(row),
        "selection": {"reason": "officer"},
        "controls": ["40"],
        "result": result,
        "lines": [_line(row)],
        "author": {"pseudonym": UNKNOWN_OFFICER, "method": "goods", "remarks": REMARKS},
    }
    if severity:
        note = "The source tells no kind."
        record["irregularities"] = [{"type": "other", "severity": severity, "line": 1, "note": note}]
    return record


def _midnight(row: Mapping[str, str]) -> str:
    """Returns midnight, Korean time, of the declaration's day. The source has no time of day."""
    day = _matching(row, "Date", r"\d{4}-\d\d-\d\d")
    try:
        date.fromisoformat(day)
    except ValueError as error:
        raise RowError(f"Date: {error}") from None
    return f"{day}T00:00:00+09:00"


def _consignment(row: Mapping[str, str]) -> dict[str, Any]:
    """Returns the fields that a declaration and its control result have in common."""
    number = _matching(row, "Declaration ID", r"\d{8}")
    mode = _matching(row, "Mode of Transport", "|".join(TRANSPORT))
    return {
        "office": _matching(row, "Office ID", r"\d{2,3}"),
        "direction": "import",
        "identifiers": [{"scheme": "ucr", "value": f"KR{number}"}],
        "operators": [
            {"role": role, "scheme": "tin", "value": f"KR{_matching(row, column, '[A-Z0-9]{6,7}')}"}
            for column, role in OPERATORS.items()
            if row[column]
        ],
        "transport_mode": TRANSPORT[mode],
        "route": {**_country(row, "Country of Departure", "departure"), "destination": "KR"},
        "hs_edition": "2017",
    }


def _line(row: Mapping[str, str]) -> dict[str, Any]:
    line = {
        "line": 1,
        "hs": _matching(row, "HS6 Code", r"\d{6}"),
        **_country(row, "Country of Origin", "origin"),
    }
    # In the source, zero means that the value is unknown.
    if mass := _number(row, "Net Mass"):
        line["net_mass"] = f"{mass:f}"
    if price := _number(row, "Item Price"):
        line["value"] = {"amount": f"{price:f}", "currency": "KRW"}
    return line


def _matching(row: Mapping[str, str], column: str, form: str) -> str:
    value = row[column] or ""
    if not re.fullmatch(form, value, re.ASCII):
        raise RowError(f"{column}: {value[:40]!r} does not match the pattern {form}")
    return value


def _country(row: Mapping[str, str], column: str, field: str) -> dict[str, str]:
    country = _matching(row, column, "[A-Z]{2}")
    return {} if country == NO_COUNTRY else {field: country}


def _number(row: Mapping[str, str], column: str) -> Decimal:
    number = Decimal(_matching(row, column, r"\d{1,15}(\.\d{1,20})?"))
    # Digits after the second decimal place are floating-point noise.
    return number.quantize(Decimal("0.01"))


CONVERTERS = {"declarations": declaration, "control-results": control_result}
"""The function that converts a row, by output type."""


def read(path: Path, report: Callable[[str], None]) -> Iterator[tuple[int, dict[str, str]]]:
    """Yields the rows of a file with their line numbers; reports a file that has other columns."""
    # `utf-8-sig` skips the byte order mark that spreadsheets write.
    with path.open(encoding="utf-8-sig", newline="") as file:
        rows = csv.DictReader(file)
        if missing := [it for it in COLUMNS if it not in (rows.fieldnames or ())]:
            report(f"{path}: is not a file of the data set: missing column {', '.join(missing)}")
            return
        for row in rows:
            yield rows.line_num, row


def convert(
    what: str, path: Path, report: Callable[[str], None], offices: Container[str] | None = None
) -> Iterator[dict[str, Any]]:
    """Converts the rows of `offices` (default: all), and reports each invalid row with its line."""
    for line, row in read(path, report):
        if offices is None or _office(row) in offices:
            try:
                yield CONVERTERS[what](row)
            except RowError as error:
                report(f"{path}, line {line}: {error}")


def _office(row: Mapping[str, str]) -> str:
    return row["Office ID"] or ""  # A row that is too short has None.


def split(rows_by_office: Mapping[str, int], count: int) -> list[set[str]]:
    """Splits offices into groups: each office, largest first, joins the group with the fewest rows."""
    groups: list[set[str]] = [set() for _ in range(count)]
    for office in sorted(rows_by_office, key=lambda it: (-rows_by_office[it], it)):
        min(groups, key=lambda group: sum(rows_by_office[it] for it in group)).add(office)
    return groups


def _part(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"(\d+)/(\d+)", text, re.ASCII)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(f"{text!r} is not K/N with 1 <= K <= N, such as 2/4")
    return int(match[1]), int(match[2])


def main() -> int:
    """Runs the command, and returns its exit status."""
    parser = argparse.ArgumentParser(
        description="Convert the open Korean data set to declarations or control results (JSON Lines).",
        epilog="Exit status 1 if some rows could not be converted; those rows are reported and skipped.",
    )
    parser.add_argument("what", choices=CONVERTERS, help="type of record to generate")
    parser.add_argument("files", type=Path, nargs="+", help="df_syn_train_eng.csv and others")
    parser.add_argument(
        "--part", type=_part, metavar="K/N", help="write only the K-th of N groups of customs offices"
    )
    bad: list[str] = []
    args = parser.parse_args()
    try:
        offices = None
        if args.part:
            number, count = args.part
            rows_by_office: Counter[str] = Counter()
            for path in args.files:
                # A file with other columns would change the groups, so nothing is written.
                rows_by_office.update(_office(row) for _, row in read(path, sys.exit))
            if count > len(rows_by_office):
                parser.error(f"--part: cannot split {len(rows_by_office)} offices into {count} groups")
            offices = split(rows_by_office, count)[number - 1]
        for path in args.files:
            for record in convert(args.what, path, bad.append, offices):
                print(json.dumps(record))
    except (OSError, ValueError, csv.Error) as error:
        bad.append(f"{path}: {error}")
    print(*bad, sep="\n", end="\n" if bad else "", file=sys.stderr)
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
