"""Offline comparison of an exported table with its proofs (`python -m precinto.records verify`).

The expected rows are computed from the proven ledger entries and the disclosures, by the functions that
computed the export. Each cell is then either compared with its expected value, or reported as unchecked.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time
from itertools import groupby
from pathlib import Path
from typing import Any

from precinto._conveyances import RESULT_COLUMNS
from precinto.records import _decimals, columns
from precinto.records.disclosed import Unproven, disclosed_rows
from precinto.records.exports import exported_cells, typed
from precinto.records.manifest import MANIFEST, Exported, Manifest, folder_of, read_manifest
from precinto.records.tables import TableError, _without_final_zeros
from precinto.records.types import ControlResult, WithdrawalReason
from precinto.verify import MAX_BYTES, Proof, ProofError, Record, Trust, verify, verify_disclosure
from precinto.verify.notarized import versions
from precinto.verify.report import CONTRACT_HINT

COMPARED = ("commitment", "transaction", "finding")
"""Columns that a table must have, besides those that identify its rows."""

_KEY_COLUMNS = ("member", "id", "version")
_CONTRACT = "control-results"
_MAX_TEXT = 80
"""Maximum number of characters of a value in a message."""
_MAX_RANGES = 50
"""Maximum number of row ranges in a message."""

# Reasons why a cell is not checked.
_REASON_ADDED_COLUMN = "not a column of the export"
_REASON_CAUSE_COLUMN = "the exporting node's explanation"
_REASON_FORMAT_1 = f"proofs of format 1, without {MANIFEST}, cover only the ledger entries"
_REASON_UNDISCLOSED = "the proofs have only the ledger entry: a partner's result, or one without a document"
_REASON_UNPROVEN_ABSENCE = "no value was added or changed, but the proofs cannot show that none was removed"

_Key = tuple[str, str]
"""Member and id of a record."""
_Cells = Mapping[str, object]


@dataclass(frozen=True, slots=True)
class Notarized:
    """The commitment, transaction and finding of a record version. Kept for callers of earlier releases."""

    commitment: str
    transaction: str
    finding: str | None
    """The control's finding; `None` if the goods were not inspected."""


@dataclass(frozen=True, slots=True)
class Unchecked:
    """Cells that the proofs do not cover, all for the same reason.

    Each such cell is in one of `columns` and one of `rows`. The reverse is not true: some cells in those
    columns and rows might have been checked.
    """

    reason: str
    columns: tuple[str, ...]
    rows: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class Compared:
    """The result of comparing a table with its proofs."""

    rows: int
    problems: tuple[str, ...]
    """One message for each row that differs, and one for each result with missing rows."""
    proofs: tuple[Proof, ...]
    columns: tuple[str, ...] = ()
    """The table's columns."""
    removed: tuple[str, ...] = ()
    """Columns of an export that the table does not have."""
    superseded: tuple[int, ...] = ()
    """Rows whose result has a later version in the proofs."""
    unchecked: tuple[Unchecked, ...] = ()


