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
        BATCH_BYTES, EMPTY_BLOCK_AFTER_MS, MAX_BYTES_IN_FLIGHT, MAX_FILL_MS, MAX_UNAPPLIED_ENTRIES,
        MAX_UNCOMMITTED_BYTES, PIPELINE_GAP_MS, PIPELINE_GAP_PER_BLOCK_MS, SLOW_LINK_TICKS,
    },
};

/// State for detecting a stalled leader, whose entries are not committed although a quorum replies.
#[derive(Default)]
pub(crate) struct Stall {
    /// The highest index that is both committed and persisted locally. `ticks` counts the ticks for
    /// which it has not advanced.
    done: u64,
    ticks: u64,
    /// Additional ticks without progress that were not counted because a link was slow.
    excused: u64,
    /// Remaining ticks during which this node does not campaign.
    abstain: u64,
    /// The tick of each node's last reply.
    answered: BTreeMap<NodeId, u64>,
    /// Nodes whose last heartbeat response reported a full disk.
    full: BTreeSet<NodeId>,
}

impl<L: LogStore> Replica<L> {
    /// Proposes as many blocks as the adaptive batching rule allows. A partial batch is held back
    /// while it would only wait for the apply thread or for a saturated link, so that a leader
    /// under load creates few, large entries.
    pub(crate) fn propose(&mut self) {
        while self.may_propose() {
            let transactions = self.queue.cut();
            self.propose_block(transactions);
        }
    }

    fn may_propose(&self) -> bool {
        let raft = &self.raw.raft;
        let room = raft.uncommitted_size() + MAX_BLOCK_BYTES <= MAX_UNCOMMITTED_BYTES
            && raft.raft_log.last_index() - self.applied.index < MAX_UNAPPLIED_ENTRIES;
        if raft.state != StateRole::Leader
            || raft.lead_transferee.is_some()
            || !room
            || !self.may_lead()
            || !self.term_is_on_disk()
        {
            return false;
        }
        let in_flight = self.chain.blocks_above(raft.raft_log.committed);
        let is_executing = self.chain.blocks_above(self.applied.index) > in_flight;
        if self.queue.fills_a_batch() {
            raft.uncommitted_size() < MAX_BYTES_IN_FLIGHT
        } else if self.queue.is_empty() {
            in_flight == 0 && self.last_block_is_older_than(EMPTY_BLOCK_AFTER_MS)
        } else if in_flight == 0 {
            !is_executing || self.last_block_is_older_than(MAX_FILL_MS)
        } else {
            // The blocks in flight wait only for the round trip, so the next can be pipelined.
            let gap_ms = PIPELINE_GAP_MS + PIPELINE_GAP_PER_BLOCK_MS * in_flight as u64;
            !is_executing
                && raft.uncommitted_size() < BATCH_BYTES
                && self.last_block_is_older_than(gap_ms)
        }
    }

    fn last_block_is_older_than(&self, ms: u64) -> bool {
        self.now_ms >= self.chain.last().time_ms.saturating_add(ms)
    }

    fn propose_block(&mut self, transactions: Vec<Vec<u8>>) {
        let previous = self.chain.last();
        let after = if mutated("time-goes-back") { 0 } else { previous.time_ms };
        let time_ms = self.now_ms.max(after + 1);
        let place = BlockPlace {
            origin: self.origin,
            term: self.raw.raft.term,
            raft_index: self.raw.raft.raft_log.last_index() + 1,
            previous: previous.content,
        };
        let content =
            BlockContent { version: self.protocol, ..BlockContent::new(time_ms, transactions) };
        let block = Block::sign(&content, place, &self.signing_key);
        let link = Link { content: block.header.content, time_ms };
        self.raw
            .propose(Vec::new(), block.encode())
            .expect("a leader with room and no transfer under way may propose");
        self.chain.set(place.raft_index, Some(link));
    }

