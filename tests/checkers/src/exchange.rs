//! Private records: given and taken where that was agreed, and nowhere else; and what everybody is
//! owed.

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

/// How old the agreements may be by which a record is given, in microseconds.
const MAX_AGE: u64 = 1_000_000;

/// How much of a record somebody has, or may have.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Extent {
    /// Nothing of it.
    Nothing,
    /// Some of its fields.
    Part,
    /// All of it.
    Whole,
}

/// A version of a record in the hands of a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Held {
    /// Whose record it is.
    pub owner: MemberId,
    /// Who has it, gets it or is owed it.
    pub holder: MemberId,
    /// The record's id.
    pub id: RecordId,
    /// Commitment of the version.
    pub commitment: Hash,
    /// How much of it.
    pub extent: Extent,
}

/// What the ledger has after a block.
#[derive(Clone, Default)]
struct Register {
    agreements: BTreeMap<String, Agreement>,
    records: BTreeMap<(MemberId, RecordId), Version<ControlFacts>>,
}

/// Knows control results, and agreements without days, scopes or successors. Times are
/// microseconds.
#[derive(Default)]
pub struct ExchangeChecker {
    /// After each height that changed it.
    registers: BTreeMap<u64, Register>,
    /// When each height was executed first.
    executed: BTreeMap<u64, u64>,
    /// Commitments of which no node has the document.
    never_valid: Vec<Hash>,
}

