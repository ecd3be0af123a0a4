"""Verifies a whole bundle: its seals, its head and its claims.

A bundle is the content of a proof file. Its seals prove each change of the signer set, and its head is the
newest signed block. Each claim is a transaction, or a listing of all state entries under a key prefix.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime
from itertools import pairwise

from precinto.signer import tagged
from precinto.verify.answers import answer
from precinto.verify.chain import Replacement, read_signed_head
from precinto.verify.commitments import read_disclosure
from precinto.verify.details import Holder, read_holders
from precinto.verify.former import Membership
from precinto.verify.head import Head, SignedBy, claimed_block
from precinto.verify.listings import Listing, membership_of, read_listing
from precinto.verify.notarized import Disclosed, versions
from precinto.verify.question import Answer, Question, read_question
from precinto.verify.reader import ProofError, Reader, read_all
from precinto.verify.transactions import ProvenTransaction, read_transaction
from precinto.verify.trust import Pin, Trust
from precinto.verify.unsupported import check_supported

MAX_BYTES = 4 * 1024 * 1024

_REQUIRED_BODY_FIELDS = 3
"""Every body has seals, a head and claims. An optional fourth field has a disclosure."""
_ANSWER_FORMATS = ("precinto/answer/1", "precinto/answer/2")
"""The format labels of the files that store an officer's question beside the bundle."""
_DOMAIN_TAGS = {
    "precinto/proof/1": "precinto/proof",
    "precinto/proof/2": "precinto/proof/2",
    "precinto/proof/3": "precinto/proof/3",
    "precinto/answer/1": "precinto/answer",
    "precinto/answer/2": "precinto/answer/2",
}
"""Maps each format label to the domain tag of the file's hash.

The later versions exist only so that older verifiers refuse bundles with entries that they do not know.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Proof:
    """The verified content of a bundle, and its signers. A proof says nothing about later changes."""

    channel: str
    """Genesis hash."""
    epoch: int
    """Number of recoveries. Transactions acknowledged just before a recovery might be missing."""
    height: int
    """Height of the newest block that the proof covers."""
    time: datetime
    """Ledger time of that block, as of which the listings are true."""
    signed_by: tuple[SignedBy, ...]
    """One signer of each member that signed."""
    size: int
    """Number of leaves in the log."""
    root: str
    """Root hash of the log."""
    pin: Pin
    """A pin for the trust file, which makes the verifier refuse bundles older than this one."""
    transactions: tuple[ProvenTransaction, ...]
    listings: tuple[Listing, ...]
    disclosed: Disclosed | None
    """The disclosed fields of a private record whose commitment is in a listing."""
    signers_replaced: Replacement | None = None
    """Set if the trust file shows that the signers were replaced after this proof. Anyone who obtains their
    retired keys could forge a proof with an old date, so such a proof is less reliable.
    """
    membership: Membership | None = None
    """The members that are proven to be present or removed. `verify` always sets this."""
    question: Question | None = None
    """The officer's question, if the file stores one. No member signed it."""
    answer: Answer | None = None
    """The answer to `question`; `None` if there is no question, or if it is about a table."""
    holders: tuple[Holder, ...] = ()
    """The holders' names and identifiers that the file discloses from the issuers' records."""


def verify(bundle: bytes, trust: Trust, lookup_key: bytes | None = None) -> Proof:
    """Verifies a bundle against `trust`.

    With `lookup_key`, also checks that the lookup tag in a stored question belongs to its identifier.

    Raises:
        ProofError: the bundle proves nothing; the message gives the reason.
        UnsupportedError: a `ProofError` for a kind of file that this verifier does not check.

    """
    check_supported(bundle)
    if len(bundle) > MAX_BYTES:
        raise ProofError(f"the bundle exceeds the limit of {MAX_BYTES} bytes")
    label, body = read_all(bundle, "bundle", _read_file)
    if label in _ANSWER_FORMATS:
        return read_all(
            body, "body of the proof", lambda it: _read_body_with_question(it, trust, lookup_key)
        )
    return read_all(body, "body of the bundle", lambda it: read_body(it, trust))


