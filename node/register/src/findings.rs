//! Own and partners' control results with an irregularity, and the firms and containers that they name.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AsOf, DAY_MS, Date, Scheme},
    hash::Hash,
    identity::MemberId,
    records::{Category, ConsignmentScheme, RecordId, Version},
};
use precinto_records::{Facts, parse_time};
use serde_json::Value;

use crate::{Checker, Firm, Journal, fingerprint};

/// Age up to which a serious finding matches a declaration of the same firm.
const FIRM_WINDOW_MS: u64 = 90 * DAY_MS;

/// Age up to which it matches one in the same container, which soon carries the goods of others.
const CONTAINER_WINDOW_MS: u64 = 30 * DAY_MS;

/// The roles in which a firm answers for the goods.
const TRADERS: [&str; 2] = ["exporter", "importer"];

/// The owner and the id of a control result.
pub type FindingKey = (MemberId, RecordId);

/// The firms, containers and goods of a declaration or a control result.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Shipment {
    /// Each operator's role and normalized identifier.
    operators: Vec<(String, Scheme, String)>,
    containers: Vec<String>,
    subheadings: BTreeSet<String>,
}

fn entries<'a>(document: &'a Value, list: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    document[list].as_array().into_iter().flatten()
}

impl Shipment {
    /// Reads a document, from which any field may be withheld.
    pub fn read(document: &Value) -> Shipment {
        let operator = |it: &Value| {
            let scheme: Scheme = it["scheme"].as_str()?.parse().ok()?;
            let identifier = scheme.normalize_stored(it["value"].as_str()?).ok()?;
            Some((it["role"].as_str().unwrap_or_default().into(), scheme, identifier))
        };
        let container = |it: &Value| {
            let scheme = ConsignmentScheme::Container;
            scheme.normalize(it["value"].as_str().filter(|_| it["scheme"] == scheme.name())?).ok()
        };
        let subheading = |it: &Value| Some(it["hs"].as_str()?.get(..6)?.into());
        Shipment {
            operators: entries(document, "operators").filter_map(operator).collect(),
            containers: entries(document, "identifiers").filter_map(container).collect(),
            subheadings: entries(document, "lines").filter_map(subheading).collect(),
        }
    }
}

/// A control result with an irregularity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The owner and the id.
    pub key: FindingKey,
    /// Number of the newest version.
    pub version: u32,
    /// Ledger time of that version.
    pub recorded_ms: u64,
    /// Time of the control; the start of its month if the time is withheld.
    pub controlled_ms: u64,
    /// The day of that time, in the zone that the record states.
    pub controlled_on: Date,
    /// Whether an irregularity has the severity `serious`.
    pub is_serious: bool,
    /// Categories of the irregularities.
    pub categories: Vec<Category>,
    shipment: Shipment,
}

impl Finding {
    /// Reads the visible fields of a version; `None` unless it is a control result.
    pub fn read(version: &Version<Facts>, document: &Value) -> Option<Finding> {
        let Facts::Control(facts) = &version.facts else { return None };
        let first = || Date::parse(&format!("{}-01", facts.month));
        let month = || first().map(Date::start_ms);
        Some(Finding {
            key: (version.member.clone(), version.id),
            version: version.number,
            recorded_ms: version.recorded_ms,
            controlled_ms: document["controlled"].as_str().and_then(parse_time).or_else(month)?,
            controlled_on: document["controlled"]
                .as_str()
                .and_then(|it| Date::parse(it.get(..10)?))
                .or_else(first)?,
            is_serious: entries(document, "irregularities").any(|it| it["severity"] == "serious"),
            categories: facts.categories.clone(),
            shipment: Shipment::read(document),
        })
    }
}

/// The findings that the member may use now.
#[derive(Default)]
pub struct Findings {
    all: BTreeMap<FindingKey, Arc<Finding>>,
    journal: Journal<FindingKey>,
}

