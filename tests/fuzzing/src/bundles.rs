//! Proof bundles, which come from untrusted sources.

use std::sync::LazyLock;

use precinto_protocol::{
    cbor,
    hash::Hash,
    proof::{ProofBundle, Trust},
    registry::{Signer, SignerSet},
};
use serde_json::Value;

/// The trust anchor that the seed inputs verify against.
pub(crate) static TRUST: LazyLock<Trust> = LazyLock::new(|| {
    let vectors = include_str!("../../../schemas/vectors/proof.json");
    let vectors: Value = serde_json::from_str(vectors).expect("the vectors are JSON");
    let trust = &vectors["accepted"][0]["trust"];
    let hash = |value: &Value| -> Hash {
        value.as_str().and_then(|text| text.parse().ok()).expect("a hash in hexadecimal")
    };
    let signer = |signer: &Value| Signer {
        node: signer["node"].as_u64().expect("a node"),
        member: signer["member"].as_str().expect("a member").into(),
        key: hash(&signer["key"]).0,
    };
    let signers = trust["signers"].as_array().expect("signers").iter().map(signer).collect();
    let attest_members = trust["attest_members"].as_u64();
    Trust {
        channel: hash(&trust["channel"]),
        signers: SignerSet { version: 1, attest_members, signers },
        members: Some(1),
        pin: None,
    }
});

/// Checks that any file is either refused or verified. To reach the code behind the checksum and
/// the signature checks, the input is also decoded as a file's content, with all signatures
/// accepted.
pub(crate) fn proof(bytes: &[u8]) {
    if let Ok(bundle) = ProofBundle::decode(bytes) {
        assert_eq!(bundle.encode(), bytes, "one encoding per bundle");
        let _ = bundle.verify(&TRUST);
    }
    let Ok(bundle) = cbor::decode::<ProofBundle>(bytes) else { return };
    if bundle.verify_with(&TRUST, &|_, _, _| true).is_ok() {
        let read = ProofBundle::decode(&bundle.encode()).expect("what is verified can be read");
        assert_eq!(read, bundle);
    }
}
