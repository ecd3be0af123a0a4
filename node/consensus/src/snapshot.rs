//! Offers snapshots to followers that need compacted entries, and installs received snapshots.
//!
//! raft-rs installs a snapshot as soon as it receives the message. But the ledger must first be
//! downloaded and verified, which is slow and may fail. The replica therefore holds the message
//! back, and reports an *offer* to its owner. Once the owner has staged the ledger, the replica
//! passes raft-rs a snapshot message as if the current leader had just sent it. The resulting write
//! task swaps the ledger and resets the log. While an offer is open, other offers are ignored; the
//! leader repeats its offer.
//!
//! The *owner* is the code that drives the replica and does its I/O: the node's `raft` thread, or
//! the simulator. A [`SnapshotMark`] identifies a snapshot by its Raft index and term.

use std::collections::BTreeMap;

use precinto_protocol::{identity::NodeId, membership::Membership};
use raft::{
    INVALID_ID, ProgressState, SnapshotStatus, StateRole,
    eraftpb::{Message, MessageType, Snapshot},
};

use crate::{
    chain::{Applied, Chain},
    deliver::Delivery,
    io::SnapshotOffer,
    log::{LogStore, SnapshotMark},
    membership::{conf_state, membership_of},
    replica::Replica,
    settings::{CATCH_UP_TICKS, INSTALL_TICKS},
};

/// The state of incoming and outgoing snapshots.
#[derive(Default)]
pub(crate) struct Snapshots {
    /// The snapshot offered to this node, with its membership. The owner is downloading it.
    offered: Option<(SnapshotMark, Membership)>,
    /// The snapshot that the owner has staged, before it is passed to raft-rs.
    staged: Option<(Applied, Membership)>,
    /// The snapshot that was passed to raft-rs. The write that installs it is in progress.
    installing: Option<Applied>,
    /// Maps each follower that was sent an offer to the tick at which this node began to wait for
    /// the outcome.
    waiting_since: BTreeMap<NodeId, u64>,
    /// Followers that were offered a snapshot and are still far behind.
    catch_ups: BTreeMap<NodeId, CatchUp>,
}

/// A follower that is catching up from a snapshot.
struct CatchUp {
    /// The follower needs the entries after this index.
    after_index: u64,
    /// The tick until which the log retains those entries.
    until_tick: u64,
}

impl Snapshots {
    pub(crate) fn is_installing(&self) -> bool {
        self.installing.is_some()
    }

    /// Forgets an offer that the owner has abandoned. The leader will send another.
    pub(crate) fn abandon_offer(&mut self, index: u64) {
        self.offered.take_if(|(mark, _)| mark.index == index);
    }

    /// Records that a follower was offered a snapshot, so that the log retains the entries after
    /// it. Without them the follower would need another snapshot, and under load yet another.
    pub(crate) fn record_offer(&mut self, node: NodeId, after_index: u64, tick: u64) {
        let new_catch_up = || CatchUp { after_index, until_tick: tick + CATCH_UP_TICKS };
        let catch_up = self.catch_ups.entry(node).or_insert_with(new_catch_up);
        // If the retention for an older snapshot has expired, start a new one for this snapshot.
        // The older snapshot was unusable or arrived too late.
        if catch_up.until_tick <= tick && catch_up.after_index < after_index {
            *catch_up = new_catch_up();
        }
    }

    /// Returns the highest index that may be compacted while followers catch up from snapshots, or
    /// `None` if no follower is doing so.
    pub(crate) fn compaction_limit(&self, tick: u64) -> Option<u64> {
        let active = self.catch_ups.values().filter(|follower| tick < follower.until_tick);
        active.map(|follower| follower.after_index).min()
    }

    fn is_idle(&self) -> bool {
        self.offered.is_none() && self.staged.is_none() && self.installing.is_none()
    }
}

impl<L: LogStore> Replica<L> {
    /// Handles a snapshot message. It becomes an offer, unless the log already covers the snapshot.
    pub(crate) fn receive_snapshot(&mut self, mut message: Message) {
        let metadata = message.get_snapshot().get_metadata();
        let mark = SnapshotMark { index: metadata.index, term: metadata.term };
        if self.log_covers(mark) {
            // raft-rs reports this log's position to the leader, and installs nothing.
            self.step(message);
        } else if message.term >= self.raw_node.raft.term && self.snapshots.is_idle() {
            let membership = membership_of(message.get_snapshot().get_metadata().get_conf_state());
            let membership = membership.expect("the membership was validated on arrival");
            self.snapshots.offered = Some((mark, membership.clone()));
            let from = message.from;
            let manifest = message.take_snapshot().data;
            let offer = SnapshotOffer { from, mark, membership, manifest };
            self.output.snapshot_offer = Some(offer);
        }
    }

