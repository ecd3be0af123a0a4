//! Tracks, over time, which benefits one member grants to each authorization. Orders the changes
//! for the feed, and selects the changes to report to officers.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::{
    aeo::{
        AeoType, AsOf, BenefitReason, Date, Mra, Standing, SupplyChainRole,
        eligibility::Question,
        verdict::{Inquiry, Verdict},
    },
    hash::Hash,
    proof::Removals,
};

use crate::{
    Cause, Change, Fingerprint, Journal, Register, fingerprint,
    register::{Entry, Stamp},
};

/// Pairs of a type and a role for which benefits are due.
pub type Benefits = BTreeSet<(AeoType, SupplyChainRole)>;

/// The register as one member sees it at one time.
pub struct View<'a> {
    /// The authorizations and arrangements.
    pub register: &'a Register,
    /// The former members and the withholdings.
    pub removals: &'a Removals,
    /// The member that grants the benefits.
    pub party: &'a str,
    /// The current effective and recorded times.
    pub now: AsOf,
}

/// The last time that an arrangement began or ended between the member and a partner.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArrangementChange {
    /// Id of the arrangement.
    pub mra: String,
    /// The partner.
    pub partner: String,
    /// Whether the arrangement ended.
    pub has_ended: bool,
    /// Time of the change.
    pub changed_ms: u64,
    /// Number of the partner's valid authorizations that the arrangement covers, among those
    /// recorded by then.
    pub authorization_count: usize,
}

/// The rows of the eligibility feed, one for each authorization, in the order of their last change.
#[derive(Default)]
pub struct Rows {
    journal: Journal<usize>,
    /// The stamp of each entry when its row was last computed. A different stamp means that the
    /// entry has changed since then.
    stamps: Vec<Stamp>,
    /// A fingerprint of the inputs that all rows share, such as arrangements and withholdings. When
    /// it changes, every row is recomputed.
    shared_fingerprint: Option<Fingerprint>,
}

impl Rows {
    /// Updates the rows from the register, and returns those that changed after `sequence`. Each
    /// item has the change's sequence number, the verdict, and the length of the authorization's
    /// history.
    pub fn refresh_and_list_after<'a>(
        &'a mut self,
        view: &'a View<'_>,
        sequence: u64,
    ) -> impl Iterator<Item = (u64, Verdict, usize)> + 'a {
        let past_change_count = view.shared_change_times().range(..=view.now.effective_ms).count();
        let alias_update_count = view.register.alias_update_count;
        let decision_times = view.removals.withholdings().recorded();
        let decision_count = decision_times.partition_point(|it| *it <= view.now.recorded_ms);
        let former_members = view.removals.former();
        // Include the grounds of each decision in the fingerprint. A supervisor can erase them
        // without a transaction, so `decision_count` would not show that change.
        let entries = view.removals.withholdings().logs().flatten();
        let grounds = Vec::from_iter(entries.map(|it| &it.decision.reference));
        let implied = view.removals.withholdings().implied().flatten();
        let implied =
            implied.map(|it| (it.decision.operator, it.decision.effective_ms, it.recorded_ms));
        let withholdings = (decision_count, grounds, Vec::from_iter(implied));
        let shared_fingerprint = Some(fingerprint(&(
            view.register.mras(),
            former_members,
            past_change_count,
            alias_update_count,
            withholdings,
        )));
        if std::mem::replace(&mut self.shared_fingerprint, shared_fingerprint) != shared_fingerprint
        {
            self.stamps.clear();
        }
        let entries = &view.register.entries;
        self.stamps.resize(entries.len(), Stamp::default());
        for (index, (entry, stamp)) in entries.iter().zip(&mut self.stamps).enumerate() {
            if std::mem::replace(stamp, entry.stamp()) != entry.stamp() {
                let row = view.verdict(entry, view.now).map(|it| view.row_fingerprint(&it, entry));
                self.journal.set(index, row);
            }
        }
        self.journal.changes_after(sequence).filter_map(move |(sequence, index)| {
            let entry = entries.get(*index)?;
            Some((sequence, view.verdict(entry, view.now)?, entry.transition_count()))
        })
    }
}

