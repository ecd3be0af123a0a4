//! The model card: the record that describes a risk model, its training and its test results.
//!
//! `schemas/records/model/7.json` is its schema.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Currency, Threat};

/// Description of one model.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Card {
    /// Name of the model, such as `risk/3`.
    pub reference: String,
    /// Time of training or import, RFC 3339.
    pub trained: String,
    /// Software that trained the model.
    pub engine: String,
    /// The [`FEATURE_VERSION`](crate::FEATURE_VERSION) that the model was trained on.
    pub feature_version: u64,
    /// The months of the model's [`Window`](crate::Window); `None` if the model uses all results.
    pub window: Option<u16>,
    /// Size of the model.
    pub parameters: ModelSize,
    /// The file that contains the trees.
    pub file: File,
    /// The training manifest: the list of the records that the model was trained on.
    pub manifest: File,
    /// Root of the manifest's Merkle tree.
    pub manifest_root: String,
    /// SHA-256 of the feature table of an imported model.
    pub table: Option<String>,
    /// The training data.
    pub data: Data,
    /// Features that the model uses, the most important first.
    pub importance: Vec<Importance>,
    /// The evaluation; `None` if the model could not be evaluated.
    pub evaluation: Option<Evaluation>,
    /// The currency of the model's amounts; `None` if the training data has no declared values.
    pub currency: Option<Currency>,
    /// The random controls on which the scores are calibrated, if there were enough.
    pub calibration: Option<Calibration>,
    /// The scores that select a share of the declarations; `None` on a card of an earlier release.
    pub thresholds: Option<Thresholds>,
    /// The model's heads: additional sets of trees that each score one threat.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub threats: Vec<ThreatCard>,
    /// Warnings for the approver.
    pub warnings: Vec<Warning>,
}

/// The member's random controls of goods in the training data.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Calibration {
    /// Number of controls.
    pub controls: u64,
    /// Controls with a finding.
    pub findings: u64,
}

/// The model's overall scores that select a share of all declarations.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Thresholds {
    /// Number of the newest test cases that represent all declarations, such as random controls.
    pub cases: u64,
    /// The thresholds for 1, 2, 5 and 10 %, without those for which the cases are too few.
    pub budgets: Vec<Threshold>,
}

/// The score that comes closest to selecting a share of the declarations.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Threshold {
    /// The wanted share, in percent.
    pub percent: u8,
    /// The lowest score that is selected.
    pub score: Figure,
    /// The share of the cases that is selected. It differs from `percent` if many scores are equal.
    pub share: Estimate,
}

/// Description of the head (set of trees) that scores one threat.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ThreatCard {
    /// The threat.
    pub threat: Threat,
    /// Results in the training data with a finding of this threat.
    pub findings: u64,
    /// Features that the head uses, the most important first.
    pub importance: Vec<Importance>,
    /// The evaluation; `None` unless the test cases include some with this threat and some without.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<ThreatEvaluation>,
}

/// Evaluation of a head. It uses the same test cases as the evaluation of the overall score.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ThreatEvaluation {
    /// Number of test cases.
    pub cases: u64,
    /// Test cases with a finding of this threat.
    pub findings: u64,
    /// Metrics of the head.
    pub metrics: Metrics,
    /// For comparison: metrics of the model's single overall score on this threat.
    pub single: Metrics,
}

/// Size and learning rate of a model.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ModelSize {
    /// Number of trees.
    pub trees: usize,
    /// Greatest depth of a tree.
    pub depth: usize,
    /// Learning rate; unknown for an imported model.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub learning_rate: Option<Figure>,
}

/// A file in the vault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct File {
    /// SHA-256, hexadecimal.
    pub sha256: String,
    /// Size in bytes.
    pub bytes: u64,
    /// Media type.
    pub media_type: String,
}

