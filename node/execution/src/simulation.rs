//! Simulation: computes what a transaction would do in the next block, before it has all its
//! endorsements.
//!
//! An endorser signs only a transaction whose simulation succeeded. Like admission, a simulation
//! guarantees nothing, because the state can change before the transaction is executed.

use precinto_protocol::{
    call::{CallContext, ContractInput, Signer},
    hash::Hash,
    identity::KeyId,
    policy::Policy,
    transaction::Transaction,
};
use precinto_vm::Failure;

use crate::{
    AdmissionError, Fatal,
    admission::require_admitted,
    precheck::{KeyCache, PrecheckedItem},
    query::QueryAt,
    runtime::{ContractCall, Runtime},
    validator::{AdmittedItem, BlockParameters, Validator, signer},
    view::{StateView, ViewError},
};

/// A transaction that may still lack endorsements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SimulatedTransaction {
    /// The statement and the endorsements so far, all valid.
    pub transaction: Transaction,
    /// The author, followed by the current endorsers in key id order.
    pub signers: Vec<Signer>,
    /// The endorsement policy of the called method.
    pub policy: Policy,
}

/// The reason why a transaction would not commit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SimulationError {
    /// A check before the contract call fails.
    #[error(transparent)]
    Refused(#[from] AdmissionError),
    /// The contract call fails.
    #[error(transparent)]
    Rejected(#[from] Failure),
    /// The node cannot read its state or run contracts.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

impl SimulationError {
    /// Returns the stable kebab-case error code.
    pub fn code(&self) -> &str {
        match self {
            SimulationError::Refused(refused) => refused.code(),
            SimulationError::Rejected(failure) => failure.code(),
            SimulationError::Fatal(_) => "state-unavailable",
        }
    }
}

impl From<ViewError> for SimulationError {
    fn from(error: ViewError) -> SimulationError {
        SimulationError::Fatal(error.into())
    }
}

/// Simulates transactions one by one, each against the same state. Registry reads are cached.
pub struct Simulation<'a> {
    channel: Hash,
    /// The height and ledger time that the next block would have.
    next_block: QueryAt,
    state: &'a dyn StateView,
    runtime: &'a Runtime,
    validator: Validator<'a>,
}

impl<'a> Simulation<'a> {
    /// Creates a simulation for the channel with genesis hash `channel`. The height of `next_block`
    /// is the last block's plus one, and its time is the later of the node's clock and one
    /// millisecond after the last block's time.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn new(
        state: &'a dyn StateView,
        keys: &'a KeyCache,
        runtime: &'a Runtime,
        channel: Hash,
        next_block: QueryAt,
    ) -> Result<Simulation<'a>, ViewError> {
        let parameters = BlockParameters::read(state, channel, next_block.time_ms)?;
        Ok(Simulation {
            channel,
            next_block,
            state,
            runtime,
            validator: Validator::new(parameters, keys),
        })
    }

    /// Checks a transaction as admission does, except that endorsements may be missing.
    /// Then calls the contract with the signers so far.
    ///
    /// # Errors
    /// See [`SimulationError`].
    pub fn run(&mut self, item: &PrecheckedItem) -> Result<SimulatedTransaction, SimulationError> {
        let verdict = self.validator.validate_without_policy(item, self.state)?;
        let AdmittedItem { item, signers, contract, policy, root_statement } =
            require_admitted(verdict, item)?;
        let policy = (*policy).clone();
        // Nodes execute a root statement natively, so there is no contract call to simulate.
        if root_statement.is_some() {
            return Ok(SimulatedTransaction {
                transaction: item.transaction.clone(),
                signers,
                policy,
            });
        }
        let call = item.transaction.statement.call();
        let call = ContractCall {
            contract: &contract,
            context: CallContext {
                channel: self.channel,
                height: self.next_block.height,
                index: 0,
                time_ms: self.next_block.time_ms,
                transaction: Some(item.id),
                signers: signers.clone(),
                contract: contract.id,
            },
            input: ContractInput { method: call.method.clone(), args: call.args.clone() },
            fuel: self.validator.parameters.call_fuel,
        };
        self.runtime.call(call, self.state)?.output?;
        Ok(SimulatedTransaction { transaction: item.transaction.clone(), signers, policy })
    }

    /// Runs the checks of [`Simulation::run`], without calling the contract.
    ///
    /// # Errors
    /// See [`SimulationError`].
    pub fn check(
        &mut self,
        item: &PrecheckedItem,
    ) -> Result<SimulatedTransaction, SimulationError> {
        let verdict = self.validator.validate_without_policy(item, self.state)?;
        let AdmittedItem { item, signers, policy, .. } = require_admitted(verdict, item)?;
        Ok(SimulatedTransaction {
            transaction: item.transaction.clone(),
            signers,
            policy: (*policy).clone(),
        })
    }

    /// Returns the signer for this key, or `None` if the key is not allowed to sign in the next
    /// block.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn signer(&mut self, key_id: &KeyId) -> Result<Option<Signer>, ViewError> {
        let identity = self.validator.identity_in_force(self.state, key_id)?;
        Ok(identity.map(|identity| signer(*key_id, &identity)))
    }
}
