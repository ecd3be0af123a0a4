//! The middleware for requests: metrics, concurrency limit, deadline, authentication, load
//! shedding.
//!
//! Axum clones all inner layers each time a request enters a layer. An authenticated route
//! therefore has only two layers: [`observe`], and one of [`for_account`], [`for_reader`],
//! [`for_preview`] and [`for_writer`].

use std::time::{Duration, Instant};

use axum::{
    body::{Body, HttpBody},
    extract::{DefaultBodyLimit, MatchedPath, Request, State},
    http::{HeaderValue, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use futures::StreamExt;
use precinto_ports::codes;
use precinto_protocol::identity::Role;
use tokio::time::timeout;
use tracing::Instrument;

use crate::{
    access::{
        auth::{Caller, require_account},
        read_audit::require_read_audit,
    },
    error::ApiError,
    http::{
        confirmation::{self, ChangedStore},
        cut_off,
        incomplete::Completeness,
        limits::{
            DISCARD_TIMEOUT, MAX_BODY_BYTES, MAX_EXEMPT_BYTES, PREVIEW_TIMEOUT, REQUEST_TIMEOUT,
        },
        request_id::{RequestId, X_REQUEST_ID},
    },
    idempotency,
    state::AppState,
};

/// Records metrics and a log line for each request. Also sets the default body limit and the common
/// response headers, and delays a request that arrives just after a freeze of the node.
///
/// The headers forbid caching, because a response depends on the time and the account. They also
/// forbid browsers to guess the media type. No CORS headers are sent.
pub(crate) async fn observe(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> Response {
    let method = request.method().clone();
    let matched_path = request.extensions().get::<MatchedPath>().cloned();
    let route = matched_path.as_ref().map_or("unmatched", MatchedPath::as_str);
    let id = RequestId::new();
    let span = tracing::info_span!("request", id = id.0, %method, route);
    let id_header = id.header();
    request.extensions_mut().insert(id);
    DefaultBodyLimit::max(MAX_BODY_BYTES).apply(&mut request);
    let started_at = Instant::now();
    let cut_off_at_start = state.node.cut_off();
    state.account_siblings().await_changes_after_freeze().await;
    state.siblings.await_changes_after_freeze().await;
    let mut response = next.run(request).instrument(span.clone()).await;
    let headers = response.headers_mut();
    headers.insert(X_REQUEST_ID, id_header);
    // Add the outage header even if the outage ended during the request, because the request might
    // have read stale data.
    cut_off::add_header(headers, state.node.cut_off().or(cut_off_at_start));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    let status = response.status();
    let duration = started_at.elapsed();
    // A client can invent methods, and each new label would take memory permanently.
    let method_label = match method.as_str() {
        known @ ("DELETE" | "GET" | "HEAD" | "OPTIONS" | "PATCH" | "POST" | "PUT") => known,
        _ => "other",
    };
    state.metrics.observe(method_label, route, status, duration);
    let status = status.as_u16();
    tracing::debug!(parent: &span, status, took_us = duration.as_micros() as u64, "answered");
    response
}

/// Serves a request that requires an account. If the route changes a member store, the response to
/// a successful write waits for the siblings.
pub(crate) async fn for_account(
    State((state, changed_store)): State<(AppState, Option<ChangedStore>)>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    require_account(&state, &mut request)?;
    if cut_off::is_ledger_query(&request) {
        cut_off::check_age(request.headers(), state.node.cut_off())?;
    }
    let completeness = Completeness::of(&state, &request);
    let siblings =
        changed_store.filter(|_| !request.method().is_safe()).map(|it| state.siblings_of(it));
    let mut response =
        completeness.mark(with_limits(&state, idempotency::serve(&state, request, next))).await;
    if let Some(siblings) = siblings.filter(|_| response.status().is_success()) {
        confirmation::await_and_mark(&siblings, response.headers_mut()).await;
    }
    Ok(response)
}

/// Serves an authenticated request that must add an entry to the audit trail.
pub(crate) async fn for_reader(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    require_account(&state, &mut request)?;
    cut_off::check_age(request.headers(), state.node.cut_off())?;
    let completeness = Completeness::of(&state, &request);
    Ok(completeness.mark(with_limits(&state, require_read_audit(request, next))).await)
}

/// Serves the preview of an import: a read that may take minutes.
pub(crate) async fn for_preview(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    require_account(&state, &mut request)?;
    cut_off::check_age(request.headers(), state.node.cut_off())?;
    let completeness = Completeness::of(&state, &request);
    with_deadline(&state, PREVIEW_TIMEOUT, completeness.mark(require_read_audit(request, next)))
        .await
        .ok_or_else(|| preview_timed_out("reading the file", PREVIEW_TIMEOUT))
}

/// Returns the error of a preview that ran out of time. It is not retryable, because a repetition
/// only adds load.
pub(crate) fn preview_timed_out(step: &str, limit: Duration) -> ApiError {
    let detail = format!("{step} timed out after {} s; nothing was imported", limit.as_secs());
    let hint = "Split the file, or import it with the command line, which reads the file locally.";
    ApiError::new(codes::REQUEST_TIMEOUT, detail).with_hint(hint)
}

/// Serves an authenticated write request. If the node is overloaded, refuses the request without
/// parsing its body.
pub(crate) async fn for_writer(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    require_account(&state, &mut request)?;
    let is_privileged = may_be_governance(&request);
    let Some(_write_permit) = state.shedder.admit(&*state.node, is_privileged) else {
        state.metrics.count_shed_request();
        // After the timeout the client still gets the refusal, and its connection is closed.
        let _ = timeout(DISCARD_TIMEOUT, discard(request.into_body())).await;
        return Ok(overloaded("too many writes are waiting at this node; nothing was submitted"));
    };
    Ok(with_limits(&state, idempotency::serve(&state, request, next)).await)
}

/// Whether a write is small and comes from an admin. The CLI submits governance calls as ordinary
/// signed transactions, so the route does not identify them.
fn may_be_governance(request: &Request) -> bool {
    let caller = request.extensions().get::<Caller>();
    caller.is_some_and(|caller| caller.roles().contains(&Role::Admin))
        && request.body().size_hint().upper().is_some_and(|bytes| bytes <= MAX_EXEMPT_BYTES)
}

/// Reads and discards a body, because hyper closes the connection if a request is not read to its
/// end.
async fn discard(body: Body) {
    let mut chunks = body.into_data_stream();
    let mut bytes = 0;
    while let Some(Ok(chunk)) = chunks.next().await {
        bytes += chunk.len();
        if bytes > MAX_BODY_BYTES {
            return;
        }
    }
}

/// Serves a request that needs no account.
pub(crate) async fn for_anonymous(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> Response {
    with_limits(&state, next.run(request)).await
}

/// Limits the number of concurrent requests and the duration of each. For a streaming response, the
/// limits apply only until the stream starts.
async fn with_limits(state: &AppState, serve: impl Future<Output = Response>) -> Response {
    with_deadline(state, REQUEST_TIMEOUT, serve).await.unwrap_or_else(|| {
        let detail = format!("the request timed out after {} s", REQUEST_TIMEOUT.as_secs());
        ApiError::new(codes::REQUEST_TIMEOUT, detail).retryable().into_response()
    })
}

/// Serves a request, or responds with `overloaded` if all request slots are taken. Returns `None`
/// if the request takes longer than `limit`.
async fn with_deadline(
    state: &AppState,
    limit: Duration,
    serve: impl Future<Output = Response>,
) -> Option<Response> {
    let Ok(_permit) = state.request_slots.try_acquire() else {
        return Some(overloaded("too many concurrent requests"));
    };
    timeout(limit, serve).await.ok()
}

/// Limits the number of concurrent unauthenticated requests. A request counts until the last byte
/// of its response is sent, so slow readers cannot use unbounded memory.
pub(crate) async fn limit_anonymous(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> Response {
    let Ok(permit) = state.anonymous_requests.clone().try_acquire_owned() else {
        return overloaded("too many concurrent unauthenticated requests");
    };
    next.run(request).await.map(|body| {
        Body::from_stream(body.into_data_stream().inspect(move |_| {
            // The closure owns the permit, so the permit is released with the response body.
            let _permit = &permit;
        }))
    })
}

fn overloaded(detail: &str) -> Response {
    ApiError::new(codes::OVERLOADED, detail).retryable().into_response()
}
