//! The state after blocks that are executed but not yet written to the ledger.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use precinto_execution::{StateView, ViewError};
use precinto_protocol::{log::Frontier, state::StateKey};
use precinto_storage::{BlockBatch, Ledger, RecordLogAppend, StorageError};

use crate::{StatePort, ports};

/// A ledger, with the executed blocks that are not yet written to it.
pub(crate) struct BufferedLedger {
    pub(crate) ledger: Ledger,
    /// Oldest first. Some blocks may already be in the ledger, which does not affect reads.
    blocks: VecDeque<Arc<BlockBatch>>,
}

impl BufferedLedger {
    /// Starts at the state of `ledger`, with no buffered blocks.
    pub(crate) fn new(ledger: Ledger) -> BufferedLedger {
        BufferedLedger { ledger, blocks: VecDeque::new() }
    }

    /// Adds the next block, and drops the blocks that have been written to the ledger.
    pub(crate) fn push(&mut self, block: Arc<BlockBatch>) -> Result<(), StorageError> {
        let written_height = self.ledger.view().head()?.map(|head| head.block.height);
        while self.blocks.front().is_some_and(|block| Some(block.summary.height) <= written_height)
        {
            self.blocks.pop_front();
        }
        self.blocks.push_back(block);
        Ok(())
    }

    /// Returns the state after the newest block.
    pub(crate) fn state(&self) -> BufferedState<'_> {
        BufferedState { ledger: StatePort(self.ledger.view()), blocks: &self.blocks }
    }
}

/// A view of the ledger's state with the changes of `blocks` applied.
pub(crate) struct BufferedState<'a> {
    ledger: StatePort,
    blocks: &'a VecDeque<Arc<BlockBatch>>,
}

impl BufferedState<'_> {
    /// Calls `find` on each block, newest first, and returns the first result that is `Some`.
    fn find_in_newest_block<'a, T>(
        &'a self,
        find: impl Fn(&'a BlockBatch) -> Option<T>,
    ) -> Option<T> {
        self.blocks.iter().rev().find_map(|block| find(block))
    }
}

/// Returns the block's write to a plain key (one that is not a record log), if any. The inner
/// `None` means that the key is deleted.
fn find_write<'a>(block: &'a BlockBatch, key: &StateKey) -> Option<&'a Option<Vec<u8>>> {
    let writes = &block.state_writes;
    let position =
        writes.binary_search_by(|(written, _)| written.as_slice().cmp(key.as_bytes())).ok()?;
    Some(&writes[position].1)
}

/// Returns the entries that the block appends to a record log, if any.
fn find_append<'a>(block: &'a BlockBatch, key: &StateKey) -> Option<&'a RecordLogAppend> {
    let logs = &block.record_logs;
    let position = logs.binary_search_by(|log| log.key.as_slice().cmp(key.as_bytes())).ok()?;
    Some(&logs[position])
}

