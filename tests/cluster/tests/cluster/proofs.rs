//! Proofs outlive the nodes that gave them.

use std::{
    path::{Path, PathBuf},
    process::Output,
};

use precinto_cluster_tests::{LEARNER, Network, PATIENCE, VOTERS, eventually};
use precinto_protocol::proof::{ProofBundle, Trust};
use serde_json::Value;

const RUT: &str = "214033020011";
const UNKNOWN: &str = "211234560019";

fn run(network: &Network, member: &str, args: &[&str]) -> Output {
    let mut command = network.program().command(["--json", "--at", member, "--dir"]);
    command.arg(network.directory()).args(args).output().unwrap()
}

#[track_caller]
fn json(network: &Network, member: &str, args: &[&str]) -> Value {
    let output = run(network, member, args);
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Has a member's node write a proof, once it has enough members' signatures.
async fn prove(network: &Network, member: &str, args: &[&str]) {
    eventually(&format!("a proof of {member}: {args:?}"), PATIENCE, async || {
        run(network, member, args).status.success().then_some(())
    })
    .await;
}

/// Returns the JSON output of `precinto verify` for a file.
#[track_caller]
fn verified(network: &Network, file: &Path, more: &[&str]) -> Value {
    json(network, "uy-dna", &[&["verify", file.to_str().unwrap()], more].concat())
}

#[track_caller]
fn refused(network: &Network, file: &Path, more: &[&str], code: &str) {
    let output = run(network, "uy-dna", &[&["verify", file.to_str().unwrap()], more].concat());
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(errors.contains(code), "{errors}");
}

fn file(network: &Network, name: &str) -> (PathBuf, String) {
    let path = network.root().join(name).with_extension("precinto");
    let text = path.to_str().unwrap().to_owned();
    (path, text)
}

/// Uruguay certifies an operator, and then withdraws the authorization. Returns a Unix time in
/// milliseconds at which it was valid, and the last transaction.
fn withdrawn(network: &Network) -> (String, String) {
    let uruguay = |args: &str| {
        let args: Vec<&str> = args.split_whitespace().collect();
        json(network, "uy-dna", &args)
    };
    let certify =
        format!("aeo certify uy-rut {RUT} UY-1 --types AEOS --roles exporter --from 2026-01-01");
    let valid = uruguay(&certify)["time_ms"].to_string();
    let done = uruguay(&format!("aeo withdraw uy-rut {RUT} UY-1 --reason holder-request"));
    (valid, done["id"].as_str().unwrap().to_owned())
}

#[tokio::test]
async fn with_every_node_off_the_answers_hold_for_who_knows_the_genesis() {
    let mut network = Network::start().await;
    let (valid_ms, id) = withdrawn(&network);
    let attested = json(&network, "uy-dna", &["tx", "wait", &id, "--attested"]);
    assert_eq!(attested["attested"], true);
    let (transaction, path) = file(&network, "transaction");
    // Each node receives the signatures separately. After this wait, its proofs include the
    // withdrawal.
    for member in ["uy-dna", "br-rfb", "cl-sna", "pe-sunat"] {
        prove(&network, member, &["tx", "show", &id, "--proof", &path]).await;
    }
    let (operator, path) = file(&network, "operator");
    json(&network, "br-rfb", &["aeo", "show", "uy-rut", RUT, "--proof", &path]);
    let (nobody, path) = file(&network, "nobody");
    json(&network, "cl-sna", &["aeo", "show", "uy-rut", UNKNOWN, "--proof", &path]);
    let by_number = precinto_client::ProofOf::Authorization { member: "uy-dna", number: "uy-1" };
    let bundle = network.client(VOTERS[0]).proof(by_number).await.unwrap();
    let (number, _) = file(&network, "number");
    std::fs::write(&number, bundle).unwrap();
    for node in network.ids() {
        network.kill(node);
    }

    let about = ["--operator", "uy-rut", RUT];
    let said = verified(&network, &operator, &about);
    assert!(said["signed_by"].as_array().unwrap().len() >= 3, "{said}");
    let stands = |said: &Value| said["proves"][0]["authorizations"][0]["standing"].clone();
    assert_eq!(stands(&said), "withdrawn");
    assert_eq!(stands(&verified(&network, &number, &[])), "withdrawn");
    let before = verified(&network, &operator, &["--known", &valid_ms, "--check"]);
    assert_eq!(stands(&before), "valid");
    let said = verified(&network, &nobody, &["--operator", "uy-rut", UNKNOWN]);
    assert_eq!(said["proves"][0]["authorizations"], serde_json::json!([]));
    refused(&network, &nobody, &about, "another-operator");
    let said = verified(&network, &transaction, &[]);
    assert_eq!(
        (&said["proves"][0]["id"], &said["proves"][0]["status"]),
        (&id.into(), &"committed".into())
    );

    let mut bytes = std::fs::read(&operator).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&operator, bytes).unwrap();
    refused(&network, &operator, &[], "proof-refused");
}

