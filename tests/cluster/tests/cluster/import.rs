//! Importing lists by the command line.

use std::{
    fmt::Write,
    path::{Path, PathBuf},
    process::{Output, Stdio},
};

use precinto_client::{
    Consistency,
    types::{ListFilter, RecordFilter},
};
use precinto_cluster_tests::{NODES, Network, PATIENCE, audit, eventually, in_days};
use precinto_protocol::aeo::Date;

use crate::commands::run;

const HEADER: &str =
    "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish\n";
/// Invalid rows: an impossible date, an unknown type, and a missing field.
const BAD: &str = "uy-rut,214033020011,UY-3,AEOC,importer,2026-02-30,2028-12-31,yes,yes\n\
                   uy-rut,214033020011,UY-4,AEOX,importer,2026-01-01,2028-12-31,yes,yes\n\
                   uy-rut,214033020011,UY-5,AEOC,importer,2026-01-01,2028-12-31,yes\n";

/// Rows of a long list: many requests' worth, so that an import can be killed amid its work.
const MANY: usize = 10_000;

fn good(last_day: Date) -> String {
    format!("uy-rut,214033020011,UY-1,AEOC,importer,2026-01-01,{last_day},yes,yes\n")
}

fn also_good(last_day: Date) -> String {
    format!("uy-rut,214055320018,UY-2,AEOC+AEOS,importer+exporter,2026-01-01,{last_day},yes,no\n")
}

fn import(network: &Network, file: &Path, options: &[&str]) -> Output {
    run(network, &[&["aeo", "import", file.to_str().unwrap()], options].concat())
}

fn export(network: &Network, file: &Path, format: &str) {
    let file = file.to_str().unwrap();
    let done = run(network, &["aeo", "export", "--format", format, "--output", file]);
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
}

/// Runs an import that must succeed, and returns its output.
fn imported(network: &Network, file: &Path, options: &[&str]) -> String {
    let output = import(network, file, options);
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    text
}

/// A list of operators with DUNS numbers.
fn list(network: &Network, rows: usize) -> PathBuf {
    let mut text = HEADER.to_owned();
    for row in 1..=rows {
        writeln!(text, "duns,{row:09},UY-{row},AEOS,exporter,2026-01-01,,yes,no").unwrap();
    }
    let file = network.root().join("many.csv");
    std::fs::write(&file, text).unwrap();
    file
}

/// Transactions committed so far.
async fn granted(network: &Network) -> u64 {
    let client = network.client(1);
    let mut from = 1;
    let mut committed = 0;
    loop {
        let page = client.blocks(Some(from), Some(100)).await.unwrap().blocks;
        let Some(last) = page.last() else { return committed };
        from = last.height + 1;
        committed += page.iter().map(|block| u64::from(block.committed)).sum::<u64>();
    }
}

#[tokio::test]
async fn a_list_with_bad_rows_is_imported_only_without_them() {
    let network = Network::start_voters().await;
    let file = network.root().join("list.csv");
    let last_day = in_days(700);
    std::fs::write(&file, [HEADER, &good(last_day), BAD, &also_good(last_day)].concat()).unwrap();
    let all = network.root().join("errors.csv");

    let refused = import(&network, &file, &["--errors", all.to_str().unwrap()]);
    let errors = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(1), "{errors}");
    for (line, reason) in [(3, "2026-02-30"), (4, "AEOX"), (5, "the row has 8 cells")] {
        let place = format!("list.csv:{line}: ");
        let reported = errors.lines().find(|text| text.contains(&place));
        let reported = reported.unwrap_or_else(|| panic!("line {line} in {errors}"));
        assert!(reported.contains(reason), "{reported}");
    }
    assert!(
        errors.contains("nothing was imported: 3 of 5 rows are invalid [bad-rows]"),
        "{errors}"
    );
    assert_eq!(std::fs::read_to_string(&all).unwrap().lines().count(), 1 + 3);
    assert_eq!(granted(&network).await, 0);

    let text = imported(&network, &file, &["--skip-bad"]);
    assert!(text.contains("Imported 2 of 2 rows"), "{text}");
    assert_eq!(granted(&network).await, 2);

    // Repeating the import changes nothing.
    let text = imported(&network, &file, &["--skip-bad"]);
    assert!(text.contains("2 rows: 0 new, 0 to amend, 2 unchanged, 0 in conflict"), "{text}");
    assert_eq!(granted(&network).await, 2);
    let client = network.client(1);
    let unpublished = client.aeo_find("uy-rut", "214055320018", Consistency::Local).await.unwrap();
    let authorization = &unpublished.authorizations().next().unwrap().authorization;
    assert_eq!(authorization.terms.identifier, None);

    a_spreadsheet_is_understood_and_its_names_are_kept(&network).await;
    a_new_tax_number_and_an_old_list_leave_no_suspended_firm_valid(&network).await;
}

