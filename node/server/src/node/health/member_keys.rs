//! Finds root and admin keys that were left in plaintext beside a node.
//!
//! A file counts if its content is a registered key, whatever its name.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use precinto_execution::{Registry, ViewError};
use precinto_protocol::{
    identity::{KeyId, Role},
    keys::SigningKey,
    registry::IdentityStatus,
};
use zeroize::Zeroizing;

use super::clock::wall_clock_ms;
use crate::{
    files,
    genesis::{GENESIS_FILE, read_genesis},
    keyfile,
    node_config::{CHANNELS_DIRECTORY, NodeConfig},
    secrets::{MAX_DIRECTORY_ENTRIES, searched_paths},
};

/// Size limit of a key file, which has 64 digits and some white space.
const MAX_KEY_FILE_BYTES: u64 = 128;

/// Describes the plaintext files that hold a root key or a usable admin key of the channel. Returns
/// `None` if there are none, or if the node belongs to a development network.
pub(super) fn describe_exposed(
    config: &NodeConfig,
    registry: &Registry<'_>,
) -> Result<Option<String>, ViewError> {
    let channel_dir = config.contacts.with_file_name(".");
    let channel_dir = channel_dir.canonicalize().unwrap_or(channel_dir);
    let layout = Layout::around(&channel_dir);
    if config.p2p.ip().is_loopback() && layout.holds_every_founder() {
        return Ok(None);
    }
    let members = registry.members()?;
    let mut exposed = Vec::new();
    for (file, key) in layout.plaintext_keys() {
        let is_admin = registry.identity(&KeyId::of(&key))?.is_some_and(|identity| {
            identity.roles.contains(&Role::Admin)
                && identity.status == IdentityStatus::Active
                && wall_clock_ms() < identity.valid_until_ms
        });
        if members.iter().any(|it| it.root_key == key) {
            exposed.push(format!("{} (root key)", file.display()));
        } else if is_admin {
            exposed.push(format!("{} (admin key)", file.display()));
        }
    }
    Ok((!exposed.is_empty())
        .then(|| format!("these keys are in plaintext: {}", exposed.join(", "))))
}

/// The directories of a channel, its node and its network.
struct Layout<'a> {
    channel: &'a Path,
    node: &'a Path,
    network: &'a Path,
}

impl<'a> Layout<'a> {
    fn around(channel: &'a Path) -> Layout<'a> {
        let above = |dir: &'a Path, group: &str| -> Option<&'a Path> {
            dir.parent().filter(|it| it.ends_with(group))?.parent()
        };
        let node = above(channel, CHANNELS_DIRECTORY).unwrap_or(channel);
        // In a flat layout, a node's directory is directly in the network directory.
        let network = above(node, "nodes").or(node.parent()).unwrap_or(node);
        Layout { channel, node, network }
    }

    /// Whether the network directory has a key directory for each founder, as after `network init`.
    fn holds_every_founder(&self) -> bool {
        let keys = self.network.join("members");
        read_genesis(&self.network.join(GENESIS_FILE))
            .is_ok_and(|genesis| genesis.members.iter().all(|it| keys.join(&it.id).is_dir()))
    }

    /// Returns the public key of each file that could be a plaintext signing key. The search
    /// includes the parent of the network directory, because node operators run their commands
    /// there.
    fn plaintext_keys(&self) -> BTreeMap<PathBuf, [u8; 32]> {
        let members = self.network.join("members");
        let trees = BTreeSet::from([self.channel, self.node, members.as_path()]);
        let mut paths: Vec<PathBuf> = trees.into_iter().flat_map(searched_paths).collect();
        for entries in self.network.ancestors().take(2).flat_map(Path::read_dir) {
            paths.extend(entries.take(MAX_DIRECTORY_ENTRIES).flatten().map(|it| it.path()));
        }
        paths.into_iter().filter_map(|file| public_key_of(&file).map(|key| (file, key))).collect()
    }
}

fn public_key_of(file: &Path) -> Option<[u8; 32]> {
    // Opening a named pipe would block.
    if !file.is_file() {
        return None;
    }
    let bytes = Zeroizing::new(files::read_at_most(file, MAX_KEY_FILE_BYTES).ok()?);
    let seed = keyfile::parse(&String::from_utf8_lossy(&bytes)).ok()?;
    Some(SigningKey::from_seed(&seed).public().to_bytes())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn keys_are_found_by_content_in_the_directories_around_a_node() {
        let home = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let file = home.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(&file, text).unwrap();
            file
        };
        let secret = "07".repeat(32) + "\n";
        let public = SigningKey::from_seed(&[7; 32]).public().to_bytes();
        let names = ["root.new", "net/copy", "net/members/uy/admin.key", "net/nodes/1/keys/old"];
        let expected = BTreeMap::from(names.map(|name| (write(name, &secret), public)));
        write("elsewhere/root.key", &secret);
        write("net/members/uy/root.key", "age-encryption.org/v1\n");
        write("root.pub", &format!("ed25519-public:{secret}"));
        for channel in ["net/nodes/1", "net/nodes/1/channels/drugs"] {
            assert_eq!(Layout::around(&home.path().join(channel)).plaintext_keys(), expected);
        }
    }
}
