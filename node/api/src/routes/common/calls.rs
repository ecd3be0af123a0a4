//! Queries and calls of contracts on behalf of a request.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{NodePort, QueryCall};
use precinto_protocol::{aeo::CONTRACT, cbor, statement::OnBehalf};
use utoipa::{
    IntoResponses, ToSchema,
    openapi::{Content, Ref, RefOr, Response, ResponseBuilder},
};

use crate::{
    error::ApiError,
    idempotency::{PreparedCall, Reply, submit_one, waiting::command_outcome},
    model::{AsOf, ConsistencyParam, TransactionAnswer, WaitParams},
};

pub(in crate::routes) type CommandResult = Result<TransactionAnswer, ApiError>;

/// The OpenAPI responses of a route that submits one transaction.
///
/// They refer to the schema of [`TransactionAnswer`] by name. The route `POST /v1/transactions`
/// registers that schema.
pub(in crate::routes) enum Submitted {}

impl IntoResponses for Submitted {
    fn responses() -> BTreeMap<String, RefOr<Response>> {
        let response = |status: &str, description: &str| {
            let body = Content::new(Some(Ref::from_schema_name(TransactionAnswer::name())));
            let builder = ResponseBuilder::new().description(description);
            (status.to_owned(), RefOr::T(builder.content("application/json", body).build()))
        };
        BTreeMap::from([
            response("200", "The transaction is committed"),
            response("202", "The transaction is accepted, but its status is not final yet"),
        ])
    }
}

/// Runs a query of the contract `aeo`. Returns the result, and the state from which it was read.
pub(in crate::routes) async fn query_aeo<Q, T>(
    node: &dyn NodePort,
    method: &str,
    query: &Q,
    consistency: ConsistencyParam,
) -> Result<(T, AsOf), ApiError>
where
    Q: Encode<()>,
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    query_contract(node, (CONTRACT, method), query, consistency).await
}

/// Like [`query_aeo`], for any contract.
pub(in crate::routes) async fn query_contract<Q, T>(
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
pub(in crate::routes) async fn submit_and_wait(
    node: &dyn NodePort,
    officer: OnBehalf,
    wait: &WaitParams,
    call: impl Into<PreparedCall>,
) -> CommandResult {
    let wait_condition = wait.to_wait()?;
    let id = submit_one(node, officer, call, Reply::Transaction).await?;
    command_outcome(node, id, wait_condition).await
}
