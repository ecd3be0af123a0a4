//! Tests that the same blocks give the same bytes on every node. The result must not depend on the
//! storage engine, the number of threads that check signatures, the module cache, or restarts.

use std::{path::Path, sync::Arc, thread};

use minicbor::bytes::ByteVec;
use precinto_consensus::Committed;
use precinto_core::{
    LedgerCell,
    apply::{Applier, prepare},
    open::{Tools, open},
    provable::Provable,
};
use precinto_execution::{BlockEffects, KeyCache, PrecheckedItem, precheck};
use precinto_protocol::{block::Block, outcome::Outcome};
use precinto_storage::{
    ChannelDirectory, Ledger, StorageIdentity, memory::MemoryDisk, snapshot::build,
};
use precinto_vm::Engine;

use crate::world::{blocks, genesis, new_tools};

fn check(items: &[ByteVec], keys: &KeyCache, threads: usize) -> Vec<PrecheckedItem> {
    thread::scope(|scope| {
        let parts = items.chunks(items.len().div_ceil(threads));
        let checks: Vec<_> = parts
            .map(|part| {
                scope.spawn(|| part.iter().map(|item| precheck(item, keys)).collect::<Vec<_>>())
            })
            .collect();
        checks.into_iter().flat_map(|check| check.join().unwrap()).collect()
    })
}

/// The result of a run: the effects of each block, and the snapshot.
#[derive(PartialEq, Debug)]
struct RunResult {
    effects: Vec<BlockEffects>,
    manifest: Vec<u8>,
    chunks: Vec<Vec<u8>>,
}

/// The storage backend of a node's ledger.
#[derive(Clone, Copy, PartialEq)]
enum Backend {
    Memory,
    Disk,
    /// On disk, and reopened before every block. Each block then gets its own table files, which
    /// causes compactions.
    Reopened,
}

/// Returns the applier of a node that has just started with this ledger.
pub(crate) fn start(ledger: Ledger, tools: &Tools) -> Applier {
    let executor = open(&ledger, &genesis(), tools).unwrap();
    Applier::new(executor, LedgerCell::new(ledger), Provable::default())
}

pub(crate) fn execute(
    applier: &mut Applier,
    block: &Block,
    (tools, threads): (&Tools, usize),
) -> BlockEffects {
    let index = block.header.raft_index;
    let bytes = block.encode();
    let entry = Committed { index, term: block.header.term, block: bytes, change: None };
    let job = prepare(entry, |items| check(items, &tools.keys, threads));
    applier.apply(job).unwrap().effects.unwrap()
}

/// Executes the blocks with a module cache in `compiled`.
fn run(blocks: &[Block], backend: Backend, threads: usize, compiled: &Path) -> RunResult {
    let genesis = genesis().hash();
    let engine = Arc::new(Engine::new().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let directory = ChannelDirectory::new(folder.path());
    let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis };
    let ledger = match backend {
        Backend::Memory => Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap(),
        Backend::Disk | Backend::Reopened => directory.create(identity).unwrap().1,
    };
    let mut tools = new_tools(&engine, compiled);
    let mut applier = start(ledger, &tools);
    let mut effects = Vec::new();
    for block in blocks {
        if backend == Backend::Reopened {
            drop(applier);
            tools = new_tools(&engine, compiled);
            applier = start(directory.open(1, &genesis).unwrap().1, &tools);
        }
        effects.push(execute(&mut applier, block, (&tools, threads)));
    }
    let mut chunks = Vec::new();
    let manifest = build(&applier.ledger().view(), |chunk| {
        chunks.push(chunk.to_vec());
        Ok(())
    });
    RunResult { effects, manifest: manifest.unwrap().encode(), chunks }
}

#[test]
fn the_same_blocks_leave_the_same_bytes_on_every_node() {
    let blocks = blocks(genesis().hash());
    let cold = tempfile::tempdir().unwrap();
    let warm = tempfile::tempdir().unwrap();
    let first = run(&blocks, Backend::Memory, 1, warm.path());
    let kinds = first.effects.iter().flat_map(|effects| &effects.outcomes);
    let committed =
        kinds.clone().filter(|(_, record)| record.outcome == Outcome::Committed).count();
    let outcomes = kinds.count();
    assert!(committed > 50 && outcomes - committed > 50, "{committed} of {outcomes}: both kinds");
    for (backend, threads, compiled) in [
        (Backend::Memory, 7, cold.path()),
        (Backend::Memory, 2, cold.path()),
        (Backend::Disk, 1, warm.path()),
        (Backend::Disk, 7, warm.path()),
        (Backend::Reopened, 2, warm.path()),
    ] {
        let again = run(&blocks, backend, threads, compiled);
        for (block, (expected, found)) in first.effects.iter().zip(&again.effects).enumerate() {
            assert_eq!(found, expected, "block {} with {threads} threads", block + 1);
        }
        assert!(again == first, "the snapshots differ");
    }
}
