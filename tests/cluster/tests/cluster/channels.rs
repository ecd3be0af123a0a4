//! A channel of two members beside `main`.

use std::{fs, path::PathBuf};

use precinto_client::{
    Client,
    types::{BatchMode, NewAgreement, RecordFilter, Share},
};
use precinto_cluster_tests::{
    NODES, Network, PATIENCE, WAIT, eventually, files_with, in_days, terms,
};
use precinto_protocol::hash::Hash;
use serde_json::{Value, value::RawValue};

use crate::{
    commands::{assert_fails, json, run},
    training,
};

/// The channel's name, which occurs in no file by accident.
const NAME: &str = "cuarzo-uy-br";
/// The channel's nodes.
const PAIR: [u64; 2] = [1, 2];
/// The number of an authorization in the channel.
const NUMBER: &str = "CUARZO-0001";
const RUT: &str = "214033020011";
const TYPE: &str = "control-result";
const COCAINE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

/// Returns a client for the channel's API at a node.
fn client(network: &Network, node: u64, account: &str) -> Client {
    let token = fs::read_to_string(network.node(node).directory().join("tokens").join(account));
    let url = format!("{}/channels/{NAME}", network.node(node).url());
    Client::new(&url, token.unwrap().trim()).unwrap()
}

fn draft_file(network: &Network) -> PathBuf {
    network.root().join("cuarzo.draft")
}

/// The arguments with which a node joins.
fn join(network: &Network, node: u64) -> Vec<String> {
    let admin = network.directory().join("members").join(network.member(node)).join("admin.key");
    let draft = draft_file(network);
    let place = network.node(node).directory();
    let p2p = format!("{}:{}", network.address(), 7800 + node);
    let paths = [draft.as_path(), place, &admin].map(|path| path.to_str().unwrap().to_owned());
    let [draft, place, admin] = paths;
    let words = ["channel", "join", &draft, &place, "--p2p", &p2p, "--admin-key", &admin];
    words.map(str::to_owned).into()
}

fn succeeds(network: &Network, args: &[impl AsRef<str>]) -> String {
    let args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
    let output = run(network, &args);
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Drafts the channel, as a member of it.
fn draft(network: &Network, more: &[&str]) {
    let place = network.node(1).directory().to_str().unwrap();
    let file = draft_file(network);
    let members = ["--member", "uy-dna", "--member", "br-rfb"];
    let draft = ["channel", "draft", NAME, place, "--to", file.to_str().unwrap()];
    assert!(run(network, &[&draft[..], &members, more].concat()).status.success());
}

/// Creates the channel on the running nodes 1 and 2, and returns its genesis hash.
async fn found(network: &Network) -> Hash {
    draft(network, &[]);
    let stranger = join(network, 3);
    let stranger: Vec<&str> = stranger.iter().map(String::as_str).collect();
    assert_fails(network, &stranger, 1, &["pe-sunat is not a member of channel"]);
    assert!(
        succeeds(network, &join(network, 1)).contains("Waiting for nodes of these members: br-rfb")
    );
    let told = [2, 1].map(|node| succeeds(network, &join(network, node)));
    let hash = |told: &String| told.lines().find_map(|line| line.trim().parse::<Hash>().ok());
    assert_eq!(hash(&told[0]), hash(&told[1]), "the members compare it");
    ready(network, &PAIR).await;
    hash(&told[0]).expect("it is told")
}

/// Waits until the channel is served by these nodes.
async fn ready(network: &Network, nodes: &[u64]) {
    for &node in nodes {
        let client = client(network, node, "officer");
        let ready = async || client.readiness().await.is_ok_and(|it| it.ready).then_some(());
        eventually(&format!("{NAME} at node {node} is ready"), PATIENCE, ready).await;
    }
}

/// Brazil gets Uruguay's findings in the channel.
async fn share_a_finding(network: &Network) {
    let [chief, partners_chief] = [1, 2].map(|node| client(network, node, "supervisor"));
    let share = Share {
        record_type: TYPE.into(),
        withheld: Vec::new(),
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    let agreement = NewAgreement {
        id: "drugs".into(),
        parties: ["br-rfb", "uy-dna"].map(String::from).into(),
        terms: terms(share),
    };
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();
    let finding = [RawValue::from_string(COCAINE.into()).unwrap()];
    let owner = client(network, 1, "officer");
    owner.file_records(TYPE, &finding, BatchMode::Strict, Some(WAIT)).await.unwrap();
    finding_arrives(network, 2).await;
}

async fn finding_arrives(network: &Network, node: u64) {
    let receiver = client(network, node, "officer");
    let arrived = async || {
        let all = RecordFilter::default();
        let records = receiver.find_records(TYPE, &all, None, None).await.ok()?.records;
        records.into_iter().find(|it| it.member == "uy-dna" && it.record.is_some())
    };
    eventually(&format!("the finding at node {node}"), PATIENCE, arrived).await;
}

fn certify(number: &str) -> Vec<&str> {
    let terms = ["--types", "AEOS", "--roles", "importer", "--from", "2026-01-01", "--consent"];
    [&["aeo", "certify", "uy-rut", RUT, number], &terms[..]].concat()
}

fn in_channel<'a>(args: &[&'a str]) -> Vec<&'a str> {
    [&["--channel", NAME], args].concat()
}

