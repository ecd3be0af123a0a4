//! The fuel that the built module uses for the largest calls and queries.

use documents::MAX_ITEMS;
use minicbor::Encode;
use precinto_contract::{MAX_PAGE, testing::MockLedger};
use precinto_contract_testing::Built;
use precinto_protocol::{
    call::{ContractInput, Signer},
    cbor,
    documents::{
        CarnetQuery, DocumentQuery, HeldQuery, HistoryQuery, ItemQuantity, Move, MoveWithVoucher,
        Movement, Replace,
    },
    limits::CALL_FUEL,
};

use super::{
    UY, bill, carnet, date, file, key, native, officer,
    titles::{hand_over, signed, transfer},
};

/// Members of the largest network that the default fuel is meant for: twice the region's.
const MEMBERS: u32 = 16;

/// The maximum number of pieces, which has the longest encoding.
const PIECES: u32 = u32::MAX;

fn input<A: Encode<()>>(method: &str, args: &A) -> ContractInput {
    ContractInput { method: method.into(), args: cbor::encode(args) }
}

fn query<A: Encode<()>>(ledger: &mut MockLedger, method: &str, args: &A) -> u64 {
    Built("documents").query_fuel(ledger, &input(method, args))
}

fn call<A: Encode<()>>(ledger: &mut MockLedger, signers: &[Signer], method: &str, args: &A) -> u64 {
    Built("documents").call_fuel(ledger, signers, &input(method, args))
}

/// Returns a movement of `pieces` pieces of every item.
fn all(movement: Movement, pieces: u32) -> Move {
    let goods = (1..=MAX_ITEMS as u32).map(|item| ItemQuantity { item, pieces }).collect();
    Move { carnet: file(1), movement, day: date("2026-01-01"), goods }
}

#[test]
fn a_carnet_of_the_longest_list_that_was_everywhere_is_still_of_use() {
    let mut ledger = native();
    let args = carnet(file(1), &[PIECES; MAX_ITEMS]);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    let export = call(&mut ledger, &officer(UY), "move", &all(Movement::Export, PIECES));
    assert!(export < CALL_FUEL / 4, "a movement of all items: {export}");

    ledger.call(&officer(UY), "move", &all(Movement::Export, PIECES)).expect("out");
    for member in 1..MEMBERS {
        let member = format!("member-{member:09}");
        let some = all(Movement::Import, PIECES / MEMBERS);
        ledger.call(&officer(&member), "move", &some).expect("in");
    }
    let places = query(&mut ledger, "carnet", &CarnetQuery { carnet: file(1) });
    assert!(places < CALL_FUEL, "where everything is: {places}");
    let by = Replace { document: file(1), by: carnet(file(2), &[]) };
    let replaced = call(&mut ledger, &officer(UY), "replace", &by);
    assert!(replaced < CALL_FUEL, "goods in every country, under a new carnet: {replaced}");

    let log = HistoryQuery { document: file(1), from: 0 };
    let movements = query(&mut ledger, "movements", &log) / u64::from(MEMBERS);
    let page = movements * u64::from(MAX_PAGE);
    assert!(page < CALL_FUEL, "a page of the largest movements: {page}");
}

#[test]
fn an_entry_finds_its_source_among_all_countries() {
    let mut ledger = native();
    ledger.call(&officer(UY), "issue", &carnet(file(1), &[PIECES; MAX_ITEMS])).expect("issued");
    ledger.call(&officer(UY), "move", &all(Movement::Export, PIECES)).expect("out");
    let members = Vec::from_iter((1..MEMBERS).map(|it| officer(&format!("member-{it:09}"))));
    for member in &members {
        ledger.call(member, "move", &all(Movement::Import, PIECES)).expect("in, without an exit");
    }
    let entry = call(&mut ledger, &officer(UY), "move", &all(Movement::ReImport, PIECES));
    assert!(entry < CALL_FUEL, "an entry without an exit: {entry}");
    let exit = call(&mut ledger, &members[0], "move", &all(Movement::ReExport, PIECES));
    assert!(exit < CALL_FUEL, "one of the missing exits: {exit}");
}

#[test]
fn the_search_for_a_repetition_covers_hundreds_of_vouchers() {
    let mut ledger = native();
    ledger.call(&officer(UY), "issue", &carnet(file(1), &[PIECES; MAX_ITEMS])).expect("issued");
    let export = |voucher| MoveWithVoucher::new(all(Movement::Export, 1), Some(voucher));
    for voucher in 0..200 {
        ledger.call(&officer(UY), "move", &export(voucher)).expect("out");
    }
    let next = call(&mut ledger, &officer(UY), "move", &export(200));
    assert!(next < CALL_FUEL, "after 200 equal movements of all items: {next}");
}

#[test]
fn titles_cost_the_same_however_often_they_change_hands() {
    let mut ledger = native();
    let args = bill(&ledger, file(1), 1);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    let first = signed(&hand_over(&ledger, file(1), 1, 2, 1), 1, 2);
    let first = call(&mut ledger, &officer(UY), "transfer", &first);
    for number in 1..=MAX_PAGE {
        let from = 1 + (number as u8 + 1) % 2;
        let to = 1 + number as u8 % 2;
        transfer(&mut ledger, file(1), from, to, number).expect("handed over");
    }
    let next = signed(&hand_over(&ledger, file(1), 1, 2, MAX_PAGE + 1), 1, 2);
    let next = call(&mut ledger, &officer(UY), "transfer", &next);
    assert!(next < first + first / 100, "the first {first}, the hundred and first {next}");

    let past = DocumentQuery { digest: file(1), as_of_ms: Some(ledger.time_ms - 50_000) };
    let past = query(&mut ledger, "document", &past);
    assert!(past < CALL_FUEL / 20, "a past holder: {past}");
    let history = query(&mut ledger, "history", &HistoryQuery { document: file(1), from: 0 });
    assert!(history < CALL_FUEL, "a page of history: {history}");
}

#[test]
fn the_largest_page_of_documents_fits() {
    let mut ledger = native();
    for number in 0..MAX_PAGE as u8 {
        let args = bill(&ledger, file(number), 1);
        ledger.call(&officer(UY), "issue", &args).expect("issued");
    }
    let held = HeldQuery { holder: key(1), after: vec![], limit: MAX_PAGE };
    let page = query(&mut ledger, "held", &held);
    assert!(page < CALL_FUEL, "a page of titles: {page}");
}
