//! The columns of one table of records.

use precinto_records::{RecordType, nearest};
use precinto_tabular::{Error, Head, Row};

use super::{
    shape::{Shape, Step, name},
    tree::{Origin, Source, Tree},
    value::Kind,
};
use crate::{Binding, Mapping, RowError, binding::bad_columns, steps::Class};

/// Unknown columns that an error names.
const MAX_NAMED: usize = 30;

pub(super) struct Layout {
    pub binding: Binding,
    /// Path and type of each bound field.
    fields: Vec<(Vec<Step>, Kind)>,
    /// Index of the field that identifies a record.
    pub key: usize,
}

impl AsMut<Binding> for Layout {
    fn as_mut(&mut self) -> &mut Binding {
        &mut self.binding
    }
}

/// Returns the field that identifies a record of a type.
fn key_of(record_type: RecordType) -> &'static str {
    match record_type {
        RecordType::Aeo => "number",
        RecordType::Document | RecordType::ReferenceTable => "file/sha256",
        _ => "reference",
    }
}

/// Returns the required fields that these fields lack, except those that the import or the node fills in.
pub(super) fn missing(record_type: RecordType, shape: &Shape, present: &[&[Step]]) -> Vec<String> {
    let mut missing = Vec::new();
    shape.missing(&[], present, &mut missing);
    let has_hs = present.iter().any(|path| path.contains(&Step::Name("hs".into())));
    let is_filled = |name: &str| match name {
        "entered" | "author/pseudonym" => true,
        "hs_edition" => !has_hs,
        // A dismissal has no controls.
        "controls/0" => !present.is_empty(),
        _ => name.starts_with("lines/") && name.ends_with("/line"),
    };
    missing.retain(|name| record_type != RecordType::ControlResult || !is_filled(name));
    missing
}

impl Layout {
    pub(super) fn new(
        record_type: RecordType,
        shape: &Shape,
        mapping: &Mapping,
        head: &Head,
    ) -> Result<Layout, Error> {
        let key = key_of(record_type);
        let class = |name: &str| {
            shape.find(name).filter(|_| name != key).map_or(Class::Key, |it| it.1.class())
        };
        let binding =
            mapping.bind(head, |it| shape.find(it).map(|(path, _)| name(&path)), class)?;
        let found = binding.fields.iter().filter_map(|it| shape.find(&it.name));
        let fields: Vec<_> = found.map(|(path, kind)| (path, kind.clone())).collect();
        // Without a mapping, an unknown column is probably a misspelt field, whose data must not get lost.
        let unknown =
            binding.unread.iter().filter(|it| mapping.fields.is_empty() && !it.1.is_empty());
        let names = shape.names();
        let unknown: Vec<_> =
            unknown.map(|(_, heading)| unknown_column(heading, &names)).take(MAX_NAMED).collect();
        let mut problems = Vec::new();
        if !unknown.is_empty() {
            problems.push(format!("unknown columns: {}", unknown.join(", ")));
        }
        let present: Vec<_> = fields.iter().map(|(path, _)| path.as_slice()).collect();
        let missing = missing(record_type, shape, &present);
        if !missing.is_empty() {
            problems.insert(0, format!("no column for the required fields {}", missing.join(", ")));
        }
        match binding.fields.iter().position(|it| it.name == key) {
            Some(key) if problems.is_empty() => Ok(Layout { binding, fields, key }),
            _ => {
                let hint = "rename the columns, describe them in a mapping file (--mapping), or skip one with --ignore-column";
                Err(bad_columns(head, problems, hint))
            }
        }
    }

    /// Returns the text that identifies a row's record, even if the row is invalid.
    pub(super) fn reference(&self, row: &Row) -> Option<String> {
        let cell = self.binding.cell(row, self.key).ok().filter(|it| !it.is_empty())?;
        Some(self.fields[self.key].1.read(&cell, &self.binding.spelling).ok()?.as_str()?.into())
    }

    pub(super) fn tree(&self, row: &Row) -> Result<Tree, Vec<RowError>> {
        let (cells, mut tree, mut errors) = (self.binding.cells(row)?, Tree::new(), Vec::new());
        let place = self.binding.place(row);
        for (field, cell) in cells.iter().enumerate().filter(|(_, cell)| !cell.is_empty()) {
            let (path, kind) = &self.fields[field];
            let source = match self.binding.fields[field].columns() {
                [] => Source::Constant,
                columns if columns.iter().all(|at| row.copies.contains(at)) => Source::Copy,
                _ => Source::Own,
            };
            let is_amount = matches!(kind, Kind::Decimal(Class::Number));
            match kind.read(cell, &self.binding.spelling) {
                Ok(value) => tree.insert(path, value, Origin { place, field, source, is_amount }),
                Err(misread) => {
                    let column = &self.binding.fields[field].column;
                    errors.push(RowError::of_cell(place, column, cell.text(), misread));
                }
            }
        }
        let nameless = self.binding.unread.iter().filter(|(_, heading)| heading.is_empty());
        for (at, _) in nameless.filter(|(at, _)| !row.cells[*at].is_empty()) {
            let reason = format!("column {} has a value but no heading", at + 1);
            errors.push(RowError::of_row(place, reason, "give the column a heading, or remove it"));
        }
        if errors.is_empty() { Ok(tree) } else { Err(errors) }
    }
}

fn unknown_column(heading: &str, names: &[String]) -> String {
    match nearest(heading, &names.iter().map(String::as_str).collect::<Vec<_>>()).first() {
        Some(name) => format!("{heading:?} (did you mean {name:?}?)"),
        None => format!("{heading:?}"),
    }
}
