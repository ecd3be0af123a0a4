//! An account's notifications about partners' results: new findings, corrections and withdrawals.
//!
//! A finding is announced if it is serious, if one of the member's results prompted it, or if it
//! mentions one of the member's AEOs, a watched firm or the target of a lookout. A correction or
//! withdrawal is announced under the same conditions, even to accounts that never saw the finding.
//! It is also announced to every account that did see the finding.
//!
//! Only *news* is announced, so that a partner's import of its archive buries nothing. A finding is
//! news for [`NOTIFICATION_PERIOD_MS`] after its control. A retraction, and an answer to one of the
//! member's results, are news however old the control is.
//!
//! Here, a *result* is a control result, and *the member* is the account's member (`View::party`).
//! A *measure* is an action that the member took against an operator, such as a suspension. When a
//! result's owner corrects or withdraws it, the earlier finding becomes a *replaced finding*.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use precinto_protocol::{
    aeo::{AeoStatus, Standing},
    hash::Hash,
    identity::MemberId,
};

use super::{
    Finding, FindingKey, FindingLinks, LinkedFinding, LookoutTargets, NOTIFICATION_PERIOD_MS,
    NamedAuthorization, Revision, links::first_key,
};
use crate::{View, register::Entry};

/// An account's watched firms, and the notifications that it has seen.
#[derive(Default)]
pub struct Audience {
    /// The country of the account's member.
    pub country: String,
    /// The lookup tags of the watched firms.
    pub watched: BTreeSet<Hash>,
    /// The results that the account has dismissed, each with the [`Notice::dismissal_stamp`] that
    /// it saw.
    pub dismissed: BTreeMap<FindingKey, u64>,
    /// The results whose findings the account was shown, each with the recorded time of the
    /// earliest version that it was shown.
    pub notified: BTreeMap<FindingKey, u64>,
    /// The member's decisions against operators. They are loaded from the register on first use,
    /// because few notices need them.
    pub measures: OnceLock<Vec<Measure>>,
}

impl Audience {
    /// Returns the member's measures in force that were recorded at or after `from_ms`, the oldest
    /// first.
    fn measures_since(&self, from_ms: u64, view: &View<'_>) -> &[Measure] {
        let all = self.measures.get_or_init(|| view.measures());
        &all[all.partition_point(|it| it.recorded_ms < from_ms)..]
    }
}

/// The change to a result since an account last dismissed it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResultChange {
    /// The finding is new to the account.
    New,
    /// A correction replaced the finding with another.
    Corrected,
    /// The corrected result no longer mentions a firm that it mentioned before.
    Moved,
    /// The corrected result has no irregularity.
    Cleared,
    /// The owner withdrew the result.
    Withdrawn,
}

impl ResultChange {
    /// Returns the name in the API.
    pub fn name(self) -> &'static str {
        ["new", "corrected", "moved", "cleared", "withdrawn"][self as usize]
    }
}

/// A reason why a result is especially relevant to the member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Concern {
    /// The route includes the member's country.
    Route,
    /// The result mentions a firm that the member has authorized.
    OwnAeo,
    /// The result mentions a firm that the account watches.
    Watched,
    /// A result of the member prompted the control.
    Answer,
    /// A replaced finding mentions a firm that the member has since suspended, or whose benefits it
    /// withholds.
    Measure,
    /// The result mentions a firm or a container on which the member keeps a lookout.
    Lookout,
}

impl Concern {
    const ALL: [Concern; 6] = [
        Concern::Route,
        Concern::OwnAeo,
        Concern::Watched,
        Concern::Answer,
        Concern::Measure,
        Concern::Lookout,
    ];

    /// Returns the name in the API.
    pub fn name(self) -> &'static str {
        ["route", "own-aeo", "watched", "answer", "measure", "lookout"][self as usize]
    }
}

