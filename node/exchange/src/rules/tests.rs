mod receiver;
mod returning;
mod sender;
mod siblings;

use std::assert_matches;

use precinto_protocol::{
    aeo::Date,
    agreements::{Agreement, Asked, Party, Purpose, RecordRef, ScopeFacts, Share, Terms, granted},
    commitment::{Record, Secret},
    hash::Hash,
    records::RecordId,
};
use tempfile::tempdir;

use super::*;
use crate::{
    DeliveryAck, DeliveryEntry, Entry, FetchRequest, FetchRound, LATER, NOT_HELD, Opening,
    ReceivedAck, RecordReply, Vault, VaultError, VersionRef, memory::MemoryStore,
};

const TYPE: RecordType = RecordType::ControlResult;
const SCHEMA: Hash = Hash([9; 32]);

/// A test ledger with agreements and record versions.
#[derive(Default)]
struct TestLedger {
    agreements: Vec<Agreement>,
    versions: Vec<Version<()>>,
}

impl Ledger for TestLedger {
    type Facts = ();
    type Error = VaultError;

    fn newest_version(&self, record: &RecordRef) -> Result<Option<Version<()>>, VaultError> {
        let is_match = |it: &&Version<()>| (&it.member, it.id) == (&record.owner, record.id);
        Ok(self.versions.iter().rev().find(is_match).cloned())
    }

    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<()>,
    ) -> Result<Result<Grant<'_>, Obstacle>, VaultError> {
        let facts = Some(ScopeFacts::default());
        let asked = Asked { owner: &version.member, receiver, record_type, facts };
        Ok(granted(&self.agreements, &asked, u64::from(u32::MAX)))
    }
}

impl TestLedger {
    fn add_agreement(&mut self, withheld: &[&str]) {
        let withheld = withheld.iter().map(|it| (*it).to_owned()).collect();
        let share = Share {
            record_type: TYPE,
            withheld,
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        let party = |it: &str| Party { signed_ms: Some(1), ..Party::new(it.into()) };
        self.agreements.push(Agreement {
            id: format!("a{}", self.agreements.len()),
            terms: Terms {
                shares: vec![share],
                purposes: vec![Purpose::RiskModels],
                valid_from: Date(0),
                valid_until: None,
                text: None,
                keep_days: None,
                replaces: None,
                onward: None,
                two_persons: None,
            },
            parties: ["br", "uy"].map(party).into(),
        });
    }

    /// Files the next version of the only record, which the member `uy` owns.
    fn file_version(&mut self, store: &MemoryStore, text: &str) -> VersionRef {
        let id = RecordId([1; 16]);
        let secret = [7; 32];
        let record = Record::read(TYPE, SCHEMA, text).unwrap();
        let commitment = record.commit(&Secret::new(secret));
        let version_ref = VersionRef { record_type: TYPE, id, commitment };
        store.put(entry(&version_ref, Opening::Secret(secret), text));
        self.versions.push(Version {
            member: "uy".into(),
            id,
            number: self.versions.len() as u32 + 1,
            commitment,
            schema: SCHEMA,
            tags: Vec::new(),
            facts: (),
            endorsed_by: Vec::new(),
            recorded_ms: 0,
            withdrawn: None,
            approved_by: None,
        });
        version_ref
    }
}

fn entry(version_ref: &VersionRef, opening: Opening, text: &str) -> Entry {
    Entry {
        commitment: version_ref.commitment,
        kind: TYPE.name().into(),
        member: "uy".into(),
        id: version_ref.id,
        opening,
        schema: SCHEMA,
        text: text.into(),
        time_ms: 0,
        terms: Vec::new(),
        files: Vec::new(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}

fn to_entry(
    version_ref: &VersionRef,
    _: &Version<()>,
    verified: VerifiedContent,
) -> Result<Entry, &'static str> {
    Ok(match verified {
        VerifiedContent::Whole { text, secret } => {
            entry(version_ref, Opening::Secret(secret), &text)
        }
        VerifiedContent::Part(part) => entry(version_ref, Opening::Part(part), ""),
    })
}

/// Returns the exchange rules of a member's node, as sender or receiver.
fn rules<'a>(
    member: &'a MemberId,
    ledger: &'a TestLedger,
    store: &'a MemoryStore,
) -> ExchangeRules<'a, TestLedger, MemoryStore> {
    ExchangeRules { member, ledger, store, now_ms: 5, is_sole_node: false }
}

