//! Templates of import files: the usual headings, and one valid sample row.

use precinto_records::RecordType;

use crate::{aeo, declarations, records};

const AUTHORIZATION: [(&str, &str); 13] = [
    ("scheme", "uy-rut"),
    ("identifier", "217770090017"),
    ("number", "EXAMPLE-1"),
    ("types", "AEOC+AEOS"),
    ("roles", "importer+exporter"),
    ("valid_from", "2026-01-01"),
    ("valid_until", "2028-12-31"),
    ("consent", "no"),
    ("publish", "no"),
    ("name", "Example S.A."),
    ("city", "Montevideo"),
    ("country", "UY"),
    ("status", "valid"),
];

const CONTROL_RESULT: [(&str, &str); 30] = [
    ("reference", "EXAMPLE-1"),
    ("kind", "control"),
    ("controlled", "2026-03-14T09:30:00-03:00"),
    ("direction", "import"),
    ("transport_mode", "1"),
    ("hs_edition", "2022"),
    ("selection/reason", "random"),
    ("controls/0", "10"),
    ("result", "A2"),
    ("author/method", "documents"),
    ("operators/0/role", "importer"),
    ("operators/0/scheme", "uy-rut"),
    ("operators/0/value", "217770090017"),
    ("lines/0/line", "1"),
    ("lines/0/hs", "100630"),
    ("lines/0/origin", "UY"),
    ("lines/0/net_mass", "24000"),
    ("irregularities/0/type", ""),
    ("irregularities/0/severity", ""),
    // A clean result has none of these values, so that every release can read it.
    ("vehicles/0/plate", ""),
    ("vehicles/0/country", ""),
    ("vehicles/1/plate", ""),
    ("vehicles/1/country", ""),
    ("vessels/0/imo", ""),
    ("vessels/0/name", ""),
    ("seal_numbers/0", ""),
    ("transport_documents/0/kind", ""),
    ("transport_documents/0/number", ""),
    ("named_operators/0/role", ""),
    ("named_operators/0/name", ""),
];

const DECLARATION: [(&str, &str); 24] = [
    ("reference", "EXAMPLE-1"),
    ("accepted", "2026-03-14T09:30:00-03:00"),
    ("direction", "import"),
    ("transport_mode", "1"),
    ("hs_edition", "2022"),
    ("importer/scheme", "uy-rut"),
    ("importer/value", "217770090017"),
    ("lines/0/line", "1"),
    ("lines/0/hs", "100630"),
    ("lines/0/origin", "BR"),
    ("lines/0/net_mass", "24000"),
    ("lines/0/value/amount", "15600"),
    ("lines/0/value/currency", "USD"),
    ("vehicles/0/plate", ""),
    ("vehicles/0/country", ""),
    ("vehicles/1/plate", ""),
    ("vehicles/1/country", ""),
    ("vessels/0/imo", ""),
    ("vessels/0/name", "Example Star"),
    ("seal_numbers/0", "EX123456"),
    ("transport_documents/0/kind", "bill-of-lading"),
    ("transport_documents/0/number", "EXAMPLE123456"),
    ("named_operators/0/role", "exporter"),
    ("named_operators/0/name", "Example Ltda."),
];

/// The first two rows of an import file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Template {
    /// Every required field of the import, and the usual optional ones.
    pub headings: Vec<String>,
    /// One value for each heading.
    pub example: Vec<String>,
}

impl Template {
    /// Returns the template of a list of authorizations.
    pub fn authorizations() -> Template {
        Template::new(aeo::fields(), &AUTHORIZATION)
    }

    /// Returns the template of a table of control results.
    pub fn control_results() -> Template {
        Template::new(records::fields(RecordType::ControlResult), &CONTROL_RESULT)
    }

    /// Returns the template of a table of declarations.
    pub fn declarations() -> Template {
        Template::new(declarations::fields(), &DECLARATION)
    }

    /// Selects the fields that are required or have an example, in the order of the examples.
    /// `fields` pairs each field name with `true` if the field is required.
    fn new(mut fields: Vec<(String, bool)>, examples: &[(&str, &str)]) -> Template {
        let index = |name: &str| examples.iter().position(|(heading, _)| *heading == name);
        // `fields` has only the first entry of each list.
        let is_second_entry = |name: &&str| {
            name.contains("/1/") && fields.iter().any(|it| it.0 == name.replace("/1/", "/0/"))
        };
        let second_entries = Vec::from_iter(examples.iter().map(|it| it.0).filter(is_second_entry));
        fields.extend(second_entries.into_iter().map(|name| (name.to_owned(), false)));
        fields.retain(|(name, is_required)| *is_required || index(name).is_some());
        fields.sort_by_key(|(name, _)| index(name).unwrap_or(usize::MAX));
        let value = |name: &str| index(name).map_or("", |position| examples[position].1).to_owned();
        let example = fields.iter().map(|(name, _)| value(name)).collect();
        Template { headings: fields.into_iter().map(|(name, _)| name).collect(), example }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_examples_name_exactly_the_fields_of_their_templates() {
        for (template, examples) in [
            (Template::authorizations(), &AUTHORIZATION[..]),
            (Template::control_results(), &CONTROL_RESULT[..]),
            (Template::declarations(), &DECLARATION[..]),
        ] {
            assert_eq!(
                template.headings,
                examples.iter().map(|(heading, _)| *heading).collect::<Vec<_>>()
            );
        }
    }
}
