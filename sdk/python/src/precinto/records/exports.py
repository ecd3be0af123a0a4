"""Tables of control results as files: Parquet, XLSX or CSV, written and read with their types."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

from precinto import _outage
from precinto.records import _decimals, columns
from precinto.records.staging import staged
from precinto.records.tables import EXPORT_COLUMN, TableError, harmless, headed, is_number_field, read_cells
from precinto.records.workbook import is_workbook, workbook_cells, write_workbook

if TYPE_CHECKING:
    import pandas as pd

SUFFIXES = (".xlsx", ".csv", ".parquet")


def write_export(frame: pd.DataFrame, path: str | Path) -> None:
    """Writes a data frame as Parquet, XLSX or CSV, by the suffix. A failure leaves the file unchanged.

    In CSV, text that a spreadsheet would run as a formula gets an apostrophe, which `read_export` removes.
    In XLSX (extra `precinto[xlsx]`), codes and times are text, amounts are numbers (docs/using/EXPORT.md).
    Parquet keeps the decimal columns of a frame that was read with `decimals=True`.
    """
    path = Path(path)
    if path.suffix.lower() not in SUFFIXES:
        raise TableError(f"{path}: expected a name that ends with .xlsx, .csv or .parquet")
    with staged(path) as temporary:
        if path.suffix.lower() == ".parquet":
            frame, options = _decimals.parquet_arguments(frame)
            frame.to_parquet(temporary, index=False, **options)
            return
        frame = _decimals.with_text(frame)
        if is_workbook(path):
            write_workbook(frame, temporary, _amount_columns(frame))
            return
        cells = frame.copy()
        line_end = None
        for name, column in frame.items():
            if column.dtype.kind == "O":
                # `harmless` escapes text that a spreadsheet would run as a formula.
                cells[name] = column.astype(object).map(harmless)
                # Switch to CRLF if a cell contains a carriage return. Otherwise older Python versions do
                # not quote that cell.
                if any(isinstance(it, str) and "\r" in it for it in cells[name]):
                    line_end = "\r\n"
        cells.to_csv(temporary, index=False, lineterminator=line_end)


def _amount_columns(frame: pd.DataFrame) -> Sequence[str]:
    if EXPORT_COLUMN not in frame:
        return columns.AMOUNTS
    # This table has whole records, and can be imported again. A column stays text if any of its amounts has
    # a trailing zero: an import would read the number 1250.50 as 1250.5, and so change the document.
    number_columns = filter(is_number_field, frame.columns)
    return [it for it in number_columns if not frame[it].str.contains(r"\..*0$").any()]


def exported_cells(path: Path) -> tuple[list[str], Iterator[tuple[int, Sequence[object]]]]:
    """Returns the column names and the numbered rows of a file that `write_export` wrote."""
    return headed(path, workbook_cells(path)) if is_workbook(path) else read_cells(path)


def read_export(path: str | Path, *, decimals: bool = False) -> pd.DataFrame:
    """Reads an exported table with the types and values of `Client.control_results.frame`.

    Use this instead of `pandas.read_csv`, which reads Namibia (`NA`) as missing, drops the leading
    zeros of codes and rounds decimals. Columns may be absent; additional columns are read as text.

    With `decimals`, amounts are exact decimal columns (extra `precinto[parquet]`). Otherwise they are text,
    even if the file has decimal columns.

    Raises:
        TableError: the file is not a table, or a cell does not fit its column's type.

    """
    import pandas as pd  # noqa: PLC0415 - pandas is optional

    known_kinds = {**columns.kinds(lines=True), _outage.COLUMN: columns.TIME}
    names, numbered_rows = exported_cells(Path(path))
    kinds = {name: known_kinds.get(name, columns.TEXT) for name in names}
    rows = []
    for number, cells in numbered_rows:
        row = []
        for (name, kind), cell in zip(kinds.items(), cells, strict=True):
            try:
                row.append(typed(_decimals.cell_text(name, cell), kind))
            except ValueError as error:
                raise TableError(f"{path}: row {number}, {name}: {error}") from None
        rows.append(row)
    dtypes = {name: columns.dtype(it) for name, it in kinds.items()}
    frame = pd.DataFrame(rows, columns=names, dtype="object").astype(dtypes)
    try:
        return _decimals.with_decimals(frame) if decimals else frame
    except TableError as error:
        raise TableError(f"{path}: {error}") from None


def typed(cell: object, kind: columns.Kind) -> object:
    """Converts a cell of an exported file to a value of its column's type, or raises `ValueError`."""
    if cell is None or cell == "":
        # These pandas types allow no missing value, unlike "Int64" and "boolean".
        if kind in ("int64", "bool"):
            raise ValueError("the cell is empty")
        return None
    text = str(cell)
    if isinstance(kind, columns.Choice):
        return _one_of(text, kind.values)
    if kind in ("int64", "Int64"):
        return int(text)
    if kind in ("bool", "boolean"):
        return _one_of(text.lower(), ("true", "false")) == "true"
    if kind in (columns.TIME, columns.DATE):
        time = datetime.fromisoformat(text)
        needs_zone = kind == columns.TIME
        if needs_zone != (time.tzinfo is not None):
            raise ValueError(f"{text!r}: expected {'a time with its zone' if needs_zone else 'a date'}")
        return time
    return text


def _one_of(text: str, choices: Sequence[str]) -> str:
    if text not in choices:
        raise ValueError(f"{text!r} is not one of {', '.join(choices)}")
    return text
