//! Writing blocks.
//!
//! *Leaves* and *log nodes* belong to the ledger's Merkle log. A *record log* is the append-only
//! history of one state key. The ledger's *head* describes its newest block and its last applied
//! Raft entry. A record log's head holds that log's length and Merkle frontier.

use precinto_protocol::{cbor, hash::Hash};

use super::{Applied, BlockBatch, Head, HeadRecord, Ledger, LogNode, RecordLogHead};
use crate::{
    engine::{Batch, Table},
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    mutated::mutated,
    pages,
};

impl Ledger {
    /// Commits a block: one atomic write, not synced.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors. After an I/O error nothing can be written until
    /// restart.
    ///
    /// # Panics
    /// If the block does not follow the head: its height is not the next one (0 for an empty
    /// ledger), its Raft index is not above the applied index, or its leaves or record log entries
    /// do not start at the end of their log.
    pub fn commit_block(&self, block: &BlockBatch) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        put_history(&mut batch, block);
        self.commit(batch, block, true)
    }

    /// Commits only a block's state changes and its summary. This writes less, and is enough to
    /// execute the next block. The block itself, its leaves, outcomes and events are not stored,
    /// and cannot be read afterwards.
    ///
    /// # Errors
    /// As [`commit_block`](Ledger::commit_block).
    ///
    /// # Panics
    /// As [`commit_block`](Ledger::commit_block).
    pub fn commit_state(&self, block: &BlockBatch) -> Result<(), StorageError> {
        self.commit(Batch::default(), block, false)
    }

    fn commit(
        &self,
        mut batch: Batch,
        block: &BlockBatch,
        with_history: bool,
    ) -> Result<(), StorageError> {
        let mut progress = self.shared.progress.lock();
        let check =
            if with_history { assert_follows_head_with_history } else { assert_follows_head };
        check(progress.head.as_ref(), block);
        let summary = &block.summary;
        batch.put(Table::Summaries, keys::number(summary.height), &cbor::encode(summary));
        for (key, value) in &block.state_writes {
            match value {
                Some(value) => batch.put(Table::State, key.as_slice(), value),
                None => batch.delete(Table::State, key.as_slice()),
            }
        }
        self.put_record_logs(&mut batch, block)?;
        let head = Head {
            block: summary.clone(),
            applied: Applied {
                index: summary.raft_index,
                term: summary.raft_term,
                commit: block.commit_index,
            },
            frontier: block.frontier.clone(),
            membership: block.membership.clone(),
        };
        put_head(&mut batch, &head);
        if with_history {
            self.shared.recent.push(block);
        }
        // A deliberate bug for mutation tests: write the head separately from the rest of the
        // block.
        if mutated("split-commit") {
            let ops = batch.ops.split_off(batch.ops.len() - 1);
            self.shared.current.write(Batch { ops }, Some(&head))?;
        }
        self.shared.current.write(batch, Some(&head))?;
        progress.head = Some(head);
        Ok(())
    }

    /// Records that a Raft entry without a block was applied, and the membership as of that entry.
    ///
    /// # Errors
    /// I/O errors, as [`commit_block`](Ledger::commit_block).
    ///
    /// # Panics
    /// If the ledger is empty or has applied that index already.
    pub fn advance_applied(&self, applied: Applied, membership: &[u8]) -> Result<(), StorageError> {
        let mut progress = self.shared.progress.lock();
        let mut head = progress.head.clone().expect("the genesis comes before any Raft entry");
        assert!(applied.index > head.applied.index, "Raft entries are applied once and in order");
        head.applied = applied;
        head.membership = membership.to_vec();
        let mut batch = Batch::default();
        put_head(&mut batch, &head);
        self.shared.current.write(batch, Some(&head))?;
        progress.head = Some(head);
        Ok(())
    }

    /// Adds the record log appends to `batch`. Checks each append against the stored count, so that
    /// even a faulty execution cannot overwrite an entry.
    fn put_record_logs(&self, batch: &mut Batch, block: &BlockBatch) -> Result<(), StorageError> {
        if block.record_logs.is_empty() {
            return Ok(());
        }
        let table = Table::RecordLogs;
        let state_keys: Vec<&[u8]> =
            block.record_logs.iter().map(|log| log.key.as_slice()).collect();
        let stored_heads = self.view().view.get_many(table, &state_keys)?;
        for (append, stored_head) in block.record_logs.iter().zip(stored_heads) {
            let count = match stored_head {
                Some(bytes) => decode::<RecordLogHead>(table, &append.key, &bytes)?.count,
                None => 0,
            };
            assert_eq!(append.first_index, count, "a record log grows at its end only");
            for (index, entry) in (append.first_index..).zip(&append.entries) {
                batch.put(Table::RecordEntries, keys::record_entry(&append.key, index), entry);
            }
            let head = RecordLogHead {
                count: count + append.entries.len() as u64,
                commitment: append.commitment.clone(),
            };
            batch.put(table, append.key.as_slice(), &cbor::encode(&head));
        }
        Ok(())
    }
}

