//! Requests and replies on the request lanes.
//!
//! A [`Lane`] is one class of traffic between two nodes, with its own stream, queue and limits.

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use parking_lot::Mutex;
use precinto_protocol::identity::NodeId;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};

use crate::{
    backoff,
    inbox::InboxSenders,
    lane::{FRAME_OVERHEAD_BYTES, Lane},
    peer::{LaneState, PeerState},
    queue::{Outgoing, SendError},
    wire::{Envelope, Kind},
};

/// Maximum number of outgoing requests that await a reply, per peer and lane. A peer processes
/// fewer requests than this at a time, so a higher limit would only add latency.
const MAX_PENDING: usize = 256;

/// The reason why a request got no reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum RequestError {
    /// No reply arrived before the deadline. The peer may have acted on the request.
    #[error("the request timed out: the outcome is unknown")]
    Timeout,
    /// The stream broke before the reply arrived. The peer may have acted on the request.
    #[error("the connection was lost: the outcome is unknown")]
    ConnectionLost,
    /// The node is not a peer, or is not connected. Nothing was sent.
    #[error("the node is not connected")]
    NotConnected,
    /// Too many requests or bytes to the peer are outstanding. Nothing was sent.
    #[error("too many requests to the node are in progress")]
    QueueFull,
    /// The body exceeds the lane's size limit. Nothing was sent.
    #[error("the body exceeds the limit of its lane")]
    TooLarge,
    /// The peer refused the request: it is busy, it has no handler for the request, or it could not
    /// queue its reply.
    #[error("the node refused the request")]
    Refused,
}

impl RequestError {
    /// Returns whether the request was queued, but neither a reply nor a refusal arrived. The peer
    /// may then have acted on it.
    pub fn outcome_unknown(self) -> bool {
        matches!(self, RequestError::Timeout | RequestError::ConnectionLost)
    }
}

impl From<SendError> for RequestError {
    fn from(error: SendError) -> RequestError {
        match error {
            SendError::NotConnected => RequestError::NotConnected,
            SendError::QueueFull => RequestError::QueueFull,
            SendError::TooLarge => RequestError::TooLarge,
        }
    }
}

type Reply = Result<Bytes, RequestError>;

/// Outgoing requests that await a reply, by correlation id.
pub(crate) struct PendingRequests(Mutex<Table>);

struct Table {
    /// The next correlation id. It starts at a random value, so that a reply to a request from
    /// before a restart does not match a new request.
    next_id: u64,
    waiting: BTreeMap<u64, oneshot::Sender<Reply>>,
}

impl Default for PendingRequests {
    fn default() -> PendingRequests {
        PendingRequests(Mutex::new(Table { next_id: backoff::random(), waiting: BTreeMap::new() }))
    }
}

/// An entry in [`PendingRequests`], which is removed when the ticket is dropped.
pub(crate) struct Ticket<'a> {
    pending: &'a PendingRequests,
    pub(crate) id: u64,
    pub(crate) reply: oneshot::Receiver<Reply>,
}

impl PendingRequests {
    pub(crate) fn register(&self) -> Result<Ticket<'_>, RequestError> {
        let mut table = self.0.lock();
        if table.waiting.len() >= MAX_PENDING {
            return Err(RequestError::QueueFull);
        }
        let id = table.next_id;
        table.next_id = id.wrapping_add(1);
        let (sender, reply) = oneshot::channel();
        table.waiting.insert(id, sender);
        Ok(Ticket { pending: self, id, reply })
    }

    /// Delivers a reply, and returns whether the requester was still waiting for it.
    fn complete(&self, id: u64, reply: Reply) -> bool {
        let requester = self.0.lock().waiting.remove(&id);
        requester.is_some_and(|requester| requester.send(reply).is_ok())
    }

    /// Fails all pending requests, because a request or its reply may have been lost.
    pub(crate) fn fail_all(&self) {
        for (_, requester) in std::mem::take(&mut self.0.lock().waiting) {
            // Ignore a send error: the requester may have stopped waiting.
            let _ = requester.send(Err(RequestError::ConnectionLost));
        }
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.pending.0.lock().waiting.remove(&self.id);
    }
}

/// A request from another node.
#[derive(Debug)]
pub struct Request {
    /// The requesting node, as authenticated by the connection.
    pub from: NodeId,
    /// The request body.
    pub body: Bytes,
    /// The handle for the reply. Dropping it without a reply refuses the request.
    pub responder: Responder,
}

/// The handle for replying to one request. Until the handle is used or dropped, the request counts
/// against the requesting peer's budget of received bytes on this lane.
pub struct Responder {
    peer: Arc<PeerState>,
    lane: Lane,
    id: u64,
    replied: bool,
    _budget: OwnedSemaphorePermit,
}

