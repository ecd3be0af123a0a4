//! Checks the files for node operators: the table of metrics, the dashboard, the alerts, the
//! systemd unit and the Compose file.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::{Value, json};

use crate::{cargo::root, sources};

/// Highest permitted exposure score of the service in `systemd-analyze security`, from 0 (best)
/// to 100.
const MAX_EXPOSURE: &str = "25";

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the names of the metrics in docs/operating/METRICS.md.
fn documented() -> BTreeSet<String> {
    let text = read("docs/operating/METRICS.md");
    let rows = text.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    rows.map(str::to_owned).collect()
}

/// Returns the words of a text that look like names of Precinto's metrics.
fn metrics_in(text: &str) -> BTreeSet<String> {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
        .filter(|word| word.starts_with("precinto_") || word.starts_with("process_"))
        .map(str::to_owned)
        .collect()
}

/// The metric that a query's sample belongs to.
fn family(sample: &str) -> &str {
    let suffixes = ["_bucket", "_sum", "_count"];
    suffixes.iter().find_map(|suffix| sample.strip_suffix(suffix)).unwrap_or(sample)
}

fn assert_documented(place: &str, samples: &BTreeSet<String>) {
    let documented = documented();
    let unknown: Vec<_> = samples
        .iter()
        .filter(|sample| !documented.contains(*sample) && !documented.contains(family(sample)))
        .collect();
    assert!(
        unknown.is_empty(),
        "{place} asks for metrics that docs/operating/METRICS.md lacks: {unknown:?}"
    );
}

#[test]
fn the_table_of_metrics_names_what_the_sources_register() {
    let sources = sources::all();
    let metrics = sources.iter().filter(|source| {
        let path = source.path.to_string_lossy();
        path.starts_with("node/server/src/node/health/metrics")
            || path == "node/api/src/http/metrics.rs"
            || path == "node/api/src/http/tls/mod.rs"
    });
    let mut registered = BTreeSet::new();
    for source in metrics {
        for (_, line) in source.product_lines() {
            let literals = line.split('"').skip(1).step_by(2);
            registered.extend(
                literals.filter(|text| metrics_in(text).contains(*text)).map(str::to_owned),
            );
        }
    }
    assert!(registered.len() > 40, "the metrics are not where this test looks");
    // The Prometheus library registers the `process_` metrics; a cluster test checks those.
    let ours = documented().into_iter().filter(|name| !name.starts_with("process_"));
    assert_eq!(registered, ours.collect());
}

#[test]
fn the_dashboard_can_be_imported_and_asks_for_metrics_that_exist() {
    let dashboard: Value = serde_json::from_str(&read("ops/grafana/precinto.json")).expect("JSON");
    for field in ["title", "uid", "schemaVersion", "templating", "panels", "time"] {
        assert!(!dashboard[field].is_null(), "no {field}");
    }
    let variables = dashboard["templating"]["list"].as_array().expect("variables");
    assert!(variables.iter().any(|variable| variable["type"] == "datasource"));
    let shown = dashboard["panels"].as_array().expect("panels");
    let folded = shown.iter().filter_map(|row| row["panels"].as_array()).flatten();
    let panels = Vec::from_iter(shown.iter().chain(folded));
    let ids: BTreeSet<_> = panels.iter().map(|panel| panel["id"].as_u64()).collect();
    assert_eq!(ids.len(), panels.len(), "ids of panels are unique");
    let mut samples = BTreeSet::new();
    for panel in panels.iter().filter(|panel| panel["type"] != "row") {
        assert_eq!(panel["datasource"]["uid"], "${datasource}", "{}", panel["title"]);
        for target in panel["targets"].as_array().expect("targets") {
            samples.extend(metrics_in(target["expr"].as_str().expect("a query")));
        }
    }
    assert!(samples.len() > 30, "{samples:?}");
    assert_documented("the dashboard", &samples);
}

/// Returns the colour and the text with which a panel shows a value.
fn shown_as(panel: &Value, value: i64) -> String {
    let settings = &panel["fieldConfig"]["defaults"];
    let mut steps = settings["thresholds"]["steps"].as_array().into_iter().flatten();
    let step = steps.rfind(|it| it["value"].as_i64().is_none_or(|from| from <= value));
    let text = settings["mappings"][0]["options"][value.to_string()]["text"].as_str();
    let colour = step.and_then(|it| it["color"].as_str()).unwrap_or_default();
    format!("{colour} {}", text.map_or(value.to_string(), str::to_owned))
}