/// Summary of the training data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Data {
    /// Day of the first control.
    pub from: String,
    /// Day of the last control.
    pub until: String,
    /// Labelled results by member and agreement.
    pub sources: Vec<Source>,
    /// Results left out because they have no label.
    pub unlabelled: u64,
    /// Results left out because their agreement shares only the controls that had a finding.
    pub findings_only: u64,
    /// Number of controls that were selected without regard to risk: at random, or in a campaign.
    pub unbiased_controls: u64,
    /// Number of `unbiased_controls` that had a finding.
    pub unbiased_findings: u64,
    /// Past results that were imported later. Each is assumed to have been known on the day after
    /// its control.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub assumed_known: u64,
    /// Fields that are ignored because their presence depends on the outcome, sorted by member.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignored_fields: Vec<IgnoredField>,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// A field of one member's results.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IgnoredField {
    /// Owner of the results.
    pub member: String,
    /// Name of the field.
    pub field: String,
}

/// The results of one member under one agreement.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Source {
    /// Owner of the results.
    pub member: String,
    /// The agreement; `None` for the results of the member that trained the model.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
    /// Number of control results.
    pub results: u64,
    /// Number of labelled goods lines in these results.
    pub rows: u64,
    /// Number of consignments with a finding. Feature version 2 counts results instead, and version
    /// 1 counts lines.
    pub findings: u64,
}

/// A feature's share of the total gain: the improvement that all splits of the trees achieve.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Importance {
    /// Name of the feature.
    pub feature: String,
    /// Share, from 0 to 1.
    pub share: Figure,
}

/// Evaluation on the newest 25 % of the member's own results.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Evaluation {
    /// First day of the test period.
    pub from: String,
    /// Source of the labels: `controls` (the findings of controls), or `truth` (the known labels of
    /// sample data).
    pub basis: String,
    /// Number of test cases.
    pub cases: u64,
    /// Number of irregular test cases.
    pub findings: u64,
    /// Number of test cases that a model selected.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub model_selected: u64,
    /// The model first, then its baselines.
    pub methods: Vec<Performance>,
    /// The benefit of partners' data: the metrics of [`Method::Pooled`] minus those of
    /// [`Method::Local`]. `None` without a local model.
    pub gain: Option<Metrics>,
    /// The model's performance on subsets of the test cases.
    pub segments: Vec<Segment>,
    /// The model's performance on the random controls among the test cases; `None` if the basis is
    /// `truth`.
    pub random: Option<RandomControls>,
    /// The duties and taxes that each ranking recovers; `None` if the model has no revenue head or
    /// no amounts were recovered.
    pub money: Option<Recovered>,
}

/// The model's performance on random controls, which are representative of all declarations.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RandomControls {
    /// Number of test cases.
    pub cases: u64,
    /// Number of irregular test cases.
    pub findings: u64,
    /// Number of further random controls that were drawn only from what a model had left.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub left_out: u64,
    /// Mean of the scores; 0 without cases.
    pub mean_score: Figure,
    /// Whether the tested holdout model lacks the calibration that the card's model has, so that
    /// `mean_score` does not describe the card's model.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uncalibrated: bool,
    /// The metrics; `None` if there are too few findings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics: Option<Metrics>,
}

/// The recovered duties and taxes of the test cases.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Recovered {
    /// The currency in which the amounts are compared. Amounts without an exchange rate are left
    /// out.
    pub currency: Currency,
    /// Test cases with a recovered amount.
    pub findings: u64,
    /// The shares of the total amount that are recovered if the top 1, 2, 5 and 10 % of the cases
    /// are inspected.
    pub budgets: Vec<RecoveredShares>,
}

/// The share of the total recovered amount that comes from the top cases, for each of three
/// rankings.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RecoveredShares {
    /// The share of the cases that is inspected, in percent.
    pub percent: u8,
    /// The share of the amount when cases are ranked by the money at stake.
    pub at_stake: Figure,
    /// The share of the amount when cases are ranked by the revenue score.
    pub score: Figure,
    /// The share of the amount when cases are ranked by the declared value alone.
    pub value: Figure,
}

