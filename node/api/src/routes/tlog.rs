//! The ledger's Merkle log as C2SP tlog-tiles under `/tlog/`, for third-party monitors, witnesses
//! and verifiers. The specification defines these paths, so the OpenAPI document omits them.

use std::sync::Arc;

use axum::{
    Router,
    extract::State,
    http::header,
    response::{IntoResponse, Response},
    routing::get,
};
use precinto_ports::{Tile, TlogPort};
use serde_json::json;

use crate::{
    access::read_audit::ReadAudit, error::ApiError, http::extract::ApiPath, state::AppState,
};

const TEXT: &str = "text/plain; charset=utf-8";

/// The `Cache-Control` value of tiles, which never change once a checkpoint covers them.
const CACHE_FOREVER: &str = "max-age=31536000, immutable";

/// Returns the routes for the checkpoint and the policy, which reveal no log entries. The policy
/// lists the signatures that a verifier must require.
pub(crate) fn metadata_routes() -> Router<AppState> {
    Router::new().route("/tlog/checkpoint", get(checkpoint)).route("/tlog/policy", get(policy))
}

/// Returns the route for tiles, which contain hashes or the log's entries.
pub(crate) fn tile_routes() -> Router<AppState> {
    Router::new().route("/tlog/tile/{*tile}", get(tile))
}

async fn checkpoint(State(tlog): State<Arc<dyn TlogPort>>) -> Result<Response, ApiError> {
    Ok(([(header::CONTENT_TYPE, TEXT)], tlog.checkpoint().await?).into_response())
}

async fn policy(State(tlog): State<Arc<dyn TlogPort>>) -> Result<Response, ApiError> {
    Ok(([(header::CONTENT_TYPE, TEXT)], tlog.policy().await?).into_response())
}

async fn tile(
    State(tlog): State<Arc<dyn TlogPort>>,
    audit: Option<ReadAudit>,
    ApiPath(path): ApiPath<String>,
) -> Result<Response, ApiError> {
    let tile: Tile = path.parse().map_err(|error| ApiError::parameter("tile", error))?;
    let bytes = tlog.tile(tile).await?;
    if let Some(audit) = audit {
        audit.record(json!({ "tile": path }), None, None)?;
    }
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CACHE_CONTROL, CACHE_FOREVER),
    ];
    Ok((headers, bytes).into_response())
}

/// Returns the statement of a committed transaction with its inclusion proof.
///
/// The format is C2SP tlog-proof. The leaf is the value of `extra`, and the checkpoint has the
/// signatures of the nodes that `/tlog/policy` lists. If no proof is available, the errors are
/// those of `/v1/transactions/{id}/receipt`.
#[utoipa::path(
    get, path = "/v1/transactions/{id}/tlog-proof", operation_id = "transaction_tlog_proof", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters")),
    responses((status = 200, description = "The proof", body = String, content_type = "text/plain")),
)]
pub(crate) async fn proof(
    State(tlog): State<Arc<dyn TlogPort>>,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
) -> Result<Response, ApiError> {
    let id = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let proof = tlog.proof(id).await?;
    audit.record(json!({ "transaction": id.to_string() }), None, None)?;
    Ok(([(header::CONTENT_TYPE, TEXT)], proof).into_response())
}
