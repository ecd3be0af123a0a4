"""Enumerations, query filters and response types for records.

The values of each enumeration are in the order of their numeric codes on the ledger.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Any, Generic, TypedDict, TypeVar

from precinto.aeo_forms import When
from precinto.errors import PrecintoError
from precinto.records.sharing import Sharing
from precinto.types import Transaction


class Finding(StrEnum):
    """The outcome of a control, as a label for training."""

    CONFORMING = "conforming"
    """The goods were inspected and were as declared."""
    MINOR = "minor"
    """Minor discrepancies, without consequences."""
    DISCREPANCY = "discrepancy"
    """Not as declared, or not allowed."""
    NOT_VERIFIED = "not-verified"
    """The goods were released uninspected. Nothing is known, so this must not count as conforming."""


class Category(StrEnum):
    """The category of an irregularity."""

    VALUATION = "valuation"
    CLASSIFICATION = "classification"
    ORIGIN = "origin"
    QUANTITY = "quantity"
    REVENUE = "revenue"
    LICENCE = "licence"
    EXCISE = "excise"
    NARCOTICS = "narcotics"
    WEAPONS = "weapons"
    STRATEGIC = "strategic"
    IPR = "ipr"
    CITES = "cites"
    WASTE = "waste"
    CULTURE = "culture"
    CASH = "cash"
    SAFETY = "safety"
    TRANSPORT = "transport"
    OTHER = "other"


class Modality(StrEnum):
    """The technique with which the goods were examined."""

    X_RAY = "x-ray"
    SPECTRUM = "spectrum"


class Nature(StrEnum):
    """The origin of reference data. Each kind has its own bias."""

    REAL = "real"
    SYNTHETIC = "synthetic"
    STAGED = "staged"


class AnnotationState(StrEnum):
    """The review state of a record's annotations, which indicates their reliability."""

    NONE = "none"
    PROPOSED = "proposed"
    REVIEWED = "reviewed"
    AGREED = "agreed"


class Licence(StrEnum):
    """The permitted use of reference data."""

    OPEN = "open"
    RESEARCH = "research"
    CUSTOMS = "customs"
    AGREEMENT = "agreement"


class WithdrawalReason(StrEnum):
    """The reason for a record's withdrawal."""

    MISTAKE = "mistake"
    DUPLICATE = "duplicate"
    OVERTURNED = "overturned"
    RIGHTS = "rights"


class ProposedErasure(StrEnum):
    """An erasure that awaits approval, and that does not withdraw the record."""

    REPLACED_VERSIONS = "replaced-versions"


class CopyState(StrEnum):
    """The state of the member's copy of a version.

    Only current copies are used for statistics and training.
    """

    CURRENT = "current"
    UNCOVERED = "uncovered"
    """No agreement in force covers the partner's record."""
    WITHDRAWN = "withdrawn"
    REPLACED = "replaced"
    """A correction has replaced this version."""
    EXPIRED = "expired"
    """The retention period has ended, so the node has no document."""
    ERASED = "erased"