async fn a_new_tax_number_and_an_old_list_leave_no_suspended_firm_valid(network: &Network) {
    let file = network.root().join("national.csv");
    let write = |merged: &str, mistyped: &str, status: &str| {
        let terms = "AEOS,exporter,2025-01-01,,yes,no";
        let text = format!(
            "{},status,name\nuy-rut,{merged},T-1,{terms},{status},Olimar SA\n\
             duns,{mistyped},M-1,{terms},{status},Molino SA\nuy-rut,217713720015,L-1,{terms},valid,Daymán SA\n",
            HEADER.trim_end()
        );
        std::fs::write(&file, text).unwrap();
    };
    let command = |line: &str| {
        let done = run(network, &Vec::from_iter(line.split(' ')));
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
    };
    let client = network.client(1);
    let standing = async |number: &str| {
        client
            .aeo_number("uy-dna", number, Consistency::Local)
            .await
            .unwrap()
            .authorization
            .standing
    };
    write("217712650013", "250000001", "valid");
    imported(network, &file, &[]);
    command("aeo suspend L-1 --reason security");

    write("217713180010", "250000002", "suspended");
    let refused = import(network, &file, &["--statuses", "criteria"]);
    let errors = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(1), "{errors}");
    for part in [
        "T-1 is recorded for uy-rut 217712650013, but the row has uy-rut 217713180010",
        "stays eligible",
        "--keep-suspended=L-1",
    ] {
        assert!(errors.contains(part), "{errors}");
    }
    for number in ["T-1", "M-1", "L-1"] {
        assert_eq!(standing(number).await, "suspended", "{number}");
    }

    command("aeo alias declare uy-rut 217712650013 uy-rut 217713180010 --mode sender");
    command("aeo annul M-1 --reason correction");
    let pending = run(network, &["aeo", "pending", "--json"]).stdout;
    let pending: serde_json::Value = serde_json::from_slice(&pending).unwrap();
    let proposal = pending["pending"][0]["proposal"].as_str().unwrap();
    command(&format!("--account supervisor aeo approve M-1 --proposal {proposal}"));
    let options = ["--statuses", "criteria", "--keep-suspended", "L-1", "--report-missing"];
    let shown = imported(network, &file, &options);
    assert!(shown.contains("M-1: applies to its successor M-1-R1"), "{shown}");
    assert_eq!(standing("M-1-R1").await, "suspended");
    assert_eq!(details(network, "T-1").await.1["identifiers"][1]["value"], "217713180010");

    let before = granted(network).await;
    let shown = imported(network, &file, &options);
    assert!(!shown.contains("M-1") && !shown.contains("T-1"), "{shown}");
    assert_eq!(granted(network).await, before);
    assert_eq!(standing("L-1").await, "suspended");
}

/// Returns the version and the document of the `aeo` record of an authorization.
async fn details(network: &Network, number: &str) -> (u32, serde_json::Value) {
    let filter = RecordFilter { reference: Some(number.into()), ..RecordFilter::default() };
    let found = network.client(1).find_records("aeo", &filter, None, None).await.unwrap();
    let [kept] = &found.records[..] else { panic!("{found:?}") };
    (kept.version, serde_json::from_str(kept.record.as_ref().unwrap().get()).unwrap())
}

async fn a_spreadsheet_is_understood_and_its_names_are_kept(network: &Network) {
    let file = network.root().join("sheet.csv");
    let text = "Authorized operators\n\n\
        Razón social;Scheme;Identifier;DV;Number;Types;Roles;Valid from;Valid until;Consent;Publish;City;Country\n\
        Cobre Austral SA;CL-RUT;60.805.000;0;CL AEOF/7;aeof;Importer, Exporter;01/02/2025;;TRUE;Yes;Talca;CL\n\
        Fletes Norte SA;mx-rfc;SAT970701NN4;;-7;AEOS;Carrier;01/02/2025;;yes;yes;;\n";
    std::fs::write(&file, text).unwrap();
    let refused = import(network, &file, &["--days", "day-first"]);
    let errors = String::from_utf8(refused.stderr).unwrap();
    assert!(
        errors.contains("sheet.csv:5: ") && errors.contains("--accept-irregular-rfc"),
        "{errors}"
    );

    let run_with = |more: &[&str]| {
        imported(
            network,
            &file,
            &[&["--days", "day-first", "--accept-irregular-rfc"], more].concat(),
        )
    };
    let shown = run_with(&["--dry-run"]);
    let row = "sheet.csv:4: CL-AEOF-7: new: cl-rut 608050000 \"Cobre Austral SA\", AEOC+AEOS, importer+exporter, \
               from 2025-02-01 without an end, consent yes, publish yes, valid";
    assert!(shown.contains(row) && shown.contains("days are UTC"), "{shown}");
    let report: serde_json::Value =
        serde_json::from_str(&run_with(&["--dry-run", "--json"])).unwrap();
    assert_eq!(report["new"][1]["understood"]["identifier"], "mx-rfc SAT970701NN4", "{report}");

    let shown = run_with(&[]);
    assert!(shown.contains("names: 2 new, 0 to amend, 0 unchanged; 2 filed"), "{shown}");
    let shown = run(network, &["aeo", "show", "mx-rfc", "SAT970701NN4"]).stdout;
    assert!(String::from_utf8(shown).unwrap().contains("Fletes Norte SA"));
    let shown = run_with(&[]);
    assert!(shown.contains("names: 0 new, 0 to amend, 2 unchanged; 0 filed"), "{shown}");

    // Another legal name changes nothing else in the record.
    let renamed = text.replace("Cobre Austral SA", "Cobre Austral SpA").replace("Talca;CL", ";");
    std::fs::write(&file, renamed).unwrap();
    run_with(&["--no-amend"]);
    assert_eq!(details(network, "CL-AEOF-7").await.0, 1);
    run_with(&[]);
    let (version, record) = details(network, "CL-AEOF-7").await;
    assert_eq!((version, record["names"][0]["name"].as_str()), (2, Some("Cobre Austral SpA")));
    assert_eq!(record["addresses"][0]["city"], "Talca");

    // The export has a guarded number and an irregular RFC, and needs no option.
    export(network, &file, "csv");
    let shown = imported(network, &file, &[]);
    assert!(shown.contains("4 rows: 0 new, 0 to amend, 4 unchanged"), "{shown}");
}

