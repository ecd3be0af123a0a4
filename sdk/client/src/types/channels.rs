//! The channels at a node.

use serde::{Deserialize, Serialize};

/// The channels at a node besides `main`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ChannelsAnswer {
    /// By name.
    pub channels: Vec<Channel>,
}

/// A channel besides `main`. Its interface is at `/channels/<name>` of the node's address.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Channel {
    /// Its name.
    pub name: String,
    /// Its genesis hash; absent if it did not start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// Why it did not start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// A change of `main` that an additional channel lacks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChannelDifference {
    /// Name of the channel.
    pub channel: String,
    /// `governance-not-enabled`, `root-key`, `root-key-unsealed`, `admin-key`, `ended-key` or `not-compared`.
    pub code: String,
    /// Id of the key that the channel lacks, or must no longer accept.
    pub key_id: Option<String>,
    /// The difference and its consequence.
    pub message: String,
    /// The commands that resolve the difference.
    pub commands: Vec<String>,
}
