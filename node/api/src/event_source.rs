//! Ordered events for event streams and webhooks: those of the ledger, or the arrivals of partners'
//! records.

use std::sync::Arc;

use tokio::sync::watch;

use crate::ports::{
    port::{Cursor, EventView, NodeError, NodePort, PortFuture},
    records::RecordsPort,
};

/// Events in order.
#[derive(Clone)]
pub(crate) enum Feed {
    /// Of committed transactions.
    Ledger(Arc<dyn NodePort>),
    /// Records of other members that came to this node and are the notarized ones.
    Received(Arc<dyn RecordsPort>),
}

/// Whether an event is of a topic such as `aeo.suspended`, or of one that begins so, if this ends
/// with a full stop: `aeo.`.
pub(crate) fn is_of_topic(event: &EventView, topic: &str) -> bool {
    let found = &event.event.topic;
    if topic.ends_with('.') { found.starts_with(topic) } else { found == topic }
}

impl Feed {
    /// At most `limit` events from a place on.
    pub(crate) fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>> {
        match self {
            Feed::Ledger(node) => node.events(from, limit),
            Feed::Received(records) => records.received(from, limit),
        }
    }

    /// The first place that it can tell of.
    pub(crate) async fn first(&self) -> Result<Cursor, NodeError> {
        let height = match self {
            Feed::Ledger(node) => node.first_height().await?,
            Feed::Received(_) => 1,
        };
        Ok(Cursor { height, index: 0 })
    }

    /// Whether the events before [`Feed::first`] are on their way.
    pub(crate) fn expects_history(&self) -> bool {
        matches!(self, Feed::Ledger(node) if node.expects_history())
    }

    /// The height of the newest events: changes when there are more, and ends when the node stops.
    pub(crate) fn heights(&self) -> watch::Receiver<u64> {
        match self {
            Feed::Ledger(node) => node.heights(),
            Feed::Received(records) => records.received_heights(),
        }
    }

    /// Where the next events will be.
    pub(crate) fn next(&self) -> Cursor {
        Cursor { height: self.heights().borrow().saturating_add(1), index: 0 }
    }
}
