//! Previews of imports.

use std::{convert::Infallible, time::Duration};

use axum::{
    body::{Body, Bytes},
    http::{Method, header},
};
use base64ct::{Base64, Encoding};
use precinto_api::{
    ImportJob,
    limits::{MAX_BODY_BYTES, MAX_MAPPING_BYTES, MAX_PREVIEW_ROWS, MAX_PREVIEWS},
};
use precinto_decoder::{Decoder, Entry, serve};
use precinto_protocol::{
    aeo::{
        Action, StandingAuthorization,
        query::{AsOf, FindAnswer, FoundOperator, PendingPage},
    },
    hash::sha256,
};
use serde_json::{Value, json};
use tokio::{sync::mpsc, time::timeout};
use tower::ServiceExt;

use crate::{
    aeo_changes, aeo_queries,
    audit::trail,
    fake::{DUPLICATE, QUEUE_FULL, TIME_MS},
    support::{ADMIN, AUDITOR, Answer, Api, OFFICER, SUPERVISOR, api, request},
};

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");
const MESSAGE: &str = include_str!("../../../import/tests/meaning/message.xml");
const RESULTS: &str = "reference;kind;controlled;direction;transport_mode;hs_edition;selection/reason;\
                       controls/0;result;author/method;lines/0/line;lines/0/hs;lines/0/net_mass\n";
const LIST: &str = "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish";

pub(crate) static DECODER: Decoder =
    Decoder::new(&["--ignored", "--exact", "imports::decoder_process"], 8);

#[test]
#[ignore = "the entry point of the other tests' child processes"]
fn decoder_process() {
    serve(&[Entry::of::<ImportJob>()]);
}

fn form(file: &str) -> Value {
    json!({ "file": Base64::encode_string(file.as_bytes()) })
}

async fn preview(api: &Api, kind: &str, form: Value) -> Answer {
    api.post(&format!("/v1/imports/{kind}"), form).await
}

fn result(reference: &str, line: u32, hs: &str, mass: &str) -> String {
    format!(
        "{reference};control;2026-03-14T09:30:00Z;import;1;2022;random;10;A2;documents;{line};{hs};{mass}\n"
    )
}

/// Returns the preview of one authorization, with one further column.
async fn listed(api: &Api, number: &str, until: &str, (heading, cell): (&str, &str)) -> Value {
    let row = format!("uy-rut,21 403302 0011,{number},AEOC,importer,2026-01-01,{until},yes,no");
    let file = format!("{LIST},{heading}\n{row},{cell}\n");
    let answer = preview(api, "authorizations", form(&file)).await.json();
    assert_eq!(answer["total_rows"], 1, "{answer}");
    answer["rows"][0].clone()
}

#[tokio::test]
async fn every_bad_record_is_marked_and_the_others_can_be_filed() {
    let api = api();
    let rows = [
        result("SECRET-1", 1, "100630", "310"),
        result("SECRET-1", 2, "640399", "12"),
        result("B", 1, "100630", "5"),
        result("C", 1, "100630", "24.000"),
        result("B", 2, "100630", "5"),
        result("D", 1, "100630", "5").replace("2026-03-14", "2999-03-14"),
    ];
    let file = format!("{RESULTS}{}", rows.concat());
    let answer = preview(&api, "control-result", form(&file)).await.json();
    assert_eq!(
        (&answer["total_rows"], &answer["heading_line"]),
        (&json!(6), &json!(1)),
        "{answer}"
    );
    assert_eq!(answer["columns"][0]["samples"], json!(["SECRET-1", "B", "C"]));
    let rows = answer["rows"].as_array().unwrap();
    let lines: Vec<_> = rows.iter().map(|it| &it["lines"]).collect();
    assert_eq!(json!(lines), json!([[2, 3], [4], [5], [6], [7]]));
    for bad in &rows[1..] {
        assert!(bad["errors"][0].is_object() && bad["document"].is_null(), "{bad}");
    }
    let error = &rows[2]["errors"][0];
    assert_eq!(
        json!([error["code"], error["field"], error["value"]]),
        json!(["ambiguous-number", "lines/0/net_mass", "24.000"])
    );
    assert_eq!(
        error["remedy"],
        json!({ "option": "decimal", "values": ["point", "comma"], "all": false })
    );
    let faults = rows[4]["errors"].as_array().unwrap();
    assert!(faults.iter().all(|it| it["line"] == 7 && it["code"].is_string()), "{faults:?}");
    assert!(faults.iter().any(|it| it["value"] == "2999-03-14T09:30:00Z"), "{faults:?}");

    let line = &trail(&api, "reads", "account=olga", 1).await[0];
    assert_eq!(line["asked"], json!({ "kind": "control-result", "bytes": file.len() }));
    assert_eq!(api.get("/v1/records/control-result").await.json()["records"], json!([]));
    let records = json!({ "records": [rows[0]["document"]] });
    let filed = api.post("/v1/records/control-result?complete=true", records).await.json();
    assert_eq!(filed["good"], 1, "{filed}");
    assert_eq!(rows[0]["document"]["lines"][1]["hs"], "640399");
}

