//! Tests that a completed draft mapping imports its file, and that an export imports as the
//! original documents.

use std::{collections::BTreeSet, io::Cursor};

use precinto_import::{
    Error, Mapping,
    aeo::List,
    draft::{Draft, Kind, State},
    records,
};
use precinto_records::{Checker, RecordType, Schema, Tables, complete_control_result};
use precinto_tabular::Format;
use serde_json::{Value, json};

use crate::{
    decisions::{book, sheet},
    import_results,
};

const RESULTS: Kind = Kind::Records(RecordType::ControlResult);

pub(super) const SEIZURES: [&str; 5] = [
    "Aduana|Fecha|Procedencia|Droga|Cantidad|Unidad|Sumario",
    "Río Branco|18/03/2026|Brasil|cocaína|1.027,5|gramos|a",
    "Carrasco|04/05/2026|España|éxtasis|350|comprimidos|b",
    "Rivera|04/05/2026|UK|marihuana|12,4|kg|c",
    "Rivera|04/05/2026|UK|marihuana|12,4|kg|c",
];

fn named(draft: &Draft, state: State) -> Vec<&str> {
    draft.fields.iter().filter(|it| it.state == state).map(|it| it.name.as_str()).collect()
}

fn asked(draft: &Draft) -> Vec<&str> {
    draft.questions.iter().map(|it| &*it.remedy.option).collect()
}

/// Confirms a draft, with a constant for exactly its required fields.
fn confirmed(draft: &Draft, options: Value, constants: &Value) -> Mapping {
    let mut mapping = json!(draft.mapping);
    mapping.as_object_mut().unwrap().extend(options.as_object().unwrap().clone());
    mapping["draft"] = false.into();
    for field in draft.fields.iter().filter(|it| it.state == State::Required) {
        let value =
            constants[&field.name].as_str().unwrap_or_else(|| panic!("{} is required", field.name));
        assert!(
            field.allowed.is_empty() || field.allowed.iter().any(|it| it.0 == value),
            "{field:?}"
        );
        mapping["fields"][&field.name] = json!({ "value": value, "when": field.when });
    }
    serde_json::from_value(mapping).unwrap()
}

/// Returns the proposed sources, each as `field=column` or `field=constant`.
fn proposals(kind: Kind, rows: &[&str]) -> Vec<String> {
    let draft = Draft::new(Cursor::new(rows.join("\n")), kind, &Mapping::default()).unwrap();
    let source = |name: &str| {
        let rule = json!(draft.mapping.fields[name]);
        let source = ["column", "value", "digest"].iter().find_map(|it| rule.get(it)).unwrap();
        format!("{name}={}", source.to_string().replace('"', ""))
    };
    named(&draft, State::Proposed).into_iter().map(source).collect()
}

pub(super) fn seizures() -> Mapping {
    let draft = Draft::new(Cursor::new(SEIZURES.join("\n")), RESULTS, &Mapping::default()).unwrap();
    assert_eq!(
        import_results(SEIZURES.join("\n").as_bytes(), &draft.mapping).unwrap_err().code,
        "bad-mapping"
    );
    assert_eq!(asked(&draft), ["zone"]);
    let codes = draft.fields.iter().flat_map(|it| &it.codes);
    assert_eq!(Vec::from_iter(codes.filter(|it| it.1.is_none()).map(|it| &it.0)), ["comprimidos"]);
    let constants = json!({
        "kind": "control", "direction": "import", "transport_mode": "4", "selection/reason": "officer", "result": "B1",
        "controls/0": "40", "author/method": "goods", "irregularities/0/severity": "serious", "irregularities/0/drug/form": "other",
    });
    let mut mapping = confirmed(&draft, json!({ "zone": "America/Montevideo" }), &constants);
    mapping
        .fields
        .get_mut("irregularities/0/quantity/unit")
        .unwrap()
        .0
        .codes
        .insert("comprimidos".into(), "NAR".into());
    mapping
}

