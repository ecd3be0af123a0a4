//! A member's training set: its rows, their weights, and the models that are fitted to them.
//!
//! A *case* combines all results of one member about one consignment. Each line of a case is a
//! *row*. A *head* is the part of a model that computes one score: overall, or for one threat.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use precinto_protocol::{aeo::Date, proof::trace::TrainingRecord};

use crate::{
    Candidate, ControlResult, Currency, Features, Fingerprint, Head, History, Model, ModelError,
    PackedResult, Parameters, References, Threat, Window,
    calibration::UnfairDraws,
    card::Calibration,
    cases::cases,
    fields::FieldPresence,
    label::Check,
    model::Example,
    rates::Rates,
    sampling::{Strata, oldest_to_skip},
    threat::{HEAD_COUNT, OVERALL},
};

/// With fewer findings than this, a model is unreliable, and a threat gets no head.
pub(crate) const FEW_FINDINGS: u64 = 50;

/// Minimum number of findings among random controls for calibrating or evaluating a model on them.
pub(crate) const FEW_RANDOM_FINDINGS: u64 = 20;

/// Training hides each optional field in this share of the results, so that the model learns to
/// handle missing fields. A larger share lowers recall on complete declarations, and does not
/// improve it on incomplete ones.
const MASKED_SHARE: f64 = 0.03;

/// The member's hit rate is smoothed by adding this many imaginary controls that have the overall
/// hit rate.
const PRIOR_CONTROLS: f64 = 10.0;

/// A control result that may be used for training.
#[derive(Clone, Debug)]
pub struct Input {
    /// The record and its version on the ledger.
    pub record: TrainingRecord,
    /// The agreement that allows training; `None` if the result belongs to the member that trains.
    pub agreement: Option<String>,
    /// Whether the agreement shares only the controls that had a finding. Training leaves such
    /// results out, because findings without the clean controls would inflate every rate.
    pub findings_only: bool,
    /// The content.
    pub result: PackedResult,
}

impl Input {
    /// Returns the fingerprint and the result, as [`History::replay`] expects them.
    pub fn history_entry(&self) -> (Fingerprint, &PackedResult) {
        (Fingerprint::from_record(&self.record), &self.result)
    }
}

/// The reason why nothing can be learnt from the results.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DataError {
    /// No result has a label.
    #[error("no usable control results were found ({0} were read; none has a label)")]
    NoResults(u64),
    /// All results have this label.
    #[error("{} of the usable control results has a finding; training needs both outcomes", if *.0 { "each" } else { "none" })]
    OneClass(bool),
}

/// The rows that a model is fitted to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part {
    /// All rows, for the final model.
    All,
    /// The rows known before the test period. The *holdout model* is trained on these rows, and
    /// then evaluated on the test period.
    BeforeTest,
}

/// A row of the feature table.
#[derive(Clone, Copy, Debug)]
pub struct Row<'a> {
    /// The record of the first control result about the row's consignment.
    pub record: &'a TrainingRecord,
    /// Number of the line, if the result has lines.
    pub line: Option<u16>,
    /// Local day of the control.
    pub day: Date,
    /// Whether the row became known in the test period.
    pub is_holdout: bool,
    /// Whether the line had a finding.
    pub label: bool,
    /// The sample weight. It is chosen so that a result with many lines weighs no more than a
    /// result with one line, and so that all members and kinds of checks have the same hit rate.
    pub weight: f64,
    /// The features.
    pub features: &'a Features,
}

/// A case that is in the training sample.
pub(crate) struct SampledCase {
    /// Index of the first control among the inputs.
    pub(crate) input_index: usize,
    pub(crate) case: ControlResult,
    /// The number of cases that this case represents.
    pub(crate) weight: f64,
    /// The features of the lines for the overall head, then for each of the set's threats.
    pub(crate) features: Vec<Features>,
}

