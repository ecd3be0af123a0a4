//! All parties' decisions, and the one that governs an authorization.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use super::RecordedWithholding;
use crate::{aeo::AsOf, hash::Hash, identity::MemberId};

/// Decisions by operator and party.
#[derive(Clone, Debug, Default)]
pub struct Withholdings {
    logs: BTreeMap<Hash, BTreeMap<MemberId, Vec<RecordedWithholding>>>,
    /// The recorded times, in the order of [`Withholdings::push`].
    recorded: Vec<u64>,
    /// The [implied](Withholdings::imply) periods of each operator.
    implied: BTreeMap<Hash, Vec<Vec<RecordedWithholding>>>,
}

impl Withholdings {
    /// Adds a decision. Those of one party on one operator must come in the order of their
    /// recording.
    pub fn push(&mut self, entry: RecordedWithholding) {
        self.recorded.push(entry.recorded_ms);
        let of_operator = self.logs.entry(entry.decision.operator).or_default();
        of_operator.entry(entry.decision.party.clone()).or_default().push(entry);
    }

    /// Adds a period in which an operator is withheld because it is linked with a withheld one,
    /// whatever its own log says. The period has the form of a log: withholdings, then the liftings
    /// that end them. Only a party's node knows such periods.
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

    /// Returns the decisions that a proof can show.
    #[must_use]
    pub fn without_implied(&self) -> Withholdings {
        let logs = self.logs.clone();
        Withholdings { logs, recorded: self.recorded.clone(), implied: BTreeMap::new() }
    }

    /// Returns the party's decision on an operator, which is the last recorded one that
    /// [applies](RecordedWithholding::applies). If no recorded withholding is in force, an implied
    /// one takes precedence.
    pub fn deciding(
        &self,
        operator: &Hash,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        let periods = self.implied.get(operator).into_iter().flatten();
        let periods = periods.filter(|it| it[0].decision.party == party).map(Vec::as_slice);
        let logs = [self.log(operator, party)].into_iter().chain(periods);
        let applying = logs.filter_map(|log| log.iter().rfind(|it| it.applies(as_of)));
        strongest(applying, |it| (it.is_implied, it.decision.effective_ms))
    }

    /// Returns the party's decision that governs an authorization of the operator `own`: a
    /// withholding in force, or else the latest lifting. An alias must not make a withheld
    /// identifier eligible, so the `asked` tags count too. So do the other `reached` operators,
    /// unless a supervisor has ever released `own`.
    pub fn governing(
        &self,
        own: Hash,
        asked: &[Hash],
        reached: impl IntoIterator<Item = Hash>,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        let is_released =
            self.releases(&own, party).any(|(_, it)| it.recorded_ms <= as_of.recorded_ms);
        let reached = reached.into_iter().filter(|_| !is_released);
        let tags = asked.iter().copied().chain(reached).filter(|it| *it != own).chain([own]);
        let all = tags.filter_map(|it| self.deciding(&it, party, as_of));
        strongest(all, |it| (it.decision.operator != own, it.decision.operator))
    }

    /// Returns each extension from which a supervisor released the operator, with the release.
    pub fn releases(
        &self,
        operator: &Hash,
        party: &str,
    ) -> impl Iterator<Item = (&RecordedWithholding, &RecordedWithholding)> + use<'_> {
        let pairs = self.log(operator, party).windows(2).map(|it| (&it[0], &it[1]));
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
        let recorded = self.logs.get(&operator).into_iter().flat_map(BTreeMap::keys);
        let periods = self.implied.get(&operator).into_iter().flatten();
        let parties = BTreeSet::from_iter(recorded.chain(periods.map(|it| &it[0].decision.party)));
        let deciding =
            parties.into_iter().filter_map(move |it| self.deciding(&operator, it, as_of));
        deciding.filter(|it| it.decision.is_withheld)
    }
}

/// Returns the withholding with the least `order`, or else the latest lifting.
fn strongest<'a, K: Ord>(
    decisions: impl Iterator<Item = &'a RecordedWithholding>,
    order: impl Fn(&RecordedWithholding) -> K,
) -> Option<&'a RecordedWithholding> {
    let (withheld, lifted): (Vec<_>, Vec<_>) = decisions.partition(|it| it.decision.is_withheld);
    let first = withheld.into_iter().min_by_key(|it| order(it));
    first.or_else(|| lifted.into_iter().max_by_key(|it| it.decision.effective_ms))
}

impl FromIterator<RecordedWithholding> for Withholdings {
    fn from_iter<I: IntoIterator<Item = RecordedWithholding>>(entries: I) -> Withholdings {
        let mut all = Withholdings::default();
        entries.into_iter().for_each(|it| all.push(it));
        all
    }
}
