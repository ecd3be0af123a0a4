"""Tables whose rows are records, with one column for each field, named by its path in the document.

The names are JSON pointers without the first slash: `reference`, `lines/0/hs`, `lines/1/hs`. The node
validates the values. This module refuses a table only if it cannot parse the table, or if the node would
accept a value that the author probably did not mean, such as `24.000` for twenty-four thousand.
"""

from __future__ import annotations

import csv
import json
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path
from typing import Any

from precinto.delimited import separator_of
from precinto.records.columns import _AMOUNT_LISTS

_INTEGERS = re.compile(
    r"(lines|irregularities|selection/suspicions)/\d+/line"
    r"|images/\d+/(bytes|width|height|bit_depth|energies/\d+)"
    r"|spectra/\d+/(bytes|points)|photos/\d+/bytes"
    r"|annotations/\d+/image|agreement/annotators"
    r"|items/\d+/number|file/bytes|rows"
)
"""Fields that are integers in the schemas of records."""

_BOOLEANS = re.compile(r"columns/\d+/key|open_finding")
"""Fields that are booleans in the schemas of records. All remaining fields are text."""

_DECIMALS = re.compile(
    r"(.+/)?(quantity|value)/amount|recovered/amount|selection/score|goods/weight|agreement/value"
    r"|lines/\d+/(net_mass|checked/net_mass/found)|irregularities/\d+/drug/purity"
    r"|images/\d+/resolution|spectra/\d+/(from|to)"
    r"|annotations/\d+/(confidence|shape/box/(x|y|width|height)|shape/polygon/\d+/[xy])"
)
"""Fields whose text is a decimal number."""
_AMBIGUOUS_NUMBER = re.compile(r"[1-9][0-9]{0,2}\.[0-9]{3}")
"""An ambiguous number such as `24.000`, whose point could be a thousands separator."""
_REFERENCE_COLUMNS = ("reference", "file/sha256", "number")
"""Columns that can identify a record. The first one that the table contains is used."""

_MAX_PATH_DEPTH = 16
"""Maximum depth of a column's path: twice that of the deepest field of a record."""
_MAX_DECIMALS = 9
"""Maximum number of decimal places in a record, and the scale of a decimal column."""
_MAX_WHOLE_DIGITS = 18
"""Maximum number of digits before the point in a record. A test compares both limits with the schemas."""
_FINAL_ZEROS = re.compile(r"(\.[0-9]*[1-9])0+\b|\.0+\b")
EXPORT_COLUMN = "precinto_export"
"""The column that marks an export of whole records (docs/using/EXPORT.md)."""
_MAX_DIGITS = 16
"""Maximum number of digits of an integer: that of 2^53 - 1, the limit of exact integers in JSON."""

_CELL_START = r"(?:^|(?<=[,;\t\r\n]))"
"""A position where a spreadsheet can begin a cell, whichever separator it splits the file at."""
_FORMULA_START = r"""(?=(?:['"]|[^\S\t\r\n])*[=+\-@\uff1d\uff0b\uff0d\uff20])"""
"""Matches the start of a formula (OWASP, CSV injection), even after spaces and quotes, or in full-width
characters. Text that looks escaped matches too: `'=1` becomes `''=1`. So removing one apostrophe always
restores the original text.
"""
_FORMULA = re.compile(_CELL_START + _FORMULA_START)
_ESCAPED = re.compile(_CELL_START + "'" + _FORMULA_START)
_SIGNED_NUMBER = re.compile(r"[+-][0-9]+(\.[0-9]+)?")
_MAX_CELL = 1 << 21
"""Maximum number of characters in a CSV cell, which exceeds the size of a whole record."""

Tree = dict[str, Any]
"""Nested fields by name. The keys of a list's entries are the numbers in the column names."""


