//! `precinto fsck`: checks and repairs the data of a stopped node.

use std::{
    collections::BTreeSet,
    io::{self, IsTerminal},
    path::PathBuf,
};

use clap::Args;
use precinto_admin::fsck::{CheckResult, Report, StoppedNode};
use precinto_storage::{
    StorageError,
    verify::{Finding, Severity},
};
use serde::Serialize;

use crate::{
    exit::{Failure, ProblemsFound},
    output::{self, Table},
};

/// Arguments of `precinto fsck`.
#[derive(Debug, Args)]
pub struct FsckArgs {
    /// Node directory (contains node.toml); the node must be stopped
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

/// Checks the node's data, and repairs it with `--repair`. The exit code is 0 if no damage remains,
/// 1 if damage remains, and 2 if the data could not be checked.
pub fn run(args: &FsckArgs, json: bool) -> anyhow::Result<()> {
    let node = StoppedNode::new(&args.node_dir).map_err(not_checked_error)?;
    let report = node.examine(args.replay).map_err(not_checked_error)?;
    let worst_severity = report.highest_severity();
    // `--json` prints only one report. If a repair follows, that is the report after the repair, so
    // skip this first one.
    if !(json && args.repair && worst_severity.is_some()) {
        print(&report, None, json);
    }
    let Some(worst_severity) = worst_severity else { return ensure_vault_checked(&report) };
    if !args.repair {
        return Err(ProblemsFound.into());
    }
    let repair_result = repair(args, &node, worst_severity).inspect_err(|_| {
        if json {
            print(&report, None, true);
        }
    });
    let damaged_ledger = repair_result?;
    if !json {
        output::line(format_args!("The repair is complete. The result of a second check follows."));
    }
    let report_after = node.examine(false).map_err(not_checked_error)?;
    print(&report_after, damaged_ledger, json);
    match report_after.highest_severity() {
        None => ensure_vault_checked(&report_after),
        Some(_) => Err(ProblemsFound.into()),
    }
}

fn ensure_vault_checked(report: &Report) -> anyhow::Result<()> {
    let Some(reason) = &report.vault_skip_reason else { return Ok(()) };
    let hint = "run fsck with the variable or the credential from which the node gets its key";
    Err(Failure::usage("not-checked", format!("failed to check the vault: {reason}"), hint).into())
}

/// Asks for confirmation, and repairs the damage if that is safe. If the ledger was rebuilt,
/// returns the path to which the damaged ledger was moved.
fn repair(
    args: &FsckArgs,
    node: &StoppedNode,
    worst_severity: Severity,
) -> anyhow::Result<Option<PathBuf>> {
    if worst_severity == Severity::Unrecoverable {
        return Err(not_repairable_error(
            args,
            "the Raft log or the record of what this node signed is damaged".into(),
        ));
    }
    confirm(args, worst_severity)?;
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

fn confirm(args: &FsckArgs, worst_severity: Severity) -> anyhow::Result<()> {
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
    output::notice(format_args!("{consequences} Type yes to repair {}:", args.node_dir.display()));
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

/// A check in the JSON output.
#[derive(Serialize)]
struct CheckView<'a> {
    name: &'a str,
    rows: u64,
    seconds: f64,
    findings: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked: Option<&'a str>,
}

/// A finding in the JSON output.
#[derive(Serialize)]
struct FindingView<'a> {
    check: &'a str,
    code: &'a str,
    severity: &'a str,
    table: &'a str,
    key: &'a str,
    detail: &'a str,
    hint: &'a str,
}

/// The JSON output.
#[derive(Serialize)]
struct ReportView<'a> {
    node: u64,
    clean: bool,
    begins_at: Option<u64>,
    height: Option<u64>,
    halted: Option<&'a str>,
    checks: Vec<CheckView<'a>>,
    findings: Vec<FindingView<'a>>,
    /// The path to which a repair moved the damaged ledger.
    #[serde(skip_serializing_if = "Option::is_none")]
    set_aside: Option<PathBuf>,
}

