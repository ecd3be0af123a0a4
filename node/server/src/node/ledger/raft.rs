//! The raft thread: drives the replica and forwards its outputs.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
        mpsc,
    },
    time::{Duration, Instant},
};

use precinto_consensus::{
    Committed, Input, Output, Replica, Status, Traffic, WriteTask, settings::TICK_MS,
};
use precinto_core::LogPort;
use precinto_protocol::identity::NodeId;
use tokio::{
    sync::{oneshot, watch},
    time::{sleep, timeout},
};

use crate::node::{health::clock::wall_clock_ms, owner};

/// Maximum number of queued inputs from peers and clients. Further inputs are refused, and the
/// senders retry. Inputs from this node's own threads are always accepted, so that these threads
/// cannot deadlock.
const MAX_QUEUED: usize = 16_384;

/// Maximum number of inputs handled before the outputs are forwarded. Handling several inputs first
/// lets Raft combine their writes and messages.
const MAX_BATCH: usize = 256;

/// Maximum number of missed ticks that are delivered after the process was paused. More ticks could
/// make the replica's election timeout expire.
const MAX_TICKS_BEHIND: u32 = 3;

/// Pause before a read is retried when there is no leader. It is short compared with an election.
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// Maximum time that is added to a timeout while a link is slow. Waiting much longer would not
/// help, because the client's own request would time out.
const SLOW_LINK_EXTENSION: Duration = Duration::from_secs(20);

/// A message to the raft thread.
enum Event {
    Internal(Input),
    External(Input),
    /// A read barrier. The reply says whether the ledger is confirmed to be current.
    Read(oneshot::Sender<bool>),
    Stop,
}

/// Sends inputs to the raft thread.
#[derive(Clone)]
pub(in crate::node) struct RaftHandle {
    events: mpsc::Sender<Event>,
    queued_count: Arc<AtomicUsize>,
    status: watch::Receiver<Arc<Status>>,
    slow_link: Arc<AtomicBool>,
}

/// The raft thread's queue is full, or the thread has stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::node) struct Busy;

impl RaftHandle {
    /// Sends an input from one of this node's threads. The queue limit does not apply.
    pub(in crate::node) fn send_internal(&self, input: Input) {
        // Sending fails only if the raft thread has stopped, and then the input is not needed.
        let _ = self.events.send(Event::Internal(input));
    }

    /// Sends an input from a peer or client, unless the queue is full.
    pub(in crate::node) fn send_external(&self, input: Input) -> Result<(), Busy> {
        self.reserve_queue_slot()?;
        self.events.send(Event::External(input)).map_err(|_| Busy)
    }

    /// Waits until this node's ledger reflects everything that was committed before the call.
    /// Returns `false` if no leader confirms this in time. [`Self::with_replication_timeout`]
    /// describes how `limit` applies.
    pub(in crate::node) async fn read_barrier(&self, limit: Duration) -> bool {
        let confirmed = async {
            loop {
                let (sender, receiver) = oneshot::channel();
                if self.reserve_queue_slot().is_err()
                    || self.events.send(Event::Read(sender)).is_err()
                {
                    return false;
                }
                // The replica refuses a read immediately while there is no leader. Retry, because a
                // leader is usually elected soon.
                match receiver.await {
                    Ok(false) => sleep(RETRY_AFTER).await,
                    reply => return reply.is_ok(),
                }
            }
        };
        self.with_replication_timeout(limit, confirmed).await.unwrap_or(false)
    }

    /// Awaits a future that depends on replication, and returns `None` on timeout. The timeout is
    /// `limit`, extended by up to [`SLOW_LINK_EXTENSION`] while a link is slow.
    pub(in crate::node) async fn with_replication_timeout<F: Future>(
        &self,
        limit: Duration,
        future: F,
    ) -> Option<F::Output> {
        let mut future = std::pin::pin!(future);
        let deadline = Instant::now() + limit + SLOW_LINK_EXTENSION;
        let mut wait = limit;
        loop {
            match timeout(wait, &mut future).await {
                Ok(output) => return Some(output),
                Err(_) if self.has_slow_link() && Instant::now() < deadline => wait = RETRY_AFTER,
                Err(_) => return None,
            }
        }
    }

    /// Whether Raft messages to or from a peer wait behind bulk data, as of the last step.
    pub(in crate::node) fn has_slow_link(&self) -> bool {
        self.slow_link.load(Ordering::Relaxed)
    }

    fn reserve_queue_slot(&self) -> Result<(), Busy> {
        if self.queued_count.fetch_add(1, Ordering::Relaxed) >= MAX_QUEUED {
            self.queued_count.fetch_sub(1, Ordering::Relaxed);
            return Err(Busy);
        }
        Ok(())
    }

    /// The replica's status after its last step.
    pub(in crate::node) fn status(&self) -> Arc<Status> {
        self.status.borrow().clone()
    }

    /// Returns a receiver for changes of the replica's status.
    pub(in crate::node) fn watch(&self) -> watch::Receiver<Arc<Status>> {
        self.status.clone()
    }

    /// Stops the thread.
    pub(in crate::node) fn stop(&self) {
        // Sending fails only if the thread has already stopped.
        let _ = self.events.send(Event::Stop);
    }
}

