//! Readers of the fields in bodies, paths and query strings. A contract checks everything again;
//! these readers report a mistake immediately, with the name of the field.

use std::{collections::BTreeSet, str::FromStr};

use precinto_protocol::{
    aeo::{Date, identifier::IdentifierError},
    hash::Hash,
    names::UnknownName,
};
use precinto_records::nearest;

use crate::{
    error::{ApiError, Cause},
    http::limits::{DEFAULT_PAGE, MAX_PAGE},
};

/// Text of a field, in bytes: more than anything that is meant, so that nothing larger is searched
/// or repeated to the client.
const MAX_TEXT_BYTES: usize = 128;

/// A field that is not what it must be.
#[derive(Debug)]
pub(in crate::routes) struct Wrong {
    name: &'static str,
    rule: String,
    cause: Option<Cause>,
}

impl Wrong {
    pub(in crate::routes) fn new(name: &'static str, rule: impl Into<String>) -> Wrong {
        Wrong { name, rule: rule.into(), cause: None }
    }

    /// Sets the cause.
    pub(in crate::routes) fn because(self, cause: Cause) -> Wrong {
        Wrong { cause: Some(cause), ..self }
    }

    /// Describes an invalid value of the field `identifier`.
    pub(in crate::routes) fn identifier(error: IdentifierError) -> Wrong {
        let cause = match error {
            IdentifierError::Shape { .. } => Cause::BadIdentifier,
            IdentifierError::CheckDigit { .. } => Cause::WrongCheckDigit,
        };
        Wrong::new("identifier", error.to_string()).because(cause)
    }

    /// What it must be, for people.
    pub(in crate::routes) fn into_rule(self) -> String {
        self.rule
    }

    /// The same, as a parameter of path or query.
    pub(in crate::routes) fn parameter(self) -> ApiError {
        ApiError::parameter(self.name, self.rule).because(self.cause)
    }
}

/// As a field of the body.
impl From<Wrong> for ApiError {
    fn from(wrong: Wrong) -> ApiError {
        ApiError::field(wrong.name, wrong.rule).because(wrong.cause)
    }
}

/// A value that has a name.
pub(in crate::routes) fn named<T: FromStr<Err = UnknownName>>(
    name: &'static str,
    text: &str,
) -> Result<T, Wrong> {
    bounded(name, text)?.parse().map_err(|unknown: UnknownName| {
        let near = nearest(text, &unknown.known);
        let guess = match near[..] {
            [] => String::new(),
            _ => format!("; did you mean {}?", near.join(" or ")),
        };
        Wrong::new(name, format!("{unknown}{guess}")).because(Cause::UnknownValue)
    })
}

/// The same of what may be absent.
pub(in crate::routes) fn optional<T: FromStr<Err = UnknownName>>(
    name: &'static str,
    text: Option<&str>,
) -> Result<Option<T>, Wrong> {
    text.map(|text| named(name, text)).transpose()
}

/// At least one name, each once, in the order of the protocol.
pub(in crate::routes) fn set<T: FromStr<Err = UnknownName> + Ord>(
    name: &'static str,
    names: &[String],
) -> Result<Vec<T>, Wrong> {
    if names.is_empty() {
        return Err(Wrong::new(name, "at least one value is required").because(Cause::Required));
    }
    let set = names.iter().map(|text| named(name, text)).collect::<Result<BTreeSet<T>, _>>()?;
    Ok(set.into_iter().collect())
}

/// A calendar date.
pub(in crate::routes) fn date(name: &'static str, text: &str) -> Result<Date, Wrong> {
    let text = bounded(name, text)?;
    Date::parse(text).ok_or_else(|| {
        Wrong::new(
            name,
            format!("{text:?} is not a valid date: expected YYYY-MM-DD, in 1970 or later"),
        )
        .because(Cause::BadDate)
    })
}

/// A hash in hexadecimal.
pub(in crate::routes) fn hash(name: &'static str, text: &str) -> Result<Hash, Wrong> {
    text.parse().map_err(|error| Wrong::new(name, format!("{error}")))
}

/// Text that is not larger than anything that is meant.
pub(in crate::routes) fn bounded<'a>(name: &'static str, text: &'a str) -> Result<&'a str, Wrong> {
    if text.len() <= MAX_TEXT_BYTES {
        Ok(text)
    } else {
        Err(Wrong::new(
            name,
            format!("is too long: {} bytes, but the limit is {MAX_TEXT_BYTES}", text.len()),
        )
        .because(Cause::TooLong))
    }
}

/// Size of a page.
pub(in crate::routes) fn read_limit(limit: Option<u32>) -> Result<u32, ApiError> {
    match limit.unwrap_or(DEFAULT_PAGE) {
        limit @ 1..=MAX_PAGE => Ok(limit),
        _ => Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_PAGE}"))
            .because(Cause::OutOfRange)),
    }
}
