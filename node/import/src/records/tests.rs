use std::io::Cursor;

use precinto_records::{Checker, FILEABLE_TYPES, Schema, Tables};
use serde_json::json;

use super::*;

const HEADINGS: &str = "reference,kind,controlled,direction,transport_mode,hs_edition,selection/reason,controls/0,\
                        author/method,result,lines/0/hs,lines/0/net_mass,irregularities/0/type,irregularities/0/severity";

/// Builds a CSV table of control results. Each entry of `rows` is a reference, and the text of the
/// cells from the column `result` to the last column.
fn table(rows: &[(&str, &str)]) -> String {
    let row = |(reference, rest): &(&str, &str)| {
        format!(
            "\n{reference},control,2026-03-14T09:30:00-03:00,import,1,2022,officer,40,goods,{rest}"
        )
    };
    HEADINGS.to_owned() + &rows.iter().map(row).collect::<String>()
}

type Outcome = (Vec<Result<Record, RefusedRecord>>, Summary);

fn import(record_type: RecordType, text: &str, mapping: &str) -> Result<Outcome, Error> {
    let mapping = toml::from_str(mapping).unwrap();
    let mut records = Vec::new();
    let summary = read::<Error>(Cursor::new(text), record_type, &mapping, |it| {
        records.push(it);
        Ok(())
    })?;
    Ok((records, summary))
}

fn import_single_record(text: &str, mapping: &str) -> Result<Record, RefusedRecord> {
    let (mut records, _) = import(RecordType::ControlResult, text, mapping).unwrap();
    assert_eq!(records.len(), 1);
    records.remove(0)
}

/// Appends a heading and a CSV cell to `cells` for each scalar in `value`.
fn flatten(path: String, value: &Value, cells: &mut Vec<(String, String)>) {
    match value {
        Value::Object(fields) => {
            fields.iter().for_each(|(name, it)| flatten(format!("{path}/{name}"), it, cells))
        }
        Value::Array(entries) => entries
            .iter()
            .enumerate()
            .for_each(|(index, it)| flatten(format!("{path}/{index}"), it, cells)),
        Value::String(text) => cells.push((path, format!("\"{}\"", text.replace('"', "\"\"")))),
        other => cells.push((path, other.to_string())),
    }
}

#[test]
fn the_example_of_every_type_round_trips_through_a_table() {
    for record_type in FILEABLE_TYPES {
        let example: Value = serde_json::from_str(Schema::newest(record_type).example).unwrap();
        let mut cells = Vec::new();
        flatten(String::new(), &example, &mut cells);
        let (headings, row): (Vec<_>, Vec<_>) = cells.into_iter().unzip();
        let (records, _) =
            import(record_type, &format!("{}\n{}", headings.join(","), row.join(",")), "").unwrap();
        assert_eq!(records[0].as_ref().unwrap().document, example, "{record_type}");
    }
}

#[test]
fn case_spaces_and_separators_change_nothing() {
    let clean = table(&[("A-1", "A5,080390,310.5,wrong-hs,major")]);
    let expected = import_single_record(&clean, "").unwrap().document;
    assert_eq!(expected["lines"], json!([{"line": 1, "hs": "080390", "net_mass": "310.5"}]));
    for variant in [
        clean.to_uppercase(),
        clean.replace(',', ", ").replace("transport_mode", "Transport mode"),
        clean.replace(',', ";").replace("310.5", "310,5").replace("080390", "0803.90"),
        format!("Results\n\n{}\n,,\n", clean.replace("wrong-hs", "Wrong HS").replace("/0/", "/")),
    ] {
        assert_eq!(import_single_record(&variant, "").unwrap().document, expected, "{variant}");
    }
}

