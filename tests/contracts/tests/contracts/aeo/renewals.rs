//! Renewals, corrections of the first day, and the consent after the end.

use aeo::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::{Amend, AsOf, ChangeStatus, Standing, Terms, schedule::Guard},
    cbor,
};

use super::{
    by_number, certify, change, code_of, date, history, native_and_wasm, officer, operator, terms,
};

native_and_wasm!(
    in crate::aeo;
    a_renewal_keeps_earlier_periods_and_gaps,
    an_amendment_before_a_renewal_keeps_the_renewal,
    a_passed_last_day_reaches_back_before_a_scheduled_renewal_too,
    a_correction_moves_the_first_day_and_keeps_later_amendments,
    a_correction_does_not_move_a_scheduled_renewal_over_past_days,
    the_consent_can_be_withdrawn_after_the_end,
    a_proposed_revocation_can_suspend,
);

const N: &str = "UY-1";

/// Grants an authorization from 2025-03-01 to 2028-02-29.
fn granted(mut ledger: MockLedger, today: &str) -> MockLedger {
    ledger.call(&officer("uy-dna"), "certify", &certify(operator(1), N)).expect("granted");
    ledger.time_ms = date(today).start_ms();
    ledger
}

fn until(last: &str, consent: bool) -> Terms {
    Terms { valid_until: Some(date(last)), consent, ..terms() }
}

/// Amends with a first day that is written as `renew DAY` or `correct DAY`, and returns the code of
/// the result.
fn amend(ledger: &mut MockLedger, first_day: &str, terms: Terms) -> String {
    let mut guard = Guard::default();
    guard.renews_from = first_day.strip_prefix("renew ").map(date);
    guard.corrected_from = first_day.strip_prefix("correct ").map(date);
    let args = Amend { operator: operator(1), number: N.into(), effective_ms: None, terms };
    ledger
        .call(&officer("uy-dna"), "amend", &(args, guard))
        .map_or_else(|it| it.code, |_| "ok".into())
}

/// Checks the status, the first day and the consent at the end of each day.
#[track_caller]
fn expect(ledger: &MockLedger, days: &[(&str, &str)]) {
    for (day, expected) in days {
        let as_of = AsOf { effective_ms: date(day).end_ms() - 1, recorded_ms: u64::MAX };
        let stood = by_number(ledger, "uy-dna", N, Some(as_of)).expect("known");
        let it = &stood.authorization;
        assert!(
            stood.standing != Standing::Valid || stood.since_ms == it.valid_from.start_ms(),
            "{day}"
        );
        assert_eq!(
            format!("{} {} {}", stood.standing, it.valid_from, it.terms.consent),
            *expected,
            "{day}"
        );
    }
}

fn a_renewal_keeps_earlier_periods_and_gaps(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2028-06-01");
    assert_eq!(amend(&mut ledger, "", until("2028-01-31", true)), code::EXPIRED);
    assert_eq!(amend(&mut ledger, "", until("2028-04-30", true)), "ok");
    assert_eq!(amend(&mut ledger, "renew 2025-03-01", until("2031-05-14", true)), "bad-arguments");
    assert_eq!(amend(&mut ledger, "renew 2028-05-15", until("2031-05-14", true)), "ok");
    expect(
        &ledger,
        &[
            ("2028-03-01", "valid 2025-03-01 true"),
            ("2028-05-14", "expired 2025-03-01 true"),
            ("2028-05-15", "valid 2028-05-15 true"),
        ],
    );
    // A last day that has passed counts from its end too.
    assert_eq!(amend(&mut ledger, "", until("2028-05-20", true)), "ok");
    expect(
        &ledger,
        &[("2028-05-20", "valid 2028-05-15 true"), ("2028-05-21", "expired 2028-05-15 true")],
    );
}

fn an_amendment_before_a_renewal_keeps_the_renewal(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2028-02-01");
    assert_eq!(amend(&mut ledger, "renew 2028-04-01", until("2031-03-31", true)), "ok");
    assert_eq!(amend(&mut ledger, "", terms()), code::NOTHING_TO_AMEND);
    assert_eq!(amend(&mut ledger, "", until("2028-02-29", false)), "ok");
    expect(
        &ledger,
        &[
            ("2028-01-31", "valid 2025-03-01 true"),
            ("2028-03-01", "expired 2025-03-01 false"),
            ("2031-03-31", "valid 2028-04-01 false"),
        ],
    );
    let now = ChangeStatus { effective_ms: None, ..change(&ledger, operator(1), N) };
    ledger.call(&officer("uy-dna"), "suspend", &now).expect("before the new period");
    expect(&ledger, &[("2028-02-01", "suspended 2025-03-01 false")]);
}