    /// Transfers leadership to the active voter with the longest log.
    ///
    /// raft-rs abandons a failed transfer after an election timeout. The next attempt picks the
    /// next voter, because the first may also be unfit to lead. Unless a majority replies and has
    /// free disk space, this node remains the leader: a successor could commit nothing, and so
    /// could serve no reads.
    pub(crate) fn transfer_leadership(&mut self) {
        if !self.a_majority_has_room() {
            return;
        }
        let mut successors = self.status().peers;
        successors.retain(|peer| peer.active && self.membership.voters.contains(&peer.node));
        successors.sort_by_key(|peer| Reverse(peer.matched));
        if let Some(attempt) = self.transfers.checked_rem(successors.len()) {
            self.transfers += 1;
            self.raw.transfer_leader(successors[attempt].node);
        }
    }

    /// Returns whether to pass this tick to raft-rs. A tick is withheld if it would only advance
    /// this node towards an election that it should not start.
    pub(crate) fn may_tick(&mut self) -> bool {
        let raft = &self.raw.raft;
        if raft.leader_id != INVALID_ID || raft.state != StateRole::Follower {
            self.stall.abstain = 0;
        }
        self.stall.abstain = self.stall.abstain.saturating_sub(1);
        self.stall.abstain == 0 && !self.stands_still() && !self.awaits_leader()
    }

    /// Records a reply to a heartbeat or an append, and whether the sender's disk is full.
    pub(crate) fn note_answer(&mut self, answer: &Message) {
        self.stall.answered.insert(answer.from, self.ticks);
        if answer.msg_type() == MessageType::MsgHeartbeatResponse {
            match answer.reject {
                true => self.stall.full.insert(answer.from),
                false => self.stall.full.remove(&answer.from),
            };
        }
    }

    /// Returns whether entries could be committed: a majority of the voters has replied recently
    /// and has free disk space.
    fn a_majority_has_room(&self) -> bool {
        let lately = |told: &u64| self.ticks - told <= self.timing.answer_ticks();
        let has_room = |node: &&NodeId| match **node == self.node {
            true => self.takes_entries(),
            false => {
                self.stall.answered.get(node).is_some_and(lately) && !self.stall.full.contains(node)
            }
        };
        let voters = &self.membership.voters;
        2 * voters.iter().filter(has_room).count() > voters.len()
    }

    /// Steps down if no pending entry was committed, or none was persisted locally, for six
    /// election timeouts.
    ///
    /// Check-quorum misses both cases, because the followers still reply to heartbeats. They may
    /// refuse the blocks because this node's clock is wrong. Or they commit the blocks while this
    /// node's disk hangs, so that it executes nothing. Such a leader would otherwise never step
    /// down.
    ///
    /// The leader stays unless a majority has free disk space, because a successor could commit
    /// nothing either, and so could serve no reads. Time during which entries are in transit over a
    /// slow link to a voter is not counted, up to [`SLOW_LINK_TICKS`].
    pub(crate) fn check_stall(&mut self) {
        let in_transit = self.raw.raft.prs().iter().any(|(node, progress)| {
            progress.matched <= self.raw.raft.raft_log.committed
                && self.membership.voters.contains(node)
                && self.is_slow(*node)
        });
        let may_commit = self.membership.voters.len() > 1 && self.a_majority_has_room();
        let raft = &mut self.raw.raft;
        let done = raft.raft_log.committed.min(raft.raft_log.persisted);
        let uncommitted = raft.raft_log.last_index() - done;
        let waits = raft.state == StateRole::Leader && uncommitted > 0 && may_commit;
        if !waits || done != self.stall.done {
            self.stall.done = done;
            self.stall.ticks = 0;
            self.stall.excused = 0;
            return;
        }
        if in_transit && self.stall.excused < SLOW_LINK_TICKS {
            self.stall.excused += 1;
            return;
        }
        self.stall.ticks += 1;
        if self.stall.ticks == self.timing.stall_ticks() {
            let term = raft.term;
            raft.become_follower(term, INVALID_ID);
            self.stall.ticks = 0;
            self.stall.abstain = self.timing.abstain_ticks();
            self.output.alarms.push(Alarm::Stalled { uncommitted });
        }
    }
}
