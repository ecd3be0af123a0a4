//! Validates messages from peers against this replica's state, then passes them to raft-rs.

use precinto_protocol::{
    block::Block,
    identity::NodeId,
    registry::{Node, NodeRole},
};
use raft::{
    GetEntriesContext, StateRole,
    eraftpb::{Entry, Message, MessageType},
};

use crate::{
    chain::{BlockRefusal, Link, Verifier},
    fitness::Fitness,
    io::Alarm,
    log::LogStore,
    membership::{is_block, membership_of},
    reads::is_context_of,
    replica::Replica,
    settings::{MAX_FORWARDED_READS, MAX_TERM_JUMP},
    wire::{self, MessageRefusal},
};

/// The new entries of an append message. Each item is the entry's index and, if the entry holds a
/// block, that block's [`Link`].
type NewLinks = Vec<(u64, Option<Link>)>;

impl<L: LogStore> Replica<L> {
    pub(crate) fn receive(&mut self, from: NodeId, bytes: &[u8]) {
        if self.log_lost {
            return;
        }
        let validated = wire::decode(bytes, from, self.node).and_then(|(kind, message)| {
            self.check_against_state(kind, &message)?;
            Ok((kind, message))
        });
        if let Ok((kind, message)) = &validated {
            self.record_message(*kind, message);
        }
        match validated {
            Ok((kind, message)) if self.is_unfit_for(kind, &message) => {}
            Ok((MessageType::MsgAppend, message)) => self.receive_append(message),
            Ok((MessageType::MsgSnapshot, message)) => self.receive_snapshot(message),
            Ok((MessageType::MsgReadIndex, message)) => self.receive_read(message),
            Ok((MessageType::MsgHeartbeatResponse | MessageType::MsgAppendResponse, message)) => {
                self.record_reply(&message);
                if !self.is_only_keep_alive(&message) {
                    self.step(message);
                }
            }
            Ok((_, message)) => self.step(message),
            Err(reason) => {
                if matches!(reason, MessageRefusal::LogLost { .. }) {
                    self.stop_participating();
                }
                self.refuse(Alarm::Message { from, reason });
            }
        }
    }

    /// Stops taking part in Raft. A replica that has lost acknowledged entries could help to elect
    /// a leader that is missing them.
    fn stop_participating(&mut self) {
        self.log_lost = true;
        let term = self.raw_node.raft.term;
        self.raw_node.raft.become_follower(term, raft::INVALID_ID);
    }

    /// Returns whether this node must drop the message because it is currently unfit to handle it.
    /// To the leader, the message looks lost: it retries, or transfers leadership to another voter.
    fn is_unfit_for(&self, kind: MessageType, message: &Message) -> bool {
        match kind {
            MessageType::MsgAppend => !self.accepts_entries() && !message.entries.is_empty(),
            MessageType::MsgSnapshot => !self.accepts_entries(),
            MessageType::MsgTimeoutNow => !self.may_campaign(),
            _ => false,
        }
    }

    fn refuse(&mut self, alarm: Alarm) {
        self.refused_messages += 1;
        self.output.alarms.push(alarm);
    }

    pub(crate) fn step(&mut self, message: Message) {
        // raft-rs can still fail on a response from an untracked peer, or on a dropped proposal.
        // Neither kind of message reaches this point.
        let result = self.raw_node.step(message);
        debug_assert!(result.is_ok(), "raft-rs refused a validated message: {result:?}");
    }

