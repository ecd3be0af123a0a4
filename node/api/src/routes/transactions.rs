//! Submitting signed transactions, and reading their status.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use base64ct::{Base64, Encoding};
use minicbor::Decoder;
use precinto_ports::{Cursor, NodePort, ProofOf, Wait, codes};
use precinto_protocol::{
    statement::Statement,
    transaction::{Transaction, TransactionId},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit, scope},
    answers::events::EventData,
    error::{ApiError, Problem},
    http::{
        extract::{ApiBytes, ApiPath, ApiQuery},
        limits::{EVENT_PAGE_SIZE, MAX_BATCH},
    },
    idempotency::waiting::{missing_result_error, wait_for_each},
    model::{TransactionAnswer, WaitFor, WaitParams},
    proofs::{self, ProofParam},
};

/// The options of a submission: waiting and endorsement.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SubmitParams {
    /// Status to wait for. `committed`: respond when the status is final. `attested`: respond when
    /// members have also attested the transaction. The node also responds when the timeout expires.
    #[param(inline)]
    wait: Option<WaitFor>,
    /// Maximum time to wait, in milliseconds: up to 30000, default 10000.
    timeout_ms: Option<u64>,
    /// Has no effect: the node always collects missing endorsements. Nodes before release 0.6
    /// collect them only with `collect`.
    #[param(inline)]
    #[allow(dead_code, reason = "released clients send this parameter")]
    endorse: Option<Endorse>,
}

/// Endorsement mode. With `collect`, the node collects the endorsements.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Endorse {
    /// The node collects the endorsements.
    Collect,
}

impl SubmitParams {
    fn wait_limit(&self) -> Result<Option<Wait>, ApiError> {
        WaitParams { wait: self.wait, timeout_ms: self.timeout_ms }.to_wait()
    }
}

/// Several transactions.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SubmitMany {
    /// Encoded transactions in base64 (RFC 4648 section 4, padded), at most 1000.
    transactions: Vec<String>,
}

/// The result of a submission.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum SubmitAnswer {
    /// The result for a single transaction.
    One(Box<TransactionAnswer>),
    /// The results for several transactions.
    Many(SubmitManyAnswer),
}

impl IntoResponse for SubmitAnswer {
    fn into_response(self) -> Response {
        match self {
            SubmitAnswer::One(answer) => answer.into_response(),
            SubmitAnswer::Many(answer) => (StatusCode::ACCEPTED, Json(answer)).into_response(),
        }
    }
}

/// The results of submitting several transactions.
#[derive(Serialize, ToSchema)]
pub(crate) struct SubmitManyAnswer {
    /// One result for each transaction, in the order of the request.
    results: Vec<ItemAnswer>,
}

/// The result for one item of a request: the transaction, or the error that prevented the
/// transaction.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum ItemAnswer {
    /// The transaction.
    Transaction(Box<TransactionAnswer>),
    /// A refused item.
    Refused {
        /// The error for this item.
        error: Problem,
    },
}

impl ItemAnswer {
    pub(crate) fn refused(error: &ApiError) -> ItemAnswer {
        ItemAnswer::Refused { error: error.problem() }
    }
}

impl From<Result<TransactionAnswer, ApiError>> for ItemAnswer {
    fn from(result: Result<TransactionAnswer, ApiError>) -> ItemAnswer {
        match result {
            Ok(answer) => ItemAnswer::Transaction(Box::new(answer)),
            Err(error) => ItemAnswer::refused(&error),
        }
    }
}

/// The encoded transactions of a request body.
enum Submission {
    One(Vec<u8>),
    Many(Vec<Vec<u8>>),
}

