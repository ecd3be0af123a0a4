//! Detects random controls that were drawn only from the declarations that a model had left.
//!
//! Such controls lack exactly the cases in which the model is good, so they favour any other model.
//! Such a draw does not show its share, so the model's selections cannot be weighted back in. A
//! test leaves such controls out instead.
//!
//! If the draw comes first, some random controls are *high*: they score as the model's selections
//! do. A long run of random controls without a high one shows a draw among the rest.

mod rules;
mod unexplained;
mod warnings;

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use precinto_protocol::aeo::Date;

use self::unexplained::Unexplained;
pub use self::warnings::{AMONG_THE_REST, UNCHECKED_DRAW, UNCHECKED_SELECTIONS, UNCONFIRMED_DRAW};
pub(crate) use self::{
    rules::{Control, RuleEvidence},
    warnings::{Unconfirmed, among_the_rest_warning},
};
use crate::{
    Candidate, ControlResult, External, Model, PackedResult,
    evaluation::Case,
    fairness::{IN_USE_DAYS, ModelUse},
    label::{RuleName, Selection},
    sensitivity::{DrawShare, High, Scores},
    shortfall::{Days, Shortfalls},
};

/// The scores of a model that does not seem to be the selector are tried only on this many random
/// controls, because fewer often have no high one by chance.
const MIN_CONTROLS_FOR_GUESS: usize = 300;

/// A model with fewer selections than this, or with less than one for every
/// [`MAX_CONTROLS_PER_SELECTION`] random controls, gives too few high controls to refute a draw.
const MIN_SELECTIONS: usize = 20;
const MAX_CONTROLS_PER_SELECTION: usize = 5;

/// A random control is compared with this many selections before it, and as many after it, because
/// the scores and the threshold of a model change over time.
const NEIGHBOURS: usize = 20;

/// A smaller share of high controls is explained by thresholds that differ between offices or days.
const MIN_HIGH_SHARE: f64 = 0.001;

/// A run without a high control is left out if a complete draw has at most this chance to have one.
const MAX_RUN_CHANCE: f64 = 0.001;

/// A model counts as the selector if it scores most selections above this share of the random
/// controls.
const SELECTOR_QUANTILE: f64 = 0.9;

/// On fewer than [`MIN_SELECTIONS`] controls of a kind, such scores cast doubt on the selections if
/// an unrelated model has at most this chance to give them.
const MAX_SELECTOR_CHANCE: f64 = 0.001;

/// A control with the score of the selecting model.
struct Scored {
    /// Index of the case.
    index: usize,
    day: Date,
    score: f64,
}

/// The outcome of the check.
#[derive(Default)]
pub(crate) struct Draws {
    /// The indices of the random controls that were drawn among the rest.
    pub(crate) among_the_rest: BTreeSet<usize>,
    /// The indices of the random controls whose draw cannot be checked, because a model that the
    /// node knows, or that has scored them, lacks scores. If the selector is unknown, they are
    /// listed only if the test [depends on the draw](crate::sensitivity).
    pub(crate) unverifiable: BTreeSet<usize>,
    /// The random controls that count, although nothing confirms their draw.
    pub(crate) unconfirmed: Unconfirmed,
    /// The indices of the selections that a model has made or may have made, whatever their reason.
    pub(crate) selections: BTreeSet<usize>,
    /// The indices of the `selections` that count as such only because the check has too few
    /// controls or scores to decide.
    undecided: BTreeSet<usize>,
    /// The indices of the `selections` that count as such only because of a model's scores.
    presumed: BTreeSet<usize>,
    /// The names of the models whose scores the check needs, each with the kind of the controls
    /// that have none.
    missing_scores: BTreeMap<String, &'static str>,
    /// The name of the model whose scores come from a file.
    supplied_model: Option<String>,
    /// The selecting models without scores. `None` stands for selections that name no model.
    unchecked: BTreeSet<Option<String>>,
    /// Whether the selections of an unknown selector contradict the random controls.
    is_contradicted: bool,
    /// The rules whose selections have preceded the draw, as their lack of witnesses shows.
    preceding_rules: BTreeSet<RuleName>,
    /// The first and the last day of those selections.
    preceding_days: Option<(Date, Date)>,
    /// The days on which the random controls have too few findings for a complete draw.
    pub(crate) shortfalls: Vec<Days>,
    /// The days of the random controls that the `shortfalls` remove.
    short_days: BTreeSet<Date>,
}

