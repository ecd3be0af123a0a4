//! Runs a complete training: fits the model, evaluates it, and summarizes the data for the model
//! card.
//!
//! A *head* is a set of trees that computes one score: the overall score, or the score for one
//! threat. A *finding* is a control that found an irregularity.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::aeo::Date;

use crate::{
    Currency, FEATURES, Feature, Head, Input, LabelledDeclarations, Model, ModelError, Parameters,
    Part, Threat, TrainingSet,
    card::{
        Calibration, Data, Evaluation, Figure, IgnoredField, Importance, Source, ThreatCard,
        Thresholds, Warning,
    },
    features::Kind,
    label::LATE_DAYS,
    threat::OVERALL,
    training::FEW_FINDINGS,
    xgboost,
};

/// Threshold for two warnings: the share of results that are backdated (see
/// [`backdated_results_warning`]), and the share of monetary values that have no exchange rate.
const WARNING_SHARE: f64 = 0.01;

/// Maximum number of names in one warning.
const MAX_NAMES_PER_WARNING: usize = 20;

/// The warning for data that cannot be split into a training and a test period.
pub const NOT_EVALUATED_WARNING: &str = "The model was not evaluated. Evaluation needs results with and without \
    a finding in the last quarter of your own results, and before it.";

/// The outcome of training.
pub struct TrainingOutput {
    /// The model file.
    pub file: Vec<u8>,
    /// The random controls on which the scores are calibrated, if there are enough.
    pub calibration: Option<Calibration>,
    /// The evaluation; `None` if the model could not be evaluated.
    pub evaluation: Option<Evaluation>,
    /// The scores that select a share of the declarations.
    pub thresholds: Thresholds,
    /// The model card's entry for each threat that has its own head.
    pub threats: Vec<ThreatCard>,
    /// Warnings about the run, besides those of [`Evaluation::warnings`] and
    /// [`TrainingSet::warnings`].
    pub warnings: Vec<Warning>,
}

/// The reason why training failed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TrainingError {
    /// The trees have no split.
    #[error(
        "no feature separates the findings from the clean results, so the model would give every declaration the same score"
    )]
    NoSplits,
    /// The parameters are invalid.
    #[error(transparent)]
    Model(#[from] ModelError),
}

impl TrainingSet {
    /// Returns the maximum number of steps that [`train`](Self::train) reports.
    pub fn max_steps(&self) -> usize {
        2 * (1 + self.threats.len()) + 1
    }

    /// Trains a model on all results. For the evaluation, also trains a holdout model on the
    /// results before the test period. Calls `on_step` after each head.
    ///
    /// # Errors
    /// If the model would learn nothing, or the parameters are invalid.
    pub fn train(
        &self,
        parameters: Parameters,
        truth: Option<&LabelledDeclarations>,
        on_step: &mut dyn FnMut(),
    ) -> Result<TrainingOutput, TrainingError> {
        let (mut model, calibration) = self.fit(Part::All, (parameters, &self.threats), on_step)?;
        let varying = self.varying_features();
        // Also reject a model that has splits although no feature varies. Training hides some
        // fields at random, and such splits only separate hidden values from visible ones.
        if model.overall.depth() == 0 || varying.is_empty() {
            return Err(TrainingError::NoSplits);
        }
        let mut warnings = Vec::new();
        if !xgboost::is_within_limits(&xgboost::write(&model)) {
            model.threats.clear();
            let message = "The model has no scores by threat, because its file would be too large \
                           with them. Train fewer or smaller trees.";
            warnings.push(Warning::new("no-threats", message));
        }
        if !varying.iter().any(|it| matches!(it.kind, Kind::Rate(..))) {
            let message = "The model knows only masses and values, and cannot tell risky goods, \
                           origins or operators. It learns these from findings that were known on \
                           an earlier day. Check the fields controlled and entered of your results.";
            warnings.push(Warning::new("no-rates", message));
        }
        let threats: Vec<Threat> = model.threats.iter().map(|(threat, _)| *threat).collect();
        let mut holdout = None;
        let mut is_holdout_raw = false;
        if self.test_start.is_some() && self.can_fit(OVERALL, Part::BeforeTest) {
            let (holdout_model, calibration) =
                self.fit(Part::BeforeTest, (parameters, &threats), on_step)?;
            is_holdout_raw = calibration.is_none();
            holdout = Some(holdout_model);
        }
        let (evaluations, thresholds, left_out) =
            self.evaluate_holdout(&mut model, holdout, parameters, truth)?;
        let (calibration, about_draws) = self.calibration_on_card(calibration, left_out);
        warnings.extend(about_draws);
        on_step();
        let (mut evaluation, mut by_threat) = evaluations.unzip();
        if calibration.is_some() && is_holdout_raw {
            evaluation.iter_mut().for_each(Evaluation::mark_uncalibrated);
        }
        warnings.extend(
            evaluation.is_none().then(|| Warning::new("no-evaluation", NOT_EVALUATED_WARNING)),
        );
        let card = |(threat, head): &(Threat, Head)| ThreatCard {
            threat: *threat,
            findings: self.findings[threat.head_index()],
            importance: Importance::for_head(head),
            evaluation: by_threat.as_mut().and_then(|it| it.remove(threat)),
        };
        let threats = model.threats.iter().map(card).collect();
        Ok(TrainingOutput {
            file: xgboost::write(&model),
            calibration,
            evaluation,
            thresholds,
            threats,
            warnings,
        })
    }

