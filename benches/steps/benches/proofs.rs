//! Building proofs from the ledger, and verifying them offline.

use std::convert::Infallible;

use criterion::{Criterion, criterion_group, criterion_main};
use precinto_core::{provable::SignedVersion, prove::ProofQuery};
use precinto_protocol::{
    aeo::HISTORY,
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    keys::SigningKey,
    leaf::{BlockLeaf, LEAF_VERSION, LeafKind},
    limits::PROTOCOL_VERSION,
    log::inclusion_proof,
    proof::{Claim, Cosignature, Head, Listing, ProofBundle, RecordValue, Trust},
    registry::{Signer, SignerSet},
    state::{Entry, StateKey, Trie},
    transaction::TransactionId,
};
use precinto_steps::{Network, Node, bench_group, step};

/// Certifications on the ledger.
const RECORDS: u64 = 100_000;

/// Id of the contract `aeo` in the network.
const AEO: u32 = 2;

/// The node's newest state, signed by its only member.
fn signed(network: &Network, node: &Node) -> SignedVersion {
    let block = node.ledger.head().expect("a genesis").block;
    let genesis = network.origin().channel;
    let checkpoint = Checkpoint { genesis, epoch: 0, size: block.log_size, root: block.log_root };
    let signed = SignedCheckpoint::sign(checkpoint, 1, 1, &network.attestation_key());
    node.provable.add_cosignature(&signed).expect("a state");
    node.provable.proven().expect("the only member signed it")
}

fn proofs(criterion: &mut Criterion) {
    let mut network = Network::new();
    let node = Node::with_records(&mut network, RECORDS);
    let version = signed(&network, &node);
    let key = StateKey::new(AEO).component(HISTORY);
    let operator = Network::operator(RECORDS / 2);
    let key = key.and_then(|key| key.component(operator.as_bytes())).expect("a short key");
    let view = node.ledger.view();
    let outcomes = (1..=version.version.block.height)
        .flat_map(|height| view.outcomes(height, 0, 1_000).expect("a block"));
    // In the order of their hashes, so that consecutive proofs share no part of the ledger.
    let mut transactions: Vec<_> =
        outcomes.map(|it| ProofQuery::Transaction(TransactionId(it.id))).collect();
    transactions.sort_unstable();
    let trust = Trust::in_genesis(&network.genesis);
    let mut group = bench_group(criterion, "proofs");
    for (what, budget, questions) in [
        ("an operator", "100 us", vec![ProofQuery::Records(key)]),
        ("a transaction", "250 us", transactions),
    ] {
        let mut questions = questions.chunks(1).cycle();
        let mut prove =
            || version.prove(questions.next().expect("a question")).expect("it is there").encode();
        let bundle = prove();
        group.bench_function(step(&format!("prove {what}"), budget), |b| b.iter(&mut prove));
        let name = format!("verify the proof of {what}, {} bytes", bundle.len());
        group.bench_function(step(&name, "1000 us"), |b| {
            b.iter(|| {
                let bundle = ProofBundle::decode(&bundle).expect("a bundle");
                bundle.verify(&trust).expect("a good one")
            });
        });
    }
    group.finish();
}

/// The ledger sizes to compare, as a number of authorizations and a label.
const LEDGERS: [(u64, &str); 4] =
    [(1_000, "10^3"), (10_000, "10^4"), (100_000, "10^5"), (1_000_000, "10^6")];

/// Keys of the state for each authorization.
const KEYS: [&[u8]; 3] = [b"a", b"h", b"n"];

/// Leaves of the log for each authorization: statement and outcome.
const LEAVES: u64 = 2;

/// A dummy value of the size of a certification's history entry.
const ENTRY: [u8; 200] = [7; 200];

/// Measures how proofs grow with the ledger. The ledgers are synthetic, and hold only hashes.
fn sizes(criterion: &mut Criterion) {
    let mut group = bench_group(criterion, "proofs");
    for (records, name) in LEDGERS {
        let (bundle, trust) = one_of(records);
        let name = format!("verify one authorization of {name}, {} bytes", bundle.len());
        group.bench_function(step(&name, "1000 us"), |b| {
            b.iter(|| {
                let bundle = ProofBundle::decode(&bundle).expect("a bundle");
                bundle.verify(&trust).expect("a good one")
            });
        });
    }
    group.finish();
}

/// Returns the proof of one authorization among `records`, signed by three of four members.
fn one_of(records: u64) -> (Vec<u8>, Trust) {
    let key = |kind, number| {
        let key = StateKey::new(AEO).component(kind);
        let operator = Network::operator(number);
        key.and_then(|key| key.component(operator.as_bytes())).expect("a short key")
    };
    let mut keys: Vec<StateKey> =
        KEYS.iter().flat_map(|kind| (0..records).map(|number| key(kind, number))).collect();
    keys.sort_unstable();
    let state = Trie::from_sorted(keys.iter().map(|key| (key, Entry::plain(&ENTRY))));
    let state = state.expect("sorted");
    let nodes = 1..=4;
    let secret = |node: u64| SigningKey::from_seed(&[node as u8; 32]);
    let signer = |node| Signer {
        node,
        member: format!("member-{node}"),
        key: secret(node).public().to_bytes(),
    };
    let signers = SignerSet {
        version: 1,
        attest_members: None,
        signers: nodes.clone().map(signer).collect(),
    };
    let block = BlockLeaf {
        version: LEAF_VERSION,
        kind: LeafKind::Block,
        channel: Hash::ZERO,
        epoch: 0,
        height: records,
        previous: Hash::ZERO,
        content: Hash::ZERO,
        time_ms: 1,
        term: 1,
        leader_signature: Hash::ZERO,
        state_root: state.root(),
        committed: 1,
        rejected: 0,
        signer_set_version: signers.version,
        signer_set: signers.digest(),
        protocol_version: PROTOCOL_VERSION,
    };
    let size = LEAVES * records;
    // The path's length does not depend on the other leaves' hashes.
    let path = inclusion_proof(size - 1, size, |_, _| Some(Hash::ZERO)).expect("the last leaf");
    let mut head = Head { size, cosignatures: Vec::new(), block, path };
    let checkpoint = head.checkpoint().expect("a path of that length");
    let sign = |node| SignedCheckpoint::sign(checkpoint, node, 1, &secret(node));
    head.cosignatures = nodes.take(3).map(|node| Cosignature::from(&sign(node))).collect();
    let entry = |_: &_| Ok::<_, Infallible>(RecordValue::Plain(ENTRY.to_vec().into()));
    let Ok(listing) = Listing::of(&state, key(KEYS[1], records / 2), entry);
    let bundle = ProofBundle::new(Vec::new(), head, vec![Claim::Listing(listing)]);
    (bundle.encode(), Trust { channel: Hash::ZERO, signers, members: None, pin: None })
}

criterion_group!(benches, sizes, proofs);
criterion_main!(benches);
