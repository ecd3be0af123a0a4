//! Recognizes the kind of a file by its first bytes.

use std::io::{Read, Seek};

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};

use crate::{Error, Format, workbook};

const SAMPLE_BYTES: u64 = 4096;
const SAVE_HINT: &str = "save the table as CSV or XLSX";
const EXTRACT_HINT: &str = "extract the table, and pass the extracted file";

/// Unsupported file types, as `(magic bytes, description, hint)`.
const SIGNATURES: &[(&[u8], &str, &str)] = &[
    (b"%PDF-", "a PDF document", "export the table from its source as CSV or XLSX"),
    (b"\x1f\x8b", "a gzip archive", EXTRACT_HINT),
    (b"7z\xbc\xaf", "a 7z archive", EXTRACT_HINT),
    (b"Rar!\x1a", "a RAR archive", EXTRACT_HINT),
    (b"\xfd7zXZ", "an xz archive", EXTRACT_HINT),
    (b"\x28\xb5\x2f\xfd", "a Zstandard archive", EXTRACT_HINT),
    (b"\x89PNG", "a PNG image", SAVE_HINT),
    (b"\xff\xd8\xff", "a JPEG image", SAVE_HINT),
    (b"GIF87a", "a GIF image", SAVE_HINT),
    (b"GIF89a", "a GIF image", SAVE_HINT),
    (b"II*\0", "a TIFF image", SAVE_HINT),
    (b"MM\0*", "a TIFF image", SAVE_HINT),
    (b"SQLite format 3\0", "an SQLite database", "export the table as CSV"),
    (b"{\\rtf", "an RTF document", SAVE_HINT),
    (b"\xff\xfe\0\0", "UTF-32 text", "save the file as UTF-8"),
    (b"\0\0\xfe\xff", "UTF-32 text", "save the file as UTF-8"),
];

pub(crate) enum Kind {
    /// Text, with its encoding if the first bytes identify it.
    Text(Option<&'static Encoding>),
    /// An XML document, with its encoding if the first bytes identify it.
    Xml(Option<&'static Encoding>),
    Workbook(Format),
    /// A table in an unsupported format. Holds the error to report.
    UnsupportedTable(Error),
}

impl Kind {
    /// Recognizes the file, and refuses a file that is neither text nor a table.
    pub(crate) fn detect(input: &mut (impl Read + Seek)) -> Result<Kind, Error> {
        let mut start = Vec::new();
        input.rewind().map_err(Error::io)?;
        input.by_ref().take(SAMPLE_BYTES).read_to_end(&mut start).map_err(Error::io)?;
        // A ZIP archive, which is the container of XLSX and ODS workbooks.
        if start.starts_with(b"PK\x03\x04") || start.starts_with(b"PK\x05\x06") {
            return workbook::kind(input);
        }
        if start.starts_with(b"PAR1") && !start.get(4).is_some_and(u8::is_ascii_graphic) {
            let hint =
                "save the table as CSV, or file records with `python -m precinto.records import`";
            return Ok(Kind::UnsupportedTable(unsupported("a Parquet file", hint)));
        }
        // An OLE compound file, which is the container of XLS workbooks.
        if start.starts_with(b"\xd0\xcf\x11\xe0") {
            return Ok(Kind::Workbook(Format::Xls));
        }
        if let Some((_, what, hint)) =
            SIGNATURES.iter().find(|(magic, ..)| start.starts_with(magic))
        {
            return Err(unsupported(what, hint));
        }
        let detected_encoding = Encoding::for_bom(&start)
            .map(|(encoding, _)| encoding)
            .or_else(|| detect_utf16(&start));
        let text =
            detected_encoding.unwrap_or(encoding_rs::UTF_8).decode(&start).0.to_ascii_lowercase();
        let starts_with_any =
            |tags: &[&str]| tags.iter().any(|it| text.trim_start().starts_with(it));
        if starts_with_any(&[
            "<!doctype html",
            "<html",
            "<table",
            "<head>",
            "<meta ",
            "<body",
            "<div",
            "<style",
        ]) {
            return Err(unsupported("an HTML page", SAVE_HINT));
        }
        if starts_with_any(&["<?xml", "<!"]) || (starts_with_any(&["<"]) && text.contains("</")) {
            return Ok(Kind::Xml(detected_encoding));
        }
        // One stray control character does not make a file binary.
        let control_count = text.bytes().filter(|it| matches!(it, 0..=8 | 14..=25)).count();
        if control_count > 1 && control_count * 50 > start.len() {
            return Err(unsupported("binary data of an unknown kind", SAVE_HINT));
        }
        Ok(Kind::Text(detected_encoding))
    }
}

pub(crate) fn unsupported(what: &str, hint: &str) -> Error {
    Error::new("unsupported-file", format!("the file is {what}, which cannot be imported"), hint)
}

pub(crate) fn unsupported_xml() -> Error {
    unsupported("an XML document", SAVE_HINT)
}

/// Detects UTF-16 that has no byte order mark. In UTF-16, every ASCII character includes a zero
/// byte.
fn detect_utf16(start: &[u8]) -> Option<&'static Encoding> {
    let count_zeros =
        |offset: usize| start.as_chunks::<2>().0.iter().filter(|pair| pair[offset] == 0).count();
    let is_dominant = |count: usize, other_count: usize| {
        count > 1 && count * 16 > start.len() && count > other_count * 4
    };
    let even_zeros = count_zeros(0);
    let odd_zeros = count_zeros(1);
    if is_dominant(odd_zeros, even_zeros) {
        Some(UTF_16LE)
    } else {
        is_dominant(even_zeros, odd_zeros).then_some(UTF_16BE)
    }
}
