//! Reads XML documents whose root holds a list of small elements. The caller interprets the
//! elements.

use std::io::{self, BufRead, Read, Seek};

use encoding_rs::{Encoding, UTF_8};
use quick_xml::{
    Reader, XmlVersion,
    escape::unescape,
    events::{BytesStart, Event},
};

use crate::{
    Error, MAX_ROW_BYTES, Options,
    encoding::{self, Charset},
    kind::{Kind, unsupported_xml},
    table::trim,
    text::{Input, Source, Text, encoding_error},
};

/// Deepest nesting of elements.
const MAX_DEPTH: usize = 32;
/// Maximum number of attributes of one element.
const MAX_ATTRIBUTES: usize = 64;
/// Longest XML declaration, in bytes.
const MAX_DECLARATION_BYTES: u64 = 1024;

/// An element with its content. Names are local names, without their prefix.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Element {
    /// Name of the element.
    pub name: String,
    /// Line on which the start tag ends, counted from 1.
    pub line: u64,
    /// Names and values of the attributes, without namespace declarations.
    pub attributes: Vec<(String, String)>,
    /// The element's own text, trimmed, with references resolved.
    pub text: String,
    /// The child elements, in order.
    pub children: Vec<Element>,
}

impl Element {
    /// Returns the value of an attribute.
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }
}

/// Passes each child of the element `root` to `visit`, and returns the name of the document's
/// encoding. Returns `None` if the file is not XML.
///
/// # Errors
/// If the document has another root or a DTD, is not well formed, or has a child of more than
/// [`MAX_ROW_BYTES`]; and any error of `visit`.
pub fn xml_elements(
    mut input: impl Read + Seek,
    options: &Options,
    root: &str,
    mut visit: impl FnMut(Element) -> Result<(), Error>,
) -> Result<Option<&'static str>, Error> {
    let Kind::Xml(detected_encoding) = crate::kind_of(&mut input)? else { return Ok(None) };
    let encoding = choose_encoding(&mut input, detected_encoding, options)?;
    let mut source = Source { input: &mut input, encoding };
    let mut reader = Reader::from_reader(BoundedText { text: source.read_from_start()?, start: 0 });
    reader.config_mut().expand_empty_elements = true;
    // The open elements, from the root down.
    let mut open_elements: Vec<Element> = Vec::new();
    let mut buffer = Vec::new();
    let mut has_root = false;
    loop {
        buffer.clear();
        let event = reader.read_event_into(&mut buffer);
        let line = reader.get_ref().text.line();
        if reader.get_ref().exceeds_limit() {
            let message = format!("an element has more than {MAX_ROW_BYTES} bytes");
            return Err(Error::new("too-large", message, "shorten the element").at_line(line));
        }
        match event.map_err(|error| malformed(error, line))? {
            Event::Start(tag) => {
                let element = parse_start_tag(&tag, line)?;
                if open_elements.len() == MAX_DEPTH {
                    return Err(malformed("the elements are nested too deeply", line));
                } else if open_elements.is_empty() && has_root {
                    return Err(malformed("a second document follows the first", line));
                } else if open_elements.is_empty() && element.name != root {
                    return Err(unsupported_xml());
                }
                has_root = true;
                open_elements.push(element);
            }
            Event::End(_) => {
                let mut element =
                    open_elements.pop().ok_or_else(|| malformed("no element is open", line))?;
                element.text = trim(&element.text).to_owned();
                match &mut open_elements[..] {
                    [] => {}
                    // Only the root is still open, so the closed element is a child of the root.
                    [_] => visit(element)?,
                    [.., parent] => parent.children.push(element),
                }
            }
            Event::Text(text) => add_text(&mut open_elements, &text, line)?,
            Event::CData(text) => add_text(&mut open_elements, &text, line)?,
            Event::GeneralRef(name) => {
                let reference = format!("&{};", &*name);
                let text = unescape(&reference).map_err(|error| malformed(error, line))?;
                add_text(&mut open_elements, &text, line)?;
            }
            Event::DocType(_) => {
                let message = "the XML document has a document type declaration (DTD)";
                return Err(Error::new("bad-xml", message, "remove the declaration").at_line(line));
            }
            Event::Eof if has_root && open_elements.is_empty() => return Ok(Some(encoding.name())),
            Event::Eof => return Err(malformed("the file ends before the document does", line)),
            _ => {}
        }
        if open_elements.len() <= 1 {
            let bounded = reader.get_mut();
            bounded.start = bounded.text.offset();
        }
    }
}

