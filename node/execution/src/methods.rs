//! Checks that a module implements the methods of its manifest. A module exports only one entry
//! point, so the check must call each method.

use precinto_protocol::{
    call::{CallContext, ContractInput, Signer},
    governance::Installation,
    hash::Hash,
    identity::{KeyId, Role},
    limits::CALL_FUEL,
    log::Frontier,
    outcome::code,
    registry::ContractEntry,
    state::StateKey,
    transaction::TransactionId,
};
use precinto_vm::Failure;

use crate::{
    Fatal,
    runtime::{ContractCall, Runtime},
    view::{StateView, ViewError},
};

impl Runtime {
    /// Returns the methods of an installation that its module does not implement. Each method is
    /// called once without arguments, on an empty state. A method is missing if the module rejects
    /// it with `unknown-method`.
    ///
    /// A trap alone does not mark a method as missing, because a method may trap on bad arguments.
    /// However, the module must recognize at least one method: that call must succeed, or be
    /// rejected with a code other than `unknown-method`. Otherwise, all methods count as missing.
    ///
    /// # Errors
    /// The module is not stored, or fails the VM's checks of a module.
    pub fn missing_methods(&self, installation: &Installation) -> Result<Vec<String>, Fatal> {
        let Installation { name, id, code_hash, policies } = installation.clone();
        let contract = ContractEntry { id, name, version: 1, code_hash, policies };
        let author = Signer {
            key_id: KeyId(Hash::ZERO),
            member: "none".into(),
            roles: vec![Role::Admin],
            pseudonym: None,
        };
        let context = CallContext {
            channel: Hash::ZERO,
            height: 0,
            index: 0,
            time_ms: 0,
            transaction: Some(TransactionId(Hash::ZERO)),
            signers: vec![author],
            contract: id,
        };
        let methods = contract.policies.iter().map(|policy| policy.method.clone());
        let mut unknown = Vec::new();
        let mut has_recognized_method = false;
        for method in methods.clone() {
            let input = ContractInput { method: method.clone(), args: Vec::new() };
            let call = ContractCall {
                contract: &contract,
                context: context.clone(),
                input,
                fuel: CALL_FUEL,
            };
            match self.call(call, &EmptyState)?.output {
                Err(failure) if failure.code() == code::UNKNOWN_METHOD => unknown.push(method),
                Ok(_) | Err(Failure::Rejected { .. }) => has_recognized_method = true,
                Err(_) => {}
            }
        }
        Ok(if has_recognized_method { unknown } else { methods.collect() })
    }
}

/// A state without keys, so that all nodes and tools get the same result.
struct EmptyState;

impl StateView for EmptyState {
    fn get(&self, _: &StateKey) -> Result<Option<Vec<u8>>, ViewError> {
        Ok(None)
    }

    fn scan(
        &self,
        _: &StateKey,
        _: Option<&StateKey>,
        _: usize,
    ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
        Ok(Vec::new())
    }

    fn record_log(&self, _: &StateKey) -> Result<Option<Frontier>, ViewError> {
        Ok(None)
    }

    fn record_log_entry(&self, _: &StateKey, _: u64) -> Result<Option<Vec<u8>>, ViewError> {
        Ok(None)
    }
}
