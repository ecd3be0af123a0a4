//! Repeated vouchers, cancellations, late returns and lost carnets.

use documents::code;
use precinto_contract::testing::{Failure, MockLedger};
use precinto_protocol::{
    documents::{
        CancelMovement, DocumentStatus, HistoryQuery, ItemQuantity, Move, MoveWithVoucher,
        Movement::{self, Export, Import, ReExport, ReImport},
        RecordedMovement, Replace, Revoke, RevokeReason, movements,
    },
    state::RecordLogEntry,
};

use super::{
    BR, UY, ask, carnet, carnets::places, code_of, date, document, file, native_and_wasm, officer,
};

native_and_wasm![
    in crate::documents;
    a_repetition_needs_another_voucher,
    a_member_cancels_its_own_movement_once,
    a_cancellation_leaves_no_day_with_missing_goods,
    late_returns_are_marked,
    the_goods_of_a_lost_carnet_return_under_its_replacement,
];

/// The member, the kind of movement and the day.
pub(crate) type Crossing<'a> = (&'a str, Movement, &'a str);

const LEAVE: Crossing<'_> = (BR, ReExport, "2026-07-01");
const FIVE: &[(u32, u32)] = &[(1, 5)];

pub(crate) fn cross(
    ledger: &mut MockLedger,
    carnet: u8,
    (member, movement, day): Crossing<'_>,
    goods: &[(u32, u32)],
    voucher: Option<u32>,
) -> Result<(), Failure> {
    let goods = goods.iter().map(|&(item, pieces)| ItemQuantity { item, pieces }).collect();
    let args = Move { carnet: file(carnet), movement, day: date(day), goods };
    ledger.call(&officer(member), "move", &MoveWithVoucher::new(args, voucher)).map(drop)
}

pub(crate) fn cancel(ledger: &mut MockLedger, member: &str, number: u64) -> Result<(), Failure> {
    ledger
        .call(&officer(member), "cancel-movement", &CancelMovement::new(file(1), number))
        .map(drop)
}

/// A carnet whose 20 pieces are in Brazil after movements 1 and 2.
fn abroad(mut ledger: MockLedger) -> MockLedger {
    ledger.time_ms = date("2027-02-01").start_ms();
    ledger.call(&officer(UY), "issue", &carnet(file(1), &[20])).expect("issued");
    cross(&mut ledger, 1, (UY, Export, "2026-06-10"), &[(1, 20)], Some(1)).expect("out");
    cross(&mut ledger, 1, (BR, Import, "2026-06-11"), &[(1, 20)], Some(1)).expect("in");
    ledger
}

/// The pieces in transit, in Brazil and in Uruguay.
fn balance(ledger: &MockLedger, carnet: u8) -> Vec<u32> {
    places(ledger, file(carnet)).iter().map(|(_, pieces)| pieces[0]).collect()
}

fn listed<T>(ledger: &MockLedger, field: fn(&RecordedMovement) -> T) -> Vec<T> {
    let [log, notes]: [Vec<RecordLogEntry>; 2] = ["movements", "movement-notes"]
        .map(|method| ask(ledger, method, &HistoryQuery { document: file(1), from: 0 }));
    movements(&log, &notes, u64::MAX).expect("well-formed").iter().map(field).collect()
}

fn a_repetition_needs_another_voucher(ledger: MockLedger) {
    let ledger = &mut abroad(ledger);
    cross(ledger, 1, LEAVE, FIVE, None).expect("the first");
    assert_eq!(code_of(cross(ledger, 1, LEAVE, FIVE, None)), code::MOVEMENT_REPEATED);
    cross(ledger, 1, LEAVE, FIVE, Some(1)).expect("each kind of voucher has its own numbers");
    let next_day = (BR, ReExport, "2026-07-02");
    for crossing in [LEAVE, next_day] {
        assert_eq!(code_of(cross(ledger, 1, crossing, FIVE, Some(1))), code::MOVEMENT_REPEATED);
    }
    cross(ledger, 1, next_day, FIVE, Some(2)).expect("another voucher");
    assert_eq!(code_of(cross(ledger, 1, next_day, FIVE, None)), code::MOVEMENT_REPEATED);
    assert_eq!(balance(ledger, 1), [15, 5, 0]);
    assert_eq!(listed(ledger, |it| it.voucher), [Some(1), Some(1), None, Some(1), Some(2)]);
}

