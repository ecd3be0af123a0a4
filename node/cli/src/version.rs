//! The text of `precinto --version`. The text contains the commit id. This module belongs to the
//! binary crate, so that a new commit does not cause the library crate to be recompiled.

use std::sync::LazyLock;

use precinto_protocol::limits::{NEWEST_VERSION, PROTOCOL_VERSION as OLDEST_VERSION};

/// Returns the release, the commit, the supported protocol versions, the storage formats that this
/// build writes, and its profile.
pub(crate) fn text() -> &'static str {
    static TEXT: LazyLock<String> = LazyLock::new(|| {
        format!(
            "{} (commit {}; protocol {OLDEST_VERSION} to {NEWEST_VERSION}; storage: ledger {}, snapshot {}, \
             vault {}, backup {}; profile {})",
            env!("CARGO_PKG_VERSION"),
            option_env!("PRECINTO_COMMIT").unwrap_or("unknown"),
            precinto_storage::FORMAT_VERSION,
            precinto_storage::snapshot::SNAPSHOT_VERSION,
            precinto_exchange::VAULT_FORMAT,
            precinto_admin::setup::backup::FORMAT,
            env!("PRECINTO_PROFILE"),
        )
    });
    &TEXT
}
