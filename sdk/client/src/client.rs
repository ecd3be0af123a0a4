//! [`Client`], its requests and retries, and the methods for transactions, blocks and the node's
//! status.

use std::time::Duration;

use minicbor::bytes::ByteVec;
use precinto_protocol::{
    cbor,
    transaction::{Transaction, TransactionId},
};
use reqwest::{
    Method, RequestBuilder, Response, Url,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue, RETRY_AFTER},
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    error::{ClientError, Problem, Retry},
    json, proxy, tls,
    types::{
        BlockDetail, BlocksAnswer, ChannelsAnswer, CheckpointsAnswer, ContractsAnswer, Integrity,
        ItemAnswer, MembersAnswer, NodeStatus, NodesAnswer, QueryAnswer, Readiness, SubmitAnswer,
        TransactionAnswer,
    },
};

/// Connection timeout. Short, because a node is either nearby or unreachable.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout for each read of a response. It exceeds both the node's request deadline (45 s) and
/// three keep-alive intervals of an event stream (15 s each).
const READ_TIMEOUT: Duration = Duration::from_secs(50);

/// Maximum idle time of a pooled connection. A node closes an idle connection after ten seconds.
/// This limit is much shorter, so that a busy client does not reuse a connection that the node has
/// just closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum number of retries after `overloaded`.
const OVERLOAD_RETRIES: usize = 5;

/// The longest `Retry-After` that the client honours. If the node asks for a longer pause, the
/// error is returned to the caller.
const LONGEST_OVERLOAD_PAUSE: Duration = Duration::from_secs(5);

/// The read consistency of a query: how fresh the result must be.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Consistency {
    /// Reads the node's applied state, which may be stale.
    #[default]
    Local,
    /// Reads a state that is not older than the request, as confirmed by a quorum.
    Linearizable,
}

/// A client of one node. Cheap to clone; clones share connections.
#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    base: Url,
    /// The `Authorization` header; `None` for a client without credentials.
    authorization: Option<HeaderValue>,
    /// See [`Client::accepting_irregular_rfc`].
    pub(crate) accept_irregular_rfc: bool,
    /// See [`Client::with_max_age`].
    pub(crate) max_age: Option<Duration>,
}

impl std::fmt::Debug for Client {
    /// Omits the bearer token, which is a secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Client({})", self.base)
    }
}

impl Client {
    /// Creates a client for the node at `base_url` (`http://127.0.0.1:7201`), with an account's
    /// bearer `token`.
    ///
    /// # Errors
    /// If the URL or the token is malformed. Nothing is sent.
    pub fn new(base_url: &str, token: &str) -> Result<Client, ClientError> {
        let mut authorization =
            HeaderValue::from_str(&format!("Bearer {token}")).map_err(|_| ClientError::Token)?;
        authorization.set_sensitive(true);
        Ok(Client { authorization: Some(authorization), ..Client::anonymous(base_url)? })
    }

    /// Creates a client without credentials for the node at `base_url`. It can only check the
    /// node's health and log in.
    ///
    /// # Errors
    /// If the address is malformed. Nothing is sent.
    pub fn anonymous(base_url: &str) -> Result<Client, ClientError> {
        let base: Url = base_url.parse().map_err(|_| ClientError::BaseUrl(base_url.into()))?;
        if base.cannot_be_a_base() || !base.has_host() {
            return Err(ClientError::BaseUrl(base_url.into()));
        }
        let http = http_client(&base, None)?;
        Ok(Client { http, base, authorization: None, accept_irregular_rfc: false, max_age: None })
    }

    /// Returns a client that trusts only the CA certificates in `pem`, instead of the system's.
    ///
    /// # Errors
    /// If `pem` has no certificate, or an invalid one. Nothing is sent.
    pub fn with_ca(self, pem: &[u8]) -> Result<Client, ClientError> {
        Ok(Client { http: http_client(&self.base, Some(pem))?, ..self })
    }

    /// Submits a transaction. If `wait` is set, waits up to that long for the status to become
    /// final.
    ///
    /// # Errors
    /// If the node did not accept the transaction. A rejection by the contract is a status, not an
    /// error.
    pub async fn submit(
        &self,
        transaction: &Transaction,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.submit_encoded(transaction.encode(), wait).await
    }

