//! Tests of the contract `documents`. Each test runs natively and on the built module.

mod carnets;
mod exits;
mod fuel;
mod issuer;
mod manifest;
mod model;
mod queries;
mod titles;
mod vouchers;

use documents::Documents;
use minicbor::{Decode, Encode};
use precinto_contract::testing::{Failure, MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    aeo::Date,
    call::Signer,
    cbor,
    documents::{
        Document, DocumentAnswer, DocumentKind, DocumentQuery, FirstHolder, HandOver, Issue,
        title::ISSUER,
    },
    hash::Hash,
    identity::Role,
    keys::SigningKey,
};

const UY: &str = "uy-dna";
const BR: &str = "br-rfb";
const CL: &str = "cl-sna";

fn native() -> MockLedger {
    MockLedger::native::<Documents>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("documents"))
}

fn officer(member: &str) -> [Signer; 1] {
    [signer(member, &[Role::Officer])]
}

fn file(number: u8) -> Hash {
    Hash([number; 32])
}

fn date(text: &str) -> Date {
    Date::parse(text).expect("a date")
}

/// The keys of traders, by number.
fn trader(number: u8) -> SigningKey {
    SigningKey::from_seed(&[number; 32])
}

fn key(number: u8) -> [u8; 32] {
    trader(number).public().to_bytes()
}

/// A document without holder or goods, valid for the year 2026.
fn issue(digest: Hash, kind: DocumentKind) -> Issue {
    let valid_from = date("2026-01-01");
    let valid_until = Some(date("2026-12-31"));
    Issue { digest, kind, valid_from, valid_until, holder: None, items: vec![] }
}

/// A bill of lading whose first holder is a trader.
fn bill(ledger: &MockLedger, digest: Hash, holder: u8) -> Issue {
    let hand_over = HandOver {
        channel: ledger.channel(),
        document: digest,
        from: ISSUER,
        to: key(holder),
        number: 0,
    };
    let acceptance = hand_over.sign(&trader(holder));
    let holder = Some(FirstHolder { key: key(holder), acceptance });
    Issue { holder, valid_until: None, ..issue(digest, DocumentKind::BillOfLading) }
}

/// An ATA carnet with these pieces of each item.
fn carnet(digest: Hash, items: &[u32]) -> Issue {
    Issue { items: items.to_vec(), ..issue(digest, DocumentKind::AtaCarnet) }
}

/// Runs a query that must succeed, and decodes its result.
fn ask<A: Encode<()>, R>(ledger: &MockLedger, method: &str, args: &A) -> R
where
    R: for<'b> Decode<'b, ()> + Encode<()>,
{
    let answer = ledger.query(method, args).unwrap_or_else(|failure| panic!("{method}: {failure}"));
    cbor::decode(&answer).expect("of the query's result type")
}

fn answer(ledger: &MockLedger, digest: Hash, as_of_ms: Option<u64>) -> Option<DocumentAnswer> {
    ask(ledger, "document", &DocumentQuery { digest, as_of_ms })
}

/// Returns a document's current state.
fn document(ledger: &MockLedger, digest: Hash) -> Document {
    answer(ledger, digest, None).expect("issued").document
}

fn code_of<T: std::fmt::Debug>(result: Result<T, Failure>) -> String {
    result.expect_err("must be refused").code
}
