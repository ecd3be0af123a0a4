//! Documents and reference tables: the encodings, and the signed message of a title transfer.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        DocumentAction, DocumentChange, DocumentKind, DocumentStanding, HandOver, Issue, Move,
        Movement, Surrender, Transfer, title::ISSUER,
    },
    tables::TableVersion,
};
use serde_json::Value;

use crate::{array, bytes, hash, key, list, number, vectors};

/// The decoded value, which encodes to the same bytes.
fn decoded<T: for<'b> Decode<'b, ()> + Encode<()>>(value: &Value) -> T {
    cbor::decode(&bytes(value)).unwrap()
}

#[test]
fn both_sides_sign_a_hand_over_as_the_vectors_say() {
    let vectors = vectors!("documents");
    let carrier = key(&vectors["seeds"]["carrier"]);
    let bank = key(&vectors["seeds"]["bank"]);
    let sides = [(None, Some(&carrier)), (Some(&carrier), Some(&bank)), (Some(&bank), None)];
    for (vector, (from, to)) in list(&vectors["hand_overs"]).iter().zip(sides) {
        let public = |side: Option<&precinto_protocol::keys::SigningKey>| {
            side.map_or(ISSUER, |key| key.public().to_bytes())
        };
        let hand_over = HandOver {
            channel: hash(&vectors["channel"]),
            document: hash(&vectors["document"]),
            from: public(from),
            to: public(to),
            number: number(&vector["number"]),
        };
        assert_eq!((hand_over.from, hand_over.to), (array(&vector["from"]), array(&vector["to"])));
        assert_eq!(hand_over.message(), hash(&vector["message"]));
        for (side, name) in [(from, "signature"), (to, "acceptance")] {
            let Some(key) = side else { continue };
            let signature = array(&vector[name]);
            assert_eq!(hand_over.sign(key), signature);
            assert!(hand_over.is_signed_by(&public(side), &signature));
            let again = HandOver { number: hand_over.number + 2, ..hand_over.clone() };
            assert!(!again.is_signed_by(&public(side), &signature));
        }
        assert!(!hand_over.is_signed_by(&ISSUER, &[0; 64]), "nobody's key");
    }
}

#[test]
fn arguments_have_the_encoding_of_the_vectors() {
    let vectors = vectors!("documents");
    let arguments = &vectors["arguments"];
    let issue: Issue = decoded(&arguments["issue"]);
    assert_eq!((issue.kind, issue.valid_until), (DocumentKind::BillOfLading, None));
    let holder = issue.holder.unwrap();
    assert_eq!(holder.acceptance, array(&vectors["hand_overs"][0]["acceptance"]));
    let carnet: Issue = decoded(&arguments["issue_carnet"]);
    assert_eq!((carnet.kind, carnet.items), (DocumentKind::AtaCarnet, vec![10, 2]));
    let transfer: Transfer = decoded(&arguments["transfer"]);
    assert_eq!((transfer.number, transfer.to), (1, array(&vectors["hand_overs"][1]["to"])));
    let surrender: Surrender = decoded(&arguments["surrender"]);
    assert_eq!(surrender.signature, array(&vectors["hand_overs"][2]["signature"]));
    let moved: Move = decoded(&arguments["move"]);
    assert_eq!((moved.movement, moved.day), (Movement::ReExport, Date(number(&vectors["day"]))));
    assert_eq!((moved.goods[1].item, moved.goods[1].pieces), (2, 300));
}

#[test]
fn documents_and_versions_have_the_encoding_of_the_vectors() {
    use DocumentAction::{Issue, Replace, Revoke, Surrender, Transfer};
    let vectors = vectors!("documents");
    let time_ms: u64 = number(&vectors["time_ms"]);
    let changes: Vec<DocumentChange> = list(&vectors["changes"]).iter().map(decoded).collect();
    let standings: Vec<_> =
        changes.iter().map(|it| (it.action, it.document.standing(time_ms))).collect();
    let expected = [
        (Issue, DocumentStanding::Valid),
        (Transfer, DocumentStanding::Valid),
        (Surrender, DocumentStanding::Surrendered),
        (Replace, DocumentStanding::Replaced),
        (Revoke, DocumentStanding::Revoked),
    ];
    assert_eq!(standings, expected);
    let versions: Vec<TableVersion> = list(&vectors["versions"]).iter().map(decoded).collect();
    assert_eq!((versions[0].owner.as_str(), versions[1].number), ("", 7));
    let counted = [time_ms - 1, time_ms, time_ms + 1].map(|at| versions[1].counted_at(at));
    assert_eq!(counted, [false, true, false]);
}
