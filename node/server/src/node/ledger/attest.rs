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

/// The node normally signs only the first block in each period of [`SLOT_MS`]. If no further block
/// arrives for this long, the node also signs its newest block.
const IDLE_DELAY: Duration = Duration::from_millis(SLOT_MS);

/// Interval at which the newest checkpoint is gossiped again, in case a peer missed it.
const REGOSSIP_INTERVAL: Duration = Duration::from_secs(5);

/// Environment variable for benchmarks. If it is set, the node signs no checkpoints.
const UNSIGNED_VARIABLE: &str = "PRECINTO_UNSIGNED";

/// The progress of the members' signatures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::node) struct SignatureProgress {
    /// Number of log leaves that are attested: signed by as many members as the channel requires.
    pub attested_size: u64,
    /// Height of the newest state that can be proven.
    pub provable_height: u64,
    /// Number of log leaves that a majority of the members signed.
    pub majority_signed_size: u64,
    /// The time at which `majority_signed_size` last grew.
    pub advanced_at: Option<std::time::Instant>,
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
    pub signature_progress: watch::Sender<SignatureProgress>,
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
    let attestation = Attestation::new(attester, deps.nodes.borrow().clone());
    let attestation = or_abort(attestation);
    let is_signing_enabled = std::env::var_os(UNSIGNED_VARIABLE).is_none();
    let earlier_dispute_height = deps.halt.is_disputed().then(|| *heights.borrow());
    Task {
        node,
        deps,
        attestation,
        is_signing_enabled,
        earlier_dispute_height,
        logged_drops: BTreeSet::new(),
    }
    .run(heights, gossip)
    .await;
}

