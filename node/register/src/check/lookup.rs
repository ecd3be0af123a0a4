//! Finds the authorizations that an identifier, a number or a name refers to.

use std::{collections::BTreeSet, slice::from_ref};

use precinto_protocol::{
    aeo::{Scheme, StandingAuthorization, establishment::head_office, verdict::Inquiry},
    hash::Hash,
};

use super::{Checker, Hit, has_successor};
use crate::{Match, OperatorDetails, Part, Readings};

/// Returns the head office's identifiers if `group` has those of a branch.
fn head_offices(group: &[(Scheme, String)]) -> Vec<(Scheme, String)> {
    group
        .iter()
        .filter_map(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)))
        .collect()
}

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
            let head_offices = head_offices(group);
            // Keep the known identifiers only if they show that two lookup tags belong to one firm.
            // They do if the ledger knows two forms of the identifier, such as a tax number and its
            // TIN, or if the identifier is that of a branch, which implies a head office.
            if linking_identifiers.len() == 1 && head_offices.is_empty() {
                linking_identifiers.clear();
            }
            let hit = match head_offices.is_empty() {
                true => direct_hit,
                false => self.lookup_branch(direct_hit, group, &head_offices, inquiry),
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
            other: None,
        }));
        if !hits.is_empty() {
            return hits;
        }
        self.lookup_in_records(Part::Identifier, &readings.identifiers.concat(), inquiry)
    }

    /// Completes the lookup of a branch, whose hit on the ledger is `own`. A private record stands
    /// in for each establishment that the ledger knows only under another identifier.
    fn lookup_branch(
        &self,
        own: Option<Hit>,
        branch: &[(Scheme, String)],
        head_offices: &[(Scheme, String)],
        inquiry: &Inquiry,
    ) -> Option<Hit> {
        let sole = |part, identifiers| {
            let mut hits = self.lookup_in_records(part, identifiers, inquiry);
            hits.pop().filter(|_| hits.is_empty())
        };
        let (head, _) =
            self.lookup_identifiers(Part::Branch, head_offices.iter().cloned(), inquiry);
        // A head office's own record may list its branches, which adds nothing.
        let is_head = |hit: &Hit| head.as_ref().is_some_and(|it| hit.is_among(from_ref(it)));
        let own = own.or_else(|| sole(Part::Identifier, branch).filter(|it| !is_head(it)));
        let head = head.or_else(|| sole(Part::Branch, head_offices));
        let subjects = branch.iter().map(|it| ((self.tag)(it.0, &it.1), Some(it.clone())));
        self.choose_establishment((own, head), subjects, inquiry)
    }

    fn lookup_in_records(
        &self,
        part: Part,
        identifiers: &[(Scheme, String)],
        inquiry: &Inquiry,
    ) -> Vec<Hit> {
        let records = identifiers.iter().flat_map(|it| self.records_with_identifier(it.0, &it.1));
        self.hits_for_records((Match::OtherIdentifier, part), records, inquiry)
    }

    /// Returns the authorizations of the head office, if the readings are those of a branch.
    pub(super) fn head_office_authorizations(
        &self,
        readings: &Readings,
        inquiry: &Inquiry,
    ) -> Vec<StandingAuthorization> {
        let identifiers = head_offices(&readings.identifiers.concat());
        let (hit, _) = self.lookup_identifiers(Part::Branch, identifiers.iter().cloned(), inquiry);
        let hits = hit.map_or_else(
            || self.lookup_in_records(Part::Branch, &identifiers, inquiry),
            |it| vec![it],
        );
        hits.into_iter().flat_map(|it| it.authorizations).collect()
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
            other: None,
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
        kind: (Match, Part),
        records: impl Iterator<Item = &'r OperatorDetails>,
        inquiry: &Inquiry,
    ) -> Vec<Hit> {
        let authorization_for = |it: &OperatorDetails| {
            self.register.authorization(&it.member, &it.number, inquiry.as_of)
        };
        let authorizations: Vec<_> = records.filter_map(authorization_for).collect();
        // Drop annulled authorizations that have a successor. To correct a mistyped identifier, an
        // issuer annuls the authorization and grants a successor. Both records then have the same
        // name, which would seem to match two operators.
        let current = authorizations.iter().filter(|it| !has_successor(it, &authorizations));
        let operators: BTreeSet<Hash> = current.map(|it| it.authorization.operator).collect();
        // Return all operators without a limit, because another part of the entry may select any of
        // them.
        operators.into_iter().map(|it| self.hit_for_operator(kind, it, inquiry)).collect()
    }

    pub(super) fn hit_for_operator(
        &self,
        (matched, part): (Match, Part),
        operator: Hash,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> Hit {
        Hit {
            matched,
            part,
            subjects: vec![(operator, None)],
            authorizations: self.register.resolve_authorizations(operator, party, *as_of),
            has_added_check_digit: false,
            revealing: Vec::new(),
            other: None,
        }
    }
}
