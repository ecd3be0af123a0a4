//! The decision, with its reasons, on whether an operator is eligible for MRA benefits.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_member::{
    as_of::AsKnownExt,
    lookup::{IdentifierLookup, Operator},
    names::{Names, issuer_and_number},
    withholdings::release::{provable_removals, unrecorded_extension_error},
};
use precinto_protocol::{
    aeo::{self, BenefitQuery, Mra, StandingAuthorization, query::MraQuery},
    genesis::is_member_id,
    proof::{Removals, question::Subject},
};
use precinto_wire::{
    authorizations::AuthorizationRow, ledger::AsKnown, withholdings::WithholdingAnswer,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{proving::to_proof_operator, queries::read_operator};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{aeo::StandingAnswer, rows::RowBuilder, withholdings},
    error::ApiError,
    http::extract::ApiQuery,
    model::ConsistencyParam,
    proofs::{self, ProofParam, ProofRequest, Recipient},
    routes::{
        aeo::proving::not_on_ledger_error,
        common::{
            calls::query_aeo,
            fields::{self, FieldError},
            times,
        },
        filters,
    },
    state::AppState,
};

/// The arrangement, parties, operator and times of an eligibility check.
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
    /// Effective time of this bitemporal query: a date (its last millisecond in UTC), an RFC 3339
    /// time or Unix time in milliseconds. Default: the value of `known`, or now if `known` is also
    /// absent.
    date: Option<String>,
    /// Recorded time of this bitemporal query: only data that the ledger had recorded by this time
    /// is used. Format: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: all recorded data.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
    /// The proof file includes the query and the complete history.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// If `true`, the proof discloses the legal name and the identifier from the issuer's private
    /// `aeo` record. Applies only with `proof`. The read is reported to the issuer.
    #[serde(default)]
    names: bool,
}

/// The decision on an operator's eligibility for MRA benefits.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct BenefitAnswer {
    /// Whether the operator is eligible for the benefit.
    due: bool,
    /// Reason code: `due` if the operator is eligible, otherwise the reason for ineligibility.
    /// `withheld` means that the member's withholding is the only obstacle.
    #[schema(example = "suspended")]
    reason: String,
    /// The reason as a human-readable sentence.
    explanation: String,
    /// Time since which this result has applied, if known, Unix time in milliseconds.
    since_ms: Option<u64>,
    /// The authorization on which the decision is based, if any.
    authorization: Option<StandingAnswer>,
    /// The member's withholding of the operator's benefits, if one is in force.
    withheld: Option<WithholdingAnswer>,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
    /// Time at which the member that would grant the benefit was removed from the network, if it
    /// was, Unix time in milliseconds.
    party_left_ms: Option<u64>,
    /// The identifier of the head office. Present if the requested identifier belongs to a branch
    /// that is covered by its company's authorizations. The decision and any proof then refer to
    /// the head office.
    head_office: Option<String>,
    /// For a yes, the other authorizations that are suspended or revoked. For a branch, this list
    /// covers the branch and its head office.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    suspended_or_revoked: Vec<AuthorizationRow>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Checks whether an operator is eligible for MRA benefits.
