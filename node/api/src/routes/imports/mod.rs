//! Previews of imports: the node reads an uploaded table as the CLI would, and changes nothing.

mod amounts;
mod answers;
mod authorizations;
mod declarations;
mod decoding;
mod draft;
mod entries;
mod names;
mod planner;
pub(crate) mod planning;
mod records;
mod survey;
mod table;
pub(crate) mod templates;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{FromRequest, Request, State},
    http::header,
    response::{IntoResponse, Response},
};
use base64ct::{Base64, Encoding};
use precinto_import::{
    Error, Mapping, aeo::Decision, declarations::Defaults, draft::Kind as DraftKind,
};
use precinto_protocol::identity::Role;
use precinto_records::{FILEABLE_TYPES, RecordType};
use serde::{Deserialize, Deserializer, de};
use serde_json::{json, value::RawValue};
use tokio::{sync::OwnedSemaphorePermit, task::spawn_blocking, time::timeout};
use utoipa::ToSchema;

pub(super) use self::answers::ImportProblemAnswer;
pub use self::decoding::ImportJob;
use precinto_member::accounts::author_roles;
use precinto_ports::codes;

use self::{answers::ImportPreviewAnswer, records::Checker, table::ImportTableForm};
use super::records::check_reader;
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::{ApiError, Cause},
    http::{
        extract::{ApiJson, ApiPath},
        limits::{MAX_IMPORT_BYTES, MAX_MAPPING_BYTES, PREVIEW_UPLOAD_TIMEOUT, PREVIEW_WAIT},
        middleware::preview_timed_out,
    },
    state::AppState,
};

/// A file to preview.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportForm {
    /// The file in base64, at most 32 MiB when decoded: CSV, TSV, XLSX, XLS, ODS, JSON or JSON
    /// Lines. For `authorizations`, also XML that follows the structure of the WCO's AEO Master
    /// Data. For `entries`, text or a workbook.
    #[schema(example = "Y29kZQpVWU1WRAo=")]
    file: String,
    /// Reading options and the source of each field, with the keys of a mapping file
    /// (docs/using/IMPORT.md). A reference table takes only `sheet`, `heading_row`, `encoding` and
    /// `separator`.
    #[schema(value_type = Option<Object>)]
    #[serde(default, deserialize_with = "bounded_mapping")]
    mapping: Option<Mapping>,
    /// For `authorizations`: accept Mexican RFCs (tax identifiers) whose check digit is wrong.
    #[serde(default)]
    accept_irregular_rfc: bool,
    /// For `authorizations`: apply the statuses of the list, with this reason class. A row whose
    /// status differs from the ledger then has a `status_change` in place of an error.
    statuses: Option<String>,
    /// For `authorizations`: let a row return to the terms of an earlier version.
    #[serde(default)]
    restore: bool,
    /// For `authorizations`: report differing terms and names, but return no request that amends
    /// them.
    #[serde(default)]
    no_amend: bool,
    /// For `authorizations`: how to treat a row that changes the first day of validity, but is
    /// not clearly a renewal. `renew` renews the authorization, and `correct` corrects a mistyped
    /// date. If omitted, such a row is a conflict.
    first_day: Option<String>,
    /// For `authorizations`: the reason class that the client passes to
    /// `POST /v1/aeo/authorizations/missing`. With this option, an authorization that was suspended
    /// because an earlier list lacked it is reinstated when a row lists it again.
    suspend_missing: Option<String>,
    /// For `authorizations`: the numbers of suspended authorizations to reinstate, although their
    /// rows have the error `status-undated`.
    #[serde(default)]
    reinstate: Vec<String>,
    /// For `authorizations`: the numbers of authorizations that stay suspended. Their rows are
    /// otherwise imported.
    #[serde(default)]
    keep_suspended: Vec<String>,
    /// For `authorizations` and records: also return the `draft` of a mapping that completes
    /// `mapping`.
    #[serde(default)]
    draft: bool,
    /// For `entries`: the heading of the column to read, or its position from 1. Default: the only
    /// or best column.
    column: Option<String>,
    /// For `entries`: maps `identifier`, `number`, `name` or `country` to the column that supplies
    /// it. An empty string skips that part. Default: the columns whose headings describe the same
    /// party as `column`.
    #[serde(default)]
    parts: BTreeMap<String, String>,
    /// For `entries`: the supply chain role to check. Without `column`, it chooses among several
    /// parties.
    role: Option<String>,
    /// Required for `table`: the table version that publishing the file would create.
    table: Option<ImportTableForm>,
    /// For `declarations`: the value of each field that no column supplies, such as `direction`,
    /// `transport_mode`, `hs_edition` or `exporter/scheme`. `currency` applies to every amount, and
    /// `operator_scheme` to every operator.
    #[schema(value_type = Option<std::collections::BTreeMap<String, String>>)]
    #[serde(default, deserialize_with = "bounded_mapping")]
    defaults: Option<Defaults>,
}

