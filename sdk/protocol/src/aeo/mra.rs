//! Mutual recognition arrangements (MRA), with the terms that decide whether a benefit is due.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{AeoType, AsOf, Authorization, Date, SupplyChainRole};
use crate::{hash::Hash, identity::MemberId};

/// Maximum length of an arrangement's id (`[a-z0-9-]`), in bytes.
pub const MAX_MRA_ID_BYTES: usize = 32;

/// The date from which a multilateral arrangement applies between two of its parties.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PairActivation {
    /// The party whose id sorts first.
    #[n(0)]
    pub a: MemberId,
    /// The party whose id sorts second.
    #[n(1)]
    pub b: MemberId,
    /// First day on which the arrangement is in force between the two parties.
    #[n(2)]
    pub from: Date,
}

/// The terms of an arrangement. They never change: different terms need a new arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MraTerms {
    /// Two or more members, sorted, unique.
    #[n(0)]
    pub parties: Vec<MemberId>,
    /// Types that are recognized: sorted, unique, not empty.
    #[n(1)]
    pub types: Vec<AeoType>,
    /// Roles that get benefits: sorted, unique, not empty.
    #[n(2)]
    pub roles: Vec<SupplyChainRole>,
    /// Whether the holder's consent is needed.
    #[n(3)]
    pub needs_consent: bool,
    /// First day of validity.
    #[n(4)]
    pub valid_from: Date,
    /// Last day of validity, if the arrangement has a fixed term.
    #[n(5)]
    pub valid_until: Option<Date>,
    /// Pairs of parties that start later than `valid_from`: sorted by (a, b), unique.
    #[n(6)]
    pub activations: Vec<PairActivation>,
    /// SHA-256 of the legal text.
    #[n(7)]
    pub text: Option<Hash>,
}

/// A party's acceptance.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Acceptance {
    /// The party.
    #[n(0)]
    pub member: MemberId,
    /// Ledger time of recording, Unix time in milliseconds.
    #[n(1)]
    pub accepted_ms: u64,
}

/// A party's departure from an arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Departure {
    /// The party.
    #[n(0)]
    pub member: MemberId,
    /// Effective time of the departure, Unix time in milliseconds; never before `recorded_ms`.
    #[n(1)]
    pub effective_ms: u64,
    /// Ledger time of recording, Unix time in milliseconds.
    #[n(2)]
    pub recorded_ms: u64,
}

/// An arrangement with its acceptances and departures. Also the payload of the events
/// `aeo.mra-proposed`, `aeo.mra-accepted` and `aeo.mra-left`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Mra {
    /// Id of the arrangement.
    #[n(0)]
    pub id: String,
    /// The agreed terms.
    #[n(1)]
    pub terms: MraTerms,
    /// The member that proposed the arrangement, and thereby accepted it.
    #[n(2)]
    pub proposed_by: MemberId,
    /// The acceptances, oldest first.
    #[n(3)]
    pub acceptances: Vec<Acceptance>,
    /// The departures, oldest first.
    #[n(4)]
    pub departures: Vec<Departure>,
}

impl Mra {
    /// Returns when `member` accepted, if that was at or before `as_of.recorded_ms`.
    pub(super) fn accepted_ms(&self, member: &str, as_of: AsOf) -> Option<u64> {
        let acceptance = self.acceptances.iter().find(|it| it.member == member)?;
        (acceptance.accepted_ms <= as_of.recorded_ms).then_some(acceptance.accepted_ms)
    }
}

impl MraTerms {
    /// Whether these terms recognize an authorization: a party granted it, and it has a recognized
    /// type and role.
    pub fn covers(&self, authorization: &Authorization) -> bool {
        let terms = &authorization.terms;
        self.parties.contains(&authorization.member)
            && terms.types.iter().any(|it| self.types.contains(it))
            && terms.roles.iter().any(|it| self.roles.contains(it))
    }
}

/// Arguments of the method `propose-mra`. The caller's member must be a party.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposeMra {
    /// Id of the new arrangement; must be unused.
    #[n(0)]
    pub id: String,
    /// The proposed terms.
    #[n(1)]
    pub terms: MraTerms,
}

/// Arguments of the method `accept-mra`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AcceptMra {
    /// Id of the arrangement.
    #[n(0)]
    pub id: String,
}

/// Arguments of the method `leave-mra`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeaveMra {
    /// Id of the arrangement.
    #[n(0)]
    pub id: String,
    /// Effective time of the departure, Unix time in milliseconds. A past time is replaced by the
    /// time of recording.
    #[n(1)]
    pub effective_ms: u64,
}
