use precinto_tabular::{Cell, Format, MAX_ROW_BYTES, Options};

use crate::{
    read, read_with, refusal,
    writing::{RELATIONSHIPS, zip},
};

/// Builds a workbook from each sheet's attributes and rows. Style 1 is a date, and style 2 is a
/// duration. Shared text 1 has 32 KiB.
pub(crate) fn xlsx(is_1904: bool, sheets: &[(&str, &str)]) -> Vec<u8> {
    let mut listed = String::new();
    let mut links = String::new();
    let mut parts = Vec::new();
    for (at, (attributes, rows)) in sheets.iter().enumerate() {
        listed += &format!(r#"<sheet {attributes} r:id="r{at}"/>"#);
        links += &format!(
            r#"<Relationship Id="r{at}" Type="{RELATIONSHIPS}/worksheet" Target="worksheets/{at}.xml"/>"#
        );
        parts.push((
            format!("xl/worksheets/{at}.xml"),
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        ));
    }
    let root = format!(
        r#"<Relationships><Relationship Type="{RELATIONSHIPS}/officeDocument" Target="xl/workbook.xml"/></Relationships>"#
    );
    let book = format!(
        r#"<workbook xmlns:r="{RELATIONSHIPS}"><workbookPr date1904="{is_1904}"/><sheets>{listed}</sheets></workbook>"#
    );
    let links = format!("<Relationships>{links}</Relationships>");
    let styles = r#"<styleSheet><cellXfs><xf/><xf numFmtId="22"/><xf numFmtId="46"/></cellXfs></styleSheet>"#;
    let shared = format!("<sst><si><t>Peña</t></si><si><t>{}</t></si></sst>", "x".repeat(1 << 15));
    let mut all = vec![
        ("_rels/.rels", root.as_str()),
        ("xl/workbook.xml", &book),
        ("xl/_rels/workbook.xml.rels", &links),
        ("xl/styles.xml", styles),
        ("xl/sharedStrings.xml", &shared),
    ];
    all.extend(parts.iter().map(|it| (it.0.as_str(), it.1.as_str())));
    zip(&all)
}

pub(crate) fn row(number: u32, texts: &[&str]) -> String {
    let cells = texts.iter().map(|it| format!(r#"<c t="inlineStr"><is><t>{it}</t></is></c>"#));
    format!(r#"<row r="{number}">{}</row>"#, cells.collect::<String>())
}

/// Builds a workbook from each row's repeats and cells.
fn ods(rows: &[(u32, &str)]) -> Vec<u8> {
    let rows = rows.iter().map(|(repeats, cells)| {
        format!(
            r#"<table:table-row table:number-rows-repeated="{repeats}">{cells}</table:table-row>"#
        )
    });
    let content = format!(
        r#"<x><table:table table:name="Hoja">{}</table:table></x>"#,
        rows.collect::<String>()
    );
    let media_type = "application/vnd.oasis.opendocument.spreadsheet";
    zip(&[("mimetype", media_type), ("META-INF/manifest.xml", "<x/>"), ("content.xml", &content)])
}

fn ods_text(text: &str, repeats: u32) -> String {
    let attributes =
        format!(r#"office:value-type="string" table:number-columns-repeated="{repeats}""#);
    format!("<table:table-cell {attributes}><text:p>{text}</text:p></table:table-cell>")
}

fn value(is_1904: bool, cell: &str) -> Cell {
    let rows = format!(r#"{}<row r="2">{cell}<c><v>1</v></c></row>"#, row(1, &["code", "name"]));
    read(xlsx(is_1904, &[(r#"name="A""#, &rows)])).rows.remove(0).cells.remove(0)
}

#[test]
fn typed_values_are_read_as_the_spreadsheet_shows_them() {
    for (cell, expected) in [
        (r#"<c t="s"><v>0</v></c>"#, Cell::Text("Peña".into())),
        ("<c><v>217770060010</v></c>", Cell::Number("217770060010".into())),
        ("<c><v>999999999999999</v></c>", Cell::Number("999999999999999".into())),
        ("<c><v>0.30000000000000004</v></c>", Cell::Number("0.3".into())),
        ("<c><v>-1.5E-7</v></c>", Cell::Number("-0.00000015".into())),
        ("<c><v>0</v></c>", Cell::Number("0".into())),
        (r#"<c t="b"><v>1</v></c>"#, Cell::Bool(true)),
        (r#"<c s="1"><v>46095</v></c>"#, Cell::Time("2026-03-14".into())),
        (r#"<c s="1"><v>46095.395833333328</v></c>"#, Cell::Time("2026-03-14T09:30:00".into())),
        (r#"<c s="1"><v>0.5</v></c>"#, Cell::Text("12:00:00".into())),
        (r#"<c s="2"><v>1.5</v></c>"#, Cell::Text("36:00:00".into())),
        (r#"<c t="e"><v>#REF!</v></c>"#, Cell::Error("#REF!".into())),
        ("<c><f>1+1</f><v>2</v></c>", Cell::Number("2".into())),
        (r#"<c t="str"><f>""</f><v></v></c>"#, Cell::Empty),
    ] {
        assert_eq!(value(false, cell), expected, "{cell}");
    }
    assert_eq!(value(true, r#"<c s="1"><v>44633</v></c>"#), Cell::Time("2026-03-14".into()));
    for (cell, cause) in [
        ("<c><v>1234567890123450</v></c>", "lost its digits"),
        (r#"<c s="1"><v>-3</v></c>"#, "not a valid date"),
        ("<c><f>1+1</f><v/></c>", "formula without a result"),
    ] {
        assert!(matches!(value(false, cell), Cell::Error(text) if text.contains(cause)), "{cell}");
    }
}

#[test]
fn a_value_in_a_cdata_section_is_read_whole() {
    for (cell, expected) in [
        ("<c><v><![CDATA[640]]></v></c>", Cell::Number("640".into())),
        ("<c><v>6<![CDATA[40]]></v></c>", Cell::Number("640".into())),
        (r#"<c t="s"><v><![CDATA[0]]></v></c>"#, Cell::Text("Peña".into())),
        (r#"<c t="str"><v><![CDATA[A & B]]></v></c>"#, Cell::Text("A & B".into())),
        (r#"<c t="inlineStr"><is><t>A <![CDATA[& B]]></t></is></c>"#, Cell::Text("A & B".into())),
        ("<c><f><![CDATA[1+1]]></f><v><![CDATA[2]]></v></c>", Cell::Number("2".into())),
    ] {
        assert_eq!(value(false, cell), expected, "{cell}");
    }
}

#[test]
fn an_ods_cell_is_refused_if_its_value_is_in_a_cdata_section() {
    let headings = ["code", "name"].map(|it| ods_text(it, 1)).concat();
    let book = |cell: &str| ods(&[(1, &headings), (1, &(ods_text("A", 1) + cell))]);
    let error = refusal(book(&ods_text("B <![CDATA[& C]]>", 1)));
    assert!(error.message.contains("row 2 has text in a CDATA section"), "{error}");

    // Neither a comment nor the displayed form of a number is the cell's value.
    let number =
        r#"<table:table-cell office:value="7"><text:p><![CDATA[7]]></text:p></table:table-cell>"#;
    let commented = r#"<table:table-cell office:value-type="string"><office:annotation><text:p><![CDATA[x]]></text:p></office:annotation><text:p>7</text:p></table:table-cell>"#;
    for cell in [number, commented] {
        assert_eq!(read(book(cell)).shown(), ["2: A|7"], "{cell}");
    }
}

#[test]
fn a_workbook_opens_although_its_zip_timestamps_disagree() {
    /// Position of the modification time in a ZIP archive's local header.
    const TIME: usize = 10;
    let rows = row(1, &["code", "name"]) + &row(2, &["A", "B"]);
    let [headings, cells] =
        [["code", "name"], ["A", "B"]].map(|row| row.map(|it| ods_text(it, 1)).concat());
    for mut book in [xlsx(false, &[(r#"name="A""#, &rows)]), ods(&[(1, &headings), (1, &cells)])] {
        let headers = book.windows(4).enumerate().filter(|(_, it)| it == b"PK\x03\x04");
        let headers = Vec::from_iter(headers.map(|(at, _)| at));
        assert!(headers.len() > 1);
        for header in headers {
            book[header + TIME] ^= 1;
        }
        assert_eq!(read(book).shown(), ["2: A|B"]);
    }
}

#[test]
fn the_sheet_with_the_table_is_chosen() {
    let list =
        [row(2, &["Title"]), row(4, &["Code", "Name"]), row(5, &["A"]), row(9, &["B", "y", "z"])]
            .concat();
    let notes = row(1, &["Notes", "code"]);
    let book = xlsx(
        false,
        &[
            (r#"name="Notes""#, &notes),
            (r#"name="Old" state="hidden""#, &list),
            (r#"name="New""#, &list),
        ],
    );
    let table = read(book);
    assert_eq!(
        (table.head.format, table.head.sheet.as_deref(), table.head.line),
        (Format::Xlsx, Some("New"), 4)
    );
    assert_eq!(table.shown(), ["5: A||", "9: B|y|z"]);

    let twins = xlsx(false, &[(r#"name="Año 1""#, &list), (r#"name="Año 2""#, &list)]);
    let error = refusal(&twins);
    assert!(
        error.message.ends_with(r#""Año 1", "Año 2""#)
            && error.remedy.as_ref().is_some_and(|it| it.values == ["Año 1", "Año 2"]),
        "{error}"
    );
    let named =
        |name: &str| read_with(&twins, &Options { sheet: Some(name.into()), ..Options::default() });
    assert_eq!(named("ano 2").unwrap().head.sheet.as_deref(), Some("Año 2"));
    assert_eq!(named("3").unwrap_err().code, "which-sheet");
}

#[test]
fn ods_repeats_keep_the_row_numbers() {
    let empty = r#"<table:table-cell table:number-columns-repeated="16000"/>"#;
    let headings = ["code", "name", "mass"].map(|it| ods_text(it, 1)).concat() + empty;
    let typed = r#"<table:table-cell office:date-value="2026-03-14T00:00:00"/>
        <table:table-cell office:time-value="PT09H30M00S"/><table:table-cell office:value="24000"/>"#;
    let table = read(ods(&[
        (2, empty),
        (1, &headings),
        (2, &ods_text("x", 2)),
        (3, empty),
        (1, typed),
        (1_048_000, empty),
    ]));
    assert_eq!((table.head.format, table.head.line), (Format::Ods, 3));
    assert_eq!(table.shown(), ["4: x|x|", "5: x|x|", "9: 2026-03-14|09:30:00|24000"]);
}

#[test]
fn workbooks_that_expand_beyond_the_limits_are_refused() {
    let one = ods_text("x", 1);
    let filled_down = r#"<row><c t="s"><v>1</v></c></row>"#.repeat(5000);
    for (book, cause) in [
        (xlsx(false, &[(r#"name="A""#, &filled_down)]), "repeat more than 128 MiB of text"),
        (ods(&[(1_000_000, &ods_text("x", 1000))]), "cells"),
        (ods(&[(1, &ods_text("x", 20_000))]), "columns"),
        (ods(&[(1, &one), (1_048_575, "<table:table-cell/>"), (1, &one)]), "rows"),
        (ods(&[(100_000, &ods_text(&"x".repeat(1000), 1))]), "bytes of text"),
        (
            xlsx(false, &[(r#"name="A""#, &row(1, &[&"x".repeat(MAX_ROW_BYTES + 1)]))]),
            "a value of more",
        ),
    ] {
        let error = refusal(book);
        assert!(error.code == "too-large" && error.message.contains(cause), "{error}");
    }
}

#[test]
fn a_false_declared_size_does_not_lift_the_limit() {
    let mut book =
        zip(&[("xl/workbook.xml", &format!("<a>{}</a>", " ".repeat(1 << 20)).repeat(17))]);
    assert!(refusal(&book).message.contains("inflates"));
    let directory = book.windows(4).rposition(|it| it == b"PK\x01\x02").unwrap();
    for size in [22, directory + 24] {
        book[size..size + 4].copy_from_slice(&100_u32.to_le_bytes());
    }
    let error = refusal(&book);
    assert!(error.message.contains("inflates") || error.message.contains("size"), "{error}");
}
