//! Annotation and adjudication of the member's own scans.

use axum::{Json, extract::State};
use precinto_library::{Decision, Drawn, EditError, LabelTableName};
use precinto_protocol::{agreements::RecordRef, statement::OnBehalf};
use precinto_records::RecordType::ReferenceData;
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::scans::{compute, document};
use crate::{
    access::auth::Caller,
    clock::now_rfc3339,
    codes,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    idempotency::change_records,
    model::WaitParams,
    ports::submission::Submission,
    routes::records::{
        authors,
        filing::{FilingAnswer, settle_one},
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
    /// The table of labels; required if the record names none.
    taxonomy: Option<LabelTableName>,
    /// The caller's shapes. An empty list beside another person's annotations states that the caller
    /// sees nothing.
    annotations: Vec<Drawn>,
}

/// Replaces the caller's annotations on a scan of the caller's member.
///
/// The node keeps the annotations of other people, computes agreement and consensus again, removes an
/// earlier adjudication, and files a new version. The error is `not-newest` if the record has changed
/// since `version`. Requires the role `annotator` or `officer`.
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
    let AnnotationsForm { version, taxonomy, annotations } = form;
    change(&state, &caller, (&id, version), &wait, move |document, person| {
        let author = hex::encode(person.pseudonym);
        precinto_library::annotate(document, &author, taxonomy.as_ref(), &annotations)
    })
    .await
}

/// A decision on every object on which the annotators disagree.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AdjudicationForm {
    /// Number of the version that the caller examined.
    version: u32,
    /// Ids of the annotations that hold, at most one for each object.
    #[serde(default)]
    accept: Vec<String>,
    /// Ids of annotations at whose place there is nothing; one id for each such object is enough.
    #[serde(default)]
    reject: Vec<String>,
    /// Reason for the decision, at most 500 characters.
    reason: Option<String>,
}

/// Decides the disagreements between the annotators of a scan of the caller's member.
///
/// The caller must not be the author of a disputed annotation. Requires the role `annotator` or `officer`.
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
    change(&state, &caller, (&id, form.version), &wait, move |document, person| {
        let decision = Decision {
            by: &hex::encode(person.pseudonym),
            role: person.role.name(),
            decided: &now_rfc3339(),
            accept: &form.accept,
            reject: &form.reject,
            reason: form.reason.as_deref(),
        };
        precinto_library::adjudicate(document, &decision)
    })
    .await
}

/// Files the result of `edit` on a version as the version that follows.
async fn change(
    state: &AppState,
    caller: &Caller,
    (id, version): (&str, u32),
    wait: &WaitParams,
    edit: impl FnOnce(&Value, OnBehalf) -> Result<Value, EditError> + Send + 'static,
) -> Result<Json<FilingAnswer>, ApiError> {
    let person = caller.acting_as_one_of(authors(ReferenceData), &state.node.channel())?;
    let (id, limit) = (read_id(id)?, wait.limit()?);
    let record = RecordRef { owner: state.node.member(), record_type: ReferenceData, id };
    let kept = state.records.show(record, Some(version)).await?;
    let kept = kept.filter(|it| it.document.is_some()).ok_or_else(|| unknown_record(id))?;
    let edited = compute(move || {
        let edited = edit(&document(&kept)?, person);
        edited.map_err(|error| ApiError::new(codes::INVALID_FIELD, error.to_string()))
    });
    let edited = Submission::new(ReferenceData, &edited.await?.to_string(), None, Some(version));
    let keeper = state.records.clone();
    let file = move |edited| async move { keeper.file(person, ReferenceData, edited, true).await };
    let filed = change_records(vec![edited], file).await.pop();
    let filed = filed.expect("the node returns one result for each document")?;
    settle_one(&*state.node, &filed, limit).await.map(Json)
}
