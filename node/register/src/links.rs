//! Groups lookup tags into firms. Two tags belong to one firm if declared aliases link them,
//! directly or through other tags.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AsOf, PublicIdentifier, Scheme},
    hash::Hash,
};
use precinto_records::firm::{canonical, equivalent_identifiers};

use crate::Register;

/// Returns the lookup tag of a normalized identifier.
type Tagger<'a> = &'a dyn Fn(Scheme, &str) -> Hash;

/// The aliases in force for one member. They are derived from the ledger alone.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct Links {
    /// The member for which the aliases are in force.
    viewer: String,
    /// Maps each linked tag to the id of its firm, which is the firm's smallest tag.
    firm_id_by_tag: HashMap<Hash, Hash>,
    /// The tags of each firm.
    tags: HashMap<Hash, Vec<Hash>>,
}

impl Links {
    /// Returns the id of the firm that an identifier belongs to, or `None` if that firm has no
    /// alias. All spellings of an identifier give the same result.
    pub fn firm(&self, scheme: Scheme, identifier: &str, tag: Tagger<'_>) -> Option<Hash> {
        if self.firm_id_by_tag.is_empty() {
            return None;
        }
        let (scheme, identifier) = canonical(scheme, identifier);
        let tags = equivalent_identifiers(scheme, &identifier)
            .into_iter()
            .map(|(scheme, value)| tag(scheme, &value));
        tags.filter_map(|it| self.firm_id_by_tag.get(&it).copied()).min()
    }

    /// Returns the id of a tag's firm, or the tag itself if no alias links it.
    pub(crate) fn firm_id(&self, tag: Hash) -> Hash {
        self.firm_id_by_tag.get(&tag).copied().unwrap_or(tag)
    }

    /// Returns a tag and all tags that are linked with it.
    pub(crate) fn linked_tags(&self, tag: Hash) -> impl Iterator<Item = Hash> {
        let linked = self.firm_id_by_tag.get(&tag).map(|firm| &self.tags[firm]);
        linked.into_iter().flatten().copied().chain([tag])
    }
}

impl Register {
    /// Returns the aliases in force for `viewer`. The register computes them again only after it
    /// has changed.
    pub fn links(&self, viewer: &str, tag: Tagger<'_>) -> Arc<Links> {
        let mut cached = self.links.lock();
        cached.take_if(|it| it.viewer != viewer);
        cached.get_or_insert_with(|| Arc::new(self.compute_links(viewer, tag))).clone()
    }

    fn compute_links(&self, viewer: &str, tag: Tagger<'_>) -> Links {
        let mut pairs = Vec::new();
        for alias in self.aliases.keys() {
            let authorizations = self.resolve_authorizations(
                *alias,
                viewer,
                AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX },
            );
            let operators = authorizations.iter().map(|it| it.authorization.operator);
            pairs.extend(operators.filter(|it| it != alias).map(|it| (*alias, it)));
        }
        // A tag does not reveal whether its identifier is that of a company's branch. A branch can
        // therefore be linked with its head office only if the ledger publishes the branch's
        // identifier.
        for linked_tag in BTreeSet::from_iter(pairs.iter().flat_map(|it| [it.0, it.1])) {
            let equivalents = self
                .published_identifier(linked_tag)
                .into_iter()
                .flat_map(|(scheme, value)| equivalent_identifiers(scheme, &value));
            pairs.extend(equivalents.map(|(scheme, value)| (linked_tag, tag(scheme, &value))));
        }
        let mut neighbours: HashMap<Hash, Vec<Hash>> = HashMap::new();
        for (from, to) in pairs.into_iter().flat_map(|(a, b)| [(a, b), (b, a)]) {
            neighbours.entry(from).or_default().push(to);
        }
        let mut links = Links { viewer: viewer.into(), ..Links::default() };
        // Tags are visited in ascending order, so each firm is first reached through its smallest
        // tag, which becomes its id.
        for firm in BTreeSet::from_iter(neighbours.keys().copied()) {
            let mut pending = vec![firm];
            while let Some(next) = pending.pop() {
                let Some(adjacent_tags) = neighbours.remove(&next) else { continue };
                pending.extend(adjacent_tags);
                links.firm_id_by_tag.insert(next, firm);
                links.tags.entry(firm).or_default().push(next);
            }
        }
        links.tags.values_mut().for_each(|it| it.sort_unstable());
        links
    }

    /// Returns the identifier behind a tag, if an authorization or a declaration publishes it.
    pub(crate) fn published_identifier(&self, tag: Hash) -> Option<(Scheme, String)> {
        let from_aliases = self.declarations(&tag).filter_map(|it| it.identifier.as_ref());
        let from_authorizations =
            self.authorizations_of(&tag).filter_map(|it| it.terms.identifier.as_ref());
        from_aliases.chain(from_authorizations).find_map(parse_identifier)
    }
}

pub(crate) fn parse_identifier(identifier: &PublicIdentifier) -> Option<(Scheme, String)> {
    Some((identifier.scheme.parse().ok()?, identifier.value.clone()))
}
