//! Detects random controls that were drawn after the selections of rules or officers.
//!
//! A complete draw takes its share of every kind of irregularity, including those that the rules
//! would have found. Among the findings of both, the random controls must therefore have at least
//! the [share of the draw](DrawShare). A smaller share is a *shortfall*. It is clearest among low
//! scores, where the rules find what the model misses and few other findings conceal the loss.

use std::{
    collections::BTreeMap,
    ops::{Range, RangeInclusive},
};

use precinto_protocol::aeo::Date;

use crate::{
    evaluation::Case,
    sensitivity::{DrawShare, Group, Split},
    threat::OVERALL,
};

/// The search looks below these quantiles of the random controls' scores, and at all scores.
const QUANTILES: [f64; 3] = [0.25, 0.5, 0.75];

/// The search divides the period into this many blocks, because the draw can change.
const BLOCKS: usize = 16;

/// The standard errors by which the whole period must fall short. The limit is low, because a
/// complete draw is usually well above the least share.
const MIN_ERRORS_OF_WHOLE: f64 = 1.65;

/// The standard errors by which a part of the period must fall short. There are many such parts.
const MIN_ERRORS_OF_PART: f64 = 2.58;

/// The days before a shortfall count if their share is higher by so many standard errors.
const MIN_ERRORS_OF_CHANGE: f64 = 2.58;

/// The selections of a complete draw's period hardly ever hold more than this share of all
/// irregularities. If the random controls imply more, they fall short too.
const MAX_SELECTED_SHARE: f64 = 0.8;

/// The standard errors are unreliable if fewer random findings than this are expected.
const MIN_EXPECTED_FINDINGS: f64 = 5.0;

/// The days of a shortfall.
pub(crate) type Days = RangeInclusive<Date>;

/// The treatment of shortfalls in a check of the draw.
#[derive(Clone, Copy)]
pub(crate) enum Shortfalls<'a> {
    /// The check searches its cases, and also applies the shortfalls that a longer period has
    /// shown.
    Search(&'a [Days]),
    /// The cases are a sample that favours random controls, so their counts prove nothing.
    Ignore,
}

