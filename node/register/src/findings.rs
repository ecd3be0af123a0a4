//! Findings: control results with an irregularity, from this member or its partners. Also tracks
//! the partners' corrections of such results.
//!
//! The `links` module indexes findings by the firms and consignments that they mention. With that
//! index, `matching` compares a consignment with the findings, and `notices` selects the
//! notifications for one account.

mod links;
mod matching;
mod notices;
mod shipment;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{DAY_MS, Date},
    agreements::Purpose,
    identity::MemberId,
    records::{Category, Month, RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, parse_time, prompted_by};
use serde_json::Value;

use self::shipment::array_items;
pub use self::{
    links::{FindingLinks, LinkedFinding, LookoutTargets, NamedAuthorization},
    matching::{FindingMatch, Suspects},
    notices::{Audience, Concern, Holder, Measure, Notice, ResultChange},
    shipment::{Shipment, is_service_role},
};
use crate::{Journal, fingerprint};

/// Officers are notified of a finding, a correction or a withdrawal for this many milliseconds
/// after it is recorded. A finding is *news* for as long after its control.
pub const NOTIFICATION_PERIOD_MS: u64 = 90 * DAY_MS;

/// The purposes of an agreement that permit alerts and flags, sorted.
pub const ALERT_PURPOSES: [Purpose; 2] = [Purpose::Recognition, Purpose::JointOperation];

/// The owner and the id of a control result.
pub type FindingKey = (MemberId, RecordId);

/// A control result with an irregularity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The owner and the id.
    pub key: FindingKey,
    /// Number of the version.
    pub version: u32,
    /// Ledger time of that version.
    pub recorded_ms: u64,
    /// Time of the control; the start of its month if the time is withheld.
    pub controlled_ms: u64,
    /// Day of the control, in the time zone that the record states.
    pub controlled_on: Date,
    /// Whether the time of the control is withheld, so that only its month is known.
    pub is_month_only: bool,
    /// Whether an irregularity has the severity `serious`.
    pub is_serious: bool,
    /// Categories of the irregularities.
    pub categories: Vec<Category>,
    /// The result that prompted the control.
    pub prompted_by: Option<FindingKey>,
    /// Whether the node read a document. Otherwise the finding has only the ledger's public facts.
    pub has_document: bool,
    /// Whether the version might mention firms in fields that this node cannot read.
    pub hides_firms: bool,
    /// Whether an agreement now hides firms or identifiers that this node has received, and that
    /// may have flagged a consignment.
    pub hides_received_keys: bool,
    /// The countries of the route.
    route: Box<[[u8; 2]]>,
    shipment: Shipment,
}

impl Finding {
    /// Reads the visible fields of a version, or only its public facts if `document` is null.
    /// Returns `None` unless the version is a control result.
    pub fn read(version: &Version<Facts>, document: &Value) -> Option<Finding> {
        let Facts::Control(facts) = &version.facts else { return None };
        let first_of_month = || Date::parse(&format!("{}-01", facts.month));
        let month_start_ms = || first_of_month().map(Date::start_ms);
        let route = &document["route"];
        let countries =
            array_items(route, "via").chain([&route["departure"], &route["destination"]]);
        Some(Finding {
            key: (version.member.clone(), version.id),
            version: version.number,
            recorded_ms: version.recorded_ms,
            controlled_ms: document["controlled"]
                .as_str()
                .and_then(parse_time)
                .or_else(month_start_ms)?,
            controlled_on: document["controlled"]
                .as_str()
                .and_then(|it| Date::parse(it.get(..10)?))
                .or_else(first_of_month)?,
            is_month_only: !document["controlled"].is_string(),
            is_serious: array_items(document, "irregularities")
                .any(|it| it["severity"] == "serious"),
            categories: facts.categories.clone(),
            prompted_by: prompted_by(document),
            has_document: !document.is_null(),
            hides_firms: document.is_null(),
            hides_received_keys: false,
            route: countries.filter_map(|it| it.as_str()?.as_bytes().try_into().ok()).collect(),
            shipment: Shipment::read(document),
        })
    }

    /// Returns the latest time at which the control can have taken place. That is the end of its
    /// month if the time is withheld.
    pub fn latest_control_ms(&self) -> u64 {
        if !self.is_month_only {
            return self.controlled_ms;
        }
        let in_next_month_ms = self.controlled_ms + 31 * DAY_MS;
        let (_, _, day) = Date::of_ms(in_next_month_ms).civil();
        in_next_month_ms - u64::from(day - 1) * DAY_MS - 1
    }

    /// Whether the control took place within the last [`NOTIFICATION_PERIOD_MS`].
    pub fn is_recent(&self, now_ms: u64) -> bool {
        self.latest_control_ms() + NOTIFICATION_PERIOD_MS >= now_ms
    }

    /// Whether this version matches every consignment that an `earlier` version matched.
    fn upholds(&self, earlier: &Finding) -> bool {
        let still_matches = self.is_serious
            && self.latest_control_ms() >= earlier.latest_control_ms()
            && !earlier.hides_received_keys
            && self.shipment.includes(&earlier.shipment);
        earlier.has_document && (!earlier.is_serious || still_matches)
    }
}

