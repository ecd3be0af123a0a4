//! Resumable streams of server-sent events (HTML Living Standard, section 9.2).
//!
//! Each stream has a task that reads pages of events into a bounded buffer, which the response
//! drains. The node ends a stream if its buffer stays full for too long, if the node stops or is
//! cut off, or if the client's session or token ends. The last message, `closed`, says where to
//! resume.

use std::{convert::Infallible, sync::Arc, time::Duration};

use axum::{
    extract::State,
    http::HeaderMap,
    response::{
        IntoResponse, Response,
        sse::{self, KeepAlive, Sse},
    },
};
use futures::{StreamExt, stream};
use precinto_member::accounts::{Accounts, Credential};
use precinto_ports::{Cursor, EventView, NodeError, NodePort, codes};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, timeout},
};
use tokio_stream::wrappers::ReceiverStream;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::events::EventData,
    error::ApiError,
    event_source::{EventSource, matches_topic},
    http::{
        extract::ApiQuery,
        limits::{
            EVENT_BUFFER, EVENT_PAGE_SIZE, KEEP_ALIVE, SLOW_CLIENT_TIMEOUT, STREAM_CHECK_INTERVAL,
        },
    },
    routes::{
        event_epochs::{EPOCH, passed_cut, refusal},
        topics::Topics,
    },
    state::AppState,
};

/// Header with which a client resumes.
const LAST_EVENT_ID: &str = "last-event-id";

/// The start and the filters of an event stream.
#[derive(Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EventsParams {
    /// Start of the stream: a block height or an event id (inclusive); 0 for all events. Default:
    /// the next block. The Last-Event-ID header (exclusive) takes precedence.
    from: Option<String>,
    /// Only events of this contract.
    contract: Option<String>,
    /// Only events with this topic, such as `aeo.suspended`, or with this topic prefix, such as
    /// `aeo.`.
    topic: Option<String>,
    /// `true`: instead of ledger events, stream an event for each record of another member that
    /// this node has received and verified against the ledger. An example topic is
    /// `control-results.received`. The `height` of such an event is its sequence number at this
    /// node.
    #[serde(default)]
    received: bool,
}

/// Data of the `closed` message, which is the last message when the node ends a stream.
#[derive(Serialize, ToSchema)]
pub(crate) struct ClosedData {
    /// Error code that says why the stream ended.
    code: String,
    /// Suggested action to resolve the problem.
    hint: String,
    /// Value of `from` with which to resume the stream.
    resume: String,
}

