"""Tests proof bundles against the ledger's golden vectors, including damaged and forged bundles."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from base64 import b64decode
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from precinto.cbor import decode, encode
from precinto.decode import from_ms, to_ms
from precinto.signer import tagged
from precinto.verify import (
    MAX_BYTES,
    Disclosed,
    Listing,
    Proof,
    ProofError,
    ProvenTransaction,
    Trust,
    verify,
)
from precinto.verify.__main__ import main
from precinto.verify.bundle import claimed_time
from precinto.verify.report import Report

ROOT = Path(__file__).parents[3]
VECTORS = json.loads((ROOT / "schemas/vectors/proof.json").read_text())
ACCEPTED = {it["name"]: it for it in VECTORS["accepted"]}
ONE_AUTHORIZATION = ACCEPTED["a revoked authorization"]


def bundle_of(vector: dict[str, Any]) -> bytes:
    return b64decode(vector["bundle"], validate=True)


def trust_of(vector: dict[str, Any]) -> Trust:
    return Trust.from_json(json.dumps(vector["trust"]))


def with_body(body: bytes) -> bytes:
    """Wraps any body in a bundle with a correct hash."""
    return encode(["precinto/proof/1", body, tagged("precinto/proof", body)])


def body_of(vector: dict[str, Any]) -> bytes:
    body = decode(bundle_of(vector))[1]
    assert isinstance(body, bytes)
    return body


def with_change(data: bytes, at: int) -> bytes:
    return data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :]


# --- Accepted bundles ---------------------------------------------------------------------------------


def test_the_time_that_a_bundle_claims_is_the_one_that_it_proves() -> None:
    for name, vector in ACCEPTED.items():
        assert claimed_time(bundle_of(vector)) == verify(bundle_of(vector), trust_of(vector)).time, name


def transaction_vector(it: ProvenTransaction) -> dict[str, Any]:
    return {
        "transaction": it.id,
        "member": it.member,
        "contract": it.contract,
        "method": it.method,
        "rejected": it.code,
        "height": it.height,
        "time_ms": to_ms(it.time),
    }


def listing_vector(listing: Listing, expected: dict[str, Any]) -> dict[str, Any]:
    """Returns a listing's authorizations in the format of the vectors, at the times that they specify."""
    found = []
    for it, like in zip(listing.authorizations or (), expected["authorizations"], strict=True):
        stood = []
        for at_ms in (at["at_ms"] for at in like["stood"]):
            then = it.standing(from_ms(at_ms), from_ms(at_ms))
            standing, since_ms = (then.standing, to_ms(then.since)) if then else (None, None)
            stood.append({"at_ms": at_ms, "standing": standing, "since_ms": since_ms})
        named = {"operator": it.operator, "member": it.member, "number": it.number}
        found.append({**named, "entries": len(it.history), "stood": stood})
    return {"prefix": listing.prefix, "authorizations": found}


def versions_vector(listing: Listing) -> dict[str, Any]:
    versions = [
        {
            "member": it.member,
            "id": it.id,
            "number": it.number,
            "commitment": it.commitment,
            "schema": it.schema,
            "facts": {
                name: list(fact) if isinstance(fact, tuple) else fact for name, fact in it.facts.items()
            },
            "recorded_ms": to_ms(it.recorded),
            "withdrawn": it.withdrawn,
        }
        for it in listing.versions or ()
    ]
    return {"prefix": listing.prefix, "authorizations": listing.authorizations, "versions": versions}


def disclosed_vector(disclosed: Disclosed) -> dict[str, Any]:
    version = disclosed.version
    fields = [list(it) for it in disclosed.disclosure.fields.items()]
    return {"member": version.member, "id": version.id, "number": version.number, "fields": fields}


