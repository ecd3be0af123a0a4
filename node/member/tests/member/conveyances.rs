//! The screening of plates, vessels, seals, transport documents and named firms.

use std::time::Duration;

use precinto_member::{lookouts::Target, screening::ScreenedEntry};
use precinto_protocol::{aeo::DAY_MS, identity::Role};
use precinto_records::{Declaration, MatchKey, MatchKind};
use precinto_register::{Entry, Mention};
use serde_json::{Value, json};

use crate::{lookouts::set, results::*, screening::*, support::*};

fn truck_seizure() -> Value {
    let mut result = seizure("exporter", GAMMA);
    result["vehicles"] = json!([{ "plate": "SBA 1234", "country": "UY" }]);
    result["vessels"] = json!([{ "imo": "9074729", "name": "Río Claro" }]);
    result["seal_numbers"] = json!(["EU 77"]);
    result["transport_documents"] = json!([
        { "kind": "road-consignment-note", "number": "UY/0042", "issuer": "Cargas del Este S.A." },
        { "kind": "air-waybill", "number": "176-12345675" },
        { "kind": "other", "number": "77" },
    ]);
    result["named_operators"] = json!([{ "role": "buyer", "name": "Sur S.A.", "country": "BR" }]);
    result
}

fn vehicle(entry: Value) -> Value {
    json!({ "vehicles": [entry] })
}

#[tokio::test]
async fn only_a_plate_or_a_document_of_the_same_issuer_flags() {
    let fixture = start_with_aeos();
    let controlled_ms = file(&fixture, 1, &truck_seizure()).controlled_ms;
    let vessel = |entry: Value| json!({ "vessels": [entry] });
    let document = |entry: Value| json!({ "transport_documents": [entry] });
    let named = |entry: Value| json!({ "named_operators": [entry] });
    let flags = (1, 0);
    let related = (0, 1);
    let nothing = (0, 0);
    for (declaration, expected, days) in [
        (vehicle(json!({ "plate": "sba-1234", "country": "UY" })), flags, 90),
        (vehicle(json!({ "plate": "SBA1234" })), flags, 90),
        (vehicle(json!({ "plate": "SBA1234", "country": "BR" })), nothing, 0),
        (vessel(json!({ "imo": "IMO 9074729", "name": "Renamed" })), related, 30),
        (vessel(json!({ "name": "M/V RIO CLARO" })), related, 30),
        (vessel(json!({ "name": "Río Claro", "imo": "9176187" })), nothing, 0),
        (json!({ "seal_numbers": ["eu77"] }), related, 30),
        (document(json!({ "number": "uy 0042", "issuer": "CARGAS DEL ESTE" })), flags, 90),
        (document(json!({ "number": "uy 0042", "issuer": "Other" })), related, 90),
        (document(json!({ "number": "77" })), related, 90),
        (document(json!({ "kind": "air-waybill", "number": "17612345675" })), flags, 90),
        (named(json!({ "role": "importer", "name": "SUR, Sociedade Anônima" })), related, 90),
        (named(json!({ "role": "importer", "name": "Sur Ltda." })), nothing, 0),
        (named(json!({ "role": "importer", "name": "Sur S.A.", "country": "AR" })), nothing, 0),
    ] {
        for (delay_ms, expected) in [(0, expected), (1, nothing)] {
            set_time(controlled_ms + days * DAY_MS + delay_ms);
            let screened = screen(&fixture, declaration.clone()).await;
            assert_eq!(
                (screened.total_findings, screened.total_related),
                expected,
                "{declaration}"
            );
            assert_eq!(screened.is_flagged(), expected == flags, "{declaration}");
        }
    }
}

#[tokio::test]
async fn a_corrected_plate_moves_the_flag() {
    let fixture = start_with_aeos();
    let finding = file(&fixture, 1, &truck_seizure());
    let mut corrected = truck_seizure();
    corrected["vehicles"][0]["plate"] = "SBA 1243".into();
    correct(&fixture, &finding, &corrected);
    for (plate, is_flagged) in [("SBA1234", false), ("SBA1243", true)] {
        let screened = screen(&fixture, vehicle(json!({ "plate": plate }))).await;
        assert_eq!(screened.is_flagged(), is_flagged, "{plate}");
    }
}

