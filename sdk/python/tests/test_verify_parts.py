"""Tests each component of the verifier against its own vectors."""

from __future__ import annotations

import json
from dataclasses import fields, replace
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Any

import pytest

from precinto import Signer
from precinto.aeo_types import Standing, StandingAuthorization
from precinto.cbor import encode
from precinto.signer import protected_header
from precinto.verify import LogEntry, ProofError
from precinto.verify.authorizations import ProvenAuthorization, read_authorization, read_history
from precinto.verify.ed25519 import check_key, is_signed
from precinto.verify.head import checkpoint_note
from precinto.verify.log import root_by_path, root_of
from precinto.verify.notarized import versions
from precinto.verify.reader import Reader, moment, read_all
from precinto.verify.records import Record
from precinto.verify.state import (
    Leaf,
    check_absence,
    check_listing,
    look_up,
    read_leaf,
    read_proof,
    read_step,
    split_key,
    state_key,
)
from precinto.verify.statement import read_statement

VECTORS = Path(__file__).parents[3] / "schemas" / "vectors"


def vectors(name: str) -> Any:
    return json.loads((VECTORS / f"{name}.json").read_text())


# --- Signatures ---------------------------------------------------------------------------------------


def is_accepted(vector: dict[str, Any]) -> bool:
    try:
        key = check_key(bytes.fromhex(vector["public_key"]))
    except ProofError:
        return False
    return is_signed(key, bytes.fromhex(vector["message"]), bytes.fromhex(vector["signature"]))


def test_signatures() -> None:
    signatures = vectors("signature")
    assert [it["why"] for it in signatures["valid"] if not is_accepted(it)] == []
    assert [it["why"] for it in signatures["refused"] if is_accepted(it)] == []
    for it in signatures["refused_keys"]:
        with pytest.raises(ProofError):
            check_key(bytes.fromhex(it["public_key"]))


def test_checkpoints() -> None:
    for it in vectors("checkpoint")["checkpoints"]:
        note = checkpoint_note(
            bytes.fromhex(it["genesis"]), it["epoch"], it["size"], bytes.fromhex(it["root"])
        )
        assert note == it["body"]


# --- Statements ---------------------------------------------------------------------------------------

ROLES = {None: None, 0: "node", 2: "officer", 7: "auditor"}


def test_statements() -> None:
    statements = vectors("statement")
    key_id = Signer(bytes.fromhex(statements["seed"]), "00" * 32).key_id
    for it in statements["statements"]:
        statement = read_statement(bytes.fromhex(it["encoded"]), key_id)
        assert (statement.id.hex(), statement.signature.hex()) == (it["id"], it["signature"])
        assert (statement.call.contract, statement.call.method) == (it["contract"], it["method"])
        assert (statement.call.args.hex(), statement.call.on_behalf) == (it["args"], ROLES[it["role"]])
    for it in statements["refused"]:
        with pytest.raises(ProofError):
            read_statement(bytes.fromhex(it["encoded"]), key_id)
            pytest.fail(it["why"])


def test_the_largest_statement() -> None:
    args = vectors("statement")["largest"]["args_bytes"]
    key_id = bytes(32)

    def statement(args: int) -> bytes:
        payload = encode([bytes(32), "aeo", 1, "certify", bytes(args), bytes(16), 1_700_000_060_000])
        return b"\xd2" + encode([protected_header(key_id, "aeo"), {}, payload, bytes(64)])

    assert len(read_statement(statement(args), key_id).call.args) == args
    with pytest.raises(ProofError, match="exceeds the limit of 61440 bytes"):
        read_statement(statement(args + 1), key_id)


# --- Log ----------------------------------------------------------------------------------------------


def test_log() -> None:
    log = vectors("log")
    leaves = [bytes.fromhex(it) for it in log["leaves"]]
    roots = {it["size"]: bytes.fromhex(it["root"]) for it in log["trees"]}
    for size, root in roots.items():
        assert root_of(leaves[:size]) == root
    for it in log["inclusion"]:
        index = it["index"]
        size = it["size"]
        path = [bytes.fromhex(step) for step in it["proof"]]
        assert root_by_path(leaves[index], index, size, path) == roots[size]
        for wrong in (path[:-1], [*path, bytes(32)]):
            if wrong != path:
                with pytest.raises(ProofError):
                    root_by_path(leaves[index], index, size, wrong)
        with pytest.raises(ProofError):
            root_by_path(leaves[index], size, size, path)
    with pytest.raises(ProofError):
        root_by_path(b"", 2**63 - 1, 2**63, [bytes(32)] * 63)


# --- State --------------------------------------------------------------------------------------------


def test_state_keys() -> None:
    state = vectors("state")
    for it in state["keys"]:
        components = tuple(bytes.fromhex(component) for component in it["components"])
        assert state_key(it["contract"], *components).hex() == it["key"]
        assert split_key(bytes.fromhex(it["key"])) == (it["contract"], components)
    for it in state["bad_keys"]:
        with pytest.raises(ProofError):
            split_key(bytes.fromhex(it["key"]))


