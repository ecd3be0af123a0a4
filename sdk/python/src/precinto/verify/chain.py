"""The chain of signer sets: from the genesis, through the seals of a trust file or of a bundle.

A seal is the proof with which one signer set hands over to the next. A head is the newest block of a log,
with the checkpoint that members signed for it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from precinto.verify.head import Head, claimed_block, read_head, require_members
from precinto.verify.reader import ProofError, Reader, read_all
from precinto.verify.state import GOVERNANCE, Leaf, look_up, read_proof, state_key
from precinto.verify.trust import Checkpoint, SignerSet, Trust, read_signer_set

_NEXT_SIGNER_SET = state_key(GOVERNANCE, b"next-signer-set")
_LINK_HINT = "`precinto trust --link` can link an older proof to the pin"


@dataclass(frozen=True, slots=True)
class Replacement:
    """The block with which a seal replaced a signer set."""

    height: int
    time: datetime


def read_signed_head(reader: Reader, trust: Trust) -> tuple[Head, SignerSet, Replacement | None]:
    """Reads a bundle's seals and head.

    Returns the head, its signer set, and that set's replacement, if any.
    """
    bundle_seals = reader.items(_read_raw_item)
    head_bytes = _read_raw_item(reader)
    block = claimed_block(Reader(head_bytes, "head"))
    block.check_channel(trust)
    sets, seal_heads = _verify_seals(_longer_seal_chain(bundle_seals, trust), trust)
    # The genesis has version 1 of the signer set, and each seal adds one. A short proof is a bundle that
    # omits its seals and relies on those of the trust file. For such a proof, use the version of the signer
    # set that the head's block names.
    version = len(bundle_seals) + 1 if bundle_seals else max(1, block.signer_set[0])
    if version > len(sets):
        raise ProofError(
            f"this short proof needs signer set {version}, but the trust file ends with set {len(sets)};"
            " get a current trust file from a member (`precinto trust --output FILE`, or the explorer)"
        )
    *earlier_sets, signers = sets[:version]
    # `_verify_seals` never requires more than a majority of the members, but `trust.members` can be higher.
    # Check that this many members also signed each seal that leads to this bundle's signer set.
    for earlier_set, seal_head in zip(earlier_sets, seal_heads, strict=False):
        require_members(seal_head, _required_members(earlier_set, trust))
    head = read_all(head_bytes, "head", lambda it: read_head(it, signers, trust))
    require_members(head, _required_members(signers, trust))
    replacement = next((Replacement(it.height, it.time) for it in (trust.seals or ())[version - 1 :]), None)
    if replacement and (block.height >= replacement.height or block.time >= replacement.time):
        raise ProofError(
            f"signer set {version} was replaced in block {replacement.height},"
            " and cannot sign for that or a later height or time"
        )
    if any(it.block.epoch > block.epoch and it.size <= head.size for it in seal_heads):
        raise ProofError(f"a recovery abandoned this part of the log of epoch {block.epoch}")
    _check_pin(trust, sets[:version], head)
    return head, signers, replacement


def _read_raw_item(reader: Reader) -> bytes:
    return reader.encoding(lambda it: it.skip(1))[1]


def _required_members(signers: SignerSet, trust: Trust) -> int:
    return max(1, signers.majority if trust.members is None else trust.members)


def _longer_seal_chain(bundle_seals: Sequence[bytes], trust: Trust) -> Sequence[bytes]:
    """Returns the trust file's seals or the bundle's, whichever list is longer."""
    trusted_seals = [it.encoded for it in trust.seals or ()]
    for version, (trusted_seal, bundle_seal) in enumerate(
        zip(trusted_seals, bundle_seals, strict=False), 2
    ):
        if trusted_seal != bundle_seal:
            raise ProofError(
                f"the seal of signer set {version} differs from the trust file's;"
                " after a recovery, get a current trust file"
            )
    return bundle_seals if len(bundle_seals) > len(trusted_seals) else trusted_seals


def _verify_seals(seals: Sequence[bytes], trust: Trust) -> tuple[list[SignerSet], list[Head]]:
    """Verifies the seals in order. Returns all sets from the genesis on, and the heads of the seals."""
    sets = [trust.signer_set]
    heads = []
    for seal in seals:
        head, next_set = read_all(seal, "seal", lambda it: _read_seal(it, sets[-1], trust))
        heads.append(head)
        sets.append(next_set)
    return sets, heads


def _read_seal(reader: Reader, signers: SignerSet, trust: Trust) -> tuple[Head, SignerSet]:
    reader.array(3)
    head = read_head(reader, signers, trust)
    require_members(head, min(signers.majority, _required_members(signers, trust)))
    next_set = read_signer_set(reader)
    if next_set.version != signers.version + 1:
        raise ProofError(f"signer set {next_set.version} cannot follow {signers.version}")
    leaf = look_up(head.block.state_root, _NEXT_SIGNER_SET, read_proof(reader))
    if leaf != Leaf.of_value(_NEXT_SIGNER_SET, next_set.value):
        raise ProofError(f"the state does not name signer set {next_set.version} as the next one")
    return head, next_set


def _check_pin(trust: Trust, sets: list[SignerSet], head: Head) -> None:
    """Refuses a head that precedes or contradicts the pin: the log state that an earlier bundle proved."""
    pin = trust.pin
    if pin is None or Checkpoint(head.size, head.root) in (trust.linked or ()):
        return
    if (pin.version, pin.signers) not in [(it.version, it.hash) for it in sets]:
        raise ProofError(
            f"the bundle does not include the pinned signer set (version {pin.version}); {_LINK_HINT}"
        )
    if head.size < pin.size:
        raise ProofError(
            f"the bundle is older than the pin: its log has {head.size} leaves, not {pin.size};"
            f" {_LINK_HINT}"
        )
    if head.size == pin.size and pin.root not in (None, head.root):
        raise ProofError("the bundle contradicts the pin: its log has the same size but a different root")
