//! Warns of a control result's photo whose file has a position, or another format than declared.
//!
//! The node never changes a file. It warns when it has both the result and the file, which may
//! arrive in either order.

use precinto_library::{has_position, photo_format};
use precinto_ports::NodeError;
use precinto_protocol::hash::Hash;
use precinto_records::{Fault, Problem, RecordType};
use serde_json::Value;

use super::{Inner, internal};

/// The largest photo that the schema allows. A larger file is not read.
const MAX_PHOTO_BYTES: u64 = 32 << 20;

/// Number of chunks that are read of a JPEG file, whose metadata comes before its pixels.
const JPEG_CHUNKS: u32 = 2;

/// Maximum number of records that are read to find the result to which an uploaded file belongs.
const MAX_REFERRING_RECORDS: usize = 16;

/// Returns the warnings about the entry `index` of a result's `photos`.
fn inspect(index: usize, photo: &Value, file: &[u8]) -> Vec<Problem> {
    let digest = photo["sha256"].as_str().unwrap_or_default();
    let declared = photo["format"].as_str().unwrap_or_default();
    let format = photo_format(file);
    let mut warnings = Vec::new();
    if format != Some(declared) {
        let content = format.map_or("no image".into(), |it| format!("in the format {it}"));
        warnings.push(Problem {
            pointer: format!("/photos/{index}/format"),
            code: Fault::PhotoFormat,
            hint: format!(
                "the file {digest} is declared as {declared}, but is {content}. Readers may be \
                 unable to open it: save the photo as JPEG or PNG, and correct the result"
            ),
        });
    }
    if has_position(file) {
        warnings.push(Problem {
            pointer: format!("/photos/{index}"),
            code: Fault::PhotoHasPosition,
            hint: format!(
                "the file {digest} has the position at which the photo was taken. A partner that \
                 receives the photo can read it, even if the agreement withholds the place. Remove \
                 the file's metadata, or add the photo in the explorer"
            ),
        });
    }
    warnings
}

impl Inner {
    /// Reads as much of a photo's file as can have metadata.
    fn read_metadata(&self, file: &Hash) -> Result<Vec<u8>, NodeError> {
        let mut content = Vec::new();
        for index in 0.. {
            if index == JPEG_CHUNKS && photo_format(&content) == Some("jpeg") {
                break;
            }
            let chunk =
                self.exchange.vault.chunk(file, index).map_err(|it| internal(&it.into()))?;
            let Some(chunk) = chunk else { break };
            content.extend(chunk);
        }
        Ok(content)
    }

    /// Returns the warnings about the stored files of a document's photos, or about `only_file`.
    pub(super) fn photo_warnings(
        &self,
        document: &Value,
        only_file: Option<Hash>,
    ) -> Result<Vec<Problem>, NodeError> {
        let mut warnings = Vec::new();
        for (index, photo) in document["photos"].as_array().into_iter().flatten().enumerate() {
            let file = photo["sha256"].as_str().and_then(|it| it.parse::<Hash>().ok());
            let is_stored = |file: &Hash| {
                self.exchange.stored_bytes(file).is_some_and(|it| it <= MAX_PHOTO_BYTES)
            };
            let is_selected = |file: &Hash| only_file.is_none_or(|it| it == *file);
            if let Some(file) = file.filter(is_selected).filter(is_stored) {
                warnings.extend(inspect(index, photo, &self.read_metadata(&file)?));
            }
        }
        Ok(warnings)
    }

    /// Returns the warnings about an uploaded file that one of the member's results lists.
    pub(super) fn upload_warnings(&self, file: Hash) -> Result<Vec<Problem>, NodeError> {
        let vault = &self.exchange.vault;
        for commitment in vault.records_referring_to(&file).take(MAX_REFERRING_RECORDS) {
            let entry = commitment.and_then(|it| vault.get(&it));
            let Some(entry) = entry.map_err(|it| internal(&it.into()))? else { continue };
            if entry.member == self.exchange.member
                && entry.kind == RecordType::ControlResult.name()
            {
                let document = serde_json::from_str(&entry.text).unwrap_or_default();
                return self.photo_warnings(&document, Some(file));
            }
        }
        Ok(Vec::new())
    }
}