/// A way to select consignments.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// The model, trained on all usable results.
    Pooled,
    /// A model of the same size, trained on the member's own results.
    Local,
    /// The rate of findings of the HS subheading and origin.
    HsOrigin,
    /// The earlier outcome of the same HS subheading, departure, origin and mass.
    Lookup,
    /// Random choice.
    Random,
}

/// The performance of one method.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Performance {
    /// The method.
    pub method: Method,
    /// Its metrics.
    pub metrics: Metrics,
    /// Recall at 2, 4, ..., 100 % of the cases.
    pub curve: Vec<Figure>,
}

/// Metrics of a ranking.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Metrics {
    /// Area under the ROC curve.
    pub auc: Estimate,
    /// Metrics at 1, 2, 5 and 10 % of the cases.
    pub budgets: Vec<Budget>,
}

/// Metrics when the top share of the cases is inspected.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Budget {
    /// The share, in percent.
    pub percent: u8,
    /// Share of the selected cases that is irregular.
    pub precision: Estimate,
    /// Share of the irregular cases that is selected.
    pub recall: Estimate,
}

/// A value with its 95 % confidence interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub struct Estimate {
    /// The value on the test cases.
    pub value: Figure,
    /// Lower end.
    pub low: Figure,
    /// Upper end.
    pub high: Figure,
}

/// The model's performance on a subset of the test cases.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Segment {
    /// `origin`, `unbiased` (random and campaign controls) or `unseen` (cases for which
    /// [`Method::Lookup`] has no earlier outcome).
    pub kind: String,
    /// The country, if `kind` is `origin`.
    pub origin: Option<String>,
    /// Number of test cases.
    pub cases: u64,
    /// Number of irregular test cases.
    pub findings: u64,
    /// Cases among the top 5 % of all scores.
    pub selected: u64,
    /// AUC; `None` unless some cases are irregular and some are not.
    pub auc: Option<Figure>,
}

/// A warning for the approver.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Warning {
    /// Stable code.
    pub code: String,
    /// Explanation.
    pub message: String,
}

impl Warning {
    /// Creates a warning.
    pub fn new(code: &str, message: impl Into<String>) -> Warning {
        Warning { code: code.into(), message: message.into() }
    }
}

/// A number from -1 to 1. Records contain no floating-point numbers, so it is stored as text.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Figure(pub f64);

impl From<Figure> for String {
    fn from(figure: Figure) -> String {
        format!("{:.4}", figure.0)
    }
}

impl TryFrom<String> for Figure {
    type Error = std::num::ParseFloatError;

    fn try_from(text: String) -> Result<Figure, Self::Error> {
        text.parse().map(Figure)
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.2} ({:.2} to {:.2})", self.value.0, self.low.0, self.high.0)
    }
}

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Method::Pooled => "This model",
            Method::Local => "Own data only",
            Method::HsOrigin => "Rate of HS code and origin",
            Method::Lookup => "Lookup (leak check)",
            Method::Random => "Random choice",
        })
    }
}

impl Card {
    /// Returns the card without the figures that need the schema `model/7`; `None` if the model has
    /// a window, which no earlier schema can state.
    pub fn for_earlier_schema(&self) -> Option<Card> {
        let mut card = Card { thresholds: None, ..self.clone() };
        if let Some(evaluation) = &mut card.evaluation {
            evaluation.model_selected = 0;
            evaluation.random.iter_mut().for_each(|it| (it.left_out, it.uncalibrated) = (0, false));
        }
        card.window.is_none().then_some(card)
    }
}

impl Metrics {
    /// Returns the metrics for inspecting the top `percent` % of the cases.
    pub fn at_percent(&self, percent: u8) -> Option<&Budget> {
        self.budgets.iter().find(|it| it.percent == percent)
    }
}

impl Evaluation {
    /// Returns the performance of a method, if it was evaluated.
    pub fn performance_of(&self, method: Method) -> Option<&Performance> {
        self.methods.iter().find(|it| it.method == method)
    }
}
