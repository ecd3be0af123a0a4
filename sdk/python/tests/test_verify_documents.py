"""Proofs of documents, against schemas/vectors/document-proofs.json."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path

import pytest

from precinto.decode import from_ms
from precinto.verify import Trust, verify
from precinto.verify.report import Report

DIRECTORY = Path(__file__).parents[3] / "schemas/vectors"
VECTORS = json.loads((DIRECTORY / "document-proofs.json").read_text())
TRUST = Trust.from_json(json.dumps(VECTORS["trust"]))


@pytest.mark.parametrize("vector", VECTORS["proofs"], ids=lambda it: it["name"])
def test_a_document_has_the_answers_of_the_vectors(vector):
    report = Report.of(verify(b64decode(vector["file"]), TRUST), None, None)
    (found,) = report.json()["documents"]
    for field in "document", "standing", "later_status", "holder", "later_holder":
        assert found[field] == vector[field], field
    assert [[it["action"], it["holder"]] for it in found["changes"]] == vector["changes"]
    exits = [gap | {"entry": it["number"]} for it in found["movements"] for gap in it["missing_exits"]]
    assert exits == vector["missing_exits"]
    assert report.is_yes() == (vector["standing"] == "valid")

    answer, details = report.text().split("\n\n", 1)
    assert (f"its holder is {vector['later_holder']}" in answer) == bool(vector["later_holder"])
    assert ("At the time of the proof, the answer is" in answer) == bool(vector["later_status"])
    assert "authorization" not in answer
    assert ("NO EXIT recorded by br-rfb" in details) == bool(exits)


def test_a_document_of_a_former_member_is_not_in_force():
    former = json.loads((DIRECTORY / "chain.json").read_text())["former"]
    trust = Trust.from_json(json.dumps(former["trust"]))
    for vector in former["proofs"]:
        proof = verify(b64decode(vector["bundle"]), trust)
        for it in vector["questions"]:
            report = Report.of(proof, from_ms(it["effective_ms"]), from_ms(it["known_ms"]))
            assert report.json()["documents"][0]["standing"] == it["document_standing"], vector["name"]
