//! Checks whether the member's models still work, and whether the scored declarations resemble the
//! models' test data.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_analytics::{
    Assignment, External, MAX_MODEL_BYTES, ModelDescription, Period, Review, Verdict, Window,
    card::{Evaluation, Warning},
};
use precinto_ports::{EvaluationQuery, ModelStanding, NodeError, codes};
use precinto_protocol::hash::Hash;
use serde_json::Value;

use super::{
    Analytics, WAIT_TIMEOUT, active_model,
    approved::RecordCounts,
    evaluations::{EvaluationJob, Freshness, LatestOutcome, Outcome, RatesVersion},
    external,
    live_rates::LiveRates,
    models::{EvaluableModel, LoadedModel},
    rates::today,
    supplied_scores::SuppliedScores,
};
use crate::{
    evaluating,
    node::{owner, port::internal},
};

/// Maximum time that a request for a model's health waits for the verdict.
const VERDICT_WAIT: Duration = Duration::from_secs(5);

/// Maximum number of other models with which an evaluation checks the random controls. The cache of
/// models must hold them together with the active model.
const MAX_SELECTORS: usize = 2;

/// A verdict with its warnings.
pub(super) type VerdictReport = (ModelStanding, Vec<Warning>);

impl Analytics {
    /// Runs the queued evaluations, one at a time.
    pub(super) async fn evaluate_forever(self: Arc<Self>) {
        loop {
            let job = self.evaluations.next().await;
            let started = Instant::now();
            let mut rates_version = None;
            let outcome = self.run(&job, &mut rates_version).await;
            if let Err(error) = &outcome {
                tracing::warn!(model = job.models[0].name(), %error, "failed to evaluate a model");
            }
            self.evaluations.finish(&job, started, rates_version, outcome);
        }
    }

    /// Runs one evaluation. Sets `rates_version` as soon as the rates are read, even if the
    /// evaluation then fails.
    async fn run(&self, job: &EvaluationJob, rates_version: &mut Option<RatesVersion>) -> Outcome {
        let mut models = Vec::new();
        for model in &job.models {
            models.push(self.describe(model).await?);
        }
        if let (Some(_), (_, ModelDescription::External(external))) = (&job.scores, &mut models[0])
        {
            // Supplied scores may concern controls from before the registration.
            external.judged_from_ms = 0;
        }
        let live_rates = self.rates_covering(job.window()).await?;
        let selectors = self.selectors(job, &live_rates).await?;
        let (rates, tables) = live_rates.current().await?;
        *rates_version = Some(RatesVersion::of(&rates));
        let member = self.exchange.member.clone();
        let period = job.period;
        let scores = job.scores.clone();
        let build_assignment = move || {
            let snapshot = rates.history.snapshot();
            // Release the rates before the long part, because an update would make scoring wait.
            drop(rates);
            let scores = scores.as_ref().map(|it| &it.by_record);
            Assignment::new(&member, (snapshot, &tables.tables), models, (period, today()), scores)
                .with_selectors(selectors)
        };
        let assignment = owner::blocking(build_assignment).await;
        // The assignment is the input of the evaluation. A child process evaluates it, unless it is
        // empty.
        let review = match assignment.is_empty() {
            true => {
                owner::blocking(move || assignment.run().map_err(|error| error.to_string())).await
            }
            false => evaluating::evaluate(owner::blocking(move || assignment.encode()).await).await,
        };
        review.map(Arc::new).map_err(|cause| NodeError::new(codes::INTERNAL, cause))
    }

    /// Returns the active model and the newest registered models that have selected controls, other
    /// than those of `job`. The active model's selections may have been filed without its name.
    async fn selectors(
        &self,
        job: &EvaluationJob,
        live_rates: &LiveRates,
    ) -> Result<Vec<(Vec<u8>, ModelDescription)>, NodeError> {
        let first_month = job.window().first_month(today()).to_string();
        let (rates, _) = live_rates.current().await?;
        let own = rates
            .history
            .hit_rates()
            .filter(|(member, rate)| *member == self.exchange.member && rate.month >= first_month);
        let mut names = Vec::from_iter(own.filter_map(|(_, rate)| rate.model.clone()));
        drop(rates);
        let mut seen = BTreeSet::from_iter(job.models.iter().map(|it| it.name().to_owned()));
        if let Ok(id) = active_model(&self.exchange)
            && let Ok(active) = self.models.load(id, &id.to_string()).await
        {
            names.push(active.card.reference.clone());
        }
        names.reverse();
        names.retain(|name| seen.insert(name.clone()));
        let keys = self.exchange.id_keys().await?;
        let mut selectors = Vec::new();
        for name in names.into_iter().take(MAX_SELECTORS) {
            // A result may name any model, also one that is withdrawn or not registered.
            let Ok((id, _)) = self.resolve_model(&keys, Some(&name)) else { continue };
            match self.models.load_evaluable(id, &name).await {
                Ok(model @ EvaluableModel::BuiltIn(_)) => {
                    selectors.push(self.describe(&model).await?)
                }
                Ok(_) => selectors
                    .push((Vec::new(), ModelDescription::External(External::selector(&name)))),
                Err(error) if error.retryable => return Err(error),
                Err(_) => {}
            }
        }
        Ok(selectors)
    }

