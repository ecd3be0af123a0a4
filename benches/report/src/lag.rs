//! The memory of a follower that falls behind under load.

use serde::{Deserialize, Serialize};

use crate::targets::{TARGET_LINE, thousands, verdict};

/// Target: the follower's memory as a multiple of its peers'.
const MAX_FACTOR: f64 = 1.5;

/// The results of `precinto-load lag`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lag {
    /// Number of committed authorizations.
    pub records: u64,
    /// Commit rate of the whole run.
    pub per_second: f64,
    /// The most transactions that the leader had executed and the follower had not.
    pub most_behind: u64,
    /// Peak memory of the follower.
    pub follower_bytes: u64,
    /// Peak memory of the smaller of the two other nodes.
    pub peer_bytes: u64,
}

impl Lag {
    /// Returns the results as a sentence.
    pub fn table(&self) -> String {
        let factor = self.follower_bytes as f64 / self.peer_bytes as f64;
        format!(
            "With {} authorizations at {} a second, the follower was up to {} transactions behind. Its memory peaked at {} MB, \
             against {} MB: {factor:.2} times.\n{TARGET_LINE}{}.",
            thousands(self.records as f64),
            thousands(self.per_second),
            thousands(self.most_behind as f64),
            self.follower_bytes / 1_000_000,
            self.peer_bytes / 1_000_000,
            verdict(&format!("at most {MAX_FACTOR}"), factor <= MAX_FACTOR),
        )
    }
}
