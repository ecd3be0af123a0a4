//! A voter with Byzantine peers. No message may stop the voter or roll back a committed entry.

use std::collections::BTreeSet;

use precinto_consensus::{Applied, Committed, Config, Input, Margin, Output, Replica, Timing};
use precinto_core::{LogPort, log::GroupCommit};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    hash::Hash,
    identity::NodeId,
    keys::SigningKey,
    membership::Membership,
    registry::{Node, NodeRole},
};
use precinto_storage::{RaftLog, StorageIdentity, memory::MemoryDisk};
use prost::Message as _;
use raft::eraftpb::{
    ConfState, Entry, EntryType, Message, MessageType, Snapshot, SnapshotMetadata,
};

use crate::choices::Choices;

/// Maximum number of steps in one run.
const MAX_STEPS: usize = 60;

const START_MS: u64 = 1_000_000;
const ORIGIN: Origin = Origin { channel: Hash([7; 32]), epoch: 0 };

/// Node 1 of the voters 1, 2, 3 and the learner 4.
struct Harness {
    replica: Replica<LogPort>,
    log: RaftLog,
    applied: Applied,
    now_ms: u64,
}

/// Feeds ticks, reads, transactions and plausible Byzantine messages to a replica, in any order.
pub(crate) fn raft_message(bytes: &[u8]) {
    let mut choices = Choices::new(bytes);
    let mut harness = Harness::new();
    for _ in 0..MAX_STEPS {
        if choices.is_empty() {
            return;
        }
        let input = harness.input(&mut choices);
        harness.feed(input);
    }
}

impl Harness {
    fn new() -> Harness {
        let roles = [NodeRole::Voter, NodeRole::Voter, NodeRole::Voter, NodeRole::Learner];
        let nodes: Vec<Node> = (1..).zip(roles).map(|(id, role)| node(id, role)).collect();
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: ORIGIN.channel };
        let log = RaftLog::create_in_memory(&MemoryDisk::new(), identity).expect("an empty disk");
        let config = Config {
            node: 1,
            membership: Membership::wanted(&nodes),
            nodes,
            contacts: BTreeSet::new(),
            signing_key: key(1),
            origin: ORIGIN,
            seed: 1,
            margin: Margin { entries: 2, ..Margin::default() },
            timing: Timing::from_millis(100, 500).expect("a valid timing"),
        };
        let applied = Applied { index: 0, term: 0, content: Hash::ZERO, time_ms: START_MS };
        let replica =
            Replica::new(config, LogPort(log.clone()), applied).expect("an empty log is whole");
        Harness { replica, log, applied, now_ms: START_MS }
    }

    fn input(&mut self, choices: &mut Choices<'_>) -> Input {
        match choices.below(8) {
            0 => {
                self.now_ms += choices.one(&[1, 50, 5_000]);
                Input::Tick
            }
            1 => Input::Submit(choices.bytes(40)),
            2 => Input::Read(choices.any()),
            3 => Input::Synced(self.applied.index),
            4 => Input::Message { from: peer(choices), bytes: choices.bytes(200) },
            _ => {
                let message = self.message(choices);
                Input::Message { from: message.from, bytes: message.encode_to_vec() }
            }
        }
    }

    fn feed(&mut self, input: Input) {
        let before = self.replica.status().commit;
        self.replica.feed(self.now_ms, input);
        self.settle();
        assert!(self.replica.status().commit >= before, "a commit was taken back");
    }

    /// Processes the replica's outputs, as a node would, until none remain.
    fn settle(&mut self) {
        loop {
            let Output { writes, committed, snapshot_offer, compact, .. } =
                self.replica.take_output();
            let quiet = writes.is_empty() && committed.is_empty() && snapshot_offer.is_none();
            for task in writes {
                let written = GroupCommit::new(task).write(&self.log).expect("the disk works");
                self.replica.feed(self.now_ms, Input::Persisted(written));
            }
            for entry in committed {
                let input = self.execute(&entry);
                self.replica.feed(self.now_ms, input);
            }
            if let Some(offer) = snapshot_offer {
                // A Byzantine peer's snapshot always fails verification.
                self.replica.feed(self.now_ms, Input::SnapshotFailed(offer.mark.index));
            }
            if let Some(mark) = compact {
                self.log.compact_to(mark.index).expect("the disk works");
            }
            if quiet {
                return;
            }
        }
    }

    /// Executes an entry in a registry that asks for no change of the group.
    fn execute(&mut self, entry: &Committed) -> Input {
        assert_eq!(entry.index, self.applied.index + 1, "entries come in order, each once");
        self.applied.index = entry.index;
        self.applied.term = entry.term;
        if !entry.block.is_empty() {
            let block = Block::decode(&entry.block).expect("checked before it was appended");
            self.applied.content = block.header.content;
            self.applied.time_ms = block.time_ms();
        }
        let applied = self.applied;
        match entry.change {
            Some(_) => {
                let membership = (*self.replica.status().membership).clone();
                Input::MembershipChanged { applied, membership }
            }
            None => Input::Applied(applied),
        }
    }

    /// Returns a message that fits the replica's state, with changes that the input selects.
    fn message(&self, choices: &mut Choices<'_>) -> Message {
        let status = self.replica.status();
        let kinds = [
            MessageType::MsgAppend,
            MessageType::MsgAppendResponse,
            MessageType::MsgHeartbeat,
            MessageType::MsgHeartbeatResponse,
            MessageType::MsgRequestVote,
            MessageType::MsgRequestVoteResponse,
            MessageType::MsgRequestPreVote,
            MessageType::MsgRequestPreVoteResponse,
            MessageType::MsgTimeoutNow,
            MessageType::MsgSnapshot,
            MessageType::MsgReadIndex,
            MessageType::MsgReadIndexResp,
        ];
        let kind = choices.one(&kinds);
        let term = near(status.term, choices);
        let index = near(status.last_index, choices);
        let mut message = Message {
            msg_type: kind as i32,
            from: peer(choices),
            to: 1,
            term,
            index,
            log_term: self.log.term(index).unwrap_or_else(|_| near(status.term, choices)),
            commit: near(status.commit, choices),
            reject: choices.any(),
            reject_hint: near(status.last_index, choices),
            ..Message::default()
        };
        match kind {
            MessageType::MsgAppend => message.entries = self.entries(&message, choices),
            MessageType::MsgSnapshot => message.snapshot = Some(snapshot(&message, choices)),
            MessageType::MsgReadIndex => {
                message.term = 0;
                message.entries = vec![context(choices)];
            }
            MessageType::MsgReadIndexResp => message.entries = vec![context(choices)],
            _ => {}
        }
        message
    }

    fn entries(&self, message: &Message, choices: &mut Choices<'_>) -> Vec<Entry> {
        let mut previous = self.content_at(message.index);
        let mut entries = Vec::new();
        for number in 0..choices.below(4) as u64 {
            // A peer may name any index, including `u64::MAX`.
            let index = message.index.wrapping_add(1 + number);
            let mut entry = Entry { index, term: message.term, ..Entry::default() };
            match choices.below(4) {
                0 => {}
                1 => {
                    let block = self.block(message, index, previous, choices);
                    previous = block.header.content;
                    entry.data = block.encode();
                }
                2 => {
                    entry.entry_type = EntryType::EntryConfChange as i32;
                    entry.data = choices
                        .one(&[&[0x18, 5][..], &[0x10, 1, 0x18, 3], &[0x10, 2, 0x18, 4]])
                        .to_vec();
                }
                _ => {
                    entry.term = near(message.term, choices);
                    entry.data = choices.bytes(40);
                }
            }
            entries.push(entry);
        }
        entries
    }

    fn block(
        &self,
        message: &Message,
        index: u64,
        previous: Hash,
        choices: &mut Choices<'_>,
    ) -> Block {
        let time_ms = near(self.applied.time_ms.wrapping_add(index), choices);
        let items = choices.list(3, |choices| choices.bytes(20));
        let place = BlockPlace { origin: ORIGIN, term: message.term, raft_index: index, previous };
        let signer = if choices.any() { message.from } else { peer(choices) };
        Block::sign(&BlockContent::new(time_ms, items), place, &key(signer))
    }

    /// Returns the content hash of the log's newest block at or below this index.
    fn content_at(&self, index: u64) -> Hash {
        let last = index.min(self.log.last_index());
        let first = self.log.first_index();
        let end = last + 1;
        let kept =
            if first < end { self.log.entries(first, end, u64::MAX) } else { Ok(Vec::new()) };
        let blocks = kept.expect("the disk works").into_iter().rev();
        let newest = blocks.filter_map(|entry| Block::decode(&entry.payload).ok()).next();
        newest.map_or(self.applied.content, |block| block.header.content)
    }
}

