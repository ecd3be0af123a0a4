//! Foreign input: declarations that are unlike those on which the model was tested.
//!
//! An export that loses the leading zeros of its identifiers is still valid, and every operator in it looks new and average.
//! One declaration cannot show that, but many can. The margins are wide, because controls are no fair sample of the border.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Model, Score, card::Warning, features::Group, fields::Field};

/// The fields whose values are looked up, each with its group.
pub(crate) const COMPARED: [(Field, Group); 7] = [
    (Field::Importer, Group::Importer),
    (Field::Exporter, Group::Exporter),
    (Field::Declarant, Group::Declarant),
    (Field::Departure, Group::Departure),
    (Field::Office, Group::Office),
    (Field::Hs, Group::Hs6),
    (Field::Origin, Group::Origin),
];

/// The names of the bands of scores, and the share of the test cases below each.
const BANDS: [(&str, f64); 2] = [("upper-half", 0.5), ("top-tenth", 0.9)];

/// Fewest test cases from which a share is expected.
pub(crate) const MIN_CASES: usize = 30;

/// A share is unusual below this part of the expected one.
const FAR_BELOW: f64 = 0.25;

/// Fewest expected known values, and expected scores in a band, whose absence is no chance.
const MIN_KNOWN: f64 = 8.0;
const MIN_IN_BAND: f64 = 20.0;

/// Declarations beyond which [`Observed::fade`] halves the counts.
const REMEMBERED: u64 = 1000;

/// For each compared field, whether an earlier control had a declaration's value; `None` if the declaration has none.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Known(pub(crate) [Option<bool>; COMPARED.len()]);

/// The input and the scores of a model in its test period.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Profile {
    /// By field: the share of the stated values that were known.
    known: BTreeMap<String, f64>,
    /// For each band: its lower end, and the share of the scores above that.
    bands: [(f64, f64); BANDS.len()],
    /// Whether the cases resemble all declarations. Selected controls score higher.
    is_unbiased: bool,
}

impl Profile {
    /// Describes test cases; `None` if they are too few.
    pub(crate) fn new(cases: &[(Known, f64)], is_unbiased: bool) -> Option<Profile> {
        let mut scores: Vec<f64> = cases.iter().map(|it| it.1).collect();
        scores.sort_by(f64::total_cmp);
        let band = |(_, below): (&str, f64)| {
            // The model's file has single precision, so its scores differ a little from these.
            let end = scores[(scores.len() as f64 * below) as usize] * (1.0 + 1e-4);
            (end, scores.iter().filter(|it| **it > end).count() as f64 / scores.len() as f64)
        };
        let known = COMPARED.iter().enumerate().filter_map(|(at, (field, _))| {
            let stated: Vec<bool> = cases.iter().filter_map(|it| it.0.0[at]).collect();
            let share = stated.iter().filter(|it| **it).count() as f64 / stated.len() as f64;
            (stated.len() >= MIN_CASES).then(|| (field.name().into(), share))
        });
        (cases.len() >= MIN_CASES).then(|| Profile {
            known: known.collect(),
            bands: BANDS.map(band),
            is_unbiased,
        })
    }
}

/// Counts of the declarations that one model has scored.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    declarations: u64,
    stated: [u64; COMPARED.len()],
    known: [u64; COMPARED.len()],
    in_band: [u64; BANDS.len()],
}

/// One share among the scored declarations, beside that of the test period.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Comparison {
    /// A field, for the share of its known values, or a band of scores.
    pub name: &'static str,
    /// Declarations that count towards the share.
    pub count: u64,
    /// All declarations that could.
    pub of: u64,
    /// The share in the test period.
    pub expected: f64,
    /// Whether the two shares are far apart.
    pub is_unusual: bool,
}

impl Observed {
    /// Counts a score of the model.
    pub fn add(&mut self, model: &Model, score: &Score) {
        self.declarations += 1;
        for (at, known) in score.known.0.into_iter().enumerate() {
            self.stated[at] += u64::from(known.is_some());
            self.known[at] += u64::from(known == Some(true));
        }
        let bands = model.profile.iter().flat_map(|it| it.bands);
        for (count, (end, _)) in self.in_band.iter_mut().zip(bands) {
            *count += u64::from(score.score > end);
        }
    }

    /// Lets the earlier declarations of an endless stream count less.
    pub fn fade(&mut self) {
        if self.declarations > REMEMBERED {
            let counts = self.stated.iter_mut().chain(&mut self.known).chain(&mut self.in_band);
            counts.chain([&mut self.declarations]).for_each(|it| *it /= 2);
        }
    }

    /// Compares the known values of each field that the model relies on.
    pub fn values(&self, model: &Model) -> Vec<Comparison> {
        let compare = |(at, (field, _)): (usize, &(Field, Group))| {
            let profile = model.profile.as_ref().filter(|_| model.fields.has(*field))?;
            let (count, of, expected) =
                (self.known[at], self.stated[at], *profile.known.get(field.name())?);
            let is_unusual = is_far_below(count, expected * of as f64, MIN_KNOWN);
            Some(Comparison { name: field.name(), count, of, expected, is_unusual })
        };
        COMPARED.iter().enumerate().filter_map(compare).collect()
    }

    /// Compares the distribution of the scores.
    pub fn scores(&self, model: &Model) -> Vec<Comparison> {
        let (Some(profile), of) = (&model.profile, self.declarations) else { return Vec::new() };
        let compare = |at: usize| {
            let (count, (_, expected)) = (self.in_band[at], profile.bands[at]);
            let is_low =
                profile.is_unbiased && is_far_below(count, expected * of as f64, MIN_IN_BAND);
            let is_high = of as f64 >= 2.0 * MIN_IN_BAND
                && count as f64 > f64::max(expected / FAR_BELOW, 0.5) * of as f64;
            Comparison { name: BANDS[at].0, count, of, expected, is_unusual: is_low || is_high }
        };
        (0..BANDS.len()).map(compare).collect()
    }

    /// Returns the warnings `unknown-values` and `unusual-scores`, where they apply.
    pub fn warnings(&self, model: &Model) -> Vec<Warning> {
        let unusual = |all: Vec<Comparison>, say: fn(&str) -> String| {
            let describe = |it: Comparison| {
                let (what, expected) = (say(it.name), 100.0 * it.expected);
                format!(
                    "{} of {} declarations {what} (expected about {expected:.0} %)",
                    it.count, it.of
                )
            };
            let all: Vec<_> = all.into_iter().filter(|it| it.is_unusual).map(describe).collect();
            (!all.is_empty()).then(|| all.join("; "))
        };
        let values = unusual(self.values(model), |field| format!("have a known {field}"));
        let values = values.map(|it| {
            let message = format!(
                "Far fewer values occur in control results than in the model's test period: {it}. An unknown \
                 value counts as average, so these scores can be far too low. Check leading zeros, schemes \
                 and the direction."
            );
            Warning::new("unknown-values", message)
        });
        let scores =
            unusual(self.scores(model), |band| format!("score in its {}", band.replace('-', " ")));
        let scores = scores.map(|it| {
            let message = format!(
                "The scores are unlike those of the model's test period: {it}. Unless these declarations were \
                 preselected, check their units, currencies and codes."
            );
            Warning::new("unusual-scores", message)
        });
        values.into_iter().chain(scores).collect()
    }
}

fn is_far_below(count: u64, expected: f64, fewest: f64) -> bool {
    expected >= fewest && (count as f64) < FAR_BELOW * expected
}
