//! Requests and replies on the request lanes.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
};

use bytes::Bytes;
use precinto_protocol::identity::NodeId;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};

use crate::{
    backoff,
    inbox::InboxSenders,
    lane::{FRAME_COST, Lane},
    peer::{LaneState, PeerState},
    queue::{Outgoing, SendError},
    wire::{Envelope, Kind},
};

/// Maximum number of outgoing requests that await a reply, per peer and lane. A peer processes
/// fewer than this concurrently, so a higher limit would only add latency.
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

type Answer = Result<Bytes, RequestError>;

/// Outgoing requests that await a reply, by correlation id.
pub(crate) struct Pending(Mutex<Table>);

struct Table {
    /// The next correlation id. It starts at a random value, so that a reply to a request from
    /// before a restart does not match a new request.
    next: u64,
    waiting: BTreeMap<u64, oneshot::Sender<Answer>>,
}

impl Default for Pending {
    fn default() -> Pending {
        Pending(Mutex::new(Table { next: backoff::random(), waiting: BTreeMap::new() }))
    }
}

/// An entry in [`Pending`], which is removed when the ticket is dropped.
pub(crate) struct Ticket<'a> {
    pending: &'a Pending,
    pub(crate) id: u64,
    pub(crate) answer: oneshot::Receiver<Answer>,
}

impl Pending {
    pub(crate) fn register(&self) -> Result<Ticket<'_>, RequestError> {
        let mut table = self.lock();
        if table.waiting.len() >= MAX_PENDING {
            return Err(RequestError::QueueFull);
        }
        let id = table.next;
        table.next = id.wrapping_add(1);
        let (sender, answer) = oneshot::channel();
        table.waiting.insert(id, sender);
        Ok(Ticket { pending: self, id, answer })
    }

    /// Delivers a reply, and returns whether the requester was still waiting for it.
    fn answer(&self, id: u64, answer: Answer) -> bool {
        let waiting = self.lock().waiting.remove(&id);
        waiting.is_some_and(|waiting| waiting.send(answer).is_ok())
    }

    /// Fails all pending requests, because a request or its reply may have been lost.
    pub(crate) fn connection_lost(&self) {
        for (_, waiting) in std::mem::take(&mut self.lock().waiting) {
            // The requester may have stopped waiting.
            let _ = waiting.send(Err(RequestError::ConnectionLost));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().expect("no code panics while it holds the table")
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.pending.lock().waiting.remove(&self.id);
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
    pub respond: Responder,
}

/// Replies to one request. Until then, the request counts against the requesting peer's budget.
pub struct Responder {
    peer: Arc<PeerState>,
    lane: Lane,
    id: u64,
    answered: bool,
    _budget: OwnedSemaphorePermit,
}

impl Responder {
    /// Sends the reply.
    ///
    /// # Errors
    /// `SendError` if the reply cannot be queued. The requester then receives a refusal, or times
    /// out.
    pub fn respond(mut self, body: impl Into<Bytes>) -> Result<(), SendError> {
        self.answered = true;
        let sent = self.send(Kind::Response, body.into());
        // If the reply was not queued, `drop` sends a refusal, which is empty and may still fit.
        self.answered = sent.is_ok();
        sent
    }

    fn send(&self, kind: Kind, body: Bytes) -> Result<(), SendError> {
        let envelope = Some(Envelope { kind, id: self.id });
        self.peer.send(self.lane, Outgoing { envelope, body })
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        if !self.answered {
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

/// Handles a frame that arrived on a request lane, and returns `None` if it is malformed. Never
/// waits, because a reply must not be delayed by a request for which there is no capacity.
pub(crate) fn receive(
    inbox: &InboxSenders,
    peer: &Arc<PeerState>,
    lane: Lane,
    frame: Bytes,
) -> Option<()> {
    let (Envelope { kind, id }, body) = Envelope::split(frame)?;
    let state = peer.lane(lane);
    let answer = match kind {
        Kind::Request => {
            take_up(inbox, peer, lane, Question { id, body });
            return Some(());
        }
        Kind::Response => Ok(body),
        Kind::Refused => Err(RequestError::Refused),
    };
    if !state.pending.answer(id, answer) {
        state.stats.late_responses.add(1);
    }
    Some(())
}

struct Question {
    id: u64,
    body: Bytes,
}

fn take_up(inbox: &InboxSenders, peer: &Arc<PeerState>, lane: Lane, question: Question) {
    let state = peer.lane(lane);
    let Some(budget) = budget_for(state, question.body.len()) else {
        refuse(peer, lane, question.id);
        return;
    };
    let respond = Responder {
        peer: Arc::clone(peer),
        lane,
        id: question.id,
        answered: false,
        _budget: budget,
    };
    let request = Request { from: peer.node, body: question.body, respond };
    let line = if lane == Lane::Snapshot { &inbox.snapshots } else { &inbox.requests };
    if let Err(mpsc::error::TrySendError::Full(_) | mpsc::error::TrySendError::Closed(_)) =
        line.try_send(request)
    {
        // Dropping the returned request makes its responder send the refusal.
        note_refusal(peer, lane);
    }
}

fn budget_for(state: &LaneState, body: usize) -> Option<OwnedSemaphorePermit> {
    let cost = u32::try_from(body + FRAME_COST).ok()?;
    Arc::clone(&state.budget).try_acquire_many_owned(cost).ok()
}

fn refuse(peer: &PeerState, lane: Lane, id: u64) {
    note_refusal(peer, lane);
    let envelope = Some(Envelope { kind: Kind::Refused, id });
    // If the refusal cannot be sent, the requester times out.
    let _ = peer.send(lane, Outgoing { envelope, body: Bytes::new() });
}

fn note_refusal(peer: &PeerState, lane: Lane) {
    if peer.lane(lane).stats.refused_requests.first() {
        let lane = lane.name();
        tracing::warn!(node = peer.node, lane, "refused a peer's request: the queue is full");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_answer_reaches_its_asker_once_and_a_late_one_nobody() {
        let pending = Pending::default();
        let mut first = pending.register().expect("room");
        let second = pending.register().expect("room");
        assert_ne!(first.id, second.id);
        assert!(pending.answer(first.id, Ok(Bytes::from_static(b"1"))));
        assert!(!pending.answer(first.id, Ok(Bytes::new())), "answered already");
        assert_eq!((&mut first.answer).await, Ok(Ok(Bytes::from_static(b"1"))));
        let id = second.id;
        drop(second);
        assert!(!pending.answer(id, Ok(Bytes::new())), "nobody waits");
    }

    #[tokio::test]
    async fn the_table_is_bounded_and_a_lost_connection_empties_it() {
        let pending = Pending::default();
        let mut tickets: Vec<_> =
            (0..MAX_PENDING).map(|_| pending.register().expect("room")).collect();
        assert_eq!(pending.register().err(), Some(RequestError::QueueFull));
        pending.connection_lost();
        assert!(pending.register().is_ok());
        let answer = (&mut tickets[0].answer).await;
        assert_eq!(answer, Ok(Err(RequestError::ConnectionLost)));
    }
}