    /// Submits one encoded transaction unchanged.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub async fn submit_encoded(
        &self,
        transaction: Vec<u8>,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let request =
            self.submission_request(wait).header(CONTENT_TYPE, "application/octet-stream");
        fetch_json(request.body(transaction)).await
    }

    /// Like [`Client::submit`], but also asks the node to collect the endorsements that the
    /// method's policy requires. Use this method only with a node before release 0.6. Newer nodes
    /// also collect the endorsements for [`Client::submit`].
    ///
    /// # Errors
    /// As [`Client::submit`]. `endorsement-failed` lists the members that refused or did not reply.
    /// If the call itself fails during endorsement, its own error code is returned. In both cases,
    /// nothing was submitted.
    pub async fn endorse_and_submit(
        &self,
        transaction: &Transaction,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let request = self.submission_request(wait).query(&COLLECT_ENDORSEMENTS);
        let request = request.header(CONTENT_TYPE, "application/octet-stream");
        fetch_json(request.body(transaction.encode())).await
    }

    /// Like [`Client::endorse_and_submit`], for up to 1000 encoded transactions. Returns one result
    /// each, in order.
    ///
    /// # Errors
    /// If the request as a whole was refused.
    pub async fn endorse_and_submit_many(
        &self,
        transactions: Vec<Vec<u8>>,
        wait: Option<Duration>,
    ) -> Result<Vec<ItemAnswer>, ClientError> {
        submit_batch(self.submission_request(wait).query(&COLLECT_ENDORSEMENTS), transactions).await
    }

    /// Submits up to 1000 encoded transactions in one request. Returns one result each, in order.
    ///
    /// # Errors
    /// If the request as a whole was refused.
    pub async fn submit_many(
        &self,
        transactions: Vec<Vec<u8>>,
        wait: Option<Duration>,
    ) -> Result<Vec<ItemAnswer>, ClientError> {
        submit_batch(self.submission_request(wait), transactions).await
    }

    fn submission_request(&self, wait: Option<Duration>) -> RequestBuilder {
        self.request(Method::POST, &["v1", "transactions"]).query(&wait_params(wait))
    }

    /// Returns the status and the outcome of a transaction, as known to the node.
    ///
    /// # Errors
    /// See [`ClientError`]. A transaction that the node has never seen has the status `unknown`.
    pub async fn transaction(&self, id: TransactionId) -> Result<TransactionAnswer, ClientError> {
        self.get(&["v1", "transactions", &id.to_string()], &()).await
    }

    /// Waits until a transaction's status is final or `timeout` (at most 30 s) has passed, and
    /// returns the transaction.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn wait(
        &self,
        id: TransactionId,
        timeout: Duration,
    ) -> Result<TransactionAnswer, ClientError> {
        self.get(&["v1", "transactions", &id.to_string()], &wait_params(Some(timeout))).await
    }

    /// Like [`Client::wait`], but also waits until enough members have signed a history that
    /// includes the transaction.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn wait_attested(
        &self,
        id: TransactionId,
        timeout: Duration,
    ) -> Result<TransactionAnswer, ClientError> {
        let query = [("wait", "attested".to_owned()), timeout_param(timeout)];
        self.get(&["v1", "transactions", &id.to_string()], &query).await
    }

    /// Runs a query of any contract with encoded arguments.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn query(
        &self,
        contract: &str,
        method: &str,
        args: &[u8],
        consistency: Consistency,
    ) -> Result<QueryAnswer, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            contract: &'a str,
            method: &'a str,
            args: String,
            consistency: Consistency,
        }
        let body = RequestBody { contract, method, args: hex::encode(args), consistency };
        self.post(&["v1", "query"], &body).await
    }

    /// Returns the active contracts.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn contracts(&self) -> Result<ContractsAnswer, ClientError> {
        self.get(&["v1", "contracts"], &()).await
    }

    /// Returns the node's channels other than `main`. To use one, append `/channels/<name>` to a
    /// client's base URL.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn channels(&self) -> Result<ChannelsAnswer, ClientError> {
        self.get(&["v1", "channels"], &()).await
    }

    /// Returns the channel's members.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn members(&self) -> Result<MembersAnswer, ClientError> {
        self.get(&["v1", "members"], &()).await
    }

    /// Returns the channel's nodes, as seen by the target node.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn nodes(&self) -> Result<NodesAnswer, ClientError> {
        self.get(&["v1", "nodes"], &()).await
    }

    /// Returns the node's current status.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn status(&self) -> Result<NodeStatus, ClientError> {
        self.get(&["v1", "status"], &()).await
    }

    /// Returns the node's view of forks and of nodes with proven misconduct.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn integrity(&self) -> Result<Integrity, ClientError> {
        self.get(&["v1", "status"], &()).await
    }

    /// Returns whether the node is ready to serve requests and, if not, why.
    ///
    /// # Errors
    /// If the node does not respond.
    pub async fn readiness(&self) -> Result<Readiness, ClientError> {
        let response = self.request(Method::GET, &["readyz"]).send().await?;
        decode(response).await
    }

    /// Returns up to `limit` blocks (at most 100) from height `from`, or the newest blocks if
    /// `from` is `None`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn blocks(
        &self,
        from: Option<u64>,
        limit: Option<u32>,
    ) -> Result<BlocksAnswer, ClientError> {
        self.get(&["v1", "blocks"], &[("from", from), ("limit", limit.map(u64::from))]).await
    }

    /// Returns the block at `height`, with its executed transactions.
    ///
    /// # Errors
    /// `unknown-block` if the node does not have it.
    pub async fn block(&self, height: u64) -> Result<BlockDetail, ClientError> {
        self.get(&["v1", "blocks", &height.to_string()], &()).await
    }

    /// Returns the newest checkpoint of each node.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn checkpoints(&self) -> Result<CheckpointsAnswer, ClientError> {
        self.get(&["v1", "checkpoints"], &()).await
    }

    /// Returns the node's newest checkpoint as a signed note.
    ///
    /// # Errors
    /// `no-checkpoint` until the node has signed its first checkpoint.
    pub async fn checkpoint(&self) -> Result<String, ClientError> {
        self.get_text(&["v1", "checkpoint"]).await
    }

    pub(crate) async fn get<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &(impl Serialize + ?Sized),
    ) -> Result<T, ClientError> {
        fetch_json(self.request(Method::GET, path).query(query)).await
    }

    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        path: &[&str],
        body: &impl Serialize,
    ) -> Result<T, ClientError> {
        fetch_json_with_retries(self.request(Method::POST, path).json(body)).await
    }

    /// Starts an authenticated request. Each segment of `path` is percent-encoded.
    pub(crate) fn request(&self, method: Method, path: &[&str]) -> RequestBuilder {
        let mut url = self.base.clone();
        url.path_segments_mut()
            .expect("the constructor refuses URLs that cannot be a base")
            .pop_if_empty()
            .extend(path);
        let mut request = self.http.request(method, url);
        if let Some(age) = self.max_age {
            request = request.header("precinto-max-age", age.as_secs());
        }
        match &self.authorization {
            Some(value) => request.header(AUTHORIZATION, value.clone()),
            None => request,
        }
    }

    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        request: RequestBuilder,
    ) -> Result<T, ClientError> {
        fetch_json(request).await
    }
}

