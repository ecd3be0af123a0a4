//! Members undo a mistake, complete a stuck seal, and recover from the loss of all nodes.

use std::fs;

use precinto_cluster_tests::{Author, Network, now_ms};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    governance::{Action, Installation, Propose},
};
use serde_json::json;

use crate::{
    founding::{BR, PE, UY, adopt, certify, found, sealed, shell, verify, voters},
    governance::{enact, propose},
};

fn sign(network: &Network, file: &str, member: &str, options: &str) {
    shell(network).ok(
        UY,
        &format!("root sign {file} --root-key {member}/members/{member}/root.key {options}"),
    );
}

/// Creates the member's node `new` in place of `old`, and returns its request file.
fn prepare(network: &mut Network, member: &str, old: u64, new: u64) -> String {
    let to = format!("{member}/nodes/{new}");
    let address = network.address();
    let options = format!("--node {new} --p2p {address}:770{new} --api {address}:870{new}");
    shell(network).ok(member, &format!("node prepare {to} --from {member}/nodes/{old} {options}"));
    adopt(network, member, new);
    format!("{to}/replace-node.cbor")
}

/// Proposes the module of `aeo` for `governance`, as a client that signs without any check.
async fn propose_the_wrong_module(network: &Network) -> u64 {
    let (configuration, _) = network.client(1).configuration().await.unwrap();
    let governance = configuration.contract("governance").unwrap().clone();
    let installation = Installation {
        name: governance.name,
        id: governance.id,
        code_hash: configuration.contract("aeo").unwrap().code_hash,
        policies: governance.policies,
    };
    let terms = Propose {
        actions: vec![Action::InstallContract(installation)],
        reason: "test".into(),
        expires_ms: now_ms() + DAY_MS,
        not_before_ms: 0,
        not_before_height: 0,
    };
    Author::of_node(network, 1).administer(network, "propose", cbor::encode(&terms)).await;
    shell(network).json(UY, "proposal list")["proposals"][0]["id"].as_u64().unwrap()
}

async fn a_wrong_module_is_not_installed_and_its_proposal_is_cancelled(network: &Network) {
    let shell = shell(network);
    let wrong = network.root().join("wrong");
    shell.ok(UY, "contract export --to wrong");
    fs::copy(wrong.join("aeo.wasm"), wrong.join("governance.wasm")).unwrap();
    shell.refused(UY, "contract export --to wrong", "governance.wasm already exists");
    let install = "--account admin proposal new --reason test --install wrong/governance.wasm";
    shell.refused(UY, install, "its manifest, such as advance");
    let proposal = propose_the_wrong_module(network).await;
    for member in [UY, BR] {
        shell.ok(
            UY,
            &format!(
                "proposal vote {proposal} yes --admin-key {member}/members/{member}/admin.key"
            ),
        );
    }
    let show = format!("proposal show {proposal}");
    let shown =
        shell.until(UY, &show, |it| it["installs"]["nodes"][0]["status"] != "pending").await;
    let problem = shown["installs"]["nodes"][0]["problem"].to_string();
    assert!(
        shown["status"] == "accepted" && problem.contains("its manifest, such as advance"),
        "{shown}"
    );
    enact(network, propose(network, &format!("--cancel {proposal}")), &[UY, PE]).await;
    assert_eq!(shell.json(UY, &show)["status"], "withdrawn");

    let repair = "--account admin root repair --install wrong/governance.wasm --to wrong.root";
    shell.refused(UY, repair, "module-refused");
}

