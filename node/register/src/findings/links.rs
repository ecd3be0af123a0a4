//! Links findings to the firms and containers that they mention.
//!
//! In this module, `party` is the id of this node's member. A [`FindingKey`] is the owner and the
//! id of a control result, so `key.0 == party` means that the result is the member's own.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AsOf, DAY_MS, verdict::Inquiry},
    hash::Hash,
    identity::MemberId,
    records::RecordId,
};

use super::{Finding, FindingKey, Findings, NOTIFICATION_PERIOD_MS, Revision, Shipment};
use crate::{Checker, Firm, Journal, View, fingerprint};

/// A serious finding matches a declaration of the same firm only while the finding is at most this
/// old.
const FIRM_WINDOW_MS: u64 = 90 * DAY_MS;

/// A serious finding matches a declaration with the same container only while the finding is at
/// most this old. This window is shorter than [`FIRM_WINDOW_MS`], because other firms soon reuse a
/// container.
const CONTAINER_WINDOW_MS: u64 = 30 * DAY_MS;

/// The roles in which a firm is responsible for the goods.
const TRADER_ROLES: [&str; 2] = ["exporter", "importer"];

/// An authorization whose holder is mentioned in a finding.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NamedAuthorization {
    /// The issuer.
    pub member: MemberId,
    /// The authorization number.
    pub number: String,
    /// Lookup tag of the holder.
    pub operator: Hash,
    /// The holder's role in the consignment.
    pub role: String,
}

/// A finding, with the operators that it mentions.
#[derive(Debug)]
pub struct LinkedFinding {
    /// The finding.
    pub finding: Arc<Finding>,
    /// The authorizations of its operators.
    pub authorizations: BTreeSet<NamedAuthorization>,
    /// The tags of each operator's firm, in the order of the operators.
    pub(super) firms: Vec<Vec<Hash>>,
}

impl LinkedFinding {
    /// Returns the lookup tags of all firms in the finding.
    pub(super) fn tags(&self) -> impl Iterator<Item = &Hash> {
        self.firms.iter().flatten()
    }

    /// Whether any firm in the finding has one of `tags`.
    pub fn mentions_any(&self, tags: &BTreeSet<Hash>) -> bool {
        self.tags().any(|it| tags.contains(it))
    }

    /// Whether the finding is serious, and its exporter or importer has one of the tags.
    fn implicates(&self, tags: &BTreeSet<Hash>) -> bool {
        let operators = self.finding.shipment.operators.iter().zip(&self.firms);
        let mut traders = operators.filter(|((role, ..), _)| TRADER_ROLES.contains(&role.as_str()));
        self.finding.is_serious && traders.any(|(_, firm)| firm.iter().any(|it| tags.contains(it)))
    }

    /// Whether a control result of `party` prompted this finding's control.
    pub(super) fn was_prompted_by(&self, party: &str) -> bool {
        self.finding.prompted_by.as_ref().is_some_and(|(owner, _)| owner == party)
    }

    /// Whether the finding may be announced to `party` even if no account watches its firms.
    pub(super) fn is_of_general_interest(&self, party: &str) -> bool {
        self.finding.is_serious
            || self.was_prompted_by(party)
            || self.authorizations.iter().any(|it| it.member == party)
    }
}

impl Shipment {
    /// Whether any operator in the shipment belongs to the same firm as `operator`.
    pub fn mentions_firm_of(&self, operator: Hash, checker: &Checker<'_>, party: &str) -> bool {
        let firm = checker.firm_of(operator, party).tags;
        let mut shipment_firms = self
            .operators
            .iter()
            .map(|(_, scheme, value)| checker.firm(*scheme, value, party).tags);
        shipment_firms.any(|it| !it.is_disjoint(&firm))
    }
}

/// A partner's correction or withdrawal of a result, with the findings that it replaced and the
/// operators that those findings mention.
#[derive(Debug)]
pub(super) struct LinkedRevision {
    pub(super) revision: Arc<Revision>,
    pub(super) replaced_findings: Vec<LinkedFinding>,
}

