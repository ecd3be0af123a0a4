//! Leaves of the ledger's Merkle log. For each executed transaction in order, a block appends a
//! statement leaf (only if the transaction committed) and then an outcome leaf. The block leaf
//! comes last.
//!
//! A statement leaf is the statement itself (a COSE_Sign1, first byte 0xd2); outcome and block
//! leaves are CBOR arrays whose first element is their version and whose second is their kind.
//! Decoding checks both elements, so a leaf cannot be mistaken for another kind or version.

use alloc::vec::Vec;

use minicbor::{Decode, Decoder, Encode, decode};

use crate::{
    cbor,
    hash::{Hash, tagged},
    identity::{KeyId, MemberId, Role},
    outcome::{Event, Outcome},
    transaction::TransactionId,
};

/// Version of the leaf formats.
pub const LEAF_VERSION: u32 = 1;

/// The kind of a leaf that is not a statement.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum LeafKind {
    /// [`OutcomeLeaf`].
    #[n(1)]
    Outcome,
    /// [`BlockLeaf`].
    #[n(2)]
    Block,
}

/// The leaf that records a transaction's execution, its signers and its outcome.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OutcomeLeaf {
    /// [`LEAF_VERSION`].
    #[cbor(n(0), decode_with = "decode_leaf_version")]
    pub version: u32,
    /// [`LeafKind::Outcome`].
    #[cbor(n(1), decode_with = "decode_outcome_kind")]
    pub kind: LeafKind,
    /// Genesis hash of the channel.
    #[n(2)]
    pub channel: Hash,
    /// Height of the block.
    #[n(3)]
    pub height: u64,
    /// Index of the item in the block.
    #[n(4)]
    pub index: u32,
    /// The transaction.
    #[n(5)]
    pub transaction: TransactionId,
    /// The author's key.
    #[n(6)]
    pub author: KeyId,
    /// The author's member at the time of execution.
    #[n(7)]
    pub member: MemberId,
    /// The roles in which the author signed, as determined during execution.
    #[n(8)]
    pub roles: Vec<Role>,
    /// [`crate::transaction::Transaction::endorsements_digest`].
    #[n(9)]
    pub endorsements: Hash,
    /// The outcome. A rejection is recorded with its code, but without its message.
    #[n(10)]
    pub outcome: Outcome,
    /// [`events_digest`].
    #[n(11)]
    pub events: Hash,
}

/// The last leaf of a block, with the results that every node derives from executing it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockLeaf {
    /// [`LEAF_VERSION`].
    #[cbor(n(0), decode_with = "decode_leaf_version")]
    pub version: u32,
    /// [`LeafKind::Block`].
    #[cbor(n(1), decode_with = "decode_block_kind")]
    pub kind: LeafKind,
    /// Genesis hash of the channel.
    #[n(2)]
    pub channel: Hash,
    /// Number of times that the channel has been recovered after a loss of quorum.
    #[n(3)]
    pub epoch: u32,
    /// Height of the block, from 1.
    #[n(4)]
    pub height: u64,
    /// Content hash of the previous block.
    #[n(5)]
    pub previous: Hash,
    /// Content hash of this block.
    #[n(6)]
    pub content: Hash,
    /// Ledger time, Unix time in milliseconds.
    #[n(7)]
    pub time_ms: u64,
    /// Raft term in which the block was proposed.
    #[n(8)]
    pub term: u64,
    /// SHA-256(tag "precinto/leader-signature", leader key id, signature).
    #[n(9)]
    pub leader_signature: Hash,
    /// Root of the state tree after the block.
    #[n(10)]
    pub state_root: Hash,
    /// Number of committed transactions in the block.
    #[n(11)]
    pub committed: u32,
    /// Number of rejected transactions in the block.
    #[n(12)]
    pub rejected: u32,
    /// Version of the signer set in force.
    #[n(13)]
    pub signer_set_version: u64,
    /// Hash of the signer set in force.
    #[n(14)]
    pub signer_set: Hash,
    /// Protocol version that executed the block.
    #[n(15)]
    pub protocol_version: u32,
}

fn decode_leaf_version<C>(d: &mut Decoder<'_>, _: &mut C) -> Result<u32, decode::Error> {
    let version = d.u32()?;
    if version == LEAF_VERSION {
        Ok(version)
    } else {
        Err(decode::Error::message("unknown leaf version"))
    }
}

fn decode_outcome_kind<C>(d: &mut Decoder<'_>, ctx: &mut C) -> Result<LeafKind, decode::Error> {
    decode_expected_kind(LeafKind::Outcome, d, ctx)
}

fn decode_block_kind<C>(d: &mut Decoder<'_>, ctx: &mut C) -> Result<LeafKind, decode::Error> {
    decode_expected_kind(LeafKind::Block, d, ctx)
}

fn decode_expected_kind<C>(
    expected: LeafKind,
    d: &mut Decoder<'_>,
    ctx: &mut C,
) -> Result<LeafKind, decode::Error> {
    let kind = LeafKind::decode(d, ctx)?;
    if kind == expected { Ok(kind) } else { Err(decode::Error::message("unexpected leaf kind")) }
}

/// SHA-256(tag "precinto/events", encoded array of a transaction's events).
pub fn events_digest(events: &[Event]) -> Hash {
    tagged("precinto/events", &[&cbor::encode(&EventList(events))])
}

struct EventList<'a>(&'a [Event]);

impl<C> Encode<C> for EventList<'_> {
    fn encode<W: minicbor::encode::Write>(
        &self,
        e: &mut minicbor::Encoder<W>,
        ctx: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        e.array(self.0.len() as u64)?;
        for event in self.0 {
            event.encode(e, ctx)?;
        }
        Ok(())
    }
}

/// SHA-256(tag "precinto/leader-signature", leader key id, signature): binds the leader's
/// signature into the block leaf.
pub fn leader_signature_digest(leader: &KeyId, signature: &[u8; 64]) -> Hash {
    tagged("precinto/leader-signature", &[leader.0.as_bytes(), signature])
}
