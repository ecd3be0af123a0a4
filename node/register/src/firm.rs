//! Resolves a firm: all tags, identifiers and authorizations that belong together. The search, the
//! findings and data subject requests all use [`Checker::firm`].
//!
//! These links are followed transitively:
//! * the *spellings* of an identifier, which include its equivalent TIN and its head office's
//!   identifier;
//! * the aliases in force for the member, in both directions;
//! * the identifiers that an operator *claims*, unless several firms claim the same one. An
//!   operator claims the identifiers in its `aeo` records, and its authorization numbers (scheme
//!   `aeo`).
//!
//! A lookup for eligibility never uses a [`Firm`]. Verifiers of proofs must reach the same verdict
//! as the node, and they follow only one alias, in one direction. A withholding reaches the rest of
//! a firm through [`Extensions`](crate::Extensions).

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Authorization, Scheme,
        establishment::{CNPJ_ROOT_CHARS, of_establishment},
    },
    hash::Hash,
};
use precinto_records::firm::{canonical, equivalent_identifiers};

use crate::{Checker, Links, Mention, OperatorDetails, links::parse_identifier};

/// A normalized identifier.
type Identifier = (Scheme, String);

/// The lookup tags and identifiers under which the ledger and the records may know one firm.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Firm {
    /// The lookup tags. Two `Firm` values describe the same firm if they share a tag.
    pub tags: BTreeSet<Hash>,
    /// The canonical identifiers, as far as the node knows them.
    pub identifiers: BTreeSet<Identifier>,
    /// The tags of all spellings of `identifiers`.
    identified_tags: BTreeSet<Hash>,
}

impl Firm {
    /// Whether the firm has an identifier that the node knows only by its tag, such as an
    /// unpublished alias.
    pub fn has_unknown_identifier(&self) -> bool {
        !self.tags.is_subset(&self.identified_tags)
    }

    /// Adds the text of an identifier whose tag the firm already has. The caller checks that with
    /// [`Firm::has_identifier`].
    pub(crate) fn add_identifier(
        &mut self,
        (scheme, identifier): &Identifier,
        tag: &dyn Fn(Scheme, &str) -> Hash,
    ) {
        self.identified_tags.extend(
            equivalent_identifiers(*scheme, identifier)
                .iter()
                .map(|(scheme, value)| tag(*scheme, value)),
        );
        self.identifiers.insert(canonical(*scheme, identifier));
    }

    /// Whether a normalized identifier belongs to this firm.
    pub fn has_identifier(
        &self,
        scheme: Scheme,
        identifier: &str,
        tag: &dyn Fn(Scheme, &str) -> Hash,
    ) -> bool {
        equivalent_identifiers(scheme, identifier)
            .iter()
            .any(|(scheme, value)| self.tags.contains(&tag(*scheme, value)))
    }
}

