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
    """The scan has no annotations."""
    PROPOSED = "proposed"
    """One person annotated the scan, and nobody reviewed the work."""
    CONTESTED = "contested"
    """An object has neither a majority nor a decision."""
    REVIEWED = "reviewed"
    """The annotators agree, or a second person accepted the annotations."""
    ADJUDICATED = "adjudicated"
    """Another person decided where the annotators disagreed."""


class ScanQuestion(TypedDict, total=False):
    """Filters of a list of scans; a scan must match all of them."""

    member: str
    nature: str
    threat: str
    """A `Category`, or `none` for scans without threats."""
    label: str
    scanner: str
    """Maker and model, as in `ScanOutline.scanner`."""
    review: str
    """A `ReviewState`."""
    reference: str
    """Part of the reference, in any case."""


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
    """Labels of the annotations that are not rejected."""
    review: ReviewState
    agreed: bool
    """Whether a partner agreed to the annotations on the ledger."""
    images: int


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
    overlap: float | None
    """Mean overlap of all objects; `None` with fewer than two annotators."""
    consensus: tuple[str, ...]
    """Ids of the consensus annotations."""
    objects: tuple[ScanObject, ...]
    truncated: bool
    """Whether the scan has too many overlapping shapes to compare."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Scan:
    """A record with its review."""

    record: ReferenceData
    review: ScanReview


@dataclass(frozen=True, slots=True, kw_only=True)
class TrainingPage:
    """A page of the records that are shared for training, of every licence and review state."""

    scans: tuple[Scan, ...]
    excluded: int
    """Number of this page's records at the node that are not shared for training."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LibraryCount:
    """The size of one group of scans. All fields from `images` on count images."""

    name: str
    scans: int
    images: int
    own: int
    real: int
    staged: int
    synthetic: int


@dataclass(frozen=True, slots=True, kw_only=True)
class AnnotatorAgreement:
    """Agreement in one member's scans that have two or more annotators."""

    member: str
    scans: int
    objects: int
    unanimous: int
    overlap: float


@dataclass(frozen=True, slots=True, kw_only=True)
class PartnerImages:
    """Number of a partner's images with a label."""

    member: str
    images: int
    real: int


@dataclass(frozen=True, slots=True, kw_only=True)
class LabelCount:
    """Number of images that have a consensus annotation with a label."""

    label: str
    own: int
    own_real: int
    partners: tuple[PartnerImages, ...]
    objects: int
    """Number of objects in scans with two or more annotators."""
    unanimous: int
    gap: bool
    """Whether the member has few images, and the partners together have more."""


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
