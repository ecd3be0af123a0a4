//! The node's comparisons of a table's records with the versions on record.

use std::collections::BTreeMap;

use precinto_client::types::Comparison;
use serde::Serialize;

use crate::{output, record::history::print_changes};

/// Records of each verdict whose differences a report lists, unless `--show` asks for more.
const MAX_LISTED: usize = 50;

#[derive(Default, Serialize)]
pub(super) struct Compared {
    /// Number of valid records by verdict.
    verdicts: BTreeMap<String, usize>,
    /// The first records that are neither new nor unchanged.
    differences: Vec<Difference>,
    /// Each warning, with the first line that it concerns.
    warnings: BTreeMap<String, u64>,
    /// Verdicts by first line, until the check ends: a later row can still invalidate a record.
    #[serde(skip)]
    lines: BTreeMap<String, Vec<u64>>,
}

#[derive(Serialize)]
struct Difference {
    line: u64,
    #[serde(flatten)]
    comparison: Comparison,
}

impl Compared {
    pub(super) fn add(&mut self, line: u64, comparison: Comparison, shown: usize) {
        for warning in &comparison.warnings {
            self.warnings.entry(warning.hint.clone()).or_insert(line);
        }
        let lines = self.lines.entry(comparison.verdict.clone()).or_default();
        lines.push(line);
        let differs = !["new", "unchanged"].contains(&comparison.verdict.as_str());
        if differs && lines.len() <= shown.max(MAX_LISTED) {
            self.differences.push(Difference { line, comparison });
        }
    }

    /// Ends the check, and counts the records whose first lines are valid.
    pub(super) fn finish(&mut self, is_valid: impl Fn(&u64) -> bool) {
        self.differences.retain(|it| is_valid(&it.line));
        for (verdict, lines) in std::mem::take(&mut self.lines) {
            self.verdicts.insert(verdict, lines.into_iter().filter(&is_valid).count());
        }
    }

    fn count(&self, verdict: &str) -> usize {
        self.verdicts.get(verdict).copied().unwrap_or(0)
    }

    /// Returns the number of valid records that the node would refuse to file.
    pub(super) fn skipped(&self, restore: bool) -> usize {
        self.count("withdrawn") + if restore { 0 } else { self.count("earlier") }
    }

    /// Prints the warnings and the differences. After filing, ordinary corrections are left out.
    pub(super) fn print(&self, file: &str, is_check: bool) {
        for (warning, line) in &self.warnings {
            output::notice(format_args!("{file}:{line}: warning: {warning}"));
        }
        for Difference { line, comparison } in &self.differences {
            let newest = comparison.newest;
            let text = match (comparison.verdict.as_str(), comparison.repeats) {
                ("correction", _) if !is_check => continue,
                ("correction", _) => format!("corrects version {newest}"),
                ("withdrawn", _) => "the record is withdrawn".into(),
                (_, Some(number)) => {
                    format!("repeats version {number}; --restore replaces version {newest}")
                }
                (_, None) => {
                    format!("may repeat an earlier version; --restore replaces version {newest}")
                }
            };
            output::line(format_args!("{file}:{line}: {text}"));
            print_changes(&comparison.changes, comparison.more_changes);
        }
        if is_check && !self.verdicts.is_empty() {
            let [new, unchanged, corrections, earlier, withdrawn] =
                ["new", "unchanged", "correction", "earlier", "withdrawn"].map(|it| self.count(it));
            output::line(format_args!(
                "{file}: {new} new, {unchanged} unchanged, {corrections} corrections, {earlier} earlier versions, {withdrawn} withdrawn"
            ));
        }
    }
}
