//! Members change their network by vote while it is in use.

use std::fs;

use precinto_cluster_tests::{Author, Load, Network, WAIT, audit, contracts};
use serde_json::{Value, json};

use crate::founding::{
    BR, PE, UY, adopt, assert_keys_stay_with_their_members, found, sealed, shell, verify, voters,
};

const CL: &str = "cl-sna";

/// Opens a proposal of Uruguay, and returns its number.
pub(crate) fn propose(network: &Network, actions: &str) -> u64 {
    let command = format!("--account admin proposal new --reason test {actions}");
    shell(network).json(UY, &command)["id"].as_u64().unwrap()
}

/// Casts the yes votes of these members, each at its own node, and waits until the proposal is
/// enacted.
pub(crate) async fn enact(network: &Network, proposal: u64, members: &[&str]) -> Value {
    let shell = shell(network);
    let show = format!("proposal show {proposal}");
    for member in members {
        shell.until(member, &show, |it| it["status"] == "open").await;
        shell.ok(member, &format!("--account admin proposal vote {proposal} yes"));
    }
    let is_closed = |it: &Value| it["status"] != "open" && it["status"] != "accepted";
    let closed = shell.until(UY, &show, is_closed).await;
    assert_eq!(closed["status"], "enacted", "{closed}");
    closed
}

async fn stop(network: &mut Network, node: u64) {
    network.terminate(node);
    assert!(network.ended(node).await.success(), "node {node} stops in good order");
}

async fn conclude_an_agreement(network: &Network) {
    let shell = shell(network);
    let terms = "--share control-result --purpose risk-model-training --from 2026-01-01";
    let parties = format!("--party {UY} --party {PE}");
    shell.ok(UY, &format!("--account supervisor agreement propose pool {parties} {terms}"));
    shell.until(PE, "--account supervisor agreement sign pool", |_| true).await;
    let signed = |it: &Value| it["parties"][0]["signed_ms"].is_u64();
    let peru = &shell.until(UY, "agreement show pool", signed).await["parties"][0];
    assert_eq!((&peru["member"], &peru["left_ms"]), (&json!(PE), &Value::Null));
}

async fn admit_chile(network: &mut Network) {
    let shell = shell(network);
    let address = network.address();
    let member = format!("--genesis {UY}/genesis.cbor --member {CL} --name Aduanas --country CL");
    let node = format!("--node 4 --role learner --address {address}:7704 --api {address}:8704");
    shell.ok(CL, &format!("network request {member} {node} --to chile.request"));
    let proposal = propose(network, "--add chile.request");
    let vote = format!("--account admin proposal vote {proposal}");
    shell.ok(UY, &format!("{vote} yes"));
    shell.refused(UY, &format!("{vote} no"), "already-voted");
    enact(network, proposal, &[BR]).await;

    shell.ok(UY, "network welcome chile.request --to chile.welcome");
    shell.ok(CL, "network join chile.welcome");
    adopt(network, CL, 4);
    network.boot(4);
    network.ready(&[4]).await;
    // The lookup needs the channel's lookup key, which came with the welcome.
    self::shell(network).until(CL, "aeo show aeo BEFORE --check", |_| true).await;
    sealed(network, 2).await;
}

async fn move_brazils_node(network: &mut Network) {
    let address = format!("{}:7702", network.address());
    let admin = format!("--admin-key {BR}/members/{BR}/admin.key");
    shell(network).ok(BR, &format!("node move 2 --address {address} {admin}"));
    stop(network, 2).await;
    let old = network.genesis().nodes[1].addresses[0].replace("localhost", "127.0.0.1");
    network.node(2).configure(&format!("p2p = \"{old}\""), &format!("p2p = \"{address}\""));
    network.boot(2);
    network.ready(&[2]).await;
    network.connected(2, &[1, 3, 4]).await;
    let (configuration, _) = network.client(1).configuration().await.unwrap();
    assert_eq!(configuration.nodes[1].addresses, [address]);
}

/// Writes `<directory>/aeo.wasm` with the manifest of `aeo` beside it.
fn write_module(network: &Network, directory: &str, module: &[u8]) {
    let directory = network.root().join(directory);
    fs::create_dir(&directory).unwrap();
    fs::write(directory.join("aeo.wasm"), module).unwrap();
    fs::copy(contracts().join("aeo.toml"), directory.join("aeo.toml")).unwrap();
}

/// Writes `next/aeo.wasm`. An empty custom section named "v2" changes the hash, and not the
/// behaviour.
pub(crate) fn write_next_aeo(network: &Network) {
    let module = fs::read(contracts().join("aeo.wasm")).unwrap();
    write_module(network, "next", &[&module[..], &b"\x00\x03\x02v2"[..]].concat());
}

