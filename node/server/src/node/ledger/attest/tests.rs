//! Attestation over real connections, with synthetic blocks.

mod fixture;

use std::sync::Arc;

use precinto_protocol::{
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    keys::PublicKey,
};
use precinto_storage::{
    Ledger, StorageError,
    memory::MemoryDisk,
    snapshot::{SnapshotLoader, build},
};

use precinto_core::{
    LedgerCell,
    attest::{Attestation, Attester, to_stored_checkpoint},
    boundary::{Boundary, boundary},
    provable::Provable,
};

use crate::node::health::halt::WritesStopped;
use fixture::{
    Fixture, LEAVES_PER_BLOCK, NODE_UNDER_TEST, ORIGIN, TestLedger, attestation_key, false_root,
    gossip, identity, nodes, signed, wait_until,
};

fn has_valid_signature(signed: &SignedCheckpoint) -> bool {
    let node = nodes().into_iter().find(|node| node.id == signed.node).unwrap();
    signed.verify(&PublicKey::from_bytes(&node.attestation_key).unwrap())
}

#[tokio::test]
async fn a_checkpoint_is_signed_and_durable_before_it_is_sent() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    fixture.commit_block();
    let expected = fixture.commit_block();
    let received = fixture.receive(2, expected.size).await;
    assert_eq!((received.checkpoint, received.node), (expected, NODE_UNDER_TEST));
    assert!(has_valid_signature(&received));
    // The checkpoint survives a power failure at this moment.
    fixture.storage.disk.crash(0);
    let reopened = Ledger::open_in_memory(&fixture.storage.disk, &identity()).unwrap();
    let persisted = reopened.view().last_checkpoint(NODE_UNDER_TEST).unwrap();
    assert_eq!(persisted, Some(to_stored_checkpoint(&received)));
    let conflicting = to_stored_checkpoint(&signed(NODE_UNDER_TEST, false_root(expected, 1)));
    let refused = reopened.save_own_checkpoint(&conflicting);
    assert!(matches!(refused, Err(StorageError::ContradictsSigned { .. })));
}

#[tokio::test]
async fn a_restarted_node_resends_its_checkpoint_and_signs_only_larger_sizes() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    let first = fixture.commit_block();
    let earlier_checkpoint = fixture.receive(2, first.size).await;
    let storage = fixture.stop().await;

    let mut fixture = Fixture::start(storage, &[2]).await;
    assert_eq!(
        fixture.receive(2, first.size).await,
        earlier_checkpoint,
        "the stored checkpoint is resent with its original signature"
    );
    let second = fixture.commit_block();
    assert_eq!(fixture.receive(2, second.size).await.checkpoint, second);
    assert_eq!(fixture.signed_count(), 1);
    let mut storage = fixture.stop().await;

    // This block is executed while attestation is stopped, so it is not signed yet.
    let third = storage.commit_block();
    let mut fixture = Fixture::start(storage, &[2]).await;
    assert_eq!(fixture.receive(2, third.size).await.checkpoint, third);
}

#[tokio::test]
async fn a_conflict_with_its_own_earlier_checkpoint_halts_the_node() {
    for falsify in [|c| false_root(c, 9), |c: Checkpoint| Checkpoint { size: c.size + 1, ..c }] {
        let mut storage = TestLedger::new();
        let executed = storage.commit_block();
        let earlier_checkpoint = signed(NODE_UNDER_TEST, falsify(executed));
        storage.ledger.save_own_checkpoint(&to_stored_checkpoint(&earlier_checkpoint)).unwrap();
        let mut fixture = Fixture::start(storage, &[2]).await;
        wait_until(|| fixture.halt.reason().is_some()).await;
        assert!(fixture.halt.reason().unwrap().contains("contradicts its own earlier checkpoint"));
        // The halted node does not sign even a checkpoint that storage would accept.
        fixture.commit_block_and_wait(2).await;
        assert_eq!(fixture.signed_count(), 0);
        assert_eq!(fixture.storage.last_signed(), Some(earlier_checkpoint.checkpoint.size));
    }
}

