"""Scores and registered models, as a node returns them."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Any, TypedDict

from precinto.errors import PrecintoError, Retry
from precinto.records.types import Fault, Record
from precinto.register_types import Screening


class ScoreOptions(TypedDict, total=False):
    """Options of scoring."""

    model: str
    """Name of a registered model of any status; default: the active model."""
    reasons: int
    """Maximum reasons per score: 0 to 20, default 3. Scoring without reasons is much faster."""
    random_share: float
    """Share of the declarations to select at random for an inspection: 0 to 1, default 0.05."""
    screening: str
    """`required`: wait until the node can screen, and add the operators' eligibility. `off`: no screening,
    as for past declarations. By default, a node that cannot screen yet only warns `not-screened`.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Reason:
    """One feature's part in a score."""

    feature: str
    contribution: float
    """TreeSHAP contribution to the log-odds of the score. A positive contribution raises the score."""
    value: float | None
    """Value of the feature; `None` if the declaration lacks the fields for it."""
    controls: int
    """If the feature is a rate of findings, the number of controls (inspections) that it was computed from;
    0 for other features. The `recent_*` features give older controls less weight.
    """
    findings: int
    """Number of these controls with a finding."""
    members: int
    """Number of administrations that made these findings."""
    irregularities: tuple[str, ...]
    """The most frequent types of irregularities among these findings, at most three."""
    text: str
    """The reason as an English sentence."""
    currency: str | None = None
    """Currency of a feature that is an amount of money."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ThreatScore:
    """The score of a declaration for one threat."""

    threat: str
    """`revenue`, `restricted` (prohibited and restricted goods), `narcotics`, `weapons` or `serious`."""
    score: float
    """Score of the riskiest line for this threat, from 0 to 1."""
    line: int
    """Number of that line."""
    reasons: tuple[Reason, ...] = ()
    """The strongest reasons. Their `findings` count only this threat."""
    found_codes: tuple[str, ...] = ()
    """For `revenue`: the HS codes to which earlier controls corrected the line's declared code."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AtStake:
    """The estimated money at stake.

    It is the product of the revenue score, the value of the goods, and the share of the value that was
    recovered after earlier findings.
    """

    amount: str
    """A decimal number, such as `1234.50`."""
    currency: str
    basis: str
    """The basis of the estimate: `value`. A node of an earlier release can also return `taxes`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ModelWarning:
    """A reason to doubt a model's scores."""

    code: str
    """Stable name of the cause, such as `uncovered-data` or `new-members`."""
    message: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ModelStanding:
    """The node's own test of a model on the controls since its training."""

    verdict: str
    """`works`, `too-few-cases`, `not-better-than-random`, `worse-than-card`, `pending` or `unknown`."""
    summary: str
    """The verdict and its metrics in English."""
    auc: str | None = None
    """The AUC on the newest controls, as a decimal number; `None` with too few cases."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ModelHealth:
    """Whether a risk model still works, and whether the member may still use its training data."""

    records: int
    """Number of control results that the model was trained on."""
    uncovered: int
    """Number of these results that were withdrawn, or that no agreement covers any more."""
    new_members: tuple[str, ...] = ()
    """Members whose control results count towards the node's risk rates, but were not in the training data.
    """
    warnings: tuple[ModelWarning, ...] = ()
    since_training: ModelStanding | None = None
    """Whether the model still works; `None` from a node of an earlier release."""
    expired: int = 0
    """Number of the training results whose retention period has ended. They are not in `uncovered`."""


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
    """Whether the declaration was selected at random for an inspection, whatever its score."""
    reasons: tuple[Reason, ...]
    """The features that moved the score most, the strongest first."""
    model: str
    """Name of the model. Cite it as `selection.model` in the control result."""
    results: int
    """Number of control results that the risk rates were computed from."""
    threats: tuple[ThreatScore, ...] = ()
    """One score for each threat that the model predicts separately."""
    at_stake: AtStake | None = None
    """The money at stake; `None` if the model does not score revenue, or no amounts are declared."""
    absent: tuple[str, ...] = ()
    """Fields that the model relies on and the declaration lacks, such as `origin`."""
    unchecked: tuple[str, ...] = ()
    """Declared fields that the node could not compare, such as a `value` without an exchange rate."""
    later_results: bool = False
    """Whether the score uses controls that took place after the declaration's day. If you test the model on
    past declarations, such scores make it look better than it is.
    """
    warnings: tuple[ModelWarning, ...] = ()
    """The warnings of `Models.health`, and those about the request's batch, such as `unknown-values`."""
    since_training: ModelStanding | None = None
    """Whether the model still works; `None` from a node of an earlier release."""
    screening: Screening | None = None
    """The findings, lookouts and withholdings that apply; `None` if the declaration was not screened."""
    invalid_values: tuple[Fault, ...] = ()
    """The invalid values that no model reads, such as a container's wrong check digit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class InvalidDeclaration:
    """A declaration that the node refused to score. It is still screened, and in the random draw."""

    faults: tuple[Fault, ...]
    """The validation errors that prevent a score."""
    reference: str | None = None
    """The declaration's reference; `None` if the reference is invalid."""
    random: bool = False
    """Whether the declaration was selected at random for an inspection."""
    screening: Screening | None = None
    """The findings, lookouts and withholdings that apply; `None` if the declaration was not screened."""
    invalid_values: tuple[Fault, ...] = ()
    """The further invalid values, which no model reads."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScreenedDeclaration:
    """The screening of a declaration, with its random draw and its score."""

    reference: str | None
    """The declaration's reference; `None` if the reference is invalid."""
    screening: Screening
    random: bool
    """Whether the declaration was selected at random for an inspection."""
    score: Score | None
    """The score; `None` if the declaration has `faults`, or if no model is active."""
    faults: tuple[Fault, ...] = ()
    """The validation errors that prevent a score."""
    invalid_values: tuple[Fault, ...] = ()
    """The invalid values that no model reads, such as a container's wrong check digit."""


