"""The only XLSX writer of the package, and the reader of the workbooks that it wrote."""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import closing
from decimal import Decimal
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any
from zipfile import BadZipFile

from precinto.records.tables import TableError

if TYPE_CHECKING:
    import pandas as pd

MAX_ROWS = 1_048_575
"""Maximum number of rows in a sheet, without the headings."""
MAX_COLUMNS = 16_384
MAX_CELL = 32_767
"""Maximum length of a cell, in UTF-16 code units."""
_MAX_DIGITS = 15
"""Number of significant digits that a spreadsheet preserves."""
_PLAIN_NUMBER = re.compile(r"-?(0|[1-9][0-9]*)(\.[0-9]+)?")
_ESCAPE = re.compile(r"_x(00[0-9A-Fa-f]{2}|FFF[EF])_")


def is_workbook(path: Path) -> bool:
    """Whether a file has the name of an XLSX workbook."""
    return path.suffix.lower() == ".xlsx"


def write_workbook(frame: pd.DataFrame, path: Path, amounts: Collection[str]) -> None:
    """Writes a sheet without formulas.

    Numeric columns and the columns in `amounts` are written as numbers, unless a value would lose a digit.
    """
    _require("xlsxwriter")
    import xlsxwriter  # noqa: PLC0415 - this dependency is optional

    _check_size(frame)
    # A column never mixes numbers and text, because a spreadsheet silently omits text from a sum.
    # NumPy's kinds are `f` for floats, and `i` and `u` for integers.
    is_numeric = [
        all(map(math.isfinite, column.dropna()))
        if column.dtype.kind == "f"
        else (column.dtype.kind in "iu" or name in amounts) and all(map(_fits_number_cell, _texts(column)))
        for name, column in frame.items()
    ]
    is_float = [it.kind == "f" for it in frame.dtypes]
    try:
        # Keep XlsxWriter's temporary files beside the output, because private rows must not reach a shared
        # temporary directory.
        with TemporaryDirectory(prefix=".precinto-", dir=path.parent) as temporary_dir:
            book = xlsxwriter.Workbook(
                path, {"constant_memory": True, "tmpdir": temporary_dir, "use_zip64": True}
            )
            sheet = book.add_worksheet()
            # The number format `@` marks a cell as text.
            bold = book.add_format({"bold": True, "num_format": "@"})
            style = cache(lambda number_format: book.add_format({"num_format": number_format}))
            sheet.freeze_panes(1, 0)
            for index, name in enumerate(map(str, frame.columns)):
                sheet.set_column(
                    index, index, max(len(name) + 2, 18), None if is_numeric[index] else style("@")
                )
                sheet.write_string(0, index, name, bold)
            for row, cells in enumerate(zip(*(_texts(it) for _, it in frame.items()), strict=True), 1):
                for index, text in enumerate(cells):
                    if text and is_numeric[index]:
                        number_format = ("0." + "0" * len(text.partition(".")[2])).rstrip(".")
                        sheet.write_number(
                            row, index, float(text), None if is_float[index] else style(number_format)
                        )
                    elif text:
                        sheet.write_string(row, index, text, style("@"))
            book.close()
    except xlsxwriter.exceptions.XlsxFileError as error:
        raise TableError(f"failed to write the workbook: {error}") from None


def _require(package: str) -> None:
    if find_spec(package) is None:
        raise TableError(f"XLSX files need {package}: pip install 'precinto[xlsx]'")


def _texts(column: pd.Series[Any]) -> Iterator[str]:
    omits_time = column.dtype.kind == "M" and column.dt.tz is None and column.equals(column.dt.normalize())
    # Iterating over the array keeps float32 values from being widened.
    for value, is_missing in zip(column.array, column.isna(), strict=True):
        yield "" if is_missing else str(value.date() if omits_time else value)


def _fits_number_cell(text: str) -> bool:
    return not text or bool(_PLAIN_NUMBER.fullmatch(text) and sum(map(str.isdigit, text)) <= _MAX_DIGITS)


def _check_size(frame: pd.DataFrame) -> None:
    """Refuses a table that XlsxWriter would truncate."""
    hint = "export less, or use CSV or Parquet"
    for count, limit, unit in zip(frame.shape, (MAX_ROWS, MAX_COLUMNS), ("rows", "columns"), strict=True):
        if count > limit:
            raise TableError(f"the table has {count} {unit}, but a sheet holds {limit}; {hint}")
    for name, column in frame.items():
        for row, text in enumerate(_texts(column) if column.dtype.kind == "O" else (), 2):
            if len(text) > MAX_CELL // 2 and len(text.encode("utf-16-le")) > 2 * MAX_CELL:
                raise TableError(f"row {row}, {name}: a cell holds at most {MAX_CELL} characters; {hint}")


def workbook_cells(path: Path) -> Iterator[Sequence[object]]:
    """Yields the rows of an exported workbook, with the text that its CSV file would have."""
    _require("openpyxl")
    import openpyxl  # noqa: PLC0415 - this dependency is optional

    try:
        with path.open("rb") as file, closing(openpyxl.load_workbook(file, read_only=True)) as book:
            if len(book.worksheets) != 1:
                raise TableError(f"it has {len(book.worksheets)} sheets")
            (sheet,) = book.worksheets
            width = 0
            # Ignore the sheet's declared size, or rows beyond it would escape verification.
            sheet.reset_dimensions()
            for row in sheet.iter_rows():
                cells = [_text(it) for it in row]
                while cells and not cells[-1]:
                    cells.pop()
                width = width or len(cells)
                yield cells and cells + [""] * (width - len(cells))
    except (BadZipFile, LookupError, SyntaxError, ValueError) as error:
        raise TableError(f"{path}: is not an exported workbook: {error}") from None


def _text(cell: Any) -> str:
    if cell.value is None:
        return ""
    if cell.data_type in ("f", "e"):
        raise TableError(f"cell {cell.coordinate} has a formula or an error")
    if cell.data_type != "n":
        return _ESCAPE.sub(lambda it: chr(int(it[1], 16)), str(cell.value))
    number = Decimal(f"{cell.value:.15g}")
    # Restore trailing zeros from the cell's number format: 1250.5 in the format `0.00` gives "1250.50". If
    # the format has fewer decimals than the number, it would round, so take the longer of the two texts.
    zeros = re.fullmatch(r"0\.(0+)", cell.number_format)
    return max(f"{number:f}", f"{number:.{len(zeros[1]) if zeros else 0}f}", key=len)
