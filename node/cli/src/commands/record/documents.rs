//! Gets JSON documents from two sources: input files, and the records that a node returns.

use std::path::Path;

use anyhow::ensure;
use precinto_client::types::KeptRecord;
use precinto_import::Place;
use precinto_tabular::{MAX_DOCUMENT_BYTES, MAX_FILE_BYTES, json_documents};
use precinto_wire::additions;

use crate::{exit::Failure, input, reading};

/// A document, and its position in the file.
#[derive(Clone)]
pub(crate) struct Document {
    pub(crate) place: Place,
    pub(crate) text: String,
}

/// Reads the documents of `file`, which holds a single JSON document, a JSON array, or JSON Lines.
///
/// The whole file is read, so that all its errors are known before anything is filed.
///
/// # Errors
/// If the file cannot be read, is a table, or holds no documents. Also if it has a syntax error,
/// unless it is JSON Lines: a malformed line is returned like any other document.
pub(crate) fn read(file: &Path) -> anyhow::Result<Vec<Document>> {
    let name = file.display();
    let bytes =
        input::read_with_line_limit(file, usize::try_from(MAX_FILE_BYTES)?, MAX_DOCUMENT_BYTES)?;
    let documents = json_documents(&bytes).map_err(|error| match error.code {
        "is-a-table" => {
            Failure::failed(error.code, format!("{name} is a table, not JSON"), error.hint).into()
        }
        _ => reading::failure(file, error),
    })?;
    with_positions(file, documents)
}

/// Converts pairs of line number and text into [`Document`]s. If any two documents share a line,
/// every document also gets its ordinal number in the file.
///
/// # Errors
/// If there are no documents.
pub(crate) fn with_positions(
    file: &Path,
    documents: Vec<(u64, String)>,
) -> anyhow::Result<Vec<Document>> {
    ensure!(!documents.is_empty(), "{} contains no documents", file.display());
    let shares_lines = documents.windows(2).any(|pair| pair[0].0 == pair[1].0);
    let document = |(ordinal, (line, text))| Document {
        place: Place { line, position: shares_lines.then_some(ordinal) },
        text,
    };
    Ok((1..).zip(documents).map(document).collect())
}

/// Returns a suffix such as `, erased` that describes the version's state, or an empty string for a
/// current version. `extra_fields` holds the response fields that [`KeptRecord`] lacks.
pub(super) fn state_suffix(record: &KeptRecord, extra_fields: &additions::Record) -> String {
    let withdrawn = record.withdrawn.as_ref().map(|it| format!(", withdrawn: {it}"));
    let state = match extra_fields.state.as_deref() {
        Some("withdrawn") if withdrawn.is_none() => ", withdrawn later",
        Some("replaced") => ", replaced by a correction",
        Some("expired") => ", expired",
        Some("erased") => ", erased",
        _ => "",
    };
    withdrawn.unwrap_or_default() + state + if extra_fields.on_hold { ", on hold" } else { "" }
}

/// Prints a note if the owner withholds part of a record, or if no agreement covers the record any
/// more. Commands call this when their normal output does not show these facts.
pub(super) fn print_sharing_note(record: &KeptRecord) {
    if record.sharing.as_ref().is_some_and(|it| it.agreements.is_empty()) {
        crate::output::notice(format_args!("note: no agreement in force covers this record"));
    }
    if record.partial {
        crate::output::notice(format_args!("note: the owner withholds some fields or files"));
    }
}

/// Returns the document of a record. `is_lost` says whether the owner has lost the document, and
/// affects only the error.
///
/// # Errors
/// If the target node does not have the document.
pub(super) fn document_text<'a>(
    record: &'a KeptRecord,
    extra_fields: &additions::Record,
    is_lost: bool,
) -> Result<&'a str, Failure> {
    record.record.as_ref().map(|document| document.get()).ok_or_else(|| {
        let state = extra_fields.state.as_deref();
        if state == Some("expired") {
            return Failure::failed("no-document", format!("this version of record {} has expired", record.id), "its retention period has ended, and an erasure is final");
        }
        if record.withdrawn.as_deref() == Some("rights") || state == Some("erased") {
            return Failure::failed("no-document", format!("this version of record {} was erased", record.id), "an erasure is final");
        }
        if is_lost {
            let message = format!("{} has lost the document of record {}", record.member, record.id);
            return Failure::failed("no-document", message, "the owner can file the document again, or withdraw the record");
        }
        let message = format!("this node does not have the document of record {}", record.id);
        let hint = "run `precinto agreement check` to see whether this node may receive the record, and \
                    `precinto exchange status` to see which records are still missing";
        Failure::retry("no-document", message, hint)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn documents(text: &str) -> Vec<(u64, String)> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        read(file.path()).unwrap().into_iter().map(|it| (it.place.line, it.text)).collect()
    }

    #[test]
    fn input_is_one_json_document_or_json_lines() {
        assert_eq!(documents("\u{feff}{\n \"a\": 1\n}\n"), [(1, "{\n \"a\": 1\n}".to_owned())]);
        assert_eq!(
            documents("{\"a\":1}\n\n{\"b\":\r\n"),
            [(1, "{\"a\":1}".to_owned()), (3, "{\"b\":".to_owned())]
        );
    }

    #[test]
    fn a_table_is_refused_as_not_json() {
        for table in [&b"reference,kind\nA,control\n"[..], b"PAR1\x15\x04\xff"] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), table).unwrap();
            let error = read(file.path()).err().unwrap().to_string();
            assert!(error.ends_with("is a table, not JSON"), "{error}");
        }
    }
}
