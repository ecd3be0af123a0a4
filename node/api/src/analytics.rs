//! What the HTTP API needs of a node's analytics.

use precinto_protocol::records::{RecordId, Version};
use precinto_records::{Facts, Problem};
use serde::Serialize;
use utoipa::ToSchema;

use crate::port::PortFuture;

/// Training data and scoring at a node.
pub trait AnalyticsPort: Send + Sync + 'static {
    /// Returns a page of the control results that the node's member may use for training.
    fn results(&self, query: ResultsQuery) -> PortFuture<'_, ResultsPage>;

    /// Scores declarations with live rates.
    fn score(&self, request: ScoreRequest) -> PortFuture<'_, Scores>;

    /// Checks that this node can score with a registered model.
    fn check_model(&self, id: RecordId) -> PortFuture<'_, ()>;
}

/// A query for a page of training data.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResultsQuery {
    /// Owner of the results; all members if `None`.
    pub member: Option<String>,
    /// Cursor from the previous page.
    pub after: Option<String>,
    /// Most results on the page.
    pub limit: usize,
    /// Whether documents are left out.
    pub outline: bool,
}

/// A page of training data.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResultsPage {
    /// The results, by owner and id.
    pub results: Vec<TrainingResult>,
    /// Cursor of the next page; `None` after the last.
    pub next: Option<String>,
}

/// A control result that may be used for training.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TrainingResult {
    /// The newest version.
    pub version: Version<Facts>,
    /// The agreement that allows training; `None` for an own result.
    pub agreement: Option<String>,
    /// Whether the agreement shares findings only.
    pub findings_only: bool,
    /// The document without the fields that the agreement withholds; `None` in an outline.
    pub document: Option<String>,
}

/// A request for scores.
#[derive(Clone, PartialEq, Debug)]
pub struct ScoreRequest {
    /// Name of the model; the active model if `None`.
    pub model: Option<String>,
    /// The declarations as JSON texts, not yet validated.
    pub declarations: Vec<String>,
    /// Most reasons for each score.
    pub reasons: usize,
    /// Share of the declarations that is marked for a random control, from 0 to 1.
    pub random_share: f64,
}

/// The response to a [`ScoreRequest`].
#[derive(Clone, PartialEq, Debug)]
pub struct Scores {
    /// Name of the model.
    pub model: String,
    /// Control results behind the rates.
    pub results: u64,
    /// The score or the validation errors of each declaration, in order.
    pub scores: Vec<Result<Scored, Vec<Problem>>>,
}

/// The score of a declaration.
#[derive(Clone, PartialEq, Debug)]
pub struct Scored {
    /// The declaration's reference.
    pub reference: String,
    /// Score of the riskiest line, from 0 to 1.
    pub score: f64,
    /// Number of that line.
    pub line: u16,
    /// Whether the declaration is drawn for a random control.
    pub random: bool,
    /// The reasons, the strongest first.
    pub reasons: Vec<ScoreReason>,
}

/// Contribution of one feature to a score.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ScoreReason {
    /// Name of the feature (docs/ANALYTICS.md).
    #[schema(example = "rate_exporter_hs6")]
    pub feature: &'static str,
    /// TreeSHAP contribution to the log-odds of the score. A positive contribution raises the score.
    pub contribution: f64,
    /// Value of the feature; absent if the declaration lacks the fields for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// Number of controls on which a rate is based; 0 for features that are not rates.
    pub controls: u64,
    /// Number of these controls that had a finding.
    pub findings: u64,
    /// Number of administrations that made these findings.
    pub members: u64,
    /// The most frequent types of irregularities among these findings, at most three.
    pub irregularities: Vec<String>,
    /// The reason as an English sentence.
    pub text: String,
}
