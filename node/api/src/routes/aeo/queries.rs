//! Lookups of operators and their authorizations, which every account may use.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_member::{
    as_of::{AsKnownExt, AsOfExt},
    lookup::{IdentifierLookup, Operator, TagMatch},
    names::{Names, issuer_and_number},
};
use precinto_ports::{NodePort, ProofOf, codes};
use precinto_protocol::{
    aeo::{
        Standing, StandingAuthorization,
        query::{FindAnswer, FindQuery, FoundOperator, NumberQuery},
    },
    commitment::Disclosure,
    hash::Hash,
    proof::question::Subject,
};
use precinto_wire::ledger::AsKnown;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    expiry::correct_status_times,
    fields::{self, parse_operator},
    proving::to_proof_operator,
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::aeo::StandingAnswer,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam},
    proofs::{self, ProofParam, ProofRequest, Recipient},
    routes::{
        aeo::proving::not_on_ledger_error,
        common::{calls::query_aeo, fields::FieldError, times},
    },
    state::AppState,
};

/// The times, the read consistency and the response format of a lookup.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AsOfParams {
    /// Effective time of this bitemporal query: a date (its last millisecond in UTC), an RFC 3339
    /// time or Unix time in milliseconds. Default: the value of `known`, or now if `known` is also
    /// absent.
    pub(super) effective: Option<String>,
    /// Recorded time of this bitemporal query: only data that the ledger had recorded by this time
    /// is used. Format: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: all recorded data.
    pub(super) known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    pub(super) consistency: ConsistencyParam,
    /// The proof file includes the query and the complete history.
    #[param(inline)]
    pub(super) proof: Option<ProofParam>,
    /// `true`: add `details` with the operator's name from the private `aeo` record. In a proof:
    /// disclose that name, and the identifier that was asked about. The read is reported to the
    /// record's owner.
    #[serde(default)]
    names: bool,
}

impl AsOfParams {
    /// Whether the response includes operators' names.
    fn has_names(&self) -> bool {
        self.names && self.proof != Some(ProofParam::Bare)
    }

    /// Parses the requested effective and recorded times.
    fn as_of(&self) -> Result<Option<precinto_protocol::aeo::AsOf>, ApiError> {
        times::parse_as_of(self.effective.as_deref(), self.known.as_deref())
    }
}

