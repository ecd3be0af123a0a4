//! Validation errors.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;
use serde_json::Value;

use crate::MAX_PROBLEMS;

/// A validation error at one location in a record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// Location of the error, as a JSON pointer (RFC 6901). For a missing field, it points to where
    /// the field belongs.
    pub pointer: String,
    /// Machine-readable kind of the error.
    pub code: Fault,
    /// Human-readable explanation of the error and of how to fix it.
    pub hint: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}", self.pointer, self.hint)
    }
}

macro_rules! faults {
    ($($(#[$doc:meta])* $variant:ident = $code:literal;)+) => {
        /// Kinds of validation errors. If one location has several errors, only the kind that comes
        /// first in this enum is reported, because it causes the others.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Fault {
            $($(#[$doc])* $variant,)+
        }

        impl Fault {
            /// All kinds.
            pub const ALL: &[Fault] = &[$(Fault::$variant),+];

            /// Returns the stable code of this kind.
            pub fn code(self) -> &'static str {
                match self { $(Fault::$variant => $code,)+ }
            }
        }
    };
}

faults! {
    /// The text exceeds [`crate::MAX_RECORD_BYTES`], or has too many values.
    TooLarge = "too-large";
    /// The text is not valid JSON.
    NotJson = "not-json";
    /// A field name is too long, or contains invisible characters.
    BadName = "bad-name";
    /// A field appears twice. Parsers would disagree on which value counts.
    FieldTwice = "field-twice";
    /// A string contains invisible characters, or characters that change the display order.
    Invisible = "invisible";
    /// A number is not an integer within ±(2^53-1). Parsers would round it differently.
    NotInteger = "not-integer";
    /// A required field is missing.
    Missing = "missing";
    /// The schema has no such field.
    UnknownField = "unknown-field";
    /// A value has the wrong JSON type, such as a string instead of a number.
    WrongType = "wrong-type";
    /// Too many characters, entries, or fields.
    TooLong = "too-long";
    /// Too few characters, entries, or fields.
    TooShort = "too-short";
    /// A value does not have the required format.
    WrongForm = "wrong-form";
    /// A value is not one of the few that the schema allows.
    UnknownValue = "unknown-value";
    /// A code is not in its code list, or not in this edition of the list.
    UnknownCode = "unknown-code";
    /// A number that is too small or too large.
    OutOfRange = "out-of-range";
    /// The check digit does not match, which indicates a typing error.
    CheckDigit = "check-digit";
    /// A list contains a duplicate entry.
    EntryTwice = "entry-twice";
    /// A value refers to an entry that is not in this record.
    Dangling = "dangling";
    /// An annotation is outside its image.
    OutsideImage = "outside-image";
    /// A time or a date is in the future.
    InFuture = "in-future";
    /// A time or a date is before one that must precede it.
    TooEarly = "too-early";
    /// A value contradicts another field.
    Contradiction = "contradiction";
    /// The node lacks the file of the published table that validates this code.
    TableMissing = "table-missing";
    /// Only a warning: a partner's agreements do not accept the record's schema.
    SchemaNotAccepted = "schema-not-accepted";
    /// Only a warning: a photo's file says where the photo was taken.
    PhotoHasPosition = "photo-has-position";
    /// Only a warning: a photo's file does not have the format that the record declares.
    PhotoFormat = "photo-format";
}

/// The errors found so far, by JSON pointer.
#[derive(Default)]
pub(crate) struct Problems(BTreeMap<String, Problem>);

impl Problems {
    /// Adds an error. Each pointer retains only the error whose [`Fault`] is declared first. Once
    /// there are [`MAX_PROBLEMS`] errors, errors at new pointers are dropped.
    pub(crate) fn add(&mut self, pointer: impl Into<String>, code: Fault, hint: impl Into<String>) {
        let problem = Problem { pointer: pointer.into(), code, hint: hint.into() };
        let existing = self.0.get(&problem.pointer);
        let should_insert =
            existing.map_or(self.0.len() < MAX_PROBLEMS, |existing| code < existing.code);
        if should_insert {
            self.0.insert(problem.pointer.clone(), problem);
        }
    }

    /// Returns `value` if there are no errors, and the errors otherwise.
    pub(crate) fn into_result<T>(self, value: T) -> Result<T, Vec<Problem>> {
        if self.0.is_empty() { Ok(value) } else { Err(self.0.into_values().collect()) }
    }
}

/// Formats a string for a hint: shortened and quoted, with invisible characters escaped.
pub(crate) fn quoted(text: &str) -> String {
    format!("{:?}", shortened(text))
}

/// Formats any value for a hint.
pub(crate) fn format_for_hint(value: &Value) -> String {
    value.as_str().map_or_else(|| shortened(&value.to_string()), quoted)
}

fn shortened(text: &str) -> String {
    const MAX_CHARS: usize = 60;
    let mut short: String = text.chars().take(MAX_CHARS).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}
