"""Types that describe shared records: terms of use, coverage, and partners' access reports."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum


class Purpose(StrEnum):
    """A use of received records that an agreement can allow."""

    MUTUAL_RECOGNITION = "mutual-recognition"
    RISK_MODEL_TRAINING = "risk-model-training"
    OPERATOR_TRAINING = "operator-training"
    JOINT_OPERATION = "joint-operation"


@dataclass(frozen=True, slots=True, kw_only=True)
class Sharing:
    """The terms under which a partner's record may be used now."""

    agreements: tuple[str, ...]
    """Agreements in force that cover the record; empty if all have ended or are suspended."""
    purposes: tuple[Purpose, ...]
    """Purposes of these agreements."""
    keep_until: datetime | None
    """End of the retention period; `None` if there is no limit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Source:
    """The usable records of one owner under one agreement."""

    member: str
    agreement: str | None
    """The agreement's id; `None` for the records of the node's own member."""
    held: int
    """Number of records that the node has."""
    missing: int
    """Number of records that are on the ledger and have not reached the node yet."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Coverage:
    """The records of one type that the node's member may use. Withdrawn records are not counted."""

    sources: tuple[Source, ...]
    not_covered: int
    """Number of partners' records at the node that no agreement in force covers for the purpose."""
    lost: dict[str, int] = field(default_factory=dict, hash=False)
    """Number of records that no node can deliver, by owner. They are not in `sources`."""

    def missing(self, member: str | None = None) -> dict[str, int]:
        """Returns the number of missing records of each owner, or only of `member`."""
        counts: Counter[str] = Counter()
        for source in self.sources:
            if source.missing and member in (None, source.member):
                counts[source.member] += source.missing
        return dict(counts)


@dataclass(frozen=True, slots=True, kw_only=True)
class Reads:
    """Reads of one record at a partner's node."""

    content: str
    """`document`, or `file` for a file that belongs to the record."""
    roles: tuple[str, ...]
    """Roles of the readers; empty if a program read the record to train a model."""
    purposes: tuple[Purpose, ...]
    """Purposes of the agreement that covered the record at that time."""
    count: int
    training: bool = False
    """Whether a program read the record to train a risk model."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NotarizedReads(Reads):
    """Reads of a record in one reporting period."""

    until: datetime
    """End of the period."""
    transaction: str
    """The transaction that notarized the access report (`Records.access_report`)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Holder:
    """A partner's node that received a record."""

    member: str
    node: int
    agreement: str
    given: datetime
    """Time of delivery."""
    verified: bool
    """Whether the partner confirmed that its copy matches the commitment."""
    destroyed: datetime | None
    """Time at which the partner declared its copy erased."""
    readers: tuple[NotarizedReads, ...]
    """The reads that the partner reported, the newest first."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordReads(Reads):
    """An entry of an access report."""

    type: str
    """Type of the record, such as `control-result`."""
    id: str


@dataclass(frozen=True, slots=True, kw_only=True)
class AccessReport:
    """The reads of this member's records at one partner node in one period."""

    member: str
    node: int
    until: datetime
    """End of the period."""
    reads: tuple[RecordReads, ...]
    root: bytes
    """The root hash that the partner notarized."""
    list: bytes
    """The encoded report (docs/assurance/FORMATS.md)."""
    proof: bytes
    """Inclusion proof of `list` under `root`."""
