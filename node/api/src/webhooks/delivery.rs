//! The task that delivers the events of one webhook.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_member::{
    accounts::random_bytes,
    audit::Trail,
    clock::now_ms,
    store::Siblings,
    webhooks::{Pass, Store, Webhook},
};
use precinto_ports::{Cursor, EventView, NodeError, codes};
use precinto_protocol::hash::Hash;
use reqwest::StatusCode;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::receiver::{Message, Receivers};
use crate::{
    answers::events::EventData,
    event_source::{EventSource, matches_topic},
    feed::StateFeed,
    http::limits::EVENT_PAGE_SIZE,
};

/// Maximum events in one delivery. Batching keeps a bulk import from causing thousands of requests,
/// and the limit keeps a delivery under 1 MiB.
const MAX_DELIVERY_EVENTS: usize = 64;

/// Pause before the first retry. It doubles with each further retry.
const FIRST_PAUSE: Duration = Duration::from_millis(250);

/// Longest pause between retries. After an outage of any length, deliveries resume within this
/// time.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Longest wait for events that the node is still fetching. Newer events wait behind them.
const HISTORY_TIMEOUT: Duration = Duration::from_mins(5);

/// The receiver answered 410 Gone: it wants no more deliveries.
pub(super) struct Gone;

/// The recent successes and failures of a webhook's deliveries.
#[derive(Clone, Default)]
pub(crate) struct DeliveryState {
    /// Time of the last successful delivery, Unix time in milliseconds.
    pub(crate) delivered_ms: Option<u64>,
    /// Number of failures since the last successful delivery.
    pub(crate) failures: u32,
    /// Description of the last of these failures.
    pub(crate) problem: Option<String>,
    /// Time of the first call of `record_receiver_failure` since the last successful delivery.
    pub(super) receiver_failing_since: Option<Instant>,
}

/// The delivery state, which the webhook's task writes and handlers read.
#[derive(Default)]
pub(super) struct Progress(Mutex<DeliveryState>);

impl Progress {
    pub(super) fn state(&self) -> DeliveryState {
        self.0.lock().clone()
    }

    pub(super) fn record_success(&self) {
        *self.0.lock() = DeliveryState { delivered_ms: Some(now_ms()), ..DeliveryState::default() };
    }

    pub(super) fn record_failure(&self, problem: String) {
        let mut state = self.0.lock();
        state.failures = state.failures.saturating_add(1);
        state.problem = Some(problem);
    }

    /// Records a failure, and starts `receiver_failing_since` if it is not set. Also used if this
    /// node lacks the next events and leaves them to a sibling, because the receiver gets no events
    /// then either.
    pub(super) fn record_receiver_failure(&self, problem: String) {
        self.record_failure(problem);
        self.0.lock().receiver_failing_since.get_or_insert_with(Instant::now);
    }
}

/// The JSON body of a delivery.
#[derive(Default, Serialize)]
struct Body {
    /// Genesis hash of the channel.
    channel: String,
    /// The events, oldest first.
    events: Vec<BodyEvent>,
    /// Sent instead of events: the range of events that the node cannot deliver.
    #[serde(skip_serializing_if = "Option::is_none")]
    missed: Option<MissedRange>,
    /// Sent instead of events: the cut of a recovery.
    #[serde(skip_serializing_if = "Option::is_none")]
    cut: Option<CutNotice>,
}

/// The notice that a recovery has discarded events, whose ids the node now uses again.
#[derive(Serialize)]
struct CutNotice {
    /// The present epoch.
    epoch: u32,
    /// The first position whose events from earlier epochs are void.
    from: String,
}

/// A range of event ids that the node lacks, because it started from a snapshot of a later height.
#[derive(Serialize)]
struct MissedRange {
    /// Id of the first missing event.
    from: String,
    /// The position at which the next delivery continues.
    to: String,
}

#[derive(Serialize)]
struct BodyEvent {
    /// `<height>-<index>`: the same event has the same id in every delivery.
    id: String,
    #[serde(flatten)]
    data: EventData,
}

pub(super) struct Delivery {
    pub(super) webhook: Webhook,
    channel: Hash,
    source: EventSource,
    receivers: Receivers,
    store: Store,
    siblings: Siblings,
    pub(super) progress: Arc<Progress>,
}

impl Delivery {
    pub(super) fn new(
        webhook: &Webhook,
        (channel, source): (Hash, EventSource),
        receivers: Receivers,
        store: Store,
        siblings: Siblings,
        progress: Arc<Progress>,
    ) -> Delivery {
        Delivery { webhook: webhook.clone(), channel, source, receivers, store, siblings, progress }
    }

