//! Finds conflicting documents: different documents with the same reference in one file or request.

use std::collections::BTreeMap;

use precinto_protocol::hash::{Hash, sha256};
use precinto_records::{RecordType, with_normalized_number};
use serde_json::Value;

use super::{layout::key_field_of, spellings::without_zero_fractions};

/// The advice for conflicting documents. Their references may look different.
pub const CONFLICT_ADVICE: &str =
    "keep only one, or change a reference: 12 and 12.0 count as the same";

/// A document's hashes and position. Sorting makes documents with the same reference adjacent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct HashedDocument<Position> {
    reference_hash: Hash,
    content_hash: Hash,
    position: Position,
}

/// Maps the position of each conflicting JSON document to the position of one document that it
/// conflicts with.
///
/// If two conflicting documents were filed, chance would decide which becomes the newest version.
/// The node runs this check on the documents of one request, and a client runs it on a whole file.
pub fn find_conflicts<'a, Position: Copy + Ord>(
    record_type: RecordType,
    documents: impl Iterator<Item = (Position, &'a str)>,
) -> BTreeMap<Position, Position> {
    let reference_pointer = format!("/{}", key_field_of(record_type));
    let hash_document = |(position, text): (Position, &str)| {
        let document: Value = match record_type {
            RecordType::Aeo => serde_json::from_str(&with_normalized_number(text)).ok()?,
            _ => serde_json::from_str(text).ok()?,
        };
        let reference = without_zero_fractions(document.pointer(&reference_pointer)?.as_str()?);
        Some(HashedDocument {
            reference_hash: sha256(&[reference.as_bytes()]),
            content_hash: sha256(&[document.to_string().as_bytes()]),
            position,
        })
    };
    let mut hashed_documents: Vec<_> = documents.filter_map(hash_document).collect();
    hashed_documents.sort_unstable();
    let mut conflicts = BTreeMap::new();
    for same_reference in hashed_documents.chunk_by(|a, b| a.reference_hash == b.reference_hash) {
        // The group is sorted by content hash, so its first and last documents differ unless all
        // its documents are equal.
        if let [first, .., last] = same_reference
            && first.content_hash != last.content_hash
        {
            conflicts.extend(same_reference.iter().map(|document| {
                let other = if document.content_hash == first.content_hash { last } else { first };
                (document.position, other.position)
            }));
        }
    }
    conflicts
}
