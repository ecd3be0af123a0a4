"""The `import` command, which sends the rows of a Parquet file to the node for validation and storage."""

from __future__ import annotations

import json
import sys
import tomllib
from argparse import Namespace
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from precinto import BatchMode, Client, PrecintoError, Records
from precinto.decode import _is_unknown
from precinto.errors import Remedy
from precinto.records.options import READING, TYPES
from precinto.records.preview import MAX_FILE_BYTES, Preview, RowProblem, place, upload
from precinto.records.progress import show_problems, shown
from precinto.records.tables import TableError, is_parquet, read_table
from precinto.records.types import Comparison, Filing, Outcome

SHOWN_RECORDS = 20
"""Number of records that `--dry-run` prints."""
DIFFERING = {
    "correction": "corrects version {}",
    "earlier": "may undo a correction; --restore replaces version {}",
    "withdrawn": "the record is withdrawn",
}
"""Message for each `Comparison.verdict` that means a row differs from its stored record."""


@dataclass(frozen=True, slots=True)
class _Record:
    row: str
    """The row's name in messages, such as `row 2`."""
    document: dict[str, Any]
    column: Callable[[str], str] = lambda pointer: pointer[1:]
    """Maps a JSON pointer in the document to the name of its column."""
    comparison: Comparison | None = None


@dataclass(frozen=True, slots=True)
class _ValidationResult:
    valid_records: list[_Record]
    row_count: int
    invalid_count: int
    node_fills_fields: bool = False
    """Whether the node fills in the fields that the documents omit."""


class _NoPreviewError(Exception):
    """The node cannot read the file, for a reason other than the file's content."""


def run_import(client: Client, asked: Namespace) -> int:
    """Runs the command, and returns its exit status.

    The parameter `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    records = TYPES[args.type](client)
    mapping = _mapping(args)
    try:
        validation = _check_at_node(records, args, mapping)
    except _NoPreviewError as reason:
        if mapping or args.file.suffix.lower() not in (".csv", ".tsv", ".txt", ".parquet"):
            raise TableError(
                f"{args.file}: {reason}. Mappings, reading options and formats other than CSV and Parquet"
                " then need `precinto record import`."
            ) from None
        print(
            f"{args.file}: {reason}; reading it locally, with exact names and values. Masses are read as"
            " kilograms, and other amounts in the unit or currency of their row",
            file=sys.stderr,
        )
        validation = _check_locally(records, args.file)
    if args.dry_run:
        for record in validation.valid_records[:SHOWN_RECORDS]:
            print(f"{record.row}: {json.dumps(record.document, ensure_ascii=False)}")
        if len(validation.valid_records) > SHOWN_RECORDS:
            print(f"... and {len(validation.valid_records) - SHOWN_RECORDS} more records")
    verdicts = _show_comparisons(validation.valid_records, in_full=args.check or args.dry_run)
    if args.check or args.dry_run or (validation.invalid_count and not args.skip_bad):
        print(
            f"{args.file}: {validation.row_count} rows, {validation.invalid_count} invalid;"
            " nothing was filed"
        )
        return (
            1
            if validation.invalid_count
            or verdicts["withdrawn"]
            or (verdicts["earlier"] and not args.restore)
            else 0
        )
    documents = [it.document for it in validation.valid_records]
    follows = (
        it.comparison.follows(restore=args.restore) if it.comparison else None
        for it in validation.valid_records
    )
    filing_stream = records.file_each(
        documents, mode=BatchMode.SKIP_BAD, complete=validation.node_fills_fields, follows=follows
    )
    # `shown` passes the items through, and displays the progress.
    filings = list(shown("Filing", filing_stream, len(validation.valid_records)))
    # The node refuses a row whose retention period has ended, and an import skips it.
    pairs = zip(validation.valid_records, filings, strict=True)
    live = [(record, it) for record, it in pairs if not (it.error and it.error.code == "record-expired")]
    refused_count = validation.invalid_count + _show_refused([it for it, _ in live], [it for _, it in live])
    # Show each warning once, with the first row that has it, unless the validation has already shown it.
    comparisons = (it.comparison for it in validation.valid_records if it.comparison)
    shown_hints = {it.hint for comparison in comparisons for it in comparison.warnings}
    filed_rows = reversed(list(zip(validation.valid_records, filings, strict=True)))
    warnings = {it.hint: record.row for record, filing in filed_rows for it in filing.warnings}
    show_problems([f"{row}: warning: {hint}" for hint, row in warnings.items() if hint not in shown_hints])
    # Check the transaction too. A node of release 0.4 reports `filed` while the transaction is still
    # pending.
    final_filings = [it for it in filings if not it.transaction or it.transaction.status == "committed"]
    outcomes = Counter(it.outcome for it in final_filings)
    print(
        f"{args.file}: {outcomes[Outcome.FILED]} filed, {outcomes[Outcome.UNCHANGED]} unchanged,"
        f" {refused_count} refused"
    )
    if expired_count := len(filings) - len(live):
        print(f"{args.file}: {expired_count} expired and skipped")
    if proposal_count := outcomes[Outcome.PROPOSED]:
        print(f"{args.file}: {proposal_count} waiting for approval by a supervisor")
    if pending_count := len(filings) - len(final_filings):
        print(
            f"{args.file}: {pending_count} records are not committed: run the import again", file=sys.stderr
        )
    return 1 if refused_count or pending_count else 0


def _show_comparisons(records: Sequence[_Record], *, in_full: bool) -> Counter[str]:
    """Prints the node's warnings, and with `in_full` the differences. Returns the count of each verdict."""
    comparisons = [(record.row, record.comparison) for record in records if record.comparison]
    # Show each warning once, with the first row that has it. The last value for a key wins, so iterate in
    # reverse.
    warnings = {
        warning.hint: row for row, comparison in reversed(comparisons) for warning in comparison.warnings
    }
    show_problems([f"{row}: warning: {hint}" for hint, row in warnings.items()])
    verdicts: Counter[str] = Counter()
    for row, comparison in comparisons:
        verdicts[comparison.verdict] += 1
        if in_full and comparison.verdict in DIFFERING and verdicts[comparison.verdict] <= SHOWN_RECORDS:
            print(f"{row}: {DIFFERING[comparison.verdict].format(comparison.newest)}")
            for change in comparison.changes:
                print(f"  {change.pointer}: {change.before!r} -> {change.after!r}")
            if comparison.more_changes:
                print(f"  and {comparison.more_changes} more changes")
    if in_full and verdicts.keys() - {"new"}:
        print("compared with the ledger:", ", ".join(f"{count} {name}" for name, count in verdicts.items()))
    return verdicts


