//! The keys (not cryptographic ones) that link operators for a withholding. Two operators are
//! linked if they share a key.
//!
//! A key is a lookup tag. An operator's keys are its own tag, the tags of its aliases, and the tags
//! of all *spellings* (equivalent forms) of its identifiers. The spellings of a branch include its
//! head office, so a company and its branches are linked in both directions.
//!
//! An identifier counts as the operator's if the ledger ever published it for that operator. It
//! also counts if it is in the operator's private record, and no other firm claims it. The node
//! also learns spellings from queried identifiers; see [`LinkedTags`]. Operators are never linked
//! by name.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    hash::{DefaultHasher, Hash as _, Hasher},
    rc::Rc,
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AliasMode, PublicIdentifier, Scheme},
    hash::Hash,
};

use precinto_records::equivalent_identifier;

use crate::{CheckedEntry, Checker, Links, links::parse_identifier, register::Entry};

/// The reason why two operators are linked. If a link has several steps, the greatest applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum LinkKind {
    /// The identifiers are a tax number and its TIN.
    Tin,
    /// The operators are establishments of one company.
    Branch,
    /// An `aeo` record of one operator lists an identifier of the other.
    Record,
    /// A member has declared an alias.
    Alias,
    /// The issuer has annulled an authorization, and granted its successor to the other operator.
    Correction,
    /// An earlier withholding was extended from one operator to the other.
    Earlier,
}

impl LinkKind {
    /// Returns the name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            LinkKind::Tin => "tin",
            LinkKind::Branch => "branch",
            LinkKind::Record => "record",
            LinkKind::Alias => "alias",
            LinkKind::Correction => "correction",
            LinkKind::Earlier => "earlier-extension",
        }
    }

    fn of_spelling(is_equivalent: bool) -> LinkKind {
        if is_equivalent { LinkKind::Tin } else { LinkKind::Branch }
    }
}

/// An edge of the graph of operators and keys.
#[derive(Clone, Copy)]
pub(super) struct Link {
    pub(super) to: Hash,
    /// The ledger time at which the link became known. For a link from a private record, this is
    /// when the authorization was granted.
    pub(super) known_ms: u64,
    /// The tag of the identifier that makes the link.
    pub(super) identifier: Option<Hash>,
    pub(super) kind: LinkKind,
}

impl Link {
    pub(super) fn direct(to: Hash, known_ms: u64, kind: LinkKind) -> Link {
        Link { to, known_ms, identifier: None, kind }
    }
}

/// A key of an operator.
#[derive(Clone, Copy)]
struct Key {
    link: Link,
    /// The ledger time at which the key's alias was retired, or `u64::MAX` if the key still
    /// applies.
    until_ms: u64,
    /// Whether the key is the operator's own identifier, as a tax number or as a TIN.
    is_own_identifier: bool,
}

/// Returns the tags of an identifier's spellings, starting with the identifier's own tag. Each tag
/// has a flag, which is false if the tag belongs to the head office of a branch.
fn spellings(checker: &Checker<'_>, identifier: &(Scheme, String)) -> Vec<(Hash, bool)> {
    let equivalent_count =
        1 + usize::from(equivalent_identifier(identifier.0, &identifier.1).is_some());
    checker
        .spelling_tags(identifier)
        .into_iter()
        .enumerate()
        .map(|(index, tag)| (tag, index < equivalent_count))
        .collect()
}

/// The lookup tags of all spellings of a queried identifier. The ledger may hold only the tags,
/// which are hashes and do not show that they belong to one firm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LinkedTags {
    /// The tag of the identifier.
    pub queried: Hash,
    /// The tag of the same number as a TIN or as a national tax number, if there is one.
    pub equivalent: Vec<Hash>,
    /// The tags of the head office, if the identifier belongs to a branch.
    pub head_office: Vec<Hash>,
}

impl Checker<'_> {
    /// Returns the links that the identifier of a checked entry reveals. Only an identifier whose
    /// tag is on the ledger reveals one, so queries cannot produce arbitrarily many links.
    pub fn revealed_links(&self, result: &CheckedEntry) -> Vec<LinkedTags> {
        let link = |identifier| {
            let tags = spellings(self, identifier);
            let others = |is_equivalent: bool| {
                tags[1..].iter().filter(|it| it.1 == is_equivalent).map(|it| it.0).collect()
            };
            LinkedTags { queried: tags[0].0, equivalent: others(true), head_office: others(false) }
        };
        result.linking_identifiers.iter().map(link).collect()
    }
}