/// Returns the times at which an arrangement can begin or end for some party.
fn change_points(mra: &Mra) -> impl Iterator<Item = u64> {
    let starts = mra.terms.activations.iter().map(|it| it.from).chain([mra.terms.valid_from]);
    (starts.map(Date::start_ms))
        .chain(mra.terms.valid_until.map(Date::end_ms))
        .chain(mra.acceptances.iter().map(|it| it.accepted_ms))
        .chain(mra.departures.iter().flat_map(|it| [it.effective_ms, it.recorded_ms]))
}

/// Returns the `AsOf` for the state at `time_ms`, as it was known at that time.
fn known_at(time_ms: u64) -> AsOf {
    AsOf { effective_ms: time_ms, recorded_ms: time_ms }
}

impl<'a> View<'a> {
    fn verdict(&self, entry: &Entry, as_of: AsOf) -> Option<Verdict> {
        let standing = entry.authorization_at(as_of)?;
        let inquiry = Inquiry::new(self.party.into(), as_of);
        inquiry.verdict(std::slice::from_ref(&standing), self.register.mras(), self.removals)
    }

    fn row_fingerprint(&self, verdict: &Verdict, entry: &Entry) -> Fingerprint {
        let results = verdict.arrangements.iter();
        let results = results
            .map(|it| (&it.query.mra, it.answer.reason, it.answer.since_ms, &it.types, &it.roles));
        let status = self.removals.authorization(&verdict.authorization, self.now);
        let operator = verdict.authorization.authorization.operator;
        let withheld = self.removals.withholdings().in_force(operator, self.now);
        let withheld = withheld.filter(|it| verdict.is_own || it.decision.party == self.party);
        fingerprint(&(
            entry.key(),
            entry.stamp(),
            status,
            Vec::from_iter(results),
            self.tags(verdict),
            Vec::from_iter(withheld),
        ))
    }

    /// Returns the lookup tags under which the member finds the authorization of a verdict.
    pub fn tags(&self, verdict: &Verdict) -> Vec<Hash> {
        let authorization = &verdict.authorization.authorization;
        self.register.tags_of(authorization, self.party, self.now.recorded_ms)
    }

    /// Returns the last time at which a status or an eligibility might have changed merely because
    /// time passed, as at an expiry. Such a change needs no transaction.
    pub fn last_status_change_ms(&self) -> u64 {
        let shared =
            self.shared_change_times().range(..=self.now.effective_ms).next_back().copied();
        self.register.last_status_change_ms.max(shared.unwrap_or(0))
    }

    /// Returns the times at which the benefits of many authorizations can change together: an
    /// arrangement begins or ends, or a member is removed.
    pub(crate) fn shared_change_times(&self) -> BTreeSet<u64> {
        let removed = self.removals.former().iter().map(|it| it.removed_ms);
        self.register.mras().iter().flat_map(change_points).chain(removed).collect()
    }

    /// Returns the benefits of an authorization; `None` unless it is valid.
    pub(crate) fn benefits(&self, entry: &Entry, as_of: AsOf) -> Option<Benefits> {
        let verdict = self.verdict(entry, as_of)?;
        let status = self.removals.authorization(&verdict.authorization, as_of).0;
        let pairs = verdict.arrangements.iter().flat_map(|arrangement| {
            arrangement
                .types
                .iter()
                .flat_map(|kind| arrangement.roles.iter().map(move |role| (*kind, *role)))
        });
        (status == Standing::Valid.name()).then(|| pairs.collect())
    }

