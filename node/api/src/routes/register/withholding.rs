//! Withholding a partner operator's benefits at the member's own border, and lifting that.

use axum::extract::State;
use precinto_protocol::{
    aeo::{
        AsOf, CONTRACT, Mra,
        withholding::{ChangeWithholding, WITHHOLDING_REVISION},
    },
    agreements::RecordRef,
    cbor,
    hash::Hash,
    identity::Role,
    records::RecordId,
};
use precinto_records::RecordType;
use precinto_register::Register;
use precinto_wire::withholdings::WithholdingForm;

use crate::{
    access::auth::Caller,
    codes,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::{TransactionAnswer, WaitParams},
    ports::port::OfficerCall,
    routes::{
        aeo::{self, forms::reference, guarding::revision},
        common::{
            calls::{Answer, run},
            fields,
            times::{TimeForm, takes_effect},
        },
    },
    state::AppState,
};

/// Withholds a partner operator's benefits at the border of the caller's member.
///
/// Every answer of this member then has the reason `withheld`, under all arrangements and also after a renewal. The
/// authorization's status and other parties' eligibility do not change. **Every member and auditor permanently learns the
/// operator's lookup tag, the party, the times, `class`, `reference` and `result`.** Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/aeo/withholdings", operation_id = "withhold_benefits", tag = "aeo", params(WaitParams), request_body = WithholdingForm,
    responses(
        (status = 200, description = "The transaction is committed", body = TransactionAnswer),
        (status = 202, description = "The transaction is accepted, but its status is not final yet", body = TransactionAnswer),
    ),
)]
pub(crate) async fn withhold(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithholdingForm>,
) -> Answer {
    decide(&state, &caller, &wait, "withhold", form).await
}

/// Lifts a withholding of the caller's member.
///
/// The operator is then eligible again, unless its authorization or the arrangement says otherwise. Requires the role
/// `supervisor`.
#[utoipa::path(
    post, path = "/v1/aeo/withholdings/lift", operation_id = "lift_withholding", tag = "aeo", params(WaitParams), request_body = WithholdingForm,
    responses(
        (status = 200, description = "The transaction is committed", body = TransactionAnswer),
        (status = 202, description = "The transaction is accepted, but its status is not final yet", body = TransactionAnswer),
    ),
)]
pub(crate) async fn lift(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithholdingForm>,
) -> Answer {
    decide(&state, &caller, &wait, "lift", form).await
}

async fn decide(
    state: &AppState,
    caller: &Caller,
    wait: &WaitParams,
    method: &str,
    form: WithholdingForm,
) -> Answer {
    let node = &*state.node;
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    let number = aeo::fields::number(&form.number)?;
    let (class, reference) = (fields::named("class", &form.class)?, reference(form.reference)?);
    let effective_ms = takes_effect(form.effective.map(TimeForm::Text).as_ref())?;
    if revision(node).await? < WITHHOLDING_REVISION {
        let detail = "this channel's aeo contract cannot withhold benefits: it needs an upgrade to release 0.5";
        return Err(ApiError::new(codes::CONTRACT_OUTDATED, detail));
    }
    let result = match &form.result {
        Some(id) => Some(own_result(state, id).await?),
        None => None,
    };
    let register = state.search.register().await?;
    let (operator, mra) = operator(&register, &node.member(), form.member.as_deref(), &number)?;
    drop(register);
    let args =
        ChangeWithholding { operator, mra, effective_ms, class, reference, result, follows: None };
    let call =
        OfficerCall { contract: CONTRACT.into(), method: method.into(), args: cbor::encode(&args) };
    run(node, supervisor, wait, call).await
}

/// Reads the id of a control result that the node's member has filed and not withdrawn.
async fn own_result(state: &AppState, id: &str) -> Result<RecordId, ApiError> {
    let id = id.parse().map_err(|error| ApiError::field("result", error))?;
    let record =
        RecordRef { owner: state.node.member(), record_type: RecordType::ControlResult, id };
    match state.records.show(record, None).await? {
        Some(found) if found.version.withdrawn.is_none() => Ok(id),
        Some(_) => Err(ApiError::field("result", "is the id of a withdrawn control result")),
        None => Err(ApiError::field("result", "is not the id of one of your own control results")),
    }
}

/// Returns the holder of a partner's authorization, and an arrangement with its issuer that `party` has accepted.
fn operator(
    register: &Register,
    party: &str,
    issuer: Option<&str>,
    number: &str,
) -> Result<(Hash, Option<String>), ApiError> {
    let time_ms = register.state().1;
    let found = register.numbered(number, AsOf { effective_ms: time_ms, recorded_ms: time_ms });
    let found = found.into_iter().map(|it| it.authorization);
    let (own, partners): (Vec<_>, Vec<_>) = found
        .filter(|it| issuer.is_none_or(|issuer| issuer == it.member))
        .partition(|it| it.member == party);
    match &partners[..] {
        [only] => {
            let is_shared = |mra: &&Mra| {
                mra.terms.parties.contains(&only.member)
                    && mra.acceptances.iter().any(|it| it.member == party)
            };
            Ok((only.operator, register.mras().iter().find(is_shared).map(|it| it.id.clone())))
        }
        [] if own.is_empty() => {
            let detail = match issuer {
                Some(issuer) => format!("member {issuer:?} has no authorization {number:?}"),
                None => format!("no member has an authorization {number:?}"),
            };
            Err(ApiError::new(codes::UNKNOWN_AUTHORIZATION, detail))
        }
        [] => {
            let rule = "is your own authorization: suspend it, which stops its benefits everywhere";
            Err(ApiError::field("number", rule))
        }
        several => {
            let issuers = Vec::from_iter(several.iter().map(|it| it.member.as_str())).join(", ");
            Err(ApiError::field("member", format!("is required: {issuers} each have this number")))
        }
    }
}
