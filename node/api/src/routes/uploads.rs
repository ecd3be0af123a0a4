//! Uploaded files that are not referenced by any record or table.

use std::sync::Arc;

use axum::{Json, extract::State, http::StatusCode};
use precinto_ports::{RecordsPort, Upload};
use precinto_protocol::identity::Role;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{
    common::fields::{FieldError, hash},
    files::parse_digest,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
};

const PAGE_SIZE: usize = 1000;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct UploadsParams {
    /// Pagination cursor: `next` from the previous page.
    cursor: Option<String>,
}

/// A page of unfiled uploads.
#[derive(Serialize, ToSchema)]
pub(crate) struct UploadsAnswer {
    /// Up to 1,000 uploads, sorted by digest.
    uploads: Vec<Upload>,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// Lists the uploaded files that are not referenced by any record, proposed record or published
/// table.
///
/// The node erases such a file after seven days. Requires the role `admin`.
#[utoipa::path(
    get, path = "/v1/uploads", operation_id = "list_uploads", tag = "records", params(UploadsParams),
    responses((status = 200, description = "One page of uploads", body = UploadsAnswer)),
)]
pub(crate) async fn list(
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiQuery(params): ApiQuery<UploadsParams>,
) -> Result<Json<UploadsAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    let after = params
        .cursor
        .map(|it| hash("cursor", &it).map_err(FieldError::into_parameter_error))
        .transpose()?;
    let uploads = records.uploads(after, PAGE_SIZE).await?;
    let next = uploads.get(PAGE_SIZE - 1).map(|it| it.sha256.to_hex());
    Ok(Json(UploadsAnswer { uploads, next }))
}

/// Erases an unfiled upload.
///
/// For any other file, the request fails with `unknown-file`. Requires the role `admin`.
#[utoipa::path(
    delete, path = "/v1/uploads/{sha256}", operation_id = "remove_upload", tag = "records",
    params(("sha256" = String, Path, description = "SHA-256 of the file, 64 hexadecimal characters")),
    responses((status = 204, description = "The file is deleted, and the node now wipes its key")),
)]
pub(crate) async fn remove(
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(sha256): ApiPath<String>,
) -> Result<StatusCode, ApiError> {
    caller.require(Role::Admin)?;
    records.remove_upload(parse_digest(&sha256)?).await?;
    tracing::info!(account = caller.name(), "an admin removed an unfiled upload");
    Ok(StatusCode::NO_CONTENT)
}
