//! The recent serious findings on one operator.

use std::cmp::Reverse;

use axum::{Json, extract::State};
use precinto_member::notices::results::record_shown_findings;
use precinto_ports::limits::INDEX_WAIT;
use precinto_records::RecordType;
use precinto_wire::findings::{FindingAnswer, FindingGaps};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::results::finding_answer,
    error::ApiError,
    http::extract::ApiQuery,
    routes::{
        common::fields::{self, FieldError},
        records::check_reader,
    },
    state::AppState,
};

/// Maximum number of findings in one response.
const MAX_LISTED: usize = 20;

/// The operator whose findings to list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FindingsParams {
    /// Lookup tag of the operator.
    operator: String,
}

/// The serious findings of the last 90 days in which a firm is the exporter or importer.
#[derive(Serialize, ToSchema)]
pub(crate) struct FindingsAnswer {
    /// Up to 20 findings, newest control first.
    findings: Vec<FindingAnswer>,
    /// Number of findings, including those beyond the first 20.
    total: usize,
    // The members whose findings may be absent from the list, because no agreement permits this use
    // of the findings, or because this node lacks them.
    #[serde(flatten)]
    finding_gaps: FindingGaps,
}

/// Lists recent serious findings on an operator, from this member and its partners.
///
/// These are the findings that `POST /v1/aeo/check` counts. Each returned finding is reported to
/// its owner as a read.
#[utoipa::path(
    get, path = "/v1/aeo/findings", operation_id = "list_operator_findings", tag = "aeo", params(FindingsParams),
    responses((status = 200, description = "The findings", body = FindingsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<FindingsParams>,
) -> Result<Json<FindingsAnswer>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    let operator =
        fields::hash("operator", &params.operator).map_err(FieldError::into_parameter_error)?;
    let findings_index = &state.member.findings;
    let lookup = findings_index.with_links(INDEX_WAIT, |index| {
        let firm_findings = index.links.recent_serious_findings(
            &index.checker.firm_of(operator, index.party).tags,
            index.now.effective_ms,
        );
        (
            Vec::from_iter(firm_findings.into_iter().cloned()),
            index.checker.register.state().height,
            index.findings.incomplete_owners(),
        )
    });
    let (mut firm_findings, height, incomplete_owners) = lookup.await?;
    let total = firm_findings.len();
    firm_findings.sort_by_key(|it| Reverse(it.controlled_ms));
    firm_findings.truncate(MAX_LISTED);
    audit.record(json!({ "operator": params.operator }), height, firm_findings.len())?;
    let findings = firm_findings.iter().map(|finding| finding_answer(finding)).collect();
    record_shown_findings(&state.member, &caller, firm_findings).await?;
    Ok(Json(FindingsAnswer {
        findings,
        total,
        finding_gaps: findings_index.omitted_owners(true, incomplete_owners).await?,
    }))
}
