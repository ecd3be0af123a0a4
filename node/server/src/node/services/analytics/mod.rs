//! Analytics at a node: reads control results for training, and scores declarations with live
//! rates. The *rates* say how often past controls found an irregularity, for example for one
//! operator or one kind of goods.
//!
//! Training and evaluation ([`testing`]) run in other processes. The node only loads validated
//! models ([`models`]) and keeps the rates of their [`windows`] in memory ([`rates`]). It computes
//! the rates with the published [`tables`]. Neither rates nor declarations are ever written to
//! disk.

mod answers;
mod approved;
mod drift;
mod evaluations;
mod external;
mod lineage;
mod live_rates;
mod models;
mod rates;
mod results;
mod supplied_scores;
mod tables;
mod testing;
mod windows;

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::{
    Consignment, DriftMonitor, Health, HitRate, MANY_RESULTS, Window,
    card::{Card, Warning},
    classifier::AnyCard,
};
use precinto_exchange::IdKeys;
use precinto_ports::{
    AnalyticsPort, EvaluationQuery, HitRateRow, ModelHealth, NodeError, PortFuture, ResultsPage,
    ResultsQuery, ScoreRequest, Scores, codes,
};
use precinto_protocol::{
    outcome::code::UNKNOWN_CONTRACT,
    records::{Month, RecordId},
};
use precinto_records::{Declaration, RecordType};
use serde_json::Value;
use tokio::{
    sync::{OwnedMutexGuard, Semaphore},
    time::{interval, timeout},
};
use zeroize::Zeroizing;

use self::{
    approved::{Condition, RecordCounts},
    drift::Drift,
    evaluations::{Evaluations, RatesVersion},
    external::ExternalModel,
    lineage::{Lineages, MAX_MANIFEST_BYTES},
    live_rates::{LiveRates, RatesGuard, ScoringRates},
    models::{EvaluableModel, Models},
    rates::{Rates, today},
    tables::Tables,
    testing::untested_report,
    windows::Windows,
};
use super::{
    exchange::Exchange, ledger_state::LedgerState, projection::Projection, search::Indexes,
};
use crate::node::{owner, port::internal};

/// Interval at which the rates are updated from the ledger between scoring requests.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// Timeout of each wait during a request, such as the wait for current rates or for a free scoring
/// slot.
const WAIT_TIMEOUT: Duration = Duration::from_secs(15);

/// Maximum number of requests that are scored concurrently. Others wait, so that scoring cannot
/// starve consensus.
const CONCURRENT_REQUESTS: usize = 4;

/// Maximum work for a request that asks for the reasons behind each score. This much work takes a
/// few seconds. Work is measured as the number of declarations times the number of tree nodes that
/// compute the overall score.
const MAX_EXPLAINED_NODES: usize = 10_000_000;

const NO_REGISTRY_HINT: &str =
    "This network has no model registry. Use `precinto score --model-file`.";

/// The window from which a summary of recent months takes its hit rates.
const SUMMARY_WINDOW: Window = Window::Months(12);

/// The analytics of one channel at a node.
pub(in crate::node) struct Analytics {
    exchange: Arc<Exchange>,
    models: Arc<Models>,
    lineages: Arc<Lineages>,
    evaluations: Evaluations,
    drift: Drift,
    /// The approved external models.
    approved: Mutex<BTreeMap<RecordId, Condition>>,
    tables: Arc<Tables>,
    windows: Windows<LiveRates>,
    scoring_slots: Arc<Semaphore>,
    /// Held while an external model's manifest is checked, so that concurrent requests do not
    /// multiply memory use.
    manifest_lock: Arc<tokio::sync::Mutex<()>>,
}

impl Analytics {
    /// Starts the background tasks. The rates are built only when a model is active, approved or
    /// used.
    pub(in crate::node) fn start(
        exchange: Arc<Exchange>,
        indexes: Arc<Indexes>,
        lookup_key: Zeroizing<[u8; 32]>,
    ) -> Arc<Analytics> {
        let models = Arc::new(Models::new(exchange.clone()));
        let analytics = Arc::new(Analytics {
            lineages: Arc::new(Lineages::new(models.clone())),
            models,
            evaluations: Evaluations::default(),
            drift: Drift::default(),
            approved: Mutex::default(),
            tables: Arc::new(Tables::new(exchange.clone(), indexes, lookup_key)),
            windows: Windows::default(),
            scoring_slots: Arc::new(Semaphore::new(CONCURRENT_REQUESTS)),
            manifest_lock: Arc::default(),
            exchange,
        });
        owner::spawn_task("active model", analytics.clone().watch_active());
        owner::spawn_task("evaluations", analytics.clone().evaluate_forever());
        owner::spawn_task("approved models", analytics.clone().watch_approved());
        analytics
    }

