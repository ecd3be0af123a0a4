//! Waiting for conditions.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// Deadline for anything that a test expects to happen. Generous, because many networks share two
/// cores.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// Time for which a request waits for its commit: the longest `timeout_ms` that the API accepts.
pub const WAIT: Duration = Duration::from_secs(30);

/// The first pause between two probes. Later pauses grow, because a probe takes processor time from
/// the nodes.
const FIRST_PAUSE: Duration = Duration::from_millis(20);

const LONGEST_PAUSE: Duration = Duration::from_millis(200);

/// Polls `probe` until it returns a value. Panics with the description `what` after `within`.
pub async fn eventually<T>(
    what: &str,
    within: Duration,
    mut probe: impl AsyncFnMut() -> Option<T>,
) -> T {
    let deadline = Instant::now() + within;
    let mut pause = FIRST_PAUSE;
    loop {
        if let Some(found) = probe().await {
            return found;
        }
        assert!(Instant::now() < deadline, "not within {within:?}: {what}");
        sleep(pause).await;
        pause = LONGEST_PAUSE.min(pause * 5 / 4);
    }
}
