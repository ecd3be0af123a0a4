//! The label policy: derives each declaration line's label from a control result, and the time from
//! which the label was known.

use std::{collections::HashMap, sync::Arc};

use minicbor::{Decode, Encode};
use precinto_protocol::{aeo::DAY_MS, hash::sha256, records::Month};
use precinto_records::parse_time;
use serde_json::Value;

use crate::{
    PackedResult,
    cases::Identifier,
    consignment::{Consignment, entries},
    references::Money,
    threat::{Heads, OVERALL},
};

/// Result codes of a control that found an irregularity (a *finding* in this module).
const FINDING_CODES: [&str; 4] = ["A4", "A5", "B1", "B3"];
/// Result code of goods that were examined and were as declared.
const SATISFACTORY: &str = "A1";
/// Result code of any other check that found nothing, and of a suspicion that was dismissed without
/// a control (a *dismissal*).
const CONSIDERED_SATISFACTORY: &str = "A2";

/// A result that is entered more than this many days after its control is late, and might belong to
/// a bulk import of past results.
pub(crate) const LATE_DAYS: u64 = 30;

/// The late results that a member entered on one day count as an import if there are at least this
/// many. They must also be at least [`MIN_IMPORT_SHARE`] of the member's results, and their
/// controls must span [`MIN_IMPORT_SPAN_DAYS`]. A laboratory's monthly batch spans fewer days, so
/// it is not mistaken for an import.
const MIN_IMPORT_RESULTS: usize = 20;
const MIN_IMPORT_SHARE: f64 = 0.05;
const MIN_IMPORT_SPAN_DAYS: u64 = 45;

/// A control result, reduced to what training and scoring need.
#[derive(Clone, Debug, Encode, Decode)]
pub struct ControlResult {
    #[cbor(n(0), with = "crate::assignment::text")]
    pub(crate) member: Arc<str>,
    /// The month of the control, which decides the windows that include the result.
    #[n(1)]
    pub(crate) month: Month,
    #[n(2)]
    pub(crate) consignment: Consignment,
    #[n(13)]
    pub(crate) identifiers: Vec<Identifier>,
    /// The time of the control, Unix time in milliseconds. If it is withheld, the time of entry is
    /// used.
    #[n(3)]
    pub(crate) controlled_ms: u64,
    /// The time from which the result was known, Unix time in milliseconds.
    #[n(4)]
    pub(crate) known_ms: u64,
    /// Whether `known_ms` is the time of the control, because the result is part of a bulk import
    /// of past results.
    #[n(5)]
    pub(crate) is_backdated: bool,
    #[n(6)]
    pub(crate) check: Check,
    #[n(7)]
    pub(crate) outcome: Outcome,
    #[n(8)]
    pub(crate) irregularities: Vec<Irregularity>,
    #[n(9)]
    pub(crate) recovered: Option<Money>,
    #[n(10)]
    pub(crate) selection: Selection,
    /// Seed for sampling this result, and for choosing which of its fields are hidden from the
    /// model in training and evaluation. The seed depends only on the member and the content, so it
    /// is the same on every network.
    #[n(11)]
    pub(crate) seed: u64,
    /// The scores that a risk system gave the consignment, each with the name of its model.
    #[n(12)]
    scores: Vec<(String, f64)>,
    /// The model that the result names, with or without a score, unless its reason is `model`.
    #[n(14)]
    pub(crate) named_model: Option<String>,
    /// The rule that selected the consignment, or that would have selected a drawn one.
    #[n(15)]
    pub(crate) rule: Option<RuleName>,
    #[cbor(n(16), default)]
    pub(crate) is_by_officer: bool,
}

/// The name of a risk system's rule.
pub(crate) type RuleName = String;

/// The most thorough check of a control. Each kind has its own rate of findings.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum Check {
    #[n(0)]
    Goods,
    #[n(1)]
    Scan,
    #[n(2)]
    Documents,
    /// A check of documents after the goods were released.
    #[n(3)]
    Audit,
    /// Any other check, such as of container seals. Also used if the kind is withheld.
    #[n(4)]
    Other,
}

