//! Declarations that received records have been erased.

use minicbor::{Decode, Encode};

use crate::{
    commitment::RecordType,
    identity::{MemberId, NodeId},
    records::RecordId,
};

/// Arguments of the method `destroyed`: a node of the caller's member has erased all its versions
/// of a record, and the secrets of their commitments.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Destroyed {
    /// The erased record.
    #[n(0)]
    pub record: RecordRef,
    /// The node that erased its copy, as stated by its member.
    #[n(1)]
    pub node: NodeId,
}

/// A member's declaration that one of its nodes has erased its copy of a record. Also the payload
/// of the event `agreements.destroyed`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Destruction {
    /// The erased record.
    #[n(0)]
    pub record: RecordRef,
    /// The member that held the copy.
    #[n(1)]
    pub holder: MemberId,
    /// Ledger time of the declaration, Unix time in milliseconds.
    #[n(2)]
    pub declared_ms: u64,
    /// The node that held the copy. Each of a member's nodes has its own copy.
    #[n(3)]
    pub node: NodeId,
}

/// A reference to a record of any member. Also the arguments of the query `destructions`, which
/// returns all [`Destruction`]s of the record, sorted by holder and node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct RecordRef {
    /// The member that owns the record.
    #[n(0)]
    pub owner: MemberId,
    /// The record's type.
    #[n(1)]
    pub record_type: RecordType,
    /// The record's id.
    #[n(2)]
    pub id: RecordId,
}
