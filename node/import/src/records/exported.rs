//! Exports records as a table. Importing that table gives exactly the same records.
//! docs/reference/RECORDS.md defines the layout.

use std::collections::BTreeMap;

use precinto_records::RecordType;
use precinto_tabular::{Cell, Format, Head};
use serde_json::{Value, json};

use super::{
    layout::key_field_of,
    shape::{Shape, Step},
    tree::LINES,
    value::Kind,
};
use crate::Mapping;

/// Heading of the column that marks an export. Its cells list the record's empty arrays and
/// objects, which ordinary cells cannot express.
pub(super) const MARKER: &str = "precinto_export";

/// Number of significant digits that a spreadsheet preserves.
const MAX_DIGITS: usize = 15;

/// The non-empty cells of a row, keyed by heading.
pub type ExportedRow = BTreeMap<String, String>;

/// Turns documents into rows, and collects their columns.
pub struct Export {
    record_type: RecordType,
    shape: Shape,
    /// Maps each heading to `true` if all its values are numbers that a spreadsheet leaves
    /// unchanged.
    columns: BTreeMap<String, bool>,
}

impl Export {
    /// Starts a table without rows.
    pub fn new(record_type: RecordType) -> Export {
        let columns = [(key_field_of(record_type).into(), false)].into();
        Export { record_type, shape: Shape::of(record_type), columns }
    }

    /// Returns the rows of a document. If it has several declaration lines, each gets its own row,
    /// because 999 lines would need more columns than a sheet has.
    pub fn rows(&mut self, mut document: Value) -> Vec<ExportedRow> {
        let is_split =
            self.record_type == RecordType::ControlResult && document[LINES].get(1).is_some();
        let lines = document.as_object_mut().filter(|_| is_split).and_then(|it| it.remove(LINES));
        let mut rows = vec![self.row(&document)];
        for line in lines.iter().filter_map(Value::as_array).flatten() {
            rows.push(self.row(&json!({ "reference": document["reference"], LINES: [line] })));
        }
        rows
    }

    /// Returns the headings collected so far. Each is paired with `true` if a workbook can safely
    /// store the column as numbers.
    pub fn columns(&self) -> Vec<(&str, bool)> {
        let mut columns: Vec<_> =
            self.columns.iter().map(|(name, it)| (name.as_str(), *it)).collect();
        columns.sort_by_cached_key(|(name, _)| {
            (*name != key_field_of(self.record_type), name.contains('/'), path(name))
        });
        columns.push((MARKER, false));
        columns
    }

    fn row(&mut self, fields: &Value) -> ExportedRow {
        let mut row = ExportedRow::new();
        let mut empty_containers = BTreeMap::new();
        for_each_leaf("", fields, &mut |name, value| {
            let text = match value {
                Value::Array(_) | Value::Object(_) => {
                    return drop(empty_containers.insert(name.to_owned(), value.clone()));
                }
                Value::String(text) => cell(text),
                other => other.to_string(),
            };
            let is_numeric_field =
                || matches!(self.shape.find(name), Some((_, Kind::Decimal(_) | Kind::Integer)));
            let is_safe_as_number =
                self.columns.entry(name.into()).or_insert_with(is_numeric_field);
            // Keep the column as text if a spreadsheet would alter a value, for example 1250.50 to
            // 1250.5.
            *is_safe_as_number &= text.bytes().filter(u8::is_ascii_digit).count() <= MAX_DIGITS
                && !(text.contains('.') && text.ends_with('0'));
            row.insert(name.into(), text);
        });
        row.insert(MARKER.into(), json!(empty_containers).to_string());
        row
    }
}

fn for_each_leaf(pointer: &str, value: &Value, visit: &mut impl FnMut(&str, &Value)) {
    match value {
        Value::Array(children) if !children.is_empty() => {
            children
                .iter()
                .enumerate()
                .for_each(|(index, it)| for_each_leaf(&format!("{pointer}/{index}"), it, visit));
        }
        Value::Object(children) if !children.is_empty() => {
            children
                .iter()
                .for_each(|(name, it)| for_each_leaf(&format!("{pointer}/{name}"), it, visit));
        }
        _ => visit(pointer.trim_start_matches('/'), value),
    }
}

