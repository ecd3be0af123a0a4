//! Waiting, with a progress bar, for an index that the node is loading.

use std::{
    convert::Infallible,
    io::{IsTerminal, stderr},
    time::{Duration, Instant},
};

use precinto_client::{Client, ClientError};
use tokio::time::sleep;

use crate::{output, progress::Progress};

/// Longest wait for an index.
const PATIENCE: Duration = Duration::from_secs(30 * 60);

/// Pause before a request is repeated, and between two readings of the progress.
const PAUSE: Duration = Duration::from_millis(500);

/// Wait after which a log gets a notice. A terminal shows its bar at once.
const NOTICE_AFTER: Duration = Duration::from_secs(10);

/// The indexes that a command needs.
#[derive(Clone, Copy)]
pub(crate) struct Index {
    /// The node's names for the indexes.
    names: &'static [&'static str],
    label: &'static str,
}

pub(crate) const CONTROL_RESULTS: Index =
    Index { names: &["control-results"], label: "Loading control results" };
pub(crate) const DELIVERIES: Index = Index { names: &["deliveries"], label: "Loading deliveries" };
pub(crate) const OPERATORS: Index =
    Index { names: &["register", "names"], label: "Loading operators" };
pub(crate) const SCANS: Index = Index { names: &["scans"], label: "Loading scans" };

impl Index {
    /// Awaits `work`, and shows the progress meanwhile if the node is loading this index.
    pub(crate) async fn shown<T>(self, client: &Client, work: impl Future<Output = T>) -> T {
        tokio::select! {
            outcome = work => outcome,
            never = self.show(client) => match never {},
        }
    }

    /// Repeats a request while it fails because the node is loading.
    pub(crate) async fn when_loaded<T, F: Future<Output = Result<T, ClientError>>>(
        self,
        client: &Client,
        request: impl Fn() -> F,
    ) -> Result<T, ClientError> {
        self.when_complete(client, request, |_| false).await
    }

    /// Also repeats a request while its response `is_partial`. Returns a partial response if the node is not loading, as when
    /// it has no leader.
    pub(crate) async fn when_complete<T, F: Future<Output = Result<T, ClientError>>>(
        self,
        client: &Client,
        request: impl Fn() -> F,
        is_partial: impl Fn(&T) -> bool,
    ) -> Result<T, ClientError> {
        let repeat = async {
            // Loading may end between a response and the reading of the progress, which deserves one more request.
            let (start, mut has_spare) = (Instant::now(), true);
            loop {
                let outcome = request().await;
                let code = outcome.as_ref().err().and_then(ClientError::code);
                let is_due = code == Some("rates-loading")
                    || ((code == Some("overloaded") || outcome.as_ref().is_ok_and(&is_partial))
                        && (self.progress(client).await.is_some()
                            || std::mem::take(&mut has_spare)));
                if !is_due || start.elapsed() > PATIENCE {
                    return outcome;
                }
                sleep(PAUSE).await;
            }
        };
        self.shown(client, repeat).await
    }

    /// Returns the examined records and their total. The request itself reports a node that does not respond.
    async fn progress(self, client: &Client) -> Option<(u64, u64)> {
        let loading = client.loading().await.ok()?;
        let named = |name: &&str| loading.iter().find(|it| it.index == *name);
        self.names.iter().find_map(named).map(|it| (it.done, it.total))
    }

    async fn show(self, client: &Client) -> Infallible {
        let mut bar: Option<Progress> = None;
        if !stderr().is_terminal() {
            sleep(NOTICE_AFTER).await;
        }
        loop {
            sleep(PAUSE).await;
            let Some((done, total)) = self.progress(client).await else { continue };
            if bar.is_none() && !stderr().is_terminal() {
                output::notice(format_args!(
                    "{} at the node ({done} of {total}); waiting",
                    self.label
                ));
            }
            bar.get_or_insert_with(|| Progress::new(self.label, None, true)).set(done, total);
        }
    }
}
