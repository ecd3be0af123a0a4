//! Eligibility of one authorization under every arrangement with its issuer.

use axum::{Json, extract::State};
use precinto_protocol::aeo::{
    self, Mra,
    eligibility::{Eligibility, Question},
    query::{MraPage, MrasQuery, NumberQuery},
};
use precinto_wire::withholdings::WithholdingAnswer;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{answers::AsKnown, queries::by_number};
use crate::{
    access::reading::Reading,
    codes,
    error::ApiError,
    http::{
        extract::{ApiPath, ApiQuery},
        limits::{MAX_LIST_CALLS, MAX_PAGE},
    },
    model::ConsistencyParam,
    ports::port::NodePort,
    routes::{
        common::{calls::ask, times},
        filters::removals,
        register::withheld,
    },
    state::AppState,
};

/// Maximum number of arrangements between two members that one request evaluates.
const MAX_ARRANGEMENTS: usize = 64;

/// The times of an eligibility check.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EligibilityParams {
    /// Effective time: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: the value of `known`, or now if `known` is also absent.
    date: Option<String>,
    /// Recorded time, in the same formats: only data that the ledger had recorded by this time is used.
    /// Default: all recorded data.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The eligibility of an authorization for benefits from this node's member.
#[derive(Serialize, ToSchema)]
pub(crate) struct EligibilityAnswer {
    /// One entry for each arrangement to which this node's member and the issuer are both parties,
    /// sorted by id. Empty for the member's own authorizations.
    arrangements: Vec<ArrangementEligibility>,
    /// This member's withholding of the operator's benefits, if one is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<WithholdingAnswer>,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    issuer_left_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Eligibility under one mutual recognition arrangement (MRA).
#[derive(Serialize, ToSchema)]
pub(crate) struct ArrangementEligibility {
    /// Id of the arrangement.
    mra: String,
    /// Whether at least one pair of the authorization's types and roles is eligible.
    due: bool,
    /// Reason code, as in `/v1/aeo/benefit`, of the pair that comes closest to eligibility.
    #[schema(example = "suspended")]
    reason: String,
    /// Time since which `reason` has applied, if known, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    since_ms: Option<u64>,
    /// The eligible AEO types.
    types: Vec<String>,
    /// The eligible supply chain roles.
    roles: Vec<String>,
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
    reading: Reading,
    ApiPath((member, number)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<EligibilityParams>,
) -> Result<Json<EligibilityAnswer>, ApiError> {
    let node = state.node.clone();
    let as_of = times::as_of(params.date.as_deref(), params.known.as_deref())?;
    let asked = json!({ "member": member, "number": number });
    let query = NumberQuery { member, number, as_of };
    let (standing, at) = by_number(&*node, query, params.consistency).await?;
    // All further queries use the same two times, whatever the ledger records meanwhile.
    let as_of = as_of.unwrap_or_else(|| at.present());
    let as_of = aeo::AsOf { recorded_ms: as_of.recorded_ms.min(at.time_ms), ..as_of };
    let (party, issuer) = (node.member(), &standing.authorization.member);
    let question = Question::new(standing.authorization.operator, as_of);
    let shared = arrangements_with(&*node, issuer).await?;
    let removals = removals(&*node, &state.grounds).await?;
    let evaluate =
        |mra| question.evaluate_with(mra, (&party, issuer), Some(standing.clone()), &removals);
    let arrangements = shared.iter().filter_map(evaluate).map(Into::into).collect();
    reading.record(asked, at.height, 1)?;
    let issuer_left_ms = removals.removed_ms(issuer, as_of.recorded_ms);
    let withheld = withheld::in_force(&removals, &standing, [], &party, as_of);
    Ok(Json(EligibilityAnswer {
        arrangements,
        withheld,
        issuer_left_ms,
        as_of: AsKnown::new(at, as_of),
    }))
}

async fn arrangements_with(node: &dyn NodePort, partner: &String) -> Result<Vec<Mra>, ApiError> {
    let (member, mut shared) = (node.member(), Vec::new());
    if member == *partner {
        return Ok(shared);
    }
    let mut query = MrasQuery { after: String::new(), limit: MAX_PAGE };
    for _ in 0..MAX_LIST_CALLS {
        let (page, _): (MraPage, _) = ask(node, "mras", &query, ConsistencyParam::Local).await?;
        query.after = page.items.last().map_or(query.after, |it| it.id.clone());
        let has_both = |it: &Mra| [&member, partner].iter().all(|id| it.terms.parties.contains(id));
        shared.extend(page.items.into_iter().filter(has_both));
        if shared.len() > MAX_ARRANGEMENTS {
            break;
        }
        if !page.more {
            return Ok(shared);
        }
    }
    let detail = "there are too many arrangements to check at once; use /v1/aeo/benefit";
    Err(ApiError::new(codes::TOO_MANY_ITEMS, detail))
}

impl From<Eligibility> for ArrangementEligibility {
    fn from(Eligibility { query, answer, types, roles, .. }: Eligibility) -> Self {
        ArrangementEligibility {
            mra: query.mra,
            due: answer.is_due(),
            reason: answer.reason_name().into(),
            since_ms: answer.since_ms,
            types: types.iter().map(ToString::to_string).collect(),
            roles: roles.iter().map(ToString::to_string).collect(),
        }
    }
}
