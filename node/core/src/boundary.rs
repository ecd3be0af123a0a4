//! Finds the block at which the log had a given size, and the log's root at that block.

use precinto_protocol::{hash::Hash, log};
use precinto_storage::{BlockSummary, LedgerView, StorageError};

use crate::log_path;

/// Where a log size stands in a ledger.
pub enum Boundary {
    /// After this block.
    At(BlockSummary),
    /// Beyond the newest block.
    Ahead,
    /// Between the leaves of one block.
    Within,
    /// Below the snapshot that this ledger came by.
    Unknown,
}

/// Finds the block after which the log had `size` leaves.
///
/// # Errors
/// Those of storage.
pub fn boundary(view: &LedgerView, size: u64) -> Result<Boundary, StorageError> {
    let Some(block) = first_block(view, |block| block.log_size >= size)? else {
        return Ok(Boundary::Ahead);
    };
    if block.log_size == size {
        return Ok(Boundary::At(block));
    }
    let before = block.height.checked_sub(1).map(|height| view.summary(height)).transpose()?;
    Ok(if before.flatten().is_some() { Boundary::Within } else { Boundary::Unknown })
}

/// The first block that `reaches` something that grows with heights, of those that this ledger has.
pub(crate) fn first_block(
    view: &LedgerView,
    reaches: impl Fn(&BlockSummary) -> bool,
) -> Result<Option<BlockSummary>, StorageError> {
    let Some(head) = view.head()?.map(|head| head.block).filter(&reaches) else { return Ok(None) };
    let (mut low, mut first, mut step) = (0, head, 1_u64);
    while low < first.height {
        // Peers sign recent blocks: search back from the head in doubling steps, then bisect.
        let middle = (low + (first.height - low) / 2).max(first.height.saturating_sub(step));
        step = step.saturating_mul(2);
        match view.summary(middle)? {
            Some(block) if reaches(&block) => first = block,
            // A ledger that came by snapshot lacks the oldest blocks.
            Some(_) | None => low = middle + 1,
        }
    }
    Ok(Some(first))
}

/// The root of the log when it had `size` leaves, also between those of one block. `None` if this ledger is
/// not as long or cannot tell.
///
/// # Errors
/// Those of storage.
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
