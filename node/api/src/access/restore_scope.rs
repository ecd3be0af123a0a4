//! The scope of a restore token, which a member lends to a partner that replaces a lost node.
//!
//! The token has no roles. It reads the list of nodes, and relays two calls that the partner's own admin key must sign.
//! Everything that this file does not list is refused.

use axum::extract::{MatchedPath, Request};
use precinto_protocol::{governance::CONTRACT, transaction::Transaction};

use crate::{access::auth::Caller, codes, error::ApiError, ports::port::QueryCall};

/// The requests of `precinto node replace` and `precinto node promote`.
const ROUTES: [(&str, &str); 6] = [
    ("GET", "/v1/status"),
    ("GET", "/v1/contracts"),
    ("GET", "/v1/channels"),
    ("GET", "/v1/nodes/{id}/replacement"),
    ("POST", "/v1/query"),
    ("POST", "/v1/transactions"),
];

/// Refuses a restore token on any route that a restore does not need.
pub(crate) fn check_route(caller: &Caller, request: &Request) -> Result<(), ApiError> {
    check(caller, || {
        // The route's template, after the prefix of an additional channel.
        let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
        ROUTES.iter().any(|(method, path)| request.method() == *method && route.ends_with(path))
    })
}

/// Refuses a restore token any query but the list of nodes.
pub(crate) fn check_query(caller: &Caller, call: &QueryCall) -> Result<(), ApiError> {
    check(caller, || call.contract == CONTRACT && call.method == "nodes")
}

/// Refuses a restore token any transaction but the replacement or promotion of a node.
pub(crate) fn check_transaction(caller: &Caller, encoded: &[u8]) -> Result<(), ApiError> {
    check(caller, || {
        Transaction::decode(encoded).is_ok_and(|transaction| {
            let call = transaction.statement.call();
            call.contract == CONTRACT && matches!(&*call.method, "replace-node" | "promote-node")
        })
    })
}

fn check(caller: &Caller, is_in_scope: impl FnOnce() -> bool) -> Result<(), ApiError> {
    if !caller.has_restore_token() || is_in_scope() {
        return Ok(());
    }
    let detail = "a restore token has no roles, and is valid only for `precinto node replace` and `precinto node promote`";
    Err(ApiError::new(codes::ROLE_REQUIRED, detail))
}
