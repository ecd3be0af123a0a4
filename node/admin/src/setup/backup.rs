//! `precinto node backup`: one file with all of a node's data that its peers cannot supply.
//!
//! `contents` selects the files, `archive` writes and reads the current format, and `format1` reads
//! format 1. A backup never has the Raft log or the node's signing keys: a restored node is a new
//! node, and uses a backup's ledger only as a source of blocks.

mod archive;
mod completeness;
pub(crate) mod contents;
mod disk_space;
mod format1;
mod job;
mod ledger;
mod retention;
#[cfg(test)]
mod tests;
pub(crate) mod vaults;

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{Read, Write},
    os::unix::fs::{DirBuilderExt, OpenOptionsExt},
    path::{Component, Path},
};

use anyhow::{Context, ensure};
use precinto_protocol::identity::{MemberId, NodeId};
use precinto_server::{
    files,
    node::ChannelFiles,
    node_config::{CHANNELS_DIRECTORY, MAIN_CHANNEL},
    temporary::{Temporary, with_cleanup_lock},
    vault_copy::BackupLock,
};
use serde::{Deserialize, Serialize};

use self::contents::Contents;
pub use self::{
    archive::{Recipient, parse_recipients},
    job::{BackupJob, Target},
    ledger::{SavedLedger, extract_archive},
    vaults::{VaultCheck, VaultKeys, check},
};
use super::directory::now_ms;

/// Format that this release writes. It reads all earlier formats too.
pub const FORMAT: u32 = 2;

/// The description of a backup. It is stored as the first entry of the archive.
#[derive(Debug, Serialize, Deserialize)]
pub struct Description {
    /// Format of the backup.
    pub format: u32,
    /// The node that was backed up.
    pub node: NodeId,
    /// The member of that node; unknown in backups of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<MemberId>,
    /// Start of the backup, as Unix time in milliseconds; unknown in format 1.
    pub created_ms: Option<u64>,
    /// The channels in the backup: first the one in the node's top-level directory, then the
    /// additional ones. Empty in format 1.
    pub channels: Vec<SavedChannel>,
    /// SHA-256 of the token in each file of `tokens/`, by file name.
    pub tokens: BTreeMap<String, String>,
    /// A description of the key source that encrypts the backup's keys; absent if those keys are
    /// plaintext.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_source: Option<String>,
}

/// One channel of a backup.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, Deserialize)]
pub struct SavedChannel {
    /// Name of the channel.
    pub name: String,
    /// The node's addresses in the channel's registry; empty if the node does not know them.
    pub addresses: Vec<String>,
    /// Size of the vault with its files.
    pub vault_bytes: u64,
    /// Number of files that are attached to records.
    pub vault_files: u64,
    /// Whether the backup has the vault's key.
    pub vault_key: bool,
    /// The ledger, if the backup has it.
    #[serde(default)]
    pub ledger: Option<SavedLedger>,
    /// Number of the member's records that are on the ledger but missing from the vault. Absent if
    /// the vault was not compared with the ledger.
    #[serde(default)]
    pub missing_records: Option<u64>,
    /// Digest of the missing records' commitments. It is not stored in the backup.
    #[serde(skip)]
    missing_digest: [u8; 32],
}

impl SavedChannel {
    /// Returns a warning if the backup lacks some of the member's own records.
    pub fn missing_records_warning(&self) -> Option<String> {
        let count = self.missing_records.filter(|it| *it > 0)?;
        Some(format!(
            "the backup LACKS own records that the ledger of channel {} lists: {count}",
            self.name
        ))
    }
}

/// Writes a backup of the node in `dir`, running or not, to the new file `to`. Returns the
/// description and warnings.
///
/// # Errors
/// If `to` exists, or anything cannot be read or written. No file is left then.
pub fn create(
    dir: &Path,
    to: &Path,
    recipients: &[Recipient],
    with_ledger: bool,
) -> anyhow::Result<(Description, Vec<String>)> {
    ensure!(!to.exists(), "{} already exists: a backup is never overwritten", to.display());
    let main = ChannelFiles::read(dir)?;
    let node = main.config.node;
    let created_ms = Some(now_ms()?);
    let scratch = Temporary::directory_beside(to)
        .with_context(|| format!("cannot create {}", to.display()))?;
    let mut contents = Contents::default();
    let additional_channels = contents.additional_channels(&main.config)?;
    let mut channel_dirs = vec![(channel_name(dir), dir.to_owned(), String::new())];
    for name in additional_channels {
        let channel_dir = main.config.channels.join(&name);
        let prefix = format!("{CHANNELS_DIRECTORY}/{name}/");
        channel_dirs.push((name, channel_dir, prefix));
    }
    let mut channels = Vec::new();
    // Keeps each channel's snapshots and backup lock alive until the archive is written.
    let mut snapshot_guards = Vec::new();
    for (name, channel_dir, prefix) in channel_dirs {
        let error_context = format!("failed to back up channel {name}");
        let mut add_channel = || {
            let files = ChannelFiles::read(&channel_dir)?;
            let lock = BackupLock::take(&channel_dir)?;
            // The first ledger snapshot serves only to check that the vault is complete. Take it
            // before the vault snapshot, so that a newly filed record cannot look missing from the
            // vault.
            let earlier_ledger = lock.stable_ledger(&files.config.data);
            let vault_snapshot = lock.stable_vault(&files.config.vault)?;
            contents.add_configuration(&channel_dir, &files, &prefix)?;
            let mut saved_channel = contents.add_vault(&name, &files, &vault_snapshot, &prefix)?;
            let later_ledger = || lock.stable_ledger(&files.config.data);
            let count_missing =
                |it| completeness::count_missing_records(&files, it, &vault_snapshot, later_ledger);
            match earlier_ledger.and_then(count_missing) {
                Ok((count, digest)) => (saved_channel.missing_records, saved_channel.missing_digest) = (Some(count), digest),
                Err(error) => contents.warnings.push(format!(
                    "the backup may lack own records of channel {name}, so it replaces no earlier one: cannot compare the \
                     vault with the ledger: {error:#}"
                )),
            }
            // The second ledger snapshot goes into the backup. Take it after the vault snapshot, so
            // that this ledger has the commitment of every notarized record in the vault.
            let ledger = with_ledger.then(|| lock.stable_ledger(&files.config.data)).transpose()?;
            if let Some(directory) = ledger.as_ref().and_then(|it| it.directory.as_ref()) {
                saved_channel.ledger =
                    Some(contents.add_ledger(&name, &files, directory, &prefix)?);
            }
            anyhow::Ok((saved_channel, (ledger, vault_snapshot, lock)))
        };
        let (saved_channel, guards) = add_channel().context(error_context)?;
        channels.push(saved_channel);
        snapshot_guards.push(guards);
    }
    contents.add_modules(&main.config)?;
    contents.add_audit_trail(&main.config)?;
    let tokens = contents::token_digests(dir)?;
    let registered_node = main.configuration()?.nodes.into_iter().find(|it| it.id == node);
    let member = registered_node.map(|it| it.member).or(main.member().cloned());
    let secrets = &main.config.secrets;
    for file in main.config.unencrypted_secret_files() {
        contents
            .warnings
            .push(format!("{} is a plaintext key, which the backup may contain", file.display()));
    }
    let key_source = secrets.encrypts().then(|| secrets.source().setting().to_string());
    let description =
        Description { format: FORMAT, node, member, created_ms, channels, tokens, key_source };
    disk_space::check(&main.config, scratch.path(), contents.total_bytes()?)?;
    let temp_path = scratch.path().join("backup");
    let file = open_new_private_file(&temp_path)?;
    let write_result = archive::write(&file, &description, &contents.items, recipients)
        .and_then(|()| publish(&file, &temp_path, to));
    drop(snapshot_guards);
    write_result.with_context(|| format!("failed to write {}", to.display()))?;
    Ok((description, contents.warnings))
}

