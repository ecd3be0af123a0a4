//! Tracks whether this node's copy of the ledger is current.
//!
//! Every second, the node asks a quorum to confirm that the node has executed every committed
//! block. A node without a recent confirmation is *cut off*. The check does not depend on the wall
//! clock. Besides network outages, it detects a learner that has not noticed the loss of its
//! leader, a halted node, and a node that refuses blocks because its clock is behind.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_core::LedgerCell;
use precinto_network::NetworkHandle;
use precinto_ports::CutOff;
use precinto_protocol::identity::NodeId;
use tokio::{join, time::sleep};

use super::clock::wall_clock_ms;
use crate::node::ledger::{allow_list::RegisteredNodes, raft::RaftHandle};

/// Pause between two confirmations. While no quorum is reachable, this is also the timeout of each
/// attempt.
const CONFIRM_EVERY: Duration = Duration::from_secs(1);

/// Pause between two checks of the leader and the voters.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Number of election timeouts for which a confirmation is valid, so that no node counts as cut off
/// during an ordinary election.
const VALID_ELECTION_TIMEOUTS: u32 = 5;

/// Minimum time for which a confirmation is valid.
const MIN_VALIDITY: Duration = Duration::from_secs(5);

/// While a quorum is reachable, a confirmation stays valid this much longer. A late confirmation
/// then only means that the node or a connection is busy.
const BUSY_EXTENSION: Duration = Duration::from_secs(25);

/// Tracks, for one channel, whether a quorum has recently confirmed this node's ledger. Clones
/// share the state.
#[derive(Clone)]
pub(in crate::node) struct Link {
    state: Arc<Mutex<State>>,
    /// Time for which a confirmation is valid.
    validity: Duration,
    /// The length of an outage after which the node's data counts as stale (the setting
    /// `cut_off.max_age_seconds`).
    max_age: Duration,
    started_at: Instant,
}

#[derive(Default)]
struct State {
    /// The start of the last confirmation that succeeded.
    confirmed_at: Option<Instant>,
    /// The time up to which the node has every block, Unix time in milliseconds.
    up_to_date_ms: u64,
    /// The value of `up_to_date_ms` at the last confirmation, or at startup if there was none.
    confirmed_ms: u64,
    /// The reason why no quorum is reachable.
    no_quorum_reason: Option<String>,
    /// The amount by which this node's clock is ahead of the voters' clocks, if it is known to be
    /// wrong.
    clock_ahead_ms: Option<i64>,
}

impl State {
    fn now_ms(&self) -> u64 {
        wall_clock_ms().saturating_add_signed(self.clock_ahead_ms.unwrap_or(0).saturating_neg())
    }
}

impl Link {
    /// Creates the link of a starting node, whose newest block has the time `newest_block_ms`.
    pub(in crate::node) fn new(
        newest_block_ms: u64,
        election_timeout: Duration,
        max_age: Duration,
    ) -> Link {
        Link {
            state: Arc::new(Mutex::new(State {
                up_to_date_ms: newest_block_ms,
                confirmed_ms: newest_block_ms,
                ..State::default()
            })),
            validity: MIN_VALIDITY.max(election_timeout * VALID_ELECTION_TIMEOUTS),
            max_age,
            started_at: Instant::now(),
        }
    }

    /// Returns the details of the outage, if the node is cut off. A starting node is cut off until
    /// its first confirmation.
    pub(in crate::node) fn cut_off(&self) -> Option<CutOff> {
        let state = self.state.lock();
        let extension =
            if state.no_quorum_reason.is_none() { BUSY_EXTENSION } else { Duration::ZERO };
        if state.confirmed_at.is_some_and(|it| it.elapsed() < self.validity + extension) {
            return None;
        }
        // Use the monotonic clock as a lower bound, so that setting the wall clock back cannot
        // shorten the outage.
        let monotonic_ms = state.confirmed_ms
            + state.confirmed_at.unwrap_or(self.started_at).elapsed().as_millis() as u64;
        let since_ms = state.up_to_date_ms;
        let now_ms = state.now_ms().max(monotonic_ms).max(state.up_to_date_ms);
        let stale = Duration::from_millis(now_ms - since_ms) >= self.max_age;
        Some(CutOff { since_ms, now_ms, stale })
    }

