//! Server-sent events (HTML Living Standard, section 9.2.6): bytes in, messages out.

use crate::error::ClientError;

/// Maximum size of a message, in bytes. A message carries an event's payload (at most 4 KiB, or 8
/// KiB as hex) and the payload's decoded form.
const MAX_MESSAGE_BYTES: usize = 256 * 1024;

/// A complete message. A message without data only updates the last event id.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Message {
    pub(crate) id: Option<String>,
    pub(crate) kind: Option<String>,
    pub(crate) data: String,
}

/// Splits a stream of bytes into messages.
#[derive(Debug, Default)]
pub(crate) struct Parser {
    /// Bytes after the last complete line.
    unparsed_bytes: Vec<u8>,
    /// The message being read.
    message: Message,
}

impl Parser {
    /// Consumes the next bytes, and returns the messages that they complete.
    pub(crate) fn push(&mut self, bytes: &[u8]) -> Result<Vec<Message>, ClientError> {
        self.unparsed_bytes.extend_from_slice(bytes);
        let mut messages = Vec::new();
        let mut start = 0;
        while let Some(length) = self.unparsed_bytes[start..].iter().position(|&byte| byte == b'\n')
        {
            let line =
                String::from_utf8_lossy(&self.unparsed_bytes[start..start + length]).into_owned();
            start += length + 1;
            let line = line.strip_suffix('\r').unwrap_or(&line);
            if !line.is_empty() {
                self.message.add_line(line);
            } else if self.message != Message::default() {
                messages.push(std::mem::take(&mut self.message));
            }
        }
        self.unparsed_bytes.drain(..start);
        if self.unparsed_bytes.len() + self.message.data.len() > MAX_MESSAGE_BYTES {
            return Err(ClientError::MessageTooLarge);
        }
        Ok(messages)
    }
}

impl Message {
    fn add_line(&mut self, line: &str) {
        let (field, value) = line.split_once(':').unwrap_or((line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match field {
            "id" => self.id = Some(value.to_owned()),
            "event" => self.kind = Some(value.to_owned()),
            "data" => {
                if !self.data.is_empty() {
                    self.data.push('\n');
                }
                self.data.push_str(value);
            }
            // Ignore unused fields, and comments (which have an empty field name).
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const STREAM: &[u8] =
        b"id: 3-1\n\n: keep-alive\n\nid: 4-0\r\nevent: closed\r\ndata: a\r\ndata: b\r\n\r\n";

    #[test]
    fn parsed_messages_do_not_depend_on_the_chunk_size() {
        let expected = vec![
            Message { id: Some("3-1".into()), ..Message::default() },
            Message { id: Some("4-0".into()), kind: Some("closed".into()), data: "a\nb".into() },
        ];
        for size in 1..=STREAM.len() {
            let mut parser = Parser::default();
            let mut messages = Vec::new();
            for piece in STREAM.chunks(size) {
                messages.extend(parser.push(piece).unwrap());
            }
            assert_eq!(messages, expected, "pieces of {size} bytes");
        }
    }

    #[test]
    fn a_line_over_the_size_limit_is_refused() {
        let mut parser = Parser::default();
        let bytes = vec![b'x'; MAX_MESSAGE_BYTES + 1];
        assert_matches!(parser.push(&bytes), Err(ClientError::MessageTooLarge));
    }
}
