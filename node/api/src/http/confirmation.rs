//! Delays the response to a write until the siblings have stored it, and names those that have not.

use axum::http::{HeaderMap, HeaderValue};
use precinto_member::store::Siblings;

use crate::state::Shared;

/// Response header: the siblings that lack the change, as in `4, 7;outdated`. An outdated sibling
/// runs release 0.5 or earlier, and receives the change only after its upgrade.
pub(crate) const HEADER: &str = "Precinto-Unconfirmed-Nodes";

/// The member store that a route's writes change.
#[derive(Clone, Copy)]
pub(crate) enum ChangedStore {
    /// The store of the channel `main`, which has the accounts.
    Accounts,
    /// The store of the request's channel.
    Channel,
}

impl Shared {
    /// Returns the handle that replicates the member store of `main`, which has the accounts.
    pub(crate) fn account_siblings(&self) -> Siblings {
        self.channel_registry.main().map_or_else(|| self.siblings.clone(), |it| it.siblings.clone())
    }

    /// Returns the handle that replicates `store`.
    pub(crate) fn siblings_of(&self, store: ChangedStore) -> Siblings {
        match store {
            ChangedStore::Accounts => self.account_siblings(),
            ChangedStore::Channel => self.siblings.clone(),
        }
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