#[test]
fn damaged_and_ambiguous_values_are_refused() {
    for (cells, reason) in [
        ("80390;1", "lost a zero"),
        ("803.9;1", "lost zeros"),
        ("1006.3;1", "lost a zero"),
        ("08039000;1", "six digits"),
        ("080390;24.000", "ambiguous"),
    ] {
        let text = table(&[("A-1", "A1,CELLS,,")]).replace(',', ";").replace("CELLS", cells);
        let errors = import_single_record(&text, "").unwrap_err().errors;
        assert!(errors[0].line == 2 && errors[0].reason.contains(reason), "{errors:?}");
    }
    let text = table(&[("A-1", "A1,080390,24.000,,")]).replace(',', ";");
    assert_eq!(
        import_single_record(&text, "decimal = 'comma'").unwrap().document["lines"][0]["net_mass"],
        "24000"
    );
    let text = table(&[("A-1", "A1,080390,1,,")]).replace(",40,", ",4.0,");
    assert_ne!(import_single_record(&text, "").unwrap().document["controls"], json!(["40"]));
}

#[test]
fn adjacent_rows_with_the_same_reference_become_the_lines_of_one_record() {
    let record = import_single_record(
        &table(&[("A-1", "A5,640419,,,"), ("A-1", "A5,640399,,wrong-hs,major")]),
        "",
    )
    .unwrap();
    let lines = json!([{"line": 1, "hs": "640419"}, {"line": 2, "hs": "640399"}]);
    assert_eq!((&record.document["lines"], &record.document["controls"]), (&lines, &json!(["40"])));
    assert_eq!(
        record.document["irregularities"],
        json!([{"type": "wrong-hs", "severity": "major", "line": 2}])
    );
    assert_eq!(record.locate("/lines/1/hs"), (3.into(), "lines/0/hs".into()));
    assert_eq!(record.locate("/lines/1/origin"), (3.into(), "lines/1/origin".into()));
}

#[test]
fn conflicting_or_non_adjacent_rows_of_a_record_are_refused_with_both_line_numbers() {
    let refused = import_single_record(
        &table(&[("A-1", "A5,640399,,wrong-hs,major"), ("A-1", "A2,640419,,,")]),
        "",
    )
    .unwrap_err();
    let [error] = &refused.errors[..] else { panic!("{refused:?}") };
    assert_eq!((refused.lines.as_slice(), error.line, &*error.field), (&[2, 3][..], 3, "result"));
    assert!(error.reason.contains("\"A5\" on line 2"), "{error:?}");
    // If one row is malformed, the other rows of its record are refused too.
    assert_eq!(
        import_single_record(&table(&[("A-1", "A1,640399,,,"), ("A-1", "A1,640419,1,5,,x")]), "")
            .unwrap_err()
            .lines,
        [2, 3]
    );

    let text = table(&["A-1", "A-2", "A-1"].map(|it| (it, "A1,640399,,,")));
    let (records, summary) = import(RecordType::ControlResult, &text, "").unwrap();
    assert!(records[2].as_ref().unwrap_err().errors[0].reason.contains("line 2"));
    assert_eq!((summary.rows, summary.incomplete), (3, BTreeSet::from([2.into()])));
}

#[test]
fn a_declaration_gets_the_gravest_result_of_its_items() {
    let import = |results: &str| {
        let row = |(index, result): (usize, &str)| match result {
            "A1" | "A2" => format!("{result},64030{index},,,"),
            _ => format!("{result},64030{index},,wrong-hs,minor"),
        };
        let rows: Vec<String> = results.split(' ').enumerate().map(row).collect();
        import_single_record(&table(&Vec::from_iter(rows.iter().map(|it| ("A-1", &**it)))), "")
    };
    for (results, expected, irregular_lines) in [
        ("A1 A5", "A5", vec![2]),
        ("B1 A1", "B1", vec![1]),
        ("A1 A4 A1", "A4", vec![2]),
        ("A4 A1 B3 B3", "B3", vec![1, 3, 4]),
    ] {
        let document = import(results).unwrap().document;
        assert_eq!(document["result"], expected);
        assert_eq!(document["lines"].as_array().unwrap().len(), results.split(' ').count());
        let lines = document["irregularities"].as_array().unwrap().iter();
        assert_eq!(Vec::from_iter(lines.map(|it| it["line"].as_u64().unwrap())), irregular_lines);
    }
    for results in ["A5 B1", "A1 A2", "A1 A2 A5", "B1 A1 B3"] {
        assert_eq!(import(results).unwrap_err().errors[0].code, "contradiction", "{results}");
    }
    for contradictory in ["A1,640399,,wrong-hs,major", "A5,640399,,,"] {
        let rows = [("A-1", contradictory), ("A-1", "A4,640419,,wrong-hs,minor")];
        let errors = import_single_record(&table(&rows), "").unwrap_err().errors;
        assert_eq!((errors[0].line, &*errors[0].value), (2, &contradictory[..2]));
    }
}

