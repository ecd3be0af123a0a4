//! A scheduled backup job. It writes a file with a timestamp in its name, verifies the file,
//! records the success in the node's data directory, and removes old backups.

use std::{
    fs,
    path::{Path, PathBuf},
};

use age::{Encryptor, secrecy::ExposeSecret};
use anyhow::{Context, bail, ensure};
use precinto_protocol::hash::tagged;
use precinto_server::{last_backup, node::ChannelFiles, temporary::Temporary};

use super::{
    Description, Recipient, VaultCheck, check, contents::list_directory, create, create_private,
    disk_space, now_ms, retention::BackupName,
};

/// The destination of a new backup.
pub enum Target<'a> {
    /// This file.
    File(&'a Path),
    /// A new file in this directory. The optional value is the number of days to retain. For each
    /// of those days, only the newest backup is kept.
    Directory(&'a Path, Option<usize>),
}

/// The options of one backup run.
pub struct BackupJob<'a> {
    /// The destination of the backup.
    pub target: Target<'a>,
    /// The keys to encrypt to.
    pub recipients: Vec<Recipient>,
    /// Whether to include the ledgers in the backup.
    pub with_ledger: bool,
    /// The directory in which the new backup is temporarily extracted for verification. `None`
    /// skips the verification.
    pub verification_dir: Option<&'a Path>,
}

impl BackupJob<'_> {
    /// Backs up the node in `dir`. Returns the file, its description and warnings.
    ///
    /// # Errors
    /// If the backup cannot be written, or fails its check. Earlier backups are then retained, and
    /// no success is recorded. Missing records are not an error here:
    /// [`SavedChannel::missing_records_warning`](super::SavedChannel::missing_records_warning)
    /// reports them.
    pub fn run(mut self, dir: &Path) -> anyhow::Result<(PathBuf, Description, Vec<String>)> {
        let node = ChannelFiles::read(dir)?;
        let config = &node.config;
        let mut name = BackupName::new(config.node, now_ms()?);
        let mut file = match self.target {
            Target::File(file) => file.to_owned(),
            Target::Directory(parent, _) => {
                ensure!(parent.is_dir(), "the directory {} does not exist", parent.display());
                parent.join(name.file_name())
            }
        };
        let scratch = self.verification_dir.map(|parent| {
            Temporary::directory_in(parent).with_context(|| {
                format!("cannot create a temporary directory in {}", parent.display())
            })
        });
        let scratch = scratch.transpose()?;
        // The file of the secret key that decrypts the backup. The library `age` calls such a key
        // an identity.
        let identity = scratch.as_ref().map(|it| it.path().join("identity"));
        if let Some(identity) = identity.as_ref().filter(|_| !self.recipients.is_empty()) {
            add_one_time_key(&mut self.recipients, identity)?;
        }
        let (description, mut warnings) = create(dir, &file, &self.recipients, self.with_ledger)?;
        if let Some(scratch) = &scratch
            && let Err(error) =
                verify_written_backup(dir, &file, &description, identity.as_deref(), scratch.path())
        {
            // Keep the backup although it failed its check, because its undamaged records are still
            // useful. In a backup directory, it overwrites the previous failed backup, so that
            // repeated failures do not fill the disk.
            let failed_file = match self.target {
                Target::File(_) => file.clone(),
                Target::Directory(parent, _) => {
                    parent.join(format!("node-{}-failed.backup", config.node))
                }
            };
            fs::rename(&file, &failed_file)?;
            return Err(
                error.context(format!("the backup {} failed its check", failed_file.display()))
            );
        }
        let is_complete = description.channels.iter().all(|it| it.missing_records == Some(0));
        let is_complete_and_verified = is_complete && self.with_ledger && scratch.is_some();
        if is_complete_and_verified
            && let Err(error) =
                last_backup::record(&config.data, description.created_ms.unwrap_or_default())
        {
            warnings.push(format!(
                "the node will not know of this backup: cannot write to {}: {error}",
                config.data.display()
            ));
        }
        let Target::Directory(parent, retention_days) = self.target else {
            return Ok((file, description, warnings));
        };
        name.missing_digest = missing_data_digest(&description);
        let final_path = parent.join(name.file_name());
        fs::rename(std::mem::replace(&mut file, final_path), &file)?;
        // Remove old backups only if every vault was compared with its ledger. Without that
        // comparison, `missing_records` is `None`.
        if let Some(days) = retention_days
            .filter(|_| description.channels.iter().all(|it| it.missing_records.is_some()))
        {
            let nodes = node.configuration()?.nodes.into_iter();
            // Retention also applies to the backups of this member's retired nodes.
            let predecessors = nodes.filter(|peer| {
                Some(&peer.member) == description.member.as_ref() && !peer.is_active()
            });
            let nodes = Vec::from_iter(predecessors.map(|peer| peer.id).chain([config.node]));
            let existing_backups = Vec::from_iter(
                list_directory(parent)?
                    .iter()
                    .filter_map(|(file_name, _)| BackupName::parse(file_name)),
            );
            // Keep the last complete and verified backup until a newer backup is complete and
            // verified too. Only such a backup clears the node's `backup-overdue` problem.
            let name_at_verified_time = last_backup::read(&config.data)
                .filter(|_| !is_complete_and_verified)
                .map(|created_ms| BackupName::new(config.node, created_ms));
            let last_verified = name_at_verified_time.and_then(|limit| {
                existing_backups.iter().filter(|old| **old <= limit).max().cloned()
            });
            let obsolete = name.obsolete_backups(existing_backups, &nodes, days);
            for old in obsolete
                .iter()
                .filter(|it| Some(*it) != last_verified.as_ref())
                .map(|it| parent.join(it.file_name()))
            {
                fs::remove_file(&old)
                    .with_context(|| format!("cannot remove the old backup {}", old.display()))?;
            }
        }
        Ok((file, description, warnings))
    }
}