def proof_vector(proof: Proof, expected: dict[str, Any]) -> dict[str, Any]:
    listings = expected["claims"][len(proof.transactions) :]
    return {
        "signed_by": [it.node for it in proof.signed_by],
        "signer_set": proof.pin.version,
        "size": proof.size,
        "root": proof.root,
        "height": proof.height,
        "time_ms": to_ms(proof.time),
        "claims": [transaction_vector(it) for it in proof.transactions]
        + [
            versions_vector(it) if "versions" in like else listing_vector(it, like)
            for it, like in zip(proof.listings, listings, strict=True)
        ],
        "disclosed": disclosed_vector(proof.disclosed) if proof.disclosed else None,
    }


@pytest.mark.parametrize("vector", ACCEPTED.values(), ids=ACCEPTED)
def test_what_is_proven(vector: dict[str, Any]) -> None:
    proof = verify(bundle_of(vector), trust_of(vector))
    assert proof_vector(proof, vector["proves"]) == vector["proves"]


def test_details_for_analysts() -> None:
    vector = ACCEPTED["two transactions"]
    committed, rejected = verify(bundle_of(vector), trust_of(vector)).transactions
    assert (committed.status, rejected.status) == ("committed", "rejected")
    assert (committed.roles, committed.on_behalf) == (("officer",), None)
    assert decode(committed.args) == []

    proof = verify(bundle_of(ONE_AUTHORIZATION), trust_of(ONE_AUTHORIZATION))
    assert [(it.member, it.node) for it in proof.signed_by] == [
        ("br-rfb", 1),
        ("cl-sna", 2),
        ("pe-sunat", 3),
    ]
    (authorization,) = proof.listings[0].authorizations or ()
    grant, revocation = authorization.history
    assert (revocation.action, revocation.reason, revocation.recorded_height) == ("revoke", "criteria", 5)
    assert grant.transaction == committed.id


def test_a_list_of_something_else_says_nothing_of_authorizations() -> None:
    vector = ACCEPTED["after two changes of the signers"]
    trust = trust_of(vector)
    histories, arrangements = verify(bundle_of(vector), trust).listings
    assert (len(histories.authorizations or ()), arrangements.authorizations) == (1, None)
    unnamed = verify(bundle_of(vector), replace(trust, contracts={})).listings[0]
    assert (len(unnamed.records), unnamed.authorizations) == (1, None)


# --- Refused bundles ----------------------------------------------------------------------------------


@pytest.mark.parametrize("vector", VECTORS["refused"], ids=[it["why"] for it in VECTORS["refused"]])
def test_what_is_refused(vector: dict[str, Any]) -> None:
    with pytest.raises(ProofError):
        verify(bundle_of(vector), trust_of(vector))


def test_no_byte_can_be_another() -> None:
    trust = trust_of(ONE_AUTHORIZATION)
    bundle = bundle_of(ONE_AUTHORIZATION)
    for at in range(len(bundle)):
        with pytest.raises(ProofError):
            verify(with_change(bundle, at), trust)


@pytest.mark.parametrize(("name", "step"), [("a revoked authorization", 1), ("two transactions", 4)])
def test_no_byte_can_be_another_even_if_the_hash_fits(name: str, step: int) -> None:
    trust = trust_of(ACCEPTED[name])
    body = body_of(ACCEPTED[name])
    for at in range(0, len(body), step):
        with pytest.raises(ProofError):
            verify(with_body(with_change(body, at)), trust)


def test_no_part_is_a_bundle() -> None:
    trust = trust_of(ONE_AUTHORIZATION)
    bundle = bundle_of(ONE_AUTHORIZATION)
    body = body_of(ONE_AUTHORIZATION)
    assert with_body(body) == bundle
    for length in range(0, len(bundle), 10):
        with pytest.raises(ProofError):
            verify(bundle[:length], trust)
    for length in range(0, len(body), 10):
        with pytest.raises(ProofError):
            verify(with_body(body[:length]), trust)


