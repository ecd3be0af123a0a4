//! Selection of the lookup key: each channel has its own.

use std::path::{Path, PathBuf};

use precinto_admin::setup::init::{genesis_file, local_nodes, node_dir};
use precinto_protocol::hash::Hash;
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node_config::CHANNELS_DIRECTORY,
};

/// Finds the lookup key of `channel` in a directory of a network, a node or a channel.
pub(super) fn key_of(channel: Hash, dir: &Path) -> Option<PathBuf> {
    let mut places = vec![(dir.join(GENESIS_FILE), dir.to_owned())];
    for node in local_nodes(dir).unwrap_or_default() {
        let node = node_dir(dir, node.id);
        let channels = node.join(CHANNELS_DIRECTORY).read_dir().into_iter().flatten().flatten();
        places.push((genesis_file(dir), node));
        places.extend(channels.map(|it| (it.path().join(GENESIS_FILE), it.path())));
    }
    places.into_iter().find_map(|(genesis, place)| {
        let key = place.join("keys/lookup.key");
        (key.exists() && read_genesis(&genesis).ok()?.hash() == channel).then_some(key)
    })
}
