//! Slow links: distinguishes a peer whose messages wait behind bulk data from one that is gone.
//!
//! All traffic between two nodes shares one TCP connection, so a heartbeat can wait for seconds
//! in a socket buffer or a router. A link is *slow* when bulk data arrives from a peer whose Raft
//! messages are overdue. Only the receiver can see that a link is slow, so it informs the sender. A
//! follower sends unsolicited heartbeat responses (keep-alives), and a leader marks its heartbeats.
//!
//! While a link is slow, the follower's election clock stops, and the leader counts the follower
//! as active, for at most [`SLOW_LINK_TICKS`] after the peer's last message. Bulk data exchanged
//! with other peers can fill the same physical link. Such traffic therefore has the same two
//! effects, but only for a short time.
//!
//! Only liveness depends on this module. A keep-alive has no read context, so it cannot confirm a
//! linearizable read.

use std::collections::BTreeMap;

use precinto_protocol::identity::NodeId;
use raft::{
    ProgressState, StateRole,
    eraftpb::{Message, MessageType},
};

use crate::{io::Traffic, log::LogStore, replica::Replica, settings::SLOW_LINK_TICKS};

/// Value of `reject_hint` that marks a heartbeat as sent over a slow link, or a heartbeat response
/// as a keep-alive. Raft and earlier releases ignore that field in both.
const SLOW_LINK_MARK: u64 = 1;

/// A probe of at least this many bytes counts as large, and is not resent while it may be in
/// transit. A probe is an append message that the leader sends to find the end of a follower's log.
const LARGE_PROBE_BYTES: usize = 16 * 1024;

/// The links to the leader or to the followers, by peer.
pub(crate) type Links = BTreeMap<NodeId, PeerLink>;

/// The state of the link to one peer. Times are ticks.
#[derive(Default)]
pub(crate) struct PeerLink {
    /// The tick at which the peer's last replication message arrived.
    last_message_tick: u64,
    /// The tick until which the link counts as slow, based on this node's observation.
    observed_slow_until: u64,
    /// The tick until which the link counts as slow, based on the peer's report.
    reported_slow_until: u64,
    /// The tick until which traffic with other peers explains this peer's silence.
    other_traffic_until: u64,
    /// The last large probe that was sent to the peer.
    probe: Option<Probe>,
}

/// A large probe that this node sent as the leader.
#[derive(Clone, Copy)]
struct Probe {
    term: u64,
    /// The index of the entry that precedes the probe's entries.
    index: u64,
    sent_tick: u64,
}

impl PeerLink {
    fn is_slow(&self, now: u64) -> bool {
        now < self.observed_slow_until.max(self.reported_slow_until)
            && now - self.last_message_tick <= SLOW_LINK_TICKS
    }

    fn explains_silence(&self, now: u64) -> bool {
        self.is_slow(now) || now < self.other_traffic_until
    }
}

impl<L: LogStore> Replica<L> {
    /// Whether Raft messages to or from a peer currently wait behind bulk data. Commits and reads
    /// then take longer, and repeating a request only adds to the queue.
    pub fn has_slow_link(&self) -> bool {
        self.links.keys().any(|peer| self.is_link_slow(*peer))
    }

    pub(crate) fn is_link_slow(&self, peer: NodeId) -> bool {
        self.links.get(&peer).is_some_and(|link| link.is_slow(self.ticks))
    }

    pub(crate) fn record_traffic(&mut self, traffic: &Traffic) {
        let now = self.ticks;
        let grace_ticks = self.timing.slow_link_grace_ticks();
        let overdue_ticks = self.timing.overdue_ticks();
        let raft = &self.raw_node.raft;
        for (peer, link) in &mut self.links {
            let expects_messages = raft.state == StateRole::Leader || raft.leader_id == *peer;
            if !expects_messages || now - link.last_message_tick < overdue_ticks {
                continue;
            }
            if traffic.received.contains(peer) {
                link.observed_slow_until = now + grace_ticks;
            }
            if traffic.received.iter().chain(&traffic.sent).any(|other| other != peer) {
                link.other_traffic_until = link.last_message_tick + grace_ticks;
            }
        }
    }

    /// Updates the state of the sender's link after a message has passed validation.
    pub(crate) fn record_message(&mut self, kind: MessageType, message: &Message) {
        match kind {
            MessageType::MsgHeartbeat
            | MessageType::MsgHeartbeatResponse
            | MessageType::MsgAppend
            | MessageType::MsgAppendResponse
            | MessageType::MsgSnapshot => {
                let link = self.links.entry(message.from).or_default();
                link.last_message_tick = self.ticks;
                let is_heartbeat =
                    matches!(kind, MessageType::MsgHeartbeat | MessageType::MsgHeartbeatResponse);
                if is_heartbeat && message.reject_hint == SLOW_LINK_MARK {
                    link.reported_slow_until = self.ticks + self.timing.slow_link_grace_ticks();
                }
            }
            // Forget the link: a candidate is neither a leader nor a follower, even if it still
            // sends bulk data.
            MessageType::MsgRequestPreVote | MessageType::MsgRequestVote => {
                self.links.remove(&message.from);
            }
            _ => {}
        }
    }

