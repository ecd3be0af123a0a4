//! The reasons for a score, as numbers and as sentences.

use std::cmp::Reverse;

use serde::Serialize;

use crate::{
    Currency, Feature, Threat,
    features::{Kind, RateCounts, Scope},
};

/// Maximum number of irregularity types in one reason.
const MAX_IRREGULARITIES: usize = 3;

/// One feature's contribution to a score.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Reason {
    /// Name of the feature.
    pub feature: &'static str,
    /// TreeSHAP contribution to the log-odds; a positive one raises the score.
    pub contribution: f64,
    /// Value of the feature; `None` if the declaration lacks the fields for it.
    pub value: Option<f64>,
    /// The currency, if `value` is the logarithm of an amount of money.
    pub currency: Option<Currency>,
    /// The direction of trade, if the feature is a rate that counts only controls of that
    /// direction.
    pub direction: Option<&'static str>,
    /// If the feature is a rate, the number of controls from which it was computed.
    pub controls: u64,
    /// Controls among these with a finding.
    pub findings: u64,
    /// Number of administrations that reported these findings.
    pub members: u64,
    /// The most frequent types of irregularities among these findings.
    pub irregularities: Vec<String>,
    /// The reason as a sentence.
    pub text: String,
}

impl Reason {
    /// Creates a reason. `is_stated` is true if the line contains the fields that the feature
    /// needs. `value` can still be `None`, for example without an exchange rate.
    pub(crate) fn new(
        (feature, threat): (&Feature, Option<Threat>),
        contribution: f64,
        (value, is_stated): (Option<f32>, bool),
        (currency, direction): (Option<Currency>, Option<&'static str>),
        RateCounts { controls, findings, members, irregularities }: RateCounts,
    ) -> Reason {
        let mut kinds: Vec<_> = irregularities.into_iter().collect();
        kinds.sort_by_key(|(_, count)| Reverse(*count));
        let kinds = kinds.into_iter().take(MAX_IRREGULARITIES).map(|(kind, _)| kind.to_string());
        let is_money = matches!(feature.kind, Kind::Value | Kind::ValuePerKg);
        let mut reason = Reason {
            feature: feature.name,
            contribution,
            value: value.map(f64::from),
            currency: currency.filter(|_| is_money && is_stated),
            direction: direction.filter(|_| matches!(feature.kind, Kind::Rate(..))),
            controls,
            findings,
            members,
            irregularities: kinds.collect(),
            text: String::new(),
        };
        reason.text = reason.sentence(feature, threat);
        reason
    }

    fn sentence(&self, Feature { subject, kind, .. }: &Feature, threat: Option<Threat>) -> String {
        let is_relative = matches!(kind, Kind::MassVsMedian | Kind::ValueVsMedian);
        match (self.value, kind, self.currency) {
            // `currency` is set only if the line states the amount. If the value is still missing,
            // the amount could not be converted to that currency.
            (None, _, Some(currency)) => {
                format!("The {subject} was not checked: there is no exchange rate to {currency}.")
            }
            (None, ..) if is_relative => {
                format!("The {subject} cannot be compared with earlier controls.")
            }
            (None, ..) => format!("The declaration does not fully state the {subject}."),
            (Some(_), Kind::Rate(_, scope), _) => self.rate_sentence(subject, *scope, threat),
            (Some(log_value), ..) if is_relative => {
                let ratio = format_significant(log_value.exp(), 2);
                format!("The {subject} is {ratio} times the median of this HS subheading.")
            }
            (Some(log_value), _, currency) => {
                let unit = currency.map_or_else(|| "kg".into(), String::from);
                format!("The {subject} is about {} {unit}.", format_significant(log_value.exp(), 3))
            }
        }
    }

    fn rate_sentence(&self, subject: &str, scope: Scope, threat: Option<Threat>) -> String {
        let Reason { controls, findings, members, .. } = *self;
        let by_own_member = if scope == Scope::Own { " by your administration" } else { "" };
        let (period_adjective, prefix) =
            if scope == Scope::Recent { ("recent", "recently about ") } else { ("earlier", "") };
        let direction = self.direction.map(|it| format!("{it} ")).unwrap_or_default();
        // The sentences speak of the rates, because the node can know further controls: those of
        // other directions, and those that no agreement shares for training.
        if controls == 0 {
            return format!(
                "The rates count no {period_adjective} {direction}control of this {subject}{by_own_member}."
            );
        }
        let plural = |count| if count == 1 { "" } else { "s" };
        let finding = match threat {
            None => "a finding",
            Some(Threat::Revenue) => "a finding on revenue",
            Some(Threat::Restricted) => "a finding of restricted goods",
            Some(Threat::Narcotics) => "a finding of narcotics",
            Some(Threat::Weapons) => "a finding of weapons",
            Some(Threat::Serious) => "a serious finding",
        };
        let mut text = format!(
            "In the rates, {prefix}{findings} of {controls} {direction}control{} of this {subject}{by_own_member} had {finding}",
            plural(controls)
        );
        if findings > 0 && scope == Scope::All {
            text += &format!(", at {members} administration{}", plural(members));
        }
        if !self.irregularities.is_empty() && scope != Scope::Recent {
            text += &format!(" ({})", self.irregularities.join(", "));
        }
        // A rate is the actual findings divided by the expected findings, so 1 is average.
        let is_usual = findings > 0 && self.value.is_some_and(|rate| rate <= 1.0);
        text + if is_usual { ". That is no more than usual for such controls." } else { "." }
    }
}

/// Formats a positive number with `digits` significant digits. Digits before the decimal point are
/// never dropped.
fn format_significant(number: f64, digits: u8) -> String {
    // A number just below a power of ten is rounded up to it, and then needs one decimal less.
    let magnitude = (number * (1.0 + 0.5 * 0.1_f64.powi(digits.into()))).log10().floor();
    let decimals = (f64::from(digits) - 1.0 - magnitude).clamp(0.0, 9.0) as usize;
    format!("{number:.decimals$}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formatting_rounds_decimals_and_keeps_integer_digits() {
        let ratios = [0.0712, 0.71, 0.999, 1.04, 19440.5].map(|it| format_significant(it, 2));
        assert_eq!(ratios, ["0.071", "0.71", "1.0", "1.0", "19440"]);
    }
}
