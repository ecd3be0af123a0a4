//! Annotation and adjudication of the member's own scans.

use axum::{Json, extract::State};
use precinto_library::{Decision, Drawn, EditError, LabelTableName, Labelling, Ruling, propose};
use precinto_member::{accounts::author_roles, clock::now_rfc3339};
use precinto_ports::{Submission, codes};
use precinto_protocol::{agreements::RecordRef, statement::OnBehalf};
use precinto_records::RecordType::ReferenceData;
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::scans::{parse_document, run_blocking};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    idempotency::change_records,
    model::WaitParams,
    routes::records::{
        filing::{FilingAnswer, await_filing},
        read_id, unknown_record,
    },
    state::AppState,
};

/// All annotations of the caller on one scan.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AnnotationsForm {
    /// Number of the version that the caller worked on.
    version: u32,
    /// The label table. Required if the request has shapes and the record has no table yet.
    /// Specifying a different table switches the scan to that table, but only if the other
    /// annotators' labels keep their meanings.
    taxonomy: Option<LabelTableName>,
    /// The caller's shapes. An empty list states that the caller sees nothing.
    annotations: Vec<Drawn>,
    /// Name and version of a program. With it, the shapes replace that program's proposals instead
    /// of the caller's answer. Proposals have no vote.
    tool: Option<String>,
}

/// Replaces the caller's annotations on a scan of the caller's member.
///
/// The node keeps the annotations of other people, recomputes agreement and consensus, and stores a
/// new version. An adjudicated scan takes no further answers, only proposals. The error is
/// `not-newest` if the record has changed since `version`. Requires the role `annotator` or
/// `officer`.
#[utoipa::path(
    put, path = "/v1/library/scans/{id}/annotations", operation_id = "annotate_scan", tag = "library",
    params(("id" = String, Path, description = "Id of the record"), WaitParams),
    request_body = AnnotationsForm,
    responses((status = 200, description = "The new version is filed, awaits four-eyes approval, or equals the newest one", body = FilingAnswer)),
)]
pub(crate) async fn annotate(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AnnotationsForm>,
) -> Result<Json<FilingAnswer>, ApiError> {
    let AnnotationsForm { version, taxonomy, annotations, tool } = form;
    let program = tool.clone().map(|name| Program { name, taxonomy: taxonomy.clone() });
    edit_scan(&state, &caller, (&id, version, program), &wait, move |document, person| {
        let author = hex::encode(person.pseudonym);
        match &tool {
            Some(tool) => propose(document, tool, taxonomy.as_ref(), &annotations),
            None => precinto_library::annotate(document, &author, taxonomy.as_ref(), &annotations),
        }
    })
    .await
}

/// An adjudicator's decision: the final shapes, or else a choice among the annotators' shapes.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AdjudicationForm {
    /// Number of the version that the caller examined.
    version: u32,
    /// All final shapes of the scan. An empty list states that there is nothing to mark. The shapes
    /// replace the caller's own annotations.
    annotations: Option<Vec<Drawn>>,
    /// The table of labels, as for annotations.
    taxonomy: Option<LabelTableName>,
    /// Without `annotations`: ids of the annotations that are correct. Specify at most one for each
    /// object on which the annotators disagree.
    #[serde(default)]
    accept: Vec<String>,
    /// Without `annotations`: ids of annotations that mark an object that does not exist. One id
    /// for each such object is enough.
    #[serde(default)]
    reject: Vec<String>,
    /// Reason for the decision, at most 500 characters.
    reason: Option<String>,
}

