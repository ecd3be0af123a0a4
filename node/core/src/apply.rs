//! Executes committed entries in order, and commits their effects to the ledger.

use std::{collections::BTreeMap, fmt, mem};

use minicbor::bytes::ByteVec;
use precinto_consensus::{Applied, Committed, Input};
use precinto_execution::{
    BlockEffects, EmittedEvent, Fatal, ItemResult, Ledger as Executor, PrecheckedItem,
    PreparedBlock, Registry, ViewError,
};
use precinto_protocol::{
    block::Block,
    cbor,
    hash::Hash,
    identity::MemberId,
    membership::{Membership, MembershipChange},
    registry::{Node, RegistryKey, SystemKey},
    state::StateKey,
    transaction::TransactionId,
};
use precinto_storage::{
    BlockBatch, BlockSummary, Ledger, LedgerView, LogNode, RecordLogAppend, StorageError,
};

use crate::{
    EventRecord, LedgerCell, StatePort,
    open::applied_position,
    pending::Pending,
    provable::{Provable, Version},
};

/// The position of an entry in the Raft log.
#[derive(Clone, Copy, Default, Debug)]
pub struct EntryId {
    /// Raft index.
    pub index: u64,
    /// Raft term.
    pub term: u64,
}

/// A committed entry, ready to be executed.
pub struct Job {
    /// Raft index.
    index: u64,
    /// Raft term.
    term: u64,
    payload: Payload,
}

impl fmt::Debug for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Job({})", self.index)
    }
}

enum Payload {
    /// An empty entry, which a new leader appends.
    Empty,
    Change(MembershipChange),
    Block {
        bytes: Vec<u8>,
        block: Box<PreparedBlock>,
    },
}

/// Decodes a committed entry, and prechecks its items with `check`. `check` may use several
/// threads, because each check depends only on its item.
///
/// # Panics
/// If the entry's block cannot be decoded. Every block is checked before it is appended.
pub fn prepare(entry: Committed, check: impl FnOnce(&[ByteVec]) -> Vec<PrecheckedItem>) -> Job {
    let Committed { index, term, block: bytes, change } = entry;
    let payload = match change {
        Some(change) => Payload::Change(change),
        None if bytes.is_empty() => Payload::Empty,
        None => {
            let block = Block::decode(&bytes).expect("a block was checked before it was appended");
            let block = Box::new(PreparedBlock::prechecked_by(block, check));
            Payload::Block { bytes, block }
        }
    };
    Job { index, term, payload }
}

