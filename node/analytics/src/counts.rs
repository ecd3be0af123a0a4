//! Controls and findings by group, member and kind of check, from which the features are computed.
//!
//! Findings are counted for each *head* of a model: one head scores all findings, and each threat
//! has its own. In every function, `sign` is 1 to add a control result and -1 to remove it.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{DAY_MS, Date},
    records::Month,
};

use crate::{
    Consignment, ControlResult, Currency, References, Threat,
    consignment::{Key, Line, key},
    features::{GROUP_COUNT, Group, group_keys},
    fields::FieldPresence,
    label::CHECK_KINDS,
    medians::{Medians, adjust_count},
    references::Hs,
    threat::{HEAD_COUNT, Heads},
    version::Version,
};

/// Half-life of a result's weight in the `recent_*` features, in days.
const HALF_LIFE_DAYS: f64 = 30.0;

/// The day (in 2060) whose weight is 1. The weights of all days within 80 years of it fit in an
/// `f64`.
const UNIT_WEIGHT_DAY: Date = Date(32_872);

/// Cap on the recovered amount as a multiple of the value, so that one wrong amount cannot dominate
/// the mean.
const MAX_RECOVERED_SHARE: f64 = 10.0;

/// Statistics of a set of labelled control results.
#[derive(Default)]
pub(crate) struct Counts {
    /// The feature version whose rules apply; at least 2.
    pub(crate) version: Version,
    /// The members seen so far. A member stays listed after its last result is removed, so that
    /// indices are stable.
    pub(crate) members: Vec<MemberCounts>,
    pub(crate) groups: HashMap<Key, Tally>,
    /// The baselines, by [`baseline_direction`] and kind of group. Each counts all results that
    /// contain the fields needed for that kind of group.
    pub(crate) totals: BTreeMap<Option<Key>, [Tally; GROUP_COUNT]>,
    pub(crate) medians: Medians,
    /// Maps a declared HS subheading to the codes that controls found instead, and how often.
    pub(crate) found_codes: HashMap<Key, BTreeMap<Hs, i64>>,
    /// Maps a [`recovery_key`] to two values: the number of findings that recovered money, and the
    /// sum of `recovered amount / value` over those findings.
    pub(crate) recovered: HashMap<Key, (i64, f64)>,
    /// The number of results per day. The key is the start of the day.
    results_by_day_ms: BTreeMap<u64, i64>,
    /// An empty list whose memory each call of [`Counts::add_or_remove`] reuses.
    membership_buffer: Vec<Membership>,
}

#[derive(Default)]
pub(crate) struct MemberCounts {
    pub(crate) id: Arc<str>,
    pub(crate) field_presence: FieldPresence,
    pub(crate) presence_by_direction: BTreeMap<Option<Key>, FieldPresence>,
    pub(crate) results_by_month: BTreeMap<Month, i64>,
    /// Lines with a value, by currency.
    pub(crate) currencies: BTreeMap<Currency, i64>,
}

/// The controls of one group.
#[derive(Default)]
pub(crate) struct Tally(pub(crate) Vec<Cell>);

/// The controls of one group in one stratum. A stratum is a combination of member and kind of
/// check.
pub(crate) struct Cell {
    /// The member's index times [`CHECK_KINDS`], plus the kind of check.
    pub(crate) stratum: usize,
    pub(crate) controls: Sum,
    pub(crate) findings: Option<Box<FindingCounts>>,
}

#[derive(Default)]
pub(crate) struct FindingCounts {
    pub(crate) by_head: [Sum; HEAD_COUNT],
    pub(crate) by_type: Vec<IrregularityCount>,
}

/// The number of irregularities that have the same type and count for the same heads.
pub(crate) struct IrregularityCount {
    pub(crate) kind: Arc<str>,
    pub(crate) heads: Heads,
    pub(crate) count: i64,
}

/// A sum over the control results of one group. `results` counts each result as 1. `shares` counts
/// only the part of the result that belongs to the group, such as 0.25 for one of four lines.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sum {
    pub(crate) results: i64,
    pub(crate) shares: f64,
    /// Like `results` and `shares`, but each result is multiplied by the [`day_weight`] of its day.
    pub(crate) recent_results: f64,
    pub(crate) recent_shares: f64,
}

/// The fact that a line belongs to a group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Membership {
    /// The kind of group, and the group's key. The key `None` stands for the total of that kind.
    group: (usize, Option<Key>),
    /// Index of the line.
    line: usize,
}

/// The contribution of one result to one group.
struct Contribution<'a> {
    /// The lines, sorted.
    lines: &'a [Membership],
    /// For each head, the share of the result's finding that falls on these lines.
    findings: [f64; HEAD_COUNT],
}

/// Returns the weight of a day. A day that is [`HALF_LIFE_DAYS`] later has twice the weight. Only
/// ratios of weights are used, so raising the weight of new results has the same effect as lowering
/// that of old results. The stored sums therefore need no update as time passes.
pub(crate) fn day_weight(day_ms: u64) -> f64 {
    let days = (day_ms / DAY_MS) as f64 - f64::from(UNIT_WEIGHT_DAY.0);
    (days / HALF_LIFE_DAYS).clamp(-980.0, 980.0).exp2()
}