#[tokio::test]
async fn what_two_members_share_in_a_channel_of_their_own_leaves_no_trace_elsewhere() {
    let mut network = Network::start().await;
    let genesis = found(&network).await;
    assert_eq!(json(&network, &["channel", "list"])["channels"][0]["channel"], genesis.to_hex());
    json(&network, &in_channel(&certify(NUMBER)));
    share_a_finding(&network).await;
    // A job reads its own channel, which has one result; `main` has none.
    assert_eq!(training::failure(&client(&network, 1, "analyst")).await, "one-class");
    let read = format!("GET /channels/{NAME}/v1/analytics/results");
    assert!(training::audited_routes(&network, "analyst").await.contains(&read));

    let proof = network.root().join("proof.precinto");
    let proof = proof.to_str().unwrap();
    let ask = ["--at", "br-rfb", "aeo", "show", "uy-rut", RUT, "--linearizable", "--proof", proof];
    let eventually_proven =
        async || run(&network, &in_channel(&ask)).status.success().then_some(());
    eventually("both have signed", PATIENCE, eventually_proven).await;
    let proven = json(&network, &in_channel(&["verify", proof, "--operator", "uy-rut", RUT]));
    assert_eq!(proven["channel"], genesis.to_hex());
    assert_eq!(proven["signed_by"].as_array().unwrap().len(), 2);
    // The lookup key follows the proof's channel, however that channel is named.
    let place = network.node(2).directory();
    let [beside, trust, main_key] =
        [&format!("channels/{NAME}/genesis.cbor"), "trust.json", "keys/lookup.key"]
            .map(|it| place.join(it).to_str().unwrap().to_owned());
    let check = ["verify", proof, "--operator", "uy-rut", RUT, "--check"];
    succeeds(&network, &[&check[..], &["--genesis", &beside, "--remember", &trust]].concat());
    succeeds(&network, &[&check[..], &["--trust", &trust]].concat());
    let wrong_key = [&check[..], &["--trust", &trust, "--lookup-key", &main_key]].concat();
    assert_fails(&network, &wrong_key, 1, &["belongs to another channel"]);
    assert_fails(&network, &["verify", proof], 1, &["PROVES NOTHING"]);
    let elsewhere = json(&network, &["aeo", "show", "uy-rut", RUT, "--linearizable"]);
    assert!(!elsewhere.to_string().contains(NUMBER), "main knows nothing of it: {elsewhere}");

    // Without its quorum the channel stalls, but `main` continues.
    network.kill(2);
    let stuck = async || {
        let readiness = client(&network, 1, "officer").readiness().await;
        readiness.is_ok_and(|it| !it.ready).then_some(())
    };
    eventually("the channel has no leader", PATIENCE, stuck).await;
    json(&network, &certify("UY-1"));
    crate::fsck::other_fuel_is_found_and_repaired(&network, 2, NAME);
    network.boot(2);
    network.ready(&NODES).await;
    ready(&network, &PAIR).await;
    let last_day = in_days(1_000).to_string();
    json(&network, &in_channel(&["aeo", "amend", "uy-rut", RUT, NUMBER, "--until", &last_day]));

    let traces =
        [NAME.as_bytes(), genesis.as_bytes(), genesis.to_hex().as_bytes(), NUMBER.as_bytes()]
            .map(<[u8]>::to_vec);
    let traces: Vec<&[u8]> = traces.iter().map(Vec::as_slice).collect();
    for trace in &traces[..2] {
        let members = files_with(network.node(2).directory(), &[trace]);
        assert!(!members.is_empty(), "the search finds what is there");
    }
    for stranger in [3, 4] {
        let found = files_with(network.node(stranger).directory(), &traces);
        assert!(found.is_empty(), "node {stranger}: {found:?}");
    }
}

