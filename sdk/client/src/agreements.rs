//! Agreements on sharing records.

use std::time::Duration;

use crate::{
    client::Client,
    error::ClientError,
    types::{Agreement, AgreementsAnswer, GrantsAnswer, NewAgreement, TransactionAnswer},
};

impl Client {
    /// Proposes an agreement, and by that signs it for the node's member. Needs the role `supervisor`.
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

    /// Changes how the node's member stands to an agreement, with immediate effect: `change` is `sign`, `suspend`,
    /// `resume` or `leave` (for ever). Needs the role `supervisor`.
    ///
    /// # Errors
    /// `unknown-agreement`, `not-a-party`, or that it stands like this already.
    pub async fn change_agreement(
        &self,
        id: &str,
        change: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "agreements", id, change], wait, &()).await
    }

    /// One agreement.
    ///
    /// # Errors
    /// `unknown-agreement`.
    pub async fn agreement(&self, id: &str) -> Result<Agreement, ClientError> {
        self.get(&["v1", "agreements", id], &()).await
    }

    /// All agreements of the network.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn agreements(&self) -> Result<AgreementsAnswer, ClientError> {
        self.get(&["v1", "agreements"], &()).await
    }

    /// What `receiver`, the node's member if absent, may have of the records of `owner`, and why not.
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
