"""The requests for the members' own contracts. test_manual.py sends them to a real network."""

import httpx
import pytest

from precinto import Client, PrecintoError


def earlier_node(request):
    code = "malformed-body" if request.url.path == "/v1/query" else "unknown-path"
    problem = {"code": code, "detail": "unknown field", "hint": "", "retryable": False, "status": 400}
    return httpx.Response(400, json=problem)


@pytest.fixture
def client():
    with Client("http://127.0.0.1", "token", http=httpx.MockTransport(earlier_node)) as client:
        yield client


def test_an_integer_key_never_becomes_text(client):
    for send in (client.call, client.query):
        with pytest.raises(ValueError, match=r"\$map"):
            send("seals", "affix", [{"weights": ({1: 2},)}])


def test_the_refusal_of_bytes_shows_their_notation(client):
    with pytest.raises(TypeError, match=r"\$bytes"):
        client.call("seals", "affix", [b"\0"])


def test_an_earlier_node_is_reported_as_outdated(client):
    for send, argument in [(client.call, "affix"), (client.query, "count"), (client.prove_state, [])]:
        with pytest.raises(PrecintoError, match="node-outdated"):
            send("seals", argument)
