//! Checkpoints: nodes' signatures over the ledger's Merkle log.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    http::header,
    response::{IntoResponse, Response},
};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{NodePort, codes};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{error::ApiError, model::AsOf};

/// The newest checkpoint of each node.
#[derive(Serialize, ToSchema)]
pub(crate) struct CheckpointsAnswer {
    /// The checkpoints, sorted by node.
    checkpoints: Vec<CheckpointAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A checkpoint: the size and root hash of the log, signed by a node.
#[derive(Serialize, ToSchema)]
pub(crate) struct CheckpointAnswer {
    /// Id of the node that signed the checkpoint.
    node: u64,
    /// Id of the node's member.
    member: String,
    /// Number of log leaves that the checkpoint covers.
    size: u64,
    /// Merkle root hash of these leaves.
    root: String,
    /// Time of signing by the signer's clock, Unix time in seconds.
    time_s: u64,
    /// The signed note (C2SP tlog-checkpoint, cosignature/v1).
    note: String,
}

/// Lists the newest checkpoint of each node, as known to this node.
#[utoipa::path(
    get, path = "/v1/checkpoints", operation_id = "list_checkpoints", tag = "ledger",
    responses((status = 200, description = "The checkpoints", body = CheckpointsAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<CheckpointsAnswer>, ApiError> {
    let as_of = AsOf::newest(&*node).await?;
    let checkpoints = node.checkpoints().await?.into_iter().map(|checkpoint| CheckpointAnswer {
        node: checkpoint.node,
        member: checkpoint.member,
        size: checkpoint.size,
        root: checkpoint.root.to_hex(),
        time_s: checkpoint.time_s,
        note: checkpoint.note,
    });
    Ok(Json(CheckpointsAnswer { checkpoints: checkpoints.collect(), as_of }))
}

/// Returns this node's newest checkpoint as a signed note.
#[utoipa::path(
    get, path = "/v1/checkpoint", operation_id = "own_checkpoint", tag = "ledger",
    responses((status = 200, description = "The signed note", body = String, content_type = "text/plain")),
)]
pub(crate) async fn own(State(node): State<Arc<dyn NodePort>>) -> Result<Response, ApiError> {
    let node_id = node.status().await?.node;
    let own_checkpoint =
        node.checkpoints().await?.into_iter().find(|checkpoint| checkpoint.node == node_id);
    let no_checkpoint =
        || ApiError::new(codes::NO_CHECKPOINT, "this node has not signed a checkpoint yet");
    let note = own_checkpoint.ok_or_else(|| no_checkpoint().retryable())?.note;
    Ok(([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], note).into_response())
}
