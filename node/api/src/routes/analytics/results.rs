//! Lists the control results that may be used to train risk models.

use axum::{Json, extract::State};
use precinto_ports::{ReadContext, ResultsPage, ResultsQuery, TrainingResult, codes};
use precinto_protocol::agreements::{RecordRef, reading::Content};
use precinto_records::{Facts, RecordType};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiQuery,
    routes::{
        filters::{check_member, month_range},
        records::check_reader,
    },
    state::AppState,
};

/// Maximum number of results on a page.
const MAX_RESULTS: usize = 1000;

/// Selects a page of training data.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ResultsParams {
    /// Only the results of this member.
    member: Option<String>,
    /// First month of the controls, `YYYY-MM`, in the local time of each control.
    from: Option<String>,
    /// Last month of the controls, `YYYY-MM`.
    until: Option<String>,
    /// Pagination cursor: `next` from the previous page.
    cursor: Option<String>,
    /// Maximum page size: 1 to 1000, default 1000.
    limit: Option<usize>,
    /// `true`: omit the documents. No read is reported to the owners.
    #[serde(default)]
    outline: bool,
    /// Set to `true` if the client will store the results. The owners then see an ordinary read
    /// instead of a training read.
    #[serde(default)]
    export: bool,
}

/// A page of training data.
#[derive(Serialize, ToSchema)]
pub(crate) struct ResultsAnswer {
    /// The results, sorted by owner and id.
    results: Vec<ResultAnswer>,
    /// Value of `cursor` for the next page; absent on the last page. A short or empty page is not
    /// necessarily the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// The newest version of a control result that may be used for training.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct ResultAnswer {
    /// Id of the member that owns the result.
    member: String,
    /// Id of the record.
    id: String,
    /// Number of the version.
    version: u32,
    /// Commitment of the version.
    commitment: String,
    /// Ledger time of the version, Unix time in milliseconds.
    recorded_ms: u64,
    /// Month of the control, `YYYY-MM`. It is public, and decides which windows include the result.
    #[schema(example = "2026-03")]
    month: Option<String>,
    /// The agreement that allows training; absent if the caller's member owns the result.
    agreement: Option<String>,
    /// Whether the agreement shares only the controls that had a finding. Do not use such results
    /// to compute rates.
    findings_only: bool,
    /// The document without the fields that the agreement withholds; absent in an outline.
    #[schema(value_type = Option<Object>)]
    record: Option<Box<RawValue>>,
}

impl TryFrom<TrainingResult> for ResultAnswer {
    type Error = ApiError;

    fn try_from(result: TrainingResult) -> Result<ResultAnswer, ApiError> {
        let TrainingResult { version, agreement, findings_only, document } = result;
        let record = document.map(RawValue::from_string).transpose().map_err(|error| {
            ApiError::new(
                codes::INTERNAL,
                format!("failed to parse record {}: {error}", version.id),
            )
        })?;
        Ok(ResultAnswer {
            month: if let Facts::Control(it) = &version.facts {
                Some(it.month.to_string())
            } else {
                None
            },
            member: version.member,
            id: version.id.to_string(),
            version: version.number,
            commitment: version.commitment.to_hex(),
            recorded_ms: version.recorded_ms,
            agreement,
            findings_only,
            record,
        })
    }
}

/// Lists the control results that the caller's member may use to train risk models.
///
/// These are the member's own results, and partners' results while an agreement in force names the
/// purpose `risk-model-training`. Withdrawn results are left out. The owners see the reads as
/// training only if the caller has the role `analyst`.
#[utoipa::path(
    get, path = "/v1/analytics/results", operation_id = "list_training_results", tag = "analytics",
    params(ResultsParams),
    responses((status = 200, description = "One page of results", body = ResultsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ResultsParams>,
) -> Result<Json<ResultsAnswer>, ApiError> {
    let record_type = RecordType::ControlResult;
    check_reader(&caller, record_type)?;
    let ResultsParams { member, from, until, cursor, limit, outline, export } = params;
    let limit = limit.unwrap_or(MAX_RESULTS);
    if !(1..=MAX_RESULTS).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_RESULTS}")));
    }
    check_member(&*state.node, "member", member.as_deref()).await?;
    let months = month_range(from.as_deref(), until.as_deref())?;
    let mut audit_params = json!({ "member": member, "outline": outline, "export": export });
    for (name, month) in [("from", from), ("until", until)] {
        if let Some(month) = month {
            audit_params[name] = month.into();
        }
    }
    let query = ResultsQuery { member, months, after: cursor, limit, omits_documents: outline };
    let ResultsPage { results, next } = state.analytics.training_results(query).await?;
    audit.record(audit_params, None, results.len())?;
    let records_read = results.iter().filter(|it| it.document.is_some());
    let records_read = records_read.map(|it| (it.version.member.clone(), it.version.id));
    let records_read =
        records_read.map(|(owner, id)| RecordRef { owner, record_type, id }).collect();
    let reader = ReadContext { is_training: !export, ..caller.training_context() };
    state.records.report_reads(reader, Content::Document, records_read).await?;
    let results = results.into_iter().map(ResultAnswer::try_from).collect::<Result<_, _>>()?;
    Ok(Json(ResultsAnswer { results, next }))
}
