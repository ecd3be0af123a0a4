//! The channels of a stopped node or a backup, opened read-only.

use std::{
    fs::File,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context, bail, ensure};
use precinto_core::StatePort;
use precinto_exchange::Vault;
use precinto_execution::Registry;
use precinto_protocol::{
    genesis::Genesis,
    hash::Hash,
    identity::{MemberId, NodeId},
};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node::{ChannelFiles, OfflineLedger},
    node_config::{CHANNELS_DIRECTORY, MAIN_CHANNEL, is_channel_name},
};
use precinto_storage::{ChannelDirectory, LedgerView, StorageError, archive};

use super::{AsOf, Options};
use crate::setup::backup::{
    channel_name,
    contents::list_directory,
    vaults::{ExtractedBackup, open_extracted, open_with_any_key},
};

/// One channel, ready for its export.
pub(super) struct Channel {
    pub(super) genesis: Hash,
    pub(super) member: MemberId,
    /// `None` if the node has no vault.
    pub(super) vault: Option<Vault>,
    pub(super) ledger: Option<(OfflineLedger, AsOf)>,
    pub(super) warnings: Vec<String>,
}

/// A value or an error for each channel, by name.
type ByChannel<T> = Vec<(String, anyhow::Result<T>)>;

/// A stopped node or a ledger archive. This value holds the locks of the directory's databases, so
/// no node can start from the directory while the value exists.
struct StoppedNode {
    channels: ByChannel<ChannelFiles>,
    _locks: Vec<File>,
}

impl StoppedNode {
    fn open(dir: &Path) -> anyhow::Result<StoppedNode> {
        let mut channels = vec![(channel_name(dir), Ok(ChannelFiles::read(dir)?))];
        for (name, location) in list_directory(&dir.join(CHANNELS_DIRECTORY))? {
            // Include channels that the node has left, because the member still owns its records
            // there.
            if is_channel_name(name.strip_suffix(".left").unwrap_or(&name)) && location.is_dir() {
                channels.push((name, ChannelFiles::read(&location)));
            }
        }
        let mut locks = Vec::new();
        for ChannelFiles { config, .. } in channels.iter().flat_map(|(_, files)| files) {
            let databases = [ChannelDirectory::new(&config.data).raft_path(), config.vault.clone()];
            for database in databases.iter().filter(|it| it.join("LOCK").exists()) {
                // Despite its name, `Vault::lock` locks any RocksDB database, so it also works for
                // the Raft log.
                match Vault::lock(database) {
                    Ok(None) => bail!(
                        "{} is in use: stop the node, or use a backup from `precinto node backup --ledger`",
                        dir.display()
                    ),
                    Err(error) if error.kind() == ErrorKind::ReadOnlyFilesystem => {}
                    lock => locks.extend(
                        lock.with_context(|| format!("cannot lock {}", database.display()))?,
                    ),
                }
            }
        }
        Ok(StoppedNode { channels, _locks: locks })
    }

    /// Returns the data directory of the channel with this genesis.
    fn data_directory(&self, genesis: &Hash) -> Option<&Path> {
        let mut channels = self.channels.iter().flat_map(|(_, files)| files);
        channels.find(|it| it.genesis.hash() == *genesis).map(|it| &*it.config.data)
    }
}

enum Origin {
    Node(StoppedNode),
    Backup(ExtractedBackup),
}

/// The data of one channel in a node or a backup, before a ledger is selected.
struct ChannelData {
    genesis: Genesis,
    node: NodeId,
    member: Option<MemberId>,
    /// The data directory, which holds the ledger.
    data: PathBuf,
    vault: Option<Vault>,
}

/// The node or backup that is exported, and the directory of `--ledger-from`.
pub(super) struct Source {
    origin: Origin,
    ledger_from: Option<StoppedNode>,
}

impl Source {
    /// Locks a node's directory, or extracts a backup within `scratch`.
    pub(super) fn open(
        from: &Path,
        scratch: &Path,
        options: &Options<'_>,
    ) -> anyhow::Result<Source> {
        let ledger_from = options.ledger_from.as_deref().map(StoppedNode::open).transpose();
        let ledger_from =
            ledger_from.context("--ledger-from needs a stopped node or a ledger archive")?;
        if from.is_dir() {
            return Ok(Source { origin: Origin::Node(StoppedNode::open(from)?), ledger_from });
        }
        let with_ledgers = true;
        let backup =
            ExtractedBackup::new(from, options.identity.as_deref(), scratch, with_ledgers)?;
        ensure!(
            backup.description.format > 1,
            "{} has format 1, which holds no private records: export the node's directory, with its vault/ and keys/vault.key",
            from.display()
        );
        Ok(Source { origin: Origin::Backup(backup), ledger_from })
    }