/// Checks the draw of the random controls among `cases`, which are sorted by day. `recompute`
/// returns a model's score of each case, and is called only if the control results lack the scores.
/// `tested` has the scores of the models that the cases will judge.
pub(crate) fn check(
    (cases, evidence): (&[Case<'_>], &RuleEvidence),
    models: &[Candidate],
    tested: &[&Scores],
    shortfalls: Shortfalls<'_>,
    recompute: impl Fn(&Model) -> Vec<f64>,
) -> Draws {
    let supplied =
        models.iter().filter_map(Candidate::external).find(|it| !it.reads_stored_scores());
    let mut draws =
        Draws { supplied_model: supplied.map(|it| it.name.clone()), ..Draws::default() };
    let selections = || cases.iter().map(|case| Some(&case.result?.selection));
    let selectors = BTreeSet::from_iter(selections().flatten().filter(|it| may_be_by_model(it)));
    let named = BTreeSet::from_iter(selectors.iter().filter_map(|it| it.model_name()));
    let mut share = DrawShare::default();
    let mut failed_runs = Vec::new();
    let mut unexplained = Vec::new();
    let mut explained = BTreeSet::new();
    for selection in selectors {
        let name = selection.model_name();
        let day = |index: usize| cases[index].consignment.day;
        let selected = selections().enumerate().filter(|it| it.1 == Some(selection));
        let selected = Vec::from_iter(selected.map(|(index, _)| index));
        let random = random_during(cases, &selected);
        // Returns the scores of the selections and of the random controls, if most have one.
        let with_scores = |score: &dyn Fn(usize) -> Option<f64>| {
            let scored =
                |&index: &usize| Some(Scored { index, day: day(index), score: score(index)? });
            [&selected, &random].map(|all| {
                Some(Vec::from_iter(all.iter().filter_map(scored)))
                    .filter(|scored| 2 * scored.len() >= all.len())
            })
        };
        let stored = |name: &str| with_scores(&|index| cases[index].result?.external_score(name));
        let scores_of = |model: &Candidate| match (stored(model.name()), model.model()) {
            ([None, _] | [_, None], Some(built_in)) => {
                let scores = recompute(built_in);
                with_scores(&|index| Some(scores[index]))
            }
            (scores, _) => scores,
        };
        let selector = models.iter().find(|it| Some(it.name()) == name);
        let selector_scores = || selector.map(scores_of).or_else(|| name.map(stored));
        if selected.len() < random.len() / MAX_CONTROLS_PER_SELECTION {
            // So few selections may have no high random control, but one is enough to confirm them.
            if let Some([Some(of_selected), Some(of_random)]) = selector_scores()
                && high_controls(&of_selected, &of_random).next().is_some()
            {
                explained.extend(selected);
            }
            continue;
        }
        if !selection.is_by_model() {
            // Few controls cannot show who selected them. They are in doubt if their results name a
            // model, or if a model that was already trained scores them as its selections.
            let has_few = random.len().min(selected.len()) < MIN_SELECTIONS;
            let last_day = day(selected[selected.len() - 1]);
            let is_suspect = |model: &Candidate| {
                // An external model may have scored only few of many controls.
                (has_few || model.external().is_some())
                    && model.first_day_after_training() <= last_day
                    && selector_chance(&scores_of(model)).is_some_and(|it| it < MAX_SELECTOR_CHANCE)
            };
            if !random.is_empty() && models.iter().any(is_suspect) {
                draws.undecided.extend(&selected);
            }
            let named_model = |index: usize| cases[index].result?.named_model.as_deref();
            for name in BTreeSet::from_iter(selected.iter().filter_map(|it| named_model(*it))) {
                let is_built_in = models.iter().any(|it| it.name() == name && it.model().is_some());
                let scores = random.iter().filter_map(|it| cases[*it].result?.external_score(name));
                let lacks_scores = !has_few && !is_built_in && scores.count() < MIN_SELECTIONS;
                if lacks_scores {
                    draws.missing_scores.insert(name.into(), "random");
                }
                if has_few || lacks_scores {
                    let naming = selected.iter().filter(|it| named_model(**it) == Some(name));
                    draws.undecided.extend(naming);
                }
            }
        }
        if random.is_empty() || selected.len() < MIN_SELECTIONS {
            explained.extend(selected.iter().filter(|_| selection.is_by_model()));
            continue;
        }
        // The share is measured only with a model that the results name, so that it is the same in
        // the test of every model.
        let mut mark = |scores: &[Option<Vec<Scored>>; 2], measuring_model: Option<&str>| {
            let [Some(of_selected), Some(of_random)] = scores else { return };
            let runs = runs_without_high_controls(of_selected, of_random);
            for run in &runs {
                draws.among_the_rest.extend(random.iter().filter(|index| run.contains(index)));
                draws.selections.extend(selected.iter().filter(|index| run.contains(index)));
            }
            if let Some(model) = measuring_model {
                let of_others = &other_selections(cases, &selected, model);
                let kinds = [
                    (of_selected, High::Selected),
                    (of_random, High::Drawn),
                    (of_others, High::Taken),
                ];
                for (controls, kind) in kinds {
                    let high = high_controls(of_selected, controls);
                    let fair = high.filter(|it| !runs.iter().any(|run| run.contains(&it.index)));
                    fair.for_each(|it| share.count(it.day, kind));
                }
            }
            let first = selected[0];
            let end = selected[selected.len() - 1].max(random[random.len() - 1]) + 1;
            failed_runs.extend(runs.iter().map(|run| run.start.max(first)..run.end.min(end)));
        };
        match selector_scores().unwrap_or_default() {
            scores @ [Some(_), Some(_)] => {
                mark(&scores, name);
                explained.extend(selected.iter().copied());
            }
            _ => {
                // The selections may be those of a known model. If they are not, a complete draw
                // still has controls that this model scores as it scores the selections.
                let results = random.iter().filter_map(|it| cases[*it].result);
                let scoring = BTreeSet::from_iter(results.flat_map(ControlResult::named_models));
                let model_of = |name: &str| models.iter().find(|it| it.name() == name);
                let untested = scoring.iter().filter(|it| model_of(it).is_none());
                let mut has_selector = false;
                let mut by_others = selected.clone();
                let mut selector_scores = BTreeMap::new();
                let of_models = models.iter().map(|it| (it.name(), scores_of(it)));
                for (model, scores) in of_models.chain(untested.map(|it| (*it, stored(it)))) {
                    let is_selector = explains_selections(&scores);
                    // A challenger can score a rule's selections high, but has not made them.
                    let names_model = |index: &usize| {
                        cases[*index]
                            .result
                            .is_some_and(|it| it.named_model.as_deref() == Some(model))
                    };
                    let is_named_selector =
                        is_selector && !named.contains(model) && selected.iter().any(names_model);
                    if is_named_selector || named.contains(model) {
                        let scored = scores.iter().flatten().flatten();
                        selector_scores.extend(scored.map(|it| (it.index, it.score)));
                    }
                    if is_selector || random.len() >= MIN_CONTROLS_FOR_GUESS {
                        mark(&scores, is_named_selector.then_some(model));
                    }
                    if is_named_selector && let [Some(of_selected), Some(of_random)] = &scores {
                        // Rules may share the reason with the model. They select the low scores.
                        let level = selector_level(of_random).1;
                        let high = of_selected.iter().filter(|it| it.score > level);
                        let high = BTreeSet::from_iter(high.map(|it| it.index));
                        by_others.retain(|it| !high.contains(it));
                    }
                    has_selector |= is_selector;
                }
                if has_selector {
                    draws.selections.extend(&selected);
                    draws.presumed.extend(selected.iter().filter(|_| !selection.is_by_model()));
                }
                // A model that scored only the random controls may have made the selections. The
                // exception is a challenger from a file, beside a known selector.
                let is_beside_selector =
                    has_selector || !named.is_empty() && !selection.is_by_model();
                let may_be_selector = |model: &Candidate| {
                    let is_recorded = model.external().is_some_and(External::reads_stored_scores);
                    let has_no_selections =
                        !named.contains(model.name()) && (is_recorded || !is_beside_selector);
                    (Some(model.name()) == name || has_no_selections)
                        && model.model().is_none()
                        && matches!(stored(model.name()), [None, Some(_)])
                };
                let partly_scored = models.iter().filter(|it| may_be_selector(it));
                let mut unscored = Vec::from_iter(partly_scored.map(Candidate::name));
                let doubtful = scoring.iter().copied().filter(|it| {
                    let is_challenger = has_selector && model_of(it).is_some();
                    !is_challenger && !named.contains(it) && matches!(stored(it), [None, Some(_)])
                });
                unscored.extend(doubtful);
                // Such a test would favour any challenger. If the selector is neither registered
                // nor named in a random control, the figures stay unless the draw decides them.
                let lacks_scores = !unscored.is_empty()
                    || selector.is_some()
                    || name.is_some_and(|it| scoring.contains(it));
                if lacks_scores {
                    draws.unverifiable.extend(&random);
                    draws.selections.extend(&selected);
                } else {
                    unexplained.push(Unexplained {
                        name,
                        selected: by_others,
                        random: random.clone(),
                        scores: selector_scores,
                    });
                }
                unscored.extend(name);
                if (!unscored.is_empty() || selection.is_by_model())
                    && !random.iter().all(|it| draws.among_the_rest.contains(it))
                {
                    draws.unchecked.insert(name.map(String::from));
                    for name in unscored {
                        let kind = match stored(name) {
                            [None, Some(_)] => "selected",
                            [Some(_), None] => "random",
                            _ => "selected and random",
                        };
                        draws.missing_scores.insert(name.into(), kind);
                    }
                }
            }
        }
    }
    draws.check_witnesses(cases, evidence);
    for mut group in unexplained {
        group.selected.retain(|it| !failed_runs.iter().any(|run| run.contains(it)));
        group.random.retain(|it| !draws.is_left_out(*it));
        draws.check_unexplained((cases, evidence), group, (&share, shortfalls), tested);
    }
    draws.unverifiable.retain(|it| !draws.among_the_rest.contains(it));
    draws.mark_unconfirmed(cases, evidence, &explained);
    // The cases of a training do not state yet whether a model was in use.
    let reasons = cases.iter().filter_map(|it| Some((it.consignment.day, &it.result?.selection)));
    let model_use = ModelUse::new(reasons);
    let is_otherwise_fair = |index: &usize| {
        let case = &cases[*index];
        case.fairness.is_fair()
            && model_use.fairness(case.consignment.day, &Selection::Other).is_fair()
    };
    draws.presumed.retain(is_otherwise_fair);
    draws.undecided.retain(|index| !draws.selections.contains(index) && is_otherwise_fair(index));
    draws.selections.extend(&draws.undecided);
    draws
}

impl Draws {
    /// Whether a random control fails the check.
    fn is_left_out(&self, index: usize) -> bool {
        self.among_the_rest.contains(&index) || self.unverifiable.contains(&index)
    }
}

/// Returns the cases of the days on which the selector of `selected` was in use.
fn during<'a>(cases: &'a [Case<'_>], selected: &'a [usize]) -> impl Iterator<Item = usize> + 'a {
    let day = |index: usize| cases[index].consignment.day;
    (0..cases.len()).filter(move |&index| {
        let earlier = &selected[..selected.partition_point(|it| day(*it) <= day(index))];
        earlier.last().is_some_and(|it| day(index).0 - day(*it).0 < IN_USE_DAYS)
            && day(index) <= day(selected[selected.len() - 1])
    })
}

fn random_during(cases: &[Case<'_>], selected: &[usize]) -> Vec<usize> {
    during(cases, selected).filter(|it| cases[*it].is_random()).collect()
}

/// Returns the other selections of the period of `selected`, with their scores of `model`. One
/// without a score may be high.
fn other_selections(cases: &[Case<'_>], selected: &[usize], model: &str) -> Vec<Scored> {
    let others = during(cases, selected).filter(|it| selected.binary_search(it).is_err());
    let scored = |index: usize| {
        let result = cases[index].result.filter(|it| it.selection != Selection::Random)?;
        let score = result.external_score(model).unwrap_or(f64::MAX);
        Some(Scored { index, day: result.consignment.day, score })
    };
    others.filter_map(scored).collect()
}

/// A risk system may file a model's selections under another reason, such as `risk-rule`.
pub(crate) fn may_be_by_model(selection: &Selection) -> bool {
    !matches!(selection, Selection::Random | Selection::Campaign)
}

/// Whether a model's scores of the selections and of the random controls show it as the selector.
fn explains_selections(scores: &[Option<Vec<Scored>>; 2]) -> bool {
    scores[1].as_ref().is_some_and(|random| random.len() >= MIN_SELECTIONS)
        && selector_chance(scores).is_some()
}

/// Returns `None` unless a model scores most selections above [`SELECTOR_QUANTILE`] of the random
/// controls, of which there must be one. Otherwise returns an upper bound for the chance that
/// scores in a random order put so many selections there.
fn selector_chance(scores: &[Option<Vec<Scored>>; 2]) -> Option<f64> {
    let [Some(selected), Some(random)] = scores else { return None };
    let (rank, level) = selector_level(random);
    let high = selected.iter().filter(|it| it.score > level).count();
    // Any `high` of the top positions may hold the selections, and the others random controls.
    let positions = high + random.len() - 1 - rank;
    let factor = |taken: usize| {
        let choices = (positions - taken) as f64 / (high - taken) as f64;
        choices * (selected.len() - taken) as f64 / (selected.len() + random.len() - taken) as f64
    };
    (2 * high > selected.len()).then(|| (0..high).map(factor).product())
}

/// Returns the rank and the score of the random control at [`SELECTOR_QUANTILE`].
fn selector_level(random: &[Scored]) -> (usize, f64) {
    let mut scores = Vec::from_iter(random.iter().map(|it| it.score));
    let rank = (scores.len() as f64 * SELECTOR_QUANTILE) as usize;
    (rank, *scores.select_nth_unstable_by(rank, f64::total_cmp).1)
}

/// Returns the names of the models that selected `results`. `None` stands for selections that name
/// no model.
pub fn selecting_models<'a>(
    results: impl Iterator<Item = &'a PackedResult>,
) -> BTreeSet<Option<String>> {
    let selections = results.map(|it| it.unpack().selection).filter(may_be_by_model);
    selections.map(|it| it.model_name().map(String::from)).collect()
}

/// Returns the ranges of cases in which the `random` controls lack the high ones.
fn runs_without_high_controls(selected: &[Scored], random: &[Scored]) -> Vec<Range<usize>> {
    let high = Vec::from_iter(high_controls(selected, random).map(|it| it.index));
    let is_negligible = (high.len() as f64) < MIN_HIGH_SHARE * random.len() as f64;
    if is_negligible {
        return runs_between(&high).collect();
    }
    let [selected, random] =
        [selected, random].map(|all| Vec::from_iter(all.iter().map(|it| it.index)));
    long_runs(&high, [&selected, &random])
}

/// Divides all indices into runs, of which each but the last ends with one of the sorted `marks`.
fn runs_between(marks: &[usize]) -> impl Iterator<Item = Range<usize>> {
    let after_marks = || marks.iter().map(|index| index + 1);
    let starts = [0].into_iter().chain(after_marks());
    starts.zip(after_marks().chain([usize::MAX])).map(|(start, end)| start..end)
}

/// Returns the runs between `marks` that are too long for chance. The marks must come in proportion
/// to both `kinds` of controls: the selections and the random controls.
fn long_runs(marks: &[usize], kinds: [&[usize]; 2]) -> Vec<Range<usize>> {
    let is_too_long = |run: &Range<usize>| {
        let [of_selected, of_random] = kinds.map(|all| {
            let before = |index: usize| all.partition_point(|it| *it < index);
            (before(run.end) - before(run.start)) as f64 / all.len() as f64
        });
        let rest = 1.0 - of_random.min(of_selected);
        (marks.len() + 1) as f64 * rest.powi(marks.len() as i32) < MAX_RUN_CHANCE
    };
    runs_between(marks).filter(is_too_long).collect()
}

/// Returns the `controls` that are high, compared with the selections of their time.
fn high_controls<'a>(
    selected: &[Scored],
    controls: &'a [Scored],
) -> impl Iterator<Item = &'a Scored> {
    controls.chunk_by(|a, b| a.day == b.day).flat_map(|controls| {
        let level = high_level(selected, controls[0].day);
        controls.iter().filter(move |it| it.score >= level)
    })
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
