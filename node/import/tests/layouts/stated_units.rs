//! Tests that a new mapping states the unit of each amount, and that every import reports how it
//! read the amounts.

use std::io::Cursor;

use precinto_import::{
    Error, Mapping, RowError, declarations,
    draft::{Draft, Kind, State},
    records::{self, Summary},
};
use precinto_records::RecordType;
use precinto_tabular::Format;
use serde_json::{Value, json};

use crate::decisions::sheet;

const MASS: &str = "lines/0/net_mass";
const VALUE: &str = "lines/0/value/amount";
const RESULTS: Kind = Kind::Records(RecordType::ControlResult);
const TONNES: &str = "Weights in tonnes\n\nCase,HS,Weight\nW-1,100630,412\nW-2,100630,9800\n";

/// Returns a mapping for the columns `Case` and `HS`, with the further `fields`.
fn mapping(has_mark: bool, fields: Value) -> Mapping {
    let mut all = json!({ "reference": "Case", "lines/0/hs": "HS" });
    let constants = "kind=control controlled=2026-03-14T09:30:00Z direction=import transport_mode=1 \
                     hs_edition=2022 selection/reason=officer author/method=goods result=A1";
    for (field, value) in constants.split(' ').filter_map(|it| it.split_once('=')) {
        all[field] = json!({ "value": value });
    }
    all.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    serde_json::from_value(json!({ "stated_units": has_mark, "fields": all })).unwrap()
}

/// Returns the first line of each valid record, the errors and the summary.
fn import(file: impl AsRef<[u8]>, mapping: &Mapping) -> (Vec<Value>, Vec<RowError>, Summary) {
    let mut lines = Vec::new();
    let mut errors = Vec::new();
    let input = Cursor::new(file.as_ref());
    let summary = records::read::<Error>(input, RecordType::ControlResult, mapping, |record| {
        match record {
            Ok(record) => lines.push(record.document["lines"][0].clone()),
            Err(refused) => errors.extend(refused.errors),
        }
        Ok(())
    });
    (lines, errors, summary.unwrap())
}

fn readings(summary: &Summary) -> Vec<&str> {
    summary.amounts.iter().map(|it| it.detail.as_str()).collect()
}

fn warning(summary: &Summary) -> Option<&str> {
    summary.notices.iter().find(|it| it.code == "unstated-units").map(|it| it.detail.as_str())
}

#[test]
fn an_older_mapping_works_and_gets_the_reading_and_a_warning() {
    let (lines, errors, summary) = import(TONNES, &mapping(false, json!({ MASS: "Weight" })));
    assert_eq!((&lines[0]["net_mass"], errors), (&json!("412"), Vec::new()));
    assert_eq!(readings(&summary), ["Weight: 412 is read as 412 kg; the largest is 9,800 kg"]);
    let warning = warning(&summary).unwrap();
    for part in ["Weights in tonnes", "stated_units = true", "0 for 412 kg, 3 for 412 t, -3 for"] {
        assert!(warning.contains(part), "{warning}");
    }
}

#[test]
fn a_marked_mapping_has_no_default_unit() {
    let (lines, errors, summary) = import(TONNES, &mapping(true, json!({ MASS: "Weight" })));
    assert_eq!((lines.len(), errors.len(), &*errors[0].code), (0, 2, "unknown-unit"));
    assert!(warning(&summary).unwrap().contains("Weights in tonnes"));

    let stated = mapping(true, json!({ MASS: { "column": "Weight", "scale": 3 } }));
    let (lines, _, summary) = import(TONNES, &stated);
    assert_eq!((&lines[0]["net_mass"], warning(&summary)), (&json!("412000"), None));
    assert_eq!(
        readings(&summary),
        ["Weight: 412 is read as 412,000 kg; the largest is 9,800,000 kg"]
    );
}