/// The destination of the replica's outputs. No method may wait for the raft thread.
pub(in crate::node) trait Outlet: Send + 'static {
    /// Sends a message to a peer, or drops it; `false` if it was dropped.
    fn send(&mut self, to: NodeId, bytes: Vec<u8>) -> bool;
    /// Returns the peers with which bulk data was exchanged within the last `period`.
    fn traffic(&self, period: Duration) -> Traffic;
    /// Hands a task to the writer of the Raft log.
    fn write(&mut self, task: WriteTask);
    /// Hands an entry to the apply thread.
    fn apply(&mut self, entry: Committed);
    /// Handles all other outputs: returned transactions, snapshots, compaction and alarms.
    fn handle_other(&mut self, output: Output);
}

/// Creates the handle and the inbox before the raft thread starts, because its outlets need the
/// handle.
pub(in crate::node) fn channel(replica: &Replica<LogPort>) -> (RaftHandle, RaftInbox) {
    let (events, receiver) = mpsc::channel();
    let (status_sender, status) = watch::channel(Arc::new(replica.status()));
    let queued_count = Arc::new(AtomicUsize::new(0));
    let slow_link = Arc::new(AtomicBool::new(false));
    let handle = RaftHandle {
        events,
        queued_count: queued_count.clone(),
        status,
        slow_link: slow_link.clone(),
    };
    (handle, RaftInbox { receiver, queued_count, status_sender, slow_link })
}

/// The receiving end of a [`RaftHandle`].
pub(in crate::node) struct RaftInbox {
    receiver: mpsc::Receiver<Event>,
    queued_count: Arc<AtomicUsize>,
    status_sender: watch::Sender<Arc<Status>>,
    slow_link: Arc<AtomicBool>,
}

impl RaftInbox {
    /// Starts the thread.
    pub(in crate::node) fn start(self, replica: Replica<LogPort>, outlet: impl Outlet) {
        owner::spawn("raft", move || Driver::new(self, replica, outlet).run());
    }
}

struct Driver<O> {
    inbox: RaftInbox,
    replica: Replica<LogPort>,
    outlet: O,
    next_tick: Instant,
    next_read_id: u64,
    reads: std::collections::BTreeMap<u64, oneshot::Sender<bool>>,
}

impl<O: Outlet> Driver<O> {
    fn new(inbox: RaftInbox, replica: Replica<LogPort>, outlet: O) -> Self {
        Driver {
            inbox,
            replica,
            outlet,
            next_tick: Instant::now(),
            next_read_id: 1,
            reads: Default::default(),
        }
    }

    fn run(mut self) {
        loop {
            self.tick();
            let until_tick = self.next_tick.saturating_duration_since(Instant::now());
            match self.inbox.receiver.recv_timeout(until_tick) {
                Ok(event) => {
                    if !self.handle(event) {
                        return;
                    }
                }
                Err(mpsc::RecvTimeoutError::Timeout) => {}
                Err(mpsc::RecvTimeoutError::Disconnected) => return,
            }
            for _ in 1..MAX_BATCH {
                let Ok(event) = self.inbox.receiver.try_recv() else { break };
                if !self.handle(event) {
                    return;
                }
            }
            self.forward_outputs();
        }
    }

    fn tick(&mut self) {
        let tick = Duration::from_millis(TICK_MS);
        let now = Instant::now();
        for _ in 0..MAX_TICKS_BEHIND {
            if now < self.next_tick {
                return;
            }
            let traffic = self.outlet.traffic(tick + (now - self.next_tick));
            self.replica.feed(wall_clock_ms(), Input::Traffic(traffic));
            self.replica.feed(wall_clock_ms(), Input::Tick);
            self.next_tick += tick;
        }
        if now >= self.next_tick {
            self.next_tick = now + tick;
        }
    }

    /// Handles one event. Returns `false` if the thread must stop.
    fn handle(&mut self, event: Event) -> bool {
        let now_ms = wall_clock_ms();
        match event {
            Event::Internal(input) => self.replica.feed(now_ms, input),
            Event::External(input) => {
                self.inbox.queued_count.fetch_sub(1, Ordering::Relaxed);
                self.replica.feed(now_ms, input);
            }
            Event::Read(reply) => {
                self.inbox.queued_count.fetch_sub(1, Ordering::Relaxed);
                self.reads.insert(self.next_read_id, reply);
                self.replica.feed(now_ms, Input::Read(self.next_read_id));
                self.next_read_id += 1;
            }
            Event::Stop => {
                self.forward_outputs();
                return false;
            }
        }
        true
    }

    fn forward_outputs(&mut self) {
        let mut output = self.replica.take_output();
        for (to, bytes) in std::mem::take(&mut output.messages) {
            if !self.outlet.send(to, bytes) {
                self.replica.feed(wall_clock_ms(), Input::Unreachable(to));
            }
        }
        for task in std::mem::take(&mut output.writes) {
            self.outlet.write(task);
        }
        for entry in std::mem::take(&mut output.committed) {
            self.outlet.apply(entry);
        }
        for outcome in std::mem::take(&mut output.reads) {
            if let Some(reply) = self.reads.remove(&outcome.read_id) {
                // Ignore a failed send: the client may have disconnected.
                let _ = reply.send(outcome.is_ready);
            }
        }
        self.outlet.handle_other(output);
        self.inbox.slow_link.store(self.replica.has_slow_link(), Ordering::Relaxed);
        let status = self.replica.status();
        self.inbox.status_sender.send_if_modified(|current| {
            let changed = **current != status;
            if changed {
                *current = Arc::new(status);
            }
            changed
        });
    }
}
