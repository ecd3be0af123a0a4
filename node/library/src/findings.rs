//! The join of a scan with the control results of its cargo.
//!
//! A finding is *open* if images can show it, and the scan neither states nor dismisses it. The
//! scan may then show a threat that every annotator missed, so it is not clean. The owner's node
//! also writes a *mark* into the scan, for partners who do not have the result.

use std::{collections::BTreeSet, ops::RangeInclusive};

use precinto_protocol::{
    aeo::{DAY_MS, Date},
    hash::{Hash, tagged},
    records::{Category, ConsignmentScheme, Month, RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, category_of, parse_time};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::{matching::entries, proposals::split};

/// The field of a scan that holds the mark.
pub const MARK: &str = "open_finding";

/// A container's number joins two records only within this time, because containers are reused.
const CONTAINER_PERIOD_MS: u64 = 30 * DAY_MS;

/// The categories and the types of irregularities that no image shows.
const PAPER_CATEGORIES: [Category; 5] = [
    Category::Valuation,
    Category::Classification,
    Category::Origin,
    Category::Revenue,
    Category::Licence,
];
const INVISIBLE_TYPES: [&str; 3] = ["wrong-weight", "wrong-unit", "broken-seal"];

/// The facts of a scan on which the join depends.
#[derive(Clone, Debug)]
pub struct ScanCargo {
    /// The lookup tags of the consignment's identifiers.
    pub tags: Vec<Hash>,
    /// The control result of the scan's owner to which a person has linked the scan.
    pub linked: Option<RecordId>,
    /// Whether the scan has the mark.
    pub is_marked: bool,
    owner: String,
    captured_ms: Option<u64>,
    /// The identifiers that are never reused, such as an MRN.
    lasting_identifiers: BTreeSet<String>,
    categories: Vec<Category>,
    /// The types of irregularity; empty if they are withheld.
    irregularities: Vec<String>,
    dismissed: Vec<String>,
    hs: BTreeSet<String>,
    /// Whether people have drawn shapes that were not rejected.
    has_shapes: bool,
    adjudicated_ms: Option<u64>,
}

/// A control result that has one of a scan's tags, or to which the scan is linked.
pub struct NearbyResult {
    /// The newest version.
    pub version: Version<Facts>,
    /// Whether the member may use the result now.
    pub is_usable: bool,
    /// The usable part of the document, if the node has it.
    pub document: Option<Value>,
    /// The part of the document that may be shown beside a scan, if any.
    pub shown: Option<Value>,
}

/// The relation of a finding to a scan.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum FindingState {
    /// No person has decided whether the images show the finding.
    Open,
    /// The scan states the threat, but its shapes are older than that knowledge, and may show only
    /// other objects. The finding still counts as open.
    Unconfirmed,
    /// The scan states the threat.
    Stated,
    /// A person has decided that the images do not show the finding.
    Dismissed,
}

impl FindingState {
    /// Whether the finding keeps the scan from being used.
    pub fn is_open(self) -> bool {
        matches!(self, FindingState::Open | FindingState::Unconfirmed)
    }
}

/// A finding of a control of the scanned cargo, of a kind that images can show.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ScanFinding {
    /// The value to add to the scan's `dismissed_findings` to dismiss or to confirm the finding.
    pub key: String,
    /// The relation to the scan.
    pub state: FindingState,
    /// The control result; absent if it has expired, or if no agreement permits showing it.
    pub result: Option<FoundResult>,
}

/// The control result of a finding.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct FoundResult {
    /// Id of the member that owns the result.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// The owner's reference.
    pub reference: Option<String>,
    /// Time of the control (RFC 3339).
    pub controlled: Option<String>,
    /// Categories of the irregularities that images can show.
    pub categories: Vec<&'static str>,
    /// Types of those irregularities, unless they are withheld.
    pub irregularities: Vec<String>,
}

/// The outcome of the join.
#[derive(Clone, Debug, Default)]
pub struct ScanResults {
    /// Whether the scan has an open finding.
    pub is_open: bool,
    /// Whether the member's own scan should have the mark.
    pub needs_mark: bool,
    /// The findings.
    pub findings: Vec<ScanFinding>,
    /// The declared HS codes of the scan and of its results.
    pub hs: BTreeSet<String>,
}

