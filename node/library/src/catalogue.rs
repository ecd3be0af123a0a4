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
    labels::{LabelTables, Labelling},
    matching::{Matching, entries},
    report::{NO_THREAT, UNKNOWN_THREAT},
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
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ScanOutline {
    /// Id of the member that owns the record.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// Number of the newest version.
    pub version: u32,
    /// The owner's reference.
    pub reference: Option<String>,
    /// Original name of the image's file. Only the owner has it.
    pub file_name: Option<String>,
    /// Time of the capture (RFC 3339).
    pub captured: Option<String>,
    /// Origin of the images: `real`, `staged` or `synthetic`.
    pub nature: &'static str,
    /// Permitted use: `open`, `research`, `customs` or `agreement`.
    pub licence: &'static str,
    /// Categories of the irregularities, such as `narcotics`.
    pub threats: Vec<&'static str>,
    /// Whether the scan is known to show no threat. If this is `false` and `threats` is empty, the
    /// scan's content is unknown.
    pub clean: bool,
    /// Maker and model of the scanner.
    pub scanner: Option<String>,
    /// Labels of the annotations that were not rejected. If the member's own table lacks a code or
    /// defines it differently, the source table is appended: `T1 (pe-sunat/cargo-labels 1)`.
    pub labels: Vec<String>,
    /// Progress of the annotation.
    pub review: ReviewState,
    /// Whether an annotator of another member has agreed with the annotations.
    pub agreed: bool,
    /// Number of images.
    pub images: u16,
    /// The first image that has a preview, or else the first image.
    pub cover: Option<ScanCover>,
}

impl ScanOutline {
    /// Returns the scan's threat categories for counting and filtering. A scan without any gets
    /// `none` if it is clean, and `unknown` otherwise.
    pub(crate) fn threat_names(&self) -> Vec<&'static str> {
        match self.threats[..] {
            [] if self.clean => vec![NO_THREAT],
            [] => vec![UNKNOWN_THREAT],
            _ => self.threats.clone(),
        }
    }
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
    /// Category of an irregularity, `none` or `unknown`.
    pub threat: Option<String>,
    /// Label of an annotation that was not rejected.
    pub label: Option<String>,
    /// Maker and model of the scanner; empty for scans that do not name one.
    pub scanner: Option<String>,
    /// Progress of the annotation.
    pub review: Option<ReviewState>,
    /// A part of the reference or of the original file name, in any letter case.
    pub reference: Option<String>,
    /// The pseudonym of an annotator, and whether that person must have annotated the scan (`true`)
    /// or must not (`false`).
    pub annotated_by: Option<(String, bool)>,
    /// Id of the linked control result.
    pub control_result: Option<RecordId>,
}

impl ScanFilter {
    fn matches(&self, scan: &Scan, tables: &LabelTables) -> bool {
        let outline = &scan.outline;
        let has_label = |text: &String| {
            outline.labels.iter().any(|it| tables.matches(text, &scan.labelling, it))
        };
        let has_reference = |part: &String| {
            let part = part.to_lowercase();
            let mut names = outline.reference.iter().chain(&outline.file_name);
            part.is_empty() || names.any(|it| it.to_lowercase().contains(&part))
        };
        let scanner = outline.scanner.as_deref().unwrap_or_default();
        self.member.as_ref().is_none_or(|it| *it == outline.member)
            && self.nature.is_none_or(|it| it.name() == outline.nature)
            && self.review.is_none_or(|it| it == outline.review)
            && self.control_result.is_none_or(|it| scan.control_result == Some(it))
            && self.annotated_by.as_ref().is_none_or(|(annotator, must_have_annotated)| {
                scan.authors.contains(annotator) == *must_have_annotated
            })
            && self.threat.as_deref().is_none_or(|it| outline.threat_names().contains(&it))
            && self.label.as_ref().is_none_or(has_label)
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
    /// Objects that got this label from at least one annotator, in a scan with several annotators.
    pub(crate) objects: u64,
    /// The number of `objects` to which all annotators gave the label.
    pub(crate) unanimous: u64,
}

/// A scan in the catalogue.
pub(crate) struct Scan {
    /// The outline, with bare label codes. Users see a label's *class name* instead: the code,
    /// followed by a table's name if the code alone is ambiguous. Class names are computed on
    /// demand, because publishing a table can change them.
    pub(crate) outline: ScanOutline,
    pub(crate) labelling: Labelling,
    /// Pseudonyms of the annotators.
    authors: Vec<String>,
    control_result: Option<RecordId>,
    pub(crate) labels: Vec<(String, LabelUse)>,
    /// The agreement between annotators; `None` unless there are several.
    pub(crate) agreement: Option<ScanAgreement>,
}

/// The agreement between the annotators of one scan.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScanAgreement {
    pub(crate) objects: u64,
    /// Number of objects to which all annotators gave the same label.
    pub(crate) unanimous: u64,
    /// Mean overlap (IoU) of the objects.
    pub(crate) overlap: f64,
}

impl Scan {
    /// Returns the outline, with each label code replaced by its class name.
    fn outline_with_classes(&self, tables: &LabelTables) -> ScanOutline {
        let labels = self.outline.labels.iter().map(|it| tables.class_name(&self.labelling, it));
        ScanOutline { labels: labels.collect(), ..self.outline.clone() }
    }
}

