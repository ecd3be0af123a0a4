//! The lifecycle of a record, and the permissions to change it.

use notary::code;
use precinto_contract::{
    Rejection, decode_stored,
    testing::{MockLedger, signer},
};
use precinto_protocol::{
    identity::Role,
    records::{
        ControlFacts, HistoryQuery, Notarize, Version, Withdraw, WithdrawNewest, WithdrawalReason,
    },
    state::RecordLogEntry,
};

use super::{
    ask, code_of, correct, facts, id, inspector, newest, notarize, tag, tagged, version, withdraw,
};

super::native_and_wasm!(
    in crate::control_results;
    every_version_is_the_newest_then_history_and_an_event,
    a_tag_leads_to_what_the_newest_version_says,
    who_signs_with_the_author_is_on_record,
    whoever_approves_is_another_person,
    the_same_version_is_notarized_once,
    only_the_newest_version_is_corrected,
    a_withdrawal_can_name_the_version_that_it_follows,
    nothing_follows_a_withdrawal,
    a_member_reaches_its_own_records_only,
    a_call_needs_an_author_and_a_method,
);

const UY: &str = "uy-dna";
const BR: &str = "br-rfb";

fn every_version_is_the_newest_then_history_and_an_event(mut ledger: MockLedger) {
    let mut versions: Vec<Version<ControlFacts>> = Vec::new();
    let mut check = |ledger: &MockLedger, topic: &str| {
        let version = newest(ledger, UY, id(1)).unwrap();
        let [(seen, payload)] = ledger.events() else { panic!("one event") };
        assert_eq!(seen, topic);
        assert_eq!(decode_stored::<Version<ControlFacts>>(payload).unwrap(), version);
        versions.push(version);
    };
    let first_ms = ledger.time_ms;
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    check(&ledger, "control-results.notarized");
    correct(&mut ledger, UY, 1, version(id(1), 2)).unwrap();
    check(&ledger, "control-results.corrected");
    withdraw(&mut ledger, UY, id(1)).unwrap();
    check(&ledger, "control-results.withdrawn");

    let query = HistoryQuery { member: UY.into(), id: id(1), from: 0 };
    let history: Vec<RecordLogEntry> = ask(&ledger, "history", &query);
    let kept = history.iter().map(|it| decode_stored(&it.payload).unwrap());
    assert_eq!(kept.collect::<Vec<Version<ControlFacts>>>(), versions);
    let [first, second, last] = &versions[..] else { panic!("three versions") };
    assert_eq!([first.number, second.number, last.number], [1, 2, 3]);
    assert_eq!((first.recorded_ms, &first.facts), (first_ms, &facts()));
    assert_eq!((first.member.as_str(), first.schema), (UY, version(id(1), 1).schema));
    assert_eq!((second.commitment, second.withdrawn), (version(id(1), 2).commitment, None));
    let withdrawn = Version {
        number: 3,
        recorded_ms: last.recorded_ms,
        withdrawn: Some(WithdrawalReason::Mistake),
        ..second.clone()
    };
    assert_eq!(*last, withdrawn, "all else is as before");
}

fn a_tag_leads_to_what_the_newest_version_says(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    let mut corrected = version(id(1), 2);
    corrected.tags = vec![tag(2), tag(3)];
    correct(&mut ledger, UY, 1, corrected).unwrap();
    withdraw(&mut ledger, UY, id(1)).unwrap();
    let here = [(UY.to_owned(), id(1))];
    assert_eq!(tagged(&ledger, tag(1), None, 10), [], "a wrong tag leads nowhere");
    assert_eq!(tagged(&ledger, tag(2), None, 10), here);
    assert_eq!(tagged(&ledger, tag(3), None, 10), here, "what is withdrawn stays visible");
}

fn who_signs_with_the_author_is_on_record(mut ledger: MockLedger) {
    let people = [UY, "pe-sunat", BR, "pe-sunat", UY].map(|it| signer(it, &[Role::Inspector]));
    ledger.call(&people, "notarize", &version(id(1), 1)).unwrap();
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().endorsed_by, [BR, "pe-sunat"]);
    correct(&mut ledger, UY, 1, version(id(1), 2)).unwrap();
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().endorsed_by, [""; 0]);
}

