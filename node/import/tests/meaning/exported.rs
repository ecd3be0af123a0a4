//! An export of records imports as the same documents.

use std::{fs, io::Cursor};

use precinto_import::{
    Error, Mapping,
    records::{self, Export},
};
use precinto_records::{FILEABLE_TYPES, RecordType};
use precinto_tabular::escape_formulas;
use serde_json::{Value, json};

fn examples(record_type: RecordType) -> Vec<Value> {
    let directory = format!(
        "{}/../../schemas/records/{}/examples/good",
        env!("CARGO_MANIFEST_DIR"),
        record_type.name()
    );
    let mut files: Vec<_> = fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()).collect();
    files.sort();
    files.iter().map(|it| serde_json::from_slice(&fs::read(it).unwrap()).unwrap()).collect()
}

pub(crate) fn exported(record_type: RecordType, documents: &[Value]) -> String {
    let mut export = Export::new(record_type);
    let rows: Vec<_> = documents.iter().flat_map(|it| export.rows(it.clone())).collect();
    let names: Vec<_> = export.columns().into_iter().map(|it| it.0).collect();
    let mut lines = vec![names.join(",")];
    for row in rows {
        let quoted = |it: &String| format!("\"{}\"", escape_formulas(it).replace('"', "\"\""));
        let cells = names.iter().map(|it| row.get(*it).map(quoted).unwrap_or_default());
        lines.push(cells.collect::<Vec<_>>().join(","));
    }
    lines.join("\n")
}

/// Returns each document, or the errors of its rows.
pub(crate) fn imported(record_type: RecordType, table: &str) -> Vec<Value> {
    let mut documents = Vec::new();
    records::read::<Error>(Cursor::new(table), record_type, &Mapping::default(), |record| {
        documents.push(record.map_or_else(|it| json!(it.errors), |it| it.document));
        Ok(())
    })
    .unwrap();
    documents
}

#[test]
fn every_example_returns() {
    for record_type in FILEABLE_TYPES {
        let documents = examples(record_type);
        assert_eq!(imported(record_type, &exported(record_type, &documents)), documents);
    }
}

#[test]
fn every_short_text_returns() {
    let kind = RecordType::ControlResult;
    let parts = ["", "=", "'", "\"", " ", ",", "\r", "\n", "\\", "\u{200f}", "NULL", "-", "1"];
    let texts = parts.map(|a| parts.map(|b| parts.map(|c| [a, b, c].concat())));
    let document =
        |(at, text)| json!({ "reference": format!("R-{at}"), "author": { "remarks": text } });
    let documents: Vec<_> = texts.iter().flatten().flatten().enumerate().map(document).collect();
    assert_eq!(imported(kind, &exported(kind, &documents)), documents);
}

#[test]
fn an_edit_is_never_lost() {
    let kind = RecordType::ControlResult;
    let table = |marker: &str| {
        format!(
            "reference,measures/0,precinto_export\nA,seizure,\"{}\"",
            marker.replace('"', "\"\"")
        )
    };
    let expected = json!({ "reference": "A", "measures": ["seizure"], "route": {} });
    assert_eq!(imported(kind, &table(r#"{"measures":[],"route":{}}"#)), [expected]);
    let added = table(r#"{"measures":[],"route":{}}"#).replace("seizure", "") + "\nA,seizure,";
    assert_eq!(imported(kind, &added)[0]["measures"], json!(["seizure"]));
    for marker in ["checked", r#"{"office":"1"}"#, r#"{"measures/x":[]}"#] {
        assert_eq!(imported(kind, &table(marker))[0][0]["field"], "precinto_export", "{marker}");
    }
}