def compare(table: Path, trust: Trust) -> Compared:
    """Compares a table with the proofs beside it.

    Raises:
        ProofError: a bundle or a disclosure is invalid.
        TableError: there are no proofs, or the file is not an exported table.

    """
    folder = folder_of(table)
    manifest = read_manifest(folder)
    files = sorted(folder.glob("*.precinto"))
    if not files and not manifest:
        raise TableError(f"{folder}: no proofs found; `export --proofs` writes them")
    if _CONTRACT not in trust.contracts:
        raise ProofError(
            f"the trust file does not name the contract {_CONTRACT}: use --genesis, or, {CONTRACT_HINT}"
        )
    proofs = tuple(_verify_bundle(it, trust) for it in files)
    names, rows = exported_cells(table)
    check = _Check(names, manifest)
    for name in (*_KEY_COLUMNS, *COMPARED, *(["line"] if check.has_line_rows else [])):
        if name not in names:
            raise TableError(f"{table}: the column {name} is missing, and verification needs it")
    by_record: dict[_Key, list[tuple[int, Sequence[object]]]] = defaultdict(list)
    member_column = names.index("member")
    id_column = names.index("id")
    for number, cells in rows:
        by_record[str(cells[member_column]), str(cells[id_column])].append((number, cells))
    history = _history(proofs)
    for key in dict.fromkeys((*by_record, *history, *check.manifest_entries)):
        numbered_rows = [(n, dict(zip(names, it, strict=True))) for n, it in by_record.get(key, ())]
        check.compare_record(key, history.get(key, {}), numbered_rows)
    return Compared(
        rows=sum(map(len, by_record.values())),
        problems=(
            *(f"row {n}: {it}" for n, it in sorted(check.problems.items())),
            *check.missing_row_messages,
        ),
        proofs=proofs,
        columns=tuple(names),
        removed=_removed_columns(manifest, names) if manifest else (),
        superseded=tuple(sorted(check.superseded_rows)),
        unchecked=tuple(
            Unchecked(reason, tuple(it for it in names if it in column_names), tuple(sorted(numbers)))
            for reason, (column_names, numbers) in check.unchecked.items()
        ),
    )


def scope(found: Compared) -> Iterator[str]:
    """Yields the lines of text that state the limits of a comparison."""
    comparison = found  # The parameter keeps its name for compatibility.
    if comparison.superseded:
        yield (
            f"Corrected or withdrawn by a later version in the proofs:"
            f" {_format_rows(comparison.superseded)}"
        )
    if comparison.removed:
        yield f"Exported columns that the table does not have: {_names(comparison.removed)}"
    yield "Not checked: that the export had every result that matched its filters"
    for cell_group in comparison.unchecked:
        rows = "all rows" if len(cell_group.rows) == comparison.rows else _format_rows(cell_group.rows)
        other_columns = [name for name in comparison.columns if name not in cell_group.columns]
        column_text = (
            f"all columns except {_names(other_columns)}"
            if len(other_columns) < len(cell_group.columns)
            else _names(cell_group.columns)
        )
        yield f"Not checked in {rows} ({cell_group.reason}): {column_text}"
    if not comparison.unchecked and not comparison.problems:
        yield "Every column was checked in every row"


def _removed_columns(manifest: Manifest, names: Sequence[str]) -> tuple[str, ...]:
    later_columns = (
        [] if manifest.conveyances else [it for fields in RESULT_COLUMNS.values() for it in fields]
    )
    return tuple(it for it in columns.kinds(lines=manifest.lines) if it not in (*names, *later_columns))


def _verify_bundle(file: Path, trust: Trust) -> Proof:
    with file.open("rb") as bundle:
        try:
            return verify(bundle.read(MAX_BYTES + 1), trust)
        except ProofError as error:
            raise ProofError(f"{file}: {error}") from None


def _history(proofs: Iterable[Proof]) -> dict[_Key, dict[int, ControlResult]]:
    """Returns the proven versions of each control result by number, without documents."""
    history: dict[_Key, dict[int, ControlResult]] = defaultdict(dict)
    listings = (it for proof in proofs for it in proof.listings if it.contract == _CONTRACT)
    for record in (it for listing in listings for it in listing.records):
        for entry in () if isinstance(record.value, bytes) else record.value:
            for it in versions(Record(record.key, (entry,)), _CONTRACT):
                facts: Mapping[str, Any] = it.facts
                history[it.member, it.id][it.number] = ControlResult(
                    member=it.member,
                    id=it.id,
                    version=it.number,
                    transaction=entry.transaction,
                    recorded=it.recorded,
                    withdrawn=WithdrawalReason(it.withdrawn) if it.withdrawn else None,
                    commitment=it.commitment,
                    schema=it.schema,
                    tags=it.tags,
                    endorsed_by=it.endorsed_by,
                    document=None,
                    **facts,
                )
    return history


@dataclass(frozen=True, slots=True)
class _ExpectedRows:
    """The rows that a table must have for one result."""

    count: int | None
    """`None` if the proofs do not determine the number of rows."""
    by_line: Mapping[object, _Cells] = field(default_factory=dict)
    """The rows by their `line`, if the lines are disclosed."""
    common: _Cells | None = None
    """The proven cells that all rows share, if the lines are not disclosed."""


