"""Stores the feed's authorizations, and fetches the history of each one that has new transitions."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from http import HTTPStatus
from itertools import islice
from typing import LiteralString

from following import READERS, Connection, FeedMirror, Row
from psycopg.types.json import Jsonb

from precinto import Authorization, HistoryEntry, PrecintoError, Retry
from precinto.decode import write
from precinto.feed import AuthorizationItem, AuthorizationState, FeedItem


class Authorizations(FeedMirror):
    """The tables `aeo_answer`, `aeo_authorization` and `aeo_transition`."""

    name = "aeo"
    feed_type = "authorization"
    lock = 0x61656F  # "aeo"; earlier releases hold the same lock.

    def store(self, connection: Connection, items: list[FeedItem], listing: int, as_of: datetime) -> None:
        """Stores each authorization's state, and its history if the number of transitions has changed."""
        answers = [it.authorization for it in items if isinstance(it, AuthorizationItem)]
        keys = [[it.member for it in answers], [it.number for it in answers]]
        # A recovery can replace transitions without changing their number.
        connection.execute(DELETE_OTHER_EPOCHS, [self.epoch, *keys])
        stored = {row[:2]: row[2] for row in connection.execute(COUNT_TRANSITIONS, keys)}
        changed = [it for it in answers if stored.get((it.member, it.number)) != it.transitions]
        with ThreadPoolExecutor(READERS) as readers:
            histories = list(readers.map(self.history, changed))
        with connection.cursor() as cursor:
            cursor.executemany(UPSERT_AUTHORIZATION, [it[-1] for it in histories])
            # After a recovery, the ledger can lack transitions that the mirror has.
            known = ({**it[-1], "kept": [row["transaction"] for row in it]} for it in histories)
            cursor.executemany(
                DELETE_TRANSITIONS, [it for it in known if (it["member"], it["number"]) in stored]
            )
            cursor.executemany(INSERT_TRANSITION, [row for it in histories for row in it])
            rows = [{**answer_row(it, listing, as_of), "epoch": self.epoch} for it in answers]
            cursor.executemany(UPSERT_ANSWER, rows)

    def history(self, it: AuthorizationState) -> list[Row]:
        """Returns exactly as many transitions as the feed's item reports.

        Behind a proxy, this request can reach a different node than the feed did. With fewer transitions,
        the mirror would return to an older state now. Extra transitions are not covered by the cursor, so a
        switch to another node could undo them later.
        """
        try:
            entries = list(islice(self.client.aeo.history_of_number(it.member, it.number), it.transitions))
        except PrecintoError as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
            entries = []
        if len(entries) < it.transitions:
            detail = f"the node lacks transitions of {it.member} {it.number} that the feed has reported"
            raise PrecintoError("not-caught-up", detail, "Try again shortly.", retry=Retry.LATER)
        return [transition_row(entry) for entry in entries]

    def delete_unlisted(self, connection: Connection, listing: int) -> None:
        """Deletes the authorizations that the ledger no longer has, as after a recovery."""
        connection.execute(DELETE_UNLISTED, [listing])

    def after_page(self, connection: Connection) -> None:
        """Sets the columns by which earlier releases reported their progress."""
        connection.execute(
            "UPDATE mirror_state SET event_cursor = aeo_cursor,"
            " load_cursor = CASE WHEN aeo_as_of IS NULL THEN aeo_cursor END"
        )


COUNT_TRANSITIONS: LiteralString = """
    SELECT member, number, count(*) FROM aeo_transition
    WHERE (member, number) IN (SELECT * FROM unnest(%s::text[], %s::text[]))
    GROUP BY member, number
"""

DELETE_OTHER_EPOCHS: LiteralString = """
    DELETE FROM aeo_transition WHERE (member, number) IN (
        SELECT member, number FROM aeo_answer
        WHERE epoch <> %s AND (member, number) IN (SELECT * FROM unnest(%s::text[], %s::text[])))
"""

DELETE_TRANSITIONS: LiteralString = """
    DELETE FROM aeo_transition
    WHERE member = %(member)s AND number = %(number)s AND transaction <> ALL (%(kept)s)
"""

