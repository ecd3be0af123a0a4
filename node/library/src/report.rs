//! The library report: counts of images, agreement between annotators, and gaps (labels of which
//! this member has few images, and its partners have more).

use std::collections::BTreeMap;

use precinto_protocol::records::reference::Nature;
use serde::Serialize;
use utoipa::ToSchema;

use crate::{
    catalogue::{Catalogue, ScanOutline},
    labels::LabelTables,
};

/// The name under which clean scans are counted and filtered.
pub(crate) const NO_THREAT: &str = "none";

/// The name for the scans that list no irregularity, and are not known to be clean.
pub(crate) const UNKNOWN_THREAT: &str = "unknown";

/// Returns the threat names under which a scan is counted when only its public categories are
/// known.
pub fn threats(categories: impl IntoIterator<Item = &'static str>) -> Vec<&'static str> {
    Some(Vec::from_iter(categories)).filter(|it| !it.is_empty()).unwrap_or_else(|| vec![NO_THREAT])
}

/// The counts of scans and images that share a value, such as the same owner or scanner.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct LibraryCount {
    /// The value, such as a member's id. Empty for scanners whose name is withheld.
    pub name: String,
    /// Number of scans.
    pub scans: u64,
    /// Number of images.
    pub images: u64,
    /// Number of images that this node's member owns.
    pub own: u64,
    /// Number of real images.
    pub real: u64,
    /// Number of staged images.
    pub staged: u64,
    /// Number of synthetic images.
    pub synthetic: u64,
}

/// The agreement between one member's annotators.
#[derive(Clone, PartialEq, Debug, Default, Serialize, ToSchema)]
pub struct AnnotatorAgreement {
    /// Id of the member.
    pub member: String,
    /// Number of scans with two or more annotators.
    pub scans: u64,
    /// Number of objects in these scans.
    pub objects: u64,
    /// Number of objects to which all annotators gave the same label.
    pub unanimous: u64,
    /// Mean IoU of the objects.
    pub overlap: f64,
}

/// A partner's images of one label.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct PartnerImages {
    /// Id of the partner.
    pub member: String,
    /// Number of images.
    pub images: u64,
    /// Number of real images.
    pub real: u64,
}

/// The images that have a consensus annotation of one label.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct LabelCount {
    /// The label, named as in a scan's outline.
    pub label: String,
    /// The description in the label's table.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Number of images that this node's member owns.
    pub own: u64,
    /// Number of real images that this node's member owns.
    pub own_real: u64,
    /// The partners that have such images, sorted by id.
    pub partners: Vec<PartnerImages>,
    /// Number of objects to which at least one of several annotators gave the label.
    pub objects: u64,
    /// Number of these objects to which all annotators gave the label.
    pub unanimous: u64,
    /// Whether `own` is below `few`, and the partners together have more images than `own`.
    pub gap: bool,
}

/// Images that are on the ledger, but that this node's member cannot use: no agreement covers them,
/// or their records have not arrived.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct UnsharedImages {
    /// Id of the owner.
    pub member: String,
    /// Category of an irregularity, or `none` if the ledger lists no category.
    pub threat: &'static str,
    /// Number of images.
    pub images: u64,
}

/// The counts of the scans that a member may use. Counts by threat, owner, scanner, nature and
/// review state are sorted by number of images, highest first.
#[derive(Clone, PartialEq, Debug, Default, Serialize, ToSchema)]
pub struct LibraryReport {
    /// Whether the node is still building its catalogue. Repeat the request for a complete result.
    pub indexing: bool,
    /// Id of this node's member.
    pub member: String,
    /// The threshold for gaps, as a number of images. A label can be a gap only if this member owns
    /// fewer than `few` images with that label.
    pub few: u64,
    /// Number of scans.
    pub scans: u64,
    /// Number of images.
    pub images: u64,
    /// Counts by category of irregularity. A scan counts under each of its categories, or under
    /// `none` if it is known to be clean, or else under `unknown`.
    pub threats: Vec<LibraryCount>,
    /// Counts by owner.
    pub members: Vec<LibraryCount>,
    /// Counts by maker and model of the scanner.
    pub scanners: Vec<LibraryCount>,
    /// Counts by nature.
    pub natures: Vec<LibraryCount>,
    /// Counts by review state.
    pub reviews: Vec<LibraryCount>,
    /// Agreement between annotators, by owner.
    pub agreement: Vec<AnnotatorAgreement>,
    /// Counts by label, sorted by label.
    pub labels: Vec<LabelCount>,
    /// Partners' images that this member cannot use, from the public facts on the ledger.
    pub unshared: Vec<UnsharedImages>,
}

