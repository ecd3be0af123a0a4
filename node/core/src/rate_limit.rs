//! Rate limits for each member: transactions and bytes per second.
//!
//! The limits are channel parameters, but each node counts separately, outside execution. The node
//! that receives a client's request applies them, and the leader applies them again to forwarded
//! transactions. A member that floods the network therefore slows no other member, even through a
//! node that does not enforce the limits.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::Mutex;
use precinto_execution::{Registry, ViewError};
use precinto_protocol::{identity::MemberId, registry::parameter};

/// Default limit of transactions per second. It is more than two processor cores can handle (about
/// 6,000 per second in total), so the limit has an effect only if a network sets a lower value.
const DEFAULT_TRANSACTIONS_PER_SECOND: u64 = 20_000;

/// Default limit of bytes per second: the default transaction rate at about 1.5 kB each.
const DEFAULT_BYTES_PER_SECOND: u64 = 32 * 1024 * 1024;

/// Default limit of pending transactions: half of a node's pending table, so that no single member
/// can fill it.
const DEFAULT_MAX_PENDING: u64 = crate::pending::MAX_PENDING as u64 / 2;

/// The capacity of a token bucket, as a time: with a limit of 10 per second, a member may send a
/// burst of 20. The time is two seconds because forwarded transactions reach the leader in bursts,
/// up to one second after the forwarding node counted them.
const BURST: Duration = Duration::from_secs(2);

/// The limits for each member, from the channel's parameters.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RateLimits {
    transactions_per_second: u64,
    bytes_per_second: u64,
    /// Maximum number of one member's transactions that may be pending at this node.
    pub(crate) max_pending: usize,
}

impl RateLimits {
    /// Reads the limits in force.
    pub(crate) fn read(registry: &Registry<'_>) -> Result<RateLimits, ViewError> {
        let read = |name, default| Ok(registry.parameter(name)?.unwrap_or(default));
        let max_pending = read(parameter::MEMBER_PENDING_MAX, DEFAULT_MAX_PENDING)?;
        Ok(RateLimits {
            transactions_per_second: read(
                parameter::MEMBER_TX_PER_SECOND,
                DEFAULT_TRANSACTIONS_PER_SECOND,
            )?,
            bytes_per_second: read(parameter::MEMBER_BYTES_PER_SECOND, DEFAULT_BYTES_PER_SECOND)?,
            max_pending: usize::try_from(max_pending).unwrap_or(usize::MAX),
        })
    }
}

/// The token buckets of one member. They count millionths of a transaction or byte, so a limit of N
/// per second adds N tokens per microsecond.
struct Balance {
    transactions: i128,
    bytes: i128,
    refilled_at: Duration,
}

/// Tokens for one transaction or one byte.
const TOKENS_PER_UNIT: i128 = 1_000_000;

impl Balance {
    fn full(limits: &RateLimits, now: Duration) -> Balance {
        let mut balance = Balance { transactions: 0, bytes: 0, refilled_at: now };
        balance.fill(limits, BURST);
        balance
    }

    fn fill(&mut self, limits: &RateLimits, time: Duration) {
        let tokens_for = |limit: u64, time: Duration| i128::from(limit) * time.as_micros() as i128;
        let refill = |balance: i128, limit| {
            (balance + tokens_for(limit, time)).min(tokens_for(limit, BURST))
        };
        self.transactions = refill(self.transactions, limits.transactions_per_second);
        self.bytes = refill(self.bytes, limits.bytes_per_second);
    }

    /// Whether one more transaction is allowed. It may cost more bytes than are left, so that a
    /// large transaction is not refused permanently. Later refills pay off the negative balance.
    fn allows(&self) -> bool {
        self.transactions >= TOKENS_PER_UNIT && self.bytes > 0
    }
}

/// The token buckets of all members. The map has at most one entry per member of the channel.
#[derive(Default)]
pub(crate) struct RateLimiter(Mutex<BTreeMap<MemberId, Balance>>);

impl RateLimiter {
    /// Whether `member` may send now. Charges nothing, because it is called before the signature
    /// check.
    pub(crate) fn allows(&self, member: &str, limits: &RateLimits, now: Duration) -> bool {
        self.with_balance(member, limits, now, |balance| balance.allows())
    }

    /// Charges `member` for an admitted transaction. Returns `false` if the member has exceeded its
    /// rate limit.
    pub(crate) fn charge(
        &self,
        member: &str,
        limits: &RateLimits,
        bytes: usize,
        now: Duration,
    ) -> bool {
        self.with_balance(member, limits, now, |balance| {
            let allowed = balance.allows();
            if allowed {
                balance.transactions -= TOKENS_PER_UNIT;
                balance.bytes -= bytes as i128 * TOKENS_PER_UNIT;
            }
            allowed
        })
    }

    fn with_balance<T>(
        &self,
        member: &str,
        limits: &RateLimits,
        now: Duration,
        action: impl FnOnce(&mut Balance) -> T,
    ) -> T {
        let mut balances = self.0.lock();
        if !balances.contains_key(member) {
            balances.insert(member.to_owned(), Balance::full(limits, now));
        }
        let balance = balances.get_mut(member).expect("a missing balance was inserted above");
        balance.fill(limits, now.saturating_sub(balance.refilled_at));
        balance.refilled_at = now;
        action(balance)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: RateLimits =
        RateLimits { transactions_per_second: 10, bytes_per_second: 10_000, max_pending: 5 };

    fn count_allowed(limiter: &RateLimiter, member: &str, bytes: usize, now: Duration) -> usize {
        (0..1_000).take_while(|_| limiter.charge(member, &LIMITS, bytes, now)).count()
    }

    #[test]
    fn each_member_gets_a_burst_and_then_its_own_rate() {
        let limiter = RateLimiter::default();
        let now = Duration::from_secs(7);
        assert_eq!(count_allowed(&limiter, "br-rfb", 1, now), 20);
        assert!(!limiter.allows("br-rfb", &LIMITS, now));
        assert!(limiter.allows("uy-dna", &LIMITS, now));
        assert_eq!(count_allowed(&limiter, "br-rfb", 1, now + Duration::from_secs(1)), 10);
        assert_eq!(count_allowed(&limiter, "br-rfb", 1, now + Duration::from_secs(3600)), 20);
    }

    #[test]
    fn a_large_transaction_delays_the_next_ones() {
        let limiter = RateLimiter::default();
        let now = Duration::from_secs(7);
        assert_eq!(count_allowed(&limiter, "br-rfb", 60_000, now), 1);
        assert_eq!(count_allowed(&limiter, "br-rfb", 1, now + Duration::from_secs(3)), 0);
        assert!(limiter.allows("br-rfb", &LIMITS, now + Duration::from_secs(5)));
    }
}
