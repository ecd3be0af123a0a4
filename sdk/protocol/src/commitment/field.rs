//! Fields: what stands where in a document.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Decoder, Encode, Encoder, data::Type, decode, encode};

use super::{Problem, Unfit};
use crate::hash::{Hash, tagged};

/// Fields of a record: a declaration of 999 items with 60 fields each. A power of two, as leaves are.
pub const MAX_FIELDS: usize = 65_536;

/// A JSON pointer, in bytes: several times the longest in any schema.
pub const MAX_POINTER_BYTES: usize = 512;

/// Objects and lists within each other: programs in every language can go so deep by recursion.
pub const MAX_DEPTH: usize = 32;

/// A text, in bytes: the full report of an inspection. Images are files beside the record.
pub const MAX_TEXT_BYTES: usize = 65_535;

/// A document as text, and the pointers and texts of a record together, in bytes: what nodes hand to each
/// other in one piece.
pub const MAX_RECORD_BYTES: usize = 4 * 1024 * 1024;

/// The largest integer, 2^53 - 1; its negative is the smallest. All programs read these exactly (RFC
/// 8259 section 6).
pub const MAX_INTEGER: i64 = (1 << 53) - 1;

/// What stands at a place in a document. CBOR: the text, truth value, null, integer, or the empty array or
/// map itself.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    /// A text, as it was given: no normalization.
    Text(String),
    /// True or false.
    Bool(bool),
    /// Null, which is not the same as no field.
    Null,
    /// Within [`MAX_INTEGER`]. Other numbers are written as text, so that there is one form of each.
    Integer(i64),
    /// A list without elements. Others are their elements.
    EmptyList,
    /// An object without fields. Others are their fields.
    EmptyObject,
}

/// A place in a document that has no places within it, and what stands there. CBOR `[pointer, value]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Field {
    /// JSON pointer (RFC 6901): `/goods/0/origin`; empty for a document that is but one value.
    #[n(0)]
    pub pointer: String,
    /// What stands there.
    #[n(1)]
    pub value: Value,
}

impl Field {
    /// The leaf of a field with this salt. `buffer` is room to write in, used again and again.
    pub(super) fn leaf(&self, salt: &Hash, buffer: &mut Vec<u8>) -> Hash {
        buffer.clear();
        encode(&self.value, &mut *buffer).expect("writing into a vector does not fail");
        let length = (self.pointer.len() as u16).to_be_bytes();
        let parts = [salt.as_bytes().as_slice(), &length, self.pointer.as_bytes(), buffer];
        tagged("precinto/record-leaf", &parts)
    }

    fn unfit(&self) -> Option<Unfit> {
        let of_value = match &self.value {
            Value::Text(text) => (text.len() > MAX_TEXT_BYTES).then_some(Unfit::LongText),
            Value::Integer(integer) => {
                (integer.unsigned_abs() > MAX_INTEGER as u64).then_some(Unfit::LargeInteger)
            }
            _ => None,
        };
        unfit_pointer(&self.pointer).or(of_value)
    }

    /// Bytes of its pointer and text.
    fn size(&self) -> usize {
        let text = if let Value::Text(text) = &self.value { text.len() } else { 0 };
        self.pointer.len() + text
    }

    /// Whether it is at this place or within it.
    pub(super) fn is_within(&self, place: &str) -> bool {
        let rest = self.pointer.strip_prefix(place);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// Why there can be no field at a pointer. One is nothing, or names that each follow a slash, with `~` only in
/// `~0` and `~1`.
pub(super) fn unfit_pointer(pointer: &str) -> Option<Unfit> {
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

/// Finds what keeps fields, ascending by pointer, from being those of one record.
pub(super) fn check<'a>(
    fields: impl ExactSizeIterator<Item = &'a Field> + Clone,
    problems: &mut Vec<Problem>,
) {
    let size = || fields.clone().map(Field::size).sum::<usize>();
    let whole = match fields.len() {
        0 => problems.is_empty().then_some(Unfit::Empty),
        1..=MAX_FIELDS => (size() > MAX_RECORD_BYTES).then_some(Unfit::Large),
        _ => Some(Unfit::ManyFields),
    };
    problems.extend(whole.map(|unfit| Problem::at("", unfit)));
    // Fields that this one's pointer begins with. If it is within any of them, it is within the last: each
    // of them begins with those before.
    let mut begun: Vec<&str> = Vec::new();
    for field in fields {
        while begun.pop_if(|last| !field.pointer.starts_with(*last)).is_some() {}
        let repeated = begun.last().is_some_and(|last| field.is_within(last));
        begun.push(&field.pointer);
        let unfit = field.unfit().or(repeated.then_some(Unfit::Repeated));
        problems.extend(unfit.map(|unfit| Problem::at(&field.pointer, unfit)));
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
            Value::Bool(truth) => e.bool(*truth)?,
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
        let empty = |length, value| match length {
            Some(0) => Ok(value),
            _ => Err(decode::Error::message("a list or object used as a value must be empty")),
        };
        match d.datatype()? {
            Type::String => Ok(Value::Text(d.str()?.into())),
            Type::Bool => Ok(Value::Bool(d.bool()?)),
            Type::Null => d.null().map(|()| Value::Null),
            Type::Array => empty(d.array()?, Value::EmptyList),
            Type::Map => empty(d.map()?, Value::EmptyObject),
            _ => Ok(Value::Integer(d.i64()?)),
        }
    }
}
