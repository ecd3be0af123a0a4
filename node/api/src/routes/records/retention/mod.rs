//! The retention periods of members' own records, and the holds on single records.

pub(in crate::routes) mod preview;

use axum::{Json, extract::State};
use precinto_ports::{ExpiryProgress, RetentionChange, RetentionState};
use precinto_protocol::{
    agreements::retention::{EXPIRING_TYPES, Hold, MAX_MONTHS, Retention, SetHold, SetPeriod},
    identity::Role,
    statement::OnBehalf,
};
use precinto_records::RecordType;
use precinto_wire::retention::{
    ExpiryAtNode, PendingPeriod, RecordHold, RetentionAnswer, RetentionForm, RetentionParams,
    RetentionPeriod,
};

use self::preview::Previewer;
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::WaitParams,
    routes::common::calls::{CommandResult, Submitted, submit_and_wait},
    state::AppState,
};

const TYPE_RULE: &str =
    "must be control-result, reference-data, document or aeo; tables and models never expire";
const MONTHS_RULE: &str = "must be between 1 and 1200";

fn expiring_type(text: &str) -> Option<RecordType> {
    text.parse().ok().filter(|it| EXPIRING_TYPES.contains(it))
}

fn is_invalid_length(months: Option<u32>) -> bool {
    months.is_some_and(|it| !(1..=MAX_MONTHS).contains(&it))
}

/// Lists the members' retention periods for their own records.
///
/// Each period has its holds, and the nodes that have declared the erasure or still must. With
/// `type`, the node counts this member's records that the next cutoff would erase.
#[utoipa::path(
    get, path = "/v1/retention", operation_id = "list_retention_periods", tag = "records", params(RetentionParams),
    responses((status = 200, description = "The periods", body = RetentionAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(params): ApiQuery<RetentionParams>,
) -> Result<Json<RetentionAnswer>, ApiError> {
    let read_type =
        |text| expiring_type(text).ok_or_else(|| ApiError::parameter("type", TYPE_RULE));
    let record_type = params.record_type.as_deref().map(read_type).transpose()?;
    if is_invalid_length(params.months) {
        return Err(ApiError::parameter("months", MONTHS_RULE));
    }
    if params.months.is_some() && record_type.is_none() {
        return Err(ApiError::parameter("months", "needs `type`"));
    }
    let shows_cited =
        [Role::Supervisor, Role::Auditor].iter().any(|it| caller.roles().contains(it));
    let previewer = Previewer { app: &state, channel: &state, shows_cited };
    let mut states = state.records.retention_states().await?;
    states.retain(|it| record_type.is_none_or(|wanted| wanted == it.retention.record_type));
    let mut periods = Vec::new();
    for RetentionState { retention, holds, nodes } in states {
        let mut period = period_answer(&retention, holds, nodes);
        if retention.owner == state.node.member() {
            period.postponed = state.member.expirer.postponement(retention.record_type);
            period.preview = match params.months.or(retention.months) {
                Some(months) if record_type.is_some() => {
                    Some(previewer.preview(&retention, months).await?)
                }
                Some(months) if period.postponed.is_some() => {
                    previewer.quick_preview(&retention, months).await?
                }
                _ => None,
            };
            for pending in period.approved.iter_mut().chain(&mut period.proposed) {
                pending.preview = previewer.quick_preview(&retention, pending.months).await?;
            }
        }
        periods.push(period);
    }
    Ok(Json(RetentionAnswer { periods }))
}

fn period_answer(
    retention: &Retention,
    holds: Vec<Hold>,
    nodes: Vec<ExpiryProgress>,
) -> RetentionPeriod {
    let pending = |months| PendingPeriod {
        months,
        starts_ms: None,
        lapses_ms: None,
        proposed_by: None,
        preview: None,
    };
    let hold = |Hold { record, held_ms, released_ms }| RecordHold {
        id: record.id.to_string(),
        held_ms,
        released_ms,
    };
    let cutoff = retention.cutoff.map(|it| it.month);
    let node = |ExpiryProgress { member, node, is_retired, declaration }| {
        let is_behind = declaration.as_ref().map(|it| it.cutoff) < cutoff;
        ExpiryAtNode {
            member,
            node,
            outstanding: is_behind && !is_retired,
            retired: is_behind && is_retired,
            cutoff: declaration.as_ref().map(|it| it.cutoff.to_string()),
            declared_ms: declaration.map(|it| it.declared_ms),
        }
    };
    RetentionPeriod {
        member: retention.owner.clone(),
        record_type: retention.record_type.name().into(),
        months: retention.months,
        approved: retention
            .approved
            .map(|it| PendingPeriod { starts_ms: Some(it.starts_ms), ..pending(it.months) }),
        proposed: retention.proposed.map(|it| PendingPeriod {
            lapses_ms: Some(it.lapses_ms()),
            proposed_by: it.by.pseudonym.map(hex::encode),
            ..pending(it.months)
        }),
        cutoff: cutoff.map(|it| it.to_string()),
        cutoff_ms: retention.cutoff.map(|it| it.time_ms),
        postponed: None,
        holds: holds.into_iter().map(hold).collect(),
        nodes: nodes.into_iter().map(node).collect(),
        preview: None,
    }
}

/// Sets a retention period for this member's own records, or holds or releases one record.
///
/// Expired records are erased at all of this member's nodes and at its partners, and never return.
/// Preview the period with `GET /v1/retention` first. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/retention", operation_id = "change_retention", tag = "records", params(WaitParams),
    request_body = RetentionForm, responses(Submitted),
)]
pub(crate) async fn change(
    State(state): State<AppState>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<RetentionForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(Role::Supervisor, &state.node.channel())?;
    let change = read_change(form)?;
    if let RetentionChange::Period(period) = change {
        check_other_person(&state, supervisor, period).await?;
    }
    let call = state.records.retention_call(change).await?;
    submit_and_wait(&*state.node, supervisor, &wait, call).await
}

