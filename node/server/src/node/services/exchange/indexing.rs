//! Completes the search index of a vault that an earlier release wrote.

use std::{sync::Arc, time::Duration};

use precinto_exchange::Entry;
use precinto_records::{Record, Terms};
use tokio::time::sleep;

use super::Exchange;
use crate::node::owner;

/// Pause between two steps, so that readers and writers can use the vault.
const STEP_PAUSE: Duration = Duration::from_millis(2);

/// Pause after a failure, such as a full disk.
const RETRY_PAUSE: Duration = Duration::from_secs(30);

/// Returns the search terms for all fields that are present in an entry.
pub(in crate::node) fn terms_of(entry: &Entry) -> Terms {
    let record = Record::from_stored(entry.schema, &entry.text);
    let mut terms = record.map(|it| it.terms()).unwrap_or_default();
    terms.add_member(&entry.member);
    terms
}

impl Exchange {
    /// Runs until every stored record is indexed under its search terms.
    pub(in crate::node) async fn complete_index(self: Arc<Self>) {
        loop {
            let vault = self.vault.clone();
            // `reindex` does one step, and returns whether the index is complete.
            match owner::blocking(move || vault.reindex(|it| terms_of(it).into_sorted())).await {
                Ok(true) => return,
                Ok(false) => sleep(STEP_PAUSE).await,
                Err(error) => {
                    tracing::error!(%error, "failed to index stored records; retrying");
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
    }
}
