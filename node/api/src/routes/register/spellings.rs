//! Confirmed spellings. When a company name matches only approximately or ambiguously, an officer
//! can confirm which operator it means. Later checks reuse that decision.

use axum::{Json, extract::State, http::request::Parts};
use precinto_member::{
    as_of::AsKnownExt,
    audit::{Act, Kind},
    check::RegisterReader,
    clock::now_ms,
    spellings::{StoredSpelling, candidates},
    withholdings::extender::NameRequirement,
};
use precinto_ports::codes;
use precinto_protocol::{
    aeo::{normalize_number, verdict::Inquiry},
    identity::Role,
};
use precinto_records::RecordType;
use precinto_register::{CheckedEntry, Checker};
use precinto_wire::spellings::{
    ConfirmSpellingForm, ConfirmedSpelling, DeleteSpellingForm, DeletedSpellingAnswer,
    SpellingsAnswer,
};
use serde_json::json;

use crate::{
    access::{auth::Caller, read_audit::new_action},
    error::ApiError,
    http::{extract::ApiJson, limits::MAX_SPELLINGS},
    routes::{common::fields, records::check_reader},
    state::AppState,
};

/// Lists the confirmed spellings of operators' names.
///
/// Requires a role that may read `aeo` records.
#[utoipa::path(
    get, path = "/v1/aeo/spellings", operation_id = "list_spellings", tag = "aeo",
    responses((status = 200, description = "The decisions that hold", body = SpellingsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<SpellingsAnswer>, ApiError> {
    check_reader(&caller, RecordType::Aeo)?;
    let reader = RegisterReader::new(&state.member, &caller, NameRequirement::Required).await?;
    let decisions = reader.with_checker(|checker| state.member.spellings.read(checker))?;
    let mut spellings = Vec::from_iter(decisions.into_values().map(|it| it.decision));
    spellings.sort_by_key(|it| it.confirmed_ms);
    Ok(Json(SpellingsAnswer { spellings }))
}

/// Confirms which operator a similar or ambiguous name refers to.
///
/// The decision applies to later checks of this name and country, by any account at this node. It
/// ends when the operator's legal name changes or is erased. The request fails with `not-newest` if
/// the spelling is confirmed for another operator. A channel has up to 5,000 decisions. Requires
/// the role `officer`. The audit trail records the change without the name.
#[utoipa::path(
    post, path = "/v1/aeo/spellings", operation_id = "confirm_spelling", tag = "aeo", request_body = ConfirmSpellingForm,
    responses((status = 200, description = "The decision, which may be an earlier one for the same operator", body = ConfirmedSpelling)),
)]
pub(crate) async fn confirm(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<ConfirmSpellingForm>,
) -> Result<Json<ConfirmedSpelling>, ApiError> {
    caller.require(Role::Officer)?;
    let reader = RegisterReader::new(&state.member, &caller, NameRequirement::Required).await?;
    let inquiry = Inquiry::new(state.node.member(), reader.as_of(None).times());
    let confirm = |checker: &Checker<'_>| {
        state.member.spellings.change(checker, |decisions| {
            let country = form.country.as_deref().unwrap_or_default();
            let unresolved = candidates(checker, &form.name, country, &inquiry);
            let stored = build_decision(checker, &unresolved, &form, &inquiry, &caller)?;
            let decision = stored.decision.clone();
            // The new decision can replace an earlier one that checks no longer use, for example
            // because the authorization was renewed under another name.
            let applies = |earlier: &&ConfirmedSpelling| {
                checker
                    .apply_confirmation(&unresolved, &earlier.member, &earlier.number, &inquiry)
                    .is_some()
            };
            let earlier = decisions.get(&decision.spelling).map(|it| &it.decision);
            match earlier.filter(applies) {
                Some(existing) if existing.operator == decision.operator => {
                    return Ok(existing.clone());
                }
                Some(ConfirmedSpelling { confirmed_by, number, member, spelling, .. }) => {
                    let detail =
                        format!("{confirmed_by} has confirmed this name for {number} of {member}");
                    let hint =
                        format!("If that decision is wrong, delete the spelling {spelling}.");
                    return Err(ApiError::new("not-newest", detail).with_hint(hint));
                }
                None if earlier.is_none() && decisions.len() >= MAX_SPELLINGS => {
                    let detail =
                        format!("the node already has {MAX_SPELLINGS} confirmed spellings");
                    let hint = "Delete a spelling that is no longer used.";
                    return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail).with_hint(hint));
                }
                None => audit_change(&state, &parts, &caller, &decision)?,
            }
            decisions.insert(decision.spelling.clone(), stored);
            Ok(decision)
        })
    };
    let decision = reader.with_checker(confirm)?;
    state.member.spellings.repeat(&decision)?;
    Ok(Json(decision))
}

