//! Reports the observations of a simulation run to the checkers.

mod governed;

use std::{collections::BTreeMap, fmt::Display};

use minicbor::bytes::ByteVec;
use precinto_checkers::{
    Verdict, Violation,
    checkpoint::CheckpointChecker,
    client::{ClientChecker, Execution, ReportedStatus},
    exchange::ExchangeChecker,
    history::HistoryChecker,
    ledger::{LedgerChecker, ObservedBlock, latest_time},
    model::{Contents, Model},
    raft::{RaftChecker, Restart},
    root,
};
use precinto_consensus::{Committed, HardState, Output, SnapshotMark, Status};
use precinto_core::{
    LedgerCell,
    apply::{Applier, JobResult, prepare},
    open,
    provable::Provable,
};
use precinto_execution::{PrecheckedItem, precheck};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    governance::Configuration,
    hash::{Hash, sha256},
    identity::NodeId,
    log::{Frontier, leaf_hash},
    membership::Membership,
    outcome::{Outcome, OutcomeRecord},
    registry::Node,
    state::{Entry, RecordLogEntry, StateKey},
};
use precinto_storage::{
    BlockSummary, ChannelDirectory, Ledger, LedgerView, MAX_READ_ITEMS, RaftLog,
    memory::MemoryVolume,
};

use self::governed::{Executed, RegistryState};
use crate::{
    channel::Channel,
    environment::{Step, Stop},
    history::History,
};

/// Heights between two comparisons of a node's whole state with the model.
const COMPARE_EVERY: u64 = 16;

/// One seed in this many replays the whole history.
const REPLAY_EVERY: u64 = 4;

/// All checkers of a run, with the observations that they share.
pub(crate) struct Checkers {
    /// Checks the invariants of Raft.
    pub raft: RaftChecker,
    /// Checks that all nodes have the same ledger.
    pub ledger: LedgerChecker,
    /// Checks the responses to clients.
    pub client: ClientChecker,
    /// Checks the signed checkpoints.
    pub checkpoint: CheckpointChecker,
    /// Checks the deliveries of private records.
    pub exchange: ExchangeChecker,
    /// The blocks that nodes held before they installed snapshots.
    pub held: HistoryChecker,
    /// The reference model, which the ledger must match.
    pub model: Model,
    /// The clients' calls.
    pub history: History,
    /// The newest configuration and proposals; those of the genesis unless the run is governed.
    pub registry: RegistryState,
    /// Counters of configuration changes, by name.
    pub counts: BTreeMap<&'static str, u64>,
    /// Whether members propose and vote.
    governed: bool,
    /// The blocks of a governed run, from which the model is rebuilt after a recovery.
    blocks: Vec<Executed>,
    /// Each node's most recently opened Raft log, whose contents are all synced. The log of a lost
    /// disk stays here, because its acknowledgements counted towards quorums, and only one disk is
    /// lost at a time.
    logs: BTreeMap<NodeId, RaftLog>,
    /// The most advanced time each node's clock ever showed.
    clocks: BTreeMap<NodeId, u64>,
    /// Every group that was in force.
    groups: Vec<Membership>,
    /// The registry's nodes as of the highest block that changed them.
    nodes: (u64, Vec<Node>),
    /// All executed entries, in order.
    entries: Vec<Committed>,
}

/// Whether a log, as far as it is synced, covers an entry.
fn covers(logs: &BTreeMap<NodeId, RaftLog>, node: NodeId, entry: SnapshotMark) -> bool {
    logs.get(&node).is_some_and(|log| {
        log.mark().index > entry.index || log.term(entry.index).is_ok_and(|it| it == entry.term)
    })
}

impl Checkers {
    /// Creates the checkers at the genesis.
    pub(crate) fn new(genesis: &Genesis, governed: bool) -> Checkers {
        let group = Membership::wanted(&genesis.nodes);
        Checkers {
            raft: RaftChecker::new(group.clone()),
            ledger: LedgerChecker::new(),
            client: ClientChecker::new(),
            checkpoint: CheckpointChecker::new(),
            exchange: ExchangeChecker::default(),
            held: HistoryChecker::default(),
            model: Model::new(genesis),
            history: History::default(),
            registry: RegistryState {
                configuration: Configuration::of_genesis(genesis),
                pending: Vec::new(),
            },
            counts: BTreeMap::new(),
            governed,
            blocks: Vec::new(),
            logs: BTreeMap::new(),
            clocks: BTreeMap::new(),
            groups: vec![group],
            nodes: (0, genesis.nodes.clone()),
            entries: Vec::new(),
        }
    }

    /// The newest registry that any node executed.
    pub(crate) fn nodes(&self) -> &[Node] {
        &self.nodes.1
    }

    /// Records a reading of a node's clock.
    pub(crate) fn clock(&mut self, node: NodeId, now_ms: u64) {
        let most = self.clocks.entry(node).or_default();
        *most = now_ms.max(*most);
    }

