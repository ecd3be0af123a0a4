//! Members, nodes, and the status of this node.

use std::sync::Arc;

use axum::{Json, extract::State, response::Response};
use precinto_member::{as_of::AsOfExt, clock::now_ms};
use precinto_ports::{LoadProgress, NodePort, PendingSeal, ProofOf, RaftRole};
use precinto_protocol::governance;
use serde::Serialize;
use utoipa::ToSchema;

use crate::{
    error::ApiError,
    model::AsOf,
    proofs::{self, ProofParam},
    state::AppState,
};

/// The channel's members.
#[derive(Serialize, ToSchema)]
pub(crate) struct MembersAnswer {
    /// The members, sorted by id.
    members: Vec<MemberAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A member: an administration that takes part in the channel.
#[derive(Serialize, ToSchema)]
pub(crate) struct MemberAnswer {
    /// Id of the member within the channel.
    id: String,
    /// Official name.
    name: String,
    /// ISO 3166-1 alpha-2 code.
    country: String,
}

/// Lists the channel's members.
#[utoipa::path(
    get, path = "/v1/members", tag = "network",
    responses((status = 200, description = "Members", body = MembersAnswer)),
)]
pub(crate) async fn members(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<MembersAnswer>, ApiError> {
    let as_of = AsOf::newest(&*node).await?;
    let members = node.members().await?.into_iter().map(|member| MemberAnswer {
        id: member.id,
        name: member.name,
        country: member.country,
    });
    Ok(Json(MembersAnswer { members: members.collect(), as_of }))
}

/// Returns a proof of the members' names and countries.
///
/// A trust file has only the members' ids. If the offline verifier gets this proof together with
/// the trust file, it also shows the members' names.
#[utoipa::path(
    get, path = "/v1/members/proof", operation_id = "prove_members", tag = "network",
    responses((status = 200, description = "The proof", body = Vec<u8>, content_type = "application/vnd.precinto.proof")),
)]
pub(crate) async fn prove_members(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Response, ApiError> {
    let claim_for = |kind: &str| ProofOf::Records {
        contract: governance::CONTRACT.into(),
        components: vec![kind.into()],
    };
    let claims = vec![claim_for("member"), claim_for("former-member")];
    proofs::bundle_response(&*node, ProofParam::Bundle, "members", claims).await
}

/// The channel's nodes.
#[derive(Serialize, ToSchema)]
pub(crate) struct NodesAnswer {
    /// The nodes, sorted by id.
    nodes: Vec<NodeAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A node, as seen by the responding node.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct NodeAnswer {
    /// Id of the node within the channel.
    id: u64,
    /// Id of the member that runs the node.
    member: String,
    /// Role of the node: `voter`, `learner`, or `joining` (a learner that becomes a voter when its
    /// member promotes it).
    role: String,
    /// Ledger time at which the member retired the node, Unix time in milliseconds; absent while
    /// the node is active.
    retired_ms: Option<u64>,
    /// Addresses at which peers reach the node.
    addresses: Vec<String>,
    /// Ed25519 key that signs the node's checkpoints.
    attestation_key: String,
    /// Whether this entry is the responding node.
    this: bool,
    /// Whether a connection to the node is open.
    connected: bool,
    /// Whether the node is the leader, as far as the responding node knows.
    leader: bool,
    /// Whether the node already counts toward the quorum. A promoted node catches up first.
    votes: bool,
    /// Number of Raft entries by which the node is behind; absent if unknown.
    lag: Option<u64>,
    /// Reason why the node's last connection was refused.
    refused: Option<String>,
    /// Time of the last contact, Unix time in milliseconds. For a connected node, this is the
    /// current time. Otherwise it is the time of the newest checkpoint received from that node, and
    /// absent if there is no such checkpoint.
    last_contact_ms: Option<u64>,
    /// 0 if the node holds the whole history, otherwise the height from which it holds blocks;
    /// absent if unknown.
    history_from: Option<u64>,
    /// Software version; present only for the responding node.
    version: Option<&'static str>,
}

/// Lists the channel's nodes, as seen by this node.
#[utoipa::path(
    get, path = "/v1/nodes", tag = "network",
    responses((status = 200, description = "Nodes", body = NodesAnswer)),
)]
pub(crate) async fn nodes(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<NodesAnswer>, ApiError> {
    let as_of = AsOf::newest(&*node).await?;
    let checkpoints = node.checkpoints().await?;
    let last_checkpoint_ms =
        |id| Some(checkpoints.iter().find(|it| it.node == id)?.time_s.saturating_mul(1000));
    let nodes = node.nodes().await?.into_iter().map(|view| NodeAnswer {
        last_contact_ms: if view.connected {
            Some(now_ms())
        } else {
            last_checkpoint_ms(view.node.id)
        },
        version: view.is_local.then_some(env!("CARGO_PKG_VERSION")),
        id: view.node.id,
        member: view.node.member,
        role: view.node.role.to_string(),
        retired_ms: view.node.retired_ms,
        addresses: view.node.addresses,
        attestation_key: hex::encode(view.node.attestation_key),
        this: view.is_local,
        connected: view.connected,
        leader: view.is_leader,
        votes: view.is_voter,
        lag: view.lag,
        refused: view.refusal_reason,
        history_from: view.history_from,
    });
    Ok(Json(NodesAnswer { nodes: nodes.collect(), as_of }))
}

/// The current status of a node.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct StatusAnswer {
    /// Name of network and channel.
    network: String,
    /// Genesis hash of the channel. Transactions are signed for this value.
    channel: String,
    /// Number of recoveries from quorum loss so far.
    epoch: u32,
    /// This node's id.
    node: u64,
    /// Id of the node's member.
    member: String,
    /// Role of the node: `voter`, `learner` or `joining`.
    role: String,
    /// Raft role: `leader`, `follower` or `candidate`.
    raft_role: String,
    /// Raft term.
    term: u64,
    /// Id of the leader, if known.
    leader: Option<u64>,
    /// Raft commit index.
    commit: u64,
    /// Raft index of the last executed entry.
    applied: u64,
    /// Number of leaves in the log.
    log_size: u64,
    /// Root hash of the log.
    log_root: String,
    /// Root hash of the state tree.
    state_root: String,
    /// Protocol version in force.
    protocol_version: u32,
    /// Reason why the node stopped executing blocks, if the node is halted.
    halted: Option<String>,
    /// Whether half of the members, or the leader, have a history that differs from this node's.
    disputed: bool,
    /// Ids of the active nodes whose misconduct is proven.
    convicted: Vec<u64>,
    /// The change of the signer set that awaits its seal, if there is one.
    seal: Option<PendingSeal>,
    /// The progress of the indexes that the node is loading; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Returns the current status of this node.
#[utoipa::path(
    get, path = "/v1/status", tag = "network",
    responses((status = 200, description = "The node's status", body = StatusAnswer)),
)]
pub(crate) async fn status(State(app): State<AppState>) -> Result<Json<StatusAnswer>, ApiError> {
    let status = app.node.status().await?;
    let raft_role = match status.raft_role {
        RaftRole::Leader => "leader",
        RaftRole::Follower => "follower",
        RaftRole::Candidate => "candidate",
    };
    Ok(Json(StatusAnswer {
        network: status.network,
        channel: status.channel.to_hex(),
        epoch: status.epoch,
        node: status.node,
        member: status.member,
        role: status.role.to_string(),
        raft_role: raft_role.into(),
        term: status.term,
        leader: status.leader,
        commit: status.commit,
        applied: status.applied,
        log_size: status.log_size,
        log_root: status.log_root.to_hex(),
        state_root: status.state_root.to_hex(),
        protocol_version: status.protocol_version,
        halted: status.halt_reason,
        disputed: status.disputed,
        convicted: status.convicted,
        seal: app.governance.pending_seal(),
        loading: app.search.loading(),
        as_of: AsOf::new(&*app.node, status.height, status.time_ms),
    }))
}
