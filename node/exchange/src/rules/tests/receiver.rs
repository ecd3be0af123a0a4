//! The records that `br` accepts from the owner `uy`.

use precinto_protocol::{aeo::DAY_MS, records::WithdrawalReason};

use super::*;
use crate::RoundResult;

const TEXT: &str = r#"{"a":1,"b":2}"#;

fn receive(
    (member, ledger, store): (&str, &TestLedger, &MemoryStore),
    replies: Vec<(VersionRef, RecordReply)>,
    all_replied: bool,
) -> ReceiveOutcome {
    let (records, replies) = replies.into_iter().unzip();
    let round = RoundResult { request: request(records, store), replies, all_replied };
    rules(&member.into(), ledger, store).receive(&"uy".into(), round, to_entry).unwrap()
}

fn whole(text: &str) -> RecordReply {
    RecordReply::Whole { text: text.into(), secret: [7; 32] }
}

#[test]
fn a_round_makes_progress_if_all_nodes_replied_and_nothing_or_a_record_was_settled() {
    let (ledger, _, record) = shared_record(&[], TEXT);
    let later = || (record, RecordReply::Nothing(LATER.into()));
    for (replies, all_replied, expected) in [
        (vec![], true, true),
        (vec![], false, false),
        (vec![later()], true, false),
        (vec![later(), (record, whole(TEXT))], true, true),
        (vec![(record, whole(TEXT))], false, false),
    ] {
        let outcome = receive(("br", &ledger, &MemoryStore::default()), replies, all_replied);
        assert_eq!(outcome.made_progress, expected, "{outcome:?}");
    }
}

#[test]
fn a_node_acknowledges_nothing_to_its_sibling() {
    let (ledger, _, record) = shared_record(&[], TEXT);
    let store = MemoryStore::default();
    let outcome = receive(("uy", &ledger, &store), vec![(record, whole(TEXT))], true);
    assert_eq!(outcome.pending_acks, Some(Vec::new()));
    assert!(store.get(&record.commitment).unwrap().is_some());
}

#[test]
fn content_that_is_not_the_notarized_version_is_refused() {
    let (mut ledger, owner, first) = shared_record(&["/a"], TEXT);
    let part_of = |ledger: &TestLedger, record| {
        let share = Some(&ledger.agreements[0].terms.shares[0]);
        rules(&"uy".into(), ledger, &owner).shared_content("br", &record, share).unwrap()
    };
    let second = ledger.file_version(&owner, r#"{"a":1,"b":3}"#);
    let refuses = |ledger: &TestLedger, reply| {
        let store = MemoryStore::default();
        let outcome = receive(("br", ledger, &store), vec![(second, reply)], true);
        let code = outcome.check_results[0].error_code.as_deref();
        assert_eq!(code.is_some(), store.get(&second.commitment).unwrap().is_none());
        code == Some("wrong-commitment")
    };
    assert!(!refuses(&ledger, part_of(&ledger, second)));
    assert!(refuses(&ledger, part_of(&ledger, first)));
    assert!(refuses(&ledger, whole(TEXT)));
    ledger.versions[1].schema = Hash::ZERO;
    assert!(refuses(&ledger, part_of(&ledger, second)));
}

#[test]
fn a_copy_has_the_senders_withheld_fields_and_a_period_from_its_filing() {
    let (mut ledger, owner, record) = shared_record(&[Share::WITH_PHOTOS, "/a"], TEXT);
    ledger.agreements[0].terms.keep_days = Some(1000);
    ledger.versions[0].recorded_ms = 3;
    let store = MemoryStore::default();
    transfer(vec![record], (&ledger, &ledger), (&owner, &store));
    let copy = store.get(&record.commitment).unwrap().unwrap();
    assert_eq!((copy.withheld, copy.keep_until_ms), (vec!["/a".into()], Some(3 + 1000 * DAY_MS)));
}

#[test]
fn a_withdrawn_record_is_not_fetched_and_is_erased_only_for_rights() {
    let (mut ledger, _, record) = shared_record(&[], TEXT);
    for (withdrawn, expected) in [
        (None, RequiredAction::Fetch(record)),
        (Some(WithdrawalReason::Mistake), RequiredAction::Nothing),
        (Some(WithdrawalReason::Rights), RequiredAction::Destroy),
    ] {
        ledger.versions[0].withdrawn = withdrawn;
        let store = MemoryStore::default();
        let action =
            rules(&"br".into(), &ledger, &store).required_action(TYPE, &ledger.versions[0]);
        assert_eq!(action.unwrap(), expected);
    }
}
