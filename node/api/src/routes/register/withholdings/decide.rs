//! A supervisor's decisions: withholding a partner operator's benefits at the member's own border,
//! lifting the withholding, and erasing its grounds.

use std::time::Duration;

use axum::{Json, extract::State, http::request::Parts};
use precinto_member::{
    aeo_contract::contract_revision,
    audit::{Act, Kind},
    check::RegisterReader,
    withholdings::{
        announced::announce_extensions,
        extender::NameRequirement,
        grounds::{self, GroundsLocation},
        release::{
            COMMIT_WAIT, ExtensionToRecord, check_lifting_ends, extension_to_record,
            release_dependent,
        },
    },
};
use precinto_ports::{OfficerCall, Wait, codes};
use precinto_protocol::{
    aeo::{
        AsOf, CONTRACT, ReasonClass,
        withholding::{ChangeWithholding, PLACEHOLDER_CLASS, WITHHOLDING_REVISION},
    },
    agreements::RecordRef,
    cbor,
    hash::Hash,
    identity::Role,
    outcome::Status,
    records::RecordId,
    statement::OnBehalf,
    transaction::TransactionId,
};
use precinto_records::RecordType;
use precinto_register::{Register, Shipment};
use precinto_wire::withholdings::{GroundsErased, GroundsForm, WithholdingForm};
use serde_json::{Value, json};

use crate::{
    access::{auth::Caller, read_audit::new_action},
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    idempotency::{
        Reply, submit_one,
        waiting::{command_outcome, missing_result_error},
    },
    model::WaitParams,
    routes::{
        aeo,
        common::{
            calls::{CommandResult, Submitted},
            fields,
            times::{TimeForm, parse_effective_ms},
        },
    },
    state::AppState,
};

/// Maximum time that the background task waits for the outcome of a decision.
const OUTCOME_WAIT: Duration = Duration::from_secs(60);

/// Maximum number of characters in the private reference of a decision.
const MAX_REFERENCE_CHARS: usize = 64;

/// Withholds a partner operator's benefits at the border of the caller's member.
///
/// Every eligibility check of the operator for this member then has the reason `withheld`, under
/// all arrangements and also after a renewal. The node extends the withholding to every operator
/// that it knows or learns to be of the same firm. The authorization's status and other parties'
/// eligibility do not change. **Every member, auditor and recipient of the operator's proofs
/// permanently learns the operator's lookup tag, the party and the times.** Only this member's
/// nodes store `class`, `reference` and `result`. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/aeo/withholdings", operation_id = "withhold_benefits", tag = "aeo", params(WaitParams), request_body = WithholdingForm,
    responses(Submitted),
)]
pub(crate) async fn withhold(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithholdingForm>,
) -> CommandResult {
    decide(&state, &caller, &wait, "withhold", form).await
}

/// Lifts a withholding of the caller's member.
///
/// An extension is a withholding that the node applied automatically to a linked operator. Lifting
/// the original withholding lifts its extensions too. Lifting an extension releases the linked
/// operator, and any operators that are linked only through that one. By default, the release
/// applies from the extension's start. An operator stays withheld if it is linked with another
/// withheld operator. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/aeo/withholdings/lift", operation_id = "lift_withholding", tag = "aeo", params(WaitParams), request_body = WithholdingForm,
    responses(Submitted),
)]
pub(crate) async fn lift(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithholdingForm>,
) -> CommandResult {
    decide(&state, &caller, &wait, "lift", form).await
}