    /// Calibrates and tests a model that other software has trained on these rows, in the same way
    /// as [`train`](Self::train). `model` was read from `file`, and `holdout` was trained on the
    /// rows before the test period.
    ///
    /// # Errors
    /// If the local baseline model cannot be trained with the size of the holdout model.
    pub fn calibrate_and_evaluate_imported(
        &self,
        (file, mut model): (&[u8], Model),
        mut holdout: Option<Model>,
    ) -> Result<TrainingOutput, ModelError> {
        // Calibrate only a model with the current feature version and currency. Any other model was
        // trained on different feature values.
        let is_current =
            (model.version, model.currency) == (self.window.feature_version(), self.currency);
        let calibration = is_current.then(|| self.calibrate(&mut model, Part::All)).flatten();
        let current_holdout = holdout.as_mut().filter(|_| is_current);
        let is_holdout_raw =
            current_holdout.is_some_and(|it| self.calibrate(it, Part::BeforeTest).is_none());
        let reference_head = &holdout.as_ref().unwrap_or(&model).overall;
        let parameters = Parameters {
            trees: reference_head.tree_count(),
            depth: reference_head.depth().max(1),
            ..Parameters::default()
        };
        let (evaluations, thresholds, left_out) =
            self.evaluate_holdout(&mut model, holdout, parameters, None)?;
        let mut evaluation = evaluations.map(|(evaluation, _)| evaluation);
        let file = if is_current { xgboost::amend(file, &model)? } else { file.to_vec() };
        let (calibration, warnings) = self.calibration_on_card(calibration, left_out);
        if calibration.is_some() && is_holdout_raw {
            evaluation.iter_mut().for_each(Evaluation::mark_uncalibrated);
        }
        Ok(TrainingOutput {
            file,
            calibration,
            evaluation,
            thresholds,
            threats: Vec::new(),
            warnings,
        })
    }

    /// Returns the features that have more than one value.
    fn varying_features(&self) -> Vec<&'static Feature> {
        let rows = self.rows();
        let varies = |index: &usize| {
            let mut values = rows.iter().map(|it| it.features[*index]).filter(|it| !it.is_nan());
            values.next().is_some_and(|first| values.any(|it| it != first))
        };
        (0..FEATURES.len()).filter(varies).map(|index| &FEATURES[index]).collect()
    }

    /// Summarizes the data for the model card.
    pub fn data_summary(&self) -> Data {
        let mut sources: BTreeMap<_, Source> = BTreeMap::new();
        let mut days = BTreeSet::new();
        let mut backdated_count = 0;
        for Input { record, agreement, result, .. } in &self.inputs {
            let source = sources.entry((&record.owner, agreement)).or_insert_with(|| Source {
                member: record.owner.clone(),
                agreement: agreement.clone(),
                ..Source::default()
            });
            source.results += 1;
            let result = result.unpack();
            days.insert(result.consignment.day);
            backdated_count += u64::from(result.is_backdated);
        }
        let mut unbiased_controls = 0;
        let mut unbiased_findings = 0;
        for (Input { record, agreement, .. }, case) in self.cases() {
            let source = sources.entry((&record.owner, agreement)).or_default();
            source.rows += case.consignment.lines.len() as u64;
            source.findings += u64::from(case.has_finding(OVERALL));
            unbiased_controls += u64::from(case.is_unbiased());
            unbiased_findings += u64::from(case.is_unbiased() && case.has_finding(OVERALL));
        }
        let format_day = |day: Option<&Date>| day.expect("a training set is not empty").to_string();
        let ignored = self.presence.iter().flat_map(|(member, presence)| {
            let fields = presence.leaking_fields().iter();
            fields.map(|field| IgnoredField {
                member: member.to_string(),
                field: field.name().into(),
            })
        });
        Data {
            from: format_day(days.first()),
            until: format_day(days.last()),
            sources: sources.into_values().collect(),
            unlabelled: self.unlabelled,
            findings_only: self.findings_only,
            unbiased_controls,
            unbiased_findings,
            assumed_known: backdated_count,
            ignored_fields: ignored.collect(),
        }
    }

    /// Returns the warnings about sampling and about missing reference tables. [`Data::warnings`]
    /// returns the other warnings about the data.
    pub fn warnings(&self) -> Vec<Warning> {
        [self.sampling_warning(), self.mixed_editions_warning(), self.exchange_rate_warning()]
            .into_iter()
            .flatten()
            .collect()
    }

    fn sampling_warning(&self) -> Option<Warning> {
        let sample_size = self.sample.len();
        let cases = self.cases().len();
        let findings = self.sample.iter().filter(|it| it.case.has_finding(OVERALL)).count();
        let message = format!(
            "The trees were fitted to a weighted sample: {sample_size} of {cases} cases, with {findings} of \
             {} findings. Training takes about {} lines at most. The rates count all results.",
            self.findings[OVERALL], self.max_rows
        );
        (sample_size < cases).then(|| Warning::new("sampled", message))
    }

    fn mixed_editions_warning(&self) -> Option<Warning> {
        let consignments = self.inputs.iter().map(|it| it.result.unpack().consignment);
        let with_hs_codes = consignments.filter(|it| it.lines.iter().any(|line| line.hs.is_some()));
        let mut editions: BTreeSet<u16> = with_hs_codes.filter_map(|it| it.edition).collect();
        let newest = editions.pop_last()?;
        let older = editions.into_iter().rfind(|it| !self.references.correlates(*it, newest))?;
        let message = format!(
            "The results mix HS {older} and HS {newest}, and no correlation table links these \
             editions. Goods whose code changed have lost their history. Publish the table \
             hs-{older}-{newest}, and train again."
        );
        Some(Warning::new("mixed-editions", message))
    }

    fn exchange_rate_warning(&self) -> Option<Warning> {
        let currency = self.currency?;
        let mut value_count = 0;
        let mut missing = BTreeMap::new();
        for consignment in self.inputs.iter().map(|it| it.result.unpack().consignment) {
            for value in consignment.lines.iter().filter_map(|line| line.value) {
                value_count += 1;
                if self.references.convert(value, currency, consignment.day).is_none() {
                    *missing.entry(value.currency).or_insert(0) += 1;
                }
            }
        }
        let missing_count: u32 = missing.values().sum();
        let message = format!(
            "{missing_count} of {value_count} values have no exchange rate to {currency} on their day ({}). They \
             are compared only with values in their own currency. Publish the table exchange-rates \
             for the whole period, and train again.",
            join_names(missing.keys().map(Currency::to_string))
        );
        let should_warn = f64::from(missing_count) >= WARNING_SHARE * f64::from(value_count);
        should_warn.then(|| Warning::new("no-exchange-rates", message))
    }
}

