//! `precinto fsck`: checks and repairs the data of a stopped node.

mod report;

use std::{
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

use clap::Args;
use precinto_admin::fsck::{Report, StoppedNode};
use precinto_storage::{StorageError, verify::Severity};

use self::report::Checked;
use crate::{
    exit::{Failure, ProblemsFound},
    output,
};

/// Arguments of `precinto fsck`.
#[derive(Debug, Args)]
pub struct FsckArgs {
    /// Node directory (contains node.toml); the node must be stopped. The check includes the node's
    /// additional channels
    node_dir: PathBuf,
    /// Also re-execute every block, and compare all results with the stored data
    #[arg(long)]
    replay: bool,
    /// Rebuild a damaged ledger from its blocks, or accept the data loss in a vault whose
    /// write-ahead log is damaged; asks for confirmation first
    #[arg(long)]
    repair: bool,
    /// Repair without asking for confirmation
    #[arg(long, requires = "repair")]
    yes: bool,
}

/// Checks the data of each of the node's channels, and repairs it with `--repair`. The exit code is
/// 0 if no damage remains, 1 if damage remains, and 2 if the data could not be checked.
pub fn run(args: &FsckArgs, json: bool) -> anyhow::Result<()> {
    let mut checked = Vec::new();
    let result = check_channels(args, json, &mut checked);
    if json {
        report::print_json(&checked, result.is_ok());
    } else if result.is_ok() {
        report::print_summary(&checked);
    }
    result?;
    if checked.iter().any(|it| it.report.highest_severity().is_some()) {
        return Err(ProblemsFound.into());
    }
    checked.iter().try_for_each(|it| ensure_complete(&it.report))
}

/// Adds the newest report of each channel to `checked`. Stops at a channel that cannot be checked
/// or repaired.
fn check_channels(args: &FsckArgs, json: bool, checked: &mut Vec<Checked>) -> anyhow::Result<()> {
    let node = StoppedNode::new(&args.node_dir).map_err(not_checked_error)?;
    check_channel(args, None, &args.node_dir, json, checked)?;
    for (name, dir) in node.additional_channels().map_err(not_checked_error)? {
        check_channel(args, Some(&name), &dir, json, checked)
            .map_err(|error| error.context(format!("channel {name}")))?;
    }
    Ok(())
}

fn check_channel(
    args: &FsckArgs,
    channel: Option<&str>,
    dir: &Path,
    json: bool,
    checked: &mut Vec<Checked>,
) -> anyhow::Result<()> {
    let node = StoppedNode::new(dir).map_err(not_checked_error)?;
    let _turn = node.wait_for_turn().map_err(not_checked_error)?;
    let examine = |damaged_ledger| {
        let report = node.examine(args.replay).map_err(not_checked_error)?;
        let result = Checked { channel: channel.map(str::to_owned), report, damaged_ledger };
        if !json {
            report::print_tables(&result);
        }
        anyhow::Ok(result)
    };
    let before = examine(None)?;
    let worst_severity = before.report.highest_severity();
    let position = checked.len();
    checked.push(before);
    let Some(worst_severity) = worst_severity.filter(|_| args.repair) else { return Ok(()) };
    let damaged_ledger = repair(args, &node, dir, worst_severity)?;
    if !json {
        output::line(format_args!("The repair is complete. The result of a second check follows."));
    }
    checked[position] = examine(damaged_ledger)?;
    Ok(())
}

/// Fails if the vault or a requested replay was not checked.
fn ensure_complete(report: &Report) -> anyhow::Result<()> {
    let (message, hint) = match (&report.vault_skip_reason, report.replay_skip_reason()) {
        (Some(reason), _) => (
            format!("failed to check the vault: {reason}"),
            "run fsck with the variable or the credential from which the node gets its key",
        ),
        (None, Some(reason)) => (
            format!("failed to replay the blocks: {reason}"),
            "start the node, wait until it has fetched the whole history, and run fsck again",
        ),
        (None, None) => return Ok(()),
    };
    Err(Failure::usage("not-checked", message, hint).into())
}

/// Asks for confirmation, and repairs the damage if that is safe. If the ledger was rebuilt,
/// returns the path to which the damaged ledger was moved.
fn repair(
    args: &FsckArgs,
    node: &StoppedNode,
    dir: &Path,
    worst_severity: Severity,
) -> anyhow::Result<Option<PathBuf>> {
    if worst_severity == Severity::Unrecoverable {
        return Err(not_repairable_error(
            args,
            "the Raft log or the record of what this node signed is damaged".into(),
        ));
    }
    confirm(args, dir, worst_severity)?;
    if worst_severity == Severity::Vault {
        let hint = "no record was changed. Restore the vault from a backup. If the vault still opens, you can instead file \
                    the missing records and attach the missing files again";
        let to_failure = |error| Failure::failed("not-repairable", format!("{error:#}"), hint);
        return Ok(node.repair_vault().map(|()| None).map_err(to_failure)?);
    }
    let repair_result = match worst_severity {
        Severity::Derived => node.reindex().map(|()| None),
        _ => node.repair().map(Some),
    };
    repair_result.map_err(|error| not_repairable_error(args, format!("{error:#}")))
}

fn not_checked_error(error: anyhow::Error) -> anyhow::Error {
    let (code, hint) = match error.downcast_ref::<StorageError>() {
        Some(StorageError::InUse { .. }) => ("node-running", "stop the node, then run fsck again"),
        Some(StorageError::Missing { .. }) => (
            "no-storage",
            "replace a node that lost its data: run `precinto node prepare`, then `precinto node replace`",
        ),
        _ => ("not-checked", "the node's data was not checked"),
    };
    Failure::usage(code, format!("{error:#}"), hint).into()
}

/// Builds the error for a node that cannot be repaired, with the commands that replace the node.
fn not_repairable_error(args: &FsckArgs, reason: String) -> anyhow::Error {
    let dir = args.node_dir.display();
    let hint = format!(
        "nothing was changed. Do not run this node again under its number. Replace it with a new node, \
         which fetches the ledger from its peers:\n  \
         precinto node prepare NEW_DIR --from {dir} --node NUMBER\n  \
         precinto node replace --request NEW_DIR/replace-node.cbor --admin-key ADMIN_KEY"
    );
    Failure::failed("not-repairable", reason, hint).into()
}

fn confirm(args: &FsckArgs, dir: &Path, worst_severity: Severity) -> anyhow::Result<()> {
    if args.yes {
        return Ok(());
    }
    let consequences = match worst_severity {
        Severity::Vault => {
            "If the vault's write-ahead log is damaged, all writes from the damaged point onward will be permanently \
             discarded. Copy the vault first. If you have a backup, restore the backup instead."
        }
        Severity::Derived => "The index and the log's tree nodes will be recomputed in place.",
        _ => {
            "The ledger will be rebuilt by re-executing its blocks, and the damaged ledger will be moved aside. \
             The Raft log and the record of what this node signed will not change."
        }
    };
    output::notice(format_args!("{consequences} Type yes to repair {}:", dir.display()));
    let mut answer = String::new();
    if io::stdin().is_terminal() {
        io::stdin().read_line(&mut answer)?;
    }
    if answer.trim() == "yes" {
        return Ok(());
    }
    Err(Failure::failed("not-agreed", "nothing was repaired", "type yes to confirm, or pass --yes")
        .into())
}