/// Submits a decision. `method` is the contract method: `withhold` or `lift`.
async fn decide(
    state: &AppState,
    caller: &Caller,
    wait: &WaitParams,
    method: &str,
    form: WithholdingForm,
) -> CommandResult {
    let node = &*state.node;
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    let wait_limit = wait.to_wait()?;
    let number = aeo::fields::parse_number(&form.number)?;
    let class = fields::parse_enum("class", &form.class)?;
    let reference = parse_reference(&form.reference)?;
    let mut effective_ms = parse_effective_ms(form.effective.map(TimeForm::Text).as_ref())?;
    if contract_revision(node).await? < WITHHOLDING_REVISION {
        let detail = "this channel's aeo contract cannot withhold benefits: it needs an upgrade to release 0.5";
        return Err(ApiError::new(codes::CONTRACT_OUTDATED, detail));
    }
    let register = state.search.register().await?;
    let (operator, mra) =
        find_partner_operator(&register, &node.member(), form.member.as_deref(), &number)?;
    drop(register);
    let control_result = match &form.result {
        Some(id) => Some(check_own_result(state, caller, id, operator).await?),
        None => None,
    };
    let mut follows = None;
    if let Some(source) = &form.ends {
        if method != "lift" {
            return Err(ApiError::field("ends", "applies only to a lifting"));
        }
        let source = fields::hash("ends", source)?;
        let decision_count = check_lifting_ends(&state.member, operator, source).await?;
        // The contract then refuses the second of two simultaneous liftings. A release may first
        // have to record its extension, which makes the log longer.
        follows = decision_count.try_into().ok().filter(|_| source == operator);
    }
    if method == "lift" {
        effective_ms =
            prepare_lifting(state, supervisor, (operator, mra.clone()), effective_ms).await?;
    }
    // The grounds (the reason class, the reference and the control result) must stay erasable, but
    // blocks store the arguments of a call permanently. The node therefore stores the grounds in
    // the member store, and signs a call with a placeholder.
    let placeholder =
        state.member.grounds.store(operator, class, reference.clone(), control_result)?;
    let args = ChangeWithholding {
        operator,
        mra,
        effective_ms,
        class: PLACEHOLDER_CLASS,
        reference: placeholder.clone(),
        result: None,
        follows,
    };
    let call =
        OfficerCall { contract: CONTRACT.into(), method: method.into(), args: cbor::encode(&args) };
    let submitted = submit_one(node, supervisor, call, Reply::Transaction).await;
    // Discard the grounds only if the request itself was refused. After a failure of the node, the
    // transaction may still be committed.
    if submitted.as_ref().is_err_and(|it| !it.is_caused_by_node()) {
        state.member.grounds.discard(&placeholder)?;
    }
    let id = submitted?;
    let is_lifting = method == "lift";
    let completion = tokio::spawn(finish_decision(
        state.clone(),
        (id, supervisor),
        args,
        is_lifting.then_some((class, reference)),
    ));
    let answer = command_outcome(node, id, wait_limit).await?;
    if node.transaction(id).await?.status == Status::Committed {
        completion.await.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?;
    }
    Ok(answer)
}

/// Reads a private reference. It never reaches the ledger, whose references allow fewer characters.
fn parse_reference(text: &str) -> Result<String, ApiError> {
    let text = text.trim();
    if text.chars().count() > MAX_REFERENCE_CHARS || text.contains(char::is_control) {
        let rule = format!("must be one line of at most {MAX_REFERENCE_CHARS} characters");
        return Err(ApiError::field("reference", rule));
    }
    Ok(text.into())
}

/// Records an implied extension that a lifting needs, and returns the lifting's effective time.
async fn prepare_lifting(
    state: &AppState,
    supervisor: OnBehalf,
    operator_and_mra: (Hash, Option<String>),
    requested_effective_ms: Option<u64>,
) -> Result<Option<u64>, ApiError> {
    let extension = extension_to_record(&state.member, operator_and_mra, requested_effective_ms);
    let Some(ExtensionToRecord { call, effective_ms }) = extension.await? else {
        return Ok(requested_effective_ms);
    };
    let node = &*state.node;
    let id =
        node.call_as(supervisor, vec![call]).await.pop().ok_or_else(missing_result_error)??;
    let wait = Wait { attested: false, timeout: COMMIT_WAIT };
    match command_outcome(node, id, Some(wait)).await {
        // The operator's log has grown since it was read, so the contract refused the call. The
        // node has recorded the extension itself in the meantime.
        Err(error) if error.problem().code == codes::NOT_NEWEST => Ok(requested_effective_ms),
        outcome => outcome.map(|_| Some(effective_ms)),
    }
}

/// Finishes a decision in the background, even if the client has disconnected. Discards the grounds
/// if the transaction failed. Otherwise, a lifting also releases the operators that were withheld
/// only through their link to the lifted operator. The node then records any extensions that the
/// ledger lacks.
///
/// `lifting` has the reason class and the reference if the decision is a lifting.
async fn finish_decision(
    state: AppState,
    (id, supervisor): (TransactionId, OnBehalf),
    args: ChangeWithholding,
    lifting: Option<(ReasonClass, String)>,
) {
    let transactions =
        state.node.wait(vec![id], Wait { attested: false, timeout: OUTCOME_WAIT }).await;
    if transactions.iter().flatten().any(|it| ApiError::from_failed_transaction(it).is_some()) {
        // Ignore a failure, which is already logged. Any leftover grounds are removed when the
        // operator's grounds are erased.
        state.member.grounds.discard(&args.reference).ok();
        return;
    }
    if lifting.is_none()
        && let Err(error) = announce_extensions(&state.member, args.operator).await
    {
        // Only log the failure. The supervisors then get a notice of each extension.
        tracing::warn!(detail = error.message, "failed to note the extensions of a withholding");
    }
    if let Some((class, reference)) = lifting
        && let Err(error) =
            release_dependent(&state.member, supervisor, &args, (class, &reference)).await
    {
        // Only log the failure. The dependent operators stay on the list of withholdings, where a
        // supervisor can release them one by one.
        let detail = error.message;
        tracing::warn!(detail, "failed to release the operators that depend on a released one");
    }
    // Record the extensions on the ledger, so that other nodes learn them.
    state.member.extender.try_record_extensions().await;
}

