//! The completeness of a node's copy of the shared records.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{Coverage, RecordsPort};
use serde::Deserialize;
use utoipa::IntoParams;

use super::{check_reader, read_type, search::parse_parameter};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
};

/// The filter for the coverage counts.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct CoverageParams {
    /// Count only records that are shared for this purpose, such as `risk-model-training`.
    purpose: Option<String>,
}

/// Counts the records that the caller's member may use, and how many of them have not arrived yet.
///
/// Call this before an export: the export is complete only if no record is missing.
#[utoipa::path(
    get, path = "/v1/records/{type}/coverage", operation_id = "record_coverage", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`"),
        CoverageParams,
    ),
    responses((status = 200, description = "The counts", body = Coverage)),
)]
pub(crate) async fn coverage(
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(record_type): ApiPath<String>,
    ApiQuery(params): ApiQuery<CoverageParams>,
) -> Result<Json<Coverage>, ApiError> {
    let record_type = read_type(&record_type)?;
    check_reader(&caller, record_type)?;
    let purpose =
        params.purpose.as_deref().map(|text| parse_parameter("purpose", text)).transpose()?;
    Ok(Json(records.coverage(record_type, purpose).await?))
}