#[tokio::test]
async fn a_reader_converts_a_sheet_to_declarations() {
    let api = api();
    let file = "Reference,Date,HS code,Lane\nA,2026-03-14,100630,red\nA,2026-03-14,640399,red\nB,2026-03-14,80390,red\n";
    let mut form = form(file);
    form["defaults"] = json!({ "direction": "import", "hs_edition": "2022" });
    let answer = preview(&api, "declarations", form.clone()).await.json();
    assert_eq!((&answer["missing"], &answer["rows"]), (&json!(["transport_mode"]), &json!([])));
    preview(&api, "control-result", form.clone()).await.problem(400, "invalid-field");

    form["defaults"]["transport_mode"] = json!("1");
    form["mapping"] = json!({ "zone": "UTC" });
    let send = |token| {
        api.post_bytes(
            token,
            "/v1/imports/declarations",
            "application/json",
            form.to_string().into_bytes(),
        )
    };
    send(ADMIN).await.problem(403, "role-required");
    let answer = send(AUDITOR).await.json();
    let good = &answer["rows"][0];
    let bad = &answer["rows"][1];
    assert_eq!((&good["lines"], &answer["unread"]), (&json!([2, 3]), &json!(["Lane"])), "{answer}");
    assert_eq!(good["document"]["lines"][1], json!({ "line": 2, "hs": "640399" }));
    assert_eq!(
        (&bad["errors"][0]["line"], &bad["errors"][0]["field"]),
        (&json!(4), &json!("HS code"))
    );
    assert_eq!((&bad["document"], &bad["reference"]), (&Value::Null, &json!("B")));
}

#[tokio::test]
async fn a_preview_reports_its_amounts_and_a_draft_asks_for_their_units() {
    let api = api();
    let headings = RESULTS.replace("lines/0/net_mass", "Net weight");
    let mut form = form(&format!("In tonnes\n\n{headings}{}", result("A-1", 1, "100630", "412")));
    form["draft"] = true.into();
    form["mapping"] = json!({ "zone": "UTC", "fields": { "lines/0/net_mass": "Net weight" } });
    let answer = preview(&api, "control-result", form.clone()).await.json();
    let read_as = json!({ "amount": "412", "unit": "KGM" });
    let detail = "Net weight: 412 is read as 412 kg; the largest is 412 kg";
    let amounts = json!([{
        "column": "Net weight", "written": "412", "read_as": read_as, "largest": [read_as], "detail": detail,
    }]);
    assert_eq!(answer["amounts"], amounts, "{answer}");
    assert!(answer["notices"].to_string().contains("unstated-units"), "{answer}");
    let choice = |scale: i8, unit: &str| json!({ "scale": scale, "unit": unit, "power": 0 });
    let questions = json!([{
        "field": "lines/0/net_mass", "column": "Net weight", "titles": ["In tonnes"], "sample": "412",
        "required": true, "choices": [choice(0, "KGM"), choice(3, "TNE"), choice(-3, "GRM")],
    }]);
    assert_eq!([&answer["unit_questions"], &answer["draft"]["unit_questions"]], [&questions; 2]);

    form["mapping"] = answer["draft"]["mapping"].clone();
    form["mapping"]["draft"] = false.into();
    let refused = preview(&api, "control-result", form.clone()).await.json();
    assert_eq!(refused["rows"][0]["errors"][0]["code"], "unknown-unit", "{refused}");
    form["mapping"]["fields"]["lines/0/net_mass"]["scale"] = 3.into();
    let saved = json!({ "name": "Tonnes", "mapping": form["mapping"] });
    let saved = api.post("/v1/mappings/control-result", saved).await.json();
    assert_eq!(saved["mappings"][0]["mapping"], form["mapping"], "{saved}");
    let answer = preview(&api, "control-result", form).await.json();
    assert_eq!(answer["rows"][0]["document"]["lines"][0]["net_mass"], "412000", "{answer}");
}