impl Checker<'_> {
    /// Resolves a normalized identifier to its firm, using the aliases that apply to `party`.
    pub fn firm(&self, scheme: Scheme, identifier: &str, party: &str) -> Firm {
        self.follow_links(vec![(scheme, identifier.into())], Vec::new(), party)
    }

    /// Resolves an operator's tag to its firm, using the aliases that apply to `party`.
    pub fn firm_of(&self, operator: Hash, party: &str) -> Firm {
        self.follow_links(Vec::new(), vec![operator], party)
    }

    /// Returns the firms of `operators`, and the firms whose name matches `mention`. The result may
    /// have duplicates.
    pub fn mentioned_firms<'s>(
        &'s self,
        operators: &'s [Identifier],
        mention: &'s Mention,
        party: &'s str,
    ) -> impl Iterator<Item = Firm> {
        let records = self.names.into_iter().flat_map(|it| it.mentioned_records(mention));
        let holders = records.filter_map(|it| self.register.holder(&it.member, &it.number));
        let firms_with_name =
            holders.map(move |holder| self.follow_links(Vec::new(), vec![holder], party));
        operators
            .iter()
            .map(move |(scheme, value)| self.firm(*scheme, value, party))
            .chain(firms_with_name)
    }

    /// Returns the lookup tags of a firm and of its branches. A [`Firm`] has only the branches from
    /// which it was resolved, because no link leads from a head office to a branch.
    pub fn tags_with_branches(&self, firm: &Firm, party: &str) -> BTreeSet<Hash> {
        let mut tags = firm.tags.clone();
        let cnpjs = firm.identifiers.iter().filter(|(scheme, _)| *scheme == Scheme::BrCnpj);
        for root in cnpjs.filter_map(|(_, it)| it.get(..CNPJ_ROOT_CHARS)) {
            // The ledger may have only a branch's tag, so try every numbered establishment. One
            // with letters is found only if the node knows its identifier.
            let numbered = (2..10_000).filter_map(|it| of_establishment(root, &format!("{it:04}")));
            let known = self.register.entries.iter().flat_map(|entry| {
                let (member, number) = entry.key();
                let record = self.names.and_then(|it| it.details(member, number));
                let listed = record.into_iter().flat_map(|it| &it.identifiers);
                entry.published_identifiers().map(|(it, _)| it).chain(listed)
            });
            let known = known.filter_map(|it| match it.scheme.parse() {
                Ok(Scheme::BrCnpj) => Some(&*it.value),
                Ok(Scheme::Tin) => it.value.strip_prefix("BR"),
                _ => None,
            });
            for cnpj in numbered.chain(known.filter(|it| it.starts_with(root)).map(str::to_owned)) {
                let spellings = [(Scheme::Tin, format!("BR{cnpj}")), (Scheme::BrCnpj, cnpj)];
                for (scheme, value) in spellings {
                    if self.register.is_known_tag(&(self.tag)(scheme, &value))
                        || !self.records_with_identifier(scheme, &value).is_empty()
                    {
                        tags.extend(self.firm(scheme, &value, party).tags);
                    }
                }
            }
        }
        tags
    }

    /// Returns the authorizations to show when a user searches for an identifier. Those issued
    /// under that identifier come first, followed by those of its firm and of every firm that
    /// claims it.
    pub fn authorizations(&self, identifier: &Identifier, party: &str) -> Vec<&Authorization> {
        let searched_tag = (self.tag)(identifier.0, &identifier.1);
        let mut other_tags = self.firm(identifier.0, &identifier.1, party).tags;
        other_tags.extend(self.claimants(identifier));
        other_tags.remove(&searched_tag);
        [searched_tag]
            .iter()
            .chain(&other_tags)
            .flat_map(|it| self.register.authorizations_of(it))
            .collect()
    }

    /// Builds a firm by following all links, starting from `identifiers` and `tags`.
    fn follow_links(
        &self,
        mut identifiers: Vec<Identifier>,
        mut tags: Vec<Hash>,
        party: &str,
    ) -> Firm {
        let links = self.register.links(party, self.tag);
        let mut firm = Firm::default();
        let mut seen = BTreeSet::new();
        loop {
            for identifier in identifiers.drain(..).filter(|it| seen.insert(it.clone())) {
                let spelling_tags = self.spelling_tags(&identifier);
                tags.extend(self.sole_claimant(&identifier, &spelling_tags, &links));
                tags.extend(&spelling_tags);
                firm.identified_tags.extend(spelling_tags);
                firm.identifiers.insert(canonical(identifier.0, &identifier.1));
            }
            let Some(tag) = tags.pop() else { return firm };
            if firm.tags.insert(tag) {
                tags.extend(links.linked_tags(tag).filter(|it| !firm.tags.contains(it)));
                identifiers.extend(self.register.published_identifier(tag));
                identifiers.extend(
                    self.claimed_by(tag).filter(|it| self.resolves_to_firm(it, tag, &links)),
                );
            }
        }
    }

    /// Returns the tags of all spellings of an identifier.
    pub(crate) fn spelling_tags(&self, (scheme, identifier): &Identifier) -> Vec<Hash> {
        equivalent_identifiers(*scheme, identifier)
            .iter()
            .map(|(scheme, value)| (self.tag)(*scheme, value))
            .collect()
    }

    /// Returns the identifiers in an operator's records, and the numbers of its authorizations.
    fn claimed_by(&self, operator: Hash) -> impl Iterator<Item = Identifier> {
        let authorizations = self.register.authorizations_of(&operator);
        // Skip annulled authorizations, which have no holder.
        authorizations.filter(|it| self.register.holder(&it.member, &it.number).is_some()).flat_map(
            |authorization| {
                let record = self
                    .names
                    .and_then(|names| names.details(&authorization.member, &authorization.number));
                let record_identifiers =
                    record.into_iter().flat_map(|it| &it.identifiers).filter_map(parse_identifier);
                record_identifiers
                    .chain(self.register.bare_numbers(authorization).map(|it| (Scheme::Aeo, it)))
            },
        )
    }

    /// Returns the records that list an identifier. A record is skipped if its issuer has retired
    /// that identifier as an alias of the record's operator.
    pub(crate) fn records_with_identifier(
        &self,
        scheme: Scheme,
        identifier: &str,
    ) -> Vec<&OperatorDetails> {
        let mut records =
            self.names.map(|it| it.with_identifier(scheme, identifier)).unwrap_or_default();
        records.retain(|record| {
            let holder = self.register.holder(&record.member, &record.number);
            let mut declarations = self.register.declarations(&(self.tag)(scheme, identifier));
            !declarations.any(|alias| {
                alias.member == record.member && Some(alias.operator) == holder && !alias.is_open()
            })
        });
        records
    }

    /// Returns the operators that claim an identifier. This is the reverse of [`Self::claimed_by`].
    fn claimants(&self, (scheme, identifier): &Identifier) -> Vec<Hash> {
        let mut claimants = Vec::new();
        for (scheme, identifier) in equivalent_identifiers(*scheme, identifier) {
            let records = self.records_with_identifier(scheme, &identifier).into_iter();
            claimants.extend(records.filter_map(|it| self.register.holder(&it.member, &it.number)));
        }
        // An identifier of the scheme `aeo` is also claimed by the holders of authorizations with
        // that number, ignoring hyphens. Skip them if the ledger already knows the identifier as an
        // operator or an alias.
        if *scheme == Scheme::Aeo && !self.register.is_known_tag(&(self.tag)(*scheme, identifier)) {
            claimants.extend(self.register.holders_of(identifier));
        }
        claimants
    }

    /// Returns the only firm that claims an identifier, ignoring any firm that already has one of
    /// `spelling_tags`. Returns `None` if several firms claim it, so that a finding is not
    /// attributed to the wrong one.
    fn sole_claimant(
        &self,
        identifier: &Identifier,
        spelling_tags: &[Hash],
        links: &Links,
    ) -> Option<Hash> {
        let mut firms: BTreeSet<_> =
            self.claimants(identifier).into_iter().map(|it| links.firm_id(it)).collect();
        firms.retain(|firm| spelling_tags.iter().all(|it| links.firm_id(*it) != *firm));
        // Return the first firm only if no second firm remains in the set.
        firms.pop_first().filter(|_| firms.is_empty())
    }

    /// Whether an identifier resolves to the firm of `operator`.
    pub(crate) fn resolves_to_firm(
        &self,
        identifier: &Identifier,
        operator: Hash,
        links: &Links,
    ) -> bool {
        let spelling_tags = self.spelling_tags(identifier);
        let claimant = self.sole_claimant(identifier, &spelling_tags, links);
        spelling_tags
            .into_iter()
            .chain(claimant)
            .any(|it| links.firm_id(it) == links.firm_id(operator))
    }
}
