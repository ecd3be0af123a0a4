//! Lists of authorizations and their cursors.

use precinto_protocol::aeo::{
    AeoType, AsOf, Date, Standing, StandingAuthorization, SupplyChainRole,
    query::{ListFilter, ListPage, ListQuery},
};
use serde_json::json;

use crate::{
    aeo_queries::{authorization, last},
    fake::{HEIGHT, TIME_MS},
    support::{Api, api},
};

const PATH: &str = "/v1/aeo/authorizations";

fn page(api: &Api, items: Vec<StandingAuthorization>, next: &[u8]) {
    let as_of = AsOf { effective_ms: TIME_MS, recorded_ms: TIME_MS };
    api.node.answer("list", &ListPage { as_of, items, next: next.into() });
}

#[tokio::test]
async fn every_filter_reaches_the_contract() {
    let api = api();
    page(&api, vec![], &[]);
    let filter =
        "member=uy-dna&standing=suspended&type=AEOS&role=carrier&mra=m1&ends_by=2027-01-01";
    let answer = api.get(&format!("{PATH}?{filter}")).await.json();
    assert_eq!((answer.get("next"), &answer["known_ms"]), (None, &json!(TIME_MS)));
    let query = last::<ListQuery>(&api, "list").0;
    let expected = ListFilter {
        member: Some("uy-dna".into()),
        standing: Some(Standing::Suspended),
        aeo_type: Some(AeoType::S),
        role: Some(SupplyChainRole::Carrier),
        mra: Some("m1".into()),
        ends_by: Date::parse("2027-01-01"),
    };
    assert_eq!((query.filter, query.as_of, query.limit), (expected, None, 50));
    for bad in [
        "standing=suspend",
        "type=S",
        "role=x",
        "ends_by=soon",
        "limit=0",
        "limit=101",
        "ends_within_days=1&ends_by=2027-01-01",
        "ends_within_days=-1",
        "cursor=zz",
        "cursor=00",
    ] {
        api.get(&format!("{PATH}?{bad}")).await.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn pages_fit_together_by_the_times_and_the_filter_in_the_cursor() {
    let api = api();
    page(&api, vec![authorization("UY-1", "2028-12-31")], &[1, 2]);
    let first = api.get(&format!("{PATH}?member=uy-dna&limit=1")).await.json();
    assert_eq!(first["authorizations"].as_array().unwrap().len(), 1);
    let cursor = first["next"].as_str().unwrap();
    page(&api, vec![], &[]);
    for repeated in ["", "&member=uy-dna"] {
        let second = api.get(&format!("{PATH}?cursor={cursor}{repeated}")).await.json();
        assert_eq!(second.get("next"), None);
        let query = last::<ListQuery>(&api, "list").0;
        let times = AsOf { effective_ms: TIME_MS, recorded_ms: TIME_MS };
        assert_eq!((query.as_of, query.after.as_slice()), (Some(times), &[1, 2][..]));
        assert_eq!(query.filter.member.as_deref(), Some("uy-dna"));
    }
    let other = api.get(&format!("{PATH}?cursor={cursor}&member=br-rfb")).await;
    assert!(other.problem(400, "invalid-parameter").contains("a different filter"));
}

#[tokio::test]
async fn a_page_is_filled_until_it_is_full_or_the_call_limit_is_reached() {
    let api = api();
    page(&api, vec![authorization("UY-1", "2028-12-31")], &[1]);
    let full = api.get(&format!("{PATH}?limit=3")).await.json();
    assert_eq!(full["authorizations"].as_array().unwrap().len(), 3);
    let limits: Vec<u32> = (0..3).map(|_| last::<ListQuery>(&api, "list").0.limit).collect();
    assert_eq!(limits, [1, 2, 3]);
    page(&api, vec![], &[1]);
    let sparse = api.get(&format!("{PATH}?limit=3")).await.json();
    assert_eq!((&sparse["authorizations"], sparse["next"].is_string()), (&json!([]), true));
    assert_eq!(api.node.seen().queries.len(), precinto_api::limits::MAX_LIST_CALLS);
}

#[tokio::test]
async fn a_node_behind_the_cursor_says_so() {
    let ahead = api();
    ahead.node.emit(HEIGHT + 1, 0, "aeo.certified");
    page(&ahead, vec![authorization("UY-1", "2028-12-31")], &[1]);
    let first = ahead.get(&format!("{PATH}?limit=1")).await.json();
    let cursor = first["next"].as_str().unwrap().to_owned();
    // The fake's queries always report `HEIGHT`. Only its applied height decides whether it is
    // behind.
    let behind = api();
    page(&behind, vec![], &[]);
    assert_eq!(behind.get(&format!("{PATH}?cursor={cursor}")).await.status, 200);
    behind.node.emit(HEIGHT - 1, 0, "aeo.certified");
    let refused = behind.get(&format!("{PATH}?cursor={cursor}")).await;
    refused.problem(503, "node-behind");
    assert_eq!(refused.json()["retryable"], true);
}

#[tokio::test]
async fn ends_within_days_omits_expired_authorizations() {
    let api = api();
    let ends = ["2026-11-21", "2026-11-22", "2026-11-29"];
    page(&api, ends.map(|until| authorization("UY-1", until)).into(), &[]);
    let answer = api.get(&format!("{PATH}?ends_within_days=7")).await.json();
    let found: Vec<_> = answer["authorizations"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["valid_until"].clone())
        .collect();
    assert_eq!(found, ["2026-11-22", "2026-11-29"]);
    let query = last::<ListQuery>(&api, "list").0;
    assert_eq!(query.filter.ends_by, Date::parse("2026-11-29"));
    api.get(&format!("{PATH}?ends_within_days=7&effective=2026-12-01")).await;
    let query = last::<ListQuery>(&api, "list").0;
    assert_eq!(query.filter.ends_by, Date::parse("2026-12-08"));
}

#[tokio::test]
async fn a_former_members_authorization_is_not_listed_as_valid() {
    let api = api();
    let mut former = authorization("VE-1", "2028-12-31");
    former.authorization.member = "ve-seniat".into();
    let mut both = vec![authorization("UY-1", "2028-12-31"), former];
    both.iter_mut().for_each(|it| it.standing = Standing::Valid);
    page(&api, both, &[1]);
    for (standing, expected) in
        [("valid", json!(["UY-1", true, null])), ("issuer-left", json!(["VE-1", false, 1]))]
    {
        let first = api.get(&format!("{PATH}?standing={standing}&limit=1")).await.json();
        let cursor = first["next"].as_str().unwrap();
        let second = api.get(&format!("{PATH}?cursor={cursor}&limit=1")).await.json();
        for page in [first, second] {
            let [only] = &page["authorizations"].as_array().unwrap()[..] else { panic!("{page}") };
            assert_eq!(json!([only["number"], only["in_force"], only["issuer_left_ms"]]), expected);
        }
    }
}

#[tokio::test]
async fn a_former_members_authorization_keeps_its_own_status() {
    let api = api();
    let mut both = vec![authorization("UY-1", "2028-12-31"), authorization("VE-1", "2028-12-31")];
    both[1].authorization.member = "ve-seniat".into();
    both.iter_mut().for_each(|it| (it.standing, it.since_ms) = (Standing::Suspended, 7));
    page(&api, both, &[]);
    let found = &api.get(PATH).await.json()["authorizations"];
    let statuses = [0, 1].map(|at| {
        ["standing", "since_ms", "own_standing", "own_since_ms"].map(|it| &found[at][it])
    });
    let expected = json!([["suspended", 7, null, null], ["issuer-left", 1, "suspended", 7]]);
    assert_eq!(json!(statuses), expected);
}
