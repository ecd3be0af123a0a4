//! Checks each state of a partner's copy on every route that returns records. Also follows a
//! person's request from search to erasure.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::Write,
};

use precinto_client::types::{BatchMode, Share, SharingTerms};
use precinto_cluster_tests::{Network, PATIENCE, VOTERS, WAIT, eventually, terms, vault::Traces};
use precinto_protocol::hash::sha256;
use serde_json::{Value, json, value::RawValue};

use crate::{
    commands::{assert_fails, json as cli, run},
    exchange::{TYPE, file, file_scan, finding},
    purposes::agree,
    reading::in_time,
    setbacks::copy,
};

const SCAN: &str = "reference-data";
const STATES: [&str; 6] = ["current", "uncovered", "withdrawn", "replaced", "expired", "erased"];

/// The routes that return records. Each row has the operation, the request, the text that reveals a
/// copy in the response, and one character per entry of [`STATES`]:
///
/// * `y`: the copy is visible, and the response must name any state other than `current`.
/// * `f`: the copy is visible as a file, which names no state.
/// * `-`: the copy is hidden.
///
/// `{word}` occurs only in version 1 of a result or scan. A request by id or by file finds the
/// correction of a replaced version.
#[rustfmt::skip]
const ROUTES: [(&str, &str, &str, &str); 17] = [
    ("find_records", "records/control-result?text={word}", "{word}", "yyy---"),
    ("find_records", "records/control-result?text={word}&outline=true", "{result}", "yyy---"),
    ("find_records", "records/control-result?category=narcotics", "{word}", "yy----"),
    ("find_records", "records/control-result?category=narcotics&withdrawn=true", "{word}", "yyy---"),
    ("find_records", "records/control-result?purpose=risk-model-training", "{word}", "y-----"),
    ("find_records", "records/control-result?changed_since=2020-01-01", "{word}", "yyy---"),
    ("show_record", "records/control-result/{result}?member=uy-dna&version=1", "{word}", "yyyy--"),
    ("list_record_versions", "records/control-result/{result}/versions?member=uy-dna", "{word}", "yyyy--"),
    ("list_mentions", "mentions?text={word}", "{word}", "yyyy--"),
    ("search", "search?q={reference}", "{result}", "yyyf--"),
    ("list_training_results", "analytics/results", "{word}", "y-----"),
    ("list_scans", "library/scans", "{scan}", "y--f--"),
    ("show_scan", "library/scans/{scan}?member=uy-dna", "{word}", "yyy---"),
    ("list_training_scans", "library/training", "{word}", "y-----"),
    ("download_file", "records/reference-data/{scan}/files/{file}?member=uy-dna", "{word}", "ff-f--"),
    ("read_chunk", "records/reference-data/{scan}/files/{file}/0?member=uy-dna", "{word}", "ff-f--"),
    ("read_feed", "feed?types=control-result&wait_ms=5000", "{reference}", "yyyf--"),
];

/// Operation, request and JSON pointer of a count, which includes only current copies.
#[rustfmt::skip]
const COUNTS: [(&str, &str, &str); 3] = [
    ("summarize_control_results", "records/control-result/summary", "/rows/0/count"),
    ("record_coverage", "records/control-result/coverage", "/sources/0/held"),
    ("library_report", "library/report", "/scans"),
];

/// The other operations on records, grouped by the reason why [`ROUTES`] omits them.
#[rustfmt::skip]
const WITHOUT_ROW: [(&str, &str); 5] = [
    ("is the handler of list_mentions", "find_mentions"),
    ("writes", "file_records approve_records decline_record withdraw_record erase_replaced_versions erase_copies \
      agree_with_annotations annotate_scan adjudicate_scan store_scan_scores activate_model approve_model retire_model \
      add_chunk remove_upload rotate_vault_key start_training cancel_training set_lookout change_retention"),
    ("returns only own documents", "list_pending_records record_opening show_model_health"),
    ("returns no document", "prove_records show_record_proof list_holders show_exchange show_reading show_file list_uploads show_training \
      show_analytics_tables list_label_tables preview_import list_reads list_lookouts list_retention_periods"),
    ("reads a projection, as the counts do", "score_declarations evaluate_models evaluate_scores"),
];