class _Check:
    """The problems and the unchecked cells of a comparison, collected record by record."""

    def __init__(self, names: Sequence[str], manifest: Manifest | None) -> None:
        self.manifest = manifest
        self.has_line_rows = manifest.lines if manifest else "line" in names
        self.kinds = columns.kinds(lines=self.has_line_rows)
        self.manifest_entries = {(it.member, it.id): it for it in manifest.results} if manifest else {}
        self.problems: dict[int, str] = {}
        self.missing_row_messages: list[str] = []
        self.superseded_rows: list[int] = []
        self.unchecked: dict[str, tuple[set[str], set[int]]] = defaultdict(lambda: (set(), set()))
        """Column names and row numbers of the unchecked cells, by reason."""

    def compare_record(
        self, key: _Key, history: Mapping[int, ControlResult], rows: Sequence[tuple[int, _Cells]]
    ) -> None:
        """Compares the rows of one record, and reports the rows that are missing or repeated."""
        name = f"result {_text(key[1])} of {_text(key[0])}"
        manifest_entry = self.manifest_entries.get(key)
        if not rows:
            self.missing_row_messages.append(f"{name}: the table has no row for this result")
            return
        result = history.get(manifest_entry.version) if manifest_entry else _version_of_rows(history, rows)
        if result is None or (self.manifest and not manifest_entry):
            problem = (
                f"the manifest does not list {name}"
                if result
                else "no proof covers this version of the record"
            )
            self.problems |= {number: problem for number, _ in rows}
            return
        try:
            expected_rows = self._expected_rows(result, manifest_entry)
        except ProofError as error:
            raise ProofError(f"{MANIFEST}, {name}: {error}") from None
        first_row_by_line: dict[object, int] = {}
        matched_count = 0
        for number, cells in rows:
            line = _parse_cell(cells["line"], "Int64") if self.has_line_rows else None
            # The number of the declaration line identifies a row, but an agreement can withhold that
            # number. Without it, a repeated row is detected only because the table has more rows for the
            # result than the manifest states.
            is_identifiable = line is not None or not self.has_line_rows or expected_rows.common is None
            proven_cells = expected_rows.common or expected_rows.by_line.get(line)
            if is_identifiable and first_row_by_line.setdefault(line, number) != number:
                self.problems[number] = f"repeats row {first_row_by_line[line]}"
            elif proven_cells is None:
                self.problems[number] = f"line {_text(cells['line'])} does not exist in {name}"
            elif matched_count == expected_rows.count:
                self.problems[number] = f"the export had only {expected_rows.count} rows of {name}"
            else:
                matched_count += 1
                self._compare_row(number, cells, proven_cells)
            if result.version < max(history):
                self.superseded_rows.append(number)
        if lines := [
            _text(it) for it in expected_rows.by_line if it is not None and it not in first_row_by_line
        ]:
            self.missing_row_messages.append(f"{name}: the table has no row for line {', '.join(lines)}")
        elif matched_count < (expected_rows.count or 0):
            self.missing_row_messages.append(
                f"{name}: the table has {matched_count} of its {expected_rows.count} rows"
            )

    def _expected_rows(self, result: ControlResult, manifest_entry: Exported | None) -> _ExpectedRows:
        if manifest_entry and manifest_entry.disclosure is not None:
            disclosure = verify_disclosure(manifest_entry.disclosure, result.commitment)
            row_values = disclosed_rows(result, disclosure, lines=self.has_line_rows)
            rows = [dict(zip(self.kinds, it, strict=True)) for it in row_values]
            return _ExpectedRows(len(rows), by_line={_as_stored(it.get("line")): it for it in rows})
        cells = dict(zip(self.kinds, next(columns.rows(result, lines=self.has_line_rows)), strict=True))
        if manifest_entry and result.withdrawn:
            # An export omits a withdrawn result's document, except for `reference`. So the other document
            # cells must be empty, and can be checked without a disclosure. This needs a manifest, because
            # exports of format 1, which have none, did not omit the document.
            unproven_columns = {"reference", *columns.TERMS} - {"usable"}
            return _ExpectedRows(
                1, common={name: it for name, it in cells.items() if name not in unproven_columns}
            )
        return _ExpectedRows(
            manifest_entry.rows if manifest_entry else None, common={it: cells[it] for it in columns.LEDGER}
        )

    def _compare_row(self, number: int, cells: _Cells, proven_cells: _Cells) -> None:
        differences = []
        for name, cell in cells.items():
            if name not in proven_cells:
                self._mark_unchecked(self._unchecked_reason(name), name, number)
            elif not self._matches(name, cell, value := _as_stored(proven_cells[name])):
                source = "the ledger has" if name in columns.LEDGER else "the proofs have"
                shown_cell = _text(_decimals.cell_text(name, cell))
                differences.append(f"{name} is {shown_cell}, but {source} {_text(value)}")
            elif isinstance(proven_cells[name], Unproven):
                self._mark_unchecked(_REASON_UNPROVEN_ABSENCE, name, number)
        if differences:
            self.problems[number] = "; ".join(differences)

    def _matches(self, name: str, cell: object, value: object) -> bool:
        """Whether a cell has the proven value. For a decimal cell, final zeros do not count."""
        if _decimals.is_decimal_cell(name, cell) and isinstance(value, str):
            return bool(_decimals.cell_text(name, cell) == _without_final_zeros(value))
        return _parse_cell(cell, self.kinds[name]) == value

    def _unchecked_reason(self, column: str) -> str:
        if column == columns.CAUSE:
            return _REASON_CAUSE_COLUMN
        if column not in self.kinds:
            return _REASON_ADDED_COLUMN
        return _REASON_UNDISCLOSED if self.manifest else _REASON_FORMAT_1

    def _mark_unchecked(self, reason: str, name: str, number: int) -> None:
        names, numbers = self.unchecked[reason]
        names.add(name)
        numbers.add(number)


