//! Proof bundles.

use std::time::Duration;

use precinto_core::{
    log_path,
    prove::{ProofQuery, ProveError, dated_seals},
    retained::RetainedVersion,
};
use precinto_ports::{NodeError, ProofOf, ProofPort, StateValue, codes};
use precinto_protocol::{
    hash::Hash, log::consistency_proof, outcome::code, proof::DatedSeal, state::StateKey,
};
use precinto_storage::MAX_READ_ITEMS;
use tokio::time::{Instant, timeout_at};

use super::{Port, SharedPort, internal};

/// Maximum time for which a proof waits for the members to sign recent changes.
const SIGNATURE_TIMEOUT: Duration = Duration::from_secs(2);

impl Port {
    /// Returns an encoded proof bundle for all `subjects`. The proven values are at least as recent
    /// as this node's state at the time of the call.
    pub(super) async fn prove(&self, subjects: &[ProofOf]) -> Result<Vec<u8>, NodeError> {
        // Read the newest state once, before waiting. The signatures always lag behind the newest
        // state. If each attempt read the newest state again, an entry that changes in every block
        // could never be proven.
        let state_at_request = self.provable.newest().ok_or_else(not_attested)?;
        let proof_queries = proof_queries(&state_at_request, subjects)?;
        let mut signature_progress = self.signature_progress.clone();
        let deadline = Instant::now() + SIGNATURE_TIMEOUT;
        loop {
            signature_progress.mark_unchanged();
            let result = self.provable.proven().ok_or_else(not_attested).and_then(|proven| {
                proven
                    .prove_current(&proof_queries, &state_at_request, &self.ledger.view())
                    .map_err(to_node_error)
            });
            let awaits_signatures = result.as_ref().is_err_and(|it| it.code == codes::NOT_ATTESTED);
            if !awaits_signatures
                || Instant::now() >= deadline
                || matches!(timeout_at(deadline, signature_progress.changed()).await, Ok(Err(_)))
            {
                return result;
            }
        }
    }
}

fn proof_queries(
    version: &RetainedVersion,
    subjects: &[ProofOf],
) -> Result<Vec<ProofQuery>, NodeError> {
    let to_query = |subject: &ProofOf| match subject {
        ProofOf::Transaction(id) => Ok(ProofQuery::Transaction(*id)),
        ProofOf::Records { contract, components } => {
            state_key(version, contract, components).map(ProofQuery::Records)
        }
    };
    subjects.iter().map(to_query).collect()
}

impl ProofPort for SharedPort {
    fn state_value(&self, contract: &str, components: &[&[u8]]) -> Option<StateValue> {
        let newest = self.0.provable.newest()?;
        let key = state_key(&newest, contract, components).ok()?;
        let value = newest.view.state(key.as_bytes()).ok()??;
        Some(StateValue { value, height: newest.block.height })
    }

    fn state_values(&self, contract: &str, prefix: &[&[u8]]) -> Result<Vec<Vec<u8>>, NodeError> {
        let newest = self.0.provable.newest().ok_or_else(not_attested)?;
        let prefix = state_key(&newest, contract, prefix)?;
        let entries = newest.view.state_scan(prefix.as_bytes(), None, MAX_READ_ITEMS);
        Ok(entries
            .map_err(|error| internal(&error.into()))?
            .into_iter()
            .map(|(_, value)| value)
            .collect())
    }

    fn seals(&self) -> Result<Vec<DatedSeal>, NodeError> {
        dated_seals(&self.0.ledger.view()).map_err(to_node_error)
    }

    fn consistency_proof(&self, from: u64, to: u64) -> Result<Vec<Hash>, NodeError> {
        let size = self.0.provable.newest().map_or(0, |it| it.block.log_size);
        if size < to {
            let message = format!("this node's log has only {size} leaves, not {to}");
            return Err(NodeError::new(codes::NODE_BEHIND, message).retryable());
        }
        let path = log_path(&self.0.ledger.view(), |node| consistency_proof(from, to, node));
        path.map_err(|error| internal(&error.into()))?.ok_or_else(|| {
            NodeError::new(
                codes::HISTORY_NOT_HELD,
                "this node does not have that older part of the log",
            )
        })
    }
}

fn not_attested() -> NodeError {
    let message = "too few members have signed a state that this node still has";
    NodeError::new(codes::NOT_ATTESTED, message).retryable()
}

fn state_key(
    version: &RetainedVersion,
    contract: &str,
    components: &[impl AsRef<[u8]>],
) -> Result<StateKey, NodeError> {
    let contract_id = version.contract_id(contract).map_err(|error| internal(&error.into()))?;
    let unknown =
        || NodeError::new(code::UNKNOWN_CONTRACT, format!("no contract {contract:?} is active"));
    let key = StateKey::new(contract_id.ok_or_else(unknown)?);
    components
        .iter()
        .try_fold(key, |key, component| key.component(component.as_ref()))
        .map_err(|error| NodeError::new(codes::INVALID_PARAMETER, error.to_string()))
}

fn to_node_error(error: ProveError) -> NodeError {
    let message = error.to_string();
    match error {
        ProveError::NotCovered(_) | ProveError::Outdated(_) => {
            NodeError::new(codes::NOT_ATTESTED, message).retryable()
        }
        ProveError::HistoryMissing(_) => NodeError::new(codes::HISTORY_NOT_HELD, message),
        ProveError::TooLarge => NodeError::new(codes::PROOF_TOO_LARGE, message),
        ProveError::Storage(_) | ProveError::View(_) | ProveError::Unreadable(_) => {
            internal(&error.into())
        }
    }
}
