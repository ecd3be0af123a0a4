//! The analyst's whole job: train, approve, score with live rates, and prove the training set.

use std::{fs, path::PathBuf};

use precinto_client::{
    Client,
    types::{ResultsQuery, ScoreOptions, ScoreReason, ScoresAnswer, Share, SharingTerms},
};
use precinto_cluster_tests::{NODES, Network, PATIENCE, WAIT, eventually, terms};
use precinto_protocol::{aeo::DAY_MS, proof::trace::Trace, records::RecordId};
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};

use crate::{
    commands::{assert_fails, json, run},
    evaluation,
    exchange::{TYPE, file, finding},
    purposes::agree,
    searching::{call, get},
    training,
};

const TRAIN: [&str; 4] = ["--account", "analyst", "model", "train"];

/// Files a sample of 600 results at a member's node; returns the sample's directory.
fn fill(network: &Network, member: &str) -> PathBuf {
    let sample = network.root().join(member);
    let size = "--control-results 600 --images 0 --from 2025-01-01 --until 2026-01-01";
    let size: Vec<&str> = size.split(' ').collect();
    json(network, &[&["sample", sample.to_str().unwrap(), "--member", member][..], &size].concat());
    let results = sample.join("control-results.jsonl");
    json(network, &["--at", member, "record", "file", TYPE, results.to_str().unwrap()]);
    sample
}

/// A declaration of the consignment that [`finding`] is about.
fn declaration() -> Value {
    let found: Value = serde_json::from_str(finding("-", "-").get()).unwrap();
    json!({
        "reference": "D-1", "accepted": "2026-04-01T08:00:00Z", "direction": "import",
        "transport_mode": "1", "hs_edition": "2022", "operators": found["operators"],
        "lines": [{"line": 1, "hs": "970191"}, {"line": 2, "hs": "080390", "origin": "EC"}],
    })
}

async fn score(client: &Client) -> ScoresAnswer {
    client.score(&[to_raw_value(&declaration()).unwrap()], &ScoreOptions::default()).await.unwrap()
}

/// Returns the score once the rates rest on this many results.
async fn score_with(client: &Client, results: u64) -> f64 {
    let current = async || Some(score(client).await).filter(|it| it.results == results);
    eventually("the rates", PATIENCE, current).await.scores[0].score.unwrap()
}

async fn reasons(client: &Client) -> Vec<ScoreReason> {
    let options = ScoreOptions { reasons: Some(20), ..ScoreOptions::default() };
    let declarations = [to_raw_value(&declaration()).unwrap()];
    client.score(&declarations, &options).await.unwrap().scores.remove(0).reasons
}

