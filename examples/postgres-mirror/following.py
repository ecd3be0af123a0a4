"""Follows one feed into the database.

Each page is one transaction that also stores the cursor, so nothing is lost when a process is killed. Every
row has the number of the listing in which it was written. A reset starts the next listing, and at its end
the rows of earlier listings are deleted.
"""

from __future__ import annotations

import logging
from abc import ABC, abstractmethod
from datetime import datetime
from itertools import groupby
from typing import Any, ClassVar, LiteralString

import psycopg
from psycopg import sql

from precinto import Client
from precinto.feed import FeedItem, FeedPage, Reset, Synced

PAGE = 200
"""Maximum number of items in one database transaction. Their documents are in memory together."""
WAIT = 5.0
"""Seconds for which the node waits for new items. An idle mirror updates `contact_at` at this interval."""
READERS = 4
"""Number of concurrent requests for histories or documents."""

Connection = psycopg.Connection[tuple[Any, ...]]
Row = dict[str, object]

log = logging.getLogger("precinto-mirror")

READ_POSITION: LiteralString = "SELECT {cursor}, {listing} FROM mirror_state"
WRITE_POSITION: LiteralString = """
    UPDATE mirror_state SET
        {cursor} = %s, {listing} = %s, {as_of} = coalesce(%s, {as_of}),
        contact_at = clock_timestamp(), ledger_time = %s, cut_off_since = %s
"""


class MirrorError(Exception):
    """A permanent error."""


class FeedMirror(ABC):
    """The tables that one feed fills."""

    name: ClassVar[str]
    """Prefix of the feed's columns in `mirror_state`."""
    feed_type: ClassVar[str]
    purpose: ClassVar[str | None] = None
    lock: ClassVar[int]
    """Advisory lock of the database, which excludes a second mirror."""

    def __init__(self, client: Client) -> None:
        self.client = client
        self.epoch = 0
        """The epoch of the page that is being stored."""

    @abstractmethod
    def store(self, connection: Connection, items: list[FeedItem], listing: int, as_of: datetime) -> None:
        """Applies items that were true at the node's time `as_of`."""

    @abstractmethod
    def delete_unlisted(self, connection: Connection, listing: int) -> None:
        """Deletes the rows of earlier listings."""

    def before_request(self, connection: Connection) -> None:  # noqa: B027
        """Does the work that must continue while the node is unreachable."""

    def after_page(self, connection: Connection) -> None:  # noqa: B027
        """Completes a page's transaction."""

    def follow(self, connection: Connection) -> None:
        """Applies pages until the node or the database fails."""
        take_lock(connection, self.lock)
        ((cursor, listing),) = connection.execute(self._query(READ_POSITION))
        log.info("following the feed of the type %s", self.feed_type)
        while True:
            self.before_request(connection)
            for page in self.client.feed(
                after=cursor, types=[self.feed_type], purpose=self.purpose, limit=PAGE, wait=WAIT
            ):
                with connection.transaction():
                    cursor = page.next
                    listing = self._apply(connection, page, listing)

    def _apply(self, connection: Connection, page: FeedPage, listing: int) -> int:
        """Stores a page with its cursor; returns the number of the listing."""
        check_channel(connection, page)
        self.epoch = page.epoch
        as_of = page.cut_off.now if page.cut_off else page.time
        for kind, items in groupby(page.items, type):
            if kind is Reset:
                listing += 1
            elif kind is Synced:
                self.delete_unlisted(connection, listing)
                log.info("the listing of the type %s is complete", self.feed_type)
            else:
                self.store(connection, list(items), listing, as_of)
        cut_off_since = page.cut_off and page.cut_off.since
        position = [page.next, listing, None if page.more else as_of, page.time, cut_off_since]
        connection.execute(self._query(WRITE_POSITION), position)
        self.after_page(connection)
        return listing

    def _query(self, text: LiteralString) -> sql.Composed:
        columns = {it: sql.Identifier(f"{self.name}_{it}") for it in ("cursor", "listing", "as_of")}
        return sql.SQL(text).format(**columns)


def take_lock(connection: Connection, lock: int) -> None:
    """Takes an advisory lock for the rest of the connection."""
    try:
        with connection.transaction():
            # The database may take a moment to notice that a mirror was killed or cut off.
            connection.execute("SET LOCAL lock_timeout = '10s'")
            connection.execute("SELECT pg_advisory_lock(%s)", [lock])
    except psycopg.errors.LockNotAvailable as error:
        raise MirrorError("another mirror is writing to this database") from error


def check_channel(connection: Connection, page: FeedPage) -> None:
    """Refuses a page if the database mirrors a different channel."""
    ((channel,),) = connection.execute("SELECT channel FROM mirror_state")
    if channel != page.channel:
        raise MirrorError(f"the database mirrors channel {channel}, but the node serves {page.channel}")
