//! Node 2 of `br` supplies node 3 with its copy of a record of `uy`.

use precinto_protocol::records::WithdrawalReason;

use super::*;

struct Fixture {
    ledger: TestLedger,
    owner: MemoryStore,
    holder: MemoryStore,
    late: MemoryStore,
    record: VersionRef,
}

impl Fixture {
    fn new() -> Fixture {
        let mut ledger = TestLedger::default();
        let owner = MemoryStore::default();
        let holder = MemoryStore::default();
        ledger.add_agreement(&["/a"]);
        ledger.agreements[0].terms.keep_days = Some(1000);
        let record = ledger.file_version(&owner, r#"{"a":1,"b":2}"#);
        transfer(vec![record], (&ledger, &ledger), (&owner, &holder));
        Fixture { ledger, owner, holder, late: MemoryStore::default(), record }
    }

    fn supply(&self) -> CopyReply {
        let request = CopiesRequest { owner: "uy".into(), records: vec![self.record], chunk: None };
        rules(&"br".into(), &self.ledger, &self.holder)
            .supply_copies(3, &request)
            .unwrap()
            .remove(0)
    }

    fn receive(&self, reply: CopyReply) -> CopiesOutcome {
        rules(&"br".into(), &self.ledger, &self.late)
            .receive_copies(&"uy".into(), vec![(self.record, reply)], to_entry)
            .unwrap()
    }

    fn late_copy(&self) -> Option<Entry> {
        self.late.get(&self.record.commitment).unwrap()
    }

    /// Sends the late node's acknowledgements as a node of `member`, and returns each verified
    /// holder with the time of its delivery.
    fn acknowledge_as(&self, member: &str) -> Vec<(u64, u64)> {
        let owner = "uy".into();
        let later = ExchangeRules { now_ms: 99, ..rules(&owner, &self.ledger, &self.owner) };
        later.deliver((&member.into(), 3), request(Vec::new(), &self.late), true).unwrap();
        let holders = self.owner.holders(TYPE, &self.record.id);
        holders.iter().filter(|it| it.is_verified()).map(|it| (it.node, it.delivered_ms)).collect()
    }
}

#[test]
fn a_copy_of_an_ended_agreement_keeps_its_terms_and_becomes_known_to_the_owner() {
    let mut fixture = Fixture::new();
    fixture.ledger.agreements[0].parties[0].left_ms = Some(9);
    fixture.receive(fixture.supply());
    let copy = fixture.late_copy().unwrap();
    assert_eq!(copy.withheld, ["/a"]);
    assert_eq!(copy.keep_until_ms, Some(1000 * 86_400_000));
    assert_eq!(fixture.acknowledge_as("pe"), []);
    assert_eq!(fixture.acknowledge_as("br"), [(3, 5)]);

    // After an erasure, the owner delivers to the first node again, which supplies the second.
    let first = fixture.owner.holders(TYPE, &fixture.record.id).remove(0);
    fixture.owner.record_deliveries(&[DeliveryEntry { delivered_ms: 50, ..first }]).unwrap();
    assert_eq!(fixture.acknowledge_as("br"), [(3, 50)]);
}

#[test]
fn an_ack_keeps_the_original_delivery_unless_another_node_may_have_delivered() {
    for (is_sole_node, expected) in [(true, ("a0", 5)), (false, ("a1", 99))] {
        let mut fixture = Fixture::new();
        fixture.receive(fixture.supply());
        fixture.ledger.agreements[0].parties[0].left_ms = Some(9);
        fixture.ledger.add_agreement(&[]);
        let owner = "uy".into();
        let later = ExchangeRules {
            now_ms: 99,
            is_sole_node,
            ..rules(&owner, &fixture.ledger, &fixture.owner)
        };
        later.deliver((&"br".into(), 3), request(Vec::new(), &fixture.late), true).unwrap();
        let entry = fixture.owner.holders(TYPE, &fixture.record.id).remove(1);
        assert_eq!((entry.agreement.as_str(), entry.delivered_ms), expected);
    }
}

#[test]
fn an_erased_copy_is_neither_supplied_nor_accepted() {
    let mut fixture = Fixture::new();
    let in_transit = fixture.supply();
    fixture.ledger.versions[0].withdrawn = Some(WithdrawalReason::Rights);
    assert_eq!(fixture.supply(), CopyReply::Absent);
    assert_eq!(fixture.receive(in_transit).denied, [fixture.record]);
    assert_eq!(fixture.late_copy(), None);
}

#[test]
fn an_expired_or_altered_copy_is_refused_without_an_ack() {
    let fixture = Fixture::new();
    let CopyReply::Stored { content, .. } = fixture.supply() else { panic!("no copy") };
    let expired = fixture.receive(CopyReply::Stored { content, keep_until_ms: Some(5) });
    assert_eq!(expired.denied, [fixture.record]);
    let content = RecordReply::Whole { text: r#"{"a":1,"b":3}"#.into(), secret: [7; 32] };
    let altered = fixture.receive(CopyReply::Stored { content, keep_until_ms: None });
    assert_eq!(altered.check_results[0].error_code.as_deref(), Some("wrong-commitment"));
    assert_eq!(fixture.late_copy(), None);
    assert_eq!(fixture.acknowledge_as("br"), []);
}

#[test]
fn a_replaced_version_is_neither_copied_nor_denied() {
    let mut fixture = Fixture::new();
    let in_transit = fixture.supply();
    fixture.ledger.file_version(&fixture.owner, r#"{"a":1,"b":3}"#);
    for reply in [in_transit, fixture.supply()] {
        assert_eq!(fixture.receive(reply).denied, []);
    }
    assert_eq!(fixture.late_copy(), None);
}

#[test]
fn the_owner_replaces_a_supplied_copy_only_with_more_fields() {
    let fixture = Fixture::new();
    fixture.receive(fixture.supply());
    let is_dropped = |reply| {
        let mut round = FetchRound::new(request(vec![fixture.record], &fixture.late));
        round.add_reply(Some(vec![reply]));
        let mut round = round.end().unwrap();
        rules(&"br".into(), &fixture.ledger, &fixture.late).drop_supplied(&mut round).unwrap();
        matches!(round.replies[0], RecordReply::Nothing(_))
    };
    let CopyReply::Stored { content, .. } = fixture.supply() else { panic!("no copy") };
    assert!(is_dropped(content));
    assert!(!is_dropped(RecordReply::Whole { text: r#"{"a":1,"b":2}"#.into(), secret: [7; 32] }));
}

#[test]
fn only_the_owners_node_records_a_supplied_copy_and_gets_no_ack_for_it() {
    let fixture = Fixture::new();
    fixture.supply();
    assert_eq!(fixture.holder.holders(TYPE, &fixture.record.id), []);

    let owner = "uy".to_owned();
    let request =
        CopiesRequest { owner: owner.clone(), records: vec![fixture.record], chunk: None };
    let supply = |store| rules(&owner, &fixture.ledger, store).supply_copies(3, &request).unwrap();
    assert_eq!(supply(&fixture.late), [CopyReply::Absent]);
    assert_eq!(fixture.late.holders(TYPE, &fixture.record.id), []);
    let replies = vec![(fixture.record, supply(&fixture.owner).remove(0))];
    let holders = fixture.owner.holders(TYPE, &fixture.record.id);
    assert!(holders.iter().any(|it| it.member == owner && it.node == 3), "{holders:?}");
    rules(&owner, &fixture.ledger, &fixture.late)
        .receive_copies(&owner, replies, to_entry)
        .unwrap();
    assert!(fixture.late_copy().is_some());
    assert_eq!(fixture.late.pending_acks(&owner, 9).unwrap(), []);
}

#[test]
fn a_copy_that_the_sibling_lacks_is_denied() {
    let fixture = Fixture::new();
    assert_eq!(fixture.receive(CopyReply::Absent).denied, [fixture.record]);
}