/// The reason why an entry cannot be executed. Except after `MissingCode`, the node must stop.
/// Other nodes may fail in the same way.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    /// Execution cannot continue.
    #[error("failed to execute entry {index}: {error}")]
    Execution {
        /// Raft index.
        index: u64,
        /// The cause.
        error: Fatal,
    },
    /// The entry needs a module that this node lacks. This is the only error after which the node
    /// can continue: it fetches the module, and applies the job again.
    #[error("entry {} needs module {hash}, which is missing on this node", job.index)]
    MissingCode {
        /// The module's code hash.
        hash: Hash,
        /// The entry.
        job: Job,
    },
    /// The ledger cannot be written.
    #[error("failed to write the ledger: {0}")]
    Storage(#[from] StorageError),
    /// The registry cannot be read after the write.
    #[error("failed to read the registry: {0}")]
    Registry(#[from] ViewError),
}

/// The result of a job whose effects are now in the ledger. Call `remove_finished_from` first, then
/// pass `inputs` to the replica, and only then publish `nodes` and `height`.
pub struct JobResult {
    /// The registry's nodes, if the job might have changed them. In [`JobResult::inputs`], they
    /// come before the input that reports the entry as applied.
    pub nodes: Option<Vec<Node>>,
    /// The active protocol version, if the job might have changed it.
    protocol: Option<u32>,
    /// The effects of a block, without the parts that moved into the ledger: writes, leaves and log
    /// nodes.
    pub effects: Option<BlockEffects>,
    /// Ledger time.
    pub time_ms: u64,
    /// Height of the newest block.
    pub height: u64,
    /// A change of the Raft group that was executed, and whether it took effect.
    pub change: Option<(MembershipChange, bool)>,
    /// The input that reports the entry as applied to the replica; `None` after a snapshot.
    applied: Option<Input>,
    /// A view of the new ledger, if a snapshot was installed.
    snapshot_view: Option<LedgerView>,
}

impl JobResult {
    /// Removes the executed and expired transactions from the pending table, and returns their ids.
    /// Call this before reporting any result of the job.
    ///
    /// # Errors
    /// Any storage error.
    pub fn remove_finished_from(
        &self,
        pending: &Pending,
    ) -> Result<Vec<TransactionId>, StorageError> {
        let Some(view) = &self.snapshot_view else {
            let mut finished_ids: Vec<_> = self.finished_transactions().collect();
            finished_ids.extend(pending.finish(self.finished_transactions(), self.time_ms));
            return Ok(finished_ids);
        };
        pending.remove_covered_by_snapshot(self.time_ms, |expires_ms, id| {
            Ok(view.state(SystemKey::replay(expires_ms, id).as_bytes())?.is_some())
        })
    }

    /// Returns the inputs for the replica, in the order in which it must receive them.
    pub fn inputs(&self) -> impl Iterator<Item = Input> + use<> {
        let nodes = self.nodes.clone().map(Input::RegisteredNodes);
        nodes.into_iter().chain(self.protocol.map(Input::Protocol)).chain(self.applied.clone())
    }

    /// Returns the transactions that the job finished.
    fn finished_transactions(&self) -> impl Iterator<Item = TransactionId> + '_ {
        let item_results = self.effects.iter().flat_map(|effects| &effects.item_results);
        item_results.filter_map(|item_result| match item_result {
            ItemResult::Executed(id) | ItemResult::Duplicate(id) => Some(*id),
            // Void (invalid) and expired items leave nothing in the ledger. They leave the pending
            // table only when ledger time passes their expiry.
            ItemResult::Void(_) | ItemResult::Expired(_) => None,
        })
    }
}

/// Executes committed entries, and writes their effects to the ledger.
pub struct Applier {
    executor: Executor,
    ledger: LedgerCell,
    /// The recent versions of the state, from which proofs are built.
    provable: Provable,
    last_applied: Applied,
    height: u64,
}

impl Applier {
    /// Resumes from the head of `ledger`, which `executor` must match. `provable` receives the
    /// current state and every later one.
    ///
    /// # Panics
    /// If the ledger has no genesis.
    pub fn new(executor: Executor, ledger: LedgerCell, provable: Provable) -> Applier {
        let head = ledger.get().head().expect("an opened ledger has a genesis");
        let last_applied = applied_position(&head);
        let height = head.block.height;
        let trie = executor.trie().clone();
        provable.reset_to(Version { block: head.block, trie, view: ledger.view() });
        Applier { executor, ledger, provable, last_applied, height }
    }

    /// Returns the last executed entry.
    pub fn last_applied(&self) -> Applied {
        self.last_applied
    }

    /// Returns the ledger in use.
    pub fn ledger(&self) -> Ledger {
        self.ledger.get()
    }

    /// Returns the Raft group as of the last executed entry.
    pub fn membership(&self) -> &Membership {
        self.executor.membership()
    }

    /// Executes the next entry, and commits its changes.
    ///
    /// # Errors
    /// See [`ApplyError`]. The ledger never holds a part of an entry. Except after `MissingCode`,
    /// nothing more may be applied.
    pub fn apply(&mut self, job: Job) -> Result<JobResult, ApplyError> {
        let Job { index, term, payload } = job;
        match payload {
            Payload::Empty => {
                self.advance(index, term)?;
                Ok(self.base_result(Input::Applied(self.last_applied)))
            }
            Payload::Change(change) => self.apply_change(EntryId { index, term }, change),
            Payload::Block { bytes, block } => {
                self.apply_block(EntryId { index, term }, bytes, block)
            }
        }
    }

