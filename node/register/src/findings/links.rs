//! Links findings to the firms and consignments that they mention.
//!
//! In this module, `party` is the id of this node's member. A [`FindingKey`] is the owner and the
//! id of a control result, so `key.0 == party` means that the result is the member's own.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{AsOf, verdict::Inquiry},
    hash::Hash,
    identity::MemberId,
    records::RecordId,
};
use precinto_records::MatchKey;

use super::{Finding, FindingKey, Findings, NOTIFICATION_PERIOD_MS, Revision, Shipment};
use crate::{Checker, Firm, Journal, View, fingerprint};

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

    /// Returns the numbers of the authorizations of `party` in a partner's finding.
    fn own_numbers(&self, party: &str) -> impl Iterator<Item = &String> {
        let own = self.authorizations.iter().filter(move |it| it.member == party);
        own.filter(move |_| self.finding.key.0 != party).map(|it| &it.number)
    }

    /// Returns the roles in which the finding names the firm that has `tags`.
    pub(super) fn roles_of(&self, tags: &BTreeSet<Hash>) -> impl Iterator<Item = &str> {
        let operators = self.finding.shipment.operators.iter().zip(&self.firms);
        let of_firm = operators.filter(|(_, firm)| firm.iter().any(|it| tags.contains(it)));
        of_firm.map(|((role, ..), _)| role.as_str())
    }

    /// Returns the last time at which the finding is news to `party`. An answer to one of the
    /// member's results is news even if its control is long past.
    pub(super) fn news_until_ms(&self, party: &str) -> u64 {
        let recorded_ms = self.finding.recorded_ms;
        let since_ms = match self.was_prompted_by(party) {
            true => recorded_ms,
            false => self.finding.latest_control_ms().min(recorded_ms),
        };
        since_ms + NOTIFICATION_PERIOD_MS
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

/// The firms and consignments on which the member keeps a lookout.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct LookoutTargets {
    /// The lookup tags of the firms.
    pub firms: BTreeSet<Hash>,
    /// The containers, plates and vessels.
    pub keys: BTreeSet<MatchKey>,
}

impl LookoutTargets {
    /// Whether a finding names one of the targets.
    pub(super) fn covers(&self, linked: &LinkedFinding) -> bool {
        let is_target = |key: &MatchKey| {
            let equal_values = self.keys.range(key.bare()..);
            equal_values.take_while(|it| it.value == key.value).any(|it| it.matches(key))
        };
        linked.mentions_any(&self.firms) || linked.finding.shipment.keys.iter().any(is_target)
    }
}

/// An index of findings by firm and consignment. [`FindingLinks::update`] keeps it up to date.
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
    /// The serious findings, by firm and [`Finding::latest_control_ms`].
    pub(super) serious_by_firm: BTreeSet<(Hash, u64, FindingKey)>,
    /// All findings, by their [bare](MatchKey::bare) keys.
    by_key: BTreeSet<(MatchKey, FindingKey)>,
    /// The serious findings, by their bare keys and [`Finding::latest_control_ms`].
    pub(super) serious_by_key: BTreeSet<(MatchKey, u64, FindingKey)>,
    /// The partners' findings that are news, ordered by [`LinkedFinding::news_until_ms`].
    news: BTreeSet<(u64, FindingKey)>,
    pub(super) lookouts: Arc<LookoutTargets>,
    /// The partners' findings, by the numbers of the member's authorizations that they name.
    by_own_number: BTreeSet<(String, FindingKey)>,
    /// The numbers in `by_own_number` whose authorizations have ended.
    ended_numbers: BTreeSet<String>,
    /// The times and the last sequence number at which `ended_numbers` was computed.
    ended_as_of: Option<(AsOf, u64)>,
    /// The changes of the partners' findings and revisions.
    content_journal: Journal<FindingKey>,
    /// Like `content_journal`, but a finding also changes when it stops being news, when a
    /// lookout on it begins or ends, and when one of the member's authorizations in it ends.
    journal: Journal<FindingKey>,
    /// The sequence number of the last change in [`Findings`] that this index includes.
    applied_sequence: u64,
    /// The change counters of the register and of the name index from which the links were
    /// computed.
    identity_counters: ((u64, u64), u64),
}

