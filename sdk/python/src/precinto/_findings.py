"""The findings and lookouts that apply to a firm, a container, a vehicle, a vessel or a declaration."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from typing import Any


def gaps_of(response: dict[str, Any]) -> dict[str, Any]:
    """Returns the fields of a response that name the members whose findings it may lack."""
    return {it: response.get(it, ()) for it in ("findings_not_permitted", "findings_incomplete")}


@dataclass(frozen=True, slots=True, kw_only=True)
class MatchedFinding:
    """A serious finding that has a firm or an identifier in common with a declaration."""

    member: str
    """The member that owns the control result."""
    id: str
    """Id of the control result."""
    version: int
    recorded: datetime
    """Ledger time at which this version was recorded."""
    controlled: datetime
    """Time of the control; the start of its month if `month_only` is set."""
    month_only: bool = False
    """Whether the owner withholds the time of the control."""
    categories: tuple[str, ...]
    """Categories of the irregularities, such as `narcotics`."""
    matched: tuple[str, ...]
    """The common parts: the declared role of each such firm, and any of `container`, `ucr`, `mrn`,
    `parcel`, `plate`, `vessel`, `seal`, `transport-document`, `name` and `subheading`.
    """
    roles: tuple[dict[str, str], ...] = field(default=(), hash=False)
    """For each common firm: its role in the declaration (`declared`) and in the result (`found`)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Conveyance:
    """A plate, a vessel, a seal or a transport document that the node recognized in an entry of a list."""

    kind: str
    """`plate`, `vessel`, `seal` or `transport-document`."""
    value: str
    """The value, in upper case and without separators."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Lookout:
    """A firm, a container, a vehicle or a vessel that the member wants stopped."""

    id: str
    scheme: str
    """`container`, `plate`, `vessel`, or the scheme of a firm's identifier."""
    identifier: str
    """The normalized container number, plate, IMO number or vessel name, or the identifier of the firm's
    head office.
    """
    country: str | None = None
    """The country of a plate; `None` if the lookout applies to that plate in every country."""
    reason: str
    author: str
    """The account that set the lookout."""
    created: datetime = field(metadata={"json": "set_ms"})
    until: datetime
    """The last moment at which the lookout applies."""
    matched: tuple[str, ...] = ()
    """In a screening: `container`, `plate`, `vessel`, or the roles that the firm has in the declaration."""
