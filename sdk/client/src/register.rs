//! List checks, the sorted register, status changes and watch lists.

use std::time::Duration;

use reqwest::{Method, RequestBuilder, Response};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{json, value::RawValue};
use tokio::time::{Instant, sleep};

use crate::{
    client::{Client, accepted, decode},
    error::ClientError,
    types::{
        CheckedDeclarations, CheckedList, ListCheck, RegisterPage, RegisterQuery, StatusChange,
        StatusChanges, WatchList,
    },
};

/// Longest wait for a node that loads its register and its names after a start.
const INDEXED_WITHIN: Duration = Duration::from_secs(300);

const PAUSE: Duration = Duration::from_secs(1);

/// These methods repeat a request for up to five minutes while the node responds with `index-incomplete`. A read of a
/// name is reported to the owner of its record.
impl Client {
    /// Checks the status and the eligibility of up to 10,000 operators.
    ///
    /// # Errors
    /// `too-many-items`. An unknown or invalid entry is no error: it has a row.
    pub async fn aeo_check(&self, list: &ListCheck) -> Result<CheckedList, ClientError> {
        indexed(self.aeo_request(Method::POST, "check").json(list)).await
    }

    /// Returns the file that proves a list, which [`ListProof`](precinto_protocol::proof::list::ListProof) reads and
    /// verifies. Use [`ListCheck::at`] to prove an earlier response. A `short` proof omits the seals.
    ///
    /// # Errors
    /// `too-many-items`, `proof-too-large`, and the retryable `not-attested`.
    pub async fn aeo_check_proof(
        &self,
        list: &ListCheck,
        short: bool,
    ) -> Result<Vec<u8>, ClientError> {
        let request = self.aeo_request(Method::POST, "check").json(list);
        let response =
            when_indexed(request.query(&[("proof", if short { "short" } else { "bundle" })]))
                .await?;
        Ok(response.bytes().await?.into())
    }

    /// Like [`Client::aeo_check_proof`], with the holders' names and the checked identifiers from the issuers' records.
    ///
    /// # Errors
    /// A node before release 0.4 refuses the request with `invalid-parameter`.
    pub async fn aeo_check_named_proof(&self, list: &ListCheck) -> Result<Vec<u8>, ClientError> {
        let request = self.aeo_request(Method::POST, "check").json(list);
        let response =
            when_indexed(request.query(&[("proof", "bundle"), ("names", "true")])).await?;
        Ok(response.bytes().await?.into())
    }

    /// Checks every operator of 1 to 1000 declarations, at the time of their acceptance.
    ///
    /// # Errors
    /// `too-many-items`. The validation errors of a declaration are in the response.
    pub async fn aeo_check_declarations(
        &self,
        declarations: &[Box<RawValue>],
    ) -> Result<CheckedDeclarations, ClientError> {
        #[derive(Serialize)]
        struct Body<'a> {
            declarations: &'a [Box<RawValue>],
        }
        indexed(self.aeo_request(Method::POST, "eligibility").json(&Body { declarations })).await
    }

    /// Returns a sorted page of authorizations, with their eligibility and their total.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_register(&self, query: &RegisterQuery) -> Result<RegisterPage, ClientError> {
        indexed(self.aeo_request(Method::GET, "register").query(query)).await
    }

    /// Returns up to `limit` (at most 1000) authorizations that lost or regained their validity, unless the account
    /// dismissed the change.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_changes(&self, limit: u32) -> Result<StatusChanges, ClientError> {
        indexed(self.aeo_request(Method::GET, "changes").query(&[("limit", limit)])).await
    }

    /// Dismisses `changes` for the account and, with `until_ms`, every change up to that ledger time.
    ///
    /// # Errors
    /// `invalid-field` for a time after the ledger's.
    pub async fn aeo_dismiss(
        &self,
        changes: &[StatusChange],
        until_ms: Option<u64>,
    ) -> Result<(), ClientError> {
        let change = |it: &StatusChange| {
            let (member, number) = (&it.authorization.member, &it.authorization.number);
            json!({ "member": member, "number": number, "changed_ms": it.changed_ms })
        };
        let form = json!({ "changes": changes.iter().map(change).collect::<Vec<_>>(), "until_ms": until_ms });
        when_indexed(self.request(Method::POST, &["v1", "aeo", "changes", "dismiss"]).json(&form))
            .await
            .map(drop)
    }

    /// Returns the account's watch list.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_watch_list(&self) -> Result<WatchList, ClientError> {
        indexed(self.aeo_request(Method::GET, "watch")).await
    }

    /// Adds operators to the account's watch list and removes others, by their lookup tags.
    ///
    /// # Errors
    /// `invalid-field` for an unknown operator; `too-many-items` above 20,000 operators.
    pub async fn aeo_watch(
        &self,
        add: &[String],
        remove: &[String],
    ) -> Result<WatchList, ClientError> {
        indexed(
            self.aeo_request(Method::POST, "watch").json(&json!({ "add": add, "remove": remove })),
        )
        .await
    }

    fn aeo_request(&self, method: Method, name: &str) -> RequestBuilder {
        self.request(method, &["v1", "aeo", name])
    }
}

pub(crate) async fn indexed<T: DeserializeOwned>(
    request: RequestBuilder,
) -> Result<T, ClientError> {
    decode(when_indexed(request).await?).await
}

async fn when_indexed(request: RequestBuilder) -> Result<Response, ClientError> {
    let deadline = Instant::now() + INDEXED_WITHIN;
    while let Some(attempt) = request.try_clone().filter(|_| Instant::now() < deadline) {
        match accepted(attempt.send().await?).await {
            Err(error) if error.code() == Some("index-incomplete") => sleep(PAUSE).await,
            outcome => return outcome,
        }
    }
    accepted(request.send().await?).await
}
