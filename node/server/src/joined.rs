//! The additional channels that a node has served and not left. They are recorded in `main`'s data
//! directory, so that the node detects the loss of a channel's directory.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use crate::node_config::NodeConfig;

fn directory(node: &NodeConfig) -> PathBuf {
    node.data.join("joined")
}

/// Records that the node serves a channel.
pub(crate) fn record(node: &NodeConfig, name: &str) -> io::Result<()> {
    fs::create_dir_all(directory(node))?;
    fs::write(directory(node).join(name), "")
}

/// Removes a channel from the record, and returns whether it was recorded.
pub fn forget(node: &NodeConfig, name: &str) -> io::Result<bool> {
    let file = directory(node).join(name);
    file.try_exists()?.then(|| fs::remove_file(&file)).transpose().map(|it| it.is_some())
}

/// Returns the recorded channels whose directories are missing.
pub fn missing(node: &NodeConfig) -> Vec<String> {
    let entries = directory(node).read_dir().into_iter().flatten().flatten();
    let names = entries.filter_map(|it| it.file_name().into_string().ok());
    names.filter(|it| !node.channels.join(it).exists()).collect()
}

/// Returns the error message for a missing channel directory.
pub fn loss(location: &Path) -> String {
    format!(
        "{} is missing: bring that directory back, or give the channel up with `precinto channel leave`",
        location.display()
    )
}