/// Decides what a scan of the caller's member shows.
///
/// Two other people must have annotated the scan. With `accept` and `reject`, the caller must not
/// be the author of a disputed annotation. Requires the role `annotator` or `officer`.
#[utoipa::path(
    post, path = "/v1/library/scans/{id}/adjudication", operation_id = "adjudicate_scan", tag = "library",
    params(("id" = String, Path, description = "Id of the record"), WaitParams),
    request_body = AdjudicationForm,
    responses((status = 200, description = "The new version is filed, or awaits four-eyes approval", body = FilingAnswer)),
)]
pub(crate) async fn adjudicate(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AdjudicationForm>,
) -> Result<Json<FilingAnswer>, ApiError> {
    if form.annotations.is_some() && !(form.accept.is_empty() && form.reject.is_empty()) {
        let detail = "annotations: cannot be combined with `accept` or `reject`";
        return Err(ApiError::new(codes::INVALID_FIELD, detail));
    }
    edit_scan(&state, &caller, (&id, form.version, None), &wait, move |document, person| {
        let choice = Ruling::Choice { accept: &form.accept, reject: &form.reject };
        let decision = Decision {
            adjudicator: &hex::encode(person.pseudonym),
            role: person.role.name(),
            decided_at: &now_rfc3339(),
            taxonomy: form.taxonomy.as_ref(),
            ruling: form.annotations.as_deref().map_or(choice, Ruling::Shapes),
            reason: form.reason.as_deref(),
        };
        precinto_library::adjudicate(document, &decision)
    })
    .await
}

/// A program that proposes shapes, and the table from which it takes its labels.
struct Program {
    name: String,
    taxonomy: Option<LabelTableName>,
}

/// Applies `edit` to a version of a scan, then stores and notarizes the result as the next version.
async fn edit_scan(
    state: &AppState,
    caller: &Caller,
    (id, version, program): (&str, u32, Option<Program>),
    wait: &WaitParams,
    edit: impl FnOnce(&Value, OnBehalf) -> Result<Value, EditError> + Send + 'static,
) -> Result<Json<FilingAnswer>, ApiError> {
    let person = caller.acting_as_one_of(author_roles(ReferenceData), &state.node.channel())?;
    let id = read_id(id)?;
    let wait_limit = wait.to_wait()?;
    let record = RecordRef { owner: state.node.member(), record_type: ReferenceData, id };
    let stored = state.records.show(record, Some(version)).await?;
    let stored = stored.filter(|it| it.document.is_some()).ok_or_else(|| unknown_record(id))?;
    let tables = state.records.label_tables().await;
    let edit_task = run_blocking(move || {
        let invalid = |detail| ApiError::new(codes::INVALID_FIELD, detail);
        let original = parse_document(&stored)?;
        let edited = edit(&original, person).map_err(|error| invalid(error.to_string()))?;
        let old_labelling = Labelling::of(&stored.version.member, &original, stored.filed_ms);
        // A scan's labels refer to the tables that were published by its filing time. The edited
        // version is not filed yet, so use the latest possible time, which admits every table.
        let new_labelling = Labelling::of(&stored.version.member, &edited, u64::MAX);
        // If the edit switches the scan to another label table, the others' labels must keep their
        // meanings. The caller's labels already refer to the new table.
        let author = hex::encode(person.pseudonym);
        let is_callers = |annotation: &Value| match &program {
            Some(program) => annotation["tool"] == program.name,
            None => annotation["author"] == author,
        };
        let check_labels = |earlier: &Labelling, of_caller: bool| {
            let annotations = edited["annotations"].as_array().into_iter().flatten();
            let annotations = annotations.filter(|it| is_callers(it) == of_caller);
            let labels = annotations.filter_map(|it| it["label"].as_str());
            let table_check = tables.check_meanings_preserved(earlier, &new_labelling, labels);
            table_check.map_err(|cause| invalid(format!("taxonomy: {cause}")))
        };
        check_labels(&old_labelling, false)?;
        // A program does not move people's labels, so its own must mean the same in their table.
        if let Some(taxonomy) = program.as_ref().and_then(|it| it.taxonomy.as_ref()) {
            let stated = json!({ "taxonomy": taxonomy });
            check_labels(&Labelling::of(&stored.version.member, &stated, u64::MAX), true)?;
        }
        Ok(edited)
    });
    let submission =
        Submission::new(ReferenceData, &edit_task.await?.to_string(), None, Some(version));
    let records_port = state.records.clone();
    let file_record = move |submissions| async move {
        records_port.file(person, ReferenceData, submissions, true).await
    };
    let filed = change_records(vec![submission], file_record).await.pop();
    let filed = filed.expect("the node returns one result for each document")?;
    await_filing(&*state.node, &filed, wait_limit).await.map(Json)
}
