"""The question that a proof stores, and its answer. No member signed the question."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum

from precinto.aeo_types import AeoType, Identifier, Role, StandingAuthorization
from precinto.signer import lookup_tag
from precinto.verify._withholdings import Withholding
from precinto.verify.details import Holder
from precinto.verify.reader import ProofError, Reader, moment

LAST_MS = 253_402_300_799_999
"""The end of the year 9999, as Unix time in milliseconds."""


class Subject(StrEnum):
    """The kind of a question."""

    OPERATOR = "operator"
    AUTHORIZATION = "authorization"
    BENEFIT = "benefit"
    DOCUMENT = "document"
    TABLE = "table"


@dataclass(frozen=True, slots=True, kw_only=True)
class Question:
    """The officer's question. Fields that do not apply to its `subject` are `None`."""

    subject: Subject
    effective: datetime
    """The time that the question is about."""
    known: datetime
    """The recorded time: only data that the ledger had recorded by then counts."""
    tag: str | None = None
    """Lookup tag of the operator."""
    identifier: Identifier | None = None
    """The identifier that the officer claims for the tag. `Answer.tie` has the evidence for that claim."""
    party: str | None = None
    """The member that asked, or that would grant the benefit."""
    issuer: str | None = None
    number: str | None = None
    """Number of the authorization."""
    mra: str | None = None
    type: AeoType | None = None
    role: Role | None = None
    document: str | None = None
    """SHA-256 of the document."""
    owner: str | None = None
    """Owner of the table."""
    table: str | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Answer:
    """The answer that follows from the proven data."""

    yes: bool | None
    """Whether the status is `valid` or the benefit is `due`; `None` if the proof does not decide that."""
    reason: str
    """A status, a benefit's reason, `no-authorization`, `not-issued` or `unproven`."""
    authorization: StandingAuthorization | None = None
    """The authorization that decides the answer."""
    holder: Holder | None = None
    """The holder's details from the issuer's record, if the file discloses them."""
    tie: str | None = None
    """The evidence that the question refers to `authorization`: `number`, `lookup-key`, `published` or
    `issuer-record`. If `None`, the link is only the officer's claim.
    """
    withheld: Withholding | None = None
    """The party's decision, if the reason is `withheld`."""


def read_question(reader: Reader) -> Question:
    """Reads a question: its effective time, its recorded time and its subject."""
    reader.array(2)
    reader.array(2)
    effective_time = moment(reader.number(LAST_MS))
    recorded_time = reader.time()
    # The numbers are the field counts of the variants, in the order of `Subject`.
    subject = tuple(Subject)[reader.variant(2, 2, 6, 1, 2)]
    question = Question(subject=subject, effective=effective_time, known=recorded_time)
    if subject is Subject.AUTHORIZATION:
        return replace(question, issuer=reader.text(), number=reader.text())
    if subject is Subject.DOCUMENT:
        return replace(question, document=reader.hash().hex())
    if subject is Subject.TABLE:
        return replace(question, owner=reader.text(), table=reader.text())
    reader.array(2)
    tag = reader.hash().hex()
    reader.array(2)
    identifier = Identifier(scheme=reader.text(), value=reader.text())
    question = replace(question, tag=tag, identifier=identifier, party=reader.text())
    if subject is Subject.OPERATOR:
        return question
    return replace(
        question,
        issuer=reader.text(),
        mra=reader.text(),
        type=reader.choice(AeoType),
        role=reader.choice(Role),
    )


def check_tag(key: bytes, identifier: Identifier, tag: str | None) -> None:
    """Raises `ProofError` unless `tag` is the identifier's lookup tag under `key`."""
    if not identifier.scheme.isascii() or lookup_tag(key, identifier.scheme, identifier.value) != tag:
        raise ProofError(
            "a lookup tag is not that of its identifier:"
            " the file is forged, unless the lookup key belongs to another channel"
        )
