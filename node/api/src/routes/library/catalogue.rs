//! The gallery, the library report and the tables of labels.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_library::{
    LabelTable, LabelTables, LibraryReport, ReviewState, ScanFilter, ScanOrder, ScanPage,
    is_hs_code,
};
use precinto_ports::LoadProgress;
use precinto_protocol::records::Category;
use precinto_records::RecordType::ReferenceData;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiQuery,
    routes::{
        common::fields::read_limit,
        filters::{check_known, check_member},
        records::{check_reader, search::parse_parameter},
    },
    state::AppState,
};

/// Maximum length of a filter value, in bytes. It must fit a scanner's maker and model, which can
/// have 500 characters each.
const MAX_FILTER_BYTES: usize = 4096;

/// The filters and pagination of the scan list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ScanParams {
    /// Id of the member that owns the scan.
    member: Option<String>,
    /// Origin of the images: `real`, `staged` or `synthetic`.
    nature: Option<String>,
    /// Category of an irregularity, such as `narcotics`; `none` for scans that are known to be
    /// clean, and `unknown` for scans that have no category but are not known to be clean.
    threat: Option<String>,
    /// Label of an annotation that was not rejected, spelled as in this list's results. If the
    /// label is in neither the member's own label tables nor the common ones, it matches a label
    /// with the same code in any table.
    label: Option<String>,
    /// Maker and model of the scanner, spelled as in the library report.
    scanner: Option<String>,
    /// Progress of the annotation.
    #[param(inline)]
    review: Option<ReviewState>,
    /// Text to find in the owner's reference, ignoring letter case. For this member's scans, the
    /// original file name is searched too.
    reference: Option<String>,
    /// Whether the caller has annotated the scan. Stating that the scan shows nothing counts as
    /// annotating it.
    answered: Option<bool>,
    /// Id of the control result to which the owner has linked the scan.
    control_result: Option<String>,
    /// A chapter, heading or subheading of the Harmonized System that the scan or one of its
    /// control results names.
    hs: Option<String>,
    /// Whether a control of the cargo found something that images can show, and no person has
    /// linked or dismissed that result.
    open_finding: Option<bool>,
    /// Whether the scan states a threat, although its annotators agreed that it shows nothing.
    unmarked_threat: Option<bool>,
    /// `captured` (the default) lists the newest capture first. `score` lists the highest score of
    /// a classifier first.
    order: Option<String>,
    /// Lists one random page of reviewed or adjudicated scans for practice, mostly clean ones. The
    /// value is the seed of the draw. A partner's scan needs an agreement with the purpose
    /// `operator-training`, and a licence other than `research`.
    practice: Option<u32>,
    /// Pagination cursor: `next` from the previous page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of scans.
#[derive(Serialize, ToSchema)]
pub(crate) struct ScansAnswer {
    #[serde(flatten)]
    content: ScanPage,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
}

