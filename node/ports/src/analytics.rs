//! `AnalyticsPort`: training data, scoring and the evaluation of risk models.

use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc};

use precinto_protocol::{
    aeo::Date,
    hash::Hash,
    records::{Month, RecordId, Version},
};
use precinto_records::{Declaration, Facts};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{port::PortFuture, search::HitRateRow};

/// Training data and scoring at a node.
pub trait AnalyticsPort: Send + Sync + 'static {
    /// Returns a page of the control results that the node's member may use for training.
    fn training_results(&self, query: ResultsQuery) -> PortFuture<'_, ResultsPage>;

    /// Scores declarations, using hit rates computed from the current control results.
    fn score(&self, request: ScoreRequest) -> PortFuture<'_, Scores>;

    /// Returns a number from 0 to 1 for each reference of a declaration, which decides the random
    /// controls. The number is the same at all nodes of the member, and nobody else can predict it.
    fn random_values(&self, references: Vec<String>) -> PortFuture<'_, Vec<f64>>;

    /// Compares a risk model's training data with the results that may be used now.
    fn model_health(&self, id: RecordId) -> PortFuture<'_, ModelHealth>;

    /// Describes the fields that have vanished from the arriving declarations, if there are any.
    fn vanished_fields(&self) -> Option<String>;

    /// Tests one or two risk models on the member's own control results.
    fn evaluate(&self, query: EvaluationQuery) -> PortFuture<'_, serde_json::Value>;

    /// Returns the exchange rates and HS correlations that the member's models use.
    fn tables(&self) -> PortFuture<'_, serde_json::Value>;

    /// Checks that the member's nodes can score with a registered model, before its activation.
    fn check_model(&self, id: RecordId) -> PortFuture<'_, ()>;

    /// Checks that a registered model is external, which means that it runs outside the node.
    fn check_external(&self, id: RecordId) -> PortFuture<'_, ()>;

    /// Checks the model card of an external model. The card comes with an uploaded manifest, which
    /// lists the training records. The member must be allowed to train on each of them. Also
    /// refuses a built-in model's thresholds while a sibling could not read them.
    fn check_card(&self, card: String) -> PortFuture<'_, ()>;

    /// Returns the hit rates of one member or of all, and whether the node has counted all results.
    /// The rates are complete from `first_month` on.
    fn hit_rates(
        &self,
        member: Option<String>,
        first_month: Month,
    ) -> PortFuture<'_, (Vec<HitRateRow>, bool)>;
}

/// A query for a page of training data.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResultsQuery {
    /// Owner of the results; all members if `None`.
    pub member: Option<String>,
    /// Public months of the controls.
    pub months: RangeInclusive<Month>,
    /// Cursor from the previous page.
    pub after: Option<String>,
    /// Maximum number of results.
    pub limit: usize,
    /// Whether the page omits the documents, so that each `TrainingResult::document` is `None`.
    pub omits_documents: bool,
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
    /// The agreement that allows training; `None` if the node's member owns the result.
    pub agreement: Option<String>,
    /// Whether the agreement shares only the controls that had a finding. Such a result is excluded
    /// from hit rates.
    pub findings_only: bool,
    /// The document without the fields that the agreement withholds; `None` if the query leaves
    /// documents out.
    pub document: Option<String>,
}

/// A request for an evaluation.
#[derive(Clone, PartialEq, Debug)]
pub struct EvaluationQuery {
    /// Name of the model; the active model if both this and `manifest` are `None`.
    pub model: Option<String>,
    /// Digest of the uploaded manifest of an external model that is not registered yet.
    pub manifest: Option<Hash>,
    /// The external model's scores, by the reference of the member's control result. They replace
    /// the scores that the results have.
    pub scores: Option<BTreeMap<String, f64>>,
    /// Name of a second model to compare with.
    pub comparison_model: Option<String>,
    /// First day of the controls.
    pub from: Option<Date>,
    /// Last day of the controls.
    pub until: Option<Date>,
}

/// The result of this node's test of a model, using the controls carried out since the model was
/// trained.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ModelStanding {
    /// `works`, `too-few-cases`, `not-better-than-random` or `worse-than-card`. It is `pending`
    /// while the node tests the model on new results, and `unknown` if the test failed, or runs
    /// only on request.
    #[schema(example = "works")]
    pub verdict: &'static str,
    /// The verdict and its figures in English.
    pub summary: String,
    /// The AUC on the newest controls, as a decimal number; absent with too few cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "0.8512")]
    pub auc: Option<String>,
}

/// A request for scores.
#[derive(Clone, PartialEq, Debug)]
pub struct ScoreRequest {
    /// Name of the model; the active model if `None`.
    pub model: Option<String>,
    /// The declarations, including those that cannot be scored.
    pub declarations: Arc<[Declaration]>,
    /// Maximum number of reasons for each score.
    pub max_reasons: usize,
}