impl FindingLinks {
    /// Updates the links of the findings that changed. Relinks all findings if identifiers may now
    /// resolve to different operators. `now_ms` is the ledger's time.
    pub fn update(&mut self, findings: &Findings, checker: &Checker<'_>, party: &str, now_ms: u64) {
        let identity_counters =
            (checker.register.identity_revision(), checker.names.map_or(0, |it| it.revision()));
        let identity_counters_unchanged =
            std::mem::replace(&mut self.identity_counters, identity_counters) == identity_counters;
        for (_, key) in findings.journal.changes_after(if identity_counters_unchanged {
            self.applied_sequence
        } else {
            0
        }) {
            self.remove(key, party);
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
            self.content_journal.set(
                key.clone(),
                is_partner_result.then(|| fingerprint(&(&linked, &revised, absence))),
            );
            self.revised.extend(revised.map(|it| (key.clone(), it)));
            linked.into_iter().for_each(|it| self.insert(it, party, now_ms));
            self.record_state(key, party);
        }
        self.applied_sequence = findings.journal.last_sequence();
        while self.news.first().is_some_and(|(until_ms, _)| *until_ms < now_ms)
            && let Some((_, key)) = self.news.pop_first()
        {
            self.record_state(&key, party);
        }
    }

    /// Replaces the member's lookouts.
    pub fn set_lookouts(&mut self, lookouts: &Arc<LookoutTargets>, party: &str) {
        if Arc::ptr_eq(&self.lookouts, lookouts) {
            return;
        }
        let previous = std::mem::replace(&mut self.lookouts, lookouts.clone());
        let firms = previous.firms.symmetric_difference(&lookouts.firms);
        let targets = previous.keys.symmetric_difference(&lookouts.keys);
        for key in Vec::from_iter(self.keys_naming(firms, targets).into_iter().cloned()) {
            self.record_state(&key, party);
        }
    }

    /// Records a change of each finding in which one of the member's authorizations has ended or
    /// resumed, because that changes the finding's concerns. Only the feed needs these changes.
    pub fn update_ended_authorizations(&mut self, view: &View<'_>) {
        if self.ended_as_of == Some((view.now, self.last_sequence())) {
            return;
        }
        let mut numbers = Vec::from_iter(self.by_own_number.iter().map(|(number, _)| number));
        numbers.dedup();
        let ended = numbers.into_iter().filter(|it| !view.monitors_own(it)).cloned().collect();
        let previous = std::mem::replace(&mut self.ended_numbers, ended);
        let changed = previous.symmetric_difference(&self.ended_numbers);
        let keys = changed.flat_map(|it| indexed_keys(&self.by_own_number, it)).cloned();
        for key in Vec::from_iter(keys) {
            self.record_state(&key, view.party);
        }
        self.ended_as_of = Some((view.now, self.last_sequence()));
    }