/// Whether a schema, with those that it refers to, has a field for a document or its terms of use.
fn has_record(schema: &Value, all: &Value, seen: &mut BTreeSet<String>) -> bool {
    if let Some(name) = schema["$ref"].as_str() {
        return seen.insert(name.into()) && has_record(all.pointer(&name[1..]).unwrap(), all, seen);
    }
    let fields = &schema["properties"];
    let parts = schema
        .as_object()
        .into_iter()
        .flat_map(|it| it.values())
        .chain(schema.as_array().into_iter().flatten());
    fields["record"]["type"].to_string().contains("object") || fields["sharing"].is_object() || {
        parts
    }
    .any(|it| has_record(it, all, seen))
}

#[test]
fn every_route_that_returns_records_has_a_row() {
    let api: Value =
        serde_json::from_str(include_str!("../../../../schemas/openapi.json")).unwrap();
    let operations =
        api["paths"].as_object().unwrap().values().flat_map(|it| it.as_object().unwrap().values());
    let mut missing = BTreeSet::new();
    for it in operations {
        let is_of_records = ["records", "library", "analytics", "search"]
            .contains(&it["tags"][0].as_str().unwrap());
        if is_of_records || has_record(&it["responses"], &api, &mut BTreeSet::new()) {
            missing.insert(it["operationId"].as_str().unwrap());
        }
    }
    let others = WITHOUT_ROW.iter().flat_map(|it| it.1.split_whitespace());
    for known in ROUTES.map(|it| it.0).into_iter().chain(COUNTS.map(|it| it.0)).chain(others) {
        missing.remove(known);
    }
    assert!(missing.is_empty(), "add rows for {missing:?}");
}

/// A control result and a scan from Uruguay, which go through the same states.
#[derive(Clone)]
struct Case {
    word: String,
    reference: String,
    result: String,
    scan: String,
    file: String,
}

impl Case {
    async fn file(network: &Network, name: &str) -> Case {
        let owner = network.client(1);
        let word = format!("Vrunkel{name}");
        let reference = format!("R-{name}");
        let result = file(&owner, finding(&reference, &word)).await;
        let images = [word.clone().into_bytes(), b"top".into()];
        let scan = file_scan(&owner, Some(&reference), &images).await;
        let case = Case { file: sha256(&[&images[0]]).to_hex(), word, reference, result, scan };
        case.describe_scan(network, &case.word).await;
        case
    }

    async fn describe_scan(&self, network: &Network, text: &str) {
        let owner = network.client(1);
        let stored = owner.record(SCAN, &self.scan, None).await.unwrap().record.unwrap();
        let mut scan: Value = serde_json::from_str(stored.get()).unwrap();
        scan["goods"]["declared"][0]["description"] = text.into();
        let documents = [RawValue::from_string(scan.to_string()).unwrap()];
        let filed = owner.file_records(SCAN, &documents, BatchMode::Strict, Some(WAIT)).await;
        assert_eq!(filed.unwrap().results[0].outcome, "filed");
    }