/// A finding that matches a declaration.
pub struct FindingMatch {
    /// The finding.
    pub finding: Arc<Finding>,
    /// The parts that the declaration shares with the finding: `exporter`, `importer`, `container`
    /// and `subheading`.
    pub matched: BTreeSet<&'static str>,
}

/// An index of findings by firm and container. [`FindingLinks::update`] keeps it up to date.
#[derive(Default)]
pub struct FindingLinks {
    pub(super) all: BTreeMap<FindingKey, LinkedFinding>,
    pub(super) revised: BTreeMap<FindingKey, LinkedRevision>,
    /// The partners' findings that satisfy [`LinkedFinding::is_of_general_interest`], ordered by
    /// recorded time.
    pub(super) of_general_interest: BTreeSet<(u64, FindingKey)>,
    /// The member's own serious findings about operators that a partner has authorized, ordered by
    /// recorded time.
    own_serious: BTreeSet<(u64, FindingKey)>,
    pub(super) by_firm: BTreeSet<(Hash, FindingKey)>,
    by_container: BTreeSet<(String, FindingKey)>,
    /// The changes of the partners' findings and revisions.
    journal: Journal<FindingKey>,
    /// The sequence number of the last change in [`Findings`] that this index includes.
    applied_sequence: u64,
    /// The change counters of the register and of the name index from which the links were
    /// computed.
    identity_counters: ((u64, u64), u64),
}

impl FindingLinks {
    /// Updates the links of the findings that changed. Relinks all findings if identifiers may now
    /// resolve to different operators.
    pub fn update(&mut self, findings: &Findings, checker: &Checker<'_>, party: &str) {
        let identity_counters =
            (checker.register.identity_revision(), checker.names.map_or(0, |it| it.revision()));
        let identity_counters_unchanged =
            std::mem::replace(&mut self.identity_counters, identity_counters) == identity_counters;
        for (_, key) in findings.journal.changes_after(if identity_counters_unchanged {
            self.applied_sequence
        } else {
            0
        }) {
            self.remove(key);
            let linked = findings.all.get(key).map(|it| link_finding(it, checker, party));
            let revised = findings.revisions.get(key).map(|revision| {
                let replaced_findings = revision
                    .replaced_findings
                    .iter()
                    .map(|(finding, _)| link_finding(finding, checker, party))
                    .collect();
                LinkedRevision { revision: revision.clone(), replaced_findings }
            });
            let absence = findings.absence(key);
            let is_partner_result =
                key.0 != party && (linked.is_some() || revised.is_some() || absence.is_some());
            self.journal.set(
                key.clone(),
                is_partner_result.then(|| fingerprint(&(&linked, &revised, absence))),
            );
            self.revised.extend(revised.map(|it| (key.clone(), it)));
            linked.into_iter().for_each(|it| self.insert(it, party));
        }
        self.applied_sequence = findings.journal.last_sequence();
    }

    fn insert(&mut self, linked: LinkedFinding, party: &str) {
        let Finding { key, recorded_ms, is_serious, shipment, .. } = &*linked.finding;
        self.by_firm.extend(linked.tags().map(|it| (*it, key.clone())));
        let containers = shipment.containers.iter().filter(|_| *is_serious);
        self.by_container.extend(containers.map(|it| (it.clone(), key.clone())));
        if key.0 != party && linked.is_of_general_interest(party) {
            self.of_general_interest.insert((*recorded_ms, key.clone()));
        }
        if key.0 == party
            && *is_serious
            && linked.authorizations.iter().any(|it| it.member != party)
        {
            self.own_serious.insert((*recorded_ms, key.clone()));
        }
        self.all.insert(key.clone(), linked);
    }

