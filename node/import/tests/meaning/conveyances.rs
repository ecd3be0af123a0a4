//! Vehicles, vessels, seal numbers, transport documents and named firms in tables.

use std::io::Cursor;

use precinto_import::{
    Mapping, Notice, Template,
    draft::{Draft, Kind, State},
};
use precinto_records::{Declaration, RecordType};
use serde_json::{Value, json};

use crate::{
    assert_refused, declarations,
    exported::{exported, imported},
    results, results_of,
    sheets::workbook,
};

/// A mapping with a constant for every field that only describes an entry.
const MAPPING: &str = r#"[fields]
    "vehicles/0/plate" = "Truck"
    "vehicles/0/country" = { value = "UY" }
    "vehicles/1/plate" = "Trailer"
    "seal_numbers/0" = "Seal"
    "transport_documents/0/number" = "CRT"
    "transport_documents/0/kind" = { value = "road-consignment-note" }
    "named_operators/0/name" = "Firm"
    "named_operators/0/role" = { value = "exporter" }"#;

const LISTS: [&str; 5] =
    ["vehicles", "vessels", "seal_numbers", "transport_documents", "named_operators"];

/// Returns the conveyance lists of a document.
fn lists(document: &Value) -> Value {
    LISTS.iter().filter_map(|it| Some((*it, document.get(it)?.clone()))).collect()
}

fn codes(notices: &[Notice]) -> Vec<&str> {
    notices.iter().map(|it| it.code).collect()
}

#[test]
fn rows_add_entries_and_empty_cells_add_none() {
    let text = "reference,Truck,Trailer,Seal,CRT,Firm\n\
        A,SBA 1234,STP-4321,123456; 123457,UY/123/2026,\"Acme, S.A.\"\n\
        A,SBA 1234,SBA 1234,123457 / 123458,,\n\
        B,,,,,\n\
        C,,STP4321,-,,\n";
    let found = results(text, &format!("empty = ['-']\n{MAPPING}"));
    assert_eq!(found.errors, []);
    let first = json!({
        "vehicles": [{ "plate": "SBA 1234", "country": "UY" }, { "plate": "STP-4321" }],
        "seal_numbers": ["123456", "123457", "123458"],
        "transport_documents": [{ "kind": "road-consignment-note", "number": "UY/123/2026" }],
        "named_operators": [{ "role": "exporter", "name": "Acme, S.A." }],
    });
    let expected = [first, json!({}), json!({ "vehicles": [{ "plate": "STP4321" }] })];
    assert_eq!(Vec::from_iter(found.documents.iter().map(lists)), expected);
}

#[test]
fn a_cell_is_split_only_if_each_part_is_a_whole_number() {
    let read = |field: &str, cell: &str| {
        let found = results(&format!("reference,{field}\nA,\"{cell}\""), "");
        let Some(document) = found.documents.first() else { return json!(found.errors[0].code) };
        let entries = document[field.split('/').next().unwrap()].as_array().unwrap();
        entries.iter().map(|it| it.get("plate").unwrap_or(it).clone()).collect()
    };
    let plate = "vehicles/0/plate";
    let seal = "seal_numbers/0";
    for (field, cell, expected) in [
        (plate, "SBA 1234/IXX1D23", json!(["SBA 1234", "IXX1D23"])),
        (plate, "SBA1234 IXX1D23", json!(["SBA1234", "IXX1D23"])),
        (plate, "SBA 1234 y STP 4321", json!(["SBA 1234", "STP 4321"])),
        (plate, "SBA 1234 / N/A", json!(["SBA 1234"])),
        (plate, "12/34567", json!(["12/34567"])),
        (plate, "AB 123 CD", json!(["AB 123 CD"])),
        (plate, "SBA 1234, Scania", json!("wrong-form")),
        (plate, "N/A", json!("placeholder")),
        (seal, "EU 123456\nEU 123457", json!(["EU 123456", "EU 123457"])),
        (seal, "0012345", json!(["0012345"])),
        (seal, "123456.0", json!(["123456"])),
        (seal, "123456, 57", json!("wrong-form")),
        (seal, "1,234,567", json!("wrong-form")),
        (seal, "123456-123460", json!("wrong-form")),
        (seal, "1,23457E+11", json!("changed-by-spreadsheet")),
        (seal, "-", json!("placeholder")),
        ("vessels/0/name", "-", json!("placeholder")),
        ("vessels/0/name", "Star|Moon", json!("wrong-form")),
    ] {
        assert_eq!(read(field, cell), expected, "{cell}");
    }
}

