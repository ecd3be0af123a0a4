//! Versions of authorizations: scheduled changes, and changes that apply only if the newest version
//! is the one that the caller expects.

use std::time::Duration;

use serde_json::json;

use crate::{
    client::{Client, Consistency},
    error::ClientError,
    types::{AuthorizationVersions, BatchRow, ChangeGuard, TransactionAnswer},
};

impl Client {
    /// Returns the versions of the authorization that `member` granted under `number`, as recorded
    /// at the time `known` (default: now).
    ///
    /// # Errors
    /// `unknown-authorization` if there is none.
    pub async fn aeo_versions(
        &self,
        member: &str,
        number: &str,
        known: Option<&str>,
        consistency: Consistency,
    ) -> Result<AuthorizationVersions, ClientError> {
        let query = (("known", known), ("consistency", consistency));
        self.get(&["v1", "aeo", "numbers", member, number, "versions"], &query).await
    }

    /// Amends an authorization or changes its status, if the conditions in `guard` are met. For
    /// [`BatchRow::Certify`], the guard is ignored.
    ///
    /// # Errors
    /// `not-newest` if the authorization's newest version is not the one that the guard expects;
    /// see [`ClientError`].
    pub async fn aeo_change(
        &self,
        change: &BatchRow,
        guard: &ChangeGuard,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let (action, mut body) = match change {
            BatchRow::Certify(request) => return self.aeo_certify(request, wait).await,
            BatchRow::Amend(request) => ("amend", json!(request)),
            BatchRow::Suspend(request) => ("suspend", json!(request)),
            BatchRow::Reinstate(request) => ("reinstate", json!(request)),
            BatchRow::Withdraw(request) => ("withdraw", json!(request)),
            BatchRow::Revoke(request) => ("revoke", json!(request)),
            BatchRow::Annul(request) => ("annul", json!(request)),
        };
        if let Some(version) = guard.follows {
            body["follows"] = version.into();
        }
        if !guard.overwrite.is_empty() {
            body["overwrite"] = json!(guard.overwrite);
        }
        for (field, day) in
            [("renew_from", &guard.renew_from), ("correct_from", &guard.correct_from)]
        {
            if let Some(day) = day {
                body[field] = day.as_str().into();
            }
        }
        self.write(&["v1", "aeo", "authorizations", action], wait, &body).await
    }

    /// Cancels the amendment, suspension or reinstatement that `version` scheduled.
    ///
    /// # Errors
    /// `not-scheduled` if the change has taken effect or was replaced; see [`ClientError`].
    pub async fn aeo_cancel(
        &self,
        number: &str,
        version: u32,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let body = json!({ "number": number, "version": version });
        self.write(&["v1", "aeo", "authorizations", "cancel"], wait, &body).await
    }
}