def claimed_time(bundle: bytes) -> datetime:
    """Returns the `Proof.time` that a bundle claims, unverified. Use it only on a bundle you requested.

    Raises:
        ProofError: the file is not a bundle.

    """
    label, body = read_all(bundle, "bundle", _read_file)
    reader = Reader(body, "body of the bundle")
    if label in _ANSWER_FORMATS:
        reader.array(3)
        read_question(reader)
    reader.array(3, 4)
    reader.skip(1)  # seals
    return claimed_block(reader).time


def claimed_disclosure(bundle: bytes) -> bytes:
    """Returns the encoded disclosure of a bundle, unverified: check it with `verify_disclosure`.

    Raises:
        ProofError: the file is not a bundle with a disclosure.

    """
    _, body = read_all(bundle, "bundle", _read_file)
    reader = Reader(body, "body of the bundle")
    reader.array(4)
    _, preceding_bytes = reader.encoding(lambda it: it.skip(3))  # seals, head and claims
    # The disclosure is the last item. The 1 accounts for the array's one-byte header.
    return body[1 + len(preceding_bytes) :]


def _read_file(reader: Reader) -> tuple[str, bytes]:
    """Checks the file's hash, and returns its format label and its body."""
    reader.array(3)
    label = reader.text()
    tag = _DOMAIN_TAGS.get(label)
    if tag is None:
        raise ProofError("the file is not a proof bundle of a supported version")
    body = reader.binary()
    if reader.hash() != tagged(tag, body):
        raise ProofError("the bundle is damaged: request a new copy")
    return label, body


def _read_body_with_question(reader: Reader, trust: Trust, lookup_key: bytes | None) -> Proof:
    reader.array(3)
    question = read_question(reader)
    proof = read_body(reader, trust)
    if question.known > proof.time:
        raise ProofError("the question's recorded time is after the time of the proof")
    proof = replace(proof, question=question, holders=read_holders(reader, proof.listings))
    return replace(proof, answer=answer(proof, question, lookup_key))


def read_body(reader: Reader, trust: Trust) -> Proof:
    """Verifies the body of a bundle, which another file may embed."""
    field_count = reader.array(3, 4)
    head, signers, replacement = read_signed_head(reader, trust)
    claims = reader.items(lambda it: _read_claim(it, head, trust))
    _check_order(claims)
    listings = tuple(it for it in claims if isinstance(it, Listing))
    membership = membership_of(listings, signers)
    listings = tuple(replace(it, membership=membership) for it in listings)
    return Proof(
        channel=head.block.channel.hex(),
        epoch=head.block.epoch,
        height=head.block.height,
        time=head.block.time,
        signed_by=head.signed_by,
        size=head.size,
        root=head.root.hex(),
        pin=Pin(signers.version, signers.hash, head.size, head.root),
        transactions=tuple(it for it in claims if isinstance(it, ProvenTransaction)),
        listings=listings,
        signers_replaced=replacement,
        membership=membership,
        disclosed=_read_disclosed(reader, listings) if field_count > _REQUIRED_BODY_FIELDS else None,
    )


def _read_disclosed(reader: Reader, listings: tuple[Listing, ...]) -> Disclosed:
    """Reads a disclosure, and finds its record version in the listings."""
    disclosure = read_disclosure(reader)
    for listing in listings:
        for version in (it for record in listing.records for it in versions(record, listing.contract)):
            if (version.commitment, version.schema) == (disclosure.commitment, disclosure.schema):
                return Disclosed(version, disclosure)
    raise ProofError("the disclosed fields do not belong to any record in the bundle")


def _read_claim(reader: Reader, head: Head, trust: Trust) -> ProvenTransaction | Listing:
    # Variant 0 is a transaction, and variant 1 a listing. Each has one field.
    if reader.variant(1, 1) == 0:
        return read_transaction(reader, head)
    return read_listing(reader, head, trust.contracts)


def _check_order(claims: tuple[ProvenTransaction | Listing, ...]) -> None:
    """Checks the order of the claims: first transactions by leaf index, then listings by prefix.

    No claim may be repeated, and no listing may contain another.
    """
    sort_keys = [
        (0, it.leaf, "") if isinstance(it, ProvenTransaction) else (1, 0, it.prefix) for it in claims
    ]
    for (is_listing, leaf, prefix), next_key in pairwise(sort_keys):
        if (is_listing, leaf, prefix) >= next_key or (is_listing and next_key[2].startswith(prefix)):
            raise ProofError("the claims are out of order, or one claim contains another")
