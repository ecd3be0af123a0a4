//! Runs contracts: metered core WASM modules that give the same result on every node.
//!
//! # Mental model
//! ```text
//! wasm bytes --admit--> Admitted --Engine::compile--> Module --Engine::call--> CallResult
//!             (checks,  (metered    (or ModuleCache:   (shared)  (fresh instance,
//!              depth)    module)     memory, file)                fuel, Host)
//! ```
//! [`admit`] checks a module against a fixed list of features, imports, exports and limits, and
//! adds stack metering to the module. [`Engine::call`] runs one entry point in a fresh instance.
//! The contract can access only the [`Host`] that the caller passes.
//!
//! # Invariants
//! * **An outcome depends only on the module's bytes, the input, the fuel limit and the host's
//!   results.** Anything that could differ between machines is either disabled (floats, threads,
//!   copy-on-write initialisation) or causes [`Fatal`] (an exhausted native stack, a lack of memory
//!   on the machine, an unknown trap). [`Fatal`] stops the node and is never an outcome.
//! * **Fuel is charged before the work is done**: by the engine for every WASM instruction, and
//!   according to the table in [`fuel`] for every host call.
//! * **The native stack cannot be exhausted.** Each frame counts for more bytes on the metered
//!   stack than it uses on the native stack. The native limit ([`limits::NATIVE_STACK_BYTES`]) is
//!   also twice the metered limit ([`limits::STACK_BYTES`]), so a call reaches the metered limit
//!   first. Threads that call contracts need a stack of [`limits::THREAD_STACK_BYTES`].
//! * **The host never calls back into a module.** The result of a host call is buffered until the
//!   module fetches it.
//!
//! # What this crate must never depend on
//! Clocks, randomness, async, and any workspace crate except `precinto-protocol`. Only
//! [`ModuleCache`] accesses files.
#![deny(clippy::float_arithmetic)]

mod admission;
mod cache;
mod engine;
mod failure;
pub mod fuel;
mod host;
mod imports;
pub mod limits;
mod semaphore;
mod settings;
mod stack;
mod trap;

pub use admission::{AdmissionError, Admitted, admit, custom_section};
pub use cache::{LoadError, ModuleCache};
pub use engine::{CallResult, CompileError, Engine, EntryPoint, Fatal, Module};
pub use failure::Failure;
pub use host::{Host, HostError};
pub use trap::TrapCode;
