//! Metrics of the Raft replica.

use precinto_consensus::{Leadership, RaftRole, Status};
use prometheus::{IntCounter, IntGauge, IntGaugeVec, Result};

use super::register::{Registrar, raise_to};

pub(in crate::node) struct RaftMetrics {
    term: IntGauge,
    is_leader: IntGauge,
    leader: IntGauge,
    commit: IntGauge,
    applied: IntGauge,
    lag: IntGauge,
    unsynced: IntGauge,
    unpersisted: IntGauge,
    follower_lag: IntGaugeVec,
    queue: IntGauge,
    first_index: IntGauge,
    refused_messages: IntCounter,
    elections: IntCounter,
    leader_changes: IntCounter,
}

impl RaftMetrics {
    pub(super) fn register(registrar: &Registrar<'_>) -> Result<RaftMetrics> {
        Ok(RaftMetrics {
            term: registrar.gauge("precinto_raft_term", "Raft term.")?,
            is_leader: registrar.gauge("precinto_raft_leads", "1 if this node is the leader.")?,
            leader: registrar.gauge("precinto_raft_leader", "Id of the leader; 0 if unknown.")?,
            commit: registrar
                .gauge("precinto_raft_commit_index", "Newest committed Raft entry.")?,
            applied: registrar
                .gauge("precinto_raft_applied_index", "Newest executed Raft entry.")?,
            lag: registrar.gauge("precinto_raft_lag", "Committed entries not yet executed.")?,
            unsynced: registrar.gauge(
                "precinto_ledger_unsynced_entries",
                "Executed entries that the node would replay after a power failure.",
            )?,
            unpersisted: registrar.gauge(
                "precinto_raft_unpersisted_entries",
                "Raft log entries not yet written to disk.",
            )?,
            follower_lag: registrar.gauges(
                "precinto_raft_follower_lag",
                "On the leader: entries that a node is missing.",
                &["node"],
            )?,
            queue: registrar
                .gauge("precinto_raft_queue", "On the leader: transactions waiting for a block.")?,
            first_index: registrar.gauge(
                "precinto_raft_first_index",
                "First retained Raft entry; a follower whose log ends earlier needs a snapshot.",
            )?,
            refused_messages: registrar.counter(
                "precinto_refused_messages_total",
                "Raft messages dropped as malformed or impossible.",
            )?,
            elections: registrar.counter(
                "precinto_raft_elections_total",
                "Elections in which this node was a candidate.",
            )?,
            leader_changes: registrar.counter(
                "precinto_raft_leader_changes_total",
                "Changes of the known leader, including to none.",
            )?,
        })
    }

    /// Updates the metrics from the replica's status. `synced_index` is the index of the newest
    /// entry that the ledger would keep after a power failure.
    pub(in crate::node) fn observe(&self, status: &Status, synced_index: u64) {
        let entries_after = |index: u64| status.last_index.saturating_sub(index) as i64;
        self.term.set(status.term as i64);
        self.is_leader.set(i64::from(status.role == RaftRole::Leader));
        self.leader.set(status.leader.unwrap_or(0) as i64);
        self.commit.set(status.commit as i64);
        self.applied.set(status.applied as i64);
        self.lag.set(status.commit.saturating_sub(status.applied) as i64);
        self.unsynced.set(status.applied.saturating_sub(synced_index) as i64);
        self.unpersisted.set(entries_after(status.persisted));
        self.queue.set(status.queued_transactions as i64);
        self.first_index.set(status.first_index as i64);
        raise_to(&self.refused_messages, status.refused_messages);
        self.follower_lag.reset();
        for peer in &status.peers {
            self.follower_lag
                .with_label_values(&[peer.node.to_string()])
                .set(entries_after(peer.matched));
        }
    }

    /// Records a change of the role, the term or the leader.
    pub(in crate::node) fn observe_leadership(&self, leadership: &Leadership) {
        if leadership.role == RaftRole::Candidate {
            self.elections.inc();
        }
        let leader = leadership.leader.unwrap_or(0) as i64;
        if self.leader.get() != leader {
            self.leader_changes.inc();
        }
        self.leader.set(leader);
    }
}
