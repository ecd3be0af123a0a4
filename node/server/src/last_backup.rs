//! The time of a node's last successful backup, which `precinto node backup` records and the node
//! monitors.

use std::{fs, io, os::unix::fs::PermissionsExt, path::Path};

use crate::files;

/// Name of the file in the data directory. It contains Unix time in milliseconds, as a decimal
/// number.
const FILE: &str = "last-backup";

/// Records a good backup that began at `time_ms`.
///
/// # Errors
/// If the file cannot be written.
pub fn record(data: &Path, time_ms: u64) -> io::Result<()> {
    let unfinished = data.join(FILE).with_extension("new");
    fs::write(&unfinished, time_ms.to_string())?;
    // The command may run as root, and the node must read the file.
    fs::set_permissions(&unfinished, fs::Permissions::from_mode(0o644))?;
    files::publish(&unfinished, &data.join(FILE))
}

/// Returns the time of the last good backup, if one is recorded.
pub fn read(data: &Path) -> Option<u64> {
    files::read_small_text(&data.join(FILE)).ok()?.trim().parse().ok()
}
