//! Movements of goods under ATA carnets. Each impossible movement is refused with its own code.

use documents::code;
use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger},
};
use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        CarnetAnswer, CarnetQuery, DocumentKind, HistoryQuery, ItemQuantity, Move, Moved, Movement,
        Replace, Revoke, RevokeReason, carnet::ON_ITS_WAY,
    },
    hash::Hash,
    state::RecordLogEntry,
};

use super::{BR, CL, UY, ask, carnet, code_of, date, file, issue, native_and_wasm, officer};
use Movement::{Export, Import, ReExport, ReImport};

native_and_wasm![
    in crate::documents;
    an_exhibition_tour,
    each_contradiction_has_its_code,
    dates_contradict_too,
    goods_that_are_in_one_country_do_not_enter_another,
    only_a_return_may_have_happened_late,
    goods_cross_the_border_of_whoever_records_it,
    only_what_the_list_has_moves,
    nothing_moves_under_other_or_ended_documents,
    a_replaced_carnet_leaves_its_goods_to_the_new_one,
];

/// Moves pieces of item 1.
fn one(ledger: &mut MockLedger, member: &str, how: Movement, pieces: u32) -> Result<(), Failure> {
    moved(ledger, member, how, date("2026-01-01"), &[(1, pieces)])
}

pub(crate) fn moved(
    ledger: &mut MockLedger,
    member: &str,
    movement: Movement,
    day: Date,
    goods: &[(u32, u32)],
) -> Result<(), Failure> {
    let goods = goods.iter().map(|&(item, pieces)| ItemQuantity { item, pieces }).collect();
    let args = Move { carnet: file(1), movement, day, goods };
    ledger.call(&officer(member), "move", &args).map(|_| ())
}

/// Returns the number of pieces of each item at each location.
pub(crate) fn places(ledger: &MockLedger, carnet: Hash) -> Vec<(String, Vec<u32>)> {
    let answer: CarnetAnswer = ask(ledger, "carnet", &CarnetQuery { carnet });
    answer.places.into_iter().map(|it| (it.place, it.stock.pieces)).collect()
}

/// A carnet of Uruguay: ten pieces of item 1, two of item 2.
fn issued(mut ledger: MockLedger) -> MockLedger {
    ledger.call(&officer(UY), "issue", &carnet(file(1), &[10, 2])).expect("issued");
    ledger
}

fn an_exhibition_tour(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let day = date("2026-01-01");
    let all = [(1, 10), (2, 2)];
    moved(&mut ledger, UY, Export, day, &all).expect("out");
    moved(&mut ledger, BR, Import, day, &all).expect("shown in Brazil");
    moved(&mut ledger, BR, ReExport, day, &[(1, 9), (2, 2)]).expect("one is sold there");
    moved(&mut ledger, CL, Import, day, &[(2, 2)]).expect("some go on to Chile");
    moved(&mut ledger, UY, ReImport, day, &[(1, 9)]).expect("the others go home");
    let goods = vec![ItemQuantity { item: 1, pieces: 9 }];
    let movement = Move { carnet: file(1), movement: ReImport, day, goods };
    let last = Moved { member: UY.into(), movement };
    assert_eq!(ledger.events(), [("documents.moved".into(), cbor::encode(&last))]);

    let expected = [(ON_ITS_WAY, [0, 0]), (BR, [1, 0]), (CL, [0, 2]), (UY, [9, 0])];
    let expected = expected.map(|(place, pieces)| (place.to_owned(), pieces.to_vec()));
    assert_eq!(places(&ledger, file(1)), expected);
    let log: Vec<RecordLogEntry> =
        ask(&ledger, "movements", &HistoryQuery { document: file(1), from: 0 });
    let log: Vec<Moved> = log.iter().map(|it| decode_stored(&it.payload).unwrap()).collect();
    let how: Vec<_> = log.iter().map(|it| (it.member.as_str(), it.movement.movement)).collect();
    assert_eq!(how, [(UY, Export), (BR, Import), (BR, ReExport), (CL, Import), (UY, ReImport)]);
    assert_eq!(log[4], last);
}