    /// Switches to the ledger of an installed snapshot. The result gives the replica only the nodes
    /// and the protocol version, because the replica already knows the snapshot's position.
    ///
    /// # Errors
    /// See [`ApplyError`].
    ///
    /// # Panics
    /// If the ledger is empty.
    pub fn install(&mut self, ledger: Ledger, executor: Executor) -> Result<JobResult, ApplyError> {
        self.ledger.replace(ledger);
        *self = Applier::new(executor, self.ledger.clone(), self.provable.clone());
        let nodes = self.nodes()?;
        let snapshot_view = Some(self.ledger.view());
        let result = self.base_result(Input::Applied(self.last_applied));
        Ok(JobResult {
            nodes: Some(nodes),
            protocol: Some(self.protocol()?),
            applied: None,
            snapshot_view,
            ..result
        })
    }

    fn base_result(&self, applied: Input) -> JobResult {
        JobResult {
            nodes: None,
            protocol: None,
            effects: None,
            time_ms: self.last_applied.time_ms,
            height: self.height,
            change: None,
            applied: Some(applied),
            snapshot_view: None,
        }
    }

    fn apply_change(
        &mut self,
        EntryId { index, term }: EntryId,
        change: MembershipChange,
    ) -> Result<JobResult, ApplyError> {
        let view = StatePort(self.ledger.view());
        let took_effect = self.executor.change_members(change, &view);
        let took_effect = took_effect.map_err(|error| ApplyError::Execution { index, error })?;
        self.advance(index, term)?;
        // Unlike a block, a membership change is synced immediately. The Raft log is not enough,
        // because a new commit index alone causes no write to it. After a crash, the node might
        // therefore not know that the change is committed. The node would then keep requesting
        // votes from former voters that may be permanently gone.
        self.ledger.get().sync()?;
        let membership = self.executor.membership().clone();
        let result =
            self.base_result(Input::MembershipChanged { applied: self.last_applied, membership });
        Ok(JobResult { change: Some((change, took_effect)), ..result })
    }

    /// Records an entry without a block as applied.
    fn advance(&mut self, index: u64, term: u64) -> Result<(), ApplyError> {
        let applied = precinto_storage::Applied { index, term, commit: index };
        let membership = cbor::encode(self.executor.membership());
        self.ledger.get().advance_applied(applied, &membership)?;
        self.last_applied = Applied { index, term, ..self.last_applied };
        Ok(())
    }

    fn apply_block(
        &mut self,
        EntryId { index, term }: EntryId,
        bytes: Vec<u8>,
        block: Box<PreparedBlock>,
    ) -> Result<JobResult, ApplyError> {
        let view = StatePort(self.ledger.view());
        let mut effects = match self.executor.execute(&block, &view) {
            Ok(effects) => effects,
            Err(Fatal::MissingCode(hash)) => {
                let job = Job { index, term, payload: Payload::Block { bytes, block } };
                return Err(ApplyError::MissingCode { hash, job });
            }
            Err(error) => return Err(ApplyError::Execution { index, error }),
        };
        let protocol_changed = effects.writes.plain.contains_key(&RegistryKey::protocol());
        let nodes_prefix = RegistryKey::nodes();
        let nodes_changed = effects.writes.plain.keys().any(|key| nodes_prefix.is_prefix_of(key));
        let membership = cbor::encode(self.executor.membership());
        let batch = block_batch(EntryId { index, term }, bytes, &mut effects, membership);
        let ledger = self.ledger.get();
        ledger.commit_block(&batch)?;
        let trie = self.executor.trie().clone();
        let view = ledger.view();
        let write_count = batch.state_writes.len() + batch.record_logs.len();
        self.provable.add_version(Version { block: batch.summary, trie, view }, write_count);
        self.last_applied =
            Applied { index, term, content: effects.content, time_ms: effects.time_ms };
        self.height = effects.height;
        let nodes = nodes_changed.then(|| self.nodes()).transpose()?;
        let protocol = protocol_changed.then(|| self.protocol()).transpose()?;
        Ok(JobResult {
            nodes,
            protocol,
            effects: Some(effects),
            ..self.base_result(Input::Applied(self.last_applied))
        })
    }

