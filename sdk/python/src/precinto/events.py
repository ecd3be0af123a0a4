"""Streams the ledger's events, and resumes after broken connections and restarts of the node."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime

from precinto.aeo_types import Alias, Mra, PendingAction, Transition
from precinto.cbor import decode
from precinto.decode import read, unexpected
from precinto.errors import PrecintoError, Retry
from precinto.sse import Message, Parser
from precinto.transport import Transport


@dataclass(frozen=True, slots=True, kw_only=True)
class Event:
    """An event of a committed transaction."""

    height: int
    """Height of the block."""
    index: int
    """Index among the events of the block."""
    time: datetime
    """Ledger time of the block."""
    transaction: str
    """Id of the transaction that emitted the event."""
    member: str
    """The author's member."""
    contract: str
    topic: str
    """The kind of event, such as `aeo.suspended`."""
    payload: bytes
    """CBOR, defined by contract and topic."""
    transition: Transition | None
    """The change to an authorization. Like the fields below, it is `None` for other kinds of events."""
    pending: PendingAction | None
    """A revocation or annulment that was proposed or declined."""
    alias: Alias | None
    """An alias that was declared or retired."""
    mra: Mra | None
    """An arrangement that was proposed, accepted or left."""
    epoch: int = 0
    """Number of recoveries before the block."""

    @property
    def cursor(self) -> str:
        """The event's position: `HEIGHT-INDEX`, followed by `@EPOCH` after a recovery.

        With `after=event.cursor`, a stream resumes after this event.
        """
        return f"{self.height}-{self.index}" + (f"@{self.epoch}" if self.epoch else "")

    @property
    def value(self) -> object:
        """The payload, decoded."""
        return decode(self.payload)


def follow(
    transport: Transport,
    *,
    after: str | None,
    since: int | None,
    contract: str | None,
    topic: str | None,
    reconnect_for: float | None = None,
) -> Iterator[Event]:
    """Yields events in order; raises `PrecintoError` if the node refuses or stays unreachable.

    `after` is the cursor of an event, and `since` is a block height. `reconnect_for` is in seconds.
    """
    position = _StreamPosition(after=after, since=since)
    retry_seconds = transport.reconnect_for if reconnect_for is None else reconnect_for
    failures = 0
    give_up_at = 0.0
    while True:
        try:
            query = {"contract": contract, "topic": topic, "from": position.start_from}
            with transport.stream(
                "v1", "events", query=query, headers=position.headers(), on_open=position.read_epoch
            ) as chunks:
                parser = Parser()
                for chunk in chunks:
                    failures = 0
                    for message in parser.push(chunk):
                        event = position.advance(message)
                        if event is not None:
                            yield event
            detail = "the node ended the event stream"
            raise PrecintoError("connection-broken", detail, "Connect again.", retry=Retry.LATER)
        except PrecintoError as error:
            failures += 1
            if failures == 1:
                give_up_at = time.monotonic() + retry_seconds
            # `cut-off` means that the node has been without its quorum for longer than the client's
            # `max_age`. In that case, give up without waiting for `give_up_at`. During that wait, the
            # caller would get neither events nor an error, and would mistake the outage for an idle ledger.
            is_wait_over = error.code == "cut-off" or time.monotonic() >= give_up_at
            should_give_up = failures >= transport.retries.attempts and is_wait_over
            if error.retry is Retry.NEVER or should_give_up:
                raise
            time.sleep(transport.retries.pause(failures, error))


class _StreamPosition:
    """The position of a stream."""

    def __init__(self, after: str | None, since: int | None) -> None:
        self.last_message_id, _, epoch = (after or "").partition("@")
        """Id of the last message, which takes precedence over `start_from`."""
        self.start_from = None if since is None else str(since)
        self.epoch = epoch or ("0" if after else "")
        """The epoch to which the position belongs; empty if it is unknown."""

    def headers(self) -> dict[str, str]:
        headers = {"last-event-id": self.last_message_id, "precinto-epoch": self.epoch}
        return {name: value for name, value in headers.items() if value}

    def read_epoch(self, headers: Mapping[str, str]) -> None:
        """Adopts the epoch of a node that has accepted the position."""
        self.epoch = headers.get("precinto-epoch", self.epoch)

    def advance(self, message: Message) -> Event | None:
        """Moves past a message, and returns its event; `None` if the message has only a position."""
        data = "\n".join(message.data)
        try:
            if message.kind == "closed":
                self.start_from = json.loads(data)["resume"]
                self.last_message_id = ""
                return None
            self.last_message_id = message.id or self.last_message_id
            return read(Event, json.loads(data)) if data else None
        except (ValueError, KeyError) as error:
            raise unexpected(f"event stream: {error!r}") from error
