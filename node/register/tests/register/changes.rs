//! Losses and returns of validity and of eligibility.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        AeoStatus::*,
        AeoType,
        BenefitReason::{self, MraEnded, NoConsent},
        Scheme::Duns,
        Standing,
        SupplyChainRole::{self, *},
        mra::Departure,
    },
    governance::FormerMember,
    proof::Removals,
    registry::Member,
};
use precinto_register::{Cause, PastLoss, Rows, View};

use crate::world::*;

fn changes(world: &World, after_ms: u64) -> Vec<(&str, bool, u64)> {
    let all = world.register.changes(after_ms, &world.removals);
    all.map(|it| (&*it.authorization.authorization.number, it.is_loss, it.changed_ms)).collect()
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
fn a_loss_that_moves_further_back_is_announced_again_with_its_new_start() {
    let losses = |world: &World| {
        let all = world.register.changes(0, &world.removals);
        Vec::from_iter(all.map(|it| (it.changed_ms, world.register.backdated_ms(&it))))
    };
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.set(UY, "1", Suspended, Some(day(50)));
    world.set(UY, "1", Revoked, Some(day(60)));
    assert_eq!(losses(&world), [(day(100) + 1, Some(day(50)))]);
    world.set(UY, "1", Revoked, Some(day(40)));
    assert_eq!(losses(&world), [(day(100) + 3, Some(day(40)))]);
}

/// The cause, time and lost periods of a change of validity.
type Notice = (&'static str, u64, Vec<(u64, u64)>);

fn notices(world: &World, after_ms: u64) -> Vec<Notice> {
    let view = view(world);
    let all =
        world.register.changes(after_ms, &world.removals).chain(view.backdated_changes(after_ms));
    Vec::from_iter(all.map(|change| {
        let periods = view.past_losses(&change, after_ms).into_iter().map(|it| it.period_ms);
        (change.cause.name(), change.changed_ms, periods.map(|it| (it.start, it.end)).collect())
    }))
}

#[test]
fn past_days_that_lose_their_validity_are_announced_while_the_status_stays() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.correct_first_day(UY, "1", 20);
    world.correct_first_day(UY, "1", 30);
    assert_eq!(notices(&world, 0), [("backdated", day(100) + 2, vec![(day(10), day(30))])]);
    let later = [("backdated", day(100) + 2, vec![(day(20), day(30))])];
    assert_eq!(notices(&world, day(100) + 1), later);
    assert_eq!(notices(&world, day(100) + 2), []);
    // Days that are valid again need no review.
    world.correct_first_day(UY, "1", 15);
    assert_eq!(notices(&world, 0), [("backdated", day(100) + 1, vec![(day(10), day(15))])]);
    world.correct_first_day(UY, "1", 5);
    assert_eq!(notices(&world, 0), []);
}

#[test]
fn past_days_that_lose_their_benefits_stay_announced_when_the_benefits_return() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.amend_from(UY, "1", day(50), |it| it.consent = false);
    world.amend(UY, "1", |it| it.consent = true);
    let view = view(&world);
    let [change] = &view.backdated_changes(0)[..] else { panic!("one notice is due") };
    let loss = PastLoss { period_ms: day(50)..day(100) + 1, stays_valid: true };
    assert_eq!((change.changed_ms, view.past_losses(change, 0)), (day(100) + 1, vec![loss]));
    // Chile has no arrangement, so it granted nothing.
    assert_eq!(View { party: CL, ..view }.backdated_changes(0), []);
}

#[test]
fn a_later_change_keeps_the_period_of_a_backdated_loss() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.set(UY, "1", Suspended, Some(day(50)));
    // The status change already reports this period as its backdating, so it is not listed again.
    assert_eq!(notices(&world, 0), [("status", day(100) + 1, vec![])]);
    let lost = vec![(day(50), day(100) + 1)];
    world.set(UY, "1", Valid, None);
    assert_eq!(notices(&world, 0), [("status", day(100) + 2, lost.clone())]);
    world.set(UY, "1", Revoked, None);
    assert_eq!(notices(&world, 0), [("status", day(100) + 3, lost)]);
    assert_eq!(notices(&world, day(100) + 1), [("status", day(100) + 3, vec![])]);
}

#[test]
fn scheduled_suspensions_and_expiries_come_without_a_transaction() {
    let mut world = World::new();
    world.grant(UY, "1", (Duns, "150000011"), "");
    world.grant_for(UY, "2", tag(Duns, "150000012"), (10, Some(119)));
    world.grant_for(UY, "3", tag(Duns, "150000013"), (10, Some(20)));
    world.set(UY, "1", Suspended, Some(day(110)));
    world.pass_to(day(110) - 1);
    assert_eq!(
        (changes(&world, 0), world.register.next_status_change_ms()),
        (vec![], Some(day(110)))
    );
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

fn view(world: &World) -> View<'_> {
    View { register: &world.register, removals: &world.removals, party: BR, now: world.now() }
}

