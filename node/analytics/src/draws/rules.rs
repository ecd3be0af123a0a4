//! Finds the evidence that the draw came before the rules of a risk system.
//!
//! A draw among all declarations also takes some that a rule would have selected. A random control
//! whose result names that rule is a *witness*. No score or number of findings can replace such
//! evidence, because a draw after the rules gives the same results as a complete draw with another
//! hit rate.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::{Range, RangeInclusive},
};

use precinto_protocol::aeo::Date;

use super::{MAX_RUN_CHANCE, long_runs, may_be_by_model, runs_between};
use crate::label::{RuleName, Selection};

/// Fewer witnesses than this confirm nothing, because a long run without one would seem normal.
const MIN_WITNESSES: usize = 10;

/// The rules with fewer controls than this are checked together, because each alone often has no
/// witness.
const MIN_CONTROLS_OF_RULE: usize = 100;

/// One of the member's controls.
pub(crate) struct Control<'a> {
    pub(crate) day: Date,
    pub(crate) selection: &'a Selection,
    pub(crate) rule: Option<&'a str>,
}

/// The days and the rules for which witnesses confirm the draw.
#[derive(Default)]
pub(crate) struct RuleEvidence {
    has_witnesses: bool,
    /// The days on which no rule has witnesses.
    gaps: Vec<RangeInclusive<Date>>,
    /// The rules that are checked on their own.
    frequent: BTreeSet<RuleName>,
    /// The days on which a rule has no witnesses. `None` stands for the rare rules.
    gaps_by_rule: BTreeMap<Option<RuleName>, Vec<RangeInclusive<Date>>>,
}