/// Streams the ledger's events as server-sent events.
///
/// Each message has the id `<height>-<index>` and an `EventData` as data. If the node cannot
/// continue the stream, the last message has the type `closed` and a `ClosedData` as data. Its code
/// is `cut-off` when an outage begins, and again after every 15 seconds of the outage: events may
/// then be missing. A node that was restored from a snapshot responds with `history-not-held` for
/// older events, until it has fetched them.
///
/// The response's header `Precinto-Epoch` has the number of recoveries so far. Send it back with a
/// position. If a recovery has discarded that position, the error is `ledger-cut`, and its header
/// `Precinto-Resume` has the first position whose events you must undo and read again.
#[utoipa::path(
    get, path = "/v1/events", operation_id = "follow_events", tag = "events",
    params(
        EventsParams,
        ("Last-Event-ID" = Option<String>, Header, description = "Id of the last event received"),
        ("Precinto-Epoch" = Option<u32>, Header, description = "The epoch of `from` or `Last-Event-ID`"),
    ),
    responses((status = 200, description = "A stream of events", content_type = "text/event-stream", body = EventData)),
)]
pub(crate) async fn follow(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<EventsParams>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let topics =
        Topics::for_source(&*state.node, params.received, params.contract.as_deref()).await?;
    if let Some(topic) = &params.topic {
        topics.check(topic).map_err(|cause| ApiError::parameter("topic", cause))?;
    }
    let permit =
        state.event_streams.clone().try_acquire_owned().map_err(|_| {
            ApiError::new(codes::OVERLOADED, "too many open event streams").retryable()
        })?;
    let source = match params.received {
        true => EventSource::Received(state.records.clone()),
        false => EventSource::Ledger(state.node.clone()),
    };
    let position = start_position(&source, &params, &headers)?;
    let has_position = params.from.is_some() || position.1.is_some();
    if has_position
        && !params.received
        && let Some(cut) = passed_cut(&*state.node, &headers, position).await?
    {
        return Ok(refusal(cut));
    }
    let cursor = position.0;
    // Fail with an HTTP error if the node lacks these events. If the stream opened and then ended
    // with a `closed` message, the client would only reconnect at the same position.
    source.events(cursor, 1).await?;
    let audit_params = json!({
        "from": cursor.to_string(), "contract": params.contract, "topic": params.topic,
        "received": params.received,
    });
    let height = *state.node.watch_height().borrow();
    audit.record(audit_params, height, None)?;
    // The first message has only an id: that of the position before `cursor`. If the connection
    // breaks before the first event, the client sends that id as `Last-Event-ID`, and so resumes at
    // `cursor`.
    let first_message =
        cursor.previous().map(|before| sse::Event::default().id(before.to_string()));
    let (events, buffer) = mpsc::channel(EVENT_BUFFER);
    let sender = EventSender { filter: params, events, send_timeout: SLOW_CLIENT_TIMEOUT };
    let accounts = state.accounts.clone();
    let credential = caller.credential.clone();
    let grace = if state.node.cut_off().is_some() { KEEP_ALIVE } else { Duration::ZERO };
    let node = state.node.clone();
    let outage_grace_end = Instant::now() + grace;
    let task = StreamTask { accounts, credential, node, outage_grace_end, source, cursor, sender };
    let metrics_guard = state.metrics.track_open_stream();
    let task_handle = tokio::spawn(async move {
        let closed_data = task.run().await;
        drop((permit, metrics_guard));
        closed_data
    });
    let closed_data =
        stream::once(task_handle).filter_map(|closed_data| async { closed_data.ok().flatten() });
    let messages = stream::iter(first_message)
        .chain(ReceiverStream::new(buffer).map(event_message))
        .chain(closed_data.map(|data| closed_message(&data)));
    let keep_alive = KeepAlive::new().interval(KEEP_ALIVE);
    let stream = Sse::new(messages.map(Ok::<_, Infallible>)).keep_alive(keep_alive);
    Ok(([(EPOCH, state.node.epoch().to_string())], stream).into_response())
}

/// Returns the position at which a stream starts, and the `Last-Event-ID` that precedes it.
fn start_position(
    source: &EventSource,
    params: &EventsParams,
    headers: &HeaderMap,
) -> Result<(Cursor, Option<Cursor>), ApiError> {
    if let Some(last_event_id) = headers.get(LAST_EVENT_ID) {
        let last_event_id: Result<Cursor, _> = last_event_id.to_str().unwrap_or_default().parse();
        return last_event_id
            .map(|last| (last.next(), Some(last)))
            .map_err(|error| ApiError::parameter("Last-Event-ID", error));
    }
    let from = params.from.as_deref().map(str::parse).transpose();
    let from = from.map_err(|error| ApiError::parameter("from", error))?;
    Ok((from.unwrap_or_else(|| source.end_cursor()), None))
}

fn event_message(view: EventView) -> sse::Event {
    let id = view.cursor.to_string();
    let data = serde_json::to_string(&EventData::from(view))
        .expect("the message data always serializes to JSON");
    sse::Event::default().id(id).data(data)
}

fn closed_message(data: &ClosedData) -> sse::Event {
    let data = serde_json::to_string(data).expect("the message data always serializes to JSON");
    sse::Event::default().event("closed").data(data)
}

/// Reads events into one stream's buffer.
struct StreamTask {
    accounts: Accounts,
    /// The session or token that opened the stream.
    credential: Credential,
    node: Arc<dyn NodePort>,
    /// The earliest time at which an outage ends the stream. A stream that opens during an outage
    /// stays open for a while, so that its client does not reconnect in a tight loop.
    outage_grace_end: Instant,
    source: EventSource,
    /// The position of the next event to read.
    cursor: Cursor,
    sender: EventSender,
}

/// The reason why a stream ends.
#[derive(Debug, PartialEq, Eq)]
enum StreamEnd {
    /// The client disconnected.
    Disconnected,
    /// The client reads too slowly: the buffer stayed full for too long.
    Slow,
    /// The client's session or token has ended.
    LoggedOut,
    /// The node is shutting down.
    Stopping,
    /// The node is cut off.
    CutOff,
    /// The node could not read the events.
    Failed(NodeError),
}

