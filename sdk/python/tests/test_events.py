"""Tests that event streams resume after a break at any byte, mostly against a scripted node."""

from __future__ import annotations

import json
import math
import threading
import time
from collections.abc import Iterator
from itertools import islice
from typing import Any

import httpx
import pytest

from precinto import Client, CutOffWarning, PrecintoError, Retries
from precinto.sse import MAX_MESSAGE_BYTES, Message, Parser

STREAM = "id: 3-1\n\n: keep-alive\n\nid: 4-0\r\nevent: closed\r\ndata: a\u2028\r\ndata: b\r\n\r\n".encode()


@pytest.mark.parametrize("size", range(1, len(STREAM) + 1))
def test_messages_are_the_same_however_the_bytes_are_cut(size: int) -> None:
    parser = Parser()
    found = []
    for start in range(0, len(STREAM), size):
        found += parser.push(STREAM[start : start + size])
    assert found == [Message(id="3-1"), Message(id="4-0", kind="closed", data=["a\u2028", "b"])]


@pytest.mark.parametrize("piece", [b"x" * 4096, b"data: " + b"x" * 4096 + b"\n"])
def test_an_endless_message_is_refused(piece: bytes) -> None:
    parser = Parser()
    with pytest.raises(PrecintoError, match="exceeds"):
        for _ in range(MAX_MESSAGE_BYTES // len(piece) + 2):
            parser.push(piece)


def message(height: int, index: int = 0) -> bytes:
    data = {
        "height": height,
        "index": index,
        "time_ms": 1_700_000_000_000 + height,
        "transaction": "ab" * 32,
        "member": "uy-dna",
        "contract": "governance",
        "topic": "governance.identity",
        "payload": "8101",
    }
    return f"id: {height}-{index}\ndata: {json.dumps(data)}\n\n".encode()


class Whole(httpx.SyncByteStream):
    """A stream that yields some bytes and then ends."""

    def __init__(self, *pieces: bytes) -> None:
        self.pieces = pieces

    def __iter__(self) -> Iterator[bytes]:
        yield from self.pieces


class Cut(Whole):
    """A stream that yields some bytes and then loses its connection."""

    def __iter__(self) -> Iterator[bytes]:
        yield from self.pieces
        message = "reset"
        raise httpx.ReadError(message)


def follow(*answers: httpx.Response | Exception, **question: Any) -> tuple[Iterator[Any], list[Any]]:
    script = list(answers)
    asked = []

    def node(request: httpx.Request) -> httpx.Response:
        asked.append((request.headers.get("last-event-id"), request.url.params.get("from")))
        answer = script.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer

    retries = Retries(attempts=3, first_pause=0.001, longest_pause=0.002)
    client = Client("http://node", "t", retries=retries, http=httpx.MockTransport(node))
    return client.events(**question), asked


def test_a_broken_stream_goes_on_behind_the_last_event() -> None:
    first = httpx.Response(200, stream=Cut(message(1), message(2)[:40]))
    away = httpx.ConnectError("refused")
    second = httpx.Response(200, stream=Cut(b"id: 1-0\n\n" + message(2) + message(2, 1)))
    events, asked = follow(first, away, second, since=0)
    seen = list(islice(events, 3))
    assert [event.cursor for event in seen] == ["1-0", "2-0", "2-1"]
    assert seen[0].value == [1]
    assert asked == [(None, "0"), ("1-0", "0"), ("1-0", "0")]


def test_an_opening_without_events_is_resumed_where_it_opened() -> None:
    events, asked = follow(
        httpx.Response(200, stream=Cut(b"id: 7-4294967295\n\n")),
        httpx.Response(200, stream=Whole(message(8))),
    )
    assert next(events).height == 8
    assert asked[1] == ("7-4294967295", None)


def test_a_node_that_ends_the_stream_says_where_to_go_on() -> None:
    closed = b'event: closed\ndata: {"code": "slow-client", "hint": "h", "resume": "5-2"}\n\n'
    events, asked = follow(
        httpx.Response(200, stream=Whole(message(5) + closed)),
        httpx.Response(200, stream=Whole(message(6))),
        after="4-0",
    )
    assert [event.height for event in islice(events, 2)] == [5, 6]
    assert asked == [("4-0", None), (None, "5-2")]


def test_a_stream_warns_of_an_outage_and_continues() -> None:
    closed = b'event: closed\ndata: {"code": "cut-off", "hint": "h", "resume": "5-2"}\n\n'
    marked = [
        httpx.Response(200, headers={"precinto-cut-off": "0"}, stream=Whole(closed)) for _ in range(5)
    ]
    events, asked = follow(
        httpx.Response(200, stream=Whole(closed)), *marked, httpx.Response(200, stream=Whole(message(6)))
    )
    with pytest.warns(CutOffWarning, match="since 1970"):
        assert next(events).height == 6
    assert asked[1:] == [(None, "5-2")] * 6


def test_an_outage_beyond_the_maximum_age_ends_the_stream() -> None:
    body = {"code": "cut-off", "detail": "d", "hint": "h", "retryable": True}
    events, _ = follow(*[httpx.Response(503, json=body)] * 3, reconnect_for=math.inf)
    with pytest.raises(PrecintoError, match="cut-off"):
        next(events)


def test_a_refusal_ends_the_stream() -> None:
    body = {"code": "unauthorized", "detail": "d", "hint": "h", "retryable": False}
    events, asked = follow(httpx.Response(401, json=body))
    with pytest.raises(PrecintoError, match="unauthorized"):
        next(events)
    assert len(asked) == 1


def test_a_node_that_stays_away_is_given_up() -> None:
    events, asked = follow(*[httpx.ConnectError("refused")] * 3)
    with pytest.raises(PrecintoError, match="unreachable"):
        next(events)
    assert len(asked) == 3


def test_a_stream_reconnects_for_the_specified_time() -> None:
    away = httpx.ConnectError("refused")
    events, _ = follow(
        *[away] * 1100, httpx.Response(200, stream=Whole(message(1))), reconnect_for=math.inf
    )
    assert next(events).height == 1

    events, _ = follow(*[away] * 1000, reconnect_for=0.2)
    start = time.monotonic()
    with pytest.raises(PrecintoError, match="unreachable"):
        next(events)
    assert time.monotonic() - start >= 0.2
    for wrong in (-1, math.nan):
        with pytest.raises(ValueError, match="reconnect_for"):
            follow(reconnect_for=wrong)


def test_a_stream_outlasts_a_restart_of_its_node_and_loses_nothing(network) -> None:
    with network.client(4) as learner, network.client(1) as voter:
        events = learner.events(since=0, contract="governance")
        network.enrol("uy-dna", b"1" * 32, 1)
        seen = [next(events)]
        network.kill(4)
        network.enrol("uy-dna", b"2" * 32, 1)
        # The attempts of the default `Retries` take at most 3.1 seconds.
        restart = threading.Timer(4, network.start, [4])
        restart.start()
        try:
            seen.append(next(events))
        finally:
            restart.join()
        assert seen == list(islice(voter.events(since=0, contract="governance"), 2))


def test_there_is_one_place_to_begin() -> None:
    with pytest.raises(ValueError, match="not both"):
        follow(after="1-0", since=0)


def test_a_position_carries_its_epoch_and_a_cut_names_where_to_resume() -> None:
    later = message(7).replace(b'{"', b'{"epoch": 1, "', 1)
    problem = {"code": "ledger-cut", "detail": "cut", "hint": "resume"}
    script = [
        httpx.Response(200, stream=Cut(later), headers={"precinto-epoch": "1"}),
        httpx.Response(409, json=problem, headers={"precinto-resume": "6-0"}),
        httpx.Response(409, json=problem),
    ]
    asked = []

    def node(request: httpx.Request) -> httpx.Response:
        asked.append((request.headers["last-event-id"], request.headers["precinto-epoch"]))
        return script.pop(0)

    retries = Retries(attempts=3, first_pause=0.001, longest_pause=0.002)
    client = Client("http://node", "t", retries=retries, http=httpx.MockTransport(node))
    events = client.events(after="2-0")
    cursor = next(events).cursor
    with pytest.raises(PrecintoError) as cut:
        next(events)
    assert (cursor, cut.value.resume) == ("7-0@1", "6-0")
    with pytest.raises(PrecintoError):
        next(client.events(after=cursor))
    assert asked == [("2-0", "0"), ("7-0", "1"), ("7-0", "1")]