/// Maps the tag of each spelling to the authorizations that have the identifier. Nothing is ever
/// removed from this index, so an authorization that it lists might no longer have the identifier.
#[derive(Default)]
pub(super) struct Spellings {
    /// For each entry of the register, a digest of the identifiers that are indexed.
    indexed_digests: Vec<u64>,
    /// The index. Each pair holds the first eight bytes of a spelling's tag, then the position of
    /// an entry in the register.
    entries: BTreeSet<(u64, usize)>,
    /// Spellings learned from queries. Maps a tag to the other tags of the same identifier, in both
    /// directions. The flag is false for a link between a branch and its head office.
    learned: BTreeMap<Hash, BTreeMap<Hash, bool>>,
}

fn tag_prefix(tag: &Hash) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|index| tag.0[index]))
}

impl Spellings {
    /// Stores a link that a query has revealed.
    pub(super) fn learn(&mut self, link: &LinkedTags) {
        for (tags, is_equivalent) in [(&link.equivalent, true), (&link.head_office, false)] {
            for tag in tags {
                self.learned.entry(link.queried).or_default().insert(*tag, is_equivalent);
                self.learned.entry(*tag).or_default().insert(link.queried, is_equivalent);
            }
        }
    }

    /// Indexes the identifiers that are new.
    pub(super) fn update_index(&mut self, checker: &Checker<'_>) {
        let register = checker.register;
        self.indexed_digests.resize(register.entries.len(), 0);
        for (index, entry) in register.entries.iter().enumerate() {
            let operator = entry.current.authorization.operator;
            let identifiers = || {
                let aliases = register.aliases_declared_for(operator).flat_map(|it| &it.identifier);
                entry
                    .published_identifiers()
                    .map(|it| it.0)
                    .chain(aliases)
                    .chain(private_identifiers(checker, entry))
            };
            let mut digest = DefaultHasher::new();
            entry.name_key.hash(&mut digest);
            identifiers().for_each(|it| (&it.scheme, &it.value).hash(&mut digest));
            if std::mem::replace(&mut self.indexed_digests[index], digest.finish())
                != digest.finish()
            {
                let tags = identifiers()
                    .filter_map(parse_identifier)
                    .flat_map(|it| checker.spelling_tags(&it));
                self.entries
                    .extend(tags.filter(|it| *it != operator).map(|it| (tag_prefix(&it), index)));
            }
        }
    }
}

/// Returns the identifiers in an authorization's private record.
fn private_identifiers<'a>(checker: &Checker<'a>, entry: &Entry) -> &'a [PublicIdentifier] {
    let (member, number) = entry.key();
    checker.names.and_then(|it| it.details(member, number)).map_or(&[], |it| &it.identifiers)
}

/// The keys of all operators for one party, each computed at its first use.
pub(super) struct Keys<'a> {
    checker: &'a Checker<'a>,
    party: &'a str,
    spellings: &'a Spellings,
    links: Arc<Links>,
    by_operator: HashMap<Hash, Rc<[Key]>>,
}