/// Deserializes a JSON value, but refuses one that is larger than [`MAX_MAPPING_BYTES`].
fn bounded_mapping<'de, D: Deserializer<'de>, T: de::DeserializeOwned>(
    mapping: D,
) -> Result<T, D::Error> {
    let text = Box::<RawValue>::deserialize(mapping)?;
    if text.get().len() > MAX_MAPPING_BYTES {
        return Err(de::Error::custom(format!(
            "the mapping exceeds {} MiB",
            MAX_MAPPING_BYTES >> 20
        )));
    }
    serde_json::from_str(text.get()).map_err(de::Error::custom)
}

#[derive(Clone, Copy)]
enum Kind {
    Authorizations,
    Records(RecordType),
    Declarations,
    Table,
    Entries,
}

impl Kind {
    fn read(text: &str) -> Result<Kind, ApiError> {
        match (text, FILEABLE_TYPES.into_iter().find(|it| it.name() == text)) {
            ("authorizations", _) => Ok(Kind::Authorizations),
            ("declarations", _) => Ok(Kind::Declarations),
            ("entries", _) => Ok(Kind::Entries),
            ("table", _) => Ok(Kind::Table),
            (_, Some(record_type)) => Ok(Kind::Records(record_type)),
            _ => {
                let known = FILEABLE_TYPES.map(RecordType::name).join(", ");
                let rule = format!(
                    "{text:?} is not one of authorizations, declarations, entries, table, {known}"
                );
                Err(ApiError::parameter("kind", rule))
            }
        }
    }

    /// Returns the kind of mapping that the node can draft (suggest) for this kind of import, if
    /// any.
    fn draft_kind(self) -> Option<DraftKind> {
        match self {
            Kind::Authorizations => Some(DraftKind::Authorizations),
            Kind::Records(record_type) => Some(DraftKind::Records(record_type)),
            _ => None,
        }
    }

    /// Refuses a caller who may not make this import.
    fn check_role(self, caller: &Caller) -> Result<(), ApiError> {
        match self {
            Kind::Declarations => check_reader(caller, RecordType::ControlResult),
            // Any caller may read entries: the result contains only data from the uploaded file.
            Kind::Entries => Ok(()),
            _ => require_any_role(caller, self.responsible_roles()),
        }
    }

    /// Returns the roles that are responsible for this kind of import. For declarations and
    /// entries, `check_role` admits more roles than these.
    fn responsible_roles(self) -> &'static [Role] {
        match self {
            Kind::Authorizations => &[Role::Officer],
            Kind::Records(record_type) => author_roles(record_type),
            Kind::Declarations => &[Role::Analyst, Role::Officer, Role::Inspector],
            Kind::Entries => &[Role::Officer, Role::Inspector],
            // Supervisors publish the tables that are common to all members.
            Kind::Table => &[Role::Officer, Role::Supervisor],
        }
    }
}

fn require_any_role(caller: &Caller, roles: &[Role]) -> Result<(), ApiError> {
    let role = roles.iter().find(|role| caller.roles().contains(role));
    caller.require(*role.unwrap_or(&roles[0]))
}

/// Refuses an unknown kind of import, and a caller who may not make this import.
pub(super) fn check_importer(kind: &str, caller: &Caller) -> Result<(), ApiError> {
    Kind::read(kind)?.check_role(caller)
}

/// Refuses an unknown kind of import, and a caller without a role that is responsible for this
/// kind.
pub(super) fn check_responsible_role(kind: &str, caller: &Caller) -> Result<(), ApiError> {
    require_any_role(caller, Kind::read(kind)?.responsible_roles())
}

/// A permit to run one preview. The node limits the number of concurrent previews.
pub(super) struct Slot(Arc<OwnedSemaphorePermit>);

impl Slot {
    pub(super) async fn take(state: &AppState) -> Result<Slot, ApiError> {
        match timeout(PREVIEW_WAIT, state.preview_slots.clone().acquire_owned()).await {
            Ok(Ok(permit)) => Ok(Slot(Arc::new(permit))),
            _ => {
                let detail = "the node is reading other files";
                Err(ApiError::new(codes::OVERLOADED, detail).retryable())
            }
        }
    }

    /// Waits for the body of a request, for a limited time.
    pub(super) async fn receive_body<T>(
        &self,
        body: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        timeout(PREVIEW_UPLOAD_TIMEOUT, body)
            .await
            .map_err(|_| preview_timed_out("the upload", PREVIEW_UPLOAD_TIMEOUT))?
    }

    /// Runs work on a blocking thread. The slot stays taken until the work ends, even if the
    /// request ends first.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let permit = self.0.clone();
        let task = spawn_blocking(move || {
            let _permit = permit;
            work()
        });
        task.await.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> ApiError {
        let cause = serde_json::from_value::<Cause>(error.code.into()).ok();
        ApiError::new(codes::BAD_FILE, error.to_string())
            .with_cause(cause)
            .with_hint(error.hint)
            .with_remedy(error.remedy)
    }
}

