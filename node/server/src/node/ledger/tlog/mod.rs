//! The transparency log: proofs in standard formats, for third-party tools.
//!
//! Every proof refers to a checkpoint that the node has already cosigned and persisted. Serving a
//! proof therefore never makes the node vouch for anything new.

mod notes;
mod receipts;
mod tiles;
mod witness;

use std::sync::Arc;

use futures::FutureExt;
use precinto_core::{LedgerCell, SubtreeLookup, log_path, pending::Pending, provable::Provable};
use precinto_network::NetworkHandle;
use precinto_ports::{BoxFuture, NodeError, Tile, TlogPort, codes};
use precinto_protocol::{
    block::Origin,
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    identity::NodeId,
    keys::SigningKey,
    log::LogProofError,
    transaction::TransactionId,
};
use precinto_storage::LedgerView;
use tokio::sync::watch;

pub use witness::WitnessAddress;
pub(in crate::node) use witness::{WitnessTask, WitnessedCheckpoint};

use super::allow_list::RegisteredNodes;
use crate::node::port::internal;

/// Serves the receipts, proofs, checkpoints and tiles of a channel's transparency log.
pub(in crate::node) struct Tlog {
    /// This node.
    pub node: NodeId,
    /// The identity of the ledger: its genesis hash and its epoch.
    pub origin: Origin,
    /// The attestation key.
    pub key: SigningKey,
    /// The ledger whose log the proofs refer to.
    pub ledger: LedgerCell,
    /// Transactions that this node has accepted and that have no outcome yet.
    pub pending: Arc<Pending>,
    /// The states that a majority of the members signed.
    pub provable: Provable,
    /// All nodes of the channel.
    pub nodes: RegisteredNodes,
    /// The connections to the other nodes, used to collect their receipts.
    pub network: NetworkHandle,
    /// The latest checkpoint that external witnesses cosigned.
    pub witnessed: watch::Sender<Option<WitnessedCheckpoint>>,
}

impl TlogPort for Tlog {
    fn receipt(&self, id: TransactionId) -> BoxFuture<'_, Result<Vec<u8>, NodeError>> {
        async move { self.receipt_of(id) }.boxed()
    }

    fn receipts(&self, id: TransactionId) -> BoxFuture<'_, Result<Vec<u8>, NodeError>> {
        self.receipts_of(id).boxed()
    }

    fn consistency(&self, from: u64) -> BoxFuture<'_, Result<Vec<u8>, NodeError>> {
        async move { self.consistency_receipt(from) }.boxed()
    }

    fn proof(&self, id: TransactionId) -> BoxFuture<'_, Result<String, NodeError>> {
        async move { self.proof_of(id) }.boxed()
    }

    fn checkpoint(&self) -> BoxFuture<'_, Result<String, NodeError>> {
        async move { Ok(self.best_checkpoint(0)?.note.to_string()) }.boxed()
    }

    fn policy(&self) -> BoxFuture<'_, Result<String, NodeError>> {
        async move { self.trust_policy() }.boxed()
    }

    fn tile(&self, tile: Tile) -> BoxFuture<'_, Result<Vec<u8>, NodeError>> {
        async move { self.tile_of(tile) }.boxed()
    }
}

impl Tlog {
    /// This node's newest checkpoint, if it covers leaf `index`.
    fn checkpoint_covering(&self, index: u64) -> Result<Checkpoint, NodeError> {
        let stored = or_internal(self.ledger.get().own_checkpoint())?;
        let newest = stored.map(|stored| cbor::decode::<SignedCheckpoint>(&stored.bytes));
        let newest = or_internal(newest.transpose())?.map(|signed| signed.checkpoint);
        newest.filter(|checkpoint| checkpoint.size > index).ok_or_else(|| {
            let message =
                "this node has not yet signed a checkpoint that covers this position in the log";
            NodeError::new(codes::NO_CHECKPOINT, message).retryable()
        })
    }
}

/// Builds a Merkle proof path with `build_path`. Fails if this node is missing a needed tree node.
fn merkle_path(
    view: &LedgerView,
    build_path: impl FnOnce(SubtreeLookup<'_>) -> Result<Vec<Hash>, LogProofError>,
) -> Result<Vec<Hash>, NodeError> {
    or_internal(log_path(view, build_path))?.ok_or_else(missing_history_error)
}

/// Returns the error for an older part of the log that is missing because this node joined from a
/// snapshot.
fn missing_history_error() -> NodeError {
    NodeError::new(codes::HISTORY_NOT_HELD, "this node does not have that older part of the log")
}

/// Logs an internal error, and converts it to a client error that hides the details.
fn or_internal<T, E: Into<anyhow::Error>>(result: Result<T, E>) -> Result<T, NodeError> {
    result.map_err(|error| internal(&error.into()))
}
