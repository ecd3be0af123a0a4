//! A transfer of a title needs the signatures of both the old and the new holder.

use documents::code;
use precinto_contract::testing::{Failure, MockLedger};
use precinto_protocol::{
    documents::{
        DocumentKind, DocumentStanding, DocumentStatus, HandOver, Replace, Revoke, RevokeReason,
        Surrender, Title, Transfer, title::ISSUER,
    },
    hash::Hash,
};

use super::{
    BR, CL, UY, answer, bill, code_of, document, file, issue, key, native_and_wasm, officer, trader,
};

native_and_wasm![
    in crate::documents;
    a_title_goes_from_hand_to_hand_and_back_to_its_issuer,
    who_does_not_hold_the_title_cannot_hand_it_over,
    of_two_transfers_at_once_the_second_is_refused,
    a_signature_works_once_for_one_document_on_one_channel,
    a_title_goes_only_to_a_key_that_accepts_it,
    a_title_that_ended_is_not_handed_over,
    an_issuer_replaces_a_title_only_when_it_has_it_back,
    a_document_without_holder_is_no_title,
];

/// A hand-over of a document on the ledger's channel.
pub(crate) fn hand_over(
    ledger: &MockLedger,
    document: Hash,
    from: u8,
    to: u8,
    number: u32,
) -> HandOver {
    HandOver { channel: ledger.channel(), document, from: key(from), to: key(to), number }
}

/// The arguments of a transfer that these traders signed.
pub(crate) fn signed(hand_over: &HandOver, from: u8, to: u8) -> Transfer {
    let HandOver { document, to: next, number, .. } = *hand_over;
    let signature = hand_over.sign(&trader(from));
    let acceptance = hand_over.sign(&trader(to));
    Transfer { document, to: next, number, signature, acceptance }
}

pub(crate) fn transfer(
    ledger: &mut MockLedger,
    document: Hash,
    from: u8,
    to: u8,
    number: u32,
) -> Result<Vec<u8>, Failure> {
    let args = signed(&hand_over(ledger, document, from, to, number), from, to);
    // The submitting member is not a party to the transfer.
    ledger.call(&officer(CL), "transfer", &args)
}

pub(crate) fn surrender(
    ledger: &mut MockLedger,
    document: Hash,
    from: u8,
    number: u32,
) -> Result<Vec<u8>, Failure> {
    let hand_over = HandOver { to: ISSUER, ..hand_over(ledger, document, from, 0, number) };
    let args = Surrender { document, number, signature: hand_over.sign(&trader(from)) };
    ledger.call(&officer(BR), "surrender", &args)
}

/// A bill of lading held by trader 1.
fn issued(mut ledger: MockLedger) -> MockLedger {
    let args = bill(&ledger, file(1), 1);
    ledger.call(&officer(UY), "issue", &args).expect("issued");
    ledger
}

fn title(ledger: &MockLedger) -> Title {
    document(ledger, file(1)).title.expect("a title")
}

fn a_title_goes_from_hand_to_hand_and_back_to_its_issuer(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    for (from, to, number) in [(1, 2, 1), (2, 3, 2), (3, 1, 3)] {
        let since_ms = ledger.time_ms;
        transfer(&mut ledger, file(1), from, to, number).expect("handed over");
        assert_eq!(title(&ledger), Title { holder: key(to), number, since_ms });
        assert_eq!(ledger.events()[0].0, "documents.transferred");
    }
    surrender(&mut ledger, file(1), 1, 4).expect("surrendered");
    assert_eq!(ledger.events()[0].0, "documents.surrendered");
    assert_eq!((title(&ledger).holder, title(&ledger).number), (ISSUER, 4));
    let found = answer(&ledger, file(1), None).unwrap();
    assert_eq!(found.standing, DocumentStanding::Surrendered);
}

fn who_does_not_hold_the_title_cannot_hand_it_over(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let stolen = transfer(&mut ledger, file(1), 2, 3, 1);
    assert_eq!(code_of(stolen), code::NOT_THE_HOLDER);
    // The right hand-over, signed by the wrong key.
    let args = signed(&hand_over(&ledger, file(1), 1, 3, 1), 2, 3);
    assert_eq!(code_of(ledger.call(&officer(UY), "transfer", &args)), code::NOT_THE_HOLDER);
    transfer(&mut ledger, file(1), 1, 2, 1).expect("by its holder");
    assert_eq!(code_of(transfer(&mut ledger, file(1), 1, 3, 2)), code::NOT_THE_HOLDER);
    assert_eq!(code_of(surrender(&mut ledger, file(1), 1, 2)), code::NOT_THE_HOLDER);
    assert_eq!(title(&ledger).holder, key(2));
}

fn of_two_transfers_at_once_the_second_is_refused(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    transfer(&mut ledger, file(1), 1, 2, 1).expect("the first");
    assert_eq!(code_of(transfer(&mut ledger, file(1), 1, 3, 1)), code::STALE_TRANSFER);
    assert_eq!(code_of(surrender(&mut ledger, file(1), 1, 1)), code::STALE_TRANSFER);
    assert_eq!(title(&ledger).holder, key(2));
}

