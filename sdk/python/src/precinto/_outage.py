"""Carries the mark of a node that is cut off from its responses into data frames and exports."""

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
"""The column that a table gains, as in the exports of the CLI."""

P = ParamSpec("P")


@dataclass(slots=True)
class Outage:
    """The start of an outage, if a response has reported one."""

    since: datetime | None = None

    def fields(self) -> dict[str, str]:
        """Returns the mark as fields of a JSON object."""
        return {COLUMN: f"{self.since:%Y-%m-%dT%H:%M:%SZ}"} if self.since else {}

    def mark(self, frame: pd.DataFrame) -> pd.DataFrame:
        """Returns the frame with the start in a column, and in `attrs`, because a frame can be empty."""
        if self.since is None:
            return frame
        marked = frame.assign(**{COLUMN: self.since}).astype({COLUMN: "datetime64[ms, UTC]"})
        # Parquet stores `attrs` as JSON.
        marked.attrs[COLUMN] = self.fields()[COLUMN]
        return marked


_WATCHED: ContextVar[Outage | None] = ContextVar("outage", default=None)


def observe(since: datetime) -> None:
    """Records the mark of a response, if the caller is within `watching`."""
    if (outage := _WATCHED.get()) and outage.since is None:
        outage.since = since


@contextmanager
def watching() -> Iterator[Outage]:
    """Collects the first mark of the responses that this thread receives."""
    outage = Outage()
    token = _WATCHED.set(outage)
    try:
        yield outage
    finally:
        _WATCHED.reset(token)


def marks_outage(read: Callable[P, pd.DataFrame]) -> Callable[P, pd.DataFrame]:
    """Decorates a function that reads a frame from a node."""

    @wraps(read)
    def marked(*args: P.args, **kwargs: P.kwargs) -> pd.DataFrame:
        with watching() as outage:
            return outage.mark(read(*args, **kwargs))

    return marked
