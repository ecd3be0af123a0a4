//! The limits in time of changes of eligibility, and the withholdings in the feed.

use std::collections::BTreeSet;

use precinto_protocol::aeo::{
    AeoStatus, AsOf, Date, MraTerms, Scheme::Duns, SupplyChainRole, withholding::Withholding,
};
use precinto_register::{ArrangementChange, Rows, View};

use crate::{
    extensions::{decide, decision, record},
    world::*,
};

/// Returns a world with two exporters of Uruguay, under an arrangement from day 110 to day 119.
fn world() -> World {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.grant(UY, "2", (Duns, "150000012"), "");
    change_terms(&mut world, |it| {
        it.valid_from = Date(110);
        it.valid_until = Some(Date(119));
    });
    world
}

fn change_terms(world: &mut World, change: impl FnOnce(&mut MraTerms)) {
    let mut mra = world.register.mras()[0].clone();
    change(&mut mra.terms);
    world.register.set_mra(mra);
}

fn view(world: &World) -> View<'_> {
    View { register: &world.register, removals: &world.removals, party: BR, now: world.now() }
}

/// Returns the numbers of the rows that changed after `cursor`, and moves it.
fn sent(rows: &mut Rows, view: &View<'_>, cursor: &mut u64) -> String {
    let changed = Vec::from_iter(rows.refresh_and_list_after(view, *cursor));
    *cursor = changed.last().map_or(*cursor, |it| it.0);
    changed.into_iter().map(|it| it.1.authorization.authorization.number).collect()
}

#[test]
fn the_last_change_is_that_of_a_status_or_of_an_arrangement_whichever_is_later() {
    let mut world = world();
    world.set(UY, "1", AeoStatus::Suspended, Some(day(115)));
    for (now_ms, expected) in [
        (day(110) - 1, day(100) + 1),
        (day(110), day(110)),
        (day(116), day(115)),
        (day(130), day(120)),
    ] {
        world.pass_to(now_ms);
        assert_eq!(view(&world).last_status_change_ms(), expected);
    }
}

#[test]
fn a_watched_operator_is_reported_when_an_arrangement_ends_but_not_when_it_begins() {
    let mut world = world();
    let watched = BTreeSet::from([tag(Duns, "150000011")]);
    for (after_ms, now_ms, expected) in [
        (0, day(110), vec![]),
        (0, day(120) - 1, vec![]),
        (day(120) - 1, day(120), vec![("1", true, day(120))]),
        (day(120), day(121), vec![]),
    ] {
        world.pass_to(now_ms);
        let changes = view(&world).eligibility_changes(after_ms, &watched).into_iter();
        let changes =
            changes.map(|it| (&*it.authorization.authorization.number, it.is_loss, it.changed_ms));
        assert_eq!(Vec::from_iter(changes), expected, "{after_ms} to {now_ms}");
    }
}

#[test]
fn the_last_change_of_an_arrangement_counts_the_authorizations_recorded_by_then() {
    let mut world = world();
    world.pass_to(day(110));
    world.grant(UY, "3", (Duns, "150000013"), "");
    world.pass_to(day(110) + 1);
    world.grant(UY, "4", (Duns, "150000014"), "");
    let change = |has_ended, changed_ms, authorization_count| ArrangementChange {
        mra: "south".into(),
        partner: UY.into(),
        has_ended,
        changed_ms,
        authorization_count,
    };
    for (after_ms, now_ms, expected) in [
        (day(110) - 1, day(120) - 1, vec![change(false, day(110), 3)]),
        (day(110), day(120) - 1, vec![]),
        (0, day(120), vec![change(true, day(120), 4)]),
    ] {
        world.pass_to(now_ms);
        assert_eq!(view(&world).arrangement_changes(after_ms), expected);
    }
    change_terms(&mut world, |it| it.roles = vec![SupplyChainRole::Carrier]);
    assert_eq!(view(&world).arrangement_changes(0), [], "the arrangement covers nobody");
}

#[test]
fn a_withholding_changes_the_feed_only_of_its_party_and_of_the_issuer() {
    for (party, expected) in [(BR, ""), (CL, "1"), (UY, "1")] {
        let mut world = world();
        let mut rows = Rows::default();
        let mut cursor = 0;
        assert_eq!(sent(&mut rows, &View { party, ..view(&world) }, &mut cursor), "12");
        let by_chile = Withholding { party: CL.into(), ..decision(&world, "1", true, 50) };
        record(&mut world, by_chile);
        let view = View { party, ..view(&world) };
        assert_eq!(sent(&mut rows, &view, &mut cursor), expected, "{party}");
    }
}

#[test]
fn a_withholding_enters_the_feed_at_the_time_of_its_recording() {
    let mut world = world();
    decide(&mut world, "1", true, 50);
    decide(&mut world, "2", true, 50);
    let mut rows = Rows::default();
    let mut cursor = 0;
    for (now_ms, expected) in (day(100)..).zip(["12", "1", "2", ""]) {
        let view = View { now: AsOf { effective_ms: now_ms, recorded_ms: now_ms }, ..view(&world) };
        assert_eq!(sent(&mut rows, &view, &mut cursor), expected, "{now_ms}");
    }
}
