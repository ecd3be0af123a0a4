//! Entries of carnet goods whose exit was not recorded.

use std::collections::BTreeMap;

use documents::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::Date,
    documents::{
        CancelMovement, HistoryQuery,
        Movement::{self, Export, Import, ReExport, ReImport},
        RecordedMovement, Replace,
        carnet::ON_ITS_WAY,
        exits::movements_with_exits,
    },
    state::RecordLogEntry,
};
use proptest::prelude::*;

use super::{
    BR, CL, UY, ask, carnet,
    carnets::places,
    code_of, date, file, native, native_and_wasm, officer,
    vouchers::{Crossing, cancel, cross},
};

native_and_wasm![
    in crate::documents;
    goods_come_home_and_travel_again,
    an_entry_needs_a_certain_source,
    a_backdated_entry_does_not_choose_between_two_gaps,
    a_cancellation_restores_the_source,
    an_exit_that_is_recorded_afterwards_counts_once,
    an_exit_is_matched_with_its_own_trip,
    a_replacement_keeps_the_missing_exits,
];

const HOME: Crossing<'_> = (UY, ReImport, "2026-07-20");
const LEAVE: Crossing<'_> = (BR, ReExport, "2026-07-15");

/// Moves pieces of item 1 under the first carnet.
fn go(ledger: &mut MockLedger, crossing: Crossing<'_>, pieces: u32) {
    cross(ledger, 1, crossing, &[(1, pieces)], None).expect("recorded");
}

/// A carnet of `listed` pieces. Movement 1 exports `exported` pieces, and movement 2 takes
/// `imported` pieces to Brazil.
fn trip(mut ledger: MockLedger, listed: u32, exported: u32, imported: u32) -> MockLedger {
    ledger.time_ms = date("2026-12-01").start_ms();
    ledger.call(&officer(UY), "issue", &carnet(file(1), &[listed])).expect("issued");
    go(&mut ledger, (UY, Export, "2026-07-01"), exported);
    go(&mut ledger, (BR, Import, "2026-07-02"), imported);
    ledger
}

/// The pieces in transit, in Brazil, in Chile and in Uruguay.
fn balance(ledger: &MockLedger, carnet: u8) -> [u32; 4] {
    let stocks = BTreeMap::from_iter(places(ledger, file(carnet)));
    [ON_ITS_WAY, BR, CL, UY].map(|place| stocks.get(place).map_or(0, |pieces| pieces[0]))
}

fn movements(ledger: &MockLedger) -> Vec<RecordedMovement> {
    let [log, notes, exit_notes]: [Vec<RecordLogEntry>; 3] =
        ["movements", "movement-notes", "exit-notes"]
            .map(|method| ask(ledger, method, &HistoryQuery { document: file(1), from: 0 }));
    movements_with_exits(&log, &notes, &exit_notes, u64::MAX).expect("well-formed")
}

/// The missing exits of the first carnet, each as its entry, its member and its pieces of item 1.
fn missing(ledger: &MockLedger) -> String {
    let exits = movements(ledger).into_iter().flat_map(|it| it.missing_exits);
    Vec::from_iter(exits.map(|it| format!("{} {} {}", it.entry, it.member, it.goods[0].pieces)))
        .join(", ")
}

fn goods_come_home_and_travel_again(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 5, 2, 2);
    let early = cross(ledger, 1, (UY, ReImport, "2026-06-30"), &[(1, 2)], None);
    assert_eq!(code_of(early), code::RE_IMPORT_BEFORE_EXPORT);
    go(ledger, HOME, 2);
    assert_eq!((balance(ledger, 1), missing(ledger)), ([0, 0, 0, 5], "3 br-rfb 2".into()));
    assert_eq!(code_of(cancel(ledger, BR, 2)), code::MOVEMENT_NOT_CANCELLABLE);

    go(ledger, (UY, Export, "2026-09-01"), 5);
    go(ledger, (BR, Import, "2026-09-02"), 4);
    go(ledger, (CL, Import, "2026-09-10"), 3);
    assert_eq!(balance(ledger, 1), [0, 2, 3, 0], "the piece in transit is taken first");
    assert_eq!(missing(ledger), "3 br-rfb 2, 6 br-rfb 2");
}

