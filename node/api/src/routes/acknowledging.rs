//! The route with which an admin ends a problem that has no cause left to remove.

use axum::{
    extract::State,
    http::{StatusCode, request::Parts},
};
use precinto_ports::{codes, problems::Code};
use precinto_protocol::identity::Role;
use serde_json::json;

use super::{problems::detect_without_ledger, users::run_audited, webhooks::run_blocking};
use crate::{access::auth::Caller, error::ApiError, http::extract::ApiPath, state::AppState};

/// Acknowledges a problem.
///
/// For `webhook-cut`, the node delivers the events of the listed webhooks again, from the cut of
/// the recovery. For `webhook-restored`, the node starts to deliver to the listed webhooks. For
/// `lost-transactions`, the problem ends, and the list stays in the node's
/// directory. Every other problem ends with its cause. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/problems/{code}/acknowledge", operation_id = "acknowledge_problem", tag = "operation",
    params(("code" = String, Path, description = "Code of the problem: `lost-transactions`, `webhook-cut` or `webhook-restored`")),
    responses((status = 204, description = "The problem is acknowledged")),
)]
pub(crate) async fn acknowledge(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiPath(name): ApiPath<String>,
) -> Result<StatusCode, ApiError> {
    caller.require(Role::Admin)?;
    let Some(code) = Code::from_name(&name).filter(|it| it.needs_acknowledgement()) else {
        let names = Code::ALL.iter().filter(|it| it.needs_acknowledgement());
        let names = Vec::from_iter(names.map(|it| it.kind().name)).join(", ");
        let rule = format!("most problems end with their cause, so this must be one of {names}");
        return Err(ApiError::parameter("code", rule));
    };
    let Some(detail) = detect_without_ledger(&state).remove(&code) else {
        let detail = format!("this node does not list the problem {name} in this channel");
        return Err(ApiError::new(codes::UNKNOWN_PROBLEM, detail));
    };
    let work = async {
        let shared = state.clone();
        match code {
            Code::WebhookCut => run_blocking(move || shared.webhooks.acknowledge_cut()).await,
            Code::WebhookRestored => run_blocking(move || shared.webhooks.confirm_restored()).await,
            _ => Ok(state.node.acknowledge_lost_transactions().await?),
        }
    };
    run_audited(&state, &parts, &caller, json!({ "problem": name, "detail": detail }), work)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