def _mapping(args: Namespace) -> dict[str, Any]:
    """Returns the mapping file's content, overridden by the reading options."""
    mapping: dict[str, Any] = {}
    if args.mapping:
        try:
            mapping = tomllib.loads(args.mapping.read_text(encoding="utf-8-sig"))
            json.dumps(mapping, allow_nan=False)
        except TypeError:
            raise TableError(f"{args.mapping}: put dates and times in quotes") from None
        except ValueError as error:
            raise TableError(f"{args.mapping}: is not a valid mapping file: {error}") from None
    # These two options correct cells that a spreadsheet has converted to dates or numbers. The right choice
    # depends on each input file, so only the command line can set them, and not a mapping file.
    mapping = {name: it for name, it in mapping.items() if name not in ("typed_dates", "typed_numbers")}
    mapping |= {name: value for name in READING if (value := getattr(args, name)) is not None}
    for key, extra_values in (
        ("ignore", args.ignore_column),
        ("empty", args.empty),
        ("harmless", args.harmless),
    ):
        if extra_values and isinstance(existing_values := mapping.setdefault(key, []), list):
            existing_values += extra_values
    return mapping


def _preview(records: Records[Any], file: Path, mapping: dict[str, Any]) -> Preview:
    # `upload` only prepares the content. It sends nothing.
    content = upload(file)
    if content is None:
        raise _NoPreviewError(f"a node reads at most {MAX_FILE_BYTES >> 20} MiB")
    try:
        return records.preview(content, mapping=mapping)
    except PrecintoError as error:
        if error.code == "unknown-path":
            raise _NoPreviewError("the node's release does not read tables") from None
        if error.code in ("body-too-large", "too-many-items"):
            raise _NoPreviewError(error.detail) from None
        if error.code == "bad-file":
            raise PrecintoError(
                error.code, error.detail, _advice(error.hint, error.remedy), status=error.status
            ) from None
        raise


