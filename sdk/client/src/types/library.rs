//! The X-ray library.

use serde::{Deserialize, Serialize};

use super::KeptRecord;

/// A query for scans. A scan must match every filter that is set.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ScanQuery {
    /// Owner of the scans.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Origin of the images: `real`, `staged` (the goods were arranged for the scan) or
    /// `synthetic`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nature: Option<String>,
    /// Category of a threat, or `none` for scans without threats.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub threat: Option<String>,
    /// Label of an annotation that is not rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Manufacturer and model, as in [`ScanOutline::scanner`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scanner: Option<String>,
    /// A value of [`ScanReview::state`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub review: Option<String>,
    /// Part of the reference, in upper or lower case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The `next` value from the previous page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// Size of the page, 1 to 100; default 50.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

/// A page of scans.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ScanPage {
    /// The scans, the newest capture first.
    pub scans: Vec<ScanOutline>,
    /// Number of matching scans on all pages.
    pub total: u64,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// Whether the node is still building its index, so that the result is incomplete.
    pub indexing: bool,
}

/// Summary of a scan.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ScanOutline {
    /// The owner.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// The newest version number.
    pub version: u32,
    /// The owner's reference; absent if withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Time of capture, RFC 3339; absent if withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub captured: Option<String>,
    /// Origin of the images: `real`, `staged` (the goods were arranged for the scan) or
    /// `synthetic`.
    pub nature: String,
    /// Permitted uses.
    pub licence: String,
    /// Categories of the threats that the scan shows.
    pub threats: Vec<String>,
    /// Manufacturer and model; absent if withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scanner: Option<String>,
    /// Labels of the annotations that are not rejected.
    pub labels: Vec<String>,
    /// A value of [`ScanReview::state`].
    pub review: String,
    /// Whether the ledger records that a partner agrees with the annotations.
    pub agreed: bool,
    /// Number of images (views) in the scan.
    pub images: u64,
    /// The view to show as a preview.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cover: Option<ScanCover>,
}

/// The view that represents a scan.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ScanCover {
    /// SHA-256 of the file.
    pub sha256: String,
    /// Format of the file.
    pub format: String,
    /// Width in pixels, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width: Option<u64>,
    /// Height in pixels, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height: Option<u64>,
}

/// A scan with the comparison of its annotations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScanAnswer {
    /// The newest version of the record.
    pub record: KeptRecord,
    /// The comparison.
    pub review: ScanReview,
}

/// Comparison of the annotations of a scan.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ScanReview {
    /// `none`, `proposed`, `contested`, `reviewed` or `adjudicated`.
    pub state: String,
    /// Number of annotators.
    pub annotators: u64,
    /// The mean of [`ScanObject::overlap`] for the scan's objects; absent with fewer than two
    /// annotators.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap: Option<f64>,
    /// Ids of the accepted annotations.
    pub consensus: Vec<String>,
    /// The annotations, grouped by the object that they mark.
    pub objects: Vec<ScanObject>,
    /// Whether the scan has too many overlapping shapes to compare.
    pub truncated: bool,
}

/// Annotations by different authors that mark the same object.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ScanObject {
    /// The image (view) that shows the object, as an index into the record's `images`, from 0.
    pub image: u64,
    /// Ids of the annotations, at most one for each author.
    pub annotations: Vec<String>,
    /// The agreement of the annotators' shapes, from 0 to 1: the area that two shapes share,
    /// divided by the area that they cover together (intersection over union). The value is the
    /// mean for all pairs of annotators.
    pub overlap: f64,
    /// Whether all annotators agree.
    pub unanimous: bool,
    /// Whether a majority or an adjudicator has decided.
    pub settled: bool,
    /// Id of the accepted annotation; absent if nothing is decided yet, or if the decision is that
    /// the image shows no such object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consensus: Option<String>,
}

/// Counts of the scans that a member may use.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct LibraryReport {
    /// Whether the node is still building its index, so that the result is incomplete.
    pub indexing: bool,
    /// The node's member.
    pub member: String,
    /// Threshold for [`LabelCount::gap`]. A label can be a gap only if the node's member has fewer
    /// images of it than this.
    pub few: u64,
    /// Number of scans.
    pub scans: u64,
    /// Number of images.
    pub images: u64,
    /// Counts by threat. A scan counts under each of its threats, or under `none`.
    pub threats: Vec<LibraryCount>,
    /// Counts by owner.
    pub members: Vec<LibraryCount>,
    /// Counts by scanner; the name is empty if withheld.
    pub scanners: Vec<LibraryCount>,
    /// Counts by [`ScanOutline::nature`].
    pub natures: Vec<LibraryCount>,
    /// Counts by review state.
    pub reviews: Vec<LibraryCount>,
    /// Inter-annotator agreement by owner.
    pub agreement: Vec<AnnotatorAgreement>,
    /// Counts by label.
    pub labels: Vec<LabelCount>,
    /// Counts of partners' images that the ledger lists, but that the node's member cannot use.
    pub unshared: Vec<UnsharedImages>,
}

/// Counts of a group of scans.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LibraryCount {
    /// Name of the group.
    pub name: String,
    /// Number of scans.
    pub scans: u64,
    /// Number of images.
    pub images: u64,
    /// Images of the node's member.
    pub own: u64,
    /// Real images.
    pub real: u64,
    /// Staged images.
    pub staged: u64,
    /// Synthetic images.
    pub synthetic: u64,
}

/// Inter-annotator agreement for one member's scans. Only scans with two or more annotators are
/// counted.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct AnnotatorAgreement {
    /// Owner of the scans.
    pub member: String,
    /// Number of scans.
    pub scans: u64,
    /// Annotated objects.
    pub objects: u64,
    /// Objects on which all annotators agree.
    pub unanimous: u64,
    /// The mean of [`ScanObject::overlap`] for all annotated objects, unanimous or not.
    pub overlap: f64,
}

/// Images with an accepted annotation of one label.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LabelCount {
    /// The label.
    pub label: String,
    /// Images of the node's member.
    pub own: u64,
    /// Real images of the node's member.
    pub own_real: u64,
    /// Images by partner.
    pub partners: Vec<PartnerImages>,
    /// Objects in scans with two or more annotators.
    pub objects: u64,
    /// Objects among these on which all annotators agree.
    pub unanimous: u64,
    /// Whether the member has fewer images of this label than [`LibraryReport::few`], and fewer
    /// than its partners have together.
    pub gap: bool,
}

/// A partner's images of one label.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartnerImages {
    /// The partner.
    pub member: String,
    /// Number of images.
    pub images: u64,
    /// Real images.
    pub real: u64,
}

/// Images that no agreement covers, or that have not arrived yet.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnsharedImages {
    /// The owner.
    pub member: String,
    /// Category of the threat, or `none`.
    pub threat: String,
    /// Number of images.
    pub images: u64,
}