fn a_member_cancels_its_own_movement_once(ledger: MockLedger) {
    let ledger = &mut abroad(ledger);
    cross(ledger, 1, LEAVE, FIVE, Some(1)).expect("by mistake");
    for number in [0, 4, u64::MAX] {
        assert_eq!(code_of(cancel(ledger, BR, number)), code::UNKNOWN_MOVEMENT);
    }
    assert_eq!(code_of(cancel(ledger, UY, 3)), code::MOVEMENT_NOT_CANCELLABLE);
    cancel(ledger, BR, 3).expect("its own");
    assert_eq!(balance(ledger, 1), [0, 20, 0]);
    cross(ledger, 1, LEAVE, FIVE, Some(1)).expect("the voucher is free again");
    assert_eq!(code_of(cancel(ledger, BR, 3)), code::MOVEMENT_NOT_CANCELLABLE);
    assert_eq!(listed(ledger, |it| it.cancelled_ms.is_some()), [false, false, true, false]);
}

fn a_cancellation_leaves_no_day_with_missing_goods(ledger: MockLedger) {
    let ledger = &mut abroad(ledger);
    // All pieces are in transit again, but were in Brazil in June.
    cross(ledger, 1, LEAVE, &[(1, 20)], None).expect("out");
    for (member, number) in [(UY, 1), (BR, 2)] {
        assert_eq!(code_of(cancel(ledger, member, number)), code::MOVEMENT_NOT_CANCELLABLE);
    }
    for (member, number) in [(BR, 3), (BR, 2), (UY, 1)] {
        cancel(ledger, member, number).expect("the latest first");
    }
    assert_eq!(balance(ledger, 1), [0, 0, 20]);
}

fn late_returns_are_marked(ledger: MockLedger) {
    let ledger = &mut abroad(ledger);
    cross(ledger, 1, (BR, ReExport, "2026-12-31"), FIVE, None).expect("on the last day");
    cross(ledger, 1, (BR, ReExport, "2027-01-01"), &[(1, 15)], None).expect("late");
    cross(ledger, 1, (UY, ReImport, "2027-01-03"), &[(1, 20)], None).expect("late");
    assert_eq!(listed(ledger, |it| it.late), [false, false, false, true, true]);
    assert_eq!(balance(ledger, 1), [0, 0, 20]);
}

fn the_goods_of_a_lost_carnet_return_under_its_replacement(ledger: MockLedger) {
    let ledger = &mut abroad(ledger);
    cross(ledger, 1, LEAVE, FIVE, Some(1)).expect("before the loss");
    let lost = Revoke { document: file(1), reason: RevokeReason::Lost };
    ledger.call(&officer(UY), "revoke", &lost).expect("revoked");
    let by = |number| Replace { document: file(1), by: carnet(file(number), &[]) };
    ledger.call(&officer(UY), "replace", &by(2)).expect("replaced");
    assert_eq!(code_of(ledger.call(&officer(UY), "replace", &by(3))), code::DOCUMENT_REVOKED);
    let lost = document(ledger, file(1));
    assert_eq!((lost.status, lost.replaced_by), (DocumentStatus::Revoked, Some(file(2))));

    for voucher in [None, Some(1)] {
        assert_eq!(code_of(cross(ledger, 2, LEAVE, FIVE, voucher)), code::MOVEMENT_REPEATED);
    }
    cross(ledger, 2, LEAVE, &[(1, 15)], Some(1)).expect("the new carnet has its own vouchers");
    cancel(ledger, BR, 3).expect("a movement of the lost carnet");
    assert_eq!((balance(ledger, 1), balance(ledger, 2)), (vec![], vec![15, 5, 0]));
}