#[test]
fn the_first_row_of_the_dashboard_is_red_for_a_node_that_is_down() {
    let dashboard: Value = serde_json::from_str(&read("ops/grafana/precinto.json")).expect("JSON");
    let series = [
        (r#"up{job="precinto",instance="down"}"#, 0),
        (r#"up{job="precinto",instance="good"}"#, 1),
        (r#"up{job="precinto",instance="bad"}"#, 1),
        (r#"precinto_problems{instance="good",code="vault"}"#, 0),
        (r#"precinto_identity_days_left{instance="good",key="a"}"#, 2_912_073),
        (r#"precinto_problems{instance="bad",code="vault"}"#, 1),
        (r#"precinto_outstanding_records{instance="bad",state="owed"}"#, 7),
        (r#"precinto_vault_defects{instance="bad",kind="missing"}"#, 2),
        (r#"precinto_identity_days_left{instance="bad",key="a"}"#, 40),
        (r#"precinto_tls_certificate_expiry_seconds{instance="bad"}"#, 3 * 86_400),
    ];
    let expected = [
        [(0, "red Down"), (1, "green Up"), (1, "green Up")],
        [(-1, "red Node is down"), (0, "green None"), (1, "red Problem")],
        [(-1, "red Unknown"), (0, "green 0"), (7, "orange 7")],
        [(-1, "red Unknown"), (0, "green 0"), (2, "red 2")],
        [(-36_500, "red Unknown"), (36_500, "green None"), (3, "red 3")],
    ];
    let panels = dashboard["panels"].as_array().unwrap();
    let first_row = Vec::from_iter(panels.iter().filter(|it| it["gridPos"]["y"] == 1));
    assert_eq!(first_row.len(), expected.len());
    let mut queries = Vec::new();
    for (panel, expected) in first_row.into_iter().zip(expected) {
        let mut samples = Vec::new();
        for (instance, (value, shown)) in ["down", "good", "bad"].into_iter().zip(expected) {
            assert_eq!(shown_as(panel, value), shown, "{}", panel["title"]);
            let labels = format!("{{instance={instance:?}}}");
            samples.push(json!({ "labels": labels, "value": value }));
        }
        let query = panel["targets"][0]["expr"].as_str().unwrap().replace("$instance", ".*");
        let query = format!("sum by (instance) ({query})");
        queries.push(json!({ "expr": query, "eval_time": "0m", "exp_samples": samples }));
    }
    let series = series.map(|(name, value)| json!({ "series": name, "values": value.to_string() }));
    let test = json!({ "interval": "1m", "input_series": series, "promql_expr_test": queries });
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("dashboard.test.yml");
    fs::write(&file, json!({ "tests": [test] }).to_string()).unwrap();
    run_where_there("promtool", Command::new("promtool").args(["test", "rules"]).arg(&file));
}

#[test]
fn every_alert_has_a_severity_a_summary_and_metrics_that_exist() {
    let text = read("ops/prometheus/alerts.yml");
    let rules: Vec<&str> = text.split("- alert: ").skip(1).collect();
    assert!(rules.len() > 10);
    let tests = read("ops/prometheus/alerts.test.yml");
    for rule in rules {
        for needed in ["expr: ", "labels: {severity: ", "annotations: {summary: "] {
            assert!(rule.contains(needed), "{needed} in {rule}");
        }
        let name = rule.lines().next().expect("a name");
        assert!(tests.contains(&format!("alertname=\"{name}\"")), "no unit test fires {name}");
    }
    assert_documented("alerts.yml", &metrics_in(&text));
    for arguments in [["check", "config", "prometheus.yml"], ["test", "rules", "alerts.test.yml"]] {
        let mut command = Command::new("promtool");
        command.args(arguments).current_dir(root().join("ops/prometheus"));
        run_where_there("promtool", &mut command);
    }
}

/// Returns the string literals that directly follow `prefix` in `text`.
fn literals_after<'a>(text: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(prefix).skip(1).filter_map(|rest| rest.strip_prefix('"')?.split('"').next())
}

#[test]
fn every_alarm_kind_starts_at_zero() {
    let metrics = read("node/server/src/node/health/metrics.rs");
    let (_, list) = metrics.split_once("const ALARMS").expect("the list of alarm kinds");
    let (list, _) = list.split_once("];").expect("the end of the list");
    let kinds: BTreeSet<&str> = list.split('"').skip(1).step_by(2).collect();

    let mut raised = BTreeSet::new();
    for source in sources::all() {
        if !source.path.starts_with("node/server") && !source.path.starts_with("node/core") {
            continue;
        }
        for (_, line) in source.product_lines() {
            let arm = line.contains("Alarm::").then_some("=> (");
            let calls =
                [".alarm(", ".raise_alarm(", "self.report_dropped_gossip(", "self.report_dropped("];
            for prefix in calls.into_iter().chain(arm) {
                raised.extend(literals_after(line, prefix).map(str::to_owned));
            }
        }
    }
    assert_eq!(raised.iter().map(String::as_str).collect::<BTreeSet<_>>(), kinds);
}

#[test]
fn the_compose_file_is_valid() {
    let mut command = Command::new("docker-compose");
    command.args(["config", "--quiet"]).current_dir(root().join("ops/compose"));
    run_where_there("docker-compose", &mut command);
}

#[test]
fn the_unit_is_one_that_systemd_takes_and_calls_hardened() {
    let unit = read("ops/systemd/precinto@.service");
    let families = unit.lines().find_map(|line| line.strip_prefix("RestrictAddressFamilies="));
    assert!(families.is_some_and(|it| it.contains("AF_NETLINK")), "0.0.0.0 needs netlink");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("systemd");
    fs::create_dir_all(&folder).expect("cargo's folder is ours");
    // The unit's binary need not be installed on this machine.
    let file: PathBuf = folder.join("precinto@1.service");
    fs::write(&file, unit.replace("/usr/bin/precinto", "/bin/true")).expect("a file");
    let verify = |arguments: &[&str]| {
        let mut command = Command::new("systemd-analyze");
        command.args(arguments).arg(&file);
        run_where_there("systemd-analyze", &mut command)
    };
    // `systemd-analyze` only warns about an unknown setting, so its output must be checked.
    let said = verify(&["verify", "--man=no"]);
    assert!(!said.contains("precinto@1.service"), "{said}");
    verify(&["security", "--offline=true", "--no-pager", &format!("--threshold={MAX_EXPOSURE}")]);
}

/// Runs a tool's check, which must succeed, and returns its output. Reports a skipped check if the
/// tool is not installed.
fn run_where_there(tool: &str, command: &mut Command) -> String {
    match command.output() {
        Ok(output) => {
            let said = [output.stdout, output.stderr].concat();
            let said = String::from_utf8_lossy(&said);
            assert!(output.status.success(), "{tool}: {said}");
            said.into_owned()
        }
        Err(error) => {
            precinto_cluster_tests::skip(
                &format!("operation::{tool}"),
                &format!("not installed ({error})"),
            );
            String::new()
        }
    }
}
