//! COSE receipts (RFC 9942): proofs about the log that third-party tools can verify.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    http::header,
    response::{IntoResponse, Response},
};
use precinto_ports::{NodePort, TlogPort};
use precinto_protocol::receipt::SealedStatement;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::read_audit::ReadAudit,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
};

/// Selects whether a response includes the seals. Unknown parameters are ignored, because existing
/// clients may rely on that.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct SealsParams {
    /// `true`: include the seals, which link the present signers to the genesis.
    #[serde(default)]
    pub(super) seals: bool,
}

impl SealsParams {
    /// Responds with an encoded statement, and adds the seals if the client requested them.
    fn respond(&self, node: &dyn NodePort, statement: Vec<u8>) -> Result<Response, ApiError> {
        if !self.seals {
            return Ok(cose_response(statement));
        }
        let mut sealed_statement = SealedStatement::decode(&statement)
            .map_err(|error| ApiError::undecodable("a receipt", error))?;
        sealed_statement.seals = node.seals()?.into_iter().map(|it| it.seal).collect();
        Ok(cose_response(sealed_statement.encode()))
    }
}

/// Returns the statement of a committed transaction with this node's receipt.
///
/// The response is an IETF SCITT transparent statement: the signed statement, with a COSE receipt
/// (RFC 9942) in its unprotected header. The receipt is an inclusion proof: others can use it to
/// verify that the statement is in the log. Receipts from several nodes can be combined.
///
/// The error is `not-committed` if the transaction is not committed, or not yet. The error is
/// `no-checkpoint` until the node has signed a checkpoint that covers the transaction: retry
/// shortly. The error is `history-not-held` if the node does not have this old part of the log: use
/// another member's node.
#[utoipa::path(
    get, path = "/v1/transactions/{id}/receipt", operation_id = "transaction_receipt", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters"), SealsParams),
    responses((status = 200, description = "The transparent statement", body = Vec<u8>, content_type = "application/cose")),
)]
pub(crate) async fn of_transaction(
    State(tlog): State<Arc<dyn TlogPort>>,
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
    ApiQuery(params): ApiQuery<SealsParams>,
) -> Result<Response, ApiError> {
    let id = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let statement = tlog.receipt(id).await?;
    audit.record(json!({ "transaction": id.to_string() }), None, None)?;
    params.respond(&*node, statement)
}

/// Returns the statement of a committed transaction with the receipts of all reachable nodes.
///
/// This node requests a receipt from every other node and waits up to five seconds. The response
/// contains the receipts that verify. The errors are those of `/v1/transactions/{id}/receipt`, and
/// occur only if no node has a receipt.
#[utoipa::path(
    get, path = "/v1/transactions/{id}/receipts", operation_id = "transaction_receipts", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters"), SealsParams),
    responses((status = 200, description = "The transparent statement", body = Vec<u8>, content_type = "application/cose")),
)]
pub(crate) async fn of_all_nodes(
    State(tlog): State<Arc<dyn TlogPort>>,
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
    ApiQuery(params): ApiQuery<SealsParams>,
) -> Result<Response, ApiError> {
    let id = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let statement = tlog.receipts(id).await?;
    audit.record(json!({ "transaction": id.to_string() }), None, None)?;
    params.respond(&*node, statement)
}

/// Selects the earlier log size of a consistency proof.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ConsistencyParams {
    /// Size of the older log in leaves, from an earlier receipt or checkpoint.
    from: u64,
}

/// Returns this node's consistency proof, which shows that the log was not rewritten.
///
/// The response is a COSE receipt of consistency (RFC 9942). The receipt proves that the older log
/// is a prefix of the log at this node's newest checkpoint. The error is `no-checkpoint` until a
/// newer checkpoint exists.
#[utoipa::path(
    get, path = "/v1/consistency", operation_id = "consistency_receipt", tag = "ledger", params(ConsistencyParams),
    responses((status = 200, description = "The receipt", body = Vec<u8>, content_type = "application/cose")),
)]
pub(crate) async fn of_consistency(
    State(tlog): State<Arc<dyn TlogPort>>,
    ApiQuery(params): ApiQuery<ConsistencyParams>,
) -> Result<Response, ApiError> {
    if params.from == 0 {
        return Err(ApiError::parameter(
            "from",
            "must be at least 1: every log is consistent with the empty log",
        ));
    }
    Ok(cose_response(tlog.consistency(params.from).await?))
}

/// Two sizes of the log.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SizesParams {
    /// Size of the older log in leaves.
    from: u64,
    /// Size of the newer log in leaves.
    to: u64,
}

/// A consistency proof (RFC 9162).
#[derive(Serialize, ToSchema)]
pub(crate) struct ConsistencyProofAnswer {
    /// The hashes of the proof.
    path: Vec<String>,
}

/// Returns the unsigned consistency proof between two checkpoints that the caller already has.
#[utoipa::path(
    get, path = "/v1/consistency-proof", operation_id = "consistency_proof", tag = "ledger", params(SizesParams),
    responses((status = 200, description = "The proof", body = ConsistencyProofAnswer)),
)]
pub(crate) async fn consistency_proof(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(SizesParams { from, to }): ApiQuery<SizesParams>,
) -> Result<Json<ConsistencyProofAnswer>, ApiError> {
    if !(1..=to).contains(&from) {
        return Err(ApiError::parameter("from", "must be between 1 and `to`"));
    }
    let path = node.consistency_proof(from, to)?.iter().map(|it| it.to_hex()).collect();
    Ok(Json(ConsistencyProofAnswer { path }))
}

fn cose_response(bytes: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/cose")], bytes).into_response()
}