#[tokio::test]
async fn lookouts_on_plates_and_vessels_always_flag() {
    let fixture = start();
    let plate = MatchKey::new(MatchKind::Plate, "SBA1234");
    set(&fixture, "olga", Target::Key(plate.clone().qualified(Some("UY")))).await;
    set(&fixture, "olga", Target::Key(plate.qualified(Some("BR")))).await;
    set(&fixture, "olga", Target::Key(MatchKey::new(MatchKind::Vessel, "RIOCLARO"))).await;
    let fixture = fixture.restart();
    for (declaration, count) in [
        (vehicle(json!({ "plate": "sba 1234" })), 2),
        (vehicle(json!({ "plate": "sba 1234", "country": "UY" })), 1),
        (vehicle(json!({ "plate": "sba 1234", "country": "AR" })), 0),
        (json!({ "seal_numbers": ["SBA1234"] }), 0),
        (json!({ "vessels": [{ "name": "Río Claro", "imo": "9074729" }] }), 1),
    ] {
        let screened = screen(&fixture, declaration.clone()).await;
        assert_eq!(
            (screened.lookouts.len(), screened.is_flagged()),
            (count, count > 0),
            "{declaration}"
        );
    }
    let active = fixture.member.lookouts.active(precinto_member::clock::now_ms()).await.unwrap();
    assert_eq!(active.mentioning(&Mention::new("sba-1234", &[]).unwrap()).len(), 2);
}

async fn screen_list(fixture: &Fixture, texts: &[&str]) -> Vec<ScreenedEntry> {
    let entries = Vec::from_iter(texts.iter().copied().map(Entry::from));
    let results = fixture.check(&entries).await.results;
    let texts = Vec::from_iter(texts.iter().copied().map(str::to_owned));
    let screened = fixture.member.screen_entries(&login(Role::Officer), &texts, &results).await;
    screened.expect("the indexes are loaded").results
}

#[tokio::test]
async fn a_list_counts_zero_findings_only_for_an_entry_that_states_its_kind() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &truck_seizure());
    let rows = [
        ("sba 1234", Some((MatchKind::Plate, 1))),
        ("9074729", Some((MatchKind::Vessel, 1))),
        ("plate SBA 9999", Some((MatchKind::Plate, 0))),
        ("seal EU77", Some((MatchKind::Seal, 1))),
        ("plate SBB5678/SBA1234", Some((MatchKind::Plate, 1))),
        ("vessel 9074720", Some((MatchKind::Vessel, 1))),
        ("transport-document 176-12345670", Some((MatchKind::TransportDocument, 1))),
        ("176-12345675", Some((MatchKind::TransportDocument, 1))),
        ("176-12345670", Some((MatchKind::TransportDocument, 1))),
        ("container CSQU3054383", Some((MatchKind::CONTAINER, 0))),
        ("SBA 9999", None),
        ("Río Claro", None),
        ("name Sur S.A.", None),
    ];
    let screened = screen_list(&fixture, &rows.map(|(text, _)| text)).await;
    assert_eq!(screened[4].key, Some(MatchKey::new(MatchKind::Plate, "SBA1234")));
    for (entry, (text, expected)) in screened.into_iter().zip(rows) {
        assert_eq!((entry.key.map(|it| it.kind), entry.finding_count), expected.unzip(), "{text}");
    }
}

#[tokio::test]
async fn the_gaps_of_a_screening_depend_on_the_kinds_that_it_compared() {
    let fixture = start();
    let declarations =
        [vehicle(json!({ "plate": "SBA1234" })), with_identifier("container", CONTAINER)];
    let declarations = declarations.map(|it| Declaration::read(it.to_string().as_bytes()));
    fixture.member.screen_declarations(Duration::ZERO, &declarations).await.unwrap();
    assert_eq!(fixture.records.indexes().screened_kinds, [MatchKind::CONTAINER, MatchKind::Plate]);
    screen_list(&fixture, &["Frutas del Sur", "229992960011", "RUT 229992960012"]).await;
    assert_eq!(fixture.records.indexes().screened_kinds, []);
    screen_list(&fixture, &["MAEU123456789"]).await;
    assert!(fixture.records.indexes().screened_kinds.contains(&MatchKind::TransportDocument));
}
