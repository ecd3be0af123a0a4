//! A filter that cannot match is an error that names the cause.

use precinto_protocol::{
    aeo::{AsOf, query::ListPage},
    tables::VersionPage,
};

use crate::support::api;

/// Requests, each followed by a part of its error.
const REFUSED: &str = r#"records/control-result?member=uy member: "uy" is not a member of this channel; try uy-dna
records/control-result?irregularity=tobaco try tobacco
records/control-result?irregularity=drugs&category=weapons of the category weapons
records/control-result?hs=7701 no chapter 77
records/control-result?reference= must not be empty
records/control-result?identifier=NL555000111 is not a scheme
records/control-result?identifier=eori+NL1,ucr+A one consignment
records/control-result?from=2026-02-01&until=2026-01-31 until: must not be before `from`
records/control-result/summary?member=uy not a member
records/reference-data?identifier=eori+NL1 reference-data records have no operator identifiers
records/reference-data?finding=minor have no finding
records/document?category=narcotics have no irregularities
records/reference-table?hs=08 have no commodity codes
records/aeo?identifier=ucr+A have no consignment identifiers
records/aeo?from=2026-01-01 have no date
aeo/authorizations?member=uy not a member
analytics/results?member=uy not a member
library/scans?member=uy not a member
documents?issuer=uy not a member
documents?text=... one letter or digit
documents?from=2026-02-01&until=2026-01-31 must not be before
transactions?member=uy not a member
transactions?contract=oea not a contract of this channel; try aeo
transactions?from_ms=2&until_ms=1 must not be before
events?contract=oea not a contract
events?topic=aeo.suspend aeo.suspended
events?topic=aeo a prefix ends with a dot
events?topic=control-results.received requires the option `received`
events?received=true&topic=aeo.suspended not a topic of received records
events?received=true&contract=aeo not a contract of shared records
audit/reads?account=olgaa not an account
audit/accounts?from_ms=2&to_ms=2 must be after"#;

#[tokio::test]
async fn a_filter_that_cannot_match_is_refused() {
    let api = api();
    let as_of = AsOf { effective_ms: 1, recorded_ms: 1 };
    api.node.answer("list", &ListPage { as_of, items: vec![], next: vec![] });
    for (path, cause) in REFUSED.lines().map(|it| it.split_once(' ').unwrap()) {
        let detail = api.get(&format!("/v1/{path}")).await.problem(400, "invalid-parameter");
        assert!(detail.contains(cause), "{path}: {detail}");
    }
    api.node.answer("versions", &VersionPage { items: vec![], next: vec![] });
    api.get("/v1/tables/uy/hs/versions").await.problem(400, "invalid-parameter");
    assert_eq!(api.get("/v1/tables/common/new/versions").await.status.as_u16(), 200);
}

#[tokio::test]
async fn a_former_member_and_a_value_without_a_match_are_valid() {
    let api = api();
    for filter in [
        "control-result?member=ve-seniat",
        "control-result?identifier=eori+NL1&from=2026-01-31&until=2026-01-31",
        "reference-data?irregularity=drugs&category=narcotics",
        "document?hs=0803&identifier=ucr+A",
    ] {
        let found = api.get(&format!("/v1/records/{filter}")).await.json();
        assert_eq!(found["records"], serde_json::json!([]), "{filter}: {found}");
    }
}

#[tokio::test]
async fn an_agreement_with_an_unknown_party_is_refused() {
    let form = serde_json::json!({
        "id": "typo", "parties": ["br-rf", "uy-dna"],
        "terms": { "shares": [{ "type": "aeo" }], "purposes": ["mutual-recognition"], "valid_from": "2026-01-01" },
    });
    let refused = api().post_as(crate::support::SUPERVISOR, "/v1/agreements", form).await;
    assert!(refused.problem(400, "invalid-field").contains("\"br-rf\" is not a member"));
}
