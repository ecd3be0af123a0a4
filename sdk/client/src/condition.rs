//! A node's condition: whether it is cut off from its quorum, and the problems that it reports.

use std::time::Duration;

use reqwest::header::HeaderMap;
use serde::{Deserialize, Serialize};

use crate::{Client, ClientError};

tokio::task_local! {
    static OBSERVER: Box<dyn Fn(CutOff) + Send>;
    static UNCONFIRMED_OBSERVER: fn(&str);
    static INCOMPLETE_OBSERVER: fn(&str);
    static MAY_LACK_OBSERVER: fn(&str);
}

/// The marker on a response from a node that is cut off from its quorum. The response might lack
/// recent changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct CutOff {
    /// The time up to which the node has every change, Unix time in milliseconds.
    pub since_ms: u64,
    /// The current time by the node's clock, Unix time in milliseconds. The node's results refer to
    /// this time.
    pub now_ms: u64,
    /// Whether the outage has reached the staleness threshold that the node's administrator
    /// configured.
    pub stale: bool,
}

/// A problem of a node that requires action by the node's administrator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeProblem {
    /// The stable code.
    pub code: String,
    /// `critical` or `warning`.
    pub severity: String,
    /// Whether the node is not ready because of the problem.
    pub stops_service: bool,
    /// The additional channel that has the problem.
    pub channel: Option<String>,
    /// Description of the current situation.
    pub detail: String,
    /// The action that the node's administrator should take.
    pub action: String,
    /// Commands that resolve the problem.
    pub commands: Vec<String>,
}

/// Runs the future `calls`. Whenever a [`Client`] inside it receives a response from a node that is
/// cut off, `observer` is invoked. Tasks that the future spawns are not observed.
pub async fn on_cut_off<F: Future>(
    observer: impl Fn(CutOff) + Send + 'static,
    calls: F,
) -> F::Output {
    OBSERVER.scope(Box::new(observer), calls).await
}

/// Passes the cut-off marker of a response to the observer, if the caller is within [`on_cut_off`].
pub(crate) fn report_if_cut_off(headers: &HeaderMap) {
    let Some(marker) = headers.get("precinto-cut-off") else { return };
    let mut parts = marker.to_str().unwrap_or_default().split(';').map(str::trim);
    let since_ms = parts.next().and_then(|part| part.parse().ok());
    // To be safe, a malformed marker counts as stale.
    let stale = since_ms.is_none() || parts.clone().any(|part| part == "stale");
    let now_ms = parts.find_map(|part| part.strip_prefix("now=")?.parse().ok()).unwrap_or(0);
    let _ = OBSERVER
        .try_with(|observer| observer(CutOff { since_ms: since_ms.unwrap_or(0), now_ms, stale }));
}

/// Runs the future `calls`, and passes each header `Precinto-Incomplete` that a [`Client`] inside
/// it receives to `observer`. Tasks that the future spawns are not observed.
#[doc(hidden)]
pub fn on_incomplete<F: Future>(observer: fn(&str), calls: F) -> impl Future<Output = F::Output> {
    INCOMPLETE_OBSERVER.scope(observer, calls)
}

/// Like [`on_incomplete`], for the header `Precinto-May-Lack`.
#[doc(hidden)]
pub fn on_may_lack<F: Future>(observer: fn(&str), calls: F) -> impl Future<Output = F::Output> {
    MAY_LACK_OBSERVER.scope(observer, calls)
}

/// Passes the headers of an incomplete result to the observers, if the caller is within
/// [`on_incomplete`] or [`on_may_lack`].
pub(crate) fn report_if_incomplete(headers: &HeaderMap) {
    for (name, observer) in
        [("precinto-incomplete", &INCOMPLETE_OBSERVER), ("precinto-may-lack", &MAY_LACK_OBSERVER)]
    {
        if let Some(value) = headers.get(name).and_then(|it| it.to_str().ok()) {
            let _ = observer.try_with(|observer| observer(value));
        }
    }
}

/// Runs the future `calls`, and passes each header `Precinto-Unconfirmed-Nodes` that a [`Client`]
/// inside it receives to `observer`. Tasks that the future spawns are not observed.
#[doc(hidden)]
pub async fn on_unconfirmed_nodes<F: Future>(observer: fn(&str), calls: F) -> F::Output {
    UNCONFIRMED_OBSERVER.scope(observer, calls).await
}

/// Passes the header `Precinto-Unconfirmed-Nodes` to the observer, if the caller is within
/// [`on_unconfirmed_nodes`]. The header lists the member's nodes that have not confirmed the
/// request's change.
pub(crate) fn report_unconfirmed_nodes(headers: &HeaderMap) {
    if let Some(nodes) = headers.get("precinto-unconfirmed-nodes").and_then(|it| it.to_str().ok()) {
        let _ = UNCONFIRMED_OBSERVER.try_with(|observer| observer(nodes));
    }
}

impl Client {
    /// Makes this client's reads of the ledger fail with `cut-off` once the node has been cut off
    /// for the duration `age`.
    pub fn with_max_age(mut self, age: Duration) -> Client {
        self.max_age = Some(age);
        self
    }

    /// Returns the node's present problems, the most urgent first.
    ///
    /// # Errors
    /// `unknown-path` at a node before release 0.4.
    pub async fn problems(&self) -> Result<Vec<NodeProblem>, ClientError> {
        #[derive(Deserialize)]
        struct ResponseBody {
            problems: Vec<NodeProblem>,
        }
        Ok(self.get::<ResponseBody>(&["v1", "problems"], &()).await?.problems)
    }
}
