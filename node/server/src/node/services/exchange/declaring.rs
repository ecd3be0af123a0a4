//! The task that erases expired records, wipes the vault, and declares erasures on the ledger.

use std::{sync::Arc, time::Duration};

use precinto_ports::NodeError;
use precinto_protocol::agreements;
use tokio::time::{Instant, sleep};

use super::Exchange;
use crate::node::owner;

/// Interval at which the node checks for erasures to declare, or to declare again.
const DECLARE_EVERY: Duration = Duration::from_secs(3);

/// Pause after a round of erasing, wiping and declaring, as a multiple of the round's duration. A
/// round can be slow, because a wipe rewrites the whole search index.
const PAUSE_FACTOR: u32 = 4;

impl Exchange {
    /// Wipes the vault and declares erasures, for the life of the node.
    pub(in crate::node) async fn declare_erasures(self: Arc<Self>) {
        // Finish any wipe left over from the last run, without waiting for a leader.
        let this = self.clone();
        if let Err(error) = owner::blocking(move || this.custody().wipe()).await {
            tracing::error!(%error, "failed to wipe erased records");
        }
        self.wait_until_caught_up().await;
        loop {
            let this = self.clone();
            let start = Instant::now();
            if let Err(error) = owner::blocking(move || this.declare_due_erasures()).await {
                tracing::error!(%error, "failed to erase records or to declare their erasure");
            }
            sleep(DECLARE_EVERY.max(start.elapsed() * PAUSE_FACTOR)).await;
        }
    }

    fn declare_due_erasures(&self) -> Result<(), NodeError> {
        let submit = |method: &str, args| self.calls.submit(agreements::CONTRACT, method, args);
        self.custody().erase_and_declare(submit)
    }
}
