//! Looks up a single identifier by the same rules as the list check.

use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{
        self, Mra, PublicIdentifier, Scheme, StandingAuthorization, SupplyChainRole,
        establishment::head_office, verdict::Inquiry,
    },
    hash::Hash,
    proof::Removals,
};
use precinto_records::RecordType;
use precinto_register::{CheckedEntry, Match, Part};
use precinto_wire::ledger::AsKnown;

use crate::{
    Member,
    accounts::Login,
    as_of::AsKnownExt,
    check::{Checked, RegisterReader},
    names::Names,
    withholdings::extender::NameRequirement,
};

/// An operator's validated identifier, with its lookup tag.
#[derive(Debug)]
pub struct Operator {
    /// The identifier's scheme.
    pub scheme: Scheme,
    /// The normalized identifier.
    pub identifier: String,
    /// The identifier's lookup tag.
    pub tag: Hash,
}

impl Operator {
    /// Returns the identifier in plaintext, if it is to be published.
    pub fn into_public_identifier(self, publish: bool) -> Option<PublicIdentifier> {
        let public = PublicIdentifier { scheme: self.scheme.name().into(), value: self.identifier };
        publish.then_some(public)
    }
}

/// A lookup tag under which an identifier was found.
pub struct TagMatch {
    /// The lookup tag.
    pub tag: Hash,
    /// The identifier from which the tag derives, which a proof must state. `None` if the
    /// identifier is private, or if the lookup matched an authorization number.
    pub operator: Option<Operator>,
    /// The authorizations to which the tag leads, sorted by operator, issuer and number.
    pub authorizations: Vec<StandingAuthorization>,
}

/// The result of looking up an identifier on behalf of one party.
pub struct IdentifierLookup {
    /// The way in which the identifier matched.
    pub matched: Match,
    /// The matching tags. Empty if the identifier is unknown or ambiguous.
    pub found: Vec<TagMatch>,
    /// For a branch, the tags of the establishment that does not decide: the branch or its head
    /// office.
    pub others: Vec<TagMatch>,
    /// If the identifier is eligible, the other authorizations that are suspended or revoked.
    pub suspended_or_revoked: Vec<StandingAuthorization>,
    /// The head office's identifier, if the requested identifier belongs to a branch that the head
    /// office's authorization covers.
    pub head_office: Option<String>,
    /// All arrangements.
    pub mras: Vec<Mra>,
    /// The former members and the withholdings, which affect statuses and eligibility.
    pub removals: Removals,
    /// Height of the state that was read.
    pub height: u64,
    /// The state of the ledger and the times to which the result applies.
    pub as_of: AsKnown,
}

impl IdentifierLookup {
    /// Looks up an identifier, which the caller wrote as `text`. For a branch, `role` decides
    /// whether its own authorizations apply, or those of its head office.
    pub async fn read(
        member: &Member,
        caller: &Login,
        (text, operator): (&str, &Operator),
        (party, role): (&str, Option<SupplyChainRole>),
        requested_times: Option<aeo::AsOf>,
    ) -> Result<IdentifierLookup, NodeError> {
        let inquiry_at = |as_of: AsKnown| {
            let mut inquiry = Inquiry::new(party.into(), as_of.times());
            inquiry.role = role;
            inquiry
        };
        let head_office = head_office(operator.scheme, &operator.identifier);
        let identify = |name_requirement| {
            let operators = std::slice::from_ref(operator);
            member.check(caller, name_requirement, requested_times, operators, |firms, it| {
                firms.identify(text, (it.scheme, it.identifier.clone()), &inquiry_at(firms.as_of))
            })
        };
        // Try without the name index first, because it may still be loading. That index covers the
        // private records, so it is needed only if the ledger has no match, or may know only one of
        // a branch and its head office.
        let mut outcome = identify(NameRequirement::Unneeded).await?;
        let first = &outcome.results[0];
        let is_incomplete = first.matched == Match::None
            || (head_office.is_some() && first.other_subjects.is_empty());
        if is_incomplete && caller.may_read(RecordType::Aeo) {
            // The name index must be locked before the register.
            drop(outcome);
            outcome = identify(NameRequirement::Required).await?;
        }
        let Checked { reader, results, as_of, .. } = outcome;
        let checked = &results[0];
        let matches = |subjects| tag_matches(&reader, checked, subjects, &inquiry_at(as_of));
        Ok(IdentifierLookup {
            matched: checked.matched,
            found: matches(&checked.subjects),
            others: matches(&checked.other_subjects),
            suspended_or_revoked: checked.suspended_or_revoked.clone(),
            head_office: head_office.filter(|_| checked.evidence.contains(&Part::Branch)),
            mras: reader.register.mras().to_vec(),
            height: as_of.as_of.height,
            as_of,
            removals: reader.removals,
        })
    }

    /// Returns all authorizations that were found.
    pub fn authorizations(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.found.iter().flat_map(|it| &it.authorizations)
    }

    /// Whether the identifier was found only in a private record. The response then counts as a
    /// read of that record, even if it shows no name.
    pub fn is_private(&self) -> bool {
        self.matched == Match::OtherIdentifier
    }

    /// Reports the reads of `names` to their owners. Returns the names if `include_names` is set,
    /// and no names otherwise.
    pub async fn report_name_reads(
        &self,
        member: &Member,
        caller: &Login,
        names: Names,
        include_names: bool,
    ) -> Result<Names, NodeError> {
        let names = match self.is_private() {
            true => names.report_reads(member, caller).await?,
            false => names.report_reads_or_clear(member, caller).await,
        };
        Ok(if include_names { names } else { Names::default() })
    }
}

fn tag_matches(
    reader: &RegisterReader,
    checked: &CheckedEntry,
    subjects: &[(Hash, Option<(Scheme, String)>)],
    inquiry: &Inquiry,
) -> Vec<TagMatch> {
    let match_by_number = checked.verdict.as_ref().filter(|_| checked.matched == Match::Number);
    let mut matches = Vec::new();
    for (tag, identifier) in subjects.iter().cloned() {
        let mut authorizations =
            reader.register.resolve_authorizations(tag, &inquiry.party, inquiry.as_of);
        authorizations
            .retain(|it| match_by_number.is_none_or(|verdict| verdict.authorization == *it));
        authorizations.sort_by_cached_key(|standing| {
            let authorization = &standing.authorization;
            (authorization.operator, authorization.member.clone(), authorization.number.clone())
        });
        let direct_authorizations =
            authorizations.iter().map(|it| &it.authorization).filter(|it| it.operator == tag);
        let mut published_identifiers =
            direct_authorizations.filter_map(|it| it.terms.identifier.as_ref());
        let published_identifier =
            published_identifiers.find_map(|it| Some((it.scheme.parse().ok()?, it.value.clone())));
        // A match by number gets no identifier, because a proof by identifier would also cover the
        // holder's other authorizations.
        let identifier = identifier.or(published_identifier).filter(|_| match_by_number.is_none());
        let operator = identifier.map(|(scheme, identifier)| Operator { scheme, identifier, tag });
        matches.push(TagMatch { tag, operator, authorizations });
    }
    matches
}