#[tokio::test]
async fn rows_on_one_line_are_told_apart() {
    let object = |reference| {
        let row = result(reference, 1, "100630", "5");
        RESULTS.trim().split(';').zip(row.trim().split(';')).collect::<Value>()
    };
    let file = json!(["A", "B", "A"].map(object)).to_string();
    let answer = preview(&api(), "control-result", form(&file)).await.json();
    let rows = answer["rows"].as_array().unwrap().iter();
    let rows: Value = rows.map(|it| json!([it["position"], it["errors"][0]["position"]])).collect();
    assert_eq!(rows, json!([[1, 1], [2, null], [3, 3]]), "{answer}");
}

#[tokio::test]
async fn columns_that_do_not_fit_come_with_samples_and_can_be_mapped() {
    let api = api();
    let file = RESULTS.replace("reference", "Acta") + &result("A-1", 1, "100630", "24.000");
    let answer = preview(&api, "control-result", form(&file)).await.json();
    assert_eq!((&answer["problem"]["code"], &answer["rows"]), (&json!("bad-columns"), &json!([])));
    assert_eq!(answer["columns"][0], json!({ "heading": "Acta", "samples": ["A-1"] }));
    let fields = answer["fields"].as_array().unwrap();
    assert!(fields.contains(&json!({ "name": "reference", "required": true })));
    assert!(fields.contains(&json!({ "name": "kind", "required": true, "column": "kind" })));

    let mut mapped = form(&file);
    mapped["mapping"] = json!({ "decimal": "comma", "fields": { "reference": "Acta" } });
    let answer = preview(&api, "control-result", mapped).await.json();
    let document = &answer["rows"][0]["document"];
    assert_eq!(document["reference"], "A-1", "{answer}");
    assert_eq!(document["lines"][0]["net_mass"], "24000");
}

