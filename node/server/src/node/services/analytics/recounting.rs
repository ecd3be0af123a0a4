//! Gives requests the rates, and applies newly published tables and aliases to the rates in the
//! background.

use std::{sync::Arc, time::Duration};

use precinto_analytics::History;
use precinto_ports::NodeError;
use tokio::{
    sync::{OwnedRwLockReadGuard, watch},
    time::timeout_at,
};

use super::{Analytics, RatesGuard, tables::LoadedTables};
use crate::node::{owner, services::controls::Controls};

/// Number of results that are counted again while scoring waits.
const STEP_SIZE: usize = 500;

/// Scoring waits for new tables until they are applied. With more than `LARGE_HISTORY` results,
/// that can take many seconds, so scoring then waits only until the tables are `MAX_WAIT` old.
const LARGE_HISTORY: u64 = 10_000;
const MAX_WAIT: Duration = Duration::from_millis(400);

/// The tables of the rates; `None` until the rates are first requested.
pub(super) type TablesSlot = watch::Sender<Option<Arc<LoadedTables>>>;

/// The rates with which a request scores.
pub(super) struct ScoringRates {
    pub(super) rates: RatesGuard,
    /// The currently published tables.
    pub(super) tables: Arc<LoadedTables>,
    /// Whether some results are still counted with earlier tables or aliases.
    pub(super) is_recounting: bool,
}

fn has_reached(slot: &Option<Arc<LoadedTables>>, tables: &LoadedTables) -> bool {
    slot.as_ref().is_some_and(|it| it.loaded_at >= tables.loaded_at)
}

impl Analytics {
    /// Applies the requested tables to the rates, one version after the other.
    pub(super) async fn apply_tables_forever(self: Arc<Self>) {
        let mut requests = self.requested_tables.subscribe();
        loop {
            let requested = requests.borrow_and_update().clone();
            if let Some(tables) = requested {
                self.apply(&tables).await;
                self.applied_tables.send_replace(Some(tables));
            }
            if requests.changed().await.is_err() {
                return;
            }
        }
    }

    async fn apply(&self, tables: &LoadedTables) {
        let references = tables.references.clone();
        if !self.has_rates() {
            let enable = |controls: &mut Controls| {
                controls.rates.history = History::new(references);
                controls.has_rates = true;
                // All control results must now be read for the rates.
                true
            };
            return self.controls.change(enable).await;
        }
        let snapshot = self.controls.modify(|it| it.rates.history.prepare_change()).await;
        let find_affected = move || (snapshot.affected_by(&references), references);
        let (affected, references) = owner::blocking(find_affected).await;
        // The first step follows the switch immediately, so that no request finds a newly linked
        // firm without results.
        let switch = |controls: &mut Controls| {
            controls.rates.history.switch(references, affected);
            controls.rates.history.recount(STEP_SIZE)
        };
        let mut has_more = self.controls.modify(switch).await;
        while has_more {
            has_more = self.controls.modify(|it| it.rates.history.recount(STEP_SIZE)).await;
        }
    }

    /// Whether the rates have been requested since the node started.
    pub(super) fn has_rates(&self) -> bool {
        self.applied_tables.borrow().is_some()
    }

    /// Requests that the rates use the currently published tables, and returns those. The first
    /// call enables the rates, and sets their tables before the first result is counted.
    pub(super) async fn request_tables(&self) -> Result<Arc<LoadedTables>, NodeError> {
        let tables = self.tables.current().await?;
        self.requested_tables.send_if_modified(|requested| {
            let is_newer = !has_reached(requested, &tables);
            if is_newer {
                *requested = Some(tables.clone());
            }
            is_newer
        });
        if !self.has_rates() {
            self.until_applied(&tables).await;
        }
        Ok(tables)
    }

    async fn until_applied(&self, tables: &LoadedTables) {
        // The wait cannot fail, because `self` has the sender.
        self.applied_tables.subscribe().wait_for(|it| has_reached(it, tables)).await.ok();
    }

    /// Returns the rates of all usable results, computed with the currently published tables.
    pub(super) async fn current_rates(&self) -> Result<(RatesGuard, Arc<LoadedTables>), NodeError> {
        loop {
            let tables = self.request_tables().await?;
            self.until_applied(&tables).await;
            let controls = self.controls.current().await?;
            if Arc::ptr_eq(controls.rates.history.references(), &tables.references) {
                return Ok((OwnedRwLockReadGuard::map(controls, |it| &*it.rates), tables));
            }
        }
    }

    /// Returns the rates without waiting for the results of a new agreement, or for a long recount.
    pub(super) async fn rates_for_scoring(&self) -> Result<ScoringRates, NodeError> {
        let tables = self.request_tables().await?;
        let is_applied = || has_reached(&self.applied_tables.borrow(), &tables);
        if !is_applied() {
            let result_count = self.controls.usable().await?.rates.history.labelled_count();
            if result_count <= LARGE_HISTORY {
                self.until_applied(&tables).await;
            } else {
                timeout_at(tables.loaded_at + MAX_WAIT, self.until_applied(&tables)).await.ok();
            }
        }
        let is_recounting = !is_applied();
        let rates = OwnedRwLockReadGuard::map(self.controls.usable().await?, |it| &*it.rates);
        Ok(ScoringRates { rates, tables, is_recounting })
    }
}