class TrainingOptions(TypedDict, total=False):
    """Options of training. The defaults are those of `precinto model train`."""

    name: str
    """Name of the model, such as `risk`. The registry appends a number."""
    trees: int
    depth: int
    learning_rate: float
    incomplete: bool
    """Whether to continue although some partners' results have not arrived."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TrainingFailure:
    """The cause of a failed training job."""

    code: str
    """An error code of `precinto model train`, or `training-timeout` or `training-failed`."""
    message: str
    hint: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class TrainingJob:
    """The state of a training job at a node."""

    id: str
    status: str
    """`running`, `done`, `failed` or `cancelled`."""
    started: datetime
    started_by: str
    """The account that started the job, which is the model's author."""
    step: str
    """`waiting`, `reading`, `training` or `registering`."""
    done: int
    """Completed units of work of this step."""
    total: int | None
    """All units of work of this step; `None` if the number is unknown."""
    model: str | None
    """Name of the registered model, if the status is `done`."""
    error: TrainingFailure | None
    """The cause, if the status is `failed`."""


class ModelStatus(StrEnum):
    """Stage in the life cycle of a model.

    The first three values are in the order of their numeric codes on the ledger. `APPROVED` has no code.
    """

    CANDIDATE = "candidate"
    """Registered and never activated or approved."""
    ACTIVE = "active"
    """Approved by a second person; the member's nodes score with this model by default."""
    RETIRED = "retired"
    """Taken out of use, or replaced by another model."""
    APPROVED = "approved"
    """An external model that a second person approved. Several models can have this status."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Model(Record):
    """A version of a model's record. Each change of status is a new version with the same card."""

    status: ModelStatus

    @property
    def card(self) -> dict[str, Any]:
        """The model card (schemas/records/model); metrics are decimal strings.

        The card of an image classifier has `classifier` instead of `parameters`, `data` and `evaluation`.
        The card of an external model has `external`, and `evaluation` if it was registered with scores.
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
