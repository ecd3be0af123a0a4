//! The baseline that reveals duplicates and leaked labels in a test.

use std::collections::HashMap;

use crate::{
    Consignment, ControlResult,
    consignment::{Key, Line, key},
    evaluation::Case,
    threat::OVERALL,
};

/// A baseline that looks up earlier outcomes by HS subheading, departure, origin and mass. These
/// four fields cannot predict real outcomes, so a high AUC reveals duplicates or leaked labels.
pub(crate) struct LookupBaseline {
    /// The numbers of earlier lines and findings, for each key that occurs in the test cases.
    seen: HashMap<Key, (f64, f64)>,
    pub(crate) overall_rate: f64,
}

impl LookupBaseline {
    pub(crate) fn new(
        earlier: impl Iterator<Item = ControlResult>,
        cases: &[Case<'_>],
    ) -> LookupBaseline {
        let keys = cases.iter().flat_map(|it| LookupBaseline::keys(&it.consignment)).flatten();
        let mut seen: HashMap<Key, (f64, f64)> = keys.map(|key| (key, (0.0, 0.0))).collect();
        let mut totals = (0.0, 0.0);
        for result in earlier {
            for (key, share) in
                LookupBaseline::keys(&result.consignment).zip(result.finding_shares(OVERALL))
            {
                let Some(key) = key else { continue };
                for (lines, findings) in seen.get_mut(&key).into_iter().chain([&mut totals]) {
                    *lines += 1.0;
                    *findings += share;
                }
            }
        }
        seen.retain(|_, (lines, _)| *lines > 0.0);
        let (total_lines, total_findings) = totals;
        LookupBaseline { seen, overall_rate: total_findings / f64::max(total_lines, 1.0) }
    }

    fn keys(consignment: &Consignment) -> impl Iterator<Item = Option<Key>> {
        consignment.lines.iter().map(|line| LookupBaseline::key(consignment, line))
    }

    fn key(consignment: &Consignment, line: &Line) -> Option<Key> {
        Some(key((
            line.hs?.prefix(6)?,
            line.log_mass?.to_bits(),
            consignment.departure,
            line.origin,
        )))
    }

    /// Returns the highest rate of findings among the consignment's lines; `None` if no line's key
    /// occurred in an earlier case.
    pub(crate) fn rate(&self, consignment: &Consignment) -> Option<f64> {
        let seen = LookupBaseline::keys(consignment).filter_map(|key| self.seen.get(&key?));
        seen.map(|(lines, findings)| findings / lines).reduce(f64::max)
    }
}
