//! Changing the status of a registered model. Cards are filed and read as records of type `model`.

use axum::extract::State;
use precinto_protocol::{
    cbor,
    identity::Role,
    records::{RecordId, model},
};

use crate::{
    auth::Caller,
    error::Problem,
    extract::{ApiPath, ApiQuery},
    model::{TransactionAnswer, WaitParams},
    port::OfficerCall,
    routes::{
        aeo::commands::{Answer, run},
        records::read_id,
    },
    state::AppState,
};

/// Activates a risk model for the member and retires the previously active model.
///
/// Requires the role `supervisor`. The caller must not be the model's author. The node first checks
/// that it can load the model.
#[utoipa::path(
    post, path = "/v1/records/model/{id}/activate", operation_id = "activate_model", tag = "analytics",
    params(("id" = String, Path, description = "Id of the model's record"), WaitParams),
    responses(
        (status = 200, description = "The transaction is committed", body = TransactionAnswer),
        (status = 202, description = "The transaction is accepted, but its status is not final yet", body = TransactionAnswer),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn activate(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
) -> Answer {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    let id = read_id(&id)?;
    state.analytics.check_model(id).await?;
    run(&*state.node, supervisor, &wait, call("activate", id)).await
}

/// Retires a risk model.
///
/// Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/records/model/{id}/retire", operation_id = "retire_model", tag = "analytics",
    params(("id" = String, Path, description = "Id of the model's record"), WaitParams),
    responses(
        (status = 200, description = "The transaction is committed", body = TransactionAnswer),
        (status = 202, description = "The transaction is accepted, but its status is not final yet", body = TransactionAnswer),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn retire(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
) -> Answer {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    run(&*state.node, supervisor, &wait, call("retire", read_id(&id)?)).await
}

fn call(method: &str, id: RecordId) -> OfficerCall {
    let args = cbor::encode(&model::ChangeStatus { id });
    OfficerCall { contract: model::CONTRACT.into(), method: method.into(), args }
}
