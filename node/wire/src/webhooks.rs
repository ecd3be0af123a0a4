//! The attempts to deliver to a webhook.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One request to a webhook's receiver. The node never shows the receiver's response body.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookAttempt {
    /// Time at which the attempt began, Unix time in milliseconds.
    pub time_ms: u64,
    /// HTTP status of the receiver's response; absent if the receiver did not respond.
    pub status: Option<u16>,
    /// Reason why the receiver did not respond, such as a refused connection.
    pub problem: Option<String>,
    /// Time until the response or the failure, in milliseconds.
    pub duration_ms: u64,
    /// Whether the delivery was a test.
    pub test: bool,
}

impl WebhookAttempt {
    /// Whether the receiver has accepted the delivery.
    pub fn is_accepted(&self) -> bool {
        matches!(self.status, Some(200..300))
    }
}
