//! Errors of requests, and advice on retries.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use precinto_protocol::transaction::TransactionId;

use crate::{proxy, tls, types::text::as_optional_text};

/// The problem document (RFC 9457) of a node's error response.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{detail} [{code}] {hint}")]
pub struct Problem {
    /// The kind of problem.
    pub title: String,
    /// HTTP status.
    pub status: u16,
    /// Description of this occurrence of the problem.
    pub detail: String,
    /// Stable kebab-case code.
    pub code: String,
    /// Suggested action.
    pub hint: String,
    /// Whether the same request, sent again unchanged, might succeed later.
    #[serde(default)]
    pub retryable: bool,
    /// Time to wait before a retry, if the node specified one (`Retry-After`).
    #[serde(skip)]
    pub retry_after: Option<Duration>,
    /// The transaction's id, if the problem is that a transaction was rejected or expired.
    #[serde(default, with = "as_optional_text", skip_serializing_if = "Option::is_none")]
    pub transaction: Option<TransactionId>,
}

/// The error of a failed request.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The node's address is not an absolute `http` URL.
    #[error("{0:?} is not a valid http URL for a node")]
    BaseUrl(String),
    /// The token has characters that a header cannot carry.
    #[error("the token contains invalid characters")]
    Token,
    /// The node could not be reached, TLS failed ([`ClientError::is_tls`]), or the connection
    /// broke.
    #[error("{}", describe(.0))]
    Transport(#[from] reqwest::Error),
    /// The node refused the request with a problem document.
    #[error(transparent)]
    Problem(#[from] Box<Problem>),
    /// The response is not a valid response of a Precinto node.
    #[error("unexpected response with HTTP status {status}: {reason}")]
    Unexpected {
        /// HTTP status.
        status: u16,
        /// The reason why the response is invalid.
        reason: String,
    },
    /// The node ended an event stream.
    #[error("the node ended the event stream")]
    StreamEnded,
    /// An event stream sent a message larger than any event.
    #[error("a message of the event stream is too large")]
    MessageTooLarge,
}

fn describe(error: &reqwest::Error) -> String {
    match tls::describe_failure(error) {
        Some(failure) if error.is_builder() => failure,
        Some(failure) => {
            format!("{failure} (check the address; Client::with_ca sets a private CA)")
        }
        None => {
            format!("no response from the node{}: {error}", proxy::note_for_errors(error.url()))
        }
    }
}

/// Pause before a retry if the node specifies none. A Raft leader election takes about as long.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Advice on whether and when to retry a failed request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Retry {
    /// Do not retry: the same request will fail again.
    Never,
    /// The request had no effect; after this pause it might succeed.
    After(Duration),
    /// The request might have taken effect. Queries and signed transactions can be repeated
    /// unchanged after this pause. Before repeating an officer's command, first ask the node
    /// whether the command has taken effect.
    AskFirst(Duration),
}

impl ClientError {
    /// Turns `unknown-path` into `node-outdated`, for a route that an earlier release lacks.
    pub(crate) fn map_unknown_path_to_outdated(mut self) -> ClientError {
        if let ClientError::Problem(problem) = &mut self
            && problem.code == "unknown-path"
        {
            problem.code = "node-outdated".into();
            problem.hint = "Upgrade the node, or use a client of the node's release.".into();
        }
        self
    }

    /// Returns whether and when to send the same request again.
    pub fn retry(&self) -> Retry {
        match self {
            ClientError::Transport(error) if error.is_builder() || self.is_tls() => Retry::Never,
            // Nothing was sent.
            ClientError::Transport(error) if error.is_connect() => Retry::After(RETRY_PAUSE),
            // This includes reqwest's "decode" errors, which here can only mean a truncated body.
            ClientError::Transport(_) => Retry::AskFirst(RETRY_PAUSE),
            ClientError::Problem(problem) => {
                let pause = problem.retry_after.unwrap_or(RETRY_PAUSE);
                match problem.code.as_str() {
                    "outcome-unknown" | "request-timeout" => Retry::AskFirst(pause),
                    _ if problem.retryable => Retry::After(pause),
                    _ => Retry::Never,
                }
            }
            ClientError::StreamEnded => Retry::After(RETRY_PAUSE),
            // A proxy returns these statuses while the node is unreachable.
            ClientError::Unexpected { status: 502..=504, .. } => Retry::AskFirst(RETRY_PAUSE),
            ClientError::Unexpected { .. }
            | ClientError::BaseUrl(_)
            | ClientError::Token
            | ClientError::MessageTooLarge => Retry::Never,
        }
    }

    /// Whether the same request might succeed later. [`ClientError::retry`] shows whether a retry
    /// is also safe.
    pub fn retryable(&self) -> bool {
        self.retry() != Retry::Never
    }

    /// Whether the TLS configuration is the cause: the node's certificate was refused, the node
    /// does not use TLS, or the CA certificates are invalid. The request was not sent, and a retry
    /// cannot help.
    pub fn is_tls(&self) -> bool {
        matches!(self, ClientError::Transport(error) if tls::describe_failure(error).is_some())
    }

    /// Describes a transport error by its root cause, such as "connection refused", and names the
    /// proxy if one was used. Other errors are described as by `Display`.
    pub fn summary(&self) -> String {
        let ClientError::Transport(error) = self else { return self.to_string() };
        if let Some(failure) = tls::describe_failure(error) {
            return failure;
        }
        let mut cause: &dyn std::error::Error = error;
        while let Some(source) = cause.source() {
            cause = source;
        }
        format!("no response from the node{}: {cause}", proxy::note_for_errors(error.url()))
    }

    /// Returns the node's error code, if the error is a problem document.
    pub fn code(&self) -> Option<&str> {
        match self {
            ClientError::Problem(problem) => Some(&problem.code),
            _ => None,
        }
    }
}