    /// Keeps the active model's rates loaded, and its verdict and metrics current.
    async fn watch_active(self: Arc<Self>) {
        let mut timer = interval(UPDATE_INTERVAL);
        timer.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut last_failed_load: Option<(RecordId, Instant)> = None;
        loop {
            timer.tick().await;
            let exchange = self.exchange.clone();
            let active = owner::blocking(move || active_model(&exchange)).await.ok();
            if active.is_some() && self.exchange.check_caught_up().await.is_err() {
                continue;
            }
            // If the model failed to load, skip it for `WAIT_TIMEOUT`. Otherwise this loop would
            // read it again twice a second.
            let model = match active.filter(|active_id| {
                last_failed_load.is_none_or(|(id, failed_at)| {
                    id != *active_id || failed_at.elapsed() > WAIT_TIMEOUT
                })
            }) {
                Some(id) => {
                    let loaded = self.models.load(id, &id.to_string()).await.ok();
                    last_failed_load = loaded.is_none().then(|| (id, Instant::now()));
                    loaded
                }
                None => None,
            };
            self.windows.keep(model.as_ref().map(|it| it.window()), Instant::now());
            let Some(model) = model else {
                self.update_record_metrics(RecordCounts::default());
                self.update_model_metrics(None, Vec::new());
                continue;
            };
            let lineage = self.lineages.load(model.record.id).await.ok();
            // The rates log their own failures.
            let Ok(rates) = self.exact_rates(model.window()).await else { continue };
            let rates_version = RatesVersion::of(&rates);
            let health =
                owner::blocking(move || lineage.map(|it| it.health(&rates, rates.window))).await;
            let counts =
                health.as_ref().map(|it| RecordCounts { all: it.records, uncovered: it.uncovered });
            self.update_record_metrics(counts.unwrap_or_default());
            self.update_model_metrics(
                Some((&model, &rates_version)),
                health.map_or(Vec::new(), |it| it.warnings),
            );
        }
    }

    /// Loads the active model and its rates, if a model is active.
    pub(in crate::node) async fn load_active_model(&self) -> Result<(), NodeError> {
        let Ok(id) = active_model(&self.exchange) else { return Ok(()) };
        // A model that cannot be loaded fails each request immediately, so it causes no wait.
        let Ok(model) = self.models.load(id, &id.to_string()).await else { return Ok(()) };
        let rates = self.rates(model.window()).await?;
        self.lineages.load(id).await.ok();
        rates.current().await.map(drop)
    }

    /// Returns the rates of exactly this window, which begin to load at the first request.
    async fn rates(&self, window: Window) -> Result<Arc<LiveRates>, NodeError> {
        let tables = (self.tables.clone(), self.tables.current().await?);
        Ok(self
            .windows
            .get_or_create(window, || LiveRates::start(self.exchange.clone(), window, tables)))
    }

    /// Returns the rates of this window, or of a longer one that is loaded.
    async fn rates_covering(&self, window: Window) -> Result<Arc<LiveRates>, NodeError> {
        self.rates(self.windows.covering(window).unwrap_or(window)).await
    }

    /// Waits at most `WAIT_TIMEOUT` until the rates of exactly this window are current.
    async fn exact_rates(&self, window: Window) -> Result<RatesGuard, NodeError> {
        self.wait_for_loading(async { Ok(self.rates(window).await?.current().await?.0) }).await
    }

    /// Like [`Self::exact_rates`], but accepts a longer window that is loaded.
    async fn current_rates(&self, window: Window) -> Result<RatesGuard, NodeError> {
        self.exact_rates(self.windows.covering(window).unwrap_or(window)).await
    }

