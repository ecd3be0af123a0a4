"""The CSV file that states each image's label, consignment, vehicles, time of capture or reference."""

from __future__ import annotations

import re
from collections import defaultdict
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from precinto import PrecintoError
from precinto.annotations.reading import LOG, read_file
from precinto.library.intake import _conveyances
from precinto.library.intake.collection import Collection, Item, Result
from precinto.library.plan import BuildError
from precinto.table_text import fold, read_lines

SCHEMES = ("container", "mrn", "parcel", "ucr")
"""The schemes of consignment identifiers, which are also the headings of their columns."""
_COLUMNS = ("file", "label", "captured", "reference", *SCHEMES, *_conveyances.HEADINGS)
_COLUMN_BY_FOLDED_HEADING = {fold(it): it for it in _COLUMNS}
_SAVED_AS_NUMBER = re.compile(r"\d+[.,]0|\d([.,]\d+)?[eE]\+\d+")
"""Matches an identifier that a data frame or a spreadsheet has converted to a number."""
TIME_EXAMPLE = "a time with its zone, such as 2026-03-14T09:30:00-03:00"


def record_time(text: str) -> str | None:
    """Converts an ISO 8601 time to the format of records; `None` if it is invalid or has no time zone."""
    with suppress(ValueError):
        if (time := datetime.fromisoformat(text)).tzinfo:
            return time.isoformat(timespec="seconds")
    return None


def read_list(path: Path, collection: Collection) -> dict[Item, list[str]] | None:
    """Copies the CSV file's values into the items. Returns each item's labels if there is a column `label`.

    An image can have several rows, for several labels, identifiers or vehicles.
    """
    values: dict[Item, dict[str, list[str]]] = {}
    rows_by_item: dict[Item, list[dict[str, str]]] = defaultdict(list)
    headings, rows = _read_rows(path)
    for line, row in rows:
        cells = dict(zip(headings, row, strict=False))
        if any(row[len(headings) :]):
            raise BuildError(f"{path}, line {line}: has more cells than the heading")
        if not cells.get("file"):
            collection.add_stray(f"{path}, line {line}", "names no file")
        elif item := collection.find(cells["file"], path):
            rows_by_item[item].append(cells)
            columns = values.setdefault(item, defaultdict(list))
            for name, cell in cells.items():
                if cell and cell not in columns[name]:
                    columns[name].append(cell)
    for item in collection.having(Result.NEW):
        if item not in values:
            item.refuse(f"has no row in {path}")
    for item, columns in values.items():
        _store_facts(item, columns, path)
        item.conveyances = _conveyances.read_entries(rows_by_item[item])
    return {item: columns["label"] for item, columns in values.items()} if "label" in headings else None


def _store_facts(item: Item, columns: dict[str, list[str]], path: Path) -> None:
    for name in ("captured", "reference"):
        if len(columns[name]) > 1:
            item.refuse(f"has different values of {name} in {path}")
    for name in ("reference", *SCHEMES, *_conveyances.NUMBER_HEADINGS):
        if any(map(_SAVED_AS_NUMBER.fullmatch, columns[name])):
            item.refuse(f"has a {name} in {path} that was saved as a number; save the column as text")
    time_text, item.reference = (next(iter(columns[it]), None) for it in ("captured", "reference"))
    item.captured = time_text and record_time(time_text)
    if time_text and not item.captured:
        item.refuse(f"has the value {time_text!r} of captured in {path}; expected {TIME_EXAMPLE}")
    item.identifiers = {it: columns[it] for it in SCHEMES if columns[it]}


def _read_rows(path: Path) -> tuple[list[str], list[tuple[int, list[str]]]]:
    """Returns the headings, and each row that is not blank with its line number."""
    text = read_file(path, str)
    try:
        header, rows = read_lines(text.encode(), "utf-8", lambda it, _: "file" in map(fold, it.cells))
    except PrecintoError as error:
        raise BuildError(f"{path}: is not a valid CSV file: {error.detail}") from None
    headings = [_COLUMN_BY_FOLDED_HEADING.get(it, it) for it in map(fold, header.cells)]
    if "file" not in headings or any(headings.count(it) > 1 for it in _COLUMNS):
        raise BuildError(
            f"{path}: needs the heading file, and can have each of {', '.join(_COLUMNS[1:])} once"
        )
    if "consignment" in headings:
        raise BuildError(f"{path}: name the column consignment after its scheme: {', '.join(SCHEMES)}")
    if ignored_columns := [it for it in headings if it and it not in _COLUMNS]:
        LOG.warning("%s: ignored the columns %s", path, ", ".join(ignored_columns))
    return headings, [(it.number, [cell.strip() for cell in it.cells]) for it in rows]
