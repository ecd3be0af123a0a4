//! A member's late node says which records it lacks, and then gets them from its sibling.

use std::{collections::BTreeSet, fs};

use precinto_client::types::{Share, SharingTerms};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually, network_configs, terms};
use serde_json::{Value, json};

use crate::{
    commands::run,
    exchange::{TYPE, arrived},
    feed::seizure,
    purposes::agree,
    reading::in_time,
    searching::{call, get},
    seizures::{filed, words},
};

/// Uruguay's two nodes. The late one is the voter, so it has a quorum with Brazil alone.
const FIRST: u64 = 1;
const LATE: u64 = 4;
const BRAZIL: u64 = 2;
const PERU: u64 = 3;

const FIRM: &str = "150000017";

/// The keys of a national copy whose consumer does not know the field `incomplete`.
#[derive(Default)]
struct Mirror {
    keys: BTreeSet<String>,
    stale: BTreeSet<String>,
    after: String,
}

impl Mirror {
    /// Applies the next page, and returns it.
    async fn read_page(&mut self, network: &Network, node: u64) -> Option<Value> {
        let path = format!("feed?types=finding,{TYPE}&wait_ms=200{}", self.after);
        let page = get(network, node, &path).await;
        for item in page["items"].as_array()? {
            let key = item["key"].as_str().unwrap_or_default();
            self.stale.remove(key);
            match item["kind"].as_str().unwrap() {
                "reset" => self.stale.clone_from(&self.keys),
                "synced" => self.keys.retain(|it| !self.stale.contains(it)),
                "gone" => self.keys.retain(|it| it != key),
                _ => self.keys.extend([key.to_owned()]),
            }
        }
        self.after = format!("&after={}", page["next"].as_str().unwrap());
        Some(page)
    }

    async fn catch_up(&mut self, network: &Network, node: u64) {
        eventually("the end of the feed", PATIENCE, async || {
            self.read_page(network, node).await.filter(|it| it["more"] == false)
        })
        .await;
    }
}

/// Creates the development network, in which Uruguay has Chile's node.
pub(crate) async fn make_network() -> Network {
    let config = fs::read_to_string(network_configs().join("dev.toml")).unwrap();
    let sections = config.split("\n\n").filter(|it| !it.contains("id = \"cl-sna\""));
    let config = Vec::from_iter(sections)
        .join("\n\n")
        .replacen("\nrole = \"voter\"", "\nrole = \"learner\"", 1)
        .replace("\"cl-sna\"\nrole = \"learner\"", "\"uy-dna\"\nrole = \"voter\"");
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("siblings.toml");
    fs::write(&file, config).unwrap();
    Network::make_of_with_parameters(file.to_str().unwrap(), &[("reading-period-ms", 2_000)]).await
}

/// Returns the firm's number of findings, and the members whose results are missing.
async fn check(network: &Network, node: u64) -> Value {
    let body = json!({ "entries": [format!("DUNS {FIRM}")] });
    let checked = call(network, (node, "officer"), "aeo/check?findings=true", body).await;
    json!([checked["rows"][0]["findings"], checked["findings_incomplete"]])
}

async fn erase(network: &Network, owner: u64, id: &str) {
    let path = format!("records/{TYPE}/{id}/withdraw?wait=committed");
    let response = call(network, (owner, "supervisor"), &path, json!({ "reason": "rights" })).await;
    assert!(response["code"].is_null(), "{response}");
}

async fn lists_waiting_feed(network: &Network) -> bool {
    let response = call(network, (LATE, "admin"), "problems", Value::Null).await;
    response["problems"].as_array().unwrap().iter().any(|it| it["code"] == "feed-waiting")
}

/// Connects a peer with the late node's keys that refuses every request, as release 0.5 refuses the
/// requests between siblings.
async fn an_outdated_sibling_causes_only_a_warning(network: &Network) {
    let mut outdated = crate::liars::ByzantineNode::start(network).await;
    let has_warning = async || {
        while outdated.inbox.requests.try_recv().is_ok() {}
        let problems = call(network, (FIRST, "admin"), "problems", Value::Null).await;
        problems.to_string().contains("node 4 runs release 0.5").then_some(())
    };
    eventually("the warning", PATIENCE, has_warning).await;
    assert!(network.client(FIRST).readiness().await.unwrap().ready);
    Mirror::default().catch_up(network, FIRST).await;
    outdated.handle.shutdown().await;
}