/// Brazil replaces its admin key and its root key, with and without the channel's genesis at hand.
async fn key_changes_reach_the_channel(network: &Network) {
    let root = network.root().to_str().unwrap().to_owned();
    let dir = network.directory().to_str().unwrap().to_owned();
    let attempt = |text: &str| {
        let text = text.replace('@', &format!("{root}/")).replace('~', &dir);
        let at = if text.starts_with("--at") { "" } else { "--at 2" };
        let text = format!("--account admin {at} {text}");
        let output = run(network, &text.split_whitespace().collect::<Vec<_>>());
        (
            output.status.success(),
            String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        )
    };
    let expect = |success: bool, text: &str, part: &str| {
        let (succeeded, said) = attempt(text);
        assert!(succeeded == success && said.contains(part), "{text}: {said}");
    };
    let differences = async || network.client(2).channel_differences("br-rfb").await.unwrap();
    let call = "--member br-rfb --root-key ~/members/br-rfb/root.key";
    let enrol = format!("--channel {NAME} identity enrol --role officer --new-key");

    // Peru's node lacks the channel, so the change is unfinished; the repetition at Brazil's
    // finishes it.
    let first = "--genesis ~/genesis.cbor --new-key @admin.1 --revoke-others --to @1.call";
    expect(true, &format!("root enrol-admin {call} {first}"), &format!("1.call.{NAME}"));
    expect(false, "--at 3 root submit @1.call", &format!("--channel {NAME} root submit"));
    let reported = async || Some(differences().await).filter(|it| !it.is_empty());
    let found = eventually("the report", PATIENCE, reported).await;
    assert_eq!(found.iter().map(|it| &it.code).collect::<Vec<_>>(), ["admin-key", "ended-key"]);
    expect(true, "root submit @1.call", "already in effect");
    expect(false, &format!("{enrol} @a.key"), "identity-revoked");
    expect(true, &format!("{enrol} @b.key --admin-key @admin.1"), "committed");

    let id = found[0].key_id.as_ref().unwrap();
    let rotate = format!("identity rotate {id} --new-key @admin.2 --admin-key @admin.1");
    expect(true, &rotate, NAME);
    expect(true, &format!("{enrol} @c.key --admin-key @admin.2"), "committed");

    // The offline machine has only the genesis of `main`. The commands in the report finish the
    // change.
    fs::create_dir(format!("{root}/offline")).unwrap();
    fs::copy(format!("{dir}/genesis.cbor"), format!("{root}/offline/genesis.cbor")).unwrap();
    let offline = "--genesis @offline/genesis.cbor --new-key @root.1 --to @2.call";
    expect(true, &format!("root rotate {call} {offline}"), "Keep the old key");
    expect(false, "root submit @2.call", "[channels-unfinished]");
    expect(true, "status", &format!("in channel {NAME}: br-rfb has another root key"));
    for command in &differences().await[0].commands {
        let command = command["precinto ".len()..]
            .replace("NODE_DIR", "~/nodes/2")
            .replace("OLD_ROOT_KEY", "~/members/br-rfb/root.key")
            .replace("ROOT_KEY", "@root.1")
            .replace(&format!("{NAME}-root.call"), "@3.call");
        expect(true, &command, "");
    }
    eventually("the seal", PATIENCE, async || differences().await.is_empty().then_some(())).await;

    // A later channel does not revive the revoked key. The node exports its keys once a second.
    let refused = async || {
        let draft = "channel draft later ~/nodes/2 --member br-rfb --member uy-dna --to @later";
        expect(true, draft, "no fault tolerance");
        let own =
            format!("--p2p {}:7812 --admin-key ~/members/br-rfb/admin.key", network.address());
        let (_, said) = attempt(&format!("channel join @later ~/nodes/2 {own}"));
        fs::remove_file(format!("{root}/later")).unwrap();
        said.contains("revoked or expired in channel main").then_some(())
    };
    eventually("the refusal of the revoked key", PATIENCE, refused).await;

    let removal = "proposal new --reason test --remove-member uy-dna";
    expect(true, &format!("{removal} --preview"), "[stops-channel]");
    expect(
        true,
        &format!("{removal} --preview"),
        &format!("`precinto channel leave {NAME} NODE_DIR` [stays-in-channel]"),
    );
    expect(true, removal, "[no-fault-tolerance]");
    expect(true, "proposal vote 1 yes", "[no-fault-tolerance]");
}

