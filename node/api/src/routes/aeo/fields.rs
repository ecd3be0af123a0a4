//! What people write, in bodies, paths and query strings alike, made into the protocol's values. The
//! contract checks everything again; here a mistake is reported at once, by the name of the field.

use std::{collections::BTreeSet, str::FromStr};

use precinto_protocol::{
    aeo::{
        AeoType, Date, MAX_NUMBER_BYTES, PublicIdentifier, Scheme, SupplyChainRole,
        normalize_number, parse_types,
    },
    hash::Hash,
    names::UnknownName,
};
use precinto_records::nearest;

use crate::{error::ApiError, port::NodePort};

/// Text of a field, in bytes: more than anything that is meant, so that nothing larger is searched
/// or repeated to the client.
const MAX_TEXT_BYTES: usize = 128;

/// A field that is not what it must be.
#[derive(Debug)]
pub(in crate::routes) struct Wrong {
    name: &'static str,
    rule: String,
}

impl Wrong {
    pub(in crate::routes) fn new(name: &'static str, rule: impl Into<String>) -> Wrong {
        Wrong { name, rule: rule.into() }
    }

    /// What it must be, for people.
    pub(super) fn into_rule(self) -> String {
        self.rule
    }

    /// The same, as a parameter of path or query.
    pub(in crate::routes) fn parameter(self) -> ApiError {
        ApiError::parameter(self.name, self.rule)
    }
}

/// As a field of the body.
impl From<Wrong> for ApiError {
    fn from(wrong: Wrong) -> ApiError {
        ApiError::field(wrong.name, wrong.rule)
    }
}

/// An identifier as a person writes it, with its lookup tag.
#[derive(Debug)]
pub(super) struct Operator {
    pub(super) scheme: Scheme,
    /// Normalized.
    pub(super) identifier: String,
    pub(super) tag: Hash,
}

impl Operator {
    /// Checks and normalizes.
    pub(super) fn read(
        node: &dyn NodePort,
        scheme: &str,
        identifier: &str,
    ) -> Result<Operator, Wrong> {
        let scheme: Scheme = named("scheme", &bounded("scheme", scheme)?.to_ascii_lowercase())?;
        let identifier = scheme
            .normalize_lenient(bounded("identifier", identifier)?)
            .map_err(|error| Wrong::new("identifier", error.to_string()))?;
        if scheme == Scheme::Tin && identifier.len() > node.tin_max_length() {
            let longest = node.tin_max_length();
            let rule = format!(
                "{identifier:?} is too long: a TIN has at most {longest} characters in this channel"
            );
            return Err(Wrong::new("identifier", rule));
        }
        let tag = node.lookup_tag(scheme, &identifier);
        Ok(Operator { scheme, identifier, tag })
    }

    /// Refuses an RFC whose check digit does not fit: most such RFCs are typing errors.
    pub(super) fn check_regular(&self) -> Result<(), Wrong> {
        self.scheme.normalize(&self.identifier).map(drop).map_err(|error| {
            let option = "--accept-irregular-rfc (in the API: accept_irregular_rfc)";
            Wrong::new(
                "identifier",
                format!("{error}; if the RFC was issued like this, specify {option}"),
            )
        })
    }

    /// The identifier in clear, if it is to be published.
    pub(super) fn published(self, publish: bool) -> Option<PublicIdentifier> {
        let public = PublicIdentifier { scheme: self.scheme.name().into(), value: self.identifier };
        publish.then_some(public)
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
        Wrong::new(name, format!("{unknown}{guess}"))
    })
}

/// The same of what may be absent.
pub(super) fn optional<T: FromStr<Err = UnknownName>>(
    name: &'static str,
    text: Option<&str>,
) -> Result<Option<T>, Wrong> {
    text.map(|text| named(name, text)).transpose()
}

/// One or more types, sorted. `AEOF` stands for both.
pub(super) fn types(names: &[String]) -> Result<Vec<AeoType>, Wrong> {
    let expand = |name: &String| match parse_types(name) {
        Some(types) => types.iter().map(ToString::to_string).collect(),
        None => vec![name.clone()],
    };
    set("types", &names.iter().flat_map(expand).collect::<Vec<String>>())
}

/// One or more roles, sorted.
pub(super) fn roles(names: &[String]) -> Result<Vec<SupplyChainRole>, Wrong> {
    set("roles", names)
}

/// At least one name, each once, in the order of the protocol.
pub(in crate::routes) fn set<T: FromStr<Err = UnknownName> + Ord>(
    name: &'static str,
    names: &[String],
) -> Result<Vec<T>, Wrong> {
    if names.is_empty() {
        return Err(Wrong::new(name, "at least one value is required"));
    }
    let set = names.iter().map(|text| named(name, text)).collect::<Result<BTreeSet<T>, _>>()?;
    Ok(set.into_iter().collect())
}

/// An authorization number, normalized.
pub(in crate::routes) fn number(text: &str) -> Result<String, Wrong> {
    normalize_number(bounded("number", text)?).ok_or_else(|| {
        let rule = format!(
            "{text:?} must have 1 to {MAX_NUMBER_BYTES} letters, digits, hyphens, spaces and slashes"
        );
        Wrong::new("number", rule)
    })
}

/// A calendar date.
pub(in crate::routes) fn date(name: &'static str, text: &str) -> Result<Date, Wrong> {
    let text = bounded(name, text)?;
    Date::parse(text).ok_or_else(|| {
        Wrong::new(
            name,
            format!("{text:?} is not a valid date: expected YYYY-MM-DD, in 1970 or later"),
        )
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
        ))
    }
}