    /// Returns the rates for the health of a model with `window`. Listing the models must not load
    /// many old results, so these may be the active model's rates although they are shorter.
    async fn rates_for_health(&self, window: Window) -> Result<RatesGuard, NodeError> {
        // Right after a start, the active model's window is not recorded yet.
        let active = match active_model(&self.exchange) {
            Ok(id) => self.models.load(id, &id.to_string()).await.ok().map(|it| it.window()),
            Err(_) => None,
        };
        if let Some(active) = active.filter(|_| self.windows.covering(window).is_none()) {
            let rates = self.current_rates(active).await?;
            if rates.aged.len() >= MANY_RESULTS {
                return Ok(rates);
            }
        }
        self.current_rates(window).await
    }

    async fn health(&self, id: RecordId) -> Result<ModelHealth, NodeError> {
        self.exchange.check_caught_up().await?;
        let model = self.models.load_evaluable(id, &id.to_string()).await?;
        let window = Window::from(model.card().and_then(|it| it.window));
        let (mut health, rates) = if let EvaluableModel::External(external) = &model {
            (self.external_health(external.clone()).await?, self.rates_for_health(window).await?)
        } else {
            let lineage = self.wait_for_loading(self.lineages.load(id)).await?;
            let rates = self.rates_for_health(window).await?;
            owner::blocking(move || (lineage.health(&rates, window), rates)).await
        };
        let rates_version = (rates.window >= window).then(|| RatesVersion::of(&rates));
        drop(rates);
        health.warnings.extend(self.drift.vanished_fields().filter(|it| it.0 == id).map(|it| it.1));
        if let EvaluableModel::BuiltIn(loaded) = &model {
            health.warnings.extend(loaded.correction.clone());
        }
        let report = match rates_version {
            Some(version) => self.verdict(&model, &version).await,
            None => untested_report(&model),
        };
        Ok(answers::health(health, report))
    }

    /// Checks that the member's nodes can score with a model. If its window differs from the active
    /// model's, first loads its rates, so that this node scores without a pause.
    async fn prepare_activation(&self, id: RecordId) -> Result<(), NodeError> {
        let model = self.models.load(id, &id.to_string()).await?;
        self.check_siblings(&model.card)?;
        let window = model.window();
        if self.windows.active().is_some_and(|active| active != window) {
            drop(self.exact_rates(window).await?);
        }
        Ok(())
    }

    /// Fails if a sibling may be too old to read a card, without which it cannot score.
    fn check_siblings(&self, card: &Card) -> Result<(), NodeError> {
        if card.window.is_none() && card.thresholds.is_none() {
            return Ok(());
        }
        self.exchange
            .siblings
            .check_release("cannot score with a model that has a window or thresholds")
    }

    async fn lock_manifests(&self) -> Result<OwnedMutexGuard<()>, NodeError> {
        let busy_error = |_| {
            NodeError::new(codes::OVERLOADED, "the node is checking another manifest").retryable()
        };
        timeout(WAIT_TIMEOUT, self.manifest_lock.clone().lock_owned()).await.map_err(busy_error)
    }

    async fn external_health(&self, model: Arc<ExternalModel>) -> Result<Health, NodeError> {
        let permit = self.lock_manifests().await?;
        let manifest =
            self.models.read_file(&model.record, &model.card.manifest, MAX_MANIFEST_BYTES).await?;
        let exchange = self.exchange.clone();
        let check = move || {
            let _permit = permit;
            external::health(&exchange, &model.card, &manifest)
        };
        owner::blocking(check).await
    }

    /// Waits at most `WAIT_TIMEOUT` for data that the node loads after a start.
    async fn wait_for_loading<T>(
        &self,
        loading: impl Future<Output = Result<T, NodeError>>,
    ) -> Result<T, NodeError> {
        let message = "the rates are not ready yet";
        let timeout_error =
            |_| self.exchange.loading.error(Rates::NAME, codes::RATES_LOADING, message);
        timeout(WAIT_TIMEOUT, loading).await.map_err(timeout_error)?
    }

