//! Tests of the contract `reference-tables`. Each test runs natively and on the built module.

mod fuel;
mod manifest;
mod model;
mod publishing;
mod queries;

use minicbor::{Decode, Encode};
use precinto_contract::testing::{Failure, MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    aeo::Date,
    call::Signer,
    cbor,
    hash::{Hash, sha256},
    identity::Role,
    tables::{Edition, InForceQuery, Publish, TableKind, TableVersion, Withdraw},
};
use reference_tables::ReferenceTables;

const UY: &str = "uy-dna";
const BR: &str = "br-rfb";

fn native() -> MockLedger {
    MockLedger::native::<ReferenceTables>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("reference-tables"))
}

fn officer(member: &str) -> [Signer; 1] {
    [signer(member, &[Role::Officer])]
}

fn date(text: &str) -> Date {
    Date::parse(text).expect("a date")
}

/// Returns a version of the table `ncm` that takes effect on a day. Its file is derived from its
/// label.
fn publish(label: &str, effective: &str) -> Publish {
    let edition = Edition {
        label: label.into(),
        effective: date(effective),
        digest: digest(label),
        rows: 10_232,
        source: "https://www.mercosur.int, CC BY 4.0".into(),
    };
    Publish { name: "ncm".into(), kind: TableKind::Nomenclature, edition }
}

fn digest(label: &str) -> Hash {
    sha256(&[label.as_bytes()])
}

fn withdraw(number: u64) -> Withdraw {
    Withdraw { name: "ncm".into(), number, reason: "chapter 87 was missing".into() }
}

/// Runs a query that must succeed, and decodes its result.
fn ask<A: Encode<()>, R>(ledger: &MockLedger, method: &str, args: &A) -> R
where
    R: for<'b> Decode<'b, ()> + Encode<()>,
{
    let answer = ledger.query(method, args).unwrap_or_else(|failure| panic!("{method}: {failure}"));
    cbor::decode(&answer).expect("of the query's result type")
}

fn version_on(
    ledger: &MockLedger,
    owner: &str,
    day: Option<Date>,
    known_ms: Option<u64>,
) -> Option<TableVersion> {
    let query = InForceQuery { owner: owner.into(), name: "ncm".into(), day, known_ms };
    ask(ledger, "in-force", &query)
}

/// Returns the label of the version of Uruguay's table that is in force on a day.
fn label_on(ledger: &MockLedger, day: &str) -> Option<String> {
    version_on(ledger, UY, Some(date(day)), None).map(|version| version.edition.label)
}

fn code_of<T: std::fmt::Debug>(result: Result<T, Failure>) -> String {
    result.expect_err("must be refused").code
}
