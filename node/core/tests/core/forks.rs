//! Tests which nodes are accused when histories differ.

use std::{collections::BTreeMap, sync::Arc};

use precinto_core::{
    LedgerCell,
    apply::Applier,
    attest::{Attestation, Attester, Dispute, Notice},
    evidence,
    open::Tools,
    provable::Provable,
};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    hash::Hash,
    registry::Node,
};
use precinto_storage::memory::MemoryDisk;
use precinto_vm::Engine;
use tempfile::TempDir;

use crate::{
    blame::new_ledger,
    determinism::{execute, start},
    world::{START_MS, STEP_MS, genesis, key, new_tools},
};

/// A group of voters, each of a different member. The seed of a node's keys is its id.
struct Group {
    origin: Origin,
    registry: Arc<Vec<Node>>,
    nodes: BTreeMap<u64, (Applier, Attestation)>,
    tools: Tools,
    _compiled: TempDir,
}

impl Group {
    /// Creates a group in which all nodes have signed one block of term 1.
    fn new(count: u64) -> Group {
        let genesis = genesis();
        let compiled = tempfile::tempdir().unwrap();
        let node = |id: u64| {
            let member = format!("m{id}");
            let key = key(id as u8).public().to_bytes();
            Node { id, member, identity_key: key, attestation_key: key, ..genesis.nodes[0].clone() }
        };
        let mut group = Group {
            origin: Origin { channel: genesis.hash(), epoch: 0 },
            registry: Arc::new((1..=count).map(node).collect()),
            nodes: BTreeMap::new(),
            tools: new_tools(&Arc::new(Engine::new().unwrap()), compiled.path()),
            _compiled: compiled,
        };
        (1..=count).for_each(|id| group.restore(id));
        group.gossip(&Vec::from_iter(1..=count));
        group
    }

    /// Resets a node to the first block, as if it was restored from a disk copy.
    fn restore(&mut self, id: u64) {
        self.run(id, start(new_ledger(&MemoryDisk::new(), id), &self.tools));
        self.commit(&[id], (1, 1), 1);
    }

    fn restart(&mut self, id: u64) {
        let (applier, _) = self.nodes.remove(&id).unwrap();
        self.run(id, applier);
    }

    fn run(&mut self, id: u64, applier: Applier) {
        let attester = Attester {
            node: id,
            member: format!("m{id}"),
            origin: self.origin,
            key: key(id as u8),
            ledger: LedgerCell::new(applier.ledger()),
            provable: Provable::default(),
        };
        let steps = Attestation::new(attester, self.registry.clone()).unwrap();
        self.nodes.insert(id, (applier, steps));
    }

    fn at(&mut self, id: u64) -> &mut Attestation {
        &mut self.nodes.get_mut(&id).unwrap().1
    }

    /// Each node executes the blocks and signs the last one.
    fn commit(&mut self, ids: &[u64], (leader, term): (u64, u64), blocks: u64) {
        for id in ids {
            let (applier, steps) = self.nodes.get_mut(id).unwrap();
            for _ in 0..blocks {
                let head = applier.ledger().head().unwrap().block;
                let previous = if head.height == 0 { Hash::ZERO } else { head.content_hash };
                let raft_index = head.raft_index + 1;
                let place = BlockPlace { origin: self.origin, term, raft_index, previous };
                let content =
                    BlockContent::new(START_MS + raft_index * STEP_MS + term, vec![vec![1]]);
                execute(
                    applier,
                    &Block::sign(&content, place, &key(leader as u8)),
                    (&self.tools, 1),
                );
            }
            let saved = steps.draft(true, 1).unwrap().unwrap().save();
            steps.handle_save_result(saved).unwrap();
        }
    }

    /// Runs the periodic exchange among these nodes until every grace period is over. Headers
    /// arrive last.
    fn gossip(&mut self, ids: &[u64]) {
        for &from in ids.iter().cycle().take(5 * ids.len()) {
            let sender = self.at(from);
            sender.review_disputes().unwrap();
            let signed = *sender.newest().unwrap();
            let block = sender.last_signed_header().unwrap();
            let disputes = sender.take_disputes().unwrap();
            for &to in ids.iter().filter(|it| **it != from) {
                self.at(to).receive_checkpoint(signed, from).unwrap();
                for (_, message) in disputes.iter().filter(|it| it.0 == to) {
                    self.at(to).receive_dispute(message.clone(), from).unwrap();
                }
                self.at(to).receive_header(&block.unwrap(), from).unwrap();
            }
        }
    }

    fn named(&self, at: u64) -> Vec<(u64, &'static str)> {
        let kept = evidence::load_all(&self.nodes[&at].0.ledger().view()).unwrap();
        let valid =
            kept.iter().filter(|it| it.verify(&self.origin.channel, &self.registry).is_ok());
        valid.map(|it| (it.node, it.misconduct.code())).collect()
    }

