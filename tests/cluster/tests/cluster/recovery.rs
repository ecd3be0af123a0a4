//! Two of three voters are lost, and the members recover the network from the survivor with their
//! root keys.

use std::fs;

use precinto_cluster_tests::{Author, Load, Network, PATIENCE, audit, eventually};
use serde_json::Value;

use crate::founding::{
    BR, PE, UY, adopt, certify, found_with, localhost_port, printed, shell, verify, voters,
};
use crate::governance::{enact, propose, write_next_aeo};
use crate::protection;
use crate::webhooks::Receiver;

/// Brazil's directory at the time of the loss, which turns up later.
const SAVED: &str = "saved";
const SURVIVOR: &str = "uy-dna/nodes/1";

fn root_key(member: &str) -> String {
    if member == BR { protection::key("root") } else { format!("{member}.root") }
}

/// Leaves the backups and the root keys of Brazil and Peru, and a copy of Brazil's disk.
fn destroy_two_voters(network: &mut Network) {
    network.kill(2);
    network.kill(3);
    let root = network.root().to_owned();
    for member in [UY, PE] {
        let key = root.join(format!("{member}/members/{member}/root.key"));
        fs::rename(key, root.join(format!("{member}.root"))).unwrap();
    }
    fs::rename(root.join(BR), root.join(SAVED)).unwrap();
    fs::remove_dir_all(root.join(PE)).unwrap();
    network.adopt(2, root.join(SAVED).join("nodes/2"));
}

/// A statement from a longer ledger names a history that the survivor does not have.
fn a_foreign_history_is_refused(network: &Network) {
    let shell = shell(network);
    shell.ok(UY, &format!("root recover {SAVED}/nodes/2 --voter 1 --voter 2 --to foreign.root"));
    let sign = |member: &str| format!("root sign foreign.root --root-key {}", root_key(member));
    let cause = "does not have the history";
    shell.refused(UY, &format!("{} --against {SURVIVOR}", sign(UY)), cause);
    for member in [UY, BR, PE] {
        shell.ok(UY, &format!("{} --unverified", sign(member)));
    }
    shell.refused(UY, &format!("root apply foreign.root {SURVIVOR}"), cause);
}

/// Restores nodes 4 and 5 from the backups, and applies a recovery in which they succeed nodes 2
/// and 3.
fn recover(network: &mut Network) {
    let address = network.address();
    let mut successors = String::new();
    for (member, node) in [(BR, 4), (PE, 5)] {
        let to = format!("{member}/nodes/{node}");
        let p2p = format!("{address}:770{node}");
        let options = format!("--node {node} --p2p {p2p} --api {address}:870{node}");
        shell(network).ok(member, &format!("node restore {member}.backup --to {to} {options}"));
        adopt(network, member, node);
        let request = format!("{member}.request");
        fs::copy(network.root().join(to).join("replace-node.cbor"), network.root().join(&request))
            .unwrap();
        successors += &format!(" --successor {request}");
    }
    let shell = shell(network);
    let draft = |options: &str| format!("root recover {SURVIVOR} --voter 1 {successors} {options}");
    let unknown = shell.json(UY, &draft("--to unknown.root"));
    assert_eq!(unknown["ledgers"][1]["height"], Value::Null, "{unknown}");
    shell.ok(BR, "root show br-rfb/nodes/4 --output br.height");
    let options = "--height br.height --to recovery.root";
    shell.refused(UY, &draft(options), "the backup of node 2 of br-rfb continues beyond the cut");
    shell.ok(UY, &draft(&format!("{options} --accept-loss")));
    let ledgers = shell.json(UY, "root show recovery.root")["ledgers"].take();
    let lost = [0, 1, 2].map(|index| ledgers[index]["lost_blocks"].as_u64().map(|it| it > 0));
    assert_eq!(lost, [Some(false), Some(true), None], "{ledgers}");
    let sign = |member: &str| {
        shell.ok(
            UY,
            &format!(
                "root sign recovery.root --root-key {} --against {SURVIVOR}",
                root_key(member)
            ),
        );
    };
    let apply = |directory: &str| format!("root apply recovery.root {directory}");
    sign(UY);
    shell.refused(UY, &apply(SURVIVOR), "too few members signed");
    sign(BR);
    sign(PE);
    for directory in [SURVIVOR, "br-rfb/nodes/4", "pe-sunat/nodes/5"] {
        shell.ok(UY, &apply(directory));
    }
}