    /// Returns the model's file (empty for an external model) and its description, as inputs of an
    /// evaluation.
    async fn describe(
        &self,
        model: &EvaluableModel,
    ) -> Result<(Vec<u8>, ModelDescription), NodeError> {
        let (unseen_from, judged_from_ms) = match model {
            EvaluableModel::BuiltIn(loaded) => {
                let file = self
                    .models
                    .read_file(&loaded.record, &loaded.card.file, MAX_MODEL_BYTES as u64)
                    .await?;
                return Ok((file, ModelDescription::BuiltIn(Box::new(loaded.card.clone()))));
            }
            EvaluableModel::External(registered) => {
                let lineage = self.lineages.load(registered.record.id).await?;
                let (rates, _) = self.rates(Window::All).await?.current().await?;
                let first_day = move || lineage.trained_on.first_day_after_training(&rates.history);
                (owner::blocking(first_day).await, registered.registered_ms)
            }
            EvaluableModel::Unregistered { unseen_from } => (*unseen_from, 0),
        };
        let external = External {
            name: model.name().into(),
            unseen_from: unseen_from.0,
            judged_from_ms,
            evaluation: model.card_evaluation().cloned().map(Box::new),
        };
        Ok((Vec::new(), ModelDescription::External(external)))
    }

    /// Returns the external model that was trained on the records of an uploaded manifest.
    async fn unregistered_model(&self, manifest: Hash) -> Result<EvaluableModel, NodeError> {
        let permit = self.lock_manifests().await?;
        let exchange = self.exchange.clone();
        let read = move || {
            let _permit = permit;
            external::uploaded_records(&exchange, &manifest)
        };
        let records = owner::blocking(read).await?;
        let rates = self.current_rates(Window::All).await?;
        let first_day = move || records.first_day_after_training(&rates.history);
        Ok(EvaluableModel::Unregistered { unseen_from: owner::blocking(first_day).await })
    }

    pub(super) async fn evaluation(&self, query: EvaluationQuery) -> Result<Value, NodeError> {
        self.exchange.check_caught_up().await?;
        let keys = self.exchange.id_keys().await?;
        let mut models = Vec::new();
        let mut names = Vec::new();
        match query.manifest {
            Some(manifest) => models.push(self.unregistered_model(manifest).await?),
            None => names.push(query.model),
        }
        names.extend(query.comparison_model.map(Some));
        for name in names {
            let (id, name) = self.resolve_model(&keys, name.as_deref())?;
            models.push(self.models.load_evaluable(id, &name).await?);
        }
        let mut scores = None;
        if let Some(by_reference) = query.scores {
            if matches!(models[0], EvaluableModel::BuiltIn(_)) {
                let message = format!("the node itself scores with the model {}", models[0].name());
                let hint = Some(
                    "Name the external model of the scores first, and the other model second."
                        .into(),
                );
                return Err(NodeError { hint, ..NodeError::new(codes::INVALID_MODEL, message) });
            }
            let exchange = self.exchange.clone();
            let resolve = move || SuppliedScores::resolve(&exchange, &keys, &by_reference);
            scores = Some(Arc::new(owner::blocking(resolve).await?));
        }
        let period = Period { from: query.from, until: query.until };
        let job = EvaluationJob { models, period, scores };
        self.refresh_registry().await?;
        let rates_version = RatesVersion::of(&*self.current_rates(job.window()).await?);
        let latest = self.evaluations.wait_for_current(
            &job,
            (Freshness::Metrics, &rates_version),
            WAIT_TIMEOUT,
        );
        let mut review = Review::clone(&*latest.await.into_current()?);
        review.warnings.extend(job.scores.and_then(|it| it.warning.clone()));
        if query.manifest.is_some() {
            // The warnings stay on the card, where they must not read like those of later tests.
            for warning in review.warnings.iter_mut().filter(|it| it.code == "missing-scores") {
                warning.message.insert_str(0, "In the test at the registration, ");
            }
            let mut for_card =
                review.models[0].evaluation.as_ref().map_or(Vec::new(), Evaluation::warnings);
            for_card.retain(|it| !review.warnings.contains(it));
            review.warnings.extend(for_card);
        }
        serde_json::to_value(review).map_err(|error| internal(&error.into()))
    }