/// An authorization whose holder is mentioned in a result, either now or before a correction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holder {
    /// The authorization and the holder's role.
    pub authorization: NamedAuthorization,
    /// Whether the holder appears only in replaced findings.
    pub is_former: bool,
    /// The time at which the member recorded a suspension, revocation or annulment. Set only if
    /// that decision came after a finding that has since been replaced, and is still in force.
    pub suspended_ms: Option<u64>,
    /// The time at which the member recorded a withholding. Set under the same conditions as
    /// `suspended_ms`.
    pub withheld_ms: Option<u64>,
}

impl From<NamedAuthorization> for Holder {
    fn from(authorization: NamedAuthorization) -> Holder {
        Holder { authorization, is_former: false, suspended_ms: None, withheld_ms: None }
    }
}

/// A suspension, revocation, annulment or withholding that the member decided and that is still in
/// force.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Measure {
    /// Time at which the member recorded the decision.
    pub recorded_ms: u64,
    /// The issuer of the authorization, which may differ from the member that took the measure.
    pub member: MemberId,
    /// The authorization number.
    pub number: String,
}

/// A partner's result that an account has not dismissed.
#[derive(Clone, Copy)]
pub struct Notice<'a> {
    /// The newest version. It has only the public facts unless `usable_finding` is present.
    pub newest: &'a Arc<Finding>,
    /// The finding of the newest version, if the member may use it.
    pub usable_finding: Option<&'a LinkedFinding>,
    /// The findings that were replaced since the account last dismissed the result, the oldest
    /// first.
    pub replaced_findings: &'a [LinkedFinding],
    /// The result's recent correction or withdrawal, if there is one.
    pub revision: Option<&'a Revision>,
    lookouts: &'a LookoutTargets,
}

