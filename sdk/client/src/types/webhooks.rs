//! Webhooks.

use serde::{Deserialize, Serialize};

/// What a webhook is told.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct WebhookFilter {
    /// Topics such as `aeo.suspended`, or beginnings that end with a full stop such as `aeo.`; all if empty.
    pub topics: Vec<String>,
    /// Instead of the ledger's events: private records of other members that have come to the node.
    pub received: bool,
}

/// A webhook that was added.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewWebhook {
    /// Its id.
    pub id: String,
    /// What deliveries are signed with (Standard Webhooks, `v1`).
    pub secret: String,
    /// The first event that is delivered.
    pub cursor: String,
}

/// The new secret of a webhook.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WebhookSecret {
    /// The secret, which the node returns only once.
    pub secret: String,
    /// Time at which the replaced secret stops signing, Unix time in milliseconds.
    pub previous_until_ms: u64,
}

/// All webhooks of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WebhooksAnswer {
    /// By id.
    pub webhooks: Vec<Webhook>,
}

/// A webhook and how its deliveries fare.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Webhook {
    /// Its id.
    pub id: String,
    /// Where events are posted.
    pub url: String,
    /// Topics; all if empty.
    pub topics: Vec<String>,
    /// Whether it is told of records that have come, instead of the ledger's events.
    pub received: bool,
    /// When it was added, milliseconds since 1970.
    pub created_ms: u64,
    /// Everything before this was delivered, or not wanted.
    pub cursor: String,
    /// When the last delivery arrived since the node started, milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivered_ms: Option<u64>,
    /// Failed deliveries since the last one that arrived.
    pub failures: u32,
    /// Why the last one failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}
