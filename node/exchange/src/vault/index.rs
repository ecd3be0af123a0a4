//! The search index, which finds records without storing their search terms in plaintext.
//!
//! A keyed hash turns a term into an 8-byte token. An index row is a key without a value: the
//! token, then the record's [`IndexPosition`] (its sort position, newest first). A record has the
//! same position under all of its terms, so once a search has found a record under one term, a
//! single lookup shows whether the record also has a second term. A record has a dozen terms or
//! more, and one row for each term, so rows are kept as short as possible.

use std::collections::HashMap;

use hmac::{Hmac, Mac};
use precinto_protocol::{hash::Hash, records::RecordId};
use sha2::Sha256;
use zeroize::Zeroizing;

use super::{Entry, TERMS, VaultError, cipher::hmac_with_key};

/// Length of a token. Two different terms get the same token with a probability of 1 in 2^64.
pub(super) const TOKEN_BYTES: usize = 8;

/// Length of the timestamp in a key: enough for Unix time in milliseconds until the year 10889.
const TIME_BYTES: usize = 6;

/// Length of a key: the token, the timestamp, and the first 8 bytes of a commitment.
const KEY_BYTES: usize = TOKEN_BYTES + TIME_BYTES + 8;

/// The latest time that an index key can hold.
const MAX_TIME_MS: u64 = (1 << (8 * TIME_BYTES)) - 1;

/// A record's sort position: newest first, then by commitment. Two records share a position if they
/// have the same time and their commitments start with the same 8 bytes. Creating such a collision
/// takes about 2^32 attempts. A search that finds one of the two records also finds the other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct IndexPosition {
    /// Time of the record, as Unix time in milliseconds.
    pub time_ms: u64,
    /// The first 8 bytes of its commitment.
    pub commitment_prefix: [u8; 8],
}

impl IndexPosition {
    pub(super) fn new(time_ms: u64, commitment: &Hash) -> IndexPosition {
        let prefix = commitment.as_bytes().first_chunk();
        IndexPosition {
            time_ms,
            commitment_prefix: *prefix.expect("a commitment has more than 8 bytes"),
        }
    }
}

/// Computes index keys. Holds the secret key with which terms are hashed.
pub(super) struct Index(Zeroizing<[u8; 32]>);

impl Index {
    pub(super) fn new(key: Zeroizing<[u8; 32]>) -> Index {
        Index(key)
    }

    /// Returns the prefix of the index keys of all records that have this kind and term. Every
    /// record is also indexed under the empty string, which therefore finds all records of a kind.
    pub(super) fn token(&self, kind: &str, term: &str) -> [u8; TOKEN_BYTES] {
        token(hmac_with_key(&self.0), kind, term)
    }

    /// Returns all index keys of these records. A term that several records share is hashed once.
    pub(super) fn keys(&self, entries: &[Entry]) -> Vec<[u8; KEY_BYTES]> {
        let mac = hmac_with_key(&self.0);
        let mut tokens = HashMap::new();
        let mut keys = Vec::new();
        for entry in entries {
            let kind = entry.kind.as_str();
            let position = IndexPosition::new(entry.time_ms, &entry.commitment);
            for term in entry.terms.iter().map(String::as_str).chain([""]) {
                let cached_token = tokens.entry((kind, term));
                keys.push(key(
                    cached_token.or_insert_with(|| token(mac.clone(), kind, term)),
                    &position,
                ));
            }
            let record_token = token(mac.clone(), kind, &record_term(&entry.member, &entry.id));
            keys.push(key(&record_token, &position));
        }
        keys
    }
}

fn token(mac: Hmac<Sha256>, kind: &str, term: &str) -> [u8; TOKEN_BYTES] {
    let length = (kind.len() as u32).to_be_bytes();
    let mac = mac.chain_update(length).chain_update(kind).chain_update(term);
    let digest: [u8; 32] = mac.finalize().into_bytes().into();
    *digest.first_chunk().expect("a digest is longer than a token")
}

/// Returns the term that all versions of a record have, and that no other record has.
pub(super) fn record_term(member: &str, id: &RecordId) -> String {
    format!("{member} {id}")
}

pub(super) fn key(token: &[u8; TOKEN_BYTES], position: &IndexPosition) -> [u8; KEY_BYTES] {
    let inverted_time = (MAX_TIME_MS - position.time_ms.min(MAX_TIME_MS)).to_be_bytes();
    let mut key = [0; KEY_BYTES];
    key[..TOKEN_BYTES].copy_from_slice(token);
    key[TOKEN_BYTES..][..TIME_BYTES].copy_from_slice(&inverted_time[8 - TIME_BYTES..]);
    key[TOKEN_BYTES + TIME_BYTES..].copy_from_slice(&position.commitment_prefix);
    key
}

/// Returns the smallest key that is greater than the key of `position`.
pub(super) fn key_after(token: &[u8; TOKEN_BYTES], position: &IndexPosition) -> Vec<u8> {
    [&key(token, position)[..], &[0]].concat()
}

/// Decodes the position at the end of an index key.
pub(super) fn position(key: &[u8]) -> Result<IndexPosition, VaultError> {
    let parts = key.split_last_chunk().filter(|(rest, _)| rest.len() == TOKEN_BYTES + TIME_BYTES);
    let (rest, prefix) = parts.ok_or(VaultError::Undecodable(TERMS))?;
    let inverted_time = rest[TOKEN_BYTES..]
        .iter()
        .fold(0, |inverted_time, byte| inverted_time << 8 | u64::from(*byte));
    Ok(IndexPosition { time_ms: MAX_TIME_MS - inverted_time, commitment_prefix: *prefix })
}
