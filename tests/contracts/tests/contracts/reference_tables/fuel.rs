//! The fuel that the built module uses for the largest calls and queries.

use minicbor::Encode;
use precinto_contract::{MAX_PAGE, testing::MockLedger};
use precinto_contract_testing::Built;
use precinto_protocol::{
    aeo::Date,
    call::ContractInput,
    cbor,
    limits::CALL_FUEL,
    tables::{DigestQuery, Edition, HistoryQuery, InForceQuery, Publish, VersionsQuery},
};
use reference_tables::{MAX_SCANNED_VERSIONS, code};

use super::{UY, code_of, date, digest, native, officer, publish};

/// The daily file of one table, with the longest texts.
fn daily(day: u32) -> Publish {
    let effective = Date(date("2024-01-01").0 + day);
    let args = publish(&"l".repeat(32), "2024-01-01");
    Publish { edition: Edition { effective, source: "s".repeat(200), ..args.edition }, ..args }
}

fn input<A: Encode<()>>(method: &str, args: &A) -> ContractInput {
    ContractInput { method: method.into(), args: cbor::encode(args) }
}

fn query<A: Encode<()>>(ledger: &mut MockLedger, method: &str, args: &A) -> u64 {
    Built("reference-tables").query_fuel(ledger, &input(method, args))
}

#[test]
fn a_daily_table_is_answered_for_years_back_and_refused_beyond() {
    let mut ledger = native();
    let first_ms = ledger.time_ms;
    for day in 0..=MAX_SCANNED_VERSIONS as u32 {
        ledger.call(&officer(UY), "publish", &daily(day)).expect("published");
    }
    let as_known = |day: u32| InForceQuery {
        owner: UY.into(),
        name: "ncm".into(),
        day: Some(daily(day).edition.effective),
        known_ms: Some(first_ms),
    };
    let last = MAX_SCANNED_VERSIONS as u32 - 1;
    let farthest = query(&mut ledger, "in-force", &as_known(last));
    assert!(farthest < CALL_FUEL, "the farthest question: {farthest}");
    let beyond = ledger.query("in-force", &as_known(last + 1));
    assert_eq!(code_of(beyond), code::TOO_MANY_CHANGES);

    let today = InForceQuery { known_ms: None, ..as_known(last) };
    let today = query(&mut ledger, "in-force", &today);
    assert!(today < CALL_FUEL / 200, "the usual question: {today}");
    let args = input("publish", &daily(last + 2));
    let publication = Built("reference-tables").call_fuel(&mut ledger, &officer(UY), &args);
    assert!(publication < CALL_FUEL / 20, "a publication: {publication}");

    let owner = UY.to_owned();
    let name = "ncm".to_owned();
    let after = vec![];
    let versions = VersionsQuery { owner, name, after, limit: MAX_PAGE };
    let versions = query(&mut ledger, "versions", &versions);
    assert!(versions < CALL_FUEL, "a page of versions: {versions}");
    let history = HistoryQuery { owner: UY.into(), name: "ncm".into(), from: 0 };
    let history = query(&mut ledger, "history", &history);
    assert!(history < CALL_FUEL, "a page of history: {history}");
}

#[test]
fn a_file_that_many_publish_is_still_found() {
    let mut ledger = native();
    for number in 0..MAX_PAGE {
        let args = Publish { name: format!("table-{number}"), ..daily(0) };
        ledger.call(&officer(UY), "publish", &args).expect("published");
    }
    let found = DigestQuery { digest: digest(&"l".repeat(32)), after: vec![], limit: MAX_PAGE };
    let found = query(&mut ledger, "digest", &found);
    assert!(found < CALL_FUEL, "a page of tables with one file: {found}");
}