impl Notice<'_> {
    /// Returns the value that a dismissal stores. A notice stays dismissed until its stamp exceeds
    /// the stored one. The stamp is `recorded_ms`, minus 1 while a correction's document is
    /// awaited. The document's arrival therefore raises the stamp, and the correction is announced
    /// again.
    pub fn dismissal_stamp(recorded_ms: u64, is_awaited: bool) -> u64 {
        recorded_ms.saturating_sub(u64::from(is_awaited))
    }

    /// Whether the document of a corrected finding is on its way.
    pub fn awaits_document(&self) -> bool {
        self.usable_finding.is_none() && self.revision.is_some_and(|it| it.is_shared)
    }

    /// Returns the kind of change that the notice reports.
    pub fn change(&self) -> ResultChange {
        let is_missing_from =
            |firm: &Vec<Hash>, current: &LinkedFinding| !current.tags().any(|it| firm.contains(it));
        let mut firms = self.replaced_findings.iter().flat_map(|it| &it.firms);
        if self.replaced_findings.is_empty() {
            ResultChange::New
        } else if self.revision.is_some_and(|it| it.withdrawn.is_some()) {
            ResultChange::Withdrawn
        } else if self.newest.categories.is_empty() {
            ResultChange::Cleared
        } else if self.usable_finding.is_some_and(|current| {
            !current.firms.is_empty() && firms.any(|it| is_missing_from(it, current))
        }) {
            ResultChange::Moved
        } else {
            ResultChange::Corrected
        }
    }

    /// Whether a decision that was based on a replaced finding may have lost its basis. That is so
    /// after every change except a correction that upholds the finding, such as a corrected weight.
    pub fn is_retraction(&self) -> bool {
        let upholds_all = |current: &LinkedFinding| {
            self.replaced_findings.iter().all(|it| current.finding.upholds(&it.finding))
        };
        match self.change() {
            ResultChange::New => false,
            ResultChange::Corrected => !self.usable_finding.is_some_and(upholds_all),
            ResultChange::Moved | ResultChange::Cleared | ResultChange::Withdrawn => true,
        }
    }

    /// Returns the first replaced finding that the node can read, or else the first replaced
    /// finding.
    pub fn replaced_finding(&self) -> Option<&Arc<Finding>> {
        let readable = self.replaced_findings.iter().find(|it| it.finding.has_document);
        readable.or(self.replaced_findings.first()).map(|it| &it.finding)
    }

    /// Returns the measures that might be based on a replaced finding whose firms this node cannot
    /// read. The node cannot link such a finding to an operator, so the list has all of the
    /// member's measures in force since the result's first version. The list is empty if all firms
    /// are readable, because [`Notice::holders`] then reports the measures.
    pub fn unlinked_measures<'m>(&self, view: &View<'_>, audience: &'m Audience) -> &'m [Measure] {
        let hides_firms = self.replaced_findings.iter().any(|it| it.finding.hides_firms);
        let revision = self.revision.filter(|_| hides_firms);
        revision.map_or(&[], |it| audience.measures_since(it.first_recorded_ms, view))
    }

    fn findings(&self) -> impl Iterator<Item = &LinkedFinding> {
        self.usable_finding.into_iter().chain(self.replaced_findings)
    }

    /// Returns the authorizations of the firms in the current and replaced findings, with one item
    /// for each role.
    pub fn holders(&self, view: &View<'_>) -> Vec<Holder> {
        let is_among = |authorization: &NamedAuthorization, findings: &[LinkedFinding]| {
            findings
                .iter()
                .flat_map(|finding| &finding.authorizations)
                .any(|other| other.operator == authorization.operator)
        };
        let current = self.usable_finding.map_or(&[][..], std::slice::from_ref);
        let former = self
            .replaced_findings
            .iter()
            .flat_map(|it| &it.authorizations)
            .filter(|it| !is_among(it, current));
        let authorizations =
            current.iter().flat_map(|it| &it.authorizations).chain(BTreeSet::from_iter(former));
        let knows_firms = self.usable_finding.is_some()
            || matches!(self.change(), ResultChange::Cleared | ResultChange::Withdrawn);
        let holder = |named: &NamedAuthorization| {
            let since_ms = self
                .revision
                .filter(|_| is_among(named, self.replaced_findings))
                .map(|it| it.first_recorded_ms);
            let is_after_finding = |time_ms: &u64| since_ms.is_some_and(|it| it <= *time_ms);
            Holder {
                authorization: named.clone(),
                is_former: knows_firms && !is_among(named, current),
                suspended_ms: view
                    .suspended_ms(&named.member, &named.number)
                    .filter(is_after_finding),
                withheld_ms: view.withheld_ms(&named.operator).filter(is_after_finding),
            }
        };
        authorizations.map(holder).collect()
    }

    /// Returns the reasons for which the result comes first in an account's list.
    pub fn concerns(&self, view: &View<'_>, audience: &Audience) -> impl Iterator<Item = Concern> {
        let has_measure = |it: &Holder| it.suspended_ms.or(it.withheld_ms).is_some();
        let applies = move |concern: &Concern| match concern {
            Concern::Route => {
                let mut countries = self.findings().flat_map(|it| &it.finding.route);
                countries.any(|it| it == audience.country.as_bytes())
            }
            // For replaced findings, include ended authorizations too: the member may have revoked
            // one because of that finding.
            Concern::OwnAeo => {
                self.usable_finding
                    .is_some_and(|linked| linked.authorizations.iter().any(|it| view.monitors(it)))
                    || self
                        .replaced_findings
                        .iter()
                        .flat_map(|it| &it.authorizations)
                        .any(|it| it.member == view.party)
            }
            Concern::Watched => self.findings().any(|it| it.mentions_any(&audience.watched)),
            Concern::Answer => self.findings().any(|it| it.was_prompted_by(view.party)),
            Concern::Measure => {
                !self.replaced_findings.is_empty() && self.holders(view).iter().any(has_measure)
            }
            Concern::Lookout => self.findings().any(|it| self.lookouts.covers(it)),
        };
        Concern::ALL.into_iter().filter(applies)
    }

    /// Whether the result is announced while it is news. A minor finding needs a closer concern
    /// than its route, because most findings of a neighbour are on such a route.
    pub fn is_noteworthy(&self, view: &View<'_>, audience: &Audience) -> bool {
        self.findings().any(|it| it.finding.is_serious)
            || self.concerns(view, audience).any(|it| it != Concern::Route)
    }
}

