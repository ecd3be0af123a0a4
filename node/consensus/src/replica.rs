//! [`Replica`], which owns the raft-rs node and all related state.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

use precinto_protocol::{
    block::{Block, Origin},
    identity::{KeyId, NodeId},
    keys::{PublicKey, SigningKey},
    limits::PROTOCOL_VERSION,
    membership::Membership,
    registry::Node,
};
use raft::{RawNode, StateRole, Storage};

use crate::{
    batch::Queue,
    chain::{Applied, Chain, Link},
    config::{Config, Margin, StartError, election_timeout},
    deliver::Delivery,
    fitness::Fitness,
    io::{Input, Leadership, Output, ReturnReason, Returned},
    leader::StallDetector,
    links::Links,
    log::{HardState, LogStore, SnapshotMark},
    membership::{change_in, conf_state},
    mutated::mutated,
    reads::{ForwardedRounds, Reads},
    ready::PendingWrite,
    settings::{CATCH_UP_MARGINS, MAX_COMMITTED_BYTES_PER_READY, MAX_TRANSACTION_BYTES},
    snapshot::Snapshots,
    tail::TailedLog,
    timing::Timing,
};

/// One node's Raft replica, which orders transactions into blocks. See the crate's documentation.
pub struct Replica<L: LogStore> {
    // This node's identity, the registered nodes and the Raft group's membership.
    pub(crate) node: NodeId,
    pub(crate) nodes: BTreeMap<NodeId, Node>,
    /// Nodes that peers report as registered. This node's registry might not list them yet.
    pub(crate) contacts: BTreeSet<NodeId>,
    /// Public keys of all nodes. Retired nodes are included, because their blocks can still arrive.
    pub(crate) keys: BTreeMap<KeyId, PublicKey>,
    pub(crate) membership: Arc<Membership>,
    pub(crate) signing_key: SigningKey,
    pub(crate) origin: Origin,
    pub(crate) protocol_version: u32,
    seed: u64,
    /// Limits on the applied entries that the Raft log retains for slow followers.
    pub(crate) margin: Margin,

    // The raft-rs node, and the state that mirrors its log.
    pub(crate) raw_node: RawNode<TailedLog<L>>,
    pub(crate) chain: Chain,
    pub(crate) pending_writes: VecDeque<PendingWrite>,
    /// The hard state as of the last write task, which might not be persisted yet.
    pub(crate) written_hard_state: HardState,
    pub(crate) applied: Applied,
    pub(crate) delivery: Delivery,
    pub(crate) snapshots: Snapshots,
    /// Set permanently once a leader's heartbeat shows that the log has lost acknowledged entries.
    pub(crate) log_lost: bool,

    // Pending transactions and reads.
    pub(crate) queue: Queue,
    pub(crate) reads: Reads,
    pub(crate) forwarded_rounds: ForwardedRounds,

    // Time, as reported by the inputs.
    pub(crate) timing: Timing,
    pub(crate) now_ms: u64,
    pub(crate) ticks: u64,
    pub(crate) stall: StallDetector,
    pub(crate) links: Links,
    pub(crate) fitness: Fitness,
    /// The number of attempts to transfer leadership. Each attempt picks the next voter.
    pub(crate) transfer_attempts: usize,

    leadership: Leadership,
    pub(crate) refused_messages: u64,
    pub(crate) output: Output,
}

/// Converts a raft-rs id to a node id. raft-rs uses 0 for "no node", which becomes `None`.
pub(crate) fn node_id(id: u64) -> Option<NodeId> {
    (id != raft::INVALID_ID).then_some(id)
}

impl<L: LogStore> Replica<L> {
    /// Starts a replica from the stored log and the ledger's applied position. The first output may
    /// already contain work for the caller.
    ///
    /// # Errors
    /// See [`StartError`]. Most errors mean that this node must not vote under its old identity.
    pub fn new(config: Config, store: L, applied: Applied) -> Result<Replica<L>, StartError> {
        config.check()?;
        let written_hard_state = store.hard_state()?;
        let mut group = conf_state(&config.membership);
        // A deliberate bug, which only mutation tests enable.
        if mutated("count-learner") {
            group.voters.append(&mut group.learners);
        }
        let log = TailedLog::open(store, group, applied.index)?;
        check_log(&log, &applied)?;
        let chain = read_chain(&log, &applied)?;
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raw_node = RawNode::new(&config.raft_config(applied.index), log, &logger)?;
        let mut replica = Replica {
            node: config.node,
            keys: keys_of(&config.nodes),
            nodes: by_id(config.nodes),
            contacts: config.contacts,
            membership: config.membership.into(),
            signing_key: config.signing_key,
            origin: config.origin,
            // The oldest version, until `Input::Protocol` supplies the active one.
            protocol_version: PROTOCOL_VERSION,
            seed: config.seed,
            margin: config.margin,
            leadership: Leadership {
                role: crate::RaftRole::Follower,
                term: raw_node.raft.term,
                leader: None,
            },
            raw_node,
            chain,
            pending_writes: VecDeque::new(),
            written_hard_state,
            applied,
            delivery: Delivery::new(applied.index),
            snapshots: Snapshots::default(),
            log_lost: false,
            forwarded_rounds: ForwardedRounds::default(),
            queue: Queue::default(),
            reads: Reads::new(config.node, config.seed),
            timing: config.timing,
            now_ms: 0,
            ticks: 0,
            stall: StallDetector::default(),
            links: Links::new(),
            fitness: Fitness::default(),
            transfer_attempts: 0,
            refused_messages: 0,
            output: Output::default(),
        };
        replica.leadership.role = replica.role();
        replica.after_step();
        Ok(replica)
    }

