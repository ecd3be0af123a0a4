//! The versions that an amendment, a renewal or a correction records.

use aeo::code;
use precinto_protocol::aeo::schedule::Term;

use super::{
    code_of, date,
    diary::{Diary, no_consent, no_record, until},
    terms,
};

#[test]
fn only_a_passed_last_day_without_a_stated_time_is_backdated() {
    for (day, last, expected) in [
        (None, "2029-12-31", "2027-06-01: 2025-03-01 to 2029-12-31"),
        (None, "2027-06-01", "2027-06-01: 2025-03-01 to 2027-06-01"),
        (None, "2027-03-31", "2027-04-01: 2025-03-01 to 2027-03-31"),
        (Some("2027-05-01"), "2027-03-31", "2027-05-01: 2025-03-01 to 2027-03-31"),
    ] {
        assert_eq!(Diary::new("2027-06-01").amend(day, until(last)).unwrap(), [expected]);
    }
}

#[test]
fn a_prolongation_after_the_expiry_keeps_the_later_amendments_that_still_differ() {
    let mut diary = Diary::new("2027-12-01");
    diary.amend(None, until("2028-03-31")).unwrap();
    diary.on("2028-01-01").amend(None, no_record(until("2028-03-31"))).unwrap();
    assert_eq!(
        diary.on("2028-06-01").amend(Some("2027-11-01"), no_record(until("2029-12-31"))).unwrap(),
        ["2027-11-01: 2025-03-01 to 2029-12-31", "2028-01-01: 2025-03-01 to 2029-12-31, no record"]
    );
}

#[test]
fn a_prolongation_reinstates_only_after_a_gap_that_is_over() {
    for (day, last, reinstates) in [
        ("2028-02-01", "2029-12-31", false),
        ("2028-03-01", "2029-12-31", false),
        ("2028-03-02", "2029-12-31", true),
        ("2028-06-01", "2029-12-31", true),
        ("2028-06-02", "2029-12-31", false),
        ("2028-04-01", "2028-03-15", false),
        ("2028-04-01", "2028-03-31", false),
        ("2028-04-01", "2028-04-01", true),
    ] {
        let mut expected = vec![format!("{day}: 2025-03-01 to {last}")];
        expected.extend(reinstates.then(|| format!("{day}: reinstate")));
        assert_eq!(Diary::new("2028-06-01").amend(Some(day), until(last)).unwrap(), expected);
    }
}

#[test]
fn a_prolongation_neither_lifts_a_suspension_nor_repeats_a_reinstatement() {
    for reinstated in [None, Some("2028-04-01"), Some("2028-05-01")] {
        let mut diary = Diary::new("2028-02-01");
        diary.change("suspend", "2028-02-01").unwrap();
        if let Some(day) = reinstated {
            diary.change("reinstate", day).unwrap();
        }
        let lines = diary.on("2028-06-01").amend(Some("2028-04-01"), until("2029-12-31"));
        assert_eq!(lines.unwrap(), ["2028-04-01: 2025-03-01 to 2029-12-31"], "{reinstated:?}");
    }
}

#[test]
fn only_a_cancellation_that_restores_the_terms_is_backdated() {
    for (cancels, amended, expected) in [
        (true, terms(), "2025-03-01: 2025-03-01 to 2028-02-29"),
        (false, terms(), "2027-07-01: 2025-03-01 to 2028-02-29"),
        (true, no_consent(terms()), "2027-07-01: 2025-03-01 to 2028-02-29, no consent"),
    ] {
        let mut diary = Diary::new("2027-06-01");
        diary.amend(Some("2027-07-01"), no_record(terms())).unwrap();
        let lines = diary.guarded(|it| it.cancels = cancels).amend(Some("2027-07-01"), amended);
        assert_eq!(lines.unwrap(), [expected]);
    }
}

#[test]
fn a_renewal_can_be_cancelled_unless_an_amendment_follows_it() {
    let cancel = |diary: &mut Diary| {
        diary.guarded(|it| it.overwrite = vec![Term::Record]);
        diary.guarded(|it| it.cancels = true).amend(Some("2028-02-01"), terms())
    };
    for renewed in [terms(), until("2031-01-31")] {
        let mut diary = Diary::new("2028-01-01");
        diary.renew("2028-02-01", renewed.clone()).unwrap();
        assert_eq!(cancel(&mut diary).unwrap(), ["2025-03-01: 2025-03-01 to 2028-02-29"]);
        diary.renew("2028-02-01", renewed.clone()).unwrap();
        diary.amend(Some("2028-02-15"), no_record(renewed)).unwrap();
        assert_eq!(code_of(cancel(&mut diary)), code::LATER_AMENDMENT);
    }
}

