//! Import mappings that the accounts of a node share. They never leave the node, except in its
//! backups.
//!
//! Each kind of import has one file. A mapping's constants can be personal data, so names and
//! mappings appear only in request and response bodies. The audit trail identifies a mapping only
//! by its kind and version.

use std::{fs::DirBuilder, os::unix::fs::DirBuilderExt, path::PathBuf};

use axum::{Json, extract::State, http::request::Parts};
use parking_lot::Mutex;
use precinto_import::Mapping;
use precinto_register::Mention;
use precinto_tabular::Format;
use precinto_wire::mentions::MentioningMapping;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};
use tokio::task::spawn_blocking;
use utoipa::{IntoParams, ToSchema};

use super::imports::{check_importer, check_responsible_role};
use crate::{
    access::{
        audit::{Act, Kind},
        auth::Caller,
        read_audit::new_action,
    },
    clock::now_ms,
    codes,
    error::{ApiError, Cause},
    http::extract::{ApiJson, ApiPath},
    json_file,
    state::AppState,
};

/// Maximum mappings for one kind of import. Together with [`MAX_JSON_BYTES`], this limits a list
/// response to about 3 MiB.
const MAX_MAPPINGS: usize = 50;

/// Maximum size of a mapping's JSON, in bytes: enough for a few thousand translated codes.
const MAX_JSON_BYTES: usize = 64 * 1024;

/// Maximum length of a mapping's name, in characters.
const MAX_NAME_CHARS: usize = 80;

/// The kind of import.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub(crate) struct KindParam {
    /// The kind of import, as in `POST /v1/imports/{kind}`: for example `authorizations`,
    /// `declarations` or `control-result`.
    #[param(example = "authorizations")]
    kind: String,
}

/// A saved mapping.
#[derive(Serialize, Deserialize, ToSchema)]
struct SavedMapping {
    /// Name of the mapping.
    name: String,
    /// Version of the mapping. Version numbers are unique within each kind of import.
    version: u64,
    /// The mapping as it was sent.
    #[schema(value_type = Object)]
    mapping: Box<RawValue>,
    /// The account that saved this version.
    saved_by: String,
    /// Time of the save by the node's clock, Unix time in milliseconds.
    saved_ms: u64,
}

/// The saved mappings of one kind of import.
#[derive(Serialize, ToSchema)]
pub(crate) struct MappingsAnswer {
    /// The mappings, sorted by the code points of their names.
    mappings: Vec<SavedMapping>,
}

/// A mapping to save.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SaveMappingForm {
    /// Name of the mapping: one line of 1 to 80 characters. Spaces at its ends are removed.
    name: String,
    /// The mapping, as in a preview. Its JSON has at most 64 KiB.
    #[schema(value_type = Object)]
    mapping: Box<RawValue>,
    /// The version that this one replaces. Omit for a new name.
    follows: Option<u64>,
}

/// A mapping to delete.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DeleteMappingForm {
    /// Name of the mapping.
    name: String,
    /// The mapping's present version.
    follows: u64,
}

/// Lists the saved mappings of a kind of import.
///
/// All accounts that may make this import share the mappings.
#[utoipa::path(
    get, path = "/v1/mappings/{kind}", operation_id = "list_mappings", tag = "imports", params(KindParam),
    responses((status = 200, description = "The saved mappings", body = MappingsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(KindParam { kind }): ApiPath<KindParam>,
) -> Result<Json<MappingsAnswer>, ApiError> {
    check_importer(&kind, &caller)?;
    run_and_list_mappings(move || state.mappings.read(&kind)).await
}

/// Saves a mapping under a name.
///
/// The request fails with `not-newest` unless `follows` is the name's present version, or is absent
/// for a new name. A kind has up to 50 mappings. Only a preview checks the mapping's fields and
/// columns.
///
/// Requires a role that is responsible for the import: `analyst`, `officer` or `inspector` for
/// `declarations`, `officer` or `inspector` for `entries`, and otherwise the role of the import.
/// The audit trail records the change.
#[utoipa::path(
    post, path = "/v1/mappings/{kind}", operation_id = "save_mapping", tag = "imports", params(KindParam),
    request_body = SaveMappingForm,
    responses((status = 200, description = "The saved mappings after the change", body = MappingsAnswer)),
)]
pub(crate) async fn save(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(KindParam { kind }): ApiPath<KindParam>,
    parts: Parts,
    ApiJson(form): ApiJson<SaveMappingForm>,
) -> Result<Json<MappingsAnswer>, ApiError> {
    check_responsible_role(&kind, &caller)?;
    let name = read_name(&form.name)?;
    check_mapping(form.mapping.get())?;
    let mapping_and_author = (form.mapping, caller.name().to_owned());
    let expected_version = form.follows;
    let write_audit_entry = audit_writer(&state, &parts, &caller);
    run_and_list_mappings(move || {
        state.mappings.replace(
            &kind,
            name,
            expected_version,
            Some(mapping_and_author),
            write_audit_entry,
        )
    })
    .await
}