/// Number of kinds of checks.
pub(crate) const CHECK_KINDS: usize = 5;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum Outcome {
    #[n(0)]
    Found,
    /// The goods were examined and were as declared.
    #[n(1)]
    Satisfactory,
    /// Another kind of check found nothing.
    #[n(2)]
    Passed,
    /// Nothing was checked, or the result is withheld.
    #[n(3)]
    Unknown,
}

#[derive(Clone, Debug, Encode, Decode)]
pub(crate) struct Irregularity {
    /// Index of the line; `None` if the irregularity concerns the whole consignment.
    #[n(0)]
    pub(crate) line: Option<usize>,
    #[cbor(n(1), with = "crate::assignment::text")]
    pub(crate) kind: Arc<str>,
    /// The model's heads for which this irregularity counts as a finding. Each *head* computes one
    /// score.
    #[n(2)]
    pub(crate) heads: Heads,
}

/// The reason for a control.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub(crate) enum Selection {
    #[n(0)]
    Random,
    #[n(1)]
    Campaign,
    /// Selected by the model with this name.
    #[n(2)]
    Model(#[n(0)] String),
    #[n(3)]
    Other,
    /// Selected by a model that the result does not name.
    #[n(4)]
    UnnamedModel,
}

impl Selection {
    pub(crate) fn is_by_model(&self) -> bool {
        matches!(self, Selection::Model(_) | Selection::UnnamedModel)
    }

    pub(crate) fn model_name(&self) -> Option<&str> {
        if let Selection::Model(name) = self { Some(name) } else { None }
    }

    pub(crate) fn read(document: &Value) -> Selection {
        let selection = &document["selection"];
        match (selection["reason"].as_str(), selection["model"].as_str()) {
            (Some("random"), _) => Selection::Random,
            (Some("campaign"), _) => Selection::Campaign,
            (Some("model"), Some(name)) => Selection::Model(name.into()),
            (Some("model"), None) => Selection::UnnamedModel,
            _ => Selection::Other,
        }
    }
}

impl ControlResult {
    /// Reads a control result of `member`. Any field may be withheld. The ledger time `recorded_ms`
    /// is used in place of withheld times.
    pub fn read(document: &Value, member: &str, recorded_ms: u64) -> ControlResult {
        let [controlled, entered] = ["controlled", "entered"].map(|it| document[it].as_str());
        let controlled_ms = controlled.and_then(parse_time);
        // Clock skew may put the time of entry before the control. Use the later time, so that a
        // result is never known before its control.
        let entered_ms = entered.and_then(parse_time).unwrap_or(recorded_ms);
        let entered_ms = entered_ms.max(controlled_ms.unwrap_or(0));
        let consignment = Consignment::read(document, member, controlled.or(entered), entered_ms);
        let irregularity = |entry: &Value| {
            let number = entry["line"].as_u64().and_then(|it| u16::try_from(it).ok());
            let mut lines = consignment.lines.iter();
            let kind = entry["type"].as_str().unwrap_or("other");
            Irregularity {
                line: number.and_then(|_| lines.position(|line| line.number == number)),
                kind: kind.into(),
                heads: Heads::for_irregularity(kind, entry["severity"] == "serious"),
            }
        };
        let name = document["selection"]["model"].as_str();
        let score = document["selection"]["score"].as_str().and_then(|it| it.parse().ok());
        let selection = Selection::read(document);
        let parts = [Some(member), document["reference"].as_str(), controlled];
        let mut seed = [0; 8];
        seed.copy_from_slice(&sha256(&parts.map(|it| it.unwrap_or_default().as_bytes())).0[..8]);
        ControlResult {
            member: member.into(),
            month: Month::of(consignment.day),
            identifiers: Identifier::read_all(document, member),
            controlled_ms: controlled_ms.unwrap_or(entered_ms),
            known_ms: entered_ms,
            is_backdated: false,
            check: most_thorough_check(document),
            outcome: outcome(document),
            irregularities: entries(&document["irregularities"]).map(irregularity).collect(),
            recovered: Money::read(&document["recovered"]),
            named_model: name.filter(|_| !selection.is_by_model()).map(String::from),
            rule: document["selection"]["rule"].as_str().map(String::from),
            is_by_officer: document["selection"]["reason"] == "officer",
            selection,
            seed: u64::from_le_bytes(seed),
            scores: name
                .zip(score)
                .map_or_else(Vec::new, |(name, score)| vec![(name.into(), score)]),
            consignment,
        }
    }