#[test]
fn only_a_known_unit_contradicts_a_stated_unit() {
    const STOPS: &str = "other-unit";
    for (field, heading, scale, expected) in [
        (MASS, "Tonnage", 3, "24000"),
        (MASS, "Peso neto (declarado)", 0, "24.0"),
        (MASS, "Peso en báscula", 0, "24.0"),
        (MASS, "Peso neto (TM)", 3, "24000"),
        (MASS, "Peso (t)", 3, "24000"),
        (MASS, "Peso (t)", 0, STOPS),
        (MASS, "Peso (t)", 6, STOPS),
        (MASS, "Peso (declarado) (t)", 0, STOPS),
        (MASS, "Peso en báscula (kg)", 3, STOPS),
        (MASS, "Weight in kilograms", 3, STOPS),
        (MASS, "Peso (tonelada)", 0, STOPS),
        (MASS, "Weight (lb)", 0, STOPS),
        (MASS, "Weight (1000 kg)", 3, "24000"),
        (MASS, "Thousand tonnes", 6, "24000000"),
        (VALUE, "Valor (declarado)", 0, "24.0"),
        (VALUE, "Valor (miles USD)", 3, "24000"),
        (VALUE, "Valor (EUR)", 0, STOPS),
    ] {
        let mut fields = json!({ field: { "column": heading, "scale": scale } });
        fields["lines/0/value/currency"] = json!({ "value": "USD" });
        fields.as_object_mut().unwrap().entry(VALUE).or_insert(json!({ "value": "1" }));
        let mut mapping = mapping(true, fields);
        let file = format!("Case,HS,{heading}\nA,100630,24.0");
        let (lines, errors, _) = import(&file, &mapping);
        let stored = lines.first().and_then(|it| it.pointer(&field["lines/0".len()..])?.as_str());
        assert_eq!(stored.unwrap_or_else(|| &errors[0].code), expected, "{heading}: {errors:?}");

        mapping.harmless.push(heading.into());
        assert_eq!(import(&file, &mapping).1, [], "{heading} is declared harmless");
    }
}

#[test]
fn a_workbook_is_read_by_its_stored_numbers() {
    let rows = ["Tonnes", "Case|HS|Weight", "A|100630|=0", "B|100630|=1234.5", "C|100630|=2"];
    let stated = mapping(true, json!({ MASS: { "column": "Weight", "scale": 3 } }));
    for format in [Format::Xlsx, Format::Ods] {
        let (_, errors, summary) = import(sheet(format, &rows), &stated);
        let reading = "Weight: 1234.5 is read as 1,234,500 kg; the largest is 1,234,500 kg";
        assert_eq!((errors, readings(&summary)), (Vec::new(), vec![reading]));
    }
}

#[test]
fn the_names_of_fields_and_a_column_of_units_need_no_answer() {
    let file = "Case;HS;lines/0/net_mass;lines/1/hs;lines/1/net_mass;Count;Unit\n\
                A;100630;5;100630;70;1.027,5;GRM\nB;100630;6;100630;7;350;NAR";
    let fields = json!({ "lines/0/quantity/amount": "Count", "lines/0/quantity/unit": "Unit" });
    for has_mark in [false, true] {
        let (_, errors, summary) = import(file, &mapping(has_mark, fields.clone()));
        assert_eq!((errors, warning(&summary)), (Vec::new(), None));
        let expected = [
            "lines/*/net_mass: 5 is read as 5 kg; the largest is 70 kg",
            "Count: 1.027,5 is read as 1,027.5 g; the largest are 1,027.5 g; 350 items",
        ];
        assert_eq!(readings(&summary), expected);
    }
    // A column of units does not rule out a multiplier in the heading.
    let thousands = file.replace("Count", "Count (thousands)");
    let fields = json!({ "lines/0/quantity/amount": "#6", "lines/0/quantity/unit": "Unit" });
    assert_eq!(import(thousands, &mapping(true, fields)).1[0].code, "unknown-unit");
}

#[test]
fn a_table_of_declarations_has_the_same_rules() {
    let file = "Reference,Date,HS,Net weight,Value (USD)\nA,2026-03-14,100630,412,1500.50";
    let defaults = [("direction", "import"), ("transport_mode", "1"), ("hs_edition", "2022")];
    let defaults = defaults.map(|(name, value)| (name.into(), value.into())).into();
    let read = |options: &str| {
        let mapping = toml::from_str(&format!("zone = 'UTC'\n{options}")).unwrap();
        let (mut all, summary) =
            declarations::read(Cursor::new(file), &mapping, &defaults).unwrap();
        (all.remove(0).is_ok(), summary)
    };
    let (is_scored, summary) = read("");
    let expected = [
        "Net weight: 412 is read as 412 kg; the largest is 412 kg",
        "Value (USD): 1500.50 is read as 1,500.50 USD; the largest is 1,500.50 USD",
    ];
    assert_eq!((is_scored, readings(&summary)), (true, expected.into()));
    assert!(warning(&summary).unwrap().contains("3 for 1500.50 thousand USD"));
    assert!(!read("stated_units = true").0);
    let (is_scored, summary) = read(
        "stated_units = true\n[fields]\n\
         'lines/0/net_mass' = { column = 'Net weight', scale = 0 }\n\
         'lines/0/value/amount' = { column = 'Value (USD)', scale = 0 }",
    );
    assert_eq!((is_scored, readings(&summary), warning(&summary)), (true, expected.into(), None));
}

