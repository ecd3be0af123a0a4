//! `precinto verify` on the shared vectors.

use base64ct::{Base64, Encoding};
use clap::Parser;
use precinto_protocol::{cbor, genesis::Genesis, proof::ProofBundle};
use precinto_server::keyfile;
use serde_json::Value;

use super::{Verify, current, refused_by_chain, trust, trust::TrustFile};
use crate::{exit::Negative, target::TargetArgs};

const GOVERNANCE: &str = include_str!("../../../../../schemas/vectors/governance.json");
const CHAIN: &str = include_str!("../../../../../schemas/vectors/chain.json");
const LISTS: &str = include_str!("../../../../../schemas/vectors/list.json");
const PROOFS: &str = include_str!("../../../../../schemas/vectors/proof.json");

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
        let error = trust::parse(&trusted).unwrap().bundle(&bundle).unwrap_err();
        let message = refused_by_chain(error).to_string();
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

#[test]
fn a_check_fails_for_an_issuer_that_left_or_is_unproven() {
    let vectors: Value = serde_json::from_str(CHAIN).unwrap();
    let former = &vectors["former"];
    let trusted: TrustFile = serde_json::from_value(former["trust"].clone()).unwrap();
    for proof in former["proofs"].as_array().unwrap() {
        let (mut bundle, now) =
            (ProofBundle::decode(&bytes(&proof["bundle"])).unwrap(), &proof["questions"][0]);
        let passes = |bundle: &ProofBundle, more: &[&str]| {
            let Command { verify, target } =
                Command::parse_from([&["verify", "-", "--check"], more].concat());
            let result = verify.bundle(bundle, None, (&trusted, &target), true);
            result.inspect_err(|it| assert!(it.is::<Negative>(), "{it}")).is_ok()
        };
        assert_eq!(passes(&bundle, &[]), now["reason"] == "due", "{now}");
        let document = ["--document", former["document"].as_str().unwrap()];
        assert_eq!(passes(&bundle, &document), now["document_standing"] == "valid", "{now}");
        // Without the document and the arrangement, and then without the aliases.
        for removed in [2, 1] {
            bundle.claims.truncate(bundle.claims.len() - removed);
            assert_eq!(passes(&bundle, &[]), now["standing"] == "valid", "{now}");
        }
    }
}

#[test]
fn the_check_of_a_list_needs_every_row_and_the_right_key() {
    let vectors: Value = serde_json::from_str(LISTS).unwrap();
    let trusted: TrustFile = serde_json::from_value(vectors["trust"].clone()).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let key = directory.path().join("lookup.key");
    keyfile::create(&key, &keyfile::parse(vectors["lookup_key"].as_str().unwrap()).unwrap())
        .unwrap();
    let check = |vector: &Value, more: &[&str]| {
        let Command { verify, target } =
            Command::parse_from([&["verify", "-", "--check"], more].concat());
        verify.list(&bytes(&vector["file"]), (&trusted, &target), false)
    };
    let with_key = ["--lookup-key", key.to_str().unwrap()];
    for vector in vectors["accepted"].as_array().unwrap() {
        let is_due = vector["rows"].as_array().unwrap().iter().all(|it| it["reason"] == "due");
        let outcome = check(vector, &with_key).map_err(|it| it.is::<Negative>());
        assert_eq!(outcome, if is_due { Ok(()) } else { Err(true) }, "{}", vector["name"]);
    }
    for vector in vectors["refused"].as_array().unwrap() {
        let error = check(vector, &with_key).unwrap_err().to_string();
        assert!(error.starts_with("PROVES NOTHING"), "{error}");
    }
    let error = check(&vectors["accepted"][0], &["--party", "cl-sna"]).unwrap_err();
    assert!(error.to_string().contains("its own question"), "{error}");
}

#[test]
fn an_update_of_a_trust_file_only_adds() {
    let vectors: Value = serde_json::from_str(CHAIN).unwrap();
    let file = |name: &str| -> TrustFile {
        serde_json::from_value(vectors["trusts"][name]["file"].clone()).unwrap()
    };
    let update = |old, new| current::extend(old, file(new)).ok();
    assert_eq!(update(file("set-2"), "current"), Some(file("current")));
    assert_eq!(
        update(TrustFile { seals: None, ..file("linked") }, "current"),
        Some(file("linked"))
    );
    assert_eq!(update(TrustFile { seals: None, ..file("pinned") }, "set-2"), None);
    for other in ["set-2", "early-time", "version-3"] {
        assert_eq!(update(file("current"), other), None, "{other}");
    }
}