    /// Delivers events, or the pages of a feed, until the node stops or the receiver is gone.
    pub(super) async fn run(mut self, feed_and_trail: Option<(Arc<StateFeed>, Trail)>) {
        let result = match feed_and_trail {
            Some((feed, trail)) => self.post_pages(&feed, &trail, self.source.watch_height()).await,
            None => self.deliver_events().await,
        };
        if let Err(Gone) = result {
            tracing::warn!(
                webhook = self.webhook.id,
                "disabled a webhook: the receiver returned 410 Gone"
            );
            self.webhook.gone_ms = Some(now_ms());
            self.save().await;
        }
    }

    async fn deliver_events(&mut self) -> Result<(), Gone> {
        let mut heights = self.source.watch_height();
        let mut store_changes = self.store.member_store.subscribe();
        loop {
            // Mark the height as seen before reading, so that a block applied during the read wakes
            // this task again.
            heights.mark_unchanged();
            store_changes.mark_unchanged();
            // Skip the events that a sibling has delivered while this node was cut off, or start
            // the pass that an admin has requested.
            if let Some(stored) = self.store.get(&self.webhook.id)
                && stored.progress() > self.webhook.progress()
            {
                self.webhook = stored;
            }
            self.report_cut().await?;
            match self.source.events(self.webhook.cursor, EVENT_PAGE_SIZE).await {
                Ok(page) => {
                    let caught_up = page.len() < EVENT_PAGE_SIZE;
                    self.deliver_all(page).await?;
                    // Only a doubtful pass waits for an acknowledgement.
                    let is_doubtful = self.webhook.pass.doubtful_from.is_some();
                    tokio::select! {
                        () = async {}, if !caught_up => {}
                        changed = heights.changed() => if changed.is_err() { return Ok(()) },
                        _ = store_changes.changed(), if is_doubtful => {}
                    }
                }
                Err(error) if error.code == codes::HISTORY_NOT_HELD => {
                    match self.await_history().await {
                        Ok(None) => {}
                        // The sibling that owns the webhook may have these events. Keep the cursor,
                        // so that the sibling can still deliver them.
                        Ok(Some(_)) if self.siblings.active().contains(&self.webhook.owner) => {
                            self.progress.record_receiver_failure(format!(
                                "this node lacks the next events; start node {}",
                                self.webhook.owner
                            ));
                            sleep(LONGEST_PAUSE).await;
                        }
                        Ok(Some(first_available)) => self.report_missed(first_available).await?,
                        Err(error) => self.record_error_and_pause(&error).await,
                    }
                }
                Err(error) => self.record_error_and_pause(&error).await,
            }
        }
    }

    /// Waits until the node has fetched the events at the webhook's cursor, and then returns
    /// `None`. If they do not arrive, returns the position of the earliest event that the node has.
    async fn await_history(&self) -> Result<Option<Cursor>, NodeError> {
        let deadline = Instant::now() + HISTORY_TIMEOUT;
        loop {
            let first_available = self.source.first_cursor().await?;
            if first_available.height <= self.webhook.cursor.height.max(1) {
                return Ok(None);
            }
            if !self.source.expects_history() || Instant::now() >= deadline {
                return Ok(Some(first_available));
            }
            sleep(FIRST_PAUSE).await;
        }
    }

    async fn record_error_and_pause(&self, error: &NodeError) {
        self.progress.record_failure(error.to_string());
        sleep(LONGEST_PAUSE).await;
    }

    /// Tells the receiver about a cut, if the webhook has just begun a new pass.
    async fn report_cut(&mut self) -> Result<(), Gone> {
        let Some(from) = self.webhook.unreported_cut.take() else { return Ok(()) };
        let cut = Some(CutNotice { epoch: self.webhook.pass.epoch, from: from.to_string() });
        self.deliver(&format!("cut-{from}"), Body { cut, ..Body::default() }).await?;
        self.advance(self.webhook.cursor).await;
        Ok(())
    }

    /// Reports the events before `first_available`, which the node does not have, and skips them.
    async fn report_missed(&mut self, first_available: Cursor) -> Result<(), Gone> {
        let from = self.webhook.cursor.to_string();
        let to = first_available.to_string();
        // This report must not use an event's id as its delivery id. Another node might still
        // deliver the missed events under that id, and the receiver would then drop them as a
        // duplicate.
        let id = format!("missed-{from}-{to}");
        self.deliver(&id, Body { missed: Some(MissedRange { from, to }), ..Body::default() })
            .await?;
        self.advance(first_available).await;
        Ok(())
    }