fn path(network: &Network, name: &str) -> String {
    network.root().join(name).to_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_model_is_trained_approved_used_and_traced() {
    let mut network = Network::start().await;
    assert_fails(&network, &TRAIN, 1, &["[no-results]"]);
    assert_eq!(training::failure(&network.node(1).client("analyst")).await, "no-results");
    assert_fails(&network, &TRAIN[2..], 4, &["analyst", "[role-required]"]);
    let first = file(&network.client(1), finding("F-0", "Routine.")).await;
    assert_fails(&network, &TRAIN, 1, &["[one-class]"]);
    let sample = fill(&network, "uy-dna");
    fill(&network, "br-rfb");
    network.pool(TYPE, &[2, 1]).await;

    // The partner's results are still arriving: training waits for them.
    let trained = json(&network, &TRAIN);
    let card = &trained["card"];
    let data = &trained["card"]["data"];
    assert_eq!((&card["reference"], &trained["status"]), (&json!("risk/1"), &json!("candidate")));
    let used: u64 =
        data["sources"].as_array().unwrap().iter().map(|it| it["results"].as_u64().unwrap()).sum();
    assert_eq!(used + data["unlabelled"].as_u64().unwrap(), 1_201);
    assert_eq!(data["sources"][0]["agreement"], "pool");
    assert_eq!(card["evaluation"]["methods"][1]["method"], "local");

    let declarations = sample.join("declarations.jsonl");
    assert_fails(&network, &["score", declarations.to_str().unwrap()], 1, &["[no-active-model]"]);
    assert_fails(
        &network,
        &["--account", "analyst", "model", "activate", "risk/1"],
        4,
        &["supervisor"],
    );
    assert_fails(&network, &["--at", "br-rfb", "model", "show", "risk/1"], 1, &["[unknown-model]"]);
    json(&network, &["--account", "supervisor", "model", "activate", "risk/1"]);
    invalid_declarations_do_not_stop_the_others(&network).await;
    the_rates_follow_the_ledger(&network, used).await;
    a_backtest_knows_only_earlier_results(&network, declarations.to_str().unwrap());
    published_exchange_rates_apply_without_retraining(&network);
    training::a_job_runs_alone_at_low_priority_until_it_is_cancelled(&network).await;
    training::a_job_acts_as_its_analyst(&network).await;
    an_import_keeps_the_lineage_of_its_table(&network).await;

    let report = path(&network, "card.html");
    let shown = json(&network, &["model", "show", "risk/1", "--report", &report]);
    assert_eq!(
        shown["changes"],
        json!({"unusable": data["sources"][0]["results"], "corrected": 0})
    );
    let history: Vec<_> =
        shown["history"].as_array().unwrap().iter().map(|it| &it["status"]).collect();
    assert_eq!(history, ["candidate", "active", "retired"]);
    assert!(shown["history"][1]["approved_by"].is_string());
    assert!(fs::read_to_string(report).unwrap().contains("Pooling changes recall"));
    assert!(!json(&network, &["model", "monitor"])["months"].as_array().unwrap().is_empty());

    let [inside, outside, forged] = ["in", "out", "forged"].map(|it| path(&network, it));
    let late = file(&network.client(1), finding("F-late", "Routine.")).await;
    assert_eq!(
        json(&network, &["model", "trace", "risk/1", "F-0", "--proof", &inside])["id"],
        *first
    );
    json(&network, &["model", "trace", "risk/1", &late, "--proof", &outside]);
    let unknown = RecordId([0; 16]).to_string();
    assert_fails(
        &network,
        &["model", "trace", "risk/1", &unknown, "--proof", &forged],
        1,
        &["[unknown-record]"],
    );
    an_alias_joins_the_results_of_a_firm(&network).await;
    evaluation::the_node_notices_that_its_active_model_has_stopped_working(&network).await;
    training::a_job_ends_with_its_node(&mut network).await;
    NODES[1..].iter().for_each(|&node| network.kill(node));
    let proven = &json(&network, &["verify", &inside, "--check"])["proves"][0];
    assert_eq!((&proven["model"], &proven["version"]), (&json!("risk/1"), &json!(1)));
    assert_eq!(json(&network, &["verify", &outside])["proves"][0]["included"], false);
    assert_fails(&network, &["verify", &outside, "--check"], 5, &[]);
    let [inside, outside] =
        [inside, outside].map(|it| Trace::decode(&fs::read(it).unwrap()).unwrap());
    let mut denied = inside.clone();
    denied.membership.leaf = None;
    for trace in [denied, Trace { record: inside.record, ..outside }] {
        fs::write(&forged, trace.encode()).unwrap();
        assert_fails(&network, &["verify", &forged], 1, &["PROVES NOTHING"]);
    }
}

async fn invalid_declarations_do_not_stop_the_others(network: &Network) {
    let mut bad = declaration();
    bad["colour"] = "red".into();
    let list = path(network, "mixed.jsonl");
    fs::write(&list, format!("{bad}\n{{broken\n{}\n", declaration())).unwrap();
    let output = run(network, &["--json", "score", &list]);
    let lines = String::from_utf8(output.stdout).unwrap();
    let lines: Vec<Value> = lines.lines().map(|it| serde_json::from_str(it).unwrap()).collect();
    let codes: Vec<_> = lines.iter().map(|it| it["faults"][0]["code"].as_str()).collect();
    assert_eq!(
        (output.status.code(), codes),
        (Some(1), vec![Some("unknown-field"), Some("not-json"), None])
    );
    assert_eq!(lines[2]["reasons"].as_array().unwrap().len(), 3);

    let sheet = path(network, "sheet.csv");
    let rows = "A;2026-03-14;100630;5\nA;2026-03-14;640399;x\nB;2026-03-14;100630;5,5\n";
    fs::write(&sheet, format!("March\n\nReference;Date;HS code;Net weight\n{rows}")).unwrap();
    let options = "--zone UTC --direction import --transport-mode sea --hs-edition 2022";
    let output =
        run(network, &[vec!["--json", "score", &sheet], options.split(' ').collect()].concat());
    let lines = String::from_utf8(output.stdout).unwrap();
    let lines: Vec<Value> = lines.lines().map(|it| serde_json::from_str(it).unwrap()).collect();
    let outcomes: Vec<_> =
        lines.iter().map(|it| (it["input_line"].as_u64(), it["score"].is_f64())).collect();
    assert_eq!(
        (output.status.code(), outcomes),
        (Some(1), vec![(Some(4), false), (Some(6), true)])
    );
    assert_eq!(lines[0]["faults"][0]["pointer"], "Net weight");
    let table = path(network, "scores.csv");
    run(
        network,
        &[vec!["score", &sheet, "--output", &table], options.split(' ').collect()].concat(),
    );
    let table = fs::read_to_string(table).unwrap();
    assert!(table.lines().next().unwrap().contains(",reasons,warnings,flagged,"), "{table}");
    let rows: Vec<_> = table.lines().skip(1).map(|it| &it[..5]).collect();
    assert_eq!(rows, ["A,4,,", "B,6,0"], "a refused declaration keeps its reference");

    let numbered = |number: u32| -> Box<RawValue> {
        let mut declaration = declaration();
        declaration["reference"] = format!("D-{number}").into();
        to_raw_value(&declaration).unwrap()
    };
    let many: Vec<_> = (0..1_000).map(numbered).collect();
    let client = network.client(1);
    let options = ScoreOptions { reasons: Some(0), random_share: Some(0.2), model: None };
    let scores = client.score(&many, &options).await.unwrap().scores;
    assert!((120..280).contains(&scores.iter().filter(|it| it.random).count()));
    assert_eq!(
        client.score(&many, &options).await.unwrap().scores,
        scores,
        "the draw is repeatable"
    );
}

async fn the_rates_follow_the_ledger(network: &Network, results: u64) {
    let client = network.client(1);
    let partner = network.client(2);
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    let before = score_with(&client, results).await;
    let reasons_before = reasons(&client).await;
    let mut ids = Vec::new();
    for number in 1..=6 {
        ids.push(file(&partner, finding(&format!("F-{number}"), "Routine.")).await);
    }
    // The score itself may stay or even fall: the trees depend on the network's random keys.
    score_with(&client, results + 6).await;
    assert_ne!(reasons(&client).await, reasons_before);
    for (id, reason) in ids.iter().zip(["rights", "mistake"].into_iter().cycle()) {
        partners_chief.withdraw_record(TYPE, id, reason, Some(WAIT)).await.unwrap();
    }
    assert_eq!(score_with(&client, results).await, before);

    // The node that commits the suspension stops using the results with the very next request.
    chief.change_agreement("pool", "suspend", Some(WAIT)).await.unwrap();
    let query = ResultsQuery { member: Some("br-rfb".into()), ..ResultsQuery::default() };
    assert!(score(&client).await.results <= 601);
    assert!(client.training_results(&query).await.unwrap().results.is_empty());
    let one = path(network, "one.json");
    fs::write(&one, declaration().to_string()).unwrap();
    let warns = |args: &[&str]| {
        let output = run(network, args);
        String::from_utf8([output.stdout, output.stderr].concat())
            .unwrap()
            .contains("uncovered-data")
    };
    let uses = [&["score", &one][..], &["model", "list"], &["model", "show"]];
    assert_eq!(uses.map(warns), [true; 3]);
    let is_counted = async || {
        let metrics = network.node(1).metrics().await;
        let uncovered = metrics.get(r#"precinto_model_training_records{state="uncovered"}"#);
        uncovered.filter(|it| *it > 500.0)
    };
    eventually("the metric of uncovered records", PATIENCE, is_counted).await;
    chief.change_agreement("pool", "resume", Some(WAIT)).await.unwrap();
    assert_eq!(score_with(&client, results).await, before);
    assert_eq!(uses.map(warns), [false; 3]);
}

/// The node, which has the aliases in its register, and the client, which requests them, must
/// compute the same rates.
async fn an_alias_joins_the_results_of_a_firm(network: &Network) {
    let rut = ["uy-rut", "217610870014"];
    let duns = ["duns", "150483782"];
    let named = |[scheme, value]: [&str; 2]| json!([{ "role": "exporter", "scheme": scheme, "value": value }]);
    let mut result = serde_json::from_str::<Value>(finding("F-9", "-").get()).unwrap();
    let mut declared = declaration();
    result["operators"] = named(["tin", "UY217610870014"]);
    declared["operators"] = named(duns);
    result["identifiers"] = json!([{ "scheme": "ucr", "value": "5UY9" }]);
    file(&network.client(1), to_raw_value(&result).unwrap()).await;
    let [declarations, model] = ["alias.json", "alias.model"].map(|it| path(network, it));
    fs::write(&declarations, declared.to_string()).unwrap();
    json(network, &["model", "show", "--model-file", &model]);
    let observe = async || {
        let score = ["score", &declarations, "--reasons", "20"];
        let [node, client] =
            [&[][..], &["--model-file", &model]].map(|it| json(network, &[&score, it].concat()));
        assert_eq!([&node["score"], &node["reasons"]], [&client["score"], &client["reasons"]]);
        let features =
            String::from_utf8(run(network, &["score", &declarations, "--features"]).stdout)
                .unwrap();
        let rate: f32 =
            features.lines().nth(1).unwrap().split(',').nth(3).unwrap().parse().unwrap();
        let found =
            get(network, 1, "records/control-result?outline=true&identifier=duns:150483782").await;
        (rate > 1.0, found["records"][0]["subject"]["operators"].clone())
    };
    let [operator, alias] = [rut, duns].map(|it| json!({ "scheme": it[0], "identifier": it[1] }));
    let grant = json!({
        "scheme": rut[0], "identifier": rut[1], "number": "UY-1", "types": ["AEOS"], "roles": ["exporter"],
        "valid_from": "2026-01-01", "publish": true,
    });
    call(network, (1, "officer"), "aeo/authorizations?wait=committed", grant).await;
    assert_eq!(observe().await, (false, Value::Null));
    let declaration = json!({ "alias": alias, "operator": operator, "mode": "common" });
    call(network, (1, "officer"), "aeo/aliases?wait=committed", declaration).await;
    assert_eq!(observe().await, (true, result["operators"].clone()));
}

fn a_backtest_knows_only_earlier_results(network: &Network, declarations: &str) {
    let all = fs::read_to_string(declarations).unwrap();
    let first = path(network, "first.json");
    fs::write(&first, all.lines().next().unwrap()).unwrap();
    let controls = |score: &Value| -> u64 {
        score["reasons"].as_array().unwrap().iter().filter_map(|it| it["controls"].as_u64()).sum()
    };
    let ordinary = json(network, &["score", &first, "--reasons", "20"]);
    let backtest = json(network, &["score", &first, "--reasons", "20", "--backtest"]);
    assert!(ordinary["later_results"] == true && controls(&ordinary) > 0, "{ordinary}");
    assert_eq!(controls(&backtest), 0, "no control precedes the first declaration: {backtest}");
    assert_eq!(backtest["later_results"], true, "the model has seen later controls");
    let early = ["--until", "2025-06-30", "--trees", "5", "--out", &path(network, "early.json")];
    let card = &json(network, &[&TRAIN[..], &early].concat())["card"];
    assert!(("2025-06-20"..="2025-06-30").contains(&card["data"]["until"].as_str().unwrap()));
}

fn published_exchange_rates_apply_without_retraining(network: &Network) {
    let score = |amount: &str, currency: &str| {
        let mut declaration = declaration();
        let file = path(network, "priced.json");
        let value = json!({"amount": amount, "currency": currency});
        declaration["lines"] =
            json!([{"line": 1, "hs": "640399", "net_mass": "100", "value": value}]);
        fs::write(&file, declaration.to_string()).unwrap();
        json(network, &["score", &file, "--reasons", "20"])
    };
    assert_eq!(score("50", "KWD")["unchecked"], json!(["value"]));
    let rates = path(network, "rates.csv");
    fs::write(&rates, "currency,per USD\nKWD,0.25\n").unwrap();
    let publish =
        "table publish --name exchange-rates --kind exchange-rates --label 1 --from 2026-01-01";
    json(network, &[publish.split(' ').collect(), vec![&*rates]].concat());
    assert_eq!(score("50", "KWD"), score("200", "USD"));
}

async fn an_import_keeps_the_lineage_of_its_table(network: &Network) {
    let [table, model, broken] = ["table", "model.json", "broken.json"].map(|it| path(network, it));
    let lineage = json(network, &["model", "table", &table]);
    json(network, &["model", "show", "--model-file", &model]);
    let import = |file| ["--account", "analyst", "model", "import", file, "--table", &table];
    let card = &json(network, &import(&model))["card"];
    assert_eq!((&card["reference"], &card["table"]), (&json!("risk/2"), &lineage["sha256"]));
    assert_eq!(
        (&card["data"], &card["manifest_root"]),
        (&lineage["data"], &lineage["manifest_root"])
    );
    let before = score(&network.client(1)).await;
    json(network, &["--account", "supervisor", "model", "activate", "risk/2"]);
    let after = score(&network.client(1)).await;
    assert_eq!((&*after.model, after.scores), ("risk/2", before.scores));

    fs::write(&broken, fs::read_to_string(&model).unwrap().replacen("[1,", "[0,", 1)).unwrap();
    assert_fails(network, &import(&broken), 1, &["[invalid-model]"]);
    network
        .node(1)
        .client("supervisor")
        .change_agreement("pool", "leave", Some(WAIT))
        .await
        .unwrap();
    assert_fails(network, &import(&model), 1, &["pool with br-rfb", "[agreement-ended]"]);
    fs::write(network.root().join("table/features.csv"), "member\n").unwrap();
    assert_fails(network, &import(&model), 1, &["features.csv", "[invalid-table]"]);
}

#[tokio::test]
async fn a_second_node_scores_like_the_first_until_the_retention_period_ends() {
    let mut network = Network::make_of("bconnect").await;
    // Nodes 1 and 6 are Brazil's.
    let first = 1;
    let second = 6;
    let partner = 2;
    network.boot_all().await;
    fill(&network, "br-rfb");
    let share = Share { record_type: TYPE.into(), ..Share::default() };
    agree(&network, [partner, first], "day", SharingTerms { keep_days: Some(1), ..terms(share) })
        .await;
    file(&network.client(partner), finding("F-1", "Routine.")).await;
    network.reached(first, network.status(partner).await.as_of.height).await;
    json(&network, &[&["--at", "br-rfb"][..], &TRAIN].concat());
    let reason = "Más hallazgos que el modelo anterior";
    let activate = ["--account", "supervisor", "model", "activate", "risk/1", "--reason", reason];
    json(&network, &[&["--at", "br-rfb"][..], &activate].concat());

    let [one, other] = [first, second].map(|node| network.client(node));
    // The random draw depends on the vault key, and each of these nodes has its own.
    let options = ScoreOptions { random_share: Some(0.0), ..ScoreOptions::default() };
    let declarations = [to_raw_value(&declaration()).unwrap()];
    let expected = one.score(&declarations, &options).await.unwrap();
    let same =
        async || other.score(&declarations, &options).await.ok().filter(|it| *it == expected);
    eventually("the model and the results at the second node", PATIENCE, same).await;
    training::only_the_member_reads(&network, [second, partner], reason).await;
    file(&one, finding("F-2", "Routine.")).await;
    score_with(&other, expected.results + 1).await;
    network.node(second).shift_clock(DAY_MS as i64 + 1_000);
    score_with(&other, expected.results).await;
}

#[tokio::test]
async fn a_network_without_the_registry_trains_and_scores_with_a_file() {
    let shipped = include_str!("../../../../network-configs/dev.toml");
    let directory = tempfile::tempdir().unwrap();
    let config = directory.path().join("old.toml");
    fs::write(&config, shipped.replace("[contracts.models]\n", "")).unwrap();
    let mut network = Network::make_of(config.to_str().unwrap()).await;
    network.boot_all().await;
    fill(&network, "uy-dna");
    let [model, one] = ["model.json", "one.json"].map(|it| path(&network, it));
    fs::write(&one, declaration().to_string()).unwrap();
    assert_fails(
        &network,
        &TRAIN,
        1,
        &["no model registry", "--output FILE", "[unknown-contract]"],
    );
    assert_fails(&network, &["score", &one], 1, &["--model-file", "[unknown-contract]"]);
    let card = &json(&network, &["model", "train", "--out", &model])["card"];
    assert!(card["warnings"].as_array().unwrap().iter().any(|it| it["code"] == "no-partners"));
    let scored = json(&network, &["score", &one, "--model-file", &model]);
    assert!(scored["score"].is_f64() && scored["reasons"][0]["text"].is_string(), "{scored}");
}
