//! Signs and posts one request to a webhook's receiver, and remembers the last attempts.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::{Duration, SystemTime},
};

use parking_lot::Mutex;
use precinto_member::{
    clock::now_ms,
    webhooks::{Store, Webhook, signature},
};
use precinto_wire::webhooks::WebhookAttempt;
use reqwest::{
    Response,
    header::{self, HeaderValue},
};
use serde::Serialize;
use tokio::time::Instant;

use crate::http::{incomplete::MAY_LACK, outbound::Outbound};

/// Number of attempts that the node remembers for each webhook.
const MAX_ATTEMPTS: usize = 5;

/// Longest pause that a receiver can ask for with `Retry-After`.
const LONGEST_REQUESTED_PAUSE: Duration = Duration::from_hours(1);

/// One delivery, which can take several attempts.
pub(super) struct Message {
    id: String,
    body: Vec<u8>,
    /// The value of the header [`MAY_LACK`].
    pub(super) may_lack: Option<HeaderValue>,
    pub(super) is_test: bool,
}

impl Message {
    pub(super) fn new(id: String, body: &impl Serialize) -> Message {
        let body = serde_json::to_vec(body).expect("a delivery's body serializes to JSON");
        Message { id, body, may_lack: None, is_test: false }
    }
}

/// This node's connection to the receivers. Clones share the same attempts.
#[derive(Clone)]
pub(super) struct Receivers {
    client: Outbound,
    /// The last attempts by webhook id, newest first.
    attempts: Arc<Mutex<BTreeMap<String, VecDeque<WebhookAttempt>>>>,
}

impl Receivers {
    pub(super) fn new(client: Outbound) -> Receivers {
        Receivers { client, attempts: Arc::default() }
    }

    /// Posts a message once. Also returns the pause that the receiver requests.
    pub(super) async fn post(
        &self,
        store: &Store,
        webhook: &Webhook,
        Message { id, body, may_lack, is_test }: &Message,
    ) -> (WebhookAttempt, Option<Duration>) {
        let time_ms = now_ms();
        let timestamp_s = time_ms / 1000;
        // Read the secrets on each attempt, so that a retry uses a newly rotated secret.
        let secrets = store.secrets(&webhook.id);
        let signatures = secrets.iter().map(|it| signature::sign(it, id, timestamp_s, body));
        let mut request = self
            .client
            .post(&webhook.url)
            .header(header::CONTENT_TYPE, "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", timestamp_s)
            .header("webhook-signature", Vec::from_iter(signatures).join(" "))
            .body(body.clone());
        if let Some(value) = may_lack {
            request = request.header(MAY_LACK, value);
        }
        let started = Instant::now();
        let response = request.send().await;
        let duration_ms = started.elapsed().as_millis() as u64;
        let requested_pause = response.as_ref().ok().and_then(retry_after);
        let status = response.as_ref().ok().map(|it| it.status().as_u16());
        // Omit the URL, which might hold a secret of the receiver.
        let problem = response.err().map(|error| root_cause(&error.without_url()));
        let attempt = WebhookAttempt { time_ms, status, problem, duration_ms, test: *is_test };
        let mut attempts = self.attempts.lock();
        let attempts = attempts.entry(webhook.id.clone()).or_default();
        attempts.push_front(attempt.clone());
        attempts.truncate(MAX_ATTEMPTS);
        (attempt, requested_pause)
    }

    /// Returns the last attempts for a webhook, newest first.
    pub(super) fn attempts(&self, id: &str) -> Vec<WebhookAttempt> {
        self.attempts.lock().get(id).into_iter().flatten().cloned().collect()
    }

    /// Forgets the attempts of all webhooks except these.
    pub(super) fn retain(&self, webhooks: &[Webhook]) {
        self.attempts.lock().retain(|id, _| webhooks.iter().any(|it| it.id == *id));
    }
}

/// Returns the pause that the `Retry-After` header requests. The header may contain seconds or an
/// HTTP date.
fn retry_after(response: &Response) -> Option<Duration> {
    let text = response.headers().get(header::RETRY_AFTER)?.to_str().ok()?;
    let time_until_date =
        || httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).ok();
    let pause = text.parse().map(Duration::from_secs).ok().or_else(time_until_date)?;
    Some(pause.min(LONGEST_REQUESTED_PAUSE))
}

/// Returns an error's innermost cause, such as "connection refused". The outer ones name only the
/// layers of the HTTP client.
fn root_cause(mut error: &dyn std::error::Error) -> String {
    while let Some(cause) = error.source() {
        error = cause;
    }
    error.to_string()
}