@pytest.mark.parametrize(
    "hostile",
    [
        b"\x81" * 1_000_000,  # nested
        b"\x9f" * 100_000,  # indefinite lengths
        b"\xd8\x18" * 100_000,  # tags
        b"\x83" + b"\x9b" + b"\xff" * 8,  # an array of 2^64 - 1 items
        b"\x83" + b"\x5b" + b"\xff" * 8,  # a string of 2^64 - 1 bytes
        b"\x83\x61\xff",  # invalid UTF-8
        b"\x83\x9b" + bytes(8),  # a length in a longer form
        b"\x83\x80\x84\x1b" + b"\xff" * 8 + b"\x80",  # the largest log
    ],
    ids=lambda it: it[:4].hex(),
)
def test_hostile_input_is_refused(hostile: bytes) -> None:
    for bundle in (hostile, with_body(hostile)):
        with pytest.raises(ProofError):
            verify(bundle, trust_of(ONE_AUTHORIZATION))


def test_a_bundle_has_a_largest_size() -> None:
    with pytest.raises(ProofError, match="exceeds the limit of 4194304 bytes"):
        verify(bytes(MAX_BYTES + 1), trust_of(ONE_AUTHORIZATION))


def test_a_number_has_one_form() -> None:
    vector = ACCEPTED["nothing but the log"]
    body = body_of(vector)
    assert body.startswith(b"\x83\x80\x84\x14\x83\x83\x02\x1a")
    for size in (b"\x18\x14", b"\x19\x00\x14", b"\xc2\x41\x14"):
        with pytest.raises(ProofError, match=r"shortest encoding|a tag"):
            verify(with_body(body[:3] + size + body[4:]), trust_of(vector))


# --- Trust anchors ------------------------------------------------------------------------------------


def test_trust_in_a_genesis() -> None:
    genesis = json.loads((ROOT / "schemas/vectors/genesis.json").read_text())
    trust = Trust.from_genesis(bytes.fromhex(genesis["encoded"]))
    assert trust.channel.hex() == genesis["hash"]
    for like in genesis["signer_sets"]:
        signers = replace(trust, attest_members=like["attest_members"]).signer_set
        assert signers.hash.hex() == like["digest"]
    assert trust.attest_members == 2
    assert trust.contracts == {"aeo": 2, "governance": 1}
    assert Trust.from_json(trust.to_json()) == trust
    with pytest.raises(ProofError, match="genesis"):
        Trust.from_genesis(bundle_of(ONE_AUTHORIZATION))


def test_a_trust_file_that_is_none() -> None:
    good = ONE_AUTHORIZATION["trust"]
    twisted = [
        {**good, "channel": 1},
        {**good, "members": "3"},
        {**good, "memebers": 3},
        {**good, "signers": [{**good["signers"][0], "key": "00"}]},
        {**good, "contracts": ["aeo"]},
        {name: it for name, it in good.items() if name != "signers"},
        [],
    ]
    for text in [*(json.dumps(it) for it in twisted), "", "[" * 100_000]:
        with pytest.raises(ProofError):
            Trust.from_json(text)


def test_a_pin_refuses_what_is_older_and_what_forked() -> None:
    older = ONE_AUTHORIZATION
    newer = ACCEPTED["after two changes of the signers"]
    trust = trust_of(newer)
    pin = verify(bundle_of(newer), trust).pin
    pinned = Trust.from_json(replace(trust, pin=pin).to_json())
    assert pinned.pin == pin
    assert verify(bundle_of(newer), pinned).pin == pin
    early = verify(bundle_of(older), trust).pin
    assert verify(bundle_of(newer), replace(trust, pin=early)).pin == pin
    with pytest.raises(ProofError, match="does not include the pinned signer set"):
        verify(bundle_of(older), pinned)
    with pytest.raises(ProofError, match="older than the pin"):
        verify(bundle_of(older), replace(trust, pin=replace(early, size=early.size + 1)))
    with pytest.raises(ProofError, match="does not include the pinned signer set"):
        verify(bundle_of(newer), replace(trust, pin=replace(pin, signers=early.signers)))
    with pytest.raises(ProofError, match="contradicts the pin"):
        verify(bundle_of(newer), replace(trust, pin=replace(pin, root=early.root)))
    assert verify(bundle_of(newer), replace(trust, pin=replace(pin, root=None))).pin == pin


