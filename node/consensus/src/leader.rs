//! The leader's tasks: proposing blocks, transferring leadership and stepping down.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace},
    identity::NodeId,
    limits::MAX_BLOCK_BYTES,
};
use raft::{
    INVALID_ID, StateRole,
    eraftpb::{Message, MessageType},
};

use crate::{
    chain::Link,
    io::Alarm,
    log::LogStore,
    mutated::mutated,
    replica::Replica,
    settings::{
        BATCH_BYTES, EMPTY_BLOCK_AFTER_MS, MAX_BATCH_WAIT_MS, MAX_BYTES_IN_FLIGHT,
        MAX_UNAPPLIED_ENTRIES, MAX_UNCOMMITTED_BYTES, PIPELINE_GAP_MS, PIPELINE_GAP_PER_BLOCK_MS,
        SLOW_LINK_TICKS,
    },
};

/// State for detecting a stalled leader, whose entries are not committed although a quorum replies.
#[derive(Default)]
pub(crate) struct StallDetector {
    /// The highest index that is both committed and persisted locally.
    durable_index: u64,
    /// The number of ticks for which `durable_index` has not advanced.
    ticks: u64,
    /// Additional ticks without progress that were not counted because a link was slow.
    slow_link_ticks: u64,
    /// Remaining ticks during which this node does not campaign.
    abstain_ticks_left: u64,
    /// The tick of each node's last reply.
    last_reply: BTreeMap<NodeId, u64>,
    /// Nodes whose last heartbeat response reported a full disk.
    full_disks: BTreeSet<NodeId>,
}

impl<L: LogStore> Replica<L> {
    /// Proposes as many blocks as the adaptive batching rule allows. A partial batch is held back
    /// while the apply thread or a link is busy, because a new block would only wait behind the
    /// earlier blocks. A leader under load therefore creates few, large entries.
    pub(crate) fn propose(&mut self) {
        while self.may_propose() {
            let transactions = self.queue.take_batch();
            self.propose_block(transactions);
        }
    }

    fn may_propose(&self) -> bool {
        let raft = &self.raw_node.raft;
        let has_capacity = raft.uncommitted_size() + MAX_BLOCK_BYTES <= MAX_UNCOMMITTED_BYTES
            && raft.raft_log.last_index() - self.applied.index < MAX_UNAPPLIED_ENTRIES;
        if raft.state != StateRole::Leader
            || raft.lead_transferee.is_some()
            || !has_capacity
            || !self.may_lead()
            || !self.term_is_on_disk()
        {
            return false;
        }
        let blocks_in_flight = self.chain.blocks_above(raft.raft_log.committed);
        let is_executing = self.chain.blocks_above(self.applied.index) > blocks_in_flight;
        if self.queue.fills_a_batch() {
            raft.uncommitted_size() < MAX_BYTES_IN_FLIGHT
        } else if self.queue.is_empty() {
            blocks_in_flight == 0 && self.last_block_is_older_than(EMPTY_BLOCK_AFTER_MS)
        } else if blocks_in_flight == 0 {
            !is_executing || self.last_block_is_older_than(MAX_BATCH_WAIT_MS)
        } else {
            // The blocks in flight wait only for the round trip, so the next can be pipelined.
            let gap_ms = PIPELINE_GAP_MS + PIPELINE_GAP_PER_BLOCK_MS * blocks_in_flight as u64;
            !is_executing
                && raft.uncommitted_size() < BATCH_BYTES
                && self.last_block_is_older_than(gap_ms)
        }
    }

    fn last_block_is_older_than(&self, age_ms: u64) -> bool {
        self.now_ms >= self.chain.last_block().time_ms.saturating_add(age_ms)
    }

    fn propose_block(&mut self, transactions: Vec<Vec<u8>>) {
        let previous = self.chain.last_block();
        // `mutated` injects a deliberate bug for mutation tests (docs/internals/MUTATIONS.md).
        let previous_time_ms = if mutated("time-goes-back") { 0 } else { previous.time_ms };
        let time_ms = self.now_ms.max(previous_time_ms + 1);
        let place = BlockPlace {
            origin: self.origin,
            term: self.raw_node.raft.term,
            raft_index: self.raw_node.raft.raft_log.last_index() + 1,
            previous: previous.content,
        };
        let content = BlockContent {
            version: self.protocol_version,
            ..BlockContent::new(time_ms, transactions)
        };
        let block = Block::sign(&content, place, &self.signing_key);
        let chain_link = Link { content: block.header.content, time_ms };
        self.raw_node
            .propose(Vec::new(), block.encode())
            .expect("`may_propose` checked that raft-rs accepts a proposal");
        self.chain.set(place.raft_index, Some(chain_link));
    }

