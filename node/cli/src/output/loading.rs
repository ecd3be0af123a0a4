//! Waiting, with a progress bar, for an index that the node is loading.

use std::{
    convert::Infallible,
    io::{IsTerminal, stderr},
    time::{Duration, Instant},
};

use precinto_client::{Client, ClientError};
use tokio::time::sleep;

use crate::output::{self, progress::Progress};

/// Longest wait for an index.
const LOAD_TIMEOUT: Duration = Duration::from_mins(30);

/// Pause before a request is repeated, and between progress checks.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Delay before a notice is printed if standard error is not a terminal. A terminal shows a
/// progress bar immediately.
const NOTICE_AFTER: Duration = Duration::from_secs(10);

/// The indexes that a command needs. Each pair holds the index's name at the node and the label for
/// its progress bar.
#[derive(Clone, Copy)]
pub(crate) struct Index(&'static [(&'static str, &'static str)]);

pub(crate) const CONTROL_RESULTS: Index = Index(&[("control-results", "Loading control results")]);
pub(crate) const DELIVERIES: Index = Index(&[("deliveries", "Loading deliveries")]);
pub(crate) const OPERATOR_INDEX: Index = Index(&[
    ("register", "Loading operators"),
    ("names", "Loading names"),
    ("findings", "Loading findings"),
]);
pub(crate) const SCORING: Index = Index(&[
    ("control-results", "Loading control results"),
    ("register", "Loading operators"),
    ("names", "Loading names"),
    ("findings", "Loading findings"),
]);
pub(crate) const SCANS: Index = Index(&[("scans", "Loading scans")]);

impl Index {
    /// Awaits `work`, and shows the progress meanwhile if the node is loading this index.
    pub(crate) async fn with_progress<T>(
        self,
        client: &Client,
        work: impl Future<Output = T>,
    ) -> T {
        tokio::select! {
            outcome = work => outcome,
            never = self.show_progress_forever(client) => match never {},
        }
    }

    /// Repeats a query while it fails because the node is loading.
    pub(crate) async fn when_loaded<T, F: Future<Output = Result<T, ClientError>>>(
        self,
        client: &Client,
        request: impl Fn() -> F,
    ) -> Result<T, ClientError> {
        self.when_complete(client, request, |_| false).await
    }

    /// Works like [`Index::when_loaded`], but also repeats the request while `is_partial` is true
    /// for the response. If the node is not loading, waiting would not help, so the partial
    /// response is returned. That happens, for example, when the node has no leader.
    pub(crate) async fn when_complete<T, F: Future<Output = Result<T, ClientError>>>(
        self,
        client: &Client,
        request: impl Fn() -> F,
        is_partial: impl Fn(&T) -> bool,
    ) -> Result<T, ClientError> {
        let repeat = async {
            let start = Instant::now();
            // Retry once even if the node reports no loading, because loading may finish between a
            // response and the progress check.
            let mut has_extra_retry = true;
            loop {
                let outcome = request().await;
                let code = outcome.as_ref().err().and_then(ClientError::code);
                let should_retry = matches!(code, Some("rates-loading" | "evaluation-running"))
                    || ((matches!(
                        code,
                        Some("overloaded" | "request-timeout" | "index-incomplete")
                    ) || outcome.as_ref().is_ok_and(&is_partial))
                        && (self.fetch_progress(client).await.is_some()
                            || std::mem::take(&mut has_extra_retry)));
                if !should_retry || start.elapsed() > LOAD_TIMEOUT {
                    return outcome;
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        self.with_progress(client, repeat).await
    }

    /// Returns the bar's label, the number of loaded records and their total. Errors are ignored,
    /// because the command's own request reports an unreachable node.
    async fn fetch_progress(self, client: &Client) -> Option<(&'static str, u64, u64)> {
        let loading = client.loading().await.ok()?;
        self.0.iter().find_map(|(name, label)| {
            loading.iter().find(|it| it.index == *name).map(|it| (*label, it.done, it.total))
        })
    }

    async fn show_progress_forever(self, client: &Client) -> Infallible {
        let mut bar: Option<Progress> = None;
        if !stderr().is_terminal() {
            sleep(NOTICE_AFTER).await;
        }
        loop {
            sleep(POLL_INTERVAL).await;
            let Some((label, done, total)) = self.fetch_progress(client).await else { continue };
            if bar.is_none() && !stderr().is_terminal() {
                output::notice(format_args!("{label} at the node ({done} of {total}); waiting"));
            }
            bar.get_or_insert_with(|| Progress::new(label, None, true)).set(label, done, total);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use precinto_client::Problem;
    use serde_json::json;
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    use super::*;

    /// Starts a mock node that reports that it is loading `index`, and returns a client for it.
    async fn mock_loading_node(index: &str) -> Client {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let status = json!({ "loading": [{ "index": index, "done": 1, "total": 9 }] });
        let response = format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{status}");
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                if stream.read(&mut [0; 4096]).await.is_ok() {
                    let _ = stream.write_all(response.as_bytes()).await;
                }
            }
        });
        Client::new(&url, "token").unwrap()
    }

    /// Serves `responses` in order to a repeated request, and returns the final result. An `Err`
    /// holds an error code.
    async fn final_result(index: &str, responses: &[Result<&'static str, &str>]) -> String {
        let client = mock_loading_node(index).await;
        let responses = RefCell::new(responses.iter());
        let request = || {
            std::future::ready(responses.borrow_mut().next().unwrap().map_err(|code| {
                let problem =
                    json!({ "title": "", "status": 503, "detail": "", "code": code, "hint": "" });
                ClientError::from(Box::<Problem>::new(serde_json::from_value(problem).unwrap()))
            }))
        };
        let outcome =
            OPERATOR_INDEX.when_complete(&client, request, |it| it.starts_with("part")).await;
        outcome.map_or_else(|error| error.code().unwrap().into(), String::from)
    }

    #[tokio::test]
    async fn a_query_is_repeated_only_while_its_own_index_is_loading() {
        let responses = [Ok("part 1"), Ok("part 2"), Err("request-timeout"), Ok("whole")];
        assert_eq!(final_result("names", &responses).await, "whole");
        assert_eq!(final_result("scans", &responses).await, "part 2");
        assert_eq!(final_result("names", &[Err("role-required")]).await, "role-required");
    }
}
