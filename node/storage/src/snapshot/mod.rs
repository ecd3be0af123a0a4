//! Logical snapshots: the state at one Raft index, as sorted chunks of keys and values.
//!
//! Because it is logical and sorted, a snapshot is byte-identical on all nodes that applied the
//! same Raft entry, regardless of release and disk. It holds the plain state, the record logs, and
//! the newest block's leaf with its proof. It holds no blocks, other leaves or outcomes. The
//! manifest lists the hashes of the chunks. The receiving node builds the state tree and the record
//! logs from the snapshot, and compares the resulting state root with the state root in the
//! manifest. Attested checkpoints confirm that the manifest is authentic.

mod build;
mod load;

use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    hash::{Hash, tagged},
    log::{Frontier, MAX_TREE_SIZE, leaf_hash},
};

pub(crate) use build::UNFINISHED_SNAPSHOT_DIRECTORY;
pub use build::{SnapshotFiles, build};
pub use load::{LoadedSnapshot, SnapshotLoader};

use crate::{
    engine::Table,
    error::StorageError,
    ledger::{BlockSummary, LogNode},
    raft_log::SnapshotMark,
};

/// Version of the manifest and the chunks.
pub const SNAPSHOT_VERSION: u32 = 2;

/// Maximum size of an encoded chunk. A chunk is sent as one frame, and an interrupted transfer
/// resumes at a chunk boundary.
pub const SNAPSHOT_CHUNK_BYTES: usize = 1024 * 1024;

/// Maximum number of chunks in a snapshot: 64 GiB of state, with a manifest of 2 MiB.
pub const MAX_SNAPSHOT_CHUNKS: usize = 65_536;

/// Maximum size of an encoded manifest: 34 bytes of CBOR for each chunk hash, plus 64 KiB for the
/// other fields.
pub const MAX_MANIFEST_BYTES: usize = MAX_SNAPSHOT_CHUNKS * 34 + 64 * 1024;

/// The description of a snapshot: its position in the ledger, and the hashes of its chunks.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Manifest {
    #[n(0)]
    version: u32,
    /// The newest block: its height, content hash, time and roots.
    #[n(1)]
    pub block: BlockSummary,
    /// The newest Raft entry that was applied.
    #[n(2)]
    pub applied: SnapshotMark,
    /// The log's frontier just before `block_leaf` was appended.
    #[n(3)]
    pub log_before: Frontier,
    /// The block's own leaf, which is the last leaf of the log. Every state proof depends on it.
    /// `None` before the first block.
    #[n(4)]
    #[cbor(with = "minicbor::bytes")]
    pub block_leaf: Option<Vec<u8>>,
    /// Raft's membership as of `applied` (opaque).
    #[n(5)]
    #[cbor(with = "minicbor::bytes")]
    pub membership: Vec<u8>,
    /// Hash of each chunk, in order.
    #[n(6)]
    pub chunks: Vec<Hash>,
}

impl Manifest {
    /// The manifest as CBOR.
    pub fn encode(&self) -> Vec<u8> {
        cbor::encode(self)
    }

    /// Decodes a manifest and checks its internal consistency. The caller must check its
    /// authenticity against attested checkpoints.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`].
    pub fn decode(bytes: &[u8]) -> Result<Manifest, StorageError> {
        let bad_snapshot = |reason: &str| StorageError::BadSnapshot(reason.into());
        if bytes.len() > MAX_MANIFEST_BYTES {
            return Err(bad_snapshot("manifest too long"));
        }
        let manifest: Manifest =
            cbor::decode(bytes).map_err(|error| bad_snapshot(&error.to_string()))?;
        let Manifest { version, block, applied, log_before, block_leaf, chunks, .. } = &manifest;
        if *version != SNAPSHOT_VERSION {
            return Err(bad_snapshot("this release does not support the snapshot's version"));
        }
        if chunks.len() > MAX_SNAPSHOT_CHUNKS {
            return Err(bad_snapshot("too many chunks"));
        }
        let last_leaf_index = block.log_size.checked_sub(1);
        if block_leaf.is_some() != last_leaf_index.is_some()
            || log_before.size() != last_leaf_index.unwrap_or_default()
        {
            return Err(bad_snapshot("the log size does not match the block"));
        }
        if block.log_size > MAX_TREE_SIZE
            || manifest.log_frontier_and_nodes().0.root() != block.log_root
        {
            return Err(bad_snapshot("the log does not match the block's log root"));
        }
        if applied.index < block.raft_index || applied.term < block.raft_term {
            return Err(bad_snapshot("the newest entry is older than the newest block"));
        }
        Ok(manifest)
    }

    /// Returns the log's frontier after the block, and the nodes that are needed to prove the
    /// block's leaf and all later leaves.
    pub(crate) fn log_frontier_and_nodes(&self) -> (Frontier, Vec<LogNode>) {
        let mut log = self.log_before.clone();
        let node = |(level, index, hash)| LogNode { level, index, hash };
        let mut nodes: Vec<LogNode> = log.nodes().map(node).collect();
        if let Some(leaf) = &self.block_leaf {
            let leaf = leaf_hash(leaf);
            log.append_with(leaf, |level, index, hash| nodes.push(node((level, index, *hash))));
        }
        (log, nodes)
    }

    /// The snapshot's identity: equal on all nodes that applied the same entry.
    pub fn hash(&self) -> Hash {
        tagged("precinto/snapshot-manifest", &[&self.encode()])
    }
}

/// The hash of an encoded chunk, as the manifest lists it.
fn chunk_hash(chunk: &[u8]) -> Hash {
    tagged("precinto/snapshot-chunk", &[chunk])
}

/// The kind of a chunk's item. A snapshot holds the kinds in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
enum Kind {
    /// State key -> value.
    #[n(0)]
    State,
    /// State key -> entry count and Merkle frontier of a record log.
    #[n(1)]
    RecordLog,
    /// Length-prefixed state key, entry index -> entry.
    #[n(2)]
    RecordEntry,
}

impl Kind {
    const ALL: [Kind; 3] = [Kind::State, Kind::RecordLog, Kind::RecordEntry];

    fn table(self) -> Table {
        match self {
            Kind::State => Table::State,
            Kind::RecordLog => Table::RecordLogs,
            Kind::RecordEntry => Table::RecordEntries,
        }
    }
}

/// A key-value pair of a snapshot. A chunk is the CBOR array of its items.
#[derive(Encode, Decode)]
struct Item {
    #[n(0)]
    kind: Kind,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    key: Vec<u8>,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    value: Vec<u8>,
}
