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

/// How long a node may take to close a channel: it hands leadership over, and ends what clients and
/// peers have asked.
const CLOSED_WITHIN: Duration = Duration::from_secs(30);

/// Pause between two looks.
const PAUSE: Duration = Duration::from_millis(250);

/// Lets the node whose directory is `dir` leave the channel `name`; says where the channel's
/// directory is then, unless it was to be deleted.
///
/// # Errors
/// If the node is in no such channel, or does not let go of it.
pub async fn leave(dir: &Path, name: &str, delete: bool) -> anyhow::Result<Option<PathBuf>> {
    let node = NodeConfig::read(&dir.join(NODE_FILE))?;
    let place = node.channels.join(name);
    if is_channel_name(name) && !place.exists() && joined::forget(&node, name)? {
        return Ok(None);
    }
    ensure!(
        is_channel_name(name) && place.exists(),
        "node {} is not in an additional channel named {name:?}",
        node.node
    );
    // No channel has a name with a dot.
    let left = place.with_extension("left");
    ensure!(!left.exists(), "{} already exists: move it elsewhere first", left.display());
    fs::write(place.join(LEAVING_FILE), "")
        .with_context(|| format!("cannot write to {}", place.display()))?;
    closed(&ChannelFiles::read(&place)?).await?;
    joined::forget(&node, name)?;
    fs::rename(&place, &left)?;
    if delete {
        fs::remove_dir_all(&left)?;
        return Ok(None);
    }
    fs::remove_file(left.join(LEAVING_FILE))?;
    Ok(Some(left))
}

/// Waits until no process has the channel's storage open.
async fn closed(channel: &ChannelFiles) -> anyhow::Result<()> {
    let directory = ChannelDirectory::new(&channel.config.data);
    let genesis = channel.genesis.hash();
    let deadline = Instant::now() + CLOSED_WITHIN;
    while let Err(StorageError::InUse { path }) = directory.open(channel.config.node, &genesis) {
        if Instant::now() > deadline {
            bail!(
                "the node was asked to leave, but still has {} open: repeat the command in a moment, or after \
                 stopping the node",
                path.display()
            );
        }
        sleep(PAUSE).await;
    }
    Ok(())
}
