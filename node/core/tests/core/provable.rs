//! Tests which states remain provable as the members' signatures arrive.

use std::sync::Arc;

use precinto_core::{
    attest::SLOT_MS,
    provable::{Provable, Version},
};
use precinto_protocol::{
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    log::Frontier,
    registry::{RegistryKey, Signer, SignerSet},
    state::{Entry, StateKey, Trie},
};
use precinto_storage::{
    BlockBatch, BlockSummary, Ledger, LedgerView, StorageIdentity, memory::MemoryDisk,
};

/// The member of each of the nodes 1 to 4. Nodes 3 and 4 belong to the same member.
const MEMBERS: [&str; 4] = ["br", "pe", "uy", "uy"];

fn summary(height: u64) -> BlockSummary {
    BlockSummary {
        height,
        raft_index: height,
        raft_term: 1,
        content_hash: Hash::ZERO,
        time_ms: height * SLOT_MS,
        state_root: Hash::ZERO,
        log_size: height,
        log_root: Hash::ZERO,
        outcome_count: 0,
        event_count: 0,
    }
}

/// Returns a ledger whose state has a signer set.
fn ledger() -> LedgerView {
    let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
    let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
    let signer = |(node, member): (u64, &str)| Signer { node, member: member.into(), key: [0; 32] };
    let signers = (1..).zip(MEMBERS).map(signer).collect();
    let signers = SignerSet { version: 1, attest_members: None, signers };
    let key = RegistryKey::signer_set().into_bytes();
    ledger
        .commit_block(&BlockBatch {
            summary: summary(0),
            commit_index: 0,
            block: Vec::new(),
            state_writes: vec![(key, Some(cbor::encode(&signers)))],
            record_logs: Vec::new(),
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier: Frontier::new(),
            membership: Vec::new(),
        })
        .unwrap();
    ledger.view()
}

struct World {
    provable: Provable,
    view: LedgerView,
}

impl World {
    fn new() -> World {
        World { provable: Provable::default(), view: ledger() }
    }

    fn version(&self, height: u64) -> Version {
        Version { block: summary(height), trie: Trie::new(), view: self.view.clone() }
    }

    fn executed(&self, heights: impl IntoIterator<Item = u64>) {
        heights.into_iter().for_each(|height| self.provable.add_version(self.version(height), 0));
    }

    fn signed(&self, node: u64, size: u64) {
        let checkpoint = Checkpoint { genesis: Hash::ZERO, epoch: 0, size, root: Hash::ZERO };
        let signed = SignedCheckpoint { checkpoint, node, time_s: 1, signature: [0; 64] };
        self.provable.add_cosignature(&signed).unwrap();
    }

    /// Returns the height and the signers of the newest provable state.
    fn proven(&self) -> Option<(u64, Vec<u64>)> {
        let proven = self.provable.proven()?;
        let nodes = proven.cosignatures.iter().map(|signed| signed.node).collect();
        Some((proven.version.block.height, nodes))
    }
}

#[test]
fn a_state_can_be_proven_once_most_members_signed_it() {
    let world = World::new();
    world.executed(1..=3);
    world.signed(3, 2);
    world.signed(4, 2);
    world.signed(9, 2);
    assert_eq!(world.proven(), None, "two nodes of one member, and a stranger");
    world.signed(1, 2);
    assert_eq!(world.proven(), Some((2, vec![3, 4, 9, 1])));
    world.signed(1, 1);
    world.signed(2, 1);
    assert_eq!(world.proven().unwrap().0, 2, "nothing older takes its place");
    world.signed(2, 2);
    assert_eq!(world.proven().unwrap().1.len(), 5, "late signatures are welcome");
    world.signed(1, 3);
    world.signed(2, 3);
    assert_eq!(world.proven(), Some((3, vec![1, 2])));
}

#[test]
fn a_signature_may_come_before_the_version_that_it_is_of() {
    let world = World::new();
    world.executed([1]);
    world.signed(1, 2);
    world.executed([2]);
    world.signed(2, 2);
    assert_eq!(world.proven(), Some((2, vec![1, 2])));
}

#[test]
fn the_last_block_of_a_slot_is_kept_if_it_is_signed() {
    let world = World::new();
    world.executed([1]);
    let mut late = world.version(2);
    late.block.time_ms = SLOT_MS + 1;
    world.provable.add_version(late, 0);
    world.signed(1, 2);
    world.signed(2, 2);
    assert_eq!(world.proven(), Some((2, vec![1, 2])));
}

#[test]
fn however_many_wait_some_old_and_the_newest_can_still_be_signed() {
    let world = World::new();
    world.executed(1..=1_000);
    for size in 1..=1_000 {
        world.signed(1, size);
        world.signed(2, size);
    }
    assert_eq!(world.proven().unwrap().0, 1_000);
}

#[test]
fn an_idle_node_retains_one_version() {
    let world = World::new();
    let mut versions = Vec::new();
    let mut retained = |height| {
        world.executed([height]);
        versions.push(Arc::downgrade(&world.provable.newest().unwrap()));
        world.signed(1, height);
        if height >= 200 {
            world.signed(2, height);
        }
        versions.iter().filter(|version| version.strong_count() > 0).count()
    };
    assert_eq!((1..200).map(&mut retained).max(), Some(64), "while too few members sign");
    assert_eq!([200, 201].map(retained), [1, 1]);
}

#[test]
fn waiting_versions_are_bounded_by_the_memory_that_they_hold() {
    // Build a tree of 5 MB. A block with many writes copies all of it.
    let key = |n: u32| StateKey::new(7).component(&n.to_be_bytes()).unwrap();
    let mut keys: Vec<_> = (0..50_000).map(key).collect();
    keys.sort();
    let entry = Entry::plain(b"");
    let trie = Trie::from_sorted(keys.iter().map(|key| (key, entry))).unwrap();
    let retained = |writes| {
        let world = World::new();
        let mut versions = Vec::new();
        for height in 1..=60 {
            world
                .provable
                .add_version(Version { trie: trie.clone(), ..world.version(height) }, writes);
            versions.push(Arc::downgrade(&world.provable.newest().unwrap()));
        }
        versions.iter().filter_map(|it| Some(it.upgrade()?.block.height)).collect::<Vec<_>>()
    };
    assert_eq!(retained(10), Vec::from_iter(1..=60));
    assert_eq!(retained(10_000), Vec::from_iter(34..=60));
}

#[test]
fn another_ledger_begins_anew() {
    let world = World::new();
    world.executed([1]);
    world.signed(1, 1);
    world.signed(2, 1);
    world.provable.reset_to(world.version(7));
    assert_eq!(world.proven(), None);
    world.signed(1, 7);
    world.signed(2, 7);
    assert_eq!(world.proven(), Some((7, vec![1, 2])));
}