class RecordQuestion(TypedDict, total=False):
    """Filters of a record search. A record must match all of them."""

    member: str
    """The owner. By default, all records at the node, including those that partners share."""
    reference: str
    """The administration's own reference."""
    identifier: tuple[str, str]
    """Scheme and number of a consignment (`container`, `mrn`, `ucr`, `parcel`) or an operator (`eori`).
    The scheme can also be `plate`, `vessel` (an IMO number or a name), `seal`, `transport-document` or, for
    control results, `name` (of a firm). Any spelling of the value matches.
    """
    hs: str
    """A Harmonized System (HS) code of 2, 4 or 6 digits."""
    finding: str
    irregularity: str
    """Code of an irregularity's type, such as `drugs`."""
    category: str
    country: str
    """A country anywhere on the route of a control result. Countries, modes of transport, drugs and methods
    of concealment are codes, or names in English, Spanish, French or Portuguese."""
    departure: str
    destination: str
    origin: str
    """A declared country of origin."""
    place: str
    """Place of the control (UN/LOCODE)."""
    transport_mode: str
    drug: str
    concealment: str
    prompted_by: str
    """Id of the result that prompted the control."""
    text: str
    """Words of descriptions and remarks. In control results, the names of codes match too."""
    since: When
    """Earliest time of the control or image, not of its recording. A date is a day in UTC."""
    until: When
    """Latest time of the control or image. A date includes that whole day in UTC."""
    purpose: str
    """A `Purpose`. A partner's record then matches only if an agreement in force shares it for this
    purpose. The member's own records are not restricted.
    """
    external: bool
    """For models: whether to list external models too."""
    changed_since: When | str
    """Deprecated: use the feed. Only records that were filed, corrected, withdrawn or received since a
    time, a day in UTC, or an earlier `Listing.resume` of the same node. If a record comes without its
    document, delete your copy: the record was erased, or its corrected version no longer matches or is no
    longer shared."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Delay:
    """The delays with which a version of a record was entered and recorded."""

    entry: timedelta
    """Time from the control, or the image, to its entry in the administration's own system."""
    recording: timedelta
    """Time from that entry to the recording on the ledger."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """A version of a record."""

    member: str
    """The member that owns the record."""
    id: str
    version: int
    transaction: str
    """Id of the transaction that recorded this version."""
    recorded: datetime
    """Ledger time at which this version was recorded."""
    withdrawn: WithdrawalReason | None
    """The reason for the withdrawal; `None` if the record is not withdrawn."""
    commitment: str
    """The commitment (salted hash) of the document."""
    schema: str
    """SHA-256 of the JSON Schema under which the document is valid."""
    tags: tuple[str, ...]
    """Lookup tags of the consignment's identifiers."""
    endorsed_by: tuple[str, ...]
    """The other members that endorsed this version."""
    document: dict[str, Any] | None = field(metadata={"json": "record"})
    """The document as filed (docs/using/RECORDS.md), with decimals as text; `None` if the node lacks it."""
    partial: bool = False
    """Whether the document has only the fields that its owner shares."""
    lost: bool = False
    """Whether the owner has lost the document."""
    delay: Delay | None = None
    """The delays of this version; `None` if the node's copy of the document lacks the times."""
    approved_by: str | None = None
    """Pseudonym of the approver, if the version needed four-eyes approval."""
    sharing: Sharing | None = None
    """Terms of use of a partner's document; `None` for the member's own records and for erased ones."""
    state: CopyState | None = None
    """State of the member's copy; `None` from a node of an earlier release."""


_R = TypeVar("_R", bound=Record)


@dataclass(frozen=True, slots=True, kw_only=True)
class Listing(Generic[_R]):
    """All records that match a query, each once, and counts of the records that were left out."""

    records: tuple[_R, ...]
    resume: str
    """Deprecated: use the feed. The value of `changed_since` that lists this node's later changes."""
    excluded: int
    """Number of matching records that are not shared for the query's `purpose`."""
    withdrawn: int
    """Number of withdrawn records that the client left out. Records that the node already omitted are not
    counted (see `Records.find`).
    """
    missing: dict[str, int]
    """Number of records still to come, by owner; empty unless `allow_incomplete` was set."""
    lost: dict[str, int] = field(default_factory=dict)
    """Number of records that no node can deliver, by owner."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ControlResult(Record):
    """A control result, with the public facts that all members may know."""

    month: str
    """Month of the control, as `YYYY-MM`."""
    finding: Finding
    chapter: int
    """HS chapter of the goods; 0 for none or several."""
    categories: tuple[Category, ...]
    """The categories of the irregularities."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReferenceData(Record):
    """Images or spectra for training, with the public facts that all members may know."""

    modality: Modality
    nature: Nature
    images: int
    """Number of images or spectra."""
    categories: tuple[Category, ...]
    """The categories of the irregular goods that the images or spectra show."""
    annotation: AnnotationState
    licence: Licence


