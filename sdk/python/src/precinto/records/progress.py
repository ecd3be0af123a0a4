"""Shows the progress of a long command on a terminal."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import TypeVar

from precinto._terminal import overwrite_line

REFRESH = 0.1
"""Minimum interval between updates of the progress line, in seconds, so that it stays readable."""

T = TypeVar("T")
MAX_SHOWN = 50
"""Maximum number of problems that are printed: further ones are usually of the same kinds."""


def shown(what: str, items: Iterable[T], total: int) -> Iterator[T]:
    """Yields the items, and shows a progress line with the title `what` if standard error is a terminal."""
    if not sys.stderr.isatty():
        yield from items
        return
    started_at = time.monotonic()
    last_update = 0.0
    try:
        for done_count, item in enumerate(items, 1):
            yield item
            now = time.monotonic()
            if now - last_update >= REFRESH:
                last_update = now
                rate = done_count / max(now - started_at, 0.001)
                seconds_left = (total - done_count) / rate
                overwrite_line(f"{what} {done_count}/{total} ({rate:.0f}/s, {seconds_left:.0f} s left)")
    finally:
        overwrite_line("")


@contextmanager
def status_line(line: str) -> Iterator[None]:
    """Shows a line on standard error while the block runs, if standard error is a terminal."""
    if not sys.stderr.isatty():
        yield
        return
    overwrite_line(line)
    try:
        yield
    finally:
        overwrite_line("")


def show_problems(problems: Sequence[str]) -> None:
    """Prints the first `MAX_SHOWN` problems to standard error, and the number of the others."""
    for problem in problems[:MAX_SHOWN]:
        print(problem, file=sys.stderr)
    if len(problems) > MAX_SHOWN:
        print(f"... and {len(problems) - MAX_SHOWN} more", file=sys.stderr)
