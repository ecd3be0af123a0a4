//! Ranks the scoring outcomes of declarations, and writes them as text or as a table.

use std::{collections::BTreeMap, path::Path};

use anyhow::ensure;
use precinto_client::types::{DetailedReason, DetailedScore, Fault, ModelWarning, ThreatScore};
use precinto_import::Place;
use precinto_records::{Declaration, Problem};
use precinto_wire::screening::Screening;
use serde::Serialize;
use serde_json::{Value, json};

use super::screening;
use crate::{
    commands::record::documents::Document,
    exit::Failure,
    output::{
        self,
        received::Received,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// The value of `--by` that ranks by the money at stake.
pub(super) const AT_STAKE: &str = "at-stake";

/// The outcome for one declaration.
#[derive(Serialize)]
pub(super) struct Outcome {
    /// The line of the file on which the declaration begins.
    input_line: u64,
    /// The declaration's ordinal number in the file. Set only if several declarations share a line.
    #[serde(skip_serializing_if = "Option::is_none")]
    input_position: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) model: Option<String>,
    #[serde(flatten)]
    pub(super) score: DetailedScore,
    /// Absent if the declaration was not screened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) screening: Option<Received<Screening>>,
    /// The invalid values that did not prevent the score.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<Fault>,
    /// The declaration's reference, even if it is invalid. The JSON output has only a valid one.
    #[serde(skip)]
    reference: Option<String>,
}

pub(super) fn to_fault(problem: Problem) -> Fault {
    Fault { pointer: problem.pointer, code: problem.code.code().into(), hint: problem.hint }
}

impl Outcome {
    pub(super) fn new(document: &Document, model: Option<String>, score: DetailedScore) -> Outcome {
        let reference_in_document = || {
            Some(serde_json::from_str::<Value>(&document.text).ok()?["reference"].as_str()?.into())
        };
        let reference = score.reference.clone().or_else(reference_in_document);
        Outcome { model, score, ..Outcome::refused(reference, document.place, Vec::new()) }
    }

    fn refused(reference: Option<String>, place: Place, faults: Vec<Fault>) -> Outcome {
        let mut score = DetailedScore::default();
        score.faults = faults;
        Outcome {
            input_line: place.line,
            input_position: place.position,
            model: None,
            score,
            screening: None,
            warnings: Vec::new(),
            reference,
        }
    }

    /// Returns the outcome for the invalid rows of a table, if the node received nothing of them.
    pub(super) fn bad_rows(reference: Option<String>, place: Place, faults: Vec<Fault>) -> Outcome {
        let declaration =
            Declaration::read(json!({ "reference": reference }).to_string().as_bytes());
        let mut outcome = Outcome::refused(reference, place, faults);
        outcome.score.reference = declaration.reference().map(str::to_owned);
        outcome
    }

    pub(super) fn invalid(document: &Document, declaration: Declaration) -> Outcome {
        let mut score = DetailedScore::default();
        score.reference = declaration.reference().map(str::to_owned);
        score.faults = declaration.faults.into_iter().map(to_fault).collect();
        let warnings = declaration.warnings.into_iter().map(to_fault).collect();
        Outcome { warnings, ..Outcome::new(document, None, score) }
    }

    pub(super) fn place(&self) -> Place {
        Place { line: self.input_line, position: self.input_position }
    }

    pub(super) fn is_refused(&self) -> bool {
        !self.score.faults.is_empty()
    }

    pub(super) fn is_flagged(&self) -> bool {
        self.screening.as_ref().is_some_and(|it| it.flagged)
    }

    /// Applies one of the functions that describe a screening.
    fn describe(&self, part: fn(&Screening) -> Vec<String>) -> Vec<String> {
        self.screening.as_deref().map(part).unwrap_or_default()
    }

    fn threat(&self, name: &str) -> Option<&ThreatScore> {
        self.score.threats.iter().find(|it| it.threat == name)
    }

    /// Returns the score or amount by which the declaration is ranked.
    fn ranking_value(&self, rank_by: Option<&str>) -> Option<f64> {
        match rank_by {
            None => self.score.score,
            Some(AT_STAKE) => self.score.at_stake.as_ref()?.amount.parse().ok(),
            Some(threat) => Some(self.threat(threat)?.score),
        }
    }

    pub(super) fn print(&self) {
        let Outcome { model, score, .. } = self;
        let place = self.place();
        // An error about a whole row or document has no pointer.
        let describe = |Fault { pointer, code, hint }: &Fault| match pointer.is_empty() {
            true => format!("line {place}: {hint} [{code}]"),
            false => format!("line {place}: {pointer:?} {hint} [{code}]"),
        };
        for fault in &score.faults {
            output::notice(format_args!("{}", describe(fault)));
        }
        for warning in &self.warnings {
            output::notice(format_args!("warning: {}", describe(warning)));
        }
        let related = self.describe(screening::related);
        if self.is_refused() && !(score.random || self.is_flagged()) && related.is_empty() {
            return;
        }
        let reference = score.reference.clone().unwrap_or_else(|| format!("line {place}"));
        let model = model.as_ref().map_or_else(String::new, |name| format!(" by {name}"));
        // `score.line` is the declaration's riskiest line of goods, not a line of the file.
        let summary = match score.score.zip(score.line) {
            Some((value, line)) => format!("score {value:.3}{model}, line {line}"),
            None => "no score".into(),
        };
        let random = if score.random { ", selected for a random control" } else { "" };
        let flagged = if self.is_flagged() { ", FLAGGED" } else { "" };
        output::line(format_args!("{reference}: {summary}{random}{flagged}"));
        for flag in self.describe(screening::flags) {
            output::line(format_args!("  Flag: {flag}"));
        }
        related.iter().for_each(|it| output::line(format_args!("  Related, no flag: {it}")));
        let print_reasons = |indent: &str, reasons: &[DetailedReason]| {
            for DetailedReason { reason, .. } in reasons {
                output::line(format_args!("{indent}{:+.2}  {}", reason.contribution, reason.text));
            }
        };
        let print_list = |label: &str, items: &[String]| {
            if !items.is_empty() {
                output::line(format_args!("  {label}: {}", items.join(", ")));
            }
        };
        print_list("Eligible for AEO benefits", &self.describe(screening::eligible_roles));
        print_reasons("  ", &score.reasons);
        print_list("Absent or incomplete, although the model relies on it", &score.absent);
        print_list(
            "Not checked, for lack of an exchange rate or of earlier prices",
            &score.unchecked,
        );
        for ThreatScore { threat, score, line, reasons, found_codes, .. } in &score.threats {
            output::line(format_args!("  Threat {threat}: {score:.3}, line {line}"));
            print_reasons("    ", reasons);
            print_list("  Codes that controls found under the declared one", found_codes);
        }
        if let Some(money) = &score.at_stake {
            output::line(format_args!("  At stake: {} {}", money.amount, money.currency));
        }
    }
}

/// Keeps only the refused declarations and the `top` highest-ranked ones. The refused ones come
/// first, then the others in descending order. Returns the flagged declarations that it removed.
pub(super) fn keep_top(
    outcomes: &mut Vec<Outcome>,
    top: usize,
    rank_by: Option<&str>,
) -> anyhow::Result<Vec<Outcome>> {
    let scored_count = outcomes.iter().filter(|it| it.score.score.is_some()).count();
    let refused_count = outcomes.iter().filter(|it| it.is_refused()).count();
    if let Some(rank_by) = rank_by.filter(|_| scored_count > 0) {
        let message = format!("cannot rank by {rank_by}: no declaration has this score");
        let hint = "`precinto model show` lists the model's threats; at-stake needs revenue and declared values";
        ensure!(
            outcomes.iter().any(|it| it.ranking_value(Some(rank_by)).is_some()),
            Failure::failed("cannot-rank", message, hint)
        );
    }
    if rank_by == Some(AT_STAKE) {
        let mut places_by_unit: BTreeMap<String, Vec<Place>> = BTreeMap::new();
        for (outcome, money) in
            outcomes.iter().filter_map(|it| Some((it, it.score.at_stake.as_ref()?)))
        {
            places_by_unit
                .entry(format!("{} in {}", money.basis, money.currency))
                .or_default()
                .push(outcome.place());
        }
        let describe = |(unit, places): (&String, &Vec<Place>)| {
            format!("{unit} ({} declarations, the first on line {})", places.len(), places[0])
        };
        let kinds = places_by_unit.iter().map(describe).collect::<Vec<_>>().join("; ");
        let message = format!("cannot rank amounts of different kinds: {kinds}");
        let hint = "publish an exchange rate for each currency, or write all scores with --output, and sort them there";
        ensure!(places_by_unit.len() <= 1, Failure::failed("cannot-rank", message, hint));
        let unranked_count = scored_count - places_by_unit.values().map(Vec::len).sum::<usize>();
        if unranked_count > 0 {
            output::notice(format_args!(
                "Declarations that rank last because they state no value: {unranked_count}"
            ));
        }
    }
    let sort_value = |outcome: &Outcome| {
        if outcome.is_refused() {
            f64::INFINITY
        } else {
            outcome.ranking_value(rank_by).unwrap_or(-1.0)
        }
    };
    outcomes.sort_by(|a, b| sort_value(b).total_cmp(&sort_value(a)));
    let removed = outcomes.drain(refused_count + top.min(scored_count)..);
    Ok(removed.filter(Outcome::is_flagged).collect())
}

/// Writes a row for each declaration, including the refused ones. Each row repeats the model's
/// warnings, because a reader of the file does not see the terminal output.
pub(super) fn write_table(
    outcomes: &[Outcome],
    warnings: &[ModelWarning],
    file: &Path,
) -> anyhow::Result<()> {
    let first_scored = outcomes.iter().find(|it| it.score.score.is_some());
    let threats: Vec<&str> =
        first_scored.iter().flat_map(|it| &it.score.threats).map(|it| &*it.threat).collect();
    let reason_columns: Vec<String> = threats.iter().map(|it| format!("{it}_reasons")).collect();
    let numeric_columns =
        ["input_line", "score", "line"].into_iter().chain(threats.clone()).chain(["at_stake"]);
    let text_columns = [
        "currency",
        "basis",
        "model",
        "random",
        "absent",
        "unchecked",
        "later_results",
        "faults",
        "reasons",
    ];
    let text_columns = text_columns
        .into_iter()
        .chain(reason_columns.iter().map(String::as_str))
        .chain(["warnings", "flagged", "flags", "related", "eligible", "invalid_values"]);
    let warnings = Vec::from_iter(warnings.iter().map(|it| &*it.code)).join(" ");
    let columns = [("reference", false)].into_iter().chain(numeric_columns.map(|it| (it, true)));
    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let mut rows =
        TableWriter::new(out, is_xlsx(file), columns.chain(text_columns.map(|it| (it, false))))?;
    let format_reasons = |reasons: &[DetailedReason]| {
        let sentence =
            |it: &DetailedReason| format!("{} ({:+.2})", it.reason.text, it.reason.contribution);
        reasons.iter().map(sentence).collect::<Vec<_>>().join(" ")
    };
    for outcome @ Outcome { input_line, model, score, reference, .. } in outcomes {
        let format_score = |score: Option<f64>| score.map(|it| format!("{it:.6}"));
        let format_faults = |faults: &[Fault]| {
            let describe = |it: &Fault| format!("{} {}", it.pointer, it.hint).trim().to_owned();
            Vec::from_iter(faults.iter().map(describe)).join("; ")
        };
        let money = score.at_stake.as_ref();
        let threat_scores = threats.iter().map(|it| outcome.threat(it));
        let cells = [
            reference.clone(),
            Some(input_line.to_string()),
            format_score(score.score),
            score.line.map(|it| it.to_string()),
        ];
        let cells = cells
            .into_iter()
            .chain(threat_scores.clone().map(|it| format_score(Some(it?.score))))
            .chain([
                money.map(|it| it.amount.clone()),
                money.map(|it| it.currency.clone()),
                money.map(|it| it.basis.clone()),
                model.clone(),
                (score.random || !outcome.is_refused()).then(|| score.random.to_string()),
                Some(score.absent.join(" ")),
                Some(score.unchecked.join(" ")),
                score.score.map(|_| score.later_results.to_string()),
                Some(format_faults(&score.faults)),
                Some(format_reasons(&score.reasons)),
            ]);
        rows.row(
            cells
                .chain(threat_scores.map(|it| Some(format_reasons(&it?.reasons))))
                .chain([
                    Some(warnings.clone()),
                    outcome.screening.as_ref().map(|it| it.flagged.to_string()),
                    Some(outcome.describe(screening::flags).join("; ")),
                    Some(outcome.describe(screening::related).join("; ")),
                    Some(outcome.describe(screening::eligible_roles).join(" ")),
                    Some(format_faults(&outcome.warnings)),
                ])
                .map(Option::unwrap_or_default),
        )?;
    }
    rows.finish()?;
    destination.publish()?;
    output::notice(format_args!("Wrote {} declarations to {}", outcomes.len(), file.display()));
    Ok(())
}
