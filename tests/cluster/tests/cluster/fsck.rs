//! `fsck` finds, reports and repairs damage to a ledger, and the node then resumes.

use std::{fs, path::Path, process::Output};

use precinto_cluster_tests::{Author, LEARNER, Load, NODES, Network, VOTERS, audit};
use precinto_protocol::hash::sha256;
use rocksdb::{DB, IteratorMode, Options};
use serde_json::Value;

use crate::setbacks::copy;

/// Number of transactions: enough to flush blocks to their own table files, but too few for a
/// compaction.
const WRITTEN: usize = 30;

/// Offset of the damaged byte, within the first values of a file.
const AT: usize = 16;

pub(crate) fn fsck(network: &Network, id: u64, options: &[&str]) -> Output {
    let directory = network.node(id).directory().to_owned();
    network.program().command(["fsck"]).arg(directory).args(options).output().unwrap()
}

pub(crate) fn report(output: &Output) -> Value {
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}\n{errors}"))
}

/// Flips a bit near the start of each of a table's files. A file names its table near its end.
pub(crate) fn damage(ledger: &Path, table: &str) -> usize {
    let files = fs::read_dir(ledger).unwrap().map(|file| file.unwrap().path());
    let named = ["name", table].concat();
    let mut damaged = 0;
    for file in files.filter(|path| path.extension().is_some_and(|kind| kind == "sst")) {
        let mut bytes = fs::read(&file).unwrap();
        if bytes.windows(named.len()).any(|window| window == named.as_bytes()) {
            bytes[AT] ^= 1;
            fs::write(&file, bytes).unwrap();
            damaged += 1;
        }
    }
    damaged
}

/// Changes the fuel of a ledger's last outcome by one, and keeps the value's checksum valid. A call
/// that starts with stale memory leaves such an outcome.
fn change_fuel(ledger: &Path) {
    /// The number of the table `outcomes`, which its checksums cover.
    const TABLE: u8 = 10;
    let tables = DB::list_cf(&Options::default(), ledger).unwrap();
    let db = DB::open_cf(&Options::default(), ledger, tables).unwrap();
    let outcomes = db.cf_handle("outcomes").unwrap();
    let (key, mut value) = db.iterator_cf(outcomes, IteratorMode::End).next().unwrap().unwrap();
    // A value has a version, a checksum and a page of outcomes. An outcome ends with its fuel.
    let (checksum, page) = value[1..].split_at_mut(8);
    *page.last_mut().unwrap() ^= 1;
    let digest = sha256(&[&[TABLE], &(key.len() as u32).to_be_bytes(), &key, page]);
    checksum.copy_from_slice(&digest.0[..8]);
    db.put_cf(outcomes, key, value).unwrap();
    db.flush_cf(outcomes).unwrap();
}

/// Gives an outcome other fuel in an additional channel of a stopped node. A replay of the node
/// finds the outcome, and the command in the finding's hint repairs the ledger.
pub(crate) fn other_fuel_is_found_and_repaired(network: &Network, id: u64, channel: &str) {
    change_fuel(&network.node(id).directory().join("channels").join(channel).join("data/ledger-0"));
    let found = fsck(network, id, &["--json", "--replay"]);
    let checked = report(&found);
    assert_eq!((found.status.code(), &checked["clean"]), (Some(1), &Value::Bool(false)));
    assert_eq!(checked["channels"][0]["channel"], channel);
    let [finding] = &checked["channels"][0]["findings"].as_array().unwrap()[..] else {
        panic!("expected one finding: {checked}")
    };
    assert_eq!(finding["code"], "differs-from-replay");

    let command = finding["hint"].as_str().unwrap().split('`').nth(1).unwrap();
    let options = Vec::from_iter(command.split(' ').skip(2).chain(["--json", "--yes"]));
    let repaired = report(&fsck(network, id, &options));
    assert!(repaired["channels"][0]["set_aside"].is_string(), "{repaired}");
    assert_eq!(repaired["set_aside"], Value::Null, "the ledger of `main` was intact");
    let last_check = repaired["channels"][0]["checks"].as_array().unwrap().last().unwrap();
    assert_eq!((&repaired["clean"], &last_check["name"]), (&Value::Bool(true), &"replay".into()));
}

