"""Signs transactions with the caller's own key, as docs/assurance/FORMATS.md specifies."""

from __future__ import annotations

import hashlib
import hmac
import os
from dataclasses import dataclass, field
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from precinto.cbor import encode

MAX_STATEMENT_BYTES = 61_440
"""Maximum size of a statement that a node accepts, in bytes."""

_SEED_BYTES = 32
_NONCE_BYTES = 16
_COSE_SIGN1 = b"\xd2"  # CBOR tag 18
_EDDSA = -8
_CONTENT_TYPE = "application/precinto-call+cbor"


@dataclass(frozen=True, slots=True, kw_only=True)
class Call:
    """A call of a contract's method, to be signed."""

    contract: str
    contract_version: int
    """The contract's active version (`Client.contracts`)."""
    method: str
    args: bytes
    """Encoded arguments (`precinto.cbor.encode`)."""
    expires_ms: int
    """Expiry of the call as Unix time in milliseconds, at most ten minutes ahead of ledger time."""
    nonce: bytes = field(default_factory=lambda: os.urandom(_NONCE_BYTES))
    """Random bytes that distinguish equal calls. Reuse them to sign the same transaction again."""


@dataclass(frozen=True, slots=True)
class Statement:
    """A signed call."""

    encoded: bytes
    id: str
    """Id of the transaction. A statement that is sent again is the same transaction."""

    def transaction(self) -> bytes:
        """Returns the encoded transaction, without endorsements."""
        return encode([self.encoded, []])


class Signer:
    """An Ed25519 key and the channel it signs for."""

    def __init__(self, seed: bytes, channel: str) -> None:
        """Creates a signer from a 32-byte seed. `channel` is the channel's genesis hash."""
        self._key = Ed25519PrivateKey.from_private_bytes(seed)
        self._channel = bytes.fromhex(channel)
        self.public_key: bytes = self._key.public_key().public_bytes_raw()
        self.key_id: bytes = tagged("precinto/key-id", self.public_key)

    @classmethod
    def from_file(cls, path: str | Path, channel: str) -> Signer:
        """Creates a signer from a key file of 64 hexadecimal characters that only its owner may read."""
        return cls(read_secret(path), channel)

    def possession(self, member: str) -> bytes:
        """Returns the proof of possession of this key for a member (an argument of `enrol`)."""
        content = self._channel + self.public_key + member.encode("ascii")
        return self._key.sign(tagged("precinto/key-possession", content))

    def sign(self, call: Call) -> Statement:
        """Signs a call, and returns the statement."""
        header = protected_header(self.key_id, call.contract)
        payload = encode(
            [
                self._channel,
                call.contract,
                call.contract_version,
                call.method,
                call.args,
                call.nonce,
                call.expires_ms,
            ]
        )
        structure = signed_structure(header, payload)
        signature = self._key.sign(structure)
        cose_message = _COSE_SIGN1 + encode([header, {}, payload, signature])
        if len(cose_message) > MAX_STATEMENT_BYTES:
            message = f"the statement has {len(cose_message)} bytes; the limit is {MAX_STATEMENT_BYTES}"
            raise ValueError(message)
        return Statement(cose_message, tagged("precinto/transaction", structure).hex())


def protected_header(key_id: bytes, contract: str) -> bytes:
    """Returns a statement's protected COSE header: algorithm, content type, key id and contract."""
    claims = {1: key_id.hex(), 2: contract}
    return encode({1: _EDDSA, 3: _CONTENT_TYPE, 4: key_id, 15: claims})


def signed_structure(protected: bytes, payload: bytes) -> bytes:
    """Returns the bytes that a statement's signature covers (the COSE `Sig_structure`)."""
    return encode(["Signature1", protected, b"", payload])


def tagged(tag: str, content: bytes) -> bytes:
    """Returns the SHA-256 of `content`, domain-separated by `tag`."""
    name = tag.encode("ascii")
    return hashlib.sha256(bytes([len(name)]) + name + content).digest()


def lookup_tag(lookup_key: bytes, scheme: str, identifier: str) -> str:
    """Computes the lookup tag under which a channel's ledger lists an operator's identifier.

    `identifier` must already be normalized. Alternatively, `client.aeo.find` normalizes an identifier and
    returns its tag, and needs no lookup key.
    """
    name = scheme.encode("ascii")
    content = b"precinto/lookup-tag" + len(name).to_bytes(4, "big") + name + identifier.encode()
    return hmac.new(lookup_key, content, hashlib.sha256).hexdigest()


def read_secret(path: str | Path) -> bytes:
    """Reads the 32-byte secret from a file of hexadecimal text that only its owner may read."""
    file = Path(path)
    if file.stat().st_mode & 0o077:
        message = f"{file} is accessible to other users: run `chmod 600 {file}`"
        raise PermissionError(message)
    secret = bytes.fromhex(file.read_text(encoding="ascii"))
    if len(secret) != _SEED_BYTES:
        message = f"{file} must hold {2 * _SEED_BYTES} hexadecimal characters"
        raise ValueError(message)
    return secret
