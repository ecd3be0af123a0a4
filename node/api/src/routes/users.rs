//! The accounts of this node, for its admins. Every change leaves a line in the audit trail.

use std::{collections::BTreeSet, time::Duration};

use axum::{Json, extract::State, http::request::Parts};
use precinto_member::{
    accounts::{Account, ApiToken},
    audit::{Act, Kind},
};
use precinto_ports::codes;
use precinto_protocol::identity::Role;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};
use zeroize::Zeroizing;

use crate::{
    access::{auth::Caller, read_audit::new_action},
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    idempotency::keyed_request,
    state::AppState,
};

/// Maximum lifetime of a token that expires, in days: ten years.
const MAX_TOKEN_DAYS: u32 = 3_650;

/// All accounts.
#[derive(Serialize, ToSchema)]
pub(crate) struct UsersAnswer {
    /// The accounts, sorted by name.
    users: Vec<UserAnswer>,
}

/// An account of this node.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct UserAnswer {
    /// Name of the account, unique at this node.
    name: String,
    /// Roles of the account.
    roles: Vec<String>,
    /// Whether the account is disabled. A disabled account cannot be used.
    disabled: bool,
    /// Present and true in the response to the account's erasure.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    erased: bool,
    /// Whether the account can log in with a password.
    has_password: bool,
    /// Whether the account uses single sign-on. Its roles then come from the identity provider's
    /// groups.
    sso: bool,
    /// The account's API tokens.
    tokens: Vec<TokenAnswer>,
    /// Time of the account's last login or request at this node, Unix time in milliseconds; absent
    /// if none is recorded. After a restart, the value can be up to an hour older than the actual
    /// last use.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_used_ms: Option<u64>,
    /// Present and true if the member has other nodes, but the account is not shared with them. Its
    /// tokens and changes then apply only at this node; a revocation still applies at all nodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unshared: bool,
    /// In the response to a change: the member's other nodes that have not stored the change yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    unconfirmed_nodes: Vec<u64>,
}

/// An API token: a bearer token for an application.
#[derive(Serialize, ToSchema)]
pub(crate) struct TokenAnswer {
    /// Name of the token, unique within the account.
    name: String,
    /// Roles of the token. A role applies only while the account also has that role. Empty for a
    /// restore token and a monitoring token.
    roles: Vec<String>,
    /// Creation time, Unix time in milliseconds.
    created_ms: u64,
    /// Expiry time, Unix time in milliseconds; absent if the token does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_ms: Option<u64>,
    /// Whether this is a monitoring token.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    monitoring: bool,
}

impl From<&ApiToken> for TokenAnswer {
    fn from(token: &ApiToken) -> TokenAnswer {
        TokenAnswer {
            name: token.name.clone(),
            roles: role_list(&token.roles),
            created_ms: token.created_ms,
            expires_ms: token.expires_ms,
            monitoring: token.monitoring,
        }
    }
}

impl UserAnswer {
    fn new(account: &Account, state: &AppState) -> UserAnswer {
        UserAnswer {
            name: account.name().to_owned(),
            roles: role_list(account.roles()),
            disabled: account.is_disabled(),
            erased: false,
            has_password: account.has_password(),
            sso: account.uses_sso(),
            tokens: account.tokens().iter().map(TokenAnswer::from).collect(),
            last_used_ms: state.accounts.last_used_ms(account.name()),
            unshared: !account.is_shared() && !state.account_siblings().active().is_empty(),
            unconfirmed_nodes: Vec::new(),
        }
    }
}

/// Returns the names of roles, for a response.
pub(super) fn role_list(roles: &BTreeSet<Role>) -> Vec<String> {
    roles.iter().map(ToString::to_string).collect()
}

fn read_roles(names: &[String]) -> Result<BTreeSet<Role>, ApiError> {
    names.iter().map(|name| name.parse().map_err(|error| ApiError::field("roles", error))).collect()
}

