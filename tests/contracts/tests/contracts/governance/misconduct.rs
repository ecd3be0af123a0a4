//! Any member may submit evidence of misconduct, and the evidence is stored once.

use governance::code;
use minicbor::bytes::ByteVec;
use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger, signer},
};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    governance::MisconductEvent,
    hash::Hash,
    identity::Role,
    limits::MAX_STATE_VALUE_BYTES,
    registry::RegistryKey,
};

use super::{BR, BR_NODE, UY, assert_refused, native_and_wasm, public, secret};

native_and_wasm![
    in crate::governance;
    what_a_node_did_is_on_record_once,
    the_largest_block_that_fits_an_entry_is_judged_within_the_fuel,
    what_convicts_nobody_is_refused,
];

/// The attestation key of node 2.
const KEY: u8 = 32;

/// Returns evidence that node 2 signed two roots for one log size.
fn two_histories(ledger: &MockLedger, roots: [u8; 2]) -> Evidence {
    let signed = |root| {
        let checkpoint =
            Checkpoint { genesis: ledger.channel(), epoch: 0, size: 5, root: Hash([root; 32]) };
        SignedCheckpoint::sign(checkpoint, 2, 1, &secret(KEY))
    };
    let [first, second] = roots.map(signed);
    let misconduct = Misconduct::TwoHistories { first, second, path: Vec::new() };
    Evidence { node: 2, key: public(KEY), misconduct }
}

/// Returns evidence that node 2 ordered a malformed item of the specified size.
fn bad_item(ledger: &MockLedger, bytes: usize) -> Evidence {
    let origin = Origin { channel: ledger.channel(), epoch: 0 };
    let place = BlockPlace { origin, term: 1, raft_index: 1, previous: Hash::ZERO };
    let content = BlockContent::new(1, vec![vec![1; bytes]]);
    let block = ByteVec::from(Block::sign(&content, place, &secret(BR_NODE)).encode());
    let misconduct = Misconduct::BadItem { block, item: 0, author: None };
    Evidence { node: 2, key: public(BR_NODE), misconduct }
}

fn report(ledger: &mut MockLedger, evidence: &Evidence) -> Result<Vec<u8>, Failure> {
    ledger.call(&[signer(UY, &[Role::Node])], "report", evidence)
}

fn on_record(ledger: &mut MockLedger) -> Vec<Evidence> {
    let log = RegistryKey::misconduct(2);
    let read = |index| ledger.host().log_read(log.suffix(), index).expect("within the limits");
    let entries: Vec<Vec<u8>> = (0..).map_while(read).collect();
    let decode = |entry: &Vec<u8>| {
        let entry: precinto_contract::RecordLogEntry = decode_stored(entry).expect("an entry");
        decode_stored(&entry.payload).expect("evidence")
    };
    entries.iter().map(decode).collect()
}

fn what_a_node_did_is_on_record_once(mut ledger: MockLedger) {
    let lie = two_histories(&ledger, [1, 2]);
    report(&mut ledger, &lie).expect("on record");
    let (topic, payload) = &ledger.events()[0];
    let event: MisconductEvent = decode_stored(payload).expect("an event");
    assert_eq!(topic, "governance.misconduct");
    let expected =
        MisconductEvent { node: 2, member: BR.into(), misconduct: "two-histories".into() };
    assert_eq!(event, expected);
    let again = two_histories(&ledger, [1, 3]);
    assert_refused(report(&mut ledger, &again), code::ALREADY_REPORTED, "");
    let other = bad_item(&ledger, 10);
    report(&mut ledger, &other).expect("of another kind");
    assert_eq!(on_record(&mut ledger), [lie, other]);
}

fn the_largest_block_that_fits_an_entry_is_judged_within_the_fuel(mut ledger: MockLedger) {
    let largest = bad_item(&ledger, MAX_STATE_VALUE_BYTES - 300);
    assert!(cbor::encode(&largest).len() > MAX_STATE_VALUE_BYTES - 100);
    report(&mut ledger, &largest).expect("on record");
}

fn what_convicts_nobody_is_refused(mut ledger: MockLedger) {
    let honest = two_histories(&ledger, [1, 1]);
    let mut stranger = two_histories(&ledger, [1, 2]);
    stranger.node = 3;
    let mut forged = two_histories(&ledger, [1, 2]);
    forged.key = public(KEY - 1);
    for evidence in [honest, stranger, forged] {
        assert_refused(report(&mut ledger, &evidence), code::BAD_EVIDENCE, "");
    }
    assert_eq!(on_record(&mut ledger), []);
}
