//! Tests of the contract `control-results`, including the rules that all notarized records share.
//! Each test runs natively and on the built module.

mod facts;
mod fuel;
mod lifecycle;
mod manifest;
mod model;
mod queries;

use control_results::ControlResults;
use minicbor::{Decode, Encode};
use precinto_contract::testing::{Failure, MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    call::Signer,
    cbor,
    hash::Hash,
    identity::Role,
    records::{
        Category, ControlFacts, Correct, Finding, ListQuery, Notarize, RecordId, RecordPage,
        RecordQuery, TaggedQuery, Version, Withdraw, WithdrawalReason,
    },
};

type Result<T = Vec<u8>> = std::result::Result<T, Failure>;

fn native() -> MockLedger {
    MockLedger::native::<ControlResults>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("control-results"))
}

fn inspector(member: &str) -> [Signer; 1] {
    [signer(member, &[Role::Inspector])]
}

fn id(number: u8) -> RecordId {
    RecordId([number; 16])
}

fn tag(number: u8) -> Hash {
    Hash([number; 32])
}

/// A result of December 2025, the month before the ledger begins.
fn facts() -> ControlFacts {
    ControlFacts {
        month: "2025-12".parse().unwrap(),
        finding: Finding::Discrepancy,
        chapter: 24,
        categories: vec![Category::Quantity, Category::Excise],
    }
}

/// A version whose commitment is this number, with two tags.
fn version(id: RecordId, commitment: u8) -> Notarize<ControlFacts> {
    Notarize {
        id,
        commitment: Hash([commitment; 32]),
        schema: Hash([0x5c; 32]),
        tags: vec![tag(1), tag(2)],
        facts: facts(),
        approved_by: None,
    }
}

fn notarize(ledger: &mut MockLedger, member: &str, version: &Notarize<ControlFacts>) -> Result {
    ledger.call(&inspector(member), "notarize", version)
}

fn correct(
    ledger: &mut MockLedger,
    member: &str,
    supersedes: u32,
    version: Notarize<ControlFacts>,
) -> Result {
    ledger.call(&inspector(member), "correct", &Correct { supersedes, version })
}

fn withdraw(ledger: &mut MockLedger, member: &str, id: RecordId) -> Result {
    let args = Withdraw { id, reason: WithdrawalReason::Mistake, approved_by: None };
    ledger.call(&[signer(member, &[Role::Supervisor])], "withdraw", &args)
}

/// Runs a query that must succeed, and decodes its result.
fn ask<A: Encode<()>, R>(ledger: &MockLedger, method: &str, args: &A) -> R
where
    R: for<'b> Decode<'b, ()> + Encode<()>,
{
    let answer = ledger.query(method, args).unwrap_or_else(|failure| panic!("{method}: {failure}"));
    cbor::decode(&answer).expect("of the query's result type")
}

fn newest(ledger: &MockLedger, member: &str, id: RecordId) -> Option<Version<ControlFacts>> {
    ask(ledger, "record", &RecordQuery { member: member.into(), id })
}

/// Owners and ids of all records with a tag, in pages of `limit`.
fn tagged(
    ledger: &MockLedger,
    tag: Hash,
    member: Option<&str>,
    limit: u32,
) -> Vec<(String, RecordId)> {
    let member = member.map(String::from);
    pages(|after| ask(ledger, "tagged", &TaggedQuery { tag, member: member.clone(), after, limit }))
}

/// Owners and ids of all records, in pages of `limit`.
fn listed(ledger: &MockLedger, member: Option<&str>, limit: u32) -> Vec<(String, RecordId)> {
    let member = member.map(String::from);
    pages(|after| ask(ledger, "list", &ListQuery { member: member.clone(), after, limit }))
}

fn pages(page: impl Fn(Vec<u8>) -> RecordPage<ControlFacts>) -> Vec<(String, RecordId)> {
    let mut found = Vec::new();
    let mut after = Vec::new();
    loop {
        let RecordPage { items, next } = page(after);
        found.extend(items.into_iter().map(|version| (version.member, version.id)));
        if next.is_empty() {
            return found;
        }
        after = next;
    }
}

fn code_of<T: std::fmt::Debug>(result: Result<T>) -> String {
    result.expect_err("must be refused").code
}