    /// Delivers the events of a page that match the webhook's topics.
    ///
    /// A delivery has the id of its first event, and receivers drop an id that they have seen. A
    /// delivery that is repeated after a restart must therefore not gain events, or the receiver
    /// could drop them unseen. To prevent that, the position of a delivery's last event is stored
    /// before the delivery is sent.
    async fn deliver_all(&mut self, page: Vec<EventView>) -> Result<(), Gone> {
        let Some(end) = page.last().map(|last| last.cursor.next()) else { return Ok(()) };
        let matching_events: Vec<EventView> =
            page.into_iter().filter(|view| self.is_subscribed_to(view)).collect();
        let mut unsent_events = &matching_events[..];
        while let Some(first) = unsent_events.first() {
            let is_in_batch =
                |it: &&EventView| self.webhook.sending_until.is_none_or(|end| it.cursor <= end);
            let count = unsent_events
                .iter()
                .take(MAX_DELIVERY_EVENTS)
                .take_while(is_in_batch)
                .count()
                .max(1);
            let batch = &unsent_events[..count];
            let last = unsent_events[count - 1].cursor;
            if count > 1 {
                self.webhook.sending_until = Some(last);
                self.save().await;
            }
            let events = batch.iter().cloned().map(BodyEvent::from).collect();
            self.deliver(&first.cursor.to_string(), Body { events, ..Body::default() }).await?;
            self.advance(last.next()).await;
            unsent_events = &unsent_events[count..];
        }
        // Move the cursor past the events that match no topic, but only in memory. After a restart,
        // those events are simply filtered out again.
        self.webhook.cursor = end;
        Ok(())
    }

    async fn advance(&mut self, cursor: Cursor) {
        self.webhook.cursor = cursor;
        self.webhook.sending_until = None;
        self.save().await;
    }

    /// Stores the webhook's progress. Deliveries wait until that succeeds.
    async fn save(&self) {
        let mut pause = FIRST_PAUSE;
        while let Err(error) = self.store.save_progress(&self.webhook) {
            tracing::error!(%error, webhook = self.webhook.id, "failed to store a webhook's progress");
            self.progress.record_failure("the node cannot store the webhook's progress".into());
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    fn is_subscribed_to(&self, view: &EventView) -> bool {
        let topics = &self.webhook.topics;
        topics.is_empty() || topics.iter().any(|topic| matches_topic(view, topic))
    }

    async fn deliver(&self, id: &str, body: Body) -> Result<(), Gone> {
        let body = Body { channel: self.channel.to_hex(), ..body };
        // Each pass uses the same positions again.
        let id = match self.webhook.pass {
            Pass { epoch: 0, .. } => id.to_owned(),
            Pass { epoch, is_repetition: false, .. } => format!("{id}-epoch{epoch}"),
            Pass { epoch, .. } => format!("{id}-epoch{epoch}-again"),
        };
        // Another node might have used this id for a batch with fewer events, and the receiver
        // would then drop this batch as a duplicate. So every node except the webhook's creator
        // appends its node id.
        let id = match self.store.node {
            node if node == self.webhook.creator => id,
            node => format!("{id}-node{node}"),
        };
        self.send(&Message::new(id, &body)).await
    }

    /// Repeats a delivery until the receiver accepts it or is gone.
    pub(super) async fn send(&self, message: &Message) -> Result<(), Gone> {
        let mut pause = FIRST_PAUSE;
        loop {
            let (attempt, requested_pause) =
                self.receivers.post(&self.store, &self.webhook, message).await;
            if attempt.is_accepted() {
                self.progress.record_success();
                return Ok(());
            }
            let problem = match attempt.status.and_then(|it| StatusCode::from_u16(it).ok()) {
                Some(StatusCode::GONE) => return Err(Gone),
                Some(status) => format!("the receiver returned {status}"),
                None => attempt.problem.unwrap_or_default(),
            };
            let webhook = &self.webhook.id;
            tracing::warn!(webhook, problem, "failed to deliver to a webhook; retrying");
            self.progress.record_receiver_failure(problem);
            sleep(with_jitter(pause).max(requested_pause.unwrap_or_default())).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }
}

impl From<EventView> for BodyEvent {
    fn from(view: EventView) -> BodyEvent {
        BodyEvent { id: view.cursor.to_string(), data: EventData::from(view) }
    }
}

/// Returns a random 75 to 100 percent of `pause`, so that the nodes do not all retry at the same
/// moment when a receiver recovers.
fn with_jitter(pause: Duration) -> Duration {
    let [byte] = random_bytes();
    pause - pause / 4 * u32::from(byte) / 256
}