    /// If a change at `time_ms` removed all benefits, returns the reason. It is taken from the
    /// first arrangement that granted benefits until then.
    fn refusal_reason(&self, entry: &Entry, time_ms: u64) -> Option<&'static str> {
        let after = self.verdict(entry, known_at(time_ms)).filter(|it| !it.is_due())?;
        let before = self.verdict(entry, known_at(time_ms - 1))?.arrangements;
        let granting = before.iter().find(|it| it.answer.reason == BenefitReason::Due)?;
        Some(
            after
                .arrangements
                .iter()
                .find(|it| it.query.mra == granting.query.mra)?
                .answer
                .reason_name(),
        )
    }

    /// Returns the losses and gains of benefits after `after_ms` that are still in effect, for
    /// authorizations that stayed valid. A change that an arrangement caused is listed only if it
    /// is a loss for a `watched` operator.
    pub fn eligibility_changes(&self, after_ms: u64, watched: &BTreeSet<Hash>) -> Vec<Change<'a>> {
        let shared_change_times = self.shared_change_times();
        let mut changes = Vec::new();
        for entry in &self.register.entries {
            let is_watched = watched.contains(&entry.current.authorization.operator);
            if !is_watched
                && (entry.transition_count() == 1 || entry.stamp().stable_since_ms <= after_ms)
            {
                continue;
            }
            let Some(current_benefits) = self.benefits(entry, self.now) else { continue };
            let entry_change_times = entry.change_points();
            let mut change_times =
                BTreeSet::from_iter(entry_change_times.iter().chain(&shared_change_times).copied());
            change_times.retain(|it| after_ms < *it && *it <= self.now.effective_ms);
            // The changes to report that have not been reversed. Maps each benefit to a flag
            // (`true` for a loss, `false` for a gain) and the time of the change.
            let mut unreversed = BTreeMap::new();
            for time_ms in change_times {
                let is_entry_change = entry_change_times.contains(&time_ms);
                if !is_entry_change && !is_watched && unreversed.is_empty() {
                    continue;
                }
                let Some(after) = self.benefits(entry, known_at(time_ms)) else { continue };
                unreversed.retain(|benefit, (lost, _)| *lost != after.contains(benefit));
                let Some(before) = self.benefits(entry, known_at(time_ms - 1)) else { continue };
                for benefit in before.symmetric_difference(&after) {
                    let lost = before.contains(benefit);
                    if is_entry_change || (lost && is_watched) {
                        unreversed.insert(*benefit, (lost, time_ms));
                    }
                }
            }
            unreversed.retain(|benefit, (lost, _)| *lost != current_benefits.contains(benefit));
            for is_loss in [true, false] {
                let matching = unreversed.iter().filter(|(_, (lost, _))| *lost == is_loss);
                let Some(changed_ms) = matching.clone().map(|(_, (_, time_ms))| *time_ms).max()
                else {
                    continue;
                };
                let benefits = matching.map(|(benefit, _)| *benefit).collect();
                let cause = Cause::Eligibility(benefits, self.refusal_reason(entry, changed_ms));
                changes.push(Change { authorization: &entry.current, is_loss, changed_ms, cause });
            }
        }
        changes
    }

    /// Returns the arrangements that began or ended after `after_ms`, for each partner whose
    /// authorizations they cover.
    pub fn arrangement_changes(&self, after_ms: u64) -> Vec<ArrangementChange> {
        let mut change_times = self.shared_change_times();
        change_times.retain(|it| after_ms < *it && *it <= self.now.effective_ms);
        let change = |mra: &Mra, partner: &String| {
            // Test the arrangement with an operator that does not exist. The result is
            // `UnknownOperator` only if the arrangement itself applies between the two members.
            let applies = |time_ms| {
                let question = Question::new(Hash::ZERO, known_at(time_ms));
                let result =
                    question.evaluate_with(mra, (self.party, partner), None, self.removals);
                result.is_some_and(|it| it.answer.reason == BenefitReason::UnknownOperator)
            };
            let changed_ms = *change_times.iter().rfind(|it| applies(**it - 1) != applies(**it))?;
            let is_covered = |entry: &&Entry| {
                let (issuer, _) = entry.key();
                issuer == partner
                    && entry.current.standing == Standing::Valid
                    && entry.first_recorded_ms() <= changed_ms
                    && mra.terms.covers(&entry.current.authorization)
            };
            let authorization_count = self.register.entries.iter().filter(is_covered).count();
            let mra = mra.id.clone();
            let partner = partner.clone();
            let has_ended = !applies(changed_ms);
            (authorization_count > 0).then_some(ArrangementChange {
                mra,
                partner,
                has_ended,
                changed_ms,
                authorization_count,
            })
        };
        let pairs = self.register.mras().iter().flat_map(|mra| {
            mra.terms.parties.iter().filter(|it| *it != self.party).map(move |it| (mra, it))
        });
        pairs.filter_map(|(mra, partner)| change(mra, partner)).collect()
    }
}
