//! Exponential backoff with jitter.

use std::{
    hash::{BuildHasher, RandomState},
    time::Duration,
};

/// The first delay: long enough to avoid a busy loop, and short enough to go unnoticed.
const INITIAL_DELAY: Duration = Duration::from_millis(100);

/// The longest delay. A peer that comes back online is reached within two seconds, even if that
/// peer cannot open a connection to this node.
pub(crate) const MAX_DELAY: Duration = Duration::from_secs(2);

/// Delays that double from [`INITIAL_DELAY`] to [`MAX_DELAY`]. Each is randomly shortened by up to
/// a quarter, so that peers do not retry at the same time.
#[derive(Default)]
pub(crate) struct Backoff {
    attempts: u32,
}

impl Backoff {
    /// Returns the next delay.
    pub(crate) fn next(&mut self) -> Duration {
        let delay = INITIAL_DELAY.saturating_mul(1 << self.attempts.min(16)).min(MAX_DELAY);
        self.attempts = self.attempts.saturating_add(1);
        delay - delay.mul_f64(jitter() / 4.0)
    }

    /// Resets the delay after a successful attempt.
    pub(crate) fn reset(&mut self) {
        self.attempts = 0;
    }
}

/// Returns a number from 0 to 1. The standard hasher's keys are random enough for jitter.
fn jitter() -> f64 {
    random() as f64 / u64::MAX as f64
}

/// Returns a number that differs between calls and processes. Do not use it for secrets.
pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(0_u8)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_grow_to_the_maximum_and_can_be_reset() {
        let mut backoff = Backoff::default();
        for attempt in 0..40 {
            let delay_without_jitter =
                INITIAL_DELAY.saturating_mul(1 << attempt.min(16)).min(MAX_DELAY);
            let delay = backoff.next();
            assert!(
                delay <= delay_without_jitter && delay >= delay_without_jitter.mul_f64(0.74),
                "{attempt}: {delay:?}"
            );
        }
        backoff.reset();
        assert!(backoff.next() <= INITIAL_DELAY);
    }
}