    fn remove(&mut self, key: &FindingKey) {
        self.revised.remove(key);
        let Some(linked) = self.all.remove(key) else { return };
        self.of_general_interest.remove(&(linked.finding.recorded_ms, key.clone()));
        self.own_serious.remove(&(linked.finding.recorded_ms, key.clone()));
        for tag in linked.tags() {
            self.by_firm.remove(&(*tag, key.clone()));
        }
        for container in &linked.finding.shipment.containers {
            self.by_container.remove(&(container.clone(), key.clone()));
        }
    }

    /// Returns the sequence number of the last change.
    pub fn last_sequence(&self) -> u64 {
        self.journal.last_sequence()
    }

    /// Whether a partner's result has not changed since it first entered this index. The index
    /// starts empty when the node starts.
    pub fn is_new(&self, key: &FindingKey) -> bool {
        self.journal.is_new(key)
    }

    /// Whether the documents of a result's replaced findings were erased. The node assumes so if it
    /// has none of those documents, although an agreement shared at least one of them for the
    /// purpose of alerts.
    pub fn is_erased(&self, key: &FindingKey) -> bool {
        let has_no_documents = |revised: &LinkedRevision| {
            revised.replaced_findings.iter().all(|it| !it.finding.has_document)
        };
        self.revised.get(key).is_some_and(|it| it.revision.was_shared && has_no_documents(it))
    }

    /// Returns the partners' results that changed after `sequence`, each with its current finding,
    /// if any.
    pub fn changes_after(
        &self,
        sequence: u64,
    ) -> impl Iterator<Item = (u64, &FindingKey, Option<&LinkedFinding>)> {
        self.journal
            .changes_after(sequence)
            .map(|(sequence, key)| (sequence, key, self.all.get(key)))
    }

    /// Returns the member's recent serious findings that await a decision on withholding, the
    /// newest first. Such a finding names a partner's operator as exporter or importer, the
    /// operator is still eligible, and the member has made no decision about it since the finding.
    pub fn awaiting_decision(
        &self,
        view: &View<'_>,
    ) -> Vec<(Arc<Finding>, Vec<NamedAuthorization>)> {
        let from_ms = view.now.recorded_ms.saturating_sub(NOTIFICATION_PERIOD_MS);
        let inquiry = Inquiry::new(view.party.into(), view.now);
        let awaits_decision = |authorization: &NamedAuthorization, finding: &Finding| {
            let last_decision = view.removals.withholdings().deciding(
                &authorization.operator,
                view.party,
                view.now,
            );
            let authorizations = Vec::from_iter(view.register.authorization(
                &authorization.member,
                &authorization.number,
                view.now,
            ));
            let verdict = inquiry.verdict(&authorizations, view.register.mras(), view.removals);
            TRADER_ROLES.contains(&authorization.role.as_str())
                && last_decision.is_none_or(|it| it.recorded_ms < finding.recorded_ms)
                && verdict.is_some_and(|it| it.is_due())
        };
        let recent =
            self.own_serious.iter().rev().take_while(|(recorded_ms, _)| *recorded_ms >= from_ms);
        let pending = recent.filter_map(|(_, key)| {
            let LinkedFinding { finding, authorizations, .. } = &self.all[key];
            let undecided = Vec::from_iter(
                authorizations.iter().filter(|it| awaits_decision(it, finding)).cloned(),
            );
            (!undecided.is_empty()).then(|| (finding.clone(), undecided))
        });
        pending.collect()
    }

    /// Returns the recent serious findings whose exporter or importer has one of the tags.
    pub fn recent_serious_findings(
        &self,
        tags: &BTreeSet<Hash>,
        now_ms: u64,
    ) -> Vec<&Arc<Finding>> {
        let keys = tags.iter().flat_map(|it| indexed_keys(&self.by_firm, it));
        let keys: BTreeSet<_> = keys.filter(|it| self.all[*it].implicates(tags)).collect();
        self.controlled_since(keys, now_ms.saturating_sub(FIRM_WINDOW_MS))
    }