impl ScanCargo {
    /// Reads a scan, of which the `withheld` fields are missing.
    pub fn read(version: &Version<Facts>, document: &Value, withheld: &[String]) -> ScanCargo {
        let goods =
            ["declared", "found"].into_iter().flat_map(|it| entries(&document["goods"][it]));
        let irregularities = entries(&document["goods"]["irregularities"]);
        let dismissed = entries(&document["dismissed_findings"]).filter_map(Value::as_str);
        ScanCargo {
            tags: version.tags.clone(),
            linked: document["control_result"].as_str().and_then(|it| it.parse().ok()),
            is_marked: document[MARK] == true
                || withheld.iter().any(|it| it.strip_prefix('/') == Some(MARK)),
            owner: version.member.clone(),
            captured_ms: document["captured"].as_str().and_then(parse_time),
            lasting_identifiers: lasting_identifiers(document),
            categories: categories(version).into(),
            irregularities: irregularities.filter_map(Value::as_str).map(String::from).collect(),
            dismissed: dismissed.map(String::from).collect(),
            hs: hs_codes(goods),
            has_shapes: entries(&split(document).answered["annotations"])
                .any(|it| it["review"] != "rejected"),
            adjudicated_ms: document["adjudication"]["decided"].as_str().and_then(parse_time),
        }
    }

    /// Whether the public facts of a result allow that it concerns the scanned cargo.
    pub fn may_concern(&self, result: &Version<Facts>) -> bool {
        let Facts::Control(facts) = &result.facts else { return false };
        let is_near = !self.lasting_identifiers.is_empty() || self.is_near(times_of(facts.month));
        result.withdrawn.is_none_or(|it| it == WithdrawalReason::Rights)
            && (self.is_linked(result)
                || is_near && result.tags.iter().any(|it| self.tags.contains(it)))
    }

    fn is_linked(&self, result: &Version<Facts>) -> bool {
        result.member == self.owner && self.linked == Some(result.id)
    }

    fn is_near(&self, times_ms: RangeInclusive<u64>) -> bool {
        self.captured_ms.is_none_or(|it| {
            times_ms.start().saturating_sub(CONTAINER_PERIOD_MS) <= it
                && it <= times_ms.end() + CONTAINER_PERIOD_MS
        })
    }

    /// Whether a result concerns the scanned cargo. A withheld field never rules that out.
    fn concerns(&self, result: &Version<Facts>, document: &Value) -> bool {
        let Facts::Control(facts) = &result.facts else { return false };
        let controlled_ms = document["controlled"].as_str().and_then(parse_time);
        let has_identifiers = entries(&document["identifiers"]).any(|it| it["value"].is_string());
        self.is_linked(result)
            || self.is_near(controlled_ms.map_or_else(|| times_of(facts.month), |it| it..=it))
            || !self.lasting_identifiers.is_disjoint(&lasting_identifiers(document))
            || !self.lasting_identifiers.is_empty() && !has_identifiers
    }

    fn state_of(&self, result: &Version<Facts>, document: &Value, is_listed: bool) -> FindingState {
        // A knife and a pistol are both weapons, so the types must agree too where they are known.
        let has_type = |it: &&str| self.irregularities.iter().any(|own| own == it);
        let is_stated =
            visible_categories(result, document).iter().all(|it| self.categories.contains(it))
                && (self.irregularities.is_empty() || visible_types(document).iter().all(has_type))
                || self.is_linked(result) && !self.categories.is_empty();
        // An adjudication has its time to the second.
        let is_adjudicated_since = self.adjudicated_ms >= Some(result.recorded_ms / 1000 * 1000);
        // The mark shows that the scan did not state the threat when the result arrived.
        let has_older_shapes = self.is_marked && self.has_shapes && !is_adjudicated_since;
        match (is_stated, is_listed) {
            (true, false) if has_older_shapes => FindingState::Unconfirmed,
            (true, _) => FindingState::Stated,
            (false, true) => FindingState::Dismissed,
            (false, false) => FindingState::Open,
        }
    }

