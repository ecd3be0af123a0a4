//! Tests that a repair rebuilds the ledger, and loses nothing that the node acknowledged or signed.

use std::assert_matches;

use super::{
    StorageCopy, by_snapshot, examine, intact, n, named,
    world::{BLOCKS, BlockGenerator, NODE, genesis_hash, identity, plain_key, transaction},
};
use crate::{
    HardState, SnapshotMark, StorageError,
    engine::Table,
    keys::{self, meta},
};
use precinto_protocol::cbor;

/// Rebuilds the ledger with `blocks` blocks, and activates it. Returns the new path of the old
/// ledger.
fn rebuilt(copy: &StorageCopy, blocks: u64) -> Result<std::path::PathBuf, StorageError> {
    let rebuild = copy.backend.channel().begin_rebuild(identity()).unwrap();
    for batch in &BlockGenerator::of(blocks).1 {
        rebuild.ledger().commit_block(batch).unwrap();
    }
    rebuild.activate()
}

#[test]
fn a_rebuilt_ledger_keeps_the_signed_checkpoint_and_the_evidence() {
    let copy = StorageCopy::of(&intact());
    copy.put(Table::State, plain_key(3).as_bytes(), b"another value");
    copy.delete(Table::Blocks, &n(2));
    copy.put_raw(Table::Checkpoints, &keys::checkpoint(9, 8), b"unreadable");
    let promised = copy.get(Table::RaftMeta, meta::HARD_STATE);
    let aside = rebuilt(&copy, BLOCKS).unwrap();
    assert!(aside.ends_with("damaged-1-ledger-0") && aside.exists());
    assert_eq!(copy.findings(), []);
    assert_eq!(copy.get(Table::RaftMeta, meta::HARD_STATE), promised);
    // Opening removes leftovers, but keeps the damaged ledger that the repair moved away.
    let (_, ledger) = copy.backend.channel().open(NODE, &genesis_hash()).unwrap();
    assert!(aside.exists());
    let (world, _) = BlockGenerator::of(BLOCKS);
    let refused = ledger.save_own_checkpoint(&world.checkpoint(4));
    assert_matches!(refused, Err(StorageError::ContradictsSigned { signed: 24, .. }));
    assert_eq!(ledger.view().evidence(0, 9).unwrap().len(), 1);
    drop(ledger);
    // A rebuilt ledger can be rebuilt again after new damage.
    copy.delete(Table::Blocks, &n(2));
    assert!(rebuilt(&copy, BLOCKS).unwrap().exists() && aside.exists());
    assert_eq!(copy.findings(), []);
}

#[test]
fn a_rebuilt_ledger_must_match_the_signed_checkpoint() {
    let copy = StorageCopy::of(&intact());
    let refused = rebuilt(&copy, BLOCKS - 1);
    assert_matches!(refused, Err(StorageError::ContradictsSigned { signed: 24, requested: 20 }));
    copy.put_raw(Table::Meta, meta::SIGNED, b"unreadable");
    assert_matches!(rebuilt(&copy, BLOCKS), Err(StorageError::FormatVersion { .. }));
    // The ledger in use is unchanged.
    assert_eq!(copy.findings().len(), 1);
}

#[test]
fn a_rebuilt_ledger_that_ends_before_the_raft_log_starts_is_refused() {
    let copy = StorageCopy::of(&intact());
    let mark = SnapshotMark { index: 12, term: 3 };
    copy.put(Table::RaftMeta, meta::MARK, &cbor::encode(&mark));
    copy.write(Table::RaftEntries, |batch| batch.delete_range(Table::RaftEntries, n(1), n(13)));
    copy.change(Table::RaftMeta, meta::HARD_STATE, |state: &mut HardState| state.commit = 12);
    copy.delete(Table::Meta, meta::SIGNED);
    let refused = rebuilt(&copy, BLOCKS - 1);
    assert!(matches!(refused, Err(StorageError::Compacted { first: 13 })), "{refused:?}");
    assert!(rebuilt(&copy, BLOCKS).is_ok());
}

#[test]
fn index_and_log_nodes_are_recomputed_from_a_genesis_or_a_snapshot() {
    let levels = [0, 1, 3];
    for (backend, height) in [(intact(), 2), (by_snapshot(2), BLOCKS + 2)] {
        let copy = StorageCopy::of(&backend);
        copy.delete(Table::Transactions, transaction(height, 0).as_bytes());
        copy.put(Table::Transactions, transaction(height, 1).as_bytes(), &[7; 12]);
        copy.put(Table::Transactions, &[9; 32], &[0; 12]);
        copy.put_raw(Table::Transactions, &[8; 32], b"unreadable");
        for level in levels {
            // Damage the newest node of this level, which the last block completed.
            let size = 4 * if height == 2 { BLOCKS } else { height };
            let key = keys::page(&[level], (size >> level) - 1);
            copy.write(Table::LogNodes, |batch| batch.put(Table::LogNodes, key, &[0x41, 7]));
        }
        assert!(copy.findings().len() >= 5, "{:?}", copy.findings());
        copy.backend.channel().reindex(&identity()).unwrap();
        assert_eq!(named(&examine(&copy.backend.channel())), []);
    }
}

#[test]
fn reindexing_refuses_a_corrupt_ledger() {
    let copy = StorageCopy::of(&intact());
    copy.delete(Table::Leaves, &keys::page(&[], 8));
    let refused = copy.backend.channel().reindex(&identity());
    assert_matches!(refused, Err(StorageError::Corrupt { .. }));
}
