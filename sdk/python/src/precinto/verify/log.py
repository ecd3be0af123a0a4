"""The log's Merkle tree (RFC 9162)."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence

from precinto.verify.reader import ProofError

MAX_SIZE = 2**63 - 1


def root_by_path(leaf: bytes, index: int, size: int, path: Sequence[bytes]) -> bytes:
    """Computes the root of a log of `size` leaves from a leaf and its inclusion path (section 2.1.3.2)."""
    if not 0 <= index < size <= MAX_SIZE:
        raise ProofError(f"index {index} is out of range for a log of {size} leaves")
    root = leaf_hash(leaf)
    last_index = size - 1
    for sibling in path:
        if last_index == 0:
            break  # The path is too long: the root is already reached.
        # A node without a right sibling moves up a level unchanged.
        while index == last_index and index % 2 == 0:
            index = index // 2
            last_index = last_index // 2
        root = node_hash(sibling, root) if index % 2 else node_hash(root, sibling)
        index = index // 2
        last_index = last_index // 2
    else:
        if last_index == 0:
            return root
    raise ProofError(f"a path of {len(path)} hashes does not fit a log of {size} leaves")


def root_of(leaves: Iterable[bytes]) -> bytes:
    """Computes the Merkle root of these leaves."""
    level = [leaf_hash(it) for it in leaves]
    if not level:
        return hashlib.sha256().digest()
    while len(level) > 1:
        unpaired_hashes = level[len(level) // 2 * 2 :]
        level = [node_hash(*pair) for pair in zip(level[::2], level[1::2], strict=False)] + unpaired_hashes
    return level[0]


def leaf_hash(leaf: bytes) -> bytes:
    """Returns the Merkle hash of a leaf."""
    return hashlib.sha256(b"\0" + leaf).digest()


def node_hash(left: bytes, right: bytes) -> bytes:
    """Returns the Merkle hash of an inner node from the hashes of its children."""
    return hashlib.sha256(b"\1" + left + right).digest()
