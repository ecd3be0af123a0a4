//! Announcements of authorizations that lost or regained their validity, until the caller dismisses them.

use std::cmp::Reverse;

use axum::{Json, extract::State, http::StatusCode};
use precinto_protocol::aeo::{DAY_MS, Standing, StandingAuthorization};
use precinto_register::Change;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    Reader, Unnamed,
    rows::{AuthorizationRow, Rows},
    watch,
};
use crate::{
    access::{auth::Caller, reading::Reading},
    codes,
    error::ApiError,
    http::{
        extract::{ApiJson, ApiQuery},
        limits::{DEFAULT_PAGE, MAX_BATCH, MAX_WATCHED},
    },
    model::AsOf,
    ports::loading::{LoadProgress, progress},
    routes::common::fields,
    state::AppState,
    watching::Watch,
};

/// How far back an account's first look goes.
const FIRST_LOOK_MS: u64 = 30 * DAY_MS;

/// The changes to return.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangesParams {
    /// Maximum number of changes: up to 1000, default 50. With 0, the response has only the counts, and reads no name.
    limit: Option<u32>,
}

/// The changes that the caller has not dismissed.
#[derive(Serialize, ToSchema)]
pub(crate) struct ChangesAnswer {
    /// The changes: those of watched operators first, then the newest.
    changes: Vec<StatusChange>,
    /// Number of changes, including those beyond `limit`.
    total: usize,
    /// Number of these changes that concern watched operators.
    watched: usize,
    /// Whether names are missing because the node is still indexing them.
    indexing: bool,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
    /// The next time at which any authorization changes without a transaction, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// The last time that an authorization lost or regained its validity.
#[derive(Serialize, ToSchema)]
struct StatusChange {
    /// The authorization with its present status.
    authorization: AuthorizationRow,
    /// `true` if the authorization lost its validity, `false` if it regained it.
    lost: bool,
    /// Time of the change, Unix time in milliseconds. A backdated change counts from its recording.
    changed_ms: u64,
    /// Whether the operator is on the caller's watch list.
    watched: bool,
    /// After a loss: another authorization of the operator that is valid now, such as a renewal.
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_instead: Option<AuthorizationRow>,
}

/// The changes that the caller has seen. A later change of the same authorization is announced again.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DismissForm {
    /// Single changes.
    #[serde(default)]
    changes: Vec<DismissedChange>,
    /// Dismiss every change up to this ledger time: `time_ms` of the response that the caller has seen.
    until_ms: Option<u64>,
}

/// A change, as `/v1/aeo/changes` returned it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedChange {
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    /// Time of the change, Unix time in milliseconds.
    changed_ms: u64,
}

