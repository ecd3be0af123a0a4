//! Confirmed spellings of operators' names, in list checks.

use std::{fs, path::PathBuf};

use precinto_api::limits::MAX_SPELLINGS;
use precinto_protocol::aeo::{Scheme, lookup_tag};
use serde_json::{Value, json};

use crate::{
    audit::trail,
    executing,
    fake::LOOKUP_KEY,
    national::{day, import, row},
    support::{ADMIN, AUDITOR, Answer, Api, SUPERVISOR, api, restart, sibling_of, synchronize},
};

const PATH: &str = "/v1/aeo/spellings";
const DELETE: &str = "/v1/aeo/spellings/delete";

const NAMES: [(&str, &str); 3] =
    [("N-0", "Lanas del Este S.A."), ("N-1", "Gemelos S.A."), ("N-2", "Gemelos S.A.")];

async fn with_operators() -> Api {
    let api = api();
    executing::start();
    let period = (day("2026-01-01"), day("2029-12-31"));
    import(&api, &[0, 1, 2].map(|it| row(it, period, "valid")), json!({})).await;
    set_names(&api, &NAMES);
    api
}

fn set_names(api: &Api, names: &[(&'static str, &'static str)]) {
    *api.records.names.lock().unwrap() = names.into();
}

fn file(api: &Api) -> PathBuf {
    api.directory.path().join("saved/member/spellings.json")
}

async fn confirm(api: &Api, name: &str, number: &str) -> Answer {
    api.post(PATH, json!({ "name": name, "country": "UY", "number": number })).await
}

/// Checks a name and returns its row. The account differs from the one that confirms spellings.
async fn check(api: &Api, name: &str) -> Value {
    let rows = json!({ "rows": [{ "name": name, "country": "URUGUAY (UY)" }] });
    api.post_as(SUPERVISOR, "/v1/aeo/check", rows).await.json()["rows"][0].clone()
}

#[tokio::test]
async fn a_decision_holds_for_all_accounts_and_after_a_restart_until_it_is_deleted() {
    let api = with_operators().await;
    let open = check(&api, "Lanaz del Este").await;
    assert_eq!((&open["match"], open.get("confirmed")), (&json!("similar"), None));
    let decision = confirm(&api, "Lanaz del Este", "n-0").await.json();
    assert_eq!(
        (&decision["spelling"], &decision["confirmed_by"]),
        (&open["spelling"], &json!("olga"))
    );

    let api = restart(api);
    set_names(&api, &NAMES);
    let row = check(&api, "LANAZ DEL ESTE.").await;
    assert_eq!((&row["match"], &row["confirmed"]), (&json!("name"), &decision));
    assert_eq!(row["authorization"]["number"], "N-0");
    assert_eq!(check(&api, "Lanaz del Este Ltda").await["match"], "similar");
    // An account that may not read names neither sees the confirmation nor removes it.
    let rows = json!({ "rows": [{ "name": "Lanaz del Este", "country": "UY" }] });
    assert_eq!(api.post_as(ADMIN, "/v1/aeo/check", rows).await.json()["rows"][0]["match"], "none");
    assert_eq!(api.get(PATH).await.json(), json!({ "spellings": [decision] }));
    let stored = fs::read_to_string(file(&api)).unwrap().to_lowercase();
    assert!(!stored.contains("lana") && !stored.contains("este"), "{stored}");

    let id = json!({ "spelling": decision["spelling"] });
    api.post_as(AUDITOR, DELETE, id.clone()).await.problem(403, "role-required");
    assert_eq!(api.post(DELETE, id.clone()).await.json()["deleted"], decision);
    assert_eq!(api.post(DELETE, id).await.json(), json!({}));
    assert_eq!(check(&api, "Lanaz del Este").await["match"], "similar");
    let asked = json!({ "operator": decision["operator"], "member": "uy-dna", "number": "N-0" });
    let lines = trail(&api, "accounts", "account=olga", 2).await;
    let lines: Value = lines.iter().map(|it| json!([it["route"], it["asked"]])).collect();
    assert_eq!(lines, json!([[format!("POST {PATH}"), asked], [format!("POST {DELETE}"), asked]]));
}

