//! The list of problems, and the answers of a node that is cut off.

use std::{env, fmt::Write, fs, path::PathBuf};

use axum::{body::Body, http::Method};
use precinto_api::{
    CutOff,
    problems::{Code, Severity},
};
use precinto_protocol::{
    governance::START_SIGNING, limits::NEWEST_VERSION, registry::MethodPolicy,
};
use serde_json::{Value, json};

use crate::support::{AUDITOR, Api, OFFICER, api, request};

const OUTAGE: CutOff =
    CutOff { since_ms: 1_800_000_000_000, now_ms: 1_800_000_090_000, stale: false };

/// Returns the codes in the API and in the metrics, which must agree, and whether the node is ready.
async fn listed(api: &Api) -> (Vec<String>, bool) {
    let answer = api.get("/v1/problems").await.json();
    let codes: Vec<String> = answer["problems"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["code"].as_str().unwrap().into())
        .collect();
    let metrics =
        api.send(request(Method::GET, "/metrics", AUDITOR).body(Body::empty()).unwrap()).await;
    let metrics = String::from_utf8(metrics.body).unwrap();
    let raised = metrics
        .lines()
        .filter(|it| it.ends_with(" 1"))
        .filter_map(|it| it.strip_prefix("precinto_problems{code=\"")?.split('"').next());
    assert_eq!(Vec::from_iter(raised), codes);
    (codes, api.get("/readyz").await.status == 200)
}

/// Raises or ends a problem at its source.
fn set(api: &Api, code: Code, is_present: bool) {
    let (mut health, mut page) =
        (api.node.health.lock().unwrap(), api.governance.0.lock().unwrap());
    match code {
        Code::CutOff => *api.node.cut_off.lock().unwrap() = is_present.then_some(OUTAGE),
        Code::NoLeader => health.leader_known = !is_present,
        Code::ExecutionBehind => health.lag = 1000 * u64::from(is_present),
        Code::Halted => health.halted = is_present.then(|| "roots differ".into()),
        Code::Disputed => health.disputed = is_present,
        Code::Convicted => health.convicted = is_present,
        Code::DiskFull => health.disk_full = is_present,
        Code::Clock => health.clock_off = is_present,
        Code::Misconduct => health.misconduct = Vec::from_iter(is_present.then_some(4)),
        Code::RecoveryPending => page.state.recovery_pending = is_present,
        Code::UpgradeUnfinished => {
            page.state.configuration.protocol = NEWEST_VERSION - u32::from(is_present)
        }
        Code::ChannelStopped => drop(api.channels.send_replace(
            is_present.then(|| ("drugs".into(), Err("no key".into()))).into_iter().collect(),
        )),
        // The node's own tests and the cluster's `outage` cover the sources of the others.
        _ => health.problems = is_present.then(|| (code, "facts".into())).into_iter().collect(),
    }
}

#[tokio::test]
async fn each_problem_appears_in_the_list_the_metrics_and_the_readiness_and_ends() {
    let api = api();
    set(&api, Code::UpgradeUnfinished, true);
    let detail = api.get("/v1/problems").await.json()["problems"][0]["detail"].clone();
    assert_eq!(
        detail,
        "the protocol version is 2, not 3; these contracts have earlier rules: governance"
    );
    let policy = MethodPolicy { method: START_SIGNING.into(), policy: "owner.node".into() };
    api.governance.0.lock().unwrap().state.configuration.contracts[0].policies.push(policy);
    set(&api, Code::UpgradeUnfinished, false);
    for &code in Code::ALL {
        set(&api, code, true);
        assert_eq!(listed(&api).await, (vec![code.kind().name.to_owned()], !code.stops_service()));
        set(&api, code, false);
        assert_eq!(listed(&api).await, (Vec::new(), true), "{code:?}");
    }
}

#[tokio::test]
async fn a_response_says_that_the_node_is_cut_off_and_a_caller_can_limit_its_age() {
    let api = api();
    let read = async |max_age: &str| {
        let request =
            request(Method::GET, "/v1/evidence", AUDITOR).header("Precinto-Max-Age", max_age);
        api.send(request.body(Body::empty()).unwrap()).await
    };
    assert_eq!(
        (read("0").await.status.as_u16(), &read("0").await.json()["cut_off"]),
        (200, &Value::Null)
    );
    read("1h").await.problem(400, "invalid-parameter");
    for (stale, mark, max_age, status) in [
        (false, "1800000000000; now=1800000090000", "configured", 200),
        (false, "1800000000000; now=1800000090000", "90", 503),
        (true, "1800000000000; now=1800000090000; stale", "configured", 503),
        (true, "1800000000000; now=1800000090000; stale", "91", 200),
    ] {
        *api.node.cut_off.lock().unwrap() = Some(CutOff { stale, ..OUTAGE });
        let answer = read(max_age).await;
        assert_eq!(
            (answer.status.as_u16(), answer.headers["precinto-cut-off"].to_str().unwrap()),
            (status, mark)
        );
    }
    let status =
        api.send(request(Method::GET, "/v1/status", OFFICER).body(Body::empty()).unwrap()).await;
    assert_eq!(
        status.json()["cut_off"],
        json!({ "since_ms": OUTAGE.since_ms, "now_ms": OUTAGE.now_ms, "stale": true })
    );
}

#[test]
fn the_manual_has_a_row_for_each_problem() {
    const HEAD: &str = "| Code | Severity | Meaning | Action |\n|---|---|---|---|\n";
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/operating/OPERATIONS.md");
    let page = fs::read_to_string(&path).unwrap();
    let (before, rest) = page.split_once(HEAD).expect("the table of problems");
    let mut expected = format!("{before}{HEAD}");
    for kind in Code::ALL.iter().map(|it| it.kind()) {
        let severity = match kind.severity {
            Severity::Service => "not ready",
            Severity::Critical => "critical",
            Severity::Warning => "warning",
        };
        writeln!(expected, "| `{}` | {severity} | {} | {} |", kind.name, kind.meaning, kind.action)
            .unwrap();
    }
    expected += &rest
        [rest.split_inclusive('\n').take_while(|it| it.starts_with('|')).map(str::len).sum()..];
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, &expected).unwrap();
    }
    assert!(
        fs::read_to_string(&path).unwrap() == expected,
        "run UPDATE_DOCS=1 cargo test --workspace --test api outage"
    );
}