fn each_contradiction_has_its_code(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let refused = |ledger: &mut MockLedger, member, how, pieces, expected: &str| {
        let before = places(ledger, file(1));
        assert_eq!(code_of(one(ledger, member, how, pieces)), expected);
        assert_eq!(places(ledger, file(1)), before);
    };
    refused(&mut ledger, UY, ReImport, 1, code::RE_IMPORT_BEFORE_EXPORT);
    refused(&mut ledger, BR, Import, 1, code::IMPORT_BEFORE_EXPORT);
    refused(&mut ledger, UY, Export, 11, code::EXPORT_EXCEEDS_LIST);
    one(&mut ledger, UY, Export, 8).expect("out");
    refused(&mut ledger, UY, Export, 3, code::EXPORT_EXCEEDS_LIST);
    refused(&mut ledger, UY, ReImport, 9, code::RE_IMPORT_EXCEEDS_EXPORT);
    refused(&mut ledger, BR, Import, 9, code::IMPORT_EXCEEDS_EXPORT);
    refused(&mut ledger, BR, ReExport, 1, code::RE_EXPORT_BEFORE_IMPORT);
    one(&mut ledger, BR, Import, 8).expect("in");
    refused(&mut ledger, BR, ReExport, 9, code::RE_EXPORT_EXCEEDS_IMPORT);
    refused(&mut ledger, CL, ReExport, 1, code::RE_EXPORT_BEFORE_IMPORT);
    refused(&mut ledger, UY, ReImport, 9, code::RE_IMPORT_BEFORE_EXPORT);
    // The piece may have left Brazil, or Uruguay.
    refused(&mut ledger, CL, Import, 1, code::IMPORT_BEFORE_EXPORT);
}

fn dates_contradict_too(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    ledger.time_ms = date("2026-03-10").start_ms();
    let goods = [(1, 5)];
    moved(&mut ledger, UY, Export, date("2026-03-01"), &goods).expect("out");
    let early = moved(&mut ledger, BR, Import, date("2026-02-28"), &goods);
    assert_eq!(code_of(early), code::IMPORT_BEFORE_EXPORT);
    moved(&mut ledger, BR, Import, date("2026-03-05"), &goods).expect("in");
    let early = moved(&mut ledger, BR, ReExport, date("2026-03-04"), &goods);
    assert_eq!(code_of(early), code::RE_EXPORT_BEFORE_IMPORT);
    moved(&mut ledger, BR, ReExport, date("2026-03-05"), &goods).expect("on the same day");
    let early = moved(&mut ledger, UY, ReImport, date("2026-02-28"), &goods);
    assert_eq!(code_of(early), code::RE_IMPORT_BEFORE_EXPORT);
}

fn goods_that_are_in_one_country_do_not_enter_another(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    ledger.time_ms = date("2026-07-01").start_ms();
    let meanwhile = date("2026-06-10");
    moved(&mut ledger, UY, Export, date("2026-06-01"), &[(1, 4)]).expect("out");
    moved(&mut ledger, BR, Import, date("2026-06-05"), &[(1, 4)]).expect("in");
    moved(&mut ledger, BR, ReExport, date("2026-06-20"), &[(1, 4)]).expect("on their way again");
    let elsewhere = moved(&mut ledger, CL, Import, meanwhile, &[(1, 1)]);
    assert_eq!(code_of(elsewhere), code::IMPORT_BEFORE_EXPORT);

    moved(&mut ledger, UY, Export, date("2026-06-08"), &[(1, 3)]).expect("written down late");
    let too_many = moved(&mut ledger, CL, Import, meanwhile, &[(1, 4)]);
    assert_eq!(code_of(too_many), code::IMPORT_EXCEEDS_EXPORT);
    moved(&mut ledger, CL, Import, meanwhile, &[(1, 3)]).expect("these were on their way");

    let by = Replace { document: file(1), by: carnet(file(2), &[]) };
    ledger.call(&officer(UY), "replace", &by).expect("replaced");
    let goods = vec![ItemQuantity { item: 1, pieces: 1 }];
    let args = Move { carnet: file(2), movement: Import, day: meanwhile, goods };
    let elsewhere = ledger.call(&officer(CL), "move", &args);
    assert_eq!(code_of(elsewhere), code::IMPORT_BEFORE_EXPORT, "under the new carnet, too");
}