impl Register {
    /// What one member may have of another's records: as much as the best agreement allows that
    /// both have signed, and that neither suspends or has left.
    fn extent(&self, owner: &str, holder: &str) -> Extent {
        if owner == holder {
            return Extent::Whole;
        }
        let stands = |it: &Party| {
            it.signed_ms.is_some() && it.suspended_ms.is_none() && it.left_ms.is_none()
        };
        let binds = |it: &Agreement, member: &str| {
            it.parties.iter().any(|party| party.member == member && stands(party))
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
    /// Some node executed a block, which emitted these events. Only the first time counts.
    ///
    /// # Errors
    /// An event that is none of its contract.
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
        let unread = |error: CborError| {
            Violation::new(CHECKER, format!("an event of block {height}: {error}"))
        };
        let newest = self.registers.last_key_value().map(|(_, newest)| newest.clone());
        let mut register = newest.unwrap_or_default();
        let mut changed = false;
        for Event { contract, payload, .. } in events {
            if contract == agreements::CONTRACT {
                let agreement: Agreement = cbor::decode(payload).map_err(unread)?;
                register.agreements.insert(agreement.id.clone(), agreement);
            } else if contract == control::CONTRACT {
                let version: Version<ControlFacts> = cbor::decode(payload).map_err(unread)?;
                register.records.insert((version.member.clone(), version.id), version);
            } else {
                continue;
            }
            changed = true;
        }
        if changed {
            self.registers.insert(height, register);
        }
        Ok(())
    }

    /// A recovery discards the blocks after `height`.
    pub fn cut(&mut self, height: u64) {
        self.registers.split_off(&(height + 1));
        self.executed.split_off(&(height + 1));
    }

    /// An owner notarizes something else than it keeps.
    pub fn never_valid(&mut self, commitment: Hash) {
        self.never_valid.push(commitment);
    }

    /// A node of the owner, which is at a height, gives a record.
    ///
    /// # Errors
    /// It was not agreed there, or a block was known elsewhere for longer than a second that is not
    /// known there.
    pub fn given(&self, held: &Held, height: u64, now: u64) -> Verdict {
        let next = self.executed.range(height + 1..).next();
        ensure(next.is_none_or(|(_, first)| first + MAX_AGE >= now), CHECKER, || {
            format!("{held:?} is given at {now} by the agreements of height {height}: {next:?}")
        })?;
        self.agreed(held, height, held.extent)
    }

    /// A node of the holder, which is at a height, takes a record. How much of it, its owner
    /// decides.
    ///
    /// # Errors
    /// It was not agreed there, or is not the notarized record.
    pub fn taken(&self, held: &Held, height: u64) -> Verdict {
        ensure(!self.never_valid.contains(&held.commitment), CHECKER, || {
            format!("{held:?} is taken, and is another document than was notarized")
        })?;
        self.agreed(held, height, Extent::Part)
    }

    fn agreed(&self, held: &Held, height: u64, extent: Extent) -> Verdict {
        let register = self.registers.range(..=height).next_back().map(|(_, register)| register);
        let allowed = register.map_or(Extent::Nothing, |it| {
            let version = it.records.get(&(held.owner.clone(), held.id));
            let stands =
                |it: &&Version<_>| it.commitment == held.commitment && it.withdrawn.is_none();
            version.filter(stands).map_or(Extent::Nothing, |_| it.extent(&held.owner, &held.holder))
        });
        ensure(extent <= allowed, CHECKER, || {
            format!("{held:?} travels at height {height}, where {allowed:?} is agreed")
        })
    }

    /// What a member is to have in the end, its own records among it.
    pub fn owed<'a>(&'a self, holder: &'a str) -> impl Iterator<Item = Held> + 'a {
        let newest = self.registers.last_key_value().map(|(_, register)| register);
        newest.into_iter().flat_map(move |register| {
            let standing = register.records.values().filter(|it| it.withdrawn.is_none());
            let valid = standing.filter(move |it| !self.never_valid.contains(&it.commitment));
            let held = move |it: &Version<ControlFacts>| Held {
                owner: it.member.clone(),
                holder: holder.into(),
                id: it.id,
                commitment: it.commitment,
                extent: register.extent(&it.member, holder),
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

    /// An agreement between `br` and `uy`, which `change` has changed since.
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

    /// A block a second, with an event each.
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
        assert_eq!(checker.given(&whole, 2, now), Ok(()));
        assert_eq!(checker.taken(&whole, 2), Ok(()));
        for height in [1, 3] {
            assert!(
                checker.given(&whole, height, now).is_err()
                    && checker.taken(&whole, height).is_err()
            );
        }
        assert!(checker.given(&held("cl", 1, Extent::Part), 2, now).is_err(), "no party");
        assert!(checker.given(&held("br", 2, Extent::Part), 2, now).is_err(), "no such version");
        assert_eq!(checker.given(&held("uy", 1, Extent::Whole), 3, now), Ok(()), "its own");
        assert_eq!(checker.owed("br").count(), 0);
        assert_eq!(checker.owed("uy").count(), 1);
    }

    #[test]
    fn old_agreements_count_for_a_second() {
        let suspended = agreement(&[], |party| party.left_ms = Some(2));
        let checker = checker(&[record(1), agreement(&[], |_| {}), suspended]);
        let whole = held("br", 1, Extent::Whole);
        assert_eq!(checker.given(&whole, 2, 4 * MAX_AGE), Ok(()));
        assert!(checker.given(&whole, 2, 4 * MAX_AGE + 1).is_err());
    }

    #[test]
    fn withheld_fields_stay_and_only_the_newest_valid_version_is_owed() {
        let mut checker = checker(&[record(1), agreement(&["/a"], |_| {}), record(2)]);
        assert!(checker.given(&held("br", 2, Extent::Whole), 3, 0).is_err());
        assert_eq!(checker.given(&held("br", 2, Extent::Part), 3, 0), Ok(()));
        assert!(checker.taken(&held("br", 1, Extent::Part), 3).is_err(), "superseded");
        assert_eq!(checker.owed("br").collect::<Vec<_>>(), [held("br", 2, Extent::Part)]);
        checker.never_valid(Hash([2; 32]));
        assert!(checker.taken(&held("br", 2, Extent::Part), 3).is_err());
        assert_eq!(checker.owed("br").count(), 0);
    }
}
