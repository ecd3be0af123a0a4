//! Checks that private records are delivered and accepted only under an agreement, and lists the
//! records that each member must receive.

use std::collections::BTreeMap;

use precinto_protocol::{
    agreements::{self, Agreement, Party},
    cbor::{self, CborError},
    hash::Hash,
    identity::MemberId,
    outcome::Event,
    records::{ControlFacts, RecordId, Version, control},
};

use crate::{Verdict, Violation, ensure};

const CHECKER: &str = "exchange";

/// Maximum staleness of the ledger state on which a node bases a delivery, in microseconds.
const MAX_AGE: u64 = 1_000_000;

/// The part of a record that a member holds, or may hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Extent {
    /// No fields.
    Nothing,
    /// Some fields.
    Part,
    /// All fields.
    Whole,
}

/// A member's copy of one version of a record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Held {
    /// The member that owns the record.
    pub owner: MemberId,
    /// The member that holds, receives or must receive the copy.
    pub holder: MemberId,
    /// The record's id.
    pub id: RecordId,
    /// Commitment of the version.
    pub commitment: Hash,
    /// The part of the record that the copy contains.
    pub extent: Extent,
}

/// The agreements and records on the ledger after a block.
#[derive(Clone, Default)]
struct LedgerState {
    agreements: BTreeMap<String, Agreement>,
    records: BTreeMap<(MemberId, RecordId), Version<ControlFacts>>,
}

/// The checker. It supports only control results, and agreements without dates, scopes or
/// successors. Times are in microseconds.
#[derive(Default)]
pub struct ExchangeChecker {
    /// The ledger's agreements and records after each block that changed them, by height.
    states: BTreeMap<u64, LedgerState>,
    /// The time at which each height was first executed.
    executed: BTreeMap<u64, u64>,
    /// Commitments of which no node has the document.
    mismatched: Vec<Hash>,
}

impl LedgerState {
    /// Returns the part of `owner`'s records that `holder` may have. The most generous agreement
    /// counts, among those that both have signed and neither has suspended or left.
    fn extent(&self, owner: &str, holder: &str) -> Extent {
        if owner == holder {
            return Extent::Whole;
        }
        let is_active = |it: &Party| {
            it.signed_ms.is_some() && it.suspended_ms.is_none() && it.left_ms.is_none()
        };
        let binds = |it: &Agreement, member: &str| {
            it.parties.iter().any(|party| party.member == member && is_active(party))
        };
        let in_force = |it: &&Agreement| binds(it, owner) && binds(it, holder);
        let shares = self.agreements.values().filter(in_force).flat_map(|it| &it.terms.shares);
        let extents = shares.map(|share| match share.withheld.is_empty() {
            true => Extent::Whole,
            false => Extent::Part,
        });
        extents.max().unwrap_or(Extent::Nothing)
    }
}

