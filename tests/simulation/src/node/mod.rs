//! One simulated node process: the node's real components, with queues and events instead of
//! threads.
//!
//! * [`raft`]: inputs are fed immediately; outputs are taken slightly later, so that they
//!   form batches.
//! * [`writer`] (log writer): tasks accumulate during an fsync.
//! * [`execute`] (verify, apply): entries run in sequence, and each takes simulated time.
//! * [`snapshots`]: built, fetched in chunks, staged, installed.
//! * [`serve`] (clients and peers): admission, forwarding, reads, status.
//! * [`attest`]: attestation.
//! * [`prove`]: proofs and receipts.
//! * [`backfill`]: history.
//! * [`exchange`]: private records.
//! * [`duties`]: governance tasks.

mod agreed;
mod attest;
mod backfill;
mod duties;
mod exchange;
mod execute;
mod office;
mod prove;
mod raft;
mod serve;
mod snapshots;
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
    open::{self, Tools, applied},
    pending::Pending,
    provable::Provable,
};
use precinto_exchange::memory::MemoryStore;
use precinto_execution::{Queries, Registry};
use precinto_protocol::{identity::NodeId, registry::Node};
use precinto_storage::{ChannelDirectory, LedgerView, RaftLog};

use self::{
    backfill::Backfilling,
    exchange::Exchange,
    execute::Work,
    serve::{Forward, ReadFor},
    snapshots::{Fetch, Staged},
    writer::Writer,
};
pub(crate) use self::{exchange::extent, snapshots::Served};
use crate::{
    channel::{Code, KeyUse, key},
    contacts::Contacts,
    event::{Body, Life, Packet, Wake},
    parameters::{MS, SECOND},
    stage::{Stage, Step, Stop},
};

/// Interval at which pending transactions are checked for resending, as in a real node.
const RESEND_EVERY: u64 = 250 * MS;
/// Interval at which the newest block is attested.
const ATTEST_EVERY: u64 = 150 * MS;
/// Interval at which the node sends its checkpoint and its list of nodes to its peers.
const TELL_EVERY: u64 = SECOND;

/// Interval between scans for missing records. A real node reacts to events immediately and scans
/// every few minutes, which is longer than a run.
const LOOK_EVERY: u64 = 500 * MS;

/// Typical pause between two user actions on records or agreements.
const OFFICE_EVERY: u64 = SECOND;

/// A machine's clock and disk, as its process sees them.
#[derive(Clone)]
pub(crate) struct Host {
    pub node: NodeId,
    /// The sequence number of this process on its machine.
    pub life: Life,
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
    handing_on: bool,
    writer: Writer,
    work: VecDeque<Work>,
    executing: bool,
    reads: BTreeMap<u64, ReadFor>,
    forwards: BTreeMap<u64, Forward>,
    /// Counter for the ids of reads and of requests to peers.
    numbers: u64,
    building: bool,
    served: Served,
    fetch: Option<Fetch>,
    staged: Option<Staged>,
    provable: Provable,
    attestation: Attestation,
    /// The ledger's height at the previous attestation step.
    attended: u64,
    exchange: Exchange,
    backfill: Backfilling,
}

impl Process {
    /// Starts a node from its disk.
    ///
    /// # Errors
    /// If the node must not start, or a checker rejects the disk's contents.
    pub(crate) fn start(
        host: Host,
        contacts: Contacts,
        served: Served,
        stage: &mut Stage,
    ) -> Step<Process> {
        let node = host.node;
        let genesis = &stage.channel.genesis;
        let (raft_log, ledger) = host.directory.open(node, &stage.channel.origin.channel)?;
        let tools = host.code.tools();
        let executor = open::open(&ledger, genesis, &tools)?;
        let backfill = Backfill::new(host.directory.clone(), genesis.clone(), tools.clone());
        let nodes = Registry::new(&StatePort(ledger.view())).nodes()?;
        if nodes.iter().any(|it| it.id == node && !it.is_active()) {
            return Err(Stop::Retired);
        }
        stage.watch.started(node, &raft_log, &ledger)?;
        let head = ledger.head().expect("an opened ledger has a genesis");
        let config = Config {
            node,
            membership: executor.membership().clone(),
            nodes: nodes.clone(),
            contacts: contacts.ids(&nodes),
            signing_key: key(KeyUse::Identity, node),
            origin: stage.channel.origin,
            seed: stage.random.next(),
            margin: stage.parameters.margin(),
            timing: stage.parameters.timing(),
        };
        let replica = Replica::new(config, LogPort(raft_log.clone()), applied(&head))?;
        let channel = stage.channel.origin.channel;
        let ledger = LedgerCell::new(ledger);
        let provable = Provable::default();
        let applier = Applier::new(executor, ledger.clone(), provable.clone());
        let attestation =
            attest::attestation(node, (ledger.clone(), provable.clone()), &nodes, stage)?;
        let pending = Arc::new(Pending::default());
        let keys = tools.keys.clone();
        let mut process = Process {
            replica,
            raft_log,
            applier,
            intake: Intake::new(node, channel, ledger.clone(), keys, pending.clone()),
            ledger,
            pending,
            queries: Queries::new(channel, tools.runtime.clone()),
            tools,
            nodes,
            contacts,
            handing_on: false,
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
            attended: 0,
            exchange: Exchange::default(),
            backfill: Backfilling::new(backfill),
            host,
        };
        process.begin(stage);
        process.feed(Input::Protocol(process.applier.protocol()?), stage);
        Ok(process)
    }

