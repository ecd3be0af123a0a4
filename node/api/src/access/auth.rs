//! Authenticates requests by bearer token (RFC 6750) or session cookie. Access is denied by
//! default.

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, SocketAddr},
};

use axum::{
    extract::{ConnectInfo, FromRequestParts, Request, State},
    http::{Extensions, HeaderMap, HeaderValue, header, request::Parts},
    middleware::Next,
    response::Response,
};
use precinto_member::accounts::{Credential, Login, Scope};
use precinto_ports::codes;
use precinto_protocol::{hash::Hash, identity::Role, statement::OnBehalf};

use crate::{
    access::{cookie, scope},
    error::ApiError,
    state::AppState,
};

/// Header that marks a background request. Such a request does not restart the session's idle
/// timer.
const BACKGROUND_HEADER: &str = "precinto-background";

/// Headers in which a reverse proxy passes on the client's address.
const PROXY_HEADERS: [&str; 3] = ["x-forwarded-for", "forwarded", "x-real-ip"];

/// The logged-in account of a request.
#[derive(Clone)]
pub(crate) struct Caller(Login);

impl Caller {
    /// Returns the caller's ledger identity for acting in `role`.
    ///
    /// # Errors
    /// `role-required` if the account does not have the role.
    pub(crate) fn acting_as(&self, role: Role, channel: &Hash) -> Result<OnBehalf, ApiError> {
        self.require(role)?;
        let officer = self.0.account.ledger_identity(role, channel);
        // This log line lets the member find the account behind a pseudonym.
        let pseudonym = hex::encode(officer.pseudonym);
        tracing::info!(account = self.name(), pseudonym, %role, "acts on the ledger");
        Ok(officer)
    }

    /// Returns the caller's ledger identity for a simulated call. The account need not have the
    /// role.
    pub(crate) fn simulation_identity(&self, role: Role, channel: &Hash) -> OnBehalf {
        self.0.account.ledger_identity(role, channel)
    }

    /// Returns the caller's ledger identity for the first of `roles` that the account has.
    ///
    /// # Errors
    /// `role-required` if the account has none of the roles.
    pub(crate) fn acting_as_one_of(
        &self,
        roles: &[Role],
        channel: &Hash,
    ) -> Result<OnBehalf, ApiError> {
        let role = roles.iter().find(|role| self.0.roles.contains(role));
        self.acting_as(*role.unwrap_or(&roles[0]), channel)
    }

    /// Returns the pseudonym under which the caller appears in a channel's records.
    pub(crate) fn pseudonym(&self, channel: &Hash) -> String {
        hex::encode(self.0.account.pseudonym(channel))
    }

    /// Refuses a caller without `role`.
    ///
    /// # Errors
    /// `role-required`.
    pub(crate) fn require(&self, role: Role) -> Result<(), ApiError> {
        if self.0.roles.contains(&role) {
            Ok(())
        } else {
            Err(ApiError::role_required(self.name(), role))
        }
    }

    /// Name of the account.
    pub(crate) fn name(&self) -> &str {
        self.0.account.name()
    }

    /// The roles of this login.
    pub(crate) fn roles(&self) -> &BTreeSet<Role> {
        &self.0.roles
    }

    /// Returns the scope of the request's token, if it is a restore token or a monitoring token.
    pub(crate) fn scope(&self) -> Option<Scope> {
        let Credential::Token(digest) = &self.0.credential else { return None };
        self.0.account.token_scope(digest)
    }
}

/// Lets a handler pass its caller to the code below the API.
impl std::ops::Deref for Caller {
    type Target = Login;

    fn deref(&self) -> &Login {
        &self.0
    }
}