    /// Opens every channel.
    pub(super) fn open_channels(
        &self,
        options: &Options<'_>,
    ) -> anyhow::Result<ByChannel<Channel>> {
        let mut channels: ByChannel<ChannelData> = Vec::new();
        match &self.origin {
            Origin::Node(stopped) => {
                for (name, files) in &stopped.channels {
                    let files = files.as_ref().map_err(|error| anyhow::anyhow!("{error:#}"));
                    channels
                        .push((name.clone(), files.and_then(|it| open_node_channel(it, options))));
                }
            }
            Origin::Backup(backup) => {
                for (saved_channel, location) in backup.channels() {
                    let name = saved_channel.name.clone();
                    let base_name = name.strip_suffix(".left").unwrap_or(&name);
                    ensure!(
                        base_name == MAIN_CHANNEL || is_channel_name(base_name),
                        "the backup has the invalid channel name {name:?}"
                    );
                    let channel = read_genesis(&location.join(GENESIS_FILE)).and_then(|genesis| {
                        Ok(ChannelData {
                            genesis,
                            node: backup.description.node,
                            member: backup.description.member.clone(),
                            data: location.join("data"),
                            vault: open_extracted(saved_channel, &location, options.keys)?,
                        })
                    });
                    channels.push((name, channel));
                }
            }
        }
        if let (Some(ledger_from), Some((name, Ok(first)))) = (&self.ledger_from, channels.first())
        {
            ensure!(
                ledger_from.data_directory(&first.genesis.hash()).is_some(),
                "the directory of --ledger-from belongs to another network, or lacks channel {name}"
            );
        }
        let open = |channel| self.with_ledger(channel, options.unverified);
        Ok(channels.into_iter().map(|(name, channel)| (name, channel.and_then(open))).collect())
    }

    /// Selects the newest ledger of a channel, and determines the node's member.
    fn with_ledger(&self, channel: ChannelData, allow_unverified: bool) -> anyhow::Result<Channel> {
        let genesis = channel.genesis.hash();
        let node = channel.node;
        let mut warnings = Vec::new();
        let other_ledger = self.ledger_from.as_ref().and_then(|it| it.data_directory(&genesis));
        let other_ledger =
            other_ledger.map(|data| newest_ledger(data, &genesis)).transpose()?.flatten();
        if self.ledger_from.is_some() && other_ledger.is_none() {
            warnings.push("the directory of --ledger-from has no ledger of this channel".into());
        }
        let source_ledger = match newest_ledger(&channel.data, &genesis) {
            Err(error) if other_ledger.is_some() || allow_unverified => {
                warnings.push(format!("the source's own ledger cannot be read: {error}"));
                None
            }
            source_ledger => source_ledger
                .context("cannot read the ledger: pass another with --ledger-from DIR")?,
        };
        if let (None, Some((_, as_of))) = (&source_ledger, &other_ledger) {
            let backup_ms = match &self.origin {
                Origin::Backup(backup) => backup.description.created_ms,
                Origin::Node(_) => None,
            };
            if backup_ms.is_none_or(|it| as_of.time_ms < it) {
                warnings.push(
                    "the ledger of --ledger-from may be older than the vault, and then lacks the last corrections and withdrawals"
                        .into(),
                );
            }
        }
        let ledger =
            source_ledger.into_iter().chain(other_ledger).max_by_key(|(_, as_of)| as_of.time_ms);
        ensure!(
            ledger.is_some() || allow_unverified || channel.vault.is_none(),
            "there is no ledger, and only a ledger shows which records are current, withdrawn or erased: pass any member's \
             stopped node or ledger archive with --ledger-from DIR, or pass --unverified"
        );
        let nodes = match &ledger {
            Some((view, _)) => Registry::new(&StatePort(view.clone())).nodes()?,
            None => channel.genesis.nodes,
        };
        let member = nodes.into_iter().find(|it| it.id == node).map(|it| it.member);
        let member = member.or(channel.member).with_context(|| {
            format!("cannot determine the member of node {node}: pass a ledger that lists the node with --ledger-from DIR")
        })?;
        ensure!(
            ledger.is_some() || channel.vault.is_some(),
            "there is neither a vault nor a ledger"
        );
        let ledger = ledger.map(|(view, as_of)| OfflineLedger::new(view).map(|it| (it, as_of)));
        Ok(Channel { genesis, member, vault: channel.vault, ledger: ledger.transpose()?, warnings })
    }
}

fn open_node_channel(files: &ChannelFiles, options: &Options<'_>) -> anyhow::Result<ChannelData> {
    let config = &files.config;
    // Fail early if the directory cannot be listed: `open_read_only` would treat that as a missing
    // vault.
    list_directory(&config.vault)?;
    let vault = match open_with_any_key(&config.vault, options.keys)? {
        None => config.vault_key.open_read_only(&config.vault)?,
        opened => opened,
    };
    let genesis = files.genesis.clone();
    let member = files.member().cloned();
    Ok(ChannelData { genesis, node: config.node, member, data: config.data.clone(), vault })
}

/// Opens the newest ledger in a data directory: either the node's live ledger, or the archived
/// ledger that was restored from a backup.
fn newest_ledger(data: &Path, genesis: &Hash) -> Result<Option<(LedgerView, AsOf)>, StorageError> {
    let mut ledgers = Vec::new();
    for location in [data.to_owned(), data.join(archive::DIRECTORY)] {
        let view = match ChannelDirectory::new(location).ledger_path() {
            Err(StorageError::Missing { .. }) => continue,
            path => archive::read(&path?, genesis)?,
        };
        if let Some(block) = view.head()?.map(|it| it.block) {
            ledgers.push((view, AsOf { height: block.height, time_ms: block.time_ms }));
        }
    }
    Ok(ledgers.into_iter().max_by_key(|(_, as_of)| as_of.time_ms))
}