const NATIONAL_TABLE: &str = "Nro acta;Fecha;Aduana;NCM;Origen;Peso neto;Resultado;Notas\n\
                        2026-17;04/03/2026;1;0803.90.00;ec;1.250,50;CONFORME;x\n";

/// Returns the example of docs/using/IMPORT.md.
fn documented_mapping() -> &'static str {
    let page = include_str!("../../../../docs/using/IMPORT.md");
    page.split_once("```toml").unwrap().1.split_once("```").unwrap().0
}

#[test]
fn a_mapping_reads_a_national_table() {
    let (mut records, summary) =
        import(RecordType::ControlResult, NATIONAL_TABLE, documented_mapping()).unwrap();
    let mut document = records.remove(0).unwrap().document;
    let expected = json!({
        "reference": "2026-17", "kind": "control", "controlled": "2026-03-04T00:00:00-03:00", "office": "001",
        "direction": "import", "transport_mode": "1", "hs_edition": "2022", "selection": {"reason": "officer"},
        "controls": ["40"], "result": "A1", "author": {"method": "goods"},
        "lines": [{"line": 1, "hs": "080390", "national_code": "08039000", "origin": "EC", "net_mass": "1250.50"}],
    });
    assert_eq!((&document, summary.unread), (&expected, vec!["Notas".to_owned()]));
    document["entered"] = document["controlled"].clone();
    document["author"]["pseudonym"] = "0".repeat(32).into();
    let schema = Schema::newest(RecordType::ControlResult);
    let now_ms = 1 << 42;
    Checker::new(Tables::default()).check(schema, document.to_string().as_bytes(), now_ms).unwrap();

    let finding = import_single_record(
        &NATIONAL_TABLE.replace("CONFORME", "Con diferencias"),
        documented_mapping(),
    )
    .unwrap();
    assert_eq!(finding.document["irregularities"], json!([{"type": "other", "severity": "major"}]));
    let errors = import_single_record(
        &NATIONAL_TABLE.replace("CONFORME", "Pendiente"),
        documented_mapping(),
    )
    .unwrap_err()
    .errors;
    assert_eq!((&*errors[0].field, &*errors[0].reason), ("Resultado", "has no translation"));
}

#[test]
fn all_column_problems_are_reported_in_one_error() {
    let message = |text: &str, mapping: &str| {
        let error = import(RecordType::ControlResult, text, mapping).unwrap_err();
        assert_eq!(error.code, "bad-columns");
        error.message
    };
    let unmapped = message(NATIONAL_TABLE, "");
    assert!(
        unmapped.contains("\"Fecha\", \"Aduana\"") && unmapped.contains("reference, result"),
        "{unmapped}"
    );
    let table = table(&[("A-1", "A1,080390,1,,")]);
    assert!(
        message(&table.replace("net_mass", "net_mas"), "")
            .contains("did you mean \"lines/0/net_mass\"")
    );
    assert!(message(&table.replace("direction", "Kind"), "").contains("\"Kind\" appears twice"));
    let mapping_error = message(&table, "[fields]\nofice = 'kind'\nplace = 'Port'\nseals = {}");
    assert!(
        ["\"ofice\"", "\"Port\"", "\"seals\""].iter().all(|it| mapping_error.contains(it)),
        "{mapping_error}"
    );
    let typo = toml::from_str::<Mapping>("[fields]\nkind = { colum = 'a' }").unwrap_err();
    assert!(typo.to_string().contains("unknown field `colum`"), "{typo}");
}
