//! Agreeing with the annotations of another member's reference data.

use std::sync::Arc;

use axum::extract::State;
use precinto_ports::{NodePort, OfficerCall, RecordsPort, codes};
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    identity::Role,
    records::{Agree, reference},
};
use precinto_records::RecordType;
use serde::Deserialize;
use utoipa::ToSchema;

use super::{read_id, unknown_record};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::WaitParams,
    routes::common::calls::{CommandResult, Submitted, submit_and_wait},
};

/// The owner of the record whose annotations the caller agrees with.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AgreeForm {
    /// Id of the member that owns the record.
    #[schema(example = "uy-dna")]
    member: String,
}

/// Agrees with the annotations of another member's images, on behalf of the caller's member.
///
/// The request applies to the annotations as this node received them. Requires the role
/// `annotator`.
#[utoipa::path(
    post, path = "/v1/records/reference-data/{id}/agree", operation_id = "agree_with_annotations", tag = "records",
    params(("id" = String, Path, description = "Id of the record"), WaitParams),
    request_body = AgreeForm,
    responses(Submitted),
)]
pub(crate) async fn agree(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AgreeForm>,
) -> CommandResult {
    let annotator = caller.acting_as(Role::Annotator, &node.channel())?;
    let id = read_id(&id)?;
    let member = form.member;
    let record = RecordRef { owner: member.clone(), record_type: RecordType::ReferenceData, id };
    let stored = records_port.show(record, None).await?;
    let stored = stored.ok_or_else(|| unknown_record(id))?;
    if stored.document.is_none() {
        let detail = format!(
            "this node has not received record {id} of {member}, so its users cannot have reviewed the record"
        );
        return Err(ApiError::new(codes::UNKNOWN_RECORD, detail));
    }
    let args = cbor::encode(&Agree { member, id, commitment: stored.version.commitment });
    let call = OfficerCall { contract: reference::CONTRACT.into(), method: "agree".into(), args };
    submit_and_wait(&*node, annotator, &wait, call).await
}
