//! Keeps a backup from filling a disk that its node writes to.

use std::{os::unix::fs::MetadataExt, path::Path};

use anyhow::ensure;
use precinto_server::{files, node_config::NodeConfig};

use super::contents::list;

/// Checks that `dir` has space for `bytes` more bytes, if it is on a disk that the node uses. Twice
/// the node's `disk_reserve` must stay free, because below that level the node stops receiving
/// records.
pub(super) fn check(node: &NodeConfig, dir: &Path, bytes: u64) -> anyhow::Result<()> {
    let device = dir.metadata()?.dev();
    let channels = list(&node.channels)?.into_iter().map(|it| it.1);
    let mut node_paths =
        [&node.data, &node.vault, &node.audit, &node.users].into_iter().cloned().chain(channels);
    if node_paths.any(|it| it.metadata().is_ok_and(|metadata| metadata.dev() == device)) {
        let free = files::free_in(dir)?;
        let reserved = node.disk_reserve.saturating_mul(2);
        ensure!(
            free >= bytes.saturating_add(reserved),
            "{} is on the node's disk, which has {} MiB free: the backup needs {} MiB there, and the node {} MiB. Free \
             space, or use another disk",
            dir.parent().unwrap_or(dir).display(),
            free >> 20,
            bytes.div_ceil(1 << 20),
            reserved >> 20
        );
    }
    Ok(())
}