    /// Returns the id of the named model, or of the active model, and the name to use in errors.
    fn resolve_model(
        &self,
        keys: &IdKeys,
        name: Option<&str>,
    ) -> Result<(RecordId, String), NodeError> {
        let id_and_name = match name {
            Some(name) => LedgerState::newest(&self.exchange.ledger)
                .and_then(|ledger| self.exchange.locate((&ledger, keys), RecordType::Model, name))
                .map(|located| (located.record.id, name.into())),
            None => active_model(&self.exchange).map(|id| (id, id.to_string())),
        };
        id_and_name.map_err(|error| match error.code.as_str() {
            UNKNOWN_CONTRACT => NodeError { hint: Some(NO_REGISTRY_HINT.into()), ..error },
            _ => error,
        })
    }

    async fn score_all(&self, request: ScoreRequest) -> Result<Scores, NodeError> {
        self.exchange.check_caught_up().await?;
        let keys = self.exchange.id_keys().await?;
        let (id, name) = self.resolve_model(&keys, request.model.as_deref())?;
        let loaded = self.models.load(id, &name).await?;
        let limit = MAX_EXPLAINED_NODES / loaded.model.overall().node_count();
        if request.max_reasons > 0 && request.declarations.len() > limit {
            let message = format!("this model can explain at most {limit} declarations at a time");
            let hint = Some("Send fewer declarations, or do not request reasons.".into());
            return Err(NodeError { hint, ..NodeError::new(codes::TOO_MANY_ITEMS, message) });
        }
        let lineage = self.wait_for_loading(self.lineages.load(loaded.record.id)).await;
        let permit = timeout(WAIT_TIMEOUT, self.scoring_slots.clone().acquire_owned()).await;
        let permit = permit.map_err(|_| {
            NodeError::new(codes::OVERLOADED, "too many scoring requests are waiting").retryable()
        })?;
        let ScoringRates { rates, tables, is_recounting } = self
            .wait_for_loading(async { self.rates(loaded.window()).await?.for_scoring().await })
            .await?;
        let (since_training, mut warnings) =
            self.known_verdict(&EvaluableModel::BuiltIn(loaded.clone()), &RatesVersion::of(&rates));
        let member = self.exchange.member.clone();
        let model = loaded.clone();
        let is_active = request.model.is_none()
            || active_model(&self.exchange).is_ok_and(|it| it == loaded.record.id);
        // This guard is dropped when the request is cancelled, which stops the scoring.
        let request_guard = Arc::new(());
        let live_request = Arc::downgrade(&request_guard);
        let (scores, result_count, health) = owner::blocking(move || {
            let _guard = permit;
            let scorer = rates.history.scorer(&model.model, &member);
            let score = |declaration: &Declaration| {
                declaration.is_scorable().then(|| {
                    let consignment = Consignment::of_declaration(&declaration.document, &member);
                    scorer.score(&model.model, &consignment, request.max_reasons)
                })
            };
            let declarations =
                request.declarations.iter().take_while(|_| live_request.strong_count() > 0);
            let scores: Vec<Option<_>> = declarations.map(score).collect();
            (scores, scorer.result_count(), lineage.map(|it| it.health(&rates, rates.window)))
        })
        .await;
        match health {
            Ok(health) => warnings.extend(health.warnings),
            Err(error) => warnings.push(warning(
                "coverage-unknown",
                "check whether the training data is still covered",
                &error.message,
            )),
        }
        if let Some(cause) =
            tables.tables.unusable.first().filter(|_| loaded.model.feature_version() > 1)
        {
            warnings.push(warning("unusable-table", "use a published table", cause));
        }
        if is_recounting {
            let message = "The node is applying a newly published table or alias. Until it has finished, it counts some of \
                           the affected results as before.";
            warnings.push(Warning::new("recounting", message));
        }
        let valid_scores = Vec::from_iter(scores.iter().flatten());
        let mut request_drift = DriftMonitor::default();
        valid_scores.iter().for_each(|score| request_drift.add(&loaded.model, score));
        warnings.extend(request_drift.warnings(&loaded.model));
        if is_active {
            self.drift.add(&loaded, &valid_scores);
        }
        Ok(Scores {
            model: loaded.card.reference.clone(),
            result_count,
            warnings: warnings.into_iter().map(answers::warning).collect(),
            since_training,
            scores: scores.into_iter().map(|it| it.map(answers::declaration_score)).collect(),
        })
    }
}

