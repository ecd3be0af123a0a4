//! The upgrade of a channel to the node's release, and the proposals that await a vote.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A proposal that upgrades the channel to the node's release.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UpgradeDraft {
    /// A reason that names the release.
    pub reason: String,
    /// The list of actions: CBOR in base64. The list is empty if nothing is left to propose. The
    /// node has the modules, so they need no upload.
    pub actions: String,
    /// Descriptions of what the actions leave out, and of the policies that need a review.
    pub notes: Vec<String>,
}

/// An open proposal on which the node's member may vote, and has not voted.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AwaitedVote {
    /// The additional channel that has the proposal; absent for the channel of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// Number of the proposal within its channel.
    pub proposal: u64,
    /// Time at which the proposal expires, Unix time in milliseconds.
    pub expires_ms: u64,
}
