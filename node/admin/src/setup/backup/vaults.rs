//! The vaults of a backup: extraction into a temporary directory, and the check that they can be
//! read.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use precinto_exchange::{Vault, VaultError};
use precinto_member::FileKey;
use precinto_server::{
    genesis::GENESIS_FILE,
    key_source::KeySource,
    keyfile,
    node_config::{CHANNELS_DIRECTORY, NODE_FILE, VAULT_DIRECTORY, read_layered_settings},
    temporary::Temporary,
};
use serde::Serialize;
use zeroize::Zeroizing;

use super::{Description, Kind, SavedChannel, archive, format1};

/// Keys that the user specified. Each is tried as a vault's key, and as the key that decrypts the
/// vault's key file.
pub type VaultKeys = [Zeroizing<[u8; 32]>];

/// Maximum number of defects that a check describes for one vault.
const MAX_DESCRIBED_DEFECTS: usize = 5;

/// The vault's key is held outside the backup, and was not supplied.
#[derive(Debug, thiserror::Error)]
#[error(
    "its key comes from {0}: pass the key that was in use when the backup was made with --key-source SOURCE"
)]
struct ExternalKeyMissing(KeySource);

/// Whether the private records of one channel of a backup can be read.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "kebab-case")]
pub enum VaultCheck {
    /// Every document and file decrypts, and matches its commitment or digest.
    Readable {
        /// Number of record versions in the vault, including those received from other members.
        documents: usize,
    },
    /// The key is wrong or lost, or the vault is damaged.
    Unreadable {
        /// The cause.
        detail: String,
    },
    /// The key is held outside the backup, and was not supplied.
    NotChecked {
        /// The source of the key.
        detail: String,
    },
}

/// Reads a whole backup, checks its digests, and reads each channel's vault in a temporary
/// directory within `scratch`.
///
/// # Errors
/// If the backup is damaged, `identity` does not decrypt it, or `scratch` is full.
pub fn check(
    file: &Path,
    identity: Option<&Path>,
    keys: &VaultKeys,
    scratch: &Path,
) -> anyhow::Result<(Description, Vec<VaultCheck>)> {
    let extracted = ExtractedBackup::new(file, identity, scratch, false)?;
    let check = |(saved, channel_dir): (&SavedChannel, PathBuf)| {
        let vault = open_extracted(saved, &channel_dir, keys);
        match vault.and_then(|it| it.as_ref().map_or(Ok(0), verify_and_count_documents)) {
            Ok(documents) => VaultCheck::Readable { documents },
            Err(error) if error.is::<ExternalKeyMissing>() => {
                VaultCheck::NotChecked { detail: error.to_string() }
            }
            Err(error) => VaultCheck::Unreadable { detail: format!("{error:#}") },
        }
    };
    let checks = extracted.channels().map(check).collect();
    Ok((extracted.description, checks))
}

fn verify_and_count_documents(vault: &Vault) -> anyhow::Result<usize> {
    let mut defect_count = 0;
    let mut descriptions = Vec::new();
    vault.check(|defect| {
        defect_count += 1;
        descriptions.extend((defect_count <= MAX_DESCRIBED_DEFECTS).then_some(defect.detail));
    });
    ensure!(
        defect_count == 0,
        "defects in the vault: {defect_count} ({})",
        descriptions.join("; ")
    );
    Ok(vault.commitments().count())
}

/// A temporary directory with the vaults and vault keys from a verified backup. It has the layout
/// of a node's directory.
pub(crate) struct ExtractedBackup {
    pub(crate) description: Description,
    directory: Temporary,
}