impl Findings {
    /// Adds or replaces a finding.
    pub fn insert(&mut self, finding: Finding) {
        self.journal.set(finding.key.clone(), Some(fingerprint(&finding)));
        self.all.insert(finding.key.clone(), Arc::new(finding));
    }

    /// Removes a finding.
    pub fn remove(&mut self, key: FindingKey) {
        self.all.remove(&key);
        self.journal.set(key, None);
    }
}

/// An authorization whose holder a finding names.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Named {
    /// The issuer.
    pub member: MemberId,
    /// The authorization number.
    pub number: String,
    /// Lookup tag of the holder.
    pub operator: Hash,
    /// The holder's role in the consignment.
    pub role: String,
}

/// A finding with the operators that it names.
pub struct Linked {
    /// The finding.
    pub finding: Arc<Finding>,
    /// The authorizations of its operators.
    pub named: BTreeSet<Named>,
    /// The tags of its exporter and importer, if the finding is serious.
    traders: BTreeSet<Hash>,
}

/// A finding that matches a declaration.
pub struct Matching {
    /// The finding.
    pub finding: Arc<Finding>,
    /// What the declaration has in common with it: `exporter`, `importer`, `container` and `subheading`.
    pub matched: BTreeSet<&'static str>,
}

/// The findings by firm and container, which follow the findings, the register and the names.
#[derive(Default)]
pub struct FindingLinks {
    all: BTreeMap<FindingKey, Linked>,
    by_trader: BTreeSet<(Hash, FindingKey)>,
    by_container: BTreeSet<(String, FindingKey)>,
    /// The changes of the partners' findings that name an authorization.
    journal: Journal<FindingKey>,
    /// The last change of [`Findings`] that is linked.
    followed: u64,
    /// The revisions of the register and the names with which all are linked.
    identities: (u64, u64),
}

impl FindingLinks {
    /// Links the findings that changed, or all of them if identifiers may lead to other operators than before.
    pub fn follow(&mut self, findings: &Findings, checker: &Checker<'_>, party: &str) {
        let identities =
            (checker.register.identities(), checker.names.map_or(0, |it| it.revision()));
        let is_same = std::mem::replace(&mut self.identities, identities) == identities;
        for (_, key) in findings.journal.after(if is_same { self.followed } else { 0 }) {
            if let Some(Linked { finding, traders, .. }) = self.all.remove(key) {
                for tag in traders {
                    self.by_trader.remove(&(tag, key.clone()));
                }
                for container in &finding.shipment.containers {
                    self.by_container.remove(&(container.clone(), key.clone()));
                }
            }
            let linked = findings.all.get(key).map(|it| link(it, checker, party));
            let naming = linked.as_ref().filter(|it| !it.named.is_empty() && key.0 != party);
            self.journal.set(key.clone(), naming.map(|it| fingerprint(&(&it.finding, &it.named))));
            let Some(linked) = linked else { continue };
            self.by_trader.extend(linked.traders.iter().map(|it| (*it, key.clone())));
            let containers = linked.finding.shipment.containers.iter();
            let containers = containers.filter(|_| linked.finding.is_serious);
            self.by_container.extend(containers.map(|it| (it.clone(), key.clone())));
            self.all.insert(key.clone(), linked);
        }
        self.followed = findings.journal.newest();
    }

    /// Returns the number of the last change.
    pub fn newest(&self) -> u64 {
        self.journal.newest()
    }

    /// Returns the partners' findings that name or named an authorization and changed after a number; `None` for one that
    /// is gone.
    pub fn after(&self, number: u64) -> impl Iterator<Item = (u64, &FindingKey, Option<&Linked>)> {
        self.journal.after(number).map(|(number, key)| (number, key, self.all.get(key)))
    }

