//! `TlogPort`: the ledger's log in standard formats (COSE receipts, C2SP), for third-party tools.

use std::{fmt, str::FromStr};

use precinto_protocol::transaction::TransactionId;

use crate::port::PortFuture;

/// Log proofs in standard formats. Methods return in bounded time, like those of
/// [`NodePort`](crate::NodePort).
pub trait TlogPort: Send + Sync + 'static {
    /// The statement of a committed transaction with this node's receipt, an encoded
    /// [`TransparentStatement`](precinto_protocol::receipt::TransparentStatement).
    fn receipt(&self, id: TransactionId) -> PortFuture<'_, Vec<u8>>;

    /// Like [`TlogPort::receipt`], and adds the receipt of every other node that replies in time.
    fn receipts(&self, id: TransactionId) -> PortFuture<'_, Vec<u8>>;

    /// Returns an encoded consistency receipt, which proves that the log extends its first `from`
    /// leaves.
    fn consistency(&self, from: u64) -> PortFuture<'_, Vec<u8>>;

    /// Returns the statement of a committed transaction with its inclusion proof (C2SP tlog-proof).
    fn proof(&self, id: TransactionId) -> PortFuture<'_, String>;

    /// Returns the newest checkpoint with all its signatures (C2SP tlog-checkpoint). Prefers one
    /// that witnesses cosigned recently, then one that a majority of the members signed, then this
    /// node's own.
    fn checkpoint(&self) -> PortFuture<'_, String>;

    /// Returns the policy that lists which signatures a verifier must require (C2SP tlog-policy).
    fn policy(&self) -> PortFuture<'_, String>;

    /// The bytes of a tile.
    fn tile(&self, tile: Tile) -> PortFuture<'_, Vec<u8>>;
}

/// A tile of the log (C2SP tlog-tiles). It is displayed and parsed as its path: `<level>/<index>`
/// or `entries/<index>`, with the suffix `.p/<width>` if the tile is not full. The index is written
/// in groups of three digits, such as `x001/234`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tile {
    /// Type of the content.
    pub kind: TileKind,
    /// Index within the level, from the left.
    pub index: u64,
    /// Number of items, from 1 to [`Tile::FULL`].
    pub width: u16,
}

/// The type of a tile's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TileKind {
    /// Hashes of complete subtrees of 256^level leaves.
    Hashes {
        /// 0 for the leaves' hashes.
        level: u8,
    },
    /// The leaves themselves, each with a two-byte length prefix.
    Entries,
}

impl Tile {
    /// Items in a full tile.
    pub const FULL: u16 = 256;
}

impl fmt::Display for Tile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            TileKind::Hashes { level } => write!(f, "{level}/")?,
            TileKind::Entries => f.write_str("entries/")?,
        }
        let digits = self.index.to_string();
        let digits = format!("{digits:0>0$}", digits.len().next_multiple_of(3));
        for (group_index, group) in digits.as_bytes().chunks(3).enumerate() {
            let is_last = (group_index + 1) * 3 == digits.len();
            let (prefix, separator) = if is_last { ("", "") } else { ("x", "/") };
            write!(f, "{prefix}{}{separator}", String::from_utf8_lossy(group))?;
        }
        if self.width == Tile::FULL { Ok(()) } else { write!(f, ".p/{}", self.width) }
    }
}

/// The text is not a valid tile path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected <level>/<index> or entries/<index>, in the format of C2SP tlog-tiles")]
pub struct ParseTileError;

impl FromStr for Tile {
    type Err = ParseTileError;

    fn from_str(text: &str) -> Result<Tile, ParseTileError> {
        let tile = parse(text).ok_or(ParseTileError)?;
        // Accept only the canonical path, so that each tile has exactly one.
        if tile.to_string() == text { Ok(tile) } else { Err(ParseTileError) }
    }
}

fn parse(text: &str) -> Option<Tile> {
    let (kind, rest) = text.split_once('/')?;
    let kind = match kind {
        "entries" => TileKind::Entries,
        level => TileKind::Hashes { level: level.parse().ok().filter(|level| *level < 64)? },
    };
    let (index, width) = match rest.split_once(".p/") {
        Some((index, width)) => {
            (index, width.parse().ok().filter(|width| (1..Tile::FULL).contains(width))?)
        }
        None => (rest, Tile::FULL),
    };
    let index = index.replace(['x', '/'], "").parse().ok()?;
    Some(Tile { kind, index, width })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tiles_have_the_paths_of_the_specification() {
        let tile = |kind, index, width| Tile { kind, index, width };
        let hashes = |level| TileKind::Hashes { level };
        for (path, expected) in [
            ("0/000", tile(hashes(0), 0, 256)),
            ("0/x001/x234/067", tile(hashes(0), 1_234_067, 256)),
            ("63/999.p/1", tile(hashes(63), 999, 1)),
            ("entries/x001/000.p/255", tile(TileKind::Entries, 1000, 255)),
        ] {
            assert_eq!(path.parse(), Ok(expected));
        }
    }

    #[test]
    fn invalid_tile_paths_are_refused() {
        for bad in [
            "",
            "0",
            "0/",
            "0/0",
            "0/0000",
            "0/x000/001",
            "0/001/234",
            "0/x001/x234",
            "00/000",
            "64/000",
            "-1/000",
            "+1/000",
            "data/000",
            "0/000.p/0",
            "0/000.p/256",
            "0/000.p/300",
            "0/000.p/007",
            "0/000.p/",
            "0/000/",
            "0/+01",
            "0/x999/x999/x999/x999/x999/x999/x999/999",
        ] {
            assert_eq!(bad.parse::<Tile>(), Err(ParseTileError), "{bad}");
        }
    }
}