    fn records(&self) -> [(&'static str, &str); 2] {
        [(TYPE, &self.result), (SCAN, &self.scan)]
    }

    fn fill(&self, text: &str) -> String {
        let Case { word, reference, result, scan, file } = self;
        let values = [
            ("{word}", word),
            ("{reference}", reference),
            ("{result}", result),
            ("{scan}", scan),
            ("{file}", file),
        ];
        values.iter().fold(text.into(), |text: String, (name, value)| text.replace(name, value))
    }

    /// Returns the first row in which Brazil's node differs from the table.
    async fn difference(&self, network: &Network, state: &str) -> Option<String> {
        let column = STATES.iter().position(|it| *it == state).unwrap();
        for (_, path, needle, cells) in ROUTES {
            let text = get(network, &self.fill(path)).await;
            let cell = cells.as_bytes()[column];
            let is_marked = cell != b'y'
                || state == "current"
                || text.contains(&format!("\"state\":\"{state}\""));
            if text.contains(&self.fill(needle)) != (cell != b'-') || !is_marked {
                return Some(format!("{state} copy in {path}: {text:.600}"));
            }
        }
        None
    }

    async fn assert_is(&self, network: &Network, state: &str) {
        assert_eq!(self.difference(network, state).await, None);
    }
}

/// Returns the body of a successful response to Brazil's supervisor. A refusal of the record gives
/// an empty text.
async fn get(network: &Network, path: &str) -> String {
    let node = network.node(2);
    let token = fs::read_to_string(node.directory().join("tokens/supervisor")).unwrap();
    let request = async || {
        let response = reqwest::Client::new()
            .get(format!("{}/v1/{path}", node.url()))
            .bearer_auth(token.trim())
            .send();
        let response = response.await.ok().filter(|it| it.status() != 503)?;
        let status = response.status().as_u16();
        let text = response.text().await.ok()?;
        assert!([200, 404].contains(&status), "{path}: {text}");
        (!text.contains("\"indexing\":true") && !text.contains("\"more\":true,\"channel"))
            .then(|| if status == 200 { text } else { String::new() })
    };
    eventually(path, PATIENCE, request).await
}

/// Waits until Brazil's node has executed all that Uruguay's has, and checks its counts.
async fn assert_counts(network: &Network, current: u64) {
    network.reached(2, network.status(1).await.as_of.height).await;
    for (_, path, pointer) in COUNTS {
        let count = async || {
            let answer: Value = serde_json::from_str(&get(network, path).await).unwrap();
            (answer.pointer(pointer).map_or(0, |it| it.as_u64().unwrap()) == current).then_some(())
        };
        eventually(&format!("{current} in {path}"), PATIENCE, count).await;
    }
}

fn shares() -> SharingTerms {
    let shares = [TYPE, SCAN].map(|it| Share { record_type: it.into(), ..Share::default() });
    SharingTerms { shares: shares.into(), ..terms(Share::default()) }
}

#[tokio::test]
async fn every_route_follows_the_state_of_a_copy() {
    let mut network = Network::make_with_parameters(&[("reading-period-ms", 2_000)]).await;
    VOTERS.into_iter().for_each(|it| network.boot(it));
    network.ready(&VOTERS).await;
    agree(&network, [1, 2], "pool", shares()).await;
    let [owner, partner] = [1, 2].map(|it| network.node(it).client("supervisor"));
    let mut cases = Vec::new();
    for name in ["kept", "overturned", "corrected", "rights", "refused"] {
        cases.push(Case::file(&network, name).await);
    }
    let [kept, overturned, corrected, rights, refused] = &cases[..] else { unreachable!() };
    assert_counts(&network, 5).await;
    for case in &cases {
        let has_arrived = async || {
            get(&network, &case.fill(ROUTES[12].1)).await.contains(&case.word).then_some(())
        };
        eventually("the description of the scan", PATIENCE, has_arrived).await;
    }
    a_search_for_a_word_is_a_read(&network, kept).await;

    file(&network.client(1), finding(&corrected.reference, "Routine.")).await;
    corrected.describe_scan(&network, "Bananas").await;
    for at in 0..2 {
        let [one, other, third] = [overturned, rights, refused].map(|it| it.records()[at]);
        owner.withdraw_record(one.0, one.1, "overturned", Some(WAIT)).await.unwrap();
        owner.withdraw_record(other.0, other.1, "rights", Some(WAIT)).await.unwrap();
        partner.erase_copies("uy-dna", Some(third), Some(WAIT)).await.unwrap();
    }
    assert_counts(&network, 2).await;
    for (case, state) in cases.iter().zip(["current", "withdrawn", "replaced", "erased", "erased"])
    {
        case.assert_is(&network, state).await;
    }
    let declared =
        async || owner.holders(TYPE, &refused.result).await.ok()?.holders.pop()?.destroyed_ms;
    eventually("the receiver's declaration", PATIENCE, declared).await;
    replaced_versions_are_erased_everywhere(&mut network, corrected).await;

    owner.change_agreement("pool", "suspend", Some(WAIT)).await.unwrap();
    assert_counts(&network, 0).await;
    kept.assert_is(&network, "uncovered").await;
    let all = [
        "--at",
        "br-rfb",
        "--account",
        "supervisor",
        "record",
        "erase-copies",
        "--member",
        "uy-dna",
        "--all",
    ];
    assert_fails(&network, &all, 1, &["agreement pool with uy-dna has not ended"]);

    // A later agreement delivers the records again, and their earlier erasure then no longer
    // counts.
    owner.change_agreement("pool", "leave", Some(WAIT)).await.unwrap();
    network.reached(2, network.status(1).await.as_of.height).await;
    let backup = begin_backup(&network).await;
    cli(&network, &all);
    kept.assert_is(&network, "erased").await;
    nothing_is_fetched_before_its_erasure_is_declared(&network).await;
    drop(backup);
    let overturned = &Case::file(&network, "later").await;
    assert_counts(&network, 3).await;
    for (record_type, id) in kept.records() {
        assert_eq!(owner.holders(record_type, id).await.unwrap().holders[0].destroyed_ms, None);
    }
    for (record_type, id) in overturned.records() {
        owner.withdraw_record(record_type, id, "overturned", Some(WAIT)).await.unwrap();
    }

    // A retention period that is agreed or shortened later reaches every copy, on the day that the
    // node has shown.
    let retention = |days, replaced: &str| SharingTerms {
        keep_days: Some(days),
        replaces: Some(replaced.into()),
        ..shares()
    };
    agree(&network, [1, 2], "long", retention(30, "again")).await;
    let shortened = deliver_two_versions(&network, "shortened").await;
    agree(&network, [1, 2], "short", retention(1, "long")).await;
    let filed = partner.record_version(TYPE, &overturned.result, Some("uy-dna"), 1).await.unwrap();
    let shown =
        partner.record(TYPE, &overturned.result, Some("uy-dna")).await.unwrap().sharing.unwrap();
    assert_eq!(shown.keep_until_ms, Some(filed.recorded_ms + 86_400_000));
    let traces = Traces::read(network.node(2).directory(), &filed.public.commitment).unwrap();
    network.node(2).shift_clock(86_400_000);
    let is_shifted = async || partner.readiness().await.ok()?.clock_off.then_some(());
    eventually("the shifted clock", PATIENCE, is_shifted).await;
    overturned.assert_is(&network, "expired").await;
    shortened.assert_is(&network, "expired").await;
    // Any change of an agreement starts a pass over all records.
    owner.change_agreement("short", "leave", Some(WAIT)).await.unwrap();
    eventually("the wipe", PATIENCE, async || traces.found_in().is_empty().then_some(())).await;
}

/// Requests a copy of Brazil's vault, as a backup does. The node declares no erasure until the
/// returned file is closed.
async fn begin_backup(network: &Network) -> File {
    let directory = network.node(2).directory();
    let mut request = File::create(directory.join("backup.request")).unwrap();
    request.write_all(&[0; 16]).unwrap();
    request.lock().unwrap();
    let reply = directory.join("vault/backup-copy").join("00".repeat(16));
    eventually("the copy of the vault", PATIENCE, async || reply.exists().then_some(())).await;
    request
}

/// Signs a new agreement while Brazil's node has undeclared erasures. The node repeats an erasure
/// until it is declared, so a copy that arrived now would be erased again.
async fn nothing_is_fetched_before_its_erasure_is_declared(network: &Network) {
    let metric = r#"precinto_received_records_total{result="verified"}"#;
    let received = async || network.node(2).metrics().await.value(metric);
    let before = received().await;
    agree(network, [1, 2], "again", shares()).await;
    // The node examines the earlier records before it fetches this newer one.
    let newer = file(&network.client(1), finding("R-newer", "Routine.")).await;
    let path = format!("records/control-result/{newer}?member=uy-dna");
    let has_arrived = async || {
        (get(network, &path).await.contains("Routine.") && received().await > before).then_some(())
    };
    eventually("the newer result", PATIENCE, has_arrived).await;
    assert_eq!(received().await, before + 1.0);
    let owner = network.node(1).client("supervisor");
    owner.withdraw_record(TYPE, &newer, "overturned", Some(WAIT)).await.unwrap();
}

/// Files a case and corrects its result. Returns when Brazil's node holds both versions of the
/// result.
async fn deliver_two_versions(network: &Network, name: &str) -> Case {
    let case = Case::file(network, name).await;
    let versions = case.fill(ROUTES[7].1);
    let holds = async |text: &str| get(network, &versions).await.contains(text).then_some(());
    eventually("the first version", PATIENCE, async || holds(&case.word).await).await;
    file(&network.client(1), finding(&case.reference, "Routine.")).await;
    eventually("the correction", PATIENCE, async || holds("Routine.").await).await;
    assert!(holds(&case.word).await.is_some());
    case
}

async fn a_search_for_a_word_is_a_read(network: &Network, case: &Case) {
    let unread = get(network, "records/control-result?outline=true&total=true").await;
    assert!(unread.contains(&case.result) && !unread.contains("subject"), "{unread}");
    get(network, &case.fill("records/control-result?outline=true&total=true&text={word}")).await;
    // Peru files unshared records, only to advance ledger time.
    let reported = async || {
        network.client(1).holders(TYPE, &case.result).await.ok()?.holders.pop()?.readers.pop()
    };
    assert_eq!(in_time("the access report", &network.client(3), reported).await.reads.count, 1);
}

async fn replaced_versions_are_erased_everywhere(network: &mut Network, case: &Case) {
    let supervisor = ["--account", "supervisor", "record"];
    let mentions = |network: &Network, at: &str| {
        let found =
            cli(network, &[&["--at", at], &supervisor[..], &["mentions", &case.word]].concat());
        let row = |it: &Value| {
            json!([it["type"], it["version"], it["state"], it["holders"][0]["member"]])
        };
        Value::from_iter(found["mentions"].as_array().unwrap().iter().map(row))
    };
    assert_eq!(
        mentions(network, "uy-dna"),
        json!([[TYPE, 1, "replaced", "br-rfb"], [SCAN, 2, "replaced", "br-rfb"]])
    );
    let answer = network.root().join("answer.csv");
    assert!(
        run(
            network,
            &[&supervisor[..], &["mentions", &case.word, "-o", answer.to_str().unwrap()]].concat()
        )
        .status
        .success()
    );
    let answer = fs::read_to_string(answer).unwrap();
    assert!(
        answer.contains(&format!("/author/remarks,{}", case.word))
            && answer.contains("possibly delivered earlier to,\"br-rfb"),
        "{answer}"
    );

    let owner = network.node(1).client("supervisor");
    let first = owner.record_version(TYPE, &case.result, None, 1).await.unwrap().public.commitment;
    let vault = network.node(2).directory().join("vault");
    let backup = network.root().join("vault");
    network.kill(2);
    copy(&vault, &backup);
    let traces = [1, 2].map(|it| Traces::read(network.node(it).directory(), &first).unwrap());
    network.leader_among(&[1, 3]).await;
    for (record_type, id) in case.records().into_iter().chain(case.records()) {
        cli(network, &[&supervisor[..], &["erase-replaced", record_type, id]].concat());
    }
    let outstanding = async |count| {
        let erasures = owner.exchange_report().await.ok()?.status.erasures;
        (erasures.iter().map(|it| it.count).sum::<u64>() == count).then_some(())
    };
    eventually("the outstanding erasures", PATIENCE, async || outstanding(2).await).await;
    network.boot(2);
    eventually("the partner's declarations", PATIENCE, async || outstanding(0).await).await;
    assert!(traces[1].found_in().is_empty());
    eventually("the owner's wipe", PATIENCE, async || {
        traces[0].found_in().is_empty().then_some(())
    })
    .await;
    assert_eq!(owner.holders(TYPE, &case.result).await.unwrap().holders[0].destroyed_ms, None);

    // A restored vault brings nothing back, neither at the partner nor through the owner's
    // recovery.
    network.kill(2);
    fs::remove_dir_all(&vault).unwrap();
    copy(&backup, &vault);
    network.kill(1);
    [1, 2].into_iter().for_each(|it| network.boot(it));
    network.ready(&VOTERS).await;
    let recovered = async || owner.exchange_report().await.ok()?.recovery.is_none().then_some(());
    eventually("the owner's recovery", PATIENCE, recovered).await;
    for (at, member) in ["uy-dna", "br-rfb"].into_iter().enumerate() {
        assert_eq!(mentions(network, member), json!([]));
        let directory = network.node(at as u64 + 1).directory();
        let is_gone = async || {
            (traces[at].found_in().is_empty() && Traces::read(directory, &first).is_none())
                .then_some(())
        };
        eventually("the wipe of the restored vault", PATIENCE, is_gone).await;
    }
    let history = get(network, &case.fill(ROUTES[7].1)).await;
    assert!(history.contains("\"state\":\"erased\"") && history.contains("Routine."), "{history}");
}
