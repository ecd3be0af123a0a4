//! Checks of the schema files. Error hints and input forms are built from their titles,
//! descriptions and examples.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::Scheme,
    records::{ConsignmentScheme, MAX_TAGS},
};
use precinto_records::{ALWAYS_IN_FORCE, Checker, Fault, RecordType, Schema, Tables};
use serde_json::Value;

fn schemas() -> impl Iterator<Item = (&'static Schema, Value)> {
    let read = |schema: &Schema| serde_json::from_str(schema.text).expect("a schema is JSON");
    Schema::ALL.iter().map(move |schema| (schema, read(schema)))
}

/// Calls `call` for every object in a schema, with the object's JSON pointer.
fn visit(value: &Value, pointer: &str, call: &mut impl FnMut(&str, &Value)) {
    if value.is_object() {
        call(pointer, value);
    }
    let fields = value.as_object().into_iter().flatten();
    let entries = value.as_array().into_iter().flatten().enumerate();
    for (name, below) in fields {
        visit(below, &format!("{pointer}/{name}"), call);
    }
    for (index, below) in entries {
        visit(below, &format!("{pointer}/{index}"), call);
    }
}

#[test]
fn every_field_has_a_title_and_every_form_an_example_that_has_it() {
    for (schema, value) in schemas() {
        let name = schema.record_type.name();
        visit(&value, "", &mut |pointer, node| {
            let parent = pointer.rsplit('/').nth(1);
            if parent == Some("properties") && !pointer.contains("/if/") {
                let titled = node["title"].is_string()
                    || pointer.contains("allOf")
                    || node["not"].is_object();
                assert!(titled, "{name}{pointer} has no title");
            }
            if let Some(form) = node["pattern"].as_str().or(node["format"].as_str()) {
                assert!(
                    node["description"].is_string(),
                    "{name}{pointer}: {form} is not described"
                );
                let validator = jsonschema::draft202012::options().should_validate_formats(true);
                let validator = validator.build(node).unwrap();
                assert!(validator.is_valid(&node["examples"][0]), "{name}{pointer}: the example");
            }
        });
    }
}

/// Definitions with the same name are identical in all schemas.
#[test]
fn definitions_of_one_name_are_the_same() {
    let mut known: BTreeMap<String, Value> = BTreeMap::new();
    for (schema, value) in schemas() {
        for (name, definition) in value["$defs"].as_object().unwrap() {
            let same = known.entry(name.clone()).or_insert_with(|| definition.clone());
            assert_eq!(same, definition, "{}: {name}", schema.record_type);
            let used = schema.text.contains(&format!("\"#/$defs/{name}\""));
            assert!(used, "{}: nothing is a {name}", schema.record_type);
        }
    }
}

#[test]
fn identifiers_are_those_of_the_ledger() {
    for (schema, value) in schemas() {
        let names =
            |value: &Value| serde_json::from_value::<Vec<String>>(value["enum"].clone()).ok();
        if let Some(operators) = value["$defs"].get("operator_scheme") {
            let known: Vec<&str> = Scheme::ALL.iter().map(|scheme| scheme.name()).collect();
            assert_eq!(names(operators).unwrap(), known, "{}", schema.record_type);
        }
        if let Some(consignments) = value["$defs"].get("consignment_identifier") {
            let known: Vec<&str> = ConsignmentScheme::ALL.iter().map(|it| it.name()).collect();
            assert_eq!(names(&consignments["properties"]["scheme"]).unwrap(), known);
            assert_eq!(value["properties"]["identifiers"]["maxItems"], MAX_TAGS);
        }
    }
}

#[test]
fn places_of_fields_are_known() {
    let schema = Schema::newest(RecordType::ControlResult);
    for good in ["/author", "/author/remarks", "/lines", "/lines/*/hs", "/identifiers/*/value"] {
        assert!(schema.has_field(good), "{good}");
    }
    for bad in ["", "/", "/remarks", "/lines/hs", "/lines/0/hs", "/author/", "/author/remarks/x"] {
        assert!(!schema.has_field(bad), "{bad}");
    }
}

#[test]
fn a_schema_is_found_by_its_hash() {
    for schema in Schema::ALL {
        assert_eq!(Schema::find_by_hash(schema.hash()), Some(schema));
    }
    assert_eq!(Schema::find_by_hash(Default::default()), None);
}

#[test]
fn the_documentation_has_every_field_and_code() {
    let text = include_str!("../../../../docs/using/RECORDS.md");
    let fields = schemas().flat_map(|(_, schema)| {
        let fields = schema["properties"].as_object().unwrap().clone();
        fields.into_iter().map(|(name, _)| name)
    });
    let codes = Fault::ALL.iter().map(|fault| fault.code().to_string());
    let silent: Vec<String> =
        fields.chain(codes).filter(|it| !text.contains(&format!("`{it}`"))).collect();
    assert!(silent.is_empty(), "docs/using/RECORDS.md says nothing of {silent:?}");
}

/// Codes are checked only against the tables that have been published.
#[test]
fn codes_of_absent_tables_are_not_checked() {
    let schema = Schema::newest(RecordType::Document);
    let text = include_bytes!(
        "../../../../schemas/records/document/examples/good/certificate-of-origin.json"
    );
    let check = |tables| Checker::new(tables).check(schema, text, crate::now_ms());
    assert!(check(Tables::default()).is_ok());
    let tables = Tables::default().with_list("countries", ALWAYS_IN_FORCE, ["UY".to_string()]);
    let problems = check(tables).unwrap_err();
    let places: Vec<&str> = problems.iter().map(|it| it.pointer.as_str()).collect();
    assert_eq!(places, ["/destinations/0", "/parties/1/country"]);
}

#[test]
fn no_code_passes_while_the_file_of_its_table_is_missing() {
    let check = |tables, record_type, text: &[u8]| {
        let checked =
            Checker::new(tables).check(Schema::newest(record_type), text, crate::now_ms());
        let problems = checked.err().unwrap_or_default();
        assert!(problems.iter().all(|it| it.code == Fault::TableMissing), "{problems:?}");
        problems.into_iter().map(|it| it.pointer).collect::<Vec<_>>()
    };
    let rice = include_bytes!(
        "../../../../schemas/records/control-result/examples/good/rice-as-declared.json"
    );
    let without = |name, from| {
        check(Tables::default().with_missing_list(name, from), RecordType::ControlResult, rice)
    };
    assert_eq!(without("countries", ALWAYS_IN_FORCE), ["/lines/0/origin"]);
    assert_eq!(without("hs-2022", ALWAYS_IN_FORCE), ["/lines/0/hs"]);
    assert!(without("hs-2017", ALWAYS_IN_FORCE).is_empty());
    assert!(without("countries", precinto_protocol::aeo::Date(30_000)).is_empty());
    let scan =
        include_bytes!("../../../../schemas/records/reference-data/examples/good/adjudicated.json");
    let tables = Tables::default().with_missing_taxonomy("cargo-labels", "2026-1");
    assert_eq!(check(tables, RecordType::ReferenceData, scan), ["/taxonomy/version"]);
}
