//! Tests that backfill gives a ledger that started from a snapshot exactly the rows of a founding
//! node's ledger.

use std::{fs, sync::Arc};

use precinto_core::{
    BlockRead,
    backfill::{Backfill, BackfillError, Source, Step},
    open::{self, Tools},
    read_block_range,
};
use precinto_protocol::block::{Block, BlockContent, BlockPlace};
use precinto_storage::{
    ChannelDirectory, Ledger, LogBatch, RaftLog, StorageIdentity,
    memory::{MemoryDisk, MemoryVolume},
    snapshot::build,
    verify::{Check, Examination, differences},
};
use precinto_vm::Engine;

use crate::{
    block_range::execute,
    world::{NODE, blocks, genesis, key, new_tools},
};

fn identity() -> StorageIdentity {
    StorageIdentity { storage_id: [1; 16], node: 1, genesis: genesis().hash() }
}

fn world() -> (Tools, Vec<Block>) {
    let compiled = tempfile::tempdir().unwrap();
    (new_tools(&Arc::new(Engine::new().unwrap()), compiled.path()), blocks(genesis().hash()))
}

fn founder(blocks: &[Block], tools: &Tools) -> Ledger {
    let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity()).unwrap();
    execute(&ledger, blocks, tools);
    ledger
}

/// Returns `start`, followed by empty blocks up to `height` that the registered node signed.
fn continued(start: &[Block], height: usize) -> Vec<Block> {
    let mut blocks = start.to_vec();
    while let Some(last) = blocks.last().filter(|_| blocks.len() < height) {
        let origin = last.header.origin;
        let previous = last.header.content;
        let place =
            BlockPlace { origin, term: 1, raft_index: last.header.raft_index + 1, previous };
        blocks.push(Block::sign(&BlockContent::new(last.time_ms() + 1, vec![]), place, &key(NODE)));
    }
    blocks
}

struct Node {
    directory: ChannelDirectory,
    raft_log: RaftLog,
    ledger: Ledger,
    tools: Tools,
    backfill: Backfill,
    /// Heights that peers were asked for.
    fetched: Vec<u64>,
    errors: Vec<BackfillError>,
}

impl Node {
    fn open(directory: ChannelDirectory, tools: &Tools) -> Node {
        if !directory.exists() {
            directory.create(identity()).unwrap();
        }
        let (raft_log, ledger) = directory.open(1, &genesis().hash()).unwrap();
        let backfill = Backfill::new(directory.clone(), genesis(), tools.clone());
        let tools = tools.clone();
        let fetched = Vec::new();
        let errors = Vec::new();
        Node { directory, raft_log, ledger, tools, backfill, fetched, errors }
    }

    fn new(tools: &Tools) -> Node {
        Node::open(ChannelDirectory::in_memory(MemoryVolume::new()), tools)
    }

    fn install(mut self, source: &Ledger) -> Node {
        let mut chunks = Vec::new();
        let manifest = build(&source.view(), |chunk| {
            chunks.push(chunk.to_vec());
            Ok(())
        })
        .unwrap();
        let reset =
            LogBatch { snapshot: Some(manifest.applied), sync: true, ..LogBatch::default() };
        let mut install = self.directory.begin_install(identity(), manifest).unwrap();
        chunks.iter().for_each(|chunk| install.loader().put_chunk(chunk).unwrap());
        let (staged, _) = open::verify_snapshot(install, &genesis(), &self.tools).unwrap();
        self.ledger = staged.activate(&self.raft_log, &self.ledger).unwrap();
        self.raft_log.append(&[reset]).unwrap();
        self.directory.remove_leftovers().unwrap();
        self
    }

    fn execute(self, blocks: &[Block]) -> Node {
        execute(&self.ledger, blocks, &self.tools);
        self
    }

    /// Runs up to `steps` steps with peers numbered from 0, and returns whether the history is
    /// complete.
    fn run(&mut self, peers: &[&Ledger], steps: usize) -> bool {
        let histories =
            (0..).zip(peers.iter().map(|it| it.view().history_start_height().unwrap())).collect();
        for _ in 0..steps {
            match self.backfill.step(&self.ledger, &histories, &|| true) {
                Ok(Step::Complete) => return true,
                Ok(Step::Fetch { peer, from }) => {
                    let reply = read_block_range(&peers[peer as usize].view(), from, 0).unwrap();
                    let BlockRead::Available(range) = reply else {
                        panic!("node {peer} lacks {from}")
                    };
                    self.fetched.push(from);
                    self.backfill.receive(range.blocks);
                }
                Ok(_) => {}
                Err(error) => self.errors.push(error),
            }
        }
        false
    }

    #[track_caller]
    fn becomes(&mut self, founder: &Ledger, peers: &[&Ledger]) {
        assert!(self.run(peers, 1000), "{:?}", self.errors);
        let own = self.ledger.view();
        let expected = founder.view();
        assert_eq!(differences(&own, &expected).unwrap().2, []);
        for height in 0..=founder.head().unwrap().block.height {
            assert_eq!(own.block(height).unwrap(), expected.block(height).unwrap());
        }
        assert_eq!(self.directory.segments().unwrap(), []);
    }
}

