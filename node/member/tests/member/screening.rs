//! The screening of declarations and lists.

use std::time::Duration;

use precinto_member::screening::{ScreenedDeclaration, ScreenedEntry};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    identity::Role,
    records::RecordId,
};
use precinto_records::{Declaration, MatchKey, MatchKind};
use precinto_register::{Entry, FindingMatch};
use serde_json::{Value, json};

use crate::{results::*, support::*};

pub(crate) const CONTAINER: &str = "CSQU3054383";

pub(crate) fn with_firm(role: &str, firm: Firm) -> Value {
    json!({ "operators": [{ "role": role, "scheme": firm.0.name(), "value": firm.1 }] })
}

pub(crate) fn with_identifier(scheme: &str, value: &str) -> Value {
    json!({ "identifiers": [{ "scheme": scheme, "value": value }] })
}

/// Screens a declaration that lacks all other fields.
pub(crate) async fn screen(fixture: &Fixture, declaration: Value) -> ScreenedDeclaration {
    let declarations = [Declaration::read(declaration.to_string().as_bytes())];
    let screened = fixture.member.screen_declarations(Duration::ZERO, &declarations).await;
    screened.unwrap().results.remove(0)
}

fn ids(matches: &[FindingMatch]) -> Vec<u8> {
    matches.iter().map(|it| it.finding.key.1.0[0]).collect()
}

#[tokio::test]
async fn a_trader_flags_in_any_role_and_a_service_provider_is_only_related() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &seizure("seller", GAMMA));
    file(&fixture, 2, &seizure("carrier", GAMMA));
    file(&fixture, 3, &document("minor", &[GAMMA]));
    for (role, flagging, related) in [
        ("exporter", &[1][..], &[2][..]),
        ("consignee", &[1], &[2]),
        ("carrier", &[], &[1, 2]),
        ("forwarder", &[], &[1, 2]),
    ] {
        let screened = screen(&fixture, with_firm(role, GAMMA)).await;
        assert_eq!((&*ids(&screened.findings), &*ids(&screened.related)), (flagging, related));
        assert_eq!(screened.is_flagged(), !flagging.is_empty());
        let last = screened.related.last().unwrap();
        assert_eq!(last.roles, [(role.into(), "carrier".into())].into());
    }
    assert!(!screen(&fixture, with_firm("exporter", DELTA)).await.is_flagged());
}

#[tokio::test]
async fn a_container_matches_for_30_days_and_all_else_for_90() {
    let fixture = start_with_aeos();
    let mut result = seizure("exporter", BRANCH);
    result["identifiers"] = json!([{ "scheme": "container", "value": CONTAINER }, { "scheme": "ucr", "value": "6BR1" }]);
    let controlled_ms = file(&fixture, 1, &result).controlled_ms;
    for (declaration, days) in [
        (with_identifier("container", "CSQU 305438-9"), 30),
        (with_identifier("ucr", "6br-1"), 90),
        (with_firm("importer", HEAD_OFFICE), 90),
    ] {
        for (delay_ms, is_flagged) in [(0, true), (1, false)] {
            set_time(controlled_ms + days * DAY_MS + delay_ms);
            let screened = screen(&fixture, declaration.clone()).await;
            assert_eq!(screened.is_flagged(), is_flagged, "{declaration}");
        }
    }
}

#[tokio::test]
async fn a_withheld_time_counts_from_the_end_of_its_month() {
    let fixture = start_with_aeos();
    let mut result = seizure("exporter", GAMMA);
    result["controlled"] = Value::Null;
    let march_ms = Date::parse("2026-03-01").unwrap().start_ms();
    assert_eq!(file(&fixture, 1, &result).latest_control_ms(), march_ms - 1);
    set_time(march_ms + 89 * DAY_MS);
    assert!(screen(&fixture, with_firm("exporter", GAMMA)).await.is_flagged());
}