fn an_entry_needs_a_certain_source(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 5, 4, 2);
    go(ledger, (CL, Import, "2026-07-03"), 2);
    let refused = cross(ledger, 1, HOME, &[(1, 3)], None).expect_err("uncertain");
    assert_eq!(refused.code, code::RE_IMPORT_BEFORE_EXPORT);
    let cause = "0 en route home, 2 in br-rfb, 2 in cl-sna; the member that the goods left must";
    assert!(refused.message.contains(cause), "{refused}");
    for pieces in [1, 3] {
        let refused = cross(ledger, 1, (CL, Import, "2026-07-10"), &[(1, pieces)], None);
        assert_eq!(code_of(refused), code::IMPORT_BEFORE_EXPORT, "one piece was not exported");
    }
    assert_eq!((movements(ledger).len(), balance(ledger, 1)), (3, [0, 2, 2, 1]));

    go(ledger, HOME, 4);
    assert_eq!(balance(ledger, 1), [0, 0, 0, 5]);
    assert_eq!(missing(ledger), "4 br-rfb 2, 4 cl-sna 2");
    go(ledger, LEAVE, 2);
    assert_eq!(missing(ledger), "4 cl-sna 2");
}

fn a_backdated_entry_does_not_choose_between_two_gaps(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 4, 4, 2);
    go(ledger, HOME, 2);
    // Either Brazil's pieces went to Chile, or the other two went home through Chile.
    let refused = cross(ledger, 1, (CL, Import, "2026-07-10"), &[(1, 2)], None);
    assert_eq!(code_of(refused), code::IMPORT_BEFORE_EXPORT);
}

fn a_cancellation_restores_the_source(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 5, 5, 4);
    go(ledger, HOME, 5);
    cancel(ledger, UY, 3).expect("cancelled");
    assert_eq!((balance(ledger, 1), missing(ledger)), ([1, 4, 0, 0], String::new()));

    go(ledger, HOME, 5);
    go(ledger, LEAVE, 1);
    cancel(ledger, UY, 4).expect("cancelled");
    assert_eq!(balance(ledger, 1), [2, 3, 0, 0], "the recorded exit still counts");
    cancel(ledger, BR, 5).expect("cancelled");
    assert_eq!((balance(ledger, 1), missing(ledger)), ([1, 4, 0, 0], String::new()));
}

fn an_exit_that_is_recorded_afterwards_counts_once(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 5, 5, 5);
    go(ledger, HOME, 3);
    for (day, pieces, expected) in [
        ("2026-07-01", 3, code::RE_EXPORT_BEFORE_IMPORT),
        ("2026-07-15", 6, code::RE_EXPORT_EXCEEDS_IMPORT),
        ("2026-07-21", 3, code::RE_EXPORT_EXCEEDS_IMPORT),
    ] {
        assert_eq!(code_of(cross(ledger, 1, (BR, ReExport, day), &[(1, pieces)], None)), expected);
    }
    go(ledger, (BR, ReExport, "2026-07-20"), 1);
    assert_eq!((balance(ledger, 1), missing(ledger)), ([0, 2, 0, 3], "3 br-rfb 2".into()));
    let again = cross(ledger, 1, (BR, ReExport, "2026-07-20"), &[(1, 1)], None);
    assert_eq!(code_of(again), code::MOVEMENT_REPEATED);
    go(ledger, LEAVE, 3);
    assert_eq!((balance(ledger, 1), missing(ledger)), ([1, 1, 0, 3], String::new()));

    cancel(ledger, BR, 5).expect("cancelled");
    assert_eq!((balance(ledger, 1), missing(ledger)), ([0, 2, 0, 3], "3 br-rfb 2".into()));
}

