//! `precinto node export` and interrupted backups. The tests in `replacing` run these steps on
//! their networks.

use std::{
    fs,
    os::unix::{fs::PermissionsExt, process::ExitStatusExt},
    path::{Path, PathBuf},
};

use precinto_client::{
    CHUNK_BYTES, Client,
    types::{BatchMode, NewAgreement, RecordFilter},
};
use precinto_cluster_tests::{LEARNER, Network, PATIENCE, WAIT, eventually};
use precinto_protocol::hash::sha256;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json, value::to_raw_value};

use crate::{
    commands,
    exchange::{TYPE, agreement, arrived, file, file_images, finding},
};

const TYPES: [&str; 5] = ["aeo", TYPE, "reference-data", "reference-table", "document"];
const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas/records");

fn images() -> [Vec<u8>; 2] {
    [1, 2].map(|seed| vec![seed; CHUNK_BYTES + 1])
}

/// Runs a command with `--json`, checks its exit code, and returns its result, or else its error.
#[track_caller]
pub(crate) fn run(network: &Network, exit: i32, command: &str) -> Value {
    let words: Vec<&str> = ["--json"].into_iter().chain(command.split_whitespace()).collect();
    let output = commands::run(network, &words);
    let [result, errors] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert_eq!(output.status.code(), Some(exit), "{command}: {result} {errors}");
    serde_json::from_str(&result).unwrap_or_else(|_| errors.into())
}

/// Returns all files below a directory, with their content.
fn tree(path: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    // A node's link leads to the cache of compiled contracts, to which other tests write.
    if path.is_symlink() {
        return Vec::new();
    }
    let Ok(entries) = fs::read_dir(path) else {
        return vec![(path.into(), fs::read(path).unwrap())];
    };
    let mut files: Vec<_> = entries.flat_map(|it| tree(&it.unwrap().path())).collect();
    files.sort();
    files
}

fn mentions(path: &Path, text: &str) -> bool {
    tree(path).iter().any(|it| String::from_utf8_lossy(&it.1).contains(text))
}

/// Returns the current documents of a client's member.
pub(crate) async fn documents(client: &Client) -> Vec<Value> {
    let member = client.status().await.unwrap().member;
    let mut documents = Vec::new();
    for record_type in TYPES {
        let page =
            client.find_records(record_type, &RecordFilter::default(), None, None).await.unwrap();
        let current =
            page.records.into_iter().filter(|it| it.member == member && it.withdrawn.is_none());
        documents.extend(
            current.map(|it| serde_json::from_str::<Value>(it.record.unwrap().get()).unwrap()),
        );
    }
    documents.sort_by_key(Value::to_string);
    documents
}

/// Gives the learner, whose `document` records need approval, records of every type and status, and
/// a partner's record.
pub(crate) async fn fill(network: &Network) {
    let owner = network.client(LEARNER);
    let chief = network.node(LEARNER).client("supervisor");
    let own = |command: &str| run(network, 0, &format!("--at {LEARNER} {command}"));
    let shared = NewAgreement { parties: vec!["br-rfb".into(), "cl-sna".into()], ..agreement() };
    chief.propose_agreement(&shared, Some(WAIT)).await.unwrap();
    file(&network.client(2), finding("PARTNER", "Routine.")).await;
    network
        .node(2)
        .client("supervisor")
        .change_agreement("drugs", "sign", Some(WAIT))
        .await
        .unwrap();
    for remarks in ["First.", "Corrected,\nin two lines."] {
        file(&owner, finding("CORRECTED", remarks)).await;
    }
    let mistake = file(&owner, finding("MISTAKE", "Routine.")).await;
    chief.withdraw_record(TYPE, &mistake, "mistake", Some(WAIT)).await.unwrap();
    // The scan's annotations refer to this table.
    let labels = network.root().join("labels.csv");
    let content = "code,name\nnarcotics.brick,Brick\n";
    fs::write(&labels, content).unwrap();
    own(&format!(
        "table publish {} --name cargo-labels --kind labels --label 2026-1 --from 2020-01-01",
        labels.display()
    ));
    file_images(&owner, &images()).await;
    own(&format!("record file aeo {EXAMPLES}/aeo/examples/good/exporter.json"));
    own(&format!("record file document {EXAMPLES}/document/examples/good/ata-carnet.json"));
    let filed =
        own(&format!("record file document {EXAMPLES}/document/examples/good/phytosanitary.json"));
    own(&format!(
        "--account supervisor record approve document {}",
        filed["record"]["proposal"].as_str().unwrap()
    ));

    let card = fs::read(format!("{EXAMPLES}/model/examples/good/pooled.json")).unwrap();
    let mut card: Value = serde_json::from_slice(&card).unwrap();
    card["trained"] = json!("2026-01-01T00:00:00Z");
    for part in ["file", "manifest"] {
        let digest = sha256(&[part.as_bytes()]);
        let bytes = part.len() as u64;
        card[part]["sha256"] = json!(digest.to_hex());
        card[part]["bytes"] = json!(bytes);
        owner.add_chunk(&digest, bytes, 0, part.into()).await.unwrap();
    }
    let analyst = network.node(LEARNER).client("analyst");
    let cards = [to_raw_value(&card).unwrap()];
    let filed = analyst.file_records("model", &cards, BatchMode::Strict, Some(WAIT)).await.unwrap();
    assert_eq!(filed.results[0].outcome, "filed", "{filed:?}");
    arrived(&owner, "PARTNER").await;
}

