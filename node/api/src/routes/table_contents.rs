//! The rows of a published table version, and the conversion of HS codes by a correlation table.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, RecordsPort, codes};
use precinto_protocol::{
    cbor,
    state::RecordLogEntry,
    tables::{CONTRACT, HistoryQuery, TableVersion},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    common::calls::query_contract,
    tables::{first_published_ms, read_owner},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam},
};

/// Maximum number of rows on a page, and of codes in a request.
const MAX_ITEMS: usize = 10_000;

/// Size limit of a response, in bytes. A page of rows ends early when it reaches the limit, and a
/// code conversion fails if it exceeds the limit.
const MAX_BYTES: usize = 4 << 20;

/// A version of a table.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub(crate) struct VersionPath {
    /// Owner of the table: a member id, or `common`.
    owner: String,
    /// The table's name.
    name: String,
    /// The version's number.
    number: u64,
}

impl VersionPath {
    /// Returns the version, with the time at which its file was first published.
    async fn find(&self, node: &dyn NodePort) -> Result<TableVersion, ApiError> {
        let VersionPath { owner, name, number } = self;
        let query = HistoryQuery { owner: read_owner(owner), name: name.clone(), from: *number };
        let (entries, _): (Vec<RecordLogEntry>, AsOf) =
            query_contract(node, (CONTRACT, "history"), &query, ConsistencyParam::default())
                .await?;
        let entry = entries.first().and_then(|it| cbor::decode::<TableVersion>(&it.payload).ok());
        // A version's number is the position of its publication in the table's history. The history
        // also holds withdrawals, and a withdrawal carries the number of an earlier version. If the
        // numbers differ, no version has the requested number.
        let version = entry.filter(|it| it.number == *number).ok_or_else(|| {
            ApiError::new(codes::UNKNOWN_TABLE, format!("{owner}/{name} has no version {number}"))
        })?;
        let published_ms = first_published_ms(node, (owner, name), version.edition.digest).await?;
        Ok(TableVersion { published_ms, ..version })
    }

    fn record_read(&self, audit: ReadAudit, results: usize) -> Result<(), ApiError> {
        let audit_params =
            json!({ "owner": self.owner, "table": self.name, "version": self.number });
        audit.record(audit_params, None, results)
    }
}

/// A page of rows.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RowsParams {
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 10,000, which is the default. A page also ends at 4 MiB.
    limit: Option<usize>,
}

/// A page of the rows of a table version.
#[derive(Serialize, ToSchema)]
pub(crate) struct TableRowsAnswer {
    /// The headings, which may be empty or repeated.
    columns: Vec<String>,
    /// Positions of the code columns, from 0. A correlation table has the older edition first.
    code_columns: Vec<usize>,
    /// The rows in the file's order, each with one text for each heading.
    rows: Vec<Vec<String>>,
    /// Zero-based indexes of the entries in `rows` that are subtitles or notes.
    remarks: Vec<usize>,
    /// Number of rows on all pages.
    total_rows: usize,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// Lists the rows of a table version.
///
/// The node parses the table's file, in any supported format, using the layout published with the
/// version. Reading a partner's table requires an agreement. An unreadable file is refused with
/// `bad-file` or `bad-rows`, and a file beyond the decoder's limits with `too-many-items`.
#[utoipa::path(
    get, path = "/v1/tables/{owner}/{name}/versions/{number}/rows", operation_id = "table_rows", tag = "tables",
    params(VersionPath, RowsParams),
    responses((status = 200, description = "One page of results", body = TableRowsAnswer)),
)]
pub(crate) async fn rows(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(path): ApiPath<VersionPath>,
    ApiQuery(page): ApiQuery<RowsParams>,
) -> Result<Json<TableRowsAnswer>, ApiError> {
    let bad_cursor =
        || ApiError::parameter("cursor", "must be the `next` value of the previous page");
    let first_row: usize = page.cursor.map_or(Ok(0), |it| it.parse()).map_err(|_| bad_cursor())?;
    let limit = page.limit.unwrap_or(MAX_ITEMS);
    if !(1..=MAX_ITEMS).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be from 1 to {MAX_ITEMS}")));
    }
    let contents =
        records_port.table_contents(caller.read_context(), path.find(&*node).await?).await?;
    if first_row > contents.row_count() {
        return Err(bad_cursor());
    }
    let mut rows = Vec::new();
    let mut response_bytes = 0;
    for row in contents.rows(first_row).take(limit) {
        response_bytes += row.iter().map(|it| json_size_bytes(it)).sum::<usize>();
        rows.push(row.into_iter().map(str::to_owned).collect());
        if response_bytes >= MAX_BYTES {
            break;
        }
    }
    path.record_read(audit, rows.len())?;
    let end_row = first_row + rows.len();
    let remarks = contents.remarks.iter().filter(|index| (first_row..end_row).contains(index));
    Ok(Json(TableRowsAnswer {
        columns: contents.headings.clone(),
        code_columns: contents.code_columns.clone(),
        rows,
        remarks: remarks.map(|index| index - first_row).collect(),
        total_rows: contents.row_count(),
        next: (end_row < contents.row_count()).then(|| end_row.to_string()),
    }))
}

