//! The CLI's dry run, the API's preview and the real import agree on every row.

use std::{collections::BTreeMap, sync::LazyLock, time::Duration};

use precinto_client::types::{BatchMode, FilingOptions, ImportOptions, PlannedRow};
use precinto_cluster_tests::{Network, in_days};
use precinto_protocol::{aeo::Date, hash::sha256};
use serde_json::{Value, json, value::to_raw_value};

use crate::commands::run;

const SEED: u8 = 1;
const ROWS: u8 = 40;

/// A first day that the contract refuses, because it is more than 366 days ahead.
static TOO_LATE: LazyLock<String> = LazyLock::new(|| in_days(1_000).to_string());
/// A last day in the future.
static AHEAD: LazyLock<String> = LazyLock::new(|| in_days(2_000).to_string());
/// A last day that has passed, within the 366 days that an amendment reaches back.
static PASSED: LazyLock<String> = LazyLock::new(|| in_days(-300).to_string());

/// The options of each import of the list. Each has other rows for the same numbers.
const ROUNDS: [&[&str]; 5] = [
    &[],
    &["--statuses", "criteria"],
    &["--no-amend"],
    &["--statuses", "criteria", "--restore"],
    &["--statuses", "criteria"],
];

/// The actions of an import, for each changed line and for the names.
#[derive(Debug, Default, PartialEq)]
struct Outcome {
    rows: BTreeMap<u64, Vec<String>>,
    /// Numbers of the names that are new, to amend and not stored.
    names: [u64; 3],
}

fn list(round: u8) -> String {
    let row = |row: u8| {
        let random = *sha256(&[&[SEED, round, row]]).as_bytes();
        let pick = |at: usize, choices: &[&str]| {
            choices[usize::from(random[at]) % choices.len()].to_owned()
        };
        let from = pick(0, &[&[TOO_LATE.as_str(), "2026-01-06"][..], &["2026-01-05"; 14]].concat());
        let until = pick(1, &["", "", "", AHEAD.as_str(), AHEAD.as_str(), PASSED.as_str()]);
        let status = pick(
            2,
            &["valid", "valid", "valid", "valid", "valid", "suspended", "suspended", "revoked"],
        );
        let name =
            pick(3, &["Lanas del Sur", "Lanas del Sur", "Molino Norte", "", &"x".repeat(501)]);
        format!("duns,{:09},P-{row},AEOS,exporter,{from},{until},yes,no,{status},{name}\n", row + 1)
    };
    // The last row returns to an earlier name.
    let name = ["Lanas del Sur", "Molino Norte"][usize::from(round % 2)];
    "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish,status,name\n"
        .to_owned()
        + &(0..ROWS).map(row).collect::<String>()
        + &format!("duns,150483782,P-N,AEOS,exporter,2026-01-05,,yes,no,valid,{name}\n")
}

fn of_report(report: &Value) -> Outcome {
    let mut outcome = Outcome::default();
    let kinds = [
        ("new", "new"),
        ("to_amend", "amend"),
        ("conflicts", "refused"),
        ("errors", "refused"),
        ("statuses", ""),
    ];
    for (key, kind) in kinds {
        for row in report[key].as_array().into_iter().flatten() {
            let kind = if kind.is_empty() { row["code"].as_str().unwrap() } else { kind };
            outcome.rows.entry(row["line"].as_u64().unwrap()).or_default().push(kind.into());
        }
    }
    let names = &report["names"];
    let count = |it: &Value| it.as_array().map_or(0, Vec::len) as u64;
    let lost =
        names["not_kept"].as_array().into_iter().flatten().map(|it| count(&it["lines"])).sum();
    outcome.names = [names["new"].as_u64().unwrap_or(0), count(&names["to_amend"]), lost];
    outcome
}

fn of_preview(rows: &[PlannedRow], restore: bool) -> Outcome {
    let mut outcome = Outcome::default();
    for row in rows {
        let verdict = if row.errors.is_empty() {
            row.verdict.as_deref().filter(|it| ["new", "amend"].contains(it))
        } else {
            Some("refused")
        };
        let kinds: Vec<String> = verdict
            .map(Into::into)
            .into_iter()
            .chain(row.status_change.iter().map(|it| it.code.clone()))
            .collect();
        outcome.rows.extend((!kinds.is_empty()).then_some((row.lines[0], kinds)));
        let is_lost = row.name_refusal.is_some()
            || row.comparison.as_ref().is_some_and(|it| it.follows(restore).is_none());
        let is_renamed = row.differences.iter().any(|it| it.field == "name");
        if is_lost || is_renamed || row.document.is_some() {
            outcome.names[if is_lost { 2 } else { usize::from(is_renamed) }] += 1;
        }
    }
    outcome
}

