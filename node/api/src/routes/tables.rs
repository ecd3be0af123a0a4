//! Reference tables: which version was in force on a day.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    http::header,
    response::{IntoResponse, Response},
};
use precinto_import::tables::Layout;
use precinto_member::as_of::AsOfExt;
use precinto_ports::{NodePort, OfficerCall, ProofOf, RecordsPort, codes};
use precinto_protocol::{
    cbor,
    hash::Hash,
    identity::Role,
    tables::{
        COMMON, CONTRACT, DigestQuery, Edition, HISTORY, InForceQuery, ListQuery, Publish,
        TableKind, TablePage, TableVersion, VersionPage, VersionsQuery, Withdraw,
    },
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::common::{
    calls::{CommandResult, Submitted, query_contract, submit_and_wait},
    fields::{FieldError, check_text_length, date, hash, parse_enum, read_limit},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam, WaitParams},
    proofs::{self, ProofParam, Recipient},
    routes::read_time,
};

/// The owner name that paths use for a table that is common to all members.
const COMMON_NAME: &str = "common";

/// A table version to publish.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishForm {
    /// The table's name: 1 to 32 lower-case letters, digits and hyphens.
    #[schema(example = "hs")]
    name: String,
    /// Kind of table: `codes`, `nomenclature`, `duties`, `exchange-rates`, `controls`, `labels`,
    /// `schema` or `correlation`.
    #[schema(example = "nomenclature")]
    kind: String,
    /// Name that the table's maintainer uses for this version.
    #[schema(example = "2022")]
    label: String,
    /// First day on which the version is in force.
    #[schema(format = Date, example = "2022-01-01")]
    effective: String,
    /// SHA-256 of the file, 64 hexadecimal characters. The file itself is not sent.
    digest: String,
    /// Number of rows in the table; 0 if the table has no rows.
    #[serde(default)]
    rows: u32,
    /// Source of the data, and its licence. Pass the `source` that `POST /v1/imports/table`
    /// returns, which ends with the file's layout if the file needs one.
    #[serde(default)]
    source: String,
    /// Whether the table is common to all members. If so, another member's node must agree to the
    /// publication.
    #[serde(default)]
    common: bool,
}

/// Publishes a version of a reference table.
///
/// A table of the caller's member requires the role `officer`. A table that is common to all
/// members requires the role `supervisor`.
///
/// Upload the file first. Every node fetches a common table. A member's table is shared under
/// agreements, through a `reference-table` record. The node waits for the commit and then creates
/// that record, unless it already exists. If the response is 202, the record might not exist yet,
/// so repeat the request. The repeated request creates the record even if it fails with
/// `already-published`.
#[utoipa::path(
    post, path = "/v1/tables", operation_id = "publish_table", tag = "tables", params(WaitParams), request_body = PublishForm,
    responses(Submitted),
)]
pub(crate) async fn publish(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<PublishForm>,
) -> CommandResult {
    let officer = caller.acting_as(required_role(form.common), &node.channel())?;
    Layout::split(&form.source).map_err(|it| ApiError::field("source", it.message))?;
    let publish = Publish {
        name: check_text_length("name", &form.name)?.into(),
        kind: parse_enum::<TableKind>("kind", &form.kind)?,
        edition: Edition {
            label: check_text_length("label", &form.label)?.into(),
            effective: date("effective", &form.effective)?,
            digest: hash("digest", &form.digest)?,
            rows: form.rows,
            source: form.source,
        },
    };
    let call = build_call("publish", form.common, &publish);
    super::table_sharing::publish(
        (&*node, &*records_port),
        officer,
        &wait,
        (publish, form.common),
        call,
    )
    .await
}

/// A version that was published by mistake.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WithdrawTableForm {
    /// The table's name.
    name: String,
    /// The version's number.
    number: u64,
    /// Human-readable reason for the withdrawal.
    reason: String,
    /// Whether the table is common to all members.
    #[serde(default)]
    common: bool,
}

