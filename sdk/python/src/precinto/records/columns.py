"""The columns of a table of control results, and the rows of one result.

docs/reference/RECORDS.md describes the columns. Their names and order are public: append new ones.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import Any

from precinto._conveyances import RESULT_COLUMNS
from precinto.decode import _is_unknown
from precinto.records.types import Category, ControlResult, Finding, WithdrawalReason


@dataclass(frozen=True, slots=True)
class Choice:
    """The type of a column that has one of a few words."""

    values: Sequence[str]
    ordered: bool = False


Kind = str | Choice
"""The type of a column: a `Choice`, or the name of a pandas type.

A name is only a string, so code that verifies a CSV table need not import pandas.
"""
Cell = Callable[[Callable[[], object]], object]
"""A hook around the computation of each cell. It is passed a function that computes the value, and returns
the value to use.
"""

TIME = "datetime64[ms, UTC]"
DATE = "datetime64[s]"
TEXT = "string"

_SEVERITIES = ("minor", "major", "serious")
_SEVERITY = Choice(_SEVERITIES, ordered=True)
_VERDICT = Choice(["right", "wrong"])
_ROLES = ("importer", "exporter", "declarant", "seller", "buyer", "carrier", "courier")
_CHECKED_FIELDS = (
    "hs",
    "national_code",
    "description",
    "origin",
    "quantity",
    "net_mass",
    "value",
    "preference",
    "procedure",
    "duty_rate",
    "tax_rate",
    "documents",
    "operators",
)


@dataclass(frozen=True, slots=True)
class _RowData:
    """The data of one row. Any field may be absent, because an agreement can withhold it."""

    result: ControlResult
    document: Mapping[str, Any]
    line: Mapping[str, Any] | None = None


_CellFunction = Callable[[_RowData], object]
_Columns = dict[str, tuple[Kind, _CellFunction]]
"""Type and value of each column, by name."""


def _value_at(fields: Any, path: str) -> Any:
    for name in path.split("/"):
        fields = None if fields is None else fields.get(name)
    return fields


def _entries(row: _RowData, path: str, **required_values: object) -> list[Any]:
    """Returns the entries of a list in the document whose fields have the specified values."""
    entries: list[Any] = _value_at(row.document, path) or []
    for name, value in required_values.items():
        entries = [it for it in entries if it and it.get(name) == value]
    return entries


def _values_for_line(row: _RowData, path: str, field: str) -> list[Any]:
    """Returns `field` of each entry at `path` that refers to the row's declaration line."""
    number = _value_at(row.line, "line")
    return [_value_at(it, field) for it in _entries(row, path, line=number)] if number else []


def _join_with_commas(words: Iterable[str | None]) -> str | None:
    return ",".join(word for word in words if word) or None


def _join_distinct(words: Iterable[str | None]) -> str | None:
    return _join_with_commas(dict.fromkeys(words))


def _highest(severities: Iterable[str | None]) -> str | None:
    # An unknown severity might be the highest, so it must not hide behind a known one.
    ranks = {it: rank for rank, it in enumerate(_SEVERITIES)}
    return max(filter(None, severities), key=lambda it: ranks.get(it, len(ranks)), default=None)


def _field(path: str, kind: Kind = TEXT) -> tuple[Kind, _CellFunction]:
    return kind, lambda row: _value_at(row.document, path)


def _line_field(path: str, kind: Kind = TEXT) -> tuple[Kind, _CellFunction]:
    return kind, lambda row: _value_at(row.line, path)


def _codes(path: str) -> tuple[Kind, _CellFunction]:
    return TEXT, lambda row: _join_with_commas(_entries(row, path))


def _time(path: str) -> tuple[Kind, _CellFunction]:
    return TIME, lambda row: (it := _value_at(row.document, path)) and _parse_time(it).astimezone(UTC)


def _parse_time(text: str) -> datetime:
    # RFC 3339 allows a lower-case `t` and `z`.
    return datetime.fromisoformat(text.upper())


def _identifiers(scheme: str) -> tuple[Kind, _CellFunction]:
    return TEXT, lambda row: _join_distinct(
        it.get("value") for it in _entries(row, "identifiers", scheme=scheme)
    )


def _list_column(path: str, field: str, **required_values: object) -> tuple[Kind, _CellFunction]:
    """Returns a column whose cell joins `field` of each entry of the list at `path`, separated by `|`.

    An entry without the field gives an empty item. So the second item, for example, belongs to the same
    entry in every column that is built from that list. If `field` is empty, the entries are the items.
    """

    def value(row: _RowData) -> str | None:
        entries = _entries(row, path, **required_values)
        items = [str((_value_at(it, field) if field else it) or "") for it in entries]
        if not any(items):
            return None
        return "|".join([it.replace("\\", "\\\\").replace("|", "\\|") for it in items])

    return TEXT, value


