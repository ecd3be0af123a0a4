"""Reads a scan's vehicles, vessels, seal numbers and transport documents from a list, and merges them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from precinto._conveyances import CONVEYANCE_COLUMNS

HEADINGS = tuple(heading for fields in CONVEYANCE_COLUMNS.values() for heading in fields)
"""The headings of the columns in a list."""
NUMBER_HEADINGS = ("plate", "vessel_imo", "seal_number", "transport_document")
"""The columns whose values a spreadsheet can mistake for numbers."""
_NAMING_HEADINGS = (*NUMBER_HEADINGS, "vessel_name")
"""The columns that name an entry. The others only describe it, and may be filled in every row."""


def read_entries(rows: Sequence[Mapping[str, str]]) -> dict[str, list[Any]]:
    """Returns the non-empty lists that an image's rows state. A row has at most one entry of each."""
    lists: dict[str, list[Any]] = {}
    for name, fields in CONVEYANCE_COLUMNS.items():
        for row in rows:
            if any(row.get(it) for it in fields if it in _NAMING_HEADINGS):
                values = {field: row[heading] for heading, field in fields.items() if row.get(heading)}
                lists.setdefault(name, []).append(values.get("", values))
    return {name: _without_repetitions(entries) for name, entries in lists.items()}


def merged_list(scan: Mapping[str, Any], input_scan: Mapping[str, Any], name: str) -> list[Any]:
    """Returns the list `name` of a stored scan after the input is applied.

    The input replaces the stored entries of the same kind. A stored entry that the input repeats keeps its
    further fields, such as the country of a plate. A different order alone is no change.
    """
    stored_entries: list[Any] = scan.get(name, [])
    input_entries = input_scan[name]
    kept_entries = [
        stored
        for stored in stored_entries
        if any(_includes(stored, it) for it in input_entries)
        or not any(_is_same_kind(stored, it) for it in input_entries)
    ]
    new_entries = [it for it in input_entries if not any(_includes(kept, it) for kept in kept_entries)]
    return kept_entries + new_entries


def _includes(entry: Any, part: Any) -> bool:
    """Whether `entry` has all values of `part`."""
    return bool(part.items() <= entry.items() if isinstance(entry, dict) else part == entry)


def _is_same_kind(first: Any, second: Any) -> bool:
    """Whether one entry can replace the other.

    A waybill cannot replace a manifest, and a vessel's name alone cannot replace an IMO number.
    """
    if not isinstance(first, dict):
        return True
    return first.get("kind") == second.get("kind") and not first.keys().isdisjoint(second)


def _without_repetitions(entries: list[Any]) -> list[Any]:
    """Removes each entry that adds no value to another entry."""
    distinct_entries = [it for index, it in enumerate(entries) if it not in entries[:index]]
    return [
        it
        for it in distinct_entries
        if not any(other != it and _includes(other, it) for other in distinct_entries)
    ]
