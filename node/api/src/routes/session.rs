//! Logging in and out, and changing one's own password.

use axum::{
    Json,
    extract::State,
    http::{StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
};
use precinto_member::{
    accounts::{AccountError, Credential, Login, NewSession},
    audit::{Act, Kind},
    clock::now_ms,
};
use precinto_ports::codes;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use zeroize::Zeroizing;

use super::users::{role_list, run_audited};
use crate::{
    access::{
        auth::{Caller, client_address},
        cookie,
        read_audit::new_anonymous_action,
    },
    error::ApiError,
    http::extract::ApiJson,
    state::AppState,
};

/// Login credentials.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LoginForm {
    /// Name of an account of this node.
    #[schema(example = "ana.perez")]
    name: String,
    /// Password of the account.
    #[schema(format = Password)]
    password: String,
}

/// A new session.
#[derive(Serialize, ToSchema)]
pub(crate) struct SessionAnswer {
    /// Bearer token of the session. The token is returned only once.
    token: String,
    #[serde(flatten)]
    who: WhoAnswer,
}

/// The account that the caller's credentials belong to.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct WhoAnswer {
    /// Name of the account.
    name: String,
    /// Roles that these credentials have.
    roles: Vec<String>,
    /// Pseudonym under which the account acts in this channel, 32 hexadecimal characters.
    pseudonym: String,
    /// Kind of credentials: `session`, or `token` for an application's API token.
    by: String,
    /// Whether the account uses single sign-on, and therefore has no password.
    sso: bool,
    /// Latest time at which the session expires, Unix time in milliseconds.
    expires_ms: Option<u64>,
    /// Idle timeout: the session expires after this number of milliseconds without a request.
    idle_ms: Option<u64>,
}

impl WhoAnswer {
    fn new(state: &AppState, login: &Login) -> WhoAnswer {
        let (credential_kind, remaining) = match &login.credential {
            Credential::Session { remaining, .. } => ("session", Some(remaining)),
            Credential::Token(_) => ("token", None),
        };
        WhoAnswer {
            name: login.account.name().to_owned(),
            roles: role_list(&login.roles),
            pseudonym: hex::encode(login.account.pseudonym(&state.node.channel())),
            by: credential_kind.into(),
            sso: login.account.uses_sso(),
            expires_ms: remaining.map(|remaining| now_ms() + remaining.as_millis() as u64),
            idle_ms: remaining.map(|_| state.accounts.idle_limit().as_millis() as u64),
        }
    }
}

/// Logs in and creates a session.
///
/// Failed attempts are rate limited per account and per address.
#[utoipa::path(
    post, path = "/v1/session", operation_id = "log_in", tag = "session", security(()), request_body = LoginForm,
    responses((status = 200, description = "The new session", body = SessionAnswer)),
)]
pub(crate) async fn log_in(
    State(state): State<AppState>,
    parts: Parts,
    ApiJson(form): ApiJson<LoginForm>,
) -> Result<Json<SessionAnswer>, ApiError> {
    let NewSession { token, login } = start_session(&state, &parts, form).await?;
    Ok(Json(SessionAnswer { token, who: WhoAnswer::new(&state, &login) }))
}

/// Logs in from a browser, and stores the session in an HttpOnly cookie.
///
/// This request, and every request that the cookie authenticates, must come from the node's own
/// origin. A request with the header `Precinto-Background: 1` does not extend the session's idle
/// time.
#[utoipa::path(
    post, path = "/v1/session/cookie", operation_id = "log_in_with_cookie", tag = "session", security(()), request_body = LoginForm,
    responses((status = 200, description = "The account of the new session", body = WhoAnswer)),
)]
pub(crate) async fn log_in_with_cookie(
    State(state): State<AppState>,
    parts: Parts,
    ApiJson(form): ApiJson<LoginForm>,
) -> Result<Response, ApiError> {
    cookie::check_origin(&parts.method, &parts.headers)?;
    let session = start_session(&state, &parts, form).await?;
    Ok(session_cookie_response(&state, &parts, session))
}

/// Returns the response that stores a new session in the browser.
pub(super) fn session_cookie_response(
    state: &AppState,
    parts: &Parts,
    session: NewSession,
) -> Response {
    let cookie =
        [(header::SET_COOKIE, cookie::session_header(&parts.headers, Some(&session.token)))];
    (cookie, Json(WhoAnswer::new(state, &session.login))).into_response()
}

