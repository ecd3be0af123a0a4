"""Claims that a transaction was executed, with its author, its call and its outcome."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from precinto.signer import tagged
from precinto.types import Status
from precinto.verify.ed25519 import check_key, is_signed
from precinto.verify.head import BlockLeaf, Head, read_block_leaf
from precinto.verify.reader import ProofError, Reader
from precinto.verify.statement import Call, read_role, read_statement


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenTransaction:
    """A transaction that was executed."""

    id: str
    status: Status
    """Committed or rejected."""
    code: str | None
    """The error code, if the transaction was rejected."""
    height: int
    """Height of the transaction's block."""
    index: int
    """Index of the transaction in its block."""
    time: datetime
    """Ledger time of the transaction's block."""
    leaf: int
    """Index of the transaction's outcome leaf in the log."""
    author: str
    """Id of the author's key."""
    member: str
    """The author's member."""
    roles: tuple[str, ...]
    """The author's roles."""
    on_behalf: str | None
    """Role of the person for whom a node signed."""
    contract: str
    method: str
    args: bytes
    """Arguments, as the method defines them."""


@dataclass(frozen=True, slots=True)
class _Outcome:
    """A transaction's outcome leaf in the log."""

    height: int
    index: int
    id: bytes
    author: bytes
    member: str
    roles: tuple[str, ...]
    code: str | None


def read_transaction(reader: Reader, head: Head) -> ProvenTransaction:
    """Reads the claim of a transaction, and verifies it against the log that ends with `head`."""
    reader.array(6)
    leaf_index, outcome = head.read_leaf(reader, _read_outcome)
    included_block = reader.optional(lambda it: _read_included_block(it, head))
    block = included_block or head.block
    # The encoding must be unique, so a claim must not repeat the head's own block.
    if block.height != outcome.height or (included_block and included_block.height == head.block.height):
        raise ProofError(f"the block that executed transaction {outcome.id.hex()} is missing or duplicated")
    call = _read_statement(reader, outcome)
    return ProvenTransaction(
        id=outcome.id.hex(),
        status=Status.COMMITTED if outcome.code is None else Status.REJECTED,
        code=outcome.code,
        height=outcome.height,
        index=outcome.index,
        time=block.time,
        leaf=leaf_index,
        author=outcome.author.hex(),
        member=outcome.member,
        roles=outcome.roles,
        on_behalf=call.on_behalf,
        contract=call.contract,
        method=call.method,
        args=call.args,
    )


def _read_included_block(reader: Reader, head: Head) -> BlockLeaf:
    reader.array(3)
    return head.read_leaf(reader, read_block_leaf)[1]


def _read_outcome(reader: Reader) -> _Outcome:
    reader.array(12)
    reader.constant(b"\1\1")  # version and kind
    reader.skip(1)  # channel
    height = reader.number()
    index = reader.number()
    transaction = reader.hash()
    author = reader.hash()
    member = reader.text()
    roles = reader.items(read_role)
    reader.skip(1)  # endorsements
    # Variant 0 (committed) has no field. Variant 1 (rejected) has one, the error code.
    code = reader.text() if reader.variant(0, 1) else None
    reader.skip(1)  # events
    return _Outcome(height, index, transaction, author, member, roles, code)


def _read_statement(reader: Reader, outcome: _Outcome) -> Call:
    """Reads the author's key and the statement, verifies both against the outcome, and returns the call."""
    key = check_key(reader.binary())
    statement = read_statement(reader.binary(), outcome.author)
    if (tagged("precinto/key-id", key), statement.id) != (outcome.author, outcome.id):
        raise ProofError(f"the key or the statement does not belong to transaction {outcome.id.hex()}")
    if not is_signed(key, statement.signed, statement.signature):
        raise ProofError(f"transaction {outcome.id.hex()} is not signed by its author")
    return statement.call
