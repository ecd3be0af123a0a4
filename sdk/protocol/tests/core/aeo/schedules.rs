//! Scheduled changes, and the transitions that replace or cancel them.

use precinto_protocol::aeo::{
    AeoStatus, Date, Moment,
    schedule::{
        Phase::{self, Applied, Cancellation, Replaced, Scheduled},
        amendments_after, deciding_at, first_day, phases, statuses_after,
    },
    standing::Deciding,
};

use super::samples::{Change, day, history};

const SUSPEND: Change = Change::Status(AeoStatus::Suspended);
const REINSTATE: Change = Change::Status(AeoStatus::Valid);
const WITHDRAW: Change = Change::Status(AeoStatus::Withdrawn);

#[test]
fn a_change_stays_scheduled_unless_a_later_one_of_its_kind_takes_effect_no_later() {
    // Every time line of a grant and three changes, each of two kinds and three effective times.
    for case in 0..6 * 6 * 6 {
        let moment = |choice: u64| Moment {
            recorded_ms: 9,
            effective_ms: 1 + choice / 2,
            status: choice.is_multiple_of(2).then_some(AeoStatus::Valid),
        };
        let moments = [2, case % 6, case / 6 % 6, case / 36].map(moment);
        let of_kind =
            |is_status| (1..4).filter(move |&it| moments[it].status.is_some() == is_status);
        for time_ms in 0..=3 {
            let scheduled = |is_status| {
                let stays = |&index: &usize| {
                    let effective_ms = moments[index].effective_ms;
                    let overrides =
                        |it: usize| it > index && moments[it].effective_ms <= effective_ms;
                    effective_ms > time_ms && !of_kind(is_status).any(overrides)
                };
                Vec::from_iter(of_kind(is_status).filter(stays))
            };
            assert_eq!(statuses_after(&moments, time_ms), scheduled(true), "{moments:?} {time_ms}");
            assert_eq!(
                amendments_after(&moments, time_ms),
                scheduled(false),
                "{moments:?} {time_ms}"
            );
            let last = |is_status| {
                of_kind(is_status).rfind(|&it| moments[it].effective_ms <= time_ms).unwrap_or(0)
            };
            let expected = Deciding { status: last(true), terms: last(false) };
            assert_eq!(deciding_at(&moments, time_ms), expected, "{moments:?} {time_ms}");
        }
    }
}

#[test]
fn the_first_day_is_the_earliest_on_which_a_transition_takes_effect() {
    let moment = |effective_ms| Moment { recorded_ms: day(1), effective_ms, status: None };
    assert_eq!(first_day(&[day(10), day(7) + 1, day(20)].map(moment)), Date(7));
}

/// Asserts the phases of the changes after the grant. Each change has its recorded and its
/// effective time. All times are milliseconds of day 20.
#[track_caller]
fn assert_phases(changes: &[(u64, u64, Change)], now: u64, expected: &[Phase]) {
    let timed = |&(recorded, effective, change)| (day(20) + recorded, day(20) + effective, change);
    let history = history(&Vec::from_iter(changes.iter().map(timed)));
    assert_eq!(phases(&history, day(20) + now), [&[Applied], expected].concat());
}

#[test]
fn a_grant_is_applied_at_once_and_a_change_at_its_effective_time() {
    assert_eq!(phases(&history(&[]), day(5)), [Applied]);
    assert_phases(&[(1, 10, SUSPEND)], 9, &[Scheduled]);
    assert_phases(&[(1, 10, SUSPEND)], 10, &[Applied]);
    assert_phases(&[(1, 10, SUSPEND)], 11, &[Applied]);
}

#[test]
fn a_change_replaces_those_of_its_kind_that_are_scheduled_for_the_same_time_or_later() {
    assert_phases(&[(1, 10, SUSPEND), (2, 9, WITHDRAW)], 3, &[Replaced, Scheduled]);
    assert_phases(&[(1, 10, SUSPEND), (2, 10, WITHDRAW)], 3, &[Replaced, Scheduled]);
    assert_phases(&[(1, 10, SUSPEND), (2, 11, WITHDRAW)], 3, &[Scheduled, Scheduled]);
    assert_phases(&[(1, 10, SUSPEND), (2, 9, Change::LastDay(60))], 3, &[Scheduled, Scheduled]);
    let amendments = [(1, 10, Change::LastDay(60)), (2, 9, Change::LastDay(70))];
    assert_phases(&amendments, 3, &[Replaced, Scheduled]);
}

#[test]
fn a_backdated_change_does_not_replace_one_that_has_taken_effect() {
    assert_phases(&[(1, 10, SUSPEND), (9, 5, WITHDRAW)], 20, &[Replaced, Applied]);
    assert_phases(&[(1, 10, SUSPEND), (10, 5, WITHDRAW)], 20, &[Applied, Applied]);
}

#[test]
fn repeating_a_scheduled_change_does_not_replace_it() {
    assert_phases(&[(1, 10, SUSPEND), (2, 10, SUSPEND)], 3, &[Scheduled, Scheduled]);
}

#[test]
fn repeating_the_value_before_a_scheduled_change_cancels_that_change() {
    for effective in [0, 2, 9, 10] {
        let statuses = [(1, 10, SUSPEND), (2, effective, REINSTATE)];
        assert_phases(&statuses, 3, &[Replaced, Cancellation]);
        let terms = [(1, 10, Change::Consent(false)), (2, effective, Change::Consent(true))];
        assert_phases(&terms, 3, &[Replaced, Cancellation]);
    }
}

#[test]
fn undoing_a_change_in_the_millisecond_in_which_it_took_effect_is_no_cancellation() {
    let changes = [(1, 5, SUSPEND), (2, 10, WITHDRAW), (5, 5, REINSTATE)];
    assert_phases(&changes, 5, &[Applied, Replaced, Applied]);
}

#[test]
fn a_cancellation_is_never_replaced() {
    let changes = [(1, 10, SUSPEND), (2, 10, REINSTATE), (3, 5, WITHDRAW)];
    assert_phases(&changes, 4, &[Replaced, Cancellation, Scheduled]);
}
