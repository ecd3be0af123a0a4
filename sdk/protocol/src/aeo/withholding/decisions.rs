//! An index of all parties' withholding decisions, and the rules that select the decision that
//! applies to an authorization. An *extension* repeats a withholding for a linked operator. A
//! *release* is a supervisor's decision to lift only the extension.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use super::RecordedWithholding;
use crate::{aeo::AsOf, hash::Hash, identity::MemberId};

/// Decisions by operator and party.
#[derive(Clone, Debug, Default)]
pub struct Withholdings {
    /// A *log* is one party's decisions on one operator, oldest first.
    logs: BTreeMap<Hash, BTreeMap<MemberId, Vec<RecordedWithholding>>>,
    /// The recorded time of each decision, in the order in which the decisions were added.
    recorded: Vec<u64>,
    /// The [implied](Withholdings::imply) periods of each operator.
    implied: BTreeMap<Hash, Vec<Vec<RecordedWithholding>>>,
}

impl Withholdings {
    /// Adds a decision. For each party and operator, decisions must be added in the order in which
    /// they were recorded.
    pub fn push(&mut self, entry: RecordedWithholding) {
        self.recorded.push(entry.recorded_ms);
        let logs_by_party = self.logs.entry(entry.decision.operator).or_default();
        logs_by_party.entry(entry.decision.party.clone()).or_default().push(entry);
    }

    /// Adds an *implied period*: a time during which an operator counts as withheld because it is
    /// linked to a withheld operator, regardless of its own log. `period` is ordered like a log:
    /// first the decisions to withhold, then the decisions that lift them. Only the party's own
    /// node knows such periods.
    pub fn imply(&mut self, period: Vec<RecordedWithholding>) {
        if let Some(first) = period.first() {
            self.implied.entry(first.decision.operator).or_default().push(period);
        }
    }

    /// Returns the recorded time of every decision, in the order in which they were added.
    pub fn recorded(&self) -> &[u64] {
        &self.recorded
    }

    /// Returns all logs, by operator and party. No log is empty.
    pub fn logs(&self) -> impl Iterator<Item = &[RecordedWithholding]> {
        self.logs.values().flat_map(BTreeMap::values).map(Vec::as_slice)
    }

    /// Returns a party's recorded decisions on an operator, oldest first.
    pub fn log(&self, operator: &Hash, party: &str) -> &[RecordedWithholding] {
        self.logs.get(operator).and_then(|it| it.get(party)).map_or(&[], Vec::as_slice)
    }

    /// Returns all [implied](Withholdings::imply) periods, by operator. No period is empty.
    pub fn implied(&self) -> impl Iterator<Item = &[RecordedWithholding]> {
        self.implied.values().flatten().map(Vec::as_slice)
    }

    /// Returns the implied periods of one operator.
    pub fn implied_for(&self, operator: &Hash) -> impl Iterator<Item = &[RecordedWithholding]> {
        self.implied.get(operator).into_iter().flatten().map(Vec::as_slice)
    }

    /// Returns a copy without the implied periods, which a proof cannot show.
    #[must_use]
    pub fn without_implied(&self) -> Withholdings {
        let logs = self.logs.clone();
        Withholdings { logs, recorded: self.recorded.clone(), implied: BTreeMap::new() }
    }

    /// Returns the party's decision that applies to an operator at `as_of`.
    ///
    /// The party's log and each implied period supply one candidate: their last decision that was
    /// recorded and effective by then. A withholding from the log has the highest priority, and
    /// then a withholding from an implied period. If no candidate withholds, the result is the
    /// latest decision to lift.
    pub fn deciding(
        &self,
        operator: &Hash,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        let periods = self.implied.get(operator).into_iter().flatten();
        let periods = periods.filter(|period| period[0].decision.party == party).map(Vec::as_slice);
        let logs = [self.log(operator, party)].into_iter().chain(periods);
        let applicable_decisions = logs.filter_map(|log| log.iter().rfind(|it| it.applies(as_of)));
        prevailing_decision(applicable_decisions, |entry| {
            (entry.is_implied, entry.decision.effective_ms)
        })
    }

    /// Returns the party's decision that governs an authorization of `operator`: a withholding in
    /// force, or else the latest decision to lift one.
    ///
    /// `queried_tags` are the identifiers that the query asked for. Decisions on them apply too:
    /// otherwise, a withheld identifier could regain benefits through an alias to `operator`.
    /// `found_tags` are the other operators that the query found. Decisions on them apply unless a
    /// supervisor has ever released `operator` from an extension.
    pub fn governing(
        &self,
        operator: Hash,
        queried_tags: &[Hash],
        found_tags: impl IntoIterator<Item = Hash>,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        let is_released = self
            .releases(&operator, party)
            .any(|(_, release)| release.recorded_ms <= as_of.recorded_ms);
        let found_tags = found_tags.into_iter().filter(|_| !is_released);
        let tags = queried_tags
            .iter()
            .copied()
            .chain(found_tags)
            .filter(|it| *it != operator)
            .chain([operator]);
        let decisions = tags.filter_map(|tag| self.deciding(&tag, party, as_of));
        prevailing_decision(decisions, |entry| {
            // `false` sorts first, so the operator's own withholding takes precedence.
            (entry.decision.operator != operator, entry.decision.operator)
        })
    }

    /// Returns an (extension, release) pair for each time that a supervisor released the operator
    /// from an extension.
    pub fn releases(
        &self,
        operator: &Hash,
        party: &str,
    ) -> impl Iterator<Item = (&RecordedWithholding, &RecordedWithholding)> + use<'_> {
        let pairs = self.log(operator, party).windows(2).map(|pair| (&pair[0], &pair[1]));
        pairs.filter(|(before, after)| {
            before.decision.is_withheld
                && before.decision.is_automatic()
                && !after.decision.is_withheld
                && !after.decision.is_automatic()
        })
    }

    /// Returns the withholdings in force for an operator, by party.
    pub fn in_force(
        &self,
        operator: Hash,
        as_of: AsOf,
    ) -> impl Iterator<Item = &RecordedWithholding> {
        let parties_with_logs = self.logs.get(&operator).into_iter().flat_map(BTreeMap::keys);
        let periods = self.implied.get(&operator).into_iter().flatten();
        let parties = BTreeSet::from_iter(
            parties_with_logs.chain(periods.map(|period| &period[0].decision.party)),
        );
        let decisions =
            parties.into_iter().filter_map(move |party| self.deciding(&operator, party, as_of));
        decisions.filter(|it| it.decision.is_withheld)
    }
}

/// Returns the decision to withhold that has the smallest `sort_key`. If there is none, returns the
/// latest decision to lift.
fn prevailing_decision<'a, K: Ord>(
    decisions: impl Iterator<Item = &'a RecordedWithholding>,
    sort_key: impl Fn(&RecordedWithholding) -> K,
) -> Option<&'a RecordedWithholding> {
    let (withheld, lifted): (Vec<_>, Vec<_>) = decisions.partition(|it| it.decision.is_withheld);
    let first = withheld.into_iter().min_by_key(|it| sort_key(it));
    first.or_else(|| lifted.into_iter().max_by_key(|it| it.decision.effective_ms))
}

impl FromIterator<RecordedWithholding> for Withholdings {
    fn from_iter<I: IntoIterator<Item = RecordedWithholding>>(entries: I) -> Withholdings {
        let mut withholdings = Withholdings::default();
        entries.into_iter().for_each(|it| withholdings.push(it));
        withholdings
    }
}
