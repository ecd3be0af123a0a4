//! The period for which the node remembers idempotency keys.

use axum::{Json, extract::State};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{clock::now_ms, error::ApiError, state::AppState};

/// The period for which the node remembers idempotency keys.
#[derive(Serialize, ToSchema)]
pub(crate) struct IdempotencyAnswer {
    /// The node has the key of every write that it received in this many milliseconds before now.
    remembered_ms: u64,
}

/// Returns the period for which the node remembers idempotency keys.
///
/// A write is safe to repeat if its first attempt is within that period. A node of an earlier release ignores keys, and
/// responds with `unknown-path`.
#[utoipa::path(
    get, path = "/v1/idempotency", operation_id = "show_idempotency", tag = "transactions",
    responses((status = 200, description = "The period", body = IdempotencyAnswer)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
) -> Result<Json<IdempotencyAnswer>, ApiError> {
    let since_ms = state.keys.since_ms().await?;
    Ok(Json(IdempotencyAnswer { remembered_ms: now_ms().saturating_sub(since_ms) }))
}
