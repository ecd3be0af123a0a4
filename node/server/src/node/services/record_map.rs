//! A compact map that can hold an entry for each of millions of records.

use std::collections::BTreeMap;

use precinto_protocol::records::RecordId;

/// Maximum number of entries in a chunk.
const MAX_CHUNK_ENTRIES: usize = 64;

/// Number of entries by which a chunk's capacity grows.
const CAPACITY_STEP: usize = 8;

/// A map from record id to value that needs little more memory than its entries. A `BTreeMap` needs
/// twice as much, because a pass over the ledger inserts in ascending order, which leaves each tree
/// node half empty.
pub(in crate::node) struct RecordMap<V> {
    /// Sorted, non-empty chunks. A chunk holds the ids from its own key up to the next chunk's key.
    chunks: BTreeMap<RecordId, Vec<(RecordId, V)>>,
}

impl<V> Default for RecordMap<V> {
    fn default() -> Self {
        RecordMap { chunks: BTreeMap::new() }
    }
}

impl<V> RecordMap<V> {
    pub(in crate::node) fn get(&self, id: RecordId) -> Option<&V> {
        let (_, chunk) = self.chunks.range(..=id).next_back()?;
        let index = chunk.binary_search_by_key(&id, |(entry_id, _)| *entry_id).ok()?;
        Some(&chunk[index].1)
    }

    /// Inserts a value, replacing any existing value of the record.
    pub(in crate::node) fn insert(&mut self, id: RecordId, value: V) {
        let chunk = match self.chunks.range_mut(..=id).next_back() {
            Some((_, chunk)) => chunk,
            None => self.chunks.entry(RecordId([0; 16])).or_default(),
        };
        match chunk.binary_search_by_key(&id, |(entry_id, _)| *entry_id) {
            Ok(index) => chunk[index].1 = value,
            Err(index) => {
                if chunk.len() == chunk.capacity() {
                    chunk.reserve_exact(CAPACITY_STEP);
                }
                chunk.insert(index, (id, value));
            }
        }
        if chunk.len() == MAX_CHUNK_ENTRIES {
            let upper_half = chunk.split_off(MAX_CHUNK_ENTRIES / 2);
            chunk.shrink_to_fit();
            self.chunks.insert(upper_half[0].0, upper_half);
        }
    }

    pub(in crate::node) fn remove(&mut self, id: RecordId) -> Option<V> {
        let (&chunk_key, chunk) = self.chunks.range_mut(..=id).next_back()?;
        let (_, value) =
            chunk.remove(chunk.binary_search_by_key(&id, |(entry_id, _)| *entry_id).ok()?);
        if chunk.is_empty() {
            self.chunks.remove(&chunk_key);
        }
        Some(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(number: u64) -> RecordId {
        RecordId(u128::from(number).to_be_bytes())
    }

    #[test]
    fn the_map_agrees_with_a_btree_map_while_it_fills_and_empties() {
        let mut map = RecordMap::default();
        let mut expected = BTreeMap::new();
        let mut random: u64 = 1;
        for step in 0..40_000 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let key = id((random >> 40) % 500);
            let is_filling = step / 5_000 % 2 == 0;
            if is_filling && !(random >> 32).is_multiple_of(8) {
                map.insert(key, step);
                expected.insert(key, step);
            } else {
                assert_eq!(map.remove(key), expected.remove(&key));
            }
            let other = id((random >> 20) % 500);
            assert_eq!(map.get(other), expected.get(&other));
        }
        assert!(map.chunks.len() <= expected.len());
    }

    #[test]
    fn any_order_of_ids_fills_the_chunks() {
        let orders: [fn(u64) -> u64; 3] = [|it| it, |it| 10_007 - it, |it| it * 7_919 % 10_007];
        for order in orders {
            let mut map = RecordMap::default();
            (0..10_000).for_each(|it| map.insert(id(order(it)), it));
            let capacity: usize = map.chunks.values().map(Vec::capacity).sum();
            assert!((10_000..11_500).contains(&capacity), "{capacity}");
        }
    }
}
