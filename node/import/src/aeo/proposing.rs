//! Suggests the columns and values for a [draft mapping](crate::draft) of an AEO import file.

use std::collections::BTreeSet;

use precinto_protocol::aeo::{Scheme, SupplyChainRole, parse_types};
use precinto_tabular::{Cell, Error, Format, Spelling, fold};

use super::{COLUMNS, List, StatedStatus, labels, likely_field};
use crate::{
    Mapping, Notice, RowError, Rule,
    draft::{
        DateReader, DraftField, ImportTarget, Input, Reading, Sources,
        columns::{Column, spelling},
        labels::country,
    },
    entries::{Content, content},
    placeholder::is_placeholder,
};

/// The schemes whose identifiers have a check digit.
const CHECK_DIGIT_SCHEMES: [Scheme; 9] = [
    Scheme::ArCuit,
    Scheme::BrCnpj,
    Scheme::ClRut,
    Scheme::CoNit,
    Scheme::GtNit,
    Scheme::MxRfc,
    Scheme::PeRuc,
    Scheme::PyRuc,
    Scheme::UyRut,
];

/// A scheme is inferred only if at least this many distinct identifiers are valid in it. Fewer
/// would be unreliable: one random number in eleven has a correct check digit.
const MIN_VALID_IDENTIFIERS: usize = 3;

pub(crate) struct AuthorizationTarget;

/// Whether the text is a non-empty list of names that all pass `test`.
fn is_list_of(text: &str, test: impl Fn(&str) -> bool) -> bool {
    let mut names = text
        .split(['+', ',', ';', '/', '|', '\n'])
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .peekable();
    names.peek().is_some() && names.all(test)
}

/// Whether the import accepts `text` for a field without a translation. Returns `None` if the field
/// has no fixed list of values.
fn is_understood(field: &str, text: &str) -> Option<bool> {
    let is_role = |name: &str| {
        labels::role(name).is_some()
            || SupplyChainRole::ALL.iter().any(|it| fold(it.name()) == fold(name))
    };
    Some(match field {
        "scheme" => Scheme::ALL.iter().any(|it| fold(it.name()) == fold(text)),
        "types" => is_list_of(text, |it| parse_types(&fold(it).to_uppercase()).is_some()),
        "roles" => is_list_of(text, is_role),
        // Treat `issuer-left` as understood, so that the draft does not offer to translate it. A
        // translation could hide a suspension.
        "status" => {
            StatedStatus::read(text).is_some() || text == precinto_protocol::proof::ISSUER_LEFT
        }
        "consent" | "publish" => spelling(None).boolean(&Cell::Text(text.into())).is_ok(),
        _ => return None,
    })
}

/// Returns the schemes in which nearly all values of a column are valid, either alone or with the
/// digit from the column `check_digits` appended.
pub(crate) fn fitting_schemes(column: &Column, check_digits: Option<&Column>) -> Vec<Scheme> {
    let fits = |scheme: &Scheme, check_digits: Option<&Column>| {
        let rows = column.first_texts.iter().enumerate().filter(|it| !it.1.is_empty());
        let identifiers = rows.map(|(index, text)| {
            text.clone() + check_digits.map_or("", |it| &it.first_texts[index])
        });
        let (valid, invalid): (Vec<_>, Vec<_>) =
            identifiers.partition(|it| scheme.normalize(it).is_ok());
        BTreeSet::from_iter(&valid).len() >= MIN_VALID_IDENTIFIERS
            && valid.len() > 4 * invalid.len()
    };
    let mut schemes = Vec::from(CHECK_DIGIT_SCHEMES);
    schemes.retain(|it| fits(it, None) || fits(it, check_digits));
    schemes
}

/// Infers a column's identifier scheme from check digits. If several schemes fit, a heading such as
/// `RUT` decides.
fn infer_scheme(column: &Column, check_digits: Option<&Column>) -> Option<Scheme> {
    let mut schemes = fitting_schemes(column, check_digits);
    if schemes.len() > 1 {
        // Compare without the country prefix, such as `uy-`.
        schemes.retain(|it| fold(&column.heading).contains(&it.name()[3..]));
    }
    if let [only] = schemes[..] { Some(only) } else { None }
}

impl ImportTarget for AuthorizationTarget {
    fn field(&self, heading: &str) -> Option<String> {
        likely_field(heading)
    }