fn active_model(exchange: &Exchange) -> Result<RecordId, NodeError> {
    LedgerState::newest(&exchange.ledger)?.active_model(&exchange.member)?.ok_or_else(|| {
        NodeError::new(codes::NO_ACTIVE_MODEL, format!("{} has no active model", exchange.member))
    })
}

fn warning(code: &str, operation: &str, cause: &str) -> Warning {
    Warning::new(code, format!("The node cannot {operation}: {cause}."))
}

impl AnalyticsPort for Analytics {
    fn training_results(&self, query: ResultsQuery) -> PortFuture<'_, ResultsPage> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let exchange = self.exchange.clone();
            owner::blocking(move || results::page(&exchange, &query)).await
        })
    }

    fn score(&self, request: ScoreRequest) -> PortFuture<'_, Scores> {
        Box::pin(self.score_all(request))
    }

    fn random_values(&self, references: Vec<String>) -> PortFuture<'_, Vec<f64>> {
        Box::pin(async move {
            let keys = self.exchange.id_keys().await?;
            let values = references.iter().map(|it| keys.random_control_value(it));
            Ok(values.collect::<Option<_>>().expect("`id_keys` returns at least one key"))
        })
    }

    fn model_health(&self, id: RecordId) -> PortFuture<'_, ModelHealth> {
        Box::pin(self.health(id))
    }

    fn vanished_fields(&self) -> Option<String> {
        self.drift.vanished_fields().map(|(_, warning)| warning.message)
    }

    fn evaluate(&self, query: EvaluationQuery) -> PortFuture<'_, Value> {
        Box::pin(self.evaluation(query))
    }

    fn tables(&self) -> PortFuture<'_, Value> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let loaded = self.wait_for_loading(self.tables.current()).await?;
            serde_json::to_value(&loaded.tables).map_err(|error| internal(&error.into()))
        })
    }

    fn check_model(&self, id: RecordId) -> PortFuture<'_, ()> {
        Box::pin(self.prepare_activation(id))
    }

    fn check_external(&self, id: RecordId) -> PortFuture<'_, ()> {
        Box::pin(async move {
            let (record, commitment) = self.models.locate(id, &id.to_string())?;
            let card = self.models.card(&record, &commitment)?;
            if matches!(card, AnyCard::External(_)) {
                return Ok(());
            }
            let message = format!("model {} is not an external model", card.reference());
            let hint = Some(
                "A supervisor activates a built-in risk model with `precinto model activate`."
                    .into(),
            );
            Err(NodeError { hint, ..NodeError::new(codes::INVALID_MODEL, message) })
        })
    }

    fn check_card(&self, card: String) -> PortFuture<'_, ()> {
        Box::pin(async move {
            let card = match AnyCard::read(&card) {
                Ok(AnyCard::External(card)) => card,
                // The client can file this card without its thresholds. A model with a window has
                // no such alternative, and waits for the siblings only at its activation.
                Ok(AnyCard::Risk(card)) if card.window.is_none() => {
                    return self.check_siblings(&card);
                }
                // Schema validation refuses a card that cannot be parsed.
                _ => return Ok(()),
            };
            self.exchange.check_caught_up().await?;
            let permit = self.lock_manifests().await?;
            let exchange = self.exchange.clone();
            owner::blocking(move || {
                let _permit = permit;
                external::check(&exchange, &card)
            })
            .await
        })
    }

    fn hit_rates(
        &self,
        member: Option<String>,
        first_month: Month,
    ) -> PortFuture<'_, (Vec<HitRateRow>, bool)> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            // The window depends only on the request, so that every node forms the same cases.
            let is_recent = first_month >= SUMMARY_WINDOW.first_month(today());
            let window = if is_recent { SUMMARY_WINDOW } else { Window::All };
            let (rates, is_current) = self.rates(window).await?.latest().await?;
            let row = |(member, rate): (&str, &HitRate)| {
                let HitRate { month, model, controls, findings, unlabelled, named_models } =
                    rate.clone();
                HitRateRow {
                    member: member.into(),
                    month,
                    model,
                    controls,
                    findings,
                    unlabelled,
                    named_models,
                }
            };
            let rates = rates.history.hit_rates();
            let rates = rates
                .filter(|(row_member, _)| member.as_deref().is_none_or(|id| id == *row_member));
            Ok((rates.map(row).collect(), is_current))
        })
    }
}
