//! Tests of a workbook's appearance: display formats, hidden and struck rows, merged cells and
//! notes.

use std::io::{Cursor, Write};

use serde_json::json;
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{Results, assert_refused, first_line, list, list_of, results_of};

const STYLES: &str = r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="&quot;OEA-&quot;0000"/>
<numFmt numFmtId="165" formatCode="0000000000"/><numFmt numFmtId="166" formatCode="0.0&quot; t&quot;"/>
<numFmt numFmtId="167" formatCode="0&quot; kg&quot;"/><numFmt numFmtId="168" formatCode="[$CHF] 0"/>
<numFmt numFmtId="169" formatCode="0000.00"/></numFmts><fonts><font></font><font><strike/></font></fonts>
<cellXfs><xf numFmtId="0" fontId="0"/><xf numFmtId="9" fontId="0"/><xf numFmtId="164" fontId="0"/>
<xf numFmtId="165" fontId="0"/><xf numFmtId="0" fontId="1"/>
<xf numFmtId="166" fontId="0"/><xf numFmtId="167" fontId="0"/><xf numFmtId="168" fontId="0"/><xf numFmtId="169" fontId="0"/></cellXfs></styleSheet>"#;

/// Returns a workbook. A row that starts with `!` is hidden, and `77@2` is a number with the third
/// of [`STYLES`].
pub(crate) fn workbook(text: &str, merged: &[&str]) -> Vec<u8> {
    with_sheet("A", text, merged)
}

