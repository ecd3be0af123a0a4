//! Builds the indexes that a node needs before it takes over clients, and records when they are
//! complete.

use std::{sync::Arc, time::Duration};

use precinto_ports::NodeError;
use tokio::time::sleep;

use super::{analytics::Analytics, exchange::Exchange, search::Indexes};

/// Interval at which the progress of the indexes is read.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Pause after a failure, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(10);

pub(in crate::node) async fn load_indexes(
    exchange: Arc<Exchange>,
    indexes: Arc<Indexes>,
    analytics: Arc<Analytics>,
) {
    exchange.wait_until_caught_up().await;
    while let Err(error) = load_once(&exchange, &indexes, &analytics).await {
        if !error.retryable {
            tracing::error!(%error, "failed to load the indexes");
        }
        sleep(RETRY_AFTER).await;
    }
    // Other tasks, and the first requests, build the remaining indexes.
    while !exchange.loading.all().is_empty() {
        sleep(POLL_INTERVAL).await;
    }
    exchange.loading.finish_start();
}

async fn load_once(
    exchange: &Exchange,
    indexes: &Indexes,
    analytics: &Analytics,
) -> Result<(), NodeError> {
    let loaded = analytics.load_active_model().await;
    exchange.loading.finish_rates();
    loaded?;
    indexes.load_for_checks().await
}
