//! Recognizes the kind of a file by its first bytes.

use std::io::{Read, Seek};

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};

use crate::{Error, Format, workbook};

const SAMPLE_BYTES: u64 = 4096;
const SAVE: &str = "save the table as CSV or XLSX";
const EXTRACT: &str = "extract the table, and pass the extracted file";

/// Unsupported file types, as `(magic bytes, description, hint)`.
const SIGNATURES: &[(&[u8], &str, &str)] = &[
    (b"%PDF-", "a PDF document", "export the table from its source as CSV or XLSX"),
    (b"\x1f\x8b", "a gzip archive", EXTRACT),
    (b"7z\xbc\xaf", "a 7z archive", EXTRACT),
    (b"Rar!\x1a", "a RAR archive", EXTRACT),
    (b"\xfd7zXZ", "an xz archive", EXTRACT),
    (b"\x28\xb5\x2f\xfd", "a Zstandard archive", EXTRACT),
    (b"\x89PNG", "a PNG image", SAVE),
    (b"\xff\xd8\xff", "a JPEG image", SAVE),
    (b"GIF87a", "a GIF image", SAVE),
    (b"GIF89a", "a GIF image", SAVE),
    (b"II*\0", "a TIFF image", SAVE),
    (b"MM\0*", "a TIFF image", SAVE),
    (b"SQLite format 3\0", "an SQLite database", "export the table as CSV"),
    (b"{\\rtf", "an RTF document", SAVE),
    (b"\xff\xfe\0\0", "UTF-32 text", "save the file as UTF-8"),
    (b"\0\0\xfe\xff", "UTF-32 text", "save the file as UTF-8"),
];

pub(crate) enum Kind {
    /// Text, with its encoding if the first bytes identify it.
    Text(Option<&'static Encoding>),
    /// An XML document, with its encoding if the first bytes identify it.
    Xml(Option<&'static Encoding>),
    Workbook(Format),
    /// A table in a format that is not read, with the error that says so.
    OtherTable(Error),
}

impl Kind {
    /// Recognizes the file, and refuses a file that is neither text nor a table.
    pub(crate) fn of(input: &mut (impl Read + Seek)) -> Result<Kind, Error> {
        let mut start = Vec::new();
        input.rewind().map_err(Error::io)?;
        input.by_ref().take(SAMPLE_BYTES).read_to_end(&mut start).map_err(Error::io)?;
        if start.starts_with(b"PK\x03\x04") || start.starts_with(b"PK\x05\x06") {
            return workbook::kind(input);
        }
        if start.starts_with(b"PAR1") && !start.get(4).is_some_and(u8::is_ascii_graphic) {
            let hint =
                "save the table as CSV, or file records with `python -m precinto.records import`";
            return Ok(Kind::OtherTable(unsupported("a Parquet file", hint)));
        }
        if start.starts_with(b"\xd0\xcf\x11\xe0") {
            return Ok(Kind::Workbook(Format::Xls));
        }
        if let Some((_, what, hint)) = SIGNATURES.iter().find(|it| start.starts_with(it.0)) {
            return Err(unsupported(what, hint));
        }
        let marked = Encoding::for_bom(&start).map(|it| it.0).or_else(|| utf16(&start));
        let text = marked.unwrap_or(encoding_rs::UTF_8).decode(&start).0.to_ascii_lowercase();
        let begins = |tags: &[&str]| tags.iter().any(|it| text.trim_start().starts_with(it));
        if begins(&[
            "<!doctype html",
            "<html",
            "<table",
            "<head>",
            "<meta ",
            "<body",
            "<div",
            "<style",
        ]) {
            return Err(unsupported("an HTML page", SAVE));
        }
        if begins(&["<?xml", "<!"]) || (begins(&["<"]) && text.contains("</")) {
            return Ok(Kind::Xml(marked));
        }
        // One stray control character does not make a file binary.
        let controls = text.bytes().filter(|it| matches!(it, 0..=8 | 14..=25)).count();
        if controls > 1 && controls * 50 > start.len() {
            return Err(unsupported("binary data of an unknown kind", SAVE));
        }
        Ok(Kind::Text(marked))
    }
}

pub(crate) fn unsupported(what: &str, hint: &str) -> Error {
    Error::new("unsupported-file", format!("the file is {what}, which cannot be imported"), hint)
}

pub(crate) fn unsupported_xml() -> Error {
    unsupported("an XML document", SAVE)
}

/// Recognizes UTF-16 without a byte order mark by the zero bytes of its ASCII characters.
fn utf16(start: &[u8]) -> Option<&'static Encoding> {
    let zeros = |side: usize| start.chunks_exact(2).filter(|it| it[side] == 0).count();
    let prevails = |many: usize, few: usize| many > 1 && many * 16 > start.len() && many > few * 4;
    let even = zeros(0);
    let odd = zeros(1);
    if prevails(odd, even) { Some(UTF_16LE) } else { prevails(even, odd).then_some(UTF_16BE) }
}