#[tokio::test]
async fn agreeing_checkpoints_are_kept_and_those_ahead_wait() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3]).await;
    let first = fixture.commit_block();
    fixture.send(2, first);
    wait_until(|| fixture.storage.has_checkpoint(2, &first)).await;
    // Node 3 signs a false root for a size that this node has not reached yet.
    let ahead = fixture.storage.next_checkpoint();
    fixture.send(3, false_root(ahead, 9));
    fixture.commit_block_and_wait(2).await;
    wait_until(|| fixture.alarms("contradiction") == 1).await;
    assert_eq!(fixture.storage.evidence().len(), 1);
    assert!(fixture.storage.ledger.view().last_checkpoint(3).unwrap().is_none());
    assert_eq!(fixture.halt.reason(), None);
}

#[tokio::test]
async fn a_contradicting_minority_is_recorded_and_attestation_continues() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3]).await;
    let correct = fixture.commit_block();
    fixture.receive(3, correct.size).await;
    fixture.send(2, false_root(correct, 9));
    // A repeated checkpoint raises no second alarm.
    fixture.send(2, false_root(correct, 9));
    fixture.send(2, correct);
    wait_until(|| fixture.storage.has_checkpoint(2, &correct)).await;
    assert_eq!(fixture.alarms("contradiction"), 1);
    // Node 2 signed both roots.
    assert_eq!(fixture.storage.proven_misconduct(), [(2, "two-histories")]);
    // Only one member of four equivocates, so attestation continues.
    let next = fixture.commit_block();
    assert_eq!(fixture.receive(3, next.size).await.checkpoint, next);
    assert_eq!((fixture.halt.reason(), fixture.alarms("split")), (None, 0));
}

#[tokio::test]
async fn equivocation_is_proven_by_the_signers_own_checkpoints() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3]).await;
    let correct = fixture.commit_block();
    fixture.send(3, correct);
    wait_until(|| fixture.storage.has_checkpoint(3, &correct)).await;
    assert_eq!(fixture.storage.evidence(), []);
    // Node 3 had sent node 2 a different checkpoint, which node 2 forwards.
    fixture.peers[&2].send(gossip(signed(3, false_root(correct, 9))));
    wait_until(|| !fixture.storage.evidence().is_empty()).await;
    assert_eq!(fixture.storage.proven_misconduct(), [(3, "two-histories")]);
    assert_eq!(fixture.alarms("contradiction"), 1);
}

#[tokio::test]
async fn only_the_first_contradicting_checkpoint_of_a_node_is_forwarded() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3]).await;
    let first = fixture.commit_block();
    let second = fixture.commit_block();
    let false_checkpoint = false_root(first, 9);
    fixture.send(2, false_checkpoint);
    assert_eq!(
        fixture.peers.get_mut(&3).unwrap().receive_signed_by(2).await,
        signed(2, false_checkpoint)
    );
    fixture.send(2, false_root(second, 9));
    wait_until(|| fixture.alarms("contradiction") == 2).await;
    let third = fixture.commit_block();
    loop {
        // Check every checkpoint that node 3 receives, up to the next one of this node.
        let received = fixture.peers.get_mut(&3).unwrap().next().await;
        assert_eq!(received.node, NODE_UNDER_TEST, "{received:?}");
        if received.checkpoint == third {
            break;
        }
    }
}