fn read_change(form: RetentionForm) -> Result<RetentionChange, ApiError> {
    let RetentionForm { record_type, months, unlimited, hold, release } = form;
    let record_type =
        expiring_type(&record_type).ok_or_else(|| ApiError::field("type", TYPE_RULE))?;
    if is_invalid_length(months) {
        return Err(ApiError::field("months", MONTHS_RULE));
    }
    let set_hold = |field, id: String, is_held| {
        let id = id.parse().map_err(|error| ApiError::field(field, error))?;
        Ok(RetentionChange::Hold(SetHold { record_type, id, is_held }))
    };
    match (months, unlimited, hold, release) {
        (Some(_), None, None, None) | (None, Some(true), None, None) => {
            Ok(RetentionChange::Period(SetPeriod { record_type, months }))
        }
        (None, None, Some(id), None) => set_hold("hold", id, true),
        (None, None, None, Some(id)) => set_hold("release", id, false),
        _ => Err(ApiError::field(
            "months",
            "pass exactly one of `months`, `unlimited`, `hold` and `release`",
        )),
    }
}

/// Refuses an approval by the proposer under another pseudonym, which the contract cannot detect.
async fn check_other_person(
    state: &AppState,
    supervisor: OnBehalf,
    SetPeriod { record_type, months }: SetPeriod,
) -> Result<(), ApiError> {
    let retention = state.records.own_retention(record_type).await?;
    let proposer =
        retention.proposed.filter(|it| Some(it.months) == months).and_then(|it| it.by.pseudonym);
    let is_alias = |proposer| {
        proposer != supervisor.pseudonym
            && state
                .accounts
                .is_same_person(&state.node.channel(), [proposer, supervisor.pseudonym])
    };
    let detail =
        "you proposed this period: another supervisor of your administration must approve it";
    if proposer.is_some_and(is_alias) { Err(ApiError::new("same-person", detail)) } else { Ok(()) }
}
