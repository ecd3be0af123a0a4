"""The feed of current state (`Client.feed`), from which a consumer keeps a copy of a node's results.

A consumer stores each item by its `key`, and deletes the key of a `Gone`. After a `Reset` the feed lists
everything, and at `Synced` the consumer deletes what was not listed. Items are idempotent.
"""

from __future__ import annotations

import warnings
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import date, datetime
from typing import Any

from precinto._routes import needs_release
from precinto.aeo_types import AeoType, Identifier, Role, Standing
from precinto.analytics.types import Model
from precinto.decode import read, unexpected
from precinto.documents import DocumentRecord
from precinto.records.client import read_record
from precinto.records.types import ControlResult, OperatorRecord, Record, ReferenceData
from precinto.register_types import ArrangementResult
from precinto.tables import TableRecord
from precinto.transport import Transport
from precinto.types import CutOff
from precinto.waiting import LONGEST_WAIT

_RECORD_CLASSES: dict[str, type[Record]] = {
    "control-result": ControlResult,
    "reference-data": ReferenceData,
    "aeo": OperatorRecord,
    "document": DocumentRecord,
    "reference-table": TableRecord,
    "model": Model,
}


@dataclass(frozen=True, slots=True)
class Reset:
    """The start of a complete listing. The node sends it if there is no cursor, and after a restart."""


@dataclass(frozen=True, slots=True)
class Synced:
    """The end of a complete listing. The consumer deletes the keys that the listing did not have."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AuthorizationState:
    """An authorization's present status and terms, with its eligibility at the node's member."""

    member: str
    number: str
    operator: str
    """The operator's lookup tag."""
    identifier: Identifier | None
    """The identifier, if the issuer publishes it."""
    standing: Standing
    since: datetime
    types: tuple[AeoType, ...]
    roles: tuple[Role, ...]
    consent: bool
    valid_from: date
    valid_until: date | None
    eligible: bool
    reason: str
    """The reason for `eligible`: a value of `Benefit.reason`, `own-authorization` or `no-arrangement`."""
    arrangements: tuple[ArrangementResult, ...]
    transitions: int
    """Number of entries in the authorization's history."""
    tags: tuple[str, ...] = ()
    """The lookup tags of the operator and of its aliases; empty from a node before release 0.5."""
    withheld: dict[str, Any] | None = field(default=None, hash=False)
    """The member's decision to withhold the operator's benefits, as the API returns it. It is included
    whatever the authorization's status.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class AuthorizationItem:
    """An authorization that is new, or whose history, status, terms or eligibility changed."""

    key: str
    authorization: AuthorizationState


@dataclass(frozen=True, slots=True, kw_only=True)
class Use:
    """The permission to use a record for the feed's `purpose`."""

    digest: str
    """Digest of the fields that are shared for the purpose."""
    keep_until: datetime | None
    """End of the permission; `None` if there is no limit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordItem:
    """A record that arrived, or whose version, visible fields or terms of use changed."""

    key: str
    type: str
    record: Any
    """The record without its document. Its class depends on `type`, for example `ControlResult`."""
    digest: str
    """Digest of the visible fields. Call `Records.document_of` only if it differs from the stored one."""
    use: Use | None
    """Present if the feed has a `purpose`, and the record may be used for that purpose now."""

    def is_whole_copy(self, commitment: str, *, partial: bool) -> bool:
        """Whether the consumer's stored copy of the record is certainly complete and current.

        `commitment` and `partial` are the values of that copy. Use this method if the consumer stored the
        copy without a `digest`.
        """
        return commitment == self.record.commitment and not partial and not self.record.partial


@dataclass(frozen=True, slots=True, kw_only=True)
class FindingItem:
    """An irregularity that a partner found, and that the feed's `concerns` select."""

    key: str
    finding: dict[str, Any]
    """The finding, as the API returns it. Its field `concerns` lists the reasons why it concerns this
    member, such as `route`. Its field `news` is false for an old control, which should wake nobody.
    """
    revision: dict[str, Any] | None = None
    """The owner's correction, if one was made in the last 90 days. Its field `change` says what happened.
    For example, `moved` means that the finding was moved from one firm to another. Its field
    `retracted` says whether a flag or a decision may have lost its basis.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Gone:
    """A key to delete. It can be a key that the consumer has never received."""

    key: str
    type: str
    """A record type, or `finding`."""
    member: str
    id: str
    reason: str
    """The cause, such as `erased`, `expired`, `replaced` or `not-held`."""
    revision: dict[str, Any] | None = None
    """For a finding: the owner's correction or withdrawal, as in `FindingItem.revision`."""


FeedItem = Reset | Synced | AuthorizationItem | RecordItem | FindingItem | Gone


@dataclass(frozen=True, slots=True, kw_only=True)
class FeedPage:
    """Items of the feed, in the order in which to apply them. A page can be empty."""

    items: tuple[Any, ...]
    """Each is a `FeedItem`. Items of kinds that this package does not know are omitted."""
    next: str
    """The cursor. Store it in one transaction with the items."""
    more: bool
    """Whether more pages follow. If not, the consumer's copy is up to date once this page is applied."""
    channel: str
    """Genesis hash of the channel."""
    height: int
    time: datetime
    """Ledger time of `height`."""
    cut_off: CutOff | None = None
    """Present if the node is cut off. The consumer's copy might then lack recent changes."""
    incomplete: tuple[str, ...] = ()
    """The owners of the records that this node lacks. Another node of your member might have the records.
    """
    epoch: int = 0
    """Number of recoveries so far."""


def pages(
    transport: Transport,
    *,
    after: str | None,
    types: Sequence[str] | None,
    purpose: str | None,
    limit: int | None,
    wait: float,
    concerns: Sequence[str] | None = None,
) -> Iterator[FeedPage]:
    """Yields the pages of `Client.feed`."""
    query = {
        "types": _joined(types),
        "concerns": _joined(concerns or None),
        "purpose": purpose,
        "limit": limit,
        "wait_ms": int(min(wait, LONGEST_WAIT) * 1000),
    }
    while True:
        with (
            needs_release("0.4.0", "the node has no feed"),
            needs_release("0.7.0", "the node cannot select findings by concerns", field="concerns"),
        ):
            response = transport.get("v1", "feed", query={**query, "after": after})
        page = read(FeedPage, response)
        if page.incomplete:
            owners = ", ".join(page.incomplete)
            warnings.warn(f"the feed is incomplete: the node lacks records of {owners}", stacklevel=2)
        yield replace(page, items=tuple(it for it in map(_read_item, page.items) if it is not None))
        if not page.more:
            return
        after = page.next
        query["wait_ms"] = 0


def _joined(names: Sequence[str] | None) -> str | None:
    return names if names is None or isinstance(names, str) else ",".join(names)


_ITEM_CLASSES: dict[str, type[FeedItem]] = {
    "reset": Reset,
    "synced": Synced,
    "authorization": AuthorizationItem,
    "record": RecordItem,
    "finding": FindingItem,
    "gone": Gone,
}


def _read_item(data: Any) -> FeedItem | None:
    if not isinstance(data, dict) or not isinstance(data.get("kind"), str):
        raise unexpected("an item of the feed has no kind")
    item_class = _ITEM_CLASSES.get(data["kind"])
    item = None if item_class is None else read(item_class, data)
    if isinstance(item, RecordItem):
        return replace(item, record=read_record(_RECORD_CLASSES.get(item.type, Record), item.record))
    return item