impl CheckView<'_> {
    fn new(check: &CheckResult) -> CheckView<'_> {
        CheckView {
            name: check.name,
            rows: check.rows,
            seconds: check.duration.as_secs_f64(),
            findings: check.finding_count,
            unchecked: check.skip_reason.as_deref(),
        }
    }
}

impl FindingView<'_> {
    fn new<'a>(check: &CheckResult, finding: &'a Finding) -> FindingView<'a> {
        FindingView {
            check: check.name,
            code: finding.problem.code(),
            severity: finding.severity.name(),
            table: finding.table,
            key: &finding.key,
            detail: &finding.detail,
            hint: finding.hint(),
        }
    }
}

fn findings(report: &Report) -> Vec<FindingView<'_>> {
    let checks = report.checks.iter();
    checks.flat_map(|check| check.findings.iter().map(|it| FindingView::new(check, it))).collect()
}

fn print(report: &Report, damaged_ledger: Option<PathBuf>, json: bool) {
    if !json {
        return print_tables(report, damaged_ledger);
    }
    output::json(&ReportView {
        node: report.node,
        clean: report.highest_severity().is_none() && report.vault_skip_reason.is_none(),
        begins_at: report.first_height,
        height: report.last_height,
        halted: report.halt_reason.as_deref(),
        checks: report.checks.iter().map(CheckView::new).collect(),
        findings: findings(report),
        set_aside: damaged_ledger,
    });
}

fn print_tables(report: &Report, damaged_ledger: Option<PathBuf>) {
    if let Some(damaged_ledger) = damaged_ledger {
        let damaged_ledger = damaged_ledger.display();
        output::line(format_args!(
            "The ledger was rebuilt. The damaged ledger is in {damaged_ledger}; delete it when it is no longer needed.\n"
        ));
    }
    let mut table = Table::new(["CHECK", "ROWS", "ROWS/S", "FINDINGS", ""]);
    for check in &report.checks {
        let note = check.skip_reason.as_ref().map(|why| format!("not checked: {why}"));
        table.row([
            check.name.to_owned(),
            check.rows.to_string(),
            format!("{:.0}", check.rows as f64 / check.duration.as_secs_f64().max(1e-6)),
            check.finding_count.to_string(),
            note.unwrap_or_default(),
        ]);
    }
    output::table(&table);
    let findings = findings(report);
    if !findings.is_empty() {
        let mut table = Table::new(["CODE", "SEVERITY", "TABLE", "KEY", "DETAIL"]);
        for finding in &findings {
            let cells = [finding.code, finding.severity, finding.table, finding.key];
            let [code, severity, name, key] = cells.map(str::to_owned);
            table.row([code, severity, name, key, finding.detail.to_owned()]);
        }
        output::line(format_args!(""));
        output::table(&table);
        let unlisted_count =
            report.checks.iter().map(|it| it.finding_count).sum::<u64>() - findings.len() as u64;
        if unlisted_count > 0 {
            output::line(format_args!("... and {unlisted_count} more"));
        }
        output::line(format_args!(""));
        let hints: BTreeSet<(&str, &str)> = findings.iter().map(|f| (f.severity, f.hint)).collect();
        for (severity, hint) in hints {
            output::line(format_args!("{severity}: {hint}"));
        }
    }
    let height = report.last_height.map(|height| format!(", up to block {height}"));
    let node = report.node;
    let height = height.unwrap_or_default();
    let verdict = match (report.highest_severity(), &report.vault_skip_reason) {
        (Some(_), _) => "damaged",
        (None, Some(_)) => "the ledger is intact; the vault was not checked",
        (None, None) => "intact",
    };
    output::line(format_args!("\nNode {node}{height}: {verdict}"));
    if let Some(first_height) = report.first_height.filter(|first_height| *first_height > 0) {
        output::line(format_args!(
            "The ledger starts from a snapshot at block {first_height}; this node has not fetched the earlier history yet"
        ));
    }
    if let Some(reason) = &report.halt_reason {
        output::line(format_args!(
            "The node halted: {reason}\nCompare its roots with those of the other members before you remove HALTED"
        ));
    }
}
