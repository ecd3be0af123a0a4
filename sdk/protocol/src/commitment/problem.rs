//! What is wrong with a record: everything, not only the first thing.

use alloc::{string::String, vec::Vec};

use super::{MAX_DEPTH, MAX_FIELDS, MAX_POINTER_BYTES, MAX_RECORD_BYTES, MAX_TEXT_BYTES};

/// Problems that are told of one record: as many as a person corrects at a time.
pub const MAX_PROBLEMS: usize = 100;

/// Why a place in a document cannot be committed to.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// The document is no JSON.
    #[error("not a valid JSON document: {0}")]
    NotJson(String),
    /// A text or name that no UTF-8 can have.
    #[error("string has an unpaired surrogate: write the whole character")]
    HalfCharacter,
    /// A number with a fraction or an exponent.
    #[error("number has a fraction or an exponent: write decimals as strings, such as \"12.50\"")]
    Decimal,
    /// An integer that not every program reads exactly.
    #[error("integer is beyond 2^53 - 1: write it as a string")]
    LargeInteger,
    /// The same place twice: equal names in an object.
    #[error("duplicate field: keep only one")]
    Repeated,
    /// No JSON pointer.
    #[error("not a valid JSON pointer (RFC 6901)")]
    NoPointer,
    /// More than [`MAX_POINTER_BYTES`].
    #[error("the field's path is longer than {MAX_POINTER_BYTES} bytes")]
    LongPointer,
    /// More than [`MAX_DEPTH`].
    #[error("objects and lists are nested more than {MAX_DEPTH} levels deep")]
    Deep,
    /// More than [`MAX_TEXT_BYTES`].
    #[error("string is longer than {MAX_TEXT_BYTES} bytes: store it as a file and record its hash")]
    LongText,
    /// No field at all.
    #[error("at least one field is required")]
    Empty,
    /// To be shown, but not in the record.
    #[error("the record has no such field")]
    Missing,
    /// More than [`MAX_FIELDS`].
    #[error("more than {MAX_FIELDS} fields: split the record")]
    ManyFields,
    /// More than [`MAX_RECORD_BYTES`].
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

/// One thing that is wrong, and where. Its text has the pointer in quotes, control characters escaped.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{pointer:?}: {unfit}")]
pub struct Problem {
    /// JSON pointer of the place; empty for the whole document.
    pub pointer: String,
    /// What is wrong there.
    pub unfit: Unfit,
}

/// Why a record cannot be committed to: at least one problem, at most [`MAX_PROBLEMS`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", .0.iter().map(|problem| alloc::format!("{problem}")).collect::<Vec<_>>().join("\n"))]
pub struct RecordError(pub Vec<Problem>);

impl Problem {
    /// At this place; a pointer that is too long is cut.
    pub(super) fn at(pointer: &str, unfit: Unfit) -> Problem {
        Problem { pointer: pointer[..pointer.floor_char_boundary(MAX_POINTER_BYTES)].into(), unfit }
    }
}

impl RecordError {
    pub(super) fn unless_none(mut problems: Vec<Problem>) -> Result<(), RecordError> {
        problems.truncate(MAX_PROBLEMS);
        if problems.is_empty() { Ok(()) } else { Err(RecordError(problems)) }
    }
}
