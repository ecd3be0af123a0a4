//! Histories and lists.

use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger},
};
use precinto_protocol::{
    documents::{
        DocumentAction, DocumentChange, DocumentKind, DocumentPage, HeldQuery, HistoryQuery,
        IssuedQuery,
    },
    hash::Hash,
    state::RecordLogEntry,
};

use super::{
    BR, UY, answer, ask, bill, code_of, file, issue, key, native_and_wasm, officer,
    titles::{surrender, transfer},
};

native_and_wasm![
    in crate::documents;
    whose_a_title_was_at_any_time,
    a_history_names_every_holder,
    an_issuer_finds_its_documents_in_order_of_issue,
    a_holder_finds_its_titles,
    bad_queries_are_refused,
];

fn whose_a_title_was_at_any_time(mut ledger: MockLedger) {
    let mut holders = vec![(ledger.time_ms, 1)];
    let args = bill(&ledger, file(1), 1);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    for number in 1..=6 {
        ledger.time_ms += 10_000;
        let from = number as u8;
        let to = number as u8 + 1;
        holders.push((ledger.time_ms, to));
        transfer(&mut ledger, file(1), from, to, number).expect("handed over");
    }
    let holder = |time_ms| Some(answer(&ledger, file(1), Some(time_ms))?.document.title?.holder);
    assert_eq!(holder(holders[0].0 - 1), None);
    for pair in holders.windows(2) {
        assert_eq!(holder(pair[0].0), Some(key(pair[0].1)));
        assert_eq!(holder(pair[1].0 - 1), Some(key(pair[0].1)));
    }
    assert_eq!(holder(u64::MAX), Some(key(7)), "what will be recorded is not known");
}

fn a_history_names_every_holder(mut ledger: MockLedger) {
    let args = bill(&ledger, file(1), 1);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    transfer(&mut ledger, file(1), 1, 2, 1).expect("handed over");
    surrender(&mut ledger, file(1), 2, 2).expect("surrendered");
    let entries: Vec<RecordLogEntry> =
        ask(&ledger, "history", &HistoryQuery { document: file(1), from: 1 });
    let changes: Vec<DocumentChange> =
        entries.iter().map(|it| decode_stored(&it.payload).unwrap()).collect();
    let actions: Vec<_> = changes.iter().map(|it| it.action).collect();
    assert_eq!(actions, [DocumentAction::Transfer, DocumentAction::Surrender]);
    assert_eq!(changes[0].document.title.as_ref().unwrap().holder, key(2));
    assert_eq!(entries[1].member, BR, "who carried it");
}

/// The digests of all pages of a query.
fn pages(page: impl Fn(Vec<u8>) -> DocumentPage) -> Vec<Hash> {
    let mut seen = Vec::new();
    let mut after = Vec::new();
    loop {
        let page = page(after);
        seen.extend(page.items.iter().map(|document| document.digest));
        after = page.next;
        if after.is_empty() {
            return seen;
        }
    }
}

fn an_issuer_finds_its_documents_in_order_of_issue(mut ledger: MockLedger) {
    let order = [7, 3, 9, 1, 5];
    for number in order {
        let args = issue(file(number), DocumentKind::Phytosanitary);
        ledger.call(&officer(UY), "issue", &args).expect("issued");
        let others = issue(file(100 + number), DocumentKind::Phytosanitary);
        ledger.call(&officer(BR), "issue", &others).expect("issued");
    }
    for limit in [1, 2, 5, 100] {
        let found =
            pages(|after| ask(&ledger, "issued", &IssuedQuery { issuer: UY.into(), after, limit }));
        assert_eq!(found, order.map(file), "limit {limit}");
    }
}

fn a_holder_finds_its_titles(mut ledger: MockLedger) {
    for number in 1..=3 {
        let args = bill(&ledger, file(number), 1);
        ledger.call(&officer(UY), "issue", &args).expect("issued");
    }
    transfer(&mut ledger, file(2), 1, 2, 1).expect("handed over");
    surrender(&mut ledger, file(3), 1, 1).expect("surrendered");
    let held = |holder| pages(|after| ask(&ledger, "held", &HeldQuery { holder, after, limit: 1 }));
    assert_eq!((held(key(1)), held(key(2)), held(key(3))), (vec![file(1)], vec![file(2)], vec![]));
}

fn bad_queries_are_refused(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "issue", &issue(file(1), DocumentKind::Other)).expect("issued");
    let refused = |result: Result<Vec<u8>, Failure>| assert_eq!(code_of(result), "bad-arguments");
    let issued = |issuer: &str, after: &[u8], limit| IssuedQuery {
        issuer: issuer.into(),
        after: after.to_vec(),
        limit,
    };
    refused(ledger.query("issued", &issued("UY", b"", 1)));
    refused(ledger.query("issued", &issued(UY, b"i", 1)));
    refused(ledger.query("issued", &issued(UY, b"", 0)));
    refused(ledger.query("issued", &issued(UY, b"", 101)));
    refused(ledger.query("document", &0_u8));
}
