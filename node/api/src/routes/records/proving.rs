//! One proof for many records, such as the records from which a client built a data set.

use std::{collections::BTreeSet, sync::Arc};

use axum::{extract::State, response::Response};
use precinto_ports::NodePort;
use precinto_records::contract;
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::{check_reader, read_id, read_type};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiJson, ApiPath},
    proofs,
    routes::transactions::check_count,
};

/// The records to prove.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProofForm {
    /// 1 to 1000 records of the type in the path.
    records: Vec<RecordName>,
}

/// A reference to a record, by owner and id.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RecordName {
    /// Id of the member that owns the record.
    #[schema(example = "uy-dna")]
    member: String,
    /// Id of the record.
    id: String,
}

/// Returns one proof file for up to 1000 records.
///
/// The file proves all versions of each record on the ledger, each with its commitment, public
/// facts and transaction. Anyone can verify the file offline. The file does not contain the
/// documents.
#[utoipa::path(
    post, path = "/v1/records/{type}/proof", operation_id = "prove_records", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`")),
    request_body = ProofForm,
    responses((status = 200, description = "The proof", body = Vec<u8>, content_type = "application/vnd.precinto.proof")),
)]
pub(crate) async fn prove(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(record_type): ApiPath<String>,
    ApiJson(form): ApiJson<ProofForm>,
) -> Result<Response, ApiError> {
    let record_type = read_type(&record_type)?;
    check_reader(&caller, record_type)?;
    check_count(form.records.len())?;
    let parse_record_name = |name: RecordName| Ok((name.member, read_id(&name.id)?));
    // Remove duplicates. One record can supply several rows of a data set, and a client may list
    // the record once for each row.
    let records = form
        .records
        .into_iter()
        .map(parse_record_name)
        .collect::<Result<BTreeSet<_>, ApiError>>()?;
    audit.record(json!({ "type": record_type.name(), "proof": true }), None, records.len())?;
    let contract =
        contract(record_type).expect("a record type parsed from the path always has a contract");
    let claims =
        records.iter().map(|(member, id)| proofs::record_claim(contract, member, id)).collect();
    proofs::bundle_response(&*node, proofs::ProofParam::Bundle, record_type.name(), claims).await
}
