"""Scans, their review and the library's report, as a node returns them."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import TypedDict

from precinto.records.types import Licence, Nature, ReferenceData


class ReviewState(StrEnum):
    """The review state of a scan's annotations."""

    NONE = "none"
    """Nobody has examined the scan, or the owner withholds the annotations."""
    PROPOSED = "proposed"
    """One person has examined the scan, and may have drawn shapes. Nobody has reviewed that work."""
    CONTESTED = "contested"
    """At least one object is disputed: no majority of the annotators agrees on it, and no adjudicator has
    decided it. An object that only a minority drew is disputed too.
    """
    REVIEWED = "reviewed"
    """The annotators agree (possibly that the scan is empty), or a second person accepted one annotator's
    work.
    """
    ADJUDICATED = "adjudicated"
    """A third person decided what the scan shows."""


class ScanQuestion(TypedDict, total=False):
    """Filters of a list of scans; a scan must match all of them."""

    member: str
    nature: str
    threat: str
    """A `Category`, `none` for scans known to show no threat, or `unknown` for the remaining scans."""
    label: str
    """A label, written as in `ScanOutline.labels`."""
    scanner: str
    """Maker and model, as in `ScanOutline.scanner`."""
    review: str
    """A `ReviewState`."""
    reference: str
    """Text to find in the reference, ignoring case. For the member's scans, the file name is searched too.
    """
    answered: bool
    """Whether the caller has annotated the scan, or marked it as empty."""
    control_result: str
    """Id of the member's control result to which the scan is linked."""
    hs: str
    """A chapter, heading or subheading that the scan or one of its control results names."""
    open_finding: bool
    """Whether the cargo had a finding that nobody has linked or dismissed."""
    unmarked_threat: bool
    """Whether the scan states a threat, although its annotators saw nothing."""
    order: str
    """`captured` (the default), or `score` for a classifier's highest score first."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanScore:
    """A classifier's highest score of a scan."""

    model: str
    label: str
    value: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanOutline:
    """A scan in a list, without its document."""

    member: str
    id: str
    version: int
    reference: str | None
    """`None` if the owner withholds the reference."""
    nature: Nature
    licence: Licence
    threats: tuple[str, ...]
    scanner: str | None
    labels: tuple[str, ...]
    """Labels of the annotations that are not rejected.

    A label that is in neither the member's tables nor a common table is followed by its table's name, as in
    `T1 (pe-sunat/cargo-labels 1)`.
    """
    review: ReviewState
    agreed: bool
    """Whether a partner agreed to the annotations on the ledger."""
    images: int
    clean: bool = False
    """Whether the scan is known to show no threat."""
    file_name: str | None = None
    """The original file's name or relative path, which only the owner sees."""
    open_finding: bool = False
    """Whether the cargo had a finding that nobody has linked or dismissed."""
    proposals: int = 0
    """Number of shapes that programs have proposed."""
    score: ScanScore | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanObject:
    """The annotations that mark one object, at most one by each annotator."""

    image: int
    """Position of the image in the record, from 0."""
    annotations: tuple[str, ...]
    overlap: float
    """Mean intersection over union of the annotators' shapes."""
    unanimous: bool
    settled: bool
    """Whether a majority or an adjudicator decided what is there."""
    consensus: str | None
    """Id of the consensus annotation; `None` if nothing is there, or the object is not settled."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanReview:
    """The node's comparison of a scan's annotators."""

    state: ReviewState
    annotators: int
    """Number of people who have examined the scan, even if they drew nothing. The adjudicator is not
    counted.
    """
    overlap: float | None
    """Mean overlap of all objects; `None` with fewer than two annotators."""
    consensus: tuple[str, ...]
    """Ids of the consensus annotations."""
    objects: tuple[ScanObject, ...]
    truncated: bool
    """Whether the scan has too many overlapping shapes to compare."""
    clean: bool = False
    """Whether the scan is known to show no threat."""
    authors: tuple[str, ...] = ()
    """Pseudonyms of the people who are known to have examined the scan, except the adjudicator."""
    open_finding: bool = False
    """Whether the cargo had a finding that nobody has linked or dismissed."""
    proposals: tuple[str, ...] = ()
    """Ids of the annotations that programs have proposed. They belong to no object."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanTable:
    """The version of a label table that a scan's record referred to when the record was stored."""

    owner: str
    """A member's id, or `common`."""
    name: str
    table: str
    """The name to write in a record's field `taxonomy` at this node, to refer to this table."""
    version: str
    sha256: str
    held: bool
    """Whether the node has the table's file. The labels' descriptions come from that file, so
    `ScanLabels.meanings` can change when the file arrives.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanLabels:
    """The labels that a scan's annotations use."""

    table: ScanTable | None
    """The label table; `None` if the record refers to no published table."""
    meanings: dict[str, str]
    """Maps each code to its meaning: a description, or else an opaque text. Two labels are the same class
    if both code and meaning are equal.
    """
    descriptions: dict[str, str]
    """The descriptions by code, for the labels that have one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Scan:
    """A record with its review."""

    record: ReferenceData
    review: ScanReview
    labels: ScanLabels | None = None
    """The label table and the meanings of the labels; `None` from a node before 0.6."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TrainingPage:
    """A page of the records that are shared for training, of every licence and review state."""

    scans: tuple[Scan, ...]
    excluded: int
    """Number of records that were omitted from this page because they are not shared for training."""
    with_open_findings: tuple[Scan, ...] = ()
    """The page's other scans. They may show a threat that nobody has marked, so do not train on them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LibraryCount:
    """The size of one group of scans. `own`, `real`, `staged` and `synthetic` count images."""

    name: str
    scans: int
    images: int
    own: int
    real: int
    staged: int
    synthetic: int


@dataclass(frozen=True, slots=True, kw_only=True)
class AnnotatorAgreement:
    """Agreement between annotators, over those scans of one member that have two or more annotators."""

    member: str
    scans: int
    objects: int
    unanimous: int
    overlap: float


@dataclass(frozen=True, slots=True, kw_only=True)
class PartnerImages:
    """Number of a partner's images that have one particular label."""

    member: str
    images: int
    real: int