/// Returns a digest that identifies the data that is, or might be, missing from a backup: the
/// member's records, or early blocks. Returns `None` for a complete backup.
fn missing_data_digest(description: &Description) -> Option<String> {
    let mut missing_data = Vec::new();
    for channel in &description.channels {
        let history_from = channel.ledger.as_ref().map_or(0, |it| it.history_from);
        if channel.missing_records != Some(0) || history_from > 0 {
            missing_data.extend(
                [channel.name.as_bytes(), &channel.missing_digest, &history_from.to_be_bytes()]
                    .concat(),
            );
        }
    }
    (!missing_data.is_empty())
        .then(|| hex::encode(&tagged("precinto/backup-lacks", &[&missing_data]).0[..4]))
}

/// Adds a temporary recipient and writes its secret key to `file`. The check needs that key to
/// decrypt the backup, because the other recipients' secret keys are on other machines.
#[expect(deprecated, reason = "age does not mix X25519 keys with post-quantum ones")]
fn add_one_time_key(recipients: &mut Vec<Recipient>, file: &Path) -> anyhow::Result<()> {
    let classic = age::x25519::Identity::generate();
    let public = classic.to_public();
    let all_recipients = recipients
        .iter()
        .map(|it| &**it as &dyn age::Recipient)
        .chain([&public as &dyn age::Recipient]);
    let (secret, public): (_, Recipient) = if Encryptor::with_recipients(all_recipients).is_ok() {
        (classic.to_string(), Box::new(public))
    } else {
        let post_quantum = age::pq::Identity::generate();
        (post_quantum.to_string(), Box::new(post_quantum.to_public()))
    };
    recipients.push(public);
    create_private(file, secret.expose_secret().as_bytes())
}

fn verify_written_backup(
    dir: &Path,
    file: &Path,
    saved: &Description,
    identity: Option<&Path>,
    scratch: &Path,
) -> anyhow::Result<()> {
    let config = ChannelFiles::read(dir)?.config;
    disk_space::check(&config, scratch, saved.channels.iter().map(|it| it.vault_bytes).sum())?;
    let mut keys = Vec::from_iter(config.vault_key.fetch_external_key()?);
    keys.extend(config.secrets.source().fetch()?);
    // Add the keys of the additional channels, which follow the channel `main`.
    for channel in &saved.channels[1..] {
        keys.extend(
            ChannelFiles::read(&config.channels.join(&channel.name))?
                .config
                .vault_key
                .fetch_external_key()?,
        );
    }
    let (reread, vaults) = check(file, identity, &keys, scratch)?;
    ensure!(reread.created_ms == saved.created_ms, "the file was replaced");
    for (channel, vault) in reread.channels.iter().zip(vaults) {
        if let VaultCheck::Unreadable { detail } | VaultCheck::NotChecked { detail } = vault {
            bail!("the private records of channel {} cannot be read: {detail}", channel.name);
        }
    }
    Ok(())
}