    /// Passes one input to the replica. `now_ms` is the wall clock, as Unix time in milliseconds.
    ///
    /// This call is cheap. Feed all available inputs, then take the output once.
    pub fn feed(&mut self, now_ms: u64, input: Input) {
        self.now_ms = now_ms;
        match input {
            Input::Tick => self.tick(),
            Input::Traffic(traffic) => self.record_traffic(&traffic),
            Input::Message { from, bytes } => self.receive(from, &bytes),
            Input::Submit(transaction) => self.submit(transaction),
            Input::Read(read) => self.read(read),
            Input::Persisted(number) => self.on_persisted(number),
            Input::Applied(applied) => self.on_applied(applied),
            Input::MembershipChanged { applied, membership } => {
                self.on_membership_changed(applied, membership)
            }
            Input::RegisteredNodes(nodes) => {
                self.keys = keys_of(&nodes);
                self.nodes = by_id(nodes);
            }
            Input::Contacts(contacts) => self.contacts = contacts,
            Input::Protocol(version) => self.protocol_version = version,
            Input::Fitness(fitness) => self.set_fitness(fitness),
            Input::TransferLeadership => self.transfer_leadership(),
            Input::Unreachable(node) => {
                self.links.remove(&node);
                self.raw_node.report_unreachable(node);
            }
            Input::Synced(index) => self.compact(index),
            Input::SnapshotReady(source) => self.raw_node.mut_store().set_snapshot_source(source),
            Input::SnapshotDelivered { node, complete } => {
                self.on_snapshot_delivered(node, complete)
            }
            Input::SnapshotStaged(applied) => self.on_snapshot_staged(applied),
            Input::SnapshotFailed(index) => self.snapshots.abandon_offer(index),
        }
        self.after_step();
    }

    /// Performs the work that the inputs since the last call made possible, and returns the output.
    pub fn take_output(&mut self) -> Output {
        self.report_leadership();
        self.install_staged();
        self.request_read_index();
        self.propose();
        self.propose_change();
        while self.raw_node.has_ready() {
            self.handle_ready();
        }
        self.deliver_backlog();
        self.finish_reads();
        self.output.snapshot_wanted = self.raw_node.mut_store().take_snapshot_requests();
        std::mem::take(&mut self.output)
    }

    fn submit(&mut self, transaction: Vec<u8>) {
        if transaction.len() > MAX_TRANSACTION_BYTES {
            self.return_transaction(transaction, ReturnReason::TooLarge);
        } else if self.raw_node.raft.state != StateRole::Leader {
            let leader = node_id(self.raw_node.raft.leader_id);
            self.return_transaction(transaction, ReturnReason::NotLeader(leader));
        } else if let Err(transaction) = self.queue.push(transaction) {
            self.return_transaction(transaction, ReturnReason::Busy);
        }
    }

    fn return_transaction(&mut self, transaction: Vec<u8>, reason: ReturnReason) {
        self.output.returned_transactions.push(Returned { transaction, reason });
    }

    fn tick(&mut self) {
        self.ticks += 1;
        self.keep_links_alive();
        if self.may_tick() {
            self.raw_node.tick();
        }
        self.check_stall();
        self.retry_transfer();
        self.retry_snapshots();
        self.finish_catch_ups();
        self.expire_reads();
    }

    /// Must be called after every call that may change the state of raft-rs.
    pub(crate) fn after_step(&mut self) {
        let may_campaign = self.may_campaign();
        let longest_timeout = self.unfit_election_timeout();
        let raft = &mut self.raw_node.raft;
        // raft-rs draws a new timeout from the system's randomness whenever its role changes. It
        // does not read the value before the next tick, so overwriting it here is early enough.
        let timeout = match may_campaign {
            true => election_timeout(self.timing, self.seed, self.node, raft.term),
            false => longest_timeout,
        };
        raft.set_randomized_election_timeout(timeout);
        // raft-rs appends an empty entry automatically when this node becomes the leader.
        let last_index = raft.raft_log.last_index();
        if self.chain.last_index() + 1 == last_index {
            assert!(
                raft.state == StateRole::Leader,
                "raft-rs appends an entry automatically only on a new leader"
            );
            self.chain.set(last_index, None);
        }
        assert_eq!(
            self.chain.last_index(),
            last_index,
            "the chain and the Raft log must end at the same index"
        );
    }

