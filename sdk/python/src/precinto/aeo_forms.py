"""Request bodies and query filters for authorizations."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime
from enum import StrEnum
from typing import Any, TypedDict

from precinto.decode import to_ms

When = datetime | date
"""A time or a day (UTC). For a change, a day means its first moment; for a query, its last moment."""


class ListQuestion(TypedDict, total=False):
    """The filters and times of a list of authorizations. An authorization must match all filters."""

    member: str
    """Only authorizations that this member granted."""
    standing: str
    """Only authorizations with this status, such as `valid` or `suspended`."""
    type: str
    role: str
    mra: str
    """Only authorizations of a kind that this arrangement recognizes."""
    ends_within_days: int
    """Only authorizations whose last day (UTC) is within this number of days."""
    ends_by: date
    """Only authorizations whose last day (UTC) is no later than this day."""
    effective: When
    """Effective time: the time for which the status is requested."""
    known: When
    """Recorded time: only changes that the ledger had recorded by then count."""
    cursor: str
    """The cursor from which to resume: `Page.next`."""
    limit: int
    """Size of a page, 1 to 100."""
    consistency: str


class BatchMode(StrEnum):
    """The handling of invalid rows in a batch."""

    CHECK = "check"
    """Submit nothing, and only report invalid rows."""
    STRICT = "strict"
    """Submit nothing unless every row is valid."""
    SKIP_BAD = "skip-bad"
    """Submit the valid rows."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Certification:
    """An authorization to grant."""

    scheme: str
    identifier: str
    number: str
    """1 to 24 letters, digits and hyphens, never used by the member before. The node stores letters in
    upper case, and spaces and slashes as hyphens."""
    types: Sequence[str]
    roles: Sequence[str]
    valid_from: date
    """First day (UTC) of validity."""
    valid_until: date | None = None
    """Last day (UTC) of validity."""
    consent: bool
    """Whether the holder consents to benefits abroad."""
    publish: bool = False
    """Whether the identifier is public under the member's law."""
    record: str | None = None
    """Commitment of the private record."""
    accept_irregular_rfc: bool | None = None
    """Whether to accept a Mexican tax number (RFC) with a wrong check digit, which is usually a typing
    error.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Amendment:
    """The new terms of an authorization. Specify all terms, including unchanged ones."""

    scheme: str
    identifier: str
    number: str
    types: Sequence[str]
    roles: Sequence[str]
    valid_until: date | None = None
    consent: bool
    publish: bool = False
    record: str | None = None
    effective: When | None = None
    """Effective time of the change; now by default."""
    follows: int | None = None
    """The expected current version (see `Aeo.versions`). A mismatch raises `not-newest`."""
    overwrite: Sequence[str] | None = None
    """Names of the terms whose new values are allowed to overwrite those of later amendments.

    A later amendment is one that is already recorded, and takes effect after this one. If the two
    amendments conflict on a term that is not listed here, the node refuses this one with `later-amendment`.
    """
    renew_from: date | None = None
    """First day (UTC) of a new period under the same number. Earlier days keep their status."""
    correct_from: date | None = None
    """The correct first day (UTC), which replaces a mistyped one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A change of an authorization's status."""

    scheme: str
    identifier: str
    number: str
    reason: str = field(metadata={"json": "class"})
    """The reason for the change: a `ReasonClass`."""
    reference: str | None = None
    """The member's own reference of its decision; no personal data."""
    effective: When | None = None
    """Effective time of the change; now by default."""
    follows: int | None = None
    """The expected current version (see `Aeo.versions`). A mismatch raises `not-newest`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Decision:
    """The approval or refusal of a pending action. It applies only to the specified proposal."""

    number: str
    proposal: str
    """The value of `PendingAction.proposal`."""


def to_form(value: Any) -> Any:
    """Converts a request body to JSON values, and omits the fields that are `None`."""
    if dataclasses.is_dataclass(value):
        named_values = (
            (it.metadata.get("json", it.name), getattr(value, it.name)) for it in dataclasses.fields(value)
        )
        return {name: to_form(part) for name, part in named_values if part is not None}
    if isinstance(value, Mapping):
        return {name: to_form(part) for name, part in value.items() if part is not None}
    if isinstance(value, datetime):
        return to_ms(value)
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, Sequence) and not isinstance(value, str):
        return [to_form(part) for part in value]
    return value


def to_parameter(when: When | None) -> str | None:
    """Formats a time or a day as a query parameter."""
    return None if when is None else str(to_form(when))
