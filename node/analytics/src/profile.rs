//! Detects input drift: declarations that differ from those on which the model was tested.
//!
//! For example, a data file that has lost the leading zeros of its identifiers is still valid, but
//! every operator in it looks new and gets an average rate. Such an error shows only across many
//! declarations. The tolerances are wide, because the model was tested on control results, which
//! are a biased sample of all declarations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    Model, Presence, Score,
    card::Warning,
    features::{Group, MASS_VS_MEDIAN_COLUMN, VALUE_COLUMN, VALUE_VS_MEDIAN_COLUMN},
    fields::Field,
};

/// The fields that are checked for known values, each with its group. A value is known if it
/// occurred in an earlier control.
pub(crate) const COMPARED_FIELDS: [(Field, Group); 7] = [
    (Field::Importer, Group::Importer),
    (Field::Exporter, Group::Exporter),
    (Field::Declarant, Group::Declarant),
    (Field::Departure, Group::Departure),
    (Field::Office, Group::Office),
    (Field::Hs, Group::Hs6),
    (Field::Origin, Group::Origin),
];

/// Indices of the numeric features that are compared with the test period.
pub(crate) const AMOUNT_COLUMNS: [usize; 3] =
    [VALUE_COLUMN, MASS_VS_MEDIAN_COLUMN, VALUE_VS_MEDIAN_COLUMN];

/// The declarations whose score or amount is above, or below, a quantile of the test period.
struct Band {
    name: &'static str,
    /// The phrase that describes the band in a warning. The word "its" in a phrase, as in "above
    /// its median", refers to the test period.
    phrase: &'static str,
    /// Index in [`AMOUNT_COLUMNS`]; `None` for the score.
    amount_index: Option<usize>,
    quantile: f64,
    is_above: bool,
}

const fn median_band(
    name: &'static str,
    phrase: &'static str,
    amount_index: usize,
    is_above: bool,
) -> Band {
    Band { name, phrase, amount_index: Some(amount_index), quantile: 0.5, is_above }
}

const BANDS: [Band; 8] = [
    Band {
        name: "upper-half",
        phrase: "score in its upper half",
        amount_index: None,
        quantile: 0.5,
        is_above: true,
    },
    Band {
        name: "top-tenth",
        phrase: "score in its top tenth",
        amount_index: None,
        quantile: 0.9,
        is_above: true,
    },
    median_band("high-value", "have a value above its median", 0, true),
    median_band("low-value", "have a value below its median", 0, false),
    median_band("heavy", "are heavy for their goods", 1, true),
    median_band("light", "are light for their goods", 1, false),
    median_band("dear", "have a high price for their goods", 2, true),
    median_band("cheap", "have a low price for their goods", 2, false),
];

impl Band {
    fn measure(&self, input: &DriftInput, score: f64) -> Option<f64> {
        self.amount_index.map_or(Some(score), |index| input.amounts[index].map(f64::from))
    }

    /// Whether `measure` is beyond the band's `threshold`. The comparison has a tolerance,
    /// because the model file has single precision and its scores differ slightly from the scores
    /// in the test.
    fn contains(&self, measure: f64, threshold: f64) -> bool {
        (if self.is_above { measure - threshold } else { threshold - measure })
            > 1e-4 * threshold.abs()
    }

    /// Whether the band's share is about the same among the consignments that were selected for
    /// their risk as among all declarations. This is false for scores and customs values, which
    /// tend to be higher in selected consignments.
    fn is_unaffected_by_selection(&self) -> bool {
        self.amount_index.is_some_and(|index| AMOUNT_COLUMNS[index] != VALUE_COLUMN)
    }
}

/// Minimum number of test cases for computing an expected share.
pub(crate) const MIN_CASES: usize = 30;

/// A share is unusually low if it is below `expected * UNUSUAL_RATIO`. A share is unusually high if
/// it is above both `expected / UNUSUAL_RATIO` and one half. Only bands of scores are checked for a
/// high share.
const UNUSUAL_RATIO: f64 = 0.25;

/// A warning about too few known values is given only if at least this many known values were
/// expected.
const MIN_EXPECTED_KNOWN: f64 = 8.0;
/// A warning about too few declarations in a band is given only if at least this many were expected
/// in the band.
const MIN_EXPECTED_IN_BAND: f64 = 20.0;

