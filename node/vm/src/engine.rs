//! The WASM engine: compiles admitted modules and runs calls.

use std::hash::{Hash as _, Hasher};

use precinto_protocol::{
    call::{ContractInput, ContractOutput},
    cbor,
    hash::{Hash, tagged},
    limits::{MAX_CALL_OUTPUT_BYTES, MAX_QUERY_OUTPUT_BYTES, PROTOCOL_VERSION},
};
use wasmtime::{Extern, Instance, InstancePre, Linker, ModuleExport, Store, Trap};

use crate::{
    Admitted, Failure, Host, TrapCode,
    admission::export,
    fuel,
    imports::{CallState, Stop, build_rejection, charge_fuel, link},
    limits::{MAX_INSTANCES, MAX_MEMORY_BYTES, NATIVE_STACK_BYTES, STACK_BYTES},
    semaphore::Semaphore,
    settings::config,
    stack::STACK_EXPORT,
    trap::{TrapClass, classify},
};

/// The entry points of a contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryPoint {
    /// A method that may write.
    Call,
    /// A read-only method. The host refuses writes and events.
    Query,
    /// The state migration that runs when a contract version takes effect.
    Migrate,
}

/// The result of a completed call, whether it succeeded or failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallResult {
    /// Fuel used, at most the limit.
    pub fuel_used: u64,
    /// The encoded result, or the reason for the failure.
    pub output: Result<Vec<u8>, Failure>,
}

/// An error that prevents this node from determining a call's outcome. The node must stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a contract call failed because of a problem on this machine, not in the call: {0}")]
pub struct Fatal(pub String);

/// An admitted module could not be compiled or loaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the module does not compile: {0}")]
pub struct CompileError(pub String);

/// A compiled module, ready to be called.
pub struct Module {
    code_hash: Hash,
    compiled: wasmtime::Module,
    instance_pre: InstancePre<CallState>,
    exports: Exports,
}

struct Exports {
    memory: ModuleExport,
    stack: ModuleExport,
    alloc: ModuleExport,
    call: ModuleExport,
    query: ModuleExport,
    migrate: Option<ModuleExport>,
}

impl Module {
    /// SHA-256 of the module as it was submitted.
    pub fn code_hash(&self) -> Hash {
        self.code_hash
    }

    /// Returns the compiled code, for storage in a file.
    pub(crate) fn serialize(&self) -> Result<Vec<u8>, CompileError> {
        self.compiled.serialize().map_err(compile_error)
    }
}

/// Compiles and runs modules. A node has one engine, which is shared by reference.
pub struct Engine {
    engine: wasmtime::Engine,
    linker: Linker<CallState>,
    semaphore: Semaphore,
    fingerprint: Hash,
}

impl Engine {
    /// Creates an engine with the settings that the protocol version requires.
    ///
    /// # Errors
    /// [`Fatal`] if the machine cannot run it (no address space for the instances).
    pub fn new() -> Result<Engine, Fatal> {
        Engine::with_native_stack(NATIVE_STACK_BYTES)
    }

    pub(crate) fn with_native_stack(bytes: usize) -> Result<Engine, Fatal> {
        let engine = wasmtime::Engine::new(&config(bytes)).map_err(fatal)?;
        let mut linker = Linker::new(&engine);
        link(&mut linker).map_err(fatal)?;
        let fingerprint = fingerprint(&engine);
        Ok(Engine { engine, linker, semaphore: Semaphore::new(MAX_INSTANCES), fingerprint })
    }

    /// Returns a hash of everything that compiled code depends on: the engine's version, its
    /// settings and the processor. Nodes with the same fingerprint run the same machine code.
    pub fn fingerprint(&self) -> Hash {
        self.fingerprint
    }

    /// Compiles an admitted module; takes about a tenth of a second for a contract of 50 KB.
    ///
    /// # Errors
    /// [`CompileError`] if the module exceeds a limit of the compiler.
    pub fn compile(&self, admitted: &Admitted) -> Result<Module, CompileError> {
        let compiled = wasmtime::Module::from_binary(&self.engine, &admitted.metered)
            .map_err(compile_error)?;
        self.link_module(admitted.code_hash, compiled)
    }

    /// Loads compiled code.
    ///
    /// # Safety
    /// `bytes` must be what [`Module::serialize`] returned for an engine with this fingerprint.
    pub(crate) unsafe fn deserialize(
        &self,
        code_hash: Hash,
        bytes: &[u8],
    ) -> Result<Module, CompileError> {
        // SAFETY: the caller guarantees that `bytes` come from a compatible engine.
        let compiled = unsafe { wasmtime::Module::deserialize(&self.engine, bytes) };
        self.link_module(code_hash, compiled.map_err(compile_error)?)
    }

