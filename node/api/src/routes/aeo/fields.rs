//! Parsers from user input to the protocol's identifiers, numbers, types and roles.

use precinto_member::lookup::Operator;
use precinto_ports::NodePort;
use precinto_protocol::aeo::{
    AeoType, MAX_NUMBER_BYTES, Scheme, SupplyChainRole, normalize_number, parse_types,
};

use crate::{
    error::Cause,
    routes::common::fields::{FieldError, check_text_length, parse_enum, parse_enum_set},
};

/// Validates and normalizes an identifier, and computes its lookup tag.
pub(in crate::routes) fn parse_operator(
    node: &dyn NodePort,
    scheme: &str,
    identifier: &str,
) -> Result<Operator, FieldError> {
    let scheme: Scheme =
        parse_enum("scheme", &check_text_length("scheme", scheme)?.to_ascii_lowercase())?;
    let identifier = scheme
        .normalize_lenient(check_text_length("identifier", identifier)?)
        .map_err(FieldError::identifier)?;
    if scheme == Scheme::Tin && identifier.len() > node.tin_max_length() {
        let longest = node.tin_max_length();
        let rule = format!(
            "{identifier:?} is too long: a TIN has at most {longest} characters in this channel"
        );
        return Err(FieldError::new("identifier", rule).because(Cause::TooLong));
    }
    let tag = node.lookup_tag(scheme, &identifier);
    Ok(Operator { scheme, identifier, tag })
}

/// Refuses a Mexican tax number (RFC) with a wrong check digit: most such numbers are typing
/// errors.
pub(super) fn verify_check_digit(operator: &Operator) -> Result<(), FieldError> {
    operator.scheme.normalize(&operator.identifier).map(drop).map_err(|error| {
        let option = "`accept_irregular_rfc` (in the CLI: --accept-irregular-rfc)";
        let rule = format!("{error}; if the RFC was issued like this, specify {option}");
        FieldError::new("identifier", rule).because(Cause::IrregularRfc)
    })
}

/// Parses one or more AEO types, and sorts them. `AEOF` means both `AEOC` and `AEOS`.
pub(super) fn parse_aeo_types(names: &[String]) -> Result<Vec<AeoType>, FieldError> {
    let expand = |name: &String| match parse_types(name) {
        Some(types) => types.iter().map(ToString::to_string).collect(),
        None => vec![name.clone()],
    };
    parse_enum_set("types", &names.iter().flat_map(expand).collect::<Vec<String>>())
}

/// Parses one or more supply chain roles, and sorts them.
pub(super) fn parse_roles(names: &[String]) -> Result<Vec<SupplyChainRole>, FieldError> {
    parse_enum_set("roles", names)
}

/// Validates and normalizes an authorization number.
pub(in crate::routes) fn parse_number(text: &str) -> Result<String, FieldError> {
    normalize_number(check_text_length("number", text)?).ok_or_else(|| {
        let rule = format!(
            "{text:?} must have 1 to {MAX_NUMBER_BYTES} letters, digits, hyphens, spaces and slashes"
        );
        FieldError::new("number", rule).because(Cause::BadAuthorizationNumber)
    })
}