DELETE_UNLISTED: LiteralString = """
    WITH gone AS (DELETE FROM aeo_answer WHERE listing < %s RETURNING member, number),
        history AS (DELETE FROM aeo_transition WHERE (member, number) IN (TABLE gone))
    DELETE FROM aeo_authorization WHERE (member, number) IN (TABLE gone)
"""

UPSERT_ANSWER: LiteralString = """
    INSERT INTO aeo_answer (
        member, number, types, roles, consent, valid_from, valid_until, standing, since,
        eligible, reason, arrangements, as_of, listing, tags, withheld, epoch)
    VALUES (
        %(member)s, %(number)s, %(types)s, %(roles)s, %(consent)s, %(valid_from)s, %(valid_until)s,
        %(standing)s, %(since)s, %(eligible)s, %(reason)s, %(arrangements)s, %(as_of)s, %(listing)s,
        %(tags)s, %(withheld)s, %(epoch)s)
    ON CONFLICT (member, number) DO UPDATE SET
        types = excluded.types, roles = excluded.roles, consent = excluded.consent,
        valid_from = excluded.valid_from, valid_until = excluded.valid_until,
        standing = excluded.standing, since = excluded.since, eligible = excluded.eligible,
        reason = excluded.reason, arrangements = excluded.arrangements, as_of = excluded.as_of,
        listing = excluded.listing, tags = excluded.tags, withheld = excluded.withheld,
        epoch = excluded.epoch
"""

UPSERT_AUTHORIZATION: LiteralString = """
    INSERT INTO aeo_authorization (
        member, number, operator, identifier_scheme, identifier, types, roles, consent,
        valid_from, valid_until, status, recorded_at, height)
    VALUES (
        %(member)s, %(number)s, %(operator)s, %(scheme)s, %(identifier)s, %(types)s, %(roles)s,
        %(consent)s, %(valid_from)s, %(valid_until)s, %(status)s, %(recorded_at)s, %(height)s)
    ON CONFLICT (member, number) DO UPDATE SET
        identifier_scheme = excluded.identifier_scheme, identifier = excluded.identifier,
        types = excluded.types, roles = excluded.roles, consent = excluded.consent,
        valid_from = excluded.valid_from, valid_until = excluded.valid_until, status = excluded.status,
        operator = excluded.operator, recorded_at = excluded.recorded_at, height = excluded.height
"""

INSERT_TRANSITION: LiteralString = """
    INSERT INTO aeo_transition (
        transaction, member, number, action, effective_at, reason, reference, recorded_at, height,
        status, types, roles, consent, valid_from, valid_until)
    VALUES (
        %(transaction)s, %(member)s, %(number)s, %(action)s, %(effective_at)s, %(reason)s,
        %(reference)s, %(recorded_at)s, %(height)s, %(status)s, %(types)s, %(roles)s,
        %(consent)s, %(valid_from)s, %(valid_until)s)
    ON CONFLICT (transaction) DO NOTHING
"""


def terms_row(it: Authorization | AuthorizationState) -> Row:
    """Returns the columns that all three tables have."""
    return {
        "member": it.member,
        "number": it.number,
        "types": [kind.value for kind in it.types],
        "roles": [role.value for role in it.roles],
        "consent": it.consent,
        "valid_from": it.valid_from,
        "valid_until": it.valid_until,
    }


def answer_row(it: AuthorizationState, listing: int, as_of: datetime) -> Row:
    """Returns a row of `aeo_answer`."""
    return {
        **terms_row(it),
        "standing": it.standing.value,
        "since": it.since,
        "eligible": it.eligible,
        "reason": it.reason,
        "arrangements": Jsonb(write(it.arrangements)),
        "tags": list(it.tags or [it.operator]),
        "withheld": it.withheld is not None,
        "as_of": as_of,
        "listing": listing,
    }


def transition_row(entry: HistoryEntry) -> Row:
    """Returns a row of `aeo_transition`. The last entry's row is also stored in `aeo_authorization`."""
    it = entry.authorization
    return {
        **terms_row(it),
        "operator": it.operator,
        "scheme": it.identifier and it.identifier.scheme,
        "identifier": it.identifier and it.identifier.value,
        "status": it.status.value,
        "recorded_at": entry.recorded,
        "height": entry.recorded_height,
        "transaction": entry.transaction,
        "action": entry.action.value,
        "effective_at": entry.effective,
        "reason": entry.reason and entry.reason.value,
        "reference": entry.reference,
    }