#[tokio::test]
async fn an_older_state_is_proven_only_if_it_gives_the_same_answer() {
    let mut network = Network::start().await;
    // There is nothing to sign before the first block.
    let certify = ["aeo", "certify", "uy-rut", UNKNOWN, "UY-0", "--types", "AEOS"];
    let terms = ["--roles", "exporter", "--from", "2026-01-01"];
    json(&network, "uy-dna", &[&certify[..], &terms].concat());
    let (before, path) = file(&network, "before");
    let show = ["aeo", "show", "uy-rut", RUT, "--linearizable", "--proof", &path];
    prove(&network, "uy-dna", &show).await;
    // Two members are enough to write, and too few for a proof.
    network.kill(VOTERS[2]);
    network.kill(LEARNER);
    network.leader_among(&VOTERS[..2]).await;
    withdrawn(&network);
    std::fs::remove_file(&before).unwrap();
    let shown = run(&network, "uy-dna", &show);
    let errors = String::from_utf8_lossy(&shown.stderr);
    assert!(
        !shown.status.success() && errors.contains("not-attested") && !before.exists(),
        "{errors}"
    );
    let shown = run(&network, "uy-dna", &["aeo", "show", "aeo", "NOBODY", "--proof", &path]);
    let notices = String::from_utf8_lossy(&shown.stderr);
    assert!(shown.status.success() && notices.contains("proves the state at height"), "{notices}");
    let said = verified(&network, &before, &[]);
    assert_eq!(said["proves"][0]["authorizations"], serde_json::json!([]));
}

/// A replacement node's signature counts once the other members have sealed it. A verifier that
/// remembers the new signers refuses another history from the old keys.
#[tokio::test]
async fn new_signers_are_sealed_and_remembered() {
    let mut network = Network::start().await;
    withdrawn(&network);
    let (before, path) = file(&network, "before");
    prove(&network, "br-rfb", &["aeo", "show", "uy-rut", RUT, "--proof", &path]).await;

    let from = network.node(LEARNER).directory();
    let to = network.directory().join("nodes/5");
    let address = network.address();
    let p2p = format!("{address}:7705");
    let api = format!("{address}:8705");
    let prepare = ["node", "prepare", to.to_str().unwrap(), "--from", from.to_str().unwrap()];
    let options = ["--node", "5", "--p2p", &p2p, "--api", &api];
    let run_plain = |args: &[&str]| {
        let mut command = network.program().command(["--at", "br-rfb", "--dir"]);
        let output = command.arg(network.directory()).args(args).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    run_plain(&[&prepare[..], &options].concat());
    let request = to.join("replace-node.cbor");
    let admin = network.directory().join("members/cl-sna/admin.key");
    let request = request.to_str().unwrap();
    let admin = admin.to_str().unwrap();
    run_plain(&["node", "replace", "--request", request, "--admin-key", admin]);
    network.adopt(5, to);
    network.boot(5);
    network.ready(&[5]).await;

    let trust = Trust::in_genesis(network.genesis());
    let client = network.client(5);
    let of = precinto_client::ProofOf::Operator { scheme: "uy-rut", identifier: RUT };
    let sealed = eventually("new signers are in force", PATIENCE, async || {
        let bundle = client.proof(of).await.ok()?;
        let proven = ProofBundle::decode(&bundle).unwrap().verify(&trust).unwrap();
        (proven.signers.version == 2).then_some(bundle)
    })
    .await;
    let (after, _) = file(&network, "after");
    std::fs::write(&after, sealed).unwrap();
    let (remembered, _) = file(&network, "trust");
    let remember = remembered.to_str().unwrap();
    assert_eq!(verified(&network, &after, &["--remember", remember])["signer_set"], 2);
    verified(&network, &before, &[]);
    refused(&network, &before, &["--trust", remember], "known history");
    json(&network, "br-rfb", &["trust", "--to", remember, "--link", &path]);
    let linked = verified(&network, &before, &["--trust", remember, "--remember", remember]);
    assert!(linked["signers_replaced"]["height"].as_u64() > linked["height"].as_u64(), "{linked}");
    let trusted: Value = serde_json::from_slice(&std::fs::read(&remembered).unwrap()).unwrap();
    assert_eq!(trusted["pin"]["version"], 2, "a pin never moves back");
}

/// Brazil declares an alias of an operator that Uruguay certified. The proof shows both
/// identifiers, but `--operator` succeeds only for the certified one.
#[tokio::test]
async fn an_alias_does_not_lend_an_operator_the_authorizations_of_another() {
    let network = Network::start_voters().await;
    let certify = ["aeo", "certify", "uy-rut", RUT, "UY-1", "--types", "AEOS"];
    let terms = ["--roles", "exporter", "--from", "2026-01-01"];
    json(&network, "uy-dna", &[&certify[..], &terms].concat());
    let alias = ["aeo", "alias", "declare", "uy-rut", RUT, "uy-rut", UNKNOWN, "--mode", "receiver"];
    json(&network, "br-rfb", &alias);
    let (proof, path) = file(&network, "alias");
    let check = |identifier: &str| {
        let args = ["verify", &path, "--operator", "uy-rut", identifier, "--check"];
        run(&network, "uy-dna", &args).status.code()
    };
    eventually("members have signed both", PATIENCE, async || {
        run(&network, "br-rfb", &["aeo", "show", "uy-rut", UNKNOWN, "--proof", &path]);
        (check(RUT) == Some(0)).then_some(())
    })
    .await;
    assert_eq!(check(UNKNOWN), Some(5));

    let said = verified(&network, &proof, &["--operator", "uy-rut", UNKNOWN]);
    let all = said["proves"].as_array().unwrap();
    let own = all.iter().find(|it| it["operator"] == said["about"]).unwrap();
    assert_eq!(own["authorizations"], serde_json::json!([]));
    let aliases = all.iter().find(|it| it["kind"] == "aliases").unwrap();
    assert_eq!(aliases["declarations"][0]["member"], "br-rfb");

    // Without --operator, the alias counts from its declaration.
    verified(&network, &proof, &["--check"]);
    let before = (aliases["declarations"][0]["from_ms"].as_u64().unwrap() - 1).to_string();
    let early = run(&network, "uy-dna", &["verify", &path, "--check", "--known", &before]);
    assert_eq!(early.status.code(), Some(5));
    refused(&network, &proof, &["--check", "--party", "br-rfb"], "another-arrangement");
}