/// Records a login in the audit trail. If the trail cannot be written, ends the new session.
pub(super) fn record_login(
    state: &AppState,
    session: NewSession,
    audit_entry: Act,
) -> Result<NewSession, ApiError> {
    let account = session.login.account.name().to_owned();
    let roles = session.login.roles.clone();
    if let Err(unavailable) = state.trail.record(Act { account, roles, ..audit_entry }) {
        if let Credential::Session { digest, .. } = &session.login.credential {
            state.accounts.log_out(digest);
        }
        return Err(unavailable.into());
    }
    state.accounts.record_use(session.login.account.name());
    Ok(session)
}

/// Checks the password, records the attempt in the audit trail, and begins a session.
async fn start_session(
    state: &AppState,
    parts: &Parts,
    form: LoginForm,
) -> Result<NewSession, ApiError> {
    let source = client_address(state, &parts.extensions, &parts.headers);
    let LoginForm { name, password } = form;
    let attempt = state.accounts.log_in(&name, Zeroizing::new(password), source).await;
    let audit_entry =
        |audit_params| Act { asked: audit_params, ..new_anonymous_action(parts, Kind::Account) };
    match attempt {
        Ok(session) => record_login(state, session, audit_entry(json!({ "source": source }))),
        Err(AccountError::WrongPassword) => {
            // Do not record an unknown name: it may be a password that was typed into the wrong
            // field.
            let account = if state.accounts.exists(&name) { name } else { String::new() };
            let audit_params = json!({ "source": source, "refused": codes::WRONG_PASSWORD });
            state.trail.record(Act { account, ..audit_entry(audit_params) })?;
            Err(AccountError::WrongPassword.into())
        }
        Err(other) => Err(other.into()),
    }
}

/// Returns the account and roles of the caller's credentials.
#[utoipa::path(
    get, path = "/v1/session", operation_id = "show_session", tag = "session",
    responses((status = 200, description = "The account in use", body = WhoAnswer)),
)]
pub(crate) async fn show(State(state): State<AppState>, caller: Caller) -> Json<WhoAnswer> {
    Json(WhoAnswer::new(&state, &caller))
}

/// Logs out, and removes the session cookie if the request used one.
#[utoipa::path(
    delete, path = "/v1/session", operation_id = "log_out", tag = "session",
    responses((status = 204, description = "The session has ended")),
)]
pub(crate) async fn log_out(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
) -> Result<Response, ApiError> {
    let Credential::Session { digest, .. } = &caller.credential else {
        let detail = "these credentials are a token, not a session";
        return Err(ApiError::new(codes::NO_SESSION, detail));
    };
    // Logging out must succeed even if the audit trail is unavailable.
    let _ =
        state.trail.record(crate::access::read_audit::new_action(&parts, &caller, Kind::Account));
    state.accounts.log_out(digest);
    let uses_cookie = !parts.headers.contains_key(header::AUTHORIZATION);
    let expired_cookie =
        uses_cookie.then(|| [(header::SET_COOKIE, cookie::session_header(&parts.headers, None))]);
    Ok((StatusCode::NO_CONTENT, expired_cookie, ()).into_response())
}

/// A request to change a password.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PasswordForm {
    /// The current password.
    #[schema(format = Password)]
    current: String,
    /// The new password: at least 12 characters, at most 128 bytes.
    #[schema(format = Password)]
    new: String,
}

/// Changes the caller's own password.
///
/// The caller's other sessions end.
#[utoipa::path(
    put, path = "/v1/session/password", operation_id = "change_password", tag = "session", request_body = PasswordForm,
    responses((status = 204, description = "The password is changed")),
)]
pub(crate) async fn change_password(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<PasswordForm>,
) -> Result<StatusCode, ApiError> {
    let source = client_address(&state, &parts.extensions, &parts.headers);
    let current = Zeroizing::new(form.current);
    let new = Zeroizing::new(form.new);
    let change = state.accounts.change_password(&caller, source, current, new);
    run_audited(&state, &parts, &caller, json!({}), change).await?;
    Ok(StatusCode::NO_CONTENT)
}
