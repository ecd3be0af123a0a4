//! COSE receipts.
//!
//! Here, [`Evidence`] is a receipt's Merkle proof, not evidence of misconduct.

use std::time::Duration;

use futures::future::join_all;
use minicbor::bytes::ByteVec;
use precinto_core::{LocalStatus, StatusLookup, look_up_statuses};
use precinto_network::RequestLane;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    cbor,
    keys::PublicKey,
    log::{consistency_proof, inclusion_proof},
    outcome::{Outcome, OutcomeRecord, Status},
    receipt::{Evidence, Receipt, TransparentStatement},
    registry::Node,
    statement::Statement,
    transaction::TransactionId,
};
use tokio::time::{sleep, timeout};

use super::{Tlog, merkle_path, missing_history_error, or_internal};
use crate::node::messages::PeerRequest;

/// Time that another node has to execute a transaction, sign a checkpoint that covers it, and
/// reply.
const COLLECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause before the request is repeated to a node that has no receipt yet.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

impl Tlog {
    /// Returns a committed transaction's statement with this node's receipt, encoded.
    pub(super) fn receipt_of(&self, id: TransactionId) -> Result<Vec<u8>, NodeError> {
        let (index, leaf) = self.statement_leaf(id)?;
        let checkpoint = self.checkpoint_covering(index)?;
        // Read the checkpoint first and open the view second, so that the view contains every leaf
        // that the checkpoint covers.
        let view = self.ledger.view();
        let path =
            merkle_path(&view, |subtrees| inclusion_proof(index, checkpoint.size, subtrees))?;
        let receipt = Receipt::sign(&checkpoint, Evidence::Inclusion { index, path }, &self.key);
        let statement = or_internal(Statement::decode(&leaf))?;
        Ok(TransparentStatement { statement, receipts: vec![receipt] }.encode())
    }

    /// Replies to a peer's receipt request with the transaction's statement and this node's
    /// receipt. Returns `None` if no receipt is available.
    pub(in crate::node) fn receipt_for_peer(&self, id: TransactionId) -> Option<ByteVec> {
        self.receipt_of(id).ok().map(ByteVec::from)
    }

    /// Returns the statement with the receipts of this node and of all others that reply in time.
    pub(super) async fn receipts_of(&self, id: TransactionId) -> Result<Vec<u8>, NodeError> {
        let local_statement = match self.receipt_of(id) {
            Ok(local_statement) => {
                Some(or_internal(TransparentStatement::decode(&local_statement))?)
            }
            // A node that joined from a snapshot can still collect the other nodes' receipts.
            Err(error) if error.code == codes::HISTORY_NOT_HELD => None,
            Err(error) => return Err(error),
        };
        let nodes = self.nodes.borrow().clone();
        let other_nodes = nodes.iter().filter(|node| node.is_active() && node.id != self.node);
        let replies =
            join_all(other_nodes.map(|node| timeout(COLLECTION_TIMEOUT, self.request(node, id))))
                .await;
        let mut statements =
            local_statement.into_iter().chain(replies.into_iter().flatten().flatten());
        let mut combined = statements.next().ok_or_else(missing_history_error)?;
        combined.receipts.extend(statements.flat_map(|it| it.receipts));
        Ok(combined.encode())
    }

    /// Requests a node's receipt until the node has one. Returns `None` if the node is unreachable
    /// or its reply is invalid.
    async fn request(&self, node: &Node, id: TransactionId) -> Option<TransparentStatement> {
        let reply: ByteVec = loop {
            let body = cbor::encode(&PeerRequest::Receipt(id));
            let reply =
                self.network.request(node.id, RequestLane::Request, body, COLLECTION_TIMEOUT);
            match cbor::decode(&reply.await.ok()?).ok()? {
                Some(reply) => break reply,
                None => sleep(RETRY_PAUSE).await,
            }
        };
        let peer_statement = TransparentStatement::decode(&reply).ok()?;
        let [receipt] = peer_statement.receipts.as_slice() else { return None };
        let key = PublicKey::from_bytes(&node.attestation_key).ok()?;
        let signed = receipt.verify_inclusion(&peer_statement.statement.encode(), &key).ok()?;
        let is_valid = peer_statement.statement.id() == id
            && signed.genesis == self.origin.channel
            && receipt.key_id == key.key_id();
        is_valid.then_some(peer_statement)
    }

    /// Returns a receipt that proves that the current log extends the log of `old_size` leaves.
    pub(super) fn consistency_receipt(&self, old_size: u64) -> Result<Vec<u8>, NodeError> {
        let checkpoint = self.checkpoint_covering(old_size)?;
        let view = self.ledger.view();
        let path =
            merkle_path(&view, |subtrees| consistency_proof(old_size, checkpoint.size, subtrees))?;
        let evidence = Evidence::Consistency { old: old_size, path };
        Ok(Receipt::sign(&checkpoint, evidence, &self.key).encode())
    }

    /// Returns the index and the bytes of the log leaf that holds a committed transaction's
    /// statement.
    pub(super) fn statement_leaf(&self, id: TransactionId) -> Result<(u64, Vec<u8>), NodeError> {
        let StatusLookup { mut statuses, view } =
            or_internal(look_up_statuses(&self.pending, &self.ledger, &[id]))?;
        let record: OutcomeRecord = match statuses.remove(0) {
            LocalStatus::Finished(stored) => or_internal(cbor::decode(&stored.bytes))?,
            LocalStatus::Pending => return Err(not_committed(Status::Pending).retryable()),
            LocalStatus::Expired => return Err(not_committed(Status::Expired)),
            // A ledger without block 0 began with a snapshot, and the transaction may be older than
            // the snapshot.
            LocalStatus::Unknown => match or_internal(view.summary(0))? {
                Some(_) => return Err(not_committed(Status::Unknown).retryable()),
                None => return Err(missing_history_error()),
            },
        };
        if record.outcome != Outcome::Committed {
            return Err(not_committed(Status::Rejected));
        }
        // The statement's leaf directly precedes the outcome's leaf.
        let index = record.leaf - 1;
        let leaf = or_internal(view.leaf(index))?.ok_or_else(missing_history_error)?;
        Ok((index, leaf))
    }
}

fn not_committed(status: Status) -> NodeError {
    NodeError::new(codes::NOT_COMMITTED, format!("the transaction is {status}"))
}
