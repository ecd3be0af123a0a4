"""Tables whose rows are records, to and from an administration's node.

Exit status 0 if it is done, 1 if a row or the request is refused or an export is incomplete, with what is
wrong, 2 for a wrong question, 130 if it was interrupted.
"""

from __future__ import annotations

import sys
from argparse import Namespace
from collections import Counter
from collections.abc import Sequence

from precinto import BatchMode, Client, PrecintoError
from precinto.records.comparison import compare, scope
from precinto.records.exporting import export
from precinto.records.options import TYPES, parse
from precinto.records.progress import shown
from precinto.records.tables import Row, TableError, read_table
from precinto.records.types import Filing, Outcome
from precinto.verify import ProofError, Trust

MAX_SHOWN = 50
"""Problems that are shown: more are of the same kinds."""
AGAIN = "Run the same import again: rows that are already filed stay unchanged."


def main(arguments: list[str]) -> int:
    """Runs the command."""
    asked = parse(arguments)
    try:
        if asked.command == "verify":
            return _verify(asked)
        with Client.from_token_file(asked.node, asked.token_file) as client:
            return (_import if asked.command == "import" else export)(client, asked)
    except (PrecintoError, ProofError, TableError) as error:
        print(error, file=sys.stderr)
        if isinstance(error, PrecintoError) and error.maybe_done and asked.command == "import":
            print(AGAIN, file=sys.stderr)
    except KeyboardInterrupt:
        print(f"Interrupted. {AGAIN}" if asked.command == "import" else "Interrupted.", file=sys.stderr)
        return 130
    except OSError as error:
        # pandas has errors of its own that name no file.
        print(f"{error.filename}: {error.strerror}" if error.filename else error, file=sys.stderr)
    return 1


def _import(client: Client, asked: Namespace) -> int:
    records = TYPES[asked.type](client)
    rows = list(read_table(asked.file))
    documents = [it.document for it in rows]
    checking = records.file_each(documents, mode=BatchMode.CHECK)
    checked = list(shown("Checking", checking, len(rows)))
    bad = _show_refused(rows, checked)
    if asked.check or (bad and not asked.skip_bad):
        print(f"{asked.file}: {len(rows)} rows, {bad} invalid; nothing was filed")
        return 1 if bad else 0
    good = [row for row, it in zip(rows, checked, strict=True) if it.outcome is Outcome.GOOD]
    filing = records.file_each((it.document for it in good), mode=BatchMode.SKIP_BAD)
    filed = list(shown("Filing", filing, len(good)))
    refused = bad + _show_refused(good, filed)
    outcomes = Counter(it.outcome for it in filed)
    print(
        f"{asked.file}: {outcomes[Outcome.FILED]} filed, {outcomes[Outcome.UNCHANGED]} unchanged,"
        f" {refused} refused"
    )
    return 1 if refused else 0


def _show_refused(rows: Sequence[Row], filings: Sequence[Filing]) -> int:
    """Tells what is wrong with rows; how many were refused."""
    refused = [(row, it) for row, it in zip(rows, filings, strict=True) if it.outcome is Outcome.REFUSED]
    problems = []
    for row, filing in refused:
        for it in filing.faults:
            problems.append(f"row {row.number}, {row.column(it.pointer)}: {it.hint} [{it.code}]")
        if filing.error:
            problems.append(f"row {row.number}: {filing.error}")
    _show(problems)
    return len(refused)


def _show(problems: Sequence[str]) -> None:
    for problem in problems[:MAX_SHOWN]:
        print(problem, file=sys.stderr)
    if len(problems) > MAX_SHOWN:
        print(f"... and {len(problems) - MAX_SHOWN} more", file=sys.stderr)


def _verify(asked: Namespace) -> int:
    trust = (
        Trust.from_json(asked.trust.read_bytes())
        if asked.trust
        else Trust.from_genesis(asked.genesis.read_bytes())
    )
    found = compare(asked.file, trust)
    _show(found.problems)
    print(f"{asked.file}: {found.rows} rows, {len(found.problems)} mismatches with the ledger")
    if found.proofs:
        oldest = min(found.proofs, key=lambda it: it.time)
        signed = ", ".join(it.member for it in oldest.signed_by)
        print(f"Signed by {signed}, as of {oldest.time:%Y-%m-%d %H:%M:%S} UTC")
    for line in scope(found):
        print(line)
    return 1 if found.problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