/// The labelled results that a member trains on, with their features.
pub struct TrainingSet {
    pub(crate) member: String,
    /// The results, sorted by owner and id.
    pub(crate) inputs: Vec<Input>,
    /// One case for each consignment, with the index of its first control in `inputs`.
    pub(crate) cases: Vec<(usize, PackedResult)>,
    /// The cases to train on: all cases, or a sample if their rows exceed `max_rows`.
    pub(crate) sample: Vec<SampledCase>,
    pub(crate) max_rows: usize,
    /// For each head, the number of cases with a finding.
    pub(crate) findings: [u64; HEAD_COUNT],
    pub(crate) references: Arc<References>,
    pub(crate) currency: Option<Currency>,
    /// For each member, how often each field is filled in.
    pub(crate) presence: BTreeMap<Arc<str>, FieldPresence>,
    /// The threats that have enough findings to get a head.
    pub(crate) threats: Vec<Threat>,
    /// The start of the test period, as Unix time in milliseconds and as a date. The period covers
    /// the newest 25 % of the member's own cases, but at most `max_rows` rows.
    pub(crate) test_start: Option<(u64, Date)>,
    /// Number of results that were left out because they have no label.
    pub(crate) unlabelled: u64,
    /// Number of results that were left out because their agreement shares findings only.
    pub(crate) findings_only: u64,
    /// The window to which the inputs are limited.
    pub(crate) window: Window,
    /// Built-in models that have selected controls, for the check of the [draw](crate::draws).
    pub(crate) selectors: Vec<Candidate>,
    /// The input indices of the sampled random controls that fail that check.
    pub(crate) unfair_draws: OnceLock<UnfairDraws>,
}

impl TrainingSet {
    /// Computes the rows of `member`'s training set. If there are more than `max_rows`, takes a
    /// weighted sample of about that size.
    ///
    /// # Errors
    /// If there are no labels, or all labels are the same.
    pub fn new(
        member: &str,
        mut inputs: Vec<Input>,
        references: Arc<References>,
        max_rows: usize,
    ) -> Result<TrainingSet, DataError> {
        let input_count = inputs.len() as u64;
        inputs.retain(|it| !it.findings_only);
        let findings_only = input_count - inputs.len() as u64;
        inputs.retain(|it| it.result.unpack().label().is_some());
        let unlabelled = input_count - findings_only - inputs.len() as u64;
        inputs.sort_by(|a, b| a.record.cmp(&b.record));
        let cases = cases(inputs.iter().map(|it| &it.result));
        let statistics = CaseStatistics::new(member, cases.iter().map(|(_, case)| case.unpack()));
        match statistics.findings[OVERALL] {
            _ if cases.is_empty() => return Err(DataError::NoResults(input_count)),
            0 => return Err(DataError::OneClass(false)),
            finding_count if finding_count == cases.len() as u64 => {
                return Err(DataError::OneClass(true));
            }
            _ => {}
        }
        let mut sample_weight = statistics.strata.sampler(max_rows);
        let sample = cases.iter().filter_map(|(input_index, case)| {
            let mut case = case.unpack();
            let weight = sample_weight(&case)?;
            // The sample takes most of a training's memory, so it keeps only what training reads.
            case.identifiers = Vec::new();
            case.consignment.lines = case.consignment.lines.to_vec();
            Some(SampledCase { input_index: *input_index, weight, case, features: Vec::new() })
        });
        let own_cases = statistics.own_cases;
        let test_start_index = oldest_to_skip(own_cases.iter().map(|case| case.lines), max_rows)
            .max(own_cases.len() * 3 / 4);
        let has_enough_findings =
            |it: &Threat| statistics.findings[it.head_index()] >= FEW_FINDINGS;
        let currencies = statistics
            .lines_by_currency
            .into_iter()
            .map(|((is_own, currency), count)| (is_own, currency, count));
        let mut set = TrainingSet {
            member: member.into(),
            test_start: own_cases.get(test_start_index).map(|case| (case.day_ms, case.day)),
            currency: Currency::most_used(currencies),
            threats: Threat::ALL.into_iter().filter(has_enough_findings).collect(),
            sample: sample.collect(),
            max_rows,
            findings: statistics.findings,
            presence: statistics.presence,
            references,
            inputs,
            cases,
            unlabelled,
            findings_only,
            window: Window::All,
            selectors: Vec::new(),
            unfair_draws: OnceLock::new(),
        };
        let features = set.features_in_time_order();
        set.sample
            .iter_mut()
            .zip(features)
            .for_each(|(sampled, features)| sampled.features = features);
        Ok(set)
    }

    /// Sets the window of the models. The caller has limited the inputs to that window.
    #[must_use]
    pub fn with_window(self, window: Window) -> TrainingSet {
        TrainingSet { window, ..self }
    }

    /// Returns the names of the models that selected the member's controls in the test period.
    pub fn selecting_models(&self) -> BTreeSet<Option<String>> {
        let own = self.cases.iter().filter(|(index, case)| {
            self.inputs[*index].record.owner == self.member
                && self.test_start.is_some_and(|(_, day)| case.day() >= day)
        });
        crate::selecting_models(own.map(|(_, case)| case))
    }

    /// Supplies those of the [`selecting_models`](Self::selecting_models) that are built in. The
    /// test needs their scores to check the random controls, which may not have stored them.
    #[must_use]
    pub fn with_selectors(self, selectors: Vec<Candidate>) -> TrainingSet {
        TrainingSet { selectors, unfair_draws: OnceLock::new(), ..self }
    }

