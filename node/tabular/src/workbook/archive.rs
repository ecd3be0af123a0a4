//! Examines a workbook's ZIP archive before the `calamine` library loads it into memory. A *part*
//! is a file in the archive.

use std::io::{BufRead, BufReader, Read, Seek};

use zip::ZipArchive;

use super::{damaged, ods};
use crate::{
    Error, Format, MAX_INFLATED_BYTES, MAX_ODS_INFLATED_BYTES, MAX_ROW_BYTES,
    MAX_SHARED_STRINGS_BYTES,
    kind::{Kind, unsupported},
};

const MAX_PARTS: usize = 10_000;
/// Maximum size, in bytes, of a metadata part such as `styles.xml`.
const MAX_METADATA_BYTES: u64 = 16 << 20;
/// Maximum number of XML tags in the shared strings. A plain string has four.
const MAX_STRING_TAGS: u64 = 12_000_000;
/// Limit on the estimated memory for styles. The estimate is the number of XML tags times the
/// length of the longest tag, because calamine copies fonts and formats into each style.
const MAX_STYLE_BYTES: u64 = 512 << 20;

/// Recognizes a ZIP archive by the names of its parts.
pub(crate) fn kind(input: &mut (impl Read + Seek)) -> Result<Kind, Error> {
    let mut zip = ZipArchive::new(input).map_err(|_| {
        unsupported(
            "a damaged or incomplete workbook or ZIP archive",
            "copy or save the file again",
        )
    })?;
    if zip.len() > MAX_PARTS {
        return Err(Error::too_large(format!("the ZIP archive has more than {MAX_PARTS} parts")));
    }
    let mut media_type = Vec::new();
    if let Ok(part) = zip.by_name("mimetype") {
        part.take(100).read_to_end(&mut media_type).map_err(damaged)?;
    }
    let has_part =
        |end: &str| zip.file_names().flatten().any(|name| name.to_ascii_lowercase().ends_with(end));
    let save_hint = "save the table as CSV or XLSX";
    if media_type.starts_with(b"application/vnd.oasis.opendocument.spreadsheet") {
        Ok(Kind::Workbook(Format::Ods))
    } else if media_type.starts_with(b"application/vnd.oasis.opendocument") {
        Err(unsupported("an OpenDocument file other than a spreadsheet", save_hint))
    } else if has_part("word/document.xml") {
        Err(unsupported("a Word document", save_hint))
    } else if has_part("workbook.bin") {
        Ok(Kind::UnsupportedTable(unsupported("a binary Excel workbook (XLSB)", save_hint)))
    } else if has_part("workbook.xml") || has_part("workbook.xml.rels") {
        Ok(Kind::Workbook(Format::Xlsx))
    } else {
        let hint = "extract the table from the archive, or save the table as CSV or XLSX";
        Err(unsupported("a ZIP archive without a workbook", hint))
    }
}

/// Checks a workbook against the size limits. Returns its uncompressed size and the length of its
/// longest shared string. Decompresses every part, because the declared sizes may be false.
pub(super) fn check(input: &mut (impl Read + Seek), format: Format) -> Result<(u64, u64), Error> {
    let mut zip = ZipArchive::new(input).map_err(damaged)?;
    let limit = if format == Format::Ods { MAX_ODS_INFLATED_BYTES } else { MAX_INFLATED_BYTES };
    let mut remaining_bytes = limit;
    let mut longest_string = 0;
    for index in 0..zip.len() {
        let part = zip.by_index(index).map_err(damaged)?;
        let name = part.name().map_err(damaged)?.to_ascii_lowercase();
        let name_ends_with = |suffixes: &[&str]| suffixes.iter().any(|it| name.ends_with(it));
        let (subject, part_limit) = if name_ends_with(&["sharedstrings.xml"]) {
            ("the workbook's text", MAX_SHARED_STRINGS_BYTES)
        } else if name_ends_with(&[
            "styles.xml",
            "theme1.xml",
            "workbook.xml",
            "workbook.xml.rels",
            "/.rels",
            "manifest.xml",
        ]) {
            ("a description in the workbook", MAX_METADATA_BYTES)
        } else {
            ("the workbook", limit)
        };
        // An error names the tighter limit: the part's own, or that of the whole workbook.
        let (subject, reported_limit) = if part_limit <= remaining_bytes {
            (subject, part_limit)
        } else {
            ("the workbook", limit)
        };
        let allowed_bytes = part_limit.min(remaining_bytes);
        let too_large =
            || Error::too_large(format!("{subject} inflates to more than {reported_limit} bytes"));
        if part.size() > allowed_bytes {
            return Err(too_large());
        }
        let size =
            PartSize::measure(part.take(allowed_bytes + 1), name_ends_with(&[".xml", ".rels"]))?;
        if size.bytes > allowed_bytes {
            return Err(too_large());
        }
        if name_ends_with(&["sharedstrings.xml"]) && size.tags > MAX_STRING_TAGS {
            return Err(Error::too_large(format!(
                "the workbook has more than {} texts",
                MAX_STRING_TAGS / 4
            )));
        }
        if format == Format::Xlsx
            && name_ends_with(&["styles.xml"])
            && size.tags * size.longest_tag_distance.max(1024) > MAX_STYLE_BYTES
        {
            return Err(Error::too_large("the workbook has too many styles"));
        }
        if name_ends_with(&["sharedstrings.xml"]) {
            longest_string = longest_string.max(size.longest_tag_distance);
        }
        remaining_bytes -= size.bytes;
        if format == Format::Ods && name_ends_with(&["content.xml"]) {
            // The part is within the size limit, so decompress it again to check its cells.
            ods::check(BufReader::new(zip.by_index(index).map_err(damaged)?))?;
        }
    }
    Ok((limit - remaining_bytes, longest_string))
}

/// Measurements of a decompressed part.
#[derive(Default)]
struct PartSize {
    bytes: u64,
    tags: u64,
    /// Longest distance between the starts of two tags, in bytes.
    longest_tag_distance: u64,
}

impl PartSize {
    fn measure(part: impl Read, is_xml: bool) -> Result<PartSize, Error> {
        let mut part = BufReader::with_capacity(64 << 10, part);
        let mut size = PartSize::default();
        let mut bytes_since_tag = 0;
        loop {
            let chunk = part.fill_buf().map_err(damaged)?;
            let count = chunk.len();
            if count == 0 {
                return Ok(size);
            }
            for &byte in if is_xml { chunk } else { &[] } {
                if byte == b'<' {
                    size.tags += 1;
                    size.longest_tag_distance = size.longest_tag_distance.max(bytes_since_tag);
                    bytes_since_tag = 0;
                }
                bytes_since_tag += 1;
            }
            if size.longest_tag_distance.max(bytes_since_tag) > MAX_ROW_BYTES as u64 {
                return Err(Error::too_large(format!(
                    "the workbook has a value of more than {MAX_ROW_BYTES} bytes"
                )));
            }
            size.bytes += count as u64;
            part.consume(count);
        }
    }
}