impl ExtractedBackup {
    pub(crate) fn new(
        file: &Path,
        identity: Option<&Path>,
        scratch: &Path,
        with_ledgers: bool,
    ) -> anyhow::Result<ExtractedBackup> {
        let name = file.display();
        let scratch_name = scratch.display();
        let kind = Kind::detect(file).with_context(|| format!("cannot read {name}"))?;
        let directory = Temporary::directory_in(scratch)
            .with_context(|| format!("cannot create a temporary directory in {scratch_name}"))?;
        let destination = |name: &str| {
            let parts: Vec<&str> = name.split('/').collect();
            // Strip the prefix `channels/NAME/`, if the path has one.
            let ([CHANNELS_DIRECTORY, _, relative_path @ ..] | relative_path) = parts.as_slice();
            let is_needed = match relative_path {
                [GENESIS_FILE | NODE_FILE] | [VAULT_DIRECTORY, ..] | ["keys", "vault.key"] => true,
                ["data", ..] => with_ledgers,
                _ => false,
            };
            is_needed.then_some(directory.path())
        };
        let description = match kind {
            // A backup of format 1 has no vault, so only its description is needed.
            Kind::Format1 | Kind::Other => format1::unpack(file, None, |_| Ok(()))?,
            kind => {
                archive::read(file, kind == Kind::Encrypted, identity, &destination, |_| Ok(()))
                    .with_context(|| {
                        format!("failed to read the backup {name} into {scratch_name}")
                    })?
            }
        };
        Ok(ExtractedBackup { description, directory })
    }

    /// Returns each channel with its directory.
    pub(crate) fn channels(&self) -> impl Iterator<Item = (&SavedChannel, PathBuf)> {
        let root = self.directory.path();
        self.description.channels.iter().enumerate().map(move |(index, saved)| match index {
            0 => (saved, root.to_owned()),
            _ => (saved, root.join(CHANNELS_DIRECTORY).join(&saved.name)),
        })
    }
}

/// Opens the vault in `directory` read-only with the first key that fits. Returns `None` if no key
/// does.
pub(crate) fn open_with_any_key(
    directory: &Path,
    keys: &VaultKeys,
) -> Result<Option<Vault>, VaultError> {
    let mut attempts = keys.iter().map(|key| Vault::open_read_only(directory, key));
    attempts.find(|it| !matches!(it, Err(VaultError::WrongKey))).unwrap_or(Ok(None))
}

/// Opens the vault of an extracted channel. Returns `None` if the node had no vault yet.
///
/// If the backup's `node.toml` specifies a program as its key source, that program is never run,
/// because the backup may come from anybody.
pub(crate) fn open_extracted(
    saved: &SavedChannel,
    channel_dir: &Path,
    keys: &VaultKeys,
) -> anyhow::Result<Option<Vault>> {
    let directory = channel_dir.join(VAULT_DIRECTORY);
    if !directory.exists() {
        ensure!(saved.vault_bytes == 0, "the vault is missing from the backup");
        return Ok(None);
    }
    if let Some(vault) = open_with_any_key(&directory, keys)? {
        return Ok(Some(vault));
    }
    let settings = read_layered_settings(&channel_dir.join(NODE_FILE))
        .context("cannot read the backup's node.toml")?;
    let read_key_source = |name| {
        settings.text(name).unwrap_or_default().parse::<KeySource>().map_err(anyhow::Error::msg)
    };
    let file = channel_dir.join("keys/vault.key");
    let key_file_text = file.exists().then(|| keyfile::read_text(&file)).transpose()?;
    // The external key source supplies either the key that decrypts `vault.key`, or the vault key
    // itself.
    let source = read_key_source(if key_file_text.is_some() { "key_source" } else { "vault.key" })?;
    let mut external_keys = keys.to_vec();
    // A user who specifies the node's encryption key might be testing a copy of it. The variable
    // must not open the key file in place of a wrong copy.
    let is_key_specified = key_file_text.is_some() && !keys.is_empty();
    if !is_key_specified
        && matches!(&source, KeySource::Variable(name) if std::env::var_os(name).is_some())
    {
        external_keys.extend(source.fetch()?);
    }
    let candidates = match &key_file_text {
        Some(key_file_text) => {
            let file_keys = external_keys.iter().map(|it| Some(FileKey::new(it))).chain([None]);
            let texts = file_keys
                .filter_map(|it| FileKey::decrypt_if_encrypted(it.as_ref(), key_file_text).ok());
            texts.map(|it| keyfile::parse(&it)).collect::<anyhow::Result<_>>()?
        }
        None => external_keys.clone(),
    };
    if let Some(vault) = open_with_any_key(&directory, &candidates)? {
        return Ok(Some(vault));
    }
    ensure!(keys.is_empty(), "none of the specified keys opens the vault");
    ensure!(external_keys.is_empty(), "the key from {source} does not open the vault");
    ensure!(
        source != KeySource::File,
        "the vault key is missing from the backup, or does not open the vault"
    );
    Err(ExternalKeyMissing(source).into())
}
