//! The scopes of tokens without roles. Such a token may make only the requests that this file
//! lists.

use axum::extract::{MatchedPath, Request};
use precinto_member::accounts::Scope;
use precinto_ports::{QueryCall, codes};
use precinto_protocol::{governance::CONTRACT, transaction::Transaction};

use crate::{access::auth::Caller, error::ApiError};

/// The routes that `precinto status` uses. Access to `/metrics` is checked separately.
const MONITORING_ROUTES: [(&str, &str); 5] = [
    ("GET", "/v1/status"),
    ("GET", "/v1/problems"),
    ("GET", "/v1/nodes"),
    ("GET", "/v1/checkpoints"),
    ("GET", "/v1/channels/differences"),
];

/// The routes that `precinto node replace` and `precinto node promote` use.
const RESTORE_ROUTES: [(&str, &str); 6] = [
    ("GET", "/v1/status"),
    ("GET", "/v1/contracts"),
    ("GET", "/v1/channels"),
    ("GET", "/v1/nodes/{id}/replacement"),
    ("POST", "/v1/query"),
    ("POST", "/v1/transactions"),
];

/// Refuses the request if its token has a scope that does not include the route.
pub(crate) fn check_route(caller: &Caller, request: &Request) -> Result<(), ApiError> {
    enforce_scope(caller, || {
        // Compare only the end of the route template, because the routes of an additional channel
        // have a prefix.
        let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
        let routes = if caller.scope() == Some(Scope::Restore) {
            &RESTORE_ROUTES[..]
        } else {
            &MONITORING_ROUTES
        };
        routes.iter().any(|(method, path)| request.method() == *method && route.ends_with(path))
    })
}

/// Checks that a restore token queries only the list of nodes.
pub(crate) fn check_query(caller: &Caller, call: &QueryCall) -> Result<(), ApiError> {
    enforce_scope(caller, || call.contract == CONTRACT && call.method == "nodes")
}

/// Refuses every token that has a scope.
pub(crate) fn check_unscoped(caller: &Caller) -> Result<(), ApiError> {
    enforce_scope(caller, || false)
}

/// Checks that a restore token submits only the replacement or promotion of a node.
pub(crate) fn check_transaction(caller: &Caller, encoded: &[u8]) -> Result<(), ApiError> {
    enforce_scope(caller, || {
        Transaction::decode(encoded).is_ok_and(|transaction| {
            let call = transaction.statement.call();
            call.contract == CONTRACT && matches!(&*call.method, "replace-node" | "promote-node")
        })
    })
}

/// Refuses the request if its token has a scope and `is_in_scope` returns false. Sessions and
/// ordinary tokens have no scope, so they always pass.
fn enforce_scope(caller: &Caller, is_in_scope: impl FnOnce() -> bool) -> Result<(), ApiError> {
    let detail = match caller.scope().filter(|_| !is_in_scope()) {
        None => return Ok(()),
        Some(Scope::Restore) => {
            "a restore token has no roles, and is valid only for `precinto node replace` and `precinto node promote`"
        }
        Some(Scope::Monitoring) => {
            "a monitoring token has no roles, and reads only the node's metrics, status and problems"
        }
    };
    Err(ApiError::new(codes::ROLE_REQUIRED, detail))
}
