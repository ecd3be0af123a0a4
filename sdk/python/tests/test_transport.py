"""Tests retries and malformed responses against a scripted node."""

from __future__ import annotations

import json
import pickle
from argparse import Namespace
from collections.abc import Callable, Iterator
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest

from precinto import Certification, Client, CutOffWarning, PrecintoError, Retries, Retry, Statement
from precinto.decode import from_ms
from precinto.records import IncompleteError
from precinto.records.importing import run_import
from precinto.records.options import READING

AS_OF = {"height": 3, "time_ms": 1_700_000_000_000, "age_ms": 12}
COMMITTED = {"id": "ab" * 32, "status": "committed", "height": 4}
FORM = Certification(
    scheme="uy-rut",
    identifier="214033020011",
    number="UY-1",
    types=["AEOC"],
    roles=["importer"],
    valid_from=from_ms(0).date(),
    consent=True,
)

Script = list[httpx.Response | Exception]


def problem(status: int, code: str, *, retryable: bool, headers: dict[str, str] | None = None) -> Any:
    body = {"code": code, "detail": "d", "hint": "h", "status": status, "retryable": retryable}
    return httpx.Response(status, json=body, headers=headers)


class Node:
    """A fake node that returns the scripted responses, and fails after the last one."""

    def __init__(self, script: Script) -> None:
        self.script = script
        self.requests: list[httpx.Request] = []

    def __call__(self, request: httpx.Request) -> httpx.Response:
        self.requests.append(request)
        answer = self.script.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer


@pytest.fixture
def node() -> Iterator[Callable[[Script], tuple[Client, Node]]]:
    clients = []

    def make(script: Script) -> tuple[Client, Node]:
        node = Node(script)
        retries = Retries(attempts=3, first_pause=0.001, longest_pause=0.002)
        client = Client("http://node", "t0ken", retries=retries, http=httpx.MockTransport(node))
        clients.append(client)
        return client, node

    yield make
    for client in clients:
        client.close()


Make = Callable[[Script], tuple[Client, Node]]
BUSY = problem(503, "overloaded", retryable=True)


def test_a_proof_comes_from_its_own_path_which_an_earlier_node_lacks(node: Make) -> None:
    client, seen = node([problem(404, "unknown-path", retryable=False)])
    with pytest.raises(PrecintoError) as refused:
        client.aeo.prove("uy-rut", "214033020011", short=True)
    assert refused.value.code == "node-outdated"
    assert seen.requests[0].url.raw_path == b"/v1/aeo/operators/uy-rut/214033020011/proof?proof=short"


def test_reads_are_repeated_until_they_succeed(node: Make) -> None:
    broken = httpx.ReadError("reset")
    client, seen = node([broken, BUSY, httpx.Response(200, json={"members": [], **AS_OF})])
    assert client.members().height == 3
    assert len(seen.requests) == 3
    assert seen.requests[0].headers["authorization"] == "Bearer t0ken"


def test_repeating_ends_after_the_last_attempt(node: Make) -> None:
    client, seen = node([BUSY] * 9)
    with pytest.raises(PrecintoError) as caught:
        client.members()
    assert (caught.value.code, caught.value.retry) == ("overloaded", Retry.LATER)
    assert len(seen.requests) == 3


def test_what_cannot_succeed_is_not_repeated(node: Make) -> None:
    client, seen = node([problem(403, "role-required", retryable=False)])
    with pytest.raises(PrecintoError) as caught:
        client.members()
    assert (caught.value.retry, caught.value.status) == (Retry.NEVER, 403)
    assert str(caught.value) == "d [role-required] h"
    assert len(seen.requests) == 1


def test_a_node_says_how_long_to_wait(node: Make) -> None:
    again = problem(503, "no-leader", retryable=True, headers={"retry-after": "0"})
    client, _ = node([again] * 3)
    with pytest.raises(PrecintoError) as caught:
        client.members()
    assert (caught.value.retry, caught.value.retry_after) == (Retry.AFTER, 0.0)


LOST = httpx.ReadError("reset")
BEHIND = problem(503, "not-caught-up", retryable=True)
REMEMBERS = httpx.Response(200, json={"remembered_ms": 3_600_000})


