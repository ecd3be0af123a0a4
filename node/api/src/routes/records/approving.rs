//! Four-eyes approval of filings and withdrawals: listing, approving and declining proposals.

use std::sync::Arc;

use axum::{Json, extract::State, http::StatusCode};
use precinto_member::accounts::author_roles;
use precinto_ports::{NodePort, PendingChange, PendingPage, ProposalRef, RecordsPort};
use precinto_protocol::{identity::Role, records::RecordId, statement::OnBehalf};
use precinto_records::RecordType;
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use super::{
    check_reader,
    filing::{FiledAnswer, await_filings},
    read_id, read_type,
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::{
        extract::{ApiJson, ApiPath, ApiQuery},
        incomplete::{Omission, note},
    },
    idempotency::change_records,
    model::WaitParams,
    routes::{common::fields::read_limit, transactions::check_count},
    state::AppState,
};

/// The pagination of the list of pending proposals.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct PendingParams {
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of proposals that await four-eyes approval.
#[derive(Serialize, ToSchema)]
pub(crate) struct WaitingAnswer {
    /// The proposals, sorted by record id.
    pending: Vec<WaitingProposal>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be short although
    /// more results follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// The member's other nodes that hold proposals of this type, or might hold some.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    other_nodes: Vec<ProposalsAtNode>,
}

/// The proposals at another node of the member. They can be approved only at that node.
#[derive(Serialize, ToSchema)]
struct ProposalsAtNode {
    /// Id of the node.
    node: u64,
    /// The number of proposals that the node last reported. A node counts up to 1,000.
    count: usize,
    /// Whether the node is unreachable. If so, it might hold more proposals than `count`.
    unreachable: bool,
}

/// A filing or withdrawal that one person of the member proposed.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct WaitingProposal {
    /// Id of the record.
    id: String,
    /// Id with which to approve or decline the proposal.
    proposal: String,
    /// Reason for the proposed withdrawal; absent if the proposal is to store the document. The
    /// special value `replaced-versions` proposes to erase only the replaced versions and to keep
    /// the record. In that case, `record` is the last replaced version.
    withdrawal: Option<&'static str>,
    /// Number of the version that the proposal corrects or withdraws; absent for a new record.
    changes_version: Option<u32>,
    /// Pseudonym of the proposer.
    proposed_by: String,
    /// Role in which the proposer acted.
    #[schema(example = "inspector")]
    role: String,
    /// Time of the proposal by this node's clock, Unix time in milliseconds.
    proposed_ms: u64,
    /// The proposed document, or the document of the record to withdraw.
    #[schema(value_type = Option<Object>)]
    record: Option<Box<RawValue>>,
}

impl From<PendingChange> for WaitingProposal {
    fn from(pending: PendingChange) -> WaitingProposal {
        let PendingChange {
            proposal,
            withdrawal,
            erases_replaced,
            newest_version,
            proposer,
            proposed_ms,
            document,
        } = pending;
        WaitingProposal {
            id: proposal.id.to_string(),
            proposal: proposal.commitment.to_hex(),
            withdrawal: withdrawal
                .map(|reason| reason.name())
                .or(erases_replaced.then_some("replaced-versions")),
            changes_version: newest_version,
            proposed_by: hex::encode(proposer.pseudonym),
            role: proposer.role.to_string(),
            proposed_ms,
            // The vault holds only validated documents, so parsing does not fail.
            record: document.and_then(|it| RawValue::from_string(it).ok()),
        }
    }
}

