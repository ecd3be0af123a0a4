//! The retention periods of members' own records: `/v1/retention`.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// The periods to list, and a period to preview.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RetentionParams {
    /// Only the periods of this type: `control-result`, `reference-data`, `document` or `aeo`. This
    /// member's period then has a `preview`.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub record_type: Option<String>,
    /// With `type`: preview a period of this length, 1 to 1200, instead of the one in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(minimum = 1, maximum = 1200)]
    pub months: Option<u32>,
}

/// A change of a period or of a hold. Exactly one field besides `type` must be present.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RetentionForm {
    /// Type of the records: `control-result`, `reference-data`, `document` or `aeo`.
    #[serde(rename = "type")]
    #[schema(example = "control-result")]
    pub record_type: String,
    /// Length of the period. A new or shorter period is a proposal until a second supervisor sends
    /// the same request, and starts 14 days after that. Any other length applies immediately, and
    /// drops a proposal.
    #[schema(example = 60, minimum = 1, maximum = 1200)]
    pub months: Option<u32>,
    /// `true`: keep the records without a limit from now on.
    pub unlimited: Option<bool>,
    /// Id of a record to keep at this member's nodes beyond its period. The hold is public.
    pub hold: Option<String>,
    /// Id of a held record, which then expires at the next cutoff that it is old enough for.
    pub release: Option<String>,
}

/// The retention periods.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RetentionAnswer {
    /// One entry for each type of this member's records, and then the other members' periods.
    pub periods: Vec<RetentionPeriod>,
}

/// A member's retention period for one type of its own records.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RetentionPeriod {
    /// Id of the member that owns the records.
    pub member: String,
    /// Type of the records.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Length of the period in force; absent if the records stay without a limit.
    pub months: Option<u32>,
    /// A shorter period that two supervisors have approved, and that has not started yet.
    pub approved: Option<PendingPeriod>,
    /// A still shorter period that awaits a second supervisor.
    pub proposed: Option<PendingPeriod>,
    /// The cutoff, as YYYY-MM: the records of earlier months have expired.
    #[schema(example = "2022-01")]
    pub cutoff: Option<String>,
    /// Ledger time of that cutoff, Unix time in milliseconds.
    pub cutoff_ms: Option<u64>,
    /// For this member: why the node does not raise a cutoff that is due.
    pub postponed: Option<String>,
    /// The held records.
    pub holds: Vec<RecordHold>,
    /// The nodes that must erase the expired records, or have done so.
    pub nodes: Vec<ExpiryAtNode>,
    /// For this member, if the request has a `type` or the cutoff is postponed: the next cutoff of
    /// the requested period, or of the one in force.
    pub preview: Option<ExpiryPreview>,
}

/// A period that has not started yet.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PendingPeriod {
    /// Length of the period.
    pub months: u32,
    /// For an approved period: its start, Unix time in milliseconds.
    pub starts_ms: Option<u64>,
    /// For a proposal: the time until which it can be approved, Unix time in milliseconds.
    pub lapses_ms: Option<u64>,
    /// For a proposal: the pseudonym of the supervisor who made it.
    pub proposed_by: Option<String>,
    /// For this member: the period's first cutoff. Absent while the node is still counting.
    pub preview: Option<ExpiryPreview>,
}

/// The records that a coming cutoff would erase.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExpiryPreview {
    /// Length of the period.
    pub months: u32,
    /// Earliest time of the cutoff, Unix time in milliseconds.
    pub due_ms: u64,
    /// The cutoff, as YYYY-MM.
    #[schema(example = "2022-01")]
    pub cutoff: String,
    /// Number of records that would expire.
    pub expiring: u64,
    /// The expiring records, by the year from which their period counts.
    pub years: Vec<ExpiringYear>,
    /// Number of records that would stay only because they are held.
    pub held: u64,
    /// Number of records that are young enough to stay.
    pub staying: u64,
    /// Number of records that have already expired.
    pub expired: u64,
    /// For supervisors and auditors: the ids of the expiring control results that open withholdings
    /// cite. The node postpones the cutoff until each is held, or its grounds are erased.
    pub cited: Vec<String>,
    /// This node's other channels in which the member has no period for the type.
    pub channels_without_period: Vec<String>,
}

/// The expiring records of one year.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExpiringYear {
    /// The year.
    pub year: u32,
    /// Number of records.
    pub records: u64,
}

/// A record that its owner keeps beyond the period.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecordHold {
    /// Id of the record.
    pub id: String,
    /// Ledger time at which the hold began, Unix time in milliseconds.
    pub held_ms: u64,
    /// Ledger time of the release, which applies at the next cutoff.
    pub released_ms: Option<u64>,
}

/// One node's declaration that it has erased expired records.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExpiryAtNode {
    /// Id of the node's member.
    pub member: String,
    /// Id of the node.
    pub node: u64,
    /// Whether the node has yet to declare the newest cutoff. A node of release 0.6 never does.
    pub outstanding: bool,
    /// Whether the node was retired before it declared the newest cutoff. Such a node is not
    /// `outstanding`, but its disk may still have the records.
    pub retired: bool,
    /// The newest cutoff that the node has declared, as YYYY-MM.
    pub cutoff: Option<String>,
    /// Ledger time of that declaration, Unix time in milliseconds.
    pub declared_ms: Option<u64>,
}
