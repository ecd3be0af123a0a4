//! Prints the results of `precinto fsck`.

use std::{collections::BTreeSet, path::PathBuf};

use precinto_admin::fsck::{CheckResult, Report};
use precinto_server::node_config::MAIN_CHANNEL;
use precinto_storage::verify::Finding;
use serde::Serialize;

use crate::output::{self, Table};

/// The result for one channel.
pub(super) struct Checked {
    /// The name of an additional channel, or `None` for the directory that the command names.
    pub(super) channel: Option<String>,
    pub(super) report: Report,
    /// The path to which a repair moved the damaged ledger.
    pub(super) damaged_ledger: Option<PathBuf>,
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
    #[serde(skip_serializing_if = "Option::is_none")]
    channel: Option<&'a str>,
    node: u64,
    clean: bool,
    begins_at: Option<u64>,
    height: Option<u64>,
    halted: Option<&'a str>,
    checks: Vec<CheckView<'a>>,
    findings: Vec<FindingView<'a>>,
    /// The path to which a repair moved the damaged ledger.
    #[serde(skip_serializing_if = "Option::is_none")]
    set_aside: Option<&'a PathBuf>,
    /// The reports of the node's additional channels.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channels: Vec<ReportView<'a>>,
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
            hint: check.hint(finding),
        }
    }
}

fn findings(report: &Report) -> Vec<FindingView<'_>> {
    let checks = report.checks.iter();
    checks.flat_map(|check| check.findings.iter().map(|it| FindingView::new(check, it))).collect()
}

impl ReportView<'_> {
    fn new(Checked { channel, report, damaged_ledger }: &Checked) -> ReportView<'_> {
        ReportView {
            channel: channel.as_deref(),
            node: report.node,
            clean: report.is_clean(),
            begins_at: report.first_height,
            height: report.last_height,
            halted: report.halt_reason.as_deref(),
            checks: report.checks.iter().map(CheckView::new).collect(),
            findings: findings(report),
            set_aside: damaged_ledger.as_ref(),
            channels: Vec::new(),
        }
    }
}

/// Prints one document for all channels. Its field `clean` is true only if the command reached
/// every channel, and each channel is clean.
pub(super) fn print_json(checked: &[Checked], is_complete: bool) {
    let [first, additional @ ..] = checked else { return };
    output::json(&ReportView {
        clean: is_complete && checked.iter().all(|it| it.report.is_clean()),
        channels: additional.iter().map(ReportView::new).collect(),
        ..ReportView::new(first)
    });
}

/// Repeats the verdicts of several channels, so that the last lines cover the whole node.
pub(super) fn print_summary(checked: &[Checked]) {
    if checked.len() > 1 {
        let mut table = Table::new(["CHANNEL", "RESULT"]);
        for Checked { channel, report, .. } in checked {
            table.row(
                [channel.as_deref().unwrap_or(MAIN_CHANNEL), verdict(report)].map(str::to_owned),
            );
        }
        output::line(format_args!(""));
        output::table(&table);
    }
}

fn verdict(report: &Report) -> &'static str {
    if report.highest_severity().is_some() {
        "damaged"
    } else if report.replay_skip_reason().is_some() {
        "no damage was found, but the blocks were not replayed"
    } else if report.vault_skip_reason.is_some() {
        "the ledger is intact; the vault was not checked"
    } else {
        "intact"
    }
}

/// Prints the checks, the findings and the verdict of one channel.
pub(super) fn print_tables(Checked { channel, report, damaged_ledger }: &Checked) {
    if let Some(name) = channel {
        output::line(format_args!("\nChannel {name}"));
    }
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
    let channel = channel.as_ref().map(|name| format!(" in channel {name}")).unwrap_or_default();
    output::line(format_args!("\nNode {node}{channel}{height}: {}", verdict(report)));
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
