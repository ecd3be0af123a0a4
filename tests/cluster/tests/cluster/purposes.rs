//! Purpose limitation, completeness and incremental pulls of partners' control results.

use std::collections::BTreeSet;

use precinto_client::{
    Client,
    types::{
        BatchMode, KeptRecord, NewAgreement, Reads, RecordFilter, RecordScope, ResultsQuery, Share,
        SharingTerms, TrainingResult,
    },
};
use precinto_cluster_tests::{Author, Network, PATIENCE, WAIT, eventually, terms};
use precinto_protocol::{
    cbor,
    hash::sha256,
    records::{ControlFacts, Finding, Month, Notarize, RecordId},
};
use serde_json::{Value, value::to_raw_value};

use crate::{
    commands::{json as cli, run},
    exchange::{TYPE, arrived, file, file_images, finding, recent_cocaine},
    reading::in_time,
};

const TRAINING: &str = "risk-model-training";

/// Concludes an agreement between the members of two nodes; the second signs last.
pub(crate) async fn agree(network: &Network, nodes: [u64; 2], id: &str, terms: SharingTerms) {
    let parties = nodes.map(|node| network.member(node).into()).into();
    let agreement = NewAgreement { id: id.into(), parties, terms };
    let [first, second] = nodes.map(|node| network.node(node).client("supervisor"));
    first.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    eventually("the signature", PATIENCE, async || {
        second.change_agreement(id, "sign", Some(WAIT)).await.ok()
    })
    .await;
}

fn results(withheld: &[&str]) -> Share {
    Share {
        record_type: TYPE.into(),
        withheld: withheld.iter().map(|it| (*it).into()).collect(),
        ..Share::default()
    }
}

/// Brazil's results that the node may train on.
async fn usable(client: &Client) -> Vec<TrainingResult> {
    usable_as(client, false).await
}

async fn usable_as(client: &Client, outline: bool) -> Vec<TrainingResult> {
    let mut query = ResultsQuery { member: Some("br-rfb".into()), outline, ..Default::default() };
    let mut all = Vec::new();
    loop {
        let page = client.training_results(&query).await.unwrap();
        all.extend(page.results);
        query.cursor = page.next;
        if query.cursor.is_none() {
            return all;
        }
    }
}

/// All changes since a point, in pages of two, and the point to resume from.
async fn changes(client: &Client, since: &str) -> (Vec<KeptRecord>, String) {
    let scope = RecordScope { changed_since: Some(since.into()), purpose: None };
    let mut all = Vec::new();
    let mut cursor = None::<String>;
    let mut resume = None;
    loop {
        let query = (&RecordFilter::default(), &scope);
        let page = client.find_records_in(TYPE, query, cursor.as_deref(), Some(2)).await.unwrap();
        all.extend(page.records);
        cursor = page.next;
        resume = resume.or(page.resume);
        if cursor.is_none() {
            return (all, resume.unwrap());
        }
    }
}