def test_digests_of_values() -> None:
    state = vectors("state")
    for it in state["values"]:
        assert Leaf.of_value(b"", bytes.fromhex(it["value"])).digest.hex() == it["digest"]
    entries = [bytes.fromhex(it["encoded"]) for it in state["record_log"]["entries"]]
    for count, digest in enumerate(state["record_log"]["digests"]):
        assert Leaf.of_record_log(b"", entries[:count]).digest.hex() == digest


def check_prefix(root: bytes, prefix: bytes, proof: str) -> int:
    """Verifies a prefix proof of the state tree, which lists leaves, and returns the number of keys."""

    def read(reader: Reader) -> int:
        if reader.variant(1, 2) == 0:
            check_absence(root, prefix, read_proof(reader))
            return 0
        leaves = reader.items(read_leaf)
        check_listing(root, prefix, leaves, reader.items(read_step))
        return len(leaves)

    return read_all(bytes.fromhex(proof), "proof", read)


def shown(root: bytes, key: bytes, proof: str) -> str | None:
    """Returns the digest that the proof shows for the key; `None` if the key is absent."""
    found = look_up(root, key, read_all(bytes.fromhex(proof), "proof", read_proof))
    return found.digest.hex() if found and found.key == key else None


def test_state_proofs() -> None:
    for tree in vectors("state")["trees"]:
        root = bytes.fromhex(tree["root"])
        for it in tree["keys"]:
            assert shown(root, bytes.fromhex(it["key"]), it["proof"]) == it["digest"]
        for it in tree["prefixes"]:
            assert check_prefix(root, bytes.fromhex(it["prefix"]), it["proof"]) == it["count"]


def test_refused_state_proofs() -> None:
    refused = vectors("state")["refused"]
    root = bytes.fromhex(refused["root"])
    for it in refused["keys"]:
        with pytest.raises(ProofError):
            shown(root, bytes.fromhex(it["key"]), it["proof"])
            pytest.fail(it["why"])
    for it in refused["prefixes"]:
        with pytest.raises(ProofError):
            check_prefix(root, bytes.fromhex(it["prefix"]), it["proof"])
            pytest.fail(it["why"])


# --- Authorizations -----------------------------------------------------------------------------------


def aeo_history(aeo: Any) -> ProvenAuthorization:
    entries = [
        LogEntry(
            height=index,
            index=0,
            time=moment(it["recorded_ms"]),
            transaction="",
            member="uy-dna",
            payload=bytes.fromhex(it["transition"]),
        )
        for index, it in enumerate(aeo["history"])
    ]
    return read_history(tuple(entries))


def read_standing(reader: Reader) -> StandingAuthorization:
    """Decodes an authorization's status as the contract returns it."""
    reader.array(4)
    authorization = read_authorization(reader)
    standing = reader.choice(Standing)
    return StandingAuthorization(
        **{it.name: getattr(authorization, it.name) for it in fields(authorization)},
        standing=standing,
        in_force=standing == "valid",
        since=reader.time(),
        terms_since=reader.time(),
    )


def test_how_an_authorization_stood() -> None:
    aeo = vectors("aeo")
    authorization = aeo_history(aeo)
    for it in aeo["standings"]:
        stood = authorization.standing(moment(it["effective_ms"]), moment(it["recorded_ms"]))
        encoded = it["encoded"]
        assert stood == (encoded and read_all(bytes.fromhex(encoded), "answer", read_standing))
    assert authorization.standing(moment(it["effective_ms"])) == stood


def test_the_last_day_that_there_is() -> None:
    authorization = aeo_history(vectors("aeo"))
    grant = authorization.history[0]
    endless = replace(grant, authorization=replace(grant.authorization, valid_until=date.max))
    stood = replace(authorization, history=(endless,)).standing(datetime.max.replace(tzinfo=UTC))
    assert stood is not None
    assert stood.in_force


# --- Notarized records --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("number", "status_code", "withdrawal_code", "expected"),
    [
        (1, 0, None, "candidate"),
        (2, 0, None, "approved"),
        (3, 0, None, "approved"),
        (2, 0, 0, "candidate"),
        (2, 1, None, "active"),
        (3, 2, None, "retired"),
    ],
)
def test_a_later_candidate_version_is_approved_unless_withdrawn(
    number: int, status_code: int, withdrawal_code: int | None, expected: str
) -> None:
    required_fields = ["uy-dna", bytes(16), number, bytes(32), bytes(32), [], [status_code], [], 0]
    approver = bytes(16)
    record = Record((), encode([*required_fields, withdrawal_code, approver]))
    [version] = versions(record, "models")
    assert version.facts == {"status": expected}
