//! Receipts: proofs about the log for programs that know nothing of us (RFC 9942).

use std::sync::Arc;

use axum::{
    extract::State,
    http::header,
    response::{IntoResponse, Response},
};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use crate::{
    error::{ApiError, Problem},
    extract::{ApiPath, ApiQuery},
    reading::Reading,
    tlog::TlogPort,
};

/// Returns the statement of a committed transaction with this node's receipt.
///
/// The response is an IETF SCITT transparent statement: the signed statement, with a COSE receipt
/// (RFC 9942) in its unprotected header. The receipt is an inclusion proof: others can use it to verify
/// that the statement is in the log. Receipts from several nodes can be combined.
///
/// The error is `not-committed` if the transaction is not committed, or not yet. The error is
/// `no-checkpoint` until the node has signed a checkpoint that covers the transaction: retry shortly.
/// The error is `history-not-held` if the node does not have this old part of the log: use another
/// member's node.
#[utoipa::path(
    get, path = "/v1/transactions/{id}/receipt", operation_id = "transaction_receipt", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters")),
    responses(
        (status = 200, description = "The transparent statement", body = Vec<u8>, content_type = "application/cose"),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn of_transaction(
    State(tlog): State<Arc<dyn TlogPort>>,
    reading: Reading,
    ApiPath(id): ApiPath<String>,
) -> Result<Response, ApiError> {
    let id = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let statement = tlog.receipt(id).await?;
    reading.record(json!({ "transaction": id.to_string() }), None, None)?;
    Ok(cose(statement))
}

/// Returns the statement of a committed transaction with the receipts of all reachable nodes.
///
/// This node requests a receipt from every other node and waits up to five seconds. The response contains the receipts
/// that verify. The errors are those of `/v1/transactions/{id}/receipt`, and occur only if no node has a receipt.
#[utoipa::path(
    get, path = "/v1/transactions/{id}/receipts", operation_id = "transaction_receipts", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters")),
    responses(
        (status = 200, description = "The transparent statement", body = Vec<u8>, content_type = "application/cose"),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn of_all_nodes(
    State(tlog): State<Arc<dyn TlogPort>>,
    reading: Reading,
    ApiPath(id): ApiPath<String>,
) -> Result<Response, ApiError> {
    let id = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let statement = tlog.receipts(id).await?;
    reading.record(json!({ "transaction": id.to_string() }), None, None)?;
    Ok(cose(statement))
}

/// An older log.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ConsistencyParams {
    /// Size of the older log in leaves, from an earlier receipt or checkpoint.
    from: u64,
}

/// Returns this node's consistency proof, which shows that the log was not rewritten.
///
/// The response is a COSE receipt of consistency (RFC 9942). The receipt proves that the older log is a
/// prefix of the log at this node's newest checkpoint. The error is `no-checkpoint` until a newer
/// checkpoint exists.
#[utoipa::path(
    get, path = "/v1/consistency", operation_id = "consistency_receipt", tag = "ledger", params(ConsistencyParams),
    responses(
        (status = 200, description = "The receipt", body = Vec<u8>, content_type = "application/cose"),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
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
    Ok(cose(tlog.consistency(params.from).await?))
}

fn cose(bytes: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/cose")], bytes).into_response()
}
