//! Seals that members complete with their root keys.

use axum::{Json, extract::State};
use base64ct::{Base64, Encoding};
use precinto_protocol::{cbor, identity::Role, proof::Seal, statement::OnBehalf};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{commit_governance_call, decode_field, uploads::RootAnswer};
use crate::{access::auth::Caller, error::ApiError, http::extract::ApiJson, state::AppState};

/// The seal of the next signer set.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EncodedSeal {
    /// The seal: CBOR in base64.
    seal: String,
}

/// Returns the pending seal with the nodes' cosignatures. Members then add cosignatures with their
/// root keys.
#[utoipa::path(
    get, path = "/v1/governance/seal", operation_id = "draft_seal", tag = "governance",
    responses((status = 200, description = "The incomplete seal", body = EncodedSeal)),
)]
pub(crate) async fn draft(State(app): State<AppState>) -> Result<Json<EncodedSeal>, ApiError> {
    let no_pending_seal =
        || ApiError::new("not-to-be-sealed", "no change of the signer set is pending");
    let seal = app.governance.draft_seal().await?.ok_or_else(no_pending_seal)?;
    Ok(Json(EncodedSeal { seal: Base64::encode_string(&cbor::encode(&seal)) }))
}

/// Submits a completed seal, and waits for the commit.
///
/// More than half of the members in the current signer set must have signed the seal. Requires the
/// role `admin`.
#[utoipa::path(
    post, path = "/v1/governance/seal", operation_id = "submit_seal", tag = "governance",
    request_body = EncodedSeal,
    responses((status = 200, description = "The next signer set is in force", body = RootAnswer)),
)]
pub(crate) async fn submit(
    State(app): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<EncodedSeal>,
) -> Result<Json<RootAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    let seal: Seal = decode_field("seal", &form.seal)?;
    // Submit in the role `node`, because only nodes may call this method. The seal is authorized by
    // its cosignatures, not by its sender.
    let author = OnBehalf { role: Role::Node, ..admin };
    let (id, outcome) =
        commit_governance_call(&*app.node, author, "seal", cbor::encode(&seal)).await?;
    Ok(Json(RootAnswer { transaction: id.to_string(), height: outcome.height }))
}