    /// Returns the latest verdict without waiting.
    pub(super) fn known_verdict(
        &self,
        model: &EvaluableModel,
        rates_version: &RatesVersion,
    ) -> VerdictReport {
        verdict_report(
            model,
            self.evaluations.latest_or_enqueue(
                &since_training_job(model),
                Freshness::Background,
                rates_version,
            ),
        )
    }

    /// Waits briefly for a current verdict. The wait is shorter if evaluations have been unfinished
    /// for long, because a client that lists the models waits once for each of them.
    pub(super) async fn verdict(
        &self,
        model: &EvaluableModel,
        rates_version: &RatesVersion,
    ) -> VerdictReport {
        let max_wait =
            VERDICT_WAIT.saturating_sub(self.evaluations.backlog_age()).max(VERDICT_WAIT / 5);
        let job = since_training_job(model);
        verdict_report(
            model,
            self.evaluations
                .wait_for_current(&job, (Freshness::Verdict, rates_version), max_wait)
                .await,
        )
    }

    /// Updates the metric of training records. Of the active model and the approved ones, it shows
    /// the model with the largest share of uncovered records, or else the active model.
    pub(super) fn update_record_metrics(&self, active: RecordCounts) {
        let approved = self.approved.lock();
        let counts = approved.values().map(|it| it.records).chain([active]).filter(|it| it.all > 0);
        let worst = counts.max_by(|a, b| a.uncovered_share().total_cmp(&b.uncovered_share()));
        let RecordCounts { all, uncovered } = worst.unwrap_or_default();
        self.exchange.metrics.set_training_records(all, uncovered);
    }

    /// Updates the metrics of warnings and inputs, and keeps the active model's verdict current.
    pub(super) fn update_model_metrics(
        &self,
        active: Option<(&Arc<LoadedModel>, &RatesVersion)>,
        health_warnings: Vec<Warning>,
    ) {
        self.drift.keep_only(active.map(|(model, _)| &**model));
        let (mut warnings, drift_comparisons) = self.drift.report();
        if let Some((active, rates_version)) = active {
            warnings.extend(
                self.known_verdict(&EvaluableModel::BuiltIn(active.clone()), rates_version).1,
            );
        }
        warnings.extend(health_warnings);
        warnings.extend(self.approved.lock().values().flat_map(|it| it.warnings.clone()));
        self.exchange.metrics.model.set(&warnings, &drift_comparisons);
    }
}

fn since_training_job(model: &EvaluableModel) -> EvaluationJob {
    EvaluationJob { models: vec![model.clone()], period: Period::default(), scores: None }
}

/// Returns the report for a model that is not tested, because that would load too many results.
pub(super) fn untested_report(model: &EvaluableModel) -> VerdictReport {
    let name = model.name();
    let summary = format!(
        "The node tests the model {name} only on request, because the test needs older results than the active model. \
         Run `precinto model evaluate {name}`."
    );
    let warnings = Vec::from_iter(model.card_evaluation().and_then(Evaluation::weakness_warning));
    (ModelStanding { verdict: "unknown", summary, auc: None }, warnings)
}

/// Builds the verdict and its warnings from the latest outcome. The warnings of an outdated verdict
/// apply until the next verdict.
fn verdict_report(
    model: &EvaluableModel,
    LatestOutcome { outcome, is_current, .. }: LatestOutcome,
) -> VerdictReport {
    let judgement =
        outcome.as_ref().and_then(|outcome| Some(&outcome.as_ref().ok()?.models[0].judgement));
    let mut warnings = judgement.map_or_else(Vec::new, |it| it.warnings.clone());
    if judgement.is_none_or(|it| it.verdict == Verdict::TooFewCases) {
        warnings.extend(model.card_evaluation().and_then(Evaluation::weakness_warning));
    }
    let name = model.name();
    let (verdict, summary) = match (&outcome, judgement) {
        (Some(Err(error)), _) => {
            let message = format!(
                "The node cannot test whether the model {name} still works: {}.",
                error.message
            );
            warnings.push(Warning::new("not-evaluated", message.clone()));
            ("unknown", message)
        }
        (_, Some(judgement)) if is_current => (judgement.verdict.name(), judgement.summary.clone()),
        _ => (
            "pending",
            format!("The node is testing the model {name} on the newest control results."),
        ),
    };
    let metrics = judgement.filter(|_| is_current).and_then(|it| it.recent.metrics.as_ref());
    (ModelStanding { verdict, summary, auc: metrics.map(|it| it.auc.value.into()) }, warnings)
}
