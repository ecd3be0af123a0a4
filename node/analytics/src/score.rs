//! The score of a declaration, and its reasons in numbers and in sentences.

use std::cmp::Reverse;

use serde::Serialize;

use crate::{
    Consignment, Counts, FEATURES, Model, consignment::Line, counts::Tally, features::RATES,
};

/// Types of irregularities that one reason names at most.
const MAX_IRREGULARITIES: usize = 3;

/// The score of a declaration.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Score {
    /// Score of the riskiest line, from 0 to 1. Scores rank; they are not probabilities.
    pub score: f64,
    /// Number of the riskiest line.
    pub line: u16,
    /// The features that moved this line's score most, the strongest first.
    pub reasons: Vec<Reason>,
}

/// One feature's part in a score.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Reason {
    /// Name of the feature.
    pub feature: &'static str,
    /// TreeSHAP contribution to the log-odds; a positive one raises the score.
    pub contribution: f64,
    /// Value of the feature; `None` if it is missing.
    pub value: Option<f64>,
    /// Controls behind a rate.
    pub controls: u64,
    /// Controls among these with a finding.
    pub findings: u64,
    /// Administrations that made these findings.
    pub members: u64,
    /// The most frequent types of irregularities among these findings.
    pub irregularities: Vec<String>,
    /// The reason as a sentence.
    pub text: String,
}

/// Scores a declaration by its riskiest line, with at most `reasons` reasons.
pub fn score(model: &Model, counts: &Counts, declaration: &Consignment, reasons: usize) -> Score {
    let scored = declaration.lines.iter().map(|line| {
        let features = counts.features(line);
        (model.predict(&features), line, features)
    });
    let worst = scored.reduce(|worst, next| if next.0 > worst.0 { next } else { worst });
    let (score, line, features) = worst.expect("a consignment has at least one line");
    let contributions = if reasons > 0 { model.contributions(&features) } else { Vec::new() };
    let mut ranked: Vec<_> = contributions.into_iter().take(FEATURES.len()).enumerate().collect();
    ranked.retain(|(_, contribution)| *contribution != 0.0);
    ranked.sort_by(|a, b| b.1.abs().total_cmp(&a.1.abs()));
    let explain = |(at, contribution)| reason(counts, line, (at, features[at]), contribution);
    let reasons = ranked.into_iter().take(reasons).map(explain).collect();
    Score { score, line: line.number.unwrap_or(1), reasons }
}

fn reason(counts: &Counts, line: &Line, (at, value): (usize, f32), contribution: f64) -> Reason {
    let nothing = Tally::default();
    let tally = line.groups.get(at).and_then(|key| counts.group((*key)?)).unwrap_or(&nothing);
    let mut kinds: Vec<_> = tally.irregularities.iter().collect();
    kinds.sort_by_key(|(_, count)| Reverse(**count));
    let kinds = kinds.into_iter().take(MAX_IRREGULARITIES).map(|(kind, _)| kind.to_string());
    let mut reason = Reason {
        feature: FEATURES[at].name,
        contribution,
        value: (!value.is_nan()).then_some(value.into()),
        controls: tally.controls.unsigned_abs(),
        findings: tally.findings.unsigned_abs(),
        members: tally.finders.len() as u64,
        irregularities: kinds.collect(),
        text: String::new(),
    };
    reason.text = sentence(&reason, at);
    reason
}

fn sentence(reason: &Reason, at: usize) -> String {
    let (name, subject) = (reason.feature, FEATURES[at].subject);
    let is_relative = name.ends_with("_vs_median");
    match reason.value {
        None if is_relative => format!("The {subject} cannot be compared with earlier controls."),
        None => format!("The declaration does not fully state the {subject}."),
        Some(_) if at < RATES => rate_sentence(reason, subject),
        Some(log) if is_relative => {
            let ratio = amount(log.exp(), 2);
            format!("The {subject} is {ratio} times the median of this HS subheading.")
        }
        Some(log) => {
            let unit = if name == "log_mass" { " kg" } else { "" };
            format!("The {subject} is about {}{unit}.", amount(log.exp(), 3))
        }
    }
}

fn rate_sentence(reason: &Reason, subject: &str) -> String {
    let Reason { controls, findings, members, .. } = *reason;
    let is_own = reason.feature.starts_with("rate_own_");
    let own = if is_own { " by your administration" } else { "" };
    if controls == 0 {
        return format!("No earlier control of this {subject}{own} is known.");
    }
    let plural = |count| if count == 1 { "" } else { "s" };
    let counted = format!(
        "{findings} of {controls} control{} of this {subject}{own} had a finding",
        plural(controls)
    );
    let place = match findings > 0 && !is_own {
        true => format!(", at {members} administration{}", plural(members)),
        false => String::new(),
    };
    match reason.irregularities.join(", ") {
        kinds if kinds.is_empty() => format!("{counted}{place}."),
        kinds => format!("{counted}{place} ({kinds})."),
    }
}

/// Formats a positive number with this many significant digits, or as a whole number if it has more.
fn amount(number: f64, digits: u8) -> String {
    // A number just below a power of ten is rounded up to it, and then needs one decimal less.
    let magnitude = (number * (1.0 + 0.5 * 0.1_f64.powi(digits.into()))).log10().floor();
    let decimals = (f64::from(digits) - 1.0 - magnitude).clamp(0.0, 9.0) as usize;
    format!("{number:.decimals$}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_show_no_more_digits_than_they_have() {
        let ratios = [0.0712, 0.71, 0.999, 1.04, 19440.5].map(|it| amount(it, 2));
        assert_eq!(ratios, ["0.071", "0.71", "1.0", "1.0", "19440"]);
    }
}
