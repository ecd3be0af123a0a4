//! Measures the offset of this node's clock from its peers' clocks.
//!
//! Every few seconds the node requests each connected peer's time, and corrects it by half of the
//! round trip. The node's clock counts as wrong if it is more than [`MAX_OFFSET_MS`] ahead of a
//! majority of the voters, or that far behind a majority. The node then raises an alarm, and does
//! not lead until the clock is right. A minority of the voters cannot make the node stop leading. A
//! peer that does not reply counts neither as evidence that the clock is wrong, nor as evidence
//! that it is right again.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use futures::future::join_all;
use minicbor::{Decode, Encode};
use precinto_network::{NetworkHandle, RequestLane};
use precinto_ports::problems::Code;
use precinto_protocol::{cbor, identity::NodeId, registry::NodeRole};
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::{halt::Halt, link::Link, metrics::Metrics};
use crate::node::{ledger::allow_list::RegisteredNodes, messages::PeerRequest};

/// Maximum offset of a leader's clock, in milliseconds. Voters tolerate three times this offset in
/// a block's timestamp (`MAX_CLOCK_AHEAD_MS`), so a leader steps down before its blocks are
/// refused.
const MAX_OFFSET_MS: i64 = 10_000;

/// Interval between requests for the peers' clocks.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Returns this node's clock as Unix time in milliseconds. The replica stamps blocks with it when
/// it leads, and refuses blocks too far ahead of it.
pub(in crate::node) fn wall_clock_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let now_ms = since.map_or(0, |elapsed| elapsed.as_millis() as u64);
    #[cfg(debug_assertions)]
    let now_ms = shift::apply(now_ms);
    now_ms
}

/// Timeout of a reply on an idle link.
const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

/// Longest round trip that gives a usable measurement. On a busy link, all the delay may be in one
/// direction. The measured offset is then wrong by half of the round trip, which is a small part of
/// [`MAX_OFFSET_MS`].
const MAX_ROUND_TRIP: Duration = Duration::from_secs(4);

/// The reply to [`PeerRequest::Clock`].
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(in crate::node) struct ClockReply {
    /// The peer's clock, as Unix time in milliseconds.
    #[n(0)]
    pub now_ms: u64,
}

/// The task that compares this node's clock with its peers' clocks.
pub(in crate::node) struct ClockMonitor {
    /// This node.
    pub node: NodeId,
    /// All nodes.
    pub nodes: RegisteredNodes,
    /// The connections to the peers.
    pub network: NetworkHandle,
    /// The monitor records here whether this node's clock is wrong.
    pub halt: Halt,
    /// The monitor records the clock's offset here while the clock is wrong.
    pub link: Link,
    /// The Prometheus metrics.
    pub metrics: Arc<Metrics>,
}

impl ClockMonitor {
    /// Runs until the node ends.
    pub(in crate::node) async fn run(self) {
        let mut timer = interval(POLL_INTERVAL);
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_wrong = false;
        loop {
            timer.tick().await;
            let nodes = self.nodes.borrow().clone();
            let active_nodes = || nodes.iter().filter(|node| node.is_active());
            let offsets = self.offsets(active_nodes().map(|node| node.id)).await;
            self.metrics.clock.observe(&offsets);
            let voters =
                active_nodes().filter(|node| node.role == NodeRole::Voter).map(|node| node.id);
            let peers: BTreeSet<_> = voters.clone().filter(|id| *id != self.node).collect();
            is_wrong = is_clock_wrong(voters.count() / 2 + 1, &peers, &offsets, is_wrong);
            self.metrics.clock.is_wrong.set(i64::from(is_wrong));
            let mut voter_offsets: Vec<_> =
                peers.iter().filter_map(|it| offsets.get(it).copied()).collect();
            voter_offsets.sort_unstable();
            // Record the median offset of a wrong clock, or clear it. If the clock is wrong and
            // no voter has replied, the last measurement stays.
            if !is_wrong || !voter_offsets.is_empty() {
                self.link.set_clock_ahead(is_wrong.then(|| voter_offsets[voter_offsets.len() / 2]));
            }
            self.metrics.problems.set(Code::Clock, self.link.clock_problem());
            let has_changed = self.halt.set_clock_wrong(is_wrong);
            if has_changed {
                match is_wrong {
                    true => {
                        self.metrics.raise_alarm("clock");
                        tracing::error!(
                            ?offsets,
                            "this node's clock is wrong; the node does not lead until the clock is corrected"
                        );
                    }
                    false => tracing::info!("this node's clock is right again"),
                }
            }
        }
    }

    /// Returns the milliseconds by which this node's clock is ahead of each peer that replies.
    async fn offsets(&self, nodes: impl Iterator<Item = NodeId>) -> BTreeMap<NodeId, i64> {
        let peers = nodes.filter(|id| *id != self.node);
        let requests =
            peers.map(|peer| async move { Some((peer, self.measure_offset(peer).await?)) });
        join_all(requests).await.into_iter().flatten().collect()
    }

