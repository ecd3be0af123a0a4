//! The erasure of replaced versions and of abandoned drafts.

use precinto_exchange::Proposal;
use precinto_protocol::{hash::Hash, identity::Role, records::Version, statement::OnBehalf};

use super::world::*;

#[test]
fn an_order_erases_the_replaced_versions_and_is_declared_by_each_node() {
    for owner in [OWN, PARTNER] {
        let mut world = World::new(&[agreement("a", RESULT)]);
        let first = world.held_result(owner, 1);
        let second = world.held_correction(&first);
        world.scan();
        assert!(world.holds(&first));
        world.order_replaced(&second);
        let third = world.held_correction(&second);
        world.scan();
        assert_eq!([&first, &second, &third].map(|it| world.holds(it)), [false, true, true]);
        let due = [Declared::VersionsBefore(record_of(&first), 2)];
        assert_eq!(world.erase_and_declare(), due);
        world.declare_replaced(&second, (OWN, NODE + 1));
        world.declare_replaced(&second, (THIRD, NODE));
        assert_eq!(world.erase_and_declare(), due);
        world.declare_replaced(&second, (OWN, NODE));
        assert_eq!(world.erase_and_declare(), []);
        assert_eq!(world.replaced_versions.undeclared(9), []);
    }
}

#[test]
fn the_owner_and_its_partners_declare_an_order_even_without_a_copy() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [own, partners, _] = [OWN, PARTNER, THIRD].map(|owner| {
        let first = world.file(owner, RESULT, 1);
        let second = world.record(correction_of(&first));
        world.order_replaced(&second);
        Declared::VersionsBefore(record_of(&second), 2)
    });
    world.scan();
    assert_eq!(world.erase_and_declare(), [partners, own]);
}

#[test]
fn an_order_that_leaves_no_version_here_is_not_declared_as_the_records_erasure() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let first = world.held_result(PARTNER, 1);
    let second = world.record(correction_of(&first));
    world.order_replaced(&second);
    assert_eq!(world.scan_all(), [reference_of(&second)]);
    assert!(!world.holds(&first));
    assert_eq!(world.erase_and_declare(), [Declared::VersionsBefore(record_of(&first), 2)]);
}

#[test]
fn a_replaced_version_expires_on_its_own_day() {
    let mut world = World::new(&[keeping(10)]);
    let [expired, recent, alone] = [11, 9, 11].map(|age| world.held_result(PARTNER, age));
    let own = world.held_result(OWN, 11);
    let corrections = [&expired, &recent, &own].map(|it| world.held_correction(it));
    world.record(correction_of(&alone));
    world.scan_all();
    assert_eq!(
        [&expired, &recent, &alone, &own].map(|it| world.holds(it)),
        [false, true, false, true]
    );
    assert!(corrections.iter().all(|it| world.holds(it)));
    assert_eq!(world.erase_and_declare(), [Declared::Record(record_of(&alone))]);
}

#[test]
fn a_draft_is_abandoned_once_it_can_no_longer_become_a_version() {
    let mut world = World::new(&[]);
    let first = world.held_result(OWN, 1);
    let second = world.held_correction(&first);
    let draft = |seed| Version { commitment: Hash([seed; 32]), ..second.clone() };
    let [in_flight, overtaken, proposed, forgotten] = [1, 2, 3, 4].map(draft);
    world.replaced_versions.protect_correction(in_flight.commitment, 2);
    // The next correction must not end the protection of an earlier one.
    std::thread::sleep(std::time::Duration::from_millis(2));
    world.replaced_versions.protect_correction(overtaken.commitment, 1);
    let proposal = Proposal {
        record: reference_of(&proposed),
        withdrawal: None,
        proposer: OnBehalf { pseudonym: [1; 16], role: Role::Inspector },
        proposed_ms: 1,
        approved_ms: None,
        base_version: Some(2),
        erases_before: None,
    };
    world.vault.store_proposals(&[proposal]).unwrap();
    let all = [&first, &second, &in_flight, &proposed, &overtaken, &forgotten];
    all[2..].iter().for_each(|it| world.store(it));
    assert!(world.custody().erase_abandoned_drafts(&record_of(&first)).unwrap());
    assert_eq!(all.map(|it| world.holds(it)), [true, true, true, true, false, false]);
    assert!(!world.custody().erase_abandoned_drafts(&record_of(&first)).unwrap());

    world.store(&forgotten);
    world.order_replaced(&second);
    world.scan();
    assert_eq!(all.map(|it| world.holds(it)), [false, true, true, true, false, false]);
}

#[test]
fn a_partners_document_that_this_ledger_does_not_know_yet_is_no_abandoned_draft() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let first = world.held_result(PARTNER, 1);
    let second = world.held_correction(&first);
    world.order_replaced(&second);
    let third = correction_of(&second);
    world.store(&third);
    world.scan();
    assert_eq!([&first, &second, &third].map(|it| world.holds(it)), [false, true, true]);
}
