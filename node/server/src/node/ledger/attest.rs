//! Runs the attestation steps of [`precinto_core::attest`] with this node's clock and network.

use std::{collections::BTreeSet, mem, sync::Arc, time::Duration};

use precinto_core::attest::{Attestation, Attester, Notice, SLOT_MS};
use precinto_network::{Frame, FrameLane, NetworkHandle};
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    identity::NodeId,
    registry::{Node, NodeRole},
};
use precinto_storage::StorageError;
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, MissedTickBehavior, interval, sleep_until},
};

use super::allow_list::{ContactSender, RegisteredNodes};
use crate::node::{
    health::{clock::wall_clock_ms, halt::Halt, metrics::Metrics},
    messages::Gossip,
    owner,
};

/// The node normally signs only the first block in each period of [`SLOT_MS`]. If no block arrives
/// for this long, it also signs the newest one.
const IDLE_DELAY: Duration = Duration::from_millis(SLOT_MS);

/// Interval at which the newest checkpoint is gossiped again, in case a peer missed it.
const REGOSSIP_INTERVAL: Duration = Duration::from_secs(5);

/// Environment variable for benchmarks. If it is set, the node signs no checkpoints.
const UNSIGNED_VARIABLE: &str = "PRECINTO_UNSIGNED";

/// The progress of the members' signatures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::node) struct SignatureProgress {
    /// Number of log leaves that are attested: signed by as many members as the channel requires.
    pub attested: u64,
    /// Height of the newest state that can be proven.
    pub proven: u64,
    /// Number of log leaves that a majority of the members signed.
    pub by_majority: u64,
    /// The time at which `by_majority` last grew.
    pub advanced: Option<std::time::Instant>,
}

/// The dependencies of the attestation task.
pub(in crate::node) struct Dependencies {
    /// All nodes of the channel.
    pub nodes: RegisteredNodes,
    /// Receives the nodes that peers report through gossip.
    pub contact_reports: ContactSender,
    /// The network on which checkpoints are gossiped.
    pub network: NetworkHandle,
    /// Publishes the progress of the signatures to waiting tasks.
    pub signed: watch::Sender<SignatureProgress>,
    /// Set when a majority contradicts this node.
    pub halt: Halt,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
}

/// Runs attestation until the node stops.
pub(in crate::node) async fn run(
    attester: Attester,
    deps: Dependencies,
    heights: watch::Receiver<u64>,
    gossip: mpsc::Receiver<Frame>,
) {
    let node = attester.node;
    let steps = Attestation::new(attester, deps.nodes.borrow().clone());
    let steps = or_abort(steps);
    let signs = std::env::var_os(UNSIGNED_VARIABLE).is_none();
    let earlier_dispute = deps.halt.is_disputed().then(|| *heights.borrow());
    Task { node, deps, steps, signs, earlier_dispute, logged: BTreeSet::new() }
        .run(heights, gossip)
        .await;
}