    /// Returns all cases, each with its first control.
    pub(crate) fn cases(&self) -> impl ExactSizeIterator<Item = (&Input, ControlResult)> {
        self.cases.iter().map(|(input_index, case)| (&self.inputs[*input_index], case.unpack()))
    }

    /// Computes the features of each sampled case from the results that were known before its day.
    fn features_in_time_order(&self) -> Vec<Vec<Features>> {
        let cases: Vec<_> = self.sample.iter().map(|it| &it.case.consignment).collect();
        let heads = [OVERALL].into_iter().chain(self.threats.iter().map(|it| it.head_index()));
        let results = self.inputs.iter().map(Input::history_entry);
        History::new(self.references.clone()).replay(
            results,
            Window::All,
            &cases,
            |history, case_indices| {
                let rates = Rates::new(&history.counts, &history.references);
                let rates =
                    rates.with_ignored_fields(|member| self.presence[member].leaking_fields());
                let features = |index: &usize| {
                    let result = &self.sample[*index].case;
                    let masked =
                        self.presence[&result.member].masked_consignment(result, MASKED_SHARE);
                    let lines = masked
                        .lines
                        .iter()
                        .map(|line| rates.subject(&masked, line, &result.member));
                    let lines: Vec<_> =
                        lines.map(|it| rates.features(&it, self.currency)).collect();
                    let mut features = Vec::with_capacity((1 + self.threats.len()) * lines.len());
                    heads.clone().for_each(|head| features.extend(lines.iter().map(|it| it[head])));
                    features
                };
                case_indices.iter().map(features).collect()
            },
        )
    }

    /// Returns the currency of the monetary features.
    pub fn currency(&self) -> Option<Currency> {
        self.currency
    }

    /// Returns the training rows for the overall score, sorted by owner and record.
    pub fn rows(&self) -> Vec<Row<'_>> {
        self.rows_of(None, Part::All)
    }

    fn rows_of(&self, threat: Option<Threat>, part: Part) -> Vec<Row<'_>> {
        let head = threat.map_or(OVERALL, Threat::head_index);
        // `head` is an index among all possible heads. A case's `features` has entries only for the
        // overall head and for `self.threats`, so find the head's position among those.
        let head_position =
            self.threats.iter().position(|it| Some(*it) == threat).map_or(0, |index| index + 1);
        let mut rows = Vec::new();
        for SampledCase { input_index, case: result, weight, features } in self.part(part) {
            let record = &self.inputs[*input_index].record;
            let lines = &result.consignment.lines;
            let day = result.consignment.day;
            let features = &features[head_position * lines.len()..];
            for ((line, share), features) in
                lines.iter().zip(result.finding_shares(head)).zip(features)
            {
                let label = share > 0.0;
                let is_holdout = self.is_holdout(result);
                let weight = weight * if label { share } else { 1.0 / lines.len() as f64 };
                let row =
                    Row { record, line: line.number, day, is_holdout, label, weight, features };
                rows.push(((&*result.member, result.check), row));
            }
        }
        equalize_hit_rates(&mut rows, &self.member);
        rows.into_iter().map(|(_, row)| row).collect()
    }

    /// Whether the result became known in the test period. The holdout model is trained *without*
    /// such results.
    pub(crate) fn is_holdout(&self, result: &ControlResult) -> bool {
        self.test_start.is_some_and(|(from_ms, _)| result.known_ms >= from_ms)
    }

    pub(crate) fn part(&self, part: Part) -> impl Iterator<Item = &SampledCase> {
        self.sample.iter().filter(move |it| part == Part::All || !self.is_holdout(&it.case))
    }

    /// Returns the start of the test period, Unix time in milliseconds; `None` if the member has no
    /// results of its own.
    pub fn test_from_ms(&self) -> Option<u64> {
        self.test_start.map(|(from_ms, _)| from_ms)
    }

    /// Whether a part has both outcomes, so that a head can be fitted to it.
    pub(crate) fn can_fit(&self, head: usize, part: Part) -> bool {
        let has_outcome =
            |has_finding| self.part(part).any(|it| it.case.has_finding(head) == has_finding);
        has_outcome(false) && has_outcome(true)
    }

    /// Trains a model on `part`, which must have both outcomes. The model has the overall head, and
    /// a head for each of `threats` whose trees find a split. Calls `on_step` after each head.
    pub(crate) fn fit(
        &self,
        part: Part,
        (parameters, threats): (Parameters, &[Threat]),
        on_step: &mut dyn FnMut(),
    ) -> Result<(Model, Option<Calibration>), ModelError> {
        let mut fit = |threat: Option<Threat>| {
            let rows = self.rows_of(threat, part).into_iter();
            let example = |Row { features, label, weight, .. }| Example { features, label, weight };
            let head = Head::fit(&rows.map(example).collect::<Vec<_>>(), parameters);
            on_step();
            head
        };
        let overall = fit(None)?;
        let mut heads = Vec::new();
        for threat in threats.iter().filter(|it| self.can_fit(it.head_index(), part)) {
            heads.push((*threat, fit(Some(*threat))?));
        }
        heads.retain(|(_, head)| head.depth() > 0);
        let mut model =
            Model::new((self.window.feature_version(), self.window), self.currency, overall, heads);
        let calibration = self.calibrate(&mut model, part);
        Ok((model, calibration))
    }

    /// Returns the records for the training manifest.
    pub fn records(&self) -> Vec<TrainingRecord> {
        self.inputs.iter().map(|it| it.record.clone()).collect()
    }
}