#[tokio::test]
async fn training_reads_only_what_is_shared_for_training_and_owners_see_it_as_such() {
    let network = Network::start_with_parameters(&[("reading-period-ms", 2_000)]).await;
    let analyst = network.node(1).client("analyst");
    let owner = network.client(2);
    let school = SharingTerms { purposes: vec!["operator-training".into()], ..terms(results(&[])) };
    agree(&network, [2, 1], "school", school).await;
    // More than the 1,000 ordinary reads that raise the alarm.
    let many: Vec<_> = (0..1_100).map(|it| finding(&format!("M-{it}"), "Routine.")).collect();
    for batch in many.chunks(550) {
        owner.file_records(TYPE, batch, BatchMode::Strict, Some(WAIT)).await.unwrap();
    }
    let id = file(&owner, finding("A-1", "Routine.")).await;
    let complete = async || {
        let coverage = analyst.coverage(TYPE, Some(TRAINING)).await.unwrap();
        (coverage.not_covered == 1_101).then_some(coverage.sources)
    };
    assert_eq!(eventually("all copies", PATIENCE, complete).await, []);
    assert!(usable(&analyst).await.is_empty(), "the copies were shared for another purpose");
    let filter = RecordFilter { reference: Some("A-1".into()), ..RecordFilter::default() };
    let scope = RecordScope { purpose: Some(TRAINING.into()), changed_since: None };
    let find = async || analyst.find_records_in(TYPE, (&filter, &scope), None, None).await.unwrap();
    let page = find().await;
    assert_eq!((page.records.len(), page.excluded), (0, 1));

    // The copy is whole, but the agreement for training withholds the operators.
    let pool =
        SharingTerms { keep_days: Some(30), ..terms(results(&["/lines/*/value", "/operators"])) };
    agree(&network, [2, 1], "pool", pool).await;
    let read = usable(&analyst).await;
    assert_eq!(
        (read.len(), read[0].agreement.as_deref(), read[0].findings_only),
        (1_101, Some("pool"), false)
    );
    let found = find().await.records.remove(0);
    for document in [&read[0].record, &found.record] {
        let document: Value = serde_json::from_str(document.as_ref().unwrap().get()).unwrap();
        let line = &document["lines"][0];
        assert!(
            document["operators"].is_null() && line["value"].is_null() && line["hs"].is_string()
        );
    }
    let identifier = Some("ec-ruc 1760013210001".into());
    let by_operator = RecordFilter { identifier, ..filter.clone() };
    let page = analyst.find_records_in(TYPE, (&by_operator, &scope), None, None).await.unwrap();
    assert_eq!((page.records.len(), page.excluded), (0, 1), "a withheld field must not match");
    let sharing = found.sharing.unwrap();
    assert_eq!(sharing.keep_until_ms, Some(found.recorded_ms + 30 * 86_400_000));
    assert_eq!(sharing.agreements, ["pool", "school"]);
    assert_eq!(arrived(&analyst, "A-1").await.sharing.unwrap().purposes, ["operator-training"]);

    let reported = async || {
        let holders = owner.holders(TYPE, &id).await.unwrap().holders;
        holders.into_iter().flat_map(|it| it.readers).find(|it| it.reads.training)
    };
    let reads = in_time("the report of the training read", &owner, reported).await.reads;
    assert_eq!((reads.count, reads.purposes), (1, vec![TRAINING.to_owned()]));
    let alarms = network.node(2).metrics().await.get("precinto_alarms_total{kind=\"reading\"}");
    assert_eq!(alarms.unwrap_or(0.0), 0.0);
    each_result_counts_once(&network).await;

    network
        .node(1)
        .client("supervisor")
        .change_agreement("pool", "leave", Some(WAIT))
        .await
        .unwrap();
    assert!(usable(&analyst).await.is_empty(), "the agreement has ended");
    let refused =
        network.node(1).client("annotator").training_results(&ResultsQuery::default()).await;
    assert_eq!(refused.unwrap_err().code(), Some("role-required"));
    every_route_follows_the_agreement_in_force(&network).await;
}

