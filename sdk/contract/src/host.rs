//! The host interface. A contract can access its own state and the context of the call, and nothing
//! else. A key of the state is either a *plain key*, which holds one value, or the key of a *record
//! log*, which holds an append-only list of entries.

use alloc::{format, vec::Vec};

use minicbor::{Decode, Encode};
use precinto_protocol::{call::CallContext, cbor, hash::Hash, state::RecordLogEntry};

use crate::{Key, Rejection, Result};

/// The host functions that a contract can call. Each charges fuel before it runs.
///
/// The functions return no errors. If the host refuses an operation (an oversized key or value, a
/// write in a query, a plain write over a record log), the call ends immediately with the host's
/// error code, and its effects are discarded.
pub trait Host {
    /// Returns the context of the call: its signers, time and channel.
    fn context(&self) -> CallContext;

    /// Returns the value of a plain key.
    fn get(&self, key: &Key) -> Option<Vec<u8>>;

    /// Sets a plain key.
    fn set(&mut self, key: &Key, value: &[u8]);

    /// Removes a plain key; no effect if it is absent.
    fn remove(&mut self, key: &Key);

    /// Returns at most `limit` plain keys that begin with the components of `prefix`, with their
    /// values, in key order. If `after` is specified, the page starts strictly after that key. The
    /// host may return fewer than `limit` items to bound the page size; an empty page marks the
    /// end.
    fn scan(&self, prefix: &Key, after: Option<&Key>, limit: u32) -> Vec<(Key, Vec<u8>)>;

    /// Appends to a record log, which is created by its first entry; returns the new number of
    /// entries. The host adds height, index, time, transaction id and member to the entry.
    fn log_append(&mut self, key: &Key, payload: &[u8]) -> u64;

    /// Returns the entry of a record log at `index` (from 0), if there is one.
    fn log_read(&self, key: &Key, index: u64) -> Option<RecordLogEntry>;

    /// Returns the number of entries in a record log; 0 if the log does not exist.
    fn log_len(&self, key: &Key) -> u64;

    /// Emits an event: `topic` is 1 to 64 characters of `a-z`, `0-9`, `-` and
    /// `.`, such as `operator.suspended`.
    fn emit(&mut self, topic: &str, payload: &[u8]);

    /// Returns the SHA-256 of `data`. The host computes it, which is cheaper than computing it in
    /// the contract.
    fn sha256(&self, data: &[u8]) -> Hash;

    /// Whether `signature` is a valid signature of `message` by the Ed25519 public key `key`.
    /// Verification is strict, as for all signatures of the ledger. Returns `false` if `key` is not
    /// a valid public key.
    fn verify_signature(&self, key: &[u8; 32], message: &[u8], signature: &[u8; 64]) -> bool;
}

impl dyn Host + '_ {
    /// Reads and decodes the value of a plain key.
    ///
    /// # Errors
    /// [`Rejection::CORRUPT_STATE`] if the value is not the encoding of a `T`.
    pub fn read<T: for<'b> Decode<'b, ()>>(&self, key: &Key) -> Result<Option<T>> {
        self.get(key).map(|value| decode_stored(&value)).transpose()
    }

    /// Sets a plain key to the deterministic encoding of `value`.
    pub fn write<T: Encode<()>>(&mut self, key: &Key, value: &T) {
        self.set(key, &cbor::encode(value));
    }

    /// Appends the deterministic encoding of `payload` to a record log; returns the new number of
    /// entries.
    pub fn append<T: Encode<()>>(&mut self, key: &Key, payload: &T) -> u64 {
        self.log_append(key, &cbor::encode(payload))
    }

    /// Returns the newest entry of a record log.
    pub fn log_last(&self, key: &Key) -> Option<RecordLogEntry> {
        self.log_len(key).checked_sub(1).and_then(|index| self.log_read(key, index))
    }

    /// Emits an event whose payload is the deterministic encoding of `payload`.
    pub fn publish<T: Encode<()>>(&mut self, topic: &str, payload: &T) {
        self.emit(topic, &cbor::encode(payload));
    }
}

/// Decodes data that the contract itself stored: a value, or the payload of a record log entry. The
/// encoding was deterministic when written and is not checked again, because decoding is most of a
/// query's cost.
///
/// # Errors
/// [`Rejection::CORRUPT_STATE`].
pub fn decode_stored<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T> {
    minicbor::decode(bytes)
        .map_err(|error| Rejection::new(Rejection::CORRUPT_STATE, format!("stored value: {error}")))
}
