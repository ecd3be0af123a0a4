//! Finds the block at which the log had a given size, and the log's root at that block.
//! "The log" is the ledger's Merkle log, not the Raft log; its size is its number of leaves.

use precinto_protocol::{hash::Hash, log};
use precinto_storage::{BlockSummary, LedgerView, StorageError};

use crate::log_path;

/// The position of a log size relative to a ledger's blocks.
pub enum Boundary {
    /// At the end of this block.
    At(BlockSummary),
    /// Beyond the newest block.
    Ahead,
    /// Between the leaves of one block.
    Within,
    /// Before the snapshot from which this ledger started.
    Unknown,
}

/// Finds the block after which the log had `size` leaves.
///
/// # Errors
/// Any storage error.
pub fn boundary(view: &LedgerView, size: u64) -> Result<Boundary, StorageError> {
    let Some(block) = first_block_where(view, |block| block.log_size >= size)? else {
        return Ok(Boundary::Ahead);
    };
    if block.log_size == size {
        return Ok(Boundary::At(block));
    }
    let previous = block.height.checked_sub(1).map(|height| view.summary(height)).transpose()?;
    Ok(if previous.flatten().is_some() { Boundary::Within } else { Boundary::Unknown })
}

/// Returns the first stored block for which `predicate` is true. `predicate` must be monotonic:
/// once true, it stays true at greater heights.
pub(crate) fn first_block_where(
    view: &LedgerView,
    predicate: impl Fn(&BlockSummary) -> bool,
) -> Result<Option<BlockSummary>, StorageError> {
    let Some(newest_block) = view.head()?.map(|head| head.block).filter(&predicate) else {
        return Ok(None);
    };
    let mut min_height = 0;
    let mut earliest_match = newest_block;
    let mut step = 1_u64;
    while min_height < earliest_match.height {
        // The match is usually recent, because peers sign recent blocks. Search back from the
        // newest block in doubling steps, then bisect.
        let probed_height = (min_height + (earliest_match.height - min_height) / 2)
            .max(earliest_match.height.saturating_sub(step));
        step = step.saturating_mul(2);
        match view.summary(probed_height)? {
            Some(block) if predicate(&block) => earliest_match = block,
            // A ledger that started from a snapshot lacks the oldest blocks.
            Some(_) | None => min_height = probed_height + 1,
        }
    }
    Ok(Some(earliest_match))
}

/// Returns the log's root at `size` leaves, even if that size is inside a block. Returns `None` if
/// this ledger is shorter, or lacks that part of the history.
///
/// # Errors
/// Any storage error.
pub(crate) fn root_at(view: &LedgerView, size: u64) -> Result<Option<Hash>, StorageError> {
    match boundary(view, size)? {
        Boundary::At(block) => Ok(Some(block.log_root)),
        Boundary::Within => {
            let subtrees = log_path(view, |node| log::subtrees(size, node))?;
            Ok(subtrees.map(|subtrees| log::root_of(&subtrees)))
        }
        Boundary::Ahead | Boundary::Unknown => Ok(None),
    }
}
