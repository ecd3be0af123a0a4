//! The ledger in a backup, and the archive that `precinto node archive` extracts from it.

use std::{fs, path::Path};

use anyhow::{Context, ensure};
use precinto_protocol::identity::NodeId;
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node::ChannelFiles,
    node_config::{CHANNELS_DIRECTORY, NODE_FILE},
};
use precinto_storage::{ChannelDirectory, StorageIdentity, archive};
use serde::{Deserialize, Serialize};

use super::{
    Description, Kind,
    contents::{Contents, Source, database_files},
};
use crate::setup::successor;

/// The ledger of one channel in a backup.
#[derive(Debug, Serialize, Deserialize)]
pub struct SavedLedger {
    /// Size of the ledger's files.
    pub bytes: u64,
    /// Height of the ledger's newest block.
    pub height: u64,
    /// Height of the ledger's first stored block, or 0 if the ledger has the whole history.
    pub history_from: u64,
}

impl Contents {
    /// Adds the ledger snapshot in `directory` to the backup, as the channel's archive.
    pub(super) fn add_ledger(
        &mut self,
        name: &str,
        channel: &ChannelFiles,
        directory: &Path,
        prefix: &str,
    ) -> anyhow::Result<SavedLedger> {
        let view = archive::read(directory, &channel.genesis.hash())?;
        let height = view.head()?.map_or(0, |head| head.block.height);
        let history_from = view.history_start_height()?;
        let mut bytes = 0;
        if history_from > 0 || height == 0 {
            self.warnings.push(format!(
                "the node has not fetched the history of channel {name} yet: keep earlier backups, and repeat this one later"
            ));
        }
        let target_dir = format!("{prefix}data/{}", archive::DIRECTORY);
        let (pointer_file, ledger_dir) = archive::layout();
        for (file, path) in database_files(directory)? {
            bytes += fs::metadata(&path)?.len();
            self.add(format!("{target_dir}/{ledger_dir}/{file}"), Source::File(path));
        }
        self.add(
            format!("{target_dir}/{pointer_file}"),
            Source::Bytes(ledger_dir.into_bytes().into()),
        );
        Ok(SavedLedger { bytes, height, history_from })
    }
}

/// Extracts the ledgers, geneses and modules of a backup into the new directory `dir`, in the
/// layout of a stopped node. No secret is written, and the storage id is zero, so no node starts
/// from the directory. `identity` is the file with the key that decrypts an encrypted backup.
///
/// # Errors
/// If the backup is unusable or has no ledger. Nothing is left behind then.
pub fn extract_archive(
    file: &Path,
    identity: Option<&Path>,
    dir: &Path,
) -> anyhow::Result<Description> {
    let name = file.display();
    let no_ledger_message = format!(
        "{name} is not a backup with a ledger: create one with `precinto node backup --ledger`"
    );
    let kind = Kind::detect(file).with_context(|| format!("cannot read {name}"))?;
    ensure!(matches!(kind, Kind::Archive | Kind::Encrypted), "{no_ledger_message}");
    successor::create_dir_atomically(dir, |target_dir| {
        let require_ledger = |description: &Description| {
            ensure!(
                description.channels.iter().any(|it| it.ledger.is_some()),
                "{no_ledger_message}"
            );
            Ok(())
        };
        let destination = |name: &str| belongs_in_archive(name).then_some(target_dir);
        let description = super::archive::read(
            file,
            kind == Kind::Encrypted,
            identity,
            &destination,
            require_ledger,
        )
        .with_context(|| format!("failed to read the backup {name}"))?;
        complete_channel_directory(target_dir, description.node, "code")?;
        for channel in description.channels.iter().skip(1) {
            complete_channel_directory(
                &target_dir.join(CHANNELS_DIRECTORY).join(&channel.name),
                description.node,
                "../../code",
            )
            .with_context(|| format!("failed to extract channel {}", channel.name))?;
        }
        Ok(description)
    })
}

fn belongs_in_archive(name: &str) -> bool {
    let parts: Vec<&str> = name.split('/').collect();
    // Strip the prefix `channels/<name>`, if the path has it.
    let ([CHANNELS_DIRECTORY, _, relative_path @ ..] | relative_path) = parts.as_slice();
    matches!(relative_path, [GENESIS_FILE] | ["code", _] | ["data", archive::DIRECTORY, ..])
}

/// Turns the extracted files of one channel into a directory that opens like a stopped node's.
fn complete_channel_directory(
    target_dir: &Path,
    node: NodeId,
    code_dir: &str,
) -> anyhow::Result<()> {
    let genesis = read_genesis(&target_dir.join(GENESIS_FILE))?.hash();
    let identity = StorageIdentity { storage_id: [0; 16], node, genesis };
    ChannelDirectory::new(target_dir.join("data")).create_from_archive(identity)?;
    let settings = format!(
        r#"# A ledger archive. No node can run from this directory.
node = {node}
genesis = "{GENESIS_FILE}"
code = "{code_dir}"
data = "data"
keys = "keys"
p2p = "127.0.0.1:7701"
api = "127.0.0.1:8701"
"#
    );
    Ok(fs::write(target_dir.join(NODE_FILE), settings)?)
}
