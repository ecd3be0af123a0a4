//! Deterministic execution: computes outcomes, events, writes and root hashes from a block and a
//! state.
//!
//! # Mental model
//! ```text
//! item bytes --precheck--> PrecheckedItem --validate--> Verdict --Runtime--> changes, events
//!              (any thread)                (state)               (contract)
//! Block + items --Ledger::execute--> BlockEffects --store, one atomic write--> next StateView
//! ```
//! An *item* is one encoded transaction in a block. An item can be invalid. The module `validator`
//! lists the checks of an item, their order, and the result of each failure. A *void* item fails
//! a check that does not consume its transaction id, such as the check of its signature.
//!
//! A [`Ledger`] holds the data that carries over between blocks: the state tree, the log's frontier
//! and the tip. Values are read through [`StateView`], a trait that storage implements, and each
//! value is checked against the state tree. Writes collect in overlays: one for the block, and one
//! above it for each call, which is dropped if the call fails.
//!
//! [`Admission`] runs the same checks before ordering. [`Simulation`] also runs the call, for
//! endorsers. [`Queries`] calls read-only methods, and [`Registry`] reads members, nodes,
//! identities, contracts and parameters.
//!
//! # Invariants
//! * **Effects depend only on the block and the state tree.** They are the same on every node, with
//!   or without prechecks, and after a restart. The state root covers all inputs.
//! * **A failed call leaves an outcome and no writes.** A void, expired or duplicate item leaves
//!   nothing.
//! * **Only the author's own signature consumes a transaction id**, and at most once. A *replay
//!   entry* in the state marks the id as consumed, at least until ledger time passes the
//!   transaction's expiry.
//! * **A contract writes only under its own id.**
//! * **[`Fatal`] is never an outcome.** It stops the node and leaves the ledger unchanged.
//!
//! # What this crate must never depend on
//! Clocks, randomness, floats, threads, async, files, hash maps, and any workspace crate except
//! `precinto-protocol` and `precinto-vm`.
#![deny(clippy::float_arithmetic)]
#![forbid(unsafe_code)]

mod admission;
mod block;
mod codes;
mod effects;
mod fatal;
mod host;
mod key_tables;
mod ledger;
mod methods;
mod mutated;
mod overlay;
mod parts;
mod precheck;
mod query;
mod registry;
mod root;
mod runtime;
mod simulation;
mod validator;
mod view;

pub use admission::{Admission, AdmissionError};
pub use effects::{BlockEffects, EmittedEvent, GenesisEffects, ItemResult, LogNode, StateWrites};
pub use fatal::Fatal;
pub use key_tables::SignedMessage;
pub use ledger::{Ledger, PersistedLedger, Tip};
pub use overlay::RecordLogAppend;
pub use parts::{BuildParts, BuiltPart, TreePart, build_sequentially};
pub use precheck::{
    KeyCache, MAX_CACHED_KEYS, PrecheckedItem, PreparedBlock, precheck, precheck_all,
    precheck_decoded,
};
pub use query::{Queries, Query, QueryAt, QueryError};
pub use registry::Registry;
pub use root::{VerifiedStatement, verify_root_statement};
pub use runtime::{CodeSource, Runtime};
pub use simulation::{SimulatedTransaction, Simulation, SimulationError};
pub use view::{CheckedView, StateView, ViewError};