#[test]
fn a_scheduled_renewal_is_recorded_again_after_an_amendment() {
    let mut diary = Diary::new("2028-02-01");
    let renewal = "2028-04-01: 2028-04-01 to 2031-03-31";
    assert_eq!(diary.renew("2028-04-01", until("2031-03-31")).unwrap(), [renewal]);
    assert_eq!(
        diary.amend(None, until("2028-03-15")).unwrap(),
        ["2028-02-01: 2025-03-01 to 2028-03-15", renewal]
    );
    assert_eq!(
        diary.amend(None, until("2027-12-31")).unwrap(),
        ["2028-01-01: 2025-03-01 to 2027-12-31", renewal]
    );
}

#[test]
fn a_renewal_withdraws_the_consent_at_once_but_gives_it_only_for_the_new_period() {
    let renewal = "2028-04-01: 2028-04-01 to 2031-03-31, no consent";
    let renew = |today| Diary::new(today).renew("2028-04-01", no_consent(until("2031-03-31")));
    assert_eq!(
        renew("2028-02-01").unwrap(),
        ["2028-02-01: 2025-03-01 to 2028-02-29, no consent", renewal]
    );
    assert_eq!(renew("2028-04-01").unwrap(), [renewal]);

    let mut diary = Diary::new("2028-02-01");
    diary.amend(None, no_consent(terms())).unwrap();
    let lines = diary.renew("2028-04-01", until("2031-03-31"));
    assert_eq!(lines.unwrap(), ["2028-04-01: 2028-04-01 to 2031-03-31"]);
}

#[test]
fn a_new_first_day_comes_alone_and_not_before_a_scheduled_amendment() {
    let mut diary = Diary::new("2028-01-01");
    let day = Some(date("2028-02-01"));
    let both = diary.guarded(|it| it.corrected_from = day).renew("2028-02-01", terms());
    let timed = diary.guarded(|it| it.renews_from = day).amend(Some("2028-02-01"), terms());
    let suspension = diary.guarded(|it| it.renews_from = day).change("suspend", "2028-02-01");
    assert_eq!([both, timed, suspension].map(code_of), ["bad-arguments"; 3]);
    diary.amend(Some("2028-02-15"), no_record(terms())).unwrap();
    assert_eq!(code_of(diary.renew("2028-02-01", terms())), code::LATER_AMENDMENT);
    assert_eq!(code_of(diary.correct("2025-04-01", terms())), code::LATER_AMENDMENT);
}

#[test]
fn a_correction_changes_the_last_day_of_the_whole_period_and_other_terms_from_now() {
    let correct = |first_day, terms| {
        let mut diary = Diary::new("2027-01-01");
        diary.amend(None, until("2028-12-31")).unwrap();
        diary.on("2027-06-01").correct(first_day, terms).unwrap()
    };
    assert_eq!(
        correct("2025-02-01", no_record(until("2028-12-31"))),
        [
            "2025-02-01: 2025-02-01 to 2028-02-29",
            "2027-01-01: 2025-02-01 to 2028-12-31",
            "2027-06-01: 2025-02-01 to 2028-12-31, no record",
        ]
    );
    assert_eq!(
        correct("2025-02-01", until("2029-06-30")),
        ["2025-02-01: 2025-02-01 to 2029-06-30", "2027-01-01: 2025-02-01 to 2029-06-30"]
    );
    assert_eq!(
        correct("2028-03-01", until("2028-12-31")),
        ["2025-03-01: 2028-03-01 to 2028-12-31", "2027-01-01: 2028-03-01 to 2028-12-31"],
        "no version ends before it begins"
    );
}

#[test]
fn a_postponed_renewal_returns_its_first_days_to_the_previous_period() {
    let mut diary = Diary::new("2028-04-01");
    diary.renew("2028-04-01", until("2031-03-31")).unwrap();
    diary.on("2028-05-01").amend(None, no_record(until("2031-03-31"))).unwrap();
    assert_eq!(
        diary.on("2028-06-01").correct("2028-05-15", no_record(until("2031-03-31"))).unwrap(),
        ["2028-04-01: 2025-03-01 to 2028-02-29", "2028-05-15: 2028-05-15 to 2031-03-31, no record"]
    );
}

#[test]
fn a_renewal_moves_into_the_previous_period_only_once_it_has_begun() {
    let correct = |today, first_day| {
        let mut diary = Diary::new(today);
        diary.renew("2028-04-01", until("2031-03-31")).unwrap();
        diary.correct(first_day, until("2031-03-31"))
    };
    assert_eq!(code_of(correct("2028-03-31", "2028-02-29")), code::LATER_AMENDMENT);
    for (today, day) in [("2028-03-31", "2028-03-01"), ("2028-04-01", "2028-02-29")] {
        assert_eq!(correct(today, day).unwrap(), [format!("{day}: {day} to 2031-03-31")]);
    }
}
