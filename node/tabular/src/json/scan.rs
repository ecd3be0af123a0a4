//! Splits a stream of JSON into values, and reports syntax errors with their line numbers.

use serde::de::IgnoredAny;

use crate::{
    Error,
    text::{Lines, Text, is_line_end},
};

/// The line on which a JSON value starts, and the value's text.
pub(super) type Value = (u64, String);

pub(super) struct Scanner<'a> {
    pub(super) text: Text<'a>,
    /// Longest value, in bytes.
    pub(super) max_value_bytes: usize,
}

impl Scanner<'_> {
    /// Returns the next non-empty line, without checking that it is JSON.
    pub(super) fn read_line(&mut self) -> Result<Option<Value>, Error> {
        while self.text.peek_after_whitespace()?.is_some() {
            let line = self.text.line();
            let mut bytes = Vec::new();
            self.text.read_until(&mut bytes, self.max_value_bytes, is_line_end)?;
            if bytes.len() > self.max_value_bytes {
                return Err(Error::long_row(line, self.max_value_bytes));
            }
            match crate::table::trim(&String::from_utf8_lossy(&bytes)) {
                "" => {}
                text => return Ok(Some((line, text.to_owned()))),
            }
        }
        Ok(None)
    }

    /// Reads the next value, and checks that it is valid JSON.
    pub(super) fn read_value(&mut self) -> Result<Value, Error> {
        self.text.peek_after_whitespace()?;
        let line = self.text.line();
        let mut bytes = Vec::new();
        let mut depth = 0_usize;
        let mut in_string = false;
        let mut is_escaped = false;
        let mut has_ended = false;
        let mut has_started = false;
        self.text.read_until(&mut bytes, self.max_value_bytes, |byte| {
            let is_delimiter = matches!(byte, b',' | b']' | b'}') || byte.is_ascii_whitespace();
            if has_ended || (has_started && depth == 0 && !in_string && is_delimiter) {
                return true;
            }
            has_started = true;
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' => is_escaped = in_string,
                b'"' => {
                    in_string = !in_string;
                    has_ended = !in_string && depth == 0;
                }
                b'{' | b'[' if !in_string => depth += 1,
                b'}' | b']' if !in_string => {
                    depth = depth.saturating_sub(1);
                    has_ended = depth == 0;
                }
                _ => {}
            }
            false
        })?;
        match serde_json::from_slice::<IgnoredAny>(&bytes) {
            // Report a syntax error, unless the value only ends early because `read_until` stopped
            // at the size limit. The next arm reports that case.
            Err(error) if !error.is_eof() || bytes.len() <= self.max_value_bytes => {
                // Convert the error's position to a byte offset and count the lines again, because
                // serde_json treats only LF as a line end. Its column points to the last byte that
                // it read.
                let earlier_lines =
                    bytes.split_inclusive(|it| *it == b'\n').take(error.line().saturating_sub(1));
                let bytes_read = earlier_lines.map(<[u8]>::len).sum::<usize>() + error.column();
                let (valid_prefix, remainder) =
                    bytes.split_at(bytes_read.saturating_sub(1).min(bytes.len()));
                let (valid_prefix, cause) = match (valid_prefix.trim_ascii_end(), remainder.first())
                {
                    (valid_prefix @ [.., b','], Some(b'}' | b']')) if !error.is_eof() => {
                        (valid_prefix, "trailing comma".into())
                    }
                    _ => (valid_prefix, error_cause(&error)),
                };
                let mut lines = Lines::default();
                lines.feed(valid_prefix);
                Err(syntax_error(&cause, line + lines.current() - 1))
            }
            _ if bytes.len() > self.max_value_bytes => {
                Err(Error::long_row(line, self.max_value_bytes))
            }
            _ => Ok((line, String::from_utf8_lossy(&bytes).into_owned())),
        }
    }

    /// Consumes `byte`, which must be the next one after white space.
    pub(super) fn expect(&mut self, byte: u8) -> Result<(), Error> {
        self.text.peek_after_whitespace()?;
        if self.text.consume_if(byte)? {
            return Ok(());
        }
        Err(syntax_error(&format!("expected `{}`", char::from(byte)), self.text.line()))
    }

    /// Moves to the next entry of an array or object. If there is none, consumes the `close`
    /// bracket and returns false.
    pub(super) fn advance_to_entry(&mut self, is_first: bool, close: u8) -> Result<bool, Error> {
        if self.text.peek_after_whitespace()?.is_none() {
            return Err(syntax_error(
                &format!("the file ends before `{}`", char::from(close)),
                self.text.line(),
            ));
        }
        if self.text.consume_if(close)? {
            return Ok(false);
        }
        if !is_first {
            let line = self.text.line();
            self.expect(b',')?;
            if self.text.peek_after_whitespace()? == Some(close) {
                return Err(syntax_error("trailing comma", line));
            }
        }
        Ok(true)
    }

    /// Passes each element of the next value, an array, to `visit`.
    pub(super) fn for_each_element<E: From<Error>>(
        &mut self,
        mut visit: impl FnMut(Value) -> Result<(), E>,
    ) -> Result<(), E> {
        self.expect(b'[')?;
        let mut is_first = true;
        while self.advance_to_entry(is_first, b']')? {
            visit(self.read_value()?)?;
            is_first = false;
        }
        Ok(())
    }

    /// Returns the name of an object's next field, and moves to the field's value.
    pub(super) fn read_key(&mut self) -> Result<String, Error> {
        let (line, text) = self.read_value()?;
        let key =
            serde_json::from_str(&text).map_err(|_| syntax_error("key must be a string", line))?;
        self.expect(b':')?;
        self.text.peek_after_whitespace()?;
        Ok(key)
    }
}

pub(super) fn syntax_error(cause: &str, line: u64) -> Error {
    let hint = "correct the syntax on this line or at the end of the line above";
    Error::new("not-json", format!("invalid JSON: {cause}"), hint).at_line(line)
}

/// Returns the error's message without its position, which is relative to the value.
pub(super) fn error_cause(error: &serde_json::Error) -> String {
    let message = error.to_string();
    message.rsplit_once(" at line ").map_or(message.as_str(), |(cause, _)| cause).to_owned()
}
