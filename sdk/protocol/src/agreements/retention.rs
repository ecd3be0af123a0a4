//! The retention periods that a member sets for its own records.
//!
//! A period erases nothing by itself. Once a month, the owner's node calls [`EXPIRE`], and the
//! contract raises the type's [`Cutoff`] as far as the period allows at that ledger time. Each node
//! then erases the records that the cutoff covers, and declares that with [`DECLARE`].

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::{
    aeo::{DAY_MS, Date, Person, pending::PENDING_FOR_MS},
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
    records::{Month, RecordId},
};

/// First component of the keys (owner, record type) of [`Retention`]s.
pub const RETENTION: &[u8] = b"p";
/// First component of the keys (owner, record type, month) of [`Cutoff`]s.
pub const CUTOFF: &[u8] = b"u";
/// First component of the keys (owner, record type, record id) of [`Hold`]s.
pub const HOLD: &[u8] = b"k";
/// First component of the keys (owner, commitment) of [`ValidityEnd`]s.
pub const VALIDITY: &[u8] = b"v";
/// First component of the keys (owner, record type, holder, node) of each node's last
/// [`ExpiryDeclaration`].
pub const DECLARED: &[u8] = b"g";
/// First component of the keys (owner, record type, holder, node, month) of all
/// [`ExpiryDeclaration`]s.
pub const DECLARED_EVER: &[u8] = b"j";

/// The method whose arguments are [`SetPeriod`].
pub const SET_PERIOD: &str = "retain";
/// The method whose arguments are [`SetHold`].
pub const SET_HOLD: &str = "hold";
/// The method whose arguments are [`ValidityEnds`].
pub const DATE_DOCUMENTS: &str = "date-documents";
/// The method whose arguments are [`Expire`].
pub const EXPIRE: &str = "expire";
/// The method whose arguments are an [`ExpiryDeclaration`].
pub const DECLARE: &str = "destroyed-expired";

/// Topic of the event for a proposed, approved or changed period. The payload is a [`Retention`].
pub const PERIOD_TOPIC: &str = "agreements.retention-changed";
/// Topic of the event for a raised cutoff. The payload is a [`Retention`].
pub const EXPIRED_TOPIC: &str = "agreements.records-expired";
/// Topic of the event for a hold or its release. The payload is a [`Hold`].
pub const HOLD_TOPIC: &str = "agreements.hold-changed";
/// Topic of the event for an [`ExpiryDeclaration`].
pub const DECLARED_TOPIC: &str = "agreements.expired-destroyed";

/// The types of record that can have a retention period.
pub const EXPIRING_TYPES: [RecordType; 4] =
    [RecordType::Aeo, RecordType::ControlResult, RecordType::ReferenceData, RecordType::Document];

/// Longest retention period, in months.
pub const MAX_MONTHS: u32 = 1200;

/// Time between the approval of a new or shorter period and its start.
pub const WAITING_MS: u64 = 14 * DAY_MS;

/// Maximum number of documents in one call of [`DATE_DOCUMENTS`].
pub const MAX_DATED: usize = 200;

/// A member's retention period for one type of its own records.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct Retention {
    /// The member that owns the records.
    #[n(0)]
    pub owner: MemberId,
    /// The type of the records.
    #[n(1)]
    pub record_type: RecordType,
    /// The period, unless `approved` has started since: see [`Retention::settled`].
    #[n(2)]
    pub months: Option<u32>,
    /// A shorter period that two supervisors have approved.
    #[n(3)]
    pub approved: Option<ApprovedPeriod>,
    /// A still shorter period that awaits a second supervisor.
    #[n(4)]
    pub proposed: Option<ProposedPeriod>,
    /// The newest cutoff.
    #[n(5)]
    pub cutoff: Option<Cutoff>,
}

/// A period that starts after the waiting time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ApprovedPeriod {
    /// Length of the period.
    #[n(0)]
    pub months: u32,
    /// Ledger time at which the period starts.
    #[n(1)]
    pub starts_ms: u64,
}

/// A period that one supervisor has proposed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposedPeriod {
    /// Length of the period.
    #[n(0)]
    pub months: u32,
    /// The supervisor.
    #[n(1)]
    pub by: Person,
    /// Ledger time of the proposal.
    #[n(2)]
    pub proposed_ms: u64,
}

impl ProposedPeriod {
    /// Returns the ledger time from which the proposal can no longer be approved.
    pub fn lapses_ms(&self) -> u64 {
        self.proposed_ms.saturating_add(PENDING_FOR_MS)
    }
}

