//! Steps of the recovery scenario: new keys that sign offline, plaintext keys, and strict tokens.

use std::{
    fs,
    io::Write,
    process::{Command, Stdio},
};

use precinto_cluster_tests::Network;
use serde_json::Value;

use crate::{
    founding::{UY, printed, shell},
    protection::{MODULE, PIN, environment, has_softhsm},
};

/// A key in Brazil's token, which is reached through the module `strict_token.c`.
const STRICT_KEY: &str = "pkcs11:token=br;object=strict?module-path=strict.so";

/// Creates a key and its public file, and returns the key's id.
fn create_key(network: &Network, key: &str, public_file: &str) -> String {
    let created = shell(network).json(UY, &format!("key create {key}"));
    let text = format!("ed25519-public:{}\n", created["public_key"].as_str().unwrap());
    fs::write(network.root().join(public_file), text).unwrap();
    created["key_id"].as_str().unwrap().to_owned()
}

/// Returns the detail of the problem `plaintext-member-key`, or an empty text.
fn exposed_keys(status: &Value) -> &str {
    let problems = status["problems"].as_array().unwrap();
    let problem = problems.iter().find(|it| it["code"] == "plaintext-member-key");
    problem.map_or("", |it| it["detail"].as_str().unwrap())
}

/// Uruguay founded the network with plaintext keys. Its admin key is still in the network's
/// directory, and its root key lies beside that directory.
pub(crate) async fn plaintext_keys_are_reported(network: &Network) {
    let shell = shell(network);
    let status = shell.until(UY, "status", |it| !exposed_keys(it).is_empty()).await;
    let detail = exposed_keys(&status);
    for key in [".root (root key)", "/admin.key (admin key)"] {
        assert!(detail.contains(&format!("{UY}{key}")), "{detail}");
    }
    assert!(!detail.contains("identity.key"), "{detail}");

    let root_key = format!("--root-key {UY}.root");
    let rotate = format!("root rotate --genesis {UY}/genesis.cbor --member {UY} {root_key}");
    for (name, command) in [("unused-1", "root replace-key"), ("unused-2", rotate.as_str())] {
        let text = printed(&shell.run(UY, &format!("{command} --new-key {name} -o {name}.cbor")));
        assert!(text.contains(&format!("PLAINTEXT file: {name}")), "{text}");
    }
}

/// Uruguay enrols an admin key and rotates it, each time with only the new key's public file.
pub(crate) fn new_admin_keys_sign_offline(network: &Network) {
    let shell = shell(network);
    let member = format!("--genesis {UY}/genesis.cbor --member {UY}");
    let first_id = create_key(network, "first.key", "first.pub");
    let keys = format!("--root-key {UY}.root --key first.pub");
    let call = shell.json("offline", &format!("root enrol-admin {member} {keys} -o first.call"));
    assert_eq!(call["complete"], false);
    shell.refused(UY, "--account admin root submit first.call", "no-possession");
    assert_eq!(shell.json("offline", "root sign first.call --key first.key")["complete"], true);
    shell.ok(UY, "--account admin root submit first.call");

    let second_id = create_key(network, "second.key", "second.pub");
    let rotate = format!("identity rotate {first_id} --key second.pub");
    shell.refused(UY, &rotate, "identity prove");
    let proven = shell.json("offline", &format!("identity prove second.key {member}"));
    shell.ok(UY, &format!("{rotate} --proof {}", proven["proof"].as_str().unwrap()));
    assert_eq!(shell.json(UY, &format!("identity show {second_id}"))["roles"][0], "admin");
}

/// Creates a key and signs with it, then uses up all PIN attempts but one.
pub(crate) fn a_strict_token_signs_and_keeps_its_final_attempt(network: &Network) {
    // The founding has already reported this skip.
    if !has_softhsm() {
        return;
    }
    let shell = shell(network);
    fs::write(network.root().join("strict.c"), include_str!("strict_token.c")).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "strict.c", "-o", "strict.so", "-ldl"]);
    compiler.arg(format!("-DBACKEND=\"{MODULE}\"")).current_dir(network.root());
    assert!(compiler.status().unwrap().success());

    create_key(network, STRICT_KEY, "strict.pub");
    let draft = shell.json(UY, "root replace-key --key strict.pub -o strict.root");
    assert_eq!(draft["signed"], serde_json::json!([]));
    let signed = shell.json("offline", &format!("root sign strict.root --root-key {STRICT_KEY}"));
    assert_eq!(signed["signed"][0], UY);

    let policy = "(owner.officer␣and␣owner.supervisor)␣or␣(owner.admin␣and␣owner.supervisor)";
    let methods =
        "certify amend suspend reinstate withdraw revoke annul approve decline withhold lift";
    let policies =
        Vec::from_iter(methods.split(' ').map(|method| format!("--policy aeo.{method}={policy}")));
    let long = format!("proposal new --reason {} {}", "x".repeat(1000), policies.join(" "));
    shell.refused(UY, &format!("{long} --force --admin-key {STRICT_KEY}"), "changes in parts");

    let show = format!("key show {STRICT_KEY}");
    shell.refused(UY, &format!("{show}&pin-value=999999"), "the PIN is wrong");
    // Each source has the right PIN, so a login would end the refusals.
    fs::write(network.root().join("pin"), PIN).unwrap();
    for source in ["", "&pin-source=pin", &format!("&pin-value={PIN}"), ""] {
        shell.refused(UY, &format!("{show}{source}"), "one PIN attempt left");
    }
    run_with_typed_pin(network, &format!("key show '{STRICT_KEY}'"));
    shell.ok(UY, &show);
}

/// Runs a command that must succeed on a pseudo-terminal, and types the PIN there.
fn run_with_typed_pin(network: &Network, arguments: &str) {
    let binary = network.program().command([""; 0]);
    let mut terminal = Command::new("timeout")
        .args(["120", "script", "-qec", &format!("\"$BINARY\" {arguments}"), "/dev/null"])
        .env("BINARY", binary.get_program())
        .env("SHELL", "/bin/sh")
        .envs(environment(network.root()))
        .env_remove("PRECINTO_PKCS11_PIN")
        .current_dir(network.root())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut keyboard = terminal.stdin.take().unwrap();
    writeln!(keyboard, "{PIN}").unwrap();
    let output = terminal.wait_with_output().unwrap();
    let text = printed(&output);
    assert!(output.status.success() && text.contains("FINAL ATTEMPT"), "{text}");
}