/// Withdraws a table version that was published by mistake.
///
/// The previous version applies again.
#[utoipa::path(
    post, path = "/v1/tables/withdraw", operation_id = "withdraw_table", tag = "tables", params(WaitParams), request_body = WithdrawTableForm,
    responses(Submitted),
)]
pub(crate) async fn withdraw(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithdrawTableForm>,
) -> CommandResult {
    let officer = caller.acting_as(required_role(form.common), &node.channel())?;
    let WithdrawTableForm { name, number, reason, common } = form;
    let withdraw = Withdraw { name: check_text_length("name", &name)?.into(), number, reason };
    submit_and_wait(&*node, officer, &wait, build_call("withdraw", common, &withdraw)).await
}

fn required_role(common: bool) -> Role {
    if common { Role::Supervisor } else { Role::Officer }
}

fn build_call(method: &str, common: bool, args: &impl minicbor::Encode<()>) -> OfficerCall {
    let method = if common { format!("{method}-common") } else { method.into() };
    OfficerCall { contract: CONTRACT.into(), method, args: cbor::encode(args) }
}

/// A version of a table.
#[derive(Serialize, ToSchema)]
pub(crate) struct TableVersionView {
    /// Version number within the table.
    number: u64,
    /// Name that the table's maintainer uses for this version.
    label: String,
    /// First day on which the version is in force.
    effective: String,
    /// SHA-256 of the file.
    digest: String,
    /// Number of rows in the table.
    rows: u32,
    /// Source of the data. It may end with the file's layout, as `layout={...}`.
    source: String,
    /// Time of publication, Unix time in milliseconds.
    published_ms: u64,
    /// Reason for the withdrawal, if the version was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawn: Option<String>,
}

impl From<TableVersion> for TableVersionView {
    fn from(version: TableVersion) -> TableVersionView {
        let Edition { label, effective, digest, rows, source } = version.edition;
        TableVersionView {
            number: version.number,
            label,
            effective: effective.to_string(),
            digest: digest.to_hex(),
            rows,
            source,
            published_ms: version.published_ms,
            withdrawn: version.withdrawn.map(|it| it.reason),
        }
    }
}

/// The date, the recorded time and the response format of a query for the version in force.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct InForceParams {
    /// Date on which the version is in force. Default: today.
    #[param(format = Date)]
    day: Option<String>,
    /// Recorded time: only data that the ledger had recorded by this time is used. Format: a date,
    /// an RFC 3339 time or Unix time in milliseconds. Default: now.
    known: Option<String>,
    /// Return a proof file, which contains the query and every publication and withdrawal of the
    /// table.
    #[param(inline)]
    proof: Option<ProofParam>,
}