#[tokio::test]
async fn a_late_node_reports_missing_records_and_gets_them_from_its_sibling() {
    let mut network = make_network().await;
    let early_nodes = [FIRST, BRAZIL, PERU];
    early_nodes.iter().for_each(|it| network.boot(*it));
    network.ready(&early_nodes).await;
    for node in early_nodes {
        network.connected(node, &early_nodes).await;
    }
    an_outdated_sibling_causes_only_a_warning(&network).await;
    let grant = json!({
        "scheme": "duns", "identifier": FIRM, "number": "UY-1", "types": ["AEOS"],
        "roles": ["exporter"], "valid_from": "2026-01-01",
    });
    call(&network, (FIRST, "officer"), "aeo/authorizations?wait=committed", grant).await;
    for (partner, id) in [(PERU, "alerts"), (BRAZIL, "ended")] {
        let withheld = vec!["/author".into()];
        let share = Share { record_type: TYPE.into(), withheld, ..Share::default() };
        let purposes = vec!["joint-operation".into()];
        let terms = SharingTerms { purposes, keep_days: Some(1000), ..terms(share) };
        agree(&network, [partner, FIRST], id, terms).await;
    }
    let covered = filed(&network, PERU, &seizure("COVERED", 0, FIRM)).await;
    let erased = filed(&network, PERU, &seizure("ERASED", 0, FIRM)).await;
    let ended = filed(&network, BRAZIL, &seizure("ENDED", 0, FIRM)).await;
    for reference in ["COVERED", "ERASED", "ENDED"] {
        arrived(&network.client(FIRST), reference).await;
    }
    let mut mirror = Mirror::default();
    mirror.catch_up(&network, FIRST).await;
    assert_eq!(mirror.keys.len(), 6, "three records and their findings: {:?}", mirror.keys);

    // The mirror misses a correction, an erasure and the end of an agreement.
    let correction = json!({ "records": [seizure("COVERED", 1, FIRM)] });
    call(&network, (PERU, "officer"), &format!("records/{TYPE}"), correction).await;
    let covered_path = format!("records/{TYPE}/{covered}?member=pe-sunat");
    eventually("the correction", PATIENCE, async || {
        let shown = get(&network, FIRST, &covered_path).await;
        (shown["version"] == 2 && shown["record"].is_object()).then_some(())
    })
    .await;
    erase(&network, PERU, &erased).await;
    let supervisor = network.node(BRAZIL).client("supervisor");
    supervisor.change_agreement("ended", "leave", Some(WAIT)).await.unwrap();
    let kept = BTreeSet::from([
        format!("finding/pe-sunat/{covered}"),
        format!("{TYPE}/pe-sunat/{covered}"),
        format!("{TYPE}/br-rfb/{ended}"),
    ]);

    network.kill(FIRST);
    network.kill(PERU);
    network.boot(LATE);
    network.ready(&[BRAZIL, LATE]).await;
    let page = eventually("the problem of the waiting feed", PATIENCE, async || {
        let page = mirror.read_page(&network, LATE).await?;
        lists_waiting_feed(&network).await.then_some(page)
    })
    .await;
    assert_eq!(json!([page["incomplete"], page["more"]]), json!([["br-rfb", "pe-sunat"], true]));
    assert_eq!(mirror.keys, kept);
    let without_wait = format!("feed?types=finding,{TYPE}{}", mirror.after);
    assert_eq!(get(&network, LATE, &without_wait).await["code"], "not-caught-up");
    assert_eq!(check(&network, LATE).await, json!([0, ["pe-sunat"]]));
    let output = run(&network, &words("--at 4 aeo check --entry UY-1 --findings"));
    let warnings = String::from_utf8_lossy(&output.stderr);
    assert!(warnings.contains("lacks control results of pe-sunat"), "{warnings}");
    let file = network.node(LATE).directory().join("answer.csv");
    let command = format!("--at 4 --account supervisor record mentions Ana -o {}", file.display());
    let output = run(&network, &words(&command));
    let warnings = String::from_utf8_lossy(&output.stderr);
    assert!(warnings.contains("may lack records of br-rfb, pe-sunat"), "{warnings}");
    assert!(fs::read_to_string(file).unwrap().contains("result_incomplete"));

    // Peru stays offline, and Brazil no longer delivers.
    network.boot(FIRST);
    network.ready(&[FIRST]).await;
    mirror.catch_up(&network, LATE).await;
    assert_eq!(mirror.keys, kept);
    assert!(!lists_waiting_feed(&network).await);
    for node in [FIRST, LATE] {
        assert_eq!(check(&network, node).await, json!([1, null]));
    }
    for path in [covered_path, format!("records/{TYPE}/{ended}?member=br-rfb")] {
        let original = get(&network, FIRST, &path).await;
        let copy = get(&network, LATE, &path).await;
        assert!(copy["record"].is_object() && copy["record"]["author"].is_null(), "{copy}");
        for field in ["record", "state", "sharing", "withheld"] {
            assert_eq!(copy[field], original[field], "{field}");
        }
    }

    let own = filed(&network, FIRST, &seizure("OWN", 0, FIRM)).await;
    arrived(&network.client(LATE), "OWN").await;
    let holders = network.client(FIRST).holders(TYPE, &own).await.unwrap().holders;
    assert!(holders.iter().all(|it| it.node != LATE), "a sibling is not a recipient");

    let owner = network.client(BRAZIL);
    let late_holder = async || {
        owner.holders(TYPE, &ended).await.unwrap().holders.into_iter().find(|it| it.node == LATE)
    };
    let has_read = async || late_holder().await.filter(|it| it.verified && !it.readers.is_empty());
    assert_eq!(in_time("the late node's read", &owner, has_read).await.agreement, "ended");
    erase(&network, BRAZIL, &ended).await;
    let declared_ms = async || late_holder().await?.destroyed_ms;
    eventually("the late node's declaration", PATIENCE, declared_ms).await;

    let output = run(&network, &words("--at 1 --account admin user share auditor"));
    let notes = String::from_utf8_lossy(&output.stderr);
    assert!(notes.contains("password and tokens stop working"), "{notes}");
}

