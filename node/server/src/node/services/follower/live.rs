//! Shares a [`Follower`] between requests, and continues its passes in the background.

use std::{
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use precinto_ports::NodeError;
use precinto_protocol::aeo::Date;
use tokio::{
    sync::{OwnedRwLockReadGuard, RwLock},
    time::{sleep, timeout},
};

use super::{Follower, Tracker, passes::Urgency};
use crate::node::{
    health::clock::wall_clock_ms,
    owner,
    services::{
        exchange::Exchange,
        loading::{Part, new_part},
    },
};

/// Interval at which the background task looks for work, and its pause after a failure.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The pause after a step of the daily pass, as a multiple of the step's duration.
const PAUSE_FACTOR: u32 = 4;

/// Maximum time that a request waits for a current value before it uses an incomplete one.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// A value that is kept up to date with the ledger and the vault, and is shared between requests.
pub(in crate::node) struct Live<T> {
    exchange: Arc<Exchange>,
    follower: Arc<RwLock<Follower<T>>>,
}

/// A read guard on a value. The value does not change while the guard is held.
pub(in crate::node) type Snapshot<T> = OwnedRwLockReadGuard<Follower<T>, T>;

impl<T: Tracker> Live<T> {
    pub(in crate::node) fn new(exchange: Arc<Exchange>) -> Live<T>
    where
        T: Default,
    {
        Live::start(exchange, T::default(), (T::NAME, 0))
    }

    /// Creates one of several values that report their progress under the same name.
    pub(in crate::node) fn of_several(exchange: Arc<Exchange>, tracker: T) -> Live<T> {
        Live::start(exchange, tracker, new_part(T::NAME))
    }

    fn start(exchange: Arc<Exchange>, tracker: T, part: Part) -> Live<T> {
        let follower = Arc::new(RwLock::new(Follower::new(&exchange, tracker, part)));
        owner::spawn_task(
            T::NAME,
            Live::finish_passes(exchange.clone(), Arc::downgrade(&follower)),
        );
        Live { exchange, follower }
    }

    /// Makes the daily pass, and finishes the passes for which readers have stopped waiting. Ends
    /// when the value is dropped.
    async fn finish_passes(exchange: Arc<Exchange>, follower: Weak<RwLock<Follower<T>>>) {
        while let Some(follower) = follower.upgrade() {
            let pause = Live { exchange: exchange.clone(), follower }.background_step().await;
            if let Some(pause) = pause {
                sleep(pause).await;
            }
        }
    }

    /// Does one step of a pass, if there is one. Returns the pause before the next step.
    async fn background_step(self) -> Option<Duration> {
        let follower = self.follower.read().await;
        let has_work = follower.last_pass_day.is_some_and(|it| it != Date::of_ms(wall_clock_ms()))
            || follower.passes.next(Urgency::Routine).is_some();
        let is_awaited = follower.passes.next(Urgency::Additive).is_some();
        let has_begun = follower.last_pass_day.is_some();
        drop(follower);
        if !has_work || !has_begun {
            return Some(POLL_INTERVAL);
        }
        let started = Instant::now();
        if let Err(error) = self.step(Urgency::Routine).await.map(drop) {
            if !error.retryable {
                tracing::error!(index = T::NAME, %error, "failed to update an index");
            }
            return Some(RETRY_AFTER);
        }
        (!is_awaited).then(|| POLL_INTERVAL.min(started.elapsed() * PAUSE_FACTOR))
    }

    /// Whether the value has been requested since the node started.
    pub(in crate::node) async fn is_in_use(&self) -> bool {
        self.follower.read().await.last_pass_day.is_some()
    }

    /// Returns the value, and whether it is current. Waits only briefly for it to become current.
    pub(in crate::node) async fn latest(&self) -> Result<(Snapshot<T>, bool), NodeError> {
        self.latest_within(MAX_WAIT).await
    }

    /// Like `latest`, but waits up to `wait` for the value to become current.
    pub(in crate::node) async fn latest_within(
        &self,
        wait: Duration,
    ) -> Result<(Snapshot<T>, bool), NodeError> {
        match timeout(wait, self.current()).await {
            Ok(current) => Ok((current?, true)),
            Err(_) => Ok((Follower::snapshot(self.follower.clone().read_owned().await), false)),
        }
    }

    /// Modifies the value directly, for example after its settings have changed. `change` may
    /// block, and returns whether all records must be reconsidered.
    pub(in crate::node) async fn change(
        &self,
        change: impl FnOnce(&mut T) -> bool + Send + 'static,
    ) {
        let mut follower = self.follower.clone().write_owned().await;
        owner::blocking(move || {
            if change(&mut follower.tracker) {
                follower.passes.start_all(Urgency::Required, T::TYPES);
            }
        })
        .await;
    }

    /// Runs `work` with exclusive access to the value, which may not be current. `work` may block.
    pub(in crate::node) async fn modify<R: Send + 'static>(
        &self,
        work: impl FnOnce(&mut T) -> R + Send + 'static,
    ) -> R {
        let mut follower = self.follower.clone().write_owned().await;
        owner::blocking(move || work(&mut follower.tracker)).await
    }

    /// Returns the value once it reflects everything that the node knew when this was called.
    pub(in crate::node) async fn current(&self) -> Result<Snapshot<T>, NodeError> {
        self.after_passes(Urgency::Additive).await
    }

    /// Like `current`, but does not wait for the records of an agreement that has just begun, nor
    /// for the removal of those that have just expired at a cutoff. The value has no other record
    /// that the member may no longer use.
    pub(in crate::node) async fn usable(&self) -> Result<Snapshot<T>, NodeError> {
        self.after_passes(Urgency::Required).await
    }

    async fn after_passes(&self, lowest: Urgency) -> Result<Snapshot<T>, NodeError> {
        let follower = self.follower.clone().read_owned().await;
        if follower.is_current(&self.exchange, lowest) {
            return Ok(Follower::snapshot(follower));
        }
        drop(follower);
        loop {
            if let Some(snapshot) = self.step(lowest).await? {
                return Ok(snapshot);
            }
        }
    }

    /// Does one step of the work, without the passes that are less urgent than `lowest`. Returns
    /// the value if none of that work remains.
    async fn step(&self, lowest: Urgency) -> Result<Option<Snapshot<T>>, NodeError> {
        let mut follower = self.follower.clone().write_owned().await;
        let exchange = self.exchange.clone();
        let (is_done, follower) =
            owner::blocking(move || (follower.step(&exchange, lowest), follower)).await;
        Ok(is_done?.then(|| Follower::snapshot(follower.downgrade())))
    }
}