///
/// The response says whether a member must grant a benefit to an operator that a partner
/// authorized, and gives the reason.
#[utoipa::path(
    get, path = "/v1/aeo/benefit", operation_id = "benefit", tag = "aeo", params(BenefitParams),
    responses(
        (status = 200, description = "The decision with its reason, or a proof of the inputs of the decision", content(
            (BenefitAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn benefit(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    recipient: Recipient,
    ApiQuery(params): ApiQuery<BenefitParams>,
) -> Result<Response, ApiError> {
    let node = state.node.clone();
    let operator = read_operator(&*node, &params.scheme, &params.identifier)?;
    let mut query = BenefitQuery {
        mra: params.mra,
        member: params.member.unwrap_or_else(|| node.member()),
        partner: params.partner,
        tag: operator.tag,
        role: fields::parse_enum("role", &params.role).map_err(FieldError::into_parameter_error)?,
        aeo_type: fields::parse_enum("type", &params.aeo_type)
            .map_err(FieldError::into_parameter_error)?,
        as_of: times::parse_date_params(params.date.as_deref(), params.known.as_deref())?,
    };
    for (field, id) in [("member", &query.member), ("partner", &query.partner)] {
        if !is_member_id(id) {
            let rule = "must be a member id: 1 to 16 lower-case letters, digits and hyphens";
            return Err(ApiError::new("bad-arguments", format!("{field}: {rule}")));
        }
        filters::check_member(&*node, field, Some(id)).await?;
    }
    // The result is unused. The query makes the contract validate the arrangement's id, and
    // enforces the requested read consistency.
    let id = MraQuery { id: query.mra.clone() };
    let _: (Option<Mra>, _) = query_aeo(&*node, "mra", &id, params.consistency).await?;
    // The node computes the decision itself, so that it agrees with the verifiers whichever
    // contract module the network runs.
    let requested_identifier = (&*params.identifier, &operator);
    let lookup = IdentifierLookup::read(
        &state.member,
        &caller,
        requested_identifier,
        (&query.member, Some(query.role)),
        query.as_of,
    )
    .await?;
    let IdentifierLookup { found: tag_matches, removals, as_of, .. } = &lookup;
    let as_of = *as_of;
    let is_withheld = |tag: &_| {
        let withholding = removals.withholdings().deciding(tag, &query.member, as_of.times());
        withholding.is_some_and(|it| it.decision.is_withheld)
    };
    // The identifier can match several lookup tags. Prefer a tag whose benefits are withheld, so
    // that the decision takes the withholding into account.
    let tags = || tag_matches.iter().map(|it| it.tag);
    query.tag = tags().find(is_withheld).or(tags().next()).unwrap_or(query.tag);
    let mra = lookup.mras.iter().find(|it| it.id == query.mra);
    let authorizations = Vec::from_iter(lookup.authorizations().cloned());
    let answer = decide(&query, as_of, mra, &authorizations, removals);
    let audit_params = json!({
        "operator": query.tag.to_hex(), "partner": query.partner,
        "mra": mra.is_some().then_some(&query.mra),
    });
    // Use all of the issuer's authorizations, not only the deciding one. When the arrangement alone
    // rules out the benefit, there is no deciding authorization, but the proof must still name the
    // operator.
    let issuer_authorizations =
        authorizations.iter().filter(|it| it.authorization.member == query.partner);
    let keys: Vec<_> =
        issuer_authorizations.clone().map(|it| issuer_and_number(&it.authorization)).collect();
    let discloses_names = params.names && params.proof.is_some_and(|it| it != ProofParam::Bare);
    let needs_names = discloses_names || lookup.is_private();
    let names = Names::read(&state.member, &caller, needs_names, keys.clone()).await;
    let result_count = usize::from(answer.authorization.is_some());
    audit.record(names.extend_audit_params(audit_params), lookup.height, result_count)?;
    let names = lookup.report_name_reads(&state.member, &caller, names, discloses_names).await?;
    if let Some(format) = params.proof {
        let proof_operator = if tag_matches.is_empty() {
            &operator
        } else {
            choose_proof_identifier(&lookup, &query, mra, &answer)?
        };
        let parties = mra.map_or(&[][..], |it| &it.terms.parties);
        let mut claims = proofs::benefit_claims(&*node, proof_operator.tag, &query.mra, parties)?;
        // The proof is about one establishment, but its yes also names a suspension of the other.
        let of_other = lookup
            .suspended_or_revoked
            .iter()
            .filter(|it| answer.is_due() && !authorizations.contains(it));
        claims.extend(of_other.map(|StandingAuthorization { authorization: it, .. }| {
            proofs::authorization_claim(&it.operator, &it.member, &it.number)
        }));
        let details = names
            .disclose(&state.member, keys.iter().map(|it| (it, &*proof_operator.identifier)))
            .await?;
        let BenefitQuery { mra, member: party, partner: issuer, role, aeo_type, as_of, .. } = query;
        let name = format!("benefit-{mra}");
        let subject = Subject::Benefit {
            operator: to_proof_operator(proof_operator),
            party,
            issuer,
            mra,
            aeo_type,
            role,
        };
        return proofs::query_proof_response(
            &*node,
            (format, recipient),
            &name,
            ProofRequest { subject, as_of, claims, details },
        )
        .await;
    }
    let removal_time_ms = |member| removals.removed_ms(member, as_of.times().recorded_ms);
    let tags = issuer_authorizations.map(|it| it.authorization.operator);
    let withholding_for = |authorization| {
        withholdings::in_force(
            removals,
            authorization,
            &[query.tag],
            tags,
            &query.member,
            answer.as_of,
        )
    };
    let rows =
        RowBuilder { names: Names::default(), removals: removals.clone(), as_of: answer.as_of };
    let lost = lookup.suspended_or_revoked.iter().filter(|_| answer.is_due());
    let answer = BenefitAnswer {
        suspended_or_revoked: lost.map(|it| rows.authorization(it.clone())).collect(),
        withheld: answer.authorization.as_ref().and_then(withholding_for),
        due: answer.is_due(),
        reason: answer.reason_name().into(),
        explanation: aeo::benefit::explain_with(&query, &answer, removals),
        since_ms: answer.since_ms,
        issuer_left_ms: removal_time_ms(&query.partner),
        party_left_ms: removal_time_ms(&query.member),
        head_office: lookup.head_office.clone(),
        as_of,
        authorization: answer.authorization.map(|it| StandingAnswer::new(it, removals, as_of)),
    };
    Ok(Json(answer).into_response())
}

fn decide(
    query: &BenefitQuery,
    as_of: AsKnown,
    mra: Option<&Mra>,
    authorizations: &[StandingAuthorization],
    removals: &Removals,
) -> aeo::BenefitAnswer {
    let withholdings = removals.withholdings();
    let answer =
        aeo::benefit::benefit_with(query, as_of.times(), mra, authorizations, withholdings);
    answer.after_removals(query, removals.former())
}

/// Chooses the identifier to put in the proof. Its ledger entries must lead a verifier to the same
/// decision as the node's.
fn choose_proof_identifier<'a>(
    lookup: &'a IdentifierLookup,
    query: &BenefitQuery,
    mra: Option<&Mra>,
    answer: &aeo::BenefitAnswer,
) -> Result<&'a Operator, ApiError> {
    let removals = provable_removals(&lookup.removals);
    let candidates =
        lookup.found.iter().filter_map(|tag_match| Some((tag_match.operator.as_ref()?, tag_match)));
    let decisions = Vec::from_iter(candidates.map(|(operator, tag_match)| {
        let query = BenefitQuery { tag: tag_match.tag, ..query.clone() };
        (operator, decide(&query, lookup.as_of, mra, &tag_match.authorizations, &removals))
    }));
    let matching_decisions =
        decisions.iter().filter(|(_, decision)| decision.reason_name() == answer.reason_name());
    // Prefer a decision that is based on the same authorization: `false` sorts before `true`.
    let best_match = matching_decisions
        .min_by_key(|(_, decision)| decision.authorization != answer.authorization);
    match (best_match, &answer.authorization) {
        (Some((operator, _)), _) => Ok(operator),
        (None, Some(withheld)) if !decisions.is_empty() => {
            Err(unrecorded_extension_error(withheld).into())
        }
        (None, _) => Err(not_on_ledger_error()),
    }
}
