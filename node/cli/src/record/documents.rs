//! JSON documents, from files and from records.

use std::path::Path;

use anyhow::{Context, ensure};
use precinto_client::types::KeptRecord;
use precinto_records::MAX_RECORD_BYTES;
use serde_json::value::RawValue;

use crate::{
    exit::Failure,
    import::text::{self, Format},
    input,
};

/// A file, in bytes: it is read whole, so that everything wrong with it is known before anything is filed. A
/// million ordinary records.
const MAX_FILE_BYTES: usize = 2 * 1024 * 1024 * 1024;

/// Longest line, in bytes. A shorter line that exceeds a record's limit is reported as one bad record.
const MAX_LINE_BYTES: usize = 64 * 1024 * 1024;

/// What Parquet files begin with.
const PARQUET: &[u8] = b"PAR1";

/// A document, and the line on which it begins.
pub(crate) struct Document {
    pub(crate) line: usize,
    pub(crate) text: String,
}

/// Reads the documents of `file`: one that may span lines, or one on each line.
///
/// # Errors
/// If it cannot be read, is a table, or holds none.
pub(crate) fn read(file: &Path) -> anyhow::Result<Vec<Document>> {
    let name = file.display();
    let table = || {
        let hint =
            "file the rows of a table with `python -m precinto.records import` (docs/RECORDS.md)";
        Failure::failed("is-a-table", format!("{name} is a table, not JSON"), hint)
    };
    let bytes = input::lines(file, MAX_FILE_BYTES, MAX_LINE_BYTES)?;
    ensure!(!bytes.starts_with(PARQUET), table());
    let text = text::decode(bytes).with_context(|| format!("cannot read {name}"))?;
    let format = Format::of(&text).with_context(|| format!("cannot read {name}"))?;
    ensure!(format == Format::JsonLines || text.trim().is_empty(), table());
    let one = text.len() <= MAX_RECORD_BYTES && serde_json::from_str::<&RawValue>(&text).is_ok();
    let documents: Vec<Document> = if one {
        vec![Document { line: 1, text: text.trim().into() }]
    } else {
        let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
        lines.map(|(at, line)| Document { line: at + 1, text: line.trim().into() }).collect()
    };
    ensure!(!documents.is_empty(), "{name} contains no documents");
    Ok(documents)
}

/// The document of a record.
///
/// # Errors
/// If the node that was asked does not have it.
pub(super) fn of(record: &KeptRecord) -> Result<&str, Failure> {
    record.record.as_ref().map(|document| document.get()).ok_or_else(|| {
        let message = format!("this node does not have the document of record {}", record.id);
        let hint = "run `precinto agreement check` to see whether this node may receive the record, and \
                    `precinto exchange status` to see which records are still missing";
        Failure::retry("no-document", message, hint)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn documents(text: &str) -> Vec<(usize, String)> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        read(file.path()).unwrap().into_iter().map(|it| (it.line, it.text)).collect()
    }

    #[test]
    fn one_document_may_span_lines_and_many_have_one_each() {
        assert_eq!(documents("\u{feff}{\n \"a\": 1\n}\n"), [(1, "{\n \"a\": 1\n}".to_owned())]);
        assert_eq!(
            documents("{\"a\":1}\n\n{\"b\":\r\n"),
            [(1, "{\"a\":1}".to_owned()), (3, "{\"b\":".to_owned())]
        );
    }

    #[test]
    fn a_table_is_told_where_it_belongs() {
        for table in [&b"reference,kind\nA,control\n"[..], b"PAR1\x15\x04\xff"] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), table).unwrap();
            let error = read(file.path()).err().unwrap().to_string();
            assert!(error.ends_with("is a table, not JSON"), "{error}");
        }
    }
}
