//! Findings: control results with an irregularity, from this member or its partners. Also tracks
//! the partners' corrections of such results.
//!
//! The `links` module indexes findings by the firms and containers that they mention. The `notices`
//! module selects the notifications for one account.

mod links;
mod notices;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{DAY_MS, Date, Scheme},
    identity::MemberId,
    records::{Category, ConsignmentScheme, RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, parse_time, prompted_by};
use serde_json::Value;

pub use self::{
    links::{FindingLinks, FindingMatch, LinkedFinding, NamedAuthorization},
    notices::{Audience, Concern, Holder, Measure, Notice, ResultChange},
};
use crate::{Journal, fingerprint};

/// Officers are notified of a finding, a correction or a withdrawal for this many milliseconds
/// after it is recorded.
pub const NOTIFICATION_PERIOD_MS: u64 = 90 * DAY_MS;

/// The owner and the id of a control result.
pub type FindingKey = (MemberId, RecordId);

/// The firms, containers and goods of a declaration or a control result.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Shipment {
    /// Each operator's role and normalized identifier.
    operators: Vec<(String, Scheme, String)>,
    containers: Vec<String>,
    /// The first six digits of the HS code of each line.
    subheadings: BTreeSet<String>,
}

fn array_items<'a>(document: &'a Value, list: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    document[list].as_array().into_iter().flatten()
}

impl Shipment {
    /// Reads a document, from which any field may be withheld.
    pub fn read(document: &Value) -> Shipment {
        let operator = |entry: &Value| {
            let scheme: Scheme = entry["scheme"].as_str()?.parse().ok()?;
            let identifier = scheme.normalize_stored(entry["value"].as_str()?).ok()?;
            Some((entry["role"].as_str().unwrap_or_default().into(), scheme, identifier))
        };
        let container = |entry: &Value| {
            let scheme = ConsignmentScheme::Container;
            scheme
                .normalize(entry["value"].as_str().filter(|_| entry["scheme"] == scheme.name())?)
                .ok()
        };
        let subheading = |it: &Value| Some(it["hs"].as_str()?.get(..6)?.into());
        Shipment {
            operators: array_items(document, "operators").filter_map(operator).collect(),
            containers: array_items(document, "identifiers").filter_map(container).collect(),
            subheadings: array_items(document, "lines").filter_map(subheading).collect(),
        }
    }
}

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
            route: countries.filter_map(|it| it.as_str()?.as_bytes().try_into().ok()).collect(),
            shipment: Shipment::read(document),
        })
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
