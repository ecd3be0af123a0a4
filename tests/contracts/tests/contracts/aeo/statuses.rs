//! The transitions that a change of status records, and the reasons for refusing one.

use aeo::code;

use super::{
    code_of,
    diary::{Diary, no_consent, no_record, until},
    terms,
};

const TODAY: &str = "2027-06-01";

#[test]
fn a_suspension_can_end_at_the_start_of_its_first_day() {
    let mut diary = Diary::new(TODAY);
    diary.change("suspend", TODAY).unwrap();
    assert_eq!(diary.change("reinstate", TODAY).unwrap(), ["2027-06-01: reinstate"]);
}

#[test]
fn a_reinstatement_cancels_only_the_next_scheduled_suspension() {
    let mut diary = Diary::new(TODAY);
    for (method, day) in
        [("suspend", "2027-07-01"), ("reinstate", "2027-08-01"), ("suspend", "2027-09-01")]
    {
        diary.change(method, day).unwrap();
    }
    assert_eq!(
        diary.change("reinstate", TODAY).unwrap(),
        ["2027-06-01: reinstate", "2027-09-01: suspend"]
    );
}

#[test]
fn a_change_without_effect_is_told_whether_the_status_is_present_or_scheduled() {
    let assert_told = |diary: &mut Diary, method, day, expected| {
        let failure = diary.change(method, day).expect_err(expected);
        assert!(failure.message.ends_with(expected), "{failure}");
    };
    let mut diary = Diary::new(TODAY);
    assert_told(&mut diary, "reinstate", TODAY, "is valid, not suspended");
    diary.change("suspend", TODAY).unwrap();
    assert_told(&mut diary, "suspend", TODAY, "already suspended, since 2027-06-01");
    diary.change("reinstate", "2027-07-01").unwrap();
    assert_told(&mut diary, "reinstate", "2027-07-02", "scheduled to be valid from 2027-07-01");
}

#[test]
fn a_change_of_status_may_follow_the_first_version_of_the_last_amendment() {
    let follow = |diary: &mut Diary, method| {
        diary.guarded(|it| it.follows = Some(2)).change(method, "2028-06-01")
    };
    let mut renewed = Diary::new("2028-06-01");
    assert_eq!(renewed.renew("2028-07-01", no_consent(until("2031-06-30"))).unwrap().len(), 2);
    assert_eq!(follow(&mut renewed, "suspend").unwrap(), ["2028-06-01: suspend"]);
    assert_eq!(code_of(follow(&mut renewed, "reinstate")), code::NOT_NEWEST);

    let mut resumed = Diary::new("2028-06-01");
    assert_eq!(resumed.amend(Some("2028-04-01"), until("2029-12-31")).unwrap().len(), 2);
    assert_eq!(follow(&mut resumed, "suspend").unwrap(), ["2028-06-01: suspend"]);

    let mut amended_twice = Diary::new("2028-01-01");
    amended_twice.amend(None, no_record(terms())).unwrap();
    amended_twice.on("2028-01-02").amend(None, terms()).unwrap();
    assert_eq!(code_of(follow(&mut amended_twice, "suspend")), code::NOT_NEWEST);
}

#[test]
fn a_revocation_that_also_suspends_is_proposed_even_if_already_suspended() {
    let revoke =
        |diary: &mut Diary| diary.guarded(|it| it.suspends = Some(true)).change("revoke", TODAY);
    assert_eq!(revoke(&mut Diary::new(TODAY)).unwrap(), ["2027-06-01: suspend", "proposed"]);
    let mut suspended = Diary::new(TODAY);
    suspended.change("suspend", TODAY).unwrap();
    assert_eq!(revoke(&mut suspended).unwrap(), ["proposed"]);
}
