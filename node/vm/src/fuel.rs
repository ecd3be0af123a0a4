//! Fuel costs. One unit of fuel is one simple WASM operator: about half a nanosecond on the
//! reference machine.
//!
//! These costs are part of the protocol version: changing a number changes outcomes.
//!
//! A contract's state has two kinds of keys: a *plain key* holds one value, and a *record log*
//! holds an append-only list of entries.

use wasmtime::{OperatorCost, VariableOperatorCost};

/// The practically unlimited fuel that instantiation may use. Instantiation is not charged to the
/// caller, because admission bounds a module's data segments.
pub(crate) const INSTANTIATION: u64 = u64::MAX / 2;

/// Cost per byte that is copied into or out of a module's memory.
pub const COPY_PER_BYTE: u64 = 1;

/// Base cost of a host function that has no cost of its own in this table: `context`, `sha256`,
/// `abort` and `take`.
pub const HOST_CALL: u64 = 200;

/// Cost of reading a plain key or an entry of a record log: one database lookup.
pub const READ: u64 = 8_000;

/// Cost per item that a scan requests, whether or not the page contains that many.
pub const SCAN_ITEM: u64 = 1_000;

/// Cost of writing or removing a plain key, or of appending to a record log: hashing a path of the
/// state tree, and one database write.
pub const WRITE: u64 = 20_000;

/// Cost per byte that is written, for hashing, the write-ahead log and compaction.
pub const WRITE_PER_BYTE: u64 = 20;

/// Cost of emitting an event, which is hashed, stored and delivered.
pub const EVENT: u64 = 4_000;

/// Cost per byte that is hashed, based on a processor without SHA-256 instructions.
pub const HASH_PER_BYTE: u64 = 8;

/// Cost of verifying an Ed25519 signature: about 60 microseconds, including parsing the key.
pub const VERIFY: u64 = 120_000;

/// Returns the cost of each WASM operator. Operators that are not listed here have the engine's
/// default cost.
pub(crate) fn operator_costs() -> OperatorCost {
    OperatorCost {
        Call: 4,
        CallIndirect: 6,
        I32DivS: 8,
        I32DivU: 8,
        I32RemS: 8,
        I32RemU: 8,
        I64DivS: 16,
        I64DivU: 16,
        I64RemS: 16,
        I64RemU: 16,
        MemoryGrow: 200,
        // For each WASM page that `memory.grow` adds, charge 255, the most that the engine's
        // setting can hold. The real cost is higher, because one WASM page causes 16 native page
        // faults. The instance's memory limit bounds this uncharged work.
        variable: VariableOperatorCost {
            memory_grow_per_page: u8::MAX,
            ..VariableOperatorCost::new()
        },
        ..OperatorCost::new()
    }
}