# --- The command --------------------------------------------------------------------------------------


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "operator.precinto").write_bytes(bundle_of(ONE_AUTHORIZATION))
    (tmp_path / "trust.json").write_text(trust_of(ONE_AUTHORIZATION).to_json())
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_the_readme_shows_what_it_says(files: Path, capsys: pytest.CaptureFixture[str]) -> None:
    readme = (ROOT / "sdk/python/README.md").read_text()
    command = [sys.executable, "-m", "precinto.verify", "operator.precinto", "--trust", "trust.json"]
    environment = {"PYTHONPATH": str(ROOT / "sdk/python/src"), "PYTHONDONTWRITEBYTECODE": "1"}
    done = subprocess.run(
        command, cwd=files, env=environment, text=True, stdout=subprocess.PIPE, check=True
    )
    assert f"--trust trust.json\n{done.stdout}```" in readme

    examples = re.findall(r"^```py\n(.*?)^```", readme, re.DOTALL | re.MULTILINE)
    (code,) = (it for it in examples if "precinto.verify" in it)
    exec(code, {})  # noqa: S102, our README
    assert f"```text\n{capsys.readouterr().out}```" in readme


@pytest.mark.usefixtures("files")
def test_the_command_for_programs(capsys: pytest.CaptureFixture[str]) -> None:
    asked = ["operator.precinto", "--trust", "trust.json", "--json"]
    assert main([*asked, "--effective", "2026-01-05", "--known", "2030-01-01T00:00:00Z"]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert answer["verified"]
    # The recorded time is capped at the time of the bundle.
    assert answer["known_ms"] == answer["time_ms"] == ONE_AUTHORIZATION["proves"]["time_ms"]
    (authorization,) = answer["listings"][0]["authorizations"]
    assert authorization["stood"]["standing"] == "valid"
    assert authorization["history"][1]["class"] == "criteria"

    assert main([*asked, "--members", "4"]) == 1
    block = ONE_AUTHORIZATION["proves"]["height"]
    reason = f"only 3 members signed block {block}; 4 are required, also when the signer set changes"
    assert json.loads(capsys.readouterr().out) == {"verified": False, "reason": reason}


def test_disclosed_fields_are_told_apart_from_what_everybody_knows() -> None:
    vector = ACCEPTED["fields of the newest version of a record"]
    text = Report.of(verify(bundle_of(vector), trust_of(vector)), None, None).text()
    assert "of uy-dna, version 2, recorded at 2026-01-10" in text
    assert "    categories: classification\n  fields of record 0505" in text
    assert '    /found: "8528520000"\n' in text


def test_texts_in_a_bundle_do_not_steer_the_terminal() -> None:
    vector = ACCEPTED["two transactions"]
    proof = verify(bundle_of(vector), trust_of(vector))
    hostile = replace(proof.transactions[0], method="\x1b[2J\nVERIFIED")
    text = Report.of(replace(proof, transactions=(hostile,)), None, None).text()
    assert "aeo ?[2J?VERIFIED, signed by uy-dna" in text


@pytest.mark.parametrize(
    "wrong",
    [
        [],
        ["--trust", "missing.json"],
        ["--genesis", "operator.precinto"],
        ["--trust", "trust.json", "--members", "0"],
        ["--trust", "trust.json", "--known", "2026-01-01T00:00"],
    ],
    ids=" ".join,
)
@pytest.mark.usefixtures("files")
def test_a_wrong_question_is_no_refusal(wrong: list[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        main(["operator.precinto", *wrong])
    assert ended.value.code == 2


def test_a_file_of_version_two_has_the_same_body_and_its_own_tag():
    vector = VECTORS["accepted"][0]
    body = body_of(vector)
    trust = trust_of(vector)
    file = encode(["precinto/proof/2", body, tagged("precinto/proof/2", body)])
    assert verify(file, trust) == verify(bundle_of(vector), trust)
    with pytest.raises(ProofError, match="damaged"):
        verify(encode(["precinto/proof/2", body, tagged("precinto/proof", body)]), trust)
