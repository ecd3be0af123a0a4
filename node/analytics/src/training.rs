//! A member's training set: its rows, its manifest and its summary.

use std::collections::BTreeMap;

use precinto_protocol::{aeo::Date, proof::trace::TrainingRecord};

use crate::{
    ControlResult, FEATURES, Features, Model, ModelError, Parameters,
    card::{Data, Figure, Importance, Source, Warning},
    features::in_time_order,
};

/// Findings below which a model is unreliable.
const FEW_FINDINGS: u64 = 50;

/// A control result that may be used for training.
#[derive(Clone, Debug)]
pub struct Input {
    /// The version on the ledger.
    pub record: TrainingRecord,
    /// The agreement that allows training; `None` for an own result.
    pub agreement: Option<String>,
    /// Whether the agreement shares findings only. Such results would inflate every rate.
    pub findings_only: bool,
    /// The content.
    pub result: ControlResult,
}

/// The reason why nothing can be learnt from the results.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DataError {
    /// No result has a label.
    #[error("no usable control results were found ({0} were read; none has a label)")]
    NoResults(u64),
    /// All rows have this label.
    #[error("{} of the usable control results has a finding; training needs both outcomes", if *.0 { "each" } else { "none" })]
    OneClass(bool),
}

/// The rows that a model is fitted to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part {
    /// All rows: the model that is used.
    All,
    /// Rows known before the test period: the model that is evaluated.
    BeforeTest,
}

/// A row of the feature table.
#[derive(Clone, Copy, Debug)]
pub struct Row<'a> {
    /// The result that the row comes from.
    pub record: &'a TrainingRecord,
    /// Number of the line, if the result has lines.
    pub line: Option<u16>,
    /// Local day of the control.
    pub day: Date,
    /// Whether the row became known in the test period.
    pub holdout: bool,
    /// Whether the line had a finding.
    pub label: bool,
    /// The features.
    pub features: &'a Features,
}

/// The labelled results that a member trains on, with their features.
pub struct TrainingSet {
    pub(crate) member: String,
    /// Sorted by owner and id.
    pub(crate) inputs: Vec<Input>,
    /// Features of each input's lines.
    features: Vec<Vec<Features>>,
    /// Start and first day of the test period: the last quarter of the member's own results.
    pub(crate) test: Option<(u64, Date)>,
    unlabelled: u64,
    findings_only: u64,
}

impl TrainingSet {
    /// Computes the rows of `member`'s training set.
    ///
    /// # Errors
    /// If there are no labels, or labels of one class only.
    pub fn new(member: &str, mut inputs: Vec<Input>) -> Result<TrainingSet, DataError> {
        let read = inputs.len() as u64;
        inputs.retain(|it| !it.findings_only);
        let findings_only = read - inputs.len() as u64;
        inputs.retain(|it| it.result.label().is_some());
        let unlabelled = read - findings_only - inputs.len() as u64;
        inputs.sort_by(|a, b| a.record.cmp(&b.record));
        let mut labels = inputs.iter().flat_map(|it| &it.result.labels).flatten();
        let first = *labels.next().ok_or(DataError::NoResults(read))?;
        if labels.all(|label| *label == first) {
            return Err(DataError::OneClass(first));
        }
        let results: Vec<_> = inputs.iter().map(|it| &it.result).collect();
        let cases: Vec<_> = results.iter().map(|it| &it.consignment).collect();
        let own = results.iter().filter(|it| *it.member == *member);
        let mut days: Vec<_> = own.map(|it| (it.consignment.day_ms, it.day)).collect();
        days.sort_unstable();
        Ok(TrainingSet {
            member: member.into(),
            features: in_time_order(&results, &cases),
            test: days.get(days.len() * 3 / 4).copied(),
            inputs,
            unlabelled,
            findings_only,
        })
    }

