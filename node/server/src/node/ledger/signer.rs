//! Signing with the node's identity: for itself, and for officers who are logged in.

use precinto_execution::{Registry, StateView};
use precinto_ports::{NodeError, OfficerCall, keyed::Nonce};
use precinto_protocol::{
    hash::Hash,
    keys::SigningKey,
    outcome::code,
    statement::{Call, OnBehalf, Statement},
    transaction::Transaction,
};

use crate::{keyfile, node::health::clock::wall_clock_ms};

/// Lifetime of a signed call. A call is refused if it expires more than `max-expiry-ms` in the
/// future. That parameter is 10 minutes by default, and at least 6 minutes. A call with this
/// lifetime is therefore accepted even if this node's clock is a minute ahead.
const EXPIRES_AFTER_MS: u64 = 5 * 60 * 1000;

/// The node's identity key.
pub(in crate::node) struct NodeSigner {
    channel: Hash,
    key: SigningKey,
}

impl NodeSigner {
    /// Creates a signer for `channel` from the node's identity `key`.
    pub(in crate::node) fn new(channel: Hash, key: SigningKey) -> NodeSigner {
        NodeSigner { channel, key }
    }

    /// Returns an encoded transaction with `call`, for the active version of its contract. The call
    /// is on behalf of `officer`, or is the node's own if `officer` is `None`.
    pub(in crate::node) fn sign(
        &self,
        officer: Option<OnBehalf>,
        call: OfficerCall,
        state: &dyn StateView,
    ) -> Result<Vec<u8>, NodeError> {
        self.sign_with_nonce(officer, (keyfile::random(), call), state)
    }

    /// Like [`NodeSigner::sign`], but with a given nonce.
    pub(in crate::node) fn sign_with_nonce(
        &self,
        officer: Option<OnBehalf>,
        (nonce, call): (Nonce, OfficerCall),
        state: &dyn StateView,
    ) -> Result<Vec<u8>, NodeError> {
        let contract = Registry::new(state).contract(&call.contract);
        let contract = contract
            .map_err(|error| NodeError::new(precinto_ports::codes::INTERNAL, error.to_string()))?;
        let Some(contract) = contract else {
            let message = format!("no contract {:?} is active", call.contract);
            return Err(NodeError::new(code::UNKNOWN_CONTRACT, message));
        };
        let call = Call {
            channel: self.channel,
            contract: call.contract,
            contract_version: contract.version,
            method: call.method,
            args: call.args,
            nonce,
            expires_ms: wall_clock_ms() + EXPIRES_AFTER_MS,
            on_behalf: officer,
        };
        Ok(Transaction::new(Statement::sign(call, &self.key)).encode())
    }
}
