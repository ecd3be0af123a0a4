//! The log's tree and entries in tiles (C2SP tlog-tiles).

use precinto_ports::{NodeError, Tile, TileKind};

use super::{Tlog, missing_history_error, or_internal};

/// Number of tree levels that one tile spans.
const TILE_HEIGHT: u8 = 8;

impl Tlog {
    /// Returns the bytes of a tile. Only tiles that a checkpoint covers are served, because they
    /// never change.
    pub(super) fn tile_of(&self, tile: Tile) -> Result<Vec<u8>, NodeError> {
        let level = match tile.kind {
            TileKind::Hashes { level } => level,
            TileKind::Entries => 0,
        };
        let first = tile.index.saturating_mul(u64::from(Tile::FULL));
        let end = first.saturating_add(u64::from(tile.width));
        let leaves_per_item = 1_u64.checked_shl(u32::from(level) * u32::from(TILE_HEIGHT));
        // On overflow use `u64::MAX`, which no checkpoint covers.
        let end_leaf =
            leaves_per_item.and_then(|leaves| end.checked_mul(leaves)).unwrap_or(u64::MAX);
        // Fail unless a checkpoint covers the tile's last leaf.
        self.checkpoint_covering(end_leaf - 1)?;
        let view = self.ledger.view();
        let width = usize::from(tile.width);
        let (item_count, bytes) = match tile.kind {
            TileKind::Hashes { level } => {
                let nodes = or_internal(view.log_nodes(level * TILE_HEIGHT, first, width))?;
                (nodes.len(), nodes.iter().flat_map(|hash| hash.0).collect())
            }
            TileKind::Entries => {
                let leaves = or_internal(view.leaves(first, width))?;
                (leaves.len(), bundle(&leaves))
            }
        };
        if item_count == width { Ok(bytes) } else { Err(missing_history_error()) }
    }
}

/// Encodes an entry bundle: each entry is prefixed with its length as a big-endian `u16`.
fn bundle(leaves: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(leaves.iter().map(|leaf| leaf.len() + 2).sum());
    for leaf in leaves {
        let length = u16::try_from(leaf.len()).expect("no leaf has more than 65,535 bytes");
        bytes.extend_from_slice(&length.to_be_bytes());
        bytes.extend_from_slice(leaf);
    }
    bytes
}
