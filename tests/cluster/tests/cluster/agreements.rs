//! How agreements are concluded, and how it is seen what they come to.

use precinto_cluster_tests::{LEARNER, Network, PATIENCE, WAIT, eventually};
use serde_json::Value;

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

/// Waits until the metrics of node 1 say that it owes so many records to the learner's member.
async fn owes(network: &Network, records: u32) {
    // Counting rests a hundred times as long as it took, also when it was a busy machine that made it slow.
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
