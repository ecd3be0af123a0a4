//! Parsers for arguments that accept a fixed set of values. The values appear in the help, in shell
//! completions, and as suggestions after a typo.

use std::ffi::OsStr;

use clap::{
    Arg, Command, Error,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
    error::{ContextKind, ContextValue, ErrorKind},
};
use precinto_protocol::proof::ISSUER_LEFT;
use precinto_records::nearest;

/// A clap parser for a fixed set of values. It holds the values, and the function that returns a
/// value's name.
#[derive(Clone, Copy)]
pub struct EnumParser<T: 'static>(pub &'static [T], pub fn(T) -> &'static str);

impl<T: 'static> EnumParser<T> {
    fn names(&self) -> impl Iterator<Item = &'static str>
    where
        T: Copy,
    {
        let EnumParser(values, name_of) = *self;
        values.iter().map(move |value| name_of(*value))
    }
}

impl<T: Copy + Send + Sync + 'static> TypedValueParser for EnumParser<T> {
    type Value = T;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<T, Error> {
        let input = value.to_string_lossy();
        if let Some(index) = self.names().position(|name| name == input) {
            return Ok(self.0[index]);
        }
        let suggestions = nearest(&input, &self.names().collect::<Vec<_>>()).join("' or '");
        let names = self.names().map(str::to_owned).collect();
        let mut error = Error::new(ErrorKind::InvalidValue).with_cmd(command);
        if let Some(arg) = arg {
            error.insert(ContextKind::InvalidArg, ContextValue::String(arg.to_string()));
        }
        error.insert(ContextKind::InvalidValue, ContextValue::String(input.into_owned()));
        error.insert(ContextKind::ValidValue, ContextValue::Strings(names));
        if !suggestions.is_empty() {
            error.insert(ContextKind::SuggestedValue, ContextValue::String(suggestions));
        }
        Err(error)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(self.names().map(PossibleValue::new)))
    }
}

/// Returns a parser for a status filter. It accepts the name of any of `statuses`, or
/// `issuer-left`.
pub fn status<T: Copy>(statuses: &[T], name: fn(T) -> &'static str) -> PossibleValuesParser {
    PossibleValuesParser::new(statuses.iter().copied().map(name).chain([ISSUER_LEFT]))
}

#[cfg(test)]
mod tests {
    use clap::Arg;
    use precinto_protocol::aeo::Scheme;

    use super::*;

    fn parse(word: &str) -> Result<Scheme, String> {
        let arg = Arg::new("SCHEME").value_parser(EnumParser(Scheme::ALL, Scheme::name));
        let matches = Command::new("test").arg(arg).try_get_matches_from(["test", word]);
        let matches = matches.map_err(|error| error.to_string())?;
        Ok(*matches.get_one("SCHEME").expect("the command line has the argument"))
    }

    #[test]
    fn a_name_parses_and_a_typo_gets_a_suggestion() {
        assert_eq!(parse("uy-rut"), Ok(Scheme::UyRut));
        let error = parse("rut").unwrap_err();
        assert!(error.contains("'cl-rut' or 'uy-rut'"), "{error}");
        assert!(error.contains("br-cnpj"), "the error must list all allowed values: {error}");
    }
}
