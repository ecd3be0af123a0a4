//! The fields of a record that an agreement shares.
//!
//! An agreement lists the fields that it withholds, so it would share a field that a later schema
//! adds, although its signers never saw that field. Such an *added field* is therefore withheld
//! until the parties accept it. [`effective_share`] applies that rule to one agreement, and
//! [`combine`] to several agreements that cover the same record.

use std::borrow::Cow;

use precinto_protocol::agreements::{Share, annex::Clause};

use crate::{
    RecordType::{self, ControlResult, ReferenceData},
    Schema,
};

/// The way in which the parties accept an added field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acceptance {
    /// The share has [`Share::WITH_PHOTOS`]. Release 0.6.0 knows no other way to accept photos, so
    /// no clause implies them.
    PhotoMarker,
    /// The annex names a schema that has the field. The field stays withheld if the agreement
    /// withholds any part of the older field `like`, whose kind of information it has.
    Annex {
        /// The name of that older field.
        like: &'static str,
    },
}

/// A top-level field that a later version of a schema added.
#[derive(Clone, Copy, Debug)]
pub struct AddedField {
    /// The type of record.
    pub record_type: RecordType,
    /// The first version of the schema that has the field.
    pub version: u32,
    /// The field's name.
    pub name: &'static str,
    /// The way in which the parties accept the field.
    pub acceptance: Acceptance,
}

const fn annexed(
    (record_type, version): (RecordType, u32),
    name: &'static str,
    like: &'static str,
) -> AddedField {
    AddedField { record_type, version, name, acceptance: Acceptance::Annex { like } }
}

/// The photos, and the fields that a schema has gained since release 0.6.0. A test compares this
/// table with the schemas. A scan's `open_finding` and `dismissed_findings` need no acceptance: a
/// partner must have them to train correctly, and they follow from public facts.
pub const ADDED_FIELDS: [AddedField; 10] = [
    AddedField {
        record_type: ControlResult,
        version: 2,
        name: "photos",
        acceptance: Acceptance::PhotoMarker,
    },
    annexed((ControlResult, 3), "vehicles", "identifiers"),
    annexed((ControlResult, 3), "vessels", "identifiers"),
    annexed((ControlResult, 3), "seal_numbers", "identifiers"),
    annexed((ControlResult, 3), "transport_documents", "identifiers"),
    annexed((ControlResult, 3), "named_operators", "operators"),
    annexed((ReferenceData, 4), "vehicles", "identifiers"),
    annexed((ReferenceData, 4), "vessels", "identifiers"),
    annexed((ReferenceData, 4), "seal_numbers", "identifiers"),
    annexed((ReferenceData, 4), "transport_documents", "identifiers"),
];

fn added_fields(record_type: RecordType) -> impl Iterator<Item = &'static AddedField> + Clone {
    ADDED_FIELDS.iter().filter(move |it| it.record_type == record_type)
}

/// Splits a JSON pointer into its top-level field and the rest.
fn split(pointer: &str) -> (&str, &str) {
    let path = pointer.strip_prefix('/').unwrap_or(pointer);
    path.split_at(path.find('/').unwrap_or(path.len()))
}

/// Returns the withheld parts of a top-level field, as pointers from that field. An empty pointer
/// stands for the whole field.
fn withheld_parts<'a>(share: &'a Share, name: &'a str) -> impl Iterator<Item = &'a str> {
    let parts = share.withheld.iter().map(|it| split(it));
    parts.filter(move |(field, _)| [name, "*"].contains(field)).map(|(_, rest)| rest)
}

/// Whether a JSON pointer refers to an added field, or to a part of one.
pub fn is_added_field(record_type: RecordType, pointer: &str) -> bool {
    added_fields(record_type).any(|it| it.name == split(pointer).0)
}

/// Whether a document has the top-level field to which a JSON pointer refers, or in which it lies.
pub fn has_field_of(document: &serde_json::Value, pointer: &str) -> bool {
    document.get(split(pointer).0).is_some()
}

/// Returns the names of a schema's fields that only an annex can accept.
pub fn annexed_fields(schema: &Schema) -> impl Iterator<Item = &'static str> + use<> {
    let version = schema.version;
    let fields = added_fields(schema.record_type).filter(move |it| it.version <= version);
    fields.filter(|it| it.acceptance != Acceptance::PhotoMarker).map(|it| it.name)
}

