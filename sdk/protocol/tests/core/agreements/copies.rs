//! The state of a copy, the reports of its reads, and its erasure.

use precinto_protocol::{
    agreements::{
        CopyFacts, CopyState, Destruction, EraseCopies, EraseReplaced, Purpose, Reads, RecordRef,
        ReplacedDestroyed, erasure::erased_record, reading::PERIOD_MS,
    },
    cbor,
    commitment::RecordType,
    identity::Role,
    records::{RecordId, WithdrawalReason},
};

const ID: RecordId = RecordId([7; 16]);

#[test]
fn the_most_restrictive_fact_decides_the_state_of_a_copy() {
    let mut facts = CopyFacts::default();
    assert_eq!(facts.state(), CopyState::Uncovered);
    facts.is_covered = true;
    assert_eq!(facts.state(), CopyState::Current);
    facts.withdrawn = Some(WithdrawalReason::Mistake);
    assert_eq!(facts.state(), CopyState::Withdrawn);
    facts.is_replaced = true;
    assert_eq!(facts.state(), CopyState::Replaced);
    facts.is_expired = true;
    assert_eq!(facts.state(), CopyState::Expired);
    facts.is_barred = true;
    assert_eq!(facts.state(), CopyState::Erased);
    facts.is_barred = false;
    facts.withdrawn = Some(WithdrawalReason::Rights);
    assert_eq!(facts.state(), CopyState::Erased);
}

#[test]
fn the_state_of_a_copy_decides_whether_it_is_shown_matched_and_used() {
    for (state, expected) in [
        (CopyState::Current, [true, true, true]),
        (CopyState::Uncovered, [true, true, false]),
        (CopyState::Withdrawn, [true, false, false]),
        (CopyState::Replaced, [true, false, false]),
        (CopyState::Expired, [false, false, false]),
        (CopyState::Erased, [false, false, false]),
    ] {
        assert_eq!([state.is_readable(), state.stands(), state.is_usable()], expected, "{state}");
    }
}

#[test]
fn a_training_read_has_no_roles_and_no_purpose_but_risk_models() {
    let training = Reads::training(ID);
    assert_eq!(
        (training.record_type, training.id, training.count),
        (RecordType::ControlResult, ID, 1)
    );
    assert!(training.is_training());
    for other in [
        Reads { roles: vec![Role::Analyst], ..training.clone() },
        Reads { purposes: Vec::new(), ..training.clone() },
        Reads { purposes: vec![Purpose::RiskModels, Purpose::Training], ..training },
    ] {
        assert!(!other.is_training(), "{other:?}");
    }
}

#[test]
fn reads_are_reported_every_hour_by_default() {
    assert_eq!(PERIOD_MS, 3_600_000);
}

#[test]
fn the_key_of_an_order_ends_with_the_type_and_id_of_its_record_or_with_a_star() {
    assert_eq!(EraseCopies::component(None), b"*");
    let component = EraseCopies::component(Some((RecordType::ReferenceData, ID)));
    assert_eq!(component, [&[2][..], &ID.0].concat());
}

#[test]
fn an_erasure_event_names_its_record_and_whether_it_is_an_order() {
    let record = RecordRef { owner: "uy".into(), record_type: RecordType::Document, id: ID };
    let order = EraseReplaced::new(record.clone(), 3, None);
    let executed = ReplacedDestroyed::new(order.clone(), "br".into(), 4);
    let declaration =
        Destruction { record: record.clone(), holder: "br".into(), declared_ms: 0, node: 4 };
    assert_eq!((&executed.declaration, executed.before), (&declaration, 3));
    let copies = |record| cbor::encode(&EraseCopies::new("uy".into(), record));
    for (topic, payload, is_order) in [
        ("agreements.destroyed", cbor::encode(&declaration), Some(false)),
        ("agreements.replaced-destroyed", cbor::encode(&executed), Some(false)),
        ("agreements.erasure-ordered", cbor::encode(&order), Some(true)),
        ("agreements.copies-erased", copies(Some((RecordType::Document, ID))), Some(true)),
        ("agreements.copies-erased", copies(None), None),
    ] {
        let expected = is_order.map(|is_order| (record.clone(), is_order));
        assert_eq!(erased_record(topic, &payload).unwrap(), expected, "{topic}");
        assert!(erased_record(topic, &payload[1..]).is_err(), "{topic}");
    }
    assert_eq!(erased_record("agreements.signed", &[]).unwrap(), None);
}