    /// Sets the public month of the control, which is known even if the time is withheld.
    #[must_use]
    pub fn in_month(self, month: Month) -> ControlResult {
        ControlResult { month, ..self }
    }

    /// Returns the consignment that was controlled.
    pub fn consignment(&self) -> &Consignment {
        &self.consignment
    }

    /// Returns the time from which the result counts as known, Unix time in milliseconds.
    pub fn known_ms(&self) -> u64 {
        self.known_ms
    }

    /// Returns the score that a risk system's model gave the consignment.
    pub(crate) fn external_score(&self, model: &str) -> Option<f64> {
        self.scores.iter().find(|(name, _)| name == model).map(|(_, score)| *score)
    }

    /// Returns the names of the models that scored or selected the consignment.
    pub(crate) fn named_models(&self) -> impl Iterator<Item = &str> {
        self.scores.iter().map(|(name, _)| name.as_str()).chain(self.selection.model_name())
    }

    /// Replaces or removes the score of a model.
    pub(crate) fn set_score(&mut self, model: &str, score: Option<f64>) {
        self.scores.retain(|(name, _)| name != model);
        self.scores.extend(score.map(|it| (model.into(), it)));
    }

    /// Whether something was found on any line; `None` if the result has no label.
    pub fn label(&self) -> Option<bool> {
        (self.outcome != Outcome::Unknown).then_some(self.outcome == Outcome::Found)
    }

    /// Whether the result has a finding of the kind that `head` scores. If the irregularities are
    /// withheld, the finding counts only for the overall head.
    pub(crate) fn has_finding(&self, head: usize) -> bool {
        self.outcome == Outcome::Found
            && (head == OVERALL || self.irregularities.iter().any(|it| it.heads.has(head)))
    }

    /// Divides the finding for `head` among the lines, and returns each line's share. The shares
    /// add up to 1, or to 0 if there is no finding.
    pub(crate) fn finding_shares(&self, head: usize) -> Vec<f64> {
        let mut shares = vec![0.0; self.consignment.lines.len()];
        if !self.has_finding(head) {
            return shares;
        }
        let lines = self.irregularities.iter().filter(|it| it.heads.has(head)).map(|it| it.line);
        match lines.collect::<Option<Vec<usize>>>().filter(|named_lines| !named_lines.is_empty()) {
            Some(named_lines) => named_lines.into_iter().for_each(|index| shares[index] = 1.0),
            None => shares.fill(1.0),
        }
        let affected_lines: f64 = shares.iter().sum();
        shares.into_iter().map(|share| share / affected_lines).collect()
    }

    /// Whether the consignment was selected without regard to its risk.
    pub(crate) fn is_unbiased(&self) -> bool {
        matches!(self.selection, Selection::Random | Selection::Campaign)
    }
}

/// Backdates past results that were imported in bulk, so that each counts as known from the time of
/// its control. Other results keep their time of entry.
///
/// A single result does not show whether it was imported or came late from a laboratory, so
/// `results` must include every result that the member may use.
pub fn backdate_imported<'a>(results: impl Iterator<Item = &'a mut PackedResult>) {
    let mut count_by_member: HashMap<Arc<str>, usize> = HashMap::new();
    let mut late_batches: HashMap<_, Vec<(u64, &mut PackedResult)>> = HashMap::new();
    for packed in results {
        let result = packed.unpack();
        *count_by_member.entry(result.member.clone()).or_default() += 1;
        if result.known_ms - result.controlled_ms > LATE_DAYS * DAY_MS {
            let batch = late_batches.entry((result.member, result.known_ms / DAY_MS)).or_default();
            batch.push((result.controlled_ms, packed));
        }
    }
    late_batches.retain(|(member, _), batch| {
        let times = batch.iter().map(|(controlled_ms, _)| *controlled_ms);
        let span_ms = times.clone().max().zip(times.min()).map_or(0, |(last, first)| last - first);
        span_ms >= MIN_IMPORT_SPAN_DAYS * DAY_MS
            && batch.len() >= MIN_IMPORT_RESULTS
            && batch.len() as f64 >= MIN_IMPORT_SHARE * count_by_member[member] as f64
    });
    for (known_ms, packed) in late_batches.into_values().flatten() {
        *packed = ControlResult { known_ms, is_backdated: true, ..packed.unpack() }.pack();
    }
}

