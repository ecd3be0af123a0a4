//! Uploaded files that no record or table refers to.

use serde::{Deserialize, Serialize};

/// A page of uploads that no record or table refers to.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UploadsAnswer {
    /// The uploads, sorted by digest.
    pub uploads: Vec<UnfiledUpload>,
    /// The cursor of the next page.
    pub next: Option<String>,
}

/// An uploaded file that no record, proposed record or published table refers to.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnfiledUpload {
    /// SHA-256 of the file.
    pub sha256: String,
    /// Size of the whole file.
    pub bytes: u64,
    /// Whether all chunks were uploaded.
    pub complete: bool,
    /// Time of the last upload, Unix time in milliseconds.
    pub uploaded_ms: u64,
    /// Time after which the node erases the file, Unix time in milliseconds.
    pub expires_ms: u64,
}
