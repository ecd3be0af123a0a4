//! The records of a BIFF8 stream, the format of Excel 97-2003 (MS-XLS 2.1.4). Every read is checked
//! against the end of its record.

use crate::{Error, workbook::damaged};

/// Record type that begins a substream, such as a sheet. A file can have several.
pub(super) const BOF: u16 = 0x0809;
/// Record type that ends a substream.
const EOF: u16 = 0x000a;
const CONTINUE: u16 = 0x003c;

/// The unread part of a record, which may extend into `Continue` records.
pub(super) struct Record<'a> {
    pub(super) kind: u16,
    pub(super) data: &'a [u8],
    /// The stream after `data`.
    rest: &'a [u8],
}

fn incomplete_error() -> Error {
    damaged("an XLS record is incomplete")
}

/// Calls `visit` for each record of the first substream in `stream`. Skips the records of embedded
/// charts.
pub(super) fn for_each(
    mut stream: &[u8],
    mut visit: impl FnMut(Record<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut depth = 0_u32;
    loop {
        let record = Record::parse_first(stream)?;
        stream = record.rest;
        depth += u32::from(record.kind == BOF);
        match (record.kind, depth) {
            (_, 0) => return Err(damaged("an XLS substream has no start")),
            (EOF, 1) => return Ok(()),
            (EOF, _) => depth -= 1,
            (_, 1) => visit(record)?,
            _ => {}
        }
    }
}

impl<'a> Record<'a> {
    fn parse_first(stream: &'a [u8]) -> Result<Record<'a>, Error> {
        let (&[kind_low, kind_high, length_low, length_high], rest) =
            stream.split_first_chunk().ok_or_else(incomplete_error)?;
        let (data, rest) = rest
            .split_at_checked(u16::from_le_bytes([length_low, length_high]).into())
            .ok_or_else(incomplete_error)?;
        Ok(Record { kind: u16::from_le_bytes([kind_low, kind_high]), data, rest })
    }

    /// Whether the record has more bytes. Moves on to a `Continue` record if necessary.
    pub(super) fn has_more(&mut self) -> bool {
        while self.data.is_empty() {
            match Record::parse_first(self.rest) {
                Ok(Record { kind: CONTINUE, data, rest }) => {
                    self.data = data;
                    self.rest = rest;
                }
                _ => return false,
            }
        }
        true
    }

    pub(super) fn u8(&mut self) -> Result<u8, Error> {
        // Called only to move on to a `Continue` record.
        self.has_more();
        self.data.split_off_first().copied().ok_or_else(incomplete_error)
    }

    pub(super) fn u16(&mut self) -> Result<u16, Error> {
        Ok(u16::from_le_bytes([self.u8()?, self.u8()?]))
    }

    pub(super) fn u32(&mut self) -> Result<u32, Error> {
        Ok(u32::from(self.u16()?) | u32::from(self.u16()?) << 16)
    }

    pub(super) fn u64(&mut self) -> Result<u64, Error> {
        Ok(u64::from(self.u32()?) | u64::from(self.u32()?) << 32)
    }

    /// Reads several 16-bit fields.
    pub(super) fn fields<const N: usize>(&mut self) -> Result<[u32; N], Error> {
        let mut fields = [0; N];
        for field in &mut fields {
            *field = self.u16()?.into();
        }
        Ok(fields)
    }

    /// Reads a string with a 16-bit length prefix. The result is as for [`Record::characters`].
    pub(super) fn text(&mut self) -> Result<(String, Vec<u32>), Error> {
        let length = self.u16()?;
        if length == 0 && !self.has_more() {
            Ok(Default::default())
        } else {
            self.characters(length)
        }
    }

    /// Reads a string of `length` characters (MS-XLS 2.5.293). Also returns the indexes of the
    /// fonts that format its non-blank parts.
    pub(super) fn characters(&mut self, length: u16) -> Result<(String, Vec<u32>), Error> {
        let mut flags = self.u8()?;
        // The flag 8 announces formatting runs, and the flag 4 announces phonetic data. Both follow
        // the characters.
        let run_count = if flags & 8 == 0 { 0 } else { self.u16()? };
        let phonetic_bytes = if flags & 4 == 0 { 0 } else { self.u32()? };
        let mut utf16_units = Vec::new();
        for _ in 0..length {
            // Each `Continue` record starts with a new flags byte, which selects 8-bit or 16-bit
            // characters.
            while self.data.is_empty() {
                flags = self.u8()?;
            }
            utf16_units.push(if flags & 1 == 0 { self.u8()?.into() } else { self.u16()? });
        }
        let text = String::from_utf16(&utf16_units).map_err(damaged)?;
        let runs =
            (0..run_count).map(|_| self.fields()).collect::<Result<Vec<[u32; 2]>, Error>>()?;
        let mut fonts = Vec::new();
        for [start, font] in runs.into_iter().rev() {
            if utf16_units.drain(utf16_units.len().min(start as usize)..).any(|unit| unit > 0x20) {
                fonts.push(font);
            }
        }
        (0..phonetic_bytes).try_for_each(|_| self.u8().map(drop))?;
        Ok((text, fonts))
    }
}