fn with_sheet(title: &str, text: &str, merged: &[&str]) -> Vec<u8> {
    let mut rows = String::new();
    for (line, row) in (1..).zip(text.lines()) {
        rows += &format!(r#"<row r="{line}" hidden="{}">"#, u8::from(row.starts_with('!')));
        for (column, cell) in ('A'..).zip(row.trim_start_matches('!').split(',')) {
            rows += &match cell.split_once('@') {
                Some((number, style)) => {
                    format!(r#"<c r="{column}{line}" s="{style}"><v>{number}</v></c>"#)
                }
                None if cell.is_empty() => continue,
                None => {
                    format!(r#"<c r="{column}{line}" t="inlineStr"><is><t>{cell}</t></is></c>"#)
                }
            };
        }
        rows += "</row>";
    }
    let merged: String = merged.iter().map(|it| format!(r#"<mergeCell ref="{it}"/>"#)).collect();
    let sheet = format!(
        "<worksheet><sheetData>{rows}</sheetData><mergeCells>{merged}</mergeCells></worksheet>"
    );
    let relation = |kind: &str, target: &str| {
        let kind =
            format!("http://schemas.openxmlformats.org/officeDocument/2006/relationships/{kind}");
        format!(
            r#"<Relationships><Relationship Id="r1" Type="{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in [
        ("_rels/.rels", &*relation("officeDocument", "xl/workbook.xml")),
        (
            "xl/workbook.xml",
            &format!(
                r#"<workbook><sheets><sheet name="{title}" sheetId="1" r:id="r1"/></sheets></workbook>"#
            ),
        ),
        ("xl/_rels/workbook.xml.rels", &relation("worksheet", "worksheets/sheet1.xml")),
        ("xl/styles.xml", STYLES),
        ("xl/worksheets/sheet1.xml", &sheet),
    ] {
        zip.start_file(name, SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn results(text: &str, merged: &[&str]) -> Results {
    results_of(&workbook(text, merged), first_line(text), "")
}

#[test]
fn a_percentage_has_the_scale_of_its_field() {
    let read = results(
        "reference,irregularities/drug/purity,selection/score\nA,0.85@1,0.85@1\nB,85 %,0.85",
        &[],
    );
    assert_eq!(read.values("/irregularities/0/drug/purity"), ["85", "85"]);
    assert_eq!(read.values("/selection/score"), ["0.85", "0.85"]);
    assert_refused(
        &results("reference,lines/net_mass\nA,0.85@1", &[]).errors,
        &[2],
        "stored as 0.85",
    );
}

#[test]
fn a_code_is_read_as_it_is_shown() {
    let read = results("reference,office\n77@2,1", &[]);
    assert_eq!(
        (read.values("/reference"), read.notices[0].code),
        (vec!["OEA-0077"], "shown-references")
    );
    let file = workbook("number,INN\n77@2,274000111@3", &[]);
    for number in ["", "number = { column = 'number', pad = 4, prefix = 'OEA-' }"] {
        let mapping =
            format!("[fields]\nidentifier = {{ column = 'INN', prefix = 'RU' }}\n{number}");
        let row = list_of(&file, "number", &mapping).unwrap().rows.remove(0);
        assert_eq!((&*row.number, &*row.identifier.unwrap().1), ("OEA-0077", "RU0274000111"));
    }
}

#[test]
fn hidden_and_struck_rows_need_a_decision() {
    let file = workbook("number,consent\nA,yes\n!B,yes\n3@4,yes", &[]);
    let read = |options| list_of(&file, "number,consent", options).unwrap();
    assert_refused(&read("hidden_rows = 'read'").errors, &[4], "struck through");
    assert_refused(&read("struck_rows = 'read'").errors, &[3], "hidden");
    let skipped = read("hidden_rows = 'skip'\nstruck_rows = 'skip'");
    assert_eq!((skipped.rows.len(), skipped.invalid_row_count()), (1, 0));
    assert!(skipped.notices[0].detail.ends_with(": 3, 4"));
    let hidden = results("reference,lines/hs\nA,080390\n!A,100630", &[]);
    assert_eq!((hidden.documents.len(), hidden.errors.len()), (0, 1));
}

#[test]
fn a_merged_amount_counts_once() {
    let headings = "reference,lines/hs,irregularities/quantity/amount";
    let one_finding = results(&format!("{headings}\nA,080390,1000\n,100630,"), &["A2:A3", "C2:C3"]);
    assert_eq!(one_finding.values("/lines/1/hs"), ["100630"]);
    assert_eq!(one_finding.documents[0]["irregularities"].as_array().unwrap().len(), 1);
    let one_line = results(&format!("{headings}\nA,080390,1000\n,,500"), &["A2:A3", "B2:B3"]);
    assert_eq!(one_line.documents[0]["lines"], json!([{ "line": 1, "hs": "080390" }]));
    assert_eq!(one_line.documents[0]["irregularities"][1]["line"], 1);
    let total = results("reference,lines/hs,lines/net_mass\nA,080390,900\nA,100630,", &["C2:C3"]);
    assert_refused(&total.errors, &[3], "one merged amount");
    let two_records =
        results("reference,lines/hs,lines/net_mass\nA,080390,900\nB,080390,", &["C2:C3"]);
    assert_refused(&two_records.errors, &[3], "one merged amount");
}

#[test]
fn an_amount_that_is_shown_in_another_unit_is_refused() {
    for text in [
        "reference,lines/net_mass\nA,2.5@5\nB,25@6",
        "reference,irregularities/quantity/amount,irregularities/quantity/unit\nA,25@6,GRM\nB,25@6,kgm",
        "reference,lines/value/amount,lines/value/currency\nA,100@7,EUR\nB,100@7,CHF",
    ] {
        assert_refused(&results(text, &[]).errors, &[2], "is shown in");
    }
    let unknown = results("reference,lines/net_mass\nA,2.5@7", &[]);
    assert_refused(&unknown.errors, &[2], "may be a unit");
}

#[test]
fn the_format_that_a_hint_advises_restores_a_code() {
    assert!(results("reference,lines/hs\nA,803.9@0", &[]).errors[0].hint.contains("0000.00"));
    let formatted = results("reference,lines/hs\nA,803.9@8\nB,1006.21@8", &[]);
    assert_eq!(formatted.values("/lines/0/hs"), ["080390", "100621"]);
}

#[test]
fn a_note_is_reported_unless_it_states_a_status() {
    let read =
        |note: &str| list(&format!("number,consent,publish,types\nA,yes,yes,AEOS\n\n{note}"), "");
    let source = read("Fuente: registro de operadores").unwrap();
    assert_eq!((source.invalid_row_count(), source.notices[0].code), (0, "notes"));
    assert_eq!(read("Nota: A suspendido desde junio").unwrap_err().line, Some(4));
}

#[test]
fn a_sheet_that_is_named_after_a_status_needs_a_status_column() {
    let read = |title, options| {
        list_of(&with_sheet(title, "number,consent\nA,yes", &[]), "number,consent", options)
    };
    for title in ["Suspendidos", "Bajas 2026"] {
        assert!(read(title, "").unwrap_err().message.contains(title));
        assert_eq!(read(title, "fields.status = { value = 'valid' }").unwrap().rows.len(), 1);
    }
    assert_eq!(read("Baja California", "").unwrap().rows.len(), 1);
}