#[test]
fn a_table_of_seizures_is_valid_with_its_completed_draft() {
    let (documents, errors, _) =
        import_results(SEIZURES.join("\n").as_bytes(), &seizures()).unwrap();
    assert_eq!(errors, []);
    let checker = Checker::new(Tables::default());
    let schema = Schema::newest(RecordType::ControlResult);
    for document in &documents {
        let text =
            complete_control_result(&document.to_string(), "2026-06-01T00:00:00Z", &"0".repeat(32));
        checker.check(schema, text.as_bytes(), u64::MAX / 2).unwrap();
    }
    let values = |pointer: &str| {
        Vec::from_iter(documents.iter().map(|it| it.pointer(pointer).unwrap().as_str().unwrap()))
    };
    assert_eq!(values("/office"), ["rio-branco", "Carrasco", "Rivera", "Rivera"]);
    assert_eq!(values("/controlled")[1], "2026-05-04T00:00:00-03:00");
    assert_eq!(values("/route/departure"), ["BR", "ES", "GB", "GB"]);
    assert_eq!(
        values("/irregularities/0/drug/type"),
        ["cocaine", "mdma", "cannabis-herb", "cannabis-herb"]
    );
    assert_eq!(values("/irregularities/0/quantity/amount"), ["1027.5", "350", "12.4", "12.4"]);
    assert_eq!(values("/irregularities/0/quantity/unit"), ["GRM", "NAR", "KGM", "KGM"]);
}

