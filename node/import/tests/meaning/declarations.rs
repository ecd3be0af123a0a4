//! An analyst's plain sheet of declarations.

use std::io::Cursor;

use precinto_import::{
    Error, RowError, declarations,
    records::{RefusedRecord, Summary},
};
use serde_json::{Value, json};

use crate::{assert_refused, sheets::workbook};

const DEFAULTS: &str = "direction=import transport_mode=sea hs_edition=2022";

/// The valid declarations, the errors of the others, and the summary.
type Sheet = (Vec<Value>, Vec<RowError>, Summary);

fn try_read(file: &[u8], mapping: &str, defaults: &str) -> Result<Sheet, Error> {
    let mapping = toml::from_str(&format!("zone = '-03:00'\n{mapping}")).unwrap();
    let defaults = defaults.split(' ').filter_map(|it| it.split_once('='));
    let defaults = defaults.map(|(key, value)| (key.into(), value.into())).collect();
    let (all, summary) = declarations::read(Cursor::new(file), &mapping, &defaults)?;
    let mut good = Vec::new();
    let mut errors = Vec::new();
    for declaration in all {
        match declaration {
            Ok(it) => good.push(serde_json::from_str(&it.text).unwrap()),
            Err(refused) => errors.extend(refused.errors),
        }
    }
    Ok((good, errors, summary))
}

pub(crate) fn read(text: impl AsRef<[u8]>, defaults: &str) -> Sheet {
    try_read(text.as_ref(), "", &format!("{DEFAULTS} {defaults}")).unwrap()
}

/// Returns one field of each declaration.
fn values(all: &[Value], pointer: &str) -> Value {
    all.iter().map(|it| it.pointer(pointer).cloned().unwrap_or_default()).collect()
}

fn notices(summary: &Summary) -> Vec<&str> {
    summary.notices.iter().map(|it| it.code).collect()
}

#[test]
fn a_plain_sheet_needs_no_mapping() {
    let text = ";DUA;Fecha;Transporte;Importador;RUT importador;Procedencia;NCM;Origen;Peso neto (kg);Valor en USD;Canal\n\
        0;D1;14/03/2026;Aéreo;Acme;21 403302 0011;ec;0803.90.00;EC;1.250,5;24.000;rojo\n\
        1;D1;14/03/2026;Aéreo;Acme;21 403302 0011;ec;8517130000;CN;;;rojo\n\
        2;D2;04/05/2026;Marítimo;;;;1006;;;;verde\n";
    let (good, errors, summary) = read(text, "operator_scheme=uy-rut");
    assert_eq!(errors, []);
    let first = json!({
        "reference": "D1", "accepted": "2026-03-14T00:00:00-03:00", "direction": "import", "transport_mode": "4",
        "hs_edition": "2022", "route": { "departure": "EC" },
        "operators": [{ "role": "importer", "scheme": "uy-rut", "value": "21 403302 0011" }],
        "lines": [
            { "line": 1, "hs": "080390", "origin": "EC", "net_mass": "1250.5", "value": { "amount": "24000", "currency": "USD" } },
            { "line": 2, "hs": "851713", "origin": "CN" },
        ],
    });
    let second = json!({
        "reference": "D2", "accepted": "2026-05-04T00:00:00-03:00", "direction": "import", "transport_mode": "1",
        "hs_edition": "2022", "lines": [{ "line": 1, "hs": "1006" }],
    });
    assert_eq!(good, [first, second]);
    assert_eq!(summary.unread, ["#1", "Importador", "Canal"]);
    assert!(notices(&summary).contains(&"unused-default"), "the sheet has the mode of transport");
}

#[test]
fn a_currency_comes_from_the_heading_then_a_column_then_the_default() {
    for (headings, cells, expected, notice) in [
        ("Value,Taxes", "9,1", ["USD", "USD"], None),
        ("Value,Taxes (UYU)", "9,1", ["USD", "UYU"], None),
        ("Value,Currency,Taxes", "9,eur,1", ["EUR", "EUR"], Some("shared-currency")),
        ("CIF BRL,Currency,Taxes", "9,eur,1", ["BRL", "EUR"], Some("shared-currency")),
        (
            "Value,Currency,Taxes,Tax currency",
            "9,eur,1,uyu",
            ["EUR", "UYU"],
            Some("unused-default"),
        ),
    ] {
        let text = format!("Reference,Date,HS,{headings}\nA,2026-03-14,100630,{cells}\n");
        let (good, _, summary) = read(text, "currency=usd");
        let line = &good[0]["lines"][0];
        assert_eq!(
            [&line["value"]["currency"], &line["taxes"]["currency"]],
            expected,
            "{headings}"
        );
        let about_currency = notices(&summary).into_iter().find(|it| *it != "unstated-units");
        assert_eq!(about_currency, notice, "{headings}");
    }
}