/// [`DriftMonitor::decay_counts`] halves all counts once there are more declarations than this.
const MAX_DECLARATIONS: u64 = 300;

/// The inputs of one declaration that are compared with the test period.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct DriftInput {
    /// For each compared field, whether an earlier control had the value; `None` if the declaration
    /// has none.
    pub(crate) is_field_seen: [Option<bool>; COMPARED_FIELDS.len()],
    /// Each of [`AMOUNT_COLUMNS`], taken from the first line that has the amount.
    pub(crate) amounts: [Option<f32>; AMOUNT_COLUMNS.len()],
}

/// The distributions of a model's inputs and scores in its test period.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Profile {
    /// Maps each field to the share of its values that had occurred in earlier controls.
    known: BTreeMap<String, f64>,
    /// The threshold of each band and the share of the cases in the band, by band name.
    bands: BTreeMap<String, (f64, f64)>,
    /// Whether the test cases are representative of all declarations. Controls selected for their
    /// risk are not: they score higher.
    is_unbiased: bool,
}

impl Profile {
    /// Builds the profile from the input and score of each test case. Returns `None` if there are
    /// too few cases.
    pub(crate) fn new(cases: &[(DriftInput, f64)], is_unbiased: bool) -> Option<Profile> {
        let bands = BANDS.iter().filter_map(|band| {
            let mut measurements: Vec<f64> =
                cases.iter().filter_map(|(input, score)| band.measure(input, *score)).collect();
            measurements.sort_by(f64::total_cmp);
            let threshold = *measurements
                .get((measurements.len() as f64 * band.quantile) as usize)
                .filter(|_| measurements.len() >= MIN_CASES)?;
            let share =
                measurements.iter().filter(|value| band.contains(**value, threshold)).count()
                    as f64
                    / measurements.len() as f64;
            Some((band.name.into(), (threshold, share)))
        });
        let known = COMPARED_FIELDS.iter().enumerate().filter_map(|(index, (field, _))| {
            let known_flags: Vec<bool> =
                cases.iter().filter_map(|(input, _)| input.is_field_seen[index]).collect();
            let share =
                known_flags.iter().filter(|it| **it).count() as f64 / known_flags.len() as f64;
            (known_flags.len() >= MIN_CASES).then(|| (field.name().into(), share))
        });
        (cases.len() >= MIN_CASES).then(|| Profile {
            known: known.collect(),
            bands: bands.collect(),
            is_unbiased,
        })
    }
}

/// Counts of the declarations that one model has scored.
#[derive(Clone, Debug, Default)]
pub struct DriftMonitor {
    declarations: u64,
    /// For each compared field, the number of declarations that have a value in the field.
    with_value: [u64; COMPARED_FIELDS.len()],
    /// For each compared field, the number of declarations whose value occurred in an earlier
    /// control.
    known: [u64; COMPARED_FIELDS.len()],
    /// For each band, the number of declarations that have the score or amount which the band
    /// tests.
    with_measurement: [u64; BANDS.len()],
    in_band: [u64; BANDS.len()],
    presence: Presence,
}

/// A share among the scored declarations, compared with the same share in the test period.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Comparison {
    /// The name of a field or of a band (a range of scores or amounts). For a field, the share of
    /// known values is compared.
    pub name: &'static str,
    /// The numerator: declarations that have a known value, or are in the band.
    pub count: u64,
    /// The denominator: declarations that have the field or the amount.
    pub total: u64,
    /// The share in the test period.
    pub expected: f64,
    /// Whether the two shares are far apart.
    pub is_unusual: bool,
}

impl DriftMonitor {
    /// Counts a score of the model.
    pub fn add(&mut self, model: &Model, score: &Score) {
        let input: &DriftInput = &score.drift_input;
        self.declarations += 1;
        self.presence.add(&score.presence);
        for (index, known) in input.is_field_seen.into_iter().enumerate() {
            self.with_value[index] += u64::from(known.is_some());
            self.known[index] += u64::from(known == Some(true));
        }
        for (index, band) in BANDS.iter().enumerate() {
            let threshold = model.profile.as_ref().and_then(|it| it.bands.get(band.name));
            if let Some((measure, (threshold, _))) = band.measure(input, score.score).zip(threshold)
            {
                self.with_measurement[index] += 1;
                self.in_band[index] += u64::from(band.contains(measure, *threshold));
            }
        }
    }

