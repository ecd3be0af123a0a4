//! The records that a scan fetches or erases.

use std::{thread::sleep, time::Duration};

use precinto_exchange::Entry;
use precinto_protocol::records::WithdrawalReason;
use precinto_storage::Position;

use super::world::*;
use crate::node::services::exchange::custody::TICK;

#[test]
fn a_scan_finds_each_new_record_that_an_agreement_covers_once() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    // More events than one page of the event reader holds.
    world.add_unrelated_events(1001);
    let missing = world.file(PARTNER, RESULT, 1);
    world.held_result(PARTNER, 1);
    world.file(PARTNER, DETAILS, 1);
    world.file(THIRD, RESULT, 1);
    world.file(OWN, RESULT, 1);
    let result = world.scan_with(false, &[]);
    assert_eq!(Vec::from_iter(result.missing), [(PARTNER.into(), vec![reference_of(&missing)])]);
    assert_eq!(result.next, Position { height: result.height, index: 1 });
    assert_eq!(world.scan(), []);

    let result = world.scan_with(true, &[]);
    assert_eq!(
        Vec::from_iter(result.missing),
        [(PARTNER.into(), vec![reference_of(&missing)]), (THIRD.into(), Vec::new())]
    );
    assert_eq!(result.next, Position { height: result.height + 1, index: 0 });
}

#[test]
fn a_new_agreement_makes_the_scan_cover_earlier_records() {
    let mut world = World::new(&[]);
    let result = world.file(PARTNER, RESULT, 1);
    assert_eq!(world.scan(), []);
    world.agree(&agreement("a", RESULT));
    assert_eq!(world.scan(), [reference_of(&result)]);
}

#[test]
fn a_scan_finds_the_records_whose_events_a_snapshot_has_skipped() {
    for is_full_scan in [false, true] {
        let mut world = World::new(&[agreement("a", RESULT)]);
        let result = world.file(PARTNER, RESULT, 1);
        world.install_snapshot();
        assert_eq!(world.scan_with(is_full_scan, &[]).missing[PARTNER], [reference_of(&result)]);
        assert_eq!(world.scan(), []);
    }
}

#[test]
fn records_are_fetched_only_from_active_nodes_and_own_records_only_from_a_sibling() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [own, partners] = [OWN, PARTNER].map(|it| world.file(it, RESULT, 1));
    assert_eq!(world.scan_all(), [reference_of(&partners)]);
    world.register(&[(OWN, None), (PARTNER, Some(1))]);
    assert_eq!(world.scan_all(), [reference_of(&own)]);
}

#[test]
fn a_withdrawal_for_rights_erases_every_copy_even_of_a_removed_member() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    world.register(&[(PARTNER, Some(1))]);
    let [own, partners, mistaken] = [OWN, PARTNER, PARTNER].map(|it| world.held_result(it, 1));
    let absent = world.file(PARTNER, RESULT, 1);
    for version in [&own, &partners, &absent] {
        world.withdraw(version, WithdrawalReason::Rights);
    }
    world.withdraw(&mistaken, WithdrawalReason::Mistake);
    assert_eq!(world.scan_all(), []);
    assert_eq!([&own, &partners, &mistaken].map(|it| world.holds(it)), [false, false, true]);
    let due = [&partners, &own].map(|it| Declared::Record(record_of(it)));
    assert_eq!(world.erase_and_declare(), due);
}

#[test]
fn an_order_erases_a_copy_without_a_new_version() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [barred, other] = [1, 1].map(|age| world.held_result(PARTNER, age));
    world.scan();
    world.order_copies(Some(&barred), 1);
    assert_eq!(world.scan(), []);
    assert_eq!([&barred, &other].map(|it| world.holds(it)), [false, true]);
    assert!(!world.watched.has_scheduled_checks());
}

#[test]
fn a_refill_lists_an_owners_missing_records_from_the_given_one_on() {
    let mut world = World::new(&[agreement("a", RESULT), agreement("b", DETAILS)]);
    let all = [DETAILS, DETAILS, RESULT, RESULT, RESULT].map(|it| world.file(PARTNER, it, 1));
    let mut in_order = all.each_ref().map(reference_of);
    in_order.sort_by_key(|it| (it.record_type, it.id));
    world.scan();
    for (index, first) in in_order.iter().enumerate() {
        let missing = world.scan_with(false, &[(PARTNER.into(), *first)]).missing;
        assert_eq!(missing[PARTNER], in_order[index..]);
    }
}

#[test]
fn a_ledger_is_busy_if_many_events_leave_nothing_to_fetch() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    for (owner, count, is_busy) in [(THIRD, 7, false), (THIRD, 8, true), (PARTNER, 8, false)] {
        for _ in 0..count {
            world.file(owner, RESULT, 1);
        }
        assert_eq!(world.scan_with(false, &[]).is_busy, is_busy, "{count} records of {owner}");
    }
}

#[test]
fn a_lost_mark_ends_with_a_correction_or_a_withdrawal() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let all = [1, 2, 3].map(|time_ms| world.file(PARTNER, RESULT, time_ms));
    world.vault.mark_lost(&PARTNER.into(), &all.each_ref().map(reference_of)).unwrap();
    let correction = world.record(correction_of(&all[1]));
    world.withdraw(&all[2], WithdrawalReason::Mistake);
    assert_eq!(world.scan_all(), [&all[0], &correction].map(reference_of));
    let marks = all.map(|it| world.vault.is_lost(&record_of(&it), &it.commitment));
    assert_eq!(marks, [true, false, false]);
}

#[test]
fn details_without_consent_are_erased_and_a_shared_part_is_fetched_after_the_declaration() {
    let mut other_purpose = agreement("a", DETAILS);
    other_purpose.terms.shares[0].withheld = vec!["/contacts".into()];
    let mut world = World::new(&[recognition(), other_purpose]);
    world.authorize(true);
    let [whole, own] = [PARTNER, OWN].map(|it| world.file(it, DETAILS, 1));
    [&whole, &own].into_iter().for_each(|it| world.store(it));
    assert_eq!(world.scan_all(), []);
    assert!(world.holds(&whole));
    assert!(!world.watched.has_scheduled_checks());

    world.authorize(false);
    assert_eq!(world.scan_all(), []);
    assert_eq!([&whole, &own].map(|it| world.holds(it)), [false, true]);
    assert!(world.watched.has_scheduled_checks());

    // A copy that arrived before the declaration would be erased too.
    let pause = TICK + Duration::from_millis(10);
    sleep(pause);
    assert_eq!(world.scan(), []);
    world.declare(&whole, (OWN, NODE));
    assert_eq!(world.erase_and_declare(), []);
    sleep(pause);
    assert_eq!(world.scan(), [reference_of(&whole)]);
    assert!(!world.watched.has_scheduled_checks());

    world.vault.put(&[Entry { withheld: vec!["/contacts".into()], ..copy_of(&whole) }]).unwrap();
    assert_eq!(world.scan_all(), []);
    assert!(world.holds(&whole));
}