fn malformed(cause: impl ToString, line: u64) -> Error {
    // The parser's message may quote the file, so sanitize and shorten it.
    let cause: String = cause.to_string().chars().filter(|it| !it.is_control()).take(200).collect();
    let hint = "correct the file, or have its source write it again";
    Error::new("bad-xml", format!("the XML document is not well formed: {cause}"), hint)
        .at_line(line)
}

fn parse_start_tag(tag: &BytesStart<'_>, line: u64) -> Result<Element, Error> {
    let mut attributes = Vec::new();
    for (count, attribute) in tag.attributes().enumerate() {
        let attribute = attribute.map_err(|error| malformed(error, line))?;
        if count == MAX_ATTRIBUTES {
            return Err(malformed("an element has too many attributes", line));
        }
        if attribute.key.as_namespace_binding().is_none() {
            let value = attribute.normalized_value(XmlVersion::Implicit1_0);
            let value = value.map_err(|error| malformed(error, line))?;
            let name = attribute.key.local_name();
            let name: &str = name.as_ref();
            attributes.push((name.to_owned(), trim(&value).to_owned()));
        }
    }
    let name = tag.local_name();
    let name: &str = name.as_ref();
    Ok(Element { name: name.to_owned(), line, attributes, ..Element::default() })
}

fn add_text(open_elements: &mut [Element], text: &str, line: u64) -> Result<(), Error> {
    match open_elements {
        [_, .., element] => element.text.push_str(text),
        _ if trim(text).is_empty() => {}
        _ => return Err(malformed("text is outside the elements of the list", line)),
    }
    Ok(())
}

/// Chooses the encoding. In order of precedence: the file's first bytes, the user's option, the XML
/// declaration, and UTF-8.
fn choose_encoding(
    input: &mut dyn Input,
    detected_encoding: Option<&'static Encoding>,
    options: &Options,
) -> Result<Charset, Error> {
    if detected_encoding.is_some() || options.encoding.is_some() {
        return Ok(encoding::choose(input, detected_encoding, options)?.0);
    }
    let mut start = Vec::new();
    input.rewind().map_err(Error::io)?;
    (&mut *input).take(MAX_DECLARATION_BYTES).read_to_end(&mut start).map_err(Error::io)?;
    let start = String::from_utf8_lossy(&start).to_ascii_lowercase();
    // Ignore a declared encoding of UTF-16: the declaration was readable as ASCII, so the file
    // cannot be UTF-16.
    let label = declared_encoding(&start).filter(|it| !it.starts_with("utf-16")).unwrap_or("utf-8");
    let declared_options = Options { encoding: Some(label.to_owned()), ..Options::default() };
    let (charset, _) = encoding::choose(input, None, &declared_options)?;
    if matches!(charset, Charset::Web(encoding) if encoding.is_single_byte())
        && is_non_ascii_utf8(input)?
    {
        let message = format!("the document declares the encoding {label}, but its text is UTF-8");
        return Err(encoding_error("bad-encoding", message));
    }
    Ok(charset)
}

/// Extracts the encoding label from the XML declaration.
fn declared_encoding(start: &str) -> Option<&str> {
    let (declaration, _) = start.trim_start().strip_prefix("<?xml")?.split_once("?>")?;
    declaration.split_once("encoding")?.1.split(['"', '\'']).nth(1)
}

/// Whether the file is valid UTF-8 and contains at least one non-ASCII character.
fn is_non_ascii_utf8(input: &mut dyn Input) -> Result<bool, Error> {
    let mut source = Source { input, encoding: Charset::Web(UTF_8) };
    let mut text = source.read_from_start()?;
    let mut is_ascii = true;
    loop {
        let Ok(chunk) = text.chunk() else { return Ok(false) };
        let count = chunk.len();
        if count == 0 {
            return Ok(!is_ascii);
        }
        is_ascii &= chunk.is_ascii();
        text.consume(count);
    }
}

/// A reader of decoded text that fails when one child of the root grows too long. This bounds
/// memory, because the parser buffers whole tags and texts.
struct BoundedText<'a> {
    text: Text<'a>,
    /// Offset at which the current child starts.
    start: u64,
}

impl BoundedText<'_> {
    fn exceeds_limit(&self) -> bool {
        self.text.offset() - self.start > MAX_ROW_BYTES as u64
    }
}

impl Read for BoundedText<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut available = self.fill_buf()?;
        let count = available.read(buffer)?;
        self.text.consume(count);
        Ok(count)
    }
}

impl BufRead for BoundedText<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.exceeds_limit() {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.text.chunk().map_err(io::Error::other)
    }

    fn consume(&mut self, count: usize) {
        self.text.consume(count);
    }
}
