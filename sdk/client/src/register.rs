//! The AEO register: bulk checks of operators, sorted lists of authorizations, status changes and
//! watch lists.

use std::time::Duration;

use reqwest::{Method, RequestBuilder, Response};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json, value::RawValue};
use tokio::time::{Instant, sleep};

use crate::{
    client::{Client, check_status, decode},
    error::ClientError,
    types::{
        CheckedDeclarations, CheckedList, ListCheck, RegisterPage, RegisterQuery, StatusChange,
        StatusChanges, WatchList,
    },
};

/// Maximum time to wait while a restarted node indexes its register and the operators' names.
const INDEXING_TIMEOUT: Duration = Duration::from_secs(300);

const INDEXING_RETRY_PAUSE: Duration = Duration::from_secs(1);

fn dismissal_json(change: &StatusChange) -> Value {
    let member = &change.authorization.member;
    let number = &change.authorization.number;
    let mut body = json!({ "member": member, "number": number, "changed_ms": change.changed_ms });
    if let Some(cause) = &change.cause {
        body["cause"] = cause.as_str().into();
    }
    body
}

/// These methods repeat a request for up to five minutes while the node responds with
/// `index-incomplete`. An operator's name comes from a private record, so the node reports each
/// read of a name to the record's owner.
impl Client {
    /// Checks the status and the eligibility of up to 10,000 operators.
    ///
    /// # Errors
    /// `too-many-items`. An unknown or invalid entry is reported in its result row, not as an
    /// error.
    pub async fn aeo_check(&self, list: &ListCheck) -> Result<CheckedList, ClientError> {
        let findings = [("findings", list.findings.then_some(true))];
        fetch_json_when_indexed(self.aeo_request(Method::POST, "check").query(&findings).json(list))
            .await
    }

    /// Returns a proof file for the results of [`Client::aeo_check`]. Read and verify it with
    /// [`ListProof`](precinto_protocol::proof::list::ListProof). Use [`ListCheck::at`] to prove an
    /// earlier response. A `short` proof omits the seals (the proofs of changes of signers), so its
    /// verifier needs a current trust file.
    ///
    /// # Errors
    /// `too-many-items`, `proof-too-large`, the retryable `not-attested`, and `node-outdated`
    /// before release 0.4.
    pub async fn aeo_check_proof(
        &self,
        list: &ListCheck,
        short: bool,
    ) -> Result<Vec<u8>, ClientError> {
        self.list_proof(list, ("proof", if short { "short" } else { "bundle" })).await
    }

    /// Like [`Client::aeo_check_proof`], with the holders' names and the checked identifiers from
    /// the issuers' records.
    ///
    /// # Errors
    /// See [`Client::aeo_check_proof`].
    pub async fn aeo_check_named_proof(&self, list: &ListCheck) -> Result<Vec<u8>, ClientError> {
        self.list_proof(list, ("names", "true")).await
    }

    async fn list_proof(
        &self,
        list: &ListCheck,
        option: (&str, &str),
    ) -> Result<Vec<u8>, ClientError> {
        let request = self.request(Method::POST, &["v1", "aeo", "check", "proof"]);
        let response = send_when_indexed(request.query(&[option]).json(list)).await;
        Ok(response.map_err(ClientError::map_unknown_path_to_outdated)?.bytes().await?.into())
    }

    /// Deprecated: use [`Client::aeo_check_declarations_with`].
    ///
    /// # Errors
    /// As [`Client::aeo_check_declarations_with`].
    #[deprecated(since = "0.5.0", note = "use `aeo_check_declarations_with`")]
    pub async fn aeo_check_declarations(
        &self,
        declarations: &[Box<RawValue>],
    ) -> Result<CheckedDeclarations, ClientError> {
        self.aeo_check_declarations_with(declarations, false).await
    }

