"""Derives the status of authorizations at any time from their proven histories."""

from __future__ import annotations

import dataclasses
from dataclasses import dataclass
from datetime import UTC, date, datetime, time, timedelta

from precinto.aeo_types import (
    Action,
    AeoStatus,
    AeoType,
    Authorization,
    HistoryEntry,
    Identifier,
    Person,
    ReasonClass,
    Role,
    Standing,
    StandingAuthorization,
)
from precinto.verify.reader import ProofError, Reader
from precinto.verify.records import LogEntry

_NOT_ENDED = (Standing.VALID, Standing.NOT_YET_VALID, Standing.SUSPENDED)
_PERMANENTLY_ENDED = (AeoStatus.REVOKED, AeoStatus.WITHDRAWN, AeoStatus.ANNULLED)


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenAuthorization:
    """An authorization with its complete recorded history."""

    operator: str
    """The operator's lookup tag."""
    member: str
    number: str
    history: tuple[HistoryEntry, ...]
    """The transitions, oldest first."""
    issuer_left: datetime | None = None
    """The time at which the member was removed from the network."""
    issuer_unproven: bool = False
    """Whether the bundle fails to show that the member is still in the network."""

    def standing(self, effective: datetime, known: datetime | None = None) -> StandingAuthorization | None:
        """Returns the authorization with its status at the time `effective`.

        If the time `known` is specified, only data recorded by then counts. Returns `None` if nothing was
        recorded yet.
        """
        issuer_left = None if known and self.issuer_left and known < self.issuer_left else self.issuer_left
        known = known or self.history[-1].recorded
        grant, *changes = self.history
        if grant.recorded > known:
            return None
        applicable_entries = [
            grant,
            *(it for it in changes if it.recorded <= known and it.effective <= effective),
        ]
        status_entry = [it for it in applicable_entries if it.action is not Action.AMEND][-1]
        terms_entry = [it for it in applicable_entries if it.action in (Action.CERTIFY, Action.AMEND)][-1]
        standing, since = _standing(
            effective, applicable_entries[-1], status_entry, terms_entry.authorization
        )
        if standing is Standing.EXPIRED:
            since = _expired_since(applicable_entries)
        if standing in _NOT_ENDED and issuer_left and issuer_left <= effective:
            standing = Standing.ISSUER_LEFT
            since = issuer_left
        elif standing in _NOT_ENDED and self.issuer_unproven:
            standing = Standing.ISSUER_UNPROVEN
        authorization = dataclasses.replace(
            terms_entry.authorization,
            status=status_entry.authorization.status,
            recorded=applicable_entries[-1].recorded,
        )
        return StandingAuthorization(
            **{it.name: getattr(authorization, it.name) for it in dataclasses.fields(Authorization)},
            standing=standing,
            in_force=standing is Standing.VALID,
            since=since,
            terms_since=terms_entry.effective,
            issuer_left=issuer_left,
        )


def _standing(
    effective: datetime, last_entry: HistoryEntry, status_entry: HistoryEntry, terms: Authorization
) -> tuple[Standing, datetime]:
    """Returns the status, and the time at which it began."""
    recorded_status = status_entry.authorization.status
    day = effective.astimezone(UTC).date()
    if recorded_status in _PERMANENTLY_ENDED:
        return Standing(recorded_status), status_entry.effective
    if terms.valid_until is not None and day > terms.valid_until:
        return Standing.EXPIRED, _start_of_day(terms.valid_until + timedelta(days=1))
    if recorded_status is AeoStatus.SUSPENDED:
        return Standing.SUSPENDED, status_entry.effective
    if day < terms.valid_from:
        return Standing.NOT_YET_VALID, min(last_entry.recorded, effective)
    start = _start_of_day(terms.valid_from)
    since = start if status_entry.action is Action.CERTIFY else max(start, status_entry.effective)
    return Standing.VALID, since


