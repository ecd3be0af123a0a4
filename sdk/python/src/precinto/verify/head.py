"""The head of a bundle: the newest block of a log, and the checkpoint that members signed for it."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from typing import TypeVar

from precinto.verify.ed25519 import SIGNATURE_BYTES, is_signed
from precinto.verify.log import root_by_path
from precinto.verify.reader import OtherChannelError, ProofError, Reader, moment
from precinto.verify.trust import SignerSet, Trust, signer_name

T = TypeVar("T")

_MAX_TIME_S = 2**63 - 1


@dataclass(frozen=True, slots=True)
class BlockLeaf:
    """A block's leaf in the log."""

    channel: bytes
    epoch: int
    height: int
    time: datetime
    state_root: bytes
    signer_set: tuple[int, bytes]
    """Version and hash of the signer set in force."""

    def check_channel(self, trust: Trust) -> None:
        """Refuses a block of another channel."""
        if self.channel != trust.channel:
            raise OtherChannelError(f"the bundle belongs to another channel, {self.channel.hex()}")


@dataclass(frozen=True, slots=True, kw_only=True)
class SignedBy:
    """A node, or a member's root key, that signed the checkpoint."""

    node: int
    """Id of the node. A number from 2**48 upwards identifies a root key."""
    member: str
    time: datetime
    """Time of the signature, by the signer's own clock."""


@dataclass(frozen=True, slots=True)
class Head:
    """A log that ends with `block`, and the signers of its checkpoint."""

    size: int
    root: bytes
    block: BlockLeaf
    signed_by: tuple[SignedBy, ...]

    def read_leaf(self, reader: Reader, read: Callable[[Reader], T]) -> tuple[int, T]:
        """Reads a leaf, verifies its inclusion in this log, and returns its index and the leaf."""
        index = reader.number()
        path = reader.items(Reader.hash)
        leaf, leaf_bytes = reader.encoding(read)
        if root_by_path(leaf_bytes, index, self.size, path) != self.root:
            raise ProofError(f"the inclusion proof for log index {index} does not match the root")
        return index, leaf


def read_head(reader: Reader, signers: SignerSet, trust: Trust) -> Head:
    """Reads a head, and verifies each signature against `signers`.

    Call `require_members` to check that enough members signed.
    """
    reader.array(4)
    size = reader.number()
    cosignatures = reader.items(_read_cosignature)
    block, leaf_bytes = reader.encoding(read_block_leaf)
    root = root_by_path(leaf_bytes, size - 1, size, reader.items(Reader.hash))
    block.check_channel(trust)
    if block.signer_set != (signers.version, signers.hash):
        raise ProofError(
            f"block {block.height} does not name the known signer set of version {signers.version}"
        )
    note = checkpoint_note(block.channel, block.epoch, size, root)
    signed_by = _check_cosignatures(cosignatures, signers, note)
    return Head(size, root, block, signed_by)


def require_members(head: Head, required: int) -> None:
    """Raises `ProofError` if fewer than `required` members signed the head."""
    if len(head.signed_by) < required:
        raise ProofError(
            f"only {len(head.signed_by)} members signed block {head.block.height};"
            f" {required} are required, also when the signer set changes"
        )


def claimed_block(reader: Reader) -> BlockLeaf:
    """Reads a head up to its block, and verifies nothing."""
    reader.array(4)
    reader.skip(2)  # size, signatures
    return read_block_leaf(reader)


def read_block_leaf(reader: Reader) -> BlockLeaf:
    """Reads a block's leaf of the log."""
    reader.array(16)
    reader.constant(b"\1\2")  # version and kind
    channel = reader.hash()
    epoch = reader.number()
    height = reader.number()
    reader.skip(2)  # hash of the previous block, content hash
    time = reader.time()
    reader.skip(2)  # term, leader's signature
    state_root = reader.hash()
    reader.skip(2)  # numbers of committed and rejected transactions
    signer_set = reader.number(), reader.hash()
    reader.skip(1)  # protocol version
    return BlockLeaf(channel, epoch, height, time, state_root, signer_set)


@dataclass(frozen=True, slots=True)
class _Cosignature:
    node: int
    time_s: int
    signature: bytes


def _read_cosignature(reader: Reader) -> _Cosignature:
    reader.array(3)
    return _Cosignature(reader.number(), reader.number(_MAX_TIME_S), reader.binary(SIGNATURE_BYTES))


def checkpoint_note(channel: bytes, epoch: int, size: int, root: bytes) -> str:
    """Returns the text of a checkpoint in the C2SP format."""
    return f"precinto/{channel.hex()}/{epoch}\n{size}\n{b64encode(root).decode()}\n"


def _check_cosignatures(
    cosignatures: Sequence[_Cosignature], signers: SignerSet, note: str
) -> tuple[SignedBy, ...]:
    """Verifies that all signatures are valid and from distinct members, and returns the signers."""
    # Check this first, so that a bundle cannot waste the verifier's time by repeating a valid signature.
    if any(a.node >= b.node for a, b in pairwise(cosignatures)):
        raise ProofError("the signatures are not sorted by node")
    signers_by_node = {it.node: it for it in signers.signers}
    signed_by = []
    for cosignature in cosignatures:
        signer = signers_by_node.get(cosignature.node)
        message = f"cosignature/v1\ntime {cosignature.time_s}\n{note}".encode()
        if signer is None or not is_signed(signer.key, message, cosignature.signature):
            detail = signer.member if signer else "not in the signer set"
            raise ProofError(f"the signature of {signer_name(cosignature.node)} is not valid ({detail})")
        signed_by.append(
            SignedBy(node=cosignature.node, member=signer.member, time=moment(cosignature.time_s * 1000))
        )
    if len({it.member for it in signed_by}) < len(signed_by):
        raise ProofError("two signatures are from the same member")
    return tuple(signed_by)
