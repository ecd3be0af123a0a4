//! Epochs: the periods of a ledger between recoveries.
//!
//! A recovery discards the blocks after its *cut*, and the next epoch uses their heights again. A
//! stored position is therefore meaningful only together with its epoch.

use super::Cursor;

/// The end of an epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut {
    /// Height of the epoch's last block that the recovery kept.
    pub height: u64,
    /// Ledger time at which the next epoch began to accept writes, Unix time in milliseconds.
    pub completed_ms: u64,
    /// Whether this node's member lost a node in the recovery, or has retired one since.
    pub has_lost_own_node: bool,
}

impl Cut {
    /// Returns the first position after the cut.
    pub fn next_cursor(&self) -> Cursor {
        Cursor { height: self.height + 1, index: 0 }
    }
}

/// The epochs of a channel, as a node knows them.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Epochs {
    /// The node's epoch, which changes only with a restart.
    pub current: u32,
    /// The cut of each earlier epoch, oldest first. The last ones are missing until the node has
    /// executed the block that completes the recovery.
    pub cuts: Vec<Cut>,
}

impl Epochs {
    /// Whether the cut of every earlier epoch is known.
    pub fn is_complete(&self) -> bool {
        self.cuts.len() >= self.current as usize
    }

    /// Returns the cut that ended an epoch.
    pub fn cut_of(&self, epoch: u32) -> Option<Cut> {
        self.cuts.get(epoch as usize).copied()
    }

    /// Returns the epoch that accepted writes at a time, or had done so last.
    pub fn at_time(&self, time_ms: u64) -> u32 {
        self.cuts.iter().filter(|cut| cut.completed_ms <= time_ms).count() as u32
    }
}
