//! Proof bundles.

use std::time::Duration;

use precinto_api::{NodeError, ProofOf, ProofPort, StateValue, codes};
use precinto_core::{
    prove::{ProveError, Question},
    retained::Retained,
};
use precinto_protocol::{outcome::code, state::StateKey};
use precinto_storage::MAX_READ_ITEMS;
use tokio::time::timeout;

use super::{Port, SharedPort, internal};

/// How long a proof may wait until members have signed what changed.
const SIGNED_WITHIN: Duration = Duration::from_secs(2);

impl Port {
    /// An encoded bundle that proves all of `what`.
    pub(super) async fn prove(&self, what: &[ProofOf]) -> Result<Vec<u8>, NodeError> {
        let questions = self.questions(what)?;
        // An unreadable ledger is told of below.
        let is_current = |question| self.provable.is_current(question).unwrap_or(true);
        if !questions.iter().all(is_current) {
            let mut signed = self.signed.clone();
            let current = signed.wait_for(|_| questions.iter().all(is_current));
            // If members do not sign, an older state has to do.
            let _ = timeout(SIGNED_WITHIN, current).await;
        }
        let proven = self.provable.proven().ok_or_else(not_attested)?;
        proven.prove_encoded(&questions).map_err(refused)
    }

    fn questions(&self, what: &[ProofOf]) -> Result<Vec<Question>, NodeError> {
        let newest = self.provable.newest().ok_or_else(not_attested)?;
        let question = |what: &ProofOf| match what {
            ProofOf::Transaction(id) => Ok(Question::Transaction(*id)),
            ProofOf::Records { contract, components } => {
                state_key(&newest, contract, components).map(Question::Records)
            }
        };
        what.iter().map(question).collect()
    }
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
        let found = newest.view.state_scan(prefix.as_bytes(), None, MAX_READ_ITEMS);
        Ok(found.map_err(|error| internal(&error.into()))?.into_iter().map(|it| it.1).collect())
    }
}

fn not_attested() -> NodeError {
    let message = "too few members have signed a state that this node still has";
    NodeError::new(codes::NOT_ATTESTED, message).retryable()
}

fn state_key(
    version: &Retained,
    contract: &str,
    components: &[impl AsRef<[u8]>],
) -> Result<StateKey, NodeError> {
    let found = version.contract_id(contract).map_err(|error| internal(&error.into()))?;
    let unknown =
        || NodeError::new(code::UNKNOWN_CONTRACT, format!("no contract {contract:?} is active"));
    let key = StateKey::new(found.ok_or_else(unknown)?);
    components
        .iter()
        .try_fold(key, |key, component| key.component(component.as_ref()))
        .map_err(|error| NodeError::new(codes::INVALID_PARAMETER, error.to_string()))
}

fn refused(error: ProveError) -> NodeError {
    let message = error.to_string();
    match error {
        ProveError::NotCovered(_) => NodeError::new(codes::NOT_ATTESTED, message).retryable(),
        ProveError::NotHeld(_) => NodeError::new(codes::HISTORY_NOT_HELD, message),
        ProveError::TooLarge => NodeError::new(codes::PROOF_TOO_LARGE, message),
        ProveError::Storage(_) | ProveError::View(_) | ProveError::Unreadable(_) => {
            internal(&error.into())
        }
    }
}
