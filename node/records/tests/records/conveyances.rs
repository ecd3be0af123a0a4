//! Plates, vessels, seals, transport documents and named firms.

use precinto_records::{
    Declaration, Fault, MatchKey, MatchKind, Record, RecordType, Schema, Terms, conveyance_keys,
};
use serde_json::{Value, json};

fn check(fields: &Value) -> Result<Record, Vec<(String, Fault)>> {
    let schema = Schema::newest(RecordType::ControlResult);
    let mut document: Value = serde_json::from_str(schema.example).expect("the example is JSON");
    for (name, value) in fields.as_object().into_iter().flatten() {
        document[name] = value.clone();
    }
    let checked = crate::checker().check(schema, document.to_string().as_bytes(), crate::now_ms());
    checked.map_err(|all| all.into_iter().map(|it| (it.pointer, it.code)).collect())
}

fn waybill(number: &str) -> Value {
    json!({ "transport_documents": [{ "kind": "air-waybill", "number": number }] })
}

#[test]
fn every_spelling_of_a_value_has_one_key() {
    use MatchKind::{Name, Plate, Seal, TransportDocument, Vessel};
    for (kind, value, spellings) in [
        (Plate, "SBA1234", &["SBA 1234", "sba-1234", " S.B.A·1234", "ＳＢＡ１２３４"][..]),
        (Plate, "HBT771", &["HBT771 (PY)", "(trailer) HBT 771"]),
        (Vessel, "CAPSANLORENZO", &["Cap San Lorenzo 047N", "M/V CAP SAN LORENZO V.FA452R"]),
        (Vessel, "HANJIN500", &["Hanjin 500"]),
        (Plate, "1234567", &["12/34567"]),
        (Plate, "А123ВС77", &["а 123 вс 77"]),
        (Vessel, "9074729", &["9074729", "IMO 9074729", "imo-907 4729"]),
        (Vessel, "MSCGULSUN", &["MSC Gülsün", "M/V MSC GULSUN", "mv msc-gulsun"]),
        (Seal, "EU0012345", &["eu 0012345", "EU-0012345"]),
        (TransportDocument, "17612345675", &["176-1234 5675", "AWB 176-12345675"]),
        (
            TransportDocument,
            "MVD202600042",
            &["MVD/202600042", "B/L MVD 202600042", "CRT N° MVD/202600042"],
        ),
        (Name, "FRUTASDELSUR", &["Frutas del Sur S.A.", "FRUTAS DEL SÚR, sociedad anónima"]),
    ] {
        for text in spellings {
            assert_eq!(MatchKey::parse(kind, text), Ok(MatchKey::new(kind, value)), "{text}");
        }
    }
}

#[test]
fn a_record_refuses_placeholders_lists_and_wrong_check_digits() {
    let plate = |text| json!({ "vehicles": [{ "plate": text }] });
    let imo = |text| json!({ "vessels": [{ "imo": text }] });
    let number = "/transport_documents/0/number";
    for (fields, pointer, fault) in [
        (plate("N/A"), "/vehicles/0/plate", Fault::WrongForm),
        (plate("000 000"), "/vehicles/0/plate", Fault::WrongForm),
        (plate("AB123/CD456"), "/vehicles/0/plate", Fault::WrongForm),
        (plate("ABC123 DEF456"), "/vehicles/0/plate", Fault::WrongForm),
        (plate("AB123 CD456"), "/vehicles/0/plate", Fault::WrongForm),
        (plate("AB123 (CD456)"), "/vehicles/0/plate", Fault::WrongForm),
        (waybill("176-12345675, 176-12345686"), number, Fault::WrongForm),
        (waybill("176-1234 5675 / 176-1234 5686"), number, Fault::WrongForm),
        (json!({ "vessels": [{ "name": "IMO 9074729" }] }), "/vessels/0/name", Fault::WrongForm),
        (imo("9074728"), "/vessels/0/imo", Fault::CheckDigit),
        (imo("907472"), "/vessels/0/imo", Fault::WrongForm),
        (imo("0000000"), "/vessels/0/imo", Fault::WrongForm),
        (json!({ "vessels": [{}] }), "/vessels/0", Fault::TooShort),
        (json!({ "vessels": [{ "name": "-" }] }), "/vessels/0/name", Fault::WrongForm),
        (json!({ "seal_numbers": ["12345, 12346"] }), "/seal_numbers/0", Fault::WrongForm),
        (json!({ "vehicles": [] }), "/vehicles", Fault::TooShort),
        (waybill("176-12345676"), number, Fault::CheckDigit),
        (waybill("HAWB 4711"), number, Fault::WrongForm),
    ] {
        assert_eq!(check(&fields).err(), Some(vec![(pointer.into(), fault)]), "{fields}");
    }
}

