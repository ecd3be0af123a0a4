//! Runs the tests of contracts twice: against the contract compiled into the test, and against the
//! built module in the node's own engine.
//!
//! # Mental model
//! A contract test is a function that takes a [`MockLedger`]. [`on_both`] calls it with a ledger
//! whose calls run natively, and with a ledger whose calls run in [`WasmRunner`]. Both store their
//! state in a [`MockHost`], so any difference comes from the compiled contract, the guest side of
//! the host interface, or the engine.
//!
//! # What this crate must never depend on
//! Any contract. Only tests depend on this crate.

use std::{collections::BTreeMap, env, fs, path::PathBuf, sync::Arc};

use parking_lot::Mutex;
use precinto_contract::{
    Contract, Rejection,
    testing::{ContractRunner, Entry, Failure, MockHost, MockLedger, signer},
};
use precinto_protocol::{
    call::{CallContext, ContractInput, Signer},
    host::StateItem,
    limits::CALL_FUEL,
};
use precinto_vm::{CallResult, Engine, Host, HostError, Module, admit};

/// Runs `test` twice: with the native contract `C`, and with the WebAssembly module `name`.
///
/// # Panics
/// If the module has not been built (`scripts/build-contracts.sh`), or fails the engine's admission
/// checks.
pub fn on_both<C: Contract + 'static>(name: &'static str, test: impl Fn(MockLedger)) {
    test(MockLedger::native::<C>());
    test(MockLedger::new(Built(name)));
}

