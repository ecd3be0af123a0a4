"""Scores and registered models, as a node returns them."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import Any, TypedDict

from precinto.errors import PrecintoError, Retry
from precinto.records.types import Fault, Record


class ScoreOptions(TypedDict, total=False):
    """Options of scoring."""

    model: str
    """Name of a registered model of any status; default: the active model."""
    reasons: int
    """Most reasons for each score: 0 to 20, default 3. Scoring without reasons is much faster."""
    random_share: float
    """Share of the declarations to draw for a random control: 0 to 1, default 0.05."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Reason:
    """One feature's part in a score."""

    feature: str
    contribution: float
    """TreeSHAP contribution to the log-odds of the score. A positive contribution raises the score."""
    value: float | None
    """Value of the feature; `None` if the declaration lacks the fields for it."""
    controls: int
    """Number of controls behind a rate; 0 for other features."""
    findings: int
    """Number of these controls with a finding."""
    members: int
    """Number of administrations that made these findings."""
    irregularities: tuple[str, ...]
    """The most frequent types of irregularities among these findings, at most three."""
    text: str
    """The reason as an English sentence."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    """The score of a declaration."""

    reference: str
    """The declaration's reference."""
    score: float
    """Score of the riskiest line, from 0 to 1. Scores rank declarations; they are not probabilities."""
    line: int
    """Number of the riskiest line."""
    random: bool
    """Whether the declaration is drawn for a random control, whatever its score."""
    reasons: tuple[Reason, ...]
    """The features that moved the score most, the strongest first."""
    model: str
    """Name of the model. Cite it as `selection.model` in the control result."""
    results: int
    """Number of control results behind the rates."""


@dataclass(frozen=True, slots=True, kw_only=True)
class InvalidDeclaration:
    """A declaration that the node refused to score."""

    faults: tuple[Fault, ...]
    """The validation errors."""


class ModelStatus(StrEnum):
    """Stage in the life cycle of a model, in the order of the ledger's numbers."""

    CANDIDATE = "candidate"
    """Registered and never activated."""
    ACTIVE = "active"
    """Approved by a second person; the member's nodes score with this model by default."""
    RETIRED = "retired"
    """Taken out of use, or replaced by another model."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Model(Record):
    """A version of a model's record. Each change of status is a new version with the same card."""

    status: ModelStatus

    @property
    def card(self) -> dict[str, Any]:
        """The model card (schemas/records/model); figures are decimal strings.

        The card of an image classifier has `classifier` instead of `parameters`, `data` and `evaluation`.
        """
        if self.document is None:
            detail = f"the card of model {self.id} has not reached this node"
            hint = "Try again later, or use the node at which the model was registered."
            raise PrecintoError("file-not-here", detail, hint, retry=Retry.LATER)
        return self.document

    @property
    def name(self) -> str:
        """Name of the model, such as `risk/2`."""
        return str(self.card["reference"])
