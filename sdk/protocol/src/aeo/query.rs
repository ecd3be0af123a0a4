//! Queries of the `aeo` contract. If a query's [`AsOf`] is absent, both times default to the
//! current ledger time.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{
    AeoType, AliasMode, Authorization, Date, Mra, PendingAction, Standing, SupplyChainRole,
};
use crate::{hash::Hash, identity::MemberId};

/// The two times of a bitemporal query, as Unix time in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AsOf {
    /// Effective time: the time for which the status is requested.
    #[n(0)]
    pub effective_ms: u64,
    /// Recorded time: only changes that the ledger had recorded by this time count.
    #[n(1)]
    pub recorded_ms: u64,
}

/// An authorization and its status at the queried times.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StandingAuthorization {
    /// The authorization, with the recorded status and the terms that applied then.
    #[n(0)]
    pub authorization: Authorization,
    /// The status at the effective time, taking the validity period into account.
    #[n(1)]
    pub standing: Standing,
    /// The time since which `standing` has applied, Unix time in milliseconds.
    #[n(2)]
    pub since_ms: u64,
    /// The time since which the terms have applied, Unix time in milliseconds.
    #[n(3)]
    pub terms_ms: u64,
}

/// Query `find`: resolves an identifier to operators, directly and through aliases. The result is
/// [`FindAnswer`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FindQuery {
    /// Lookup tag of the identifier.
    #[n(0)]
    pub tag: Hash,
    /// The querying member, whose own aliases in mode [`AliasMode::Receiver`] also apply.
    #[n(1)]
    pub viewer: Option<MemberId>,
    /// The effective and recorded times to query; `None` for the present.
    #[n(2)]
    pub as_of: Option<AsOf>,
}

/// The result of a [`FindQuery`]: the operators to which an identifier resolves.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FindAnswer {
    /// The effective and recorded times to which the result applies.
    #[n(0)]
    pub as_of: AsOf,
    /// The operator with the queried tag first, then the operators found through aliases, sorted by
    /// tag. Operators without an authorization at `as_of` are omitted.
    #[n(1)]
    pub operators: Vec<FoundOperator>,
}

/// An operator and its authorizations.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FoundOperator {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The alias declarations that resolved to this operator; empty if the queried tag is the
    /// operator's own.
    #[n(1)]
    pub via: Vec<Via>,
    /// The operator's authorizations, sorted by member and number.
    #[n(2)]
    pub authorizations: Vec<StandingAuthorization>,
}

/// An alias declaration through which an identifier resolved to an operator.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Via {
    /// The member that declared the alias.
    #[n(0)]
    pub member: MemberId,
    /// The mode of the declaration.
    #[n(1)]
    pub mode: AliasMode,
}

/// Query `number`: finds an authorization by its number. The result is an optional
/// [`StandingAuthorization`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NumberQuery {
    /// The member that granted the authorization.
    #[n(0)]
    pub member: MemberId,
    /// The authorization's number.
    #[n(1)]
    pub number: String,
    /// The effective and recorded times to query; `None` for the present.
    #[n(2)]
    pub as_of: Option<AsOf>,
}

/// Query `history`: the transitions of one authorization. The result is a CBOR array of at most 100
/// [`crate::state::RecordLogEntry`]s, oldest first. Continue with a higher `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HistoryQuery {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The member that granted the authorization.
    #[n(1)]
    pub member: MemberId,
    /// The authorization's number.
    #[n(2)]
    pub number: String,
    /// Index of the first entry to return.
    #[n(3)]
    pub from: u64,
}

/// Query `list`: authorizations in key order, after a cursor. The result is [`ListPage`]. Pages
/// requested with the same `as_of` are consistent with each other, even if changes are recorded in
/// between.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListQuery {
    /// The conditions that listed authorizations must meet.
    #[n(0)]
    pub filter: ListFilter,
    /// The effective and recorded times to query; `None` for the present.
    #[n(1)]
    pub as_of: Option<AsOf>,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(3)]
    pub limit: u32,
}

/// The filter of a [`ListQuery`]. An authorization is listed if it meets every condition that is
/// present.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct ListFilter {
    /// Only authorizations that this member granted.
    #[n(0)]
    pub member: Option<MemberId>,
    /// Only authorizations with this status at the queried times.
    #[n(1)]
    pub standing: Option<Standing>,
    /// Only authorizations of this type.
    #[n(2)]
    pub aeo_type: Option<AeoType>,
    /// Only authorizations that cover this role.
    #[n(3)]
    pub role: Option<SupplyChainRole>,
    /// Only authorizations that the arrangement with this id recognizes
    /// ([`super::MraTerms::covers`]).
    #[n(4)]
    pub mra: Option<String>,
    /// Only authorizations whose last day of validity is on or before this day.
    #[n(5)]
    pub ends_by: Option<Date>,
}

/// A page of authorizations. A query examines a bounded number of keys, so a page may have fewer
/// items than requested, or none, even if more follow.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListPage {
    /// The effective and recorded times to which the result applies.
    #[n(0)]
    pub as_of: AsOf,
    /// The authorizations, in key order.
    #[n(1)]
    pub items: Vec<StandingAuthorization>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}

/// Query `aliases`: the alias declarations of one operator, including retired ones, sorted by
/// member and alias. The result is a CBOR array of [`super::Alias`]es.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AliasesQuery {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
}

/// Query `pending`: a member's actions that await four-eyes approval. The result is
/// [`PendingPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PendingQuery {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of pending actions. Expired actions are included until they are replaced.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PendingPage {
    /// The pending actions, in key order.
    #[n(0)]
    pub items: Vec<PendingAction>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}

/// Query `mra`: finds an arrangement by its id. The result is an optional [`Mra`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MraQuery {
    /// Id of the arrangement.
    #[n(0)]
    pub id: String,
}

/// Query `mras`: all arrangements, sorted by id. The result is [`MraPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MrasQuery {
    /// Id of the last arrangement of the previous page; empty for the first page.
    #[n(0)]
    pub after: String,
    /// Maximum number of items in the page: 1 to 100.
    #[n(1)]
    pub limit: u32,
}

/// A page of arrangements. It may have fewer items than requested even if more follow.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MraPage {
    /// The arrangements, sorted by id.
    #[n(0)]
    pub items: Vec<Mra>,
    /// Whether more arrangements follow this page.
    #[n(1)]
    pub more: bool,
}
