"""Scoring at nodes of other releases, and at a node that is still computing its rates."""

from __future__ import annotations

import time
from decimal import Decimal
from itertools import cycle
from typing import Any

import httpx
import pytest

from precinto import Client, PrecintoError, Retries
from precinto.analytics import ModelStanding, Score

ENTRY = {"reference": "D1", "score": 0.25, "line": 1, "random": False, "reasons": []}
EARLIER = {"model": "risk/1", "results": 9, "refused": 0, "scores": [ENTRY]}
"""A response of release f60a54c1."""
LOADING = {"code": "rates-loading", "detail": "loading", "hint": "Wait.", "retryable": True}


def node(answer: Any, loading: float = 0, retries: Retries | None = None) -> Client:
    """Returns the client of a node that refuses the first `loading` requests."""

    def respond(_: httpx.Request) -> httpx.Response:
        nonlocal loading
        loading -= 1
        return httpx.Response(503, json=LOADING) if loading >= 0 else httpx.Response(200, json=answer)

    return Client("http://node", "t", retries=retries, http=httpx.MockTransport(respond))


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Records the client's pauses, and replaces the clock with one that advances only by those pauses."""
    taken: list[float] = []
    monkeypatch.setattr(time, "sleep", taken.append)
    monkeypatch.setattr(time, "monotonic", lambda: sum(taken))
    return taken


def test_the_response_of_an_earlier_node_has_no_new_fields() -> None:
    with node(EARLIER) as client:
        score = client.analytics.score({})
        frame = client.analytics.frame([{}])
    assert score == Score(
        reference="D1", score=0.25, line=1, random=False, reasons=(), model="risk/1", results=9
    )
    assert list(frame.columns[:7]) == ["reference", "score", "line", "random", "model", "reasons", "faults"]
    assert frame[["score_revenue", "at_stake", "at_stake_currency"]].isna().all(axis=None)


def test_the_money_at_stake_can_be_an_exact_decimal() -> None:
    money = {"amount": "12345678901234567.89", "currency": "USD", "basis": "value"}
    with node({**EARLIER, "scores": [{**ENTRY, "at_stake": money}, ENTRY]}) as client:
        amounts = client.analytics.frame([{}, {}], decimals=True)["at_stake"]
    assert (amounts.max(), amounts.isna().tolist()) == (Decimal(money["amount"]), [False, True])


def test_lists_and_unknown_threats_fit_into_a_frame() -> None:
    threats = [
        {"threat": "revenue", "score": 0.5, "line": 2, "reasons": [], "found_codes": ["851713", "847130"]},
        {"threat": "of-a-later-release", "score": 0.1, "line": 1, "reasons": []},
    ]
    entry = {**ENTRY, "threats": threats, "absent": ["origin", "hs"], "unchecked": ["value"]}
    warnings = [{"code": code, "message": "Text."} for code in ("uncovered-data", "new-members")]
    with node({**EARLIER, "warnings": warnings, "scores": [entry]}) as client:
        row = client.analytics.frame([{}]).iloc[0, 7:]
    assert row.dropna().to_dict() == {
        "score_revenue": 0.5,
        "found_codes": "851713 847130",
        "absent": "origin hs",
        "unchecked": "value",
        "later_results": False,
        "warnings": "uncovered-data new-members",
    }


def test_each_score_has_the_warnings_and_the_verdict_of_its_batch() -> None:
    standing = {"verdict": "works", "summary": "Text.", "auc": "0.85"}
    answers = cycle(
        {
            **EARLIER,
            "warnings": [{"code": it, "message": "Text."} for it in codes],
            "since_training": standing,
        }
        for codes in (["unknown-values"], [], ["unusual-scores"])
    )
    http = httpx.MockTransport(lambda _: httpx.Response(200, json=next(answers)))
    with Client("http://node", "t", http=http) as client:
        frame = client.analytics.frame([{}] * 3, batch_size=1)
        assert client.analytics.score({}).since_training == ModelStanding(**standing)
    assert list(frame["warnings"]) == ["unknown-values", "", "unusual-scores"]


def test_a_required_screening_waits_for_the_findings_and_names_the_gaps(pauses: list[float]) -> None:
    screening = {"flagged": False, "total_findings": 0, "total_related": 0}
    screening |= {it: [] for it in ("findings", "related", "lookouts", "withheld")}
    answer = {**EARLIER, "findings_incomplete": ["br-rfb"], "scores": [{**ENTRY, "screening": screening}]}
    loading = [{**LOADING, "code": it} for it in ("index-incomplete", "rates-loading") for _ in range(20)]
    responses = iter([*(httpx.Response(503, json=it) for it in loading), httpx.Response(200, json=answer)])
    with Client("http://node", "t", http=httpx.MockTransport(lambda _: next(responses))) as client:
        (result,) = client.analytics.screen([{}])
        with pytest.raises(ValueError, match="always required"):
            next(client.analytics.screen([{}], screening="off"))
    assert (result.screening.findings_incomplete, len(pauses)) == (("br-rfb",), len(loading))


def test_an_earlier_node_cannot_screen() -> None:
    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("eligibility"):
            return httpx.Response(200, json={"declarations": [{"operators": [], "findings": []}]})
        unknown = [it for it in ("screening", "concerns") if it in request.url.params]
        code = "invalid-parameter" if unknown else "unknown-path"
        detail = f"unknown field `{''.join(unknown)}`, expected one of `model`"
        return httpx.Response(400, json={"code": code, "detail": detail, "hint": "Correct it."})

    with Client("http://node", "t", http=httpx.MockTransport(respond)) as client:
        for call in (
            lambda: client.analytics.screen([{}]),
            lambda: client.register.check_declarations([{}], findings=True),
            lambda: client.feed(concerns=["all"]),
            client.analytics.lookouts,
        ):
            with pytest.raises(PrecintoError, match=r"node-outdated.*0\.7\.0"):
                list(call())


def test_scoring_waits_for_the_rates(pauses: list[float]) -> None:
    with node(EARLIER, loading=50) as client:
        assert client.analytics.score({}).reference == "D1"
    assert len(pauses) == 50


@pytest.mark.parametrize(("retries", "seconds"), [(None, 300), (Retries(attempts=1), 0)])
def test_the_wait_for_the_rates_ends(pauses: list[float], retries: Retries | None, seconds: int) -> None:
    with (
        node(EARLIER, float("inf"), retries) as client,
        pytest.raises(PrecintoError, match="rates-loading"),
    ):
        client.analytics.score({})
    assert sum(pauses) == pytest.approx(seconds, rel=0.02)
