//! `precinto channel leave`: removes an additional channel from a node.
//!
//! The command writes a marker file into the channel's directory. A running node then stops serving
//! the channel and closes its storage, and no node opens it again. Once the storage is closed, the
//! directory is moved away.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use precinto_server::{
    joined,
    node::ChannelFiles,
    node_config::{LEAVING_FILE, NODE_FILE, NodeConfig, is_channel_name},
};
use precinto_storage::{ChannelDirectory, StorageError};
use tokio::time::{Instant, sleep};

/// Maximum wait for a node to close a channel. The node first transfers leadership, and finishes
/// the pending requests of clients and peers.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

/// Pause between two checks of whether the storage is closed.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Removes the channel `name` from the node in `dir`. Returns the path to which the channel's
/// directory was moved, or `None` if the directory was deleted or missing.
///
/// # Errors
/// If the node is not in that channel, or does not close it in time.
pub async fn leave(dir: &Path, name: &str, delete: bool) -> anyhow::Result<Option<PathBuf>> {
    let node = NodeConfig::read(&dir.join(NODE_FILE))?;
    let channel_dir = node.channels.join(name);
    // The module `joined` keeps another marker file, which says that the node is in the channel.
    // That marker is stored outside the channel's directory. If the directory is lost, only that
    // marker is left to remove.
    if is_channel_name(name) && !channel_dir.exists() && joined::remove_marker(&node, name)? {
        return Ok(None);
    }
    ensure!(
        is_channel_name(name) && channel_dir.exists(),
        "node {} is not in an additional channel named {name:?}",
        node.node
    );
    // This name cannot collide with a channel, because channel names have no dots.
    let moved_dir = channel_dir.with_extension("left");
    ensure!(!moved_dir.exists(), "{} already exists: move it elsewhere first", moved_dir.display());
    fs::write(channel_dir.join(LEAVING_FILE), "")
        .with_context(|| format!("cannot write to {}", channel_dir.display()))?;
    wait_until_closed(&ChannelFiles::read(&channel_dir)?).await?;
    joined::remove_marker(&node, name)?;
    fs::rename(&channel_dir, &moved_dir)?;
    if delete {
        fs::remove_dir_all(&moved_dir)?;
        return Ok(None);
    }
    fs::remove_file(moved_dir.join(LEAVING_FILE))?;
    Ok(Some(moved_dir))
}

/// Waits until no process has the channel's storage open.
async fn wait_until_closed(channel: &ChannelFiles) -> anyhow::Result<()> {
    let directory = ChannelDirectory::new(&channel.config.data);
    let genesis = channel.genesis.hash();
    let deadline = Instant::now() + CLOSE_TIMEOUT;
    while let Err(StorageError::InUse { path }) = directory.open(channel.config.node, &genesis) {
        if Instant::now() > deadline {
            bail!(
                "the node was asked to leave, but still has {} open: repeat the command in a moment, or after \
                 stopping the node",
                path.display()
            );
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