    /// Returns the keys of the findings that name one of the firms or `targets`.
    pub(super) fn keys_naming<'t>(
        &self,
        firms: impl Iterator<Item = &'t Hash>,
        targets: impl Iterator<Item = &'t MatchKey>,
    ) -> BTreeSet<&FindingKey> {
        let of_firms = firms.flat_map(|it| indexed_keys(&self.by_firm, it));
        let of_targets = targets.flat_map(|target| {
            indexed_keys(&self.by_key, &target.bare()).filter(|key| {
                self.all[*key].finding.shipment.keys.iter().any(|it| it.matches(target))
            })
        });
        of_firms.chain(of_targets).collect()
    }

    /// Whether a partner's finding is news.
    pub fn is_news(&self, linked: &LinkedFinding, party: &str) -> bool {
        self.news.contains(&(linked.news_until_ms(party), linked.finding.key.clone()))
    }

    /// Updates a result's entry in `journal`.
    fn record_state(&mut self, key: &FindingKey, party: &str) {
        let standing = self.all.get(key).map(|linked| {
            let is_monitored = linked.own_numbers(party).any(|it| !self.ended_numbers.contains(it));
            (self.is_news(linked, party), self.lookouts.covers(linked), is_monitored)
        });
        let content = self.content_journal.content(key);
        self.journal.set(key.clone(), content.map(|it| fingerprint(&(it, standing))));
    }

    fn insert(&mut self, linked: LinkedFinding, party: &str, now_ms: u64) {
        let Finding { key, recorded_ms, is_serious, shipment, .. } = &*linked.finding;
        let control_ms = linked.finding.latest_control_ms();
        self.by_firm.extend(linked.tags().map(|it| (*it, key.clone())));
        let serious_tags = linked.tags().filter(|_| *is_serious);
        self.serious_by_firm.extend(serious_tags.map(|it| (*it, control_ms, key.clone())));
        self.by_key.extend(shipment.keys.iter().map(|it| (it.bare(), key.clone())));
        let serious_keys = shipment.keys.iter().filter(|_| *is_serious);
        self.serious_by_key.extend(serious_keys.map(|it| (it.bare(), control_ms, key.clone())));
        self.by_own_number.extend(linked.own_numbers(party).map(|it| (it.clone(), key.clone())));
        let news_until_ms = linked.news_until_ms(party);
        if key.0 != party && news_until_ms >= now_ms {
            self.news.insert((news_until_ms, key.clone()));
        }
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

    fn remove(&mut self, key: &FindingKey, party: &str) {
        self.revised.remove(key);
        let Some(linked) = self.all.remove(key) else { return };
        self.of_general_interest.remove(&(linked.finding.recorded_ms, key.clone()));
        self.own_serious.remove(&(linked.finding.recorded_ms, key.clone()));
        self.news.remove(&(linked.news_until_ms(party), key.clone()));
        for number in linked.own_numbers(party) {
            self.by_own_number.remove(&(number.clone(), key.clone()));
        }
        for tag in linked.tags() {
            self.by_firm.remove(&(*tag, key.clone()));
            self.serious_by_firm.remove(&(*tag, linked.finding.latest_control_ms(), key.clone()));
        }
        for value in linked.finding.shipment.keys.iter().map(MatchKey::bare) {
            self.by_key.remove(&(value.clone(), key.clone()));
            self.serious_by_key.remove(&(value, linked.finding.latest_control_ms(), key.clone()));
        }
    }

    /// Returns the sequence number of the last change.
    pub fn last_sequence(&self) -> u64 {
        self.journal.last_sequence()
    }

    /// Whether a partner's result has not changed since it first entered this index. The index
    /// starts empty when the node starts.
    pub fn is_new(&self, key: &FindingKey) -> bool {
        self.content_journal.is_new(key)
    }

    /// Like [`FindingLinks::is_new`], but also false once the finding has stopped being news, or
    /// its concerns have changed.
    pub fn has_first_state(&self, key: &FindingKey) -> bool {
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
    /// newest first. Such a finding names a partner's operator in any role, the operator is
    /// still eligible, and the member has made no decision about it since the finding.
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
            finding.is_recent(view.now.recorded_ms)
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
}

/// Returns a key that sorts before the key of every finding.
pub(super) fn first_key() -> FindingKey {
    (String::new(), RecordId([0; 16]))
}

/// Returns the keys of the findings that `index` lists for `value`.
pub(super) fn indexed_keys<'a, T: Ord + Clone>(
    index: &'a BTreeSet<(T, FindingKey)>,
    value: &T,
) -> impl Iterator<Item = &'a FindingKey> + use<'a, T> {
    let first = (value.clone(), first_key());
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