/// Syncs the finished backup, and gives it its final name `to`.
fn publish(file: &File, temp_path: &Path, to: &Path) -> anyhow::Result<()> {
    file.sync_all()?;
    // Prefer a hard link, which unlike a rename never replaces a file. Fall back to a rename,
    // because some file systems have no hard links.
    if fs::hard_link(temp_path, to).is_err() {
        ensure!(!to.exists(), "the file was created by another process meanwhile");
        fs::rename(temp_path, to)?;
    }
    Ok(files::sync_parent(to)?)
}

/// Extracts a backup of any format into the directory `to`, or only checks it if `to` is `None`.
/// Before anything is written, `accept` receives the description and can reject the backup.
pub(super) fn unpack(
    file: &Path,
    identity: Option<&Path>,
    to: Option<&Path>,
    accept: impl FnOnce(&Description) -> anyhow::Result<()>,
) -> anyhow::Result<Description> {
    match Kind::detect(file).with_context(|| format!("cannot read {}", file.display()))? {
        Kind::Format1 | Kind::Other => format1::unpack(file, to, accept),
        kind => archive::read(file, kind == Kind::Encrypted, identity, &|_| to, accept)
            .with_context(|| format!("failed to read the backup {}", file.display())),
    }
}

/// Type of a file, by its first bytes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Encrypted,
    Archive,
    Format1,
    Other,
}

impl Kind {
    fn detect(file: &Path) -> std::io::Result<Kind> {
        let mut start = Vec::new();
        File::open(file)?.take(36).read_to_end(&mut start)?;
        Ok(match start.as_slice() {
            bytes if bytes.starts_with(b"age-encryption.org/") => Kind::Encrypted,
            bytes if bytes.starts_with(b"backup.json\0") => Kind::Archive,
            // A CBOR array of a digest and a long byte string.
            [0x82, 0x58, 0x20, .., 0x59 | 0x5a] => Kind::Format1,
            _ => Kind::Other,
        })
    }
}

/// Returns the name of the channel whose directory is `dir`.
pub(crate) fn channel_name(dir: &Path) -> String {
    let is_additional = dir.parent().is_some_and(|it| it.ends_with(CHANNELS_DIRECTORY));
    let name = dir.file_name().and_then(|it| it.to_str()).filter(|_| is_additional);
    name.unwrap_or(MAIN_CHANNEL).to_owned()
}

/// Whether a path stays below the directory to which it is joined.
fn is_safe_relative_path(path: &str) -> bool {
    !path.is_empty() && Path::new(path).components().all(|it| matches!(it, Component::Normal(_)))
}

/// Creates a file at the relative path `name` under `dir`, together with any missing parent
/// directories.
pub(crate) fn create_below(dir: &Path, name: &str) -> anyhow::Result<File> {
    ensure!(
        is_safe_relative_path(name),
        "the backup contains a path outside the node's directory: {name:?}"
    );
    let path = dir.join(name);
    create_private_directory(path.parent().expect("a file is in a directory"))?;
    open_new_private_file(&path)
}

/// Creates a directory that only its owner can access. An existing directory is left unchanged.
pub(super) fn create_private_directory(path: &Path) -> anyhow::Result<()> {
    with_cleanup_lock(|| fs::DirBuilder::new().recursive(true).mode(0o700).create(path))?;
    Ok(())
}

fn open_new_private_file(path: &Path) -> anyhow::Result<File> {
    let created = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    created.with_context(|| format!("cannot create {}", path.display()))
}

/// Writes a new file that only its owner can read.
pub fn create_private(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut file = open_new_private_file(path)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(())
}