#[tokio::test]
async fn only_the_difference_to_the_ledger_is_written() {
    let network = Network::start_voters().await;
    let file = network.root().join("list.csv");
    let last_day = in_days(700);
    std::fs::write(&file, [HEADER, &good(last_day), &also_good(last_day)].concat()).unwrap();
    imported(&network, &file, &[]);

    // Importing an export changes nothing.
    for format in ["csv", "jsonl", "xlsx"] {
        let exported = network.root().join(format!("export.{format}"));
        export(&network, &exported, format);
        let text = imported(&network, &exported, &["--report-missing"]);
        assert!(text.contains("2 rows: 0 new, 0 to amend, 2 unchanged, 0 in conflict"), "{text}");
    }

    // The list changes a validity, reuses a number for another operator, adds one row, and omits
    // one.
    let later_day = in_days(1_400);
    let longer = good(later_day);
    let taken = "duns,150483782,UY-2,AEOS,exporter,2026-01-01,,no,no\n";
    let new = "duns,150483782,UY-9,AEOS,exporter,2026-01-01,,no,no\n";
    std::fs::write(&file, [HEADER, &longer, taken, new].concat()).unwrap();
    let compared = import(&network, &file, &["--diff", "--report-missing", "--json"]);
    let report: serde_json::Value = serde_json::from_slice(&compared.stdout).unwrap();
    assert_eq!(report["to_amend"][0]["changes"][0]["field"], "valid_until", "{report}");
    assert_eq!(report["conflicts"][0]["line"], 3, "{report}");
    assert_eq!(report["new"][0]["number"], "UY-9", "{report}");
    assert_eq!((granted(&network).await, compared.status.code()), (2, Some(1)));

    let kept = import(&network, &file, &["--no-amend"]);
    assert_eq!((granted(&network).await, kept.status.code()), (3, Some(1)));
    import(&network, &file, &[]);
    let client = network.client(1);
    let amended = client.aeo_number("uy-dna", "UY-1", Consistency::Local).await.unwrap();
    let terms = amended.authorization.authorization.terms;
    assert_eq!(terms.valid_until, Some(later_day.to_string()));
    assert!(terms.identifier.is_some(), "it stays published");

    std::fs::write(&file, [HEADER, new].concat()).unwrap();
    let text = imported(&network, &file, &["--report-missing"]);
    assert!(text.contains("UY-1: on the ledger, but not in the file"), "{text}");
    assert_eq!(granted(&network).await, 4, "two grants, a new one and an amendment");
}

#[tokio::test]
async fn an_import_that_was_killed_is_started_again_and_nothing_is_lost_or_doubled() {
    let network = Network::start().await;
    let file = list(&network, MANY);
    let mut first = network.program().command(["--at", "uy-dna", "--dir"]);
    first.arg(network.directory()).args(["aeo", "import"]).arg(&file);
    let mut first = first.stdout(Stdio::null()).spawn().unwrap();
    eventually("the first rows are granted", PATIENCE, async || {
        (granted(&network).await > 0).then_some(())
    })
    .await;
    first.kill().unwrap();
    first.wait().unwrap();
    assert!(granted(&network).await < MANY as u64, "it was killed after its work");

    imported(&network, &file, &[]);
    audit::assert_agreement(&network, &NODES).await;
    // Every row is granted exactly once, including the rows in flight when the import was killed.
    assert_eq!(granted(&network).await, MANY as u64);
    let filter = ListFilter { member: Some("uy-dna".into()), ..ListFilter::default() };
    let page = network.client(2).aeo_list(&filter, None, Some(100)).await.unwrap();
    assert_eq!((page.authorizations.len(), page.next.is_some()), (100, true));
    // The export has only lookup tags, and importing it still changes nothing.
    let exported = network.root().join("export.csv");
    export(&network, &exported, "csv");
    for list in [file, exported] {
        let text = imported(&network, &list, &[]);
        assert!(text.contains(&format!("0 new, 0 to amend, {MANY} unchanged")), "{text}");
    }
}