/// Reads a table and reports what an import would do.
///
/// The request changes nothing. To import, send each row's `request` to the batch of
/// authorizations, and file each `document`; control results are filed with `complete=true`. The
/// caller needs the role that the import needs. An unreadable file is refused with `bad-file`. A
/// file is refused with `too-many-items` if it has more than 200,000 rows, yields more than 128 MiB
/// of results, or needs too much memory or time.
///
/// The kind `declarations` converts a table for `POST /v1/analytics/score`, and needs the same role
/// as that route. The kind `entries` reads up to 10,000 rows of a manifest for
/// `POST /v1/aeo/check`, for any account.
#[utoipa::path(
    post, path = "/v1/imports/{kind}", operation_id = "preview_import", tag = "imports",
    params(("kind" = String, Path, description = "`authorizations`, `declarations`, `entries`, `table` (the file of a reference table), or a record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`", example = "authorizations")),
    request_body = ImportForm,
    responses((status = 200, description = "The columns and rows as the node understood them", body = ImportPreviewAnswer)),
)]
pub(crate) async fn preview(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(name): ApiPath<String>,
    request: Request,
) -> Result<Response, ApiError> {
    // Check the role and take a slot before reading the body, which is large.
    let kind = Kind::read(&name)?;
    kind.check_role(&caller)?;
    let slot = Slot::take(&state).await?;
    let ApiJson::<ImportForm>(form) =
        slot.receive_body(ApiJson::from_request(request, &state)).await?;
    let ImportForm {
        file,
        mapping,
        accept_irregular_rfc,
        statuses,
        restore,
        no_amend,
        first_day,
        suspend_missing,
        reinstate,
        keep_suspended,
        draft,
        column,
        parts,
        role,
        table,
        defaults,
    } = form;
    let mapping = mapping.unwrap_or_default();
    let defaults = defaults.unwrap_or_default();
    if !defaults.is_empty() && !matches!(kind, Kind::Declarations) {
        return Err(ApiError::field("defaults", "applies only to declarations"));
    }
    let authorization_options = [
        ("statuses", statuses.is_some()),
        ("restore", restore),
        ("no_amend", no_amend),
        ("first_day", first_day.is_some()),
        ("suspend_missing", suspend_missing.is_some()),
        ("reinstate", !reinstate.is_empty()),
        ("keep_suspended", !keep_suspended.is_empty()),
    ];
    if let Some((name, _)) = authorization_options
        .into_iter()
        .find(|(_, is_set)| *is_set && !matches!(kind, Kind::Authorizations))
    {
        return Err(ApiError::field(name, "applies only to authorizations"));
    }
    if draft && kind.draft_kind().is_none() {
        return Err(ApiError::field("draft", "applies only to authorizations and records"));
    }
    if (column.is_some() || !parts.is_empty()) && !matches!(kind, Kind::Entries) {
        return Err(ApiError::field("column", "applies only to entries"));
    }
    if role.is_some() && !matches!(kind, Kind::Entries) {
        return Err(ApiError::field("role", "applies only to entries"));
    }
    let options =
        planning::parse_options([statuses, suspend_missing, first_day], restore, no_amend)?;
    let file = slot.run(move || decode_file(&file)).await?;
    let audit_params = json!({ "kind": name, "bytes": file.len() });
    let checker = match kind {
        Kind::Records(record_type) => Some(Checker::new(&state, record_type)),
        _ => None,
    };
    let member = state.node.member();
    let job = ImportJob {
        kind: name,
        mapping,
        accept_irregular_rfc,
        column,
        parts,
        role,
        table,
        defaults,
        draft,
        member,
    };
    let (mut answer, mut rows, mut authorization_rows) =
        state.decoder.run(job, file, |child| decoding::receive(child, checker)).await?;
    planning::check_sender(&state, answer.sender.as_deref()).await?;
    if answer.problem.is_none() {
        let field_error = |field| move |rule: String| ApiError::field(field, rule);
        Decision::Reinstate
            .apply_to_rows(&mut authorization_rows, &reinstate)
            .map_err(field_error("reinstate"))?;
        Decision::KeepSuspended
            .apply_to_rows(&mut authorization_rows, &keep_suspended)
            .map_err(field_error("keep_suspended"))?;
    }
    planner::plan_all(&state, &caller, &authorization_rows, options, &mut rows).await?;
    if answer.problem.is_none() {
        answer.rows = rows.into_sorted();
    }
    audit.record(audit_params, None, answer.rows.len())?;
    let encode = move || {
        Ok(serde_json::to_vec(&answer)
            .expect("a preview serializes to JSON, because all its map keys are strings"))
    };
    let body = slot.run(encode).await?;
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

fn decode_file(text: &str) -> Result<Vec<u8>, ApiError> {
    let file = Base64::decode_vec(text).map_err(|_| ApiError::field("file", "is not base64"))?;
    if file.len() > MAX_IMPORT_BYTES {
        let detail = format!("the file exceeds {} MiB", MAX_IMPORT_BYTES >> 20);
        return Err(ApiError::new(codes::BODY_TOO_LARGE, detail).with_hint(answers::USE_CLI_HINT));
    }
    if file.is_empty() {
        let error = ApiError::new(codes::BAD_FILE, "the file is empty");
        return Err(error.with_cause(Cause::EmptyFile));
    }
    Ok(file)
}
