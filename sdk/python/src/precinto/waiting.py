"""Options that make a request wait for its transaction's final status."""

from __future__ import annotations

LONGEST_WAIT = 30.0
"""Maximum time, in seconds, that a node lets one request wait. To wait longer, `Client.wait` repeats the
request.
"""


def wait_query(wait: float | None, until: str = "committed") -> dict[str, str | int | None]:
    """Returns the query parameters for waiting up to `wait` seconds.

    With `None`, the node's default applies: only requests that write records wait.
    """
    if wait is None:
        return {}
    return {"wait": until, "timeout_ms": int(min(wait, LONGEST_WAIT) * 1000)}
