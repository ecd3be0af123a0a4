//! Enters a user namespace as root, where the tests may create namespaces and mount file systems.

use std::{
    env, io,
    os::unix::process::CommandExt,
    process::{Command, Output},
    sync::Arc,
};

use precinto_cluster_tests::NODES;

use crate::{links::Links, rng::Rng, testbed::Capabilities};

/// Environment variable that is set once the process runs inside the namespaces.
const INSIDE: &str = "PRECINTO_CHAOS_INSIDE";

/// Shell command that tries each privileged operation that the tests need.
const PROBE: &str = "ip tuntap add probe mode tun && mount -t tmpfs probe /mnt";

fn unshare() -> Command {
    let mut command = Command::new("unshare");
    command.args(["--user", "--map-root-user", "--net", "--mount"]);
    command
}

/// Re-executes this binary inside new namespaces, and there returns the available capabilities. If
/// the machine forbids namespaces, returns no capabilities and the reason.
///
/// # Errors
/// If the binary cannot be re-executed, or the links cannot be created.
///
/// # Panics
/// If called outside a tokio runtime.
pub fn enter() -> io::Result<(Capabilities, Option<String>)> {
    if env::var_os(INSIDE).is_some() {
        let links = Some(Arc::new(Links::make(&NODES, Rng::new(0))?));
        return Ok((Capabilities { links, disks: true }, None));
    }
    if let Err(reason) = allowed(unshare().args(["sh", "-c", PROBE]).output()) {
        return Ok((Capabilities::default(), Some(reason)));
    }
    let own = env::current_exe()?;
    Err(unshare().arg(own).args(env::args_os().skip(1)).env(INSIDE, "1").exec())
}

fn allowed(probed: io::Result<Output>) -> Result<(), String> {
    let output = probed.map_err(|error| format!("unshare: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
}
