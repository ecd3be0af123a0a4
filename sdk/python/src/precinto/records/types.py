"""Records that an administration keeps at its node: the words for them, and what a node answers.

Enumerations are in the order in which the ledger numbers their values.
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
    """What a control found, as far as one can learn from it."""

    CONFORMING = "conforming"
    """The goods were looked at and were as declared."""
    MINOR = "minor"
    """Minor discrepancies, without consequences."""
    DISCREPANCY = "discrepancy"
    """Not as declared, or not allowed."""
    NOT_VERIFIED = "not-verified"
    """Released without a look at the goods: nothing is known, which must not count as conforming."""


class Category(StrEnum):
    """What kind of thing was irregular."""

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
    """How the goods were looked into."""

    X_RAY = "x-ray"
    SPECTRUM = "spectrum"


class Nature(StrEnum):
    """Where reference data comes from: each kind has its own bias."""

    REAL = "real"
    SYNTHETIC = "synthetic"
    STAGED = "staged"


class AnnotationState(StrEnum):
    """How far one can rely on annotations."""

    NONE = "none"
    PROPOSED = "proposed"
    REVIEWED = "reviewed"
    AGREED = "agreed"


class Licence(StrEnum):
    """What reference data may be used for."""

    OPEN = "open"
    RESEARCH = "research"
    CUSTOMS = "customs"
    AGREEMENT = "agreement"


class WithdrawalReason(StrEnum):
    """Why a record no longer counts."""

    MISTAKE = "mistake"
    DUPLICATE = "duplicate"
    OVERTURNED = "overturned"
    RIGHTS = "rights"


class ProposedErasure(StrEnum):
    """An erasure that awaits approval, and that does not withdraw the record."""

    REPLACED_VERSIONS = "replaced-versions"


class CopyState(StrEnum):
    """The state of the member's copy of a version. Only a current copy enters counts and training."""

    CURRENT = "current"
    UNCOVERED = "uncovered"
    """No agreement in force covers the partner's record."""
    WITHDRAWN = "withdrawn"
    REPLACED = "replaced"
    """A correction follows this version."""
    EXPIRED = "expired"
    """The retention period has ended, so the node has no document."""
    ERASED = "erased"


class RecordQuestion(TypedDict, total=False):
    """Which records are looked for: those that meet every condition present."""

    member: str
    """That owns them; all that the node has if absent, also what others gave under agreements."""
    reference: str
    """The administration's own."""
    identifier: tuple[str, str]
    """Scheme and number of a consignment (`container`, `mrn`, `ucr`, `parcel`) or an operator (`eori`)."""
    hs: str
    """2, 4 or 6 digits."""
    finding: str
    irregularity: str
    """Code of its type, such as `drugs`."""
    category: str
    text: str
    """Words of descriptions and remarks."""
    since: When
    """Earliest time of the control or image, not of its recording. A date is a day in UTC."""
    until: When
    """Latest time of the control or image. A date includes that whole day in UTC."""
    purpose: str
    """Only own records, and partners' records that an agreement in force shares for this `Purpose`."""
    changed_since: When | str
    """Only records that were filed, corrected, withdrawn or received since a time, a day in UTC, or an
    earlier `Listing.resume` of the same node. A record without a document was erased, or a correction
    made it stop matching or being shared: drop your copy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Delay:
    """How late a version of a record is."""

    entry: timedelta
    """From the control, or the image, until it was entered in the administration's own system."""
    recording: timedelta
    """From then until it was on the ledger."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """A version of a record."""

    member: str
    """That owns it."""
    id: str
    version: int
    transaction: str
    """The one that put it on the ledger."""
    recorded: datetime
    """Ledger time of that."""
    withdrawn: WithdrawalReason | None
    """Why it no longer counts."""
    commitment: str
    """Of the document."""
    schema: str
    """SHA-256 of the JSON Schema under which it is valid."""
    tags: tuple[str, ...]
    """Lookup tags of the consignment's identifiers."""
    endorsed_by: tuple[str, ...]
    """Other members whose people signed it."""
    document: dict[str, Any] | None = field(metadata={"json": "record"})
    """As its author wrote it (docs/using/RECORDS.md), decimals as text; `None` if the node lacks it."""
    partial: bool = False
    """Whether the document has only the fields that its owner shares."""
    lost: bool = False
    """Whether the owner has lost the document."""
    delay: Delay | None = None
    """`None` if the document that the node has does not tell."""
    approved_by: str | None = None
    """Pseudonym of the second person of its owner, if one had to approve it."""
    sharing: Sharing | None = None
    """Terms of use of a partner's document; `None` for own records and erased ones."""
    state: CopyState | None = None
    """State of the member's copy; `None` from a node of an earlier release."""