/// Builds a request from `br`, with its pending acknowledgements.
fn request(records: Vec<VersionRef>, br: &MemoryStore) -> FetchRequest {
    let acks = br.pending_acks(&"uy".into(), 9).unwrap();
    FetchRequest { records, acks, height: 0 }
}

/// Runs one request from node 2 of `br` to `uy`. The sender decides by `sender_ledger`, and the
/// receiver checks the reply against `receiver_ledger`.
fn transfer(
    records: Vec<VersionRef>,
    (sender_ledger, receiver_ledger): (&TestLedger, &TestLedger),
    (uy, br): (&MemoryStore, &MemoryStore),
) -> ReceiveOutcome {
    let members = ["uy", "br"].map(String::from);
    let mut round = FetchRound::new(request(records, br));
    let sender = rules(&members[0], sender_ledger, uy);
    let delivery = sender.deliver((&members[1], 2), round.next_request(), true).unwrap();
    round.add_reply(Some(delivery.replies));
    rules(&members[1], receiver_ledger, br)
        .receive(&members[0], round.end().unwrap(), to_entry)
        .unwrap()
}

#[test]
fn each_received_version_is_acknowledged_to_the_owner() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    for text in [r#"{"a":1}"#, r#"{"a":2}"#] {
        let version_ref = ledger.file_version(&uy, text);
        // The request for the second version carries the acknowledgement of the first.
        let outcome = transfer(vec![version_ref], (&ledger, &ledger), (&uy, &br));
        assert_eq!(outcome.check_results, [DeliveryAck { record: version_ref, error_code: None }]);
        assert_eq!(br.pending_acks(&"uy".into(), 9).unwrap(), outcome.check_results);
        assert_eq!(outcome.pending_acks, Some(outcome.check_results));
    }
    transfer(Vec::new(), (&ledger, &ledger), (&uy, &br));
    let holders = uy.holders(TYPE, &RecordId([1; 16]));
    assert!(holders.len() == 1 && holders[0].is_verified(), "{holders:?}");
}

#[test]
fn another_owner_node_records_an_ack_only_under_an_agreement() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1}"#);
    transfer(vec![version_ref], (&ledger, &ledger), (&uy, &br));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let holders_after_acks = |ledger: &TestLedger| {
        let other_node_store = MemoryStore::default();
        let rules = rules(&uy_member, ledger, &other_node_store);
        let delivery = rules.deliver((&br_member, 2), request(Vec::new(), &br), true).unwrap();
        assert_eq!(delivery.record_count, 0);
        other_node_store.holders(TYPE, &version_ref.id)
    };
    let holders = holders_after_acks(&ledger);
    assert!(holders.len() == 1 && holders[0].is_verified(), "{holders:?}");
    ledger.agreements.clear();
    assert_eq!(holders_after_acks(&ledger), []);
}

#[test]
fn an_ack_stays_pending_until_every_owner_node_replies() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1}"#);
    transfer(vec![version_ref], (&ledger, &ledger), (&uy, &br));
    let owner = String::from("uy");
    let member = String::from("br");
    let mut round = FetchRound::new(request(Vec::new(), &br));
    round.add_reply(Some(Vec::new()));
    round.add_reply(None);
    let outcome =
        rules(&member, &ledger, &br).receive(&owner, round.end().unwrap(), to_entry).unwrap();
    assert_eq!((outcome.pending_acks, br.pending_acks(&owner, 9).unwrap().len()), (None, 1));
}

#[test]
fn fields_that_become_shared_during_a_transfer_are_fetched() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&["/a"]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1,"b":2}"#);
    let mut later_ledger =
        TestLedger { agreements: ledger.agreements.clone(), versions: ledger.versions.clone() };
    later_ledger.add_agreement(&[]);
    transfer(vec![version_ref], (&ledger, &later_ledger), (&uy, &br));
    let required_action = |ledger: &TestLedger| {
        rules(&"br".into(), ledger, &br).required_action(TYPE, &ledger.versions[0]).unwrap()
    };
    assert_eq!(
        (required_action(&ledger), required_action(&later_ledger)),
        (RequiredAction::Nothing, RequiredAction::Fetch(version_ref))
    );
    transfer(vec![version_ref], (&later_ledger, &later_ledger), (&uy, &br));
    assert_eq!(required_action(&later_ledger), RequiredAction::Nothing);
}

