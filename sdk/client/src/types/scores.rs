//! Scores by threat, and the health of a model.

use serde::{Deserialize, Serialize};

use super::{Fault, ScoreReason};

/// The scores of a request, with the fields that [`ScoresAnswer`](super::ScoresAnswer) lacks.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DetailedScores {
    /// Name of the model.
    pub model: String,
    /// Number of control results from which the rates of findings are computed.
    pub results: u64,
    /// Number of declarations that were refused.
    pub refused: usize,
    /// Warnings about the model and the tables that it uses.
    #[serde(default)]
    pub warnings: Vec<ModelWarning>,
    /// The model's performance on the controls since it was trained; `None` from a node of an
    /// earlier release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_training: Option<ModelStanding>,
    /// One entry for each declaration, in the order of the request.
    pub scores: Vec<DetailedScore>,
}

/// The scores of a declaration, or its validation errors.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct DetailedScore {
    /// The declaration's reference; absent if the declaration was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Score of the riskiest line, from 0 to 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub score: Option<f64>,
    /// Line number of the riskiest line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u16>,
    /// Whether the declaration is selected at random for inspection.
    pub random: bool,
    /// The features that moved the score most, the strongest first.
    pub reasons: Vec<DetailedReason>,
    /// The score of each threat for which the model has a separate output (head).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub threats: Vec<ThreatScore>,
    /// The revenue at risk, if the model scores the threat `revenue`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_stake: Option<AtStake>,
    /// Fields on which the model relies, and which the declaration lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<String>,
    /// Fields that the declaration has, but that cannot be compared with earlier control results.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unchecked: Vec<String>,
    /// Whether the score is based on controls that took place after the day of the declaration.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub later_results: bool,
    /// Validation errors of a refused declaration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
}

/// One feature's contribution to a score.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DetailedReason {
    /// The feature, its contribution and its evidence.
    #[serde(flatten)]
    pub reason: ScoreReason,
    /// The currency, if the feature's value is the logarithm of an amount of money.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
}

/// The score of a declaration for one threat.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ThreatScore {
    /// `revenue`, `restricted`, `narcotics`, `weapons` or `serious`.
    pub threat: String,
    /// Score of the riskiest line for this threat, from 0 to 1.
    pub score: f64,
    /// Line number of the riskiest line.
    pub line: u16,
    /// The features that moved this score most, the strongest first.
    pub reasons: Vec<DetailedReason>,
    /// For the threat `revenue`: the HS codes that inspections found to be correct for goods that
    /// had been declared under this line's HS code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found_codes: Vec<String>,
}

/// The expected revenue at risk, summed over a declaration's lines. For each line, three numbers
/// are multiplied: the line's score for the threat `revenue`, the line's value, and the share of
/// the goods' value that customs recovered in past findings.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AtStake {
    /// The amount, as a decimal number.
    pub amount: String,
    /// The currency of the amount.
    pub currency: String,
    /// The basis of the amount: `value`. Nodes of earlier releases may also return `taxes`. Only
    /// amounts with the same currency and basis are comparable.
    pub basis: String,
}

/// A model's training data, compared with the control results that the agreements currently allow
/// for training.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ModelHealth {
    /// Records that the model was trained on.
    pub records: u64,
    /// Number of these records that are withdrawn, erased, or no longer covered by an agreement.
    pub uncovered: u64,
    /// Members whose control results now contribute to the rates of findings, but were not in the
    /// training data.
    pub new_members: Vec<String>,
    /// Warnings for the approvers and users of the model.
    pub warnings: Vec<ModelWarning>,
    /// The model's performance on the controls since it was trained; `None` from a node of an
    /// earlier release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_training: Option<ModelStanding>,
}

/// The result of the node's test of a model. The test uses the controls carried out since the model
/// was trained.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ModelStanding {
    /// `works`, `too-few-cases`, `not-better-than-random`, `worse-than-card`, `pending` or
    /// `unknown`.
    pub verdict: String,
    /// The verdict and its figures in English.
    pub summary: String,
    /// The AUC on the newest controls, as a decimal number; `None` with too few cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auc: Option<String>,
}

/// The models and the period of an evaluation.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct EvaluationOptions {
    /// Name of the model to test, as registered with the node; default: the active model.
    pub model: Option<String>,
    /// Name of a second model, which is tested on the same cases.
    pub against: Option<String>,
    /// First day of the controls, `YYYY-MM-DD`.
    pub from: Option<String>,
    /// Last day of the controls.
    pub until: Option<String>,
}

/// A warning about a model.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ModelWarning {
    /// Stable code.
    pub code: String,
    /// Explanation.
    pub message: String,
}
