//! The envelope of every value: format version, checksum, body.
//!
//! RocksDB's block checksums detect corruption on disk. They cannot detect a value stored under the
//! wrong key, or a value corrupted in memory before RocksDB wrote it or after RocksDB checked it.
//! The ledger may serve as evidence years later, which justifies a second checksum. It costs eight
//! bytes and about 0.2 us for each value.

use precinto_protocol::hash::sha256;

use super::Table;
use crate::error::StorageError;

/// Version of the stored layout of all tables.
pub const FORMAT_VERSION: u8 = 1;

/// Length of the truncated SHA-256 checksum. It detects accidental corruption, but not tampering by
/// an attacker who controls the disk.
const CHECKSUM_BYTES: usize = 8;

const ENVELOPE_BYTES: usize = 1 + CHECKSUM_BYTES;

fn checksum(table: Table, key: &[u8], body: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let key_length = (key.len() as u32).to_be_bytes();
    let hash = sha256(&[&[table as u8], &key_length, key, body]);
    *hash.0.first_chunk().expect("a hash is longer than a checksum")
}

pub(crate) fn wrap(table: Table, key: &[u8], body: &[u8]) -> Vec<u8> {
    let mut value = Vec::with_capacity(ENVELOPE_BYTES + body.len());
    value.push(FORMAT_VERSION);
    value.extend_from_slice(&checksum(table, key, body));
    value.extend_from_slice(body);
    value
}

pub(crate) fn unwrap_checked(
    table: Table,
    key: &[u8],
    mut value: Vec<u8>,
) -> Result<Vec<u8>, StorageError> {
    match value.first() {
        Some(&FORMAT_VERSION) => {}
        Some(&found) => {
            return Err(StorageError::FormatVersion { table: table.name(), found });
        }
        None => return Err(StorageError::corrupt(table.name(), key, "empty value")),
    }
    let Some((stored_checksum, body)) = value[1..].split_first_chunk::<CHECKSUM_BYTES>() else {
        return Err(StorageError::corrupt(table.name(), key, "value shorter than its envelope"));
    };
    if *stored_checksum != checksum(table, key, body) {
        return Err(StorageError::corrupt(table.name(), key, "checksum mismatch"));
    }
    value.drain(..ENVELOPE_BYTES);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_moved_or_damaged_value_is_refused() {
        let wrapped = wrap(Table::State, b"key", b"body");
        assert_eq!(unwrap_checked(Table::State, b"key", wrapped.clone()).unwrap(), b"body");
        let is_corrupt = |table, key: &[u8], value: Vec<u8>| {
            matches!(unwrap_checked(table, key, value), Err(StorageError::Corrupt { .. }))
        };
        assert!(is_corrupt(Table::State, b"yek", wrapped.clone()));
        assert!(is_corrupt(Table::Blocks, b"key", wrapped.clone()));
        for bit in 8..wrapped.len() * 8 {
            let mut damaged = wrapped.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(is_corrupt(Table::State, b"key", damaged), "bit {bit}");
        }
        for length in 0..ENVELOPE_BYTES {
            let error = unwrap_checked(Table::State, b"key", wrapped[..length].to_vec());
            assert!(matches!(error, Err(StorageError::Corrupt { .. })), "length {length}");
        }
    }

    #[test]
    fn a_newer_format_is_reported_with_its_version() {
        let mut wrapped = wrap(Table::State, b"key", b"body");
        wrapped[0] = 2;
        let error = unwrap_checked(Table::State, b"key", wrapped);
        assert_matches!(error, Err(StorageError::FormatVersion { found: 2, .. }));
    }
}
