//! Calls, state and events of the `agreements` contract, which records the terms on which members
//! share records, the orders and declarations of erasure, and the root hashes of access reports.
//!
//! The terms of an [`Agreement`] never change: different terms need a new agreement, which may
//! replace the old one. An agreement is in force between two parties once both have signed it, and
//! until one of them suspends or leaves it. [`granted`] decides from all agreements between two
//! members which records one may receive from the other.
//!
//! # State
//! The keys and their values:
//! * ([`AGREEMENT`], id): the current state of the [`Agreement`].
//! * (`x`, id): the agreement's annex, if it has one.
//! * ([`HISTORY`], id): record log of the agreement's states, one entry per change.
//! * ([`INITIALS`], id, member): the [`Person`](crate::aeo::Person) who last initialled the
//!   agreement, that is, gave the first of the two signatures of four-eyes approval.
//! * ([`DESTROYED`], owner, record type, record id, holder, node): [`Destruction`]; one prefix
//!   covers all holders.
//! * ([`REPLACED`], owner, record type, record id): the last [`EraseReplaced`].
//! * ([`REPLACED_DESTROYED`], owner, record type, record id, holder, node): the node's last
//!   [`ReplacedDestroyed`].
//! * ([`COPIES`], holder, owner, record): the last [`EraseCopies`]; `record` is the type and the
//!   id, or `*`.
//! * ([`READING`], member, node): record log of [`Reading`]s (the root hashes of access reports),
//!   one entry per period.
//! * `p`, `u`, `k`, `v`, `g` and `j`: the retention periods of members' own records, with their
//!   cutoffs, holds, ends of validity and declarations.

#[doc(hidden)]
pub mod annex;
pub mod copy;
pub mod destruction;
pub mod erasure;
pub mod grant;
pub mod query;
pub mod reading;
#[doc(hidden)]
pub mod retention;
pub mod terms;

pub use copy::{CopyFacts, CopyState};
pub use destruction::{Destroyed, Destruction, RecordRef};
pub use erasure::{EraseCopies, EraseReplaced, ReplacedDestroyed};
pub use grant::{Asked, Grant, Obstacle, ScopeFacts, binds_all, covering, granted, retention_end};
pub use query::{AgreementPage, AgreementQuery, ListQuery};
pub use reading::{Reading, ReadingList, Reads, ToldList};
pub use terms::{Onward, Purpose, Share, Terms};

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use crate::identity::MemberId;

/// Name of the contract.
pub const CONTRACT: &str = "agreements";
/// First component of the keys of [`Agreement`]s.
pub const AGREEMENT: &[u8] = b"a";
/// First component of the keys of the record logs of [`Agreement`]s.
pub const HISTORY: &[u8] = b"h";
/// First component of the keys that store who initialled an [`Agreement`].
pub const INITIALS: &[u8] = b"i";
/// First component of the keys of [`Destruction`]s.
pub const DESTROYED: &[u8] = b"d";
/// First component of the keys of [`EraseReplaced`] orders.
pub const REPLACED: &[u8] = b"e";
/// First component of the keys of [`ReplacedDestroyed`] declarations.
pub const REPLACED_DESTROYED: &[u8] = b"f";
/// First component of the keys of [`EraseCopies`] orders.
pub const COPIES: &[u8] = b"c";
/// First component of the keys of the record logs of [`Reading`]s.
pub const READING: &[u8] = b"r";

/// Maximum length of an agreement's id (`[a-z0-9-]`), in bytes.
pub const MAX_ID_BYTES: usize = 32;

/// An agreement and the state of each party. Also the payload of the events `agreements.proposed`,
/// `.initialled`, `.signed`, `.suspended`, `.resumed` and `.left`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Agreement {
    /// Id of the agreement.
    #[n(0)]
    pub id: String,
    /// The agreed terms.
    #[n(1)]
    pub terms: Terms,
    /// The parties: two or more, sorted by member, unique.
    #[n(2)]
    pub parties: Vec<Party>,
}

/// A member's state in an agreement. Times are ledger time, Unix time in milliseconds.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Party {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Time of the member's signature; `None` until the member signs.
    #[n(1)]
    pub signed_ms: Option<u64>,
    /// Start of the member's current suspension of the agreement, if any.
    #[n(2)]
    pub suspended_ms: Option<u64>,
    /// Time at which the member left the agreement. Leaving is permanent.
    #[n(3)]
    pub left_ms: Option<u64>,
    /// Time at which the first person initialled the agreement under [four-eyes
    /// approval](Terms::two_persons). Reset to `None` when the second person signs.
    #[n(4)]
    pub initialled_ms: Option<u64>,
}

impl Party {
    /// Creates a party that has not yet initialled or signed.
    pub fn new(member: MemberId) -> Party {
        Party { member, signed_ms: None, suspended_ms: None, left_ms: None, initialled_ms: None }
    }
}

/// Arguments of the method `propose`. The caller's member must be a party. Proposing also signs the
/// agreement for that member, or initials it if the terms require four-eyes approval.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Propose {
    /// Id of the new agreement; must be unused.
    #[n(0)]
    pub id: String,
    /// The members that are to sign: sorted, unique.
    #[n(1)]
    pub parties: Vec<MemberId>,
    /// The proposed terms.
    #[n(2)]
    pub terms: Terms,
}

/// Arguments of the methods `sign`, `suspend`, `resume` and `leave`, which apply immediately to the
/// caller's member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Change {
    /// The agreement's id.
    #[n(0)]
    pub id: String,
}