/// Runs `work` and records it in the audit trail. One entry records the attempt, and a second entry
/// records a failure. If the first entry cannot be written, `work` does not run.
pub(super) async fn run_audited<T, E: Into<ApiError>>(
    state: &AppState,
    parts: &Parts,
    caller: &Caller,
    audit_params: Value,
    work: impl Future<Output = Result<T, E>>,
) -> Result<T, ApiError> {
    let attempt = Act { asked: audit_params, ..new_action(parts, caller, Kind::Account) };
    state.trail.record(attempt.clone())?;
    let result = work.await.map_err(E::into);
    if let Err(error) = &result {
        let mut audit_params = attempt.asked.clone();
        audit_params["refused"] = error.problem().code.into();
        // An error is ignored here, because the attempt is already recorded.
        let _ = state.trail.record(Act { asked: audit_params, ..attempt });
    }
    result
}

type Answer = Result<Json<UserAnswer>, ApiError>;

/// Returns an account after a change, once the member's other nodes have had time to store it.
pub(super) async fn answer(state: &AppState, name: &str) -> Answer {
    let user = UserAnswer::new(&*state.accounts.get(name)?, state);
    let unconfirmed_nodes = state.account_siblings().await_confirmation().await;
    Ok(Json(UserAnswer { unconfirmed_nodes, ..user }))
}

/// Lists the accounts of this node.
///
/// Requires the role `admin`.
#[utoipa::path(
    get, path = "/v1/users", operation_id = "list_users", tag = "users",
    responses((status = 200, description = "All accounts", body = UsersAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<UsersAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    let users =
        state.accounts.list().iter().map(|account| UserAnswer::new(account, &state)).collect();
    Ok(Json(UsersAnswer { users }))
}

/// An account to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewUserForm {
    /// Name of the account: 1 to 64 letters, digits, dots, hyphens and underscores.
    #[schema(example = "ana.perez")]
    name: String,
    /// Roles of the account: any of `admin`, `officer`, `supervisor`, `inspector`, `annotator`,
    /// `analyst` and `auditor`.
    #[schema(example = json!(["officer"]))]
    roles: Vec<String>,
    /// Password: at least 12 characters, at most 128 bytes. Without a password, the account cannot
    /// log in.
    #[schema(format = Password)]
    password: Option<String>,
}

/// Creates an account.
///
/// Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/users", operation_id = "add_user", tag = "users", request_body = NewUserForm,
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn add(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<NewUserForm>,
) -> Answer {
    caller.require(Role::Admin)?;
    let roles = read_roles(&form.roles)?;
    let siblings = state.account_siblings();
    if let Some(node) = siblings
        .active()
        .into_iter()
        .find(|node| siblings.unshared_accounts(*node).contains(&form.name))
    {
        let detail = format!("account {:?} already exists at node {node}", form.name);
        let hint = "Run `precinto user share` at that node, or choose another name.";
        return Err(ApiError::new(codes::USER_EXISTS, detail).with_hint(hint));
    }
    let audit_params = json!({ "user": form.name, "roles": form.roles });
    let work = state.accounts.add(&form.name, roles, form.password.map(Zeroizing::new));
    run_audited(&state, &parts, &caller, audit_params, work).await?;
    answer(&state, &form.name).await
}

/// Shares an account with the member's other nodes.
///
/// New accounts are always shared. This request is for an account that was created together with
/// its node, or by release 0.5. This node's version replaces the account of that name at the other
/// nodes, including its password and its tokens. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/users/{name}/share", operation_id = "share_user", tag = "users",
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn share(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
) -> Answer {
    caller.require(Role::Admin)?;
    let work = state.accounts.share(&name);
    run_audited(&state, &parts, &caller, json!({ "user": name }), work).await?;
    answer(&state, &name).await
}

/// Roles of an account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RolesForm {
    /// The complete list of roles. Roles that are not listed are removed.
    #[schema(example = json!(["officer", "auditor"]))]
    roles: Vec<String>,
}

