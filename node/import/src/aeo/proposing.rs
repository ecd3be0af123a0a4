//! The proposals of a [draft](crate::draft) mapping for an import file of authorizations.

use precinto_protocol::aeo::{Scheme, SupplyChainRole, normalize_number, parse_types};
use precinto_tabular::{Cell, Error, Format, fold};

use super::{COLUMNS, List, Listed, labels, likely_field};
use crate::{
    Mapping, Notice, RowError, Rule,
    draft::{
        DraftField, Input, Reading, Sources, Subject,
        columns::{Column, spelling},
        labels::country,
    },
    entries::{Content, content},
    placeholder::is_placeholder,
};

/// The schemes that accept nearly any text, so that values cannot suggest them.
const OPEN_SCHEMES: [Scheme; 3] = [Scheme::Tin, Scheme::Aeo, Scheme::UsMid];

pub(crate) struct Lists;

/// Whether each name of a set passes a test.
fn is_set(text: &str, test: impl Fn(&str) -> bool) -> bool {
    let mut names = text
        .split(['+', ',', ';', '/', '|', '\n'])
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .peekable();
    names.peek().is_some() && names.all(test)
}

fn is_understood(field: &str, text: &str) -> Option<bool> {
    let is_role = |name: &str| {
        labels::role(name).is_some()
            || SupplyChainRole::ALL.iter().any(|it| fold(it.name()) == fold(name))
    };
    Some(match field {
        "scheme" => Scheme::ALL.iter().any(|it| fold(it.name()) == fold(text)),
        "types" => is_set(text, |it| parse_types(&fold(it).to_uppercase()).is_some()),
        "roles" => is_set(text, is_role),
        // A draft must not offer to translate a status that may hide a suspension.
        "status" => Listed::read(text).is_some() || text == precinto_protocol::proof::ISSUER_LEFT,
        "consent" | "publish" => spelling(None).boolean(&Cell::Text(text.into())).is_ok(),
        _ => return None,
    })
}

/// Returns the only register in which nearly all values of a column are valid. A heading such as `RUT` decides among several.
fn register(column: &Column) -> Option<Scheme> {
    let fits = |scheme: &Scheme| column.share(|it| scheme.normalize(it.text()).is_ok()) > 0.8;
    let mut schemes: Vec<Scheme> =
        Scheme::ALL.iter().copied().filter(|it| !OPEN_SCHEMES.contains(it) && fits(it)).collect();
    if schemes.len() > 1 {
        let heading = fold(&column.heading);
        schemes
            .retain(|it| it.name().rsplit('-').next().is_some_and(|name| heading.contains(name)));
    }
    if let [only] = schemes[..] { Some(only) } else { None }
}

impl Subject for Lists {
    fn field(&self, heading: &str) -> Option<String> {
        likely_field(heading)
    }

    fn propose(&self, sources: &mut Sources<'_>) {
        let head = sources.head;
        for field in ["valid_from", "valid_until"] {
            sources.find(field, |it| labels::date(head, &it.heading) == Some(field));
        }
        let mut dates: Vec<&Column> =
            sources.free.iter().copied().filter(|it| it.has_dates()).collect();
        dates.sort_by_key(|it| it.year());
        if let Some(first) = dates.first().filter(|_| !sources.has("valid_from")) {
            sources.assign("valid_from", first);
            dates.remove(0);
        }
        let first_year = sources.fields.get("valid_from").and_then(|it| it.column?.year());
        // Among several later dates, any may be the last day.
        if let [last] = dates[..]
            && last.year() > first_year
        {
            sources.assign("valid_until", last);
        }
        for field in ["scheme", "types", "roles", "status"] {
            // Yes and no are also words of a status.
            let is_it = |text: &str| {
                is_understood(field, text) == Some(true)
                    && is_understood("consent", text) != Some(true)
            };
            sources.find(field, |it| it.is_mostly(is_it));
        }
        sources.find("identifier", |it| content(&it.heading) == Some(Content::Identifier));
        sources.find("number", |it| {
            content(&it.heading) == Some(Content::Number) && !it.counts_rows()
        });
        sources.find("identifier", |it| !it.has_dates() && register(it).is_some());
        if let Some(scheme) = sources.fields.get("identifier").and_then(|it| register(it.column?)) {
            sources.set("scheme", Rule { value: Some(scheme.name().into()), ..Rule::default() });
        }
        let is_number = |text: &str| {
            text.contains(|it: char| it.is_ascii_digit()) && normalize_number(text).is_some()
        };
        sources.find("number", |it| {
            it.is_unique()
                && !it.counts_rows()
                && !it.has_dates()
                && it.share(|it| is_number(it.text())) > 0.9
        });
        let names_holder =
            |heading: &str| heading.split_whitespace().any(|it| content(it) == Some(Content::Name));
        sources.find("name", |it| content(&it.heading) == Some(Content::Name) && !it.has_numbers());
        sources.find("name", |it| {
            names_holder(&it.heading) && !it.has_numbers() && it.is_mostly(|it| it.contains(' '))
        });
        if sources.has("city") {
            sources.find("country", |it| it.is_mostly(|it| it.len() > 3 && country(it).is_some()));
        }
    }

    fn required(
        &self,
        sources: &Sources<'_>,
        _: &dyn Fn(&str) -> Option<Vec<String>>,
    ) -> Vec<DraftField> {
        let is_json = matches!(sources.head.format, Format::Json | Format::JsonLines);
        let is_given = |name: &str| {
            let is_optional = is_json
                && (name == "valid_until"
                    || (sources.has("operator") && matches!(name, "scheme" | "identifier")));
            is_optional || sources.has(name) || sources.has(&format!("{name}/0"))
        };
        let field = |name: &str| DraftField { name: name.into(), ..DraftField::default() };
        COLUMNS.into_iter().filter(|it| !is_given(it)).map(field).collect()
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

    fn try_reading(
        &self,
        input: &mut dyn Input,
        mapping: &Mapping,
        see: &mut dyn FnMut(RowError),
    ) -> Result<Vec<Notice>, Error> {
        let list = List::read_as(input, mapping, true, true)?;
        list.errors.into_iter().for_each(see);
        Ok(list.notices)
    }
}
