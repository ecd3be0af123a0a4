"""Exports and verifies tables of control results, and imports Parquet files as records.

The exit status is 0 on success, 1 if a row or the request is refused or an export is incomplete, 2 for a
usage error, and 130 after an interruption.
"""

from __future__ import annotations

import sys
from argparse import Namespace

from precinto import Client, PrecintoError
from precinto._terminal import run_command
from precinto.records.comparison import compare, scope
from precinto.records.exporting import export
from precinto.records.importing import run_import
from precinto.records.options import parse
from precinto.records.progress import show_problems
from precinto.records.tables import TableError
from precinto.verify import ProofError, Trust
from precinto.verify.report import epoch_lines, replacement_lines

AGAIN = "Run the same import again: rows that are already filed stay unchanged."
"""Advice for an import that stopped early, and might already have filed some rows."""


def main(arguments: list[str]) -> int:
    """Runs the command."""
    args = parse(arguments)
    try:
        if args.command == "verify":
            return _verify(args)
        with Client.from_token_file(args.node, args.token_file, ca_file=args.ca_file) as client:
            return (run_import if args.command == "import" else export)(client, args)
    except (PrecintoError, ProofError, TableError) as error:
        print(error, file=sys.stderr)
        if isinstance(error, PrecintoError) and error.maybe_done and args.command == "import":
            print(AGAIN, file=sys.stderr)
    except KeyboardInterrupt:
        print(f"Interrupted. {AGAIN}" if args.command == "import" else "Interrupted.", file=sys.stderr)
        return 130
    except OSError as error:
        # An `OSError` from pandas can lack a file name.
        print(f"{error.filename}: {error.strerror}" if error.filename else error, file=sys.stderr)
    return 1


def _verify(args: Namespace) -> int:
    trust = (
        Trust.from_json(args.trust.read_bytes())
        if args.trust
        else Trust.from_genesis(args.genesis.read_bytes())
    )
    comparison = compare(args.file, trust)
    show_problems(comparison.problems)
    print(f"{args.file}: {comparison.rows} rows, {len(comparison.problems)} mismatches with the ledger")
    if comparison.proofs:
        oldest = min(comparison.proofs, key=lambda it: it.time)
        signers = ", ".join(it.member for it in oldest.signed_by)
        print(f"Signed by {signers}, as of {oldest.time:%Y-%m-%d %H:%M:%S} UTC")
    epoch = max((it.epoch for it in comparison.proofs), default=0)
    limitation_lines = scope(comparison)
    for line in (*epoch_lines(epoch), *replacement_lines(*comparison.proofs), *limitation_lines):
        print(line)
    return 1 if comparison.problems else 0


if __name__ == "__main__":
    run_command(main)
