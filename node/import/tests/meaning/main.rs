//! Tests of cells whose meaning depends on their column, their file, or the sheet's formatting.
#![allow(clippy::unwrap_used)]

mod conveyances;
mod declarations;
mod entries;
mod exported;
mod lists;
mod messages;
mod results;
mod sheets;
mod statuses;

use std::io::Cursor;

use precinto_import::{Error, Mapping, Notice, RowError, aeo::List, records};
use precinto_records::RecordType;
use serde_json::{Value, json};

/// Parses a mapping, and adds `constants` for the fields that are in neither the mapping nor
/// `headings`.
fn mapping(text: &str, headings: &str, constants: &[(&str, &str)]) -> Mapping {
    let mut mapping: Mapping = toml::from_str(text).unwrap();
    for (field, value) in constants {
        if !headings.split([',', ';']).any(|it| it.eq_ignore_ascii_case(field)) {
            let constant = serde_json::from_value(json!({ "value": value })).unwrap();
            mapping.fields.entry((*field).into()).or_insert(constant);
        }
    }
    mapping
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap()
}

fn list_of(file: &[u8], headings: &str, options: &str) -> Result<List, Error> {
    let constants = [
        ("scheme", "tin"),
        ("identifier", "UY1"),
        ("number", "N-1"),
        ("types", "AEOS"),
        ("roles", "importer"),
        ("valid_from", "2025-03-01"),
        ("valid_until", ""),
        ("consent", "yes"),
        ("publish", "yes"),
    ];
    List::read(Cursor::new(file), &mapping(options, headings, &constants), false)
}

fn list(text: &str, options: &str) -> Result<List, Error> {
    list_of(text.as_bytes(), first_line(text), options)
}

/// The outcome of a table of control results.
#[derive(Debug)]
struct Results {
    documents: Vec<Value>,
    errors: Vec<RowError>,
    notices: Vec<Notice>,
}

fn results_of(file: &[u8], headings: &str, options: &str) -> Results {
    let constants = [
        ("kind", "control"),
        ("controlled", "2026-03-14T09:30:00Z"),
        ("direction", "import"),
        ("transport_mode", "1"),
        ("hs_edition", "2022"),
        ("selection/reason", "officer"),
        ("author/method", "goods"),
        ("result", "B1"),
        ("lines/hs", "080390"),
        ("lines/checked/value/verdict", "wrong"),
        ("irregularities/type", "drugs"),
        ("irregularities/severity", "serious"),
        ("irregularities/quantity/unit", "GRM"),
        ("irregularities/drug/type", "cocaine"),
        ("irregularities/drug/form", "powder"),
    ];
    let is_needed = |(field, _): &(&str, &str)| match field.rsplit_once('/') {
        Some((parent, _)) if field.starts_with(['l', 'i']) => headings.contains(parent),
        _ => true,
    };
    let mapping =
        mapping(options, headings, &constants.into_iter().filter(is_needed).collect::<Vec<_>>());
    let mut good = Vec::new();
    let mut errors = Vec::new();
    let summary =
        records::read::<Error>(Cursor::new(file), RecordType::ControlResult, &mapping, |record| {
            match record {
                Ok(record) => good.push(record),
                Err(refused) => errors.extend(refused.errors),
            }
            Ok(())
        });
    let summary = summary.unwrap();
    good.retain(|it| !summary.incomplete.contains(&it.place));
    Results {
        documents: good.into_iter().map(|it| it.document).collect(),
        errors,
        notices: summary.notices,
    }
}

fn results(text: &str, options: &str) -> Results {
    results_of(text.as_bytes(), first_line(text), options)
}

impl Results {
    /// Returns one field of every record, if all rows are valid.
    #[track_caller]
    fn values(&self, pointer: &str) -> Vec<&str> {
        assert_eq!(self.errors, []);
        self.documents
            .iter()
            .map(|it| it.pointer(pointer).and_then(Value::as_str).unwrap_or(""))
            .collect()
    }
}

/// Checks that exactly these lines are refused, each for this reason.
#[track_caller]
fn assert_refused(errors: &[RowError], lines: &[u64], reason: &str) {
    assert_eq!(errors.iter().map(|it| it.line).collect::<Vec<_>>(), lines, "{errors:?}");
    assert!(errors.iter().all(|it| it.reason.contains(reason)), "{errors:?}");
}
