//! Receipts: the vectors of an independent implementation, and the refusal of every changed bit.
#![allow(clippy::unwrap_used, reason = "a test may panic")]
#![cfg(feature = "signatures")]

use precinto_protocol::{
    checkpoint::Checkpoint,
    hash::Hash,
    keys::{PublicKey, SigningKey},
    log::LogProofError,
    receipt::{MAX_RECEIPTS, Receipt, ReceiptError, TransparentStatement},
};
use serde_json::Value;

fn vectors() -> Value {
    let vectors =
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas/vectors/receipt.json"));
    serde_json::from_str(vectors).unwrap()
}

fn bytes(vector: &Value, name: &str) -> Vec<u8> {
    hex::decode(vector[name].as_str().unwrap()).unwrap()
}

fn hash(vector: &Value, name: &str) -> Hash {
    vector[name].as_str().unwrap().parse().unwrap()
}

fn number(vector: &Value, name: &str) -> u64 {
    vector[name].as_u64().unwrap()
}

fn node(vectors: &Value, index: usize) -> SigningKey {
    let seed = hex::decode(vectors["seeds"][index].as_str().unwrap()).unwrap();
    SigningKey::from_seed(&seed.try_into().unwrap())
}

/// Returns the checkpoint that a vector's receipt signs.
fn checkpoint(vectors: &Value, vector: &Value) -> Checkpoint {
    Checkpoint {
        genesis: hash(vectors, "genesis"),
        epoch: number(vectors, "epoch"),
        size: number(vector, "size"),
        root: hash(vector, "root"),
    }
}

fn each<'v>(vectors: &'v Value, name: &str) -> impl Iterator<Item = &'v Value> {
    let list = vectors[name].as_array().unwrap();
    assert!(!list.is_empty());
    list.iter()
}

#[test]
fn receipts_are_byte_for_byte_those_of_the_vectors_and_prove_what_they_say() {
    let vectors = vectors();
    let statement = bytes(&vectors, "statement");
    let key = node(&vectors, 0);
    for vector in each(&vectors, "inclusion") {
        let expected = checkpoint(&vectors, vector);
        let encoded = bytes(vector, "receipt");
        let receipt = Receipt::decode(&encoded).unwrap();
        assert_eq!(receipt.verify_inclusion(&statement, &key.public()), Ok(expected));
        assert_eq!(Receipt::sign(&expected, receipt.evidence, &key).encode(), encoded);
    }
    for vector in each(&vectors, "consistency") {
        let expected = checkpoint(&vectors, vector);
        let encoded = bytes(vector, "receipt");
        let receipt = Receipt::decode(&encoded).unwrap();
        let old_root = hash(vector, "old_root");
        assert_eq!(receipt.verify_consistency(&old_root, &key.public()), Ok(expected));
        let another = receipt.verify_consistency(&Hash::ZERO, &key.public());
        assert!(matches!(
            another,
            Err(ReceiptError::Proof(LogProofError::WrongRoot) | ReceiptError::Signature)
        ));
        let inclusion = receipt.verify_inclusion(&statement, &key.public());
        assert_eq!(inclusion, Err(ReceiptError::WrongKind));
        assert_eq!(Receipt::sign(&expected, receipt.evidence, &key).encode(), encoded);
    }
}

#[test]
fn what_the_vectors_refuse_is_refused() {
    let vectors = vectors();
    for vector in each(&vectors, "refused") {
        let found = Receipt::decode(&bytes(vector, "encoded"));
        assert!(matches!(found, Err(ReceiptError::Encoding(_))), "{}", vector["why"]);
    }
    let statement = bytes(&vectors, "statement");
    let key = node(&vectors, 0).public();
    for vector in each(&vectors, "unproven") {
        let receipt = Receipt::decode(&bytes(vector, "encoded")).expect("in good form");
        assert!(receipt.verify_inclusion(&statement, &key).is_err(), "{}", vector["why"]);
    }
    for vector in each(&vectors, "refused_statements") {
        let found = TransparentStatement::decode(&bytes(vector, "encoded"));
        assert!(found.is_err(), "{}", vector["why"]);
    }
}

#[test]
fn a_transparent_statement_is_the_statement_with_receipts_of_several_nodes() {
    let vectors = vectors();
    let encoded = bytes(&vectors, "transparent");
    let statement = bytes(&vectors, "statement");
    let transparent = TransparentStatement::decode(&encoded).unwrap();
    assert_eq!(transparent.statement.encode(), statement);
    assert_eq!(transparent.encode(), encoded);
    assert_eq!(transparent.receipts.len(), 2);
    for (index, receipt) in transparent.receipts.iter().enumerate() {
        let key = node(&vectors, index).public();
        assert_eq!(receipt.verify_inclusion(&statement, &key).unwrap().size, receipt.size);
    }
    let receipts = vec![transparent.receipts[0].clone(); MAX_RECEIPTS + 1];
    let many = TransparentStatement { receipts, ..transparent };
    assert_eq!(TransparentStatement::decode(&many.encode()), Err(ReceiptError::Count));
}

#[test]
fn every_changed_bit_is_noticed() {
    let vectors = vectors();
    let author = bytes(&vectors, "author").try_into().unwrap();
    let author = PublicKey::from_bytes(&author).unwrap();
    let keys = [0, 1].map(|index| node(&vectors, index).public());
    let holds = |bytes: &[u8]| {
        let Ok(TransparentStatement { statement, receipts }) = TransparentStatement::decode(bytes)
        else {
            return false;
        };
        let leaf = statement.encode();
        let proves = |(receipt, key): (&Receipt, _)| receipt.verify_inclusion(&leaf, key).is_ok();
        statement.verify(&author) && receipts.len() == 2 && receipts.iter().zip(&keys).all(proves)
    };
    let encoded = bytes(&vectors, "transparent");
    assert!(holds(&encoded));
    for bit in 0..encoded.len() * 8 {
        let mut changed = encoded.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        assert!(!holds(&changed), "bit {bit}");
    }
}
