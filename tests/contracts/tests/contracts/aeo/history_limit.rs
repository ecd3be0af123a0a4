//! The limit of a history counts every transition that a call would record.

use aeo::{MAX_TRANSITIONS, code};
use precinto_protocol::{aeo::Terms, hash::Hash};

use super::{
    code_of,
    diary::{Diary, no_record, until},
    terms,
};

const TODAY: &str = "2027-06-01";

/// Returns an authorization whose history has room for `room` more transitions.
fn with_room_for(room: usize) -> Diary {
    let mut diary = Diary::new(TODAY);
    for round in 1..MAX_TRANSITIONS - room {
        diary.amend(None, Terms { record: Some(Hash([round as u8; 32])), ..terms() }).unwrap();
    }
    diary
}

#[test]
fn an_amendment_can_take_the_last_place() {
    let mut diary = with_room_for(1);
    diary.amend(None, no_record(terms())).unwrap();
    assert_eq!(code_of(diary.amend(None, terms())), code::HISTORY_FULL);
}

#[test]
fn a_prolongation_after_a_gap_needs_room_for_its_reinstatement() {
    let prolong =
        |room| with_room_for(room).on("2028-06-01").amend(Some("2028-04-01"), until("2029-12-31"));
    assert_eq!(
        prolong(2).unwrap(),
        ["2028-04-01: 2025-03-01 to 2029-12-31", "2028-04-01: reinstate"]
    );
    assert_eq!(code_of(prolong(1)), code::HISTORY_FULL);
}

#[test]
fn a_reinstatement_needs_room_for_the_scheduled_end_that_survives_it() {
    let reinstate = |room: usize| {
        let mut diary = with_room_for(room + 2);
        diary.change("suspend", TODAY).unwrap();
        diary.change("withdraw", "2027-08-01").unwrap();
        diary.change("reinstate", TODAY)
    };
    assert_eq!(reinstate(2).unwrap(), ["2027-06-01: reinstate", "2027-08-01: withdraw"]);
    assert_eq!(code_of(reinstate(1)), code::HISTORY_FULL);
}

#[test]
fn a_full_history_advances_neither_a_scheduled_suspension_nor_a_scheduled_end() {
    let mut diary = with_room_for(1);
    diary.change("suspend", "2027-08-01").unwrap();
    let revocation = diary.guarded(|it| it.suspends = Some(true)).change("revoke", "2027-07-01");
    assert_eq!(code_of(revocation), code::HISTORY_FULL);
    diary.change("withdraw", "2027-10-01").unwrap();
    assert_eq!(code_of(diary.change("withdraw", "2027-09-01")), code::HISTORY_FULL);
}