/// Deletes a confirmed spelling.
///
/// Requires the role `officer`. The audit trail records the change.
#[utoipa::path(
    post, path = "/v1/aeo/spellings/delete", operation_id = "delete_spelling", tag = "aeo", request_body = DeleteSpellingForm,
    responses((status = 200, description = "The spelling has no decision now", body = DeletedSpellingAnswer)),
)]
pub(crate) async fn delete(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<DeleteSpellingForm>,
) -> Result<Json<DeletedSpellingAnswer>, ApiError> {
    caller.require(Role::Officer)?;
    let id = fields::hash("spelling", &form.spelling)?.to_hex();
    let reader = RegisterReader::new(&state.member, &caller, NameRequirement::Required).await?;
    let deleted = reader.with_checker(|checker| {
        state.member.spellings.change(checker, |decisions| {
            let deleted = decisions.remove(&id).map(|it| it.decision);
            deleted.iter().try_for_each(|it| audit_change(&state, &parts, &caller, it))?;
            Ok::<_, ApiError>(deleted)
        })
    })?;
    Ok(Json(DeletedSpellingAnswer { deleted }))
}

/// Builds the decision that a request describes. Fails unless a check would apply that decision
/// now. `unresolved` is the result of checking the name without any confirmed spelling.
fn build_decision(
    checker: &Checker<'_>,
    unresolved: &CheckedEntry,
    ConfirmSpellingForm { number, member, .. }: &ConfirmSpellingForm,
    inquiry: &Inquiry,
    caller: &Caller,
) -> Result<StoredSpelling, ApiError> {
    // `spelling` is a hash that identifies the spelling, not its text.
    let Some(spelling) = unresolved.confirmable_name.map(|it| it.spelling) else {
        let rule = format!(
            "must be only a similar or ambiguous name, but its check gives the match `{}` and the reason `{}`",
            unresolved.matched.name(),
            unresolved.reason()
        );
        return Err(ApiError::field("name", rule));
    };
    let number = normalize_number(number);
    let candidates =
        unresolved.other_authorizations.iter().map(|it| &it.authorization).filter(|candidate| {
            Some(&candidate.number) == number.as_ref()
                && member.as_ref().is_none_or(|id| *id == candidate.member)
        });
    let chosen = match Vec::from_iter(candidates)[..] {
        [only] => only,
        [] => return Err(ApiError::field("number", "is not among the candidates for this name")),
        _ => {
            return Err(ApiError::field(
                "member",
                "is required: several candidates have this number",
            ));
        }
    };
    let name_hash = checker
        .apply_confirmation(unresolved, &chosen.member, &chosen.number, inquiry)
        .and_then(|_| checker.name_hash(spelling, &chosen.member, &chosen.number))
        .ok_or_else(|| {
            ApiError::field(
                "number",
                "names an operator with another country, or with a newer name",
            )
        })?;
    let decision = ConfirmedSpelling {
        spelling: spelling.to_hex(),
        operator: chosen.operator.to_hex(),
        member: chosen.member.clone(),
        number: chosen.number.clone(),
        confirmed_by: caller.name().to_owned(),
        confirmed_ms: now_ms(),
    };
    Ok(StoredSpelling { decision, name_hash: name_hash.to_hex() })
}

/// Writes a change to the audit trail. The spelling's id is omitted, because anyone with the lookup
/// key could test guessed names against it.
fn audit_change(
    state: &AppState,
    parts: &Parts,
    caller: &Caller,
    ConfirmedSpelling { operator, member, number, .. }: &ConfirmedSpelling,
) -> Result<(), ApiError> {
    let audit_params = json!({ "operator": operator, "member": member, "number": number });
    Ok(state
        .trail
        .record(Act { asked: audit_params, ..new_action(parts, caller, Kind::Account) })?)
}
