//! A member's own control results expire at its node and at a partner.

use std::fs;

use precinto_client::{Client, Request};
use precinto_cluster_tests::{Network, PATIENCE, eventually};
use precinto_protocol::aeo::DAY_MS;
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json as cli},
    grounds::FIRM,
    searching::get,
    seizures::{filed, printed, seizure, words},
};

const URUGUAY: u64 = 1;
const BRAZIL: u64 = 2;
const SUPERVISOR: &str = "--at br-rfb --account supervisor";
const RETENTION: &str = "--at br-rfb --account supervisor record retention control-result";

fn old_seizure(reference: &str) -> Value {
    let mut result = seizure(reference, FIRM, "BR");
    result["controlled"] = "2020-03-14T09:30:00Z".into();
    result["entered"] = "2020-03-14T10:00:00Z".into();
    result
}

/// Returns the state of a node's copy of one of Brazil's results, and whether the node shows it.
async fn copy(network: &Network, node: u64, id: &str) -> (Value, bool) {
    let mut shown = get(network, node, &format!("records/control-result/{id}?member=br-rfb")).await;
    (shown["state"].take(), shown["record"].is_object())
}

async fn own_period(network: &Network) -> Value {
    get(network, BRAZIL, "retention?type=control-result").await["periods"][0].take()
}

async fn await_problem(network: &Network, code: &str) -> String {
    let problem = async || {
        let problems = get(network, BRAZIL, "problems").await["problems"].take();
        problems.as_array()?.iter().find(|it| it["code"] == code).map(Value::to_string)
    };
    eventually(code, PATIENCE, problem).await
}

async fn approve_as_second_supervisor(network: &Network) {
    let node = network.node(BRAZIL);
    let roles = ["supervisor".to_owned()];
    node.client("admin").add_user("second", &roles, None).await.unwrap();
    let token = node.client("admin").add_user_token("second", "test", &roles, None).await.unwrap();
    let second = Client::new(node.url(), &token.token).unwrap();
    let form = json!({ "type": "control-result", "months": 60 });
    let wait = [("wait", "committed")];
    let approval: Value =
        second.call(Request::Signed(&form), &["v1", "retention"], &wait).await.unwrap();
    assert_eq!(approval["status"], "committed");
}

/// Leaves all clocks 15 days ahead.
pub(crate) async fn own_results_expire_everywhere(network: &Network) {
    let expiring = filed(network, BRAZIL, &old_seizure("OLD-1")).await;
    let cited = filed(network, BRAZIL, &old_seizure("OLD-2")).await;
    let recent = filed(network, BRAZIL, &seizure("RECENT-1", FIRM, "BR")).await;
    for id in [&expiring, &cited, &recent] {
        eventually("the delivery", PATIENCE, async || {
            copy(network, URUGUAY, id).await.1.then_some(())
        })
        .await;
    }
    printed(network, &format!("{SUPERVISOR} aeo lift UY-431 --reason examination"));
    printed(
        network,
        &format!("{SUPERVISOR} aeo withhold UY-431 --reason security --result {cited}"),
    );

    let preview = &cli(network, &words(&format!("{RETENTION} --months 60")))["periods"][0];
    assert_eq!(preview["preview"]["years"], json!([{ "year": 2020, "records": 2 }]));
    assert_eq!(
        [&preview["preview"]["cited"], &preview["proposed"]],
        [&json!([cited]), &Value::Null]
    );
    let propose = format!("{RETENTION} --months 60 --yes");
    printed(network, &propose);
    assert_fails(network, &words(&propose), 4, &["another supervisor"]);
    approve_as_second_supervisor(network).await;
    assert!(await_problem(network, "expiry-coming").await.contains("(2 in all)"));

    network.running().for_each(|it| network.node(it).shift_clock(15 * DAY_MS as i64));
    assert!(await_problem(network, "expiry-postponed").await.contains("cite 1 of them"));
    assert_eq!(copy(network, BRAZIL, &expiring).await, ("current".into(), true));
    assert!(own_period(network).await["postponed"].is_string());
    printed(network, &format!("{RETENTION} --hold {cited}"));
    let withdraw =
        |id, reason| format!("{SUPERVISOR} record withdraw control-result {id} --reason {reason}");
    assert_fails(network, &words(&withdraw(&cited, "rights")), 1, &["record-held"]);
    assert!(
        printed(network, &format!("--at br-rfb record show control-result {cited}"))
            .contains("on hold")
    );
    let is_declared = async || {
        let nodes = own_period(network).await["nodes"].take();
        let has_declared = |it: &Value| it["outstanding"] == false;
        (nodes.as_array()?.iter().filter(|it| has_declared(it)).count() == 3).then_some(())
    };
    eventually("the declarations", PATIENCE, is_declared).await;
    for (node, id, state) in [
        (BRAZIL, &expiring, "expired"),
        (BRAZIL, &cited, "current"),
        (BRAZIL, &recent, "current"),
        (URUGUAY, &expiring, "expired"),
        (URUGUAY, &cited, "expired"),
        (URUGUAY, &recent, "current"),
    ] {
        assert_eq!(
            copy(network, node, id).await,
            (state.into(), state == "current"),
            "{node} {id}"
        );
    }
    assert_fails(
        network,
        &words(&format!("{RETENTION} --hold {expiring}")),
        1,
        &["record-expired"],
    );
    assert_fails(network, &words(&withdraw(&expiring, "mistake")), 1, &["record-expired"]);
    expired_results_are_not_filed_again(network);
}

fn expired_results_are_not_filed_again(network: &Network) {
    let path = network.root().join("again.jsonl");
    let line = format!("--at br-rfb record file control-result {}", path.display());
    let write = |results: &[Value]| {
        fs::write(&path, String::from_iter(results.iter().map(|it| format!("{it}\n")))).unwrap();
    };
    write(&["OLD-1", "OLD-2", "OLD-3"].map(old_seizure));
    let summary = printed(network, &line);
    assert!(summary.contains("2 expired"), "{summary}");
    write(&[old_seizure("OLD-3")]);
    assert_fails(network, &words(&line), 1, &["record-expired"]);
    write(&[seizure("OLD-1", FIRM, "BR")]);
    assert_fails(network, &words(&line), 1, &["belongs to an expired record"]);
    write(&[old_seizure("RECENT-1")]);
    assert_fails(network, &words(&line), 1, &["would make the record expire"]);
}
