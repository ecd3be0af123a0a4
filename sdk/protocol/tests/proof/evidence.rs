//! Evidence proves misconduct by a malicious node, and never by an honest one.

use base64ct::{Base64, Encoding};
use minicbor::bytes::{ByteArray, ByteVec};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    hash::{Hash, tagged},
    identity::NodeId,
    keys::SigningKey,
    limits::{GOVERNED_VERSION, NEWEST_VERSION},
    log::{Frontier, consistency_path, consistency_proof, leaf_hash},
    proof::{Cosignature, ProofBundle, ProofError},
    registry::Node,
    statement::{Call, Statement},
    transaction::Transaction,
};

use serde_json::json;

use crate::{
    golden::assert_golden,
    world::{World, attestation_key, key, officer},
};

const ACCUSED: NodeId = 2;

/// The channel, and a log of three leaves.
struct Fixture {
    channel: Hash,
    nodes: Vec<Node>,
}

impl Fixture {
    fn new() -> Fixture {
        let genesis = World::new().genesis;
        Fixture { channel: genesis.hash(), nodes: genesis.nodes }
    }

    /// The true checkpoint.
    fn history(&self, size: u64) -> Checkpoint {
        let mut log = Frontier::new();
        (0..size).for_each(|leaf| log.append(leaf_hash(&[leaf as u8])));
        Checkpoint { genesis: self.channel, epoch: 0, size, root: log.root() }
    }

    fn false_history(&self, size: u64) -> Checkpoint {
        Checkpoint { root: Hash([9; 32]), ..self.history(size) }
    }

    fn block(&self, items: &[Vec<u8>]) -> Block {
        self.block_of(&BlockContent::new(5, items.to_vec()))
    }

    fn block_of(&self, content: &BlockContent) -> Block {
        let origin = Origin { channel: self.channel, epoch: 0 };
        let place = BlockPlace { origin, term: 2, raft_index: 7, previous: Hash([3; 32]) };
        Block::sign(content, place, &identity_key(ACCUSED))
    }

    fn item(&self, channel: Hash, author: &SigningKey) -> Transaction {
        let call = Call {
            channel,
            contract: "aeo".into(),
            contract_version: 1,
            method: "suspend".into(),
            args: vec![0x80],
            nonce: [1; 16],
            expires_ms: 9,
            on_behalf: None,
        };
        Transaction::new(Statement::sign(call, author))
    }

    /// An item that names the officer as its author, who did not sign it.
    fn forged(&self) -> Vec<u8> {
        let mut item = self.item(self.channel, &officer()).encode();
        // The last byte is the empty list of endorsements; the byte before it ends the signature.
        let last = item.len() - 2;
        item[last] ^= 1;
        item
    }

    fn two_histories(&self, first: Checkpoint, second: Checkpoint) -> Evidence {
        let first = signed(ACCUSED, first);
        let second = signed(ACCUSED, second);
        by_checkpoints(Misconduct::TwoHistories { first, second, path: self.path(2, 3) })
    }

    /// Returns the consistency path from the log of `old` leaves to the log of `new` leaves.
    fn path(&self, old: u64, new: u64) -> Vec<Hash> {
        let leaf = |level, index: u64| (level == 0).then(|| leaf_hash(&[index as u8]));
        let proof = consistency_proof(old, new, leaf).unwrap();
        consistency_path(old, &self.history(old).root, &proof)
    }

    /// Creates evidence in which the accused signed `claimed`, and `others` signed the true log of
    /// `size` leaves.
    fn outvoted(&self, claimed: Checkpoint, size: u64, others: &[NodeId]) -> Evidence {
        let other = self.history(size);
        let cosignatures = others.iter().map(|node| Cosignature::from(&signed(*node, other)));
        by_checkpoints(Misconduct::Outvoted {
            checkpoint: signed(ACCUSED, claimed),
            other,
            path: if size == claimed.size { Vec::new() } else { self.path(claimed.size, size) },
            cosignatures: cosignatures.collect(),
        })
    }

    fn bad_item(&self, item: Vec<u8>, author: Option<&SigningKey>) -> Evidence {
        let good = self.item(self.channel, &officer()).encode();
        let block = ByteVec::from(self.block(&[good, item]).encode());
        let author = author.map(|author| ByteArray::from(author.public().to_bytes()));
        by_blocks(Misconduct::BadItem { block, item: 1, author })
    }

