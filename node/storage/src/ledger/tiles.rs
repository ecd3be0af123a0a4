//! A cache of the Merkle log's hashes for proofs. A *tile* is a part of the log's tree that is four
//! levels high.
//!
//! A Merkle path needs one hash from each level, and the database stores each level separately. A
//! tile saves reads: its 16 lowest hashes are read together, and the three levels above them are
//! computed. The hash of a complete subtree never changes, so all views of a ledger share the
//! tiles.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use precinto_protocol::{hash::Hash, log::node_hash};

use crate::error::StorageError;

/// Number of tree levels in one tile.
const TILE_LEVELS: u8 = 4;

/// Number of hashes in the lowest level of a full tile.
pub(super) const TILE_WIDTH: u64 = 1 << TILE_LEVELS;

/// Number of cache slots for each group of four tree levels. A slot holds one tile of about 1 KB.
/// Each group has its own slots, so the many tiles near the leaves cannot evict the tiles near the
/// root.
const SLOTS: u64 = 512;

struct Tile {
    /// Position from the left among the tiles that cover the same levels.
    number: u64,
    /// The hashes of each level, lowest level first. A tile at the end of the log may be only
    /// partly filled.
    levels: [Vec<Hash>; TILE_LEVELS as usize],
}

impl Tile {
    fn new(number: u64, mut hashes: Vec<Hash>) -> Tile {
        let levels = std::array::from_fn(|level| {
            // Store this level's hashes and compute their parents. The top level needs no parents.
            let below = if level + 1 < TILE_LEVELS.into() { &hashes[..] } else { &[] };
            let above =
                below.as_chunks().0.iter().map(|[left, right]| node_hash(left, right)).collect();
            std::mem::replace(&mut hashes, above)
        });
        Tile { number, levels }
    }
}

/// The cached tiles, keyed by (lowest level, slot).
#[derive(Default)]
pub(super) struct Tiles(Mutex<BTreeMap<(u8, u64), Tile>>);

impl Tiles {
    /// Returns the hash of a complete subtree, or `None` if a hash that is needed to compute it is
    /// not stored. `read(level, first)` must return up to [`TILE_WIDTH`] consecutive hashes of that
    /// level, starting at index `first`.
    pub(super) fn node(
        &self,
        (level, index): (u8, u64),
        read: impl FnOnce(u8, u64) -> Result<Vec<Hash>, StorageError>,
    ) -> Result<Option<Hash>, StorageError> {
        let level_in_tile = level % TILE_LEVELS;
        let lowest_level = level - level % TILE_LEVELS;
        let number = index / (TILE_WIDTH >> level_in_tile);
        let offset = index % (TILE_WIDTH >> level_in_tile);
        let hash_in_tile = |tile: &Tile| {
            let hashes = &tile.levels[usize::from(level_in_tile)];
            hashes.get(offset as usize).copied().filter(|_| tile.number == number)
        };
        let slot = (lowest_level, number % SLOTS);
        if let Some(cached_hash) = self.0.lock().get(&slot).and_then(hash_in_tile) {
            return Ok(Some(cached_hash));
        }
        let tile = Tile::new(number, read(lowest_level, number * TILE_WIDTH)?);
        let hash = hash_in_tile(&tile);
        self.0.lock().insert(slot, tile);
        Ok(hash)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use precinto_protocol::log::{inclusion_proof, leaf_hash};

    use super::*;

    #[test]
    fn cached_proofs_equal_uncached_proofs_and_need_few_reads_as_the_log_grows() {
        // Use more leaves than the cache's lowest tiles can hold.
        let leaves: Vec<_> = (0..20_001_u32).map(|it| leaf_hash(&it.to_be_bytes())).collect();
        let above = |below: &Vec<Hash>| {
            let pairs = below.as_chunks().0.iter();
            (below.len() > 1).then(|| pairs.map(|[left, right]| node_hash(left, right)).collect())
        };
        let levels: Vec<Vec<Hash>> = std::iter::successors(Some(leaves), above).collect();
        let tiles = Tiles::default();
        let reads = Cell::new(0);
        for size in [1_u64, 2, 17, 23, 300, 4_097, 20_001] {
            let read = |level: u8, first: u64| {
                reads.set(reads.get() + 1);
                let stored = &levels[usize::from(level)][..(size >> level) as usize];
                Ok(stored.iter().skip(first as usize).take(TILE_WIDTH as usize).copied().collect())
            };
            for leaf in (0..size).step_by(97).chain([size - 1]) {
                reads.set(0);
                let cached = |level, index| tiles.node((level, index), read).unwrap();
                let stored = |level: u8, index| Some(levels[usize::from(level)][index as usize]);
                assert_eq!(
                    inclusion_proof(leaf, size, cached),
                    inclusion_proof(leaf, size, stored)
                );
                assert!(
                    leaf == 0 || reads.get() <= 4,
                    "{} reads for {leaf} of {size}",
                    reads.get()
                );
            }
        }
    }
}
