//! The `precinto` binary.

mod version;

use std::process::ExitCode;

/// jemalloc is used because a node allocates and frees millions of small objects on several
/// threads. With the system allocator, a node needs an eighth more CPU time per transaction, and
/// retains more memory. RocksDB uses jemalloc too.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Options that jemalloc reads at startup; `MALLOC_CONF` overrides them. The background thread
/// returns freed pages to the system even when nothing allocates. Without it, an idle node would
/// stay at its peak memory use. The number of arenas is kept low to limit fragmentation.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[used]
#[unsafe(export_name = "malloc_conf")]
static ALLOCATOR_OPTIONS: &u8 =
    &c"background_thread:true,max_background_threads:1,narenas:4,dirty_decay_ms:2000"
        .to_bytes_with_nul()[0];

fn main() -> ExitCode {
    precinto_cli::program::run(version::text())
}
