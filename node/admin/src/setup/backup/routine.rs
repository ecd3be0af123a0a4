//! A backup as a timer runs it: named by its time, read back, recorded for the node, and followed
//! by the removal of old ones.

use std::{
    fs,
    path::{Path, PathBuf},
};

use age::{Encryptor, secrecy::ExposeSecret};
use anyhow::{Context, bail, ensure};
use precinto_protocol::hash::tagged;
use precinto_server::{last_backup, node::ChannelFiles, temporary::Temporary};

use super::{
    Description, Recipient, VaultCheck, check, contents::list, create, create_private, now_ms,
    retention::Name, room,
};

/// The place of a new backup.
pub enum Target<'a> {
    /// This file.
    File(&'a Path),
    /// A file in this directory, which then keeps the newest backup of each of this many days.
    Directory(&'a Path, Option<usize>),
}

/// The steps of one backup.
pub struct Routine<'a> {
    /// The place of the backup.
    pub target: Target<'a>,
    /// The keys to encrypt to.
    pub recipients: Vec<Recipient>,
    /// Whether the backup has the ledgers.
    pub with_ledger: bool,
    /// The temporary space for reading the backup back; `None` omits that check.
    pub check_in: Option<&'a Path>,
}

impl Routine<'_> {
    /// Backs up the node in `dir`. Returns the file, its description and warnings.
    ///
    /// # Errors
    /// If the backup cannot be written, or fails its check. Earlier backups then stay, and the node
    /// counts none. A backup that lacks own records is no error here:
    /// [`SavedChannel::shortfall`](super::SavedChannel::shortfall) tells.
    pub fn run(mut self, dir: &Path) -> anyhow::Result<(PathBuf, Description, Vec<String>)> {
        let node = ChannelFiles::read(dir)?;
        let config = &node.config;
        let mut name = Name::new(config.node, now_ms()?);
        let mut file = match self.target {
            Target::File(file) => file.to_owned(),
            Target::Directory(parent, _) => {
                ensure!(parent.is_dir(), "the directory {} does not exist", parent.display());
                parent.join(name.file())
            }
        };
        let scratch = self.check_in.map(|it| {
            Temporary::directory_in(it)
                .with_context(|| format!("cannot create a temporary directory in {}", it.display()))
        });
        let scratch = scratch.transpose()?;
        let identity = scratch.as_ref().map(|it| it.path().join("identity"));
        if let Some(identity) = identity.as_ref().filter(|_| !self.recipients.is_empty()) {
            add_one_time_key(&mut self.recipients, identity)?;
        }
        let (saved, mut warnings) = create(dir, &file, &self.recipients, self.with_ledger)?;
        if let Some(scratch) = &scratch
            && let Err(error) = read_back(dir, &file, &saved, identity.as_deref(), scratch.path())
        {
            // A backup with one damaged record is still worth having, but a series of them would
            // fill the disk.
            let kept = match self.target {
                Target::File(_) => file.clone(),
                Target::Directory(parent, _) => {
                    parent.join(format!("node-{}-failed.backup", config.node))
                }
            };
            fs::rename(&file, &kept)?;
            return Err(error.context(format!("the backup {} failed its check", kept.display())));
        }
        let is_complete = saved.channels.iter().all(|it| it.missing_records == Some(0));
        let counts = is_complete && self.with_ledger && scratch.is_some();
        if counts
            && let Err(error) =
                last_backup::record(&config.data, saved.created_ms.unwrap_or_default())
        {
            warnings.push(format!(
                "the node will not know of this backup: cannot write to {}: {error}",
                config.data.display()
            ));
        }
        let Target::Directory(parent, keep) = self.target else {
            return Ok((file, saved, warnings));
        };
        name.lacking = lacking(&saved);
        let named = parent.join(name.file());
        fs::rename(std::mem::replace(&mut file, named), &file)?;
        if let Some(days) =
            keep.filter(|_| saved.channels.iter().all(|it| it.missing_records.is_some()))
        {
            let nodes = node.configuration()?.nodes.into_iter();
            let predecessors =
                nodes.filter(|it| Some(&it.member) == saved.member.as_ref() && !it.is_active());
            let nodes = Vec::from_iter(predecessors.map(|it| it.id).chain([config.node]));
            let others = Vec::from_iter(list(parent)?.iter().filter_map(|it| Name::parse(&it.0)));
            // The backup that ended `backup-overdue` stays until another one does.
            let counted = last_backup::read(&config.data)
                .filter(|_| !counts)
                .map(|it| Name::new(config.node, it));
            let counted =
                counted.and_then(|it| others.iter().filter(|old| **old <= it).max().cloned());
            let replaced = name.replaces(others, &nodes, days);
            for old in replaced
                .iter()
                .filter(|it| Some(*it) != counted.as_ref())
                .map(|it| parent.join(it.file()))
            {
                fs::remove_file(&old)
                    .with_context(|| format!("cannot remove the old backup {}", old.display()))?;
            }
        }
        Ok((file, saved, warnings))
    }
}

/// Returns a digest of the own records and the earlier blocks that a backup lacks or may lack;
/// `None` if it lacks neither.
fn lacking(saved: &Description) -> Option<String> {
    let mut lacks = Vec::new();
    for channel in &saved.channels {
        let history_from = channel.ledger.as_ref().map_or(0, |it| it.history_from);
        if channel.missing_records != Some(0) || history_from > 0 {
            lacks.extend(
                [channel.name.as_bytes(), &channel.missing_digest, &history_from.to_be_bytes()]
                    .concat(),
            );
        }
    }
    (!lacks.is_empty()).then(|| hex::encode(&tagged("precinto/backup-lacks", &[&lacks]).0[..4]))
}

/// Lets the check decrypt the backup, although the recipients' secret keys are on other machines.
#[expect(deprecated, reason = "age does not mix X25519 keys with post-quantum ones")]
fn add_one_time_key(recipients: &mut Vec<Recipient>, file: &Path) -> anyhow::Result<()> {
    let classic = age::x25519::Identity::generate();
    let public = classic.to_public();
    let all = recipients
        .iter()
        .map(|it| &**it as &dyn age::Recipient)
        .chain([&public as &dyn age::Recipient]);
    let (secret, public): (_, Recipient) = if Encryptor::with_recipients(all).is_ok() {
        (classic.to_string(), Box::new(public))
    } else {
        let modern = age::pq::Identity::generate();
        (modern.to_string(), Box::new(modern.to_public()))
    };
    recipients.push(public);
    create_private(file, secret.expose_secret().as_bytes())
}

fn read_back(
    dir: &Path,
    file: &Path,
    saved: &Description,
    identity: Option<&Path>,
    scratch: &Path,
) -> anyhow::Result<()> {
    let config = ChannelFiles::read(dir)?.config;
    room::check(&config, scratch, saved.channels.iter().map(|it| it.vault_bytes).sum())?;
    let mut keys = Vec::from_iter(config.vault_key.external()?);
    keys.extend(config.secrets.source().fetch()?);
    for channel in &saved.channels[1..] {
        keys.extend(
            ChannelFiles::read(&config.channels.join(&channel.name))?
                .config
                .vault_key
                .external()?,
        );
    }
    let (read, vaults) = check(file, identity, &keys, scratch)?;
    ensure!(read.created_ms == saved.created_ms, "the file was replaced");
    for (channel, vault) in read.channels.iter().zip(vaults) {
        if let VaultCheck::Unreadable { detail } | VaultCheck::NotChecked { detail } = vault {
            bail!("the private records of channel {} cannot be read: {detail}", channel.name);
        }
    }
    Ok(())
}