def _version_of_rows(
    history: Mapping[int, ControlResult], rows: Sequence[tuple[int, _Cells]]
) -> ControlResult | None:
    """Returns the version that the rows name in their column `version`; `None` if no proof covers it.

    If the rows name different versions, the first row whose version is proven decides.
    """
    version_numbers = (_parse_cell(cells["version"], "int64") for _, cells in rows)
    return next((history[it] for it in version_numbers if isinstance(it, int) and it in history), None)


def _parse_cell(cell: object, kind: columns.Kind) -> object:
    """Parses a cell. If the cell has the wrong type, returns a unique object that equals no value."""
    try:
        return typed(cell, kind)
    except ValueError:
        return object()


def _as_stored(value: object) -> object:
    """Returns a computed cell as a table stores it."""
    if isinstance(value, Unproven):
        value = value.value
    if type(value) is date:
        return datetime.combine(value, time())
    return None if value == "" else value


def _text(value: object) -> str:
    """Returns a value for a message: short, and without control characters."""
    text = "(empty)" if value is None or value == "" else str(value)
    text = text if len(text) <= _MAX_TEXT else text[:_MAX_TEXT] + "..."
    return text if text.isprintable() and text == text.strip() else json.dumps(text)


def _names(names: Iterable[str]) -> str:
    return ", ".join(map(_text, names))


def _format_rows(numbers: Sequence[int]) -> str:
    """Returns ascending row numbers as `rows 2-5, 9`."""
    runs = [[n for _, n in run] for _, run in groupby(enumerate(numbers), lambda it: it[1] - it[0])]
    range_text = ", ".join(f"{it[0]}-{it[-1]}" if len(it) > 1 else str(it[0]) for it in runs[:_MAX_RANGES])
    omitted_count = sum(map(len, runs[_MAX_RANGES:]))
    return f"{'rows' if len(numbers) > 1 else 'row'} {range_text}" + (
        f" and {omitted_count} more" if omitted_count else ""
    )