    /// Checks the storage with which a node's process starts.
    ///
    /// # Errors
    /// A checker finds a violation.
    pub(crate) fn started(&mut self, node: NodeId, log: &RaftLog, ledger: &Ledger) -> Verdict {
        self.logs.insert(node, log.clone());
        let head = ledger.head().expect("an opened ledger has a genesis");
        self.raft.started(node, &restart(log, head.applied.index))?;
        // A membership change can reach the disk although its write failed. No other node may have
        // reported that change yet.
        let group = cbor::decode(&head.membership).expect("an opened ledger has a group");
        self.record_membership(node, head.applied.index, &group)?;
        self.ledger.opened(node, &observed_block(&head.block))?;
        self.client.restarted(node);
        let signed = ledger.view().last_checkpoint(node);
        let signed = signed.ok().flatten().map_or(0, |checkpoint| checkpoint.size);
        self.checkpoint.restarted(node, signed)
    }

    /// Checks a replica's output.
    ///
    /// # Errors
    /// A checker finds a violation.
    pub(crate) fn output(
        &mut self,
        node: NodeId,
        output: &Output,
        status: &Status,
        synced: u64,
    ) -> Verdict {
        let Checkers { raft, logs, .. } = self;
        let durable = |node, entry| covers(logs, node, entry);
        output.alarms.iter().try_for_each(|alarm| raft.alarmed(node, alarm))?;
        output.writes.iter().try_for_each(|task| raft.write_requested(node, task))?;
        raft.committed_by(node, &output.committed, &durable)?;
        raft.read_answered(node, &output.reads, status.applied)?;
        if let Some(mark) = output.compact {
            raft.compacted(node, mark, synced)?;
        }
        raft.observed(status, &durable)
    }

    /// Checks an executed entry. `group` and `ledger` are the node's membership and ledger after
    /// the entry.
    ///
    /// # Errors
    /// A checker finds a violation.
    pub(crate) fn applied(
        &mut self,
        node: NodeId,
        entry: &Committed,
        done: &JobResult,
        (group, ledger): (&Membership, &Ledger),
    ) -> Step {
        if entry.index == self.entries.last().map_or(0, |last| last.index) + 1 {
            self.entries.push(entry.clone());
        }
        if entry.change.is_some() {
            self.record_membership(node, entry.index, group)?;
        }
        let Some(effects) = &done.effects else { return Ok(()) };
        let head = ledger.head().expect("a block was executed");
        self.ledger.executed(node, &observed_block(&head.block), self.latest_ms())?;
        if done.height == self.model.height() + 1 {
            self.new_block(entry, effects, ledger)?;
        }
        if let Some(nodes) = &done.nodes
            && done.height > self.nodes.0
        {
            self.nodes = (done.height, nodes.clone());
        }
        let due = done.height.is_multiple_of(COMPARE_EVERY) && done.height == self.model.height();
        if due { self.compare(node, &ledger.view()) } else { Ok(()) }
    }

    /// Records that a node uses the membership `group` from the entry at `index` on.
    fn record_membership(&mut self, node: NodeId, index: u64, group: &Membership) -> Verdict {
        let before = self.raft.group().clone();
        self.raft.changed(node, index, group)?;
        self.count_change(&before, &self.raft.group().clone());
        if !self.groups.contains(group) {
            self.groups.push(group.clone());
        }
        Ok(())
    }

    /// Checks a node's ledger after a snapshot installation.
    ///
    /// # Errors
    /// A checker finds a violation.
    pub(crate) fn installed(&mut self, node: NodeId, ledger: &Ledger) -> Verdict {
        let head = ledger.head().expect("an installed ledger has a head");
        let mark = SnapshotMark { index: head.applied.index, term: head.applied.term };
        self.raft.installed(node, mark)?;
        self.client.installed(node);
        self.ledger.opened(node, &observed_block(&head.block))
    }

    /// Compares a node's complete state with the model, the block's root, and other nodes.
    ///
    /// # Errors
    /// A checker finds a violation, or the state cannot be read, which ends the process.
    pub(crate) fn compare(&mut self, node: NodeId, view: &LedgerView) -> Step {
        let (head, contents) = read(view).map_err(|error| Stop::Ends(error.to_string()))?;
        let at = format!("node {node}, height {}", head.height);
        if head.height == self.model.height() {
            self.model.expect(&at, &contents.payloads)?;
        }
        root::expect_root(&at, &contents.entries, head.state_root)?;
        Ok(self.ledger.snapshot(node, head.height, contents.digest)?)
    }

    /// Runs the checks that need the whole history. A quarter of the runs also replay the history.
    /// Returns the counts from [`History::check`].
    ///
    /// # Errors
    /// A checker finds a violation.
    pub(crate) fn finish(&self, channel: &Channel, seed: u64) -> Result<(usize, usize), Violation> {
        self.client.ledger(self.model.executions())?;
        if seed.is_multiple_of(REPLAY_EVERY) {
            let blocks = replay(channel, &self.entries)?;
            self.checkpoint
                .expect_one_log(blocks.iter().map(|block| (block.log_size, block.log_root)))?;
            self.ledger.replayed(blocks)?;
        }
        self.history.check()
    }

