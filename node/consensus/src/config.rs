//! A replica's configuration, and the errors that prevent a replica from starting.

use std::collections::BTreeSet;

use precinto_protocol::{
    block::{BlockError, Origin},
    identity::NodeId,
    keys::SigningKey,
    membership::Membership,
    registry::Node,
};
use raft::ReadOnlyOption;

use crate::{log::LogError, settings, timing::Timing};

/// The configuration that a replica starts with.
#[derive(Debug)]
pub struct Config {
    /// This node's id.
    pub node: NodeId,
    /// The Raft group's membership as of the last applied entry.
    pub membership: Membership,
    /// The nodes in the registry. Later changes arrive as [`crate::Input::RegisteredNodes`].
    pub nodes: Vec<Node>,
    /// Nodes that are in the registry according to peers, even if `nodes` lacks them. Later changes
    /// arrive as [`crate::Input::Contacts`].
    pub contacts: BTreeSet<NodeId>,
    /// This node's key, to sign the blocks it proposes.
    pub signing_key: SigningKey,
    /// The channel and epoch, which appear in every block's header.
    pub origin: Origin,
    /// A random value that must be new at every start. It randomizes election timeouts, and
    /// distinguishes this run's reads from those of an earlier run.
    pub seed: u64,
    /// The amount of log to retain below the synced ledger height. The default suits most uses.
    pub margin: Margin,
    /// Heartbeat interval and election timeout.
    pub timing: Timing,
}

/// Limits on how many entries the log retains below the synced ledger height. These entries let a
/// follower that was offline catch up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Margin {
    /// Maximum number of entries.
    pub entries: u64,
    /// Maximum payload bytes. Entries appended before the replica started count as 0 bytes, because
    /// their sizes are unknown.
    pub bytes: u64,
}

impl Default for Margin {
    fn default() -> Margin {
        Margin { entries: settings::MARGIN_ENTRIES, bytes: settings::MARGIN_BYTES }
    }
}

/// The reason why a replica did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The log lacks entries that were executed or committed.
    #[error(
        "the raft log ends at {last_index}, but index {known} is committed: the log was lost; \
         rejoin as a new node"
    )]
    LogLost {
        /// The last index of the log.
        last_index: u64,
        /// The index that is known to be committed.
        known: u64,
    },
    /// The log and the ledger do not belong together.
    #[error(
        "the ledger executed index {index} of term {applied_term}, but the raft log has term \
         {log_term} there: the log was replaced; rejoin as a new node"
    )]
    LogReplaced {
        /// The applied index.
        index: u64,
        /// The term of that entry according to the ledger.
        applied_term: u64,
        /// The term of that entry according to the log.
        log_term: u64,
    },
    /// The log has been compacted past the end of the ledger, so entries that the ledger needs are
    /// gone.
    #[error(
        "the ledger ends at index {applied}, but the raft log starts at {first_index}: the ledger \
         was lost; rejoin as a new node"
    )]
    LedgerLost {
        /// The applied index.
        applied: u64,
        /// The first index of the log.
        first_index: u64,
    },
    /// A log entry cannot be decoded as a block.
    #[error("entry {index} of the raft log is damaged: {error}")]
    Damaged {
        /// The entry's index.
        index: u64,
        /// The decoding error.
        error: BlockError,
    },
    /// The group has no voters, a node is both voter and learner, or this node is not registered.
    #[error(
        "node {0} cannot start in this Raft group: the group has no voters, a node has two roles, \
         or this node is not registered"
    )]
    Group(NodeId),
    /// The signing key is not the one the other nodes know.
    #[error("the signing key is not the one registered for node {0}")]
    WrongKey(NodeId),
    /// The log cannot be read.
    #[error("failed to read the raft log: {0}")]
    Read(#[from] LogError),
    /// raft-rs refused the state.
    #[error(transparent)]
    Raft(#[from] raft::Error),
}

impl Config {
    pub(crate) fn check(&self) -> Result<(), StartError> {
        let Membership { voters, learners } = &self.membership;
        let this_node = self.nodes.iter().find(|node| node.id == self.node);
        let is_registered = this_node.is_some() || self.contacts.contains(&self.node);
        if !is_registered || voters.is_empty() || !voters.is_disjoint(learners) {
            return Err(StartError::Group(self.node));
        }
        let key = self.signing_key.public().to_bytes();
        match this_node.is_none_or(|this_node| this_node.identity_key == key) {
            true => Ok(()),
            false => Err(StartError::WrongKey(self.node)),
        }
    }

    pub(crate) fn raft_config(&self, applied_index: u64) -> raft::Config {
        raft::Config {
            id: self.node,
            applied: applied_index,
            heartbeat_tick: self.timing.heartbeat_ticks(),
            election_tick: self.timing.election_ticks(),
            min_election_tick: self.timing.election_ticks(),
            max_election_tick: 2 * self.timing.election_ticks(),
            max_size_per_msg: settings::MAX_APPEND_BYTES,
            max_inflight_msgs: settings::MAX_APPENDS_IN_FLIGHT,
            max_uncommitted_size: settings::MAX_UNCOMMITTED_BYTES as u64,
            max_committed_size_per_ready: settings::MAX_COMMITTED_BYTES_PER_READY,
            check_quorum: true,
            pre_vote: true,
            read_only_option: ReadOnlyOption::Safe,
            ..raft::Config::default()
        }
    }
}

/// Returns the number of ticks without a leader after which `node` campaigns in `term`. The
/// function is pure, so that a run can be reproduced.
pub(crate) fn election_timeout(timing: Timing, seed: u64, node: NodeId, term: u64) -> usize {
    let random = mix(seed ^ mix(node ^ mix(term)));
    timing.election_ticks() + (random % timing.election_ticks() as u64) as usize
}

/// SplitMix64's output function: every bit of the result depends on every bit of the input.
fn mix(value: u64) -> u64 {
    let mut z = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn election_timeouts_spread_over_their_range() {
        let timing = Timing::default();
        let timeouts: BTreeSet<_> =
            (0..200).map(|term| election_timeout(timing, 7, 1, term)).collect();
        assert_eq!(timeouts, (20..40).collect());
        assert_ne!(
            (0..20).map(|term| election_timeout(timing, 7, 1, term)).collect::<Vec<_>>(),
            (0..20).map(|term| election_timeout(timing, 7, 2, term)).collect::<Vec<_>>(),
        );
    }
}
