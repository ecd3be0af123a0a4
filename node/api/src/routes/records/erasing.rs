//! Erasure of replaced versions and of received copies. The record's commitments stay on the
//! ledger.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, RecordsPort};
use precinto_protocol::{agreements::EraseCopies, identity::Role};
use serde::Deserialize;
use utoipa::ToSchema;

use super::{
    filing::{FilingAnswer, await_filing},
    read_id, read_type,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    idempotency::change_record,
    model::{TransactionAnswer, WaitParams},
    routes::{
        common::calls::{CommandResult, submit_and_wait},
        filters::check_member,
    },
};

/// A request to erase the replaced versions of a record.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EraseReplacedForm {
    /// The version to keep. The request fails with `not-newest` if that version is not the newest.
    follows: Option<u32>,
}

/// Erases the replaced versions of one of this member's records, at this member and at all
/// partners.
///
/// The newest version, the reference and all commitments are kept. Each node declares its erasure,
/// and the declarations appear in the list of the record's holders. Repeating the request changes
/// nothing. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/records/{type}/{id}/erase-replaced", operation_id = "erase_replaced_versions", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"),
        ("id" = String, Path, description = "Id of the record"),
        WaitParams,
    ),
    request_body = EraseReplacedForm,
    responses((status = 200, description = "The erasure is ordered, or awaits four-eyes approval", body = FilingAnswer)),
)]
pub(crate) async fn replaced(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<EraseReplacedForm>,
) -> Result<Json<FilingAnswer>, ApiError> {
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    let wait_limit = wait.to_wait()?;
    let erasure =
        async move { records_port.erase_replaced(supervisor, record_type, id, form.follows).await };
    let change = change_record(erasure).await?;
    await_filing(&*node, &change, wait_limit).await.map(Json)
}

/// A request to erase received copies: either `type` and `id`, or `all`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EraseCopiesForm {
    /// Id of the member or former member that owns the records.
    #[schema(example = "pe-sunat")]
    member: String,
    /// Type of the record to erase.
    #[serde(rename = "type")]
    record_type: Option<String>,
    /// Id of the record to erase. The caller's member never receives the record again.
    id: Option<String>,
    /// `true`: erase all of the owner's records. Every agreement with the owner must have ended.
    /// Under a new agreement, the records are delivered again.
    #[serde(default)]
    all: bool,
}

/// Erases the copies of another member's records at all nodes of the caller's member.
///
/// Each node declares the erasure of each record on the ledger. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/copies/erase", operation_id = "erase_copies", tag = "records", params(WaitParams),
    request_body = EraseCopiesForm,
    responses(
        (status = 200, description = "The erasure is ordered", body = TransactionAnswer),
        (status = 202, description = "The transaction is accepted, but its status is not final yet", body = TransactionAnswer),
    ),
)]
pub(crate) async fn copies(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<EraseCopiesForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    check_member(&*node, "member", Some(&form.member)).await?;
    if form.member == node.member() {
        let rule =
            "must be another member; to erase an own record, withdraw it for the reason `rights`";
        return Err(ApiError::field("member", rule));
    }
    let record = match (&form.record_type, &form.id, form.all) {
        (Some(record_type), Some(id), false) => Some((read_type(record_type)?, read_id(id)?)),
        (None, None, true) => None,
        _ => return Err(ApiError::field("all", "pass either `all`, or both `type` and `id`")),
    };
    let call = records_port.erase_copies_call(EraseCopies::new(form.member, record)).await?;
    submit_and_wait(&*node, supervisor, &wait, call).await
}
