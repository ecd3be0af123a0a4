//! Tests that an audit executes valid blocks, refuses invalid blocks, and compares signed
//! checkpoints.

use std::{assert_matches, sync::Arc};

use precinto_core::{
    audit::{Audit, AuditError, CheckpointComparison, Refusal},
    open::Tools,
};
use precinto_execution::PreparedBlock;
use precinto_protocol::{
    block::{Block, BlockContent, BlockError, BlockPlace},
    checkpoint::{Checkpoint, Note, SignedCheckpoint},
    hash::Hash,
    keys::SigningKey,
};
use precinto_storage::{BlockSummary, Ledger, StorageIdentity, memory::MemoryDisk};
use precinto_vm::Engine;

use crate::world::{ATTESTER, NODE, START_MS, UNKNOWN_AUTHOR, blocks, genesis, key, new_tools};

struct Auditor {
    disk: MemoryDisk,
    tools: Tools,
    audit: Audit,
}

fn identity() -> StorageIdentity {
    StorageIdentity { storage_id: [1; 16], node: 0, genesis: genesis().hash() }
}

impl Auditor {
    fn new() -> Auditor {
        let folder = tempfile::tempdir().unwrap();
        let tools = new_tools(&Arc::new(Engine::new().unwrap()), folder.path());
        let disk = MemoryDisk::new();
        let ledger = Ledger::create_in_memory(&disk, identity()).unwrap();
        let audit = Audit::open(ledger, &genesis(), &tools).unwrap();
        Auditor { disk, tools, audit }
    }

    /// Closes the audit, and opens it again on the same ledger.
    fn reopen(self) -> Auditor {
        let Auditor { disk, tools, audit } = self;
        drop(audit);
        let ledger = Ledger::open_in_memory(&disk, &identity()).unwrap();
        let audit = Audit::open(ledger, &genesis(), &tools).unwrap();
        Auditor { disk, tools, audit }
    }

    /// Executes a block, and returns the number of its items for which the leader is to blame.
    fn take(&mut self, block: &Block) -> Result<usize, AuditError> {
        let prepared = PreparedBlock::new(block.clone(), &self.tools.keys);
        let executed = self.audit.execute(&prepared, Hash::ZERO)?;
        let blamed = executed.effects.items_blamed_on_leader().count();
        let after = self.audit.advance(executed).unwrap();
        self.audit.ledger().commit_state(&after).unwrap();
        Ok(blamed)
    }

    fn refuses(&mut self, block: &Block) -> Refusal {
        match self.take(block) {
            Err(AuditError::Refused(refusal)) => refusal,
            other => panic!("{other:?}"),
        }
    }

    fn head(&self) -> BlockSummary {
        self.audit.ledger().head().unwrap().block
    }

    fn compare(&self, checkpoint: Checkpoint, key: &SigningKey) -> CheckpointComparison {
        let signed = SignedCheckpoint::sign(checkpoint, 1, 5, key);
        let attester = key_of_the_node();
        let signatures = vec![signed.note_signature(&attester)];
        let note = Note { text: checkpoint.body(), signatures }.to_string();
        self.audit.compare(&note, 1, &attester).unwrap()
    }
}

fn key_of_the_node() -> [u8; 32] {
    key(ATTESTER).public().to_bytes()
}

/// Returns `block` with altered content or position, signed with the key of seed `by`.
fn altered(block: &Block, by: u8, alter: impl FnOnce(&mut BlockContent, &mut BlockPlace)) -> Block {
    let header = &block.header;
    let mut content = block.content();
    let mut place = BlockPlace {
        origin: header.origin,
        term: header.term,
        raft_index: header.raft_index,
        previous: header.previous,
    };
    alter(&mut content, &mut place);
    Block::sign(&content, place, &key(by))
}

#[test]
fn every_block_is_executed_and_its_leader_is_blamed_for_invalid_items() {
    let mut auditor = Auditor::new();
    let blocks = blocks(genesis().hash());
    let (first, rest) = blocks.split_at(blocks.len() / 2);
    let mut blamed: usize = first.iter().map(|block| auditor.take(block).unwrap()).sum();
    let mut auditor = auditor.reopen();
    blamed += rest.iter().map(|block| auditor.take(block).unwrap()).sum::<usize>();
    assert!(blamed > 20, "strangers' items and garbage: {blamed}");
    assert_eq!(auditor.head().height, blocks.len() as u64);
}

#[test]
fn an_invalid_next_block_is_refused_and_changes_nothing() {
    let mut auditor = Auditor::new();
    let blocks = blocks(genesis().hash());
    auditor.take(&blocks[0]).unwrap();
    let next = &blocks[1];
    let unchanged = |_: &mut BlockContent, _: &mut BlockPlace| {};
    let stranger = key(UNKNOWN_AUTHOR).key_id();
    assert_eq!(
        auditor.refuses(&altered(next, UNKNOWN_AUTHOR, unchanged)),
        Refusal::UnknownLeader(stranger)
    );
    let mut forged = next.clone();
    forged.signature[0] ^= 1;
    assert_eq!(auditor.refuses(&forged), BlockError::BadSignature.into());
    let again = altered(next, NODE, |_, place| place.raft_index = 1);
    assert_eq!(auditor.refuses(&again), Refusal::OutOfOrder);
    let back = altered(next, NODE, |_, place| place.term = 0);
    assert_eq!(auditor.refuses(&back), Refusal::OutOfOrder);
    let early = altered(next, NODE, |content, _| content.time_ms = START_MS);
    let elsewhere = altered(next, NODE, |_, place| place.origin.channel = Hash::ZERO);
    for block in [&blocks[2], &early, &elsewhere] {
        assert_matches!(auditor.refuses(block), Refusal::Discontinuous(_));
    }
    assert_eq!(auditor.head().height, 1);
    auditor.take(next).unwrap();
}

#[test]
fn a_checkpoint_agrees_contradicts_or_is_invalid() {
    let mut auditor = Auditor::new();
    let blocks = blocks(genesis().hash());
    auditor.take(&blocks[0]).unwrap();
    let first = auditor.head();
    auditor.take(&blocks[1]).unwrap();
    let at = |size, root| Checkpoint { genesis: genesis().hash(), epoch: 0, size, root };
    let good = at(first.log_size, first.log_root);
    let attester = key(ATTESTER);
    assert_eq!(auditor.compare(good, &attester), CheckpointComparison::Same(first.clone()));
    let other = at(first.log_size, Hash::ZERO);
    let differs = CheckpointComparison::Differs { signed: other, block: Some(first.clone()) };
    assert_eq!(auditor.compare(other, &attester), differs);
    let within = at(first.log_size + 1, first.log_root);
    let differs = CheckpointComparison::Differs { signed: within, block: None };
    assert_eq!(auditor.compare(within, &attester), differs);
    let later = at(auditor.head().log_size + 1, first.log_root);
    assert_eq!(auditor.compare(later, &attester), CheckpointComparison::Ahead);
    assert_eq!(auditor.compare(good, &key(UNKNOWN_AUTHOR)), CheckpointComparison::NotSigned);
    let elsewhere = Checkpoint { genesis: Hash::ZERO, ..good };
    assert_eq!(auditor.compare(elsewhere, &attester), CheckpointComparison::NotSigned);
}