impl StateView for BufferedState<'_> {
    fn get(&self, key: &StateKey) -> Result<Option<Vec<u8>>, ViewError> {
        let written = self.find_in_newest_block(|block| find_write(block, key));
        written.map_or_else(|| self.ledger.get(key), |value| Ok(value.clone()))
    }

    fn scan(
        &self,
        prefix: &StateKey,
        after: Option<&StateKey>,
        limit: usize,
    ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
        let begin = after.map_or(prefix.as_bytes(), StateKey::as_bytes).max(prefix.as_bytes());
        let mut changed = BTreeMap::new();
        for BlockBatch { state_writes, .. } in self.blocks.iter().map(Arc::as_ref) {
            let from = state_writes.partition_point(|(key, _)| key.as_slice() < begin);
            for (key, value) in &state_writes[from..] {
                let key = ports::decode_state_key(key)?;
                if !prefix.is_prefix_of(&key) {
                    break;
                }
                if after.is_none_or(|after| key > *after) {
                    changed.insert(key, value);
                }
            }
        }
        // Read one extra item for each changed key, so that `limit` items remain even if all
        // changes are deletions.
        let entries = self.ledger.scan(prefix, after, limit + changed.len())?;
        let mut entries: BTreeMap<StateKey, Vec<u8>> = entries.into_iter().collect();
        for (key, value) in changed {
            match value {
                Some(value) => entries.insert(key, value.clone()),
                None => entries.remove(&key),
            };
        }
        Ok(entries.into_iter().take(limit).collect())
    }

    fn record_log(&self, key: &StateKey) -> Result<Option<Frontier>, ViewError> {
        match self.find_in_newest_block(|block| find_append(block, key)) {
            // `commitment` holds the encoded frontier of the record log's Merkle tree.
            Some(log) => ports::decode_frontier(&log.commitment).map(Some),
            None => self.ledger.record_log(key),
        }
    }

    fn record_log_entry(&self, key: &StateKey, index: u64) -> Result<Option<Vec<u8>>, ViewError> {
        let log = self.find_in_newest_block(|block| {
            find_append(block, key).filter(|log| log.first_index <= index)
        });
        let Some(log) = log else { return self.ledger.record_log_entry(key, index) };
        let position = usize::try_from(index - log.first_index).ok();
        Ok(position.and_then(|position| log.entries.get(position)).cloned())
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{cbor, hash::Hash, log::leaf_hash};
    use precinto_storage::{BlockSummary, StorageIdentity, memory::MemoryDisk};
    use proptest::prelude::*;

    use super::*;

    /// The changes of one block: writes and deletions of plain keys, and entries of record logs.
    type Changes = (BTreeMap<u8, Option<u8>>, BTreeMap<u8, u8>);

    fn plain_key(number: u8) -> StateKey {
        StateKey::new(1 + u32::from(number % 2)).component(&[number]).unwrap()
    }

    fn record_log(number: u8) -> StateKey {
        StateKey::new(3).component(&[number]).unwrap()
    }

    fn block(height: u64, (writes, entries): &Changes, logs: &mut [Frontier]) -> BlockBatch {
        let mut state_writes: Vec<_> = writes
            .iter()
            .map(|(key, value)| (plain_key(*key).into_bytes(), value.map(|value| vec![value])))
            .collect();
        state_writes.sort();
        let record_logs = entries.iter().map(|(number, entry)| {
            let log = &mut logs[usize::from(*number)];
            let first_index = log.size();
            log.append(leaf_hash(&[*entry]));
            RecordLogAppend {
                key: record_log(*number).into_bytes(),
                first_index,
                entries: vec![vec![*entry]],
                commitment: cbor::encode(log),
            }
        });
        BlockBatch {
            summary: BlockSummary {
                height,
                raft_index: height,
                raft_term: 1,
                content_hash: Hash::ZERO,
                time_ms: height,
                state_root: Hash::ZERO,
                log_size: 0,
                log_root: Hash::ZERO,
                outcome_count: 0,
                event_count: 0,
            },
            commit_index: height,
            block: Vec::new(),
            state_writes,
            record_logs: record_logs.collect(),
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier: Frontier::new(),
            membership: Vec::new(),
        }
    }

    fn empty_ledger() -> Ledger {
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
        Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap()
    }

    fn changes() -> impl Strategy<Value = Changes> {
        let writes = prop::collection::btree_map(0..12_u8, any::<Option<u8>>(), 0..8);
        (writes, prop::collection::btree_map(0..3_u8, any::<u8>(), 0..3))
    }

    proptest! {
        /// Reads return the same results no matter how many blocks are already written.
        #[test]
        fn buffered_and_written_blocks_give_the_same_state(
            blocks in prop::collection::vec((changes(), 0..4_u64), 1..8),
            (contract, after, limit) in (1..3_u32, prop::option::of(0..12_u8), 0..5_usize),
        ) {
            let reference = empty_ledger();
            let ledger = empty_ledger();
            let mut buffered = BufferedLedger::new(ledger.clone());
            let mut logs = vec![Frontier::new(); 3];
            let mut unwritten = VecDeque::new();
            for (height, (changes, max_unwritten)) in (0..).zip(&blocks) {
                let block = Arc::new(block(height, changes, &mut logs));
                reference.commit_state(&block).unwrap();
                buffered.push(block.clone()).unwrap();
                unwritten.push_back(block);
                while unwritten.len() as u64 > *max_unwritten {
                    ledger.commit_state(&unwritten.pop_front().unwrap()).unwrap();
                }
            }
            let expected = StatePort(reference.view());
            let state = buffered.state();
            for number in 0..12 {
                prop_assert_eq!(state.get(&plain_key(number)), expected.get(&plain_key(number)));
            }
            for log in (0..3).map(record_log) {
                prop_assert_eq!(state.record_log(&log), expected.record_log(&log));
                for index in 0..8 {
                    let entry = expected.record_log_entry(&log, index);
                    prop_assert_eq!(state.record_log_entry(&log, index), entry);
                }
            }
            let prefix = StateKey::new(contract);
            let after = after.map(plain_key);
            let after = after.filter(|after| prefix.is_prefix_of(after));
            let page = expected.scan(&prefix, after.as_ref(), limit);
            prop_assert_eq!(state.scan(&prefix, after.as_ref(), limit), page);
        }
    }
}
