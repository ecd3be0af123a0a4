"""Reference tables: their versions by day, their rows, and the correlation of codes between editions."""

from __future__ import annotations

import csv
import hashlib
import io
import logging
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import date, datetime
from enum import StrEnum
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING, Any

from precinto import _files
from precinto._outage import marks_outage
from precinto._routes import fetch_proof
from precinto.aeo_forms import When, to_form, to_parameter
from precinto.correlation import Correlation
from precinto.decode import read, unexpected
from precinto.delimited import separator_of
from precinto.errors import PrecintoError
from precinto.records.client import Records
from precinto.records.preview import MAX_FILE_BYTES, Preview, request_preview
from precinto.records.types import Record
from precinto.table_text import Line, fold, name_lines, read_lines
from precinto.transport import Transport
from precinto.types import Transaction
from precinto.waiting import wait_query

if TYPE_CHECKING:
    import pandas as pd

CHUNK_BYTES = _files.CHUNK_BYTES
"""Size of a chunk in uploads and downloads, in bytes. A file's last chunk holds the remainder."""
WAIT = 10.0
"""Default time, in seconds, that a command waits for its commit."""
COMMON = "common"
"""The owner of tables that all members share."""

_TABLES = ("v1", "tables")
_MAX_TITLE_ROWS = 10
_CODES_PER_REQUEST = 1000
_FALLBACK_CODES = ("unknown-path", "bad-file", "bad-rows", "too-many-items")
"""Error codes after which this client parses the CSV file itself: the node is too old to read tables, or
refuses the file.
"""

_log = logging.getLogger(__name__)


class TableKind(StrEnum):
    """The kind of a reference table."""

    CODES = "codes"
    NOMENCLATURE = "nomenclature"
    DUTIES = "duties"
    EXCHANGE_RATES = "exchange-rates"
    CONTROLS = "controls"
    LABELS = "labels"
    SCHEMA = "schema"
    CORRELATION = "correlation"