    /// Reports a change of role, term or leader, and fails the pending read rounds. A node that is
    /// not the leader also returns its queued transactions.
    fn report_leadership(&mut self) {
        let leader = self.leader();
        let leadership = Leadership { role: self.role(), term: self.raw_node.raft.term, leader };
        if leadership == self.leadership {
            return;
        }
        self.leadership = leadership;
        self.output.leadership = Some(leadership);
        self.fail_read_rounds();
        if self.raw_node.raft.state != StateRole::Leader {
            let reason = ReturnReason::NotLeader(leader);
            let returned = self.queue.drain().map(|transaction| Returned { transaction, reason });
            self.output.returned_transactions.extend(returned);
        }
    }

    /// Drops log entries that the synced ledger no longer needs, but keeps some for slow followers.
    fn compact(&mut self, synced_index: u64) {
        let log = self.raw_node.store();
        let safe_index = synced_index.min(self.applied.index);
        let cutoff_by_count = safe_index.saturating_sub(self.margin.entries);
        let cutoff_by_bytes = log.cutoff_for_size(safe_index, self.margin.bytes);
        // A change of the commit index alone causes no write, so the stored commit index can be
        // below the applied index. The log must not drop entries above the stored commit index.
        let mut index = cutoff_by_count.max(cutoff_by_bytes).min(self.written_hard_state.commit);
        if let Some(catch_up_limit) = self.snapshots.compaction_limit(self.ticks) {
            // A follower that installs a snapshot then needs the entries after that snapshot.
            // Retain these entries, up to a size limit.
            let size_cutoff = log.cutoff_for_size(safe_index, CATCH_UP_MARGINS * self.margin.bytes);
            index = index.min(catch_up_limit.max(size_cutoff));
        }
        if self.snapshots.is_installing() || index < log.first() {
            return;
        }
        // Compaction costs a disk write, so it waits until a quarter of the margin can be dropped.
        let droppable_entries = index + 1 - log.first();
        let bytes = log.bytes(log.first()..=index);
        if droppable_entries < (self.margin.entries / 4).max(1) && bytes < self.margin.bytes / 4 {
            return;
        }
        let term = log.term(index).expect("an applied index above the log's start is in the log");
        let mark = SnapshotMark { index, term };
        self.raw_node.mut_store().compact(mark);
        self.output.compact = Some(mark);
    }
}

fn by_id(nodes: Vec<Node>) -> BTreeMap<NodeId, Node> {
    nodes.into_iter().map(|node| (node.id, node)).collect()
}

/// Returns the nodes' public keys by key id. Invalid keys are skipped: they can sign no block.
fn keys_of(nodes: &[Node]) -> BTreeMap<KeyId, PublicKey> {
    let keys = nodes.iter().filter_map(|node| PublicKey::from_bytes(&node.identity_key).ok());
    keys.map(|key| (key.key_id(), key)).collect()
}

/// Checks that the log has lost no applied or committed entry, and that it matches the ledger.
fn check_log<L: LogStore>(log: &TailedLog<L>, applied: &Applied) -> Result<(), StartError> {
    let commit_index = log.initial_state()?.hard_state.commit;
    if commit_index > log.last() {
        return Err(StartError::LogLost { last_index: log.last(), known: commit_index });
    }
    if applied.index + 1 < log.first() {
        let first_index = log.first();
        return Err(StartError::LedgerLost { applied: applied.index, first_index });
    }
    let log_term = log.term(applied.index)?;
    if log_term != applied.term {
        let index = applied.index;
        let applied_term = applied.term;
        return Err(StartError::LogReplaced { index, applied_term, log_term });
    }
    Ok(())
}

/// Builds the chain from the log entries above the applied index.
fn read_chain<L: LogStore>(log: &TailedLog<L>, applied: &Applied) -> Result<Chain, StartError> {
    let mut chain = Chain::new(applied);
    while chain.last_index() < log.last() {
        let low = chain.last_index() + 1;
        for entry in log.read(low, log.last() + 1, MAX_COMMITTED_BYTES_PER_READY)? {
            let index = entry.index;
            let link = match entry.data.is_empty() || change_in(&entry).is_some() {
                true => None,
                false => {
                    let block = Block::decode(&entry.data);
                    Some(Link::from_block(
                        &block.map_err(|error| StartError::Damaged { index, error })?,
                    ))
                }
            };
            chain.set(index, link);
        }
    }
    Ok(chain)
}