/// Submits signed transactions.
///
/// Send one transaction as `application/octet-stream` (an encoded transaction) or
/// `application/cose` (a signed statement without endorsements). Send several as `application/json`
/// or `application/cbor` (an array of byte strings, each an encoded transaction). Submission is
/// idempotent: sending the same bytes again is safe.
///
/// With `wait`, a transaction that was executed and refused is returned with the status `rejected`
/// and its error code; the submission itself succeeded.
///
/// If the method's policy requires endorsements that a transaction lacks, the node collects them
/// from other nodes, or refuses the transaction with `endorsement-failed`. If the contract call
/// already fails at this stage, the node refuses the transaction with the error code of the call.
/// In both cases the transaction is not submitted.
#[utoipa::path(
    post, path = "/v1/transactions", operation_id = "submit_transactions", tag = "transactions", params(SubmitParams),
    request_body(
        description = "One or several transactions",
        content(
            (Vec<u8> = "application/octet-stream"),
            (Vec<u8> = "application/cose"),
            (SubmitMany = "application/json"),
            (Vec<u8> = "application/cbor"),
        )
    ),
    responses(
        (status = 200, description = "One transaction with its final status", body = TransactionAnswer),
        (status = 202, description = "One transaction: the transaction is accepted. Several transactions: the result of each", body = SubmitAnswer),
    ),
)]
pub(crate) async fn submit(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(params): ApiQuery<SubmitParams>,
    headers: HeaderMap,
    ApiBytes(body): ApiBytes,
) -> Result<SubmitAnswer, ApiError> {
    // Validate the wait parameters before parsing the body.
    params.wait_limit()?;
    match read_submission(&headers, &body)? {
        Submission::One(transaction) => {
            let mut results = submit_and_wait(&*node, &caller, vec![transaction], &params).await?;
            let answer = results.pop().unwrap_or_else(|| Err(missing_result_error()))?;
            Ok(SubmitAnswer::One(Box::new(answer)))
        }
        Submission::Many(transactions) => {
            let results = submit_and_wait(&*node, &caller, transactions, &params).await?;
            let results = results.into_iter().map(ItemAnswer::from).collect();
            Ok(SubmitAnswer::Many(SubmitManyAnswer { results }))
        }
    }
}

fn read_submission(headers: &HeaderMap, body: &[u8]) -> Result<Submission, ApiError> {
    let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let media_type = content_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    match media_type.to_ascii_lowercase().as_str() {
        "application/octet-stream" => Ok(Submission::One(body.to_vec())),
        "application/cose" => {
            let statement = Statement::decode(body)
                .map_err(|error| ApiError::new(codes::MALFORMED, error.to_string()))?;
            Ok(Submission::One(Transaction::new(statement).encode()))
        }
        "application/json" => {
            let many: SubmitMany = serde_json::from_slice(body)
                .map_err(|error| ApiError::new(codes::MALFORMED_BODY, error.to_string()))?;
            check_count(many.transactions.len())?;
            many.transactions
                .iter()
                .enumerate()
                .map(decode_base64)
                .collect::<Result<_, _>>()
                .map(Submission::Many)
        }
        "application/cbor" => read_cbor_array(body).map(Submission::Many),
        other => Err(ApiError::new(
            codes::UNSUPPORTED_MEDIA_TYPE,
            format!(
                "unsupported content type {other:?}; expected application/octet-stream, \
                 application/cose, application/json or application/cbor"
            ),
        )),
    }
}

/// Decodes an array of byte strings. The array's length is checked before any item is copied.
fn read_cbor_array(body: &[u8]) -> Result<Vec<Vec<u8>>, ApiError> {
    let malformed = |reason: &dyn std::fmt::Display| {
        let detail = format!("not a CBOR array of byte strings: {reason}");
        ApiError::new(codes::MALFORMED_BODY, detail)
    };
    let mut decoder = Decoder::new(body);
    let length = decoder.array().map_err(|error| malformed(&error))?;
    let length = length.ok_or_else(|| malformed(&"the array must have a definite length"))?;
    check_count(usize::try_from(length).unwrap_or(usize::MAX))?;
    let items = (0..length).map(|_| decoder.bytes().map(<[u8]>::to_vec));
    let items = items.collect::<Result<_, _>>().map_err(|error| malformed(&error))?;
    if decoder.position() != body.len() {
        return Err(malformed(&"unexpected bytes after the array"));
    }
    Ok(items)
}

fn decode_base64((index, text): (usize, &String)) -> Result<Vec<u8>, ApiError> {
    Base64::decode_vec(text)
        .map_err(|error| ApiError::field(&format!("transactions[{index}]"), error))
}

/// Checks that a request has between 1 and [`MAX_BATCH`] items.
pub(crate) fn check_count(count: usize) -> Result<(), ApiError> {
    match count {
        0 => Err(ApiError::new(codes::MALFORMED_BODY, "the request has no items")),
        1..=MAX_BATCH => Ok(()),
        _ => Err(ApiError::new(
            codes::TOO_MANY_ITEMS,
            format!("too many items in one request: {count}"),
        )),
    }
}

