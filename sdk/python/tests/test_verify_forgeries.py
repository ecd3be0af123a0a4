"""Tests bundles by a forger who has separate keys, and can copy any part of an honest bundle."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from precinto.cbor import decode, encode
from precinto.signer import signed_structure, tagged
from precinto.verify import ProofError, Signatory, Trust, verify
from precinto.verify.head import checkpoint_note
from precinto.verify.log import root_of
from precinto.verify.trust import SignerSet

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/proof.json").read_text())
ACCEPTED = {it["name"]: it for it in VECTORS["accepted"]}
FORGER = Ed25519PrivateKey.from_private_bytes(bytes(32))


def opened(name: str) -> tuple[Trust, Any]:
    """An honest bundle's body, to be changed."""
    vector = ACCEPTED[name]
    trust = Trust.from_json(json.dumps(vector["trust"]))
    return trust, decode(decode(b64decode(vector["bundle"]))[1])


def closed(body: Any) -> bytes:
    encoded = encode(body)
    return encode(["precinto/proof/1", encoded, tagged("precinto/proof", encoded)])


def forged_head(signers: SignerSet, like: list[Any]) -> list[Any]:
    """Returns the head of a fake log with one block, signed by the forger as the only member."""
    leaf = [*like[2][:13], signers.version, signers.hash, 1]
    root = root_of([encode(leaf)])
    note = checkpoint_note(leaf[2], leaf[3], 1, root)
    return [1, [[1, 0, FORGER.sign(f"cosignature/v1\ntime 0\n{note}".encode())]], leaf, []]


def test_signers_that_no_state_names_are_never_in_force() -> None:
    trust, body = opened("after two changes of the signers")
    seals, head, _ = body
    forger = Signatory(1, "forger", FORGER.public_key().public_bytes_raw())
    signers = SignerSet(2, None, (forger,))
    seal = [seals[0][0], decode(signers.value), seals[0][2]]
    bundle = closed([[seal], forged_head(signers, head), []])
    with pytest.raises(ProofError, match="does not name signer set 2 as the next one"):
        verify(bundle, trust)
    # The forgery has no other defect: it passes if the trust file lists the forger's key.
    alone = Trust(channel=trust.channel, attest_members=None, signers=(forger,))
    assert verify(closed([[], forged_head(alone.signer_set, head), []]), alone).size == 1


def test_a_statement_that_somebody_else_signed_proves_nothing() -> None:
    trust, body = opened("two transactions")
    claim = body[2][0][1][0]
    protected, headers, payload, _ = decode(claim[5]).value
    signature = FORGER.sign(signed_structure(protected, payload))
    claim[5] = b"\xd2" + encode([protected, headers, payload, signature])
    claim[4] = FORGER.public_key().public_bytes_raw()
    with pytest.raises(ProofError, match="the key or the statement does not belong"):
        verify(closed(body), trust)


def test_a_true_claim_has_one_form() -> None:
    trust, body = opened("two transactions")
    size, _, block, path = body[1]
    assert verify(closed(body), trust).size == size
    body[2][1][1][0][3] = [size - 1, path, block]
    with pytest.raises(ProofError, match=r"block that executed transaction .* is missing or duplicated"):
        verify(closed(body), trust)
