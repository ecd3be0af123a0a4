//! Accounts, sessions and the audit trail of one node.

use serde::{Deserialize, Serialize};

/// The account and the roles of the caller's credentials.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WhoAnswer {
    /// Name of the account.
    pub name: String,
    /// The roles that these credentials grant.
    pub roles: Vec<String>,
    /// The kind of credentials: `session`, or `token` for an application's token.
    pub by: String,
    /// Latest time at which the session ends.
    pub expires_ms: Option<u64>,
    /// Idle timeout of the session, in milliseconds.
    pub idle_ms: Option<u64>,
}

/// A new session.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionAnswer {
    /// The session's bearer token.
    pub token: String,
    /// The session's account and roles.
    #[serde(flatten)]
    pub who: WhoAnswer,
}

/// An account of the node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct User {
    /// Name of the account, unique at the node.
    pub name: String,
    /// The account's roles.
    pub roles: Vec<String>,
    /// Whether the account is disabled.
    pub disabled: bool,
    /// Whether the account can log in with a password.
    pub has_password: bool,
    /// The account's tokens for applications.
    pub tokens: Vec<UserToken>,
}

/// All accounts of the node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UsersAnswer {
    /// The accounts, sorted by name.
    pub users: Vec<User>,
}

/// A token with which an application authenticates.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserToken {
    /// Name of the token, unique within the account.
    pub name: String,
    /// The token's roles. Each applies only while the account also has that role.
    pub roles: Vec<String>,
    /// Time of creation.
    pub created_ms: u64,
    /// Expiry time, if the token has one.
    pub expires_ms: Option<u64>,
}

/// A new token.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewTokenAnswer {
    /// The bearer token, which the node returns only once.
    pub token: String,
    /// The token's metadata, which the node stores.
    #[serde(flatten)]
    pub kept: UserToken,
}

/// Filter and pagination options for reading the audit trail.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize)]
pub struct AuditFilter {
    /// Only entries of this account.
    pub account: Option<String>,
    /// Only entries at or after this time.
    pub from_ms: Option<u64>,
    /// Only entries before this time.
    pub to_ms: Option<u64>,
    /// The `next` value from the previous page.
    pub after: Option<String>,
    /// Page size, up to 100.
    pub limit: Option<u32>,
}

/// A page of the audit trail.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct AuditAnswer {
    /// The entries, oldest first. A short page does not mark the end.
    pub entries: Vec<AuditEntry>,
    /// Pass this as `after` to get the next page; absent on the last page.
    pub next: Option<String>,
    /// Sequence number of the newest entry.
    pub head_seq: u64,
    /// Hash of the newest entry.
    pub head_hash: String,
}

/// An entry of the audit trail.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct AuditEntry {
    /// Sequence number of the entry.
    pub seq: u64,
    /// Time of the request, by the node's clock.
    pub time_ms: u64,
    /// Id of the request.
    pub request: String,
    /// The account; empty for an attempt with an unknown account name.
    pub account: String,
    /// The roles with which the account was used.
    pub roles: Vec<String>,
    /// The HTTP method and the path template of the request.
    pub route: String,
    /// The parameters of the request.
    pub asked: serde_json::Value,
    /// Height of the state that was read.
    pub height: Option<u64>,
    /// Number of records in the response.
    pub results: Option<u64>,
}
