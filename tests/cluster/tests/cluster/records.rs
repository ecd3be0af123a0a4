//! Private records from an inspector's file to an auditor's laptop.

use std::{fs, time::Duration};

use precinto_client::{
    Client, ProofOf,
    types::{BatchMode, Filing, PublishRequest, RecordFilter},
};
use precinto_cluster_tests::{NODES, Network, PATIENCE, WAIT, eventually, files_with};
use precinto_protocol::hash::{Hash, sha256};
use serde_json::{Value, json, value::RawValue};

use crate::{commands::run, documents, tables};

const TYPE: &str = "control-result";
const SCHEMA: &str = include_str!("../../../../schemas/records/control-result/1.json");
const COCAINE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

async fn file(client: &Client, document: &str) -> Filing {
    let document = RawValue::from_string(document.into()).unwrap();
    let filed = client.file_records(TYPE, &[document], BatchMode::Strict, Some(WAIT)).await;
    filed.unwrap().results.remove(0)
}

/// Sends one document four times at once, as an impatient application does, and returns the attempt
/// that filed it.
async fn file_repeatedly(client: &Client, document: &str) -> Filing {
    let mut all = futures::future::join_all([(); 4].map(|()| file(client, document))).await;
    all.sort_by(|a, b| a.outcome.cmp(&b.outcome));
    let transaction = |it: &Filing| it.transaction.as_ref().map(|it| it.id);
    let is_first = |it: &Filing| it.outcome == "filed" && transaction(it) == transaction(&all[0]);
    assert!(is_first(&all[0]), "{all:?}");
    assert!(all.iter().all(|it| is_first(it) || it.outcome == "unchanged"), "{all:?}");
    assert!(all.iter().all(|it| (&it.id, it.version) == (&all[0].id, all[0].version)), "{all:?}");
    all.remove(0)
}

fn corrected() -> String {
    let mut record: Value = serde_json::from_str(COCAINE).unwrap();
    record["author"]["remarks"] = "Weighed again.".into();
    record["irregularities"][0]["quantity"]["amount"] = "62.1".into();
    record.to_string()
}

#[tokio::test]
async fn a_record_stays_private_and_is_proven_field_by_field() {
    let mut network = Network::start().await;
    let client = network.client(1);
    let first = file_repeatedly(&client, COCAINE).await;
    assert_eq!((first.outcome.as_str(), first.version), ("filed", Some(1)), "{first:?}");
    assert_eq!(file(&client, COCAINE).await.outcome, "unchanged");

    // The record survives a restart, and a new version supersedes the first.
    network.kill(1);
    network.boot(1);
    network.ready(&NODES).await;
    let client = network.client(1);
    let second = file_repeatedly(&client, &corrected()).await;
    assert_eq!((second.id.as_ref(), second.version), (first.id.as_ref(), Some(2)), "{second:?}");
    let words = |text: &str| RecordFilter { text: Some(text.into()), ..RecordFilter::default() };
    let found = client.find_records(TYPE, &words("weighed"), None, None).await.unwrap();
    assert_eq!(found.records.len(), 1);
    let old = client.find_records(TYPE, &words("third depot"), None, None).await.unwrap();
    assert!(old.records.is_empty(), "that was corrected");

    // Other members see that the record exists, but have no document.
    let id = second.id.unwrap();
    let another = network.client(2);
    let all = RecordFilter::default();
    assert!(another.find_records(TYPE, &all, None, None).await.unwrap().records.is_empty());
    for node in NODES {
        let private =
            ["evaporator", "CSQU3054383", "BE/ANR/2026-004711", "Weighed"].map(str::as_bytes);
        let found = files_with(network.node(node).directory(), &private);
        assert!(found.is_empty(), "private text on the disk of {node}: {found:?}");
    }

    network.proves(1, &client.record(TYPE, &id, None).await.unwrap().transaction).await;
    let fields = "/result,/irregularities/0/type";
    let of =
        ProofOf::Record { record_type: TYPE, member: "uy-dna", id: &id, version: None, fields };
    let bundle = eventually("a proof of it", PATIENCE, async || client.proof(of).await.ok()).await;
    let path = network.root().join("record.precinto");
    fs::write(&path, bundle).unwrap();
    let mut verify = network.program().command(["--json", "--dir"]);
    let verified = verify.arg(network.directory()).arg("verify").arg(&path).output().unwrap();
    assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stderr));
    let verified: Value = serde_json::from_slice(&verified.stdout).unwrap();
    let [versions, disclosed] = [0, 1].map(|at| &verified["proves"][at]);
    assert_eq!(versions["versions"].as_array().unwrap().len(), 2, "{versions}");
    assert_eq!(disclosed["number"], 2);
    assert_eq!(disclosed["fields"], json!({ "/result": "B1", "/irregularities/0/type": "drugs" }));
}

#[tokio::test]
async fn a_schema_that_nobody_knows_stops_no_filing() {
    let network = Network::start_voters().await;
    let client = network.client(1);
    let supervisor = network.node(1).client("supervisor");
    let request = PublishRequest {
        name: "schema-control-result".into(),
        kind: "schema".into(),
        label: "of the future".into(),
        effective: "2026-01-01".into(),
        digest: Hash::ZERO,
        rows: 0,
        source: String::new(),
        common: true,
    };
    // Retry, because the endorsing member's node may lag behind.
    eventually("the schema is published", PATIENCE, async || {
        supervisor.publish_table(&request, Some(WAIT)).await.ok()
    })
    .await;
    let filed = file(&client, COCAINE).await;
    assert_eq!(filed.outcome, "filed", "{filed:?}");
    let record = client.record(TYPE, &filed.id.unwrap(), None).await.unwrap();
    assert_eq!(record.public.schema, sha256(&[SCHEMA.as_bytes()]).to_hex());
    assert!(network.node(1).log().contains("unknown-schema"));
}

