//! One simulated node process: the node's real components, with queues and events instead of
//! threads.
//!
//! * [`raft`]: inputs are fed immediately; outputs are taken slightly later, so that they
//!   form batches.
//! * [`writer`] (log writer): tasks accumulate during an fsync.
//! * [`execute`] (verify, apply): entries run in sequence, and each takes simulated time.
//! * [`snapshots`]: built, fetched in chunks, staged, installed.
//! * [`serve`] (clients and peers): admission, forwarding, reads, status.
//! * [`attest`]: the signing of checkpoints.
//! * [`prove`]: proofs and receipts.
//! * [`backfill`]: the execution of the blocks before a snapshot.
//! * [`exchange`]: private records.
//! * [`governance_tasks`]: governance tasks.

mod attest;
mod backfill;
mod exchange;
mod exchange_view;
mod execute;
mod governance_tasks;
mod prove;
mod raft;
mod serve;
mod snapshots;
mod users;
mod writer;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use precinto_consensus::{Config, Input, Replica, Traffic, settings::TICK_MS};
use precinto_core::{
    LedgerCell, LogPort, StatePort,
    apply::Applier,
    attest::Attestation,
    backfill::Backfill,
    intake::{Intake, Now},
    open::{self, Tools, applied_position},
    pending::Pending,
    provable::Provable,
};
use precinto_exchange::memory::MemoryStore;
use precinto_execution::{Queries, Registry};
use precinto_protocol::{identity::NodeId, registry::Node};
use precinto_storage::{ChannelDirectory, LedgerView, RaftLog};

use self::{
    backfill::BackfillState,
    exchange::Exchange,
    execute::Work,
    serve::{Forward, PendingRead},
    snapshots::{Fetch, StagedSnapshot},
    writer::Writer,
};
pub(crate) use self::{exchange::extent, snapshots::ServedSnapshots};
use crate::{
    channel::{Code, KeyUse, key},
    contacts::Contacts,
    environment::{Environment, Step, Stop},
    event::{Body, Incarnation, Packet, Timer},
    parameters::{MS, SECOND},
};

/// Interval at which pending transactions are checked for resending, as in a real node.
const RESEND_EVERY: u64 = 250 * MS;
/// Interval at which the newest block is attested.
const ATTEST_EVERY: u64 = 150 * MS;
/// Interval at which the node sends its checkpoint and its list of nodes to its peers.
const GOSSIP_EVERY: u64 = SECOND;

/// Interval between scans for missing records. A real node reacts to events immediately and scans
/// every few minutes, which is longer than a run.
const CHECK_EVERY: u64 = 500 * MS;

/// Typical pause between two user actions on records or agreements.
const USER_ACTION_EVERY: u64 = SECOND;

/// A machine's clock and disk, as its process sees them.
#[derive(Clone)]
pub(crate) struct Host {
    pub node: NodeId,
    /// The sequence number of this process on its machine.
    pub incarnation: Incarnation,
    /// Offset of the clock in milliseconds; positive if the clock is ahead.
    pub skew_ms: i64,
    /// The storage of the Raft log and the ledger.
    pub directory: ChannelDirectory,
    /// The storage of the private records.
    pub store: MemoryStore,
    /// Its contract modules.
    pub code: Code,
}

/// One node process, from its start until it exits or is killed.
pub(crate) struct Process {
    pub host: Host,
    replica: Replica<LogPort>,
    raft_log: RaftLog,
    ledger: LedgerCell,
    applier: Applier,
    intake: Intake,
    pending: Arc<Pending>,
    queries: Queries,
    tools: Tools,
    nodes: Vec<Node>,
    contacts: Contacts,
    is_dispatch_scheduled: bool,
    writer: Writer,
    work: VecDeque<Work>,
    executing: bool,
    reads: BTreeMap<u64, PendingRead>,
    forwards: BTreeMap<u64, Forward>,
    /// Counter for the ids of reads and of requests to peers.
    numbers: u64,
    building: bool,
    served: ServedSnapshots,
    fetch: Option<Fetch>,
    staged: Option<StagedSnapshot>,
    provable: Provable,
    attestation: Attestation,
    /// The ledger's height at the previous attestation step.
    last_attest_height: u64,
    exchange: Exchange,
    backfill: BackfillState,
}

