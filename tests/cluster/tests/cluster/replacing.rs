//! A node that is lost is replaced by a new one, and the network is as strong as before.

use std::{ffi::OsString, fs, os::unix::fs::PermissionsExt, path::PathBuf};

use precinto_client::{CHUNK_BYTES, Client};
use precinto_cluster_tests::{
    Author, LEARNER, Load, Network, PATIENCE, VOTERS, WAIT, audit, eventually, in_days,
};
use precinto_protocol::hash::sha256;

use crate::{
    auditing,
    exchange::{TYPE, arrived, file, file_images, finding},
    exporting,
    fsck::{fsck, report},
};

/// An age key pair for these tests only.
const RECIPIENT: &str = "age1hnhnj33hva7s3vn7rwns03jsta5rp3hlfx505d45mfekf5aldglq0rzh7z";
const IDENTITY: &str = "AGE-SECRET-KEY-1JREQEC3S2T6XW535N66DHTQH56CGURGUHZHWJ22YR0VWENLV4E6Q50HCKT";

/// An additional channel of the three voters.
const CHANNEL: &str = "trio";

/// The new node's number.
const NEW: u64 = 5;

/// Runs a command through the node of br-rfb. The command must succeed.
fn precinto(network: &Network, args: &[OsString]) {
    let mut command = network.program().command(["--at", "br-rfb", "--dir"]);
    let output = command.arg(network.directory()).args(args).output().unwrap();
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Runs a command through the node of br-rfb, with a restore token that its admin lends; must
/// succeed.
fn with_restore_token(network: &Network, text: &str) {
    let token = network.root().join("partner.token");
    if !token.exists() {
        let lend = words("--at br-rfb --account admin user token add admin lent --restore --dir");
        let output = network.program().command(lend).arg(network.directory()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        fs::write(&token, output.stdout).unwrap();
        fs::set_permissions(&token, fs::Permissions::from_mode(0o600)).unwrap();
    }
    let mut command = network.program().command(["--url", network.node(2).url(), "--token-file"]);
    let output = command.arg(token).args(words(text)).output().unwrap();
    assert!(output.status.success(), "{text}: {}", String::from_utf8_lossy(&output.stderr));
}

fn words(text: &str) -> Vec<OsString> {
    text.split_whitespace().map(OsString::from).collect()
}

fn new_directory(network: &Network) -> PathBuf {
    network.directory().join("nodes").join(NEW.to_string())
}

/// The options of a new node with addresses of its own.
fn new_node(network: &Network) -> String {
    let address = network.address();
    format!("--node {NEW} --p2p {address}:{} --api {address}:{}", 7700 + NEW, 8700 + NEW)
}

/// Registers the new node in a channel.
fn register(network: &Network, member: &str, channel: &str) {
    let below = if channel == "main" { String::new() } else { format!("channels/{channel}") };
    let request = new_directory(network).join(below).join("replace-node.cbor");
    let admin = network.directory().join("members").join(member).join("admin.key");
    let request = request.display();
    let admin = admin.display();
    let text = format!("--channel {channel} node replace --request {request} --admin-key {admin}");
    with_restore_token(network, &text);
}

/// Registers the new node and runs it. From its first response on, the node must not serve the
/// member's record `erased`.
async fn replace(network: &mut Network, member: &str, erased: &str) {
    register(network, member, "main");
    network.adopt(NEW, new_directory(network));
    network.boot(NEW);
    let client = network.client(NEW);
    let shown = async || client.record(TYPE, erased, None).await.ok();
    let first = eventually("the new node shows records", PATIENCE, shown).await;
    assert!(first.record.is_none() && first.withdrawn.as_deref() == Some("rights"), "{first:?}");
    network.ready(&[NEW]).await;
}

/// Creates the additional channel.
fn found_channel(network: &Network) {
    let draft = network.root().join("draft");
    let draft = draft.display();
    let first = network.node(1).directory().display();
    let members = "--member uy-dna --member br-rfb --member pe-sunat";
    precinto(network, &words(&format!("channel draft {CHANNEL} {first} {members} --to {draft}")));
    for node in [1, 2, 3, 1, 2] {
        let admin = network.directory().join("members").join(network.member(node));
        let admin = admin.display();
        let place = network.node(node).directory().display();
        let p2p = format!("{}:{}", network.address(), 7800 + node);
        let text =
            format!("channel join {draft} {place} --p2p {p2p} --admin-key {admin}/admin.key");
        precinto(network, &words(&text));
    }
}

/// Returns an officer's client of the additional channel, once that is ready at the node.
async fn in_channel(network: &Network, node: u64) -> Client {
    let token = fs::read_to_string(network.node(node).directory().join("tokens/officer")).unwrap();
    let url = format!("{}/channels/{CHANNEL}", network.node(node).url());
    let client = Client::new(&url, token.trim()).unwrap();
    let ready = async || client.readiness().await.is_ok_and(|it| it.ready).then_some(());
    eventually("the channel is ready", PATIENCE, ready).await;
    client
}

async fn write(network: &Network, author: Author, node: u64, count: usize) {
    let mut load = Load::start(author, vec![network.client(node)]);
    load.await_commits(count).await;
    load.finish().await;
}

/// Waits until these are the quorum, as node `at` sees it.
async fn quorum(network: &Network, at: u64, expected: &[u64]) {
    let client = network.client(at);
    eventually(&format!("{expected:?} are the quorum"), PATIENCE, async || {
        let nodes = client.nodes().await.ok()?.nodes;
        let voters: Vec<u64> = nodes.iter().filter(|n| n.votes).map(|n| n.id).collect();
        (voters == expected).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_voter_whose_disk_is_lost_is_replaced_from_its_backup() {
    let mut network = Network::start().await;
    let [lost, second, third] = VOTERS;
    found_channel(&network);
    file(&in_channel(&network, lost).await, finding("C-1", "In the channel.")).await;
    let owner = network.client(lost);
    let erased = file(&owner, finding("A-0", "Told by an informant.")).await;
    let images = [1_u8, 2].map(|seed| vec![seed; CHUNK_BYTES + 1]);
    let scan = file_images(&owner, &images).await;

    let backup = network.root().join("node.backup");
    let identity = network.root().join("age.key");
    fs::write(&identity, IDENTITY).unwrap();
    let directory = network.node(lost).directory().to_owned();
    let mut command =
        network.program().command(["node", "backup", "--ledger", "--recipient", RECIPIENT]);
    command.arg(&directory).arg("--to").arg(&backup);
    let running = tokio::task::spawn_blocking(move || command.output().unwrap());
    let mut filed = Vec::new();
    while !running.is_finished() {
        filed.push(file(&owner, finding(&format!("B-{}", filed.len()), "Routine.")).await);
    }
    let output = running.await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let removed = async || (!directory.join("vault/backup-copy").exists()).then_some(());
    eventually("the copy is removed", PATIENCE, removed).await;
    filed.push(file(&owner, finding("LATE", "After the backup.")).await);
    let chief = network.node(lost).client("supervisor");
    chief.withdraw_record(TYPE, &erased, "rights", Some(WAIT)).await.unwrap();
    let author = Author::enrol(&network, second).await;
    write(&network, author, second, 20).await;

    network.kill(lost);
    fs::remove_dir_all(directory.join("data")).unwrap();
    network.boot(lost);
    assert!(!network.ended(lost).await.success(), "it could vote twice");
    let log = network.node(lost).log();
    assert!(log.contains("if the storage is lost, join as a new node"), "{log}");
    let old_token = fs::read_to_string(directory.join("tokens/officer")).unwrap();
    fs::remove_dir_all(&directory).unwrap();

    let to = new_directory(&network);
    let backup = backup.display();
    let identity = identity.display();
    let to = to.display();
    let text =
        format!("node restore {backup} --identity {identity} --to {to} {}", new_node(&network));
    precinto(&network, &words(&text));
    let archive = network.root().join("archive");
    precinto(
        &network,
        &words(&format!("node archive {backup} --identity {identity} --to {}", archive.display())),
    );
    for place in [archive.join("channels").join(CHANNEL), archive] {
        let place = place.display();
        let text = format!(
            "--json audit --from {place} --genesis {place}/genesis.cbor --to {place}/audit"
        );
        let summary = report(&network.program().command(words(&text)).output().unwrap());
        // Members may not have signed the newest blocks before the backup.
        assert!(
            summary["verdict"] != "differs" && summary["confirmed"].as_u64() > Some(0),
            "{summary}"
        );
    }
    let checked =
        exporting::run(&network, 0, &format!("node check-backup {backup} --identity {identity}"));
    assert_eq!(checked["channels"][1]["records"]["documents"], 1, "{checked}");
    // The main channel may be incomplete: records were filed between the copies of its vault and
    // its ledger.
    let export = network.root().join("export");
    let text =
        format!("--json node export {backup} --identity {identity} --to {}", export.display());
    let exported = report(&network.program().command(words(&text)).output().unwrap());
    assert_eq!(exported["channels"][0]["files"], 2, "{exported}");
    let results = export.join(CHANNEL).join("records/control-result-0001.jsonl");
    assert_eq!(
        fs::read_to_string(results).unwrap().trim(),
        finding("C-1", "In the channel.").get()
    );
    register(&network, "uy-dna", CHANNEL);
    replace(&mut network, "uy-dna", &erased).await;
    // Clients' tokens stay valid.
    let restored = Client::new(network.node(NEW).url(), old_token.trim()).unwrap();
    for image in &images {
        let digest = sha256(&[image]);
        let mut content = Vec::new();
        for index in 0..2 {
            let chunk = restored.chunk("reference-data", &scan, "uy-dna", (&digest, index));
            content.extend(chunk.await.unwrap());
        }
        assert!(content == *image);
    }
    assert!(arrived(&in_channel(&network, NEW).await, "C-1").await.record.is_some());
    // The backup is of one moment: it has the records up to some point, and none after that.
    let mut is_back = Vec::new();
    for id in &filed {
        is_back.push(restored.record(TYPE, id, None).await.unwrap().record.is_some());
    }
    assert!(is_back.is_sorted_by(|a, b| a >= b) && is_back.last() == Some(&false), "{is_back:?}");
    quorum(&network, second, &[second, third]).await;
    audit::assert_agreement(&network, &[second, third, LEARNER, NEW]).await;

    let admin = network.directory().join("members/uy-dna/admin.key");
    let text = format!("node promote {NEW} --admin-key {}", admin.display());
    with_restore_token(&network, &text);
    quorum(&network, second, &[second, third, NEW]).await;

    // Another voter fails: the new one carries the quorum, and its officers work as before.
    network.kill(third);
    network.leader_among(&[second, NEW]).await;
    let officer = network.client(NEW);
    assert_eq!(officer.status().await.unwrap().member, "uy-dna");
    let mut command = network.program().command(["--at", "5", "--dir"]);
    let certify = format!(
        "aeo certify aeo AB12 N-1 --types AEOC --roles exporter --from 2026-01-01 --until {}",
        in_days(1_000)
    );
    let certified = command.arg(network.directory()).args(words(&certify));
    let certified = certified.output().unwrap();
    assert!(certified.status.success(), "{}", String::from_utf8_lossy(&certified.stderr));
    network.boot(third);
    network.ready(&[third]).await;
    audit::assert_agreement(&network, &[second, third, LEARNER, NEW]).await;
    // The leader seals the new signers in a block of its own, which must not come during the audit.
    let client = network.client(second);
    eventually("the new signers are sealed", PATIENCE, async || {
        let newest = client.blocks(None, Some(1)).await.ok()?.blocks.pop()?;
        (newest.signer_set_version == 2).then_some(())
    })
    .await;
    // The audit must also pass from the blocks alone, which contain no Raft membership changes.
    auditing::assert_clean(&network, second).await;
    for id in [second, third, LEARNER, NEW] {
        assert!(!network.node(id).log().contains("signed a different history"), "node {id}");
    }

    network.kill(NEW);
    let checked = report(&fsck(&network, NEW, &["--json"]));
    let findings = checked["findings"].as_array().unwrap();
    let count = |check: &str| findings.iter().filter(|it| it["check"] == check).count();
    let missing = is_back.iter().filter(|it| !**it).count();
    assert_eq!((count("vault"), count("own-records")), (0, missing), "{checked}");
    let trail = new_directory(&network).join("audit/trail-00000000000000000001.jsonl");
    precinto(&network, &words(&format!("audit verify {}", trail.display())));
}

#[tokio::test]
async fn a_learner_is_replaced_and_the_old_one_ends() {
    let mut network = Network::make().await;
    network.set_environment(&[("PRECINTO_KEEP_ENTRIES", "8")]);
    network.node(LEARNER).configure("# approval = []", "approval = [\"document\"]");
    network.boot_all().await;
    found_channel(&network);
    let erased = file(&network.client(LEARNER), finding("A-0", "Told by an informant.")).await;
    exporting::fill(&network).await;
    exporting::interrupt_backups(&network).await;
    let to = new_directory(&network);
    let backup = network.root().join("node.backup");
    let to = to.display();
    let backup = backup.display();
    let from = network.node(LEARNER).directory().display();
    precinto(&network, &words(&format!("node backup {from} --ledger --to {backup}")));
    let chief = network.node(LEARNER).client("supervisor");
    chief.withdraw_record(TYPE, &erased, "rights", Some(WAIT)).await.unwrap();
    let documents = exporting::documents(&network.client(LEARNER)).await;
    // The withdrawal leaves the Raft log, so the new node learns of it from a snapshot.
    let author = Author::enrol(&network, VOTERS[0]).await;
    write(&network, author, VOTERS[0], 30).await;
    precinto(&network, &words(&format!("node restore {backup} --to {to} {}", new_node(&network))));
    replace(&mut network, "cl-sna", &erased).await;
    let node = network.node(NEW);
    let line = format!("destroyed a record owner=\"cl-sna\" record={erased}");
    eventually("the erasure", PATIENCE, async || node.log().contains(&line).then_some(())).await;
    assert!(network.ended(LEARNER).await.success(), "it ends in good order");
    network.boot(LEARNER);
    assert!(!network.ended(LEARNER).await.success());
    assert!(network.node(LEARNER).log().contains("a retired node cannot start again"));
    assert!(network.node(LEARNER).log().contains("precinto node export"));
    exporting::round_trip(&network, &documents, CHANNEL, &in_channel(&network, 1).await).await;
    let author = Author::enrol(&network, VOTERS[1]).await;
    write(&network, author, VOTERS[1], 5).await;
    audit::assert_agreement(&network, &[VOTERS[0], VOTERS[1], VOTERS[2], NEW]).await;
    quorum(&network, NEW, &VOTERS).await;
    crate::absence::whole_history(&network, NEW).await;
    let archive = new_directory(&network).join("data/archive");
    eventually("the backup's ledger is removed", PATIENCE, async || {
        (!archive.exists()).then_some(())
    })
    .await;
}
