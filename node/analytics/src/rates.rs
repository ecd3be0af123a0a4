//! The features of a declaration's line of goods, computed from the counts of control results at
//! one moment.
//!
//! A rate is a group's actual findings divided by its expected findings. Each control is expected
//! to have the hit rate of its stratum: the controls with the same member, kind of check and
//! direction. Goods therefore do not look riskier merely because a partner selects its controls
//! better, or uses a more thorough check.
//!
//! A *group* is the set of lines that have the same values in some fields, such as the HS code and
//! the origin. A *head* is one output of the model: one for all findings, and one for each threat.
//! The sums named `shares` count each result as the fraction of its lines that belong to the group.

use std::{
    array,
    collections::{BTreeMap, BTreeSet},
};

use crate::{
    Consignment, Currency, FEATURES, Features, References,
    consignment::{Key, Line},
    counts::{Cell, Counts, Sum, Tally, baseline_direction, day_weight, median_key, recovery_key},
    features::{GROUP_COUNT, Group, Keys, Kind, RateCounts, Scope, group_keys},
    fields::Fields,
    label::CHECK_KINDS,
    references::Money,
    threat::HEAD_COUNT,
};

/// Pseudo-count that is added to the actual and the expected findings. It pulls the rates of small
/// groups towards 1.
const SMOOTHING: f64 = 1.0;

/// Rates are rounded to powers of this ratio. The rate of an average group is then exactly 1, so a
/// model cannot infer the date from small drifts in the rate.
const ROUNDING_RATIO: f64 = 1.2;

/// Maximum number of corrected HS codes that a score lists for the declared code.
const MAX_FOUND_CODES: usize = 3;

/// Hit rates, indexed by stratum, kind of group, scope (0 for all results, 1 for recent results)
/// and head.
type HitRates = Vec<[[[f64; HEAD_COUNT]; 2]; GROUP_COUNT]>;

/// The counts, and the hit rates computed from them.
pub(crate) struct Rates<'a> {
    counts: &'a Counts,
    references: &'a References,
    /// The hit rates of each [`baseline_direction`].
    hit_rates: BTreeMap<Option<Key>, HitRates>,
    /// By member: the fields that are ignored because their presence depends on the outcome.
    ignored_fields: Vec<Fields>,
    /// Weight of the day of the newest control. Age is measured from that day, so scores do not
    /// change while no results arrive.
    newest_day_weight: f64,
}

/// A declared line whose features are to be computed for one member.
pub(crate) struct Subject<'a> {
    consignment: &'a Consignment,
    line: &'a Line,
    /// Index of the member, if it has results.
    member: Option<usize>,
    keys: Keys,
}

