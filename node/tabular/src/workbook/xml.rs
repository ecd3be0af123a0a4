//! Walks through the XML parts of a workbook, without regard to namespaces.

use std::{
    borrow::Cow,
    io::{BufReader, Read, Seek},
};

use quick_xml::{
    Reader, XmlVersion,
    escape::unescape,
    events::{BytesStart, Event},
};
use zip::ZipArchive;

use super::damaged;
use crate::Error;

/// Deepest nesting of elements.
const MAX_DEPTH: usize = 256;

/// An opening or closing tag with its element name, or a piece of text.
pub(super) enum Node<'a> {
    Open(&'a str, Tag<'a>),
    Close(&'a str),
    Text(&'a str),
}

#[derive(Clone, Copy)]
pub(super) struct Tag<'a>(&'a BytesStart<'a>);

impl<'a> Tag<'a> {
    /// Returns the values of several attributes, in the order of `names`.
    pub(super) fn get_many<const N: usize>(self, names: [&str; N]) -> [Option<Cow<'a, str>>; N] {
        let mut values = [const { None }; N];
        for attribute in self.0.attributes().with_checks(false).flatten() {
            let key = attribute.key.local_name();
            if let Some(index) = names.iter().position(|name| *name == key.as_ref()) {
                let unescaped = attribute
                    .value
                    .contains('&')
                    .then(|| attribute.normalized_value(XmlVersion::Implicit1_0));
                values[index] = Some(unescaped.and_then(Result::ok).unwrap_or(attribute.value));
                if values.iter().all(Option::is_some) {
                    break;
                }
            }
        }
        values
    }

    pub(super) fn get(self, name: &str) -> Option<Cow<'a, str>> {
        let [value] = self.get_many([name]);
        value
    }

    /// Returns an attribute's value, or an empty string if the attribute is missing.
    pub(super) fn text(self, name: &str) -> String {
        self.get(name).unwrap_or_default().into_owned()
    }

    pub(super) fn number(self, name: &str) -> Option<u32> {
        self.get(name)?.parse().ok()
    }

    pub(super) fn flag(self, name: &str) -> Option<bool> {
        self.get(name).map(|value| value == "1" || value.eq_ignore_ascii_case("true"))
    }
}

/// Parses the XML file at `path` in the archive and passes each node to `visit`. Returns `false` if
/// there is no such file.
pub(super) fn walk(
    zip: &mut ZipArchive<impl Read + Seek>,
    path: &str,
    mut visit: impl FnMut(Node<'_>) -> Result<(), Error>,
) -> Result<bool, Error> {
    let is_match =
        |name: &str| name.replace('\\', "/").trim_start_matches('/').eq_ignore_ascii_case(path);
    let Some(index) = zip.file_names().position(|name| name.is_ok_and(|name| is_match(&name)))
    else {
        return Ok(false);
    };
    let mut reader = Reader::from_reader(BufReader::with_capacity(
        64 << 10,
        zip.by_index(index).map_err(damaged)?,
    ));
    reader.config_mut().expand_empty_elements = true;
    reader.config_mut().check_end_names = false;
    let mut buffer = Vec::new();
    let mut depth = 0_usize;
    loop {
        buffer.clear();
        match reader.read_event_into(&mut buffer).map_err(damaged)? {
            Event::Start(_) if depth == MAX_DEPTH => {
                return Err(damaged("the XML is nested too deeply"));
            }
            Event::Start(tag) => {
                depth += 1;
                visit(Node::Open(tag.local_name().as_ref(), Tag(&tag)))?;
            }
            Event::End(tag) => {
                depth = depth.saturating_sub(1);
                visit(Node::Close(tag.local_name().as_ref()))?;
            }
            Event::Text(text) => visit(Node::Text(&text))?,
            Event::CData(text) => visit(Node::Text(&text))?,
            Event::GeneralRef(name) => {
                visit(Node::Text(&unescape(&format!("&{};", &*name)).map_err(damaged)?))?
            }
            Event::Eof => return Ok(true),
            _ => {}
        }
    }
}
