//! The terms on which members share each type of record. A comparison of the terms at two moments
//! shows whose records a follower must reconsider.

use std::collections::{BTreeMap, BTreeSet};

use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::Mra,
    agreements::{Agreement, Asked, covering},
    identity::MemberId,
};
use precinto_records::RecordType;

use super::passes::{Scope, Urgency};
use crate::node::services::exchange::AgreementView;

/// A type of record, its owner and its receiver.
type Direction = (RecordType, MemberId, MemberId);

#[derive(Default)]
pub(super) struct Terms {
    by_direction: BTreeMap<Direction, DirectionTerms>,
    /// The mutual recognition arrangements, which decide whether operators' details need consent.
    arrangements: Vec<Mra>,
}

/// Everything on the ledger that applies to all records of one [`Direction`].
#[derive(PartialEq, Default)]
struct DirectionTerms {
    /// The agreements that both members have signed, and that share the type or replace an
    /// agreement that does. They lack the other parties. Each comes with whether its first day has
    /// begun, and whether its last day has ended.
    agreements: Vec<(Agreement, [bool; 2])>,
    /// The ids of the agreements that are in force and not replaced.
    in_force: BTreeSet<String>,
    /// The time at which the receiver last ordered the erasure of all its copies.
    erasure_ordered_ms: Option<u64>,
}

impl DirectionTerms {
    fn new(all: &[Agreement], direction: &Direction, now_ms: u64) -> DirectionTerms {
        let (record_type, owner, receiver) = direction;
        let is_signed = |agreement: &&Agreement| {
            [owner, receiver]
                .iter()
                .all(|it| agreement.party(it).is_some_and(|it| it.signed_ms.is_some()))
        };
        let shares_type = |agreement: &Agreement| {
            agreement.terms.shares.iter().any(|it| it.record_type == *record_type)
        };
        let signed = || all.iter().filter(is_signed);
        let is_relevant = |agreement: &&Agreement| {
            let replaces = |old: &Agreement| agreement.terms.replaces.as_ref() == Some(&old.id);
            shares_type(agreement) || signed().any(|old| replaces(old) && shares_type(old))
        };
        let agreements = signed().filter(is_relevant).cloned().map(|mut agreement| {
            agreement.parties.retain(|it| [owner, receiver].contains(&&it.member));
            let has_begun = agreement.terms.valid_from.start_ms() <= now_ms;
            let has_ended = agreement.terms.valid_until.is_some_and(|it| it.end_ms() <= now_ms);
            (agreement, [has_begun, has_ended])
        });
        let query = Asked { owner, receiver, record_type: *record_type, facts: None };
        let grants = covering(all, &query, now_ms).into_iter();
        DirectionTerms {
            agreements: agreements.collect(),
            in_force: grants.map(|it| it.agreement.id.clone()).collect(),
            erasure_ordered_ms: None,
        }
    }

    /// Returns the urgency of the pass that leads from `old` to these terms, if they differ.
    fn urgency_since(&self, old: &DirectionTerms, record_type: RecordType) -> Option<Urgency> {
        // A further agreement on operators' details can make them depend on a consent.
        let only_adds = old.in_force.is_subset(&self.in_force)
            && old.erasure_ordered_ms == self.erasure_ordered_ms
            && record_type != RecordType::Aeo;
        (self != old).then_some(if only_adds { Urgency::Additive } else { Urgency::Required })
    }
}

impl Terms {
    /// Reads the terms on which `member` receives records of `types`. With `includes_own`, also
    /// reads those on which it delivers its own.
    pub(super) fn read(
        view: &AgreementView,
        (member, includes_own): (&MemberId, bool),
        types: &[RecordType],
        now_ms: u64,
    ) -> Result<Terms, NodeError> {
        let parties =
            view.agreements.as_signed().iter().flat_map(|it| &it.parties).map(|it| &it.member);
        let mut terms = Terms::default();
        for partner in BTreeSet::from_iter(parties.filter(|it| *it != member)) {
            let own = includes_own.then_some((member, partner));
            for (owner, receiver) in [(partner, member)].into_iter().chain(own) {
                let erasure_ordered_ms =
                    view.ledger.copy_erasure_ordered_ms(receiver, owner, None)?;
                for record_type in types {
                    let direction = (*record_type, owner.clone(), receiver.clone());
                    let agreed =
                        DirectionTerms::new(view.agreements.as_signed(), &direction, now_ms);
                    terms
                        .by_direction
                        .insert(direction, DirectionTerms { erasure_ordered_ms, ..agreed });
                }
            }
        }
        if types.contains(&RecordType::Aeo) {
            terms.arrangements = view.ledger.arrangements()?.to_vec();
        }
        Ok(terms)
    }