/// Returns the size of a text in a JSON array, with its quotes and comma.
fn json_size_bytes(text: &str) -> usize {
    text.len() + 3
}

/// HS codes to convert.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CorrelateForm {
    /// Up to 10,000 codes, with or without dots, spaces and `ex`.
    #[schema(example = json!(["8525.80"]))]
    codes: Vec<String>,
    /// Year of the codes' edition.
    #[schema(example = 2017)]
    from: u16,
    /// Year of the edition to convert to, which may be the older one.
    #[schema(example = 2022)]
    to: u16,
}

/// Converted HS codes.
#[derive(Serialize, ToSchema)]
pub(crate) struct CorrelationAnswer {
    /// One result for each code of the request, in order.
    codes: Vec<CorrelatedCode>,
    /// Lines of the table that cannot be read. If there are any, the results may be incomplete.
    unread_lines: Vec<u64>,
}

/// A code and its replacements.
#[derive(Serialize, ToSchema)]
pub(crate) struct CorrelatedCode {
    /// The digits of the code.
    code: String,
    /// The corresponding codes in the other edition. Empty if the code was removed. Absent if the
    /// table does not list the code, which means that it is unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    became: Option<Vec<String>>,
}

/// Converts HS codes between two editions, using a version of a correlation table.
///
/// The request changes nothing. It fails with `bad-code` if a code is not understood. It fails with
/// `bad-codes` if the table does not list a code and has unreadable lines, because the code might
/// have changed.
#[utoipa::path(
    post, path = "/v1/tables/{owner}/{name}/versions/{number}/correlate", operation_id = "correlate_codes", tag = "tables",
    params(VersionPath), request_body = CorrelateForm,
    responses((status = 200, description = "The converted codes", body = CorrelationAnswer)),
)]
pub(crate) async fn correlate(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(path): ApiPath<VersionPath>,
    ApiJson(form): ApiJson<CorrelateForm>,
) -> Result<Json<CorrelationAnswer>, ApiError> {
    if form.codes.len() > MAX_ITEMS {
        return Err(ApiError::new(
            codes::TOO_MANY_ITEMS,
            format!("the request has more than {MAX_ITEMS} codes"),
        ));
    }
    let version = path.find(&*node).await?;
    let table =
        records_port.correlation(caller.read_context(), version, [form.from, form.to]).await?;
    // Write the audit entry before converting, because even an error about a code discloses a part
    // of the table.
    path.record_read(audit, form.codes.len())?;
    let mut converted_codes = Vec::new();
    let mut response_bytes = 0;
    for text in &form.codes {
        let (code, became) = table
            .look_up(text)
            .map_err(|error| ApiError::new(error.code, error.message).with_hint(error.hint))?;
        response_bytes += became.into_iter().flatten().map(|it| json_size_bytes(it)).sum::<usize>();
        if response_bytes > MAX_BYTES {
            return Err(ApiError::new(
                codes::TOO_MANY_ITEMS,
                format!("the results exceed {} MiB", MAX_BYTES >> 20),
            ));
        }
        converted_codes
            .push(CorrelatedCode { code, became: became.map(|it| it.iter().cloned().collect()) });
    }
    Ok(Json(CorrelationAnswer { codes: converted_codes, unread_lines: table.unread.clone() }))
}