impl<'a> Keys<'a> {
    pub(super) fn new(
        checker: &'a Checker<'a>,
        party: &'a str,
        spellings: &'a Spellings,
    ) -> Keys<'a> {
        let links = checker.register.links(party, checker.tag);
        Keys { checker, party, spellings, links, by_operator: HashMap::new() }
    }

    /// Returns the keys that an operator has had at any time after `since_ms`.
    pub(super) fn keys_of_operator(&mut self, operator: Hash, since_ms: u64) -> Vec<Link> {
        self.cached_keys(operator)
            .iter()
            .filter(|it| it.until_ms > since_ms)
            .map(|it| it.link)
            .collect()
    }

    /// Returns the operators that have had `key` at any time after `since_ms`.
    pub(super) fn holders(&mut self, key: Hash, since_ms: u64) -> Vec<Link> {
        let register = self.checker.register;
        let indexed =
            self.spellings.entries.range((tag_prefix(&key), 0)..=(tag_prefix(&key), usize::MAX));
        let indexed = indexed.filter_map(|(_, position)| register.entries.get(*position));
        let mut candidates = BTreeSet::from_iter(register.alias_targets(&key).chain([key]));
        candidates.extend(indexed.map(|it| it.current.authorization.operator));
        let mut holders = Vec::new();
        for operator in candidates {
            let keys = self.keys_of_operator(operator, since_ms).into_iter();
            holders.extend(keys.filter(|it| it.to == key).map(|it| Link { to: operator, ..it }));
        }
        holders
    }

    /// Returns the keys that queries have shown to be spellings of `key`.
    pub(super) fn learned_spellings(&self, key: Hash) -> Vec<Link> {
        let linked_tags = self.spellings.learned.get(&key).into_iter().flatten();
        linked_tags
            .map(|(tag, is_equivalent)| {
                Link::direct(*tag, 0, LinkKind::of_spelling(*is_equivalent))
            })
            .collect()
    }

    /// Returns the tags of an operator's own identifier, as a tax number and as a TIN.
    pub(super) fn equivalent_tags(&mut self, operator: Hash) -> BTreeSet<Hash> {
        let learned = self.spellings.learned.get(&operator).into_iter().flatten();
        let mut tags = BTreeSet::from_iter(
            learned.filter(|(_, is_equivalent)| **is_equivalent).map(|(tag, _)| *tag),
        );
        for holder in self.holders(operator, 0) {
            let keys = self.cached_keys(holder.to);
            let own_tags =
                Vec::from_iter(keys.iter().filter(|it| it.is_own_identifier).map(|it| it.link.to));
            // Add all of the holder's own tags if `operator` is one of them, and otherwise none.
            tags.extend(own_tags.iter().filter(|_| own_tags.contains(&operator)));
        }
        tags
    }

    fn cached_keys(&mut self, operator: Hash) -> Rc<[Key]> {
        let keys = self.by_operator.get(&operator).cloned();
        let keys = keys.unwrap_or_else(|| self.compute(operator).into());
        self.by_operator.insert(operator, keys.clone());
        keys
    }

    fn compute(&self, operator: Hash) -> Vec<Key> {
        let register = self.checker.register;
        let entries = || register.entries_of(&operator);
        let Some(granted_ms) = entries().map(Entry::first_recorded_ms).min() else {
            return Vec::new();
        };
        let mut keys = Vec::new();
        let mut add = |tags: &[(Hash, bool)], from_ms: u64, until_ms: u64, origin: LinkKind| {
            let identifier = tags.first().map(|it| it.0);
            let is_other_identifier = !tags.contains(&(operator, true));
            let kind = |is_equivalent| match is_other_identifier {
                true => origin,
                false => LinkKind::of_spelling(is_equivalent),
            };
            keys.extend(tags.iter().map(|(to, is_equivalent)| Key {
                link: Link {
                    to: *to,
                    known_ms: from_ms.max(granted_ms),
                    identifier,
                    kind: kind(*is_equivalent),
                },
                until_ms,
                is_own_identifier: *is_equivalent && identifier == Some(operator),
            }));
        };
        let spelling_tags =
            |public| parse_identifier(public).map(|it| spellings(self.checker, &it));
        add(&[(operator, true)], 0, u64::MAX, LinkKind::Tin);
        for entry in entries() {
            for (identifier, recorded_ms) in entry.published_identifiers() {
                add(
                    &spelling_tags(identifier).unwrap_or_default(),
                    recorded_ms,
                    u64::MAX,
                    LinkKind::Record,
                );
            }
            let record_identifiers =
                private_identifiers(self.checker, entry).iter().filter_map(parse_identifier);
            for identifier in record_identifiers
                .filter(|it| self.checker.resolves_to_firm(it, operator, &self.links))
            {
                add(
                    &spellings(self.checker, &identifier),
                    entry.first_recorded_ms(),
                    u64::MAX,
                    LinkKind::Record,
                );
            }
        }
        for alias in register.aliases_declared_for(operator) {
            let published = alias.identifier.as_ref().and_then(spelling_tags).unwrap_or_default();
            let tags = [&[(alias.alias, true)], &published[..]].concat();
            let periods = alias.periods.iter();
            // Skip aliases that another member declared in receiver mode: they apply only at that
            // member's border.
            for period in
                periods.filter(|it| it.mode != AliasMode::Receiver || alias.member == self.party)
            {
                add(&tags, period.from_ms, period.until_ms.unwrap_or(u64::MAX), LinkKind::Alias);
            }
        }
        keys
    }
}