#[tokio::test]
async fn a_false_checkpoint_and_a_later_correct_one_prove_equivocation() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    let checkpoints: Vec<Checkpoint> = (0..5).map(|_| fixture.commit_block()).collect();
    fixture.send(2, false_root(checkpoints[1], 9));
    wait_until(|| fixture.alarms("contradiction") == 1).await;
    fixture.send(2, checkpoints[0]);
    fixture.wait_processed(2).await;
    assert_eq!(
        fixture.storage.proven_misconduct(),
        [],
        "a correct checkpoint of a smaller size does not prove equivocation"
    );
    fixture.send(2, checkpoints[4]);
    wait_until(|| !fixture.storage.proven_misconduct().is_empty()).await;
    assert_eq!(fixture.storage.proven_misconduct(), [(2, "two-histories")]);
}

#[tokio::test]
async fn two_false_roots_at_one_size_prove_equivocation() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    let correct = fixture.commit_block();
    fixture.send(2, false_root(correct, 8));
    fixture.send(2, false_root(correct, 9));
    wait_until(|| !fixture.storage.proven_misconduct().is_empty()).await;
    assert_eq!(fixture.storage.proven_misconduct(), [(2, "two-histories")]);
}

#[tokio::test]
async fn a_consistent_false_history_is_outvoted_by_a_majority() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3, 4]).await;
    let correct = fixture.commit_block();
    fixture.receive(3, correct.size).await;
    fixture.send(3, correct);
    wait_until(|| fixture.storage.has_checkpoint(3, &correct)).await;
    fixture.show_block(2);
    fixture.send(2, false_root(correct, 9));
    wait_until(|| fixture.alarms("contradiction") == 1).await;
    assert_eq!(fixture.storage.proven_misconduct(), [], "two of four members are no majority");
    fixture.send(4, correct);
    wait_until(|| !fixture.storage.proven_misconduct().is_empty()).await;
    assert_eq!(fixture.storage.proven_misconduct(), [(2, "outvoted")]);
}

#[tokio::test]
async fn checkpoints_of_an_equivocating_node_no_longer_count() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3, 4]).await;
    let first = fixture.commit_block();
    fixture.receive(3, first.size).await;
    fixture.send(2, first);
    fixture.send(3, first);
    wait_until(|| fixture.proven() == Some((first.size, vec![1, 2, 3]))).await;
    // Node 4 forwards a conflicting checkpoint that node 2 also signed.
    fixture.peers[&4].send(gossip(signed(2, false_root(first, 9))));
    wait_until(|| fixture.proven().is_none()).await;
    fixture.send(4, first);
    wait_until(|| fixture.proven() == Some((first.size, vec![1, 3, 4]))).await;

    let second = fixture.commit_block();
    fixture.receive(3, second.size).await;
    fixture.send(2, second);
    wait_until(|| fixture.storage.has_checkpoint(2, &second)).await;
    fixture.wait_processed(2).await;
    assert_eq!(
        fixture.attested(),
        first.size as i64,
        "the signature of the equivocating node does not count"
    );
    fixture.send(3, second);
    wait_until(|| fixture.attested() == second.size as i64).await;
    assert_eq!(fixture.proven().unwrap().0, first.size, "two of four members are no majority");
}

#[tokio::test]
async fn a_false_checkpoint_of_the_empty_log_is_stored_as_evidence() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3]).await;
    let correct = fixture.commit_block();
    fixture.send(3, correct);
    wait_until(|| fixture.storage.has_checkpoint(3, &correct)).await;
    fixture.send(2, false_root(Checkpoint { size: 0, ..correct }, 9));
    wait_until(|| fixture.storage.evidence().len() == 1).await;
}

#[tokio::test]
async fn evidence_against_one_node_is_kept_once_across_restarts() {
    let mut storage = TestLedger::new();
    let checkpoints: Vec<Checkpoint> = (0..20).map(|_| storage.commit_block()).collect();
    // After the restart, the node remembers the one checkpoint that it stored as evidence.
    for (round, expected_alarms) in [(0, 20), (1, 19)] {
        let fixture = Fixture::start(storage, &[2]).await;
        for checkpoint in &checkpoints {
            // Sign with a new timestamp in each round, so that each would be separate evidence.
            let key = attestation_key(2);
            let false_checkpoint =
                SignedCheckpoint::sign(false_root(*checkpoint, 9), 2, round, &key);
            fixture.peers[&2].send(gossip(false_checkpoint));
        }
        wait_until(|| fixture.alarms("contradiction") == expected_alarms).await;
        fixture.wait_processed(2).await;
        assert_eq!(fixture.storage.evidence().len(), 1, "round {round}");
        storage = fixture.stop().await;
    }
}