/// Generates two tests for each listed function, which must take a ledger. One test passes it the
/// ledger from `native()`, and the other the ledger from `wasm()`.
///
/// Start the list with `in crate::module;` to specify the module that defines `native` and `wasm`.
/// The default is the crate's root.
#[macro_export]
#[allow(clippy::crate_in_macro_def, reason = "the two functions are the calling crate's")]
macro_rules! native_and_wasm {
    (in $module:path; $($test:ident),+ $(,)?) => {
        mod native {
            use $module as ledgers;
            $(#[test] fn $test() { super::$test(ledgers::native()); })+
        }
        mod wasm {
            use $module as ledgers;
            $(#[test] fn $test() { super::$test(ledgers::wasm()); })+
        }
    };
    ($($test:ident),+ $(,)?) => {
        $crate::native_and_wasm!(in crate; $($test),+);
    };
}

/// Checks that the contract knows every method that its manifest lists.
///
/// # Panics
/// If a listed method is unknown to the contract, or the manifest lists no methods.
pub fn check_manifest<C: Contract + 'static>(manifest: &str) {
    let headings = manifest.lines().filter_map(|line| line.strip_prefix("[methods."));
    let methods: Vec<&str> = headings.map(|rest| rest.trim_end_matches(']')).collect();
    assert!(!methods.is_empty(), "the manifest lists no methods");
    for method in methods {
        // No method accepts this argument, so every call fails. The rejection code shows whether
        // the method exists.
        let result = MockLedger::native::<C>().call(&[signer("uy-dna", &[])], method, &0_u8);
        let rejection = result.expect_err(method);
        assert_ne!(rejection.code, Rejection::UNKNOWN_METHOD, "{method}");
    }
}

/// The bytes of a built module.
///
/// # Panics
/// If it has not been built.
pub fn module(name: &str) -> Vec<u8> {
    let path = target_dir().join("contracts").join(name).with_extension("wasm");
    fs::read(&path).unwrap_or_else(|error| {
        panic!("{}: {error}; run scripts/build-contracts.sh", path.display())
    })
}

/// Returns Cargo's target directory, from the environment or from the path of the running test.
fn target_dir() -> PathBuf {
    if let Some(dir) = env::var_os("CARGO_TARGET_DIR") {
        return dir.into();
    }
    let test = env::current_exe().expect("cannot determine the path of the test binary");
    let built = test.ancestors().find(|dir| dir.join("contracts").is_dir());
    built.expect("the contracts are not built; run scripts/build-contracts.sh").into()
}

/// Runs the WebAssembly module with the given name. The module is compiled once per test process.
///
/// A call panics if the module has not been built, or fails the engine's admission checks.
pub struct Built(pub &'static str);

impl ContractRunner for Built {
    fn run(
        &self,
        host: &mut MockHost,
        entry: Entry,
        input: &ContractInput,
    ) -> Result<Vec<u8>, Failure> {
        self.runner().run(host, entry, input)
    }
}

impl Built {
    fn runner(&self) -> Arc<WasmRunner> {
        static RUNNERS: Mutex<BTreeMap<&str, Arc<WasmRunner>>> = Mutex::new(BTreeMap::new());
        let mut runners = RUNNERS.lock();
        runners.entry(self.0).or_insert_with(|| Arc::new(WasmRunner::of(self.0))).clone()
    }

    /// Returns the fuel that a query uses on the ledger's current state.
    ///
    /// # Panics
    /// If the query fails.
    pub fn query_fuel(&self, ledger: &mut MockLedger, input: &ContractInput) -> u64 {
        let last_context = ledger.host().call_context().clone();
        let context = CallContext { transaction: None, signers: Vec::new(), ..last_context };
        let read_only = true;
        self.fuel(
            ledger.host().next_call(context, read_only),
            precinto_vm::EntryPoint::Query,
            input,
        )
    }

    /// Returns the fuel that a call by `signers` would use, without changing the ledger. The ledger
    /// must already have executed a call.
    ///
    /// # Panics
    /// If the call fails.
    pub fn call_fuel(
        &self,
        ledger: &mut MockLedger,
        signers: &[Signer],
        input: &ContractInput,
    ) -> u64 {
        let last_context = ledger.host().call_context().clone();
        let context = CallContext { signers: signers.into(), ..last_context };
        let read_only = false;
        self.fuel(ledger.host().next_call(context, read_only), precinto_vm::EntryPoint::Call, input)
    }

    #[allow(clippy::print_stdout, reason = "`--nocapture` lists the fuel, to compare two builds")]
    fn fuel(
        &self,
        mut host: MockHost,
        entry: precinto_vm::EntryPoint,
        input: &ContractInput,
    ) -> u64 {
        let result = self.runner().call(&mut host, entry, input);
        result.output.expect("the call whose fuel is measured must succeed");
        println!("fuel: {}.{} {}", self.0, input.method, result.fuel_used);
        result.fuel_used
    }
}

/// Runs a contract's module in the node's engine, with the fuel of a transaction.
pub struct WasmRunner {
    engine: Engine,
    module: Module,
}

impl WasmRunner {
    /// Compiles the built module `name` and returns its runner.
    ///
    /// # Panics
    /// In the same cases as [`on_both`].
    pub fn of(name: &str) -> WasmRunner {
        let engine = Engine::new().expect("cannot create the WebAssembly engine");
        let admitted = admit(&module(name)).expect("the module must pass the admission checks");
        let module = engine.compile(&admitted).expect("an admitted module compiles");
        WasmRunner { engine, module }
    }

    fn call(
        &self,
        host: &mut MockHost,
        entry: precinto_vm::EntryPoint,
        input: &ContractInput,
    ) -> CallResult {
        self.engine
            .call(&self.module, entry, input, CALL_FUEL, &mut Adapter(host))
            .expect("the mock host has no fatal errors")
    }
}

impl ContractRunner for WasmRunner {
    fn run(
        &self,
        host: &mut MockHost,
        entry: Entry,
        input: &ContractInput,
    ) -> Result<Vec<u8>, Failure> {
        let entry = match entry {
            Entry::Call => precinto_vm::EntryPoint::Call,
            Entry::Query => precinto_vm::EntryPoint::Query,
        };
        let result = self.call(host, entry, input);
        result.output.map_err(|failure| Failure {
            code: failure.code().into(),
            message: failure.to_string(),
        })
    }
}

/// Implements the engine's `Host` trait for a [`MockHost`].
pub struct Adapter<'h>(pub &'h mut MockHost);

impl Host for Adapter<'_> {
    fn context(&self) -> &CallContext {
        self.0.call_context()
    }

    fn state_get(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, HostError> {
        Ok(self.0.state_get(key)?)
    }

    fn state_set(&mut self, key: &[u8], value: &[u8]) -> Result<(), HostError> {
        Ok(self.0.state_set(key, value)?)
    }

    fn state_remove(&mut self, key: &[u8]) -> Result<(), HostError> {
        Ok(self.0.state_remove(key)?)
    }

    fn state_scan(
        &mut self,
        prefix: &[u8],
        after: &[u8],
        limit: u32,
    ) -> Result<Vec<StateItem>, HostError> {
        Ok(self.0.state_scan(prefix, after, limit)?)
    }

    fn log_append(&mut self, key: &[u8], payload: &[u8]) -> Result<u64, HostError> {
        Ok(self.0.log_append(key, payload)?)
    }

    fn log_read(&mut self, key: &[u8], index: u64) -> Result<Option<Vec<u8>>, HostError> {
        Ok(self.0.log_read(key, index)?)
    }

    fn log_len(&mut self, key: &[u8]) -> Result<u64, HostError> {
        Ok(self.0.log_len(key)?)
    }

    fn emit(&mut self, topic: &str, payload: &[u8]) -> Result<(), HostError> {
        Ok(self.0.emit_event(topic, payload)?)
    }
}
