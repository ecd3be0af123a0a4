//! Eligibility of one authorization under every arrangement with its issuer.

use axum::{Json, extract::State};
use precinto_member::{
    as_of::{AsKnownExt, AsOfExt},
    names::Names,
    withholdings::extender::{NameRequirement, Snapshot},
};
use precinto_protocol::aeo::{
    self,
    query::NumberQuery,
    verdict::{Inquiry, suspended_or_revoked},
};
use precinto_wire::{
    authorizations::{ArrangementEligibility, AuthorizationRow},
    ledger::AsKnown,
    withholdings::WithholdingAnswer,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::queries::find_by_number;
use crate::{
    access::read_audit::ReadAudit,
    answers::{
        rows::{RowBuilder, arrangement_eligibility},
        withholdings,
    },
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::ConsistencyParam,
    routes::common::times,
    state::AppState,
};

/// The times of an eligibility check.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EligibilityParams {
    /// Effective time: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: the value of `known`, or now if `known` is also absent.
    date: Option<String>,
    /// Recorded time, in the same formats: only data that the ledger had recorded by this time is
    /// used. Default: all recorded data.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The eligibility of an authorization for benefits from this node's member.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct EligibilityAnswer {
    /// One entry for each arrangement to which this node's member and the issuer are both parties,
    /// sorted by id. Empty for the member's own authorizations.
    arrangements: Vec<ArrangementEligibility>,
    /// This member's withholding of the operator's benefits, if one is in force.
    withheld: Option<WithholdingAnswer>,
    /// If the authorization is eligible, its holder's other authorizations that are suspended or
    /// revoked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    suspended_or_revoked: Vec<AuthorizationRow>,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Checks an authorization's eligibility for MRA benefits under every arrangement with its issuer.
#[utoipa::path(
    get, path = "/v1/aeo/numbers/{member}/{number}/eligibility", operation_id = "eligibility", tag = "aeo",
    params(
        ("member" = String, Path, description = "Id of the member that granted the authorization"),
        ("number" = String, Path, description = "Authorization number"),
        EligibilityParams,
    ),
    responses((status = 200, description = "The decision under each arrangement", body = EligibilityAnswer)),
)]
pub(crate) async fn eligibility(
    State(state): State<AppState>,
    audit: ReadAudit,
    ApiPath((member, number)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<EligibilityParams>,
) -> Result<Json<EligibilityAnswer>, ApiError> {
    let node = state.node.clone();
    let as_of = times::parse_date_params(params.date.as_deref(), params.known.as_deref())?;
    let audit_params = json!({ "member": member, "number": number });
    let query = NumberQuery { member, number, as_of };
    let (with_status, read_at) = find_by_number(&*node, query, params.consistency).await?;
    // All further queries use the same two times, whatever the ledger records meanwhile.
    let as_of = as_of.unwrap_or_else(|| read_at.current_times());
    let as_of = aeo::AsOf { recorded_ms: as_of.recorded_ms.min(read_at.time_ms), ..as_of };
    let party = node.member();
    let issuer = &with_status.authorization.member;
    let Snapshot { register, removals, .. } =
        state.member.extender.snapshot(NameRequirement::Unneeded).await?;
    let inquiry = Inquiry::new(party.clone(), as_of);
    let verdict = inquiry.verdict(std::slice::from_ref(&with_status), register.mras(), &removals);
    let holder = with_status.authorization.operator;
    let all = verdict
        .iter()
        .filter(|it| it.is_due())
        .map(|_| register.resolve_authorizations(holder, &party, as_of));
    let lost = suspended_or_revoked(&Vec::from_iter(all.flatten()));
    let mut arrangements = verdict.map(|it| it.arrangements).unwrap_or_default();
    arrangements.sort_by(|one, other| one.query.mra.cmp(&other.query.mra));
    let arrangements = arrangements.into_iter().map(arrangement_eligibility).collect();
    audit.record(audit_params, read_at.height, 1)?;
    let issuer_left_ms = removals.removed_ms(issuer, as_of.recorded_ms);
    let withheld = withholdings::in_force(&removals, &with_status, &[], [], &party, as_of);
    let rows = RowBuilder { names: Names::default(), removals, as_of };
    Ok(Json(EligibilityAnswer {
        suspended_or_revoked: lost.into_iter().map(|it| rows.authorization(it)).collect(),
        arrangements,
        withheld,
        issuer_left_ms,
        as_of: AsKnown::new(read_at, as_of),
    }))
}