def _advice(text: str, remedy: Remedy | None) -> str:
    """Returns a hint or a notice, followed by the command-line flags that `remedy` suggests, if any."""
    return f"{text}: {remedy.flags()}" if remedy else text


def _counted(errors: Sequence[RowProblem]) -> list[str]:
    """Returns a line for each error. An unknown code or an open unit has one line, with its count."""
    groups: dict[object, list[RowProblem]] = {}
    for index, it in enumerate(errors):
        key: object = index
        if it.code in ("unknown-code", "unknown-value", "no-translation"):
            key = (it.field, it.reason, it.value)
        elif it.code in ("unknown-unit", "other-unit"):
            key = (it.field, it.reason)
        groups.setdefault(key, []).append(it)
    return [
        str(replace(first, hint=_advice(first.hint, first.remedy)))
        + (f" [{len(others) + 1} rows in all]" if others else "")
        for first, *others in groups.values()
    ]


def _check_at_node(records: Records[Any], args: Namespace, mapping: dict[str, Any]) -> _ValidationResult:
    preview = _preview(records, args.file, mapping)
    if problem := preview.problem:
        advice = _advice(problem.hint, problem.remedy)
        raise TableError(f"{args.file}: {problem.detail} [{problem.code}] {advice}")
    if args.dry_run:
        sheet = preview.sheet and f"sheet {preview.sheet}"
        parts = (preview.format, preview.encoding, sheet, f"headings on line {preview.heading_line}")
        print(f"{args.file}: {'Parquet' if is_parquet(args.file) else ', '.join(filter(None, parts))}")
        for field in preview.fields:
            if field.column not in (None, field.name):
                print(f"{field.name}: from column {field.column}")
    for notice in preview.notices:
        print(f"{args.file}: {_advice(notice.detail, notice.remedy)}", file=sys.stderr)
    if preview.unread:
        print(f"{args.file}: columns that are not read: {', '.join(preview.unread)}", file=sys.stderr)
    show_problems(_counted([it for row in preview.rows for it in row.errors]))
    for amounts in preview.amounts:
        print(f"{args.file}: {amounts.detail}", file=sys.stderr)
    valid_records = [
        _Record(place(it.lines[0], it.position), it.document, comparison=it.comparison)
        for it in preview.rows
        if it.document is not None
    ]
    invalid_count = sum(len(it.lines) for it in preview.rows if it.document is None)
    return _ValidationResult(
        valid_records, preview.total_rows, invalid_count, node_fills_fields=args.type == "control-result"
    )


def _check_locally(records: Records[Any], file: Path) -> _ValidationResult:
    rows = [_Record(place(it.number, None), it.document, it.column) for it in read_table(file)]
    result_stream = records.file_each([it.document for it in rows], mode=BatchMode.CHECK)
    check_results = list(shown("Checking", result_stream, len(rows)))
    valid_records = [
        replace(row, comparison=it.comparison)
        for row, it in zip(rows, check_results, strict=True)
        if it.outcome is Outcome.GOOD
    ]
    return _ValidationResult(valid_records, len(rows), _show_refused(rows, check_results))


def _show_refused(records: Sequence[_Record], filings: Sequence[Filing]) -> int:
    """Prints the errors of the refused records, and returns how many records were refused."""
    pairs = zip(records, filings, strict=True)
    refusals = [
        (record, it) for record, it in pairs if it.outcome is Outcome.REFUSED or _is_unknown(it.outcome)
    ]
    problems = []
    for record, filing in refusals:
        for it in filing.faults:
            problems.append(f"{record.row}, {record.column(it.pointer)}: {it.hint} [{it.code}]")
        if filing.error:
            problems.append(f"{record.row}: {filing.error}")
        if _is_unknown(filing.outcome):
            problems.append(f"{record.row}: the outcome {filing.outcome} is unknown; upgrade this package")
    show_problems(problems)
    return len(refusals)
