//! Saved import mappings.

use axum::http::{Method, StatusCode};
use serde_json::{Value, json};

use crate::{
    audit::trail,
    support::{ADMIN, AUDITOR, Answer, Api, OFFICER, SUPERVISOR, api, restart},
};

/// Officers and supervisors import tables.
const PATH: &str = "/v1/mappings/table";
const DELETE: &str = "/v1/mappings/table/delete";
const NAME: &str = "海关 / Año 2026";

async fn save(api: &Api, token: &str, name: &str, follows: Option<u64>) -> Answer {
    let form = json!({ "name": name, "mapping": { "sheet": token }, "follows": follows });
    api.post_as(token, PATH, form).await
}

async fn list(api: &Api, path: &str) -> Value {
    api.call(Method::GET, OFFICER, path, None).await.json()["mappings"].clone()
}

#[tokio::test]
async fn a_mapping_is_stored_as_it_was_sent_for_those_who_may_import() {
    let api = api();
    let path = "/v1/mappings/authorizations";
    let mapping =
        json!({ "zone": "-03:00", "fields": { "number": "Nº", "scheme": { "value": "uy-rut" } } });
    let form = json!({ "name": format!(" {NAME} "), "mapping": mapping });
    api.post_as(AUDITOR, path, form.clone()).await.problem(403, "role-required");
    assert_eq!(api.post(path, form).await.status, StatusCode::OK);
    let api = restart(api);
    let saved = &list(&api, path).await[0];
    assert_eq!([&saved["name"], &saved["saved_by"]], [NAME, "olga"]);
    assert_eq!(saved["mapping"], mapping);
    assert_eq!(list(&api, PATH).await, json!([]));
    api.get(path).await.problem(403, "role-required");
    let delete = json!({ "name": NAME, "follows": 1 });
    api.post_as(AUDITOR, &format!("{path}/delete"), delete).await.problem(403, "role-required");
    api.get("/v1/mappings/..%2Fusers").await.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn roles_that_only_read_change_no_mapping() {
    let api = api();
    for path in ["/v1/mappings/declarations", "/v1/mappings/entries"] {
        let saved = api.post(path, json!({ "name": NAME, "mapping": {} })).await.json();
        for token in [AUDITOR, SUPERVISOR, ADMIN] {
            let form = json!({ "name": NAME, "mapping": {}, "follows": 1 });
            api.post_as(token, path, form).await.problem(403, "role-required");
            let form = json!({ "name": NAME, "follows": 1 });
            api.post_as(token, &format!("{path}/delete"), form).await.problem(403, "role-required");
        }
        assert_eq!(api.get(path).await.json(), saved);
    }
}

#[tokio::test]
async fn colleagues_do_not_overwrite_each_other() {
    let api = api();
    assert_eq!(save(&api, OFFICER, NAME, None).await.json()["mappings"][0]["version"], 1);
    assert!(save(&api, SUPERVISOR, NAME, None).await.problem(409, "not-newest").contains("olga"));
    assert_eq!(save(&api, SUPERVISOR, NAME, Some(1)).await.status, StatusCode::OK);
    save(&api, OFFICER, NAME, Some(1)).await.problem(409, "not-newest");
    api.post(DELETE, json!({ "name": NAME, "follows": 1 })).await.problem(409, "not-newest");
    assert_eq!(list(&api, PATH).await[0]["mapping"]["sheet"], SUPERVISOR);

    let deleted = api.post(DELETE, json!({ "name": NAME, "follows": 2 })).await;
    assert_eq!(deleted.json(), json!({ "mappings": [] }));
    save(&api, SUPERVISOR, NAME, Some(2)).await.problem(409, "not-newest");
    // The name can be reused, but gets a new version number, because a colleague may still hold the
    // old one.
    assert_eq!(save(&api, OFFICER, NAME, None).await.json()["mappings"][0]["version"], 3);

    let lines = trail(&api, "accounts", "account=olga", 3).await;
    let lines: Vec<_> = lines.iter().map(|it| [&it["route"], &it["asked"]]).collect();
    let other = &trail(&api, "accounts", "", 4).await[1];
    let replaces = json!({ "version": 2, "saved_by": "susi" });
    let expected = json!([
        ["POST /v1/mappings/{kind}", { "kind": "table", "version": 1 }],
        ["POST /v1/mappings/{kind}/delete", { "kind": "table", "replaces": replaces }],
        ["POST /v1/mappings/{kind}", { "kind": "table", "version": 3 }],
    ]);
    assert_eq!(json!(lines), expected);
    let replaces = json!({ "version": 1, "saved_by": "olga" });
    assert_eq!(other["asked"], json!({ "kind": "table", "version": 2, "replaces": replaces }));
}

#[tokio::test]
async fn invalid_and_excess_mappings_are_refused() {
    let api = api();
    for mapping in [
        json!([]),
        json!({ "sheat": "A" }),
        json!({ "fields": { "number": { "colum": "A" } } }),
        json!({ "separator": ";;" }),
        json!({ "zone": "Mars/Olympus" }),
        json!({ "sheet": "x".repeat(64 * 1024) }),
    ] {
        let answer = api.post(PATH, json!({ "name": "A", "mapping": mapping })).await;
        assert!(answer.problem(400, "invalid-field").starts_with("mapping: "));
    }
    for name in [" ", "two\nlines", &"海".repeat(81)] {
        save(&api, OFFICER, name, None).await.problem(400, "invalid-field");
    }
    for length in 31..=80 {
        assert_eq!(save(&api, OFFICER, &"海".repeat(length), None).await.status, StatusCode::OK);
    }
    save(&api, OFFICER, "A", None).await.problem(413, "too-many-items");
    assert_eq!(save(&api, OFFICER, &"海".repeat(31), Some(1)).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_persons_request_finds_a_name_in_the_keys_of_a_mapping() {
    let api = api();
    let mapping = json!({ "fields": { "number": { "column": "Nº", "codes": { "Driver\nZebulón Krastnik": "1" } } } });
    let saved = api.post(PATH, json!({ "name": NAME, "mapping": mapping })).await;
    assert_eq!(saved.status, StatusCode::OK, "{}", saved.json());
    for (text, found) in
        [("krastnik zebulon", json!([{ "kind": "table", "name": NAME }])), ("Vrunkel", json!([]))]
    {
        let answer = api.post_as(SUPERVISOR, "/v1/mentions", json!({ "text": text })).await.json();
        assert_eq!(answer["mappings"], found, "{answer}");
    }
}
