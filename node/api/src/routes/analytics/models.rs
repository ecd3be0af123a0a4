//! Routes that change the status of a registered model. Model cards are stored and read as records
//! of type `model`.

use axum::extract::State;
use precinto_ports::{OfficerCall, codes};
use precinto_protocol::{
    cbor,
    identity::Role,
    records::{RecordId, model},
};
use serde::Deserialize;
use utoipa::ToSchema;

use super::reasons;
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery, OptionalJson},
    model::WaitParams,
    routes::{
        common::calls::{CommandResult, Submitted, submit_and_wait},
        records::read_id,
    },
    state::AppState,
};

/// Details of an activation or an approval.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ModelActivationForm {
    /// The reason for the activation: one line of at most 500 characters. The ledger stores the
    /// text permanently, encrypted so that only the caller's member can read it. Do not enter
    /// personal data.
    reason: Option<String>,
}

/// Activates a risk model for the member and retires the previously active model.
///
/// Requires the role `supervisor`. The caller must not be the model's author. The node first checks
/// that it can load the model. If the model's window differs from the active model's, the node also
/// loads its rates, and responds with `rates-loading` meanwhile. A model with a window fails with
/// `sibling-outdated` while another node of the member runs an earlier release. The `reason`
/// appears in the version history of the model's record. If the channel's `models` contract is too
/// old to store a reason, a request with one fails with `contract-outdated`.
#[utoipa::path(
    post, path = "/v1/records/model/{id}/activate", operation_id = "activate_model", tag = "analytics",
    request_body = Option<ModelActivationForm>,
    params(("id" = String, Path, description = "Id of the model's record"), WaitParams),
    responses(Submitted),
)]
pub(crate) async fn activate(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    OptionalJson(form): OptionalJson<ModelActivationForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    let id = read_id(&id)?;
    let reason = reasons::validate(form.reason.as_deref())?;
    state.analytics.check_model(id).await?;
    let mut activation = call("activate", id);
    if let Some(reason) = reason {
        activation.args =
            reasons::encode_args_with_reason(&*state.node, &*state.records, id, reason).await?;
    }
    submit_and_wait(&*state.node, supervisor, &wait, activation).await
}

/// Approves an external model. The active model does not change.
///
/// Requires the role `supervisor`. The caller must not be the model's author. The model's record
/// gets a new version with the status `approved`. If the channel's `models` contract is too old,
/// the request fails with `contract-outdated`.
#[utoipa::path(
    post, path = "/v1/records/model/{id}/approve", operation_id = "approve_model", tag = "analytics",
    request_body = Option<ModelActivationForm>,
    params(("id" = String, Path, description = "Id of the model's record"), WaitParams),
    responses(Submitted),
)]
pub(crate) async fn approve(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    OptionalJson(form): OptionalJson<ModelActivationForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    let id = read_id(&id)?;
    let reason = reasons::validate(form.reason.as_deref())?;
    state.analytics.check_external(id).await?;
    let mut approval = call("approve", id);
    if let Some(reason) = reason {
        approval.args =
            reasons::encode_args_with_reason(&*state.node, &*state.records, id, reason).await?;
    }
    submit_and_wait(&*state.node, supervisor, &wait, approval).await.map_err(|error| {
        if !reasons::is_contract_outdated(&error) {
            return error;
        }
        let hint = "Upgrade the contract by a proposal (docs/operating/UPGRADING.md).";
        ApiError::new(
            codes::CONTRACT_OUTDATED,
            "this channel's contract `models` cannot approve a model",
        )
        .with_hint(hint)
    })
}

/// Retires a risk model.
///
/// Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/records/model/{id}/retire", operation_id = "retire_model", tag = "analytics",
    params(("id" = String, Path, description = "Id of the model's record"), WaitParams),
    responses(Submitted),
)]
pub(crate) async fn retire(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    submit_and_wait(&*state.node, supervisor, &wait, call("retire", read_id(&id)?)).await
}

fn call(method: &str, id: RecordId) -> OfficerCall {
    let args = cbor::encode(&model::ChangeStatus { id });
    OfficerCall { contract: model::CONTRACT.into(), method: method.into(), args }
}
