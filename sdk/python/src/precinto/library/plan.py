"""The records and images of a training set while it is built, and the reasons for omissions."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from enum import StrEnum

SPLITS = ("train", "val")
COPY = "-8bit"
"""The suffix after the original's digest in the name of a converted copy."""


class BuildError(Exception):
    """A training set cannot be built. The message gives the cause and the remedy."""


class Reason(StrEnum):
    """The stable code of an omission."""

    SPECTRUM = "spectrum"
    RESEARCH_LICENCE = "research-licence"
    ANNOTATIONS_WITHHELD = "annotations-withheld"
    OTHER_TAXONOMY = "other-taxonomy"
    UNREVIEWED = "unreviewed"
    UNSETTLED = "unsettled"
    OPEN_FINDING = "open-finding"
    NOT_ANNOTATED = "not-annotated"
    IMAGE_WITHHELD = "image-withheld"
    UNSUPPORTED_FORMAT = "unsupported-format"
    UNKNOWN_LABEL = "unknown-label"
    INVALID_ANNOTATION = "invalid-annotation"
    NOT_DELIVERED = "not-delivered"
    FILE_LOST = "file-lost"
    FILE_MISMATCH = "file-mismatch"
    AMBIGUOUS_ORIENTATION = "ambiguous-orientation"
    DUPLICATE = "duplicate"
    NOT_CONVERTED = "not-converted"
    UNKNOWN_VALUE = "unknown-value"


class LeftOutError(Exception):
    """A record or an image must be left out of the training set."""

    def __init__(self, reason: Reason, detail: str) -> None:
        super().__init__(detail)
        self.reason = reason
        self.detail = detail


@dataclass(slots=True, kw_only=True)
class View:
    """An image that qualifies for the set, according to its record."""

    position: int
    """Position in the record's `images`."""
    sha256: str
    format: str
    size: int
    """Size of the file in bytes."""
    width: int
    height: int
    labels: tuple[str, ...]
    has_polygon: bool
    offset: int
    """Position of the image's annotations in the spool file, a temporary file of the build."""
    orientation: int = 1
    """The EXIF orientation; 1 means that the image is displayed as stored."""
    is_unlocated: bool = False
    """Whether a label has the whole image as its box."""
    bit_depth: int | None = None
    """The bit depth in the record; `None` if the owner withholds it."""
    is_deep: bool = False
    """Whether the original file has more than 8 bits in a sample."""
    copy: str | None = None
    """SHA-256 of the 8-bit copy that replaces the original in the set."""

    @property
    def original(self) -> str:
        """Name of the original file."""
        return f"{self.sha256}.{self.format}"

    @property
    def stem(self) -> str:
        """Name of the image and of its label file in the set, without the suffix."""
        return f"{self.sha256}{COPY}" if self.copy else self.sha256

    @property
    def name(self) -> str:
        """Name of the file in the set."""
        return f"{self.stem}.png" if self.copy else self.original


@dataclass(slots=True, kw_only=True)
class Entry:
    """A record with its qualified images. Their annotations are in the spool file, not in memory."""

    member: str
    id: str
    version: int
    commitment: str
    recorded: datetime
    reference: str | None
    agreement: str | None
    nature: str
    """The origin of the images: `real`, `synthetic` or `staged`."""
    licence: str
    unreviewed: bool
    split: str
    tags: tuple[str, ...] = ()
    """Lookup tags of the consignment's identifiers."""
    consignment: str | None = None
    """Name of this record's group. Records that share a consignment identifier form a group, and the lowest
    of their tags is its name.
    """
    views: list[View] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)

    def leave_out(self, error: LeftOutError, position: int | None = None, images: int = 1) -> None:
        """Records the omission of the image at `position`.

        Without a position, the whole record is omitted, and `images` is the number of its images.
        """
        self.omissions.append(Omission(error.reason, error.detail, position, images))


@dataclass(frozen=True, slots=True)
class Omission:
    """An image that is left out, or a whole record if `position` is `None`."""

    reason: Reason
    detail: str
    position: int | None
    images: int
    """Number of images that are left out."""


def split_of(member: str, id: str, validation: Decimal) -> str:
    """Returns the split of a record, which depends on neither its version nor the other records.

    `validation` is the fraction of all records, from 0 to 1, that goes into the split `val`.
    """
    digest = hashlib.sha256(f"{member}/{id}".encode()).digest()
    return "val" if int.from_bytes(digest[:8]) < validation * 2**64 else "train"
