//! A member's lookouts.

use precinto_member::{
    clock::now_ms,
    lookouts::{NewLookout, Target},
    store::StoreError,
};
use precinto_ports::{NodeError, codes};
use precinto_protocol::aeo::DAY_MS;
use precinto_records::{MatchKey, MatchKind};
use precinto_register::Mention;
use precinto_wire::lookouts::LookoutChange;
use serde_json::json;

use crate::{screening::*, support::*};

pub(crate) async fn set(fixture: &Fixture, author: &str, target: Target) -> LookoutChange {
    let reason = "Tip about Rosa Quiroga".into();
    let lookout = NewLookout { target, reason, author: author.into(), until_ms: None };
    fixture.member.lookouts.set(lookout, now_ms(), |_| Ok::<_, NodeError>(())).await.unwrap()
}

pub(crate) fn end(fixture: &Fixture, change: &LookoutChange) -> bool {
    let id = &change.lookout.as_ref().unwrap().id;
    fixture.member.lookouts.end(id, |_| Ok::<_, StoreError>(())).unwrap().is_some()
}

pub(crate) fn firm(firm: Firm) -> Target {
    Target::Firm(firm.0, firm.1.into())
}

async fn authors(fixture: &Fixture) -> Vec<String> {
    let active = fixture.member.lookouts.active(now_ms()).await.unwrap();
    let mut authors = Vec::from_iter(active.all.iter().map(|it| it.author.clone()));
    authors.sort();
    authors
}

#[tokio::test]
async fn a_lookout_flags_a_whole_firm_in_any_role_and_a_mistyped_container() {
    let fixture = start();
    set(&fixture, "olga", firm(BRANCH)).await;
    set(&fixture, "olga", Target::Key(MatchKey::new(MatchKind::CONTAINER, CONTAINER))).await;
    let fixture = fixture.restart();
    for (declaration, part) in [
        (with_firm("carrier", HEAD_OFFICE), "carrier"),
        (with_firm("importer", BRANCH), "importer"),
        (with_identifier("container", "CSQU3054384"), "container"),
    ] {
        let screened = screen(&fixture, declaration).await;
        assert!(screened.is_flagged());
        assert_eq!(Vec::from_iter(screened.lookouts.into_iter().map(|it| it.matched)), [[part]]);
    }
    assert!(!screen(&fixture, with_firm("importer", ALFA)).await.is_flagged());
}

#[tokio::test]
async fn an_author_renews_only_the_own_lookout_and_an_end_reaches_the_sibling() {
    let first = start();
    let second = first.sibling();
    let original = set(&first, "olga", firm(ALFA)).await;
    let of_colleague = set(&second, "ivan", firm(ALFA)).await;
    first.synchronize(&second);
    let renewed = set(&second, "olga", firm(ALFA)).await;
    assert_eq!(renewed.ended, [original.lookout.clone().unwrap().id]);
    assert!(end(&first, &of_colleague));
    first.synchronize(&second);
    assert_eq!([authors(&first).await, authors(&second).await], [["olga"], ["olga"]]);
    assert!(!end(&first, &original));
    assert!(end(&first, &renewed));
    first.synchronize(&second);
    assert!(!screen(&second, with_firm("importer", ALFA)).await.is_flagged());
}

#[tokio::test]
async fn a_renewal_is_shorter_only_if_it_states_an_end() {
    let fixture = start();
    let now_ms = now_ms();
    for (days, expected_days) in [(None, 90), (Some(200), 200), (None, 200), (Some(1), 1)] {
        let until_ms = days.map(|it| now_ms + it * DAY_MS);
        let lookout = NewLookout {
            target: firm(ALFA),
            reason: "Tip".into(),
            author: "olga".into(),
            until_ms,
        };
        let change = fixture.member.lookouts.set(lookout, now_ms, |_| Ok::<_, NodeError>(())).await;
        assert_eq!(change.unwrap().lookout.unwrap().until_ms, now_ms + expected_days * DAY_MS);
    }
}

#[tokio::test]
async fn concurrent_requests_of_one_author_leave_one_lookout() {
    let fixture = start();
    tokio::join!(set(&fixture, "olga", firm(ALFA)), set(&fixture, "olga", firm(ALFA)));
    assert_eq!(authors(&fixture).await, ["olga"]);
}

#[tokio::test]
async fn a_lookout_is_deleted_after_its_last_moment() {
    let fixture = start();
    let until_ms = set(&fixture, "olga", firm(ALFA)).await.lookout.unwrap().until_ms;
    for (time_ms, count) in [(until_ms, 1), (until_ms + 1, 0)] {
        assert_eq!(fixture.member.lookouts.active(time_ms).await.unwrap().all.len(), count);
        assert_eq!(fixture.siblings.store.read("lookouts").len(), count);
    }
}

#[tokio::test]
async fn a_lookout_that_cannot_be_decrypted_stops_the_screening_until_it_is_ended() {
    let fixture = start();
    let change = set(&fixture, "olga", firm(ALFA)).await;
    let damage = fixture.siblings.store.change("lookouts", |values| {
        values.values_mut().for_each(|it| it["note"] = json!("ff"));
        Ok::<_, StoreError>(())
    });
    damage.unwrap();
    let error = fixture.member.screen_declarations(Default::default(), &[]).await.err().unwrap();
    assert_eq!(error.code, codes::NOT_CAUGHT_UP);
    assert!(end(&fixture, &change));
    assert!(!screen(&fixture, with_firm("importer", ALFA)).await.is_flagged());
}

#[tokio::test]
async fn a_data_subject_s_request_finds_the_target_and_the_reason() {
    let fixture = start();
    set(&fixture, "olga", firm(ALFA)).await;
    let active = fixture.member.lookouts.active(now_ms()).await.unwrap();
    let count = |text, firms: &[Firm]| {
        let identifiers = Vec::from_iter(firms.iter().map(|it| (it.0, it.1.to_owned())));
        active.mentioning(&Mention::new(text, &identifiers).unwrap()).len()
    };
    assert_eq!([count("quiroga", &[]), count("", &[ALFA]), count("perez", &[BETA])], [1, 1, 0]);
}
