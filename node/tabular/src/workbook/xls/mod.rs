//! Excel 97-2003 workbooks (BIFF8).
//!
//! Calamine's reader of this format is not used. It reports neither formats, fonts nor hidden rows,
//! so every cell and text has to be parsed here anyway. It also panics on short records, and copies
//! shared texts without a limit.

mod record;
mod sheet;

use std::{
    collections::BTreeMap,
    io::{Read, Seek},
};

use calamine::{Sheet, SheetType, SheetVisible};
use cfb::CompoundFile;
use record::BOF;

use super::{
    MAX_SHEETS,
    appearance::{Formats, Style},
    damaged,
    display::built_in_format_code,
};
use crate::{Error, MAX_XLS_BYTES, kind::unsupported};

// Record types, named as in the MS-XLS specification. `XF` is a cell style, and `SST` is the table
// of shared strings.
const DATE_1904: u16 = 0x0022;
const FILE_PASS: u16 = 0x002f;
const FONT: u16 = 0x0031;
const BOUND_SHEET: u16 = 0x0085;
const XF: u16 = 0x00e0;
const SST: u16 = 0x00fc;
const RECALC_ID: u16 = 0x01c1;
const FORMAT: u16 = 0x041e;

/// Maximum number of shared strings.
const MAX_TEXTS: usize = 2_000_000;
const SAVE_HINT: &str = "save the table as CSV or XLSX, without a password";

/// A worksheet, as listed at the start of the workbook.
struct SheetEntry {
    sheet: Sheet,
    /// The offset of the sheet's first record in the workbook's stream.
    offset: usize,
}

/// A workbook's stream, with the parts that its sheets share.
#[derive(Default)]
pub(super) struct Xls {
    stream: Vec<u8>,
    sheets: Vec<SheetEntry>,
    /// The shared strings. The flag is `true` if any part of the string is struck through.
    shared_strings: Vec<(Box<str>, bool)>,
    /// Whether each font is struck through.
    font_is_struck: Vec<bool>,
    format_codes: BTreeMap<u32, String>,
    /// The font index and the number format id of each style.
    styles: Vec<[u32; 2]>,
    /// Whether dates count from 1904 instead of 1900.
    is_1904: bool,
    /// Whether the workbook records which engine calculated its formulas. If not, Excel
    /// recalculates them when it opens the file.
    is_calculated: bool,
}

impl Xls {
    pub(super) fn open(mut input: impl Read + Seek) -> Result<Xls, Error> {
        if input.seek(std::io::SeekFrom::End(0)).map_err(Error::io)? > MAX_XLS_BYTES {
            return Err(Error::too_large(format!(
                "the XLS workbook has more than {MAX_XLS_BYTES} bytes"
            )));
        }
        let mut file = CompoundFile::open(input)
            .map_err(|error| damaged(format!("not valid XLS: {error}")))?;
        let Some(name) = ["Workbook", "Book"].into_iter().find(|it| file.is_stream(it)) else {
            let is_encrypted = file.is_stream("EncryptedPackage");
            let description = if is_encrypted {
                "an Office file with a password"
            } else {
                "an Office file other than a workbook"
            };
            return Err(unsupported(description, SAVE_HINT));
        };
        let mut book = Xls::default();
        let mut stream = Vec::new();
        file.open_stream(name)
            .and_then(|reader| reader.take(MAX_XLS_BYTES).read_to_end(&mut stream))
            .map_err(damaged)?;
        record::for_each(&stream, |record| book.handle(record))?;
        Ok(Xls { stream, ..book })
    }

    fn handle(&mut self, mut record: record::Record<'_>) -> Result<(), Error> {
        match record.kind {
            // The first record (beginning of file) starts with the version: 0x0600 for BIFF8.
            BOF if !record.data.starts_with(&[0, 6]) => {
                return Err(unsupported("a workbook of Excel 95 or earlier", SAVE_HINT));
            }
            FILE_PASS => return Err(unsupported("an XLS workbook with a password", SAVE_HINT)),
            DATE_1904 => self.is_1904 = record.u16()? == 1,
            RECALC_ID => self.is_calculated = true,
            // The second field holds the font's flags. The flag 8 means strikethrough.
            FONT => self.font_is_struck.push(record.fields::<2>()?[1] & 8 != 0),
            FORMAT => _ = self.format_codes.insert(record.u16()?.into(), record.text()?.0),
            // A cell's style index has 16 bits, so ignore any styles beyond that range.
            XF if self.styles.len() <= u16::MAX.into() => self.styles.push(record.fields()?),
            // Keep one sheet more than the limit, so that the caller detects the excess and refuses
            // the workbook.
            BOUND_SHEET if self.sheets.len() <= MAX_SHEETS => {
                let offset = record.u32()? as usize;
                let visibility = record.u8()?;
                let kind = record.u8()?;
                let length = record.u8()?;
                let visible =
                    if visibility & 3 == 0 { SheetVisible::Visible } else { SheetVisible::Hidden };
                let sheet = Sheet {
                    name: record.characters(length.into())?.0,
                    typ: SheetType::WorkSheet,
                    visible,
                };
                if self
                    .sheets
                    .iter()
                    .any(|entry| entry.offset == offset || entry.sheet.name == sheet.name)
                {
                    return Err(damaged("an XLS sheet is listed twice"));
                }
                let is_worksheet = kind == 0;
                self.sheets.extend(is_worksheet.then_some(SheetEntry { sheet, offset }));
            }
            SST => {
                // The record starts with two counts of strings. Skip them, because some
                // applications write wrong counts.
                record.u64()?;
                while record.has_more() {
                    if self.shared_strings.len() == MAX_TEXTS {
                        return Err(Error::too_large(format!(
                            "the workbook has more than {MAX_TEXTS} texts"
                        )));
                    }
                    let (text, fonts) = record.text()?;
                    self.shared_strings
                        .push((text.into(), fonts.iter().any(|font| self.is_struck(*font))));
                }
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn sheets(&self) -> Vec<Sheet> {
        self.sheets.iter().map(|entry| entry.sheet.clone()).collect()
    }

    /// Returns the bytes from the start of a sheet to the start of the next.
    fn substream(&self, name: &str) -> Option<&[u8]> {
        let start = self.sheets.iter().find(|entry| entry.sheet.name == name)?.offset;
        let end = self.sheets.iter().map(|entry| entry.offset).filter(|it| *it > start).min();
        self.stream.get(start..end.unwrap_or(self.stream.len()))
    }

    fn is_struck(&self, font: u32) -> bool {
        // BIFF8 skips the font index 4, so font 5 is at position 4 of the list.
        self.font_is_struck.get((font - u32::from(font > 4)) as usize) == Some(&true)
    }

    /// Returns the cell styles. A cell refers to its style by an index into this list.
    fn cell_styles(&self, formats: &mut Formats) -> Result<Vec<Style>, Error> {
        let style = |&[font, format_id]: &[u32; 2]| {
            let format = formats.add(
                self.format_codes
                    .get(&format_id)
                    .map_or(built_in_format_code(format_id), String::as_str),
            )?;
            Ok(Style { format, is_struck: self.is_struck(font), is_formula: false })
        };
        self.styles.iter().map(style).collect()
    }
}
