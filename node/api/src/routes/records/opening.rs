//! The opening of a commitment: a whole document with its secret.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, RecordOpening, RecordsPort, codes};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use super::{check_reader, read_id, read_type};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
};

/// Selects a version.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct OpeningParams {
    /// Version number, starting at 1. Default: the newest version.
    version: Option<u32>,
}

/// A document with the secret of its commitment.
#[derive(Serialize, ToSchema)]
pub(crate) struct OpeningAnswer {
    /// The member that owns the record.
    member: String,
    /// Number of the version.
    version: u32,
    /// SHA-256 of the schema under which the document is valid.
    schema: String,
    /// The document as its author wrote it.
    #[schema(value_type = Object)]
    record: Box<RawValue>,
    /// The secret from which the salts of all fields are derived.
    secret: String,
}

/// Returns a record of this node's member with the secret of its commitment.
///
/// The commitment on the ledger can be recomputed from the document and the secret, which proves
/// that the document is complete. A selective disclosure of fields cannot prove completeness.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}/opening", operation_id = "record_opening", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"),
        ("id" = String, Path, description = "Id of the record"),
        OpeningParams,
    ),
    responses((status = 200, description = "Document and secret", body = OpeningAnswer)),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
    ApiQuery(OpeningParams { version }): ApiQuery<OpeningParams>,
) -> Result<Json<OpeningAnswer>, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    check_reader(&caller, record_type)?;
    let RecordOpening { version, schema, document, secret } =
        records.opening(record_type, id, version).await?;
    let audit_params =
        json!({ "type": record_type.name(), "id": id.to_string(), "version": version });
    audit.record(audit_params, None, 1)?;
    let record = RawValue::from_string(document);
    Ok(Json(OpeningAnswer {
        member: node.member(),
        version,
        schema: schema.to_hex(),
        record: record.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?,
        secret: hex::encode(secret),
    }))
}