#[test]
fn a_bad_line_refuses_its_declaration_and_no_other() {
    let text = "Reference,Date,Importer,HS code,Origin,Net weight\n\
        A,2026-03-14,,100630,UY,5\nA,2026-03-14,,100630,UY,five\n\
        B,2026-03-14,,100630,UY,5\nB,2026-03-14,,,UY,6\n\
        C,2026-03-14,,100630,UY,5\n\
        D,2026-03-14,,100630,UY,5\nD,2026-03-14,,8039000,EC,5\n\
        E,2026-03-14,UY1,100630,UY,5\nE,2026-03-14,UY2,640399,UY,5\n\
        F,2026-03-14,,100630,UY,5\nG,2026-03-14,,100630,China,5\nF,2026-03-14,,640399,UY,5\n";
    let (good, errors, _) = read(text, "importer/scheme=tin");
    assert_eq!(values(&good, "/reference"), json!(["C"]));
    let places: Vec<_> = errors.iter().map(|it| (it.line, it.field.as_str())).collect();
    let expected = [
        (3, "Net weight"),
        (5, "HS code"),
        (8, "HS code"),
        (10, "Importer"),
        (11, ""),
        (12, "Origin"),
        (13, "Reference"),
    ];
    assert_eq!(places, expected, "{errors:?}");
}

#[test]
fn a_row_without_a_reference_refuses_the_declarations_that_it_may_belong_to() {
    for (row, scored) in [
        (",,,930200", json!(["B"])),
        ("2026-03-14,,,930200", json!(["B"])),
        ("2026-03-15,N/A,,930200", json!(["A"])),
        ("2026-03-14,,1,930200", json!(["A", "B"])),
        ("2026-03-20,,,930200", json!(["A", "B"])),
        ("14 March, 2026,A,,930200", json!(["B"])),
    ] {
        let text =
            format!("Date,Reference,Line,HS\n2026-03-14,A,,100630\n{row}\n2026-03-15,B,,100630\n");
        let (good, errors, _) = read(text, "");
        assert_eq!(values(&good, "/reference"), scored, "{row}: {errors:?}");
        assert!(!errors.is_empty() && errors.iter().all(|it| it.line == 3), "{row}: {errors:?}");
    }
}

#[test]
fn a_workbook_has_merged_references_and_codes_as_numbers() {
    let text = "Reference,Date,HS,Value\nA,2026-03-14,85171300@0,5@0\n,,803.9@8,6@0\nB,2026-03-14,8039000@0,7@0";
    let file = workbook(text, &["A2:A3", "B2:B3"]);
    let (good, errors, _) = read(&file, "currency=USD");
    assert_eq!(values(good[0]["lines"].as_array().unwrap(), "/hs"), json!(["851713", "080390"]));
    assert_refused(&errors, &[4], "may have lost a leading zero");

    let file = workbook("Reference,Date,Position\nB,2026-03-14,8039000@0", &[]);
    let (good, ..) =
        try_read(&file, "fields.hs = { column = 'Position', pad = 8 }", DEFAULTS).unwrap();
    assert_eq!(values(&good, "/lines/0/hs"), json!(["080390"]));
}

#[test]
fn a_problem_of_all_rows_is_reported_once() {
    let text = b"Reference,Date,HS,Importer,Value\nA,2026-03-14,100630,UY1,5\n";
    let all = format!("{DEFAULTS} currency=USD operator_scheme=tin");
    for (defaults, message) in [
        (
            "direction=import".into(),
            "hs_edition, importer/scheme, lines/0/value/currency, transport_mode",
        ),
        (format!("{all} hs_edition=2021"), "the default for hs_edition is invalid"),
        (format!("{all} currency=dollar"), "the default for currency is invalid"),
        (format!("{all} operator_scheme=rut"), "the default for operator_scheme is invalid"),
        (format!("{all} shipper/scheme=tin"), "names no field"),
    ] {
        let error = try_read(text, "", &defaults).unwrap_err();
        assert!(error.message.contains(message), "{error}");
    }
    let error = try_read(b"Reference,Date,HS,Value,CIF\nA,,,,\n", "", &all).unwrap_err();
    assert!(error.message.contains("both \"Value\" and \"CIF\""), "{error}");
}

