//! The body of `main`.
//!
//! An optimized build compiles an `async fn` in the crate that polls it. [`run`] is not `async`,
//! so the commands are compiled in this library. That saves build time, because the binary crate
//! contains the commit id and is therefore recompiled after every commit.

use std::process::ExitCode;

use clap::FromArgMatches;
use precinto_server::{decoding, node};
use tokio::runtime;

use crate::{Cli, exit, help, job, output};

/// Number of tokio worker threads. Few are needed, because a node does its heavy work on dedicated
/// threads.
const WORKER_THREADS: usize = 2;

/// Parses the command line and runs the command. `version` is the text of `--version`.
///
/// # Panics
/// If the system cannot start a thread.
pub fn run(version: &'static str) -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|it| it == decoding::DECODER_ARGUMENT) {
        // This process is a decoder child. The call runs one job and never returns.
        decoding::serve();
    }
    let matches = help::command().version(version).try_get_matches();
    let cli = match matches.and_then(|it| Cli::from_arg_matches(&it)) {
        Ok(cli) => cli,
        // A usage error repeats the argument, which may have control characters.
        Err(error) if error.use_stderr() => {
            output::notice(format_args!("{}", error.to_string().trim_end()));
            return ExitCode::from(exit::Exit::Usage as u8);
        }
        Err(help) => help.exit(),
    };
    let json = cli.json();
    if let Err(error) = job::init_if_job() {
        return exit::report(&error, json);
    }
    let runtime = runtime::Builder::new_multi_thread()
        .worker_threads(WORKER_THREADS)
        .enable_all()
        .build()
        .expect("the system can start the runtime's worker threads");
    let result = runtime.block_on(cli.run());
    // Dropping the runtime ends a node's tasks, which release its storage. The node's threads can
    // then exit.
    drop(runtime);
    node::join_all();
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => exit::report(&error, json),
    }
}
