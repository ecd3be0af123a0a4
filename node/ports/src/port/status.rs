//! The status of a node and of its peers: roles, checkpoints, evidence and health.

use std::collections::BTreeMap;

use precinto_protocol::{
    hash::Hash,
    identity::{MemberId, NodeId},
    registry::{Node, NodeRole},
};
pub use precinto_wire::ledger::CutOff;

/// A node of the channel as this node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeView {
    /// Its registry entry.
    pub node: Node,
    /// Whether this entry describes the local node.
    pub is_local: bool,
    /// Whether a connection to the node is open; true for the local node.
    pub connected: bool,
    /// Whether the local node regards the described node as the leader.
    pub is_leader: bool,
    /// Whether the node is a Raft voter, according to the entries that the local node has executed.
    pub is_voter: bool,
    /// Number of Raft entries by which the described node lags. Only the leader knows the lag of
    /// other nodes.
    pub lag: Option<u64>,
    /// Human-readable reason why its last connection was refused.
    pub refusal_reason: Option<String>,
    /// Height of the oldest block that the described node stores: 0 if it has all blocks, and
    /// `None` if unknown.
    pub history_from: Option<u64>,
}

/// A node's current role in its Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RaftRole {
    /// Orders blocks.
    Leader,
    /// Follows a leader, as voter or learner.
    Follower,
    /// Requests votes in an election.
    Candidate,
}

/// The current status of this node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeStatus {
    /// Display name of the network and channel.
    pub network: String,
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// Number of recoveries from a loss of quorum.
    pub epoch: u32,
    /// This node's id.
    pub node: NodeId,
    /// Its member.
    pub member: MemberId,
    /// Voter or learner.
    pub role: NodeRole,
    /// Current Raft role.
    pub raft_role: RaftRole,
    /// Raft term.
    pub term: u64,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// Raft commit index.
    pub commit: u64,
    /// Raft index of the last executed entry.
    pub applied: u64,
    /// Height of the last executed block; 0 before the first.
    pub height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    pub time_ms: u64,
    /// Number of leaves in the ledger's log.
    pub log_size: u64,
    /// Root hash of the ledger's log.
    pub log_root: Hash,
    /// Root of the state tree.
    pub state_root: Hash,
    /// Protocol version in force.
    pub protocol_version: u32,
    /// Human-readable reason why the node has stopped executing; `None` if it has not.
    pub halt_reason: Option<String>,
    /// Whether this node's history differs from the leader's, or from that of half of the members.
    pub disputed: bool,
    /// Active nodes whose misconduct is proven, ascending.
    pub convicted: Vec<NodeId>,
}

/// A node's signature over the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckpointView {
    /// The node that signed it.
    pub node: NodeId,
    /// Its member.
    pub member: MemberId,
    /// Number of log leaves that the checkpoint covers.
    pub size: u64,
    /// Root hash of these leaves.
    pub root: Hash,
    /// Time of signing by the signer's clock, Unix time in seconds.
    pub time_s: u64,
    /// The signed note (C2SP tlog-checkpoint with a cosignature line).
    pub note: String,
}

/// Evidence that a node signed something that the protocol forbids.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EvidenceView {
    /// Its number at this node, from 1.
    pub number: u64,
    /// The accused node.
    pub node: NodeId,
    /// That node's member.
    pub member: MemberId,
    /// The misconduct that the evidence proves; `None` if it proves none, or none yet.
    pub misconduct: Option<&'static str>,
    /// Ledger time at which this node detected the evidence, Unix time in milliseconds.
    pub detected_ms: u64,
    /// Height of the block that recorded this kind of misconduct by the accused node.
    pub notarized_height: Option<u64>,
    /// Size of the evidence file, in bytes.
    pub bytes: usize,
}

/// Whether a node can serve.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Health {
    /// Whether it knows a leader.
    pub leader_known: bool,
    /// Whether that leader can serve linearizable reads, because it has committed an entry in its
    /// term.
    pub leader_serves_reads: bool,
    /// Committed Raft entries not executed yet.
    pub lag: u64,
    /// The reason why the node has stopped executing; `None` if it has not.
    pub halt_reason: Option<String>,
    /// Whether this node's history differs from the leader's, or from that of half of the members.
    pub disputed: bool,
    /// Whether its own misconduct is proven.
    pub convicted: bool,
    /// Whether it takes no writes because its disk is full.
    pub disk_full: bool,
    /// Whether the node's clock disagrees with the clocks of a majority of the voters.
    pub has_clock_skew: bool,
    /// The reason why the node cannot reach a quorum.
    pub no_quorum_reason: Option<String>,
    /// The active nodes whose misconduct is proven.
    pub misconduct: Vec<NodeId>,
    /// The problems that the node's parts report, with their details.
    pub problems: BTreeMap<crate::problems::Code, String>,
}
