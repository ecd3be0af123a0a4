//! Encodes and validates the messages between replicas, which use the protobuf format of raft-rs.
//!
//! raft-rs trusts its peers, and panics on an unknown message type, an entry out of order or a
//! missing field. [`decode`] refuses every message that an honest replica would not send, as far as
//! the message alone shows that.

use precinto_protocol::identity::NodeId;
use prost::Message as _;
use raft::eraftpb::{EntryType, Message, MessageType};

use crate::{
    membership::{change_in, entry_type, membership_of},
    settings::{MAX_INDEX, MAX_MANIFEST_BYTES, MAX_MESSAGE_BYTES},
};

/// Length of the context that identifies a read round: node id, seed and round number.
pub(crate) const READ_CONTEXT_BYTES: usize = 24;

/// The reason why a message was dropped.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum MessageRefusal {
    /// The message is longer than [`MAX_MESSAGE_BYTES`].
    #[error("message of {0} bytes is longer than {MAX_MESSAGE_BYTES}")]
    TooLarge(usize),
    /// The message is malformed: no correct replica would send it.
    #[error("malformed message: {0}")]
    Malformed(&'static str),
    /// The sender in the message is not the authenticated peer.
    #[error("message claims to come from node {0}")]
    WrongSender(NodeId),
    /// The message is addressed to another node.
    #[error("message is for node {0}")]
    WrongRecipient(NodeId),
    /// The peer is not in this node's Raft configuration. Replies from such a peer are always
    /// refused. Its requests are accepted only if the channel's registry lists it, according to
    /// this node's ledger or to another peer.
    #[error("the sender is not in the group")]
    UnknownPeer,
    /// The message's term is too high to have been reached.
    #[error("term {0} is implausibly high")]
    ImpossibleTerm(u64),
    /// The sender acts as a leader or candidate, but cannot be one: it is registered as a learner,
    /// or this node is the leader of the same term.
    #[error("the sender cannot be the leader")]
    CannotLead,
    /// Only the leader may send this message, and the sender is not the leader.
    #[error("the sender is not the leader")]
    NotFromLeader,
    /// The leader expects an entry that this node acknowledged but no longer has. This node's log
    /// was lost or replaced, so it must rejoin as a new node.
    #[error("the leader expects index {claimed}, but the log ends at {last_index}: log lost")]
    LogLost {
        /// The index that the leader expects.
        claimed: u64,
        /// The last index of this node's log.
        last_index: u64,
    },
    /// A replica acknowledges an entry this leader does not have.
    #[error("the sender acknowledges index {claimed}, but the log ends at {last_index}")]
    BeyondTheLog {
        /// The acknowledged index.
        claimed: u64,
        /// The last index of this node's log.
        last_index: u64,
    },
    /// The leader's log differs from this node's log at or below this index, which is this node's
    /// commit index. One of the two histories is false.
    #[error("the leader's log conflicts with the entries committed up to index {0}")]
    CommittedConflict(u64),
    /// The snapshot is for a group that this node is not in.
    #[error("the snapshot is for a group that does not include this node")]
    OtherGroup,
}

pub(crate) fn encode(message: &Message) -> Vec<u8> {
    message.encode_to_vec()
}

/// Decodes a message, and checks that it is well formed and sent from `peer` to `node`.
pub(crate) fn decode(
    bytes: &[u8],
    peer: NodeId,
    node: NodeId,
) -> Result<(MessageType, Message), MessageRefusal> {
    if bytes.len() > MAX_MESSAGE_BYTES {
        return Err(MessageRefusal::TooLarge(bytes.len()));
    }
    let message = Message::decode(bytes)
        .map_err(|_| MessageRefusal::Malformed("invalid protobuf encoding"))?;
    if message.from != peer || message.from == node {
        return Err(MessageRefusal::WrongSender(message.from));
    }
    if message.to != node {
        return Err(MessageRefusal::WrongRecipient(message.to));
    }
    let kind = check_well_formed(&message).map_err(MessageRefusal::Malformed)?;
    Ok((kind, message))
}

