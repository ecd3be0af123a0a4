//! The two sources of events for event streams and webhooks: the ledger, and records that arrive
//! from partners.

use std::sync::Arc;

use precinto_ports::{Cursor, EventView, NodeError, NodePort, PortFuture, RecordsPort};
use tokio::sync::watch;

/// A source of ordered events.
#[derive(Clone)]
pub(crate) enum EventSource {
    /// The events of committed transactions.
    Ledger(Arc<dyn NodePort>),
    /// The arrivals of other members' records, after the node has verified them against the ledger.
    /// The height of such an event is the arrival's sequence number, not the number of a block.
    Received(Arc<dyn RecordsPort>),
}

/// Whether an event matches a topic such as `aeo.suspended`. A `topic` that ends with a dot, such
/// as `aeo.`, matches as a prefix.
pub(crate) fn matches_topic(event: &EventView, topic: &str) -> bool {
    let event_topic = &event.event.topic;
    if topic.ends_with('.') { event_topic.starts_with(topic) } else { event_topic == topic }
}

impl EventSource {
    /// Returns up to `limit` events, starting at `from`.
    pub(crate) fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>> {
        match self {
            EventSource::Ledger(node) => node.events(from, limit),
            EventSource::Received(records) => records.arrival_events(from, limit),
        }
    }

    /// Returns the earliest position for which this node stores events.
    pub(crate) async fn first_cursor(&self) -> Result<Cursor, NodeError> {
        let height = match self {
            EventSource::Ledger(node) => node.first_height().await?,
            EventSource::Received(_) => 1,
        };
        Ok(Cursor { height, index: 0 })
    }

    /// Whether the node still expects to receive older events, which precede
    /// [`EventSource::first_cursor`].
    pub(crate) fn expects_history(&self) -> bool {
        matches!(self, EventSource::Ledger(node) if node.expects_history())
    }

    /// Watches the height of the newest events. The receiver closes when the node stops.
    pub(crate) fn watch_height(&self) -> watch::Receiver<u64> {
        match self {
            EventSource::Ledger(node) => node.watch_height(),
            EventSource::Received(records) => records.watch_arrival_height(),
        }
    }

    /// Returns the position at which future events start.
    pub(crate) fn end_cursor(&self) -> Cursor {
        Cursor { height: self.watch_height().borrow().saturating_add(1), index: 0 }
    }
}
