//! Webhooks: the node posts notifications to a national system.
//!
//! A webhook has a URL and one of three sources: the ledger's events of chosen topics, the arrivals
//! of private records ([`EventSource::Received`]), or the feed ([`pages`]). Each webhook has a task
//! that reads events from its cursor and posts up to 64 in one signed request ([`signature`]). The
//! cursor moves only after a response with a status of 200 to 299, and is on disk before the next
//! delivery. Each event therefore arrives at least once and in order: after a crash, a delivery is
//! repeated with the same id and the same events.
//!
//! Only one delivery is queued. While a receiver is down, the undelivered events stay on the
//! ledger, and are sent when the receiver responds again. Events that this node lacks because it
//! started from a snapshot are reported as `missed`.
//!
//! After a recovery, a delivery reports the `cut`, and the webhook continues from there.
//!
//! All nodes of the member know a webhook, and one of them delivers it ([`tasks`]).

mod delivery;
mod pages;
mod tasks;

use std::{sync::Arc, time::Duration};

use precinto_member::{
    accounts::random_bytes,
    audit::Trail,
    clock::now_ms,
    store::Siblings,
    webhooks::{FeedOptions, Pass, Webhook, signature},
};
use precinto_ports::{Cursor, NodePort, RecordsPort, codes};
use precinto_protocol::identity::NodeId;
use tokio::time::Instant;

use crate::{
    error::ApiError,
    feed::StateFeed,
    http::{limits::MAX_WEBHOOKS, outbound::Outbound},
};
pub(crate) use delivery::DeliveryState;
use tasks::Tasks;

/// The problem that is reported for a webhook after its receiver has returned 410 Gone.
const GONE_PROBLEM: &str = "disabled, because the receiver returned 410 Gone; remove the webhook, \
                    or add it again from its next event";

/// The node reports a failing receiver only after this time, which allows the receiver to restart.
const FAILURE_GRACE_PERIOD: Duration = Duration::from_mins(3);

/// The member's webhooks in one channel. Dropping this value stops this node's deliveries.
pub struct Webhooks(Arc<Tasks>);

/// A webhook with the state of its deliveries.
pub(crate) struct WebhookView {
    pub(crate) webhook: Webhook,
    pub(crate) state: DeliveryState,
    /// The node that delivers the webhook now, if any can.
    pub(crate) sender: Option<NodeId>,
}

impl WebhookView {
    fn problem(&self, now: Instant) -> Option<String> {
        let WebhookView { webhook, state, sender } = self;
        let is_failing =
            state.receiver_failing_since.is_some_and(|it| now >= it + FAILURE_GRACE_PERIOD);
        let cause = state.problem.as_ref().filter(|_| is_failing || sender.is_none())?;
        Some(format!("{}: {cause}", title(webhook)))
    }
}

/// Names a webhook in a problem. Shows only the URL's origin: every account can read the problems,
/// and the rest of the URL might contain a secret.
fn title(webhook: &Webhook) -> String {
    let receiver = reqwest::Url::parse(&webhook.url).map(|it| it.origin().ascii_serialization());
    format!("webhook {} to {}", webhook.id, receiver.unwrap_or_default())
}

/// Describes the doubt that a recovery has cast on a webhook's receiver.
fn describe_cut(webhook: &Webhook) -> Option<String> {
    let from = webhook.pass.doubtful_from?;
    Some(format!("its receiver may hold discarded events from {from} on, and ignore the new ones"))
}

impl Webhooks {
    /// Opens the webhooks in the store of `siblings`. They are delivered with `client`.
    pub fn new(
        siblings: Siblings,
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
        client: Outbound,
    ) -> Webhooks {
        Webhooks(Arc::new(Tasks::new(siblings, node, records, client)))
    }

    /// Starts the deliveries. The API calls this after it has created the feed.
    pub(crate) fn start(&self, feed: Arc<StateFeed>, trail: Trail) {
        self.0.supervise(feed, trail);
    }

    /// Returns a random id for a new webhook.
    pub(crate) fn new_id() -> String {
        hex::encode(random_bytes::<8>())
    }