impl Process {
    /// Starts a node from its disk.
    ///
    /// # Errors
    /// If the node must not start, or a checker rejects the disk's contents.
    pub(crate) fn start(
        host: Host,
        contacts: Contacts,
        served: ServedSnapshots,
        env: &mut Environment,
    ) -> Step<Process> {
        let node = host.node;
        let genesis = &env.channel.genesis;
        let (raft_log, ledger) = host.directory.open(node, &env.channel.origin.channel)?;
        let tools = host.code.tools();
        let executor = open::open(&ledger, genesis, &tools)?;
        let backfill = Backfill::new(host.directory.clone(), genesis.clone(), tools.clone());
        let nodes = Registry::new(&StatePort(ledger.view())).nodes()?;
        if nodes.iter().any(|it| it.id == node && !it.is_active()) {
            return Err(Stop::Retired);
        }
        env.checkers.started(node, &raft_log, &ledger)?;
        let head = ledger.head().expect("an opened ledger has a genesis");
        let config = Config {
            node,
            membership: executor.membership().clone(),
            nodes: nodes.clone(),
            contacts: contacts.ids(&nodes),
            signing_key: key(KeyUse::Identity, node),
            origin: env.channel.origin,
            seed: env.random.next(),
            margin: env.parameters.margin(),
            timing: env.parameters.timing(),
        };
        let replica = Replica::new(config, LogPort(raft_log.clone()), applied_position(&head))?;
        let channel = env.channel.origin.channel;
        let ledger = LedgerCell::new(ledger);
        let provable = Provable::default();
        let applier = Applier::new(executor, ledger.clone(), provable.clone());
        let attestation =
            attest::attestation(node, (ledger.clone(), provable.clone()), &nodes, env)?;
        let pending = Arc::new(Pending::default());
        let keys = tools.keys.clone();
        let mut process = Process {
            replica,
            raft_log,
            applier,
            intake: Intake::new(
                node,
                channel,
                (ledger.clone(), provable.clone()),
                keys,
                pending.clone(),
            ),
            ledger,
            pending,
            queries: Queries::new(channel, tools.runtime.clone()),
            tools,
            nodes,
            contacts,
            is_dispatch_scheduled: false,
            writer: Writer::default(),
            work: VecDeque::new(),
            executing: false,
            reads: BTreeMap::new(),
            forwards: BTreeMap::new(),
            numbers: 0,
            building: false,
            served,
            fetch: None,
            staged: None,
            provable,
            attestation,
            last_attest_height: 0,
            exchange: Exchange::default(),
            backfill: BackfillState::new(backfill),
            host,
        };
        process.begin(env);
        process.feed(Input::Protocol(process.applier.protocol()?), env);
        Ok(process)
    }

    /// Starts the periodic timers, with random offsets so that the nodes are not synchronized.
    fn begin(&mut self, env: &mut Environment) {
        let sync_every = env.parameters.sync_every;
        for (every, timer) in [
            (TICK_MS * MS, Timer::Tick),
            (sync_every, Timer::Sync),
            (RESEND_EVERY, Timer::Resend),
            (ATTEST_EVERY, Timer::Attest),
            (GOSSIP_EVERY, Timer::Gossip),
            (CHECK_EVERY, Timer::ScanRecords),
            (USER_ACTION_EVERY, Timer::UserAction),
        ] {
            let delay = env.random.below(every);
            self.set_timer(delay, timer, env);
        }
        if env.parameters.is_governed() {
            self.set_timer(governance_tasks::CHECK_EVERY, Timer::GovernanceTasks, env);
        }
        self.reopen_snapshots(env);
        self.start_backfill(env);
        self.schedule_dispatch(env);
    }