#[tokio::test]
async fn five_findings_are_listed_and_those_with_the_same_goods_come_first() {
    let fixture = start_with_aeos();
    for id in 1..=7 {
        let mut result = seizure("exporter", GAMMA);
        result["controlled"] = format!("2026-02-0{id}T10:00:00Z").into();
        result["lines"] = json!([{ "hs": if id == 1 { "080390" } else { "090111" } }]);
        file(&fixture, id, &result);
    }
    let mut declaration = with_firm("exporter", GAMMA);
    declaration["lines"] = json!([{ "hs": "080390" }]);
    let screened = screen(&fixture, declaration).await;
    assert_eq!((ids(&screened.findings), screened.total_findings), (vec![1, 7, 6, 5, 4], 7));
}

#[tokio::test]
async fn a_correction_or_a_removal_ends_the_flag() {
    let fixture = start_with_aeos();
    let finding = file(&fixture, 1, &seizure("exporter", GAMMA));
    let is_flagged = async |firm| screen(&fixture, with_firm("exporter", firm)).await.is_flagged();
    assert!(is_flagged(GAMMA).await);
    correct(&fixture, &finding, &seizure("exporter", DELTA));
    assert_eq!([is_flagged(GAMMA).await, is_flagged(DELTA).await], [false, true]);
    edit(&fixture, |it| it.remove(finding.key.clone()));
    assert!(!is_flagged(DELTA).await);
}

#[tokio::test]
async fn a_withheld_trader_and_its_branch_are_flagged_without_a_write() {
    let fixture = start();
    certify(BR, "BR-1", HEAD_OFFICE);
    certify(BR, "BR-2", BRANCH);
    withhold(HEAD_OFFICE);
    let store_version = fixture.siblings.store.subscribe();
    let withheld = async |role, firm| screen(&fixture, with_firm(role, firm)).await.withheld_roles;
    assert_eq!(withheld("exporter", HEAD_OFFICE).await, ["exporter".into()].into());
    assert_eq!(withheld("seller", BRANCH).await, ["seller".into()].into());
    assert!(withheld("carrier", HEAD_OFFICE).await.is_empty());
    assert!(fixture.calls().is_empty());
    assert!(!store_version.has_changed().unwrap());
}

#[tokio::test]
async fn a_list_counts_every_role_and_containers_and_reports_the_findings() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &seizure("carrier", PARTNER_AEO));
    let mut with_container = document("serious", &[PARTNER_AEO, BRANCH]);
    with_container["identifiers"] = with_identifier("container", CONTAINER)["identifiers"].take();
    file(&fixture, 2, &with_container);
    file(&fixture, 3, &document("minor", &[OWN_AEO]));
    file(&fixture, 4, &seizure("exporter", DELTA));
    edit(&fixture, |it| it.set_missing((BR.into(), RecordId([9; 16])), true));
    let texts = ["BR-2", HEAD_OFFICE.1, OWN_AEO.1, "", "csqu3054380"].map(String::from);
    let entries = Vec::from_iter(texts.iter().map(|it| Entry::from(it.as_str())));
    let results = fixture.check(&entries).await.results;
    let screened =
        fixture.member.screen_entries(&login(Role::Officer), &texts, &results).await.unwrap();
    let counted = |count, roles: &[&str]| ScreenedEntry {
        finding_count: Some(count),
        roles: roles.iter().map(|it| (*it).into()).collect(),
        ..ScreenedEntry::default()
    };
    let expected = [
        counted(2, &["carrier", "exporter"]),
        counted(1, &["exporter"]),
        counted(0, &[]),
        ScreenedEntry::default(),
        ScreenedEntry {
            key: Some(MatchKey::new(MatchKind::CONTAINER, CONTAINER)),
            ..counted(1, &[])
        },
    ];
    assert_eq!(screened.results, expected);
    assert_eq!(screened.gaps.findings_incomplete, [BR]);
    assert_eq!(fixture.take_reads(), ["br-rfb/1", "br-rfb/2"]);
}
