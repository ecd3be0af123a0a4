//! Arguments that select a document by its file, or by the file's SHA-256.

use std::path::{Path, PathBuf};

use clap::Args;
use precinto_protocol::hash::{Hash, sha256};

use crate::input;

/// Maximum size of a document, because the whole file is read into memory. The limit is enough for
/// more than a thousand scanned pages.
const MAX_FILE_BYTES: usize = 1024 * 1024 * 1024;

/// The argument that identifies a document.
#[derive(Debug, Args)]
pub struct FileArg {
    /// Document file, or its SHA-256 (64 hexadecimal characters)
    #[arg(value_name = "FILE|SHA256")]
    document: PathBuf,
}

impl FileArg {
    /// Returns the document's SHA-256 hash.
    pub fn digest(&self) -> anyhow::Result<Hash> {
        digest(&self.document)
    }
}

/// Returns the SHA-256 hash of a file. If `file` is itself a hexadecimal hash, returns that hash.
///
/// # Errors
/// If the file cannot be read.
pub fn digest(file: &Path) -> anyhow::Result<Hash> {
    match file.to_str().and_then(|text| text.parse().ok()) {
        Some(digest) => Ok(digest),
        None => Ok(sha256(&[&input::read_all(file, MAX_FILE_BYTES)?])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_and_its_sha_256_name_the_same_document() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "abc").unwrap();
        let abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(digest(file.path()).unwrap().to_hex(), abc);
        assert_eq!(digest(Path::new(abc)).unwrap().to_hex(), abc);
        assert!(digest(Path::new(&abc[1..])).unwrap_err().to_string().contains("cannot read"));
    }
}