    /// Checks every operator of 1 to 1000 declarations, at the time of their acceptance. With
    /// `findings`, also returns partners' recent serious findings on each declaration's firms and
    /// containers. Each returned finding counts as a read in the access report that the finding's
    /// owner receives. A node before release 0.4 returns no findings.
    ///
    /// # Errors
    /// `too-many-items`. The validation errors of a declaration are in the response.
    pub async fn aeo_check_declarations_with(
        &self,
        declarations: &[Box<RawValue>],
        findings: bool,
    ) -> Result<CheckedDeclarations, ClientError> {
        #[derive(Serialize)]
        struct Body<'a> {
            declarations: &'a [Box<RawValue>],
        }
        let request = self.aeo_request(Method::POST, "eligibility").json(&Body { declarations });
        fetch_json_when_indexed(request.query(&[("findings", findings.then_some(true))])).await
    }

    /// Returns a sorted page of authorizations, with their eligibility and their total.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_register(&self, query: &RegisterQuery) -> Result<RegisterPage, ClientError> {
        fetch_json_when_indexed(self.aeo_request(Method::GET, "register").query(query)).await
    }

    /// Returns the findings and the changes of status or eligibility that the account has not
    /// dismissed. `limit` (at most 1000) applies to each list separately.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_changes(&self, limit: u32) -> Result<StatusChanges, ClientError> {
        fetch_json_when_indexed(self.aeo_request(Method::GET, "changes").query(&[("limit", limit)]))
            .await
    }

    /// Dismisses `changes` for the account. If `until_ms` is set, also dismisses every change up to
    /// that ledger time.
    ///
    /// # Errors
    /// `invalid-field` if a time is later than the current ledger time.
    pub async fn aeo_dismiss(
        &self,
        changes: &[StatusChange],
        until_ms: Option<u64>,
    ) -> Result<(), ClientError> {
        let changes = Vec::from_iter(changes.iter().map(dismissal_json));
        self.dismiss(json!({ "changes": changes, "until_ms": until_ms })).await
    }

    /// Dismisses every notification in `listed`, a response of [`Client::aeo_changes`]. Later
    /// notifications remain.
    ///
    /// # Errors
    /// `too-many-items` if the account has dismissed too many single changes.
    pub async fn aeo_dismiss_listed(&self, listed: &StatusChanges) -> Result<(), ClientError> {
        let findings = listed.findings.iter().map(|notice| &notice.result);
        let findings = findings.map(|finding| {
            json!({
                "member": finding.member, "id": finding.id, "recorded_ms": finding.recorded_ms,
            })
        });
        let arrangements = listed.arrangements.iter();
        let arrangements = arrangements.map(|notice| {
            json!({
                "mra": notice.mra, "partner": notice.partner, "changed_ms": notice.changed_ms,
            })
        });
        let lists_all_changes = listed.changes.len() == listed.total;
        let mut body = json!({
            "changes": Vec::from_iter(listed.changes.iter().map(dismissal_json)),
            "until_ms": lists_all_changes.then_some(listed.as_of.time_ms),
        });
        // Send these fields only if the response shows that the node supports them. A node before
        // release 0.4 refuses them.
        if listed.total_findings.is_some() || !listed.arrangements.is_empty() {
            body["findings"] = findings.collect();
            body["arrangements"] = arrangements.collect();
        }
        self.dismiss(body).await
    }

    async fn dismiss(&self, body: Value) -> Result<(), ClientError> {
        let request = self.request(Method::POST, &["v1", "aeo", "changes", "dismiss"]);
        send_when_indexed(request.json(&body)).await.map(drop)
    }

    /// Returns the account's watch list.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_watch_list(&self) -> Result<WatchList, ClientError> {
        fetch_json_when_indexed(self.aeo_request(Method::GET, "watch")).await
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
        fetch_json_when_indexed(
            self.aeo_request(Method::POST, "watch").json(&json!({ "add": add, "remove": remove })),
        )
        .await
    }

    fn aeo_request(&self, method: Method, name: &str) -> RequestBuilder {
        self.request(method, &["v1", "aeo", name])
    }
}

pub(crate) async fn fetch_json_when_indexed<T: DeserializeOwned>(
    request: RequestBuilder,
) -> Result<T, ClientError> {
    decode(send_when_indexed(request).await?).await
}

/// Sends `request`, and repeats it while the node is still indexing, for up to `INDEXING_TIMEOUT`.
async fn send_when_indexed(request: RequestBuilder) -> Result<Response, ClientError> {
    let deadline = Instant::now() + INDEXING_TIMEOUT;
    while let Some(attempt) = request.try_clone().filter(|_| Instant::now() < deadline) {
        match check_status(attempt.send().await?).await {
            Err(error) if error.code() == Some("index-incomplete") => {
                sleep(INDEXING_RETRY_PAUSE).await
            }
            outcome => return outcome,
        }
    }
    check_status(request.send().await?).await
}
