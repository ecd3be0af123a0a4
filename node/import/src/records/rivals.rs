//! Finds conflicting documents: different documents with the same reference in one file or request.

use std::collections::BTreeMap;

use precinto_protocol::hash::sha256;
use precinto_records::{RecordType, with_normal_number};
use serde_json::Value;

use super::layout::key_of;

/// Maps the position of each conflicting JSON document to the position of one document that it
/// conflicts with.
///
/// If both were filed, chance would decide which becomes the newest version. The node checks the
/// documents of one request, and a client checks a whole file.
pub fn rivals<'a, Place: Copy + Ord>(
    record_type: RecordType,
    documents: impl Iterator<Item = (Place, &'a str)>,
) -> BTreeMap<Place, Place> {
    let pointer = format!("/{}", key_of(record_type));
    let digests = |(place, text): (Place, &str)| {
        let document: Value = match record_type {
            RecordType::Aeo => serde_json::from_str(&with_normal_number(text)).ok()?,
            _ => serde_json::from_str(text).ok()?,
        };
        let reference = document.pointer(&pointer)?.as_str()?;
        Some((sha256(&[reference.as_bytes()]), sha256(&[document.to_string().as_bytes()]), place))
    };
    let mut hashed_documents: Vec<_> = documents.filter_map(digests).collect();
    hashed_documents.sort_unstable();
    let mut conflicts = BTreeMap::new();
    for same_reference in hashed_documents.chunk_by(|one, next| one.0 == next.0) {
        if let [first, .., last] = same_reference
            && first.1 != last.1
        {
            conflicts.extend(
                same_reference
                    .iter()
                    .map(|it| (it.2, if it.1 == first.1 { last.2 } else { first.2 })),
            );
        }
    }
    conflicts
}