/// Returns the version of a table that is in force on a date.
#[utoipa::path(
    get, path = "/v1/tables/{owner}/{name}", operation_id = "table_in_force", tag = "tables",
    params(
        ("owner" = String, Path, description = "Owner of the table: a member id, or `common`"),
        ("name" = String, Path, description = "The table's name"),
        InForceParams,
    ),
    responses(
        (status = 200, description = "The version, or a proof of the version", content(
            (TableVersionView = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn in_force(
    State(node): State<Arc<dyn NodePort>>,
    recipient: Recipient,
    ApiPath((owner, name)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<InForceParams>,
) -> Result<Response, ApiError> {
    let known = params.known.as_deref().map(read_time).transpose();
    let day = params
        .day
        .map(|day| date("day", &day))
        .transpose()
        .map_err(FieldError::into_parameter_error)?;
    let query = InForceQuery {
        owner: read_owner(&owner),
        name: name.clone(),
        day,
        known_ms: known.map_err(|rule| ApiError::parameter("known", rule))?,
    };
    if let Some(format) = params.proof {
        let InForceQuery { owner: owner_id, day, known_ms, .. } = query;
        let components = vec![HISTORY.to_vec(), owner_id.into(), name.clone().into()];
        let claims = vec![ProofOf::Records { contract: CONTRACT.into(), components }];
        let current_time_ms = AsOf::newest(&*node).await?.now_ms();
        let effective_ms = day.map(|it| it.end_ms() - 1).or(known_ms.map(|_| current_time_ms));
        let as_of = effective_ms.map(|effective_ms| precinto_protocol::aeo::AsOf {
            effective_ms,
            recorded_ms: known_ms.unwrap_or(u64::MAX),
        });
        let file_name = format!("table-{owner}-{name}");
        let subject = precinto_protocol::proof::question::Subject::Table { owner, name };
        return proofs::query_proof_response(
            &*node,
            (format, recipient),
            &file_name,
            proofs::ProofRequest { subject, as_of, claims, details: Vec::new() },
        )
        .await;
    }
    let consistency = ConsistencyParam::default();
    let (version_in_force, _): (Option<TableVersion>, AsOf) =
        query_contract(&*node, (CONTRACT, "in-force"), &query, consistency).await?;
    let unknown_table = || {
        let detail = format!("{owner} has no table {name:?} that is in force on that day");
        ApiError::new(codes::UNKNOWN_TABLE, detail)
    };
    let view = |version: TableVersion| Json(TableVersionView::from(version)).into_response();
    version_in_force.map(view).ok_or_else(unknown_table)
}

/// Downloads one chunk of the file of a published table version.
///
/// A chunk has 262,144 bytes; the last chunk has the remaining bytes, and a chunk after the last is
/// empty. Verify the complete file against its digest.
///
/// If the node lacks the data, it fetches the data on demand, and you must request the chunks in
/// order. A common table comes from other nodes. A member's table comes from the owner of a record
/// that describes the table.
#[utoipa::path(
    get, path = "/v1/tables/{owner}/{name}/files/{sha256}/{chunk}", operation_id = "read_table", tag = "tables",
    params(
        ("owner" = String, Path, description = "Owner of the table: a member id, or `common`"),
        ("name" = String, Path, description = "The table's name"),
        ("sha256" = String, Path, description = "SHA-256 of the version's file, 64 hexadecimal characters"),
        ("chunk" = u32, Path, description = "Chunk number, starting at 0"),
    ),
    responses((status = 200, description = "The chunk", body = Vec<u8>, content_type = "application/octet-stream")),
)]
pub(crate) async fn read(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((owner, name, sha256, chunk)): ApiPath<(String, String, String, u32)>,
) -> Result<impl IntoResponse, ApiError> {
    let digest = hash("sha256", &sha256).map_err(FieldError::into_parameter_error)?;
    let published_ms = first_published_ms(&*node, (&owner, &name), digest).await?;
    let content =
        records_port.published_chunk(caller.read_context(), digest, published_ms, chunk).await?;
    let audit_params =
        json!({ "owner": owner, "table": name, "file": digest.to_hex(), "chunk": chunk });
    audit.record(audit_params, None, 1)?;
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], content))
}

/// Returns the time at which the file with this `digest` was first published, in any table. Fails
/// if the file is not a version of the specified table.
pub(super) async fn first_published_ms(
    node: &dyn NodePort,
    (owner, name): (&str, &str),
    digest: Hash,
) -> Result<u64, ApiError> {
    /// Maximum number of publications to examine. This is the contract's largest page size.
    const MAX_PUBLICATIONS: u32 = 100;
    let query = DigestQuery { digest, after: Vec::new(), limit: MAX_PUBLICATIONS };
    let consistency = ConsistencyParam::default();
    let (publications, _): (VersionPage, AsOf) =
        query_contract(node, (CONTRACT, "digest"), &query, consistency).await?;
    let owner_id = read_owner(owner);
    if !publications.items.iter().any(|it| it.owner == owner_id && it.name == name) {
        let detail = format!("{digest} is not a version of {owner}/{name}");
        return Err(ApiError::new(codes::UNKNOWN_TABLE, detail));
    }
    Ok(publications.items.iter().map(|it| it.published_ms).min().unwrap_or(u64::MAX))
}