impl ExchangeChecker {
    /// Records the events of an executed block. Only the first execution of a height counts.
    ///
    /// # Errors
    /// An event's payload cannot be decoded.
    pub fn block<'e>(
        &mut self,
        height: u64,
        now: u64,
        events: impl Iterator<Item = &'e Event>,
    ) -> Verdict {
        if self.executed.contains_key(&height) {
            return Ok(());
        }
        self.executed.insert(height, now);
        let undecodable = |error: CborError| {
            Violation::new(CHECKER, format!("an event of block {height}: {error}"))
        };
        let newest = self.states.last_key_value().map(|(_, newest)| newest.clone());
        let mut state = newest.unwrap_or_default();
        let mut changed = false;
        for Event { contract, payload, .. } in events {
            if contract == agreements::CONTRACT {
                let agreement: Agreement = cbor::decode(payload).map_err(undecodable)?;
                state.agreements.insert(agreement.id.clone(), agreement);
            } else if contract == control::CONTRACT {
                let version: Version<ControlFacts> = cbor::decode(payload).map_err(undecodable)?;
                state.records.insert((version.member.clone(), version.id), version);
            } else {
                continue;
            }
            changed = true;
        }
        if changed {
            self.states.insert(height, state);
        }
        Ok(())
    }

    /// A recovery discards the blocks after `height`.
    pub fn cut(&mut self, height: u64) {
        self.states.split_off(&(height + 1));
        self.executed.split_off(&(height + 1));
    }

    /// Records that an owner notarized a commitment that does not match its stored document.
    pub fn mismatched(&mut self, commitment: Hash) {
        self.mismatched.push(commitment);
    }

    /// Checks a delivery by one of the owner's nodes, whose ledger is at `height`.
    ///
    /// # Errors
    /// No agreement allows the delivery at that height, or the node lacks a block that another node
    /// executed more than a second ago.
    pub fn delivered(&self, held: &Held, height: u64, now: u64) -> Verdict {
        let next = self.executed.range(height + 1..).next();
        ensure(next.is_none_or(|(_, first)| first + MAX_AGE >= now), CHECKER, || {
            format!("{held:?} is given at {now} by the agreements of height {height}: {next:?}")
        })?;
        self.expect_allowed(held, height, held.extent)
    }

    /// Checks that one of the holder's nodes, whose ledger is at `height`, may accept a record. The
    /// owner decides which fields the copy has.
    ///
    /// # Errors
    /// No agreement allows the copy at that height, or the document is not the notarized one.
    pub fn accepted(&self, held: &Held, height: u64) -> Verdict {
        ensure(!self.mismatched.contains(&held.commitment), CHECKER, || {
            format!("{held:?} is taken, and is another document than was notarized")
        })?;
        self.expect_allowed(held, height, Extent::Part)
    }

    fn expect_allowed(&self, held: &Held, height: u64, extent: Extent) -> Verdict {
        let state = self.states.range(..=height).next_back().map(|(_, state)| state);
        let allowed = state.map_or(Extent::Nothing, |it| {
            let version = it.records.get(&(held.owner.clone(), held.id));
            let is_active =
                |it: &&Version<_>| it.commitment == held.commitment && it.withdrawn.is_none();
            version
                .filter(is_active)
                .map_or(Extent::Nothing, |_| it.extent(&held.owner, &held.holder))
        });
        ensure(extent <= allowed, CHECKER, || {
            format!("{held:?} travels at height {height}, where {allowed:?} is agreed")
        })
    }

    /// Returns the copies that a member must eventually hold, including its own records.
    pub fn required_copies<'a>(&'a self, holder: &'a str) -> impl Iterator<Item = Held> + 'a {
        let newest = self.states.last_key_value().map(|(_, state)| state);
        newest.into_iter().flat_map(move |state| {
            let current = state.records.values().filter(|it| it.withdrawn.is_none());
            let valid = current.filter(move |it| !self.mismatched.contains(&it.commitment));
            let held = move |it: &Version<ControlFacts>| Held {
                owner: it.member.clone(),
                holder: holder.into(),
                id: it.id,
                commitment: it.commitment,
                extent: state.extent(&it.member, holder),
            };
            valid.map(held).filter(|held| held.extent > Extent::Nothing)
        })
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        aeo::Date,
        agreements::{Purpose, Share, Terms},
        commitment::RecordType,
        records::{Finding, Month},
    };

    use super::*;

    fn event(contract: &str, payload: Vec<u8>) -> Event {
        Event { contract: contract.into(), topic: format!("{contract}.changed"), payload }
    }

    /// Returns an agreement between `br` and `uy`, with `change` applied to the party `br`.
    fn agreement(withheld: &[&str], change: impl FnOnce(&mut Party)) -> Event {
        let share = Share {
            record_type: RecordType::ControlResult,
            withheld: withheld.iter().map(|it| (*it).to_owned()).collect(),
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        let terms = Terms {
            shares: vec![share],
            purposes: vec![Purpose::RiskModels],
            valid_from: Date(0),
            valid_until: None,
            text: None,
            keep_days: None,
            replaces: None,
            onward: None,
            two_persons: None,
        };
        let party = |it: &str| Party { signed_ms: Some(1), ..Party::new(it.into()) };
        let mut parties = ["br", "uy"].map(party);
        change(&mut parties[0]);
        let agreement = Agreement { id: "a".into(), terms, parties: parties.into() };
        event(agreements::CONTRACT, cbor::encode(&agreement))
    }

    /// Version `number` of the only record of `uy`.
    fn record(number: u8) -> Event {
        let version = Version {
            member: "uy".into(),
            id: RecordId([1; 16]),
            number: number.into(),
            commitment: Hash([number; 32]),
            schema: Hash::ZERO,
            tags: Vec::new(),
            facts: ControlFacts {
                month: Month::FIRST,
                finding: Finding::Conforming,
                chapter: 0,
                categories: Vec::new(),
            },
            endorsed_by: Vec::new(),
            recorded_ms: 0,
            withdrawn: None,
            approved_by: None,
        };
        event(control::CONTRACT, cbor::encode(&version))
    }

    fn held(holder: &str, number: u8, extent: Extent) -> Held {
        let id = RecordId([1; 16]);
        let commitment = Hash([number; 32]);
        Held { owner: "uy".into(), holder: holder.into(), id, commitment, extent }
    }

    /// Returns a checker that has seen one block per second, each with one of the events.
    fn checker(events: &[Event]) -> ExchangeChecker {
        let mut checker = ExchangeChecker::default();
        for (height, event) in (1..).zip(events) {
            checker.block(height, height * MAX_AGE, [event].into_iter()).unwrap();
        }
        checker
    }

    #[test]
    fn a_copy_travels_where_it_is_agreed_and_only_there() {
        let suspended = agreement(&[], |party| party.suspended_ms = Some(2));
        let checker = checker(&[record(1), agreement(&[], |_| {}), suspended]);
        let whole = held("br", 1, Extent::Whole);
        let now = 3 * MAX_AGE;
        assert_eq!(checker.delivered(&whole, 2, now), Ok(()));
        assert_eq!(checker.accepted(&whole, 2), Ok(()));
        for height in [1, 3] {
            assert!(
                checker.delivered(&whole, height, now).is_err()
                    && checker.accepted(&whole, height).is_err()
            );
        }
        assert!(checker.delivered(&held("cl", 1, Extent::Part), 2, now).is_err(), "no party");
        assert!(
            checker.delivered(&held("br", 2, Extent::Part), 2, now).is_err(),
            "no such version"
        );
        assert_eq!(checker.delivered(&held("uy", 1, Extent::Whole), 3, now), Ok(()), "its own");
        assert_eq!(checker.required_copies("br").count(), 0);
        assert_eq!(checker.required_copies("uy").count(), 1);
    }

    #[test]
    fn old_agreements_count_for_a_second() {
        let suspended = agreement(&[], |party| party.left_ms = Some(2));
        let checker = checker(&[record(1), agreement(&[], |_| {}), suspended]);
        let whole = held("br", 1, Extent::Whole);
        assert_eq!(checker.delivered(&whole, 2, 4 * MAX_AGE), Ok(()));
        assert!(checker.delivered(&whole, 2, 4 * MAX_AGE + 1).is_err());
    }

    #[test]
    fn withheld_fields_stay_and_only_the_newest_valid_version_is_owed() {
        let mut checker = checker(&[record(1), agreement(&["/a"], |_| {}), record(2)]);
        assert!(checker.delivered(&held("br", 2, Extent::Whole), 3, 0).is_err());
        assert_eq!(checker.delivered(&held("br", 2, Extent::Part), 3, 0), Ok(()));
        assert!(checker.accepted(&held("br", 1, Extent::Part), 3).is_err(), "superseded");
        assert_eq!(
            checker.required_copies("br").collect::<Vec<_>>(),
            [held("br", 2, Extent::Part)]
        );
        checker.mismatched(Hash([2; 32]));
        assert!(checker.accepted(&held("br", 2, Extent::Part), 3).is_err());
        assert_eq!(checker.required_copies("br").count(), 0);
    }
}
