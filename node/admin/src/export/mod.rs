//! `precinto node export`: a member's own records and files in plaintext, from a stopped node or a
//! backup.
//!
//! `source` opens each channel's vault and ledger read-only, `selection` determines the status of
//! each document, and `output` writes one document or chunk at a time. Only a ledger shows which
//! documents are current. docs/reference/NODES.md has the layout.

mod output;
mod selection;
mod source;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use serde::Serialize;

use self::{output::Output, source::Source};
use crate::setup::{
    backup::{VaultKeys, create_private},
    successor,
};

/// Options of an export.
#[derive(Default)]
pub struct Options<'a> {
    /// File with the private key (an `age` identity) that decrypts a backup.
    pub identity: Option<PathBuf>,
    /// Vault keys that the user supplied. They are tried before the vault key of the node or
    /// backup.
    pub keys: &'a VaultKeys,
    /// The directory of a stopped node or of a ledger archive. For each channel, the export uses
    /// this directory's ledger if it is newer than the source's.
    pub ledger_from: Option<PathBuf>,
    /// Whether to export a channel even if no ledger is available.
    pub unverified: bool,
}

/// The result of an export, also written to `export.json`.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Version of the layout.
    pub format: u32,
    /// Whether every channel was exported without a problem.
    pub complete: bool,
    /// The exported channels.
    pub channels: Vec<ChannelReport>,
    /// Maps the name of each channel that could not be exported to the error message.
    pub failed: BTreeMap<String, String>,
}

/// The export of one channel.
#[derive(Debug, Default, Serialize)]
pub struct ChannelReport {
    /// Name of the channel and of its directory.
    pub name: String,
    /// Hash of the channel's genesis.
    pub genesis: String,
    /// Owner of the records.
    pub member: String,
    /// The block at which the statuses were determined; `None` without a ledger.
    pub ledger: Option<AsOf>,
    /// Number of current or unverified records, by type.
    pub records: BTreeMap<&'static str, u64>,
    /// Number of lines in `index.jsonl`, by status.
    pub statuses: BTreeMap<&'static str, u64>,
    /// Number of files that were written.
    pub files: u64,
    /// Number of published versions of tables.
    pub tables: u64,
    /// Number of lines of `problems.txt`.
    pub problem_count: u64,
    /// The first few lines of `problems.txt`.
    pub problems: Vec<String>,
    /// Warnings for the user about the limitations of this export.
    pub warnings: Vec<String>,
}

/// The newest block of a ledger.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct AsOf {
    /// The block's height.
    pub height: u64,
    /// The block's time, as Unix time in milliseconds.
    pub time_ms: u64,
}

/// Exports the node directory or backup file `from` into the new directory `to`. The report lists
/// any data that could not be read.
///
/// # Errors
/// If no channel can be opened, a ledger is damaged, or `to` cannot be written. A failed export
/// leaves no files behind.
pub fn export(from: &Path, to: &Path, options: &Options<'_>) -> anyhow::Result<Report> {
    let canonical_source =
        from.canonicalize().with_context(|| format!("cannot read {}", from.display()))?;
    let existing_ancestor =
        std::path::absolute(to)?.ancestors().find_map(|it| it.canonicalize().ok());
    ensure!(
        !existing_ancestor.is_some_and(|it| it.starts_with(&canonical_source)),
        "{} is inside the node's directory, so backups would include the plaintext: specify another directory",
        to.display()
    );
    successor::create_dir_atomically(to, |staging_dir| {
        let source = Source::open(from, staging_dir, options)?;
        let mut channels = Vec::new();
        let mut failed = BTreeMap::new();
        for (name, channel) in source.open_channels(options)? {
            match channel {
                Ok(channel) => {
                    let report = Output::create(staging_dir, &name)
                        .and_then(|output| selection::export(&channel, output));
                    channels
                        .push(report.with_context(|| format!("failed to export channel {name}"))?);
                }
                Err(error) => drop(failed.insert(name, format!("{error:#}"))),
            }
        }
        let reasons: Vec<_> =
            failed.iter().map(|(name, error)| format!("channel {name}: {error}")).collect();
        ensure!(!channels.is_empty(), "nothing was exported: {}", reasons.join("; "));
        let complete = failed.is_empty() && channels.iter().all(|it| it.problem_count == 0);
        let report = Report { format: 1, complete, channels, failed };
        create_private(&staging_dir.join("export.json"), &serde_json::to_vec_pretty(&report)?)?;
        Ok(report)
    })
}
