"""Runs the command `file`, and prints its warnings and its result."""

from __future__ import annotations

import json
import logging
import sys
from argparse import Namespace
from collections import Counter
from contextlib import ExitStack

from precinto import Client
from precinto.annotations import AnnotationError
from precinto.annotations.reading import LOG
from precinto.library.intake.filing import file_directory
from precinto.records.progress import show_problems
from precinto.records.staging import staged

_MAX_WARNINGS_PER_KIND = 3
"""Number of warnings of one kind that are printed."""


class _Warnings(logging.Handler):
    """Collects the first warnings of each kind, and counts the others."""

    def __init__(self) -> None:
        super().__init__()
        self.count_by_kind: Counter[str] = Counter()
        self.messages: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        # A warning's kind is its format string, `record.msg`.
        self.count_by_kind[record.msg] += 1
        if self.count_by_kind[record.msg] <= _MAX_WARNINGS_PER_KIND:
            self.messages.append(
                ": ".join(filter(None, (getattr(record, "item", ""), record.getMessage())))
            )

    def lines(self) -> list[str]:
        omitted_count = self.count_by_kind.total() - len(self.messages)
        return [
            *self.messages,
            *([f"{omitted_count} more warnings of the same kinds"] if omitted_count else []),
        ]


def run(client: Client, asked: Namespace) -> int:
    """Imports a directory of images, and returns the exit status.

    The parameter `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    warnings = _Warnings()
    with ExitStack() as stack:
        LOG.addHandler(warnings)
        stack.callback(LOG.removeHandler, warnings)
        try:
            with ExitStack() as report_stack:
                # Create the report first, so that an unwritable path stops the command before it stores
                # anything.
                report = report_stack.enter_context(staged(args.report)) if args.report else None
                summary = file_directory(client, args)
                if report:
                    summary.write_report(report_stack.enter_context(report.open("w", encoding="ascii")))
        except AnnotationError as error:
            show_problems(error.problems)
            return 1
    result = {**summary.to_json(), "warnings": warnings.lines()}
    print(json.dumps(result) if args.json else "\n".join(summary.lines()), flush=True)
    for it in warnings.lines():
        print(f"warning: {it}", file=sys.stderr)
    show_problems(summary.problems())
    if failure := summary.failure():
        print(failure, file=sys.stderr)
    return 1 if failure else 0