impl View<'_> {
    /// Whether the member issued the authorization, and it has not ended. An issuer does not
    /// monitor former holders.
    pub fn monitors(&self, named: &NamedAuthorization) -> bool {
        named.member == self.party && self.monitors_own(&named.number)
    }

    /// Whether the member's authorization with this number has not ended.
    pub(super) fn monitors_own(&self, number: &str) -> bool {
        self.register.authorization(self.party, number, self.now).is_some_and(|it| {
            matches!(it.standing, Standing::Valid | Standing::Suspended | Standing::NotYetValid)
        })
    }

    /// Returns the time at which the member recorded a suspension, revocation or annulment of the
    /// authorization. Returns `None` unless the member (`self.party`) is the `issuer`, and that
    /// decision is the last status that it recorded.
    fn suspended_ms(&self, issuer: &str, number: &str) -> Option<u64> {
        let position = self.register.position(issuer, number)?;
        self.sanctioned_ms(&self.register.entries[position])
    }

    fn sanctioned_ms(&self, entry: &Entry) -> Option<u64> {
        use AeoStatus::{Annulled, Revoked, Suspended};
        let last = entry.moments.iter().rfind(|it| it.status.is_some())?;
        let is_sanction = matches!(last.status?, Suspended | Revoked | Annulled);
        (entry.key().0 == self.party && is_sanction).then_some(last.recorded_ms)
    }

    /// Returns the time at which the member recorded its current withholding of an operator's
    /// benefits.
    fn withheld_ms(&self, operator: &Hash) -> Option<u64> {
        let last_decision = self.removals.withholdings().deciding(operator, self.party, self.now);
        last_decision.filter(|it| it.decision.is_withheld).map(|it| it.recorded_ms)
    }

    /// Returns all of the member's measures in force, the oldest first.
    fn measures(&self) -> Vec<Measure> {
        let measure = |entry: &Entry| {
            let withheld_ms = || self.withheld_ms(&entry.current.authorization.operator);
            let recorded_ms = self.sanctioned_ms(entry).or_else(withheld_ms)?;
            let (member, number) = entry.key();
            Some(Measure { recorded_ms, member: member.into(), number: number.into() })
        };
        let mut all = Vec::from_iter(self.register.entries.iter().filter_map(measure));
        all.sort_unstable();
        all
    }
}

impl FindingLinks {
    /// Returns an account's notices in order of priority, by these criteria in turn:
    ///
    /// 1. The control is recent, or the member might have based a measure on the finding.
    /// 2. The notice has a [`Concern`] or [`Notice::unlinked_measures`].
    /// 3. The result was corrected or withdrawn.
    /// 4. The finding is serious.
    /// 5. The control is newer.
    pub fn notices<'a>(&'a self, view: &View<'_>, audience: &Audience) -> Vec<Notice<'a>> {
        let now_ms = view.now.recorded_ms;
        let first = (now_ms.saturating_sub(NOTIFICATION_PERIOD_MS), first_key());
        let general = self.of_general_interest.range(first..).map(|(_, key)| key);
        let firms = audience.watched.iter().chain(&self.lookouts.firms);
        let mut sought = self.keys_naming(firms, self.lookouts.keys.iter());
        sought.retain(|it| it.0 != view.party && !self.all[*it].is_of_general_interest(view.party));
        let unrevised = general.chain(sought).filter(|it| !self.revised.contains_key(it));
        let keys = unrevised.chain(self.revised.keys());
        let mut pending: Vec<_> = keys.filter_map(|it| self.notice(it, view, audience)).collect();
        pending.sort_by_cached_key(|notice| {
            let findings = || notice.findings().map(|it| &it.finding);
            let concerns = Vec::from_iter(notice.concerns(view, audience));
            let has_measure = concerns.contains(&Concern::Measure)
                || !notice.unlinked_measures(view, audience).is_empty();
            Reverse((
                has_measure || findings().any(|it| it.is_recent(now_ms)),
                has_measure || !concerns.is_empty(),
                !notice.replaced_findings.is_empty(),
                findings().any(|it| it.is_serious),
                findings().map(|it| it.controlled_ms).max(),
                notice.newest.recorded_ms,
            ))
        });
        pending
    }

