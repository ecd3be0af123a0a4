//! Webhooks: the node posts notifications to a national system.
//!
//! A webhook has a URL and one of three sources: the ledger's events of chosen topics, the arrivals
//! of private records ([`EventSource::Received`]), or the feed ([`pages`]). Each webhook has a task
//! that reads events from its cursor and posts up to 64 in one signed request ([`signature`]). The
//! cursor moves only after a response with a status of 200 to 299, and is on disk before the next
//! delivery. Each event therefore arrives at least once and in order: after a crash, a delivery is
//! repeated with the same id and the same events.
//!
//! Only one delivery is queued. While a receiver is down, its events stay on the ledger, and are
//! sent when it responds again. Events that this node lacks because it started from a snapshot are
//! reported as `missed`.

mod delivery;
mod pages;
mod signature;
mod store;

use std::{
    collections::BTreeMap,
    path::Path,
    sync::{Arc, OnceLock},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{task::AbortHandle, time::Instant};

use crate::{
    FileKey,
    access::audit::Trail,
    clock::now_ms,
    codes,
    error::ApiError,
    event_source::EventSource,
    feed::StateFeed,
    http::{limits::MAX_WEBHOOKS, outbound::Outbound},
    ports::{
        port::{Cursor, NodePort},
        records::RecordsPort,
    },
};
pub(crate) use delivery::DeliveryState;
use delivery::{Delivery, Progress};
pub(crate) use store::{FeedOptions, Webhook};
use store::{Store, StoreError};

/// The problem that is reported for a webhook after its receiver has returned 410 Gone.
const GONE_PROBLEM: &str = "disabled, because the receiver returned 410 Gone; remove the webhook, \
                    or add it again from its next event";

/// The node reports a failing receiver only after this time, which allows the receiver to restart.
const FAILURE_GRACE_PERIOD: Duration = Duration::from_secs(3 * 60);

/// The reason why the webhooks cannot be started.
#[derive(Debug, thiserror::Error)]
pub enum WebhooksError {
    /// The webhooks file cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The HTTP client cannot be created.
    #[error("failed to create the HTTP client for webhooks: {0}")]
    Client(#[from] reqwest::Error),
}

/// All webhooks of a node. Dropping it stops them.
pub struct Webhooks {
    node: Arc<dyn NodePort>,
    records: Arc<dyn RecordsPort>,
    client: Outbound,
    store: Arc<Store>,
    running: Mutex<BTreeMap<String, DeliveryTask>>,
    /// The feed and the audit trail, once [`Webhooks::start_feed_deliveries`] has supplied them.
    feed_and_trail: OnceLock<(Arc<StateFeed>, Trail)>,
}

struct DeliveryTask {
    progress: Arc<Progress>,
    task: AbortHandle,
}

impl Drop for DeliveryTask {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A webhook with the state of its deliveries.
pub(crate) struct WebhookView {
    pub(crate) webhook: Webhook,
    pub(crate) state: DeliveryState,
}

impl WebhookView {
    fn problem(&self, now: Instant) -> Option<String> {
        let WebhookView { webhook, state } = self;
        let is_failing =
            state.receiver_failing_since.is_some_and(|it| now >= it + FAILURE_GRACE_PERIOD);
        let cause = state.problem.as_ref().filter(|_| is_failing || webhook.gone_ms.is_some())?;
        // Show only the URL's origin: every account can read the problems, and the rest of the URL
        // may contain a secret.
        let receiver =
            reqwest::Url::parse(&webhook.url).map(|it| it.origin().ascii_serialization());
        Some(format!("webhook {} to {}: {cause}", webhook.id, receiver.unwrap_or_default()))
    }
}

impl Webhooks {
    /// Reads the webhooks from `file`, if it exists, and resumes their deliveries.
    ///
    /// # Errors
    /// If the file is damaged, or other users can read it.
    pub fn open(
        file: &Path,
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
    ) -> Result<Webhooks, WebhooksError> {
        Self::open_with(file, None, node, records, Outbound::new()?)
    }

    /// Opens the webhooks as [`Webhooks::open`] does, encrypts their file with `key`, and delivers
    /// with `client`.
    ///
    /// # Errors
    /// If the file is damaged or may be read by others.
    pub fn open_with(
        file: &Path,
        key: Option<FileKey>,
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
        client: Outbound,
    ) -> Result<Webhooks, WebhooksError> {
        let store = Arc::new(Store::open(file, key)?);
        let running = Mutex::default();
        let webhooks =
            Webhooks { node, records, client, store, running, feed_and_trail: OnceLock::new() };
        for mut webhook in webhooks.store.all().into_iter().filter(|it| it.feed.is_none()) {
            // A delivery that the restart interrupted must be repeated with the same events. If no
            // end position is stored, that delivery had only one event, so limit the first delivery
            // to one event.
            webhook.sending_until.get_or_insert(webhook.cursor);
            webhooks.start(&webhook);
        }
        Ok(webhooks)
    }

    /// Starts the webhooks that deliver the feed. The API calls this after it has created the feed.
    pub(crate) fn start_feed_deliveries(&self, feed: Arc<StateFeed>, trail: Trail) {
        self.feed_and_trail.get_or_init(|| (feed, trail));
        self.store.all().iter().filter(|it| it.feed.is_some()).for_each(|it| self.start(it));
    }

    /// Adds a webhook. Its deliveries start at `from`, or by default at the next block.
    pub(crate) fn add(
        &self,
        url: reqwest::Url,
        (topics, received, feed): (Vec<String>, bool, Option<FeedOptions>),
        from: Option<Cursor>,
    ) -> Result<Webhook, ApiError> {
        let webhook = Webhook {
            id: hex::encode(signature::random::<8>()),
            url: url.into(),
            topics,
            received,
            feed,
            secret: signature::new_secret(),
            previous: None,
            created_ms: now_ms(),
            cursor: from.unwrap_or_else(|| self.event_source(received).end_cursor()),
            sending_until: None,
            gone_ms: None,
        };
        if !self.store.add(&webhook, MAX_WEBHOOKS).map_err(storage_error)? {
            let detail = format!("this node already has the maximum of {MAX_WEBHOOKS} webhooks");
            return Err(ApiError::new(codes::TOO_MANY_WEBHOOKS, detail));
        }
        self.start(&webhook);
        Ok(webhook)
    }

    /// Removes a webhook, and aborts a delivery in progress.
    pub(crate) fn remove(&self, id: &str) -> Result<(), ApiError> {
        self.running.lock().remove(id);
        if self.store.remove(id).map_err(storage_error)? {
            return Ok(());
        }
        Err(unknown_webhook(id))
    }

    /// Returns a new secret for a webhook. Until `until_ms`, deliveries are also signed with the
    /// old secret.
    pub(crate) fn rotate_secret(&self, id: &str, until_ms: u64) -> Result<String, ApiError> {
        let secret = signature::new_secret();
        let exists = self.store.rotate_secret(id, &secret, until_ms).map_err(storage_error)?;
        if exists { Ok(secret) } else { Err(unknown_webhook(id)) }
    }

    /// Returns all webhooks, sorted by id.
    pub(crate) fn all(&self) -> Vec<WebhookView> {
        let running = self.running.lock();
        let view = |webhook: Webhook| {
            let running = running.get(&webhook.id);
            let mut state = running.map(|it| it.progress.state()).unwrap_or_default();
            if webhook.gone_ms.is_some() {
                state.failures = state.failures.max(1);
                state.problem = Some(GONE_PROBLEM.into());
            }
            WebhookView { webhook, state }
        };
        self.store.all().into_iter().map(view).collect()
    }

    /// Describes the webhooks that are disabled, or whose receiver has failed for some minutes.
    pub(crate) fn problem(&self) -> Option<String> {
        let problems =
            Vec::from_iter(self.all().iter().filter_map(|it| it.problem(Instant::now())));
        (!problems.is_empty()).then(|| problems.join(". "))
    }

    fn start(&self, webhook: &Webhook) {
        if webhook.gone_ms.is_some() {
            return;
        }
        let progress = Arc::new(Progress::default());
        let delivery = Delivery::new(
            webhook,
            (self.node.channel(), self.event_source(webhook.received)),
            self.client.clone(),
            self.store.clone(),
            progress.clone(),
        );
        let task = tokio::spawn(
            delivery.run(self.feed_and_trail.get().filter(|_| webhook.feed.is_some()).cloned()),
        )
        .abort_handle();
        self.running.lock().insert(webhook.id.clone(), DeliveryTask { progress, task });
    }

    fn event_source(&self, received: bool) -> EventSource {
        match received {
            true => EventSource::Received(self.records.clone()),
            false => EventSource::Ledger(self.node.clone()),
        }
    }
}

fn unknown_webhook(id: &str) -> ApiError {
    ApiError::new(codes::UNKNOWN_WEBHOOK, format!("no webhook has the id {id:?}"))
}

fn storage_error(error: StoreError) -> ApiError {
    tracing::error!(%error, "failed to store the webhooks");
    ApiError::new(codes::INTERNAL, "the node failed to store its webhooks")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn webhook() -> Webhook {
        let stored = serde_json::json!({
            "id": "1", "url": "https://risk.example/hook?token=secret", "topics": [],
            "secret": signature::new_secret(), "created_ms": 0, "cursor": "1-0",
        });
        serde_json::from_value(stored).unwrap()
    }

    #[test]
    fn a_failing_receiver_is_reported_after_the_grace_period_until_a_delivery_succeeds() {
        let progress = Progress::default();
        let problem =
            |now| WebhookView { webhook: webhook(), state: progress.state() }.problem(now);
        progress.record_receiver_failure("first".into());
        let after_grace_period = Instant::now() + FAILURE_GRACE_PERIOD;
        progress.record_receiver_failure("the receiver returned 401".into());
        assert_eq!(problem(Instant::now()), None);
        assert_eq!(
            problem(after_grace_period).unwrap(),
            "webhook 1 to https://risk.example: the receiver returned 401"
        );
        progress.record_success();
        assert_eq!(problem(after_grace_period), None);
    }

    #[test]
    fn an_encrypted_file_shows_no_secret_and_needs_its_key() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("webhooks.json");
        let webhook = webhook();
        let open = |key: Option<u8>| Store::open(&file, key.map(|it| FileKey::new(&[it; 32])));
        open(Some(1)).unwrap().add(&webhook, 1).unwrap();
        assert!(!std::fs::read_to_string(&file).unwrap().contains(&webhook.secret));
        assert_eq!(open(Some(1)).unwrap().secrets("1"), [webhook.secret]);
        assert!(open(Some(2)).is_err() && open(None).is_err());
    }
}