/// The state of the attestation task.
struct Task {
    node: NodeId,
    deps: Dependencies,
    steps: Attestation,
    /// Whether this node signs at all.
    signs: bool,
    /// The height at startup, if the previous run ended in a dispute. That dispute ends when a
    /// majority has signed this node's history up to this height, or when a node is replaced.
    earlier_dispute: Option<u64>,
    /// The kinds of dropped gossip already logged for each peer. Each is logged only once, because
    /// a peer can repeat it without limit.
    logged: BTreeSet<(&'static str, NodeId)>,
}

impl Task {
    async fn run(mut self, mut heights: watch::Receiver<u64>, mut gossip: mpsc::Receiver<Frame>) {
        // Trigger a first round immediately: blocks executed before a restart may not be signed
        // yet.
        heights.mark_changed();
        let mut nodes = self.deps.nodes.clone();
        // Set while the newest executed block may still be unsigned.
        let mut idle_at = None;
        let mut regossip = interval(REGOSSIP_INTERVAL);
        regossip.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                changed = heights.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    self.attest(false).await;
                    or_abort(self.steps.check_waiting());
                    idle_at = Some(Instant::now() + IDLE_DELAY);
                }
                () = sleep_until(idle_at.unwrap_or_else(Instant::now)), if idle_at.is_some() => {
                    self.attest(true).await;
                    idle_at = None;
                }
                Some(frame) = gossip.recv() => self.handle_gossip(&frame),
                Ok(()) = nodes.changed() => {
                    self.end_earlier_dispute(u64::MAX);
                    self.steps.set_nodes(nodes.borrow_and_update().clone());
                }
                _ = regossip.tick() => {
                    or_abort(self.steps.review());
                    self.gossip_block();
                    if let Some(checkpoint) = self.steps.newest() {
                        self.gossip_checkpoint(checkpoint);
                    }
                    self.gossip_nodes();
                }
            }
            for (to, message) in or_abort(self.steps.take_disputes()) {
                // Ignore a failed send: the periodic `review` call generates the message again.
                let frame = cbor::encode(&Gossip::Dispute(message));
                let _ = self.deps.network.send(to, FrameLane::Gossip, frame);
            }
            for notice in self.steps.take_notices() {
                self.handle_notice(notice);
            }
            let attested = or_abort(self.steps.attested());
            self.deps.metrics.attested_size.set(attested as i64);
            let before = *self.deps.signed.borrow();
            let by_majority = or_abort(self.steps.signed_by_majority());
            let advanced = (by_majority > before.by_majority)
                .then(std::time::Instant::now)
                .or(before.advanced);
            let signed =
                SignatureProgress { attested, proven: self.steps.proven(), by_majority, advanced };
            self.end_earlier_dispute(signed.proven);
            self.deps.signed.send_if_modified(|before| mem::replace(before, signed) != signed);
        }
    }

    fn end_earlier_dispute(&mut self, proven: u64) {
        if self.earlier_dispute.take_if(|height| proven >= *height).is_some() {
            self.deps.halt.dispute(false);
        }
    }

    async fn attest(&mut self, is_idle: bool) {
        if !self.signs || self.deps.halt.reason().is_some() {
            return;
        }
        let draft = or_abort(self.steps.draft(is_idle, wall_clock_ms() / 1000));
        let Some(draft) = draft else { return };
        let saved = owner::blocking(|| draft.save()).await;
        let saved = self.steps.saved(saved);
        if let Some(signed) = or_abort(saved) {
            self.deps.metrics.checkpoints.inc();
            self.gossip_checkpoint(&signed);
        }
    }

    fn gossip_checkpoint(&self, checkpoint: &SignedCheckpoint) {
        self.gossip(&Gossip::Checkpoint(*checkpoint));
    }

    fn gossip_block(&self) {
        if let Some(block) = or_abort(self.steps.signed_block()) {
            self.gossip(&Gossip::Block(block));
        }
    }

    fn gossip_nodes(&self) {
        let nodes: Vec<Node> =
            self.deps.nodes.borrow().iter().filter(|node| node.is_active()).cloned().collect();
        self.gossip(&Gossip::Nodes(nodes));
    }

    fn gossip(&self, gossip: &Gossip) {
        let frame = cbor::encode(gossip);
        let nodes = self.deps.nodes.borrow();
        let others = nodes.iter().filter(|node| node.is_active() && node.id != self.node);
        for node in others {
            // Ignore a failed send: an offline peer catches up from later gossip.
            let _ = self.deps.network.send(node.id, FrameLane::Gossip, frame.clone());
        }
    }

    fn handle_gossip(&mut self, frame: &Frame) {
        match cbor::decode(&frame.bytes) {
            Ok(Gossip::Checkpoint(signed)) => {
                or_abort(self.steps.receive_checkpoint(signed, frame.from))
            }
            Ok(Gossip::Nodes(mut nodes)) => {
                // Only a voter may report the role and the addresses of a known node.
                let known_nodes = self.deps.nodes.borrow().clone();
                let sender_is_voter =
                    known_nodes.iter().any(|it| it.id == frame.from && it.role == NodeRole::Voter);
                nodes.retain(|node| {
                    sender_is_voter || known_nodes.iter().all(|it| it.id != node.id)
                });
                // If the queue is full, drop the list: the peer resends it.
                let _ = self.deps.contact_reports.try_send(nodes);
            }
            Ok(Gossip::Block(peer_header)) => {
                or_abort(self.steps.receive_header(&peer_header, frame.from))
            }
            Ok(Gossip::Dispute(message)) => {
                or_abort(self.steps.receive_dispute(message, frame.from))
            }
            Err(_) => self.dropped("malformed-gossip", frame.from),
        }
    }

    fn handle_notice(&mut self, notice: Notice) {
        match notice {
            Notice::Dropped { kind, node } => self.dropped(kind, node),
            Notice::Contradiction { signed, first } => {
                self.alarm("contradiction");
                if first {
                    // Forward the conflicting checkpoint. If its signer sent other peers a
                    // different one, those peers then have both, which proves the misconduct.
                    self.gossip_checkpoint(&signed);
                    let SignedCheckpoint { node, checkpoint, .. } = signed;
                    let size = checkpoint.size;
                    let root = checkpoint.root;
                    self.gossip_block();
                    if let Some(block) = or_abort(self.steps.header_at_size(size)) {
                        self.gossip(&Gossip::Block(block));
                    }
                    tracing::error!(node, size, %root, "a node signed a different history");
                }
            }
            Notice::Split { size } => {
                self.earlier_dispute = None;
                self.deps.halt.dispute(true);
                self.alarm("split");
                tracing::error!(
                    size,
                    "half of the members signed a different history; attestation and writes are stopped"
                );
            }
            Notice::Upheld => {
                self.deps.halt.dispute(false);
                tracing::info!("the dispute is over: attestation and writes go on");
            }
            Notice::LostBlocks => self.deps.halt.blame_lost_blocks(),
            Notice::Halt(reason) => {
                if self.deps.halt.reason().is_none() {
                    self.deps.halt.set(reason);
                }
            }
        }
    }

    fn alarm(&self, kind: &str) {
        self.deps.metrics.alarm(kind);
    }

    fn dropped(&mut self, kind: &'static str, node: NodeId) {
        self.alarm(kind);
        if self.logged.insert((kind, node)) {
            tracing::warn!(node, kind, "dropped a gossip message from a peer");
        }
    }
}

fn or_abort<T>(result: Result<T, StorageError>) -> T {
    result.unwrap_or_else(|error| {
        owner::halt(&format!("failed to read or store checkpoints: {error}"))
    })
}

#[cfg(test)]
mod tests;
