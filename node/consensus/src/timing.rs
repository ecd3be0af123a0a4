//! Raft's heartbeat interval and election timeout, and the time limits derived from them.

use crate::settings::TICK_MS;

/// Longest election timeout, in milliseconds.
const MAX_ELECTION_TIMEOUT_MS: u64 = 30_000;

/// Heartbeats that must fit into an election timeout, so that a few late ones cause no election.
const MIN_HEARTBEATS: u64 = 5;

/// The heartbeat interval and election timeout of one node. Nodes with different values
/// interoperate, as long as each node's election timeout spans several heartbeats of every voter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    heartbeat_ticks: u64,
    election_ticks: u64,
}

/// A heartbeat interval and an election timeout that cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid Raft timing (heartbeat {heartbeat_ms} ms, election timeout {election_timeout_ms} ms): \
     both must be positive multiples of {tick} ms, and the election timeout must be at least \
     {least} heartbeats and at most {most} ms",
    tick = TICK_MS,
    least = MIN_HEARTBEATS,
    most = MAX_ELECTION_TIMEOUT_MS
)]
pub struct TimingError {
    heartbeat_ms: u64,
    election_timeout_ms: u64,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { heartbeat_ticks: 100 / TICK_MS, election_ticks: 1_000 / TICK_MS }
    }
}

impl Timing {
    /// Checks a heartbeat interval and an election timeout. A follower campaigns after one to two
    /// election timeouts without its leader.
    ///
    /// # Errors
    /// [`TimingError`], which states the limits.
    pub fn from_millis(heartbeat_ms: u64, election_timeout_ms: u64) -> Result<Timing, TimingError> {
        let is_valid = heartbeat_ms.is_multiple_of(TICK_MS)
            && election_timeout_ms.is_multiple_of(TICK_MS)
            && (1..=election_timeout_ms / MIN_HEARTBEATS).contains(&heartbeat_ms)
            && election_timeout_ms <= MAX_ELECTION_TIMEOUT_MS;
        if !is_valid {
            return Err(TimingError { heartbeat_ms, election_timeout_ms });
        }
        Ok(Timing {
            heartbeat_ticks: heartbeat_ms / TICK_MS,
            election_ticks: election_timeout_ms / TICK_MS,
        })
    }

    /// Returns the minimum time without a leader after which a voter starts an election.
    pub fn election_timeout(self) -> std::time::Duration {
        std::time::Duration::from_millis(self.election_ticks * TICK_MS)
    }

    pub(crate) fn heartbeat_ticks(self) -> usize {
        self.heartbeat_ticks as usize
    }

    pub(crate) fn election_ticks(self) -> usize {
        self.election_ticks as usize
    }

    /// A peer's heartbeat or response is overdue after this many ticks of silence.
    pub(crate) fn overdue_ticks(self) -> u64 {
        self.heartbeat_ticks + 2
    }

    /// A voter counts as responsive for this many ticks after its last reply.
    pub(crate) fn responsive_ticks(self) -> u64 {
        2 * self.election_ticks
    }

    /// A read round fails after this many ticks without a reply. The timeout is needed because
    /// raft-rs drops some requests silently.
    pub(crate) fn read_timeout_ticks(self) -> u64 {
        4 * self.election_ticks
    }

    /// Ticks for which a link still counts as slow after it was last observed to be slow. The delay
    /// is needed because, after a lost packet, TCP delivers nothing for one or more round trips on
    /// the congested link.
    pub(crate) fn slow_link_grace_ticks(self) -> u64 {
        4 * self.election_ticks
    }

    /// A leader steps down after this many ticks without a commit, which happens if the voters
    /// refuse its blocks or its disk hangs. Ticks count only while entries are pending, and a
    /// quorum responds and has free disk space.
    pub(crate) fn stall_ticks(self) -> u64 {
        6 * self.election_ticks
    }

    /// Ticks for which a leader that stalled does not campaign, so that another voter wins.
    pub(crate) fn abstain_ticks(self) -> u64 {
        10 * self.election_ticks
    }

    /// Ticks after which a leader offers a snapshot again to a follower that reported nothing. A
    /// follower ignores the offer while it downloads.
    pub(crate) fn snapshot_retry_ticks(self) -> u64 {
        10 * self.election_ticks
    }
}