    /// Returns the notice of a current finding alone, without the result's earlier versions. The
    /// finding need not be announced.
    pub fn current_notice<'a>(&'a self, linked: &'a LinkedFinding) -> Notice<'a> {
        Notice {
            newest: &linked.finding,
            usable_finding: Some(linked),
            replaced_findings: &[],
            revision: None,
            lookouts: &self.lookouts,
        }
    }

    /// Returns an account's notice of one result, if it has one.
    pub fn notice<'a>(
        &'a self,
        key: &FindingKey,
        view: &View<'_>,
        audience: &Audience,
    ) -> Option<Notice<'a>> {
        let dismissal_stamp = audience.dismissed.get(key).copied();
        let usable_finding = self.all.get(key);
        let revised = self.revised.get(key);
        let revision = revised.map(|it| &*it.revision);
        let newest = usable_finding.map(|it| &it.finding).or(revision.map(|it| &it.newest))?;
        // An officer might have acted on a finding without getting a notice of it. Once the
        // finding's document is erased, the node cannot see which firms it mentioned. So if the
        // member took any measure before the finding was replaced, all accounts are notified of the
        // replacement. Only measures since the result's first version count.
        let last_replaced_ms = revision
            .and_then(|it| it.replaced_findings.last())
            .map(|(_, replaced_ms)| *replaced_ms);
        let took_measure_meanwhile = |revision: &Revision| {
            let first_measure = audience.measures_since(revision.first_recorded_ms, view).first();
            first_measure.is_some_and(|it| Some(it.recorded_ms) <= last_replaced_ms)
        };
        let may_have_seen_finding = dismissal_stamp.is_some()
            || audience
                .notified
                .get(key)
                .is_some_and(|shown_ms| Some(*shown_ms) < last_replaced_ms)
            || (self.is_erased(key) && revision.is_some_and(took_measure_meanwhile));
        let replaced_findings = revised.map_or(&[][..], |linked| {
            let dismissed_count = linked
                .revision
                .replaced_findings
                .partition_point(|(_, ended_ms)| Some(*ended_ms) <= dismissal_stamp);
            &linked.replaced_findings[dismissed_count..]
        });
        // Ignore replaced findings that the member could never read, because they were never
        // announced.
        let may_know_replaced =
            may_have_seen_finding || replaced_findings.iter().any(|it| it.finding.has_document);
        let replaced_findings = if may_know_replaced { replaced_findings } else { &[] };
        let lookouts = &self.lookouts;
        let notice = Notice { newest, usable_finding, replaced_findings, revision, lookouts };
        let is_pending = newest.recorded_ms + NOTIFICATION_PERIOD_MS >= view.now.recorded_ms
            && dismissal_stamp
                < Some(Notice::dismissal_stamp(newest.recorded_ms, notice.awaits_document()));
        let is_announced = || {
            (may_have_seen_finding && !replaced_findings.is_empty())
                || notice.is_noteworthy(view, audience)
        };
        let is_news = || {
            notice.is_retraction() || usable_finding.is_some_and(|it| self.is_news(it, view.party))
        };
        (is_pending && is_news() && is_announced()).then_some(notice)
    }
}
