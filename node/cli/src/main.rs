//! The `precinto` binary.

mod version;

use std::process::ExitCode;

/// A node allocates and frees millions of small objects on several threads. With the system
/// allocator, it uses an eighth more CPU time per transaction, and retains more memory. RocksDB
/// uses this allocator too.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Options that jemalloc reads at start; `MALLOC_CONF` overrides them. Without a background thread,
/// jemalloc returns freed pages only while the process allocates, so an idle node would retain its
/// peak. Few arenas limit fragmentation.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[used]
#[unsafe(export_name = "malloc_conf")]
static ALLOCATOR_OPTIONS: &u8 =
    &c"background_thread:true,max_background_threads:1,narenas:4,dirty_decay_ms:2000"
        .to_bytes_with_nul()[0];

fn main() -> ExitCode {
    precinto_cli::program::run(version::text())
}
