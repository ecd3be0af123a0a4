//! The recoveries of a running node's channel: their cuts, and the transactions that they discarded
//! from the backup from which the node was restored.

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_core::{
    LedgerCell, StatePort,
    cuts::{EpochEnd, Loss, end_of_archive, epoch_ends},
};
use precinto_execution::Registry;
use precinto_ports::{Cut, Epochs, problems::Code};
use precinto_protocol::{block::Origin, identity::MemberId};
use precinto_storage::ChannelDirectory;
use tokio::time::sleep;

use super::metrics::Metrics;
use crate::{lost, node::owner};

/// Pause between two checks whether the last recovery is complete.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The recoveries of one channel.
pub(in crate::node) struct Recoveries {
    pub origin: Origin,
    pub member: MemberId,
    pub ledger: LedgerCell,
    /// The channel's directory, which has its `node.toml`.
    pub directory: PathBuf,
    /// The channel's storage, which may have the ledger of a backup.
    pub storage: ChannelDirectory,
    pub metrics: Arc<Metrics>,
    /// The epochs, once all cuts are known.
    pub complete_epochs: OnceLock<Epochs>,
    /// Held while the lists in `directory` are changed and read.
    pub lists: Mutex<()>,
}

impl Recoveries {
    /// Returns the epochs, as far as the node has executed their recoveries.
    pub(in crate::node) fn epochs(&self) -> Epochs {
        if let Some(epochs) = self.complete_epochs.get() {
            return epochs.clone();
        }
        let cuts = self.cuts().unwrap_or_else(|error| {
            tracing::error!(%error, "failed to read the recoveries from the ledger");
            Vec::new()
        });
        let epochs = Epochs { current: self.origin.epoch, cuts };
        if epochs.is_complete() {
            self.complete_epochs.get_or_init(|| epochs.clone());
        }
        epochs
    }

    fn cuts(&self) -> anyhow::Result<Vec<Cut>> {
        let view = self.ledger.view();
        let mut nodes = Registry::new(&StatePort(view.clone())).nodes()?;
        nodes.retain(|node| node.member == self.member);
        let to_cut = |end: EpochEnd| Cut {
            height: end.height,
            completed_ms: end.completed_ms,
            has_lost_own_node: nodes.iter().any(|it| it.retired_ms >= Some(end.recovery_ms)),
        };
        Ok(epoch_ends(&view)?.into_iter().map(to_cut).collect())
    }

    /// Lists the problem of lost transactions. A node that replaced another one after a recovery
    /// has not applied the statement, so this also compares its backup with the cut.
    pub(in crate::node) async fn report_losses(self: Arc<Self>) {
        self.report(|| Ok(()));
        while !self.epochs().is_complete() {
            sleep(POLL_INTERVAL).await;
        }
        owner::blocking(move || self.report(|| self.list_archive())).await;
    }

    /// Runs `change`, and then updates the problem. A failure is listed as the problem too.
    fn report(&self, change: impl FnOnce() -> anyhow::Result<()>) {
        let _guard = self.lists.lock();
        let detail = change().and_then(|()| Ok(lost::problem(&self.directory)?));
        let detail = detail.unwrap_or_else(|error| {
            Some(format!("the node failed to look for lost transactions: {error:#}"))
        });
        self.metrics.problems.set(Code::LostTransactions, detail);
    }

    fn list_archive(&self) -> anyhow::Result<()> {
        if self.origin.epoch == 0 || !self.storage.has_archive() {
            return Ok(());
        }
        let archive = match self.storage.open_archive(&self.origin.channel) {
            // The backfill removes an archive whose blocks are all in the ledger.
            Err(_) if !self.storage.has_archive() => return Ok(()),
            opened => opened?,
        };
        let Some((epoch, end)) = end_of_archive(&self.ledger.view(), &archive)? else {
            return Ok(());
        };
        let next_epoch = u64::from(epoch) + 1;
        if !lost::list_file(&self.directory, next_epoch).try_exists()? {
            lost::write_list(&self.directory, next_epoch, &Loss::after(&archive, end.height)?)?;
        }
        Ok(())
    }

    /// Ends the problem of lost transactions.
    pub(in crate::node) fn acknowledge(&self) -> anyhow::Result<()> {
        let _guard = self.lists.lock();
        lost::acknowledge(&self.directory)?;
        self.metrics.problems.set(Code::LostTransactions, None);
        Ok(())
    }
}
