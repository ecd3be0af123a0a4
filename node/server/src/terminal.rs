//! Keeps text from controlling the terminal that shows it.
//!
//! Another member chooses the text of a rejection, a name or a remark. Control characters in it
//! could move the cursor and overwrite other lines, and bidirectional controls could reorder a
//! line.

use std::io::{self, Write};

/// Whether a character controls a terminal, or changes the order of the characters after it.
pub fn is_control(character: char) -> bool {
    character.is_control() || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// A writer that replaces each [control character](is_control) except line feeds and tabs with an
/// escape such as `\u001b`. JSON keeps its value, because that is also JSON's escape.
pub struct Escaping<W> {
    out: W,
    /// The start of a character whose other bytes have not been written yet.
    incomplete: Vec<u8>,
}

impl<W: Write> Escaping<W> {
    /// Wraps `out`, which gets one write for each write to the wrapper.
    pub fn new(out: W) -> Escaping<W> {
        Escaping { out, incomplete: Vec::new() }
    }
}

impl<W: Write> Write for Escaping<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let is_harmless = |byte: &u8| matches!(byte, b' '..=b'~' | b'\n' | b'\t');
        if self.incomplete.is_empty() && bytes.iter().all(is_harmless) {
            return self.out.write(bytes);
        }
        let mut input = std::mem::take(&mut self.incomplete);
        input.extend_from_slice(bytes);
        let mut escaped = String::new();
        let mut chunks = input.utf8_chunks().peekable();
        while let Some(chunk) = chunks.next() {
            for character in chunk.valid().chars() {
                match is_control(character) && !matches!(character, '\n' | '\t') {
                    true => escaped += &format!("\\u{:04x}", u32::from(character)),
                    false => escaped.push(character),
                }
            }
            match chunks.peek() {
                Some(_) => escaped.push(char::REPLACEMENT_CHARACTER),
                None => self.incomplete = chunk.invalid().into(),
            }
        }
        self.out.write_all(escaped.as_bytes())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn escaped(text: &[u8], part_length: usize) -> String {
        let mut out = Vec::new();
        let mut writer = Escaping::new(&mut out);
        text.chunks(part_length).for_each(|part| writer.write_all(part).unwrap());
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn controls_are_escaped_wherever_the_writes_split_them() {
        let text = "a\u{1b}[2K\r\u{7f}\u{9b}\u{202e}\u{2066}ñ\u{1f34c}\t\n";
        let expected = "a\\u001b[2K\\u000d\\u007f\\u009b\\u202e\\u2066ñ\u{1f34c}\t\n";
        for part_length in 1..=text.len() {
            assert_eq!(escaped(text.as_bytes(), part_length), expected);
        }
        assert_eq!(escaped(b"\x9b2K", 1), "\u{fffd}2K");
    }

    #[test]
    fn json_keeps_its_value() {
        let text = "\\\u{9b}\u{1b}\u{202e}\n";
        let json = escaped(&serde_json::to_vec(text).unwrap(), 64);
        assert!(!json.contains(is_control));
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
    }
}
