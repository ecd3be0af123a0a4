//! Mutual recognition arrangements.

use std::{collections::BTreeSet, sync::Arc};

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_ports::{NodePort, codes};
use precinto_protocol::{
    aeo::{
        self, AcceptMra, LeaveMra, Mra, MraTerms, PairActivation, ProposeMra,
        mra::{Departure, MAX_MRA_ID_BYTES},
        query::{MraPage, MraQuery, MrasQuery},
    },
    cbor,
    governance::FormerMember,
    identity::Role,
};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{fields, forms::aeo_call};
use crate::{
    access::auth::Caller,
    answers::aeo::{FormerPartyAnswer, MraAnswer},
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam, WaitParams},
    proofs::{self, ProofParam},
    routes::{
        common::{
            calls::{CommandResult, Submitted, query_aeo, submit_and_wait},
            fields::{FieldError, date, hash, read_limit},
            times::{self, TimeForm},
        },
        filters,
    },
};

/// The role in which a member concludes and leaves arrangements.
const ROLE: Role = Role::Supervisor;

/// A mutual recognition arrangement to propose. The terms are immutable: different terms require a
/// new arrangement.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MraForm {
    /// A new id: 1 to 32 lower-case letters, digits and hyphens.
    #[schema(example = "mercosur-2026")]
    id: String,
    /// Member ids of two or more parties, including this node's member.
    #[schema(example = json!(["br-rfb", "uy-dna"]))]
    parties: Vec<String>,
    /// AEO types that the arrangement recognizes: `AEOC`, `AEOS`, or both.
    #[schema(example = json!(["AEOS"]))]
    types: Vec<String>,
    /// Supply chain roles that are eligible for benefits.
    #[schema(example = json!(["importer", "exporter"]))]
    roles: Vec<String>,
    /// Whether benefits require the consent of the authorization's holder.
    #[serde(default)]
    needs_consent: bool,
    /// First day (UTC) of validity.
    #[schema(format = Date, example = "2026-01-01")]
    valid_from: String,
    /// Last day (UTC) of validity; absent if the arrangement has no end date.
    #[schema(format = Date)]
    valid_until: Option<String>,
    /// Pairs of parties for which the arrangement starts later than `valid_from`.
    #[serde(default)]
    activations: Vec<ActivationForm>,
    /// SHA-256 of the legal text, 64 hexadecimal characters.
    text: Option<String>,
}

/// The start date of a multilateral arrangement between two of its parties.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ActivationForm {
    /// Member id of one party.
    a: String,
    /// Member id of the other party.
    b: String,
    /// First day (UTC) on which the arrangement applies between the two parties.
    #[schema(format = Date, example = "2026-07-01")]
    from: String,
}

impl MraForm {
    fn read(self) -> Result<ProposeMra, FieldError> {
        let parties: BTreeSet<String> = self.parties.into_iter().collect();
        let mut activations = self
            .activations
            .into_iter()
            .map(ActivationForm::read)
            .collect::<Result<Vec<_>, _>>()?;
        activations.sort_by(|one, other| (&one.a, &one.b).cmp(&(&other.a, &other.b)));
        let valid_until = self.valid_until.as_deref();
        let text = self.text.as_deref();
        let terms = MraTerms {
            parties: parties.into_iter().collect(),
            types: fields::parse_aeo_types(&self.types)?,
            roles: fields::parse_roles(&self.roles)?,
            needs_consent: self.needs_consent,
            valid_from: date("valid_from", &self.valid_from)?,
            valid_until: valid_until.map(|it| date("valid_until", it)).transpose()?,
            activations,
            text: text.map(|it| hash("text", it)).transpose()?,
        };
        Ok(ProposeMra { id: parse_mra_id(&self.id)?, terms })
    }
}

impl ActivationForm {
    fn read(self) -> Result<PairActivation, FieldError> {
        let from = date("activations", &self.from)?;
        let (a, b) = if self.a <= self.b { (self.a, self.b) } else { (self.b, self.a) };
        Ok(PairActivation { a, b, from })
    }
}

fn parse_mra_id(text: &str) -> Result<String, FieldError> {
    let allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    if (1..=MAX_MRA_ID_BYTES).contains(&text.len()) && text.bytes().all(allowed) {
        return Ok(text.to_owned());
    }
    let rule = format!("expected 1 to {MAX_MRA_ID_BYTES} lower-case letters, digits and hyphens");
    Err(FieldError::new("id", rule))
}

/// Proposes a mutual recognition arrangement (MRA).
///
/// The proposal also accepts the arrangement for the caller's member.
#[utoipa::path(
    post, path = "/v1/aeo/mras", operation_id = "propose_mra", tag = "aeo", params(WaitParams), request_body = MraForm,
    responses(Submitted),
)]
pub(crate) async fn propose(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<MraForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    let proposal = form.read()?;
    filters::check_parties(&*node, &proposal.terms.parties).await?;
    submit_and_wait(&*node, supervisor, &wait, aeo_call("propose-mra", &proposal)).await
}

/// Accepts a mutual recognition arrangement for the caller's member.
#[utoipa::path(
    post, path = "/v1/aeo/mras/{id}/accept", operation_id = "accept_mra", tag = "aeo",
    params(("id" = String, Path, description = "Id of the arrangement"), WaitParams),
    responses(Submitted),
)]
pub(crate) async fn accept(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(mra): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    let id = parse_mra_id(&mra).map_err(FieldError::into_parameter_error)?;
    let stored = node.state_value(aeo::CONTRACT, &[aeo::MRA, id.as_bytes()]);
    if let Some(arrangement) = stored.and_then(|it| cbor::decode::<Mra>(&it.value).ok()) {
        // Refuse if fewer than two parties are still members. The arrangement can then apply to no
        // future day, so an acceptance could change only the results for past days.
        let members = node.members().await?;
        if members.iter().filter(|it| arrangement.terms.parties.contains(&it.id)).count() < 2 {
            return Err(ApiError::parameter(
                "id",
                "the other parties of this arrangement have left the network",
            ));
        }
    }
    submit_and_wait(&*node, supervisor, &wait, aeo_call("accept-mra", &AcceptMra { id })).await
}

