//! Snapshots: decoding manifests, and loading the chunks that a manifest lists.

use minicbor::bytes::ByteVec;
use precinto_protocol::{
    cbor,
    hash::{Hash, tagged},
    log::{Frontier, leaf_hash},
    state::{Entry, StateKey, Trie},
};
use precinto_storage::{
    BlockSummary, Ledger, LedgerView, RecordLogHead, SnapshotMark, StorageError, StorageIdentity,
    memory::MemoryDisk,
    snapshot::{Manifest, SnapshotLoader, build},
};

use crate::choices::Choices;

/// Maximum number of items in a snapshot.
const MAX_ITEMS: usize = 12;

/// Items per chunk. The number is small, so that a snapshot has several chunks.
const CHUNK_ITEMS: usize = 4;

const IDENTITY: StorageIdentity =
    StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash([7; 32]) };

/// An item of a chunk as it is encoded: kind, key, value.
type Item = (u8, ByteVec, ByteVec);

/// Decodes the input as a manifest, or generates chunks and their manifest from it. An invalid
/// chunk must be refused, and an accepted snapshot must be a usable ledger.
pub(crate) fn snapshot(bytes: &[u8]) {
    if let Ok(manifest) = Manifest::decode(bytes) {
        assert_eq!(manifest.encode(), bytes);
        drop(load(manifest, &[]));
    }
    let mut choices = Choices::new(bytes);
    let chunks = chunks(&mut choices);
    let manifest = manifest(&chunks);
    let Ok(disk) = load(manifest.clone(), &chunks) else { return };
    let ledger = Ledger::open_in_memory(&disk, &IDENTITY).expect("a finished ledger opens");
    let head = ledger.head().expect("it has a head");
    assert_eq!((&head.block, head.frontier.root()), (&manifest.block, manifest.block.log_root));
    let leaf = ledger.view().leaf(0).expect("the ledger can be read");
    assert_eq!(leaf, manifest.block_leaf);
    let items = |chunks: &[Vec<u8>]| -> Vec<Item> {
        chunks.iter().flat_map(|chunk| cbor::decode::<Vec<Item>>(chunk).expect("items")).collect()
    };
    let mut rebuilt = Vec::new();
    let again = build(&ledger.view(), |chunk| {
        rebuilt.push(chunk.to_vec());
        Ok(())
    });
    again.expect("what was loaded can be handed on");
    assert_eq!(items(&rebuilt), items(&chunks));
}

/// Returns a ledger whose state is one record.
pub(crate) fn ledger_with(key: &StateKey, value: Vec<u8>) -> Ledger {
    let item: Item = (0, key.as_bytes().to_vec().into(), value.into());
    let chunks = [cbor::encode(&vec![item])];
    let disk = load(manifest(&chunks), &chunks).expect("the snapshot is valid");
    Ledger::open_in_memory(&disk, &IDENTITY).expect("a finished ledger opens")
}

fn load(manifest: Manifest, chunks: &[Vec<u8>]) -> Result<MemoryDisk, StorageError> {
    let old = MemoryDisk::new();
    let new = MemoryDisk::new();
    let old = Ledger::create_in_memory(&old, IDENTITY)?;
    let mut loader = SnapshotLoader::in_memory(&new, IDENTITY, manifest)?;
    for chunk in chunks {
        loader.put_chunk(chunk)?;
    }
    loader.verify(check)?.copy_local_data_from(&old)?;
    Ok(new)
}

/// Builds the state tree, as a node does before it uses a loaded ledger.
fn check(view: &LedgerView) -> Result<(), StorageError> {
    let bad = |reason: &str| StorageError::BadSnapshot(reason.into());
    let mut entries = Vec::new();
    for item in view.state_entries() {
        let (key, value) = item?;
        entries.push((StateKey::from_bytes(&key).map_err(|_| bad("key"))?, Entry::plain(&value)));
    }
    for item in view.record_logs() {
        let (key, head) = item?;
        let log: Frontier = cbor::decode(&head.commitment).map_err(|_| bad("record log"))?;
        entries
            .push((StateKey::from_bytes(&key).map_err(|_| bad("key"))?, Entry::record_log(&log)));
    }
    entries.sort_by(|(a, _), (b, _)| a.cmp(b));
    let sorted = entries.iter().map(|(key, entry)| (key, *entry));
    Trie::from_sorted(sorted).map(drop).map_err(|_| bad("a key twice"))
}

/// Generates chunks with sorted items, unsorted items or arbitrary bytes.
fn chunks(choices: &mut Choices<'_>) -> Vec<Vec<u8>> {
    let mut items = choices.list(MAX_ITEMS, item);
    if choices.below(4) != 3 {
        items.sort();
        items.dedup_by(|(kind, key, _), (before, former, _)| (kind, key) == (before, former));
    }
    let mut chunks: Vec<Vec<u8>> =
        items.chunks(CHUNK_ITEMS).map(|items| cbor::encode(&items.to_vec())).collect();
    if choices.below(8) == 7 {
        chunks.push(choices.bytes(64));
    }
    chunks
}

fn item(choices: &mut Choices<'_>) -> Item {
    let key =
        StateKey::new(2).component(&[choices.below(4) as u8]).expect("short").as_bytes().to_vec();
    let (kind, key, value) = match choices.below(4) {
        0 => (0, key, choices.bytes(8)),
        1 => {
            let mut log = Frontier::new();
            let count = choices.below(4);
            (0..count).for_each(|_| log.append(Hash(choices.any())));
            let head = RecordLogHead { count: count as u64, commitment: cbor::encode(&log) };
            (1, key, cbor::encode(&head))
        }
        2 => {
            let index = choices.below(4) as u64;
            let key = [&[key.len() as u8][..], &key, &index.to_be_bytes()].concat();
            (2, key, choices.bytes(8))
        }
        _ => (choices.below(4) as u8, choices.bytes(12), choices.bytes(12)),
    };
    (kind, key.into(), value.into())
}

fn manifest(chunks: &[Vec<u8>]) -> Manifest {
    let hashes: Vec<Hash> =
        chunks.iter().map(|chunk| tagged("precinto/snapshot-chunk", &[chunk])).collect();
    let before = Frontier::new();
    let leaf = ByteVec::from(b"leaf".to_vec());
    let mut log = before.clone();
    log.append(leaf_hash(&leaf));
    let block = BlockSummary {
        height: 1,
        raft_index: 1,
        raft_term: 1,
        content_hash: Hash::ZERO,
        time_ms: 1,
        state_root: Hash::ZERO,
        log_size: log.size(),
        log_root: log.root(),
        outcome_count: 0,
        event_count: 0,
    };
    let applied = SnapshotMark { index: 1, term: 1 };
    let membership = ByteVec::from(Vec::new());
    let version = 2_u32;
    let encoded = cbor::encode(&(version, block, applied, before, leaf, membership, hashes));
    Manifest::decode(&encoded).expect("a manifest is an array of these")
}
