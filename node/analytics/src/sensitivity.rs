//! Finds out whether a test depends on a [draw](crate::draws) that no scores can check.
//!
//! If the draw came first, the random controls alone represent all declarations. If it came after
//! the selections, the random controls represent only the rest, and the selections complete them
//! with a weight that equals the share of the draw. The scores of a selecting model show that
//! [share](DrawShare). Without such a model, several shares are tried.

use std::{collections::BTreeMap, ops::RangeBounds};

use precinto_protocol::aeo::Date;

use crate::{
    evaluation::Case,
    metrics::{Ranking, estimate_metrics},
    threat::OVERALL,
    training::FEW_RANDOM_FINDINGS,
    verdict::{MIN_AUC_DROP, RECENT_DAYS},
};

/// The numbers of declarations for which one random control may stand, if nothing measures it.
const RANDOM_WEIGHTS: [u32; 4] = [1, 4, 16, 64];

/// A tested model's score of each case. The score of an external model can be missing.
pub(crate) type Scores = [Option<f64>];

/// The indices of the cases of one selector, in order, and of the random controls of its period.
#[derive(Clone, Copy)]
pub(crate) struct Group<'a> {
    pub(crate) selected: &'a [usize],
    pub(crate) random: &'a [usize],
}

/// Measures the share of the draw. A model's high scores all lead to a control, so the random
/// controls among them are the share of a complete draw.
#[derive(Default)]
pub(crate) struct DrawShare {
    high_by_day: BTreeMap<Date, Split>,
    /// The number of high scores that other selections have taken from the model.
    taken: u32,
}

/// The cause of a control that has a high score of the selecting model.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum High {
    Drawn,
    Selected,
    /// A rule or an officer selected the control.
    Taken,
}

/// A number of controls, and how many of them were drawn at random.
#[derive(Clone, Copy, Default)]
pub(crate) struct Split {
    pub(crate) drawn: u32,
    pub(crate) total: u32,
}

impl Split {
    pub(crate) fn add(&mut self, is_drawn: bool) {
        *self = self.plus(Split { drawn: is_drawn.into(), total: 1 });
    }

    pub(crate) fn plus(self, other: Split) -> Split {
        Split { drawn: self.drawn + other.drawn, total: self.total + other.total }
    }

    pub(crate) fn share(self) -> f64 {
        f64::from(self.drawn) / f64::from(self.total.max(1))
    }

    /// Returns the standard errors by which this share is below that of `other`.
    pub(crate) fn errors_below(self, other: Split) -> f64 {
        let pooled = self.plus(other).share();
        let inverse_sizes = 1.0 / f64::from(self.total) + 1.0 / f64::from(other.total);
        let errors =
            (other.share() - self.share()) / (pooled * (1.0 - pooled) * inverse_sizes).sqrt();
        // Without controls of both kinds, the shares cannot differ.
        if errors.is_nan() { 0.0 } else { errors }
    }
}

/// The controls of a [`Group`] whose draw decides a test.
pub(crate) struct Doubt {
    pub(crate) selected: Vec<usize>,
    pub(crate) random: Vec<usize>,
}

impl DrawShare {
    /// Counts a control that has a high score of the selecting model.
    pub(crate) fn count(&mut self, day: Date, cause: High) {
        self.high_by_day.entry(day).or_default().add(cause == High::Drawn);
        self.taken += u32::from(cause == High::Taken);
    }

    /// Returns the controls with high scores on some days.
    pub(crate) fn split(&self, days: impl RangeBounds<Date>) -> Split {
        self.high_by_day.range(days).map(|(_, it)| *it).fold(Split::default(), Split::plus)
    }

