//! The list of executed transactions.

use axum::{Json, extract::State};
use precinto_protocol::outcome::Outcome;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    common::fields::read_limit,
    filters::{check_contract, check_member, check_range},
};
use crate::{
    error::ApiError,
    extract::ApiQuery,
    reading::Reading,
    search::{TransactionFilter, TransactionOutline},
    state::AppState,
};

/// Filters and page of the list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TransactionListParams {
    /// Only transactions whose author belongs to this member.
    member: Option<String>,
    /// Only calls of this contract.
    contract: Option<String>,
    /// Only transactions with this status: `committed` or `rejected`.
    status: Option<String>,
    /// Earliest ledger time, Unix time in milliseconds.
    from_ms: Option<u64>,
    /// Latest ledger time, Unix time in milliseconds.
    until_ms: Option<u64>,
    /// Pagination cursor: `next` from the previous page. Repeat the filters.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of transactions.
#[derive(Serialize, ToSchema)]
pub(crate) struct TransactionListAnswer {
    /// The transactions, newest first.
    transactions: Vec<ListedTransaction>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be short or empty
    /// although more results follow, because one request examines a limited number of transactions.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// Height of the first block that was searched, if this node still lacks earlier blocks.
    #[serde(skip_serializing_if = "Option::is_none")]
    history_from: Option<u64>,
}

/// An executed transaction.
#[derive(Serialize, ToSchema)]
struct ListedTransaction {
    /// Id of the transaction.
    id: String,
    /// Height of the transaction's block.
    height: u64,
    /// Index of the transaction in its block.
    index: u32,
    /// Ledger time of the block, Unix time in milliseconds.
    time_ms: u64,
    /// The author's member.
    member: String,
    /// Name of the contract.
    contract: String,
    /// Name of the method.
    method: String,
    /// Status: `committed` or `rejected`.
    status: &'static str,
    /// Error code, if the transaction was rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

impl From<TransactionOutline> for ListedTransaction {
    fn from(outline: TransactionOutline) -> ListedTransaction {
        let TransactionOutline { id, position, time_ms, member, contract, method, outcome } =
            outline;
        let (status, code) = match outcome {
            Outcome::Committed => ("committed", None),
            Outcome::Rejected { code } => ("rejected", Some(code)),
        };
        let (id, height, index) = (id.to_string(), position.height, position.index);
        ListedTransaction { id, height, index, time_ms, member, contract, method, status, code }
    }
}

/// Lists executed transactions, newest first.
///
/// A node that was restored from a snapshot lists only the transactions since that snapshot, until it has
/// fetched the earlier history.
#[utoipa::path(
    get, path = "/v1/transactions", operation_id = "list_transactions", tag = "transactions", params(TransactionListParams),
    responses((status = 200, description = "One page of results", body = TransactionListAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    reading: Reading,
    ApiQuery(params): ApiQuery<TransactionListParams>,
) -> Result<Json<TransactionListAnswer>, ApiError> {
    let committed = match params.status.as_deref() {
        None => None,
        Some("committed") => Some(true),
        Some("rejected") => Some(false),
        Some(_) => return Err(ApiError::parameter("status", "must be `committed` or `rejected`")),
    };
    let start = params.cursor.as_deref().map(str::parse).transpose().map_err(|_| {
        ApiError::parameter("cursor", "must be the `next` value of the previous page")
    })?;
    let asked = json!({
        "member": params.member, "contract": params.contract, "status": params.status,
        "from_ms": params.from_ms, "until_ms": params.until_ms, "cursor": params.cursor,
    });
    let filter = TransactionFilter {
        member: params.member,
        contract: params.contract,
        committed,
        from_ms: params.from_ms.unwrap_or(0),
        until_ms: params.until_ms.unwrap_or(u64::MAX),
        start,
        limit: read_limit(params.limit)? as usize,
    };
    check_member(&*state.node, "member", filter.member.as_deref()).await?;
    check_contract(&*state.node, filter.contract.as_deref()).await?;
    check_range(("from_ms", filter.from_ms), ("until_ms", filter.until_ms))?;
    let history_from = Some(state.node.first_height().await?).filter(|first| *first > 1);
    let page = state.search.transactions(filter).await?;
    reading.record(asked, None, page.transactions.len())?;
    Ok(Json(TransactionListAnswer {
        transactions: page.transactions.into_iter().map(ListedTransaction::from).collect(),
        next: page.next.map(|it| it.to_string()),
        history_from,
    }))
}
