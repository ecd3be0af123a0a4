//! Delays the response to a write until the siblings have stored it, and names those that have not.

use axum::{
    extract::{MatchedPath, Request},
    http::{HeaderMap, HeaderValue},
};
use precinto_member::store::Siblings;

use crate::state::Shared;

/// Response header: the siblings that lack the change, as in `4, 7;outdated`. An outdated sibling
/// runs release 0.5 or earlier, and receives the change only after its upgrade.
pub(crate) const HEADER: &str = "Precinto-Unconfirmed-Nodes";

/// The beginnings of the paths that change accounts.
const ACCOUNT_PATHS: [&str; 3] = ["/v1/users", "/v1/user-copies", "/v1/session/password"];

/// The beginnings of the paths that change the store of the request's channel.
const CHANNEL_PATHS: [&str; 6] = [
    "/v1/aeo/changes/dismiss",
    "/v1/aeo/spellings",
    "/v1/aeo/watch",
    "/v1/aeo/withholdings",
    "/v1/mappings",
    "/v1/webhooks",
];

/// Whether a write request to this path changes a member store.
pub(crate) fn is_replicated(path: &str) -> bool {
    ACCOUNT_PATHS.iter().chain(&CHANNEL_PATHS).any(|prefix| path.starts_with(prefix))
        && !path.ends_with("/export")
}

impl Shared {
    /// Returns the handle that replicates the member store of `main`, which has the accounts.
    pub(crate) fn account_siblings(&self) -> Siblings {
        self.channel_registry.main().map_or_else(|| self.siblings.clone(), |it| it.siblings.clone())
    }

    /// Returns the handle that replicates the member store that a request changes, if any.
    pub(crate) fn siblings_affected_by(&self, request: &Request) -> Option<Siblings> {
        let route = request.extensions().get::<MatchedPath>()?.as_str();
        let path = &route[route.rfind("/v1/")?..];
        if request.method().is_safe() || !is_replicated(path) {
            return None;
        }
        let changes_accounts = ACCOUNT_PATHS.iter().any(|prefix| path.starts_with(prefix));
        Some(if changes_accounts { self.account_siblings() } else { self.siblings.clone() })
    }
}

/// Waits for the siblings, and adds [`HEADER`] if some have not confirmed the change.
pub(crate) async fn await_and_mark(siblings: &Siblings, headers: &mut HeaderMap) {
    let describe =
        |node| format!("{node}{}", if siblings.is_outdated(node) { ";outdated" } else { "" });
    let nodes = Vec::from_iter(siblings.await_confirmation().await.into_iter().map(describe));
    if !nodes.is_empty() {
        headers.insert(HEADER, HeaderValue::try_from(nodes.join(", ")).expect("the text is ASCII"));
    }
}
