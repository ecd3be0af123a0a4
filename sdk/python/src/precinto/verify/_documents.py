"""The documents in a proof: their status and their holder at a time, and their later changes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, date, datetime

from precinto.documents import DocumentKind, Movement
from precinto.verify._carnets import read_movements
from precinto.verify.former import Membership
from precinto.verify.listings import Listing
from precinto.verify.reader import MAX_U32, ProofError, Reader, read_all
from precinto.verify.records import LogEntry

_ACTIONS = ("issue", "revoke", "replace", "transfer", "surrender")
_STATUSES = ("valid", "revoked", "replaced", "surrendered")
_REASONS = ("error", "request", "fraud", "lost", "order")
_VOID_REASONS = ("error", "fraud")

# The first key components in the state of the `documents` contract.
_HISTORY = b"h"
_MOVEMENTS = b"m"
_EXIT_NOTES = b"x"


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """An entry of a document's history, with the document's state after that change."""

    action: str
    recorded: datetime
    kind: DocumentKind
    issuer: str
    valid_from: date
    valid_until: date | None
    status: str
    holder: str | None
    reason: str | None


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenDocument:
    """A document at an effective time and a recorded time."""

    document: str
    """SHA-256 of the file."""
    standing: str
    """The status, or `not-issued`."""
    holder: str | None = None
    later_status: str | None = None
    """The recorded status at the time of the proof, if it differs."""
    later_holder: str | None = None
    """The holder at the time of the proof, if the title passed to another key."""
    changes: tuple[Change, ...] = ()
    """All changes in the proof, whatever their time."""
    movements: tuple[Movement, ...] = ()

    @property
    def in_force(self) -> bool | None:
        """Whether the document is valid; `None` if the proof does not show whether its issuer left."""
        return None if self.standing == "issuer-unproven" else self.standing == "valid"


def documents(
    listings: Sequence[Listing], effective: datetime, known: datetime
) -> Iterator[ProvenDocument]:
    """Yields each document whose history is listed in a format that this verifier knows."""
    by_key = {it.components: it for it in listings if it.contract == "documents"}
    for key, listing in by_key.items():
        match key:
            case (kind, digest) if kind == _HISTORY:
                with suppress(ProofError):
                    changes = tuple(map(_read_change, _logs(listing).get((), ())))
                    logs = _logs(by_key.get((_MOVEMENTS, digest)))
                    exit_notes = _logs(by_key.get((_EXIT_NOTES, digest))).get((), ()) if logs else ()
                    movements = read_movements(logs.get((), ()), logs.get((b"n",), ()), exit_notes, known)
                    yield _document(
                        digest.hex(), changes, movements, listing.membership, (effective, known)
                    )


def is_part_of(listing: Listing, document: ProvenDocument) -> bool:
    """Whether a listing has the history, the movements or the missing exits of this document."""
    keys = [(it, bytes.fromhex(document.document)) for it in (_HISTORY, _MOVEMENTS, _EXIT_NOTES)]
    return listing.contract == "documents" and listing.components in keys


def _logs(listing: Listing | None) -> dict[tuple[bytes, ...], tuple[LogEntry, ...]]:
    """Returns a listing's record logs, by the key components that follow the document's digest."""
    logs = {}
    for record in listing.records if listing else ():
        if isinstance(record.value, bytes):
            raise ProofError("a document's log is a plain value")
        logs[record.key[2:]] = record.value
    return logs


def _document(
    digest: str,
    changes: tuple[Change, ...],
    movements: tuple[Movement, ...],
    membership: Membership | None,
    times: tuple[datetime, datetime],
) -> ProvenDocument:
    effective, known = times
    recorded = [it for it in changes if it.recorded <= known]
    if not recorded:
        return ProvenDocument(document=digest, standing="not-issued", changes=changes)
    # A void document was never valid. Any other change applies from the time of its recording.
    in_effect = next((it for it in reversed(recorded) if it.recorded <= effective), recorded[0])
    state = recorded[-1] if recorded[-1].reason in _VOID_REASONS else in_effect
    latest = changes[-1]
    return ProvenDocument(
        document=digest,
        standing=_standing(state, membership, effective, known),
        holder=in_effect.holder,
        later_status=latest.status if latest.status != state.status else None,
        later_holder=latest.holder if latest.holder != in_effect.holder else None,
        changes=changes,
        movements=movements,
    )


def _standing(state: Change, membership: Membership | None, effective: datetime, known: datetime) -> str:
    day = effective.astimezone(UTC).date()
    removed = membership.removed.get(state.issuer) if membership else None
    if state.status != "valid":
        return state.status
    if state.valid_until and day > state.valid_until:
        return "expired"
    if removed and removed <= min(effective, known):
        return "issuer-left"
    if membership and membership.is_unproven(state.issuer):
        return "issuer-unproven"
    return "not-yet-valid" if day < state.valid_from else "valid"


def _read_change(entry: LogEntry) -> Change:
    def read(reader: Reader) -> Change:
        reader.array(2)
        action = _ACTIONS[reader.number(len(_ACTIONS) - 1)]
        fields = reader.array(9, 12)
        reader.hash()  # the document's digest
        kind = reader.choice(DocumentKind)
        issuer = reader.text()
        valid_from = reader.day()
        valid_until = reader.optional(Reader.day)
        status = _STATUSES[reader.number(len(_STATUSES) - 1)]
        holder = reader.optional(_read_holder)
        reader.skip(2)  # the transaction and the time of the issue
        reason = reader.trailing(10, fields, lambda it: _REASONS[it.number(len(_REASONS) - 1)])
        reader.skip(max(fields - 10, 0))  # the replaced and the replacing document
        return Change(
            action=action,
            recorded=entry.time,
            kind=kind,
            issuer=issuer,
            valid_from=valid_from,
            valid_until=valid_until,
            status=status,
            holder=holder,
            reason=reason,
        )

    return read_all(entry.payload, "change of a document", read)


def _read_holder(reader: Reader) -> str | None:
    """Reads a title, and returns its holder's key. The key is all zeros after the surrender."""
    reader.array(3)
    key = reader.hash()
    reader.number(MAX_U32)
    reader.time()
    return key.hex() if any(key) else None
