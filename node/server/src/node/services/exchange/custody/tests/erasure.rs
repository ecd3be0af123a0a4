//! The erasure of whole records, and its declaration.

use std::{fs, time::Instant};

use precinto_exchange::Entry;
use precinto_protocol::records::{Version, WithdrawalReason};
use precinto_records::Facts;

use super::{super::WipeSchedule, world::*};
use crate::vault_copy::{CONTENT, COPY_DIRECTORY};

fn store_expired(world: &World, version: &Version<Facts>) {
    world.vault.put(&[Entry { keep_until_ms: Some(days_ago(1)), ..copy_of(version) }]).unwrap();
}

#[test]
fn an_expired_copy_is_erased_and_declared_until_the_ledger_has_this_nodes_declaration() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let mut changes = world.delivery_changes.subscribe();
    let expired = world.file(PARTNER, RESULT, 1);
    store_expired(&world, &expired);
    let current = world.held_result(PARTNER, 1);
    let due = [Declared::Record(record_of(&expired))];
    assert_eq!(world.erase_and_declare(), due);
    assert_eq!([&expired, &current].map(|it| world.holds(it)), [false, true]);
    assert_eq!(changes.try_recv().unwrap(), [record_of(&expired)]);
    world.declare(&expired, (OWN, NODE + 1));
    world.declare(&expired, (THIRD, NODE));
    assert_eq!(world.erase_and_declare(), due);
    world.declare(&expired, (OWN, NODE));
    assert_eq!(world.erase_and_declare(), []);
    assert_eq!(world.vault.undeclared_erasures().unwrap(), []);

    // The first declaration does not cover a copy that arrived after it.
    store_expired(&world, &expired);
    assert_eq!(world.erase_and_declare(), due);
    assert_eq!(world.erase_and_declare(), due);
    world.declare(&expired, (OWN, NODE));
    assert_eq!(world.erase_and_declare(), []);
}

#[test]
fn the_expiry_of_a_replaced_version_leaves_the_record_undeclared() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let first = world.file(PARTNER, RESULT, 1);
    store_expired(&world, &first);
    let second = world.held_correction(&first);
    assert_eq!(world.erase_and_declare(), []);
    assert_eq!([&first, &second].map(|it| world.holds(it)), [false, true]);
}

#[test]
fn the_replaced_versions_expire_with_the_newest() {
    let mut world = World::new(&[keeping(10)]);
    let first = world.held_result(PARTNER, 12);
    let second = world.record(Version { recorded_ms: days_ago(11), ..correction_of(&first) });
    store_expired(&world, &second);
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&first))]);
    assert_eq!([&first, &second].map(|it| world.holds(it)), [false, false]);
}

#[test]
fn a_copy_that_arrives_after_its_erasure_is_erased_again() {
    let mut world = World::new(&[keeping(10)]);
    let [withdrawn, current] = [1, 1].map(|age| world.held_result(PARTNER, age));
    world.withdraw(&withdrawn, WithdrawalReason::Rights);
    let expired = world.held_result(PARTNER, 11);
    world.record(correction_of(&expired));
    let copies = [&withdrawn, &expired, &current];
    world.custody().repeat_erasures(&copies.map(record_of)).unwrap();
    assert_eq!(copies.map(|it| world.holds(it)), [false, false, true]);
    let due = [&withdrawn, &expired].map(|it| Declared::Record(record_of(it)));
    assert_eq!(world.erase_and_declare(), due);
}

#[test]
fn a_node_that_held_no_copy_declares_nothing() {
    let mut world = World::new(&[]);
    let absent = world.file(PARTNER, RESULT, 1);
    let held = world.held_result(PARTNER, 1);
    world.custody().erase(&world.view(), &[&absent, &held].map(record_of)).unwrap();
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&held))]);
}

#[test]
fn an_erasure_that_a_crash_interrupted_is_finished_before_its_declaration() {
    let mut world = World::new(&[]);
    let version = world.held_result(PARTNER, 1);
    world.vault.record_erasures(&[(record_of(&version), None)]).unwrap();
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&version))]);
    assert!(!world.holds(&version));
}

#[test]
fn a_declaration_follows_the_wipe_and_waits_for_a_running_backup() {
    let mut world = World::new(&[]);
    let version = world.file(PARTNER, RESULT, 1);
    store_expired(&world, &version);
    assert!(world.has_traces(&version), "the write-ahead log has the copy's key");
    let backup = world.vault.directory().join(COPY_DIRECTORY).join(CONTENT);
    fs::create_dir_all(&backup).unwrap();
    assert_eq!(world.erase_and_declare(), []);
    assert!(!world.has_traces(&version));
    fs::remove_dir(backup).unwrap();
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&version))]);
}

#[test]
fn a_failed_wipe_raises_an_alarm_and_nothing_is_declared() {
    let mut world = World::new(&[]);
    let version = world.file(PARTNER, RESULT, 1);
    store_expired(&world, &version);
    fs::remove_dir_all(world.vault.directory()).unwrap();
    let schedule = &mut WipeSchedule::new(Instant::now());
    let result = world.custody().erase_and_declare(schedule, |method, _| panic!("called {method}"));
    assert!(result.is_err());
    assert_eq!(world.metrics.alarms.with_label_values(&["vault"]).get(), 1);
}
