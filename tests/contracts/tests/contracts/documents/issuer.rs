//! The issuer's calls, and the validation of their input.

use documents::code;
use precinto_contract::{Rejection, testing::MockLedger};
use precinto_protocol::{
    aeo::{AsOf, Date},
    cbor,
    documents::{
        DocumentAction, DocumentChange, DocumentKind, DocumentStanding, DocumentStatus,
        HistoryQuery, Issue, Replace, Revoke, RevokeReason, standing,
    },
    hash::Hash,
    state::RecordLogEntry,
};

use super::{
    BR, UY, answer, ask, bill, carnet, code_of, date, document, file, issue, native_and_wasm,
    officer, titles::surrender,
};

native_and_wasm![
    in crate::documents;
    the_four_questions_are_answered,
    a_document_stands_by_its_dates_and_its_status,
    one_file_is_issued_once_by_whoever,
    only_the_issuer_revokes_and_replaces,
    what_ended_stays_so,
    error_and_fraud_follow_any_other_status_and_are_final,
    a_replacement_and_what_it_replaces_name_each_other,
    fields_must_fit_the_kind,
    a_call_needs_an_author,
];

const ORIGIN: DocumentKind = DocumentKind::CertificateOfOrigin;

fn revoke(document: Hash) -> Revoke {
    Revoke { document, reason: RevokeReason::Fraud }
}

fn the_four_questions_are_answered(mut ledger: MockLedger) {
    let issued_ms = ledger.time_ms;
    let args = bill(&ledger, file(1), 1);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    let found = answer(&ledger, file(1), None).expect("existence");
    assert_eq!(found.document.digest, file(1), "integrity: what was asked for");
    assert_eq!((found.document.issuer.as_str(), found.standing), (UY, DocumentStanding::Valid));
    let title = found.document.title.clone().expect("ownership");
    assert_eq!((title.holder, title.number, title.since_ms), (super::key(1), 0, issued_ms));
    assert_eq!(found.document.issued_ms, issued_ms);
    let transaction = ledger.host().call_context().transaction;
    assert_eq!(Some(found.document.issue), transaction, "its receipt proves the existence");
    assert_eq!(answer(&ledger, file(2), None), None, "one changed comma is another digest");

    let change = DocumentChange { action: DocumentAction::Issue, document: found.document };
    assert_eq!(ledger.events(), [("documents.issued".into(), cbor::encode(&change))]);
}

fn a_document_stands_by_its_dates_and_its_status(mut ledger: MockLedger) {
    let args = Issue { valid_from: date("2026-01-02"), ..issue(file(1), ORIGIN) };
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    let standing = |ledger: &MockLedger| answer(ledger, file(1), None).unwrap().standing;
    assert_eq!(standing(&ledger), DocumentStanding::NotYetValid);
    ledger.time_ms = date("2026-01-02").start_ms();
    assert_eq!(standing(&ledger), DocumentStanding::Valid);
    ledger.time_ms = date("2026-12-31").end_ms() - 1;
    assert_eq!(standing(&ledger), DocumentStanding::Valid);
    ledger.time_ms += 1;
    assert_eq!(standing(&ledger), DocumentStanding::Expired);
    ledger.call(&officer(UY), "revoke", &revoke(file(1))).expect("also an expired one");
    assert_eq!(standing(&ledger), DocumentStanding::Revoked);
    assert_eq!(document(&ledger, file(1)).reason, Some(RevokeReason::Fraud));
    let before = answer(&ledger, file(1), Some(date("2026-06-01").start_ms())).unwrap();
    assert_eq!((before.standing, before.document.reason), (DocumentStanding::Valid, None));
    let unborn = answer(&ledger, file(1), Some(date("2025-06-01").start_ms()));
    assert_eq!(unborn, None);
}

fn one_file_is_issued_once_by_whoever(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "issue", &issue(file(1), ORIGIN)).expect("issued");
    for member in [UY, BR] {
        let again = ledger.call(&officer(member), "issue", &issue(file(1), ORIGIN));
        assert_eq!(code_of(again), code::DOCUMENT_EXISTS);
    }
    let by = Replace { document: file(1), by: issue(file(1), ORIGIN) };
    assert_eq!(code_of(ledger.call(&officer(UY), "replace", &by)), code::DOCUMENT_EXISTS);
}

