//! HTTP headers for outages. A node is cut off while no quorum confirms its copy of the ledger. A
//! response header reports that state, and a request header lets a client limit how old a result
//! may be.

use axum::{
    extract::{MatchedPath, Request},
    http::{HeaderMap, HeaderName, HeaderValue},
};
use precinto_ports::{CutOff, codes};

use crate::error::ApiError;

/// Response header: `<start of the outage>; now=<node's time>`. The suffix `; stale` is added once
/// the outage has reached the configured maximum age.
const CUT_OFF: HeaderName = HeaderName::from_static("precinto-cut-off");

/// Request header: the longest outage that the caller accepts, in seconds, or `configured`.
const MAX_AGE: HeaderName = HeaderName::from_static("precinto-max-age");

/// The paths below `/v1/` that describe the node or its network. A node operator needs them during
/// an outage, so they ignore [`MAX_AGE`].
const DIAGNOSTIC_PATHS: [&str; 13] = [
    "channels",
    "checkpoint",
    "checkpoints",
    "contracts",
    "governance",
    "idempotency",
    "members",
    "nodes",
    "problems",
    "session",
    "status",
    "users",
    "webhooks",
];

/// Whether an authenticated request reads the ledger's content.
pub(super) fn is_ledger_query(request: &Request) -> bool {
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let first_segment = route.split_once("/v1/").and_then(|(_, rest)| rest.split('/').next());
    request.method().is_safe()
        && first_segment.is_some_and(|segment| !DIAGNOSTIC_PATHS.contains(&segment))
}

/// Adds the [`CUT_OFF`] header to a response if the node is cut off.
pub(super) fn add_header(headers: &mut HeaderMap, cut_off: Option<CutOff>) {
    if let Some(CutOff { since_ms, now_ms, stale }) = cut_off {
        let value = format!("{since_ms}; now={now_ms}{}", if stale { "; stale" } else { "" });
        headers.insert(CUT_OFF, HeaderValue::try_from(value).expect("the text is ASCII"));
    }
}

/// Refuses a read if the node has been cut off for longer than the caller accepts.
pub(crate) fn check_age(headers: &HeaderMap, cut_off: Option<CutOff>) -> Result<(), ApiError> {
    let Some(value) = headers.get(MAX_AGE) else { return Ok(()) };
    let malformed =
        || ApiError::parameter("Precinto-Max-Age", "must be a number of seconds, or `configured`");
    let max_age_s: Option<u64> = match value.to_str().map_err(|_| malformed())? {
        "configured" => None,
        text => Some(text.parse().map_err(|_| malformed())?),
    };
    let Some(CutOff { since_ms, now_ms, stale }) = cut_off else { return Ok(()) };
    let outage_s = now_ms.saturating_sub(since_ms) / 1000;
    // With `configured`, the node's own limit applies. `stale` says that it has been reached.
    if max_age_s.map_or(stale, |limit_s| outage_s >= limit_s) {
        let detail = format!(
            "this node has been cut off for {outage_s} s, which is more than the request accepts"
        );
        return Err(ApiError::new(codes::CUT_OFF, detail).retryable());
    }
    Ok(())
}
