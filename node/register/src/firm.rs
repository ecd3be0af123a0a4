//! Resolves a firm: all tags, identifiers and authorizations that belong together. The search, the
//! findings and data subject requests all use [`Checker::firm`].
//!
//! A firm is joined, transitively, by:
//! * the spellings of an identifier: its TIN, and its head office;
//! * the aliases in force for the member, in both directions;
//! * an identifier in an `aeo` record, or an authorization number in the scheme `aeo`, unless
//!   several firms claim it.
//!
//! A lookup for eligibility never uses a [`Firm`], because verifiers follow only one alias, in one
//! direction. A withholding reaches the rest of a firm through [`Extensions`](crate::Extensions).

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Authorization, Scheme},
    hash::Hash,
};
use precinto_records::firm::{canonical, spellings};

use crate::{Checker, Links, Mention, OperatorDetails, links::read};

/// A normalized identifier.
type Identifier = (Scheme, String);

/// The lookup tags and identifiers under which the ledger and the records may know one firm.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Firm {
    /// The lookup tags. Two identifiers name one firm if their firms' tags intersect.
    pub tags: BTreeSet<Hash>,
    /// The canonical identifiers, as far as the node knows them.
    pub identifiers: BTreeSet<Identifier>,
    /// The tags of all spellings of `identifiers`.
    spelled: BTreeSet<Hash>,
}

impl Firm {
    /// Whether the firm has an identifier that the node knows only by its tag, such as an
    /// unpublished alias.
    pub fn has_unknown_identifier(&self) -> bool {
        !self.tags.is_subset(&self.spelled)
    }

    /// Adds an identifier that [names](Firm::has) this firm.
    pub(crate) fn add(
        &mut self,
        (scheme, identifier): &Identifier,
        tag: &dyn Fn(Scheme, &str) -> Hash,
    ) {
        self.spelled.extend(spellings(*scheme, identifier).iter().map(|it| tag(it.0, &it.1)));
        self.identifiers.insert(canonical(*scheme, identifier));
    }

    /// Whether a normalized identifier names this firm.
    pub fn has(
        &self,
        scheme: Scheme,
        identifier: &str,
        tag: &dyn Fn(Scheme, &str) -> Hash,
    ) -> bool {
        spellings(scheme, identifier).iter().any(|it| self.tags.contains(&tag(it.0, &it.1)))
    }
}

