//! Calls of the governance contract, and the rules by which members change a channel.
//!
//! A [`Configuration`] holds the settings on which members decide. Members normally change it by
//! voting on a [`Proposal`], which is a list of [`Action`]s. When a vote on the ledger is
//! impossible, they sign a [`RootStatement`] instead. Genesis validation, the contract, block
//! execution and clients all use these rules.

mod action;
mod change;
pub mod code;
mod configuration;
mod newcomer;
mod proposal;
mod root;
mod validation;

pub use action::{Action, Installation};
pub use change::{Change, Subject};
pub use configuration::{Configuration, FormerMember, Objection, Quorum};
pub use newcomer::{Applicant, NewNode};
pub use proposal::{
    Ballot, InstallReport, Installed, MAX_ACTIONS, MAX_OPEN_PER_MEMBER, MAX_PROBLEM_BYTES,
    MAX_PROPOSAL_MS, MAX_REASON_BYTES, Proposal, ProposalEvent, ProposalId, ProposalStatus,
    Propose, Vote, Waiting,
};
pub use root::{
    MAX_ROOT_CALL_MS, ROOT_STATEMENT, Recovery, RootAction, RootCall, RootChange, RootEvent,
    RootRequest, RootSignature, RootStatement, SignedStatement,
};
pub use validation::{MAX_ADDRESS_BYTES, MAX_ADDRESSES, MAX_ID_STEP, address_problem};

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use crate::{
    cbor,
    hash::{Hash, tagged},
    identity::{KeyId, MemberId, NodeId, Role},
    registry::Identity,
};

/// Name of the contract.
pub const CONTRACT: &str = "governance";

/// The method that a new member's first node calls once it is running, so that the member joins the
/// signer set. It takes no arguments.
pub const START_SIGNING: &str = "start-signing";

/// Arguments of the method `enrol`: the caller's member enrols one of its own keys.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Enrol {
    /// The new Ed25519 public key.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub public_key: [u8; 32],
    /// The key's roles: sorted, unique, not empty, and never `node`.
    #[n(1)]
    pub roles: Vec<Role>,
    /// First ledger time at which the key may sign, Unix time in milliseconds.
    #[n(2)]
    pub valid_from_ms: u64,
    /// Ledger time from which the key may no longer sign.
    #[n(3)]
    pub valid_until_ms: u64,
    /// The new key's signature over [`key_possession`].
    #[cbor(n(4), with = "minicbor::bytes")]
    pub possession: [u8; 64],
}

/// Method `rotate`: a new key takes over the roles of an old key of the same member. Both keys are
/// valid until `old_until_ms`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Rotate {
    /// The key to be replaced.
    #[n(0)]
    pub old: KeyId,
    /// The new Ed25519 public key.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub public_key: [u8; 32],
    /// Ledger time from which the old key may no longer sign. It must not be later than the key's
    /// current expiry.
    #[n(2)]
    pub old_until_ms: u64,
    /// Ledger time from which the new key may no longer sign; ignored if the old key has no expiry
    /// date.
    #[n(3)]
    pub valid_until_ms: u64,
    /// The new key's signature over [`key_possession`].
    #[cbor(n(4), with = "minicbor::bytes")]
    pub possession: [u8; 64],
}

/// Returns the digest that a new key signs as proof of possession for `member`. The proof prevents
/// a member from enrolling another party's key as its own.
pub fn key_possession(channel: &Hash, member: &str, public_key: &[u8; 32]) -> Hash {
    tagged(
        "precinto/key-possession",
        &[channel.as_bytes(), public_key.as_slice(), member.as_bytes()],
    )
}

/// Method `revoke`: a key of the caller's member may not sign from this block on.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Revoke {
    /// The key.
    #[n(0)]
    pub key_id: KeyId,
    /// The reason, as a short code: `[a-z0-9-]{1,64}`.
    #[n(1)]
    pub reason: String,
}

