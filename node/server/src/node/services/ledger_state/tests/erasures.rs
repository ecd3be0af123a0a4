//! Orders and declarations of erasure, and the versions to which they apply.

use precinto_ports::codes;
use precinto_protocol::{
    agreements::{CONTRACT, Destroyed, Destruction, EraseCopies, EraseReplaced, ReplacedDestroyed},
    hash::Hash,
    outcome::code,
    records::RecordId,
};

use super::channel::{Channel, DETAILS, OWNER, RECEIVER, RESULT, THIRD, record};

/// Returns a node's declaration about the owner's result 1.
fn declaration(holder: &str, node: u64, declared_ms: u64) -> Destruction {
    Destruction { record: record(OWNER, RESULT, 1), holder: holder.into(), declared_ms, node }
}

#[test]
fn an_erasure_method_must_be_in_the_installed_contract() {
    let mut channel = Channel::new();
    channel.register(CONTRACT, &[EraseReplaced::METHOD]);
    let state = channel.state();
    assert_eq!(state.check_erasure_method(EraseReplaced::METHOD), Ok(()));
    let error = state.check_erasure_method(EraseCopies::METHOD).unwrap_err();
    assert_eq!(error.code, codes::CONTRACT_OUTDATED);
    assert!(error.message.contains("no method `erase-copies`"), "{error}");
}

#[test]
fn a_channel_without_agreements_has_no_erasures() {
    let state = Channel::without_contracts().state();
    let order = EraseReplaced::new(record(OWNER, RESULT, 1), 2, None);
    let error = state.check_erasure_method(EraseReplaced::METHOD).unwrap_err();
    assert_eq!(error.code, code::UNKNOWN_CONTRACT);
    assert_eq!(state.erasure_declarations(&order.record).unwrap(), []);
    assert_eq!(state.erase_replaced_order(&order.record).unwrap(), None);
    assert_eq!(state.declarations_for_order(&order).unwrap(), []);
    assert_eq!(state.copy_erasure_ordered_ms(RECEIVER, OWNER, None).unwrap(), None);
}

#[test]
fn each_nodes_last_declaration_is_listed_for_its_record_alone() {
    let mut channel = Channel::new();
    for (day, holder, node) in [(-90, RECEIVER, 2), (-80, OWNER, 1), (-70, RECEIVER, 2)] {
        let destroyed = Destroyed { record: record(OWNER, RESULT, 1), node };
        channel.on(day).call(CONTRACT, holder, "destroyed", &destroyed);
    }
    let state = channel.state();
    assert_eq!(
        state.erasure_declarations(&record(OWNER, RESULT, 1)).unwrap(),
        [declaration(OWNER, 1, channel.ms(-80)), declaration(RECEIVER, 2, channel.ms(-70))]
    );
    for other in [record(THIRD, RESULT, 1), record(OWNER, DETAILS, 1), record(OWNER, RESULT, 2)] {
        assert_eq!(state.erasure_declarations(&other).unwrap(), []);
    }
}

#[test]
fn a_declaration_counts_for_an_order_only_if_it_covers_all_ordered_versions() {
    let mut channel = Channel::new();
    let order = |before| EraseReplaced::new(record(OWNER, RESULT, 1), before, None);
    assert_eq!(channel.state().erase_replaced_order(&order(2).record).unwrap(), None);
    for (day, before, holder, node) in [(-90, 2, OWNER, 1), (-80, 3, RECEIVER, 2)] {
        channel.on(day).call(CONTRACT, OWNER, EraseReplaced::METHOD, &order(before));
        let declared = ReplacedDestroyed::new(order(before), holder.into(), node);
        channel.call(CONTRACT, holder, ReplacedDestroyed::METHOD, &declared);
    }
    let state = channel.state();
    let last = state.erase_replaced_order(&order(3).record).unwrap().unwrap();
    assert_eq!((last.before, last.ordered_ms), (3, channel.ms(-80)));

    let both = [declaration(OWNER, 1, channel.ms(-90)), declaration(RECEIVER, 2, channel.ms(-80))];
    assert_eq!(state.declarations_for_order(&order(2)).unwrap(), both);
    assert_eq!(state.declarations_for_order(&last).unwrap(), both[1..]);
    assert_eq!(state.declarations_for_order(&order(4)).unwrap(), []);
    assert_eq!(state.erasure_declarations(&last.record).unwrap(), []);
}

#[test]
fn an_order_to_erase_copies_applies_to_its_holder_owner_and_record() {
    let mut channel = Channel::new();
    let one = Some((RESULT, RecordId([1; 16])));
    assert_eq!(channel.state().copy_erasure_ordered_ms(RECEIVER, OWNER, one).unwrap(), None);
    for (day, record) in [(-90, one), (-80, None), (-70, one)] {
        let order = EraseCopies::new(OWNER.into(), record);
        channel.on(day).call(CONTRACT, RECEIVER, EraseCopies::METHOD, &order);
    }
    let state = channel.state();
    for (holder, owner, record, day) in [
        (THIRD, OWNER, one, None),
        (RECEIVER, OWNER, one, Some(-70)),
        (RECEIVER, OWNER, None, Some(-80)),
        (RECEIVER, THIRD, None, None),
        (RECEIVER, OWNER, Some((RESULT, RecordId([2; 16]))), None),
        (RECEIVER, OWNER, Some((DETAILS, RecordId([1; 16]))), None),
    ] {
        let ordered_ms = state.copy_erasure_ordered_ms(holder, owner, record).unwrap();
        assert_eq!(ordered_ms, day.map(|it| channel.ms(it)), "{holder} {owner} {record:?}");
    }
}

/// Returns a channel in which the five versions of the owner's result 1 have the commitments 1, 2,
/// 1, 3 and 3. The last version is a withdrawal.
fn with_history() -> Channel {
    let mut channel = Channel::new();
    channel.file_result(OWNER, 1);
    for (supersedes, commitment) in [(1, 2), (2, 1), (3, 3)] {
        channel.correct(1, supersedes, commitment);
    }
    channel.withdraw(1);
    channel
}

#[test]
fn a_document_was_filed_with_the_first_of_its_consecutive_versions() {
    let mut channel = with_history();
    channel.file_result(OWNER, 2);
    channel.withdraw(2);
    let state = channel.state();
    let filing = |id, number| {
        let (version, _) =
            state.version_by_number(&record(OWNER, RESULT, id), number).unwrap().unwrap();
        state.filing_of(RESULT, &version).unwrap().number
    };
    assert_eq!([5, 4, 3, 2, 1].map(|number| filing(1, number)), [4, 4, 3, 2, 1]);
    assert_eq!(filing(2, 2), 1);
}

#[test]
fn a_commitment_leads_to_its_last_version() {
    let mut channel = with_history();
    let newest = channel.newest(&record(OWNER, RESULT, 1));
    let state = channel.state();
    let number = |commitment: u8| {
        let found = state.version_with_commitment((RESULT, &newest), &Hash([commitment; 32]));
        found.unwrap().map(|it| it.number)
    };
    assert_eq!([1, 2, 3, 4].map(number), [Some(3), Some(2), Some(5), None]);
}
