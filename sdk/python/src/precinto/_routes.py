"""Requests to routes that nodes of earlier releases lack."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from precinto.errors import PrecintoError
from precinto.transport import Query, Transport


@contextmanager
def needs_release(release: str, detail: str, *, field: str | None = None) -> Iterator[None]:
    """Raises `node-outdated`, which advises an upgrade to `release`, if the node lacks the route.

    With `field`, it does so if the node refuses that query parameter or field of the body as unknown.
    """
    try:
        yield
    except PrecintoError as error:
        is_unknown = f"unknown field `{field}`" in error.detail if field else error.code == "unknown-path"
        if not is_unknown:
            raise
        raise node_outdated(release, detail, error.status) from error


def node_outdated(release: str, detail: str, status: int | None = None) -> PrecintoError:
    """Returns the error `node-outdated`, which advises an upgrade to `release`."""
    hint = f"Upgrade the node to release {release} or later."
    return PrecintoError("node-outdated", detail, hint, status=status)


def fetch_proof(
    transport: Transport, *path: str, query: Query, short: bool = False, form: object = None
) -> bytes:
    """Returns the proof of the query at `path`. Uses POST if there is a request body (`form`)."""
    query = {**query, "proof": "short" if short else None}
    with needs_release("0.4.0", "the node has no paths for proofs"):
        if form is None:
            return transport.get_bytes(*path, "proof", query=query)
        return transport.ask_bytes(*path, "proof", form=form, query=query)