/// Lists the authorizations that lost or regained their validity, and that the caller has not dismissed.
///
/// The list has the authorizations of all partners, and the member's own ones that the caller watches. Suspensions,
/// endings, expiries and the removal of an issuer count, each from the time at which it takes effect. An account's first
/// request goes back 30 days. The names in the response are reported to their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/changes", operation_id = "list_status_changes", tag = "aeo", params(ChangesParams),
    responses((status = 200, description = "The changes", body = ChangesAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    reading: Reading,
    ApiQuery(params): ApiQuery<ChangesParams>,
) -> Result<Json<ChangesAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if limit > MAX_BATCH {
        return Err(ApiError::parameter("limit", format!("must be between 0 and {MAX_BATCH}")));
    }
    let reader =
        Reader::new(&state, &caller, if limit == 0 { Unnamed::Always } else { Unnamed::Continue })
            .await?;
    let ((height, time_ms), own) = (reader.register.state(), state.node.member());
    let watch = state.watching.change(caller.name(), |watch| {
        watch.seen_ms.get_or_insert(time_ms.saturating_sub(FIRST_LOOK_MS));
        Ok(())
    })?;
    let operators = watch::operators(&watch);
    let is_watched = |it: &StandingAuthorization| operators.contains(&it.authorization.operator);
    let all = reader.register.changes(watch.seen_ms.unwrap_or_default(), &reader.removals);
    let mut open: Vec<_> = all
        .filter(|it| it.authorization.authorization.member != own || is_watched(it.authorization))
        .filter(|it| {
            let of = &it.authorization.authorization;
            watch
                .dismissed
                .get(&key(&of.member, &of.number))
                .is_none_or(|seen_ms| *seen_ms < it.changed_ms)
        })
        .collect();
    let (total, watched) =
        (open.len(), open.iter().filter(|it| is_watched(it.authorization)).count());
    open.sort_by_cached_key(|it| Reverse((is_watched(it.authorization), it.changed_ms)));
    let (as_of, changes_ms) = (reader.as_of(None).times(), reader.register.next_turn_ms());
    let valid_instead = |change: &Change<'_>| {
        let all = reader.register.reach(change.authorization.authorization.operator, &own, as_of);
        all.into_iter().find(|it| {
            change.lost && reader.removals.authorization(it, as_of).0 == Standing::Valid.name()
        })
    };
    let open: Vec<_> = open
        .into_iter()
        .take(limit)
        .map(|it| (it.authorization.clone(), it.lost, it.changed_ms, valid_instead(&it)))
        .collect();
    let indexing = limit > 0 && reader.names.is_none() && super::reads_names(&caller);
    let (names, removals) = reader.finish(open.iter().flat_map(|it| it.3.iter().chain([&it.0])));
    reading.record(names.audited(json!({})), height, open.len())?;
    let rows = Rows { names: names.reported(&state, &caller).await, removals, as_of };
    let change = |(standing, lost, changed_ms, valid): (_, _, _, Option<_>)| StatusChange {
        valid_instead: valid.map(|it| rows.authorization(it)),
        watched: is_watched(&standing),
        authorization: rows.authorization(standing),
        lost,
        changed_ms,
    };
    let changes = open.into_iter().map(change).collect();
    Ok(Json(ChangesAnswer {
        changes,
        total,
        watched,
        indexing,
        loading: progress(&state, indexing),
        changes_ms,
        as_of: AsOf::new(&*state.node, height, time_ms),
    }))
}

/// Dismisses changes for the caller's account.
#[utoipa::path(
    post, path = "/v1/aeo/changes/dismiss", operation_id = "dismiss_status_changes", tag = "aeo", request_body = DismissForm,
    responses((status = 204, description = "The changes are dismissed")),
)]
pub(crate) async fn dismiss(
    State(state): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<DismissForm>,
) -> Result<StatusCode, ApiError> {
    let newest = AsOf::newest(&*state.node).await?;
    // A later time would hide changes that nobody has seen.
    let past = |name, time_ms, now_ms: u64| match time_ms <= now_ms {
        true => Ok(time_ms),
        false => Err(ApiError::field(name, format!("is after the ledger's time, {now_ms}"))),
    };
    let until_ms = form.until_ms.map(|it| past("until_ms", it, newest.time_ms)).transpose()?;
    state.watching.change(caller.name(), |watch: &mut Watch| {
        for DismissedChange { member, number, changed_ms } in &form.changes {
            let key = key(fields::bounded("member", member)?, fields::bounded("number", number)?);
            let seen_ms = watch.dismissed.entry(key).or_default();
            *seen_ms = past("changed_ms", *changed_ms, newest.now_ms())?.max(*seen_ms);
        }
        watch.seen_ms = watch.seen_ms.max(until_ms);
        let seen_ms = watch.seen_ms;
        watch.dismissed.retain(|_, it| Some(*it) > seen_ms);
        if watch.dismissed.len() > MAX_WATCHED {
            let detail = format!("an account can dismiss up to {MAX_WATCHED} single changes");
            return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
                .with_hint("Dismiss all changes at once."));
        }
        Ok(())
    })?;
    Ok(StatusCode::NO_CONTENT)
}

fn key(member: &str, number: &str) -> String {
    format!("{member}/{number}")
}
