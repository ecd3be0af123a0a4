"""The state tree: its keys, and proofs of the entries under a key or prefix."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from precinto.signer import tagged
from precinto.verify.log import root_of
from precinto.verify.reader import MAX_U16, ProofError, Reader

GOVERNANCE = 1
"""Id of the governance contract, which stores the registry of members and nodes."""
MAX_KEY_BYTES = 128
PLAIN = 0
"""The kind of a state entry that stores a single value."""
RECORD_LOG = 1
"""The kind of a state entry that stores an append-only list of values."""

_CONTRACT_BYTES = 4
_ZERO = b"\0"
_ESCAPED_ZERO = b"\0\xff"
_COMPONENT_END = b"\0\1"
_EMPTY_ROOT = tagged("precinto/state-empty", b"")


@dataclass(frozen=True, slots=True)
class Leaf:
    """A leaf of the state tree: a key and the digest of its content."""

    key: bytes
    kind: int
    digest: bytes

    @classmethod
    def of_value(cls, key: bytes, value: bytes) -> Leaf:
        """Returns the leaf of a plain value."""
        return cls(key, PLAIN, tagged("precinto/state-value", value))

    @classmethod
    def of_record_log(cls, key: bytes, entries: Sequence[bytes]) -> Leaf:
        """Returns the leaf of a record log."""
        digest = tagged("precinto/record-log", _u64(len(entries)) + root_of(entries))
        return cls(key, RECORD_LOG, digest)

    @property
    def hash(self) -> bytes:
        """The leaf's hash in the tree."""
        content = bytes([self.kind]) + _u16(len(self.key)) + self.key + self.digest
        return tagged("precinto/state-leaf", content)


@dataclass(frozen=True, slots=True)
class Step:
    """A branch on the path from the root, with the hash of the child that is not on the path."""

    bit: int
    """Index of the key bit that the branch tests."""
    count: int
    """Number of leaves under the branch."""
    sibling: bytes


@dataclass(frozen=True, slots=True)
class Path:
    """The path from the root to the leaf at which a lookup ends."""

    leaf: Leaf
    steps: tuple[Step, ...]


def read_proof(reader: Reader) -> Path | None:
    """Reads a state proof; `None` claims that the tree is empty."""
    if reader.variant(0, 1) == 0:
        return None
    reader.array(2)
    return Path(read_leaf(reader), reader.items(read_step))


def read_key(reader: Reader) -> bytes:
    """Reads and validates a state key."""
    key = reader.binary()
    split_key(key)
    return key


def read_leaf(reader: Reader) -> Leaf:
    """Reads a leaf in the encoding of proofs."""
    reader.array(2)
    key = read_key(reader)
    reader.array(2)
    max_kind = RECORD_LOG
    return Leaf(key, reader.number(max_kind), reader.hash())


def read_step(reader: Reader) -> Step:
    """Reads a step of a path."""
    reader.array(3)
    return Step(reader.number(MAX_U16), reader.number(), reader.hash())


def state_key(contract: int, *components: bytes) -> bytes:
    """Builds the state key of a contract from these components."""
    encoded_components = (it.replace(_ZERO, _ESCAPED_ZERO) + _COMPONENT_END for it in components)
    return contract.to_bytes(_CONTRACT_BYTES, "big") + b"".join(encoded_components)


def split_key(key: bytes) -> tuple[int, tuple[bytes, ...]]:
    """Splits a state key into its contract id and its components."""
    *escaped_components, _ = key[_CONTRACT_BYTES:].split(_COMPONENT_END)
    contract = int.from_bytes(key[:_CONTRACT_BYTES], "big")
    components = tuple(it.replace(_ESCAPED_ZERO, _ZERO) for it in escaped_components)
    if len(key) > MAX_KEY_BYTES or state_key(contract, *components) != key:
        raise ProofError(f"{key.hex()} is not a valid state key")
    return contract, components


