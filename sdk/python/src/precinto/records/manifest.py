"""The manifest in a table's proofs directory: the exported results, with disclosures of their fields.

A table is a file of exported control results, not a reference table.

The manifest is JSON Lines: a header with the format, then one line per result. Proofs of format 1 have no
manifest. The manifest needs no signature, because each disclosure is checked against a commitment on the
ledger.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from precinto.decode import read, write
from precinto.errors import PrecintoError
from precinto.records.tables import TableError
from precinto.verify import MAX_BYTES

MANIFEST = "manifest.jsonl"
FORMAT = "precinto/table-proofs/2"

_MAX_LINE_BYTES = 2 * MAX_BYTES + 1024
"""Maximum length of a line in bytes. A disclosure is no larger than a bundle, and hex doubles its size."""


def folder_of(table: Path) -> Path:
    """Returns the directory of a table's proofs."""
    return table.with_suffix(".proofs")


@dataclass(frozen=True, slots=True)
class Exported:
    """One exported control result: its version in the table, and the disclosure of its fields."""

    member: str
    id: str
    version: int
    rows: int
    """Number of the table's rows that belong to the result."""
    disclosure: bytes | None
    """Disclosure of the exported fields (docs/assurance/FORMATS.md). `None` if the document is absent or
    belongs to a partner.
    """


@dataclass(frozen=True, slots=True)
class _Header:
    format: str
    lines: bool = False
    conveyances: bool = False


@dataclass(frozen=True, slots=True)
class Manifest:
    """The content of an export."""

    lines: bool
    """Whether the table has a row per line of a declaration."""
    results: tuple[Exported, ...]
    conveyances: bool = True
    """Whether the export had the columns from `plate` onwards, which release 0.6 lacks."""

    def write(self, path: Path) -> None:
        """Writes the manifest to a file."""
        with path.open("w", encoding="utf-8") as file:
            for it in (_Header(FORMAT, self.lines, self.conveyances), *self.results):
                file.write(json.dumps(write(it)) + "\n")


def read_manifest(folder: Path) -> Manifest | None:
    """Reads the manifest in a proofs directory; returns `None` for proofs of format 1.

    Raises:
        TableError: the manifest is damaged, or has an unknown format.

    """
    path = folder / MANIFEST
    if not path.exists():
        return None
    lines = _json_lines(path)
    try:
        header = read(_Header, next(lines, None))
        if header.format != FORMAT:
            raise TableError(f"{path}: unknown format {header.format[:40]!a}; install a newer precinto")
        return Manifest(header.lines, tuple(read(Exported, it) for it in lines), header.conveyances)
    except PrecintoError as error:
        raise TableError(f"{path}: the manifest is damaged: {error.detail[:200]}") from None


def _json_lines(path: Path) -> Iterator[Any]:
    with path.open("rb") as file:
        for number, line in enumerate(iter(lambda: file.readline(_MAX_LINE_BYTES), b""), 1):
            try:
                yield json.loads(line)
            except (ValueError, RecursionError):
                raise TableError(f"{path}: the manifest is damaged: line {number} is not JSON") from None
