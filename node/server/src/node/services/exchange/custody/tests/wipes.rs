//! The pace of wipes and declarations.

use std::time::{Duration, Instant};

use precinto_exchange::Entry;
use precinto_protocol::records::{Version, WithdrawalReason};
use precinto_records::Facts;

use super::{super::WipeSchedule, world::*};

const SECOND: Duration = Duration::from_secs(1);

fn past_agreed_period(world: &mut World, count: usize) -> Vec<Version<Facts>> {
    let versions = Vec::from_iter((0..count).map(|_| world.file(PARTNER, RESULT, 1)));
    let expired = |it| Entry { keep_until_ms: Some(days_ago(1)), ..copy_of(it) };
    world.vault.put(&Vec::from_iter(versions.iter().map(expired))).unwrap();
    versions
}

/// Returns a schedule after a wipe of an hour.
fn after_a_long_wipe(is_urgent: bool) -> WipeSchedule {
    let mut schedule = WipeSchedule::new(Instant::now());
    schedule.record(is_urgent, 3600 * SECOND, Instant::now());
    schedule
}

/// Returns a node whose vault needs no wipe.
fn wiped_world() -> World {
    let world = World::new(&[agreement("a", RESULT)]);
    world.vault.wipe().unwrap();
    world
}

#[test]
fn wipes_for_expiry_take_a_hundredth_of_the_time_and_urgent_ones_a_fifth() {
    let start = Instant::now();
    let first_allowed = |schedule: &WipeSchedule, is_urgent| {
        (0..).find(|it| schedule.allows(is_urgent, start + *it * SECOND)).unwrap()
    };
    let mut schedule = WipeSchedule::new(start);
    schedule.record(false, 6 * SECOND, start);
    assert_eq!(first_allowed(&schedule, false), 0, "the pauses have a credit of ten minutes");
    schedule.record(false, 10 * SECOND, start);
    assert_eq!([false, true].map(|it| first_allowed(&schedule, it)), [16 * 99 - 600, 0]);
    schedule.record(true, 10 * SECOND, start);
    assert_eq!([false, true].map(|it| first_allowed(&schedule, it)), [16 * 99 - 600, 40]);
}

#[test]
fn one_wipe_covers_several_pages_of_declarations() {
    let mut world = wiped_world();
    let versions = past_agreed_period(&mut world, 130);
    let due = Vec::from_iter(versions.iter().map(|it| Declared::Record(record_of(it))));
    assert_eq!(world.erase_and_declare(), due[..100]);
    versions[..100].iter().for_each(|it| world.declare(it, (OWN, NODE)));
    let unwiped = past_agreed_period(&mut world, 1);
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(false)), due[100..]);
    assert!(!world.holds(&unwiped[0]) && world.has_traces(&unwiped[0]));
}

#[test]
fn an_erasure_for_rights_waits_neither_for_the_pause_nor_for_the_pages_of_expiry() {
    let mut world = wiped_world();
    let mut schedule = after_a_long_wipe(false);
    past_agreed_period(&mut world, 101);
    let version = world.held_result(PARTNER, 1);
    assert_eq!(world.erase_and_declare_with(&mut schedule), []);
    world.withdraw(&version, WithdrawalReason::Rights);
    world.scan();
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(true)), []);
    assert!(world.has_traces(&version), "a wipe for expiry does not shorten the urgent pause");
    let declared = world.erase_and_declare_with(&mut schedule);
    assert_eq!((&declared[0], declared.len()), (&Declared::Record(record_of(&version)), 100));
}

#[test]
fn a_withdrawal_for_rights_hastens_the_wipe_of_a_copy_that_has_just_expired() {
    for is_seen_as_event in [true, false] {
        let mut world = wiped_world();
        let mut schedule = after_a_long_wipe(false);
        let version = past_agreed_period(&mut world, 1).remove(0);
        assert_eq!(world.erase_and_declare_with(&mut schedule), []);
        world.withdraw(&version, WithdrawalReason::Rights);
        match is_seen_as_event {
            true => world.scan(),
            false => world.scan_all(),
        };
        let due = [Declared::Record(record_of(&version))];
        assert_eq!(world.erase_and_declare_with(&mut schedule), due, "{is_seen_as_event}");
    }
}

#[test]
fn only_a_copy_that_has_expired_can_wait_for_its_wipe() {
    for (age, is_urgent) in [(11, false), (1, true)] {
        let mut world = World::new(&[keeping(10)]);
        world.vault.wipe().unwrap();
        let records = [age, age].map(|it| record_of(&world.held_result(PARTNER, it)));
        world.custody().erase(&world.view(), &records).unwrap();
        assert_eq!(world.vault.needs_urgent_wipe(), is_urgent);
    }
}

#[test]
fn an_order_is_declared_only_after_its_own_wipe() {
    let mut world = wiped_world();
    let first = world.held_result(OWN, 1);
    let second = world.held_correction(&first);
    world.order_replaced(&second);
    world.scan();
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(true)), []);
    let due = [Declared::VersionsBefore(record_of(&first), 2)];
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(false)), due);

    // Other erasures do not delay a declaration whose wipe is done, but a returned version does.
    past_agreed_period(&mut world, 1);
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(false)), due);
    world.store(&first);
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(true)), []);
}

#[test]
fn a_starting_node_finishes_the_wipe_of_its_last_run() {
    let mut world = wiped_world();
    let version = world.held_result(PARTNER, 1);
    world.vault.erase(&version.commitment).unwrap();
    world.custody().wipe().unwrap();
    assert!(!world.has_traces(&version));
}

#[test]
fn a_copy_that_is_erased_again_before_its_declaration_needs_another_wipe() {
    let mut world = wiped_world();
    let version = past_agreed_period(&mut world, 1).remove(0);
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&version))]);
    world.vault.put(&[Entry { keep_until_ms: Some(days_ago(1)), ..copy_of(&version) }]).unwrap();
    assert_eq!(world.erase_and_declare_with(&mut after_a_long_wipe(false)), []);
}

#[test]
fn a_wipe_for_expiry_does_not_start_before_an_urgent_declaration_is_on_the_ledger() {
    let mut world = wiped_world();
    let version = world.held_result(PARTNER, 1);
    world.withdraw(&version, WithdrawalReason::Rights);
    world.scan();
    let due = [Declared::Record(record_of(&version))];
    assert_eq!(world.erase_and_declare(), due);
    let expired = past_agreed_period(&mut world, 1).remove(0);
    assert_eq!(world.erase_and_declare(), due);
    assert!(world.has_traces(&expired));
}