#[tokio::test]
async fn a_damaged_ledger_is_found_repaired_and_goes_on() {
    let mut network = Network::start().await;
    let [leader, voter, _] = VOTERS;
    let author = Author::enrol(&network, leader).await;
    let mut load = Load::start(author, vec![network.client(leader), network.client(LEARNER)]);
    load.await_commits(WRITTEN).await;
    let running = fsck(&network, voter, &["--json"]);
    assert_eq!(running.status.code(), Some(2), "{running:?}");
    assert!(String::from_utf8_lossy(&running.stderr).contains("node-running"));
    network.reached(voter, network.status(leader).await.as_of.height).await;

    network.terminate(voter);
    assert!(network.ended(voter).await.success());
    let whole = fsck(&network, voter, &["--json", "--replay"]);
    let checked = report(&whole);
    assert_eq!((whole.status.code(), &checked["clean"]), (Some(0), &Value::Bool(true)));
    let replay = checked["checks"].as_array().unwrap().last().unwrap();
    assert_eq!(replay["name"], "replay");
    assert_eq!(replay["unchecked"], Value::Null);
    assert!(replay["rows"].as_u64().unwrap() > WRITTEN as u64);

    let ledger = network.node(voter).directory().join("data/ledger-0");
    assert!(damage(&ledger, "blocks") > 0);
    let found = fsck(&network, voter, &["--json"]);
    let finding = report(&found)["findings"][0].clone();
    assert_eq!(found.status.code(), Some(1));
    assert_eq!(
        (&finding["code"], &finding["table"]),
        (&"table-unreadable".into(), &"blocks".into())
    );
    assert_eq!(finding["severity"], "ledger");
    let unasked = fsck(&network, voter, &["--repair"]);
    assert!(String::from_utf8_lossy(&unasked.stderr).contains("not-agreed"), "{unasked:?}");

    let repaired = fsck(&network, voter, &["--json", "--repair", "--yes"]);
    let checked = report(&repaired);
    assert_eq!((repaired.status.code(), &checked["clean"]), (Some(0), &Value::Bool(true)));
    assert!(Path::new(checked["set_aside"].as_str().unwrap()).exists());

    network.boot(voter);
    network.ready(&[voter]).await;
    load.await_commits(WRITTEN).await;
    let acknowledged = load.finish().await;
    audit::assert_nothing_lost(&network, &NODES, &acknowledged).await;
    audit::assert_agreement(&network, &NODES).await;
    network.terminate(voter);
    assert!(network.ended(voter).await.success());
    let clean = fsck(&network, voter, &["--replay"]);
    assert!(clean.status.success(), "{}", String::from_utf8_lossy(&clean.stdout));
}

#[tokio::test]
async fn a_ledger_that_is_behind_its_raft_log_is_executed_as_far_as_it_came() {
    let mut network = Network::start().await;
    let [leader, voter, _] = VOTERS;
    let author = Author::enrol(&network, leader).await;
    let ledger = network.node(voter).directory().join("data/ledger-0");
    let before = network.root().join("before");
    network.kill(voter);
    copy(&ledger, &before);
    network.boot(voter);
    network.ready(&[voter]).await;
    let mut load = Load::start(author, vec![network.client(leader)]);
    load.await_commits(WRITTEN).await;
    let newest = load.finish().await.last().unwrap().height;
    network.reached(voter, newest).await;
    network.kill(voter);
    fs::remove_dir_all(&ledger).unwrap();
    fs::rename(&before, &ledger).unwrap();

    let checked = report(&fsck(&network, voter, &["--json", "--replay"]));
    let replay = checked["checks"].as_array().unwrap().last().unwrap();
    assert!(checked["height"].as_u64().unwrap() < newest, "{checked}");
    assert_eq!((&checked["clean"], &replay["unchecked"]), (&Value::Bool(true), &Value::Null));

    // The repair rebuilds the ledger up to the same height. The node applies the remaining entries.
    assert!(damage(&ledger, "blocks") > 0);
    let repaired = report(&fsck(&network, voter, &["--json", "--repair", "--yes"]));
    assert_eq!((&repaired["clean"], &repaired["height"]), (&Value::Bool(true), &checked["height"]));
    network.boot(voter);
    network.reached(voter, newest).await;
}

#[tokio::test]
async fn what_a_node_promised_is_not_repaired() {
    let network = Network::make().await;
    let voter = VOTERS[1];
    let raft = network.node(voter).directory().join("data/raft");
    fs::remove_file(raft.join("CURRENT")).unwrap();
    let refused = fsck(&network, voter, &["--repair", "--yes"]);
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert_eq!(refused.status.code(), Some(1));
    assert!(said.contains("not-repairable") && said.contains("precinto node replace"), "{said}");
}
