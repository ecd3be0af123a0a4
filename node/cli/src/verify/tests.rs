//! `precinto verify` on the shared vectors.

use base64ct::{Base64, Encoding};
use clap::Parser;
use precinto_protocol::{cbor, genesis::Genesis, proof::ProofBundle};
use serde_json::Value;

use super::{Verify, refused, trust, trust::TrustFile};
use crate::{exit::Negative, target::TargetArgs};

const GOVERNANCE: &str = include_str!("../../../../schemas/vectors/governance.json");
const PROOFS: &str = include_str!("../../../../schemas/vectors/proof.json");

#[derive(Parser)]
struct Command {
    #[command(flatten)]
    verify: Verify,
    #[command(flatten)]
    target: TargetArgs,
}

fn bytes(base64: &Value) -> Vec<u8> {
    Base64::decode_vec(base64.as_str().unwrap()).unwrap()
}

#[test]
fn a_refusal_never_calls_a_root_key_a_node() {
    let vectors: Value = serde_json::from_str(GOVERNANCE).unwrap();
    let genesis: Genesis = cbor::decode(&bytes(&vectors["genesis"])).unwrap();
    let mut trusted = TrustFile::from(&genesis);
    assert_eq!(serde_json::to_value(&trusted.signers).unwrap(), vectors["trust"]["signers"]);
    for vector in vectors["refused"].as_array().unwrap() {
        trusted.pin = serde_json::from_value(vector["pin"].clone()).unwrap();
        let bundle = ProofBundle::decode(&bytes(&vector["bundle"])).unwrap();
        let error = bundle.verify(&trust::parse(&trusted).unwrap()).unwrap_err();
        let message = refused(&error).to_string();
        assert!(!message.contains("2814749767"), "{message}");
    }
}

#[test]
fn a_check_that_depends_on_an_unlisted_contract_is_an_error_not_a_no() {
    let vectors: Value = serde_json::from_str(PROOFS).unwrap();
    let revoked = &vectors["accepted"][0];
    let bundle = ProofBundle::decode(&bytes(&revoked["bundle"])).unwrap();
    let mut trusted: TrustFile = serde_json::from_value(revoked["trust"].clone()).unwrap();
    let Command { verify, target } = Command::parse_from(["verify", "-", "--check"]);
    let answer =
        |trusted: &TrustFile| verify.bundle(&bundle, None, (trusted, &target), true).unwrap_err();
    assert!(answer(&trusted).is::<Negative>());
    trusted.contracts.remove("aeo");
    assert!(answer(&trusted).to_string().contains("does not list the contract with id 2"));
}
