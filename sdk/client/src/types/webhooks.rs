//! Webhooks.

use serde::{Deserialize, Serialize};

/// The filter that determines which events a webhook receives.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct WebhookFilter {
    /// Topics such as `aeo.suspended`, or prefixes that end with a dot, such as `aeo.`; all topics
    /// if empty.
    pub topics: Vec<String>,
    /// Deprecated: use the feed. If true, the webhook reports the records that the node receives
    /// from other members, instead of ledger events.
    pub received: bool,
}

/// A webhook that was added.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewWebhook {
    /// Id of the webhook.
    pub id: String,
    /// The secret with which the node signs deliveries (Standard Webhooks, `v1`).
    pub secret: String,
    /// Position of the first event to be delivered.
    pub cursor: String,
}

/// The new secret of a webhook.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WebhookSecret {
    /// The secret, which the node returns only once.
    pub secret: String,
    /// Time at which the node stops signing with the old secret, Unix time in milliseconds.
    pub previous_until_ms: u64,
}

/// All webhooks of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WebhooksAnswer {
    /// The webhooks, sorted by id.
    pub webhooks: Vec<Webhook>,
}

/// A webhook with its delivery status.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Webhook {
    /// Id of the webhook.
    pub id: String,
    /// The URL to which events are posted.
    pub url: String,
    /// Topics; all if empty.
    pub topics: Vec<String>,
    /// Deprecated: use the feed. Whether the webhook reports received records instead of ledger
    /// events.
    pub received: bool,
    /// Time of creation, Unix time in milliseconds.
    pub created_ms: u64,
    /// Delivery position: every earlier event was delivered or filtered out. The value is `feed` if
    /// the webhook delivers the feed instead of events.
    pub cursor: String,
    /// Time of the last successful delivery since the node started, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivered_ms: Option<u64>,
    /// Number of failed deliveries since the last successful one.
    pub failures: u32,
    /// The reason why the last delivery failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}
