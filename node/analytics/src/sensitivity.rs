//! Finds out whether a test depends on a [draw](crate::draws) that no scores can check.
//!
//! If the draw came first, the random controls alone represent all declarations. If it came after
//! the selections, the random controls represent only the rest, and the selections complete them
//! with a weight that equals the share of the draw. That share is unknown, so several are tried.

use crate::{
    evaluation::Case,
    metrics::{Ranking, estimate_metrics},
    threat::OVERALL,
    training::FEW_RANDOM_FINDINGS,
    verdict::{MIN_AUC_DROP, RECENT_DAYS},
};

/// The numbers of declarations for which one random control may stand.
const RANDOM_WEIGHTS: [u32; 4] = [1, 4, 16, 64];

/// A tested model's score of each case. The score of an external model can be missing.
pub(crate) type Scores = [Option<f64>];

/// The indices of the cases of one selector, in order, and of the random controls of its period.
#[derive(Clone, Copy)]
pub(crate) struct Group<'a> {
    pub(crate) selected: &'a [usize],
    pub(crate) random: &'a [usize],
}

/// Whether a conclusion from the random controls fails if they were drawn among the rest. A
/// conclusion is that one of the `tested` models ranks better than chance, or than another of them.
pub(crate) fn depends_on_draw(cases: &[Case<'_>], group: Group<'_>, tested: &[&Scores]) -> bool {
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
        tested.iter().any(|model| rivals().any(|rival| loses_lead(cases, group, [model, rival])))
    };
    loses_any_lead(group) || recent.random.len() < group.random.len() && loses_any_lead(recent)
}

/// Whether the first of `models` clearly leads on the random controls, and loses that lead or a
/// clear part of it when the selections are added.
fn loses_lead(cases: &[Case<'_>], group: Group<'_>, models: [&Scores; 2]) -> bool {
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
    let lowest = RANDOM_WEIGHTS.iter().filter_map(|it| lead(*it, 1)).fold(f64::MAX, f64::min);
    if lead(1, 0).is_none_or(|on_random| on_random - lowest < MIN_AUC_DROP) {
        return false;
    }
    let [model, rival] = rank(&scored[..random_count]);
    estimate_metrics(&model, Some(&rival)).is_some_and(|on_random| {
        let least_lead = on_random.auc.low.0;
        least_lead > 0.0 && lowest < MIN_AUC_DROP.max(least_lead - MIN_AUC_DROP)
    })
}