fn node(id: NodeId, role: NodeRole) -> Node {
    Node {
        id,
        member: "uy".into(),
        role,
        identity_key: key(id).public().to_bytes(),
        network_key: [0; 32],
        attestation_key: [0; 32],
        addresses: Vec::new(),
        storage_id: [0; 16],
        retired_ms: None,
    }
}

fn key(id: NodeId) -> SigningKey {
    SigningKey::from_seed(&[id as u8; 32])
}

/// Returns a voter, the learner, or an unknown peer.
fn peer(choices: &mut Choices<'_>) -> NodeId {
    choices.one(&[2, 3, 4, 9])
}

/// Returns a value that is usually close to `number`, and sometimes far from it.
fn near(number: u64, choices: &mut Choices<'_>) -> u64 {
    match choices.below(8) {
        0..=3 => number,
        4 => number.saturating_sub(1),
        5 => number.saturating_add(1),
        6 => number.saturating_add(u64::from(choices.any::<u8>())),
        _ => choices.any(),
    }
}

/// The context of a read round: node, seed and number.
fn context(choices: &mut Choices<'_>) -> Entry {
    let parts = [peer(choices), choices.below(3) as u64, choices.below(3) as u64];
    let data = parts.iter().flat_map(|part| part.to_be_bytes()).collect();
    Entry { data, ..Entry::default() }
}

fn snapshot(message: &Message, choices: &mut Choices<'_>) -> Snapshot {
    let voters = vec![1, 2, 3];
    let conf_state = ConfState { voters, learners: choices.list(2, peer), ..ConfState::default() };
    let metadata = SnapshotMetadata {
        conf_state: Some(conf_state),
        index: near(message.index.saturating_add(5), choices),
        term: near(message.term, choices),
    };
    Snapshot { data: choices.bytes(20), metadata: Some(metadata) }
}