@pytest.mark.parametrize(
    "failure",
    [
        LOST,
        problem(504, "outcome-unknown", retryable=True),
        problem(503, "request-timeout", retryable=True),
        httpx.Response(502, text="<html>bad gateway</html>"),
    ],
    ids=["connection", "outcome-unknown", "request-timeout", "proxy"],
)
def test_a_command_that_may_be_done_is_repeated_with_its_key(node: Make, failure: Any) -> None:
    done = httpx.Response(200, json=COMMITTED)
    client, seen = node([failure, httpx.ConnectError("restarting"), REMEMBERS, done, done])
    assert [client.aeo.certify(FORM).height for _ in range(2)] == [4, 4]
    first, again, other = (it.headers["idempotency-key"] for it in seen.requests if it.method == "POST")
    assert first == again != other


@pytest.mark.parametrize(
    ("later", "writes"),
    [
        ([problem(404, "unknown-path", retryable=False)], 1),
        ([httpx.Response(200, json={"remembered_ms": 0})], 1),
        ([REMEMBERS, BUSY, REMEMBERS, httpx.ConnectError("refused")], 3),
        ([REMEMBERS, problem(401, "unauthorized", retryable=False)], 2),
    ],
    ids=["earlier release", "upgraded meanwhile", "busy", "logged out"],
)
def test_a_command_whose_outcome_stays_open_may_be_done(node: Make, later: Script, writes: int) -> None:
    client, seen = node([LOST, *later])
    with pytest.raises(PrecintoError) as caught:
        client.aeo.certify(FORM)
    assert (caught.value.maybe_done, caught.value.retry) == (True, Retry.LATER)
    assert sum(it.method == "POST" for it in seen.requests) == writes


@pytest.mark.parametrize(
    "failure", [httpx.ConnectError("refused"), BUSY, BEHIND], ids=["unreachable", "busy", "behind"]
)
def test_a_command_that_surely_had_no_effect_is_repeated(node: Make, failure: Any) -> None:
    client, seen = node([failure, httpx.Response(200, json=COMMITTED)])
    assert client.aeo.certify(FORM).height == 4
    sent = json.loads(seen.requests[1].content)
    assert sent == {
        "scheme": "uy-rut",
        "identifier": "214033020011",
        "number": "UY-1",
        "types": ["AEOC"],
        "roles": ["importer"],
        "valid_from": "1970-01-01",
        "consent": True,
        "publish": False,
    }


def test_the_feed_waits_for_a_node_that_is_behind(node: Make) -> None:
    page = {"items": [], "next": "b", "more": False, "channel": "ab" * 32, **AS_OF}
    client, seen = node([BEHIND, httpx.Response(200, json=page)])
    assert [it.next for it in client.feed(after="a")] == ["b"]
    assert [it.url.params["after"] for it in seen.requests] == ["a", "a"]


def test_an_incomplete_page_of_the_feed_warns(node: Make) -> None:
    page = {"items": [], "next": "b", "more": True, "channel": "ab" * 32, **AS_OF}
    client, _ = node([httpx.Response(200, json={**page, "incomplete": ["pe-sunat"]})])
    with pytest.warns(UserWarning, match="lacks records of pe-sunat"):
        assert next(client.feed()).incomplete == ("pe-sunat",)


def test_an_import_with_a_pending_record_fails(
    node: Make, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    pending = {"outcome": "filed", "transaction": {"id": "ab" * 32, "status": "pending"}}
    responses = [httpx.Response(200, json={"results": [it]}) for it in ({"outcome": "good"}, pending)]
    client, _ = node([problem(404, "unknown-path", retryable=False), *responses])
    (file := tmp_path / "results.csv").write_text("reference\nA\n")
    options = dict.fromkeys([*READING, "mapping", "ignore_column", "empty", "harmless", "dry_run", "check"])
    assert run_import(client, Namespace(type="control-result", file=file, **options)) == 1
    assert "0 filed" in capsys.readouterr().out


def test_a_signed_statement_is_sent_again_whatever_happened(node: Make) -> None:
    client, seen = node([httpx.ReadError("reset"), httpx.Response(200, json=COMMITTED)])
    assert client.submit(Statement(b"\xd2", "ab" * 32), wait=1).status.is_final
    assert {request.content for request in seen.requests} == {b"\xd2"}


@pytest.mark.parametrize(
    "answer",
    [
        httpx.Response(200, text="hello"),
        httpx.Response(200, json=[]),
        httpx.Response(200, json={"members": [{"id": 7}], **AS_OF}),
        httpx.Response(200, json={"members": [], "height": True, "time_ms": 0, "age_ms": 0}),
        httpx.Response(200, json={"members": []}),
        httpx.Response(404, text="not found"),
        httpx.Response(400, json={"error": "?"}),
    ],
)
def test_an_answer_of_something_else_is_an_error_and_no_crash(node: Make, answer: httpx.Response) -> None:
    client, seen = node([answer])
    with pytest.raises(PrecintoError) as caught:
        client.members()
    assert caught.value.code == "unexpected-answer"
    assert len(seen.requests) == 1


def test_paths_carry_any_identifier(node: Make) -> None:
    client, seen = node([problem(400, "invalid-parameter", retryable=False)])
    with pytest.raises(PrecintoError):
        client.aeo.find("mx-rfc", "Ñ&/?#0")
    assert seen.requests[0].url.raw_path.startswith(b"/v1/aeo/operators/mx-rfc/%C3%91%26%2F%3F%230?")


def test_a_token_with_a_line_break_is_refused() -> None:
    with pytest.raises(ValueError, match="token"):
        Client("http://node", "a\r\nb")


def test_errors_cross_process_boundaries() -> None:
    """Dask and `multiprocessing` pickle the error of a worker."""
    for error in (PrecintoError("c", "d", "h", retry=Retry.LATER), IncompleteError({"uy-dna": 2})):
        copy = pickle.loads(pickle.dumps(error))  # noqa: S301
        assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))