fn most_thorough_check(document: &Value) -> Check {
    // Types of control: EU code list CL716.
    let kind = |control: &Value| match control.as_str() {
        Some("40" | "42" | "43" | "44" | "45") => Check::Goods,
        Some("20" | "30") => Check::Scan,
        Some("10") if document["kind"] == "post-clearance" => Check::Audit,
        Some("10") => Check::Documents,
        _ => Check::Other,
    };
    entries(&document["controls"]).map(kind).min().unwrap_or(Check::Other)
}

fn outcome(document: &Value) -> Outcome {
    let is_dismissal = document["kind"] == "dismissal"
        || document["controls"].as_array().is_some_and(Vec::is_empty);
    match document["result"].as_str() {
        Some(code) if FINDING_CODES.contains(&code) => Outcome::Found,
        Some(SATISFACTORY) => Outcome::Satisfactory,
        Some(CONSIDERED_SATISFACTORY) if !is_dismissal => Outcome::Passed,
        _ => Outcome::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::Threat;

    fn read(result: &str, controls: &[&str], irregularities: Value) -> ControlResult {
        let document = json!({
            "result": result, "controls": controls, "irregularities": irregularities,
            "lines": [{"line": 3, "hs": "08"}, {"line": 7, "hs": "09"}],
        });
        ControlResult::read(&document, "uy-dna", 0)
    }

    #[test]
    fn a_finding_is_shared_among_the_lines_that_it_names() {
        for result in FINDING_CODES {
            assert_eq!(
                read(result, &["40"], json!([{"line": 7}])).finding_shares(OVERALL),
                [0.0, 1.0]
            );
        }
        let two_irregularities =
            read("A5", &["10"], json!([{"line": 7, "type": "wrong-hs"}, {"type": "drugs"}]));
        let heads = [Threat::Revenue, Threat::Narcotics, Threat::Weapons].map(Threat::head_index);
        assert_eq!(
            heads.map(|it| two_irregularities.finding_shares(it)),
            [[0.0, 1.0], [0.5, 0.5], [0.0, 0.0]]
        );
        assert_eq!(
            read("A5", &["40"], Value::Null).finding_shares(OVERALL),
            [0.5, 0.5],
            "withheld"
        );
        assert_eq!(read("A1", &["40"], Value::Null).finding_shares(OVERALL), [0.0, 0.0]);
    }

    #[test]
    fn every_check_has_a_label_and_a_kind() {
        let checks = [&["10"][..], &["10", "30"], &["30", "42"], &["50"]];
        let checks = checks.map(|it| read("A2", it, Value::Null)).map(|it| (it.label(), it.check));
        let kinds = [Check::Documents, Check::Scan, Check::Goods, Check::Other];
        assert_eq!(checks, kinds.map(|it| (Some(false), it)));
    }

    #[test]
    fn results_that_checked_nothing_have_no_label() {
        for result in ["A3", "B2", "C1"] {
            assert_eq!(read(result, &["10"], Value::Null).label(), None);
        }
        assert_eq!(read("A2", &[], Value::Null).label(), None, "a dismissal");
        assert_eq!(ControlResult::read(&json!({}), "uy-dna", 0).label(), None, "withheld");
    }

    #[test]
    fn a_seizure_without_lines_is_one_row() {
        let result = ControlResult::read(&json!({"result": "B1"}), "uy-dna", 0);
        assert_eq!(result.finding_shares(OVERALL), [1.0]);
    }

    #[test]
    fn the_control_day_is_local_and_starts_before_the_result_is_known() {
        let document =
            json!({"controlled": "2026-01-01T00:01:00+09:00", "entered": "2025-12-31T14:59:00Z"});
        let result = ControlResult::read(&document, "kr", 0);
        assert_eq!(result.consignment.day.to_string(), "2026-01-01");
        assert_eq!(Some(result.consignment.day_ms), parse_time("2025-12-31T15:00:00Z"));
        assert!(result.known_ms >= result.consignment.day_ms);
    }
}