    /// Extends `firm` with the identifiers that findings use for it. Findings may be the only
    /// source of an unpublished identifier.
    pub fn add_identifiers_to_firm(&self, firm: &mut Firm, checker: &Checker<'_>) {
        let mentions_firm = |linked: &&LinkedFinding| {
            linked.authorizations.iter().any(|it| firm.tags.contains(&it.operator))
        };
        let operators =
            self.all.values().filter(mentions_firm).flat_map(|it| &it.finding.shipment.operators);
        let firm_operators =
            operators.filter(|(_, scheme, value)| firm.has_identifier(*scheme, value, checker.tag));
        let identifiers: BTreeSet<_> =
            firm_operators.map(|(_, scheme, value)| (*scheme, value.clone())).collect();
        identifiers.iter().for_each(|it| firm.add_identifier(it, checker.tag));
    }

    fn controlled_since<'a>(
        &self,
        keys: impl IntoIterator<Item = &'a FindingKey>,
        from_ms: u64,
    ) -> Vec<&Arc<Finding>> {
        let findings = keys.into_iter().map(|it| &self.all[it].finding);
        findings.filter(|it| it.controlled_ms >= from_ms).collect()
    }

    /// Returns the recent serious findings about a declaration's firms or containers. Findings with
    /// the same HS subheading come first. Within each group, the newest comes first.
    pub fn matching(
        &self,
        declared: &Shipment,
        checker: &Checker<'_>,
        party: &str,
        now: AsOf,
    ) -> Vec<FindingMatch> {
        let mut matches = BTreeMap::<&FindingKey, FindingMatch>::new();
        let traders = declared.operators.iter().filter_map(|(role, scheme, identifier)| {
            let role = TRADER_ROLES.into_iter().find(|it| it == role)?;
            Some((
                role,
                self.recent_serious_findings(
                    &checker.firm(*scheme, identifier, party).tags,
                    now.effective_ms,
                ),
            ))
        });
        let from_ms = now.effective_ms.saturating_sub(CONTAINER_WINDOW_MS);
        let containers = declared.containers.iter();
        let containers = containers.map(|it| {
            ("container", self.controlled_since(indexed_keys(&self.by_container, it), from_ms))
        });
        for (part, findings) in traders.chain(containers) {
            for finding in findings {
                let new_match =
                    || FindingMatch { finding: finding.clone(), matched: BTreeSet::new() };
                let matched = &mut matches.entry(&finding.key).or_insert_with(new_match).matched;
                let has_same_goods =
                    !finding.shipment.subheadings.is_disjoint(&declared.subheadings);
                matched.extend([part].into_iter().chain(has_same_goods.then_some("subheading")));
            }
        }
        let mut matches = Vec::from_iter(matches.into_values());
        matches.sort_by_key(|it| {
            std::cmp::Reverse((it.matched.contains("subheading"), it.finding.controlled_ms))
        });
        matches
    }
}

/// Returns the keys of the findings that `index` lists for `value`.
pub(super) fn indexed_keys<'a, T: Ord + Clone>(
    index: &'a BTreeSet<(T, FindingKey)>,
    value: &T,
) -> impl Iterator<Item = &'a FindingKey> + use<'a, T> {
    let first = (value.clone(), (String::new(), RecordId([0; 16])));
    let value = value.clone();
    index.range(first..).take_while(move |it| it.0 == value).map(|it| &it.1)
}

fn link_finding(finding: &Arc<Finding>, checker: &Checker<'_>, party: &str) -> LinkedFinding {
    let mut authorizations = BTreeSet::new();
    let mut firms = Vec::new();
    for (role, scheme, identifier) in &finding.shipment.operators {
        let tags = checker.firm(*scheme, identifier, party).tags;
        authorizations.extend(
            tags.iter().flat_map(|tag| checker.register.authorizations_of(tag)).map(
                |authorization| NamedAuthorization {
                    member: authorization.member.clone(),
                    number: authorization.number.clone(),
                    operator: authorization.operator,
                    role: role.clone(),
                },
            ),
        );
        firms.push(Vec::from_iter(tags));
    }
    LinkedFinding { finding: finding.clone(), authorizations, firms }
}
