//! Training data and scores.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::Fault;

/// A query for training data.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ResultsQuery {
    /// Only the results of this member.
    pub member: Option<String>,
    /// The `next` value from the previous page.
    pub cursor: Option<String>,
    /// Whether to leave out the documents. The query then does not appear in the access reports
    /// that the results' owners receive.
    pub outline: bool,
    /// Whether the caller will store the results. The access reports then show an ordinary read
    /// instead of a training read.
    pub export: bool,
}

/// A page of training data.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ResultsAnswer {
    /// The results, by owner and id.
    pub results: Vec<TrainingResult>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
}

/// The newest version of a control result that may be used for training.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrainingResult {
    /// The owner.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// Version number.
    pub version: u32,
    /// Commitment of the version.
    pub commitment: String,
    /// Ledger time of the version, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The agreement that allows training; absent if the node's member owns the result.
    pub agreement: Option<String>,
    /// Whether the agreement shares only control results that have a finding. If so, do not use
    /// this result to compute rates of findings: the controls without a finding are missing, so the
    /// rates would be too high.
    pub findings_only: bool,
    /// The document without withheld fields; absent if [`ResultsQuery::outline`] was set.
    pub record: Option<Box<RawValue>>,
}

/// Scoring options. The node uses its default for each field that is `None`.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct ScoreOptions {
    /// Name of a registered model; default: the active model.
    pub model: Option<String>,
    /// Maximum number of reasons for each score; default 3.
    pub reasons: Option<usize>,
    /// Fraction of the declarations to select at random for inspection; default 0.05.
    pub random_share: Option<f64>,
}

/// The scores of a request.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ScoresAnswer {
    /// Name of the model.
    pub model: String,
    /// Number of control results from which the rates of findings are computed.
    pub results: u64,
    /// Number of declarations that were refused.
    pub refused: usize,
    /// One entry for each declaration, in the order of the request.
    pub scores: Vec<Score>,
}

/// The score of a declaration, or its validation errors.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Score {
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
    pub reasons: Vec<ScoreReason>,
    /// Validation errors of a refused declaration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
}

/// One feature's contribution to a score.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ScoreReason {
    /// Name of the feature.
    pub feature: String,
    /// TreeSHAP contribution to the log-odds; a positive one raises the score.
    pub contribution: f64,
    /// Value of the feature; absent if it is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// Number of controls from which the feature's rate is computed.
    pub controls: u64,
    /// Number of these controls that had a finding.
    pub findings: u64,
    /// Number of administrations that reported these findings.
    pub members: u64,
    /// The most frequent types of irregularities among these findings.
    pub irregularities: Vec<String>,
    /// The reason as a sentence.
    pub text: String,
}