impl Catalogue {
    /// Counts the scans from the view of `member`. The caller adds `indexing` and `unshared`.
    pub fn report(&self, tables: &LabelTables, member: &str, gap_threshold: u64) -> LibraryReport {
        let members = self.count_by(member, |it| vec![&it.member]);
        LibraryReport {
            member: member.into(),
            few: gap_threshold,
            scans: self.scans.len() as u64,
            images: members.iter().map(|it| it.images).sum(),
            threats: self.count_by(member, |it| it.threat_names()),
            members,
            scanners: self.count_by(member, |it| vec![it.scanner.as_deref().unwrap_or_default()]),
            natures: self.count_by(member, |it| vec![it.nature]),
            reviews: self.count_by(member, |it| vec![it.review.name()]),
            agreement: self.agreement(),
            labels: self.labels(tables, member, gap_threshold),
            ..LibraryReport::default()
        }
    }

    /// Counts each scan under every name that `names` returns for it.
    fn count_by(&self, member: &str, names: fn(&ScanOutline) -> Vec<&str>) -> Vec<LibraryCount> {
        let mut counts: BTreeMap<&str, LibraryCount> = BTreeMap::new();
        for scan in self.scans.values().map(|it| &it.outline) {
            let images_if = |condition: bool| if condition { scan.images.into() } else { 0u64 };
            for name in names(scan) {
                let count = counts.entry(name).or_default();
                count.scans += 1;
                count.images += u64::from(scan.images);
                count.own += images_if(scan.member == member);
                count.real += images_if(scan.nature == Nature::Real.name());
                count.staged += images_if(scan.nature == Nature::Staged.name());
                count.synthetic += images_if(scan.nature == Nature::Synthetic.name());
            }
        }
        let counts_with_names =
            counts.into_iter().map(|(name, it)| LibraryCount { name: name.into(), ..it });
        let mut counts = Vec::from_iter(counts_with_names);
        counts.sort_by_key(|it| std::cmp::Reverse(it.images));
        counts
    }

    fn agreement(&self) -> Vec<AnnotatorAgreement> {
        let mut sums: BTreeMap<&str, AnnotatorAgreement> = BTreeMap::new();
        for scan in self.scans.values() {
            let Some(agreement) = scan.agreement else { continue };
            let sum = sums.entry(&scan.outline.member).or_default();
            sum.scans += 1;
            sum.objects += agreement.objects;
            sum.unanimous += agreement.unanimous;
            sum.overlap += agreement.overlap * agreement.objects as f64;
        }
        let mean = |(member, sum): (&str, AnnotatorAgreement)| AnnotatorAgreement {
            member: member.into(),
            overlap: sum.overlap / sum.objects as f64,
            ..sum
        };
        sums.into_iter().map(mean).collect()
    }

    fn labels(&self, tables: &LabelTables, member: &str, gap_threshold: u64) -> Vec<LabelCount> {
        /// Maps each owner to its total number of images and its number of real images.
        type ByOwner<'a> = BTreeMap<&'a str, (u64, u64)>;
        let mut labels: BTreeMap<String, (LabelCount, ByOwner<'_>)> = BTreeMap::new();
        for scan in self.scans.values() {
            for (label, usage) in &scan.labels {
                let (count, owners) =
                    labels.entry(tables.class_name(&scan.labelling, label)).or_default();
                if count.description.is_none() {
                    count.description =
                        tables.description(&scan.labelling, label).map(str::to_owned);
                }
                count.objects += usage.objects;
                count.unanimous += usage.unanimous;
                let (images, real) = owners.entry(&scan.outline.member).or_default();
                *images += usage.images;
                *real += if scan.outline.nature == Nature::Real.name() { usage.images } else { 0 };
            }
        }
        let row = |(label, (count, mut owners)): (String, (LabelCount, ByOwner<'_>))| {
            let (own, own_real) = owners.remove(member).unwrap_or_default();
            let partners: Vec<_> = (owners.into_iter().filter(|(_, (images, _))| *images > 0))
                .map(|(member, (images, real))| PartnerImages {
                    member: member.into(),
                    images,
                    real,
                })
                .collect();
            let gap = own < gap_threshold && partners.iter().map(|it| it.images).sum::<u64>() > own;
            LabelCount { label, own, own_real, partners, gap, ..count }
        };
        labels.into_iter().map(row).collect()
    }
}