/// Adds the block's history to `batch`: the block itself, its leaves, log nodes, outcomes and
/// events. None of these is needed to execute the next block.
fn put_history(batch: &mut Batch, block: &BlockBatch) {
    let height = keys::number(block.summary.height);
    batch.put(Table::Blocks, height, &block.block);
    // This subtraction saturates only for an invalid block. The wrong index is never stored,
    // because `assert_follows_head_with_history` then panics before the batch is written.
    let first_leaf = block.summary.log_size.saturating_sub(block.leaves.len() as u64);
    pages::put(batch, Table::Leaves, &[], first_leaf, &block.leaves);
    put_log_nodes(batch, block.log_nodes.clone());
    put_outcomes(batch, block);
    pages::put(batch, Table::Events, &height, 0, &block.events);
}

fn assert_follows_head(head: Option<&Head>, block: &BlockBatch) {
    let summary = &block.summary;
    let height = head.map_or(0, |head| {
        let index = head.applied.index;
        assert!(summary.raft_index > index, "Raft entries are applied once and in order");
        head.block.height + 1
    });
    assert_eq!(summary.height, height, "blocks are committed in order, the genesis first");
    assert_eq!(
        summary.log_size,
        block.frontier.size(),
        "the summary and the frontier must have the same log size"
    );
}

fn assert_follows_head_with_history(head: Option<&Head>, block: &BlockBatch) {
    assert_follows_head(head, block);
    let summary = &block.summary;
    let first_leaf = head.map_or(0, |head| head.block.log_size);
    let leaf_count = block.leaves.len() as u64;
    assert_eq!(summary.log_size, first_leaf + leaf_count, "leaves are appended at the log's end");
    assert_eq!(
        summary.outcome_count as usize,
        block.outcomes.len(),
        "wrong outcome count in the summary"
    );
    assert_eq!(
        summary.event_count as usize,
        block.events.len(),
        "wrong event count in the summary"
    );
}

/// Adds the head of a ledger that starts from a snapshot. The newest block has a summary and its
/// leaf, but the encoded block is not stored.
pub(crate) fn put_snapshot_head(
    batch: &mut Batch,
    head: &Head,
    log_nodes: Vec<LogNode>,
    leaf: Option<&[u8]>,
) {
    let height = keys::number(head.block.height);
    batch.put(Table::Summaries, height, &cbor::encode(&head.block));
    put_log_nodes(batch, log_nodes);
    if let Some(leaf) = leaf {
        pages::put(batch, Table::Leaves, &[], head.block.log_size - 1, &[leaf]);
    }
    put_head(batch, head);
}

pub(super) fn put_head(batch: &mut Batch, head: &Head) {
    let record = HeadRecord {
        height: head.block.height,
        applied: head.applied,
        frontier: head.frontier.clone(),
        membership: head.membership.clone(),
    };
    batch.put(Table::Meta, meta::HEAD, &cbor::encode(&record));
}

/// Adds log nodes to `batch`, packed into pages. Within each level of the tree, a block's new nodes
/// have consecutive indexes.
pub(crate) fn put_log_nodes(batch: &mut Batch, mut nodes: Vec<LogNode>) {
    nodes.sort_unstable();
    let consecutive =
        |a: &LogNode, b: &LogNode| a.level == b.level && a.index.checked_add(1) == Some(b.index);
    for run in nodes.chunk_by(consecutive) {
        let hashes: Vec<&[u8]> = run.iter().map(|node| node.hash.as_bytes().as_slice()).collect();
        pages::put(batch, Table::LogNodes, &[run[0].level], run[0].index, &hashes);
    }
}

/// Adds the outcomes in item order, each prefixed with its transaction id, and indexes them by id.
fn put_outcomes(batch: &mut Batch, block: &BlockBatch) {
    let height = keys::number(block.summary.height);
    let items: Vec<Vec<u8>> = block
        .outcomes
        .iter()
        .map(|(id, bytes)| [id.as_bytes(), bytes.as_slice()].concat())
        .collect();
    pages::put(batch, Table::Outcomes, &height, 0, &items);
    put_positions(batch, block.summary.height, block.outcomes.iter().map(|(id, _)| *id));
}

/// Adds the transaction index entries, which map each id to the position of its outcome.
pub(crate) fn put_positions(
    batch: &mut Batch,
    height: u64,
    transactions: impl IntoIterator<Item = Hash>,
) {
    for (index, id) in (0u32..).zip(transactions) {
        let position = [&keys::number(height)[..], &index.to_be_bytes()].concat();
        batch.put(Table::Transactions, id.as_bytes().as_slice(), &position);
    }
}
