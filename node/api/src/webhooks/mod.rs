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
//! All nodes of the member know a webhook, and one of them delivers it ([`tasks`]). A restored node
//! delivers no private data until the webhook is confirmed.

mod delivery;
mod pages;
mod receiver;
mod tasks;

use std::{sync::Arc, time::Duration};

use precinto_member::{
    accounts::random_bytes,
    as_of::AsOfExt,
    audit::Trail,
    clock::now_ms,
    store::{KeyedRequest, Siblings},
    webhooks::{ChangeError, FeedOptions, Pass, Webhook, signature},
};
use precinto_ports::{Cursor, NodePort, RecordsPort, codes};
use precinto_protocol::identity::NodeId;
use precinto_wire::webhooks::WebhookAttempt;
use serde_json::json;
use tokio::time::Instant;

use crate::{
    error::ApiError,
    feed::{FeedPage, StateFeed},
    http::{limits::MAX_WEBHOOKS, outbound::Outbound},
    idempotency::key_reused_error,
    model::AsOf,
};
pub(crate) use delivery::DeliveryState;
use receiver::Message;
use tasks::Tasks;

/// The problem that is reported for a webhook after its receiver has returned 410 Gone.
const GONE_PROBLEM: &str = "disabled, because the receiver returned 410 Gone; remove the webhook, \
                    or add it again from its next event";

/// The problem of a webhook that awaits its confirmation.
const RESTORED_PROBLEM: &str =
    "paused, because it comes from a backup, and may have been removed since";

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
    /// This node's last attempts to deliver, newest first.
    pub(crate) attempts: Vec<WebhookAttempt>,
}

impl WebhookView {
    fn problem(&self, now: Instant) -> Option<String> {
        let WebhookView { webhook, state, sender, .. } = self;
        let is_failing =
            state.receiver_failing_since.is_some_and(|it| now >= it + FAILURE_GRACE_PERIOD);
        let cause = state.problem.as_ref().filter(|_| is_failing || sender.is_none())?;
        Some(format!("{}: {cause}", webhook.title()))
    }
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

    /// Returns the id for a new webhook. All attempts of a request get the same id at every node.
    pub(crate) fn new_id(request: Option<KeyedRequest>) -> String {
        // The ledger's nonces show the start of a digest, so use its end.
        request
            .map_or_else(|| hex::encode(random_bytes::<8>()), |it| hex::encode(&it.content.0[24..]))
    }

    /// Adds a webhook. Its deliveries start at `from`, or by default at the next block.
    /// `received` selects the arrivals of private records as its source.
    pub(crate) fn add(
        &self,
        id: String,
        url: reqwest::Url,
        (topics, received, feed): (Vec<String>, bool, Option<FeedOptions>),
        from: Option<Cursor>,
        request: Option<KeyedRequest>,
    ) -> Result<Webhook, ApiError> {
        let store = self.0.store();
        let webhook = Webhook {
            id,
            url: url.into(),
            topics,
            received,
            feed,
            secret: signature::next_secret("", request),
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
        Ok(self.0.add(webhook, MAX_WEBHOOKS, request)?)
    }

    /// Removes a webhook, and aborts a delivery in progress.
    pub(crate) fn remove(&self, id: &str) -> Result<(), ApiError> {
        let existed = self.0.store().remove(id)?;
        self.0.reconcile();
        if existed { Ok(()) } else { Err(ChangeError::Unknown(id.into()).into()) }
    }

    /// Returns a new secret for a webhook, and the time until which deliveries are also signed with
    /// the old secret.
    pub(crate) fn rotate_secret(
        &self,
        id: &str,
        overlap_ms: u64,
        request: Option<KeyedRequest>,
    ) -> Result<(String, u64), ApiError> {
        Ok(self.0.store().rotate_secret(id, overlap_ms, request)?)
    }

    /// Sends one signed delivery without events or items. The outcome changes nothing.
    pub(crate) async fn test(&self, id: &str) -> Result<WebhookAttempt, ApiError> {
        let Tasks { node, receivers, .. } = &*self.0;
        let store = self.0.store();
        let webhook = store.get(id).ok_or_else(|| ChangeError::Unknown(id.into()))?;
        let channel = node.channel().to_hex();
        let mut body = match webhook.feed {
            Some(_) => {
                json!(FeedPage::empty(channel, store.epochs.current, AsOf::newest(&**node).await?))
            }
            None => json!({ "channel": channel, "events": [] }),
        };
        body["test"] = true.into();
        let mut message =
            Message::new(format!("test-{}", hex::encode(random_bytes::<16>())), &body);
        message.is_test = true;
        Ok(receivers.post(&store, &webhook, &message).await.0)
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
            if self.is_unconfirmed(&webhook) {
                state.problem = Some(RESTORED_PROBLEM.into());
            }
            state.problem = state.problem.or_else(|| describe_cut(&webhook));
            let attempts = self.0.receivers.attempts(&webhook.id);
            WebhookView { webhook, state, sender, attempts }
        };
        self.0.store().all().into_iter().map(view).collect()
    }

    /// Describes the webhooks that are disabled, or whose receiver has failed for some minutes.
    pub(crate) fn problem(&self) -> Option<String> {
        let problems =
            Vec::from_iter(self.all().iter().filter_map(|it| it.problem(Instant::now())));
        (!problems.is_empty()).then(|| problems.join(". "))
    }

    fn is_unconfirmed(&self, webhook: &Webhook) -> bool {
        self.0.store().member_store.restored_webhooks().contains(&webhook.id)
    }

    /// Describes the webhooks that await their confirmation after a restore.
    pub(crate) fn restored_problem(&self) -> Option<String> {
        let webhooks = self.0.store().all();
        let titles = Vec::from_iter(
            webhooks.iter().filter(|it| self.is_unconfirmed(it)).map(Webhook::title),
        );
        (!titles.is_empty()).then(|| format!("paused since the restore: {}", titles.join(", ")))
    }

    /// Confirms those webhooks, which starts their deliveries.
    pub(crate) fn confirm_restored(&self) -> Result<(), ApiError> {
        Ok(self.0.store().member_store.restored_webhooks().confirm_all()?)
    }

    /// Describes the webhooks whose receivers may ignore the events after a recovery.
    pub(crate) fn cut_problem(&self) -> Option<String> {
        let describe = |it: &Webhook| Some(format!("{}: {}", it.title(), describe_cut(it)?));
        let problems = Vec::from_iter(self.0.store().all().iter().filter_map(describe));
        (!problems.is_empty()).then(|| problems.join(". "))
    }

    /// Makes those webhooks deliver again from the cut.
    pub(crate) fn acknowledge_cut(&self) -> Result<(), ApiError> {
        Ok(self.0.store().acknowledge_cut()?)
    }
}

impl From<ChangeError> for ApiError {
    fn from(error: ChangeError) -> ApiError {
        let detail = error.to_string();
        match error {
            ChangeError::TooMany(_) => ApiError::new(codes::TOO_MANY_WEBHOOKS, detail),
            ChangeError::Unknown(_) | ChangeError::Removed(_) => {
                ApiError::new(codes::UNKNOWN_WEBHOOK, detail)
            }
            ChangeError::KeyReused => key_reused_error(),
            ChangeError::Store(error) => error.into(),
        }
    }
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
            WebhookView {
                webhook: webhook(),
                state: progress.state(),
                sender: Some(1),
                attempts: Vec::new(),
            }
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
