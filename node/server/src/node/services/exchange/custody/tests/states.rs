//! The state of a copy.

use precinto_exchange::{Entry, Ledger};
use precinto_protocol::{
    aeo::DAY_MS,
    agreements::{Agreement, CopyState},
    records::{Version, WithdrawalReason},
};
use precinto_records::Facts;

use super::world::*;

/// Returns the state of a stored copy or, without one, the state that a new copy would have.
fn state(world: &World, newest: &Version<Facts>, copy: Option<&Entry>) -> CopyState {
    world.view().copy_state(OWN, (type_of(newest), newest), copy).unwrap()
}

#[test]
fn an_agreement_covers_a_partners_copy_and_an_own_record_needs_none() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [own, partners, thirds] = [OWN, PARTNER, THIRD].map(|it| world.file(it, RESULT, 1));
    assert_eq!(state(&world, &own, None), CopyState::Current);
    assert_eq!(state(&world, &partners, None), CopyState::Current);
    assert_eq!(state(&world, &partners, Some(&copy_of(&partners))), CopyState::Current);
    assert_eq!(state(&world, &thirds, None), CopyState::Uncovered);
    let withdrawn = world.withdraw(&partners, WithdrawalReason::Mistake);
    assert_eq!(state(&world, &withdrawn, None), CopyState::Withdrawn);
    let withdrawn = world.withdraw(&own, WithdrawalReason::Rights);
    assert_eq!(state(&world, &withdrawn, None), CopyState::Erased);
}

#[test]
fn the_owners_order_bars_only_the_versions_before_it() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let first = world.file(PARTNER, RESULT, 1);
    let second = world.record(correction_of(&first));
    assert_eq!(state(&world, &second, Some(&copy_of(&first))), CopyState::Replaced);
    world.order_replaced(&second);
    let third = world.record(correction_of(&second));
    let fourth = world.record(correction_of(&third));
    let states = [&first, &second, &third, &fourth, &correction_of(&fourth)]
        .map(|it| state(&world, &fourth, Some(&copy_of(it))));
    let replaced = CopyState::Replaced;
    assert_eq!(states, [CopyState::Erased, replaced, replaced, CopyState::Current, replaced]);
    world.order_copies(Some(&first), 1);
    assert_eq!(state(&world, &fourth, Some(&copy_of(&first))), CopyState::Erased, "barred twice");
}

#[test]
fn a_copy_expires_with_the_shorter_of_the_agreed_and_the_stored_period() {
    let mut world = World::new(&[keeping(10)]);
    let [old, recent] = [11, 9].map(|age| world.file(PARTNER, RESULT, days_ago(age)));
    assert_eq!(state(&world, &old, None), CopyState::Expired);
    assert_eq!(state(&world, &recent, None), CopyState::Current);
    let ends_ms = world.view().copy_terms(OWN, (RESULT, &recent).into(), None).unwrap().ends_ms;
    assert_eq!(ends_ms, Some(recent.recorded_ms + 10 * DAY_MS));
    let until = |version, end_ms| Entry { keep_until_ms: Some(end_ms), ..copy_of(version) };
    assert_eq!(state(&world, &recent, Some(&until(&recent, days_ago(1)))), CopyState::Expired);
    assert_eq!(state(&world, &old, Some(&until(&old, u64::MAX))), CopyState::Expired);
    let own = world.file(OWN, RESULT, days_ago(11));
    assert_eq!(state(&world, &own, None), CopyState::Current);
}

#[test]
fn an_order_for_one_copy_bars_no_other() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [barred, other] = [1, 2].map(|time_ms| world.file(PARTNER, RESULT, time_ms));
    world.order_copies(Some(&barred), 1);
    assert_eq!(state(&world, &barred, None), CopyState::Erased);
    assert_eq!(state(&world, &other, None), CopyState::Current);
}

#[test]
fn an_order_for_all_copies_lasts_until_both_members_sign_for_that_type_again() {
    let ordered_ms = days_ago(5);
    let mut world = World::new(&[agreement("a", RESULT)]);
    let result = world.file(PARTNER, RESULT, 1);
    world.order_copies(None, ordered_ms);
    let signed = |record_type, partner_ms| -> Agreement {
        let mut agreement = agreement("b", record_type);
        agreement.parties[0].signed_ms = partner_ms;
        agreement
    };
    for (agreement, expected) in [
        (signed(DETAILS, Some(ordered_ms + 1)), CopyState::Erased),
        (signed(RESULT, None), CopyState::Erased),
        (signed(RESULT, Some(ordered_ms)), CopyState::Erased),
        (signed(RESULT, Some(ordered_ms + 1)), CopyState::Current),
    ] {
        world.agree(&agreement);
        assert_eq!(state(&world, &result, None), expected, "{agreement:?}");
    }
}

#[test]
fn details_without_consent_stay_only_as_far_as_another_purpose_shares_them() {
    let mut world = World::new(&[recognition()]);
    let details = world.file(PARTNER, DETAILS, 1);
    let whole = copy_of(&details);
    let part = Entry { withheld: vec!["/contacts".into()], ..whole.clone() };
    let states =
        |world: &World| [None, Some(&whole), Some(&part)].map(|it| state(world, &details, it));
    world.authorize(true);
    assert_eq!(states(&world), [CopyState::Current; 3]);
    world.authorize(false);
    assert_eq!(states(&world), [CopyState::Erased; 3]);
    let mut other_purpose = agreement("a", DETAILS);
    other_purpose.terms.shares[0].withheld = part.withheld.clone();
    world.agree(&other_purpose);
    assert_eq!(states(&world), [CopyState::Current, CopyState::Erased, CopyState::Current]);
}
