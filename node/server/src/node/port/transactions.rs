//! Looks up the status and the outcome of transactions.

use std::sync::Arc;

use precinto_core::{LocalStatus, StatusLookup, look_up_statuses};
use precinto_ports::{BoxFuture, NodeError, TransactionView, Wait, codes};
use precinto_protocol::{
    block::Block,
    cbor,
    outcome::{Outcome, OutcomeRecord, Status},
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{LedgerView, StoredOutcome};
use tokio::{
    sync::oneshot,
    time::{Instant, timeout_at},
};

use super::{Port, SharedPort};

impl SharedPort {
    /// Returns the status and the outcome of one transaction.
    pub(super) fn read_transaction(
        &self,
        id: TransactionId,
    ) -> BoxFuture<'static, Result<TransactionView, NodeError>> {
        self.read(move |port, _| Ok(views(port, &[id])?.remove(0)))
    }

    /// Waits until all transactions have reached the stage that `wait` specifies, or until its
    /// timeout. Returns the status and the outcome of each.
    pub(super) async fn wait_for(
        &self,
        ids: Vec<TransactionId>,
        wait: Wait,
    ) -> Result<Vec<TransactionView>, NodeError> {
        let deadline = Instant::now() + wait.timeout;
        let overloaded_error =
            |_| NodeError::new(codes::OVERLOADED, "too many clients are waiting").retryable();
        // Subscribe before reading the status, so that no completion is missed in between.
        let subscribe =
            |id: &TransactionId| self.0.waiters.subscribe(*id).map_err(overloaded_error);
        let receivers: Vec<_> = ids.iter().map(subscribe).collect::<Result<_, _>>()?;
        let may_finish = self.may_still_finish(&ids).await?;
        let awaited = receivers.into_iter().zip(may_finish).filter(|(_, may_finish)| *may_finish);
        // Ignore a timeout: the response is the status at that time.
        let _ = timeout_at(deadline, wait_for_all(awaited.map(|(receiver, _)| receiver).collect()))
            .await;
        let read = |ids: Vec<_>| self.read(move |port, _| views(port, &ids));
        let views = read(ids.clone()).await?;
        let leaves = views.iter().filter_map(|view| Some(view.outcome.as_ref()?.leaf));
        let Some(last_leaf) = leaves.max().filter(|_| wait.attested) else { return Ok(views) };
        let mut progress = self.0.signature_progress.clone();
        let _ =
            timeout_at(deadline, progress.wait_for(|progress| progress.attested_size > last_leaf))
                .await;
        read(ids).await
    }

    /// Returns, for each transaction, whether it might still finish, which is the case if it is
    /// pending or unknown. The ledger is read only if some of the transactions are not pending.
    async fn may_still_finish(&self, ids: &[TransactionId]) -> Result<Vec<bool>, NodeError> {
        let pending: Vec<bool> = ids.iter().map(|id| self.0.pending.contains(id)).collect();
        if pending.iter().all(|pending| *pending) {
            return Ok(pending);
        }
        let ids = ids.to_vec();
        self.read(move |port, _| {
            let lookup = look_up_statuses(&port.pending, &port.ledger, &ids)?;
            let may_finish = |local_status: &LocalStatus| {
                matches!(local_status, LocalStatus::Pending | LocalStatus::Unknown)
            };
            Ok(lookup.statuses.iter().map(may_finish).collect())
        })
        .await
    }
}

/// Completes when all receivers have completed.
async fn wait_for_all(receivers: Vec<oneshot::Receiver<()>>) {
    for receiver in receivers {
        // A dropped sender can send no notification, so stop waiting for it.
        let _ = receiver.await;
    }
}

fn views(port: &Port, ids: &[TransactionId]) -> anyhow::Result<Vec<TransactionView>> {
    let StatusLookup { statuses, view } = look_up_statuses(&port.pending, &port.ledger, ids)?;
    let attested_size = port.signature_progress.borrow().attested_size;
    let mut blocks = BlockReader { view: &view, cached: None };
    let views = ids.iter().zip(statuses).map(|(&id, local_status)| {
        let status = match local_status {
            LocalStatus::Finished(stored) => {
                return finished_view(&mut blocks, id, &stored, attested_size);
            }
            LocalStatus::Unknown => Status::Unknown,
            LocalStatus::Pending => Status::Pending,
            LocalStatus::Expired => Status::Expired,
        };
        Ok(TransactionView::unfinished(id, status))
    });
    views.collect()
}

fn finished_view(
    blocks: &mut BlockReader<'_>,
    id: TransactionId,
    stored: &StoredOutcome,
    attested_size: u64,
) -> anyhow::Result<TransactionView> {
    let record: OutcomeRecord = cbor::decode(&stored.bytes)?;
    let status = match record.outcome {
        Outcome::Committed => Status::Committed,
        Outcome::Rejected { .. } => Status::Rejected,
    };
    let item = blocks.item(record.height, record.index)?;
    let transaction = item.and_then(|item| Transaction::decode(item).ok());
    let attested = record.leaf < attested_size;
    Ok(TransactionView { id, status, outcome: Some(record), attested, transaction })
}

/// Reads encoded blocks, and caches the last one. Transactions that were submitted together are
/// usually in one block, which is then read once.
struct BlockReader<'v> {
    view: &'v LedgerView,
    cached: Option<(u64, Arc<[u8]>)>,
}

impl BlockReader<'_> {
    /// Returns the encoded transaction at `index` of a block, if the ledger has it.
    fn item(&mut self, height: u64, index: u32) -> anyhow::Result<Option<&[u8]>> {
        if self.cached.as_ref().is_none_or(|(cached_height, _)| *cached_height != height) {
            self.cached = self.view.shared_block(height)?.map(|block| (height, block));
        }
        Ok(self.cached.as_ref().and_then(|(_, block)| Block::item_of(block, index)))
    }
}
