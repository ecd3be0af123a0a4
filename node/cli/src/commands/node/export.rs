//! `precinto node export`.

use std::{collections::BTreeMap, path::PathBuf};

use clap::Args;
use precinto_admin::export::{self, ChannelReport, Options};

use super::backup::VaultKeyArgs;
use crate::{exit::Failure, output};

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Directory of a stopped node, or a file created by `node backup`
    source: PathBuf,
    /// Directory to create (mode 0700); it contains the private records, unencrypted
    #[arg(long = "output", short = 'o', alias = "to", value_name = "DIR")]
    to: PathBuf,
    /// File with the age secret key that decrypts the backup
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    keys: VaultKeyArgs,
    /// Read the ledger from this stopped node or ledger archive, which may belong to any member;
    /// use this if the source has no ledger, or an outdated one
    #[arg(long, value_name = "DIR")]
    ledger_from: Option<PathBuf>,
    /// Export even without a ledger. Withdrawn records then cannot be distinguished from current
    /// records
    #[arg(long)]
    unverified: bool,
}

/// Exports the member's records.
pub fn run(args: ExportArgs, json: bool) -> anyhow::Result<()> {
    let ExportArgs { source, to, identity, keys, ledger_from, unverified } = args;
    let options = Options { identity, keys: &keys.read()?, ledger_from, unverified };
    let report = export::export(&source, &to, &options)?;
    let to = to.display();
    let channels: String = report.channels.iter().map(summary).collect();
    output::result(
        json,
        &report,
        format_args!(
            "{channels}Wrote {to}, unencrypted. Another network imports it with `table publish`, `record attach` and \
             `record file`: see docs/operating/RECOVERY.md"
        ),
    );
    let mut causes = Vec::new();
    for ChannelReport { name, warnings, problems, problem_count, .. } in &report.channels {
        for (label, texts) in [("warning", warnings), ("problem", problems)] {
            for text in texts.iter().filter(|_| !json) {
                output::notice(format_args!("{label}: channel {name}: {}", output::plain(text)));
            }
        }
        if *problem_count > 0 {
            causes.push(format!("problems in {to}/{name}/problems.txt: {problem_count}"));
        }
    }
    if report.complete {
        return Ok(());
    }
    causes.extend(
        report.failed.iter().map(|(name, error)| format!("channel {name} is missing: {error}")),
    );
    let message = output::plain(&format!("the export is incomplete: {}", causes.join("; ")));
    let hint =
        "everything else was exported; another node or backup of the member may have the rest";
    Err(Failure::failed("export-incomplete", message, hint).into())
}

fn summary(channel: &ChannelReport) -> String {
    let ChannelReport { name, member, files, tables, .. } = channel;
    let describe_counts = |counts: &BTreeMap<&str, u64>| {
        let parts: Vec<_> = counts.iter().map(|(name, count)| format!("{count} {name}")).collect();
        if parts.is_empty() { "none".into() } else { parts.join(", ") }
    };
    let state = channel.ledger.map_or("UNVERIFIED, without a ledger".into(), |ledger| {
        format!("as of block {} ({} UTC)", ledger.height, output::time(ledger.time_ms))
    });
    format!(
        "Channel {name}, member {}, {state}:\n  records: {}\n  files: {files}; versions of tables: {tables}\n  index: {}\n",
        output::plain(member),
        describe_counts(&channel.records),
        describe_counts(&channel.statuses)
    )
}
