//! Logging in through the member's identity provider.

use axum::{
    Json,
    extract::State,
    http::{header, request::Parts},
    response::{IntoResponse, Response},
};
use precinto_member::{
    accounts::{AccountError, NewSession, Person},
    audit::{Act, Kind},
};
use precinto_ports::codes;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{
    session::{WhoAnswer, record_login, session_cookie_response},
    users::role_list,
};
use crate::{
    access::{
        auth::client_address,
        cookie,
        read_audit::new_anonymous_action,
        sso::{Failure, Sso},
    },
    error::ApiError,
    http::extract::ApiJson,
    state::AppState,
};

/// Maximum number of groups to log when a login is refused because the person has no role.
const MAX_LOGGED_GROUPS: usize = 20;

/// The data for a login page: the node's single sign-on settings, and its member.
#[derive(Serialize, ToSchema)]
pub(crate) struct SsoAnswer {
    /// Whether single sign-on is configured.
    enabled: bool,
    /// Text of the login button; null if single sign-on is off.
    name: Option<String>,
    /// This node's public URL. A login must start at this URL, because the identity provider
    /// redirects the browser back to it. Null if single sign-on is off.
    public_url: Option<String>,
    /// The member that runs the node; absent if the node's ledger does not list that member.
    #[serde(skip_serializing_if = "Option::is_none")]
    member: Option<NodeMemberAnswer>,
    /// Whether nobody can log in: single sign-on is off, and no enabled account has a password.
    needs_first_login: bool,
}

/// The member that runs a node.
#[derive(Serialize, ToSchema)]
struct NodeMemberAnswer {
    /// Id of the member.
    id: String,
    /// Official name.
    name: String,
    /// ISO 3166-1 alpha-2 code.
    country: String,
}

/// A started login.
#[derive(Serialize, ToSchema)]
pub(crate) struct SsoStartAnswer {
    /// The provider's authorization URL, to which the browser navigates.
    url: String,
}

/// Parameters of the provider's redirect.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SsoFinishForm {
    /// The authorization code; empty if `error` is set.
    code: String,
    /// The OAuth `state` parameter.
    state: String,
    /// The issuer, if the provider sent it (RFC 9207).
    iss: Option<String>,
    /// The provider's error code, if it sent no authorization code. The login then fails.
    error: Option<String>,
}

/// Returns the node's member, and the ways to log in.
#[utoipa::path(
    get, path = "/v1/sso", operation_id = "show_sso", tag = "session", security(()),
    responses((status = 200, description = "The node's member and single sign-on", body = SsoAnswer)),
)]
pub(crate) async fn show(State(state): State<AppState>) -> Json<SsoAnswer> {
    let settings = state.sso.as_ref().map(Sso::settings);
    // Ignore an error, which the node already logs: an unreadable ledger must not hide the login
    // form.
    let members = state.node.members().await.unwrap_or_default();
    let node_member = members.into_iter().find(|it| it.id == state.node.member());
    let has_password_account =
        state.accounts.list().iter().any(|it| it.has_password() && !it.is_disabled());
    Json(SsoAnswer {
        enabled: settings.is_some(),
        name: settings.map(|it| it.name.clone()),
        public_url: settings.map(|it| it.public_url.clone()),
        member: node_member.map(|it| NodeMemberAnswer {
            id: it.id,
            name: it.name,
            country: it.country,
        }),
        needs_first_login: settings.is_none() && !has_password_account,
    })
}

/// Starts a login through the identity provider.
///
/// The response sets a cookie that binds the login to this browser for 10 minutes. The request must
/// come from the node's own origin.
#[utoipa::path(
    post, path = "/v1/sso/start", operation_id = "start_sso", tag = "session", security(()),
    responses((status = 200, description = "Where the browser continues", body = SsoStartAnswer)),
)]
pub(crate) async fn start(
    State(state): State<AppState>,
    parts: Parts,
) -> Result<Response, ApiError> {
    let sso = require_sso(&state, &parts)?;
    let _permit = sso.try_acquire_permit().ok_or(AccountError::Busy)?;
    let (url, attempt) = sso.start().await?;
    let cookie = [(header::SET_COOKIE, cookie::sso_attempt_header(&parts.headers, Some(&attempt)))];
    Ok((cookie, Json(SsoStartAnswer { url })).into_response())
}

