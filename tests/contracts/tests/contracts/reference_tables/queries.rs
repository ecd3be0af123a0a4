//! Lists, histories, and finding a version by its file.

use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger},
};
use precinto_protocol::{
    hash::Hash,
    state::RecordLogEntry,
    tables::{
        COMMON, DigestQuery, HistoryQuery, ListQuery, Publish, TableKind, TablePage, TableVersion,
        VersionPage, VersionsQuery,
    },
};

use super::{BR, UY, ask, code_of, digest, native_and_wasm, officer, publish, withdraw};

native_and_wasm![
    in crate::reference_tables;
    versions_are_listed_with_the_latest_day_first,
    a_history_has_all_in_the_order_of_time,
    a_file_is_known_by_its_digest,
    tables_are_listed_by_owner,
    bad_queries_are_refused,
];

fn versions(owner: &str, after: Vec<u8>, limit: u32) -> VersionsQuery {
    VersionsQuery { owner: owner.into(), name: "ncm".into(), after, limit }
}

/// Publishes versions whose effective days are out of order, with one day repeated.
fn published(mut ledger: MockLedger) -> MockLedger {
    let days = ["2026-01-03", "2026-01-01", "2026-01-02", "2026-01-01"];
    for (number, day) in days.into_iter().enumerate() {
        let args = publish(&format!("#{number}"), day);
        ledger.call(&officer(UY), "publish", &args).expect("published");
    }
    ledger
}

fn versions_are_listed_with_the_latest_day_first(ledger: MockLedger) {
    let mut ledger = published(ledger);
    ledger.call(&officer(UY), "withdraw", &withdraw(2)).expect("withdrawn");
    for limit in [1, 3, 4, 100] {
        let mut numbers = Vec::new();
        let mut after = Vec::new();
        loop {
            let page: VersionPage = ask(&ledger, "versions", &versions(UY, after, limit));
            numbers.extend(page.items.iter().map(|it| (it.number, it.withdrawn.is_some())));
            after = page.next;
            if after.is_empty() {
                break;
            }
        }
        assert_eq!(numbers, [(0, false), (2, true), (3, false), (1, false)], "limit {limit}");
    }
}

fn a_history_has_all_in_the_order_of_time(ledger: MockLedger) {
    let mut ledger = published(ledger);
    ledger.call(&officer(UY), "withdraw", &withdraw(2)).expect("withdrawn");
    let history = HistoryQuery { owner: UY.into(), name: "ncm".into(), from: 1 };
    let entries: Vec<RecordLogEntry> = ask(&ledger, "history", &history);
    let versions: Vec<TableVersion> =
        entries.iter().map(|it| decode_stored(&it.payload).unwrap()).collect();
    let seen: Vec<_> = versions.iter().map(|it| (it.number, it.withdrawn.is_some())).collect();
    assert_eq!(seen, [(1, false), (2, false), (3, false), (2, true)]);
}

fn a_file_is_known_by_its_digest(mut ledger: MockLedger) {
    let find = |ledger: &MockLedger, digest: Hash| -> Vec<(String, u64, bool)> {
        let query = DigestQuery { digest, after: vec![], limit: 100 };
        let page: VersionPage = ask(ledger, "digest", &query);
        page.items.into_iter().map(|it| (it.owner, it.number, it.withdrawn.is_some())).collect()
    };
    let args = publish("HS 2022", "2022-01-01");
    ledger.call(&officer(UY), "publish", &args).expect("published");
    ledger.call(&officer(BR), "publish", &args).expect("the same file");
    ledger.call(&officer(BR), "publish-common", &args).expect("the same file");
    ledger.call(&officer(UY), "withdraw", &withdraw(0)).expect("withdrawn");
    let expected = [(COMMON, 0, false), (BR, 0, false), (UY, 0, true)];
    let expected = expected.map(|(owner, number, gone)| (owner.to_owned(), number, gone));
    assert_eq!(find(&ledger, digest("HS 2022")), expected);
    let later = publish("HS 2022", "2023-01-01");
    ledger.call(&officer(UY), "publish", &later).expect("from another day on");
    assert_eq!(find(&ledger, digest("HS 2022"))[2], (UY.to_owned(), 2, false), "the newest");
    assert_eq!(find(&ledger, digest("cut short")), []);
}

fn tables_are_listed_by_owner(mut ledger: MockLedger) {
    let named =
        |name: &str, kind| Publish { name: name.into(), kind, ..publish("1", "2026-01-01") };
    for (member, method, name, kind) in [
        (UY, "publish", "rates", TableKind::ExchangeRates),
        (UY, "publish", "offices", TableKind::Codes),
        (BR, "publish", "ncm", TableKind::Nomenclature),
        (BR, "publish-common", "record-aeo", TableKind::Schema),
    ] {
        ledger.call(&officer(member), method, &named(name, kind)).expect("published");
    }
    let changed_ms = ledger.time_ms;
    let rates = Publish {
        name: "rates".into(),
        kind: TableKind::ExchangeRates,
        ..publish("2", "2026-01-02")
    };
    ledger.call(&officer(UY), "publish", &rates).expect("published");
    let list = |owner: Option<&str>| -> Vec<(String, String)> {
        let query = ListQuery { owner: owner.map(Into::into), after: vec![], limit: 100 };
        let page: TablePage = ask(&ledger, "list", &query);
        let changed = page.items.iter().filter(|it| it.changed_ms == changed_ms);
        assert_eq!(changed.count(), usize::from(owner.is_none_or(|owner| owner == UY)));
        page.items.into_iter().map(|it| (it.owner, it.name)).collect()
    };
    let all = [(COMMON, "record-aeo"), (BR, "ncm"), (UY, "offices"), (UY, "rates")];
    let all = all.map(|(owner, name)| (owner.to_owned(), name.to_owned()));
    assert_eq!(list(None), all);
    assert_eq!(list(Some(UY)), all[2..]);
    assert_eq!(list(Some(COMMON)), all[..1]);
}

fn bad_queries_are_refused(ledger: MockLedger) {
    let ledger = published(ledger);
    let refused = |result: Result<Vec<u8>, Failure>| assert_eq!(code_of(result), "bad-arguments");
    refused(ledger.query("versions", &versions("UY", vec![], 1)));
    refused(ledger.query("versions", &versions(UY, vec![], 0)));
    refused(ledger.query("versions", &versions(UY, vec![], 101)));
    refused(ledger.query("versions", &versions(UY, b"t".to_vec(), 1)));
    refused(ledger.query("in-force", &0_u8));
    assert_eq!(code_of(ledger.query("publish", &0_u8)), "unknown-method");
}
