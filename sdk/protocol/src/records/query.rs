//! Queries of the contracts of notarized records.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{RecordId, Version};
use crate::{hash::Hash, identity::MemberId};

/// Query `record`: one record. The result is its newest [`Version`], or null.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordQuery {
    /// The member that owns the record.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
}

/// Query `history`: the versions of one record. The result is a CBOR array of at most 100
/// [`crate::state::RecordLogEntry`]s, oldest first. Continue with a higher `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HistoryQuery {
    /// The member that owns the record.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Index of the first entry to return.
    #[n(2)]
    pub from: u64,
}

/// Query `tagged`: the records whose newest version has the lookup tag `tag`. The result is a
/// [`RecordPage`], sorted by member and id. It includes withdrawn records.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TaggedQuery {
    /// The lookup tag.
    #[n(0)]
    pub tag: Hash,
    /// Only this member's records. Other members' records with the same tag then do not slow the
    /// query.
    #[n(1)]
    pub member: Option<MemberId>,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(3)]
    pub limit: u32,
}

/// Query `list`: records sorted by member and id, including withdrawn ones. The result is
/// [`RecordPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListQuery {
    /// Only this member's records.
    #[n(0)]
    pub member: Option<MemberId>,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of records.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordPage<F> {
    /// Newest versions, in key order.
    #[n(0)]
    pub items: Vec<Version<F>>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}
