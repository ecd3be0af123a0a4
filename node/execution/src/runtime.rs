//! Contract code and the engine that runs it, shared by execution and queries.

use std::sync::Arc;

use precinto_protocol::{
    call::{CallContext, ContractInput},
    hash::{Hash, sha256},
    outcome::Event,
    registry::ContractEntry,
};
use precinto_vm::{CallResult, EntryPoint, Failure, LoadError, Module, ModuleCache};

use crate::{Fatal, host::CallHost, overlay::Changes, view::StateView};

/// A store of contract code. It holds every version that was ever active, by hash.
pub trait CodeSource: Send + Sync {
    /// Returns the WASM module with this SHA-256 hash, or `None` if it is not stored.
    ///
    /// # Errors
    /// A text that describes the failure of the store.
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String>;
}

/// The cache of compiled modules and the source of their code. Several threads may call contracts
/// concurrently.
pub struct Runtime {
    modules: ModuleCache,
    code: Box<dyn CodeSource>,
    /// Whether a contract is compiled before its first call.
    compiles_ahead: bool,
}

/// The inputs of one call of a contract method.
pub(crate) struct ContractCall<'a> {
    pub(crate) contract: &'a ContractEntry,
    pub(crate) context: CallContext,
    pub(crate) input: ContractInput,
    pub(crate) fuel: u64,
}

/// The result of a finished call.
pub(crate) struct CallEffects {
    pub(crate) output: Result<Vec<u8>, Failure>,
    pub(crate) fuel_used: u64,
    /// The call's state changes. If `output` is a failure, the caller must drop them and the
    /// events.
    pub(crate) changes: Changes,
    pub(crate) events: Vec<Event>,
}

impl Runtime {
    /// Creates a runtime that compiles code from `code` into `modules` ahead of use. A ledger's
    /// contracts are all compiled by the time the ledger is ready, so no call waits for
    /// compilation.
    pub fn new(modules: ModuleCache, code: Box<dyn CodeSource>) -> Runtime {
        Runtime { modules, code, compiles_ahead: true }
    }

    /// Creates a runtime that compiles each contract at its first call. This suits a replay of
    /// history, which might call only a few of the contracts.
    pub fn on_demand(modules: ModuleCache, code: Box<dyn CodeSource>) -> Runtime {
        Runtime { modules, code, compiles_ahead: false }
    }

    /// Validates and compiles a module that is not active yet.
    ///
    /// # Errors
    /// The module violates an admission rule or exceeds a compiler limit.
    pub fn admit(&self, module: &[u8]) -> Result<(), LoadError> {
        self.modules.load(module).map(drop)
    }

    /// Prepares a contract that can be called from now on: compiles it, unless this runtime
    /// compiles on demand.
    ///
    /// # Errors
    /// The errors of [`Runtime::module`], if this runtime compiles ahead of use.
    pub(crate) fn prepare(&self, code_hash: &Hash) -> Result<(), Fatal> {
        if self.compiles_ahead {
            self.module(code_hash)?;
        }
        Ok(())
    }

    /// Returns the compiled module with this code hash, and compiles it if it is not cached.
    ///
    /// # Errors
    /// [`Fatal::MissingCode`], or [`Fatal::Runtime`] if the store fails or the code is not a valid
    /// contract.
    fn module(&self, hash: &Hash) -> Result<Arc<Module>, Fatal> {
        if let Some(module) = self.modules.get(hash) {
            return Ok(module);
        }
        let code = self.code.code(hash).map_err(Fatal::Runtime)?;
        let code = code.filter(|code| sha256(&[code]) == *hash).ok_or(Fatal::MissingCode(*hash))?;
        self.modules.load(&code).map_err(|error| Fatal::Runtime(format!("code {hash}: {error}")))
    }

    /// Calls a method that may write, on top of `state`.
    pub(crate) fn call(
        &self,
        call: ContractCall<'_>,
        state: &dyn StateView,
    ) -> Result<CallEffects, Fatal> {
        self.run(EntryPoint::Call, call, state)
    }

    /// Calls a method that only reads.
    pub(crate) fn query(
        &self,
        call: ContractCall<'_>,
        state: &dyn StateView,
    ) -> Result<CallEffects, Fatal> {
        self.run(EntryPoint::Query, call, state)
    }

    fn run(
        &self,
        entry: EntryPoint,
        call: ContractCall<'_>,
        state: &dyn StateView,
    ) -> Result<CallEffects, Fatal> {
        let ContractCall { contract, context, input, fuel } = call;
        let module = self.module(&contract.code_hash)?;
        let mut host = CallHost::new(context, &contract.name, state);
        let CallResult { fuel_used, output } = self
            .modules
            .engine()
            .call(&module, entry, &input, fuel, &mut host)
            .map_err(|error| Fatal::Runtime(error.to_string()))?;
        let (changes, events) = host.into_effects();
        Ok(CallEffects { output, fuel_used, changes, events })
    }
}
