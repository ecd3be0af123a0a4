//! `precinto record import`.

use std::time::Duration;

use precinto_client::types::{BatchMode, FilingOptions, RecordFilter};
use precinto_cluster_tests::Network;
use serde_json::{Value, json, value::RawValue};

use crate::{commands::run, corrections};

const HEADINGS: &str = "Reference;Kind;Controlled;Direction;Transport mode;HS edition;selection/reason;controls/0;\
                        author/method;Result;lines/0/hs;lines/0/net_mass\n";

const KOREAN_MAPPING: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/korean-declarations/mapping.toml");

/// Invented rows in the layout of the Korean data set.
const KOREAN: &str = "Declaration ID,Date,Office ID,Mode of Transport,Declarant ID,Importer ID,Seller ID,Courier ID,\
                      HS6 Code,Country of Departure,Country of Origin,Net Mass,Item Price,Fraud,Critical Fraud\n\
                      10000001,2020-01-01,30,40,AAAAAA1,BBBBBB2,,,80390,ZZ,EC,108.0,372254.39999999997,1,2\n\
                      10000002,2020-01-02,40,10,AAAAAA1,BBBBBB3,CCCCCC4,,690722,CN,CN,0.0,0.0,0,0\n";

/// Returns the exit status and the JSON report.
fn import(network: &Network, table: &str, options: &[&str]) -> (Option<i32>, Value) {
    let file = network.root().join("table.csv");
    std::fs::write(&file, table).unwrap();
    let command = ["--json", "record", "import", "control-result", file.to_str().unwrap()];
    let output = run(network, &[&command, options].concat());
    let report = serde_json::Deserializer::from_slice(&output.stdout).into_iter().next();
    (output.status.code(), report.unwrap_or_else(|| panic!("{output:?}")).unwrap())
}

async fn filed(network: &Network, reference: &str) -> Vec<(u32, Value)> {
    let filter = RecordFilter { reference: Some(reference.into()), ..RecordFilter::default() };
    let found =
        network.client(1).find_records("control-result", &filter, None, None).await.unwrap();
    let records = found.records.into_iter();
    records
        .map(|it| (it.version, serde_json::from_str(it.record.unwrap().get()).unwrap()))
        .collect()
}