/// The scans that a member may use.
#[derive(Default)]
pub struct Catalogue {
    pub(crate) scans: BTreeMap<ScanKey, Scan>,
    records: BTreeSet<(String, RecordId)>,
}

impl Catalogue {
    /// Adds a record and returns its key, or `None` if the record is not a scan. `filed_ms` is the
    /// time of filing. `withheld` lists the fields that the owner omitted from `document`.
    pub fn add(
        &mut self,
        version: &Version<Facts>,
        document: &Value,
        withheld: &[String],
        filed_ms: u64,
    ) -> Option<ScanKey> {
        let Facts::Reference(facts) = &version.facts else { return None };
        if facts.modality != Modality::XRay {
            return None;
        }
        let matching = Matching::from_partial_copy(document, withheld);
        let review = ScanReview::from_matching(document, &matching, Some(facts));
        let text = |name: &str| document[name].as_str().map(str::to_owned);
        let device = ["maker", "model"].iter().filter_map(|it| document["device"][it].as_str());
        let unrejected = matching.annotations.iter().filter(|it| it.review != Some("rejected"));
        let labels: BTreeSet<&str> = unrejected.filter_map(|it| it.label).collect();
        let outline = ScanOutline {
            member: version.member.clone(),
            id: version.id.to_string(),
            version: version.number,
            reference: text("reference"),
            file_name: text("file_name"),
            captured: text("captured"),
            nature: facts.nature.name(),
            licence: facts.licence.name(),
            threats: facts.categories.iter().map(|it| it.name()).collect(),
            clean: review.clean,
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
        let objects = matching.compared_objects().count() as u64;
        let unanimous = matching.compared_objects().filter(|it| it.unanimous).count() as u64;
        let scan = Scan {
            outline,
            labelling: Labelling::of(&version.member, document, filed_ms),
            control_result: text("control_result").and_then(|it| it.parse().ok()),
            labels: label_uses(&matching, &review),
            agreement: review.overlap.map(|overlap| ScanAgreement { objects, unanimous, overlap }),
            authors: review.authors,
        };
        self.records.insert((key.member.clone(), key.id));
        self.scans.insert(key.clone(), scan);
        Some(key)
    }

    /// Removes a scan.
    pub fn remove(&mut self, key: &ScanKey) {
        self.scans.remove(key);
        self.records.remove(&(key.member.clone(), key.id));
    }

    /// Whether the catalogue has the scan with this owner and record id.
    pub fn has(&self, member: &str, id: RecordId) -> bool {
        self.records.contains(&(member.into(), id))
    }

    /// Returns the scans in the order of the gallery.
    pub fn scans(&self) -> impl Iterator<Item = (&ScanKey, &ScanOutline)> {
        self.scans.iter().map(|(key, scan)| (key, &scan.outline))
    }

    /// Returns up to `limit` matching scans, starting after the cursor `after`.
    pub fn page(
        &self,
        tables: &LabelTables,
        filter: &ScanFilter,
        after: Option<&ScanKey>,
        limit: usize,
    ) -> ScanPage {
        let mut page = ScanPage::default();
        let mut last = None;
        for (key, scan) in self.scans.iter().filter(|(_, it)| filter.matches(it, tables)) {
            page.total += 1;
            if after.is_some_and(|after| key <= after) {
                continue;
            }
            if page.scans.len() < limit {
                page.scans.push(scan.outline_with_classes(tables));
                last = Some(key);
            } else if let Some(last) = last.take() {
                page.next = Some(last.to_string());
            }
        }
        page
    }
}

/// Returns the first image that has a preview, or else the first image.
fn cover(document: &Value) -> Option<ScanCover> {
    let images = entries(&document["images"]).filter_map(|image| {
        Some(ScanCover {
            sha256: image["sha256"].as_str()?.into(),
            format: image["format"].as_str()?.into(),
            width: image["width"].as_u64()?,
            height: image["height"].as_u64()?,
        })
    });
    images.min_by_key(|it| !it.has_preview())
}

fn label_uses(matching: &Matching<'_>, review: &ScanReview) -> Vec<(String, LabelUse)> {
    let mut uses: BTreeMap<&str, LabelUse> = BTreeMap::new();
    let consensus: BTreeSet<&str> = review.consensus.iter().map(String::as_str).collect();
    let accepted_annotations = matching.annotations.iter().filter(|it| consensus.contains(it.id));
    let labelled_images: BTreeSet<_> =
        accepted_annotations.filter_map(|it| it.label.zip(it.image)).collect();
    for (label, _) in labelled_images {
        uses.entry(label).or_default().images += 1;
    }
    for object in matching.compared_objects() {
        // A final annotation is the adjudicator's, and does not count as a vote.
        let votes = matching.annotations_of(object).into_iter().filter(|it| !it.is_final);
        for label in BTreeSet::from_iter(votes.filter_map(|it| it.label)) {
            let counts = uses.entry(label).or_default();
            counts.objects += 1;
            counts.unanimous += u64::from(object.unanimous);
        }
    }
    uses.into_iter().map(|(label, counts)| (label.into(), counts)).collect()
}
