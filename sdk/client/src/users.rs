//! Sessions, accounts and the audit trail of a node.

use reqwest::Method;
use serde::Serialize;

use crate::{
    client::{Client, check_status},
    error::ClientError,
    types::{
        AuditAnswer, AuditFilter, NewTokenAnswer, SessionAnswer, User, UsersAnswer, WhoAnswer,
    },
};

/// The kind of entries to read from the audit trail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AuditKind {
    /// Reads of records.
    Reads,
    /// Logins and changes of accounts.
    Accounts,
}

/// Managing accounts needs the role `admin`. Reading the audit trail needs the role `auditor`.
impl Client {
    /// Starts a session. Pass its token to [`Client::new`] to act as the account.
    ///
    /// # Errors
    /// `wrong-password`, or `too-many-attempts` with a time to wait.
    pub async fn log_in(&self, name: &str, password: &str) -> Result<SessionAnswer, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            name: &'a str,
            password: &'a str,
        }
        self.post(&["v1", "session"], &RequestBody { name, password }).await
    }

    /// Returns the account and the roles of the client's credentials.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn session(&self) -> Result<WhoAnswer, ClientError> {
        self.get(&["v1", "session"], &()).await
    }

    /// Ends the session.
    ///
    /// # Errors
    /// `no-session` if the client uses an application's token instead of a session.
    pub async fn log_out(&self) -> Result<(), ClientError> {
        let response = self.request(Method::DELETE, &["v1", "session"]).send().await?;
        check_status(response).await.map(drop)
    }

    /// Changes the caller's password, which ends the caller's other sessions.
    ///
    /// # Errors
    /// `wrong-password`, `weak-password`.
    pub async fn change_password(&self, current: &str, new: &str) -> Result<(), ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            current: &'a str,
            new: &'a str,
        }
        let request = self.request(Method::PUT, &["v1", "session", "password"]);
        check_status(request.json(&RequestBody { current, new }).send().await?).await.map(drop)
    }

    /// Returns all accounts of the node.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn users(&self) -> Result<UsersAnswer, ClientError> {
        self.get(&["v1", "users"], &()).await
    }

    /// Returns the names of the accounts that use single sign-on.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn sso_users(&self) -> Result<Vec<String>, ClientError> {
        let parsed: serde_json::Value = self.get(&["v1", "users"], &()).await?;
        let users = parsed["users"].as_array().into_iter().flatten();
        let names =
            users.filter(|user| user["sso"] == true).filter_map(|user| user["name"].as_str());
        Ok(names.map(str::to_owned).collect())
    }

    /// Adds an account; without a password it cannot log in.
    ///
    /// # Errors
    /// `user-exists`, `weak-password`, `invalid-field`.
    pub async fn add_user(
        &self,
        name: &str,
        roles: &[String],
        password: Option<&str>,
    ) -> Result<User, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            name: &'a str,
            roles: &'a [String],
            password: Option<&'a str>,
        }
        self.post(&["v1", "users"], &RequestBody { name, roles, password }).await
    }

    /// Replaces the roles of an account.
    ///
    /// # Errors
    /// `unknown-user`, `last-admin-account`.
    pub async fn set_user_roles(&self, name: &str, roles: &[String]) -> Result<User, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            roles: &'a [String],
        }
        self.put(&["v1", "users", name, "roles"], &RequestBody { roles }).await
    }

    /// Disables an account, or enables it again.
    ///
    /// # Errors
    /// `unknown-user`, `last-admin-account`.
    pub async fn set_user_disabled(&self, name: &str, disabled: bool) -> Result<User, ClientError> {
        let action = if disabled { "disable" } else { "enable" };
        self.post(&["v1", "users", name, action], &()).await
    }

    /// Sets a new password for an account, which ends the account's sessions.
    ///
    /// # Errors
    /// `unknown-user`, `weak-password`.
    pub async fn reset_user_password(
        &self,
        name: &str,
        password: &str,
    ) -> Result<User, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            password: &'a str,
        }
        self.put(&["v1", "users", name, "password"], &RequestBody { password }).await
    }

    /// Creates a token for an account. The token expires after `days`, or never if `days` is
    /// `None`.
    ///
    /// # Errors
    /// `unknown-user`, `invalid-field`.
    pub async fn add_user_token(
        &self,
        account: &str,
        name: &str,
        roles: &[String],
        days: Option<u32>,
    ) -> Result<NewTokenAnswer, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            name: &'a str,
            roles: &'a [String],
            days: Option<u32>,
        }
        self.post(&["v1", "users", account, "tokens"], &RequestBody { name, roles, days }).await
    }

    /// Creates a restore token to lend to a partner that has lost its node. With the token, the
    /// partner can submit through this node the calls that replace its lost node and promote the
    /// new one. The token has no access to data.
    ///
    /// # Errors
    /// `unknown-user`, `invalid-field`; `malformed-body` from a node whose release has no restore
    /// tokens.
    pub async fn add_restore_token(
        &self,
        account: &str,
        name: &str,
        days: u32,
    ) -> Result<NewTokenAnswer, ClientError> {
        let body = serde_json::json!({ "name": name, "roles": [], "days": days, "restore": true });
        self.post(&["v1", "users", account, "tokens"], &body).await
    }

    /// Revokes a token of an account.
    ///
    /// # Errors
    /// `unknown-user`, `unknown-token`.
    pub async fn revoke_user_token(&self, account: &str, name: &str) -> Result<User, ClientError> {
        let path = ["v1", "users", account, "tokens", name];
        self.send(self.request(Method::DELETE, &path)).await
    }

    /// Returns a page of the audit trail.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn audit(
        &self,
        kind: AuditKind,
        filter: &AuditFilter,
    ) -> Result<AuditAnswer, ClientError> {
        let kind = match kind {
            AuditKind::Reads => "reads",
            AuditKind::Accounts => "accounts",
        };
        self.get(&["v1", "audit", kind], filter).await
    }

    async fn put<T: serde::de::DeserializeOwned>(
        &self,
        path: &[&str],
        body: &impl Serialize,
    ) -> Result<T, ClientError> {
        self.send(self.request(Method::PUT, path).json(body)).await
    }
}
