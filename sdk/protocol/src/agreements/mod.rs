//! Calls, state and events of the contract `agreements`: who gives which records to whom, who has destroyed
//! what had to be destroyed, and roots of who read what.
//!
//! An [`Agreement`] has terms, which never change: other terms are another agreement, which may replace this one.
//! It is in force between two of its parties once both have signed it, and until one of them suspends or leaves
//! it. What a member may have of another's records follows from all agreements between the two: [`granted`].
//!
//! # State
//! | key | value |
//! |---|---|
//! | ([`AGREEMENT`], id) | the [`Agreement`] as it stands |
//! | ([`HISTORY`], id) | record log of the same, one entry per change |
//! | ([`INITIALS`], id, member) | the [`Person`](crate::aeo::Person) who has initialled it last |
//! | ([`DESTROYED`], owner, record type, record id, holder, node) | [`Destruction`]: one provable prefix for all holders of a record |
//! | ([`REPLACED`], owner, record type, record id) | the last [`EraseReplaced`] |
//! | ([`REPLACED_DESTROYED`], owner, record type, record id, holder, node) | the node's last [`ReplacedDestroyed`] |
//! | ([`COPIES`], holder, owner, record) | the last [`EraseCopies`]; `record` is the type and the id, or `*` |
//! | ([`READING`], member, node) | record log of [`Reading`]s: one entry per period |

pub mod copy;
pub mod destruction;
pub mod erasure;
pub mod grant;
pub mod query;
pub mod reading;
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
/// First component of the keys of those who have initialled an [`Agreement`].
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

/// An agreement's id `[a-z0-9-]`, at most this many bytes.
pub const MAX_ID_BYTES: usize = 32;

/// An agreement with how its parties stand to it. Also the payload of the events `agreements.proposed`, `.initialled`,
/// `.signed`, `.suspended`, `.resumed` and `.left`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Agreement {
    /// Its id.
    #[n(0)]
    pub id: String,
    /// What was agreed.
    #[n(1)]
    pub terms: Terms,
    /// Two or more, sorted by member, each once.
    #[n(2)]
    pub parties: Vec<Party>,
}

/// How a member stands to an agreement. Times are ledger time, milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Party {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Since when it is bound; `None` before it signs.
    #[n(1)]
    pub signed_ms: Option<u64>,
    /// Since when it suspends the agreement, if it does.
    #[n(2)]
    pub suspended_ms: Option<u64>,
    /// When it left the agreement, for ever.
    #[n(3)]
    pub left_ms: Option<u64>,
    /// When the first of [two persons](Terms::two_persons) initialled it; `None` again once the second one has signed.
    #[n(4)]
    pub initialled_ms: Option<u64>,
}

impl Party {
    /// A member that has done nothing yet.
    pub fn new(member: MemberId) -> Party {
        Party { member, signed_ms: None, suspended_ms: None, left_ms: None, initialled_ms: None }
    }
}

/// Method `propose`: arguments. The caller's member is a party, and signs by proposing.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Propose {
    /// A new id.
    #[n(0)]
    pub id: String,
    /// Who is to sign: sorted, unique.
    #[n(1)]
    pub parties: Vec<MemberId>,
    /// What is proposed.
    #[n(2)]
    pub terms: Terms,
}

/// Methods `sign`, `suspend`, `resume` and `leave`: arguments. The caller's member does it, with immediate effect.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Change {
    /// The agreement's id.
    #[n(0)]
    pub id: String,
}