fn only_the_issuer_revokes_and_replaces(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "issue", &issue(file(1), ORIGIN)).expect("issued");
    let by = |document| Replace { document, by: issue(file(2), ORIGIN) };
    let br = officer(BR);
    let uy = officer(UY);
    assert_eq!(code_of(ledger.call(&br, "revoke", &revoke(file(1)))), code::NOT_THE_ISSUER);
    assert_eq!(code_of(ledger.call(&br, "replace", &by(file(1)))), code::NOT_THE_ISSUER);
    assert_eq!(code_of(ledger.call(&uy, "revoke", &revoke(file(9)))), code::UNKNOWN_DOCUMENT);
    assert_eq!(code_of(ledger.call(&uy, "replace", &by(file(9)))), code::UNKNOWN_DOCUMENT);
    assert_eq!(document(&ledger, file(1)).status, DocumentStatus::Valid);
}

fn what_ended_stays_so(mut ledger: MockLedger) {
    let uy = officer(UY);
    for number in [1, 2] {
        ledger.call(&uy, "issue", &issue(file(number), ORIGIN)).expect("issued");
    }
    ledger.call(&uy, "revoke", &revoke(file(1))).expect("revoked");
    let by = Replace { document: file(2), by: issue(file(3), ORIGIN) };
    ledger.call(&uy, "replace", &by).expect("replaced");
    for (document, expected) in
        [(file(1), code::DOCUMENT_REVOKED), (file(2), code::DOCUMENT_REPLACED)]
    {
        let lost = Revoke { document, reason: RevokeReason::Lost };
        assert_eq!(code_of(ledger.call(&uy, "revoke", &lost)), expected);
        let by = Replace { document, by: issue(file(4), ORIGIN) };
        assert_eq!(code_of(ledger.call(&uy, "replace", &by)), expected);
    }
}

fn error_and_fraud_follow_any_other_status_and_are_final(mut ledger: MockLedger) {
    let uy = officer(UY);
    for (first, reason) in [(10, RevokeReason::Error), (20, RevokeReason::Fraud)] {
        let [replaced, revoked, surrendered, replacement] = [0, 1, 2, 3].map(|it| file(first + it));
        for args in [issue(replaced, ORIGIN), issue(revoked, ORIGIN), bill(&ledger, surrendered, 1)]
        {
            ledger.call(&uy, "issue", &args).expect("issued");
        }
        let day_of_import = ledger.time_ms;
        ledger.time_ms += 1;
        let by = Replace { document: replaced, by: issue(replacement, ORIGIN) };
        ledger.call(&uy, "replace", &by).expect("replaced");
        let request = Revoke { document: revoked, reason: RevokeReason::Request };
        ledger.call(&uy, "revoke", &request).expect("revoked");
        surrender(&mut ledger, surrendered, 1, 1).expect("surrendered");

        for document in [replaced, revoked, surrendered] {
            let void = Revoke { document, reason };
            assert_eq!(code_of(ledger.call(&officer(BR), "revoke", &void)), code::NOT_THE_ISSUER);
            ledger.call(&uy, "revoke", &void).expect("declared void");
            let history: Vec<RecordLogEntry> =
                ask(&ledger, "history", &HistoryQuery { document, from: 0 });
            let as_of = AsOf { effective_ms: day_of_import, recorded_ms: u64::MAX };
            let then = standing(&history, as_of).unwrap().unwrap();
            assert_eq!(
                (then.standing, then.document.reason),
                (DocumentStanding::Revoked, Some(reason))
            );
            for &reason in RevokeReason::ALL {
                let again = ledger.call(&uy, "revoke", &Revoke { document, reason });
                assert_eq!(code_of(again), code::DOCUMENT_REVOKED);
            }
            let by = Replace { document, by: issue(file(99), ORIGIN) };
            assert_eq!(code_of(ledger.call(&uy, "replace", &by)), code::DOCUMENT_REVOKED);
        }
        assert_eq!(document(&ledger, replaced).replaced_by, Some(replacement));
        assert_eq!(document(&ledger, replacement).status, DocumentStatus::Valid);
    }

    ledger.call(&uy, "issue", &carnet(file(1), &[1])).expect("issued");
    let by = |number| Replace { document: file(1), by: carnet(file(number), &[]) };
    ledger.call(&uy, "replace", &by(2)).expect("replaced");
    ledger.call(&uy, "revoke", &revoke(file(1))).expect("declared void");
    let again = ledger.call(&uy, "replace", &by(3));
    assert_eq!(code_of(again), code::DOCUMENT_REVOKED, "the goods are under the replacement");
}