fn a_passed_last_day_reaches_back_before_a_scheduled_renewal_too(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2028-02-01");
    assert_eq!(amend(&mut ledger, "renew 2028-04-01", until("2031-03-31", true)), "ok");
    assert_eq!(amend(&mut ledger, "", until("2025-12-31", true)), "ok");
    expect(
        &ledger,
        &[
            ("2027-01-30", "valid 2025-03-01 true"),
            ("2027-01-31", "expired 2025-03-01 true"),
            ("2031-03-31", "valid 2028-04-01 true"),
        ],
    );
    assert_eq!(
        amend(&mut ledger, "correct 2028-04-01", until("2031-03-31", true)),
        code::NOTHING_TO_AMEND
    );
    assert_eq!(
        amend(&mut ledger, "correct 2028-04-01", until("2030-03-31", true)),
        "bad-arguments"
    );
}

fn a_correction_moves_the_first_day_and_keeps_later_amendments(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2026-06-01");
    assert_eq!(amend(&mut ledger, "", until("2028-02-29", false)), "ok");
    assert_eq!(amend(&mut ledger, "correct 2025-01-03", until("2028-02-29", false)), "ok");
    expect(
        &ledger,
        &[("2025-01-03", "valid 2025-01-03 true"), ("2026-06-01", "valid 2025-01-03 false")],
    );
    assert_eq!(amend(&mut ledger, "correct 2025-04-01", until("2028-02-29", false)), "ok");
    expect(
        &ledger,
        &[("2025-03-31", "not-yet-valid 2025-04-01 true"), ("2025-04-01", "valid 2025-04-01 true")],
    );

    ledger.time_ms = date("2028-06-01").start_ms();
    assert_eq!(amend(&mut ledger, "renew 2028-03-01", until("2031-03-31", false)), "ok");
    assert_eq!(
        amend(&mut ledger, "correct 2025-04-01", until("2031-03-31", false)),
        "bad-arguments"
    );
    assert_eq!(amend(&mut ledger, "correct 2028-04-01", until("2031-03-31", false)), "ok");
    expect(
        &ledger,
        &[("2028-03-31", "expired 2025-04-01 false"), ("2028-04-01", "valid 2028-04-01 false")],
    );

    // Earlier verifiers decode only arrays of seven elements.
    let lengths = history(&ledger, operator(1), "uy-dna", N, 0)
        .into_iter()
        .map(|it| cbor::encode(&it.1)[0] & 0x1f);
    assert_eq!(Vec::from_iter(lengths), [7, 7, 8, 8, 8, 8, 7, 8, 8]);
}

fn a_correction_does_not_move_a_scheduled_renewal_over_past_days(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2028-01-10");
    let renewed = || until("2031-03-31", false);
    assert_eq!(amend(&mut ledger, "renew 2028-04-01", renewed()), "ok");
    assert_eq!(amend(&mut ledger, "correct 2025-04-01", renewed()), code::LATER_AMENDMENT);
    assert_eq!(amend(&mut ledger, "correct 2028-01-09", renewed()), code::LATER_AMENDMENT);
    assert_eq!(amend(&mut ledger, "correct 2028-02-01", renewed()), "ok");
    expect(
        &ledger,
        &[("2027-07-01", "valid 2025-03-01 true"), ("2028-03-15", "valid 2028-02-01 false")],
    );
}

fn the_consent_can_be_withdrawn_after_the_end(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2028-06-01");
    assert_eq!(
        amend(&mut ledger, "", Terms { record: None, ..until("2028-02-29", false) }),
        code::EXPIRED
    );
    assert_eq!(amend(&mut ledger, "", until("2028-02-29", false)), "ok");
    assert_eq!(amend(&mut ledger, "", terms()), code::EXPIRED);
    expect(
        &ledger,
        &[("2028-02-29", "valid 2025-03-01 true"), ("2028-06-01", "expired 2025-03-01 false")],
    );

    let backdated = ChangeStatus {
        effective_ms: Some(date("2028-02-01").start_ms()),
        ..change(&ledger, operator(1), N)
    };
    ledger.call(&officer("uy-dna"), "withdraw", &backdated).expect("within its validity");
    assert_eq!(
        amend(&mut ledger, "renew 2028-06-01", until("2031-03-31", false)),
        code::TERMINAL_STATUS
    );
}

fn a_proposed_revocation_can_suspend(ledger: MockLedger) {
    let mut ledger = granted(ledger, "2026-06-01");
    let mut guard = Guard::default();
    guard.suspends = Some(true);
    let since = ChangeStatus {
        effective_ms: Some(date("2026-05-10").start_ms()),
        ..change(&ledger, operator(1), N)
    };
    ledger.call(&officer("uy-dna"), "revoke", &(&since, &guard)).expect("proposed");
    expect(
        &ledger,
        &[("2026-05-09", "valid 2025-03-01 true"), ("2026-05-10", "suspended 2025-03-01 true")],
    );
    assert_eq!(
        code_of(ledger.call(&officer("uy-dna"), "revoke", &(&since, &guard))),
        code::PENDING_EXISTS
    );
}