#[tokio::test]
async fn the_dry_run_the_preview_and_the_import_agree() {
    let network = Network::start_voters().await;
    let client = network.client(1);
    let file = network.root().join("list.csv");
    let import = |options: &[&str]| {
        run(&network, &[&["aeo", "import", file.to_str().unwrap(), "--json"], options].concat())
    };
    let mut seen = String::new();

    std::fs::write(
        &file,
        list(0)
            .replace(",suspended,", ",valid,")
            .replace(",revoked,", ",valid,")
            .replace(&format!(",{},", *PASSED), ",,"),
    )
    .unwrap();
    let stopped = String::from_utf8(import(&[]).stderr).unwrap();
    assert!(
        stopped.contains("[bad-arguments]") && stopped.contains("nothing was imported"),
        "{stopped}"
    );
    assert!(
        client.aeo_list(&Default::default(), None, None).await.unwrap().authorizations.is_empty()
    );

    for (round, flags) in (0..).zip(ROUNDS) {
        std::fs::write(&file, list(round)).unwrap();
        let mut options = ImportOptions::default();
        options.statuses = flags.contains(&"--statuses").then(|| "criteria".into());
        options.restore = flags.contains(&"--restore");
        options.no_amend = flags.contains(&"--no-amend");
        let preview = async || {
            client.aeo_preview(list(round).as_bytes(), &json!({}), false, &options).await.unwrap()
        };

        let planned = preview().await;
        let dry = import(&[flags, &["--skip-bad", "--dry-run"]].concat());
        let real = import(&[flags, &["--skip-bad"]].concat());
        let [dry_report, report] =
            [&dry, &real].map(|it| serde_json::from_slice::<Value>(&it.stdout).unwrap());
        assert_eq!(of_report(&dry_report), of_preview(&planned, options.restore), "round {round}");
        assert_eq!(of_report(&dry_report), of_report(&report), "round {round}");
        assert_eq!(
            (dry.status, &dry_report["refused"]),
            (real.status, &report["refused"]),
            "round {round}"
        );
        assert_eq!(
            report["done"],
            planned.iter().filter(|it| it.request.is_some()).count(),
            "round {round}"
        );

        // The import has performed every planned action.
        for row in preview().await {
            let has_name =
                row.comparison.as_ref().is_some_and(|it| it.follows(options.restore).is_some());
            let has_status = row.status_change.as_ref().is_some_and(|it| it.request.is_some());
            assert!(row.request.is_none() && !has_status && !has_name, "round {round}: {row:?}");
        }
        seen += &format!("{planned:?}");
        if round == 1 {
            let ahead =
                Date(Date::of_ms(client.status().await.unwrap().as_of.time_ms).0 + 30).to_string();
            let scheduled = |row: &PlannedRow| {
                let mut amendment: Value =
                    serde_json::from_str(row.request.as_ref()?.get()).unwrap();
                amendment
                    .as_object_mut()
                    .unwrap()
                    .retain(|key, _| key != "valid_from" && key != "follows");
                amendment["action"] = "amend".into();
                amendment["types"] = json!(["AEOC"]);
                amendment["effective"] = ahead.as_str().into();
                Some(amendment)
            };
            let amendments: Vec<Value> = planned.iter().filter_map(scheduled).take(8).collect();
            let sent = client
                .aeo_batch_of(&amendments, BatchMode::SkipBad, Some(Duration::from_secs(20)))
                .await
                .unwrap();
            assert!(sent.accepted > 0, "{sent:?}");
        }
    }
    for case in [
        "rejected",
        "later-amendment",
        "earlier-terms",
        "other-start",
        "status-differs",
        "reinstate",
        "grant-suspended",
        "proposal-pending",
        "not-stored",
        "earlier",
    ] {
        assert!(seen.contains(&format!("{case:?}")), "the seed gives no row with {case}");
    }
    two_documents_with_one_reference_are_both_refused(&network).await;
}

async fn two_documents_with_one_reference_are_both_refused(network: &Network) {
    let document = |number: &str, name: &str| {
        let identifiers = json!([{ "scheme": "duns", "value": "150483021" }]);
        to_raw_value(&json!({ "number": number, "names": [{ "kind": "legal", "name": name }], "identifiers": identifiers })).unwrap()
    };
    let documents = [
        document("R-1", "Lanas"),
        document("r 1", "Molino"),
        document("R-2", "Lanas\ndel Sur"),
        document("R-3", "Lanas"),
    ];
    for (mode, last) in
        [(BatchMode::Check, "good"), (BatchMode::Strict, "refused"), (BatchMode::SkipBad, "filed")]
    {
        let results = network
            .client(1)
            .file_records_with("aeo", &documents, &FilingOptions::new(mode, Vec::new()), None)
            .await
            .unwrap();
        let results = results
            .iter()
            .map(|it| it.filing.faults.first().map_or(&it.filing.outcome, |it| &it.code));
        assert_eq!(Vec::from_iter(results), ["contradiction", "contradiction", "invisible", last]);
    }
}
