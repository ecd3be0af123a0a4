//! The proofs and receipts that a node gives to clients.

use precinto_checkers::{Violation, proofs};
use precinto_core::{
    log_path,
    prove::{ProofQuery, ProveError},
};
use precinto_protocol::{
    cbor,
    log::inclusion_proof,
    outcome::OutcomeRecord,
    receipt::{Evidence, Receipt, TransparentStatement},
    registry::RegistryKey,
    state::StateKey,
    statement::Statement,
    transaction::TransactionId,
};
use precinto_storage::MAX_READ_ITEMS;

use super::Process;
use crate::{
    channel::{KeyUse, PROBE_ID, key},
    environment::{Environment, Step, Stop},
};

impl Process {
    /// Checks a proof while the members' signatures lag behind this node's state.
    pub(crate) fn check_lagging_proof(&self, env: &mut Environment) -> Step {
        if self.provable.proven().is_some_and(|it| it.version.block.height < self.height()) {
            let what = match self.check_proof(&[], env)? {
                true => "checked: proofs of an earlier, equal state",
                false => "proofs refused as outdated",
            };
            env.count(what);
        }
        Ok(())
    }

    /// Requests a proof of the registered nodes, of a key that clients write, and of
    /// `transactions`, and passes it to the checker. Returns `false` if the node has no signed
    /// state with the current results.
    pub(crate) fn check_proof(
        &self,
        transactions: &[TransactionId],
        env: &Environment,
    ) -> Step<bool> {
        let (Some(proven), Some(newest)) = (self.provable.proven(), self.provable.newest()) else {
            return Ok(false);
        };
        let node = self.host.node;
        let view = self.view();
        let mut questions = vec![ProofQuery::Records(RegistryKey::nodes())];
        let mut current = view.state_scan(RegistryKey::nodes().as_bytes(), None, MAX_READ_ITEMS)?;
        for (key, value) in view.state_scan(StateKey::new(PROBE_ID).as_bytes(), None, 1)? {
            questions.push(ProofQuery::Records(StateKey::from_bytes(&key)?));
            current.push((key, value));
        }
        questions.extend(transactions.iter().copied().map(ProofQuery::Transaction));
        match proven.prove_current(&questions, &newest, &view) {
            Ok(file) => proofs::expect_current(node, &env.channel.trust, &file, &current)?,
            Err(ProveError::Outdated(_)) => return Ok(false),
            Err(error @ (ProveError::Storage(_) | ProveError::View(_))) => return Err(error.into()),
            Err(error) => {
                return Err(Violation::new(proofs::CHECKER, format!("node {node}: {error}")).into());
            }
        }
        Ok(true)
    }

    /// Returns this node's receipt for a committed transaction, or `None` if its ledger lacks a
    /// part of the receipt.
    pub(crate) fn receipt(&self, id: TransactionId) -> Step<Option<TransparentStatement>> {
        let view = self.view();
        let (Some(outcome), Some(signed)) = (view.outcome(&id.0)?, self.attestation.newest())
        else {
            return Ok(None);
        };
        let index = cbor::decode::<OutcomeRecord>(&outcome.bytes)?.leaf - 1;
        let path = log_path(&view, |node| inclusion_proof(index, signed.checkpoint.size, node))?;
        let (Some(leaf), Some(path)) = (view.leaf(index)?, path) else { return Ok(None) };
        let statement = Statement::decode(&leaf).map_err(|it| Stop::Ends(it.to_string()))?;
        let key = key(KeyUse::Attestation, self.host.node);
        let receipt = Receipt::sign(&signed.checkpoint, Evidence::Inclusion { index, path }, &key);
        Ok(Some(TransparentStatement { statement, receipts: vec![receipt] }))
    }
}
