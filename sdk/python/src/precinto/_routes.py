"""Requests to routes that nodes of earlier releases lack."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from precinto.errors import PrecintoError
from precinto.transport import Query, Transport


@contextmanager
def needs_release(release: str, detail: str) -> Iterator[None]:
    """Replaces the error `unknown-path` with `node-outdated`, which advises an upgrade to `release`."""
    try:
        yield
    except PrecintoError as error:
        if error.code != "unknown-path":
            raise
        hint = f"Upgrade the node to release {release} or later."
        raise PrecintoError("node-outdated", detail, hint, status=error.status) from error


def fetch_proof(
    transport: Transport, *path: str, query: Query, short: bool = False, form: object = None
) -> bytes:
    """Returns the proof of the query at `path`. Uses POST if there is a request body (`form`)."""
    query = {**query, "proof": "short" if short else None}
    with needs_release("0.4.0", "the node has no paths for proofs"):
        if form is None:
            return transport.get_bytes(*path, "proof", query=query)
        return transport.ask_bytes(*path, "proof", form=form, query=query)