fn check_well_formed(message: &Message) -> Result<MessageType, &'static str> {
    let kind = MessageType::from_i32(message.msg_type).ok_or("unknown type")?;
    let indices = [message.index, message.commit, message.reject_hint, message.term];
    if indices.into_iter().any(|index| index > MAX_INDEX) {
        return Err("number out of range");
    }
    if message.context.len() > READ_CONTEXT_BYTES {
        return Err("context is too long");
    }
    if message.request_snapshot != 0 {
        return Err("requests a snapshot");
    }
    // raft-rs treats a message without a term as a local message.
    if (message.term == 0) != (kind == MessageType::MsgReadIndex) {
        return Err("missing or unexpected term");
    }
    match kind {
        MessageType::MsgAppend => check_append(message)?,
        MessageType::MsgSnapshot => check_snapshot(message)?,
        MessageType::MsgReadIndex | MessageType::MsgReadIndexResp => check_read(message)?,
        MessageType::MsgAppendResponse
        | MessageType::MsgRequestVote
        | MessageType::MsgRequestVoteResponse
        | MessageType::MsgRequestPreVote
        | MessageType::MsgRequestPreVoteResponse
        | MessageType::MsgHeartbeat
        | MessageType::MsgHeartbeatResponse
        | MessageType::MsgTimeoutNow => {}
        // Local message types, and types that a replica never forwards.
        _ => return Err("message type is not allowed between nodes"),
    }
    let carries_entries = matches!(
        kind,
        MessageType::MsgAppend | MessageType::MsgReadIndex | MessageType::MsgReadIndexResp
    );
    if !carries_entries && !message.entries.is_empty() {
        return Err("unexpected entries");
    }
    Ok(kind)
}

/// Checks that the entries are consecutive, follow the previous entry, and never decrease in term.
fn check_append(message: &Message) -> Result<(), &'static str> {
    if (message.index == 0) != (message.log_term == 0) {
        return Err("previous entry without a term");
    }
    let mut index = message.index;
    let mut term = message.log_term;
    for entry in &message.entries {
        if entry.index != index + 1 || entry.term < term.max(1) {
            return Err("entries out of order");
        }
        if entry.entry_type != entry_type(&entry.data) as i32 || !entry.context.is_empty() {
            return Err("entry of an unknown kind");
        }
        if entry.entry_type == EntryType::EntryConfChange as i32 && change_in(entry).is_none() {
            return Err("invalid membership change");
        }
        index = entry.index;
        term = entry.term;
    }
    if term > message.term { Err("entry has a later term than the message") } else { Ok(()) }
}

fn check_snapshot(message: &Message) -> Result<(), &'static str> {
    let snapshot = message.get_snapshot();
    let metadata = snapshot.get_metadata();
    if metadata.index == 0 || metadata.index > MAX_INDEX {
        return Err("invalid snapshot index");
    }
    if metadata.term == 0 || metadata.term > message.term {
        return Err("invalid snapshot term");
    }
    if membership_of(metadata.get_conf_state()).is_none() {
        return Err("invalid snapshot membership");
    }
    if snapshot.data.len() > MAX_MANIFEST_BYTES {
        return Err("snapshot manifest is too long");
    }
    Ok(())
}

