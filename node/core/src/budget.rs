//! Rate limits for each member (*shares* in the code): transactions and bytes per second.
//!
//! The limits are channel parameters, but each node counts separately, outside execution. The node
//! that receives a client's request applies them, and the leader applies them again to forwarded
//! transactions. A member that floods the network therefore slows no other member, even through a
//! node that does not enforce the limits.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::Mutex;
use precinto_execution::{Registry, ViewError};
use precinto_protocol::{identity::MemberId, registry::parameter};

/// Default limit of transactions per second. It exceeds the total throughput of two cores (about
/// 6,000), so the limit has an effect only if a network sets the parameter.
const DEFAULT_TRANSACTIONS: u64 = 20_000;

/// Default limit of bytes per second: the default transaction rate at about 1.5 kB each.
const DEFAULT_BYTES: u64 = 32 * 1024 * 1024;

/// Default limit of pending transactions: half of a node's pending table, so that no single member
/// can fill it.
const DEFAULT_PENDING: u64 = crate::pending::MAX_PENDING as u64 / 2;

/// Burst size, as time at the member's rate limit. It is two seconds because forwarded transactions
/// reach the leader in bursts, up to one second after the forwarding node counted them.
const BURST: Duration = Duration::from_secs(2);

/// The limits for each member, from the channel's parameters.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shares {
    transactions: u64,
    bytes: u64,
    /// Maximum number of one member's transactions that may be pending at this node.
    pub(crate) pending: usize,
}

impl Shares {
    /// Reads the limits in force.
    pub(crate) fn read(registry: &Registry<'_>) -> Result<Shares, ViewError> {
        let read = |name, default| Ok(registry.parameter(name)?.unwrap_or(default));
        let pending = read(parameter::MEMBER_PENDING_MAX, DEFAULT_PENDING)?;
        Ok(Shares {
            transactions: read(parameter::MEMBER_TX_PER_SECOND, DEFAULT_TRANSACTIONS)?,
            bytes: read(parameter::MEMBER_BYTES_PER_SECOND, DEFAULT_BYTES)?,
            pending: usize::try_from(pending).unwrap_or(usize::MAX),
        })
    }
}

/// The token buckets of one member. They count millionths of a transaction or byte, so a limit of N
/// per second adds N tokens per microsecond.
struct Balance {
    transactions: i128,
    bytes: i128,
    at: Duration,
}

/// Tokens for one transaction or one byte.
const ONE: i128 = 1_000_000;

impl Balance {
    fn full(shares: &Shares, now: Duration) -> Balance {
        let mut balance = Balance { transactions: 0, bytes: 0, at: now };
        balance.fill(shares, BURST);
        balance
    }

    fn fill(&mut self, shares: &Shares, time: Duration) {
        let share_of = |share: u64, time: Duration| i128::from(share) * time.as_micros() as i128;
        let filled =
            |balance: i128, share| (balance + share_of(share, time)).min(share_of(share, BURST));
        self.transactions = filled(self.transactions, shares.transactions);
        self.bytes = filled(self.bytes, shares.bytes);
    }

    /// Whether one more transaction is allowed. It may cost more bytes than are left, so that a
    /// large transaction is not refused permanently. Later refills pay off the negative balance.
    fn allows(&self) -> bool {
        self.transactions >= ONE && self.bytes > 0
    }
}

/// The token buckets of all members. The registry's members bound the map's size.
#[derive(Default)]
pub(crate) struct Budgets(Mutex<BTreeMap<MemberId, Balance>>);

impl Budgets {
    /// Whether `member` may send now. Charges nothing, because it is called before the signature
    /// check.
    pub(crate) fn allows(&self, member: &str, shares: &Shares, now: Duration) -> bool {
        self.with(member, shares, now, |balance| balance.allows())
    }

    /// Charges `member` for an admitted transaction. Returns `false` if the member has exceeded its
    /// rate limit.
    pub(crate) fn charge(
        &self,
        member: &str,
        shares: &Shares,
        bytes: usize,
        now: Duration,
    ) -> bool {
        self.with(member, shares, now, |balance| {
            let allowed = balance.allows();
            if allowed {
                balance.transactions -= ONE;
                balance.bytes -= bytes as i128 * ONE;
            }
            allowed
        })
    }

    fn with<T>(
        &self,
        member: &str,
        shares: &Shares,
        now: Duration,
        act: impl FnOnce(&mut Balance) -> T,
    ) -> T {
        let mut balances = self.0.lock();
        if !balances.contains_key(member) {
            balances.insert(member.to_owned(), Balance::full(shares, now));
        }
        let balance = balances.get_mut(member).expect("it was put there");
        balance.fill(shares, now.saturating_sub(balance.at));
        balance.at = now;
        act(balance)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARES: Shares = Shares { transactions: 10, bytes: 10_000, pending: 5 };

    fn taken(budgets: &Budgets, member: &str, bytes: usize, now: Duration) -> usize {
        (0..1_000).take_while(|_| budgets.charge(member, &SHARES, bytes, now)).count()
    }

    #[test]
    fn a_burst_is_taken_then_the_share_and_another_member_is_free() {
        let budgets = Budgets::default();
        let now = Duration::from_secs(7);
        assert_eq!(taken(&budgets, "br-rfb", 1, now), 20);
        assert!(!budgets.allows("br-rfb", &SHARES, now));
        assert!(budgets.allows("uy-dna", &SHARES, now));
        assert_eq!(taken(&budgets, "br-rfb", 1, now + Duration::from_secs(1)), 10);
        assert_eq!(taken(&budgets, "br-rfb", 1, now + Duration::from_secs(3600)), 20);
    }

    #[test]
    fn bytes_count_too_and_a_debt_is_paid_by_time() {
        let budgets = Budgets::default();
        let now = Duration::from_secs(7);
        assert_eq!(taken(&budgets, "br-rfb", 60_000, now), 1);
        assert_eq!(taken(&budgets, "br-rfb", 1, now + Duration::from_secs(3)), 0);
        assert!(budgets.allows("br-rfb", &SHARES, now + Duration::from_secs(5)));
    }
}