#[tokio::test]
async fn a_contradicting_majority_halts_the_node_permanently() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3, 4]).await;
    let correct = fixture.commit_block();
    fixture.receive(2, correct.size).await;
    // Each node signs a different root, but all of them contradict this node.
    for node in [2, 3, 4] {
        assert_eq!(fixture.halt.reason(), None);
        fixture.send(node, false_root(correct, 8 + node as u8));
        wait_until(|| fixture.alarms("contradiction") == node - 1).await;
    }
    wait_until(|| fixture.halt.reason().is_some()).await;
    assert!(fixture.halt.reason().unwrap().contains("3 of 4 members at size 2"));
    assert_eq!(fixture.storage.evidence().len(), 3);
    fixture.commit_block_and_wait(2).await;
    assert_eq!(fixture.signed_count(), 1);
    assert_eq!(fixture.storage.last_signed(), Some(correct.size));
    let storage = fixture.stop().await;
    let refused = super::Halt::open(storage.data.path()).err().unwrap().to_string();
    assert!(refused.contains("3 of 4 members at size 2"), "{refused}");
}

#[tokio::test]
async fn an_even_split_suspends_signing_until_a_majority_agrees() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3, 4]).await;
    let correct = fixture.commit_block();
    fixture.receive(4, correct.size).await;
    fixture.send(2, false_root(correct, 9));
    fixture.send(3, false_root(correct, 9));
    wait_until(|| fixture.alarms("split") == 1).await;
    assert_eq!(fixture.halt.writes_stopped(), Some(WritesStopped::Disputed));
    let during_dispute = fixture.commit_block_and_wait(4).await;
    assert_eq!(fixture.storage.last_signed(), Some(correct.size));
    assert_eq!(fixture.halt.reason(), None);
    // Node 2 was repaired. With nodes 2 and 4, three of four members agree with this node.
    fixture.send(2, during_dispute);
    wait_until(|| fixture.storage.has_checkpoint(2, &during_dispute)).await;
    let after_dispute = fixture.commit_block();
    assert_eq!(fixture.receive(4, after_dispute.size).await.checkpoint, after_dispute);
    assert_eq!(fixture.alarms("split"), 1);
    assert_eq!(fixture.halt.writes_stopped(), None);
}

#[tokio::test]
async fn a_dispute_is_over_when_a_node_that_contradicts_is_replaced() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2, 3, 4]).await;
    let correct = fixture.commit_block();
    fixture.receive(4, correct.size).await;
    fixture.send(2, false_root(correct, 9));
    fixture.send(3, false_root(correct, 9));
    wait_until(|| fixture.halt.writes_stopped() == Some(WritesStopped::Disputed)).await;
    let mut nodes = nodes();
    nodes[1].retired_ms = Some(1);
    fixture.nodes.send_replace(Arc::new(nodes));
    wait_until(|| fixture.halt.writes_stopped().is_none()).await;
}

