"""The JSON notation of CBOR, and the proofs that are shown in it."""

from __future__ import annotations

import json
import random
from base64 import b64decode
from pathlib import Path
from typing import Any

import pytest

from precinto.notation import from_json, key_from_json, key_to_json, to_json
from precinto.verify import ProofError, Trust, contract_states, verify
from precinto.verify.report import Report

VECTORS = Path(__file__).parents[3] / "schemas/vectors"
NOTATION = json.loads((VECTORS / "notation.json").read_text())
STATES = json.loads((VECTORS / "contract-state.json").read_text())


def report_of(vector: Any, trust: Any) -> Report:
    proof = verify(b64decode(vector["bundle"]), Trust.from_json(json.dumps(trust).encode()))
    return Report.of(proof, None, None)


def test_values_convert_as_in_the_vectors() -> None:
    for case in NOTATION["values"]:
        assert json.dumps(to_json(bytes.fromhex(case["cbor"]))) == case["json"]
    for case in NOTATION["values"] + NOTATION["other_spellings"]:
        assert from_json(case["json"]).hex() == case["cbor"]
    for text in NOTATION["refused"]:
        with pytest.raises(ValueError, match=r"\w"):
            from_json(text)


def test_keys_convert_as_in_the_vectors() -> None:
    for case in NOTATION["keys"]:
        components = [bytes.fromhex(it) for it in case["components"]]
        assert json.dumps(key_to_json(components)) == case["json"]
        assert key_from_json(case["json"]) == components
    for text in NOTATION["refused_keys"]:
        with pytest.raises(ValueError, match=r"must be|expected"):
            key_from_json(text)


def test_sizes_are_limited() -> None:
    assert len(from_json(json.dumps([0] * 99_999))) == 100_004
    for text in (json.dumps([0] * 100_000), " " * 2**23 + "0", "[" * 50_000 + "]" * 50_000):
        with pytest.raises(ValueError, match="exceeds"):
            from_json(text)
    assert "$raw" in to_json(b"\x81" * 100_000)


def test_combined_and_damaged_values_convert_back_to_the_same_bytes() -> None:
    samples = [bytes.fromhex(it["cbor"]) for it in NOTATION["values"]]
    rng = random.Random(1)
    readable_count = 0
    for _ in range(5000):
        header, count = rng.choice([(0xC1, 1), (0x82, 2), (0xA1, 2), (0xA2, 4)])
        cbor = bytearray([header]) + b"".join(rng.choices(samples, k=count))
        if (position := rng.randrange(2 * len(cbor))) < len(cbor):
            cbor[position] = rng.randrange(256)
        # A tool in between may read numbers as doubles, and reorder the keys of objects.
        value = json.loads(
            json.dumps(to_json(bytes(cbor))),
            parse_int=lambda it: int(float(it)),
            object_pairs_hook=lambda it: dict(reversed(it)),
        )
        readable_count += value != {"$raw": cbor.hex()}
        assert from_json(json.dumps(value)) == cbor
    assert readable_count > 1000


def test_state_is_shown_only_under_a_proven_name() -> None:
    for vector in STATES["accepted"]:
        report = report_of(vector, STATES["trust"])
        assert report.json()["contract_states"] == vector["states"], vector["name"]
        assert ("all keys of contract seals" in report.text()) == bool(vector["states"])
        assert ("not interpreted" in report.text()) != bool(vector["states"])


def test_a_trust_file_cannot_rename_a_contract() -> None:
    report = report_of(STATES["accepted"][0], STATES["trust"] | {"contracts": {"permits": 12}})
    assert [it.contract for it in contract_states(report.proof)] == ["seals"]
    assert "permits" not in report.text()
    assert '["seal",17] = ["Paysandú\\u001b\\u202e",{"$int":"18446744073709551615"}]' in report.text()


def test_partial_or_altered_state_is_refused() -> None:
    for vector in STATES["refused"]:
        with pytest.raises(ProofError):
            report_of(vector, STATES["trust"])


def test_only_a_committed_call_shows_its_arguments() -> None:
    accepted = json.loads((VECTORS / "proof.json").read_text())["accepted"]
    vector = next(it for it in accepted if it["name"] == "two transactions")
    report = report_of(vector, vector["trust"])
    committed, rejected = report.json()["transactions"]
    assert from_json(json.dumps(committed["arguments"])).hex() == committed["args"]
    assert "arguments" not in rejected
    assert report.text().count("arguments: ") == 1
