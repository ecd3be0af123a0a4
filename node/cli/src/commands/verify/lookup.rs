//! Finds the right lookup key on disk. Each channel has its own key.

use std::path::{Path, PathBuf};

use precinto_admin::setup::init::{genesis_file, local_nodes, node_dir};
use precinto_protocol::hash::Hash;
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node_config::CHANNELS_DIRECTORY,
};

/// Finds the file with the lookup key of `channel`. `dir` can be the directory of a network, a node
/// or a channel.
pub(super) fn find_key_file(channel: Hash, dir: &Path) -> Option<PathBuf> {
    let mut candidates = vec![(dir.join(GENESIS_FILE), dir.to_owned())];
    for node in local_nodes(dir).unwrap_or_default() {
        let node = node_dir(dir, node.id);
        let channels = node.join(CHANNELS_DIRECTORY).read_dir().into_iter().flatten().flatten();
        candidates.push((genesis_file(dir), node));
        candidates.extend(channels.map(|it| (it.path().join(GENESIS_FILE), it.path())));
    }
    candidates.into_iter().find_map(|(genesis, candidate_dir)| {
        let key_file = candidate_dir.join("keys/lookup.key");
        (key_file.exists() && read_genesis(&genesis).ok()?.hash() == channel).then_some(key_file)
    })
}
