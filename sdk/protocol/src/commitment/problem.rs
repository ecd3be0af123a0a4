//! Validation errors of a record. Validation collects errors instead of stopping at the first.

use alloc::{string::String, vec::Vec};

use super::{MAX_DEPTH, MAX_FIELDS, MAX_POINTER_BYTES, MAX_RECORD_BYTES, MAX_TEXT_BYTES};

/// Maximum number of validation errors reported for one record: as many as a person can correct at
/// a time.
pub const MAX_PROBLEMS: usize = 100;

/// The kind of a validation error. No commitment can be computed for a document that has one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// The document is not valid JSON.
    #[error("not a valid JSON document: {0}")]
    NotJson(String),
    /// A string or name has an unpaired surrogate, which UTF-8 cannot encode.
    #[error("string has an unpaired surrogate: write the whole character")]
    HalfCharacter,
    /// A number with a fraction or an exponent.
    #[error("number has a fraction or an exponent: write decimals as strings, such as \"12.50\"")]
    Decimal,
    /// An integer is outside the range that all JSON parsers read exactly.
    #[error("integer is beyond 2^53 - 1: write it as a string")]
    LargeInteger,
    /// A field occurs twice, as with duplicate names in an object.
    #[error("duplicate field: keep only one")]
    Repeated,
    /// The pointer is not a valid JSON pointer.
    #[error("not a valid JSON pointer (RFC 6901)")]
    NoPointer,
    /// The pointer is longer than [`MAX_POINTER_BYTES`].
    #[error("the field's path is longer than {MAX_POINTER_BYTES} bytes")]
    LongPointer,
    /// The nesting is deeper than [`MAX_DEPTH`].
    #[error("objects and lists are nested more than {MAX_DEPTH} levels deep")]
    Deep,
    /// A string is longer than [`MAX_TEXT_BYTES`].
    #[error("string is longer than {MAX_TEXT_BYTES} bytes: store it as a file and record its hash")]
    LongText,
    /// The record or the disclosure has no fields.
    #[error("at least one field is required")]
    Empty,
    /// A field to be disclosed is not in the record.
    #[error("the record has no such field")]
    Missing,
    /// The record has more than [`MAX_FIELDS`] fields.
    #[error("more than {MAX_FIELDS} fields: split the record")]
    ManyFields,
    /// The record is larger than [`MAX_RECORD_BYTES`].
    #[error("more than {MAX_RECORD_BYTES} bytes: split the record, or store parts of it as files")]
    Large,
}

impl Unfit {
    /// Stable kebab-case code.
    pub fn code(&self) -> &'static str {
        match self {
            Unfit::NotJson(_) => "not-json",
            Unfit::HalfCharacter => "half-character",
            Unfit::Decimal => "decimal",
            Unfit::LargeInteger => "large-integer",
            Unfit::Repeated => "repeated",
            Unfit::NoPointer => "no-pointer",
            Unfit::LongPointer => "long-pointer",
            Unfit::Deep => "deep",
            Unfit::LongText => "long-text",
            Unfit::Empty => "empty",
            Unfit::Missing => "missing",
            Unfit::ManyFields => "many-fields",
            Unfit::Large => "large",
        }
    }
}

/// A validation error with its location. It displays the pointer in quotes, with control characters
/// escaped.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{pointer:?}: {unfit}")]
pub struct Problem {
    /// JSON pointer of the error's location; empty for the whole document.
    pub pointer: String,
    /// The kind of error.
    pub unfit: Unfit,
}

/// The validation errors of a record: at least one, at most [`MAX_PROBLEMS`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", .0.iter().map(|problem| alloc::format!("{problem}")).collect::<Vec<_>>().join("\n"))]
pub struct RecordError(pub Vec<Problem>);

impl Problem {
    /// Creates a validation error at `pointer`, which is truncated if it is too long.
    pub(super) fn at(pointer: &str, unfit: Unfit) -> Problem {
        Problem { pointer: pointer[..pointer.floor_char_boundary(MAX_POINTER_BYTES)].into(), unfit }
    }
}

impl RecordError {
    pub(super) fn fail_if_any(mut problems: Vec<Problem>) -> Result<(), RecordError> {
        problems.truncate(MAX_PROBLEMS);
        if problems.is_empty() { Ok(()) } else { Err(RecordError(problems)) }
    }
}
