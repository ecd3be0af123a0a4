//! Hourly limits on the records and bytes that each other member may fetch from this node.
//!
//! If a partner fetches all records every hour, its node may be compromised. The limit is far above
//! the needs of a partner that was offline for days, and reaching it raises an alarm. One member's
//! requests are served one at a time, so that the member cannot monopolize the node.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_protocol::identity::MemberId;
use tokio::sync::OwnedMutexGuard;

/// The period to which a quota applies.
const HOUR: Duration = Duration::from_hours(1);

/// The hourly limit on fetching, for all nodes of one other member together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Quota {
    /// Maximum number of records.
    pub records: u64,
    /// Maximum number of bytes of records and their files.
    pub bytes: u64,
}

/// One member's usage of its quota.
#[derive(Default)]
struct QuotaUsage {
    /// Start of the member's current hour.
    hour_start: Option<Instant>,
    records: u64,
    bytes: u64,
    request_lock: Arc<tokio::sync::Mutex<()>>,
}

/// The quota usage of all members. There is at most one entry per member of the channel.
pub(in crate::node) struct Quotas {
    quota: Quota,
    usage: Mutex<BTreeMap<MemberId, QuotaUsage>>,
}

impl Quotas {
    pub(in crate::node) fn new(quota: Quota) -> Quotas {
        Quotas { quota, usage: Mutex::default() }
    }

    /// Waits until no other request of this member is being served.
    pub(super) async fn lock_member(&self, member: &MemberId) -> OwnedMutexGuard<()> {
        let request_lock = self.with_usage(member, |usage| usage.request_lock.clone());
        request_lock.lock_owned().await
    }

    /// Whether a member is still within its quota. The last allowed reply may exceed the quota.
    pub(super) fn allows(&self, member: &MemberId, now: Instant) -> bool {
        self.with_usage(member, |usage| {
            if usage.hour_start.is_none_or(|hour_start| now.duration_since(hour_start) >= HOUR) {
                usage.hour_start = Some(now);
                usage.records = 0;
                usage.bytes = 0;
            }
            !self.is_exhausted(usage)
        })
    }

    /// Adds a delivery to a member's usage. Returns whether this delivery exhausted the quota.
    pub(super) fn charge(&self, member: &MemberId, records: u64, bytes: u64) -> bool {
        self.with_usage(member, |usage| {
            let was_exhausted = self.is_exhausted(usage);
            usage.records += records;
            usage.bytes += bytes;
            !was_exhausted && self.is_exhausted(usage)
        })
    }

    fn is_exhausted(&self, usage: &QuotaUsage) -> bool {
        usage.records >= self.quota.records || usage.bytes >= self.quota.bytes
    }

    fn with_usage<T>(&self, member: &MemberId, action: impl FnOnce(&mut QuotaUsage) -> T) -> T {
        let mut usage = self.usage.lock();
        action(usage.entry(member.clone()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_resets_after_an_hour_and_its_exhaustion_is_reported_once() {
        let quotas = Quotas::new(Quota { records: 10, bytes: 1000 });
        let member = "br-rfb".to_owned();
        let other = "uy-dna".to_owned();
        let now = Instant::now();
        assert!(quotas.allows(&member, now));
        assert!(!quotas.charge(&member, 9, 10));
        assert!(quotas.allows(&member, now) && quotas.charge(&member, 5, 10));
        assert!(!quotas.allows(&member, now) && !quotas.charge(&member, 1, 1));
        assert!(quotas.allows(&other, now), "each member has its own quota");
        assert!(quotas.charge(&other, 0, 1000), "bytes count, too");
        assert!(!quotas.allows(&member, now + HOUR / 2) && quotas.allows(&member, now + HOUR));
    }
}
