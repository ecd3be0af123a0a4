//! Re-executes a ledger's blocks, from the genesis onwards, into another ledger.
//!
//! A membership change is an entry of the Raft log, not a block, and compaction removes it. Its
//! only lasting trace is the membership that the next block wrote to the state. The replay must
//! therefore reconstruct these changes. If a block gives an unexpected state root, the replay
//! applies the changes that the registry required at that time, one by one, and executes the block
//! again after each. The membership that gives the expected root is the one that was in force.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use precinto_execution::{
    BlockEffects, Fatal, Ledger as Executor, PreparedBlock, Registry, ViewError,
};
use precinto_protocol::{
    block::Origin, cbor, genesis::Genesis, hash::Hash, membership::Membership,
};
use precinto_storage::{BlockBatch, Ledger, StorageError};

use crate::{
    apply::{self, EntryId},
    buffered::{BufferedLedger, BufferedState},
    open::{self, OpenError, Tools},
};

/// Maximum number of memberships to try when a block produces an unexpected state root. It covers
/// every combination when a few nodes change at the same time.
const MAX_MEMBERSHIPS: usize = 64;

/// The reason why a block cannot be re-executed.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// Execution refused the block, or failed.
    #[error(transparent)]
    Execution(#[from] Fatal),
    /// The new ledger cannot be written.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The new ledger cannot be read.
    #[error(transparent)]
    View(#[from] ViewError),
}

/// The result of re-executing a block.
pub struct ReplayedBlock {
    pub(crate) executor: Executor,
    /// The block's effects.
    pub effects: BlockEffects,
    /// The block's Raft entry.
    entry: EntryId,
}

/// A replay in progress.
pub struct Replay {
    executor: Executor,
    state: BufferedLedger,
    /// Raft index and term of the newest block's entry.
    last_raft_entry: EntryId,
}

impl Replay {
    /// Resumes from the head of `ledger`. Writes the genesis first if the ledger is empty.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn begin(ledger: Ledger, genesis: &Genesis, tools: &Tools) -> Result<Replay, OpenError> {
        let executor = open::open(&ledger, genesis, tools)?;
        let entry = ledger
            .head()
            .map(|head| EntryId { index: head.applied.index, term: head.applied.term });
        Ok(Replay {
            executor,
            state: BufferedLedger::new(ledger),
            last_raft_entry: entry.unwrap_or_default(),
        })
    }

    /// Returns the height of the newest block.
    pub fn height(&self) -> u64 {
        self.executor.tip().height
    }

    /// Returns the newest block's content hash, to which the next block links.
    pub fn last_content_hash(&self) -> Hash {
        self.executor.tip().content
    }

    /// Returns the channel and the epoch of the newest block.
    pub fn origin(&self) -> Origin {
        self.executor.tip().origin
    }

    /// Returns the Raft index and term of the newest block's entry.
    pub fn last_raft_entry(&self) -> EntryId {
        self.last_raft_entry
    }

    /// Returns the state after the newest block.
    pub(crate) fn state(&self) -> BufferedState<'_> {
        self.state.state()
    }

    /// Executes the next block. `expected_root` is the state root that should result, if it is
    /// known. Changes nothing until the result is passed to `commit` or `advance`.
    ///
    /// # Errors
    /// See [`ReplayError`].
    pub fn execute(
        &self,
        block: &PreparedBlock,
        expected_root: Option<Hash>,
    ) -> Result<ReplayedBlock, ReplayError> {
        let header = &block.block().header;
        let (executor, effects) = self.execute_with_matching_membership(block, expected_root)?;
        let entry = EntryId { index: header.raft_index, term: header.term };
        Ok(ReplayedBlock { executor, effects, entry })
    }

    /// Returns the effects that the next block would have if some contracts ran different modules.
    /// `substitutes` maps contract names to code hashes. Changes nothing.
    ///
    /// # Errors
    /// See [`ReplayError`].
    pub fn dry_run(
        &self,
        block: &PreparedBlock,
        substitutes: &BTreeMap<String, Hash>,
    ) -> Result<BlockEffects, ReplayError> {
        Ok(self.executor.clone().execute_with(block, &self.state(), substitutes)?)
    }

    /// Writes an executed block to the ledger. `bytes` is the block's encoding.
    ///
    /// # Errors
    /// Any storage error. The replay cannot continue afterwards.
    pub fn commit(&mut self, executed: ReplayedBlock, bytes: Vec<u8>) -> Result<(), StorageError> {
        let (entry, mut effects, membership) = self.adopt(executed);
        self.state.ledger.commit_block(&apply::block_batch(entry, bytes, &mut effects, membership))
    }

    /// Advances past an executed block without storing its history, and returns its state changes.
    /// The caller must write them to the ledger in order ([`Ledger::commit_state`]), and may do so
    /// while the next blocks are executed.
    ///
    /// # Errors
    /// As [`Replay::commit`].
    pub fn advance(&mut self, executed: ReplayedBlock) -> Result<Arc<BlockBatch>, StorageError> {
        let (entry, mut effects, membership) = self.adopt(executed);
        let block = Arc::new(apply::state_batch(entry, &mut effects, membership));
        self.state.push(block.clone())?;
        Ok(block)
    }

    /// Advances past an executed block. Returns its Raft index and term, its effects and the
    /// encoded membership, for the ledger.
    fn adopt(&mut self, executed: ReplayedBlock) -> (EntryId, BlockEffects, Vec<u8>) {
        let ReplayedBlock { executor, effects, entry } = executed;
        let membership = cbor::encode(executor.membership());
        self.executor = executor;
        self.last_raft_entry = entry;
        (entry, effects, membership)
    }

    /// Executes the block with the Raft membership that gives the expected root, or with the
    /// current membership if none does.
    fn execute_with_matching_membership(
        &self,
        block: &PreparedBlock,
        expected_root: Option<Hash>,
    ) -> Result<(Executor, BlockEffects), ReplayError> {
        let view = self.state();
        let run = |mut executor: Executor| -> Result<_, ReplayError> {
            let effects = executor.execute(block, &view)?;
            Ok((executor, effects))
        };
        // The default is the result with the current membership.
        let (default_executor, default_effects) = run(self.executor.clone())?;
        if expected_root.is_none_or(|root| root == default_effects.state_root) {
            return Ok((default_executor, default_effects));
        }
        let target_membership = Membership::wanted(&Registry::new(&view).nodes()?);
        // First apply the changes in the order in which a leader usually proposes them. The search
        // below could miss these memberships: with seven or more changes, it reaches
        // `MAX_MEMBERSHIPS` before it has tried every combination.
        let mut in_usual_order = self.executor.clone();
        while let Some(change) = { in_usual_order.membership().steps_to(&target_membership).next() }
            && in_usual_order.change_members(change, &view)?
        {
            let (executor, effects) = run(in_usual_order.clone())?;
            if expected_root == Some(effects.state_root) {
                return Ok((executor, effects));
            }
        }
        // Search the other combinations of changes, breadth first.
        let mut tried = vec![self.executor.membership().clone()];
        let mut queue = VecDeque::from([self.executor.clone()]);
        while let Some(before) = queue.pop_front() {
            for change in before.membership().steps_to(&target_membership) {
                let mut after = before.clone();
                let skip = !after.change_members(change, &view)?
                    || tried.contains(after.membership())
                    || tried.len() == MAX_MEMBERSHIPS;
                if skip {
                    continue;
                }
                tried.push(after.membership().clone());
                let (executor, effects) = run(after.clone())?;
                if expected_root == Some(effects.state_root) {
                    return Ok((executor, effects));
                }
                queue.push_back(after);
            }
        }
        Ok((default_executor, default_effects))
    }
}
