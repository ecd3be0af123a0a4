//! The time of a node's last successful backup, which `precinto node backup` records and the node
//! monitors.

use std::{fs, io, os::unix::fs::PermissionsExt, path::Path};

use crate::files;

/// Name of the file in the data directory. It contains Unix time in milliseconds, as a decimal
/// number.
const FILE: &str = "last-backup";

/// Records a successful backup that began at `time_ms`.
///
/// # Errors
/// If the file cannot be written.
pub fn record(data_dir: &Path, time_ms: u64) -> io::Result<()> {
    let temporary = data_dir.join(FILE).with_extension("new");
    fs::write(&temporary, time_ms.to_string())?;
    // Make the file world-readable: the backup command may run as root, and the node as another
    // user.
    fs::set_permissions(&temporary, fs::Permissions::from_mode(0o644))?;
    files::sync_and_rename(&temporary, &data_dir.join(FILE))
}

/// Returns the time of the last successful backup, if one is recorded.
pub fn read(data_dir: &Path) -> Option<u64> {
    files::read_small_text(&data_dir.join(FILE)).ok()?.trim().parse().ok()
}