fn draft(file: &str, mapping: &Mapping) -> Draft {
    Draft::new(Cursor::new(file), RESULTS, mapping).unwrap()
}

fn asked(draft: &Draft) -> Vec<&str> {
    draft.questions.iter().map(|it| it.scaled_field().unwrap_or(&it.remedy.option)).collect()
}

#[test]
fn a_draft_shows_the_titles_and_the_readings_and_proposes_no_answer() {
    let drafted = draft(TONNES, &mapping(false, json!({ MASS: "Weight" })));
    assert!(drafted.mapping.stated_units);
    assert_eq!((asked(&drafted), drafted.mapping.fields[MASS].0.scale), (vec![MASS], None));
    let [question] = &drafted.unit_questions[..] else { panic!("{drafted:?}") };
    assert_eq!(question.titles, ["Weights in tonnes"]);
    let choices = question.choices.iter().map(|it| (it.scale, it.describe(&question.sample)));
    assert_eq!(json!(Vec::from_iter(choices)), json!([[0, "412 kg"], [3, "412 t"], [-3, "412 g"]]));

    let list = Draft::new(Cursor::new("RUT;x\n1;2"), Kind::Authorizations, &Mapping::default());
    assert!(!list.unwrap().mapping.stated_units, "release 0.6.0 can still use this mapping");
}

#[test]
fn a_draft_asks_everything_about_a_column_in_one_run() {
    let file = "Case;HS;Peso (t)\nA;100630;24.000";
    let with_scale =
        |scale: Value| mapping(true, json!({ MASS: { "column": "#3", "scale": scale } }));
    assert_eq!(asked(&draft(file, &with_scale(Value::Null))), ["decimal", MASS]);
    assert_eq!(asked(&draft(file, &with_scale(3.into()))), ["decimal"]);
    assert_eq!(asked(&draft(file, &with_scale(0.into()))), [MASS]);

    // The column has its field's name, but the heading above it needs an entry in the mapping.
    let file = ";;Pesos (TM)\nCase;HS;lines/net_mass\nA;100630;24";
    let drafted = draft(file, &mapping(false, json!({})));
    assert_eq!(asked(&drafted), [MASS]);
    assert_eq!(drafted.mapping.fields[MASS].0.column.as_deref(), Some("lines/net_mass"));
}

#[test]
fn a_draft_takes_no_name_for_the_code_of_a_place() {
    let place = |heading: &str, cells: [&str; 3]| {
        let rows = cells.iter().enumerate().map(|(at, it)| format!("R{at},100630,{it}\n"));
        let file = format!("Case,HS,{heading}\n{}", String::from_iter(rows));
        let drafted = draft(&file, &mapping(false, json!({})));
        let field = drafted.fields.iter().find(|it| it.name == "place").unwrap();
        let summary = import(&file, &Mapping { draft: false, ..drafted.mapping.clone() }).2;
        (field.state, field.column.is_some(), summary.unread.is_empty())
    };
    assert_eq!(place("PLACE", ["LUQUE", "LUQUE", "ASUNCION"]), (State::Proposed, false, false));
    assert_eq!(place("PLACE", ["LUQUE", "LUQUE", "LUQUE"]), (State::Proposed, false, false));
    assert_eq!(place("place", ["PYASU", "UYMVD", "PYASU"]), (State::Given, true, true));

    let warns = |heading: &str, fields: Value| {
        let summary =
            import(format!("Case,HS,{heading}\nR,100630,LUQUE"), &mapping(false, fields)).2;
        summary.notices.iter().any(|it| it.detail.contains("UN/LOCODE"))
    };
    assert!(warns("PLACE", json!({})));
    assert!(!warns("PLACE", json!({ "place": "PLACE" })) && !warns("place", json!({})));
}
