//! A record's public facts, which identify nobody, and the identifiers from which the owner's node
//! derives lookup tags.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::Scheme,
    hash::Hash,
    identity::MemberId,
    records::{
        Annotation, Category, ConsignmentScheme, ControlFacts, DocumentFacts, Finding, Licence,
        MAX_TAGS, Modality, RecordId, ReferenceFacts, TableFacts,
    },
};
use serde_json::Value;

use crate::{Record, RecordType, json_node::JsonNode, tables::CATEGORIES};

/// Maps an EU control result code to the finding that training uses. Returns `None` for an unknown
/// code.
pub fn finding(result: &str) -> Option<Finding> {
    Some(match result {
        "A1" => Finding::Conforming,
        "A4" => Finding::Minor,
        "A5" | "B1" | "B3" => Finding::Discrepancy,
        // B2 counts as not verified, because it concerns the customs office and not the goods.
        "A2" | "A3" | "B2" | "C1" => Finding::NotVerified,
        _ => return None,
    })
}

impl Record {
    /// Returns the public facts of a control result, or `None` for other record types.
    pub fn control_facts(&self) -> Option<ControlFacts> {
        let record = self.root_if_type_is(RecordType::ControlResult)?;
        let types = record.entries("irregularities").filter_map(|it| it.text("type"));
        Some(ControlFacts {
            // The local month of the control, which may differ from the month in UTC.
            month: record.text("controlled")?.get(..7)?.parse().ok()?,
            finding: finding(record.text("result")?)?,
            chapter: chapter(&record),
            categories: categories(types),
        })
    }

    /// Returns the public facts of reference data, as the contract method `notarize` takes them, or
    /// `None` for other record types.
    pub fn reference_facts(&self) -> Option<ReferenceFacts> {
        let record = self.root_if_type_is(RecordType::ReferenceData)?;
        let images = record.entries("images").count();
        let goods = record.field("goods")?;
        let irregularities = goods.entries("irregularities");
        Some(ReferenceFacts {
            modality: if images > 0 { Modality::XRay } else { Modality::Spectrum },
            nature: record.text("nature")?.parse().ok()?,
            images: (images + record.entries("spectra").count()).try_into().ok()?,
            categories: categories(irregularities.filter_map(|it| it.value.as_str())),
            annotation: annotation(&record),
            licence: record.field("licence")?.text("use")?.parse::<Licence>().ok()?,
        })
    }

    /// Returns the public facts of a `document` record, or `None` for other record types.
    pub fn document_facts(&self) -> Option<DocumentFacts> {
        let record = self.root_if_type_is(RecordType::Document)?;
        Some(DocumentFacts { kind: record.text("kind")?.parse().ok()? })
    }

    /// Returns the public facts of a reference table, or `None` for other record types.
    pub fn table_facts(&self) -> Option<TableFacts> {
        let record = self.root_if_type_is(RecordType::ReferenceTable)?;
        Some(TableFacts { kind: record.text("kind")?.parse().ok()? })
    }

    /// Returns the normalized identifiers of the consignment, for lookup tags: sorted, unique, at
    /// most [`precinto_protocol::records::MAX_TAGS`]. Operators' identifiers are excluded, because
    /// a tag would reveal to all members which operator a finding concerns.
    pub fn identifiers(&self) -> Vec<(ConsignmentScheme, String)> {
        let identifier = |node: JsonNode<'_>| {
            let scheme: ConsignmentScheme = node.text("scheme")?.parse().ok()?;
            Some((scheme, scheme.normalize(node.text("value")?).ok()?))
        };
        let unique: BTreeSet<_> =
            self.root().entries("identifiers").filter_map(identifier).collect();
        unique.into_iter().collect()
    }

    /// Returns the SHA-256 of each file that the record refers to, without duplicates: images,
    /// spectra, photos, the described file and the manifest.
    pub fn file_digests(&self) -> Vec<Hash> {
        let record = self.root();
        let files = record.entries("images").chain(record.entries("spectra"));
        let files = files.chain(record.entries("photos"));
        let files = files.chain(record.field("file")).chain(record.field("manifest"));
        let digest = |file: JsonNode<'_>| file.text("sha256")?.parse().ok();
        files.filter_map(digest).collect::<BTreeSet<Hash>>().into_iter().collect()
    }

    /// Returns the operator's normalized identifiers from an `aeo` record, limited to the first
    /// [`precinto_protocol::records::MAX_TAGS`]. The list is empty for other record types.
    pub fn operator_identifiers_for_tags(&self) -> Vec<(Scheme, String)> {
        self.operator_identifiers().into_iter().take(MAX_TAGS).collect()
    }

    /// Returns all normalized identifiers in an `aeo` record, and none for other records.
    pub fn operator_identifiers(&self) -> Vec<(Scheme, String)> {
        self.operators_in(RecordType::Aeo, "identifiers")
    }

    /// Returns the normalized identifiers of the operators in a control result. They never become
    /// lookup tags.
    pub(crate) fn controlled_operators(&self) -> Vec<(Scheme, String)> {
        self.operators_in(RecordType::ControlResult, "operators")
    }

    fn operators_in(&self, record_type: RecordType, list: &str) -> Vec<(Scheme, String)> {
        let Some(record) = self.root_if_type_is(record_type) else { return Vec::new() };
        let identifier = |node: JsonNode<'_>| {
            let scheme: Scheme = node.text("scheme")?.parse().ok()?;
            Some((scheme, scheme.normalize_stored(node.text("value")?).ok()?))
        };
        record.entries(list).filter_map(identifier).collect()
    }

    fn root_if_type_is(&self, record_type: RecordType) -> Option<JsonNode<'_>> {
        (self.schema().record_type == record_type).then(|| self.root())
    }
}

/// Returns the owner and the id of the result that prompted a control.
pub fn prompted_by(document: &Value) -> Option<(MemberId, RecordId)> {
    let link = &document["prompted_by"];
    Some((link["member"].as_str()?.into(), link["id"].as_str()?.parse().ok()?))
}

/// Returns the HS chapter that all lines share, or 0 if there is no single chapter.
fn chapter(record: &JsonNode<'_>) -> u8 {
    let chapters: BTreeSet<&str> =
        record.entries("lines").filter_map(|line| line.text("hs")?.get(..2)).collect();
    let sole_chapter = chapters.first().filter(|_| chapters.len() == 1);
    sole_chapter.and_then(|chapter| chapter.parse().ok()).unwrap_or(0)
}

/// Returns the category of a type of irregularity.
pub fn category_of(irregularity: &str) -> Option<Category> {
    CATEGORIES.get(irregularity).copied()
}

fn categories<'r>(types: impl Iterator<Item = &'r str>) -> Vec<Category> {
    let unique: BTreeSet<Category> = types.filter_map(category_of).collect();
    unique.into_iter().collect()
}

/// Returns the annotation level of a record. The level is never `Annotation::Agreed`, which a
/// record reaches only when another member confirms the annotations on the ledger.
fn annotation(record: &JsonNode<'_>) -> Annotation {
    let mut reviews = record.entries("annotations").filter_map(|it| it.text("review")).peekable();
    if reviews.peek().is_none() {
        return Annotation::None;
    }
    let all_reviewed = reviews.all(|review| review != "proposed");
    if all_reviewed { Annotation::Reviewed } else { Annotation::Proposed }
}
