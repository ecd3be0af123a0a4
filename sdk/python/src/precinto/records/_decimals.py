"""Converts the amounts of a table between text and exact decimal columns (docs/using/EXPORT.md)."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from decimal import Decimal
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from precinto.records.columns import _AMOUNT_LISTS, AMOUNTS
from precinto.records.tables import (
    _DECIMALS,
    _MAX_DECIMALS,
    _MAX_WHOLE_DIGITS,
    EXPORT_COLUMN,
    TableError,
    _as_filed,
    _is_exact_type,
    _without_final_zeros,
)

if TYPE_CHECKING:
    import pandas as pd

_AMOUNT = re.compile(rf"-?[0-9]{{1,{_MAX_WHOLE_DIGITS}}}(\.[0-9]{{1,{_MAX_DECIMALS}}})?")


def require_pyarrow() -> None:
    """Raises `TableError` if the package for decimal columns is not installed."""
    if find_spec("pyarrow") is None:
        raise TableError("decimal columns need pyarrow: pip install 'precinto[parquet]'")


def with_decimals(frame: pd.DataFrame) -> pd.DataFrame:
    """Returns a table whose amounts are decimal columns instead of text.

    Raises:
        TableError: a cell is not a number that the type holds exactly.

    """
    require_pyarrow()
    import pandas as pd  # noqa: PLC0415 - pandas is optional

    names = [it for it in frame.columns if _holds_amounts(it)]
    converted = frame.copy()
    for name in names:
        converted[name] = decimal_column(name, _cells(frame[name]))
    if EXPORT_COLUMN in frame:
        converted[EXPORT_COLUMN] = pd.array(_notes_with_places(frame, names), dtype="string")
    return converted


def decimal_column(name: str, texts: Iterable[Any]) -> pd.api.extensions.ExtensionArray:
    """Converts the cells of a text column, or raises `TableError`.

    The type never depends on the values, so the files of several exports can be read together.
    """
    import pandas as pd  # noqa: PLC0415 - pandas is optional
    import pyarrow as pa  # noqa: PLC0415 - this dependency is optional

    amount_type = pa.decimal128(_MAX_WHOLE_DIGITS + _MAX_DECIMALS, _MAX_DECIMALS)
    column_type = pa.list_(amount_type) if name in _AMOUNT_LISTS else amount_type
    values = [_parse_cell(it, name, row) for row, it in enumerate(texts, 2)]
    return pd.arrays.ArrowExtensionArray(pa.array(values, column_type))


def with_text(frame: pd.DataFrame) -> pd.DataFrame:
    """Returns a table whose decimal amounts are text again, for the formats that have no decimal type."""
    names = _decimal_columns(frame)
    if not names:
        return frame
    converted = frame.copy()
    if EXPORT_COLUMN in frame:
        affected = [*names, EXPORT_COLUMN]
        rows = zip(*(_cells(frame[it]) for it in affected), strict=True)
        filed_rows = [_as_filed(dict(zip(affected, it, strict=True)), names) for it in rows]
        for name in affected:
            converted[name] = [it[name] for it in filed_rows]
        return converted.astype(dict.fromkeys(affected, "string"))
    for name in names:
        converted[name] = [cell_text(name, it) for it in _cells(frame[name])]
    return converted.astype(dict.fromkeys(names, "string"))


def parquet_arguments(frame: pd.DataFrame) -> tuple[pd.DataFrame, dict[str, Any]]:
    """Returns the frame to write as Parquet, and further arguments for its method `to_parquet`.

    pandas stores the name of each column's type in the file, and `pandas.read_parquet` fails on the name of
    an Arrow list type. So the decimal columns are passed as Python objects, with an explicit schema.
    """
    names = _decimal_columns(frame)
    if not names:
        return frame, {}
    import pandas as pd  # noqa: PLC0415 - pandas is optional
    import pyarrow as pa  # noqa: PLC0415 - this dependency is optional

    schema = pa.Schema.from_pandas(frame, preserve_index=False).remove_metadata()
    objects = {it: pd.Series(_cells(frame[it]), index=frame.index, dtype=object) for it in names}
    return frame.assign(**objects), {"engine": "pyarrow", "schema": schema}


def is_decimal_cell(name: str, cell: object) -> bool:
    """Whether a cell of this column is an amount, or a list of amounts, with a decimal type."""
    return isinstance(cell, Decimal | list) and _holds_amounts(name)


def cell_text(name: str, cell: Any) -> Any:
    """Returns a decimal cell as a text column has it, but without final zeros. Other cells stay."""
    if not is_decimal_cell(name, cell):
        return cell
    amounts = cell if isinstance(cell, list) else [cell]
    return _without_final_zeros("|".join("" if it is None else f"{it:f}" for it in amounts))


def _holds_amounts(name: object) -> bool:
    return name in AMOUNTS or name in _AMOUNT_LISTS or bool(_DECIMALS.fullmatch(str(name)))


def _decimal_columns(frame: pd.DataFrame) -> list[str]:
    """Returns the names of the columns that `with_decimals` has converted."""
    names = []
    for name, dtype in frame.dtypes.items():
        arrow_type = getattr(dtype, "pyarrow_dtype", None)
        item_type = getattr(arrow_type, "value_type", arrow_type)
        if item_type is not None and _holds_amounts(name) and _is_exact_type(item_type):
            names.append(str(name))
    return names


def _cells(column: pd.Series[Any]) -> list[Any]:
    """Returns the cells of a column as Python objects, with `None` for a missing value."""
    import pyarrow as pa  # noqa: PLC0415 - this dependency is optional

    cells: list[Any] = pa.array(column).to_pylist()
    return cells


def _parse_cell(text: str | None, name: str, row: int) -> Decimal | list[Decimal | None] | None:
    if text is None:
        return None
    is_list = name in _AMOUNT_LISTS
    items = text.split("|") if is_list else [text]
    for item in filter(None, items):
        if not _AMOUNT.fullmatch(item):
            raise TableError(
                f"row {row}, {name}: {item!r} does not fit a decimal column, which holds numbers with up to"
                f" {_MAX_WHOLE_DIGITS} digits before the point and {_MAX_DECIMALS} after it"
            )
    amounts = [Decimal(it) if it else None for it in items]
    return amounts if is_list else amounts[0]


def _notes_with_places(frame: pd.DataFrame, names: Iterable[str]) -> list[str | None]:
    """Returns the cells of `EXPORT_COLUMN`, with the decimal places of each amount that ends in a zero.

    A decimal column cannot tell `1250.50` from `1250.5`, but the two texts give different records.
    """
    notes: list[str | None] = _cells(frame[EXPORT_COLUMN])
    for name in names:
        for index, text in enumerate(_cells(frame[name])):
            if text and text != _without_final_zeros(text):
                places = {name: len(text.partition(".")[2])}
                try:
                    note = json.loads(notes[index] or "{}") | places
                except (TypeError, ValueError):
                    raise TableError(f"row {index + 2}, {EXPORT_COLUMN}: expected a JSON object") from None
                notes[index] = json.dumps(note, separators=(",", ":"))
    return notes