    /// Refuses a message that an honest peer would not send to a replica in this state, or that
    /// would break the invariants of raft-rs.
    fn check_against_state(
        &self,
        kind: MessageType,
        message: &Message,
    ) -> Result<(), MessageRefusal> {
        let raft = &self.raw_node.raft;
        let last_index = raft.raft_log.last_index();
        if !self.may_send(kind, message.from) {
            return Err(MessageRefusal::UnknownPeer);
        }
        if message.term > raft.term + MAX_TERM_JUMP {
            return Err(MessageRefusal::ImpossibleTerm(message.term));
        }
        let is_term_current_or_newer = message.term >= raft.term;
        let is_this_node_leader = raft.state == StateRole::Leader && message.term == raft.term;
        let is_from_leader = message.from == raft.leader_id && message.term == raft.term;
        match kind {
            MessageType::MsgRequestVote
            | MessageType::MsgRequestPreVote
            | MessageType::MsgTimeoutNow
                if !self.can_lead(message.from) =>
            {
                Err(MessageRefusal::CannotLead)
            }
            MessageType::MsgAppend | MessageType::MsgHeartbeat | MessageType::MsgSnapshot
                if is_this_node_leader || !self.can_lead(message.from) =>
            {
                Err(MessageRefusal::CannotLead)
            }
            MessageType::MsgHeartbeat
                if is_term_current_or_newer && message.commit > last_index =>
            {
                Err(MessageRefusal::LogLost { claimed: message.commit, last_index })
            }
            MessageType::MsgAppend | MessageType::MsgSnapshot
                if is_term_current_or_newer && self.contradicts_committed(message) =>
            {
                Err(MessageRefusal::CommittedConflict(raft.raft_log.committed))
            }
            MessageType::MsgAppendResponse if !message.reject && message.index > last_index => {
                Err(MessageRefusal::BeyondTheLog { claimed: message.index, last_index })
            }
            MessageType::MsgTimeoutNow | MessageType::MsgReadIndexResp
                if is_term_current_or_newer && !is_from_leader =>
            {
                Err(MessageRefusal::NotFromLeader)
            }
            MessageType::MsgReadIndex if !is_context_of(&message.entries[0].data, message.from) => {
                Err(MessageRefusal::Malformed("read request on behalf of another node"))
            }
            MessageType::MsgSnapshot
                if !membership_of(message.get_snapshot().get_metadata().get_conf_state())
                    .is_some_and(|group| group.contains(self.node)) =>
            {
                Err(MessageRefusal::OtherGroup)
            }
            _ => Ok(()),
        }
    }

    /// Returns whether `peer` may send this type of message. A node that is joining, or was
    /// offline, does not yet know the newest nodes of the Raft group. It therefore accepts requests
    /// from every active node in its registry, and from unknown nodes that peers say are in the
    /// registry (`contacts`). Replies must come from nodes of the Raft group.
    fn may_send(&self, kind: MessageType, peer: NodeId) -> bool {
        let is_reply = matches!(
            kind,
            MessageType::MsgAppendResponse
                | MessageType::MsgHeartbeatResponse
                | MessageType::MsgRequestVoteResponse
                | MessageType::MsgRequestPreVoteResponse
        );
        let is_registered =
            || self.nodes.get(&peer).map_or(self.contacts.contains(&peer), Node::is_active);
        self.raw_node.raft.prs().get(peer).is_some() || (!is_reply && is_registered())
    }

    /// Returns whether a peer is allowed to be or become the leader. A registered learner is not,
    /// unless peers report that it is now a voter: this node might not have executed the promotion
    /// yet.
    fn can_lead(&self, peer: NodeId) -> bool {
        let is_learner = |node: &Node| node.role == NodeRole::Learner;
        self.membership.voters.contains(&peer)
            || self.contacts.contains(&peer)
            || !self.nodes.get(&peer).is_some_and(is_learner)
    }

    /// Returns whether an append or snapshot message conflicts with an entry that this node has
    /// committed. For an append, the entry that precedes the new entries is checked too.
    fn contradicts_committed(&self, message: &Message) -> bool {
        let log = &self.raw_node.raft.raft_log;
        let differs = |index, term| {
            (log.first_index()..=log.committed).contains(&index) && !log.match_term(index, term)
        };
        let snapshot = message.get_snapshot().get_metadata();
        differs(message.index, message.log_term)
            || differs(snapshot.index, snapshot.term)
            || message.entries.iter().any(|entry| differs(entry.index, entry.term))
    }

    /// Handles a forwarded read. Only the leader can confirm it. The number of pending reads is
    /// limited, so that no peer can exhaust the leader's memory.
    fn receive_read(&mut self, message: Message) {
        let raft = &self.raw_node.raft;
        if raft.state == StateRole::Leader
            && raft.pending_read_count() < MAX_FORWARDED_READS
            && self.forwarded_rounds.record_if_new(message.from, &message.entries[0].data)
        {
            self.step(message);
        }
    }