/// Returns the direction (such as import) of a group's baseline: the results with which the group
/// is compared. This is the consignment's own direction. For [`Group::Direction`], returns `None`,
/// because a direction is compared with all results.
pub(crate) fn baseline_direction(consignment: &Consignment, group: usize) -> Option<Key> {
    consignment.direction.filter(|_| group != Group::Direction as usize)
}

/// Returns the key of a subheading's median: the median mass if `currency` is `None`, and otherwise
/// the median value per kilogram.
pub(crate) fn median_key(hs6: Key, currency: Option<Currency>) -> Key {
    key((hs6, currency))
}

/// Returns the key under which a member's recovered amounts are summed. `goods` is the key of an HS
/// subheading and origin, or `None` for all goods.
pub(crate) fn recovery_key(member: usize, goods: Option<Key>) -> Key {
    key((member, goods))
}

impl Counts {
    pub(crate) fn new(version: Version) -> Counts {
        Counts { version, ..Counts::default() }
    }

    /// Returns the start of the day of the newest control.
    pub(crate) fn newest_day_ms(&self) -> Option<u64> {
        self.results_by_day_ms.keys().next_back().copied()
    }

    pub(crate) fn member_index(&self, id: &str) -> Option<usize> {
        self.members.iter().position(|it| *it.id == *id)
    }

    /// Adds a result (`sign` 1) or removes it (`sign` -1). A removal must use the same `references`
    /// (reference tables and aliases) as the addition.
    pub(crate) fn add_or_remove(
        &mut self,
        result: &ControlResult,
        references: &References,
        sign: i64,
    ) {
        let Some(has_finding) = result.label() else { return };
        let consignment = &result.consignment;
        let member = self.member_index(&result.member).unwrap_or_else(|| {
            self.members
                .push(MemberCounts { id: result.member.clone(), ..MemberCounts::default() });
            self.members.len() - 1
        });
        let MemberCounts { field_presence, presence_by_direction, results_by_month, .. } =
            &mut self.members[member];
        for presence in
            [field_presence, presence_by_direction.entry(consignment.direction).or_default()]
        {
            presence.add_or_remove(result, has_finding, sign);
        }
        adjust_count(results_by_month, result.month, sign);
        adjust_count(&mut self.results_by_day_ms, consignment.day_ms, sign);
        let shares = has_finding
            .then(|| std::array::from_fn::<_, HEAD_COUNT, _>(|head| result.finding_shares(head)));
        let revenue_shares =
            shares.as_ref().map_or(&[][..], |it| &it[Threat::Revenue.head_index()]);
        let mut goods_with_recovery = BTreeSet::from([None]);
        let mut memberships = std::mem::take(&mut self.membership_buffer);
        let operators = consignment.operators(self.version, references);
        for (index, line) in consignment.lines.iter().enumerate() {
            if let Some(value) = line.value {
                adjust_count(&mut self.members[member].currencies, value.currency, sign);
            }
            let codes = line.hs.map(|hs| references.code_and_successors(hs, consignment.edition));
            let codes = codes.map_or(vec![None], |codes| codes.into_iter().map(Some).collect());
            for (code_index, code) in codes.into_iter().enumerate() {
                let keys = group_keys((consignment, operators), line, code, consignment.direction);
                if let Some(hs6) = keys[Group::Hs6 as usize] {
                    self.count_amounts((consignment, line), hs6, references, sign);
                    // Count the found code only for the declared code (index 0), not for its
                    // successors. A code found under an earlier HS edition must not be suggested
                    // for a declaration under a later edition.
                    if let Some(found_code) = line.found_hs.filter(|_| code_index == 0) {
                        self.count_found_code(hs6, found_code, sign);
                    }
                }
                if revenue_shares.get(index).is_some_and(|it| *it > 0.0) {
                    goods_with_recovery.insert(keys[Group::Hs6Origin as usize]);
                }
                let keys = keys.into_iter().enumerate().filter(|(_, key)| key.is_some());
                let groups = keys.flat_map(|(kind, key)| [(kind, key), (kind, None)]);
                memberships.extend(groups.map(|group| Membership { group, line: index }));
            }
        }
        if let Some(share) = recovered_share(result, revenue_shares, references) {
            for key in goods_with_recovery.into_iter().map(|goods| recovery_key(member, goods)) {
                let (findings, sum) = self.recovered.entry(key).or_default();
                *findings += sign;
                *sum += sign as f64 * share;
                if *findings == 0 {
                    self.recovered.remove(&key);
                }
            }
        }
        let stratum = member * CHECK_KINDS + result.check as usize;
        let weight = day_weight(consignment.day_ms);
        // A line counts under its declared HS code and under that code's successors in later HS
        // editions, but only once in each group.
        memberships.sort_unstable();
        memberships.dedup();
        for lines in memberships.chunk_by(|a, b| a.group == b.group) {
            let (group, key) = lines[0].group;
            let sum = |shares: &Vec<f64>| lines.iter().fold(0.0, |sum, it| sum + shares[it.line]);
            let findings = shares.as_ref().map_or([0.0; HEAD_COUNT], |it| it.each_ref().map(sum));
            let contribution = Contribution { lines, findings };
            let Some(key) = key else {
                let totals = self.totals.entry(baseline_direction(consignment, group)).or_default();
                totals[group].count(result, &contribution, (stratum, weight), sign);
                continue;
            };
            let tally = self.groups.entry(key).or_default();
            tally.count(result, &contribution, (stratum, weight), sign);
            if tally.0.is_empty() {
                self.groups.remove(&key);
            }
        }
        memberships.clear();
        self.membership_buffer = memberships;
    }