    /// Returns whether a response is only a keep-alive, which raft-rs must not see. raft-rs sends
    /// more entries after every heartbeat response, even beyond the limit of appends in flight.
    pub(crate) fn is_only_keep_alive(&self, response: &Message) -> bool {
        let raft = &self.raw_node.raft;
        let is_append_window_full =
            raft.prs().get(response.from).is_some_and(|progress| progress.ins.full());
        response.msg_type() == MessageType::MsgHeartbeatResponse
            && response.term == raft.term
            && response.context.is_empty()
            && self.is_link_slow(response.from)
            && (response.reject_hint == SLOW_LINK_MARK || is_append_window_full)
    }

    /// Returns whether this node follows a leader whose silence is explained by a slow link.
    pub(crate) fn awaits_leader_on_slow_link(&self) -> bool {
        let raft = &self.raw_node.raft;
        raft.state == StateRole::Follower
            && self.links.get(&raft.leader_id).is_some_and(|link| link.explains_silence(self.ticks))
    }

    /// Keeps check-quorum from deposing a leader because of slow links. Runs at every tick.
    pub(crate) fn keep_links_alive(&mut self) {
        let now = self.ticks;
        let raft = &mut self.raw_node.raft;
        if raft.state == StateRole::Leader {
            for (peer, _) in self.links.iter().filter(|(_, link)| link.explains_silence(now)) {
                if let Some(progress) = raft.mut_prs().get_mut(*peer) {
                    progress.recent_active = true;
                }
            }
            return;
        }
        let leader = raft.leader_id;
        let term = raft.term;
        let Some(link) = self.links.get(&leader) else { return };
        // `record_traffic` runs between ticks, so this function first sees a slow link after
        // `overdue_ticks + 1` silent ticks. Subtract 1, so that a keep-alive is due at that tick.
        let silent_ticks = now - link.last_message_tick;
        let is_due =
            silent_ticks > 1 && (silent_ticks - 1).is_multiple_of(self.timing.overdue_ticks());
        // Ignore the leader's report here. Otherwise the two nodes would keep renewing each other's
        // reports.
        let is_observed = now < link.observed_slow_until.max(link.other_traffic_until);
        if is_due && is_observed && self.awaits_leader_on_slow_link() && self.term_is_on_disk() {
            self.send(vec![Message {
                msg_type: MessageType::MsgHeartbeatResponse as i32,
                from: self.node,
                to: leader,
                term,
                reject_hint: SLOW_LINK_MARK,
                ..Message::default()
            }]);
        }
    }

    /// Marks a heartbeat with [`SLOW_LINK_MARK`] if the follower's messages arrive late.
    pub(crate) fn mark_heartbeat(&self, heartbeat: &mut Message) {
        if self.links.get(&heartbeat.to).is_some_and(|link| self.ticks < link.observed_slow_until) {
            heartbeat.reject_hint = SLOW_LINK_MARK;
        }
    }

    /// Whether a message repeats a large probe that is probably still in transit. Raft repeats a
    /// probe, such as the first append after an election, at every heartbeat response. A large
    /// probe that is not a repeat is recorded as sent.
    pub(crate) fn check_repeated_probe(&mut self, message: &Message) -> bool {
        let progress = self.raw_node.raft.prs().get(message.to);
        let is_probe = message.msg_type() == MessageType::MsgAppend
            && progress.is_some_and(|progress| progress.state == ProgressState::Probe);
        let bytes: usize = message.entries.iter().map(|entry| entry.data.len()).sum();
        if !is_probe || bytes < LARGE_PROBE_BYTES {
            return false;
        }
        let Some(link) = self.links.get_mut(&message.to) else { return false };
        let now = self.ticks;
        let probe = Probe { term: message.term, index: message.index, sent_tick: now };
        let resend_after_ticks =
            if link.is_slow(now) { SLOW_LINK_TICKS } else { self.timing.election_ticks() as u64 };
        let is_repeat = link.probe.is_some_and(|last| {
            last.term == probe.term
                && last.index == probe.index
                && now - last.sent_tick < resend_after_ticks
        });
        if !is_repeat {
            link.probe = Some(probe);
        }
        is_repeat
    }
}