#[tokio::test]
async fn a_decision_ends_with_the_name() {
    let api = with_operators().await;
    confirm(&api, "Lanaz del Este", "N-0").await.json();
    let kept = confirm(&api, "Gemelos SA", "N-2").await.json();
    set_names(&api, &[("N-0", "Lanas del Este S.R.L."), NAMES[1], NAMES[2]]);
    assert_eq!(check(&api, "Lanaz del Este").await["match"], "similar");
    set_names(&api, &NAMES);
    assert_eq!(api.get(PATH).await.json(), json!({ "spellings": [kept] }));
    // The record is erased.
    set_names(&api, &NAMES[..2]);
    assert_eq!(api.get(PATH).await.json(), json!({ "spellings": [] }));
    assert!(!fs::read_to_string(file(&api)).unwrap().contains("N-"));
}

#[tokio::test]
async fn a_decision_that_checks_no_longer_apply_gives_way() {
    let api = with_operators().await;
    let first = confirm(&api, "Lanas del Este Ltda", "N-0").await.json();
    // Two operators now have exactly this name, and the confirmed one is no candidate.
    set_names(&api, &[NAMES[0], ("N-1", "Lanas del Este Ltda"), ("N-2", "Lanas del Este Ltda")]);
    assert_eq!(check(&api, "Lanas del Este Ltda").await["match"], "ambiguous");
    let second = confirm(&api, "Lanas del Este Ltda", "N-2").await.json();
    assert_eq!((&second["spelling"], &second["number"]), (&first["spelling"], &json!("N-2")));
}

#[tokio::test]
async fn only_an_officer_decides_and_never_over_a_colleague() {
    let api = with_operators().await;
    let form = json!({ "name": "Gemelos SA", "number": "N-1" });
    api.post_as(SUPERVISOR, PATH, form).await.problem(403, "role-required");
    for (name, number, cause) in [
        ("Gemelos SA", "N-0", "not among the candidates"),
        ("Lanas del Este SA", "N-0", "the match `name`"),
        ("", "N-0", "the reason `empty`"),
    ] {
        let detail = confirm(&api, name, number).await.problem(400, "invalid-field");
        assert!(detail.contains(cause), "{detail}");
    }
    let first = confirm(&api, "Gemelos SA", "N-1").await.json();
    assert_eq!(confirm(&api, "GEMELOS S.A.", "N-1").await.json(), first);
    let detail = confirm(&api, "Gemelos SA", "N-2").await.problem(409, "not-newest");
    assert!(detail.contains("olga") && detail.contains("N-1"), "{detail}");
    assert_eq!(check(&api, "Gemelos SA").await["authorization"]["number"], "N-1");
}

#[tokio::test]
async fn the_number_of_decisions_is_bounded() {
    let api = with_operators().await;
    let first = confirm(&api, "Lanaz del Este", "N-0").await.json();
    let mut all = json!({});
    for at in 1..MAX_SPELLINGS {
        let id = format!("{at:064x}");
        let name = format!("name\n{id}\n{}", NAMES[0].1);
        all[&id] = first.clone();
        all[&id]["spelling"] = id.as_str().into();
        all[&id]["name_hash"] = lookup_tag(&LOOKUP_KEY, Scheme::Aeo, &name).to_hex().into();
    }
    // The other decisions come from the file of an earlier release.
    fs::write(api.directory.path().join("saved/spellings.json"), all.to_string()).unwrap();
    let api = restart(api);
    set_names(&api, &NAMES);
    confirm(&api, "Gemelos SA", "N-1").await.problem(413, "too-many-items");
}

#[tokio::test]
async fn a_sibling_that_lacks_the_name_keeps_the_decision_and_a_dispute_reopens_it() {
    let first = with_operators().await;
    let second = sibling_of(&first);
    let decision = confirm(&first, "Lanaz del Este", "N-0").await.json();
    synchronize(&first, &second);
    assert_eq!(second.get(PATH).await.json(), json!({ "spellings": [] }));
    set_names(&second, &NAMES);
    assert_eq!(check(&second, "Lanaz del Este").await["confirmed"], decision);

    confirm(&first, "Gemelos SA", "N-1").await.json();
    confirm(&second, "Gemelos SA", "N-2").await.json();
    synchronize(&first, &second);
    assert_eq!(check(&first, "Gemelos SA").await["match"], "ambiguous");
    confirm(&first, "Gemelos SA", "N-1").await.json();
    synchronize(&first, &second);
    assert_eq!(check(&second, "Gemelos SA").await["authorization"]["number"], "N-1");
}
