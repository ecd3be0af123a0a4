//! Ordered events for event streams and webhooks: those of the ledger, or the arrivals of partners'
//! records.

use std::sync::Arc;

use tokio::sync::watch;

use crate::ports::{
    port::{Cursor, EventView, NodeError, NodePort, PortFuture},
    records::RecordsPort,
};

/// A source of ordered events.
#[derive(Clone)]
pub(crate) enum EventSource {
    /// The events of committed transactions.
    Ledger(Arc<dyn NodePort>),
    /// The arrivals of other members' records, after the node has verified them against the ledger.
    Received(Arc<dyn RecordsPort>),
}

/// Whether an event matches a topic such as `aeo.suspended`. A `topic` that ends with a dot, such
/// as `aeo.`, matches as a prefix.
pub(crate) fn is_of_topic(event: &EventView, topic: &str) -> bool {
    let found = &event.event.topic;
    if topic.ends_with('.') { found.starts_with(topic) } else { found == topic }
}

impl EventSource {
    /// Returns up to `limit` events, starting at `from`.
    pub(crate) fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>> {
        match self {
            EventSource::Ledger(node) => node.events(from, limit),
            EventSource::Received(records) => records.received(from, limit),
        }
    }

    /// Returns the earliest position from which the node has the events.
    pub(crate) async fn first(&self) -> Result<Cursor, NodeError> {
        let height = match self {
            EventSource::Ledger(node) => node.first_height().await?,
            EventSource::Received(_) => 1,
        };
        Ok(Cursor { height, index: 0 })
    }

    /// Whether the node expects to receive the events before [`EventSource::first`].
    pub(crate) fn expects_history(&self) -> bool {
        matches!(self, EventSource::Ledger(node) if node.expects_history())
    }

    /// Watches the height of the newest events. The receiver closes when the node stops.
    pub(crate) fn heights(&self) -> watch::Receiver<u64> {
        match self {
            EventSource::Ledger(node) => node.heights(),
            EventSource::Received(records) => records.received_heights(),
        }
    }

    /// Returns the position at which future events start.
    pub(crate) fn next(&self) -> Cursor {
        Cursor { height: self.heights().borrow().saturating_add(1), index: 0 }
    }
}
