"""Exports complete records as a table that can be imported again (docs/using/EXPORT.md)."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from precinto.records.tables import EXPORT_COLUMN

if TYPE_CHECKING:
    import pandas as pd

_XLSX_ESCAPE = re.compile(r"_(?=x[0-9A-Fa-f]{4}_)")
"""The underscore that starts text such as `_x000D_`, which is an escape in XLSX."""


def records_frame(documents: Iterable[Mapping[str, Any]]) -> pd.DataFrame:
    """Returns a data frame with one text column per field.

    A record with several declaration lines gets one row for each line, after a row with its other fields.
    """
    import pandas as pd  # noqa: PLC0415 - pandas is optional

    rows = [row for it in documents for row in _rows(it)]
    names = sorted(
        {name for row in rows for name in row} - {"reference", EXPORT_COLUMN}, key=_column_sort_key
    )
    return pd.DataFrame(rows, columns=["reference", *names, EXPORT_COLUMN], dtype="string")


def _column_sort_key(name: str) -> tuple[bool, list[str]]:
    return "/" in name, [it.zfill(5) if it.isdecimal() else it for it in name.split("/")]


def _rows(document: Mapping[str, Any]) -> list[dict[str, str]]:
    lines = document.get("lines", ())
    if len(lines) <= 1:
        return [_row(document)]
    record_fields = {name: it for name, it in document.items() if name != "lines"}
    return [
        _row(record_fields),
        *(_row({"reference": document["reference"], "lines": [it]}) for it in lines),
    ]


def _row(fields: Mapping[str, Any]) -> dict[str, str]:
    values = dict(_leaf_values("", dict(fields)))
    # A cell cannot express an empty list or object, so `EXPORT_COLUMN` lists these fields as JSON.
    empty_fields = {name: it for name, it in sorted(values.items()) if it in ([], {})}
    cells = {name: _cell(str(it)) for name, it in values.items() if name not in empty_fields}
    return cells | {EXPORT_COLUMN: json.dumps(empty_fields, separators=(",", ":"))}


def _leaf_values(pointer: str, value: Any) -> Iterator[tuple[str, Any]]:
    if value and isinstance(value, dict | list):
        for name, it in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _leaf_values(f"{pointer}/{name}", it)
    else:
        yield pointer[1:], value


def _cell(text: str) -> str:
    """Quotes the text as a JSON string if a spreadsheet or the importer could otherwise alter it."""
    has_visible_ends = all(it.isalnum() or "!" <= it <= "~" for it in (text[:1], text[-1:]))
    if has_visible_ends and not re.search(rf'[\t\r]|{_XLSX_ESCAPE.pattern}|\A".*"\Z', text, re.DOTALL):
        return text
    return _XLSX_ESCAPE.sub(r"\\u005f", json.dumps(text, ensure_ascii=False))