#[test]
fn a_declaration_only_warns_and_matches_by_the_probable_value() {
    let bill = |it| json!({ "transport_documents": [{ "kind": "bill-of-lading", "number": it }] });
    for (fields, value) in [
        (json!({ "vessels": [{ "imo": "9074720" }] }), "9074729"),
        (waybill("176-12345670"), "17612345675"),
        (waybill("HAWB 4711"), "HAWB4711"),
        (waybill("020-11111111 / 176-12345675"), "17612345675"),
        (bill("MAEU999999991/MAEU123456789"), "MAEU123456789"),
        (bill("MAEU999999991 MAEU123456789"), "MAEU123456789"),
        (bill("MAEU999999991-MAEU123456789"), "MAEU123456789"),
        (bill("UY/0041 / UY/0042"), "UY0042"),
        (bill("UY/0041 UY/0042"), "UY0042"),
        (json!({ "vessels": [{ "imo": "Ever Given (IMO 9811000)" }] }), "9811000"),
        (json!({ "vessels": [{ "name": "IMO 9811000" }] }), "9811000"),
        (json!({ "vehicles": [{ "plate": "SBB5678 / SBA1234" }] }), "SBA1234"),
        (json!({ "vehicles": [{ "plate": "truck SBA 1234 trailer SBB 5678" }] }), "SBA1234"),
        (json!({ "vehicles": [{ "plate": "SBA1234", "country": "Uruguay" }] }), "SBA1234"),
        (json!({ "seal_numbers": ["12345;12346"] }), "12346"),
    ] {
        let mut document = json!({
            "reference": "D-1", "accepted": "2026-01-02T00:00:00Z", "direction": "import",
            "transport_mode": "3", "hs_edition": "2022", "lines": [{ "line": 1, "hs": "080390" }],
        });
        document.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let declaration = Declaration::read(document.to_string().as_bytes());
        assert_eq!((declaration.is_scorable(), declaration.warnings.len()), (true, 1), "{fields}");
        let keys = conveyance_keys(&declaration.document);
        let is_found = |key: &MatchKey| key.matches(&key.bare().qualified(Some("UY")));
        assert!(keys.iter().any(|it| &*it.value == value && is_found(it)), "{fields}: {keys:?}");
    }
}

#[test]
fn a_country_mark_or_an_imo_number_in_the_text_gives_a_further_key() {
    let plate = |text| json!({ "vehicles": [{ "plate": text }] });
    for (document, expected) in [
        (plate("PY-HBT771"), "PYHBT771 HBT771/PY"),
        (plate("AAHK 482 py"), "AAHK482PY AAHK482/PY"),
        (plate("HBT771 (AR)"), "HBT771/AR"),
        (plate("HBT771 (SR)"), "HBT771"),
        (plate("AB 123 CD"), "AB123CD"),
        (
            json!({ "vessels": [{ "name": "Ever Given (IMO 9811000)" }] }),
            "EVERGIVEN/9811000 9811000",
        ),
        (json!({ "vessels": [{ "name": "Santa Imola" }] }), "SANTAIMOLA"),
    ] {
        let describe =
            |key: MatchKey| Vec::from_iter([key.value].into_iter().chain(key.qualifier)).join("/");
        let keys = Vec::from_iter(conveyance_keys(&document).into_iter().map(describe));
        assert_eq!(keys.join(" "), expected);
    }
    assert!(MatchKey::parse(MatchKind::Vessel, "Ever Given (IMO 9811000)").is_err());
}

#[test]
fn the_values_are_search_terms_but_no_lookup_tags() {
    let record = check(&json!({
        "vehicles": [{ "plate": "SBA 1234", "country": "UY" }],
        "vessels": [{ "imo": "9074729", "name": "Río Claro" }],
        "seal_numbers": ["EU 77"],
        "transport_documents": [{ "kind": "bill-of-lading", "number": "MVD/0042" }],
        "named_operators": [{ "role": "consignee", "name": "Frutas del Sur S.A." }],
    }));
    let record = record.unwrap();
    let finds = |text| {
        let (kind, value) = MatchKind::split_private(text).unwrap();
        let mut query = Terms::default();
        query.add_key(&MatchKey::parse(kind, value).unwrap());
        query.matches_stored(&record.terms().into_sorted())
    };
    for text in [
        "plate sba-1234",
        "vessel IMO9074729",
        "Vessel:RIO CLARO",
        "seal eu77",
        "transport-document mvd 0042",
        "name frutas del sur",
    ] {
        assert!(finds(text), "{text}");
    }
    assert!(!finds("seal SBA1234"));
    assert_eq!(record.identifiers(), check(&json!({})).unwrap().identifiers());
}