fn check_read(message: &Message) -> Result<(), &'static str> {
    match &message.entries[..] {
        [entry] if entry.data.len() == READ_CONTEXT_BYTES => Ok(()),
        _ => Err("read message without a valid context"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use raft::eraftpb::{Entry, Snapshot, SnapshotMetadata};

    fn message(kind: MessageType) -> Message {
        Message { msg_type: kind as i32, from: 2, to: 1, term: 5, ..Message::default() }
    }

    fn append(entries: &[(u64, u64)]) -> Message {
        let entry = |&(index, term): &(u64, u64)| Entry { index, term, ..Entry::default() };
        let entries = entries.iter().map(entry).collect();
        Message { index: 3, log_term: 2, entries, ..message(MessageType::MsgAppend) }
    }

    fn refusal(message: &Message) -> Option<MessageRefusal> {
        decode(&encode(message), 2, 1).err()
    }

    #[test]
    fn well_formed_messages_are_accepted() {
        assert_eq!(refusal(&append(&[(4, 2), (5, 5)])), None);
        assert_eq!(refusal(&append(&[])), None);
        assert_eq!(refusal(&message(MessageType::MsgHeartbeat)), None);
        let mut metadata = SnapshotMetadata { index: 9, term: 5, ..SnapshotMetadata::default() };
        metadata.mut_conf_state().voters = vec![1, 2];
        let snapshot = Some(Snapshot { metadata: Some(metadata), ..Snapshot::default() });
        assert_eq!(refusal(&Message { snapshot, ..message(MessageType::MsgSnapshot) }), None);
        let context = Entry { data: vec![0; READ_CONTEXT_BYTES], ..Entry::default() };
        let read = message(MessageType::MsgReadIndex);
        assert_eq!(refusal(&Message { term: 0, entries: vec![context], ..read }), None);
    }

    #[test]
    fn sender_and_recipient_are_checked() {
        let message = message(MessageType::MsgHeartbeat);
        let forged = Message { from: 3, ..message.clone() };
        assert_eq!(refusal(&forged), Some(MessageRefusal::WrongSender(3)));
        let misaddressed = Message { to: 3, ..message };
        assert_eq!(refusal(&misaddressed), Some(MessageRefusal::WrongRecipient(3)));
    }

    #[test]
    fn messages_that_would_panic_raft_are_refused() {
        let bad = [
            Message { msg_type: 99, ..message(MessageType::MsgHeartbeat) },
            Message { term: 0, ..message(MessageType::MsgHeartbeat) },
            Message { commit: u64::MAX, ..message(MessageType::MsgHeartbeat) },
            Message { term: u64::MAX, ..message(MessageType::MsgRequestVote) },
            append(&[(5, 2)]),
            append(&[(4, 2), (6, 2)]),
            append(&[(4, 3), (5, 2)]),
            append(&[(4, 6)]),
            Message { log_term: 0, ..append(&[(4, 1)]) },
            Message { term: 0, ..message(MessageType::MsgReadIndex) },
            message(MessageType::MsgReadIndexResp),
            message(MessageType::MsgSnapshot),
            message(MessageType::MsgPropose),
            message(MessageType::MsgHup),
            message(MessageType::MsgTransferLeader),
            Message { entries: vec![Entry::default()], ..message(MessageType::MsgHeartbeat) },
        ];
        for message in bad {
            let refusal = refusal(&message);
            assert!(
                matches!(refusal, Some(MessageRefusal::Malformed(_))),
                "{message:?}: {refusal:?}"
            );
        }
        let mut configuration_change = append(&[(4, 2)]);
        let entry = &mut configuration_change.entries[0];
        entry.entry_type = EntryType::EntryConfChange as i32;
        entry.data = vec![0x18, 0x05];
        assert_eq!(refusal(&configuration_change), None, "node 5 becomes a voter");
        for (kind, data) in [
            (EntryType::EntryConfChange, vec![]),
            (EntryType::EntryConfChange, vec![0x18, 0x00]),
            (EntryType::EntryConfChange, vec![0xff]),
            (EntryType::EntryConfChangeV2, vec![0x18, 0x05]),
            (EntryType::EntryNormal, vec![0x18, 0x05]),
            (EntryType::EntryConfChange, vec![0x83]),
        ] {
            let entry = &mut configuration_change.entries[0];
            entry.entry_type = kind as i32;
            entry.data = data;
            assert!(refusal(&configuration_change).is_some(), "{kind:?}");
        }
    }

    #[test]
    fn undecodable_and_oversized_messages_are_refused() {
        let garbage = decode(&[0xff; 40], 2, 1);
        assert_eq!(garbage, Err(MessageRefusal::Malformed("invalid protobuf encoding")));
        let large = decode(&vec![0; MAX_MESSAGE_BYTES + 1], 2, 1);
        assert_eq!(large, Err(MessageRefusal::TooLarge(MAX_MESSAGE_BYTES + 1)));
    }
}