/// Statistics of all cases of a training set, before sampling.
struct CaseStatistics<'a> {
    findings: [u64; HEAD_COUNT],
    presence: BTreeMap<Arc<str>, FieldPresence>,
    /// The number of lines with a customs value. The key is `(belongs to this member, currency)`.
    lines_by_currency: BTreeMap<(bool, Currency), i64>,
    /// The member's own cases, oldest first.
    own_cases: Vec<OwnCase>,
    strata: Strata<'a>,
}

/// The day and size of one of the member's own cases.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
struct OwnCase {
    /// Start of `day`, Unix time in milliseconds.
    day_ms: u64,
    day: Date,
    lines: usize,
}

impl CaseStatistics<'_> {
    fn new(member: &str, cases: impl Iterator<Item = ControlResult>) -> CaseStatistics<'_> {
        let mut statistics = CaseStatistics {
            findings: [0; HEAD_COUNT],
            presence: BTreeMap::new(),
            lines_by_currency: BTreeMap::new(),
            own_cases: Vec::new(),
            strata: Strata::new(member),
        };
        for case in cases {
            for (head, findings) in statistics.findings.iter_mut().enumerate() {
                *findings += u64::from(case.has_finding(head));
            }
            let presence = statistics.presence.entry(case.member.clone()).or_default();
            presence.add_or_remove(&case, case.has_finding(OVERALL), 1);
            let is_own = *case.member == *member;
            let consignment = &case.consignment;
            for value in consignment.lines.iter().filter_map(|line| line.value) {
                *statistics.lines_by_currency.entry((is_own, value.currency)).or_default() += 1;
            }
            statistics.own_cases.extend(is_own.then_some(OwnCase {
                day_ms: consignment.day_ms,
                day: consignment.day,
                lines: consignment.lines.len(),
            }));
            statistics.strata.count(&case);
        }
        statistics.own_cases.sort_unstable();
        statistics
    }
}

/// Reweights the rows so that every stratum (member and kind of check) has the same hit rate. The
/// target is the hit rate of `member`'s examinations of goods.
///
/// For the first tree, this is equivalent to adding the log-odds of each row's stratum as an
/// offset. Weights are used instead because other software can read them from a column of the
/// feature table.
fn equalize_hit_rates(rows: &mut [((&str, Check), Row<'_>)], member: &str) {
    let mut strata: BTreeMap<(&str, Check), [f64; 2]> = BTreeMap::new();
    for (stratum, row) in rows.iter() {
        strata.entry(*stratum).or_default()[usize::from(row.label)] += row.weight;
    }
    let smoothed_rate = |includes: &dyn Fn((&str, Check)) -> bool,
                         prior_rate: f64,
                         prior_controls: f64| {
        let parts =
            strata.iter().filter(|(stratum, _)| includes(**stratum)).map(|(_, weights)| weights);
        let (clean_weight, finding_weight) =
            parts.fold((0.0, 0.0), |sum, weights| (sum.0 + weights[0], sum.1 + weights[1]));
        (finding_weight + prior_rate * prior_controls)
            / (clean_weight + finding_weight + prior_controls)
    };
    let overall_rate = smoothed_rate(&|_| true, 0.5, 1.0);
    let member_rate = smoothed_rate(&|(owner, _)| owner == member, overall_rate, PRIOR_CONTROLS);
    let target =
        smoothed_rate(&|stratum| stratum == (member, Check::Goods), member_rate, PRIOR_CONTROLS);
    for (stratum, row) in rows {
        let [clean_weight, finding_weight] = strata[stratum];
        let rate = (finding_weight + target) / (clean_weight + finding_weight + 1.0);
        row.weight *= if row.label { (1.0 - rate) / (1.0 - target) } else { rate / target };
    }
}