/// Erases the grounds of the member's decisions on an operator's benefits.
///
/// The node permanently erases the reasons, the references and the links to control results. The
/// decisions stay in force. The erasure reaches all nodes of this member. Requires the role
/// `supervisor`. The audit trail records the erasure.
#[utoipa::path(
    post, path = "/v1/aeo/withholdings/erase-grounds", operation_id = "erase_withholding_grounds", tag = "aeo", request_body = GroundsForm,
    responses((status = 200, description = "The numbers of erased and permanent grounds", body = GroundsErased)),
)]
pub(crate) async fn erase_grounds(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<GroundsForm>,
) -> Result<Json<GroundsErased>, ApiError> {
    caller.require(Role::Supervisor)?;
    let number = aeo::fields::parse_number(&form.number)?;
    let party = state.node.member();
    let register = state.search.register().await?;
    let (operator, _) = find_partner_operator(&register, &party, form.member.as_deref(), &number)?;
    drop(register);
    let removals = state.member.extender.recorded_removals().await?;
    let decisions = removals.withholdings().logs().flatten().map(|it| &it.decision);
    let own_decisions = decisions.filter(|it| it.operator == operator && it.party == party);
    let locations = Vec::from_iter(own_decisions.map(grounds::locate));
    let count = |place| locations.iter().filter(|(location, _)| *location == place).count();
    let audit_params = json!({ "operator": operator.to_hex() });
    state
        .trail
        .record(Act { asked: audit_params, ..new_action(&parts, &caller, Kind::Account) })?;
    let unavailable =
        locations.iter().filter(|(location, _)| *location == GroundsLocation::Unavailable);
    state
        .member
        .grounds
        .erase(operator, &Vec::from_iter(unavailable.map(|(_, placeholder)| *placeholder)))?;
    Ok(Json(GroundsErased {
        erased: count(GroundsLocation::Private),
        permanent: count(GroundsLocation::Ledger),
        not_held: Some(count(GroundsLocation::Unavailable)).filter(|it| *it > 0),
    }))
}

/// Parses the id of a control result. Fails unless the result belongs to this node's member, is not
/// withdrawn, and mentions the firm of `operator`.
async fn check_own_result(
    state: &AppState,
    caller: &Caller,
    id: &str,
    operator: Hash,
) -> Result<RecordId, ApiError> {
    let id = id.parse().map_err(|error| ApiError::field("result", error))?;
    let party = state.node.member();
    let record = RecordRef { owner: party.clone(), record_type: RecordType::ControlResult, id };
    let refusal = |rule: &str| ApiError::field("result", rule);
    let stored_result = state.records.show(record, None).await?;
    let stored_result =
        stored_result.ok_or_else(|| refusal("is not the id of one of your own control results"))?;
    if stored_result.version.withdrawn.is_some() {
        return Err(refusal("is the id of a withdrawn control result"));
    }
    let document: Option<Value> =
        stored_result.document.and_then(|it| serde_json::from_str(&it).ok());
    let document =
        document.ok_or_else(|| refusal("is the id of a result whose document this node lacks"))?;
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Required).await?;
    match reader.with_checker(|checker| {
        Shipment::read(&document).mentions_firm_of(operator, checker, &party)
    }) {
        true => Ok(id),
        false => {
            Err(refusal("is the id of a control result that does not name this operator's firm"))
        }
    }
}

/// Finds a partner's authorization by `number`. Returns the holder's lookup tag. If `party` has
/// accepted an arrangement with the issuer, also returns that arrangement's id.
fn find_partner_operator(
    register: &Register,
    party: &str,
    issuer: Option<&str>,
    number: &str,
) -> Result<(Hash, Option<String>), ApiError> {
    let time_ms = register.state().time_ms;
    let authorizations =
        register.find_by_number(number, AsOf { effective_ms: time_ms, recorded_ms: time_ms });
    let authorizations = authorizations.into_iter().map(|it| it.authorization);
    let (own_authorizations, partner_authorizations): (Vec<_>, Vec<_>) = authorizations
        .filter(|it| issuer.is_none_or(|issuer| issuer == it.member))
        .partition(|it| it.member == party);
    match &partner_authorizations[..] {
        [only] => {
            let mra = register.arrangement_with(party, &only.member);
            Ok((only.operator, mra.map(|it| it.id.clone())))
        }
        [] if own_authorizations.is_empty() => {
            let detail = match issuer {
                Some(issuer) => format!("member {issuer:?} has no authorization {number:?}"),
                None => format!("no member has an authorization {number:?}"),
            };
            Err(ApiError::new(codes::UNKNOWN_AUTHORIZATION, detail))
        }
        [] => {
            let rule = "is your own authorization, and withholdings concern only those of partners; to stop its benefits everywhere, suspend it";
            Err(ApiError::field("number", rule))
        }
        several => {
            let issuers = Vec::from_iter(several.iter().map(|it| it.member.as_str())).join(", ");
            Err(ApiError::field("member", format!("is required: {issuers} each have this number")))
        }
    }
}
