//! The tasks that erase expired records, wipe the vault, and declare erasures on the ledger.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_ports::NodeError;
use precinto_protocol::agreements;
use tokio::time::sleep;

use super::{Exchange, custody::WipeSchedule};
use crate::node::owner;

/// Interval at which the node checks for erasures to declare, or to declare again.
const DECLARE_EVERY: Duration = Duration::from_secs(3);

/// Interval at which the node checks for a new cutoff.
const CHECK_CUTOFFS_EVERY: Duration = Duration::from_secs(1);

/// Pause after a failed sweep, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(30);

impl Exchange {
    /// Wipes the vault and declares erasures, for the life of the node.
    pub(in crate::node) async fn declare_erasures(self: Arc<Self>) {
        // Finish any wipe left over from the last run, without waiting for a leader.
        let this = self.clone();
        if let Err(error) = owner::blocking(move || this.custody().wipe()).await {
            tracing::error!(%error, "failed to wipe erased records");
        }
        self.wait_until_caught_up().await;
        let mut schedule = WipeSchedule::new(Instant::now());
        loop {
            let this = self.clone();
            let result;
            (result, schedule) =
                owner::blocking(move || (this.declare_due_erasures(&mut schedule), schedule)).await;
            if let Err(error) = result {
                tracing::error!(%error, "failed to erase records or to declare their erasure");
            }
            sleep(DECLARE_EVERY).await;
        }
    }

    fn declare_due_erasures(&self, schedule: &mut WipeSchedule) -> Result<(), NodeError> {
        let submit = |method: &str, args| self.calls.submit(agreements::CONTRACT, method, args);
        self.custody().erase_and_declare(schedule, submit)
    }

    /// Erases the records that each new cutoff covers, for the life of the node.
    pub(in crate::node) async fn sweep_expired_records(self: Arc<Self>) {
        self.wait_until_caught_up().await;
        loop {
            if let Err(error) = self.make_due_sweeps().await {
                tracing::error!(%error, "failed to erase expired records");
                self.metrics.raise_alarm("vault");
                sleep(RETRY_AFTER).await;
            }
            sleep(CHECK_CUTOFFS_EVERY).await;
        }
    }

    async fn make_due_sweeps(self: &Arc<Self>) -> Result<(), NodeError> {
        let this = self.clone();
        let sweeps = owner::blocking(move || {
            let sweeps = this.custody().due_sweeps()?;
            if !sweeps.is_empty() {
                // Wait for the deliveries that were accepted before the cutoff.
                drop(this.storing.write());
            }
            Ok::<_, NodeError>(sweeps)
        });
        for sweep in sweeps.await? {
            let mut next = Some(sweep);
            while let Some(sweep) = next {
                let this = self.clone();
                let start = Instant::now();
                next = owner::blocking(move || this.custody().continue_sweep(sweep)).await?;
                // Sleep for as long as the step took, so that a sweep uses at most half of a core.
                sleep(start.elapsed()).await;
            }
        }
        Ok(())
    }
}
