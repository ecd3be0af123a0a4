//! The firms, containers, vehicles and vessels that the member wants stopped.

use axum::{Json, extract::State, http::request::Parts};
use precinto_import::country;
use precinto_member::{
    audit::{Act, Kind},
    clock::now_ms,
    lookouts::{NewLookout, Target},
};
use precinto_protocol::{aeo::DAY_MS, identity::Role, records::ConsignmentScheme};
use precinto_records::{MatchKey, MatchKind, RecordType, first_invisible};
use precinto_wire::lookouts::{LookoutChange, LookoutForm, LookoutsAnswer};
use serde_json::json;

use super::{
    aeo::fields::parse_operator,
    common::{
        fields::{FieldError, check_text_length},
        times::read_time,
    },
    records::check_reader,
};
use crate::{
    access::{
        auth::Caller,
        read_audit::{ReadAudit, new_action},
    },
    error::ApiError,
    http::extract::ApiJson,
    state::AppState,
};

const MAX_REASON_CHARS: usize = 200;
const MAX_DAYS: u64 = 366;

/// Lists the member's lookouts.
///
/// Requires a role that may read control results.
#[utoipa::path(
    get, path = "/v1/lookouts", operation_id = "list_lookouts", tag = "analytics",
    responses((status = 200, description = "The lookouts in force", body = LookoutsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
) -> Result<Json<LookoutsAnswer>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    let active = state.member.lookouts.active(now_ms()).await?;
    audit.record(json!({}), None, active.all.len())?;
    Ok(Json(LookoutsAnswer { lookouts: active.all.clone(), unreadable: active.unreadable.clone() }))
}

/// Sets a lookout on a firm, a container, a plate or a vessel, or ends one.
///
/// Screening flags every declaration that names the target, and a firm counts in any role. A
/// lookout replaces the caller's earlier lookout on the same target. A channel has up to 10,000
/// lookouts, and no partner sees them. Requires the role `officer` or `supervisor`. The audit trail
/// records only the ids.
#[utoipa::path(
    post, path = "/v1/lookouts", operation_id = "set_lookout", tag = "analytics", request_body = LookoutForm,
    responses((status = 200, description = "The change", body = LookoutChange)),
)]
pub(crate) async fn set(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<LookoutForm>,
) -> Result<Json<LookoutChange>, ApiError> {
    require_deciding_role(&caller)?;
    let audit = |LookoutChange { lookout, ended }: &LookoutChange| {
        let asked = json!({ "lookout": lookout.as_ref().map(|it| &it.id), "ended": ended });
        let act = Act { asked, ..new_action(&parts, &caller, Kind::Account) };
        state.trail.record(act).map_err(ApiError::from)
    };
    let Some(id) = &form.end else {
        let now_ms = now_ms();
        let lookout = read_lookout(&state, &caller, &form, now_ms)?;
        return state.member.lookouts.set(lookout, now_ms, audit).await.map(Json);
    };
    if [&form.scheme, &form.identifier, &form.country, &form.reason, &form.until]
        .iter()
        .any(|it| it.is_some())
    {
        return Err(ApiError::field("end", "cannot be combined with another field"));
    }
    let change = state.member.lookouts.end(check_text_length("end", id)?, audit)?;
    change.map(Json).ok_or_else(|| {
        ApiError::field("end", format!("no lookout has the id {id:?}"))
            .with_hint("The lookout may have ended already. List the lookouts to see their ids.")
    })
}

/// Refuses a caller who may not decide for the whole unit.
pub(super) fn require_deciding_role(caller: &Caller) -> Result<(), ApiError> {
    caller.require(Role::Supervisor).or_else(|_| caller.require(Role::Officer))
}

fn read_lookout(
    state: &AppState,
    caller: &Caller,
    form: &LookoutForm,
    now_ms: u64,
) -> Result<NewLookout, ApiError> {
    let required = |name, value: &Option<String>| {
        let text = value.as_deref().map(str::trim).filter(|it| !it.is_empty());
        text.map(str::to_owned).ok_or_else(|| ApiError::field(name, "is required"))
    };
    let scheme = required("scheme", &form.scheme)?;
    let identifier = required("identifier", &form.identifier)?;
    let target = read_target(state, &scheme, &identifier, form.country.as_deref())?;
    let reason = required("reason", &form.reason)?;
    if reason.chars().count() > MAX_REASON_CHARS {
        let rule = format!("must have at most {MAX_REASON_CHARS} characters");
        return Err(ApiError::field("reason", rule));
    }
    if first_invisible(&reason).is_some() || reason.contains(char::is_control) {
        return Err(ApiError::field("reason", "must be one line without invisible characters"));
    }
    let until_ms = form.until.as_deref().map(read_time).transpose();
    let until_ms = until_ms.map_err(|rule| ApiError::field("until", rule))?;
    if until_ms.is_some_and(|it| it <= now_ms) {
        return Err(ApiError::field("until", "is in the past"));
    }
    if until_ms.is_some_and(|it| it / DAY_MS > now_ms / DAY_MS + MAX_DAYS) {
        return Err(ApiError::field("until", format!("must be at most {MAX_DAYS} days ahead")));
    }
    Ok(NewLookout { target, reason, author: caller.name().into(), until_ms })
}

fn read_target(
    state: &AppState,
    scheme: &str,
    identifier: &str,
    plate_country: Option<&str>,
) -> Result<Target, ApiError> {
    let kind = MatchKind::named(scheme);
    let read_country = |text: &str| match kind {
        Some(MatchKind::Plate) => country(text.trim()).ok_or("must be a country's code or name"),
        _ => Err("applies only to a plate"),
    };
    let plate_country = plate_country.map(read_country).transpose();
    let plate_country = plate_country.map_err(|rule| ApiError::field("country", rule))?;
    let text = check_text_length("identifier", identifier)?;
    // Unlike a declaration, a lookout needs the right check digit. A wrong one may mean that the
    // officer has mistyped another character, and the lookout would then miss its target.
    Ok(match kind {
        Some(MatchKind::CONTAINER) => {
            let number = ConsignmentScheme::Container.normalize(text);
            Target::Key(MatchKey::new(
                MatchKind::CONTAINER,
                &number.map_err(FieldError::identifier)?,
            ))
        }
        Some(kind @ (MatchKind::Plate | MatchKind::Vessel)) => {
            let key =
                MatchKey::parse(kind, text).map_err(|it| ApiError::field("identifier", it))?;
            Target::Key(key.qualified(plate_country))
        }
        Some(_) => {
            let rule = "must be container, plate, vessel, or the scheme of a firm's identifier";
            return Err(ApiError::field("scheme", rule));
        }
        None => {
            let operator = parse_operator(&*state.node, scheme, identifier)?;
            Target::Firm(operator.scheme, operator.identifier)
        }
    })
}