#[test]
fn a_record_is_dropped_if_its_agreement_is_suspended_during_the_transfer() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1}"#);
    let mut later_ledger =
        TestLedger { agreements: ledger.agreements.clone(), versions: ledger.versions.clone() };
    later_ledger.agreements[0].parties[1].suspended_ms = Some(2);
    let outcome = transfer(vec![version_ref], (&ledger, &later_ledger), (&uy, &br));
    assert_eq!((outcome.check_results, outcome.finished_records), (Vec::new(), vec![version_ref]));
    assert!(br.get(&version_ref.commitment).unwrap().is_none());
}

#[test]
fn records_over_the_reply_size_or_the_quota_are_deferred() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let large_document =
        format!("{{\"a\":[{}1]}}", r#""0123456789012345678901234567890123456789","#.repeat(14_000));
    let version_ref = ledger.file_version(&uy, &large_document);
    let uy_member = "uy".into();
    let br_member = "br".into();
    let deliver = |within_quota| {
        let rules = rules(&uy_member, &ledger, &uy);
        rules.deliver((&br_member, 2), request(vec![version_ref; 2], &br), within_quota).unwrap()
    };
    let delivery = deliver(true);
    assert_matches!(&delivery.replies[..], [RecordReply::Whole { .. }, RecordReply::Nothing(code)] if code == LATER);
    assert_eq!(delivery.record_count, 1);
    let delivery = deliver(false);
    assert!(delivery.replies.iter().all(RecordReply::is_retryable) && delivery.record_count == 0);
    assert_eq!(delivery.replies.len(), 2);
}

#[test]
fn a_record_that_cannot_be_read_does_not_stop_the_others() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&["/a"]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1,"b":2}"#);
    uy.put(entry(&version_ref, Opening::Secret([7; 32]), "{"));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let rules = rules(&uy_member, &ledger, &uy);
    let delivery =
        rules.deliver((&br_member, 2), request(vec![version_ref; 2], &br), true).unwrap();
    let not_held = |it: &RecordReply| matches!(it, RecordReply::Nothing(code) if code == NOT_HELD);
    assert!(delivery.replies.len() == 2 && delivery.replies.iter().all(not_held));
    assert_eq!((delivery.record_count, delivery.unreadable.len()), (0, 2));
}

#[test]
fn only_valid_error_codes_of_acks_are_stored() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1}"#);
    transfer(vec![version_ref], (&ledger, &ledger), (&uy, &br));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let stored_error_code = |code: &str| {
        let acks = vec![DeliveryAck { record: version_ref, error_code: Some(code.into()) }];
        let request = FetchRequest { records: Vec::new(), acks, height: 0 };
        rules(&uy_member, &ledger, &uy).deliver((&br_member, 2), request, true).unwrap();
        uy.holders(TYPE, &version_ref.id).remove(0).ack.and_then(|it| it.error_code)
    };
    assert_eq!(stored_error_code(&"It was in the mail. ".repeat(9)), None);
    assert_eq!(stored_error_code("invalid-record").as_deref(), Some("invalid-record"));
}

