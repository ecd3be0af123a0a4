//! Extends a party's withholdings to the operators that are linked with a withheld one.
//!
//! Every period in which an operator is withheld *implies* the same period for all operators that a
//! [`search`] reaches.
//!
//! The node answers from the implied periods at once. It also records each open one on the ledger,
//! so that proofs and other nodes have it, and so that it outlasts the link.

mod keys;
mod periods;
mod search;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::withholding::{ExtendWithholding, MAX_EXTENSIONS, Withholdings},
    hash::Hash,
};

pub use self::periods::without_repetitions;
use self::{
    keys::{Keys, Spellings},
    periods::{Period, decided_ms, end_ms, is_decided},
    search::{Reached, Search},
};
use crate::{Checked, Checker, NameIndex, Register};

/// The decisions with everything that they imply for one party.
#[derive(Default)]
pub struct Extended {
    /// All recorded decisions, and the party's implied periods.
    pub withholdings: Arc<Withholdings>,
    /// The extensions that the party's node must still record.
    pub missing: Vec<ExtendWithholding>,
    /// The recorded extensions whose operators are linked with their sources only through a
    /// released operator, by that one.
    pub dependent: BTreeMap<Hash, BTreeSet<Hash>>,
}

/// The revisions of the register, of its arrangements and of the names.
type Revisions = ((u64, u64), usize, Option<u64>);

fn revisions(register: &Register, names: Option<&NameIndex>) -> Revisions {
    let acceptances = register.mras().iter().map(|it| it.acceptances.len()).sum();
    (register.identities(), acceptances, names.map(NameIndex::revision))
}

/// Follows the register, the names and the decisions.
#[derive(Default)]
pub struct Extensions {
    spellings: Spellings,
    /// The last result, after what it was computed from.
    last: Option<(Revisions, Arc<Withholdings>, Arc<Extended>)>,
}

impl Extensions {
    /// Returns the last result of [`Extensions::follow`], if it still holds.
    pub fn current(
        &self,
        register: &Register,
        names: Option<&NameIndex>,
        recorded: &Arc<Withholdings>,
    ) -> Option<Arc<Extended>> {
        let (followed, decisions, extended) = self.last.as_ref()?;
        let holds = *followed == revisions(register, names) && Arc::ptr_eq(decisions, recorded);
        holds.then(|| extended.clone())
    }

    /// Learns the links that the identifiers of some results reveal, where the ledger and the
    /// records have only tags. Returns whether any is new, so that the results may be out of date.
    pub fn learn<'a>(
        &mut self,
        checker: &Checker<'_>,
        results: impl Iterator<Item = &'a Checked>,
    ) -> bool {
        let mut is_new = false;
        for identifier in results.flat_map(|it| &it.revealing) {
            is_new |= self.spellings.learn(checker, identifier);
        }
        self.last.take_if(|_| is_new);
        is_new
    }

    /// Extends the withholdings of `party` among the checker's recorded ones. The checker needs all
    /// names that the node has.
    pub fn follow(&mut self, checker: &Checker<'_>, party: &str) -> Arc<Extended> {
        self.spellings.follow(checker);
        let register = checker.register;
        let recorded = checker.removals.withholdings();
        let own = recorded.logs().filter(|log| log[0].decision.party == party);
        let mut periods = Vec::from_iter(own.flat_map(|log| Period::of_log(log, recorded)));
        // An extension needs its own search only if its source no longer reaches it.
        periods.sort_by_key(|it| !is_decided(it.start));
        let keys = Keys::new(checker, party, &self.spellings);
        let mut search = Search::new(register, keys, &periods, recorded);
        let mut all = Withholdings::clone(recorded);
        let mut dependent = BTreeMap::<_, BTreeSet<_>>::new();
        for period in &periods {
            if all.implied_for(&period.start.decision.operator).any(|it| period.is_within(it)) {
                continue;
            }
            let is_open_decision = is_decided(period.start) && period.end_ms() == u64::MAX;
            for Reached { operator, known_ms, release } in search.reached(period) {
                if arrangement(register, party, &operator).is_some() {
                    all.imply(period.implied(operator, known_ms, release));
                }
                let last = recorded.log(&operator, party).last().map(|it| &it.decision);
                if let Some(release) = release.filter(|_| is_open_decision)
                    && last.is_some_and(|it| it.is_withheld && it.source() == Some(period.source))
                {
                    dependent.entry(release.decision.operator).or_default().insert(operator);
                }
            }
        }
        let missing = missing(&all, register, party);
        let extended = Arc::new(Extended { withholdings: Arc::new(all), missing, dependent });
        self.last = Some((revisions(register, checker.names), recorded.clone(), extended.clone()));
        extended
    }
}

/// Returns the id of an arrangement that `party` has accepted with an issuer of an operator.
fn arrangement<'a>(register: &'a Register, party: &str, operator: &Hash) -> Option<&'a str> {
    let mut authorizations = register.held_by(operator);
    authorizations.find_map(|it| register.arrangement_with(party, &it.member)).map(|it| &*it.id)
}

/// Returns a call for each operator with an open implied period that its own log lacks. Another
/// withholding does not replace that entry, because a backdated lifting of the other would leave a
/// gap.
fn missing(all: &Withholdings, register: &Register, party: &str) -> Vec<ExtendWithholding> {
    let mut earliest = BTreeMap::new();
    let mut extended = extended(all, party);
    for period in all.implied().filter(|it| end_ms(*it) == u64::MAX) {
        let operator = period[0].decision.operator;
        let Some(source) = period[0].decision.source() else { continue };
        let Some(decided) = all.log(&source, party).last().filter(|it| is_decided(it)) else {
            continue;
        };
        let since_ms = decided.decision.effective_ms;
        let log = all.log(&operator, party).iter().rev();
        let mut open = log.take_while(|it| it.decision.is_withheld);
        if operator == source || open.any(|it| it.decision.source() == Some(source)) {
            continue;
        }
        let operators = extended.entry(source).or_default();
        if operators.len() < MAX_EXTENSIONS || operators.contains(&operator) {
            operators.insert(operator);
            let best = earliest.entry(operator).or_insert((since_ms, source));
            *best = (since_ms, source).min(*best);
        }
    }
    let call = |(operator, (_, source))| {
        let mra = arrangement(register, party, &operator)?.into();
        let follows = all.log(&operator, party).len().try_into().ok()?;
        Some(ExtendWithholding { operator, source, mra, follows })
    };
    earliest.into_iter().filter_map(call).collect()
}

/// Returns the operators to which the last decision on each source was ever extended.
fn extended(all: &Withholdings, party: &str) -> BTreeMap<Hash, BTreeSet<Hash>> {
    let mut by_source = BTreeMap::<_, BTreeSet<_>>::new();
    let own = all.logs().flatten().filter(|it| it.decision.party == party);
    for entry in own.filter(|it| it.decision.is_withheld) {
        if let Some(source) = entry.decision.source()
            && entry.recorded_ms >= decided_ms(all.log(&source, party), u64::MAX)
        {
            by_source.entry(source).or_default().insert(entry.decision.operator);
        }
    }
    by_source
}