async fn upgrade_aeo_while_chile_is_down(network: &mut Network, author: &Author) {
    let module = fs::read(contracts().join("aeo.wasm")).unwrap();
    write_module(network, "truncated", &module[..module.len() / 2]);
    write_next_aeo(network);
    stop(network, 4).await;

    let shell = shell(network);
    let broken = "--account admin proposal new --reason test --install truncated/aeo.wasm";
    shell.refused(UY, broken, "module-refused");
    let proposal = propose(network, "--install next/aeo.wasm");
    let dry_run = shell.json(UY, &format!("contract dry-run {proposal} --audit dry-run"));
    assert!(dry_run["compared"].as_u64().unwrap() > 0, "{dry_run}");
    assert_eq!(dry_run["differences"], json!([]));

    let enacted = enact(network, proposal, &[UY, BR, PE]).await;
    assert_eq!(enacted["installs"]["installed"], 3, "{enacted}");
    let refused = network.client(1).submit(&author.certify("STALE"), Some(WAIT)).await;
    assert_eq!(refused.unwrap_err().code(), Some("contract-changed"));

    let hash = enacted["modules"][0]["code_hash"].as_str().unwrap();
    let fetched = network.root().join(format!("{CL}/code/{hash}.wasm"));
    assert!(!fetched.exists());
    shell.certify_and_prove("UPGRADED").await;
    network.boot(4);
    network.ready(&[4]).await;
    self::shell(network).until(CL, "aeo show aeo UPGRADED --check", |_| true).await;
    assert!(fetched.exists(), "the node fetches the module from a peer");
}

async fn remove_peru(network: &mut Network) {
    let shell = shell(network);
    let certified = shell
        .json(PE, "aeo certify aeo ANDES PE-1 --types AEOS --roles importer --from 2026-01-01");
    let terms =
        format!("--party {UY} --party {PE} --types AEOS --roles importer --from 2026-01-01");
    shell.ok(PE, &format!("--account supervisor aeo mra propose late {terms}"));
    let proposal = propose(network, &format!("--remove-member {PE}"));
    let admin = format!("--admin-key {PE}/members/{PE}/admin.key");
    shell.refused(UY, &format!("proposal vote {proposal} no {admin}"), "not-entitled");
    let removed = enact(network, proposal, &[UY, BR, CL]).await;
    voters(network, &[1, 2, 4]).await;
    sealed(network, 3).await;

    let again = format!("proposal new --reason test --set attest-members=1 {admin}");
    shell.refused(UY, &again, "identity-revoked");
    let agreement = shell.json(UY, "agreement show pool");
    assert_eq!(agreement["parties"][0]["left_ms"], removed["closed_ms"].as_u64().unwrap());
    shell.refused(UY, "--account supervisor aeo mra accept late", "have left the network");
    prove_perus_authorization(network, &certified, &removed["closed_ms"]).await;
    network.kill(3);
}

async fn prove_perus_authorization(network: &Network, certified: &Value, removed_ms: &Value) {
    let shell = shell(network);
    shell.until(UY, "aeo show PE-1 --proof andes.precinto --short", |_| true).await;
    shell.refused(UY, "verify andes.precinto", "signer set 3");
    shell.ok(UY, "trust --to trust.json");
    let online = format!("aeo show PE-1 --member {PE}");
    let offline = "verify andes.precinto --trust trust.json";
    for (command, pointer) in
        [(&*online, "/authorizations/0"), (offline, "/proves/0/authorizations/0")]
    {
        let found = shell.json(UY, command).pointer(pointer).unwrap().clone();
        assert_eq!((&found["standing"], &found["since_ms"]), (&json!("issuer-left"), removed_ms));
        assert_eq!(shell.run(UY, &format!("{command} --check")).status.code(), Some(5));
        shell.ok(UY, &format!("{command} --check --effective {}", certified["time_ms"]));
    }
    assert_eq!(shell.json(UY, "aeo find PE-1")["operators"][0]["standing"], "issuer-left");
    shell.ok(UY, &format!("tx receipt {} --out andes.cose", certified["id"].as_str().unwrap()));
    assert_eq!(shell.json(UY, "verify andes.cose")["signer_set"], 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn three_founders_change_members_nodes_and_a_contract_under_load() {
    let mut network = found(&["governance", "aeo", "agreements", "control-results"]).await;
    network.boot_all().await;
    shell(&network).certify_and_prove("BEFORE").await;
    conclude_an_agreement(&network).await;
    let author = Author::enrol(&network, 1).await;
    let mut load = Load::start(author, vec![network.client(1)]);
    load.await_commits(3).await;

    admit_chile(&mut network).await;
    load.await_commits(3).await;
    move_brazils_node(&mut network).await;
    load.await_commits(3).await;
    let node = Author::of_node(&network, 1);
    upgrade_aeo_while_chile_is_down(&mut network, &node).await;
    load.await_commits(3).await;
    enact(&network, propose(&network, "--voter 4"), &[UY, BR, CL]).await;
    voters(&network, &[1, 2, 3, 4]).await;
    load.await_commits(3).await;
    remove_peru(&mut network).await;
    load.await_commits(3).await;

    let acknowledged = load.finish().await;
    audit::assert_nothing_lost(&network, &[1, 2], &acknowledged).await;
    shell(&network).certify_and_prove("AFTER").await;
    let height = audit::assert_agreement(&network, &[1, 2, 4]).await;
    let summary = shell(&network).audit(network.node(1).url()).await;
    assert!(summary["confirmed"].as_u64().unwrap() >= height, "{summary}");

    for node in [1, 2, 4] {
        network.kill(node);
    }
    for (operator, signer_set) in [("BEFORE", 1), ("UPGRADED", 2), ("AFTER", 3)] {
        assert_eq!(shell(&network).json(UY, &verify(operator))["signer_set"], signer_set);
    }
    assert_keys_stay_with_their_members(network.root(), &[UY, BR, PE, CL]);
}
