//! Copying an application's account to another node of the member.

use axum::{Json, extract::State, http::request::Parts};
use precinto_member::accounts::Account;
use precinto_protocol::identity::Role;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::users::{UserAnswer, role_list, run_audited};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath},
    state::AppState,
};

/// A copy of an account. It holds no token, but links the account to its pseudonyms on the ledger:
/// keep it confidential.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AccountCopy {
    /// Id of the member whose node has the account.
    member: String,
    /// The name, the roles, the digests of the tokens, and the seed of the pseudonyms.
    #[schema(value_type = Object)]
    account: Account,
}

/// Returns a copy of an account for another node of this member.
///
/// Deprecated: only a node of release 0.5 needs a copy. The copy has no password. Requires
/// the role `admin`.
#[utoipa::path(
    post, path = "/v1/users/{name}/export", operation_id = "export_user", tag = "users",
    params(("name" = String, Path, description = "Name of the account")),
    responses((status = 200, description = "The copy", body = AccountCopy)),
)]
pub(crate) async fn export(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(name): ApiPath<String>,
    parts: Parts,
) -> Result<Json<AccountCopy>, ApiError> {
    caller.require(Role::Admin)?;
    let work = async { state.accounts.export(&name) };
    let account = run_audited(&state, &parts, &caller, json!({ "user": name }), work).await?;
    Ok(Json(AccountCopy { member: state.node.member(), account }))
}

/// Adds a copy of an account from another node of this member, or updates an earlier copy.
///
/// Deprecated: a member's nodes share their accounts. If the account at this node has tokens that
/// are missing from the copy, the node revokes them. A revoked token is never restored. Requires
/// the role `admin`.
#[utoipa::path(
    post, path = "/v1/user-copies", operation_id = "import_user", tag = "users", request_body = AccountCopy,
    responses((status = 200, description = "The account", body = UserAnswer)),
)]
pub(crate) async fn import(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(AccountCopy { member, account }): ApiJson<AccountCopy>,
) -> Result<Json<UserAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    if member != state.node.member() {
        let rule = format!("must be {}: an account acts for one member", state.node.member());
        return Err(ApiError::field("member", rule));
    }
    let name = account.name().to_owned();
    let tokens = account.tokens().iter().map(|it| &it.name);
    let audit_params = json!({ "user": name, "roles": role_list(account.roles()), "tokens": Vec::from_iter(tokens) });
    run_audited(&state, &parts, &caller, audit_params, state.accounts.import(account)).await?;
    super::users::answer(&state, &name).await
}