class TableError(ValueError):
    """A file that is not a valid table of records. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class Row:
    """A row that is a record."""

    number: int
    """The row's number as in a spreadsheet: the first row below the headings is 2."""
    fields: Tree

    @property
    def document(self) -> dict[str, Any]:
        """The record's document. List entries whose cells are all empty are omitted."""
        return {name: _with_lists(it) for name, it in self.fields.items()}

    def column(self, pointer: str) -> str:
        """Returns the name of the column that supplies the document's value at a JSON pointer."""
        subtree: Any = self.fields
        names = []
        for name in pointer.split("/")[1:]:
            entries = _list_keys(subtree)
            is_list_index = entries is not None and name.isdecimal() and int(name) < len(entries)
            names.append(entries[int(name)] if entries and is_list_index else name)
            subtree = subtree.get(names[-1]) if isinstance(subtree, dict) else None
        return "/".join(names)


def read_table(path: Path) -> Iterator[Row]:
    """Yields the rows of a CSV file, or of a Parquet file (needs `precinto[parquet]`).

    CSV is in UTF-8, with commas, semicolons or tabs between its cells. An empty cell is a field that
    the record does not have; empty rows, and empty columns without a name at the end, are skipped.
    The apostrophes that `harmless` adds to CSV cells are removed. `Records.preview` reads more formats.

    Raises:
        TableError: the file is not such a table, its columns conflict, two rows have the same reference,
            or a file with semicolons or tabs has an ambiguous number such as `24.000`.

    """
    columns, rows = read_cells(path)
    if EXPORT_COLUMN in columns:
        raise TableError(f"{path}: is an export of records; import it with `precinto record import`")
    may_group_thousands = not is_parquet(path) and _separator(path) != ","
    reference_column = next((it for it in _REFERENCE_COLUMNS if it in columns), None)
    row_by_reference: dict[object, int] = {}
    for number, values in rows:
        fields: Tree = {}
        for column, value in zip(columns, values, strict=True):
            field_value = _record_value(column, value)
            if field_value is not None:
                if (
                    may_group_thousands
                    and _AMBIGUOUS_NUMBER.fullmatch(str(field_value))
                    and _DECIMALS.fullmatch(column)
                ):
                    raise TableError(
                        f"{path}: row {number}, {column}: {field_value} is ambiguous, because the point can"
                        f" separate thousands; write {str(field_value).replace('.', '')} or {field_value}0"
                    )
                if (
                    column == reference_column
                    and (first := row_by_reference.setdefault(field_value, number)) != number
                ):
                    raise TableError(
                        f"{path}: rows {first} and {number} have the same {column} {field_value!r};"
                        " write each record in one row"
                    )
                *parents, last = column.split("/")
                subtree = fields
                for name in parents:
                    subtree = subtree.setdefault(name, {})
                subtree[last] = field_value
        if fields.get("kind") == "dismissal":
            # A dismissal is a suspicion that was dropped without an inspection. Its field `controls` (the
            # inspections) must be an empty list, which a cell cannot express. `Row.document` turns this
            # empty dictionary into that list.
            fields.setdefault("controls", {})
        if fields:
            yield Row(number, fields)


def is_parquet(path: Path) -> bool:
    """Whether a file has the name of a Parquet file."""
    return path.suffix.lower() == ".parquet"


def plain_number(value: float | Decimal) -> str:
    """Returns a number without an exponent; for a float, the fewest digits that identify it.

    A float with more decimals than a record can have is cut to its 15 reliable digits: 1.1 * 3 gives 3.3.
    """
    text = f"{Decimal(str(value)):f}"
    if isinstance(value, float) and len(text.partition(".")[2]) > _MAX_DECIMALS:
        return f"{Decimal(f'{value:.15g}'):f}"
    return text


def is_number_field(column: str) -> bool:
    """Whether the field at this path is an amount or a count, and not a code."""
    return bool(_DECIMALS.fullmatch(column) or _INTEGERS.fullmatch(column))


def read_cells(
    path: Path, *, as_fields: bool = True
) -> tuple[list[str], Iterator[tuple[int, Sequence[object]]]]:
    """Returns the column names of a CSV or Parquet file, and its non-empty rows with their numbers.

    With `as_fields`, the names must be paths of fields.
    """
    cells = _parquet_cells(path) if is_parquet(path) else _csv_cells(path)
    return headed(path, cells, as_fields=as_fields)