/// The state of the attestation task.
struct Task {
    node: NodeId,
    deps: Dependencies,
    attestation: Attestation,
    /// Whether this node signs at all.
    is_signing_enabled: bool,
    /// The height at startup, if the previous run ended in a dispute. That dispute ends when a
    /// majority has signed this node's history up to this height, or when a node is replaced.
    earlier_dispute_height: Option<u64>,
    /// The kinds of dropped gossip already logged for each peer. Each is logged only once, because
    /// a peer can repeat it without limit.
    logged_drops: BTreeSet<(&'static str, NodeId)>,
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
                    or_abort(self.attestation.check_waiting());
                    idle_at = Some(Instant::now() + IDLE_DELAY);
                }
                () = sleep_until(idle_at.unwrap_or_else(Instant::now)), if idle_at.is_some() => {
                    self.attest(true).await;
                    idle_at = None;
                }
                Some(frame) = gossip.recv() => self.handle_gossip(&frame),
                Ok(()) = nodes.changed() => {
                    // Any change of the node list ends a dispute from the previous run. Pass
                    // `u64::MAX`, so that the condition on the height is always met.
                    self.end_earlier_dispute(u64::MAX);
                    self.attestation.set_nodes(nodes.borrow_and_update().clone());
                }
                _ = regossip.tick() => {
                    or_abort(self.attestation.review_disputes());
                    self.gossip_block();
                    if let Some(checkpoint) = self.attestation.newest() {
                        self.gossip_checkpoint(checkpoint);
                    }
                    self.gossip_nodes();
                }
            }
            for (to, message) in or_abort(self.attestation.take_disputes()) {
                // Ignore a failed send: the periodic `review_disputes` generates the message again.
                let frame = cbor::encode(&Gossip::Dispute(message));
                let _ = self.deps.network.send(to, FrameLane::Gossip, frame);
            }
            for notice in self.attestation.take_notices() {
                self.handle_notice(notice);
            }
            let attested_size = or_abort(self.attestation.attested_size());
            self.deps.metrics.attested_size.set(attested_size as i64);
            let previous = *self.deps.signature_progress.borrow();
            let majority_signed_size = or_abort(self.attestation.majority_signed_size());
            let advanced_at = (majority_signed_size > previous.majority_signed_size)
                .then(std::time::Instant::now)
                .or(previous.advanced_at);
            let progress = SignatureProgress {
                attested_size,
                provable_height: self.attestation.proven_height(),
                majority_signed_size,
                advanced_at,
            };
            self.end_earlier_dispute(progress.provable_height);
            self.deps
                .signature_progress
                .send_if_modified(|previous| mem::replace(previous, progress) != progress);
        }
    }

    /// Ends the dispute of the previous run, if `provable_height` has reached the height at
    /// startup.
    fn end_earlier_dispute(&mut self, provable_height: u64) {
        if self.earlier_dispute_height.take_if(|height| provable_height >= *height).is_some() {
            self.deps.halt.set_disputed(false);
        }
    }

    async fn attest(&mut self, is_idle: bool) {
        if !self.is_signing_enabled || self.deps.halt.reason().is_some() {
            return;
        }
        let draft = or_abort(self.attestation.draft(is_idle, wall_clock_ms() / 1000));
        let Some(draft) = draft else { return };
        let saved = owner::blocking(|| draft.save()).await;
        let saved = self.attestation.handle_save_result(saved);
        if let Some(signed) = or_abort(saved) {
            self.deps.metrics.checkpoints.inc();
            self.gossip_checkpoint(&signed);
        }
    }

    fn gossip_checkpoint(&self, checkpoint: &SignedCheckpoint) {
        self.gossip(&Gossip::Checkpoint(*checkpoint));
    }

    fn gossip_block(&self) {
        if let Some(block) = or_abort(self.attestation.last_signed_header()) {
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
        let peers = nodes.iter().filter(|node| node.is_active() && node.id != self.node);
        for node in peers {
            // Ignore a failed send: an offline peer catches up from later gossip.
            let _ = self.deps.network.send(node.id, FrameLane::Gossip, frame.clone());
        }
    }

    fn handle_gossip(&mut self, frame: &Frame) {
        match cbor::decode(&frame.bytes) {
            Ok(Gossip::Checkpoint(signed)) => {
                or_abort(self.attestation.receive_checkpoint(signed, frame.from))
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
                or_abort(self.attestation.receive_header(&peer_header, frame.from))
            }
            Ok(Gossip::Dispute(message)) => {
                or_abort(self.attestation.receive_dispute(message, frame.from))
            }
            Err(_) => self.report_dropped_gossip("malformed-gossip", frame.from),
        }
    }

    fn handle_notice(&mut self, notice: Notice) {
        match notice {
            Notice::Dropped { kind, node } => self.report_dropped_gossip(kind, node),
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
                    if let Some(block) = or_abort(self.attestation.header_at_size(size)) {
                        self.gossip(&Gossip::Block(block));
                    }
                    tracing::error!(node, size, %root, "a node signed a different history");
                }
            }
            Notice::Split { size } => {
                self.earlier_dispute_height = None;
                self.deps.halt.set_disputed(true);
                self.alarm("split");
                tracing::error!(
                    size,
                    "half of the members signed a different history; attestation and writes are stopped"
                );
            }
            Notice::Upheld => {
                self.deps.halt.set_disputed(false);
                tracing::info!("the dispute is over: attestation and writes go on");
            }
            Notice::LostBlocks => self.deps.halt.set_reason_to_lost_blocks(),
            Notice::Halt(reason) => {
                if self.deps.halt.reason().is_none() {
                    self.deps.halt.halt_with_reason(reason);
                }
            }
        }
    }

    fn alarm(&self, kind: &str) {
        self.deps.metrics.raise_alarm(kind);
    }

    fn report_dropped_gossip(&mut self, kind: &'static str, node: NodeId) {
        self.alarm(kind);
        if self.logged_drops.insert((kind, node)) {
            tracing::warn!(node, kind, "dropped a gossip message from a peer");
        }
    }
}

fn or_abort<T>(result: Result<T, StorageError>) -> T {
    result.unwrap_or_else(|error| {
        owner::abort_process(&format!("failed to read or store checkpoints: {error}"))
    })
}

#[cfg(test)]
mod tests;
