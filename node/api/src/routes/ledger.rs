//! Contracts, and queries of any contract.

use std::sync::Arc;

use axum::{Json, extract::State};
use minicbor::{Decoder, data::Type};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{NodePort, QueryCall, codes};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit, scope},
    error::ApiError,
    http::{extract::ApiJson, limits::MAX_PAGE},
    model::{AsOf, ConsistencyParam},
    routes::own_contracts::{find_own_contract, prove_state},
};

/// A query of a contract. It has either `method` and `args`, or `prove`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct QueryForm {
    /// Name of the contract.
    #[schema(example = "governance")]
    contract: String,
    /// Name of the query.
    #[schema(example = "members")]
    method: Option<String>,
    /// Arguments (CBOR in hexadecimal), defined by the query.
    #[schema(example = "80")]
    args: Option<String>,
    /// `true`: refuse a built-in contract, whose raw results can differ from those of its routes.
    #[serde(default)]
    own_only: bool,
    /// A state key or key prefix, as a list of its components in hexadecimal. The contract must not
    /// be built in. The result is a proof file of all entries under the prefix, or of their
    /// absence.
    prove: Option<Vec<String>>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    consistency: ConsistencyParam,
}

/// The result of a query.
#[derive(Serialize, ToSchema)]
pub(crate) struct QueryResult {
    /// The result (CBOR), defined by the query. With `prove`, the proof file.
    result: String,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Runs a read-only query of any contract.
///
/// The query is not ordered by consensus and writes nothing.
#[utoipa::path(
    post, path = "/v1/query", tag = "ledger", request_body = QueryForm,
    responses((status = 200, description = "The query result", body = QueryResult)),
)]
pub(crate) async fn query(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiJson(form): ApiJson<QueryForm>,
) -> Result<Json<QueryResult>, ApiError> {
    let (method, args) = match (form.method, form.args, form.prove) {
        (Some(method), Some(args), None) => (method, args),
        (None, None, Some(prefix)) => {
            scope::check_unscoped(&caller)?;
            return state_proof(&*node, audit, &form.contract, &prefix, form.consistency).await;
        }
        _ => {
            let detail = "expected either the fields `method` and `args`, or the field `prove`";
            return Err(ApiError::new(codes::MALFORMED_BODY, detail));
        }
    };
    let args = hex::decode(args).map_err(|error| ApiError::field("args", error))?;
    let call = QueryCall { contract: form.contract, method, args };
    scope::check_query(&caller, &call)?;
    if form.own_only {
        find_own_contract(&*node, &call.contract).await?;
    }
    let audit_params = json!({ "contract": call.contract, "method": call.method, "hashes": extract_hashes(&call.args) });
    let answer = node.query(call, form.consistency.into()).await?;
    audit.record(audit_params, answer.height, None)?;
    Ok(Json(QueryResult {
        result: hex::encode(&answer.result),
        as_of: AsOf::new(&*node, answer.height, answer.time_ms),
    }))
}

/// Serves a query that has the field `prove`.
async fn state_proof(
    node: &dyn NodePort,
    audit: ReadAudit,
    contract: &str,
    prefix: &[String],
    consistency: ConsistencyParam,
) -> Result<Json<QueryResult>, ApiError> {
    if matches!(consistency, ConsistencyParam::Linearizable) {
        let rule = "must be `local` with `prove`, because a proof shows the newest signed state";
        return Err(ApiError::field("consistency", rule));
    }
    let prefix: Result<Vec<_>, _> = prefix.iter().map(hex::decode).collect();
    let prefix = prefix.map_err(|error| ApiError::field("prove", error))?;
    let bundle = prove_state(node, contract, prefix).await?;
    let block = &bundle.head.block;
    // The key is left out, because it may identify a person.
    audit.record(json!({ "contract": contract, "proof": true }), block.height, None)?;
    Ok(Json(QueryResult {
        result: hex::encode(bundle.encode()),
        as_of: AsOf::new(node, block.height, block.time_ms),
    }))
}

/// Extracts up to [`MAX_PAGE`] lookup tags and digests from CBOR arguments, for the audit trail.
/// The other arguments are left out, because they may identify a person.
fn extract_hashes(args: &[u8]) -> Vec<String> {
    let mut decoder = Decoder::new(args);
    let mut hashes = Vec::new();
    while hashes.len() < MAX_PAGE as usize {
        // Read only the header of an array or a map, so that the loop visits its elements next.
        let next_item = match decoder.datatype() {
            Ok(Type::Array) => decoder.array().map(|_| None),
            Ok(Type::Map) => decoder.map().map(|_| None),
            Ok(Type::Bytes) => decoder.bytes().map(Some),
            _ => decoder.skip().map(|()| None),
        };
        let Ok(bytes) = next_item else { break };
        hashes.extend(bytes.filter(|it| it.len() == 32).map(hex::encode));
    }
    hashes
}

/// The active contracts.
#[derive(Serialize, ToSchema)]
pub(crate) struct ContractsAnswer {
    /// The contracts, sorted by name.
    contracts: Vec<ContractAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A contract's active version.
#[derive(Serialize, ToSchema)]
pub(crate) struct ContractAnswer {
    /// Name used in calls.
    name: String,
    /// Contract version that a call must specify.
    version: u32,
    /// SHA-256 of the WASM module.
    code_hash: String,
    /// Methods that can be called.
    methods: Vec<MethodAnswer>,
}

/// A contract method and its endorsement policy.
#[derive(Serialize, ToSchema)]
pub(crate) struct MethodAnswer {
    /// Name of the method.
    name: String,
    /// Endorsement policy, which defines who may call the method.
    #[schema(example = "owner.officer")]
    policy: String,
}

/// Lists the active contracts.
///
/// Each entry has the contract version to sign transactions for, and the endorsement policy of each
/// method.
#[utoipa::path(
    get, path = "/v1/contracts", tag = "ledger",
    responses((status = 200, description = "The active contracts", body = ContractsAnswer)),
)]
pub(crate) async fn contracts(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<ContractsAnswer>, ApiError> {
    let as_of = AsOf::newest(&*node).await?;
    let contracts = node.contracts().await?.into_iter().map(|contract| ContractAnswer {
        name: contract.name,
        version: contract.version,
        code_hash: contract.code_hash.to_hex(),
        methods: contract
            .policies
            .into_iter()
            .map(|method| MethodAnswer { name: method.method, policy: method.policy })
            .collect(),
    });
    Ok(Json(ContractsAnswer { contracts: contracts.collect(), as_of }))
}