#[test]
fn a_shortened_retention_period_erases_the_copy() {
    let mut ledger = TestLedger::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    ledger.add_agreement(&[]);
    let version_ref = ledger.file_version(&uy, r#"{"a":1}"#);
    transfer(vec![version_ref], (&ledger, &ledger), (&uy, &br));
    ledger.add_agreement(&[]);
    let terms = &mut ledger.agreements[1].terms;
    terms.keep_days = Some(1);
    terms.replaces = Some("a0".into());
    let required_action =
        rules(&"br".into(), &ledger, &br).required_action(TYPE, &ledger.versions[0]).unwrap();
    assert_eq!(required_action, RequiredAction::Destroy);
}

/// The vault and the in-memory store keep the same delivery bookkeeping.
#[test]
fn the_vault_and_the_memory_store_record_deliveries_alike() {
    let directory = tempdir().unwrap();
    let vault = Vault::open(directory.path(), &[7; 32]).unwrap();
    let memory = MemoryStore::default();
    check_delivery_bookkeeping(&vault, |id| vault.deliveries_of(TYPE, id).unwrap());
    check_delivery_bookkeeping(&memory, |id| memory.holders(TYPE, id));
}

fn check_delivery_bookkeeping(
    store: &impl Store,
    holders: impl Fn(&RecordId) -> Vec<DeliveryEntry>,
) {
    let owner = "uy".to_owned();
    let member = "br".to_owned();
    let version = |number| {
        let id = RecordId([1; 16]);
        let commitment = Hash([number; 32]);
        VersionRef { record_type: TYPE, id, commitment }
    };
    let delivery = |record| DeliveryEntry {
        record,
        member: member.clone(),
        agreement: "a".into(),
        delivered_ms: 1,
        ack: None,
        node: 2,
    };
    let ack = |record| DeliveryAck { record, error_code: None };
    let received_acks = || -> Vec<Option<ReceivedAck>> {
        holders(&version(1).id).into_iter().map(|it| it.ack).collect()
    };
    let acknowledge = |record| store.record_acks((&member, 2), vec![ack(record)], 5).unwrap();

    store.record_deliveries(&[delivery(version(1))]).unwrap();
    assert_eq!(
        acknowledge(version(2)),
        [ack(version(2))],
        "an ack of another version matches no delivery"
    );
    assert_eq!(received_acks(), [None]);
    acknowledge(version(1));
    store.record_deliveries(&[delivery(version(1))]).unwrap();
    assert_eq!(
        received_acks(),
        [Some(ReceivedAck { error_code: None, received_ms: 5 })],
        "a repeated delivery of the same version keeps its ack"
    );
    store.record_deliveries(&[delivery(version(2))]).unwrap();
    assert_eq!(received_acks(), [None]);

    let part =
        Entry { withheld: vec!["/a".into()], ..entry(&version(1), Opening::Secret([1; 32]), "") };
    assert_eq!(store.withheld_if_stored(&version(1).commitment).unwrap(), None);
    store.store_received(&owner, std::slice::from_ref(&part), &[ack(version(1))], 5).unwrap();
    assert_eq!(
        store.withheld_if_stored(&version(1).commitment).unwrap(),
        Some(part.withheld.clone())
    );
    assert_eq!(store.get(&version(1).commitment).unwrap(), Some(part));
    store.store_received(&owner, &[], &[ack(version(2))], 5).unwrap();
    store.remove_acks(&owner, &[ack(version(1))]).unwrap();
    assert_eq!(
        store.pending_acks(&owner, 9).unwrap(),
        [ack(version(2))],
        "only the newest ack of a record is pending"
    );
    store.remove_acks(&owner, &[ack(version(2))]).unwrap();
    assert_eq!(store.pending_acks(&owner, 9).unwrap(), []);
}

#[test]
fn only_the_owner_can_reclaim_a_copy_and_only_if_complete_and_not_erased() {
    for withheld in [&[][..], &["/b"]] {
        let mut ledger = TestLedger::default();
        let uy = MemoryStore::default();
        let br = MemoryStore::default();
        ledger.add_agreement(withheld);
        let record = ledger.file_version(&uy, r#"{"a":1,"b":2}"#);
        transfer(vec![record], (&ledger, &ledger), (&uy, &br));
        let reclaim = |ledger: &TestLedger, to: &str, with_content| {
            let asked = [Reclaim { record, with_content }];
            rules(&"br".into(), ledger, &br).return_copies(&to.into(), &asked).unwrap().remove(0)
        };
        ledger.agreements.clear();
        assert_eq!(
            reclaim(&ledger, "uy", true).verified(&record, &SCHEMA).is_some(),
            withheld.is_empty()
        );
        let other = VersionRef { commitment: Hash::ZERO, ..record };
        assert!(reclaim(&ledger, "uy", true).verified(&other, &SCHEMA).is_none());
        assert_eq!(reclaim(&ledger, "uy", false), ReclaimReply::Held);
        // Any member can notarize another member's id and commitment.
        ledger.versions.push(Version { member: "pe".into(), ..ledger.versions[0].clone() });
        assert_eq!(reclaim(&ledger, "pe", true), ReclaimReply::Absent);
        ledger.versions[0].withdrawn = Some(precinto_protocol::records::WithdrawalReason::Rights);
        assert_eq!(reclaim(&ledger, "uy", true), ReclaimReply::Held);
    }
}

/// Returns a ledger with an agreement that withholds these fields, the owner's store, and the
/// owner's record with this text.
fn shared_record(withheld: &[&str], text: &str) -> (TestLedger, MemoryStore, VersionRef) {
    let mut ledger = TestLedger::default();
    let store = MemoryStore::default();
    ledger.add_agreement(withheld);
    let record = ledger.file_version(&store, text);
    (ledger, store, record)
}

/// Replaces a stored document by one of this size. A sender does not check what it sends whole.
fn inflate(store: &MemoryStore, record: &VersionRef, bytes: usize) {
    store.put(entry(record, Opening::Secret([7; 32]), &"x".repeat(bytes)));
}