/// The result of a lookup by identifier.
#[derive(Serialize, ToSchema)]
pub(crate) struct FoundOperatorsAnswer {
    /// Scheme of the identifier.
    scheme: String,
    /// Normalized identifier.
    identifier: String,
    /// Lookup tag under the channel's lookup key.
    tag: String,
    /// The identifier of the head office. Present if the requested identifier belongs to a branch
    /// that is covered by its company's authorizations. Any proof then refers to the head office.
    /// `operators` lists both the branch and the head office, the deciding one first.
    #[serde(skip_serializing_if = "Option::is_none")]
    head_office: Option<String>,
    /// Kind of match between the identifier and an operator, as in a list check: `identifier`,
    /// `number`, `other-identifier`, `ambiguous` or `none`. An ambiguous identifier has no
    /// `operators`.
    #[serde(rename = "match")]
    #[schema(required = false, example = "identifier")]
    matched: &'static str,
    /// The matching operators: first the operator with this identifier, then the operators for
    /// which the identifier is an alias. Only aliases that apply to this node's member count. An
    /// empty list means that no member granted an authorization.
    operators: Vec<OperatorAnswer>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// An operator and its authorizations.
#[derive(Serialize, ToSchema)]
pub(crate) struct OperatorAnswer {
    /// Lookup tag of the operator.
    operator: String,
    /// The alias declarations that resolved to this operator; empty if the identifier is the
    /// operator's own.
    via: Vec<ViaAnswer>,
    /// The operator's authorizations, sorted by member and number.
    authorizations: Vec<StandingAnswer>,
}

/// An alias declaration that resolved an identifier to an operator.
#[derive(Serialize, ToSchema)]
pub(crate) struct ViaAnswer {
    /// Id of the member that declared the alias.
    member: String,
    /// Alias mode: `receiver`, `sender`, `adopted` or `common`.
    mode: String,
}

impl OperatorAnswer {
    fn new(
        operator: FoundOperator,
        to_answer: impl Fn(StandingAuthorization) -> StandingAnswer,
    ) -> OperatorAnswer {
        let via = operator.via.into_iter();
        let via = via.map(|it| ViaAnswer { member: it.member, mode: it.mode.to_string() });
        OperatorAnswer {
            operator: operator.operator.to_hex(),
            via: via.collect(),
            authorizations: operator.authorizations.into_iter().map(to_answer).collect(),
        }
    }
}

/// Looks up operators and all their authorizations by identifier.
///
/// Identifiers are matched in the same way as in a list check, so a tax number and its TIN find the
/// same operators. If no operator matches, the response has an empty list. This is a definite
/// result, not an error.
#[utoipa::path(
    get, path = "/v1/aeo/operators/{scheme}/{identifier}", operation_id = "find_operator", tag = "aeo",
    params(
        ("scheme" = String, Path, description = "Identifier scheme"),
        ("identifier" = String, Path, description = "The identifier, percent-encoded; separators are ignored"),
        AsOfParams,
    ),
    responses(
        (status = 200, description = "The matching operators, or a proof of the result", content(
            (FoundOperatorsAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn find(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    recipient: Recipient,
    ApiPath((scheme, identifier)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<AsOfParams>,
) -> Result<Response, ApiError> {
    let node = state.node.clone();
    let operator = read_operator(&*node, &scheme, &identifier)?;
    let as_of = params.as_of()?;
    let query = FindQuery { tag: operator.tag, viewer: Some(node.member()), as_of };
    let (mut result, read_at) = find_by_tag(&*node, &query, params.consistency).await?;
    // All further reads use the same two times, whatever the ledger records meanwhile.
    let times = AsKnown::new(read_at, result.as_of);
    let requested_identifier = (&*identifier, &operator);
    let lookup = IdentifierLookup::read(
        &state.member,
        &caller,
        requested_identifier,
        (&node.member(), None),
        Some(times.times()),
    )
    .await?;
    if !lookup.found.is_empty() {
        result.operators = matched_operators(&*node, &lookup, &query, result.operators).await?;
    }
    let authorizations = result.operators.iter().flat_map(|it| &it.authorizations);
    let keys: Vec<_> = authorizations.map(|it| issuer_and_number(&it.authorization)).collect();
    let reads_private_records = params.has_names() || lookup.is_private();
    let names = Names::read(&state.member, &caller, reads_private_records, keys.clone()).await;
    let is_valid = |candidate: &&TagMatch| {
        candidate.authorizations.iter().any(|it| it.standing == Standing::Valid)
    };
    let best_match = lookup.found.iter().find(is_valid).or(lookup.found.first());
    let audit_params = json!({ "operator": best_match.map_or(operator.tag, |it| it.tag).to_hex() });
    audit.record(names.extend_audit_params(audit_params), read_at.height, keys.len())?;
    let names = lookup.report_name_reads(&state.member, &caller, names, params.has_names()).await?;
    if let Some(format) = params.proof {
        let company = best_match.map_or(Some(&operator), |it| it.operator.as_ref());
        let company = company.ok_or_else(not_on_ledger_error)?;
        let file_stem = format!("{}-{}", company.scheme, company.identifier);
        let operators = result.operators.iter().map(|it| it.operator);
        let claims = proofs::identifier_claims(company.tag, operators);
        let subject =
            Subject::Operator { operator: to_proof_operator(company), party: node.member() };
        let details =
            names.disclose(&state.member, keys.iter().map(|it| (it, &*company.identifier))).await?;
        return proofs::query_proof_response(
            &*node,
            (format, recipient),
            &file_stem,
            ProofRequest { subject, as_of, claims, details },
        )
        .await;
    }
    let to_answer = |it| StandingAnswer::with_names(&names, it, &lookup.removals, times);
    let answer = FoundOperatorsAnswer {
        scheme: operator.scheme.to_string(),
        identifier: operator.identifier,
        tag: operator.tag.to_hex(),
        head_office: lookup.head_office.clone(),
        matched: lookup.matched.name(),
        operators: result
            .operators
            .into_iter()
            .map(|it| OperatorAnswer::new(it, to_answer))
            .collect(),
        as_of: times,
    };
    Ok(Json(answer).into_response())
}

/// Returns the operators that hold the authorizations in `lookup`, with the aliases that resolve to
/// them. `direct_matches` is the result of `query`, which the caller has already run.
async fn matched_operators(
    node: &dyn NodePort,
    lookup: &IdentifierLookup,
    query: &FindQuery,
    direct_matches: Vec<FoundOperator>,
) -> Result<Vec<FoundOperator>, ApiError> {
    let mut operators: Vec<FoundOperator> = Vec::new();
    for tag_match in lookup.found.iter().chain(&lookup.others) {
        let tag_query =
            FindQuery { tag: tag_match.tag, as_of: Some(lookup.as_of.times()), ..query.clone() };
        let candidates = match tag_match.tag == query.tag {
            true => direct_matches.clone(),
            false => find_by_tag(node, &tag_query, ConsistencyParam::Local).await?.0.operators,
        };
        for mut operator in candidates {
            let already_listed = Vec::from_iter(operators.iter().flat_map(|it| &it.authorizations));
            let is_same = |one: &StandingAuthorization, other: &StandingAuthorization| {
                issuer_and_number(&one.authorization) == issuer_and_number(&other.authorization)
            };
            operator.authorizations.retain(|candidate| {
                tag_match.authorizations.iter().any(|other| is_same(candidate, other))
                    && !already_listed.iter().any(|other| is_same(candidate, other))
            });
            if !operator.authorizations.is_empty() {
                operators.push(operator);
            }
        }
    }
    Ok(operators)
}

async fn find_by_tag(
    node: &dyn NodePort,
    query: &FindQuery,
    consistency: ConsistencyParam,
) -> Result<(FindAnswer, AsOf), ApiError> {
    let (mut result, read_at): (FindAnswer, _) =
        query_aeo(node, "find", query, consistency).await?;
    let authorizations = result.operators.iter_mut().flat_map(|it| &mut it.authorizations);
    correct_status_times(node, authorizations.collect(), query.as_of).await?;
    Ok((result, read_at))
}

/// One authorization.
#[derive(Serialize, ToSchema)]
pub(crate) struct NumberAnswer {
    /// The authorization with its status at the effective time.
    authorization: StandingAnswer,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Returns an authorization by its number.
#[utoipa::path(
    get, path = "/v1/aeo/numbers/{member}/{number}", operation_id = "show_authorization", tag = "aeo",
    params(
        ("member" = String, Path, description = "Id of the member that granted the authorization"),
        ("number" = String, Path, description = "Authorization number"),
        AsOfParams,
    ),
    responses(
        (status = 200, description = "The authorization, or a proof of its history", content(
            (NumberAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn number(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    recipient: Recipient,
    ApiPath((member, number)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<AsOfParams>,
) -> Result<Response, ApiError> {
    let as_of = params.as_of()?;
    let node = state.node.clone();
    let query = NumberQuery { member, number, as_of };
    let audit_params = json!({ "member": query.member, "number": query.number });
    // Skip the contract query if possible: a proof needs only the operator's tag, which is in the
    // index of authorization numbers.
    if let (Some(format), ConsistencyParam::Local) = (params.proof, params.consistency)
        && !params.has_names()
        && let Ok(number) = fields::parse_number(&query.number)
        && let Some((operator, height)) =
            proofs::operator_tag_by_number(&*node, &query.member, &number)
    {
        audit.record(audit_params, height, 1)?;
        return prove_number(
            &*node,
            (format, recipient),
            &operator,
            (query.member, number),
            as_of,
            Vec::new(),
        )
        .await;
    }
    let (authorization, read_at) = find_by_number(&*node, query, params.consistency).await?;
    let keys = vec![issuer_and_number(&authorization.authorization)];
    let names = Names::read(&state.member, &caller, params.has_names(), keys).await;
    audit.record(names.extend_audit_params(audit_params), read_at.height, 1)?;
    let names = names.report_reads_or_clear(&state.member, &caller).await;
    if let Some(format) = params.proof {
        let key = issuer_and_number(&authorization.authorization);
        let operator = &authorization.authorization.operator;
        let details = names.disclose(&state.member, [(&key, "")]).await?;
        return prove_number(&*node, (format, recipient), operator, key, as_of, details).await;
    }
    let as_of = AsKnown::new(read_at, as_of.unwrap_or_else(|| read_at.current_times()));
    let authorization = StandingAnswer::with_names(
        &names,
        authorization,
        &state.member.extender.removals().await?,
        as_of,
    );
    Ok(Json(NumberAnswer { authorization, as_of }).into_response())
}

/// Responds with the proof of one authorization's history.
async fn prove_number(
    node: &dyn NodePort,
    format: (ProofParam, Recipient),
    operator: &Hash,
    (issuer, number): (String, String),
    as_of: Option<precinto_protocol::aeo::AsOf>,
    details: Vec<(ProofOf, Disclosure)>,
) -> Result<Response, ApiError> {
    let claims = vec![proofs::authorization_claim(operator, &issuer, &number)];
    let file_stem = format!("{issuer}-{number}");
    let subject = Subject::Authorization { issuer, number };
    proofs::query_proof_response(
        node,
        format,
        &file_stem,
        ProofRequest { subject, as_of, claims, details },
    )
    .await
}

/// Looks up an authorization by its number. Fails with `unknown-authorization` if there is none.
pub(super) async fn find_by_number(
    node: &dyn NodePort,
    mut query: NumberQuery,
    consistency: ConsistencyParam,
) -> Result<(StandingAuthorization, AsOf), ApiError> {
    query.number = fields::parse_number(&query.number).map_err(FieldError::into_parameter_error)?;
    let (authorization, read_at): (Option<StandingAuthorization>, _) =
        query_aeo(node, "number", &query, consistency).await?;
    let mut authorization = authorization
        .ok_or_else(|| unknown_authorization(&query.member, &query.number, read_at))?;
    correct_status_times(node, vec![&mut authorization], query.as_of).await?;
    Ok((authorization, read_at))
}

/// Returns the error for a number that the member has not granted.
pub(super) fn unknown_authorization(member: &str, number: &str, read_at: AsOf) -> ApiError {
    let detail = format!(
        "member {member:?} has no matching authorization {number:?} as of height {}",
        read_at.height
    );
    ApiError::new(codes::UNKNOWN_AUTHORIZATION, detail)
}

/// Parses an operator's identifier from a path or query string.
pub(super) fn read_operator(
    node: &dyn NodePort,
    scheme: &str,
    identifier: &str,
) -> Result<Operator, ApiError> {
    parse_operator(node, scheme, identifier).map_err(FieldError::into_parameter_error)
}
