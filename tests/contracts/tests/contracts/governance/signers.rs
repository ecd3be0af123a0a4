//! Only a seal activates a new signer set.

use governance::code;
use precinto_contract::{decode_stored, testing::MockLedger};
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    governance::SignersEvent,
    hash::Hash,
    leaf::{BlockLeaf, LEAF_VERSION, LeafKind},
    limits::PROTOCOL_VERSION,
    proof::{Cosignature, Head, Seal},
    registry::{RegistryKey, Signer, SignerSet},
    state::{Entry, StateKey, Trie},
};

use super::{BR, UY, assert_refused, genesis, native_and_wasm, public, secret};

native_and_wasm![
    in crate::governance;
    a_seal_by_a_majority_puts_the_next_signers_in_force,
    what_the_registry_does_not_ask_for_is_not_sealed,
    a_seal_that_proves_nothing_is_refused,
];

/// Attestation keys of the genesis' nodes: see `super::node`.
fn key(node: u64) -> u8 {
    30 + node as u8
}

fn read(ledger: &mut MockLedger, key: &StateKey) -> Option<SignerSet> {
    let value = ledger.host().state_get(key.suffix()).expect("within the limits");
    value.map(|value| decode_stored(&value).expect("a signer set"))
}

/// Stores a pending signer set with a new key for node 2, as execution would.
fn asked(ledger: &mut MockLedger) -> SignerSet {
    let mut next = genesis(0).signer_set();
    next.version = 2;
    next.signers[1] = Signer { node: 2, member: BR.into(), key: public(99) };
    let key = RegistryKey::next_signer_set();
    ledger.host().state_set(key.suffix(), &cbor::encode(&next)).expect("within the limits");
    next
}

/// Returns a seal that `nodes` signed, for a one-block log whose state has the pending signer set
/// `next`.
fn seal(ledger: &MockLedger, next: &SignerSet, nodes: &[u64]) -> Seal {
    let mut trie = Trie::new();
    let key_of_next = RegistryKey::next_signer_set();
    trie.update([(key_of_next.clone(), Some(Entry::plain(&cbor::encode(next))))]);
    let current = genesis(0).signer_set();
    let block = BlockLeaf {
        version: LEAF_VERSION,
        kind: LeafKind::Block,
        channel: ledger.channel(),
        epoch: 0,
        height: 1,
        previous: Hash::ZERO,
        content: Hash([1; 32]),
        time_ms: ledger.time_ms,
        term: 1,
        leader_signature: Hash([2; 32]),
        state_root: trie.root(),
        committed: 0,
        rejected: 0,
        signer_set_version: current.version,
        signer_set: current.digest(),
        protocol_version: PROTOCOL_VERSION,
    };
    let mut head = Head { size: 1, cosignatures: Vec::new(), block, path: Vec::new() };
    let checkpoint = head.checkpoint().expect("a log of one leaf");
    let sign = |node: &u64| SignedCheckpoint::sign(checkpoint, *node, 1, &secret(key(*node)));
    head.cosignatures = nodes.iter().map(|node| Cosignature::from(&sign(node))).collect();
    Seal { head, next: next.clone(), proof: trie.prove(&key_of_next) }
}

fn submit(
    ledger: &mut MockLedger,
    seal: &Seal,
) -> Result<Vec<u8>, precinto_contract::testing::Failure> {
    let node = [precinto_contract::testing::signer(UY, &[precinto_protocol::identity::Role::Node])];
    ledger.call(&node, "seal", seal)
}

fn a_seal_by_a_majority_puts_the_next_signers_in_force(mut ledger: MockLedger) {
    let next = asked(&mut ledger);
    let seal = seal(&ledger, &next, &[1, 2]);
    submit(&mut ledger, &seal).expect("sealed");
    assert_eq!(read(&mut ledger, &RegistryKey::signer_set()), Some(next));
    let (topic, payload) = &ledger.events()[0];
    let event: SignersEvent = decode_stored(payload).expect("an event");
    assert_eq!((topic.as_str(), event.version), ("governance.signers", 2));
    let seals = RegistryKey::seals();
    let kept = ledger.host().log_read(seals.suffix(), 0).expect("within the limits");
    let kept: precinto_contract::RecordLogEntry = decode_stored(&kept.expect("kept")).expect("one");
    assert_eq!(kept.payload, cbor::encode(&seal));
}

fn what_the_registry_does_not_ask_for_is_not_sealed(mut ledger: MockLedger) {
    let next = asked(&mut ledger);
    let mut other = next.clone();
    other.signers[0].key = public(98);
    let false_seal = seal(&ledger, &other, &[1, 2]);
    assert_refused(submit(&mut ledger, &false_seal), code::NOT_TO_BE_SEALED, "");
    let key = RegistryKey::next_signer_set();
    ledger.host().state_remove(key.suffix()).expect("within the limits");
    let late = seal(&ledger, &next, &[1, 2]);
    assert_refused(submit(&mut ledger, &late), code::NOT_TO_BE_SEALED, "");
}

fn a_seal_that_proves_nothing_is_refused(mut ledger: MockLedger) {
    let next = asked(&mut ledger);
    let too_few = seal(&ledger, &next, &[1]);
    let mut forged = seal(&ledger, &next, &[1, 2]);
    forged.head.cosignatures[0].time_s += 1;
    let mut elsewhere = seal(&ledger, &next, &[1, 2]);
    elsewhere.head.block.state_root = Hash([9; 32]);
    for seal in [too_few, forged, elsewhere] {
        assert_refused(submit(&mut ledger, &seal), code::BAD_SEAL, "");
    }
    assert_eq!(read(&mut ledger, &RegistryKey::signer_set()), Some(genesis(0).signer_set()));
}
