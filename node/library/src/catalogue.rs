//! The catalogue: an outline of each usable scan, for the gallery and the report.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
    sync::Arc,
};

use precinto_protocol::{
    hash::{Hash, sha256},
    records::{
        RecordId, Version,
        reference::{Annotation, Modality, Nature},
    },
};
use precinto_records::{Facts, parse_time};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::{
    findings::{ScanCargo, ScanResults},
    labels::{LabelTables, Labelling},
    matching::{Matching, entries},
    practice,
    proposals::split,
    report::{NO_THREAT, UNKNOWN_THREAT},
    review::{ReviewState, ScanReview},
    scores::{ScanScore, ScanScores, images_key},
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
    /// Whether a control of the cargo found something that images can show, and no person has
    /// linked or dismissed that result.
    pub open_finding: bool,
    /// Number of shapes that programs have proposed.
    pub proposals: usize,
    /// A classifier's score of the member's own scan.
    pub score: Option<ScanScore>,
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
    /// An adjudicated scan does not qualify: its adjudicator has decided that nothing is visible.
    fn has_unmarked_threat(&self) -> bool {
        self.review == ReviewState::Reviewed && self.labels.is_empty() && !self.threats.is_empty()
    }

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
    /// The scans, by default the newest capture first.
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
    /// The beginning of an HS code of the scan or of one of its control results.
    pub hs: Option<String>,
    /// Whether the scan has an open finding.
    pub open_finding: Option<bool>,
    /// Whether the scan states a threat, although its review found no object.
    pub unmarked_threat: Option<bool>,
    /// The order of the scans.
    pub order: ScanOrder,
    /// The scores for the outlines and for [`ScanOrder::Score`].
    pub scores: Arc<ScanScores>,
}

/// The order of a list of scans.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ScanOrder {
    /// The newest capture first.
    #[default]
    Captured,
    /// The highest score first, and then the scans without a score.
    Score,
    /// A draw for practice with this seed. It has only one page.
    Practice(u64),
}

impl ScanFilter {
    fn score_of(&self, key: &ScanKey, scan: &Scan) -> Option<&ScanScore> {
        self.scores.get(&key.member, key.id, &scan.images_key)
    }

    /// Returns the position of a scan in the order of the scores.
    fn key_by_score(&self, key: &ScanKey, scan: &Scan) -> ScanKey {
        let rank = self.score_of(key, scan).map_or(0, |it| (it.value * 1e6).round() as u64 + 1);
        ScanKey { rank: Reverse(rank), ..key.clone() }
    }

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
            && self.control_result.is_none_or(|it| scan.cargo.linked == Some(it))
            && self.open_finding.is_none_or(|it| it == outline.open_finding)
            && self.unmarked_threat.is_none_or(|it| it == outline.has_unmarked_threat())
            && self.hs.as_ref().is_none_or(|it| scan.hs.iter().any(|code| code.starts_with(it)))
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
    /// The time of the capture, or the score in millionths plus one.
    rank: Reverse<u64>,
    /// Owner of the record.
    pub member: String,
    /// Id of the record.
    pub id: RecordId,
}

impl fmt::Display for ScanKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.rank.0, self.id, self.member)
    }
}

impl FromStr for ScanKey {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<ScanKey, Self::Err> {
        let mut parts = text.splitn(3, '.');
        let mut read = || {
            let rank = Reverse(parts.next()?.parse().ok()?);
            Some(ScanKey { rank, id: parts.next()?.parse().ok()?, member: parts.next()?.into() })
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
    cargo: ScanCargo,
    /// The HS codes of the scan and of its control results.
    hs: BTreeSet<String>,
    images_key: String,
    /// Whether the record alone shows that the scan is clean.
    is_clean_by_record: bool,
    /// Whether the review gives a right answer for practice.
    pub(crate) has_right_answer: bool,
    /// Whether the member may practise on the scan.
    pub(crate) permits_practice: bool,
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
    /// Returns the values under which a control result finds the scan.
    fn join_keys(&self) -> impl Iterator<Item = Hash> {
        let link = self.cargo.linked.map(|id| link_key(&self.outline.member, id));
        self.cargo.tags.iter().copied().chain(link)
    }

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
    records: BTreeMap<(String, RecordId), ScanKey>,
    /// The scans by their lookup tags, and by the [`link_key`] of their control result.
    by_join_key: BTreeMap<Hash, BTreeSet<ScanKey>>,
}

fn link_key(member: &str, result: RecordId) -> Hash {
    sha256(&[member.as_bytes(), &result.0])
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
        let parts = split(document);
        let matching = Matching::from_partial_copy(&parts.answered, withheld);
        let review = ScanReview::from_matching(&parts, &matching, Some(facts));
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
            open_finding: false,
            proposals: parts.proposals.len(),
            score: None,
            scanner: Some(Vec::from_iter(device).join(" ")).filter(|it| !it.is_empty()),
            labels: labels.into_iter().map(str::to_owned).collect(),
            review: review.state,
            agreed: facts.annotation == Annotation::Agreed,
            images: facts.images,
            cover: cover(document),
        };
        let captured_ms = outline.captured.as_deref().and_then(parse_time);
        let key = ScanKey {
            rank: Reverse(captured_ms.unwrap_or(version.recorded_ms)),
            member: version.member.clone(),
            id: version.id,
        };
        let objects = matching.compared_objects().count() as u64;
        let unanimous = matching.compared_objects().filter(|it| it.unanimous).count() as u64;
        let scan = Scan {
            has_right_answer: practice::has_right_answer(&review, &outline),
            outline,
            labelling: Labelling::of(&version.member, document, filed_ms),
            cargo: ScanCargo::read(version, document, withheld),
            hs: BTreeSet::new(),
            images_key: images_key(document),
            is_clean_by_record: review.clean,
            permits_practice: false,
            labels: label_uses(&matching, &review),
            agreement: review.overlap.map(|overlap| ScanAgreement { objects, unanimous, overlap }),
            authors: review.authors,
        };
        self.records.insert((key.member.clone(), key.id), key.clone());
        for join_key in scan.join_keys() {
            self.by_join_key.entry(join_key).or_default().insert(key.clone());
        }
        self.scans.insert(key.clone(), scan);
        Some(key)
    }