/// A node that replaces another node of the same member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Successor {
    /// The new node's Raft id, which must never have been used in the channel. In a call of
    /// `replace-node`, it must be higher than all earlier ids.
    #[n(0)]
    pub id: NodeId,
    /// The node it replaces.
    #[n(1)]
    pub replaces: NodeId,
    /// Ed25519 key that signs blocks and vouches for officers.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub identity_key: [u8; 32],
    /// Ed25519 key of its peer-to-peer identity.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub network_key: [u8; 32],
    /// Ed25519 key that signs checkpoints.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub attestation_key: [u8; 32],
    /// Addresses at which peers reach the node: `host:port`.
    #[n(5)]
    pub addresses: Vec<String>,
    /// Random id of its data directory.
    #[cbor(n(6), with = "minicbor::bytes")]
    pub storage_id: [u8; 16],
}

impl Successor {
    /// Returns the digest that each of the node's three keys signs as proof of possession.
    pub fn possession(&self, channel: &Hash) -> Hash {
        tagged("precinto/node-possession", &[channel.as_bytes(), &cbor::encode(self)])
    }

    /// Returns the identity, network and attestation keys, in the order of their proofs of
    /// possession.
    pub fn keys(&self) -> [&[u8; 32]; 3] {
        [&self.identity_key, &self.network_key, &self.attestation_key]
    }
}

/// Method `replace-node`: the caller's member retires one of its nodes and registers a successor,
/// which starts as a learner.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReplaceNode {
    /// The new node.
    #[n(0)]
    pub successor: Successor,
    /// Signature of the new node's identity key over [`Successor::possession`].
    #[cbor(n(1), with = "minicbor::bytes")]
    pub identity_possession: [u8; 64],
    /// Signature of the new node's network key over the same digest.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub network_possession: [u8; 64],
    /// Signature of the new node's attestation key over the same digest.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub attestation_possession: [u8; 64],
    /// Ledger time until which the new node's identity key may sign, Unix time in milliseconds.
    #[n(4)]
    pub valid_until_ms: u64,
}

impl ReplaceNode {
    /// Returns the proofs of possession, in the order of [`Successor::keys`].
    pub fn possessions(&self) -> [&[u8; 64]; 3] {
        [&self.identity_possession, &self.network_possession, &self.attestation_possession]
    }
}

/// Method `promote-node`: makes a node of the caller's member a voter. The node must have the role
/// `joining`, which a node gets when it replaces a voter.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PromoteNode {
    /// The node.
    #[n(0)]
    pub node: NodeId,
}

/// Method `move-node`: the caller's member changes the addresses of one of its nodes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MoveNode {
    /// The node.
    #[n(0)]
    pub node: NodeId,
    /// Addresses at which peers reach the node from now on: `host:port`.
    #[n(1)]
    pub addresses: Vec<String>,
}

/// Event `governance.node`: a node was retired, registered, promoted, demoted or moved.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeEvent {
    /// The node.
    #[n(0)]
    pub node: NodeId,
    /// The member that runs the node.
    #[n(1)]
    pub member: MemberId,
    /// `retire`, `register`, `promote`, `demote` or `move`.
    #[n(2)]
    pub change: String,
}

/// Event `governance.signers`: a new signer set has taken effect.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignersEvent {
    /// Version of the new signer set.
    #[n(0)]
    pub version: u64,
}

/// Event `governance.misconduct`: there is [`Evidence`](crate::evidence::Evidence) against a node.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MisconductEvent {
    /// The accused node.
    #[n(0)]
    pub node: NodeId,
    /// The member that runs the node.
    #[n(1)]
    pub member: MemberId,
    /// Code of the [`Misconduct`](crate::evidence::Misconduct).
    #[n(2)]
    pub misconduct: String,
}

/// Event `governance.identity`: an identity was enrolled, rotated or revoked.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IdentityEvent {
    /// The key.
    #[n(0)]
    pub key_id: KeyId,
    /// The member to which the key belongs.
    #[n(1)]
    pub member: String,
    /// `enrol`, `rotate` or `revoke`.
    #[n(2)]
    pub change: String,
}

/// Query `identities`: identities of one member, in order of key id, after a cursor. The result is
/// [`IdentityPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IdentitiesQuery {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Key id of the last identity of the previous page; absent for the first page.
    #[n(1)]
    pub after: Option<KeyId>,
    /// Maximum number of identities in the page, 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of identities.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IdentityPage {
    /// The identities, sorted by key id.
    #[n(0)]
    pub items: Vec<Identity>,
    /// Cursor of the next page; absent when this is the last.
    #[n(1)]
    pub next: Option<KeyId>,
}
