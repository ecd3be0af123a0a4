//! The caller's watch list.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    access::auth::Caller,
    codes,
    error::ApiError,
    http::{extract::ApiJson, limits::MAX_WATCHED},
    routes::common::fields,
    state::AppState,
    watching::Watch,
};

/// A change of a watch list.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WatchForm {
    /// Lookup tags of operators to watch: the field `operator` of an authorization.
    #[serde(default)]
    add: Vec<String>,
    /// Lookup tags of operators to watch no longer.
    #[serde(default)]
    remove: Vec<String>,
}

/// A watch list.
#[derive(Serialize, ToSchema)]
pub(crate) struct WatchAnswer {
    /// Lookup tags of the watched operators. `/v1/aeo/register?watched=true` lists their authorizations.
    operators: Vec<String>,
}

/// Returns the operators that the caller watches.
#[utoipa::path(
    get, path = "/v1/aeo/watch", operation_id = "show_watch_list", tag = "aeo",
    responses((status = 200, description = "The watch list", body = WatchAnswer)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<WatchAnswer>, ApiError> {
    Ok(Json(state.watching.read(caller.name())?.into()))
}

/// Adds operators to the caller's watch list, and removes others.
///
/// The list has up to 20,000 operators, and covers their later authorizations too. Only this node stores the list.
#[utoipa::path(
    post, path = "/v1/aeo/watch", operation_id = "change_watch_list", tag = "aeo", request_body = WatchForm,
    responses((status = 200, description = "The changed watch list", body = WatchAnswer)),
)]
pub(crate) async fn change(
    State(state): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<WatchForm>,
) -> Result<Json<WatchAnswer>, ApiError> {
    let tags = |name, texts: &[String]| {
        texts.iter().map(|it| fields::hash(name, it)).collect::<Result<Vec<_>, _>>()
    };
    let (add, remove) = (tags("add", &form.add)?, tags("remove", &form.remove)?);
    let register = state.search.register().await?;
    if let Some(unknown) = add.iter().find(|it| !register.has_operator(it)) {
        return Err(ApiError::field(
            "add",
            format!("no operator has the lookup tag {}", unknown.to_hex()),
        ));
    }
    drop(register);
    let watch = state.watching.change(caller.name(), |watch| {
        for tag in remove {
            watch.operators.remove(&tag.to_hex());
        }
        watch.operators.extend(add.iter().map(Hash::to_hex));
        if watch.operators.len() > MAX_WATCHED {
            let detail = format!(
                "the watch list would have {} operators, but the limit is {MAX_WATCHED}",
                watch.operators.len()
            );
            return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
                .with_hint("Remove operators from the list first."));
        }
        Ok(())
    })?;
    Ok(Json(watch.into()))
}

/// Returns the lookup tags on a watch list.
pub(in crate::routes) fn operators(watch: &Watch) -> BTreeSet<Hash> {
    watch.operators.iter().filter_map(|it| it.parse().ok()).collect()
}

impl From<Watch> for WatchAnswer {
    fn from(watch: Watch) -> WatchAnswer {
        WatchAnswer { operators: watch.operators.into_iter().collect() }
    }
}
