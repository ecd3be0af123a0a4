//! The list of problems, and the responses of a node that is cut off.

use std::{env, fmt::Write, fs, os::unix::fs::PermissionsExt, path::PathBuf, process::Command};

use axum::{
    body::Body,
    extract::Request,
    http::{Method, header::AUTHORIZATION},
    middleware::map_request,
};
use precinto_ports::{
    CutOff,
    problems::{Code, Kind, Severity},
};
use precinto_protocol::{governance::Action, limits::NEWEST_VERSION};
use serde_json::{Value, json};

use crate::{
    client::Server,
    support::{AUDITOR, Api, OFFICER, api, request},
};

const OUTAGE: CutOff =
    CutOff { since_ms: 1_800_000_000_000, now_ms: 1_800_000_090_000, stale: false };

/// Returns the codes in the API and in the metrics, which must agree, and whether the node is
/// ready.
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

/// Serves the API on loopback to the CLI. Its token files are hexadecimal, which the tokens of
/// these tests are not.
async fn serve_to_cli(api: &mut Api) -> Server {
    let token = api.directory.path().join("token");
    fs::write(&token, "ab".repeat(32)).unwrap();
    fs::set_permissions(token, fs::Permissions::from_mode(0o600)).unwrap();
    api.router = api.router.clone().layer(map_request(async |mut request: Request| {
        request.headers_mut().insert(AUTHORIZATION, format!("Bearer {AUDITOR}").parse().unwrap());
        request
    }));
    Server::start(api, "127.0.0.1:0").await
}

/// Runs the binary of `make build`, and returns its exit code and its standard output.
fn status(api: &Api, server: &Server, options: &[&str]) -> (i32, String) {
    let test = env::current_exe().unwrap();
    let binary = test.ancestors().map(|dir| dir.join("precinto")).find(|it| it.is_file()).unwrap();
    let output = Command::new(binary)
        .env_clear()
        .args(["--url", &format!("http://{}", server.address), "--token-file"])
        .arg(api.directory.path().join("token"))
        .arg("status")
        .args(options)
        .output()
        .expect("failed to start precinto: run `make build`");
    assert!(!output.stdout.is_empty(), "{output:?}");
    (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
}

/// Raises or ends a problem at its source.
fn set(api: &Api, code: Code, is_present: bool) {
    let mut health = api.node.health.lock().unwrap();
    let mut page = api.governance.0.lock().unwrap();
    match code {
        Code::CutOff => *api.node.cut_off.lock().unwrap() = is_present.then_some(OUTAGE),
        Code::NoLeader => health.leader_known = !is_present,
        Code::ExecutionBehind => health.lag = 1000 * u64::from(is_present),
        Code::Halted => health.halt_reason = is_present.then(|| "roots differ".into()),
        Code::Disputed => health.disputed = is_present,
        Code::Convicted => health.convicted = is_present,
        Code::DiskFull => health.disk_full = is_present,
        Code::Clock => health.has_clock_skew = is_present,
        Code::Misconduct => health.misconduct = Vec::from_iter(is_present.then_some(4)),
        Code::RecoveryPending => page.state.recovery_pending = is_present,
        Code::UpgradeUnfinished => {
            page.state.configuration.protocol = NEWEST_VERSION - u32::from(is_present)
        }
        Code::ChannelStopped => drop(api.channels.send_replace(
            is_present.then(|| ("drugs".into(), Some(Err("no key".into())))).into_iter().collect(),
        )),
        // The node's own tests and the cluster's `outage` cover the sources of the others.
        _ => health.problems = is_present.then(|| (code, "facts".into())).into_iter().collect(),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn each_problem_appears_in_status_the_list_the_metrics_and_the_readiness_and_ends() {
    let mut api = api();
    let server = serve_to_cli(&mut api).await;
    api.governance.open(Action::RemoveMember("za-sars".into()));
    set(&api, Code::UpgradeUnfinished, false);
    let (exit, text) = status(&api, &server, &["--check"]);
    assert!(exit == 0 && text.contains("Proposal 1 awaits the vote of uy-dna"), "{exit}: {text}");
    for &code in Code::ALL {
        set(&api, code, true);
        assert_eq!(listed(&api).await, (vec![code.kind().name.to_owned()], !code.stops_service()));
        let problem = api.get("/v1/problems").await.json()["problems"][0].take();
        let detail = problem["detail"].as_str().unwrap();
        let Kind { name, action, .. } = code.kind();
        let (exit, text) = status(&api, &server, &["--check"]);
        let lines = format!(": {detail} [{name}]\n  {action}\n");
        assert!(
            exit == 5 && text.contains(&lines) && !text.contains("No problems"),
            "{exit}: {text}"
        );
        // Without --check, a problem is no failure.
        let (exit, text) = status(&api, &server, &["--json"]);
        let printed = serde_json::from_str::<Value>(&text).unwrap()["problems"].take();
        assert_eq!((exit, printed.as_array().unwrap().len()), (0, 1), "{text}");
        for (field, value) in problem.as_object().unwrap() {
            assert_eq!(&printed[0][field], value, "{name}: {field}");
        }

        set(&api, code, false);
        assert_eq!(listed(&api).await, (Vec::new(), true), "{code:?}");
        let (exit, text) = status(&api, &server, &["--check"]);
        assert!(exit == 0 && text.contains("No problems"), "{name}: {exit}: {text}");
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
