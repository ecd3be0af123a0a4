"""Checks that a scan's labels have the same meanings in another label table.

The node reports a meaning for each label code: the label's description, or an opaque text if there is no
description. Two labels are the same class only if both code and meaning are equal.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from precinto import Client, PrecintoError
from precinto.decode import read
from precinto.library.types import ScanLabels, ScanTable

REMEDY = ". To include the scan, "
"""Separates the cause from the remedy in the message that explains why a scan was left out."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HeldTable:
    """A version of a label table whose file the node holds."""

    table: str
    """The name by which this member's records refer to the table in their field `taxonomy`."""
    version: str
    owner: str
    """The owner of the table, as in `OWNER/NAME`."""
    sha256: str
    descriptions: dict[str, str]
    meanings: dict[str, str]
    """The meaning of each label, by code."""

    @property
    def name(self) -> str:
        """The table's name without its owner."""
        return self.table.removeprefix(f"{self.owner}/")

    def __str__(self) -> str:
        return f"{self.owner}/{self.name} {self.version}"

    def is_version(self, table: ScanTable | None) -> bool:
        """Whether a scan's table is this version."""
        return table is not None and self.is_table(table) and table.version == self.version

    def is_table(self, table: ScanTable | None) -> bool:
        """Whether a scan's table is any version of this table."""
        return table is not None and (table.owner, table.name) == (self.owner, self.name)

    def difference(self, labels: ScanLabels, codes: Iterable[str]) -> str | None:
        """Explains the first of a scan's `codes` that this table lacks or defines differently, if any."""
        for code in sorted(codes):
            if code not in self.meanings or labels.meanings.get(code) != self.meanings[code]:
                return self._describe_difference(labels, code)
        return None

    def _describe_difference(self, labels: ScanLabels, code: str) -> str:
        table = labels.table
        if table is None:
            return f"the table of the label {code} is not published, or the agreement withholds its name"
        source = f"{table.owner}/{table.name} {table.version}"
        if not table.held:
            return f"the node lacks the file of {source}, so the meaning of {code} is unknown"
        if code not in self.meanings:
            return (
                f"{code} is {_quoted_description(labels.descriptions, code)} in {source},"
                f" and {self} lacks that code"
            )
        return (
            f"{code} is {_quoted_description(labels.descriptions, code)} in {source},"
            f" and {_quoted_description(self.descriptions, code)} in {self}"
        )


def remedy(table: ScanTable | None) -> str:
    """Returns advice on how to include a scan that uses a different label table than the training set."""
    move_advice = "have its owner move it to the set's table if that has the same objects"
    if table is None:
        return f"{REMEDY}have its `taxonomy` shared, and {move_advice}"
    if not table.held:
        return f"{REMEDY}have {table.owner} share `reference-table` under an agreement, or {move_advice}"
    return (
        f"{REMEDY}{move_advice}, or use --table {table.owner}/{table.name} --table-version {table.version}"
    )


def _quoted_description(descriptions: Mapping[str, str], code: str) -> str:
    # Remove control characters, because a partner wrote this text and a terminal will display it.
    text = "".join(filter(str.isprintable, descriptions.get(code, "")[:200]))
    return f'"{text}"' if text else "without a description"


def find_held(client: Client, owner: str, name: str, version: str) -> HeldTable | None:
    """Returns a table; `None` if the node lacks its file, or is too old to report meanings."""
    entries = client.library._label_tables()
    tables = (read(HeldTable, it) for it in entries if "meanings" in it)
    return next((it for it in tables if (it.owner, it.name, it.version) == (owner, name, version)), None)


class TableFetcher:
    """Makes the node fetch the label tables that scans use. Each table is requested only once."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self._fetch_results: dict[ScanTable, HeldTable | None] = {}

    def with_meanings(self, labels: ScanLabels) -> ScanLabels:
        """Returns a scan's labels with their meanings, after fetching their table if the node lacks it."""
        table = labels.table
        if table is None or table.held:
            return labels
        if table not in self._fetch_results:
            self._fetch_results[table] = self._fetch(table)
        if (held_table := self._fetch_results[table]) is None:
            return labels
        return ScanLabels(
            table=replace(table, held=True),
            meanings=held_table.meanings,
            descriptions=held_table.descriptions,
        )

    def _fetch(self, table: ScanTable) -> HeldTable | None:
        tables = self._client.tables
        # Ignore a failure: the owner delivers the file only under an agreement on reference tables.
        with suppress(PrecintoError):
            versions = tables.versions(table.owner, table.name)
            if version := next((it for it in versions if it.digest == table.sha256), None):
                # Requesting the rows makes the node fetch the table's file.
                tables.rows(table.owner, table.name, version)
        held_table = find_held(self._client, table.owner, table.name, table.version)
        return held_table if held_table and held_table.sha256 == table.sha256 else None
