//! Scans with their reviews: one at a time, or all that may be used for training.

use axum::{Json, extract::State};
use precinto_library::{
    LabelTables, Labelling, ScanFinding, ScanLabels, ScanResults, ScanReview, ScanScore,
};
use precinto_ports::{RecordSearch, StoredRecord, codes};
use precinto_protocol::agreements::{Purpose, RecordRef, reading::Content};
use precinto_records::{
    Facts,
    RecordType::{ControlResult, ReferenceData},
    Terms,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::records::RecordAnswer,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    routes::{
        common::fields::read_limit,
        files::OwnerParams,
        records::{check_reader, read_id, report_reads, unknown_record},
    },
    state::AppState,
};

/// A reference-data record, and the comparison of its annotations.
#[derive(Serialize, ToSchema)]
pub(crate) struct ScanAnswer {
    record: RecordAnswer,
    review: ScanReview,
    labels: ScanLabels,
}

/// A scan, with what the node knows of its cargo.
#[derive(Serialize, ToSchema)]
pub(crate) struct ShownScan {
    #[serde(flatten)]
    scan: ScanAnswer,
    /// The findings of the cargo's controls that images can show. Empty unless the caller may read
    /// control results.
    findings: Vec<ScanFinding>,
    /// The HS codes of the scan, and the declared ones of its control results.
    hs: Vec<String>,
    /// A classifier's score of the member's own scan.
    #[serde(skip_serializing_if = "Option::is_none")]
    score: Option<ScanScore>,
}

/// Parses the document of a record; `Null` if the node does not hold the document.
pub(super) fn parse_document(stored: &StoredRecord) -> Result<Value, ApiError> {
    serde_json::from_str(stored.document.as_deref().unwrap_or("null")).map_err(|error| {
        ApiError::new(
            codes::INTERNAL,
            format!("failed to parse record {}: {error}", stored.version.id),
        )
    })
}

/// Runs a comparison of the shapes that annotators drew. It can take a second, so it runs outside
/// the threads that serve requests.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    let to_api_error =
        |error| ApiError::new(codes::INTERNAL, format!("failed to compare shapes: {error}"));
    tokio::task::spawn_blocking(work).await.map_err(to_api_error)?
}

fn scan_answer(
    stored: StoredRecord,
    results: &ScanResults,
    tables: &LabelTables,
) -> Result<ScanAnswer, ApiError> {
    let document = parse_document(&stored)?;
    let review = match &stored.version.facts {
        Facts::Reference(facts) => {
            ScanReview::from_partial_copy(&document, facts, &stored.withheld)
        }
        _ => ScanReview::of(&document),
    };
    let review = review.with_open_finding(results.is_open);
    let labelling = Labelling::of(&stored.version.member, &document, stored.filed_ms);
    let labels = tables.describe_scan_labels(&labelling, &document);
    Ok(ScanAnswer { review, labels, record: stored.try_into()? })
}

/// Returns the newest version of a scan, with its annotations grouped into objects.
///
/// Each control result among the findings is reported to its owner as a read.
#[utoipa::path(
    get, path = "/v1/library/scans/{id}", operation_id = "show_scan", tag = "library",
    params(("id" = String, Path, description = "Id of the record"), OwnerParams),
    responses((status = 200, description = "The scan", body = ShownScan)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
    ApiQuery(params): ApiQuery<OwnerParams>,
) -> Result<Json<ShownScan>, ApiError> {
    check_reader(&caller, ReferenceData)?;
    let id = read_id(&id)?;
    let owner = params.member.unwrap_or_else(|| state.node.member());
    let mut audit_params = json!({ "type": ReferenceData.name(), "id": id.to_string() });
    let stored =
        state.records.show(RecordRef { owner, record_type: ReferenceData, id }, None).await?;
    audit_params["member"] = stored.as_ref().map(|it| it.version.member.as_str()).into();
    let mut joined = state.library.join(Vec::from_iter(stored)).await?.pop();
    let findings = joined.as_mut().map(|(_, results, _)| std::mem::take(&mut results.findings));
    let findings = findings.filter(|_| caller.may_read(ControlResult)).unwrap_or_default();
    let shown_results = Vec::from_iter(findings.iter().filter_map(|finding| {
        let result = finding.result.as_ref()?;
        let id = result.id.parse().ok()?;
        Some(RecordRef { owner: result.member.clone(), record_type: ControlResult, id })
    }));
    if !shown_results.is_empty() {
        audit_params["records"] = shown_results.iter().map(|it| it.id.to_string()).collect();
    }
    audit.record(audit_params, None, usize::from(joined.is_some()))?;
    let (stored, results, score) = joined.ok_or_else(|| unknown_record(id))?;
    state.records.report_reads(caller.read_context(), Content::Document, shown_results).await?;
    report_reads(
        &*state.records,
        caller.read_context(),
        ReferenceData,
        std::slice::from_ref(&stored),
    )
    .await?;
    let tables = state.records.label_tables().await;
    let hs = Vec::from_iter(results.hs.iter().cloned());
    let scan = run_blocking(move || scan_answer(stored, &results, &tables)).await?;
    Ok(Json(ShownScan { scan, findings, hs, score }))
}

/// Selects a page of training data.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TrainingParams {
    /// Pagination cursor: `next` from the previous page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of the reference data that is shared for training.
#[derive(Serialize, ToSchema)]
pub(crate) struct TrainingScans {
    /// The records, the newest capture first.
    scans: Vec<ScanAnswer>,
    /// The page's scans that have an open finding. A model must not learn from them, because they
    /// may show a threat that nobody has marked.
    with_open_findings: Vec<ScanAnswer>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be short or empty
    /// although more results follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// Number of partners' records that this page omits because they are not shared for training.
    excluded: u64,
}

/// Lists the reference data that the caller's member owns, or receives for `risk-model-training`.
///
/// Withdrawn records and withheld fields are left out. The client must still select by licence,
/// review state and the meanings of the labels. Each read is reported to the record's owner. If the
/// caller has the role `analyst`, it is reported as a read for training.
#[utoipa::path(
    get, path = "/v1/library/training", operation_id = "list_training_scans", tag = "library", params(TrainingParams),
    responses((status = 200, description = "One page of records", body = TrainingScans)),
)]
pub(crate) async fn training(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<TrainingParams>,
) -> Result<Json<TrainingScans>, ApiError> {
    check_reader(&caller, ReferenceData)?;
    let search = RecordSearch {
        terms: Terms::default(),
        from_ms: 0,
        until_ms: u64::MAX,
        limit: read_limit(params.limit)? as usize,
        after: params.cursor,
        purpose: Some(Purpose::RiskModels),
        changed_since: None,
        oldest_first: false,
        includes_withdrawn: false,
    };
    let page = state.records.find(ReferenceData, search).await?;
    audit.record(json!({ "type": ReferenceData.name() }), None, page.records.len())?;
    report_reads(&*state.records, caller.training_context(), ReferenceData, &page.records).await?;
    let tables = state.records.label_tables().await;
    let joined = state.library.join(page.records).await?.into_iter();
    let answers =
        move || joined.map(|(it, results, _)| scan_answer(it, &results, &tables)).collect();
    let answers: Vec<ScanAnswer> = run_blocking(answers).await?;
    let (with_open_findings, scans) = answers.into_iter().partition(|it| it.review.open_finding);
    Ok(Json(TrainingScans {
        scans,
        with_open_findings,
        next: page.next,
        excluded: page.excluded_count,
    }))
}