fn http_client(base: &Url, ca: Option<&[u8]>) -> reqwest::Result<reqwest::Client> {
    let builder = || {
        let http = reqwest::Client::builder()
            .user_agent(concat!("precinto-client/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(CONNECT_TIMEOUT)
            .read_timeout(READ_TIMEOUT)
            .pool_idle_timeout(IDLE_TIMEOUT);
        if proxy::is_local(base) { http.no_proxy() } else { http }
    };
    tls::build_http_client(builder, ca)
}

/// The query parameter that makes the node collect endorsements before it submits a transaction.
const COLLECT_ENDORSEMENTS: [(&str, &str); 1] = [("endorse", "collect")];

/// Sends `request` with the encoded transactions as its body.
async fn submit_batch(
    request: RequestBuilder,
    transactions: Vec<Vec<u8>>,
) -> Result<Vec<ItemAnswer>, ClientError> {
    let items: Vec<ByteVec> = transactions.into_iter().map(ByteVec::from).collect();
    let request = request.header(CONTENT_TYPE, "application/cbor").body(cbor::encode(&items));
    let parsed: SubmitAnswer = fetch_json(request).await?;
    Ok(parsed.results)
}

pub(crate) fn wait_params(wait: Option<Duration>) -> Vec<(&'static str, String)> {
    wait.map_or_else(Vec::new, |limit| vec![("wait", "committed".to_owned()), timeout_param(limit)])
}

fn timeout_param(limit: Duration) -> (&'static str, String) {
    ("timeout_ms", limit.as_millis().to_string())
}

pub(crate) async fn fetch_json<T: DeserializeOwned>(
    request: RequestBuilder,
) -> Result<T, ClientError> {
    decode(check_status(request.send().await?).await?).await
}

/// Like [`fetch_json`], but repeats a request that an overloaded node refused. Such a request had
/// no effect.
pub(crate) async fn fetch_json_with_retries<T: DeserializeOwned>(
    request: RequestBuilder,
) -> Result<T, ClientError> {
    for _ in 0..OVERLOAD_RETRIES {
        let Some(attempt) = request.try_clone() else { break };
        let error = match fetch_json(attempt).await {
            Err(error) if error.code() == Some("overloaded") => error,
            other => return other,
        };
        let Retry::After(pause) = error.retry() else { return Err(error) };
        if pause > LONGEST_OVERLOAD_PAUSE {
            return Err(error);
        }
        tokio::time::sleep(pause).await;
    }
    fetch_json(request).await
}

/// Returns a successful response unchanged, and converts any other into an error.
pub(crate) async fn check_status(response: Response) -> Result<Response, ClientError> {
    let status = response.status();
    // A node that is cut off from its quorum marks its responses. Look for that marker on 4xx
    // responses too: an error such as `unknown-document` depends on the ledger, and might be
    // outdated.
    if !status.is_server_error() {
        crate::condition::report_if_cut_off(response.headers());
        crate::condition::report_if_incomplete(response.headers());
    }
    if status.is_success() {
        crate::condition::report_unconfirmed_nodes(response.headers());
        return Ok(response);
    }
    let retry_after = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
    let retry_after = retry_after.and_then(|seconds| seconds.parse().ok()).map(Duration::from_secs);
    let proxy_note = proxy::note_for_errors(Some(response.url()));
    let body = response.bytes().await?;
    match serde_json::from_slice::<Problem>(&body) {
        Ok(problem) => Err(Box::new(Problem { retry_after, ..problem }).into()),
        Err(error) => Err(ClientError::Unexpected {
            status: status.as_u16(),
            reason: format!("the response{proxy_note} is not a problem document: {error}"),
        }),
    }
}

pub(crate) async fn decode<T: DeserializeOwned>(response: Response) -> Result<T, ClientError> {
    let status = response.status().as_u16();
    let url = response.url().clone();
    let body = response.bytes().await?;
    json::capture_body(&body);
    // A 204 response has no body. Parse `null` instead, which deserializes to `()`.
    serde_json::from_slice(if status == 204 { b"null" } else { &body }).map_err(|error| {
        let reason =
            format!("the response{} cannot be read: {error}", proxy::note_for_errors(Some(&url)));
        ClientError::Unexpected { status, reason }
    })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn path_segments_are_encoded_and_the_base_path_is_kept() {
        let client = Client::new("http://node.example/uy/", "t").unwrap();
        let request = client.request(Method::GET, &["v1", "a b/c?"]).build().unwrap();
        assert_eq!(request.url().as_str(), "http://node.example/uy/v1/a%20b%2Fc%3F");
    }

    #[test]
    fn bad_addresses_and_tokens_are_refused_before_anything_is_sent() {
        for bad in ["", "node", "mailto:x@y", "http://"] {
            assert!(matches!(Client::new(bad, "t"), Err(ClientError::BaseUrl(_))), "{bad}");
        }
        assert_matches!(Client::new("http://n", "a\nb"), Err(ClientError::Token));
    }
}
