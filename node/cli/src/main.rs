//! The `precinto` program.

mod version;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches};
use precinto_cli::{Cli, exit, job};
use precinto_server::{decoding, node};
use tokio::runtime;

/// A node makes and frees millions of small pieces on several threads: with the system's allocator
/// it spends an eighth more CPU time on each transaction, and keeps more memory. RocksDB uses it too.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Options that jemalloc reads at start; `MALLOC_CONF` overrides them. Without a background thread, jemalloc returns freed
/// pages only while the process allocates, so an idle node would retain its peak. Few arenas limit fragmentation.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[used]
#[unsafe(export_name = "malloc_conf")]
static ALLOCATOR_OPTIONS: &u8 =
    &c"background_thread:true,max_background_threads:1,narenas:4,dirty_decay_ms:2000"
        .to_bytes_with_nul()[0];

/// Threads for tasks: a node's work is done by its owner threads.
const WORKER_THREADS: usize = 2;

fn main() -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|it| it == decoding::ARGUMENT) {
        decoding::serve();
    }
    let matches = Cli::command().version(version::text()).get_matches();
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    drop(matches);
    let json = cli.json();
    if let Err(error) = job::adopt() {
        return exit::report(&error, json);
    }
    let runtime = runtime::Builder::new_multi_thread()
        .worker_threads(WORKER_THREADS)
        .enable_all()
        .build()
        .expect("a system that cannot start a thread cannot run anything");
    let done = runtime.block_on(cli.run());
    // A node's tasks end here and let go of its storage; its threads end after them.
    drop(runtime);
    node::join_all();
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => exit::report(&error, json),
    }
}
