//! Lookups of operators and their authorizations, which every account may use.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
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
    answers::StandingAnswer,
    expiry::date_statuses,
    fields::{self, Operator},
    names::{Names, key},
    proving::named,
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    codes,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::{AsKnownExt, AsOf, AsOfExt, ConsistencyParam},
    ports::{
        port::{NodePort, ProofOf},
        proof::{self, ProofParam, ProofRequest, Recipient},
    },
    routes::{
        common::{calls::query_aeo, fields::FieldError, times},
        register::lookup::{IdentifierLookup, TagMatch, not_on_ledger},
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
    /// The file stores the question, and contains the complete history.
    #[param(inline)]
    pub(super) proof: Option<ProofParam>,
    /// `true`: add `details` with the operator's name from the private `aeo` record. In a proof:
    /// disclose that name, and the identifier that was asked about. The read is reported to the
    /// record's owner.
    #[serde(default)]
    names: bool,
}

impl AsOfParams {
    /// Whether the response has names.
    fn has_names(&self) -> bool {
        self.names && self.proof != Some(ProofParam::Bare)
    }

    /// Parses the requested effective and recorded times.
    fn as_of(&self) -> Result<Option<precinto_protocol::aeo::AsOf>, ApiError> {
        times::as_of(self.effective.as_deref(), self.known.as_deref())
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
    /// For the identifier of a branch that its company's authorizations cover: the identifier of
    /// the head office. The operators and a proof are then those of that identifier.
    #[serde(skip_serializing_if = "Option::is_none")]
    head_office: Option<String>,
    /// Kind of match between the identifier and an operator, as in a list check: `identifier`,
    /// `number`, `other-identifier`, `ambiguous` or `none`. An ambiguous identifier has no
    /// `operators`.
    #[serde(rename = "match")]
    #[schema(required = false, example = "identifier")]
    matched: &'static str,
    /// The matching operators: first the operator with this identifier, then the operators to which
    /// aliases resolve for this node's member. An empty list means that no member granted an
    /// authorization.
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
        found: FoundOperator,
        standing: impl Fn(StandingAuthorization) -> StandingAnswer,
    ) -> OperatorAnswer {
        let via = found.via.into_iter();
        let via = via.map(|it| ViaAnswer { member: it.member, mode: it.mode.to_string() });
        OperatorAnswer {
            operator: found.operator.to_hex(),
            via: via.collect(),
            authorizations: found.authorizations.into_iter().map(standing).collect(),
        }
    }
}

/// Looks up operators and all their authorizations by identifier.
///
/// The lookup is that of a list check, so a tax number and its TIN find the same operators. If no
/// operator matches, the response has an empty list. This is a definite result, not an error.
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
    let (mut found, at) = by_tag(&*node, &query, params.consistency).await?;
    // All further reads use the same two times, whatever the ledger records meanwhile.
    let times = AsKnown::new(at, found.as_of);
    let written = (&*identifier, &operator);
    let identified =
        IdentifierLookup::read(&state, &caller, written, &node.member(), Some(times.times()))
            .await?;
    if !identified.found.is_empty() {
        found.operators = operators(&*node, &identified, &query, found.operators).await?;
    }
    let all = found.operators.iter().flat_map(|it| &it.authorizations);
    let keys: Vec<_> = all.map(|it| key(&it.authorization)).collect();
    let is_read = params.has_names() || identified.is_private();
    let names = Names::read(&state, &caller, is_read, keys.clone()).await;
    let is_valid =
        |it: &&TagMatch| it.authorizations.iter().any(|it| it.standing == Standing::Valid);
    let deciding = identified.found.iter().find(is_valid).or(identified.found.first());
    let audit_params = json!({ "operator": deciding.map_or(operator.tag, |it| it.tag).to_hex() });
    audit.record(names.audited(audit_params), at.height, keys.len())?;
    let names = identified.report(&state, &caller, names, params.has_names()).await?;
    if let Some(format) = params.proof {
        let company = deciding.map_or(Some(&operator), |it| it.operator.as_ref());
        let company = company.ok_or_else(not_on_ledger)?;
        let name = format!("{}-{}", company.scheme, company.identifier);
        let operators = found.operators.iter().map(|it| it.operator);
        let claims = proof::of_identifier(company.tag, operators);
        let subject = Subject::Operator { operator: named(company), party: node.member() };
        let details =
            names.disclose(&state, keys.iter().map(|it| (it, &*company.identifier))).await?;
        return proof::answer(
            &*node,
            (format, recipient),
            &name,
            ProofRequest { subject, as_of, claims, details },
        )
        .await;
    }
    let standing = |it| names.standing(it, &identified.removals, times);
    let answer = FoundOperatorsAnswer {
        scheme: operator.scheme.to_string(),
        identifier: operator.identifier,
        tag: operator.tag.to_hex(),
        head_office: identified.head_office.clone(),
        matched: identified.matched.name(),
        operators: found
            .operators
            .into_iter()
            .map(|it| OperatorAnswer::new(it, standing))
            .collect(),
        as_of: times,
    };
    Ok(Json(answer).into_response())
}

