//! Is a benefit due, and why?

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_protocol::aeo::{self, BenefitQuery, BenefitReason, Date};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    answers::{AsKnown, StandingAnswer},
    fields::{self, Wrong},
    queries::{ask, read_operator},
    times,
};
use crate::{
    error::{ApiError, Problem},
    extract::ApiQuery,
    model::ConsistencyParam,
    port::NodePort,
    proof::{self, ProofParam},
    reading::Reading,
};

/// Which benefit.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct BenefitParams {
    /// Id of the mutual recognition arrangement (MRA).
    mra: String,
    /// Id of the member that authorized the operator.
    partner: String,
    /// Id of the member that would grant the benefit. Default: this node's member.
    member: Option<String>,
    /// Scheme of the identifier under which the operator appears.
    scheme: String,
    /// The operator's identifier.
    identifier: String,
    /// The operator's role in this consignment.
    role: String,
    /// AEO type that the benefit requires: `AEOC` or `AEOS`.
    #[serde(rename = "type")]
    aeo_type: String,
    /// Effective time of this bitemporal query: a date (its last millisecond in UTC), an RFC 3339 time
    /// or Unix time in milliseconds. Default: the value of `known`, or now if `known` is also absent.
    date: Option<String>,
    /// Recorded time of this bitemporal query: only data that the ledger had recorded by this time is
    /// used. Format: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: all recorded data.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
    /// `bundle`: return a proof file that anyone can verify offline. The file proves the inputs of the
    /// decision: the arrangement and the operator's authorizations. The file contains their complete
    /// history, so do not specify a time.
    #[param(inline)]
    proof: Option<ProofParam>,
}

/// The decision on an operator's eligibility for MRA benefits.
#[derive(Serialize, ToSchema)]
pub(crate) struct BenefitAnswer {
    /// Whether the operator is eligible for the benefit.
    due: bool,
    /// Reason code: `due` if the operator is eligible, otherwise the reason for ineligibility.
    #[schema(example = "suspended")]
    reason: String,
    /// The reason as a human-readable sentence.
    explanation: String,
    /// Time since which this result has applied, if known, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    since_ms: Option<u64>,
    /// The authorization on which the decision is based, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    authorization: Option<StandingAnswer>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Checks whether an operator is eligible for MRA benefits.
///
/// The response says whether a member must grant a benefit to an operator that a partner authorized,
/// and gives the reason.
#[utoipa::path(
    get, path = "/v1/aeo/benefit", operation_id = "benefit", tag = "aeo", params(BenefitParams),
    responses(
        (status = 200, description = "The decision with its reason, or a proof of the inputs of the decision", content(
            (BenefitAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn benefit(
    State(node): State<Arc<dyn NodePort>>,
    reading: Reading,
    ApiQuery(params): ApiQuery<BenefitParams>,
) -> Result<Response, ApiError> {
    if params.proof.is_some() && (params.date.is_some() || params.known.is_some()) {
        return Err(ApiError::parameter(
            "proof",
            "cannot be combined with a date or time: the proof covers all times",
        ));
    }
    let query = BenefitQuery {
        mra: params.mra,
        member: params.member.unwrap_or_else(|| node.member()),
        partner: params.partner,
        tag: read_operator(&*node, &params.scheme, &params.identifier)?.tag,
        role: fields::named("role", &params.role).map_err(Wrong::parameter)?,
        aeo_type: fields::named("type", &params.aeo_type).map_err(Wrong::parameter)?,
        as_of: times::as_of(params.date.as_deref(), params.known.as_deref())?,
    };
    let (answer, at): (aeo::BenefitAnswer, _) =
        ask(&*node, "benefit", &query, params.consistency).await?;
    let answer = answer.after_removals(&query, &node.former_members().await?);
    let asked = json!({
        "operator": query.tag.to_hex(), "mra": query.mra, "partner": query.partner,
    });
    reading.record(asked, at.height, usize::from(answer.authorization.is_some()))?;
    if let Some(ProofParam::Bundle) = params.proof {
        let operators = answer.authorization.iter().map(|it| it.authorization.operator);
        let mut what = proof::of_identifier(query.tag, operators);
        what.push(proof::of_mra(&query.mra));
        return proof::bundle(&*node, &format!("benefit-{}", query.mra), what).await;
    }
    let answer = BenefitAnswer {
        due: answer.is_due(),
        reason: answer.reason.to_string(),
        explanation: explain(&query, &answer),
        since_ms: answer.since_ms,
        as_of: AsKnown::new(at, answer.as_of),
        authorization: answer.authorization.map(StandingAnswer::from),
    };
    Ok(Json(answer).into_response())
}

/// The answer in one sentence.
fn explain(query: &BenefitQuery, answer: &aeo::BenefitAnswer) -> String {
    let BenefitQuery { mra, member, partner, role, aeo_type, .. } = query;
    let number = answer.authorization.as_ref().map(|it| it.authorization.number.as_str());
    let number = number.unwrap_or_default();
    let since = answer.since_ms.map(|since| format!(" since {}", day(since))).unwrap_or_default();
    let reason = match answer.reason {
        BenefitReason::Due => {
            return format!(
                "Eligible for MRA benefits{since}: {partner}'s authorization {number} is in force \
                 and {member} recognizes it under {mra}."
            );
        }
        BenefitReason::UnknownMra => format!("arrangement {mra} does not exist"),
        BenefitReason::MemberNotParty => format!("{member} is not a party to {mra}"),
        BenefitReason::PartnerNotParty => format!("{partner} is not a party to {mra}"),
        BenefitReason::MraNotAccepted => {
            format!("{member} and {partner} have not both accepted {mra}")
        }
        BenefitReason::MraNotYetInForce => {
            format!("{mra} is not yet in force between {member} and {partner}")
        }
        BenefitReason::MraEnded => {
            format!("{mra} is no longer in force between {member} and {partner}{since}")
        }
        BenefitReason::TypeNotRecognized => format!("{mra} does not recognize the type {aeo_type}"),
        BenefitReason::RoleNotRecognized => format!("{mra} grants no benefits to the role {role}"),
        BenefitReason::UnknownOperator => {
            format!("{partner} has not authorized an operator with this identifier")
        }
        BenefitReason::Annulled => {
            format!(
                "authorization {number} of {partner} was annulled: it is void from the beginning"
            )
        }
        BenefitReason::Revoked => format!("authorization {number} of {partner} is revoked{since}"),
        BenefitReason::Withdrawn => {
            format!(
                "authorization {number} of {partner} is withdrawn at its holder's request{since}"
            )
        }
        BenefitReason::Expired => format!("authorization {number} of {partner} is expired{since}"),
        BenefitReason::NotYetValid => {
            format!("authorization {number} of {partner} is not yet valid")
        }
        BenefitReason::TypeNotHeld => {
            format!("authorization {number} of {partner} is not of the type {aeo_type}")
        }
        BenefitReason::RoleNotHeld => {
            format!("authorization {number} of {partner} does not cover the role {role}")
        }
        BenefitReason::NoConsent => {
            format!("the holder of authorization {number} of {partner} did not consent")
        }
        BenefitReason::Suspended => {
            format!("authorization {number} of {partner} is suspended{since}")
        }
    };
    format!("Not eligible for MRA benefits: {reason}.")
}

/// A time for people, in UTC.
fn day(time_ms: u64) -> String {
    let minutes = time_ms / 60_000 % (24 * 60);
    match minutes {
        0 => Date::of_ms(time_ms).to_string(),
        _ => format!("{} {:02}:{:02} UTC", Date::of_ms(time_ms), minutes / 60, minutes % 60),
    }
}
