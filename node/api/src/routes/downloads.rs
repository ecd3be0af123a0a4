//! Whole files of records, and previews of images.

use axum::{
    body::Body,
    extract::State,
    http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use futures::stream;
use precinto_library::{PreviewSize, WIDTHS};
use precinto_ports::codes;
use precinto_protocol::{
    agreements::{RecordRef, reading::Content},
    hash::Hash,
};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use super::{
    files::parse_digest,
    records::{check_reader, read_id, read_type},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    state::AppState,
};

/// The record's owner, and the size of an optional preview.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DownloadParams {
    /// Id of the member that owns the record. Default: the caller's member.
    member: Option<String>,
    /// Return a PNG preview of at most this width: 16 to 8192 pixels.
    width: Option<u32>,
    /// Bit depth of the preview; requires `width`. With 16, a 16-bit grey image keeps its values.
    /// With 8, the default, values are scaled from the record's `bit_depth` to 8 bits.
    depth: Option<u8>,
}

impl DownloadParams {
    fn preview_size(&self) -> Result<Option<PreviewSize>, ApiError> {
        match (self.width, self.depth) {
            (None, None) => Ok(None),
            (None, Some(_)) => Err(ApiError::parameter("depth", "requires width")),
            (Some(width), _) if !WIDTHS.contains(&width) => {
                let rule = format!("must be between {} and {}", WIDTHS.start(), WIDTHS.end());
                Err(ApiError::parameter("width", rule))
            }
            (Some(width), None | Some(8 | 16)) => {
                Ok(Some(PreviewSize { width, keeps_16_bits: self.depth == Some(16) }))
            }
            (Some(_), Some(_)) => Err(ApiError::parameter("depth", "must be 8 or 16")),
        }
    }
}

/// Downloads a whole file that a record lists, or a preview of a PNG, TIFF or JPEG image.
///
/// The node fetches a partner's file from its owner if necessary, and verifies the digest. If that
/// fails during a download, the response ends before `Content-Length`. The owner sees a preview as
/// a read of the file.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}/files/{sha256}", operation_id = "download_file", tag = "records",
    params(
        ("type" = String, Path, description = "Record type, such as `reference-data` or `control-result`"),
        ("id" = String, Path, description = "Id of the record"),
        ("sha256" = String, Path, description = "SHA-256 of the file, 64 hexadecimal characters"),
        DownloadParams,
    ),
    responses(
        (status = 200, description = "The file, or its preview", content(
            (Vec<u8> = "application/octet-stream"), (Vec<u8> = "image/png"),
        )),
    ),
)]
pub(crate) async fn download(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id, sha256)): ApiPath<(String, String, String)>,
    ApiQuery(params): ApiQuery<DownloadParams>,
) -> Result<Response, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    let file = parse_digest(&sha256)?;
    check_reader(&caller, record_type)?;
    let preview_size = params.preview_size()?;
    let width = params.width;
    let owner = params.member.unwrap_or_else(|| state.node.member());
    let audit_params = json!({
        "type": record_type.name(), "id": id.to_string(), "member": owner, "file": sha256, "width": width,
    });
    let record = RecordRef { owner, record_type, id };
    let response = match preview_size {
        None => stream_file(&state, record.clone(), file).await?,
        Some(size) => {
            let png = state.library.preview(record.clone(), file, size).await?;
            ([(CONTENT_TYPE, "image/png")], png).into_response()
        }
    };
    audit.record(audit_params, None, 1)?;
    state.records.report_reads(caller.read_context(), Content::Attachment, vec![record]).await?;
    // Sandbox the response: the file can come from a partner, so a browser must never execute it.
    Ok(([(CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'")], response).into_response())
}

/// Streams a file. The first chunk is read before the response begins, so that a failure can still
/// be reported with an HTTP error status.
async fn stream_file(
    state: &AppState,
    record: RecordRef,
    file: Hash,
) -> Result<Response, ApiError> {
    let records = state.records.clone();
    let first_chunk = records.chunk(record.clone(), file, 0).await?;
    let file_state = records.file_state(file).await?;
    let erased_error = || ApiError::new(codes::UNKNOWN_FILE, format!("the file {file} was erased"));
    let total_bytes = file_state.ok_or_else(erased_error)?.bytes;
    let chunks =
        stream::try_unfold((Some(first_chunk), 0, 0), move |(first_chunk, index, sent_bytes)| {
            let records = records.clone();
            let record = record.clone();
            async move {
                let content = match first_chunk {
                    _ if sent_bytes >= total_bytes => return Ok(None),
                    Some(content) => content,
                    None => records.chunk(record, file, index).await.map_err(|error| {
                        tracing::warn!(%file, %error, "failed to complete the download of a file");
                        error.to_string()
                    })?,
                };
                let next_state = (None, index + 1, sent_bytes + content.len() as u64);
                Ok::<_, String>(Some((content, next_state)))
            }
        });
    let headers = [
        (CONTENT_TYPE, "application/octet-stream".into()),
        (CONTENT_LENGTH, total_bytes.to_string()),
        (CONTENT_DISPOSITION, "attachment".into()),
    ];
    Ok((headers, Body::from_stream(chunks)).into_response())
}