/// Brazil's backup had a suspension after the cut, which Brazil's receiver has also got.
async fn the_losses_are_listed_until_they_are_acknowledged(
    network: &Network,
    suspension: &Value,
    receiver: &Receiver,
) {
    let list = network.node(4).directory().join("lost-epoch-1.txt");
    let list = fs::read_to_string(list).unwrap();
    let lines = Vec::from_iter(list.lines().filter(|line| line.starts_with("  ")));
    let expected =
        ["N-STRUCK: certified", "N-STRUCK: suspended (security, ", "N-BEYOND: certified"];
    for (index, change) in expected.into_iter().enumerate() {
        assert!(lines[index].contains(&format!("br-rfb: authorization {change}")), "{list}");
    }
    assert!(lines[1].contains(suspension["id"].as_str().unwrap()), "{list}");

    let node = network.node(4).url();
    let shell = shell(network);
    let at_successor = |account: &str, command: &str| {
        shell
            .json(BR, &format!("--url {node} --token-file {BR}/nodes/4/tokens/{account} {command}"))
    };
    at_successor("officer", &certify("NEW"));
    at_successor("officer", "aeo suspend N-NEW --reason security");
    receiver.await_numbers(&["N-STRUCK", "N-NEW"]).await;
    crate::absence::whole_history(network, 4).await;
    let mut expected = vec!["lost-transactions", "webhook-cut"];
    loop {
        let mut problems = network.client(4).problems().await.unwrap();
        problems.retain(|it| ["lost-transactions", "webhook-cut", "history"].contains(&&*it.code));
        assert_eq!(Vec::from_iter(problems.iter().map(|it| &it.code)), expected);
        let Some(code) = expected.pop() else { break };
        at_successor("admin", &format!("node acknowledge {code}"));
    }
}

async fn the_old_epoch_stays_outside(network: &mut Network) {
    network.boot(2);
    // The node is cut off, and meanwhile dials its old peers.
    shell(network).until(SAVED, "aeo show aeo BEYOND --check --max-age 1d", |_| true).await;
    shell(network).refused(SAVED, "aeo show aeo BEYOND --linearizable", "no-leader");
    for (at, peer) in [(2, 1), (1, 2)] {
        let nodes = network.client(at).nodes().await.unwrap().nodes;
        assert!(!nodes.iter().any(|it| it.id == peer && it.connected), "{nodes:?}");
    }
    network.kill(2);
}

fn a_lost_admin_key_is_replaced(network: &Network) {
    let shell = shell(network);
    let keys = format!("--root-key {} --new-key admin.new --revoke-others", root_key(BR));
    let member = format!("--genesis {UY}/genesis.cbor --member {BR}");
    shell.ok(BR, &format!("root enrol-admin {member} {keys} --to admin.call"));
    shell.ok(UY, "--account admin root submit admin.call");
    let propose = "proposal new --reason test --set attest-members=3 --admin-key";
    let new = fs::read(network.root().join("admin.new")).unwrap();
    assert!(
        new.starts_with(b"age-encryption.org/"),
        "a protected root key gets no plaintext admin key"
    );
    let old = format!("{propose} {}", protection::key("admin"));
    shell.refused(UY, &old, "identity-revoked");
    assert_eq!(shell.json(UY, &format!("{propose} admin.new"))["proposer"], BR);
}

async fn a_node_joins_the_new_epoch(network: &mut Network) {
    let shell = shell(network);
    let address = network.address();
    let node = format!("--node 6 --role learner --address {address}:7706 --api {address}:8706");
    shell.ok(
        UY,
        &format!(
            "network request --genesis {UY}/genesis.cbor --member {UY} {node} --to second.request"
        ),
    );
    let proposal = propose(network, "--add second.request");
    shell.ok(UY, &format!("proposal vote {proposal} yes --admin-key admin.new"));
    enact(network, proposal, &[UY]).await;
    shell.ok(UY, "network welcome second.request --to second.welcome");
    shell.ok(UY, "network join second.welcome");
    adopt(network, UY, 6);
    network.boot(6);
    network.ready(&[6]).await;
    audit::assert_agreement(network, &[1, 6]).await;
    network.kill(6);
}

