//! Streams of ledger events that resume after broken connections and node restarts.

use std::{collections::VecDeque, time::Duration};

use futures::{
    StreamExt,
    stream::{BoxStream, unfold},
};
use reqwest::{Method, RequestBuilder};
use serde::{Deserialize, Serialize};

use crate::{
    client::{Client, check_status},
    error::ClientError,
    json,
    sse::{Message, Parser},
    types::Event,
};

/// Header with the epoch of a request's position, or of a response's events.
const EPOCH_HEADER: &str = "precinto-epoch";

/// First pause after a failed connection; doubled each time.
const FIRST_PAUSE: Duration = Duration::from_millis(100);

/// Number of consecutive connection failures after which the stream gives up. The retries take
/// about a minute, enough for several leader elections.
const MAX_FAILURES: u32 = 12;

/// Longest pause between two attempts.
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// The filter and the starting position of an event stream.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct EventFilter {
    /// Start position: a height, or `<height>-<index>` of the first event; `0` for all events.
    /// Default: the next block.
    ///
    /// Append `@<epoch>` to a stored position, so that the stream fails with `ledger-cut` if a
    /// recovery has discarded the position. The error's hint names the position at which to
    /// continue. An event's `epoch` is in its JSON: see [`with_json`](crate::with_json).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Only events of this contract.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contract: Option<String>,
    /// Only events of this topic, such as `aeo.suspended`, or of all topics with this prefix, such
    /// as `aeo.`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// Deprecated: use the feed. If true, the stream reports the records that the node receives
    /// from other members, instead of ledger events.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub received: bool,
}

/// A stream of events in order, each exactly once. The stream ends after an error.
pub type EventStream = BoxStream<'static, Result<Event, ClientError>>;

impl Client {
    /// Streams the events that match `filter`, and reconnects and resumes automatically. If the
    /// node refuses the request or stays unreachable, the stream ends with an error.
    pub fn events(&self, mut filter: EventFilter) -> EventStream {
        let from = filter.from.clone().unwrap_or_default();
        let epoch = from.split_once('@').map(|(position, epoch)| {
            filter.from = Some(position.into());
            epoch.to_owned()
        });
        let reader = EventReader {
            client: self.clone(),
            filter,
            epoch,
            last_id: None,
            body: None,
            parser: Parser::default(),
            unhandled_messages: VecDeque::new(),
            consecutive_failures: 0,
        };
        unfold(Some(reader), |reader| async {
            let mut reader = reader?;
            match reader.next().await {
                Ok(event) => Some((Ok(event), Some(reader))),
                Err(error) => Some((Err(error), None)),
            }
        })
        .boxed()
    }
}

/// The message that the node sends before it closes a stream.
#[derive(Deserialize)]
struct ClosingMessage {
    /// The position from which a new connection must start.
    resume: String,
}

/// The state of an event stream, which is preserved across connections.
struct EventReader {
    client: Client,
    filter: EventFilter,
    /// Id of the last message received. A new connection resumes after it.
    last_id: Option<String>,
    /// The epoch to which the position belongs, if it is known.
    epoch: Option<String>,
    body: Option<BoxStream<'static, reqwest::Result<Vec<u8>>>>,
    parser: Parser,
    unhandled_messages: VecDeque<Message>,
    consecutive_failures: u32,
}

impl EventReader {
    async fn next(&mut self) -> Result<Event, ClientError> {
        loop {
            if let Some(message) = self.unhandled_messages.pop_front() {
                if let Some(event) = self.handle_message(message)? {
                    return Ok(event);
                }
                continue;
            }
            if let Err(error) = self.read().await {
                self.body = None;
                self.consecutive_failures += 1;
                if !error.retryable() || self.consecutive_failures > MAX_FAILURES {
                    return Err(error);
                }
                let backoff = FIRST_PAUSE.saturating_mul(1 << (self.consecutive_failures - 1));
                tokio::time::sleep(backoff.min(LONGEST_PAUSE)).await;
            }
        }
    }

    /// Reads the next bytes of the stream, and connects first if necessary.
    async fn read(&mut self) -> Result<(), ClientError> {
        if self.body.is_none() {
            let response = check_status(self.request().send().await?).await?;
            let epoch = response.headers().get(EPOCH_HEADER).and_then(|it| it.to_str().ok());
            self.epoch = epoch.map(str::to_owned).or(self.epoch.take());
            let bytes = response.bytes_stream();
            self.body = Some(bytes.map(|bytes| bytes.map(|bytes| bytes.to_vec())).boxed());
            self.parser = Parser::default();
        }
        let body = self.body.as_mut().expect("the connection is open at this point");
        let bytes = body.next().await.ok_or(ClientError::StreamEnded)??;
        self.unhandled_messages.extend(self.parser.push(&bytes)?);
        self.consecutive_failures = 0;
        Ok(())
    }

    fn request(&self) -> RequestBuilder {
        let mut request = self.client.request(Method::GET, &["v1", "events"]).query(&self.filter);
        if let Some(epoch) = &self.epoch {
            request = request.header(EPOCH_HEADER, epoch);
        }
        match &self.last_id {
            Some(id) => request.header("last-event-id", id),
            None => request,
        }
    }

    /// Handles a message, which holds either an event or only the position at which to resume.
    fn handle_message(&mut self, message: Message) -> Result<Option<Event>, ClientError> {
        if message.kind.as_deref() == Some("closed") {
            let closed: ClosingMessage = parse(&message.data)?;
            self.filter.from = Some(closed.resume);
            self.last_id = None;
            self.body = None;
            return Ok(None);
        }
        if message.id.is_some() {
            self.last_id = message.id;
        }
        if message.data.is_empty() { Ok(None) } else { parse(&message.data).map(Some) }
    }
}

fn parse<'a, T: Deserialize<'a>>(data: &'a str) -> Result<T, ClientError> {
    json::capture_body(data.as_bytes());
    serde_json::from_str(data).map_err(|error| ClientError::Unexpected {
        status: 200,
        reason: format!("invalid message in the event stream: {error}"),
    })
}
