"""Decodes statements: the signed content of transactions."""

from __future__ import annotations

from dataclasses import dataclass

from precinto.signer import MAX_STATEMENT_BYTES, protected_header, signed_structure, tagged
from precinto.verify.ed25519 import SIGNATURE_BYTES
from precinto.verify.reader import MAX_U32, ProofError, Reader, read_all

_ROLES = ("node", "admin", "officer", "supervisor", "inspector", "annotator", "analyst", "auditor")
_MAX_NAME_BYTES = 64
_NONCE_BYTES = _PSEUDONYM_BYTES = 16
_COSE_SIGN1 = b"\xd2\x84"
"""The start of a COSE_Sign1 message: CBOR tag 18, then the header of an array with four items."""
_NO_HEADERS = b"\xa0"
"""An empty CBOR map: the message has no unprotected headers."""


@dataclass(frozen=True, slots=True)
class Call:
    """The call that a statement is about."""

    contract: str
    method: str
    args: bytes
    on_behalf: str | None
    """Role of the person for whom a node signed."""


@dataclass(frozen=True, slots=True)
class Statement:
    """A statement in its canonical form. Its signature is not verified yet."""

    id: bytes
    """Id of the statement's transaction."""
    signed: bytes
    """The bytes that the signature covers."""
    signature: bytes
    call: Call


def read_statement(encoded: bytes, key_id: bytes) -> Statement:
    """Decodes a statement, and checks that its header names the author's key `key_id`."""
    if len(encoded) > MAX_STATEMENT_BYTES:
        raise ProofError(f"the statement exceeds the limit of {MAX_STATEMENT_BYTES} bytes")
    reader = Reader(encoded, "statement")
    reader.constant(_COSE_SIGN1)
    header = reader.binary()
    reader.constant(_NO_HEADERS)
    payload = reader.binary()
    signature = reader.binary(SIGNATURE_BYTES)
    reader.end()
    call = read_all(payload, "payload of the statement", _read_call)
    if header != protected_header(key_id, call.contract):
        raise ProofError(f"the statement's headers are not the expected headers for key {key_id.hex()}")
    signed_bytes = signed_structure(header, payload)
    return Statement(tagged("precinto/transaction", signed_bytes), signed_bytes, signature, call)


def read_role(reader: Reader) -> str:
    """Reads the role of a person or a node."""
    return _ROLES[reader.number(len(_ROLES) - 1)]


def _read_call(reader: Reader) -> Call:
    field_count = reader.array(7, 8)
    reader.hash()  # channel
    contract = reader.text(1, _MAX_NAME_BYTES)
    reader.number(MAX_U32)  # contract version
    method = reader.text(1, _MAX_NAME_BYTES)
    args = reader.binary()
    reader.binary(_NONCE_BYTES)
    reader.number()  # expires_ms
    return Call(contract, method, args, reader.trailing(8, field_count, _read_on_behalf))


def _read_on_behalf(reader: Reader) -> str:
    reader.array(2)
    reader.binary(_PSEUDONYM_BYTES)
    return read_role(reader)
