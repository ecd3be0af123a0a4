"""Checks a document, or some of its fields, against a record's commitment on the ledger."""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Container, Mapping
from dataclasses import dataclass
from enum import StrEnum
from itertools import pairwise

from precinto.cbor import decode, encode
from precinto.signer import tagged
from precinto.verify.fields import MAX_FIELDS, read_fields, unfit_field
from precinto.verify.log import leaf_hash, node_hash, root_of
from precinto.verify.reader import MAX_U32, ProofError, Reader, Scalar, read_all


class RecordType(StrEnum):
    """The type of a record."""

    AEO = "aeo"
    CONTROL_RESULT = "control-result"
    REFERENCE_DATA = "reference-data"
    REFERENCE_TABLE = "reference-table"
    DOCUMENT = "document"
    MODEL = "model"


@dataclass(frozen=True, slots=True, kw_only=True)
class Disclosure:
    """Selected fields of a record, with the commitment that they belong to."""

    record_type: RecordType
    schema: str
    """Hash of the JSON Schema under which the owner claims that the record is valid."""
    most_fields: int
    """The record's number of fields, rounded up to a power of two. For example, 8 means 5 to 8 fields."""
    fields: Mapping[str, Scalar]
    """The disclosed values, by JSON pointer."""
    commitment: str
    """Commitment of the record that has these fields."""
    indexes: tuple[int, ...] = ()
    """Position of each field among all fields of the record, which are sorted by pointer."""


def commitment_of(document: str, secret: bytes, record_type: RecordType, schema: str) -> str:
    """Computes a record's commitment, which equals the ledger's if the document is complete and unaltered.

    Raises:
        RecordError: the document cannot be committed to.

    """
    fields = read_fields(document)
    leaves = [_leaf(_salt(secret, pointer), pointer, value) for pointer, value in fields.items()]
    # Pad the number of leaves to a power of two.
    leaf_count = 1 << (len(leaves) - 1).bit_length()
    leaves += [_mac(secret, b"precinto/record-padding" + _u32(it)) for it in range(len(leaves), leaf_count)]
    return _commitment(record_type, bytes.fromhex(schema), leaf_count, root_of(leaves)).hex()


def verify_disclosure(disclosure: bytes, commitment: str) -> Disclosure:
    """Verifies a disclosure against a record's commitment, and returns the disclosed fields.

    Raises:
        ProofError: the disclosure is invalid, or belongs to another record.

    """
    decoded_disclosure = read_all(disclosure, "disclosure", read_disclosure)
    if decoded_disclosure.commitment != commitment:
        raise ProofError("the disclosure does not belong to this record, or was modified")
    return decoded_disclosure


def read_disclosure(reader: Reader) -> Disclosure:
    """Reads a disclosure, and computes the commitment that it implies."""
    reader.array(5)
    record_type = reader.choice(RecordType)
    schema = reader.hash()
    leaf_count = reader.number(MAX_U32)
    # A commitment pads its leaves to a power of two. `n & (n - 1)` is zero only for such a number.
    if not 0 < leaf_count <= MAX_FIELDS or leaf_count & (leaf_count - 1):
        raise ProofError(f"invalid number of leaves for a record: {leaf_count}")
    disclosed_fields = reader.items(_read_disclosed_field)
    _check_order([(index, pointer) for index, pointer, _, _ in disclosed_fields], leaf_count)
    level = {index: leaf_hash(leaf) for index, _, _, leaf in disclosed_fields}
    root = _levels(level, leaf_count, list(reader.items(Reader.hash)))[-1][0]
    return Disclosure(
        record_type=record_type,
        schema=schema.hex(),
        most_fields=leaf_count,
        fields={pointer: value for _, pointer, value, _ in disclosed_fields},
        commitment=_commitment(record_type, schema, leaf_count, root).hex(),
        indexes=tuple(index for index, _, _, _ in disclosed_fields),
    )


def narrow_disclosure(disclosure: bytes, pointers: Container[str]) -> bytes:
    """Returns a disclosure of the same record that has only the fields at `pointers`.

    `pointers` must select at least one field.
    """
    record_type, schema, leaf_count, fields, siblings = decode(disclosure)
    leaves = {index: leaf_hash(_leaf(salt, *field)) for index, salt, field in fields}
    # Each field is encoded as `[index, salt, [pointer, value]]`.
    selected_fields = [it for it in fields if it[2][0] in pointers]
    known_indexes = {it[0] for it in selected_fields}
    hashes = []
    for level in _levels(leaves, leaf_count, siblings)[:-1]:
        # Include the sibling (`it ^ 1`) of each known Merkle node, unless the verifier can compute it.
        hashes += [level[it ^ 1] for it in sorted(known_indexes) if it ^ 1 not in known_indexes]
        known_indexes = {it // 2 for it in known_indexes}
    return encode([record_type, schema, leaf_count, selected_fields, hashes])


def _read_disclosed_field(reader: Reader) -> tuple[int, str, Scalar, bytes]:
    """Reads a disclosed field, and returns its index, pointer, value and Merkle leaf."""
    reader.array(3)
    index = reader.number(MAX_U32)
    salt = reader.hash()
    reader.array(2)
    pointer = reader.text()
    value = reader.scalar()
    if unfit_field(pointer, value):
        raise ProofError(f"invalid field at {pointer!a}")
    return index, pointer, value, _leaf(salt, pointer, value)


def _check_order(positions: list[tuple[int, str]], leaf_count: int) -> None:
    is_ascending = all(
        index < next_index and pointer.encode() < next_pointer.encode()
        for (index, pointer), (next_index, next_pointer) in pairwise(positions)
    )
    if not positions or not is_ascending or positions[-1][0] >= leaf_count:
        raise ProofError("the disclosed fields are missing, out of order or out of range")
    pointers = {pointer for _, pointer in positions}
    for pointer in pointers:
        names = pointer.split("/")
        if any("/".join(names[:length]) in pointers for length in range(1, len(names))):
            raise ProofError(f"{pointer!a} is nested in another field")


def _levels(level: dict[int, bytes], leaf_count: int, siblings: list[bytes]) -> list[dict[int, bytes]]:
    """Computes the Merkle nodes of each level from the disclosed leaves and their sibling hashes."""
    siblings.reverse()
    levels = [level]
    while leaf_count > 1:
        for index in [it for it in level if it ^ 1 not in level]:
            if not siblings:
                raise ProofError("the disclosure has too few hashes")
            level[index ^ 1] = siblings.pop()
        level = {it // 2: node_hash(level[it], level[it + 1]) for it in sorted(level) if it % 2 == 0}
        levels.append(level)
        leaf_count //= 2
    if siblings:
        raise ProofError("the disclosure has too many hashes")
    return levels


def _leaf(salt: bytes, pointer: str, value: Scalar) -> bytes:
    name = pointer.encode()
    return tagged("precinto/record-leaf", salt + len(name).to_bytes(2, "big") + name + encode(value))


def _salt(secret: bytes, pointer: str) -> bytes:
    return _mac(secret, b"precinto/record-salt" + pointer.encode())


def _mac(secret: bytes, content: bytes) -> bytes:
    return hmac.new(secret, content, hashlib.sha256).digest()


def _commitment(record_type: RecordType, schema: bytes, leaf_count: int, root: bytes) -> bytes:
    type_index = list(RecordType).index(record_type)
    return tagged("precinto/record", bytes([type_index]) + schema + _u32(leaf_count) + root)


def _u32(number: int) -> bytes:
    return number.to_bytes(4, "big")
