"""Waiting for records that are on the ledger and have not reached the node yet."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Mapping

from precinto.errors import PrecintoError, Retry
from precinto.records.progress import status_line

ARRIVAL_WAIT = 60.0
"""Seconds to wait for missing records by default."""
PAUSE = 0.25
"""Shortest pause between two checks for missing records, in seconds."""


class IncompleteError(PrecintoError):
    """The error `records-missing`: records are still to come after the wait."""

    def __init__(self, missing: Mapping[str, int]) -> None:
        hint = (
            "`precinto exchange status` shows the transfer. Wait longer (--wait, wait=), or accept"
            " an incomplete result (--incomplete, allow_incomplete=True)."
        )
        super().__init__("records-missing", still_to_come(missing), hint, retry=Retry.LATER)
        self.missing = dict(missing)
        """Number of records still to come, by owner."""


def still_to_come(missing: Mapping[str, int]) -> str:
    """Formats the number of missing records of each owner: `not yet received: 12 records from uy-dna`."""
    return "not yet received: " + ", ".join(f"{n} records from {it}" for it, n in sorted(missing.items()))


def lost_for_good(lost: Mapping[str, int]) -> str:
    """Formats the number of lost records of each owner: `12 records that uy-dna has lost`."""
    return ", ".join(f"{n} records that {it} has lost" for it, n in sorted(lost.items()))


def wait_for_arrival(count_missing: Callable[[], dict[str, int]], seconds: float) -> dict[str, int]:
    """Waits up to `seconds` until no record is missing, and returns the last count.

    If standard error is a terminal, it shows the progress. Otherwise one line is printed when the wait
    begins.
    """
    started_at = time.monotonic()
    missing_counts = count_missing()
    # To count the missing records, the node scans its ledger. Limit that load by pausing at least as long
    # as the first count took.
    pause = max(PAUSE, time.monotonic() - started_at)
    if missing_counts and seconds > 0 and not sys.stderr.isatty():
        print(f"Waiting up to {seconds:g} s; {still_to_come(missing_counts)}", file=sys.stderr)
    while missing_counts and (seconds_left := started_at + seconds - time.monotonic()) > 0:
        with status_line(f"Waiting up to {seconds_left:.0f} s; {still_to_come(missing_counts)}"):
            time.sleep(min(pause, seconds_left))
            missing_counts = count_missing()
    return missing_counts
