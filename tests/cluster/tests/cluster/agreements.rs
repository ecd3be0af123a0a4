//! Concluding agreements, and observing their effect on deliveries.

use precinto_cluster_tests::{LEARNER, Network, PATIENCE, WAIT, eventually, now_ms};
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json},
    exchange::{agreement, file, file_images, finding},
};

fn words(command: &str) -> Vec<&str> {
    command.split_whitespace().collect()
}

#[tokio::test]
async fn a_member_is_bound_when_its_second_supervisor_signs() {
    let network = Network::start().await;
    let run = |command: &str| json(&network, &words(command));
    let propose = "--account supervisor agreement propose scans --party uy-dna --party br-rfb \
                   --share reference-data --purpose operator-training --from 2026-01-01";
    let unlimited = format!("{propose} --chapter 8");
    assert_fails(
        &network,
        &words(&unlimited),
        2,
        &["--chapter does not apply to any of the shared record types"],
    );

    run(&format!("{propose} --two-persons --onward with-consent"));
    let stands = || {
        let shown = run("agreement show scans");
        assert_eq!(shown["terms"]["onward"], "with-consent");
        ["initialled_ms", "signed_ms"].map(|it| shown["parties"][1][it] != Value::Null)
    };
    assert_eq!(stands(), [true, false]);
    let again = words("--account supervisor agreement sign scans");
    assert_fails(&network, &again, 4, &["[same-person]"]);

    run("--account admin user add deputy --roles supervisor --no-password");
    let token = run("--account admin user token add deputy desk --roles supervisor");
    let tokens = network.node(1).directory().join("tokens");
    std::fs::write(tokens.join("deputy"), token["token"].as_str().unwrap()).unwrap();
    network.node(1).client("deputy").change_agreement("scans", "sign", Some(WAIT)).await.unwrap();
    assert_eq!(stands(), [false, true]);
}