@dataclass(frozen=True, slots=True, kw_only=True)
class OperatorRecord(Record):
    """The details of an Authorized Economic Operator, with the fields that the node has received."""

    number: str
    """Number of the authorization."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """A validation error in a document."""

    pointer: str
    """Location of the error: a JSON pointer, such as `/lines/0/hs`."""
    code: str
    """The machine-readable error code."""
    hint: str
    """The suggested fix, for people to read."""


class Outcome(StrEnum):
    """The outcome of filing a document."""

    GOOD = "good"
    """The document is valid. It was only checked, not filed."""
    UNCHANGED = "unchanged"
    """The ledger already has this document."""
    FILED = "filed"
    """The record is committed. At a node of release 0.4, its `transaction` may still be pending."""
    PROPOSED = "proposed"
    """The document awaits four-eyes approval."""
    REFUSED = "refused"


@dataclass(frozen=True, slots=True, kw_only=True)
class Filing:
    """The result of filing a document, with the id and version of its record."""

    outcome: Outcome
    id: str | None
    version: int | None
    transaction: Transaction | None
    """The transaction that records the version on the ledger."""
    proposal: str | None
    """Id of the proposal, which the approver specifies."""
    faults: tuple[Fault, ...] = ()
    """All validation errors of the document."""
    error: PrecintoError | None
    """The reason for a refusal other than a validation error."""
    comparison: Comparison | None = None
    """For `Outcome.GOOD`: the comparison with the stored versions; `None` from an earlier release."""
    warnings: tuple[Fault, ...] = ()
    """Values that are valid but probably mistaken, such as the name of an unknown or retired model.
    The code `schema-not-accepted` means that a partner does not receive some fields, or the whole record.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """A valid document, compared with the versions of its record."""

    verdict: str
    """`new`, `unchanged`, `correction`, `earlier` (it repeats a replaced version), `withdrawn`, or
    `expired` (its retention period has ended).
    """
    newest: int
    """Number of the newest version; 0 if the record is new."""
    repeats: int | None = None
    """For `earlier`: the repeated version; `None` if the node cannot compare with all earlier versions."""
    changes: tuple[Change, ...] = ()
    """Up to 20 differences from the newest version."""
    more_changes: int | None = None
    """Number of differences that `changes` omits."""
    warnings: tuple[Fault, ...] = ()
    """The warnings that filing the document would give: see `Filing.warnings`."""

    def follows(self, *, restore: bool = False) -> int | None:
        """Returns the value to pass in `follows` when filing this document.

        The value is normally the newest version. If the document repeats an earlier version and `restore`
        is not set, the value is `None`. The node then refuses the document, so no correction is undone.
        """
        return self.newest if restore or self.verdict != "earlier" else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A changed field of a document."""

    pointer: str
    """A JSON pointer, such as `/lines/0/hs`."""
    before: Any = None
    """The old value; `None` if the field was added."""
    after: Any = None
    """The new value; `None` if the field was removed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Version:
    """A version in the history of a record."""

    version: int
    transaction: str
    recorded: datetime
    withdrawn: WithdrawalReason | None
    author: Any = None
    """The author and the method of the assessment, as the document states them."""
    changes: tuple[Change, ...] | None
    """The differences from the previous version; `None` if the node does not have both documents."""
    reason: str | None = None
    """The supervisor's reason, if this version activates one of the member's models."""
    reason_unreadable: bool = False
    """Whether a reason was recorded with a key that the node lacks."""
    state: CopyState | None = None
    """State of the member's copy; `None` from a node of an earlier release."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pending:
    """A proposed filing, withdrawal or erasure that awaits four-eyes approval."""

    id: str
    proposal: str
    """Id of the proposal. `id` is the id of the record."""
    withdrawal: WithdrawalReason | ProposedErasure | None
    """The reason for a withdrawal, or the kind of erasure; `None` if the document is to be filed."""
    proposed_by: str
    """Pseudonym of the proposer."""
    role: str
    proposed: datetime
    document: dict[str, Any] | None = field(metadata={"json": "record"})