def _verdict(field: str) -> tuple[Kind, _CellFunction]:
    path = f"checked/{field}/verdict"
    return _VERDICT, lambda row: None if (it := _value_at(row.line, path)) == "not-checked" else it


def _is_labelled(row: _RowData) -> bool:
    """Whether the result has a usable finding: it is not withdrawn, and the goods were inspected."""
    return row.result.finding is not Finding.NOT_VERIFIED and row.result.withdrawn is None


def _category(category: Category) -> tuple[Kind, _CellFunction]:
    def value(row: _RowData) -> bool | None:
        if not _is_labelled(row):
            return None
        # An unknown finding might mean that nobody inspected the goods, so it rules out no category.
        return category in row.result.categories or (None if _is_unknown(row.result.finding) else False)

    return "boolean", value


_RESULT_COLUMNS: _Columns = {
    "member": (TEXT, lambda row: row.result.member),
    "id": (TEXT, lambda row: row.result.id),
    "version": ("int64", lambda row: row.result.version),
    "transaction": (TEXT, lambda row: row.result.transaction),
    "commitment": (TEXT, lambda row: row.result.commitment),
    "recorded": (TIME, lambda row: row.result.recorded),
    "withdrawn": (
        Choice([it.value for it in WithdrawalReason]),
        lambda row: row.result.withdrawn and row.result.withdrawn.value,
    ),
    "partial": ("bool", lambda row: row.result.partial),
    "finding": (
        Choice([it.value for it in Finding if it is not Finding.NOT_VERIFIED]),
        lambda row: row.result.finding.value if _is_labelled(row) else None,
    ),
    **{f"category_{it.value}": _category(it) for it in Category},
    "irregularities": (
        TEXT,
        lambda row: _join_distinct(_value_at(it, "type") for it in _entries(row, "irregularities")),
    ),
    **{it: _identifiers(it) for it in ("container", "mrn", "ucr", "parcel")},
    "reference": _field("reference"),
    "kind": _field("kind", Choice(["control", "dismissal", "post-clearance"])),
    "controlled": _time("controlled"),
    "entered": _time("entered"),
    "office": _field("office"),
    "place": _field("place"),
    "direction": _field("direction", Choice(["import", "export", "transit"])),
    "transport_mode": _field("transport_mode"),
    "departure": _field("route/departure"),
    "destination": _field("route/destination"),
    "hs_edition": _field("hs_edition"),
    "selection": _field("selection/reason"),
    "rule": _field("selection/rule"),
    "model": _field("selection/model"),
    "score": _field("selection/score"),
    "result": _field("result"),
    "recovered": _field("recovered/amount"),
    "recovered_currency": _field("recovered/currency"),
    "method": _field("author/method"),
    "confidence": _field("author/confidence", Choice(["low", "medium", "high"], ordered=True)),
}

_LINE_COLUMNS: _Columns = {
    "line": _line_field("line", "Int64"),
    "hs": _line_field("hs"),
    "national_code": _line_field("national_code"),
    "description": _line_field("description"),
    "origin": _line_field("origin"),
    "quantity": _line_field("quantity/amount"),
    "unit": _line_field("quantity/unit"),
    "net_mass": _line_field("net_mass"),
    "value": _line_field("value/amount"),
    "currency": _line_field("value/currency"),
    **{f"{it}_verdict": _verdict(it) for it in _CHECKED_FIELDS},
    **{f"{it}_found": _line_field(f"checked/{it}/found") for it in _CHECKED_FIELDS},
    "line_irregularities": (
        TEXT,
        lambda row: _join_distinct(_values_for_line(row, "irregularities", "type")),
    ),
}

