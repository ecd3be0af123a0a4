//! Arguments that several `aeo` commands share.

use std::ffi::OsStr;

use clap::{
    Arg, Args, Command,
    builder::{PossibleValue, TypedValueParser},
};
use precinto_client::{
    Consistency,
    types::{Asked, WrittenIdentifier},
};
use precinto_protocol::aeo::{Scheme, SupplyChainRole, normalize_number};

use crate::{exit::Failure, named::EnumParser};

/// An operator.
#[derive(Debug, Args)]
pub struct Operator {
    /// Identifier scheme (the register that issued the identifier)
    #[arg(value_parser = EnumParser(Scheme::ALL, Scheme::name))]
    pub scheme: Scheme,
    /// Identifier of the operator; spaces, hyphens, dots and slashes are ignored
    pub identifier: String,
}

impl Operator {
    /// Returns the identifier in the format of a request.
    pub fn to_request_identifier(&self) -> WrittenIdentifier {
        WrittenIdentifier { scheme: self.scheme.to_string(), identifier: self.identifier.clone() }
    }
}

/// An authorization that the target node's member issues.
#[derive(Debug, Args)]
pub struct Authorization {
    /// The operator.
    #[command(flatten)]
    pub operator: Operator,
    /// Authorization number; it is stored in upper case, and spaces and slashes become hyphens
    pub number: String,
}

/// The first argument of a command that takes an operator or an authorization number.
#[derive(Clone, Debug)]
pub enum SchemeOrNumber {
    /// An identifier scheme. The next argument is the identifier.
    Scheme(Scheme),
    /// An authorization number, normalized.
    Number(String),
}

/// Parses a [`SchemeOrNumber`]. A value with a digit, or without lower-case letters, is an
/// authorization number. Any other value must be a scheme.
#[derive(Clone)]
pub struct SchemeOrNumberParser;

const SCHEMES: EnumParser<Scheme> = EnumParser(Scheme::ALL, Scheme::name);

impl TypedValueParser for SchemeOrNumberParser {
    type Value = SchemeOrNumber;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<SchemeOrNumber, clap::Error> {
        let text = value.to_string_lossy();
        if text.contains(|it: char| it.is_ascii_digit()) || text.to_ascii_uppercase() == text {
            return Ok(SchemeOrNumber::Number(normalized_number(&text)));
        }
        SCHEMES.parse_ref(command, arg, value).map(SchemeOrNumber::Scheme)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        SCHEMES.possible_values()
    }
}

/// An existing authorization of the target node's member.
#[derive(Debug, Args)]
pub struct ExistingAuthorization {
    /// The authorization number alone, or an identifier scheme followed by identifier and number
    #[arg(value_name = "NUMBER|SCHEME", value_parser = SchemeOrNumberParser)]
    pub first: SchemeOrNumber,
    /// Identifier of the operator, if the first argument is a scheme
    #[arg(requires = "number")]
    pub identifier: Option<String>,
    /// Authorization number, if a scheme and an identifier come first
    pub number: Option<String>,
}

impl ExistingAuthorization {
    /// Returns scheme, identifier and number. The first two are empty if only the number was
    /// specified.
    pub fn parts(&self) -> Result<(String, String, String), Failure> {
        match (&self.first, self.identifier.clone().zip(self.number.clone())) {
            (SchemeOrNumber::Number(number), None) => {
                Ok((String::new(), String::new(), number.clone()))
            }
            (SchemeOrNumber::Scheme(scheme), Some((identifier, number))) => {
                Ok((scheme.to_string(), identifier, normalized_number(&number)))
            }
            _ => Err(wrong_arguments_error("NUMBER, or SCHEME IDENTIFIER NUMBER")),
        }
    }
}

/// Normalizes an authorization number. An invalid number stays unchanged, and the node refuses it.
pub fn normalized_number(text: &str) -> String {
    normalize_number(text).unwrap_or_else(|| text.to_owned())
}

/// Values of `--types`. The node expands `AEOF`.
pub const TYPE_NAMES: [&str; 3] = ["AEOC", "AEOS", "AEOF"];

/// Returns the error for positional arguments that fit none of the `expected` forms.
pub fn wrong_arguments_error(expected: &str) -> Failure {
    let hint = "--help lists the schemes, which are written in lower case";
    Failure::usage("invalid-argument", format!("expected {expected}"), hint)
}

/// The effective time, the recorded time and the read consistency of a query.
#[derive(Debug, Args)]
pub struct Times {
    /// Show the status at this effective time: a date (end of that day in UTC) or a time such as
    /// 2026-11-22T10:00:00Z; default: now
    #[arg(long, alias = "date", value_name = "TIME")]
    effective: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day in UTC) or a time; default:
    /// now
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Check with a quorum first, so that the result includes everything committed before the query
    #[arg(long)]
    linearizable: bool,
}

impl From<Times> for Asked {
    fn from(times: Times) -> Asked {
        let Times { effective, known, linearizable } = times;
        Asked { effective, known, consistency: consistency(linearizable) }
    }
}

/// Returns the read consistency that `--linearizable` selects.
pub fn consistency(linearizable: bool) -> Consistency {
    if linearizable { Consistency::Linearizable } else { Consistency::Local }
}

/// The types and roles that an authorization grants, or that an arrangement recognizes.
#[derive(Debug, Args)]
pub struct Kinds {
    /// Authorization types, separated by +; AEOF means both
    #[arg(long, value_delimiter = '+', required = true, ignore_case = true, value_parser = TYPE_NAMES)]
    pub types: Vec<String>,
    /// Roles in the supply chain, separated by +
    #[arg(long, value_delimiter = '+', required = true, value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    pub roles: Vec<SupplyChainRole>,
}

/// Converts each value to its name.
pub fn to_names<T: ToString>(values: &[T]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}