    fn link_module(
        &self,
        code_hash: Hash,
        compiled: wasmtime::Module,
    ) -> Result<Module, CompileError> {
        let instance_pre = self.linker.instantiate_pre(&compiled).map_err(compile_error)?;
        let index = |name| {
            let missing = || CompileError(format!("no export {name:?}"));
            compiled.get_export_index(name).ok_or_else(missing)
        };
        let exports = Exports {
            memory: index(export::MEMORY)?,
            stack: index(STACK_EXPORT)?,
            alloc: index(export::ALLOC)?,
            call: index(export::CALL)?,
            query: index(export::QUERY)?,
            migrate: index(export::MIGRATE).ok(),
        };
        Ok(Module { code_hash, instance_pre, exports, compiled })
    }

    /// Runs one entry point in a fresh instance with at most `fuel`.
    ///
    /// If the output is a failure, the caller must discard the host's writes and events.
    ///
    /// # Errors
    /// [`Fatal`]: the outcome depends on this machine, or the host failed; the node must stop.
    pub fn call(
        &self,
        module: &Module,
        entry: EntryPoint,
        input: &ContractInput,
        fuel: u64,
        host: &mut dyn Host,
    ) -> Result<CallResult, Fatal> {
        let _permit = self.semaphore.acquire();
        // SAFETY: the store, and the state in it, is dropped before this function returns.
        let state = unsafe { CallState::new(entry, host) };
        let mut store = Store::new(&self.engine, state);
        store.limiter(|state| &mut state.memory_limit);
        store.set_fuel(fuel::INSTANTIATION).map_err(fatal)?;
        // Admission has checked the segments, so an error here is caused by the machine.
        let instance = module.instance_pre.instantiate(&mut store).map_err(fatal)?;
        // The engine checks fuel at function entries and loops, not at every instruction, so a call
        // can use more fuel than it has. The engine then reports zero remaining fuel, as it would
        // for a call that used exactly all its fuel. Grant one unit more than the limit, so that
        // zero remaining fuel always means that the limit was exceeded.
        let granted_fuel = fuel.saturating_add(1);
        store.set_fuel(granted_fuel).map_err(fatal)?;
        let mut call = RunningCall { store, instance, exports: &module.exports };
        let output = match call.run_entry_point(entry, input) {
            Ok(result) => Ok(result),
            Err(error) => Err(call.classify_error(error)?),
        };
        match call.store.get_fuel().map_err(fatal)? {
            0 => Ok(CallResult { fuel_used: fuel, output: Err(Failure::OutOfFuel) }),
            remaining_fuel => Ok(CallResult { fuel_used: granted_fuel - remaining_fuel, output }),
        }
    }
}

/// One call in progress.
struct RunningCall<'m> {
    store: Store<CallState>,
    instance: Instance,
    exports: &'m Exports,
}

impl RunningCall<'_> {
    fn export(&mut self, export: &ModuleExport) -> Extern {
        let item = self.instance.get_module_export(&mut self.store, export);
        item.expect("every instance of a module has its exports")
    }

    fn function(&mut self, export: &ModuleExport) -> wasmtime::Func {
        self.export(export).into_func().expect("admission checked that this is a function")
    }

    /// Passes the input, runs the entry point and reads its output.
    fn run_entry_point(
        &mut self,
        entry: EntryPoint,
        input: &ContractInput,
    ) -> wasmtime::Result<Vec<u8>> {
        let (entry_export, max_output_bytes) = match entry {
            EntryPoint::Call => (self.exports.call, MAX_CALL_OUTPUT_BYTES),
            EntryPoint::Query => (self.exports.query, MAX_QUERY_OUTPUT_BYTES),
            EntryPoint::Migrate => {
                let migrate = self.exports.migrate.ok_or(Stop::Failed(Failure::NoMigration))?;
                (migrate, MAX_CALL_OUTPUT_BYTES)
            }
        };
        let memory = self
            .export(&self.exports.memory)
            .into_memory()
            .expect("admission checked that this is a memory");
        self.store.data_mut().memory = Some(memory);
        let input = cbor::encode(input);
        let len = u32::try_from(input.len())
            .expect("the size limit of a statement keeps the input below 4 GiB");
        charge_fuel(&mut self.store, fuel::COPY_PER_BYTE * u64::from(len))?;
        let alloc = self.function(&self.exports.alloc).typed::<u32, u32>(&self.store)?;
        let start = alloc.call(&mut self.store, len)?;
        memory
            .write(&mut self.store, start as usize, &input)
            .map_err(|_| Stop::Failed(TrapCode::MemoryOutOfBounds.into()))?;
        let entry_function = self.function(&entry_export).typed::<(u32, u32), u64>(&self.store)?;
        let output = entry_function.call(&mut self.store, (start, len))?;
        // The return value holds the output's address in its upper 32 bits, and the output's length
        // in its lower 32 bits.
        let start = (output >> 32) as usize;
        let len = (output & u64::from(u32::MAX)) as usize;
        let bytes = memory.data(&self.store).get(start..start + len);
        Ok(decode_output(bytes.filter(|bytes| bytes.len() <= max_output_bytes))
            .map_err(Stop::Failed)?)
    }

    /// Converts an engine error into a deterministic failure or a fatal error.
    fn classify_error(&mut self, error: wasmtime::Error) -> Result<Failure, Fatal> {
        let error = match error.downcast::<Stop>() {
            Ok(Stop::Failed(failure)) => return Ok(failure),
            Ok(Stop::Fatal(reason)) => return Err(Fatal(reason)),
            Err(error) => error,
        };
        match error.downcast_ref::<Trap>().map(|trap| classify(*trap)) {
            Some(TrapClass::Outcome(TrapCode::Unreachable)) if self.is_stack_limit_exceeded() => {
                Ok(Failure::DepthExceeded)
            }
            Some(TrapClass::Outcome(trap)) => Ok(trap.into()),
            Some(TrapClass::OutOfFuel) => Ok(Failure::OutOfFuel),
            Some(TrapClass::Fatal) | None => Err(fatal(error)),
        }
    }

    /// Returns whether the metered stack exceeded its limit.
    fn is_stack_limit_exceeded(&mut self) -> bool {
        let stack =
            self.export(&self.exports.stack).into_global().expect("admission added this global");
        let height = stack.get(&mut self.store).i32().expect("the stack height is an i32");
        height.cast_unsigned() > STACK_BYTES
    }
}