/// Lists the X-ray scans that the caller's member may use.
///
/// The list has no images or shapes, and reports no read to the owners.
#[utoipa::path(
    get, path = "/v1/library/scans", operation_id = "list_scans", tag = "library", params(ScanParams),
    responses((status = 200, description = "One page of scans", body = ScansAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ScanParams>,
) -> Result<Json<ScansAnswer>, ApiError> {
    check_reader(&caller, ReferenceData)?;
    let ScanParams {
        member,
        nature,
        threat,
        label,
        scanner,
        review,
        reference,
        answered,
        control_result,
        hs,
        open_finding,
        unmarked_threat,
        order,
        practice,
        cursor,
        limit,
    } = params;
    if let Some(threat) = threat.as_deref().filter(|it| !["none", "unknown"].contains(it)) {
        parse_parameter::<Category>("threat", threat)?;
    }
    if hs.as_deref().is_some_and(|it| !is_hs_code(it)) {
        return Err(ApiError::parameter("hs", "must have 2, 4 or 6 digits, without points"));
    }
    let order = match (order.as_deref(), practice) {
        (None, Some(seed)) if cursor.is_none() => ScanOrder::Practice(seed.into()),
        (_, Some(_)) => {
            return Err(ApiError::parameter("practice", "cannot be combined with order or cursor"));
        }
        (None | Some("captured"), None) => ScanOrder::Captured,
        (Some("score"), None) => ScanOrder::Score,
        _ => return Err(ApiError::parameter("order", "must be captured or score")),
    };
    let text_filters =
        [("member", &member), ("label", &label), ("scanner", &scanner), ("reference", &reference)];
    for (name, text) in text_filters {
        if text.as_ref().is_some_and(|it| it.len() > MAX_FILTER_BYTES) {
            return Err(ApiError::parameter(name, format!("exceeds {MAX_FILTER_BYTES} bytes")));
        }
    }
    check_member(&*state.node, "member", member.as_deref()).await?;
    let tables = state.records.label_tables().await;
    if let Some(label) = &label {
        check_label(&state, &tables, label).await?;
    }
    let has_text_filter = label.is_some() || scanner.is_some() || reference.is_some();
    let mut audit_params =
        json!({ "member": member, "nature": nature, "threat": threat, "review": review });
    let nature = nature.map(|it| parse_parameter("nature", &it)).transpose()?;
    let after = cursor.map(|it| parse_parameter("cursor", &it)).transpose()?;
    let annotated_by =
        answered.map(|has_answered| (caller.pseudonym(&state.node.channel()), has_answered));
    let control_result =
        control_result.map(|it| parse_parameter("control_result", &it)).transpose()?;
    let filter = ScanFilter {
        member,
        nature,
        threat,
        label,
        scanner,
        review,
        reference,
        annotated_by,
        control_result,
        hs,
        open_finding,
        unmarked_threat,
        order,
        ..ScanFilter::default()
    };
    let page = state.library.scans(tables, filter, after, read_limit(limit)? as usize).await?;
    // The audit trail omits free-text filters, so record the ids of the results instead.
    if has_text_filter {
        audit_params["records"] = page.scans.iter().map(|it| it.id.as_str()).collect();
    }
    audit.record(audit_params, None, page.scans.len())?;
    Ok(Json(ScansAnswer { loading: state.loading_progress(page.indexing), content: page }))
}

/// Refuses a label that is in no published table and on no scan. If no table is published, labels
/// are free text, and none is refused.
async fn check_label(
    state: &AppState,
    tables: &Arc<LabelTables>,
    label: &str,
) -> Result<(), ApiError> {
    let mut known_labels: Vec<String> =
        tables.available_tables().into_iter().flat_map(|it| it.labels).collect();
    known_labels.sort_unstable();
    known_labels.dedup();
    let Err(unknown_label_error) =
        check_known("label", label, "in a published table of labels", &known_labels)
    else {
        return Ok(());
    };
    let filter = ScanFilter { label: Some(label.into()), ..ScanFilter::default() };
    let matching_scans = state.library.scans(tables.clone(), filter, None, 1).await?;
    if known_labels.is_empty() || matching_scans.indexing || matching_scans.total > 0 {
        Ok(())
    } else {
        Err(unknown_label_error)
    }
}

/// The threshold below which the report lists a label as a gap.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReportParams {
    /// The report marks a label as a gap if the member owns fewer than this many images with that
    /// label, and its partners have more than the member: 1 to 1000000, default 20.
    few: Option<u64>,
}

/// The report on the library.
#[derive(Serialize, ToSchema)]
pub(crate) struct ReportAnswer {
    #[serde(flatten)]
    content: LibraryReport,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
}

/// Counts the X-ray images that the caller's member may use.
#[utoipa::path(
    get, path = "/v1/library/report", operation_id = "library_report", tag = "library", params(ReportParams),
    responses((status = 200, description = "The report", body = ReportAnswer)),
)]
pub(crate) async fn report(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ReportParams>,
) -> Result<Json<ReportAnswer>, ApiError> {
    check_reader(&caller, ReferenceData)?;
    let gap_threshold = params.few.unwrap_or(20);
    if !(1..=1_000_000).contains(&gap_threshold) {
        return Err(ApiError::parameter("few", "must be between 1 and 1000000"));
    }
    let report = state.library.report(state.records.label_tables().await, gap_threshold).await?;
    audit.record(json!({}), None, None)?;
    Ok(Json(ReportAnswer { loading: state.loading_progress(report.indexing), content: report }))
}

/// The published tables of labels.
#[derive(Serialize, ToSchema)]
#[schema(as = LabelTables)]
pub(crate) struct LabelsAnswer {
    /// The member's own tables, then the common ones, then those of partners. The versions of each
    /// table are listed newest first.
    tables: Vec<LabelTable>,
}

/// Lists the label tables that a scan can use, with the meaning of each label.
#[utoipa::path(
    get, path = "/v1/library/labels", operation_id = "list_label_tables", tag = "library",
    responses((status = 200, description = "The tables whose files this node has", body = LabelsAnswer)),
)]
pub(crate) async fn labels(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<LabelsAnswer>, ApiError> {
    check_reader(&caller, ReferenceData)?;
    Ok(Json(LabelsAnswer { tables: state.records.label_tables().await.available_tables() }))
}