impl From<Login> for Caller {
    fn from(login: Login) -> Caller {
        Caller(login)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Caller {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Caller, ApiError> {
        // The caller is absent only if a route was registered without `require_account`. Refuse the
        // request in that case.
        parts.extensions.get::<Caller>().cloned().ok_or_else(|| unauthorized("no token was sent"))
    }
}

/// Authenticates a request and attaches its [`Caller`]. Refuses the request if its token is invalid
/// or not allowed on this route.
pub(crate) fn require_account(state: &AppState, request: &mut Request) -> Result<(), ApiError> {
    let caller = authenticate_request(state, request)?;
    scope::check_route(&caller, request)?;
    // A sibling might have revoked this credential while this node was offline. So refuse the
    // credential until this node has received the siblings' changes after its start. The accounts
    // that were created with the node are exempt.
    if !caller.account.is_initial() && state.account_siblings().is_starting() {
        let detail = "this node has not received the accounts from its member's other nodes yet";
        return Err(ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable());
    }
    request.extensions_mut().insert(caller);
    Ok(())
}

/// Restricts `/metrics` to monitoring tokens and auditors. The configuration can also allow local
/// requests without a token. A request forwarded by a proxy on this machine does not count as
/// local.
pub(crate) async fn require_metrics_access(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let is_local = peer(request.extensions()).is_some_and(|address| address.is_loopback());
    let is_proxied = PROXY_HEADERS.iter().any(|name| request.headers().contains_key(*name));
    if is_proxied || !(is_local && state.metrics_open_on_loopback) {
        let caller = authenticate_request(&state, &request)?;
        if caller.scope() != Some(Scope::Monitoring) {
            caller.require(Role::Auditor)?;
        }
    }
    Ok(next.run(request).await)
}

fn authenticate_request(state: &AppState, request: &Request) -> Result<Caller, ApiError> {
    // A request that arrives on a training job's own listener is already authenticated.
    if let Some(caller) = request.extensions().get::<Caller>() {
        return Ok(caller.clone());
    }
    let headers = request.headers();
    let restarts_idle_timer = headers.get(BACKGROUND_HEADER).is_none_or(|value| value != "1");
    let Some(header) = headers.get(header::AUTHORIZATION) else {
        let token =
            cookie::session_token(headers).ok_or_else(|| unauthorized("no token was sent"))?;
        cookie::check_origin(request.method(), headers)?;
        // Opening the event stream never counts as activity. A browser reconnects automatically,
        // and cannot add `BACKGROUND_HEADER` to that request.
        let restarts_idle_timer = restarts_idle_timer && request.uri().path() != "/v1/events";
        let login = state.accounts.authenticate(token, restarts_idle_timer);
        let login = login.filter(|login| matches!(login.credential, Credential::Session { .. }));
        return login
            .map(Caller)
            .ok_or_else(|| unauthorized("the session is unknown or has expired"));
    };
    let token = bearer_token(header)
        .ok_or_else(|| unauthorized("the Authorization header is not `Bearer <token>`"))?;
    let login = state.accounts.authenticate(token, restarts_idle_timer);
    login.map(Caller).ok_or_else(|| unauthorized("the token is unknown or has expired"))
}

/// Returns the token of an `Authorization` header.
pub(crate) fn bearer_token(header: &HeaderValue) -> Option<&str> {
    let (scheme, token) = header.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// Returns the client's address, for throttling only. `X-Forwarded-For` is trusted only from the
/// configured proxy.
pub(crate) fn client_address(
    state: &AppState,
    extensions: &Extensions,
    headers: &HeaderMap,
) -> IpAddr {
    // Only tests, which use no socket, have no peer address.
    let peer = peer(extensions).unwrap_or(Ipv4Addr::UNSPECIFIED.into());
    if state.trusted_proxy.map(|proxy| proxy.to_canonical()) != Some(peer) {
        return peer;
    }
    // Use only the last entry, which the proxy appended. The client can forge all earlier entries.
    let client_address = headers.get_all("x-forwarded-for").iter().next_back();
    let client_address = client_address.and_then(|value| value.to_str().ok()?.rsplit(',').next());
    let client_address = client_address.and_then(|address| address.trim().parse::<IpAddr>().ok());
    client_address.map_or(peer, |address| address.to_canonical())
}

/// Returns the socket's remote address, converted to IPv4 if it is IPv4-mapped. A dual-stack socket
/// reports IPv4 peers as `::ffff:192.0.2.1`, so they would otherwise be throttled as one IPv6
/// network.
fn peer(extensions: &Extensions) -> Option<IpAddr> {
    extensions.get::<ConnectInfo<SocketAddr>>().map(|ConnectInfo(peer)| peer.ip().to_canonical())
}

fn unauthorized(detail: &str) -> ApiError {
    ApiError::new(codes::UNAUTHORIZED, detail)
}
