"""Tests a real network with independent third-party tools.

scitt-cose verifies the receipts (COSE Receipts, RFC 9942), aics-witness cosigns the log (C2SP
tlog-witness), and aics-tlog reads the cosigned checkpoints.
"""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from datetime import date
from pathlib import Path
from typing import Any

import cbor2
import httpx
import pytest
from aics_tlog import VKey, parse_note, parse_vkey, verify_checkpoint
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from scitt_cose import (
    extract_receipts,
    parse_signed_statement,
    verify_consistency,
    verify_receipt,
    verify_sign1,
)

from network import NODES, Network, eventually
from precinto import Certification, Signer, read_secret

SIGN1_TAG = 18
INCLUSION = -1
CONSISTENCY = -2
PROOFS = 396


def pem(key: Ed25519PublicKey) -> bytes:
    return key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)


def ask(network: Network, path: str) -> httpx.Response:
    """Sends a GET request to node 1."""
    token = read_secret(network.token_file(1)).hex()
    return httpx.get(network.url(1) + path, headers={"authorization": f"Bearer {token}"}, timeout=60)


@pytest.fixture(scope="module", name="keys")
def attestation_keys(network: Network) -> list[bytes]:
    """Returns the nodes' attestation keys from the API, sorted by node id."""
    nodes = ask(network, "/v1/nodes").json()["nodes"]
    return [pem(Ed25519PublicKey.from_public_bytes(bytes.fromhex(it["attestation_key"]))) for it in nodes]


@pytest.fixture(scope="module", name="transparent")
def transparent_statement(network: Network, tmp_path_factory: pytest.TempPathFactory) -> bytes:
    """A certification with the receipts of every node, as the command line collects them."""
    form = Certification(
        scheme="aeo",
        identifier="RECEIPT1",
        number="R-1",
        types=["AEOC"],
        roles=["importer"],
        valid_from=date(2020, 1, 1),
        consent=True,
    )
    with network.client(1) as client:
        transaction = client.aeo.certify(form)
    file = tmp_path_factory.mktemp("receipts") / "statement.cose"

    def collected() -> bytes | None:
        done = network.run("tx", "receipt", transaction.id, "--out", str(file))
        assert done.returncode == 0, done.stderr
        statement = file.read_bytes()
        # A node that takes longer than some seconds is left out.
        return statement if len(extract_receipts(statement)) == len(NODES) else None

    return eventually("a receipt of every node", collected)


def leaf_of(transparent: bytes) -> str:
    """Returns the log entry: the signed statement with an empty unprotected header (RFC 9943)."""
    protected, _, payload, signature = cbor2.loads(transparent).value
    return cbor2.dumps(cbor2.CBORTag(SIGN1_TAG, [protected, {}, payload, signature])).hex()


def accepted(receipt: bytes, leaf: str, keys: list[bytes]) -> dict[int, Any]:
    """Returns the verifier's result for each key that verifies the receipt, by the key's index."""
    results = [verify_receipt(receipt, leaf_entry_hex=leaf, log_public_key_pem=key) for key in keys]
    return {index: result for index, result in enumerate(results) if result.ok}


def test_receipts_of_all_nodes_are_accepted(
    network: Network, transparent: bytes, keys: list[bytes]
) -> None:
    signers = set()
    channel = ask(network, "/v1/status").json()["channel"]
    for receipt in extract_receipts(transparent):
        ((signer, result),) = accepted(receipt, leaf_of(transparent), keys).items()
        signers.add(signer)
        assert (result.issuer, result.subject) == (f"precinto/{channel}/0", str(result.tree_size))
    assert len(signers) == len(NODES)
    seed = read_secret(network.directory / "nodes/1/keys/identity.key")
    author = Signer(seed, channel)
    key = Ed25519PublicKey.from_public_bytes(author.public_key)
    parsed = parse_signed_statement(transparent, public_key_pem=pem(key))
    assert parsed["signature_verified"] is True
    assert (parsed["issuer"], parsed["subject"]) == (author.key_id.hex(), "aeo")


def with_proof(receipt: bytes, change: Callable[[list[Any]], None]) -> bytes:
    """A receipt with another proof under the same signature."""
    protected, unprotected, payload, signature = cbor2.loads(receipt).value
    size, index, path = cbor2.loads(unprotected[PROOFS][INCLUSION][0])
    proof = [size, index, list(path)]
    change(proof)
    unprotected = {PROOFS: {INCLUSION: [cbor2.dumps(proof)]}}
    return cbor2.dumps(cbor2.CBORTag(SIGN1_TAG, [protected, unprotected, payload, signature]))


def test_altered_ones_are_refused(transparent: bytes, keys: list[bytes]) -> None:
    leaf = leaf_of(transparent)
    receipt = extract_receipts(transparent)[0]
    assert accepted(with_proof(receipt, lambda _: None), leaf, keys)
    other_leaf = f"{leaf[:-2]}{int(leaf[-2:], 16) ^ 1:02x}"
    assert not accepted(receipt, other_leaf, keys)
    other_signature = receipt[:-1] + bytes([receipt[-1] ^ 1])
    assert not accepted(other_signature, leaf, keys)
    other_path = with_proof(receipt, lambda proof: proof[2].reverse())
    assert not accepted(other_path, leaf, keys)
    other_index = with_proof(receipt, lambda proof: proof.__setitem__(1, proof[1] ^ 1))
    assert not accepted(other_index, leaf, keys)