/// Decodes a contract's output into its result or its rejection.
fn decode_output(output: Option<&[u8]>) -> Result<Vec<u8>, Failure> {
    match output.map(cbor::decode::<ContractOutput>) {
        Some(Ok(ContractOutput::Ok(result))) => Ok(result),
        Some(Ok(ContractOutput::Rejected { code, message })) => {
            Err(build_rejection(code.as_bytes(), message))
        }
        Some(Err(_)) | None => Err(Failure::BadOutput),
    }
}

/// Allows memory to grow up to the limit. If growing within the limit fails, the cause is this
/// machine. That error is fatal, so the contract never observes it.
#[derive(Default)]
pub(crate) struct MemoryLimit;

/// The engine's error message when a memory of 64 KiB pages would exceed 4 GiB. It is the only
/// growth failure that depends on the request alone.
const ADDRESS_SPACE_EXCEEDED: &str = "memory growth exceeds memory type's limits";

impl wasmtime::ResourceLimiter for MemoryLimit {
    fn memory_growing(
        &mut self,
        _: usize,
        desired: usize,
        maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        Ok(desired <= maximum.unwrap_or(MAX_MEMORY_BYTES).min(MAX_MEMORY_BYTES))
    }

    fn memory_grow_failed(&mut self, error: wasmtime::Error) -> wasmtime::Result<()> {
        // `Ok` lets the call continue: the contract sees that `memory.grow` has failed.
        if error.to_string() == ADDRESS_SPACE_EXCEEDED {
            return Ok(());
        }
        Err(Stop::Fatal(format!("memory could not grow: {error:?}")).into())
    }

    fn table_growing(&mut self, _: usize, _: usize, _: Option<usize>) -> wasmtime::Result<bool> {
        // A table keeps its initial size, because `table.grow` is not among the enabled features.
        Ok(true)
    }
}

fn fatal(error: wasmtime::Error) -> Fatal {
    Fatal(format!("{error:?}"))
}

fn compile_error(error: wasmtime::Error) -> CompileError {
    CompileError(format!("{error:?}"))
}

/// Version of the code that this crate adds to a module (stack metering).
const METER_VERSION: u32 = 1;

fn fingerprint(engine: &wasmtime::Engine) -> Hash {
    let mut compatibility = ByteCollector(Vec::new());
    engine.precompile_compatibility_hash().hash(&mut compatibility);
    // `PROTOCOL_VERSION` is the first protocol version, not the active one. Later versions share
    // its limits and fuel table, so the same compiled code serves all of them.
    tagged(
        "precinto/engine",
        &[&PROTOCOL_VERSION.to_be_bytes(), &METER_VERSION.to_be_bytes(), &compatibility.0],
    )
}

/// A hasher that only collects its input, so that SHA-256 can hash it afterwards.
struct ByteCollector(Vec<u8>);

impl Hasher for ByteCollector {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        unreachable!("only the collected bytes are read")
    }
}