    /// Joins the scan with the `results` that [may concern](Self::may_concern) it, at a node of
    /// `member`.
    pub fn join(&self, member: &str, results: &[NearbyResult]) -> ScanResults {
        let mut joined = ScanResults { hs: self.hs.clone(), ..ScanResults::default() };
        for NearbyResult { version, is_usable, document, shown } in results {
            let content = document.as_ref().unwrap_or(&Value::Null);
            if !self.concerns(version, content) {
                continue;
            }
            joined.hs.extend(hs_codes(entries(&content["lines"])));
            // A result that the member may not use cannot set the mark, but it keeps the mark.
            let keeps_mark = self.is_marked && self.owner == member;
            if visible_categories(version, content).is_empty() || !is_usable && !keeps_mark {
                continue;
            }
            let key = dismissal_key(version);
            let state = self.state_of(version, content, self.dismissed.contains(&key));
            if state.is_open() {
                joined.is_open = true;
                joined.needs_mark |= document.is_some() || self.is_marked;
            }
            let result = shown.as_ref().map(|shown| FoundResult {
                member: version.member.clone(),
                id: version.id.to_string(),
                reference: shown["reference"].as_str().map(String::from),
                controlled: shown["controlled"].as_str().map(String::from),
                irregularities: visible_types(shown).into_iter().map(String::from).collect(),
                categories: visible_categories(version, shown).iter().map(|it| it.name()).collect(),
            });
            joined.findings.push(ScanFinding { key, state, result });
        }
        // Only the owner knows whether its mark is outdated.
        joined.is_open |= self.is_marked && self.owner != member;
        joined
    }
}

fn categories(version: &Version<Facts>) -> &[Category] {
    match &version.facts {
        Facts::Control(facts) => &facts.categories,
        Facts::Reference(facts) => &facts.categories,
        _ => &[],
    }
}

/// Returns the categories of a result's irregularities that images may show.
fn visible_categories(version: &Version<Facts>, document: &Value) -> Vec<Category> {
    let types = || entries(&document["irregularities"]).filter_map(|it| it["type"].as_str());
    let is_visible = |category: &Category| {
        let mut types = types().filter(|it| category_of(it) == Some(*category)).peekable();
        !PAPER_CATEGORIES.contains(category)
            && (types.peek().is_none() || types.any(|it| !INVISIBLE_TYPES.contains(&it)))
    };
    categories(version).iter().copied().filter(is_visible).collect()
}

/// Returns the types of a result's irregularities that images may show.
fn visible_types(document: &Value) -> BTreeSet<&str> {
    let types = entries(&document["irregularities"]).filter_map(|it| it["type"].as_str());
    let is_visible = |name: &&str| {
        category_of(name).is_some_and(|it| !PAPER_CATEGORIES.contains(&it))
            && !INVISIBLE_TYPES.contains(name)
    };
    types.filter(is_visible).collect()
}

/// Returns the key under which a scan dismisses a result. The key depends only on public facts. It
/// changes if a correction of the result finds another kind of threat.
fn dismissal_key(result: &Version<Facts>) -> String {
    let names = Vec::from_iter(visible_categories(result, &Value::Null).iter().map(|it| it.name()));
    let text = format!("{} {} {}", result.member, result.id, names.join(" "));
    tagged("precinto/dismissed-finding", &[text.as_bytes()]).to_hex()[..32].into()
}

fn times_of(month: Month) -> RangeInclusive<u64> {
    let start_ms = |month: Month| {
        Date::parse(&format!("{month}-01")).map_or(0, |day| u64::from(day.0) * DAY_MS)
    };
    // The month is that of the local time, which differs from UTC by less than a day.
    start_ms(month).saturating_sub(DAY_MS)..=start_ms(Month(month.0 + 1)) + DAY_MS
}

fn lasting_identifiers(document: &Value) -> BTreeSet<String> {
    let normalized = |identifier: &Value| {
        let scheme: ConsignmentScheme = identifier["scheme"].as_str()?.parse().ok()?;
        let value = scheme.normalize(identifier["value"].as_str()?).ok()?;
        (scheme != ConsignmentScheme::Container).then(|| format!("{scheme} {value}"))
    };
    entries(&document["identifiers"]).filter_map(normalized).collect()
}

/// Returns the HS codes of lines of goods. A partial copy is not validated, so each code is
/// checked.
fn hs_codes<'a>(lines: impl Iterator<Item = &'a Value>) -> BTreeSet<String> {
    let codes = lines.filter_map(|it| it["hs"].as_str()).filter(|it| is_hs_code(it));
    codes.map(String::from).collect()
}

/// Whether a text is a chapter, a heading or a subheading of the Harmonized System.
pub fn is_hs_code(text: &str) -> bool {
    [2, 4, 6].contains(&text.len()) && text.bytes().all(|it| it.is_ascii_digit())
}
