//! Routes for the import mappings that a member's accounts share.
//!
//! A mapping's constants can be personal data, so names and mappings appear only in request and
//! response bodies. The audit trail identifies a mapping only by its kind and version.

use axum::{Json, extract::State, http::request::Parts};
use precinto_import::Mapping;
use precinto_member::{
    audit::{Act, Kind},
    mappings::{MAX_NAME_CHARS, SavedMapping},
};
use precinto_ports::codes;
use precinto_register::Mention;
use precinto_tabular::Format;
use precinto_wire::mentions::MentioningMapping;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};
use tokio::task::spawn_blocking;
use utoipa::{IntoParams, ToSchema};

use super::imports::{check_importer, check_responsible_role};
use crate::{
    access::{auth::Caller, read_audit::new_action},
    error::{ApiError, Cause},
    http::extract::{ApiJson, ApiPath},
    state::AppState,
};

/// Maximum size of a mapping's JSON, in bytes: enough for a few thousand translated codes.
const MAX_JSON_BYTES: usize = 64 * 1024;

/// The kind of import.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub(crate) struct KindParam {
    /// The kind of import, as in `POST /v1/imports/{kind}`: for example `authorizations`,
    /// `declarations` or `control-result`.
    #[param(example = "authorizations")]
    kind: String,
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
    run_and_list_mappings(move || Ok(state.member.mappings.read(&kind))).await
}

/// Saves a mapping under a name.
///
/// The request fails with `not-newest` unless `follows` is the name's present version, or is absent
/// for a new name. A kind has up to 50 mappings. Only a preview checks the mapping's fields and
/// columns. A new mapping for records or declarations should have `stated_units: true`, and answer
/// the preview's `unit_questions`.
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
        state.member.mappings.replace(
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
        state.member.mappings.replace(&kind, name, Some(expected_version), None, write_audit_entry)
    })
    .await
}

/// Returns the mappings whose name, keys or values mention a person or a firm.
pub(super) async fn find_mentions(
    state: AppState,
    query: Mention,
) -> Result<Vec<MentioningMapping>, ApiError> {
    let search = move || {
        let mut matches = Vec::new();
        for kind in &state.member.mappings.kinds() {
            for SavedMapping { name, mapping, .. } in state.member.mappings.read(kind) {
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
    work: impl FnOnce() -> Result<Vec<SavedMapping>, ApiError> + Send + 'static,
) -> Result<Json<MappingsAnswer>, ApiError> {
    let task_result = spawn_blocking(work).await;
    let mappings =
        task_result.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))??;
    Ok(Json(MappingsAnswer { mappings }))
}

fn read_name(text: &str) -> Result<String, ApiError> {
    let name = text.trim();
    let cause = match name.chars().count() {
        0 => Some(Cause::Required),
        length if length > MAX_NAME_CHARS => Some(Cause::TooLong),
        // A name with a control character is refused too. `None` means only that the error has no
        // `Cause`.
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
