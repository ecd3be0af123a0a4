//! A cache of the newest blocks, which waiting clients and event subscribers read right after the
//! commit.
//!
//! A committed block never changes, so all views of a ledger share one list. Every look-up takes
//! the height of its view, `view_height`, and ignores the blocks above it.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use parking_lot::RwLock;
use precinto_protocol::hash::Hash;

use super::{BlockBatch, BlockSummary, Position, StoredEvent, StoredOutcome};

/// Maximum number of cached blocks. Looking up an unknown transaction searches all of them.
const MAX_BLOCKS: usize = 32;

/// Maximum size of all blocks with their outcomes and events.
const MAX_BYTES: usize = 8 * 1024 * 1024;

/// Estimated memory overhead of each outcome or event, in addition to its encoded size.
const ITEM_OVERHEAD_BYTES: usize = 96;

pub(super) struct RecentBlock {
    pub(super) summary: BlockSummary,
    pub(super) encoded: Arc<[u8]>,
    /// The block's outcomes, by transaction id.
    outcomes: BTreeMap<Hash, RecentOutcome>,
    events: Vec<Vec<u8>>,
    /// Estimated memory use of the block with its outcomes and events.
    size_bytes: usize,
}

/// An encoded outcome with its index in the block.
struct RecentOutcome {
    index: u32,
    bytes: Vec<u8>,
}

/// Blocks of consecutive heights, oldest first.
#[derive(Default)]
pub(super) struct RecentBlocks(RwLock<VecDeque<Arc<RecentBlock>>>);

impl RecentBlocks {
    /// Adds the next block and evicts the oldest ones. Must be called before any view shows the
    /// block.
    pub(super) fn push(&self, block: &BlockBatch) {
        let items = block.outcomes.iter().map(|(_, bytes)| bytes).chain(&block.events);
        let outcomes = block.outcomes.iter().zip(0u32..);
        let recent = Arc::new(RecentBlock {
            summary: block.summary.clone(),
            encoded: block.block.as_slice().into(),
            outcomes: outcomes
                .map(|((id, bytes), index)| (*id, RecentOutcome { index, bytes: bytes.clone() }))
                .collect(),
            events: block.events.clone(),
            size_bytes: block.block.len()
                + items.map(|item| ITEM_OVERHEAD_BYTES + item.len()).sum::<usize>(),
        });
        let mut blocks = self.0.write();
        if blocks.back().is_some_and(|last| last.summary.height + 1 != block.summary.height) {
            blocks.clear();
        }
        blocks.push_back(recent);
        while blocks.len() > MAX_BLOCKS
            || blocks.iter().map(|block| block.size_bytes).sum::<usize>() > MAX_BYTES
        {
            blocks.pop_front();
        }
    }

    /// Returns the block at `height`, if it is in memory.
    pub(super) fn block(&self, height: u64, view_height: u64) -> Option<Arc<RecentBlock>> {
        let blocks = self.0.read();
        let offset = height.checked_sub(blocks.front()?.summary.height)?;
        blocks.get(usize::try_from(offset).ok()?).filter(|_| height <= view_height).cloned()
    }

    /// Returns the outcome of a transaction, if its block is in memory.
    pub(super) fn outcome(&self, id: &Hash, view_height: u64) -> Option<StoredOutcome> {
        let blocks = self.0.read();
        blocks.iter().rev().filter(|block| block.summary.height <= view_height).find_map(|block| {
            let RecentOutcome { index, bytes } = block.outcomes.get(id)?;
            let position = Position { height: block.summary.height, index: *index };
            Some(StoredOutcome { id: *id, position, bytes: bytes.clone() })
        })
    }

    /// Returns up to `limit` events, starting at `from`. Returns `None` if `from` is before the
    /// oldest block in memory.
    pub(super) fn events(
        &self,
        from: Position,
        limit: usize,
        view_height: u64,
    ) -> Option<Vec<StoredEvent>> {
        let blocks = self.0.read();
        if from.height < blocks.front()?.summary.height {
            return None;
        }
        let heights = from.height..=view_height;
        let events = blocks
            .iter()
            .filter(|block| heights.contains(&block.summary.height))
            .flat_map(|block| {
                let height = block.summary.height;
                let events = block.events.iter().zip(0u32..);
                events.map(move |(bytes, index)| (Position { height, index }, bytes))
            })
            .filter(|(position, _)| *position >= from)
            .take(limit)
            .map(|(position, bytes)| StoredEvent { position, bytes: bytes.clone() });
        Some(events.collect())
    }
}