#[tokio::test]
async fn a_lost_key_is_revoked_in_every_channel_and_mistakes_are_told() {
    let network = Network::start().await;
    found(&network).await;
    let key = network.root().join("officer.key");
    let key = key.to_str().unwrap();
    json(&network, &["identity", "enrol", "--role", "officer", "--new-key", key]);
    let shown = json(&network, &in_channel(&["identity", "prove", key]));
    let [public, proof] = ["public_key", "proof"].map(|name| shown[name].as_str().unwrap());
    let known = ["--public-key", public, "--proof", proof];
    json(
        &network,
        &in_channel(&[&["identity", "enrol", "--role", "officer"], &known[..]].concat()),
    );
    let keys = json(&network, &["identity", "list"]);
    let is_it = |it: &&Value| it["public_key"] == public;
    let id = keys["identities"].as_array().unwrap().iter().find(is_it).unwrap()["key_id"].clone();
    let id = id.as_str().unwrap();
    let revoke = ["identity", "revoke", id, "--reason", "lost"];
    let revoked = json(&network, &revoke);
    let channels: Vec<&String> = revoked["revoked"].as_object().unwrap().keys().collect();
    assert_eq!(channels, [NAME, "main"]);
    let there = json(&network, &in_channel(&["identity", "show", id]));
    assert_eq!(there["status"], "revoked");
    assert_fails(&network, &revoke, 1, &["[already-revoked]"]);
    key_changes_reach_the_channel(&network).await;

    assert_fails(&network, &["--channel", "cuarso", "status"], 1, &["[unknown-channel]"]);
    assert_fails(&network, &["--channel", "a/b", "status"], 2, &["lower-case letters"]);
    let elsewhere = ["--at", "pe-sunat", "--channel", NAME, "status"];
    assert_fails(&network, &elsewhere, 1, &["[unknown-channel]"]);

    // A node cannot use another node's channel directory. It reports the problem and continues.
    let [from, to] = [1, 3].map(|node| network.node(node).directory().join("channels"));
    fs::create_dir(&to).unwrap();
    fs::create_dir(to.join("copy.joining")).unwrap();
    for file in ["node.toml", "genesis.cbor"] {
        fs::copy(from.join(NAME).join(file), to.join("copy.joining").join(file)).unwrap();
    }
    fs::rename(to.join("copy.joining"), to.join(NAME)).unwrap();
    let told = async || {
        let problem = network.client(3).channels().await.ok()?.channels.pop()?.problem;
        problem.filter(|it| it.contains("identity.key"))
    };
    eventually("why it does not start", PATIENCE, told).await;
    assert_fails(&network, &elsewhere, 1, &["[channel-closed]"]);
    json(&network, &["--at", "pe-sunat", "status"]);
}

