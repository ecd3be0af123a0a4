//! Tests the evidence against a leader that orders an invalid item, or signs two blocks for one
//! position.

use std::sync::Arc;

use precinto_core::{
    LedgerCell,
    attest::{Attestation, Attester},
    evidence,
    provable::Provable,
};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    genesis::Genesis,
    hash::Hash,
    statement::{Call, Statement},
    transaction::Transaction,
};
use precinto_storage::{Ledger, StorageIdentity, memory::MemoryDisk};
use precinto_vm::Engine;

use crate::{
    determinism::{execute, start},
    world::{ATTESTER, NODE, START_MS, STEP_MS, UNKNOWN_AUTHOR, UY, genesis, key, new_tools},
};

pub(crate) fn new_ledger(disk: &MemoryDisk, node: u64) -> Ledger {
    let identity = StorageIdentity { storage_id: [1; 16], node, genesis: genesis().hash() };
    Ledger::create_in_memory(disk, identity).unwrap()
}

#[test]
fn evidence_of_an_invalid_item_is_stored_once_per_leader() {
    let Genesis { nodes, .. } = genesis();
    let channel = genesis().hash();
    let by = |author: u8, channel| {
        let call = Call {
            channel,
            contract: "probe".into(),
            contract_version: 1,
            method: "w".into(),
            args: Vec::new(),
            nonce: [author; 16],
            expires_ms: START_MS + 9 * STEP_MS,
            on_behalf: None,
        };
        Transaction::new(Statement::sign(call, &key(author))).encode()
    };
    let mut forged = by(UY, channel);
    let signature = forged.len() - 2;
    forged[signature] ^= 1;
    let compiled = tempfile::tempdir().unwrap();
    let engine = Arc::new(Engine::new().unwrap());
    for (item, convicted) in [
        (vec![1, 2, 3], true),
        (by(UY, Hash([1; 32])), true),
        (forged, true),
        // Proving that a key is not enrolled would need the registry, so no evidence is stored.
        (by(UNKNOWN_AUTHOR, channel), false),
        (by(UY, channel), false),
    ] {
        let tools = new_tools(&engine, compiled.path());
        let mut applier = start(new_ledger(&MemoryDisk::new(), 1), &tools);
        let mut previous = Hash::ZERO;
        for height in 1..=2 {
            let origin = Origin { channel, epoch: 0 };
            let place = BlockPlace { origin, term: 1, raft_index: height, previous };
            let content = BlockContent::new(START_MS + height * STEP_MS, vec![item.clone()]);
            let block = Block::sign(&content, place, &key(NODE));
            previous = block.header.content;
            let effects = execute(&mut applier, &block, (&tools, 1));
            evidence::store_bad_item(&applier.ledger(), &effects, &nodes).unwrap();
        }
        let kept = evidence::load_all(&applier.ledger().view()).unwrap();
        assert_eq!(kept.len(), usize::from(convicted), "{item:?}");
        for evidence in kept {
            assert_eq!(evidence.verify(&channel, &nodes), Ok(Some(&nodes[0])));
        }
    }
}

/// Builds a node with three blocks on `disk`. The leader has shifted the second block's time by
/// `shift_ms`, so nodes with different shifts have different histories. Returns the attestation,
/// the ledger, and the log's size after each block.
fn node_with_blocks(shift_ms: u64, disk: &MemoryDisk) -> (Attestation, Ledger, Vec<u64>) {
    let channel = genesis().hash();
    let nodes = Arc::new(genesis().nodes);
    let compiled = tempfile::tempdir().unwrap();
    let tools = new_tools(&Arc::new(Engine::new().unwrap()), compiled.path());
    let mut applier = start(new_ledger(disk, 1), &tools);
    let mut previous = Hash::ZERO;
    let mut sizes = Vec::new();
    let origin = Origin { channel, epoch: 0 };
    for height in 1..=3 {
        let place = BlockPlace { origin, term: 1, raft_index: height, previous };
        let time_ms = START_MS + height * STEP_MS + if height == 2 { shift_ms } else { 0 };
        let content = BlockContent::new(time_ms, vec![vec![1]]);
        let block = Block::sign(&content, place, &key(NODE));
        previous = block.header.content;
        sizes.push(execute(&mut applier, &block, (&tools, 1)).log.size());
    }
    let attester = Attester {
        node: 1,
        member: "uy".into(),
        origin,
        key: key(ATTESTER),
        ledger: LedgerCell::new(applier.ledger()),
        provable: Provable::default(),
    };
    (Attestation::new(attester, nodes).unwrap(), applier.ledger(), sizes)
}

#[test]
fn a_leader_that_gives_nodes_different_blocks_is_convicted_when_they_compare_them() {
    let channel = genesis().hash();
    let nodes = genesis().nodes;
    let (mut node, ledger, _) = node_with_blocks(0, &MemoryDisk::new());
    let (peer, _, sizes) = node_with_blocks(1, &MemoryDisk::new());
    for (size, convicted) in [(sizes[0], 0), (sizes[1], 1), (sizes[2], 1)] {
        let theirs = peer.header_at_size(size).unwrap().unwrap();
        node.receive_header(&theirs, 2).unwrap();
        let kept = evidence::load_all(&ledger.view()).unwrap();
        assert_eq!(kept.len(), convicted, "after the block that ends at {size}");
        assert!(kept.iter().all(|it| it.verify(&channel, &nodes) == Ok(Some(&nodes[0]))));
    }
    assert!(peer.header_at_size(sizes[2] + 1).unwrap().is_none());
}

#[test]
fn two_blocks_are_no_failure_while_a_snapshot_takes_the_ledgers_place() {
    let disk = MemoryDisk::new();
    let (mut node, ledger, _) = node_with_blocks(0, &disk);
    let (peer, _, sizes) = node_with_blocks(1, &MemoryDisk::new());
    // Make the ledger refuse writes, as it does while a snapshot replaces it.
    disk.fail_writes();
    assert!(ledger.sync().is_err());
    node.receive_header(&peer.header_at_size(sizes[1]).unwrap().unwrap(), 2).unwrap();
    assert_eq!(evidence::load_all(&ledger.view()).unwrap(), []);
}
