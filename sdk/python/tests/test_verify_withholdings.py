"""Withheld benefits, against schemas/vectors/withholding.json."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import replace
from pathlib import Path

import pytest

from precinto.cbor import decode, encode
from precinto.signer import tagged
from precinto.verify import ProofError, Record, Trust, benefits, verify, verify_list
from precinto.verify.bundle import claimed_time
from precinto.verify.report import ListReport, Report

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/withholding.json").read_text())
TRUST = Trust.from_json(json.dumps(VECTORS["trust"]))
WITHHELD, LIFTED = (b64decode(it["bundle"]) for it in VECTORS["proofs"][:2])
LINE = "br-rfb withheld the benefits at its own border from 2026-01-23 00:00:00 UTC"


def report(file: bytes) -> Report:
    return Report.of(verify(file, TRUST), None, None)


@pytest.mark.parametrize("vector", VECTORS["answers"], ids=lambda it: it["reason"])
def test_answers_are_as_the_vectors_say_under_either_label(vector):
    file = b64decode(vector["file"])
    body = decode(file)[1]
    proof = verify(file, TRUST)
    assert proof == verify(encode(["precinto/answer/1", body, tagged("precinto/answer", body)]), TRUST)
    found = proof.answer
    assert (found.yes, found.reason) == (vector["yes"], vector["reason"])
    assert (found.authorization.number, found.authorization.standing) == (vector["number"], "valid")
    assert (found.withheld is None, claimed_time(file)) == (vector["yes"], proof.time)


def test_the_label_of_a_bundle_changes_nothing():
    body = decode(WITHHELD)[1]
    relabelled = encode(["precinto/proof/1", body, tagged("precinto/proof", body)])
    assert benefits(verify(relabelled, TRUST)) == benefits(verify(WITHHELD, TRUST))


def test_rows_are_as_the_vectors_say():
    proven = verify_list(b64decode(VECTORS["list"]["file"]), TRUST)
    for row, want in zip(proven.rows, VECTORS["list"]["rows"], strict=True):
        stood = row.authorization
        assert {"reason": row.reason, "number": stood.number, "standing": stood.standing} == want
        assert (row.eligible, bool(row.withheld)) == (row.reason == "due", row.reason == "withheld")
    assert f"1: NOT ELIGIBLE [withheld]; uy-dna UY-VALID: valid; {LINE}" in ListReport(proven).text()
    single = ListReport(replace(proven, rows=proven.rows[:1])).text()
    assert single.startswith("NOT ELIGIBLE")
    assert "rows" not in single


def test_the_report_names_the_decision_and_counts_no_authorization_for_it():
    head, rest = report(b64decode(VECTORS["answers"][0]["file"])).text().split("\n\n", 1)
    assert all(it in head for it in ("NOT ELIGIBLE", LINE, "(security, RES-7, control result 0707"))
    assert f"of operator {VECTORS['proofs'][0]['tag']}: 1\n" in rest
    assert head.startswith("NOT ELIGIBLE")
    status = report(b64decode(VECTORS["answers"][4]["file"]))
    assert status.text().startswith("BENEFITS WITHHELD by br-rfb; status at the issuer: valid\n")
    assert status.is_yes()
    assert "suspended" not in head + rest
    assert "the answer is: ELIGIBLE" in report(b64decode(VECTORS["answers"][2]["file"])).text()
    assert "br-rfb lifted its withholding" in report(LIFTED).text()
    decisions = report(LIFTED).json()["listings"][0]["withholdings"]
    assert [(it["action"], it["class"], it["result"]) for it in decisions] == [
        ("withhold", "security", "07" * 16),
        ("lift", "security", None),
    ]


def test_a_malformed_log_is_refused():
    proof = verify(WITHHELD, TRUST)
    listing, *others = proof.listings
    log, history = listing.records
    [entry] = log.value
    fields = decode(entry.payload)
    changes = [(0, b"\1" * 32), (1, "cl-sna"), (2, 0), (4, 99)]
    payloads = [[*fields[:at], it, *fields[at + 1 :]] for at, it in changes] + [fields[:7], [*fields, 0]]
    values = [(replace(entry, payload=encode(it)),) for it in payloads] + [(), entry.payload, history.value]
    for record in [*(Record(log.key, it) for it in values), Record((*log.key, b"x"), log.value)]:
        with pytest.raises(ProofError):
            benefits(replace(proof, listings=(replace(listing, records=(record, history)), *others)))