/// A request to leave an arrangement.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LeaveForm {
    /// Effective time of the departure, which cannot be earlier than the recorded time. Default:
    /// now.
    effective: Option<TimeForm>,
}

/// Leaves a mutual recognition arrangement permanently, on behalf of the caller's member.
#[utoipa::path(
    post, path = "/v1/aeo/mras/{id}/leave", operation_id = "leave_mra", tag = "aeo",
    params(("id" = String, Path, description = "Id of the arrangement"), WaitParams), request_body = LeaveForm,
    responses(Submitted),
)]
pub(crate) async fn leave(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(mra): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<LeaveForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    let args = LeaveMra {
        id: parse_mra_id(&mra).map_err(FieldError::into_parameter_error)?,
        effective_ms: times::parse_effective_ms(form.effective.as_ref())?.unwrap_or(0),
    };
    submit_and_wait(&*node, supervisor, &wait, aeo_call("leave-mra", &args)).await
}

/// The pagination and the read consistency of the list of arrangements.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct MrasParams {
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// A page of arrangements.
#[derive(Serialize, ToSchema)]
pub(crate) struct MrasAnswer {
    /// The arrangements, sorted by id.
    mras: Vec<MraAnswer>,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Lists all mutual recognition arrangements, with cursor pagination.
#[utoipa::path(
    get, path = "/v1/aeo/mras", operation_id = "list_mras", tag = "aeo", params(MrasParams),
    responses((status = 200, description = "One page of results", body = MrasAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(params): ApiQuery<MrasParams>,
) -> Result<Json<MrasAnswer>, ApiError> {
    let after = params.cursor.map(|cursor| parse_mra_id(&cursor)).transpose();
    let after = after.map_err(|_| {
        ApiError::parameter("cursor", "must be the `next` value of the previous page")
    })?;
    let query = MrasQuery { after: after.unwrap_or_default(), limit: read_limit(params.limit)? };
    let (page, as_of): (MraPage, _) = query_aeo(&*node, "mras", &query, params.consistency).await?;
    let next = page.items.last().filter(|_| page.more).map(|mra| mra.id.clone());
    let former_members = node.former_members().await?;
    let mras = page.items.into_iter().map(|mra| with_removals(mra, &former_members)).collect();
    Ok(Json(MrasAnswer { mras, next, as_of }))
}

/// Builds the response for an arrangement. A party's removal from the channel is shown as a
/// departure, unless the party had already left the arrangement.
fn with_removals(mut mra: Mra, former_members: &[FormerMember]) -> MraAnswer {
    for FormerMember { member, removed_ms } in former_members {
        let member = member.id.clone();
        let removed_ms = *removed_ms;
        mra.departures
            .retain(|departure| departure.member != member || departure.effective_ms <= removed_ms);
        let has_left = mra.departures.iter().any(|departure| departure.member == member);
        if mra.terms.parties.contains(&member) && !has_left {
            mra.departures.push(Departure {
                member,
                effective_ms: removed_ms,
                recorded_ms: removed_ms,
            });
        }
    }
    mra.departures.sort_by_key(|it| it.recorded_ms);
    let parties =
        former_members.iter().filter(|former| mra.terms.parties.contains(&former.member.id));
    let parties = parties
        .map(|former| FormerPartyAnswer {
            member: former.member.id.clone(),
            removed_ms: former.removed_ms,
        })
        .collect();
    let mut answer = MraAnswer::from(mra);
    answer.former_parties = parties;
    answer
}

/// The read consistency and the proof format of a query for one arrangement.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct MraParams {
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
    /// Return a proof file of the arrangement in this format, instead of JSON.
    #[param(inline)]
    proof: Option<ProofParam>,
}

/// A mutual recognition arrangement.
#[derive(Serialize, ToSchema)]
pub(crate) struct OneMraAnswer {
    /// The arrangement.
    mra: MraAnswer,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Returns a mutual recognition arrangement with its history.
#[utoipa::path(
    get, path = "/v1/aeo/mras/{id}", operation_id = "show_mra", tag = "aeo",
    params(("id" = String, Path, description = "Id of the arrangement"), MraParams),
    responses(
        (status = 200, description = "The arrangement, or a proof of the arrangement", content(
            (OneMraAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    ApiPath(mra): ApiPath<String>,
    ApiQuery(params): ApiQuery<MraParams>,
) -> Result<Response, ApiError> {
    let query = MraQuery { id: parse_mra_id(&mra).map_err(FieldError::into_parameter_error)? };
    let (arrangement, as_of): (Option<Mra>, _) =
        query_aeo(&*node, "mra", &query, params.consistency).await?;
    let arrangement = arrangement.ok_or_else(|| {
        let detail = format!("arrangement {mra:?} does not exist as of height {}", as_of.height);
        ApiError::new(codes::UNKNOWN_MRA, detail)
    })?;
    match params.proof {
        None => {
            let mra = with_removals(arrangement, &node.former_members().await?);
            Ok(Json(OneMraAnswer { mra, as_of }).into_response())
        }
        Some(format) => {
            let claims = vec![proofs::mra_claim(&query.id)];
            proofs::bundle_response(&*node, format, &mra, claims).await
        }
    }
}
