"""The CSV file that states the label, consignment, time of capture or reference of each image."""

from __future__ import annotations

import csv
import io
from collections import defaultdict
from pathlib import Path

from precinto.annotations.reading import LOG, read_file
from precinto.delimited import separator_of
from precinto.library.intake.collection import Collection, Item, Result
from precinto.library.plan import BuildError

SCHEMES = ("container", "mrn", "parcel", "ucr")
"""The schemes of consignment identifiers, which are also the headings of their columns."""
_COLUMNS = ("file", "label", "captured", "reference", *SCHEMES)


def read_list(path: Path, collection: Collection) -> dict[Item, list[str]] | None:
    """Stores the facts in the items, and returns their labels if the file has that column.

    An image can have several rows, for several labels or identifiers.
    """
    values: dict[Item, dict[str, list[str]]] = {}
    headings, rows = _read_rows(path)
    for line, row in rows:
        cells = dict(zip(headings, row, strict=False))
        if any(row[len(headings) :]):
            raise BuildError(f"{path}, line {line}: has more cells than the heading")
        if not cells.get("file"):
            collection.add_stray(f"{path}, line {line}", "names no file")
        elif item := collection.find(cells["file"], path):
            own = values.setdefault(item, defaultdict(list))
            for name, cell in cells.items():
                if cell and cell not in own[name]:
                    own[name].append(cell)
    for item in collection.having(Result.NEW):
        if item not in values:
            item.refuse(f"has no row in {path}")
    for item, own in values.items():
        for name in ("captured", "reference"):
            if len(own[name]) > 1:
                item.refuse(f"has different values of {name} in {path}")
        item.captured, item.reference = (next(iter(own[it]), None) for it in ("captured", "reference"))
        item.identifiers = {it: own[it] for it in SCHEMES if own[it]}
    return {item: own["label"] for item, own in values.items()} if "label" in headings else None


def _read_rows(path: Path) -> tuple[list[str], list[tuple[int, list[str]]]]:
    """Returns the headings, and each row that is not blank with its line number."""
    text = read_file(path, str)
    reader = csv.reader(io.StringIO(text), delimiter=separator_of(text), strict=True)
    try:
        rows = [(reader.line_num, cells) for row in reader if any(cells := [it.strip() for it in row])]
    except csv.Error as error:
        raise BuildError(f"{path}, line {reader.line_num}: invalid CSV: {error}") from None
    headings = [it.lower() for it in rows[0][1]] if rows else []
    if "file" not in headings or any(headings.count(it) > 1 for it in _COLUMNS):
        raise BuildError(
            f"{path}: needs the heading file, and can have each of {', '.join(_COLUMNS[1:])} once"
        )
    if "consignment" in headings:
        raise BuildError(f"{path}: name the column consignment after its scheme: {', '.join(SCHEMES)}")
    if ignored := [it for it in headings if it and it not in _COLUMNS]:
        LOG.warning("%s: ignored the columns %s", path, ", ".join(ignored))
    return headings, rows[1:]
