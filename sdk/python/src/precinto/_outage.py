"""Marks data frames and exports that were read while the node was cut off from its quorum."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from datetime import datetime
from functools import wraps
from typing import TYPE_CHECKING, ParamSpec

if TYPE_CHECKING:
    import pandas as pd

COLUMN = "node_cut_off_since"
"""Name of the added column, which holds the time at which the outage began. The CLI's exports use the same
name.
"""

P = ParamSpec("P")


@dataclass(slots=True)
class Outage:
    """The start of an outage, if a response has reported one."""

    since: datetime | None = None

    def fields(self) -> dict[str, str]:
        """Returns the start of the outage as a JSON field; empty if there is no outage."""
        return {COLUMN: f"{self.since:%Y-%m-%dT%H:%M:%SZ}"} if self.since else {}

    def mark(self, frame: pd.DataFrame) -> pd.DataFrame:
        """Returns the frame with the start of the outage as a column.

        The start is also stored in `attrs`, because the column shows nothing in a frame without rows.
        """
        if self.since is None:
            return frame
        marked_frame = frame.assign(**{COLUMN: self.since}).astype({COLUMN: "datetime64[ms, UTC]"})
        # Store the time as text, because Parquet writes `attrs` as JSON, which has no type for times.
        marked_frame.attrs[COLUMN] = self.fields()[COLUMN]
        return marked_frame


_CURRENT_OUTAGE: ContextVar[Outage | None] = ContextVar("outage", default=None)


def record_outage(since: datetime) -> None:
    """Records the start of an outage that a response reported. Has no effect outside `capture_outage`."""
    if (outage := _CURRENT_OUTAGE.get()) and outage.since is None:
        outage.since = since


@contextmanager
def capture_outage() -> Iterator[Outage]:
    """Captures the first outage that a response reports to this thread while the block runs."""
    outage = Outage()
    token = _CURRENT_OUTAGE.set(outage)
    try:
        yield outage
    finally:
        _CURRENT_OUTAGE.reset(token)


def marks_outage(read_frame: Callable[P, pd.DataFrame]) -> Callable[P, pd.DataFrame]:
    """Decorates a function that reads a frame from a node, so that the frame shows any outage."""

    @wraps(read_frame)
    def read_and_mark(*args: P.args, **kwargs: P.kwargs) -> pd.DataFrame:
        with capture_outage() as outage:
            return outage.mark(read_frame(*args, **kwargs))

    return read_and_mark