#[test]
fn the_ledger_is_intact_after_every_extension() {
    let (tools, blocks) = world();
    let complete = founder(&continued(&blocks, 262), &tools);
    let mut node = Node::new(&tools).install(&complete);
    let mut bases = vec![262];
    let cramped = node.backfill.step(&node.ledger, &[(0, 0)].into(), &|| false).unwrap();
    assert!(matches!(cramped, Step::Waiting(_)) && node.directory.segments().unwrap().is_empty());
    for _ in 0..600 {
        node.run(&[&complete], 1);
        let base = node.ledger.view().base_height().unwrap();
        if !bases.contains(&base) {
            bases.push(base);
            let mut examination = Examination::open(&node.directory, 1, &genesis().hash()).unwrap();
            for checked in Check::ALL.map(|check| examination.run(check)) {
                assert_eq!(
                    (checked.findings, checked.incomplete_reason),
                    (vec![], None),
                    "base {base}"
                );
            }
        }
    }
    assert_eq!(bases, [262, 6, 0]);
    node.becomes(&complete, &[]);
}

#[test]
fn false_histories_and_silent_peers_are_passed_over() {
    let (tools, blocks) = world();
    let complete = founder(&blocks[..5], &tools);
    let silent = founder(&[], &tools);
    // The false history either reaches the snapshot's height, or ends earlier, where the true
    // blocks do not continue it.
    for height in [5, 3] {
        let malicious = founder(&continued(&blocks[..1], height), &tools);
        let mut node = Node::new(&tools).install(&complete);
        assert!(!node.run(&[&silent, &malicious], 30));
        assert_eq!(node.ledger.view().base_height().unwrap(), 5);
        node.becomes(&complete, &[&silent, &malicious, &complete]);
        let names_liar = |it: &BackfillError| matches!(it, BackfillError::OtherHistory(it) if it == &[Source::Peer(1)]);
        assert!(node.errors.iter().any(names_liar), "{:?}", node.errors);
    }
}

#[test]
fn a_snapshot_discards_neither_own_blocks_nor_progress() {
    let (tools, blocks) = world();
    let [third, fifth, complete] = [3, 5, 7].map(|height| founder(&blocks[..height], &tools));
    let mut node = Node::new(&tools).install(&third).execute(&blocks[3..5]);
    assert!(!node.run(&[&third], 5));
    let mut node = node.install(&complete);
    // No peer has blocks 4 and 5.
    let late = Node::new(&tools).install(&fifth).execute(&blocks[5..7]);
    node.becomes(&complete, &[&late.ledger, &third]);
    assert_eq!(node.fetched, [1, 2, 6, 7, 3]);
}

#[test]
fn a_step_with_the_replaced_ledger_does_not_remove_that_ledger() {
    let (tools, blocks) = world();
    let node = Node::new(&tools).execute(&blocks[..1]);
    let replaced = node.ledger.clone();
    let mut node = node.install(&founder(&blocks[..2], &tools));
    node.backfill.step(&replaced, &[].into(), &|| true).unwrap();
    assert_eq!(node.directory.segments().unwrap().len(), 1);
}

#[test]
fn a_replaced_ledger_of_another_history_is_given_up() {
    let (tools, blocks) = world();
    let complete = founder(&blocks[..4], &tools);
    let forked = Node::new(&tools).execute(&continued(&blocks[..1], 2));
    forked.install(&complete).becomes(&complete, &[&complete]);
}

#[test]
fn a_malicious_peer_cannot_make_the_node_discard_its_own_blocks() {
    let (tools, blocks) = world();
    let complete = founder(&blocks[..3], &tools);
    let malicious = founder(&continued(&blocks[..2], 3), &tools);
    let mut node = Node::new(&tools).execute(&blocks[..2]).install(&complete);
    assert!(!node.run(&[&malicious], 12));
    assert_eq!(node.errors.len(), 3);
    // The node falls back to a replay from the genesis, for which only the malicious peer has
    // blocks.
    node.run(&[&malicious], 1);
    let late = Node::new(&tools).install(&founder(&blocks[..2], &tools)).execute(&blocks[2..3]);
    node.becomes(&complete, &[&late.ledger]);
}

#[test]
fn a_power_failure_at_any_write_loses_no_block() {
    let (tools, blocks) = world();
    let blocks = continued(&blocks[..1], 4);
    let complete = founder(&blocks, &tools);
    let late = Node::new(&tools).install(&founder(&blocks[..2], &tools)).execute(&blocks[2..]);
    let survives = |writes: u64| {
        let volume = MemoryVolume::new();
        let open = || Node::open(ChannelDirectory::in_memory(volume.clone()), &tools);
        let mut node = open().execute(&blocks[..2]).install(&complete);
        volume.fail_writes_after(writes);
        let is_whole = node.run(&[&late.ledger], 20);
        drop(node);
        volume.crash(|_| 0);
        open().becomes(&complete, &[&late.ledger]);
        is_whole
    };
    assert!((0..100).position(survives) > Some(10));
}

#[test]
fn an_archive_supplies_what_no_peer_has() {
    let (tools, blocks) = world();
    let complete = founder(&blocks[..5], &tools);
    let late = Node::new(&tools).install(&founder(&blocks[..2], &tools)).execute(&blocks[2..5]);
    // The second archive ends with a block that a recovery cut off, and is therefore kept.
    for (archived, is_kept) in [(blocks[..3].to_vec(), false), (continued(&blocks[..2], 3), true)] {
        let root = tempfile::tempdir().unwrap();
        let open = |name| Node::open(ChannelDirectory::new(root.path().join(name)), &tools);
        drop(open("old").execute(&archived));
        let mut node = open("data").install(&complete);
        assert!(!node.run(&[&late.ledger], 5));
        fs::rename(root.path().join("old"), root.path().join("data/archive")).unwrap();
        node.becomes(&complete, &[&late.ledger]);
        assert_eq!(node.directory.has_archive(), is_kept);
    }
}