pub(super) fn read_owner(text: &str) -> String {
    if text == COMMON_NAME { COMMON.into() } else { text.into() }
}

/// The pagination of a list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct PageParams {
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

impl PageParams {
    fn cursor_and_limit(self) -> Result<(Vec<u8>, u32), ApiError> {
        let after = hex::decode(self.cursor.unwrap_or_default());
        let after = after.map_err(|_| {
            ApiError::parameter("cursor", "must be the `next` value of the previous page")
        })?;
        Ok((after, read_limit(self.limit)?))
    }
}

/// Versions of a table.
#[derive(Serialize, ToSchema)]
pub(crate) struct TableVersionsAnswer {
    /// The versions, including withdrawn ones, sorted by `effective` date, latest first.
    versions: Vec<TableVersionView>,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// Lists all versions of a table.
#[utoipa::path(
    get, path = "/v1/tables/{owner}/{name}/versions", operation_id = "table_versions", tag = "tables",
    params(
        ("owner" = String, Path, description = "Owner of the table: a member id, or `common`"),
        ("name" = String, Path, description = "The table's name"),
        PageParams,
    ),
    responses((status = 200, description = "One page of results", body = TableVersionsAnswer)),
)]
pub(crate) async fn versions(
    State(node): State<Arc<dyn NodePort>>,
    ApiPath((owner, name)): ApiPath<(String, String)>,
    ApiQuery(page): ApiQuery<PageParams>,
) -> Result<Json<TableVersionsAnswer>, ApiError> {
    let (after, limit) = page.cursor_and_limit()?;
    let query = VersionsQuery { owner: read_owner(&owner), name, after, limit };
    let consistency = ConsistencyParam::default();
    let (page, _): (VersionPage, AsOf) =
        query_contract(&*node, (CONTRACT, "versions"), &query, consistency).await?;
    let member = (query.owner != COMMON).then_some(owner.as_str());
    super::filters::check_member(&*node, "owner", member).await?;
    let versions = page.items.into_iter().map(TableVersionView::from).collect();
    Ok(Json(TableVersionsAnswer { versions, next: encode_cursor(&page.next) }))
}

fn encode_cursor(cursor: &[u8]) -> Option<String> {
    (!cursor.is_empty()).then(|| hex::encode(cursor))
}

/// A page of reference tables.
#[derive(Serialize, ToSchema)]
pub(crate) struct TablesAnswer {
    /// The tables, sorted by owner and name, with the common tables first.
    tables: Vec<TableView>,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// A reference table.
#[derive(Serialize, ToSchema)]
pub(crate) struct TableView {
    /// Id of the member that publishes the table, or `common`.
    owner: String,
    /// Name of the table.
    name: String,
    /// Kind of table: `codes`, `nomenclature`, `duties`, `exchange-rates`, `controls`, `labels`,
    /// `schema` or `correlation`.
    kind: &'static str,
    /// Time of the last publication, Unix time in milliseconds.
    changed_ms: u64,
}

/// Lists the reference tables of all members.
#[utoipa::path(
    get, path = "/v1/tables", operation_id = "list_tables", tag = "tables", params(PageParams),
    responses((status = 200, description = "One page of results", body = TablesAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(page): ApiQuery<PageParams>,
) -> Result<Json<TablesAnswer>, ApiError> {
    let (after, limit) = page.cursor_and_limit()?;
    let query = ListQuery { owner: None, after, limit };
    let consistency = ConsistencyParam::default();
    let (page, _): (TablePage, AsOf) =
        query_contract(&*node, (CONTRACT, "list"), &query, consistency).await?;
    let view = |table: precinto_protocol::tables::Table| TableView {
        owner: if table.owner == COMMON { COMMON_NAME.into() } else { table.owner },
        name: table.name,
        kind: table.kind.name(),
        changed_ms: table.changed_ms,
    };
    Ok(Json(TablesAnswer {
        tables: page.items.into_iter().map(view).collect(),
        next: encode_cursor(&page.next),
    }))
}
