//! Checks whether the member's models still work, and whether the scored declarations resemble the
//! models' test data.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_analytics::{
    Assignment, DriftMonitor, External, MAX_MODEL_BYTES, ModelDescription, Period, Score, Verdict,
    card::Warning,
};
use precinto_api::{EvaluationQuery, ModelStanding, NodeError, codes};
use precinto_protocol::aeo::Date;
use serde_json::Value;

use super::{
    Analytics, ModelDrift, WAIT_TIMEOUT,
    evaluations::{EvaluationJob, Freshness, LatestOutcome, Outcome, RatesVersion},
    models::{EvaluableModel, LoadedModel},
};
use crate::{
    evaluating,
    node::{owner, port::internal},
};

/// Maximum time that a request for a model's health waits for the verdict.
const VERDICT_WAIT: Duration = Duration::from_secs(5);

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
        let (rates, tables) = self.current_rates().await?;
        *rates_version = Some(RatesVersion::of(&rates));
        let member = self.exchange.member.clone();
        let period = job.period;
        let today = Date::of_ms(
            std::time::UNIX_EPOCH.elapsed().map_or(0, |elapsed| elapsed.as_millis() as u64),
        );
        let build_assignment = move || {
            Assignment::new(&member, (&rates.history, &tables.tables), models, (period, today))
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

    /// Returns the model's file (empty for an external model) and its description, as inputs of an
    /// evaluation.
    async fn describe(
        &self,
        model: &EvaluableModel,
    ) -> Result<(Vec<u8>, ModelDescription), NodeError> {
        match model {
            EvaluableModel::BuiltIn(loaded) => {
                let file = self
                    .models
                    .read_file(&loaded.record, &loaded.card.file, MAX_MODEL_BYTES as u64)
                    .await?;
                Ok((file, ModelDescription::BuiltIn(Box::new(loaded.card.clone()))))
            }
            EvaluableModel::External(registered) => {
                let lineage = self.lineages.load(registered.record.id).await?;
                let (rates, _) = self.current_rates().await?;
                let unseen_from = owner::blocking(move || {
                    lineage.trained_on.first_day_after_training(&rates.history).0
                })
                .await;
                let external = External {
                    name: model.name().into(),
                    unseen_from,
                    judged_from_ms: registered.registered_ms,
                };
                Ok((Vec::new(), ModelDescription::External(external)))
            }
        }
    }

    pub(super) async fn evaluation(&self, query: EvaluationQuery) -> Result<Value, NodeError> {
        self.exchange.check_caught_up().await?;
        let keys = self.exchange.id_keys().await?;
        let mut models = Vec::new();
        for name in
            [query.model.as_deref()].into_iter().chain(query.comparison_model.as_deref().map(Some))
        {
            let (id, name) = self.resolve_model(&keys, name)?;
            models.push(self.models.load_evaluable(id, &name).await?);
        }
        let job = EvaluationJob { models, period: Period { from: query.from, until: query.until } };
        let rates_version = RatesVersion::of(&self.wait_for_loading(self.current_rates()).await?.0);
        let review = self
            .evaluations
            .wait_for_current(&job, (Freshness::Metrics, &rates_version), WAIT_TIMEOUT)
            .await
            .into_current()?;
        serde_json::to_value(&*review).map_err(|error| internal(&error.into()))
    }

    /// Returns the latest verdict without waiting.
    pub(super) fn known_verdict(
        &self,
        model: &Arc<LoadedModel>,
        rates_version: &RatesVersion,
    ) -> VerdictReport {
        let model = &EvaluableModel::BuiltIn(model.clone());
        verdict_report(
            model,
            self.evaluations.latest_or_enqueue(
                &since_training_job(model),
                Freshness::Background,
                rates_version,
            ),
        )
    }

    /// Waits briefly for a current verdict. The wait is shorter while other evaluations are running
    /// or queued, because a client that lists the models waits once for each of them.
    pub(super) async fn verdict(
        &self,
        model: &EvaluableModel,
        rates_version: &RatesVersion,
    ) -> VerdictReport {
        let max_wait = if self.evaluations.is_busy() { VERDICT_WAIT / 5 } else { VERDICT_WAIT };
        let job = since_training_job(model);
        verdict_report(
            model,
            self.evaluations
                .wait_for_current(&job, (Freshness::Verdict, rates_version), max_wait)
                .await,
        )
    }

    /// Adds the active model's scores to the drift monitor, which feeds the metrics.
    pub(super) fn record_scores(&self, active: &LoadedModel, scores: &[&Score]) {
        let mut drift = self.drift.lock();
        if drift.commitment != Some(active.commitment) {
            *drift = ModelDrift {
                commitment: Some(active.commitment),
                monitor: DriftMonitor::default(),
            };
        }
        for score in scores {
            drift.monitor.decay_counts();
            drift.monitor.add(&active.model, score);
        }
    }

    /// Updates the metrics of the active model, and keeps its verdict current.
    pub(super) fn update_model_metrics(&self, active: Option<(&Arc<LoadedModel>, &RatesVersion)>) {
        let mut warnings = Vec::new();
        let mut drift_comparisons = Vec::new();
        if let Some((active, rates_version)) = active {
            (_, warnings) = self.known_verdict(active, rates_version);
            let drift = self.drift.lock();
            if drift.commitment == Some(active.commitment) {
                warnings.extend(drift.monitor.warnings(&active.model));
                drift_comparisons = [
                    drift.monitor.compare_known_values(&active.model),
                    drift.monitor.compare_distributions(&active.model),
                ]
                .concat();
            }
        }
        self.exchange.metrics.model.set(&warnings, &drift_comparisons);
    }
}

fn since_training_job(model: &EvaluableModel) -> EvaluationJob {
    EvaluationJob { models: vec![model.clone()], period: Period::default() }
}

/// Builds the verdict and its warnings from the latest outcome. The warnings of an outdated verdict
/// apply until the next verdict.
fn verdict_report(
    model: &EvaluableModel,
    LatestOutcome { outcome, is_current }: LatestOutcome,
) -> VerdictReport {
    let judgement =
        outcome.as_ref().and_then(|outcome| Some(&outcome.as_ref().ok()?.models[0].judgement));
    let mut warnings = judgement.map_or_else(Vec::new, |it| it.warnings.clone());
    if let EvaluableModel::BuiltIn(model) = model
        && judgement.is_none_or(|it| it.verdict == Verdict::TooFewCases)
    {
        warnings.extend(model.card.evaluation.as_ref().and_then(|it| it.weakness_warning()));
    }
    let (verdict, summary) = match (&outcome, judgement) {
        (Some(Err(error)), _) => {
            let message =
                format!("The node cannot test whether the model still works: {}.", error.message);
            warnings.push(Warning::new("not-evaluated", message.clone()));
            ("unknown", message)
        }
        (_, Some(judgement)) if is_current => (judgement.verdict.name(), judgement.summary.clone()),
        _ => ("pending", "The node is testing the model on the newest control results.".into()),
    };
    let metrics = judgement.filter(|_| is_current).and_then(|it| it.recent.metrics.as_ref());
    (ModelStanding { verdict, summary, auc: metrics.map(|it| it.auc.value.into()) }, warnings)
}
