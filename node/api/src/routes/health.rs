//! Liveness, readiness and metrics, for monitoring.

use axum::{
    Json,
    extract::State,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use precinto_ports::{Health, codes};
use prometheus::TextEncoder;
use serde::Serialize;
use utoipa::ToSchema;

use super::problems;
use crate::{error::ApiError, state::AppState};

/// Media type of the Prometheus text format.
const METRICS_TEXT: &str = "text/plain; version=0.0.4";

/// Checks that the process responds (liveness probe).
#[utoipa::path(
    get, path = "/livez", tag = "operation", security(()),
    responses((status = 200, description = "The process is running", body = String)),
)]
pub(crate) async fn live() -> &'static str {
    "ok\n"
}

/// Readiness of the node to serve requests.
#[derive(Serialize, ToSchema)]
pub(crate) struct Readiness {
    /// Whether the node is ready: it has no problem that stops service.
    ready: bool,
    /// The codes of the problems that stop service. `/v1/problems` has their details.
    problems: Vec<&'static str>,
    /// Whether a leader is known.
    leader_known: bool,
    /// Whether the leader has committed an entry in its term. This is briefly false after an
    /// election, and linearizable reads wait until it is true.
    leader_settled: bool,
    /// Number of committed Raft entries that are not executed yet.
    lag: u64,
    /// Reason why the node stopped executing blocks, if the node is halted.
    #[serde(skip_serializing_if = "Option::is_none")]
    halted: Option<String>,
    /// Whether half of the members, or the leader, have a history that differs from this node's.
    disputed: bool,
    /// Whether misconduct by this node is proven. If so, its member must replace the node.
    convicted: bool,
    /// Whether the disk is full. If so, the node serves reads but accepts no writes.
    disk_full: bool,
    /// Whether the node's clock is wrong, compared with the clocks of a majority of the voters.
    clock_off: bool,
}

/// Checks that the node can serve requests (readiness probe).
///
/// The node is ready unless it has a problem that stops service, such as a lost quorum, a full disk
/// or a wrong clock.
#[utoipa::path(
    get, path = "/readyz", tag = "operation", security(()),
    responses(
        (status = 200, description = "Ready", body = Readiness),
        (status = 503, description = "Not ready", body = Readiness),
    ),
)]
pub(crate) async fn ready(State(app): State<AppState>) -> (StatusCode, Json<Readiness>) {
    let Health {
        leader_known,
        leader_serves_reads: leader_settled,
        lag,
        halt_reason: halted,
        disputed,
        convicted,
        disk_full,
        has_clock_skew: clock_off,
        ..
    } = app.node.health();
    let problems: Vec<_> = problems::detect_without_ledger(&app)
        .into_keys()
        .filter(|it| it.stops_service())
        .map(|it| it.kind().name)
        .collect();
    let ready = problems.is_empty();
    let status = if ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    let body = Readiness {
        ready,
        problems,
        leader_known,
        leader_settled,
        lag,
        halted,
        disputed,
        convicted,
        disk_full,
        clock_off,
    };
    (status, Json(body))
}

/// Checks that the node is ready, and has loaded its indexes since its start.
///
/// Until then, scoring and list checks can wait or fail. The response is that of `/readyz`, with
/// the further code `indexes-loading` in `problems`.
#[utoipa::path(
    get, path = "/readyz/indexes", operation_id = "ready_with_indexes", tag = "operation", security(()),
    responses(
        (status = 200, description = "Ready", body = Readiness),
        (status = 503, description = "Not ready", body = Readiness),
    ),
)]
pub(crate) async fn ready_with_indexes(
    State(app): State<AppState>,
) -> (StatusCode, Json<Readiness>) {
    let has_loaded_indexes = app.search.has_loaded_indexes();
    let (mut status, Json(mut body)) = ready(State(app)).await;
    if !has_loaded_indexes {
        status = StatusCode::SERVICE_UNAVAILABLE;
        body.ready = false;
        body.problems.push("indexes-loading");
    }
    (status, Json(body))
}

/// Returns metrics in the Prometheus text format.
///
/// Requires a monitoring token or the role `auditor`. A client on the node's machine needs neither
/// if the node's configuration allows this.
#[utoipa::path(
    get, path = "/metrics", tag = "operation", security(("token" = []), ()),
    responses((status = 200, description = "Metrics", body = String, content_type = "text/plain")),
)]
pub(crate) async fn metrics(State(state): State<AppState>) -> Result<Response, ApiError> {
    // Update the gauges of the present problems before the metrics are gathered.
    state
        .metrics
        .problems(&Vec::from_iter(problems::detect_all(&state).await.iter().map(|it| it.kind)));
    let text = TextEncoder::new().encode_to_string(&state.registry.gather()).map_err(|error| {
        ApiError::new(codes::INTERNAL, format!("failed to encode the metrics: {error}"))
    })?;
    Ok(([(header::CONTENT_TYPE, METRICS_TEXT)], text).into_response())
}
