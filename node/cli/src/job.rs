//! Support for running this binary as a node's training job. `node/api/src/training/child.rs`
//! describes how the node and the job communicate.

use std::{env, io, process, sync::OnceLock, thread};

use anyhow::Context;
use precinto_analytics::{MAX_DEPTH, MAX_TREES};
use precinto_api::{JOB_VARIABLE, limits};
use precinto_client::Client;
use zeroize::Zeroizing;

const _: () =
    assert!(limits::MAX_TRAINING_TREES == MAX_TREES && limits::MAX_TRAINING_DEPTH == MAX_DEPTH);
const _: () = assert!(limits::MAX_TRAINING_WINDOW == precinto_analytics::Window::MAX_MONTHS);

/// The job's nice value is this much higher than the node's. When the node is busy, the job gets
/// about a tenth of a core.
const NICENESS: i32 = 10;

static CLIENT: OnceLock<Client> = OnceLock::new();

/// Sets this process up as a job, if a node started it. Lowers the process's priority, reads an API
/// token from standard input, and arranges to exit when the node does.
///
/// Call this before any thread starts: on Linux, threads that already run keep their old priority.
///
/// # Errors
/// If a system call fails, or standard input has no token.
pub fn init_if_job() -> anyhow::Result<()> {
    if env::var_os(JOB_VARIABLE).is_none() {
        return Ok(());
    }
    rustix::process::nice(NICENESS).context("failed to lower the priority of the job")?;
    #[cfg(target_os = "linux")]
    {
        // Ask the kernel to kill the job rather than the node when memory runs out. Ignore errors,
        // because some containers forbid this write.
        let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
        // Disable core dumps, which would contain the token and partners' records.
        rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)?;
    }
    let mut url_and_token = Zeroizing::new(String::new());
    io::stdin().read_line(&mut url_and_token)?;
    let (url, token) =
        url_and_token.trim_end().split_once(' ').context("the node sent no token")?;
    let client = Client::new(url, token)?;
    CLIENT.get_or_init(|| client);
    // Exit when the node does. The pipe closes whenever the node ends, even after SIGKILL.
    thread::Builder::new().name("parent".into()).spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(1);
    })?;
    Ok(())
}

/// Returns the client that acts for the analyst who started the job, or `None` if this process is
/// not a job.
pub(crate) fn client() -> Option<&'static Client> {
    CLIENT.get()
}
