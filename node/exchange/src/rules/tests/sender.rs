//! The records that the owner `uy` sends to node 2 of `br`, and its notes of those deliveries.

use std::time::Duration;

use precinto_protocol::{cbor, records::WithdrawalReason};

use super::*;

fn deliver(ledger: &TestLedger, store: &MemoryStore, to: &str, request: FetchRequest) -> Delivery {
    rules(&"uy".into(), ledger, store).deliver((&to.into(), 2), request, true).unwrap()
}

fn asking(records: &[VersionRef]) -> FetchRequest {
    FetchRequest { records: records.into(), acks: Vec::new(), height: 0 }
}

#[test]
fn a_confirmation_is_recent_for_less_than_a_second() {
    let confirmation = LastConfirmation::at(Duration::from_secs(7));
    let is_recent =
        [7_000, 7_999, 8_000].map(|it| confirmation.is_recent(Duration::from_millis(it)));
    assert_eq!(is_recent, [true, true, false]);
    assert!(!LastConfirmation::default().is_recent(Duration::ZERO));
}

#[test]
fn a_refusal_states_its_reason_and_is_not_recorded_as_a_delivery() {
    let (mut ledger, store, first) = shared_record(&[], r#"{"a":1}"#);
    let second = ledger.file_version(&store, r#"{"a":2}"#);
    let is_refused = |ledger: &TestLedger, to, record, reason| {
        deliver(ledger, &store, to, asking(&[record])).replies[0].has_reason(reason)
    };
    assert!(is_refused(&ledger, "br", first, SUPERSEDED));
    assert!(is_refused(&ledger, "pe", second, "no-agreement"));
    ledger.versions[1].withdrawn = Some(WithdrawalReason::Mistake);
    assert!(is_refused(&ledger, "br", second, SUPERSEDED));
    assert!(is_refused(&ledger, "pe", second, SUPERSEDED));
    assert_eq!(store.holders(TYPE, &first.id), []);
}

#[test]
fn a_delivery_counts_its_records_and_bytes_and_a_sibling_needs_no_agreement() {
    let text = r#"{"a":1,"file_name":"scan.png"}"#;
    let (ledger, store, record) = shared_record(&["/a"], text);
    let delivery = deliver(&ledger, &store, "uy", asking(&[record; 3]));
    let whole = RecordReply::Whole { text: text.into(), secret: [7; 32] };
    assert_eq!((delivery.record_count, delivery.bytes), (3, 3 * cbor::encode(&whole).len()));
    assert_eq!(delivery.replies, vec![whole; 3]);
    let holder = store.holders(TYPE, &record.id).remove(0);
    assert_eq!((&*holder.member, &*holder.agreement, holder.delivered_ms), ("uy", "", 5));
}

#[test]
fn a_reply_is_full_at_512_kib_and_a_record_over_1400_kib_is_sent_in_chunks() {
    let (ledger, store, record) = shared_record(&[], "{}");
    let empty = RecordReply::Whole { text: String::new(), secret: [7; 32] };
    // The length of a large text takes four more bytes than that of an empty one.
    let overhead = cbor::encode(&empty).len() + 4;
    for (reply_bytes, is_inline, sends_second) in [
        (512 * 1024 - 1, true, true),
        (512 * 1024, true, false),
        (1400 * 1024, true, false),
        (1400 * 1024 + 1, false, false),
    ] {
        inflate(&store, &record, reply_bytes - overhead);
        let replies = deliver(&ledger, &store, "br", asking(&[record; 2])).replies;
        let actual = (replies[0] != RecordReply::InChunks, !replies[1].has_reason(LATER));
        assert_eq!(actual, (is_inline, sends_second), "{reply_bytes}");

        let request = CopiesRequest { owner: "uy".into(), records: vec![record; 2], chunk: None };
        let stored = CopyReply::Stored { content: empty.clone(), keep_until_ms: None };
        inflate(&store, &record, reply_bytes - cbor::encode(&stored).len() - 4);
        let copies = rules(&"uy".into(), &ledger, &store).supply_copies(3, &request).unwrap();
        let actual = (copies[0] != CopyReply::InChunks, copies.len() == 2);
        assert_eq!(actual, (is_inline, sends_second), "{reply_bytes}");
    }
}

#[test]
fn a_partner_gets_no_withheld_or_reserved_field() {
    type Pointers = &'static [&'static str];
    let link = |member| format!(r#"{{"a":1,"prompted_by":{{"id":"x","member":"{member}"}}}}"#);
    let answered = r#"{"a":1,"answers":[{"author":"x","review":"y"}]}"#;
    let cases: [(Pointers, &str, Option<Pointers>); 9] = [
        (&[], r#"{"a":"\u00e9"}"#, None),
        (&[], &link("br"), None),
        (&[], &link("pe"), Some(&["/a"])),
        (&[], r#"{"a":1,"file_name":"x"}"#, Some(&["/a"])),
        (&[], r#"{"a":1,"\u0066ile_name":"x"}"#, Some(&["/a"])),
        (&["/a"], r#"{"a":1,"b":2}"#, Some(&["/b"])),
        (&["/a"], &link("br"), Some(&["/prompted_by/id", "/prompted_by/member"])),
        (&["/annotations"], answered, Some(&["/a"])),
        (&["/annotations/*/author"], answered, Some(&["/a", "/answers/0/review"])),
    ];
    for (withheld, text, expected) in cases {
        let (ledger, store, record) = shared_record(withheld, text);
        match deliver(&ledger, &store, "br", asking(&[record])).replies.remove(0) {
            RecordReply::Part { shown, withheld: listed } => {
                let pointers = Vec::from_iter(shown.fields.iter().map(|it| &*it.field.pointer));
                assert_eq!(Some(&pointers[..]), expected, "{text}");
                assert_eq!(listed, withheld);
            }
            reply => {
                assert_eq!(reply, RecordReply::Whole { text: text.into(), secret: [7; 32] });
                assert_eq!(expected, None, "{text}");
            }
        }
    }
}

#[test]
fn a_late_ack_of_an_earlier_version_counts_only_for_a_node_without_an_entry() {
    let (mut ledger, store, first) = shared_record(&[], r#"{"a":1}"#);
    let acknowledge = |ledger: &TestLedger, node, record| {
        let acks = vec![DeliveryAck { record, error_code: None }];
        let request = FetchRequest { acks, ..asking(&[]) };
        rules(&"uy".into(), ledger, &store).deliver((&"br".into(), node), request, true).unwrap();
        let holders = store.holders(TYPE, &record.id);
        let entry = holders.into_iter().find(|it| it.node == node).unwrap();
        (entry.record, entry.delivered_ms)
    };
    let second = ledger.file_version(&store, r#"{"a":2}"#);
    let delivered = |record, node, delivered_ms| DeliveryEntry {
        record,
        member: "br".into(),
        node,
        agreement: "a0".into(),
        delivered_ms,
        ack: None,
    };
    store.record_deliveries(&[delivered(first, 2, 1), delivered(second, 3, 2)]).unwrap();
    assert_eq!(acknowledge(&ledger, 3, first), (second, 2));
    assert_eq!(acknowledge(&ledger, 4, first), (first, 1), "the delivery of the same version");
    ledger.agreements.clear();
    assert_eq!(acknowledge(&ledger, 2, second), (second, 2));
}