/// Lists the proposals of the caller's member that await four-eyes approval at this node.
#[utoipa::path(
    get, path = "/v1/records/{type}/pending", operation_id = "list_pending_records", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`"), PendingParams),
    responses((status = 200, description = "One page of results", body = WaitingAnswer)),
)]
pub(crate) async fn pending(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(record_type): ApiPath<String>,
    ApiQuery(params): ApiQuery<PendingParams>,
) -> Result<Json<WaitingAnswer>, ApiError> {
    let record_type = read_type(&record_type)?;
    check_reader(&caller, record_type)?;
    let after = params.cursor.map(|it| it.parse()).transpose();
    let after = after.map_err(|error| ApiError::parameter("cursor", error))?;
    let limit = read_limit(params.limit)? as usize;
    let PendingPage { pending, next } = state.records.pending(record_type, after, limit).await?;
    audit.record(json!({ "type": record_type.name(), "pending": true }), None, pending.len())?;
    let pending = pending.into_iter().map(WaitingProposal::from).collect();
    let counts = state.siblings.proposal_counts(record_type.name());
    note(Omission::Records, !counts.is_empty());
    let other_nodes = counts
        .into_iter()
        .map(|(node, count)| ProposalsAtNode {
            node,
            count,
            unreachable: state.siblings.is_unreachable(node),
        })
        .collect();
    Ok(Json(WaitingAnswer { pending, next: next.map(|it| it.to_string()), other_nodes }))
}

/// A reference to the proposal that the caller reviewed.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProposalForm {
    /// Id of the record.
    id: String,
    /// The `proposal` value from the pending list. The value ensures that the decision applies to
    /// the proposal that the caller reviewed.
    proposal: String,
}

impl ProposalForm {
    fn read(self) -> Result<ProposalRef, ApiError> {
        let commitment = self.proposal.parse();
        let commitment = commitment.map_err(|error| ApiError::field("proposal", error))?;
        Ok(ProposalRef { id: read_id(&self.id)?, commitment })
    }
}

/// The proposals to approve.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ApprovalForm {
    /// 1 to 1000 proposals.
    proposals: Vec<ProposalForm>,
}

/// Approves proposals that other persons of the caller's member made (four-eyes approval).
///
/// The node submits each proposal to the ledger on behalf of the proposer, with the pseudonyms of
/// both the proposer and the caller. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/records/{type}/approve", operation_id = "approve_records", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`"), WaitParams),
    request_body = ApprovalForm,
    responses((status = 200, description = "The result of each proposal", body = FiledAnswer)),
)]
pub(crate) async fn approve(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(record_type): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<ApprovalForm>,
) -> Result<Json<FiledAnswer>, ApiError> {
    let record_type = read_type(&record_type)?;
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    let wait_limit = wait.to_wait()?;
    check_count(form.proposals.len())?;
    let proposals = form.proposals.into_iter().map(ProposalForm::read).collect::<Result<_, _>>()?;
    let approve = move |proposals| async move {
        records_port.approve(supervisor, record_type, proposals).await
    };
    let changes = change_records(proposals, approve).await;
    Ok(Json(FiledAnswer::new(await_filings(&*node, changes, wait_limit).await?)))
}

/// Declines a proposal that a person of the caller's member made, and discards its document.
///
/// The proposer may also decline the proposal.
#[utoipa::path(
    post, path = "/v1/records/{type}/decline", operation_id = "decline_record", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`")),
    request_body = ProposalForm,
    responses((status = 204, description = "The proposal is discarded")),
)]
pub(crate) async fn decline(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(record_type): ApiPath<String>,
    ApiJson(form): ApiJson<ProposalForm>,
) -> Result<StatusCode, ApiError> {
    let record_type = read_type(&record_type)?;
    let proposal_ref = form.read()?;
    // A caller who is not a supervisor may decline only their own proposal.
    if !caller.roles().contains(&Role::Supervisor) {
        let author = caller.acting_as_one_of(author_roles(record_type), &node.channel())?;
        let proposed_by = find_proposer(&*records_port, record_type, proposal_ref).await?;
        if proposed_by.is_some_and(|proposed_by| proposed_by.pseudonym != author.pseudonym) {
            // This always fails here, with the usual error for a missing role.
            caller.require(Role::Supervisor)?;
        }
    }
    let id = proposal_ref.id.to_string();
    let proposal = proposal_ref.commitment.to_hex();
    // Write the audit entry first, because declining may erase the only copy of the document.
    let audit_params = json!({ "type": record_type.name(), "id": id, "proposal": proposal });
    audit.record(audit_params, None, 1)?;
    records_port.decline(record_type, proposal_ref).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the author of a proposal, if the proposal is still pending.
async fn find_proposer(
    records_port: &dyn RecordsPort,
    record_type: RecordType,
    proposal_ref: ProposalRef,
) -> Result<Option<OnBehalf>, ApiError> {
    // The cursor is exclusive, so use the preceding id to get a page that begins with this record.
    let preceding_id = u128::from_be_bytes(proposal_ref.id.0).checked_sub(1);
    let preceding_id = preceding_id.map(|id| RecordId(id.to_be_bytes()));
    let proposals = records_port.pending(record_type, preceding_id, 1).await?.pending;
    Ok(proposals.into_iter().find(|it| it.proposal == proposal_ref).map(|it| it.proposer))
}