@pytest.mark.usefixtures("transparent")
def test_the_log_is_shown_to_have_only_grown(network: Network, keys: list[bytes]) -> None:
    """The check needs only the receipt and the two roots."""

    def newest() -> dict[str, Any]:
        checkpoints = ask(network, "/v1/checkpoints").json()["checkpoints"]
        return next(it for it in checkpoints if it["node"] == 1)

    old = newest()
    network.enrol("uy-dna", bytes([9] * 32), 2)

    def grown() -> tuple[bytes, list[Any], str] | None:
        answer = ask(network, f"/v1/consistency?from={old['size']}")
        new = newest()
        if not answer.is_success:
            assert answer.json()["code"] == "no-checkpoint"
            return None
        (proof,) = cbor2.loads(answer.content).value[1][PROOFS][CONSISTENCY]
        old_size, size, path = cbor2.loads(proof)
        # A block may have been committed between the two requests.
        return (answer.content, [old_size, size, path], new["root"]) if size == new["size"] else None

    receipt, (old_size, size, path), root = eventually("a newer checkpoint", grown)
    assert old_size == old["size"]
    hashes = [it.hex() for it in path]
    assert verify_consistency(old["root"], root, old_size, size, hashes)
    assert not verify_consistency(root, root, old_size, size, hashes)
    verify_sign1(receipt, public_key_pem=keys[0], detached_payload=bytes.fromhex(root))


@pytest.fixture(name="witness")
def running_witness(network: Network, tmp_path: Path) -> Iterator[str]:
    """Starts a witness at the log's newest checkpoint, and yields its entry for `node.toml`."""
    policy = [line.split() for line in network.run("network", "policy").stdout.splitlines()]
    origin, size, root = ask(network, "/v1/checkpoint").text.splitlines()[:3]
    log = {
        "origin": origin,
        "vkeys": [line[1] for line in policy if line[0] == "log"],
        "initial": {"size": int(size), "root": root},
    }
    listen = f"{network.address}:7380"
    config = tmp_path / "witness.json"
    config.write_text(
        json.dumps({"witness": {"name": "witness.example/w1", "listen": listen}, "logs": [log]})
    )
    command = [sys.executable, "-m", "aics_witness"]
    init = [*command, "init", "--config", str(config)]
    vkey = subprocess.run(init, capture_output=True, text=True, check=True).stdout.strip()
    with subprocess.Popen([*command, "serve", "--config", str(config)]) as process:
        try:
            eventually("the witness listens", lambda: is_up(f"http://{listen}/healthz"))
            yield f"{vkey} http://{listen}"
        finally:
            process.terminate()


def is_up(url: str) -> bool | None:
    try:
        return httpx.get(url).is_success or None
    except httpx.TransportError:
        return None


@pytest.mark.usefixtures("transparent")
def test_a_witness_follows_and_cosigns_the_log(network: Network, witness: str, tmp_path: Path) -> None:
    # Grow the log, so that the witness needs a consistency proof.
    network.enrol("uy-dna", bytes([10] * 32), 2)
    network.kill(1)
    config = network.directory / "nodes/1/node.toml"
    text = config.read_text()
    assert "# witnesses = []" in text
    # The second entry has a wrong URL, so it never cosigns.
    config.write_text(text.replace("# witnesses = []", f'witnesses = ["{witness}", "{witness}/absent"]'))
    network.start(1)
    quorum = 1 + len(NODES) // 2 + 1

    def cosigned() -> str | None:
        note = ask(network, "/tlog/checkpoint").text
        # A node that has just started may have asked the witness before it had its peers' cosignatures.
        return note if "witness.example" in note and len(parse_note(note).signatures) > quorum else None

    # The node asks its witnesses once a minute.
    text = eventually("a cosigned checkpoint", cosigned, 180)
    metrics = ask(network, "/metrics").text.splitlines()
    assert [it.split()[-1] for it in metrics if it.startswith("precinto_witnesses_missing")] == ["1"]
    note = parse_note(text)
    policy = [line.split() for line in ask(network, "/tlog/policy").text.splitlines()]
    (log,) = [key for key in keys_of("log", policy) if key.key_id == note.signatures[0].key_id]
    witnesses = [parse_vkey(witness.split(maxsplit=1)[0]), *keys_of("witness", policy)]
    result = verify_checkpoint(note, log, witnesses, quorum=quorum)
    assert result.ok, result
    assert "witness.example/w1" in result.witnesses
    (tmp_path / "note").write_text(text)
    done = network.run(
        "--json", "verify", str(tmp_path / "note"), "--witness", witness.split(maxsplit=1)[0]
    )
    assert done.returncode == 0, done.stderr
    assert [it["name"] for it in json.loads(done.stdout)["witnesses"]] == ["witness.example/w1"]


def keys_of(kind: str, policy: list[list[str]]) -> list[VKey]:
    return [parse_vkey(line[-1]) for line in policy if line[0] == kind]
