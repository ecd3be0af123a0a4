//! The status that follows from a history, and the time since which it applies.

use precinto_protocol::aeo::{
    AeoStatus, AsOf, Authorization, Date,
    Standing::{self, Annulled, Expired, NotYetValid, Revoked, Suspended, Valid, Withdrawn},
    kept::{KeptStatus, kept_statuses},
    standing,
};

use super::samples::{
    Change::{self, Consent, LastDay, Status, Validity},
    at, authorization, day, history,
};

#[test]
fn an_authorization_is_valid_from_the_start_of_its_first_day_to_the_end_of_its_last() {
    for (at_ms, expected) in [
        (day(3), (NotYetValid, day(3))),
        (day(10) - 1, (NotYetValid, day(5))),
        (day(10), (Valid, day(10))),
        (day(10) + 1, (Valid, day(10))),
        (day(50) - 1, (Valid, day(10))),
        (day(50), (Expired, day(50))),
        (day(60), (Expired, day(50))),
    ] {
        let found = authorization().stand(at_ms);
        assert_eq!((found.standing, found.since_ms), expected, "{at_ms}");
    }
}

#[test]
fn only_a_final_status_outlasts_the_last_day() {
    for (status, before, is_final) in [
        (AeoStatus::Valid, Valid, false),
        (AeoStatus::Suspended, Suspended, false),
        (AeoStatus::Revoked, Revoked, true),
        (AeoStatus::Withdrawn, Withdrawn, true),
        (AeoStatus::Annulled, Annulled, true),
    ] {
        let stand = |at_ms| {
            let found =
                Authorization { status, effective_ms: day(20), ..authorization() }.stand(at_ms);
            (found.standing, found.since_ms)
        };
        assert_eq!(status.is_terminal(), is_final, "{status}");
        assert_eq!(stand(day(30)), (before, day(20)));
        assert_eq!(stand(day(50)), if is_final { (before, day(20)) } else { (Expired, day(50)) });
    }
}

#[test]
fn an_authorization_is_settled_once_it_is_recorded_and_its_status_and_terms_apply() {
    for (effective_ms, terms_ms) in [(20, 30), (30, 20)] {
        let last = Authorization { effective_ms, terms_ms, recorded_ms: 10, ..authorization() };
        for (effective_ms, recorded_ms, expected) in
            [(30, 10, true), (31, 11, true), (29, 10, false), (30, 9, false)]
        {
            let as_of = AsOf { effective_ms, recorded_ms };
            assert_eq!(last.is_settled(as_of), expected, "{as_of:?}");
        }
    }
}

#[test]
fn a_change_applies_from_the_millisecond_in_which_it_is_both_recorded_and_effective() {
    let history = history(&[
        (day(15), day(20), Status(AeoStatus::Suspended)),
        (day(16), day(25), Consent(false)),
    ]);
    assert_eq!(standing(&history, at(day(5) - 1)), None);
    for (effective_ms, recorded_ms, expected) in [
        (day(20) - 1, day(16), (Valid, day(10), true, day(5))),
        (day(20), day(15) - 1, (Valid, day(10), true, day(5))),
        (day(20), day(15), (Suspended, day(20), true, day(15))),
        (day(25) - 1, day(16), (Suspended, day(20), true, day(15))),
        (day(25), day(16), (Suspended, day(20), false, day(16))),
    ] {
        let as_of = AsOf { effective_ms, recorded_ms };
        let found = standing(&history, as_of).unwrap();
        let Authorization { terms, recorded_ms, .. } = found.authorization;
        assert_eq!(
            (found.standing, found.since_ms, terms.consent, recorded_ms),
            expected,
            "{as_of:?}"
        );
    }
}

#[test]
fn the_status_and_the_terms_come_from_separate_transitions() {
    let history = history(&[
        (day(15), day(30), Status(AeoStatus::Suspended)),
        (day(16), day(20), Consent(false)),
    ]);
    let found = standing(&history, at(day(25))).unwrap();
    assert_eq!((found.standing, found.since_ms, found.terms_ms), (Valid, day(10), day(20)));
}

#[test]
fn a_corrected_first_day_moves_the_start_of_the_grant_but_not_of_a_later_status() {
    let correction = (day(20), day(7), Validity(7, 49));
    let suspension = (day(21), day(21), Status(AeoStatus::Suspended));
    let history = history(&[correction, suspension]);
    let since_ms = |at_ms| standing(&history, at(at_ms)).unwrap().since_ms;
    assert_eq!([since_ms(day(20)), since_ms(day(21))], [day(7), day(21)]);
}

#[test]
fn an_expiry_dates_from_the_end_of_the_last_day_that_counted_as_valid() {
    let amendments =
        [40, 50, 60].into_iter().flat_map(|from| [39, 49, 54, 69].map(|last| (from, last)));
    for first in amendments.clone() {
        for second in amendments.clone() {
            let changes = [first, second].map(|(from, last)| (day(30), day(from), LastDay(last)));
            let is_valid = |today: &u64| {
                let amended = [second, first].into_iter().find(|(from, _)| from <= today);
                *today <= amended.map_or(49, |(_, last)| u64::from(last))
            };
            let last_valid_day = (10..80).rfind(is_valid).unwrap();
            let found = standing(&history(&changes), at(day(80))).unwrap();
            assert_eq!(
                (found.standing, found.since_ms),
                (Expired, day(last_valid_day + 1)),
                "{changes:?}"
            );
        }
    }
}

#[test]
fn a_grant_that_ends_before_it_begins_is_expired_from_the_end_of_its_last_day() {
    let mut history = history(&[]);
    history[0].transition.authorization.terms.valid_until = Some(Date(9));
    let found = standing(&history, at(day(20))).unwrap();
    assert_eq!((found.standing, found.since_ms), (Expired, day(10)));
}

/// Asserts the kept spans, in days, after changes that are recorded on their effective day.
#[track_caller]
fn assert_kept(changes: &[(u64, Change)], spans: &[(Standing, u64, u64)]) {
    let changes = Vec::from_iter(changes.iter().map(|&(on, change)| (day(on), day(on), change)));
    let span = |&(standing, from, until)| KeptStatus {
        standing,
        from_ms: day(from),
        until_ms: day(until),
    };
    assert_eq!(kept_statuses(&history(&changes)), Vec::from_iter(spans.iter().map(span)));
}

#[test]
fn the_days_between_a_passed_last_day_and_its_amendment_keep_their_status() {
    assert_kept(&[(40, LastDay(29))], &[(Valid, 30, 40)]);
    assert_kept(&[(60, LastDay(89))], &[(Expired, 50, 60)]);
}

#[test]
fn a_timely_amendment_and_a_renewal_keep_no_status() {
    assert_kept(&[], &[]);
    assert_kept(&[(20, LastDay(29))], &[]);
    assert_kept(&[(50, LastDay(89))], &[]);
    assert_kept(&[(60, Validity(60, 99))], &[]);
}

#[test]
fn kept_spans_merge_only_if_they_touch_and_have_one_status() {
    assert_kept(&[(35, Consent(false)), (40, LastDay(29))], &[(Valid, 30, 40)]);
    assert_kept(
        &[(35, Status(AeoStatus::Suspended)), (40, LastDay(29))],
        &[(Valid, 30, 35), (Suspended, 35, 40)],
    );
    assert_kept(&[(60, LastDay(69)), (80, LastDay(89))], &[(Expired, 50, 60), (Expired, 70, 80)]);
}