/// Deletes a saved mapping.
///
/// The request fails with `not-newest` unless `follows` is the mapping's present version. Requires
/// the same role as saving. The audit trail records the change.
#[utoipa::path(
    post, path = "/v1/mappings/{kind}/delete", operation_id = "delete_mapping", tag = "imports", params(KindParam),
    request_body = DeleteMappingForm,
    responses((status = 200, description = "The remaining mappings", body = MappingsAnswer)),
)]
pub(crate) async fn delete(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(KindParam { kind }): ApiPath<KindParam>,
    parts: Parts,
    ApiJson(form): ApiJson<DeleteMappingForm>,
) -> Result<Json<MappingsAnswer>, ApiError> {
    check_responsible_role(&kind, &caller)?;
    let name = read_name(&form.name)?;
    let expected_version = form.follows;
    let write_audit_entry = audit_writer(&state, &parts, &caller);
    run_and_list_mappings(move || {
        state.mappings.replace(&kind, name, Some(expected_version), None, write_audit_entry)
    })
    .await
}

/// Returns the mappings whose name, keys or values mention a person or a firm.
pub(super) async fn find_mentions(
    state: AppState,
    query: Mention,
) -> Result<Vec<MentioningMapping>, ApiError> {
    let search = move || {
        let directory = &state.mappings.directory;
        let mut matches = Vec::new();
        let to_api_error = |error| json_file::report_failure(directory, &error);
        if !directory.try_exists().map_err(to_api_error)? {
            return Ok(matches);
        }
        for file in directory.read_dir().map_err(to_api_error)? {
            let file = file.map_err(to_api_error)?.file_name();
            let Some(kind) = file.to_str().and_then(|it| it.strip_suffix(".json")) else {
                continue;
            };
            for SavedMapping { name, mapping, .. } in state.mappings.read(kind)?.mappings {
                if !query
                    .matching_pointers(&json!([name, objects_to_lists(json!(mapping))]))
                    .is_empty()
                {
                    matches.push(MentioningMapping { kind: kind.into(), name });
                }
            }
        }
        Ok(matches)
    };
    spawn_blocking(search)
        .await
        .map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?
}

/// Turns each object into a list of its keys and values, so that a search also covers the keys. The
/// keys of a code translation are texts from an import file.
fn objects_to_lists(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .into_iter()
            .flat_map(|(key, value)| [key.into(), objects_to_lists(value)])
            .collect(),
        Value::Array(items) => items.into_iter().map(objects_to_lists).collect(),
        other => other,
    }
}

/// Returns the function that writes the request's line into the audit trail.
fn audit_writer(
    state: &AppState,
    parts: &Parts,
    caller: &Caller,
) -> impl FnOnce(Value) -> Result<(), ApiError> + use<> {
    let trail = state.trail.clone();
    let act = new_action(parts, caller, Kind::Account);
    move |details| Ok(trail.record(Act { asked: details, ..act })?)
}

async fn run_and_list_mappings(
    work: impl FnOnce() -> Result<MappingsFile, ApiError> + Send + 'static,
) -> Result<Json<MappingsAnswer>, ApiError> {
    let task_result = spawn_blocking(work).await;
    let stored =
        task_result.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))??;
    Ok(Json(MappingsAnswer { mappings: stored.mappings }))
}

fn read_name(text: &str) -> Result<String, ApiError> {
    let name = text.trim();
    let cause = match name.chars().count() {
        0 => Some(Cause::Required),
        length if length > MAX_NAME_CHARS => Some(Cause::TooLong),
        _ if name.contains(char::is_control) => None,
        _ => return Ok(name.to_owned()),
    };
    let rule = format!("must be one line of 1 to {MAX_NAME_CHARS} characters");
    Err(ApiError::field("name", rule).with_cause(cause))
}