/// The response to a [`ScoreRequest`].
#[derive(Clone, PartialEq, Debug)]
pub struct Scores {
    /// Name of the model.
    pub model: String,
    /// Number of control results from which the rates were computed.
    pub result_count: u64,
    /// Warnings about the model, the tables that it uses, and the declarations as a whole.
    pub warnings: Vec<ModelWarning>,
    /// Whether the model still works.
    pub since_training: ModelStanding,
    /// The score of each declaration, in order; `None` if its faults prevent a score.
    pub scores: Vec<Option<DeclarationScore>>,
}

/// The score of a declaration.
#[derive(Clone, PartialEq, Debug)]
pub struct DeclarationScore {
    /// Score of the riskiest line, from 0 to 1.
    pub score: f64,
    /// Number of that line.
    pub line: u16,
    /// The reasons, the strongest first.
    pub reasons: Vec<ScoreReason>,
    /// The score for each threat, and caveats about the scores.
    pub details: ScoreDetails,
}

/// A declaration's score for each threat, and caveats about its scores.
#[derive(Clone, PartialEq, Debug)]
pub struct ScoreDetails {
    /// One score for each threat that the model predicts.
    pub threats: Vec<ThreatAnswer>,
    /// The money at stake.
    pub at_stake: Option<MoneyAtStake>,
    /// Fields that the model relies on, but that are missing from at least one line.
    pub absent_fields: Vec<&'static str>,
    /// Fields that the declaration has, but that cannot be compared with earlier control results.
    pub unchecked_fields: Vec<&'static str>,
    /// Whether the hit rates include controls dated after the declaration.
    pub uses_later_results: bool,
}

/// The score of a declaration for one threat.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ThreatAnswer {
    /// `revenue`, `restricted`, `narcotics`, `weapons` or `serious`.
    pub threat: &'static str,
    /// Score of the riskiest line for this threat, from 0 to 1.
    pub score: f64,
    /// Number of that line.
    pub line: u16,
    /// The features that affected this score most, the strongest first. Only findings of this
    /// threat are counted in them.
    pub reasons: Vec<ScoreReason>,
    /// For `revenue`: up to three HS codes that past controls found in goods declared with this
    /// line's code.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub found_codes: Vec<String>,
}

/// The expected recovery, summed over the declaration's lines. For each line, it is the revenue
/// score, times the line's value, times the share of the value that past findings recovered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct MoneyAtStake {
    /// The amount, as a decimal number.
    #[schema(example = "1234.50")]
    pub amount: String,
    /// The model's currency, or that of the declaration if there is no exchange rate.
    pub currency: String,
    /// Always `value`. Only amounts of one currency are comparable.
    pub basis: &'static str,
}

/// A model's training data, compared with the control results that may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ModelHealth {
    /// Number of records that the model was trained on.
    pub records: u64,
    /// Number of those that are withdrawn, erased, or no longer covered by an agreement.
    pub uncovered: u64,
    /// Number of those whose owner's retention period has ended. They are not in `uncovered`.
    #[schema(required = false)]
    pub expired: u64,
    /// Members whose control results now contribute to the hit rates, but were not in the training
    /// data.
    pub new_members: Vec<String>,
    /// Warnings: `not-better-than-random`, `worse-than-card`, `scores-not-recorded`,
    /// `not-evaluated`, `random-among-the-rest`, `unchecked-draw`, `unconfirmed-draw`,
    /// `uncovered-data`, `expired-data`, `new-members`, `thin-window`, `vanished-fields`,
    /// `outdated-stand-in`. The last one replaces the card's `not-better-than-random`.
    pub warnings: Vec<ModelWarning>,
    /// Whether the model still works.
    #[schema(required = false)]
    pub since_training: ModelStanding,
}

/// A warning about a model.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ModelWarning {
    /// Stable code (docs/reference/MODELS.md).
    #[schema(example = "uncovered-data")]
    pub code: String,
    /// Explanation in English.
    pub message: String,
}

/// Contribution of one feature to a score.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ScoreReason {
    /// Name of the feature (docs/reference/MODELS.md).
    #[schema(example = "rate_exporter_hs6")]
    pub feature: &'static str,
    /// TreeSHAP contribution to the log-odds of the score. A positive contribution raises the
    /// score.
    pub contribution: f64,
    /// Value of the feature; absent if the declaration lacks the fields for it.
    pub value: Option<f64>,
    /// The currency, if the feature is the logarithm of an amount of money. If `value` is absent,
    /// there was no exchange rate to this currency.
    pub currency: Option<String>,
    /// Present if the feature is a rate that counts only the controls of one direction: `import`,
    /// `export` or `transit`.
    pub direction: Option<&'static str>,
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