#[tokio::test]
async fn invalid_gossip_is_dropped_and_counted_without_evidence_or_a_halt() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    let within_block = fixture.storage.checkpoint_after_leaves(1);
    let correct = fixture.commit_block();
    fixture.receive(2, correct.size).await;
    let good = signed(2, correct);
    let false_checkpoint = false_root(correct, 9);
    let mut bad_signature = good;
    bad_signature.signature[10] ^= 1;
    let by_another_key = SignedCheckpoint::sign(false_checkpoint, 2, 1, &attestation_key(3));
    let wrong_origin = [
        Checkpoint { genesis: Hash([8; 32]), ..false_checkpoint },
        Checkpoint { epoch: u64::from(ORIGIN.epoch) + 1, ..false_checkpoint },
    ];
    let mut bad = vec![
        bad_signature,
        by_another_key,
        signed(NODE_UNDER_TEST, false_checkpoint),
        signed(9, false_checkpoint),
    ];
    bad.extend(wrong_origin.map(|checkpoint| signed(2, checkpoint)));
    for checkpoint in &bad {
        fixture.peers[&2].send(gossip(*checkpoint));
    }
    let mut with_trailing_byte = gossip(good);
    with_trailing_byte.push(0);
    for malformed in [b"".to_vec(), vec![0xff; 100], with_trailing_byte, cbor::encode(&good)] {
        fixture.peers[&2].send(malformed);
    }
    fixture.send(2, within_block);
    // A valid checkpoint after all the bad gossip is still processed.
    fixture.peers[&2].send(gossip(good));
    wait_until(|| fixture.storage.has_checkpoint(2, &correct)).await;
    let alarm_kinds = ["bad-checkpoint", "malformed-gossip", "checkpoint-within-block"];
    assert_eq!(alarm_kinds.map(|kind| fixture.alarms(kind)), [bad.len() as u64, 4, 1]);
    assert_eq!((fixture.alarms("contradiction"), fixture.storage.evidence().len()), (0, 0));
    assert_eq!(fixture.halt.reason(), None);
}

#[tokio::test]
async fn gossip_is_processed_before_the_first_block_and_between_blocks() {
    let mut fixture = Fixture::connected(TestLedger::new(), &[2, 3]).await;
    let ahead = fixture.storage.next_checkpoint();
    fixture.send(2, ahead);
    fixture.run();
    let first = fixture.commit_block();
    assert_eq!(first, ahead);
    wait_until(|| fixture.storage.has_checkpoint(2, &first)).await;
    // No new checkpoint is due yet, but gossip is still processed.
    fixture.receive(3, first.size).await;
    let second = fixture.commit_block();
    for _ in 0..100 {
        fixture.peers[&3].send(b"?".to_vec());
    }
    fixture.send(3, first);
    fixture.send(3, second);
    wait_until(|| {
        fixture.storage.has_checkpoint(3, &first) && fixture.storage.has_checkpoint(3, &second)
    })
    .await;
    assert_eq!(fixture.alarms("malformed-gossip"), 100);
    fixture.receive(3, second.size).await;
}

#[tokio::test]
async fn signing_pauses_during_a_snapshot_install_and_then_resumes() {
    let mut fixture = Fixture::start(TestLedger::new(), &[2]).await;
    let first = fixture.commit_block();
    fixture.receive(2, first.size).await;
    // Node 2 signs a log size in the middle of the next block. That raises an alarm only after this
    // node has handled the block.
    fixture.send(2, fixture.storage.checkpoint_after_leaves(1));
    fixture.wait_processed(2).await;
    let second = fixture.storage.commit_block();
    // The ledger refuses writes, as it does while a snapshot replaces it.
    fixture.storage.disk.fail_writes();
    assert!(fixture.storage.ledger.sync().is_err());
    assert!(matches!(fixture.storage.ledger.sync(), Err(StorageError::WritesDisabled)));
    fixture.announce();
    wait_until(|| fixture.alarms("checkpoint-within-block") == 1).await;
    assert_eq!((fixture.signed_count(), fixture.storage.last_signed()), (1, Some(first.size)));
    // A new ledger replaces the old one.
    fixture.storage.disk.crash(usize::MAX);
    fixture.storage.ledger = Ledger::open_in_memory(&fixture.storage.disk, &identity()).unwrap();
    fixture.cell.replace(fixture.storage.ledger.clone());
    fixture.announce();
    assert_eq!(fixture.receive(2, second.size).await.checkpoint, second);
}

