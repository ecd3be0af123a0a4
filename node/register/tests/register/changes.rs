//! Losses and returns of validity.

use precinto_protocol::{
    aeo::{AeoStatus::*, Scheme::Duns},
    governance::FormerMember,
    proof::Removals,
    registry::Member,
};

use crate::world::*;

fn changes(world: &World, after_ms: u64) -> Vec<(&str, bool, u64)> {
    let all = world.register.changes(after_ms, &world.removals);
    all.map(|it| (&*it.authorization.authorization.number, it.lost, it.changed_ms)).collect()
}

#[test]
fn a_suspension_and_a_reinstatement_are_changes_and_a_grant_is_none() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.grant_for(UY, "2", tag(Duns, "150000012"), (101, None));
    assert_eq!(changes(&world, 0), []);
    world.set(UY, "1", Suspended, Some(day(50)));
    assert_eq!(changes(&world, 0), [("1", true, day(100) + 1)]);
    assert_eq!(changes(&world, day(100) + 1), []);
    world.set(UY, "1", Valid, None);
    world.pass_to(day(102));
    assert_eq!(changes(&world, day(100) + 1), [("1", false, day(100) + 2)]);
}

#[test]
fn scheduled_suspensions_and_expiries_come_without_a_transaction() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.grant_for(UY, "2", tag(Duns, "150000012"), (10, Some(119)));
    world.grant_for(UY, "3", tag(Duns, "150000013"), (10, Some(20)));
    world.set(UY, "1", Suspended, Some(day(110)));
    world.pass_to(day(110) - 1);
    assert_eq!((changes(&world, 0), world.register.next_turn_ms()), (vec![], Some(day(110))));
    world.pass_to(day(130));
    assert_eq!(changes(&world, day(105)), [("1", true, day(110)), ("2", true, day(120))]);
}

#[test]
fn the_removal_of_the_issuer_ends_what_was_valid() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.grant(UY, "2", (Duns, "150000012"), "");
    world.set(UY, "2", Suspended, None);
    world.set(UY, "2", Valid, Some(day(120)));
    world.pass_to(day(130));
    let member =
        Member { id: UY.into(), name: String::new(), country: "UY".into(), root_key: [0; 32] };
    world.removals = Removals::new(vec![FormerMember { member, removed_ms: day(110) }]);
    assert_eq!(changes(&world, 0), [("1", true, day(110)), ("2", true, day(100) + 1)]);
}