    fn propose(&self, sources: &mut Sources<'_>) {
        let table_head = sources.head;
        for field in ["valid_from", "valid_until"] {
            sources.assign_unique_match(field, |it| {
                labels::date(table_head, &it.heading) == Some(field) && it.has_dates()
            });
        }
        let check_digits = sources.fields.get("check_digit").and_then(|it| it.column);
        sources.assign_unique_match("identifier", |it| {
            content(&it.heading) == Some(Content::Identifier)
        });
        sources.assign_unique_match("number", |column| {
            content(&column.heading) == Some(Content::Number)
                && !column.is_row_counter()
                && !column.has_dates()
        });
        sources.assign_unique_match("identifier", |it| infer_scheme(it, check_digits).is_some());
        let identifiers = sources.fields.get("identifier").and_then(|it| it.column);
        if let Some(scheme) = identifiers.and_then(|it| infer_scheme(it, check_digits)) {
            sources.set_if_absent(
                "scheme",
                Rule { value: Some(scheme.name().into()), ..Rule::default() },
            );
        }
        sources.assign_unique_match("name", |it| {
            content(&it.heading) == Some(Content::Name) && !it.has_numbers()
        });
    }

    fn required(
        &self,
        sources: &Sources<'_>,
        _: &dyn Fn(&str) -> Option<Vec<String>>,
    ) -> Vec<DraftField> {
        let is_json = matches!(sources.head.format, Format::Json | Format::JsonLines);
        let is_satisfied = |name: &str| {
            let is_optional = is_json
                && (name == "valid_until"
                    || (sources.has("operator") && matches!(name, "scheme" | "identifier")));
            is_optional || sources.has(name) || sources.has(&format!("{name}/0"))
        };
        let field = |name: &str| DraftField { name: name.into(), ..DraftField::default() };
        // An address needs both a city and a country.
        let country_field = sources.has("city").then_some("country");
        COLUMNS.into_iter().chain(country_field).filter(|it| !is_satisfied(it)).map(field).collect()
    }

    fn note(&self, field: &str) -> Option<&'static str> {
        Some(match field {
            "valid_until" => {
                r#"the last day of validity; { value = "" } if no authorization has one"#
            }
            "identifier" | "number" => "needs a column",
            "consent" => "whether the holder consents to benefits abroad",
            "publish" => "whether the identifier is on the ledger in plaintext, permanently",
            "roles" => "one or more, joined by +",
            "status" => {
                "a row that is suspended or has ended is imported only with the option `statuses`"
            }
            _ => return None,
        })
    }

    fn optional(&self) -> &'static [&'static str] {
        &["name", "city", "country", "status", "status_since", "check_digit"]
    }

    fn allowed(&self, field: &str) -> Vec<(String, String)> {
        let names: Vec<&str> = match field {
            "scheme" => Scheme::ALL.iter().map(|it| it.name()).collect(),
            "types" => vec!["AEOC", "AEOS", "AEOF"],
            "roles" => SupplyChainRole::ALL.iter().map(|it| it.name()).collect(),
            "status" => vec!["valid", "suspended", "expired", "revoked", "withdrawn", "annulled"],
            "consent" | "publish" => vec!["yes", "no"],
            _ => Vec::new(),
        };
        names.into_iter().map(|it| (it.into(), String::new())).collect()
    }

    fn read(&self, field: &str, value: &str) -> Option<Reading> {
        Some(match (field, country(value)) {
            ("country", Some(code)) if !code.eq_ignore_ascii_case(value) => {
                Reading::Translated(code.into())
            }
            ("country", Some(_)) => Reading::Understood,
            ("country", None) if is_placeholder(value) => Reading::Translated(String::new()),
            ("country", None) => Reading::Unknown,
            _ if is_understood(field, value)? => Reading::Understood,
            _ => Reading::Unknown,
        })
    }

    fn date_reader(&self, field: &str) -> Option<DateReader> {
        match field {
            "valid_from" | "valid_until" => Some(Spelling::date),
            _ => None,
        }
    }

    fn try_reading(
        &self,
        input: &mut dyn Input,
        mapping: &Mapping,
        visit: &mut dyn FnMut(RowError),
    ) -> Result<Vec<Notice>, Error> {
        let accept_irregular_rfc = true;
        let is_trial = true;
        let list = List::read_with_options(input, mapping, accept_irregular_rfc, is_trial)?;
        list.errors.into_iter().for_each(visit);
        Ok(list.notices)
    }
}
