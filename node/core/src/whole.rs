//! Reads complete blocks from a ledger, for callers that re-execute them.

use precinto_protocol::block::{BlockRange, ExecutedBlock};
use precinto_storage::{LedgerView, StorageError};

/// What a ledger has of the blocks from a height on.
#[derive(Debug, PartialEq, Eq)]
pub enum Whole {
    /// These.
    Here(BlockRange),
    /// Nothing so old: it came by a snapshot.
    Elsewhere {
        /// Height of its first whole block.
        first: u64,
    },
}

/// Reads blocks from height `from` (at least 1) on: as many as have `max_bytes` together, but always
/// the first. Ends before one that cannot be read, which is an error only where it is the first.
///
/// # Errors
/// Those of storage.
pub fn whole_blocks(view: &LedgerView, from: u64, max_bytes: usize) -> Result<Whole, StorageError> {
    let newest = view.head()?.map_or(0, |head| head.block.height);
    // Of the block that a snapshot stands at there is a summary alone.
    let begin = view.base()?;
    if from <= begin {
        return Ok(Whole::Elsewhere { first: begin + 1 });
    }
    let (mut blocks, mut room) = (Vec::new(), max_bytes);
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
