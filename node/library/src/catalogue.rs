//! The catalogue: an outline of each usable scan, for the gallery and the report.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
};

use precinto_protocol::records::{
    RecordId, Version,
    reference::{Annotation, Modality, Nature},
};
use precinto_records::{Facts, parse_time};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::{
    matching::{Matching, entries},
    report::NO_THREAT,
    review::{ReviewState, ScanReview},
};

/// The image that represents a scan in the gallery.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ScanCover {
    /// SHA-256 of the file.
    pub sha256: String,
    /// Format of the file. Only `png`, `tiff` and `jpeg` have previews.
    pub format: String,
    /// Width in pixels.
    pub width: u64,
    /// Height in pixels.
    pub height: u64,
}

impl ScanCover {
    /// Whether the format has previews.
    pub fn has_preview(&self) -> bool {
        ["png", "tiff", "jpeg"].contains(&self.format.as_str())
    }
}

/// A scan without its annotations. A field that an agreement withholds is absent.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ScanOutline {
    /// Id of the member that owns the record.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// Number of the newest version.
    pub version: u32,
    /// The owner's reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Time of the capture (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub captured: Option<String>,
    /// Origin of the images: `real`, `staged` or `synthetic`.
    pub nature: &'static str,
    /// Permitted use: `open`, `research`, `customs` or `agreement`.
    pub licence: &'static str,
    /// Categories of the irregularities, such as `narcotics`.
    pub threats: Vec<&'static str>,
    /// Maker and model of the scanner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scanner: Option<String>,
    /// Labels of the annotations that were not rejected.
    pub labels: Vec<String>,
    /// Progress of the annotation.
    pub review: ReviewState,
    /// Whether an annotator of another member has agreed with the annotations.
    pub agreed: bool,
    /// Number of images.
    pub images: u16,
    /// The first image that has a preview, or else the first image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cover: Option<ScanCover>,
}

/// A page of the gallery.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct ScanPage {
    /// The scans, the newest capture first.
    pub scans: Vec<ScanOutline>,
    /// Number of matching scans on all pages.
    pub total: u64,
    /// Value of `cursor` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// Whether the node is still building its catalogue. Repeat the request for a complete result.
    pub indexing: bool,
}

/// The conditions that a scan must meet; an absent condition matches every scan.
#[derive(Clone, Debug, Default)]
pub struct ScanFilter {
    /// Owner of the record.
    pub member: Option<String>,
    /// Origin of the images.
    pub nature: Option<Nature>,
    /// Category of an irregularity, or `none`.
    pub threat: Option<String>,
    /// Label of an annotation that was not rejected.
    pub label: Option<String>,
    /// Maker and model of the scanner; empty for scans that do not name one.
    pub scanner: Option<String>,
    /// Progress of the annotation.
    pub review: Option<ReviewState>,
    /// A part of the reference, in any letter case.
    pub reference: Option<String>,
}

impl ScanFilter {
    fn matches(&self, scan: &ScanOutline) -> bool {
        let has_threat = |it: &String| match it.as_str() {
            NO_THREAT => scan.threats.is_empty(),
            threat => scan.threats.contains(&threat),
        };
        let has_reference = |part: &String| {
            let reference = scan.reference.as_deref().unwrap_or_default();
            reference.to_ascii_lowercase().contains(&part.to_ascii_lowercase())
        };
        let scanner = scan.scanner.as_deref().unwrap_or_default();
        self.member.as_ref().is_none_or(|it| *it == scan.member)
            && self.nature.is_none_or(|it| it.name() == scan.nature)
            && self.review.is_none_or(|it| it == scan.review)
            && self.threat.as_ref().is_none_or(has_threat)
            && self.label.as_ref().is_none_or(|it| scan.labels.contains(it))
            && self.scanner.as_ref().is_none_or(|it| it == scanner)
            && self.reference.as_ref().is_none_or(has_reference)
    }
}

/// The position of a scan in the gallery; also the pagination cursor.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ScanKey {
    captured_ms: Reverse<u64>,
    /// Owner of the record.
    pub member: String,
    /// Id of the record.
    pub id: RecordId,
}

impl fmt::Display for ScanKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.captured_ms.0, self.id, self.member)
    }
}

impl FromStr for ScanKey {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<ScanKey, Self::Err> {
        let mut parts = text.splitn(3, '.');
        let mut read = || {
            let captured_ms = Reverse(parts.next()?.parse().ok()?);
            Some(ScanKey {
                captured_ms,
                id: parts.next()?.parse().ok()?,
                member: parts.next()?.into(),
            })
        };
        read().ok_or("expected the `next` value of the previous page")
    }
}

/// The contribution of one scan to the counts of a label.
#[derive(Default)]
pub(crate) struct LabelUse {
    /// Images with a consensus annotation of the label.
    pub(crate) images: u64,
    /// Objects to which one of several annotators gave the label.
    pub(crate) objects: u64,
    /// The number of `objects` to which all annotators gave the label.
    pub(crate) unanimous: u64,
}