fn only_a_return_may_have_happened_late(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let last = date("2026-12-31");
    let after = date("2027-01-01");
    let early = moved(&mut ledger, UY, Export, date("2025-12-31"), &[(1, 1)]);
    assert_eq!(code_of(early), code::OUTSIDE_VALIDITY);
    let future = moved(&mut ledger, UY, Export, date("2026-01-03"), &[(1, 1)]);
    assert_eq!(code_of(future), "bad-arguments");
    moved(&mut ledger, UY, Export, date("2026-01-02"), &[(1, 1)]).expect("tomorrow in the east");
    ledger.time_ms = after.end_ms();
    for (member, how) in [(UY, Export), (BR, Import)] {
        let late = moved(&mut ledger, member, how, after, &[(1, 1)]);
        assert_eq!(code_of(late), code::OUTSIDE_VALIDITY);
    }
    moved(&mut ledger, UY, ReImport, last, &[(1, 1)]).expect("in time, written down late");
}

fn goods_cross_the_border_of_whoever_records_it(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    one(&mut ledger, UY, Export, 5).expect("out");
    for (member, how) in [(BR, Export), (BR, ReImport), (UY, Import), (UY, ReExport)] {
        assert_eq!(code_of(one(&mut ledger, member, how, 1)), code::WRONG_COUNTRY);
    }
}

fn only_what_the_list_has_moves(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let day = date("2026-01-01");
    for item in [0, 3, u32::MAX] {
        let unknown = moved(&mut ledger, UY, Export, day, &[(item, 1)]);
        assert_eq!(code_of(unknown), code::UNKNOWN_ITEM, "{item}");
        let unknown = moved(&mut ledger, BR, ReExport, day, &[(item, 1)]);
        assert_eq!(code_of(unknown), code::UNKNOWN_ITEM, "{item}");
    }
    let none: &[(u32, u32)] = &[];
    for goods in [none, &[(1, 0)], &[(1, 1), (1, 1)], &[(2, 1), (1, 1)]] {
        let bad = moved(&mut ledger, UY, Export, day, goods);
        assert_eq!(code_of(bad), "bad-arguments", "{goods:?}");
    }
    let half = moved(&mut ledger, UY, Export, day, &[(1, 1), (2, 3)]);
    assert_eq!(code_of(half), code::EXPORT_EXCEEDS_LIST);
    assert_eq!(places(&ledger, file(1))[1], (UY.into(), vec![10, 2]), "all or nothing");
}

fn nothing_moves_under_other_or_ended_documents(mut ledger: MockLedger) {
    assert_eq!(code_of(one(&mut ledger, UY, Export, 1)), code::UNKNOWN_DOCUMENT);
    let origin = issue(file(1), DocumentKind::CertificateOfOrigin);
    ledger.call(&officer(UY), "issue", &origin).expect("issued");
    assert_eq!(code_of(one(&mut ledger, UY, Export, 1)), code::NOT_A_CARNET);
    assert_eq!(places(&ledger, file(1)), []);
    ledger.call(&officer(UY), "issue", &carnet(file(2), &[1])).expect("issued");
    let revoke = Revoke { document: file(2), reason: RevokeReason::Error };
    ledger.call(&officer(UY), "revoke", &revoke).expect("revoked");
    let goods = vec![ItemQuantity { item: 1, pieces: 1 }];
    let args = Move { carnet: file(2), movement: Export, day: date("2026-01-01"), goods };
    assert_eq!(code_of(ledger.call(&officer(UY), "move", &args)), code::DOCUMENT_REVOKED);
}

fn a_replaced_carnet_leaves_its_goods_to_the_new_one(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    one(&mut ledger, UY, Export, 7).expect("out");
    one(&mut ledger, BR, Import, 4).expect("in");
    let before = places(&ledger, file(1));
    let listed = Replace { document: file(1), by: carnet(file(2), &[10, 2]) };
    assert_eq!(code_of(ledger.call(&officer(UY), "replace", &listed)), "bad-arguments");
    let by = Replace { document: file(1), by: carnet(file(2), &[]) };
    ledger.call(&officer(UY), "replace", &by).expect("replaced");
    assert_eq!(places(&ledger, file(2)), before);
    assert_eq!(places(&ledger, file(1)), [], "no piece is in two carnets");
    assert_eq!(code_of(one(&mut ledger, BR, ReExport, 4)), code::DOCUMENT_REPLACED);
    let goods = vec![ItemQuantity { item: 1, pieces: 4 }];
    let args = Move { carnet: file(2), movement: ReExport, day: date("2026-01-02"), goods };
    ledger.call(&officer(BR), "move", &args).expect("under the new one");
}