@dataclass(frozen=True, slots=True, kw_only=True)
class LabelCount:
    """For one label, the number of images that have a consensus annotation with that label."""

    label: str
    own: int
    own_real: int
    """Number of the member's own images that are neither staged nor synthetic."""
    partners: tuple[PartnerImages, ...]
    objects: int
    """Number of objects in scans with two or more annotators."""
    unanimous: int
    gap: bool
    """Whether the member has few images with this label, and the partners together have more."""
    description: str | None = None
    """The label's description in its table."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnsharedImages:
    """Number of a partner's images that are on the ledger and not usable at this node."""

    member: str
    threat: str
    images: int


@dataclass(frozen=True, slots=True, kw_only=True)
class LibraryReport:
    """The library by threat, member, scanner, nature, review state and label."""

    indexing: bool
    """Whether the node is still building its index, so that the counts are too low."""
    member: str
    few: int
    """Threshold for `LabelCount.gap`: a label can be a gap only if `LabelCount.own` is below this."""
    scans: int
    images: int
    threats: tuple[LibraryCount, ...]
    members: tuple[LibraryCount, ...]
    scanners: tuple[LibraryCount, ...]
    natures: tuple[LibraryCount, ...]
    reviews: tuple[LibraryCount, ...]
    agreement: tuple[AnnotatorAgreement, ...]
    labels: tuple[LabelCount, ...]
    unshared: tuple[UnsharedImages, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class AgreedShare:
    """The terms of an agreement for one record type."""

    type: str
    withheld: tuple[str, ...] = ()
    """JSON pointers of the withheld fields; `*` stands for every field or entry."""
    categories: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class AgreedTerms:
    """The terms of a data-sharing agreement that decide what a training set may contain."""

    purposes: tuple[str, ...]
    shares: tuple[AgreedShare, ...]
    text: str | None = None
    """SHA-256 of the legal text, or of a federated run's plan."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AgreedParty:
    """The status of one party to an agreement."""

    member: str
    signed: datetime | None = None
    suspended: datetime | None = None
    left: datetime | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Agreement:
    """An agreement with its present status."""

    terms: AgreedTerms
    parties: tuple[AgreedParty, ...]
    among_all: str | None = None
    """`in-force`, or why the agreement does not bind all parties. Nodes before 0.4 do not report it."""
