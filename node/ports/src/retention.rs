//! The retention periods of members' own records, as `RecordsPort` reports and changes them.

use std::collections::BTreeMap;

use precinto_protocol::{
    agreements::retention::{ExpiryDeclaration, Hold, Retention, SetHold, SetPeriod},
    identity::{MemberId, NodeId},
    records::Month,
};

/// One member's retention period for one type, with its holds and declarations.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RetentionState {
    /// The period as it is now.
    pub retention: Retention,
    /// The holds that are not released, or whose release no cutoff has applied yet.
    pub holds: Vec<Hold>,
    /// The nodes that must carry out the cutoffs, or have done so. Empty before the first cutoff.
    pub nodes: Vec<ExpiryProgress>,
}

/// One node's progress in erasing an owner's expired records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ExpiryProgress {
    /// The node's member.
    pub member: MemberId,
    /// The node.
    pub node: NodeId,
    /// Whether the node is retired, and so can declare nothing.
    pub is_retired: bool,
    /// The node's newest declaration.
    pub declaration: Option<ExpiryDeclaration>,
}

/// The numbers of this member's records of one type.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RecordAges {
    /// The records that are neither expired nor held, by the month from which their period counts.
    pub by_month: BTreeMap<Month, u64>,
    /// The held records, by that month.
    pub held_by_month: BTreeMap<Month, u64>,
    /// The details of authorizations without an end.
    pub endless: u64,
    /// The records that have expired.
    pub expired: u64,
}

/// A supervisor's change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RetentionChange {
    /// A proposal, an approval or a change of a period.
    Period(SetPeriod),
    /// A hold or its release.
    Hold(SetHold),
}