/// Four exporters of Uruguay, under an arrangement that also recognizes importers, and ends on
/// day 120.
fn exporters() -> World {
    let mut world = World::new();
    for number in ["1", "2", "3", "4"] {
        world.grant(UY, number, (Duns, &format!("15000001{number}")), "");
    }
    let mut mra = world.register.mras()[0].clone();
    mra.terms.roles = vec![Importer, Exporter];
    mra.departures.push(Departure {
        member: UY.into(),
        effective_ms: day(120),
        recorded_ms: day(99),
    });
    world.register.set_mra(mra);
    world
}

fn cause(role: SupplyChainRole, reason: Option<BenefitReason>) -> Cause {
    Cause::Eligibility([(AeoType::S, role)].into(), reason.map(BenefitReason::name))
}

#[test]
fn a_valid_authorization_loses_benefits_by_consent_role_or_arrangement() {
    let mut world = exporters();
    let watched = BTreeSet::from([tag(Duns, "150000013")]);
    let changes = |world: &World, after_ms| {
        let all = view(world).eligibility_changes(after_ms, &watched).into_iter();
        Vec::from_iter(
            all.map(|it| (it.authorization.authorization.number.clone(), it.is_loss, it.cause)),
        )
    };
    let of = |number: &str, lost, role, reason| (number.into(), lost, cause(role, reason));
    world.amend(UY, "1", |it| it.consent = false);
    world.amend(UY, "2", |it| it.roles = vec![Importer]);
    world.set(UY, "4", Suspended, None);
    assert_eq!(
        changes(&world, 0),
        [
            of("1", true, Exporter, Some(NoConsent)),
            of("2", true, Exporter, None),
            of("2", false, Importer, None)
        ]
    );
    let seen_ms = world.now_ms;
    world.amend(UY, "1", |it| it.consent = true);
    assert_eq!(changes(&world, 0)[0], of("1", false, Exporter, None));
    assert_eq!(view(&world).arrangement_changes(0), []);

    world.pass_to(day(121));
    assert_eq!(changes(&world, seen_ms), [of("3", true, Exporter, Some(MraEnded))]);
    let [ended] = &view(&world).arrangement_changes(seen_ms)[..] else { panic!("not one notice") };
    assert_eq!(
        (&*ended.partner, ended.has_ended, ended.changed_ms, ended.authorization_count),
        (UY, true, day(120), 3)
    );
}

#[test]
fn the_end_of_an_arrangement_neither_rewrites_nor_revives_an_earlier_loss() {
    let mut world = exporters();
    let watched = BTreeSet::from([tag(Duns, "150000011")]);
    world.amend(UY, "1", |it| it.consent = false);
    world.amend(UY, "2", |it| it.roles = vec![Importer]);
    for consent in [false, true] {
        world.amend(UY, "3", |it| it.consent = consent);
    }
    let expected =
        [(day(100) + 1, cause(Exporter, Some(NoConsent))), (day(100) + 2, cause(Exporter, None))];
    for today in [119, 121] {
        world.pass_to(day(today));
        let losses =
            view(&world).eligibility_changes(0, &watched).into_iter().filter(|it| it.is_loss);
        assert_eq!(Vec::from_iter(losses.map(|it| (it.changed_ms, it.cause))), expected);
    }
}

#[test]
fn a_scheduled_suspension_is_announced_until_it_begins_or_is_cancelled() {
    let mut world = exporters();
    let coming = |world: &World| {
        Vec::from_iter(
            world.register.scheduled_changes(0, world.now(), &world.removals).map(|it| it.cause),
        )
    };
    for number in ["1", "2"] {
        world.set(UY, number, Suspended, Some(day(110)));
    }
    world.set(UY, "2", Valid, Some(day(110)));
    assert_eq!(coming(&world), [Cause::Scheduled(Standing::Suspended, day(110))]);
    world.pass_to(day(110));
    assert_eq!(coming(&world), []);
}

#[test]
fn a_row_of_the_feed_is_sent_again_when_time_alone_changes_it() {
    let mut world = exporters();
    let mut rows = Rows::default();
    let mut after = 0;
    let mut next = |world: &World| {
        let view = view(world);
        let found = Vec::from_iter(rows.refresh_and_list_after(&view, after));
        after = found.last().map_or(after, |it| it.0);
        Vec::from_iter(found.iter().map(|it| it.1.reason()))
    };
    assert_eq!(next(&world), ["due"; 4]);
    world.set(UY, "1", Suspended, Some(day(110)));
    assert_eq!(next(&world), ["due"]);
    for (today, expected) in [(109, vec![]), (110, vec!["suspended"]), (120, vec!["mra-ended"; 4])]
    {
        world.pass_to(day(today));
        assert_eq!(next(&world), expected);
    }
}