/// Returns the text for a cell. Text that a spreadsheet or the reader could alter is quoted as a
/// JSON string. That includes text such as `_x000D_`, which is an escape in XLSX.
fn cell(text: &str) -> String {
    let is_visible = |it: char| it.is_alphanumeric() || it.is_ascii_graphic();
    let needs_quoting = text.contains(['\t', '\r'])
        || text.match_indices("_x").any(|(at, _)| is_xlsx_escape(&text[at..]))
        || (text.starts_with('"') && text.ends_with('"'));
    if text.starts_with(is_visible) && text.ends_with(is_visible) && !needs_quoting {
        return text.into();
    }
    let quoted = json!(text).to_string();
    let protect = |(at, character): (usize, char)| match is_xlsx_escape(&quoted[at..]) {
        true => "\\u005f".into(),
        false => character.to_string(),
    };
    quoted.char_indices().map(protect).collect()
}

/// Whether text starts with `_x`, four hexadecimal digits and `_`.
fn is_xlsx_escape(text: &str) -> bool {
    matches!(text.as_bytes().first_chunk::<7>(), Some([b'_', b'x', digits @ .., b'_'])
        if digits.iter().all(u8::is_ascii_hexdigit))
}

fn path(name: &str) -> Vec<Step> {
    let step = |it: &str| {
        it.parse::<u16>().map_or_else(|_| Step::Name(it.into()), |index| Step::Entry(index.into()))
    };
    name.split('/').map(step).collect()
}

/// Whether an export's values can be taken verbatim. They cannot if the separator is not a comma: a
/// spreadsheet has then saved the file again, in its own locale.
pub(super) fn is_exact(head: &Head, mapping: &Mapping) -> bool {
    !matches!(head.format, Format::Delimited(separator) if separator != b',')
        && mapping.fields.is_empty()
        && mapping.empty.is_empty()
        && mapping.decimal.is_none()
}

/// Returns the exact value of an exported cell; `None` if the cell needs ordinary parsing.
pub(super) fn value(cell: &Cell, kind: &Kind, is_exact: bool) -> Option<Value> {
    match (cell, kind) {
        (_, Kind::Integer | Kind::Boolean) => None,
        (Cell::Text(text), _) => {
            let quoted = text.starts_with('"').then(|| serde_json::from_str(text).ok()).flatten();
            quoted.or_else(|| is_exact.then(|| text.as_str().into()))
        }
        (Cell::Number(text), Kind::Decimal(_)) if is_exact => Some(text.as_str().into()),
        (Cell::Formatted(it), Kind::Decimal(_)) if is_exact && it.scale == 0 => {
            Some(it.value.as_str().into())
        }
        _ => None,
    }
}

/// Parses a cell of the [`MARKER`] column into the empty arrays and objects that it lists. Returns
/// `None` if the cell holds anything else. `names` comes from [`Shape::field_names`].
pub(super) fn empty_fields(cell: &Cell, names: &[String]) -> Option<Vec<(Vec<Step>, Value)>> {
    let text = if cell.is_empty() { "{}" } else { cell.text() };
    let fields: BTreeMap<String, Value> = serde_json::from_str(text).ok()?;
    let is_empty = |it: &Value| *it == json!([]) || *it == json!({});
    let is_known = |name: &str| {
        let steps = name.split('/').map(|it| if it.parse::<u16>().is_ok() { "0" } else { it });
        let prefix: String = steps.flat_map(|it| [it, "/"]).collect();
        names.iter().any(|it| it.starts_with(&prefix))
    };
    fields
        .into_iter()
        .map(|(name, value)| (is_empty(&value) && is_known(&name)).then(|| (path(&name), value)))
        .collect()
}

/// Whether a table is an analysis export from the Python package. Such an export omits some record
/// fields.
pub(super) fn is_for_analysis(head: &Head) -> bool {
    ["commitment", "finding", "category_narcotics"]
        .iter()
        .all(|name| head.headings.iter().any(|it| it == name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_escape_of_xlsx_is_protected_and_earlier_exports_keep_their_values() {
        let read = |cell: &str| value(&Cell::Text(cell.into()), &Kind::NumericText, true).unwrap();
        for (text, expected) in [
            ("truck_xray_01.png", "truck_xray_01.png"),
            ("_x000D", "_x000D"),
            ("_x00ñ_", "_x00ñ_"),
            ("a_x000d_x000A_ b_x", r#""a\u005fx000d\u005fx000A_ b_x""#),
            (" a_xray", r#"" a_xray""#),
        ] {
            assert_eq!(cell(text), expected);
            assert_eq!(read(expected), text);
        }
        assert_eq!(read(r#""truck\u005fxray_01.png""#), "truck_xray_01.png");
    }
}