#[test]
fn a_derived_reference_survives_sorting_and_another_format() {
    let references = |file: &[u8]| {
        let documents = import_results(file, &seizures()).unwrap().0;
        BTreeSet::from_iter(documents.iter().map(|it| it["reference"].as_str().unwrap().to_owned()))
    };
    let first = references(SEIZURES.join("\n").as_bytes());
    assert_eq!(first.len(), 4);
    assert_eq!(
        references(SEIZURES.join("\n").replace("|gramos|a", "|gramos|closed").as_bytes()),
        first
    );
    // A stored mapping with a column that is not imported keeps its references in every later
    // release.
    let mut stored = seizures();
    stored.fields.get_mut("reference").unwrap().0.digest.push("Sumario".into());
    let (documents, _, notices) = import_results(SEIZURES.join("\n").as_bytes(), &stored).unwrap();
    assert_eq!(documents[3]["reference"], "d19728d88f3f1749ee3bc-2");
    let warning = notices.iter().find(|it| it.code == "unread-in-reference").unwrap();
    assert_eq!(warning.value.as_deref(), Some(r#""Sumario""#));
    let typed = [
        SEIZURES[0],
        "Rivera|@2026-05-04|UK|marihuana|=12.4|kg|c",
        "Río Branco|@2026-03-18|Brasil|cocaína|=1027.5|gramos|a",
    ];
    let later = references(&sheet(Format::Xlsx, &typed));
    assert!(later.len() == 2 && later.is_subset(&first), "{later:?}");

    // Without its amount in the digest, a further seizure of the same day would replace an earlier
    // one.
    let mut narrow = seizures();
    narrow.fields.get_mut("reference").unwrap().0.digest.retain(|it| it != "Cantidad");
    assert!(
        import_results(SEIZURES.join("\n").as_bytes(), &narrow)
            .unwrap_err()
            .message
            .contains(r#"["Cantidad"]"#)
    );
}

#[test]
fn each_condition_of_a_draft_is_a_rule_of_the_checker() {
    let draft =
        Draft::new(Cursor::new("Fecha,Acta\n2026-03-14,X-77\n"), RESULTS, &Mapping::default())
            .unwrap();
    let checker = Checker::new(Tables::default());
    let schema = Schema::newest(RecordType::ControlResult);
    assert_eq!(named(&draft, State::Conditional).len(), 8);
    for field in draft.fields.iter().filter(|it| it.state == State::Conditional) {
        let (cause, values) = field.condition.as_ref().unwrap();
        for value in values {
            let mut document =
                json!({ "kind": "control", "result": "A2", "selection": { "reason": "random" } });
            if cause.starts_with("irregularities") {
                document["irregularities"] = json!([{ "type": "other" }]);
            }
            *document.pointer_mut(&format!("/{cause}")).unwrap() = json!(value);
            let problems = checker.check(schema, document.to_string().as_bytes(), 0).unwrap_err();
            let is_missing = |pointer: &str| {
                pointer.len() > 1 && format!("/{}", field.name).starts_with(pointer)
            };
            assert!(
                problems.iter().any(|it| is_missing(&it.pointer)),
                "{}: {problems:?}",
                field.name
            );
        }
    }
}

#[test]
fn a_national_list_gets_all_its_questions_at_once() {
    let rows: &[&str] = &[
        "N|Empresa|RUT|Certificado|Desde|Hasta|Actividad|Observaciones",
        "1|Lanas del Sur S.A.|216601000012|OEA-1|04/05/2026|03/05/2031|Exportador|",
        "2|Molino Norte S.A.|216601010018|OEA-2|02/11/2026|01/11/2031|Importador/Exportador|multa cancelada",
        "3|Frutas del Este S.A.|217850030010|OEA-3|02/11/2026|01/11/2031|Exportador|",
        "Nota: el listado no incluye operadores suspendidos.",
    ];
    let file = book(&[("Lista", rows), ("Otra", &["x|y"])]);
    let draft = Draft::new(Cursor::new(&file), Kind::Authorizations, &Mapping::default()).unwrap();
    assert_eq!(
        named(&draft, State::Proposed),
        ["name", "identifier", "number", "valid_from", "valid_until", "scheme"]
    );
    assert_eq!(BTreeSet::from_iter(asked(&draft)), ["days", "harmless", "ignore", "sheet"].into());
    let answers = draft.questions.iter().map(|it| {
        let remedy = &it.remedy;
        (
            remedy.option.to_string(),
            if remedy.is_list() { json!(remedy.values) } else { json!(remedy.values[0]) },
        )
    });
    let mapping = confirmed(
        &draft,
        answers.collect(),
        &json!({ "types": "AEOS", "roles": "exporter", "consent": "no", "publish": "no" }),
    );
    let list = List::read(Cursor::new(&file), &mapping, false).unwrap();
    let row = list.rows[1].parsed_values();
    assert_eq!(
        [&row["identifier"], &row["valid_from"], &row["roles"]],
        ["uy-rut 216601010018", "2026-11-02", "exporter"]
    );
}

#[test]
fn only_a_check_digit_proposes_a_register() {
    let scheme = |rows: &[&str]| {
        proposals(Kind::Authorizations, rows).into_iter().find(|it| it.starts_with("scheme="))
    };
    let split = ["RUT;DV", "76543211;1", "77120455;4", "96812349;1"];
    assert_eq!(scheme(&split).unwrap(), "scheme=cl-rut");
    assert_eq!(scheme(&split[..3]), None, "two numbers may fit by chance");
    assert_eq!(scheme(&["NIT;x", "860002964;a", "890903938;b", "900123456;c"]), None);
}

#[test]
fn values_alone_propose_nothing() {
    let seizures = [
        "Fecha de nacimiento;Nacionalidad;País de embarque;Sustancia;Gramos;Medida;Modelo;Unidad",
        "14/03/1990;Colombia;Ecuador;Cocaína;12,5;gramos;Corsa;Brigada 4",
    ];
    assert_eq!(proposals(RESULTS, &seizures), [""; 0]);
    let list = ["Alta;Baja;Actividad;Expediente", "2020-01-01;2025-01-01;Exportador;E-1"];
    assert_eq!(proposals(Kind::Authorizations, &list), [""; 0]);
}

#[test]
fn the_spellings_of_an_office_get_one_code() {
    let file = "Aduana;x\nBELEM;a\nBelém;b\nSão Luís;c\nSAO LUIS;d\nA1-1;e\nA-11;f";
    let draft = Draft::new(Cursor::new(file), RESULTS, &Mapping::default()).unwrap();
    let codes = draft.fields[0].codes.iter().map(|it| it.1.as_deref().unwrap());
    assert_eq!(Vec::from_iter(codes), ["BELEM", "BELEM", "sao-luis", "sao-luis", "A1-1", "A-11"]);
}

#[test]
fn an_unread_column_has_the_codes_that_its_assignment_would_need() {
    let rows = (0..30).map(|at| {
        let country = ["Brasil", "España", "Brasil", "AR", "Ninguna parte"][at % 5];
        let amount = if at == 9 { "N/D".into() } else { at.to_string() };
        format!("{country};{};{amount};{at};T", ["Paso A", "Paso B"][at % 2])
    });
    let file = format!("a;b;c;d;e\n{}", Vec::from_iter(rows).join("\n"));
    let draft = Draft::new(Cursor::new(file), RESULTS, &Mapping::default()).unwrap();
    assert_eq!(
        json!(Vec::from_iter(draft.columns.iter().map(|it| &it.codes))),
        json!([
            [["Brasil", "BR"], ["España", "ES"], ["AR", "AR"], ["Ninguna parte", null]],
            [["Paso A", null], ["Paso B", null]],
            [["N/D", ""], ["*", "*"]],
            [],
            [["T", null]],
        ])
    );
}

#[test]
fn a_unique_column_is_offered_as_the_reference_before_a_digest_of_the_imported_columns() {
    let file = "Acta;Fecha;Estado\nA-1;14/03/2026;Cerrada\nA-2;15/03/2026;En trámite";
    let draft = Draft::new(Cursor::new(file), RESULTS, &Mapping::default()).unwrap();
    let reference = draft.fields.iter().find(|it| it.name == "reference").unwrap();
    assert_eq!(reference.state, State::Required);
    assert_eq!(
        json!(reference.suggested_sources),
        json!([{ "column": "Acta" }, { "digest": ["Fecha"] }])
    );
}

#[test]
fn bad_cells_do_not_replace_the_references_of_a_file_with_digests() {
    for (heading, cells, is_proposed) in [
        ("Referência", ["TC-1", "TC 2", "TC-3"], true),
        ("Referência", ["TC-1", "", "TC-3"], true),
        ("Referência", ["TC 1", "TC 2", "TC 3"], false),
        ("Acta", ["TC-1", "TC 2", "TC-3"], false),
    ] {
        let rows = cells.map(|it| format!("{it};14/03/2026")).join("\n");
        let draft = draft_of(RESULTS, &format!("{heading};Fecha\n{rows}"));
        let reference = draft.fields.iter().find(|it| it.name == "reference").unwrap();
        let rule = draft.mapping.fields.get("reference").map(|it| &it.0);
        assert_eq!(rule.is_some(), is_proposed, "{cells:?}");
        let first_source = rule.or(reference.suggested_sources.first()).unwrap();
        assert_eq!(first_source.column.as_deref(), Some(heading), "{cells:?}");
    }
}

#[test]
fn a_draft_completes_a_digest_and_asks_for_the_zone_of_an_open_date() {
    let mapping = toml::from_str("fields = { reference.digest = ['Droga'], office = 'Puesto' }");
    let file = "Droga;Puesto;Cuando\ncocaína;Rivera;14/03/2026";
    let draft = Draft::new(Cursor::new(file), RESULTS, &mapping.unwrap()).unwrap();
    assert_eq!(draft.mapping.fields["reference"].0.digest, ["Droga", "Puesto"]);
    assert_eq!(asked(&draft), ["zone"]);
}

#[test]
fn a_new_draft_keeps_the_references_of_a_complete_mapping() {
    let file = SEIZURES.join("\n").replace("Sumario", "Destino");
    let file = file.replace("|a", "|AR").replace("|b", "|AR").replace("|c\n", "|AR\n");
    let first = Draft::new(Cursor::new(&file), RESULTS, &Mapping::default()).unwrap();
    assert!(first.mapping.fields.contains_key("route/destination"));
    let draft = Draft::new(Cursor::new(&file), RESULTS, &seizures()).unwrap();
    assert_eq!(json!(draft.mapping.fields["reference"]), json!(seizures().fields["reference"]));
}

fn draft_of(kind: Kind, file: &str) -> Draft {
    Draft::new(Cursor::new(file), kind, &Mapping::default()).unwrap()
}

#[test]
fn a_draft_asks_for_a_unit_and_never_answers() {
    let mass = "lines/0/net_mass";
    for unit in ["kg", "t", "TM", "tonelada", "1000 t", "lb"] {
        let draft = draft_of(RESULTS, &format!("NCM,Peso neto ({unit})\n100590,24.5\n100590,3"));
        assert_eq!(draft.mapping.fields[mass].0.scale, None, "{unit}");
        let fields = draft.questions.iter().filter_map(|it| it.scaled_field());
        assert_eq!(Vec::from_iter(fields), [mass], "{unit}");
    }
}

#[test]
fn a_draft_asks_only_what_the_dates_leave_open() {
    for heading in ["Fecha", "Cuando"] {
        for (dates, expected) in [
            (["04/05/2026", "06/05/2026"], &["days", "zone"][..]),
            (["04/05/2026", "16/05/2026"], &["zone"]),
            (["2026-05-04T10:00:00-03:00", "2026-05-06T11:00:00Z"], &[]),
        ] {
            let file = format!("Acta;{heading}\nA-1;{}\nA-2;{}", dates[0], dates[1]);
            assert_eq!(asked(&draft_of(RESULTS, &file)), expected, "{file}");
        }
    }
    for date in ["09-Jan-26", "09-Jan-26 10:30"] {
        let short_years = draft_of(RESULTS, &format!("Product;Refused\n61JDA09;{date}"));
        assert_eq!(short_years.questions[0].remedy.values, ["%d-%b-%y"]);
    }
    let list = draft_of(Kind::Authorizations, "Alta;Expediente\n04/05/2026;E-1");
    assert_eq!(asked(&list), ["days"]);
}

#[test]
fn the_reference_may_span_adjacent_rows_but_is_no_firm_and_no_hour() {
    let file = "Acta;Hora;RUT del infractor;Contribuyente;Puesto;Fin;Tax number\n\
                A-1;09:15;111;216601000012;P1;0930;123456\n\
                A-1;10:30;222;216601010018;P2;1045;123457\n\
                A-2;17:45;333;217850030010;P1;1800;123458";
    let draft = draft_of(RESULTS, file);
    let reference = draft.fields.iter().find(|it| it.name == "reference").unwrap();
    let columns = reference.suggested_sources.iter().filter_map(|it| it.column.as_deref());
    assert_eq!(Vec::from_iter(columns), ["Acta"]);
}

#[test]
fn an_amount_is_not_offered_as_the_reference() {
    let draft = draft_of(RESULTS, "Acta;Qty;Worth\n98;7310;0.5\n999;4;1820.25\n1000;812;31.5");
    let reference = draft.fields.iter().find(|it| it.name == "reference").unwrap();
    let columns = reference.suggested_sources.iter().filter_map(|it| it.column.as_deref());
    assert_eq!(Vec::from_iter(columns), ["Acta"]);
}

#[test]
fn an_unread_column_shows_a_placeholder_that_follows_many_values() {
    let rows = String::from_iter((0..1_500).map(|at| format!("{at};x\n")));
    let draft = draft_of(RESULTS, &format!("Qty;b\n{rows}-;x"));
    assert_eq!(json!(draft.columns[0].codes), json!([["-", ""], ["*", "*"]]));
}

#[test]
fn a_column_named_type_is_proposed_as_the_drug_only_if_it_names_drugs() {
    let proposes_drug = |values: &str| {
        let draft = draft_of(RESULTS, &format!("Notice;Type\n{values}"));
        draft.fields.iter().any(|it| it.name.ends_with("drug/type") && it.column.is_some())
    };
    assert!(proposes_drug("A-1;Cocaine\nA-2;Heroin"));
    assert!(!proposes_drug("A-1;food\nA-2;feed"));
}

#[test]
fn an_export_as_json_lines_yields_only_the_members_standing_documents() {
    let document = json!({ "reference": "R-1", "controls": [], "lines": [{ "net_mass": "1.50" }] });
    let line = |member: &str, more: Value| {
        let mut line =
            json!({ "member": member, "transaction": "00", "public": {}, "record": document });
        line.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        line.to_string() + "\n"
    };
    let lines = [
        line("uy-dna", json!({})),
        line("br-rfb", json!({})),
        line("uy-dna", json!({ "withdrawn": "mistake" })),
        line("uy-dna", json!({ "record": null })),
    ];
    let mut read = Vec::new();
    records::read::<Error>(
        Cursor::new(lines.concat()),
        RecordType::ControlResult,
        &Mapping::default(),
        |record| {
            read.push(
                record
                    .and_then(|it| it.require_owner("uy-dna"))
                    .map_or_else(|it| json!(it.errors[0].code), |it| it.document),
            );
            Ok(())
        },
    )
    .unwrap();
    assert_eq!(
        read,
        [document, "other-member".into(), "record-withdrawn".into(), "no-document".into()]
    );
}

#[test]
fn a_draft_announces_the_values_that_an_import_would_refuse() {
    let rows = [
        "Month,Tariff,Pounds,Balance,Count",
        "1989-12-01,0901.11.00,0.3306933934,-2.5,1",
        "1990-01-01,9801.00.10,2.5,3,2",
        "1990-02-01,0901.21.00,n/a,4,3",
        "March or April,0901.21.00,1,1,4",
    ];
    let draft = Draft::new(Cursor::new(rows.join("\n")), RESULTS, &Mapping::default()).unwrap();
    assert_eq!(
        Vec::from_iter(draft.columns.iter().map(|it| it.refusals.join("; "))),
        [
            r#""1989-12-01" is before 1990-01; "March or April" is not a date"#,
            r#""9801.00.10" is not in the Harmonized System"#,
            r#""0.3306933934" has more than 9 decimals, so it may need round = 9"#,
            r#""-2.5" is negative"#,
            "",
        ]
    );
}

/// Imports the amounts of a table of countries and years, and returns them with the refused lines.
fn import_by_country(rows: &[String], fields: Value) -> (usize, Vec<u64>) {
    let mut mapping = json!({"stated_units": true, "zone": "UTC", "fields": {
        "kind": {"value": "control"}, "controlled": {"value": "2020-12-31"},
        "direction": {"value": "import"}, "transport_mode": {"value": "1"},
        "selection/reason": {"value": "officer"}, "controls/0": {"value": "40"},
        "result": {"value": "A1"}, "author/method": {"value": "goods"},
        "hs_edition": {"value": "2022"}, "lines/0/hs": {"value": "070999"},
    }});
    mapping["fields"].as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let mapping = serde_json::from_value(mapping).unwrap();
    let (documents, errors, _) = import_results(rows.join("\n").as_bytes(), &mapping).unwrap();
    (documents.len(), errors.iter().map(|it| it.line).collect())
}

#[test]
fn a_number_in_the_data_never_makes_its_row_the_headings() {
    let mut rows = vec!["Country,2018,2019,2020".to_owned()];
    rows.extend((10..30).map(|it| format!("C{it},50,60,{it}")));
    rows.extend(["X,1,1,4", "Y,2020,2020,2020", "Z,5,6,7"].map(String::from));
    for amount in ["#4", "2020"] {
        let fields = json!({"reference": "#1", "lines/0/net_mass": {"column": amount, "scale": 0}});
        assert_eq!(import_by_country(&rows, fields), (23, vec![]), "{amount}");
    }
}

#[test]
fn totals_and_notes_get_no_derived_reference() {
    let rows =
        ["Goods,2019,2020", "Bulbs,,", "Onions,4,5", "TOTAL (with islands),4,5", "Total EU,4,5"]
            .map(String::from);
    let fields = json!({
        "reference": {"digest": ["#1", "#3"]}, "lines/0/description": "Goods",
        "lines/0/net_mass": {"column": "2020", "scale": 0},
    });
    let mapping = serde_json::from_value(json!({"fields": fields})).unwrap();
    let draft = Draft::new(Cursor::new(rows.join("\n")), RESULTS, &mapping).unwrap();
    let lines = Vec::from_iter(draft.stray_rows.iter().map(|it| it.rsplit(": ").next().unwrap()));
    assert_eq!(lines, ["4, 5", "2"]);
    assert_eq!(json!(draft.mapping.fields["reference"]), fields["reference"], "by position");
    assert_eq!(import_by_country(&rows, fields), (2, vec![2, 4]));
}

#[test]
fn a_draft_names_a_subtotal_that_has_no_such_label() {
    let rows = "Goods,2019,2020\nOnions,4,5\nLeeks,4,1.5\nGarlic,1,2\nBulbs,9,8.5\nPeas,9,8.5";
    let draft = Draft::new(Cursor::new(rows), RESULTS, &Mapping::default()).unwrap();
    assert_eq!(draft.stray_rows, ["these lines may be totals; remove each total from the file: 5"]);
}
