//! Validation errors.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;
use serde_json::Value;

use crate::MAX_PROBLEMS;

/// Something wrong at one place of a record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// Where: a JSON pointer (RFC 6901); of a missing field, where it should be.
    pub pointer: String,
    /// What, for programs.
    pub code: Fault,
    /// What, and what to do about it, for people.
    pub hint: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}", self.pointer, self.hint)
    }
}

macro_rules! faults {
    ($($(#[$doc:meta])* $variant:ident = $code:literal;)+) => {
        /// Kinds of problems. Of several at one place only the first in this order is reported: the
        /// others follow from it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Fault {
            $($(#[$doc])* $variant,)+
        }

        impl Fault {
            /// Every one.
            pub const ALL: &[Fault] = &[$(Fault::$variant),+];

            /// Its code, which never changes.
            pub fn code(self) -> &'static str {
                match self { $(Fault::$variant => $code,)+ }
            }
        }
    };
}

faults! {
    /// The text is longer than any record ([`crate::MAX_RECORD_BYTES`]).
    TooLarge = "too-large";
    /// The text is no JSON.
    NotJson = "not-json";
    /// The name of a field is too long to be one, or has invisible characters.
    BadName = "bad-name";
    /// A field is there twice: programs would disagree on which one counts.
    FieldTwice = "field-twice";
    /// Characters that one cannot see, or that change the order in which others are read.
    Invisible = "invisible";
    /// A number that is no integer within 2^53-1: programs would round it differently.
    NotInteger = "not-integer";
    /// A field is not there.
    Missing = "missing";
    /// There is no such field.
    UnknownField = "unknown-field";
    /// A text where a number belongs, or the like.
    WrongType = "wrong-type";
    /// Too many characters, entries, or fields.
    TooLong = "too-long";
    /// Too few characters, entries, or fields.
    TooShort = "too-short";
    /// Not written as it must be.
    WrongForm = "wrong-form";
    /// None of the few values that are possible.
    UnknownValue = "unknown-value";
    /// Not in the code list, or not in this edition of it.
    UnknownCode = "unknown-code";
    /// A number that is too small or too large.
    OutOfRange = "out-of-range";
    /// The check digit does not fit the rest: a typing error.
    CheckDigit = "check-digit";
    /// An entry of a list is there twice.
    EntryTwice = "entry-twice";
    /// It refers to something that is not in this record.
    Dangling = "dangling";
    /// It lies outside its image.
    OutsideImage = "outside-image";
    /// It has not happened yet.
    InFuture = "in-future";
    /// It happened before what it follows from.
    TooEarly = "too-early";
    /// It does not go together with another field.
    Contradiction = "contradiction";
    /// The node lacks the file of the published table that validates this code.
    TableMissing = "table-missing";
}

/// Problems by place, while they are being found.
#[derive(Default)]
pub(crate) struct Problems(BTreeMap<String, Problem>);

impl Problems {
    pub(crate) fn add(&mut self, pointer: impl Into<String>, code: Fault, hint: impl Into<String>) {
        let problem = Problem { pointer: pointer.into(), code, hint: hint.into() };
        let known = self.0.get(&problem.pointer);
        let news = known.map_or(self.0.len() < MAX_PROBLEMS, |known| code < known.code);
        if news {
            self.0.insert(problem.pointer.clone(), problem);
        }
    }

    /// The value, if nothing is wrong with it.
    pub(crate) fn or<T>(self, good: T) -> Result<T, Vec<Problem>> {
        if self.0.is_empty() { Ok(good) } else { Err(self.0.into_values().collect()) }
    }
}

/// A text as it may stand in a hint: short, with nothing invisible.
pub(crate) fn quoted(text: &str) -> String {
    format!("{:?}", shortened(text))
}

/// Any value as it may stand in a hint.
pub(crate) fn shown(value: &Value) -> String {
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
