//! Collects the results of comparing imported records with the versions that the node already
//! stores.

use std::collections::BTreeMap;

use precinto_client::types::Comparison;
use precinto_import::Place;
use serde::Serialize;

use crate::{commands::record::history::print_changes, output};

/// For each verdict, a report lists the differences of at most this many records. `--show` can
/// raise the limit.
const MAX_LISTED: usize = 50;

#[derive(Default, Serialize)]
pub(super) struct Comparisons {
    /// Number of valid records for each verdict, such as `new`, `unchanged` or `correction`.
    verdicts: BTreeMap<String, usize>,
    /// The first records that are neither new, unchanged nor expired.
    differences: Vec<Difference>,
    /// Maps each warning to the first line that caused it.
    warnings: BTreeMap<String, u64>,
    /// The positions of the records, by verdict. They are counted only when the check ends, because
    /// a record becomes invalid if its reference appears again further down in the table.
    #[serde(skip)]
    places: BTreeMap<String, Vec<Place>>,
}

#[derive(Serialize)]
struct Difference {
    #[serde(flatten)]
    place: Place,
    #[serde(flatten)]
    comparison: Comparison,
}

impl Comparisons {
    pub(super) fn add(&mut self, place: Place, comparison: Comparison, requested_limit: usize) {
        for warning in &comparison.warnings {
            self.warnings.entry(warning.hint.clone()).or_insert(place.line);
        }
        let places = self.places.entry(comparison.verdict.clone()).or_default();
        places.push(place);
        let differs = !["new", "unchanged", "expired"].contains(&comparison.verdict.as_str());
        if differs && places.len() <= requested_limit.max(MAX_LISTED) {
            self.differences.push(Difference { place, comparison });
        }
    }

    /// Ends the check, and counts the records that `is_valid` accepts.
    pub(super) fn finish(&mut self, is_valid: impl Fn(&Place) -> bool) {
        self.differences.retain(|it| is_valid(&it.place));
        for (verdict, places) in std::mem::take(&mut self.places) {
            self.verdicts.insert(verdict, places.into_iter().filter(&is_valid).count());
        }
    }

    fn count(&self, verdict: &str) -> usize {
        self.verdicts.get(verdict).copied().unwrap_or(0)
    }

    /// Returns the number of valid records that the node would refuse to file. These are withdrawn
    /// records and, unless `restore` is set, records that repeat an earlier version.
    pub(super) fn skipped_count(&self, restore: bool) -> usize {
        self.count("withdrawn") + if restore { 0 } else { self.count("earlier") }
    }

    /// Prints the warnings and the differences. Ordinary corrections are printed only if `is_check`
    /// is set, which means that the import validated the records without filing them.
    pub(super) fn print(&self, file: &str, is_check: bool) {
        for (warning, line) in &self.warnings {
            output::notice(format_args!("{file}:{line}: warning: {warning}"));
        }
        for Difference { place, comparison } in &self.differences {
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
            output::line(format_args!("{file}:{place}: {text}"));
            print_changes(&comparison.changes, comparison.more_changes);
        }
        if is_check && !self.verdicts.is_empty() {
            let [new, unchanged, corrections, earlier, withdrawn] =
                ["new", "unchanged", "correction", "earlier", "withdrawn"].map(|it| self.count(it));
            let expired = match self.count("expired") {
                0 => String::new(),
                count => format!(", {count} expired and skipped"),
            };
            output::line(format_args!(
                "{file}: {new} new, {unchanged} unchanged, {corrections} corrections, {earlier} earlier versions, {withdrawn} withdrawn{expired}"
            ));
        }
    }
}