    /// Returns the active protocol version. The replica must be given it at the start.
    ///
    /// # Errors
    /// The registry cannot be read.
    pub fn protocol(&self) -> Result<u32, ViewError> {
        Registry::new(&StatePort(self.ledger.view())).protocol()
    }

    fn nodes(&self) -> Result<Vec<Node>, ViewError> {
        Registry::new(&StatePort(self.ledger.view())).nodes()
    }
}

/// Builds the ledger's write batch for a block. Writes, leaves and log nodes move out of `effects`.
pub(crate) fn block_batch(
    entry: EntryId,
    bytes: Vec<u8>,
    effects: &mut BlockEffects,
    membership: Vec<u8>,
) -> BlockBatch {
    BlockBatch {
        block: bytes,
        leaves: mem::take(&mut effects.leaves),
        log_nodes: mem::take(&mut effects.log_nodes)
            .into_iter()
            .map(|node| LogNode { level: node.level, index: node.index, hash: node.hash })
            .collect(),
        outcomes: effects
            .outcomes
            .iter()
            .map(|(id, record)| (id.0, cbor::encode(record)))
            .collect(),
        events: events(effects),
        ..state_batch(entry, effects, membership)
    }
}

/// Builds a write batch with the block's state changes, but without the block's bytes, log leaves,
/// outcomes and events. The writes move out of `effects`.
pub(crate) fn state_batch(
    EntryId { index, term }: EntryId,
    effects: &mut BlockEffects,
    membership: Vec<u8>,
) -> BlockBatch {
    BlockBatch {
        summary: BlockSummary {
            height: effects.height,
            raft_index: index,
            raft_term: term,
            content_hash: effects.content,
            time_ms: effects.time_ms,
            state_root: effects.state_root,
            log_size: effects.log.size(),
            log_root: effects.log_root,
            outcome_count: effects.outcomes.len() as u32,
            event_count: effects.events.len() as u32,
        },
        commit_index: index,
        block: Vec::new(),
        state_writes: state_writes(mem::take(&mut effects.writes.plain)),
        record_logs: record_logs(mem::take(&mut effects.writes.record_logs)),
        leaves: Vec::new(),
        log_nodes: Vec::new(),
        outcomes: Vec::new(),
        events: Vec::new(),
        frontier: effects.log.clone(),
        membership,
    }
}

fn state_writes(plain: BTreeMap<StateKey, Option<Vec<u8>>>) -> Vec<(Vec<u8>, Option<Vec<u8>>)> {
    plain.into_iter().map(|(key, value)| (key.into_bytes(), value)).collect()
}

fn record_logs(
    appends: BTreeMap<StateKey, precinto_execution::RecordLogAppend>,
) -> Vec<RecordLogAppend> {
    appends
        .into_iter()
        .map(|(key, append)| RecordLogAppend {
            key: key.into_bytes(),
            first_index: append.first,
            entries: append.entries,
            commitment: cbor::encode(&append.frontier),
        })
        .collect()
}

fn events(effects: &BlockEffects) -> Vec<Vec<u8>> {
    let members: BTreeMap<TransactionId, &MemberId> =
        effects.outcomes.iter().map(|(id, record)| (*id, &record.member)).collect();
    let record = |emitted: &EmittedEvent| EventRecord {
        transaction: emitted.transaction,
        index: emitted.index,
        member: members[&emitted.transaction].clone(),
        event: emitted.event.clone(),
    };
    effects.events.iter().map(|emitted| cbor::encode(&record(emitted))).collect()
}
