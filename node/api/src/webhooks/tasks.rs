//! Decides which node delivers each webhook, and runs a task for each of this node's webhooks.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_member::{
    audit::Trail,
    store::{KeyedRequest, Siblings},
    webhooks::{ChangeError, Store, Webhook},
};
use precinto_ports::{NodePort, RecordsPort};
use precinto_protocol::identity::NodeId;
use tokio::{task::AbortHandle, time::timeout};

use super::{
    delivery::{Delivery, DeliveryState, Progress},
    receiver::Receivers,
};
use crate::{event_source::EventSource, feed::StateFeed, http::outbound::Outbound};

/// Interval at which the node checks whether it must take over a webhook, or hand one back.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Tasks {
    siblings: Siblings,
    pub(super) node: Arc<dyn NodePort>,
    records: Arc<dyn RecordsPort>,
    pub(super) receivers: Receivers,
    /// The tasks by the id of their webhook.
    running: Mutex<BTreeMap<String, DeliveryTask>>,
    /// The feed and the audit trail, once [`Tasks::supervise`] has supplied them.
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

impl Tasks {
    pub(super) fn new(
        siblings: Siblings,
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
        client: Outbound,
    ) -> Tasks {
        Tasks {
            siblings,
            node,
            records,
            receivers: Receivers::new(client),
            running: Mutex::default(),
            feed_and_trail: OnceLock::new(),
        }
    }

    /// Returns this node's access to the stored webhooks.
    pub(super) fn store(&self) -> Store {
        let member_store = self.siblings.store.clone();
        Store { member_store, node: self.siblings.node, epochs: self.node.epochs() }
    }

    /// Keeps the tasks in step with the stored webhooks, until this value is dropped.
    pub(super) fn supervise(self: &Arc<Self>, feed: Arc<StateFeed>, trail: Trail) {
        self.feed_and_trail.get_or_init(|| (feed, trail));
        let weak_tasks = Arc::downgrade(self);
        let mut changes = self.siblings.store.subscribe();
        tokio::spawn(async move {
            while let Some(tasks) = weak_tasks.upgrade() {
                tasks.reconcile();
                drop(tasks);
                timeout(CHECK_INTERVAL, changes.changed()).await.ok();
            }
        });
    }

    /// Returns the node that delivers a webhook now.
    ///
    /// Any of the member's nodes can take over a webhook for ledger events. A webhook for the feed
    /// is taken over only once its owner node is retired. An owner that is merely unreachable might
    /// still be sending. Each sender starts by sending the complete state again, and the pages of
    /// two senders would interleave. A webhook for received records is never taken over, because
    /// each node numbers its arrivals separately.
    pub(super) fn sender_of(&self, webhook: &Webhook) -> Option<NodeId> {
        let acting_node = self.siblings.acting_node(webhook.owner);
        let is_orphaned_feed = webhook.feed.is_some() && self.siblings.is_retired(webhook.owner);
        let allowed_node = match is_orphaned_feed {
            true => self.siblings.active().into_iter().fold(self.siblings.node, NodeId::min),
            false if webhook.has_ledger_events() => acting_node,
            false => webhook.owner,
        };
        (acting_node == allowed_node && webhook.gone_ms.is_none()).then_some(acting_node)
    }

    /// Stores a new webhook and starts it. A repeated request gets the webhook of its first
    /// attempt.
    pub(super) fn add(
        &self,
        webhook: Webhook,
        max: usize,
        request: Option<KeyedRequest>,
    ) -> Result<Webhook, ChangeError> {
        // Take the lock before the webhook is stored. Otherwise `reconcile` could start the task
        // first, and would treat the new webhook like one whose delivery was interrupted.
        let mut running = self.running.lock();
        let earlier = self.store().add(&webhook, max, request)?;
        if earlier.is_none() {
            running.insert(webhook.id.clone(), self.spawn(&webhook));
        }
        Ok(earlier.unwrap_or(webhook))
    }

    /// Starts the deliveries that are this node's, and stops all others.
    pub(super) fn reconcile(&self) {
        // Deliver nothing while this node is starting. While the node was stopped, a sibling might
        // have removed a webhook or delivered more of its events.
        // A stored position also needs the cut of its epoch.
        let store = self.store();
        if self.siblings.is_starting() || !store.epochs.is_complete() {
            return;
        }
        let mut running = self.running.lock();
        // Read this list first, because a sibling's confirmation follows its removals.
        let unconfirmed = store.member_store.restored_webhooks().ids();
        let mut webhooks = store.all();
        self.receivers.retain(&webhooks);
        webhooks
            .retain(|it| self.sender_of(it) == Some(store.node) && !unconfirmed.contains(&it.id));
        running.retain(|id, _| webhooks.iter().any(|webhook| webhook.id == *id));
        for mut webhook in webhooks {
            // An interrupted delivery must be repeated with the same events. If no end position is
            // stored, that delivery had only one event, so limit the first delivery to one event.
            webhook.sending_until.get_or_insert(webhook.cursor);
            running.entry(webhook.id.clone()).or_insert_with(|| self.spawn(&webhook));
        }
    }

    /// Returns the state of this node's deliveries to a webhook.
    pub(super) fn delivery_state(&self, id: &str) -> DeliveryState {
        self.running.lock().get(id).map(|it| it.progress.state()).unwrap_or_default()
    }

    fn spawn(&self, webhook: &Webhook) -> DeliveryTask {
        let progress = Arc::new(Progress::default());
        let delivery = Delivery::new(
            webhook,
            (self.node.channel(), self.event_source(webhook.received)),
            self.receivers.clone(),
            self.store(),
            self.siblings.clone(),
            progress.clone(),
        );
        let feed_and_trail = self.feed_and_trail.get().filter(|_| webhook.feed.is_some()).cloned();
        DeliveryTask { progress, task: tokio::spawn(delivery.run(feed_and_trail)).abort_handle() }
    }

    pub(super) fn event_source(&self, received: bool) -> EventSource {
        match received {
            true => EventSource::Received(self.records.clone()),
            false => EventSource::Ledger(self.node.clone()),
        }
    }
}