    /// Returns the time that a query uses as "now". While the node is cut off, the ledger's time
    /// does not advance, so the node's clock is used.
    pub(in crate::node) fn query_time_ms(&self, newest_block_ms: u64) -> u64 {
        self.cut_off().map_or(newest_block_ms, |it| it.now_ms.max(newest_block_ms))
    }

    /// Returns the reason why the node is cut off, unless it has just started or is only catching
    /// up.
    pub(in crate::node) fn outage_cause(&self) -> Option<String> {
        self.cut_off().filter(|_| self.started_at.elapsed() >= self.validity)?;
        self.no_quorum_reason()
    }

    /// Returns the reason why no quorum is reachable.
    pub(in crate::node) fn no_quorum_reason(&self) -> Option<String> {
        self.state.lock().no_quorum_reason.clone()
    }

    /// Records by how much this node's clock is ahead, or that it is right.
    pub(in crate::node) fn set_clock_ahead(&self, ahead_ms: Option<i64>) {
        self.state.lock().clock_ahead_ms = ahead_ms;
    }

    /// Describes this node's clock, if it is wrong.
    pub(in crate::node) fn clock_problem(&self) -> Option<String> {
        let ahead_ms = self.state.lock().clock_ahead_ms?;
        let seconds = ahead_ms.unsigned_abs() / 1000;
        let side = if ahead_ms > 0 { "ahead of" } else { "behind" };
        Some(format!("this node's clock is {seconds} s {side} the clocks of the other voters"))
    }

    fn confirm(&self, requested_at: Instant) {
        let mut state = self.state.lock();
        let up_to_date_ms =
            state.now_ms().saturating_sub(requested_at.elapsed().as_millis() as u64);
        state.confirmed_at = Some(requested_at);
        state.up_to_date_ms = up_to_date_ms;
        state.confirmed_ms = up_to_date_ms;
    }

    /// Calls `read_barrier` with a timeout in a loop, and records each confirmation. Never returns.
    async fn keep_confirmed<F: Future<Output = bool>>(&self, read_barrier: impl Fn(Duration) -> F) {
        loop {
            let requested_at = Instant::now();
            let timeout =
                if self.no_quorum_reason().is_some() { CONFIRM_EVERY } else { BUSY_EXTENSION };
            let is_confirmed = read_barrier(timeout).await;
            if is_confirmed {
                self.confirm(requested_at);
            }
            // Avoid a busy loop: a refusal may be immediate, if the Raft thread is overloaded or
            // has stopped.
            sleep(if is_confirmed {
                CONFIRM_EVERY
            } else {
                POLL_INTERVAL.saturating_sub(requested_at.elapsed())
            })
            .await;
        }
    }
}

/// Keeps a [`Link`] current.
pub(in crate::node) struct LinkMonitor {
    pub link: Link,
    pub node: NodeId,
    pub nodes: RegisteredNodes,
    pub ledger: LedgerCell,
    pub raft: RaftHandle,
    pub network: NetworkHandle,
}

impl LinkMonitor {
    /// Runs until the node ends.
    pub(in crate::node) async fn run(self) {
        join!(self.link.keep_confirmed(|timeout| self.raft.read_barrier(timeout)), self.monitor());
    }

    async fn monitor(&self) {
        let mut was_cut_off = false;
        loop {
            let no_quorum_reason = self.find_no_quorum_reason();
            let head = self.ledger.get().head();
            {
                let mut state = self.link.state.lock();
                state.no_quorum_reason = no_quorum_reason;
                state.up_to_date_ms =
                    state.up_to_date_ms.max(head.map_or(0, |it| it.block.time_ms));
            }
            let outage_cause = self.link.outage_cause();
            match &outage_cause {
                Some(cause) if !was_cut_off => tracing::warn!(cause, "this node is cut off"),
                None if was_cut_off => tracing::info!("this node reaches a quorum again"),
                _ => {}
            }
            was_cut_off = outage_cause.is_some();
            sleep(POLL_INTERVAL).await;
        }
    }