    /// Starts the periodic timers, with random offsets so that the nodes are not synchronized.
    fn begin(&mut self, stage: &mut Stage) {
        let sync_every = stage.parameters.sync_every;
        for (every, wake) in [
            (TICK_MS * MS, Wake::Tick),
            (sync_every, Wake::Sync),
            (RESEND_EVERY, Wake::Resend),
            (ATTEST_EVERY, Wake::Attest),
            (TELL_EVERY, Wake::Tell),
            (LOOK_EVERY, Wake::Look),
            (OFFICE_EVERY, Wake::Office),
        ] {
            let delay = stage.random.below(every);
            self.wake(delay, wake, stage);
        }
        if stage.parameters.is_governed() {
            self.wake(duties::LOOK_EVERY, Wake::Duties, stage);
        }
        self.reopen_snapshots(stage);
        self.start_backfill(stage);
        self.soon_hand_on(stage);
    }

    /// Handles a timer.
    ///
    /// # Errors
    /// See [`Stop`].
    pub(crate) fn wakes(&mut self, wake: Wake, stage: &mut Stage) -> Step {
        match wake {
            Wake::Tick => {
                // Real clocks run at slightly different rates.
                let delay = stage.random.between(49 * MS, 51 * MS);
                self.wake(delay, Wake::Tick, stage);
                if stage.parameters.busy_links && stage.random.chance(10) {
                    let peers = self.nodes.iter().map(|node| node.id);
                    let received = peers.filter(|_| stage.random.chance(500)).collect();
                    self.feed(Input::Traffic(Traffic { received, ..Traffic::default() }), stage);
                }
                self.feed(Input::Tick, stage);
            }
            Wake::HandOn => return self.hand_on(stage),
            Wake::Written => return self.written(stage),
            Wake::Executed => return self.executed(stage),
            Wake::Sync => {
                self.wake(stage.parameters.sync_every, Wake::Sync, stage);
                let synced = self.ledger.get().sync()?;
                self.feed(Input::Synced(synced.index), stage);
            }
            Wake::Resend => {
                self.wake(RESEND_EVERY, Wake::Resend, stage);
                self.resend(stage);
            }
            Wake::Attest => {
                self.wake(ATTEST_EVERY, Wake::Attest, stage);
                return self.attest(stage);
            }
            Wake::Tell => {
                self.wake(TELL_EVERY, Wake::Tell, stage);
                return self.tell(stage);
            }
            Wake::Build => return self.build(stage),
            Wake::Backfill => return self.step_backfill(stage),
            Wake::Look => {
                self.wake(LOOK_EVERY, Wake::Look, stage);
                return self.look(stage);
            }
            Wake::Office => {
                let pause = stage.random.around(OFFICE_EVERY);
                self.wake(pause, Wake::Office, stage);
                return self.work_at_office(stage);
            }
            Wake::Duties => return self.see_to_duties(stage),
            Wake::GiveUp(number) => return self.give_up(number, stage),
        }
        Ok(())
    }

    /// Handles a peer's message.
    ///
    /// # Errors
    /// See [`Stop`].
    pub(crate) fn arrives(&mut self, packet: Packet, stage: &mut Stage) -> Step {
        let Packet { from, body, .. } = packet;
        if !self.hears(from) {
            stage.count("messages of strangers");
            return Ok(());
        }
        match body {
            Body::Raft(bytes) => self.feed(Input::Message { from, bytes }, stage),
            Body::Forward(number, items) => self.take_forwarded((from, number), items, stage),
            Body::Forwarded(number, answer) => self.forwarded(number, Some(answer), stage),
            Body::AskChunk { request, index, chunk } => {
                self.serve_chunk((from, request), (index, chunk), stage);
            }
            Body::Chunk(number, bytes) => return self.chunk(number, &bytes, stage),
            Body::HistoryFrom(height) => {
                self.backfill.holders.insert(from, height);
            }
            Body::AskBlocks { request, from: height } => {
                return self.serve_blocks((from, request), height, stage);
            }
            Body::Blocks(number, blocks) => self.hear_blocks(number, Some(blocks), stage),
            Body::AskRecords(number, ask) => return self.asked((from, number), ask, stage),
            Body::Records(number, given) => return self.hear_records(number, Some(given), stage),
            Body::Checkpoint(signed) => return self.hear_checkpoint(signed, from, stage),
            Body::Nodes(nodes) => {
                self.contacts.hear(nodes, from, &self.nodes);
                self.feed(Input::Contacts(self.contacts.ids(&self.nodes)), stage);
            }
        }
        Ok(())
    }

    /// Whether the transport accepts this peer. The registry decides for registered nodes, and the
    /// contacts for all others.
    fn hears(&self, peer: NodeId) -> bool {
        match self.nodes.iter().find(|node| node.id == peer) {
            Some(node) => node.is_active() || self.applier.membership().contains(peer),
            None => self.contacts.contains(peer),
        }
    }

    fn wake(&self, delay: u64, wake: Wake, stage: &mut Stage) {
        stage.wake(delay, (self.host.node, self.host.life), wake);
    }

    fn number(&mut self) -> u64 {
        self.numbers += 1;
        // The ids must differ from those of an earlier process, whose replies may still be in
        // transit.
        (self.host.life << 32) + self.numbers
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
    fn now(&self, stage: &mut Stage) -> Now {
        let wall_ms = stage.wall_ms().saturating_add_signed(self.host.skew_ms);
        stage.watch.clock(self.host.node, wall_ms);
        Now { wall_ms, steady: Duration::from_micros(stage.now) }
    }
}
