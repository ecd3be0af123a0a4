//! Contract calls that a node submits automatically, under its own identity.

use std::sync::Arc;

use precinto_core::{LedgerCell, StatePort};
use precinto_ports::OfficerCall;

use super::{signer::NodeSigner, submit::Submitter};

/// Signs and submits the node's own calls. Cheap to clone.
#[derive(Clone)]
pub(in crate::node) struct OwnCalls {
    /// Signs the transactions.
    pub signer: Arc<NodeSigner>,
    /// The ledger whose state determines which version of a contract is called.
    pub ledger: LedgerCell,
    /// Submits the transactions.
    pub submitter: Submitter,
}

impl OwnCalls {
    /// Signs and submits a call, without waiting for its outcome on the ledger. Signing blocks the
    /// thread.
    pub(in crate::node) fn submit(&self, contract: &str, method: &str, args: Vec<u8>) {
        let call = OfficerCall { contract: contract.into(), method: method.into(), args };
        let transaction = match self.signer.sign(None, call, &StatePort(self.ledger.view())) {
            Ok(transaction) => transaction,
            Err(error) => return tracing::error!(%error, method, "failed to sign a call"),
        };
        match self.submitter.submit_local(vec![transaction]).pop() {
            Some(Ok(id)) => tracing::info!(method, %id, "submitted an automatic call"),
            Some(Err(error)) => tracing::warn!(method, %error, "failed to submit a call"),
            None => {}
        }
    }
}