/// Interrupts backups of the learner, and then creates `plain.backup`, which has no ledger.
pub(crate) async fn interrupt_backups(network: &Network) {
    let from = network.node(LEARNER).directory();
    let place = network.root().join("backups");
    let request = from.join("backup.request");
    let count = || fs::read_dir(&place).unwrap().count();
    fs::create_dir(&place).unwrap();
    // The command waits for the frozen node's copy.
    network.freeze(LEARNER);
    for signal in [Signal::TERM, Signal::INT, Signal::HUP, Signal::KILL] {
        // Reset the signal handlers, because a background test runner passes on ignored signals.
        let mut command = std::process::Command::new("env");
        command.arg("--default-signal").arg(network.program().command([""; 0]).get_program());
        command.args(["node", "backup"]).arg(from).arg("--to").arg(place.join("interrupted"));
        let mut running = command.spawn().unwrap();
        eventually("the request", PATIENCE, async || request.exists().then_some(())).await;
        assert_eq!(count(), 1);
        kill_process(Pid::from_child(&running), signal).unwrap();
        assert_eq!(running.wait().unwrap().signal(), Some(signal.as_raw()));
        assert_eq!([count() > 0, request.exists()], [signal == Signal::KILL; 2]);
    }
    network.thaw(LEARNER);
    let from = from.display();
    let to = place.display();
    run(network, 0, &format!("node backup {from} --to {to}/plain.backup"));
    let refused = run(network, 1, &format!("node export {from} --to {to}/export"));
    assert!(refused.to_string().contains("stop the node"), "{refused}");
    assert_eq!((count(), request.exists()), (1, false));
}

/// Exports the retired learner and its backup, and imports the export into another ledger:
/// `channel`, which `target` reads.
pub(crate) async fn round_trip(
    network: &Network,
    expected: &[Value],
    channel: &str,
    target: &Client,
) {
    let node = network.node(LEARNER).directory();
    let root = network.root();
    let from = node.display().to_string();
    let backup = format!("{}/backups/plain.backup", root.display());
    let export = |exit, source: &str, to: &str| {
        run(network, exit, &format!("node export {source} --to {}", root.join(to).display()))
    };
    let before = tree(node);
    let statuses =
        json!({"current": 6, "replaced": 1, "withdrawn": 1, "erased": 1, "unapproved": 1});
    assert_eq!(export(0, &from, "export")["channels"][0]["statuses"], statuses);
    // The backup still has the erased record.
    assert!(export(1, &backup, "newer").to_string().contains("--ledger-from"));
    assert_eq!(
        export(0, &format!("{backup} --ledger-from {from}"), "newer")["channels"][0]["statuses"],
        statuses
    );
    let guessed = export(1, &format!("{backup} --unverified"), "guessed");
    assert_eq!(
        guessed["channels"][0]["statuses"],
        json!({"unverified": 7, "ambiguous": 2, "unapproved": 1})
    );
    assert!(!root.join("guessed/main/records").exists());
    for name in ["export", "newer", "guessed"] {
        let place = root.join(name);
        assert_eq!(
            [mentions(&place, "PARTNER"), mentions(&place, "informant")],
            [false, name == "guessed"]
        );
        for path in tree(&place).into_iter().map(|it| it.0).chain([place]) {
            assert!(!path.ends_with("vault.key"));
            assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0, "{path:?}");
        }
    }
    assert!(tree(node) == before, "the export changed the node's directory");

    let main = root.join("export/main");
    assert_eq!(tree(&main.join("models")).len(), 3);
    let import = |command: String| run(network, 0, &format!("--channel {channel} {command}"));
    let table: Value =
        serde_json::from_slice(&fs::read(main.join("tables.jsonl")).unwrap()).unwrap();
    let [path, name, kind, label, day] =
        ["path", "name", "kind", "label", "from"].map(|it| table[it].as_str().unwrap());
    import(format!(
        "table publish {} --name {name} --kind {kind} --label {label} --from {day}",
        main.join(path).display()
    ));
    for (path, _) in tree(&main.join("records/files")) {
        import(format!("record attach {}", path.display()));
    }
    let filed = TYPES
        .map(|it| import(format!("record file {it} {}/records/{it}-0001.jsonl", main.display())));
    assert_eq!((&documents(target).await[..], expected.len()), (expected, TYPES.len()));
    let scan = filed[2]["record"]["id"].as_str().unwrap();
    import(format!("record fetch reference-data {scan} --to {}/fetched", root.display()));
    let mut fetched: Vec<_> = tree(&root.join("fetched")).into_iter().map(|it| it.1).collect();
    fetched.sort();
    assert!(fetched == images());

    let damaged = sha256(&[&images()[0]]).to_hex();
    fs::write(node.join("vault/files").join(&damaged), "damaged").unwrap();
    assert_eq!(export(1, &from, "damaged")["channels"][0]["statuses"], statuses);
    assert!(mentions(&root.join("damaged/main/problems.txt"), &damaged));
    assert!(!root.join("damaged/main/records/files").join(damaged).exists());
    fs::remove_dir_all(node.join("vault")).unwrap();
    assert_eq!(
        export(1, &from, "lost")["channels"][0]["statuses"],
        json!({"missing": 6, "erased": 1})
    );
}