/// The expiry of all records whose month precedes `month`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Cutoff {
    /// The first month whose records stay.
    #[n(0)]
    pub month: Month,
    /// Ledger time at which the cutoff was raised to `month`.
    #[n(1)]
    pub time_ms: u64,
}

/// Returns the cutoff that a period allows at a time. A record stays for its own month, and for
/// `months` whole months after it.
pub fn cutoff_month(months: u32, time_ms: u64) -> Month {
    Month(Month::of(Date::of_ms(time_ms)).0.saturating_sub(months))
}

impl Retention {
    /// Creates the state of a type that has never had a period.
    pub fn new(owner: MemberId, record_type: RecordType) -> Retention {
        Retention { owner, record_type, months: None, approved: None, proposed: None, cutoff: None }
    }

    /// Returns the state at a later time: an approved period may have started, and a proposal may
    /// have lapsed.
    pub fn settled(mut self, time_ms: u64) -> Retention {
        if let Some(started) = self.approved.take_if(|it| it.starts_ms <= time_ms) {
            self.months = Some(started.months);
        }
        self.proposed.take_if(|it| it.lapses_ms() <= time_ms);
        self
    }

    /// Whether a period would keep records for less time than two supervisors have approved.
    pub fn is_shortened_by(&self, months: u32) -> bool {
        self.approved.map(|it| it.months).or(self.months).is_none_or(|it| months < it)
    }

    /// Returns the month to which the cutoff can be raised at a time; `None` if it cannot rise.
    pub fn due_cutoff(&self, time_ms: u64) -> Option<Month> {
        let month = cutoff_month(self.clone().settled(time_ms).months?, time_ms);
        self.cutoff.is_none_or(|it| it.month < month).then_some(month)
    }
}

/// Sets the period for the caller's member. A new or shorter period needs the same call by two
/// persons. Any other call applies immediately, and drops a proposal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetPeriod {
    /// The type of the records.
    #[n(0)]
    pub record_type: RecordType,
    /// 1 to [`MAX_MONTHS`]; `None` keeps the records without a limit.
    #[n(1)]
    pub months: Option<u32>,
}

/// Raises a cutoff of the caller's member.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Expire {
    /// The type of the records.
    #[n(0)]
    pub record_type: RecordType,
    /// The new cutoff. The contract rejects a month that the period does not allow.
    #[n(1)]
    pub month: Month,
}

/// Holds a record of the caller's member, or releases it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetHold {
    /// The record's type.
    #[n(0)]
    pub record_type: RecordType,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// `false` releases the record.
    #[n(2)]
    pub is_held: bool,
}

/// A hold, which keeps a record at its owner's nodes beyond the retention period.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Hold {
    /// The record.
    #[n(0)]
    pub record: super::RecordRef,
    /// Ledger time at which the hold began.
    #[n(1)]
    pub held_ms: u64,
    /// Ledger time of the release.
    #[n(2)]
    pub released_ms: Option<u64>,
}

impl Hold {
    /// Whether the hold protects the record from a cutoff.
    pub fn covers(&self, cutoff: &Cutoff) -> bool {
        self.held_ms <= cutoff.time_ms && self.released_ms.is_none_or(|it| cutoff.time_ms < it)
    }
}

/// The last months of validity of trade documents of the caller's member: up to [`MAX_DATED`]
/// commitments, each with its month. Only the private record has that month, but every node needs
/// it to apply a cutoff.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(transparent)]
pub struct ValidityEnds(#[n(0)] pub Vec<(Hash, Month)>);

/// The month in which a trade document's validity ends. The first entry for a commitment is final.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ValidityEnd {
    /// The month.
    #[n(0)]
    pub month: Month,
    /// Ledger time of the entry. Earlier cutoffs ignore the entry.
    #[n(1)]
    pub recorded_ms: u64,
}

/// A node's declaration that it has erased all records that expired up to a cutoff.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExpiryDeclaration {
    /// The member that owns the records.
    #[n(0)]
    pub owner: MemberId,
    /// The type of the records.
    #[n(1)]
    pub record_type: RecordType,
    /// The month of the cutoff.
    #[n(2)]
    pub cutoff: Month,
    /// The member that held the copies.
    #[n(3)]
    pub holder: MemberId,
    /// The node that held the copies, as stated by its member.
    #[n(4)]
    pub node: NodeId,
    /// Ledger time of the declaration; 0 in a call.
    #[n(5)]
    pub declared_ms: u64,
}