fn whoever_approves_is_another_person(mut ledger: MockLedger) {
    let [mut officer] = inspector(UY);
    let stated = Notarize { approved_by: Some([2; 16]), ..version(id(1), 1) };
    let by_key = ledger.call(&[officer.clone()], "notarize", &stated);
    assert_eq!(code_of(by_key), Rejection::BAD_ARGUMENTS, "only a node knows who is who");
    officer.pseudonym = Some([2; 16]);
    let alone = ledger.call(&[officer.clone()], "notarize", &stated);
    assert_eq!(code_of(alone), code::SAME_PERSON);
    officer.pseudonym = Some([1; 16]);
    ledger.call(&[officer.clone()], "notarize", &stated).unwrap();
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().approved_by, Some([2; 16]));

    let mut withdraw = |approver| {
        let reason = WithdrawalReason::Mistake;
        let args = Withdraw { id: id(1), reason, approved_by: Some([approver; 16]) };
        ledger.call(&[officer.clone()], "withdraw", &args)
    };
    assert_eq!(code_of(withdraw(1)), code::SAME_PERSON);
    withdraw(3).unwrap();
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().approved_by, Some([3; 16]));
}

fn the_same_version_is_notarized_once(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    let again = notarize(&mut ledger, UY, &version(id(1), 1));
    assert_eq!(code_of(again), code::ALREADY_NOTARIZED);
    assert_eq!(code_of(notarize(&mut ledger, UY, &version(id(1), 2))), code::RECORD_EXISTS);
    let same = correct(&mut ledger, UY, 1, version(id(1), 1));
    assert_eq!(code_of(same), code::ALREADY_NOTARIZED);
    correct(&mut ledger, UY, 1, version(id(1), 2)).unwrap();
    let again = correct(&mut ledger, UY, 1, version(id(1), 2));
    assert_eq!(code_of(again), code::ALREADY_NOTARIZED, "a retry says that it was done");
}

fn only_the_newest_version_is_corrected(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    for other in [0, 2, u32::MAX] {
        let refused = correct(&mut ledger, UY, other, version(id(1), 2));
        assert_eq!(code_of(refused), code::NOT_NEWEST, "{other}");
    }
    correct(&mut ledger, UY, 1, version(id(1), 2)).unwrap();
    let unseen = correct(&mut ledger, UY, 1, version(id(1), 3));
    assert_eq!(code_of(unseen), code::NOT_NEWEST);
}

fn a_withdrawal_can_name_the_version_that_it_follows(mut ledger: MockLedger) {
    ledger.query(WithdrawNewest::QUERY, &()).unwrap();
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    correct(&mut ledger, UY, 1, version(id(1), 2)).unwrap();
    let mut withdraw = |follows| {
        let plain = Withdraw { id: id(1), reason: WithdrawalReason::Mistake, approved_by: None };
        let args = WithdrawNewest::new(follows, plain);
        ledger.call(&[signer(UY, &[Role::Supervisor])], "withdraw", &args)
    };
    assert_eq!(code_of(withdraw(1)), code::NOT_NEWEST);
    withdraw(2).unwrap();
}

fn nothing_follows_a_withdrawal(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    withdraw(&mut ledger, UY, id(1)).unwrap();
    let corrected = correct(&mut ledger, UY, 2, version(id(1), 2));
    assert_eq!(code_of(corrected), code::RECORD_WITHDRAWN);
    assert_eq!(code_of(withdraw(&mut ledger, UY, id(1))), code::RECORD_WITHDRAWN);
    // The only exception is a withdrawal for the reason `rights`, which makes all holders erase the
    // record.
    let rights = Withdraw { id: id(1), reason: WithdrawalReason::Rights, approved_by: None };
    let mut take_back = || ledger.call(&[signer(UY, &[Role::Supervisor])], "withdraw", &rights);
    take_back().unwrap();
    assert_eq!(code_of(take_back()), code::RECORD_WITHDRAWN);
    assert_eq!(code_of(notarize(&mut ledger, UY, &version(id(1), 1))), code::RECORD_WITHDRAWN);
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().number, 3);
}

fn a_member_reaches_its_own_records_only(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    let corrected = correct(&mut ledger, BR, 1, version(id(1), 2));
    assert_eq!(code_of(corrected), code::UNKNOWN_RECORD);
    assert_eq!(code_of(withdraw(&mut ledger, BR, id(1))), code::UNKNOWN_RECORD);
    notarize(&mut ledger, BR, &version(id(1), 3)).expect("the same id is another record there");
    withdraw(&mut ledger, BR, id(1)).unwrap();
    let untouched = newest(&ledger, UY, id(1)).unwrap();
    assert_eq!((untouched.number, untouched.withdrawn), (1, None));
}

fn a_call_needs_an_author_and_a_method(mut ledger: MockLedger) {
    let args = version(id(1), 1);
    assert_eq!(code_of(ledger.call(&[], "notarize", &args)), Rejection::NO_AUTHOR);
    for method in ["record", "agree", "", "Notarize"] {
        let refused = ledger.call(&inspector(UY), method, &args);
        assert_eq!(code_of(refused), Rejection::UNKNOWN_METHOD, "{method}");
    }
    for method in ["notarize", "correct", ""] {
        assert_eq!(code_of(ledger.query(method, &args)), Rejection::UNKNOWN_METHOD, "{method}");
    }
}