def headed(
    path: Path, cells: Iterator[Sequence[object]], *, as_fields: bool = True
) -> tuple[list[str], Iterator[tuple[int, Sequence[object]]]]:
    """Splits any file's rows into column names (the first row) and numbered rows, like `read_cells`."""
    columns = [str(it) for it in next(cells, ())]
    if not columns:
        raise TableError(f"{path}: expected the names of columns in the first row")
    duplicates = [name for name, count in Counter(columns).items() if count > 1]
    if duplicates:
        raise TableError(f"column {duplicates[0]!r} appears twice")
    if as_fields:
        _check_columns(columns)

    def rows() -> Iterator[tuple[int, Sequence[object]]]:
        for number, values in enumerate(cells, 2):
            if not values:
                continue
            if len(values) != len(columns):
                raise TableError(f"{path}: row {number} has {len(values)} cells, not {len(columns)}")
            yield number, values

    return columns, rows()


def harmless(value: object) -> object:
    """Escapes a CSV cell so that a spreadsheet runs no part of it as a formula.

    An apostrophe goes before a formula at the start of the text, and after each comma, semicolon, tab or
    line break. A spreadsheet may split the file at the wrong separator. It then ignores the quotes around
    a cell, so a new cell can begin after any of these characters.
    """
    if not isinstance(value, str) or _SIGNED_NUMBER.fullmatch(value):
        return value
    return _FORMULA.sub("'", value)


def restored(cell: str) -> str:
    """Undoes the escaping that the function `harmless` applied."""
    return _ESCAPED.sub("", cell) if "'" in cell else cell


def _separator(path: Path) -> str:
    with path.open(encoding="utf-8-sig", newline="") as file:
        return separator_of(file.readline())


def _csv_cells(path: Path) -> Iterator[Sequence[object]]:
    csv.field_size_limit(max(csv.field_size_limit(), _MAX_CELL))
    try:
        # `utf-8-sig` skips the byte order mark that spreadsheets write.
        with path.open(encoding="utf-8-sig", newline="") as file:
            rows = csv.reader(file, delimiter=_separator(path), strict=True)
            names = [it.strip() for it in next(rows, ())]
            while names and not names[-1]:
                names.pop()
            yield names
            for row in rows:
                # Spreadsheets also write cells that the user has cleared, so ignore extra empty cells.
                cells = row[: len(names)] + [it for it in row[len(names) :] if it]
                yield [restored(it) for it in cells] if "".join(cells).strip() else ()
    except UnicodeDecodeError:
        raise TableError(f"{path}: is not valid UTF-8 text; save it as CSV UTF-8") from None
    except csv.Error as error:
        raise TableError(f"{path}: is not a valid CSV file: {error}") from None


def _parquet_cells(path: Path) -> Iterator[Sequence[object]]:
    try:
        import pyarrow as pa  # noqa: PLC0415 - this dependency is optional
        import pyarrow.parquet as pq  # noqa: PLC0415 - this dependency is optional
    except ImportError:
        raise TableError("Parquet files need pyarrow: pip install 'precinto[parquet]'") from None
    try:
        with pq.ParquetFile(path) as file:
            schema = file.schema_arrow
            nested_columns = [
                it.name for it in schema if pa.types.is_nested(it.type) and not _is_amount_list(it)
            ]
            if nested_columns:
                raise TableError(
                    f"{path}: {nested_columns[0]} has several values;"
                    f" use a column for each, such as {nested_columns[0]}/0"
                )
            names = schema.names
            exact_columns = [it.name for it in schema if _is_exact_type(it.type)]
            restores_text = EXPORT_COLUMN in names and bool(exact_columns)
            yield names
            for batch in file.iter_batches():
                # Convert float32 through text. A direct cast would turn 0.1 into 0.10000000149011612.
                columns = (
                    it.cast(pa.string()).cast(pa.float64()) if pa.types.is_float32(it.type) else it
                    for it in batch.columns
                )
                for row in zip(*(it.to_pylist() for it in columns), strict=True):
                    if restores_text:
                        yield list(_as_filed(dict(zip(names, row, strict=True)), exact_columns).values())
                    else:
                        yield row
    except pa.ArrowInvalid as error:
        raise TableError(f"{path}: is not a valid Parquet file: {error}") from None


