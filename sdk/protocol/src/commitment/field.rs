//! Fields: the leaf values of a document, each with its JSON pointer.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Decoder, Encode, Encoder, data::Type, decode, encode};

use super::{Problem, Unfit};
use crate::hash::{Hash, tagged};

/// Maximum number of fields in a record: enough for a declaration of 999 items with 60 fields each.
/// It is a power of two, because a record's Merkle tree is padded to such a number of leaves.
pub const MAX_FIELDS: usize = 65_536;

/// Maximum length of a JSON pointer in bytes: several times the longest pointer in any schema.
pub const MAX_POINTER_BYTES: usize = 512;

/// Maximum nesting depth of objects and lists: shallow enough for a recursive parser in any
/// language.
pub const MAX_DEPTH: usize = 32;

/// Maximum length of a string value in bytes: enough for a full inspection report. Images are
/// stored as separate files.
pub const MAX_TEXT_BYTES: usize = 65_535;

/// Maximum size in bytes of a document's JSON text, and of all pointers and strings of a record
/// together. Nodes transfer a record in one piece.
pub const MAX_RECORD_BYTES: usize = 4 * 1024 * 1024;

/// The largest allowed integer, 2^53 - 1; its negative is the smallest. JSON parsers read this
/// range exactly (RFC 8259 section 6).
pub const MAX_INTEGER: i64 = (1 << 53) - 1;

/// The value of a field. CBOR: a text string, boolean, null, integer, empty array or empty map.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    /// A string, exactly as written, without normalization.
    Text(String),
    /// True or false.
    Bool(bool),
    /// Null, which differs from an absent field.
    Null,
    /// An integer of magnitude up to [`MAX_INTEGER`]. Other numbers are written as strings, so that
    /// each has one encoding.
    Integer(i64),
    /// An empty list. A non-empty list is represented by the fields of its elements.
    EmptyList,
    /// An empty object. A non-empty object is represented by its fields.
    EmptyObject,
}

/// A leaf value of a document, with its JSON pointer. CBOR `[pointer, value]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Field {
    /// JSON pointer (RFC 6901), such as `/goods/0/origin`; empty if the whole document is a single
    /// value.
    #[n(0)]
    pub pointer: String,
    /// The value at the pointer.
    #[n(1)]
    pub value: Value,
}

impl Field {
    /// Hashes the field with `salt` to produce its Merkle leaf. `buffer` is reusable scratch space.
    pub(super) fn leaf(&self, salt: &Hash, buffer: &mut Vec<u8>) -> Hash {
        buffer.clear();
        encode(&self.value, &mut *buffer).expect("writing into a vector does not fail");
        let pointer_length = (self.pointer.len() as u16).to_be_bytes();
        let parts = [salt.as_bytes().as_slice(), &pointer_length, self.pointer.as_bytes(), buffer];
        tagged("precinto/record-leaf", &parts)
    }

    fn validation_error(&self) -> Option<Unfit> {
        let value_error = match &self.value {
            Value::Text(text) => (text.len() > MAX_TEXT_BYTES).then_some(Unfit::LongText),
            Value::Integer(integer) => {
                (integer.unsigned_abs() > MAX_INTEGER as u64).then_some(Unfit::LargeInteger)
            }
            _ => None,
        };
        pointer_error(&self.pointer).or(value_error)
    }

    /// Returns the combined length of the pointer and the text value, in bytes.
    fn size(&self) -> usize {
        let text_bytes = if let Value::Text(text) = &self.value { text.len() } else { 0 };
        self.pointer.len() + text_bytes
    }

    /// Whether the field is at or below the pointer `ancestor`.
    pub(super) fn is_within(&self, ancestor: &str) -> bool {
        let rest = self.pointer.strip_prefix(ancestor);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// Returns the reason why a pointer is invalid, if it is. A valid pointer is empty or has the form
/// `/name/name/...`, and uses `~` only in the escapes `~0` and `~1`.
/// [`Unfit::NoPointer`] means that the syntax is wrong, not that the pointer is absent.
pub(super) fn pointer_error(pointer: &str) -> Option<Unfit> {
    if pointer.len() > MAX_POINTER_BYTES {
        return Some(Unfit::LongPointer);
    }
    if pointer.starts_with(|first| first != '/') {
        return Some(Unfit::NoPointer);
    }
    let mut depth = 0;
    let mut bytes = pointer.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'/' => depth += 1,
            b'~' if !matches!(bytes.next(), Some(b'0' | b'1')) => return Some(Unfit::NoPointer),
            _ => {}
        }
    }
    (depth > MAX_DEPTH).then_some(Unfit::Deep)
}

/// Checks that `fields`, ascending by pointer, can form one record, and appends each validation
/// error to `problems`.
pub(super) fn check<'a>(
    fields: impl ExactSizeIterator<Item = &'a Field> + Clone,
    problems: &mut Vec<Problem>,
) {
    let size = || fields.clone().map(Field::size).sum::<usize>();
    let record_error = match fields.len() {
        0 => problems.is_empty().then_some(Unfit::Empty),
        1..=MAX_FIELDS => (size() > MAX_RECORD_BYTES).then_some(Unfit::Large),
        _ => Some(Unfit::ManyFields),
    };
    problems.extend(record_error.map(|error| Problem::at("", error)));
    // A stack of the earlier pointers that are string prefixes of the current pointer. Each entry
    // extends the entries below it, so the nesting check looks only at the top.
    let mut prefixes: Vec<&str> = Vec::new();
    for field in fields {
        while prefixes.pop_if(|last| !field.pointer.starts_with(*last)).is_some() {}
        let overlaps_earlier_field = prefixes.last().is_some_and(|last| field.is_within(last));
        prefixes.push(&field.pointer);
        let error = field.validation_error().or(overlaps_earlier_field.then_some(Unfit::Repeated));
        problems.extend(error.map(|error| Problem::at(&field.pointer, error)));
    }
}

impl<C> Encode<C> for Value {
    fn encode<W: encode::Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        match self {
            Value::Text(text) => e.str(text)?,
            Value::Bool(boolean) => e.bool(*boolean)?,
            Value::Null => e.null()?,
            Value::Integer(integer) => e.i64(*integer)?,
            Value::EmptyList => e.array(0)?,
            Value::EmptyObject => e.map(0)?,
        };
        Ok(())
    }
}

impl<'b, C> Decode<'b, C> for Value {
    fn decode(d: &mut Decoder<'b>, _: &mut C) -> Result<Self, decode::Error> {
        let require_empty = |length, value| match length {
            Some(0) => Ok(value),
            _ => Err(decode::Error::message("a list or object used as a value must be empty")),
        };
        match d.datatype()? {
            Type::String => Ok(Value::Text(d.str()?.into())),
            Type::Bool => Ok(Value::Bool(d.bool()?)),
            Type::Null => d.null().map(|()| Value::Null),
            Type::Array => require_empty(d.array()?, Value::EmptyList),
            Type::Map => require_empty(d.map()?, Value::EmptyObject),
            _ => Ok(Value::Integer(d.i64()?)),
        }
    }
}
