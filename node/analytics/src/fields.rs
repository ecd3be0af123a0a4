//! The optional fields of a consignment, and whether a member fills them in regardless of the
//! outcome.
//!
//! Here, a *finding* is a control result that found an irregularity, as opposed to a *clean*
//! result.

use crate::{Consignment, ControlResult, metrics::split_mix, threat::OVERALL};

/// A field is ignored if its fill rates in findings and in clean results differ by at least this
/// much.
const MIN_FILL_RATE_GAP: f64 = 0.25;

/// The difference between the fill rates must also be at least this many standard errors.
const MIN_STANDARD_ERRORS: f64 = 4.0;

/// A field that a declaration or a control result may lack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Field {
    Importer,
    Exporter,
    Declarant,
    Departure,
    Office,
    Hs,
    Origin,
    NetMass,
    Value,
}

impl Field {
    pub(crate) const ALL: [Field; 9] = [
        Field::Importer,
        Field::Exporter,
        Field::Declarant,
        Field::Departure,
        Field::Office,
        Field::Hs,
        Field::Origin,
        Field::NetMass,
        Field::Value,
    ];

    /// Returns the field's name, as used in API responses and model cards.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Field::Importer => "importer",
            Field::Exporter => "exporter",
            Field::Declarant => "declarant",
            Field::Departure => "departure",
            Field::Office => "office",
            Field::Hs => "hs",
            Field::Origin => "origin",
            Field::NetMass => "net_mass",
            Field::Value => "value",
        }
    }
}

/// A set of fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Fields(u16);

impl Fields {
    /// Returns the fields for which `predicate` is true.
    pub(crate) fn matching(mut predicate: impl FnMut(Field) -> bool) -> Fields {
        Fields(
            Field::ALL
                .into_iter()
                .filter(|field| predicate(*field))
                .map(|field| 1 << field as u16)
                .sum(),
        )
    }

    pub(crate) fn has(self, field: Field) -> bool {
        self.0 & (1 << field as u16) != 0
    }

    pub(crate) fn has_any(self, fields: &[Field]) -> bool {
        fields.iter().any(|it| self.has(*it))
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = Field> {
        Field::ALL.into_iter().filter(move |it| self.has(*it))
    }
}

/// Counts how often each field is filled in, separately for one member's clean results and
/// findings.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct FieldPresence {
    /// The number of results by outcome: index 0 for clean results, and index 1 for findings.
    results: [i64; 2],
    /// The sum of [`Consignment::completeness`](crate::Consignment::completeness), by field and
    /// outcome. Each result adds from 0 (the field is absent) to 3 (it is complete).
    completeness_sums: [[i64; 2]; Field::ALL.len()],
}

impl FieldPresence {
    /// Adds a result (`sign` 1) or removes it (`sign` -1).
    pub(crate) fn add_or_remove(&mut self, result: &ControlResult, has_finding: bool, sign: i64) {
        let consignment = &result.consignment;
        let outcome = usize::from(has_finding);
        self.results[outcome] += sign;
        for (completeness_sums, field) in self.completeness_sums.iter_mut().zip(Field::ALL) {
            completeness_sums[outcome] += sign * i64::from(consignment.best_completeness(field));
        }
    }

    pub(crate) fn results(&self) -> u64 {
        (self.results[0] + self.results[1]).unsigned_abs()
    }

    /// Returns the share of the results that state each field. A partial HS code counts in part.
    pub(crate) fn shares(&self) -> [f64; Field::ALL.len()] {
        self.completeness_sums
            .map(|[clean, found]| (clean + found) as f64 / 3.0 / self.results() as f64)
    }

    /// Returns a field's fill rates in clean results and in findings, and their difference measured
    /// in standard errors. Returns `None` unless both outcomes occur.
    fn fill_rates(&self, field: Field) -> Option<([f64; 2], f64)> {
        let [clean_count, finding_count] = self.results.map(|it| it as f64);
        let filled_counts = self.completeness_sums[field as usize].map(|it| it as f64 / 3.0);
        let rates = [filled_counts[0] / clean_count, filled_counts[1] / finding_count];
        let pooled_rate = (filled_counts[0] + filled_counts[1]) / (clean_count + finding_count);
        let standard_error =
            (pooled_rate * (1.0 - pooled_rate) * (1.0 / clean_count + 1.0 / finding_count)).sqrt();
        (standard_error > 0.0 && standard_error.is_finite())
            .then(|| (rates, (rates[0] - rates[1]).abs() / standard_error))
    }

    /// Returns the fields whose presence leaks the outcome.
    pub(crate) fn leaking_fields(&self) -> Fields {
        Fields::matching(|field| {
            self.fill_rates(field).is_some_and(|([clean_rate, finding_rate], standard_errors)| {
                (clean_rate - finding_rate).abs() >= MIN_FILL_RATE_GAP
                    && standard_errors >= MIN_STANDARD_ERRORS
            })
        })
    }

    /// Returns a result's consignment without the fields whose presence would leak the outcome. In
    /// addition, each field is hidden with the probability `masked_share`. An HS code is hidden by
    /// cutting it to its first four digits.
    pub(crate) fn masked_consignment(
        &self,
        result: &ControlResult,
        masked_share: f64,
    ) -> Consignment {
        let has_finding = result.has_finding(OVERALL);
        let mut rng_state = result.seed;
        let leaking_fields = self.leaking_fields();
        let mut draw = || split_mix(&mut rng_state) as f64 / u64::MAX as f64;
        let mut masked = result.consignment.without(Fields::matching(|field| {
            // `masked_share` never removes an HS code here. The code is shortened below instead.
            let kept_share = if field == Field::Hs { 1.0 } else { 1.0 - masked_share };
            draw() > kept_share * self.keep_probability(field, has_finding)
                || leaking_fields.has(field)
        }));
        if draw() < masked_share {
            masked
                .lines
                .iter_mut()
                .for_each(|line| line.hs = line.hs.map(|hs| hs.prefix(4).unwrap_or(hs)));
        }
        masked
    }

    /// Returns the probability of keeping `field` in a result with the specified outcome. The
    /// probability is chosen so that findings and clean results end up with the same fill rate.
    fn keep_probability(&self, field: Field, has_finding: bool) -> f64 {
        match self.fill_rates(field) {
            Some((rates, standard_errors)) if standard_errors >= MIN_STANDARD_ERRORS / 2.0 => {
                (rates[usize::from(!has_finding)] / rates[usize::from(has_finding)]).min(1.0)
            }
            _ => 1.0,
        }
    }
}