    /// Halves the counts when they grow large, so that older declarations weigh less.
    pub fn decay_counts(&mut self) {
        if self.declarations > MAX_DECLARATIONS {
            let counts = self
                .with_value
                .iter_mut()
                .chain(&mut self.known)
                .chain(&mut self.with_measurement)
                .chain(&mut self.in_band);
            counts.chain([&mut self.declarations]).for_each(|it| *it /= 2);
            self.presence.halve();
        }
    }

    /// Compares the share of known values with the test period, for each field that the model
    /// relies on.
    pub fn compare_known_values(&self, model: &Model) -> Vec<Comparison> {
        let compare = |(index, (field, _)): (usize, &(Field, Group))| {
            let profile = model.profile.as_ref().filter(|_| model.relevant_fields.has(*field))?;
            let count = self.known[index];
            let total = self.with_value[index];
            let expected = *profile.known.get(field.name())?;
            let is_unusual = is_far_below(count, expected * total as f64, MIN_EXPECTED_KNOWN);
            Some(Comparison { name: field.name(), count, total, expected, is_unusual })
        };
        COMPARED_FIELDS.iter().enumerate().filter_map(compare).collect()
    }

    /// Compares the distributions of the scores and of the amounts.
    pub fn compare_distributions(&self, model: &Model) -> Vec<Comparison> {
        let compare = |(index, band): (usize, &Band)| {
            let profile = model.profile.as_ref()?;
            let count = self.in_band[index];
            let total = self.with_measurement[index];
            let (_, expected) = *profile.bands.get(band.name)?;
            let is_low = (profile.is_unbiased || band.is_unaffected_by_selection())
                && is_far_below(count, expected * total as f64, MIN_EXPECTED_IN_BAND);
            let is_high = band.amount_index.is_none()
                && total as f64 >= 2.0 * MIN_EXPECTED_IN_BAND
                && count as f64 > f64::max(expected / UNUSUAL_RATIO, 0.5) * total as f64;
            Some(Comparison {
                name: band.name,
                count,
                total,
                expected,
                is_unusual: is_low || is_high,
            })
        };
        BANDS.iter().enumerate().filter_map(compare).collect()
    }

    /// Returns the warnings `vanished-fields`, `unknown-values` and `unusual-scores`, where they
    /// apply.
    pub fn warnings(&self, model: &Model) -> Vec<Warning> {
        let describe_unusual = |comparisons: Vec<Comparison>, phrase_for: fn(&str) -> String| {
            let describe = |comparison: Comparison| {
                let phrase = phrase_for(comparison.name);
                let expected = 100.0 * comparison.expected;
                format!(
                    "{} of {} declarations {phrase} (expected about {expected:.0} %)",
                    comparison.count, comparison.total
                )
            };
            let descriptions: Vec<_> =
                comparisons.into_iter().filter(|it| it.is_unusual).map(describe).collect();
            (!descriptions.is_empty()).then(|| descriptions.join("; "))
        };
        let values_warning = describe_unusual(self.compare_known_values(model), |field| {
            format!("have a known {field}")
        });
        let values_warning = values_warning.map(|details| {
            let message = format!(
                "In one batch, only {details}. A value that occurs in no control result counts as average, so these \
                 scores can be far too low. Check leading zeros, schemes and the direction."
            );
            Warning::new("unknown-values", message)
        });
        let scores_warning = describe_unusual(self.compare_distributions(model), |name| {
            BANDS.iter().filter(|it| it.name == name).map(|it| it.phrase).collect()
        });
        let scores_warning = scores_warning.map(|details| {
            let message = format!(
                "The scores or amounts are unlike those of the model's test period. In one batch, {details}. Unless these declarations were \
                 preselected, check their units, currencies and codes."
            );
            Warning::new("unusual-scores", message)
        });
        [self.presence.warning(model), values_warning, scores_warning]
            .into_iter()
            .flatten()
            .collect()
    }
}

fn is_far_below(count: u64, expected: f64, min_expected: f64) -> bool {
    expected >= min_expected && (count as f64) < UNUSUAL_RATIO * expected
}