/// A scan in the catalogue.
pub(crate) struct Scan {
    pub(crate) outline: ScanOutline,
    pub(crate) labels: Vec<(String, LabelUse)>,
    /// With several annotators: the objects, the unanimous objects, and their mean overlap.
    pub(crate) agreement: Option<(u64, u64, f64)>,
}

/// The scans that a member may use.
#[derive(Default)]
pub struct Catalogue {
    pub(crate) scans: BTreeMap<ScanKey, Scan>,
    records: BTreeSet<(String, RecordId)>,
}

impl Catalogue {
    /// Adds a record, and returns its key; `None` if the record is not a scan.
    pub fn add(&mut self, version: &Version<Facts>, document: &Value) -> Option<ScanKey> {
        let Facts::Reference(facts) = &version.facts else { return None };
        if facts.modality != Modality::XRay {
            return None;
        }
        let matching = Matching::of(document);
        let review = ScanReview::of_matching(document, &matching);
        let text = |name: &str| document[name].as_str().map(str::to_owned);
        let device = ["maker", "model"].iter().filter_map(|it| document["device"][it].as_str());
        let standing = matching.annotations.iter().filter(|it| it.review != Some("rejected"));
        let labels: BTreeSet<&str> = standing.filter_map(|it| it.label).collect();
        let outline = ScanOutline {
            member: version.member.clone(),
            id: version.id.to_string(),
            version: version.number,
            reference: text("reference"),
            captured: text("captured"),
            nature: facts.nature.name(),
            licence: facts.licence.name(),
            threats: facts.categories.iter().map(|it| it.name()).collect(),
            scanner: Some(Vec::from_iter(device).join(" ")).filter(|it| !it.is_empty()),
            labels: labels.into_iter().map(str::to_owned).collect(),
            review: review.state,
            agreed: facts.annotation == Annotation::Agreed,
            images: facts.images,
            cover: cover(document),
        };
        let captured_ms = outline.captured.as_deref().and_then(parse_time);
        let key = ScanKey {
            captured_ms: Reverse(captured_ms.unwrap_or(version.recorded_ms)),
            member: version.member.clone(),
            id: version.id,
        };
        let unanimous = review.objects.iter().filter(|it| it.unanimous).count() as u64;
        let agreement = review.overlap.map(|it| (review.objects.len() as u64, unanimous, it));
        let labels = label_uses(&matching, &review);
        self.records.insert((key.member.clone(), key.id));
        self.scans.insert(key.clone(), Scan { outline, labels, agreement });
        Some(key)
    }

    /// Removes a scan.
    pub fn remove(&mut self, key: &ScanKey) {
        self.scans.remove(key);
        self.records.remove(&(key.member.clone(), key.id));
    }

    /// Whether the catalogue has a record.
    pub fn has(&self, member: &str, id: RecordId) -> bool {
        self.records.contains(&(member.into(), id))
    }

    /// Returns the scans in the order of the gallery.
    pub fn scans(&self) -> impl Iterator<Item = (&ScanKey, &ScanOutline)> {
        self.scans.iter().map(|(key, scan)| (key, &scan.outline))
    }

    /// Returns up to `limit` matching scans that follow `after`.
    pub fn page(&self, filter: &ScanFilter, after: Option<&ScanKey>, limit: usize) -> ScanPage {
        let (mut page, mut last) = (ScanPage::default(), None);
        for (key, scan) in self.scans.iter().filter(|(_, it)| filter.matches(&it.outline)) {
            page.total += 1;
            if after.is_some_and(|after| key <= after) {
                continue;
            }
            if page.scans.len() < limit {
                page.scans.push(scan.outline.clone());
                last = Some(key);
            } else if let Some(last) = last.take() {
                page.next = Some(last.to_string());
            }
        }
        page
    }
}

fn cover(document: &Value) -> Option<ScanCover> {
    let images = entries(&document["images"]).filter_map(|it| {
        Some(ScanCover {
            sha256: it["sha256"].as_str()?.into(),
            format: it["format"].as_str()?.into(),
            width: it["width"].as_u64()?,
            height: it["height"].as_u64()?,
        })
    });
    images.min_by_key(|it| !it.has_preview())
}

fn label_uses(matching: &Matching<'_>, review: &ScanReview) -> Vec<(String, LabelUse)> {
    let mut uses: BTreeMap<&str, LabelUse> = BTreeMap::new();
    let consensus: BTreeSet<&str> = review.consensus.iter().map(String::as_str).collect();
    let holding = matching.annotations.iter().filter(|it| consensus.contains(it.id));
    let shown: BTreeSet<_> = holding.filter_map(|it| it.label.zip(it.image)).collect();
    for (label, _) in shown {
        uses.entry(label).or_default().images += 1;
    }
    for object in matching.objects.iter().filter(|_| matching.annotators > 1) {
        for label in BTreeSet::from_iter(matching.members(object).iter().filter_map(|it| it.label))
        {
            let counts = uses.entry(label).or_default();
            counts.objects += 1;
            counts.unanimous += u64::from(object.unanimous);
        }
    }
    uses.into_iter().map(|(label, counts)| (label.into(), counts)).collect()
}
