//! Routes the Raft replica's outputs to the network, the log writer, the apply thread and the
//! snapshot tasks.

use std::{
    collections::BTreeMap,
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

use precinto_consensus::{
    Alarm, BlockRefusal, Committed, MessageRefusal, Output, Returned, Traffic, WriteTask,
};
use precinto_core::{LedgerCell, evidence};
use precinto_network::{FrameLane, NetworkHandle};
use precinto_protocol::{block::SignedHeader, identity::NodeId};

use super::{
    allow_list::RegisteredNodes, log_writer::LogJob, raft::Outlet, snapshots::Snapshots,
    verify::Work,
};
use crate::node::{
    health::{halt::Halt, metrics::Metrics},
    owner,
};

/// The destinations of the Raft replica's outputs in a running node.
pub(in crate::node) struct NodeOutlet {
    /// The connections to the peers.
    pub network: NetworkHandle,
    /// The queue to the thread that writes the Raft log.
    pub log: mpsc::Sender<LogJob>,
    /// The queue to the apply thread, through the verify thread.
    pub work: mpsc::Sender<Work>,
    /// Builds and fetches snapshots.
    pub snapshots: Arc<Snapshots>,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
    /// The runtime for snapshot tasks.
    pub runtime: tokio::runtime::Handle,
    /// This node.
    pub node: NodeId,
    /// The ledger, which stores evidence.
    pub ledger: LedgerCell,
    /// Set when a leader shows that this node has lost a part of its Raft log.
    pub halt: Halt,
    /// All nodes of the channel.
    pub nodes: RegisteredNodes,
    /// The time of the last log line for each alarm kind and node. The map needs no cleanup,
    /// because there are few kinds and few nodes.
    pub alarm_logged_at: BTreeMap<(&'static str, NodeId), Instant>,
}

/// Minimum time between log lines for the same kind of alarm about the same node.
const ALARM_LOG_INTERVAL: Duration = Duration::from_secs(10);

impl Outlet for NodeOutlet {
    fn send(&mut self, to: NodeId, bytes: Vec<u8>) -> bool {
        self.network.send(to, FrameLane::Raft, bytes).is_ok()
    }

    fn traffic(&self, period: Duration) -> Traffic {
        Traffic {
            received: self.network.peers_sending_bulk_data(period),
            sent: self.network.peers_receiving_bulk_data(period),
        }
    }

    fn write(&mut self, task: WriteTask) {
        if self.log.send(LogJob::Write(task)).is_err() {
            owner::abort_process("the log writer thread stopped unexpectedly");
        }
    }

    fn apply(&mut self, entry: Committed) {
        if self.work.send(Work::Entry(entry)).is_err() {
            owner::abort_process("the verify thread stopped unexpectedly");
        }
    }

    fn handle_other(&mut self, output: Output) {
        let runtime = self.runtime.clone();
        let _runtime = runtime.enter();
        for returned in &output.returned_transactions {
            self.log_returned(returned);
        }
        if let Some(leadership) = output.leadership {
            let term = leadership.term;
            let leader = leadership.leader;
            self.metrics.raft.observe_leadership(&leadership);
            tracing::info!(role = ?leadership.role, term, ?leader, "leadership");
        }
        if !output.snapshot_wanted.is_empty() {
            self.snapshots.build();
        }
        if let Some(offer) = output.snapshot_offer {
            self.snapshots.fetch(offer);
        }
        if let Some(index) = output.snapshot_discarded {
            self.snapshots.discard(index);
        }
        if let Some(mark) = output.compact
            && self.log.send(LogJob::Compact(mark)).is_err()
        {
            owner::abort_process("the log writer thread stopped unexpectedly");
        }
        for alarm in &output.alarms {
            self.handle_alarm(alarm);
        }
    }
}

impl NodeOutlet {
    /// Logs a transaction that the replica did not append. The transaction stays pending at the
    /// node that accepted it, which sends it again.
    fn log_returned(&self, returned: &Returned) {
        tracing::debug!(reason = ?returned.reason, "a transaction was not taken into the log");
    }

    /// Stores two blocks with the same Raft index as evidence, if one leader signed both.
    fn store_evidence(&self, blocks: [SignedHeader; 2]) {
        let ledger = self.ledger.get();
        let nodes = self.nodes.borrow().clone();
        self.runtime.spawn_blocking(move || {
            if let Err(error) = evidence::store_two_blocks(&ledger, blocks, &nodes) {
                tracing::error!(%error, "failed to store evidence");
            }
        });
    }

    /// Counts every alarm, but rate-limits the log lines for each kind and peer, because a peer
    /// resends a refused message with every heartbeat.
    fn handle_alarm(&mut self, alarm: &Alarm) {
        let (kind, from) = match alarm {
            Alarm::Message { from, .. } => ("raft-message", *from),
            Alarm::Block { from, .. } => ("block", *from),
            Alarm::TwoBlocks { from, .. } => ("two-blocks", *from),
            Alarm::Stalled { .. } => ("stalled", self.node),
        };
        match alarm {
            // Count the alarm, but report no problem: messages from a node that was just removed
            // may still be in transit.
            Alarm::Message { reason: MessageRefusal::UnknownPeer, .. } => {
                self.metrics.alarms.with_label_values(&[kind]).inc()
            }
            _ => self.metrics.raise_alarm(kind),
        }
        if let Alarm::Message { reason: MessageRefusal::LogLost { claimed, last_index }, .. } =
            alarm
        {
            return self.halt.halt_with_reason(format!(
                "this node acknowledged Raft entry {claimed} to node {from}, but its log ends at {last_index}: \
                 its disk was restored from a copy or has lost data. The node no longer votes; replace this node \
                 (`precinto node prepare`, then `precinto node replace`)"
            ));
        }
        if matches!(
            alarm,
            Alarm::Block { reason: BlockRefusal::BrokenChain, .. }
                | Alarm::TwoBlocks { .. }
                | Alarm::Message { reason: MessageRefusal::CommittedConflict(_), .. }
        ) {
            self.halt.record_divergence();
        }
        let now = Instant::now();
        let logged = self.alarm_logged_at.get(&(kind, from));
        if logged.is_some_and(|logged_at| now - *logged_at < ALARM_LOG_INTERVAL) {
            return;
        }
        self.alarm_logged_at.insert((kind, from), now);
        match alarm {
            Alarm::Message { reason, .. } => {
                tracing::warn!(from, %reason, "dropped a Raft message");
            }
            Alarm::Block { index, reason, .. } => {
                tracing::error!(from, index, %reason, "refused to append a block");
            }
            Alarm::TwoBlocks { blocks, .. } => {
                let index = blocks[0].header.raft_index;
                tracing::error!(
                    from,
                    index,
                    "received two different blocks for the same Raft index"
                );
                self.store_evidence(**blocks);
            }
            Alarm::Stalled { uncommitted } => {
                tracing::error!(
                    uncommitted,
                    "the voters refuse this leader's blocks; stepping down"
                );
            }
        }
    }
}
