//! Detects random controls that were drawn only from the declarations that a model had left.
//!
//! Such controls lack exactly the cases in which the model is good, so they favour any other model.
//! The share of the draw is unknown, so the model's selections cannot be weighted back in. A test
//! leaves such controls out instead.
//!
//! If the draw comes first, some random controls are *high*: they score as the model's selections
//! do. A long run of random controls without a high one shows a draw among the rest.

use std::{collections::BTreeSet, ops::Range};

use precinto_protocol::aeo::Date;

use crate::{card::Warning, evaluation::Case, fairness::IN_USE_DAYS, label::Selection};

/// The code of the warning.
pub const AMONG_THE_REST: &str = "random-among-the-rest";

/// A model with fewer selections than this, or with less than one for every
/// [`MAX_CONTROLS_PER_SELECTION`] random controls, takes too few cases from the draw to matter.
const MIN_SELECTIONS: usize = 20;
const MAX_CONTROLS_PER_SELECTION: usize = 5;

/// A random control is compared with this many selections before it, and as many after it, because
/// the scores and the threshold of a model change over time.
const NEIGHBOURS: usize = 20;

/// A smaller share of high controls is explained by thresholds that differ between offices or days.
const MIN_HIGH_SHARE: f64 = 0.001;

/// A run without a high control is left out if a complete draw has at most this chance to have one.
const MAX_RUN_CHANCE: f64 = 0.001;

/// A control with the score of the selecting model.
struct Scored {
    /// Index of the case.
    index: usize,
    day: Date,
    score: f64,
}

/// Returns the indices of the random controls that were drawn among the rest. `cases` are sorted by
/// day. `recompute` returns the named model's score of each case, if that model is available. It
/// is called only if the control results lack the scores.
pub(crate) fn drawn_among_the_rest(
    cases: &[Case<'_>],
    recompute: impl Fn(&str) -> Option<Vec<f64>>,
) -> BTreeSet<usize> {
    let mut marked = BTreeSet::new();
    for model in BTreeSet::from_iter(cases.iter().filter_map(selecting_model)) {
        let indices = || 0..cases.len();
        let day = |index: usize| cases[index].consignment.day;
        let selected =
            Vec::from_iter(indices().filter(|it| selecting_model(&cases[*it]) == Some(model)));
        let is_in_use = |index: usize| {
            let earlier = &selected[..selected.partition_point(|it| day(*it) <= day(index))];
            earlier.last().is_some_and(|it| day(index).0 - day(*it).0 < IN_USE_DAYS)
                && day(index) <= day(selected[selected.len() - 1])
        };
        let random =
            Vec::from_iter(indices().filter(|it| cases[*it].is_random() && is_in_use(*it)));
        let needed_selections = MIN_SELECTIONS.max(random.len() / MAX_CONTROLS_PER_SELECTION);
        if random.is_empty() || selected.len() < needed_selections {
            continue;
        }
        let with_scores = |score: &dyn Fn(usize) -> Option<f64>| {
            let scored =
                |&index: &usize| Some(Scored { index, day: day(index), score: score(index)? });
            [&selected, &random].map(|it| Vec::from_iter(it.iter().filter_map(scored)))
        };
        let mut scored = with_scores(&|index| cases[index].result?.external_score(model));
        if 2 * scored[0].len() < selected.len() || 2 * scored[1].len() < random.len() {
            let Some(scores) = recompute(model) else { continue };
            scored = with_scores(&|index| Some(scores[index]));
        }
        for run in runs_without_high_controls(&scored[0], &scored[1]) {
            marked.extend(random.iter().filter(|index| run.contains(index)));
        }
    }
    marked
}

fn selecting_model<'a>(case: &Case<'a>) -> Option<&'a str> {
    if let Selection::Model(name) = &case.result?.selection { Some(name) } else { None }
}

/// Returns the ranges of cases in which the `random` controls lack the high ones.
fn runs_without_high_controls(selected: &[Scored], random: &[Scored]) -> Vec<Range<usize>> {
    let mut high = Vec::new();
    for controls in random.chunk_by(|a, b| a.day == b.day) {
        let level = high_level(selected, controls[0].day);
        high.extend(controls.iter().filter(|it| it.score >= level).map(|it| it.index));
    }
    let is_negligible = (high.len() as f64) < MIN_HIGH_SHARE * random.len() as f64;
    let starts = [0].into_iter().chain(high.iter().map(|index| index + 1));
    let ends = high.iter().map(|index| index + 1).chain([usize::MAX]);
    let is_too_long = |run: &Range<usize>| {
        // High controls come in proportion both to the random controls and to the selections.
        let share = |all: &[Scored]| {
            let before = |index: usize| all.partition_point(|it| it.index < index);
            (before(run.end) - before(run.start)) as f64 / all.len() as f64
        };
        let rest = 1.0 - share(random).min(share(selected));
        (high.len() + 1) as f64 * rest.powi(high.len() as i32) < MAX_RUN_CHANCE
    };
    let runs = starts.zip(ends).map(|(start, end)| start..end);
    runs.filter(|run| is_negligible || is_too_long(run)).collect()
}

/// Returns the lowest score of a high control on a day. It is the median of the nearest selections,
/// and at least the score of the day's lowest selection, for systems that select a number per day.
fn high_level(selected: &[Scored], day: Date) -> f64 {
    let start = selected.partition_point(|it| it.day < day);
    let end = selected.partition_point(|it| it.day <= day);
    let nearest = &selected[start.saturating_sub(NEIGHBOURS)..selected.len().min(end + NEIGHBOURS)];
    let mut scores = Vec::from_iter(nearest.iter().map(|it| it.score));
    let median = *scores.select_nth_unstable_by(nearest.len() / 2, f64::total_cmp).1;
    let lowest_of_day = selected[start..end].iter().map(|it| it.score).reduce(f64::min);
    lowest_of_day.map_or(median, |lowest| median.max(lowest))
}

/// Returns the warning for a test that leaves out so many random `controls`.
pub(crate) fn among_the_rest_warning(controls: u64) -> Option<Warning> {
    let message = format!(
        "{controls} random controls are left out, because hardly any of them scores as high as the \
         selections of the model in use. They seem to have been drawn only from the declarations \
         that the model left, so they cannot show how a model ranks all declarations. The draw must \
         come first, and a drawn declaration has the reason random even if its score is high."
    );
    (controls > 0).then(|| Warning::new(AMONG_THE_REST, message))
}