/// Returns the operators of the authorizations that the lookup found, with the aliases that lead to
/// them. `own` is the result of `query`, which asks for the identifier's own tag.
async fn operators(
    node: &dyn NodePort,
    identified: &IdentifierLookup,
    query: &FindQuery,
    own: Vec<FoundOperator>,
) -> Result<Vec<FoundOperator>, ApiError> {
    let mut all: Vec<FoundOperator> = Vec::new();
    for found in &identified.found {
        let other =
            FindQuery { tag: found.tag, as_of: Some(identified.as_of.times()), ..query.clone() };
        let reached = match found.tag == query.tag {
            true => own.clone(),
            false => by_tag(node, &other, ConsistencyParam::Local).await?.0.operators,
        };
        for mut operator in reached {
            let listed = Vec::from_iter(all.iter().flat_map(|it| &it.authorizations));
            let is_same = |one: &StandingAuthorization, other: &StandingAuthorization| {
                key(&one.authorization) == key(&other.authorization)
            };
            operator.authorizations.retain(|it| {
                found.authorizations.iter().any(|other| is_same(it, other))
                    && !listed.iter().any(|other| is_same(it, other))
            });
            if !operator.authorizations.is_empty() {
                all.push(operator);
            }
        }
    }
    Ok(all)
}

async fn by_tag(
    node: &dyn NodePort,
    query: &FindQuery,
    consistency: ConsistencyParam,
) -> Result<(FindAnswer, AsOf), ApiError> {
    let (mut found, at): (FindAnswer, _) = query_aeo(node, "find", query, consistency).await?;
    let all = found.operators.iter_mut().flat_map(|it| &mut it.authorizations);
    date_statuses(node, all.collect(), query.as_of).await?;
    Ok((found, at))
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
    // A proof needs only the operator's tag, which the index of numbers has.
    if let (Some(format), ConsistencyParam::Local) = (params.proof, params.consistency)
        && !params.has_names()
        && let Ok(number) = fields::number(&query.number)
        && let Some((operator, height)) = proof::operator_of(&*node, &query.member, &number)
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
    let (authorization, at) = by_number(&*node, query, params.consistency).await?;
    let keys = vec![key(&authorization.authorization)];
    let names = Names::read(&state, &caller, params.has_names(), keys).await;
    audit.record(names.audited(audit_params), at.height, 1)?;
    let names = names.reported(&state, &caller).await;
    if let Some(format) = params.proof {
        let key = key(&authorization.authorization);
        let operator = &authorization.authorization.operator;
        let details = names.disclose(&state, [(&key, "")]).await?;
        return prove_number(&*node, (format, recipient), operator, key, as_of, details).await;
    }
    let as_of = AsKnown::new(at, as_of.unwrap_or_else(|| at.present()));
    let authorization = names.standing(authorization, &state.extender.removals().await?, as_of);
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
    let claims = vec![proof::of_authorization(operator, &issuer, &number)];
    let name = format!("{issuer}-{number}");
    let subject = Subject::Authorization { issuer, number };
    proof::answer(node, format, &name, ProofRequest { subject, as_of, claims, details }).await
}

/// Looks up an authorization by its number. Fails with `unknown-authorization` if there is none.
pub(super) async fn by_number(
    node: &dyn NodePort,
    mut query: NumberQuery,
    consistency: ConsistencyParam,
) -> Result<(StandingAuthorization, AsOf), ApiError> {
    query.number = fields::number(&query.number).map_err(FieldError::parameter)?;
    let (found, at): (Option<StandingAuthorization>, _) =
        query_aeo(node, "number", &query, consistency).await?;
    let mut found = found.ok_or_else(|| unknown_authorization(&query.member, &query.number, at))?;
    date_statuses(node, vec![&mut found], query.as_of).await?;
    Ok((found, at))
}

/// Returns the error for a number that the member has not granted.
pub(super) fn unknown_authorization(member: &str, number: &str, at: AsOf) -> ApiError {
    let detail = format!(
        "member {member:?} has no matching authorization {number:?} as of height {}",
        at.height
    );
    ApiError::new(codes::UNKNOWN_AUTHORIZATION, detail)
}

/// Parses an operator's identifier from a path or query string.
pub(super) fn read_operator(
    node: &dyn NodePort,
    scheme: &str,
    identifier: &str,
) -> Result<Operator, ApiError> {
    Operator::read(node, scheme, identifier).map_err(FieldError::parameter)
}