/// Returns the newest version of a record type's schema that an annex accepts, or 0 if there is
/// none. The version may be newer than this release, if a sibling has signed the annex.
pub fn accepted_version(annex: &[Clause], record_type: RecordType) -> u32 {
    let version = |clause: &Clause| {
        let (name, version) = clause.schema_name()?.split_once('/')?;
        version.parse().ok().filter(|_| name == record_type.name())
    };
    annex.iter().filter_map(version).max().unwrap_or(0)
}

/// Returns the terms that apply to a record under version `schema_version` of its schema. The
/// result withholds the fields that `share` lists, and the added fields that are not accepted.
pub fn effective_share(share: &Share, annex: &[Clause], schema_version: u32) -> Share {
    let mut effective = share.clone();
    let accepts_photos = effective.take_photos();
    let accepted_version = accepted_version(annex, share.record_type);
    for field in added_fields(share.record_type).filter(|it| it.version <= schema_version) {
        let is_accepted = match field.acceptance {
            Acceptance::PhotoMarker => accepts_photos,
            Acceptance::Annex { like } => {
                field.version <= accepted_version && withheld_parts(share, like).next().is_none()
            }
        };
        let pointer = format!("/{}", field.name);
        if !is_accepted && !effective.withholds(&pointer) {
            effective.withheld.push(pointer);
        }
    }
    effective
}

/// Counts the withheld fields of an [`effective_share`], apart from added fields. Otherwise an
/// agreement could win by its annex, although it withholds more of the other fields.
pub fn withheld_count(share: &Share) -> usize {
    share.withheld.iter().filter(|it| !is_added_field(share.record_type, it)).count()
}

/// Returns the fields that an [`effective_share`] withholds, although a camera writes their values
/// into the photos that it shares.
pub fn shown_by_photos(share: &Share) -> Vec<&'static str> {
    let shares_files = share.record_type == ControlResult && !share.withholds("/photos/0/sha256");
    let fields = ["/place", "/office", "/controlled", "/author/pseudonym"].into_iter();
    fields.filter(|it| shares_files && share.withholds(it)).collect()
}

/// Whether the share `wide` covers every chapter and category that `narrow` covers.
pub fn includes_scope(wide: &Share, narrow: &Share) -> bool {
    fn includes<T: PartialEq>(wide: &[T], narrow: &[T]) -> bool {
        wide.is_empty() || (!narrow.is_empty() && narrow.iter().all(|it| wide.contains(it)))
    }
    includes(&wide.chapters, &narrow.chapters) && includes(&wide.categories, &narrow.categories)
}

/// The terms of several agreements that cover one record.
pub struct Combination<'a> {
    /// The position of the share that applies.
    pub position: usize,
    /// That share, with the added fields of the others.
    pub share: Cow<'a, Share>,
    /// The positions of the shares that have contributed an added field.
    pub contributors: Vec<usize>,
}

/// Combines the [`effective_share`]s of the agreements that cover a record, if there are any.
///
/// The share with the lowest [`withheld_count`] applies, and the first wins a tie. Each added field
/// is shared if any of the shares has it, on the terms of the share that withholds the least of it.
pub fn combine<'a>(shares: impl Iterator<Item = &'a Share> + Clone) -> Option<Combination<'a>> {
    let (position, chosen) = shares.clone().enumerate().min_by_key(|(_, it)| withheld_count(it))?;
    let mut combined = Cow::Borrowed(chosen);
    let mut contributors = Vec::new();
    for &AddedField { name, .. } in added_fields(chosen.record_type) {
        let restriction = |share: &&Share| {
            (withheld_parts(share, name).any(str::is_empty), withheld_parts(share, name).count())
        };
        let (contributor, widest) =
            shares.clone().enumerate().min_by_key(|(_, it)| restriction(it))?;
        let (is_withheld, _) = restriction(&widest);
        if !is_withheld && restriction(&widest) < restriction(&chosen) {
            contributors.push(contributor);
            let withheld = &mut combined.to_mut().withheld;
            withheld.retain(|it| split(it).0 != name);
            withheld.extend(withheld_parts(widest, name).map(|rest| format!("/{name}{rest}")));
        }
    }
    Some(Combination { position, share: combined, contributors })
}
