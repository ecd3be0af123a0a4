//! Writes one sheet as XLSX, ODS or XLS. The property test of `node/import` uses this file too.

use std::io::{Cursor, Write};

use precinto_tabular::Format;
use zip::{ZipWriter, write::SimpleFileOptions};

pub(crate) const WORKBOOKS: [Format; 3] = [Format::Xlsx, Format::Ods, Format::Xls];
pub(crate) const RELATIONSHIPS: &str =
    "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
pub(crate) const DATE: &str = "yyyy-mm-dd";

/// Display formats, each with its content in ODS.
const ODS_FORMATS: [(&str, &str); 6] = [
    ("0%", "<number:number/><number:text>%</number:text>"),
    ("000000", r#"<number:number number:min-integer-digits="6"/>"#),
    ("#,##0,", r#"<number:number number:display-factor="1000"/>"#),
    (
        r#""OEA-"0000"#,
        r#"<number:text>OEA-</number:text><number:number number:min-integer-digits="4"/>"#,
    ),
    (
        r#"#,##0.00" kg""#,
        r#"<number:number number:decimal-places="2"/><number:text> kg</number:text>"#,
    ),
    (
        r"0000\.00",
        r#"<number:number number:min-integer-digits="6">
        <number:embedded-text number:position="2">.</number:embedded-text></number:number>"#,
    ),
];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Value {
    #[default]
    Empty,
    Text(String),
    /// Text in a font that is struck through.
    Struck(String),
    /// Rich text that is struck through after its first character.
    PartlyStruck(String),
    /// A number and its display format.
    Number(f64, &'static str),
    /// A formula with this saved result.
    Formula(f64),
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        if text.is_empty() { Value::Empty } else { Value::Text(text.into()) }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Calculation {
    #[default]
    Done,
    OnLoad,
    Manual,
}

/// A sheet of at most 26 columns. Rows and columns are counted from 0.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sheet {
    pub(crate) rows: Vec<Vec<Value>>,
    /// First row, last row, first column and last column of each range.
    pub(crate) merges: Vec<[usize; 4]>,
    pub(crate) hidden_rows: Vec<usize>,
    pub(crate) hidden_column: Option<usize>,
    pub(crate) calculation: Calculation,
}

pub(crate) fn zip(parts: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in parts {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Returns a compound file with one stream.
pub(crate) fn compound(name: &str, stream: &[u8]) -> Vec<u8> {
    let mut file =
        cfb::CompoundFile::create_with_version(cfb::Version::V3, Cursor::new(Vec::new())).unwrap();
    file.create_stream(name).unwrap().write_all(stream).unwrap();
    file.into_inner().into_inner()
}

/// Returns a BIFF record with 16-bit fields, followed by `rest`.
pub(crate) fn record(kind: usize, fields: &[usize], rest: &[u8]) -> Vec<u8> {
    let all = [&[kind, fields.len() * 2 + rest.len()], fields].concat();
    all.iter().flat_map(|it| (*it as u16).to_le_bytes()).chain(rest.iter().copied()).collect()
}

/// Returns a BIFF stream with the records of the workbook and those of its only sheet.
pub(crate) fn biff(globals: &[u8], sheet: &[u8]) -> Vec<u8> {
    let start = record(0x809, &[0x600], &[]);
    let end = record(0x0a, &[], &[]);
    let listed = record(0x85, &[globals.len() + 23, 0, 0], b"\x01\0A");
    [&start, globals, &listed, &end, &start, sheet, &end].concat()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}

impl Sheet {
    pub(crate) fn write(&self, format: Format) -> Vec<u8> {
        match format {
            Format::Xlsx => self.xlsx(),
            Format::Ods => self.ods(),
            _ => compound("Workbook", &self.xls_stream()),
        }
    }

    fn xlsx(&self) -> Vec<u8> {
        let name =
            |row: usize, column: usize| format!("{}{}", char::from(b'A' + column as u8), row + 1);
        let mut formats = String::new();
        let mut styles = Vec::new();
        let mut texts = Vec::new();
        let mut sheet = String::from("<worksheet>");
        if let Some(at) = self.hidden_column {
            sheet += &format!(r#"<cols><col min="{0}" max="{0}" hidden="1"/></cols>"#, at + 1);
        }
        sheet += "<sheetData>";
        for (row, values) in self.rows.iter().enumerate() {
            sheet += &format!(r#"<row hidden="{}">"#, self.hidden_rows.contains(&row));
            for (column, value) in values.iter().enumerate() {
                let mut shared = |style: u8, content: String| {
                    texts.push(format!("<si>{content}</si>"));
                    format!(r#"s="{style}" t="s"><v>{}</v>"#, texts.len() - 1)
                };
                let content = match value {
                    Value::Empty => continue,
                    Value::Text(text) => shared(0, format!("<t>{}</t>", escaped(text))),
                    Value::Struck(text) => shared(1, format!("<t>{text}</t>")),
                    Value::PartlyStruck(text) => {
                        let (first, rest) = text.split_at(1);
                        shared(
                            0,
                            format!(
                                "<r><t>{first}</t></r><r><rPr><strike/></rPr><t>{rest}</t></r>"
                            ),
                        )
                    }
                    Value::Number(number, code) => {
                        let id = 164 + styles.len();
                        let code = escaped(code);
                        formats += &format!(r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#);
                        styles.push(format!(r#"<xf numFmtId="{id}"/>"#));
                        format!(r#"s="{}"><v>{number}</v>"#, styles.len() + 1)
                    }
                    Value::Formula(result) => format!("><f>Z1</f><v>{result}</v>"),
                };
                sheet += &format!(r#"<c r="{}" {content}</c>"#, name(row, column));
            }
            sheet += "</row>";
        }
        sheet += "</sheetData><mergeCells>";
        for &[top, bottom, left, right] in &self.merges {
            sheet += &format!(r#"<mergeCell ref="{}:{}"/>"#, name(top, left), name(bottom, right));
        }
        let calculation = match self.calculation {
            Calculation::Done => r#"calcMode="manual""#,
            Calculation::OnLoad => r#"fullCalcOnLoad="1""#,
            Calculation::Manual => r#"calcMode="manual" calcOnSave="0""#,
        };
        let link = |kind: &str, target: &str| {
            format!(
                r#"<Relationships><Relationship Id="r" Type="{RELATIONSHIPS}/{kind}" Target="{target}"/></Relationships>"#
            )
        };
        let book = format!(
            r#"<workbook><sheets><sheet name="A" r:id="r"/></sheets><calcPr {calculation}/></workbook>"#
        );
        let styles = format!(
            r#"<styleSheet><numFmts>{formats}</numFmts>
            <fonts><font><strike val="0"/></font><font><strike/></font></fonts>
            <cellXfs><xf/><xf fontId="1"/>{}</cellXfs></styleSheet>"#,
            styles.concat()
        );
        zip(&[
            ("_rels/.rels", &link("officeDocument", "xl/workbook.xml")),
            ("xl/_rels/workbook.xml.rels", &link("worksheet", "1.xml")),
            ("xl/workbook.xml", &book),
            ("xl/styles.xml", &styles),
            ("xl/sharedStrings.xml", &format!("<sst>{}</sst>", texts.concat())),
            ("xl/1.xml", &(sheet + "</mergeCells></worksheet>")),
        ])
    }

    fn ods(&self) -> Vec<u8> {
        let style = r#"<style:style style:family="table-cell" style:name"#;
        let mut styles = format!(
            r#"{style}="line"><style:text-properties style:text-line-through-style="solid"/></style:style>
            {style}="struck" style:parent-style-name="line"/>"#
        );
        for (at, (code, content)) in ODS_FORMATS.iter().enumerate() {
            let kind = if code.ends_with('%') { "percentage" } else { "number" };
            styles += &format!(
                r#"<number:{kind}-style style:name="n{at}">{content}</number:{kind}-style>
                {style}="c{at}" style:data-style-name="n{at}"/>"#
            );
        }
        let mut table = String::from(r#"<x><table:table table:name="A">"#);
        if let Some(at) = self.hidden_column {
            table += &"<table:table-column/>".repeat(at);
            table += r#"<table:table-column table:visibility="collapse"/>"#;
        }
        for (row, values) in self.rows.iter().enumerate() {
            let visibility = if self.hidden_rows.contains(&row) { "filter" } else { "visible" };
            table += &format!(r#"<table:table-row table:visibility="{visibility}">"#);
            for (column, value) in values.iter().enumerate() {
                table += "<table:table-cell ";
                if let Some(it) = self.merges.iter().find(|it| (it[0], it[2]) == (row, column)) {
                    table += &format!(r#"table:number-rows-spanned="{}" "#, it[1] - row + 1);
                    table += &format!(r#"table:number-columns-spanned="{}" "#, it[3] - column + 1);
                }
                table += &ods_value(value);
                table += "</table:table-cell>";
            }
            table += "</table:table-row>";
        }
        let generator =
            if self.calculation == Calculation::OnLoad { "odfpy" } else { "LibreOffice" };
        let is_automatic = self.calculation != Calculation::Manual;
        zip(&[
            ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
            ("META-INF/manifest.xml", "<x/>"),
            ("meta.xml", &format!("<meta:generator>{generator}</meta:generator>")),
            ("settings.xml", &format!(r#"<x config:name="AutoCalculate">{is_automatic}</x>"#)),
            ("styles.xml", &format!("<x>{styles}</x>")),
            ("content.xml", &(table + "</table:table></x>")),
        ])
    }

    pub(crate) fn xls_stream(&self) -> Vec<u8> {
        let string = |text: &str, flags: &[u8]| {
            let units: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            [&(units.len() as u16 / 2).to_le_bytes(), flags, &units].concat()
        };
        // The fifth font, which is struck through, has the index 5.
        let mut globals = [0, 0, 0, 0, 8].map(|flags| record(0x31, &[200, flags], &[])).concat();
        let mut styles = vec![record(0xe0, &[0, 0], &[]), record(0xe0, &[5, 0], &[])];
        let mut texts = Vec::new();
        let mut sheet = Vec::new();
        for (row, values) in self.rows.iter().enumerate() {
            for (column, value) in values.iter().enumerate() {
                let mut shared = |style: usize, text: Vec<u8>| {
                    texts.push(record(0x3c, &[], &text));
                    record(0xfd, &[row, column, style, texts.len() - 1, 0], &[])
                };
                sheet.push(match value {
                    Value::Empty => continue,
                    Value::Text(text) => shared(0, string(text, &[1])),
                    Value::Struck(text) => shared(1, string(text, &[1])),
                    Value::PartlyStruck(text) => {
                        shared(0, [string(text, &[9, 1, 0]), vec![1, 0, 5, 0]].concat())
                    }
                    Value::Number(number, code) => {
                        globals.extend(record(0x41e, &[164 + styles.len()], &string(code, &[1])));
                        styles.push(record(0xe0, &[0, 164 + styles.len()], &[]));
                        record(0x203, &[row, column, styles.len() - 1], &number.to_le_bytes())
                    }
                    Value::Formula(result) => {
                        record(0x06, &[row, column, 0], &result.to_le_bytes())
                    }
                });
            }
        }
        sheet.extend(
            self.hidden_rows.iter().map(|it| record(0x208, &[*it, 0, 0, 255, 0, 0, 0x20], &[])),
        );
        sheet.extend(self.hidden_column.map(|it| record(0x7d, &[it, it, 2000, 0, 1], &[])));
        sheet.push(record(0xe5, &[&[self.merges.len()], self.merges.as_flattened()].concat(), &[]));
        match self.calculation {
            Calculation::Done => globals.extend(record(0x1c1, &[0; 4], &[])),
            Calculation::OnLoad => {}
            Calculation::Manual => sheet.extend([0x0d, 0x5f].map(|kind| record(kind, &[0], &[]))),
        }
        let globals = [globals, styles.concat(), record(0xfc, &[0; 4], &[]), texts.concat()];
        biff(&globals.concat(), &sheet.concat())
    }
}

/// Returns the date of a serial number.
pub(crate) fn date(serial: f64) -> String {
    (jiff::civil::date(1899, 12, 30) + jiff::Span::new().days(serial as i64)).to_string()
}

/// Returns the attributes and the content of an ODS cell.
fn ods_value(value: &Value) -> String {
    let string = |text: &str| format!(r#"office:value-type="string"><text:p>{text}</text:p>"#);
    match value {
        Value::Empty => ">".into(),
        Value::Text(text) => string(&escaped(text)),
        Value::Struck(text) => format!(r#"table:style-name="struck" {}"#, string(text)),
        Value::PartlyStruck(text) => {
            let (first, rest) = text.split_at(1);
            string(&format!(r#"{first}<text:span text:style-name="line">{rest}</text:span>"#))
        }
        Value::Number(serial, DATE) => format!(r#"office:date-value="{}">"#, date(*serial)),
        Value::Number(number, "General") => format!(r#"office:value="{number}">"#),
        Value::Number(number, code) => {
            let at = ODS_FORMATS.iter().position(|it| it.0 == *code).unwrap();
            format!(r#"table:style-name="c{at}" office:value="{number}">"#)
        }
        Value::Formula(result) => format!(r#"table:formula="of:=[.Z1]" office:value="{result}">"#),
    }
}
