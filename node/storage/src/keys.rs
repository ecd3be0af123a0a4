//! The key encodings of all tables.
//!
//! Numbers are big-endian, so byte order equals numeric order and a table iterates in its logical
//! order. State keys are opaque here. A state key that is followed by more data has a length
//! prefix, so the ranges of two keys never overlap.

use precinto_protocol::limits::MAX_STATE_KEY_BYTES;

const _: () = assert!(
    MAX_STATE_KEY_BYTES <= u8::MAX as usize,
    "record entry keys carry the state key's length in one byte"
);

/// The fixed keys of the tables `Meta` and `RaftMeta`.
pub(crate) mod meta {
    /// The installation, node and channel that own the storage.
    pub(crate) const IDENTITY: &[u8] = b"identity";
    /// Raft's term, vote and commit index.
    pub(crate) const HARD_STATE: &[u8] = b"hard-state";
    /// The index and term of the entry just before the Raft log's first entry.
    pub(crate) const MARK: &[u8] = b"mark";
    /// The Raft index and term of the snapshot that is being installed.
    pub(crate) const INSTALLING: &[u8] = b"installing";
    /// The ledger's head: its newest block and its last applied Raft entry.
    pub(crate) const HEAD: &[u8] = b"head";
    /// The checkpoint this node signed last.
    pub(crate) const SIGNED: &[u8] = b"signed";
}

/// Encodes a Raft index or a height.
pub(crate) fn number(value: u64) -> [u8; 8] {
    value.to_be_bytes()
}

/// Decodes an eight-byte key.
pub(crate) fn parse_number(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}

/// Returns the key of a page (see `crate::pages`): `prefix`, then the index of the page's first
/// item.
pub(crate) fn page(prefix: &[u8], first: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(prefix.len() + 8);
    key.extend_from_slice(prefix);
    key.extend_from_slice(&first.to_be_bytes());
    key
}

/// Splits a page's key into its prefix and the index of the page's first item.
pub(crate) fn parse_page(key: &[u8]) -> Option<(&[u8], u64)> {
    let (prefix, first) = key.split_last_chunk::<8>()?;
    Some((prefix, u64::from_be_bytes(*first)))
}

/// Returns a record log entry's key: the state key's length, the state key, then the entry's index.
pub(crate) fn record_entry(state_key: &[u8], index: u64) -> Vec<u8> {
    let length =
        u8::try_from(state_key.len()).expect("a state key has at most MAX_STATE_KEY_BYTES bytes");
    let mut key = Vec::with_capacity(1 + state_key.len() + 8);
    key.push(length);
    key.extend_from_slice(state_key);
    key.extend_from_slice(&index.to_be_bytes());
    key
}

/// Splits the key of a record log entry into the state key and the entry's index.
pub(crate) fn parse_record_entry(key: &[u8]) -> Option<(&[u8], u64)> {
    let (&length, rest) = key.split_first()?;
    let (state_key, index) = rest.split_last_chunk::<8>()?;
    (state_key.len() == length as usize).then(|| (state_key, u64::from_be_bytes(*index)))
}

/// Returns a checkpoint's key: the node that signed it, then the size of the log.
pub(crate) fn checkpoint(node: u64, size: u64) -> [u8; 16] {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&node.to_be_bytes());
    key[8..].copy_from_slice(&size.to_be_bytes());
    key
}

/// Splits a checkpoint's key into the node id and the log size.
pub(crate) fn parse_checkpoint(key: &[u8]) -> Option<(u64, u64)> {
    let (node, size) = key.split_first_chunk::<8>()?;
    Some((u64::from_be_bytes(*node), parse_number(size)?))
}

/// The first key after all keys that start with `prefix`; `None` if there is no such key.
pub(crate) fn after_prefix(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|&byte| byte != u8::MAX)?;
    let mut end = prefix[..=last].to_vec();
    end[last] += 1;
    Some(end)
}

/// The first key after `key`.
pub(crate) fn after(key: &[u8]) -> Vec<u8> {
    let mut next = key.to_vec();
    next.push(0);
    next
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn state_key() -> impl Strategy<Value = Vec<u8>> {
        prop::collection::vec(prop_oneof![Just(0u8), Just(1), Just(0xff), any::<u8>()], 0..12)
    }

    proptest! {
        #[test]
        fn numbers_keep_their_order_and_round_trip(a: u64, b: u64) {
            prop_assert_eq!(number(a).cmp(&number(b)), a.cmp(&b));
            prop_assert_eq!(parse_number(&number(a)), Some(a));
        }

        #[test]
        fn pages_order_by_prefix_then_index(p: [u8; 8], q: [u8; 8], i: u64, j: u64) {
            prop_assert_eq!(page(&p, i).cmp(&page(&q, j)), (p, i).cmp(&(q, j)));
            let key = page(&p, i);
            prop_assert_eq!(parse_page(&key), Some((&p[..], i)));
        }

        #[test]
        fn checkpoints_order_by_node_then_size(n: u64, m: u64, s: u64, t: u64) {
            prop_assert_eq!(checkpoint(n, s).cmp(&checkpoint(m, t)), (n, s).cmp(&(m, t)));
            prop_assert_eq!(parse_checkpoint(&checkpoint(n, s)), Some((n, s)));
        }

        #[test]
        fn record_entries_round_trip_and_order_within_a_log(key in state_key(), i: u64, j: u64) {
            let entry = record_entry(&key, i);
            prop_assert_eq!(parse_record_entry(&entry), Some((&key[..], i)));
            prop_assert_eq!(record_entry(&key, i).cmp(&record_entry(&key, j)), i.cmp(&j));
        }

        #[test]
        fn key_ranges_of_record_logs_do_not_overlap(a in state_key(), b in state_key(), i: u64) {
            prop_assume!(a != b);
            let entry = record_entry(&b, i);
            prop_assert!(entry < record_entry(&a, 0) || entry > record_entry(&a, u64::MAX));
        }

        #[test]
        fn after_prefix_bounds_exactly_the_prefix(prefix in state_key(), key in state_key()) {
            let inside = key >= prefix && after_prefix(&prefix).is_none_or(|end| key < end);
            prop_assert_eq!(inside, key.starts_with(&prefix));
        }
    }
}