/// Returns the days on which the random controls of `group` fall short. `scores` has a selecting
/// model's scores by the index of the case.
pub(crate) fn find(
    cases: &[Case<'_>],
    group: Group<'_>,
    scores: &BTreeMap<usize, f64>,
    share: &DrawShare,
) -> Option<Days> {
    let day = |index: &usize| cases[*index].consignment.day;
    let block_size = group.random.len().div_ceil(BLOCKS).max(1);
    let mut starts = Vec::from_iter(group.random.iter().step_by(block_size).map(day));
    starts.dedup();
    let all_days = || group.selected.iter().chain(group.random).map(day);
    *starts.first_mut()? = all_days().min()?;
    let last_day = all_days().max()?;
    let mut sorted = Vec::from_iter(group.random.iter().filter_map(|it| scores.get(it).copied()));
    sorted.sort_by(f64::total_cmp);
    let levels = QUANTILES.iter().filter_map(|it| sorted.get((sorted.len() as f64 * it) as usize));
    let count_blocks = |level: f64| {
        let mut blocks = vec![Split::default(); starts.len()];
        for (indices, is_drawn) in [(group.selected, false), (group.random, true)] {
            // A missing score must not cause a shortfall.
            let unscored = if is_drawn { f64::MIN } else { f64::MAX };
            let is_low = |index: &usize| *scores.get(index).unwrap_or(&unscored) <= level;
            for index in indices.iter().filter(|it| cases[**it].labels[OVERALL] && is_low(it)) {
                blocks[starts.partition_point(|it| *it <= day(index)) - 1].add(is_drawn);
            }
        }
        blocks
    };
    let by_level = Vec::from_iter(levels.copied().chain([f64::MAX]).map(count_blocks));
    let days = |Range { start, end }: Range<usize>| {
        starts[start]..=starts.get(end).map_or(last_day, |next| Date(next.0 - 1))
    };
    let high = Vec::from_iter((0..starts.len()).map(|it| share.split(days(it..it + 1))));
    clearest_shortfall(&by_level, &high).map(days)
}

/// Returns the blocks of a shortfall. `by_level` has the findings of each block, for each range of
/// scores, of which the last has all. `high` has each block's controls with high scores. The result
/// begins with the period, unless the draw clearly differed then. It always reaches to the end,
/// because only witnesses can show that a refuted draw was corrected.
fn clearest_shortfall(by_level: &[Vec<Split>], high: &[Split]) -> Option<Range<usize>> {
    let sum = |blocks: &[Split]| blocks.iter().copied().fold(Split::default(), Split::plus);
    let count = high.len();
    // A member can change the share of its draw. Only days without a model take that of other days.
    let least_in = |range: &Range<usize>| {
        Some(sum(&high[range.clone()])).filter(|it| it.total > 0).unwrap_or_else(|| sum(high))
    };
    let ranges = || (0..count).flat_map(|start| (start + 1..=count).map(move |end| start..end));
    let candidates = by_level.iter().flat_map(|blocks| {
        ranges().filter_map(move |range| {
            let findings = sum(&blocks[range.clone()]);
            let least = least_in(&range);
            let expected = f64::from(findings.total) * least.share();
            (expected >= MIN_EXPECTED_FINDINGS)
                .then(|| (findings.errors_below(least), range, blocks))
        })
    });
    let all_scores = by_level.last()?;
    let is_implausible = |range: &Range<usize>| {
        let findings = sum(&all_scores[range.clone()]);
        let expected = f64::from(findings.total) * least_in(range).share() / MAX_SELECTED_SHARE;
        expected >= 2.0 * MIN_EXPECTED_FINDINGS && f64::from(findings.drawn) < expected
    };
    let is_clear = |errors: f64, range: &Range<usize>| match range.len() == count {
        true => errors >= MIN_ERRORS_OF_WHOLE || is_implausible(range),
        false => errors >= MIN_ERRORS_OF_PART,
    };
    let clear = candidates.filter(|(errors, range, _)| is_clear(*errors, range));
    let (_, range, blocks) = clear.max_by(|a, b| a.0.total_cmp(&b.0))?;
    let short = sum(&blocks[range.clone()]);
    let differs = |others: Range<usize>| {
        !is_implausible(&others) && short.errors_below(sum(&blocks[others])) >= MIN_ERRORS_OF_CHANGE
    };
    // The draw may have changed within a neighbouring block.
    let start = if differs(0..range.start) { range.start - 1 } else { 0 };
    Some(start..count)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Searches blocks with 200 findings each, of which `drawn` are random, at a draw of 10 %.
    fn search(drawn: [u32; 4]) -> Option<Range<usize>> {
        let blocks = drawn.map(|drawn| Split { drawn, total: 200 });
        clearest_shortfall(&[blocks.into()], &[Split { drawn: 100, total: 1_000 }; 4])
    }

    #[test]
    fn a_shortfall_begins_where_the_draw_changes() {
        assert_eq!(search([35, 19, 32, 30]), None);
        assert_eq!(search([22, 20, 23, 21]), Some(0..4), "rules would find nearly everything");
        assert_eq!(search([15, 14, 15, 14]), Some(0..4));
        assert_eq!(search([5, 6, 35, 37]), Some(0..4));
        assert_eq!(search([35, 37, 36, 4]), Some(2..4));
        assert_eq!(search([6, 5, 6, 10]), Some(0..4));
    }

    #[test]
    fn a_smaller_draw_is_no_shortfall() {
        let blocks = |drawn: [u32; 4]| drawn.map(|drawn| Split { drawn, total: 200 });
        let findings = blocks([30, 30, 6, 6]);
        assert_eq!(clearest_shortfall(&[findings.into()], &blocks([20, 20, 4, 4])), None);
    }
}
