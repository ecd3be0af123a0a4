"""Tests that an alias cannot bypass a withholding. The cases vary the decoded listings of a vector."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from precinto.verify import BenefitQuestion, Trust, Withholding, benefits, verify, verify_list
from precinto.verify.answers import answer, benefit_question
from precinto.verify.eligibility import Inputs, arrangements
from precinto.verify.lists import _Part, _Row
from precinto.verify.reader import moment

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/withholding.json").read_text())
PROOF = verify(b64decode(VECTORS["answers"][2]["file"]), Trust.from_json(json.dumps(VECTORS["trust"])))
ASKED = replace(PROOF.question, effective=PROOF.time)
BASE = Inputs.of(PROOF, benefit_question(ASKED), PROOF.time, PROOF.time)
MRA = arrangements(PROOF, PROOF.time)["open"]
VALID, BARE, SILENT = sorted(BASE.histories)  # BARE has no authorization; uy-dna issued the others


def decision(tag: str, action: str = "withhold", hours_ago: int = 2) -> Withholding:
    effective = PROOF.time - timedelta(hours=hours_ago)
    return replace(BASE.withholdings[VALID][0], operator=tag, action=action, effective=effective)


def aliased(tag: str, targets: list[str], *decisions: Withholding) -> Inputs:
    """Returns inputs in which the issuer has declared `tag` an alias of each target."""
    aliases = tuple(replace(BASE.aliases[BARE][-1], alias=tag, operator=it) for it in targets)
    logs = {it: tuple(one for one in decisions if one.operator == it) for it in BASE.histories}
    return replace(BASE, aliases={tag: aliases}, withholdings=logs)


@pytest.mark.parametrize(
    ("tag", "targets", "withheld", "deciding"),
    [
        pytest.param(BARE, [SILENT], [BARE], [BARE], id="the asked tag"),
        pytest.param(VALID, [SILENT], [SILENT], [SILENT, SILENT], id="the alias's target"),
        pytest.param(BARE, [VALID, SILENT], [BARE, SILENT], [BARE, SILENT], id="the own tag first"),
        pytest.param(BARE, [VALID, SILENT], [BARE, VALID], [VALID, VALID], id="then the lowest tag"),
    ],
)
def test_a_withholding_under_a_governing_tag_decides(
    tag: str, targets: list[str], withheld: list[str], deciding: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    decisions = {it: decision(it, hours_ago=at + 1) for at, it in enumerate(withheld)}
    inputs = aliased(tag, targets, *decisions.values())
    results = inputs.decide("open", MRA, tag).results
    assert [(it.reason, it.since) for it in results] == [
        ("withheld", decisions[it].effective) for it in deciding
    ]
    monkeypatch.setattr(Inputs, "of", lambda *_: inputs)
    found = answer(PROOF, replace(ASKED, tag=tag))
    assert (found.yes, found.withheld) == (False, decisions[deciding[-1]])


def test_a_lifting_under_any_governing_tag_moves_the_start() -> None:
    lifting = decision(SILENT, "lift", 1)
    after = aliased(VALID, [SILENT], decision(SILENT), lifting).decide("open", MRA, VALID).results
    assert [(it.reason, it.since) for it in after] == [("due", lifting.effective)] * 2


def test_a_lifting_under_the_own_tag_leaves_another_withholding() -> None:
    inputs = aliased(BARE, [SILENT], decision(BARE), decision(SILENT), decision(SILENT, "lift", 1))
    assert inputs.decide("open", MRA, BARE).reason == "withheld"


def test_another_issuers_authorization_governs_a_row_but_no_benefit() -> None:
    inputs = aliased(VALID, [SILENT], decision(SILENT))
    [alias] = inputs.aliases[VALID]
    [history] = inputs.histories[SILENT]
    entries = tuple(
        replace(it, authorization=replace(it.authorization, member="br-rfb")) for it in history.history
    )
    inputs = replace(
        inputs,
        aliases={VALID: (replace(alias, member="br-rfb"),)},
        histories={**inputs.histories, SILENT: (replace(history, member="br-rfb", history=entries),)},
    )
    assert inputs.decide("open", MRA, VALID).due
    row = _Part("br-rfb", inputs, (MRA,), {}, has_key=False).decide(_Row("", "", ((VALID, None),), None))
    assert (row.reason, row.withheld) == ("withheld", decision(SILENT))


def test_the_authorizations_of_a_row_govern_each_other() -> None:
    part = _Part("br-rfb", aliased(VALID, [SILENT], decision(VALID)), (MRA,), {}, has_key=False)
    row = _Row("", "", ((VALID, None),), None)
    assert (part.decide(row).reason, part.decide(row).withheld) == ("withheld", decision(VALID))
    assert part.decide(replace(row, issuer_and_number=("uy-dna", "UY-SILENT"))).reason == "withheld"


@pytest.mark.parametrize("vector", VECTORS["released"], ids=lambda it: " ".join(it["reasons"]))
def test_a_release_frees_an_operator_from_every_tag_but_the_asked_one(vector: dict) -> None:
    trust = Trust.from_json(json.dumps(VECTORS["trust"]))
    assert [it.reason for it in verify_list(b64decode(vector["file"]), trust).rows] == vector["reasons"]
    proof = verify(b64decode(vector["bundle"]), trust)
    times = [moment(vector[it]) for it in ("effective_ms", "known_ms")]
    for tag, reason in zip(vector["tags"], vector["reasons"], strict=True):
        [found] = benefits(proof, BenefitQuestion(tag=tag, party="br-rfb"), *times)
        assert found.reason == reason


@pytest.mark.parametrize("vector", VECTORS["joined"], ids=lambda it: it["name"])
def test_a_marked_operator_is_eligible_only_with_every_listing(vector: dict) -> None:
    proof = verify(b64decode(vector["bundle"]), Trust.from_json(json.dumps(VECTORS["trust"])))
    [found] = benefits(proof, BenefitQuestion(party="br-rfb"))
    assert (found.reason if found.results else None) == vector["reason"]
    assert found.complete == (vector["reason"] is not None)
