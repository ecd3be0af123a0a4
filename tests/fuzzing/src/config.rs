//! Files that operators write.

use std::fs;

use precinto_server::{network_config::NetworkConfig, node_config::NodeConfig};

/// The manifest of the only installed contract.
const AEO: &str = include_str!("../../../contracts/aeo/manifest.toml");

/// Checks that any `node.toml` or network file is either accepted, or refused with an error that
/// names the file.
pub(crate) fn config(bytes: &[u8]) {
    let folder = tempfile::tempdir().expect("a temporary directory");
    let file = folder.path().join("written.toml");
    fs::write(folder.path().join("aeo.toml"), AEO).expect("the directory is ours");
    fs::write(&file, bytes).expect("the directory is ours");
    let refusals = [NodeConfig::read(&file).err(), NetworkConfig::read(&file, folder.path()).err()];
    assert!(refusals.iter().any(Option::is_some), "one file is of both kinds");
    for told in refusals.iter().flatten().map(ToString::to_string) {
        assert!(told.contains("written.toml") && told.lines().count() > 1, "{told}");
    }
}
