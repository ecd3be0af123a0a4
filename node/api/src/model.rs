//! JSON types that several endpoints share. Hashes, keys and encoded bytes are lower-case hex,
//! times are Unix time in milliseconds, and dates are `YYYY-MM-DD`.

use std::time::Duration;

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use precinto_ports::{Consistency, TransactionView, Wait};
use precinto_protocol::outcome::{Outcome, Status};
pub(crate) use precinto_wire::ledger::AsOf;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{
    error::ApiError,
    http::limits::{DEFAULT_WAIT, MAX_WAIT},
};

/// Status and details of a transaction, as known to a node.
#[serde_with::skip_serializing_none]
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct TransactionAnswer {
    /// Id of the transaction.
    id: String,
    /// Status of the transaction: `unknown`, `pending`, `committed`, `rejected` or `expired`.
    #[schema(example = "committed")]
    status: String,
    /// Whether enough members have signed a history that includes the transaction. The channel sets
    /// the required number. Present after execution.
    attested: Option<bool>,
    /// Error code, if the transaction was rejected. With the status `unknown`, `history-not-held`
    /// says that the transaction might be in an earlier block that this node lacks.
    code: Option<String>,
    /// The contract's message about the rejection, or the explanation of `history-not-held`.
    message: Option<String>,
    /// Height of the transaction's block.
    height: Option<u64>,
    /// Index of the transaction in its block.
    index: Option<u32>,
    /// Ledger time of the transaction's block, Unix time in milliseconds.
    time_ms: Option<u64>,
    /// Index of the transaction's outcome leaf in the log.
    leaf: Option<u64>,
    /// Fuel that the execution used (a deterministic measure of work).
    fuel: Option<u64>,
    /// The contract's result (CBOR).
    result: Option<String>,
    /// Id of the author's key.
    author: Option<String>,
    /// The author's member.
    member: Option<String>,
    /// The contract call.
    call: Option<CallAnswer>,
}

/// The contract call of a transaction.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CallAnswer {
    /// Name of the contract.
    contract: String,
    /// The contract version the author expected.
    contract_version: u32,
    /// Name of the method.
    method: String,
    /// Arguments (CBOR).
    args: String,
    /// Ledger time after which the transaction must not be executed, Unix time in milliseconds.
    expires_ms: u64,
    /// The officer for whom the member's node signed.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_behalf: Option<OnBehalfAnswer>,
    /// Ids of the endorsers' keys.
    endorsers: Vec<String>,
}

/// An officer for whom a member's node signed.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OnBehalfAnswer {
    /// Random pseudonym that only the member can resolve.
    pseudonym: String,
    /// The role in which the officer acted.
    role: String,
}

impl TransactionAnswer {
    /// Adds the code `history-not-held` to the status `unknown` if the node lacks the blocks before
    /// height `first_height`.
    pub(crate) fn with_missing_history_notice(mut self, first_height: u64) -> TransactionAnswer {
        if first_height > 1 && self.status == Status::Unknown.to_string() {
            self.code = Some(precinto_ports::codes::HISTORY_NOT_HELD.into());
            self.message = Some(format!(
                "the transaction may be in a block before height {first_height}, which this node lacks"
            ));
        }
        self
    }

    /// Whether the status can no longer change. While it can, the response is 202 Accepted.
    pub(crate) fn is_final(&self) -> bool {
        self.status != Status::Pending.to_string() && self.status != Status::Unknown.to_string()
    }
}

impl From<TransactionView> for TransactionAnswer {
    fn from(view: TransactionView) -> TransactionAnswer {
        let mut response = TransactionAnswer {
            id: view.id.to_string(),
            status: view.status.to_string(),
            ..TransactionAnswer::default()
        };
        if let Some(record) = view.outcome {
            match record.outcome {
                Outcome::Committed => response.result = Some(hex::encode(&record.result)),
                Outcome::Rejected { code } => {
                    response.code = Some(code);
                    response.message = Some(record.message);
                }
            }
            response.attested = Some(view.attested);
            response.height = Some(record.height);
            response.index = Some(record.index);
            response.time_ms = Some(record.time_ms);
            response.leaf = Some(record.leaf);
            response.fuel = Some(record.fuel);
            response.author = Some(record.author.to_string());
            response.member = Some(record.member);
        }
        if let Some(transaction) = view.transaction {
            response.author = Some(transaction.statement.key_id().to_string());
            let endorsers = transaction
                .endorsements
                .iter()
                .map(|endorsement| endorsement.key_id.to_string())
                .collect();
            let call = transaction.statement.call();
            response.call = Some(CallAnswer {
                contract: call.contract.clone(),
                contract_version: call.contract_version,
                method: call.method.clone(),
                args: hex::encode(&call.args),
                expires_ms: call.expires_ms,
                on_behalf: call.on_behalf.map(|officer| OnBehalfAnswer {
                    pseudonym: hex::encode(officer.pseudonym),
                    role: officer.role.to_string(),
                }),
                endorsers,
            });
        }
        response
    }
}

impl IntoResponse for TransactionAnswer {
    fn into_response(self) -> Response {
        let status = if self.is_final() { StatusCode::OK } else { StatusCode::ACCEPTED };
        (status, Json(self)).into_response()
    }
}

/// Whether to wait for a transaction, and how long.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct WaitParams {
    /// Status to wait for. `committed`: respond when the status is final. `attested`: respond when
    /// members have also attested the transaction. The node also responds when the timeout expires.
    #[param(inline)]
    pub(crate) wait: Option<WaitFor>,
    /// Maximum time to wait, in milliseconds: up to 30000, default 10000.
    pub(crate) timeout_ms: Option<u64>,
}

/// Transaction status to wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum WaitFor {
    /// This node has executed the transaction, so its status is final.
    Committed,
    /// As many members as the channel requires have signed a history that contains the transaction.
    Attested,
}

impl WaitParams {
    /// Validates the parameters, and returns the wait; `None` if the client does not wait.
    pub(crate) fn to_wait(&self) -> Result<Option<Wait>, ApiError> {
        let limit = self.timeout_ms.map_or(DEFAULT_WAIT, Duration::from_millis);
        match self.wait {
            _ if limit > MAX_WAIT => {
                let rule = format!("must be at most {}", MAX_WAIT.as_millis());
                Err(ApiError::parameter("timeout_ms", rule))
            }
            None if self.timeout_ms.is_some() => {
                Err(ApiError::parameter("timeout_ms", "requires the parameter `wait`"))
            }
            None => Ok(None),
            Some(until) => Ok(Some(Wait { attested: until == WaitFor::Attested, timeout: limit })),
        }
    }
}

/// Read consistency level.
#[derive(Debug, Default, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ConsistencyParam {
    /// Reads this node's state, which may be out of date.
    #[default]
    Local,
    /// Confirms with a quorum that the state includes everything committed before the request.
    Linearizable,
}

impl From<ConsistencyParam> for Consistency {
    fn from(param: ConsistencyParam) -> Consistency {
        match param {
            ConsistencyParam::Local => Consistency::Local,
            ConsistencyParam::Linearizable => Consistency::Linearizable,
        }
    }
}
