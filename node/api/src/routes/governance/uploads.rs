//! Files that an admin hands to the node: contract modules, root statements and root calls.

use axum::{Json, extract::State};
use precinto_ports::codes;
use precinto_protocol::{
    cbor,
    governance::{ROOT_STATEMENT, RootCall, SignedStatement},
    identity::Role,
    limits::MAX_MODULE_BYTES,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{commit_governance_call, decode_field, require_enabled};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiBytes, ApiJson},
    idempotency::is_repetition,
    state::AppState,
};

/// A stored module.
#[derive(Serialize, ToSchema)]
pub(crate) struct ModuleAnswer {
    /// SHA-256 of the module.
    code_hash: String,
}

/// A statement that members signed with their root keys.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RootStatementForm {
    /// The statement with its signatures: CBOR in base64.
    statement: String,
}

/// A request that a member's root key signed.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RootCallForm {
    /// The signed request: CBOR in base64.
    call: String,
}

/// The committed transaction of a root statement, a root call or a seal.
#[derive(Serialize, ToSchema)]
pub(crate) struct RootAnswer {
    /// Id of the transaction.
    pub(super) transaction: String,
    /// Height of the transaction's block.
    pub(super) height: u64,
}

/// Stores a contract module at this node, so that a proposal can refer to it.
///
/// The module must be at most 1 MiB, and must pass the node's admission checks. Other nodes fetch
/// it from this node. The operation is idempotent. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/governance/modules", operation_id = "upload_module", tag = "governance",
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, description = "The module is stored", body = ModuleAnswer)),
)]
pub(crate) async fn module(
    State(app): State<AppState>,
    caller: Caller,
    ApiBytes(bytes): ApiBytes,
) -> Result<Json<ModuleAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    if bytes.len() > MAX_MODULE_BYTES {
        let detail = format!("the module has more than {MAX_MODULE_BYTES} bytes");
        return Err(ApiError::new(codes::MODULE_REFUSED, detail));
    }
    let code_hash = app.governance.store_module(bytes.to_vec()).await?.to_hex();
    tracing::info!(account = caller.name(), code_hash, "stored an uploaded module");
    Ok(Json(ModuleAnswer { code_hash }))
}

/// Submits a root statement, and waits for the commit.
///
/// This node must have the statement's module. If the statement activates a protocol version, every
/// active node must be running a release that executes it. A recovery statement is not submitted
/// here, but applied offline. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/governance/root-statements", operation_id = "submit_root_statement", tag = "governance",
    request_body = RootStatementForm,
    responses((status = 200, description = "The statement is committed", body = RootAnswer)),
)]
pub(crate) async fn root_statement(
    State(app): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<RootStatementForm>,
) -> Result<Json<RootAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    let signed_statement: SignedStatement = decode_field("statement", &form.statement)?;
    let args = cbor::encode(&signed_statement);
    // Skip the check if the client repeats a request with the same idempotency key, because the
    // first attempt may already have applied the statement.
    if !is_repetition() {
        app.governance.check_statement(signed_statement).await?;
    }
    let (id, outcome) = commit_governance_call(&*app.node, admin, ROOT_STATEMENT, args).await?;
    Ok(Json(RootAnswer { transaction: id.to_string(), height: outcome.height }))
}

/// Submits a request to rotate a member's root key or to enrol an admin key, and waits for the
/// commit.
///
/// Any member may have signed the request, not only the caller's member. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/governance/root-calls", operation_id = "submit_root_call", tag = "governance",
    request_body = RootCallForm,
    responses((status = 200, description = "The call is committed", body = RootAnswer)),
)]
pub(crate) async fn root_call(
    State(app): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<RootCallForm>,
) -> Result<Json<RootAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    let call: RootCall = decode_field("call", &form.call)?;
    require_enabled(&app.governance.state().await?.configuration)?;
    let (id, outcome) =
        commit_governance_call(&*app.node, admin, "root-call", cbor::encode(&call)).await?;
    Ok(Json(RootAnswer { transaction: id.to_string(), height: outcome.height }))
}
