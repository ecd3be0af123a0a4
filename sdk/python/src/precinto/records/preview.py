"""Previews of imports: sends a table to the node, which parses and validates it."""

from __future__ import annotations

import base64
import json
import math
from dataclasses import dataclass
from datetime import date, time
from decimal import Decimal
from pathlib import Path
from typing import Any

from precinto.decode import read
from precinto.errors import PrecintoError, Remedy
from precinto.records.tables import TableError, is_parquet, plain_number, read_cells
from precinto.records.types import Comparison
from precinto.transport import Transport

MAX_FILE_BYTES = 32 << 20
"""Size of the largest file that a node reads."""
PROBE_ABOVE = 16 << 10
"""Before uploading a file of more bytes than this, the client sends an empty request to check its access.
"""
PREVIEW_SECONDS = 930.0
"""Timeout of a preview, in seconds: longer than the deadline at the node (900 s) and at its proxy."""
_FIRST_DATA_ROW = 2
"""Number of the first row below the headings."""


def place(line: int, position: int | None) -> str:
    """Returns the name of a row in a message.

    `position` is the row's number. It is set only if several rows start on one line, as in compact JSON.
    """
    return f"row {line}" if position is None else f"row {position} (line {line})"


@dataclass(frozen=True, slots=True, kw_only=True)
class RowProblem:
    """An error in one row or cell."""

    line: int
    field: str
    """Heading of the column; empty if the error concerns the whole row."""
    value: str
    reason: str
    hint: str
    code: str | None
    """Stable code of the cause. A node of an earlier release has one only for validation errors."""
    position: int | None = None
    """Number of the row, from 1, in a file whose rows share a line, such as compact JSON."""
    remedy: Remedy | None = None

    def __str__(self) -> str:
        cell = place(self.line, self.position) + (f", {self.field}" if self.field else "")
        # Show the value only if there is a hint. A validation error has no hint, and its reason already
        # describes the value.
        value = json.dumps(self.value, ensure_ascii=False) + " " if self.value and self.hint else ""
        hint = f"; {self.hint}" if self.hint else ""
        return f"{cell}: {value}{self.reason}{hint}" + (f" [{self.code}]" if self.code else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class PreviewRow:
    """The rows of a table that form one record."""

    lines: tuple[int, ...]
    errors: tuple[RowProblem, ...]
    document: dict[str, Any] | None
    """The record; `None` if there are errors."""
    comparison: Comparison | None = None
    position: int | None = None
    """Number of the first row, from 1, in a file whose rows share a line."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Notice:
    """A choice of the node's parser for the user to check, such as a guessed encoding or a skipped row."""

    code: str
    detail: str
    remedy: Remedy | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class AmountColumn:
    """The way in which the node read a column of masses, quantities or money."""

    column: str
    detail: str
    """A sentence such as `Weight: 412 is read as 412 kg; the largest is 9,800 kg`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PreviewField:
    """A field of the record type, and the heading of the column that fills it."""

    name: str
    column: str | None


@dataclass(frozen=True, slots=True, kw_only=True)
class ColumnsProblem:
    """The reason why the columns do not fit the record type, or a decision that the file needs."""

    code: str
    detail: str
    hint: str
    remedy: Remedy | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Preview:
    """The result of reading and validating a table. With a `problem`, there are no rows."""

    format: str
    encoding: str | None
    sheet: str | None
    heading_line: int
    source: str | None = None
    """For a reference table: the text to publish as the version's `source`. The node has appended the
    file's layout (such as its sheet and heading row) to that text.
    """
    fields: tuple[PreviewField, ...]
    unread: tuple[str, ...]
    """Headings of the columns that fill no field."""
    problem: ColumnsProblem | None
    rows: tuple[PreviewRow, ...]
    total_rows: int
    notices: tuple[Notice, ...] = ()
    amounts: tuple[AmountColumn, ...] = ()
    """Show these to the user, because a file may have other units than its mapping states."""


def request_preview(transport: Transport, kind: str, content: bytes, **fields: object) -> Preview:
    """Previews a file as an import of this `kind`. `fields` are added to the request body."""
    if len(content) > PROBE_ABOVE:
        # Probe with an empty file first. A node that refuses the path or the role closes the connection
        # during a long upload, and its response would be lost.
        try:
            _send(transport, kind, {"file": ""})
        except PrecintoError as error:
            if error.code != "bad-file":
                raise
    form = {"file": base64.b64encode(content).decode(), **fields}
    return read(Preview, _send(transport, kind, form))


def _send(transport: Transport, kind: str, form: object) -> Any:
    try:
        return transport.post_long("v1", "imports", kind, form=form, seconds=PREVIEW_SECONDS)
    except PrecintoError as error:
        if not error.maybe_done:
            raise
        # Raise the error again without `maybe_done`. A proxy or an older node can report that the request
        # might have taken effect, but a preview never writes anything.
        hint = "Nothing was changed. Try again, split the file, or use the command line `precinto`."
        raise PrecintoError(
            error.code, error.detail, hint, retry=error.retry, status=error.status
        ) from error


def upload(path: Path) -> bytes | None:
    """Returns a file's content for `Records.preview`; `None` if it exceeds `MAX_FILE_BYTES`.

    Parquet is converted to JSON Lines. The first row is on line 2, so line numbers match the row numbers of
    a spreadsheet.
    """
    if not is_parquet(path):
        with path.open("rb") as file:
            raw = file.read(MAX_FILE_BYTES + 1)
        return raw if len(raw) <= MAX_FILE_BYTES else None
    columns, rows = read_cells(path, as_fields=False)
    names = [json.dumps(it, ensure_ascii=False) for it in columns]
    content = bytearray(b"\n")
    for number, values in rows:
        cells = zip(names, map(_json, values), strict=True)
        # Keep the nulls of the first row, so that the node also learns of the empty columns.
        fields = (f"{name}:{it}" for name, it in cells if it != "null" or number == _FIRST_DATA_ROW)
        try:
            content += ("{" + ",".join(fields) + "}\n").encode()
        except UnicodeDecodeError:
            raise TableError(f"{path}: row {number} has binary data that is not UTF-8 text") from None
        if len(content) > MAX_FILE_BYTES:
            return None
    return bytes(content)


def _json(value: object) -> str:
    if isinstance(value, float | Decimal):
        if math.isnan(value):
            return "null"
        return plain_number(value) if math.isfinite(value) else json.dumps(str(value))
    if isinstance(value, date | time):
        value = value.isoformat()
    elif isinstance(value, bytes):
        value = value.decode()
    return json.dumps(value, ensure_ascii=False, default=str)
