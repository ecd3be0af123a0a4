//! The channels at a node.

use serde::{Deserialize, Serialize};

/// A node's channels other than `main`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ChannelsAnswer {
    /// The channels, sorted by name.
    pub channels: Vec<Channel>,
}

/// An additional channel. Its HTTP API is at `/channels/<name>` under the node's address.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Channel {
    /// Name of the channel.
    pub name: String,
    /// The channel's genesis hash; absent if the channel failed to start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The reason why the channel failed to start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// A change that was made in the channel `main`, but not in an additional channel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChannelDifference {
    /// Name of the channel.
    pub channel: String,
    /// `governance-not-enabled`, `root-key`, `root-key-unsealed`, `admin-key`, `ended-key` or
    /// `not-compared`.
    pub code: String,
    /// Id of the key that the channel lacks, or must no longer accept.
    pub key_id: Option<String>,
    /// The difference and its consequence.
    pub message: String,
    /// The commands that resolve the difference.
    pub commands: Vec<String>,
}