/// Validates a mapping as far as that is possible without an import file.
fn check_mapping(json: &str) -> Result<(), ApiError> {
    if json.len() > MAX_JSON_BYTES {
        let rule = format!("exceeds {} KiB; keep it in a mapping file", MAX_JSON_BYTES >> 10);
        return Err(ApiError::field("mapping", rule).with_cause(Cause::TooLong));
    }
    // Require an object explicitly, because serde would also deserialize a struct from an array.
    if !json.starts_with('{') {
        return Err(ApiError::field("mapping", "expected an object"));
    }
    let mapping: Mapping =
        serde_json::from_str(json).map_err(|error| ApiError::field("mapping", error))?;
    let checked = mapping.options().and_then(|_| mapping.spelling(Format::default()));
    checked.map(drop).map_err(|error| ApiError::field("mapping", error.message))
}

/// The content of the file that holds the mappings for one kind of import.
#[derive(Default, Serialize, Deserialize)]
struct MappingsFile {
    /// The last version number that was assigned. Numbers are never reused, even when a mapping is
    /// deleted and then created again.
    version: u64,
    mappings: Vec<SavedMapping>,
}

/// The saved mappings of one channel. A `kind` becomes a file name, so [`check_importer`] or
/// [`check_responsible_role`] must have accepted it.
pub(crate) struct Mappings {
    directory: PathBuf,
    /// Held from reading a file to replacing it.
    change_lock: Mutex<()>,
}

impl Mappings {
    pub(crate) fn new(directory: PathBuf) -> Mappings {
        Mappings { directory, change_lock: Mutex::default() }
    }

    fn path(&self, kind: &str) -> PathBuf {
        self.directory.join(format!("{kind}.json"))
    }

    fn read(&self, kind: &str) -> Result<MappingsFile, ApiError> {
        let path = self.path(kind);
        Ok(json_file::read(&path)
            .map_err(|it| json_file::report_failure(&path, &it))?
            .unwrap_or_default())
    }

    /// Replaces the mapping `name`, whose current version must equal `expected_version`. `new` is
    /// the new mapping and its author, or `None` to delete the mapping. The change is stored only
    /// after `write_audit_entry` succeeds.
    fn replace(
        &self,
        kind: &str,
        name: String,
        expected_version: Option<u64>,
        new: Option<(Box<RawValue>, String)>,
        write_audit_entry: impl FnOnce(Value) -> Result<(), ApiError>,
    ) -> Result<MappingsFile, ApiError> {
        let _guard = self.change_lock.lock();
        let mut stored = self.read(kind)?;
        let current = stored.mappings.iter().find(|it| it.name == name);
        if current.map(|it| it.version) != expected_version {
            let detail = match current {
                Some(saved) => {
                    format!("{} saved version {} of this mapping", saved.saved_by, saved.version)
                }
                None => "no mapping has this name any more".to_owned(),
            };
            let hint = "List the mappings again, and name the present version in `follows`, or choose another name.";
            return Err(ApiError::new("not-newest", detail).with_hint(hint));
        }
        let mut audit_details = json!({ "kind": kind });
        if let Some(saved) = current {
            audit_details["replaces"] =
                json!({ "version": saved.version, "saved_by": saved.saved_by });
        }
        stored.mappings.retain(|saved| saved.name != name);
        if let Some((mapping, saved_by)) = new {
            if stored.mappings.len() >= MAX_MAPPINGS {
                let detail = format!("this kind of import already has {MAX_MAPPINGS} mappings");
                let hint = "Delete a mapping that is no longer used.";
                return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail).with_hint(hint));
            }
            stored.version += 1;
            audit_details["version"] = stored.version.into();
            let version = stored.version;
            let saved_ms = now_ms();
            stored.mappings.push(SavedMapping { name, version, mapping, saved_by, saved_ms });
            stored.mappings.sort_by(|one, other| one.name.cmp(&other.name));
        }
        write_audit_entry(audit_details)?;
        let path = self.path(kind);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.directory);
        let written = created.and_then(|()| json_file::write(&path, &stored));
        written.map_err(|it| json_file::report_failure(&path, &it))?;
        Ok(stored)
    }
}