    /// Returns the latest block time that a majority of any past or current membership could have
    /// accepted.
    fn latest_ms(&self) -> u64 {
        let clock = |node: &NodeId| self.clocks.get(node).copied().unwrap_or_default();
        let latest = self.groups.iter().map(|group| latest_time(group.voters.iter().map(clock)));
        latest.max().unwrap_or_default()
    }
}

/// A stored block as the checkers see it.
pub(crate) fn observed_block(block: &BlockSummary) -> ObservedBlock {
    ObservedBlock {
        height: block.height,
        raft_index: block.raft_index,
        content: block.content_hash,
        time_ms: block.time_ms,
        state_root: block.state_root,
        log_size: block.log_size,
        log_root: block.log_root,
    }
}

fn restart(log: &RaftLog, applied: u64) -> Restart {
    let stored = log.hard_state();
    let mark = log.mark();
    let terms = log.first_index()..=log.last_index();
    Restart {
        hard_state: HardState { term: stored.term, vote: stored.vote, commit: stored.commit },
        mark: SnapshotMark { index: mark.index, term: mark.term },
        terms: terms.map(|index| log.term(index).expect("the log holds it")).collect(),
        applied,
    }
}

/// A node's complete state, in the formats that the checkers need.
struct State {
    payloads: Contents,
    entries: BTreeMap<StateKey, Entry>,
    digest: Hash,
}

fn read(view: &LedgerView) -> Result<(BlockSummary, State), Box<dyn std::error::Error>> {
    let head = view.head()?.ok_or("no head")?.block;
    let mut state =
        State { payloads: Contents::default(), entries: BTreeMap::new(), digest: Hash::ZERO };
    let mut digested = Vec::new();
    for entry in view.state_entries() {
        let (bytes, value) = entry?;
        let key = StateKey::from_bytes(&bytes)?;
        digested.push(sha256(&[&bytes, &value]));
        state.entries.insert(key.clone(), Entry::plain(&value));
        state.payloads.plain.insert(key, value);
    }
    for log in view.record_logs() {
        let (bytes, _) = log?;
        let key = StateKey::from_bytes(&bytes)?;
        let mut frontier = Frontier::new();
        let mut payloads = Vec::new();
        for entry in view.record_log_entries(&bytes, 0, MAX_READ_ITEMS)? {
            digested.push(sha256(&[&bytes, &entry]));
            frontier.append(leaf_hash(&entry));
            payloads.push(cbor::decode::<RecordLogEntry>(&entry)?.payload);
        }
        state.entries.insert(key.clone(), Entry::record_log(&frontier));
        state.payloads.record_logs.insert(key, payloads);
    }
    let parts: Vec<&[u8]> = digested.iter().map(|hash| &hash.as_bytes()[..]).collect();
    state.digest = sha256(&parts);
    Ok((head, state))
}

/// Replays all entries on an empty disk.
fn replay(channel: &Channel, entries: &[Committed]) -> Result<Vec<ObservedBlock>, Violation> {
    let failed = |error: &dyn Display| Violation::new("ledger", format!("executed again: {error}"));
    let directory = ChannelDirectory::in_memory(MemoryVolume::new());
    let (_, ledger) = directory.create(channel.identity(1)).map_err(|error| failed(&error))?;
    let tools = channel.tools();
    let executor = open::open(&ledger, &channel.genesis, &tools).map_err(|error| failed(&error))?;
    let newest = || observed_block(&ledger.head().expect("it has a genesis").block);
    let mut blocks = vec![newest()];
    let mut applier = Applier::new(executor, LedgerCell::new(ledger.clone()), Provable::default());
    for entry in entries {
        let check = |items: &[ByteVec]| -> Vec<PrecheckedItem> {
            items.iter().map(|item| precheck(item, &tools.keys)).collect()
        };
        applier.apply(prepare(entry.clone(), check)).map_err(|error| failed(&error))?;
        if !entry.block.is_empty() && entry.change.is_none() {
            blocks.push(newest());
        }
    }
    Ok(blocks)
}

/// Decodes a stored outcome into the status and result for a client.
///
/// # Errors
/// If the outcome cannot be decoded.
pub(crate) fn decode_outcome(bytes: &[u8]) -> Result<(ReportedStatus, Vec<u8>), cbor::CborError> {
    let record: OutcomeRecord = cbor::decode(bytes)?;
    let rejected = match record.outcome {
        Outcome::Committed => None,
        Outcome::Rejected { code } => Some(code),
    };
    let execution = Execution { height: record.height, index: Some(record.index), rejected };
    Ok((ReportedStatus::Executed(execution), record.result))
}
