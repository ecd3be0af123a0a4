//! Calls, state and events of the `aeo` contract, which records the authorizations of Authorized
//! Economic Operators (AEOs) and the mutual recognition arrangements under which they get benefits.
//!
//! # State
//! An operator is identified by its lookup tag, HMAC-SHA-256(channel lookup key, scheme, normalized
//! identifier). Holders of the key can search by tag; to everyone else a tag is opaque.
//!
//! The keys and their values:
//! * ([`AUTHORIZATION`], tag, member, number): [`Authorization`]; one prefix proof covers all those
//!   of an operator.
//! * ([`HISTORY`], tag, member, number): record log of [`Transition`]s.
//! * ([`TIME_LINE`], tag, member, number): [`Moment`]s, one per transition; absent while there is
//!   only the grant.
//! * ([`NUMBER`], member, number): the operator's tag; a member never reuses a number.
//! * ([`PENDING`], member, tag, number): [`PendingAction`] that awaits four-eyes approval.
//! * ([`ALIAS`], alias tag, member, operator tag): [`Alias`]; one prefix proof covers all
//!   declarations of an alias.
//! * ([`ALIAS_OF`], operator tag, member, alias tag): empty; index of aliases by operator.
//! * ([`MRA`], id): [`Mra`].
//! * ([`HISTORY`], tag, party, `withheld`): record log of a party's decisions to withhold the
//!   operator's benefits.
//! * ([`HISTORY`], tag, `-`, `joined`): record log that marks an operator as linked by an alias to
//!   an operator whose benefits are withheld.
//! * (`w`): record log of all withholding decisions.
//! * (`x`, source tag, party, tag): empty; index of extensions. The party currently withholds the
//!   benefits of the operator `source tag`, and has extended that withholding to the linked
//!   operator `tag`. See `withholding`.
//!
//! # Effective time and recorded time
//! Every transition has an *effective* time, which its member states, and a *recorded* time, which
//! the ledger adds. [`standing`] derives from a history the status at an effective time, as it was
//! known at a recorded time.

pub mod authorization;
pub mod benefit;
pub mod date;
pub mod eligibility;
pub mod equivalence;
pub mod establishment;
pub mod identifier;
#[doc(hidden)]
pub mod kept;
pub mod mra;
pub mod pending;
pub mod proven;
pub mod query;
pub mod schedule;
pub(crate) mod spelling;
pub mod standing;
pub mod verdict;
#[doc(hidden)]
pub mod withholding;

pub use authorization::{
    Action, AeoStatus, AeoType, Amend, Authorization, Certify, ChangeStatus, PublicIdentifier,
    ReasonClass, SupplyChainRole, Terms, Transition,
};
pub use benefit::{BenefitAnswer, BenefitQuery, BenefitReason};
pub use date::{DAY_MS, Date};
pub use equivalence::{Alias, AliasMode, DeclareAlias, Period, RetireAlias};
pub use identifier::{Scheme, lookup_tag};
pub use mra::{AcceptMra, LeaveMra, Mra, MraTerms, PairActivation, ProposeMra};
pub use pending::{Decide, PendingAction, Person};
pub use query::{AsOf, StandingAuthorization};
pub use spelling::{normalize_number, parse_types};
pub use standing::{Moment, Standing, standing};

/// Name of the contract.
pub const CONTRACT: &str = "aeo";

/// First component of the keys of [`Authorization`]s.
pub const AUTHORIZATION: &[u8] = b"a";
/// First component of the keys of the record logs of [`Transition`]s.
pub const HISTORY: &[u8] = b"h";
/// First component of the keys of time lines.
pub const TIME_LINE: &[u8] = b"t";
/// First component of the index of authorization numbers.
pub const NUMBER: &[u8] = b"n";
/// First component of the keys of [`PendingAction`]s.
pub const PENDING: &[u8] = b"p";
/// First component of the keys of [`Alias`]es, by alias.
pub const ALIAS: &[u8] = b"i";
/// First component of the index of [`Alias`]es by operator.
pub const ALIAS_OF: &[u8] = b"o";
/// First component of the keys of [`Mra`]s.
pub const MRA: &[u8] = b"m";

/// Maximum length of an authorization number in bytes, so that state keys stay within their size
/// limit.
pub const MAX_NUMBER_BYTES: usize = 24;
