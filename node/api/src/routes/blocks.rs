//! Routes that list blocks and show one block.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{BlockDetail, BlockItem, BlockSummary, NodePort, codes};
use precinto_protocol::outcome::{Outcome, Status};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::common::fields::read_limit;
use crate::{
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::AsOf,
};

/// Selects a page of blocks.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct BlocksParams {
    /// Height of the first block. If absent, the page ends at the newest block.
    from: Option<u64>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of blocks.
#[derive(Serialize, ToSchema)]
pub(crate) struct BlocksAnswer {
    /// The blocks, in ascending order of height.
    blocks: Vec<BlockAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A block.
#[derive(Serialize, ToSchema)]
pub(crate) struct BlockAnswer {
    /// Block height, starting at 1.
    height: u64,
    /// Ledger time of the block, Unix time in milliseconds.
    time_ms: u64,
    /// Number of committed transactions.
    committed: u32,
    /// Number of rejected transactions.
    rejected: u32,
    /// Content hash.
    content: String,
    /// Content hash of the previous block.
    previous: String,
    /// Root hash of the state tree after this block.
    state_root: String,
    /// Number of recoveries from quorum loss so far.
    epoch: u32,
    /// Raft term in which the block was proposed.
    term: u64,
    /// Index of the block's Raft entry.
    raft_index: u64,
    /// Identity key of the leader that signed the block.
    leader: String,
    /// Version of the signer set in force.
    signer_set_version: u64,
    /// Protocol version with which the block was executed.
    protocol_version: u32,
}

impl From<BlockSummary> for BlockAnswer {
    fn from(BlockSummary { leaf, raft_index, leader }: BlockSummary) -> BlockAnswer {
        BlockAnswer {
            height: leaf.height,
            time_ms: leaf.time_ms,
            committed: leaf.committed,
            rejected: leaf.rejected,
            content: leaf.content.to_hex(),
            previous: leaf.previous.to_hex(),
            state_root: leaf.state_root.to_hex(),
            epoch: leaf.epoch,
            term: leaf.term,
            raft_index,
            leader: leader.to_string(),
            signer_set_version: leaf.signer_set_version,
            protocol_version: leaf.protocol_version,
        }
    }
}

/// Lists blocks, one page at a time.
#[utoipa::path(
    get, path = "/v1/blocks", operation_id = "list_blocks", tag = "ledger", params(BlocksParams),
    responses((status = 200, description = "One page of results", body = BlocksAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(params): ApiQuery<BlocksParams>,
) -> Result<Json<BlocksAnswer>, ApiError> {
    let limit = read_limit(params.limit)?;
    let as_of = AsOf::newest(&*node).await?;
    let last_page_start = || as_of.height.saturating_sub(u64::from(limit) - 1);
    let from = params.from.unwrap_or_else(last_page_start).max(1);
    let blocks = node.blocks(from, limit).await?.into_iter().map(BlockAnswer::from).collect();
    Ok(Json(BlocksAnswer { blocks, as_of }))
}

/// A block with its executed transactions.
#[derive(Serialize, ToSchema)]
pub(crate) struct BlockDetailAnswer {
    #[serde(flatten)]
    block: BlockAnswer,
    /// The transactions in block order. Void (invalid, not executed) and duplicate items are
    /// omitted.
    transactions: Vec<BlockItemAnswer>,
}

/// An executed transaction of a block.
#[derive(Serialize, ToSchema)]
pub(crate) struct BlockItemAnswer {
    /// Index of the item in the block.
    index: u32,
    /// Id of the transaction.
    id: String,
    /// Status of the transaction: `committed` or `rejected`.
    status: String,
    /// Error code, if the transaction was rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

impl From<BlockItem> for BlockItemAnswer {
    fn from(item: BlockItem) -> BlockItemAnswer {
        let (status, code) = match item.outcome {
            Outcome::Committed => (Status::Committed, None),
            Outcome::Rejected { code } => (Status::Rejected, Some(code)),
        };
        let id = item.id.to_string();
        let status = status.to_string();
        BlockItemAnswer { index: item.index, id, status, code }
    }
}

/// Returns a block.
#[utoipa::path(
    get, path = "/v1/blocks/{height}", operation_id = "show_block", tag = "ledger",
    params(("height" = u64, Path, description = "Block height, starting at 1")),
    responses((status = 200, description = "The block", body = BlockDetailAnswer)),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    ApiPath(height): ApiPath<u64>,
) -> Result<Json<BlockDetailAnswer>, ApiError> {
    let unknown =
        || ApiError::new(codes::UNKNOWN_BLOCK, format!("this node has no block {height}"));
    let BlockDetail { summary, items } = node.block(height).await?.ok_or_else(unknown)?;
    let transactions = items.into_iter().map(BlockItemAnswer::from).collect();
    Ok(Json(BlockDetailAnswer { block: summary.into(), transactions }))
}
