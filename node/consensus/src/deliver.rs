//! Delivers committed entries to the apply thread, with a bounded number in flight.

use std::collections::{BTreeMap, VecDeque};

use precinto_protocol::membership::MembershipChange;
use raft::eraftpb::Entry;

use crate::{
    chain::Applied,
    io::Committed,
    log::LogStore,
    membership::{change_in, is_block},
    replica::Replica,
    settings::{APPLY_WINDOW_BYTES, ENTRY_OVERHEAD_BYTES},
};

/// Tracks the entries that were delivered to the apply thread and are not yet applied.
pub(crate) struct Delivery {
    /// The last index delivered.
    delivered_index: u64,
    /// The last index that may be delivered: it is committed, and persisted on this node.
    committed_index: u64,
    /// The index and size of each entry in flight.
    window: VecDeque<(u64, usize)>,
    /// Total size of the entries in `window`.
    bytes: usize,
    /// The membership changes in flight, by index.
    changes: BTreeMap<u64, MembershipChange>,
}

impl Delivery {
    pub(crate) fn new(applied: u64) -> Delivery {
        Delivery {
            delivered_index: applied,
            committed_index: applied,
            window: VecDeque::new(),
            bytes: 0,
            changes: BTreeMap::new(),
        }
    }

    /// Returns the membership change that was delivered at `index`.
    pub(crate) fn change_at(&self, index: u64) -> Option<MembershipChange> {
        self.changes.get(&index).copied()
    }

    /// Adds an entry to the window, or returns false if it does not fit. An empty window accepts an
    /// entry of any size.
    fn try_add(&mut self, entry: &Entry) -> bool {
        let size = entry.data.len() + ENTRY_OVERHEAD_BYTES;
        if self.bytes > 0 && self.bytes + size > APPLY_WINDOW_BYTES {
            return false;
        }
        self.delivered_index = entry.index;
        self.bytes += size;
        self.window.push_back((entry.index, size));
        true
    }

    fn on_applied(&mut self, index: u64) {
        while let Some(&(first, size)) = self.window.front()
            && first <= index
        {
            self.bytes -= size;
            self.window.pop_front();
        }
        self.changes = self.changes.split_off(&(index + 1));
    }
}

impl<L: LogStore> Replica<L> {
    /// Delivers the entries that raft-rs reports as committed, as far as the window allows. The
    /// rest are read from the log later.
    pub(crate) fn deliver(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            let next = self.delivery.delivered_index + 1;
            self.delivery.committed_index = entry.index;
            if entry.index == next {
                self.try_deliver(entry);
            }
        }
    }

    /// Delivers committed entries that did not fit the window earlier.
    pub(crate) fn deliver_backlog(&mut self) {
        while self.delivery.delivered_index < self.delivery.committed_index {
            let free_bytes = APPLY_WINDOW_BYTES.saturating_sub(self.delivery.bytes) as u64;
            if free_bytes == 0 {
                return;
            }
            let low = self.delivery.delivered_index + 1;
            let high = self.delivery.committed_index + 1;
            let entries = self.raw_node.store().read(low, high, free_bytes);
            for entry in entries.expect("the raft log cannot be read") {
                if !self.try_deliver(entry) {
                    return;
                }
            }
        }
    }

    fn try_deliver(&mut self, entry: Entry) -> bool {
        let fits = self.delivery.try_add(&entry);
        if fits {
            let change = change_in(&entry);
            let Entry { index, term, data, .. } = entry;
            let block = if is_block(&data) { data } else { Vec::new() };
            self.delivery.changes.extend(change.map(|change| (index, change)));
            self.output.committed.push(Committed { index, term, block, change });
        }
        fits
    }

    /// Returns whether `applied` advances the applied index. While a snapshot replaces the ledger,
    /// the apply thread's progress is ignored.
    pub(crate) fn advances_applied_index(&self, applied: &Applied) -> bool {
        !self.snapshots.is_installing() && applied.index > self.applied.index
    }

    pub(crate) fn on_applied(&mut self, applied: Applied) {
        if !self.advances_applied_index(&applied) {
            return;
        }
        assert!(
            applied.index <= self.delivery.delivered_index,
            "index {} was reported as applied, but the last delivered index is {}",
            applied.index,
            self.delivery.delivered_index,
        );
        self.chain.drop_applied(&applied);
        self.delivery.on_applied(applied.index);
        self.applied = applied;
        self.raw_node.advance_apply_to(applied.index);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_window_accepts_entries_again_after_they_are_applied() {
        let mut delivery = Delivery::new(3);
        let entry = |index, bytes| Entry { index, data: vec![0; bytes], ..Entry::default() };
        assert!(
            delivery.try_add(&entry(4, 2 * APPLY_WINDOW_BYTES)),
            "an empty window accepts an entry of any size"
        );
        assert!(!delivery.try_add(&entry(5, 0)));
        delivery.on_applied(4);
        assert!(delivery.try_add(&entry(5, 0)));
        assert_eq!((delivery.delivered_index, delivery.bytes), (5, ENTRY_OVERHEAD_BYTES));
    }
}