/// Returns a warning if too many results are backdated: `assumed` out of `results`. A backdated
/// result was imported long after its control, but is assumed to have been known from the day after
/// the control.
pub(crate) fn backdated_results_warning(assumed: u64, results: u64) -> Option<Warning> {
    let message = format!(
        "{assumed} results were entered together, more than {LATE_DAYS} days after their controls, as in \
         an imported history. The figures assume that each was known from the day after its control."
    );
    (assumed as f64 > WARNING_SHARE * results as f64)
        .then(|| Warning::new("assumed-entry", message))
}

/// Joins up to [`MAX_NAMES_PER_WARNING`] names with commas, and abbreviates the rest.
pub(crate) fn join_names(names: impl Iterator<Item = String>) -> String {
    let mut names: Vec<String> = names.take(MAX_NAMES_PER_WARNING + 1).collect();
    if let Some(rest) = names.get_mut(MAX_NAMES_PER_WARNING) {
        *rest = "and others".into();
    }
    names.join(", ")
}

impl Data {
    /// Returns the warnings that follow from the training data.
    pub fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let findings: u64 = self.sources.iter().map(|it| it.findings).sum();
        if findings < FEW_FINDINGS {
            let plural = if findings == 1 { "" } else { "s" };
            let message = format!(
                "The training data has only {findings} finding{plural}. A model needs at least \
                 {FEW_FINDINGS} to be reliable."
            );
            warnings.push(Warning::new("few-findings", message));
        }
        if self.sources.iter().all(|it| it.agreement.is_none()) {
            let message = "The model was trained on your own results only. A partner's results \
                           need an agreement in force with the purpose risk-model-training.";
            warnings.push(Warning::new("no-partners", message));
        }
        let results: u64 = self.sources.iter().map(|it| it.results).sum();
        warnings.extend(backdated_results_warning(self.assumed_known, results));
        let members = self.ignored_fields.chunk_by(|a, b| a.member == b.member).map(|fields| {
            format!(
                "{} ({})",
                fields[0].member,
                join_names(fields.iter().map(|it| it.field.clone()))
            )
        });
        if !self.ignored_fields.is_empty() {
            let message = format!(
                "Whether these fields are filled in depends on the outcome, so the model ignores \
                 them in the results of that member: {}. Fill them in for clean results and for \
                 findings alike.",
                join_names(members)
            );
            warnings.push(Warning::new("outcome-dependent-fields", message));
        }
        warnings
    }
}

impl Importance {
    /// Returns the features that a head uses, the most important first.
    pub fn for_head(head: &Head) -> Vec<Importance> {
        let shares = FEATURES.iter().zip(head.importance()).filter(|(_, share)| *share > 0.0);
        let mut importances: Vec<_> = shares
            .map(|(feature, share)| Importance {
                feature: feature.name.into(),
                share: Figure(share),
            })
            .collect();
        importances.sort_by(|a, b| b.share.0.total_cmp(&a.share.0));
        importances
    }
}