fn a_signature_works_once_for_one_document_on_one_channel(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let second = bill(&ledger, file(2), 1);
    ledger.call(&officer(UY), "issue", &second).expect("issued");
    let first = signed(&hand_over(&ledger, file(1), 1, 2, 1), 1, 2);
    ledger.call(&officer(UY), "transfer", &first).expect("once");
    assert_eq!(code_of(ledger.call(&officer(UY), "transfer", &first)), code::STALE_TRANSFER);
    // Back at the first holder, the old signature is still of no use.
    transfer(&mut ledger, file(1), 2, 1, 2).expect("handed back");
    assert_eq!(code_of(ledger.call(&officer(UY), "transfer", &first)), code::STALE_TRANSFER);
    let renumbered = Transfer { number: 3, ..first.clone() };
    assert_eq!(code_of(ledger.call(&officer(UY), "transfer", &renumbered)), code::NOT_THE_HOLDER);
    let other_document = Transfer { document: file(2), ..first };
    let result = ledger.call(&officer(UY), "transfer", &other_document);
    assert_eq!(code_of(result), code::NOT_THE_HOLDER);
    let elsewhere = HandOver { channel: file(9), ..hand_over(&ledger, file(2), 1, 2, 1) };
    let result = ledger.call(&officer(UY), "transfer", &signed(&elsewhere, 1, 2));
    assert_eq!(code_of(result), code::NOT_THE_HOLDER);
    assert_eq!(document(&ledger, file(2)).title.unwrap().holder, key(1));
}

fn a_title_goes_only_to_a_key_that_accepts_it(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let uy = officer(UY);
    let unasked = signed(&hand_over(&ledger, file(1), 1, 2, 1), 1, 3);
    assert_eq!(code_of(ledger.call(&uy, "transfer", &unasked)), code::NOT_ACCEPTED);
    let mut one = [0; 32];
    one[0] = 1;
    // Invalid keys: points of small order (including 2^255 - 20 and 1), for which anyone can forge
    // signatures, and bytes that encode no point.
    let mut minus_one = [0xff; 32];
    minus_one[0] = 0xec;
    minus_one[31] = 0x7f;
    let mut no_point = [0; 32];
    no_point[0] = 2;
    for weak in [ISSUER, one, minus_one, no_point] {
        let hand_over = HandOver { to: weak, ..hand_over(&ledger, file(1), 1, 2, 1) };
        // With R as the neutral element and S as zero, the signature equation holds for a key of
        // small order.
        let mut acceptance = [0; 64];
        acceptance[0] = 1;
        let args = Transfer { acceptance, ..signed(&hand_over, 1, 2) };
        assert_eq!(code_of(ledger.call(&uy, "transfer", &args)), code::NOT_ACCEPTED, "{weak:?}");
        let mut first = bill(&ledger, file(2), 1);
        let holder = first.holder.as_mut().unwrap();
        holder.key = weak;
        holder.acceptance = acceptance;
        assert_eq!(code_of(ledger.call(&uy, "issue", &first)), code::NOT_ACCEPTED, "{weak:?}");
    }
    assert_eq!(title(&ledger).holder, key(1));
}

fn a_title_that_ended_is_not_handed_over(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let second = bill(&ledger, file(2), 1);
    ledger.call(&officer(UY), "issue", &second).expect("issued");
    let revoke = Revoke { document: file(1), reason: RevokeReason::Lost };
    ledger.call(&officer(UY), "revoke", &revoke).expect("revoked");
    assert_eq!(code_of(transfer(&mut ledger, file(1), 1, 2, 1)), code::DOCUMENT_REVOKED);
    assert_eq!(code_of(surrender(&mut ledger, file(1), 1, 1)), code::DOCUMENT_REVOKED);
    surrender(&mut ledger, file(2), 1, 1).expect("surrendered");
    assert_eq!(code_of(transfer(&mut ledger, file(2), 1, 2, 2)), code::DOCUMENT_SURRENDERED);
    let unknown = transfer(&mut ledger, file(9), 1, 2, 1);
    assert_eq!(code_of(unknown), code::UNKNOWN_DOCUMENT);
}

fn an_issuer_replaces_a_title_only_when_it_has_it_back(ledger: MockLedger) {
    let mut ledger = issued(ledger);
    let by = Replace { document: file(1), by: bill(&ledger, file(2), 2) };
    assert_eq!(code_of(ledger.call(&officer(UY), "replace", &by)), code::TITLE_OUTSTANDING);
    surrender(&mut ledger, file(1), 1, 1).expect("surrendered");
    ledger.call(&officer(UY), "replace", &by).expect("as for a switched bill of lading");
    assert_eq!(document(&ledger, file(1)).status, DocumentStatus::Replaced);
    assert_eq!(document(&ledger, file(2)).title.unwrap().holder, key(2));
}

fn a_document_without_holder_is_no_title(mut ledger: MockLedger) {
    let waybill = issue(file(1), DocumentKind::BillOfLading);
    ledger.call(&officer(UY), "issue", &waybill).expect("issued");
    assert_eq!(code_of(transfer(&mut ledger, file(1), 1, 2, 1)), code::NO_TITLE);
    assert_eq!(code_of(surrender(&mut ledger, file(1), 1, 1)), code::NO_TITLE);
}