#[tokio::test]
async fn a_list_is_checked_whole_and_then_approved_by_a_second_person() {
    let mut network = Network::make().await;
    network.node(1).configure("# approval = []", "approval = [\"control-result\"]");
    network.boot_all().await;
    // Publish a code list that the importing client does not know.
    let countries = documents::file(&network, "countries.csv", "code\nBE\nEC\nPA\n");
    tables::publish(&network, &countries, "countries", "codes", ["1", "2026-01-01"]);

    let list = network.root().join("list.jsonl");
    let good: Value = serde_json::from_str(COCAINE).unwrap();
    let mut bad = good.clone();
    bad["reference"] = "BE/ANR/2026-004712".into();
    bad["route"]["via"][0] = "XX".into();
    fs::write(&list, format!("{bad}\n{good}\n")).unwrap();
    let list = list.to_str().unwrap();
    let whole = run(&network, &["record", "file", TYPE, list]);
    let told = String::from_utf8_lossy(&whole.stderr).into_owned();
    assert!(told.contains("line 1: /route/via/0") && told.contains("nothing was filed"), "{told}");
    let officer = network.client(1);
    let chief = network.node(1).client("supervisor");
    assert!(chief.pending_records(TYPE, None).await.unwrap().pending.is_empty());

    run(&network, &["record", "file", TYPE, list, "--skip-bad"]);
    let again = file(&officer, &good.to_string()).await;
    assert_eq!((again.outcome.as_str(), again.transaction.is_none()), ("proposed", true));
    let waiting = chief.pending_records(TYPE, None).await.unwrap().pending;
    let [waiting] = &waiting[..] else { panic!("{waiting:?}") };
    let id = waiting.id.as_str();
    let proposal = waiting.proposal.as_str();
    assert_eq!(again.proposal.as_deref(), Some(proposal), "the same document waits once");
    let unknown = officer.record(TYPE, id, None).await.unwrap_err();
    assert_eq!(unknown.code(), Some("unknown-record"), "nothing of it is on the ledger");

    let approved = chief.approve_records(TYPE, &[(id, proposal)], Some(WAIT)).await.unwrap();
    assert_eq!(approved.results[0].outcome, "filed", "{approved:?}");
    let record = officer.record(TYPE, id, None).await.unwrap();
    let call = chief.transaction(record.transaction.parse().unwrap()).await.unwrap().call.unwrap();
    let author = call.on_behalf.unwrap();
    assert_eq!((author.role.as_str(), &author.pseudonym), ("officer", &waiting.proposed_by));
    assert!(record.public.approved_by.is_some_and(|it| it != author.pseudonym));
    assert!(chief.pending_records(TYPE, None).await.unwrap().pending.is_empty());

    // A supervisor cannot approve their own withdrawal.
    let proposed = chief.withdraw_record(TYPE, id, "mistake", Some(WAIT)).await.unwrap();
    let own = (id, proposed.proposal.as_deref().unwrap());
    let alone = chief.approve_records(TYPE, &[own], Some(WAIT)).await.unwrap();
    let refused = alone.results[0].error.as_ref().map(|it| it.code.as_str());
    assert_eq!(refused, Some("same-person"), "{alone:?}");
    chief.decline_record(TYPE, own).await.unwrap();

    // The ids of the filing and of another withdrawal do not name a proposed erasure.
    let erasure = chief.withdraw_record(TYPE, id, "rights", Some(WAIT)).await.unwrap();
    for earlier in [(id, waiting.proposal.as_str()), own] {
        let repeated = chief.approve_records(TYPE, &[earlier], Some(WAIT)).await.unwrap();
        assert_eq!(repeated.results[0].error.as_ref().unwrap().code, "unknown-proposal");
    }
    let listed = chief.pending_records(TYPE, None).await.unwrap().pending.remove(0);
    assert_eq!(erasure.proposal.as_ref(), Some(&listed.proposal));
    assert!(listed.record.is_some());
    chief.decline_record(TYPE, (id, listed.proposal.as_str())).await.unwrap();
    assert_eq!(officer.record(TYPE, id, None).await.unwrap().withdrawn, None);

    // An approved record keeps its document while it awaits the commit, even if it is declined or
    // replaced meanwhile.
    let mut other = good;
    other["reference"] = "BE/ANR/2026-004713".into();
    let filed = file(&officer, &other.to_string()).await;
    let id = filed.id.unwrap();
    let proposal = filed.proposal.unwrap();
    [2, 3].iter().for_each(|&node| network.kill(node));
    let named = [(id.as_str(), proposal.as_str())];
    let approval = chief.approve_records(TYPE, &named, Some(Duration::from_secs(1)));
    let ended = tokio::time::timeout(Duration::from_secs(2), approval).await;
    assert!(!matches!(ended, Ok(Ok(_))), "an approval that is not committed must not succeed");
    let declined = chief.decline_record(TYPE, (&id, &proposal)).await.unwrap_err();
    assert_eq!(declined.code(), Some("already-approved"));
    other["author"]["remarks"] = "Weighed again.".into();
    let replaced = file(&officer, &other.to_string()).await;
    assert_eq!(replaced.error.unwrap().code, "already-approved");
    [2, 3].iter().for_each(|&node| network.boot(node));
    let arrives = async || officer.record(TYPE, &id, None).await.ok()?.record;
    eventually("the record has its document", PATIENCE, arrives).await;
}