fn a_replacement_and_what_it_replaces_name_each_other(mut ledger: MockLedger) {
    let uy = officer(UY);
    ledger.call(&uy, "issue", &issue(file(1), ORIGIN)).expect("issued");
    let other_kind = Replace { document: file(1), by: issue(file(2), DocumentKind::Phytosanitary) };
    assert_eq!(code_of(ledger.call(&uy, "replace", &other_kind)), "bad-arguments");
    let by = Replace { document: file(1), by: issue(file(2), ORIGIN) };
    ledger.call(&uy, "replace", &by).expect("replaced");
    let topics: Vec<&str> = ledger.events().iter().map(|(topic, _)| topic.as_str()).collect();
    assert_eq!(topics, ["documents.issued", "documents.replaced"]);
    let old = document(&ledger, file(1));
    let new = document(&ledger, file(2));
    assert_eq!((old.status, old.replaced_by), (DocumentStatus::Replaced, Some(file(2))));
    assert_eq!((new.status, new.replaces), (DocumentStatus::Valid, Some(file(1))));
}

fn fields_must_fit_the_kind(mut ledger: MockLedger) {
    let holder = bill(&ledger, file(1), 1).holder;
    let ok = issue(file(1), ORIGIN);
    let ata = carnet(file(1), &[1]);
    let day_after_last = Date(Date::LAST.0 + 1);
    let cases = [
        (Issue { valid_until: Some(date("2025-12-31")), ..ok.clone() }, "valid_until"),
        (Issue { valid_until: Some(day_after_last), ..ok.clone() }, "valid_until"),
        (Issue { valid_from: day_after_last, valid_until: None, ..ok.clone() }, "valid_from"),
        (Issue { items: vec![1], ..ok.clone() }, "items"),
        (Issue { holder: holder.clone(), ..ok.clone() }, "holder"),
        (Issue { holder, ..ata.clone() }, "holder"),
        (Issue { valid_until: None, ..ata.clone() }, "valid_until"),
        (Issue { items: vec![], ..ata.clone() }, "items"),
        (Issue { items: vec![3, 0], ..ata.clone() }, "items"),
        (Issue { items: vec![1; documents::MAX_ITEMS + 1], ..ata }, "items"),
    ];
    for (args, field) in cases {
        let failure = ledger.call(&officer(UY), "issue", &args).expect_err(field);
        assert_eq!(failure.code, "bad-arguments", "{args:?}");
        // The engine adds a prefix to the message.
        assert!(failure.message.contains(&format!("{field}: ")), "{failure}");
    }
    ledger.call(&officer(UY), "issue", &ok).expect("what is right of it");
}

fn a_call_needs_an_author(mut ledger: MockLedger) {
    let result = ledger.call(&[], "issue", &issue(file(1), ORIGIN));
    assert_eq!(code_of(result), Rejection::NO_AUTHOR);
    ledger.call(&officer(UY), "issue", &issue(file(1), ORIGIN)).expect("issued");
    assert_eq!(code_of(ledger.call(&[], "revoke", &revoke(file(1)))), Rejection::NO_AUTHOR);
    assert_eq!(code_of(ledger.call(&officer(UY), "document", &file(1))), "unknown-method");
    assert_eq!(code_of(ledger.query("issue", &file(1))), "unknown-method");
}