    /// Returns the labelled lines, sorted by owner and record.
    pub fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.inputs.iter().zip(&self.features).flat_map(
            |(Input { record, result, .. }, features)| {
                let holdout = self.test.is_some_and(|(from_ms, _)| result.known_ms >= from_ms);
                let lines = result.consignment.lines.iter().zip(&result.labels).zip(features);
                lines.filter_map(move |((line, label), features)| {
                    let (line, day) = (line.number, result.day);
                    Some(Row { record, line, day, holdout, label: (*label)?, features })
                })
            },
        )
    }

    /// Returns the start of the test period, Unix time in milliseconds; `None` without own results.
    pub fn test_from_ms(&self) -> Option<u64> {
        self.test.map(|(from_ms, _)| from_ms)
    }

    /// Whether a part has both classes, so that a model can be fitted to it.
    pub fn can_fit(&self, part: Part) -> bool {
        [false, true].into_iter().all(|label| self.part(part).any(|row| row.label == label))
    }

    fn part(&self, part: Part) -> impl Iterator<Item = Row<'_>> {
        self.rows().filter(move |row| part == Part::All || !row.holdout)
    }

    /// Trains a model and returns its file.
    ///
    /// # Errors
    /// If the part has one class only, or the parameters are invalid.
    pub fn fit(&self, part: Part, parameters: Parameters) -> Result<Vec<u8>, ModelError> {
        if !self.can_fit(part) {
            return Err(ModelError("the results before the test period must include controls with and without a finding".into()));
        }
        let rows: Vec<_> = self.part(part).map(|row| (row.features, row.label)).collect();
        Model::fit(&rows, parameters)
    }

    /// Returns the records for the training manifest.
    pub fn records(&self) -> Vec<TrainingRecord> {
        self.inputs.iter().map(|it| it.record.clone()).collect()
    }

    /// Summarizes the data for the card.
    pub fn data(&self) -> Data {
        let mut sources: BTreeMap<_, Source> = BTreeMap::new();
        for Input { record, agreement, result, .. } in &self.inputs {
            let source = sources.entry((&record.owner, agreement)).or_insert_with(|| Source {
                member: record.owner.clone(),
                agreement: agreement.clone(),
                ..Source::default()
            });
            source.results += 1;
            source.rows += result.labels.iter().flatten().count() as u64;
            source.findings += result.labels.iter().filter(|it| **it == Some(true)).count() as u64;
        }
        let results = self.inputs.iter().map(|it| &it.result);
        let unbiased = results.clone().filter(|it| it.is_unbiased());
        let days = results.map(|it| it.day);
        let text = |day: Option<Date>| day.expect("a training set is not empty").to_string();
        Data {
            from: text(days.clone().min()),
            until: text(days.max()),
            sources: sources.into_values().collect(),
            unlabelled: self.unlabelled,
            findings_only: self.findings_only,
            unbiased_controls: unbiased.clone().count() as u64,
            unbiased_findings: unbiased.filter(|it| it.label() == Some(true)).count() as u64,
        }
    }
}

impl Data {
    /// Returns the warnings that follow from the training data.
    pub fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let findings: u64 = self.sources.iter().map(|it| it.findings).sum();
        if findings < FEW_FINDINGS {
            let message = format!(
                "The training data has only {findings} findings. A model needs at least \
                 {FEW_FINDINGS} to be reliable."
            );
            warnings.push(Warning::new("few-findings", message));
        }
        if self.sources.iter().all(|it| it.agreement.is_none()) {
            let message = "The model was trained on your own results only. A partner's results \
                           need an agreement in force with the purpose risk-model-training.";
            warnings.push(Warning::new("no-partners", message));
        }
        warnings
    }
}

impl Importance {
    /// Returns the features that a model uses, the most important first.
    pub fn of(model: &Model) -> Vec<Importance> {
        let shares = FEATURES.iter().zip(model.importance()).filter(|(_, share)| *share > 0.0);
        let mut all: Vec<_> = shares
            .map(|(feature, share)| Importance {
                feature: feature.name.into(),
                share: Figure(share),
            })
            .collect();
        all.sort_by(|a, b| b.share.0.total_cmp(&a.share.0));
        all
    }
}