    /// Whether the node halted, and whether it reported lost blocks.
    fn halt(&mut self, at: u64) -> (bool, bool) {
        let notices = self.at(at).take_notices();
        (
            notices.iter().any(|it| matches!(it, Notice::Halt(_))),
            notices.contains(&Notice::LostBlocks),
        )
    }

    /// Returns the node's signature of a false root, for a log that has `surplus` more leaves than
    /// its own.
    fn falsified(&mut self, id: u64, surplus: u64) -> SignedCheckpoint {
        let own = self.at(id).newest().unwrap().checkpoint;
        let wrong = Checkpoint { size: own.size + surplus, root: Hash([9; 32]), ..own };
        SignedCheckpoint::sign(wrong, id, 1, &key(id as u8))
    }
}

#[test]
fn only_the_restored_voter_is_named() {
    for (count, copied) in [(3, 2), (5, 3)] {
        for (lost, new) in [(1, 1), (1, 4), (4, 1)] {
            for (leader, signed) in [(1, true), (copied, true), (1, false)] {
                let what =
                    format!("{count} voters, {lost}/{new} blocks, leader {leader}, {signed}");
                let mut group = Group::new(count);
                let before = Vec::from_iter(1..copied + u64::from(signed));
                group.commit(&before, (leader, 2), lost);
                group.gossip(&before);
                group.restore(copied);
                let after = Vec::from_iter(copied..=count);
                group.commit(&after, (copied, 3), new);
                group.gossip(&after);
                group.restart(1);
                group.gossip(&Vec::from_iter(1..=count));
                let expected = Vec::from_iter(signed.then_some((copied, "two-histories")));
                for id in 1..=count {
                    assert_eq!(group.named(id), expected, "node {id}: {what}");
                    assert_eq!(group.halt(id), (id < copied, id < copied), "node {id}: {what}");
                }
            }
        }
    }
}

#[test]
fn a_node_that_stops_after_one_checkpoint_is_not_named_and_hands_over_later() {
    let mut group = Group::new(3);
    group.commit(&[1, 2], (1, 1), 1);
    group.gossip(&[1, 2]);
    group.restore(2);
    group.commit(&[2, 3], (3, 2), 2);
    let signed = *group.at(1).newest().unwrap();
    group.at(3).receive_checkpoint(signed, 1).unwrap();
    for _ in 0..2 {
        group.gossip(&[2, 3]);
        assert_eq!(group.named(3), []);
        group.restart(3);
    }
    group.restart(1);
    group.gossip(&[1, 3]);
    assert_eq!(group.named(3), [(2, "two-histories")]);
}

#[test]
fn a_wrong_root_from_the_same_blocks_is_outvoted() {
    for (term, shows_block, surplus) in [(2, true, 0), (2, true, 1), (1, false, 0)] {
        let mut group = Group::new(3);
        group.commit(&[1, 2, 3], (1, term), 1);
        group.commit(&[1, 2], (1, term), 1);
        let wrong = group.falsified(3, surplus);
        let block = group.at(3).last_signed_header().unwrap();
        for _ in 0..2 {
            group.at(1).receive_checkpoint(wrong, 3).unwrap();
            if shows_block {
                group.at(1).receive_header(&block.unwrap(), 3).unwrap();
            }
            group.gossip(&[1, 2]);
        }
        assert_eq!(group.named(1), [(3, "outvoted")], "{term} {shows_block} {surplus}");
    }
}

#[test]
fn unproven_claims_name_nobody_and_halt_nobody() {
    let mut group = Group::new(3);
    for (from, other) in [(2, 3), (3, 2)] {
        let true_one = *group.at(from).newest().unwrap();
        let forged = SignedCheckpoint { signature: [1; 64], ..group.falsified(from, 0) };
        let size = true_one.checkpoint.size;
        let key = key(from as u8).public().to_bytes();
        let differs = |signed| Dispute::Differs { signed, size, path: vec![], lacks_block: true };
        let misconduct = Misconduct::TwoHistories { first: forged, second: true_one, path: vec![] };
        for message in [
            differs(true_one),
            differs(forged),
            differs(group.falsified(other, 0)),
            Dispute::Signed(true_one),
            Dispute::Signed(forged),
            Dispute::Proven(Evidence { node: from, key, misconduct }.into()),
        ] {
            group.at(1).receive_dispute(message, from).unwrap();
        }
    }
    assert_eq!(evidence::load_all(&group.nodes[&1].0.ledger().view()).unwrap(), []);
    assert_eq!(group.at(1).take_notices(), []);
}
