//! Counters of the control results that the member may use.

use std::collections::{BTreeMap, BTreeSet};

use precinto_ports::{
    CategoryCount, ChapterCount, ControlSummary, DelayCount, LeftOut, NodeError, OriginCount,
    SummaryRow, SummaryScope,
};
use precinto_protocol::{
    aeo::DAY_MS,
    identity::MemberId,
    records::{Category, ControlFacts, Finding, Month, Version},
};
use precinto_records::{Facts, RecordType, parse_time};
use serde_json::Value;

use crate::node::services::{
    exchange::{AgreementView, Basis, Exchange},
    projection::Projection,
};

/// Histogram buckets for the delay between a control and the entry of its result. Each value is an
/// upper bound in whole days. The last bucket has no bound.
const DELAY_BOUNDS_DAYS: [Option<u8>; 5] = [Some(0), Some(1), Some(7), Some(30), None];

/// The possible outcomes of a control, in the order in which a summary lists them.
const OUTCOMES: [Finding; 4] =
    [Finding::Conforming, Finding::Discrepancy, Finding::Minor, Finding::NotVerified];

/// The key of one counter for a member and month. A list of keys is stored for every control
/// result, so the type must stay small. The first key in that list holds the month.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::node) enum Key {
    /// The month, an index into [`OUTCOMES`], and whether the consignment was selected for control
    /// at random (`None` if that is unknown).
    Row(Month, u8, Option<bool>),
    /// The month of a result that is excluded from rates. The only other keys of such a result are
    /// its categories.
    LeftOut(Month),
    Category(Category),
    Chapter(u8),
    Origin([u8; 2]),
    /// Index into [`DELAY_BOUNDS_DAYS`].
    Delay(u8),
}

/// The counts of the control results under one key.
#[derive(Default)]
struct Tally {
    count: u64,
    /// Number of the results that have an irregularity.
    findings: u64,
}

/// The counters of all members.
#[derive(Default)]
pub(in crate::node) struct Counters(BTreeMap<MemberId, BTreeMap<(Month, Key), Tally>>);

impl Projection for Counters {
    const NAME: &str = "control-results";
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = Self::Item;

    /// The counters that include the result.
    type Item = Box<[Key]>;

    fn basis<'a>(
        exchange: &Exchange,
        agreements: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        exchange.rate_basis(agreements, version, None)
    }

    fn read(version: &Version<Facts>, document: &Value, basis: Basis<'_>) -> Self::Item {
        let Facts::Control(facts) = &version.facts else { return Box::default() };
        if basis.findings_only() {
            let categories = facts.categories.iter().copied().map(Key::Category);
            return [Key::LeftOut(facts.month)].into_iter().chain(categories).collect();
        }
        keys(facts, document).into_iter().collect()
    }

    fn include(&mut self, version: &Version<Facts>, keys: Self::Item) -> Self::Item {
        let is_irregular = is_irregular(&keys);
        let counters = self.0.entry(version.member.clone()).or_default();
        for key in with_month(&keys) {
            let tally = counters.entry(key).or_default();
            tally.count += 1;
            tally.findings += u64::from(is_irregular);
        }
        keys
    }

    fn exclude(&mut self, owner: &str, keys: Self::Item) {
        let is_irregular = is_irregular(&keys);
        let counters = self.0.entry(owner.into()).or_default();
        for key in with_month(&keys) {
            // Put the counter back only if it still counts other results.
            if let Some(Tally { count: count @ 2.., findings }) = counters.remove(&key) {
                let findings = findings - u64::from(is_irregular);
                counters.insert(key, Tally { count: count - 1, findings });
            }
        }
    }
}

/// Pairs each key of a control result with the result's month, which the first key holds.
fn with_month(keys: &[Key]) -> impl Iterator<Item = (Month, Key)> {
    let month = match keys.first() {
        Some(Key::Row(month, ..) | Key::LeftOut(month)) => *month,
        _ => Month::FIRST,
    };
    keys.iter().map(move |it| (month, *it))
}

fn is_irregular(keys: &[Key]) -> bool {
    let Some(Key::Row(_, finding, _)) = keys.first() else { return false };
    matches!(OUTCOMES[usize::from(*finding)], Finding::Minor | Finding::Discrepancy)
}

fn keys(facts: &ControlFacts, document: &Value) -> BTreeSet<Key> {
    let random = document["selection"]["reason"].as_str().map(|reason| reason == "random");
    let finding = match facts.finding {
        Finding::Conforming => 0,
        Finding::Discrepancy => 1,
        Finding::Minor => 2,
        Finding::NotVerified => 3,
    };
    let mut keys = BTreeSet::from([Key::Row(facts.month, finding, random)]);
    keys.extend(facts.categories.iter().copied().map(Key::Category));
    // Count the HS chapter from the public facts, which is known even if the goods lines are
    // withheld.
    keys.extend((facts.chapter != 0).then_some(Key::Chapter(facts.chapter)));
    for line in document["lines"].as_array().into_iter().flatten() {
        let chapter = line["hs"].as_str().and_then(|it| it.get(..2)?.parse().ok());
        let origin = line["origin"].as_str().and_then(|it| it.as_bytes().try_into().ok());
        keys.extend(chapter.map(Key::Chapter).into_iter().chain(origin.map(Key::Origin)));
    }
    let time = |name: &str| parse_time(document[name].as_str()?);
    if let Some((controlled_ms, entered_ms)) = time("controlled").zip(time("entered")) {
        let days = entered_ms.saturating_sub(controlled_ms) / DAY_MS;
        let exceeded_bounds =
            DELAY_BOUNDS_DAYS.iter().flatten().filter(|bound| days > u64::from(**bound));
        keys.insert(Key::Delay(exceeded_bounds.count() as u8));
    }
    keys
}

impl Counters {
    /// Returns the counts for the members and months in `scope`.
    pub(super) fn summary(&self, scope: &SummaryScope) -> ControlSummary {
        let delays = DELAY_BOUNDS_DAYS.map(|days| DelayCount { days, count: 0 }).into();
        let mut summary = ControlSummary { delays, ..ControlSummary::default() };
        let mut totals: BTreeMap<Key, Tally> = BTreeMap::new();
        for (member, counters) in &self.0 {
            let mut left_out = 0;
            for (&(_, key), &Tally { count, findings }) in
                counters.iter().filter(|((month, _), _)| scope.includes(member, *month))
            {
                if let Key::Row(month, finding, random) = key {
                    let month = month.to_string();
                    let member = member.clone();
                    let finding = OUTCOMES[usize::from(finding)].name();
                    summary.rows.push(SummaryRow { month, member, finding, random, count });
                } else if let Key::LeftOut(_) = key {
                    left_out += count;
                } else {
                    let total = totals.entry(key).or_default();
                    total.count += count;
                    total.findings += findings;
                }
            }
            if left_out > 0 {
                summary.left_out.push(LeftOut { member: member.clone(), count: left_out });
            }
        }
        summary.rows.sort_by(|a, b| a.month.cmp(&b.month));
        for (key, Tally { count, findings }) in totals {
            match key {
                Key::Row(..) | Key::LeftOut(_) => {}
                Key::Category(it) => {
                    summary.categories.push(CategoryCount { category: it.name(), count })
                }
                Key::Chapter(chapter) => {
                    summary.chapters.push(ChapterCount { chapter, count, findings })
                }
                Key::Origin(code) => {
                    let country = String::from_utf8_lossy(&code).into_owned();
                    summary.origins.push(OriginCount { country, count, findings });
                }
                Key::Delay(bucket) => summary.delays[usize::from(bucket)].count = count,
            }
        }
        summary
    }
}