    /// Returns the controls of `group` on whose draw a conclusion about the `tested` models
    /// depends. A doubt about the days without a measured share does not extend to the other days,
    /// so that the controls after a corrected draw count.
    pub(crate) fn doubt(
        &self,
        cases: &[Case<'_>],
        group: Group<'_>,
        tested: &[&Scores],
    ) -> Option<Doubt> {
        let Split { drawn, total } = self.split(..);
        // A draw after the other selections has covered only the high scores that they left.
        let weight = (total - self.taken + drawn / 2).checked_div(drawn);
        let is_measured = |index: &usize| {
            let day = cases[*index].consignment.day;
            weight.is_some()
                && self.high_by_day.range(..=day).next().is_some()
                && self.high_by_day.range(day..).next().is_some()
        };
        let split = |all: &[usize]| all.iter().copied().partition::<Vec<_>, _>(is_measured);
        let (measured_selected, selected) = split(group.selected);
        let (measured_random, random) = split(group.random);
        let measured = Group { selected: &measured_selected, random: &measured_random };
        if depends_on_draw(cases, measured, tested, weight.as_slice()) {
            let Group { selected, random } = group;
            return Some(Doubt { selected: selected.into(), random: random.into() });
        }
        let others = Group { selected: &selected, random: &random };
        let is_in_doubt = depends_on_draw(cases, others, tested, &RANDOM_WEIGHTS);
        is_in_doubt.then_some(Doubt { selected, random })
    }
}

/// Whether a conclusion from the random controls fails if they were drawn among the rest, and one
/// of them stands for any of `weights` declarations. A conclusion is that one of the `tested`
/// models ranks better than chance, or than another of them.
fn depends_on_draw(
    cases: &[Case<'_>],
    group: Group<'_>,
    tested: &[&Scores],
    weights: &[u32],
) -> bool {
    let Some(last) = group.random.last() else { return false };
    // A verdict prefers the newest controls, whose draw may differ from that of the earlier ones.
    let is_old = |index: &usize| {
        cases[*index].consignment.day.0 + RECENT_DAYS <= cases[*last].consignment.day.0
    };
    let recent = Group {
        selected: &group.selected[group.selected.partition_point(is_old)..],
        random: &group.random[group.random.partition_point(is_old)..],
    };
    let chance = vec![Some(0.0); cases.len()];
    let loses_any_lead = |group: Group<'_>| {
        let rivals = || tested.iter().copied().chain([&chance[..]]);
        tested
            .iter()
            .any(|model| rivals().any(|rival| loses_lead(cases, group, [model, rival], weights)))
    };
    loses_any_lead(group) || recent.random.len() < group.random.len() && loses_any_lead(recent)
}

/// Whether the first of `models` clearly leads on the random controls, and loses that lead or a
/// clear part of it when the selections are added.
fn loses_lead(cases: &[Case<'_>], group: Group<'_>, models: [&Scores; 2], weights: &[u32]) -> bool {
    let has_scores = |index: &usize| models.iter().all(|scores| scores[*index].is_some());
    let mut scored = Vec::from_iter(group.random.iter().copied().filter(has_scores));
    let random_count = scored.len();
    let has_finding = |index: usize| cases[index].labels[OVERALL];
    if (scored.iter().filter(|it| has_finding(**it)).count() as u64) < FEW_RANDOM_FINDINGS {
        return false;
    }
    scored.extend(group.selected.iter().copied().filter(has_scores));
    let rank = |indices: &[usize]| {
        models.map(|scores| {
            Ranking::new(indices.iter().filter_map(|it| Some((scores[*it]?, has_finding(*it)))))
        })
    };
    let [model, rival] = rank(&scored);
    let lead = |random_weight: u32, selected_weight: u32| {
        let weight = |at: usize| if at < random_count { random_weight } else { selected_weight };
        Some(model.weighted_curve(weight).auc()? - rival.weighted_curve(weight).auc()?)
    };
    let lowest = weights.iter().filter_map(|it| lead(*it, 1)).fold(f64::MAX, f64::min);
    if lead(1, 0).is_none_or(|on_random| on_random - lowest < MIN_AUC_DROP) {
        return false;
    }
    let [model, rival] = rank(&scored[..random_count]);
    estimate_metrics(&model, Some(&rival)).is_some_and(|on_random| {
        let least_lead = on_random.auc.low.0;
        least_lead > 0.0 && lowest < MIN_AUC_DROP.max(least_lead - MIN_AUC_DROP)
    })
}
