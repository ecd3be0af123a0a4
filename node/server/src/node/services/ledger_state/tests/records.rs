//! Contracts, records and their versions.

use precinto_contract::testing::signer;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements,
    call::Signer,
    hash::Hash,
    identity::Role,
    outcome::code,
    records::{
        ModelFacts, ModelStatus, Notarize, RECORD, RecordId, WithdrawalReason, control,
        model::{self, ChangeStatus},
    },
};
use precinto_records::Facts;

use super::channel::{Channel, DETAILS, OWNER, RECEIVER, RESULT, THIRD, control_result, record};
use crate::node::services::{
    cursor::{RecordKey, bad_cursor},
    ledger_state::{LedgerState, key},
};

#[test]
fn contracts_are_looked_up_by_name() {
    let state = Channel::new().state();
    // The second round reads the cache.
    for _ in 0..2 {
        assert_eq!(state.required_contract_id(agreements::CONTRACT), Ok(5));
        assert_eq!(state.required_contract_id(control::CONTRACT), Ok(6));
        assert_eq!(state.contract_id("other"), Ok(None));
        assert_eq!(state.required_contract_id("other").unwrap_err().code, code::UNKNOWN_CONTRACT);
    }
}

#[test]
fn the_ledger_time_is_that_of_the_last_block() {
    let mut channel = Channel::new();
    assert_eq!(channel.on(-3).state().time_ms(), Ok(channel.ms(-3)));
}

#[test]
fn a_lookup_with_an_unknown_or_overlong_member_name_finds_no_record() {
    let mut channel = Channel::new();
    channel.file_result(OWNER, 1);
    let state = channel.state();
    for length in [3, 128, 1000] {
        let record = record(&"u".repeat(length), RESULT, 1);
        assert_eq!(state.version(&record), Ok(None));
        assert_eq!(state.newest_with_transaction(&record), Ok(None));
        assert_eq!(state.version_by_number(&record, 1), Ok(None));
        assert_eq!(list(&state, Some(&record.owner), None, 9), Ok(Vec::new()));
    }
}

#[test]
fn without_its_contract_a_record_cannot_be_read_and_none_is_listed() {
    let state = Channel::without_contracts().state();
    assert_eq!(state.version(&record(OWNER, RESULT, 1)).unwrap_err().code, code::UNKNOWN_CONTRACT);
    assert_eq!(state.active_model(OWNER).unwrap_err().code, code::UNKNOWN_CONTRACT);
    assert_eq!(list(&state, None, None, 9), Ok(Vec::new()));
}

#[test]
fn a_damaged_version_is_an_internal_error() {
    let mut channel = Channel::new();
    channel.put(key(6, &[RECORD, OWNER.as_bytes(), &[1; 16]]), &"damaged");
    let state = channel.state();
    assert_eq!(state.version(&record(OWNER, RESULT, 1)).unwrap_err().code, codes::INTERNAL);
    assert_eq!(list(&state, None, None, 9).unwrap_err().code, codes::INTERNAL);
}

#[test]
fn every_version_is_read_with_its_transaction() {
    let mut channel = Channel::new();
    let transactions = [
        channel.call(control::CONTRACT, OWNER, "notarize", &control_result(1, 7)),
        channel.on(-90).correct(1, 1, 8),
        channel.on(-80).withdraw(1),
    ];
    let state = channel.state();
    let result = record(OWNER, RESULT, 1);
    let by_number = |number| state.version_by_number(&result, number).unwrap();
    let mut versions = Vec::new();
    for (number, commitment, day) in [(1, 7, -100), (2, 8, -90), (3, 8, -80)] {
        let (version, transaction) = by_number(number).unwrap();
        assert_eq!(
            (version.number, version.commitment, version.recorded_ms),
            (number, Hash([commitment; 32]), channel.ms(day))
        );
        assert_eq!(version.facts, Facts::Control(control_result(1, 7).facts));
        assert_eq!(transaction, transactions[versions.len()]);
        versions.push(version);
    }
    assert_eq!((by_number(0), by_number(4)), (None, None));

    let newest = versions.pop().unwrap();
    assert_eq!(newest.withdrawn, Some(WithdrawalReason::Mistake));
    assert_eq!(state.version(&result), Ok(Some(newest.clone())));
    assert_eq!(state.newest_with_transaction(&result), Ok(by_number(3)));
    assert_eq!(state.version(&record(OWNER, DETAILS, 1)), Ok(None));

    versions.reverse();
    assert_eq!(state.earlier_versions(RESULT, &newest).collect::<Result<_, _>>(), Ok(versions));
}

fn record_key(owner: &str, id: u8) -> RecordKey {
    RecordKey { owner: owner.into(), id: RecordId([id; 16]) }
}

/// Returns the keys of at most `limit` control results.
fn list(
    state: &LedgerState,
    member: Option<&str>,
    after: Option<&RecordKey>,
    limit: usize,
) -> Result<Vec<RecordKey>, NodeError> {
    let mut keys = Vec::new();
    state.each_record_after(RESULT, member, after, |version| {
        keys.push(RecordKey::of(&version));
        Ok(keys.len() < limit)
    })?;
    Ok(keys)
}

#[test]
fn records_are_listed_by_owner_and_id_from_a_cursor() {
    let mut channel = Channel::new();
    for (owner, id) in [(RECEIVER, 1), (OWNER, 3), (OWNER, 2)] {
        channel.file_result(owner, id);
    }
    channel.correct(2, 1, 2);
    channel.file_details(4);
    let state = channel.state();
    let all = [record_key(OWNER, 2), record_key(OWNER, 3), record_key(RECEIVER, 1)];
    assert_eq!(list(&state, None, None, 9).unwrap(), all);
    assert_eq!(list(&state, None, None, 2).unwrap(), all[..2]);
    assert_eq!(list(&state, None, Some(&all[0]), 9).unwrap(), all[1..]);
    assert_eq!(list(&state, Some(OWNER), Some(&all[0]), 9).unwrap(), all[1..2]);
    assert_eq!(list(&state, Some(THIRD), None, 9).unwrap(), []);
    assert_eq!(list(&state, Some(RECEIVER), Some(&all[0]), 9), Err(bad_cursor()));

    let mut visited = Vec::new();
    let visit = state.each_record(RESULT, OWNER, |version| {
        visited.push((version.id.0[0], version.number));
        Ok(())
    });
    assert_eq!((visit, visited), (Ok(()), vec![(2, 2), (3, 1)]));
    assert_eq!(state.each_record(RESULT, OWNER, |_| Err(bad_cursor())), Err(bad_cursor()));
}

#[test]
fn a_model_is_active_only_after_its_activation() {
    let mut channel = Channel::new();
    let person = |it| Signer { pseudonym: Some([it; 16]), ..signer(OWNER, &[Role::Supervisor]) };
    let id = RecordId([7; 16]);
    let card = Notarize {
        id,
        commitment: Hash([1; 32]),
        schema: Hash::ZERO,
        tags: Vec::new(),
        facts: ModelFacts { status: ModelStatus::Candidate },
        approved_by: None,
    };
    channel.call_as(model::CONTRACT, person(1), "notarize", &card);
    assert_eq!(channel.state().active_model(OWNER), Ok(None));
    channel.call_as(model::CONTRACT, person(2), "activate", &ChangeStatus { id });
    assert_eq!(channel.state().active_model(OWNER), Ok(Some(id)));
    assert_eq!(channel.state().active_model(RECEIVER), Ok(None));
}