/// Returns a node's response about the holders of an own record, and the reads at Peru.
async fn reads_at_peru(network: &Network, node: u64, id: &str) -> (Value, Value) {
    let response = get(network, node, &format!("records/{TYPE}/{id}/holders")).await;
    let peru = response["holders"].as_array().into_iter().flatten().find(|it| it["node"] == PERU);
    let reads = peru.map(|it| it["readers"].clone()).unwrap_or_default();
    (response, reads)
}

#[tokio::test]
async fn a_late_node_waits_for_decisions_and_gets_earlier_access_reports() {
    let mut network = make_network().await;
    let early_nodes = [FIRST, BRAZIL, PERU];
    early_nodes.iter().for_each(|it| network.boot(*it));
    network.ready(&early_nodes).await;
    let share = Share { record_type: TYPE.into(), ..Share::default() };
    let terms = SharingTerms { purposes: vec!["joint-operation".into()], ..terms(share) };
    agree(&network, [PERU, FIRST], "alerts", terms).await;
    let own = filed(&network, FIRST, &seizure("OWN", 0, "150000025")).await;
    arrived(&network.client(PERU), "OWN").await;
    let has_reads =
        async || Some(reads_at_peru(&network, FIRST, &own).await.1).filter(|it| it[0].is_object());
    let reads = in_time("the partner's read", &network.client(BRAZIL), has_reads).await;
    let trail = call(&network, (FIRST, "auditor"), "audit/reads", Value::Null).await;
    assert_eq!(
        json!([trail["node"], trail["other_nodes"]]),
        json!([1, [{ "node": 4, "retired": false }]])
    );

    // Only the first node and Peru have that report.
    network.kill(FIRST);
    network.kill(PERU);
    network.boot(LATE);
    network.ready(&[BRAZIL, LATE]).await;
    let (response, _) = reads_at_peru(&network, LATE, &own).await;
    assert!(response["reports_since_ms"].as_u64() >= reads[0]["until_ms"].as_u64(), "{response}");
    network.boot(FIRST);
    eventually("the reports from the sibling", PATIENCE, async || {
        (reads_at_peru(&network, LATE, &own).await.1 == reads).then_some(())
    })
    .await;

    // The late node has the seizure, but misses the watch list's entry that selects it.
    network.boot(PERU);
    network.ready(&[FIRST, PERU]).await;
    run(&network, &words("--at 1 --account admin user share officer"));
    let token = fs::read_to_string(network.node(FIRST).directory().join("tokens/officer")).unwrap();
    fs::write(network.node(LATE).directory().join("tokens/officer"), token).unwrap();
    let seized = filed(&network, PERU, &seizure("WATCHED", 0, FIRM)).await;
    for node in [FIRST, LATE] {
        arrived(&network.client(node), "WATCHED").await;
    }
    eventually("all reports", PATIENCE, async || {
        reads_at_peru(&network, LATE, &own).await.0["reports_since_ms"].is_null().then_some(())
    })
    .await;
    network.kill(LATE);
    let firms = json!({ "add_firms": [{ "scheme": "duns", "identifier": FIRM }] });
    call(&network, (FIRST, "officer"), "aeo/watch", firms).await;
    let mut mirror = Mirror::default();
    let finding = format!("finding/pe-sunat/{seized}");
    let is_listed = async || {
        mirror.read_page(&network, FIRST).await;
        mirror.keys.contains(&finding).then_some(())
    };
    eventually("the finding", PATIENCE, is_listed).await;
    network.kill(FIRST);
    network.boot(LATE);
    network.ready(&[LATE]).await;
    eventually("the problem of the waiting feed", PATIENCE, async || {
        mirror.read_page(&network, LATE).await?;
        let problems = call(&network, (LATE, "admin"), "problems", Value::Null).await;
        problems.to_string().contains("waits for the decisions of node 1").then_some(())
    })
    .await;
    assert!(mirror.keys.contains(&finding));
    let output = run(&network, &words("--at 4 lookout list"));
    assert!(String::from_utf8_lossy(&output.stderr).contains("[decisions-missing]"));
    network.boot(FIRST);
    eventually("the end of the feed", PATIENCE, async || {
        let page = mirror.read_page(&network, LATE).await?;
        assert!(mirror.keys.contains(&finding), "{page}");
        (page["more"] == false).then_some(())
    })
    .await;
}
