//! Notarized records: the arguments of calls, and versions.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    records::{
        Annotation, Category, ControlFacts, Correct, Finding, Licence, Modality, Nature, Notarize,
        RecordId, ReferenceFacts, Version, Withdraw, WithdrawalReason,
    },
};
use serde_json::Value;

use crate::{array, bytes, hash, list, number, text, vectors};

/// The decoded value, which encodes to the same bytes.
fn decoded<T: for<'b> Decode<'b, ()> + Encode<()>>(value: &Value) -> T {
    cbor::decode(&bytes(value)).unwrap()
}

#[test]
fn versions_have_the_encoding_of_the_vectors() {
    let vectors = vectors!("records");
    let id = RecordId(array(&vectors["id"]));
    let result: Version<ControlFacts> = decoded(&vectors["control_result"]);
    assert_eq!((result.id, result.number, result.withdrawn), (id, 1, None));
    assert_eq!(result.recorded_ms, number::<u64>(&vectors["time_ms"]));
    assert_eq!(result.tags, list(&vectors["tags"]).iter().map(hash).collect::<Vec<_>>());
    let facts = ControlFacts {
        month: text(&vectors["month"]).parse().unwrap(),
        finding: Finding::Discrepancy,
        chapter: 24,
        categories: vec![Category::Quantity, Category::Excise],
    };
    assert_eq!(result.facts, facts);

    let data: Version<ReferenceFacts> = decoded(&vectors["reference_data"]);
    assert_eq!((data.number, data.withdrawn), (3, Some(WithdrawalReason::Rights)));
    let approver = Some(array(&vectors["approved_by"]));
    assert_eq!((result.approved_by, data.approved_by), (None, approver));
    assert_eq!(data.endorsed_by, ["br-rfb", "pe-sunat"]);
    let facts = ReferenceFacts {
        modality: Modality::XRay,
        nature: Nature::Staged,
        images: 300,
        categories: vec![Category::Narcotics, Category::Transport],
        annotation: Annotation::Agreed,
        licence: Licence::Customs,
    };
    assert_eq!(data.facts, facts);

    let stated: Notarize<ControlFacts> = decoded(&vectors["notarize"]);
    assert_eq!((stated.commitment, &stated.facts), (result.commitment, &result.facts));
    let correct: Correct<ControlFacts> = decoded(&vectors["correct"]);
    assert_eq!(correct, Correct { supersedes: 1, version: stated });
    let withdraw: Withdraw = decoded(&vectors["withdraw"]);
    let reason = WithdrawalReason::Overturned;
    assert_eq!(withdraw, Withdraw { id, reason, approved_by: approver });
    let approved: Notarize<ControlFacts> = decoded(&vectors["notarize_approved"]);
    assert_eq!(approved, Notarize { approved_by: approver, ..correct.version });
}

#[test]
fn names_stand_in_the_order_of_their_numbers() {
    let vectors = vectors!("records");
    macro_rules! same_names {
        ($($kind:ident, $list:literal;)+) => {$(
            let names: Vec<_> = $kind::ALL.iter().map(|it| it.name()).collect();
            assert_eq!(names, list(&vectors[$list]).iter().map(text).collect::<Vec<_>>());
            for (index, it) in $kind::ALL.iter().enumerate() {
                assert_eq!(cbor::encode(it), [index as u8], "{it}");
            }
        )+};
    }
    same_names! {
        Category, "categories";
        Finding, "findings";
        WithdrawalReason, "reasons";
        Modality, "modalities";
        Nature, "natures";
        Annotation, "annotations";
        Licence, "licences";
    }
}