@pytest.mark.parametrize(
    "timeout", [problem(503, "request-timeout", retryable=True), httpx.Response(504), httpx.ReadTimeout("")]
)
def test_a_preview_outwaits_the_node_and_is_not_repeated_after_a_timeout(node, timeout) -> None:
    client, scripted = node([problem(503, "not-caught-up", retryable=True), timeout])
    with pytest.raises(PrecintoError, match="Nothing was changed") as failed:
        client.control_results.preview(b"reference")
    assert not failed.value.maybe_done
    assert [it.extensions["timeout"]["read"] > 900 for it in scripted.requests] == [True, True]


def test_a_result_of_a_node_that_is_cut_off_says_so_and_the_accepted_age_reaches_the_node():
    def respond(request: httpx.Request) -> httpx.Response:
        assert request.headers["precinto-max-age"] == "7200"
        body = {"members": [], "cut_off": {"since_ms": 60_000, "now_ms": 90_000, "stale": True}, **AS_OF}
        return httpx.Response(200, json=body, headers={"precinto-cut-off": "60000; stale"})

    client = Client("http://node", "t", http=httpx.MockTransport(respond), max_age=timedelta(hours=2))
    with pytest.warns(CutOffWarning, match="since 1970-01-01 00:01:00 UTC"):
        cut_off = client.members().cut_off
    assert cut_off
    assert (cut_off.since, cut_off.stale) == (from_ms(60_000), True)


def test_a_write_warns_of_each_node_that_lacks_the_change():
    headers = {"precinto-unconfirmed-nodes": "4, 7;outdated"}
    response = httpx.Response(200, json={"operators": []}, headers=headers)
    client = Client("http://node", "t", http=httpx.MockTransport(lambda _: response))
    with pytest.warns(UserWarning, match="does not apply") as caught:
        client.register.watch(remove=["00"])
    assert [str(it.message) for it in caught] == [
        "the change does not apply at node 4, until that node reaches this one",
        "the change does not apply at node 7, until that node is upgraded",
    ]


def test_a_result_warns_of_records_that_only_a_sibling_holds(node):
    headers = {"precinto-incomplete": "br-rfb, pe-sunat"}
    client, _ = node([httpx.Response(200, json={"members": [], **AS_OF}, headers=headers)])
    with pytest.warns(UserWarning, match="may lack records of br-rfb, pe-sunat"):
        client.members()


def test_a_result_warns_of_each_kind_of_data_that_it_may_lack(node):
    headers = {"precinto-may-lack": "decisions, reports"}
    client, _ = node([httpx.Response(200, json={"members": [], **AS_OF}, headers=headers)])
    with pytest.warns(UserWarning, match="may lack") as caught:
        client.members()
    assert [str(it.message).split()[4] for it in caught] == ["decisions", "reads,"]


def test_the_pending_proposals_warn_of_those_at_other_nodes():
    response = httpx.Response(200, json={"pending": [], "other_nodes": [{"node": 4, "count": 2}]})
    client = Client("http://node", "t", http=httpx.MockTransport(lambda _: response))
    with pytest.warns(UserWarning, match="at node 4: 2"):
        assert list(client.control_results.pending()) == []
