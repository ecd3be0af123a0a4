//! Tracks the additional channels that the node has joined. Each has a marker file in the data
//! directory of `main`, so the node notices if the channel's own directory disappears.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use crate::node_config::NodeConfig;

fn marker_directory(node: &NodeConfig) -> PathBuf {
    node.data.join("joined")
}

/// Records that the node serves a channel.
pub(crate) fn record(node: &NodeConfig, name: &str) -> io::Result<()> {
    fs::create_dir_all(marker_directory(node))?;
    fs::write(marker_directory(node).join(name), "")
}

/// Removes a channel's marker file. Returns `true` if the file existed.
pub fn remove_marker(node: &NodeConfig, name: &str) -> io::Result<bool> {
    let file = marker_directory(node).join(name);
    file.try_exists()?.then(|| fs::remove_file(&file)).transpose().map(|it| it.is_some())
}

/// Returns the channels that have a marker file, but whose directories are missing.
pub fn missing_channels(node: &NodeConfig) -> Vec<String> {
    let entries = marker_directory(node).read_dir().into_iter().flatten().flatten();
    let names = entries.filter_map(|it| it.file_name().into_string().ok());
    names.filter(|it| !node.channels.join(it).exists()).collect()
}

/// Returns the error message for a missing channel directory.
pub fn missing_directory_message(location: &Path) -> String {
    format!(
        "{} is missing: bring that directory back, or give the channel up with `precinto channel leave`",
        location.display()
    )
}