    fn log_covers(&self, mark: SnapshotMark) -> bool {
        let log = &self.raw_node.raft.raft_log;
        mark.index <= log.committed || log.match_term(mark.index, mark.term)
    }

    pub(crate) fn on_snapshot_staged(&mut self, applied: Applied) {
        match self.snapshots.offered.take_if(|(mark, _)| *mark == applied.mark()) {
            Some((_, membership)) => self.snapshots.staged = Some((applied, membership)),
            None => self.output.snapshot_discarded = Some(applied.index),
        }
    }

    /// Passes a staged snapshot to raft-rs once every earlier write is on disk and a leader is
    /// known. Discards the snapshot if the log has caught up in the meantime.
    pub(crate) fn install_staged(&mut self) {
        let Some((applied, membership)) = self.snapshots.staged.clone() else { return };
        if self.log_covers(applied.mark()) {
            self.snapshots.staged = None;
            self.output.snapshot_discarded = Some(applied.index);
            return;
        }
        let raft = &self.raw_node.raft;
        let has_leader = raft.state == StateRole::Follower && raft.leader_id != INVALID_ID;
        if !has_leader || !self.pending_writes.is_empty() {
            return;
        }
        let mut snapshot = Snapshot::default();
        let metadata = snapshot.mut_metadata();
        metadata.index = applied.index;
        metadata.term = applied.term;
        metadata.set_conf_state(conf_state(&membership));
        let message = Message {
            msg_type: MessageType::MsgSnapshot as i32,
            from: raft.leader_id,
            to: self.node,
            term: raft.term,
            snapshot: Some(snapshot),
            ..Message::default()
        };
        self.step(message);
        assert!(
            self.raw_node.snap().is_some(),
            "raft-rs must accept a snapshot that is ahead of the follower's log"
        );
        self.snapshots.staged = None;
        self.snapshots.installing = Some(applied);
        self.membership = membership.into();
        self.chain = Chain::new(&applied);
        self.delivery = Delivery::new(applied.index);
        self.after_step();
    }

    /// Called after a write is persisted. If the write installed a snapshot, advances the applied
    /// index to that snapshot.
    pub(crate) fn finish_install(&mut self) {
        if let Some(applied) = self.snapshots.installing.take() {
            self.applied = applied;
            self.raw_node.advance_apply_to(applied.index);
        }
    }

    pub(crate) fn on_snapshot_delivered(&mut self, node: NodeId, is_complete: bool) {
        self.snapshots.waiting_since.remove(&node);
        if let Some(catch_up) = self.snapshots.catch_ups.get_mut(&node).filter(|_| is_complete) {
            // Shorten the time for which the log retains the entries after this snapshot. The
            // follower might be unable to use the snapshot, and then needs a newer one. But the
            // leader requests a newer snapshot only after the log is compacted past this one, and
            // that cannot happen while the entries are retained.
            catch_up.until_tick = catch_up.until_tick.min(self.ticks + INSTALL_TICKS);
        }
        let status = if is_complete { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        self.raw_node.report_snapshot(node, status);
    }

    /// Stops retaining entries for followers that have caught up.
    pub(crate) fn finish_catch_ups(&mut self) {
        let Snapshots { catch_ups, .. } = &mut self.snapshots;
        let raft = &self.raw_node.raft;
        let caught_up_index = raft.raft_log.last_index().saturating_sub(self.margin.entries / 2);
        catch_ups.retain(|node, follower| {
            // The highest index that the follower is known to have. A follower that raft-rs no
            // longer tracks counts as caught up.
            let matched = raft.prs().get(*node).map_or(u64::MAX, |progress| progress.matched);
            follower.after_index = follower.after_index.max(matched);
            raft.state == StateRole::Leader && matched < caught_up_index
        });
    }

    /// Marks a snapshot transfer as failed if the follower has reported nothing for too long.
    /// Otherwise the follower would stay in the snapshot state permanently: raft-rs neither repeats
    /// the offer nor sends entries until it learns the outcome.
    pub(crate) fn retry_snapshots(&mut self) {
        let mut waiting_since = BTreeMap::new();
        for (&node, progress) in self.raw_node.raft.prs().iter() {
            if self.raw_node.raft.state == StateRole::Leader
                && progress.state == ProgressState::Snapshot
            {
                let since_tick =
                    self.snapshots.waiting_since.get(&node).copied().unwrap_or(self.ticks);
                waiting_since.insert(node, since_tick);
            }
        }
        let is_overdue =
            |since_tick: &u64| self.ticks - since_tick >= self.timing.snapshot_retry_ticks();
        let overdue_nodes: Vec<_> = waiting_since
            .iter()
            .filter(|(_, since_tick)| is_overdue(since_tick))
            .map(|(node, _)| *node)
            .collect();
        self.snapshots.waiting_since = waiting_since;
        for node in overdue_nodes {
            self.on_snapshot_delivered(node, false);
        }
    }
}