    fn two_blocks(&self, first: &Block, second: &Block) -> Evidence {
        let first = first.signed_header();
        let second = second.signed_header();
        by_blocks(Misconduct::TwoBlocks { first, second })
    }

    /// Returns valid evidence for every kind and variant of misconduct.
    fn guilty(&self) -> Vec<Evidence> {
        let mut same_size = self.two_histories(self.history(2), self.false_history(2));
        if let Misconduct::TwoHistories { path, .. } = &mut same_size.misconduct {
            path.clear();
        }
        let elsewhere = self.item(Hash([1; 32]), &officer()).encode();
        vec![
            same_size,
            self.two_histories(self.false_history(2), self.history(3)),
            self.two_blocks(&self.block(&[]), &self.block(&[vec![1]])),
            self.bad_item(vec![1, 2, 3], None),
            self.bad_item(elsewhere, None),
            self.bad_item(self.forged(), Some(&officer())),
            self.outvoted(self.false_history(2), 2, &[1, 3, 4]),
            self.outvoted(self.false_history(2), 3, &[1, 3, 4]),
        ]
    }

    /// Returns invalid evidence, built from messages that an honest node may have signed.
    fn innocent(&self) -> Vec<Evidence> {
        let block = self.block(&[]);
        let origin = Origin { channel: self.channel, epoch: 0 };
        let place = BlockPlace { origin, term: 3, raft_index: 7, previous: Hash([3; 32]) };
        let later = Block::sign(&BlockContent::new(6, vec![]), place, &identity_key(ACCUSED));
        let good = self.item(self.channel, &officer()).encode();
        vec![
            // A growing log is not misconduct, and an invalid path proves nothing.
            self.two_histories(self.history(2), self.history(3)),
            self.two_histories(self.history(2), self.false_history(3)),
            self.two_histories(self.history(2), self.history(2)),
            // The same block twice, and another one of a later term.
            self.two_blocks(&block, &block),
            self.two_blocks(&block, &later),
            self.bad_item(good.clone(), None),
            self.bad_item(good, Some(&officer())),
            // A signature that fails under a key other than the author's proves nothing.
            self.bad_item(self.forged(), Some(&key(8))),
            self.outvoted(self.history(2), 2, &[1, 3, 4]),
            self.outvoted(self.history(2), 3, &[1, 3, 4]),
        ]
    }

    fn verdict(&self, evidence: &Evidence) -> Result<Option<NodeId>, ProofError> {
        let read = Evidence::decode(&evidence.encode()).unwrap();
        read.verify(&self.channel, &self.nodes).map(|node| node.map(|node| node.id))
    }
}

fn identity_key(node: NodeId) -> SigningKey {
    key(40 + node as u8)
}

fn signed(node: NodeId, checkpoint: Checkpoint) -> SignedCheckpoint {
    SignedCheckpoint::sign(checkpoint, node, 1, &attestation_key(node))
}

fn by_checkpoints(misconduct: Misconduct) -> Evidence {
    Evidence { node: ACCUSED, key: attestation_key(ACCUSED).public().to_bytes(), misconduct }
}

fn by_blocks(misconduct: Misconduct) -> Evidence {
    Evidence { node: ACCUSED, key: identity_key(ACCUSED).public().to_bytes(), misconduct }
}

#[test]
fn valid_evidence_identifies_the_malicious_node() {
    let fixture = Fixture::new();
    for evidence in fixture.guilty() {
        assert_eq!(fixture.verdict(&evidence), Ok(Some(ACCUSED)), "{:?}", evidence.misconduct);
    }
}

#[test]
fn a_node_that_the_verifier_does_not_know_is_convicted_by_its_key_alone() {
    let mut fixture = Fixture::new();
    fixture.nodes.retain(|node| node.id != ACCUSED);
    let evidence = fixture.guilty();
    assert_eq!(fixture.verdict(&evidence[0]), Ok(None));
    fixture.nodes[0].attestation_key = evidence[0].key;
    assert_eq!(fixture.verdict(&evidence[0]), Err(ProofError::UnknownSigner(ACCUSED)));
}