/// A partner's control result whose finding was recently corrected or withdrawn.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Revision {
    /// The public facts of the newest version.
    pub newest: Arc<Finding>,
    /// The reason, if the result is withdrawn.
    pub withdrawn: Option<WithdrawalReason>,
    /// Whether an agreement shares the newest version for the purpose of alerts. If so, this node
    /// has its document or will receive it.
    pub is_shared: bool,
    /// Whether an agreement shared one of the replaced findings for the purpose of alerts. That
    /// finding's document may have been erased since.
    pub was_shared: bool,
    /// Ledger time of the result's first version.
    pub first_recorded_ms: u64,
    /// The findings that were replaced in the last [`NOTIFICATION_PERIOD_MS`], the oldest first,
    /// each with the time of its replacement.
    pub replaced_findings: Vec<(Arc<Finding>, u64)>,
}

/// The reason why this node lacks a finding. The feed needs the reason, because a client may have
/// received the finding from another node of the same member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Absence {
    /// This node still waits for the finding's newest version, which the other node may already
    /// hold.
    Awaited,
    /// The member is no longer allowed to use the finding.
    Ended,
    /// The finding has expired under its owner's retention period.
    Expired,
}

/// The findings that the member may use now, and the recent revisions.
#[derive(Default)]
pub struct Findings {
    all: BTreeMap<FindingKey, Arc<Finding>>,
    revisions: BTreeMap<FindingKey, Arc<Revision>>,
    absences: BTreeMap<FindingKey, Absence>,
    /// The recent findings that the member may use, but whose documents the node lacks, by owner.
    missing: BTreeMap<MemberId, BTreeSet<RecordId>>,
    journal: Journal<FindingKey>,
}

impl Findings {
    /// Adds or replaces a finding.
    pub fn insert(&mut self, finding: Finding) {
        let key = finding.key.clone();
        self.all.insert(key.clone(), Arc::new(finding));
        self.record_change(key);
    }

    /// Removes a finding.
    pub fn remove(&mut self, key: FindingKey) {
        self.all.remove(&key);
        self.record_change(key);
    }

    /// Sets or removes the revision of a result.
    pub fn set_revision(&mut self, key: FindingKey, revision: Option<Revision>) {
        match revision {
            Some(revision) => self.revisions.insert(key.clone(), Arc::new(revision)),
            None => self.revisions.remove(&key),
        };
        self.record_change(key);
    }

    /// Whether the node has a usable finding of this result.
    pub fn contains(&self, key: &FindingKey) -> bool {
        self.all.contains_key(key)
    }

    /// Returns the ledger time of a result's newest version, if the result has a usable finding or
    /// a recent revision.
    pub fn recorded_ms(&self, key: &FindingKey) -> Option<u64> {
        let newest = self.all.get(key).or_else(|| Some(&self.revisions.get(key)?.newest))?;
        Some(newest.recorded_ms)
    }

    /// Records whether the node lacks the document of a recent finding that the member may use.
    pub fn set_missing(&mut self, (owner, id): FindingKey, is_missing: bool) {
        let ids = self.missing.entry(owner).or_default();
        if is_missing {
            ids.insert(id);
        } else {
            ids.remove(&id);
        }
    }

    /// Returns the owners of the missing findings.
    pub fn incomplete_owners(&self) -> Vec<MemberId> {
        let incomplete = self.missing.iter().filter(|(_, ids)| !ids.is_empty());
        incomplete.map(|(owner, _)| owner.clone()).collect()
    }

    /// Returns the ids of an owner's results in this index whose control may precede a month.
    pub fn possibly_before(&self, owner: &str, month: Month) -> Vec<RecordId> {
        // The public month can be the previous one if it is taken in another time zone.
        let may_precede =
            |it: &Finding| Month::of(Date(it.controlled_on.0.saturating_sub(2))) < month;
        let old = self.all.iter().filter(|(_, finding)| may_precede(finding)).map(|(key, _)| key);
        let absent = self.absences.iter().filter(|(_, it)| **it != Absence::Expired);
        let keys = old.chain(self.revisions.keys()).chain(absent.map(|(key, _)| key));
        let ids = keys.filter(|(member, _)| member == owner).map(|(_, id)| id);
        ids.chain(self.missing.get(owner).into_iter().flatten()).copied().collect()
    }

    /// Returns the reason for a finding's absence, if one is recorded.
    pub fn absence(&self, key: &FindingKey) -> Option<Absence> {
        self.absences.get(key).copied()
    }

    /// Sets or removes the reason for a finding's absence.
    pub fn set_absence(&mut self, key: FindingKey, absence: Option<Absence>) {
        let previous = match absence {
            Some(absence) => self.absences.insert(key.clone(), absence),
            None => self.absences.remove(&key),
        };
        if previous != absence {
            self.record_change(key);
        }
    }

    fn record_change(&mut self, key: FindingKey) {
        let content = (self.all.get(&key), self.revisions.get(&key), self.absence(&key));
        let content = (content != (None, None, None)).then(|| fingerprint(&content));
        self.journal.set(key, content);
    }
}