/// Finishes a login through the identity provider, and stores the session in an HttpOnly cookie.
///
/// The first login creates the account, and every login replaces its roles. The request must come
/// from the node's own origin. Failed attempts are rate limited per address.
#[utoipa::path(
    post, path = "/v1/sso/finish", operation_id = "finish_sso", tag = "session", security(()), request_body = SsoFinishForm,
    responses((status = 200, description = "The account of the new session", body = WhoAnswer)),
)]
pub(crate) async fn finish(
    State(state): State<AppState>,
    parts: Parts,
    ApiJson(form): ApiJson<SsoFinishForm>,
) -> Result<Response, ApiError> {
    let sso = require_sso(&state, &parts)?;
    let _permit = sso.try_acquire_permit().ok_or(AccountError::Busy)?;
    let source = client_address(&state, &parts.extensions, &parts.headers);
    let attempt_start = state.accounts.begin_sso_attempt(source)?;
    let audit_params = json!({ "source": source });
    // An `Act` is an entry of the audit trail, and `asked` holds the request's parameters.
    let mut audit_entry =
        Act { asked: audit_params, ..new_anonymous_action(&parts, Kind::Account) };
    let attempt = cookie::sso_attempt(&parts.headers);
    let person = match &form.error {
        Some(error) => Err(sso.handle_redirect_error(attempt, &form.state, error)),
        None => sso.finish(attempt, &form.code, &form.state, form.iss.as_deref()).await,
    };
    let session = match person {
        Ok(person) => {
            state.accounts.record_sso_success(source, attempt_start);
            log_in_person(&state, sso, &person, &mut audit_entry).await
        }
        Err(failure) => {
            let (Failure::Refused(cause) | Failure::Unavailable(cause)) = &failure;
            tracing::warn!(%source, cause = cause.as_str(), "single sign-on failed");
            Err(ApiError::from(failure))
        }
    };
    match session {
        Ok(session) => {
            let mut response = session_cookie_response(
                &state,
                &parts,
                record_login(&state, session, audit_entry)?,
            );
            let expired_cookie = cookie::sso_attempt_header(&parts.headers, None);
            response.headers_mut().append(header::SET_COOKIE, expired_cookie);
            Ok(response)
        }
        Err(error) => {
            audit_entry.asked["refused"] = error.problem().code.into();
            state.trail.record(audit_entry)?;
            Err(error)
        }
    }
}

/// Returns the node's single sign-on. Fails if none is configured, or if the request comes from
/// another origin.
fn require_sso<'a>(state: &'a AppState, parts: &Parts) -> Result<&'a Sso, ApiError> {
    cookie::check_origin(&parts.method, &parts.headers)?;
    let disabled = || ApiError::new(codes::SSO_DISABLED, "this node has no identity provider");
    state.sso.as_ref().ok_or_else(disabled)
}

/// Creates or updates the person's account and begins a session. Adds the account name and the
/// provider's subject identifier to `audit_entry`.
async fn log_in_person(
    state: &AppState,
    sso: &Sso,
    person: &Person,
    audit_entry: &mut Act,
) -> Result<NewSession, ApiError> {
    let disabled = || ApiError::new(codes::SSO_ACCOUNT_DISABLED, "your account is disabled");
    audit_entry.asked["subject"] = person.identity.subject.as_str().into();
    let change = match state.accounts.find_by_sso_identity(&person.identity) {
        Some(account) => {
            audit_entry.account = account.name().to_owned();
            if account.is_disabled() {
                return Err(disabled());
            }
            // Store the same roles again if a sibling may hold others.
            let siblings = state.account_siblings();
            let may_differ = account.has_conflicting_roles()
                || !siblings.missed().is_empty()
                || siblings.active().into_iter().any(|node| siblings.is_unreachable(node));
            (may_differ || *account.roles() != person.roles).then_some("roles")
        }
        None if state.accounts.is_erased_identity(&person.identity) => return Err(disabled()),
        None if person.roles.is_empty() => None,
        None => {
            audit_entry.account = state.accounts.new_account_name(person);
            Some("created")
        }
    };
    if let Some(change) = change {
        let mut change_entry = audit_entry.clone();
        change_entry.asked["change"] = change.into();
        change_entry.asked["user"] = audit_entry.account.as_str().into();
        change_entry.asked["roles"] = role_list(&person.roles).into();
        state.trail.record(change_entry)?;
        state
            .accounts
            .store_sso_account(&audit_entry.account, person)
            .await
            .map_err(account_creation_error)?;
    }
    if person.roles.is_empty() {
        return Err(no_role_error(sso, person));
    }
    state.accounts.log_in_sso(&person.identity).ok_or_else(disabled)
}

fn account_creation_error(error: AccountError) -> ApiError {
    if matches!(error, AccountError::File(_)) {
        return error.into();
    }
    tracing::warn!(%error, "failed to create an account for single sign-on");
    ApiError::new(codes::SSO_UNAVAILABLE, format!("the node cannot create your account: {error}"))
}

fn no_role_error(sso: &Sso, person: &Person) -> ApiError {
    let claim = &sso.settings().groups_claim;
    let detail = match person.groups {
        Some(_) => format!("no group in the claim {claim:?} has a role at this node"),
        None if person.has_group_overage => format!(
            "the identity provider omitted the claim {claim:?} because you are in too many groups \
             (group overage); its administrator must send only the groups assigned to this \
             application, or use application roles"
        ),
        None => format!("the identity provider did not send the claim {claim:?}"),
    };
    let groups: Vec<_> = person.groups.iter().flatten().take(MAX_LOGGED_GROUPS).collect();
    let subject = person.identity.subject.as_str();
    tracing::warn!(subject, ?groups, "single sign-on refused: {detail}");
    ApiError::new(codes::SSO_NO_ROLE, detail)
}

impl From<Failure> for ApiError {
    fn from(failure: Failure) -> ApiError {
        match failure {
            Failure::Refused(cause) => ApiError::new(codes::SSO_FAILED, cause),
            // Omit the cause, which can contain internal host names.
            Failure::Unavailable(_) => {
                let detail = "the identity provider is unreachable or misconfigured";
                ApiError::new(codes::SSO_UNAVAILABLE, detail)
            }
        }
    }
}
