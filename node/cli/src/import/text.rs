//! The bytes of a list: which encoding, which format.

use std::path::Path;

use anyhow::{Context, bail};
use precinto_server::delimited::delimiter;

/// A list is read as a whole, so that nothing is imported of one that is not good; this many bytes
/// are half a million rows.
const MAX_FILE_BYTES: u64 = 64 * 1024 * 1024;

/// The mark with which some programs begin a UTF-8 file.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// How a list is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    /// RFC 4180, with this between the fields.
    Delimited(u8),
    /// One JSON object per line.
    JsonLines,
}

/// Reads a file as text.
///
/// # Errors
/// If it cannot be read or is too large.
pub fn read(file: &Path) -> anyhow::Result<String> {
    let name = file.display();
    let size = std::fs::metadata(file).with_context(|| format!("cannot read {name}"))?.len();
    if size > MAX_FILE_BYTES {
        bail!("{name} has {size} bytes, more than {MAX_FILE_BYTES}: import it in parts");
    }
    let bytes = precinto_server::files::read_at_most(file, MAX_FILE_BYTES)
        .with_context(|| format!("cannot read {name}"))?;
    Ok(text_of(&bytes))
}

/// The bytes of a list as text. All that is read of one is ASCII; so Latin-1 will do for any old encoding, in which the
/// names of companies may be.
fn text_of(bytes: &[u8]) -> String {
    let wide = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let units = bytes.chunks_exact(2).map(|it| unit([it[0], it[1]]));
        String::from_utf16_lossy(&units.collect::<Vec<u16>>())
    };
    match bytes {
        [0xff, 0xfe, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => wide(rest, u16::from_be_bytes),
        _ => match std::str::from_utf8(bytes) {
            Ok(text) => text.trim_start_matches(BYTE_ORDER_MARK).to_owned(),
            Err(_) => bytes.iter().copied().map(char::from).collect(),
        },
    }
}

/// Bytes as text, without a byte order mark.
///
/// # Errors
/// If they are no UTF-8: how to make it so.
pub fn decode(bytes: Vec<u8>) -> anyhow::Result<String> {
    if bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]) {
        bail!("the file is UTF-16: save it as UTF-8, or run `iconv -f utf-16 -t utf-8`");
    }
    let mut text = String::from_utf8(bytes).map_err(|error| {
        let good = error.utf8_error().valid_up_to();
        let bytes = error.as_bytes();
        let line = 1 + bytes[..good].iter().filter(|byte| **byte == b'\n').count();
        anyhow::anyhow!(
            "line {line} is not valid UTF-8 (byte 0x{:02X}) and may be Latin-1: save the file as UTF-8, or run \
             `iconv -f latin1 -t utf-8`",
            bytes[good]
        )
    })?;
    if text.starts_with(BYTE_ORDER_MARK) {
        text.drain(..BYTE_ORDER_MARK.len());
    }
    Ok(text)
}

impl Format {
    /// How a text is written, by its first line.
    ///
    /// # Errors
    /// If it is neither.
    pub fn of(text: &str) -> anyhow::Result<Format> {
        let start = text.trim_start();
        if start.starts_with('[') {
            bail!(
                "the file is a JSON array: write one object per line, for example with `jq -c '.[]'`"
            );
        }
        if start.starts_with('{') {
            return Ok(Format::JsonLines);
        }
        Ok(Format::Delimited(delimiter(start)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_byte_order_mark_goes_and_other_encodings_are_refused_with_a_way_out() {
        assert_eq!(decode(b"\xef\xbb\xbfscheme".to_vec()).unwrap(), "scheme");
        let latin = decode(b"a\nb\nn\xfamero".to_vec()).unwrap_err().to_string();
        assert!(latin.contains("line 3") && latin.contains("0xFA"), "{latin}");
        assert!(latin.contains("iconv -f latin1"), "{latin}");
        assert!(decode(b"\xff\xfes\0".to_vec()).unwrap_err().to_string().contains("UTF-16"));
    }

    #[test]
    fn a_list_may_have_the_encoding_of_any_spreadsheet() {
        let wide: Vec<u8> = "\u{feff}número".encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [&wide[..], b"n\xfamero", "número".as_bytes(), "\u{feff}número".as_bytes()] {
            assert_eq!(text_of(bytes), "número");
        }
        assert_eq!(text_of(b"\xff\xfea\0b"), "a");
    }

    #[test]
    fn the_format_shows_in_the_first_line() {
        assert_eq!(Format::of("a,b;c,d\n;;;;").unwrap(), Format::Delimited(b','));
        assert_eq!(Format::of("a;b;c\n").unwrap(), Format::Delimited(b';'));
        assert_eq!(Format::of("a\tb").unwrap(), Format::Delimited(b'\t'));
        assert_eq!(Format::of("\n {\"scheme\":1}").unwrap(), Format::JsonLines);
        assert!(Format::of("[{}]").unwrap_err().to_string().contains("jq"));
    }
}