    /// Verifies every new block before raft-rs sees it. One invalid block drops the whole message.
    fn receive_append(&mut self, mut message: Message) {
        match self.verify_append(&mut message) {
            // An earlier block that this node has yet to execute might register the signer. The
            // leader sends the entries again.
            Err(Alarm::Block { reason: BlockRefusal::UnknownLeader(_), index, .. })
                if self.chain.blocks_above(self.applied.index)
                    > self.chain.blocks_above(index - 1) => {}
            Err(alarm) => self.refuse(alarm),
            Ok(links) => {
                let last = message.entries.last().map(|entry| (entry.index, entry.term));
                self.step(message);
                // raft-rs appends either all entries or, if it rejected the message, none.
                if last.is_some_and(|(index, term)| {
                    self.raw_node.raft.raft_log.match_term(index, term)
                }) {
                    for (index, block) in links {
                        self.chain.set(index, block);
                    }
                }
            }
        }
    }

    /// Verifies and returns the entries of an append message that are not yet in the log. The list
    /// is empty if raft-rs will reply without appending.
    ///
    /// If a block with an unknown signer comes after other new entries, the message is truncated
    /// before that block. The signer's registration might be in the earlier blocks, which must be
    /// executed first.
    fn verify_append(&self, message: &mut Message) -> Result<NewLinks, Alarm> {
        let raft = &self.raw_node.raft;
        let log = &raft.raft_log;
        let will_append = message.term >= raft.term
            && message.index >= log.committed
            && log.match_term(message.index, message.log_term);
        if !will_append {
            return Ok(Vec::new());
        }
        // The commit index in the message is only the leader's claim that a quorum accepted the
        // blocks. If this node trusts the claim, it does not compare the times of these blocks with
        // its clock. The node trusts the claim only if its clock is known to be wrong
        // (`Fitness::Follow`), because that clock could make it refuse valid blocks. A node with a
        // correct clock does not need the claim: an honest quorum never accepts a block that is far
        // ahead of that clock.
        let claimed_commit = if self.fitness == Fitness::Follow { message.commit } else { 0 };
        let verifier = Verifier {
            origin: self.origin,
            keys: &self.keys,
            now_ms: self.now_ms,
            quorum_accepted_index: log.committed.max(claimed_commit),
        };
        let is_in_log = |index, term| log.match_term(index, term);
        let known_entries =
            message.entries.iter().take_while(|entry| is_in_log(entry.index, entry.term));
        let known_count = known_entries.count();
        self.check_known_entries(&verifier, message.from, &message.entries[..known_count])?;
        let mut previous = self.chain.last_block_at(message.index + known_count as u64);
        let mut links = Vec::with_capacity(message.entries.len() - known_count);
        for entry in &message.entries[known_count..] {
            let mut link = None;
            if is_block(&entry.data) {
                let checked = match verifier.check(entry, previous) {
                    Err(BlockRefusal::UnknownLeader(_)) if !links.is_empty() => break,
                    Err(reason) => {
                        let from = message.from;
                        let index = entry.index;
                        return Err(Alarm::Block { from, index, reason });
                    }
                    Ok(checked) => checked,
                };
                previous = checked;
                link = Some(checked);
            }
            links.push((entry.index, link));
        }
        message.entries.truncate(known_count + links.len());
        Ok(links)
    }

    /// Checks that the `known` entries, whose index and term match the log, also contain the same
    /// blocks as the log. raft-rs assumes that entries with the same index and term are identical.
    fn check_known_entries(
        &self,
        verifier: &Verifier<'_>,
        from: NodeId,
        known: &[Entry],
    ) -> Result<(), Alarm> {
        let has_different_block = |entry: &&Entry| {
            let received_hash = Block::header_of(&entry.data).map(|signed| signed.header.content);
            is_block(&entry.data)
                && received_hash != Some(self.chain.last_block_at(entry.index).content)
        };
        let Some(conflicting) = known.iter().find(has_different_block) else { return Ok(()) };
        let index = conflicting.index;
        let checked = verifier.check(conflicting, self.chain.last_block_at(index - 1));
        checked.map_err(|reason| Alarm::Block { from, index, reason })?;
        let log = &self.raw_node.raft.raft_log;
        let local = log.slice(index, index + 1, None, GetEntriesContext::empty(false));
        let local = local.ok().and_then(|local| Block::header_of(&local.first()?.data));
        match (local, Block::header_of(&conflicting.data)) {
            (Some(local), Some(conflicting)) => {
                Err(Alarm::TwoBlocks { from, blocks: Box::new([local, conflicting]) })
            }
            // The local entry at this index holds no block.
            _ => Ok(()),
        }
    }
}
