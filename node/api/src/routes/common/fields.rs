//! Parsers for the fields in bodies, paths and query strings. The contract checks everything again,
//! but these parsers report a mistake immediately, with the name of the field.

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

/// Maximum length of a field's text, in bytes. It exceeds every valid value, and bounds the text
/// that the node searches or repeats in an error.
const MAX_TEXT_BYTES: usize = 128;

/// A validation error of one field or parameter.
#[derive(Debug)]
pub(in crate::routes) struct FieldError {
    name: &'static str,
    rule: String,
    cause: Option<Cause>,
}

impl FieldError {
    pub(in crate::routes) fn new(name: &'static str, rule: impl Into<String>) -> FieldError {
        FieldError { name, rule: rule.into(), cause: None }
    }

    /// Adds the stable code by which clients can recognize the kind of mistake.
    pub(in crate::routes) fn because(self, cause: Cause) -> FieldError {
        FieldError { cause: Some(cause), ..self }
    }

    /// Describes an invalid value of the field `identifier`.
    pub(in crate::routes) fn identifier(error: IdentifierError) -> FieldError {
        let cause = match error {
            IdentifierError::Shape { .. } => Cause::BadIdentifier,
            IdentifierError::CheckDigit { .. } => Cause::WrongCheckDigit,
        };
        FieldError::new("identifier", error.to_string()).because(cause)
    }

    /// Returns the human-readable rule that the value breaks.
    pub(in crate::routes) fn into_rule(self) -> String {
        self.rule
    }

    /// Converts to the API error for a path or query parameter.
    pub(in crate::routes) fn into_parameter_error(self) -> ApiError {
        ApiError::parameter(self.name, self.rule).with_cause(self.cause)
    }
}

/// Converts to the API error for a field of the request body.
impl From<FieldError> for ApiError {
    fn from(error: FieldError) -> ApiError {
        ApiError::field(error.name, error.rule).with_cause(error.cause)
    }
}

/// Parses an enum value from its name. The error suggests similar names.
pub(in crate::routes) fn parse_enum<T: FromStr<Err = UnknownName>>(
    name: &'static str,
    text: &str,
) -> Result<T, FieldError> {
    check_text_length(name, text)?.parse().map_err(|unknown: UnknownName| {
        let similar_names = nearest(text, &unknown.known);
        let suggestion = match similar_names[..] {
            [] => String::new(),
            _ => format!("; did you mean {}?", similar_names.join(" or ")),
        };
        FieldError::new(name, format!("{unknown}{suggestion}")).because(Cause::UnknownValue)
    })
}

/// Like [`parse_enum`], for an optional field.
pub(in crate::routes) fn parse_optional_enum<T: FromStr<Err = UnknownName>>(
    name: &'static str,
    text: Option<&str>,
) -> Result<Option<T>, FieldError> {
    text.map(|text| parse_enum(name, text)).transpose()
}

/// Parses a non-empty list of names. Returns the values without duplicates, in the protocol's
/// order.
pub(in crate::routes) fn parse_enum_set<T: FromStr<Err = UnknownName> + Ord>(
    name: &'static str,
    texts: &[String],
) -> Result<Vec<T>, FieldError> {
    if texts.is_empty() {
        return Err(
            FieldError::new(name, "at least one value is required").because(Cause::Required)
        );
    }
    let set =
        texts.iter().map(|text| parse_enum(name, text)).collect::<Result<BTreeSet<T>, _>>()?;
    Ok(set.into_iter().collect())
}

/// Parses a date in the format `YYYY-MM-DD`.
pub(in crate::routes) fn date(name: &'static str, text: &str) -> Result<Date, FieldError> {
    let text = check_text_length(name, text)?;
    Date::parse(text).ok_or_else(|| {
        FieldError::new(
            name,
            format!("{text:?} is not a valid date: expected YYYY-MM-DD, in 1970 or later"),
        )
        .because(Cause::BadDate)
    })
}

/// Parses a hash in hexadecimal.
pub(in crate::routes) fn hash(name: &'static str, text: &str) -> Result<Hash, FieldError> {
    text.parse().map_err(|error| FieldError::new(name, format!("{error}")))
}

/// Checks that a text has at most [`MAX_TEXT_BYTES`] bytes.
pub(in crate::routes) fn check_text_length<'a>(
    name: &'static str,
    text: &'a str,
) -> Result<&'a str, FieldError> {
    if text.len() <= MAX_TEXT_BYTES {
        Ok(text)
    } else {
        Err(FieldError::new(
            name,
            format!("is too long: {} bytes, but the limit is {MAX_TEXT_BYTES}", text.len()),
        )
        .because(Cause::TooLong))
    }
}

/// Validates the requested page size, or returns the default.
pub(in crate::routes) fn read_limit(limit: Option<u32>) -> Result<u32, ApiError> {
    match limit.unwrap_or(DEFAULT_PAGE) {
        limit @ 1..=MAX_PAGE => Ok(limit),
        _ => Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_PAGE}"))
            .with_cause(Cause::OutOfRange)),
    }
}