#[tokio::test]
async fn a_network_is_recovered_from_one_of_three_voters() {
    let mut network = found_with(&["governance", "aeo"], true).await;
    network.boot_all().await;
    shell(&network).certify_and_prove("BEFORE").await;
    let port = localhost_port();
    let add = format!("--account admin webhook add http://127.0.0.1:{port}/ --topic aeo.suspended");
    let webhook = shell(&network).json(BR, &add);
    let secret = webhook["secret"].as_str().unwrap();
    let receiver = Receiver::start(port, secret, &network.root().join("received"));
    shell(&network).ok(PE, &format!("node backup {PE}/nodes/3 --to {PE}.backup"));
    // Peru's backup lacks this module, so the successor must fetch it for its snapshot.
    write_next_aeo(&network);
    enact(&network, propose(&network, "--install next/aeo.wasm"), &[UY, BR]).await;
    let clients = vec![network.client(1), network.client(2), network.client(3)];
    let mut load = Load::start(Author::enrol(&network, 1).await, clients);
    load.await_commits(20).await;
    let acknowledged = load.finish().await;
    audit::assert_agreement(&network, &[1, 2, 3]).await;

    // The two voters that will be lost acknowledge a transaction that the survivor never sees.
    network.terminate(1);
    assert!(network.ended(1).await.success());
    network.leader_among(&[2, 3]).await;
    let beyond = shell(&network).json(BR, &certify("BEYOND"));
    shell(&network).ok(BR, &certify("STRUCK"));
    let suspension = shell(&network).json(BR, "aeo suspend N-STRUCK --reason security");
    shell(&network).ok(BR, &format!("node backup {BR}/nodes/2 --ledger --to {BR}.backup"));
    receiver.await_numbers(&["N-STRUCK"]).await;
    let audit = |network: &Network, node: u64| {
        let directory = network.node(node).directory().display();
        let source = format!("--from {directory} --genesis {UY}/genesis.cbor");
        shell(network).run(UY, &format!("audit {source} --output audited-before"))
    };
    network.terminate(2);
    assert!(network.ended(2).await.success());
    audit(&network, 2);
    destroy_two_voters(&mut network);

    a_foreign_history_is_refused(&network);
    recover(&mut network);
    let saved = format!("root apply recovery.root {SAVED}/nodes/2");
    shell(&network).refused(UY, &saved, beyond["id"].as_str().unwrap());
    let shorter = printed(&audit(&network, 1));
    assert!(shorter.contains("claims a recovery that cut off blocks"), "{shorter}");
    for node in [1, 4, 5] {
        network.boot(node);
    }
    network.ready(&[1, 4, 5]).await;
    voters(&network, &[1, 4, 5]).await;
    // The nodes are ready before they have ordered the signed statement, and refuse writes until
    // then.
    eventually("the recovery is complete", PATIENCE, async || {
        (!network.client(1).governance().await.ok()?.recovery_pending).then_some(())
    })
    .await;

    shell(&network).certify_and_prove("AFTER").await;
    for (operator, epoch) in [("BEFORE", 0), ("AFTER", 1)] {
        assert_eq!(shell(&network).json(UY, &verify(operator))["epoch"], epoch);
    }
    the_losses_are_listed_until_they_are_acknowledged(&network, &suspension, &receiver).await;
    the_old_epoch_stays_outside(&mut network).await;
    let cut_off = shell(&network).run(UY, "aeo show aeo BEYOND --linearizable --check");
    assert_eq!(
        cut_off.status.code(),
        Some(5),
        "the transaction beyond the cut is not on the ledger"
    );
    a_lost_admin_key_is_replaced(&network);
    crate::member_keys::plaintext_keys_are_reported(&network).await;
    crate::member_keys::new_admin_keys_sign_offline(&network);
    crate::member_keys::a_strict_token_signs_and_keeps_its_final_attempt(&network);
    a_node_joins_the_new_epoch(&mut network).await;

    // The successors started from a snapshot, and fetch the blocks of the old epoch.
    for node in [4, 5] {
        crate::absence::whole_history(&network, node).await;
    }
    audit::assert_nothing_lost(&network, &[1, 4, 5], &acknowledged).await;
    let height = audit::assert_agreement(&network, &[1, 4, 5]).await;
    let summary = shell(&network).audit(network.node(1).url()).await;
    assert!(summary["confirmed"].as_u64().unwrap() >= height, "{summary}");

    network.terminate(1);
    assert!(network.ended(1).await.success());
    shell(&network).refused(UY, &format!("root apply recovery.root {SURVIVOR}"), "already applied");
    shell(&network).ok(UY, &format!("fsck {SURVIVOR} --replay"));
    // The successors are a majority of the new group.
    network.leader_among(&[4, 5]).await;
    let node = format!("--url {} --token-file {BR}/nodes/4/tokens/officer", network.node(4).url());
    shell(&network).ok(BR, &format!("{node} {}", certify("WITHOUT")));
    network.kill(4);
    let checked = shell(&network).json(BR, &format!("fsck {BR}/nodes/4 --replay"));
    assert!(!checked.to_string().contains("not fetched"), "{checked}");
    protection::assert_no_plaintext_key(network.root(), &[BR, SAVED]);

    let trail = crate::founding::files(&network.root().join(BR).join("nodes/4/audit"));
    let trail = trail.iter().filter(|it| it.metadata().unwrap().len() > 0);
    let verified =
        trail.map(|it| shell(&network).json(BR, &format!("audit verify {}", it.display())));
    let gaps = Vec::from_iter(verified.flat_map(|it| it["gaps"].as_array().unwrap().clone()));
    assert!(matches!(&gaps[..], [gap] if gap["old_node"] == 2 && gap["node"] == 4), "{gaps:?}");
}
