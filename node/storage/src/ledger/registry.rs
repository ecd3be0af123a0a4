//! A read-through cache of the registry. Every request, query and block reads the registry, but few
//! blocks change it.
//!
//! Views share one cache until a write changes the registry. Later views then get a new cache, so
//! every entry is correct for all views that share it.
//!
//! The *registry* is the state of the governance contract, such as the members and their
//! identities.

use std::{collections::BTreeMap, sync::LazyLock};

use parking_lot::RwLock;
use precinto_protocol::{
    registry::{GOVERNANCE_CONTRACT, SystemKey},
    state::StateKey,
};

use super::StateEntry;
use crate::{
    engine::{Batch, Op, Table},
    error::StorageError,
};

/// Size at which the cache is emptied: about 5,000 identities.
const MAX_BYTES: usize = 2 * 1024 * 1024;

/// Estimated memory overhead of each entry, in addition to its key and value.
const ENTRY_OVERHEAD_BYTES: usize = 128;

const REGISTRY_KEY_PREFIX: [u8; 4] = GOVERNANCE_CONTRACT.to_be_bytes();

/// System keys that are cached too, because they are also read often and rarely change.
static SYSTEM_KEYS: LazyLock<[StateKey; 2]> =
    LazyLock::new(|| [SystemKey::epoch(), SystemKey::recovery()]);

fn is_cacheable(key: &[u8]) -> bool {
    key.starts_with(&REGISTRY_KEY_PREFIX)
        || SYSTEM_KEYS.iter().any(|system| system.as_bytes() == key)
}

/// The parameters of a scan, under which its result is cached.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ScanRange {
    prefix: Vec<u8>,
    /// The lower bound of the scanned keys.
    lower: Vec<u8>,
    limit: usize,
}

#[derive(Default)]
struct Entries {
    /// `None` for an absent key.
    values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    scans: BTreeMap<ScanRange, Vec<StateEntry>>,
    bytes: usize,
}

/// Cached read results for one version of the registry. Errors are not cached.
#[derive(Default)]
pub(super) struct RegistryCache(RwLock<Entries>);

impl RegistryCache {
    /// Whether `batch` may change a key that is eligible for the cache.
    pub(super) fn is_changed_by(batch: &Batch) -> bool {
        batch.ops.iter().any(|op| match op {
            Op::Put(table, key, _) | Op::Delete(table, key) => {
                *table == Table::State && is_cacheable(key)
            }
            Op::DeleteRange(table, ..) => *table == Table::State,
        })
    }

    /// Returns the cached value of `key`, or calls `read` on a miss. Keys that are not eligible for
    /// the cache always go to `read`.
    pub(super) fn get(
        &self,
        key: &[u8],
        read: impl FnOnce() -> Result<Option<Vec<u8>>, StorageError>,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        if !is_cacheable(key) {
            return read();
        }
        if let Some(value) = self.0.read().values.get(key) {
            return Ok(value.clone());
        }
        let value = read()?;
        let bytes = key.len() + value.as_ref().map_or(0, Vec::len);
        self.add(bytes, |entries| {
            entries.values.insert(key.to_vec(), value.clone());
        });
        Ok(value)
    }

    /// Returns the cached result of a prefix scan, or calls `read` on a miss. Scans outside the
    /// registry always go to `read`.
    pub(super) fn scan(
        &self,
        prefix: &[u8],
        lower: &[u8],
        limit: usize,
        read: impl FnOnce() -> Result<Vec<StateEntry>, StorageError>,
    ) -> Result<Vec<StateEntry>, StorageError> {
        if !prefix.starts_with(&REGISTRY_KEY_PREFIX) {
            return read();
        }
        let range = ScanRange { prefix: prefix.to_vec(), lower: lower.to_vec(), limit };
        if let Some(page) = self.0.read().scans.get(&range) {
            return Ok(page.clone());
        }
        let page = read()?;
        let sizes = page.iter().map(|(key, value)| ENTRY_OVERHEAD_BYTES + key.len() + value.len());
        self.add(prefix.len() + lower.len() + sizes.sum::<usize>(), |entries| {
            entries.scans.insert(range, page.clone());
        });
        Ok(page)
    }

    /// Calls `insert` to add an entry of size `bytes`. Empties the cache first if the entry would
    /// not fit. Skips an entry that is larger than the whole cache.
    fn add(&self, bytes: usize, insert: impl FnOnce(&mut Entries)) {
        let bytes = ENTRY_OVERHEAD_BYTES + bytes;
        if bytes > MAX_BYTES {
            return;
        }
        let mut entries = self.0.write();
        if entries.bytes + bytes > MAX_BYTES {
            *entries = Entries::default();
        }
        entries.bytes += bytes;
        insert(&mut entries);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_cached_within_the_bound_and_errors_are_not() {
        let cache = RegistryCache::default();
        let key = |number: u32| [REGISTRY_KEY_PREFIX, number.to_be_bytes()].concat();
        let failing = || Err(StorageError::Io("injected".into()));
        assert!(cache.get(&key(0), failing).is_err());
        assert_eq!(cache.get(&key(0), || Ok(None)).unwrap(), None);
        assert_eq!(cache.get(&key(0), failing).unwrap(), None);
        let value = Some(vec![1; MAX_BYTES / 4]);
        for number in 1..10 {
            cache.get(&key(number), || Ok(value.clone())).unwrap();
            assert_eq!(cache.get(&key(number), failing).unwrap(), value);
            let cached_bytes: usize = cache.0.read().values.values().flatten().map(Vec::len).sum();
            assert!(cached_bytes <= MAX_BYTES);
        }
    }
}