    fn find_no_quorum_reason(&self) -> Option<String> {
        let status = self.raft.status();
        let peers = self.network.peers();
        let is_reachable =
            |id: NodeId| id == self.node || peers.iter().any(|it| it.node == id && it.connected);
        let voters = &status.membership.voters;
        let unreachable_voters: Vec<_> =
            voters.iter().copied().filter(|it| !is_reachable(*it)).collect();
        if let Some(clock) = self.link.clock_problem() {
            return Some(clock);
        }
        if status.leader.is_some_and(is_reachable) && 2 * unreachable_voters.len() < voters.len() {
            return None;
        }
        Some(match unreachable_voters.is_empty() {
            true => "the voters have not elected a leader".into(),
            false => format!(
                "of {} voters, it cannot reach {}",
                voters.len(),
                describe_nodes(&self.nodes, &unreachable_voters)
            ),
        })
    }
}

/// Formats node ids for a message, such as `node 1 of uy-dna, node 2 of br-rfb`.
pub(super) fn describe_nodes(nodes: &RegisteredNodes, ids: &[NodeId]) -> String {
    let nodes = nodes.borrow();
    let name = |id: &NodeId| match nodes.iter().find(|it| it.id == *id) {
        Some(node) => format!("node {id} of {}", node.member),
        None => format!("node {id}"),
    };
    ids.iter().map(name).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use futures::FutureExt;

    use super::*;

    const HOUR_MS: u64 = 3_600_000;

    /// Returns the link of a node that has run for a minute, and whose last confirmation began
    /// `seconds` ago.
    fn confirmed_link(seconds: u64, no_quorum_reason: Option<&str>) -> Link {
        let ago = |seconds| Instant::now() - Duration::from_secs(seconds);
        let link = Link {
            started_at: ago(60),
            ..Link::new(0, Duration::from_secs(1), Duration::from_secs(20))
        };
        link.confirm(ago(seconds));
        link.state.lock().no_quorum_reason = no_quorum_reason.map(str::to_owned);
        link
    }

    #[test]
    fn an_election_or_a_busy_node_is_no_outage() {
        for (seconds, no_quorum_reason, stale, has_outage_cause) in [
            (3, Some("no leader"), None, false),
            (10, None, None, false),
            (10, Some("no leader"), Some(false), true),
            (25, Some("no leader"), Some(true), true),
            (40, None, Some(true), false),
        ] {
            let link = confirmed_link(seconds, no_quorum_reason);
            let actual = (link.cut_off().map(|it| it.stale), link.outage_cause().is_some());
            assert_eq!(actual, (stale, has_outage_cause), "{seconds} s, {no_quorum_reason:?}");
            assert_eq!(link.query_time_ms(7) == 7, stale.is_none());
        }
    }

    #[tokio::test]
    async fn a_connected_node_is_cut_off_until_a_quorum_confirms_it() {
        let link = confirmed_link(40, None);
        // The first poll makes one attempt, and stops at the pause that follows.
        link.keep_confirmed(|_| ready(false)).now_or_never();
        assert!(link.cut_off().is_some(), "the stalled node counts as confirmed");
        link.keep_confirmed(|_| ready(true)).now_or_never();
        assert!(link.cut_off().is_none(), "the confirmed node is still cut off");
    }

    #[test]
    fn a_clock_that_is_set_back_does_not_shorten_an_outage() {
        let link = confirmed_link(25, Some("no leader"));
        link.set_clock_ahead(Some(HOUR_MS as i64));
        assert!(link.cut_off().unwrap().stale);
    }

    #[test]
    fn a_starting_node_is_cut_off_since_its_last_block_and_corrects_a_wrong_clock() {
        let newest_block_ms = wall_clock_ms() - 9 * HOUR_MS;
        let link = Link::new(newest_block_ms, Duration::from_secs(1), Duration::ZERO);
        link.state.lock().no_quorum_reason = Some("no leader".into());
        assert_eq!(
            (link.cut_off().unwrap().since_ms, link.outage_cause()),
            (newest_block_ms, None)
        );
        link.set_clock_ahead(Some(4 * HOUR_MS as i64));
        assert_eq!((link.query_time_ms(newest_block_ms) - newest_block_ms) / HOUR_MS, 5);
        assert!(link.clock_problem().unwrap().contains("14400 s ahead"));
    }
}
