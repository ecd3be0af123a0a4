//! Analytics at a node: the purpose-bound read of control results, and scoring with live rates.
//!
//! Training runs in the client's process. The node only loads validated models ([`models`]) and
//! keeps the rates of all usable results in memory ([`rates`]). Neither rates nor declarations are
//! ever written to disk.

mod models;
mod rates;
mod results;

use std::{sync::Arc, time::Duration};

use precinto_analytics::{Consignment, Counts, Reason, Score};
use precinto_api::{
    AnalyticsPort, NodeError, PortFuture, ResultsPage, ResultsQuery, ScoreReason, ScoreRequest,
    Scored, Scores, codes,
};
use precinto_exchange::IdKeys;
use precinto_protocol::{outcome::code::UNKNOWN_CONTRACT, records::RecordId};
use precinto_records::{Problem, RecordType, read_declaration};
use tokio::{
    sync::Semaphore,
    time::{interval, timeout},
};

use self::models::{Loaded, Models};
use super::{exchange::Exchange, ledger_state::Notarized, owner, projection::Live};

/// Interval at which the rates follow the ledger while nobody asks for a score.
const FOLLOW_EVERY: Duration = Duration::from_millis(500);

/// Longest wait of a request for current rates, and for its turn.
const WAIT: Duration = Duration::from_secs(15);

/// Requests that are scored concurrently. Others wait, so that scoring cannot starve consensus.
const CONCURRENT_REQUESTS: usize = 4;

/// Limit of a request with reasons: declarations times nodes of the model, some seconds of work.
const MAX_EXPLAINED_NODES: usize = 10_000_000;

const WITHOUT_REGISTRY: &str =
    "This network has no model registry. Use `precinto score --model-file`.";

/// The analytics of one channel at a node.
pub(super) struct Analytics {
    exchange: Arc<Exchange>,
    models: Arc<Models>,
    rates: Live<Counts>,
    turns: Arc<Semaphore>,
}

impl Analytics {
    /// Starts following the ledger. The rates are built only when a model is active or is used.
    pub(super) fn start(exchange: Arc<Exchange>) -> Arc<Analytics> {
        let analytics = Arc::new(Analytics {
            models: Arc::new(Models::new(exchange.clone())),
            rates: Live::new(exchange.clone()),
            turns: Arc::new(Semaphore::new(CONCURRENT_REQUESTS)),
            exchange,
        });
        owner::spawn_task("rates", analytics.clone().follow());
        analytics
    }

    async fn follow(self: Arc<Self>) {
        let mut timer = interval(FOLLOW_EVERY);
        timer.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            timer.tick().await;
            let exchange = self.exchange.clone();
            let is_needed = self.rates.is_in_use().await
                || owner::blocking(move || active_model(&exchange)).await.is_ok();
            if is_needed
                && self.exchange.check_caught_up().await.is_ok()
                && let Err(error) = self.rates.current().await
            {
                tracing::error!(%error, "failed to update the rates for scoring");
            }
        }
    }

    async fn model(&self, keys: &IdKeys, name: Option<&str>) -> Result<Arc<Loaded>, NodeError> {
        let loaded = match name {
            Some(name) => {
                let ledger = Notarized::newest(&self.exchange.ledger);
                match ledger
                    .and_then(|it| self.exchange.locate((&it, keys), RecordType::Model, name))
                {
                    Ok(located) => self.models.load(located.record.id, name).await,
                    Err(error) => Err(error),
                }
            }
            None => match active_model(&self.exchange) {
                Ok(id) => self.models.load(id, &id.to_string()).await,
                Err(error) => Err(error),
            },
        };
        loaded.map_err(|error| match error.code.as_str() {
            UNKNOWN_CONTRACT => NodeError { hint: Some(WITHOUT_REGISTRY.into()), ..error },
            _ => error,
        })
    }

    async fn score_all(&self, request: ScoreRequest) -> Result<Scores, NodeError> {
        self.exchange.check_caught_up().await?;
        let keys = self.exchange.id_keys().await?;
        let loaded = self.model(&keys, request.model.as_deref()).await?;
        let most = MAX_EXPLAINED_NODES / loaded.model.nodes();
        if request.reasons > 0 && request.declarations.len() > most {
            let message = format!("this model can explain at most {most} declarations at a time");
            let hint = Some("Send fewer declarations, or do not request reasons.".into());
            return Err(NodeError { hint, ..NodeError::new(codes::TOO_MANY_ITEMS, message) });
        }
        let busy = |code, message: &str| NodeError::new(code, message).retryable();
        let turn = timeout(WAIT, self.turns.clone().acquire_owned()).await;
        let turn =
            turn.map_err(|_| busy(codes::OVERLOADED, "too many scoring requests are waiting"))?;
        let rates = timeout(WAIT, self.rates.current()).await;
        let rates =
            rates.map_err(|_| busy(codes::RATES_LOADING, "the rates are not ready yet"))??;
        let member = self.exchange.member.clone();
        // Dropped with the request, which stops the work.
        let waiting = Arc::new(());
        let client = Arc::downgrade(&waiting);
        let scores = owner::blocking(move || {
            let _turn = turn;
            let counts = &**rates;
            let scorer = Scorer { loaded: &loaded, counts, member: &member, keys: &keys };
            let wanted = request.declarations.iter().take_while(|_| client.strong_count() > 0);
            let scores = wanted.map(|it| scorer.score(it, &request)).collect();
            Scores { model: loaded.name.clone(), results: counts.results(), scores }
        });
        Ok(scores.await)
    }
}

fn active_model(exchange: &Exchange) -> Result<RecordId, NodeError> {
    Notarized::newest(&exchange.ledger)?.active_model(&exchange.member)?.ok_or_else(|| {
        NodeError::new(codes::NO_ACTIVE_MODEL, format!("{} has no active model", exchange.member))
    })
}

/// Everything that one request is scored with.
struct Scorer<'a> {
    loaded: &'a Loaded,
    counts: &'a Counts,
    member: &'a str,
    keys: &'a IdKeys,
}

impl Scorer<'_> {
    fn score(&self, text: &str, request: &ScoreRequest) -> Result<Scored, Vec<Problem>> {
        let declaration = read_declaration(text.as_bytes())?;
        let consignment = Consignment::of_declaration(&declaration, self.member);
        let Score { score, line, reasons } = precinto_analytics::score(
            &self.loaded.model,
            self.counts,
            &consignment,
            request.reasons,
        );
        let reference = declaration["reference"].as_str().unwrap_or_default();
        let reasons = reasons.into_iter().map(reason).collect();
        Ok(Scored {
            reference: reference.into(),
            score,
            line,
            random: self.keys.draw(reference).is_some_and(|it| it < request.random_share),
            reasons,
        })
    }
}

fn reason(reason: Reason) -> ScoreReason {
    let Reason { feature, contribution, value, controls, findings, members, irregularities, text } =
        reason;
    ScoreReason { feature, contribution, value, controls, findings, members, irregularities, text }
}

impl AnalyticsPort for Analytics {
    fn results(&self, query: ResultsQuery) -> PortFuture<'_, ResultsPage> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let exchange = self.exchange.clone();
            owner::blocking(move || results::page(&exchange, &query)).await
        })
    }

    fn score(&self, request: ScoreRequest) -> PortFuture<'_, Scores> {
        Box::pin(self.score_all(request))
    }

    fn check_model(&self, id: RecordId) -> PortFuture<'_, ()> {
        Box::pin(async move { self.models.load(id, &id.to_string()).await.map(drop) })
    }
}
