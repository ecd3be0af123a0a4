//! Watches the member's approved external models, so that the metrics cover them.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_analytics::{Window, card::Warning};
use precinto_ports::NodeError;
use precinto_protocol::records::RecordId;
use precinto_records::{Facts, RecordType};
use tokio::time::sleep;

use super::{
    Analytics,
    evaluations::{RatesVersion, Registry},
    models::EvaluableModel,
};
use crate::node::{
    owner,
    services::{exchange::Exchange, ledger_state::LedgerState},
};

/// Interval at which the verdicts are read.
const INTERVAL: Duration = Duration::from_secs(2);

/// The pause before a model's training records are checked again, as a multiple of the check's
/// duration. The check looks up every training record on the ledger.
const PAUSE_FACTOR: u32 = 100;

/// The number of a model's training records, and of those that may no longer be used.
#[derive(Clone, Copy, Default)]
pub(super) struct RecordCounts {
    pub(super) all: u64,
    pub(super) uncovered: u64,
}

impl RecordCounts {
    pub(super) fn uncovered_share(&self) -> f64 {
        self.uncovered as f64 / self.all.max(1) as f64
    }
}

/// The last known condition of an approved model.
#[derive(Clone, Default)]
pub(super) struct Condition {
    pub(super) warnings: Vec<Warning>,
    pub(super) records: RecordCounts,
    next_record_check: Option<Instant>,
}

impl Analytics {
    /// Keeps [`Analytics::approved`] current.
    pub(super) async fn watch_approved(self: Arc<Self>) {
        loop {
            sleep(INTERVAL).await;
            // The ledger cannot be read while the node starts or stops.
            let Ok(registry) = self.refresh_registry().await else { continue };
            let mut conditions = BTreeMap::new();
            for (id, _) in registry.into_iter().filter(|(_, status)| status == "approved") {
                let mut condition = self.approved.lock().get(&id).cloned().unwrap_or_default();
                if let Err(error) = self.update_condition(id, &mut condition).await
                    && !error.retryable
                {
                    condition.warnings.retain(|it| it.code != "not-evaluated");
                    condition.warnings.push(Warning::new("not-evaluated", error.message));
                }
                conditions.insert(id, condition);
            }
            *self.approved.lock() = conditions;
        }
    }

    /// Reads the member's models, and passes them to the evaluations.
    pub(super) async fn refresh_registry(&self) -> Result<Registry, NodeError> {
        let exchange = self.exchange.clone();
        let registry = owner::blocking(move || read_registry(&exchange)).await?;
        self.evaluations.note_registry(&registry);
        Ok(registry)
    }

    async fn update_condition(
        &self,
        id: RecordId,
        condition: &mut Condition,
    ) -> Result<(), NodeError> {
        self.exchange.check_caught_up().await?;
        let model = self.models.load_evaluable(id, &id.to_string()).await?;
        let EvaluableModel::External(external) = &model else { return Ok(()) };
        let rates_version = RatesVersion::of(&self.rates(Window::All).await?.current().await?.0);
        (_, condition.warnings) = self.known_verdict(&model, &rates_version);
        if condition.next_record_check.is_none_or(|it| it <= Instant::now()) {
            let started = Instant::now();
            let health = self.external_health(external.clone()).await?;
            condition.records = RecordCounts { all: health.records, uncovered: health.uncovered };
            condition.next_record_check = Some(started + started.elapsed() * PAUSE_FACTOR);
        }
        Ok(())
    }
}

fn read_registry(exchange: &Exchange) -> Result<Registry, NodeError> {
    let mut registry = Vec::new();
    LedgerState::newest(&exchange.ledger)?.each_record(
        RecordType::Model,
        &exchange.member,
        |it| {
            if let Facts::Model(facts) = &it.facts {
                registry.push((it.id, facts.status.name_in(&it).to_string()));
            }
            Ok(())
        },
    )?;
    Ok(registry)
}