#[test]
fn a_number_in_a_workbook_is_refused_or_reported() {
    let text = "reference,seal_numbers/0\nA,12345@0\nB,12345@3\nC,1234.5@0\nD,1234567890123450@0";
    let found = results_of(&workbook(text, &[]), "reference", "");
    assert_eq!(Vec::from_iter(found.errors.iter().map(|it| it.line)), [4, 5]);
    assert_refused(&found.errors[..1], &[4], "may have lost digits");
    let seals = Vec::from_iter(found.documents.iter().map(|it| &it["seal_numbers"][0]));
    assert_eq!(seals, ["12345", "0000012345"]);
    assert_eq!(codes(&found.notices), ["numeric-codes"]);
}

#[test]
fn a_stored_mapping_reads_no_column_that_it_does_not_name() {
    let expected = results("reference,Other\nA,x", "").documents;
    let text = "reference,Seal numbers,Plate,Vessels/Name\nA,N/A,SBA1234,Star";
    assert_eq!(results(text, "").documents, expected);
    let text = r#"{"reference":"A","vehicles":[{"plate":"SBA1234"}]}"#;
    assert_eq!(results_of(text.as_bytes(), "reference", "").documents, expected);
}

#[test]
fn an_export_keeps_its_entries() {
    let kind = RecordType::ControlResult;
    let documents = [
        json!({ "reference": "A", "seal_numbers": ["0012, 3", "1E+5"], "vessels": [{ "name": "A|B" }] }),
        json!({ "reference": "B", "vehicles": [{ "plate": "A1" }, { "plate": "A1", "country": "UY" }] }),
        json!({ "reference": "C" }),
    ];
    assert_eq!(imported(kind, &exported(kind, &documents)), documents);
}

#[test]
fn the_templates_are_valid_and_a_result_needs_no_list() {
    let table = |it: Template| format!("{}\n{}", it.headings.join(","), it.example.join(","));
    let result = &imported(RecordType::ControlResult, &table(Template::control_results()))[0];
    assert_eq!((&result["reference"], lists(result)), (&json!("EXAMPLE-1"), json!({})));
    let (good, ..) = declarations::read(table(Template::declarations()), "");
    assert_eq!(Declaration::read(good[0].to_string().as_bytes()).problems(), []);
}

/// Returns the source of each conveyance field in a draft. `?` marks a field that needs one.
fn drafted(text: &str) -> Vec<String> {
    let kind = Kind::Records(RecordType::ControlResult);
    let draft = Draft::new(Cursor::new(text), kind, &Mapping::default()).unwrap();
    let mapping = json!(draft.mapping);
    let digest = mapping["fields"]["reference"]["digest"].as_array();
    assert!(digest.is_none_or(|it| it == &["Aduana"]), "partners could guess {digest:?}");
    let fields =
        draft.fields.iter().filter(|it| LISTS.iter().any(|list| it.name.starts_with(list)));
    let describe = |field: &precinto_import::draft::DraftField| {
        let rule = &mapping["fields"][&field.name];
        let source = rule["column"].as_str().or(rule["value"].as_str());
        assert_eq!(source.is_none(), field.state == State::Required, "{field:?}");
        format!("{}={}", field.name, source.unwrap_or("?"))
    };
    let mut sources = Vec::from_iter(fields.map(describe));
    sources.sort();
    sources
}

