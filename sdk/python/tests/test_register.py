"""List checks and register pages, against a scripted node."""

from __future__ import annotations

import json
import time
from datetime import UTC, date, datetime
from typing import Any

import httpx
import pytest

from precinto import Client

TIMES = {"height": 9, "time_ms": 5000, "age_ms": 1, "effective_ms": 4000, "known_ms": 5000}
DECISION = {
    "eligible": True,
    "reason": "due",
    "arrangements": [{"mra": "south", "due": True, "reason": "due", "types": [], "roles": []}],
}
FOUND = {
    **{"member": "uy-dna", "number": "UY-1", "operator": "ab", "standing": "valid", "since_ms": 1},
    **{"types": ["AEOS"], "roles": ["exporter"], "valid_from": "2026-01-01", "name": "Lanas S.A."},
}
INCOMPLETE = {"code": "index-incomplete", "detail": "loading", "hint": "Wait.", "retryable": True}


def node(*answers: Any) -> tuple[Client, list[httpx.Request]]:
    """Returns the client of a node with these responses, and the requests that the node gets."""
    requests: list[httpx.Request] = []

    def respond(request: httpx.Request) -> httpx.Response:
        requests.append(request)
        answer = answers[len(requests) - 1]
        return httpx.Response(503 if answer is INCOMPLETE else 200, json=answer)

    return Client("http://node", "t", http=httpx.MockTransport(respond)), requests


def test_a_check_waits_for_the_index_and_a_candidate_stays_out_of_the_frame(monkeypatch):
    monkeypatch.setattr(time, "sleep", lambda _: None)
    read_as = {"scheme": "duns", "value": "050000011"}
    rows = [
        {
            "entry": "050000011",
            "match": "identifier",
            **DECISION,
            "read_as": read_as,
            "authorization": FOUND,
            "others": [],
        },
        {
            "entry": "Lanaz",
            "match": "similar",
            "eligible": False,
            "reason": "similar",
            "arrangements": [],
            "others": [FOUND],
        },
    ]
    client, requests = node(
        *[INCOMPLETE] * 20, {"rows": rows, "eligible": 1, "names": True, "unnamed": 0, **TIMES}
    )
    known = datetime.fromtimestamp(5, UTC)
    frame = client.register.check(iter(["050000011", "Lanaz"]), date=date(2026, 3, 1), known=known).frame()
    sent = {"entries": ["050000011", "Lanaz"], "date": "2026-03-01", "known": "5000"}
    assert json.loads(requests[-1].content) == sent
    assert list(frame.loc[0, ["identifier", "name", "arrangements", "known"]]) == [
        "050000011",
        "Lanas S.A.",
        "south",
        known,
    ]
    assert list(frame["eligible"]) == [True, False]
    assert frame.loc[1, "member":"valid_until"].isna().all()


@pytest.mark.parametrize("entries", ["217770250014", [50000011], [float("nan")]])
def test_entries_must_be_a_list_of_strings(entries):
    with pytest.raises(TypeError, match="list of strings"):
        node()[0].register.check(entries)


def test_later_pages_repeat_the_question():
    page = {
        "authorizations": [{**FOUND, **DECISION, "watched": True}],
        "total": 2,
        "indexing": False,
        **TIMES,
    }
    client, requests = node({**page, "next": "c0"}, page)
    assert [it.total for it in client.register.pages(sort="since", descending=True)] == [2, 2]
    assert dict(requests[1].url.params) == {
        "limit": "1000",
        "sort": "since",
        "descending": "true",
        "cursor": "c0",
    }
