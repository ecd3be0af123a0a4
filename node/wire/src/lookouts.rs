//! The firms, containers, vehicles and vessels that a member wants stopped: `/v1/lookouts`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A firm, a container, a vehicle or a vessel that the member wants stopped. Only the member's own
/// nodes store it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct Lookout {
    /// Id of the lookout.
    pub id: String,
    /// `container`, `plate`, `vessel`, or the scheme of a firm's identifier.
    #[schema(example = "container")]
    pub scheme: String,
    /// The number or the vessel's name, in upper case and without separators. For a firm, the
    /// identifier of its head office.
    #[schema(example = "CSQU3054383")]
    pub identifier: String,
    /// The country of a plate; absent if the lookout covers the plate in every country.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    /// The reason, for the officer who stops the consignment.
    pub reason: String,
    /// The account that set the lookout.
    pub author: String,
    /// Time at which the lookout was set, Unix time in milliseconds.
    pub set_ms: u64,
    /// Last moment at which the lookout applies, Unix time in milliseconds.
    pub until_ms: u64,
}

/// The member's lookouts.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LookoutsAnswer {
    /// The lookouts in force, the newest first.
    pub lookouts: Vec<Lookout>,
    /// Ids of the lookouts that this node cannot decrypt. The node screens nothing until it has the
    /// key of the sibling that set them, or until they are ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub unreadable: Vec<String>,
}

/// A lookout to set, or to end.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LookoutForm {
    /// `container`, `plate`, `vessel`, or the scheme of a firm's identifier. Required to set a
    /// lookout.
    #[schema(example = "container")]
    pub scheme: Option<String>,
    /// The container's number, the plate, the vessel's IMO number or name, or the firm's
    /// identifier. Required to set a lookout.
    #[schema(example = "CSQU3054383")]
    pub identifier: Option<String>,
    /// For a plate: its country, as a code or a name. Without it, the lookout covers the plate in
    /// every country.
    pub country: Option<String>,
    /// The reason: up to 200 characters. Required to set a lookout.
    pub reason: Option<String>,
    /// The end, at most 366 days ahead: a date (its last millisecond in UTC) or an RFC 3339 time.
    /// Without it, the lookout ends after 90 days, or with the lookout that it replaces if that is
    /// later.
    pub until: Option<String>,
    /// In place of all other fields: the id of a lookout to end now.
    pub end: Option<String>,
}

/// The change of the lookouts.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LookoutChange {
    /// The new lookout; absent if the request only ended one.
    pub lookout: Option<Lookout>,
    /// Ids of the lookouts that the request ended or replaced.
    pub ended: Vec<String>,
}

/// A lookout that applies to a consignment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct MatchedLookout {
    /// The lookout.
    #[serde(flatten)]
    pub lookout: Lookout,
    /// `container`, `plate`, `vessel`, or the roles that the firm has in the declaration. Empty for
    /// a firm in a list.
    pub matched: Vec<String>,
}