#[tokio::test]
async fn a_node_leaves_a_channel_while_it_runs_and_comes_back_or_forgets_it() {
    let mut network = Network::start().await;
    found(&network).await;
    json(&network, &in_channel(&certify(NUMBER)));
    let place = network.node(2).directory().join("channels");
    let node = network.node(2).directory().to_str().unwrap().to_owned();
    let leave = ["channel", "leave", NAME, &node];
    let elsewhere = ["--at", "br-rfb", "--channel", NAME, "status"];
    let process = network.node(2).pid();

    assert!(succeeds(&network, &leave).contains(&format!("{NAME}.left")));
    assert_fails(&network, &elsewhere, 1, &["[unknown-channel]"]);
    assert_eq!(
        json(&network, &["--at", "br-rfb", "channel", "list"])["channels"],
        Value::Array(Vec::new())
    );
    assert_fails(&network, &leave, 1, &["is not in an additional channel named"]);
    // `main` is unaffected, and the channel resumes once its directory is back.
    json(&network, &["--at", "br-rfb", "aeo", "show", "uy-rut", RUT, "--linearizable"]);
    fs::rename(place.join(format!("{NAME}.left")), place.join(NAME)).unwrap();
    ready(&network, &PAIR).await;
    let last_day = in_days(1_000).to_string();
    json(&network, &in_channel(&["aeo", "amend", "uy-rut", RUT, NUMBER, "--until", &last_day]));
    assert_eq!((network.runs(2), network.node(2).pid()), (true, process));

    // The node reports a problem if the directory disappears although the node never left the
    // channel.
    network.kill(2);
    fs::rename(place.join(NAME), place.join("un.mounted")).unwrap();
    let node = network.node(2).directory();
    let file = network.root().join("2.backup");
    let backup = ["node", "backup", node.to_str().unwrap(), "--output", file.to_str().unwrap()];
    assert_fails(&network, &backup, 1, &["is missing: bring that directory back"]);
    fs::rename(place.join("un.mounted"), place.join(NAME)).unwrap();

    // A node that does not run leaves in the same way.
    succeeds(&network, &[&leave[..], &["--delete"]].concat());
    assert_eq!(fs::read_dir(place).unwrap().count(), 0);
}

/// A network like the development one, in which nodes 3 and 4 are of the members of 1 and 2.
async fn two_nodes_each() -> Network {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../network-configs/dev.toml");
    let text = fs::read_to_string(file).unwrap();
    let text = text.replace("member = \"pe-sunat\"", "member = \"uy-dna\"");
    let text = text.replace("member = \"cl-sna\"", "member = \"br-rfb\"");
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pairs.toml");
    fs::write(&file, text).unwrap();
    let mut network = Network::make_of(file.to_str().unwrap()).await;
    network.boot_all().await;
    network
}

#[tokio::test]
async fn with_two_nodes_of_each_member_a_channel_goes_on_when_one_is_lost() {
    let mut network = two_nodes_each().await;
    draft(&network, &["--nodes", "2"]);
    let lacking = ["br-rfb, uy-dna", "br-rfb, uy-dna", "br-rfb"];
    for (node, lacking) in [1, 2, 3].into_iter().zip(lacking) {
        let told = succeeds(&network, &join(&network, node));
        assert!(
            told.contains(&format!("Waiting for nodes of these members: {lacking}.")),
            "{node}: {told}"
        );
    }
    for node in [4, 1, 2, 3] {
        assert!(succeeds(&network, &join(&network, node)).contains("on this node. Genesis hash"));
    }
    ready(&network, &NODES).await;
    share_a_finding(&network).await;
    // The owner's second node fetches the finding asynchronously, and only from the first node.
    finding_arrives(&network, 3).await;

    network.kill(1);
    // A node still reports that it is ready until it notices the loss of its leader.
    let officer = client(&network, 4, "officer");
    let leader = async || officer.status().await.ok()?.leader.filter(|it| *it != 1);
    eventually("another node leads", PATIENCE, leader).await;
    ready(&network, &[2, 3, 4]).await;
    let through =
        |node, args: &[&str]| json(&network, &in_channel(&[&["--at", node], args].concat()));
    through("4", &certify(NUMBER));
    // The owner still has the finding.
    let found = through("3", &["record", "find", TYPE]);
    assert_eq!(found["records"].as_array().unwrap().len(), 1, "{found}");
}