@dataclass(frozen=True, slots=True, kw_only=True)
class Table:
    """A reference table, independent of its versions."""

    owner: str
    """The member that publishes the table, or `common`."""
    name: str
    kind: TableKind
    changed: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class TableVersion:
    """A published version of a table."""

    number: int
    label: str
    """The publisher's name for this version."""
    effective: date
    """First day on which this version is in force."""
    digest: str
    """SHA-256 of this version's file."""
    rows: int
    source: str
    """Source and licence, followed by the file's layout if it has one. A layout says how to read the file:
    its sheet, heading row, encoding, separator and code columns.
    """
    published: datetime
    withdrawn: str | None
    """The reason for the withdrawal; `None` if the version is not withdrawn."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TableRecord(Record):
    """The description and file of a table version: a record that is shared under agreements."""

    kind: TableKind


@dataclass(frozen=True, slots=True, kw_only=True)
class TableReceivers:
    """The members that receive a table's file."""

    members: tuple[str, ...]
    obstacle: str | None
    """The reason why no member receives the file, such as `no-agreement` or `awaits-approval`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TableRows:
    """The cells of a version, as text."""

    columns: tuple[str, ...]
    """The headings, which may be empty or repeated."""
    code_columns: tuple[int, ...]
    """Positions of the code columns, from 0. A correlation table has the older edition first."""
    rows: list[list[str]]
    remarks: frozenset[int]
    """Positions of the rows that are subtitles or notes."""


class Tables:
    """Reference tables of all members (`Client.tables`).

    In all methods, `owner` is a member's id, or `common`. `known` is the recorded time, by default now: a
    query ignores what the ledger recorded later.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.records = Records(transport, "reference-table", TableRecord)
        """The descriptions and files of tables: records that are shared with partners under agreements."""

    def find(self) -> Iterator[Table]:
        """Yields every table, the common ones first."""
        for item in self._pages(_TABLES, "tables"):
            yield read(Table, item)

    def versions(self, owner: str, name: str) -> Iterator[TableVersion]:
        """Yields every version of a table, ordered by `effective`, the latest first."""
        for item in self._pages((*_TABLES, owner, name, "versions"), "versions"):
            yield read(TableVersion, item)

    def in_force(
        self, owner: str, name: str, *, day: date | None = None, known: When | None = None
    ) -> TableVersion:
        """Returns the version of a table that is in force on `day`, by default today.

        Raises `unknown-table` if there is no such version.
        """
        query = {"day": to_parameter(day), "known": to_parameter(known)}
        return read(TableVersion, self._transport.get(*_TABLES, owner, name, query=query))

    def read(self, owner: str, name: str, *, day: date | None = None, known: When | None = None) -> bytes:
        """Returns the file of the version that is in force; raises `file-not-here` if it is unavailable."""
        return self.read_version(owner, name, self.in_force(owner, name, day=day, known=known))

    def read_version(self, owner: str, name: str, version: TableVersion) -> bytes:
        """Returns the file of one of the table's `versions`, whether or not that version is in force."""
        digest = version.digest
        content = b""
        for index in count():
            chunk = self._transport.get_bytes(*_TABLES, owner, name, "files", digest, str(index))
            content += chunk
            if len(chunk) < CHUNK_BYTES:
                break
        if hashlib.sha256(content).hexdigest() != digest:
            raise unexpected(f"the downloaded file does not match its SHA-256 digest {digest}")
        return content

    def rows(self, owner: str, name: str, version: TableVersion) -> TableRows:
        """Returns the rows of one version of a table. The node parses the file, whatever its format."""
        path = (*_TABLES, owner, name, "versions", str(version.number), "rows")
        rows: list[list[str]] = []
        remarks: set[int] = set()
        cursor = None
        while True:
            try:
                page = self._transport.get(*path, query={"cursor": cursor})
            except PrecintoError as error:
                with _fallback(version, error):
                    return _csv_rows(self.read_version(owner, name, version), "utf-8")
            remarks.update(len(rows) + index for index in page["remarks"])
            rows += page["rows"]
            if (cursor := page.get("next")) is None:
                columns = tuple(page["columns"])
                codes = tuple(page["code_columns"])
                return TableRows(columns=columns, code_columns=codes, rows=rows, remarks=frozenset(remarks))

    @marks_outage
    def frame(
        self,
        owner: str,
        name: str,
        *,
        day: date | None = None,
        known: When | None = None,
        encoding: str = "utf-8",
    ) -> pd.DataFrame:
        """Returns the version that is in force as a data frame.

        All columns are text, to keep leading zeros.

        `encoding` applies only to a CSV file that was published without a layout. Raises `bad-file` for an
        unreadable file, and `bad-rows` for rows with more cells than headings.
        """
        import pandas as pd  # noqa: PLC0415 - pandas is optional

        version = self.in_force(owner, name, day=day, known=known)
        if encoding == "utf-8" or _has_layout(version):
            table = self.rows(owner, name, version)
        else:
            table = _csv_rows(self.read_version(owner, name, version), encoding)
        # Go through `read_csv`, which generates names for empty or repeated headings.
        text = io.StringIO()
        csv.writer(text).writerows([table.columns, *table.rows])
        text.seek(0)
        return pd.read_csv(text, dtype="string", keep_default_na=False)

    def correlate(
        self, codes: Iterable[str], *, since: int, to: int, table: tuple[str, str] | None = None
    ) -> dict[str, tuple[str, ...]]:
        """Maps codes from one edition of the Harmonized System to another, such as 2017 to 2022.

        `since` is the edition of `codes`, and `to` is the target edition. `table` is the owner and name of
        a table that lists every changed code. For 2017 and 2022, it defaults to `common/hs-2017-2022`.

        A code that the table does not list maps to itself, and a discontinued code maps to an empty tuple.
        Instead of guessing that a code is unchanged, the call raises `bad-code` if the code is malformed,
        and `bad-codes` if a line of the table is unreadable.
        """
        older_edition, newer_edition = sorted((since, to))
        owner, name = table or (COMMON, f"hs-{older_edition}-{newer_edition}")
        version = self.in_force(owner, name)
        unique_codes = list(dict.fromkeys(codes))
        path = (*_TABLES, owner, name, "versions", str(version.number), "correlate")
        successors: list[tuple[str, ...]] = []
        for start in range(0, len(unique_codes), _CODES_PER_REQUEST):
            form = {
                "codes": unique_codes[start : start + _CODES_PER_REQUEST],
                "from": int(since),
                "to": int(to),
            }
            try:
                response = self._transport.post(*path, form=form, repeatable=True)
            except PrecintoError as error:
                with _fallback(version, error):
                    correlation = Correlation(
                        self.read_version(owner, name, version), backwards=since != older_edition
                    )
                return {code: correlation.of(code) for code in unique_codes}
            successors += (tuple(it.get("became", [it["code"]])) for it in response["codes"])
            if start == 0 and (unreadable_lines := response["unread_lines"]):
                _log.warning(
                    "cannot read %s of %s, so the result may be incomplete",
                    name_lines(unreadable_lines),
                    name,
                )
        return dict(zip(unique_codes, successors, strict=True))

    def prove(self, owner: str, name: str, *, day: date | None = None, known: When | None = None) -> bytes:
        """Returns a proof of a table's whole history, including the query: see `precinto.verify`."""
        query = {"day": to_parameter(day), "known": to_parameter(known)}
        return fetch_proof(self._transport, *_TABLES, owner, name, query=query)

    def publish(
        self,
        file: Path,
        *,
        name: str,
        kind: str,
        label: str,
        effective: date,
        source: str = "",
        common: bool = False,
        wait: float | None = WAIT,
        columns: Sequence[str] = (),
        sheet: str | None = None,
        heading_row: int | None = None,
        encoding: str | None = None,
        separator: str | None = None,
        accept_rows: Sequence[int] = (),
        skip_bad: bool = False,
    ) -> Transaction:
        """Publishes a file as a version of a table, and shares it with its `receivers`.

        By default, the table belongs to the node's member, and the call needs the role `officer`. A
        `common` table belongs to all members. It needs the role `supervisor`, and another member must
        agree.

        The node first checks a file of up to 32 MiB as `precinto table publish` does. If the check fails,
        the call raises `bad-file`, `bad-rows` or `bad-codes`. A larger file, or any file at a node of
        release 0.1, is not checked and must be UTF-8 CSV.

        The node detects the file's layout, and records it for partners. `columns` (the headings of the
        codes) and the arguments after it override the detection. With `skip_bad`, the file is published
        despite invalid rows, but the codes in these rows do not count as part of the table. The deprecated
        `accept_rows` does the same for the listed line numbers only.
        """
        content = file.read_bytes()
        options = {"sheet": sheet, "heading_row": heading_row, "encoding": encoding, "separator": separator}
        mapping = {key: it for key, it in options.items() if it is not None}
        table = {"kind": kind, "name": name, "label": label}
        column_names = [columns] if isinstance(columns, str) else list(columns)
        choices: dict[str, object] = {"source": source, "columns": column_names}
        if accept_rows:
            choices["accept_rows"] = list(accept_rows)
        if skip_bad:
            choices["skip_bad"] = True
        preview = self._validate_at_node(content, table=table | choices, mapping=mapping)
        if preview is None and (columns or mapping or accept_rows or skip_bad):
            hint = "Use `precinto table publish`, which reads larger files and works with older nodes."
            raise PrecintoError("bad-file", "the node cannot read this file with a layout", hint)
        # An older node refuses the fields in `choices`, even if the caller has set no layout option. If the
        # first validation gave no preview, try again without those fields.
        if preview := preview or self._validate_at_node(content, table=table):
            rows = preview.total_rows
            source = source if preview.source is None else preview.source
        else:
            text = content.decode("utf-8-sig")
            rows = sum(1 for _ in csv.reader(io.StringIO(text), delimiter=separator_of(text))) - 1
        digest = self._attach(content)
        form = {
            "name": name,
            "kind": kind,
            "label": label,
            "effective": effective,
            "digest": digest,
            "rows": rows,
            "source": source,
            "common": common,
        }
        response = self._transport.write(*_TABLES, form=to_form(form), query=wait_query(wait))
        return read(Transaction, response)

    def receivers(self, digest: str, *, common: bool = False) -> TableReceivers:
        """Returns the members that receive the file with this digest.

        Set `common` if the file is published as a common table.
        """
        query = {"common": "true" if common else None}
        return read(
            TableReceivers, self._transport.get("v1", "table-files", digest, "receivers", query=query)
        )

    def withdraw(
        self, name: str, number: int, reason: str, *, common: bool = False, wait: float | None = WAIT
    ) -> Transaction:
        """Withdraws a version that was published by mistake, so that the previous version applies again."""
        form = {"name": name, "number": number, "reason": reason, "common": common}
        response = self._transport.write(*_TABLES, "withdraw", form=form, query=wait_query(wait))
        return read(Transaction, response)

    def _validate_at_node(self, content: bytes, **fields: object) -> Preview | None:
        """Validates a file at the node. Returns `None` if the file is too large, or the node is too old."""
        if len(content) > MAX_FILE_BYTES:
            return None
        try:
            preview = request_preview(self._transport, "table", content, **fields)
        except PrecintoError as error:
            if error.code in ("unknown-path", "body-too-large") or (
                error.code == "malformed-body" and "unknown field" in error.detail
            ):
                return None
            raise
        if errors := [error for row in preview.rows for error in row.errors]:
            first = errors[0]
            lines = name_lines(sorted({it.line for it in errors}))
            cause = f"{first.field} {first.value!r} {first.reason}" if first.field else first.reason
            cause += f" (row {first.position})" if first.position else ""
            detail = f"the table has errors on {lines}; the first: {cause}"
            raise PrecintoError("bad-codes" if first.field else "bad-rows", detail, first.hint)
        for notice in preview.notices:
            _log.warning("%s", notice.detail)
        return preview

    def _attach(self, content: bytes) -> str:
        """Uploads the chunks of a file that the node lacks, and returns the digest of the file."""
        digest = hashlib.sha256(content).hexdigest()
        _files.upload(self._transport, io.BytesIO(content), digest)
        return digest

    def _pages(self, path: tuple[str, ...], list_field: str) -> Iterator[Any]:
        query: dict[str, str | int | None] = {}
        while True:
            page = self._transport.get(*path, query=query)
            yield from page[list_field]
            if page.get("next") is None:
                return
            query["cursor"] = page["next"]


