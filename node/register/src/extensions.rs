//! Extends a party's withholdings to linked operators. A *party* is a member that grants benefits
//! under an arrangement. An operator is *withheld* while the party withholds its benefits.
//!
//! Every period in which an operator is withheld *implies* the same period for all the linked
//! operators, which the [`search`] module finds.
//!
//! Queries use the implied periods immediately. The node also records each of them on the ledger as
//! an *extension*, so that proofs and other nodes include it, and so that it remains if the link is
//! removed.
//!
//! The operator that was originally withheld is the *source* of the extension. A *release* ends the
//! period for one linked operator, while the source stays withheld.

mod keys;
mod missing;
mod namesakes;
mod overview;
mod periods;
mod search;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::withholding::{ExtendWithholding, RecordedWithholding, Withholdings},
    hash::Hash,
};

use self::{
    keys::{Keys, Spellings},
    periods::{Period, end_ms, is_direct_withholding, withholding_at},
    search::{ReachedOperator, Search},
};
pub use self::{
    keys::{LinkKind, LinkedTags},
    namesakes::Namesake,
    overview::{Extension, Overview},
    periods::without_repetitions,
};
use crate::{Checker, NameIndex, Register};

/// The recorded decisions, with the extensions that they imply for one party.
#[derive(Default)]
pub struct ExtendedWithholdings {
    /// All recorded decisions, and the party's implied periods.
    pub withholdings: Arc<Withholdings>,
    /// The extensions that the party's node must still record.
    pub missing: Vec<ExtendWithholding>,
    /// Maps each released operator to the operators that must be released with it, because their
    /// only link to the source goes through the released operator.
    pub dependent_releases: BTreeMap<Hash, BTreeSet<Hash>>,
    /// The party's extensions, as its supervisors see them.
    pub overview: Overview,
    /// The operators that have the legal name of a withheld operator.
    pub namesakes: Vec<Namesake>,
}

/// The revisions of the register, of its arrangements and of the names.
#[derive(PartialEq)]
struct Revisions {
    identities: (u64, u64),
    /// Number of acceptances of all arrangements, which serves as their revision.
    acceptances: usize,
    names: Option<u64>,
}

fn revisions(register: &Register, names: Option<&NameIndex>) -> Revisions {
    Revisions {
        identities: register.identity_revision(),
        acceptances: register.mras().iter().map(|mra| mra.acceptances.len()).sum(),
        names: names.map(NameIndex::revision),
    }
}

/// A result of [`Extensions::recompute`], with the inputs from which it was computed.
struct CachedResult {
    revisions: Revisions,
    recorded: Arc<Withholdings>,
    extended: Arc<ExtendedWithholdings>,
}

/// Computes the extensions, and caches them until the register, the names or the decisions change.
#[derive(Default)]
pub struct Extensions {
    spellings: Spellings,
    cached: Option<CachedResult>,
}

impl Extensions {
    /// Returns the last result of [`Extensions::recompute`], if its inputs are unchanged.
    pub fn cached_if_current(
        &self,
        register: &Register,
        names: Option<&NameIndex>,
        recorded: &Arc<Withholdings>,
    ) -> Option<Arc<ExtendedWithholdings>> {
        let cached = self.cached.as_ref()?;
        let is_current = cached.revisions == revisions(register, names)
            && Arc::ptr_eq(&cached.recorded, recorded);
        is_current.then(|| cached.extended.clone())
    }

    /// Adds a link from [`Checker::revealed_links`].
    pub fn learn(&mut self, link: &LinkedTags) {
        self.spellings.learn(link);
        self.cached = None;
    }

    /// Computes the extensions of the recorded withholdings of `party`. The checker must have the
    /// node's whole name index.
    pub fn recompute(&mut self, checker: &Checker<'_>, party: &str) -> Arc<ExtendedWithholdings> {
        self.spellings.update_index(checker);
        let register = checker.register;
        let recorded = checker.removals.withholdings();
        let party_logs = recorded.logs().filter(|log| log[0].decision.party == party);
        let mut periods =
            Vec::from_iter(party_logs.flat_map(|log| Period::all_in_log(log, recorded)));
        // Process the supervisors' own decisions before the recorded extensions. The search from a
        // source usually reaches the operators of its extensions, and the loop below then skips
        // those extensions.
        periods.sort_by_key(|it| !is_direct_withholding(it.start));
        let keys = Keys::new(checker, party, &self.spellings);
        let mut search = Search::new(register, keys, &periods, recorded);
        let mut withholdings = Withholdings::clone(recorded);
        let mut dependent_releases = BTreeMap::<_, BTreeSet<_>>::new();
        let mut reports = Vec::new();
        for period in &periods {
            if withholdings
                .implied_for(&period.start.decision.operator)
                .any(|it| period.is_within(it))
            {
                continue;
            }
            for ReachedOperator { operator, known_ms, releases, link } in
                search.reachable_operators(period)
            {
                if accepted_arrangement_id(register, party, &operator).is_some() {
                    let implied = period.implied_for(operator, known_ms, &releases);
                    if !implied.is_empty() {
                        reports.push((operator, extension(period, end_ms(&implied), Some(link))));
                    }
                    withholdings.imply(implied);
                }
                if let Some(release) = releases.last()
                    && awaits_release(recorded.log(&operator, party), period, release)
                {
                    dependent_releases
                        .entry(release.decision.operator)
                        .or_default()
                        .insert(operator);
                }
            }
        }
        let recorded_extensions = periods.iter().filter(|it| it.start.decision.is_automatic());
        reports.extend(
            recorded_extensions
                .map(|it| (it.start.decision.operator, extension(it, it.end_ms(), None))),
        );
        let missing = missing::calls(&withholdings, register, party);
        let namesakes = namesakes::find(checker, party, &periods, &withholdings);
        let extended = Arc::new(ExtendedWithholdings {
            withholdings: Arc::new(withholdings),
            missing,
            dependent_releases,
            overview: Overview::new(reports),
            namesakes,
        });
        self.cached = Some(CachedResult {
            revisions: revisions(register, checker.names),
            recorded: recorded.clone(),
            extended: extended.clone(),
        });
        extended
    }
}

fn extension(period: &Period<'_>, until_ms: u64, link: Option<(Hash, LinkKind)>) -> Extension {
    Extension {
        source: period.source,
        decided_ms: period.decided_ms,
        since_ms: period.start.decision.effective_ms,
        until_ms: Some(until_ms).filter(|it| *it < u64::MAX),
        link,
    }
}

/// Returns the id of an arrangement between `party` and a member that has authorized `operator`.
/// Only an arrangement that `party` has accepted counts.
fn accepted_arrangement_id<'a>(
    register: &'a Register,
    party: &str,
    operator: &Hash,
) -> Option<&'a str> {
    let mut authorizations = register.authorizations_of(operator);
    authorizations.find_map(|it| register.arrangement_with(party, &it.member)).map(|it| &*it.id)
}

/// Whether an operator's `log` still has an extension of `period` that `release` should have ended.
/// `release` is the release of another operator, through which this operator was linked to the
/// source.
fn awaits_release(
    log: &[RecordedWithholding],
    period: &Period<'_>,
    release: &RecordedWithholding,
) -> bool {
    let is_extension = |entry: &RecordedWithholding| entry.decision.source() == Some(period.source);
    let released_ms = release.decision.effective_ms.max(period.start.decision.effective_ms);
    is_direct_withholding(period.start)
        && match withholding_at(log, u64::MAX) {
            Some(unlifted) => period.end_ms() == u64::MAX && is_extension(unlifted),
            None => withholding_at(log, released_ms).is_some_and(is_extension),
        }
}
