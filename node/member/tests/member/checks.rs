//! `Member::check`, the links that it learns, and the reader of the register.

use std::time::{Duration, Instant};

use precinto_member::{
    aeo_contract::contract_revision,
    as_of::{AsKnownExt, AsOfExt},
    check::RegisterReader,
    clock::now_ms,
    withholdings::extender::NameRequirement::{self, Preferred, Required, Unneeded},
};
use precinto_ports::{CutOff, codes};
use precinto_protocol::{aeo, identity::Role, outcome::code::UNKNOWN_METHOD};
use precinto_records::RecordType;
use precinto_register::{Entry, Match};
use precinto_wire::ledger::{AsKnown, AsOf};

use crate::{
    fake::{FakeNode, HEIGHT, TIME_MS},
    support::*,
};

fn certify_both_establishments() {
    certify(BR, "BR-1", HEAD_OFFICE);
    certify(BR, "BR-2", BRANCH);
}

#[tokio::test]
async fn a_check_returns_one_verdict_for_each_entry() {
    let fixture = start();
    certify(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    certify(UY, "UY-3", GAMMA);
    withhold(BETA);
    let checked = fixture.check(&[ALFA, BETA, GAMMA, DELTA].map(entry)).await;
    let reasons = checked.results.iter().map(|it| it.verdict.as_ref().map(|it| it.reason()));
    assert_eq!(
        Vec::from_iter(reasons),
        [Some("due"), Some("withheld"), Some("own-authorization"), None]
    );
    assert!(!checked.reveals_link);
    assert_eq!(checked.as_of.times(), at(time_ms()));
    assert_eq!(checked.as_of.as_of.height, 6);
}

#[tokio::test]
async fn the_first_check_of_a_branch_reveals_that_its_head_office_is_withheld() {
    let fixture = start();
    certify_both_establishments();
    withhold(HEAD_OFFICE);
    let by_number = [Entry { number: "BR-2", ..Entry::default() }];
    let unlinked = fixture.check(&by_number).await;
    assert_eq!(unlinked.results[0].verdict.as_ref().unwrap().reason(), "due");

    for _ in 0..2 {
        let checked = fixture.check(&[entry(BRANCH)]).await;
        assert_eq!(checked.results[0].verdict.as_ref().unwrap().reason(), "withheld");
        assert!(checked.reveals_link);
        assert_eq!(fixture.calls(), ["extend"]);
    }
    let linked = fixture.check(&by_number).await;
    assert_eq!(linked.results[0].verdict.as_ref().unwrap().reason(), "withheld");
}

#[tokio::test]
async fn a_link_that_was_learned_before_a_withholding_survives_a_restart() {
    let fixture = start();
    certify_both_establishments();
    let checked = fixture.check(&[entry(BRANCH)]).await;
    assert_eq!(checked.results[0].verdict.as_ref().unwrap().reason(), "due");
    assert!(checked.reveals_link);
    assert_eq!(fixture.records.indexes().name_waits.len(), 1, "one pass is enough");

    let fixture = fixture.restart();
    withhold(BRANCH);
    assert_eq!(fixture.reason(HEAD_OFFICE).await, "withheld");
}

#[tokio::test]
async fn a_second_branch_is_linked_too() {
    let fixture = start();
    let second_branch = Firm(aeo::Scheme::BrCnpj, "11222333000343");
    certify_both_establishments();
    certify(BR, "BR-3", second_branch);
    withhold(HEAD_OFFICE);
    assert_eq!(fixture.reason(BRANCH).await, "withheld");
    assert_eq!(fixture.reason(second_branch).await, "withheld");
}

async fn reader(fixture: &Fixture, role: Role, names: NameRequirement) -> RegisterReader {
    RegisterReader::new(&fixture.member, &login(role), names).await.unwrap()
}

#[tokio::test]
async fn a_reader_has_names_only_if_the_caller_needs_them_and_may_read_them() {
    let fixture = start();
    certify(BR, "BR-1", ALFA);
    for has_withheld in [false, true] {
        if has_withheld {
            withhold(ALFA);
        }
        for (role, names, is_catching_up, expected) in [
            (Role::Officer, Required, false, true),
            (Role::Officer, Required, true, true),
            (Role::Officer, Preferred, false, true),
            (Role::Officer, Preferred, true, false),
            (Role::Officer, Unneeded, false, false),
            (Role::Inspector, Required, false, false),
            (Role::Inspector, Preferred, false, false),
        ] {
            fixture.records.indexes().is_catching_up = is_catching_up;
            let has_names = reader(&fixture, role, names).await.name_index().is_some();
            assert_eq!(has_names, expected, "{role:?}, {is_catching_up}, {has_withheld}");
        }
    }
}

#[tokio::test]
async fn required_names_may_be_missing_only_at_a_node_that_is_cut_off() {
    let fixture = start();
    for (names, code, is_cut_off, fails) in [
        (Required, codes::NOT_CAUGHT_UP, true, false),
        (Required, codes::NOT_CAUGHT_UP, false, true),
        (Required, codes::INTERNAL, true, true),
        (Preferred, codes::INTERNAL, false, false),
    ] {
        fixture.records.indexes().names_error = Some(failure(code));
        fixture.set_cut_off(is_cut_off);
        let reader = RegisterReader::new(&fixture.member, &login(Role::Officer), names).await;
        let expected = if fails { Err(failure(code)) } else { Ok(false) };
        assert_eq!(reader.map(|it| it.names.is_some()), expected);
    }
    assert_eq!(fixture.records.indexes().name_waits, [20, 20, 20, 5].map(Duration::from_secs));
}

#[tokio::test]
async fn a_reader_returns_the_names_of_the_shown_authorizations() {
    let fixture = start();
    certify(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    fixture.set_record("BR-1", "Alfa Ltda", &[]);
    fixture.set_record("BR-2", "Beta Ltda", &[]);
    withhold(BETA);
    let checked = fixture.check(&[Entry { name: "ALFA LTDA", ..Entry::default() }]).await;
    assert_eq!(checked.results[0].matched, Match::Name);
    let shown = &checked.results[0].verdict.as_ref().unwrap().authorization;
    let (names, removals) = checked.reader.finish([shown].into_iter());
    assert_eq!(names.get(BR, "BR-1").unwrap().name, "Alfa Ltda");
    assert!(names.get(BR, "BR-2").is_none());
    assert_eq!(removals.withholdings().recorded().len(), 1);
    assert_eq!(removals.former()[0].member.id, "ve-seniat");
}

#[tokio::test]
async fn a_reader_releases_the_indexes_after_each_time_slice() {
    let fixture = start();
    let quick = reader(&fixture, Role::Officer, Required).await;
    let started = Instant::now();
    let (slow, results) = quick.for_each(0..50, |_, item| item).await.unwrap();
    assert_eq!(results, Vec::from_iter(0..50));
    // A busy machine may use up some slices, but no more than the elapsed time allows.
    let releases = fixture.records.indexes().name_waits.len() - 1;
    assert!(releases as u128 <= started.elapsed().as_millis() / 20);

    // The reader measures slices with the real clock, so the first item has to outlast one.
    let heights = slow.for_each([21, 0], |checker, work_ms| {
        let started = Instant::now();
        certify(BR, &format!("BR-{work_ms}"), ALFA);
        while started.elapsed() < Duration::from_millis(work_ms) {
            std::hint::spin_loop();
        }
        (checker.register.state().height, checker.names.is_some())
    });
    assert_eq!(heights.await.unwrap().1, [(2, true), (3, true)]);
}

#[tokio::test]
async fn a_check_applies_to_the_requested_times() {
    let fixture = start();
    let officer = login(Role::Officer);
    for (recorded_ms, known_ms) in [(START_MS - 1, START_MS - 1), (START_MS + 1, START_MS)] {
        let requested = Some(aeo::AsOf { effective_ms: 7, recorded_ms });
        let checked =
            fixture.member.check(&officer, Unneeded, requested, &[()], |it, ()| it.as_of.times());
        let expected = aeo::AsOf { effective_ms: 7, recorded_ms: known_ms };
        assert_eq!(checked.await.unwrap().results, [expected]);
    }
}

#[tokio::test]
async fn the_present_of_a_node_that_is_cut_off_follows_its_clock() {
    let node = FakeNode::new();
    let newest = AsOf::newest(&node).await.unwrap();
    assert_eq!((newest.height, newest.time_ms, newest.cut_off), (HEIGHT, TIME_MS, None));
    assert_eq!(newest.current_times(), at(TIME_MS));

    let cut_off = CutOff { since_ms: 1000, now_ms: 5000, stale: true };
    *node.cut_off.lock().unwrap() = Some(cut_off);
    let before_ms = now_ms();
    let state = AsOf::new(&node, 3, 1000);
    assert!((before_ms..=now_ms()).contains(&(state.age_ms + 1000)));
    let present = aeo::AsOf { effective_ms: 5000, recorded_ms: 1000 };
    assert_eq!(state.current_times(), present);
    assert_eq!(AsKnown::new(state, at(5000)).times(), present);
    assert_eq!(AsOf::new(&node, 3, u64::MAX).age_ms, 0);
}

#[tokio::test]
async fn a_contract_without_the_query_has_the_first_revision() {
    let node = FakeNode::new();
    node.answer("revision", &"five");
    assert!(contract_revision(&node).await.is_err());
    for (result, expected) in [
        (Ok(4), Ok(4)),
        (Err(failure(UNKNOWN_METHOD)), Ok(1)),
        (Err(failure(codes::INTERNAL)), Err(failure(codes::INTERNAL))),
    ] {
        node.seen().revision = Some(result);
        assert_eq!(contract_revision(&node).await, expected);
    }
}

#[tokio::test]
async fn records_are_served_to_their_readers_by_a_ready_node() {
    let fixture = start();
    let inspector = login(Role::Inspector);
    assert!(fixture.member.can_serve(&inspector, RecordType::ControlResult).await);
    assert!(!fixture.member.can_serve(&inspector, RecordType::Aeo).await);
    fixture.records.indexes().is_catching_up = true;
    assert!(!fixture.member.can_serve(&inspector, RecordType::ControlResult).await);
}