impl RuleEvidence {
    /// Reads all of the member's controls in time order.
    pub(crate) fn new(controls: &[Control<'_>]) -> RuleEvidence {
        let mut random = Vec::new();
        let mut selected = Vec::new();
        // Each rule has its numbers of selections and of random controls.
        let mut counts = BTreeMap::<&str, (usize, usize)>::new();
        for (index, Control { selection, rule, .. }) in controls.iter().enumerate() {
            if **selection == Selection::Random {
                random.push(index);
                rule.inspect(|it| counts.entry(it).or_default().1 += 1);
            } else if let Some(rule) = rule.filter(|_| may_be_by_model(selection)) {
                selected.push(index);
                counts.entry(rule).or_default().0 += 1;
            }
        }
        // Some systems write the name of the draw itself into its results.
        let is_witness = |index: &usize| {
            let count = controls[*index].rule.map(|it| counts[it]);
            count.is_some_and(|(selections, drawn)| selections > 0 && 2 * drawn <= random.len())
        };
        let witnesses = Vec::from_iter(random.iter().copied().filter(is_witness));
        if witnesses.len() < MIN_WITNESSES {
            return RuleEvidence::default();
        }
        // A run ends with a witness, unless it is the last one.
        let days = |Range { start, end }: Range<usize>| {
            let first = start.checked_sub(1).map_or(0, |witness| controls[witness].day.0 + 1);
            let last = controls.get(end - 1).map_or(u32::MAX, |it| it.day.0.saturating_sub(1));
            Date(first)..=Date(last)
        };
        let frequent = counts.iter().filter(|(_, it)| it.0 + it.1 >= MIN_CONTROLS_OF_RULE);
        let mut evidence = RuleEvidence {
            has_witnesses: true,
            gaps: long_runs(&witnesses, [&selected, &random]).into_iter().map(days).collect(),
            frequent: frequent.map(|(rule, _)| (*rule).into()).collect(),
            gaps_by_rule: BTreeMap::new(),
        };
        selected.retain(|it| evidence.has_witnesses_on(controls[*it].day));
        let mut by_rule = BTreeMap::<_, [Vec<usize>; 2]>::new();
        for (kind, indices) in [&selected, &witnesses].into_iter().enumerate() {
            for index in indices {
                let key = controls[*index].rule.and_then(|it| evidence.frequent.get(it).cloned());
                by_rule.entry(key).or_default()[kind].push(*index);
            }
        }
        let max_chance = MAX_RUN_CHANCE / (witnesses.len() + by_rule.len()) as f64;
        for (rule, [own_selected, own_witnesses]) in by_rule {
            // The witnesses of a run come from each rule in proportion to its selections.
            let is_too_long = |run: &Range<usize>| {
                let [own, all, others] = [&own_selected, &selected, &witnesses].map(|indices| {
                    let before = |index: usize| indices.partition_point(|it| *it < index);
                    (before(run.end - 1) - before(run.start)) as f64
                });
                own > 0.0 && (1.0 - own / all).powi(others as i32) < max_chance
            };
            let runs = runs_between(&own_witnesses).filter(is_too_long);
            evidence.gaps_by_rule.insert(rule, runs.map(days).collect());
        }
        evidence
    }

    /// Whether the random controls of a day's period have witnesses.
    pub(crate) fn has_witnesses_on(&self, day: Date) -> bool {
        self.has_witnesses && !self.gaps.iter().any(|it| it.contains(&day))
    }

    /// Whether the draw came before the `rule` that selected a control on `day`.
    pub(crate) fn confirms(&self, day: Date, rule: Option<&str>) -> bool {
        let gaps = self.gaps_by_rule.get(&rule.and_then(|it| self.frequent.get(it).cloned()));
        rule.is_some()
            && self.has_witnesses_on(day)
            && !gaps.into_iter().flatten().any(|it| it.contains(&day))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates 1,000 days. Each has five random controls, and a declaration for each of the
    /// rules `a` and `b`, and for one of 50 rare rules. The draw takes one in ten of these, if
    /// `name_if_drawn` returns the name that the result then has.
    fn evidence(name_if_drawn: impl Fn(u32, &str) -> Option<&str>) -> RuleEvidence {
        let mut controls = Vec::new();
        for day in 0..1_000 {
            let mut add = |selection, rule: Option<&str>| {
                controls.push((Date(day), selection, rule.map(String::from)));
            };
            (0..5).for_each(|_| add(&Selection::Random, name_if_drawn(day, "")));
            for (offset, rule) in (0..).zip(["a", "b", &format!("rare-{}", day * 7 / 10 % 50)]) {
                match name_if_drawn(day, rule).filter(|_| (day + 3 * offset) % 10 == 0) {
                    Some(name) => add(&Selection::Random, Some(name)),
                    None => add(&Selection::Other, Some(rule)),
                }
            }
        }
        let controls = controls.iter().map(|(day, selection, rule)| Control {
            day: *day,
            selection,
            rule: rule.as_deref(),
        });
        RuleEvidence::new(&Vec::from_iter(controls))
    }

    fn confirmed(evidence: &RuleEvidence, day: u32) -> [bool; 3] {
        ["a", "b", "rare-1"].map(|it| evidence.confirms(Date(day), Some(it)))
    }

    #[test]
    fn witnesses_confirm_only_their_own_period() {
        let always = evidence(|_, rule| Some(rule).filter(|it| !it.is_empty()));
        assert_eq!([0, 500, 999].map(|day| confirmed(&always, day)), [[true; 3]; 3]);
        assert!(!always.confirms(Date(500), None), "a selection without a rule");
        let middle =
            evidence(|day, rule| (!rule.is_empty() && (300..700).contains(&day)).then_some(rule));
        let days = [0, 299, 300, 690, 700, 999].map(|day| confirmed(&middle, day));
        assert_eq!(days, [false, false, true, true, false, false].map(|it| [it; 3]));
    }

    #[test]
    fn a_rule_that_precedes_the_draw_is_not_confirmed_by_the_others() {
        let except = |prefix: &'static str, from: u32| {
            evidence(move |day, rule| {
                Some(rule).filter(|it| !it.is_empty() && !(it.starts_with(prefix) && day >= from))
            })
        };
        assert_eq!(confirmed(&except("b", 0), 500), [true, false, true]);
        assert_eq!(confirmed(&except("rare", 0), 500), [true, true, false]);
        let moved = except("a", 600);
        assert_eq!(
            [confirmed(&moved, 500), confirmed(&moved, 700)],
            [[true; 3], [false, true, true]]
        );
    }

    #[test]
    fn the_name_of_the_draw_is_no_witness() {
        for name in ["random-5-percent", "a"] {
            assert_eq!(confirmed(&evidence(|_, _| Some(name)), 500), [false; 3], "{name}");
        }
    }
}