fn an_exit_is_matched_with_its_own_trip(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 2, 2, 2);
    go(ledger, HOME, 2);
    go(ledger, (UY, Export, "2026-09-01"), 2);
    go(ledger, (BR, Import, "2026-09-02"), 2);
    go(ledger, (UY, ReImport, "2026-09-20"), 2);
    go(ledger, LEAVE, 2);
    assert_eq!(missing(ledger), "6 br-rfb 2");
    let again = cross(ledger, 1, (BR, ReExport, "2026-07-16"), &[(1, 2)], None);
    assert_eq!(code_of(again), code::RE_EXPORT_BEFORE_IMPORT);
    go(ledger, (BR, ReExport, "2026-09-15"), 2);
    assert_eq!((balance(ledger, 1), missing(ledger)), ([0, 0, 0, 2], String::new()));
}

fn a_replacement_keeps_the_missing_exits(ledger: MockLedger) {
    let ledger = &mut trip(ledger, 2, 2, 2);
    go(ledger, HOME, 2);
    let by = Replace { document: file(1), by: carnet(file(2), &[]) };
    ledger.call(&officer(UY), "replace", &by).expect("replaced");
    cross(ledger, 2, LEAVE, &[(1, 2)], None).expect("under the new carnet");
    assert_eq!((balance(ledger, 2), missing(ledger)), ([0, 0, 0, 2], String::new()));
    ledger
        .call(&officer(BR), "cancel-movement", &CancelMovement::new(file(2), 1))
        .expect("its own");
    assert_eq!(missing(ledger), "3 br-rfb 2");
    cancel(ledger, UY, 3).expect("a movement of the replaced carnet");
    assert_eq!(balance(ledger, 2), [0, 2, 0, 0]);
}

/// Derives the balance at the end of a day from the logs alone, as the reader of a proof would. A
/// missing exit counts as a re-export on the day of its entry.
fn derived_balance(movements: &[RecordedMovement], listed: u32, day: Date) -> [i64; 4] {
    let mut balance = [0, 0, 0, i64::from(listed)];
    let mut arrive = |member: &str, pieces: i64| {
        balance[0] -= pieces;
        balance[1 + [BR, CL, UY].iter().position(|it| *it == member).unwrap()] += pieces;
    };
    for recorded in movements.iter().filter(|it| it.cancelled_ms.is_none()) {
        let movement = &recorded.moved.movement;
        if movement.day <= day {
            let sign = if matches!(movement.movement, Import | ReImport) { 1 } else { -1 };
            arrive(&recorded.moved.member, sign * i64::from(movement.goods[0].pieces));
            for exit in &recorded.missing_exits {
                arrive(&exit.member, -i64::from(exit.goods[0].pieces));
            }
        }
    }
    balance
}

proptest! {
    /// Each step is a crossing on a day of July, and sometimes a cancellation.
    #[test]
    fn the_logs_explain_the_stocks_on_every_day(steps in prop::collection::vec(
        (
            prop::sample::select(Movement::ALL),
            prop::sample::select(vec![BR, CL]),
            2..7_u32,
            1..4_u32,
            prop::option::weighted(0.3, any::<prop::sample::Index>()),
        ),
        0..30,
    )) {
        let ledger = &mut trip(native(), 4, 4, 4);
        for (voucher, (movement, abroad, day, pieces, cancelled)) in (1..).zip(steps) {
            let member = if matches!(movement, Export | ReImport) { UY } else { abroad };
            let day = format!("2026-07-0{day}");
            let mut results =
                vec![cross(ledger, 1, (member, movement, &day), &[(1, pieces)], Some(voucher))];
            if let Some(index) = cancelled {
                let chosen = index.get(&movements(ledger)).clone();
                results.push(cancel(ledger, &chosen.moved.member, chosen.number));
            }
            prop_assert!(results.iter().all(|it| !matches!(it, Err(it) if it.code == "corrupt-state")));
            let movements = movements(ledger);
            let on_day = |day| derived_balance(&movements, 4, Date(date("2026-07-01").0 + day));
            prop_assert!((0..6).flat_map(on_day).all(|pieces| pieces >= 0));
            prop_assert_eq!(on_day(6), balance(ledger, 1).map(i64::from));
        }
    }
}