/// Node 1 orders alone, while two of the three signers lose their disks.
async fn a_stuck_seal_is_completed_with_a_root_key(network: &mut Network) {
    enact(network, propose(network, "--learner 2 --learner 3"), &[UY, BR]).await;
    voters(network, &[1]).await;
    let [first, second] = [(PE, 3, 4), (BR, 2, 5)].map(|(member, old, new)| {
        network.kill(old);
        let request = prepare(network, member, old, new);
        format!("node replace --request {request} --admin-key {member}/members/{member}/admin.key")
    });
    shell(network).until(UY, "status", |it| it["nodes"]["nodes"][1]["connected"] == false).await;
    shell(network).refused(UY, &first, "would-lose-quorum");
    shell(network).ok(UY, &format!("{first} --force"));
    network.boot(4);

    let shell = shell(network);
    let status = shell.until(UY, "status", |it| it["node"]["seal"]["stuck"] == true).await;
    let seal = json!({ "version": 2, "needed": 2, "signing": [UY], "offline": [BR], "root_key_only": [PE], "stuck": true });
    assert_eq!(status["node"]["seal"], seal);
    let metrics = network.node(1).metrics().await;
    assert_eq!(
        (
            metrics.value("precinto_seal_stuck"),
            metrics.value("precinto_alarms_total{kind=\"seal\"}")
        ),
        (1.0, 1.0)
    );
    let frozen = shell.json(UY, &certify("FROZEN"));
    shell.refused(UY, &format!("tx receipt {}", frozen["id"].as_str().unwrap()), "not-attested");
    shell.refused(UY, "aeo show aeo FROZEN --proof FROZEN.precinto", "not-attested");
    shell.refused(UY, &format!("{second} --force"), "not sealed yet");

    shell.ok(UY, "root seal --to stuck.seal");
    sign(network, "stuck.seal", UY, "--unverified");
    shell.refused(UY, "--account admin root submit stuck.seal", "bad-seal");
    let key = format!("--root-key {PE}/members/{PE}/root.key");
    shell.refused(UY, &format!("root sign stuck.seal {key} --against {PE}/nodes/3"), "ends before");
    sign(network, "stuck.seal", PE, "--unverified");
    shell.ok(UY, "--account admin root submit stuck.seal");
    sealed(network, 2).await;
    shell.certify_and_prove("THAWED").await;
    shell.until(UY, "status", |it| it["node"]["seal"].is_null()).await;
}

async fn all_nodes_are_lost(network: &mut Network) {
    shell(network).ok(UY, &format!("node backup {UY}/nodes/1 --ledger --to last.backup"));
    shell(network).certify_and_prove("LOST").await;
    shell(network).ok(UY, "verify LOST.precinto --remember pinned.json");
    shell(network).ok(UY, &format!("node backup {UY}/nodes/1 --ledger --to later.backup"));
    shell(network).ok(UY, "node restore later.backup --to later --node 8");
    let [uy, pe] = [(UY, 1, 6), (PE, 4, 7)].map(|(member, old, new)| {
        network.kill(old);
        let request = prepare(network, member, old, new);
        fs::remove_dir_all(network.node(old).directory()).unwrap();
        request
    });
    let apply = format!("root apply all.root {UY}/nodes/6");
    shell(network).ok(UY, "node archive last.backup --to archive");
    shell(network).ok(
        UY,
        &format!("root recover archive --voter 6 --successor {uy} --successor {pe} --to all.root"),
    );
    sign(network, "all.root", UY, "--against archive");
    shell(network).refused(UY, &format!("{apply} --archive archive"), "too few members signed");
    sign(network, "all.root", PE, "--against archive");
    shell(network).refused(
        UY,
        "root apply all.root later",
        "node 8 was restored continues beyond the cut",
    );
    shell(network).refused(UY, &apply, "pass --archive");
    shell(network).refused(
        UY,
        &format!("{apply} --archive {BR}/nodes/2"),
        "not at the statement's cut",
    );
    shell(network).ok(UY, &format!("{apply} --archive archive"));
    shell(network).ok(UY, &format!("root apply all.root {PE}/nodes/7"));
    network.boot(6);
    network.boot(7);
    network.ready(&[6, 7]).await;

    let shell = shell(network);
    shell.until(UY, "aeo show aeo THAWED --proof THAWED.precinto", |_| true).await;
    assert_eq!(shell.json(UY, &verify("THAWED"))["epoch"], 1);
    shell.refused(UY, "trust --to pinned.json", "abandoned in a recovery");
    assert_eq!(shell.run(UY, "aeo show aeo LOST --check").status.code(), Some(5));
    shell.until(UY, "status", |it| it["history_from"] == json!({ "6": 0, "7": 0 })).await;
}

#[tokio::test]
async fn no_mistake_and_no_loss_of_nodes_is_final() {
    let mut network = found(&["governance", "aeo"]).await;
    network.boot_all().await;
    a_wrong_module_is_not_installed_and_its_proposal_is_cancelled(&network).await;
    a_stuck_seal_is_completed_with_a_root_key(&mut network).await;
    all_nodes_are_lost(&mut network).await;
}