type Answers = Vec<Result<TransactionAnswer, ApiError>>;

async fn submit_and_wait(
    node: &dyn NodePort,
    caller: &Caller,
    transactions: Vec<Vec<u8>>,
    params: &SubmitParams,
) -> Result<Answers, ApiError> {
    transactions.iter().try_for_each(|it| scope::check_transaction(caller, it))?;
    let wait_limit = params.wait_limit()?;
    let count = transactions.len();
    let accepted = node.submit(transactions).await;
    let accepted = accepted.into_iter().map(|item| item.map_err(ApiError::from));
    let statuses = wait_for_each(node, accepted.collect(), wait_limit).await.into_iter();
    let answers: Answers = statuses.map(|view| view.map(TransactionAnswer::from)).collect();
    if answers.len() == count { Ok(answers) } else { Err(missing_result_error()) }
}

/// The wait and the response format of a request for a transaction's status.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ShowParams {
    /// Status to wait for. `committed`: respond when the status is final. `attested`: respond when
    /// members have also attested the transaction. The node also responds when the timeout expires.
    #[param(inline)]
    wait: Option<WaitFor>,
    /// Maximum time to wait, in milliseconds: up to 30000, default 10000.
    timeout_ms: Option<u64>,
    /// Return a file that proves the outcome of the transaction.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// `true`: add the transaction's decoded events.
    #[serde(default)]
    events: bool,
}

/// A transaction, with its events if they were requested.
#[derive(Serialize, ToSchema)]
pub(crate) struct ShownTransaction {
    #[serde(flatten)]
    transaction: TransactionAnswer,
    /// With `events=true`: the events that the transaction emitted. Absent before execution, and if
    /// this node does not hold the transaction's block.
    #[serde(skip_serializing_if = "Option::is_none")]
    events: Option<Vec<EventData>>,
}

/// Returns the events of a transaction in the block at `height`; `None` if the node lacks that
/// block.
async fn events_of(
    node: &dyn NodePort,
    id: TransactionId,
    height: u64,
) -> Result<Option<Vec<EventData>>, ApiError> {
    if height < node.first_height().await? {
        return Ok(None);
    }
    let mut from = Cursor { height, index: 0 };
    let mut events = Vec::new();
    while from.height == height {
        let page = node.events(from, EVENT_PAGE_SIZE).await?;
        let Some(last) = page.last() else { break };
        from = last.cursor.next();
        events.extend(page.into_iter().filter(|it| it.transaction == id).map(EventData::from));
    }
    Ok(Some(events))
}

/// Returns the status of a transaction, as known to this node.
///
/// If the node has never seen the id, the status is `unknown`: the transaction may still arrive. A
/// node that has not fetched the whole history yet adds the code `history-not-held`.
#[utoipa::path(
    get, path = "/v1/transactions/{id}", operation_id = "show_transaction", tag = "transactions",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters"), ShowParams),
    responses(
        (status = 200, description = "The status of the transaction, or a proof of its outcome", content(
            (ShownTransaction = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
    ApiQuery(params): ApiQuery<ShowParams>,
) -> Result<Response, ApiError> {
    let id: TransactionId = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let wait = WaitParams { wait: params.wait, timeout_ms: params.timeout_ms };
    // Read the first stored height both before and after the lookup. Fetching old blocks or
    // installing a snapshot may change that height in between.
    let first_height = node.first_height().await?;
    let view = match wait.to_wait()? {
        None => node.transaction(id).await?,
        Some(wait_limit) => {
            node.wait(vec![id], wait_limit).await?.pop().ok_or_else(missing_result_error)?
        }
    };
    let height = view.outcome.as_ref().map(|record| record.height);
    audit.record(json!({ "transaction": id.to_string() }), height, None)?;
    match params.proof {
        None => {
            let events = match height.filter(|_| params.events) {
                Some(height) => events_of(&*node, id, height).await?,
                None => None,
            };
            let first_height = first_height.max(node.first_height().await?);
            let transaction =
                TransactionAnswer::from(view).with_missing_history_notice(first_height);
            Ok(Json(ShownTransaction { transaction, events }).into_response())
        }
        Some(format) => {
            let claims = vec![ProofOf::Transaction(id)];
            proofs::bundle_response(&*node, format, &id.to_string(), claims).await
        }
    }
}