def _expired_since(applicable_entries: list[HistoryEntry]) -> datetime:
    """Returns the time at which an authorization expired.

    An amendment can change the last day of validity. The new last day has no effect before the
    amendment's effective time.
    """
    since = datetime.max.replace(tzinfo=UTC)
    for entry in reversed(applicable_entries):
        is_overridden = entry.action is Action.AMEND and entry.effective >= since
        if is_overridden or entry.action not in (Action.CERTIFY, Action.AMEND):
            continue
        last_day = entry.authorization.valid_until
        if last_day is None or last_day == date.max:
            break
        end = _start_of_day(last_day + timedelta(days=1))
        if entry.action is Action.CERTIFY or end > entry.effective:
            return min(end, since)
        # The amendment's last day was already over when the amendment took effect. So the authorization was
        # expired from that moment, and the earlier terms decide whether it expired even before.
        since = entry.effective
    return since


def _start_of_day(day: date) -> datetime:
    return datetime.combine(day, time(), UTC)


def read_history(log: bytes | tuple[LogEntry, ...]) -> ProvenAuthorization:
    """Decodes an authorization from its record log of transitions."""
    if isinstance(log, bytes):
        raise ProofError("an authorization's history is not a valid record log")
    history = tuple(_read_transition(index, entry) for index, entry in enumerate(log))
    if not history or history[0].action is not Action.CERTIFY:
        raise ProofError("an authorization's history does not begin with a certification")
    grant = history[0].authorization
    return ProvenAuthorization(
        operator=grant.operator, member=grant.member, number=grant.number, history=history
    )


def _read_transition(index: int, entry: LogEntry) -> HistoryEntry:
    reader = Reader(entry.payload, "transition")
    field_count = reader.array(7, 8)
    transition = HistoryEntry(
        action=reader.choice(Action),
        effective=reader.time(),
        reason=reader.optional(lambda it: it.choice(ReasonClass)),
        reference=reader.text(),
        proposed_by=reader.optional(_read_person),
        by=_read_person(reader),
        authorization=read_authorization(reader),
        index=index,
        recorded=entry.time,
        recorded_height=entry.height,
        member=entry.member,
        transaction=entry.transaction,
    )
    # A transition that corrects the first day of validity has an eighth element, the number 1. This
    # element makes older verifiers refuse the transition.
    is_correction = transition.action is Action.AMEND and transition.reason is ReasonClass.CORRECTION
    if reader.trailing(8, field_count, Reader.number) != (1 if is_correction else None):
        raise ProofError("an authorization's history has a transition of an unknown form")
    reader.end()
    return transition


def _read_person(reader: Reader) -> Person:
    field_count = reader.array(1, 2)
    return Person(key_id=_read_hex(reader), pseudonym=reader.trailing(2, field_count, _read_hex))


def read_authorization(reader: Reader) -> Authorization:
    """Reads an authorization in the contract's encoding."""
    reader.array(9)
    operator = _read_hex(reader)
    member = reader.text()
    number = reader.text()
    valid_from = reader.day()
    term_count = reader.array(4, 6)
    types = reader.items(lambda it: it.choice(AeoType))
    roles = reader.items(lambda it: it.choice(Role))
    valid_until = reader.optional(Reader.day)
    consent = reader.truth()
    identifier = reader.trailing(5, term_count, _read_identifier)
    record = reader.trailing(6, term_count, _read_hex)
    status = reader.choice(AeoStatus)
    reader.skip(1)  # effective_ms
    recorded_time = reader.time()
    reader.skip(1)  # terms_ms
    return Authorization(
        operator=operator,
        member=member,
        number=number,
        types=types,
        roles=roles,
        valid_from=valid_from,
        valid_until=valid_until,
        consent=consent,
        status=status,
        identifier=identifier,
        record=record,
        recorded=recorded_time,
    )


def _read_identifier(reader: Reader) -> Identifier:
    reader.array(2)
    return Identifier(scheme=reader.text(), value=reader.text())


def _read_hex(reader: Reader) -> str:
    return reader.binary().hex()