_RESULT_DETAILS: _Columns = {
    "usable": ("bool", lambda row: row.result.document is not None and row.result.withdrawn is None),
    "agreements": (
        TEXT,
        lambda row: row.result.sharing and _join_with_commas(row.result.sharing.agreements),
    ),
    "purposes": (TEXT, lambda row: row.result.sharing and _join_with_commas(row.result.sharing.purposes)),
    "keep_until": (TIME, lambda row: row.result.sharing and row.result.sharing.keep_until),
    "controlled_day": (DATE, lambda row: (it := row.document.get("controlled")) and _parse_time(it).date()),
    "controlled_local": _field("controlled"),
    "chapter": (TEXT, lambda row: f"{row.result.chapter:02}" if row.result.chapter else None),
    "via": _codes("route/via"),
    **{
        name: _list_column("operators", field, role=role)
        for role in _ROLES
        for name, field in ((role, "value"), (f"{role}_scheme", "scheme"))
    },
    "suspicion_type": _list_column("selection/suspicions", "type"),
    "suspicion_line": _list_column("selection/suspicions", "line"),
    "suspicion_verdict": _list_column("selection/suspicions", "verdict"),
    "controls": _codes("controls"),
    "seals": _field("seals", Choice(["intact", "broken", "missing", "none-expected"])),
    "severity": (
        _SEVERITY,
        lambda row: _highest(_value_at(it, "severity") for it in _entries(row, "irregularities")),
    ),
    **{
        f"irregularity_{it}": _list_column("irregularities", it)
        for it in ("type", "severity", "national_code", "line", "goods", "hs")
    },
    "irregularity_quantity": _list_column("irregularities", "quantity/amount"),
    "irregularity_unit": _list_column("irregularities", "quantity/unit"),
    "drug": _list_column("irregularities", "drug/type"),
    **{
        f"drug_{it}": _list_column("irregularities", f"drug/{it}") for it in ("form", "purity", "packaging")
    },
    "concealment": _list_column("irregularities", "concealment"),
    "measures": _codes("measures"),
    "author": _field("author/pseudonym"),
}
"""Per-result columns that come after the columns of `_LINE_COLUMNS`."""

_LINE_DETAILS: _Columns = {
    "line_severity": (_SEVERITY, lambda row: _highest(_values_for_line(row, "irregularities", "severity"))),
    "line_suspicions": (
        TEXT,
        lambda row: _join_distinct(_values_for_line(row, "selection/suspicions", "type")),
    ),
}

_CONVEYANCE_COLUMNS: _Columns = {
    heading: _list_column(name, field)
    for name, fields in RESULT_COLUMNS.items()
    for heading, field in fields.items()
}
"""Per-result columns that come after all others."""

LEDGER = (
    *(
        "member",
        "id",
        "version",
        "transaction",
        "commitment",
        "recorded",
        "withdrawn",
        "finding",
        "chapter",
    ),
    *(f"category_{it.value}" for it in Category),
)
"""Columns whose values depend only on the ledger entry."""
AMOUNTS = ("score", "recovered", "quantity", "net_mass", "value", "net_mass_found")
"""Columns whose text is one decimal number."""
_AMOUNT_LISTS = ("irregularity_quantity", "drug_purity")
"""Columns whose text is a list of decimal numbers, separated by `|`."""
TERMS = ("partial", "usable", "agreements", "purposes", "keep_until")
"""Columns that describe the exporting node's copy of the record."""
CAUSE = "cause"
"""The column that an incremental export adds: the reason why a row is not usable."""


def _cause_position(*, lines: bool) -> int:
    """Returns the index of `CAUSE`, which columns of later releases must not move."""
    return list(kinds(lines=lines)).index(next(iter(_CONVEYANCE_COLUMNS)))


def kinds(*, lines: bool) -> dict[str, Kind]:
    """Returns the type of each column, in the order of the table."""
    groups = (
        (_RESULT_COLUMNS, _LINE_COLUMNS, _RESULT_DETAILS, _LINE_DETAILS, _CONVEYANCE_COLUMNS)
        if lines
        else (_RESULT_COLUMNS, _RESULT_DETAILS, _CONVEYANCE_COLUMNS)
    )
    return {name: kind for group in groups for name, (kind, _) in group.items()}


def dtype(kind: Kind) -> Any:
    """Returns the pandas type of a column."""
    import pandas as pd  # noqa: PLC0415 - pandas is optional

    return pd.CategoricalDtype(list(kind.values), kind.ordered) if isinstance(kind, Choice) else kind


def rows(result: ControlResult, *, lines: bool, cell: Cell | None = None) -> Iterator[tuple[object, ...]]:
    """Yields the rows of a result, at least one, in the order of `kinds`."""

    def values(columns: _Columns, row: _RowData) -> list[object]:
        if cell is None:
            return [value(row) for _, value in columns.values()]
        return [cell(partial(value, row)) for _, value in columns.values()]

    document = {} if result.document is None else result.document
    if result.withdrawn:
        # Keep only the reference, so that no present or future column can show withdrawn data.
        document = {"reference": document.get("reference")}
    result_row = _RowData(result, document)
    leading_cells = values(_RESULT_COLUMNS, result_row)
    details = values(_RESULT_DETAILS, result_row)
    conveyances = values(_CONVEYANCE_COLUMNS, result_row)
    if not lines:
        yield (*leading_cells, *details, *conveyances)
        return
    for line in document.get("lines") or [None]:
        row = _RowData(result, document, line)
        line_cells = values(_LINE_COLUMNS, row)
        yield (*leading_cells, *line_cells, *details, *values(_LINE_DETAILS, row), *conveyances)