#[tokio::test]
async fn tables_are_filed_once_and_never_misread() {
    let network = Network::start_voters().await;
    let row = |(reference, rest)| {
        format!("{reference};Control;14/03/2026 09:30;Import;1;2022;Random;40;Goods;{rest}\n")
    };
    let rows = [
        ("T-1", "A1;0803.90;24.000"),
        ("T-1", "A1;1006.30;310,5"),
        ("T-2", "A1;080390;1"),
        ("T-3", "Z9;080390;1"),
        ("T-2", "A1;100630;1"),
    ];
    let table = HEADINGS.to_owned() + &rows.map(row).concat();
    let counts = |it: &Value| {
        ["valid", "invalid", "filed", "unchanged"].map(|name| it[name].as_u64().unwrap())
    };

    let (status, report) = import(&network, &table, &[]);
    assert_eq!((status, counts(&report)), (Some(1), [0, 4, 0, 0]), "{report}");
    let errors = report["errors"].to_string();
    assert!(errors.contains(r#""option":"zone""#), "{errors}");
    assert!(report["notices"].to_string().contains("decimal comma"), "{report}");
    assert_eq!(
        (&report["errors"][0]["field"], &report["errors"][0]["count"]),
        (&json!("Controlled"), &json!(5))
    );

    let options = ["--zone", "-03:00", "--decimal", "comma", "--skip-bad", "--dry-run"];
    let (_, report) = import(&network, &table, &options);
    assert_eq!(
        (counts(&report), &report["understood"][0]["lines"]),
        ([1, 3, 0, 0], &json!([2, 3])),
        "{report}"
    );
    assert_eq!(
        (&report["errors"][0]["line"], &report["errors"][0]["field"]),
        (&json!(5), &json!("Result"))
    );
    assert_eq!(filed(&network, "T-1").await, []);

    assert_eq!(counts(&import(&network, &table, &options[..5]).1), [1, 3, 1, 0]);
    // The node filled in the time of entry, to the second.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    assert_eq!(counts(&import(&network, &table, &options[..5]).1), [1, 3, 0, 1]);
    let [(1, record)] = &filed(&network, "T-1").await[..] else { panic!("not one version") };
    let lines = json!([{"line": 1, "hs": "080390", "net_mass": "24000"}, {"line": 2, "hs": "100630", "net_mass": "310.5"}]);
    assert_eq!(
        (&record["lines"], &record["controlled"]),
        (&lines, &json!("2026-03-14T09:30:00-03:00"))
    );
    assert_eq!(filed(&network, "T-2").await, []);
    // Another client writes the same record with other spacing.
    let client = network.client(1);
    let spaced = RawValue::from_string(format!("{record:#}")).unwrap();
    let again =
        client.file_records("control-result", &[spaced], BatchMode::Strict, None).await.unwrap();
    assert_eq!(again.results[0].outcome, "unchanged");

    let (status, report) = import(&network, KOREAN, &["--mapping", KOREAN_MAPPING]);
    assert_eq!((status, counts(&report)), (Some(0), [2, 0, 2, 0]), "{report}");
    let reading = "Net Mass: 108.0 is read as 108.0 kg; the largest is 108.0 kg";
    assert_eq!(report["amounts"][0]["detail"], reading, "{report}");
    let record = filed(&network, "10000001").await.remove(0).1;
    let value = json!({"amount": "372254.40", "currency": "KRW"});
    let line =
        json!({"line": 1, "hs": "080390", "origin": "EC", "net_mass": "108.0", "value": value});
    assert_eq!((&record["lines"][0], &record["result"]), (&line, &json!("B1")));
    assert_eq!(record["operators"].as_array().unwrap().len(), 2);

    one_bad_record_on_a_line_spoils_no_other(&network, &record);
    an_old_table_does_not_undo_a_correction(&network).await;
    a_reference_that_became_a_float_is_no_new_record(&network).await;
    corrections::only_one_of_two_concurrent_writes_succeeds(&network).await;
    corrections::an_old_list_does_not_undo_a_new_name(&network).await;
}

fn one_bad_record_on_a_line_spoils_no_other(network: &Network, record: &Value) {
    let file = network.root().join("compact.json");
    for (command, errors) in [("import", "errors"), ("file", "refused")] {
        let mut all = [1, 2, 3].map(|at| {
            let mut record = record.clone();
            record["reference"] = format!("{command}-{at}").into();
            record
        });
        all[1]["direction"] = "sideways".into();
        std::fs::write(&file, json!(all).to_string()).unwrap();
        let output = run(
            network,
            &["--json", "record", command, "control-result", file.to_str().unwrap(), "--skip-bad"],
        );
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(
            (&report["filed"], &report[errors][0]["position"]),
            (&json!(2), &json!(2)),
            "{report}"
        );
    }
}

async fn an_old_table_does_not_undo_a_correction(network: &Network) {
    let headings = HEADINGS.replace("net_mass", "quantity/amount;lines/0/quantity/unit");
    let row = |reference: &str, amount: u32| {
        format!(
            "{reference};control;2026-03-14T09:30:00Z;import;1;2022;random;40;goods;A1;080390;{amount};kg\n"
        )
    };
    let old = headings.clone() + &row("U-1", 1) + &row("U-2", 1);
    let (status, report) = import(network, &old, &[]);
    assert_eq!(status, Some(0), "{report}");
    assert!(report["warnings"].to_string().contains("KGM"), "{report}");
    assert_eq!(import(network, &(headings + &row("U-1", 2)), &[]).1["corrected"], 1);

    // Another person repeats the import, so the node would fill in another pseudonym.
    let longer = old + &row("U-3", 1);
    let (status, report) = import(network, &longer, &["--dry-run", "--account", "inspector"]);
    let verdicts = json!({ "earlier": 1, "unchanged": 1, "new": 1 });
    assert_eq!((status, &report["verdicts"]), (Some(1), &verdicts), "{report}");
    let change = json!([{ "pointer": "/lines/0/quantity/amount", "before": "2", "after": "1" }]);
    assert_eq!(report["differences"][0]["changes"], change);
    let (status, report) = import(network, &longer, &[]);
    assert_eq!((status, &report["filed"], &report["refused"]), (Some(1), &json!(1), &json!(1)));
    assert_eq!(filed(network, "U-1").await[0].0, 2);
    assert_eq!(import(network, &longer, &["--restore"]).0, Some(0));
    assert_eq!(filed(network, "U-1").await[0].0, 3);
}

async fn a_reference_that_became_a_float_is_no_new_record(network: &Network) {
    let table = |references: [&str; 2]| {
        let rest = ";control;2026-03-14T09:30:00Z;import;1;2022;random;40;goods;A1;080390;1\n";
        HEADINGS.to_owned() + &references.map(|it| format!("{it}{rest}")).concat()
    };
    assert_eq!(import(network, &table(["12", "13.0"]), &[]).1["filed"], 2);
    for options in [&["--dry-run"][..], &[]] {
        let (status, report) = import(network, &table(["12.0", "13"]), options);
        assert_eq!((status, &report["invalid"]), (Some(1), &json!(2)), "{report}");
        assert!(report.to_string().contains("same number as the reference 13.0"), "{report}");
    }
    assert!(filed(network, "12.0").await.is_empty() && filed(network, "13").await.is_empty());
    assert_eq!(import(network, &table(["12", "13.0"]), &[]).1["unchanged"], 2);

    let withdraw = ["--account", "supervisor", "record", "withdraw", "control-result"];
    let filter = RecordFilter { reference: Some("12".into()), ..RecordFilter::default() };
    let found =
        network.client(1).find_records("control-result", &filter, None, None).await.unwrap();
    let id = found.records[0].id.to_string();
    let withdrawal = run(network, &[&withdraw[..], &[&id, "--reason", "rights"]].concat());
    assert!(withdrawal.status.success(), "{withdrawal:?}");
    let (_, report) = import(network, &table(["12.0", "13.0"]), &["--skip-bad"]);
    assert_eq!((&report["filed"], &report["refused"]), (&json!(0), &json!(1)), "{report}");
    assert!(report.to_string().contains("withdrawn"), "{report}");
    assert!(filed(network, "12.0").await.is_empty());

    // Two clerks file both spellings at once, so that neither request sees the other's records.
    let template = filed(network, "13.0").await.remove(0).1;
    let client = network.client(1);
    let file = async |fraction: &str| {
        let records = Vec::from_iter((100..110).map(|number| {
            let mut record = template.clone();
            record["reference"] = json!(format!("{number}{fraction}"));
            RawValue::from_string(record.to_string()).unwrap()
        }));
        let wait = Some(Duration::from_secs(30));
        let answer =
            client.file_records("control-result", &records, BatchMode::SkipBad, wait).await;
        Vec::from_iter(answer.unwrap().results.iter().map(|it| it.outcome == "filed"))
    };
    let (plain, float) = tokio::join!(file(""), file(".0"));
    for (index, number) in (100..110).enumerate() {
        let has_plain = !filed(network, &number.to_string()).await.is_empty();
        let has_float = !filed(network, &format!("{number}.0")).await.is_empty();
        assert_ne!(has_plain, has_float, "{number}");
        assert_eq!((plain[index], float[index]), (has_plain, has_float), "{number}");
    }

    // A correction that names its version may remove the ending, but never add it.
    let correct = async |reference: &str, follows: u32| {
        let mut record = template.clone();
        record["reference"] = json!(reference);
        let records = [RawValue::from_string(record.to_string()).unwrap()];
        let options = FilingOptions::new(BatchMode::SkipBad, vec![Some(follows)]);
        let wait = Some(Duration::from_secs(30));
        client.file_records_with("control-result", &records, &options, wait).await.unwrap()
    };
    assert_eq!(correct("13", 1).await[0].filing.outcome, "filed");
    let addition = correct("13.0", 2).await;
    assert!(format!("{addition:?}").contains("same number as the reference 13,"), "{addition:?}");
    assert_eq!(filed(network, "13").await[0].0, 2);
    assert!(filed(network, "13.0").await.is_empty());
}