impl Checker<'_> {
    /// Returns the firm that a normalized identifier names for `party`.
    pub fn firm(&self, scheme: Scheme, identifier: &str, party: &str) -> Firm {
        self.join(vec![(scheme, identifier.into())], Vec::new(), party)
    }

    /// Returns the firm of an operator for `party`.
    pub fn firm_of(&self, operator: Hash, party: &str) -> Firm {
        self.join(Vec::new(), vec![operator], party)
    }

    /// Returns the firms of `operators`, and the firms whose name matches `mention`. The result may
    /// have duplicates.
    pub fn mentioned<'s>(
        &'s self,
        operators: &'s [Identifier],
        mention: &'s Mention,
        party: &'s str,
    ) -> impl Iterator<Item = Firm> {
        let records = self.names.into_iter().flat_map(|it| it.mentioned(mention));
        let holders = records.filter_map(|it| self.register.holder(&it.member, &it.number));
        let named = holders.map(move |it| self.join(Vec::new(), vec![it], party));
        operators.iter().map(move |it| self.firm(it.0, &it.1, party)).chain(named)
    }

    /// Returns the authorizations that a search for an identifier lists. The identifier's own
    /// authorizations come first, followed by those of its firm and of every firm that claims it.
    pub fn authorizations(&self, identifier: &Identifier, party: &str) -> Vec<&Authorization> {
        let own = (self.tag)(identifier.0, &identifier.1);
        let mut others = self.firm(identifier.0, &identifier.1, party).tags;
        others.extend(self.claimants(identifier));
        others.remove(&own);
        [own].iter().chain(&others).flat_map(|it| self.register.held_by(it)).collect()
    }

    /// Follows all links from some identifiers and tags.
    fn join(&self, mut identifiers: Vec<Identifier>, mut tags: Vec<Hash>, party: &str) -> Firm {
        let links = self.register.links(party, self.tag);
        let mut firm = Firm::default();
        let mut seen = BTreeSet::new();
        loop {
            for identifier in identifiers.drain(..).filter(|it| seen.insert(it.clone())) {
                let own = self.tags_of(&identifier);
                tags.extend(self.sole_claimant(&identifier, &own, &links));
                tags.extend(&own);
                firm.spelled.extend(own);
                firm.identifiers.insert(canonical(identifier.0, &identifier.1));
            }
            let Some(tag) = tags.pop() else { return firm };
            if firm.tags.insert(tag) {
                tags.extend(links.around(tag).filter(|it| !firm.tags.contains(it)));
                identifiers.extend(self.register.published(tag));
                identifiers.extend(self.claimed_by(tag).filter(|it| self.is_of(it, tag, &links)));
            }
        }
    }

    /// Returns the tags of all spellings of an identifier.
    pub(crate) fn tags_of(&self, (scheme, identifier): &Identifier) -> Vec<Hash> {
        spellings(*scheme, identifier).iter().map(|it| (self.tag)(it.0, &it.1)).collect()
    }

    /// Returns the identifiers in an operator's records, and the numbers of its authorizations.
    fn claimed_by(&self, operator: Hash) -> impl Iterator<Item = Identifier> {
        let held = self.register.held_by(&operator);
        held.filter(|it| self.register.holder(&it.member, &it.number).is_some()).flat_map(|it| {
            let record = self.names.and_then(|names| names.details(&it.member, &it.number));
            let listed = record.into_iter().flat_map(|it| &it.identifiers).filter_map(read);
            listed.chain(self.register.bare_numbers(it).map(|it| (Scheme::Aeo, it)))
        })
    }

    /// Returns the records that list an identifier. A record is skipped if its issuer has retired
    /// that identifier as an alias of the record's operator.
    pub(crate) fn listing(&self, scheme: Scheme, identifier: &str) -> Vec<&OperatorDetails> {
        let mut records =
            self.names.map(|it| it.with_identifier(scheme, identifier)).unwrap_or_default();
        records.retain(|record| {
            let holder = self.register.holder(&record.member, &record.number);
            let mut declared = self.register.declarations(&(self.tag)(scheme, identifier));
            !declared.any(|it| {
                it.member == record.member && Some(it.operator) == holder && !it.is_open()
            })
        });
        records
    }

    /// Returns the operators that [claim](Self::claimed_by) an identifier.
    fn claimants(&self, (scheme, identifier): &Identifier) -> Vec<Hash> {
        let mut claimants = Vec::new();
        for (scheme, identifier) in spellings(*scheme, identifier) {
            let records = self.listing(scheme, &identifier).into_iter();
            claimants.extend(records.filter_map(|it| self.register.holder(&it.member, &it.number)));
        }
        // If an operator is certified under exactly this identifier, do not link it with the
        // holders of similar authorization numbers.
        if *scheme == Scheme::Aeo && !self.register.knows(&(self.tag)(*scheme, identifier)) {
            claimants.extend(self.register.holders_of(identifier));
        }
        claimants
    }

    /// Returns the only firm that claims an identifier, apart from the firm of its `own` tags.
    /// Returns `None` if several firms claim it, so that a finding is not attributed to the wrong
    /// one.
    fn sole_claimant(&self, identifier: &Identifier, own: &[Hash], links: &Links) -> Option<Hash> {
        let mut firms: BTreeSet<_> =
            self.claimants(identifier).into_iter().map(|it| links.id(it)).collect();
        firms.retain(|firm| own.iter().all(|it| links.id(*it) != *firm));
        firms.pop_first().filter(|_| firms.is_empty())
    }

    /// Whether an identifier leads back to an operator.
    pub(crate) fn is_of(&self, identifier: &Identifier, operator: Hash, links: &Links) -> bool {
        let own = self.tags_of(identifier);
        let claimant = self.sole_claimant(identifier, &own, links);
        own.into_iter().chain(claimant).any(|it| links.id(it) == links.id(operator))
    }
}
