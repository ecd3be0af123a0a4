//! Downloads of the genesis, contract modules and whole blocks, for auditors who re-execute the
//! ledger.

use std::sync::Arc;

use axum::{
    extract::State,
    http::header,
    response::{IntoResponse, Response},
};
use precinto_ports::{NodePort, codes};
use precinto_protocol::{cbor, hash::Hash, identity::Role};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::{
        extract::{ApiPath, ApiQuery},
        limits::MAX_BLOCKS_BYTES,
    },
};

const CBOR: &str = "application/cbor";
const WASM: &str = "application/wasm";

/// Selects the blocks to download.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct CopyParams {
    /// Height of the first block to return. Heights start at 1.
    from: u64,
}

/// Returns the channel's genesis.
///
/// The encoding is CBOR (docs/assurance/FORMATS.md). Requires the role `auditor`.
#[utoipa::path(
    get, path = "/v1/ledger/genesis", operation_id = "copy_genesis", tag = "ledger",
    responses((status = 200, description = "The genesis", body = Vec<u8>, content_type = "application/cbor")),
)]
pub(crate) async fn genesis(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
) -> Result<Response, ApiError> {
    caller.require(Role::Auditor)?;
    Ok(binary_response(CBOR, node.genesis()))
}

/// Returns a contract module by its SHA-256 hash.
///
/// Modules are the code with which blocks were executed. Requires the role `auditor`.
#[utoipa::path(
    get, path = "/v1/ledger/modules/{hash}", operation_id = "copy_module", tag = "ledger",
    params(("hash" = String, Path, description = "SHA-256 of the module")),
    responses((status = 200, description = "The module", body = Vec<u8>, content_type = "application/wasm")),
)]
pub(crate) async fn module(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(hash): ApiPath<String>,
) -> Result<Response, ApiError> {
    caller.require(Role::Auditor)?;
    let hash: Hash = hash.parse().map_err(|error| ApiError::parameter("hash", error))?;
    let unknown =
        || ApiError::new(codes::UNKNOWN_MODULE, format!("this node has no module {hash}"));
    Ok(binary_response(WASM, node.module(hash).await?.ok_or_else(unknown)?))
}

/// Returns complete blocks as their leaders signed them, starting at a height.
///
/// The encoding is CBOR (docs/assurance/FORMATS.md). A response has up to 4 MiB; continue after the
/// last block returned. A node that was restored from a snapshot responds with `history-not-held`
/// for older blocks. Requires the role `auditor`.
#[utoipa::path(
    get, path = "/v1/ledger/blocks", operation_id = "copy_blocks", tag = "ledger", params(CopyParams),
    responses((status = 200, description = "The blocks", body = Vec<u8>, content_type = "application/cbor")),
)]
pub(crate) async fn blocks(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(CopyParams { from }): ApiQuery<CopyParams>,
) -> Result<Response, ApiError> {
    caller.require(Role::Auditor)?;
    if from == 0 {
        return Err(ApiError::parameter(
            "from",
            "must be at least 1, the height of the first block",
        ));
    }
    let range = node.whole_blocks(from, MAX_BLOCKS_BYTES).await?;
    audit.record(json!({ "from": from }), range.newest, range.blocks.len())?;
    Ok(binary_response(CBOR, cbor::encode(&range)))
}

fn binary_response(content_type: &'static str, body: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, content_type)], body).into_response()
}