/// Uruguay's counters load in several steps, and Brazil cannot pass one of Uruguay's results off as
/// its own.
async fn each_result_counts_once(network: &Network) {
    let uruguay = network.client(1);
    let brazils = usable(&network.node(2).client("analyst")).await.len();
    eventually("all copies", PATIENCE, async || {
        (usable(&network.node(1).client("analyst")).await.len() == brazils).then_some(())
    })
    .await;
    let own: Vec<_> = (0..950).map(|it| finding(&format!("U-{it}"), "Routine.")).collect();
    uruguay.file_records(TYPE, &own, BatchMode::Strict, Some(WAIT)).await.unwrap();
    let public = arrived(&uruguay, "U-0").await.public;
    let facts = ControlFacts {
        month: Month::FIRST,
        finding: Finding::Conforming,
        chapter: 0,
        categories: vec![],
    };
    let commitment = public.commitment.parse().unwrap();
    let schema = public.schema.parse().unwrap();
    let copy = cbor::encode(&Notarize {
        id: RecordId([7; 16]),
        commitment,
        schema,
        tags: vec![],
        approved_by: None,
        facts,
    });
    let copy = Author::enrol(network, 2).await.call("control-results", "notarize", copy);
    assert_eq!(uruguay.submit(&copy, Some(WAIT)).await.unwrap().status.to_string(), "committed");

    for outline in [false, true] {
        assert_eq!(usable_as(&network.node(1).client("analyst"), outline).await.len(), brazils);
    }
    let summary = eventually("complete counts", PATIENCE, async || {
        let summary = crate::searching::get(network, 1, "records/control-result/summary").await;
        for progress in summary["loading"].as_array().into_iter().flatten() {
            assert_eq!(progress["total"], brazils + 951, "{progress}");
        }
        (summary["indexing"] == false).then_some(summary)
    })
    .await;
    let rows = summary["rows"].as_array().unwrap().iter();
    let counts: Vec<_> = rows.map(|it| format!("{} {}", it["member"], it["count"])).collect();
    assert_eq!(counts, [format!(r#""br-rfb" {brazils}"#), r#""uy-dna" 950"#.into()]);
}

/// Peru's record and scan reach Uruguay whole, then under a narrower agreement, then under none.
async fn every_route_follows_the_agreement_in_force(network: &Network) {
    const SCAN: &str = "reference-data";
    let owner = network.client(3);
    let peru = Some("pe-sunat");
    let at = |account| network.node(1).client(account);
    let both = |of_results, of_scans| {
        vec![results(of_results), Share { record_type: SCAN.into(), ..results(of_scans) }]
    };
    agree(network, [3, 1], "wide", SharingTerms { shares: both(&[], &[]), ..terms(results(&[])) })
        .await;
    let images = [vec![1; 9], vec![2; 9]];
    let scan = file_images(&owner, &images).await;
    let mut seizure = recent_cocaine();
    seizure["reference"] = "P-1".into();
    seizure["author"]["remarks"] = "Quintanilla.".into();
    let id = file(&owner, to_raw_value(&seizure).unwrap()).await;
    let digests = images.map(|it| sha256(&[&it]));
    let chunk = async |account, image: usize| {
        at(account).chunk(SCAN, &scan, "pe-sunat", (&digests[image], 0)).await
    };
    arrived(&at("officer"), "P-1").await;
    eventually("the image", PATIENCE, async || chunk("officer", 1).await.ok()).await;
    let query = ResultsQuery { member: peru.map(Into::into), ..Default::default() };
    at("inspector").training_results(&query).await.unwrap();
    let token =
        std::fs::read_to_string(network.node(1).directory().join("tokens/analyst")).unwrap();
    for path in [
        "library/training".into(),
        format!("records/{SCAN}/{scan}/files/{}/0?member=pe-sunat&training=true", digests[0]),
    ] {
        let request = reqwest::Client::new().get(format!("{}/v1/{path}", network.node(1).url()));
        request.bearer_auth(token.trim()).send().await.unwrap().error_for_status().unwrap();
    }
    at("supervisor").change_agreement("wide", "suspend", Some(WAIT)).await.unwrap();
    let url = format!(
        "{}/v1/records/{SCAN}/{scan}/files/{}/0?member=pe-sunat&training=true",
        network.node(1).url(),
        digests[0]
    );
    let refused = reqwest::Client::new().get(url).bearer_auth(token.trim()).send().await;
    assert_eq!(refused.unwrap().status(), 404);
    chunk("officer", 0).await.unwrap();
    at("supervisor").change_agreement("wide", "resume", Some(WAIT)).await.unwrap();
    let by_word = RecordFilter { text: Some("quintanilla".into()), ..RecordFilter::default() };
    assert_eq!(
        at("officer").find_records(TYPE, &by_word, None, None).await.unwrap().records.len(),
        1
    );

    let narrow = SharingTerms {
        shares: both(&["/author"], &["/images/*/sha256"]),
        purposes: vec!["operator-training".into(), "joint-operation".into()],
        replaces: Some("wide".into()),
        ..terms(results(&[]))
    };
    agree(network, [3, 1], "narrow", narrow).await;
    let chief = at("supervisor");
    for shown in
        [arrived(&chief, "P-1").await, chief.record_version(TYPE, &id, peru, 1).await.unwrap()]
    {
        assert!(shown.partial && !shown.record.unwrap().get().contains("Quintanilla"));
        assert_eq!(shown.sharing.unwrap().agreements, ["narrow"]);
    }
    assert!(
        chief.record_versions(TYPE, &id, peru, None).await.unwrap().versions[0].author.is_none()
    );
    for (purpose, since) in [(None, None), (Some(TRAINING), None), (None, Some("2020-01-01"))] {
        let scope =
            RecordScope { purpose: purpose.map(Into::into), changed_since: since.map(Into::into) };
        let page = chief.find_records_in(TYPE, (&by_word, &scope), None, None).await.unwrap();
        assert_eq!((page.records.len(), page.excluded), (0, 0), "{scope:?}");
    }
    assert_eq!(chunk("supervisor", 1).await.unwrap_err().code(), Some("unknown-file"));

    // The result names this exporter, so it is an alert for the issuer.
    let grant =
        "aeo certify ec-ruc 1760013210001 UY-P --types AEOS --roles exporter --from 2026-01-01";
    cli(network, &Vec::from_iter(grant.split(' ')));
    let alerts = cli(network, &["--account", "analyst", "aeo", "changes"]);
    assert_eq!(alerts["findings"][0]["id"], id, "{alerts}");

    chief.change_agreement("narrow", "suspend", Some(WAIT)).await.unwrap();
    let uncovered = arrived(&at("auditor"), "P-1").await;
    assert!(uncovered.sharing.unwrap().agreements.is_empty());
    assert!(!uncovered.record.unwrap().get().contains("Quintanilla"));
    let token =
        std::fs::read_to_string(network.node(1).directory().join("tokens/auditor")).unwrap();
    let search = reqwest::Client::new().get(format!("{}/v1/search?q=P-1", network.node(1).url()));
    let hits: Value = search.bearer_auth(token.trim()).send().await.unwrap().json().await.unwrap();
    assert_eq!(hits["records"][0]["sharing"]["agreements"], serde_json::json!([]));
    let reports = async |record_type, id| -> BTreeSet<String> {
        let holders = owner.holders(record_type, id).await.unwrap().holders;
        let reads = holders.into_iter().flat_map(|it| it.readers).map(|it| it.reads);
        let line = |it: Reads| {
            let by = if it.training { "training".into() } else { it.roles.join("+") };
            format!("{by} {}: {}", it.content, it.purposes.join("+"))
        };
        reads.map(line).filter(|it| !it.starts_with("officer")).collect()
    };
    let last =
        async || Some(reports(TYPE, &id).await).filter(|it| it.contains("auditor document: "));
    let expected = [
        "analyst document: joint-operation",
        "auditor document: ",
        "inspector document: risk-model-training",
        "supervisor document: operator-training+joint-operation",
    ];
    assert_eq!(in_time("the last report", &owner, last).await, expected.map(String::from).into());
    let expected = ["training document: risk-model-training", "training file: risk-model-training"];
    assert_eq!(reports(SCAN, &scan).await, expected.map(String::from).into());
}

#[tokio::test]
async fn a_pull_returns_every_change_since_the_last_and_says_what_is_missing() {
    let mut network = Network::start().await;
    let analyst = network.node(1).client("analyst");
    let owner = network.client(2);
    let mut ids = Vec::new();
    for reference in ["A-1", "A-2", "A-3", "A-4", "A-5"] {
        ids.push(file(&owner, finding(reference, "Routine.")).await);
    }
    network.reached(1, network.status(2).await.as_of.height).await;
    let (nothing, resume) = changes(&analyst, "2020-01-01").await;
    assert!(nothing.is_empty());

    // Records that were recorded before the last pull, and arrive after it.
    agree(&network, [2, 1], "pool", terms(results(&[]))).await;
    for reference in ["A-1", "A-2", "A-3", "A-4", "A-5"] {
        arrived(&analyst, reference).await;
    }
    let (arrivals, resume) = changes(&analyst, &resume).await;
    assert_eq!(arrivals.len(), 5);
    assert!(changes(&analyst, &resume).await.0.is_empty());

    let chief = network.node(2).client("supervisor");
    file(&owner, finding("A-1", "Corrected.")).await;
    chief.withdraw_record(TYPE, &ids[1], "mistake", Some(WAIT)).await.unwrap();
    chief.withdraw_record(TYPE, &ids[2], "rights", Some(WAIT)).await.unwrap();
    let three = async || {
        let changed = changes(&analyst, &resume).await.0;
        // The corrected document arrives after its transaction.
        let is_corrected = changed.iter().any(|it| it.id == ids[0] && it.record.is_some());
        (changed.len() == 3 && is_corrected).then_some(changed)
    };
    let mut changed = eventually("three changes", PATIENCE, three).await;
    changed.sort_by_key(|it| ids.iter().position(|id| *id == it.id));
    let changed: Vec<_> = changed
        .iter()
        .map(|it| (it.version, it.withdrawn.as_deref(), it.record.is_some()))
        .collect();
    assert_eq!(changed, [(2, None, true), (2, Some("mistake"), true), (2, Some("rights"), false)]);

    // A correction that takes a record out of a search is a change, too.
    let filter = RecordFilter { text: Some("routine".into()), ..RecordFilter::default() };
    let scope = RecordScope { changed_since: Some(resume), purpose: None };
    let found = analyst.find_records_in(TYPE, (&filter, &scope), None, None).await.unwrap().records;
    assert!(found.iter().any(|it| it.id == ids[0] && it.record.is_none()), "{found:?}");

    // The owner's node is off while a second partner joins: its records cannot arrive.
    let parties = ["br-rfb", "pe-sunat"].map(Into::into).into();
    let late = NewAgreement { id: "late".into(), parties, terms: terms(results(&[])) };
    chief.propose_agreement(&late, Some(WAIT)).await.unwrap();
    network.terminate(2);
    network.ended(2).await;
    let peru = network.node(3).client("supervisor");
    eventually("the signature", PATIENCE, async || {
        peru.change_agreement("late", "sign", Some(WAIT)).await.ok()
    })
    .await;
    let export = ["--at", "pe-sunat", "record", "find", TYPE, "--export", "--incomplete"];
    let notices = String::from_utf8(run(&network, &export).stderr).unwrap();
    assert!(notices.contains("have not arrived yet: 3 from br-rfb"), "{notices}");
    network.boot(2);
    network.ready(&[2]).await;
    let export = run(&network, &export[..export.len() - 1]);
    assert_eq!(
        (export.status.code(), export.stdout.split(|it| *it == b'\n').count()),
        (Some(0), 4)
    );
}
