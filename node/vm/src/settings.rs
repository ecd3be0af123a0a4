//! The engine's settings, each with the reason why it cannot make hosts disagree.
//!
//! wasmtime's guide "Deterministic Wasm Execution" lists these hazards:
//!
//! | Hazard | Why it does not apply |
//! |---|---|
//! | Host functions | [`crate::imports`] offers no clock, randomness or file |
//! | NaN bit patterns, relaxed SIMD | [`FEATURES`] has neither floats nor SIMD |
//! | Growth of a memory | A failure that the host causes stops the node: see `MemoryLimit` |
//! | Growth of a table | `table.grow` is not among the features |
//! | Interruption by a timer | Only fuel interrupts a call |
//! | Copy-on-write memory | It is turned off below |
//!
//! The other settings have their defaults. Some of those vary with the host, but only in how the
//! engine implements the same instructions: the processor's extensions, the size of guard pages,
//! and the number of threads that compile. An access beyond the memory traps with any of them.
//! Memory protection keys, which only some processors have, are not compiled in.

use wasmtime::{
    Config, Enabled, InstanceAllocationStrategy, OptLevel, PoolingAllocationConfig,
    WasmBacktraceDetails, WasmFeatures,
};

use crate::{
    admission::FEATURES,
    fuel,
    limits::{MAX_INSTANCES, MAX_MEMORY_BYTES, MAX_TABLE_ELEMENTS},
};

/// When an instance is freed, this many bytes of its memory are zeroed and stay resident, instead
/// of being returned to the operating system. An ordinary call touches less than this.
const KEEP_RESIDENT_BYTES: usize = 1024 * 1024;

/// Returns the settings of the engine.
pub(crate) fn config(native_stack_bytes: usize) -> Config {
    let mut config = Config::new();
    config
        // The features are a fixed list, so a later wasmtime adds none by default. The list has no
        // floats, SIMD or threads.
        .wasm_features(WasmFeatures::all(), false)
        .wasm_features(FEATURES, true)
        // Fuel counts WASM instructions by our own table, before the compiler optimizes them.
        .consume_fuel(true)
        .operator_cost(fuel::operator_costs())
        // Copy-on-write makes data segments cost fuel on some platforms and none on others.
        .memory_init_cow(false)
        // The size of a native frame depends on the processor. The metered stack overflows first,
        // and an overflow of the native stack stops the node instead of becoming an outcome.
        .max_wasm_stack(native_stack_bytes)
        // Optimization changes the machine code, but neither the results nor the counted fuel.
        .cranelift_opt_level(OptLevel::Speed)
        // No outcome contains a backtrace, and collecting one costs more than most calls.
        .wasm_backtrace_max_frames(None)
        // Without this setting, an environment variable could turn the details on.
        .wasm_backtrace_details(WasmBacktraceDetails::Disable)
        // The pool reuses memories and tables, and clears each before the next call.
        .allocation_strategy(InstanceAllocationStrategy::Pooling(pool()));
    config
}

fn pool() -> PoolingAllocationConfig {
    let mut pool = PoolingAllocationConfig::new();
    pool
        // A semaphore of this size makes further calls wait, so no call finds the pool exhausted.
        .total_core_instances(MAX_INSTANCES)
        .total_memories(MAX_INSTANCES)
        .total_tables(MAX_INSTANCES)
        // Admission and `MemoryLimit` enforce the same limits first, so a call never meets these.
        .max_memory_size(MAX_MEMORY_BYTES)
        .table_elements(MAX_TABLE_ELEMENTS as usize)
        // The engine writes zeros over this much, and has the kernel discard the rest. Both steps
        // cover every page, also a page that is swapped out.
        .linear_memory_keep_resident(KEEP_RESIDENT_BYTES)
        .table_keep_resident(MAX_TABLE_ELEMENTS as usize * size_of::<usize>())
        // The scan clears only the pages that the kernel reports as written. If a report omits a
        // page, the next call starts with its content. wasmtime may turn the scan on by default.
        .pagemap_scan(Enabled::No)
        // This number only decides which of the cleared slots a call gets.
        .max_unused_warm_slots(MAX_INSTANCES);
    pool
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::NATIVE_STACK_BYTES;

    /// A test of calls cannot notice these settings, because they change a result only on some
    /// hosts, such as one that swaps.
    #[test]
    fn no_setting_depends_on_the_kernel_or_the_processor() {
        let engine = wasmtime::Engine::new(&config(NATIVE_STACK_BYTES)).unwrap();
        let pool = engine.get_pooling_config().unwrap();
        assert_eq!(pool.get_pagemap_scan(), Enabled::No);
        assert_eq!(pool.get_memory_protection_keys(), Enabled::No);
        assert!(!engine.get_memory_init_cow());
        assert!(!engine.get_epoch_interruption());
        assert_eq!(engine.get_wasm_features(), FEATURES);
    }
}
