//! Queries and calls of contracts on behalf of a request.

use minicbor::{Decode, Encode};
use precinto_protocol::{aeo::CONTRACT, cbor, statement::OnBehalf, transaction::TransactionId};

use crate::{
    error::ApiError,
    idempotency::{Reply, submit_one},
    model::{AsOf, ConsistencyParam, TransactionAnswer, WaitParams},
    ports::port::{NodePort, OfficerCall, QueryCall, Wait},
    routes::transactions::{miscounted, settle_each},
};

pub(in crate::routes) type Answer = Result<TransactionAnswer, ApiError>;

/// Runs a query of the contract `aeo`. Returns the result, and the state from which it was read.
pub(in crate::routes) async fn ask<Q, T>(
    node: &dyn NodePort,
    method: &str,
    query: &Q,
    consistency: ConsistencyParam,
) -> Result<(T, AsOf), ApiError>
where
    Q: Encode<()>,
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    ask_contract(node, (CONTRACT, method), query, consistency).await
}

/// Like [`ask`], for any contract.
pub(in crate::routes) async fn ask_contract<Q, T>(
    node: &dyn NodePort,
    (contract, method): (&str, &str),
    query: &Q,
    consistency: ConsistencyParam,
) -> Result<(T, AsOf), ApiError>
where
    Q: Encode<()>,
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    let call =
        QueryCall { contract: contract.into(), method: method.into(), args: cbor::encode(query) };
    let answer = node.query(call, consistency.into()).await?;
    let result = cbor::decode(&answer.result)
        .map_err(|error| ApiError::undecodable(&format!("the result of {method:?}"), error))?;
    Ok((result, AsOf::new(node, answer.height, answer.time_ms)))
}

/// Makes the node sign and submit a call for the officer, and waits as requested.
///
/// Handlers check the role before they validate the fields, so that a caller without the role
/// learns only that the role is missing.
pub(in crate::routes) async fn run(
    node: &dyn NodePort,
    officer: OnBehalf,
    wait: &WaitParams,
    call: OfficerCall,
) -> Answer {
    let limit = wait.limit()?;
    let id = submit_one(node, officer, call, Reply::Transaction).await?;
    command_outcome(node, id, limit).await
}

/// Waits for the transaction of a command as requested. A refusal by the ledger is an error.
pub(crate) async fn command_outcome(
    node: &dyn NodePort,
    id: TransactionId,
    limit: Option<Wait>,
) -> Answer {
    let settled = settle_each(node, vec![Ok(id)], limit).await.pop();
    let view = settled.ok_or_else(miscounted)??;
    match ApiError::of_transaction(&view) {
        Some(refused) => Err(refused.explain_older_contract()),
        None => Ok(view.into()),
    }
}
