"""The plan of a federated training run: everything that the supervisors approve.

Participants send only *sums*: their image features, and the squares of those, added up over groups of
scans.
"""

from __future__ import annotations

import hashlib
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from cryptography import x509

from precinto.federation import MIN_SCANS
from precinto.federation.documents import decode, encode, read_file
from precinto.federation.keys import Participant
from precinto.training import TrainingError
from precinto.training.images import MAX_SHRUNK_PIXELS, MIN_SIDE

FORMAT = "precinto/federation-plan/2"
"""The format of new plans.

Release 0.4 refuses this format, which is intended: that release sends sums of products of features, which
can reveal single images. A plan that release 0.4 wrote is still accepted, but its run uses sums of squares.
"""
MAX_PARTICIPANTS = 16
"""An agreement approves the run, and an agreement can have at most this many parties."""
MAX_LABELS = 100
MAX_FEATURES = 3200
"""With this limit, the sums stay below 8 MB."""
_MIN_SECURE_PARTICIPANTS = 3
_MAX_PORT = 65535


@dataclass(frozen=True, slots=True, kw_only=True)
class PlannedBackbone:
    """The neural network with which every participant computes image features."""

    name: str
    is_from_hub: bool
    sha256: str
    settings: dict[str, Any]
    features: int
    """Number of features per image."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Plan:
    """The participants, the backbone and the labels of a run."""

    format: str
    name: str
    """Name of the run, which is also the id of the agreement that approves the plan."""
    participants: tuple[Participant, ...]
    """Sorted by member."""
    labels: tuple[str, ...]
    min_scans: int
    """Minimum size of a group. Scans are contributed only in groups, so that none can be singled out."""
    backbone: PlannedBackbone
    pixels: int
    """Pixel count to which larger images are scaled down."""
    coordinator: str
    """Id of the member that fits the classifier from the total of the sums."""
    address: str
    """The coordinator's address, as `HOST:PORT`."""
    certificate: str
    """The only TLS certificate that participants trust."""

    def __post_init__(self) -> None:
        members = self.members
        labels = self.labels
        features = self.backbone.features
        backbone_text = self.backbone.name + self.backbone.sha256
        rules = {
            f"the format must be {FORMAT}": self.format in (FORMAT, "precinto/federation-plan/1"),
            "the name must be 1 to 32 lower-case letters, digits and hyphens": re.fullmatch(
                r"[a-z0-9][a-z0-9-]{0,31}", self.name
            ),
            f"a run has 2 to {MAX_PARTICIPANTS} participants": 1 < len(members) <= MAX_PARTICIPANTS,
            "each member must be listed once, in alphabetical order": members == sorted(set(members)),
            "two participants have the same key": len({it.key for it in self.participants}) == len(members),
            "the coordinator must be a participant": self.coordinator in members,
            f"a run has 1 to {MAX_LABELS} labels": 0 < len(labels) <= MAX_LABELS,
            "each label must be listed once": len(set(labels)) == len(labels),
            "a label must be a code of the label table": all(
                re.fullmatch(r"[A-Za-z0-9./_:-]{1,64}", it) for it in labels
            ),
            f"a scan must be hidden among at least {MIN_SCANS}": self.min_scans >= MIN_SCANS,
            f"the limit is {MAX_FEATURES} features, not {features}": 0 < features <= MAX_FEATURES,
            "the backbone's name is not plain text": backbone_text.isprintable(),
            "the image size is out of range": MIN_SIDE**2 <= self.pixels <= MAX_SHRUNK_PIXELS,
        }
        if broken_rules := [rule for rule, is_met in rules.items() if not is_met]:
            raise ValueError(broken_rules[0])
        split_address(self.address)
        coordinator = self.participants[members.index(self.coordinator)]
        certificate = x509.load_pem_x509_certificate(self.certificate.encode("ascii"))
        if certificate.public_key() != coordinator.public_key():
            raise ValueError("the certificate does not have the coordinator's key")

    @classmethod
    def read(cls, path: Path) -> Plan:
        """Reads and validates a plan."""
        return decode(cls, read_file(path), f"{path}: is not a valid plan")

    @property
    def digest(self) -> str:
        """SHA-256 of the plan's canonical JSON.

        Changing the file's line endings or spacing does not affect it.
        """
        return hashlib.sha256(encode(self)).hexdigest()

    @property
    def members(self) -> list[str]:
        """The ids of the participants."""
        return [it.member for it in self.participants]

    @property
    def is_secure(self) -> bool:
        """Whether the sums are masked.

        Masks are useless with two members, because each can subtract its own sums from the total.
        """
        return len(self.participants) >= _MIN_SECURE_PARTICIPANTS

    def check_participant(self, own: Participant) -> None:
        """Refuses the plan unless it lists `own`, which is the caller's member with its public key."""
        if own.member not in self.members:
            raise TrainingError(f"{own.member} is not a participant of the run {self.name}")
        if own not in self.participants:
            raise TrainingError(
                f"the plan has another key for {own.member}; do not approve or join this run"
            )

    def describe(self) -> str:
        """Returns the plan in words."""
        rows = {
            "Run": self.name,
            "Participants": ", ".join(self.members),
            "Coordinator": f"{self.coordinator} at {self.address}",
            "Labels": ", ".join(self.labels),
            "Backbone": f"{self.backbone.name} ({self.backbone.sha256}), {self.pixels / 1e6:g} megapixels",
            "Sums": f"of features and their squares, over fixed groups of {self.min_scans} scans or more",
            "Aggregation": "secure" if self.is_secure else "NOT secure: the coordinator sees all sums",
            "Digest": self.digest,
        }
        return "\n".join(f"{name:<14}{value}" for name, value in rows.items())


def split_address(address: str) -> tuple[str, int]:
    """Returns the host and the port."""
    match = re.fullmatch(r"([A-Za-z0-9.-]{1,253}|\[[0-9A-Fa-f:]+\]):([0-9]{1,5})", address)
    if not match or not 0 < int(match[2]) <= _MAX_PORT:
        raise ValueError(f"the address {address!r} is not of the form HOST:PORT")
    return match[1].strip("[]"), int(match[2])