#[test]
fn an_operation_is_the_direction_and_a_negative_amount_is_named() {
    let text = "Referência;Data;Operação;NCM;Valor\nA;2026-03-14;Exportação;100630;5,50\nB;2026-03-14;Importação;100630;-5,50\n";
    let (good, errors, _) = read(text, "currency=BRL");
    assert_eq!(values(&good, "/direction"), json!(["export"]));
    assert_refused(&errors, &[3], "is negative");
}

/// Returns each declaration's document, or else its readable part.
fn screened(text: &str) -> Vec<Value> {
    let defaults = format!("{DEFAULTS} operator_scheme=duns");
    let defaults = defaults.split(' ').filter_map(|it| it.split_once('='));
    let defaults = defaults.map(|(key, value)| (key.into(), value.into())).collect();
    let mapping = toml::from_str("zone = 'UTC'").unwrap();
    let (all, _) = declarations::read(Cursor::new(text), &mapping, &defaults).unwrap();
    let document = |outcome: Result<declarations::Declaration, RefusedRecord>| match outcome {
        Ok(it) => serde_json::from_str(&it.text).unwrap(),
        Err(refused) => refused.readable.unwrap_or_default(),
    };
    all.into_iter().map(document).collect()
}

#[test]
fn containers_and_values_that_no_model_reads_never_prevent_a_score() {
    let all = screened(
        "Reference,Date,Container No,HS code,Gross weight\n\
         A,2026-03-14,CSQU3054384,100630,heavy\n\
         A,2026-03-14,MSKU9070323,080390,10\n",
    );
    let container = |number| json!({ "scheme": "container", "value": number });
    assert_eq!(all[0]["identifiers"], json!([container("CSQU3054384"), container("MSKU9070323")]));
    assert_eq!(all[0]["lines"][0]["gross_mass"], "heavy");
    assert!(precinto_records::Declaration::read(all[0].to_string().as_bytes()).is_scorable());
}

#[test]
fn a_refused_declaration_keeps_the_firms_and_containers_of_all_its_rows() {
    let all = screened(
        "Reference,Date,Exporter,Container,HS code,Net weight\n\
         A,2026-03-14,100000001,,100630,1\n\
         A,2026-03-14,100000002,CSQU3054383,100630,2\n\
         B,2026-03-14,100000003,,100630,x\n\
         C,2026-03-14,100000004,,100630,1,000\n\
         D,2026-03-14,100000005,,100630,N/A\n",
    );
    let exporter = |value| json!({ "role": "exporter", "scheme": "duns", "value": value });
    let operators = json!([
        [exporter("100000001"), exporter("100000002")],
        [exporter("100000003")],
        [exporter("100000004")],
        [exporter("100000005")],
    ]);
    assert_eq!(values(&all, "/operators"), operators);
    assert_eq!(values(&all, "/reference"), json!(["A", "B", "C", "D"]));
    assert_eq!(values(&all, "/lines"), json!([[], [], [], []]));
    // The cells of C may have shifted, so the node must find no firm eligible.
    let has_time = all.iter().map(|it| it.get("accepted").is_some());
    assert_eq!(Vec::from_iter(has_time), [true, true, false, true]);
    assert_eq!(all[0]["identifiers"][0]["value"], "CSQU3054383");
}

#[test]
fn a_refused_declaration_keeps_the_plates_of_all_its_rows_and_causes_no_notice() {
    let text = "Reference,Date,Exporter,Plate,HS code\n\
        A,2026-03-14,100000001,SBA1234,100630\n\
        A,2026-03-14,100000002,STP4321,100630\n";
    let plates = json!([{ "plate": "SBA1234" }, { "plate": "STP4321" }]);
    assert_eq!(screened(text)[0]["vehicles"], plates);
    let (_, errors, summary) = read(text, "operator_scheme=duns");
    assert_refused(&errors, &[3], "differs from");
    assert_eq!(summary.notices, []);
}

#[test]
fn a_warning_has_its_row_and_column() {
    let text = "Reference,Date,Direction,Transport,HS edition,Container,IMO,HS\n\
        A,2026-03-14,import,1,2022,CSQU3054383,9074720,100630\n\
        A,2026-03-14,import,1,2022,CSQU3054384,,080390\n";
    let mapping = toml::from_str("zone = 'UTC'").unwrap();
    let (all, _) = declarations::read(Cursor::new(text), &mapping, &[].into()).unwrap();
    let expected = [("/identifiers/1/value", 3, "Container"), ("/vessels/0/imo", 2, "IMO")];
    let expected =
        expected.map(|(pointer, line, column)| (pointer.into(), line.into(), column.into()));
    assert_eq!(all[0].as_ref().unwrap().invalid_cells, expected);
}