impl Responder {
    /// Sends the reply.
    ///
    /// # Errors
    /// `SendError` if the reply cannot be queued. The requester then receives a refusal, or times
    /// out.
    pub fn respond(mut self, body: impl Into<Bytes>) -> Result<(), SendError> {
        self.replied = true;
        let send_result = self.send(Kind::Response, body.into());
        // If the reply was not queued, `drop` sends a refusal, which is empty and may still fit.
        self.replied = send_result.is_ok();
        send_result
    }

    fn send(&self, kind: Kind, body: Bytes) -> Result<(), SendError> {
        let envelope = Some(Envelope { kind, id: self.id });
        self.peer.send(self.lane, Outgoing { envelope, body })
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        if !self.replied {
            // If the refusal cannot be sent, the requester times out.
            let _ = self.send(Kind::Refused, Bytes::new());
        }
    }
}

impl std::fmt::Debug for Responder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Responder({} {:016x} to node {})", self.lane.name(), self.id, self.peer.node)
    }
}

/// Handles a frame that arrived on a request lane, and returns `None` if it is malformed. A request
/// for which there is no capacity is refused immediately. Waiting for capacity would delay the
/// peer's replies, which arrive on the same stream.
pub(crate) fn receive(
    inbox: &InboxSenders,
    peer: &Arc<PeerState>,
    lane: Lane,
    frame: Bytes,
) -> Option<()> {
    let (Envelope { kind, id }, body) = Envelope::split(frame)?;
    let state = peer.lane(lane);
    let reply = match kind {
        Kind::Request => {
            accept_request(inbox, peer, lane, RequestFrame { id, body });
            return Some(());
        }
        Kind::Response => Ok(body),
        Kind::Refused => Err(RequestError::Refused),
    };
    if !state.pending_requests.complete(id, reply) {
        state.stats.late_responses.add(1);
    }
    Some(())
}

struct RequestFrame {
    id: u64,
    body: Bytes,
}

fn accept_request(inbox: &InboxSenders, peer: &Arc<PeerState>, lane: Lane, frame: RequestFrame) {
    let state = peer.lane(lane);
    let Some(budget) = try_reserve_budget(state, frame.body.len()) else {
        refuse(peer, lane, frame.id);
        return;
    };
    let responder =
        Responder { peer: Arc::clone(peer), lane, id: frame.id, replied: false, _budget: budget };
    let request = Request { from: peer.node, body: frame.body, responder };
    let queue = if lane == Lane::Snapshot { &inbox.snapshots } else { &inbox.requests };
    if let Err(mpsc::error::TrySendError::Full(_) | mpsc::error::TrySendError::Closed(_)) =
        queue.try_send(request)
    {
        // Dropping the returned request makes its responder send the refusal.
        count_refusal(peer, lane);
    }
}

fn try_reserve_budget(state: &LaneState, body_len: usize) -> Option<OwnedSemaphorePermit> {
    let cost = u32::try_from(body_len + FRAME_OVERHEAD_BYTES).ok()?;
    Arc::clone(&state.inbound_budget).try_acquire_many_owned(cost).ok()
}

fn refuse(peer: &PeerState, lane: Lane, id: u64) {
    count_refusal(peer, lane);
    let envelope = Some(Envelope { kind: Kind::Refused, id });
    // If the refusal cannot be sent, the requester times out.
    let _ = peer.send(lane, Outgoing { envelope, body: Bytes::new() });
}

fn count_refusal(peer: &PeerState, lane: Lane) {
    if peer.lane(lane).stats.refused_requests.increment_and_check_first() {
        let lane = lane.name();
        tracing::warn!(node = peer.node, lane, "refused a peer's request: the queue is full");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_reply_is_delivered_once_and_a_late_reply_is_dropped() {
        let pending = PendingRequests::default();
        let mut first = pending.register().expect("the table has capacity");
        let second = pending.register().expect("the table has capacity");
        assert_ne!(first.id, second.id);
        assert!(pending.complete(first.id, Ok(Bytes::from_static(b"1"))));
        assert!(!pending.complete(first.id, Ok(Bytes::new())), "the request already has a reply");
        assert_eq!((&mut first.reply).await, Ok(Ok(Bytes::from_static(b"1"))));
        let id = second.id;
        drop(second);
        assert!(!pending.complete(id, Ok(Bytes::new())), "the requester has stopped waiting");
    }

    #[tokio::test]
    async fn the_table_is_bounded_and_a_lost_connection_empties_it() {
        let pending = PendingRequests::default();
        let mut tickets: Vec<_> =
            (0..MAX_PENDING).map(|_| pending.register().expect("the table has capacity")).collect();
        assert_eq!(pending.register().err(), Some(RequestError::QueueFull));
        pending.fail_all();
        assert!(pending.register().is_ok());
        let reply = (&mut tickets[0].reply).await;
        assert_eq!(reply, Ok(Err(RequestError::ConnectionLost)));
    }
}
