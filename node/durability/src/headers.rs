//! Detects damaged record headers that RocksDB does not notice.
//!
//! Write-ahead logs and manifests are sequences of records. RocksDB acts on a record's type before
//! it verifies the checksum. Some types are meant only for recycled log files. If damage gives a
//! record such a type, RocksDB 7 treats the record as the normal end of the file, and RocksDB 9.10
//! loops forever. Our databases never recycle a log, so such a type always means damage.

use std::{
    fs::{self, File},
    io::Read,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use crate::VerifyError;

/// Size of a block in RocksDB's log files. No record crosses a block boundary.
const BLOCK_BYTES: u64 = 32 * 1024;

/// Size of a record header: a checksum (4 bytes), a little-endian length (2 bytes) and a type (1
/// byte).
const HEADER_BYTES: usize = 7;

/// A record type that no RocksDB version defines. RocksDB verifies the checksum of such a record,
/// and reports it as damaged.
const UNKNOWN_TYPE: u8 = 0x7f;

/// Refuses a database with a header that RocksDB would misread. Changes no file.
///
/// # Errors
/// [`VerifyError::Header`].
pub fn check_headers(directory: &Path) -> Result<(), VerifyError> {
    match misleading_types(directory).next() {
        Some((file, offset)) => Err(VerifyError::Header { file, offset }),
        None => Ok(()),
    }
}

/// Overwrites the type in each header that RocksDB would misread, so that RocksDB treats the record
/// like any other damaged one. A database that is going to be opened for writing needs this first.
///
/// # Errors
/// [`VerifyError::Header`] if such a header cannot be overwritten.
pub fn mark_damaged_headers(directory: &Path) -> Result<(), VerifyError> {
    misleading_types(directory).try_for_each(|(file, offset)| {
        let opened = File::options().write(true).open(&file);
        let written = opened.and_then(|handle| handle.write_all_at(&[UNKNOWN_TYPE], offset));
        written.map_err(|_| VerifyError::Header { file, offset })
    })
}

/// Returns the file and the offset of each type byte that RocksDB would misread. A file that cannot
/// be read is left for RocksDB to report.
fn misleading_types(directory: &Path) -> impl Iterator<Item = (PathBuf, u64)> {
    let files = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    files.filter(|path| is_wal_or_manifest(path)).flat_map(|path| {
        let offsets = File::open(&path).map(misleading_offsets).unwrap_or_default();
        offsets.into_iter().map(move |offset| (path.clone(), offset))
    })
}

fn is_wal_or_manifest(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.starts_with("MANIFEST-") || path.extension().is_some_and(|extension| extension == "log")
}

fn misleading_offsets(file: File) -> Vec<u64> {
    let mut offsets = Vec::new();
    let mut block = Vec::new();
    let mut block_start = 0;
    while (&file).take(BLOCK_BYTES).read_to_end(&mut block).is_ok_and(|read| read > 0) {
        match first_recycled_header(&block) {
            // Skip a file whose first record has a recycled type. RocksDB reads it as a recycled
            // log, and does not loop.
            Some(0) if block_start == 0 => break,
            Some(header) => offsets.push(block_start + (header + HEADER_BYTES - 1) as u64),
            None => {}
        }
        block_start += BLOCK_BYTES;
        block.clear();
    }
    offsets
}

/// Returns the position of the block's first header with a recycled type. Only the first one
/// matters, because RocksDB skips the rest of a block after a damaged record.
fn first_recycled_header(block: &[u8]) -> Option<usize> {
    let mut position = 0;
    loop {
        let [_, _, _, _, low, high, kind] = *block.get(position..)?.first_chunk()?;
        // The record types that RocksDB writes only to recycled log files.
        if matches!(kind, 5..=8 | 11 | 131) {
            return Some(position);
        }
        position += HEADER_BYTES + usize::from(u16::from_le_bytes([low, high]));
    }
}