    /// Removes a scan.
    pub fn remove(&mut self, key: &ScanKey) {
        self.records.remove(&(key.member.clone(), key.id));
        for join_key in self.scans.remove(key).iter().flat_map(Scan::join_keys) {
            let mut keys = self.by_join_key.remove(&join_key).unwrap_or_default();
            keys.remove(key);
            self.by_join_key.extend((!keys.is_empty()).then_some((join_key, keys)));
        }
    }

    /// Whether the catalogue has the scan with this owner and record id.
    pub fn has(&self, member: &str, id: RecordId) -> bool {
        self.key_of(member, id).is_some()
    }

    /// Returns the key of the scan with this owner and record id.
    pub fn key_of(&self, member: &str, id: RecordId) -> Option<&ScanKey> {
        self.records.get(&(member.into(), id))
    }

    /// Whether any scan can have a control result.
    pub fn has_joinable_scans(&self) -> bool {
        !self.by_join_key.is_empty()
    }

    /// Returns the scans that share a tag with a version of a control result, or are linked to it.
    pub fn scans_near(&self, result: &Version<Facts>) -> Vec<ScanKey> {
        let join_keys = result.tags.iter().copied().chain([link_key(&result.member, result.id)]);
        join_keys.filter_map(|it| self.by_join_key.get(&it)).flatten().cloned().collect()
    }

    /// Returns the facts of a scan on which its join depends.
    pub fn cargo(&self, key: &ScanKey) -> Option<&ScanCargo> {
        self.scans.get(key).map(|it| &it.cargo)
    }

    /// Stores the outcome of a scan's join.
    pub fn set_results(&mut self, key: &ScanKey, results: ScanResults) {
        let Some(scan) = self.scans.get_mut(key) else { return };
        scan.outline.open_finding = results.is_open;
        scan.outline.clean = scan.is_clean_by_record && !results.is_open;
        scan.hs = results.hs;
    }

    /// Stores whether the member may practise on a scan.
    pub fn permit_practice(&mut self, key: &ScanKey, is_permitted: bool) {
        if let Some(scan) = self.scans.get_mut(key) {
            scan.permits_practice = is_permitted;
        }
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
        let mut matches =
            Vec::from_iter(self.scans.iter().filter(|(_, it)| filter.matches(it, tables)));
        let position = |(key, scan): &(&ScanKey, &Scan)| match filter.order {
            ScanOrder::Score => filter.key_by_score(key, scan),
            _ => ScanKey::clone(key),
        };
        let mut total = matches.len();
        match filter.order {
            ScanOrder::Captured => {}
            ScanOrder::Score => matches.sort_by_cached_key(position),
            ScanOrder::Practice(seed) => (matches, total) = practice::draw(matches, seed, limit),
        }
        let start = after.map_or(0, |after| matches.partition_point(|it| position(it) <= *after));
        let (listed, rest) = matches[start..].split_at(limit.min(matches.len() - start));
        let outline = |(key, scan): &(&ScanKey, &Scan)| ScanOutline {
            score: filter.score_of(key, scan).cloned(),
            ..scan.outline_with_classes(tables)
        };
        ScanPage {
            scans: listed.iter().map(outline).collect(),
            total: total as u64,
            next: listed.last().filter(|_| !rest.is_empty()).map(|it| position(it).to_string()),
            indexing: false,
        }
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
