//! Checks the draw against selections that no model's scores explain.
//!
//! [Witnesses](super::rules) can confirm such a draw, and the findings can refute it. If neither
//! happens, the random controls count, but they are *unconfirmed*: their figures hold for the
//! declarations that the draw covered, and those may not be all.

use std::collections::{BTreeMap, BTreeSet};

use super::{Draws, MIN_SELECTIONS, RuleEvidence, during, may_be_by_model, random_during};
use crate::{
    evaluation::Case,
    sensitivity::{DrawShare, Group, Scores},
    shortfall::{self, Shortfalls},
    threat::OVERALL,
};

/// The largest share of the declarations that a draw is assumed to take, for [`change_hit_rate`].
const MAX_DRAW_SHARE: f64 = 0.2;

/// A relative change of the hit rate below this one does not matter.
const MIN_HIT_RATE_CHANGE: f64 = 0.1;

/// Selections that no model's scores explain, and the random controls of their period.
pub(super) struct Unexplained<'a> {
    /// The unknown model that the selections name.
    pub(super) name: Option<&'a str>,
    pub(super) selected: Vec<usize>,
    pub(super) random: Vec<usize>,
    /// A selecting model's scores, by the index of the case.
    pub(super) scores: BTreeMap<usize, f64>,
}

/// Divides the cases into periods with and without witnesses. Returns the selections of each
/// period that the `evidence` does not confirm, and its random controls.
fn unconfirmed_parts(
    cases: &[Case<'_>],
    Group { selected, random }: Group<'_>,
    evidence: &RuleEvidence,
) -> Vec<[Vec<usize>; 2]> {
    let day = |index: &usize| cases[*index].consignment.day;
    let is_open = |index: &&usize| {
        !evidence.confirms(day(index), cases[**index].result.and_then(|it| it.rule.as_deref()))
    };
    let mut all = Vec::from_iter(selected.iter().filter(is_open).chain(random).copied());
    all.sort_unstable();
    let has_witnesses = |index: &usize| evidence.has_witnesses_on(day(index));
    let split = |period: &[usize]| {
        period.iter().partition::<Vec<usize>, _>(|it| random.binary_search(it).is_err()).into()
    };
    let parts = all.chunk_by(|a, b| has_witnesses(a) == has_witnesses(b)).map(split);
    parts.filter(|[selected, _]: &[Vec<usize>; 2]| selected.len() >= MIN_SELECTIONS).collect()
}

/// Whether the hit rate of the random controls would be clearly too low if the draw had come after
/// the selections.
fn change_hit_rate(cases: &[Case<'_>], Group { selected, random }: Group<'_>) -> bool {
    let findings = |all: &[usize]| all.iter().filter(|it| cases[**it].labels[OVERALL]).count();
    let of_random = findings(random) as f64;
    let of_both = of_random + MAX_DRAW_SHARE * findings(selected) as f64;
    let size_of_both = random.len() as f64 + MAX_DRAW_SHARE * selected.len() as f64;
    of_both * random.len() as f64 > (1.0 + MIN_HIT_RATE_CHANGE) * of_random * size_of_both
}

impl Draws {
    /// Leaves out the random controls of the days on which some rules have witnesses, and others
    /// that matter have none.
    pub(super) fn check_witnesses(&mut self, cases: &[Case<'_>], evidence: &RuleEvidence) {
        let is_selected =
            |index: &usize| cases[*index].result.is_some_and(|it| may_be_by_model(&it.selection));
        let rule = |index: usize| cases[index].result?.rule.as_deref();
        let precedes_draw = |index: &usize| {
            let day = cases[*index].consignment.day;
            rule(*index).is_some()
                && evidence.has_witnesses_on(day)
                && !evidence.confirms(day, rule(*index))
        };
        let selected = Vec::from_iter((0..cases.len()).filter(is_selected).filter(precedes_draw));
        let random = random_during(cases, &selected);
        if selected.len() >= MIN_SELECTIONS
            && change_hit_rate(cases, Group { selected: &selected, random: &random })
        {
            let day = |index: Option<&usize>| index.map(|it| cases[*it].consignment.day);
            self.preceding_days = day(selected.first()).zip(day(selected.last()));
            self.unverifiable.extend(random);
            self.selections.extend(during(cases, &selected).filter(is_selected));
            self.preceding_rules
                .extend(selected.iter().filter_map(|it| rule(*it)).map(String::from));
        }
    }

    /// Tries to refute the draw: first by the number of findings, and then by the effect of the
    /// selections on the `tested` models.
    pub(super) fn check_unexplained(
        &mut self,
        (cases, evidence): (&[Case<'_>], &RuleEvidence),
        Unexplained { name, selected, random, scores }: Unexplained<'_>,
        (share, shortfalls): (&DrawShare, Shortfalls<'_>),
        tested: &[&Scores],
    ) {
        let group = Group { selected: &selected, random: &random };
        for [mut selected, mut random] in unconfirmed_parts(cases, group, evidence) {
            if let Shortfalls::Search(known) = shortfalls {
                let group = Group { selected: &selected, random: &random };
                let found = shortfall::find(cases, group, &scores, share);
                for days in known.iter().cloned().chain(found) {
                    let day = |index: &usize| cases[*index].consignment.day;
                    let is_short = |index: &mut usize| days.contains(&day(index));
                    let short = Vec::from_iter(random.extract_if(.., is_short));
                    if !short.is_empty() {
                        self.short_days.extend(short.iter().map(day));
                        self.unverifiable.extend(short);
                        self.selections.extend(selected.extract_if(.., is_short));
                        self.unchecked.insert(name.map(String::from));
                        self.shortfalls.push(days);
                    }
                }
            }
            let group = Group { selected: &selected, random: &random };
            if let Some(doubt) = share.doubt(cases, group, tested) {
                self.is_contradicted = true;
                self.unverifiable.extend(doubt.random);
                self.selections.extend(doubt.selected);
                self.unchecked.insert(name.map(String::from));
            }
        }
    }

    /// Marks the random controls that count, although nothing confirms their draw. `explained` has
    /// the selections that a model's scores have shown to follow the draw. An officer chooses
    /// among the declarations that the risk system has released, and so also follows the draw.
    pub(super) fn mark_unconfirmed(
        &mut self,
        cases: &[Case<'_>],
        evidence: &RuleEvidence,
        explained: &BTreeSet<usize>,
    ) {
        let may_precede_draw = |index: &usize| {
            let result = cases[*index].result;
            result.is_some_and(|it| may_be_by_model(&it.selection) && !it.is_by_officer)
                && !explained.contains(index)
        };
        let selected = Vec::from_iter((0..cases.len()).filter(may_precede_draw));
        let random = random_during(cases, &selected);
        let group = Group { selected: &selected, random: &random };
        for [selected, _] in unconfirmed_parts(cases, group, evidence) {
            let mut random = random_during(cases, &selected);
            if !change_hit_rate(cases, Group { selected: &selected, random: &random }) {
                continue;
            }
            random.retain(|it| !self.is_left_out(*it));
            if !random.is_empty() {
                let results = selected.iter().filter_map(|it| cases[*it].result);
                let selectors = results.map(|it| it.selection.model_name().map(String::from));
                self.unconfirmed.selectors.extend(selectors);
                let days = random.iter().map(|it| (*it, cases[*it].consignment.day));
                self.unconfirmed.days.extend(days);
            }
        }
    }
}