impl StreamTask {
    /// Fills the buffer until the stream ends. Returns the data of the `closed` message, or `None`
    /// if the client disconnected.
    async fn run(mut self) -> Option<ClosedData> {
        let (code, hint) = match self.forward_events().await {
            StreamEnd::Disconnected => return None,
            StreamEnd::Slow => (codes::SLOW_CLIENT.to_owned(), None),
            StreamEnd::LoggedOut => (codes::UNAUTHORIZED.to_owned(), None),
            StreamEnd::Stopping => (codes::NODE_STOPPING.to_owned(), None),
            StreamEnd::CutOff => (codes::CUT_OFF.to_owned(), None),
            StreamEnd::Failed(error) => (error.code, error.hint),
        };
        let hint = hint.unwrap_or_else(|| codes::lookup(&code).hint.to_owned());
        Some(ClosedData { code, hint, resume: self.cursor.to_string() })
    }

    async fn forward_events(&mut self) -> StreamEnd {
        let mut heights = self.source.watch_height();
        loop {
            if !self.accounts.is_credential_valid(&self.credential) {
                return StreamEnd::LoggedOut;
            }
            // Mark the height as seen before reading, so that a block applied during the read wakes
            // this task again.
            heights.mark_unchanged();
            let page = match self.source.events(self.cursor, EVENT_PAGE_SIZE).await {
                Ok(page) => page,
                Err(error) => return StreamEnd::Failed(error),
            };
            let caught_up = page.len() < EVENT_PAGE_SIZE;
            for view in page {
                let next_cursor = view.cursor.next();
                if let Err(end) = self.sender.send_if_wanted(view).await {
                    return end;
                }
                self.cursor = next_cursor;
            }
            if caught_up && Instant::now() >= self.outage_grace_end && self.node.cut_off().is_some()
            {
                return StreamEnd::CutOff;
            }
            if caught_up {
                tokio::select! {
                    changed = heights.changed() => if changed.is_err() { return StreamEnd::Stopping },
                    () = self.sender.events.closed() => return StreamEnd::Disconnected,
                    () = sleep(STREAM_CHECK_INTERVAL) => {}
                }
            }
        }
    }
}

/// The sending side of a stream's buffer.
struct EventSender {
    filter: EventsParams,
    events: mpsc::Sender<EventView>,
    /// Time for which the buffer may stay full.
    send_timeout: Duration,
}

impl EventSender {
    /// Adds an event to the buffer if the event matches the client's filter.
    async fn send_if_wanted(&self, view: EventView) -> Result<(), StreamEnd> {
        if !self.filter.wants(&view) {
            return Ok(());
        }
        match timeout(self.send_timeout, self.events.send(view)).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(StreamEnd::Disconnected),
            Err(_) => Err(StreamEnd::Slow),
        }
    }
}

impl EventsParams {
    fn wants(&self, view: &EventView) -> bool {
        self.contract.as_ref().is_none_or(|contract| view.event.contract == *contract)
            && self.topic.as_ref().is_none_or(|topic| matches_topic(view, topic))
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{hash::Hash, outcome, transaction::TransactionId};

    use super::*;

    #[tokio::test]
    async fn a_slow_client_is_distinguished_from_a_disconnected_one() {
        let view = EventView {
            cursor: Cursor { height: 1, index: 0 },
            epoch: Some(0),
            time_ms: 1,
            transaction: TransactionId(Hash::ZERO),
            member: "uy-dna".into(),
            event: outcome::Event { contract: "aeo".into(), topic: "t".into(), payload: vec![] },
        };
        let (events, buffer) = mpsc::channel(1);
        let send_timeout = Duration::from_millis(1);
        let sender = EventSender { filter: EventsParams::default(), events, send_timeout };
        assert_eq!(sender.send_if_wanted(view.clone()).await, Ok(()));
        assert_eq!(sender.send_if_wanted(view.clone()).await, Err(StreamEnd::Slow));
        drop(buffer);
        assert_eq!(sender.send_if_wanted(view).await, Err(StreamEnd::Disconnected));
    }
}
