//! Recomputes a ledger's derived data in place: the transaction index from the outcomes, and the
//! nodes of the Merkle log's tree (*log nodes*) from its leaves.
//!
//! A crash leaves the work incomplete, and a second run completes it.

use precinto_protocol::{
    hash::Hash,
    log::{Frontier, leaf_hash},
};

use crate::{
    BlockSummary, LogNode,
    channel::ChannelDirectory,
    engine::{Batch, Durability, Store, Table, options::LEDGER_TABLES},
    error::StorageError,
    identity::StorageIdentity,
    keys,
    ledger::{LedgerView, MAX_READ_ITEMS, put_log_nodes, put_positions},
};

impl ChannelDirectory {
    /// Recomputes the transaction index and the nodes of the log's tree, and syncs them. The server
    /// must be stopped. The caller must first verify that the ledger's leaves and outcomes are
    /// intact, because this function deletes the old log nodes before it reads the leaves.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] if a leaf, an outcome or other source data is damaged; I/O errors.
    pub fn reindex(&self, identity: &StorageIdentity) -> Result<(), StorageError> {
        let missing_error = || StorageError::Missing { path: self.path().to_owned() };
        let name = self.current_ledger_name()?.ok_or_else(missing_error)?;
        let store = self.volume().open_store(&name, LEDGER_TABLES)?;
        identity.check_same(&StorageIdentity::read(&store, Table::Meta)?, self.path())?;
        let view = LedgerView::new(store.view());
        let first_summary = view.summaries(0, 1)?.pop();
        let (Some(first_summary), Some(head)) = (first_summary, view.head()?) else {
            return Ok(());
        };
        let mut frontier = reset_log_nodes(&store, &view, &first_summary)?;
        for height in first_summary.height + 1..=head.block.height {
            let summary = view
                .summary(height)?
                .ok_or_else(|| corruption_error(height, "the block summary is missing"))?;
            let mut batch = Batch::default();
            put_log_nodes(&mut batch, append_leaves(&view, &mut frontier, &summary)?);
            put_positions(&mut batch, height, transaction_ids(&view, &summary)?);
            store.write(batch, Durability::Buffered)?;
        }
        delete_dangling_index_entries(&store)?;
        store.sync()
    }
}

fn corruption_error(height: u64, reason: &str) -> StorageError {
    StorageError::corrupt(Table::Summaries.name(), &keys::number(height), reason)
}

/// Deletes all log nodes except those of the first block, which the ledger's leaves alone cannot
/// reproduce. Returns the log's frontier after that block. The first block is the oldest one with a
/// summary: the genesis, or the block of the snapshot from which the ledger started.
fn reset_log_nodes(
    store: &Store,
    view: &LedgerView,
    first_summary: &BlockSummary,
) -> Result<Frontier, StorageError> {
    // Start one leaf before the end of the first block: a snapshot includes only that last leaf.
    let mut frontier =
        view.frontier(first_summary.log_size.saturating_sub(1))?.ok_or_else(|| {
            corruption_error(first_summary.height, "the ledger's initial log nodes are damaged")
        })?;
    let initial = frontier.nodes().map(|(level, index, hash)| LogNode { level, index, hash });
    let mut nodes: Vec<LogNode> = initial.collect();
    nodes.extend(append_leaves(view, &mut frontier, first_summary)?);
    let mut batch = Batch::default();
    batch.delete_range(Table::LogNodes, [], [u8::MAX]);
    put_log_nodes(&mut batch, nodes);
    store.write(batch, Durability::Buffered)?;
    Ok(frontier)
}

/// Appends a block's leaves to `frontier`, and returns the nodes that they complete.
fn append_leaves(
    view: &LedgerView,
    frontier: &mut Frontier,
    summary: &BlockSummary,
) -> Result<Vec<LogNode>, StorageError> {
    let mut nodes = Vec::new();
    while frontier.size() < summary.log_size {
        let read_limit = (summary.log_size - frontier.size()).min(MAX_READ_ITEMS as u64);
        let leaves = view.leaves(frontier.size(), read_limit as usize)?;
        if leaves.is_empty() {
            return Err(corruption_error(summary.height, "a leaf is missing"));
        }
        for leaf in leaves {
            frontier.append_with(leaf_hash(&leaf), |level, index, hash| {
                nodes.push(LogNode { level, index, hash: *hash });
            });
        }
    }
    if frontier.root() != summary.log_root {
        return Err(corruption_error(summary.height, "the log root does not match the leaves"));
    }
    Ok(nodes)
}

/// Returns the transaction id of each outcome of a block, in order.
pub(crate) fn transaction_ids(
    view: &LedgerView,
    summary: &BlockSummary,
) -> Result<Vec<Hash>, StorageError> {
    let outcomes = view.outcomes(summary.height, 0, summary.outcome_count as usize)?;
    if outcomes.len() != summary.outcome_count as usize {
        return Err(corruption_error(summary.height, "an outcome is missing"));
    }
    Ok(outcomes.into_iter().map(|outcome| outcome.id).collect())
}

/// Deletes the index entries that do not point to an outcome of their transaction.
fn delete_dangling_index_entries(store: &Store) -> Result<(), StorageError> {
    let view = LedgerView::new(store.view());
    for row in view.tables().rows(Table::Transactions, Vec::new(), None) {
        let key = row?.key;
        let id = key.as_slice().try_into().map(Hash);
        if !id.is_ok_and(|id| view.outcome(&id).is_ok_and(|outcome| outcome.is_some())) {
            let mut batch = Batch::default();
            batch.delete(Table::Transactions, key);
            store.write(batch, Durability::Buffered)?;
        }
    }
    Ok(())
}