    /// Returns the passes that lead from `old` to these terms.
    pub(super) fn passes_since(&self, old: &Terms) -> Vec<(Urgency, Scope)> {
        let mut passes = Vec::new();
        let no_terms = DirectionTerms::default();
        for direction in
            BTreeSet::from_iter(self.by_direction.keys().chain(old.by_direction.keys()))
        {
            let (record_type, owner, _) = direction.clone();
            let [new, old] =
                [self, old].map(|it| it.by_direction.get(direction).unwrap_or(&no_terms));
            let urgency = new.urgency_since(old, record_type);
            passes.extend(urgency.map(|it| (it, Scope { record_type, owner: Some(owner) })));
        }
        if self.arrangements != old.arrangements {
            passes.push((Urgency::Required, Scope { record_type: RecordType::Aeo, owner: None }));
        }
        passes
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        aeo::Date,
        agreements::{self, Party, Purpose, Share},
    };

    use super::*;

    const RESULTS: RecordType = RecordType::ControlResult;

    /// Returns a signed agreement of three members for the days 10 to 20.
    fn agreement(id: &str, record_type: RecordType) -> Agreement {
        let share = Share {
            record_type,
            withheld: Vec::new(),
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        let terms = agreements::Terms {
            shares: vec![share],
            purposes: vec![Purpose::RiskModels],
            valid_from: Date(10),
            valid_until: Some(Date(20)),
            text: None,
            keep_days: None,
            replaces: None,
            onward: None,
            two_persons: None,
        };
        let party = |member: &str| Party { signed_ms: Some(1), ..Party::new(member.into()) };
        Agreement { id: id.into(), terms, parties: ["br", "pe", "uy"].map(party).into() }
    }

    /// Returns the urgency for Brazil's control results at Uruguay, between two states and days.
    fn urgency(old: (&[Agreement], u32), new: (&[Agreement], u32)) -> Option<Urgency> {
        let direction = (RESULTS, "br".into(), "uy".into());
        let [old, new] =
            [old, new].map(|(all, day)| DirectionTerms::new(all, &direction, Date(day).start_ms()));
        new.urgency_since(&old, RESULTS)
    }

    #[test]
    fn midnight_concerns_only_an_agreement_that_begins_or_ends() {
        let all = [agreement("pool", RESULTS)];
        let urgencies = [8, 9, 10, 19, 20, 21].map(|day| urgency((&all, day), (&all, day + 1)));
        assert_eq!(
            urgencies,
            [None, Some(Urgency::Additive), None, None, Some(Urgency::Required), None]
        );
    }

    #[test]
    fn an_agreement_concerns_only_its_parties_and_types() {
        let old = [agreement("pool", RESULTS)];
        let after = |change: fn(&mut Agreement, &mut Agreement)| {
            let mut new = [old[0].clone(), agreement("scans", RecordType::ReferenceData)];
            let [pool, other] = &mut new;
            change(pool, other);
            urgency((&old, 15), (&new, 15))
        };
        assert_eq!(after(|_, _| ()), None);
        assert_eq!(after(|pool, _| pool.parties[1].left_ms = Some(2)), None);
        assert_eq!(after(|pool, _| pool.parties[0].left_ms = Some(2)), Some(Urgency::Required));
        assert_eq!(
            after(|pool, _| pool.parties[2].suspended_ms = Some(2)),
            Some(Urgency::Required)
        );
        assert_eq!(
            after(|_, other| other.terms.replaces = Some("pool".into())),
            Some(Urgency::Required)
        );
        assert_eq!(
            after(|_, other| other.terms.shares[0].record_type = RESULTS),
            Some(Urgency::Additive)
        );
        let propose = |_: &mut Agreement, other: &mut Agreement| {
            other.terms.shares[0].record_type = RESULTS;
            other.parties[0].signed_ms = None;
        };
        assert_eq!(after(propose), None);
    }
}
