//! Keeps the rates of one window current, and applies newly published tables and aliases to them in
//! the background.

use std::{sync::Arc, time::Duration};

use precinto_analytics::Window;
use precinto_ports::NodeError;
use tokio::{
    sync::{OwnedRwLockReadGuard, oneshot, watch},
    time::{sleep, timeout_at},
};

use super::{
    UPDATE_INTERVAL,
    rates::{Rates, TrackedRates},
    tables::{LoadedTables, Tables},
};
use crate::node::{
    owner,
    services::{
        exchange::Exchange,
        follower::{Follower, Live},
    },
};

/// Number of results that are counted again while scoring waits.
const STEP_SIZE: usize = 500;

/// Scoring waits for new tables until they are applied. With more than `LARGE_HISTORY` results,
/// that can take many seconds, so scoring then waits only until the tables are `MAX_WAIT` old.
const LARGE_HISTORY: u64 = 10_000;
const MAX_WAIT: Duration = Duration::from_millis(400);

/// A read lock on the rates.
pub(super) type RatesGuard = OwnedRwLockReadGuard<Follower<TrackedRates>, Rates>;

/// The rates with which a request scores.
pub(super) struct ScoringRates {
    pub(super) rates: RatesGuard,
    /// The currently published tables.
    pub(super) tables: Arc<LoadedTables>,
    /// Whether some results are still counted with earlier tables or aliases.
    pub(super) is_recounting: bool,
}

/// The rates of one window. Dropping the value ends its background task, which frees the memory.
pub(super) struct LiveRates {
    shared: Arc<Shared>,
    _stop: oneshot::Sender<()>,
}

/// The state that requests share with the background task.
struct Shared {
    exchange: Arc<Exchange>,
    tables: Arc<Tables>,
    live: Live<TrackedRates>,
    /// The newest tables that a request has seen.
    requested_tables: watch::Sender<Arc<LoadedTables>>,
    /// The tables with which all results are counted.
    applied_tables: watch::Sender<Arc<LoadedTables>>,
}

impl LiveRates {
    /// Starts to load the rates of a window, counted with the `current` tables.
    pub(super) fn start(
        exchange: Arc<Exchange>,
        window: Window,
        (tables, current): (Arc<Tables>, Arc<LoadedTables>),
    ) -> Arc<LiveRates> {
        let rates = TrackedRates::new(window, current.references.clone());
        let shared = Arc::new(Shared {
            live: Live::of_several(exchange.clone(), rates),
            exchange,
            tables,
            requested_tables: watch::Sender::new(current.clone()),
            applied_tables: watch::Sender::new(current),
        });
        let (stop, stopped) = oneshot::channel();
        let background = shared.clone();
        owner::spawn_task("rates", async move {
            tokio::select! {
                _ = stopped => {}
                () = background.apply_tables_forever() => {}
                () = background.follow_forever() => {}
            }
            // Freeing millions of results takes seconds.
            owner::blocking(move || drop(background)).await;
        });
        Arc::new(LiveRates { shared, _stop: stop })
    }

    /// Returns the rates of all usable results, computed with the currently published tables.
    pub(super) async fn current(&self) -> Result<(RatesGuard, Arc<LoadedTables>), NodeError> {
        self.shared.current().await
    }

    /// Returns the rates, and whether they are current. Waits only briefly for that.
    pub(super) async fn latest(&self) -> Result<(RatesGuard, bool), NodeError> {
        let (rates, is_current) = self.shared.live.latest().await?;
        Ok((OwnedRwLockReadGuard::map(rates, TrackedRates::rates), is_current))
    }

    /// Returns the rates without waiting for the results of a new agreement, or for a long recount.
    pub(super) async fn for_scoring(&self) -> Result<ScoringRates, NodeError> {
        let shared = &self.shared;
        let tables = shared.request_tables().await?;
        let is_applied = || shared.applied_tables.borrow().loaded_at >= tables.loaded_at;
        if !is_applied() {
            let result_count = shared.live.usable().await?.rates().history.labelled_count();
            if result_count <= LARGE_HISTORY {
                shared.until_applied(&tables).await;
            } else {
                timeout_at(tables.loaded_at + MAX_WAIT, shared.until_applied(&tables)).await.ok();
            }
        }
        let is_recounting = !is_applied();
        let rates = OwnedRwLockReadGuard::map(shared.live.usable().await?, TrackedRates::rates);
        Ok(ScoringRates { rates, tables, is_recounting })
    }
}

impl Shared {
    /// Updates the rates between requests.
    async fn follow_forever(&self) {
        loop {
            if self.exchange.check_caught_up().await.is_ok()
                && let Err(error) = self.current().await
            {
                tracing::error!(%error, "failed to update the rates for scoring");
            }
            sleep(UPDATE_INTERVAL).await;
        }
    }

    /// Applies the requested tables to the rates, one version after the other.
    async fn apply_tables_forever(&self) {
        let mut requests = self.requested_tables.subscribe();
        loop {
            let tables = requests.borrow_and_update().clone();
            if !Arc::ptr_eq(&tables, &self.applied_tables.borrow()) {
                self.apply(&tables).await;
                self.applied_tables.send_replace(tables);
            }
            // The wait cannot fail, because `self` has the sender.
            requests.changed().await.ok();
        }
    }

    async fn apply(&self, tables: &LoadedTables) {
        let references = tables.references.clone();
        let snapshot = self.live.modify(|it| it.history_mut().prepare_change()).await;
        let find_affected = move || (snapshot.affected_by(&references), references);
        let (affected, references) = owner::blocking(find_affected).await;
        // The first step follows the switch immediately, so that no request finds a newly linked
        // firm without results.
        let switch = |rates: &mut TrackedRates| {
            rates.history_mut().switch(references, affected);
            rates.history_mut().recount(STEP_SIZE)
        };
        let mut has_more = self.live.modify(switch).await;
        while has_more {
            has_more = self.live.modify(|it| it.history_mut().recount(STEP_SIZE)).await;
        }
    }

    /// Requests that the rates use the currently published tables, and returns those.
    async fn request_tables(&self) -> Result<Arc<LoadedTables>, NodeError> {
        let tables = self.tables.current().await?;
        self.requested_tables.send_if_modified(|requested| {
            let is_newer = tables.loaded_at > requested.loaded_at;
            if is_newer {
                *requested = tables.clone();
            }
            is_newer
        });
        Ok(tables)
    }

    async fn until_applied(&self, tables: &LoadedTables) {
        // The wait cannot fail, because `self` has the sender.
        self.applied_tables.subscribe().wait_for(|it| it.loaded_at >= tables.loaded_at).await.ok();
    }

    async fn current(&self) -> Result<(RatesGuard, Arc<LoadedTables>), NodeError> {
        loop {
            let tables = self.request_tables().await?;
            self.until_applied(&tables).await;
            let rates = OwnedRwLockReadGuard::map(self.live.current().await?, TrackedRates::rates);
            if Arc::ptr_eq(rates.history.references(), &tables.references) {
                return Ok((rates, tables));
            }
        }
    }
}
