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

/// Added to the node's nice value. A busy node then leaves the job about a tenth of a core.
const NICENESS: i32 = 10;

static CLIENT: OnceLock<Client> = OnceLock::new();

/// If a node started this process, lowers its priority, reads its credential, and makes it end with
/// the node.
///
/// Call this before any thread starts: on Linux, only later threads inherit the priority.
///
/// # Errors
/// If the system refuses a step, or the standard input has no credential.
pub fn adopt() -> anyhow::Result<()> {
    if env::var_os(JOB_VARIABLE).is_none() {
        return Ok(());
    }
    rustix::process::nice(NICENESS).context("failed to lower the priority of the job")?;
    #[cfg(target_os = "linux")]
    {
        // A host without free memory then kills the job, and not the node. Some containers forbid
        // the write.
        let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
        // A core dump would hold the token and partners' records.
        rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)?;
    }
    let mut access = Zeroizing::new(String::new());
    io::stdin().read_line(&mut access)?;
    let (url, token) = access.trim_end().split_once(' ').context("the node sent no token")?;
    let client = Client::new(url, token)?;
    CLIENT.get_or_init(|| client);
    // Exit when the node does. The pipe closes whenever the node ends, even after SIGKILL.
    thread::Builder::new().name("parent".into()).spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(1);
    })?;
    Ok(())
}

/// Returns the client that acts for the job's analyst; `None` if this process is not a job.
pub(crate) fn client() -> Option<&'static Client> {
    CLIENT.get()
}