/// Replaces the roles of an account.
///
/// The change takes effect immediately. Requires the role `admin`.
#[utoipa::path(
    put, path = "/v1/users/{name}/roles", operation_id = "set_user_roles", tag = "users", request_body = RolesForm,
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn set_roles(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
    ApiJson(form): ApiJson<RolesForm>,
) -> Answer {
    caller.require(Role::Admin)?;
    let roles = read_roles(&form.roles)?;
    let audit_params = json!({ "user": name, "roles": form.roles });
    let work = state.accounts.set_roles(&name, roles);
    run_audited(&state, &parts, &caller, audit_params, work).await?;
    answer(&state, &name).await
}

/// Options for disabling an account.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DisableParams {
    /// `true`: also erase the account's name, credentials and watch lists, at all of the member's
    /// nodes and in all channels. This is permanent, and the name cannot be used again. The audit
    /// trail keeps the name. So do the lookouts, spellings, mappings and handled results that the
    /// account saved, while they last.
    #[serde(default)]
    erase: bool,
}

/// Disables an account and ends its sessions.
///
/// Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/users/{name}/disable", operation_id = "disable_user", tag = "users",
    params(("name" = String, Path, description = "Name of the account"), DisableParams),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn disable(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    ApiQuery(params): ApiQuery<DisableParams>,
    parts: Parts,
) -> Answer {
    match params.erase {
        true => erase(&state, &caller, &parts, name).await,
        false => set_disabled(&state, &caller, &parts, &name, true).await,
    }
}

async fn erase(state: &AppState, caller: &Caller, parts: &Parts, name: String) -> Answer {
    caller.require(Role::Admin)?;
    state.account_siblings().check_release("would keep the account's watch lists")?;
    let additional = state.additional_channels().into_iter().filter_map(|(_, channel)| channel);
    let channels = Vec::from_iter(state.channel_registry.main().into_iter().chain(additional));
    // The audit trail becomes the only link from the account's past actions to its name.
    let account = state.accounts.get(&name).ok();
    let pseudonyms = account.iter().flat_map(|account| {
        channels.iter().flat_map(|it| account.all_pseudonyms(&it.node.channel())).map(hex::encode)
    });
    let audit_params =
        json!({ "user": name, "erase": true, "pseudonyms": Vec::from_iter(pseudonyms) });
    run_audited(state, parts, caller, audit_params, state.accounts.erase(&name)).await?;
    for channel in &channels {
        state.accounts.erase_watch_lists(channel.siblings.store())?;
    }
    let unconfirmed_nodes = state.account_siblings().await_confirmation().await;
    Ok(Json(UserAnswer {
        name,
        disabled: true,
        erased: true,
        unconfirmed_nodes,
        ..UserAnswer::default()
    }))
}

/// Enables a disabled account.
///
/// Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/users/{name}/enable", operation_id = "enable_user", tag = "users",
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn enable(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
) -> Answer {
    set_disabled(&state, &caller, &parts, &name, false).await
}

async fn set_disabled(
    state: &AppState,
    caller: &Caller,
    parts: &Parts,
    name: &str,
    disabled: bool,
) -> Answer {
    caller.require(Role::Admin)?;
    let work = state.accounts.set_disabled(name, disabled);
    run_audited(state, parts, caller, json!({ "user": name }), work).await?;
    answer(state, name).await
}

/// A new password for another person's account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResetForm {
    /// The new password: at least 12 characters, at most 128 bytes.
    #[schema(format = Password)]
    password: String,
}

/// Resets the password of an account and ends its sessions.
///
/// Requires the role `admin`.
#[utoipa::path(
    put, path = "/v1/users/{name}/password", operation_id = "reset_password", tag = "users", request_body = ResetForm,
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn reset_password(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
    ApiJson(form): ApiJson<ResetForm>,
) -> Answer {
    caller.require(Role::Admin)?;
    let work = state.accounts.reset_password(&name, Zeroizing::new(form.password));
    run_audited(&state, &parts, &caller, json!({ "user": name }), work).await?;
    answer(&state, &name).await
}

