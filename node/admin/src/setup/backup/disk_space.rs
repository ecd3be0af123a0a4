//! Keeps a backup from filling a disk that its node writes to.

use std::{os::unix::fs::MetadataExt, path::Path};

use anyhow::ensure;
use precinto_server::{files, node_config::NodeConfig};

use super::contents::list_directory;

/// Checks that `dir` has space for `needed_bytes`, if `dir` is on a disk that the node uses. Twice
/// the node's disk reserve must stay free, because below that level the node stops receiving
/// records.
pub(super) fn check(node: &NodeConfig, dir: &Path, needed_bytes: u64) -> anyhow::Result<()> {
    let device = dir.metadata()?.dev();
    let channel_dirs = list_directory(&node.channels)?.into_iter().map(|(_, path)| path);
    let mut node_paths = [&node.data, &node.vault, &node.audit, &node.users]
        .into_iter()
        .cloned()
        .chain(channel_dirs);
    if node_paths.any(|path| path.metadata().is_ok_and(|metadata| metadata.dev() == device)) {
        let free_bytes = files::free_bytes_in(dir)?;
        let reserved_bytes = node.disk_reserve_bytes.saturating_mul(2);
        ensure!(
            free_bytes >= needed_bytes.saturating_add(reserved_bytes),
            "{} is on the node's disk, which has {} MiB free: the backup needs {} MiB there, and the node {} MiB. Free \
             space, or use another disk",
            dir.parent().unwrap_or(dir).display(),
            free_bytes >> 20,
            needed_bytes.div_ceil(1 << 20),
            reserved_bytes >> 20
        );
    }
    Ok(())
}