_R = TypeVar("_R", bound=Record)


@dataclass(frozen=True, slots=True, kw_only=True)
class Listing(Generic[_R]):
    """All records that match a query, each once, and counts of the records that were left out."""

    records: tuple[_R, ...]
    resume: str
    """The value to pass as `changed_since` to the same node for all later changes."""
    excluded: int
    """Number of matching records that are not shared for the query's `purpose`."""
    withdrawn: int
    """Number of withdrawn records that were left out, except those that the node omits (`Records.find`)."""
    missing: dict[str, int]
    """Number of records still to come, by owner; empty unless `allow_incomplete` was set."""
    lost: dict[str, int] = field(default_factory=dict)
    """Number of records that no node can deliver, by owner."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ControlResult(Record):
    """What a control found, with the facts that all members may know."""

    month: str
    """Of the control, `YYYY-MM`."""
    finding: Finding
    chapter: int
    """HS chapter of the goods; 0 for none or several."""
    categories: tuple[Category, ...]
    """Of what was irregular."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReferenceData(Record):
    """Images or spectra to learn from, with the facts that all members may know."""

    modality: Modality
    nature: Nature
    images: int
    """How many images or spectra."""
    categories: tuple[Category, ...]
    """Of irregular goods that they show."""
    annotation: AnnotationState
    licence: Licence


@dataclass(frozen=True, slots=True, kw_only=True)
class OperatorRecord(Record):
    """Who an Authorized Economic Operator is, as far as the node was given it."""

    number: str
    """Of the authorization."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """Something wrong at one place of a document."""

    pointer: str
    """Where: a JSON pointer, such as `/lines/0/hs`."""
    code: str
    """What, for programs."""
    hint: str
    """What to do about it, for people."""


class Outcome(StrEnum):
    """What became of a document."""

    GOOD = "good"
    """Nothing is wrong with it; it was only checked."""
    UNCHANGED = "unchanged"
    """The ledger has the same already."""
    FILED = "filed"
    PROPOSED = "proposed"
    """A second person must approve it."""
    REFUSED = "refused"


@dataclass(frozen=True, slots=True, kw_only=True)
class Filing:
    """What became of a document, and of which record it is a version."""

    outcome: Outcome
    id: str | None
    version: int | None
    transaction: Transaction | None
    """What puts it on the ledger."""
    proposal: str | None
    """By what the second person names it."""
    faults: tuple[Fault, ...] = ()
    """Everything that is wrong with it."""
    error: PrecintoError | None
    """Why it was refused although it may be good."""
    comparison: Comparison | None = None
    """For `Outcome.GOOD`: the comparison with the record. Nodes of earlier releases return none."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """A valid document, compared with the versions of its record."""

    verdict: str
    """`new`, `unchanged`, `correction`, `earlier` (it repeats a replaced version) or `withdrawn`."""
    newest: int
    """Number of the newest version; 0 if the record is new."""
    repeats: int | None = None
    """For `earlier`: the repeated version; `None` if the node cannot compare with all earlier versions."""
    changes: tuple[Change, ...] = ()
    """Up to 20 differences from the newest version."""
    more_changes: int | None = None
    warnings: tuple[Fault, ...] = ()
    """Values that are valid, but probably mistaken."""

    def follows(self, *, restore: bool = False) -> int | None:
        """Returns the document's entry in `follows`. Only with `restore` can it undo a later version."""
        return self.newest if restore or self.verdict != "earlier" else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A place of a document that changed."""

    pointer: str
    """A JSON pointer, such as `/lines/0/hs`."""
    before: Any = None
    """`None` if nothing stood there."""
    after: Any = None
    """`None` if nothing stands there now."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Version:
    """A version in the history of a record."""

    version: int
    transaction: str
    recorded: datetime
    withdrawn: WithdrawalReason | None
    author: Any = None
    """Who judged, and how, as the document says."""
    changes: tuple[Change, ...] | None
    """What is other than in the version before; `None` if the node does not have both documents."""
    reason: str | None = None
    """The supervisor's reason, if this version activates an own model."""
    reason_unreadable: bool = False
    """Whether a reason was recorded with a key that the node lacks."""
    state: CopyState | None = None
    """State of the member's copy; `None` from a node of an earlier release."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pending:
    """What one person of the administration proposed, and another one must approve."""

    id: str
    proposal: str
    withdrawal: WithdrawalReason | ProposedErasure | None
    """Why the record is to be withdrawn, or what is to be erased; `None` if the document is to be filed."""
    proposed_by: str
    """A pseudonym."""
    role: str
    proposed: datetime
    document: dict[str, Any] | None = field(metadata={"json": "record"})