    /// Handles a timer.
    ///
    /// # Errors
    /// See [`Stop`].
    pub(crate) fn on_timer(&mut self, timer: Timer, env: &mut Environment) -> Step {
        match timer {
            Timer::Tick => {
                // Real clocks run at slightly different rates.
                let delay = env.random.between(49 * MS, 51 * MS);
                self.set_timer(delay, Timer::Tick, env);
                if env.parameters.busy_links && env.random.chance(10) {
                    let peers = self.nodes.iter().map(|node| node.id);
                    let received = peers.filter(|_| env.random.chance(500)).collect();
                    self.feed(Input::Traffic(Traffic { received, ..Traffic::default() }), env);
                }
                self.feed(Input::Tick, env);
            }
            Timer::Dispatch => return self.dispatch(env),
            Timer::Written => return self.written(env),
            Timer::Executed => return self.executed(env),
            Timer::Sync => {
                self.set_timer(env.parameters.sync_every, Timer::Sync, env);
                let synced = self.ledger.get().sync()?;
                self.feed(Input::Synced(synced.index), env);
            }
            Timer::Resend => {
                self.set_timer(RESEND_EVERY, Timer::Resend, env);
                self.resend(env);
            }
            Timer::Attest => {
                self.set_timer(ATTEST_EVERY, Timer::Attest, env);
                return self.attest(env);
            }
            Timer::Gossip => {
                self.set_timer(GOSSIP_EVERY, Timer::Gossip, env);
                return self.gossip(env);
            }
            Timer::Build => return self.build(env),
            Timer::Backfill => return self.step_backfill(env),
            Timer::ScanRecords => {
                self.set_timer(CHECK_EVERY, Timer::ScanRecords, env);
                return self.request_missing_records(env);
            }
            Timer::UserAction => {
                let pause = env.random.around(USER_ACTION_EVERY);
                self.set_timer(pause, Timer::UserAction, env);
                return self.act_as_user(env);
            }
            Timer::GovernanceTasks => return self.run_governance_tasks(env),
            Timer::RequestTimeout(number) => return self.give_up(number, env),
        }
        Ok(())
    }

    /// Handles a peer's message.
    ///
    /// # Errors
    /// See [`Stop`].
    pub(crate) fn on_packet(&mut self, packet: Packet, env: &mut Environment) -> Step {
        let Packet { from, body, .. } = packet;
        if !self.accepts_peer(from) {
            env.count("messages of strangers");
            return Ok(());
        }
        match body {
            Body::Raft(bytes) => self.feed(Input::Message { from, bytes }, env),
            Body::Forward(number, items) => self.accept_forwarded((from, number), items, env),
            Body::Forwarded(number, answer) => self.handle_forward_reply(number, Some(answer), env),
            Body::RequestChunk { request, index, chunk } => {
                self.serve_chunk((from, request), (index, chunk), env);
            }
            Body::Chunk(number, bytes) => return self.chunk(number, &bytes, env),
            Body::HistoryFrom(height) => {
                self.backfill.holders.insert(from, height);
            }
            Body::RequestBlocks { request, from: height } => {
                return self.serve_blocks((from, request), height, env);
            }
            Body::Blocks(number, blocks) => self.on_blocks(number, Some(blocks), env),
            Body::RequestRecords(number, ask) => {
                return self.on_records_request((from, number), ask, env);
            }
            Body::Records(number, given) => return self.on_records(number, Some(given), env),
            Body::Checkpoint(signed) => return self.on_checkpoint(signed, from, env),
            Body::Nodes(nodes) => {
                self.contacts.hear(nodes, from, &self.nodes);
                self.feed(Input::Contacts(self.contacts.ids(&self.nodes)), env);
            }
        }
        Ok(())
    }

    /// Whether the transport accepts this peer. The registry decides for registered nodes, and the
    /// contacts for all others.
    fn accepts_peer(&self, peer: NodeId) -> bool {
        match self.nodes.iter().find(|node| node.id == peer) {
            Some(node) => node.is_active() || self.applier.membership().contains(peer),
            None => self.contacts.contains(peer),
        }
    }

    fn set_timer(&self, delay: u64, timer: Timer, env: &mut Environment) {
        env.set_timer(delay, (self.host.node, self.host.incarnation), timer);
    }

    fn number(&mut self) -> u64 {
        self.numbers += 1;
        // The ids must differ from those of an earlier process, whose replies may still be in
        // transit.
        (self.host.incarnation << 32) + self.numbers
    }

    /// Returns the ledger's height.
    pub(crate) fn height(&self) -> u64 {
        self.ledger.get().head().map_or(0, |head| head.block.height)
    }

    /// Returns a view of the ledger.
    pub(crate) fn view(&self) -> LedgerView {
        self.ledger.view()
    }

    /// Reads this machine's wall clock and monotonic clock.
    fn now(&self, env: &mut Environment) -> Now {
        let wall_ms = env.wall_ms().saturating_add_signed(self.host.skew_ms);
        env.checkers.clock(self.host.node, wall_ms);
        Now { wall_ms, monotonic: Duration::from_micros(env.now) }
    }
}
