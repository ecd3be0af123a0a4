//! Compares a consignment with the recent serious findings.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AsOf, DAY_MS},
    hash::Hash,
    records::ConsignmentScheme,
};
use precinto_records::{MatchKey, MatchKind};

use super::{
    Finding, FindingKey, FindingLinks, LinkedFinding, Shipment, is_service_role,
    links::first_key,
    shipment::{consignment_key, consignment_keys},
};
use crate::{CheckedEntry, Checker, Match};

/// A serious finding matches for this long after its control, unless [`SHORT_WINDOW_MS`] applies.
const WINDOW_MS: u64 = 90 * DAY_MS;

/// The window for a container, a vessel and a seal's number, which other firms soon use again.
const SHORT_WINDOW_MS: u64 = 30 * DAY_MS;

fn window_ms(kind: MatchKind) -> u64 {
    let is_reused = matches!(kind, MatchKind::CONTAINER | MatchKind::Vessel | MatchKind::Seal);
    if is_reused { SHORT_WINDOW_MS } else { WINDOW_MS }
}

/// Whether two matching keys flag a consignment. A vessel carries the goods of thousands of
/// traders. Different firms have the same name, and different issuers use the same numbers for
/// their seals and documents.
fn is_conclusive(declared: &MatchKey, found: &MatchKey) -> bool {
    match declared.kind {
        MatchKind::Consignment(_) | MatchKind::Plate => true,
        MatchKind::TransportDocument => {
            declared.qualifier.is_some() && declared.qualifier == found.qualifier
        }
        MatchKind::Vessel | MatchKind::Seal | MatchKind::Name => false,
    }
}

/// The firms and identifiers of a consignment that is screened.
#[derive(Default)]
pub struct Suspects {
    /// The role and the lookup tags of each firm. The role is empty if it is unknown.
    pub firms: Vec<(String, BTreeSet<Hash>)>,
    /// The identifiers of the consignment, its conveyances and its named firms.
    pub keys: Vec<MatchKey>,
    /// Whether `keys` is only a possible reading of a list's entry. The absence of a match then
    /// says nothing about the entry.
    pub is_guess: bool,
    /// Whether such an entry is a firm's name or identifier, though possibly a mistyped one.
    pub may_be_firm: bool,
    /// The roles of the traders whose benefits the member withholds.
    pub withheld_roles: BTreeSet<String>,
    subheadings: BTreeSet<String>,
}

impl Suspects {
    /// Resolves the firms of a declaration for the member `party`.
    pub fn of_shipment(shipment: Shipment, checker: &Checker<'_>, party: &str, now: AsOf) -> Self {
        let Shipment { operators, keys, subheadings } = shipment;
        let mut suspects = Suspects { keys, subheadings, ..Suspects::default() };
        let decision = |tag: &Hash| checker.removals.withholdings().deciding(tag, party, now);
        let is_withheld = |tag: &Hash| decision(tag).is_some_and(|it| it.decision.is_withheld);
        for (role, scheme, identifier) in operators {
            let tags = checker.firm(scheme, &identifier, party).tags;
            // A decision on the declared identifier itself takes precedence, because a supervisor
            // can release one of several linked operators.
            let is_released = || {
                let own_decision =
                    checker.spelling_tags(&(scheme, identifier)).iter().find_map(decision);
                own_decision.is_some_and(|it| !it.decision.is_withheld)
            };
            if !is_service_role(&role) && tags.iter().any(is_withheld) && !is_released() {
                suspects.withheld_roles.insert(role.clone());
            }
            suspects.firms.push((role, tags));
        }
        suspects
    }

    /// Returns the firm that has the lookup tag `operator`.
    pub fn of_operator(operator: Hash, checker: &Checker<'_>, party: &str) -> Self {
        let firms = vec![(String::new(), checker.firm_of(operator, party).tags)];
        Suspects { firms, ..Suspects::default() }
    }