    /// Transfers leadership to the active voter with the longest log.
    ///
    /// raft-rs abandons a failed transfer after an election timeout. The next attempt picks the
    /// next voter, because the first might also be unfit to lead.
    ///
    /// The transfer starts only if a majority replies and has free disk space. Without such a
    /// majority, a successor could commit nothing, and a new leader serves no reads until it has
    /// committed an entry. This node can still serve reads, so it remains the leader.
    pub(crate) fn transfer_leadership(&mut self) {
        if !self.majority_has_disk_space() {
            return;
        }
        let mut successors = self.status().peers;
        successors.retain(|peer| peer.active && self.membership.voters.contains(&peer.node));
        successors.sort_by_key(|peer| Reverse(peer.matched));
        if let Some(successor_index) = self.transfer_attempts.checked_rem(successors.len()) {
            self.transfer_attempts += 1;
            self.raw_node.transfer_leader(successors[successor_index].node);
        }
    }

    /// Returns whether to pass this tick to raft-rs. A tick is withheld if it would only advance
    /// this node towards an election that it should not start.
    pub(crate) fn may_tick(&mut self) -> bool {
        let raft = &self.raw_node.raft;
        if raft.leader_id != INVALID_ID || raft.state != StateRole::Follower {
            self.stall.abstain_ticks_left = 0;
        }
        self.stall.abstain_ticks_left = self.stall.abstain_ticks_left.saturating_sub(1);
        self.stall.abstain_ticks_left == 0
            && !self.is_election_clock_stopped()
            && !self.awaits_leader_on_slow_link()
    }

    /// Records a reply to a heartbeat or an append, and whether the sender's disk is full.
    pub(crate) fn record_reply(&mut self, reply: &Message) {
        self.stall.last_reply.insert(reply.from, self.ticks);
        if reply.msg_type() == MessageType::MsgHeartbeatResponse {
            // A follower sets `reject` in a heartbeat response to report a full disk.
            match reply.reject {
                true => self.stall.full_disks.insert(reply.from),
                false => self.stall.full_disks.remove(&reply.from),
            };
        }
    }

    /// Returns whether entries could be committed: a majority of the voters has replied recently
    /// and has free disk space.
    fn majority_has_disk_space(&self) -> bool {
        let is_recent = |tick: &u64| self.ticks - tick <= self.timing.responsive_ticks();
        let has_disk_space = |node: &&NodeId| match **node == self.node {
            true => self.accepts_entries(),
            false => {
                self.stall.last_reply.get(node).is_some_and(is_recent)
                    && !self.stall.full_disks.contains(node)
            }
        };
        let voters = &self.membership.voters;
        2 * voters.iter().filter(has_disk_space).count() > voters.len()
    }

    /// Steps down if no pending entry was committed, or none was persisted locally, for six
    /// election timeouts.
    ///
    /// The `check_quorum` option of raft-rs misses both cases, because the followers still reply to
    /// heartbeats. In the first case, they refuse the blocks, for example because this node's clock
    /// is wrong. In the second case, they accept the blocks, but this node's disk hangs, so this
    /// node executes nothing. Such a leader would otherwise never step down.
    ///
    /// The leader steps down only if a majority has free disk space. Otherwise a successor could
    /// commit nothing either, and a new leader serves no reads until it has committed an entry.
    /// Time during which entries are in transit over a slow link to a voter is not counted, up to
    /// [`SLOW_LINK_TICKS`].
    pub(crate) fn check_stall(&mut self) {
        let is_delayed_by_slow_link = self.raw_node.raft.prs().iter().any(|(node, progress)| {
            progress.matched <= self.raw_node.raft.raft_log.committed
                && self.membership.voters.contains(node)
                && self.is_link_slow(*node)
        });
        let may_commit = self.membership.voters.len() > 1 && self.majority_has_disk_space();
        let raft = &mut self.raw_node.raft;
        let durable_index = raft.raft_log.committed.min(raft.raft_log.persisted);
        let pending_entries = raft.raft_log.last_index() - durable_index;
        let awaits_commit = raft.state == StateRole::Leader && pending_entries > 0 && may_commit;
        if !awaits_commit || durable_index != self.stall.durable_index {
            self.stall.durable_index = durable_index;
            self.stall.ticks = 0;
            self.stall.slow_link_ticks = 0;
            return;
        }
        if is_delayed_by_slow_link && self.stall.slow_link_ticks < SLOW_LINK_TICKS {
            self.stall.slow_link_ticks += 1;
            return;
        }
        self.stall.ticks += 1;
        if self.stall.ticks == self.timing.stall_ticks() {
            let term = raft.term;
            raft.become_follower(term, INVALID_ID);
            self.stall.ticks = 0;
            self.stall.abstain_ticks_left = self.timing.abstain_ticks();
            self.output.alarms.push(Alarm::Stalled { uncommitted: pending_entries });
        }
    }
}
