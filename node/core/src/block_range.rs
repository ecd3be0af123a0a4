//! Reads complete blocks from a ledger, for callers that re-execute them.

use precinto_protocol::block::{BlockRange, ExecutedBlock};
use precinto_storage::{LedgerView, StorageError};

/// The result of reading a ledger's blocks from a given height.
#[derive(Debug, PartialEq, Eq)]
pub enum BlockRead {
    /// The blocks that were read.
    Available(BlockRange),
    /// The ledger lacks the first requested block, because it started from a later snapshot.
    BeforeSnapshot {
        /// Height of the ledger's first complete block.
        first: u64,
    },
}

/// Reads blocks from height `from` (at least 1), up to `max_bytes` in total. The first block is
/// returned even if it is larger. Reading stops at an unreadable block, and fails only if that is
/// the first block.
///
/// # Errors
/// Any storage error.
pub fn read_block_range(
    view: &LedgerView,
    from: u64,
    max_bytes: usize,
) -> Result<BlockRead, StorageError> {
    let newest = view.head()?.map_or(0, |head| head.block.height);
    // The block at the snapshot's height is unavailable too: the ledger stores only its summary.
    let snapshot_height = view.base_height()?;
    if from <= snapshot_height {
        return Ok(BlockRead::BeforeSnapshot { first: snapshot_height + 1 });
    }
    let mut blocks = Vec::new();
    let mut remaining_bytes = max_bytes;
    for height in from..=newest {
        let next = match read_block(view, height) {
            Err(error) if blocks.is_empty() => return Err(error),
            Ok(next) if blocks.is_empty() || next.block.len() <= remaining_bytes => next,
            _ => break,
        };
        remaining_bytes = remaining_bytes.saturating_sub(next.block.len());
        blocks.push(next);
    }
    Ok(BlockRead::Available(BlockRange { newest, blocks }))
}

fn read_block(view: &LedgerView, height: u64) -> Result<ExecutedBlock, StorageError> {
    match (view.block(height)?, view.summary(height)?) {
        (Some(block), Some(summary)) => Ok(ExecutedBlock { block, state_root: summary.state_root }),
        _ => Err(StorageError::Corrupt {
            table: "blocks",
            key: height.to_string(),
            reason: "an intermediate block is missing".into(),
        }),
    }
}