def _is_exact_type(arrow_type: Any) -> bool:
    """Whether an Arrow type is that of exported amounts. Other tools may have changed its precision."""
    import pyarrow as pa  # noqa: PLC0415 - this dependency is optional

    return bool(pa.types.is_decimal(arrow_type) and arrow_type.scale == _MAX_DECIMALS)


def _is_amount_list(field: Any) -> bool:
    """Whether an Arrow field is one of the lists of decimal amounts in an export for analysis."""
    item_type = getattr(field.type, "value_type", None)
    return field.name in _AMOUNT_LISTS and item_type is not None and _is_exact_type(item_type)


def _without_final_zeros(text: str) -> str:
    """Removes the zeros at the end of the fraction of each number in a text: `2.50|3.0` gives `2.5|3`."""
    return _FINAL_ZEROS.sub(r"\1", text)


def _as_filed(row: Mapping[str, Any], amount_columns: Collection[str]) -> dict[str, Any]:
    """Returns a row of whole records with its decimal amounts as the text that the record has.

    `EXPORT_COLUMN` has the number of decimal places of each amount that was filed with a final zero. This
    function removes those entries, which a node does not accept. An edited amount is never rounded.
    """
    cells = dict(row)
    try:
        notes = json.loads(row[EXPORT_COLUMN])
    except (TypeError, ValueError):
        # The cell stays as it is, and the node validates it.
        notes = None
    places = {}
    if isinstance(notes, dict):
        places = {it: notes.pop(it) for it in amount_columns if notes.get(it) in range(_MAX_DECIMALS + 1)}
        cells[EXPORT_COLUMN] = json.dumps(notes, separators=(",", ":"))
    for name in amount_columns:
        if row[name] is not None:
            whole, _, fraction = _without_final_zeros(f"{row[name]:f}").partition(".")
            cells[name] = f"{whole}.{fraction.ljust(int(places.get(name, 0)), '0')}".removesuffix(".")
    return cells


def _check_columns(columns: Sequence[str]) -> None:
    """Refuses a name that is not a path, or that is nested in another."""
    for column in columns:
        names = column.split("/")
        if not all(names) or len(names) > _MAX_PATH_DEPTH:
            raise TableError(f"column {column!r}: expected the name of a field, such as lines/0/hs")
        for length in range(1, len(names)):
            if (parent := "/".join(names[:length])) in columns:
                raise TableError(f"column {column!r} is nested in column {parent!r}: remove one of them")


def _record_value(column: str, value: object) -> str | int | None:
    """Returns a cell's value in the format of records; `None` if the cell is empty."""
    if value is None or value == "" or value != value:  # noqa: PLR0124 - only NaN differs from itself
        return None
    if isinstance(value, int) and not _DECIMALS.fullmatch(column):
        # Keep the integer, even if the field is a code, which must be text. A code that was stored as a
        # number might have lost its leading zeros, so the node should refuse it.
        return value
    if isinstance(value, float | Decimal):
        value = plain_number(value)
    text = value.isoformat() if isinstance(value, date) else str(value)
    if _INTEGERS.fullmatch(column):
        # Accept `3.0`, which tools without nullable integers write for 3.
        digits = text.removesuffix(".0")
        if digits.isascii() and digits.isdecimal() and len(digits) <= _MAX_DIGITS:
            return int(digits)
    if _BOOLEANS.fullmatch(column):
        # Ignore case, because spreadsheets write TRUE and FALSE.
        return {"true": True, "false": False}.get(text.lower(), text)
    return text


def _list_keys(fields: object) -> list[str] | None:
    """Returns the numbers of a list's entries, in order; `None` if `fields` is not a list."""
    if not isinstance(fields, Mapping) or not all(it.isdecimal() for it in fields):
        return None
    return sorted(fields, key=int)


def _with_lists(fields: Any) -> Any:
    """Converts each nested dictionary whose keys are all numbers into a list."""
    if not isinstance(fields, dict):
        return fields
    entries = _list_keys(fields)
    if entries is None:
        return {name: _with_lists(it) for name, it in fields.items()}
    return [_with_lists(fields[it]) for it in entries]
