//! Counts of control results.

use axum::{Json, extract::State};
use precinto_ports::{ControlSummary, LoadProgress, SummaryScope};
use precinto_records::RecordType;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::check_reader;
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiQuery,
    routes::filters::{check_member, month_range},
    state::AppState,
};

/// The results to count.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SummaryParams {
    /// Only results that this member owns. Default: all members.
    member: Option<String>,
    /// First month of the controls, `YYYY-MM`, in the local time of each control.
    from: Option<String>,
    /// Last month of the controls, `YYYY-MM`.
    until: Option<String>,
    /// `false`: leave `hit_rates` empty. The node then does not have to load the hit rates, which
    /// it computes for scoring. Default: `true`.
    hit_rates: Option<bool>,
}

/// The counts of control results.
#[derive(Serialize, ToSchema)]
pub(crate) struct SummaryAnswer {
    #[serde(flatten)]
    content: ControlSummary,
    /// The members whose records are incomplete at this node. The result omits the missing records,
    /// although another node of the caller's member might hold them. Absent if there are no such
    /// members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    incomplete: Vec<String>,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
}

/// Counts the control results that this node's member may use.
///
/// The node counts a month in memory at the first request for it, and then keeps the counters up to
/// date. With millions of results, set `from`: the node then decrypts no older results, and takes
/// the hit rates from the last twelve months if those suffice.
#[utoipa::path(
    get, path = "/v1/records/control-result/summary", operation_id = "summarize_control_results", tag = "records", params(SummaryParams),
    responses((status = 200, description = "The counts", body = SummaryAnswer)),
)]
pub(crate) async fn summary(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<SummaryParams>,
) -> Result<Json<SummaryAnswer>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    check_member(&*state.node, "member", params.member.as_deref()).await?;
    let months = month_range(params.from.as_deref(), params.until.as_deref())?;
    let first_month = *months.start();
    let incomplete =
        state.search.incomplete_owners(&[RecordType::ControlResult], params.member.as_deref());
    let scope = SummaryScope { member: params.member.clone(), months };
    let audit_params = json!({ "member": params.member });
    let (mut hit_rates, are_hit_rates_complete) = match params.hit_rates {
        Some(false) => (Vec::new(), true),
        _ => state.analytics.hit_rates(params.member.clone(), first_month).await?,
    };
    hit_rates
        .retain(|rate| rate.month.parse().is_ok_and(|month| scope.includes(&rate.member, month)));
    let summary = state.search.control_summary(scope).await?;
    let summary = ControlSummary {
        hit_rates,
        indexing: summary.indexing || !are_hit_rates_complete,
        ..summary
    };
    audit.record(audit_params, None, None)?;
    Ok(Json(SummaryAnswer {
        loading: state.loading_progress(summary.indexing),
        content: summary,
        incomplete,
    }))
}