impl<'a> Rates<'a> {
    pub(crate) fn new(counts: &'a Counts, references: &'a References) -> Rates<'a> {
        let stratum_count = counts.members.len() * CHECK_KINDS;
        let hit_rates = counts
            .totals
            .iter()
            .map(|(direction, totals)| (*direction, hit_rates(totals, stratum_count)))
            .collect();
        let ignored_fields =
            counts.members.iter().map(|it| it.field_presence.leaking_fields()).collect();
        let newest_day_weight = day_weight(counts.newest_day_ms().unwrap_or(0));
        Rates { counts, references, hit_rates, ignored_fields, newest_day_weight }
    }

    /// Overrides the ignored fields, which are otherwise derived from the counts. `ignored_fields`
    /// returns the fields to ignore for a member.
    pub(crate) fn with_ignored_fields(self, ignored_fields: impl Fn(&str) -> Fields) -> Rates<'a> {
        Rates {
            ignored_fields: self.counts.members.iter().map(|it| ignored_fields(&it.id)).collect(),
            ..self
        }
    }

    pub(crate) fn subject<'s>(
        &self,
        consignment: &'s Consignment,
        line: &'s Line,
        member: &str,
    ) -> Subject<'s> {
        let code = line.hs.map(|hs| self.references.lookup_code(hs, consignment.edition));
        let operators = consignment.operators(self.counts.version, self.references);
        let keys = group_keys((consignment, operators), line, code, consignment.direction);
        Subject { consignment, line, member: self.counts.member_index(member), keys }
    }

    /// Computes the features of a line for each head, with amounts in `currency`.
    pub(crate) fn features(
        &self,
        subject: &Subject<'_>,
        currency: Option<Currency>,
    ) -> [Features; HEAD_COUNT] {
        let line = subject.line;
        let hs6 = subject.keys[Group::Hs6 as usize];
        let value = line.value.zip(currency);
        let value = value.and_then(|(money, currency)| {
            self.references.convert(money, currency, subject.consignment.day)
        });
        let non_rate_feature = |kind| match kind {
            Kind::Mass => line.log_mass,
            Kind::Value => value.map(Money::log_amount),
            Kind::ValuePerKg => line.log_per_kg(value?),
            Kind::MassVsMedian => {
                Some(line.log_mass? - self.counts.medians.median(median_key(hs6?, None))?)
            }
            Kind::ValueVsMedian => self.value_vs_median(subject, hs6?, value),
            Kind::Rate(..) => None,
        };
        let columns = FEATURES.map(|feature| match feature.kind {
            Kind::Rate(group, scope) => self.rate(subject, group, scope),
            kind => [non_rate_feature(kind).unwrap_or(f32::NAN); HEAD_COUNT],
        });
        array::from_fn(|head| array::from_fn(|column| columns[column][head]))
    }

    /// Compares the value per kilogram with the median. Each currency has its own median. Uses the
    /// currency whose median is based on the largest number of prices.
    fn value_vs_median(
        &self,
        subject: &Subject<'_>,
        hs6: Key,
        converted: Option<Money>,
    ) -> Option<f32> {
        let value = subject.line.value?;
        let medians = &self.counts.medians;
        let values = [
            Some(value),
            converted,
            self.references.convert_to_base(value, subject.consignment.day),
        ];
        let groups = values
            .into_iter()
            .flatten()
            .map(|money| (median_key(hs6, Some(money.currency)), money));
        let (group, value) = groups.max_by_key(|(group, _)| medians.amount_count(*group))?;
        Some(subject.line.log_per_kg(value)? - medians.median(group)?)
    }

    /// Returns a group's actual findings divided by its expected findings, for each head. If the
    /// line lacks the group's fields, a wider group is used. If there is no wider group, the rate
    /// is 1.
    fn rate(&self, subject: &Subject<'_>, group: Group, scope: Scope) -> [f32; HEAD_COUNT] {
        if subject.keys[group as usize].is_none() {
            return group
                .wider()
                .map_or([1.0; HEAD_COUNT], |wider| self.rate(subject, wider, scope));
        }
        let is_recent = scope == Scope::Recent;
        let shares = |sum: &Sum| if is_recent { sum.recent_shares } else { sum.shares };
        let mut actual = [0.0; HEAD_COUNT];
        let mut expected = [0.0; HEAD_COUNT];
        let Some(hit_rates) =
            self.hit_rates.get(&baseline_direction(subject.consignment, group as usize))
        else {
            return [1.0; HEAD_COUNT];
        };
        for cell in self.cells(subject, group, scope) {
            let hit_rates = &hit_rates[cell.stratum][group as usize][usize::from(is_recent)];
            for head in 0..HEAD_COUNT {
                expected[head] += shares(&cell.controls) * hit_rates[head];
                actual[head] += cell.findings.as_ref().map_or(0.0, |it| shares(&it.by_head[head]));
            }
        }
        let smoothing = if is_recent { SMOOTHING * self.newest_day_weight } else { SMOOTHING };
        array::from_fn(|head| rounded((actual[head] + smoothing) / (expected[head] + smoothing)))
    }

    /// Returns the counts of the line's group, one cell for each stratum in `scope`. Skips the
    /// members for which a field of the group is ignored.
    fn cells(
        &self,
        subject: &Subject<'_>,
        group: Group,
        scope: Scope,
    ) -> impl Iterator<Item = &Cell> {
        let tally = subject.keys[group as usize].and_then(|key| self.counts.groups.get(&key));
        let own_member = subject.member;
        tally.into_iter().flat_map(|it| &it.0).filter(move |cell| {
            let member = cell.stratum / CHECK_KINDS;
            (scope != Scope::Own || own_member == Some(member))
                && !self.ignored_fields[member].has_any(group.fields())
        })
    }

    /// Returns the index of the feature that a score's reasons name in place of `feature_index`.
    /// This is the same feature, unless the line falls back to a wider group. For example, if a
    /// line has only four HS digits, `rate_hs6` is reported as `rate_hs4`.
    pub(crate) fn cited_feature_index(subject: &Subject<'_>, feature_index: usize) -> usize {
        let Kind::Rate(group, scope) = FEATURES[feature_index].kind else { return feature_index };
        let mut groups = std::iter::successors(Some(group), |it| it.wider());
        let index =
            |group, scope| FEATURES.iter().position(|it| it.kind == Kind::Rate(group, scope));
        let available_group = groups.find(|it| subject.keys[*it as usize].is_some());
        available_group
            .and_then(|group| index(group, scope).or(index(group, Scope::All)))
            .unwrap_or(feature_index)
    }

    /// Returns the counts from which a group's rate for `head` is computed; `None` if the line
    /// lacks the group's fields.
    pub(crate) fn evidence(
        &self,
        subject: &Subject<'_>,
        (group, scope): (Group, Scope),
        head: usize,
    ) -> Option<RateCounts> {
        subject.keys[group as usize]?;
        let results = |sum: &Sum| match scope {
            Scope::Recent => sum.recent_results / self.newest_day_weight,
            Scope::All | Scope::Own => sum.results as f64,
        };
        let mut controls = 0.0;
        let mut findings = 0.0;
        let mut members = BTreeSet::new();
        let mut evidence = RateCounts::default();
        for cell in self.cells(subject, group, scope) {
            controls += results(&cell.controls);
            let Some(cell_findings) =
                cell.findings.as_ref().filter(|it| it.by_head[head].results > 0)
            else {
                continue;
            };
            findings += results(&cell_findings.by_head[head]);
            members.insert(cell.stratum / CHECK_KINDS);
            for irregularity in cell_findings.by_type.iter().filter(|it| it.heads.has(head)) {
                *evidence.irregularities.entry(irregularity.kind.clone()).or_default() +=
                    irregularity.count;
            }
        }
        evidence.controls = controls.round() as u64;
        evidence.findings = findings.round() as u64;
        evidence.members = members.len() as u64;
        if evidence.findings == 0 {
            evidence = RateCounts { controls: evidence.controls, ..RateCounts::default() };
        }
        Some(evidence)
    }

    /// Estimates the share of a line's value that a revenue finding would recover. The estimate is
    /// the member's mean for the same goods. For smoothing, the mean for all goods is included as
    /// one extra finding. Returns 1 if no finding has a recovered amount.
    pub(crate) fn recovered_share(&self, subject: &Subject<'_>) -> f64 {
        let sums =
            |goods| self.counts.recovered.get(&recovery_key(subject.member?, goods)).copied();
        let overall_sums = sums(None).filter(|_| self.counts.version.estimates_recovery());
        let Some(overall_mean) = overall_sums.map(|(findings, sum)| sum / findings as f64) else {
            return 1.0;
        };
        let same_goods_sums = subject.keys[Group::Hs6Origin as usize].and_then(|it| sums(Some(it)));
        same_goods_sums
            .map_or(overall_mean, |(findings, sum)| (sum + overall_mean) / (findings as f64 + 1.0))
            .max(0.0)
    }

    /// Whether any control has been counted in the line's group; `None` if the line lacks the
    /// group's fields.
    pub(crate) fn has_controls_in_group(
        &self,
        subject: &Subject<'_>,
        group: Group,
    ) -> Option<bool> {
        Some(self.counts.groups.contains_key(&subject.keys[group as usize]?))
    }

    /// Returns the HS codes to which earlier controls corrected the line's subheading, the most
    /// frequent first.
    pub(crate) fn found_codes(&self, subject: &Subject<'_>) -> Vec<String> {
        let codes =
            subject.keys[Group::Hs6 as usize].and_then(|it| self.counts.found_codes.get(&it));
        let mut codes: Vec<_> = codes.into_iter().flatten().collect();
        codes.sort_by_key(|(_, count)| -**count);
        codes.into_iter().take(MAX_FOUND_CODES).map(|(code, _)| (*code).into()).collect()
    }
}

fn hit_rates(totals: &[Tally; GROUP_COUNT], stratum_count: usize) -> HitRates {
    let mut hit_rates = vec![[[[0.0; HEAD_COUNT]; 2]; GROUP_COUNT]; stratum_count];
    for (group, total) in totals.iter().enumerate() {
        for Cell { stratum, controls, findings } in &total.0 {
            let Some(findings) = findings else { continue };
            let ratio = |hits: f64, total: f64| if total > 0.0 { hits / total } else { 0.0 };
            hit_rates[*stratum][group] = [
                findings.by_head.map(|it| ratio(it.shares, controls.shares)),
                findings.by_head.map(|it| ratio(it.recent_shares, controls.recent_shares)),
            ];
        }
    }
    hit_rates
}

fn rounded(rate: f64) -> f32 {
    if rate == 1.0 {
        1.0
    } else {
        ROUNDING_RATIO.powi((rate.ln() / ROUNDING_RATIO.ln()).round() as i32) as f32
    }
}
