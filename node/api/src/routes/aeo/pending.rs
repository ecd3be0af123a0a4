//! Four-eyes approval of revocations and annulments: listing, approving and declining proposals.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_member::names::Names;
use precinto_ports::{NodePort, OfficerCall};
use precinto_protocol::{
    aeo::{
        Decide, PendingAction,
        query::{PendingPage, PendingQuery},
    },
    identity::Role,
    transaction::TransactionId,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{fields, forms::aeo_call};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{aeo::PendingAnswer, details::details_answer},
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::{AsOf, ConsistencyParam, WaitParams},
    routes::common::{
        calls::{CommandResult, Submitted, query_aeo, submit_and_wait},
        fields::{FieldError, read_limit},
    },
    state::AppState,
};

/// A request to approve or decline one of the member's proposals.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DecideForm {
    /// Authorization number.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// Id of the proposing transaction. The id ensures that the decision applies to the proposal
    /// that the caller reviewed.
    proposal: String,
}

impl DecideForm {
    fn read(self, method: &str) -> Result<OfficerCall, ApiError> {
        let proposal: TransactionId = self.proposal.parse().map_err(|_| {
            FieldError::new("proposal", "expected a transaction id, 64 hexadecimal characters")
        })?;
        let args = Decide { number: fields::parse_number(&self.number)?, proposal };
        Ok(aeo_call(method, &args))
    }
}

/// Approves a proposed revocation or annulment (four-eyes approval).
///
/// Another person of the caller's member must have made the proposal.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/approve", tag = "aeo", params(WaitParams), request_body = DecideForm,
    responses(Submitted),
)]
pub(crate) async fn approve(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<DecideForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    submit_and_wait(&*node, supervisor, &wait, form.read("approve")?).await
}

/// Declines a revocation or annulment that a person of the caller's member proposed.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/decline", tag = "aeo", params(WaitParams), request_body = DecideForm,
    responses(Submitted),
)]
pub(crate) async fn decline(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<DecideForm>,
) -> CommandResult {
    // An officer may withdraw a proposal, and a supervisor may reject one.
    let person = caller
        .acting_as(Role::Supervisor, &node.channel())
        .or_else(|_| caller.acting_as(Role::Officer, &node.channel()))?;
    submit_and_wait(&*node, person, &wait, form.read("decline")?).await
}

/// The pagination and the options of the list of pending proposals.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct PendingParams {
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
    /// `true`: add `details` with the operator's name from the private `aeo` record. The read is
    /// reported to the record's owner.
    #[serde(default)]
    names: bool,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// A page of proposals that await four-eyes approval.
#[derive(Serialize, ToSchema)]
pub(crate) struct PendingListAnswer {
    /// The proposals, sorted by operator and authorization number.
    pending: Vec<PendingAnswer>,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Lists the revocations and annulments of this node's member that await four-eyes approval.
#[utoipa::path(
    get, path = "/v1/aeo/pending", operation_id = "list_pending", tag = "aeo", params(PendingParams),
    responses((status = 200, description = "One page of results", body = PendingListAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<PendingParams>,
) -> Result<Json<PendingListAnswer>, ApiError> {
    let node = state.node.clone();
    let after = hex::decode(params.cursor.unwrap_or_default()).map_err(|_| {
        ApiError::parameter("cursor", "must be the `next` value of the previous page")
    })?;
    let query = PendingQuery { member: node.member(), after, limit: read_limit(params.limit)? };
    let (page, as_of): (PendingPage, _) =
        query_aeo(&*node, "pending", &query, params.consistency).await?;
    let keys = page.items.iter().map(|it| (it.member.clone(), it.number.clone())).collect();
    let names = Names::read(&state.member, &caller, params.names, keys).await;
    let audit_params = names.extend_audit_params(json!({ "member": query.member }));
    audit.record(audit_params, as_of.height, page.items.len())?;
    let names = names.report_reads_or_clear(&state.member, &caller).await;
    let pending = page.items.into_iter().map(|proposal: PendingAction| {
        let details = details_answer(&names, &proposal.member, &proposal.number);
        let mut answer = PendingAnswer::at(proposal, as_of.now_ms());
        answer.details = details;
        answer
    });
    Ok(Json(PendingListAnswer {
        pending: pending.collect(),
        next: (!page.next.is_empty()).then(|| hex::encode(&page.next)),
        as_of,
    }))
}
