"""Errors of requests, with advice on retrying."""

from __future__ import annotations

import shlex
from dataclasses import dataclass
from enum import StrEnum

from precinto._terminal import single_line


class CutOffWarning(UserWarning):
    """A result comes from a node that is cut off from its quorum, so it might lack recent changes."""


class Retry(StrEnum):
    """Whether a request can succeed if it is sent again unchanged."""

    NEVER = "never"
    """The request will be refused again."""
    LATER = "later"
    """A later attempt might succeed: the node or network is busy, electing a leader, or unreachable."""
    AFTER = "after"
    """The request might succeed after the delay that the node specified (`PrecintoError.retry_after`)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Remedy:
    """The option that resolves an error of an import."""

    option: str
    """Key of the option in the mapping, such as `days`."""
    values: tuple[str, ...]
    """Suggested values of the option. If `all` is set, pass all of them; otherwise choose one. Empty if the
    user must supply the value.
    """
    all: bool

    def flags(self) -> str:
        """Returns the option as flags of the Parquet import, `python -m precinto.records import`."""
        if self.option == "fields":
            return "--mapping FILE"
        flag = "--ignore-column" if self.option == "ignore" else "--" + self.option.replace("_", "-")
        printable = ("".join(it if it.isprintable() else " " for it in value) for value in self.values)
        words = [f"{flag}{'=' if it.startswith('-') else ' '}{shlex.quote(it)}" for it in printable]
        return (" " if self.all else " or ").join(words) or flag


class PrecintoError(Exception):
    """A failed request: the node refused it, or did not respond.

    `code` is stable and kebab-case. The node's codes are in its table of error codes; this client
    adds `unreachable` (nothing was sent), `connection-broken`, `unexpected-answer`, `not-a-network` (a file
    or directory is not what it should be), `bad-certificate-file` (the CA file cannot be loaded),
    `records-missing` (partners' records have not arrived), `indexing` (the node's library is not ready) and
    `node-outdated` (the node lacks the route). `Tables` and `Models` document their own codes.
    """

    def __init__(
        self,
        code: str,
        detail: str,
        hint: str,
        *,
        retry: Retry = Retry.NEVER,
        retry_after: float | None = None,
        status: int | None = None,
        transaction: str | None = None,
        maybe_done: bool = False,
        remedy: Remedy | None = None,
    ) -> None:
        super().__init__(single_line(f"{detail} [{code}] {hint}"))
        self.code = code
        self.detail = detail
        """A description of this failure."""
        self.hint = hint
        """The suggested fix."""
        self.retry = retry
        """Whether the same request can succeed later."""
        self.retry_after = retry_after
        """Seconds to wait before a retry, if the node specified a delay."""
        self.status = status
        """HTTP status, if there was a response."""
        self.transaction = transaction
        """Id of the transaction, if it was rejected during execution or has expired."""
        self.maybe_done = maybe_done
        """Whether the request might still have taken effect. Check that before repeating a command."""
        self.remedy = remedy
        """For the error `bad-file`, the import option that `hint` recommends."""
        self.resume: str | None = None
        """For the error `ledger-cut` of `Client.events`, the first position, `HEIGHT-0`, to read again."""

    def __reduce__(self) -> tuple[object, ...]:
        # Skip the constructor: by default, unpickling would call it with the message as its only argument.
        return Exception.__new__, (type(self), *self.args), vars(self)
