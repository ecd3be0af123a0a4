//! The fuel that the built module uses for the largest calls and queries.

use minicbor::Encode;
use precinto_contract::{
    MAX_PAGE,
    testing::{MockLedger, signer},
};
use precinto_contract_testing::Built;
use precinto_protocol::{
    call::{ContractInput, Signer},
    cbor,
    identity::Role,
    limits::CALL_FUEL,
    records::{
        Category, ControlFacts, Correct, HistoryQuery, ListQuery, MAX_TAGS, Notarize, RecordId,
        TaggedQuery,
    },
};

use super::{facts, id, native, tag, version};

const BUILT: Built = Built("control-results");

/// Returns a version of maximum size, with tags numbered from `first_tag`.
fn largest(id: RecordId, commitment: u8, first_tag: u8) -> Notarize<ControlFacts> {
    Notarize {
        tags: (0..MAX_TAGS as u8).map(|number| tag(first_tag + number)).collect(),
        facts: ControlFacts { categories: Category::ALL.to_vec(), ..facts() },
        ..version(id, commitment)
    }
}

/// Returns the most signers that a policy can require.
fn signers() -> Vec<Signer> {
    (0..8).map(|it| signer(&format!("member-{it:09}"), &[Role::Inspector])).collect()
}

fn call<A: Encode<()>>(ledger: &mut MockLedger, method: &str, args: &A) {
    ledger.call(&signers(), method, args).expect(method);
}

fn input<A: Encode<()>>(method: &str, args: &A) -> ContractInput {
    ContractInput { method: method.into(), args: cbor::encode(args) }
}

#[test]
fn a_call_is_a_small_part_of_its_fuel() {
    let mut ledger = native();
    call(&mut ledger, "notarize", &largest(id(1), 1, 1));
    let notarize =
        BUILT.call_fuel(&mut ledger, &signers(), &input("notarize", &largest(id(2), 1, 1)));
    let corrected = Correct { supersedes: 1, version: largest(id(1), 2, 100) };
    let correct = BUILT.call_fuel(&mut ledger, &signers(), &input("correct", &corrected));
    assert!(notarize.max(correct) < CALL_FUEL / 20, "{notarize} {correct}");
}

#[test]
fn the_largest_pages_fit() {
    let mut ledger = native();
    for number in 1..=MAX_PAGE as u8 {
        call(&mut ledger, "notarize", &largest(id(number), 0, 1));
        let version = largest(id(1), number, 1);
        call(&mut ledger, "correct", &Correct { supersedes: number.into(), version });
    }
    let member = None;
    let after = vec![];
    let limit = MAX_PAGE;
    let list = ListQuery { member: None, after: vec![], limit };
    let list = BUILT.query_fuel(&mut ledger, &input("list", &list));
    let tagged = TaggedQuery { tag: tag(1), member, after, limit };
    let tagged = BUILT.query_fuel(&mut ledger, &input("tagged", &tagged));
    let history = HistoryQuery { member: "member-000000000".into(), id: id(1), from: 0 };
    let history = BUILT.query_fuel(&mut ledger, &input("history", &history));
    assert!(list.max(tagged).max(history) < CALL_FUEL, "{list} {tagged} {history}");
}