    /// Returns the firm, the container or the conveyance that an entry of a list identifies, if
    /// any. `text` is the entry, and `checked` is the result of its check.
    pub fn of_entry(
        text: &str,
        checked: &CheckedEntry,
        checker: &Checker<'_>,
        party: &str,
    ) -> Self {
        let mut tags = BTreeSet::new();
        for (tag, identifier) in &checked.subjects {
            tags.extend(match identifier {
                Some((scheme, identifier)) => checker.firm(*scheme, identifier, party).tags,
                None => checker.firm_of(*tag, party).tags,
            });
        }
        let stated = text.trim().split_once([' ', ':']);
        let stated = stated.and_then(|(name, value)| Some((MatchKind::named(name)?, value)));
        let mut keys = match stated {
            // Only a firm's identifier can answer for a firm, so a list takes no `name`.
            None | Some((MatchKind::Name, _)) => {
                Vec::from_iter(consignment_key(ConsignmentScheme::Container, text))
            }
            Some((MatchKind::Consignment(scheme), value)) => consignment_keys(scheme, value),
            Some((kind, value)) => MatchKey::probable(kind, value),
        };
        // A number such as a vessel's can also be a valid identifier of a firm.
        let is_guess = keys.is_empty() && checked.verdict.is_none();
        let may_be_firm = !tags.is_empty()
            || !checked.other_authorizations.is_empty()
            || checked.matched == Match::Invalid;
        if is_guess {
            let kinds = [MatchKind::Plate, MatchKind::Vessel, MatchKind::TransportDocument];
            // A firm's valid identifier is not a mistyped number of something else.
            keys.extend(kinds.into_iter().flat_map(|kind| match tags.is_empty() {
                true => MatchKey::probable(kind, text),
                false => Vec::from_iter(MatchKey::parse(kind, text)),
            }));
            // A word without a digit is more probably the name of a firm than of a vessel.
            keys.retain(|it| it.value.contains(char::is_numeric));
        }
        Suspects {
            firms: Vec::from_iter((!tags.is_empty()).then(|| (String::new(), tags))),
            keys,
            is_guess,
            may_be_firm,
            ..Suspects::default()
        }
    }
}

/// A finding that matches a consignment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FindingMatch {
    /// The finding.
    pub finding: Arc<Finding>,
    /// For each firm that both name: its role in the consignment, and its role in the finding.
    pub roles: BTreeSet<(String, String)>,
    /// The kinds of the keys that both have.
    pub kinds: BTreeSet<MatchKind>,
    /// Whether one of those keys flags the consignment.
    has_conclusive_key: bool,
    /// Whether both have goods of the same HS subheading.
    pub has_same_goods: bool,
}

impl FindingMatch {
    /// Returns the roles in which the finding names the consignment's firms, unless the owner
    /// withholds the roles.
    pub fn found_roles(&self) -> impl Iterator<Item = String> {
        self.roles.iter().map(|(_, found)| found.clone()).filter(|it| !it.is_empty())
    }

    /// Whether the finding has a key that matches `key`.
    pub fn has(&self, key: &MatchKey) -> bool {
        self.finding.shipment.keys.iter().any(|it| it.matches(key))
    }

    /// Whether the match flags the consignment. Otherwise the finding is only *related*: the two
    /// share nothing but a key such as a vessel, or a firm that has a
    /// [service role](is_service_role) in one of them.
    pub fn flags(&self) -> bool {
        let is_trader = |(declared, found): &(String, String)| {
            !is_service_role(declared) && !is_service_role(found)
        };
        self.has_conclusive_key || self.roles.iter().any(is_trader)
    }
}

impl FindingLinks {
    /// Returns the recent serious findings about the firms or the identifiers of a consignment.
    /// Findings with the same HS subheading come first. Within each group, the newest comes first.
    pub fn matching(&self, suspects: &Suspects, now_ms: u64) -> Vec<FindingMatch> {
        let mut matches = BTreeMap::<&FindingKey, FindingMatch>::new();
        let new_match = |LinkedFinding { finding, .. }: &LinkedFinding| FindingMatch {
            finding: finding.clone(),
            roles: BTreeSet::new(),
            kinds: BTreeSet::new(),
            has_conclusive_key: false,
            has_same_goods: !finding.shipment.subheadings.is_disjoint(&suspects.subheadings),
        };
        let from_ms = now_ms.saturating_sub(WINDOW_MS);
        for (declared_role, tags) in &suspects.firms {
            let keys = tags.iter().flat_map(|tag| {
                let recent = self.serious_by_firm.range((*tag, from_ms, first_key())..);
                recent.take_while(move |(other, ..)| other == tag).map(|(.., key)| key)
            });
            for key in BTreeSet::from_iter(keys) {
                let linked = &self.all[key];
                let roles = linked.roles_of(tags).map(|it| (declared_role.clone(), it.to_owned()));
                matches.entry(key).or_insert_with(|| new_match(linked)).roles.extend(roles);
            }
        }
        for declared in &suspects.keys {
            let from_ms = now_ms.saturating_sub(window_ms(declared.kind));
            let value = declared.bare();
            let recent = self.serious_by_key.range((value.clone(), from_ms, first_key())..);
            for (.., key) in recent.take_while(|(other, ..)| *other == value) {
                let linked = &self.all[key];
                for found in linked.finding.shipment.keys.iter().filter(|it| it.matches(declared)) {
                    let entry = matches.entry(key).or_insert_with(|| new_match(linked));
                    entry.kinds.insert(declared.kind);
                    entry.has_conclusive_key |= is_conclusive(declared, found);
                }
            }
        }
        let mut matches = Vec::from_iter(matches.into_values());
        matches.sort_by_key(|it| Reverse((it.has_same_goods, it.finding.controlled_ms)));
        matches
    }
}