#[test]
fn every_changed_byte_is_refused() {
    let fixture = Fixture::new();
    for evidence in fixture.guilty() {
        let file = evidence.encode();
        for at in 0..file.len() {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert!(Evidence::decode(&changed).is_err(), "byte {at} of the file");
        }
        // A forger can recompute the file's hash, so also test changes to the body.
        let body = cbor::encode(&evidence);
        for at in 0..body.len() {
            let mut changed = body.clone();
            changed[at] ^= 1;
            let digest = tagged("precinto/evidence", &[&changed]);
            let file = cbor::encode(&("precinto/evidence/1", ByteVec::from(changed), digest));
            let verdict = Evidence::decode(&file)
                .and_then(|it| it.verify(&fixture.channel, &fixture.nodes).map(|_| ()));
            assert!(verdict.is_err(), "byte {at} of {:?}", evidence.misconduct);
        }
    }
}

#[test]
fn a_bad_item_is_evidence_in_every_known_protocol_version() {
    let fixture = Fixture::new();
    let verdict = |version| {
        let content = BlockContent { version, ..BlockContent::new(5, vec![vec![1, 2, 3]]) };
        let block = ByteVec::from(fixture.block_of(&content).encode());
        let evidence = by_blocks(Misconduct::BadItem { block, item: 0, author: None });
        evidence.verify(&fixture.channel, &fixture.nodes).map(|node| node.map(|it| it.id))
    };
    assert_eq!(verdict(GOVERNED_VERSION), Ok(Some(ACCUSED)));
    assert!(matches!(verdict(NEWEST_VERSION + 1), Err(ProofError::Mismatch(_))));
}

#[test]
fn evidence_against_an_honest_node_is_refused() {
    let fixture = Fixture::new();
    for evidence in fixture.innocent() {
        let verdict = fixture.verdict(&evidence);
        assert!(matches!(verdict, Err(ProofError::Innocent(_))), "{verdict:?} of {evidence:?}");
    }
}

#[test]
fn the_vectors_of_evidence_are_those_of_this_implementation() {
    let fixture = Fixture::new();
    let node = |node: &Node| json!({ "node": node.id, "member": node.member, "identity_key": hex::encode(node.identity_key), "attestation_key": hex::encode(node.attestation_key) });
    let file = |evidence: &Evidence| Base64::encode_string(&evidence.encode());
    let guilty = |it: &Evidence| json!({ "node": it.node, "misconduct": it.misconduct.code(), "evidence": file(it) });
    let vectors = json!({
        "channel": fixture.channel.to_hex(),
        "nodes": fixture.nodes.iter().map(node).collect::<Vec<_>>(),
        "convicted": fixture.guilty().iter().map(guilty).collect::<Vec<_>>(),
        "refused": fixture.innocent().iter().map(file).collect::<Vec<_>>(),
    });
    assert_golden("evidence.json", &vectors);
}

#[test]
fn nobody_is_convicted_by_others_signatures_or_by_a_minority() {
    let fixture = Fixture::new();
    let claimed = fixture.false_history(2);
    let too_few = ProofError::TooFewMembers { found: 2, needed: 3 };
    assert_eq!(fixture.verdict(&fixture.outvoted(claimed, 2, &[1, 3])), Err(too_few));
    let one_member_twice = fixture.outvoted(claimed, 2, &[1, 4, 5]);
    assert_eq!(fixture.verdict(&one_member_twice), Err(ProofError::RepeatedSigner));

    let mut of_two_nodes = fixture.guilty().swap_remove(0);
    let Misconduct::TwoHistories { second, .. } = &mut of_two_nodes.misconduct else { panic!() };
    *second = signed(1, second.checkpoint);
    assert_eq!(fixture.verdict(&of_two_nodes), Err(ProofError::BadSignature(ACCUSED)));
    let mut elsewhere = Fixture::new();
    elsewhere.channel = Hash([8; 32]);
    for evidence in fixture.guilty() {
        let refused = Err(ProofError::WrongChannel(fixture.channel));
        assert_eq!(elsewhere.verdict(&evidence), refused);
    }
}

#[test]
fn evidence_and_proofs_are_told_apart() {
    let fixture = Fixture::new();
    let evidence = fixture.guilty().swap_remove(0).encode();
    assert_eq!(ProofBundle::decode(&evidence), Err(ProofError::UnknownFormat));
    let bundle = World::with_operators().bundle(&[1, 2, 3], vec![]).encode();
    assert_eq!(Evidence::decode(&bundle), Err(ProofError::UnknownFormat));
}
