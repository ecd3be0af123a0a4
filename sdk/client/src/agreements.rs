//! Agreements on sharing records.

use std::time::Duration;

use crate::{
    client::Client,
    error::ClientError,
    types::{Agreement, AgreementsAnswer, GrantsAnswer, NewAgreement, TransactionAnswer},
};

impl Client {
    /// Proposes an agreement, which also signs it for the node's member. Needs the role
    /// `supervisor`.
    ///
    /// # Errors
    /// `agreement-exists`; `bad-arguments` names the term that is wrong.
    pub async fn propose_agreement(
        &self,
        agreement: &NewAgreement,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "agreements"], wait, agreement).await
    }

    /// Changes the status of the node's member in an agreement, with immediate effect. `change` is
    /// `sign`, `suspend`, `resume` or `leave` (permanent). Needs the role `supervisor`.
    ///
    /// # Errors
    /// `unknown-agreement`, `not-a-party`, or an error if the member already has this status.
    pub async fn change_agreement(
        &self,
        id: &str,
        change: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "agreements", id, change], wait, &()).await
    }

    /// Returns the agreement with this id.
    ///
    /// # Errors
    /// `unknown-agreement`.
    pub async fn agreement(&self, id: &str) -> Result<Agreement, ClientError> {
        self.get(&["v1", "agreements", id], &()).await
    }

    /// Returns all agreements of the network.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn agreements(&self) -> Result<AgreementsAnswer, ClientError> {
        self.get(&["v1", "agreements"], &()).await
    }

    /// Returns which record types `owner` shares with `receiver` (default: the node's member), with
    /// the reasons.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn grants(
        &self,
        owner: &str,
        receiver: Option<&str>,
    ) -> Result<GrantsAnswer, ClientError> {
        self.get(&["v1", "grants"], &[("owner", Some(owner)), ("receiver", receiver)]).await
    }
}
