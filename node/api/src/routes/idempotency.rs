//! The period for which the node remembers idempotency keys.

use axum::{Json, extract::State};
use precinto_member::clock::now_ms;
use serde::Serialize;
use utoipa::ToSchema;

use crate::{error::ApiError, state::AppState};

/// The period for which the node remembers idempotency keys.
#[derive(Serialize, ToSchema)]
pub(crate) struct IdempotencyAnswer {
    /// Length of the period in milliseconds, counted back from now. The node knows the key of every
    /// write that any of the member's nodes made in that period.
    remembered_ms: u64,
}

/// Returns the period for which the node remembers idempotency keys.
///
/// A write is safe to repeat if its first attempt is within that period. A node of an earlier
/// release ignores keys, and responds with `unknown-path`.
#[utoipa::path(
    get, path = "/v1/idempotency", operation_id = "show_idempotency", tag = "transactions",
    responses((status = 200, description = "The period", body = IdempotencyAnswer)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
) -> Result<Json<IdempotencyAnswer>, ApiError> {
    // Idempotency keys are remembered both on the ledger and in this node's own store. Report the
    // period that both cover.
    let ledger_since_ms = state.node.keyed_calls(Default::default()).await?.since_ms;
    let since_ms = state.idempotency_keys.since_ms().await?.max(ledger_since_ms);
    Ok(Json(IdempotencyAnswer { remembered_ms: now_ms().saturating_sub(since_ms) }))
}