    /// Adds a line's mass and value to the medians. The value counts both in its own currency and
    /// in the base currency of the exchange rates.
    fn count_amounts(
        &mut self,
        (consignment, line): (&Consignment, &Line),
        hs6: Key,
        references: &References,
        sign: i64,
    ) {
        let Some(log_mass) = line.log_mass else { return };
        self.medians.add_or_remove(median_key(hs6, None), log_mass, sign);
        let Some(value) = line.value else { return };
        let converted = references.convert_to_base(value, consignment.day);
        for value in converted.filter(|it| it.currency != value.currency).into_iter().chain([value])
        {
            self.medians.add_or_remove(
                median_key(hs6, Some(value.currency)),
                value.log_amount() - log_mass,
                sign,
            );
        }
    }

    fn count_found_code(&mut self, hs6: Key, found_code: Hs, sign: i64) {
        let codes = self.found_codes.entry(hs6).or_default();
        adjust_count(codes, found_code, sign);
        if codes.is_empty() {
            self.found_codes.remove(&hs6);
        }
    }
}

/// Returns the recovered amount divided by the value of the lines that the finding concerns.
fn recovered_share(result: &ControlResult, shares: &[f64], references: &References) -> Option<f64> {
    let recovered = result.recovered?;
    let consignment = &result.consignment;
    let lines = consignment.lines.iter().zip(shares).filter(|(_, share)| **share > 0.0);
    let line_value =
        |line: &Line| references.convert(line.value?, recovered.currency, consignment.day);
    let value: f64 = lines.map(|(line, _)| Some(line_value(line)?.amount)).sum::<Option<f64>>()?;
    (value > 0.0).then(|| (recovered.amount / value).min(MAX_RECOVERED_SHARE))
}

impl Tally {
    fn count(
        &mut self,
        result: &ControlResult,
        contribution: &Contribution<'_>,
        (stratum, weight): (usize, f64),
        sign: i64,
    ) {
        let index =
            self.0.binary_search_by_key(&stratum, |it| it.stratum).unwrap_or_else(|index| {
                self.0.reserve_exact(1);
                self.0.insert(index, Cell { stratum, controls: Sum::default(), findings: None });
                index
            });
        let cell = &mut self.0[index];
        let share = contribution.lines.len() as f64 / result.consignment.lines.len() as f64;
        cell.controls.count(share, weight, sign);
        if contribution.findings.iter().any(|share| *share > 0.0) {
            let findings = cell.findings.get_or_insert_default();
            findings.count(result, contribution, weight, sign);
            if findings.by_head.iter().all(|it| it.results == 0) {
                cell.findings = None;
            }
        }
        if cell.controls.results == 0 {
            self.0.remove(index);
        }
    }
}

impl FindingCounts {
    fn count(
        &mut self,
        result: &ControlResult,
        contribution: &Contribution<'_>,
        weight: f64,
        sign: i64,
    ) {
        for (sum, share) in
            self.by_head.iter_mut().zip(contribution.findings).filter(|(_, share)| *share > 0.0)
        {
            sum.count(share, weight, sign);
        }
        for irregularity in &result.irregularities {
            if irregularity.line.is_some_and(|line| {
                contribution.lines.binary_search_by_key(&line, |it| it.line).is_err()
            }) {
                continue;
            }
            match self
                .by_type
                .iter_mut()
                .find(|entry| entry.kind == irregularity.kind && entry.heads == irregularity.heads)
            {
                Some(entry) => entry.count += sign,
                None => {
                    self.by_type.reserve_exact(1);
                    self.by_type.push(IrregularityCount {
                        kind: irregularity.kind.clone(),
                        heads: irregularity.heads,
                        count: sign,
                    });
                }
            }
        }
        self.by_type.retain(|entry| entry.count != 0);
    }
}

impl Sum {
    fn count(&mut self, share: f64, weight: f64, sign: i64) {
        self.results += sign;
        let sign = sign as f64;
        // Removing a result leaves a rounding error. Reset the sum when no result is left, and
        // never let it become negative.
        let updated_sum = |sum: f64, amount: f64| {
            if self.results == 0 { 0.0 } else { (sum + sign * amount).max(0.0) }
        };
        *self = Sum {
            results: self.results,
            shares: updated_sum(self.shares, share),
            recent_results: updated_sum(self.recent_results, weight),
            recent_shares: updated_sum(self.recent_shares, weight * share),
        };
    }
}
