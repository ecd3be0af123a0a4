//! Files of records, such as X-ray images. Transfers use chunks, so they can resume and no whole
//! file is in memory.

use std::sync::Arc;

use axum::{Json, extract::State, http::header, response::IntoResponse};
use precinto_ports::{FileState, RecordsPort, codes};
use precinto_protocol::{
    agreements::{RecordRef, reading::Content},
    hash::Hash,
    identity::Role,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    common::fields::{FieldError, hash},
    records::{check_reader, read_id, read_type},
};
use crate::{
    access::{
        auth::Caller,
        read_audit::{FileRead, ReadAudit},
    },
    answers::records::FaultAnswer,
    error::ApiError,
    http::extract::{ApiBytes, ApiPath, ApiQuery},
    state::AppState,
};

/// The upload status of a file.
#[derive(Serialize, ToSchema)]
pub(crate) struct FileAnswer {
    /// Size of the whole file in bytes.
    bytes: u64,
    /// Number of consecutive chunks stored from the start. This is also the number of the next
    /// chunk to send.
    chunks: u32,
    /// Whether the file is complete and matches its digest.
    complete: bool,
    /// In the response to the last chunk of a photo whose control result is already filed: the
    /// warnings that the filing would have returned.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<FaultAnswer>,
}

impl From<FileState> for FileAnswer {
    fn from(state: FileState) -> FileAnswer {
        let FileState { bytes, chunks, complete } = state;
        FileAnswer { bytes, chunks, complete, warnings: Vec::new() }
    }
}

/// Parses the path parameter `sha256`.
pub(super) fn parse_digest(text: &str) -> Result<Hash, ApiError> {
    hash("sha256", text).map_err(FieldError::into_parameter_error)
}

/// Checks that the caller has a role that may upload files: images, photos, documents, models or
/// tables.
pub(super) fn check_uploader(caller: &Caller) -> Result<(), ApiError> {
    match [Role::Officer, Role::Inspector, Role::Supervisor, Role::Analyst]
        .iter()
        .any(|role| caller.roles().contains(role))
    {
        true => Ok(()),
        // An annotator may upload too. Any other caller gets the error that the role `annotator` is
        // missing.
        false => caller.require(Role::Annotator),
    }
}

/// Returns the upload status of a file.
///
/// The error is `unknown-file` if the node has no part of the file.
#[utoipa::path(
    get, path = "/v1/files/{sha256}", operation_id = "show_file", tag = "records",
    params(("sha256" = String, Path, description = "SHA-256 of the file, 64 hexadecimal characters")),
    responses((status = 200, description = "The upload status", body = FileAnswer)),
)]
pub(crate) async fn show(
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(sha256): ApiPath<String>,
) -> Result<Json<FileAnswer>, ApiError> {
    check_uploader(&caller)?;
    let state = records_port.file_state(parse_digest(&sha256)?).await?;
    let not_found =
        || ApiError::new(codes::UNKNOWN_FILE, format!("this node has no file {sha256}"));
    state.map(|state| Json(state.into())).ok_or_else(not_found)
}

/// The size of the file to which a chunk belongs.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChunkParams {
    /// Size of the whole file in bytes.
    bytes: u64,
}

/// Uploads one chunk of a file that belongs to a record or table of the caller's member.
///
/// A chunk has 262,144 bytes; the last chunk has the remaining bytes. Send the chunks in order. The
/// operation is idempotent: a chunk that is already stored changes nothing. Requires the role
/// `analyst`, `annotator`, `inspector`, `officer` or `supervisor`.
#[utoipa::path(
    put, path = "/v1/files/{sha256}/{chunk}", operation_id = "add_chunk", tag = "records",
    params(
        ("sha256" = String, Path, description = "SHA-256 of the whole file, 64 hexadecimal characters"),
        ("chunk" = u32, Path, description = "Chunk number, starting at 0"),
        ChunkParams,
    ),
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, description = "The upload status after this chunk", body = FileAnswer)),
)]
pub(crate) async fn add(
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath((sha256, chunk)): ApiPath<(String, u32)>,
    ApiQuery(params): ApiQuery<ChunkParams>,
    ApiBytes(content): ApiBytes,
) -> Result<Json<FileAnswer>, ApiError> {
    check_uploader(&caller)?;
    let digest = parse_digest(&sha256)?;
    let state = records_port.add_chunk(digest, params.bytes, chunk, content.into()).await?;
    let mut answer = FileAnswer::from(state);
    if answer.complete {
        let warnings = records_port.upload_warnings(digest).await?;
        answer.warnings.extend(warnings.into_iter().map(FaultAnswer::from));
    }
    Ok(Json(answer))
}

/// Selects the owner of a record.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct OwnerParams {
    /// Id of the member that owns the record. Default: the caller's member.
    pub(super) member: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReadParams {
    /// Id of the member that owns the record. Default: the caller's member.
    member: Option<String>,
    /// Whether the file is read for a training set. The owner sees the read as training if the
    /// caller has the role `analyst`, and an agreement shares the record's files for
    /// `risk-model-training`.
    #[serde(default)]
    training: bool,
}

/// Downloads one chunk of a file that a record lists.
///
/// A chunk has 262,144 bytes; the last chunk has the remaining bytes. If the node does not have the
/// data yet, the node fetches the data from the record's owner, and you must request the chunks in
/// order. Verify the complete file against its digest.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}/files/{sha256}/{chunk}", operation_id = "read_chunk", tag = "records",
    params(
        ("type" = String, Path, description = "Record type, such as `reference-data` or `control-result`"),
        ("id" = String, Path, description = "Id of the record"),
        ("sha256" = String, Path, description = "SHA-256 of the file, 64 hexadecimal characters"),
        ("chunk" = u32, Path, description = "Chunk number, starting at 0"),
        ReadParams,
    ),
    responses((status = 200, description = "The chunk", body = Vec<u8>, content_type = "application/octet-stream")),
)]
pub(crate) async fn read(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id, sha256, chunk)): ApiPath<(String, String, String, u32)>,
    ApiQuery(params): ApiQuery<ReadParams>,
) -> Result<impl IntoResponse, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    check_reader(&caller, record_type)?;
    let owner = params.member.unwrap_or_else(|| state.node.member());
    let audit_params = json!({
        "type": record_type.name(), "id": id.to_string(), "member": owner, "file": sha256, "chunk": chunk,
    });
    let record = RecordRef { owner, record_type, id };
    let digest = parse_digest(&sha256)?;
    let content = state.records.chunk(record.clone(), digest, chunk).await?;
    audit.record(audit_params, None, 1)?;
    let file_read =
        FileRead { account: caller.name().to_owned(), record: record.clone(), file: digest };
    // Report one read for each download. Chunk 0 starts a download. A client can also start in the
    // middle, so any other chunk starts a download too, unless this account is already downloading
    // the file.
    if chunk == 0 || !state.files_read.is_in_progress(&file_read) {
        let read_context =
            if params.training { caller.training_context() } else { caller.read_context() };
        state.records.report_reads(read_context, Content::Attachment, vec![record]).await?;
    }
    state.files_read.record_chunk_read(file_read);
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], content))
}