def _has_layout(version: TableVersion) -> bool:
    return " layout={" in f" {version.source}"


@contextmanager
def _fallback(version: TableVersion, error: PrecintoError) -> Iterator[None]:
    """Runs the `with` block, which reads the CSV file locally, if the node's `error` allows a fallback.

    Otherwise raises an error. A file with a layout has no fallback, because only a node can apply the
    layout.
    """
    is_old_node = error.code == "unknown-path"
    if is_old_node and _has_layout(version):
        detail = f"version {version.label} has a layout, which this node's release cannot read"
        raise PrecintoError("bad-layout", detail, "Upgrade the node.") from None
    if error.code not in _FALLBACK_CODES or _has_layout(version):
        raise error
    try:
        yield
    except PrecintoError as local_error:
        raise (local_error if is_old_node else error) from None


def _csv_rows(content: bytes, encoding: str) -> TableRows:
    header, lines = read_lines(content, encoding, _is_heading)
    width = len(header.cells)
    if wide_rows := [it.number for it in lines if it.width > width]:
        detail = (
            f"the table has more cells than the headings on line {header.number}: {name_lines(wide_rows)}"
        )
        raise PrecintoError("bad-rows", detail, "Publish the table with one cell for each heading.")
    codes = (header.cells.index("code"),) if "code" in header.cells else ()
    rows = [(it.cells + [""] * width)[:width] for it in lines]
    return TableRows(columns=tuple(header.cells), code_columns=codes, rows=rows, remarks=frozenset())


def _is_heading(row: Line, above: list[Line]) -> bool:
    """Whether a row is the heading row.

    It must contain the heading of a code column. The rows above it must be narrower, or be separated from
    it by a blank line.
    """
    follows_title_gap = bool(above) and above[-1].last + 1 < row.number and len(above) <= _MAX_TITLE_ROWS
    has_code_heading = any(fold(it) in ("code", "codigo", "from") for it in row.cells)
    return has_code_heading and (follows_title_gap or all(it.width < row.width for it in above))