#[tokio::test]
async fn authorizations_are_compared_with_the_ledger() {
    let api = api();
    aeo_changes::record(&api, &[]);
    api.node.answer("number", &None::<StandingAuthorization>);
    let padded = aeo_queries::authorization("UY-007", "2028-12-31");
    let found = FoundOperator {
        operator: padded.authorization.operator,
        via: Vec::new(),
        authorizations: vec![padded],
    };
    api.node.answer(
        "find",
        &FindAnswer { as_of: AsOf { effective_ms: 0, recorded_ms: 0 }, operators: vec![found] },
    );
    let twin = listed(&api, "UY-7", "2028-12-31", ("status", "valid")).await;
    assert!(twin["errors"][0]["reason"].as_str().unwrap().contains("UY-007"), "{twin}");
    assert_eq!(twin["errors"][0]["cause"], "similar-number");
    let new = listed(&api, "UY-1", "2028-12-31", ("status", "valid")).await;
    assert_eq!(new["verdict"], "new", "{new}");
    assert_eq!(new["understood"]["identifier"], "uy-rut 214033020011");
    let batch = json!({ "rows": [new["request"]] });
    assert_eq!(api.post("/v1/aeo/authorizations/batch", batch).await.json()["accepted"], 1);

    aeo_changes::record(&api, &[]);
    let same = listed(&api, "UY-1", "2028-12-31", ("status", "valid")).await;
    assert_eq!((&same["verdict"], same.get("request")), (&json!("unchanged"), None));
    let longer = listed(&api, "UY-1", "2030-12-31", ("status", "valid")).await;
    assert_eq!(
        (&longer["verdict"], &longer["request"]["action"]),
        (&json!("amend"), &json!("amend"))
    );
    assert_eq!(longer["change"], r#"valid_until: "2028-12-31" to "2030-12-31""#);
    assert_eq!(
        longer["differences"],
        json!([{ "field": "valid_until", "from": "2028-12-31", "to": "2030-12-31" }])
    );
    let suspended = listed(&api, "UY-1", "2030-12-31", ("status", "suspended")).await;
    assert_eq!((&suspended["verdict"], suspended.get("request")), (&json!("conflict"), None));
    assert_eq!(suspended["errors"][0]["field"], "status");

    aeo_changes::record(&api, &[(Action::Amend, 2)]);
    let outdated = listed(&api, "UY-1", "2028-12-31", ("status", "valid")).await;
    assert_eq!((&outdated["verdict"], outdated.get("request")), (&json!("conflict"), None));
    assert_eq!(outdated["errors"][0]["cause"], "earlier-terms");
    let newer = listed(&api, "UY-1", "2033-12-31", ("status", "valid")).await;
    assert_eq!(newer["request"]["follows"], 2);
}

#[tokio::test]
async fn a_list_that_lacks_columns_still_shows_its_status_column() {
    let form = form("identifier,Estado\n214033020011,vigente\n");
    let answer = preview(&api(), "authorizations", form).await.json();
    let status = answer["fields"].as_array().unwrap().iter().find(|it| it["name"] == "status");
    assert_eq!(answer["problem"]["code"], "bad-columns");
    assert_eq!(status.unwrap()["column"], "Estado");
}

#[tokio::test]
async fn a_status_that_differs_becomes_a_guarded_request() {
    let api = api();
    api.node.answer("pending", &PendingPage { items: Vec::new(), next: Vec::new() });
    let row_of = async |until: &str, status: &str| {
        let row =
            format!("uy-rut,214033020011,UY-1,AEOC,importer,2026-01-01,{until},yes,no,{status}");
        let mut form = form(&format!("{LIST},status\n{row}\n"));
        form["statuses"] = json!("criteria");
        form["reinstate"] = json!(["UY-1"]);
        preview(&api, "authorizations", form).await.json()["rows"][0].clone()
    };
    aeo_changes::record(&api, &[]);
    let suspended = row_of("2028-12-31", "suspended").await;
    assert_eq!((&suspended["verdict"], suspended.get("request")), (&json!("status"), None));
    let request = json!({ "action": "suspend", "number": "UY-1", "class": "criteria", "reference": "from-list", "follows": 1 });
    assert_eq!(suspended["status_change"]["request"], request);
    let batch = json!({ "rows": [request] });
    assert_eq!(api.post("/v1/aeo/authorizations/batch", batch).await.json()["accepted"], 1);

    aeo_changes::record(&api, &[(Action::Suspend, TIME_MS)]);
    let renewed = row_of("2030-12-31", "valid").await;
    let first = &renewed["request"];
    let change = &renewed["status_change"];
    assert_eq!(
        json!([renewed["verdict"], first["follows"], change["code"], change["request"]["follows"]]),
        json!(["amend", 2, "reinstate", 3])
    );
    assert!(change["undoes"].is_string(), "{change}");
    let mut wrong = form("a");
    wrong["statuses"] = json!("because");
    preview(&api, "authorizations", wrong).await.problem(400, "invalid-field");
}

/// Gives the node an empty ledger.
fn without_authorizations(api: &Api) {
    api.node.answer("number", &None::<StandingAuthorization>);
    let as_of = AsOf { effective_ms: 0, recorded_ms: 0 };
    api.node.answer("find", &FindAnswer { as_of, operators: Vec::new() });
}

#[tokio::test]
async fn a_message_is_previewed_like_a_table() {
    let api = api();
    without_authorizations(&api);
    let answer = preview(&api, "authorizations", form(MESSAGE)).await.json();
    let row = &answer["rows"][0];
    assert_eq!(
        json!([
            answer["format"],
            row["verdict"],
            row["request"]["number"],
            row["request"]["consent"]
        ]),
        json!(["XML", "new", "WM-1", false])
    );
    assert_eq!(row["document"]["addresses"][0]["city"], "Paysandú");
    let consent = json!({ "name": "consent", "required": false });
    assert!(answer["fields"].as_array().unwrap().contains(&consent), "{answer}");
    preview(&api, "control-result", form(MESSAGE)).await.problem(422, "bad-file");
}

#[tokio::test]
async fn common_errors_and_notices_have_codes_and_name_no_flag() {
    let api = api();
    without_authorizations(&api);
    let good = "uy-rut,214033020011,UY-1,AEOC,importer,2026-01-01,,yes,no\n";
    for (from, to, code, field, value) in [
        ("0011", "0012", "check-digit", "identifier", "214033020012"),
        ("2026-01-01", "2026-02-30", "bad-date", "valid_from", "2026-02-30"),
        ("2026-01-01", "04/05/2026", "ambiguous-date", "valid_from", "04/05/2026"),
        ("yes", "", "missing", "consent", ""),
        ("AEOC", "AEOX", "unknown-value", "types", "AEOX"),
        ("AEOC", "AEOS", "repeated-number", "number", "UY-1"),
    ] {
        let file = format!("{LIST}\n{good}{}", good.replace(from, to));
        let answer = preview(&api, "authorizations", form(&file)).await.json();
        let error = &answer["rows"][1]["errors"][0];
        assert_eq!(
            json!([error["code"], error["field"], error["value"]]),
            json!([code, field, value])
        );
        assert!(!answer.to_string().contains("--"), "{answer}");
    }
    let file = format!("{LIST}\n{}", good.replace("2026-01-01,", "04/05/2026,31/12/2028"));
    let notice = &preview(&api, "authorizations", form(&file)).await.json()["notices"][0];
    assert_eq!(
        json!([notice["cause"], notice["value"], notice["line"]]),
        json!(["day-first", "04/05/2026", 2])
    );
    let unfit = preview(&api, "declarations", form("a,b\n1,2\n")).await.json();
    assert_eq!(unfit["problem"]["remedy"]["values"], unfit["missing"], "{unfit}");
}

#[tokio::test]
async fn any_account_gets_the_plan_of_rows_with_the_contracts_answer() {
    let api = api();
    without_authorizations(&api);
    let row = |number: &str| {
        json!({ "line": 2, "scheme": "uy-rut", "identifier": "21 403302 0011", "number": number, "types": ["AEOC"],
            "roles": ["importer"], "valid_from": "2026-01-01", "name": "Lanas" })
    };
    let plan = async |rows: Value| {
        api.post_as(AUDITOR, "/v1/aeo/authorizations/plan", json!({ "rows": rows })).await
    };
    let rows = &plan(json!([row("uy 1"), row(DUPLICATE)])).await.json()["rows"];
    assert_eq!(
        json!([rows[0]["request"]["number"], rows[0]["name_refusal"]["code"]]),
        json!(["UY-1", "role-required"])
    );
    let error = &rows[1]["errors"][0];
    assert_eq!(
        json!([error["code"], error["cause"], rows[1]["request"]]),
        json!(["number-taken", "rejected", null])
    );
    assert!(api.node.seen().calls.is_empty());
    plan(json!([row(QUEUE_FULL)])).await.problem(503, "queue-full");
    plan(json!([row("UY-1"), row("uy-1")])).await.problem(400, "invalid-field");
}

#[tokio::test]
async fn every_template_imports() {
    let api = api();
    without_authorizations(&api);
    for kind in ["authorizations", "control-result", "declarations"] {
        let template = api.get(&format!("/v1/imports/{kind}/template")).await.json();
        let line = |name: &str| {
            serde_json::from_value::<Vec<String>>(template[name].clone()).unwrap().join(",")
        };
        let file = format!("{}\n{}\n", line("headings"), line("example"));
        let answer = preview(&api, kind, form(&file)).await.json();
        let row = &answer["rows"][0];
        assert_eq!(
            json!([row["errors"], answer["unread"], answer["notices"]]),
            json!([[], [], null]),
            "{answer}"
        );
        assert!(row["document"].is_object(), "{answer}");
    }
    api.get("/v1/imports/table/template").await.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn any_account_reads_the_entries_of_a_list() {
    let api = api();
    let mut list = form("Consignor\tConsignee\nLanas, S.A.\tHilos\n");
    let answer = api.post_as(ADMIN, "/v1/imports/entries", list.clone()).await.json();
    assert_eq!((&answer["problem"]["code"], &answer["rows"]), (&json!("bad-columns"), &json!([])));
    assert_eq!(answer["columns"][1], json!({ "heading": "Consignee", "samples": ["Hilos"] }));
    let mut by_role = list.clone();
    by_role["role"] = json!("importer");
    let answer = api.post("/v1/imports/entries", by_role.clone()).await.json();
    let parties = json!([
        { "column": "Consignor", "role": "exporter", "chosen": false },
        { "column": "Consignee", "role": "importer", "chosen": true },
    ]);
    assert_eq!((&answer["parties"], &answer["rows"][0]["entry"]), (&parties, &json!("Hilos")));
    by_role["role"] = json!("pilot");
    api.post("/v1/imports/entries", by_role).await.problem(400, "invalid-field");
    list["column"] = json!("Consignor");
    let answer = api.post_as(AUDITOR, "/v1/imports/entries", list.clone()).await.json();
    let understood = json!({ "identifier": "Lanas, S.A." });
    let cells = ["Lanas, S.A.", "Hilos"];
    assert_eq!(
        answer["rows"],
        json!([{ "lines": [2], "errors": [], "entry": cells[0], "understood": understood, "cells": cells }])
    );
    assert_eq!(answer["fields"][0]["column"], "Consignor");
    assert_eq!(answer["role"], "exporter");
    preview(&api, "authorizations", list).await.problem(400, "invalid-field");
    preview(&api, "entries", form(&"21\n".repeat(10_001))).await.problem(413, "too-many-items");
}

#[tokio::test]
async fn a_changed_name_keeps_the_other_fields_of_the_record() {
    let api = api();
    let mut record: Value = serde_json::from_str(EXPORTER).unwrap();
    record["number"] = json!("UY-1");
    record["names"][0]["name"] = json!("Arrozal SA");
    aeo_changes::record(&api, &[]);
    let first =
        listed(&api, "UY-1", "2028-12-31", ("name,city,country", "Arrozal SA,Salto,UY")).await;
    assert_eq!(first["document"]["names"][0]["name"], "Arrozal SA", "{first}");
    let filed = api.post("/v1/records/aeo", json!({ "records": [record] })).await.json();
    assert_eq!(filed["good"], 1, "{filed}");
    let same = listed(&api, "UY-1", "2028-12-31", ("name", "Arrozal SA")).await;
    assert_eq!(same.get("document"), None);
    let other = listed(&api, "UY-1", "2028-12-31", ("name", "Molino SA")).await;
    record["names"][0]["name"] = json!("Molino SA");
    assert_eq!(other["document"], record);
}

#[tokio::test]
async fn a_reference_table_has_its_digest_and_its_bad_rows() {
    let api = api();
    let file = "code\n100630\nrice 12\n";
    preview(&api, "table", form(file)).await.problem(400, "invalid-field");
    let mut table = form(file);
    table["table"] = json!({ "kind": "nomenclature", "name": "hs", "label": "2022" });
    let answer = api.post_as(SUPERVISOR, "/v1/imports/table", table).await.json();
    assert_eq!(answer["digest"], sha256(&[file.as_bytes()]).to_hex(), "{answer}");
    assert_eq!(answer["rows"][0]["understood"], json!({ "code": "100630" }));
    assert_eq!(answer["rows"][1]["errors"][0]["line"], 3);

    // A client that would drop the layout cannot publish a file that needs one.
    let mut tariff = form("HTS Number,Description\n0101.21.00,Horses\n");
    tariff["table"] = json!({ "kind": "nomenclature", "name": "hs", "label": "2022" });
    preview(&api, "table", tariff.clone()).await.problem(422, "bad-file");
    tariff["table"]["source"] = "USITC".into();
    let source =
        r#"USITC layout={"encoding":"UTF-8","separator":",","heading_row":1,"columns":[1]}"#;
    assert_eq!(preview(&api, "table", tariff).await.json()["source"], source);
}

#[tokio::test]
async fn wrong_roles_and_bad_files_are_refused() {
    let api = api();
    for (token, kind) in [(AUDITOR, "table"), (ADMIN, "aeo"), (SUPERVISOR, "authorizations")] {
        let path = format!("/v1/imports/{kind}");
        api.post_bytes(token, &path, "text/plain", Vec::new()).await.problem(403, "role-required");
    }
    preview(&api, "model", form("a")).await.problem(400, "invalid-parameter");
    preview(&api, "aeo", json!({ "file": "?" })).await.problem(400, "invalid-field");
    for file in ["", "%PDF-1.7\n\0\0", "PK\x03\x04\0\0", "{\"number\": ]"] {
        preview(&api, "authorizations", form(file)).await.problem(422, "bad-file");
    }
}

#[tokio::test]
async fn a_file_may_exceed_other_bodies_but_not_the_limit_of_rows() {
    let api = api();
    let file =
        format!("number,name\n{}", "UY-OEA-1,Arrozal\n".repeat(MAX_PREVIEW_ROWS as usize + 1));
    let form = form(&file);
    assert!(form["file"].as_str().unwrap().len() > MAX_BODY_BYTES);
    let refused = preview(&api, "authorizations", form).await;
    refused.problem(413, "too-many-items");
    assert!(refused.json()["hint"].as_str().unwrap().contains("precinto aeo import"));
}

#[tokio::test]
async fn a_small_upload_that_expands_is_refused_with_its_limit() {
    let api = api();
    // Each of the errors repeats the heading: 1 GB in all.
    let heading = "h".repeat(100_000);
    let row = "uy-rut,214033020011,UY-1,AEOC,importer,2026-01-01,,yes,no,x\n";
    let mut form = form(&format!("{LIST},{heading}\n{}", row.repeat(10_000)));
    form["mapping"] = json!({ "fields": { "name": { "column": heading, "codes": { "a": "b" } } } });
    let refused = preview(&api, "authorizations", form.clone()).await;
    refused.problem(413, "too-many-items");
    assert_eq!(refused.json()["detail"], "decoding the file needs more than 512 MiB of memory");

    form["mapping"] = json!({ "sheet": "s".repeat(MAX_MAPPING_BYTES) });
    let refused = preview(&api, "authorizations", form).await.json();
    assert!(refused["detail"].as_str().unwrap().contains("the mapping exceeds 1 MiB"), "{refused}");
}

#[tokio::test]
async fn a_further_preview_waits_for_a_slot() {
    let api = api();
    let (started, mut uploading) = mpsc::unbounded_channel();
    let mut uploads = Vec::new();
    for _ in 0..MAX_PREVIEWS {
        let started = started.clone();
        let endless = futures::stream::once(async move {
            started.send(()).unwrap();
            std::future::pending::<Result<Bytes, Infallible>>().await
        });
        let upload = request(Method::POST, "/v1/imports/aeo", OFFICER)
            .header(header::CONTENT_TYPE, "application/json");
        let upload = upload.body(Body::from_stream(endless)).unwrap();
        uploads.push(tokio::spawn(api.router.clone().oneshot(upload)));
        uploading.recv().await.unwrap();
    }
    let mut further = Box::pin(preview(&api, "aeo", form("")));
    assert!(timeout(Duration::from_millis(100), &mut further).await.is_err());
    uploads[0].abort();
    further.await.problem(422, "bad-file");
}
