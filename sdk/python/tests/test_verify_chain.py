"""Current trust files, short proofs and former members, against schemas/vectors/chain.json."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import replace
from pathlib import Path

import pytest

from precinto.cbor import decode, encode
from precinto.decode import from_ms
from precinto.signer import tagged
from precinto.verify import ProofError, Trust, verify, verify_list
from precinto.verify.__main__ import main
from precinto.verify.report import ListReport, Report

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/chain.json").read_text())
TRUSTS = {name: Trust.from_json(json.dumps(it["file"])) for name, it in VECTORS["trusts"].items()}
CAUSES = {
    "needs-seals": "needs signer set 5.*precinto trust --output FILE",
    "wrong-channel": "another channel",
    "wrong-signers": "does not name the known signer set",
    "bad-signature": "is not valid",
    "weak-seal": "4 are required",
    "after-replacement": "was replaced in block",
    "abandoned": "a recovery abandoned",
    "other-seals": "differs from the trust file's",
    "behind-pin": "precinto trust --link",
}


def test_trust_files_and_their_fingerprints():
    for name, trust in TRUSTS.items():
        assert trust.fingerprint == VECTORS["trusts"][name]["fingerprint"]
        assert Trust.from_json(trust.to_json()) == trust
    genesis = Trust.from_genesis(b64decode(VECTORS["genesis_of_version_3"]))
    assert genesis.signers == TRUSTS["version-3"].signers
    assert not {"seals", "linked"} & json.loads(genesis.to_json()).keys(), "earlier verifiers refuse them"
    for seal in ("?", "gw==", 1):
        file = VECTORS["trusts"]["current"]["file"] | {"seals": [{"seal": seal, "height": 1, "time_ms": 1}]}
        with pytest.raises(ProofError, match="trust file"):
            Trust.from_json(json.dumps(file))


@pytest.mark.parametrize("vector", VECTORS["bundles"], ids=lambda it: it["name"])
def test_bundles(vector):
    bundle = b64decode(vector["bundle"])
    trust = TRUSTS[vector["trust"]]
    if "refused" in vector:
        with pytest.raises(ProofError, match=CAUSES[vector["refused"]]):
            verify(bundle, trust)
        return
    report = Report.of(verify(bundle, trust), None, None)
    assert report.proof.pin.version == vector["signer_set"]
    assert bool(report.json()["signers_replaced"]) == vector["replaced"]
    assert ("The signers were replaced at" in report.text()) == vector["replaced"]


@pytest.mark.parametrize("vector", VECTORS["former"]["proofs"], ids=lambda it: it["name"])
def test_former_members(vector, tmp_path, capsys):
    (tmp_path / "proof").write_bytes(b64decode(vector["bundle"]))
    (tmp_path / "trust").write_text(json.dumps(VECTORS["former"]["trust"]))
    command = [str(tmp_path / "proof"), "--trust", str(tmp_path / "trust")]
    assert main(command) == 0
    text = capsys.readouterr().out
    assert ("left the network at" in text) == ("is removed" in vector["name"])
    assert ("is still a member" in text) == ("is omitted" in vector["name"])
    for asked in vector["questions"]:
        times = [f"--{it}={from_ms(asked[f'{it}_ms']).isoformat()}" for it in ("effective", "known")]
        assert main([*command, *times, "--json", "--check"]) == (0 if asked["reason"] == "due" else 5)
        report = json.loads(capsys.readouterr().out)
        [stood] = [it["stood"] for listing in report["listings"] for it in listing["authorizations"] or ()]
        for name in ("standing", "since_ms", "issuer_left_ms"):
            assert stood[name] == asked[name]
        assert stood["in_force"] == (asked["standing"] == "valid")
        [benefit] = report["benefits"]
        assert (benefit["reason"], benefit["complete"]) == (asked["reason"], asked["complete"])
        fields = ("party", "issuer", "number", "reason", "since_ms")
        rows = [[str(it[name]) for name in fields] for it in benefit["results"]]
        assert rows == [it.split(",")[: len(fields)] for it in asked["results"]]


@pytest.mark.parametrize("newest_first", [False, True])
def test_a_list_that_spans_a_recovery_reports_the_highest_epoch(newest_first):
    trust = replace(TRUSTS["current"], contracts={"aeo": 1})
    bundles = {it["name"]: b64decode(it["bundle"]) for it in VECTORS["bundles"]}
    before = bundles["the last block before a recovery"]
    after = bundles["a short proof"]
    assert [verify(it, trust).epoch for it in (before, after)] == [0, 1]
    rows = [["", "none", []]]
    parts = [[rows, decode(decode(it)[1])] for it in (before, after)]
    body = encode(["uy-dna", [0, 0], None, None, parts[::-1] if newest_first else parts])

    proven = verify_list(encode(["precinto/list/1", body, tagged("precinto/list", body)]), trust)

    assert proven.proof == replace(verify(before, trust), epoch=1)
    assert "Epoch 1: the members recovered this channel" in ListReport(proven).text()