def look_up(root: bytes, key: bytes, proof: Path | None) -> Leaf | None:
    """Verifies a lookup of `key`. Returns the leaf at which the lookup ends; `None` in an empty tree.

    If `key` is absent from the tree, the returned leaf has a different key.
    """
    if proof is None:
        if root != _EMPTY_ROOT:
            raise ProofError("the state is not empty")
        return None
    if any(_bit(proof.leaf.key, it.bit) != _bit(key, it.bit) for it in proof.steps):
        raise ProofError(f"the look-up of {key.hex()} does not end at {proof.leaf.key.hex()}")
    _check_path(root, key, proof.leaf.hash, proof.steps)
    return proof.leaf


def check_absence(root: bytes, prefix: bytes, proof: Path | None) -> None:
    """Verifies that the state has no key with this prefix."""
    leaf = look_up(root, prefix, proof)
    if leaf and leaf.key.startswith(prefix):
        raise ProofError(f"the state has keys with the prefix {prefix.hex()}")


def check_listing(root: bytes, prefix: bytes, leaves: Sequence[Leaf], steps: Sequence[Step]) -> None:
    """Verifies that `leaves` are all the leaves with this prefix. `steps` lead to the branch above them."""
    is_ascending = all(a.key < b.key for a, b in pairwise(leaves))
    if not leaves or not is_ascending or not all(it.key.startswith(prefix) for it in leaves):
        raise ProofError(f"invalid list of state entries under {prefix.hex()}")
    if steps and steps[-1].bit >= 8 * len(prefix):
        raise ProofError(f"the list omits keys with the prefix {prefix.hex()}")
    _check_path(root, prefix, _subtree_hash(leaves), steps)


def _check_path(root: bytes, key: bytes, start: bytes, steps: Sequence[Step]) -> None:
    """Verifies that `steps`, along the path of `key`, lead from the hash `start` to the root."""
    current_hash = start
    for step in reversed(steps):
        pair = (step.sibling, current_hash) if _bit(key, step.bit) else (current_hash, step.sibling)
        current_hash = _branch_hash(step.bit, step.count, *pair)
    if current_hash != root or not all(a.bit < b.bit for a, b in pairwise(steps)):
        raise ProofError(f"the path of {key.hex()} does not lead to the state's root")


def _subtree_hash(leaves: Sequence[Leaf]) -> bytes:
    """Hash of the tree of exactly these leaves, in the order of their keys."""
    # A stack of the branches whose right subtree is incomplete. Each entry has the branch's bit, and the
    # hash and the leaf count of its left subtree.
    open_branches: list[tuple[int, bytes, int]] = []
    current_hash = b""
    # The final -1 completes all remaining branches after the last leaf.
    differences = [*(_first_difference(a.key, b.key) for a, b in pairwise(leaves)), -1]
    for leaf, next_bit in zip(leaves, differences, strict=True):
        current_hash = leaf.hash
        count = 1
        while open_branches and open_branches[-1][0] > next_bit:
            bit, left, left_count = open_branches.pop()
            count += left_count
            current_hash = _branch_hash(bit, count, left, current_hash)
        open_branches.append((next_bit, current_hash, count))
    return current_hash


def _first_difference(a: bytes, b: bytes) -> int:
    """Index of the first bit in which two keys differ."""
    difference = int.from_bytes(_padded(a), "big") ^ int.from_bytes(_padded(b), "big")
    return 8 * MAX_KEY_BYTES - difference.bit_length()


def _padded(key: bytes) -> bytes:
    return key.ljust(MAX_KEY_BYTES, b"\0")


def _bit(key: bytes, index: int) -> bool:
    """Returns one bit of a key. Bits beyond the end of the key are 0."""
    byte, bit_offset = divmod(index, 8)
    return byte < len(key) and bool(key[byte] << bit_offset & 0x80)


def _branch_hash(bit: int, count: int, left: bytes, right: bytes) -> bytes:
    return tagged("precinto/state-node", _u16(bit) + _u64(count) + left + right)


def _u16(number: int) -> bytes:
    return number.to_bytes(2, "big")


def _u64(number: int) -> bytes:
    return number.to_bytes(8, "big")
