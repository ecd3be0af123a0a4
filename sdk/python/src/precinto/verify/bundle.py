"""The whole bundle: seals, the head, and the claims that it proves."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise

from precinto.signer import tagged
from precinto.verify.commitments import read_disclosure
from precinto.verify.head import Head, SignedBy, read_block_leaf, read_head
from precinto.verify.listings import Listing, read_listing
from precinto.verify.notarized import Disclosed, versions
from precinto.verify.reader import ProofError, Reader, read_all
from precinto.verify.state import Leaf, look_up, read_proof, state_key
from precinto.verify.transactions import ProvenTransaction, read_transaction
from precinto.verify.trust import Pin, SignerSet, Trust, read_signer_set

MAX_BYTES = 4 * 1024 * 1024

_FORMAT = "precinto/proof/1"
_GOVERNANCE = 1
_NEXT_SIGNER_SET = state_key(_GOVERNANCE, b"next-signer-set")


@dataclass(frozen=True, slots=True, kw_only=True)
class Proof:
    """What a bundle proves, and who answers for it. It says nothing of what came later."""

    channel: str
    """Genesis hash."""
    epoch: int
    """Number of recoveries. Transactions acknowledged just before a recovery may be missing."""
    height: int
    """The newest block it knows."""
    time: datetime
    """Ledger time of that block: as of when the listings are true."""
    signed_by: tuple[SignedBy, ...]
    """One signer of each member that signed."""
    size: int
    """Leaves of the log."""
    root: str
    """Of the log."""
    pin: Pin
    """For the trust file: bundles that know less than this one are refused then."""
    transactions: tuple[ProvenTransaction, ...]
    listings: tuple[Listing, ...]
    disclosed: Disclosed | None
    """Fields of a private record that a listing vouches for."""


def verify(bundle: bytes, trust: Trust) -> Proof:
    """What a bundle proves to who trusts this.

    Raises:
        ProofError: it proves nothing, and why.

    """
    if len(bundle) > MAX_BYTES:
        raise ProofError(f"the bundle exceeds the limit of {MAX_BYTES} bytes")
    body = read_all(bundle, "bundle", _read_file)
    return read_all(body, "body of the bundle", lambda it: _read_body(it, trust))


def claimed_time(bundle: bytes) -> datetime:
    """What `Proof.time` will be if the bundle holds. Nothing is verified: for who asked for it.

    Raises:
        ProofError: it is no bundle.

    """
    reader = Reader(read_all(bundle, "bundle", _read_file), "body of the bundle")
    reader.array(3, 4)
    reader.skip(1)  # seals
    reader.array(4)
    reader.skip(2)  # the head's size and signatures
    return read_block_leaf(reader).time


def claimed_disclosure(bundle: bytes) -> bytes:
    """Returns the encoded disclosure of a bundle, unverified: check it with `verify_disclosure`.

    Raises:
        ProofError: the file is not a bundle with a disclosure.

    """
    body = read_all(bundle, "bundle", _read_file)
    reader = Reader(body, "body of the bundle")
    reader.array(4)
    _, before = reader.encoding(lambda it: it.skip(3))  # seals, head and claims
    return body[1 + len(before) :]


def _read_file(reader: Reader) -> bytes:
    reader.array(3)
    if reader.text() != _FORMAT:
        raise ProofError("the file is not a proof bundle of a supported version")
    body = reader.binary()
    if reader.hash() != tagged("precinto/proof", body):
        raise ProofError("the bundle is damaged: request a new copy")
    return body


def _read_body(reader: Reader, trust: Trust) -> Proof:
    fields = reader.array(3, 4)
    in_force = [trust.signer_set]
    reader.items(lambda it: in_force.append(_read_seal(it, in_force[-1], trust)))
    head = read_head(reader, in_force[-1], trust)
    _check_pin(trust.pin, in_force, head)
    claims = reader.items(lambda it: _read_claim(it, head, trust))
    _check_order(claims)
    listings = tuple(it for it in claims if isinstance(it, Listing))
    return Proof(
        channel=head.block.channel.hex(),
        epoch=head.block.epoch,
        height=head.block.height,
        time=head.block.time,
        signed_by=head.signed_by,
        size=head.size,
        root=head.root.hex(),
        pin=Pin(in_force[-1].version, in_force[-1].hash, head.size, head.root),
        transactions=tuple(it for it in claims if isinstance(it, ProvenTransaction)),
        listings=listings,
        disclosed=_read_disclosed(reader, listings) if fields > 3 else None,  # noqa: PLR2004
    )


def _read_disclosed(reader: Reader, listings: tuple[Listing, ...]) -> Disclosed:
    """Fields of a record, one of whose versions is listed."""
    disclosure = read_disclosure(reader)
    for listing in listings:
        for version in (it for record in listing.records for it in versions(record, listing.contract)):
            if (version.commitment, version.schema) == (disclosure.commitment, disclosure.schema):
                return Disclosed(version, disclosure)
    raise ProofError("the disclosed fields do not belong to any record in the bundle")


def _read_seal(reader: Reader, signers: SignerSet, trust: Trust) -> SignerSet:
    """The signer set that `signers` put in force after themselves."""
    reader.array(3)
    head = read_head(reader, signers, trust)
    sealed = read_signer_set(reader)
    if sealed.version != signers.version + 1:
        raise ProofError(f"signer set {sealed.version} cannot follow {signers.version}")
    found = look_up(head.block.state_root, _NEXT_SIGNER_SET, read_proof(reader))
    if found != Leaf.of_value(_NEXT_SIGNER_SET, sealed.value):
        raise ProofError(f"the state does not name signer set {sealed.version} as the next one")
    return sealed


def _check_pin(pin: Pin | None, in_force: list[SignerSet], head: Head) -> None:
    if pin is None:
        return
    if (pin.version, pin.signers) not in [(it.version, it.hash) for it in in_force]:
        raise ProofError(f"the bundle does not include the pinned signer set (version {pin.version})")
    if head.size < pin.size:
        raise ProofError(
            f"the bundle is older than the pin: its log has {head.size} leaves, not {pin.size}"
        )
    if head.size == pin.size and pin.root not in (None, head.root):
        raise ProofError("the bundle contradicts the pin: its log has the same size but a different root")


def _read_claim(reader: Reader, head: Head, trust: Trust) -> ProvenTransaction | Listing:
    if reader.variant(1, 1) == 0:
        return read_transaction(reader, head)
    return read_listing(reader, head, trust.contracts)


def _check_order(claims: tuple[ProvenTransaction | Listing, ...]) -> None:
    """Transactions by their leaves, then listings by their prefixes; none is twice or within another."""
    places = [(0, it.leaf, "") if isinstance(it, ProvenTransaction) else (1, 0, it.prefix) for it in claims]
    for (kind, leaf, prefix), after in pairwise(places):
        if (kind, leaf, prefix) >= after or (kind and after[2].startswith(prefix)):
            raise ProofError("the claims are out of order, or one claim contains another")