    /// Adds a webhook. Its deliveries start at `from`, or by default at the next block.
    /// `received` selects the arrivals of private records as its source.
    pub(crate) fn add(
        &self,
        id: String,
        url: reqwest::Url,
        (topics, received, feed): (Vec<String>, bool, Option<FeedOptions>),
        from: Option<Cursor>,
    ) -> Result<Webhook, ApiError> {
        let store = self.0.store();
        let webhook = Webhook {
            id,
            url: url.into(),
            topics,
            received,
            feed,
            secret: signature::new_secret(),
            previous: None,
            created_ms: now_ms(),
            cursor: from.unwrap_or_else(|| self.0.event_source(received).end_cursor()),
            sending_until: None,
            gone_ms: None,
            creator: store.node,
            owner: store.node,
            pass: Pass { epoch: store.epochs.current, ..Pass::default() },
            unreported_cut: None,
        };
        if !self.0.add(&webhook, MAX_WEBHOOKS)? {
            let detail = format!("this member already has the maximum of {MAX_WEBHOOKS} webhooks");
            return Err(ApiError::new(codes::TOO_MANY_WEBHOOKS, detail));
        }
        Ok(webhook)
    }

    /// Removes a webhook, and aborts a delivery in progress.
    pub(crate) fn remove(&self, id: &str) -> Result<(), ApiError> {
        let existed = self.0.store().remove(id)?;
        self.0.reconcile();
        if existed { Ok(()) } else { Err(unknown_webhook(id)) }
    }

    /// Returns a new secret for a webhook. Until `until_ms`, deliveries are also signed with the
    /// old secret.
    pub(crate) fn rotate_secret(&self, id: &str, until_ms: u64) -> Result<String, ApiError> {
        let secret = signature::new_secret();
        let exists = self.0.store().rotate_secret(id, &secret, until_ms)?;
        if exists { Ok(secret) } else { Err(unknown_webhook(id)) }
    }

    /// Returns all webhooks, sorted by id.
    pub(crate) fn all(&self) -> Vec<WebhookView> {
        let view = |webhook: Webhook| {
            let mut state = self.0.delivery_state(&webhook.id);
            let sender = self.0.sender_of(&webhook);
            if sender.is_none() {
                // No node delivers the webhook, because it is disabled or paused. If a 410 response
                // disabled it, that response counts as a failure. A paused webhook has no failures.
                state.failures = webhook.gone_ms.map_or(0, |_| state.failures.max(1));
                state.problem = Some(match webhook.gone_ms {
                    Some(_) => GONE_PROBLEM.into(),
                    None => format!(
                        "paused, because only node {} can deliver it; start that node, or replace the webhook",
                        webhook.owner
                    ),
                });
            }
            state.problem = state.problem.or_else(|| describe_cut(&webhook));
            WebhookView { webhook, state, sender }
        };
        self.0.store().all().into_iter().map(view).collect()
    }

    /// Describes the webhooks that are disabled, or whose receiver has failed for some minutes.
    pub(crate) fn problem(&self) -> Option<String> {
        let problems =
            Vec::from_iter(self.all().iter().filter_map(|it| it.problem(Instant::now())));
        (!problems.is_empty()).then(|| problems.join(". "))
    }

    /// Describes the webhooks whose receivers may ignore the events after a recovery.
    pub(crate) fn cut_problem(&self) -> Option<String> {
        let describe = |it: &Webhook| Some(format!("{}: {}", title(it), describe_cut(it)?));
        let problems = Vec::from_iter(self.0.store().all().iter().filter_map(describe));
        (!problems.is_empty()).then(|| problems.join(". "))
    }

    /// Makes those webhooks deliver again from the cut.
    pub(crate) fn acknowledge_cut(&self) -> Result<(), ApiError> {
        Ok(self.0.store().acknowledge_cut()?)
    }
}

fn unknown_webhook(id: &str) -> ApiError {
    ApiError::new(codes::UNKNOWN_WEBHOOK, format!("no webhook has the id {id:?}"))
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
        let progress = delivery::Progress::default();
        let problem = |now| {
            WebhookView { webhook: webhook(), state: progress.state(), sender: Some(1) }
                .problem(now)
        };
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
}
