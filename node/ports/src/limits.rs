//! The limits that the node and its API must agree on.

use std::time::Duration;

/// Time that a request waits for the register or the name index after a start, before it fails with
/// `index-incomplete`.
pub const INDEX_WAIT: Duration = Duration::from_secs(20);

/// Minimum time for which an `Idempotency-Key` is remembered. A key can be forgotten sooner if the
/// journal grows by its size limit within that time.
pub const KEY_RETENTION: Duration = Duration::from_secs(24 * 3600);
