//! Tests reading complete blocks from a ledger, page by page.

use std::sync::Arc;

use precinto_core::{
    BlockRead,
    open::{self, Tools},
    read_block_range,
    replay::Replay,
};
use precinto_execution::PreparedBlock;
use precinto_protocol::block::{Block, BlockRange};
use precinto_storage::{
    ChannelDirectory, Ledger, StorageIdentity, memory::MemoryDisk, snapshot::build,
};
use precinto_vm::Engine;

use crate::world::{blocks, genesis, new_tools};

struct World {
    tools: Tools,
    identity: StorageIdentity,
    ledger: Ledger,
    blocks: Vec<Block>,
}

/// A ledger with every block.
fn world() -> World {
    let folder = tempfile::tempdir().unwrap();
    let tools = new_tools(&Arc::new(Engine::new().unwrap()), folder.path());
    let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: genesis().hash() };
    let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
    let blocks = blocks(genesis().hash());
    execute(&ledger, &blocks, &tools);
    World { tools, identity, ledger, blocks }
}

pub(crate) fn execute(ledger: &Ledger, blocks: &[Block], tools: &Tools) {
    let mut replay = Replay::begin(ledger.clone(), &genesis(), tools).unwrap();
    for block in blocks {
        let prepared = PreparedBlock::new(block.clone(), &tools.keys);
        let executed = replay.execute(&prepared, None).unwrap();
        replay.commit(executed, block.encode()).unwrap();
    }
}

fn range(ledger: &Ledger, from: u64, max_bytes: usize) -> BlockRange {
    match read_block_range(&ledger.view(), from, max_bytes).unwrap() {
        BlockRead::Available(range) => range,
        elsewhere @ BlockRead::BeforeSnapshot { .. } => panic!("{elsewhere:?}"),
    }
}

#[test]
fn pages_are_bounded_by_bytes_and_never_empty_before_the_end() {
    let World { ledger, blocks, .. } = world();
    let newest = blocks.len() as u64;
    let two = blocks[2].encode().len() + blocks[3].encode().len();
    let cases = [
        (1, usize::MAX, newest),
        (3, two, 2),
        (3, two - 1, 1),
        (3, 0, 1),
        (newest + 1, two, 0),
        (u64::MAX, two, 0),
    ];
    for (from, max_bytes, count) in cases {
        let page = range(&ledger, from, max_bytes);
        assert_eq!((page.newest, page.blocks.len() as u64), (newest, count), "from {from}");
        for (found, height) in page.blocks.into_iter().zip(from..) {
            assert_eq!(found.block, blocks[height as usize - 1].encode());
            let summary = ledger.view().summary(height).unwrap().unwrap();
            assert_eq!(found.state_root, summary.state_root);
        }
    }
}

#[test]
fn a_ledger_that_came_by_a_snapshot_says_where_it_begins() {
    let World { tools, identity, blocks, .. } = world();
    let (older, newer) = blocks.split_at(blocks.len() / 2);
    let source = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
    execute(&source, older, &tools);
    let mut chunks = Vec::new();
    let manifest = build(&source.view(), |chunk| {
        chunks.push(chunk.to_vec());
        Ok(())
    });
    let folder = tempfile::tempdir().unwrap();
    let directory = ChannelDirectory::new(folder.path());
    let (raft_log, old) = directory.create(identity).unwrap();
    let mut install = directory.begin_install(identity, manifest.unwrap()).unwrap();
    for chunk in &chunks {
        install.loader().put_chunk(chunk).unwrap();
    }
    let (staged, _) = open::verify_snapshot(install, &genesis(), &tools).unwrap();
    let ledger = staged.activate(&raft_log, &old).unwrap();
    execute(&ledger, newer, &tools);

    let first = older.len() as u64 + 1;
    for from in [1, first - 1] {
        let elsewhere = read_block_range(&ledger.view(), from, usize::MAX).unwrap();
        assert_eq!(elsewhere, BlockRead::BeforeSnapshot { first });
    }
    assert_eq!(range(&ledger, first, usize::MAX).blocks.len(), newer.len());
}
