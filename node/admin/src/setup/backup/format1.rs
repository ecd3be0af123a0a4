//! Reads backups in format 1. Such a backup is a CBOR file that contains plaintext API tokens. It
//! has no vault, no audit trail and no additional channels.

use std::{collections::BTreeMap, fs, io::Write, path::Path};

use anyhow::{Context, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    hash::{Hash, tagged},
    identity::NodeId,
};
use precinto_server::{files, genesis::GENESIS_FILE, keyfile, node_config::NODE_FILE};
use zeroize::Zeroizing;

use super::{Description, create_below, create_private_directory};

/// Maximum size of a backup, which is read into memory.
const MAX_BYTES: u64 = 512 * 1024 * 1024;

// These types also implement `Encode`, because the decoder checks for canonical form by encoding
// the value again.
#[derive(Encode, Decode)]
struct Backup {
    #[n(0)]
    version: u32,
    #[n(1)]
    node: NodeId,
    #[n(2)]
    genesis: Genesis,
    /// Text of `node.toml`.
    #[n(3)]
    configuration: String,
    #[cbor(n(4), with = "minicbor::bytes")]
    lookup_key: [u8; 32],
    #[n(5)]
    modules: Vec<SavedFile>,
    /// Other files, by path in the node's directory.
    #[n(6)]
    files: Vec<SavedFile>,
}

#[derive(Encode, Decode)]
struct SavedFile {
    #[n(0)]
    path: String,
    #[cbor(n(1), with = "minicbor::bytes")]
    bytes: Vec<u8>,
}

/// The whole file: an encoded `Backup` with its checksum. Nothing in it is encrypted.
#[derive(Encode, Decode)]
struct Envelope {
    #[n(0)]
    digest: Hash,
    #[cbor(n(1), with = "minicbor::bytes")]
    backup: Vec<u8>,
}

/// Reads the backup `file` and returns its description. If `destination` is specified, also
/// extracts the files into that directory. `check_description` can refuse the backup before
/// anything is written.
pub(super) fn unpack(
    file: &Path,
    destination: Option<&Path>,
    check_description: impl FnOnce(&Description) -> anyhow::Result<()>,
) -> anyhow::Result<Description> {
    let backup = read(file)?;
    let description = Description {
        format: 1,
        node: backup.node,
        member: None,
        created_ms: None,
        channels: Vec::new(),
        tokens: BTreeMap::new(),
        key_source: None,
    };
    check_description(&description)?;
    let Some(dir) = destination else { return Ok(description) };
    for (target_dir, files) in
        [(dir.join("code"), &backup.modules), (dir.to_owned(), &backup.files)]
    {
        for file in files {
            create_below(&target_dir, &file.path)?.write_all(&file.bytes)?;
        }
    }
    create_private_directory(&dir.join("keys"))?;
    keyfile::create(&dir.join("keys/lookup.key"), &backup.lookup_key)?;
    fs::write(dir.join(GENESIS_FILE), cbor::encode(&backup.genesis))?;
    fs::write(dir.join(NODE_FILE), &backup.configuration)?;
    Ok(description)
}

fn read(file: &Path) -> anyhow::Result<Backup> {
    let name = file.display();
    let error_context = || format!("{name} is not a node backup, or is damaged");
    ensure!(
        fs::metadata(file)?.len() <= MAX_BYTES,
        "{name} is too large for a backup of format 1, and is not a later backup"
    );
    let bytes = Zeroizing::new(files::read_at_most(file, MAX_BYTES).with_context(error_context)?);
    let envelope: Envelope = cbor::decode(&bytes).ok().with_context(error_context)?;
    let digest = tagged("precinto/node-backup", &[&envelope.backup]);
    ensure!(digest == envelope.digest, "{name} is damaged");
    let backup: Backup = cbor::decode(&envelope.backup)
        .with_context(|| format!("{name} was created by another release"))?;
    ensure!(backup.version == 1, "{name} was created by another release");
    Ok(backup)
}