#[test]
fn the_first_block_of_each_slot_is_signed() {
    let mut storage = TestLedger::new();
    storage.per_slot = 3;
    let attester = Attester {
        node: NODE_UNDER_TEST,
        member: "uy".into(),
        origin: ORIGIN,
        key: attestation_key(NODE_UNDER_TEST),
        ledger: LedgerCell::new(storage.ledger.clone()),
        provable: Provable::default(),
    };
    let mut attestation = Attestation::new(attester, Arc::new(nodes())).unwrap();
    let mut heights = Vec::new();
    for height in 1..=10 {
        storage.commit_block();
        // An idle period after block 4 causes that block to be signed in the middle of its slot.
        if let Some(draft) = attestation.draft(height == 4, 1).unwrap() {
            heights.push(
                attestation.handle_save_result(draft.save()).unwrap().unwrap().checkpoint.size
                    / LEAVES_PER_BLOCK,
            );
        }
    }
    assert_eq!(heights, [3, 4, 6, 9]);
}

#[test]
fn a_boundary_is_found_at_any_distance_from_the_head() {
    let mut storage = TestLedger::new();
    for head in 1..=20 {
        storage.commit_block();
        for height in 0..=head {
            let found = boundary(&storage.ledger.view(), height * LEAVES_PER_BLOCK).unwrap();
            assert!(matches!(found, Boundary::At(it) if it.height == height), "{height} of {head}");
        }
    }
}

/// Uses a ledger of three blocks, and a ledger loaded from its snapshot with one more block.
#[test]
fn boundary_classifies_log_sizes_before_and_after_a_snapshot() {
    let mut storage = TestLedger::new();
    let checkpoints: Vec<Checkpoint> = (0..3).map(|_| storage.commit_block()).collect();
    let view = storage.ledger.view();
    for (height, checkpoint) in (1..).zip(&checkpoints) {
        let found = boundary(&view, checkpoint.size).unwrap();
        let Boundary::At(summary) = found else { panic!("size {}", checkpoint.size) };
        assert_eq!((summary.height, summary.log_root), (height, checkpoint.root));
        let within_block = boundary(&view, checkpoint.size - 1).unwrap();
        assert!(matches!(within_block, Boundary::Within), "size {}", checkpoint.size - 1);
    }
    assert!(matches!(boundary(&view, 0).unwrap(), Boundary::At(genesis) if genesis.height == 0));
    for size in [3 * LEAVES_PER_BLOCK + 1, u64::MAX] {
        assert!(matches!(boundary(&view, size).unwrap(), Boundary::Ahead));
    }

    let mut chunks = Vec::new();
    let manifest = build(&view, |chunk| {
        chunks.push(chunk.to_vec());
        Ok(())
    });
    let disk = MemoryDisk::new();
    let mut loader = SnapshotLoader::in_memory(&disk, identity(), manifest.unwrap()).unwrap();
    chunks.iter().for_each(|chunk| loader.put_chunk(chunk).unwrap());
    loader.verify(|_| Ok(())).unwrap().copy_local_data_from(&storage.ledger).unwrap();
    storage.ledger = Ledger::open_in_memory(&disk, &identity()).unwrap();
    let newest = storage.commit_block();
    let view = storage.ledger.view();
    for size in 0..3 * LEAVES_PER_BLOCK {
        assert!(matches!(boundary(&view, size).unwrap(), Boundary::Unknown), "size {size}");
    }
    assert!(matches!(boundary(&view, 3 * LEAVES_PER_BLOCK).unwrap(), Boundary::At(_)));
    assert!(matches!(boundary(&view, 3 * LEAVES_PER_BLOCK + 1).unwrap(), Boundary::Within));
    assert!(matches!(boundary(&view, newest.size).unwrap(), Boundary::At(_)));
}
