//! The recent serious findings on one operator.

use axum::{Json, extract::State};
use precinto_member::{
    notices::{linker::LinkSnapshot, results::record_shown_findings},
    screening::{Matches, Screened},
};
use precinto_ports::limits::INDEX_WAIT;
use precinto_records::RecordType;
use precinto_register::{FindingMatch, Suspects};
use precinto_wire::{
    findings::{FindingAnswer, FindingGaps},
    lookouts::Lookout,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::results::finding_answer,
    error::ApiError,
    http::{extract::ApiQuery, incomplete::note_findings},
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

/// A serious finding that names a firm.
#[derive(Serialize, ToSchema)]
struct FirmFinding {
    #[serde(flatten)]
    result: FindingAnswer,
    /// The roles in which the finding names the firm.
    #[schema(required = false)]
    roles: Vec<String>,
}

/// The serious findings of the last 90 days that name a firm in any role.
#[derive(Serialize, ToSchema)]
pub(crate) struct FindingsAnswer {
    /// Up to 20 findings, newest control first.
    findings: Vec<FirmFinding>,
    /// Number of findings, including those beyond the first 20.
    total: usize,
    /// This member's lookouts on the firm.
    #[schema(required = false)]
    lookouts: Vec<Lookout>,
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
    let suspects_of = |operator, index: &LinkSnapshot<'_>| {
        Suspects::of_operator(operator, index.checker, index.party)
    };
    let Screened { mut results, gaps, height } =
        state.member.screen(INDEX_WAIT, [operator], suspects_of, |matches| matches).await?;
    let Matches { mut findings, lookouts, .. } = results.remove(0);
    let total = findings.len();
    findings.truncate(MAX_LISTED);
    audit.record(json!({ "operator": params.operator }), height, findings.len())?;
    let shown = findings.iter().map(|it| it.finding.clone()).collect();
    record_shown_findings(&state.member, &caller, shown).await?;
    let answer = |found: FindingMatch| FirmFinding {
        result: finding_answer(&found.finding),
        roles: found.found_roles().collect(),
    };
    Ok(Json(FindingsAnswer {
        findings: findings.into_iter().map(answer).collect(),
        total,
        lookouts: lookouts.into_iter().map(|it| it.lookout).collect(),
        finding_gaps: note_findings(gaps),
    }))
}