#[tokio::test]
async fn what_is_outstanding_is_shown_by_agreement_and_in_the_metrics() {
    let mut network = Network::start().await;
    network.pool("reference-data", &[1, LEARNER]).await;
    let mut drugs = agreement();
    drugs.parties = [1, LEARNER].map(|node| network.member(node).to_owned()).into();
    let [chief, partners_chief] = [1, LEARNER].map(|node| network.node(node).client("supervisor"));
    chief.propose_agreement(&drugs, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();

    network.kill(LEARNER);
    let owner = network.client(1);
    file_images(&owner, &[vec![1], vec![2]]).await;
    for reference in ["A-1", "A-2"] {
        file(&owner, finding(reference, "Routine.")).await;
    }
    let given_and_owed = async || {
        let partners = owner.exchange().await.unwrap().partners;
        let partner = partners.into_iter().find(|it| it.member == "cl-sna").unwrap();
        ["drugs", "pool"].map(|id| (partner.agreements[id].given, partner.agreements[id].owed))
    };
    assert_eq!(given_and_owed().await, [(0, 2), (0, 1)]);
    owes(&network, 3).await;

    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    owes(&network, 0).await;
    assert_eq!(given_and_owed().await, [(2, 0), (1, 0)]);
}

/// Waits until node 1's metrics report `records` pending deliveries to the learner's member.
async fn owes(network: &Network, records: u32) {
    // After each count, the node pauses a hundred times as long as the count took, so a busy
    // machine needs a long deadline.
    eventually("the metrics tell what is owed", 3 * PATIENCE, async || {
        let figures = network.node(1).metrics().await;
        let of = |name| {
            figures.get(&format!(r#"precinto_outstanding_{name}{{partner="cl-sna",state="owed"}}"#))
        };
        (of("records")? == f64::from(records) && (of("time_seconds")? > 0.0) == (records > 0))
            .then_some(())
    })
    .await;
}

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");

#[tokio::test]
async fn partners_have_only_the_details_of_holders_who_consent() {
    let mut network = Network::start().await;
    let cli = |network: &Network, command: &str| json(network, &words(command));
    let conclude = async |network: &Network, kind: &str, id: &str, terms: &str| {
        let parties = "--party uy-dna --party cl-sna --from 2026-01-01";
        cli(network, &format!("--account supervisor {kind} propose {id} {parties} {terms}"));
        let verb = if kind == "agreement" { "sign" } else { "accept" };
        catch_up(network).await;
        cli(network, &format!("--at cl-sna --account supervisor {kind} {verb} {id}"));
    };
    let terms = "--types AEOS --roles exporter";
    let certify = |network: &Network, n: u8, consent: &str| {
        cli(
            network,
            &format!("aeo certify eori UY7{n} NC-{n} {terms} --from 2026-01-01 {consent}"),
        );
    };
    let describe = |network: &Network, n: u8| {
        let mut details: Value = serde_json::from_str(EXPORTER).unwrap();
        details["number"] = format!("NC-{n}").into();
        details["identifiers"] = json!([{ "scheme": "eori", "value": format!("UY7{n}") }]);
        let path = crate::documents::file(network, "details.json", &details.to_string());
        let filed = json(network, &["record", "file", "aeo", &path]);
        filed["record"]["id"].as_str().unwrap().to_owned()
    };
    conclude(&network, "agreement", "names", "--share aeo --purpose mutual-recognition").await;
    certify(&network, 1, "--consent");
    certify(&network, 2, "");
    let [first, second] = [1, 2].map(|n| describe(&network, n));
    // Only an arrangement can waive the consent.
    holds(&network, &["NC-1"]).await;
    conclude(&network, "aeo mra", "open", terms).await;
    holds(&network, &["NC-1", "NC-2"]).await;

    // An arrangement that needs consent also reaches the copies that were delivered before.
    conclude(&network, "aeo mra", "south", &format!("{terms} --needs-consent")).await;
    holds(&network, &["NC-1"]).await;
    let holders = |network: &Network, id: &str| {
        cli(network, &format!("record holders aeo {id}"))["holders"].clone()
    };
    assert!(holders(&network, &second)[0]["destroyed_ms"].is_u64());

    // Details are not delivered until their authorization exists.
    let [_, fourth] = [3, 4].map(|n| describe(&network, n));
    holds(&network, &["NC-1"]).await;
    certify(&network, 4, "");
    certify(&network, 3, "--consent");
    holds(&network, &["NC-1", "NC-3"]).await;
    assert_eq!(holders(&network, &fourth), json!([]));

    network.kill(LEARNER);
    cli(&network, "aeo amend NC-1 --consent false");
    assert_eq!(network.client(1).exchange_status().await.unwrap().erasures[0].records[0].id, first);
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    assert_eq!(numbers(&network), ["NC-3"]);
    holds(&network, &["NC-3"]).await;
    cli(&network, "aeo amend NC-1 --consent true");
    holds(&network, &["NC-1", "NC-3"]).await;
    assert!(holders(&network, &first)[0]["destroyed_ms"].is_null());

    // Scheduled amendments take effect without an event, and not earlier.
    let at_ms = now_ms() + 4_000;
    cli(&network, &format!("aeo amend NC-3 --consent false --effective {at_ms}"));
    cli(&network, &format!("aeo amend NC-2 --consent true --effective {at_ms}"));
    catch_up(&network).await;
    assert!(numbers(&network) == ["NC-1", "NC-3"] || now_ms() >= at_ms);
    holds(&network, &["NC-1", "NC-2"]).await;

    // Leaving the arrangements discloses no further operator.
    cli(&network, "--account supervisor aeo mra leave open");
    cli(&network, "--account supervisor aeo mra leave south");
    holds(&network, &["NC-1", "NC-2"]).await;

    // Another purpose needs no consent, but leaves the partner only the fields that it shares.
    let joint = "--share aeo --withhold /contacts --purpose joint-operation";
    conclude(&network, "agreement", "joint", joint).await;
    cli(&network, "aeo amend NC-1 --consent false");
    holds(&network, &["NC-1", "NC-2", "NC-3", "NC-4"]).await;
    let found = cli(&network, "--at cl-sna record find aeo");
    for record in found["records"].as_array().unwrap().iter().map(|it| &it["record"]) {
        assert_eq!(record["contacts"].is_array(), record["number"] == "NC-2", "{record}");
    }
}

async fn catch_up(network: &Network) {
    network.reached(LEARNER, network.status(1).await.as_of.height).await;
}

/// Returns the authorization numbers of the details that the learner shows.
fn numbers(network: &Network) -> Vec<String> {
    let found = json(network, &words("--at cl-sna record find aeo"));
    let number = |it: &Value| it["record"]["number"].as_str().unwrap().to_owned();
    let mut numbers: Vec<_> = found["records"].as_array().unwrap().iter().map(number).collect();
    numbers.sort();
    numbers
}

/// Waits until the learner has exactly these details, and neither side counts a delivery or an
/// erasure as outstanding.
async fn holds(network: &Network, expected: &[&str]) {
    catch_up(network).await;
    eventually(&format!("the partner has {expected:?}"), PATIENCE, async || {
        let total = async |node, member: &str| {
            let partners = network.client(node).exchange().await.unwrap().partners;
            partners.into_iter().find(|it| it.member == member).unwrap().total
        };
        let sent = total(1, "cl-sna").await;
        let received = total(LEARNER, "uy-dna").await;
        let named = network.client(LEARNER).search("arroz", 20).await.ok()?.operators;
        let count = expected.len() as u64;
        ((sent.given, sent.owed, received.held, received.lacking) == (count, 0, count, 0)
            && network.client(1).exchange_status().await.unwrap().erasures.is_empty()
            && named.len() == expected.len()
            && numbers(network) == expected)
            .then_some(())
    })
    .await;
}