/// An API token to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewTokenForm {
    /// Name of the token: 1 to 64 letters, digits, dots, hyphens and underscores.
    #[schema(example = "risk-engine")]
    name: String,
    /// Roles of the token: a subset of the account's roles. Empty with `restore` or `monitoring`.
    #[schema(example = json!(["officer"]))]
    roles: Vec<String>,
    /// Lifetime in days, 1 to 3650. If absent, the token does not expire.
    #[schema(minimum = 1, maximum = 3650)]
    days: Option<u32>,
    /// `true`: create a restore token. It lets a partner use this node's API to replace and promote
    /// the partner's own node. The token has no access to data. Requires `days`.
    #[serde(default)]
    restore: bool,
    /// `true`: create a monitoring token, which reads only this node's metrics, status and
    /// problems.
    #[serde(default)]
    monitoring: bool,
}

/// A new token.
#[derive(Serialize, ToSchema)]
pub(crate) struct NewTokenAnswer {
    /// The bearer token. The token is returned only once.
    token: String,
    #[serde(flatten)]
    metadata: TokenAnswer,
    /// Present and true if the member has other nodes, but the account is not shared with them. Its
    /// tokens and changes then apply only at this node; a revocation still applies at all nodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unshared: bool,
    /// In the response to a change: the member's other nodes that have not stored the change yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    unconfirmed_nodes: Vec<u64>,
}

/// Creates an API token for an account, for use by an application.
///
/// The node does not store the token's secret, so a repetition with the same `Idempotency-Key`
/// fails with `token-created`. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/users/{name}/tokens", operation_id = "add_token", tag = "users", request_body = NewTokenForm,
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The token", body = NewTokenAnswer)),
)]
pub(crate) async fn add_token(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
    ApiJson(form): ApiJson<NewTokenForm>,
) -> Result<Json<NewTokenAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    let roles = read_roles(&form.roles)?;
    if form.restore && (!roles.is_empty() || form.days.is_none()) {
        return Err(ApiError::field(
            "restore",
            "a restore token requires `days`, and has no roles",
        ));
    }
    if form.monitoring && (form.restore || !roles.is_empty()) {
        return Err(ApiError::field(
            "monitoring",
            "a monitoring token has no roles, and cannot restore",
        ));
    }
    if !form.restore && !form.monitoring && roles.is_empty() {
        return Err(ApiError::field("roles", "at least one role is required"));
    }
    if form.days.is_some_and(|days| !(1..=MAX_TOKEN_DAYS).contains(&days)) {
        return Err(ApiError::field("days", format!("must be between 1 and {MAX_TOKEN_DAYS}")));
    }
    let lifetime = form.days.map(|days| Duration::from_secs(u64::from(days) * 24 * 60 * 60));
    let audit_params = json!({ "user": name, "token": form.name, "roles": form.roles, "days": form.days, "monitoring": form.monitoring });
    let work = state.accounts.add_token(
        &name,
        &form.name,
        roles,
        form.monitoring,
        lifetime,
        keyed_request(),
    );
    let (token, metadata) = run_audited(&state, &parts, &caller, audit_params, work).await?;
    let Json(UserAnswer { unshared, unconfirmed_nodes, .. }) = answer(&state, &name).await?;
    Ok(Json(NewTokenAnswer {
        token,
        metadata: TokenAnswer::from(&metadata),
        unshared,
        unconfirmed_nodes,
    }))
}

/// Revokes an API token of an account immediately.
///
/// Requires the role `admin`.
#[utoipa::path(
    delete, path = "/v1/users/{name}/tokens/{token}", operation_id = "revoke_token", tag = "users",
    params(
        ("name" = String, Path, description = "Name of the account"),
        ("token" = String, Path, description = "Name of the token"),
    ),
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn revoke_token(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath((name, token)): ApiPath<(String, String)>,
    parts: Parts,
) -> Answer {
    caller.require(Role::Admin)?;
    let audit_params = json!({ "user": name, "token": token });
    let work = state.accounts.revoke_token(&name, &token);
    run_audited(&state, &parts, &caller, audit_params, work).await?;
    answer(&state, &name).await
}