    /// Returns the recent serious findings whose exporter or importer has one of the tags.
    pub fn of_firm(&self, tags: &BTreeSet<Hash>, now_ms: u64) -> Vec<&Arc<Finding>> {
        let keys: BTreeSet<_> = tags.iter().flat_map(|it| under(&self.by_trader, it)).collect();
        self.since(keys, now_ms.saturating_sub(FIRM_WINDOW_MS))
    }

    /// Adds the identifiers with which findings name a firm. These may be the only source of an unpublished one.
    pub fn complete(&self, firm: &mut Firm, checker: &Checker<'_>) {
        let names = |it: &&Linked| it.named.iter().any(|it| firm.tags.contains(&it.operator));
        let operators =
            self.all.values().filter(names).flat_map(|it| &it.finding.shipment.operators);
        let own = operators.filter(|it| firm.has(it.1, &it.2, checker.tag));
        let identifiers: BTreeSet<_> = own.map(|it| (it.1, it.2.clone())).collect();
        identifiers.iter().for_each(|it| firm.add(it, checker.tag));
    }

    fn since<'a>(
        &self,
        keys: impl IntoIterator<Item = &'a FindingKey>,
        from_ms: u64,
    ) -> Vec<&Arc<Finding>> {
        let findings = keys.into_iter().map(|it| &self.all[it].finding);
        findings.filter(|it| it.controlled_ms >= from_ms).collect()
    }

    /// Returns the recent serious findings on a declaration's firms or containers: first those of the same goods, then
    /// the newest.
    pub fn matching(
        &self,
        declared: &Shipment,
        checker: &Checker<'_>,
        party: &str,
        now: AsOf,
    ) -> Vec<Matching> {
        let mut found = BTreeMap::<&FindingKey, Matching>::new();
        let traders = declared.operators.iter().filter_map(|(role, scheme, identifier)| {
            let role = TRADERS.into_iter().find(|it| it == role)?;
            Some((
                role,
                self.of_firm(&checker.firm(*scheme, identifier, party).tags, now.effective_ms),
            ))
        });
        let from_ms = now.effective_ms.saturating_sub(CONTAINER_WINDOW_MS);
        let containers = declared.containers.iter();
        let containers =
            containers.map(|it| ("container", self.since(under(&self.by_container, it), from_ms)));
        for (part, findings) in traders.chain(containers) {
            for finding in findings {
                let new = || Matching { finding: finding.clone(), matched: BTreeSet::new() };
                let matched = &mut found.entry(&finding.key).or_insert_with(new).matched;
                let has_goods = !finding.shipment.subheadings.is_disjoint(&declared.subheadings);
                matched.extend([part].into_iter().chain(has_goods.then_some("subheading")));
            }
        }
        let mut found = Vec::from_iter(found.into_values());
        found.sort_by_key(|it| {
            std::cmp::Reverse((it.matched.contains("subheading"), it.finding.controlled_ms))
        });
        found
    }
}

/// Returns the findings that an index has under a value.
fn under<'a, T: Ord + Clone>(
    index: &'a BTreeSet<(T, FindingKey)>,
    value: &T,
) -> impl Iterator<Item = &'a FindingKey> + use<'a, T> {
    let (first, value) = ((value.clone(), (String::new(), RecordId([0; 16]))), value.clone());
    index.range(first..).take_while(move |it| it.0 == value).map(|it| &it.1)
}

fn link(finding: &Arc<Finding>, checker: &Checker<'_>, party: &str) -> Linked {
    let mut named = BTreeSet::new();
    let mut traders = BTreeSet::new();
    for (role, scheme, identifier) in &finding.shipment.operators {
        let tags = checker.firm(*scheme, identifier, party).tags;
        named.extend(tags.iter().flat_map(|tag| checker.register.held_by(tag)).map(|it| Named {
            member: it.member.clone(),
            number: it.number.clone(),
            operator: it.operator,
            role: role.clone(),
        }));
        if finding.is_serious && TRADERS.contains(&role.as_str()) {
            traders.extend(tags);
        }
    }
    Linked { finding: finding.clone(), named, traders }
}