    async fn measure_offset(&self, peer: NodeId) -> Option<i64> {
        let started = Instant::now();
        let now_ms = wall_clock_ms();
        let body = cbor::encode(&PeerRequest::Clock);
        let reply = self.network.request(peer, RequestLane::Request, body, REPLY_TIMEOUT);
        let reply = timeout(MAX_ROUND_TRIP, reply).await.ok()?;
        let reply: ClockReply = cbor::decode(&reply.ok()?).ok()?;
        let half_round_trip_ms = started.elapsed().as_millis() as u64 / 2;
        Some(offset_ms(now_ms.saturating_add(half_round_trip_ms), reply.now_ms))
    }
}

/// Returns `ours_ms - theirs_ms`, saturating at the limits of `i64`.
fn offset_ms(ours_ms: u64, theirs_ms: u64) -> i64 {
    let signed = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
    signed(ours_ms).saturating_sub(signed(theirs_ms))
}

/// Whether this node's clock is too far ahead of, or too far behind, a majority of the voters.
/// `peers` are the other voters. If the clock was wrong before, voters that did not reply count as
/// disagreeing with it. Missing replies therefore never clear the alarm.
fn is_clock_wrong(
    majority: usize,
    peers: &BTreeSet<NodeId>,
    offsets: &BTreeMap<NodeId, i64>,
    was_wrong: bool,
) -> bool {
    let voter_offsets = || peers.iter().filter_map(|peer| offsets.get(peer));
    let silent_count = if was_wrong { peers.len() - voter_offsets().count() } else { 0 };
    let ahead_count = voter_offsets().filter(|ms| **ms > MAX_OFFSET_MS).count();
    let behind_count = voter_offsets().filter(|ms| **ms < -MAX_OFFSET_MS).count();
    ahead_count.max(behind_count) + silent_count >= majority
}

/// Lets a test shift the clock of a running node. Release builds do not include this module.
#[cfg(debug_assertions)]
mod shift {
    use std::{
        sync::{
            LazyLock,
            atomic::{AtomicI64, Ordering},
        },
        thread,
        time::Duration,
    };

    /// Environment variable with the path of a file. The file contains the number of milliseconds
    /// to add to the clock.
    const FILE_VARIABLE: &str = "PRECINTO_CLOCK_SHIFT_FILE";

    const READ_EVERY: Duration = Duration::from_millis(100);

    static SHIFT_MS: AtomicI64 = AtomicI64::new(0);

    static IS_ENABLED: LazyLock<bool> = LazyLock::new(|| {
        let Some(file) = std::env::var_os(FILE_VARIABLE) else { return false };
        let read = move || {
            let text = std::fs::read_to_string(&file).unwrap_or_default();
            SHIFT_MS.store(text.trim().parse().unwrap_or(0), Ordering::Relaxed);
        };
        read();
        thread::spawn(move || {
            loop {
                thread::sleep(READ_EVERY);
                read();
            }
        });
        true
    });

    /// Returns `now_ms` plus the configured shift.
    pub(crate) fn apply(now_ms: u64) -> u64 {
        match *IS_ENABLED {
            true => now_ms.saturating_add_signed(SHIFT_MS.load(Ordering::Relaxed)),
            false => now_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;

    /// Calls `is_clock_wrong` for one of three voters, whose peers are nodes 2 and 3.
    fn is_wrong(offsets: &[(NodeId, i64)], was_wrong: bool) -> bool {
        is_clock_wrong(2, &[2, 3].into(), &offsets.iter().copied().collect(), was_wrong)
    }

    #[test]
    fn only_a_majority_of_voters_on_one_side_proves_this_clock_wrong() {
        assert!(is_wrong(&[(2, HOUR_MS), (3, HOUR_MS)], false));
        assert!(is_wrong(&[(2, -HOUR_MS), (3, -MAX_OFFSET_MS - 1)], false));
        assert!(!is_wrong(&[(2, HOUR_MS), (3, MAX_OFFSET_MS)], false), "one voter agrees");
        assert!(
            !is_wrong(&[(2, HOUR_MS), (3, -HOUR_MS)], false),
            "this clock is between the two voters' clocks"
        );
        assert!(!is_wrong(&[(2, HOUR_MS)], false), "one voter alone may be the wrong one");
        assert!(
            !is_wrong(&[(2, HOUR_MS), (4, HOUR_MS)], false),
            "node 4 is not a voter, so its clock does not count"
        );
    }

    #[test]
    fn the_wrong_clock_flag_clears_when_a_voter_agrees_but_not_on_silence() {
        assert!(is_wrong(&[(2, HOUR_MS)], true));
        assert!(is_wrong(&[], true));
        assert!(!is_wrong(&[(2, 0)], true));
        assert!(!is_wrong(&[(2, HOUR_MS), (3, 0)], true));
        assert!(
            !is_clock_wrong(1, &BTreeSet::new(), &BTreeMap::new(), true),
            "the clock of a sole voter never counts as wrong"
        );
    }

    #[test]
    fn absurd_clocks_do_not_overflow() {
        assert_eq!(offset_ms(5, 3), 2);
        assert_eq!(offset_ms(0, u64::MAX), -i64::MAX);
        assert_eq!(offset_ms(u64::MAX, 0), i64::MAX);
    }
}
