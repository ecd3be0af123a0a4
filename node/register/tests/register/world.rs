//! A ledger's authorizations and names, as Brazil's node has them.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::{mra::Acceptance, standing::Recorded, verdict::Inquiry, *},
    hash::Hash,
    proof::Removals,
    records::RecordId,
};
use precinto_register::{CheckedEntry, Checker, Entry, NameIndex, Register};
use serde_json::json;

pub(crate) const BR: &str = "br-rfb";
pub(crate) const UY: &str = "uy-dna";
pub(crate) const CL: &str = "cl-sna";

pub(crate) fn tag(scheme: Scheme, identifier: &str) -> Hash {
    lookup_tag(&[7; 32], scheme, identifier)
}

pub(crate) fn day(number: u64) -> u64 {
    number * DAY_MS
}

#[derive(Default)]
pub(crate) struct World {
    pub(crate) register: Register,
    pub(crate) names: NameIndex,
    pub(crate) removals: Removals,
    histories: BTreeMap<(String, String), Vec<Recorded>>,
    pub(crate) now_ms: u64,
}

impl World {
    /// Creates a ledger at day 100, with an arrangement between Brazil and Uruguay for exporters.
    pub(crate) fn new() -> World {
        let mut world = World::default();
        let accepted = |member: &str| Acceptance { member: member.into(), accepted_ms: 0 };
        world.register.set_mra(Mra {
            id: "south".into(),
            terms: MraTerms {
                parties: vec![BR.into(), UY.into()],
                types: vec![AeoType::S],
                roles: vec![SupplyChainRole::Exporter],
                needs_consent: true,
                valid_from: Date(0),
                valid_until: None,
                activations: Vec::new(),
                text: None,
            },
            proposed_by: BR.into(),
            acceptances: vec![accepted(BR), accepted(UY)],
            departures: Vec::new(),
        });
        world.pass_to(day(100));
        world
    }

    pub(crate) fn pass_to(&mut self, now_ms: u64) {
        self.now_ms = now_ms;
        self.register.advance(1, now_ms);
    }

    /// Grants an exporter's authorization from day 10. An empty name means that the node has no
    /// name for it.
    pub(crate) fn grant(
        &mut self,
        member: &str,
        number: &str,
        identifier: (Scheme, &str),
        name: &str,
    ) {
        self.grant_for(member, number, tag(identifier.0, identifier.1), (10, None));
        if !name.is_empty() {
            let document = json!({ "names": [{ "kind": "legal", "name": name }] });
            self.names.insert(
                member,
                number,
                RecordId([self.histories.len() as u8; 16]),
                &document,
            );
        }
    }

    pub(crate) fn grant_for(
        &mut self,
        member: &str,
        number: &str,
        operator: Hash,
        days: (u32, Option<u32>),
    ) {
        let valid_from = Date(days.0);
        let valid_until = days.1.map(Date);
        let types = vec![AeoType::S];
        let roles = vec![SupplyChainRole::Exporter];
        let authorization = Authorization {
            operator,
            member: member.into(),
            number: number.into(),
            valid_from,
            terms: Terms {
                types,
                roles,
                valid_until,
                consent: true,
                identifier: None,
                record: None,
            },
            status: AeoStatus::Valid,
            effective_ms: valid_from.start_ms(),
            recorded_ms: self.now_ms,
            terms_ms: valid_from.start_ms(),
        };
        self.record(Action::Certify, authorization);
    }

    /// Records a status one millisecond later.
    pub(crate) fn set(
        &mut self,
        member: &str,
        number: &str,
        status: AeoStatus,
        effective_ms: Option<u64>,
    ) {
        self.now_ms += 1;
        let history = &self.histories[&(member.into(), number.into())];
        let last = history.last().unwrap().transition.authorization.clone();
        let effective_ms = effective_ms.unwrap_or(self.now_ms);
        let recorded_ms = self.now_ms;
        self.record(Action::Suspend, Authorization { status, effective_ms, recorded_ms, ..last });
    }

    /// Records other terms one millisecond later.
    pub(crate) fn amend(&mut self, member: &str, number: &str, change: impl FnOnce(&mut Terms)) {
        self.amend_from(member, number, self.now_ms + 1, change);
    }

    /// Records other terms one millisecond later, with effect from a time.
    pub(crate) fn amend_from(
        &mut self,
        member: &str,
        number: &str,
        from_ms: u64,
        change: impl FnOnce(&mut Terms),
    ) {
        self.now_ms += 1;
        let history = &self.histories[&(member.into(), number.into())];
        let mut next = history.last().unwrap().transition.authorization.clone();
        change(&mut next.terms);
        next.effective_ms = from_ms;
        next.recorded_ms = self.now_ms;
        next.terms_ms = from_ms;
        self.record(Action::Amend, next);
    }

    /// Records another first day one millisecond later, with effect from the earlier of the two
    /// days.
    pub(crate) fn correct_first_day(&mut self, member: &str, number: &str, first_day: u32) {
        self.now_ms += 1;
        let history = &self.histories[&(member.into(), number.into())];
        let mut next = history.last().unwrap().transition.authorization.clone();
        next.effective_ms = next.valid_from.start_ms().min(Date(first_day).start_ms());
        next.terms_ms = next.effective_ms;
        next.recorded_ms = self.now_ms;
        next.valid_from = Date(first_day);
        self.record(Action::Amend, next);
    }

    fn record(&mut self, action: Action, authorization: Authorization) {
        let key = (authorization.member.clone(), authorization.number.clone());
        let transition = Transition {
            action,
            effective_ms: authorization.effective_ms,
            class: None,
            reference: String::new(),
            proposed_by: None,
            by: Person { key_id: precinto_protocol::identity::KeyId(Hash::ZERO), pseudonym: None },
            authorization,
        };
        let history = self.histories.entry(key).or_default();
        history.push(Recorded { recorded_ms: self.now_ms, transition });
        self.register.set_history(history.clone());
        self.register.advance(1, self.now_ms);
    }

    pub(crate) fn now(&self) -> AsOf {
        AsOf { effective_ms: self.now_ms, recorded_ms: self.now_ms }
    }

    pub(crate) fn check(&self, entry: &str) -> CheckedEntry {
        self.check_as(entry, None, &Inquiry::new(BR.into(), self.now()))
    }

    pub(crate) fn check_as(
        &self,
        entry: &str,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        self.check_row(entry.into(), scheme, inquiry)
    }

    pub(crate) fn check_row(
        &self,
        entry: Entry<'_>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        self.with_checker(|it| it.check(entry, scheme, inquiry))
    }

    pub(crate) fn with_checker<T>(&self, work: impl FnOnce(&Checker<'_>) -> T) -> T {
        const COUNTRIES: [&str; 4] = ["BR", "CL", "PE", "UY"];
        let World { register, names, removals, .. } = self;
        let countries = &COUNTRIES.map(String::from);
        let members = &[BR, CL, "pe-sunat", UY].map(String::from);
        let country =
            |text: &str| COUNTRIES.into_iter().find(|it| *it == text.replace("URUGUAY", "UY"));
        work(&Checker {
            register,
            names: Some(names),
            removals,
            members,
            countries,
            tag: &tag,
            country,
        })
    }
}