#[test]
fn a_draft_proposes_the_columns_in_four_languages() {
    for (headings, cells, expected) in [
        (
            "Plate;Trailer plate;Trailer country;Seal no.;CMR;Exporter name",
            "SBA1234;STP4321;Uruguay;123456;77;Acme",
            "named_operators/0/name=Exporter name,named_operators/0/role=exporter,\
            seal_numbers/0=Seal no.,transport_documents/0/kind=road-consignment-note,\
            transport_documents/0/number=CMR,vehicles/0/plate=Plate,\
            vehicles/1/country=Trailer country,vehicles/1/plate=Trailer plate",
        ),
        (
            "Matrícula;Patente del acoplado;Precintos;MIC/DTA;Consignatario",
            "SBA1234;AB123CD;123456;26UY1;Acme",
            "named_operators/0/name=Consignatario,named_operators/0/role=consignee,\
            seal_numbers/0=Precintos,transport_documents/0/kind=road-manifest,\
            transport_documents/0/number=MIC/DTA,vehicles/0/plate=Matrícula,\
            vehicles/1/plate=Patente del acoplado",
        ),
        (
            "Navio;IMO;Lacre 1;Lacre 2;Nº do B/L;Emissor do B/L",
            "Star;9074729;123456;123457;MAEU1;Line",
            "seal_numbers/0=Lacre 1,seal_numbers/1=Lacre 2,\
            transport_documents/0/issuer=Emissor do B/L,transport_documents/0/kind=bill-of-lading,\
            transport_documents/0/number=Nº do B/L,vessels/0/imo=IMO,vessels/0/name=Navio",
        ),
        (
            "Immatriculation;N° de scellé;LTA;Navire",
            "AB-123-CD;123456;176-12345675;9074729",
            "seal_numbers/0=N° de scellé,transport_documents/0/kind=air-waybill,\
            transport_documents/0/number=LTA,vehicles/0/plate=Immatriculation,vessels/0/imo=Navire",
        ),
        // The heading does not decide the kind of these documents.
        (
            "Waybill;AWB;Seals",
            "X123;1234567890;123456",
            "seal_numbers/0=Seals,transport_documents/0/kind=?,transport_documents/0/number=Waybill,\
            transport_documents/1/kind=?,transport_documents/1/number=AWB",
        ),
        // These values contradict their headings, and an identifier makes a name needless.
        (
            "Patente;IMO;Precinto;Vehículo;Importer ID;Importer name",
            "3456;3;Intactos;Scania;214033020011;Acme",
            "",
        ),
    ] {
        let text = format!("Aduana;{headings}\nRivera;{cells}\nRivera;{cells}");
        assert_eq!(drafted(&text).join(","), expected);
    }
    let text = r#"{"reference":"A","vehicles":[{"plate":"SBA1234"}]}"#;
    assert_eq!(drafted(text), ["vehicles/0/plate=vehicles/0/plate"]);
}

#[test]
fn a_declaration_needs_no_mapping_and_is_never_refused_for_these_columns() {
    let text = "Reference;Date;HS;Placa;País de la placa;Patente;Buque;IMO;Seal numbers;Seal numbers;Waybill;Exporter name\n\
        A;2026-03-14;100630;SBA1234/STP4321;Uruguay;AB123CD;Star;9074729;123456;123457;X1;Acme\n\
        A;2026-03-14;080390;SBA1234;;;Star;;123458;;;Otra\n\
        B;2026-03-14;100630;N/A;UY;3456;-;3;1,2E+11;#REF!;;NULL\n\
        C;2026-03-14;100630;SBA1234, Scania;Atlantis;;;9074720;;;;\n";
    let (good, errors, summary) = declarations::read(text, "");
    assert_eq!((errors, summary.unread), (vec![], vec![]));
    let vehicle = |plate| json!({ "plate": plate, "country": "UY" });
    let exporter = |name| json!({ "role": "exporter", "name": name });
    let first = json!({
        "vehicles": [vehicle("SBA1234"), vehicle("STP4321"), { "plate": "AB123CD" }],
        "vessels": [{ "imo": "9074729", "name": "Star" }],
        "seal_numbers": ["123456", "123457", "123458"],
        "transport_documents": [{ "kind": "other", "number": "X1" }],
        "named_operators": [exporter("Acme"), exporter("Otra")],
    });
    let third = json!({
        "vehicles": [{ "plate": "SBA1234", "country": "ATLANTIS" }],
        "vessels": [{ "imo": "9074720" }],
    });
    assert_eq!(Vec::from_iter(good.iter().map(lists)), [first, json!({}), third]);
    let notice = summary.notices.iter().find(|it| it.code == "unread-cells").unwrap();
    assert_eq!(notice.detail.matches("line ").count(), 5, "{notice:?}");
}
