//! Adding earlier blocks to a ledger that started from a snapshot.
//!
//! A ledger's *base* is its oldest block summary, which belongs to the genesis or to a snapshot's
//! block. Each call of [`Ledger::extend_history`] moves the base back in one atomic batch.
//! Afterwards, the ledger looks exactly as if it had started from an earlier snapshot. Readers,
//! `fsck` and earlier releases therefore never see an intermediate state.

use precinto_protocol::{cbor, log::leaf_hash};

use super::{
    BlockSummary, Ledger, LedgerView, LogNode, commit::put_head, put_log_nodes, put_positions,
};
use crate::{
    engine::{Batch, Table},
    error::StorageError,
    keys,
    mutated::mutated,
    pages, reindex,
};

/// Maximum number of blocks that one call of [`Ledger::extend_history`] copies. Kept small, because
/// the write delays the commit of the next block.
const MAX_BLOCKS: u64 = 256;

/// One call of [`Ledger::extend_history`] stops once it has copied this many bytes of blocks.
const MAX_BYTES: usize = 256 * 1024;

impl LedgerView {
    /// Returns the base's height: 0, or the height of a snapshot. The ledger stores every block
    /// above this height.
    pub fn base_height(&self) -> Result<u64, StorageError> {
        Ok(self.summaries(0, 1)?.first().map_or(0, |summary| summary.height))
    }

    /// Returns 0 if the ledger has the whole history, otherwise the height of its first block.
    pub fn history_start_height(&self) -> Result<u64, StorageError> {
        self.base_height().map(|base| if base == 0 { 0 } else { base + 1 })
    }

    /// Whether both ledgers have a summary at `height`, with the same log root. That root covers
    /// every block, outcome and state root up to that height.
    pub fn agrees_at(&self, other: &LedgerView, height: u64) -> Result<bool, StorageError> {
        let summaries = self.summary(height)?.zip(other.summary(height)?);
        Ok(summaries.is_some_and(|(summary, other)| summary.log_root == other.log_root))
    }

    /// Returns the batch that writes the head and the base of a new ledger, which starts at this
    /// view's newest block.
    pub(crate) fn head_as_base(&self) -> Result<Batch, StorageError> {
        let head = self.head()?.ok_or_else(|| missing_row_error(Table::Meta, 0))?;
        let mut batch = Batch::default();
        self.put_base(&mut batch, &head.block)?;
        put_head(&mut batch, &head);
        Ok(batch)
    }

    /// Adds the rows with which a ledger starts at `base`: the summary, the last leaf with its tree
    /// nodes, and the genesis block if the height is 0.
    fn put_base(&self, batch: &mut Batch, base: &BlockSummary) -> Result<(), StorageError> {
        batch.put(Table::Summaries, keys::number(base.height), &cbor::encode(base));
        if base.height == 0 {
            let genesis = self.block(0)?.ok_or_else(|| missing_row_error(Table::Blocks, 0))?;
            batch.put(Table::Blocks, keys::number(0), &genesis);
        }
        if let Some(last) = base.log_size.checked_sub(1) {
            let (leaf, nodes) = self.leaf_with_nodes(last)?;
            pages::put(batch, Table::Leaves, &[], last, &[leaf]);
            put_log_nodes(batch, nodes);
        }
        Ok(())
    }

    /// Returns the Merkle log's leaf at `index`. Also returns the tree nodes that a ledger stores
    /// if it starts from a snapshot whose last leaf is at `index`.
    fn leaf_with_nodes(&self, index: u64) -> Result<(Vec<u8>, Vec<LogNode>), StorageError> {
        let leaf = self.leaf(index)?.ok_or_else(|| missing_row_error(Table::Leaves, index))?;
        let mut frontier =
            self.frontier(index)?.ok_or_else(|| missing_row_error(Table::LogNodes, index))?;
        let mut nodes: Vec<_> =
            frontier.nodes().map(|(level, index, hash)| LogNode { level, index, hash }).collect();
        frontier.append_with(leaf_hash(&leaf), |level, index, &hash| {
            nodes.push(LogNode { level, index, hash });
        });
        Ok((leaf, nodes))
    }
}

impl Ledger {
    /// Copies one batch of earlier blocks from `source`, going backwards from this ledger's base.
    /// This node must have executed those blocks itself. The write is not synced. Returns `false`,
    /// and changes nothing, if `source` lacks the block at the base's height or has a different log
    /// root there.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn extend_history(&self, source: &LedgerView) -> Result<bool, StorageError> {
        let old_base_height = self.view().base_height()?;
        let source_base_height = source.base_height()?;
        if source_base_height >= old_base_height
            || !self.view().agrees_at(source, old_base_height)?
        {
            return Ok(false);
        }
        let summary = |height| {
            source.summary(height)?.ok_or_else(|| missing_row_error(Table::Summaries, height))
        };
        let old_base = summary(old_base_height)?;
        let mut batch = Batch::default();
        // Delete the pages that were written for the old base, because they would overlap the pages
        // of the copied blocks.
        batch.delete(Table::Leaves, keys::page(&[], old_base.log_size - 1));
        let (_, old_base_nodes) = source.leaf_with_nodes(old_base.log_size - 1)?;
        for node in old_base_nodes {
            batch.delete(Table::LogNodes, keys::page(&[node.level], node.index));
        }
        let mut new_base = old_base.clone();
        let mut copied_bytes = 0;
        while new_base.height > source_base_height
            && old_base_height - new_base.height < MAX_BLOCKS
            && copied_bytes < MAX_BYTES
        {
            let height = new_base.height;
            let block =
                source.block(height)?.ok_or_else(|| missing_row_error(Table::Blocks, height))?;
            batch.put(Table::Blocks, keys::number(height), &block);
            // `mutated` is true only in mutation tests, where it enables a deliberate bug.
            if !mutated("backfill-without-index") {
                put_positions(&mut batch, height, reindex::transaction_ids(source, &new_base)?);
            }
            copied_bytes += block.len();
            new_base = summary(height - 1)?;
        }
        source.put_base(&mut batch, &new_base)?;
        // Whole pages can be copied, because no page spans two blocks.
        let mut copy = |table, prefix: &[u8], from: u64, to: u64| {
            let from = keys::page(prefix, from);
            let to = keys::page(prefix, to);
            source.view.rows(table, from, Some(to)).try_for_each(|row| {
                let row = row?;
                row.body.map(|body| batch.put(table, row.key, &body))
            })
        };
        for table in [Table::Summaries, Table::Outcomes, Table::Events] {
            copy(table, &[], new_base.height + 1, old_base_height + 1)?;
        }
        copy(Table::Leaves, &[], new_base.log_size, old_base.log_size)?;
        for level in
            (0..64).take_while(|level| new_base.log_size >> level < old_base.log_size >> level)
        {
            copy(
                Table::LogNodes,
                &[level],
                new_base.log_size >> level,
                old_base.log_size >> level,
            )?;
        }
        // Take the same lock as `transfer_local_data`, so that a ledger's base cannot change once
        // the ledger has been replaced.
        let _signing = self.shared.signing.lock();
        self.shared.current.write(batch, None).map(|()| true)
    }
}

fn missing_row_error(table: Table, number: u64) -> StorageError {
    StorageError::corrupt(table.name(), &keys::number(number), "the row is missing")
}
