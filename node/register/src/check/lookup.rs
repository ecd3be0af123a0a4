//! Finds the authorizations that an identifier, a number or a name refers to.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Scheme,
        establishment::{decides_alone, head_office},
        verdict::Inquiry,
    },
    hash::Hash,
};

use super::{Checker, Hit, has_successor};
use crate::{Match, OperatorDetails, Part, Readings};

impl Checker<'_> {
    /// Like [`Checker::lookup`], and also finds a Colombian tax number (NIT) that lacks its check
    /// digit.
    pub(super) fn lookup_completed(&self, readings: &Readings, inquiry: &Inquiry) -> Vec<Hit> {
        let mut hits = self.lookup(readings, inquiry);
        if let Some(nit) = &readings.completed_nit {
            let completed = self.lookup(&Readings::in_scheme(nit, Scheme::CoNit), inquiry);
            hits.extend(completed.into_iter().map(|it| Hit { has_added_check_digit: true, ..it }));
        }
        hits
    }

    /// Looks up the identifiers and the authorization number on the ledger. If nothing matches,
    /// looks up the identifiers in the private records.
    pub(crate) fn lookup(&self, readings: &Readings, inquiry: &Inquiry) -> Vec<Hit> {
        let mut hits = Vec::new();
        for group in &readings.identifiers {
            let (direct_hit, mut linking_identifiers) =
                self.lookup_identifiers(Part::Identifier, group.iter().cloned(), inquiry);
            let head_offices = group
                .iter()
                .filter_map(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)));
            // Keep the known identifiers only if they show that two lookup tags belong to one firm.
            // They do if the ledger knows two forms of the identifier, such as a tax number and its
            // TIN, or if the identifier is that of a branch, which implies a head office.
            if linking_identifiers.len() == 1 && head_offices.clone().next().is_none() {
                linking_identifiers.clear();
            }
            // A branch's own valid or suspended authorization takes precedence over the
            // authorizations of its head office (`decides_alone`).
            let skips_head_office = direct_hit.as_ref().is_some_and(|it| {
                decides_alone(&it.authorizations) || self.is_withheld(it, inquiry)
            });
            let hit = if skips_head_office {
                direct_hit
            } else {
                self.lookup_identifiers(Part::Branch, head_offices, inquiry).0.or(direct_hit)
            };
            hits.extend(hit.map(|it| Hit { revealing: linking_identifiers, ..it }));
        }
        let with_number =
            readings.number.iter().flat_map(|it| self.register.find_by_number(it, inquiry.as_of));
        hits.extend(with_number.map(|it| Hit {
            matched: Match::Number,
            part: Part::Number,
            subjects: vec![(it.authorization.operator, None)],
            authorizations: vec![it],
            has_added_check_digit: false,
            revealing: Vec::new(),
        }));
        if !hits.is_empty() {
            return hits;
        }
        let identifiers = || readings.identifiers.iter().flatten();
        let records = identifiers().flat_map(|it| self.records_with_identifier(it.0, &it.1));
        hits = self.hits_for_records((Match::OtherIdentifier, Part::Identifier), records, inquiry);
        if hits.is_empty() {
            let records = identifiers().filter_map(|it| {
                Some(self.records_with_identifier(it.0, &head_office(it.0, &it.1)?))
            });
            hits = self.hits_for_records(
                (Match::OtherIdentifier, Part::Branch),
                records.flatten(),
                inquiry,
            );
        }
        hits
    }

    /// Whether the inquiring party withholds benefits from an operator of the hit. If the party
    /// withholds benefits from a branch, the lookup must not use the head office's authorizations
    /// instead.
    fn is_withheld(&self, hit: &Hit, inquiry: &Inquiry) -> bool {
        let withholdings = self.removals.withholdings();
        let operators = hit.authorizations.iter().map(|it| &it.authorization.operator);
        let mut decisions =
            operators.filter_map(|it| withholdings.deciding(it, &inquiry.party, inquiry.as_of));
        decisions.any(|it| it.decision.is_withheld)
    }

    /// Looks up the identifiers of one company. Returns one hit with the authorizations of all
    /// these identifiers, or `None` if there are no authorizations. Also returns the identifiers
    /// that the ledger knows.
    fn lookup_identifiers(
        &self,
        part: Part,
        identifiers: impl Iterator<Item = (Scheme, String)>,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> (Option<Hit>, Vec<(Scheme, String)>) {
        let mut known_identifiers = Vec::new();
        let mut hit = Hit {
            matched: Match::Identifier,
            part,
            subjects: Vec::new(),
            authorizations: Vec::new(),
            has_added_check_digit: false,
            revealing: Vec::new(),
        };
        for identifier in identifiers {
            let tag = (self.tag)(identifier.0, &identifier.1);
            if !self.register.is_known_tag(&tag) {
                continue;
            }
            known_identifiers.push(identifier.clone());
            let authorizations = self.register.resolve_authorizations(tag, party, *as_of);
            if !authorizations.is_empty() {
                hit.subjects.push((tag, Some(identifier)));
                hit.authorizations.extend(authorizations);
            }
        }
        (Some(hit).filter(|it| !it.subjects.is_empty()), known_identifiers)
    }

    /// Returns a hit for each operator that has one of the records.
    pub(crate) fn hits_for_records<'r>(
        &self,
        (matched, part): (Match, Part),
        records: impl Iterator<Item = &'r OperatorDetails>,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> Vec<Hit> {
        let authorization_for =
            |it: &OperatorDetails| self.register.authorization(&it.member, &it.number, *as_of);
        let authorizations: Vec<_> = records.filter_map(authorization_for).collect();
        // Drop annulled authorizations that have a successor. To correct a mistyped identifier, an
        // issuer annuls the authorization and grants a successor. Both records then have the same
        // name, which would seem to match two operators.
        let current = authorizations.iter().filter(|it| !has_successor(it, &authorizations));
        let operators: BTreeSet<Hash> = current.map(|it| it.authorization.operator).collect();
        let hit = |tag| Hit {
            matched,
            part,
            subjects: vec![(tag, None)],
            authorizations: self.register.resolve_authorizations(tag, party, *as_of),
            has_added_check_digit: false,
            revealing: Vec::new(),
        };
        // Return all operators without a limit, because another part of the entry may select any of
        // them.
        operators.into_iter().map(hit).collect()
    }
}
