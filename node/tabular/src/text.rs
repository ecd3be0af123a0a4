//! A stream of decoded text that tracks its line number.

use std::io::{Read, Seek};

use encoding_rs::{Decoder, DecoderResult};

use crate::{Error, encoding::Charset};

pub(crate) const CHUNK_BYTES: u64 = 64 << 10;

/// Returns an error that suggests choosing another encoding.
pub(crate) fn encoding_error(code: &'static str, message: impl Into<String>) -> Error {
    let hint = "save the file as UTF-8, or name its encoding, such as windows-1252, macroman, cp850 or euc-kr";
    Error::new(code, message, hint).with_remedy(crate::Remedy::without_choices("encoding"))
}

pub(crate) trait Input: Read + Seek {}
impl<T: Read + Seek> Input for T {}

/// A text file that can be read several times.
pub(crate) struct Source<'a> {
    pub(crate) input: &'a mut dyn Input,
    pub(crate) encoding: Charset,
}

impl Source<'_> {
    /// Starts a pass at the first character.
    pub(crate) fn read_from_start(&mut self) -> Result<Text<'_>, Error> {
        self.input.rewind().map_err(Error::io)?;
        Ok(Text {
            input: &mut *self.input,
            encoding: self.encoding,
            decoder: match self.encoding {
                Charset::Web(encoding) => Some(encoding.new_decoder_with_bom_removal()),
                _ => None,
            },
            raw: Vec::new(),
            decoded: String::new(),
            position: 0,
            remaining_input: RemainingInput::Unread,
            lines: Lines::default(),
            offset: 0,
        })
    }
}

/// Counts lines that end with CR, LF or CRLF.
#[derive(Default)]
pub(crate) struct Lines {
    line_end_count: u64,
    after_cr: bool,
}

impl Lines {
    pub(crate) fn feed(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            if byte == b'\r' || (byte == b'\n' && !self.after_cr) {
                self.line_end_count += 1;
            }
            self.after_cr = byte == b'\r';
        }
    }

    pub(crate) fn current(&self) -> u64 {
        self.line_end_count + 1
    }
}

/// State of the input that follows the decoded chunk.
enum RemainingInput {
    Unread,
    Malformed,
    Ended,
}

/// One pass over a file, as bytes of UTF-8.
pub(crate) struct Text<'a> {
    input: &'a mut dyn Input,
    encoding: Charset,
    /// `None` for a DOS code page, which is decoded without state.
    decoder: Option<Decoder>,
    raw: Vec<u8>,
    decoded: String,
    /// Index of the next unconsumed byte in `decoded`.
    position: usize,
    remaining_input: RemainingInput,
    lines: Lines,
    /// Number of decoded bytes consumed since the start of the file.
    offset: u64,
}

impl Text<'_> {
    pub(crate) fn line(&self) -> u64 {
        self.lines.current()
    }

    /// Number of decoded bytes that were consumed.
    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// Returns the next bytes without consuming them. The slice is empty at the end of the file.
    pub(crate) fn chunk(&mut self) -> Result<&[u8], Error> {
        while self.position == self.decoded.len() {
            match self.remaining_input {
                RemainingInput::Unread => self.decode()?,
                RemainingInput::Ended => break,
                RemainingInput::Malformed => {
                    let message = format!("the text is not valid {}", self.encoding.name());
                    return Err(encoding_error("bad-encoding", message).at_line(self.line()));
                }
            }
        }
        Ok(&self.decoded.as_bytes()[self.position..])
    }

    fn decode(&mut self) -> Result<(), Error> {
        // Hold back the last two bytes, so that a trailing Ctrl-Z (the DOS end-of-file marker) is
        // always in the final chunk, where it is removed.
        (&mut *self.input).take(CHUNK_BYTES).read_to_end(&mut self.raw).map_err(Error::io)?;
        let is_last_chunk = (self.raw.len() as u64) < CHUNK_BYTES;
        let length = if is_last_chunk { self.raw.len() } else { self.raw.len() - 2 };
        self.position = 0;
        self.decoded.clear();
        // Reserve enough for the worst case: three output bytes per input byte, plus a partial
        // character left over from the previous chunk.
        self.decoded.reserve(length * 3 + 32);
        let raw = &self.raw[..length];
        let result = match &mut self.decoder {
            Some(decoder) => {
                decoder
                    .decode_to_string_without_replacement(raw, &mut self.decoded, is_last_chunk)
                    .0
            }
            None => {
                self.decoded = self.encoding.decode(raw);
                DecoderResult::InputEmpty
            }
        };
        self.raw.drain(..length);
        // Treat C1 control characters as invalid input. For single-byte encodings, encoding_rs maps
        // unassigned bytes to them instead of failing.
        if matches!(self.encoding, Charset::Web(encoding) if encoding.is_single_byte())
            && !self.decoded.is_ascii()
            && let Some(invalid_offset) = self.decoded.find(|it| matches!(it, '\u{80}'..='\u{9f}'))
        {
            self.decoded.truncate(invalid_offset);
            self.remaining_input = RemainingInput::Malformed;
        } else if result != DecoderResult::InputEmpty {
            self.remaining_input = RemainingInput::Malformed;
        } else if is_last_chunk {
            self.decoded.truncate(self.decoded.trim_end_matches('\u{1a}').len());
            self.remaining_input = RemainingInput::Ended;
        }
        Ok(())
    }

    /// Consumes bytes that `chunk` or `peek` returned.
    pub(crate) fn consume(&mut self, count: usize) {
        self.lines.feed(&self.decoded.as_bytes()[self.position..self.position + count]);
        self.position += count;
        self.offset += count as u64;
    }

    pub(crate) fn peek(&mut self) -> Result<Option<u8>, Error> {
        Ok(self.chunk()?.first().copied())
    }

    /// Consumes the next byte if it is `byte`.
    pub(crate) fn consume_if(&mut self, byte: u8) -> Result<bool, Error> {
        let is_match = self.peek()? == Some(byte);
        self.consume(usize::from(is_match));
        Ok(is_match)
    }

    /// Skips white space, and returns the next byte without consuming it.
    pub(crate) fn peek_after_whitespace(&mut self) -> Result<Option<u8>, Error> {
        while self.peek()?.is_some_and(|it| it.is_ascii_whitespace()) {
            self.consume(1);
        }
        self.peek()
    }

    /// Appends bytes to `out` until `stop` returns true for a byte, and returns that byte without
    /// consuming it. Returns `None` at the end of the file, or if `out` has grown beyond `limit`.
    pub(crate) fn read_until(
        &mut self,
        out: &mut Vec<u8>,
        limit: usize,
        mut stop: impl FnMut(u8) -> bool,
    ) -> Result<Option<u8>, Error> {
        loop {
            let chunk = self.chunk()?;
            let count = chunk.iter().position(|it| stop(*it)).unwrap_or(chunk.len());
            let stop_byte = chunk.get(count).copied();
            out.extend_from_slice(&chunk[..count]);
            self.consume(count);
            if out.len() > limit {
                return Ok(None);
            }
            if stop_byte.is_some() || count == 0 {
                return Ok(stop_byte);
            }
        }
    }
}

pub(crate) fn is_line_end(byte: u8) -> bool {
    byte == b'\n' || byte == b'\r'
}
