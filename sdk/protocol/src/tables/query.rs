//! Queries of the `reference-tables` contract. An owner is a member, or [`super::COMMON`].

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Table, TableVersion};
use crate::{aeo::Date, hash::Hash, identity::MemberId};

/// Query `in-force`: the version of a table that is in force on a day. The result is an optional
/// [`TableVersion`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct InForceQuery {
    /// The table's owner.
    #[n(0)]
    pub owner: MemberId,
    /// The table's name.
    #[n(1)]
    pub name: String,
    /// The day to query; `None` for the day (UTC) of the current ledger time.
    #[n(2)]
    pub day: Option<Date>,
    /// Recorded time, Unix time in milliseconds; `None` for the present. A past time returns the
    /// version as it was known then, even if it was corrected later.
    #[n(3)]
    pub known_ms: Option<u64>,
}

/// Query `versions`: the versions of a table, including withdrawn ones, the latest effective day
/// first. The result is [`VersionPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct VersionsQuery {
    /// The table's owner.
    #[n(0)]
    pub owner: MemberId,
    /// The table's name.
    #[n(1)]
    pub name: String,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(3)]
    pub limit: u32,
}

/// Query `digest`: for each table, the newest version whose file has this digest. The result is
/// [`VersionPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DigestQuery {
    /// SHA-256 of the file.
    #[n(0)]
    pub digest: Hash,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of versions.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct VersionPage {
    /// The versions, in the order that the query defines.
    #[n(0)]
    pub items: Vec<TableVersion>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}

/// Query `history`: the publications and withdrawals of a table, oldest first. The result is a CBOR
/// array of at most 100 [`crate::state::RecordLogEntry`]s. Continue with a higher `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HistoryQuery {
    /// The table's owner.
    #[n(0)]
    pub owner: MemberId,
    /// The table's name.
    #[n(1)]
    pub name: String,
    /// Index of the first entry to return.
    #[n(2)]
    pub from: u64,
}

/// Query `list`: tables by owner and name, the common ones first. The result is [`TablePage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListQuery {
    /// Only this owner's tables.
    #[n(0)]
    pub owner: Option<MemberId>,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of tables.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TablePage {
    /// The tables, sorted by owner and name.
    #[n(0)]
    pub items: Vec<Table>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}
