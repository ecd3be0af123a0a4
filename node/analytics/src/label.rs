//! The label policy: what a control result says about each of its lines.

use std::sync::Arc;

use precinto_protocol::aeo::Date;
use precinto_records::parse_time;
use serde_json::Value;

use crate::consignment::{Consignment, entries, start_of_day, start_of_unknown_day};

/// Result codes of a finding.
const FOUND: [&str; 4] = ["A4", "A5", "B1", "B3"];
/// Result code of goods that were examined and were as declared.
const SATISFACTORY: &str = "A1";
/// Types of control (EU code list CL716) that examine the goods themselves.
const OF_GOODS: [&str; 7] = ["20", "30", "40", "42", "43", "44", "45"];

/// A control result, reduced to what training and scoring need.
#[derive(Clone, Debug)]
pub struct ControlResult {
    pub(crate) member: Arc<str>,
    pub(crate) consignment: Consignment,
    /// The local day of the control.
    pub(crate) day: Date,
    /// The time from which the result was known, Unix time in milliseconds.
    pub(crate) known_ms: u64,
    /// The label of each line: whether something was found, or `None` if nobody can say.
    pub(crate) labels: Vec<Option<bool>>,
    /// Types of the irregularities, each with the index of its line unless it concerns all lines.
    pub(crate) irregularities: Vec<(Option<usize>, Arc<str>)>,
    pub(crate) selection: Selection,
}

/// The reason for a control.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Selection {
    Random,
    Campaign,
    /// The model of this name.
    Model(String),
    Other,
}

impl ControlResult {
    /// Reads a control result of `member`, from which any field may be withheld. `recorded_ms` is
    /// its ledger time, which stands in for withheld times.
    pub fn read(document: &Value, member: &str, recorded_ms: u64) -> ControlResult {
        let [controlled, entered] = ["controlled", "entered"].map(|it| document[it].as_str());
        let known_ms = entered.and_then(parse_time).unwrap_or(recorded_ms);
        // Clocks may put the entry before the control; a result must never precede its own day.
        let known_ms = known_ms.max(controlled.and_then(parse_time).unwrap_or(0));
        let time = controlled.or(entered);
        let day_ms = time.and_then(start_of_day).unwrap_or(start_of_unknown_day(known_ms));
        let day = time.and_then(|it| Date::parse(it.get(..10)?)).unwrap_or(Date::of_ms(known_ms));
        let consignment = Consignment::read(document, member, day_ms);
        let irregularity = |it: &Value| {
            let number = it["line"].as_u64().and_then(|it| u16::try_from(it).ok());
            let mut lines = consignment.lines.iter();
            let line = number.and_then(|_| lines.position(|line| line.number == number));
            (line, it["type"].as_str().unwrap_or("other").into())
        };
        let irregularities: Vec<_> =
            entries(&document["irregularities"]).map(irregularity).collect();
        let labels = (0..consignment.lines.len()).map(|at| label(document, &irregularities, at));
        let selection = &document["selection"];
        ControlResult {
            member: member.into(),
            labels: labels.collect(),
            selection: match (selection["reason"].as_str(), selection["model"].as_str()) {
                (Some("random"), _) => Selection::Random,
                (Some("campaign"), _) => Selection::Campaign,
                (Some("model"), Some(name)) => Selection::Model(name.into()),
                _ => Selection::Other,
            },
            consignment,
            day,
            known_ms,
            irregularities,
        }
    }

    /// Whether something was found on any line; `None` if the result has no label.
    pub fn label(&self) -> Option<bool> {
        self.labels.iter().copied().max().flatten()
    }

    /// Whether the consignment was selected without regard to its risk.
    pub(crate) fn is_unbiased(&self) -> bool {
        matches!(self.selection, Selection::Random | Selection::Campaign)
    }
}

fn label(
    document: &Value,
    irregularities: &[(Option<usize>, Arc<str>)],
    at: usize,
) -> Option<bool> {
    let result = document["result"].as_str()?;
    if !FOUND.contains(&result) {
        return (result == SATISFACTORY).then_some(false);
    }
    let concerns = |(line, _): &(Option<usize>, _)| line.is_none_or(|line| line == at);
    if irregularities.is_empty() || irregularities.iter().any(concerns) {
        return Some(true);
    }
    let mut controls = entries(&document["controls"]).filter_map(Value::as_str);
    controls.any(|it| OF_GOODS.contains(&it)).then_some(false)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn labels(result: &str, control: &str, irregularities: Value) -> Vec<Option<bool>> {
        let document = json!({
            "result": result, "controls": [control], "irregularities": irregularities,
            "lines": [{"line": 3, "hs": "08"}, {"line": 7, "hs": "09"}],
        });
        ControlResult::read(&document, "uy-dna", 0).labels
    }

    #[test]
    fn a_finding_labels_the_lines_that_it_names() {
        let (yes, no) = (Some(true), Some(false));
        for result in FOUND {
            assert_eq!(labels(result, "40", json!([{"line": 7}])), [no, yes]);
        }
        assert_eq!(labels("A5", "10", json!([{"line": 7}])), [None, yes], "papers only");
        assert_eq!(labels("A5", "40", json!([{"line": 7}, {"type": "drugs"}])), [yes, yes]);
        assert_eq!(labels("A5", "40", Value::Null), [yes, yes]);
        assert_eq!(labels("A1", "40", Value::Null), [no, no]);
    }

    #[test]
    fn results_that_checked_nothing_have_no_label() {
        for result in ["A2", "A3", "B2", "C1"] {
            assert_eq!(labels(result, "10", Value::Null), [None, None]);
        }
        assert_eq!(ControlResult::read(&json!({}), "uy-dna", 0).label(), None, "withheld");
    }

    #[test]
    fn a_seizure_without_lines_is_one_row() {
        let result = ControlResult::read(&json!({"result": "B1"}), "uy-dna", 0);
        assert_eq!(result.labels, [Some(true)]);
    }

    #[test]
    fn the_day_is_local_and_precedes_the_result() {
        let document =
            json!({"controlled": "2026-01-01T00:01:00+09:00", "entered": "2025-12-31T14:59:00Z"});
        let result = ControlResult::read(&document, "kr", 0);
        assert_eq!(result.day.to_string(), "2026-01-01");
        assert_eq!(Some(result.consignment.day_ms), parse_time("2025-12-31T15:00:00Z"));
        assert!(result.known_ms >= result.consignment.day_ms);
    }
}
