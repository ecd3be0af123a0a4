//! Reads complete blocks from a ledger, for callers that re-execute them.

use precinto_protocol::block::{BlockRange, ExecutedBlock};
use precinto_storage::{LedgerView, StorageError};

/// The result of reading a ledger's blocks from a given height.
#[derive(Debug, PartialEq, Eq)]
pub enum Whole {
    /// The blocks that were read.
    Here(BlockRange),
    /// The ledger lacks the first requested block, because it started from a later snapshot.
    Elsewhere {
        /// Height of the ledger's first complete block.
        first: u64,
    },
}

/// Reads blocks from height `from` (at least 1), up to `max_bytes` in total. The first block is
/// returned even if it is larger. Stops before an unreadable block, which is an error only if it is
/// the first.
///
/// # Errors
/// Any storage error.
pub fn whole_blocks(view: &LedgerView, from: u64, max_bytes: usize) -> Result<Whole, StorageError> {
    let newest = view.head()?.map_or(0, |head| head.block.height);
    // The ledger has only the summary of the block at the snapshot's height.
    let begin = view.base()?;
    if from <= begin {
        return Ok(Whole::Elsewhere { first: begin + 1 });
    }
    let mut blocks = Vec::new();
    let mut room = max_bytes;
    for height in from..=newest {
        let next = match executed(view, height) {
            Err(error) if blocks.is_empty() => return Err(error),
            Ok(next) if blocks.is_empty() || next.block.len() <= room => next,
            _ => break,
        };
        room = room.saturating_sub(next.block.len());
        blocks.push(next);
    }
    Ok(Whole::Here(BlockRange { newest, blocks }))
}

fn executed(view: &LedgerView, height: u64) -> Result<ExecutedBlock, StorageError> {
    match (view.block(height)?, view.summary(height)?) {
        (Some(block), Some(summary)) => Ok(ExecutedBlock { block, state_root: summary.state_root }),
        _ => Err(StorageError::Corrupt {
            table: "blocks",
            key: height.to_string(),
            reason: "an intermediate block is missing".into(),
        }),
    }
}
