//! What a leader must not order, or orders twice, convicts it.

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
    world::{ATTESTER, NODE, START_MS, STEP_MS, STRANGER, UY, genesis, key, new_tools},
};

pub(crate) fn new_ledger(disk: &MemoryDisk, node: u64) -> Ledger {
    let identity = StorageIdentity { storage_id: [1; 16], node, genesis: genesis().hash() };
    Ledger::create_in_memory(disk, identity).unwrap()
}

#[test]
fn a_leader_is_convicted_once_by_what_it_should_have_refused() {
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
        // Only the registry tells that nobody has this key.
        (by(STRANGER, channel), false),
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
            evidence::keep_blame(&applier.ledger(), &effects, &nodes).unwrap();
        }
        let kept = evidence::kept(&applier.ledger().view()).unwrap();
        assert_eq!(kept.len(), usize::from(convicted), "{item:?}");
        for evidence in kept {
            assert_eq!(evidence.verify(&channel, &nodes), Ok(Some(&nodes[0])));
        }
    }
}

/// A node whose leader made the second of three blocks, and what follows it, `lie` milliseconds
/// later than it told others; its ledger on `disk`, and the log's size after each block.
fn led(lie: u64, disk: &MemoryDisk) -> (Attestation, Ledger, Vec<u64>) {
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
        let time_ms = START_MS + height * STEP_MS + if height == 2 { lie } else { 0 };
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
    let (mut node, ledger, _) = led(0, &MemoryDisk::new());
    let (peer, _, sizes) = led(1, &MemoryDisk::new());
    for (size, convicted) in [(sizes[0], 0), (sizes[1], 1), (sizes[2], 1)] {
        let theirs = peer.block_around(size).unwrap().unwrap();
        node.hear_block(&theirs, 2).unwrap();
        let kept = evidence::kept(&ledger.view()).unwrap();
        assert_eq!(kept.len(), convicted, "after the block that ends at {size}");
        assert!(kept.iter().all(|it| it.verify(&channel, &nodes) == Ok(Some(&nodes[0]))));
    }
    assert!(peer.block_around(sizes[2] + 1).unwrap().is_none());
}

#[test]
fn two_blocks_are_no_failure_while_a_snapshot_takes_the_ledgers_place() {
    let disk = MemoryDisk::new();
    let (mut node, ledger, _) = led(0, &disk);
    let (peer, _, sizes) = led(1, &MemoryDisk::new());
    // The ledger takes no more writes, as one that is being replaced.
    disk.fail_writes();
    assert!(ledger.sync().is_err());
    node.hear_block(&peer.block_around(sizes[1]).unwrap().unwrap(), 2).unwrap();
    assert_eq!(evidence::kept(&ledger.view()).unwrap(), []);
}
